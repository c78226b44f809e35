/* The lookup index against the blocks that were stored.  Buffers fill after two blocks, and the
 * test calls `work` itself, so nothing depends on a thread's timing. */
#define _POSIX_C_SOURCE 200809L
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/mem.h"
#include "node/index/segment.h"
#include "tests/node/lookup_bed.h"
#include "tests/storage/chain_folder.h"

#define FOLDER "chain.db" NODE_LOOKUP_SUFFIX
#define BLOCKS_MAX 256u

static struct store_chain *writer;
static struct store_chain_reader *reader;
static struct node_lookup_options options;
static struct node_lookup *x;
static struct store_error error;
static uint32_t each = 3;   /* transactions of a block */
static uint64_t oldest = 1; /* block that is not pruned */
static _Atomic uint64_t head;

/* The disk, as the product sees it in this program. */
static uint64_t free_bytes = UINT64_C(1) << 30;

int statvfs(const char *restrict name, struct statvfs *restrict out)
{
    (void)name;
    *out = (struct statvfs){.f_frsize = 1, .f_bavail = free_bytes};
    return 0;
}

static void open_database(void)
{
    const struct store_chain_options unsynced = {GENESIS, .create = true, .normal = true};
    cr_assert_eq(store_chain_open(&writer, chain_path, &unsynced, &error), TD_OK);
    reader = chain_reader();
}

static void close_all(void)
{
    node_lookup_free(x);
    x = NULL;
    store_chain_reader_close(reader);
    store_chain_close(writer);
}

static void restart(void)
{
    node_lookup_free(x);
    cr_assert_eq(node_lookup_new(&x, &options), TD_OK);
}

static void begin(void)
{
    chain_folder_make();
    open_database();
    options = (struct node_lookup_options){.database = chain_path, .genesis = GENESIS, .blocks = 2};
    cr_assert_eq(node_lookup_mark_put(&options.mark, writer, 1, &error), TD_OK);
    restart();
}

static void end(void)
{
    close_all();
    chain_folder_remove();
}

TestSuite(lookup, .init = begin, .fini = end);

static void store(uint64_t last)
{
    chain_begin(writer);
    for (uint64_t h = head + 1u; h <= last; h++)
        lookup_bed_put(writer, &(struct lookup_block){.height = h, .count = each, .logs = true});
    chain_commit(writer);
    head = last;
}

static void work(void)
{
    struct node_lookup_status status;
    const bool worked = node_lookup_work(x);
    node_lookup_status(x, &status);
    cr_assert(worked && status.problem[0] == '\0', "%s", status.problem);
}

static void grow(uint64_t last)
{
    while (head < last) {
        store(head + 1u);
        work();
    }
}

static void expect_problem(const char *text)
{
    struct node_lookup_status status;
    cr_expect_not(node_lookup_work(x));
    node_lookup_status(x, &status);
    cr_expect_not_null(strstr(status.problem, text), "%s", status.problem);
}

static void run_sql(const char *sql)
{
    sqlite3 *db;
    cr_assert_eq(sqlite3_open(chain_path, &db), SQLITE_OK);
    cr_assert_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
}

static const char *file(uint64_t first, uint64_t last)
{
    char name[64];
    (void)snprintf(name, sizeof name, FOLDER "/%016" PRIu64 "-%016" PRIu64, first, last);
    return chain_folder_file(name);
}

/* As "1-16 17-18.new ". */
static const char *files(void)
{
    static char text[4096];
    struct dirent **names = NULL;
    const int count = scandir(chain_folder_file(FOLDER), &names, NULL, alphasort);
    size_t len = 0;
    text[0] = '\0';
    for (int i = 0; i < count; i++) {
        char *rest;
        const unsigned long first = strtoul(names[i]->d_name, &rest, 10);
        const unsigned long last = *rest == '-' ? strtoul(rest + 1, &rest, 10) : 0;
        if (last > 0)
            len += (size_t)snprintf(text + len, sizeof text - len, "%lu-%lu%s ", first, last, rest);
        free(names[i]);
    }
    free((void *)names);
    return text;
}

