/* The page log's files: cleaning, views, and damage.  test_chain_state.c compares its results. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <semaphore.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/host/file.h"
#include "chain/blocks/chain.h"
#include "chain/state/change_rows.h"
#include "chain/state/damage.h"
#include "storage/chain.h"
#include "storage/file_system.h"
#include "tests/chain/log_bed.h"

static struct store_files files;
static struct store_list list;

static void set_up(void)
{
    log_bed_init(LOG_BED_BLOCKS);
    log_bed_convert();
    lb.sequential = true;
    cr_assert_eq(log_bed_open(), TD_OK, "%s", lb.error.text);
    cr_assert_eq(store_chain_files(lb.reader, &files), TD_OK);
}

static void tear_down(void)
{
    free(list.files);
    log_bed_free();
}

TestSuite(page_files, .init = set_up, .fini = tear_down);

static void read_list(void)
{
    free(list.files);
    cr_assert_eq(store_chain_list(lb.reader, &list), TD_OK);
}

static const char *path_of(uint64_t number)
{
    static char path[STORE_FILES_PATH_BYTES];
    store_files_path(&files, path, number);
    return path;
}

struct contents {
    uint64_t count, bytes;
};

static void add_entry(void *ctx, const struct store_files_entry *e)
{
    struct contents *c = ctx;
    c->count++;
    c->bytes += e->bytes;
}

static struct contents contents(void)
{
    struct contents c = {0, 0};
    store_files_each(&files, add_entry, &c);
    return c;
}

static int64_t sql(const char *text)
{
    sqlite3 *db;
    sqlite3_stmt *q;
    cr_assert(sqlite3_open(lb.path, &db) == SQLITE_OK &&
              sqlite3_prepare_v2(db, text, -1, &q, NULL) == SQLITE_OK);
    const int rc = sqlite3_step(q);
    cr_assert(rc == SQLITE_ROW || rc == SQLITE_DONE);
    const int64_t number = rc == SQLITE_ROW ? sqlite3_column_int64(q, 0) : 0;
    cr_assert(sqlite3_finalize(q) == SQLITE_OK && sqlite3_close(db) == SQLITE_OK);
    return number;
}

static void reopen(void)
{
    log_bed_close();
    cr_assert_eq(log_bed_open(), TD_OK, "%s", lb.error.text);
}

/* The number of the oldest file that has a live record. */
static uint64_t locate_oldest(void)
{
    const struct node_page_log *l = lb.state->log->pages;
    uint64_t oldest = UINT64_MAX;
    for (const struct node_page_file *f = l->files; f < l->files + l->slots; f++)
        oldest = f->live_bytes > 0 && f->is.number < oldest ? f->is.number : oldest;
    return oldest;
}

/* ---- a whole log */

Test(page_files, cleaning_bounds_the_files_and_spares_those_of_others)
{
    char foreign[STORE_FILES_PATH_BYTES];
    struct store_files other = files;
    other.id ^= 1u;
    store_files_path(&other, foreign, 1);
    cr_assert_eq(td_file_replace(foreign, 0600, NULL, 0), 0);
    for (uint64_t height = 10; height <= LOG_BED_BLOCKS; height += 10u) {
        uint64_t closed = 0;
        log_bed_run(height);
        read_list();
        for (uint32_t i = 0; i + 1u < list.count; i++)
            closed += list.files[i].bytes;
        cr_assert_leq(closed, 2u * lb.state->log->pages->live_bytes);
        cr_assert_eq(contents().count, list.count + 1u);
        cr_assert_eq(sql("SELECT count(*) FROM redo"), (int64_t)(height - list.height));
        reopen();
        cr_assert_eq(log_bed_read_accounts(), TD_OK);
    }
    cr_expect_gt(list.files[list.count - 1u].number, 30);
    cr_expect_eq(access(foreign, F_OK), 0);
}

