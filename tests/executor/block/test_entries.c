/* Inbox entries of kinds 2 to 4, failure messages and fees, on a new chain and on an upgraded one.
 */
#include "executor/system.h"
#include "tests/executor/block/bed_v2.h"

#define ALIAS 0xa11a5u
#define REVERTS 0xc1u
#define STORES 0xc2u
#define SENDS_AND_REVERTS 0xc3u

static void open_bed(bool upgraded)
{
    bed_open(upgraded ? chain_new() : chain_new_v2());
    (void)bed_contract(REVERTS, "0 0 REVERT");
    (void)bed_contract(STORES, "CALLVALUE 1 SSTORE 0 CALLDATALOAD 2 SSTORE STOP");
    (void)bed_contract(SENDS_AND_REVERTS,
                       "0x51cff8d9 224 SHL 0 MSTORE 0 0 36 0 1 0x8001 GAS CALL 0 0 REVERT");
    bed_start();
}

static struct exec_inbox_op entry(uint8_t kind, uint64_t to, uint64_t value, uint64_t gas)
{
    return (struct exec_inbox_op){.kind = kind,
                                  .sender = world_addr(ALIAS),
                                  .to = world_addr(to),
                                  .value = exec_u256_of(value),
                                  .gas_limit = gas};
}

/* Kind 2; `room` holds its data. */
static struct exec_inbox_op spend(uint8_t room[64], uint64_t to, uint64_t mint, uint64_t value,
                                  uint64_t gas)
{
    struct exec_inbox_op op = entry(EXEC_INBOX_SPEND, to, mint, gas);
    const struct exec_u256 call_value = exec_u256_of(value);
    memset(room, 0, 64);
    exec_u256_to_be(room, &call_value);
    op.data = td_bytes_of(room, EXEC_INBOX_SPEND_PREFIX_BYTES);
    return op;
}

static void expect_refund(uint32_t i)
{
    const struct exec_tx_result *x = bed_result(i);
    struct exec_inbox_op op;
    struct td_hash hash;
    cr_assert_eq(exec_inbox_decode(&op, bed->l.block.payload[i]), TD_OK);
    exec_inbox_hash(&hash, &op, bed->l.params.chain_id);
    cr_assert_eq(x->receipt.message_count, 1, "entry %u", i);
    const struct exec_l1_message *m = &x->receipt.messages[0];
    const struct td_addr bridge = world_addr(0x8001);
    cr_expect(td_addr_eq(&m->sender, &bridge));
    cr_assert_eq(m->payload.len, 33);
    cr_expect_eq(m->payload.ptr[0], 2);
    cr_expect_arr_eq(m->payload.ptr + 1, hash.b, 32);
    cr_expect_not(x->receipt.success);
}

BED_TEST(entries, a_contracts_failed_deposit_mints_nothing_and_is_refunded)
{
    static const uint8_t CALL[1] = {1};
    struct exec_inbox_op no_code = entry(EXEC_INBOX_REFUNDABLE, 0x61, 7, 100000);
    struct exec_inbox_op too_little_gas = entry(EXEC_INBOX_REFUNDABLE, STORES, 7, 21000);
    no_code.data = too_little_gas.data = td_bytes_of(CALL, sizeof CALL);
    const uint64_t before = bed_balance(REVERTS);
    bed_inbox(entry(EXEC_INBOX_REFUNDABLE, REVERTS, 7, 100000));
    bed_inbox(entry(EXEC_INBOX_REFUNDABLE, REVERTS, 0, 100000));
    bed_inbox(entry(EXEC_INBOX_REFUNDABLE, STORES, 7, 25000));
    bed_inbox(entry(EXEC_INBOX_REFUNDABLE, SENDS_AND_REVERTS, 7, 200000));
    bed_inbox(no_code);
    bed_inbox(too_little_gas);
    bed_block(false);
    for (uint32_t i = 0; i < 6; i++)
        expect_refund(i);
    cr_expect_eq(bed_receipt(0)->status, EXEC_REVERT);
    cr_expect_eq(bed_receipt(4)->status, EXEC_NO_CODE);
    cr_expect_eq(bed_balance(ALIAS) + bed_balance(0x61), 0);
    cr_expect_eq(bed_balance(REVERTS), before);
    cr_expect_eq(bed->l.cursor.inbox_index, 6);
    cr_expect_eq(bed->l.batch.messages.count, 6);
    cr_expect_eq(bed->l.cursor.message_count, 6);
}

