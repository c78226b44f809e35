/* What a transaction of protocol version 2 pays, its caps, and calls and estimates beside it. */
#include <stdio.h>
#include <string.h>

#include "base/core/limits.h"
#include "base/host/mem.h"
#include "executor/call.h"
#include "executor/precompiles.h"
#include "executor/rv32/enter.h"
#include "tests/executor/block/bed_v2.h"
#include "tests/executor/program/assemble.h"

#define LAST_KEY (CHAIN_KEYS - 1u)
#define CAP EXEC_TX_GAS_MAX
#define FOREVER(body) "l: " body " @l JUMP"
/* 2,650 units for 25 gas; 2,800 for 51. */
#define DEAR "0 BLOCKHASH POP"
#define DEAR_LOOP(n) n " l: " DEAR " 1 SWAP1 SUB DUP1 @l JUMPI"
/* 352 bytes of the memory meter for 104 gas: not enough to reach its cap. */
#define TRANSIENTS "GAS GAS TSTORE GAS GAS TSTORE GAS GAS TSTORE GAS GAS TSTORE"
/* 18 MiB more for 640,000 gas, after put_big_codes. */
#define BIG_CODES "240 c: 1 0 0 DUP4 0xb00000 ADD EXTCODECOPY 1 SWAP1 SUB DUP1 @c JUMPI POP "

TestSuite(gas_v2, .init = bed_open_v2, .fini = bed_close);

static void prices(uint64_t native_per_gas, uint64_t gas_per_byte)
{
    bed->l.params.prices.native_per_gas = native_per_gas;
    bed->l.params.prices.gas_per_pubdata_byte = gas_per_byte;
}

static void put_big_codes(void)
{
    static uint8_t code[EXEC_CODE_BYTES_MAX];
    for (uint8_t i = 1; i <= 240; i++) {
        const struct td_addr a = world_addr(0xb00000u + i);
        code[1] = i;
        chain_put(bed, &a, 0, td_bytes_of(code, sizeof code));
    }
}

static void transfers_take_21000(void)
{
    const struct exec_u256 huge = {{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_C(1) << 40}};
    struct exec_u256 balance = exec_u256_of(21000);
    exec_u256_mul(&balance, &balance, &huge);
    (void)exec_u256_add(&balance, &balance, &huge);
    exec_state_set_balance(bed->l.genesis, &bed->addr[1], &balance);
    bed->l.params.base_fee_min = bed->l.cursor.base_fee = exec_u256_of(0);
    chain_genesis(bed);

    struct exec_tx tx = bed_tx(1, 0x51, 21000); /* all it has, in the longest numbers */
    tx.value = tx.fee_cap = tx.tip_cap = huge;
    bed_inbox((struct exec_inbox_op){
        .sender = world_addr(0x60), .to = world_addr(0x61), .value = huge, .gas_limit = 21000});
    bed_add(&tx, 1);
    tx = bed_tx(LAST_KEY, 0x52, 21000); /* from an account that is new itself */
    tx.fee_cap = tx.tip_cap = exec_u256_of(0);
    bed_add(&tx, LAST_KEY);
    bed_block(false);
    for (uint32_t i = 0; i < 3; i++) {
        cr_expect(bed_receipt(i)->success, "entry %u", i);
        cr_expect_eq(bed_receipt(i)->gas_used, 21000);
        cr_expect_leq(bed_receipt(i)->native_used, 84000);
    }
    cr_expect_eq(bed_receipt(1)->pubdata_bytes, 48 + 84);
    cr_expect_eq(bed_receipt(2)->pubdata_bytes, 84);
    cr_expect(exec_u256_is_zero(&chain_account(bed, &bed->addr[1])->balance));
    cr_expect_eq(bed_balance(0x51), UINT64_MAX);
    cr_expect_eq(bed_balance(0x61), UINT64_MAX);
}

Test(gas_v2, a_transfer_takes_21000_at_the_default_prices)
{
    transfers_take_21000();
}

Test(gas_v2, a_transfer_takes_21000_at_both_price_bounds)
{
    prices(EXEC_NATIVE_PER_GAS_MIN, EXEC_GAS_PER_BYTE_MAX);
    transfers_take_21000();
}

