/* What a block of version 4 counts once, and what it adds to its entries' charges.  Each block also
 * runs in the guest, whose statement has the block's units. */
#include "executor/block/costs.h"
#include "tests/executor/block/edited_run.h"

#define FIRST 0x300u /* and the next two: the same code again, and another of its length */
#define CALLER 0x310u
#define COPIER 0x311u
#define CALLS_LONG 0x312u
#define LONG 0x400u
#define LONG_CODES 12u
#define STARVING_GAS 52000u
#define READS_PRECOMPILES 0x313u
#define WORDS 100u
#define WORD_UNITS ((uint64_t)EXEC_NATIVE_V2_CODE_WORD + EXEC_NATIVE_V2_ANALYSE_WORD)
#define LOAD (WORDS * WORD_UNITS)

static void open_in(uint32_t version)
{
    static uint8_t code[EXEC_CODE_BYTES_MAX]; /* each begins with STOP */
    edited_run_open(version);
    for (uint32_t i = 0; i < 3; i++) {
        const struct td_addr at = world_addr(FIRST + i);
        code[1] = i == 2;
        chain_put(bed, &at, 0, td_bytes_of(code, (size_t)32 * WORDS));
    }
    for (uint8_t i = 1; i <= LONG_CODES; i++) {
        const struct td_addr at = world_addr(LONG + i);
        code[1] = i;
        chain_put(bed, &at, 0, td_bytes_of(code, sizeof code));
    }
    bed_contract(CALLS_LONG, "12 l: 0 0 0 0 DUP5 0x400 ADD GAS STATICCALL SWAP1 SUB DUP1 @l JUMPI");
    bed_contract(CALLER, "0 0 0 0 0 0x300 GAS CALL 0 0 0 0 0 0x301 GAS CALL 0 0 REVERT");
    bed_contract(COPIER, "32 0 0 0x300 EXTCODECOPY");
    bed_contract(READS_PRECOMPILES, "1 BALANCE 2 BALANCE 0x100 BALANCE 1 BALANCE 0x12 BALANCE");
    bed->l.params.prices = (struct exec_prices){.native_per_gas = EXEC_NATIVE_PER_GAS_MIN,
                                                .gas_per_pubdata_byte = EXEC_GAS_PER_BYTE_MAX};
    chain_genesis(bed);
    bed_block(false);
}

static void open_newest(void)
{
    open_in(EXEC_VERSION_MAX);
}

TestSuite(shared_reads, .init = open_newest, .fini = edited_run_close);

/* Published bytes are charged at once, but used only when their chunk is closed. */
static uint64_t charged_without_data(void)
{
    const struct exec_result *r = &bed->l.result;
    return r->native_charged - (r->data_on.len + r->data_off.len) * EXEC_NATIVE_V2_CHUNK_BYTE;
}

/* Returns what the last block counts beyond its receipts and its own price. */
static int64_t beyond_receipts(void)
{
    const struct exec_result *r = &bed->l.result;
    uint64_t units =
        EXEC_NATIVE_V2_BLOCK + EXEC_NATIVE_OF(exec_cursor_version(&bed->l.cursor), SHARED);
    for (uint32_t i = 0; i < bed->l.block.payload_count; i++)
        units += bed_receipt(i)->native_used;
    cr_expect_eq(r->native_used, charged_without_data());
    return (int64_t)(r->native_used - units);
}

/* Returns the same for a new block that calls these contracts, up to a 0. */
static int64_t calling(const uint64_t *contracts)
{
    for (uint32_t i = 0; contracts[i] != 0; i++)
        bed_send(i, contracts[i], 200000);
    bed_block(false);
    return beyond_receipts();
}
#define CALLING(...) calling((const uint64_t[]){__VA_ARGS__, 0})

