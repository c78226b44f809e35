/* The rules that save traffic: their place in the simulated shell, their check, and their counts.
 *
 *   sender ─ consensus/wire.h ─▶ frame ─ bft_strip_processed ─▶ verification ─▶ receiver
 *
 * Honest nodes apply the rules where the node's shell does, and faulty ones send and verify every
 * certificate.  Repetitions would hide a certificate that is wrongly left out, so each one is
 * compared at once with the true state of the receiver. */
#pragma once

#include <stdio.h>

#include "consensus/replica.h"
#include "consensus/wire.h"

/* Each rule with its key in JSON and its words in the report.  The last three apply only in a large
 * set. */
#define SIM_RULE_LIST(X)                                                                           \
    X(SHORT_TIMEOUT, "short_timeouts", "timeouts sent without certificates")                       \
    X(STATUS_NO_QC, "status_without_qc", "Status sent without the highest QC")                     \
    X(STATUS_NO_ENTRY, "status_without_entry", "Status sent without the entry certificate")        \
    X(STRIPPED, "stripped", "timeouts and Status stripped on arrival")                             \
    X(DROPPED, "dropped", "Certificate messages dropped on arrival")                               \
    X(SKIPPED, "skipped", "rounds of unheard leaders skipped")                                     \
    X(TC_TO_LEADER, "tcs_to_leader", "TCs sent only to the next leader")                           \
    X(BATCH_TO_CHOSEN, "batch_certs_to_chosen", "batch certificates left to the chosen members")   \
    X(STRETCHED, "stretched_status", "Status sent at a stretched interval")

#define SIM_RULE_ENUM(id, key, text) SIM_RULE_##id,
enum sim_rule { SIM_RULE_LIST(SIM_RULE_ENUM) SIM_RULES };
#undef SIM_RULE_ENUM

struct sim_world;
struct sim_node;
struct sim_frame;

/* Forgets what `peer` has shown to `n`, which has a new connection to it. */
void sim_wire_reset(struct sim_world *w, struct sim_node *n, uint32_t peer);

/* Records what the verified message `m`, which came in `f`, shows of the progress of `from`. */
void sim_wire_note(struct sim_world *w, struct sim_node *n, uint32_t from,
                   const struct sim_frame *f, const struct bft_msg *m);

/* Returns whether `n` sends `peer` the short form of `t`. */
bool sim_wire_timeout_is_short(struct sim_world *w, struct sim_node *n, uint32_t peer,
                               const struct bft_timeout_msg *t);

/* Removes from `status` what `n` leaves out for `peer`. */
void sim_wire_status_shorten(struct sim_world *w, struct sim_node *n, uint32_t peer,
                             struct bft_status *status);

/* Returns what `n` goes on to verify of `m`: `m` itself, `copy` filled with what is left after
 * stripping, or NULL if nothing is left. */
const struct bft_msg *sim_wire_strip(struct sim_world *w, struct sim_node *n, struct bft_msg *copy,
                                     const struct bft_msg *m);

/* Counts the rules for large sets that the core of `n` has applied since `before`. */
void sim_wire_count_step(struct sim_world *w, const struct sim_node *n,
                         const struct bft_view *before);

/* Prints the counts as lines of a report. */
void sim_rules_print_text(const uint64_t counts[SIM_RULES], FILE *out);

/* Prints the counts as the member "rules" of a JSON object. */
void sim_rules_print_json(const uint64_t counts[SIM_RULES], FILE *out);
