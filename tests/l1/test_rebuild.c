/* A chain database from published data and escape batches alone. */
#include <criterion/criterion.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "chain/blocks/chunks.h"
#include "chain/blocks/messages.h"
#include "storage/file_system.h"
#include "storage/files.h"
#include "tests/l1/rebuild_bed.h"

static struct rebuild_bed *bed;
static struct node_rebuild_result result;
static struct td_addr writer;

/* The rebuilt home, as a node opens it. */
static struct store_chain *database;
static struct store_chain_reader *reader;
static struct node_chain *chain;
static struct td_arena arena;

static void open_bed(uint32_t version)
{
    genesis_version = version;
    bed = rebuild_bed_new(1u << 14, "/tmp");
    cr_assert_eq(td_mem_arena_new(&arena, 64u << 20), TD_OK);
}

static void close_home(void)
{
    node_chain_close(chain);
    store_chain_reader_close(reader);
    store_chain_close(database);
    chain = NULL;
    reader = NULL;
    database = NULL;
}

static void close_bed(void)
{
    close_home();
    td_mem_arena_free(&arena);
    rebuild_bed_free(bed);
}

TestSuite(rebuild, .fini = close_bed);

static enum td_error open_home(void)
{
    const struct store_chain_options options = {.genesis = bed->genesis.genesis_hash};
    struct store_error error;
    cr_assert_eq(store_chain_open(&database, bed->database, &options, &error), TD_OK);
    cr_assert_eq(store_chain_reader_open(&reader, bed->database, &options.genesis, &error), TD_OK);
    return node_chain_open(&chain, &(struct node_chain_options){.genesis = &bed->genesis}, database,
                           reader, &error);
}

static enum td_error rebuild_to(uint64_t batches)
{
    struct node_rebuild_options options = rebuild_bed_options(bed);
    options.batches = batches;
    close_home();
    return node_rebuild(&options, &result);
}

/* Cursor, accounts, codes and slots are the executed chain's. */
static void expect_same(void)
{
    const struct node_ledger *l = &bed->ledger;
    struct node_chain_point point;
    struct td_hash got, want;
    struct store_error error;
    cr_assert_eq(open_home(), TD_OK);
    cr_assert_eq(node_chain_point_at(chain, l->cursor.number, &point), TD_OK);
    exec_point_digest(&got, &point.cursor, &point.batch);
    exec_point_digest(&want, &l->cursor, &l->batch);
    cr_expect(td_hash_eq(&got, &want));
    for (uint32_t i = 0; i < l->accounts.count; i++) {
        const struct node_ledger_account *a = node_ledger_account_at(l, i);
        struct exec_account read;
        struct td_bytes code;
        node_chain_account(chain, &a->key.addr, &read);
        cr_expect(read.nonce == a->data.nonce && exec_u256_eq(&read.balance, &a->data.balance));
        if (a->data.code_bytes == 0)
            continue;
        cr_assert_eq(node_chain_code(chain, &read.code_hash, &arena, &code), TD_OK);
        td_keccak256(&got, code.ptr, code.len);
        cr_expect(td_hash_eq(&got, &a->data.code_hash));
    }
    for (uint32_t i = 0; i < l->slots.count; i++) {
        const struct node_ledger_slot *s = node_ledger_slot_at(l, i);
        struct exec_u256 read;
        cr_assert_eq(node_chain_slot_at(chain, l->cursor.number, &s->key.addr, &s->key.word, &read),
                     TD_OK);
        cr_expect(exec_u256_eq(&read, &s->value));
    }
    cr_expect_eq(node_chain_verify(reader, &error), TD_OK, "%s", error.text);
}

static void rebuild_all(void)
{
    cr_assert_eq(rebuild_to(bed->batch_count), TD_OK, "%s", result.why);
    expect_same();
}

static void deposit(uint8_t to)
{
    rebuild_bed_request(bed, (struct exec_inbox_op){.to = {{to}}, .value = exec_u256_of(to)});
}

static void withdraw(uint64_t wei)
{
    static const uint8_t CALL[36] = {0x51, 0xcf, 0xf8, 0xd9, [35] = 0x99};
    rebuild_bed_request(bed, (struct exec_inbox_op){.to = EXEC_BRIDGE_ADDRESS,
                                                    .value = exec_u256_of(wei),
                                                    .data = td_bytes_of(CALL, sizeof CALL)});
}

