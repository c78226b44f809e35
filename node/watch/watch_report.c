/* What keeps the watcher from reading, for the log and the operator's pages. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/codes.h"
#include "node/watch/watch_internal.h"
#include "settlement/client/freshness.h"

/* A failure that the next few requests get over is not reported. */
#define GRACE_MS 10000u
#define LOG_AGAIN_MS 60000u
/* The latest block is asked for when the final one has not moved for this long, and no more often.
 */
#define STILL_MS 15000u
/* Three missed slots in a row; with the check's own delay, under a minute. */
#define HEAD_OLD_S 45u

_Static_assert(NODE_L1_ENDPOINTS_MAX == L1_ENDPOINTS_MAX, "every endpoint is shown");

void watch_held_up(struct node_l1_watch *w, enum watch_task task, const char *cause,
                   const char *hint, const char *format, ...)
{
    struct watch_problem *p = &w->problems[task];
    va_list args;
    if (p->cause == NULL)
        p->since_ms = watch_now_ms(w);
    p->cause = cause;
    p->hint = hint;
    va_start(args, format);
    (void)vsnprintf(p->why, sizeof p->why, format, args);
    va_end(args);
}

void watch_outcome(struct node_l1_watch *w, enum watch_task task, enum td_error err)
{
    static const char *const WHAT[WATCH_TASKS] = {
        [WATCH_HEAD] = "",         [WATCH_CHAIN] = "",
        [WATCH_PROGRESS] = "",     [WATCH_ORIGIN] = "state of the final block: ",
        [WATCH_INBOX] = "inbox: ", [WATCH_SET] = "validator set: ",
        [WATCH_ERA] = "era: ",     [WATCH_PROOFS] = "proven batches: "};
    const enum l1_cause said = l1_rpc_cause(w->config.rpc);
    const enum l1_cause cause = said == L1_CAUSE_NONE ? L1_CAUSE_OTHER : said;
    if (err == TD_OK)
        w->problems[task].cause = NULL;
    else if (err != TD_E_CANCELLED)
        watch_held_up(w, task, l1_cause_text(cause),
                      l1_failure_hint(cause, l1_rpc_why(w->config.rpc)), "%s%s", WHAT[task],
                      said == L1_CAUSE_NONE ? td_error_text(err) : l1_rpc_why(w->config.rpc));
}

void watch_check_progress(struct node_l1_watch *w)
{
    const uint64_t now = watch_now_ms(w), final = w->inputs.head.number;
    struct l1_head latest;
    if (!w->pace.seen || now - w->pace.moved_ms < STILL_MS) {
        w->problems[WATCH_PROGRESS].cause = NULL;
        return;
    }
    if (now < w->latest_due_ms)
        return;
    w->latest_due_ms = now + STILL_MS;
    const enum td_error err = l1_rpc_head(w->config.rpc, L1_LATEST, &latest);
    if (l1_rpc_behind(w->config.rpc) != NULL)
        watch_outcome(w, WATCH_PROGRESS, err);
    if (err != TD_OK)
        return; /* the request for the final head reports other failures */
    const bool moved = latest.number > w->latest.number;
    if (moved)
        w->latest = latest;
    const uint64_t wall_s = td_clock_wall_ms(&w->config.clock) / 1000u;
    const uint64_t age_s = wall_s > w->latest.time ? wall_s - w->latest.time : 0;
    if (age_s + STILL_MS / 1000u < HEAD_OLD_S)
        w->latest_due_ms = now + (HEAD_OLD_S - age_s) * 1000u;
    if (!moved && age_s >= HEAD_OLD_S)
        watch_held_up(w, WATCH_PROGRESS, "stale", l1_cause_hint(L1_CAUSE_BEHIND),
                      "the endpoints are behind: their newest block, %" PRIu64 ", is %" PRIu64
                      " s old",
                      w->latest.number, age_s);
    else if (w->latest.number > final + L1_UNFINALIZED_MAX)
        watch_held_up(w, WATCH_PROGRESS, "not_finalizing", L1_UNFINALIZED_HINT,
                      "L1's finality is stalled at block %" PRIu64 ", %" PRIu64 " behind its head",
                      final, w->latest.number - final);
    else
        w->problems[WATCH_PROGRESS].cause = NULL;
}

/* The first that has lasted; NULL: none. */
static const struct watch_problem *current_problem(const struct node_l1_watch *w, uint64_t now)
{
    for (uint32_t task = 0; task < WATCH_TASKS; task++) {
        const struct watch_problem *p = &w->problems[task];
        const bool at_once = task == WATCH_PROGRESS || w->inputs.contradicted;
        if (p->cause != NULL && (at_once || now - p->since_ms >= GRACE_MS))
            return p;
    }
    return NULL;
}

static void publish(struct node_l1_watch *w, const struct watch_problem *p)
{
    struct l1_endpoint seen[L1_ENDPOINTS_MAX];
    struct node_l1_reading *r = &w->reading;
    const uint32_t count = l1_rpc_endpoints(w->config.rpc, seen);
    const uint64_t missing = watch_inbox_missing(w);
    pthread_mutex_lock(&w->mutex);
    r->missing = missing;
    r->cause = p != NULL ? p->cause : NULL;
    (void)snprintf(r->problem, sizeof r->problem, "%s", p != NULL ? p->why : "");
    w->problem_since_ms = p != NULL ? p->since_ms : 0;
    r->endpoint_count = count;
    for (uint32_t i = 0; i < count; i++) {
        _Static_assert(sizeof r->endpoints[i].name == sizeof seen[i].name, "copied whole");
        memcpy(r->endpoints[i].name, seen[i].name, sizeof seen[i].name);
        r->endpoints[i].cause =
            seen[i].cause == L1_CAUSE_NONE ? NULL : l1_cause_text(seen[i].cause);
        r->endpoints[i].requests = seen[i].asked;
    }
    pthread_mutex_unlock(&w->mutex);
}

void watch_report(struct node_l1_watch *w)
{
    const uint64_t now = watch_now_ms(w);
    const struct watch_problem *p = current_problem(w, now);
    publish(w, p);
    if (p == NULL) {
        if (w->logged != NULL)
            TD_LOG(w->config.log, TD_LOG_INFO, "l1", "reading L1 again",
                   TD_LOG_U64("block", w->inputs.head.number));
        w->logged = NULL;
        return;
    }
    TD_ASSERT(p->cause != NULL);
    const uint64_t again_ms = w->logged == p->cause ? LOG_AGAIN_MS : GRACE_MS;
    if (w->logged != NULL && now - w->logged_ms < again_ms)
        return;
    w->logged = p->cause;
    w->logged_ms = now;
    const struct td_log_field fields[] = {TD_LOG_STR("cause", p->cause), TD_LOG_STR("why", p->why),
                                          TD_LOG_U64("s", (now - p->since_ms) / 1000u)};
    td_log_put(w->config.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                     .mod = "l1",
                                                     .msg = "cannot read L1",
                                                     .code = NODE_T_L1_UNREAD,
                                                     .hint = p->hint,
                                                     .fields = fields,
                                                     .field_count = 3});
}
