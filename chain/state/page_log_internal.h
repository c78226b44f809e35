/* The page log: pages of leaves in append-only files (page_file.h, docs/internals/state.md).
 *
 *     new ─▶ load ─▶ any thread:  announce, read
 *                    one thread:  grow ─▶ append ─▶ clean ─▶ sync ─▶ list
 *
 * 1. A page's last record, by file and offset, is its newest.  Only that one is live.
 * 2. Nothing changes a file before the first append or clean, which removes what a crash has left
 *    beyond the list.  No listed file is deleted here: the writer does that (storage/files.h).
 * 3. After a failed append, clean or sync the log can only be read and freed.
 *
 * Errors are TD_E_CORRUPT, TD_E_IO and TD_E_NOMEM, with a text in *why. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "chain/state/page_file.h"
#include "chain/state/state.h"
#include "storage/files.h"

/* Bytes of one write, and of one read of many records. */
#define NODE_PAGE_PIECE_BYTES ((size_t)1 << 20)

/* Where a page's live record is. */
struct node_page_place {
    uint32_t offset;
    uint16_t slot, bytes; /* of the file; of the record, or 0 if there is none */
};

struct node_page_file {
    struct store_file is;
    int fd; /* -1: the slot is free */
    uint32_t live_bytes, readers;
};

struct node_page_log {
    struct store_files folder;
    /* Of what follows.  Only the appending thread changes more than `readers`. */
    pthread_mutex_t lock;
    pthread_cond_t unread; /* a file has lost its last reader */
    struct node_page_place *places;
    struct node_page_file *files;
    uint32_t pages, slots;

    /* The appending thread's. */
    uint64_t live_bytes;
    uint32_t file_bytes_min;           /* tests make it small */
    uint32_t last;                     /* slot of the open file, unless there are no slots */
    struct node_page_entry *directory; /* of the open file */
    uint32_t directory_max;
    int out; /* the open file for writing, or -1 */
    size_t unsynced_bytes;
    bool unsynced_name;
    bool failed; /* an append, clean or sync has */
    struct node_disk_waiter disk;
    atomic_bool stop; /* any thread sets it, and writing ends with TD_E_CANCELLED */
};

/* ---- page_log.c */

/* Takes the descriptors of the listed files, of which a new log has none.  NULL: no memory. */
struct node_page_log *node_page_log_new(struct store_listed *listed);
/* NULL is allowed. */
void node_page_log_free(struct node_page_log *l);
/* Reads the directories and the open file, which must have exactly `pages` pages.  *roots is their
 * nodes of level 4, and the caller's to free, also after an error. */
TD_MUST_CHECK enum td_error node_page_log_load(struct node_page_log *l, struct td_p2_digest **roots,
                                               uint32_t pages, struct store_error *why);

/* Has the system begin to read a page. */
void node_page_log_announce(struct node_page_log *l, uint32_t number);
/* Reads a page into `room` and checks its record.  The caller compares its root. */
TD_MUST_CHECK enum td_error node_page_log_read(struct node_page_log *l, struct td_bytes *page,
                                               uint8_t room[NODE_PAGE_RECORD_BYTES_MAX],
                                               uint32_t number, struct store_error *why);
/* Does the same without waiting for the disk.  TD_E_BUSY: the system's cache lacks the page. */
TD_MUST_CHECK enum td_error node_page_log_read_cached(struct node_page_log *l,
                                                      struct td_bytes *page,
                                                      uint8_t room[NODE_PAGE_RECORD_BYTES_MAX],
                                                      uint32_t number, struct store_error *why);
/* For a page that was read, but is not the one that the tree has: names its file in *why, and
 * returns TD_E_CORRUPT. */
enum td_error node_page_log_refuse(struct node_page_log *l, struct store_error *why,
                                   uint32_t number);

/* For page_append.c.  Fills *why with the file's path and the text, and returns `err`. */
enum td_error node_page_log_fail(const struct node_page_log *l, struct store_error *why,
                                 enum td_error err, uint64_t file, const char *text);
/* Reads exactly `len` bytes. */
TD_MUST_CHECK enum td_error node_page_log_pread(const struct node_page_log *l, void *out,
                                                size_t len, const struct node_page_file *f,
                                                uint32_t offset, struct store_error *why);
/* Reads and checks the directory of a closed file.  *out is the caller's to free in any case, and
 * has one more entry, whose offset is the end of the records. */
TD_MUST_CHECK enum td_error node_page_log_directory(const struct node_page_log *l,
                                                    struct node_page_entry **out,
                                                    const struct node_page_file *f,
                                                    struct store_error *why);
/* Makes room for so many entries of the open file and its checksum.  False: no memory. */
bool node_page_log_reserve(struct node_page_log *l, uint32_t entries);
/* Under the lock: this record becomes the page's live one. */
void node_page_log_place(struct node_page_log *l, uint32_t number, struct node_page_place place);

/* ---- page_append.c */

/* Makes room for that many pages, which must all be appended before the next list. */
TD_MUST_CHECK enum td_error node_page_log_grow(struct node_page_log *l, uint32_t pages,
                                               struct store_error *why);
/* Appends the records of a sealed batch. */
TD_MUST_CHECK enum td_error node_page_log_append(struct node_page_log *l,
                                                 const struct node_page_batch *b,
                                                 struct store_error *why);
/* Appends the live records of the emptiest files again and gives those files up, until the closed
 * files are at most twice the live records, and there are few enough of them.  It ends early when
 * the disk has no room for the next file's live records. */
TD_MUST_CHECK enum td_error node_page_log_clean(struct node_page_log *l, struct store_error *why);
/* Syncs what was appended, and gives its list without a height.  The caller frees out->files. */
TD_MUST_CHECK enum td_error node_page_log_sync(struct node_page_log *l, struct store_list *out,
                                               struct store_error *why);
