/* status.json, as chain/batch/settling.h describes it. */
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "node/watch/page.h"
#include "services/settle/settle_internal.h"
#include "services/worker/job.h"

#define SHOWN 12u        /* transactions */
#define REASON_CHARS 120 /* of each: the node has NODE_OPS_LIST_BYTES for all */
/* An unchanged status is written again after this time, to show that the process lives. */
#define REWRITE_MS 5000u

static json_t *counts(const struct node_settled *c)
{
    return json_pack("{s:I,s:I,s:I,s:I}", "committed", (json_int_t)c->committed, "proven",
                     (json_int_t)c->proven, "finalized", (json_int_t)c->finalized, "closed",
                     (json_int_t)c->closed);
}

/* Texts of others may be cut in the middle of a letter, or be no UTF-8 at all. */
static json_t *text_of(const char *text)
{
    char plain[SETTLE_TEXT_BYTES];
    json_t *whole = json_string(text);
    if (whole != NULL)
        return whole;
    snprintf(plain, sizeof plain, "%s", text);
    for (char *at = plain; *at != '\0'; at++)
        *at = (unsigned char)*at < 0x80 ? *at : '?';
    return json_string(plain);
}

struct tally {
    int jobs, done, running, failures;
};

static struct tally count_kind(const struct settle_proving *p, enum node_job_kind kind)
{
    struct tally t = {0};
    for (size_t i = 0; i < p->outlook.count; i++) {
        const struct store_job *job = &p->outlook.lines[i].job;
        if (!p->outlook.lines[i].marked || node_job_kind_of(job->kind) != kind)
            continue;
        t.jobs++;
        t.done += job->state == STORE_JOB_DONE;
        t.running += job->state == STORE_JOB_LEASED;
        t.failures += (int)job->failures;
    }
    return t;
}

/* For each kind: how many of its jobs there are, are done, are worked on, and have failed. */
static json_t *stages(const struct settle_proving *p)
{
    static const enum node_job_kind KINDS[] = {NODE_JOB_SEGMENT, NODE_JOB_JOIN, NODE_JOB_LAST,
                                               NODE_JOB_FINAL, NODE_JOB_WRAP};
    json_t *list = json_array();
    for (size_t i = 0; i < sizeof KINDS / sizeof KINDS[0]; i++) {
        const struct tally t = count_kind(p, KINDS[i]);
        if (t.jobs > 0)
            json_array_append_new(list,
                                  json_pack("{s:s,s:i,s:i,s:i,s:i}", "stage",
                                            node_job_stage(KINDS[i]), "jobs", t.jobs, "done",
                                            t.done, "running", t.running, "failures", t.failures));
    }
    return list;
}

static json_t *progress(const struct settle_proving *p, const struct settle_graph *graph,
                        const char *stage, struct tally segments, double part, double left)
{
    return json_pack("{s:[I,I],s:s,s:f,s:I,s:{s:i,s:i},s:o}", "batches", (json_int_t)graph->first,
                     (json_int_t)graph->last, "stage", stage, "part", part, "secondsLeft",
                     (json_int_t)left, "segments", "done", segments.done, "total", segments.jobs,
                     "stages", stages(p));
}

static json_t *proving(const struct settle_proving *p)
{
    const char *stage = settle_has_proof(p) ? NODE_SETTLING_SENDING : NODE_SETTLING_NO_WORKER;
    const uint64_t now = prover_now_ms();
    double spent = 0, left = p->outlook.seconds_left;
    if (p->current.job == 0 && p->planning.running)
        return progress(p, &p->planning.graph, NODE_SETTLING_PLANNING,
                        (struct tally){.jobs = (int)p->planning.segments}, 0, -1);
    if (p->current.job == 0 || p->outlook.count == 0)
        return json_null();
    for (size_t i = p->outlook.count; i-- > 0;) {
        const struct store_job *job = &p->outlook.lines[i].job;
        if (p->outlook.lines[i].marked && job->state == STORE_JOB_LEASED &&
            job->lease_end_ms >= now)
            stage = node_job_stage(node_job_kind_of(job->kind));
        if (job->id == p->current.job && now > job->added_ms)
            spent = (double)(now - job->added_ms) / 1000;
    }
    return progress(p, &p->current, stage, count_kind(p, NODE_JOB_SEGMENT),
                    left < 0 || spent <= 0 ? 0.0 : spent / (spent + left), left);
}