/* As a growing state leaves them: full of live pages, and small beside the newer ones. */
Test(page_files, too_many_small_files_are_joined)
{
    uint8_t page[NODE_PAGE_HEAD_BYTES + (size_t)NODE_PAGE_WIDTH * NODE_LEAF_BYTES_MIN] = {0};
    struct node_page_batch batch = {.bytes = NULL};
    struct store_listed listed = {.files = files};
    cr_assert_eq(store_files_create(&listed.files, &lb.error), TD_OK);
    struct node_page_log *l = node_page_log_new(&listed);
    l->file_bytes_min = 1;
    for (uint32_t i = 0; i < 1000u; i++) {
        batch.len = batch.count = 0;
        cr_assert(
            node_page_batch_add(&batch, i, td_bytes_of(page, sizeof page), exec_tree_empty(4)));
        node_page_batch_seal(&batch);
        cr_assert(node_page_log_grow(l, i + 1u, &lb.error) == TD_OK &&
                  node_page_log_append(l, &batch, &lb.error) == TD_OK);
    }
    cr_assert_gt(l->slots, 100);
    cr_assert(node_page_log_clean(l, &lb.error) == TD_OK &&
              node_page_log_sync(l, &list, &lb.error) == TD_OK);
    cr_expect_leq(list.count, 97);
    node_page_batch_free(&batch);
    node_page_log_free(l);
}

Test(page_files, a_checkpoint_is_due_after_so_many_blocks_or_changes)
{
    log_bed_run(20);
    lb.state->cache_bytes = SIZE_MAX / 2u;
    lb.state->log->blocks_max = 8;
    const uint64_t before = lb.state->stats.checkpoints;
    log_bed_run(52);
    cr_expect_eq(lb.state->stats.checkpoints, before + 4u);
    lb.state->log->blocks_max = UINT64_MAX;
    log_bed_run(76);
    cr_expect_eq(lb.state->stats.checkpoints, before + 4u);
    reopen(); /* which counts the rows that there are */
    lb.state->cache_bytes = SIZE_MAX / 2u;
    lb.state->log->changes_max = 50;
    cr_assert(log_bed_execute() == TD_OK && log_bed_execute() == TD_OK);
    cr_expect_eq(lb.state->stats.checkpoints, 0, "nothing of this process is committed yet");
    cr_assert(log_bed_commit() == TD_OK && log_bed_execute() == TD_OK);
    cr_expect_eq(lb.state->stats.checkpoints, 1);
}

/* Each run has one block and one commit, which is too short for a checkpoint to become due. */
Test(page_files, a_checkpoint_on_request_leaves_no_change_rows)
{
    for (uint64_t height = 1; height <= 30u; height++) {
        log_bed_run(height);
        if (height % 3u == 0)
            reopen();
        for (uint32_t again = 0; again < 2u; again++) {
            cr_assert(store_chain_begin(lb.writer) == TD_OK &&
                      store_chain_commit(lb.writer, &lb.error) == TD_OK);
            cr_assert(store_chain_begin(lb.writer) == TD_OK &&
                      node_state_checkpoint(lb.state, lb.writer) == TD_OK &&
                      store_chain_commit(lb.writer, &lb.error) == TD_OK);
            cr_expect_eq(sql("SELECT count(*) FROM redo"), 0);
        }
        cr_expect_eq(lb.state->stats.checkpoints, 1);
        read_list();
        cr_expect(list.height == height && contents().count == list.count);
        reopen();
        cr_assert_eq(log_bed_read_accounts(), TD_OK);
    }
}

