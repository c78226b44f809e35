/* Questions that the contracts of an earlier release cannot answer, and what holds there instead.
 * Errors are those of l1/calls/calls.h, but a view that a contract lacks is none. */
#pragma once

#include "base/core/versions.h"
#include "l1/calls/l1.h"

struct node_l1_at;

/* ---- what release 0.1 lacks */

/* The refusal of a command that needs eras or escapes. */
#define NODE_L1_NO_ERAS_TEXT                                                                       \
    "the chain's contracts are not on this L1, or are those of release 0.1\n"                      \
    "See `tandem l1 status` and `tandem l1 upgrade`"

/* Whether this result of a reader of l1/calls/eras.h means that the contracts have no eras. */
static inline bool node_l1_lacks_eras(enum td_error err)
{
    return err == TD_E_NOTFOUND;
}

/* Release 0.1's contracts have no table, and take version 1 alone, whatever their hub holds. */
static inline uint64_t node_l1_entry_without_table(uint64_t version)
{
    return version == TD_PROTOCOL_FIRST ? 1 : 0;
}

/* Reads the chain's Council; zero if its contract is release 0.1's or is not there.  An upgrade can
 * replace the council, so a daemon has to ask again. */
TD_MUST_CHECK enum td_error node_l1_read_council(const struct node_l1_at *at,
                                                 const struct td_addr *chain, struct td_addr *out);
/* Reads the chain's other contracts; the council and all behind it are zero for release 0.1. */
TD_MUST_CHECK enum td_error node_l1_read_contracts(const struct node_l1_at *at,
                                                   const struct td_addr *chain,
                                                   uint64_t l1_chain_id,
                                                   struct node_l1_contracts *out);
/* Reads the registry that this one has replaced; zero without one, as for release 0.1's. */
TD_MUST_CHECK enum td_error node_l1_read_previous_registry(const struct node_l1_at *at,
                                                           const struct td_addr *registry,
                                                           struct td_addr *out);

/* ---- what release 0.2 lacks */

/* Reads the native units a second.  *capacity stays if the chain has declared none. */
TD_MUST_CHECK enum td_error node_l1_read_capacity(const struct node_l1_at *at,
                                                  const struct td_addr *chain, uint64_t *capacity);
/* Reads whether a closed era keeps its committed batches from a round without an overdue request.
 */
TD_MUST_CHECK enum td_error node_l1_read_guards_batches(const struct node_l1_at *at,
                                                        const struct td_addr *chain, bool *out);
/* Reads L1's time from which a restart may drop batches.  It is 0 for release 0.2, where every
 * restart does, and nothing can be endorsed. */
TD_MUST_CHECK enum td_error node_l1_read_discardable(const struct node_l1_at *at,
                                                     const struct td_addr *chain, uint64_t *time_s);
/* The subject and verb of a sentence about what such contracts refuse. */
#define NODE_L1_OLD_CONTRACTS_TAKE "the contracts of release 0.2 take"

/* Whether it is a Registry2, which passes evidence on to the registry before it, and takes no
 * double certificates.  False if L1 does not answer. */
bool node_l1_is_registry2(const struct node_l1_at *at, const struct td_addr *registry);
/* The refusal of a double certificate there. */
#define NODE_L1_REGISTRY2_SLASH_TEXT "the registry of release 0.2 cannot slash for that"

/* Reads L1's time of the oldest fault that stands; 0 if none does.  *recorded is false for a
 * council of release 0.2, which knows no faults, emergencies or strict mode. */
TD_MUST_CHECK enum td_error node_l1_read_fault_since(const struct node_l1_at *at,
                                                     const struct td_addr *council,
                                                     uint64_t *time_s, bool *recorded);

/* ---- what release 0.3 lacks */

/* What a council knows of a chain's fault freeze: Council.Freeze, and one more value. */
enum node_l1_freeze {
    NODE_L1_FREEZE_NONE,
    NODE_L1_FREEZE_IMPOSED, /* by this council, which may lift it */
    NODE_L1_FREEZE_OTHER,
    /* Up to release 0.3 a council has no `lift`, no limit on `revertTo`, and no use for
     * `noteFreeze` of a frozen chain. */
    NODE_L1_FREEZE_OLD_COUNCIL,
};
/* Reads that value for one chain. */
TD_MUST_CHECK enum td_error node_l1_read_freeze(const struct node_l1_at *at,
                                                const struct td_addr *council,
                                                const struct td_addr *chain,
                                                enum node_l1_freeze *out);
/* Reads L1's time from which the 180 days of an emergency count, for a council that is in one.
 * Release 0.3's counts from its newest fault. */
TD_MUST_CHECK enum td_error node_l1_read_emergency_from(const struct node_l1_at *at,
                                                        const struct td_addr *council,
                                                        uint64_t *time_s);
