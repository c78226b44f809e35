/* settlement/client/outbox: an intent is carried out exactly once, whatever L1 and the process do.
 * Method: worlds from random seeds (outbox_world.h), each run twice to the same end; then single
 * situations by hand. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/settlement/outbox_world.h"

#define GWEI UINT64_C(1000000000)
#define SEEDS 3000u

/* L1_SEED=N runs that seed alone: a failure names it. */
Test(l1_outbox, random_worlds)
{
    static struct world w;
    struct l1_outbox_counts c = {0};
    uint64_t crashes = 0, reorgs = 0, blocked = 0, cancelled = 0, reasons[L1_CANCEL_REASONS] = {0};
    const char *one = getenv("L1_SEED");
    uint64_t first = one == NULL ? 1 : strtoull(one, NULL, 10), count = one == NULL ? SEEDS : 1;
    for (uint64_t seed = first; seed < first + count; seed++) {
        world_run(&w, seed);
        c.sent += w.counts.sent;
        c.raised += w.counts.raised;
        c.reopened += w.counts.reopened;
        c.stolen += w.counts.stolen;
        c.filled += w.counts.filled;
        crashes += w.crashes;
        reorgs += w.reorgs;
        blocked += w.blocked;
        cancelled += w.cancelled;
        c.revised += w.counts.revised;
        for (size_t i = 0; i < L1_CANCEL_REASONS; i++)
            reasons[i] += w.reasons[i];
    }
    /* Worlds in which nothing happens would prove nothing. */
    for (size_t i = L1_CANCEL_RESERVED; i < L1_CANCEL_REASONS; i++)
        cr_assert(one != NULL || reasons[i] > SEEDS / 10, "reason %zu: %lu", i, reasons[i]);
    cr_assert(one != NULL || (cancelled > SEEDS / 2 && c.revised > cancelled + SEEDS),
              "cancelled %lu revised %lu", cancelled, c.revised);
    cr_assert(one != NULL || (c.sent > 40 * SEEDS && c.raised > 5 * SEEDS &&
                              c.reopened > 5 * SEEDS && c.stolen > SEEDS && c.filled > SEEDS / 20 &&
                              crashes > 3 * SEEDS && reorgs > 10 * SEEDS && blocked > SEEDS / 5),
              "sent %lu raised %lu reopened %lu stolen %lu filled %lu crashes %lu reorgs %lu "
              "blocked %lu",
              c.sent, c.raised, c.reopened, c.stolen, c.filled, crashes, reorgs, blocked);
}

/* ---- by hand: max_fee 100 gwei, sent again after 10 s */

static struct l1_outbox box;
static struct l1_outbox_actions did;

static void look(uint64_t now_ms, uint64_t block, uint64_t nonce, uint64_t nonce_final,
                 uint64_t base_fee)
{
    l1_outbox_step(&box,
                   &(struct l1_outbox_event){.kind = L1_EV_LOOK,
                                             .now_ms = now_ms,
                                             .u.look = {.block = block,
                                                        .nonce = nonce,
                                                        .nonce_final = nonce_final,
                                                        .base_fee = base_fee,
                                                        .tip = GWEI}},
                   &did);
}

static void answer(uint64_t now_ms, enum l1_outbox_event_kind kind, uint64_t number, bool good)
{
    struct l1_outbox_event e = {.kind = kind, .now_ms = now_ms};
    if (kind == L1_EV_NEED) {
        e.u.need.intent = number;
        e.u.need.answer = good ? L1_NEED_YES : L1_NEED_LATER;
        e.u.need.gas = 12000000;
    } else if (kind == L1_EV_SENT) {
        e.u.sent.nonce = number;
        e.u.sent.verdict = good ? L1_TX_ACCEPTED : L1_TX_NO_ANSWER;
    } else {
        e.u.found.nonce = number;
        e.u.found.ours = good;
        e.u.found.success = good;
    }
    l1_outbox_step(&box, &e, &did);
}

static void add(uint64_t id, uint64_t after)
{
    l1_outbox_step(
        &box, &(struct l1_outbox_event){.kind = L1_EV_ADD, .u.add = {.id = id, .after = after}},
        &did);
}

