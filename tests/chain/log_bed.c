#define _POSIX_C_SOURCE 200809L
#include "tests/chain/log_bed.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/core/rng.h"
#include "base/host/mem.h"
#include "base/host/poseidon2_vector.h"
#include "chain/state/build.h"
#include "executor/witness.h"
#include "tests/chain/to_log.h"

#define CACHE_BYTES 24576u
#define FILE_BYTES 4096u
#define PAID 12u /* accounts a block */

struct log_bed lb;
static struct td_arena arena;
static struct exec_tree_head heads[LOG_BED_BLOCKS + 1u];
static uint8_t balances[LOG_BED_BLOCKS + 1u][LOG_BED_ACCOUNTS];
static bool learning;

static struct td_addr address(uint32_t i)
{
    return (struct td_addr){{0x77, (uint8_t)i}};
}

static void open_stores(void)
{
    const struct store_chain_options options = {.create = true, .normal = lb.normal};
    cr_assert_eq(store_chain_open(&lb.writer, lb.path, &options, &lb.error), TD_OK, "%s",
                 lb.error.text);
    cr_assert_eq(store_chain_reader_open(&lb.reader, lb.path, &options.genesis, &lb.error), TD_OK);
}

static void build_sentinel(void)
{
    struct exec_tree_leaf sentinel;
    struct td_p2_digest scratch;
    exec_tree_sentinel(&sentinel);
    const struct node_leaf leaf = {.next = sentinel.next};
    heads[0].leaf_count = 1;
    node_leaves_root(&heads[0].root, &scratch, &leaf, 1, EXEC_TREE_DEPTH);
    open_stores();
    struct node_state_build *b = node_state_build_new(lb.writer, &lb.error);
    cr_assert(store_chain_begin(lb.writer) == TD_OK && node_state_build_add(b, &leaf, 1) == TD_OK &&
              node_state_build_end(b, 0, &heads[0]) == TD_OK &&
              store_chain_commit(lb.writer, &lb.error) == TD_OK);
    node_state_build_free(b);
}

void log_bed_init(uint64_t blocks)
{
    lb = (struct log_bed){.folder = "/tmp/td_log_XXXXXX", .normal = true};
    cr_assert(mkdtemp(lb.folder) != NULL && td_mem_arena_new(&arena, 64u << 20) == TD_OK);
    (void)snprintf(lb.path, sizeof lb.path, "%s/chain.db", lb.folder);
    build_sentinel();
    log_bed_close();
    learning = true;
    cr_assert_eq(log_bed_open(), TD_OK, "%s", lb.error.text);
    log_bed_run(blocks);
    learning = false;
    log_bed_close();
    cr_assert_eq(store_chain_remove(lb.path, &lb.error), TD_OK);
    open_stores();
    log_bed_close();
}

static void remove_entry(void *ctx, const struct store_files_entry *e)
{
    char path[STORE_FILES_PATH_BYTES + 256u];
    (void)snprintf(path, sizeof path, "%s/%s", ((const struct store_files *)ctx)->folder, e->name);
    (void)remove(path);
}

void log_bed_free(void)
{
    struct store_files files;
    log_bed_close();
    cr_assert(store_files_locate(&files, lb.path));
    store_files_each(&files, remove_entry, &files);
    (void)snprintf(files.folder, sizeof files.folder, "%s", lb.folder);
    store_files_each(&files, remove_entry, &files);
    cr_expect_eq(rmdir(lb.folder), 0);
    td_mem_arena_free(&arena);
}

void log_bed_convert(void)
{
    build_sentinel();
    cr_assert_eq(to_log(lb.writer, lb.reader, lb.path, &heads[0], &lb.error), TD_OK, "%s",
                 lb.error.text);
    log_bed_close();
}

enum td_error log_bed_open(void)
{
    const struct node_state_options options = {.cache_bytes = CACHE_BYTES, .disk = lb.disk};
    uint32_t indexed;
    open_stores();
    cr_assert_eq(node_state_item_read(lb.reader, &lb.height, &indexed), TD_OK);
    lb.committed = lb.height;
    const enum td_error err =
        node_state_open(&lb.state, &options, lb.reader, &heads[lb.height], &lb.error);
    if (err == TD_OK && !learning)
        lb.state->log->pages->file_bytes_min = FILE_BYTES;
    return err;
}

static void drop_waiting(void)
{
    for (uint32_t i = 0; i < LOG_BED_LAG; i++) {
        node_state_delta_free(lb.waiting[i]);
        lb.waiting[i] = NULL;
    }
}

void log_bed_close(void)
{
    drop_waiting();
    node_state_close(lb.state);
    store_chain_reader_close(lb.reader);
    store_chain_close(lb.writer);
    lb.state = NULL;
    lb.reader = NULL;
    lb.writer = NULL;
}

/* ---- blocks */

