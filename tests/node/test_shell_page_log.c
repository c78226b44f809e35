/* A converted node whose page log alone meets a failing disk. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "chain/blocks/chain_internal.h"
#include "chain/blocks/form.h"
#include "chain/state/checkpoint_internal.h"
#include "node/shell/shell_internal.h"
#include "storage/file_system.h"
#include "tests/node/shell_bed.h"

#define SLOTS 200u /* their pages fill the cache */

static struct shell_bed bed;
static struct store_file_system real;
static _Atomic int write_error;
static uint32_t sender;

static int failing_write(int fd, struct td_bytes bytes, uint64_t offset)
{
    errno = atomic_load(&write_error);
    return errno != 0 ? -1 : real.write(fd, bytes, offset);
}

static void convert(struct node_shell_options *o)
{
    o->page_log = true;
}

static void set_up(void)
{
    real = store_file_system;
    store_file_system.write = failing_write;
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 1, .interval_ms = 10, .writer = true});
    bed.cache_bytes = 32768;
    bed.node[0].tune = convert;
    shell_bed_start(&bed, 0);
}

static void tear_down(void)
{
    shell_bed_free(&bed);
}

TestSuite(shell_page_log, .init = set_up, .fini = tear_down);

static struct node_state_stats stats(void)
{
    struct node_state_stats out;
    node_chain_state_stats(bed.node[0].shell->chain, &out);
    return out;
}

static void write_slots(int error)
{
    atomic_store(&write_error, error);
    cr_assert_eq(shell_bed_write(&bed, 0, sender++, 0, SLOTS), NODE_MEMPOOL_OK);
}

static void expect_restart(void)
{
    shell_bed_stop(&bed, 0);
    atomic_store(&write_error, 0);
    shell_bed_start(&bed, 0);
    write_slots(0);
    SHELL_BED_UNTIL(&bed, 120, stats().checkpoints > 0);
}

Test(shell_page_log, it_waits_for_space_and_can_be_stopped_meanwhile)
{
    write_slots(ENOSPC);
    SHELL_BED_UNTIL(&bed, 120, bed.node[0].shell->disk_full == SHELL_WAITS_PAGES);
    atomic_store(&write_error, 0);
    SHELL_BED_UNTIL(&bed, 120, !shell_disk_full(bed.node[0].shell) && stats().checkpoints > 0);
    write_slots(ENOSPC);
    SHELL_BED_UNTIL(&bed, 120, shell_disk_full(bed.node[0].shell));
    cr_expect_eq(node_shell_exit_code(bed.node[0].shell), 0);
    expect_restart();
}

Test(shell_page_log, any_other_failure_stops_it)
{
    write_slots(EIO);
    SHELL_BED_UNTIL(&bed, 120, node_shell_exit_code(bed.node[0].shell) != 0);
    cr_expect_eq(node_shell_exit_code(bed.node[0].shell), NODE_EXIT_IO);
    cr_expect_not_null(strstr(node_form_failure(bed.node[0].shell->chain), ".pages/"));
    expect_restart();
}

static struct store_files files_of_node(void)
{
    struct store_files files;
    cr_assert_eq(store_chain_files(bed.node[0].shell->reader, &files), TD_OK);
    return files;
}

/* A sparse file stands for the checkpoint that has taken the free space.  The node's first one
 * would delete it. */
static void add_unlisted(uint64_t times_the_free_space)
{
    struct statvfs fs;
    const struct store_files files = files_of_node();
    cr_assert_eq(statvfs(bed.dir, &fs), 0);
    const uint64_t bytes = times_the_free_space * fs.f_bavail * fs.f_frsize;
    const int fd = store_file_open(&files, 1000, true);
    cr_assert(ftruncate(fd, (off_t)bytes) == 0 && close(fd) == 0);
    bed.node[0].shell->o.min_free_bytes = bytes;
}

Test(shell_page_log, bytes_that_wait_for_their_list_do_not_stop_the_writer)
{
    add_unlisted(2);
    const uint64_t head = shell_bed_head(&bed, 0);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) > head + 3u);
}

