/* How the threads that admit transactions read the state.  They are many, and would otherwise all
 * stand before execution and the loop at the state's mutex, each holding the chain's lock. */
#pragma once

#include "chain/blocks/chain.h"

/* Reads an account after the newest executed block, and gives that block's height.  Callers take
 * turns, so the caller must not hold the chain's lock, and should not be the loop.  Errors are
 * those of node_chain_account. */
TD_MUST_CHECK enum td_error node_chain_admission_account(struct node_chain *c,
                                                         struct exec_account *out, uint64_t *height,
                                                         const struct td_addr *addr);
