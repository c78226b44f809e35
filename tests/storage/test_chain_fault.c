/* storage/chain on a disk that fails: a scripted workload, every operation on the disk failing in
 * turn in every way fault_vfs.h knows.  What was acknowledged is there afterwards, and of the
 * commit that failed all or nothing.  Method: a number over all rows, known for each step of the
 * workload from a run without faults. */
#define _POSIX_C_SOURCE 200809L
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "storage/chain_writer.h"
#include "storage/files.h"
#include "tests/storage/chain_folder.h"
#include "tests/storage/fault_vfs.h"

#define STEPS 5u
#define CHECKPOINT_PAGES 30 /* several in the workload */

static uint8_t image[1u << 20];
static size_t image_len;
static uint64_t digests[STEPS + 2u]; /* after each step */
static uint64_t operations;

/* A row of every kind, and every way to remove some. */
static void step(struct store_chain *c, uint64_t k)
{
    uint32_t pruned;
    chain_put_all(c, k);
    store_chain_put_item(c, 5, k % 2u == 0 ? td_bytes_of(NULL, 0) : bytes_of(1, k, 9000));
    if (k == 3)
        store_chain_drop_headers(c, 1, 2);
    if (k == 2)
        store_chain_drop_old_state(c);
    if (k == 3)
        store_chain_drop_redo(c, 2);
    if (k == 4)
        store_chain_drop_history(c);
    if (k == 4)
        store_chain_drop_payloads(c, 3);
    if (k == 5)
        store_chain_prune(c, 4, 2, &pruned);
}

/* Order does not matter, every row does: damaged ones fail the test. */
static uint64_t digest_now(const char *when)
{
    struct store_chain_reader *r = chain_reader();
    uint64_t sum = 0;
    for (int t = STORE_META; t < STORE_OFF_ITEMS; t++) {
        sqlite3_stmt *q;
        cr_assert_eq(store_sql_select(r->db, &q, (enum store_table)t, ""), SQLITE_OK);
        while (sqlite3_step(q) == SQLITE_ROW) {
            struct store_cell cells[STORE_CELLS_MAX];
            cr_assert_eq(store_row_read(q, (enum store_table)t, cells), TD_OK, "%s", when);
            sum += store_row_sum((enum store_table)t, cells);
        }
        cr_assert_eq(sqlite3_finalize(q), SQLITE_OK, "%s", when);
    }
    store_chain_reader_close(r);
    return sum;
}

/* Run the workload from a fresh file; how many steps were acknowledged. */
static uint64_t workload(enum fault_kind kind, uint64_t at, bool normal)
{
    struct store_chain *c;
    struct store_error e;
    const struct store_chain_options options = {.genesis = GENESIS, .normal = normal};
    uint64_t acknowledged = 0;
    fault_vfs_reset();
    fault_vfs_add(chain_path, image, image_len);
    fault_vfs_arm(kind, at);
    if (store_chain_open(&c, chain_path, &options, &e) != TD_OK)
        return 0;
    c->checkpoint_pages = CHECKPOINT_PAGES;
    for (uint64_t k = 1; k <= STEPS; k++) {
        enum td_error err = store_chain_begin(c);
        if (err == TD_OK) {
            step(c, k);
            err = store_chain_commit(c, &e);
        }
        if (err != TD_OK) {
            cr_assert_neq(kind, FAULT_NONE, "%s", e.text);
            cr_assert_eq(store_chain_full(c), kind == FAULT_FULL, "%s", e.text);
            if (kind == FAULT_FULL) /* the only failure after which it may go on */
                break;
            cr_assert_neq(store_chain_begin(c), TD_OK, "a failed writer must stay dead");
            cr_assert_neq(store_chain_commit(c, &e), TD_OK);
            cr_assert_neq(e.text[0], '\0');
            break;
        }
        acknowledged = k;
        if (kind == FAULT_NONE)
            digests[k] = digest_now("without faults");
    }
    operations = fault_vfs_operations(); /* what closing does counts for none */
    store_chain_close(c);
    return acknowledged;
}

