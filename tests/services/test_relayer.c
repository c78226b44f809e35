/* `tandem relay` under loads that real nodes would take hours to make.  Times are virtual. */
#include <criterion/criterion.h>
#include <string.h>

#include "services/relayer/relayer_internal.h"
#include "tests/services/relayer_world.h"

#define HOUR UINT64_C(3600)
#define MANY (RELAYER_ITEMS_MAX + 500u)
/* A relay that is under way, the transfer's own, and some rounds. */
#define PROMPTLY (2u * WORLD_RELAY_S + 300u)
#define SEND(count, from, to, ...)                                                                 \
    world_send(count, (struct world_transfer){.source = (from), .destination = (to), __VA_ARGS__})

TestSuite(relayer, .init = world_init, .fini = world_reset);

static int relay(uint64_t seconds, const char *flag, const char *value)
{
    const int code = world_relay(seconds, flag, value);
    cr_expect_eq(world.wasted, 0, "transactions that were paid for and did nothing");
    return code;
}

static void run(uint64_t seconds)
{
    cr_assert_eq(relay(seconds, NULL, NULL), 0, "%s", world.log);
}

static bool logged(const char *text)
{
    return strstr(world.log, text) != NULL;
}

static void mend_all(void)
{
    for (uint32_t i = 0; i < world.count; i++)
        world.transfers[i].behaviour = WORLD_ACCEPTS;
}

/* ---- routes and options */

Test(relayer, a_route_of_forty_batches_takes_three_relays)
{
    for (uint32_t batch = 0; batch < 40; batch++) {
        SEND(2, 1, 2, .token = 0);
        world_finalize(1);
    }
    cr_assert_eq(relay(HOUR, "--once", NULL), 0);
    cr_expect_eq(world_delivered(), 80);
    cr_expect_eq(world.relays, 3);
    cr_expect_eq(world.roots_most, 16);
    cr_expect_lt(world.now_s, 2u * WORLD_RELAY_S, "they go out together");
}

static void settle_a_transfer_every_ten_minutes(void)
{
    if (world.now_s / 600u >= world.count && world.count < 20) {
        SEND(1, 1, 2, .token = 0);
        world_finalize(1);
    }
}

Test(relayer, gather_lets_the_batches_of_its_duration_share_a_relay)
{
    world.each_round = settle_a_transfer_every_ten_minutes;
    cr_assert_eq(relay(6u * HOUR, "--gather", "95m"), 0);
    cr_expect(world_delivered() == 20 && world.relays == 2 && world.roots_most == 10);
    cr_expect_lt(world.transfers[0].finished_s, UINT64_C(95) * 60u + PROMPTLY);
}

Test(relayer, gather_does_not_hold_a_full_relay)
{
    world.each_round = settle_a_transfer_every_ten_minutes;
    cr_assert_eq(relay(6u * HOUR, "--gather", "1d"), 0);
    cr_expect(world_delivered() == 16 && world.relays == 1);
}

Test(relayer, gather_does_not_hold_a_transfer_past_its_deadline)
{
    const struct world_transfer *patient = SEND(1, 1, 3, .token = 0),
                                *urgent = SEND(1, 1, 2, .valid_s = 3u * HOUR);
    world_finalize(1);
    cr_assert_eq(relay(4u * HOUR, "--gather", "1d"), 0);
    cr_expect(urgent->outcome == WORLD_DELIVERED && urgent->finished_s > HOUR);
    cr_expect_eq(patient->outcome, WORLD_OPEN);
    cr_expect_eq(relay(HOUR, "--gather", "25h"), NODE_EXIT_USAGE);
    cr_expect_eq(relay(HOUR, "--gather=1h", "--once"), NODE_EXIT_USAGE);
}