Test(gas_v2, gas_is_ethereums_unless_units_and_bytes_cost_more)
{
    bed_contract(0x300, "1 7 SSTORE");
    bed_contract(0x301, DEAR_LOOP("1000"));
    chain_genesis(bed);
    bed_send(0, 0x300, 100000);
    bed_send(0, 0x301, 1000000);
    bed_block(false);
    cr_expect_eq(bed_receipt(0)->gas_used, 21000 + 6 + 22100);
    cr_expect_eq(bed_receipt(0)->pubdata_bytes, 48 + 40 + 36);
    const struct exec_receipt *r = bed_receipt(1);
    cr_expect(r->success);
    cr_expect_eq(r->pubdata_bytes, 48);
    cr_expect_gt(r->gas_used, 21000 + 1000 * 51);
    cr_expect_eq(r->gas_used, (r->native_used + 31) / 32 + UINT64_C(48) * 16);
    cr_expect_eq(bed->l.result.gas_limits, 1100000);
}

Test(gas_v2, reverts_and_halts_keep_their_reason_at_the_worst_prices)
{
    static const struct {
        const char *code;
        enum exec_status status;
    } CASES[] = {{"1 7 SSTORE INVALID", EXEC_BAD_OPCODE},
                 {"1 7 SSTORE 3 JUMP", EXEC_BAD_JUMP},
                 {"1 7 SSTORE POP", EXEC_STACK_UNDERFLOW},
                 {"1 7 SSTORE 0 0 REVERT", EXEC_REVERT}};
    prices(EXEC_NATIVE_PER_GAS_MIN, EXEC_GAS_PER_BYTE_MAX);
    for (uint32_t i = 0; i < 4; i++)
        bed_contract(0x300 + i, CASES[i].code);
    chain_genesis(bed);
    for (uint32_t i = 0; i < 4; i++)
        bed_send(0, 0x300 + i, 43200);
    bed_block(false);
    for (uint32_t i = 0; i < 4; i++) {
        cr_expect_eq(bed_receipt(i)->status, CASES[i].status, "%s", CASES[i].code);
        cr_expect_eq(bed_receipt(i)->gas_used, i < 3 ? 43200 : 21000 + 6 + 22100 + 4);
        cr_expect_eq(bed_receipt(i)->pubdata_bytes, 48);
    }
}

Test(gas_v2, out_of_units_or_unpaid_bytes_undo_all_and_cost_the_limit)
{
    prices(EXEC_NATIVE_PER_GAS_MIN, EXEC_GAS_PER_BYTE_MAX);
    struct td_addr a = bed_contract(0x300, "1 7 SSTORE " FOREVER(DEAR));
    struct td_addr b = bed_contract(0x301, "1 7 SSTORE " DEAR_LOOP("625"));
    chain_genesis(bed);
    bed_send(0, 0x300, 100000);
    bed_send(0, 0x301, 100000);
    bed_block(false);
    cr_expect_eq(bed_receipt(0)->status, EXEC_OUT_OF_NATIVE);
    cr_expect_eq(bed_receipt(0)->cap, EXEC_CAP_NONE);
    cr_expect_eq(bed_receipt(0)->native_used, (100000 - 84 * 100) * UINT64_C(20));
    cr_expect_eq(bed_receipt(1)->status, EXEC_OUT_OF_GAS);
    cr_expect_lt(bed_receipt(1)->native_used, (100000 - 84 * 100) * UINT64_C(20));
    for (uint32_t i = 0; i < 2; i++) {
        cr_expect_eq(bed_receipt(i)->gas_used, 100000);
        cr_expect_eq(bed_receipt(i)->pubdata_bytes, 48);
    }
    cr_expect_eq(chain_slot(bed, &a, 7).w[0] | chain_slot(bed, &b, 7).w[0], 0);
}

Test(gas_v2, transient_slots_run_out_of_gas_as_on_ethereum)
{
    bed_contract(0x300, FOREVER(TRANSIENTS " " TRANSIENTS));
    chain_genesis(bed);
    bed_send(0, 0x300, CAP);
    bed_block(false);
    cr_expect_eq(bed_receipt(0)->status, EXEC_OUT_OF_GAS);
    cr_expect_eq(bed_receipt(0)->cap, EXEC_CAP_NONE);
}

