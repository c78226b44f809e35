/* Whole nodes on protocol version 3.  [P-16, P-17.8, P-17.9] */
#include <criterion/criterion.h>
#include <sqlite3.h>

#include "chain/snapshot/file.h"
#include "chain/snapshot/load.h"
#include "node/shell/control.h"
#include "tests/chain/off_chain.h"
#include "tests/node/l1_registry.h"
#include "tests/node/snapshot_bed.h"

#define CAPACITY UINT64_C(200000000)
#define TARGET UINT64_C(1000000) /* half of 10 ms of it */

static struct shell_bed bed;
static struct l1_registry l1[4];

static void tear_down(void)
{
    shell_bed_free(&bed);
}

TestSuite(shell_version_3, .fini = tear_down);

static void declare(uint32_t i, uint64_t capacity)
{
    l1_registry_seal(&l1[i], &bed, (1u << bed.genesis->validator_count) - 1u);
    l1[i].proofs[l1[i].head].capacity = capacity;
}

static void begin(uint32_t validators, bool development, uint32_t listed)
{
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = validators,
                                                      .interval_ms = 10,
                                                      .batch_blocks = 4,
                                                      .version = 2,
                                                      .contract = {{0xc0}}});
    bed.genesis->development = development;
    for (uint32_t i = 0; i < validators; i++) {
        l1_registry_init(&l1[i], &bed);
        l1[i].listed = listed;
        declare(i, 0);
        bed.node[i].upgrade.version = 3;
        shell_bed_start(&bed, i);
    }
}

static struct exec_cursor cursor(void)
{
    struct node_chain *chain = bed.node[0].shell->chain;
    node_chain_lock(chain);
    const struct exec_cursor c = *node_chain_cursor(chain);
    node_chain_unlock(chain);
    return c;
}

static void pass_blocks(uint64_t count)
{
    const uint64_t head = shell_bed_head(&bed, 0);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) >= head + count);
}

static void await_raise(void)
{
    SHELL_BED_UNTIL(&bed, 120, cursor().upgrades == 2);
    pass_blocks(4);
}

static int pragma(const char *sql)
{
    sqlite3 *db;
    sqlite3_stmt *q;
    cr_assert_eq(sqlite3_open(bed.node[0].database, &db), SQLITE_OK);
    cr_assert_eq(sqlite3_prepare_v2(db, sql, -1, &q, NULL), SQLITE_OK);
    const int value = sqlite3_step(q) == SQLITE_ROW ? sqlite3_column_int(q, 0) : 0;
    sqlite3_finalize(q);
    sqlite3_close(db);
    return value;
}

Test(shell_version_3, the_database_is_release_0_2_s_until_the_raise)
{
    struct node_shell_error e;
    begin(2, false, 2);
    pass_blocks(40);
    cr_expect_eq(bed.node[0].shell->stats.upgrade, NODE_UPGRADE_L1_MISSING);
    cr_expect_eq(pragma("PRAGMA user_version"), 2);
    l1[0].listed = l1[1].listed = 3;
    await_raise();
    shell_bed_stop(&bed, 0);
    cr_expect_eq(pragma("PRAGMA user_version"), 3);
    shell_bed_start(&bed, 0);
    pass_blocks(4);
    shell_bed_stop(&bed, 0);
    (void)pragma("PRAGMA user_version = 7");
    cr_assert_not(shell_bed_try(&bed, 0, &e));
    cr_expect(e.exit_code == 78 && strstr(e.text, "newer program") != NULL, "%s", e.text);
}

Test(shell_version_3, the_target_follows_l1_and_not_a_leader)
{
    uint64_t room[512], entries = 0;
    begin(4, true, 3);
    await_raise();
    for (uint64_t times = 0; times <= 2; times++) {
        for (uint32_t i = 0; i < 4; i++)
            declare(i, (i == 3 ? 9 : times) * CAPACITY);
        const struct node_shell *liar = bed.node[3].shell;
        SHELL_BED_UNTIL(&bed, 120, liar->stats.origin == l1[3].head);
        const uint64_t led = liar->stats.proposals_made;
        SHELL_BED_UNTIL(&bed, 120, liar->stats.proposals_made > led);
        pass_blocks(8);
        cr_expect_eq(cursor().native_target,
                     times == 0 ? bed.genesis->native_target : times * TARGET);
    }
    for (uint64_t height = shell_bed_head(&bed, 0); height > 0; height--) {
        struct td_arena arena;
        struct node_block b;
        td_arena_init(&arena, room, sizeof room);
        cr_assert_eq(node_block_load(bed.genesis, bed.node[0].shell->reader, height, false, false,
                                     &arena, &b),
                     TD_OK);
        entries += b.header.tx_count;
    }
    cr_expect_eq(entries, 2);
}

