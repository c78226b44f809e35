/* The filler's decisions, its file of offers, and its store.  tests/testnet/filler.py runs the
 * daemon.
 */
#define _XOPEN_SOURCE 700
#include <criterion/criterion.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "common/exit_codes.h"
#include "services/filler/offers.h"
#include "services/filler/store.h"

#define NOW UINT64_C(1800000000)
#define DAY UINT64_C(86400)
#define WEI(n) ((struct td_wei){{n}})

enum { L1 = 1, SOURCE = 7, DESTINATION = 8 };

static const struct td_addr ME = {{0x01}}, OTHER = {{0x02}}, TOKEN = {{0x03}};
static const struct filler_network NETWORK = {L1, .l2_bridge = {{0xb2}}, .advance = {{0xad}}};
static const struct filler_offer OFFER = {SOURCE, DESTINATION, .flat_fee = {{10}},
                                          .limit = {{1000}}, .rate_ppm = 500};
static const struct abi_order ORDER = {.source = SOURCE,
                                       .destination = DESTINATION,
                                       .sender = {{0x5e}},
                                       .amount = {{400}},
                                       .recipient = {{0x7e}},
                                       .fee = {{11}},
                                       .fill_by = NOW + 600u,
                                       .salt = {{9}}};

/* ---- logs */

struct message {
    uint8_t data[512];
    size_t len; /* of the payload, which begins at data + 64 */
};

static struct message transfer_of(const struct abi_order *order, const struct td_addr *to)
{
    struct message m = {.len = 0};
    struct td_writer w;
    td_writer_init(&w, m.data + 64, sizeof m.data - 64u);
    td_put_u8(&w, 4);
    td_put_u64(&w, order->destination);
    td_put_addr(&w, &order->token);
    td_wei_encode(td_put_space(&w, TD_WEI_BYTES), &order->amount);
    td_wei_encode(td_put_space(&w, TD_WEI_BYTES), &WEI(12345));
    td_put_addr(&w, &order->sender);
    td_put_addr(&w, to);
    td_put_u64(&w, NOW + 365u * DAY);
    node_order_message(td_put_space(&w, NODE_ORDER_MESSAGE_BYTES), order);
    m.len = w.len;
    return m;
}

static struct message publication_of(const struct abi_order *order)
{
    struct message m = {.len = NODE_ORDER_BYTES};
    struct td_writer w;
    td_writer_init(&w, m.data + 64, sizeof m.data - 64u);
    abi_order_encode(&w, *order);
    return m;
}

static struct filler_candidate found;

static bool is_order(struct message m, const struct td_addr *sender)
{
    struct l1_log log = {.contract = FILLER_MESSENGER,
                         .topic_count = 3,
                         .topics[1] = l1_abi_word_of_addr(sender),
                         .data = td_bytes_of(m.data, sizeof m.data)};
    td_wei_encode(m.data, &WEI(32));
    td_wei_encode(m.data + 32, &WEI(m.len));
    return filler_candidate_of_log(&found, &NETWORK, SOURCE, &log);
}

Test(filler, a_transfer_is_an_order_only_from_the_l2_bridge_to_advance)
{
    const struct td_hash id = node_order_id(&ORDER);
    struct message m = transfer_of(&ORDER, &NETWORK.advance);
    struct abi_order to_l1 = ORDER;
    to_l1.destination = L1;
    cr_assert(is_order(m, &NETWORK.l2_bridge));
    cr_expect(td_hash_eq(&found.id, &id) && found.deadline_s == NOW + 365u * DAY);
    cr_expect_not(is_order(m, &OTHER));
    cr_expect_not(is_order(m, &NETWORK.advance));
    cr_expect_not(is_order(transfer_of(&ORDER, &OTHER), &NETWORK.l2_bridge));
    cr_expect_not(is_order(transfer_of(&to_l1, &NETWORK.advance), &NETWORK.l2_bridge));
    m.len++;
    cr_expect_not(is_order(m, &NETWORK.l2_bridge), "a byte too many");
    m.len -= 2u;
    cr_expect_not(is_order(m, &NETWORK.l2_bridge), "a byte too few");
}