/* Intent 1 at nonce 7, sent and taken at second 1, block 10. */
static void one_sent(void)
{
    l1_outbox_init(&box, &(struct l1_outbox_config){.max_fee = 100 * GWEI, .resubmit_ms = 10000});
    add(1, 0);
    look(1000, 10, 7, 7, 10 * GWEI);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_ASK && did.list[0].intent == 1);
    answer(1000, L1_EV_NEED, 1, true);
    cr_assert(did.count == 2 && did.list[0].kind == L1_DO_KEEP && did.list[1].kind == L1_DO_SEND);
    cr_assert(did.list[0].nonce == 7 && did.list[0].fees.cap == 21 * GWEI &&
              did.list[0].fees.tip == GWEI);
    answer(1000, L1_EV_SENT, 7, true);
}

Test(l1_outbox, resubmit_raises_what_is_in_no_block_up_to_the_limit)
{
    const struct l1_outbox_event resubmit = {.kind = L1_EV_RESUBMIT, .now_ms = 1000};
    one_sent();
    l1_outbox_step(&box, &resubmit, &did);
    cr_assert(did.count == 2 && did.list[0].kind == L1_DO_KEEP && did.list[1].kind == L1_DO_SEND);
    cr_assert(did.list[0].nonce == 7 && did.list[0].fees.cap > 23 * GWEI);
    for (int i = 0; i < 40; i++) {
        answer(1000, L1_EV_SENT, 7, true);
        l1_outbox_step(&box, &resubmit, &did);
    }
    cr_assert(did.count == 1 && box.slots[0].fees.cap == 100 * GWEI);
    look(1000, 11, 8, 7, 10 * GWEI);
    l1_outbox_step(&box, &resubmit, &did);
    cr_assert_eq(did.count, 0, "a block has it");
}

Test(l1_outbox, pays_more_only_when_it_helps)
{
    one_sent();
    look(10999, 20, 7, 7, 10 * GWEI);
    cr_assert_eq(did.count, 0, "before its time");
    look(60000, 11, 7, 7, 10 * GWEI);
    cr_assert_eq(did.count, 0, "L1 stands still");
    look(60000, 12, 7, 7, 10 * GWEI);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_SEND && did.list[0].variant == 0,
              "it pays enough: perhaps it was dropped");
    answer(60000, L1_EV_SENT, 7, true);
    look(70000, 14, 7, 7, 10 * GWEI);
    cr_assert(did.count == 2 && did.list[0].kind == L1_DO_KEEP && did.list[0].variant == 1);
    cr_assert(did.list[0].fees.cap > 23 * GWEI && did.list[0].fees.tip > 11 * GWEI / 10);
    answer(70000, L1_EV_SENT, 7, true);
    look(80000, 16, 7, 7, 500 * GWEI);
    cr_assert(did.count == 2 && did.list[0].fees.cap == 100 * GWEI, "fifty times the fee");
    cr_assert_eq(did.list[0].fees.tip, 8 * GWEI, "there will be no other");
    answer(80000, L1_EV_SENT, 7, true);
    look(90000, 18, 7, 7, 500 * GWEI);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_SEND, "no more than allowed");
}

Test(l1_outbox, begins_nothing_while_gas_is_dear)
{
    l1_outbox_init(&box, &(struct l1_outbox_config){.max_fee = 100 * GWEI, .resubmit_ms = 10000});
    add(1, 0);
    look(1000, 10, 7, 7, 50 * GWEI);
    cr_assert(did.count == 0 && l1_outbox_too_dear(&box));
    look(2000, 11, 7, 7, 49 * GWEI);
    cr_assert_eq(did.count, 1);
    answer(2000, L1_EV_NEED, 1, true);
    cr_assert_eq(did.list[0].fees.cap, 50 * GWEI, "the other half is for replacements");
}

Test(l1_outbox, sends_again_what_no_node_took)
{
    one_sent();
    answer(2000, L1_EV_SENT, 7, false);
    look(3000, 10, 8, 7, 10 * GWEI);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_FIND && !did.list[0].final);
    answer(3000, L1_EV_FOUND, 7, true);
    look(4000, 11, 7, 7, 10 * GWEI); /* a reorg: at once, the same bytes */
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_SEND && did.list[0].variant == 0);
    look(5000, 11, 7, 7, 500 * GWEI);
    cr_assert_eq(did.count, 1, "nobody had it: no reason to pay more");
}

