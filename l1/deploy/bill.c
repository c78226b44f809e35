#include "l1/deploy/bill.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "chain/batch/due.h"
#include "chain/genesis/capacity.h"
#include "l1/deploy/governance.h"
#include "settlement/client/kzg.h"
#include "settlement/client/tx.h"

#define DAY_S 86400.0
#define GWEI 1e9
#define ETHER 1e18
#define LOAD_MAX 1e6

#define TRANSFER_GAS 21000.0
#define TRANSFER_BYTES 23.0 /* that it publishes, between accounts that exist */

/* Gas of whole transactions on a local network at Osaka's prices, rounded. */
#define COMMIT_GAS 150000.0
#define FORWARDER_GAS 15000.0 /* at most, for a commit's refund */
#define SIGNATURE_GAS 5300.0
#define BLOB_OPENING_GAS 70000.0
#define EPOCH_GAS 112000.0
#define FINALIZE_BATCH_GAS 15000.0
#define FINALIZE_CALL_GAS 74000.0 /* for each further 16 batches */
#define FINALIZE_BATCHES 16u
#define AFTER_PROOF_GAS 170000.0 /* the rest of finalizing, and the rewards */
/* A commit and an epoch each fill one new slot. */
#define PROOF_SLOTS 3.0
/* A hash proof's two large transactions, which cost the larger of their gas and their calldata. */
#define PARTS_GAS 8030000.0
#define PARTS_BYTES 187720.0
/* As FeeFloor.sol has them. */
#define CALLDATA_BYTE_GAS 40.0
#define GAS_IN_BLOB 131072.0

/* The play ends with the first proof after either, when the averages have long settled. */
#define PLAYED_S (30 * DAY_S)
#define PLAYED_BATCHES 4096.0

bool node_load_parse(double *out, const char *text)
{
    char *end;
    const double number = strtod(text, &end);
    const bool is_daily = strcmp(end, "/day") == 0;
    const double load = is_daily ? number / DAY_S : number;
    if (end != text + strspn(text, "0123456789.") || (*end != '\0' && !is_daily) ||
        load < 1 / DAY_S || load > LOAD_MAX)
        return false;
    *out = load;
    return true;
}

double node_load_target(const struct node_genesis *g)
{
    const double blocks = 1000.0 / (double)node_profile_busy_gap_ms(g);
    const double units = g->proving_capacity > 0 ? (double)g->proving_capacity / 2
                         : g->native_target > 0  ? (double)g->native_target * blocks
                                                 : INFINITY;
    /* A sequencer takes one block's gas in a second. */
    const double gas = (double)g->params.gas_limit * (g->block_interval_ms > 0 ? blocks / 2 : 1);
    return fmin(units / NODE_TRANSFER_UNITS, gas / TRANSFER_GAS);
}

/* ---- prices */

static double slot_surcharge(const struct node_l1_terms *t)
{
    return fdim((double)t->slot_gas, L1_OSAKA_SLOT_GAS);
}

static double proof_gas(const struct node_l1_terms *t)
{
    const double parts = fdim(PARTS_BYTES * (double)t->calldata_byte_gas, PARTS_GAS);
    return (t->pairing ? (double)NODE_WRAP_PROOF_GAS : (double)NODE_HASH_PROOF_GAS + parts) +
           PROOF_SLOTS * slot_surcharge(t) + AFTER_PROOF_GAS;
}

/* Committing and finalizing it, without its data. */
static double batch_gas(const struct node_genesis *g, const struct node_l1_terms *t)
{
    const uint32_t assumed = g->profile == NODE_PROFILE_SINGLE ? 1u : 4u;
    const uint32_t signers = 2u * (g->set.count > 0 ? g->set.count : assumed) / 3u + 1u;
    return COMMIT_GAS + FORWARDER_GAS + slot_surcharge(t) + SIGNATURE_GAS * signers +
           FINALIZE_BATCH_GAS;
}

/* Adds so many chunks of this size, as blobs or as calldata, whichever is cheaper. */
static void add_chunks(struct node_l1_bill *sum, const struct node_l1_terms *t, double count,
                       double bytes)
{
    const double calldata = bytes * fmax((double)t->calldata_byte_gas, CALLDATA_BYTE_GAS);
    const double blob_wei = GAS_IN_BLOB * (double)t->blob_gas_wei;
    const bool is_blob = (calldata - BLOB_OPENING_GAS) * (double)t->gas_wei > blob_wei;
    sum->gas += count * (is_blob ? BLOB_OPENING_GAS : calldata);
    sum->cost_wei += is_blob ? count * blob_wei : 0;
}

/* The larger of baseFeeMin and the fee floor. */
static double base_fee_wei(const struct node_genesis *g, const struct node_l1_terms *t)
{
    const double least = (double)exec_u256_u64_or_max(&g->params.base_fee_min);
    const double byte_wei = fmin((double)t->blob_gas_wei * GAS_IN_BLOB / L1_CHUNK_BYTES,
                                 (double)t->gas_wei * CALLDATA_BYTE_GAS);
    const double byte_gas = (double)g->params.prices.gas_per_pubdata_byte;
    return t->is_validium || byte_gas == 0 ? least : fmax(least, 2 * byte_wei / byte_gas);
}