Test(filler, a_withdrawal_is_an_order_only_from_advance_on_its_source)
{
    struct abi_order order = ORDER;
    cr_expect_not(is_order(publication_of(&order), &NETWORK.advance), "it goes to a chain");
    order.destination = L1;
    struct message m = publication_of(&order);
    cr_expect(is_order(m, &NETWORK.advance) && found.deadline_s == UINT64_MAX);
    cr_expect_not(is_order(m, &OTHER));
    cr_expect_not(is_order(m, &NETWORK.l2_bridge));
    m.data[64u + 2u * 32u] = 1;
    cr_expect_not(is_order(m, &NETWORK.advance), "the sender's word has a second encoding");
    order.source = DESTINATION;
    cr_expect_not(is_order(publication_of(&order), &NETWORK.advance), "it names another source");
}

/* ---- terms */

static enum filler_verdict with_fee(struct td_wei amount, struct td_wei fee)
{
    struct filler_candidate c = {.order = ORDER, .deadline_s = UINT64_MAX};
    c.order.amount = amount;
    c.order.fee = fee;
    return filler_check_terms(&c, &OFFER, false, NOW);
}

Test(filler, the_least_fee_is_rounded_up_at_any_amount)
{
    const struct td_wei most = {{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX}};
    struct td_wei fee = most;
    cr_expect_eq(with_fee(WEI(2000), WEI(11)), FILLER_ACCEPTED);
    cr_expect_eq(with_fee(WEI(2000), WEI(10)), FILLER_LOW_FEE);
    cr_expect_eq(with_fee(WEI(2001), WEI(11)), FILLER_LOW_FEE);
    cr_expect_eq(with_fee(WEI(11), WEI(11)), FILLER_BAD_FEE);
    cr_assert_neq(td_wei_div_u32(&fee, 2000), 0);
    cr_assert_eq(td_wei_add(&fee, &fee, &WEI(10)), TD_OK);
    cr_expect_eq(with_fee(most, fee), FILLER_LOW_FEE);
    cr_assert_eq(td_wei_add(&fee, &fee, &WEI(1)), TD_OK);
    cr_expect_eq(with_fee(most, fee), FILLER_ACCEPTED);
}

Test(filler, deadline_and_fill_by_count_from_the_time_of_the_fill)
{
    const struct filler_candidate c = {.order = ORDER, .deadline_s = NOW + 360u * DAY};
    const struct filler_candidate withdrawal = {.order = ORDER, .deadline_s = UINT64_MAX};
    const struct filler_candidate returned = {.order = ORDER, .deadline_s = 0};
    cr_expect_eq(filler_check_terms(&c, &OFFER, false, NOW), FILLER_ACCEPTED);
    cr_expect_eq(filler_check_terms(&c, &OFFER, false, NOW + 1u), FILLER_SHORT_DEADLINE);
    cr_expect_eq(filler_check_terms(&returned, &OFFER, false, NOW), FILLER_SHORT_DEADLINE);
    cr_expect_eq(filler_check_terms(&withdrawal, &OFFER, false, NOW + 590u), FILLER_ACCEPTED);
    cr_expect_eq(filler_check_terms(&withdrawal, &OFFER, false, NOW + 591u), FILLER_LATE);
    cr_expect_eq(filler_check_terms(&withdrawal, &OFFER, true, NOW + 541u), FILLER_LATE);
    cr_expect_eq(filler_check_terms(&withdrawal, &OFFER, true, NOW + 601u), FILLER_LATE);
    cr_expect_eq(filler_check_terms(&withdrawal, &OFFER, false, NOW - 3060u), FILLER_ACCEPTED);
    cr_expect_eq(filler_check_terms(&withdrawal, &OFFER, false, NOW - 3061u), FILLER_TOO_FAR);
}

#define AT(on_l1, price) (&(struct filler_prices){on_l1, price, 22200})
#define REPRICED(price) (&(struct filler_prices){true, price, 103000})

