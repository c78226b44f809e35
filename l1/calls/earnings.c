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

/* The validator's place in a set; its weight is 0 without one. */
struct seat {
    uint64_t weight, total_weight;
    struct td_wei earned; /* by the set, up to the end of the day that is being read */
};

struct reading {
    const struct node_earnings_query *q;
    struct node_earnings *out;
    struct td_addr rewards;
    uint64_t set_count;
    struct seat *seats;
};

static struct td_wei share_of(const struct seat *seat)
{
    uint8_t bytes[TD_WEI_BYTES];
    struct exec_u256 amount;
    struct td_wei share;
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

static enum td_error read_seat(struct reading *r, uint64_t number)
{
    const struct node_earnings_query *q = r->q;
    struct seat *seat = &r->seats[number];
    struct td_wei uncollected;
    struct bft_set set;
    enum td_error err = node_l1_view(
        &q->at, &r->rewards, abi_rewards_earned(q->chain_id, td_wei_of_u64(number), &seat->earned));
    if (err != TD_OK || td_wei_is_zero(&seat->earned))
        return err;
    err = node_l1_read_set(&q->at, &q->registry, number, 0, &set);
    const uint16_t member = err == TD_OK ? bft_set_find(&set, &q->validator) : BFT_NO_SIGNER;
    if (member == BFT_NO_SIGNER)
        return err;
    seat->weight = set.v[member].stake;
    seat->total_weight = set.total;
    err = node_l1_view(
        &q->at, &r->rewards,
        abi_rewards_share(q->chain_id, td_wei_of_u64(number), td_wei_of_u64(member), &uncollected));
    if (err == TD_OK)
        err = add(&r->out->uncollected, uncollected);
    return err == TD_OK ? add(&r->out->total, share_of(seat)) : err;
}

/* Takes an event back.  The order within a day does not matter, since the differences add up. */
static enum td_error undo(struct reading *r, struct node_earnings_day *day,
                          const struct abi_rewards_distributed_event *e)
{
    if (e->chain_id != r->q->chain_id)
        return TD_OK;
    if (!td_wei_is_u64(&e->set) || e->set.limb[0] >= r->set_count ||
        (td_addr_eq(&e->beneficiary, &r->q->prover) &&
         add(&day->proving, e->prover_amount) != TD_OK))
        return TD_E_MALFORMED;
    struct seat *seat = &r->seats[e->set.limb[0]];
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

static enum td_error read_days(struct reading *r)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_REWARDS_DISTRIBUTED_EVENT, NULL};
    const struct node_earnings_query *q = r->q;
    struct abi_rewards_distributed_event event;
    struct l1_scan scan;
    struct l1_logs events;
    struct l1_log log;
    enum td_error err = TD_OK;
    bool is_pruned = false;
    l1_scan_init(&scan, q->at.rpc, &r->rewards, EVENTS);
    scan.end = q->at.head.number + 1u;
    for (uint32_t i = 0; i < q->day_count && err == TD_OK && !is_pruned; i++) {
        err = find_block(q->at.rpc, scan.end, (q->today - i) * DAY_S, &scan.from, &is_pruned);
        while (err == TD_OK && !is_pruned && scan.from < scan.end) {
            err = l1_scan_page(&scan, true, &events);
            is_pruned = err != TD_OK && l1_rpc_cause(q->at.rpc) == L1_CAUSE_PRUNED;
            while (err == TD_OK && l1_logs_next(&events, &log))
                if (abi_rewards_distributed_event(&event, &log))
                    err = undo(r, &r->out->days[i], &event);
            l1_logs_free(&events);
        }
        r->out->known_days += err == TD_OK && !is_pruned;
    }
    return is_pruned ? TD_OK : err;
}

enum td_error node_earnings_read(struct node_earnings *out, const struct node_earnings_query *q)
{
    struct reading r = {.q = q, .out = out};
    TD_ASSERT(q->day_count <= NODE_EARNINGS_DAYS_MAX && q->day_count <= q->today + 1u);
    memset(out, 0, sizeof *out);
    enum td_error err = node_l1_view(&q->at, &q->chain, abi_chain_rewards(&r.rewards));
    if (l1_view_rejected(err))
        return TD_E_NOTFOUND;
    if (err == TD_OK)
        err = node_l1_view(&q->at, &q->registry, abi_registry_set_count_u64(&r.set_count));
    if (err != TD_OK || r.set_count > SETS_MAX)
        return err != TD_OK ? err : TD_E_MALFORMED;
    if ((r.seats = calloc(r.set_count + 1u, sizeof *r.seats)) == NULL)
        return TD_E_NOMEM;
    for (uint64_t set = 0; set < r.set_count && err == TD_OK; set++)
        err = read_seat(&r, set);
    if (err == TD_OK)
        err = read_days(&r);
    free(r.seats);
    return err;
}
