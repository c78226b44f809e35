/* The page log under a disk that fails.  Method: blocks run until one operation of SQLite or of a
 * checkpoint fails.  The state must open again with every block that was promised, and go on, into
 * a power cut and then to the end. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/core/rng.h"
#include "base/host/file.h"
#include "tests/chain/log_bed.h"
#include "tests/storage/fault_vfs.h"

#define BLOCKS 12u
#define LATER_BLOCKS 4u
#define SECOND_CUT_WITHIN 32u /* operations: the first checkpoints of the next process */

static const struct way {
    enum fault_kind kind;
    bool loses_power, normal;
    uint32_t stride; /* of operations, unless it is a campaign */
} WAYS[] = {
    {FAULT_TEAR, true, false, 1},  {FAULT_STOP, true, true, 2},  {FAULT_STOP, false, false, 7},
    {FAULT_TEAR, false, true, 7},  {FAULT_EIO, true, false, 11}, {FAULT_EIO, false, true, 11},
    {FAULT_FULL, true, false, 11}, {FAULT_FULL, true, true, 11},
};
#define WAY_COUNT (sizeof WAYS / sizeof WAYS[0])

static uint8_t *image;
static size_t image_len;
static uint64_t promised;      /* the height that no power cut may take back */
static uint32_t waits, losses; /* on the full disk; of unsynced commits */

static bool free_space(void *ctx)
{
    (void)ctx;
    waits++;
    fault_vfs_arm(FAULT_NONE, 0);
    return true;
}

/* Runs until something fails, and closes. */
static void run_and_close(uint64_t height)
{
    uint64_t listed = UINT64_MAX; /* the first commit is synced too */
    while (lb.height < height && log_bed_execute() == TD_OK) {
        if (lb.height % 5u == 3u && lb.height < height)
            continue;
        enum td_error err = log_bed_commit();
        if (err != TD_OK && store_chain_full(lb.writer)) {
            fault_vfs_arm(FAULT_NONE, 0);
            err = log_bed_commit();
        }
        if (err != TD_OK)
            break;
        if (!lb.normal || lb.state->stats.checkpoints != listed)
            promised = lb.committed;
        listed = lb.state->stats.checkpoints;
    }
    log_bed_close();
}

static void open_again(bool lost_power, uint64_t seed)
{
    const uint64_t least = lost_power ? promised : lb.committed, most = lb.height;
    const uint64_t committed = lb.committed;
    if (lost_power)
        fault_vfs_power_loss(seed);
    else
        fault_vfs_restart();
    cr_assert_eq(log_bed_open(), TD_OK, "cut %llu: %s", (unsigned long long)seed, lb.error.text);
    cr_assert(lb.height >= least && lb.height <= most, "cut %llu", (unsigned long long)seed);
    losses += lb.normal && lb.height < committed;
}

static void begin(const struct way *way, uint64_t at)
{
    fault_vfs_reset();
    fault_vfs_add(lb.path, image, image_len);
    lb.normal = way->normal;
    promised = 0;
    log_bed_convert();
    cr_assert_eq(log_bed_open(), TD_OK, "%s", lb.error.text);
    fault_vfs_arm(way->kind, at);
}

static void cut(const struct way *way, uint64_t at, uint64_t seed)
{
    struct td_rng rng;
    td_rng_init(&rng, seed);
    begin(way, at);
    run_and_close(BLOCKS);
    open_again(way->loses_power, seed);
    fault_vfs_arm(FAULT_TEAR, 1u + td_rng_below(&rng, SECOND_CUT_WITHIN));
    run_and_close(lb.height + LATER_BLOCKS);
    open_again(true, seed);
    log_bed_run(lb.height + LATER_BLOCKS);
    cr_assert(log_bed_read_accounts() == TD_OK && log_bed_read_new_view() == TD_OK, "cut %llu",
              (unsigned long long)seed);
    log_bed_close();
}

/* Counts the operations of the blocks, among which files must be closed, cleaned and deleted. */
static uint64_t count_operations(const struct way *way)
{
    struct store_list list;
    begin(way, 0);
    while (lb.height < BLOCKS)
        cr_assert(log_bed_execute() == TD_OK && log_bed_commit() == TD_OK);
    const uint64_t operations = fault_vfs_operations();
    cr_assert_eq(store_chain_list(lb.reader, &list), TD_OK);
    cr_assert_geq(list.files[0].number, 3);
    free(list.files);
    log_bed_close();
    return operations;
}

Test(page_log, no_failure_at_any_operation_loses_a_promised_block)
{
    const char *wanted = getenv("TD_CUTS");
    const uint64_t campaign = wanted != NULL ? strtoull(wanted, NULL, 10) : 0;
    uint64_t cuts = 0;
    log_bed_init(BLOCKS + 2u * LATER_BLOCKS);
    image = td_file_read(lb.path, 1u << 20, &image_len);
    lb.sequential = true;
    lb.disk.wait = free_space;
    fault_vfs_install();
    for (uint32_t i = 0; i < WAY_COUNT || cuts < campaign; i++) {
        const struct way *way = &WAYS[i % WAY_COUNT];
        const uint64_t operations = count_operations(way);
        for (uint64_t at = 1; at <= operations; at += campaign > 0 ? 1u : way->stride)
            cut(way, at, ++cuts);
    }
    cr_expect_gt(waits, 0, "no checkpoint met the full disk");
    cr_expect_gt(losses, 0, "every commit was synced");
    cr_log_info("%llu failures, each followed by a power cut", (unsigned long long)cuts);
    fault_vfs_reset();
    free(image);
    log_bed_free();
}
