/* A month of settlement with production's delays, second by second.  Leaders and four daemons
 * decide by chain/batch/due.h and take turns by services/settle/turn.h; the rest is modelled:
 *
 *     users ─▶ a block a second ─▶ batches ─▶ commit ─▶ provers at half the least capacity ─▶ L1
 *
 * Prints a line for each case, and fails if one misses its target.  Usage: settlement-model [SEED]
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "chain/batch/due.h"
#include "chain/genesis/capacity.h"
#include "executor/inbox.h"
#include "l1/deploy/governance.h"
#include "services/settle/turn.h"

#define HOUR_S UINT64_C(3600)
#define DAY_S (24u * HOUR_S)
#define DAYS 30u
#define START_S (20000u * DAY_S)
#define DAEMONS 4u
#define BLOCKS_MIN 60u
#define EPOCH_BLOCKS 3600u
#define BATCHES_MAX (DAYS * DAY_S / BLOCKS_MIN + 1u)
#define EXECUTION_S 3u /* until a leader has executed a block; as long until a certificate */
#define CAPACITY UINT64_C(640000)
#define EMPTY_UNITS 8500u
#define TRANSFER_UNITS 14000u
#define TURN_S 600u
#define LAST_JOINS_S 60u

#define L1_BLOCK_S UINT64_C(12)
#define CALL_S (2u * L1_BLOCK_S)
#define PROOF_BLOCKS 5u
#define L1_FINALITY_S (96u * L1_BLOCK_S)
#define GAS_PRICE_WEI UINT64_C(1000000000)
/* As in l1/deploy/bill.c, with three signers. */
#define COMMIT_GAS 165900u
#define EPOCH_GAS 112000u
#define FINALIZE_BATCH_GAS 15000u
#define AFTER_PROOF_GAS 170000u
/* From tests/settlement/l1/gas.txt: a further `finalize`, and a commit's fee floor. */
#define FINALIZE_CALL_GAS 74000u
#define FEE_FLOOR_GAS 68000u
/* The most that a commit's refund may add. */
#define FORWARDER_GAS 15000u

enum fault { NO_FAULT, PROVERS_DOWN, L1_DOWN, DAEMON_DOWN, RESTARTS, REORG, FAULTS };

struct trial {
    const char *name;
    uint64_t batch_blocks;
    uint32_t provers;
    bool is_unclaimed; /* the provers' pools scale to zero */
    bool is_prompt;    /* as on a development chain */
    /* Mean seconds between them; 0: none. */
    uint64_t transfer_s, deposit_s, withdrawal_s, forced_s;
    uint64_t transfers; /* at a time; 0: one */
    uint64_t fee_wei;   /* of each */
    uint64_t outage_s;  /* of all provers; not 0: there are faults */
    /* Targets; 0: none. */
    uint64_t gas_min, gas_max, start_s_max, proof_s_max;
    bool misses;
};

struct batch {
    struct node_due_batch facts;
    uint64_t last_block;
    /* Of the first user's transaction, urgent one and request in it; 0: none. */
    uint64_t user_s, urgent_s, request_s;
    bool is_begun;
};

struct job {
    uint64_t first, end; /* batches; equal: there is no job */
    uint64_t work_s;     /* left */
    uint32_t sent;       /* of PROOF_BLOCKS */
};

struct daemon {
    struct node_unproven unproven, following;
    struct node_due due;
    struct node_quota proofs;
    struct node_turn commit_turn, proof_turn;
    struct job current, next;
};

struct world {
    const struct trial *trial;
    struct node_l1_delays delays;
    struct node_due_policy policy;
    uint64_t random, now_s, height;

    struct batch batches[BATCHES_MAX]; /* [closed] is open */
    uint64_t closed;
    struct node_open_batch executed;
    enum node_demand recent[EXECUTION_S]; /* of the blocks that are not executed yet */
    struct node_quota ends;
    uint64_t fee_floor_s; /* L1's time of such a request that no block has yet; 0: none */