Test(relayer, tokens_limits_what_it_pays_for_and_a_wider_list_finds_the_rest)
{
    const struct world_transfer *other = SEND(1, 1, 2, .token = 6);
    SEND(1, 1, 2, .token = 5);
    SEND(1, 1, 2, .token = 0);
    world_finalize(1);
    cr_assert_eq(relay(HOUR, "--tokens", "0x0000000000000000000000000000000000000005"), 0);
    cr_expect_eq(world.transactions, 2);
    cr_assert_eq(relay(HOUR, "--tokens", "ether,0x0000000000000000000000000000000000000005"), 0);
    cr_expect(world.transactions == 4 && world_delivered() == 2 && other->outcome == WORLD_OPEN);
    run(HOUR);
    cr_expect_eq(other->outcome, WORLD_DELIVERED);
}

Test(relayer, max_gas_limits_deliveries_but_not_returns)
{
    const struct world_transfer *fits = SEND(1, 1, 2, .gas = 500000),
                                *dear = SEND(1, 1, 2, .gas = 500001),
                                *expiring = SEND(1, 1, 2, .gas = 500001, .valid_s = HOUR / 2u);
    world_finalize(1);
    cr_assert_eq(relay(HOUR, "--max-gas", "500000"), 0);
    cr_expect(fits->outcome == WORLD_DELIVERED && dear->outcome == WORLD_OPEN);
    cr_expect_eq(world.delivery_gas_max, 500000);
    cr_expect(expiring->outcome == WORLD_RETURNED && expiring->finished_s < HOUR / 2u + 60u);
    cr_expect(logged("T4051") && logged("raise --max-gas"), "%s", world.log);
    run(60);
    cr_expect_eq(dear->outcome, WORLD_DELIVERED);
}

Test(relayer, bad_options_are_refused)
{
    static const char *const CASES[][2] = {{"--max-gas", "299999"}, {"--max-gas", "16777217"},
                                           {"--max-gas", "1e6"},    {"--tokens", "ether,x"},
                                           {"--tokens", "USDC"},    {"--tokens", "0x05"}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        cr_expect_eq(relay(1, CASES[i][0], CASES[i][1]), NODE_EXIT_USAGE, "%s", CASES[i][1]);
        cr_expect(logged(CASES[i][0]), "%s", world.log);
    }
}

static void send_dust_every_half_hour(void)
{
    if (world.now_s / 1800u >= world.count) {
        SEND(1, 1, 2, .token = 0);
        world_finalize(1);
    }
}

Test(relayer, strangers_cost_it_a_budget_at_once_and_then_one_in_a_day)
{
    world.l1_fee_gwei = 250000000; /* half of the default */
    world.each_round = send_dust_every_half_hour;
    run(14u * HOUR);
    cr_expect_eq(world.relays, 5, "three use it up, and after twelve hours two carry the rest");
    cr_expect(logged("--daily-budget"), "%s", world.log);
    cr_assert_eq(relay(2u * HOUR, "--daily-budget", "100ether"), 0);
    cr_expect_geq(world_delivered(), 28);
}

Test(relayer, a_node_from_a_snapshot_makes_it_skip_no_transfer)
{
    for (uint32_t batch = 0; batch < 2; batch++) {
        SEND(1, 1, 2, .token = 0);
        world_finalize(1);
    }
    world.oldest_batch = 1;
    cr_expect_eq(relay(HOUR, "--once", NULL), NODE_EXIT_CHECK_FAILED);
    cr_expect(logged("before batch 1"), "%s", world.log);
    world.oldest_batch = 0;
    run(HOUR);
    cr_expect_eq(world_delivered(), 2);
}

/* ---- eras */

static void begin_an_era_after_an_hour(void)
{
    if (world.now_s > HOUR && world.node_era[2] == 0) {
        cr_assert_eq(world_delivered(), 2);
        world_begin_era(2);
    }
}

Test(relayer, deliveries_that_an_era_drops_are_made_again_without_another_relay)
{
    SEND(1, 1, 2, .token = 0);
    SEND(1, 1, 3, .token = 0);
    world_finalize(1);
    world.each_round = begin_an_era_after_an_hour;
    run(2u * HOUR);
    cr_expect(world_delivered() == 2 && world.transactions == 5);
    world_begin_era(2); /* while it does not run */
    run(HOUR);
    cr_expect(world_delivered() == 2 && world.transactions == 6 && world.relays == 2);
    run(60);
    cr_expect_gt(world.first_batch, 0, "the era has a cursor");
}

