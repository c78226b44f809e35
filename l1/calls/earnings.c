#include "l1/calls/earnings.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "executor/u256.h"
#include "l1/calls/eras.h"
#include "settlement/client/scan.h"

#define DAY_S 86400u
/* With one set an hour, that is more than a century. */
#define SETS_MAX (UINT64_C(1) << 20)
/* That are passed over in a row. */
#define ESCAPES_MAX 64u

/* The validator's place in a set; its weight is 0 without one. */
struct seat {
    uint16_t member;
    uint64_t weight, total_weight;
    struct td_wei earned; /* by the set, up to the end of the day that is being read */
};

struct reading {
    const struct node_earnings_query *q;
    struct node_earnings *out;
    struct node_payers payers;
    uint64_t set_count;
    struct seat *seats; /* of each payer, for each set */
};

static struct td_wei share_of(const struct seat *seat)
{
    uint8_t bytes[TD_WEI_BYTES];
    struct exec_u256 amount;
    struct td_wei share = {};
    if (seat->weight == 0)
        return share;
    const struct exec_u256 weight = exec_u256_of(seat->weight);
    const struct exec_u256 total = exec_u256_of(seat->total_weight);
    td_wei_encode(bytes, &seat->earned);
    exec_u256_from_be(&amount, bytes, sizeof bytes);
    exec_u256_mul(&amount, &amount, &weight);
    exec_u256_div(&amount, &amount, &total);
    exec_u256_to_be(bytes, &amount);
    td_wei_decode(&share, bytes);
    return share;
}

static enum td_error add(struct td_wei *sum, struct td_wei amount)
{
    return td_wei_add(sum, sum, &amount) == TD_OK ? TD_OK : TD_E_MALFORMED;
}

/* A set that has earned nothing counts as one without the validator. */
static enum td_error read_seat(struct seat *seat, const struct node_earnings_query *q,
                               const struct td_addr *rewards, uint64_t number)
{
    struct bft_set set;
    *seat = (struct seat){};
    enum td_error err = node_l1_view(
        &q->at, rewards, abi_rewards_earned(q->chain_id, td_wei_of_u64(number), &seat->earned));
    if (err != TD_OK || td_wei_is_zero(&seat->earned))
        return err;
    err = node_l1_read_set(&q->at, &q->registry, number, 0, &set);
    seat->member = err == TD_OK ? bft_set_find(&set, &q->validator) : BFT_NO_SIGNER;
    if (seat->member != BFT_NO_SIGNER) {
        seat->weight = set.v[seat->member].stake;
        seat->total_weight = set.total;
    }
    return err;
}

static enum td_error read_uncollected(struct td_wei *out, struct seat *seat,
                                      const struct node_earnings_query *q,
                                      const struct td_addr *rewards, uint64_t set)
{
    *out = (struct td_wei){};
    const enum td_error err = read_seat(seat, q, rewards, set);
    return err != TD_OK || seat->weight == 0
               ? err
               : node_l1_view(&q->at, rewards,
                              abi_rewards_share(q->chain_id, td_wei_of_u64(set),
                                                td_wei_of_u64(seat->member), out));
}

enum td_error node_earnings_uncollected(struct td_wei *amount, uint16_t *member,
                                        const struct node_earnings_query *q,
                                        const struct td_addr *rewards, uint64_t set)
{
    struct seat seat;
    const enum td_error err = read_uncollected(amount, &seat, q, rewards, set);
    *member = seat.member;
    return err;
}

/* ---- by day */

/* Takes an event back.  The order within a day does not matter, since the differences add up. */
static enum td_error undo(struct reading *r, struct node_earnings_day *day, uint32_t payer,
                          const struct abi_rewards_distributed_event *e)
{
    if (e->chain_id != r->q->chain_id)
        return TD_OK;
    if (!td_wei_is_u64(&e->set) || e->set.limb[0] >= r->set_count ||
        (td_addr_eq(&e->beneficiary, &r->q->prover) &&
         add(&day->proving, e->prover_amount) != TD_OK))
        return TD_E_MALFORMED;
    struct seat *seat = &r->seats[payer * r->set_count + e->set.limb[0]];
    if (seat->weight == 0)
        return TD_OK;
    struct td_wei gain = share_of(seat);
    if (td_wei_sub(&seat->earned, &seat->earned, &e->set_amount) != TD_OK)
        return TD_E_MALFORMED;
    const struct td_wei before = share_of(seat);
    return td_wei_sub(&gain, &gain, &before) == TD_OK ? add(&day->validating, gain)
                                                      : TD_E_MALFORMED;
}

