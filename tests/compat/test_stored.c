/* The databases, block archive and snapshot of a network that release 0.1 ran.
 * Method: unpack the fixture; open each file; execute all blocks again into an empty database,
 * whose rows must be the stored ones byte for byte; run the stored witnesses in the guest.  Hashes
 * are compared with what release 0.1 answered over JSON-RPC (expected.json). */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <jansson.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/mem.h"
#include "chain/batch/runs.h"
#include "chain/blocks/record.h"
#include "chain/snapshot/load.h"
#include "executor/rv32/machine.h"

#define DATABASE "testnet/n0/data/chain.db"
#define ARCHIVE "testnet/n0/data/l1"

struct opened {
    struct store_chain *writer;
    struct store_chain_reader *reader;
    struct node_chain *chain;
};

static char folder[64];
static struct node_genesis genesis;
static json_t *expected;
static struct td_arena arena;
static struct opened old; /* n0's */

extern char **environ;

/* Does `program flags a [b]` exit with 0? */
static bool succeeds(const char *program, const char *flags, const char *a, const char *b)
{
    const char *const words[] = {program, flags, a, b, NULL};
    pid_t child;
    int status;
    return posix_spawnp(&child, program, NULL, NULL, (char *const *)(uintptr_t)words, environ) ==
               0 &&
           waitpid(child, &status, 0) == child && status == 0;
}

static void open_chain(struct opened *o, const char *path, bool create, const char *archive)
{
    struct store_error why;
    const struct store_chain_options store = {
        .genesis = genesis.genesis_hash, .create = create, .normal = true};
    const struct node_chain_options options = {
        .genesis = &genesis, .archive = archive, .archive_runs = archive != NULL};
    cr_assert_eq(store_chain_open(&o->writer, path, &store, &why), TD_OK, "%s", why.text);
    cr_assert_eq(store_chain_reader_open(&o->reader, path, &store.genesis, &why), TD_OK, "%s",
                 why.text);
    cr_assert_eq(node_chain_open(&o->chain, &options, o->writer, o->reader, &why), TD_OK, "%s",
                 why.text);
}

static void close_chain(struct opened *o)
{
    node_chain_close(o->chain);
    store_chain_reader_close(o->reader);
    store_chain_close(o->writer);
}

static void unpack(const char *file)
{
    struct node_genesis_error why;
    snprintf(folder, sizeof folder, "/tmp/compat-XXXXXX");
    cr_assert_not_null(mkdtemp(folder));
    cr_assert_eq(chdir(folder), 0);
    cr_assert(succeeds("tar", "-xJf", file, NULL));
    cr_assert_eq(node_genesis_load(&genesis, "testnet/n0/genesis.json", &why), TD_OK, "%s",
                 why.text);
    cr_assert_eq(td_mem_arena_new(&arena, (size_t)1 << 30), TD_OK);
    open_chain(&old, DATABASE, false, NULL);
}

static void unpack_network(void)
{
    unpack(TD_FIXTURES "/network/network.tar.xz");
    expected = json_load_file(TD_FIXTURES "/network/expected.json", 0, NULL);
    cr_assert_not_null(expected);
}

/* Without expected.json: its database says what blocks come to. */
static void unpack_without_l1(void)
{
    unpack(TD_FIXTURES "/without-l1/network.tar.xz");
}

static void clean(void)
{
    close_chain(&old);
    td_mem_arena_free(&arena);
    node_genesis_free(&genesis);
    json_decref(expected);
    cr_assert(succeeds("rm", "-r", folder, NULL));
}

TestSuite(release_0_1, .init = unpack_network, .fini = clean);
TestSuite(without_l1, .init = unpack_without_l1, .fini = clean);

static uint64_t head(void)
{
    return (uint64_t)json_integer_value(json_object_get(expected, "head"));
}

/* Is *hash the member `name` of item i in the list `list`? */
static bool is_expected(const char *list, uint64_t i, const char *name, const struct td_hash *hash)
{
    struct td_hash want;
    const char *text = json_string_value(
        json_object_get(json_array_get(json_object_get(expected, list), i), name));
    cr_assert_not_null(text, "%s[%llu].%s", list, (unsigned long long)i, name);
    cr_assert_eq(td_hex_decode_fixed(want.b, sizeof want.b, TD_HEX_PREFIXED, text, strlen(text)),
                 TD_OK);
    return td_hash_eq(&want, hash);
}

static bool same(struct td_bytes a, struct td_bytes b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.ptr, b.ptr, a.len) == 0);
}

