/* How far L1 is, by the watcher, and what `tandem settle` says of its work beside this process. */
#include <stdio.h>
#include <string.h>

#include "chain/batch/settling.h"
#include "common/codes.h"
#include "common/json/json.h"
#include "node/run/run_internal.h"

#define HELD_GRACE_NS UINT64_C(10000000000)
#define HELD_AGAIN_NS UINT64_C(60000000000)
/* A daemon that has said nothing for so long will give its workers no jobs. */
#define CLAIM_MS 60000u

/* Tags never move back, nor beyond what this node knows. */
static void raise_to(_Atomic uint64_t *height, uint64_t to, uint64_t latest)
{
    to = to < latest ? to : latest;
    if (to > atomic_load(height))
        atomic_store(height, to);
}

static void copy_list(char out[NODE_OPS_LIST_BYTES], const json_t *list)
{
    size_t len = json_is_array(list) ? json_dumpb(list, out, NODE_OPS_LIST_BYTES, JSON_COMPACT) : 0;
    out[len < NODE_OPS_LIST_BYTES ? len : 0] = '\0';
}

static void show(struct run *r, const struct node_settling *s, const json_t *status)
{
    const uint64_t now = td_clock_wall_ms(&r->clock);
    struct node_ops_settling *to = &r->settling;
    /* A report from the future is none: the clock has stepped back since. */
    *to = (struct node_ops_settling){
        .contract = r->o.genesis->contract,
        .age_ms = now > s->time_ms ? now - s->time_ms : s->time_ms - now,
        .committed = s->last_block.committed,
        .proven = s->proof_block,
        .final_block = s->last_block.finalized,
        .final_state = s->final_state,
        .batch_lag = s->batches.closed - s->batches.committed,
        .lag = s->lag,
        .money = s->money,
        .now_s = now / 1000u > s->lag.l1_time_s ? now / 1000u : s->lag.l1_time_s,
        .proving = s->proves,
        .part = s->part,
        .segments_done = s->segments_done,
        .segments = s->segments,
        .seconds_left = s->seconds_left > 0 ? (int64_t)s->seconds_left : -1};
    snprintf(to->stage, sizeof to->stage, "%s", s->stage);
    snprintf(to->waits, sizeof to->waits, "%s", s->waits);
    snprintf(to->data_fallback, sizeof to->data_fallback, "%s", s->data_fallback);
    snprintf(to->unprovable, sizeof to->unprovable, "%s", s->unprovable);
    to->fault_stands = s->fault_since_s != 0;
    to->mock_proofs = s->mock_proofs;
    to->data_fallbacks = s->data_fallbacks;
    to->wrap_fallbacks = s->wrap_fallbacks;
    to->budget_overruns = s->budget_overruns;
    to->budget_until_s = s->budget_until_s;
    copy_list(to->stages, json_object_get(json_object_get(status, "proving"), "stages"));
    copy_list(to->transactions, json_object_get(status, "transactions"));
    copy_list(to->spent, json_object_get(status, "spent"));
    node_l1_page_decode(&r->l1_page, json_object_get(status, "client"), now);
}

/* `tandem settle` has a log of its own, but cannot report there that it does not run. */
static void log_held_up(struct run *r)
{
    char why[NODE_REASON_BYTES];
    const uint64_t now = td_clock_mono_ns(&r->clock);
    if (!node_ops_settle_problem(&r->settling, why)) {
        if (r->held_said_ns != 0)
            TD_LOG(r->o.log, TD_LOG_INFO, "l1", "settlement continues",
                   TD_LOG_U64("committed", r->settling.committed));
        r->held_ns = r->held_said_ns = 0;
        return;
    }
    if (r->held_ns == 0)
        r->held_ns = now;
    if (now - r->held_ns < HELD_GRACE_NS ||
        (r->held_said_ns != 0 && now - r->held_said_ns < HELD_AGAIN_NS))
        return;
    r->held_said_ns = now;
    const struct td_log_field field = TD_LOG_STR("why", why);
    td_log_put(r->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                .mod = "l1",
                                                .msg = "settlement is held up",
                                                .code = NODE_T_SETTLE_HELD,
                                                .hint = "see the log of `tandem settle`",
                                                .fields = &field,
                                                .field_count = 1});
}

/* With an account configured, `tandem settle` is meant to run even if it never has. */
static void miss_status(struct run *r)
{
    const uint64_t now = td_clock_wall_ms(&r->clock);
    const uint64_t since = r->settled_ms > 0 ? r->settled_ms : r->started_ms;
    char why[NODE_REASON_BYTES];
    r->settling.contract = r->o.genesis->contract;
    r->settling.age_ms = since > 0 && now > since ? now - since : 0;
    if (node_config_text(r->o.config, NODE_OPT_L1_KEYSTORE)[0] != '\0' &&
        !td_addr_is_zero(&r->settling.contract) && node_ops_settle_problem(&r->settling, why))
        r->settles = true;
}

/* Returns the native units that its provers do in a day, or 0. */
static uint64_t look_at_settle(struct run *r)
{
    struct node_settling s = {.day_units = 0};
    char path[4096];
    if (r->o.archive == NULL ||
        snprintf(path, sizeof path, "%s/" NODE_SETTLING_FILE, r->o.archive) >= (int)sizeof path)
        return 0;
    json_t *status = node_json_load_file(path, 0, NULL); /* NULL: there is none yet */
    const bool read = node_settling_decode(&s, status) == TD_OK;
    if (read) {
        r->settles = true;
        r->settled_ms = s.time_ms;
        show(r, &s, status);
    } else {
        miss_status(r);
    }
    if (r->settles)
        log_held_up(r);
    run_exchange_claims(r, read && r->settling.age_ms < CLAIM_MS &&
                               json_integer_value(json_object_get(status, "workers")) > 0);
    json_decref(status);
    return read ? s.day_units : 0;
}

void run_look_at_l1(struct run *r)
{
    const struct node_shell_l1 *l1 = r->o.l1;
    if (l1 != NULL && l1->progress != NULL) {
        const struct node_l1_progress p = l1->progress(l1->ctx);
        raise_to(&r->safe, p.is_unsaved ? 0 : p.safe_block, node_shell_head(r->shell));
        raise_to(&r->finalized, p.is_unsaved ? 0 : p.final_block, node_shell_head(r->shell));
    }
    r->backlog = node_shell_backlog(r->shell, look_at_settle(r));
    /* The node reads L1 itself, and goes on when `tandem settle` does not. */
    if (r->backlog.committed > r->settling.committed)
        r->settling.committed = r->backlog.committed;
}