    uint64_t committed, proven, proven_before;
    uint64_t commit_lands_s, proven_s; /* the first is 0 unless one is on its way */
    struct daemon daemons[DAEMONS];
    enum fault fault;
    uint32_t fault_count;
    uint64_t fault_end_s;

    uint64_t gas, proofs, missed, urgent_max, gap_s, start_s, proof_s;
    bool is_missing;
};

static uint64_t draw(struct world *w, uint64_t below)
{
    w->random = w->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (w->random >> 33) % below;
}

static bool comes(struct world *w, uint64_t mean_s)
{
    return mean_s != 0 && draw(w, mean_s) == 0;
}

static void raise_to(uint64_t *most, uint64_t value)
{
    *most = value > *most ? value : *most;
}

static bool is_proving(const struct world *w)
{
    bool any = false;
    for (uint32_t i = 0; i < DAEMONS; i++)
        any |= w->daemons[i].current.end > w->daemons[i].current.first;
    return any;
}

/* ---- the chain */

static void note_request(struct batch *b, uint64_t time_s)
{
    b->request_s = b->request_s != 0 && b->request_s < time_s ? b->request_s : time_s;
}

static enum node_demand fill_block(struct world *w, struct batch *b)
{
    const struct trial *t = w->trial;
    const uint64_t transfers = t->transfers != 0 ? t->transfers : 1u;
    enum node_demand demand = NODE_DEMAND_NONE;
    b->facts.units += EMPTY_UNITS;
    if (w->fee_floor_s != 0 && w->now_s >= w->fee_floor_s + L1_FINALITY_S) {
        demand = node_demand_of_request(EXEC_INBOX_FEE_FLOOR);
        note_request(b, w->fee_floor_s);
        w->fee_floor_s = 0;
    }
    if (comes(w, t->transfer_s)) {
        demand = NODE_DEMAND_USER;
        b->facts.units += transfers * TRANSFER_UNITS;
        b->facts.fees_wei += transfers * t->fee_wei;
    }
    const bool forced = comes(w, t->forced_s);
    if (forced || comes(w, t->deposit_s)) {
        demand = node_demand_of_request(forced ? EXEC_INBOX_RAW : EXEC_INBOX_CALL);
        note_request(b, w->now_s - L1_FINALITY_S);
        b->user_s = b->user_s != 0 ? b->user_s : w->now_s;
    }
    const bool withdraws = comes(w, t->withdrawal_s);
    b->urgent_s = b->urgent_s == 0 && (forced || withdraws) ? w->now_s : b->urgent_s;
    demand = withdraws ? NODE_DEMAND_MESSAGE : demand;
    b->user_s = b->user_s == 0 && demand != NODE_DEMAND_NONE ? w->now_s : b->user_s;
    return demand;
}

static void make_block(struct world *w)
{
    struct batch *b = &w->batches[w->closed];
    enum node_demand *slot = &w->recent[++w->height % EXECUTION_S];
    if (b->facts.blocks++ == 0)
        b->facts.first_s = w->executed.first_s = w->now_s;
    if (b->facts.blocks > EXECUTION_S) {
        w->executed.demand = *slot > w->executed.demand ? *slot : w->executed.demand;
        w->executed.last_s = w->now_s - EXECUTION_S;
    }
    *slot = fill_block(w, b);
    b->facts.demand = *slot > b->facts.demand ? *slot : b->facts.demand;
    const bool must = b->facts.blocks == w->trial->batch_blocks || w->height % EPOCH_BLOCKS == 0;
    if (!must && (b->facts.blocks < BLOCKS_MIN ||
                  !node_due_ends_batch(&w->executed, &w->ends, w->policy.within_s,
                                       w->policy.urgent_per_day)))
        return;
    b->facts.last_s = w->executed.last_s = w->now_s;
    b->facts.proof_wei = NODE_HASH_PROOF_GAS * GAS_PRICE_WEI;
    b->last_block = w->height;
    node_due_count_batch(&w->ends, &w->executed, w->policy.within_s);
    w->executed.demand = NODE_DEMAND_NONE;
    w->closed++;
    TD_ASSERT(w->closed < BATCHES_MAX);
}

