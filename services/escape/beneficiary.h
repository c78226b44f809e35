/* Whom a proof names for its reward.  Only that account can claim it (Rewards.sol). */
#pragma once

#include "chain/genesis/genesis.h"
#include "common/config/options.h"
#include "l1/calls/calls.h"

#define NODE_BENEFICIARY_TEXT_BYTES 200u
#define NODE_BENEFICIARY_RULE                                                                      \
    "l1.beneficiary: not an address, or its checksum is wrong; leave it empty for the account of " \
    "l1.keystore"

/* Reads l1.beneficiary, as zero if it is empty.  False: it breaks NODE_BENEFICIARY_RULE. */
TD_MUST_CHECK bool node_beneficiary_read(struct td_addr *out, const struct node_config *options);

/* TD_E_RANGE: on a production chain, that account is known never to claim, and `text` says why.
 * Other errors are those of l1/calls/calls.h.  Zero stands for the sender, and passes. */
TD_MUST_CHECK enum td_error node_beneficiary_check(const struct node_l1_at *at,
                                                   const struct node_genesis *g,
                                                   const struct td_addr *beneficiary,
                                                   char text[NODE_BENEFICIARY_TEXT_BYTES]);
