/* Code that several blocks of a run read, natively or in the guest that TD_GUEST names. */
#define _GNU_SOURCE
#include <stdlib.h>

#include "base/host/mem.h"
#include "executor/evm/run_codes.h"
#include "tests/executor/block/bed_v2.h"
#include "tests/executor/block/guest.h"

#define READER 0x300u
#define FIRST 0x10000u
/* Adds a PUSH's data and both copies of its first word to slot 0. */
#define READS_ITSELF                                                                               \
    "0x1122334455667788 32 0 0 CODECOPY 32 0 32 ADDRESS EXTCODECOPY @sum JUMP "                    \
    "sum: 0 MLOAD ADD 32 MLOAD ADD 0 SLOAD ADD 0 SSTORE STOP .aabb"
#define FIRST_PUSH "\x67\x11\x22\x33\x44\x55\x66\x77\x88"

static struct guest guest;
static struct td_arena memory;

static void open_bed(void)
{
    bed_open_v2();
    const char *image = getenv("TD_GUEST");
    if (image != NULL) {
        guest_load(&guest, image);
        bed->l.slopes = false;
    }
    cr_assert_eq(td_mem_arena_new(&memory, EXEC_BLOCK_ARENA_BYTES), TD_OK);
}

static void close_bed(void)
{
    td_mem_arena_free(&memory);
    if (guest.elf != NULL)
        guest_free(&guest);
    bed_close();
}

TestSuite(run_codes, .init = open_bed, .fini = close_bed);

static void call_in_a_block(uint64_t to, uint64_t gas)
{
    struct exec_tx tx = chain_tx(bed, 0, chain_nonce(bed, 0));
    tx.to = world_addr(to);
    tx.gas_limit = gas;
    bed_add(&tx, 0);
    chain_block(bed, false);
    cr_assert_eq(bed_receipt(0)->status, EXEC_SUCCESS);
}

/* A run that is accepted must state what the chain did. */
static bool is_accepted(void)
{
    if (guest.elf == NULL)
        return bed_replay() == TD_OK;
    const struct exec_statement want = chain_run_statement(bed);
    const struct guest_outcome got = guest_run_both_forms(&guest, bed, false);
    cr_expect(got.stop == RV32_STOP_BREAK || guest_states(&got, &want));
    return got.stop == RV32_STOP_HALT;
}

/* The occurrence after `previous` in the run's input; the first if that is NULL. */
static uint8_t *copy_of(const void *bytes, size_t len, const uint8_t *previous)
{
    size_t count;
    const uint8_t *input = (const uint8_t *)chain_run_words(bed, &count);
    const size_t skipped = previous == NULL ? 0 : (size_t)(previous - input) + 1u;
    uint8_t *found = memmem(input + skipped, 4u * count - skipped, bytes, len);
    cr_assert_not_null(found);
    return found;
}

Test(run_codes, only_the_first_copy_is_read_and_it_is_checked)
{
    const struct td_addr reader = bed_contract(READER, READS_ITSELF);
    bed_start();
    chain_run_begin(bed);
    call_in_a_block(READER, 100000);
    call_in_a_block(READER, 100000);
    const uint32_t len = chain_account(bed, &reader)->code_bytes;
    uint8_t *first = copy_of(FIRST_PUSH, 9, NULL), *second = copy_of(FIRST_PUSH, 9, first);
    cr_expect(is_accepted());
    first[len - 1u] ^= 1u;
    cr_expect_not(is_accepted());
    second[len - 1u] ^= 1u;
    cr_expect_not(is_accepted());
    first[len - 1u] ^= 1u;
    memset(second, 0xfe, len);
    cr_expect(is_accepted());
}