Test(gas_v2, units_and_memory_have_caps_that_no_gas_limit_lifts)
{
    bed->l.params.gas_limit = 2u * CAP;
    put_big_codes();
    bed_contract(0x300, BIG_CODES FOREVER(TRANSIENTS));
    bed_contract(0x301, FOREVER(DEAR));
    exec_cursor_start_v2(&bed->l.cursor, UINT64_C(1) << 30, 1u << 20);
    chain_genesis(bed);
    bed_send(0, 0x300, CAP);
    bed_send(0, 0x301, CAP);
    bed_block(false);
    for (uint32_t i = 0; i < 2; i++) {
        cr_expect_eq(bed_receipt(i)->status, EXEC_OUT_OF_NATIVE);
        cr_expect_eq(bed_receipt(i)->gas_used, CAP);
    }
    cr_expect_eq(bed_receipt(0)->cap, EXEC_CAP_MEMORY);
    cr_expect_eq(bed_receipt(1)->cap, EXEC_CAP_NATIVE);
    cr_expect_eq(bed_receipt(1)->native_used, UINT64_C(1) << 28);
    cr_expect_lt(exec_state_memory(bed->l.result.state), (64u << 20) + (32u << 10));
}

/* Calls 0x300 with two numbers and `padding` bytes, from L1: a signature's length would vary. */
static const struct exec_receipt *burn(uint64_t rounds, uint64_t jumpdests, size_t padding)
{
    uint8_t data[72] = {0};
    exec_u256_to_be(data, &(struct exec_u256){{rounds}});
    exec_u256_to_be(data + 32, &(struct exec_u256){{jumpdests}});
    bed_inbox((struct exec_inbox_op){
        .to = world_addr(0x300), .gas_limit = CAP, .data = td_bytes_of(data, 64u + padding)});
    bed_block(true);
    return bed_receipt(0);
}

/* A JUMPDEST is 7 units and a byte 16, which together make any remainder from 6 * 16 on. */
static const struct exec_receipt *burn_exactly(uint64_t units)
{
    const uint64_t first = burn(1, 0, 0)->native_used, round = burn(2, 0, 0)->native_used - first;
    const uint64_t rounds = (units - first - 96u) / round, rest = units - first - rounds * round;
    const uint64_t bytes = 4u * rest % 7u;
    return burn(1u + rounds, (rest - 16u * bytes) / 7u, bytes);
}

Test(gas_v2, the_cap_on_units_is_exact_and_doubles_in_version_3)
{
    char text[2048] = DEAR_LOOP("0 CALLDATALOAD") " 32 CALLDATALOAD @end SUB JUMP .";
    size_t len = strlen(text);
    for (uint32_t i = 0; i <= 512; i++)
        len += (size_t)snprintf(text + len, sizeof text - len, "%s", i < 512 ? "5b" : " end:");
    bed_contract(0x300, text);
    prices(64, 16);
    chain_genesis(bed);
    for (bed->version = 2; bed->version <= 3; bed->version++) {
        const uint64_t cap = bed->version == 2 ? 1u << 28 : 1u << 29;
        const uint64_t units[] = {(1u << 28) + 1u, cap, cap + 1u};
        for (size_t i = 0; i < 3; i++) {
            const struct exec_receipt *r = burn_exactly(units[i]);
            cr_expect_eq(r->success, units[i] <= cap, "version %u, case %zu", bed->version, i);
            cr_expect_eq(r->cap == EXEC_CAP_NATIVE, units[i] > cap);
            cr_expect_eq(r->native_used, units[i] < cap ? units[i] : cap);
        }
        (void)snprintf(text, sizeof text, " %u ", (unsigned)cap);
        cr_expect_not_null(strstr(exec_cap_text(EXEC_CAP_NATIVE, bed->version), text));
    }
}