Test(l1_outbox, one_after_the_other)
{
    one_sent();
    add(2, 1);
    look(2000, 10, 7, 7, 10 * GWEI);
    cr_assert_eq(did.count, 0);
    look(3000, 11, 8, 7, 10 * GWEI);
    answer(3000, L1_EV_FOUND, 7, true);
    look(4000, 11, 7, 7, 10 * GWEI);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_SEND, "a reorg: not yet");
    look(5000, 11, 8, 7, 10 * GWEI);
    answer(5000, L1_EV_FOUND, 7, true);
    look(6000, 11, 8, 7, 10 * GWEI);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_ASK && did.list[0].intent == 2);
}

/* geth keeps few transactions of one sender, and those with blobs apart from the others. */
Test(l1_outbox, does_not_ask_too_much_of_a_pool)
{
    one_sent();
    for (uint64_t id = 2; id < 30; id++)
        add(id, 0);
    l1_outbox_step(&box,
                   &(struct l1_outbox_event){.kind = L1_EV_ADD, .u.add = {.id = 30, .blobs = true}},
                   &did);
    look(2000, 10, 7, 7, 10 * GWEI);
    cr_assert_eq(did.count, 28, "all but the one with blobs");
    for (uint64_t id = 2; id < 30; id++)
        answer(2000, L1_EV_NEED, id, true);
    cr_assert_eq(box.slot_count, L1_OPEN_MAX);
}

/* What a lagging node says is no news; what L1 says for long is, were it the end of "final". */
Test(l1_outbox, a_chain_that_went_back)
{
    one_sent();
    look(2000, 11, 8, 8, 10 * GWEI);
    answer(2000, L1_EV_FOUND, 7, true);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_FINISH && did.list[0].outcome == L1_DONE);
    add(2, 0);
    look(3000, 10, 3, 3, 10 * GWEI);
    answer(3000, L1_EV_NEED, 2, true);
    cr_assert_eq(did.list[0].nonce, 8);
    one_sent();
    look(2000, 11, 8, 8, 10 * GWEI);
    answer(2000, L1_EV_FOUND, 7, true);
    add(2, 0);
    look(3000, 10, 3, 3, 10 * GWEI);
    look(13000, 10, 3, 3, 10 * GWEI);
    answer(13000, L1_EV_NEED, 2, true);
    cr_assert_eq(did.list[0].nonce, 3);
}

/* ---- rejections */

#define ETHER (GWEI * GWEI)

static void reject(uint64_t now_ms, enum l1_verdict verdict, uint64_t cap_wei)
{
    l1_outbox_step(
        &box,
        &(struct l1_outbox_event){
            .kind = L1_EV_SENT,
            .now_ms = now_ms,
            .u.sent = {.nonce = 7, .verdict = verdict, .bytes = 100000, .cap_wei = cap_wei}},
        &did);
}

static void estimated(uint64_t gas)
{
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_ESTIMATE && did.list[0].nonce == 7);
    l1_outbox_step(&box,
                   &(struct l1_outbox_event){.kind = L1_EV_ESTIMATED,
                                             .u.estimated = {7, gas, .fails = gas == 0}},
                   &did);
}

/* Intent 1 at nonce 7 with an estimate of 12 million, signed at a base fee of 45 gwei. */
static void one_signed(bool may_cancel)
{
    l1_outbox_init(&box, &(struct l1_outbox_config){200 * GWEI, 10000, .may_cancel = may_cancel});
    add(1, 0);
    look(1000, 10, 7, 7, 45 * GWEI);
    answer(1000, L1_EV_NEED, 1, true);
    cr_assert(did.list[0].gas == 13000000 && did.list[0].fees.cap == 91 * GWEI);
}