/* Three blocks; version 2 adds slots and a failure message. */
static void batch(void)
{
    const uint64_t n = bed->batch_count;
    deposit((uint8_t)(0x10u + n));
    withdraw(5u + n);
    rebuild_bed_block(bed, false);
    if (bed->version == 2 && td_addr_is_zero(&writer))
        writer = rebuild_bed_writer(bed);
    rebuild_bed_block(bed, false);
    if (bed->version == 2) {
        rebuild_bed_write(bed, &writer, (uint64_t[]){40, 25u * n, 1, 1000, 100u * n});
        rebuild_bed_request(
            bed, (struct exec_inbox_op){.kind = EXEC_INBOX_REFUNDABLE, .to = EXEC_BRIDGE_ADDRESS});
    }
    rebuild_bed_block(bed, true);
}

static void escape(void)
{
    deposit(0x77);
    withdraw(9);
    deposit(0x78);
    rebuild_bed_escape(bed);
}

/* The stored messages of a batch lead to the root that its file has. */
static uint32_t count_messages(uint64_t number)
{
    struct node_archive_batch b;
    struct exec_messages tree = {.count = 0};
    struct td_hash hash;
    cr_assert_eq(node_archive_batch(bed->archive, number, &b), TD_OK);
    cr_expect(td_hash_eq(&b.hash, &bed->batches[number].batch.hash));
    for (uint64_t height = b.closed.first_block; height <= b.closed.last_block; height++) {
        struct node_message m;
        struct td_bytes list;
        struct td_reader r;
        uint64_t of;
        if (node_messages_load(&list, &of, reader, height, &arena) != TD_OK)
            continue;
        td_reader_init(&r, list.ptr, list.len);
        while (node_message_next(&r, &m)) {
            exec_message_leaf(&hash, bed->genesis.chain_id, of, tree.count, &m.message.sender,
                              m.message.payload);
            cr_assert(exec_messages_add(&tree, &hash));
        }
    }
    exec_messages_root(&hash, &tree);
    cr_expect(td_hash_eq(&hash, &b.closed.messages));
    return tree.count;
}

Test(rebuild, a_new_chain_with_its_messages_chunks_and_head)
{
    struct exec_chunk chunk;
    struct node_block head;
    open_bed(2);
    for (uint32_t i = 0; i < 3; i++)
        batch();
    rebuild_all();
    cr_expect_eq(bed->ledger.slots.count, 2u + 90u);
    for (uint64_t i = 0; i < 3; i++) {
        const struct node_l1_fetched *f = &bed->batches[i];
        cr_expect_eq(count_messages(i), 2);
        cr_assert_eq(node_chunk_load(reader, &f->records[0].hash, &arena, &chunk), TD_OK);
        cr_expect(chunk.bytes.len == f->data_len && !memcmp(chunk.bytes.ptr, f->data, f->data_len));
    }
    const struct exec_cursor *cursor = &bed->ledger.cursor;
    cr_assert_eq(
        node_block_load(&bed->genesis, reader, cursor->number, false, false, &arena, &head), TD_OK);
    cr_expect(head.stand_in && head.bare && td_hash_eq(&head.hash, &cursor->block_hash));
    cr_expect_eq(head.header.ts_ms, cursor->ts_ms);
}

Test(rebuild, version_1_an_upgrade_escapes_and_a_new_era)
{
    open_bed(1);
    batch();
    batch();
    bed->version = 2;
    batch();
    escape();
    escape();
    bed->epoch = 1;
    batch();
    rebuild_all();
    cr_expect_eq(result.at.escapes, 2);
    cr_expect_eq(result.at.unchecked, 0);
    cr_expect_eq(count_messages(1), 1);
}

/* The head is found by its execution hash, and so is the parent that it names if it was executed.
 */
static void expect_execution_hashes(const struct td_hash *parent)
{
    const struct exec_cursor *cursor = &bed->ledger.cursor;
    struct node_block head;
    uint64_t height;
    rebuild_all();
    cr_assert_eq(store_chain_block_height(reader, exec_cursor_hash(cursor), &height), TD_OK);
    cr_assert_eq(node_block_load(&bed->genesis, reader, height, false, false, &arena, &head),
                 TD_OK);
    cr_expect(height == cursor->number &&
              td_hash_eq(&head.execution.hash, exec_cursor_hash(cursor)));
    cr_expect(parent == NULL || td_hash_eq(&head.execution.parent_hash, parent));
}