/* ---- playing */

struct play {
    const struct node_genesis *g;
    struct node_due_policy policy;
    double load, block_s;
    double height; /* a whole number */
};

static struct node_due_policy policy_of(const struct node_genesis *g)
{
    struct node_config c;
    struct node_l1_delays delays;
    node_config_init(&c);
    node_profile_configure(&c, g);
    node_l1_delays(&delays, g->development);
    const struct node_due_policy policy = {
        .within_s = node_profile_proven_within_s(g),
        .urgent_per_day = (uint64_t)node_config_number(&c, NODE_OPT_PROVER_URGENT_PER_DAY),
        .batch_min_s = g->batch_blocks_min * node_profile_idle_gap_ms(g) / 1000u,
        .pause_s = node_l1_proof_pause(g->development),
        .overdue_s = delays.overdue,
        .capacity = g->proving_capacity,
        .blocks_max = (uint64_t)node_config_number(&c, NODE_OPT_PROVER_MAX_LAG_BLOCKS),
        .units_max = node_capacity_tip_start(
            node_capacity_bound(g->proving_capacity, NODE_LAG_UNITS_UNSET))};
    node_config_reset(&c);
    return policy;
}

/* Returns the transfers of so many blocks from the first on. */
static double transfers_in(const struct play *p, double blocks)
{
    return floor(blocks * p->block_s * p->load);
}

/* Returns the blocks of the next batch.  [P-9.5] [P-17.3] */
static double next_batch(const struct play *p)
{
    const struct node_genesis *g = p->g;
    const double epoch = (double)g->epoch_length, each = p->load * p->block_s;
    double blocks = fmin(g->batch_blocks_max, epoch - fmod(p->height, epoch));
    blocks = fmin(blocks, (double)g->batch_ms_max / 1000 / p->block_s);
    blocks = fmin(blocks, (double)g->batch_native_max /
                              (NODE_EMPTY_BLOCK_UNITS + each * NODE_TRANSFER_UNITS));
    if (p->load > 0) {
        const double to_transfer = (transfers_in(p, p->height) + 1) / each - p->height;
        const double to_age = (double)node_due_batch_s(p->policy.within_s) / p->block_s;
        blocks = fmin(blocks, (double)g->batch_bytes_max / (each * TRANSFER_BYTES));
        blocks = fmin(blocks, fmax(g->batch_blocks_min, fmax(to_transfer, to_age)));
    }
    return fmax(ceil(blocks), 1);
}

static uint64_t whole(double value)
{
    return (uint64_t)fmin(value, 0x1p63);
}

static struct node_l1_bill play(const struct node_genesis *g, const struct node_l1_terms *t,
                                const struct node_due_policy *policy, double load)
{
    /* A sequencer makes a block for each transaction, within these bounds. */
    const double gap_s =
        fmax((double)node_profile_busy_gap_ms(g) / 1000,
             fmin((double)node_profile_idle_gap_ms(g) / 1000, load > 0 ? 1 / load : INFINITY));
    const double transfer_wei = TRANSFER_GAS * base_fee_wei(g, t), gas_wei = (double)t->gas_wei;
    struct play p = {.g = g, .policy = *policy, .load = load, .block_s = gap_s};
    struct node_l1_bill sum = {};
    struct node_unproven unproven;
    struct node_quota quota = {};
    node_unproven_init(&unproven, 0);
    for (;;) {
        const double blocks = next_batch(&p), now_s = p.height * gap_s;
        const double transfers = transfers_in(&p, p.height + blocks) - transfers_in(&p, p.height);
        const struct node_due_batch b = {
            .demand = transfers > 0 ? NODE_DEMAND_USER : NODE_DEMAND_NONE,
            .first_s = whole(now_s),
            .last_s = whole(now_s + blocks * gap_s),
            .blocks = whole(blocks),
            .units = whole(blocks * NODE_EMPTY_BLOCK_UNITS + transfers * NODE_TRANSFER_UNITS),
            .fees_wei = whole(transfers * transfer_wei),
            .proof_wei = whole(gas_wei * (t->pairing ? NODE_WRAP_PROOF_GAS : NODE_HASH_PROOF_GAS))};
        const struct node_due due = node_due_proof(
            &unproven, policy, &(struct node_due_l1){.committed = unproven.end}, &quota);
        if (due.at_s < b.last_s) {
            const uint64_t further_calls = (unproven.end - unproven.first - 1u) / FINALIZE_BATCHES;
            node_due_count_proof(&quota, &due, due.at_s);
            sum.proofs++;
            sum.gas += proof_gas(t) + FINALIZE_CALL_GAS * (double)further_calls;
            node_unproven_init(&unproven, unproven.end);
            if (now_s >= PLAYED_S || sum.batches >= PLAYED_BATCHES)
                break;
        }
        node_unproven_add(&unproven, policy, &b);
        p.height += blocks;
        sum.batches++;
        sum.gas += batch_gas(g, t);
        const double bytes = t->is_validium ? 0 : transfers * TRANSFER_BYTES;
        add_chunks(&sum, t, floor(bytes / L1_CHUNK_BYTES), L1_CHUNK_BYTES);
        add_chunks(&sum, t, 1, fmod(bytes, L1_CHUNK_BYTES));
    }
    const double days = p.height * gap_s / DAY_S;
    const double urgent = policy->within_s != 0 ? (double)policy->urgent_per_day : 0;
    sum.gas += p.height / (double)g->epoch_length * (EPOCH_GAS + slot_surcharge(t));
    return (struct node_l1_bill){.batches = sum.batches / days,
                                 .proofs = sum.proofs / days,
                                 .gas = sum.gas / days,
                                 .cost_wei = (sum.cost_wei + sum.gas * gas_wei) / days,
                                 .fees_wei = load * DAY_S * transfer_wei,
                                 .urgent_wei = urgent * (proof_gas(t) + batch_gas(g, t)) * gas_wei};
}