Test(l1_outbox, signs_below_the_fee_cap_and_stays_there)
{
    const struct l1_outbox_event resubmit = {.kind = L1_EV_RESUBMIT, .now_ms = 2000};
    one_signed(false);
    reject(1000, L1_TX_FEE_CAP, 0);
    estimated(12000000);
    cr_assert(did.count == 2 && did.list[0].kind == L1_DO_KEEP && did.list[0].variant == 1);
    cr_assert_eq(did.list[0].fees.cap, ETHER / 13000000);
    answer(1000, L1_EV_SENT, 7, true);
    l1_outbox_step(&box, &resubmit, &did);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_SEND, "no raise into the cap");
    cr_assert_eq(l1_outbox_admits(&box, 12000000, 0), L1_TX_ACCEPTED);
    look(3000, 11, 7, 7, 90 * GWEI);
    cr_assert_eq(l1_outbox_admits(&box, 12000000, 0), L1_TX_FEE_CAP);
    cr_assert_eq(l1_outbox_admits(&box, 100000, 0), L1_TX_ACCEPTED);
    bool by_cap = false;
    cr_assert(l1_outbox_priced_out(&box, &box.slots[0], &by_cap) && by_cap);
    look(1000 + L1_LIMITS_MS, 12, 7, 7, 90 * GWEI);
    cr_assert_eq(l1_outbox_admits(&box, 12000000, 0), L1_TX_ACCEPTED, "it may have been lifted");
}

Test(l1_outbox, resubmit_does_not_raise_what_was_rejected)
{
    one_signed(false);
    reject(1000, L1_TX_FUNDS, 0);
    estimated(12000000);
    cr_assert_eq(did.count, 0, "nothing cheaper would be mined");
    l1_outbox_step(&box, &(struct l1_outbox_event){.kind = L1_EV_RESUBMIT}, &did);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_SEND && did.list[0].variant == 0);
    look(2000, 11, 7, 7, 10 * GWEI);
    reject(2000, L1_TX_FUNDS, 0);
    estimated(12000000);
    cr_assert(did.count == 2 && did.list[0].fees.cap == 21 * GWEI, "gas has become cheaper");
    reject(2000, L1_TX_FUNDS, 0);
    cr_assert_eq(did.count, 0, "once per look");
}

Test(l1_outbox, drops_the_margin_where_l1_has_no_room_for_it)
{
    one_signed(true);
    reject(1000, L1_TX_GAS_HIGH, 0);
    estimated(12000000);
    cr_assert(did.list[0].gas == 12000000 && !did.list[0].cancels);
    look(2000, 11, 7, 7, 45 * GWEI);
    reject(2000, L1_TX_GAS_HIGH, 0);
    estimated(12000000);
    cr_assert(did.list[0].gas == 21000 && did.list[0].cancels);
    cr_assert_eq(l1_outbox_admits(&box, 12000000, 0), L1_TX_GAS_HIGH);
}

Test(l1_outbox, cancels_only_where_the_owner_allows_it)
{
    one_signed(false);
    reject(1000, L1_TX_OVERSIZED, 0);
    estimated(0);
    cr_assert_eq(did.count, 0);
    cr_assert_eq(l1_outbox_admits(&box, 1, 100000), L1_TX_OVERSIZED);
    cr_assert_eq(l1_outbox_admits(&box, 1, 99999), L1_TX_ACCEPTED);
    one_signed(true);
    reject(1000, L1_TX_OTHER, 0);
    estimated(12000000);
    cr_assert_eq(did.count, 0, "it may pass");
    look(101000, 20, 7, 7, 45 * GWEI);
    reject(101000, L1_TX_OTHER, 0);
    cr_assert(did.count == 2 && did.list[0].cancels);
}

Test(l1_outbox, meets_a_pools_minimum_tip)
{
    one_signed(false);
    for (uint64_t i = 1; i <= 4; i++) {
        reject(i * 10000, L1_TX_UNDERPRICED, 0);
        look((i + 1) * 10000, 10 + 2 * i, 7, 7, 10 * GWEI);
        cr_assert(did.count == 2 && did.list[0].fees.tip >= GWEI << i);
    }
}

Test(l1_outbox, a_late_receipt_is_no_stranger)
{
    one_sent();
    look(2000, 11, 8, 7, 10 * GWEI);
    answer(2000, L1_EV_FOUND, 7, false);
    look(3000, 12, 8, 7, 10 * GWEI);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_FIND, "asked again before finality");
    for (uint64_t i = 0; i < 10; i++) {
        look(4000 + i, 80, 8, 8, 10 * GWEI);
        answer(4000 + i, L1_EV_FOUND, 7, false);
        cr_assert_eq(did.count, 0);
    }
    answer(14000, L1_EV_FOUND, 7, false);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_FINISH &&
                  did.list[0].outcome == L1_UNKNOWN,
              "and never sent again");
}