Test(rebuild, across_the_raise_to_version_4_with_an_escape_and_an_era)
{
    open_bed(2);
    for (bed->version = 2; bed->version < 4; bed->version++)
        batch();
    batch();
    expect_execution_hashes(NULL);
    close_home();
    rebuild_bed_convert(bed);
    batch();
    const struct td_hash last = bed->ledger.cursor.execution_hash;
    cr_assert_not(td_hash_eq(&last, &bed->ledger.cursor.block_hash));
    deposit(0x77);
    rebuild_bed_escape(bed);
    expect_execution_hashes(&last);
    cr_expect(td_hash_eq(&bed->ledger.cursor.execution_hash, &bed->ledger.cursor.block_hash));
    bed->epoch = 1;
    batch();
    expect_execution_hashes(NULL);
}

Test(rebuild, a_converted_database_goes_on_as_a_page_log)
{
    struct store_list list;
    open_bed(2);
    batch();
    rebuild_all();
    close_home();
    rebuild_bed_convert(bed);
    for (uint32_t i = 0; i < 4; i++)
        batch();
    escape();
    bed->epoch = 1;
    batch();
    struct node_rebuild_options options = rebuild_bed_options(bed);
    options.cache_bytes = 16384; /* checkpoints come faster than commits */
    cr_assert_eq(node_rebuild(&options, &result), TD_OK, "%s", result.why);
    expect_same();
    cr_assert_eq(store_chain_list(reader, &list), TD_OK);
    cr_expect_gt(list.height, 3);
    free(list.files);
}

static void expect_listed(uint64_t batches)
{
    struct store_list list;
    cr_assert_eq(open_home(), TD_OK);
    cr_assert_eq(store_chain_list(reader, &list), TD_OK);
    cr_expect_eq(list.height, bed->batches[batches - 1u].batch.closed.last_block);
    free(list.files);
}

Test(rebuild, a_short_run_on_a_page_log_ends_with_a_checkpoint)
{
    open_bed(2);
    batch();
    rebuild_all();
    close_home();
    rebuild_bed_convert(bed);
    batch();
    rebuild_all();
    close_home();
    expect_listed(2);
    escape();
    rebuild_all();
    close_home();
    expect_listed(3);
    bed->epoch = 1;
    batch();
    batch();
    bed->lost = 4;
    cr_expect_eq(rebuild_to(5), TD_E_NOTFOUND);
    cr_expect_str_eq(result.why, "batch 4: nobody has it");
    expect_listed(4);
    bed->lost = 0;
    rebuild_all();
}

static int failing_sync(int fd)
{
    (void)fd;
    errno = EIO;
    return -1;
}

Test(rebuild, a_failed_checkpoint_does_not_hide_an_earlier_error)
{
    open_bed(2);
    batch();
    rebuild_all();
    close_home();
    rebuild_bed_convert(bed);
    batch();
    batch();
    bed->lost = 2;
    store_file_system.sync = failing_sync;
    cr_expect_eq(rebuild_to(3), TD_E_NOTFOUND);
    cr_expect_str_eq(result.why, "batch 2: nobody has it");
    bed->lost = 0;
    cr_expect_eq(rebuild_to(3), TD_E_IO);
    cr_expect_not_null(strstr(result.why, ".pages/"), "%s", result.why);
    expect_same();
}

Test(rebuild, the_home_escapes_from_version_1_as_the_chain_would)
{
    struct node_executed executed;
    struct bft_header header;
    open_bed(1);
    batch();
    rebuild_all();
    withdraw(9);
    rebuild_bed_escape(bed);
    const struct node_l1_fetched *f = &bed->batches[1];
    cr_assert_eq(node_chain_escape(chain, &(struct exec_round){f->escape_time, f->escape_limit},
                                   bed->entries[bed->entry_count - 1u], &header, &executed),
                 TD_OK);
    cr_expect(td_hash_eq(&executed.core.batch_hash, &f->batch.hash));
    node_executed_free(&executed);
}

Test(rebuild, version_1_cursors_are_needed_only_at_the_end)
{
    open_bed(1);
    bed->has_cursors = false;
    batch();
    cr_assert_neq(exec_u256_cmp(&bed->ledger.cursor.base_fee, &bed->genesis.params.base_fee_min),
                  0);
    cr_expect_eq(rebuild_to(1), TD_E_NOTFOUND);
    cr_expect_not_null(strstr(result.why, "cursor"));
    bed->version = 2;
    batch();
    rebuild_all();
    cr_expect_eq(result.at.unchecked, 1);
}