/* Executes n0's block in `o` and commits it there; record and receipts must be n0's. */
static void replay_block(struct opened *o, uint64_t height)
{
    struct store_chain_block stored, made;
    struct td_bytes payload = {.len = 0}, receipts[2];
    struct node_block block;
    struct node_executed e;
    struct store_error why;
    td_arena_reset(&arena);
    cr_assert_eq(node_block_load(&genesis, old.reader, height, true, true, &arena, &block), TD_OK);
    cr_assert_eq(store_chain_block(old.reader, height, &arena, &stored), TD_OK);
    if (block.header.tx_count > 0)
        cr_assert_eq(store_chain_payload(old.reader, &stored.payload_root, &arena, &payload),
                     TD_OK);
    cr_assert(node_chain_payload_valid(&genesis, &block.header, payload, NULL));
    cr_assert_eq(node_chain_execute(o->chain, &block.header, payload, NULL, &e), TD_OK, "%s",
                 node_chain_why(o->chain));
    cr_assert_eq(store_chain_begin(o->writer), TD_OK);
    store_chain_put_block(o->writer, height, &stored.hash, &stored.payload_root, stored.header,
                          stored.state);
    node_changes_put(e.changes, o->writer);
    cr_assert_eq(store_chain_commit(o->writer, &why), TD_OK, "%s", why.text);
    if (expected != NULL && height <= head())
        cr_assert(is_expected("blocks", height, "hash", &e.core.result.block_hash) &&
                      is_expected("blocks", height, "stateRoot", &e.core.result.state_commitment),
                  "block %llu", (unsigned long long)height);
    node_executed_free(&e);
    cr_assert_eq(store_chain_block(o->reader, height, &arena, &made), TD_OK);
    cr_assert_eq(store_chain_receipts(old.reader, height, &arena, &receipts[0]), TD_OK);
    cr_assert_eq(store_chain_receipts(o->reader, height, &arena, &receipts[1]), TD_OK);
    cr_assert(same(stored.record, made.record) && same(receipts[0], receipts[1]), "block %llu",
              (unsigned long long)height);
}

/* From where `o` stands to where n0 does. */
static void replay(struct opened *o)
{
    struct td_bytes cursors[2];
    for (uint64_t h = node_chain_executed(o->chain) + 1u; h <= node_chain_executed(old.chain); h++)
        replay_block(o, h);
    cr_assert_eq(store_chain_item(old.reader, NODE_ITEM_CURSOR, &arena, &cursors[0]), TD_OK);
    cr_assert_eq(store_chain_item(o->reader, NODE_ITEM_CURSOR, &arena, &cursors[1]), TD_OK);
    cr_expect(same(cursors[0], cursors[1]));
}

Test(release_0_1, every_database_opens_whole_with_the_states_it_kept)
{
    cr_expect_eq(genesis.version, 1);
    cr_expect(is_expected("blocks", 0, "hash", &genesis.genesis_hash));
    cr_expect(is_expected("blocks", 0, "stateRoot", &genesis.state_commitment));
    for (uint32_t i = 0; i < genesis.validator_count; i++) {
        char path[64];
        struct opened other, *o = i == 0 ? &old : &other;
        struct store_error why;
        struct node_chain_point point;
        struct td_hash commitment;
        snprintf(path, sizeof path, "testnet/n%u/data/chain.db", i);
        if (i > 0)
            open_chain(o, path, false, NULL);
        cr_expect_eq(store_chain_check(o->reader, NULL, NULL, &why), TD_OK, "%s", why.text);
        snprintf(path, sizeof path, "testnet/n%u/data/chain.db.past", i);
        cr_assert_eq(node_chain_load_past(o->chain, path), TD_OK, "%s", path);
        cr_assert_eq(node_chain_point_at(o->chain, head() - 10u, &point), TD_OK);
        exec_cursor_commit(&commitment, &point.cursor);
        cr_expect(is_expected("blocks", head() - 10u, "stateRoot", &commitment), "%s", path);
        if (i > 0)
            close_chain(o);
    }
}

Test(release_0_1, replay_from_genesis_gives_the_same_rows_and_batch_files)
{
    struct opened fresh;
    struct node_archive_batch batch;
    open_chain(&fresh, "fresh.db", true, "l1");
    cr_assert_geq(node_chain_executed(old.chain), head());
    replay(&fresh);
    close_chain(&fresh);
    cr_expect(succeeds("diff", "-r", "l1/batches", ARCHIVE "/batches"));
    const size_t count = json_array_size(json_object_get(expected, "batches"));
    cr_assert_geq(count, 3);
    for (size_t i = 0; i < count; i++) {
        struct td_hash hash;
        cr_assert_eq(node_archive_batch(ARCHIVE, i, &batch), TD_OK);
        cr_expect_eq(batch.closed.version, 1);
        node_closed_hash(&hash, &batch.closed, &genesis.params, &batch.inbox_acc);
        cr_expect(is_expected("batches", i, "hash", &hash), "batch %zu", i);
    }
}

