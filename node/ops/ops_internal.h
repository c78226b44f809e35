/* Inside the ops pages: appending, and who makes which page. */
#pragma once

#include "node/ops/ops.h"

__attribute__((format(printf, 2, 3))) void node_ops_print(struct node_ops_text *t,
                                                          const char *format, ...);
void node_ops_append(struct node_ops_text *t, const void *bytes, size_t len);
/* With quotes around it; NULL becomes null. */
void node_ops_json_string(struct node_ops_text *t, const char *s);
/* A label's value in the exposition format, with quotes around it. */
void node_ops_label(struct node_ops_text *t, const char *s);
/* Seconds, exactly, without floating point: "-0.000012500". */
void node_ops_seconds(struct node_ops_text *t, int64_t ns);

struct node_ops_online {
    uint64_t stake, stake_all;
    uint32_t count, all;
    uint32_t needed; /* validators, when all stakes are equal; 0: they differ */
    bool single_key; /* one validator is a quorum by itself */
};
void node_ops_online(const struct node_ops_view *v, struct node_ops_online *out);

/* Returns the nanoseconds without a block after which blocks count as stopped. */
uint64_t node_ops_stopped_after(const struct node_ops_view *v);
/* While node_ops_cause has one: "node", so that the chain may go on without it; "chain"; or
 * "unknown" for a node without peers. */
const char *node_ops_what_stopped(const struct node_ops_view *v);
/* Whether the oldest unproven batch is late; then `out` says so. */
bool node_ops_proofs_late(const struct node_ops_settling *s, char out[NODE_REASON_BYTES]);
/* Returns how long its commit or proof has been due. */
uint64_t node_ops_proof_delay_s(const struct node_ops_settling *s);
/* Appends the member "next", with a comma before it. */
void node_ops_next_step(struct node_ops_text *t, const struct node_ops_settling *s);
/* Appends that, "last_proof_age_ms" and "unproven", with a comma before them. */
void node_ops_lag_status(struct node_ops_text *t, const struct node_ops_settling *s);
/* Begins a family of metrics; `name` is without the prefix. */
void node_ops_family(struct node_ops_text *t, const char *name, const char *type, const char *help);
/* A gauge of an amount, exact to the wei. */
void node_ops_ether(struct node_ops_text *t, const char *name, const char *help, struct td_wei wei);
/* Appends the member "duty" with a comma before it. */
void node_ops_duty_status(struct node_ops_text *t, const struct node_ops_view *v);
void node_ops_duty_metrics(struct node_ops_text *t, const struct node_ops_view *v);

void node_ops_metrics(struct node_ops_text *t, const struct node_ops_view *v);
void node_ops_status(struct node_ops_text *t, const struct node_ops_view *v);
/* The member "rollup" with a comma before it; `s` may be NULL. */
void node_ops_standing_status(struct node_ops_text *t, const struct node_l1_standing *s);
void node_ops_standing_metrics(struct node_ops_text *t, const struct node_l1_standing *s);
