/* A chain over a database, and payloads for it. */
#pragma once

#include "chain/blocks/chain.h"
#include "chain/blocks/record.h"
#include "tests/chain/genesis_of.h"

#define BED_ENTRIES_MAX 8192u

struct bed {
    /* Set before bed_init. */
    const char *path;                /* NULL: in a temporary folder, which bed_free removes */
    const char *guest;               /* image for paranoid execution; NULL: once each */
    const char *archive;             /* folder for L1 and provers, or NULL */
    bool keep_history, drop_history; /* may change before bed_reopen */
    bool keep_callees;               /* likewise */
    bool packs;                      /* likewise; of the archive */
    struct td_pool *pool;            /* likewise; borrowed, or NULL */

    char folder[32], own_path[48];
    struct node_genesis *genesis;
    struct store_chain *writer;
    struct store_chain_reader *reader;
    struct node_chain *chain;
    struct store_error error;
    struct node_ledger wallet; /* signs and encodes */
    struct td_arena arena;
    uint64_t nonces[GENESIS_ACCOUNTS];
    /* The next block's payload. */
    struct td_bytes entries[BED_ENTRIES_MAX];
    uint32_t count;
    bool raise;       /* the next block raises the protocol version */
    uint8_t *payload; /* of the newest block, malloc'ed */
    size_t payload_len;
    struct bft_header header; /* of the newest block */
    struct td_hash hash;
};

/* On an empty store. */
void bed_init(struct bed *b, uint32_t cache_bytes);
void bed_free(struct bed *b);
void bed_close(struct bed *b);
/* Close and open the chain as after a crash: only what was committed is there. */
enum td_error bed_reopen(struct bed *b, uint32_t cache_bytes);

/* Add a transaction of account `from`: a transfer; a creation; a call; a transfer with a nonce of
 * its own.  Returns its hash. */
struct td_hash bed_transfer(struct bed *b, uint32_t from, const struct td_addr *to, uint64_t wei);
struct td_hash bed_create(struct bed *b, uint32_t from, struct td_bytes init);
struct td_hash bed_call(struct bed *b, uint32_t from, const struct td_addr *to,
                        struct td_bytes data);
struct td_hash bed_transfer_at(struct bed *b, uint32_t from, const struct td_addr *to,
                               uint64_t nonce);
/* Any of type 2: chain id and signature are filled here, and fees unless it has a cap. */
struct td_hash bed_send(struct bed *b, uint32_t from, struct exec_tx *tx);
void bed_entry(struct bed *b, struct td_bytes entry);

/* Header and payload of the entries so far, following the cursor; end_batch as told. */
void bed_block(struct bed *b, bool end_batch);
/* Execute that block; and put it with its changes in one commit. */
enum td_error bed_execute(struct bed *b, struct node_executed *out);
void bed_commit(struct bed *b, const struct node_executed *e);
TD_MUST_CHECK enum td_error bed_try_commit(struct bed *b, const struct node_executed *e);
