/* storage.prune in whole nodes of one process.  Method: rows are counted with SQLite itself, and
 * the test plays `tandem settle` by writing its status file. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/host/file.h"
#include "chain/batch/archive.h"
#include "node/shell/snapshot.h"
#include "tests/node/l1_registry.h"
#include "tests/node/snapshot_bed.h"

#define WINDOW UINT64_C(300)
#define MINUTE_NS INT64_C(60000000000)

static struct shell_bed bed;
static struct l1_registry l1;
static char archive[128];

static void tear_down(void)
{
    shell_bed_free(&bed);
}

static struct node_shell_status status(uint32_t node)
{
    struct node_shell_status s;
    node_shell_status(bed.node[node].shell, &s);
    return s;
}

static int64_t number(const char *sql)
{
    sqlite3 *db;
    sqlite3_stmt *q;
    cr_assert_eq(sqlite3_open_v2(bed.node[0].database, &db, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
    sqlite3_busy_timeout(db, 10000);
    cr_assert_eq(sqlite3_prepare_v2(db, sql, -1, &q, NULL), SQLITE_OK, "%s", sql);
    cr_assert_eq(sqlite3_step(q), SQLITE_ROW);
    const int64_t v = sqlite3_column_int64(q, 0);
    sqlite3_finalize(q);
    sqlite3_close(db);
    return v;
}

/* Rows of a table below the lowest block. */
static int64_t left_behind(const char *table, const char *column)
{
    char sql[160];
    snprintf(sql, sizeof sql, "SELECT count(*) FROM %s WHERE %s < (SELECT min(height) FROM blocks)",
             table, column);
    return number(sql);
}

static void begin(bool has_l1, uint64_t snapshot_blocks)
{
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = 1,
                                                      .batch_blocks = 16,
                                                      .contract = {{has_l1 ? 0xc0 : 0}}});
    bed.snapshot_blocks = snapshot_blocks;
    bed.node[0].prune = WINDOW;
}

Test(prune, history_goes_and_the_node_starts_again, .fini = tear_down)
{
    struct store_error why;
    struct td_hash tx;
    char copy[128];
    begin(false, 0);
    bed.node[0].prune = 0;
    shell_bed_start(&bed, 0);
    cr_assert_eq(shell_bed_transfer(&bed, 0, 2, 0, &tx), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) > 2u * WINDOW);
    cr_expect_eq(status(0).oldest, 0, "nothing goes unasked");
    cr_assert_eq(number("SELECT count(*) FROM txs"), 1);
    shell_bed_stop(&bed, 0);
    bed.node[0].prune = WINDOW + 100u;
    shell_bed_start(&bed, 0);
    SHELL_BED_UNTIL(&bed, 120, number("SELECT min(height) FROM blocks") > (int64_t)WINDOW);
    const uint64_t oldest = status(0).oldest, head = shell_bed_head(&bed, 0);
    cr_expect_geq(head - oldest + 1u, WINDOW + 100u);
    shell_bed_stop(&bed, 0);
    cr_expect_eq(number("SELECT (SELECT count(*) FROM txs) + (SELECT count(*) FROM payloads)"), 0);
    cr_expect_eq(left_behind("executed", "height") + left_behind("receipts", "height"), 0);
    cr_expect_eq(left_behind("certs", "kind != 25 AND number"), 0); /* leaders are by epoch */
    bed.node[0].prune = 0;
    shell_bed_start(&bed, 0);
    cr_expect_eq((int64_t)status(0).oldest, number("SELECT min(height) FROM blocks"));
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) > head + 70u);
    cr_expect_geq(bed.node[0].shell->mend.next, oldest, "the scrubber begins there");
    snprintf(copy, sizeof copy, "%s/copy", bed.dir);
    cr_expect_eq(store_chain_check(bed.node[0].shell->reader, NULL, NULL, &why), TD_OK);
    cr_assert_eq(store_chain_backup(bed.node[0].shell->reader, copy, &why), TD_OK);
    cr_assert_eq(store_chain_restore(copy, bed.node[1].database, NULL, &why), TD_OK);
    shell_bed_start(&bed, 1);
    cr_expect_eq(status(1).oldest, status(0).oldest);
    cr_expect_eq(bed.errors, 0);
}