static void set_up(void)
{
    chain_folder_make();
    store_chain_close(chain_open(true));
    FILE *f = fopen(chain_path, "rb");
    cr_assert_not_null(f);
    image_len = fread(image, 1, sizeof image, f);
    cr_assert(image_len > 0 && image_len < sizeof image);
    fclose(f);
    fault_vfs_install();
    fault_vfs_add(chain_path, image, image_len);
    digests[0] = digest_now("empty");
    cr_assert_eq(workload(FAULT_NONE, 0, false), STEPS);
    digests[STEPS + 1u] = digests[STEPS];
    cr_assert_gt(operations, 100);
}

static void tear_down(void)
{
    fault_vfs_reset();
    chain_folder_remove();
}

TestSuite(chain_fault, .init = set_up, .fini = tear_down);

/* The next life knows at least what was acknowledged and at most one commit more, and goes on.
 * Returns the step it is at. */
static uint64_t expect_recovered(uint64_t least, uint64_t most, const char *when)
{
    struct store_error e;
    struct store_chain *c = chain_open(false);
    struct store_chain_reader *r = chain_reader();
    uint64_t sum = digest_now(when), at = least;
    while (at < most && digests[at] != sum)
        at++;
    cr_assert_eq(digests[at], sum, "%s: not the state after step %llu to %llu", when,
                 (unsigned long long)least, (unsigned long long)most);
    cr_assert_eq(store_chain_check(r, NULL, NULL, &e), TD_OK, "%s: %s", when, e.text);
    store_chain_reader_close(r);
    chain_begin(c);
    chain_put_all(c, STEPS + 1u);
    chain_commit(c);
    store_chain_close(c);
    return at;
}

Test(chain_fault, what_was_acknowledged_is_there_after_power_loss_at_any_operation)
{
    static const enum fault_kind kinds[] = {FAULT_STOP, FAULT_TEAR};
    uint64_t all = operations;
    unsigned partly = 0;
    for (size_t i = 0; i < 2; i++)
        for (uint64_t at = 1; at <= all; at++)
            for (uint64_t seed = 0; seed < 2; seed++) {
                char when[80];
                uint64_t known = workload(kinds[i], at, false);
                snprintf(when, sizeof when, "kind %d, operation %llu, seed %llu", (int)kinds[i],
                         (unsigned long long)at, (unsigned long long)seed);
                fault_vfs_power_loss(seed);
                expect_recovered(known, known + 1u, when);
                partly += known < STEPS;
            }
    cr_assert_gt(partly, 100, "the faults hit the workload");
}

Test(chain_fault, what_was_acknowledged_is_there_after_a_kill_or_error_at_any_operation)
{
    static const enum fault_kind kinds[] = {FAULT_STOP, FAULT_TEAR, FAULT_EIO, FAULT_FULL};
    uint64_t all = operations;
    for (size_t i = 0; i < 4; i++)
        for (uint64_t at = 1; at <= all; at++) {
            char when[80];
            uint64_t known = workload(kinds[i], at, false);
            snprintf(when, sizeof when, "kind %d, operation %llu", (int)kinds[i],
                     (unsigned long long)at);
            fault_vfs_restart();
            expect_recovered(known, known + 1u, when);
        }
}

/* "normal" may lose whole commits, and loses some here, never a part of one. */
Test(chain_fault, normal_loses_only_whole_commits)
{
    uint64_t all = operations;
    unsigned lost = 0;
    for (uint64_t at = 1; at <= all; at += 3) {
        char when[80];
        uint64_t known = workload(FAULT_STOP, at, true);
        snprintf(when, sizeof when, "operation %llu", (unsigned long long)at);
        fault_vfs_power_loss(at / 3u % 3u);
        lost += expect_recovered(0, known + 1u, when) < known;
    }
    cr_assert_gt(lost, 0);
}

