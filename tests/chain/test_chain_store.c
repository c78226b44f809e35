/* chain/blocks over the database it is made for: blocks executed, committed, closed and loaded
 * again come to the same, and what is on disk is all that is needed. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/chain/chain_bed.h"
#include "tests/chain/off_chain.h"
#include "tests/storage/fault_vfs.h"

#define CACHE_BYTES 16384u
#define BLOCKS 12u

static struct bed bed;
static char folder[] = "/tmp/td_chain_XXXXXX";
static char path[64];

static void begin(void)
{
    cr_assert_not_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/chain.db", folder);
    bed.path = path;
    bed_init(&bed, CACHE_BYTES);
    cr_assert_not_null(bed.chain, "%s", bed.error.text);
}

static void end(void)
{
    static const char *const names[] = {"", "-wal", "-shm", "-lock", ".lock"};
    char file[96];
    bed_free(&bed);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(file, sizeof file, "%s%s", path, names[i]);
        unlink(file);
    }
    cr_expect_eq(rmdir(folder), 0, "a file is left in %s", folder);
}

/* From block 2 on, each changes both trees. */
static void use_off_chain(uint32_t number)
{
    const struct td_addr counter = off_counter();
    bed.raise = number == 1;
    if (number == 1) {
        bed_entry(&bed, OFF_CHAIN_OPENING);
        (void)bed_call(&bed, 0, &EXEC_OFF_FACTORY_ADDRESS, off_counter_creation());
    } else {
        (void)bed_call(&bed, 0, &counter, td_bytes_of(NULL, 0));
    }
}

static void block(uint32_t number)
{
    if (genesis_version == 2)
        use_off_chain(number);
    for (uint32_t i = 0; i < 30; i++) {
        struct td_addr to = {{5, (uint8_t)(number % 3u), [19] = (uint8_t)i}};
        bed_transfer(&bed, i % 4u, &to, number);
    }
    bed_block(&bed, number % 5u == 0);
}

Test(chain_store, closed_and_opened_it_goes_on)
{
    struct td_hash through[BLOCKS + 1], digest;
    begin();
    for (uint32_t i = 1; i <= BLOCKS; i++) {
        struct node_executed e;
        struct node_block b;
        block(i);
        cr_assert_eq(bed_execute(&bed, &e), TD_OK, "%s", node_chain_why(bed.chain));
        cr_expect_eq(e.tx_count, 30);
        bed_commit(&bed, &e);
        bft_result_digest(&through[i], &e.core.result);
        cr_assert_eq(node_block_load(bed.genesis, bed.reader, i, true, true, &bed.arena, &b),
                     TD_OK);
        bft_result_digest(&digest, &b.exec.result);
        cr_expect(b.executed && td_hash_eq(&digest, &through[i]));
        cr_expect_eq(b.receipt_count, 30);
        cr_expect_eq(b.payload_count, 30);
        node_executed_free(&e);
        if (i % 2u == 0)
            cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
        cr_expect_eq(node_chain_executed(bed.chain), i);
    }
    /* Two more that are lost, and again. */
    for (uint32_t lost = 0; lost < 2; lost++) {
        uint64_t nonces[GENESIS_ACCOUNTS];
        struct node_executed e;
        memcpy(nonces, bed.nonces, sizeof nonces);
        block(BLOCKS + 1);
        cr_assert_eq(bed_execute(&bed, &e), TD_OK);
        if (lost == 0)
            bft_result_digest(&through[0], &e.core.result);
        else
            bft_result_digest(&digest, &e.core.result);
        node_executed_free(&e);
        memcpy(bed.nonces, nonces, sizeof nonces);
        cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
        cr_expect_eq(node_chain_executed(bed.chain), BLOCKS);
    }
    cr_expect(td_hash_eq(&digest, &through[0]));
    end();
}

/* ---- a disk that fails */

#define FAULT_BLOCKS 8u

static struct {
    struct bft_header header;
    struct td_hash hash, digest;
    uint8_t payload[1u << 13];
    size_t payload_len;
} made[FAULT_BLOCKS + 1u];
static uint8_t image[1u << 20];
static size_t image_len;

