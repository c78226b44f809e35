/* Which of Tandem's guests an entry on L1 names. */
#pragma once

#include "common/config/options.h"
#include "home/image.h"
#include "l1/calls/calls.h"

/* The guest whose machine has this W. */
enum node_guest node_guest_of(const struct td_p2_digest *whitelist);

/* The guest to prove a batch of `version` with.  A chain stays with release 0.2's while L1 takes
 * it, since its workers may have no other, unless upgrade.version says that they are updated.  L1
 * may list neither. */
TD_MUST_CHECK enum td_error node_l1_choose_guest(const struct node_l1_at *at,
                                                 const struct td_addr *chain, uint32_t version,
                                                 const struct node_config *options,
                                                 enum node_guest *out);