Test(rebuild, the_cursor_of_an_idle_version_1_chain_is_worked_out)
{
    open_bed(1);
    bed->has_cursors = false;
    batch();
    while (!exec_u256_eq(&bed->ledger.cursor.base_fee, &bed->genesis.params.base_fee_min))
        rebuild_bed_block(bed, false);
    rebuild_bed_block(bed, true);
    rebuild_all();
}

static bool stop_at_once(void *ctx, const struct node_rebuild_progress *p)
{
    (void)ctx, (void)p;
    return false;
}

Test(rebuild, goes_on_after_an_interruption_at_any_block)
{
    uint32_t runs = 0, unfinished = 0;
    open_bed(1);
    batch();
    escape();
    bed->epoch = 1;
    batch();
    struct node_rebuild_options options = rebuild_bed_options(bed);
    options.commit_bytes = 1;
    options.progress = stop_at_once;
    for (; node_rebuild(&options, &result) == TD_E_CANCELLED; runs++) {
        cr_assert_lt(runs, 20);
        unfinished += open_home() == TD_E_BUSY;
        close_home();
    }
    cr_expect_str_empty(result.why);
    cr_expect_eq(runs, 3 + 3 + 3);
    cr_expect_eq(unfinished, 2 + 2, "no node opens a state from within a batch");
    expect_same();
    cr_expect_eq(count_messages(2), 2);
}

Test(rebuild, missing_data_stops_it_until_somebody_has_it)
{
    open_bed(2);
    batch();
    batch();
    bed->lost = 1;
    cr_expect_eq(rebuild_to(2), TD_E_NOTFOUND);
    cr_expect_str_eq(result.why, "batch 1: nobody has it");
    cr_expect_eq(result.at.batches, 1);
    bed->lost = 0; /* which is not asked for again */
    rebuild_all();
}

Test(rebuild, no_changed_byte_of_the_data_is_taken)
{
    open_bed(2);
    deposit(0x10);
    withdraw(5);
    rebuild_bed_block(bed, true);
    struct node_l1_fetched *f = &bed->batches[0];
    for (size_t i = 0; i < f->data_len; i += i < f->data_len - exec_cursor_bytes(2) ? 2u : 37u) {
        f->data[i] ^= 1;
        cr_expect_eq(rebuild_to(1), TD_E_CORRUPT, "byte %zu: %s", i, result.why);
        f->data[i] ^= 1;
    }
    rebuild_all();
}

Test(rebuild, a_false_escape_batch_and_wrong_entries_are_told_apart)
{
    open_bed(2);
    batch();
    escape();
    struct node_archive_batch *b = &bed->batches[1].batch;
    uint8_t *entry = (uint8_t *)(uintptr_t)bed->entries[bed->entry_count - 1u].ptr;
    entry[40] ^= 1;
    cr_expect_eq(rebuild_to(2), TD_E_CORRUPT);
    cr_expect_not_null(strstr(result.why, "try another endpoint"), "%s", result.why);
    entry[40] ^= 1;
    b->closed.post_state.b[0] ^= 1;
    node_closed_hash(&b->hash, &b->closed, &bed->genesis.params, &b->inbox_acc);
    cr_expect_eq(rebuild_to(2), TD_E_CORRUPT);
    cr_expect_not_null(strstr(result.why, "escape batch 1 is false"), "%s", result.why);
    cr_expect_null(strstr(result.why, "--replace"));
    cr_expect_eq(rebuild_to(1), TD_OK, "nothing of it was kept: %s", result.why);

    struct node_rebuild_options in_parts = rebuild_bed_options(bed);
    in_parts.commit_bytes = 1;
    cr_expect_eq(node_rebuild(&in_parts, &result), TD_E_CORRUPT);
    cr_expect_not_null(strstr(result.why, "--replace --batches 1"), "%s", result.why);
}

