/* Conversions, backups and removals of a chain database, beside a chain that stays in rows.  Both
 * get the same blocks, are archives, and use off-chain storage after a raise. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "chain/blocks/convert.h"
#include "chain/blocks/form.h"
#include "storage/chain_form.h"
#include "storage/files_leftover.h"
#include "tests/chain/chain_bed.h"
#include "tests/chain/off_chain.h"
#include "tests/storage/chain_query.h"
#include "tests/storage/fault_vfs.h"

#define BLOCKS 8u
#define RAISE 3u
#define TRANSFERS 24u

static uint32_t cache_bytes = 65536; /* a checkpoint every few blocks */
static bool synced_commits;          /* of conversions */
static struct bed bed, control;
static char folder[] = "/tmp/td_convert_XXXXXX", path[64], other[64];
static struct {
    struct bft_header header;
    struct td_hash hash, digest, tx;
    uint8_t payload[1u << 13];
    size_t payload_len;
} made[BLOCKS + 1u];

/* The disk, as the product sees it in this program. */
static uint64_t free_bytes = UINT64_C(1) << 30;

int statvfs(const char *restrict name, struct statvfs *restrict out)
{
    (void)name;
    *out = (struct statvfs){.f_frsize = 1, .f_bavail = free_bytes};
    return 0;
}

/* Also notes the block's version, as a node does. */
static void commit(struct bed *b, struct node_executed *e)
{
    bed_commit(b, e);
    node_executed_free(e);
    cr_assert_eq(store_chain_begin(b->writer), TD_OK);
    node_chain_note_version(b->writer, bft_header_version(&b->header));
    cr_assert_eq(store_chain_commit(b->writer, &b->error), TD_OK);
}

static void make_block(uint32_t number)
{
    const struct td_addr counter = off_counter();
    struct node_executed e;
    control.raise = number == RAISE;
    if (number == RAISE) {
        bed_entry(&control, OFF_CHAIN_OPENING);
        (void)bed_call(&control, 0, &EXEC_OFF_FACTORY_ADDRESS, off_counter_creation());
    } else if (number > RAISE) {
        (void)bed_call(&control, 0, &counter, td_bytes_of(NULL, 0));
    }
    for (uint32_t i = 0; i < TRANSFERS; i++) {
        const struct td_addr to = {{5, (uint8_t)(number % 6u), [19] = (uint8_t)i}};
        made[number].tx = bed_transfer(&control, i % 4u, &to, number);
    }
    bed_block(&control, number == RAISE - 1u);
    cr_assert_leq(control.payload_len, sizeof made[number].payload);
    memcpy(made[number].payload, control.payload, control.payload_len);
    made[number].payload_len = control.payload_len;
    made[number].header = control.header;
    made[number].hash = control.hash;
    cr_assert_eq(bed_execute(&control, &e), TD_OK, "%s", node_chain_why(control.chain));
    bft_result_digest(&made[number].digest, &e.core.result);
    commit(&control, &e);
}

static void reopen(void)
{
    cr_assert_eq(bed_reopen(&bed, cache_bytes), TD_OK, "%s", bed.error.text);
}

static void set_up(void)
{
    genesis_version = 2;
    cr_assert_not_null(mkdtemp(folder));
    (void)snprintf(path, sizeof path, "%s/chain.db", folder);
    (void)snprintf(other, sizeof other, "%s/other.db", folder);
    bed.path = path;
    bed_init(&bed, cache_bytes);
    bed_init(&control, cache_bytes);
    bed.keep_history = control.keep_history = true;
    reopen();
    cr_assert_eq(bed_reopen(&control, cache_bytes), TD_OK);
    for (uint32_t number = 1; number <= BLOCKS; number++)
        make_block(number);
}

static void unlink_entry(void *files, const struct store_files_entry *e)
{
    char name[STORE_FILES_PATH_BYTES + 256u];
    (void)snprintf(name, sizeof name, "%s/%s", ((struct store_files *)files)->folder, e->name);
    (void)unlink(name);
}