Test(l1_outbox, a_full_pool_is_outbid)
{
    one_signed(false);
    reject(1000, L1_TX_POOL_FULL, 0);
    look(2000, 11, 7, 7, 120 * GWEI);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_SEND);
    reject(2000, L1_TX_POOL_FULL, 0);
    look(11000, 12, 7, 7, 120 * GWEI);
    cr_assert(did.count == 2 && did.list[0].fees.cap > 121 * GWEI);
}

Test(l1_outbox, what_was_accepted_outlasts_one_size_rejection)
{
    one_signed(true);
    answer(1000, L1_EV_SENT, 7, true);
    look(11000, 12, 7, 7, 45 * GWEI);
    reject(11000, L1_TX_OVERSIZED, 0);
    estimated(12000000);
    cr_assert_eq(did.count, 0);
    look(111000, 20, 7, 7, 45 * GWEI);
    reject(111000, L1_TX_OVERSIZED, 0);
    cr_assert(did.count == 2 && did.list[0].cancels);
}

/* ---- blobs */

/* Intent 1, with blobs, at nonce 7. */
static void blobs_signed(void)
{
    l1_outbox_init(&box, &(struct l1_outbox_config){200 * GWEI, 10000, .may_cancel = true,
                                                    .cancel_factor = 32});
    l1_outbox_step(&box,
                   &(struct l1_outbox_event){.kind = L1_EV_ADD, .u.add = {.id = 1, .blobs = true}},
                   &did);
    look(1000, 10, 7, 7, 10 * GWEI);
    answer(1000, L1_EV_NEED, 1, true);
    cr_assert_eq(did.list[0].fees.blob, GWEI, "far above a price of next to nothing");
}

static bool cancels(void)
{
    return did.count > 0 && did.list[0].kind == L1_DO_KEEP && did.list[0].cancels &&
           did.list[0].fees.blob == 0;
}

Test(l1_outbox, blobs_that_no_pool_takes_give_way_to_plain_transactions)
{
    blobs_signed();
    reject(1000, L1_TX_OTHER, 0);
    reject(20999, L1_TX_OTHER, 0);
    cr_assert(!cancels() && !l1_outbox_has_nonce(&box, false));
    reject(21000, L1_TX_OTHER, 0);
    cr_assert(cancels() && l1_outbox_has_nonce(&box, false));
    cr_assert_eq(box.counts.blobs_cancelled, 1);
}

Test(l1_outbox, after_a_reorg_blobs_do_not_wait_for_a_pool_that_holds_a_later_plain_transaction)
{
    blobs_signed();
    reject(1000, L1_TX_POOL_FULL, 0);
    reject(30000, L1_TX_POOL_FULL, 0);
    cr_assert_not(cancels(), "a pool that is only full");
    answer(30000, L1_EV_SENT, 7, true);
    add(2, 0);
    look(31000, 11, 8, 7, 10 * GWEI);
    answer(31000, L1_EV_NEED, 2, true);
    look(32000, 11, 7, 7, 10 * GWEI);
    reject(32000, L1_TX_POOL_FULL, 0);
    reject(52000, L1_TX_POOL_FULL, 0);
    look(52000, 11, 7, 7, 10 * GWEI);
    cr_assert(cancels());
}

/* geth's "address already reserved". */
static void reserved(uint64_t now_ms)
{
    const struct l1_outbox_event e = {
        .kind = L1_EV_SENT,
        .now_ms = now_ms,
        .u.sent = {.nonce = 7, .verdict = L1_TX_POOL_FULL, .conflict = true}};
    l1_outbox_step(&box, &e, &did);
}

Test(l1_outbox, blobs_do_not_wait_for_a_pool_that_holds_another_programs_plain_transaction)
{
    blobs_signed();
    reserved(1000);
    cr_assert_not(cancels(), "the pool may not have seen the last block yet");
    look(3000, 12, 7, 7, 10 * GWEI);
    reserved(3000);
    cr_assert(cancels());
}

