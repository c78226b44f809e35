#include "services/filler/policy.h"

#include <string.h>

#include "base/core/assert.h"
#include "settlement/client/tx.h"

#define CONTRACT_FAILURES_MAX 256u
#define RACES_MAX 4096u
/* At Osaka's prices: a fill's limit, an ordinary fill that creates its recipient's account, and
 * collecting a withdrawal (tests/settlement/l1/gas.txt). */
#define FILL_GAS_MAX 200000u
#define USUAL_FILL_GAS 120000u
#define COLLECT_GAS 180000u
/* The state that they create, in slots.  Under EIP-8037 an account costs as much as two. */
#define FILL_SLOTS 3u
#define COLLECT_SLOTS 4u

const struct td_addr FILLER_MESSENGER = {{[18] = 0x80, 0x02}};

const struct filler_words FILLER_VERDICT_WORDS[FILLER_VERDICTS] = {
    [FILLER_ACCEPTED] = {"accepted", "it is accepted"},
    [FILLER_NO_OFFER] = {"no_offer", "no offer has its chains and its token"},
    [FILLER_BAD_FEE] = {"bad_fee", "its fee is not below its amount"},
    [FILLER_LOW_FEE] = {"low_fee", "its fee is below the offer's"},
    [FILLER_LATE] = {"late", "its fillBy is too near"},
    [FILLER_TOO_FAR] = {"too_far", "its fillBy is over an hour ahead"},
    [FILLER_SHORT_DEADLINE] = {"short_deadline", "its deadline is less than 360 days ahead"},
    [FILLER_OVER_LIMIT] = {"over_limit", "it would exceed the offer's limit"},
    [FILLER_NO_FUNDS] = {"no_funds", "the account lacks the amount, an approval, or ether for gas"},
    [FILLER_GAS_COST] = {"gas_cost", "its fee does not cover the gas"},
    [FILLER_CONTRACT] = {"contract",
                         "its recipient has code, and such fills have used up their budget"},
    [FILLER_STOPPED] = {"stopped", "the filler has stopped"},
    [FILLER_BUSY] = {"busy", "too many orders are ahead of it"},
    [FILLER_LOSS] = {"loss", "its value would be lost"},
    [FILLER_TAKEN] = {"taken", "it is filled or delivered already"},
    [FILLER_FAILS] = {"fails", "its fill would fail"},
};

const struct filler_words FILLER_STOP_WORDS[FILLER_STOPS] = {
    [FILLER_RUNS] = {"none", ""},
    [FILLER_UNREAD] = {"unread", "the chain cannot be read on L1"},
    [FILLER_UNREACHABLE] = {"unreachable", "its node does not answer, or shows no new blocks"},
    [FILLER_UNEQUIPPED] =
        {"unequipped",
         "it lacks the contract Advance; run `tandem chain equip --rpc URL` with the chain's node"},
    [FILLER_FAULT] = {"fault", "a fault stands"},
    [FILLER_PAYOUTS_FROZEN] = {"payouts_frozen", "the council has frozen payouts"},
    [FILLER_FROZEN] = {"frozen", "the chain is frozen"},
    [FILLER_CLOSED] = {"closed", "the chain's era is closed"},
    [FILLER_HALTED] = {"halted", "the chain is halted"},
    [FILLER_UNBACKED] = {"unbacked", "the chain's genesis ether is not backed"},
    [FILLER_UNPROVEN] = {"unproven", "a block has been unproven for twelve hours"},
    [FILLER_REQUEST_WAITS] = {"request_waits", "a request has been unproven for a day"},
    [FILLER_OLD_ERA] = {"old_era", "its node is not in the chain's present era"},
    [FILLER_VACANT] = {"vacant", "the registry has no active validator"},
    [FILLER_OPERATION] = {"operation",
                          "an operation of the timelock is ready, or will be within a day"},
    [FILLER_DELEGATED] = {"delegated", "the account has code, which could refuse a repayment"},
    [FILLER_BUDGET_SPENT] = {"budget_spent", "failed fills have used up the daily budget"},
    [FILLER_UNPRICED] = {"unpriced", "its endpoints estimate no creations, so the price of storage "
                                     "is unknown; name another endpoint"},
    [FILLER_GAS_PRICE] = {"gas_price",
                          "gas costs more than max_gas_price or l1.max_fee_gwei allows"},
    [FILLER_FULL] = {"full", "too many fills await their repayment"},
};

/* ---- orders */