BED_TEST(entries, a_deposit_that_is_minted_is_never_refunded)
{
    uint8_t room[64];
    bed_inbox(entry(EXEC_INBOX_REFUNDABLE, STORES, 7, 100000));
    bed_inbox(entry(EXEC_INBOX_CALL, REVERTS, 10, 100000));
    bed_inbox(spend(room, REVERTS, 200, 200, 100000));
    bed_inbox(entry(EXEC_INBOX_RAW, 0, 3000, 0));
    bed_block(false);
    cr_expect(bed_receipt(0)->success);
    cr_expect_eq(bed_slot(STORES, 1), 7);
    cr_expect_eq(bed_balance(ALIAS), 3210);
    cr_expect_eq(bed->l.cursor.inbox_index, 4);
    cr_expect_eq(bed->l.batch.messages.count, 0);
}

BED_TEST(entries, a_plain_deposit_of_any_kind_needs_21000_gas_at_the_worst_prices)
{
    uint8_t room[64];
    bed->l.params.prices.native_per_gas = EXEC_NATIVE_PER_GAS_MIN;
    bed->l.params.prices.gas_per_pubdata_byte = EXEC_GAS_PER_BYTE_MAX;
    struct exec_inbox_op ops[3] = {entry(EXEC_INBOX_CALL, 0x61, 5, 21000),
                                   spend(room, 0x62, 5, 5, 21000),
                                   entry(EXEC_INBOX_REFUNDABLE, 0x63, 5, 21000)};
    for (uint32_t i = 0; i < 3; i++) {
        ops[i].sender = world_addr(0x71u + i);
        bed_inbox(ops[i]);
    }
    bed_block(false);
    for (uint32_t i = 0; i < 3; i++) {
        cr_expect(bed_receipt(i)->success, "kind %u", ops[i].kind);
        cr_expect_eq(bed_balance(0x61u + i), 5);
    }
}

BED_TEST(entries, kind_2_recovers_what_is_stranded_at_an_alias)
{
    uint8_t room[64];
    bed_inbox(entry(EXEC_INBOX_CALL, REVERTS, 1000, 100000));
    bed_block(false);
    cr_assert_eq(bed_balance(ALIAS), 1000);
    bed_inbox(spend(room, 0x61, 1, 1002, 21000));
    bed_inbox(spend(room, 0x61, 0, 1001, 21000));
    bed_block(false);
    cr_expect_eq(bed_receipt(0)->status, EXEC_BALANCE);
    cr_expect(bed_receipt(1)->success);
    cr_expect_eq(bed_balance(0x61), 1001);
    cr_expect_eq(bed_balance(ALIAS), 0, "no fee");
}

BED_TEST(entries, kind_2_calls_and_creates_with_what_follows_its_prefix)
{
    static const uint8_t INIT[] = {0x60, 0x01, 0x5f, 0xf3}; /* returns one byte of code */
    uint8_t room[64];
    struct exec_inbox_op op = spend(room, STORES, 9, 4, 100000);
    room[63] = 0x2a;
    op.data.len = 64;
    bed_inbox(op);
    op = spend(room, 0x61, 0, 5, 200000);
    room[32] = 1;
    memcpy(room + 33, INIT, sizeof INIT);
    op.data.len += sizeof INIT;
    bed_inbox(op);
    bed_block(false);
    cr_expect_eq(bed_slot(STORES, 1), 4);
    cr_expect_eq(bed_slot(STORES, 2), 0x2a00);
    const struct exec_account *made = chain_account(bed, &bed_receipt(1)->created);
    cr_assert_not_null(made);
    cr_expect(made->code_bytes == 1 && made->balance.w[0] == 5);
}

