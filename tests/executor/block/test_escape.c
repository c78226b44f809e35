/* Escape blocks, the first block of an era, and the block hashes that both forget. */
#include "executor/system.h"
#include "tests/executor/block/bed_v2.h"

#define READS_HASH 0xc1u    /* slot 1 = BLOCKHASH(calldata) */
#define READS_HISTORY 0xc2u /* slot 1 = what EIP-2935's contract says of calldata */
#define ROUND_TIME UINT64_C(1800000000)

static void put_contracts(void)
{
    (void)bed_contract(READS_HASH, "0 CALLDATALOAD BLOCKHASH 1 SSTORE STOP");
    (void)bed_contract(READS_HISTORY,
                       "0 CALLDATALOAD 0 MSTORE 32 32 32 0 0xF90827F1C53a10cb7A02335B175320002935 "
                       "GAS STATICCALL POP 32 MLOAD 1 SSTORE STOP");
}

/* An upgraded chain has not run a block of version 2 yet. */
static void open_bed(bool upgraded)
{
    bed_open(upgraded ? chain_new() : chain_new_v2());
    put_contracts();
    bed_start();
}

static struct exec_inbox_op deposit(uint64_t index)
{
    return (struct exec_inbox_op){.index = index,
                                  .sender = world_addr(0x60),
                                  .to = world_addr(0x61),
                                  .value = exec_u256_of(5),
                                  .gas_limit = 21000};
}

static void escape(const struct exec_round *round, struct exec_inbox_op op)
{
    chain_run_begin(bed);
    chain_escape(bed, round, &op);
    cr_expect_eq(bed_replay(), TD_OK);
    bed->running = false;
    bed->inbox_ready = bed->l.cursor.inbox_index;
}

static uint64_t number_at(const uint8_t *at, uint32_t bytes)
{
    uint64_t v = 0;
    for (uint32_t i = 0; i < bytes; i++)
        v = v << 8 | at[i];
    return v;
}

BED_TEST(escape, a_batch_takes_the_rounds_entries_and_publishes_nothing)
{
    static const uint8_t INPUTS[22] = {'e',  's',  'c',  'a', 'p', 'e', 0, 0, 0, 0, 0x6b,
                                       0x49, 0xd2, 0x00, 0,   0,   0,   0, 0, 0, 0, 3};
    const struct exec_round round = {ROUND_TIME, 3};
    const struct exec_result *r = &bed->l.result;
    const uint64_t first = bed->l.cursor.number + 1u, batch = bed->l.batch.number;
    const uint32_t version = bed->version != 0 ? bed->version : 2u;
    for (uint64_t i = 0; i < 3; i++) {
        escape(&round, deposit(i));
        const uint8_t *h = bed->l.header;
        cr_expect_eq(h[24], (version - 1u) << 4 | (i < 2 ? 0x04 : 0x06));
        cr_expect_eq(number_at(h + 16, 8), first + i);
        cr_expect_eq(number_at(h + 97, 8), ROUND_TIME * 1000u + i);
        cr_expect_eq(number_at(h + 187, 8), i + 1u);
        cr_expect_eq(r->ends_batch, i == 2);
        cr_expect_eq(r->data_on.len + r->chunk_count, 0);
    }
    struct td_hash inputs;
    td_keccak256(&inputs, INPUTS, sizeof INPUTS);
    cr_expect(td_hash_eq(&r->inputs, &inputs));
    cr_expect(td_hash_is_zero(&r->da_on) && td_hash_is_zero(&r->da_off));
    cr_expect_eq(bed->l.batch.number, batch + 1u);
    cr_expect_eq(exec_cursor_version(&bed->l.cursor), version);
    cr_expect_eq(bed_balance(0x61), 15);
}

BED_TEST(escape, time_never_goes_back)
{
    const uint64_t parent = bed->l.cursor.ts_ms;
    escape(&(struct exec_round){1000, 1}, deposit(0));
    cr_expect_eq(bed->l.cursor.ts_ms, parent + 1u);
}

BED_TEST(escape, the_batch_ends_before_the_message_tree_lacks_room)
{
    const struct exec_round round = {ROUND_TIME, 9};
    escape(&round, deposit(0));
    bed->l.batch.messages.count = EXEC_MESSAGES_MAX - 2u * 2048u;
    escape(&round, deposit(1));
    cr_expect_not(bed->l.result.ends_batch);
    bed->l.batch.messages.count++;
    escape(&round, deposit(2));
    cr_expect(bed->l.result.ends_batch);
}

/* The run of one escape block in the middle of its batch. */
static uint32_t *second_block(const struct exec_round *round, size_t *count, size_t *at)
{
    struct exec_run_start start;
    const struct exec_inbox_op op = deposit(1);
    escape(round, deposit(0));
    chain_run_begin(bed);
    chain_escape(bed, round, &op);
    uint32_t *words = (uint32_t *)(uintptr_t)chain_run_words(bed, count);
    cr_assert_eq(exec_run_get_start(&start, at, words, *count), TD_OK);
    cr_assert_eq(bed_replay(), TD_OK);
    return words;
}