static void remove_folder(struct store_files *f)
{
    store_files_each(f, unlink_entry, f);
    (void)rmdir(f->folder);
}

static void remove_pages(const char *database)
{
    struct store_files f;
    cr_assert(store_files_locate(&f, database));
    remove_folder(&f);
}

static void tear_down(void)
{
    struct store_files all = {.id = 0};
    bed_free(&bed);
    bed_free(&control);
    remove_pages(path);
    remove_pages(other);
    (void)snprintf(all.folder, sizeof all.folder, "%s", folder);
    remove_folder(&all);
}

TestSuite(convert, .init = set_up, .fini = tear_down);

/* Each block must have the result that it had in rows. */
static void run_to(uint32_t last)
{
    for (uint64_t n = node_chain_executed(bed.chain) + 1u; n <= last; n++) {
        struct node_executed e;
        struct td_hash digest;
        bed.header = made[n].header;
        bed.hash = made[n].hash;
        bed.payload_len = made[n].payload_len;
        free(bed.payload);
        cr_assert_not_null(bed.payload = malloc(bed.payload_len));
        memcpy(bed.payload, made[n].payload, bed.payload_len);
        cr_assert_eq(bed_execute(&bed, &e), TD_OK, "%s", node_chain_why(bed.chain));
        bft_result_digest(&digest, &e.core.result);
        cr_assert(td_hash_eq(&digest, &made[n].digest), "block %u", (unsigned)n);
        commit(&bed, &e);
    }
}

/* Leaves the bed closed.  Commits are unsynced by default, so the decisive one must sync by itself.
 */
static enum td_error convert(bool to_log)
{
    const struct store_chain_options options = {.genesis = bed.genesis->genesis_hash,
                                                .normal = !synced_commits};
    bed_close(&bed);
    enum td_error err = store_chain_open(&bed.writer, path, &options, &bed.error);
    if (err == TD_OK)
        err = store_chain_reader_open(&bed.reader, path, &options.genesis, &bed.error);
    const struct node_conversion c = {
        .writer = bed.writer, .reader = bed.reader, .path = path, .error = &bed.error};
    if (err == TD_OK)
        err = to_log ? node_convert_to_log(&c) : node_convert_to_rows(&c);
    bed_close(&bed);
    return err;
}

static void convert_and_reopen(bool to_log)
{
    cr_assert_eq(convert(to_log), TD_OK, "%s", bed.error.text);
    reopen();
}

static int64_t version(void)
{
    return chain_query(bed.reader, "PRAGMA user_version");
}

static void count_file(void *count, const struct store_files_entry *e)
{
    (void)e;
    ++*(uint32_t *)count;
}

static uint32_t files_of(const char *database)
{
    struct store_files f;
    uint32_t count = 0;
    cr_assert(store_files_locate(&f, database));
    store_files_each(&f, count_file, &count);
    return count;
}

/* By the checksums of their rows; the nodes above the leaves are checked by opening. */
static void expect_as_control(struct store_chain_reader *r)
{
    static const char *const TABLES[] = {
        "pages WHERE place >> 32 = 0", "txs", "logs", "history", "off_history", "receipts", "meta"};
    for (size_t i = 0; i < sizeof TABLES / sizeof TABLES[0]; i++) {
        char sql[96];
        (void)snprintf(sql, sizeof sql, "SELECT ifnull(sum(sum >> 16), 0) FROM %s", TABLES[i]);
        cr_assert_eq(chain_query(r, sql), chain_query(control.reader, sql), "%s", TABLES[i]);
    }
    cr_assert_eq(chain_query(r, "PRAGMA user_version"), STORE_CHAIN_VERSION_RAISED);
    cr_assert_eq(node_chain_verify(r, &bed.error), TD_OK, "%s", bed.error.text);
}

