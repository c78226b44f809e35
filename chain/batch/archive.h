/* What L1 and provers need of executed blocks, as files: `tandem start` writes them, `tandem
 * settle` reads them and takes the blocks away once L1 is done with them.
 *
 *     DIR/blocks/HEIGHT     the block as a run of its own (executor/run.h), what it publishes;
 *                           or a pack of the blocks up to HEIGHT, all of one batch
 *     DIR/batches/NUMBER    a batch that has ended: its members, its last block's header, its units
 *     DIR/certs/HEIGHT      a quorum's signatures on the batch that ends there [P-9.6]
 *     DIR/cursors/NUMBER    the cursor after that batch, which hashes to its post-state
 *     DIR/proofs/NUMBER     the proof that covers this batch: one file, a name for each batch
 *     DIR/unsent/         proofs that wait for a freeze to end (services/settle/settle_unsent.c)
 *     DIR/chunks/HASH       data of a batch on L1 that was not executed here (l1/rebuild/keeper.h)
 *     DIR/kept, DIR/proven  how far that has come, and L1's proofs (mark.h)
 *     DIR/progress          how far L1 has settled, as the node last read it (mark.h)
 *     DIR/status.json       written by `tandem settle` while it runs
 *
 * 1. A file is there whole or not at all.  A node that executes a block again writes the same.
 * 2. A put returns when file and name are on the disk: two syncs, so never on the loop.  It comes
 *    before the database's commit of the same thing, after which nothing would make it again.
 * 3. Where `tandem settle` has run lately, blocks stay until it drops them.  Elsewhere, with a
 *    block's file the one NODE_ARCHIVE_BLOCKS before it goes; and so, everywhere, for proofs.
 *    Batches, cursors and certificates, a few KiB each, stay as long as the chain's blocks do.
 *
 * Numbers are big-endian.  Reading: malloc'ed, node_archive_free; TD_E_NOTFOUND; TD_E_CORRUPT.
 */
#pragma once

#include "chain/batch/closed.h"
#include "consensus/header.h"

#define NODE_ARCHIVE_BLOCKS (UINT64_C(1) << 18) /* three days at one a second */
#define NODE_ARCHIVE_PROOFS UINT64_C(1024)      /* batches; 200 MiB if each has its own */
#define NODE_ARCHIVE_PACK_BLOCKS 256u /* no pack goes on after a multiple of this height */
#define NODE_ARCHIVE_BLOCK_HEAD_BYTES 28u
#define NODE_ARCHIVE_CURSOR_BYTES_MAX 512u
/* "Lately": longer than an upgrade of the contracts takes. */
#define NODE_ARCHIVE_SETTLER_SECONDS (INT64_C(30) * 24 * 3600)

struct node_archive_block {
    uint64_t native_used;
    uint32_t start_words; /* of `run`, before its block's part */
    struct td_bytes run;  /* words; empty where no prover wants them */
    struct td_bytes data; /* what the block publishes; from version 3 on, then its second stream */
};

/* Consecutive blocks, each as its head, run and data. */
struct node_archive_pack {
    uint64_t first;
    uint32_t count;
    uint32_t ends[NODE_ARCHIVE_PACK_BLOCKS]; /* of each block in `bytes` */
    uint8_t *bytes;
};

struct node_archive_batch {
    struct node_closed closed;
    struct td_hash hash, inbox_acc;
    uint8_t header[BFT_HEADER_BYTES]; /* of its last block */
    uint64_t native_used;             /* of all its blocks; version 1's file has none: 0 */
};

struct node_archive_proof {
    uint64_t first_batch, last_batch;
    struct td_bytes bytes;
};

/* Make the folders.  TD_E_IO. */
TD_MUST_CHECK enum td_error node_archive_open(const char *dir);
/* Whether those of them that exist can be written.  If not, path[cap] names one and errno says why.
 */
bool node_archive_writable(char *path, size_t cap, const char *dir);

