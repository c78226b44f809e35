/* chain/batch/archive.h, runs.h: what a node keeps for L1 and provers.
 * Method: execute blocks and read their files back; the runs made of them must execute to what the
 * chain itself came to, and the published bytes to the hash that the batch names. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <utime.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/mem.h"
#include "chain/batch/legacy/cursor.h"
#include "chain/batch/runs.h"
#include "chain/blocks/chain_internal.h"
#include "executor/run.h"
#include "tests/chain/chain_bed.h"

#define CACHE_BYTES 4096u
#define BLOCKS 5u /* the third and the fifth end a batch */

static struct bed bed;
static char folder[64];
static const struct td_addr TARGET = {{0x77, [19] = 1}};

static void begin(void)
{
    snprintf(folder, sizeof folder, "/tmp/archive-XXXXXX");
    cr_assert_not_null(mkdtemp(folder));
    bed.archive = folder;
    bed_init(&bed, CACHE_BYTES);
    cr_assert_not_null(bed.chain, "%s", bed.error.text);
}

static void end(void)
{
    char command[96];
    bed_free(&bed);
    snprintf(command, sizeof command, "rm -r %s", folder);
    cr_assert_eq(system(command), 0);
}

/* Returns whether it has filled a pack. */
static bool execute(bool ends_batch)
{
    struct node_executed e;
    bed_block(&bed, ends_batch);
    cr_assert_eq(bed_execute(&bed, &e), TD_OK, "%s", node_chain_why(bed.chain));
    bed_commit(&bed, &e);
    const bool full = e.pack_full;
    node_executed_free(&e);
    return full;
}

static void execute_all(void)
{
    for (uint32_t i = 1; i <= BLOCKS; i++) {
        for (uint32_t k = 0; k < i; k++)
            bed_transfer(&bed, k % GENESIS_ACCOUNTS, &TARGET, i);
        execute(i == 3 || i == 5);
    }
}

static struct exec_statement state(struct td_bytes run)
{
    struct exec_statement s;
    struct td_arena memory;
    cr_assert_eq(td_mem_arena_new(&memory, EXEC_BLOCK_ARENA_BYTES), TD_OK);
    const uint32_t *words = (const void *)run.ptr;
    cr_assert_eq(words[0], run.len - 4);
    cr_assert_eq(exec_run(&s, words + 1, words[0] / 4, &memory), TD_OK);
    td_mem_arena_free(&memory);
    return s;
}

static struct td_hash point_after(uint64_t height)
{
    struct node_chain_point p;
    struct td_hash out;
    cr_assert_eq(node_chain_point_at(bed.chain, height, &p), TD_OK);
    exec_point_digest(&out, &p.cursor, &p.batch);
    return out;
}

/* Of blocks `first` to `last` the run must have those up to `until`. */
static void expect_run(uint64_t first, uint64_t last, uint64_t until)
{
    struct td_bytes run;
    const struct td_hash before = point_after(first - 1), after = point_after(until);
    cr_assert_eq(node_runs_next(&run, folder, &first, last), TD_OK);
    cr_expect_eq(first, until + 1);
    struct exec_statement s = state(run);
    cr_expect(td_hash_eq(&s.before, &before));
    cr_expect(td_hash_eq(&s.after, &after));
    free((void *)(uintptr_t)run.ptr);
}

Test(node_chain_archive, blocks_become_one_run_that_ends_where_the_chain_does)
{
    begin();
    execute_all();
    expect_run(1, BLOCKS, BLOCKS);
    expect_run(2, 4, 4); /* from the middle of a batch */
    end();
}