Test(convert, there_and_back_twice_with_a_raise_in_the_log)
{
    run_to(1);
    convert_and_reopen(true);
    cr_expect_eq(chain_query(bed.reader, "SELECT count(*) FROM pages"), 0);
    run_to(RAISE - 1u);
    convert_and_reopen(false);
    cr_expect_eq(version(), STORE_CHAIN_VERSION);
    convert_and_reopen(true);
    run_to(BLOCKS - 1u);
    cr_expect_eq(version(), STORE_CHAIN_VERSION_LOG);
    cr_expect_eq(node_chain_verify(bed.reader, &bed.error), TD_OK, "%s", bed.error.text);
    cr_expect_gt(node_form_bytes(path), store_chain_file_bytes(path));
    convert_and_reopen(false);
    cr_expect_eq(files_of(path), 0);
    run_to(BLOCKS);
    expect_as_control(bed.reader);
}

Test(convert, a_backup_is_in_rows_and_has_the_state_of_its_transaction)
{
    struct store_chain_reader *r, *copy;
    convert_and_reopen(true);
    run_to(BLOCKS);
    cr_assert_eq(store_chain_reader_another(&r, bed.reader, &bed.error), TD_OK);
    cr_expect_eq(store_chain_backup(r, other, &bed.error), TD_E_UNSUPPORTED);
    cr_assert_eq(store_chain_read_begin(r), TD_OK);
    struct node_executed e;
    (void)bed_transfer_at(&bed, 4, &(struct td_addr){{9}}, 0);
    bed_block(&bed, false);
    cr_assert_eq(bed_execute(&bed, &e), TD_OK);
    commit(&bed, &e);
    cr_assert_eq(node_chain_backup(r, other, &bed.error), TD_OK, "%s", bed.error.text);
    cr_expect(store_chain_is_reading(r));
    store_chain_read_end(r);
    cr_expect_eq(node_chain_backup(r, other, &bed.error), TD_E_EXISTS);
    cr_expect_not(store_chain_is_reading(r));
    store_chain_reader_close(r);
    cr_assert_eq(store_chain_inspect(&copy, other, NULL, &bed.error), TD_OK);
    expect_as_control(copy);
    store_chain_reader_close(copy);
}

/* Replaces the cursor's tree by another of that many more leaves, or with another root. */
static void forge_cursor(uint32_t more_leaves)
{
    struct node_chain_point at;
    uint8_t bytes[NODE_CURSOR_BYTES_MAX];
    cr_assert_eq(node_chain_point_at(bed.chain, node_chain_executed(bed.chain), &at), TD_OK);
    at.cursor.leaf_count += more_leaves;
    at.cursor.tree_root.e[0].v ^= more_leaves == 0;
    node_cursor_encode(bytes, &at.cursor, &at.batch);
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    store_chain_put_item(bed.writer, NODE_ITEM_CURSOR,
                         td_bytes_of(bytes, node_cursor_bytes(exec_cursor_version(&at.cursor))));
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
}

static void expect_refusal(bool to_log, enum td_error wanted, const char *text)
{
    struct store_files files;
    const uint32_t count = files_of(path);
    cr_expect_eq(convert(to_log), wanted);
    cr_expect_not_null(strstr(bed.error.text, text), "%s", bed.error.text);
    cr_expect_eq(files_of(path), count);
    cr_assert_eq(store_chain_inspect(&bed.reader, path, NULL, &bed.error), TD_OK);
    cr_expect_eq(store_chain_files(bed.reader, &files), to_log ? TD_E_NOTFOUND : TD_OK);
}

Test(convert, rows_with_another_root_stay_rows)
{
    run_to(2);
    forge_cursor(0);
    expect_refusal(true, TD_E_CORRUPT, "");
}

Test(convert, a_log_with_another_root_keeps_its_files)
{
    convert_and_reopen(true);
    run_to(2);
    forge_cursor(0);
    expect_refusal(false, TD_E_CORRUPT, "damaged");
}

Test(convert, an_unfinished_rebuild_is_refused)
{
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    store_chain_put_item(bed.writer, NODE_ITEM_REBUILD, td_bytes_of_text("a position"));
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    expect_refusal(true, TD_E_UNSUPPORTED, "rebuild");
}