/* ---- L1 */

static uint64_t overdue_at_s(const struct world *w)
{
    for (uint64_t i = w->proven; i <= w->closed; i++)
        if (w->batches[i].request_s != 0)
            return w->batches[i].request_s + w->delays.overdue;
    return 0;
}

static void accept_proof(struct world *w, uint64_t end)
{
    const uint64_t count = end - w->proven;
    w->gas += AFTER_PROOF_GAS + count * FINALIZE_BATCH_GAS + (count - 1u) / 16u * FINALIZE_CALL_GAS;
    for (uint64_t i = w->proven; i < end; i++)
        if (w->batches[i].user_s != 0)
            raise_to(&w->proof_s, w->now_s - w->batches[i].user_s);
    w->proven_before = w->proven;
    w->proven = end;
    w->proven_s = w->now_s;
    w->proofs++;
}

static void land_commit(struct world *w)
{
    if (w->commit_lands_s == 0 || w->now_s < w->commit_lands_s)
        return;
    const bool announces = draw(w, 4) == 0;
    w->gas += COMMIT_GAS + FORWARDER_GAS + (announces ? FEE_FLOOR_GAS : 0);
    w->fee_floor_s = announces && w->fee_floor_s == 0 ? w->now_s : w->fee_floor_s;
    w->commit_lands_s = 0;
    w->committed++;
}

/* A day without a proof lets a restart discard batches, which is sooner than anybody may drop them.
 * The last one closes the mempool. */
static void check_deadlines(struct world *w)
{
    const uint64_t overdue_s = overdue_at_s(w);
    const uint64_t certified_s =
        w->committed > 0 ? w->batches[w->committed - 1u].facts.last_s : START_S;
    const uint64_t safe_block = w->proven > 0 ? w->batches[w->proven - 1u].last_block : 0;
    const bool is_missing =
        w->now_s >= certified_s + w->delays.halt || w->now_s >= w->proven_s + w->delays.halt ||
        (overdue_s != 0 && w->now_s >= overdue_s) || w->height > safe_block + w->policy.blocks_max;
    raise_to(&w->gap_s, w->height - safe_block);
    w->missed += is_missing && !w->is_missing;
    w->is_missing = is_missing;
}

/* ---- daemons */

static bool is_down(const struct world *w, uint32_t i)
{
    return w->fault == DAEMON_DOWN && i == w->fault_count / FAULTS % DAEMONS;
}

static struct node_due update(struct world *w, struct node_unproven *u, uint64_t first,
                              const struct node_quota *proofs)
{
    const struct node_due_l1 l1 = {.committed = w->committed,
                                   .overdue_at_s = first == w->proven ? overdue_at_s(w) : 0};
    if (u->first != first)
        node_unproven_init(u, first);
    while (u->end < w->closed)
        node_unproven_add(u, &w->policy, &w->batches[u->end].facts);
    return node_due_proof(u, &w->policy, &l1, proofs);
}

/* As settle_plan_choose: what may gather until a proof is due, or at once one batch, which is over
 * prover.batch_blocks. */
static struct job plan(struct world *w, uint64_t first)
{
    struct job job = {.first = first, .end = first};
    uint64_t units = 0;
    do {
        struct batch *b = &w->batches[job.end++];
        units += b->facts.units;
        if (b->urgent_s != 0 && !b->is_begun)
            raise_to(&w->start_s, w->now_s - b->urgent_s);
        b->is_begun = true;
    } while (!w->trial->is_prompt && job.end < w->committed &&
             units + w->batches[job.end].facts.units <= w->policy.units_max / 2u);
    job.work_s = units / (CAPACITY / 2u) + LAST_JOINS_S;
    return job;
}