Test(node_chain_archive, a_beneficiary_changes_only_the_statements_chain)
{
    const struct td_addr beneficiary = {{1, [19] = 2}};
    uint64_t first = 1;
    struct td_bytes run;
    struct td_hash wanted;
    begin();
    execute_all();
    cr_assert_eq(node_runs_next(&run, folder, &first, BLOCKS), TD_OK);
    const struct exec_statement plain = state(run);
    cr_assert_eq(node_runs_set_beneficiary(&run, &beneficiary), TD_OK);
    const struct exec_statement named = state(run);
    exec_chain_digest_for(&wanted, &bed.genesis->params, &beneficiary);
    cr_expect(td_hash_eq(&named.chain, &wanted) && !td_hash_eq(&named.chain, &plain.chain));
    cr_expect(td_hash_eq(&named.before, &plain.before) && td_hash_eq(&named.after, &plain.after));
    free((void *)(uintptr_t)run.ptr);
    end();
}

Test(node_chain_archive, a_rewritten_run_states_the_same)
{
    uint64_t first = 1;
    struct td_bytes run, rewritten;
    begin();
    execute_all();
    cr_assert_eq(node_runs_next(&run, folder, &first, BLOCKS), TD_OK);
    cr_assert_eq(node_runs_rewrite(&rewritten, run), TD_OK);
    const struct exec_statement plain = state(run), other = state(rewritten);
    cr_expect(!td_bytes_eq(run, rewritten) && memcmp(&plain, &other, sizeof plain) == 0);
    free((void *)(uintptr_t)rewritten.ptr);
    for (size_t len = 0; len < run.len; len = 2 * len + 4)
        cr_expect_eq(node_runs_rewrite(&rewritten, td_bytes_of(run.ptr, len)), TD_E_CORRUPT);
    free((void *)(uintptr_t)run.ptr);
    end();
}

Test(node_chain_archive, a_batchs_cursor_is_kept_or_else_found_in_the_next_run)
{
    uint8_t kept[NODE_ARCHIVE_CURSOR_BYTES_MAX], found[NODE_ARCHIVE_CURSOR_BYTES_MAX];
    struct node_archive_batch b;
    size_t kept_len, found_len;
    begin();
    execute_all();
    cr_assert_eq(node_archive_batch(folder, 0, &b), TD_OK);
    cr_assert_eq(node_archive_cursor(folder, &b, kept, &kept_len), TD_OK);
    cr_assert_eq(node_archive_put_cursor(folder, 0, td_bytes_of_text("other")), TD_OK);
    cr_expect_eq(node_archive_cursor(folder, &b, found, &found_len), TD_E_CORRUPT);
    cr_assert_eq(node_runs_cursor(folder, &b, found, &found_len), TD_OK);
    cr_expect(td_bytes_eq(td_bytes_of(kept, kept_len), td_bytes_of(found, found_len)));
    end();
}

/* The block's file again, with other units, and with `run` if that is not NULL. */
static void rewrite(uint64_t height, uint64_t units, const struct td_bytes *run)
{
    struct node_archive_block b;
    uint8_t *room;
    cr_assert_eq(node_archive_block(folder, height, &room, &b), TD_OK);
    b.native_used = units;
    if (run != NULL)
        b.run = *run;
    if (b.run.len == 0)
        b.start_words = 0;
    cr_assert_eq(node_archive_put_block(folder, height, &b), TD_OK);
    free(room);
}

Test(node_chain_archive, a_run_has_one_block_at_least_and_ends_at_its_cells_or_bytes)
{
    /* Block i has i entries, so the estimates of blocks 3 and 4 add up to the bound exactly. */
    const uint64_t filling = (NODE_RUN_CELLS - 2 * 400000 - 7 * 700000) / 10;
    const uint64_t units[BLOCKS] = {1, 5 * filling, filling - 1, 1, 1};
    uint8_t *padded = calloc(1, NODE_RUN_BYTES);
    struct td_bytes run, other = td_bytes_of(padded, NODE_RUN_BYTES);
    uint64_t height = 5, sum;
    begin();
    execute_all();
    for (uint64_t i = 0; i < BLOCKS; i++)
        rewrite(i + 1, units[i], NULL);
    expect_run(1, BLOCKS, 1);
    expect_run(2, BLOCKS, 2);
    expect_run(3, BLOCKS, 4);
    expect_run(4, BLOCKS, 5);
    rewrite(4, 2, NULL);
    expect_run(3, BLOCKS, 3);
    cr_assert_eq(node_runs_next(&run, folder, &(uint64_t){5}, BLOCKS), TD_OK);
    memcpy(padded, run.ptr + 4, run.len - 4);
    free((void *)(uintptr_t)run.ptr);
    cr_expect_eq(node_runs_next(&run, folder, &height, BLOCKS + 1), TD_E_NOTFOUND);
    cr_expect(height == 5 && run.ptr == NULL);
    rewrite(5, 1, &other);
    expect_run(4, BLOCKS, 4);
    free((void *)(uintptr_t)other.ptr);
    cr_expect_eq(node_runs_units(&sum, folder, 1, BLOCKS), TD_OK);
    cr_expect_eq(sum, 6 * filling + 3);
    other = td_bytes_of(NULL, 0); /* as a node without provers keeps it */
    rewrite(5, 1, &other);
    cr_expect_eq(node_runs_units(&sum, folder, 1, BLOCKS), TD_E_NOTFOUND);
    end();
}

