/* The contracts of earlier releases, whose artifacts are pinned in settlement/released, and what
 * each release has.  Other code asks these predicates instead of naming a release. */
#pragma once

#include "l1/calls/calls.h"
#include "l1/deploy/artifact.h"

enum node_l1_release {
    NODE_L1_NO_CODE,
    NODE_L1_UNKNOWN_CODE,
    NODE_L1_RELEASE_0_1,
    NODE_L1_RELEASE_0_2,
    NODE_L1_RELEASE_0_3,
    NODE_L1_RELEASE_0_4, /* and 0.5 */
    NODE_L1_THIS_RELEASE
};

static inline bool node_l1_is_release(enum node_l1_release r)
{
    return r >= NODE_L1_RELEASE_0_1;
}

/* Whether it has a bridge, a council and a factory. */
static inline bool node_l1_has_bridge(enum node_l1_release r)
{
    return r >= NODE_L1_RELEASE_0_2;
}

/* Whether its Chain creates a ChainExtension. */
static inline bool node_l1_has_extension(enum node_l1_release r)
{
    return r >= NODE_L1_RELEASE_0_3;
}

/* Whether its chains can declare their proving capacity. */
static inline bool node_l1_has_capacity(enum node_l1_release r)
{
    return r >= NODE_L1_RELEASE_0_3;
}

/* Whether its registry creates an EvidenceVerifier. */
static inline bool node_l1_has_evidence_verifier(enum node_l1_release r)
{
    return r >= NODE_L1_RELEASE_0_3;
}

/* Whether its chains record faults in the council, which has a scheduler. */
static inline bool node_l1_records_faults(enum node_l1_release r)
{
    return r >= NODE_L1_RELEASE_0_3;
}

/* Whether its council stands behind a proxy.  The others create their scheduler, if they have one.
 */
static inline bool node_l1_has_council_proxy(enum node_l1_release r)
{
    return r > NODE_L1_RELEASE_0_3;
}

/* Whether its registry creates Penalties, its Rewards creates Refunds and Pools, and its bridge can
 * switch a chain's rewards. */
static inline bool node_l1_has_pools(enum node_l1_release r)
{
    return r > NODE_L1_RELEASE_0_4;
}

/* Returns "0.2" or the like, for an earlier release. */
const char *node_l1_release_name(enum node_l1_release r);

/* Whether the folder holds an earlier release's artifacts in place of this one's. */
bool node_l1_is_earlier_folder(const char *contracts);

/* Load the contract that is NAME in SOURCE.sol today, as `release` has it.  This release's comes
 * from the folder `contracts`, which may be NULL.  The others come from the program's pinned
 * artifacts, or else from those of the installation or checkout that `contracts` lies in.
 * TD_E_NOTFOUND: that release has no such contract, or `contracts` is not this release's.
 * TD_E_MALFORMED: an artifact is missing or unreadable, as `text` says. */
TD_MUST_CHECK enum td_error node_l1_release_load(struct node_l1_artifact *out,
                                                 const char *contracts,
                                                 enum node_l1_release release, const char *source,
                                                 const char *name, enum node_l1_code_kind kind,
                                                 char text[NODE_L1_ARTIFACT_TEXT_BYTES]);

/* Write the arguments with which an upgrade to that release creates its council's code. */
void node_l1_put_council_arguments(struct td_writer *w, enum node_l1_release release,
                                   const struct abi_council_config *c);
/* The same for its factory, leaving out those that it lacks. */
void node_l1_put_factory_arguments(struct td_writer *w, enum node_l1_release release,
                                   const struct abi_factory_constructor_v3_args *a);