/* Among the first `able` validators, who go ahead.  A batch's leader is as good as random. */
static uint32_t place_of(uint32_t i, uint64_t batch, uint32_t able)
{
    static struct bft_set set = {.count = DAEMONS};
    struct bft_bitmap first = {};
    for (uint32_t k = 0; k < DAEMONS; k++) {
        set.v[k].addr.b[0] = (uint8_t)k;
        if (k < able)
            bft_bitmap_add(&first, k);
    }
    const uint32_t leader = (uint32_t)(batch * UINT64_C(2654435761) >> 16) % DAEMONS;
    return node_turn_place_among(&set, leader, &first, &set.v[i].addr);
}

static void commit(struct world *w, uint32_t i)
{
    if (w->commit_lands_s != 0 || w->committed == w->closed ||
        w->now_s < w->batches[w->committed].facts.last_s + EXECUTION_S ||
        !node_turn_is_mine(&w->daemons[i].commit_turn, w->committed,
                           place_of(i, w->committed, DAEMONS), 36, w->now_s))
        return;
    const bool opens =
        w->committed > 0 && w->batches[w->committed - 1u].last_block % EPOCH_BLOCKS == 0;
    w->gas += opens ? EPOCH_GAS : 0;
    w->commit_lands_s = w->now_s + (opens ? 2u : 1u) * CALL_S;
}

/* As settle_prove. */
static void prove(struct world *w, uint32_t i)
{
    struct daemon *d = &w->daemons[i];
    const uint32_t provers = w->trial->is_unclaimed ? 0 : w->trial->provers;
    while (d->current.end > d->current.first &&
           (d->current.first > w->proven || d->current.end <= w->proven ||
            (d->current.first < w->proven &&
             !node_due_wants(&d->due, d->current.end - 1u, w->now_s)))) {
        d->current = d->next;
        d->next = (struct job){0};
    }
    if (d->current.end == d->current.first) {
        const bool is_due =
            w->committed > w->proven && node_due_wants(&d->due, w->committed - 1u, w->now_s);
        d->proof_turn.due = d->proof_turn.due && is_due;
        if (is_due && node_turn_is_mine(&d->proof_turn, w->proven, place_of(i, w->proven, provers),
                                        TURN_S, w->now_s))
            d->current = plan(w, w->proven);
    } else if (d->next.end == d->next.first && w->committed > d->current.end) {
        struct node_quota proofs = d->proofs;
        node_due_count_proof(&proofs, &d->due, w->now_s);
        const struct node_due due = update(w, &d->following, d->current.end, &proofs);
        if (node_due_wants(&due, w->committed - 1u, w->now_s) &&
            (node_due_skips_turn(&due, &d->unproven, &w->policy) ||
             place_of(i, d->current.end, provers) == 0))
            d->next = plan(w, d->current.end);
    }
}

static void poll(struct world *w, uint32_t i)
{
    struct daemon *d = &w->daemons[i];
    if (w->proven > d->unproven.first)
        node_due_count_proof(&d->proofs, &d->due, w->now_s);
    raise_to(&w->urgent_max, d->proofs.used);
    d->due = update(w, &d->unproven, w->proven, &d->proofs);
    commit(w, i);
    if (i < w->trial->provers)
        prove(w, i);
}

static void work(struct world *w, struct daemon *d)
{
    struct job *job = d->current.work_s > 0 ? &d->current : &d->next;
    if (w->fault != PROVERS_DOWN)
        job->work_s -= job->work_s < L1_BLOCK_S ? job->work_s : L1_BLOCK_S;
}

/* Provers that send at the same time all pay. */
static void send(struct world *w, struct job *job)
{
    if (job->end == job->first || job->work_s > 0)
        return;
    w->gas += NODE_HASH_PROOF_GAS / PROOF_BLOCKS;
    if (++job->sent >= PROOF_BLOCKS && job->first <= w->proven && job->end > w->proven)
        accept_proof(w, job->end);
}

/* ---- faults: one kind after the other, each at its worst moment, when a proof has just begun */

