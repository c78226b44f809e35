/* How far proofs are behind (chain/batch/lag.h), in /status and in the settlement's health. */
#include <inttypes.h>
#include <stdio.h>

#include "base/core/hex.h"
#include "node/ops/ops_internal.h"

static uint64_t age_s(const struct node_ops_settling *s, uint64_t time_s)
{
    return s->now_s > time_s ? s->now_s - time_s : 0;
}

uint64_t node_ops_proof_delay_s(const struct node_ops_settling *s)
{
    return s->lag.ended_s != 0 ? age_s(s, s->lag.due_s) : 0;
}

static bool is_late(const struct node_ops_settling *s)
{
    return s->lag.ended_s != 0 && node_ops_proof_delay_s(s) >= s->lag.late_after_s;
}

void node_ops_next_step(struct node_ops_text *t, const struct node_ops_settling *s)
{
    char text[NODE_LAG_TEXT_BYTES];
    node_ops_print(t, ",\"next\":");
    node_ops_json_string(t, node_proof_lag_next(text, &s->lag, s->now_s) ? text : NULL);
}

bool node_ops_proofs_late(const struct node_ops_settling *s, char out[NODE_REASON_BYTES])
{
    (void)snprintf(out, NODE_REASON_BYTES,
                   "proofs are late: batch %" PRIu64 " ended %" PRIu64
                   " min ago and is not %s, so withdrawals wait",
                   s->lag.batch, age_s(s, s->lag.ended_s) / 60u,
                   s->lag.is_committed ? "proven" : "even committed");
    return is_late(s);
}

void node_ops_lag_status(struct node_ops_text *t, const struct node_ops_settling *s)
{
    const struct node_proof_lag *lag = &s->lag;
    char turn[TD_ADDR_TEXT_BYTES];
    node_ops_next_step(t, s);
    if (lag->proven_s != 0)
        node_ops_print(t, ",\"last_proof_age_ms\":%" PRIu64, 1000u * age_s(s, lag->proven_s));
    else
        node_ops_print(t, ",\"last_proof_age_ms\":null");
    if (lag->ended_s == 0) {
        node_ops_print(t, ",\"unproven\":null");
        return;
    }
    node_ops_print(t,
                   ",\"unproven\":{\"batch\":%" PRIu64 ",\"age_ms\":%" PRIu64
                   ",\"committed\":%s,\"late\":%s,\"turn\":",
                   lag->batch, 1000u * age_s(s, lag->ended_s), lag->is_committed ? "true" : "false",
                   is_late(s) ? "true" : "false");
    td_addr_print(turn, &lag->turn);
    node_ops_json_string(t, td_addr_is_zero(&lag->turn) ? NULL : turn);
    node_ops_print(t, ",\"due_in_ms\":%" PRId64 ",\"reason\":",
                   1000 * ((int64_t)lag->due_s - (int64_t)s->now_s));
    node_ops_json_string(t, lag->has_budget     ? "budget"
                            : lag->is_committed ? node_due_name(lag->reason)
                                                : "commit");
    node_ops_append(t, "}", 1);
}
