/* The layer between SQLite and the system, for all databases of the process.
 *
 * SQLite takes a read that fails with EIO for damage to the file, and so does its integrity check.
 * Such an error may pass, and whoever is told of damage replaces the file.  This layer therefore
 * reports it as an error of input, and counts it.
 *
 * SQLite also ignores a failed sync of a new log's folder, after which a power cut may take the log
 * with all its commits.  Here the log's first sync fails instead.
 *
 * After a failed sync of a database, SQLite's next checkpoint may not write all of those pages
 * again, and yet empty the log.  So that connection's later syncs of the database fail too. */
#pragma once

#include <sqlite3.h>
#include <stdint.h>

#define STORE_READ_FAILED "a read has failed; see the system's log of the disk, and try again"

struct store_vfs {
    sqlite3_vfs vfs; /* first */
    sqlite3_vfs *below;
};

/* Puts a layer on SQLite's default, and makes it the default.  *layer is zeroed, and lives as long
 * as the process.  A second layer, as in tests, must not lie on larger files than the first. */
void store_vfs_register(struct store_vfs *layer);

/* Writes a file's content again, and returns an SQLite code.  After a failed sync, Linux keeps the
 * pages readable for a while, but never writes them.  Nobody else may write meanwhile. */
int store_vfs_rewrite(sqlite3_file *file);
/* Lets a new connection rewrite its log before SQLite recovers it.  Afterwards would be too late,
 * since the system may drop such pages in between, and later commits would follow a gap. */
void store_vfs_rewrite_log(sqlite3 *db);

/* Copies the log back after each commit that leaves it with at least `frames` frames.  SQLite's own
 * way hides failures, and after a failed sync the log would grow for ever.  Here that commit fails,
 * although it is durable. */
void store_vfs_checkpoint_at(sqlite3 *db, int frames);

#define STORE_DISPLACED "the file or its log (-wal) was removed or replaced while it was in use"
/* Returns SQLITE_READONLY_DBMOVED if a name no longer leads to the open database or log, so that
 * the next opening would not find what was committed.  After store_vfs_rewrite_log, which is for a
 * sole writer, it also notices a copy over the database.  Cost: two stat calls. */
int store_vfs_check_files(sqlite3 *db);

/* Returns how many reads of databases have failed on the calling thread.  A finding of damage means
 * nothing if the number has grown since the examination began. */
uint64_t store_failed_reads(void);