/* Modulo 2^4095 - 1, (-2)^65537 is -2^17, because 65,537 is 17 modulo 4,095. */
Test(gas_v2, an_rsa_4096_check_pays_only_the_evms_gas)
{
    uint8_t data[96 + 512 + 3 + 512] = {[30] = 2, [63] = 3, [94] = 2, [608] = 1, [610] = 1};
    uint8_t *const base = data + 96, *const modulus = data + 611, want[512];
    memset(modulus, 0xff, 512);
    modulus[0] = 0x7f;
    memcpy(base, modulus, 512);
    memcpy(want, modulus, 512);
    base[511] -= 2;
    want[509] -= 2;
    chain_genesis(bed);
    for (bed->version = 2; bed->version <= 3; bed->version++) {
        struct exec_tx tx = bed_tx(0, 5, 1000000);
        tx.data = td_bytes_of(data, sizeof data);
        bed_add(&tx, 0);
        bed_block(true);
        cr_expect(bed_receipt(0)->success);
        struct td_bytes got; /* a block keeps no output */
        cr_assert_eq(exec_precompile_run(5, bed->version - 1u, tx.data, &(int64_t){131072},
                                         &(int64_t){INT32_MAX}, &bed->l.kept, &got),
                     EXEC_PRE_OK);
        cr_expect(td_bytes_eq(got, td_bytes_of(want, sizeof want)));
        /* Calldata's nonzero and zero bytes, and EIP-7883. */
        cr_expect_eq(bed_receipt(0)->gas_used, 21000u + 1029u * 16u + 94u * 4u + 131072u);
    }
}

/* As many calls as the transaction's value.  Inputs of zeros are charged in full. */
#define CALLS(gas, address, bytes)                                                                 \
    "CALLVALUE l: 0 0 " #bytes " 0 " #address " " #gas " STATICCALL POP 1 SWAP1 SUB DUP1 @l JUMPI"

static void send_calls(uint32_t key, uint64_t to, uint64_t count, uint64_t gas)
{
    struct exec_tx tx = bed_tx(key, to, gas);
    tx.value = exec_u256_of(count);
    bed_add(&tx, key);
}

Test(gas_v2, version_3_caps_point_evaluations_above_what_version_2_allows)
{
    char text[16];
    bed_contract(0x300, CALLS(50000, 10, 192));
    chain_genesis(bed);
    for (uint32_t i = 0; i < 3; i++) {
        const enum exec_cap want[] = {EXEC_CAP_NATIVE, EXEC_CAP_NONE, EXEC_CAP_EVALUATIONS};
        bed->version = i == 0 ? 2 : 3;
        send_calls(0, 0x300, EXEC_ENTRY_EVALUATIONS_MAX + i / 2u, CAP);
        bed_block(true);
        cr_expect_eq(bed_receipt(0)->cap, want[i], "case %u", i);
        cr_expect_eq(bed_receipt(0)->success, i == 1);
    }
    (void)snprintf(text, sizeof text, " %d ", EXEC_ENTRY_EVALUATIONS_MAX);
    cr_expect_not_null(strstr(exec_cap_text(EXEC_CAP_EVALUATIONS, 3), text));
}

Test(gas_v2, slow_precompiles_share_the_cap_on_instructions)
{
    /* The program counts down to 8,192 instructions below the cap: two calls fit, three do not. */
    const struct td_addr program = world_addr(0x302);
    const uint32_t bnez_t0_back = 0xfe029ee3;
    chain_put(bed, &program, 0,
              assemble(1,
                       TEXT(LUI(A0, WORD_AT(0)), LW(T0, A0, 0), ADDI(T0, T0, -1), bnez_t0_back,
                            HOST(STOP, 0)),
                       DATA((EXEC_ENTRY_INSTRUCTIONS_MAX - 8192u) / (1u + RV32_JUMP_COUNT))));
    bed_contract(0x300, CALLS(3000, 1, 128) " 0 0 0 0 0x302 GAS STATICCALL");
    bed_contract(0x301, "0 0 0 0 0x302 GAS STATICCALL " CALLS(3000, 1, 128));
    chain_genesis(bed);
    bed->version = 3;
    for (uint32_t i = 0; i < 4; i++)
        send_calls(i, 0x300u + i % 2u, 2u + i / 2u, 2000000);
    chain_block(bed, false);
    for (uint32_t i = 0; i < 4; i++)
        cr_expect(i < 2 ? bed_receipt(i)->success : bed_receipt(i)->cap == EXEC_CAP_INSTRUCTIONS,
                  "entry %u: %s", i, exec_status_text(bed_receipt(i)->status));
}