static void replace(const char *path, const uint8_t *bytes, size_t len)
{
    FILE *f = fopen(path, "w");
    cr_assert(f != NULL && fwrite(bytes, 1, len, f) == len && fclose(f) == 0);
}

static void flip_last_byte(const char *path)
{
    size_t len;
    uint8_t *bytes = td_file_read(path, 1u << 20, &len);
    cr_assert_not_null(bytes);
    bytes[len - 1u] ^= 1u;
    replace(path, bytes, len);
    free(bytes);
}

/* A wrong place is TD_E_RANGE. */
static enum td_error find(uint64_t height, uint32_t place)
{
    const struct td_hash hash = lookup_bed_tx(height, place);
    struct node_lookup_hit hit;
    const enum td_error err = node_lookup_tx(x, &hit, reader, arena_of_test(), &hash);
    return err == TD_OK && (hit.height != height || hit.place != place) ? TD_E_RANGE : err;
}

static enum td_error find_logs(uint64_t bits[BLOCKS_MAX / 64u], uint64_t from, uint64_t to)
{
    const struct td_addr addr = lookup_bed_addr(1);
    memset(bits, 0, BLOCKS_MAX / 8u);
    return node_lookup_logs(x, bits, reader, arena_of_test(), td_bytes_of(&addr, sizeof addr), from,
                            to);
}

static void expect_all(void)
{
    uint64_t bits[BLOCKS_MAX / 64u];
    cr_assert_eq(find_logs(bits, oldest, UINT64_MAX), TD_OK);
    for (uint64_t h = oldest; h <= head; h++) {
        const bool set = (bits[(h - oldest) / 64u] >> ((h - oldest) % 64u) & 1u) != 0;
        cr_assert(h % 3u == 1u ? set : !set || options.key_bits != 0, "logs of %" PRIu64, h);
        for (uint32_t i = 0; i < each; i++)
            if (find(h, i) != TD_OK)
                cr_assert_fail("%" PRIu64 ".%u: %s", h, i, td_error_text(find(h, i)));
    }
    cr_assert_eq(find(head, each), TD_E_NOTFOUND);
}

Test(lookup, a_committed_block_is_found_at_once)
{
    cr_expect_eq(find(1, 0), TD_E_NOTFOUND);
    store(3);
    expect_all();
    cr_expect_str_eq(files(), "");
}

Test(lookup, eight_files_of_one_size_become_one)
{
    grow(15);
    cr_expect_str_eq(files(), "1-2 3-4 5-6 7-8 9-10 11-12 13-14 ");
    grow(16);
    cr_expect_str_eq(files(), "1-16 ");
    store(128 + 16 + 5);
    work();
    cr_expect_str_eq(files(), "1-128 129-144 145-146 147-148 ");
    expect_all();
}

Test(lookup, a_merge_waits_for_room_beyond_the_reserve)
{
    struct node_lookup_status inputs;
    free_bytes = 0;
    grow(16);
    node_lookup_status(x, &inputs);
    node_lookup_keep_free(x, 5000);
    free_bytes = inputs.bytes + 4999u;
    work();
    cr_expect_str_eq(files(), "1-2 3-4 5-6 7-8 9-10 11-12 13-14 15-16 ");
    expect_all();
    free_bytes++;
    work();
    cr_expect_str_eq(files(), "1-16 ");
}

Test(lookup, files_of_many_pages_merge_and_empty_ones_too)
{
    each = 700;
    options.entries = 2500;
    options.blocks = 0;
    restart();
    grow(17);
    cr_expect_str_eq(files(), "1-16 ");
    expect_all();
    each = 0;
    options.blocks = 2;
    restart();
    grow(34);
    cr_expect_str_eq(files(), "1-16 17-32 33-34 ");
    cr_expect_eq(find(17, 699), TD_OK);
    cr_expect_eq(find(34, 0), TD_E_NOTFOUND);
}