static const char *state_of(const struct l1_progress *is)
{
    static const char *const STAGES[] = {"waiting", "refused", "sent", "in a block", "finished"};
    if (is->cancelled)
        return "cancelled";
    if (is->stage == L1_STAGE_SENT && is->verdict > L1_TX_OUTBID)
        return is->verdict == L1_TX_NO_ANSWER ? "signed" : "rejected";
    return is->stage == L1_STAGE_MINED && !is->success ? "reverted" : STAGES[is->stage];
}

static json_t *transactions(struct l1_sender *sender)
{
    struct store_intent open[SHOWN];
    json_t *list = json_array();
    size_t count = 0;
    if (sender == NULL || l1_sender_list(sender, open, SHOWN, &count) != TD_OK)
        return list;
    for (size_t i = 0; i < count; i++) {
        char hash[TD_HASH_TEXT_BYTES];
        struct l1_progress is;
        if (l1_sender_get(sender, open[i].key, &is) != TD_OK)
            continue;
        td_hash_print(hash, &is.tx);
        json_t *one = json_pack("{s:s,s:s,s:s?}", "name", open[i].key, "state", state_of(&is),
                                "hash", is.stage >= L1_STAGE_SENT ? hash : NULL);
        const struct l1_failure *failure = l1_sender_failure(sender, open[i].key);
        if (failure != NULL && is.stage == L1_STAGE_MINED && !is.success)
            json_object_set_new(one, "reason", json_sprintf("%.*s", REASON_CHARS, failure->text));
        json_array_append_new(list, one);
    }
    return list;
}

/* What is so here, whatever L1 has.  A node that began with a snapshot lacks the first batches. */
static void look_here(struct settle *s)
{
    struct node_settling *t = &s->told;
    struct node_archive_batch b;
    if (t->batches.closed < t->batches.committed) {
        t->batches.closed = t->batches.committed;
        t->last_block.closed = t->last_block.committed;
    }
    /* A new era takes batches away, and may put others in their place. */
    if (t->batches.closed > t->batches.committed) {
        const bool kept =
            node_archive_batch(s->config.archive, t->batches.closed - 1u, &b) == TD_OK;
        t->batches.closed = kept ? t->batches.closed : t->batches.committed;
        t->last_block.closed = kept ? b.closed.last_block : t->last_block.committed;
    }
    for (; node_archive_batch(s->config.archive, t->batches.closed, &b) == TD_OK;
         t->batches.closed++)
        t->last_block.closed = b.closed.last_block;
    const uint64_t end =
        settle_has_proof(&s->proving) ? s->proving.current.last + 1u : s->unsent.end;
    const bool in_hand =
        end > s->now.proven && node_archive_batch(s->config.archive, end - 1u, &b) == TD_OK;
    t->proof_block = in_hand ? b.closed.last_block : t->last_block.proven;
}

#define FORMAT (JSON_COMPACT | JSON_REAL_PRECISION(3))

static bool is_news(struct settle *s, const json_t *root)
{
    const struct td_hash before = s->written;
    char *text = json_dumps(root, FORMAT);
    if (text == NULL)
        return true;
    td_keccak256(&s->written, text, strlen(text));
    free(text);
    return !td_hash_eq(&before, &s->written) || settle_now_ms() - s->written_ms >= REWRITE_MS;
}

static void write_file(struct settle *s, json_t *root)
{
    char path[NODE_PATH_BYTES];
    json_object_set_new(root, "timeMs", json_integer((json_int_t)prover_now_ms()));
    settle_path(path, s, NODE_SETTLING_FILE);
    char *text = json_dumps(root, FORMAT);
    struct td_bytes whole = td_bytes_of_text(text != NULL ? text : "");
    s->written_ms = settle_now_ms();
    if (text == NULL || td_file_replace(path, 0666, &whole, 1) != 0) {
        settle_wait(s, "cannot write %.150s: %s", path, strerror(errno));
        s->written = (struct td_hash){{0}};
    }
    free(text);
}