bool filler_candidate_of_log(struct filler_candidate *out, const struct filler_network *network,
                             uint64_t source, const struct l1_log *log)
{
    /* Its only event is L1MessageSent(sender, hash, payload). */
    if (!td_addr_eq(&log->contract, &FILLER_MESSENGER) || log->topic_count != 3)
        return false;
    const struct td_addr sender = l1_abi_addr_of_word(&log->topics[1]);
    const struct td_bytes payload = node_order_logged_payload(log->data);
    *out = (struct filler_candidate){.tx = log->tx, .deadline_s = UINT64_MAX};
    /* Anybody can send any payload, so only its sender makes it an order. */
    const bool withdrawal = td_addr_eq(&sender, &network->advance);
    const bool good = withdrawal ? node_order_of_publication(&out->order, payload)
                                 : td_addr_eq(&sender, &network->l2_bridge) &&
                                       node_order_of_transfer(&out->order, &out->deadline_s, source,
                                                              &network->advance, payload);
    if (!good || out->order.source != source ||
        (out->order.destination == network->l1_id) != withdrawal)
        return false;
    out->id = node_order_id(&out->order);
    return true;
}

/* ---- offers */

static struct td_wei saturating_add(struct td_wei a, const struct td_wei *b)
{
    if (td_wei_add(&a, &a, b) != TD_OK)
        memset(&a, 0xff, sizeof a);
    return a;
}

static struct td_wei saturating_sub(struct td_wei a, const struct td_wei *b)
{
    return td_wei_sub(&a, &a, b) == TD_OK ? a : td_wei_of_u64(0);
}

bool filler_offer_covers(const struct filler_offer *offer, const struct abi_order *order)
{
    return offer->source == order->source && offer->destination == order->destination &&
           td_addr_eq(&offer->token, &order->token);
}

/* The flat fee and the rate's part, rounded up.  Dividing first keeps the product in range. */
static struct td_wei least_fee(const struct filler_offer *offer, struct td_wei amount)
{
    const uint64_t rest = td_wei_div_u32(&amount, FILLER_PPM);
    if (td_wei_mul_u64(&amount, &amount, offer->rate_ppm,
                       (rest * offer->rate_ppm + FILLER_PPM - 1u) / FILLER_PPM) != TD_OK)
        memset(&amount, 0xff, sizeof amount);
    return saturating_add(amount, &offer->flat_fee);
}

static bool is_ahead(uint64_t time_s, uint64_t now_s, uint64_t by_s)
{
    return time_s >= now_s && time_s - now_s >= by_s;
}

enum filler_verdict filler_check_terms(const struct filler_candidate *candidate,
                                       const struct filler_offer *offer, bool on_l1, uint64_t now_s)
{
    const struct abi_order *order = &candidate->order;
    const struct td_wei least = least_fee(offer, order->amount);
    if (!is_ahead(order->fill_by, now_s, on_l1 ? FILLER_L1_MARGIN_S : FILLER_MARGIN_S))
        return FILLER_LATE;
    if (order->fill_by - now_s > FILLER_FILL_BY_MAX_S)
        return FILLER_TOO_FAR;
    if (td_wei_cmp(&order->fee, &order->amount) >= 0)
        return FILLER_BAD_FEE;
    if (td_wei_cmp(&order->fee, &least) < 0)
        return FILLER_LOW_FEE;
    return is_ahead(candidate->deadline_s, now_s, FILLER_DEADLINE_S) ? FILLER_ACCEPTED
                                                                     : FILLER_SHORT_DEADLINE;
}

static struct td_wei cost_of(uint64_t gas, uint64_t price)
{
    struct td_wei cost = td_wei_of_u64(price);
    const enum td_error multiplied = td_wei_mul_u64(&cost, &cost, gas, 0);
    TD_ASSERT(multiplied == TD_OK); /* it has 128 bits at most */
    return cost;
}

static uint64_t repriced(uint64_t gas, uint32_t slots, const struct filler_prices *at)
{
    const uint64_t slot_gas = at->slot_gas < UINT32_MAX ? at->slot_gas : UINT32_MAX;
    return slot_gas > L1_OSAKA_SLOT_GAS ? gas + slots * (slot_gas - L1_OSAKA_SLOT_GAS) : gas;
}

static uint64_t collect_gas(const struct filler_prices *at)
{
    return at->on_l1 ? repriced(COLLECT_GAS, COLLECT_SLOTS, at) : 0;
}

uint64_t filler_gas_max(const struct filler_prices *at)
{
    return repriced(FILL_GAS_MAX, FILL_SLOTS, at);
}

enum filler_verdict filler_check_gas(const struct abi_order *order, uint64_t gas,
                                     const struct filler_prices *at)
{
    const struct td_wei collecting = cost_of(collect_gas(at), at->gas_price);
    const struct td_wei cost = saturating_add(cost_of(gas, at->gas_price), &collecting);
    return td_addr_is_zero(&order->token) && td_wei_cmp(&order->fee, &cost) < 0 ? FILLER_GAS_COST
                                                                                : FILLER_ACCEPTED;
}

struct td_wei filler_quoted_fee(const struct filler_offer *offer, const struct filler_prices *at)
{
    const uint64_t gas = repriced(USUAL_FILL_GAS, FILL_SLOTS, at) + collect_gas(at);
    const struct td_wei cost = cost_of(gas + gas / 4u, at->gas_price);
    return td_addr_is_zero(&offer->token) && td_wei_cmp(&cost, &offer->flat_fee) > 0
               ? cost
               : offer->flat_fee;
}