BED_TEST(escape, no_bit_of_header_time_or_limit_is_the_provers_choice)
{
    size_t count, at;
    uint32_t *words = second_block(&(struct exec_round){ROUND_TIME, 5}, &count, &at);
    uint8_t *header = (uint8_t *)(words + at + 1u + EXEC_WITNESS_HEADER_WORDS) + 1u;
    for (uint32_t bit = 0; bit < 8u * EXEC_HEADER_BYTES; bit++) {
        header[bit / 8u] ^= (uint8_t)(1u << bit % 8u);
        cr_expect_eq(bed_replay(), TD_E_CORRUPT, "byte %u", bit / 8u);
        header[bit / 8u] ^= (uint8_t)(1u << bit % 8u);
    }
    for (size_t i = count - 5u; i < count; i++) {
        words[i]++;
        cr_expect_eq(bed_replay(), TD_E_CORRUPT, "word %zu of the round", i + 5u - count);
        words[i]--;
    }
}

static struct exec_result alone(const struct exec_round *round, struct exec_inbox_op op)
{
    cr_assert_eq(chain_try_escape(bed, round, &op), TD_OK);
    return bed->l.result;
}

/* L1 compares these with the round and with its own accumulator. */
BED_TEST(escape, another_round_or_an_invented_entry_shows_in_the_batch)
{
    const struct exec_result honest = alone(&(struct exec_round){ROUND_TIME, 1}, deposit(0));
    const struct td_hash accumulator = bed->l.next_cursor.inbox_acc;
    const struct exec_result later = alone(&(struct exec_round){ROUND_TIME + 1u, 1}, deposit(0));
    cr_expect_not(td_hash_eq(&later.inputs, &honest.inputs));
    cr_expect_not(alone(&(struct exec_round){ROUND_TIME, 2}, deposit(0)).ends_batch);
    struct exec_inbox_op invented = deposit(0);
    invented.value.w[1] = 1;
    (void)alone(&(struct exec_round){ROUND_TIME, 1}, invented);
    cr_expect_not(td_hash_eq(&bed->l.next_cursor.inbox_acc, &accumulator));
}

BED_TEST(escape, entries_come_in_order_and_below_the_limit)
{
    struct exec_inbox_op op = deposit(1);
    cr_expect_eq(chain_try_escape(bed, &(struct exec_round){ROUND_TIME, 2}, &op), TD_E_RANGE);
    op.index = 0;
    cr_expect_eq(chain_try_escape(bed, &(struct exec_round){ROUND_TIME, 0}, &op), TD_E_RANGE);
    cr_expect_eq(chain_try_escape(bed, &(struct exec_round){UINT64_MAX, 1}, &op), TD_E_RANGE);
}

BED_TEST(escape, a_batch_holds_blocks_of_one_kind)
{
    const struct exec_round round = {ROUND_TIME, 2};
    const struct exec_inbox_op next = deposit(2);
    escape(&round, deposit(0));
    cr_expect_eq(chain_try(bed, false), TD_E_CORRUPT);
    cr_expect_eq(chain_try(bed, true), TD_E_CORRUPT);
    escape(&round, deposit(1));
    bed_block(false);
    cr_expect_eq(chain_try_escape(bed, &(struct exec_round){ROUND_TIME, 3}, &next), TD_E_CORRUPT);
}

/* ---- block hashes */

static struct td_hash hashes[EXEC_HISTORY_WINDOW + 100u];

static void blocks_until(uint64_t number)
{
    hashes[bed->l.cursor.number] = *exec_cursor_hash(&bed->l.cursor);
    while (bed->l.cursor.number < number) {
        chain_block(bed, bed->l.cursor.number + 1u == number);
        hashes[bed->l.cursor.number] = *exec_cursor_hash(&bed->l.cursor);
    }
}

static struct exec_inbox_op question(uint8_t room[32], uint64_t contract, uint64_t number)
{
    const struct exec_u256 word = exec_u256_of(number);
    exec_u256_to_be(room, &word);
    return (struct exec_inbox_op){.index = bed->l.cursor.inbox_index,
                                  .sender = world_addr(0x60),
                                  .to = world_addr(contract),
                                  .gas_limit = 200000,
                                  .data = td_bytes_of(room, 32)};
}

static void expect_answer(uint64_t contract, uint64_t number, bool known)
{
    const struct td_addr addr = world_addr(contract);
    const struct exec_u256 value = chain_slot(bed, &addr, 1);
    struct td_hash got;
    exec_u256_to_be(got.b, &value);
    cr_assert(bed_receipt(0)->success);
    cr_expect(known ? td_hash_eq(&got, &hashes[number]) && !td_hash_is_zero(&got)
                    : td_hash_is_zero(&got),
              "block %lu asks 0x%lx for %lu", bed->l.cursor.number, contract, number);
    hashes[bed->l.cursor.number] = *exec_cursor_hash(&bed->l.cursor);
}