/* A reader works while there is no space, and the writer once there is: "stop voting, serve reads".
 */
Test(chain_fault, full_disk_stops_no_reader_and_the_writer_only_for_a_time)
{
    uint64_t all = operations;
    unsigned waited = 0;
    for (uint64_t at = 1; at <= all; at++) {
        struct store_chain *c;
        struct store_error e;
        const struct store_chain_options options = {.genesis = GENESIS};
        char when[80];
        snprintf(when, sizeof when, "full at operation %llu", (unsigned long long)at);
        fault_vfs_reset();
        fault_vfs_add(chain_path, image, image_len);
        fault_vfs_arm(FAULT_FULL, at);
        if (store_chain_open(&c, chain_path, &options, &e) != TD_OK)
            continue; /* at a start it is for the operator */
        c->checkpoint_pages = CHECKPOINT_PAGES;
        for (uint64_t k = 1; k <= STEPS; k++) {
            chain_begin(c);
            step(c, k);
            if (store_chain_commit(c, &e) == TD_OK)
                continue;
            cr_assert(store_chain_full(c), "%s: %s", when, e.text);
            cr_expect_not_null(strstr(e.text, "disk is full"), "%s", e.text);
            cr_assert_eq(digest_now(when), digests[k - 1u], "%s: a part of it is there", when);
            fault_vfs_arm(FAULT_NONE, 0);
            waited++;
            k--; /* the same again */
        }
        fault_vfs_arm(FAULT_NONE, 0);
        store_chain_close(c);
        fault_vfs_power_loss(at);
        expect_recovered(STEPS, STEPS, when);
    }
    cr_assert_gt(waited, 30, "commits met the full disk");
}

/* ---- corners of a full disk */

static struct store_files files;

static void put_list(struct store_chain *c, uint64_t number)
{
    store_chain_put_list(
        c, &(struct store_list){.count = 1, .files = &(struct store_file){.number = number}});
}

/* A converted database that lists file 2.  Its last writer has left a log, which this one has had
 * no space to rewrite. */
static struct store_chain *open_without_rewrite(bool normal)
{
    struct store_error e;
    const struct store_chain_options options = {.genesis = GENESIS, .normal = normal};
    fault_vfs_reset();
    fault_vfs_add(chain_path, image, image_len);
    struct store_chain *c = chain_open(false);
    cr_assert(store_files_locate(&files, chain_path) && store_files_create(&files, &e) == TD_OK);
    chain_begin(c);
    store_chain_mark_converted(c, &files);
    put_list(c, 2);
    chain_commit(c);
    c->dead = true; /* so that closing keeps the log */
    store_chain_close(c);
    fault_vfs_arm(FAULT_FULL_ONCE, 1);
    cr_assert_eq(store_chain_open(&c, chain_path, &options, &e), TD_OK, "%s", e.text);
    cr_assert_not(c->log_rewritten);
    return c;
}

/* The file is left by a crash, or given up by the first commit's list. */
Test(chain_fault, unlisted_files_go_as_soon_as_the_log_is_rewritten)
{
    for (unsigned way = 0; way < 4u; way++) {
        const bool normal = way % 2u == 1u, lists = way >= 2u;
        unsigned put_off = 0;
        for (uint64_t at = 1, all = 1; at <= all; at++) {
            char path[STORE_FILES_PATH_BYTES];
            struct store_error e;
            struct store_chain *c = open_without_rewrite(normal);
            store_files_path(&files, path, lists ? 2 : 1);
            cr_assert_eq(close(store_file_open(&files, lists ? 2 : 1, true)), 0);
            fault_vfs_arm(FAULT_FULL_ONCE, at);
            do {
                chain_begin(c);
                store_chain_put_item(c, 5, bytes_of(1, 1, 10));
                if (lists)
                    put_list(c, 3);
            } while (store_chain_commit(c, &e) != TD_OK);
            all = fault_vfs_operations();
            put_off += !c->log_rewritten;
            cr_assert_eq(access(path, F_OK) == 0, !c->log_rewritten);
            fault_vfs_arm(FAULT_NONE, 0);
            chain_begin(c);
            store_chain_put_item(c, 5, bytes_of(1, 2, 10));
            chain_commit(c);
            cr_assert_neq(access(path, F_OK), 0, "way %u, operation %u", way, (unsigned)at);
            store_chain_close(c);
            cr_assert(store_files_remove(&files));
        }
        cr_expect_gt(put_off, 0);
    }
}