BED_TEST(entries, malformed_data_fails_an_entry_and_the_queue_goes_on)
{
    static const size_t SHORT[] = {0, 1, 32};
    uint8_t room[64];
    for (uint32_t i = 0; i < 4; i++) {
        struct exec_inbox_op op = spend(room, 0x61, 10, 10, 100000);
        if (i < 3)
            op.data.len = SHORT[i];
        else
            room[32] = 2;
        bed_inbox(op);
    }
    bed_inbox(entry(EXEC_INBOX_CALL, 0x62, 1, 21000));
    bed_block(false);
    for (uint32_t i = 0; i < 4; i++)
        cr_expect_eq(bed_receipt(i)->status, EXEC_BAD_ENTRY, "entry %u", i);
    cr_expect_eq(bed_balance(ALIAS), 40);
    cr_expect_eq(bed_balance(0x61), 0);
    cr_expect_eq(bed_balance(0x62), 1);
}

BED_TEST(entries, a_full_state_tree_refunds_every_kind)
{
    uint8_t room[64];
    chain_scatter(bed, EXEC_LEAVES_LAST);
    bed_inbox(entry(EXEC_INBOX_CALL, 0x61, 5, 21000));
    bed_inbox(entry(EXEC_INBOX_RAW, 0, 5, 0));
    bed_inbox(spend(room, 0x61, 5, 5, 21000));
    bed_inbox(entry(EXEC_INBOX_REFUNDABLE, 0x61, 0, 21000));
    bed_inbox(entry(EXEC_INBOX_CALL, 0x61, 0, 21000));
    bed_block(false);
    for (uint32_t i = 0; i < 4; i++)
        expect_refund(i);
    cr_expect_eq(bed->l.batch.messages.count, 4, "the last has nothing to refund");
    cr_expect_eq(bed->l.cursor.inbox_index, 5);
    cr_expect_eq(bed_balance(ALIAS) + bed_balance(0x61), 0);
}

BED_TEST(entries, a_forced_withdrawal_waits_until_the_message_tree_has_room)
{
    static const uint8_t WITHDRAW[36] = {0x51, 0xcf, 0xf8, 0xd9, [35] = 0x99};
    struct exec_tx tx = chain_tx(bed, 1, 0);
    tx.to = world_addr(0x8001);
    tx.value = exec_u256_of(5);
    tx.data = td_bytes_of(WITHDRAW, sizeof WITHDRAW);
    chain_sign(bed, &tx, 1);
    const struct exec_inbox_op forced = {.kind = EXEC_INBOX_RAW, .data = chain_tx_bytes(bed, &tx)};
    bed_block(false);
    for (uint32_t free_leaves = 0; free_leaves < 2048; free_leaves += 2047) {
        bed->l.batch.messages.count = EXEC_MESSAGES_MAX - free_leaves;
        bed_inbox(forced);
        bed_block(false);
        cr_expect_eq(bed_result(0)->verdict, EXEC_TX_BLOCK_MESSAGES);
        cr_expect_eq(bed->l.cursor.inbox_index, 0);
    }
    bed_block(true);
    bed_inbox(forced);
    bed_block(false);
    cr_expect_eq(bed_receipt(0)->message_count, 1);
    cr_expect_eq(bed->l.cursor.inbox_index, 1);
}

Test(entries, version_1_does_not_consume_the_new_kinds, .fini = bed_close)
{
    bed_open(chain_new());
    chain_genesis(bed);
    for (uint8_t kind = EXEC_INBOX_SPEND; kind <= EXEC_INBOX_FEE_FLOOR; kind++) {
        bed_inbox(entry(kind, 0x61, 5, 100000));
        bed_block(false);
        cr_expect_eq(bed_result(0)->verdict, EXEC_TX_MALFORMED);
        cr_expect_eq(bed->l.cursor.inbox_index, 0);
    }
}