Test(rebuild, a_database_with_a_dropped_batch_is_left_alone)
{
    open_bed(2);
    batch();
    batch();
    rebuild_all();
    cr_expect_eq(rebuild_to(2), TD_OK, "nothing to do");
    cr_expect_eq(rebuild_to(1), TD_E_EXISTS);

    /* On L1, an escape batch has taken the second one's place. */
    struct rebuild_bed *old = bed;
    bed = rebuild_bed_new(1u << 14, "/tmp");
    writer = (struct td_addr){{0}};
    batch();
    escape();
    escape();
    struct node_rebuild_options options = rebuild_bed_options(old);
    options.source = &bed->source;
    for (options.batches = 2; options.batches <= 3; options.batches++) {
        cr_expect_eq(node_rebuild(&options, &result), TD_E_EXISTS);
        cr_expect_not_null(strstr(result.why, "dropped"));
    }
    rebuild_all();
    rebuild_bed_free(old);
}

/* ---- off-chain storage */

/* Three batches with a second stream, each followed by one without. */
static void write_off_chain(void)
{
    open_bed(2);
    writer = rebuild_bed_off_writer(bed);
    for (uint64_t i = 1; i <= 9; i++) {
        rebuild_bed_write(bed, &writer, (uint64_t[]){60, 40u * i, 1, 300, 1000u * i});
        rebuild_bed_block(bed, i % 3u == 0);
        if (i % 3u == 0)
            rebuild_bed_block(bed, true);
    }
}

static void expect_no_off_tree(const char *why)
{
    struct exec_u256 slot = exec_u256_of(41);
    cr_assert_eq(rebuild_to(bed->batch_count), TD_OK, "%s", result.why);
    cr_expect(result.lacks_off_tree && strstr(result.why, why) != NULL, "%s", result.why);
    cr_assert_eq(open_home(), TD_OK);
    cr_expect_eq(node_chain_slot_at(chain, bed->ledger.cursor.number, &writer, &slot, &slot),
                 TD_E_UNSUPPORTED);
}

Test(rebuild, withheld_off_chain_data_stops_neither_an_escape_nor_an_era)
{
    write_off_chain();
    cr_assert(rebuild_to(1) == TD_OK && !result.lacks_off_tree, "%s", result.why);
    bed->withheld = 4;
    expect_no_off_tree("batch 4: nobody has it");
    rebuild_bed_write(bed, &writer, (uint64_t[]){1, 0, 1, 300, 7});
    rebuild_bed_escape(bed);
    bed->epoch++;
    rebuild_bed_block(bed, true);
    expect_no_off_tree("batch 4");
    bed->withheld = 2; /* which it has by now */
    rebuild_all();
    struct exec_chunk chunk;
    cr_expect_eq(node_chunk_load(reader, &bed->seconds[4].records[0].hash, &arena, &chunk), TD_OK);
}

Test(rebuild, a_false_second_stream_costs_only_the_off_chain_tree)
{
    write_off_chain();
    struct node_l1_fetched *second = &bed->seconds[2];
    for (size_t at = 0; at < second->data_len; at += (second->data_len - 1u) / 4u) {
        second->data[at] ^= 2u;
        expect_no_off_tree("batch 2 is false");
        second->data[at] ^= 2u;
    }
    rebuild_all();
}

Test(rebuild, a_former_database_gives_its_off_chain_tree_without_the_chunks)
{
    char former[sizeof bed->database + 8u];
    struct store_error error;
    write_off_chain();
    cr_assert_eq(rebuild_to(5), TD_OK);
    (void)snprintf(former, sizeof former, "%s.old", bed->database);
    cr_assert_eq(rename(bed->database, former), 0);
    struct node_rebuild_options options = rebuild_bed_options(bed);
    cr_assert_eq(
        store_chain_reader_open(&options.chunks, former, &bed->genesis.genesis_hash, &error),
        TD_OK);
    options.without_off_chain = true;
    cr_assert_eq(node_rebuild(&options, &result), TD_OK, "%s", result.why);
    options.only_off_chain = true;
    options.batches = 3; /* which do not lead to it */
    cr_expect_eq(node_rebuild(&options, &result), TD_OK, "%s", result.why);
    store_chain_reader_close(options.chunks);
    expect_same();
}

static bool never_goes_on(void *ctx, const struct node_rebuild_progress *p)
{
    (void)ctx, (void)p;
    return false;
}

Test(rebuild, the_off_chain_tree_goes_on_after_every_commit)
{
    uint32_t runs = 0;
    write_off_chain();
    struct node_rebuild_options options = rebuild_bed_options(bed);
    options.commit_bytes = 1;
    options.progress = never_goes_on;
    while (node_rebuild(&options, &result) == TD_E_CANCELLED)
        runs++;
    cr_expect_gt(runs, 20u);
    expect_same();
}