static void restart_all(struct world *w)
{
    w->ends = (struct node_quota){0};
    for (uint32_t i = 0; i < DAEMONS; i++) { /* status.json has the quota, and the store the jobs */
        struct daemon *d = &w->daemons[i];
        d->commit_turn.due = d->proof_turn.due = false;
        node_unproven_init(&d->unproven, w->proven);
    }
}

static void inject_faults(struct world *w)
{
    const uint64_t lengths_s[FAULTS] = {[PROVERS_DOWN] = w->trial->outage_s,
                                        [L1_DOWN] = 12u * HOUR_S,
                                        [DAEMON_DOWN] = w->trial->provers > 1 ? 2u * DAY_S : HOUR_S,
                                        [RESTARTS] = 6u * HOUR_S,
                                        [REORG] = DAY_S};
    if (w->fault == RESTARTS && draw(w, 150) == 0)
        restart_all(w);
    if (w->fault == REORG && w->proven_s == w->now_s) {
        w->proven = w->proven_before;
        w->fault_end_s = w->now_s;
    }
    if (w->now_s >= w->fault_end_s)
        w->fault = NO_FAULT;
    if (w->trial->outage_s == 0 || w->now_s < w->fault_end_s + DAY_S / 2u || !is_proving(w))
        return;
    w->fault = (enum fault)(++w->fault_count % FAULTS);
    w->fault_end_s = w->now_s + lengths_s[w->fault];
}

static void run(struct world *w)
{
    for (w->now_s = START_S + 1u; w->now_s <= START_S + DAYS * DAY_S; w->now_s++) {
        make_block(w);
        if (w->now_s % L1_BLOCK_S != 0)
            continue;
        if (w->fault != L1_DOWN)
            land_commit(w);
        for (uint32_t i = 0; i < DAEMONS; i++) {
            if (w->fault != L1_DOWN && !is_down(w, i))
                send(w, &w->daemons[i].current);
            work(w, &w->daemons[i]);
        }
        for (uint32_t i = 0; i < DAEMONS; i++)
            if (w->fault != L1_DOWN && !is_down(w, i))
                poll(w, i);
        inject_faults(w);
        check_deadlines(w);
    }
}

/* ---- cases */

#define M UINT64_C(1000000)

static const struct trial TRIALS[] = {
    /* The bill that `tandem l1 deploy --dry-run` of release 0.5 computes. */
    {"idle, a proof for each batch", 600, 1, .is_prompt = true, .gas_min = 1575 * M,
     .gas_max = 1595 * M},
    {"idle", 3600, 1, .gas_max = 40 * M},
    {"idle, four provers", 3600, 4, .gas_max = 40 * M},
    {"idle, ten-minute batches", 600, 1, .gas_max = 60 * M},
    {"the same, four provers", 600, 4, .gas_max = 60 * M},
    {"4 withdrawals a day", 3600, 1, .withdrawal_s = 6 * HOUR_S, .start_s_max = 180},
    {"the same, four provers", 3600, 4, .withdrawal_s = 6 * HOUR_S, .start_s_max = 180},
    {"the same, ten-minute batches", 600, 1, .withdrawal_s = 6 * HOUR_S, .start_s_max = 180},
    {"4 forced transactions a day", 3600, 1, .forced_s = 6 * HOUR_S, .start_s_max = 180},
    {"4 deposits a day", 3600, 1, .deposit_s = 6 * HOUR_S, .gas_max = 60 * M,
     .proof_s_max = HOUR_S},
    {"a transfer a minute", 3600, 4, .transfer_s = 60, .gas_max = 360 * M, .proof_s_max = HOUR_S},
    {"the same, one unclaimed prover", 3600, 1, .is_unclaimed = true, .transfer_s = 60,
     .proof_s_max = HOUR_S},
    {"10 transfers a second", 3600, 1, .transfer_s = 1, .transfers = 10, .proof_s_max = HOUR_S},
    {"the same, and fees pay", 3600, 1, .transfer_s = 1, .transfers = 10,
     .fee_wei = 21000 * GAS_PRICE_WEI, .proof_s_max = HOUR_S},
    {"a withdrawal every 10 s", 3600, 4, .withdrawal_s = 10, .gas_max = 620 * M,
     .proof_s_max = HOUR_S},
    {"faults, idle", 3600, 1, .outage_s = 12 * HOUR_S},
    {"faults, idle, ten-minute batches", 600, 4, .outage_s = 12 * HOUR_S},
    {"faults, a little of everything", 3600, 4, .transfer_s = 8 * HOUR_S, .deposit_s = DAY_S,
     .withdrawal_s = DAY_S, .forced_s = 2 * DAY_S, .outage_s = 12 * HOUR_S},
    {"faults, 10 transfers a second", 3600, 4, .transfer_s = 1, .transfers = 10,
     .outage_s = 12 * HOUR_S},
    /* That the model can miss a deadline. */
    {"no prover for a day", 3600, 1, .outage_s = DAY_S, .misses = true},
};