Test(convert, a_state_that_cannot_fit_is_refused_at_once)
{
    struct node_form form;
    forge_cursor(UINT32_MAX - 4096u);
    cr_assert_eq(node_form_read(&form, bed.reader, path), TD_OK);
    cr_expect(form.should_convert);
    expect_refusal(true, TD_E_IO, "MiB are free");
}

Test(convert, the_rows_of_transactions_must_fit_too)
{
    struct node_chain_point at;
    convert_and_reopen(true);
    run_to(BLOCKS);
    cr_assert_eq(node_chain_point_at(bed.chain, BLOCKS, &at), TD_OK);
    free_bytes = at.cursor.leaf_count * UINT64_C(144); /* enough for the state alone */
    cr_expect_eq(node_chain_backup(bed.reader, other, &bed.error), TD_E_IO);
    cr_expect_not_null(strstr(bed.error.text, "MiB are free"), "%s", bed.error.text);
    expect_refusal(false, TD_E_IO, "MiB are free");
    free_bytes += UINT64_C(2) * BLOCKS * TRANSFERS * 100u;
    convert_and_reopen(false);
    expect_as_control(bed.reader);
}

Test(convert, a_second_attempt_needs_no_more_room_for_the_state)
{
    char note[sizeof path + 16u];
    convert_and_reopen(true);
    run_to(BLOCKS);
    (void)snprintf(note, sizeof note, "%s.pages.draft", path);
    cr_assert_eq(td_folder_make(note, NULL), 0); /* which stops it before its last commit */
    expect_refusal(false, TD_E_IO, ".pages.draft");
    cr_assert_eq(rmdir(note), 0);
    free_bytes = 0;
    convert_and_reopen(false);
    expect_as_control(bed.reader);
}

Test(convert, a_reader_does_not_keep_the_files_from_being_deleted)
{
    struct store_chain_reader *r;
    convert_and_reopen(true);
    run_to(BLOCKS);
    cr_assert_eq(store_chain_reader_another(&r, bed.reader, &bed.error), TD_OK);
    cr_assert_eq(store_chain_read_begin(r), TD_OK);
    cr_assert_eq(convert(false), TD_OK, "%s", bed.error.text);
    cr_expect_eq(files_of(path), 0);
    store_chain_reader_close(r);
}

/* As after a kill that follows the conversion's commit. */
Test(convert, a_database_that_takes_the_name_spares_the_noted_files)
{
    struct store_files files;
    cr_assert_eq(convert(true), TD_OK, "%s", bed.error.text);
    store_chain_own_files(&files, path);
    cr_assert_eq(store_leftover_note(&files, path, &bed.error), TD_OK);
    cr_assert_eq(rename(path, other), 0);
    cr_assert_eq(node_chain_backup(control.reader, path, &bed.error), TD_OK);
    reopen();
    bed_close(&bed);
    cr_assert_eq(rename(other, path), 0);
    reopen();
    cr_expect_eq(version(), STORE_CHAIN_VERSION_LOG);
}

Test(convert, a_backup_refuses_an_unfinished_rebuild_before_it_makes_a_file)
{
    convert_and_reopen(true);
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    store_chain_put_item(bed.writer, NODE_ITEM_REBUILD, td_bytes_of_text("a position"));
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    char nowhere[sizeof folder + 16u];
    (void)snprintf(nowhere, sizeof nowhere, "%s/none/copy.db", folder);
    cr_expect_eq(node_chain_backup(bed.reader, nowhere, &bed.error), TD_E_UNSUPPORTED);
    cr_expect_not_null(strstr(bed.error.text, "rebuild"), "%s", bed.error.text);
}

static enum td_error try_writer(const char *name)
{
    const struct store_chain_options options = {.genesis = bed.genesis->genesis_hash};
    struct store_chain *writer;
    const enum td_error err = store_chain_open(&writer, name, &options, &bed.error);
    store_chain_close(writer);
    return err;
}