/* A fifth of min_free_bytes is enough for the writer, but not for the page log. */
Test(shell_page_log, it_leaves_the_last_space_to_commits_and_reports_a_full_disk)
{
    struct node_shell_status status;
    write_slots(0);
    SHELL_BED_UNTIL(&bed, 120, stats().checkpoints > 0);
    add_unlisted(5);
    /* A checkpoint that is running now may have written all its pages, and then it still ends. */
    const uint64_t most = stats().checkpoints + 1u;
    write_slots(0);
    SHELL_BED_UNTIL(&bed, 120, shell_disk_full(bed.node[0].shell) || stats().checkpoints > most);
    cr_assert_eq(bed.node[0].shell->disk_full, SHELL_WAITS_PAGES);
    const uint64_t before = stats().checkpoints;
    node_shell_status(bed.node[0].shell, &status);
    cr_expect_not_null(strstr(status.storage_error, "the disk is full"));
    bed.node[0].shell->o.min_free_bytes = 0;
    SHELL_BED_UNTIL(&bed, 120, !shell_disk_full(bed.node[0].shell) && stats().checkpoints > before);
}

static char first_file[STORE_FILES_PATH_BYTES];
static struct td_log_sink bed_sink;
static atomic_bool named_by_block, named_by_read;

static void watch_log(void *ctx, const char *line, size_t len)
{
    char text[TD_LOG_LINE_BYTES_MAX + 1u];
    (void)snprintf(text, sizeof text, "%.*s", (int)len, line);
    if (strstr(text, first_file) != NULL && strstr(text, "troubleshooting.md") != NULL) {
        named_by_block |= strstr(text, "T1201") != NULL;
        named_by_read |= strstr(text, "T1216") != NULL;
    }
    bed_sink.put(ctx, line, len);
}

/* The log changes hands while no thread of the node runs. */
static void restart_watched(void)
{
    const struct store_files files = files_of_node();
    shell_bed_stop(&bed, 0);
    store_files_path(&files, first_file, 1);
    bed_sink = bed.log.sink;
    bed.log.sink.put = watch_log;
    shell_bed_start(&bed, 0);
}

Test(shell_page_log, a_damaged_page_is_no_divergence)
{
    restart_watched();
    write_slots(0);
    SHELL_BED_UNTIL(&bed, 120, stats().checkpoints > 0);
    cr_assert_eq(truncate(first_file, 0), 0);
    for (uint64_t nonce = 0; nonce < 8u; nonce++) /* their neighbours are in every page */
        (void)shell_bed_write(&bed, 0, sender, nonce, SLOTS);
    SHELL_BED_UNTIL(&bed, 120, node_shell_exit_code(bed.node[0].shell) != 0);
    cr_expect_eq(node_shell_exit_code(bed.node[0].shell), NODE_EXIT_CORRUPT);
    cr_expect(named_by_block);
}

/* One of two validators makes no block, so only this read meets the damage. */
Test(shell_without_blocks, a_read_of_a_damaged_page_is_logged_and_stops_nothing, .fini = tear_down)
{
    struct exec_account account;
    shell_bed_init(&bed, 2, 10);
    bed.node[0].tune = convert;
    shell_bed_start(&bed, 0);
    restart_watched();
    struct node_state *s = bed.node[0].shell->chain->state;
    node_cache_lock(s);
    s->bytes_max = s->cache_bytes = 0; /* so that unlocking empties the cache */
    (void)node_cache_unlock(s, TD_OK);
    cr_assert_eq(truncate(first_file, 0), 0);
    cr_assert_eq(node_state_account(s, &account, NULL, &SHELL_BED_WRITER), TD_E_CORRUPT);
    SHELL_BED_UNTIL(&bed, 30, named_by_read);
    cr_expect_eq(node_shell_exit_code(bed.node[0].shell), 0);
}

static int failing_sync(int fd)
{
    (void)fd;
    errno = EIO;
    return -1;
}

/* One of two validators makes no block, so the test begins the checkpoint in its place. */
Test(shell_without_blocks, a_failed_sync_of_the_page_log_stops_it, .fini = tear_down)
{
    shell_bed_init(&bed, 2, 10);
    bed.node[0].tune = convert;
    shell_bed_start(&bed, 0);
    struct node_state *s = bed.node[0].shell->chain->state;
    struct node_page *page;
    node_cache_lock(s);
    cr_assert_eq(node_cache_page(s, &page, 0, 0, false), TD_OK);
    node_logged_dirty(s, page, 1);
    (void)node_cache_unlock(s, TD_OK);
    s->log->blocks = 1;
    store_file_system.sync = failing_sync;
    cr_assert_eq(node_state_checkpoint(s, NULL), TD_E_IO);
    SHELL_BED_UNTIL(&bed, 30, node_shell_exit_code(bed.node[0].shell) != 0);
    cr_expect_eq(node_shell_exit_code(bed.node[0].shell), NODE_EXIT_IO);
    cr_expect_eq(shell_bed_head(&bed, 0), 0);
}
