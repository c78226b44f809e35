#include "node/run/earnings.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/scheduling.h"
#include "home/l1_client.h"
#include "l1/calls/earnings.h"
#include "l1/calls/stake.h"

#define PREFIX "/earnings/"
#define PLACES 32u
#define DAY_S 86400u
/* Until a reading is repeated, or its place is given to another address. */
#define KEPT_MS 600000u
#define KEPT_FAILURE_MS 30000u
#define KEPT_DEVELOPMENT_MS 2000u

struct place {
    struct td_addr validator;
    json_t *answer;  /* NULL: none yet */
    uint64_t due_ms; /* monotonic */
};

struct run_earnings {
    struct place places[PLACES];
    struct place *busy; /* NULL: no thread runs */
    pthread_t thread;
    atomic_bool has_ended;
    /* The thread's until it has ended. */
    const struct node_cli *cli;
    struct l1_rpc *rpc;
    struct node_earnings_query query;
    struct node_earnings earnings;
    enum td_error err;
};

static uint64_t now_ms(const struct run *r)
{
    return td_clock_mono_ns(&r->clock) / 1000000u;
}

static void *read_earnings(void *self)
{
    struct run_earnings *e = self;
    struct node_earnings_query *q = &e->query;
    struct node_stakes stakes;
    td_thread_name("earnings");
    e->err = node_stakes_read(&stakes, e->rpc, &q->chain);
    if (e->err == TD_OK) {
        q->at = (struct node_l1_at){e->rpc, stakes.at};
        q->registry = stakes.registry;
        q->prover = node_l1_beneficiary(e->cli);
        if (stakes.at.time / DAY_S > q->today)
            q->today = stakes.at.time / DAY_S;
        e->err = node_earnings_read(&e->earnings, q);
    }
    e->has_ended = true;
    return NULL;
}

static json_t *amount_of(const struct td_wei *wei)
{
    char text[TD_WEI_TEXT_BYTES];
    td_wei_print(text, wei);
    return json_string(text);
}

/* An endpoint's own words stay out of it, since the page may be public. */
static json_t *describe(const struct run_earnings *e)
{
    const struct node_earnings *is = &e->earnings;
    if (e->err != TD_OK)
        return json_pack("{s:s}", "problem",
                         e->err == TD_E_NOTFOUND
                             ? "L1 has no contract that pays this chain's validators"
                             : "L1 cannot be read");
    json_t *days = json_array();
    for (uint32_t age = 0; age < is->known_days; age++)
        (void)json_array_append_new(days, json_pack("{s:I,s:o,s:o,s:o}", "day",
                                                    (json_int_t)(e->query.today - age), "earned",
                                                    amount_of(&is->days[age].validating), "proving",
                                                    amount_of(&is->days[age].proving), "refunded",
                                                    amount_of(&is->days[age].refunded)));
    json_t *refunds = td_addr_is_zero(&is->committer)
                          ? json_null()
                          : json_pack("{s:o,s:o}", "uncovered", amount_of(&is->uncovered), "credit",
                                      amount_of(&is->credit));
    return json_pack("{s:o,s:I,s:o,s:o,s:o,s:b}", "refunds", refunds, "l1Time",
                     (json_int_t)e->query.at.head.time, "earned", amount_of(&is->total),
                     "uncollected", amount_of(&is->uncollected), "days", days, "isPruned",
                     is->known_days < e->query.day_count);
}

static void end_reading(struct run_earnings *e, const struct run *r)
{
    pthread_join(e->thread, NULL);
    json_decref(e->busy->answer);
    e->busy->answer = describe(e);
    e->busy->due_ms = now_ms(r) + (r->o.genesis->development ? KEPT_DEVELOPMENT_MS
                                   : e->err != TD_OK         ? KEPT_FAILURE_MS
                                                             : KEPT_MS);
    e->busy = NULL;
}

/* Without a thread, the next request tries again. */
static void begin_reading(struct run_earnings *e, const struct run *r, struct place *p)
{
    e->query = (struct node_earnings_query){.chain = r->o.genesis->contract,
                                            .chain_id = r->o.genesis->chain_id,
                                            .validator = p->validator,
                                            .today = td_clock_wall_ms(&r->clock) / 1000u / DAY_S,
                                            .day_count = NODE_EARNINGS_DAYS_DEFAULT};
    e->cli = r->o.cli;
    e->has_ended = false;
    if (pthread_create(&e->thread, NULL, read_earnings, e) == 0)
        e->busy = p;
}

/* Returns NULL while all places are taken. */
static struct place *place_of(struct run_earnings *e, const struct td_addr *validator, uint64_t now)
{
    struct place *oldest = NULL;
    for (struct place *p = e->places; p < e->places + PLACES; p++) {
        if (td_addr_eq(&p->validator, validator))
            return p;
        if (p != e->busy && p->due_ms <= now && (oldest == NULL || p->due_ms < oldest->due_ms))
            oldest = p;
    }
    if (oldest != NULL) {
        json_decref(oldest->answer);
        *oldest = (struct place){.validator = *validator};
    }
    return oldest;
}

static bool open_earnings(struct run *r)
{
    char why[160];
    if (r->earnings == NULL)
        r->earnings = calloc(1, sizeof *r->earnings);
    return r->earnings != NULL &&
           (r->earnings->rpc != NULL ||
            node_l1_rpc_new(&r->earnings->rpc, r->o.config, NULL, why) == TD_OK);
}

static json_t *answer_for(struct run *r, const struct td_addr *validator)
{
    if (r->o.l1 == NULL || !open_earnings(r))
        return json_pack("{s:s}", "problem", "this node does not read L1");
    struct run_earnings *e = r->earnings;
    if (e->busy != NULL && e->has_ended)
        end_reading(e, r);
    struct place *p = place_of(e, validator, now_ms(r));
    if (p == NULL)
        return json_pack("{s:s}", "problem", "too many validators were looked up in ten minutes");
    if (e->busy == NULL && p->due_ms <= now_ms(r))
        begin_reading(e, r, p);
    return p->answer != NULL ? json_incref(p->answer) : json_object();
}

bool run_earnings(struct run *r, struct node_http_request *q, const char *path)
{
    struct td_addr validator;
    if (strncmp(path, PREFIX, strlen(PREFIX)) != 0)
        return false;
    path += strlen(PREFIX);
    if (td_addr_parse(&validator, path, strlen(path)) != TD_OK)
        return false;
    run_reply_json(q, answer_for(r, &validator));
    return true;
}

void run_earnings_stop(struct run *r)
{
    struct run_earnings *e = r->earnings;
    if (e == NULL)
        return;
    if (e->busy != NULL) {
        l1_rpc_stop(e->rpc);
        pthread_join(e->thread, NULL);
    }
    for (uint32_t i = 0; i < PLACES; i++)
        json_decref(e->places[i].answer);
    l1_rpc_free(e->rpc);
    free(e);
    r->earnings = NULL;
}