Test(page_files, the_mark_of_version_4_survives_both_conversions)
{
    cr_assert_eq(store_chain_begin(lb.writer), TD_OK);
    node_chain_note_version(lb.writer, 4);
    node_chain_note_version(lb.writer, 3); /* a snapshot's headers come newest first */
    cr_assert_eq(store_chain_commit(lb.writer, &lb.error), TD_OK);
    cr_expect_eq(sql("PRAGMA user_version"), 6);
    cr_assert_eq(store_chain_begin(lb.writer), TD_OK);
    store_chain_mark_rows(lb.writer);
    node_chain_note_version(lb.writer, 3);
    cr_assert_eq(store_chain_commit(lb.writer, &lb.error), TD_OK);
    cr_expect_eq(sql("PRAGMA user_version"), 5);
    cr_assert_eq(store_chain_begin(lb.writer), TD_OK);
    store_chain_mark_converted(lb.writer, &files);
    cr_assert_eq(store_chain_commit(lb.writer, &lb.error), TD_OK);
    cr_expect_eq(sql("PRAGMA user_version"), 6);
}

Test(page_files, the_raise_survives_both_conversions)
{
    for (uint32_t version = STORE_CHAIN_VERSION; version <= STORE_CHAIN_VERSION_RAISED; version++) {
        for (uint32_t round = 0; round < 2u; round++) {
            cr_assert_eq(store_chain_begin(lb.writer), TD_OK);
            if (version == STORE_CHAIN_VERSION_RAISED && round == 0)
                store_chain_mark_raised(lb.writer);
            cr_assert_eq(store_chain_commit(lb.writer, &lb.error), TD_OK);
            cr_expect_eq(sql("PRAGMA user_version"), STORE_CHAIN_VERSION_LOG);
            cr_assert_eq(store_chain_begin(lb.writer), TD_OK);
            store_chain_mark_rows(lb.writer);
            cr_assert_eq(store_chain_commit(lb.writer, &lb.error), TD_OK);
            cr_expect_eq(sql("PRAGMA user_version"), version);
            cr_expect_eq(sql("SELECT count(*) FROM meta"), 1);
            cr_assert_eq(store_chain_begin(lb.writer), TD_OK);
            store_chain_mark_converted(lb.writer, &files);
            cr_assert_eq(store_chain_commit(lb.writer, &lb.error), TD_OK);
        }
    }
}

/* ---- views and readers */

Test(page_files, a_view_keeps_its_state_while_its_files_are_deleted)
{
    struct node_state_view *early, *late;
    struct store_chain_reader *r;
    struct node_leaf leaf;
    log_bed_run(22);
    read_list();
    cr_expect_eq(node_pages_read(&leaf, lb.reader, 0, 1), TD_E_UNSUPPORTED);
    cr_assert_eq(store_chain_reader_another(&r, lb.reader, &lb.error), TD_OK);
    cr_assert_eq(node_state_view_open(&early, r, &lb.error), TD_OK);
    log_bed_run(60);
    cr_assert_neq(access(path_of(list.files[0].number), F_OK), 0);
    cr_expect_eq(node_state_view_open(&late, r, &lb.error), TD_E_BUSY);
    cr_assert_eq(node_state_view_load(early), TD_OK);
    store_chain_read_end(r);
    cr_expect_eq(log_bed_read_view(early, 22), TD_OK);
    cr_expect_eq(log_bed_read_new_view(), TD_OK);
    node_state_view_close(early);
    store_chain_reader_close(r);
}

static pthread_mutex_t applying = PTHREAD_MUTEX_INITIALIZER;
static atomic_bool finished;

static void *read_until_finished(void *failures)
{
    do {
        pthread_mutex_lock(&applying);
        *(uint32_t *)failures += log_bed_read_accounts() != TD_OK;
        pthread_mutex_unlock(&applying);
        const enum td_error err = log_bed_read_new_view();
        *(uint32_t *)failures += err != TD_OK && err != TD_E_BUSY;
    } while (!atomic_load(&finished));
    return NULL;
}