Test(node_chain_archive, a_batch_has_its_members_and_what_its_blocks_published)
{
    static const uint64_t ENDS[] = {3, 5};
    begin();
    execute_all();
    for (uint64_t n = 0, height = 1; n < 2; n++) {
        struct node_archive_batch batch;
        struct td_hash hash, data;
        struct td_keccak k;
        cr_assert_eq(node_archive_batch(folder, n, &batch), TD_OK);
        cr_expect_eq(batch.closed.last_block, ENDS[n]);
        node_closed_hash(&hash, &batch.closed, &bed.chain->ledger.params, &batch.inbox_acc);
        cr_expect(td_hash_eq(&hash, &batch.hash));
        td_keccak_init(&k);
        td_keccak_update(&k, &(uint8_t){EXEC_DATA_VERSION}, 1);
        for (; height <= ENDS[n]; height++) {
            struct node_archive_block b;
            uint8_t *room;
            cr_assert_eq(node_archive_block(folder, height, &room, &b), TD_OK);
            td_keccak_update(&k, b.data.ptr, b.data.len);
            free(room);
        }
        td_keccak_final(&k, &data);
        cr_expect(td_hash_eq(&data, &batch.closed.on));
    }
    struct node_archive_batch batch;
    struct node_archive_block b;
    uint8_t *room;
    cr_expect_eq(node_archive_batch(folder, 2, &batch), TD_E_NOTFOUND);
    cr_assert_eq(node_archive_batch(folder, 0, &batch), TD_OK);
    struct td_bytes cert = td_bytes_of_text("signatures");
    cr_assert_eq(node_archive_put_cert(folder, 3, cert), TD_OK);
    node_archive_drop(folder, &batch);
    node_archive_drop(folder, &batch);
    cr_expect_eq(node_archive_batch(folder, 0, &batch), TD_OK);
    cr_expect_eq(node_archive_cert(folder, 3, &room, &cert), TD_OK);
    free(room);
    cr_expect_eq(node_archive_block(folder, 3, &room, &b), TD_E_NOTFOUND);
    cr_expect_eq(node_archive_block(folder, 4, &room, &b), TD_OK);
    free(room);
    end();
}

Test(node_chain_archive, damaged_files_are_refused)
{
    const struct node_archive_block good = {.native_used = 7,
                                            .start_words = 1,
                                            .run = td_bytes_of_text("12345678"),
                                            .data = td_bytes_of_text("abc")};
    struct node_archive_block b;
    uint8_t *room;
    char path[160];
    begin();
    cr_assert_eq(node_archive_put_block(folder, 1, &good), TD_OK);
    cr_assert_eq(node_archive_block(folder, 1, &room, &b), TD_OK);
    cr_expect_eq(b.native_used, 7);
    cr_expect_arr_eq(b.data.ptr, "abc", 3);
    free(room);
    snprintf(path, sizeof path, "%s/blocks/%020d", folder, 1);
    for (long len = 38; len >= 0; len--) { /* of 39 bytes */
        cr_assert_eq(truncate(path, len), 0);
        cr_expect_eq(node_archive_block(folder, 1, &room, &b), TD_E_CORRUPT, "%ld bytes", len);
    }
    end();
}