/* Requests that a voter has made for a payload of four entries; 0: it has none. */
static uint32_t requests(void)
{
    for (uint32_t i = 0; i < 2; i++) {
        const struct shell_payload *p;
        for (uint32_t at = 0; (p = node_table_next(&bed.node[i].shell->payloads, &at)) != NULL;)
            if (p->count == 4 && p->bytes != NULL && p->tries > 0)
                return p->tries;
    }
    return 0;
}

/* Only the third request is for the whole payload, and with more peers it is not to the leader. */
Test(shell_version_3, a_leader_serves_the_entries_that_no_pool_has)
{
    struct td_hash hash;
    begin(2, true, 3);
    await_raise();
    declare(0, 1); /* over the bound, entries wait and then go together */
    declare(1, 1);
    for (uint64_t nonce = 0; nonce < 3; nonce++)
        cr_assert_eq(shell_bed_transfer(&bed, 0, 0, nonce, &hash), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 120, bed.node[0].shell->stats.origin == 2);
    pass_blocks(8);
    declare(0, CAPACITY);
    declare(1, CAPACITY);
    SHELL_BED_UNTIL(&bed, 60, requests() > 0);
    cr_expect_leq(requests(), 2);
}

/* A letter for each entry: inbox, control, malformed control or transaction. */
static bool is_valid(uint32_t version, const char *letters)
{
    uint8_t control[EXEC_CONTROL_TARGET_BYTES], payload[128];
    struct td_bytes entries[4];
    struct bft_header h = {.tx_count = (uint32_t)strlen(letters), .origin.deposit_count = 1};
    exec_control_put_target(control, TARGET);
    for (uint32_t i = 0; i < h.tx_count; i++)
        entries[i] = letters[i] == 'i' ? td_bytes_of("\x7e", 1)
                     : letters[i] == 't'
                         ? td_bytes_of("\x02", 1)
                         : td_bytes_of(control, sizeof control - (letters[i] == 'm'));
    bft_header_set_version(&h, version);
    h.payload_bytes = (uint32_t)node_payload_bytes(entries, h.tx_count);
    node_payload_encode(payload, entries, h.tx_count);
    return node_chain_payload_fits(bed.genesis, &h, td_bytes_of(payload, h.payload_bytes));
}

Test(shell_version_3, voters_refuse_a_malformed_or_misplaced_control_entry)
{
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = 1, .version = 2});
    cr_expect(is_valid(3, "iict") && is_valid(2, "tccm"));
    cr_expect_not(is_valid(3, "m") || is_valid(3, "cc") || is_valid(3, "tc") || is_valid(3, "cic"));
}

/* ---- off-chain storage */

/* Restarts node i as a rebuild leaves it that lacks the tree, or has it. */
static void set_lacking(uint32_t i, bool lacks)
{
    const struct store_chain_options options = {.genesis = bed.genesis->genesis_hash};
    struct store_chain *db;
    struct store_error error;
    shell_bed_stop(&bed, i);
    cr_assert_eq(store_chain_open(&db, bed.node[i].database, &options, &error), TD_OK);
    cr_assert_eq(store_chain_begin(db), TD_OK);
    store_chain_put_item(db, NODE_ITEM_OFF_REBUILD, td_bytes_of("", lacks));
    cr_assert_eq(store_chain_commit(db, &error), TD_OK);
    store_chain_close(db);
    bed.node[i].l1 = &l1[i].shell;
    shell_bed_start(&bed, i);
}