Test(filler, an_order_of_ether_pays_for_its_gas_and_the_quoted_fee_suffices)
{
    struct abi_order order = ORDER;
    struct filler_offer tokens = OFFER;
    order.fee = WEI(2000000);
    cr_expect_eq(filler_check_gas(&order, 100000, AT(false, 20)), FILLER_ACCEPTED);
    cr_expect_eq(filler_check_gas(&order, 100001, AT(false, 20)), FILLER_GAS_COST);
    cr_expect_eq(filler_check_gas(&order, 100000, AT(true, 20)), FILLER_GAS_COST,
                 "it is collected too");
    order.fee = filler_quoted_fee(&OFFER, AT(true, 100));
    cr_expect_eq(filler_check_gas(&order, 120000, AT(true, 125)), FILLER_ACCEPTED);
    cr_expect_eq(filler_check_gas(&order, 184000, AT(true, 125)), FILLER_GAS_COST);
    cr_expect_eq(filler_check_gas(&order, 120000, REPRICED(125)), FILLER_GAS_COST);
    order.fee = filler_quoted_fee(&OFFER, REPRICED(100));
    cr_expect_eq(filler_check_gas(&order, 330000, REPRICED(125)), FILLER_ACCEPTED);
    cr_expect_eq(l1_abi_u64(filler_quoted_fee(&OFFER, AT(true, 0))), 10);
    order.token = tokens.token = TOKEN;
    cr_expect_eq(filler_check_gas(&order, 10000000, AT(true, 125)), FILLER_ACCEPTED);
    cr_expect_eq(l1_abi_u64(filler_quoted_fee(&tokens, AT(true, 100))), 10);
    cr_expect(filler_gas_max(AT(true, 1)) == 200000 && filler_gas_max(REPRICED(1)) == 440000);
}

/* ---- limits */

Test(filler, a_limit_counts_the_unreleased_fills_of_its_own_offer)
{
    const struct filler_funds rich = {.ether = {{100000}}};
    struct filler_fill fills[5] = {{.order = ORDER},
                                   {.order = ORDER, .sending = true},
                                   {.order = ORDER, .released = true},
                                   {.order = ORDER},
                                   {.order = ORDER}};
    fills[3].order.source = 9;
    fills[4].order.token = TOKEN;
    struct filler_room room = filler_room_of(&OFFER, &rich, fills, 5);
    cr_expect(l1_abi_u64(room.unrepaid) == 800 && l1_abi_u64(room.available) == 200);
    cr_expect_eq(filler_check_amount(&room, &WEI(200)), FILLER_ACCEPTED);
    cr_expect_eq(filler_check_amount(&room, &WEI(201)), FILLER_OVER_LIMIT);
    /* As after the operator has lowered the limit, and with a sum that overflows. */
    memset(&fills[0].order.amount, 0xff, sizeof(struct td_wei));
    room = filler_room_of(&OFFER, &rich, fills, 5);
    cr_expect_eq(filler_check_amount(&room, &WEI(1)), FILLER_OVER_LIMIT);
}

Test(filler, funds_exclude_gas_and_the_payments_of_any_offer_that_are_under_way)
{
    struct filler_funds funds = {.token = {{700}}, .ether = {{500}}, .gas_reserve = {{30}}};
    struct filler_offer tokens = OFFER;
    struct filler_fill fills[2] = {{.order = ORDER, .sending = true},
                                   {.order = ORDER, .sending = true}};
    fills[0].order.source = fills[1].order.source = 9;
    fills[1].order.token = tokens.token = TOKEN;
    const struct filler_room room = filler_room_of(&OFFER, &funds, fills, 2);
    cr_expect_eq(filler_check_amount(&room, &WEI(70)), FILLER_ACCEPTED);
    cr_expect_eq(filler_check_amount(&room, &WEI(71)), FILLER_NO_FUNDS);
    cr_expect_eq(l1_abi_u64(filler_room_of(&tokens, &funds, fills, 2).available), 300);
    funds.gas_reserve = WEI(100);
    cr_expect_eq(l1_abi_u64(filler_room_of(&tokens, &funds, fills, 2).available), 0);
}

