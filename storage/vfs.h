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

#include <stdint.h>

#define STORE_READ_FAILED "a read has failed; see the system's log of the disk, and try again"

/* Makes the layer SQLite's default.  Call it once, before any database is opened. */
void store_vfs_register(void);

/* Returns how many reads of databases have failed on the calling thread.  A finding of damage means
 * nothing if the number has grown since the examination began. */
uint64_t store_failed_reads(void);
