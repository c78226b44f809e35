/* From protocol version 1 to 2: which headers may follow, what the cursor becomes, and that version
 * 1 stays what release 0.1 executed. */
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "executor/genesis.h"
#include "tests/executor/block/bed_v2.h"
#include "tests/executor/block/random.h"

static void open_v1(void)
{
    bed_open(chain_new());
    chain_genesis(bed);
}

TestSuite(upgrade, .init = open_v1, .fini = bed_close);

/* A run's words have every state read, hint and starting total; the point after it has the rest.
 * The digest is what the same loop gives with the executor of release 0.1. */
Test(version_1, is_bit_for_bit_what_release_0_1_executed)
{
    struct random_blocks r;
    struct td_keccak k;
    struct td_hash digest;
    char text[TD_HASH_TEXT_BYTES];
    size_t count;
    random_blocks_init(&r, 20);
    r.c->l.slopes = false;
    td_keccak_init(&k);
    for (uint32_t i = 0; i < 400; i++) {
        chain_run_begin(r.c);
        random_block(&r);
        const uint32_t *words = chain_run_words(r.c, &count);
        struct exec_statement s = chain_run_statement(r.c);
        td_keccak_update(&k, words, 4u * count);
        td_keccak_update(&k, s.after.b, TD_HASH_BYTES);
        td_keccak_update(&k, r.c->l.result.receipts_root.b, TD_HASH_BYTES);
    }
    td_keccak_final(&k, &digest);
    td_hash_print(text, &digest);
    cr_expect_str_eq(text, "0xe12f3222029fc6990147cec4084c0e253c668c2b3b6201d7957c875723256d07");
    random_blocks_free(&r);
}

Test(upgrade, the_first_block_of_a_batch_raises_the_version_and_one_run_spans_both)
{
    struct td_hash last_v1;
    chain_run_begin(bed);
    bed_send(0, 0x51, 50000);
    chain_block(bed, true);
    cr_expect_gt(bed_receipt(0)->gas_used, 21000); /* version 1 adds the bytes */
    last_v1 = bed->l.result.state_commitment;
    bed->version = 2;
    bed_send(1, 0x52, 21000);
    bed_block(false);
    cr_expect(bed_receipt(0)->success);
    cr_expect_eq(exec_cursor_version(&bed->l.cursor), 2);
    cr_expect_eq(bed->l.cursor.native_target, bed->l.params.native_limit);
    cr_expect_eq(bed->l.cursor.data_target, 32768);
    cr_expect(td_hash_eq(&bed->l.batch.pre_state, &last_v1));
    struct exec_batch as_v1 = bed->l.batch;
    struct td_hash one, two;
    as_v1.upgrades = 0;
    exec_batch_hash(&one, &as_v1, &bed->l.params);
    exec_batch_hash(&two, &bed->l.batch, &bed->l.params);
    cr_expect_not(td_hash_eq(&one, &two), "the batch's hash has its version");
    bed_block(true); /* a run that starts within a batch of version 2 */
}

Test(upgrade, a_raise_within_a_batch_is_refused)
{
    chain_block(bed, false);
    bed->version = 2;
    cr_expect_eq(chain_try(bed, false), TD_E_CORRUPT);
    cr_expect_eq(chain_try(bed, true), TD_E_CORRUPT);
}

Test(upgrade, a_lower_or_unknown_version_is_refused)
{
    bed->version = 3;
    cr_expect_eq(chain_try(bed, true), TD_E_CORRUPT);
    bed->version = 2;
    chain_block(bed, true);
    bed->version = 1;
    cr_expect_eq(chain_try(bed, true), TD_E_CORRUPT);
    bed->version = 3;
    chain_block(bed, true);
    bed_raise_to_newest();
    bed->version = EXEC_VERSION_MAX - 1u;
    cr_expect_eq(chain_try(bed, true), TD_E_CORRUPT);
    bed->version = EXEC_VERSION_MAX + 1u;
    cr_expect_eq(chain_try(bed, true), TD_E_CORRUPT);
}

/* An empty block's witness holds for any header, so only the flags can be at fault. */
Test(upgrade, the_proven_program_refuses_escape_blocks_and_versions_out_of_turn)
{
    static const uint8_t REFUSED[] = {0x04, 0x08, 0x10, 0x14, 0x20};
    struct exec_run_start start;
    size_t count, at;
    chain_block(bed, false);
    chain_run_begin(bed);
    chain_block(bed, false);
    uint32_t *words = (uint32_t *)(uintptr_t)chain_run_words(bed, &count);
    cr_assert_eq(exec_run_get_start(&start, &at, words, count), TD_OK);
    uint8_t *flags = (uint8_t *)(words + at + 1u + EXEC_WITNESS_HEADER_WORDS) + 1u + 24u;
    cr_assert_eq(*flags, 0);
    cr_expect_eq(bed_replay(), TD_OK);
    for (size_t i = 0; i < sizeof REFUSED; i++) {
        *flags = REFUSED[i];
        cr_expect_eq(bed_replay(), TD_E_CORRUPT, "flags 0x%02x", *flags);
    }
}