static void expect_offer_to_fail(uint32_t i)
{
    const struct node_shell *s = bed.node[i].shell;
    l1[i].volition = true;
    SHELL_BED_UNTIL(&bed, 120, s->off_chain_offer_ns != 0);
    const int64_t next_offer_ns = s->off_chain_offer_ns;
    pass_blocks(16);
    cr_expect_not(cursor().off_open);
    cr_expect_eq(s->off_chain_offer_ns, next_offer_ns, "its later rounds are not lost");
}

Test(shell_version_3, opening_takes_a_quorum_with_a_committee_and_the_tree)
{
    begin(4, true, 3);
    await_raise();
    expect_offer_to_fail(0);
    for (uint32_t i = 2; i < 4; i++) {
        set_lacking(i, true);
        l1[i].volition = true;
        pass_blocks(8);
    }
    expect_offer_to_fail(1);
    set_lacking(2, false);
    SHELL_BED_UNTIL(&bed, 120, cursor().off_open && node_shell_exit_code(bed.node[3].shell) == 78);
}

/* Calls the counter, and waits until node i has the new slot. */
static void count_to(uint64_t n, uint32_t i)
{
    const struct shell_bed_tx call = {.nonce = n, .gas_limit = 200000, .to = off_counter()};
    const struct exec_u256 slot = exec_u256_of(n);
    struct exec_u256 value;
    cr_assert_eq(shell_bed_send(&bed, 0, &call), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 120, cursor().off_tree.leaf_count == n + 2u);
    const uint64_t height = cursor().number;
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, i) >= height);
    struct node_chain *chain = bed.node[i].shell->chain;
    node_chain_lock(chain);
    cr_expect(node_chain_slot_at(chain, height, &call.to, &slot, &value) == TD_OK &&
              value.w[0] == n);
    node_chain_unlock(chain);
}

/* Whether the snapshot's head decodes once it has lost the off-chain tree. */
static bool may_lack_the_tree(const char *path, bool open)
{
    static uint8_t bytes[2][1u << 16], memory[1024];
    static struct node_snapshot_head head;
    struct node_snapshot_file *file;
    struct td_arena arena;
    td_arena_init(&arena, memory, sizeof memory);
    cr_assert_eq(node_snapshot_file_open(&file, path, NODE_SNAPSHOT_READ), TD_OK);
    const size_t len = node_snapshot_file_bytes(file, 0);
    cr_assert(len <= sizeof bytes[0] && node_snapshot_file_get(file, 0, bytes[0]) == TD_OK);
    node_snapshot_file_close(file);
    cr_assert_eq(node_snapshot_head_decode(&head, td_bytes_of(bytes[0], len), &arena), TD_OK);
    head.off_root_count = 0;
    head.cursor.off_open = open;
    node_snapshot_head_encode(bytes[1], &head);
    return node_snapshot_head_decode(&head, td_bytes_of(bytes[1], node_snapshot_head_bytes(&head)),
                                     &arena) == TD_OK;
}

Test(shell_version_3, a_snapshot_brings_the_off_chain_tree)
{
    const struct shell_bed_tx creation = {
        .gas_limit = 200000, .to = EXEC_OFF_FACTORY_ADDRESS, .data = off_counter_creation()};
    char path[128];
    struct store_error error;
    uint64_t height;
    begin(1, true, 3);
    l1[0].volition = true;
    SHELL_BED_UNTIL(&bed, 120, cursor().off_open);
    cr_assert_eq(shell_bed_send(&bed, 0, &creation), NODE_MEMPOOL_OK);
    count_to(1, 0);
    (void)snprintf(path, sizeof path, "%s/snapshot", bed.dir);
    (void)snapshot_bed_make(&bed, 0, cursor().number, path);
    cr_expect(may_lack_the_tree(path, false) && !may_lack_the_tree(path, true));
    cr_assert_eq(node_snapshot_load(path, bed.node[1].database, bed.genesis, bed.secp, NULL,
                                    &height, &error),
                 TD_OK, "%s", error.text);
    bed.node[1].follower = true;
    shell_bed_start(&bed, 1);
    cr_expect_geq(node_chain_executed(bed.node[1].shell->chain), height);
    count_to(2, 1);
}