Test(convert, a_link_and_its_target_have_one_writer)
{
    char name[sizeof path + 16u];
    cr_assert_eq(symlink("chain.db", other), 0);
    cr_expect_eq(try_writer(other), TD_E_BUSY);
    bed.path = other;
    reopen();
    cr_expect_eq(try_writer(path), TD_E_BUSY);
    cr_expect_not_null(strstr(bed.error.text, "stop that one first"), "%s", bed.error.text);
    bed_close(&bed);
    cr_expect_eq(try_writer(path), TD_OK, "%s", bed.error.text);

    (void)snprintf(name, sizeof name, "%s/here", folder);
    cr_assert_eq(symlink(".", name), 0);
    (void)snprintf(name, sizeof name, "%s/here/chain.db", folder);
    cr_expect_eq(try_writer(name), TD_OK, "a linked folder: %s", bed.error.text);

    (void)snprintf(name, sizeof name, "%s.lock", path);
    cr_assert(unlink(name) == 0 && symlink("none", name) == 0);
    cr_expect_eq(try_writer(other), TD_OK, "no lock beside the target: %s", bed.error.text);
    cr_assert_eq(unlink(path), 0);
    cr_expect_eq(try_writer(other), TD_E_NOTFOUND, "%s", bed.error.text);
}

Test(convert, four_million_transactions_are_advised_to)
{
    struct node_form form;
    for (uint32_t half = 0; half < 2; half++) {
        cr_assert_eq(node_form_read(&form, bed.reader, path), TD_OK);
        cr_expect_not(form.should_convert);
        cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
        for (uint32_t i = 0; i < 500; i++) /* each stands for 4,096 */
            store_chain_put_tx(
                bed.writer,
                &(struct td_hash){{0, 15, (uint8_t)half, (uint8_t)(i >> 8), (uint8_t)i}}, 1, i);
        cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    }
    cr_assert_eq(node_form_read(&form, bed.reader, path), TD_OK);
    cr_expect(form.should_convert);
    convert_and_reopen(true);
    cr_assert_eq(node_form_read(&form, bed.reader, path), TD_OK);
    cr_expect_not(form.should_convert);
}

Test(convert, only_its_own_files_follow_a_database)
{
    struct store_files own, foreign;
    char name[STORE_FILES_PATH_BYTES];
    convert_and_reopen(true);
    run_to(2);
    bed_close(&bed);
    const uint32_t count = files_of(path);
    store_chain_own_files(&own, path);
    foreign = own;
    foreign.id ^= 2u;
    store_files_path(&foreign, name, 1);
    cr_assert_eq(td_file_replace(name, 0600, NULL, 0), 0);

    cr_assert_eq(symlink(path, other), 0);
    cr_assert_eq(store_chain_remove(other, &bed.error), TD_OK);
    cr_expect_eq(files_of(path), count + 1u, "the link's target stays whole");

    cr_assert(rename(path, other) == 0 && store_files_move(&own, other));
    cr_expect(files_of(path) == 1 && files_of(other) == count);
    bed.path = other;
    reopen();
    run_to(3);
    cr_assert_eq(node_chain_backup(control.reader, path, &bed.error), TD_OK);
    bed_close(&bed);
    cr_assert_eq(store_chain_replace(other, path, &bed.error), TD_OK, "%s", bed.error.text);
    cr_expect(files_of(path) == 1 && files_of(other) == 0);

    cr_assert_eq(rename(other, path), 0);
    cr_assert_eq(convert(true), TD_OK, "%s", bed.error.text);
    cr_assert_eq(store_chain_remove(path, &bed.error), TD_OK);
    cr_expect(files_of(path) == 1 && access(name, F_OK) == 0);
}

/* ---- a disk that fails */

/* The closed database with its one file, if it has one, to begin each attempt with. */
static struct {
    uint8_t *database, *file;
    size_t database_len, file_len;
    struct store_files files;
    char name[STORE_FILES_PATH_BYTES];
} image;

static void take_file(void *ctx, const struct store_files_entry *e)
{
    (void)ctx;
    cr_assert_null(image.file);
    store_files_path(&image.files, image.name, e->number);
    cr_assert_not_null(image.file = td_file_read(image.name, 1u << 22, &image.file_len));
}