/* TD_E_IO: the disk is full, or not there. */
TD_MUST_CHECK enum td_error node_archive_put_block(const char *dir, uint64_t height,
                                                   const struct node_archive_block *block);
/* pack->count is at least 1. */
TD_MUST_CHECK enum td_error node_archive_put_pack(const char *dir,
                                                  const struct node_archive_pack *pack);
/* Make a file end with this block, so that later blocks can be put again without replacing it.
 * TD_E_NOTFOUND or TD_E_CORRUPT: the archive lacks the block.  TD_E_IO. */
TD_MUST_CHECK enum td_error node_archive_split(const char *dir, uint64_t height);
void node_archive_block_put_head(struct td_writer *w, const struct node_archive_block *block);
TD_MUST_CHECK enum td_error node_archive_put_batch(const char *dir,
                                                   const struct node_archive_batch *batch);
TD_MUST_CHECK enum td_error node_archive_put_cursor(const char *dir, uint64_t number,
                                                    struct td_bytes cursor);
/* cert: a BatchCert as a message (consensus/message.h). */
TD_MUST_CHECK enum td_error node_archive_put_cert(const char *dir, uint64_t height,
                                                  struct td_bytes cert);
/* The last proof of batches first_batch .. last_batch, as it goes to L1; it replaces an earlier
 * one. TD_E_RANGE: no such batches. */
TD_MUST_CHECK enum td_error node_archive_put_proof(const char *dir, uint64_t first_batch,
                                                   uint64_t last_batch, struct td_bytes proof);

/* *room is freed by the caller; the block's bytes point into it. */
TD_MUST_CHECK enum td_error node_archive_block(const char *dir, uint64_t height, uint8_t **room,
                                               struct node_archive_block *out);
/* The same without reading run and data: their views are NULL, with their lengths. */
TD_MUST_CHECK enum td_error node_archive_block_head(const char *dir, uint64_t height,
                                                    struct node_archive_block *out);
/* Does that, and reads the block's header out of its run.  TD_E_NOTFOUND also if it has no run. */
TD_MUST_CHECK enum td_error node_archive_block_header(const char *dir, uint64_t height,
                                                      struct node_archive_block *out,
                                                      struct exec_header *header);
TD_MUST_CHECK enum td_error node_archive_batch(const char *dir, uint64_t number,
                                               struct node_archive_batch *out);
/* TD_E_CORRUPT, too, unless it hashes to the batch's post-state.  Release 0.1 wrote none. */
TD_MUST_CHECK enum td_error node_archive_cursor(const char *dir,
                                                const struct node_archive_batch *batch,
                                                uint8_t out[NODE_ARCHIVE_CURSOR_BYTES_MAX],
                                                size_t *len);
TD_MUST_CHECK enum td_error node_archive_cert(const char *dir, uint64_t height, uint8_t **room,
                                              struct td_bytes *cert);
TD_MUST_CHECK enum td_error node_archive_proof(const char *dir, uint64_t batch, uint8_t **room,
                                               struct node_archive_proof *out);

/* Under its Keccak hash.  TD_E_IO. */
TD_MUST_CHECK enum td_error node_archive_put_chunk(const char *dir, struct td_bytes chunk);
/* The caller frees *bytes, which is NULL after an error.  TD_E_CORRUPT unless it has that hash. */
TD_MUST_CHECK enum td_error node_archive_chunk(const char *dir, const struct td_hash *hash,
                                               uint8_t **bytes, size_t *len);

/* Forget a batch's blocks; it stays, with certificate and proof.  Doing it again costs one look. */
void node_archive_drop(const char *dir, const struct node_archive_batch *batch);
/* Remove a batch's certificate and cursor, and the batch too unless it has messages to L1. TD_E_IO.
 */
TD_MUST_CHECK enum td_error node_archive_remove(const char *dir,
                                                const struct node_archive_batch *batch);
