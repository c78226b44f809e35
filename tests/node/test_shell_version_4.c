/* Whole nodes on protocol version 4.  The linker's wrappers make one of them lie. */
#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <criterion/criterion.h>
#include <sqlite3.h>

#include "base/host/keccak_batch.h"
#include "chain/blocks/chain_internal.h"
#include "chain/blocks/recent.h"
#include "chain/blocks/tries.h"
#include "chain/snapshot/check.h"
#include "chain/snapshot/file.h"
#include "chain/snapshot/load.h"
#include "node/shell/shell_internal.h"
#include "tests/node/l1_registry.h"
#include "tests/node/snapshot_bed.h"

#define LIAR 3u

static struct shell_bed bed;
static struct l1_registry l1[4];
static char path[128];

/* The liar's memory, by which the wrappers know its calls. */
static _Atomic(const void *) lying_arena, lying_scratch;
static struct td_hash false_root;

__typeof__(node_list_root) __real_node_list_root, __wrap_node_list_root;
__typeof__(td_payload_root_batch) __real_td_payload_root_batch, __wrap_td_payload_root_batch;

enum td_error __wrap_node_list_root(struct td_hash *out, const struct td_bytes *items, size_t count,
                                    const struct exec_workers *workers, struct td_arena *arena)
{
    const enum td_error err = __real_node_list_root(out, items, count, workers, arena);
    out->b[0] ^= arena == lying_arena && count > 0;
    return err;
}

void __wrap_td_payload_root_batch(struct td_hash *out, struct td_hash *scratch,
                                  const struct td_hash *hashes, uint32_t count, uint32_t version)
{
    const bool lies = scratch == lying_scratch;
    __real_td_payload_root_batch(out, scratch, hashes, count, lies ? 7u - version : version);
    if (lies && td_hash_is_zero(&false_root))
        false_root = *out;
}

static void tear_down(void)
{
    shell_bed_free(&bed);
}

TestSuite(shell_version_4, .fini = tear_down);

static uint32_t version_at(uint32_t i)
{
    struct node_chain *chain = bed.node[i].shell->chain;
    node_chain_lock(chain);
    const uint32_t version = exec_cursor_version(node_chain_cursor(chain));
    node_chain_unlock(chain);
    return version;
}

static void pass_blocks(uint32_t i, uint64_t count)
{
    const uint64_t head = shell_bed_head(&bed, i);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, i) >= head + count);
}

static void raise_to(uint32_t version)
{
    const uint32_t count = bed.genesis->validator_count;
    for (uint32_t i = 0; i < count; i++)
        l1[i].listed = version;
    for (uint32_t i = 0; i < count; i++)
        SHELL_BED_UNTIL(&bed, 120, version_at(i) == version);
    pass_blocks(0, 8);
}

static void begin(uint32_t validators, uint32_t version)
{
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = validators,
                                                      .interval_ms = 10,
                                                      .batch_blocks = 4,
                                                      .version = 2,
                                                      .contract = {{0xc0}}});
    bed.genesis->development = true;
    (void)snprintf(path, sizeof path, "%s/snapshot", bed.dir);
    for (uint32_t i = 0; i < validators; i++) {
        l1_registry_init(&l1[i], &bed);
        l1[i].listed = version;
        l1_registry_seal(&l1[i], &bed, (1u << validators) - 1u);
        bed.node[i].upgrade.version = 4;
        shell_bed_start(&bed, i);
    }
    raise_to(version);
}

/* Its views are gone. */
static struct node_block block_at(uint32_t i, uint64_t height)
{
    uint64_t room[512];
    struct td_arena arena;
    struct node_block b;
    td_arena_init(&arena, room, sizeof room);
    cr_assert_eq(
        node_block_load(bed.genesis, bed.node[i].shell->reader, height, false, false, &arena, &b),
        TD_OK);
    return b;
}

static int64_t number(const char *sql)
{
    sqlite3 *db;
    sqlite3_stmt *q;
    cr_assert_eq(sqlite3_open(bed.node[0].database, &db), SQLITE_OK);
    cr_assert_eq(sqlite3_prepare_v2(db, sql, -1, &q, NULL), SQLITE_OK);
    cr_assert_eq(sqlite3_step(q), SQLITE_ROW);
    const int64_t value = sqlite3_column_int64(q, 0);
    sqlite3_finalize(q);
    sqlite3_close(db);
    return value;
}

Test(shell_version_4, the_database_is_release_0_4_s_until_the_raise)
{
    uint64_t room[512], found;
    begin(1, 3);
    cr_expect_eq(number("PRAGMA user_version"), 3);
    cr_expect_eq(number("SELECT count(*) FROM txs"), 0);
    const uint64_t old = shell_bed_head(&bed, 0);
    raise_to(4);
    shell_bed_stop(&bed, 0);
    cr_expect_eq(number("PRAGMA user_version"), 5);
    shell_bed_start(&bed, 0);
    pass_blocks(0, 4);
    for (uint64_t height = old; height <= shell_bed_head(&bed, 0); height++) {
        const struct node_block b = block_at(0, height), parent = block_at(0, height - 1u);
        const bool raised = bft_header_version(&b.header) == 4;
        struct store_chain_reader *r = bed.node[0].shell->reader;
        struct store_chain_block row;
        struct td_arena arena;
        td_arena_init(&arena, room, sizeof room);
        cr_assert_eq(store_chain_block(r, height, &arena, &row), TD_OK);
        cr_expect_eq(row.record.len, raised ? 433 : 305);
        cr_expect_eq(node_block_has_eth_header(&b), raised);
        cr_expect(td_hash_eq(&b.execution.parent_hash, &parent.execution.hash));
        cr_expect(store_chain_block_height(r, &b.execution.hash, &found) == TD_OK &&
                  found == height);
    }
}