/* With two keys in all, hashes collide within a block, across files, and with the names of logs. */
Test(lookup, a_false_hit_does_not_end_the_search)
{
    options.key_bits = 1;
    restart();
    grow(19);
    expect_all();
}

Test(lookup, a_restart_refills_the_buffer)
{
    options.blocks = 8;
    restart();
    grow(21);
    store(50); /* more than a search would add */
    restart();
    expect_all();
    store(200); /* as after a long run of `tandem rebuild` */
    restart();
    store(201);
    cr_expect_eq(find(201, 0), TD_OK);
    cr_expect_eq(find(200, 0), TD_E_BUSY);
    work();
    expect_all();
}

static bool die_beside_a_draft(void *ctx)
{
    (void)ctx;
    if (strstr(files(), ".new") != NULL)
        (void)raise(SIGKILL);
    return true;
}

Test(lookup, a_kill_during_a_merge_loses_nothing)
{
    int status;
    grow(15);
    store(17);
    close_all();
    const pid_t child = fork();
    if (child == 0) {
        options.may_continue = die_beside_a_draft;
        _exit(node_lookup_new(&x, &options) == TD_OK && node_lookup_work(x));
    }
    cr_assert(waitpid(child, &status, 0) == child && WIFSIGNALED(status));
    cr_assert_str_eq(files(), "1-2 1-16.new 3-4 5-6 7-8 9-10 11-12 13-14 15-16 ");
    open_database();
    restart();
    cr_expect_null(strstr(files(), ".new"));
    expect_all();
    /* And a kill after the merged file has its name, before all inputs are gone. */
    size_t len[2];
    uint8_t *first = td_file_read(file(1, 2), 4096, &len[0]);
    uint8_t *later = td_file_read(file(15, 16), 4096, &len[1]);
    work();
    replace(file(1, 2), first, len[0]);
    replace(file(15, 16), later, len[1]);
    free(first);
    free(later);
    restart();
    cr_expect_str_eq(files(), "1-16 ");
    expect_all();
}

static void expect_doubt_about_the_first_sixteen(void)
{
    uint64_t bits[BLOCKS_MAX / 64u];
    cr_expect_eq(find(1, 0), TD_E_BUSY);
    cr_expect_eq(find(99, 0), TD_E_BUSY);
    cr_expect_eq(find(17, 0), TD_OK);
    cr_expect_eq(find_logs(bits, 16, 21), TD_E_BUSY);
    cr_expect_eq(find_logs(bits, 17, 21), TD_OK);
    work();
    cr_expect_str_eq(files(), "1-16 17-18 19-20 ");
    expect_all();
}

Test(lookup, a_missing_or_damaged_file_is_an_error_until_it_is_derived_again)
{
    grow(21);
    for (int restarts = 0; restarts < 2; restarts++) {
        cr_assert_eq(unlink(file(1, 16)), 0);
        if (restarts)
            restart();
        expect_doubt_about_the_first_sixteen();
        flip_last_byte(file(1, 16));
        if (restarts)
            restart();
        expect_doubt_about_the_first_sixteen();
    }
    cr_assert_eq(unlink(file(17, 18)), 0);
    restart();
    cr_expect_eq(find(17, 0), TD_E_BUSY);
    cr_expect_eq(find(16, 0), TD_OK);
}

Test(lookup, a_merge_does_not_copy_damage)
{
    grow(15);
    flip_last_byte(file(5, 6));
    store(16);
    (void)node_lookup_work(x);
    cr_expect_str_eq(files(), "1-2 3-4 5-6 7-8 9-10 11-12 13-14 15-16 ");
    work();
    cr_expect_str_eq(files(), "1-16 ");
    expect_all();
}

static bool count_one(void *count, uint64_t value)
{
    (void)value;
    ++*(uint32_t *)count;
    return true;
}

