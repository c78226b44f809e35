/* Encrypts wallets' transactions, and sends the envelopes from an account of this node.
 *
 *     submit ─▶ held until its nonce is next ─▶ [payer: seal, sign] ─▶ mempool ─▶ receipt
 *                          ╰◀─ expired, or not opened: three times at most ──╯
 *
 * 1. A plaintext is only in this module's memory, so a restart forgets it.
 * 2. One is sealed at a time, since an envelope is bound to the payer's next nonce.
 *
 * All on the loop. */
#pragma once

#include "node/shell/shell.h"

/* 8 MiB, and what 100 blocks open at the least capacity. */
#define NODE_PAYER_HELD_MAX 1024u

struct node_payer;

struct node_payer_options {
    struct node_shell *shell; /* borrowed, as all below */
    struct event_base *base;
    const struct td_secp *secp;
    const struct td_secp_key *key;
    uint64_t chain_id;
    uint32_t per_minute; /* transactions of one client; 0: no limit */
    const struct td_log *log;
    struct td_clock clock;
};

/* NULL: no memory or thread. */
struct node_payer *node_payer_new(const struct node_payer_options *options);
/* Before the shell.  NULL is allowed. */
void node_payer_free(struct node_payer *p);

/* `tx` was decoded from `raw`, admitted and recovered; both are copied.  NULL: it is taken.
 * Otherwise why not, for its sender; valid until the next call. */
const char *node_payer_submit(struct node_payer *p, const struct exec_tx *tx, struct td_bytes raw,
                              uint64_t client);
/* A block was executed. */
void node_payer_block(struct node_payer *p);

/* Fills `sender` and `raw`, a view until the next call. */
bool node_payer_find(const struct node_payer *p, const struct td_hash *hash,
                     struct node_mempool_tx *out);
/* The sender's first nonce from `nonce` on that is neither held here nor waits for that. */
uint64_t node_payer_nonce(const struct node_payer *p, const struct td_addr *sender, uint64_t nonce);
void node_payer_status(const struct node_payer *p, struct node_envelopes *out);