Test(filler, failures_are_charged_for_a_day_to_the_budget_of_their_kind)
{
    static struct filler_fill fills[256];
    fills[0] = (struct filler_fill){.failed_s = NOW, .failure_gwei = 5000};
    cr_expect_eq(filler_failure_charge(fills, 2, false, 10000, NOW + DAY - 1u), 5000);
    cr_expect_eq(filler_failure_charge(fills, 2, false, 10000, NOW + DAY), 0);
    cr_expect_eq(filler_failure_charge(fills, 2, false, 10000, NOW - DAY), 5000,
                 "a clock went back");
    cr_expect_eq(filler_failure_charge(fills, 2, true, 10000, NOW), 0);
    for (size_t i = 0; i < 256; i++)
        fills[i] = (struct filler_fill){.to_contract = true, .failed_s = NOW, .failure_gwei = 1};
    cr_expect_geq(filler_failure_charge(fills, 256, true, 10000, NOW), 10000);
    cr_expect_eq(filler_failure_charge(fills, 256, false, 10000, NOW), 0);
}

/* ---- repayment */

static enum filler_fate fate(struct td_addr payee, bool settled, uint64_t failed_s, uint64_t time_s)
{
    const struct filler_fill fill = {.order = ORDER, .failed_s = failed_s};
    return filler_fate_of(&fill, &ME, &(struct abi_advance_orders_result){payee, settled}, time_s);
}

Test(filler, a_fill_ends_only_when_it_is_repaid_or_impossible)
{
    const struct td_addr nobody = {{0}};
    cr_expect_eq(fate(ME, false, 0, NOW + 400u * DAY), FILLER_OWED, "the source dropped its block");
    cr_expect_eq(fate(ME, false, NOW, NOW), FILLER_OWED, "it reverted, and passed after a reorg");
    cr_expect_eq(fate(nobody, true, 0, NOW), FILLER_SETTLED);
    cr_expect_eq(fate(nobody, false, 0, ORDER.fill_by), FILLER_PENDING,
                 "its own block was dropped");
    cr_expect_eq(fate(nobody, false, 0, ORDER.fill_by + 1u), FILLER_VOID);
    cr_expect_eq(fate(nobody, false, NOW, NOW), FILLER_VOID, "it reverted");
    cr_expect_eq(fate(OTHER, false, 0, NOW), FILLER_VOID, "another filler was first");
}

Test(filler, a_withdrawal_is_collected_when_it_is_claimed_and_has_left_its_escrow)
{
    cr_expect_not(filler_is_collected(&ORDER, false, &WEI(0)));
    cr_expect_not(filler_is_collected(&ORDER, true, &ORDER.amount), "a stranger has claimed it");
    cr_expect(filler_is_collected(&ORDER, true, &WEI(1)), "dust does not keep it open");
}

/* ---- reasons to stop */

#define STOP(...)                                                                                  \
    filler_stop_of(                                                                                \
        &(struct filler_standing){.known = true, .read_ms = 5000, .time_s = NOW, __VA_ARGS__},     \
        6000)

Test(filler, each_reason_stops_it)
{
    const struct filler_standing well = {.known = true, .read_ms = 5000, .time_s = NOW};
    cr_expect_eq(STOP(.fault = true), FILLER_FAULT);
    cr_expect_eq(STOP(.payouts_frozen = true), FILLER_PAYOUTS_FROZEN);
    cr_expect_eq(STOP(.frozen = true), FILLER_FROZEN);
    cr_expect_eq(STOP(.closed = true), FILLER_CLOSED);
    cr_expect_eq(STOP(.halted = true), FILLER_HALTED);
    cr_expect_eq(STOP(.unbacked = true), FILLER_UNBACKED);
    cr_expect_eq(STOP(.old_era = true), FILLER_OLD_ERA);
    cr_expect_eq(STOP(.vacant = true), FILLER_VACANT);
    cr_expect_eq(STOP(.operation_s = NOW - DAY), FILLER_OPERATION);
    cr_expect_eq(STOP(.operation_s = NOW + DAY), FILLER_OPERATION);
    cr_expect_eq(STOP(.operation_s = NOW + DAY + 1u), FILLER_RUNS);
    cr_expect_eq(STOP(.operation_s = UINT64_MAX), FILLER_RUNS);
    cr_expect_eq(STOP(.unproven_s = NOW - DAY / 2u), FILLER_UNPROVEN);
    cr_expect_eq(STOP(.request_s = NOW - DAY), FILLER_REQUEST_WAITS);
    cr_expect_eq(STOP(.unproven_s = NOW - DAY / 2u + 1u, .request_s = NOW - DAY + 1u), FILLER_RUNS);
    cr_expect_eq(STOP(.unproven_s = NOW + 5u), FILLER_RUNS, "the block is newer than L1's");
    cr_expect_eq(filler_stop_of(&well, 65000), FILLER_RUNS);
    cr_expect_eq(filler_stop_of(&well, 65001), FILLER_UNREAD);
    cr_expect_eq(filler_stop_of(&(struct filler_standing){.known = false}, 0), FILLER_UNREAD);
}