static void ask(uint64_t contract, uint64_t number, bool known)
{
    uint8_t room[32];
    bed_inbox(question(room, contract, number));
    bed_block(false);
    expect_answer(contract, number, known);
}

BED_TEST(history, both_windows_are_ethereums)
{
    blocks_until(EXEC_HISTORY_WINDOW + 10u);
    const struct exec_cursor *c = &bed->l.cursor; /* the asking block is c->number + 1 */
    ask(READS_HASH, c->number, true);
    ask(READS_HASH, c->number + 1u, false);
    ask(READS_HASH, c->number - 255u, true);
    ask(READS_HASH, c->number - 256u, false);
    ask(READS_HISTORY, c->number - 8190u, true);
    cr_expect_eq(bed->l.result.history_depth, 8190);
    ask(READS_HISTORY, c->number - 8191u, false);
}

Test(history, reaches_back_over_an_upgrade, .fini = bed_close)
{
    bed_open(chain_new());
    put_contracts();
    chain_genesis(bed);
    blocks_until(3);
    bed->version = 2;
    for (uint64_t number = 0; number < 6; number++)
        ask(number % 2u == 0 ? READS_HASH : READS_HISTORY, number, true);
}

Test(history, has_execution_hashes_from_the_raise_to_version_4_on, .fini = bed_close)
{
    bed_open(chain_new_at(3));
    put_contracts();
    chain_genesis(bed);
    blocks_until(3);
    cr_expect(td_hash_eq(&hashes[3], &bed->l.result.block_hash));
    bed->version = TD_PROTOCOL_EXECUTION_HASH;
    ask(READS_HASH, 3, true);
    cr_expect(td_hash_eq(&hashes[4], &bed->l.result.execution_hash));
    cr_expect_not(td_hash_eq(&hashes[4], &bed->l.result.block_hash));
    for (uint64_t number = 0; number < 7; number++) {
        ask(READS_HASH, number, true);
        ask(READS_HISTORY, number, true);
        ask(number % 2u == 0 ? READS_HASH : READS_HISTORY, bed->l.cursor.number, true);
    }
}

BED_TEST(history, a_proof_cannot_state_other_hashes)
{
    uint8_t room[32];
    size_t count;
    blocks_until(8);
    bed_inbox(question(room, READS_HASH, 5));
    chain_run_begin(bed);
    chain_block(bed, false);
    uint32_t *words = (uint32_t *)(uintptr_t)chain_run_words(bed, &count);
    cr_assert_eq(bed->l.result.history_depth, 3);
    cr_assert_eq(bed_replay(), TD_OK);
    for (size_t i = count - 2u - (size_t)4 * TD_P2_DIGEST; i < count; i++) {
        words[i] ^= 1;
        cr_expect_eq(bed_replay(), TD_E_CORRUPT, "word %zu", i);
        words[i] ^= 1;
    }
}

/* As a node that was rebuilt from L1. */
static void forget_hashes(void)
{
    memset(bed->l.recent, 0, sizeof *bed->l.recent);
}

BED_TEST(history, an_escape_needs_no_hash_that_l1_lacks)
{
    const struct exec_round round = {ROUND_TIME, 3};
    uint8_t room[32];
    blocks_until(8);
    forget_hashes();
    escape(&round, question(room, READS_HASH, 8));
    expect_answer(READS_HASH, 8, true);
    escape(&round, question(room, READS_HISTORY, 7));
    expect_answer(READS_HISTORY, 7, false);
    escape(&round, question(room, READS_HASH, 8));
    expect_answer(READS_HASH, 8, true);
}

BED_TEST(history, an_era_needs_none_either_but_any_other_block_does)
{
    const uint64_t epoch = 1;
    uint8_t room[32];
    blocks_until(8);
    forget_hashes();
    bed_inbox(question(room, READS_HASH, 7));
    cr_expect_eq(chain_try(bed, false), TD_E_NOTFOUND);
    bed->epoch = &epoch;
    bed->era_start = true;
    bed_block(false);
    expect_answer(READS_HASH, 7, false);
    cr_expect_eq(chain_try(bed, false), TD_E_CORRUPT, "an era begins with a batch");
    bed->era_start = false;
    ask(READS_HASH, 8, true);
}

BED_TEST(era, its_first_block_follows_an_escape_batch)
{
    const uint64_t epoch = 1;
    escape(&(struct exec_round){ROUND_TIME, 1}, deposit(0));
    bed->epoch = &epoch;
    bed->era_start = true;
    bed_send(1, 0x62, 21000);
    bed_block(true);
    cr_expect(bed_receipt(0)->success);
    cr_expect_eq(bed->l.result.chunk_count, 1);
}