struct node_l1_bill node_l1_bill(const struct node_genesis *g, const struct node_l1_terms *terms,
                                 double load)
{
    const struct node_due_policy policy = policy_of(g);
    return play(g, terms, &policy, load);
}

double node_l1_bill_least_gas(const struct node_genesis *g, const struct node_l1_terms *terms)
{
    struct node_due_policy policy = policy_of(g);
    policy.within_s = policy.within_s != 0 ? policy.within_s : policy.pause_s;
    return play(g, terms, &policy, 0).gas;
}

static bool pays(const struct node_genesis *g, const struct node_l1_terms *terms, double load)
{
    const struct node_l1_bill bill = node_l1_bill(g, terms, load);
    return bill.fees_wei >= bill.cost_wei;
}

/* A proof that fees bring about is paid twice over, so a higher load pays too. */
double node_l1_break_even(const struct node_genesis *g, const struct node_l1_terms *terms)
{
    double low = 1 / DAY_S, high = node_load_target(g);
    if (!pays(g, terms, high))
        return 0;
    while (high > 1.005 * low) {
        const double middle = sqrt(low * high);
        *(pays(g, terms, middle) ? &high : &low) = middle;
    }
    return high;
}

/* ---- printing */

static void print_day(FILE *out, const char *name, const struct node_l1_bill *b)
{
    fprintf(out, "%-10s ~%.0f M gas, %.3fether: %.0f batches and %.1f proofs\n", name, b->gas / 1e6,
            b->cost_wei / ETHER, b->batches, b->proofs);
}

static void print_load(FILE *out, const char *before, double load, const char *after)
{
    if (load < 1)
        fprintf(out, "%s%.0f transfers a day%s", before, load * DAY_S, after);
    else
        fprintf(out, "%s%.1f transfers a second%s", before, load, after);
}

void node_l1_bill_print(FILE *out, const struct node_genesis *g, const struct node_l1_terms *terms,
                        double load)
{
    TD_ASSERT(load > 0);
    const struct node_l1_bill idle = node_l1_bill(g, terms, 0), busy = node_l1_bill(g, terms, load);
    const double even = node_l1_break_even(g, terms), target = node_load_target(g);
    fprintf(out, "\nSettling with %s proofs, at %.3f gwei for gas and %.3f for blob gas:\n",
            terms->pairing ? "pairing" : "hash", (double)terms->gas_wei / GWEI,
            (double)terms->blob_gas_wei / GWEI);
    print_day(out, "idle day", &idle);
    print_day(out, "busy day", &busy);
    print_load(out, "           for ", load, ", which pay ");
    fprintf(out, "%.3fether in base fees\n", busy.fees_wei / ETHER);
    if (load > target)
        print_load(out, "           or more, since fees rise above ", target, "\n");
    if (busy.urgent_wei > 0)
        fprintf(out, "haste      up to %.3fether a day more, if withdrawals come all day\n",
                busy.urgent_wei / ETHER);
    fprintf(out,
            "budget     for 30 days: %.2fether if idle, %.2fether if busy, %.2fether with haste\n",
            30 * idle.cost_wei / ETHER, 30 * busy.cost_wei / ETHER,
            30 * (busy.cost_wei + busy.urgent_wei) / ETHER);
    if (even > 0)
        print_load(out, "break-even ", even, "\n");
    else
        print_load(out, "break-even none up to ", target, ", above which fees rise\n");
    if (busy.fees_wei < busy.cost_wei)
        fprintf(out, "           the busy day would pay for itself with baseFeeMin=%.3fgwei\n",
                ceil(busy.cost_wei / (load * DAY_S * TRANSFER_GAS) / 1e6) / 1e3);
}