Test(page_files, readers_and_views_go_on_beside_checkpoints)
{
    pthread_t thread;
    uint32_t failures = 0;
    lb.sequential = false;
    cr_assert_eq(pthread_create(&thread, NULL, read_until_finished, &failures), 0);
    while (lb.height < LOG_BED_BLOCKS) {
        pthread_mutex_lock(&applying);
        const enum td_error err = log_bed_execute();
        pthread_mutex_unlock(&applying);
        cr_assert(err == TD_OK && log_bed_commit() == TD_OK);
    }
    atomic_store(&finished, true);
    pthread_join(thread, NULL);
    cr_expect_eq(failures, 0);
    reopen();
    cr_expect_eq(log_bed_read_accounts(), TD_OK);
}

/* ---- a disk that fails */

static struct store_file_system real;
static sem_t waiting, freed;
static uint32_t resumed;

static int write_to_full_disk(int fd, struct td_bytes bytes, uint64_t offset)
{
    (void)fd;
    (void)bytes;
    (void)offset;
    errno = ENOSPC;
    return -1;
}

static bool wait_for_space(void *ctx)
{
    (void)ctx;
    sem_post(&waiting);
    sem_wait(&freed);
    store_file_system = real;
    return true;
}

static void count_write(void *ctx)
{
    (void)ctx;
    resumed++;
}

Test(page_files, pages_stay_in_a_small_cache_while_their_checkpoint_waits_for_space)
{
    cr_assert(sem_init(&waiting, 0, 0) == 0 && sem_init(&freed, 0, 0) == 0);
    log_bed_run(22);
    real = store_file_system;
    store_file_system.write = write_to_full_disk;
    lb.state->log->pages->disk = (struct node_disk_waiter){wait_for_space, count_write, NULL, NULL};
    lb.state->log->blocks_max = 1;
    cr_assert_eq(node_state_begin(lb.state), TD_OK);
    node_state_end(lb.state);
    sem_wait(&waiting);
    lb.state->bytes_max = lb.state->log->appending_bytes = 0; /* only their hold keeps them */
    for (uint32_t i = 0; i < 3u; i++)
        cr_expect_eq(log_bed_read_accounts(), TD_OK);
    sem_post(&freed);
    node_checkpoint_wait(lb.state);
    log_bed_run(40);
    reopen();
    cr_expect_gt(resumed, 0);
}

static uint64_t disk_bytes; /* for the folder */

static uint64_t spare_bytes(void *ctx)
{
    const uint64_t used = contents().bytes;
    (void)ctx;
    return disk_bytes > used ? disk_bytes - used : 0;
}

/* Nobody waits for space here, so a write beyond the spare bytes would be an error. */
Test(page_files, cleaning_is_put_off_while_it_would_take_the_space_of_commits)
{
    log_bed_run(40);
    struct node_page_log *l = lb.state->log->pages;
    const uint64_t live_bytes = l->live_bytes, oldest = locate_oldest();
    l->disk.spare = spare_bytes;
    l->live_bytes = 0; /* so that every closed file is due */
    disk_bytes = contents().bytes + NODE_PAGE_RECORD_BYTES_MIN;
    cr_assert_eq(node_page_log_clean(l, &lb.error), TD_OK, "%s", lb.error.text);
    cr_expect_leq(contents().bytes, disk_bytes);
    cr_expect_eq(locate_oldest(), oldest);
    l->live_bytes = live_bytes;
    disk_bytes = UINT64_MAX;
    log_bed_run(60);
    cr_expect_gt(locate_oldest(), oldest);
    reopen();
    cr_expect_eq(log_bed_read_accounts(), TD_OK);
}

static bool add_space(void *waits)
{
    cr_expect_leq(contents().bytes, disk_bytes);
    disk_bytes += 1000u;
    (*(uint32_t *)waits)++;
    return true;
}

Test(page_files, a_checkpoint_waits_before_it_takes_the_space_of_commits)
{
    uint32_t waits = 0;
    log_bed_run(22);
    disk_bytes = contents().bytes;
    lb.state->log->pages->disk = (struct node_disk_waiter){add_space, NULL, spare_bytes, &waits};
    log_bed_run(40);
    cr_expect(waits > 0 && contents().bytes <= disk_bytes);
    reopen();
    cr_expect_eq(log_bed_read_accounts(), TD_OK);
}