/* Of the proof that covers it; 0: there is none. */
static size_t proof_bytes(uint64_t batch)
{
    struct node_archive_proof p;
    uint8_t *room;
    enum td_error err = node_archive_proof(folder, batch, &room, &p);
    cr_assert(err == TD_OK || err == TD_E_NOTFOUND);
    free(room);
    return err == TD_OK ? p.bytes.len : 0;
}

Test(node_chain_archive, a_proof_is_found_by_each_of_its_batches_until_it_is_old)
{
    const uint64_t late = NODE_ARCHIVE_PROOFS + 2;
    begin();
    cr_expect_eq(node_archive_put_proof(folder, 2, 1, td_bytes_of_text("a")), TD_E_RANGE);
    cr_assert_eq(node_archive_put_proof(folder, 1, 2, td_bytes_of_text("a")), TD_OK);
    cr_assert_eq(node_archive_put_proof(folder, 1, 3, td_bytes_of_text("bc")), TD_OK);
    for (uint64_t n = 0; n <= 4; n++)
        cr_expect_eq(proof_bytes(n), n >= 1 && n <= 3 ? 2 : 0);
    cr_assert_eq(node_archive_put_proof(folder, late, late, td_bytes_of_text("def")), TD_OK);
    cr_expect_eq(proof_bytes(1) + proof_bytes(2), 0);
    cr_expect_eq(proof_bytes(3), 2);
    cr_expect_eq(proof_bytes(late), 3);
    end();
}

static bool outlives_the_bound(uint64_t height)
{
    struct node_archive_block b = {0};
    uint8_t *room;
    cr_assert_eq(node_archive_put_block(folder, height, &b), TD_OK);
    cr_assert_eq(node_archive_put_block(folder, height + NODE_ARCHIVE_BLOCKS, &b), TD_OK);
    enum td_error err = node_archive_block(folder, height, &room, &b);
    free(room);
    return err == TD_OK;
}

Test(archive_files, unsettled_blocks_stay_where_somebody_settles, .init = begin, .fini = end)
{
    char status[96];
    snprintf(status, sizeof status, "%s/status.json", folder);
    cr_expect_not(outlives_the_bound(1));
    FILE *f = fopen(status, "w");
    cr_assert_not_null(f);
    fclose(f);
    cr_expect(outlives_the_bound(2));
    cr_assert_eq(utime(status, &(struct utimbuf){.modtime = time(NULL) - 29 * 86400}), 0);
    cr_expect(outlives_the_bound(3));
    cr_assert_eq(utime(status, &(struct utimbuf){.modtime = time(NULL) - 31 * 86400}), 0);
    cr_expect_not(outlives_the_bound(4));
}

static uint32_t files_synced, folders_synced;

/* In place of the system's. */
int fsync(int fd)
{
    struct stat s;
    if (fstat(fd, &s) != 0)
        return -1;
    files_synced += S_ISREG(s.st_mode) && s.st_size > 0;
    folders_synced += S_ISDIR(s.st_mode);
    return 0;
}

Test(archive_files, what_is_executed_is_on_the_disk, .init = begin, .fini = end)
{
    files_synced = folders_synced = 0;
    execute_all();
    cr_expect_eq(files_synced, BLOCKS + 2u * 2u, "each of two batches has a cursor");
    cr_expect_eq(folders_synced, BLOCKS + 2u * 2u);
}

/* ---- packs */

static void begin_packs(void)
{
    bed.packs = true;
    begin();
}

static const char *block_path(uint64_t height)
{
    static char path[160];
    snprintf(path, sizeof path, "%s/blocks/%020llu", folder, (unsigned long long)height);
    return path;
}