Test(upgrade, prices_of_an_older_chain_are_clamped)
{
    bed->l.params.prices.native_per_gas = 1;
    bed->l.params.prices.gas_per_pubdata_byte = 174;
    bed->version = 2;
    struct exec_tx tx = bed_tx(0, 0x51, 21000);
    tx.value = exec_u256_of(1);
    bed_add(&tx, 0);
    bed_block(false);
    cr_expect(bed_receipt(0)->success);
    cr_expect_eq(bed->l.result.env.prices.native_per_gas, 20);
    cr_expect_eq(bed->l.result.env.prices.gas_per_pubdata_byte, 100);
}

Test(version_2_cursor, the_commitment_is_the_hash_of_340_bytes_under_its_own_tag)
{
    uint8_t bytes[340] = {[51] = 7,  [59] = 9,  [191] = 2, [197] = 2, [206] = 8, [215] = 3,
                          [223] = 4, [255] = 5, [287] = 6, [295] = 9, [303] = 9, [339] = 1};
    struct exec_cursor c = {.leaf_count = 7, .number = 9};
    struct td_hash got, want;
    exec_cursor_start_v2(&c, 0x20000, 0x800);
    c.native_excess = 3;
    c.data_excess = 4;
    c.fee_floor = exec_u256_of(5);
    c.burned = exec_u256_of(6);
    c.history.root.e[8].v = 1;
    static const uint8_t TAG[] = "TandemState2";
    memcpy(bytes, TAG, sizeof TAG - 1);
    td_keccak256(&want, bytes, sizeof bytes);
    exec_cursor_commit(&got, &c);
    cr_expect(td_hash_eq(&got, &want));
}

Test(version_2_cursor, the_extension_has_one_encoding)
{
    struct exec_cursor c = {.number = 9}, d = {.number = 9};
    uint8_t bytes[EXEC_CURSOR_EXTENSION_BYTES];
    exec_cursor_extension_encode(bytes, &c);
    cr_expect_eq(exec_cursor_extension_decode(&d, td_bytes_of(bytes, sizeof bytes)), TD_OK);
    bytes[35] = 1; /* an excess in version 1, which its commitment would not bind */
    cr_expect_eq(exec_cursor_extension_decode(&d, td_bytes_of(bytes, sizeof bytes)), TD_E_RANGE);
    exec_cursor_start_v2(&c, 1u << 17, 1024);
    c.native_excess = 5;
    c.data_excess = UINT64_MAX;
    exec_cursor_extension_encode(bytes, &c);
    cr_assert_eq(exec_cursor_extension_decode(&d, td_bytes_of(bytes, sizeof bytes)), TD_OK);
    cr_expect(d.number == 9 && d.upgrades == 1 && d.native_target == 1u << 17 &&
              d.data_target == 1024 && d.native_excess == 5 && d.data_excess == UINT64_MAX);
    for (uint8_t version = 0; version <= EXEC_VERSION_MAX + 1u; version += EXEC_VERSION_MAX + 1u) {
        bytes[3] = version;
        cr_expect_eq(exec_cursor_extension_decode(&d, td_bytes_of(bytes, sizeof bytes)),
                     TD_E_UNSUPPORTED);
    }
    c.data_target = 1023;
    exec_cursor_extension_encode(bytes, &c);
    cr_expect_eq(exec_cursor_extension_decode(&d, td_bytes_of(bytes, sizeof bytes)), TD_E_RANGE);
    cr_expect_eq(d.data_target, 1024);
}

Test(version_2_genesis, has_bounds_on_prices_and_targets, .init = bed_open_v2, .fini = bed_close)
{
    static const struct {
        uint64_t per_gas, per_byte, native_target, data_target;
        enum exec_genesis want;
    } CASES[] = {
        {20, 100, 1u << 17, 1024, EXEC_GENESIS_OK},
        {19, 100, 1u << 17, 1024, EXEC_GENESIS_NATIVE_PER_GAS},
        {20, 101, 1u << 17, 1024, EXEC_GENESIS_GAS_PER_BYTE},
        {20, 100, (1u << 17) - 1u, 1024, EXEC_GENESIS_NATIVE_TARGET},
        {20, 100, EXEC_TARGET_MAX + 1u, 1024, EXEC_GENESIS_NATIVE_TARGET},
        {20, 100, 1u << 17, 1023, EXEC_GENESIS_DATA_TARGET},
    };
    chain_genesis(bed);
    const struct exec_reader reader = node_ledger_reader(&bed->l);
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        bed->l.params.prices.native_per_gas = CASES[i].per_gas;
        bed->l.params.prices.gas_per_pubdata_byte = CASES[i].per_byte;
        exec_cursor_start_v2(&bed->l.cursor, CASES[i].native_target, CASES[i].data_target);
        cr_expect_eq(exec_genesis_check(&bed->l.params, &bed->l.cursor, &reader), CASES[i].want,
                     "case %zu", i);
    }
}