/* Fees count on the day of L1 on which they are final. */
static json_t *spent(struct settle *s)
{
    const struct node_settling *t = &s->told;
    struct l1_sender_state sender;
    json_t *days = json_array();
    if (s->txmgr.sender != NULL && s->l1.head.time != 0) {
        l1_sender_state(s->txmgr.sender, &sender);
        node_settling_spend(&s->told, s->l1.head.time / DAY_S, sender.fees_gwei - s->spent_gwei);
        s->spent_gwei = sender.fees_gwei;
    }
    for (uint32_t i = 0; i < t->spent_count; i++)
        json_array_append_new(
            days, json_pack("[I,I]", (json_int_t)t->spent[i].day, (json_int_t)t->spent[i].gwei));
    return days;
}

static json_t *lag(const struct node_proof_lag *is)
{
    char turn[TD_ADDR_TEXT_BYTES];
    td_addr_print(turn, &is->turn);
    return json_pack("{s:I,s:I,s:I,s:I,s:I,s:b,s:I,s:s,s:b,s:s}", "l1Time",
                     (json_int_t)is->l1_time_s, "provenAt", (json_int_t)is->proven_s, "batch",
                     (json_int_t)is->batch, "endedAt", (json_int_t)is->ended_s, "lateAfter",
                     (json_int_t)is->late_after_s, "committed", is->is_committed, "dueAt",
                     (json_int_t)is->due_s, "reason", node_due_name(is->reason), "budget",
                     is->has_budget, "turn", turn);
}

static json_t *amount(bool is_known, const struct td_wei *wei)
{
    char text[TD_WEI_TEXT_BYTES];
    td_wei_print(text, wei);
    return is_known ? json_string(text) : json_null();
}

static json_t *money(const struct node_money *m)
{
    return json_pack("{s:o,s:o,s:o,s:s}", "earned", amount(m->has_earned, &m->earned), "uncovered",
                     amount(m->has_refunds, &m->uncovered), "credit",
                     amount(m->has_refunds, &m->credit), "notRefunded", m->not_refunded);
}

static json_t *quota(const struct node_quota *q)
{
    return json_pack("[I,I]", (json_int_t)q->day, (json_int_t)q->used);
}

void settle_write_status(struct settle *s)
{
    const struct node_settling *t = &s->told;
    char state[TD_HASH_TEXT_BYTES];
    look_here(s);
    td_hash_print(state, &t->final_state);
    json_t *root = counts(&t->batches), *blocks = counts(&t->last_block);
    json_object_set_new(blocks, "proof", json_integer((json_int_t)t->proof_block));
    json_object_set_new(blocks, "safe", json_integer((json_int_t)t->safe_block));
    json_object_set_new(blocks, "sure", json_integer((json_int_t)t->sure_block));
    json_object_set_new(root, "lastBlock", blocks);
    json_object_set_new(root, "finalState", json_string(state));
    json_object_set_new(root, "proving", proving(&s->proving));
    json_object_set_new(root, "workers", json_integer((json_int_t)s->proving.workers));
    json_object_set_new(root, "dayUnits", json_integer((json_int_t)settle_prover_day_units(s)));
    json_object_set_new(root, "transactions", transactions(s->txmgr.sender));
    json_object_set_new(root, "client", node_l1_page_encode(s->txmgr.sender, s->l1.rpc));
    json_object_set_new(root, "dataFallback", text_of(s->validium.fallback));
    json_object_set_new(root, "dataFallbacks", json_integer((json_int_t)s->validium.fallbacks));
    json_object_set_new(root, "wrapFallbacks", json_integer((json_int_t)s->proving.wrap.fallbacks));
    json_object_set_new(root, "budgetOverruns", json_integer((json_int_t)s->budget.overruns));
    json_object_set_new(root, "budgetUntil", json_integer((json_int_t)t->budget_until_s));
    json_object_set_new(root, "faultSince", json_integer((json_int_t)s->alerts.fault_since_s));
    json_object_set_new(root, "unprovable", text_of(s->alerts.unprovable));
    json_object_set_new(root, "mockProofs", json_boolean(s->mock.on));
    json_object_set_new(root, "spent", spent(s));
    json_object_set_new(root, "lag", lag(&t->lag));
    json_object_set_new(root, "urgentProofs", quota(&t->urgent_proofs));
    json_object_set_new(root, "poolGas", quota(&t->pool_gas));
    json_object_set_new(root, "money", money(&t->money));
    json_object_set_new(root, "waits", text_of(s->waits));
    if (is_news(s, root))
        write_file(s, root);
    json_decref(root);
}