/* A transaction that ends before its last frame leaves the log gathering, and an empty commit does
 * not change that.  A piece that stayed in the buffer would meet the full disk in the sync. */
Test(chain_fault, no_space_for_any_piece_of_the_rewrite_only_puts_it_off)
{
    unsigned put_off = 0;
    for (uint64_t at = 1, all = 1; at <= all; at++) {
        struct store_error e;
        struct store_chain *c = open_without_rewrite(false);
        cr_assert_eq(store_list_discard_tail(c), SQLITE_OK); /* or that would meet the fault */
        fault_vfs_arm(FAULT_FULL_ONCE, 1);
        chain_begin(c);
        for (uint32_t page = 0; page <= STORE_LOG_BYTES / 1000; page++)
            store_chain_put_page(c, 0, page, bytes_of(1, page, 1500));
        cr_assert(store_chain_commit(c, &e) != TD_OK && store_chain_full(c) && c->log.gathering);
        fault_vfs_arm(FAULT_FULL_ONCE, at);
        chain_begin(c);
        chain_commit(c);
        all = fault_vfs_operations() + !c->log_rewritten;
        put_off += !c->log_rewritten;
        store_chain_close(c);
        cr_assert(store_files_remove(&files));
    }
    cr_expect_gt(put_off, 0);
}

static sqlite3_file *database_file(const struct store_chain *c)
{
    sqlite3_file *f = NULL;
    cr_assert_eq(sqlite3_file_control(c->db, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&f),
                 SQLITE_OK);
    return f;
}

static int index_without_space(sqlite3_file *f, int offset, int count, int flags)
{
    (void)f;
    (void)offset;
    (void)count;
    (void)flags;
    return SQLITE_IOERR_SHMSIZE;
}

/* Beginning writes nothing but the log's index. */
Test(chain_fault, rows_put_after_a_failed_begin_do_not_enter_the_next_commit)
{
    struct store_error e;
    const struct td_hash hash = hash_of(1, 99);
    struct store_chain *c = chain_open(false);
    sqlite3_file *f = database_file(c);
    const sqlite3_io_methods *methods = f->pMethods;
    sqlite3_io_methods failing = *methods;
    failing.xShmLock = index_without_space;
    f->pMethods = &failing;
    cr_assert_neq(store_chain_begin(c), TD_OK);
    f->pMethods = methods;
    store_chain_put_tx(c, &hash, 99, 0);
    cr_assert(store_chain_commit(c, &e) != TD_OK && store_chain_full(c));
    chain_begin(c);
    chain_commit(c);
    cr_expect_eq(digest_now("afterwards"), digests[STEPS]);
    store_chain_close(c);
}

/* ---- the sweep */

/* Makes two commits, and lets the sweep after the second end.  A reader keeps it from reaching the
 * end of the log, as further commits do in a busy node. */
