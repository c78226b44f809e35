/* A disk that fails on demand, under SQLite and the page log: a file system that passes everything
 * on to the system's and refuses, or delays, what is written.  For development networks; a node
 * installs it only where [fault] enabled says so.
 *
 *     full   nothing more is written: SQLITE_FULL, as with ENOSPC
 *     eio    a sync fails: the written may or may not be there
 *     slow   a sync takes two seconds
 *     torn   at the next sync the power fails: of the last write one half is there, and the process
 *            is gone
 *     flip   once, a bit in each row of an old block: header, payload, certificate
 *
 * Reading always works.  Files opened before the installation are not touched by it. */
#pragma once

#include <stdbool.h>

enum store_fault {
    STORE_FAULT_NONE,
    STORE_FAULT_FULL,
    STORE_FAULT_EIO,
    STORE_FAULT_SLOW,
    STORE_FAULT_TORN,
    STORE_FAULT_FLIP,
};

/* As SQLite's default from now on.  False: SQLite refuses. */
bool store_fault_install(void);

/* Any thread, at any time. */
void store_fault_disk_set(enum store_fault fault);
enum store_fault store_fault_disk(void);

/* STORE_FAULT_NONE for anything that is none of the words above. */
enum store_fault store_fault_disk_parse(const char *word);

/* Flip a bit of what the sign guard in this file, closed by all, remembers; twice: as it was.
 * False: it cannot. */
bool store_fault_guard_flip(const char *path);