/* ---- fills */

struct filler_room filler_room_of(const struct filler_offer *offer,
                                  const struct filler_funds *funds, const struct filler_fill *fills,
                                  size_t count)
{
    struct filler_room room = {.unrepaid = {{0}}};
    struct td_wei ether = funds->ether, token = funds->token;
    for (const struct filler_fill *fill = fills; fill < fills + count; fill++) {
        const struct abi_order *order = &fill->order;
        if (!fill->released && filler_offer_covers(offer, order))
            room.unrepaid = saturating_add(room.unrepaid, &order->amount);
        /* The balances do not show these payments yet, whichever offer they belong to. */
        if (fill->sending && td_addr_is_zero(&order->token))
            ether = saturating_sub(ether, &order->amount);
        else if (fill->sending && td_addr_eq(&order->token, &offer->token))
            token = saturating_sub(token, &order->amount);
    }
    const struct td_wei spare = saturating_sub(ether, &funds->gas_reserve);
    const struct td_wei *payable =
        td_addr_is_zero(&offer->token) || td_wei_is_zero(&spare) ? &spare : &token;
    room.by_limit = saturating_sub(offer->limit, &room.unrepaid);
    room.available = td_wei_cmp(payable, &room.by_limit) < 0 ? *payable : room.by_limit;
    return room;
}

enum filler_verdict filler_check_amount(const struct filler_room *room, const struct td_wei *amount)
{
    return td_wei_cmp(amount, &room->by_limit) > 0    ? FILLER_OVER_LIMIT
           : td_wei_cmp(amount, &room->available) > 0 ? FILLER_NO_FUNDS
                                                      : FILLER_ACCEPTED;
}

bool filler_failed_lately(const struct filler_fill *fill, uint64_t now_s)
{
    return fill->failed_s != 0 && !is_ahead(now_s, fill->failed_s, FILLER_DAY_S);
}

uint64_t filler_failure_charge(const struct filler_fill *fills, size_t count, bool to_contract,
                               uint64_t budget_gwei, uint64_t now_s)
{
    const uint64_t least = budget_gwei / (to_contract ? CONTRACT_FAILURES_MAX : RACES_MAX) + 1u;
    uint64_t sum = 0;
    for (const struct filler_fill *fill = fills; fill < fills + count; fill++) {
        const uint64_t charge = fill->failure_gwei > least ? fill->failure_gwei : least;
        if (fill->to_contract == to_contract && filler_failed_lately(fill, now_s))
            sum = charge > UINT64_MAX - sum ? UINT64_MAX : sum + charge;
    }
    return sum;
}

enum filler_fate filler_fate_of(const struct filler_fill *fill, const struct td_addr *account,
                                const struct abi_advance_orders_result *record, uint64_t time_s)
{
    if (td_addr_eq(&record->payee, account))
        return FILLER_OWED;
    if (record->settled)
        return FILLER_SETTLED;
    /* A signed fill whose block was dropped can be sent again by anybody, until fillBy. */
    const bool possible =
        td_addr_is_zero(&record->payee) && fill->failed_s == 0 && time_s <= fill->order.fill_by;
    return possible ? FILLER_PENDING : FILLER_VOID;
}

bool filler_is_collected(const struct abi_order *order, bool claimed, const struct td_wei *held)
{
    return claimed && td_wei_cmp(held, &order->fee) <= 0;
}

/* ---- reasons to stop */

static bool has_lasted(uint64_t since_s, uint64_t now_s, uint64_t for_s)
{
    return since_s != 0 && is_ahead(now_s, since_s, for_s);
}

enum filler_stop filler_stop_of(const struct filler_standing *s, uint64_t now_ms)
{
    if (!s->known || now_ms > s->read_ms + FILLER_FRESH_MS)
        return FILLER_UNREAD;
    const bool is_near = s->operation_s != 0 && s->operation_s <= s->time_s + FILLER_OPERATION_S;
    return s->fault                                                  ? FILLER_FAULT
           : s->payouts_frozen                                       ? FILLER_PAYOUTS_FROZEN
           : s->frozen                                               ? FILLER_FROZEN
           : s->closed                                               ? FILLER_CLOSED
           : s->halted                                               ? FILLER_HALTED
           : s->unbacked                                             ? FILLER_UNBACKED
           : s->old_era                                              ? FILLER_OLD_ERA
           : has_lasted(s->request_s, s->time_s, FILLER_REQUEST_S)   ? FILLER_REQUEST_WAITS
           : has_lasted(s->unproven_s, s->time_s, FILLER_UNPROVEN_S) ? FILLER_UNPROVEN
           : s->vacant                                               ? FILLER_VACANT
           : is_near                                                 ? FILLER_OPERATION
                                                                     : FILLER_RUNS;
}

bool filler_stop_is_transient(enum filler_stop stop)
{
    return stop == FILLER_UNREAD || stop == FILLER_UNREACHABLE || stop == FILLER_UNEQUIPPED ||
           stop == FILLER_UNPRICED;
}