/* ---- fees */

static struct exec_inbox_op price(uint8_t room[32], uint64_t wei)
{
    const struct exec_u256 value = exec_u256_of(wei);
    exec_u256_to_be(room, &value);
    return (struct exec_inbox_op){.kind = EXEC_INBOX_FEE_FLOOR,
                                  .sender = bed->l.params.contract,
                                  .data = td_bytes_of(room, 32)};
}

BED_TEST(fees, a_published_byte_pays_twice_what_l1_asks)
{
    uint8_t room[32];
    bed_inbox(price(room, 8000001));
    bed_block(false);
    cr_expect(bed_receipt(0)->success);
    cr_expect_eq(bed_receipt(0)->gas_used, 0);
    for (uint32_t i = 0; i < 3; i++) {
        cr_expect_eq(bed->l.cursor.base_fee.w[0], 1000001, "2 * 8,000,001 / 16, rounded up");
        bed_block(false);
    }
    bed_inbox(price(room, 0));
    bed_block(false);
    cr_expect_eq(bed->l.cursor.base_fee.w[0], 875001, "it falls as EIP-1559 lets it");
}

BED_TEST(fees, only_the_chains_contract_sets_the_floor)
{
    uint8_t room[32];
    struct exec_inbox_op stranger = price(room, 1u << 30), short_data = stranger, paid = stranger;
    stranger.sender = world_addr(ALIAS);
    short_data.data.len = 31;
    paid.data.len = 0;
    paid.value = exec_u256_of(1);
    bed_inbox(stranger);
    bed_inbox(short_data);
    bed_inbox(paid);
    bed_block(false);
    cr_expect_eq(bed_receipt(0)->status, EXEC_BAD_ENTRY);
    cr_expect_eq(bed_receipt(1)->status, EXEC_BAD_ENTRY);
    expect_refund(2);
    cr_expect(exec_u256_is_zero(&bed->l.cursor.fee_floor));
    cr_expect_eq(bed->l.cursor.inbox_index, 3);
}

Test(fees, the_floor_saturates_and_is_zero_where_bytes_are_free)
{
    const struct exec_u256 most = {{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX}};
    const struct exec_u256 cap = {{0, 0, 1, 0}};
    struct exec_chain chain = {.prices.gas_per_pubdata_byte = 100};
    struct exec_u256 floor;
    exec_fee_floor(&floor, &chain, &most);
    cr_expect(exec_u256_eq(&floor, &cap));
    chain.prices.gas_per_pubdata_byte = 0;
    exec_fee_floor(&floor, &chain, &most);
    cr_expect(exec_u256_is_zero(&floor));
}

/* What leaves all balances is what the cursor counts. */
BED_TEST(fees, burned_is_the_sum_of_base_fees_paid)
{
    cr_expect(exec_u256_is_zero(&bed->l.cursor.burned));
    struct exec_tx forced = chain_tx(bed, 1, 0);
    forced.to = world_addr(0x61);
    chain_sign(bed, &forced, 1);
    uint64_t want = 0;
    for (uint32_t i = 0; i < 2; i++) {
        const uint64_t base_fee = bed->l.cursor.base_fee.w[0];
        bed_inbox(entry(EXEC_INBOX_CALL, 0x61, 5, 21000));
        bed_inbox(
            (struct exec_inbox_op){.kind = EXEC_INBOX_RAW, .data = chain_tx_bytes(bed, &forced)});
        bed_send(2, 0x61, 50000);
        bed_block(i == 0);
        want += base_fee * 21000u * (i == 0 ? 2u : 1u); /* the second forced one is a replay */
    }
    cr_expect_eq(bed->l.cursor.burned.w[0], want);
}