/* Finds the first block below `end` that is not older than `time_s`, or else `end`.  A block that
 * the endpoint lacks counts as older, and sets *is_pruned if it is the one just before. */
static enum td_error find_block(struct l1_rpc *rpc, uint64_t end, uint64_t time_s, uint64_t *out,
                                bool *is_pruned)
{
    uint64_t low = 0;
    *is_pruned = false;
    for (*out = end; low < *out;) {
        const uint64_t middle = low + (*out - low) / 2u;
        struct l1_head block;
        const enum td_error err = l1_rpc_block(rpc, middle, &block);
        const bool lacks =
            err == TD_E_NOTFOUND || (err != TD_OK && l1_rpc_cause(rpc) == L1_CAUSE_PRUNED);
        if (err != TD_OK && !lacks)
            return err;
        if (lacks || block.time < time_s) {
            low = middle + 1u;
            *is_pruned = lacks;
        } else {
            *out = middle;
        }
    }
    return TD_OK;
}

/* Of one of a payer's two contracts. */
static enum td_error read_events(struct reading *r, struct node_earnings_day *day, uint32_t payer,
                                 struct l1_scan *scan)
{
    struct abi_rewards_distributed_event fees;
    struct abi_refunds_refunded_event refund;
    struct l1_logs events;
    struct l1_log log;
    enum td_error err = TD_OK;
    while (err == TD_OK && scan->from < scan->end) {
        err = l1_scan_page(scan, true, &events);
        while (err == TD_OK && l1_logs_next(&events, &log)) {
            if (abi_rewards_distributed_event(&fees, &log))
                err = undo(r, day, payer, &fees);
            else if (abi_refunds_refunded_event(&refund, &log) &&
                     refund.chain_id == r->q->chain_id &&
                     td_addr_eq(&refund.account, &r->out->committer))
                err = add(&day->refunded, refund.amount);
        }
        l1_logs_free(&events);
    }
    return err;
}

static enum td_error read_days(struct reading *r)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_REWARDS_DISTRIBUTED_EVENT,
                                                        &ABI_REFUNDS_REFUNDED_EVENT, NULL};
    const struct node_earnings_query *q = r->q;
    const uint32_t contracts = 2u * r->payers.count;
    struct l1_scan scans[2u * NODE_PAYERS_MAX];
    uint64_t from = q->at.head.number + 1u;
    enum td_error err = TD_OK;
    bool is_pruned = false;
    for (uint32_t k = 0; k < contracts; k++) {
        const struct node_payer *p = &r->payers.list[k / 2u];
        l1_scan_init(&scans[k], q->at.rpc, k % 2u == 0 ? &p->rewards : &p->refunds, EVENTS);
        const bool counts =
            k % 2u == 0 || (!td_addr_is_zero(&p->refunds) && !td_addr_is_zero(&r->out->committer));
        scans[k].end = counts ? from : 0;
    }
    for (uint32_t i = 0; i < q->day_count && err == TD_OK && !is_pruned; i++) {
        err = find_block(q->at.rpc, from, (q->today - i) * DAY_S, &from, &is_pruned);
        for (uint32_t k = 0; k < contracts && err == TD_OK && !is_pruned; k++) {
            scans[k].from = from;
            err = read_events(r, &r->out->days[i], k / 2u, &scans[k]);
            is_pruned = err != TD_OK && l1_rpc_cause(q->at.rpc) == L1_CAUSE_PRUNED;
        }
        r->out->known_days += err == TD_OK && !is_pruned;
    }
    return is_pruned ? TD_OK : err;
}

/* ---- in all */

static enum td_error read_sets(struct reading *r, uint32_t payer)
{
    enum td_error err = TD_OK;
    for (uint64_t set = 0; set < r->set_count && err == TD_OK; set++) {
        struct seat *seat = &r->seats[payer * r->set_count + set];
        struct td_wei uncollected;
        err = read_uncollected(&uncollected, seat, r->q, &r->payers.list[payer].rewards, set);
        if (err == TD_OK)
            err = add(&r->out->uncollected, uncollected);
        if (err == TD_OK)
            err = add(&r->out->total, share_of(seat));
    }
    return err;
}

