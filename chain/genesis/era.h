/* The era that a home is in, beside its genesis file.  [P-18]
 *
 * HOME/era.json is a copy of what L1 recorded when the era started.  A home without one is in era
 * 0. Numbers are hex strings; `members` is the set's registry preimage [P-1.5].  Without
 * `version`, the era has protocol version 2. */
#pragma once

#include "consensus/era.h"

#define NODE_ERA_FILE "era.json"

/* Zeroed: era 0. */
struct node_era {
    struct bft_era start;
    uint64_t batches; /* that it follows, proven or not */
    /* No validators continue this database: `start` describes its newest executed block, and the
     * node only answers requests.  Never in the file. */
    bool read_only;
};

/* Whether consensus begins elsewhere than at the genesis block. */
static inline bool node_era_is_later(const struct node_era *era)
{
    return era->start.number > 0 || era->read_only;
}

/* TD_E_NOTFOUND: there is no file.  TD_E_IO with `why`: the system has refused to read it.
 * TD_E_MALFORMED with `why`: it is damaged, or of another genesis.  *out is era 0 after each. */
TD_MUST_CHECK enum td_error node_era_load(struct node_era *out, const char *path,
                                          const struct td_hash *genesis, char why[200]);
/* Atomic and synced.  0, or -1 with errno. */
int node_era_save(const struct node_era *era, const char *path, const struct td_hash *genesis);

struct node_genesis;
struct bft_epochs node_genesis_epochs(const struct node_genesis *g);
struct bft_chain_id node_genesis_id(const struct node_genesis *g);
/* The header from which g's era begins: that of genesis, or bft_era_header. */
struct bft_header node_genesis_start(const struct node_genesis *g);
/* What peers must have in common beyond the genesis; zero in era 0.  [P-18.5] */
struct td_hash node_genesis_era_id(const struct node_genesis *g);