/* ---- liars */

Test(shell_version_4, a_node_with_a_false_transactions_root_is_caught)
{
    struct td_hash tx;
    begin(4, 4);
    const struct node_shell *liar = bed.node[LIAR].shell;
    lying_arena = &liar->chain->ledger.work;
    cr_assert_eq(shell_bed_transfer(&bed, 0, 0, 0, &tx), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, liar->stats.diverged);
    pass_blocks(0, 8);
    for (uint32_t i = 0; i < LIAR; i++)
        cr_expect_not(bed.node[i].shell->stats.diverged);
    cr_expect_eq(bed.node[0].shell->stats.txs_executed, 1);
}

static bool has_false_payload(uint32_t i)
{
    const struct shell_payload *p = node_table_find(&bed.node[i].shell->payloads, &false_root);
    return p != NULL && p->bytes != NULL;
}

static void expect_no_vote(uint32_t version)
{
    begin(4, version);
    lying_scratch = bed.node[LIAR].shell->built_hashes;
    cr_assert_eq(shell_bed_keep(&bed, LIAR, 0, 0), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, has_false_payload(0) && has_false_payload(1));
    const uint64_t before = bed.node[0].shell->final;
    pass_blocks(0, 6);
    for (uint64_t height = before; height <= shell_bed_head(&bed, 0); height++) {
        const struct node_block b = block_at(0, height);
        cr_expect_not(td_hash_eq(&b.header.payload_root, &false_root));
    }
}

Test(shell_version_4, the_flat_payload_root_gets_no_vote_in_version_3)
{
    expect_no_vote(3);
}

Test(shell_version_4, the_tree_root_gets_no_vote)
{
    expect_no_vote(4);
}

/* ---- snapshots */

Test(shell_version_4, a_snapshot_s_follower_has_the_same_hashes)
{
    struct store_error error;
    struct td_hash tx;
    uint64_t height, found;
    begin(1, 4);
    (void)snapshot_bed_make(&bed, 0, shell_bed_head(&bed, 0), path);
    cr_assert_eq(node_snapshot_load(path, bed.node[1].database, bed.genesis, bed.secp, NULL,
                                    &height, &error),
                 TD_OK, "%s", error.text);
    bed.node[1].follower = true;
    shell_bed_start(&bed, 1);
    cr_assert_eq(shell_bed_transfer(&bed, 0, 0, 0, &tx), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, bed.node[1].shell->stats.txs_executed == 1);
    pass_blocks(1, 4);
    /* The follower may execute a block before the validator does. */
    const uint64_t last = shell_bed_head(&bed, 1);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) > last);
    const struct node_block head = block_at(0, height);
    cr_expect(store_chain_block_height(bed.node[1].shell->reader, &head.execution.hash, &found) ==
                  TD_OK &&
              found == height);
    while (++height < last) {
        const struct node_block ours = block_at(1, height), theirs = block_at(0, height);
        cr_assert(ours.executed && theirs.executed);
        cr_expect_arr_eq(&ours.execution, &theirs.execution, sizeof ours.execution);
    }
    cr_expect_eq(bed.errors, 0);
}

/* `why` is part of the reason for refusing it, or NULL if it must be taken. */
static void expect_head(struct td_bytes head, const char *why)
{
    struct node_snapshot_check *check = node_snapshot_check_new(bed.genesis, bed.secp);
    const bool taken = node_snapshot_take(check, 0, head, NULL) == NODE_SNAPSHOT_OK;
    cr_expect_eq(taken, why == NULL);
    if (why != NULL)
        cr_expect_not_null(strstr(node_snapshot_why(check), why), "%s", node_snapshot_why(check));
    node_snapshot_check_free(check);
}

Test(shell_version_4, a_snapshot_with_a_false_execution_hash_is_refused)
{
    static uint8_t bytes[1u << 16];
    struct node_snapshot_file *file;
    begin(1, 4);
    const uint64_t height = snapshot_bed_make(&bed, 0, shell_bed_head(&bed, 0), path);
    cr_assert_eq(node_snapshot_file_open(&file, path, NODE_SNAPSHOT_READ), TD_OK);
    const struct td_bytes head = td_bytes_of(bytes, node_snapshot_file_bytes(file, 0));
    cr_assert(head.len <= sizeof bytes && node_snapshot_file_get(file, 0, bytes) == TD_OK);
    node_snapshot_file_close(file);
    expect_head(head, NULL);
    for (uint64_t back = 0; back < 2; back++) { /* the cursor's hash, and one of the window */
        const struct node_block b = block_at(0, height - back);
        size_t at = 0;
        while (memcmp(bytes + at, b.execution.hash.b, TD_HASH_BYTES) != 0)
            cr_assert_lt(++at + TD_HASH_BYTES, head.len);
        memcpy(bytes + at, b.hash.b, TD_HASH_BYTES);
        expect_head(head, back == 0 ? "cursor" : "hashes");
        memcpy(bytes + at, b.execution.hash.b, TD_HASH_BYTES);
    }
}