/* The newest contract in which the validator has a committer decides who that is. */
static enum td_error read_refunds(struct reading *r, const struct td_addr *refunds)
{
    const struct node_earnings_query *q = r->q;
    struct node_earnings *out = r->out;
    struct abi_refunds_account_of_result account;
    enum td_error err = TD_OK;
    if (td_addr_is_zero(refunds))
        return TD_OK;
    if (td_addr_is_zero(&out->committer))
        err = node_l1_view(&q->at, refunds,
                           abi_refunds_committer_of(q->chain_id, q->validator, &out->committer));
    if (err != TD_OK || td_addr_is_zero(&out->committer))
        return err;
    err = node_l1_view(&q->at, refunds,
                       abi_refunds_account_of(q->chain_id, out->committer, &account));
    if (err == TD_OK)
        err = add(&out->uncovered, account.cost);
    return err == TD_OK ? add(&out->credit, account.credit) : err;
}

enum td_error node_earnings_read(struct node_earnings *out, const struct node_earnings_query *q)
{
    struct reading r = {.q = q, .out = out};
    TD_ASSERT(q->day_count <= NODE_EARNINGS_DAYS_MAX && q->day_count <= q->today + 1u);
    memset(out, 0, sizeof *out);
    enum td_error err = node_payers_read(&r.payers, &q->at, &q->chain, q->chain_id);
    if (err == TD_OK)
        err = node_l1_view(&q->at, &q->registry, abi_registry_set_count_u64(&r.set_count));
    if (err != TD_OK || r.set_count > SETS_MAX)
        return err != TD_OK ? err : TD_E_MALFORMED;
    if ((r.seats = calloc(r.payers.count * r.set_count + 1u, sizeof *r.seats)) == NULL)
        return TD_E_NOMEM;
    for (uint32_t i = 0; i < r.payers.count && err == TD_OK; i++) {
        err = read_sets(&r, i);
        if (err == TD_OK)
            err = read_refunds(&r, &r.payers.list[i].refunds);
    }
    if (err == TD_OK)
        err = read_days(&r);
    free(r.seats);
    return err;
}

/* Proofs are paid in order, so no earlier set gains again.  An escape pays no set.  0 before the
 * first. */
static enum td_error read_paid_set(uint64_t *out, const struct node_earnings_query *q,
                                   const struct td_addr *rewards)
{
    struct abi_proof proof = {.escape = true};
    uint64_t next;
    enum td_error err = node_l1_view(&q->at, rewards, abi_rewards_next_proof(q->chain_id, &next));
    for (uint32_t i = 0; err == TD_OK && next > 0 && proof.escape && i < ESCAPES_MAX; i++)
        err = node_l1_view(&q->at, &q->chain, abi_chain_proof_of(--next, &proof));
    *out = proof.set;
    return err;
}

enum td_error node_earnings_count(struct node_earnings_tally *t,
                                  const struct node_earnings_query *q,
                                  const struct node_payers *payers, uint32_t sets)
{
    TD_ASSERT(t->ended < payers->count);
    const struct td_addr *rewards = &payers->list[payers->count - 1u - t->ended].rewards;
    struct seat seat;
    uint64_t paid;
    enum td_error err = read_paid_set(&paid, q, rewards);
    for (; err == TD_OK && sets > 0; sets--, t->set++) {
        struct td_wei sum = t->before;
        if ((err = read_seat(&seat, q, rewards, t->set)) != TD_OK ||
            (err = add(&sum, share_of(&seat))) != TD_OK)
            break;
        if (t->set < paid) {
            t->before = sum;
            continue;
        }
        t->paid_set = t->set > t->paid_set ? t->set : t->paid_set;
        if (t->ended + 1u < payers->count) {
            t->ended++;
            t->set = 0;
            t->before = sum;
            return TD_OK;
        }
        t->total = sum;
        t->is_complete = true;
        return TD_OK;
    }
    t->is_complete = false;
    return err;
}
