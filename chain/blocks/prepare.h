/* What can be worked out of a payload without any state: its decoded transactions, their senders as
 * far as the cache of keys has them, and the accounts that they name.  All of it is hints
 * (executor/shortcuts.h), so any thread may make it, for any payload. */
#pragma once

#include "chain/blocks/chain_internal.h"

struct node_prepared {
    struct node_recovered recovered;
    struct exec_decoded *decoded; /* [decoded_count], with views into the payload */
    struct td_addr *accounts;     /* [account_count] senders and recipients, few of them twice */
    uint32_t decoded_count, account_count;
    struct td_arena lists; /* of the transaction being decoded */
};

/* Reserves address space for the largest block of a chain with this gas limit; memory is touched
 * as it fills.  Returns false if there is none, and *p must be freed either way. */
bool node_prepared_init(struct node_prepared *p, uint64_t gas_limit);
/* Frees what *p holds; a zeroed one is allowed. */
void node_prepared_free(struct node_prepared *p);

/* Replaces the contents of *p with those for `payload`, which must outlive their use.  A malformed
 * payload gives none.  Of the chain it uses only the constants and the cache of keys. */
void node_prepare(struct node_prepared *p, const struct node_chain *c, struct td_bytes payload);