static enum td_error read_segment(const char *path)
{
    struct node_segment s;
    uint32_t count = 0;
    enum td_error err = node_segment_open(&s, path);
    if (err == TD_OK)
        err = node_segment_scan(
            &s, path, &(struct node_segment_scan){0, 0, UINT64_MAX, false, count_one, &count});
    free(s.directory);
    return err;
}

Test(lookup, a_file_is_refused_with_any_byte_changed_or_cut)
{
    size_t len;
    grow(2);
    uint8_t *bytes = td_file_read(file(1, 2), 4096, &len);
    cr_assert_eq(read_segment(file(1, 2)), TD_OK);
    for (size_t i = 0; i < len; i++) {
        replace(file(1, 2), bytes, i);
        cr_assert_eq(read_segment(file(1, 2)), TD_E_CORRUPT, "cut at %zu", i);
        bytes[i] ^= 0x80u;
        replace(file(1, 2), bytes, len);
        cr_assert_eq(read_segment(file(1, 2)), TD_E_CORRUPT, "byte %zu", i);
        bytes[i] ^= 0x80u;
    }
    free(bytes);
}

static void prune(uint64_t first_kept)
{
    const struct td_hash withdrawal = lookup_bed_tx(2, 1);
    uint32_t pruned;
    chain_begin(writer);
    store_chain_prune(writer, first_kept, BLOCKS_MAX, &pruned);
    store_chain_put_tx(writer, &withdrawal, 2, 1); /* as chain/snapshot/prune.h does */
    chain_commit(writer);
    oldest = first_kept;
}

static void expect_only_the_withdrawal_pruned_but_known(void)
{
    cr_expect_eq(find(2, 1), TD_OK);
    cr_expect_eq(find(2, 0), TD_E_NOTFOUND);
    cr_expect_eq(find(oldest - 1u, 0), TD_E_NOTFOUND);
    expect_all();
}

Test(lookup, pruning_inside_a_merged_file_keeps_the_rest_and_the_withdrawals)
{
    grow(21);
    prune(10);
    expect_only_the_withdrawal_pruned_but_known();
    work();
    restart();
    cr_expect_str_eq(files(), "1-16 17-18 19-20 ");
    expect_only_the_withdrawal_pruned_but_known();
    cr_assert_eq(unlink(file(1, 16)), 0);
    restart();
    cr_expect_eq(find(2, 1), TD_OK, "a row needs no file");
    work();
    expect_only_the_withdrawal_pruned_but_known();
    prune(18);
    work();
    cr_expect_str_eq(files(), "17-18 19-20 ");
    expect_only_the_withdrawal_pruned_but_known();
}

Test(lookup, files_of_other_blocks_or_another_mark_are_not_used)
{
    grow(6);
    run_sql("DELETE FROM blocks WHERE height > 3; DELETE FROM executed WHERE height > 3");
    chain_begin(writer);
    lookup_bed_put(writer, &(struct lookup_block){.height = 4, .count = 1, .fork = 1});
    chain_commit(writer);
    restart();
    struct td_hash forked = lookup_bed_tx(4, 0);
    struct node_lookup_hit hit;
    forked.b[TD_HASH_BYTES - 1] = 1;
    cr_expect_eq(node_lookup_tx(x, &hit, reader, arena_of_test(), &forked), TD_OK);
    cr_expect_str_eq(files(), "1-2 3-4 ");
    cr_assert_eq(node_lookup_mark_put(&options.mark, writer, 1, &error), TD_OK);
    restart();
    cr_expect_eq(find(1, 0), TD_OK);
    node_lookup_remove(chain_path);
    cr_expect(access(chain_folder_file(FOLDER), F_OK) != 0 && errno == ENOENT);
}