Test(gas_v2, time_units_fill_a_block_and_cost_no_gas)
{
    const struct exec_result *r = &bed->l.result;
    struct exec_receipt receipts[2];
    bed_contract(0x300, CALLS(3000, 1, 128));
    chain_genesis(bed);
    for (uint32_t i = 0; i < 2; i++) {
        bed->version = 2u + i;
        send_calls(0, 0x300, 1700, CAP);
        bed_send(1, 0x51, 21000);
        bed_block(true);
        receipts[i] = *bed_receipt(0);
        cr_expect(bed_result(1)->verdict == (i == 0 ? EXEC_TX_OK : EXEC_TX_BLOCK_NATIVE));
        cr_expect_eq(bed->l.cursor.native_excess > 0, i == 1, "a full block raises the fee");
    }
    cr_expect_eq(receipts[0].gas_used, receipts[1].gas_used);
    cr_expect_eq(receipts[0].native_used, receipts[1].native_used);
    send_calls(0, 0x300, 300, CAP);
    send_calls(2, 0x300, 100, CAP);
    bed_block(false);
    cr_expect_eq(r->time_units, UINT64_C(400) * (96000u - 20500u));
    cr_expect_eq(r->time_uncharged, r->time_units);
    cr_expect_lt(r->native_charged, r->native_used + 20000u, "ordinary use does not");
}

Test(gas_v2, time_units_stay_within_what_the_gas_limit_buys)
{
    bed_contract(0x300, CALLS(12000, 12, 160));
    prices(EXEC_NATIVE_PER_GAS_MIN, 16);
    chain_genesis(bed);
    bed->version = 3;
    send_calls(0, 0x300, 20, 300000);
    bed_block(false);
    cr_expect(bed_receipt(0)->success);
    cr_expect_eq(bed_receipt(0)->native_used + bed->l.result.time_units,
                 UINT64_C(300000) * EXEC_NATIVE_PER_GAS_MIN);
}

Test(gas_v2, a_block_of_skipped_transfers_stays_open_at_the_least_target)
{
    bed->l.cursor.native_target = EXEC_NATIVE_TARGET_MIN;
    chain_genesis(bed);
    bed->version = 3;
    for (uint32_t i = 0; i <= 1500; i++)
        bed_send(i == 1427 ? 0 : LAST_KEY, 0x51, 21000);
    chain_block(bed, false);
    cr_expect_eq(bed->l.cursor.native_target, EXEC_NATIVE_TARGET_MIN);
    cr_expect(bed_receipt(1427)->success);
    cr_expect(bed_result(1500)->verdict == EXEC_TX_BLOCK_NATIVE);
}

Test(gas_v2, a_skipped_signature_takes_time_units)
{
    chain_genesis(bed);
    for (bed->version = 2; bed->version <= 3; bed->version++) {
        struct exec_authorization authorization;
        bed_authorize(&authorization, 3, world_addr(0x300));
        struct exec_tx tx = bed_tx(LAST_KEY, 0x51, 90000); /* which it cannot pay */
        bed_add(&tx, LAST_KEY);
        tx.type = 4;
        tx.auth = &authorization;
        tx.auth_count = 1;
        bed_add(&tx, LAST_KEY);
        bed_send(0, 0x51, 21000);
        bed_send(1, 0x51, 20999); /* refused before its signature */
        bed_block(true);
        cr_expect_eq(bed->l.result.time_units,
                     bed->version == 2 ? 0u : 2u * EXEC_TIME_UNITS_SKIPPED);
    }
}

static enum exec_tx_verdict admit(struct exec_tx *tx, uint32_t version)
{
    struct exec_tx decoded;
    bed_add(tx, 0);
    struct td_bytes bytes = bed->l.payload[bed->l.payload_count - 1u];
    cr_assert_eq(exec_tx_decode(&decoded, &bed->l.kept, bytes, 0), EXEC_TX_OK);
    cr_expect_geq(exec_tx_longest_bytes(tx), bytes.len);
    return exec_tx_admit(&bed->l.params, version, &decoded);
}

