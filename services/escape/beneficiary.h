/* Whom a proof names for its reward.  Only that account can claim it (Rewards.sol). */
#pragma once

#include "chain/genesis/genesis.h"
#include "l1/calls/calls.h"

#define NODE_BENEFICIARY_TEXT_BYTES 200u

/* TD_E_RANGE: on a production chain, that account is known never to claim, and `text` says why.
 * Other errors are those of l1/calls/calls.h.  Zero stands for the sender, and passes. */
TD_MUST_CHECK enum td_error node_beneficiary_check(const struct node_l1_at *at,
                                                   const struct node_genesis *g,
                                                   const struct td_addr *beneficiary,
                                                   char text[NODE_BENEFICIARY_TEXT_BYTES]);