Test(prune, it_goes_on_below_the_limit_on_free_space, .fini = tear_down)
{
    struct statvfs fs;
    begin(false, 0);
    bed.node[0].prune = 0;
    shell_bed_start(&bed, 0);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) > 2u * WINDOW);
    shell_bed_stop(&bed, 0);
    cr_assert_eq(statvfs(bed.dir, &fs), 0);
    bed.min_free_bytes = 2u * (uint64_t)fs.f_bavail * fs.f_frsize;
    bed.node[0].prune = WINDOW;
    shell_bed_start(&bed, 0);
    SHELL_BED_UNTIL(&bed, 120, number("SELECT min(height) FROM blocks") > 1);
    /* It has not freed half the disk, so the limit holds again. */
    SHELL_BED_UNTIL(&bed, 120, shell_disk_full(bed.node[0].shell));
}

Test(prune, a_peer_behind_the_window_is_told_and_comes_back_by_snapshot, .fini = tear_down)
{
    struct store_error why;
    begin(false, 64);
    bed.node[0].prune = 1;
    shell_bed_start(&bed, 0);
    bed.snapshot_blocks = 0;
    shell_bed_start(&bed, 1);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 1) > 20);
    cr_expect_not(status(1).history_gone);
    const uint64_t behind = shell_bed_head(&bed, 0);
    shell_bed_stop(&bed, 1);
    SHELL_BED_UNTIL(&bed, 120, number("SELECT min(height) FROM blocks") > (int64_t)behind + 20);
    struct shell_snapshots *served = bed.node[0].shell->snapshots;
    served->blocks = UINT64_MAX;
    cr_expect_lt(status(0).oldest, atomic_load(&served->older_height));
    shell_bed_start(&bed, 1);
    struct node_shell *late = bed.node[1].shell;
    SHELL_BED_UNTIL(&bed, 60, late->lacked != 0);
    late->lacked_ns += MINUTE_NS;
    cr_expect_not(status(1).history_gone, "the block may still come another way");
    late->lacked_ns -= 2 * MINUTE_NS;
    cr_expect(status(1).history_gone);
    shell_bed_stop(&bed, 1);
    cr_assert_eq(store_chain_remove(bed.node[1].database, &why), TD_OK);
    bed.snapshot_blocks = 64;
    shell_bed_start(&bed, 1);
    SHELL_BED_UNTIL(&bed, 60, node_shell_exit_code(bed.node[1].shell) == NODE_SHELL_AGAIN);
    shell_bed_stop(&bed, 1);
    bed.snapshot_blocks = 0;
    shell_bed_start(&bed, 1);
    const uint64_t head = shell_bed_head(&bed, 0);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 1) > head);
    cr_expect_not(status(1).history_gone);
    cr_expect_eq(bed.errors, 0);
}

/* Pruning looks twice a second, and a fast machine syncs these blocks sooner. */
static bool prunes_beyond(uint64_t height, uint64_t top)
{
    (void)nanosleep(&(struct timespec){.tv_nsec = 60000000}, NULL);
    cr_assert_lt(shell_bed_head(&bed, 1), top, "it has caught up first");
    return status(1).oldest > height;
}

Test(prune, a_node_prunes_while_it_catches_up, .fini = tear_down)
{
    char path[PATH_MAX];
    begin(false, 48);
    bed.node[0].prune = 0;
    bed.node[1].prune = WINDOW;
    shell_bed_start(&bed, 0);
    bed.node[0].shell->snapshots->blocks = UINT64_MAX;
    shell_bed_start(&bed, 1);
    SHELL_BED_UNTIL(&bed, 120, bed.node[1].shell->snapshots->older_height > 0);
    shell_snapshot_path(bed.node[1].shell, path, "", bed.node[1].shell->snapshots->older_height);
    shell_bed_stop(&bed, 1);
    /* So few that the core soon has them all, and only execution is behind. */
    const uint64_t left = shell_bed_head(&bed, 0), top = left + 3u * WINDOW;
    SHELL_BED_UNTIL(&bed, 240, shell_bed_head(&bed, 0) >= top);
    shell_bed_start(&bed, 1);
    SHELL_BED_UNTIL(&bed, 120, prunes_beyond(left, top));
    cr_expect_neq(access(path, F_OK), 0, "no snapshot is served without the blocks after it");
    cr_expect_geq(shell_bed_head(&bed, 1) - status(1).oldest + 1u, WINDOW);
    cr_expect_eq(bed.errors, 0);
}