static void fall_back_an_era(void)
{
    world.node_era[2] = 0;
}

Test(relayer, a_node_in_another_era_is_reported)
{
    SEND(1, 1, 2, .token = 0);
    world_finalize(1);
    run(HOUR);
    world.node_era[2] = 1;
    run(60);
    cr_expect(logged("which L1 has not begun") && world.first_batch > 0, "%s", world.log);
    world_begin_era(2);
    world.each_round = fall_back_an_era;
    run(HOUR);
    cr_expect(logged("has gone back to era 0") && world_delivered() == 0, "%s", world.log);
}

/* ---- more transfers than it holds in memory */

Test(relayer, a_backlog_is_delivered_whole)
{
    SEND(MANY, 1, 2, .token = 0);
    world_finalize(1);
    cr_assert_eq(relay(9u * HOUR, "--once", NULL), 0);
    cr_expect_eq(world_delivered(), MANY);
    cr_expect_leq(world.relays, 3);
}

Test(relayer, a_restart_begins_at_the_first_unfinished_batch)
{
    for (uint32_t batch = 0; batch < 5; batch++) {
        SEND(1, 1, 2, .behaviour = batch == 3 ? WORLD_REVERTS : WORLD_ACCEPTS);
        world_finalize(1);
    }
    run(HOUR);
    mend_all();
    run(60);
    cr_expect(world.first_batch == 3 && world_delivered() == 5);
    run(60);
    cr_expect_eq(world.first_batch, UINT64_MAX, "nothing is left to list");
}

Test(relayer, failing_transfers_make_room_and_a_restart_finds_them_again)
{
    world_finalize(1);
    SEND(MANY, 1, 2, .behaviour = WORLD_REVERTS);
    world_finalize(1);
    const struct world_transfer *behind = SEND(1, 1, 2, .token = 0);
    world_finalize(1);
    run(PROMPTLY);
    cr_expect_eq(behind->outcome, WORLD_DELIVERED);
    cr_expect(logged("too many of its transfers are stuck"));
    run(1);
    cr_expect_eq(world.first_batch, 1);
}

static void mend_after_the_first_tries(void)
{
    if (world.now_s > WORLD_RELAY_S + 60u) {
        mend_all();
        world.each_round = NULL;
    }
}

Test(relayer, dropped_transfers_are_delivered_once_they_can_be)
{
    SEND(MANY, 1, 2, .behaviour = WORLD_REVERTS);
    world_finalize(1);
    world.each_round = mend_after_the_first_tries;
    run(2u * HOUR);
    cr_expect_eq(world_delivered(), MANY);
    cr_expect_gt(world.transfers[0].finished_s, HOUR, "it has waited for the hourly scan");
    cr_expect(logged("the relayer continues"));
}

static void send_every_half_hour(void)
{
    static uint64_t sent;
    if (world.now_s / (HOUR / 2u) >= sent && sent < 6) {
        sent++;
        SEND(1, 1, 2, .valid_s = 100u * HOUR);
        world_finalize(1);
    }
}

Test(relayer, transfers_that_l1_refuses_delay_no_other)
{
    for (uint32_t i = 0; i < 3; i++) {
        SEND(RELAYER_ITEMS_MAX, 1, 3, .token = 9, .behaviour = WORLD_UNBACKED);
        world_finalize(1);
    }
    world.each_round = send_every_half_hour;
    run(3u * HOUR + PROMPTLY);
    cr_assert_eq(world_delivered(), 6);
    for (const struct world_transfer *t = world.transfers + world.count - 6; t->source != 0; t++)
        cr_expect_lt(t->finished_s - (t->deadline - t->valid_s), PROMPTLY);
}

/* ---- one holds up no other */