/* ---- files */

static char home[] = "/tmp/tandem-filler-XXXXXX", said[1024];
static struct node_cli cli;
static struct filler_offers offers;
static FILE *err;

static void make_home(void)
{
    static const struct node_cli_spec SPEC = {.command = "fill", .usage = ""};
    cr_assert(mkdtemp(home) != NULL && (err = fmemopen(said, sizeof said, "w")) != NULL);
    cr_assert_eq(setvbuf(err, NULL, _IONBF, 0), 0);
    cr_assert_eq(node_cli_parse(&cli, &SPEC, err, err, 3, (char *[]){"fill", "--home", home}), 0);
}

static int remove_one(const char *path, const struct stat *s, int kind, struct FTW *at)
{
    (void)s, (void)kind, (void)at;
    return remove(path);
}

static void remove_home(void)
{
    fclose(err);
    cr_assert_eq(nftw(home, remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

TestSuite(filler_files, .init = make_home, .fini = remove_home);

static int load(const char *text)
{
    char path[NODE_PATH_BYTES];
    const struct td_bytes content = td_bytes_of_text(text);
    node_cli_home_path(path, &cli, "offers.toml");
    cr_assert_eq(td_file_replace(path, 0600, &content, 1), 0);
    cr_assert_eq(fseek(err, 0, SEEK_SET), 0);
    memset(said, 0, sizeof said);
    return filler_offers_load(&offers, &cli, err, NULL);
}

#define ROUTE(to) "[[offer]]\nsource = 7\ndestination = " to "\n"
#define ETHER(fee, rate, limit)                                                                    \
    "token = 'ether'\nflat_fee = " fee "\nrate = " rate "\nlimit = " limit "\n"
#define TERMS ETHER("'1gwei'", "'0.05%'", "'2ether'")
#define COINS                                                                                      \
    "token = '0x0300000000000000000000000000000000000000'\nflat_fee = '125wei'\nrate = '1 %'\n"    \
    "limit = '12.5 USDC'\n"

Test(filler_files, offers_are_read_in_their_tokens_units)
{
    const struct filler_offer *ether = &offers.list[0].terms, *coins = &offers.list[1].terms;
    cr_assert_eq(load(ROUTE("8") TERMS "max_gas_price = '0.5 gwei'\n" ROUTE("'l1'") COINS), 0, "%s",
                 said);
    cr_assert_eq(filler_offers_set_l1(&offers, &cli, err, L1), 0);
    cr_assert_eq(filler_offer_scale(&offers, &cli, err, 1, 6, "USDC"), 0, "%s", said);
    cr_expect(offers.count == 2 && ether->destination == 8 && ether->rate_ppm == 500);
    cr_expect_eq(l1_abi_u64(ether->flat_fee), 1000000000);
    cr_expect_eq(l1_abi_u64(ether->limit), 2000000000000000000);
    cr_expect(ether->max_gas_price == 500000000 && coins->max_gas_price == 0);
    char doubt[FILLER_DOUBT_BYTES];
    cr_expect(filler_offer_doubt(doubt, &offers, 1) && strstr(doubt, "is stopped") != NULL);
    cr_expect(coins->destination == L1 && td_addr_eq(&coins->token, &TOKEN));
    cr_expect(coins->rate_ppm == 10000 && l1_abi_u64(coins->flat_fee) == 125);
    cr_expect_eq(l1_abi_u64(coins->limit), 12500000);
    cr_expect_eq(filler_offer_scale(&offers, &cli, err, 1, 6, "DAI"), NODE_EXIT_CONFIG);
    cr_expect(load("# winding down") == 0 && offers.count == 0);
    cr_assert_eq(load(ROUTE("1") TERMS ROUTE("'l1'") TERMS), 0);
    cr_expect_eq(filler_offers_set_l1(&offers, &cli, err, L1), NODE_EXIT_CONFIG);
}

Test(filler_files, a_mistake_in_the_offers_is_named_with_its_line)
{
    static const char *const CASES[][2] = {
        {ROUTE("8") TERMS ROUTE("8") TERMS, ":8: the offer in line 1 has the same"},
        {" \n", ":1: the file is empty"},
        {ROUTE("7") TERMS, ":3: destination: it is the source"},
        {ROUTE("'mainnet'") TERMS, ":3: destination: \"mainnet\" is neither"},
        {ROUTE("8"), ":1: this offer has no token"},
        {ROUTE("8") TERMS "limits = 1\n",
         ":8: an offer has no key \"limits\"; did you mean limit?"},
        {"[offer]\nsource = 7\n", ":1: \"offer\" is not a list of offers"},
        {ROUTE("8") ETHER("0.5", "'1%'", "'2ether'"), ":5: flat_fee cannot be"},
        {ROUTE("8") ETHER("0", "'0.05'", "'2ether'"), ":6: rate: \"0.05\" is not a percentage"},
        {ROUTE("8") ETHER("0", "'100%'", "'2ether'"), ":6: rate: \"100%\" is not below"},
        {ROUTE("8") ETHER("0", "'1%'", "100"), ":7: limit: \"100\" has no unit"},
        {ROUTE("8") ETHER("'2ether'", "'1%'", "'1gwei'"), ":7: limit: \"1gwei\" is not above"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        cr_expect(load(CASES[i][0]) == NODE_EXIT_CONFIG && strstr(said, CASES[i][1]) != NULL,
                  "%s: %s", CASES[i][1], said);
}

static struct filler_fill kept;
static unsigned kept_count;

static int keep(void *ctx, const struct filler_fill *fill, const struct td_addr *account)
{
    (void)ctx;
    cr_expect(td_addr_eq(account, &ME));
    kept = *fill;
    kept_count++;
    return NODE_EXIT_OK;
}

Test(filler_files, the_store_gives_back_a_fill_and_refuses_any_changed_byte)
{
    char path[2u * NODE_PATH_BYTES], id[TD_HASH_TEXT_BYTES];
    struct filler_store store, second;
    size_t len;
    const struct filler_fill fill = {ORDER, {{1}}, 2, true, false,
                                     3,     4,     5, 6,    .id = node_order_id(&ORDER)};
    filler_store_init(&store, &cli);
    filler_store_init(&second, &cli);
    cr_assert(filler_store_lock(&store, &cli, err) == 0 && filler_store_put(&store, &fill, &ME));
    cr_expect_eq(filler_store_lock(&second, &cli, err), NODE_EXIT_RUNNING);
    cr_assert(filler_store_each(&store, &cli, err, keep, NULL) == 0 && kept_count == 1);
    cr_expect(td_hash_eq(&kept.id, &fill.id) && kept.tx.b[0] == 1 && kept.stored_s == 2);
    cr_expect(kept.to_contract && !kept.located && kept.batch == 3 && kept.index == 4);
    cr_expect(kept.failed_s == 5 && kept.failure_gwei == 6 && !kept.released);
    td_hash_print(id, &fill.id);
    snprintf(path, sizeof path, "%s/%s.fill", store.folder, id);
    uint8_t *bytes = td_file_read(path, 1000, &len);
    for (size_t i = 0; i < len; i++) {
        FILE *f = fopen(path, "w");
        bytes[i] ^= 1u;
        cr_assert(f != NULL && fwrite(bytes, 1, len, f) == len && fclose(f) == 0);
        bytes[i] ^= 1u;
        cr_assert_eq(filler_store_each(&store, &cli, err, keep, NULL), NODE_EXIT_CORRUPT, "%zu", i);
    }
    free(bytes);
    cr_assert(len > 0 && filler_store_write_off(&store, &fill.id));
    cr_expect(filler_store_each(&store, &cli, err, keep, NULL) == 0 && kept_count == 1);
    filler_store_reset(&second);
    filler_store_reset(&store);
}
