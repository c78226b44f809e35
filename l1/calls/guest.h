/* Which of Tandem's guests an entry on L1 or a job names.
 *
 * The two newer guests share a machine, and either may be replaced by another image.  So callers
 * pass `newest`, the program of the installed newest guest, and a program of that machine that is
 * neither this nor the released one counts as release 0.3's. */
#pragma once

#include "common/config/options.h"
#include "home/image.h"
#include "l1/calls/calls.h"

/* Whether this W is that of release 0.2's guest. */
bool node_is_base_machine(const struct td_p2_digest *whitelist);

enum node_guest node_guest_of(const struct td_p2_digest *whitelist,
                              const struct td_p2_digest *program,
                              const struct td_p2_digest *newest);

/* The guest to prove a batch of `version` with.  A chain stays with an earlier release's while L1
 * takes it, since its workers may have no other, unless upgrade.version says that they are updated.
 * L1 may list none. */
TD_MUST_CHECK enum td_error node_l1_choose_guest(const struct node_l1_at *at,
                                                 const struct td_addr *chain, uint32_t version,
                                                 const struct node_config *options,
                                                 const struct td_p2_digest *newest,
                                                 enum node_guest *out);