#define LEFTOVER_BYTES (1 << 20)

static uint64_t spare_without_leftovers(void *ctx)
{
    (void)ctx;
    return contents().bytes < LEFTOVER_BYTES ? UINT64_MAX : 0;
}

/* A kill leaves bytes behind the open file, files after it, or those that the list has given up. */
Test(page_files, what_a_crash_has_left_makes_room_for_the_next_checkpoint)
{
    log_bed_run(22);
    read_list();
    const uint64_t last = list.files[list.count - 1u].number;
    const uint64_t numbers[] = {list.files[0].number - 1u, last, last + 2u};
    log_bed_close();
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        const int fd = open(path_of(numbers[i]), O_WRONLY | O_CREAT, 0600);
        cr_assert(ftruncate(fd, LEFTOVER_BYTES) == 0 && close(fd) == 0);
    }
    lb.disk.spare = spare_without_leftovers;
    reopen();
    cr_expect_geq(contents().bytes, UINT64_C(3) * LEFTOVER_BYTES, "opening changes nothing");
    log_bed_run(40);
    cr_expect_gt(lb.state->stats.checkpoints, 0);
    reopen();
    cr_expect_eq(log_bed_read_accounts(), TD_OK);
}

static int truncate_error;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
__typeof__(ftruncate) __real_ftruncate64, __wrap_ftruncate64;

/* Fails once with truncate_error. */
int __wrap_ftruncate64(int fd, off_t len)
{
    errno = truncate_error;
    truncate_error = 0;
    return errno != 0 ? -1 : __real_ftruncate64(fd, len);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

Test(page_files, a_tail_that_cannot_be_cut_for_want_of_space_does_no_harm)
{
    static const int errors[] = {ENOSPC, EDQUOT};
    log_bed_run(20);
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        reopen();
        read_list();
        cr_assert_eq(truncate(path_of(list.files[list.count - 1u].number), LEFTOVER_BYTES), 0);
        truncate_error = errors[i];
        log_bed_run(lb.height + 8u);
        cr_assert(truncate_error == 0 && lb.state->stats.checkpoints > 0);
        reopen();
        cr_expect(log_bed_read_accounts() == TD_OK && log_bed_read_new_view() == TD_OK);
    }
    truncate_error = EIO;
    while (log_bed_execute() == TD_OK)
        cr_assert_eq(log_bed_commit(), TD_OK);
    cr_expect_not_null(strstr(node_state_why(lb.state), strerror(EIO)));
}

static int failing_sync(int fd)
{
    (void)fd;
    errno = EIO;
    return -1;
}

Test(page_files, a_failed_sync_ends_execution_but_not_reading)
{
    real = store_file_system;
    log_bed_run(20);
    read_list();
    const uint64_t listed = list.height;
    store_file_system.sync = failing_sync;
    while (log_bed_execute() == TD_OK)
        cr_assert_eq(log_bed_commit(), TD_OK);
    store_file_system = real;
    cr_expect_eq(log_bed_execute(), TD_E_IO);
    cr_expect_not_null(strstr(node_state_why(lb.state), "chain.db.pages/"));
    cr_expect_eq(log_bed_read_accounts(), TD_OK);
    read_list();
    cr_expect_eq(list.height, listed);
    reopen();
    log_bed_run(40);
}

Test(page_files, a_failed_sync_is_known_without_another_block)
{
    real = store_file_system;
    log_bed_run(22);
    store_file_system.sync = failing_sync;
    lb.state->log->blocks_max = 1;
    cr_assert_eq(node_state_begin(lb.state), TD_OK);
    node_state_end(lb.state);
    while (!atomic_load(&lb.state->log->done))
        sched_yield();
    cr_expect_not_null(strstr(node_state_why(lb.state), "chain.db.pages/"));
    store_file_system = real;
}