/* Takes it from the bed, and puts the failing disk in place. */
static void take_image(bool converted)
{
    if (converted)
        convert_and_reopen(true);
    run_to(BLOCKS - 2u);
    bed_close(&bed);
    cr_assert_not_null(image.database = td_file_read(path, 1u << 22, &image.database_len));
    store_chain_own_files(&image.files, path);
    if (converted)
        store_files_each(&image.files, take_file, NULL);
    cache_bytes = 1u << 22; /* no checkpoint, whose thread would use that disk too */
    fault_vfs_install();
}

static void put_image(void)
{
    bed_close(&bed);
    fault_vfs_reset();
    remove_pages(path);
    fault_vfs_add(path, image.database, image.database_len);
    if (image.file != NULL) {
        const struct td_bytes bytes = td_bytes_of(image.file, image.file_len);
        cr_assert(td_folder_make(image.files.folder, NULL) == 0 &&
                  td_file_replace(image.name, 0600, &bytes, 1) == 0);
    }
}

static void free_image(void)
{
    bed_close(&bed);
    fault_vfs_reset();
    free(image.database);
    free(image.file);
}

static enum td_error convert_image(bool to_log, enum fault_kind kind, uint64_t at)
{
    put_image();
    fault_vfs_arm(kind, at);
    return convert(to_log);
}

static void kill_bed(void)
{
    fault_vfs_arm(FAULT_STOP, 1);
    bed_close(&bed);
}

/* Once a writer has opened the database. */
static void expect_nothing_left(uint64_t number)
{
    struct store_leftover left;
    cr_assert_eq(files_of(path), version() == STORE_CHAIN_VERSION_LOG ? 1u : 0u, "case %u",
                 (unsigned)number);
    cr_assert_not(store_leftover_find(&left, path), "case %u", (unsigned)number);
}

/* Cuts the power once at each operation, and with TD_THOROUGH tries all kinds of fault. */
static void fail_at_each_operation(bool to_log)
{
    /* Each power cut loses other writes. */
    static const enum fault_kind kinds[] = {FAULT_TEAR, FAULT_TEAR, FAULT_TEAR,
                                            FAULT_STOP, FAULT_EIO,  FAULT_FULL};
    const size_t count = getenv("TD_THOROUGH") != NULL ? sizeof kinds / sizeof kinds[0] : 1u;
    uint32_t in_form[2] = {0, 0}, left_files = 0;
    take_image(!to_log);
    cr_assert_eq(convert_image(to_log, FAULT_NONE, 0), TD_OK, "%s", bed.error.text);
    const uint64_t operations = fault_vfs_operations();
    for (uint64_t n = 0; n < count * operations; n++) {
        const enum td_error err = convert_image(to_log, kinds[n % count], n / count + 1u);
        cr_assert(err == TD_OK || bed.error.text[0] != '\0');
        if (kinds[n % count] == FAULT_TEAR)
            fault_vfs_power_loss(n);
        else
            fault_vfs_restart();
        const bool had_files = files_of(path) > 0;
        reopen();
        expect_nothing_left(n);
        left_files += had_files && files_of(path) == 0;
        const bool changed = (version() == STORE_CHAIN_VERSION_LOG) == to_log;
        cr_assert(changed || err != TD_OK, "case %u", (unsigned)n);
        in_form[changed]++;
        cr_assert_eq(node_chain_verify(bed.reader, &bed.error), TD_OK, "%s", bed.error.text);
        if (changed && count == 1) /* the campaign goes on from these too */
            continue;
        run_to(BLOCKS - 1u);
        convert_and_reopen(to_log);
        run_to(BLOCKS);
        convert_and_reopen(false);
        expect_as_control(bed.reader);
    }
    cr_log_info("%u cases kept the form, %u changed it", in_form[false], in_form[true]);
    cr_expect(in_form[false] > 4 && in_form[true] > 4 && left_files > 0);
    free_image();
}

Test(convert, to_the_log_survives_a_fault_at_any_operation)
{
    fail_at_each_operation(true);
}

Test(convert, to_rows_survives_a_fault_at_any_operation)
{
    fail_at_each_operation(false);
}