Test(lookup, damaged_receipts_cost_only_their_block)
{
    store(9);
    run_sql("UPDATE receipts SET sum = ~sum WHERE height = 4");
    expect_problem("cannot read block 4");
    for (uint64_t h = 1; h <= head; h++)
        cr_expect_eq(find(h, 0), h == 4 ? TD_E_BUSY : TD_OK);
    cr_expect_eq(node_lookup_restore_rows(writer, reader, &error), TD_E_CORRUPT);
    cr_expect_not_null(strstr(error.text, "block 4"));
    run_sql("UPDATE receipts SET sum = ~sum WHERE height = 4");
    work();
    expect_all();
    run_sql("UPDATE receipts SET sum = ~sum WHERE height = 4");
    cr_expect_eq(find(4, 0), TD_E_CORRUPT);
}

Test(lookup, without_a_folder_memory_is_bounded_and_a_miss_is_an_error)
{
    replace(chain_folder_file(FOLDER), (const uint8_t *)"", 0);
    store(20);
    expect_problem("Not a directory");
    expect_problem("Not a directory");
    cr_expect_eq(find(6, 0), TD_OK);
    cr_expect_eq(find(7, 0), TD_E_BUSY);
    cr_assert_eq(unlink(chain_folder_file(FOLDER)), 0);
    work();
    expect_all();
}

Test(lookup, the_rows_come_back_from_the_receipts)
{
    const struct td_addr addr = lookup_bed_addr(1);
    const struct td_hash topic = lookup_bed_tx(2, 0);
    uint64_t heights[32];
    uint32_t count;
    each = 600; /* more than one commit */
    store(24);
    prune(4);
    for (int again = 0; again < 2; again++) {
        cr_assert_eq(node_lookup_mark_put(&options.mark, writer, 1, &error), TD_OK);
        cr_assert_eq(node_lookup_restore_rows(writer, reader, &error), TD_OK, "%s", error.text);
    }
    cr_expect(node_lookup_mark_get(&options.mark, reader) == TD_OK && options.mark.first == 0);
    node_lookup_free(x);
    x = NULL;
    for (uint64_t n = 0; n < (head - 3u) * each; n++)
        if (find(4u + n / each, (uint32_t)(n % each)) != TD_OK)
            cr_assert_fail("transaction %" PRIu64, n);
    cr_expect_eq(find(2, 1), TD_OK);
    cr_assert_eq(store_chain_logs(reader, node_log_key(td_bytes_of(&addr, sizeof addr)), 0, 99,
                                  heights, 32, &count),
                 TD_OK);
    cr_expect(count == 7 && heights[0] == 4 && heights[6] == 22);
    cr_assert_eq(store_chain_logs(reader, node_log_key(td_bytes_of(&topic, sizeof topic)), 0, 99,
                                  heights, 32, &count),
                 TD_OK);
    cr_expect_eq(count, 21);
}

#define RACED_BLOCKS 150u

/* Returns other than NULL if a stored transaction was not found. */
static void *search(void *own_reader)
{
    struct td_arena arena;
    bool found = td_mem_arena_new(&arena, 1u << 20) == TD_OK;
    for (uint64_t n = 0, last; found && (last = head) < RACED_BLOCKS; n++) {
        const struct td_hash hash = lookup_bed_tx(n % 2u == 0 ? last : 1u + n % last, 0);
        struct node_lookup_hit hit;
        td_arena_reset(&arena);
        found = node_lookup_tx(x, &hit, own_reader, &arena, &hash) == TD_OK;
    }
    td_mem_arena_free(&arena);
    store_chain_reader_close(own_reader);
    return found ? NULL : &x;
}

Test(lookup, searches_go_on_while_files_are_written_and_merged)
{
    pthread_t threads[2];
    void *failed;
    grow(1);
    for (size_t i = 0; i < 2u; i++)
        cr_assert_eq(pthread_create(&threads[i], NULL, search, chain_reader()), 0);
    grow(RACED_BLOCKS);
    for (size_t i = 0; i < 2u; i++)
        cr_expect(pthread_join(threads[i], &failed) == 0 && failed == NULL);
}