/* ---- damage */

/* Opening or reading must fail, for the node and for a view, and leave the files. */
static void expect_refused(const char *text)
{
    const struct contents before = contents();
    log_bed_close();
    enum td_error err = log_bed_open();
    if (err == TD_OK && text == NULL)
        err = log_bed_read_accounts();
    cr_assert_eq(err, TD_E_CORRUPT);
    cr_assert(text == NULL || strstr(lb.error.text, text) != NULL, "%s", lb.error.text);
    cr_assert_neq(log_bed_read_new_view(), TD_OK);
    log_bed_close();
    cr_assert(contents().count == before.count && contents().bytes == before.bytes);
}

/* Exchanges bytes of a file with those given. */
static void exchange(uint64_t number, uint32_t offset, uint8_t *bytes, size_t len)
{
    uint8_t old[NODE_PAGE_RECORD_BYTES_MAX];
    const int fd = open(path_of(number), O_RDWR);
    cr_assert(pread(fd, old, len, offset) == (ssize_t)len &&
              pwrite(fd, bytes, len, offset) == (ssize_t)len && close(fd) == 0);
    memcpy(bytes, old, len);
}

static void flip(uint64_t number, uint32_t offset)
{
    uint8_t byte = 0;
    exchange(number, offset, &byte, 1);
    byte ^= (uint8_t)(1u << offset % 8u);
    exchange(number, offset, &byte, 1);
}

struct location {
    uint64_t file;
    uint32_t offset, bytes;
};

static struct location locate(uint32_t page)
{
    const struct node_page_log *l = lb.state->log->pages;
    const struct node_page_place place = l->places[page];
    return (struct location){l->files[place.slot].is.number, place.offset, place.bytes};
}

Test(page_files, a_flipped_bit_in_a_live_record_or_a_directory_is_refused)
{
    struct location places[32];
    uint32_t count = 0;
    log_bed_run(40);
    read_list();
    for (uint32_t page = 0; page < list.pages; page++)
        places[count++] = locate(page);
    cr_assert_gt(list.count, 1);
    for (const struct store_file *f = list.files; f + 1 < list.files + list.count; f++) {
        const uint32_t bytes = (uint32_t)node_page_directory_bytes(f->records);
        places[count++] = (struct location){f->number, f->bytes - bytes, bytes};
    }
    for (const struct location *at = places; at < places + count; at++) {
        const uint32_t offsets[] = {1, 8, 12, 100 % at->bytes, at->bytes - 1u};
        for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++) {
            flip(at->file, at->offset + offsets[i]);
            expect_refused(NULL);
            flip(at->file, at->offset + offsets[i]);
        }
    }
    reopen();
    cr_expect_eq(log_bed_read_accounts(), TD_OK);
}

/* As after a write that the disk dropped: the record is whole, and of the same page. */
Test(page_files, an_outdated_record_is_refused)
{
    uint8_t old[4][NODE_PAGE_RECORD_BYTES_MAX], room[NODE_PAGE_RECORD_BYTES_MAX];
    uint32_t in_closed = 0, in_open = 0, number;
    struct td_bytes page;
    log_bed_run(20);
    for (uint32_t i = 0; i < 4u; i++)
        cr_assert_eq(node_page_log_read(lb.state->log->pages, &page, old[i], i, &lb.error), TD_OK);
    for (uint32_t i = 0; i < 12u; i++) {
        log_bed_run(40u + i / 4u * 5u);
        read_list();
        const struct location at = locate(i % 4u);
        cr_assert_eq(node_page_record_read(&number, &page, td_bytes_of(old[i % 4u], at.bytes)),
                     at.bytes);
        (*(at.file == list.files[list.count - 1u].number ? &in_open : &in_closed))++;
        memcpy(room, old[i % 4u], at.bytes);
        exchange(at.file, at.offset, room, at.bytes);
        expect_refused(NULL);
        exchange(at.file, at.offset, room, at.bytes);
        reopen();
    }
    cr_expect(in_closed > 0 && in_open > 0);
}