/* While another process keeps the index of SQLite's log, a commit whose sync has failed stays
 * invisible.  The first process after a crash makes that index anew, and finds it. */
Test(convert, files_are_deleted_only_when_no_crash_can_find_the_commit_that_lists_them)
{
    uint32_t undecided = 0;
    synced_commits = true;
    take_image(false);
    for (uint64_t n = 1; convert_image(true, FAULT_EIO, n) != TD_OK; n++) {
        const bool had_files = files_of(path) > 0;
        reopen();
        expect_nothing_left(n);
        undecided += had_files && files_of(path) == 0;
        if (files_of(path) > 0)
            break;
        kill_bed();
        fault_vfs_restart();
        reopen();
    }
    cr_expect_gt(undecided, 2);
    free_image();
}

static enum td_error commit_item(const char *text)
{
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    store_chain_put_item(bed.writer, STORE_CHAIN_ITEMS - 1u, td_bytes_of_text(text));
    return store_chain_commit(bed.writer, &bed.error);
}

static void commit_after_a_lost_sync(bool converted, enum fault_kind while_opening)
{
    uint64_t n = 1;
    take_image(converted);
    for (;; n++) {
        struct store_chain_reader *r;
        put_image();
        reopen();
        fault_vfs_arm(FAULT_LOST, n);
        if (commit_item("lost") == TD_OK)
            break;
        bed_close(&bed);
        fault_vfs_restart();
        cr_assert_eq(store_chain_reader_open(&r, path, NULL, &bed.error), TD_OK);
        cr_assert_eq(store_chain_read_begin(r), TD_OK); /* so that the log cannot be emptied */
        fault_vfs_arm(while_opening, 1);
        reopen();
        fault_vfs_arm(FAULT_NONE, 0);
        cr_assert_eq(commit_item("confirmed"), TD_OK, "%s", bed.error.text);
        store_chain_reader_close(r);
        kill_bed();
        fault_vfs_power_loss(0);
        reopen();
        cr_assert_eq(chain_query(bed.reader, "SELECT count(*) FROM items WHERE bytes = "
                                             "CAST('confirmed' AS BLOB)"),
                     1, "case %u", (unsigned)n);
    }
    cr_expect_gt(n, 3);
    free_image();
}

Test(convert, rows_keep_what_is_committed_behind_a_failed_sync)
{
    commit_after_a_lost_sync(false, FAULT_NONE);
}

Test(convert, rows_keep_it_also_if_they_were_opened_on_a_full_disk)
{
    commit_after_a_lost_sync(false, FAULT_FULL);
}

Test(convert, the_log_keeps_what_is_committed_behind_a_failed_sync)
{
    commit_after_a_lost_sync(true, FAULT_NONE);
}

static sqlite3 *outsider;
static int outsider_rc = -1;

static ssize_t checkpoint_and_write(int fd, const void *bytes, size_t len, off_t offset)
{
    if (outsider_rc < 0) {
        outsider_rc = 0; /* its own writes come here too */
        outsider_rc =
            sqlite3_wal_checkpoint_v2(outsider, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
    }
    return pwrite(fd, bytes, len, offset);
}

Test(convert, nobody_empties_the_log_while_it_is_written_again)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
    const char *call = vfs->xGetSystemCall(vfs, "pwrite") != NULL ? "pwrite" : "pwrite64";
    cr_assert(sqlite3_open(path, &outsider) == SQLITE_OK &&
              sqlite3_exec(outsider, "SELECT * FROM meta", NULL, NULL, NULL) == SQLITE_OK);
    run_to(1);
    bed_close(&bed);
    cr_assert_eq(vfs->xSetSystemCall(vfs, call, (sqlite3_syscall_ptr)checkpoint_and_write),
                 SQLITE_OK);
    reopen();
    cr_expect_eq(outsider_rc, SQLITE_BUSY);
    cr_assert(vfs->xSetSystemCall(vfs, call, NULL) == SQLITE_OK &&
              sqlite3_close(outsider) == SQLITE_OK);
}