Test(gas_v2, admission_names_the_cap_and_blocks_agree)
{
    static const uint8_t data[TD_TX_DATA_BYTES_MAX + 1u];
    static const struct exec_u256 slots[200];
    const struct exec_access list = {.slot_count = 200, .slots = slots};
    chain_genesis(bed);
    struct exec_tx tx = bed_tx(0, 0x51, CAP + 1u);
    cr_expect_eq(admit(&tx, 2), EXEC_TX_GAS_CAP);
    tx.gas_limit = CAP;
    tx.data = td_bytes_of(data, sizeof data);
    cr_expect_eq(admit(&tx, 2), EXEC_TX_DATA_SIZE);
    tx.data.len--;
    tx.access = &list;
    tx.access_count = 1;
    cr_expect_eq(admit(&tx, 2), EXEC_TX_SIZE);
    tx.access_count = 0;
    cr_expect_eq(admit(&tx, 2), EXEC_TX_OK);
    bed_block(false);
    cr_expect_eq(bed_result(0)->verdict, EXEC_TX_GAS_CAP);
    cr_expect_eq(bed_result(1)->verdict, EXEC_TX_DATA_SIZE);
    cr_expect_eq(bed_result(2)->verdict, EXEC_TX_SIZE);
    cr_expect(bed_receipt(3)->success);
    cr_expect_eq(bed_receipt(3)->gas_used, 21000 + 10 * 131072); /* EIP-7623 */
    cr_expect_not_null(strstr(exec_tx_verdict_text(EXEC_TX_GAS_CAP), "16777216"));

    bed->l.params.native_limit = 5000000;
    cr_expect_eq(admit(&tx, 1), EXEC_TX_SIZE);
    tx.data.len = 100000;
    cr_expect_eq(admit(&tx, 1), EXEC_TX_ABOVE_BLOCK_NATIVE);
    tx.data.len = 0;
    tx.gas_limit = bed->l.params.gas_limit;
    cr_expect_eq(admit(&tx, 1), EXEC_TX_OK);
    tx.gas_limit++;
    cr_expect_eq(admit(&tx, 1), EXEC_TX_ABOVE_BLOCK_GAS);
}

Test(gas_v2, a_deposits_gas_is_clipped_and_its_mint_stays)
{
    bed_contract(0x300, "INVALID");
    chain_genesis(bed);
    struct exec_inbox_op op = {.sender = world_addr(0x60),
                               .to = world_addr(0x300),
                               .value = exec_u256_of(5),
                               .gas_limit = UINT64_MAX};
    bed_inbox(op);
    op.gas_limit = 0;
    bed_inbox(op);
    bed_block(false);
    cr_expect_eq(bed_receipt(0)->status, EXEC_BAD_OPCODE);
    cr_expect_eq(bed_receipt(0)->gas_used, CAP);
    cr_expect_eq(bed_receipt(1)->status, EXEC_OUT_OF_GAS);
    cr_expect_gt(bed_receipt(1)->native_used, 0);
    cr_expect_eq(bed_balance(0x60), 10);
}

/* ---- calls and estimates, where the next block would run */

static struct {
    struct exec_block_env env;
    struct exec_reader reader;
    struct td_arena frames;
    struct exec_call_at at;
} here;

static const struct exec_call_at *at_next(void)
{
    if (here.frames.base == NULL)
        cr_assert_eq(td_mem_arena_new(&here.frames, exec_evm_arena_bytes(30000000)), TD_OK);
    exec_call_env_next(&here.env, &bed->l.params, &bed->l.cursor, bed->l.cursor.ts_ms + 1000u);
    here.reader = node_ledger_reader(&bed->l);
    td_arena_reset(&bed->l.work);
    td_arena_reset(&here.frames);
    here.at = (struct exec_call_at){.block = &here.env,
                                    .reader = &here.reader,
                                    .arena = &bed->l.work,
                                    .vm_arena = &here.frames};
    return &here.at;
}

static struct exec_tx call_of(uint64_t to)
{
    return (struct exec_tx){.type = 2, .sender = bed->addr[0], .to = world_addr(to)};
}

static struct exec_call_result call(uint64_t to)
{
    struct exec_call_result r;
    const struct exec_tx tx = call_of(to);
    cr_assert_eq(exec_call(at_next(), &tx, &r), TD_OK);
    return r;
}

static struct exec_estimate estimate(uint64_t to)
{
    struct exec_estimate e;
    const struct exec_tx tx = call_of(to);
    cr_assert_eq(exec_estimate(at_next(), &tx, &e), TD_OK);
    return e;
}

static void as_version_1(void)
{
    bed->l.cursor.upgrades = 0;
    bed->l.params.prices.tx_native_max = 2700000;
}