static void expect_named(uint32_t page, const char *text)
{
    struct store_error why;
    struct node_page *p;
    node_cache_lock(lb.state);
    cr_assert_eq(node_cache_unlock(lb.state, node_cache_page(lb.state, &p, 0, page, false)),
                 TD_E_CORRUPT);
    cr_assert_gt(node_state_damage(lb.state, &why), 0);
    cr_expect(strstr(why.text, path_of(locate(page).file)) != NULL &&
                  strstr(why.text, text) != NULL && strstr(why.text, "troubleshooting.md") != NULL,
              "%s", why.text);
}

Test(page_files, a_failed_read_names_its_file_and_is_told_ever_more_rarely)
{
    uint8_t old[NODE_PAGE_RECORD_BYTES_MAX];
    struct td_bytes page;
    struct store_error why;
    log_bed_run(20);
    cr_assert_eq(node_page_log_read(lb.state->log->pages, &page, old, 0, &lb.error), TD_OK);
    log_bed_run(40);
    cr_assert(store_chain_begin(lb.writer) == TD_OK &&
              node_state_checkpoint(lb.state, lb.writer) == TD_OK &&
              store_chain_commit(lb.writer, &lb.error) == TD_OK);
    reopen(); /* with an empty cache */
    cr_expect_eq(node_state_new_damage(lb.state, &why), 0);
    const struct location first = locate(0), second = locate(1);
    exchange(first.file, first.offset, old, first.bytes);
    flip(second.file, second.offset + 300u);
    for (uint32_t count = 1; count <= 9u; count++) {
        expect_named(count % 2u, count % 2u == 0 ? "does not match" : "a record is damaged");
        cr_expect_eq(node_state_new_damage(lb.state, &why),
                     (count & (count - 1u)) == 0 ? count : 0);
        cr_expect_eq(node_state_new_damage(lb.state, &why), 0);
    }
}

Test(page_files, cleaning_does_not_copy_a_damaged_record)
{
    log_bed_run(40);
    struct node_page_log *l = lb.state->log->pages;
    uint32_t page = 0;
    while (l->places[page].slot == l->last)
        page++;
    const struct location at = locate(page);
    flip(at.file, at.offset + 300u);
    l->live_bytes = 0; /* so that every closed file is due */
    cr_expect_eq(node_page_log_clean(l, &lb.error), TD_E_CORRUPT);
    cr_expect_not_null(strstr(lb.error.text, "a record is damaged"), "%s", lb.error.text);
    cr_expect_eq(locate(page).file, at.file);
}

Test(page_files, a_short_or_missing_file_is_refused)
{
    log_bed_run(40);
    read_list();
    for (const struct store_file *f = list.files; f < list.files + list.count; f++) {
        struct td_bytes whole;
        uint8_t *bytes = td_file_read(path_of(f->number), 1u << 20, &whole.len);
        whole.ptr = bytes;
        cr_assert_eq(truncate(path_of(f->number), f->bytes - 1u), 0);
        expect_refused("is shorter");
        cr_assert_eq(unlink(path_of(f->number)), 0);
        expect_refused("is missing");
        cr_assert_eq(td_file_replace(path_of(f->number), 0600, &whole, 1), 0);
        free(bytes);
    }
    reopen();
}

/* Block 28 is empty, so no root would show that its row is gone. */
Test(page_files, a_missing_change_row_is_refused)
{
    char text[80];
    log_bed_run(26);
    lb.state->cache_bytes = SIZE_MAX / 2u;
    log_bed_run(30);
    read_list();
    (void)sql("CREATE TABLE kept AS SELECT * FROM redo");
    for (uint64_t height = list.height + 1u; height <= 30u; height++) {
        (void)snprintf(text, sizeof text, "DELETE FROM redo WHERE height = %u", (unsigned)height);
        (void)sql(text);
        expect_refused("are missing or damaged");
        (void)sql("INSERT OR IGNORE INTO redo SELECT * FROM kept");
    }
    reopen();
}

