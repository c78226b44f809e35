/* Shared by the files of chain/genesis only: the one order of keys that file and hash have. */
#pragma once

#include "chain/genesis/genesis.h"

#define NODE_GENESIS_VERSION 2u /* the newest */

/* Where text goes. */
struct node_genesis_sink {
    void *self;
    void (*put)(void *self, const char *text, size_t len);
};

/* The file's text.  canonical: without white space, name and where validators are to be found; what
 * configHash is the hash of.  Accounts, slots and validators stand in order of address and number
 * in *g. */
void node_genesis_emit(const struct node_genesis *g, bool canonical,
                       const struct node_genesis_sink *sink);

/* Leaves that are not of the file: the sentinel and the system's accounts (executor/genesis.h). */
#define NODE_GENESIS_LEAVES_OWN 8u

/* configHash, header, genesis hash and params' chain members. */
void node_genesis_hash(struct node_genesis *g);
/* state_commitment and genesis_result; after node_genesis_hash. */
void node_genesis_set_commitment(struct node_genesis *g, const struct td_hash *commitment);
/* What building the state once tells; after node_genesis_hash. */
TD_MUST_CHECK enum td_error node_genesis_derive(struct node_genesis *g, enum exec_genesis *verdict);
/* The same, with a failure as a finding. */
void node_genesis_build(struct node_genesis *g, struct node_genesis_report *report);
/* The first mistake, and how to see the others.  Frees the report; NULL: there was no memory. */
enum td_error node_genesis_summarize(struct node_genesis_report *report, const char *name,
                                     struct node_genesis_error *error);

/* Whether the system writes this account itself. */
bool node_genesis_is_system(const struct td_addr *addr);
/* Add what is unsafe or unlikely about the values that could be read. */
void node_genesis_review(const struct node_genesis *g, struct node_genesis_report *report);

/* As node_genesis_hash, for a configHash that is known. */
void node_genesis_set_config_hash(struct node_genesis *g, const struct td_hash *hash);

/* Whether a home should keep what follows from `g`.  A smaller one loads in a tenth of a second. */
static inline bool node_genesis_is_large(const struct node_genesis *g)
{
    return node_genesis_leaves(g) >= 1u << 14;
}