/* Makes the block and notes its result, or checks that it has the result again. */
static enum td_error run_made(uint64_t number, bool first)
{
    struct node_executed e;
    struct td_hash digest;
    bed.header = made[number].header;
    bed.hash = made[number].hash;
    bed.payload_len = made[number].payload_len;
    bed.payload = realloc(bed.payload, bed.payload_len);
    memcpy(bed.payload, made[number].payload, bed.payload_len);
    enum td_error err = bed_execute(&bed, &e);
    if (err != TD_OK)
        return err;
    bft_result_digest(first ? &made[number].digest : &digest, &e.core.result);
    cr_assert(first || td_hash_eq(&digest, &made[number].digest));
    err = bed_try_commit(&bed, &e);
    node_executed_free(&e);
    return err;
}

/* From an empty file on: genesis, the start of the history, and blocks.  Returns those that were
 * acknowledged. */
static uint64_t run_all(enum fault_kind kind, uint64_t at)
{
    uint64_t done = 0;
    bed_close(&bed);
    fault_vfs_reset();
    fault_vfs_add(path, image, image_len);
    fault_vfs_arm(kind, at);
    if (bed_reopen(&bed, CACHE_BYTES) == TD_OK)
        while (done < FAULT_BLOCKS && run_made(done + 1u, false) == TD_OK)
            done++;
    bed_close(&bed);
    return done;
}

static void make_blocks_and_image(void)
{
    struct store_chain *empty;
    for (uint32_t i = 1; i <= FAULT_BLOCKS; i++) {
        block(i);
        cr_assert_leq(bed.payload_len, sizeof made[i].payload);
        made[i].header = bed.header;
        made[i].hash = bed.hash;
        made[i].payload_len = bed.payload_len;
        memcpy(made[i].payload, bed.payload, bed.payload_len);
        cr_assert_eq(run_made(i, true), TD_OK);
    }
    bed_close(&bed);
    const struct store_chain_options options = {.genesis = bed.genesis->genesis_hash,
                                                .create = true};
    cr_assert_eq(store_chain_remove(path, &bed.error), TD_OK);
    cr_assert_eq(store_chain_open(&empty, path, &options, &bed.error), TD_OK);
    store_chain_close(empty);
    FILE *f = fopen(path, "rb");
    cr_assert_not_null(f);
    image_len = fread(image, 1, sizeof image, f);
    cr_assert(fclose(f) == 0 && image_len < sizeof image);
}

static void fail_at_operations(uint32_t stride)
{
    static const enum fault_kind kinds[] = {FAULT_TEAR, FAULT_STOP, FAULT_EIO, FAULT_FULL};
    const struct td_addr paid = {{5, 1}};
    uint32_t cut_short = 0;
    begin();
    make_blocks_and_image();
    bed.keep_history = true;
    fault_vfs_install();
    cr_assert_eq(run_all(FAULT_NONE, 0), FAULT_BLOCKS);
    const uint64_t operations = fault_vfs_operations();
    /* At stride 1, each operation loses power once, and fails in one of the other ways. */
    for (uint64_t n = 0; n < 2u * operations; n += stride) {
        const enum fault_kind kind = kinds[n % 2u == 0 ? 0 : 1u + n / 2u % 3u];
        const uint64_t done = run_all(kind, n / 2u + 1u);
        struct exec_account before, after;
        cut_short += done < FAULT_BLOCKS ? 1u : 0u;
        if (kind == FAULT_TEAR)
            fault_vfs_power_loss(n);
        else
            fault_vfs_restart();
        cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
        const uint64_t at = node_chain_executed(bed.chain);
        cr_assert(at == done || at == done + 1u);
        cr_assert_eq(node_chain_verify(bed.reader, &bed.error), TD_OK, "%s", bed.error.text);
        for (uint64_t number = at + 1u; number <= FAULT_BLOCKS; number++)
            cr_assert_eq(run_made(number, false), TD_OK);
        cr_assert(node_chain_account_at(bed.chain, 0, &paid, &before) == TD_OK &&
                  node_chain_account_at(bed.chain, 1, &paid, &after) == TD_OK &&
                  before.balance.w[0] == 0 && after.balance.w[0] == 1);
    }
    cr_expect_gt(cut_short * stride, 100, "only %u faults hit the blocks", cut_short);
    cr_expect_eq(node_chain_cursor(bed.chain)->off_tree.leaf_count,
                 genesis_version == 2 ? FAULT_BLOCKS + 1u : 0u);
    end();
    fault_vfs_reset();
}

Test(chain_store, a_failure_at_any_operation_leaves_the_last_acknowledged_block)
{
    fail_at_operations(1);
}

Test(chain_store, no_failure_parts_the_two_trees)
{
    genesis_version = 2;
    fail_at_operations(11);
}