/* L1 has finalized the batches up to block `last`, and its final blocks those up to `dropped`. */
static void finalize(uint64_t last, uint64_t dropped)
{
    struct node_archive_batch b;
    char text[320], path[160];
    for (uint64_t n = 0; n < dropped / 16u; n++)
        if (node_archive_batch(archive, n, &b) == TD_OK)
            node_archive_drop(archive, &b);
    snprintf(text, sizeof text,
             "{\"committed\":0,\"proven\":0,\"finalized\":0,\"closed\":0,\"proving\":null,"
             "\"lastBlock\":{\"committed\":0,\"proven\":0,\"closed\":0,\"finalized\":%" PRIu64
             ",\"sure\":%" PRIu64 "}}",
             last, last);
    snprintf(path, sizeof path, "%s/status.json", archive);
    const struct td_bytes whole = td_bytes_of_text(text);
    cr_assert_eq(td_file_replace(path, 0666, &whole, 1), 0);
}

static bool held_by(const char *word)
{
    const char *why = status(0).prune_held;
    return why != NULL && strstr(why, word) != NULL;
}

Test(prune, settlement_sets_and_the_origin_keep_what_they_need, .fini = tear_down)
{
    struct node_archive_batch batch;
    struct store_error why;
    struct td_bytes cert;
    uint8_t *room;
    char file[128];
    uint64_t height;
    begin(true, 0);
    l1_registry_init(&l1, &bed);
    snprintf(archive, sizeof archive, "%s/l1", bed.dir);
    bed.node[0].archive = archive;
    bed.node[1].follower = false;
    l1_registry_seal(&l1, &bed, 3);
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, 1);
    SHELL_BED_UNTIL(&bed, 120, node_shell_validators(bed.node[0].shell, NULL, 0) == 2);
    l1_registry_seal(&l1, &bed, 1);
    SHELL_BED_UNTIL(&bed, 120, node_shell_validators(bed.node[0].shell, NULL, 0) == 1);
    shell_bed_stop(&bed, 1);
    const uint64_t changed = shell_bed_head(&bed, 0);
    SHELL_BED_UNTIL(&bed, 120, held_by("L1 has not finalized"));
    cr_expect_eq(status(0).oldest, 0);
    finalize(48, 16);
    SHELL_BED_UNTIL(&bed, 60, status(0).oldest > 0 && held_by("finalized"));
    cr_expect_eq(status(0).oldest, 17, "a finalization that L1 may still undo");
    finalize(48, 48);
    SHELL_BED_UNTIL(&bed, 60, status(0).oldest > 17 && held_by("finalized"));
    cr_expect_eq(status(0).oldest, 33, "settle reads the newest finalized batch");
    cr_expect_eq(node_archive_batch(archive, 1, &batch), TD_E_NOTFOUND);
    cr_expect_eq(node_archive_cert(archive, 32, &room, &cert), TD_E_NOTFOUND);
    cr_expect_eq(node_archive_batch(archive, 2, &batch), TD_OK);

    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) > changed + 64u);
    finalize(changed + 64u, changed + 64u);
    SHELL_BED_UNTIL(&bed, 120, held_by("origin"));
    cr_expect_lt(status(0).oldest, changed);
    l1_registry_seal(&l1, &bed, 1);
    SHELL_BED_UNTIL(&bed, 120, number("SELECT min(height) FROM blocks") > (int64_t)changed + 16);
    cr_expect_eq(left_behind("(SELECT * FROM certs WHERE kind < 3)", "number"), 2, "two changes");
    snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    (void)snapshot_bed_make(&bed, 0, 0, file);
    cr_expect_eq(
        node_snapshot_load(file, bed.node[2].database, bed.genesis, bed.secp, NULL, &height, &why),
        TD_OK, "%s", why.text);
    cr_expect_eq(bed.errors, 0);
}