Test(relayer, a_recipient_whose_estimate_fails_delays_no_other)
{
    SEND(300, 1, 2, .behaviour = WORLD_EXHAUSTS);
    const struct world_transfer *expiring =
        SEND(1, 1, 2, .behaviour = WORLD_HANGS, .valid_s = HOUR / 2u);
    const struct world_transfer *behind = SEND(1, 1, 2, .token = 0);
    world_finalize(1);
    run(HOUR);
    cr_expect(behind->outcome == WORLD_DELIVERED && behind->finished_s < WORLD_RELAY_S + 120u);
    cr_expect_eq(expiring->outcome, WORLD_RETURNED);
    cr_expect(logged("T4051") && logged("out of native resources"));
}

Test(relayer, a_chain_with_many_tokens_takes_turns_with_the_others)
{
    for (uint32_t token = 1; token < 400; token++)
        SEND(1, 1, 2, .token = token);
    const struct world_transfer *others[] = {SEND(1, 3, 2, .token = 1), SEND(1, 1, 3, .token = 1),
                                             SEND(1, 1, 2, .token = 0)};
    world_finalize(1);
    world_finalize(3);
    run(PROMPTLY + WORLD_RELAY_S); /* all of its tokens take 25 times as long as one relay */
    for (size_t i = 0; i < 3; i++)
        cr_expect_eq(others[i]->outcome, WORLD_DELIVERED, "%zu", i);
}

Test(relayer, once_does_the_other_work_before_it_reports_trouble)
{
    SEND(MANY, 1, 2, .token = 9, .behaviour = WORLD_UNBACKED);
    const struct world_transfer *behind = SEND(1, 1, 2, .token = 0);
    world_finalize(1);
    world.silent[3] = true;
    cr_expect_neq(relay(9u * HOUR, "--once", NULL), 0);
    cr_expect_eq(behind->outcome, WORLD_DELIVERED);
    cr_expect_lt(world.now_s, PROMPTLY);
}

static void silence_chain_3(void)
{
    world.silent[3] = true;
}

Test(relayer, once_ends_when_a_chain_stops_answering)
{
    const struct world_transfer *other = SEND(1, 1, 2, .token = 0);
    SEND(1, 1, 3, .token = 0);
    world_finalize(1);
    world.each_round = silence_chain_3;
    cr_expect_eq(relay(9u * HOUR, "--once", NULL), NODE_EXIT_UNAVAILABLE);
    cr_expect(other->outcome == WORLD_DELIVERED && world.now_s < PROMPTLY);
}

Test(relayer, a_chain_that_consumes_no_requests_is_reported)
{
    SEND(1, 1, 2, .token = 0);
    world_finalize(1);
    world.halted[2] = true;
    cr_expect_eq(relay(9u * HOUR, "--once", NULL), NODE_EXIT_CHECK_FAILED);
    cr_expect(logged("T4050") && logged("has not consumed request 0"), "%s", world.log);
    world.halted[2] = false;
    run(60);
    cr_expect(world_delivered() == 1 && world.relays == 1);
}

Test(relayer, a_node_that_denies_what_was_requested_costs_few_fees)
{
    SEND(2, 1, 2, .token = 0);
    const struct world_transfer *other = SEND(1, 1, 3, .token = 0);
    world_finalize(1);
    world.denies[2] = true;
    cr_assert_eq(world_relay(8u * HOUR, NULL, NULL), 0);
    cr_expect(logged("T4050") && logged("shows no effect"), "%s", world.log);
    cr_expect_eq(other->outcome, WORLD_DELIVERED);
    cr_expect(world.relays > 3 && world.relays <= 7, "%u relays", world.relays);
    cr_expect(world.announcements > 4 && world.announcements <= 12, "%u announcements",
              world.announcements);
}

Test(relayer, an_endpoint_that_answers_with_an_old_head_is_reported)
{
    run(HOUR);
    cr_expect_not(logged("no new block"), "%s", world.log);
    world.frozen = true;
    run(HOUR);
    cr_expect(logged("T4050") && logged("no new block for ten minutes"), "%s", world.log);
}