static uint32_t block_files(void)
{
    char path[160];
    uint32_t count = 0;
    snprintf(path, sizeof path, "%s/blocks", folder);
    DIR *list = opendir(path);
    cr_assert_not_null(list);
    for (const struct dirent *e; (e = readdir(list)) != NULL;)
        count += e->d_name[0] != '.';
    closedir(list);
    return count;
}

static enum td_error find_block(uint64_t height)
{
    struct node_archive_block b;
    uint8_t *room;
    const enum td_error err = node_archive_block(folder, height, &room, &b);
    free(room);
    cr_expect_eq(node_archive_block_head(folder, height, &b), err);
    return err;
}

/* Without the file that a closing node writes. */
static void crash(void)
{
    const uint64_t height = node_chain_executed(bed.chain);
    const bool was_there = access(block_path(height), F_OK) == 0;
    bed_close(&bed);
    cr_assert_eq(find_block(height), TD_OK, "a stopped node's archive is whole");
    if (!was_there)
        cr_assert_eq(unlink(block_path(height)), 0);
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
}

/* The archive's blocks lead from the genesis to the chain's state. */
static void expect_whole(void)
{
    const uint64_t last = node_chain_executed(bed.chain);
    struct td_hash reached = {{0}};
    for (uint64_t next = 1; next <= last;) {
        const bool continues = next > 1;
        struct td_bytes run;
        cr_assert_eq(node_runs_next(&run, folder, &next, last), TD_OK);
        const struct exec_statement s = state(run);
        cr_expect(!continues || td_hash_eq(&s.before, &reached));
        reached = s.after;
        free((void *)(uintptr_t)run.ptr);
    }
    const struct td_hash wanted = point_after(last);
    cr_expect(td_hash_eq(&reached, &wanted));
}

static void small_block(bool ends_batch)
{
    bed_transfer(&bed, 0, &TARGET, 1);
    cr_assert_not(execute(ends_batch));
}

TestSuite(archive_packs, .init = begin_packs, .fini = end);

Test(archive_packs, a_batch_of_small_blocks_is_one_file_until_it_is_dropped)
{
    struct node_archive_batch batch;
    files_synced = 0;
    execute_all();
    cr_expect_eq(block_files(), 2);
    cr_expect_eq(files_synced, 2u * 3u, "a pack, a cursor and a batch each");
    expect_run(1, BLOCKS, BLOCKS);
    expect_run(2, 4, 4);
    cr_assert_eq(node_archive_batch(folder, 0, &batch), TD_OK);
    node_archive_drop(folder, &batch);
    for (uint64_t height = 1; height <= BLOCKS + 1u; height++)
        cr_expect_eq(find_block(height), height == 4 || height == 5 ? TD_OK : TD_E_NOTFOUND);
}

Test(archive_packs, a_crash_loses_no_block_of_the_open_pack)
{
    struct node_executed lost;
    small_block(true);
    crash();
    small_block(false);
    small_block(false);
    crash();
    small_block(false);
    crash();
    bed_block(&bed, true);
    cr_assert_eq(bed_execute(&bed, &lost), TD_OK); /* in its file, but never committed */
    node_executed_free(&lost);
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK);
    execute(true);
    expect_whole();
}

Test(archive_packs, a_full_pack_is_written_before_its_rows_are_replaced)
{
    uint32_t full = 0;
    for (uint64_t height = 1; height <= 2u * NODE_ARCHIVE_PACK_BLOCKS + 3u; height++) {
        const uint32_t files = block_files();
        const bool filled = execute(false);
        cr_assert(filled || height % NODE_ARCHIVE_PACK_BLOCKS != 0);
        if (filled && full++ == 0) {
            crash();
            cr_expect_eq(block_files(), files);
            cr_expect_eq(node_chain_write_pack(bed.chain), TD_OK);
            cr_expect_eq(block_files(), files + 1u);
        }
    }
    crash();
    execute(true);
    cr_expect_eq(block_files(), full + 1u);
    expect_whole();
}