Test(l1_outbox, what_builds_on_undone_blobs_is_cancelled_at_once_and_first)
{
    blobs_signed();
    answer(1000, L1_EV_SENT, 7, true);
    add(2, 0);
    look(2000, 11, 8, 7, 10 * GWEI);
    answer(2000, L1_EV_FOUND, 7, true);
    answer(2000, L1_EV_NEED, 2, true);
    answer(2000, L1_EV_SENT, 8, true);
    look(3000, 11, 7, 7, GWEI);
    cr_assert(did.count == 1 && did.list[0].nonce == 7, "nothing is sent behind the blobs");
    reserved(3000);
    cr_assert(did.count == 0 && l1_outbox_wants_look(&box));
    look(3000, 11, 7, 7, GWEI);
    const struct l1_outbox_action *later = &did.list[0], *blobs = &did.list[2];
    cr_assert(did.count == 4 && later->nonce == 8 && later->reason == L1_CANCEL_DEPENDS);
    cr_assert(later->fees.cap > 231 * GWEI / 10 && later->fees.tip > 11 * GWEI / 10);
    cr_assert(blobs->nonce == 7 && blobs->reason == L1_CANCEL_RESERVED && blobs->fees.blob == 0);
    cr_assert_eq(box.counts.blobs_cancelled, 0, "the endpoints do take blobs");
}

Test(l1_outbox, a_call_that_was_estimated_without_the_cancelled_one_stays)
{
    one_signed(true);
    add(2, 0);
    answer(1000, L1_EV_NEED, 2, true);
    reject(1000, L1_TX_OVERSIZED, 0);
    cr_assert(cancels());
    look(2000, 11, 7, 7, 45 * GWEI);
    cr_assert_not(box.slots[1].cancels);
}

Test(l1_outbox, receipts_are_read_again_after_a_reorg)
{
    one_sent();
    look(2000, 11, 8, 7, 10 * GWEI);
    answer(2000, L1_EV_FOUND, 7, true);
    struct l1_outbox_event e = {.kind = L1_EV_LOOK, .now_ms = 3000, .u.look = box.look};
    e.u.look.reorged = true;
    l1_outbox_step(&box, &e, &did);
    cr_assert(did.count == 1 && did.list[0].kind == L1_DO_FIND);
}

/* A block a second, with nonce 7 still open. */
static void blobs_cost(uint64_t second, uint64_t gwei, uint64_t spread_gwei)
{
    struct l1_outbox_event e = {.kind = L1_EV_LOOK, .now_ms = second * 1000, .u.look = box.look};
    e.u.look.block = 10 + second;
    e.u.look.blob_fee = gwei * GWEI;
    e.u.look.blob_spread = spread_gwei * GWEI;
    l1_outbox_step(&box, &e, &did);
}

Test(l1_outbox, pooled_blobs_that_are_priced_out_are_replaced_by_an_empty_one)
{
    static const struct {
        uint64_t price, spread;
        uint32_t factor;
        bool proof_waits, cancels;
        uint64_t offer;
    } CASES[] = {
        {150, 0, 32, true, false, 200},    /* a raise will do */
        {500, 0, 32, true, true, 1000},    /* for the proof */
        {500, 0, 32, false, false, 200},   /* nothing waits */
        {500, 499, 32, true, false, 200},  /* one endpoint of two says so */
        {7000, 6700, 32, true, true, 600}, /* ... or exaggerates */
        {5000, 0, 32, true, true, 6400},   /* the limit of a cancellation */
        {7000, 0, 32, true, true, 0},      /* beyond it, for a pool that drops the blobs */
        {500, 0, 1, true, true, 0},        /* the operator's hard limit */
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        blobs_signed();
        box.config.cancel_factor = CASES[i].factor;
        box.config.blobs_only = true;
        answer(1000, L1_EV_SENT, 7, true);
        if (CASES[i].proof_waits)
            add(2, 0);
        blobs_cost(10, CASES[i].price, CASES[i].spread);
        cr_assert_eq(did.count, 0, "case %zu: before its time", i);
        blobs_cost(11, CASES[i].price, CASES[i].spread);
        const struct l1_outbox_action *a = &did.list[0];
        cr_assert(a->kind == L1_DO_KEEP && a->cancels == CASES[i].cancels &&
                      a->fees.blob == CASES[i].offer * GWEI,
                  "case %zu", i);
        cr_assert(a->fees.blob == 0 || (a->fees.cap >= 42 * GWEI && a->fees.tip >= 2 * GWEI));
    }
}