Test(without_l1, replay_from_genesis_gives_the_same_rows)
{
    struct opened fresh;
    open_chain(&fresh, "fresh.db", true, NULL);
    replay(&fresh);
    cr_expect_gt(node_chain_executed(fresh.chain), 32);
    close_chain(&fresh);
}

static void start_from_snapshot(void)
{
    struct opened fresh;
    struct store_error why;
    uint64_t height;
    struct td_secp *secp = td_secp_new();
    cr_assert_eq(node_snapshot_load("state.snap", "fresh.db", &genesis, secp, NULL, &height, &why),
                 TD_OK, "%s", why.text);
    cr_assert_eq(node_snapshot_adopt("fresh.db", &why), TD_OK, "%s", why.text);
    open_chain(&fresh, "fresh.db", false, NULL);
    cr_expect_eq(node_chain_executed(fresh.chain), height);
    cr_expect_lt(height, node_chain_executed(old.chain));
    replay(&fresh);
    close_chain(&fresh);
    td_secp_free(secp);
}

Test(without_l1, a_node_starts_from_its_snapshot_and_comes_to_the_same_state)
{
    start_from_snapshot();
}

Test(release_0_1, a_node_starts_from_its_snapshot_and_comes_to_the_same_state)
{
    start_from_snapshot();
}

static void load_guest(struct rv32_program *out)
{
    const size_t most = (size_t)16 << 20;
    FILE *f = fopen(TD_GUEST, "rb");
    uint8_t *elf = td_arena_get(&arena, most, 16);
    cr_assert(f != NULL && elf != NULL);
    const size_t len = fread(elf, 1, most, f);
    fclose(f);
    cr_assert_eq(rv32_program_decode(out, td_bytes_of(elf, len)), RV32_LOADED);
}

static void point_after(struct td_hash *out, uint64_t height)
{
    struct node_chain_point p;
    cr_assert_eq(node_chain_point_at(old.chain, height, &p), TD_OK);
    exec_point_digest(out, &p.cursor, &p.batch);
}

/* The guest must state that `run` leads from the point after block `from` to that after `to`. */
static void expect_run(const struct rv32_program *guest, struct td_bytes run, uint64_t from,
                       uint64_t to)
{
    struct exec_statement want = {.chain = {{0}}};
    struct td_p2_digest digest;
    struct rv32_machine m;
    struct td_arena memory;
    exec_chain_digest(&want.chain, &genesis.params);
    point_after(&want.before, from);
    point_after(&want.after, to);
    exec_statement_digest(&digest, &want);
    cr_assert_eq(td_mem_arena_new(&memory, rv32_footprint(guest, RV32_RAM_BYTES_MAX)), TD_OK);
    cr_assert_eq(rv32_init(&m, guest, memory.base, RV32_RAM_BYTES_MAX,
                           (uint8_t *)(uintptr_t)run.ptr, run.len),
                 TD_OK);
    cr_assert_eq(rv32_run(&m, UINT64_C(1) << 33), RV32_STOP_HALT, "after block %llu",
                 (unsigned long long)from);
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++)
        cr_expect_eq(m.output[i], digest.e[i].v, "after block %llu", (unsigned long long)from);
    td_mem_arena_free(&memory);
}

/* Blocks from `first` on, as the archive has them. */
static void expect_runs(uint64_t first)
{
    struct rv32_program guest;
    const uint64_t last = node_chain_executed(old.chain);
    load_guest(&guest);
    cr_assert_eq(node_chain_load_past(old.chain, DATABASE ".past"), TD_OK);
    cr_assert_leq(first, last);
    for (uint64_t height = first; height <= last;) {
        struct td_bytes run;
        const uint64_t from = height - 1u;
        cr_assert_eq(node_runs_next(&run, ARCHIVE, &height, last), TD_OK);
        expect_run(&guest, run, from, height - 1u);
        free((void *)(uintptr_t)run.ptr);
    }
}

Test(release_0_1, witnesses_that_wait_for_a_proof_run_in_the_guest_to_the_same_points)
{
    struct node_archive_batch waiting;
    const json_t *proven = json_object_get(json_object_get(expected, "l1"), "proven");
    cr_assert_eq(node_archive_batch(ARCHIVE, (uint64_t)json_integer_value(proven), &waiting),
                 TD_OK);
    expect_runs(waiting.closed.first_block);
}

Test(without_l1, the_witness_of_a_transaction_out_of_native_units_runs_in_the_guest)
{
    struct node_block block;
    uint64_t height = 0;
    do {
        cr_assert_eq(node_block_load(&genesis, old.reader, ++height, false, true, &arena, &block),
                     TD_OK);
    } while (block.receipt_count == 0 || block.receipts[0].status != EXEC_OUT_OF_NATIVE);
    expect_runs(height);
}