Test(archive_packs, a_large_block_has_its_own_file_behind_the_pack)
{
    static const uint8_t DATA[100000];
    small_block(false);
    small_block(false);
    bed_call(&bed, 1, &TARGET, td_bytes_of(DATA, sizeof DATA));
    bed_call(&bed, 2, &TARGET, td_bytes_of(DATA, sizeof DATA));
    execute(false);
    cr_expect_eq(block_files(), 2);
    crash();
    small_block(true);
    expect_whole();
}

Test(archive_packs, a_node_that_stops_packing_keeps_what_it_had)
{
    small_block(false);
    small_block(false);
    bed.packs = false;
    crash();
    small_block(false);
    small_block(true);
    cr_expect_eq(block_files(), 3);
    expect_whole();
}

Test(archive_packs, a_missing_row_stops_the_start)
{
    for (uint32_t i = 0; i < 3; i++)
        small_block(false);
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    store_chain_drop_cert(bed.writer, NODE_CERT_OPEN_PACK, 2);
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    bed_close(&bed);
    cr_assert_eq(unlink(block_path(3)), 0);
    cr_expect_eq(bed_reopen(&bed, CACHE_BYTES), TD_E_CORRUPT);
    cr_expect_not_null(strstr(bed.error.text, "Damaged database"));
}

/* The archive gets blocks 3 and 4, which end the batch, and the database stays at block 2. */
static void run_ahead_of_the_database(void)
{
    small_block(false);
    small_block(false);
    for (uint32_t i = 0; i < 2; i++) {
        struct node_executed e;
        bed_block(&bed, i == 1);
        cr_assert_eq(bed_execute(&bed, &e), TD_OK);
        node_executed_free(&e);
    }
}

static void catch_up(void)
{
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK, "%s", bed.error.text);
    execute(false);
    execute(true);
    expect_whole();
}

Test(archive_packs, a_backup_without_rows_replaces_no_earlier_block)
{
    run_ahead_of_the_database();
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    for (uint64_t height = 1; height <= 2; height++)
        store_chain_drop_cert(bed.writer, NODE_CERT_OPEN_PACK, height);
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    catch_up();
}

Test(archive_packs, a_backup_without_witnesses_replaces_none)
{
    uint8_t row[8u + TD_HASH_BYTES + NODE_ARCHIVE_BLOCK_HEAD_BYTES];
    struct td_writer w;
    run_ahead_of_the_database();
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK);
    td_writer_init(&w, row, sizeof row);
    td_put_u64(&w, 1);
    td_put_hash(&w, &node_chain_cursor(bed.chain)->block_hash);
    node_archive_block_put_head(&w, &(struct node_archive_block){.native_used = 0});
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    for (uint64_t height = 1; height <= 2; height++)
        store_chain_put_cert(bed.writer, NODE_CERT_OPEN_PACK, height, td_bytes_of(row, w.len));
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    catch_up();
}

Test(archive_packs, executing_again_replaces_a_damaged_file)
{
    const struct td_bytes damaged = td_bytes_of_text("damaged");
    cr_assert_eq(td_file_replace(block_path(2), 0600, &damaged, 1), 0);
    execute_all();
    cr_expect_eq(find_block(2), TD_OK);
    expect_whole();
}

Test(archive_packs, a_damaged_pack_is_refused)
{
    const size_t table_bytes = 8u + 3u * 4u;
    size_t len;
    execute_all();
    uint8_t *bytes = td_file_read(block_path(3), SIZE_MAX / 2u, &len);
    cr_assert_not_null(bytes);
    for (size_t i = 0; i < 2u * table_bytes; i++) {
        const bool cuts = i >= table_bytes;
        const struct td_bytes damaged = td_bytes_of(bytes, cuts ? i - table_bytes : len);
        bytes[i] ^= cuts ? 0 : 0x80;
        cr_assert_eq(td_file_replace(block_path(3), 0600, &damaged, 1), 0);
        bytes[i] ^= cuts ? 0 : 0x80;
        cr_expect(find_block(1) == TD_E_CORRUPT || find_block(2) == TD_E_CORRUPT ||
                      find_block(3) == TD_E_CORRUPT,
                  "case %zu", i);
    }
    free(bytes);
}