Test(l1_outbox, blobs_that_are_priced_out_make_way_for_their_own_calldata)
{
    blobs_signed();
    answer(1000, L1_EV_SENT, 7, true);
    blobs_cost(10, 500, 0);
    blobs_cost(11, 500, 0);
    cr_assert(did.count > 0 && did.list[0].cancels && did.list[0].fees.blob == 1000 * GWEI);
}

Test(l1_outbox, an_empty_blob_follows_the_price_down_to_what_the_account_can_pay)
{
    blobs_signed();
    answer(1000, L1_EV_SENT, 7, true);
    add(2, 0);
    blobs_cost(11, 1700, 0);
    const struct l1_fees *fees = &did.list[0].fees;
    cr_assert(fees->blob == 6400 * GWEI && fees->cap == 200 * GWEI && fees->tip == 8 * GWEI,
              "there will be no raise");
    for (uint64_t price = 1600, second = 12; price >= 16; price /= 10, second++) {
        blobs_cost(second, price, 0);
        reject(second * 1000, L1_TX_FUNDS, 0);
        estimated(21000);
        cr_assert(did.count == 2 && fees->blob / GWEI == price * 9 / 8 && fees->cap == 42 * GWEI);
    }
}

/* The fees after the account could not pay for a cancellation at that price of blob gas. */
static struct l1_fees cheapened_at(uint64_t price)
{
    blobs_cost(22, price, 0);
    blobs_cost(23, price, 0); /* a look signs one variant */
    reject(23000, L1_TX_FUNDS, 0);
    estimated(21000);
    cr_assert(did.count == 2 && did.list[0].cancels);
    return did.list[0].fees;
}

Test(l1_outbox, an_empty_blob_is_lowered_to_the_least_replacement)
{
    blobs_signed();
    answer(1000, L1_EV_SENT, 7, true);
    blobs_cost(11, 150, 0); /* raises the call to the limit */
    answer(11000, L1_EV_SENT, 7, true);
    cr_assert_eq(cheapened_at(300).blob, 400 * GWEI);
}

Test(l1_outbox, a_lowered_blob_that_cannot_be_raised_offers_enough_for_gas)
{
    blobs_signed();
    answer(1000, L1_EV_SENT, 7, true);
    const struct l1_fees fees = cheapened_at(3000);
    cr_assert(fees.blob / GWEI == 3375 && fees.cap >= 200 * GWEI && fees.tip >= 8 * GWEI);
}

Test(l1_outbox, a_dependents_stored_cancellation_is_sent_before_the_blobs_are_cancelled)
{
    blobs_signed();
    add(2, 0);
    cr_assert(l1_outbox_restore(&box, 8, 2, 2, &(struct l1_fees){30 * GWEI, GWEI, 0}, 21000, true));
    look(2000, 11, 7, 7, 10 * GWEI);
    cr_assert(did.count == 2 && did.list[1].kind == L1_DO_SEND && did.list[1].nonce == 8);
    reserved(2000);
    cr_assert_eq(did.count, 0);
    look(2000, 11, 7, 7, 10 * GWEI);
    cr_assert(cancels() && did.list[0].nonce == 7);
}

/* As a file of release 0.3 may have it. */
Test(l1_outbox, a_stored_plain_cancellation_of_pooled_blobs_gets_a_blob)
{
    blobs_signed();
    cr_assert(l1_outbox_restore(&box, 7, 1, 2, &(struct l1_fees){90 * GWEI, 4 * GWEI, 8 * GWEI},
                                99000, false));
    cr_assert(l1_outbox_restore(&box, 7, 1, 3, &(struct l1_fees){21 * GWEI, GWEI, 0}, 21000, true));
    reserved(2000);
    const struct l1_fees *fees = &did.list[0].fees;
    cr_assert(did.count == 2 && did.list[0].cancels && did.list[0].variant == 3);
    cr_assert(fees->cap == 180 * GWEI && fees->tip == 8 * GWEI && fees->blob == 16 * GWEI);
}
