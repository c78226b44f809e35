/* When `tandem settle` stops waiting for its turn, with production's delays.  This node is last in
 * the rotation of a hundred validators. */
#include <criterion/criterion.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "chain/genesis/capacity.h"
#include "services/settle/settle_internal.h"
#include "tests/services/rpc_stub.h"
#include "tests/storage/chain_folder.h"

#define HOUR_S UINT64_C(3600)
#define NOW_S UINT64_C(1800000000)

static struct settle s;
static struct node_genesis genesis;
static struct node_config options;
static struct node_archive_batch batch;
static struct rpc_stub l1;
static _Atomic uint64_t overdue_at, declared;

static json_t *answer(void *ctx, const char *method, const json_t *params)
{
    (void)ctx;
    (void)method;
    char selector[TD_HASH_TEXT_BYTES];
    struct td_hash hash;
    td_keccak256(&hash, "overdueAt()", strlen("overdueAt()"));
    td_hash_print(selector, &hash);
    const char *data = json_string_value(json_object_get(json_array_get(params, 0), "data"));
    const unsigned long long value = strncmp(data, selector, 10) == 0 ? overdue_at : declared;
    return rpc_stub_result(json_sprintf("0x%064llx", value));
}

static void set_up(void)
{
    struct node_config_error error;
    char why[160];
    node_config_init(&options);
    cr_assert_eq(node_config_flag(&options, &error, "l1.resubmit_after", "1h"), TD_OK);
    chain_folder_make();
    cr_assert_eq(node_archive_open(chain_folder), TD_OK);
    l1.answer = answer;
    rpc_stub_start(&l1);
    cr_assert_eq(node_l1_rpc_new(&s.l1.rpc, &options, l1.url, why), TD_OK);
    s.config = (struct node_settle_config){
        .options = &options, .genesis = &genesis, .archive = chain_folder, .validator = {{1}}};
    s.signers.count = 100;
    s.l1.head.time = batch.closed.last_time = NOW_S;
    batch.closed.version = 2;
    genesis.proving_capacity = 1000;
}

static const char *batch_path(uint64_t number)
{
    char name[32];
    (void)snprintf(name, sizeof name, "batches/%020llu", (unsigned long long)number);
    return chain_folder_file(name);
}

static void tear_down(void)
{
    l1_rpc_free(s.l1.rpc);
    rpc_stub_stop(&l1);
    node_config_reset(&options);
    for (batch.closed.number = 0; batch.closed.number < 2; batch.closed.number++)
        (void)remove(batch_path(batch.closed.number));
    chain_folder_remove();
}

TestSuite(deadlines, .init = set_up, .fini = tear_down);

static bool proves(void)
{
    s.l1.head.number += 8;
    return settle_is_my_proof(&s, &s.proving.turn, &batch);
}

static void put_batch(uint64_t number, uint64_t units)
{
    struct node_archive_batch b = batch;
    b.closed.number = number;
    b.native_used = units;
    cr_assert_eq(node_archive_put_batch(chain_folder, &b), TD_OK);
}

Test(deadlines, half_the_bound_is_proven_at_once)
{
    put_batch(0, 3u * HOUR_S * 1000u - 1u);
    cr_expect_not(proves());
    put_batch(1, 1);
    cr_expect(proves());
    declared = 1001;
    cr_expect_not(proves());
    declared = 0;
    s.now.proven = 1;
    cr_expect_not(proves());
}

Test(deadlines, a_request_of_a_day_and_a_batch_of_twelve_hours_are_proven_at_once)
{
    overdue_at = NOW_S + 72u * HOUR_S + 1u;
    cr_expect_not(proves());
    overdue_at--;
    cr_expect(proves());
    overdue_at = 0;
    s.l1.head.time += 12u * HOUR_S - 1u;
    cr_expect_not(proves());
    s.l1.head.time++;
    cr_expect(proves());
}

Test(deadlines, late_commits_are_taken_over_within_six_hours_until_l1_has_caught_up)
{
    struct node_turn *turn = &s.turns[NODE_L1_COMMIT];
    s.l1.head.time += 6u * HOUR_S;
    cr_expect_not(settle_is_my_turn(&s, turn, &batch), "the others have not had their turns");
    turn->since_ms -= 6u * HOUR_S * 1000u;
    cr_expect(settle_is_my_turn(&s, turn, &batch));
    batch.closed.number++;
    cr_expect(settle_is_my_turn(&s, turn, &batch));
    batch.closed.number++;
    batch.closed.last_time++;
    cr_expect_not(settle_is_my_turn(&s, turn, &batch));
}

Test(deadlines, only_a_limit_that_is_set_lowers_the_bound_of_a_capacity)
{
    const uint64_t unset = node_capacity_limit(&options), usual = NODE_LAG_UNITS_DEFAULT;
    cr_expect_eq(node_capacity_bound(0, unset), usual);
    cr_expect_eq(node_capacity_bound(usual, unset), 6u * HOUR_S * usual);
    cr_expect_eq(node_capacity_bound(usual, usual), usual);
}