/* Every seventh block is empty, and most later ones leave some pages alone. */
static void pay(struct exec_state *s, uint64_t height)
{
    const struct exec_u256 wei = exec_u256_of(1);
    struct td_rng rng;
    cr_assert_leq(height, LOG_BED_BLOCKS);
    td_rng_init(&rng, height);
    memcpy(balances[height], balances[height - 1u], sizeof balances[0]);
    exec_state_tx_begin(s);
    for (uint32_t i = 0; i < (height % 7u == 0 ? 0 : height < 10u ? PAID : PAID / 3u); i++) {
        const uint32_t who = (uint32_t)td_rng_below(&rng, LOG_BED_ACCOUNTS);
        const struct td_addr addr = address(who);
        (void)exec_state_add_balance(s, &addr, &wei);
        balances[height][who]++;
    }
    exec_state_tx_end(s);
}

enum td_error log_bed_execute(void)
{
    static const struct exec_tree_hasher hasher = {.permute = td_p2_permute_many};
    const struct exec_reader reader = node_state_reader(lb.state);
    const struct exec_tree_store tree = node_state_tree(lb.state);
    const struct exec_witness_source source = {
        .tree = &tree, .hasher = &hasher, .self = lb.state, .code_digest = node_state_code_digest};
    struct node_state_delta **delta = &lb.waiting[lb.height - lb.committed];
    struct exec_witness_built built;
    td_arena_reset(&arena);
    enum td_error err = node_state_begin(lb.state);
    if (err == TD_OK && lb.sequential)
        node_checkpoint_wait(lb.state);
    struct exec_state *s =
        exec_state_init(td_arena_get(&arena, exec_state_footprint(), 64), &arena, &reader);
    if (err == TD_OK) {
        pay(s, lb.height + 1u);
        err = exec_state_error(s);
    }
    if (err == TD_OK)
        err =
            exec_witness_build(&built, s, &heads[lb.height], &source, td_bytes_of(NULL, 0), &arena);
    if (err == TD_OK)
        err = node_state_stage(lb.state, delta, lb.height + 1u, &built.update, s);
    if (err == TD_OK) {
        node_state_apply(lb.state, *delta);
        lb.height++;
        if (learning)
            heads[lb.height] = built.update.now;
        cr_assert(td_p2_digest_eq(&built.update.now.root, &heads[lb.height].root));
    }
    node_state_end(lb.state);
    return err;
}

enum td_error log_bed_commit(void)
{
    enum td_error err = store_chain_begin(lb.writer);
    for (uint64_t i = 0; i < lb.height - lb.committed && err == TD_OK; i++)
        node_state_delta_put(lb.waiting[i], lb.writer);
    if (err != TD_OK || (err = store_chain_commit(lb.writer, &lb.error)) != TD_OK)
        return err;
    drop_waiting();
    lb.committed = lb.height;
    return TD_OK;
}

void log_bed_run(uint64_t height)
{
    while (lb.height < height) {
        cr_assert_eq(log_bed_execute(), TD_OK, "%s", node_state_why(lb.state));
        if (lb.height % 5u > 1u || lb.height == height)
            cr_assert_eq(log_bed_commit(), TD_OK, "%s", lb.error.text);
    }
}

/* ---- reading */

enum td_error log_bed_read_accounts(void)
{
    for (uint32_t i = 0; i < LOG_BED_ACCOUNTS; i++) {
        const struct td_addr addr = address(i);
        struct exec_account account;
        const enum td_error err = node_state_account(lb.state, &account, NULL, &addr);
        if (err != TD_OK)
            return err;
        if (account.balance.w[0] != balances[lb.height][i])
            cr_assert_fail("account %u is wrong", i);
    }
    return TD_OK;
}

enum td_error log_bed_read_view(struct node_state_view *v, uint64_t height)
{
    struct node_leaf leaves[LOG_BED_ACCOUNTS + 1u];
    struct td_p2_digest root, scratch[LOG_BED_ACCOUNTS + 1u];
    const enum td_error err = node_state_view_leaves(v, leaves, 0, heads[height].leaf_count);
    if (err != TD_OK)
        return err;
    node_leaves_root(&root, scratch, leaves, heads[height].leaf_count, EXEC_TREE_DEPTH);
    return td_p2_digest_eq(&root, &heads[height].root) ? TD_OK : TD_E_RANGE;
}

enum td_error log_bed_read_new_view(void)
{
    struct store_chain_reader *r;
    struct node_state_view *v;
    struct store_error error;
    uint64_t height;
    cr_assert_eq(store_chain_reader_another(&r, lb.reader, &error), TD_OK);
    enum td_error err = node_state_view_open(&v, r, &error);
    if (err == TD_OK && (err = node_state_view_height(v, &height)) == TD_OK)
        err = log_bed_read_view(v, height);
    node_state_view_close(v);
    store_chain_reader_close(r);
    return err;
}