Test(gas_v2, a_call_is_bounded_by_gas_alone_and_an_estimate_names_the_cap)
{
    bed_contract(0x300, DEAR_LOOP("100000"));
    put_big_codes();
    bed_contract(0x301, BIG_CODES "36000 l: " TRANSIENTS " 1 SWAP1 SUB DUP1 @l JUMPI");
    bed_contract(0x302, "8000 l: DUP1 SLOAD POP 1 SWAP1 SUB DUP1 @l JUMPI");
    chain_genesis(bed);
    for (uint64_t to = 0x300; to <= 0x302; to++)
        cr_expect(call(to).receipt.success, "0x%lx", (unsigned long)to);
    cr_expect_eq(estimate(0x300).cap, EXEC_CAP_NATIVE);
    cr_expect_eq(estimate(0x301).cap, EXEC_CAP_MEMORY);
    cr_expect_eq(estimate(0x301).verdict, EXEC_ESTIMATE_FAILED);
    cr_expect_eq(estimate(0x302).cap, EXEC_CAP_GAS);
    cr_expect_eq(estimate(0x302).verdict, EXEC_ESTIMATE_ALLOWANCE);
    as_version_1();
    cr_expect(call(0x300).receipt.success);
    cr_expect_eq(estimate(0x300).cap, EXEC_CAP_NATIVE);
}

Test(gas_v2, an_estimate_holds_for_the_signed_transaction)
{
    bed_contract(0x300, DEAR_LOOP("1000"));
    bed_contract(0x301, "1 7 SSTORE");
    chain_genesis(bed);
    cr_expect_eq(estimate(0x51).gas, 21000);
    cr_expect_eq(estimate(0x301).gas, 21000 + 6 + 22100);
    cr_expect_eq(estimate(0x301).runs, 2);
    uint64_t gas = estimate(0x300).gas;
    struct exec_tx tx = bed_tx(0, 0x300, gas);
    tx.fee_cap = exec_u256_of(UINT64_C(1) << 50);
    bed_add(&tx, 0);
    bed_send(0, 0x300, gas - 1000u); /* more than the longest encoding is worth */
    bed_block(false);
    cr_expect(bed_receipt(0)->success);
    cr_expect_not(bed_receipt(1)->success);
}

Test(gas_v2, calls_and_estimates_keep_a_halts_reason_in_both_versions)
{
    bed_contract(0x300, "INVALID");
    bed_contract(0x301, "3 JUMP");
    chain_genesis(bed);
    for (uint32_t round = 0; round < 2; round++, as_version_1()) {
        cr_expect_eq(call(0x300).receipt.status, EXEC_BAD_OPCODE);
        cr_expect_eq(estimate(0x300).verdict, EXEC_ESTIMATE_FAILED);
        cr_expect_eq(estimate(0x300).call.receipt.status, EXEC_BAD_OPCODE);
        cr_expect_eq(estimate(0x301).call.receipt.status, EXEC_BAD_JUMP);
    }
}

Test(gas_v2, a_call_tells_what_version_1_misses_of_osaka)
{
    bed_contract(0x200, "1 .1e");
    bed_contract(0x201, "0 0 0 0 0x0b 5000 STATICCALL");
    chain_genesis(bed);
    cr_expect(call(0x200).receipt.success);
    for (uint32_t i = 0; i < 3; i++)
        cr_expect_eq(call((uint32_t[]){0x200, 0x201, 0x100}[i]).missing, EXEC_MISSING_NONE);
    as_version_1();
    cr_expect_eq(call(0x200).receipt.status, EXEC_BAD_OPCODE);
    cr_expect_eq(call(0x200).missing, EXEC_MISSING_CLZ);
    cr_expect_eq(call(0x201).missing, EXEC_MISSING_PRECOMPILE);
    cr_expect_eq(call(0x100).missing, EXEC_MISSING_P256VERIFY);
    cr_expect_eq(call(0x04).missing, EXEC_MISSING_NONE);
}

static bool at_the_tenth(void *self)
{
    return ++*(uint32_t *)self >= 10;
}

Test(gas_v2, a_call_can_be_cancelled)
{
    struct exec_call_result r;
    uint32_t asked = 0;
    const struct exec_tx tx = call_of(0x300);
    bed_contract(0x300, FOREVER("0 0 0 0 4 GAS STATICCALL POP"));
    chain_genesis(bed);
    struct exec_call_at at = *at_next();
    at.cancelled = at_the_tenth;
    at.cancelled_self = &asked;
    cr_expect_eq(exec_call(&at, &tx, &r), TD_E_CANCELLED);
    cr_expect_eq(asked, 10);
}
