/* The proxies and beacons of a deployment that run the code of releases 0.2 to 0.5.  Errors of
 * reading are those of l1/calls/calls.h. */
#pragma once

#include "l1/deploy/release.h"

/* Only the timelock can add to them: all chains of a factory share its beacon. */
#define NODE_L1_OUTDATED_MAX 15u

struct node_l1_proxy {
    struct td_addr address;
    enum node_l1_proxied kind;
    bool beacon;
};

struct node_l1_outdated {
    uint32_t count;
    struct node_l1_proxy items[NODE_L1_OUTDATED_MAX]; /* ascending, whichever chain asks */
    /* The message hub's chains are searched once, since that goes back to its creation. */
    bool searched;
    uint64_t first_block;
};

/* Whether a council stands behind a proxy, as none of releases 0.2 and 0.3 does. */
TD_MUST_CHECK enum td_error node_l1_is_current_council(const struct node_l1_at *at,
                                                       const struct td_addr *council, bool *out);

/* Bring *known, which begins zeroed, up to date for the deployment of `chain`.  Code that names
 * other contracts or delays than this chain's, or that its timelock cannot replace, is left out.
 * Other chains are looked at only if this one, the bridge or the factory is outdated.
 * `contracts` as for node_l1_release_load.  TD_E_RANGE: there are too many.  TD_E_MALFORMED: a
 * pinned artifact is missing, as `text` says. */
TD_MUST_CHECK enum td_error node_l1_read_outdated(const struct node_l1_at *at,
                                                  const char *contracts,
                                                  const struct td_addr *chain,
                                                  struct node_l1_outdated *known,
                                                  char text[NODE_L1_ARTIFACT_TEXT_BYTES]);