Test(shared_reads, a_block_counts_each_code_once_and_receipts_keep_the_whole_charge)
{
    cr_expect_eq(CALLING(FIRST, FIRST + 2u), 0, "distinct codes");
    cr_expect_eq(CALLING(FIRST, FIRST, FIRST + 1u), -2 * (int64_t)LOAD);
    for (uint32_t i = 1; i < 3; i++) {
        const uint64_t bytes = bed->l.block.payload[i].len - bed->l.block.payload[0].len;
        cr_expect_eq(bed_receipt(i)->native_used - bed_receipt(0)->native_used,
                     bytes * (EXEC_NATIVE_V2_ENTRY_BYTE + EXEC_NATIVE_V2_DECODE_BYTE));
    }
}

Test(shared_reads, an_entry_that_reverts_has_loaded_a_code_and_loads_it_only_once)
{
    cr_expect_eq(CALLING(CALLER, FIRST), -(int64_t)LOAD);
    cr_expect_eq(CALLING(FIRST, CALLER), -(int64_t)LOAD);
}

Test(shared_reads, copying_a_code_does_not_analyse_it)
{
    cr_expect_eq(CALLING(COPIER, FIRST), 0);
}

Test(shared_reads, the_cache_of_a_run_never_counts)
{
    chain_run_begin(bed);
    for (uint32_t block = 0; block < 3; block++) {
        struct exec_tx tx = chain_tx(bed, 0, block);
        tx.to = world_addr(FIRST);
        bed_add(&tx, 0);
        chain_block(bed, false);
        cr_expect_eq(beyond_receipts(), 0);
    }
    cr_expect_eq(bed_replay(), TD_OK);
}

/* The entries with little gas have the units for some of the long codes only. */
Test(shared_reads, a_load_that_runs_out_of_units_neither_counts_as_one_nor_is_given_back)
{
    const uint64_t each = EXEC_CODE_BYTES_MAX / 32u * WORD_UNITS;
    for (uint32_t i = 0; i < 3; i++)
        bed_send(i, CALLS_LONG, i == 1 ? 200000 : STARVING_GAS);
    bed_block(false);
    for (uint32_t i = 0; i < 3; i++)
        cr_expect_eq(bed_receipt(i)->status, i == 1 ? EXEC_SUCCESS : EXEC_OUT_OF_NATIVE);
    const uint64_t paid =
        (STARVING_GAS - UINT64_C(84) * EXEC_GAS_PER_BYTE_MAX) * EXEC_NATIVE_PER_GAS_MIN / each;
    cr_assert_lt(paid, LONG_CODES);
    cr_expect_eq(beyond_receipts(), -(int64_t)(2u * (paid * each + WORD_UNITS)));
}

Test(shared_reads, the_block_pays_once_for_each_precompile_that_is_read)
{
    cr_expect_eq(CALLING(READS_PRECOMPILES), INT64_C(3) * EXEC_NATIVE_V2_COLD_ACCOUNT);
    cr_expect_eq(CALLING(READS_PRECOMPILES, READS_PRECOMPILES),
                 INT64_C(3) * EXEC_NATIVE_V2_COLD_ACCOUNT - (int64_t)WORD_UNITS);
}

Test(unshared_reads, version_3_counts_every_load_and_no_precompile, .fini = edited_run_close)
{
    open_in(TD_PROTOCOL_ENVELOPES);
    cr_expect_eq(CALLING(FIRST, FIRST, READS_PRECOMPILES), 0);
}

Test(shared_reads, a_signature_without_a_key_counts_its_full_recovery)
{
    struct exec_tx tx = chain_tx(bed, 0, 0);
    chain_sign(bed, &tx, 0);
    tx.r = exec_u256_of(5); /* no point has this x */
    const uint64_t bytes = chain_tx_bytes(bed, &tx).len;
    chain_add(bed, &tx);
    bed_block(false);
    const struct exec_result *r = &bed->l.result;
    cr_expect_eq(r->native_used - charged_without_data(),
                 EXEC_NATIVE_V4_SHARED + exec_native_hashing(4, bytes) +
                     exec_native_decoding(4, bytes) + EXEC_NATIVE_V4_SENDER +
                     EXEC_NATIVE_V4_BAD_SIGNATURE);
    cr_expect_eq(r->time_units, EXEC_TIME_UNITS_SKIPPED_V4);
}
