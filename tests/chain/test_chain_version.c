/* chain/blocks in protocol versions 2 and 4, and across the raises to them.
 * Method: execute blocks, open the store again, read files back; runs out of the archive must end
 * where the chain does.  Where there is a guest image every block also runs in it (paranoid). */
#define _XOPEN_SOURCE 700 /* mkdtemp, nftw */
#include <criterion/criterion.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "chain/batch/runs.h"
#include "chain/blocks/chunks.h"
#include "chain/blocks/recent.h"
#include "executor/system.h"
#include "tests/chain/chain_bed.h"

#define CACHE_BYTES 8192u

static struct bed bed;
static char folder[64];
static const struct td_addr TARGET = {{0x77, [19] = 1}};

static void begin(uint32_t version)
{
    snprintf(folder, sizeof folder, "/tmp/version-XXXXXX");
    cr_assert_not_null(mkdtemp(folder));
    genesis_version = version;
    bed.archive = folder;
#ifdef TD_GUEST
    bed.guest = TD_GUEST;
#endif
    bed_init(&bed, CACHE_BYTES);
}

static int remove_one(const char *path, const struct stat *about, int flag, struct FTW *ftw)
{
    (void)about, (void)flag, (void)ftw;
    return remove(path);
}

static void end(void)
{
    bed_free(&bed);
    cr_assert_eq(nftw(folder, remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

TestSuite(node_chain_version, .fini = end);

/* The bed's entries as a block, and what the store then has of it. */
static struct node_block block(bool end_batch)
{
    struct node_executed e;
    struct node_block b;
    bed_block(&bed, end_batch);
    cr_assert(node_chain_payload_valid(bed.genesis, &bed.header,
                                       td_bytes_of(bed.payload, bed.payload_len), NULL));
    cr_assert_eq(bed_execute(&bed, &e), TD_OK, "%s", node_chain_why(bed.chain));
    bed_commit(&bed, &e);
    cr_assert_eq(node_block_load(bed.genesis, bed.reader, e.height, true, true, &bed.arena, &b),
                 TD_OK);
    node_executed_free(&e);
    return b;
}

static void pay(uint32_t from, uint64_t gas, struct td_bytes data)
{
    struct exec_tx tx = {.nonce = bed.nonces[from]++,
                         .gas_limit = gas,
                         .to = TARGET,
                         .value = exec_u256_of(1),
                         .data = data};
    (void)bed_send(&bed, from, &tx);
}

static struct td_hash point_after(uint64_t height)
{
    struct node_chain_point p;
    struct td_hash out;
    cr_assert_eq(node_chain_point_at(bed.chain, height, &p), TD_OK);
    exec_point_digest(&out, &p.cursor, &p.batch);
    return out;
}

static void expect_one_run(uint64_t first, uint64_t last)
{
    struct exec_statement s;
    struct td_arena memory;
    struct td_bytes run;
    const struct td_hash before = point_after(first - 1u), after = point_after(last);
    cr_assert_eq(node_runs_next(&run, folder, &first, last), TD_OK);
    cr_expect_eq(first, last + 1u);
    cr_assert_eq(td_mem_arena_new(&memory, EXEC_BLOCK_ARENA_BYTES), TD_OK);
    const uint32_t *words = (const void *)run.ptr;
    cr_assert_eq(exec_run(&s, words + 1, words[0] / 4, &memory), TD_OK);
    cr_expect(td_hash_eq(&s.before, &before) && td_hash_eq(&s.after, &after));
    td_mem_arena_free(&memory);
    free((void *)(uintptr_t)run.ptr);
}

Test(node_chain_version, a_new_chain_has_its_targets_and_21000_gas_pay_a_transfer)
{
    begin(2);
    cr_expect_eq(bft_header_version(&bed.genesis->header), 2);
    pay(0, 21000, td_bytes_of(NULL, 0));
    const struct node_block b = block(false);
    cr_assert_eq(b.receipt_count, 1);
    cr_expect(b.receipts[0].success);
    cr_expect_eq(b.gas_used, 21000);
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
    const struct exec_cursor *c = node_chain_cursor(bed.chain);
    cr_expect_eq(exec_cursor_version(c), 2);
    cr_expect_eq(c->native_target, bed.genesis->native_target);
    cr_expect_eq(c->data_target, bed.genesis->data_target);
    (void)block(true); /* the open batch goes on from the store */
    struct node_archive_batch batch;
    cr_assert_eq(node_archive_batch(folder, 0, &batch), TD_OK);
    cr_expect_eq(batch.closed.version, 2);
}

Test(node_chain_version, a_raise_is_kept_in_store_past_and_archive)
{
    struct node_archive_batch batch;
    struct node_executed e;
    struct td_hash hash;
    char past[96];
    uint64_t units;
    begin(1);
    pay(0, 21000, td_bytes_of(NULL, 0));
    cr_expect(!block(false).receipts[0].success, "version 1 stays as it is");
    bed.raise = true;
    bed_block(&bed, false);
    cr_expect_eq(bed_execute(&bed, &e), TD_E_CORRUPT, "in the middle of a batch");
    (void)block(true);
    bed.raise = true;
    const struct node_block raising = block(false);
    pay(0, 21000, td_bytes_of(NULL, 0));
    const struct node_block after = block(true);
    cr_expect(after.receipts[0].success);
    (void)block(false);

    snprintf(past, sizeof past, "%s/past", folder);
    node_chain_keep_past(bed.chain, past);
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
    node_chain_keep_past(bed.chain, past);
    cr_expect_eq(node_chain_oldest(bed.chain), 0);
    cr_expect_eq(node_chain_cursor(bed.chain)->native_target, bed.genesis->params.native_limit);
    for (uint32_t i = 0; i < 2; i++) {
        cr_assert_eq(node_archive_batch(folder, i, &batch), TD_OK);
        cr_expect_eq(batch.closed.version, i + 1u);
        node_closed_hash(&hash, &batch.closed, &bed.genesis->params, &batch.inbox_acc);
        cr_expect(td_hash_eq(&hash, &batch.hash));
    }
    cr_expect_eq(batch.native_used, raising.native_used + after.native_used);
    cr_assert_eq(node_runs_units(&units, folder, 3, 4), TD_OK);
    cr_expect_eq(units, batch.native_used);
    expect_one_run(1, 5);
    expect_one_run(3, 4);
    expect_one_run(4, 5);
}

Test(node_chain_version, only_version_2_has_room_for_128_kib_of_calldata)
{
    static const uint8_t zeros[TD_TX_DATA_BYTES_MAX];
    begin(1);
    pay(0, 2000000, td_bytes_of(zeros, sizeof zeros));
    const struct td_bytes entry = bed.entries[0];
    bed_block(&bed, false);
    cr_expect(!node_chain_payload_valid(bed.genesis, &bed.header,
                                        td_bytes_of(bed.payload, bed.payload_len), NULL));
    bed_entry(&bed, entry);
    bed.raise = true;
    const struct node_block b = block(false);
    cr_assert_eq(b.receipt_count, 1);
    cr_expect(b.receipts[0].success);
    cr_expect_eq(b.gas_used, 21000u + 10u * sizeof zeros); /* EIP-7623's floor */
}

/* Logs are what makes receipts large: 8 gas a byte. */
Test(node_chain_version, a_block_of_30_m_gas_in_logs_is_executed_stored_and_a_run)
{
    /* As init code: while more than 600,000 gas are left, LOG0 of 64 KiB. */
    static const uint8_t LOGS[] = {0x5b, 0x62, 0x01, 0x00, 0x00, 0x5f, 0xa0, 0x62,
                                   0x09, 0x27, 0xc0, 0x5a, 0x11, 0x5f, 0x57, 0x00};
    const uint64_t limits[] = {EXEC_TX_GAS_MAX, 30000000u - EXEC_TX_GAS_MAX};
    begin(2);
    for (uint32_t i = 0; i < 2; i++) {
        struct exec_tx tx = {
            .gas_limit = limits[i], .is_create = true, .data = td_bytes_of(LOGS, sizeof LOGS)};
        (void)bed_send(&bed, i, &tx);
    }
    const struct node_block b = block(true);
    cr_assert_eq(b.receipt_count, 2);
    cr_expect(b.receipts[0].success && b.receipts[1].success);
    cr_expect_gt(b.gas_used, 28800000);
    cr_expect_gt(b.receipts[0].log_count + b.receipts[1].log_count, 50);
    expect_one_run(1, 1);
}

static const struct td_addr SYSTEM_MESSENGER = {{[18] = 0x80, 0x02}};

static struct td_hash stored_hash(uint64_t at, uint64_t number)
{
    const struct exec_u256 slot = exec_u256_of(number);
    struct exec_u256 value;
    struct td_hash hash;
    cr_assert_eq(node_chain_slot_at(bed.chain, at, &EXEC_HISTORY_ADDRESS, &slot, &value), TD_OK);
    exec_u256_to_be(hash.b, &value);
    return hash;
}

Test(node_chain_version, block_hashes_and_the_open_chunk_outlive_a_restart)
{
    static const uint8_t LOGS_HASH_OF_1[] = {0x60, 0x01, 0x40, 0x5f, 0x5f, 0xa1};
    static const uint8_t MESSAGE[68 + 3008] = {
        0x62, 0xf8, 0x4b, 0x24, [35] = 32, [66] = 0x0b, 0xc0};
    struct exec_chunk chunk;
    struct td_keccak data;
    struct td_hash hash;
    begin(2);
    (void)bed_call(&bed, 0, &SYSTEM_MESSENGER, td_bytes_of(MESSAGE, sizeof MESSAGE));
    const struct td_hash first = block(false).hash;
    (void)block(false);
    (void)block(false);
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK);
    hash = stored_hash(3, 1);
    cr_expect(td_hash_eq(&hash, &first));
    (void)bed_create(&bed, 0, td_bytes_of(LOGS_HASH_OF_1, sizeof LOGS_HASH_OF_1));
    const struct node_block last = block(true);
    cr_expect(td_hash_eq(&last.receipts[0].logs[0].topic[0], &first));

    td_keccak_init(&data);
    for (uint64_t height = 1; height <= 4; height++) {
        struct node_archive_block part;
        uint8_t *room;
        cr_assert_eq(node_archive_block(folder, height, &room, &part), TD_OK);
        td_keccak_update(&data, part.data.ptr, part.data.len);
        free(room);
    }
    td_keccak_final(&data, &hash);
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    store_chain_drop_payloads(bed.writer, 1000);
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    cr_assert_eq(node_chunk_load(bed.reader, &hash, &bed.arena, &chunk), TD_OK);
    cr_expect_gt(chunk.bytes.len, 3008);
    cr_expect_eq(chunk.record.versioned_hash.b[0], 1);
    cr_expect_eq(node_chunk_load(bed.reader, &last.header.payload_root, &bed.arena, &chunk),
                 TD_E_NOTFOUND);
}

Test(node_chain_version, a_snapshots_block_hashes_are_checked_against_the_cursor)
{
    uint8_t window[36 + 3 * 32];
    begin(2);
    for (uint32_t i = 0; i < 3; i++)
        (void)block(i == 2);
    const struct exec_cursor *cursor = node_chain_cursor(bed.chain);
    cr_assert_eq(node_recent_window_bytes(cursor), sizeof window);
    cr_assert_eq(node_recent_window_read(window, cursor, bed.reader), TD_OK);
    cr_expect(node_recent_window_take(td_bytes_of(window, sizeof window), cursor, NULL));
    cr_expect_not(node_recent_window_take(td_bytes_of(window, 0), cursor, NULL));
    for (size_t i = 0; i < sizeof window; i++) {
        window[i] ^= 0x80;
        cr_expect_not(node_recent_window_take(td_bytes_of(window, sizeof window), cursor, NULL));
        window[i] ^= 0x80;
    }
}

/* Blocks 1 and 2, which raise a chain of version 2 to version 4.  Returns the second. */
static struct node_block raise_twice(void)
{
    bed.raise = true;
    (void)block(true);
    bed.raise = true;
    return block(false);
}

Test(node_chain_version, version_4_goes_on_after_a_crash_with_the_same_hashes)
{
    static const uint8_t LOGS_HASH_OF_2[] = {0x60, 0x02, 0x40, 0x5f, 0x5f, 0xa1};
    struct node_executed lost;
    char past[96];
    begin(2);
    snprintf(past, sizeof past, "%s/past", folder);
    node_chain_keep_past(bed.chain, past);
    const struct node_block raising = raise_twice();
    (void)block(false);
    (void)bed_create(&bed, 0, td_bytes_of(LOGS_HASH_OF_2, sizeof LOGS_HASH_OF_2));
    bed_block(&bed, true);
    cr_assert_eq(bed_execute(&bed, &lost), TD_OK);
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
    node_chain_keep_past(bed.chain, past);
    cr_expect_eq(node_chain_oldest(bed.chain), 0);
    bed_entry(&bed, bed.entries[0]);
    const struct node_block again = block(true);
    cr_expect(node_block_has_eth_header(&again) &&
              td_hash_eq(&again.execution.hash, &lost.execution_hash));
    cr_expect(td_hash_eq(&again.receipts[0].logs[0].topic[0], &raising.execution.hash));
    node_executed_free(&lost);
    cr_expect_eq(store_chain_check(bed.reader, NULL, NULL, &bed.error), TD_OK);
    expect_one_run(1, 4);
    expect_one_run(3, 4);
}

Test(node_chain_version, an_archive_has_the_execution_hashes_that_are_no_longer_recent)
{
    begin(2);
    bed.guest = bed.archive = NULL;
    bed.keep_history = true;
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
    const struct node_block raising = raise_twice();
    for (uint32_t i = 0; i < EXEC_RECENT_HASHES + 2u; i++) {
        td_arena_reset(&bed.arena);
        (void)block(false);
    }
    const struct td_hash hash = stored_hash(3, 2);
    cr_expect(td_hash_eq(&hash, &raising.execution.hash));
}