/* The standard's check value, since converted databases have these checksums on disk. */
Test(page_format, the_checksum_is_crc_64_xz)
{
    cr_expect_eq(node_page_checksum(td_bytes_of("123456789", 9)), UINT64_C(0x995dc9bbdf1939fa));
}

Test(page_files, decoders_refuse_every_truncation)
{
    uint8_t record[NODE_PAGE_RECORD_BYTES_MAX], row[8u + NODE_CHANGE_BYTES_MAX] = {0};
    struct td_bytes page;
    uint32_t number;
    cr_assert_eq(node_page_log_read(lb.state->log->pages, &page, record, 0, &lb.error), TD_OK);
    const size_t whole = NODE_PAGE_RECORD_HEAD_BYTES + page.len;
    for (size_t len = 0; len <= whole; len++)
        cr_assert_eq(node_page_record_read(&number, &page, td_bytes_of(record, len)),
                     len == whole ? whole : 0);
    for (size_t len = 0; len <= 12u + NODE_LEAF_BYTES_MIN; len++) {
        struct node_change_rows rows = {.height = 0};
        cr_assert_eq(node_change_rows_add(&rows, 1, td_bytes_of(row, len)),
                     len == 8u || len == 12u + NODE_LEAF_BYTES_MIN ? TD_OK : TD_E_CORRUPT);
        node_change_rows_free(&rows);
    }
}

Test(page_format, a_short_change_takes_its_keys_from_an_earlier_change_or_the_page)
{
    const struct node_leaf old = {.key = {{{1}}}, .next = {{{2}}}};
    struct node_leaf leaf = old, found;
    uint8_t page[NODE_PAGE_BYTES_MAX] = {0}, out[NODE_PAGE_BYTES_MAX];
    uint8_t before[NODE_LEAF_BYTES_MAX], row[8u + NODE_CHANGE_BYTES_MAX] = {0};
    const size_t len = NODE_PAGE_HEAD_BYTES + node_leaf_write(page + NODE_PAGE_HEAD_BYTES, &old);
    struct node_changed_page changed = {.row = out};
    struct node_change_rows rows = {.height = 0};
    for (uint8_t height = 0; height < 5u; height++) {
        (void)node_leaf_write(before, &leaf);
        leaf.record.value = exec_u256_of(1u + height);
        leaf.next.e[0].v += height == 2u;
        row[0] = height;
        const size_t kept = node_change_shorten(row + 12, node_leaf_write(row + 12, &leaf), before);
        cr_expect_eq(kept, height == 2u ? NODE_LEAF_BYTES_MIN + 1u : 2u);
        cr_expect_eq(node_change_rows_add(&rows, height + 1u, td_bytes_of(row, 11u + kept)),
                     TD_E_CORRUPT);
        cr_assert_eq(node_change_rows_add(&rows, height + 1u, td_bytes_of(row, 12u + kept)), TD_OK);
        node_change_rows_sort(&rows);
        cr_expect_eq(node_change_rows_apply(&rows, &changed, td_bytes_of(NULL, 0), 0),
                     height >= 2u);
        cr_assert(node_change_rows_apply(&rows, &changed, td_bytes_of(page, len), 0) &&
                  node_page_leaves(&found, td_bytes_of(out, changed.len), 1));
        cr_expect(td_p2_digest_eq(&found.key, &leaf.key) &&
                  td_p2_digest_eq(&found.next, &leaf.next));
        cr_expect_eq(found.record.value.w[0], 1u + height);
    }
    node_change_rows_free(&rows);
}