/* Checks the last block's witness, with a cache that has `code` under the hash of READER's. */
static enum exec_witness_fault fault_with(const struct exec_tree_head *old, struct td_bytes code)
{
    const struct td_addr reader = world_addr(READER);
    struct exec_tree_head now;
    struct exec_witness w;
    cr_assert_eq(exec_witness_open(&w, bed->l.witness.words, bed->l.witness.word_count), TD_OK);
    w.shared = exec_run_codes_new(&memory);
    (void)exec_run_codes_intern(w.shared, &chain_account(bed, &reader)->code_hash, code);
    w.account_next = w.count[EXEC_WITNESS_ACCOUNTS];
    w.slot_next = w.count[EXEC_WITNESS_SLOTS];
    w.code_next = w.count[EXEC_WITNESS_CODES];
    const enum td_error err =
        exec_witness_finish(&w, bed->l.result.state, old, &memory, &now, NULL);
    cr_expect_eq(err == TD_OK, w.fault == EXEC_WITNESS_FINE);
    return w.fault;
}

Test(run_codes, an_equal_hash_with_another_digest_is_refused)
{
    bed_contract(READER, ".5f00");
    bed_start();
    const struct exec_tree_head old = {bed->l.cursor.tree_root, bed->l.cursor.leaf_count};
    chain_run_begin(bed);
    call_in_a_block(READER, 100000);
    cr_expect_eq(fault_with(&old, td_bytes_of("\x5f\x00", 2)), EXEC_WITNESS_FINE);
    cr_expect_eq(fault_with(&old, td_bytes_of("\x5f\x01", 2)), EXEC_WITNESS_CODE_DIGEST);
    cr_expect_eq(fault_with(&old, td_bytes_of("\x5f", 1)), EXEC_WITNESS_CODE_DIGEST);
}

/* The room for analyses ends first, then that for entries. */
Test(run_codes, a_full_cache_leaves_code_to_its_block)
{
    enum { A_BLOCK = 700, BLOCKS = 6, CODES = A_BLOCK * BLOCKS, BYTES = 4096 };
    _Static_assert(CODES > EXEC_RUN_CODES_MAX && BYTES * EXEC_RUN_CODES_MAX >= EXEC_RUN_CODES_BYTES,
                   "the cache fills");
    static uint8_t codes[CODES][BYTES];
    for (uint32_t i = 0; i < CODES; i++) {
        const uint8_t returns_i[] = {0x61, (uint8_t)(i >> 8), (uint8_t)i, 0x5f, 0x52, 0x59, 0x5f,
                                     0xf3};
        const struct td_addr at = world_addr(FIRST + i);
        memset(codes[i], 0x7f, BYTES);
        memcpy(codes[i], returns_i, sizeof returns_i);
        chain_put(bed, &at, 0, td_bytes_of(codes[i], BYTES));
    }
    /* Each adds up what the 700 contracts from FIRST + 700 * (its address - READER) return. */
    for (uint32_t i = 0; i < BLOCKS; i++)
        bed_contract(READER + i,
                     "700 l: 1 SWAP1 SUB 32 0 0 0 0x300 ADDRESS SUB 700 MUL DUP6 ADD 0x10000 ADD "
                     "GAS STATICCALL 0 MLOAD MUL 0 SLOAD ADD 0 SSTORE DUP1 @l JUMPI");
    bed_start();
    chain_run_begin(bed);
    for (uint32_t i = 0; i < BLOCKS; i++)
        call_in_a_block(READER + i, 1u << 24);
    call_in_a_block(READER + BLOCKS - 1u, 1u << 24);
    cr_expect_eq(bed_slot(READER + BLOCKS - 1u, 0),
                 (uint64_t)A_BLOCK * (2u * CODES - A_BLOCK - 1u));

    const uint8_t *cached = codes[CODES - 1], *uncached = codes[CODES - A_BLOCK];
    copy_of(cached, BYTES, copy_of(cached, BYTES, NULL))[2] ^= 1u;
    cr_expect(is_accepted());
    copy_of(uncached, BYTES, copy_of(uncached, BYTES, NULL))[BYTES - 1] ^= 1u;
    cr_expect_not(is_accepted());
}