static bool is_over(uint64_t value, uint64_t target)
{
    return target != 0 && value > target;
}

static bool report(const struct world *w)
{
    const struct trial *t = w->trial;
    const uint64_t gas = w->gas / DAYS, start_s = w->start_s;
    const bool fails = gas < t->gas_min || is_over(gas, t->gas_max) ||
                       is_over(start_s, t->start_s_max) || (t->start_s_max != 0 && start_s == 0) ||
                       is_over(w->proof_s, t->proof_s_max) ||
                       w->urgent_max > w->policy.urgent_per_day || (w->missed > 0) != t->misses ||
                       (t->outage_s != 0 && w->fault_count < FAULTS);
    printf("%-33s %7.1f %7.1f %6.1f %6" PRIu64 " %6" PRIu64 " %6.1f %8.1f %6" PRIu32 " %6" PRIu64
           "%s\n",
           t->name, (double)gas / M, (double)w->committed / DAYS, (double)w->proofs / DAYS,
           w->urgent_max, start_s, (double)w->proof_s / 60, (double)w->gap_s / HOUR_S,
           w->fault_count, w->missed, fails ? "  FAILS" : "");
    return !fails;
}

int main(int argc, char **argv)
{
    struct node_config defaults;
    bool passes = true;
    node_config_init(&defaults);
    printf("%33s -------- in a day ---------   s to min to    hours\n", "");
    printf("%33s   M gas commits proofs urgent  start  proof unproven faults missed\n", "");
    for (size_t i = 0; i < sizeof TRIALS / sizeof TRIALS[0]; i++) {
        struct world *w = calloc(1, sizeof *w);
        TD_ASSERT(w != NULL);
        w->trial = &TRIALS[i];
        w->random = argc > 1 ? strtoull(argv[1], NULL, 10) : 1u;
        w->proven_s = w->fault_end_s = START_S;
        node_l1_delays(&w->delays, false);
        w->policy = (struct node_due_policy){
            .within_s = w->trial->is_prompt ? 0 : HOUR_S,
            .urgent_per_day =
                (uint64_t)node_config_number(&defaults, NODE_OPT_PROVER_URGENT_PER_DAY),
            .batch_min_s = BLOCKS_MIN,
            .pause_s = node_l1_proof_pause(false),
            .turns_s = w->trial->is_unclaimed ? (DAEMONS - 1u) * TURN_S : 0,
            .overdue_s = w->delays.overdue,
            .capacity = CAPACITY,
            .blocks_max = (uint64_t)node_config_number(&defaults, NODE_OPT_PROVER_MAX_LAG_BLOCKS),
            .units_max =
                node_capacity_tip_start(node_capacity_bound(CAPACITY, NODE_LAG_UNITS_UNSET))};
        for (uint32_t k = 0; k < DAEMONS; k++) {
            node_unproven_init(&w->daemons[k].unproven, 0);
            node_unproven_init(&w->daemons[k].following, 0);
        }
        run(w);
        passes &= report(w);
        free(w);
    }
    node_config_reset(&defaults);
    return passes ? EXIT_SUCCESS : EXIT_FAILURE;
}