static struct store_chain *sweep_in_part(enum fault_kind kind, uint64_t at)
{
    struct store_chain *c;
    struct store_error e;
    uint64_t final, executed;
    const struct store_chain_options options = {.genesis = GENESIS, .background = true};
    fault_vfs_reset();
    fault_vfs_add(chain_path, image, image_len);
    cr_assert_eq(store_chain_open(&c, chain_path, &options, &e), TD_OK, "%s", e.text);
    struct store_chain_reader *r = chain_reader();
    for (uint64_t k = 1; k <= 2u; k++) {
        chain_begin(c);
        step(c, k);
        chain_commit(c);
        cr_assert(k > 1u || (store_chain_read_begin(r) == TD_OK &&
                             store_chain_heights(r, &final, &executed) == TD_OK));
    }
    fault_vfs_arm(kind, at);
    c->checkpoint_pages = 1;
    cr_assert(store_sweep_next(c) == SQLITE_OK && c->sweeping);
    while (!atomic_load(&c->swept))
        sched_yield();
    store_chain_read_end(r);
    store_chain_reader_close(r);
    return c;
}

Test(chain_fault, a_sweep_leaves_none_of_its_pages_to_the_writers_sync)
{
    struct store_chain *c = sweep_in_part(FAULT_NONE, 0);
    const size_t bytes = fault_vfs_size(chain_path);
    cr_assert_gt(bytes, image_len);
    c->dead = true; /* so that closing syncs nothing */
    store_chain_close(c);
    fault_vfs_power_loss(0);
    cr_expect_eq(fault_vfs_size(chain_path), bytes);
}

/* Its last operation is the sync.  Whether a commit follows or not, the log must stay. */
Test(chain_fault, a_failed_sync_of_a_sweep_ends_the_writer_and_loses_nothing)
{
    struct store_error e;
    struct store_chain *c = sweep_in_part(FAULT_NONE, 0);
    const uint64_t last = fault_vfs_operations();
    store_chain_close(c);
    for (unsigned commits = 0; commits < 2u; commits++) {
        c = sweep_in_part(FAULT_LOST, last);
        if (commits > 0) {
            chain_begin(c);
            cr_expect(store_chain_commit(c, &e) == TD_E_IO && !store_chain_full(c));
        }
        store_chain_close(c);
        cr_expect_gt(fault_vfs_size(chain_folder_file("chain.db-wal")), 0);
        fault_vfs_power_loss(0);
        expect_recovered(2, 2, "after the failed sync");
    }
}

/* One process, which makes those steps and loses power.  Returns where they begin in the log.
 * `full`: its first write finds no space. */
static size_t run_into_cut(uint64_t first, uint64_t last, bool full)
{
    struct store_error e;
    struct store_chain *c = chain_open(false);
    size_t start = 0;
    cr_assert_eq(digest_now("after a cut"), digests[first - 1u]);
    if (full) {
        fault_vfs_arm(FAULT_FULL_ONCE, 1);
        chain_begin(c);
        step(c, first);
        cr_assert(store_chain_commit(c, &e) != TD_OK && store_chain_full(c));
        cr_assert_not(c->tail_discarded);
    }
    for (uint64_t k = first; k <= last; k++) {
        chain_begin(c);
        start = k == first ? fault_vfs_size(chain_folder_file("chain.db-wal")) : start;
        step(c, k);
        chain_commit(c);
    }
    c->dead = true; /* so that closing keeps the log */
    store_chain_close(c);
    fault_vfs_power_loss(0);
    return start;
}

/* A power cut may take one frame of the log and leave later ones.  The next process executes the
 * same block, and the same frames would make the later ones valid again. */
Test(chain_fault, commits_behind_a_lost_frame_never_come_back)
{
    for (unsigned full = 0; full < 2u; full++) {
        fault_vfs_reset();
        fault_vfs_add(chain_path, image, image_len);
        run_into_cut(1, 1, false); /* an empty log would start over with new salts */
        const size_t start = run_into_cut(2, 3, false);
        cr_assert(fault_vfs_flip(chain_folder_file("chain.db-wal"), start + 100u, 0));
        run_into_cut(2, 2, full == 1u);
        expect_recovered(2, 2, "after the second cut");
    }
}
