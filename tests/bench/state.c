/* What the state on disk costs: reads, tree, witness and a synced commit for each block, without
 * signatures and EVM.  Times are those of a core, in all threads and in execution alone, and of the
 * clock.
 *
 *     bench_state [--log] [--warm | --cold] FILE [ACCOUNTS]     a million, unless told otherwise
 *
 * A FILE that is not there is built in bulk first, as from a snapshot; it stays for the next run.
 * --log converts it to the page log, or builds it as one (aged_log.h).  --warm and --cold measure
 * only transfers between two random accounts, in a page log once cleaning has begun.  Before each
 * block, and outside the figures, the first locks the files into memory, and the second drops them
 * from the system's cache.  scale.py also compiles this file against release 0.3.
 *
 *     bench_state --enlarge FILE LEAVES
 *
 * adds leaves to the database of a stopped test node, as if its last block had (large_state.py).
 */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "base/host/mem.h"
#include "base/host/poseidon2_vector.h"
#include "chain/blocks/record.h"
#include "chain/state/build.h"
#include "chain/state/state.h"
#include "executor/tree/chunk.h"
#include "executor/witness.h"
#include "storage/files.h"
#include "tests/bench/file_cache.h"
#include "tests/chain/aged_log.h"
#include "tests/chain/to_log.h"

#define TRANSFERS 5000u /* a block */
#define INSERTS 30000u
#define HOT_ACCOUNTS 10000u
#define ITEM_HEAD 0u
#define FILLING_BLOCKS 14u /* fill the cache */
#define RANDOM_BLOCKS 34u  /* in rows, the pages of nodes are written in waves of about so many */

struct stored {
    struct exec_tree_head head;
    uint64_t height, accounts;
};

static const struct exec_tree_hasher HASHER = {td_p2_permute_many};
static struct td_hash genesis;
static struct store_chain *writer;
static struct node_state *state;
static struct store_error why;
static struct td_arena arena;
static struct stored now;
static struct td_p2_digest *keys;
static struct node_key_list order;
static uint32_t *next; /* next[i] is the leaf after leaf i, or 0 */
/* With --enlarge, the node's own leaves, of which every `stride`th in the new tree is one. */
static struct node_leaf *own;
static uint32_t own_count, stride;
static struct usage {
    double cpu, wall, written; /* µs, µs, bytes */
    long peak_kib;
} began;
static double executing_cpu;

static void must(enum td_error err)
{
    if (err != TD_OK) {
        fprintf(stderr, "bench_state: %s; %s\n", td_error_text(err), why.text);
        _exit(1);
    }
}

static double thread_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return 1e6 * (double)t.tv_sec + (double)t.tv_nsec / 1e3;
}

static struct usage usage(void)
{
    const struct td_clock clock = td_clock_system();
    struct rusage use;
    getrusage(RUSAGE_SELF, &use);
    return (struct usage){1e6 * (double)(use.ru_utime.tv_sec + use.ru_stime.tv_sec) +
                              (double)(use.ru_utime.tv_usec + use.ru_stime.tv_usec),
                          (double)td_clock_mono_ns(&clock) / 1e3, 512.0 * (double)use.ru_oublock,
                          use.ru_maxrss};
}

/* Prints the time since the last call, for each of `count`; what NULL: nothing. */
static void lap(const char *what, double count, const char *unit)
{
    const struct usage u = usage();
    if (what != NULL)
        printf("| %s | %.1f %s | %.1f %s | %.1f %s | %ld MiB | %.0f |\n", what,
               (u.cpu - began.cpu) / count, unit, executing_cpu / count, unit,
               (u.wall - began.wall) / count, unit, u.peak_kib >> 10,
               (u.written - began.written) / count);
    fflush(stdout);
    began = u;
    executing_cpu = 0;
}

static struct td_addr address(uint64_t number)
{
    struct td_addr addr = {{0x77}};
    memcpy(addr.b + 4, &number, sizeof number);
    return addr;
}

static void open_writer(const char *path, bool bulk)
{
    const struct store_chain_options options = {
        .genesis = genesis, .create = bulk, .normal = bulk, .background = !bulk};
    must(store_chain_open(&writer, path, &options, &why));
}

static void commit(void)
{
    store_chain_put_item(writer, ITEM_HEAD, td_bytes_of(&now, sizeof now));
    must(store_chain_commit(writer, &why));
}

/* ---- building */

/* The prefixes spare nearly all reads of whole keys, which would miss the processor's cache. */
static int by_key(const void *a, const void *b)
{
    const struct node_key_entry *x = a, *y = b;
    if (node_key_entry_prefix(x) != node_key_entry_prefix(y))
        return node_key_entry_prefix(x) < node_key_entry_prefix(y) ? -1 : 1;
    return exec_key_cmp(&keys[x->index], &keys[y->index]);
}

static const struct node_leaf *own_leaf(uint32_t i)
{
    return own != NULL && i % stride == 0 && i / stride < own_count ? &own[i / stride] : NULL;
}

/* Leaf i > 0 is account i.  A node gets three slots for each account, as in `make long-life`. */
static struct exec_diff_record record_of(uint32_t i)
{
    if (own_leaf(i) != NULL)
        return own_leaf(i)->record;
    if (own != NULL && i % 4u != 3u)
        return (struct exec_diff_record){.value = {{1}}};
    return (struct exec_diff_record){.is_account = i > 0,
                                     .account = {.balance = {{own != NULL ? 1u : UINT64_MAX / 2u}},
                                                 .code_hash = EXEC_EMPTY_CODE_HASH},
                                     .code_digest = EXEC_EMPTY_CODE_DIGEST};
}

static uint32_t fill_chunk(struct node_leaf *out, uint32_t first)
{
    const uint32_t left = now.head.leaf_count - first;
    const uint32_t count = left < EXEC_CHUNK_LEAVES ? left : EXEC_CHUNK_LEAVES;
    struct exec_tree_leaf sentinel;
    exec_tree_sentinel(&sentinel);
    for (uint32_t i = first; i < first + count; i++)
        *out++ = (struct node_leaf){.key = keys[i],
                                    .next = next[i] == 0 ? sentinel.next : keys[next[i]],
                                    .record = record_of(i)};
    return count;
}

static void link_keys(uint32_t accounts)
{
    static struct exec_item items[EXEC_CHUNK_LEAVES];
    const uint32_t count = now.head.leaf_count = accounts + 1u;
    now.accounts = accounts;
    next = calloc(count, sizeof *next);
    keys = calloc(count, sizeof *keys);
    TD_ASSERT(next != NULL && keys != NULL && node_key_list_reserve(&order, count));
    for (uint32_t first = 1, n; first < count; first += n) {
        for (n = 0; n < EXEC_CHUNK_LEAVES && first + n < count; n++)
            items[n] = (struct exec_item){.kind = EXEC_ITEM_ACCOUNT, .addr = address(first + n)};
        exec_items_key(keys + first, items, n, &HASHER);
    }
    for (uint32_t i = 0; i < own_count; i++)
        keys[(size_t)i * stride] = own[i].key;
    for (; order.count < count; order.count++)
        order.at[order.count] = node_key_entry_of(&keys[order.count], order.count);
    qsort(order.at, count, sizeof *order.at, by_key);
    for (uint32_t i = 1; i < count; i++)
        next[order.at[i - 1u].index] = order.at[i].index;
}

/* Leaves the last transaction open. */
static void build(const char *path, uint32_t accounts)
{
    static struct node_leaf leaves[EXEC_CHUNK_LEAVES];
    static struct td_p2_digest scratch[EXEC_CHUNK_LEAVES], roots[1u << 20];
    size_t chunks = 0;
    link_keys(accounts);
    open_writer(path, true);
    struct node_state_build *b = node_state_build_new(writer, &why);
    lap(NULL, 0, NULL);
    must(b == NULL ? TD_E_NOMEM : store_chain_begin(writer));
    for (uint32_t first = 0, count; first < now.head.leaf_count; first += count) {
        count = fill_chunk(leaves, first);
        node_leaves_root(&roots[chunks++], scratch, leaves, count, EXEC_CHUNK_LEVEL);
        must(node_state_build_add(b, leaves, count));
    }
    TD_ASSERT(exec_chunks_join(&now.head.root, roots, (uint32_t)chunks, &HASHER));
    must(node_state_build_end(b, now.height, &now.head));
    lap("a leaf, checked and built in bulk (memory: of this generator)", accounts, "µs");
}

/* Leaves the last transaction open. */
static void build_log(const char *path, uint32_t accounts)
{
    link_keys(accounts);
    open_writer(path, true);
    must(store_chain_begin(writer));
    must(aged_log_write(writer, &now.head.root, path, &order, fill_chunk, &why));
}

/* The caller has emptied the table of keys, since the node's leaves move. */
static void enlarge(const char *path, uint32_t leaves)
{
    struct store_chain_reader *reader;
    struct node_chain_point at;
    struct store_chain_block last;
    struct node_record record;
    struct td_bytes row, receipts;
    uint8_t cursor[NODE_CURSOR_BYTES_MAX], executed[NODE_RECORD_BYTES_MAX];
    must(store_chain_identity(path, &genesis, &why));
    must(store_chain_reader_open(&reader, path, &genesis, &why));
    must(store_chain_item(reader, NODE_ITEM_CURSOR, &arena, &row));
    must(node_cursor_decode(&at.cursor, &at.batch, row));
    now.height = at.cursor.number;
    must(store_chain_block(reader, now.height, &arena, &last));
    must(node_record_decode(&record, last.record));
    must(store_chain_receipts(reader, now.height, &arena, &receipts));
    own_count = at.cursor.leaf_count;
    own = TD_ARENA_NEW(&arena, struct node_leaf, own_count);
    must(leaves < own_count ? TD_E_RANGE : node_pages_read(own, reader, 0, own_count));
    store_chain_reader_close(reader);
    stride = leaves / own_count < 2u ? 1u : leaves / own_count & ~1u; /* even: in place of slots */

    build(path, leaves - 1u);
    at.cursor.tree_root = now.head.root;
    at.cursor.leaf_count = leaves;
    exec_cursor_commit(&at.batch.post_state, &at.cursor);
    record.core.result.state_commitment = at.batch.post_state;
    node_cursor_encode(cursor, &at.cursor, &at.batch);
    node_record_encode(executed, &record);
    store_chain_drop_redo(writer, now.height);
    store_chain_put_item(writer, NODE_ITEM_CURSOR, td_bytes_of(cursor, row.len));
    store_chain_put_executed(writer, now.height, td_bytes_of(executed, node_record_bytes(&record)),
                             receipts);
    must(store_chain_commit(writer, &why));
    store_chain_close(writer);
}

/* ---- blocks */

static struct store_chain_reader *read_head(const char *path)
{
    struct store_chain_reader *reader;
    struct td_bytes row;
    must(store_chain_reader_open(&reader, path, &genesis, &why));
    must(store_chain_item(reader, ITEM_HEAD, &arena, &row));
    memcpy(&now, row.ptr, sizeof now);
    return reader;
}

static void convert(const char *path)
{
    struct store_files files;
    open_writer(path, true);
    struct store_chain_reader *reader = read_head(path);
    lap(NULL, 0, NULL);
    if (store_chain_files(reader, &files) == TD_E_NOTFOUND) {
        must(to_log(writer, reader, path, &now.head, &why));
        lap("a leaf, converted", now.head.leaf_count, "µs");
    }
    store_chain_reader_close(reader);
    store_chain_close(writer);
}

static void open_state(const char *path, const char *what)
{
    const struct node_state_options options = {.cache_bytes = NODE_STATE_CACHE_BYTES};
    node_state_close(state);
    lap(NULL, 0, NULL);
    struct store_chain_reader *reader = read_head(path);
    must(node_state_open(&state, &options, reader, &now.head, &why));
    store_chain_reader_close(reader);
    lap(what, 1e3, "ms");
}

static uint64_t any_of(uint64_t accounts)
{
    static uint64_t x = 1;
    x = (x + now.height) * UINT64_C(6364136223846793005) + 1u;
    return 1u + (x >> 24) % (accounts < now.accounts ? accounts : now.accounts);
}

/* Transfers from the first `senders` accounts to the first `among`; among 0: new accounts. */
static void block(uint64_t senders, uint64_t among)
{
    static struct td_addr touched[INSERTS];
    const struct exec_reader reader = node_state_reader(state);
    const struct exec_tree_store tree = node_state_tree(state);
    const struct exec_witness_source source = {
        .tree = &tree, .hasher = &HASHER, .self = state, .code_digest = node_state_code_digest};
    const struct exec_u256 wei = exec_u256_of(1);
    struct exec_witness_built built;
    struct node_state_delta *delta;
    executing_cpu -= thread_us();
    td_arena_reset(&arena);
    must(node_state_begin(state));
    struct exec_state *s =
        exec_state_init(td_arena_get(&arena, exec_state_footprint(), 64), &arena, &reader);
    exec_state_tx_begin(s);
    const uint32_t count = among == 0 ? INSERTS : 2u * TRANSFERS;
    for (uint32_t i = 0; i < count; i++) {
        touched[i] = address(among == 0 ? ++now.accounts : any_of(i % 2u == 0 ? senders : among));
        if (among != 0) /* new leaves are a contract's, which nobody can foresee */
            node_state_expect(state, &touched[i]);
    }
    for (uint32_t i = 0; i < count; i++)
        (void)exec_state_add_balance(s, &touched[i], &wei);
    exec_state_tx_end(s);
    must(exec_witness_build(&built, s, &now.head, &source, td_bytes_of(NULL, 0), &arena));
    must(node_state_stage(state, &delta, ++now.height, &built.update, s));
    node_state_apply(state, delta);
    node_state_end(state);
    executing_cpu += thread_us();
    now.head = built.update.now;
    must(store_chain_begin(writer));
    node_state_delta_put(delta, writer);
    commit();
    node_state_delta_free(delta);
}

static void measure(const char *what, uint64_t among, uint32_t warming, uint32_t blocks)
{
    for (uint32_t i = 0; i < warming + blocks; i++) {
        if (i == warming)
            lap(NULL, 0, NULL);
        block(HOT_ACCOUNTS, among);
    }
    lap(what, (double)blocks * (among == 0 ? INSERTS : TRANSFERS), "µs");
}

/* Whether it is a page log that has all the files that it ever had. */
static bool awaits_cleaning(struct store_chain_reader *reader)
{
    struct store_list list;
    const bool whole = store_chain_list(reader, &list) == TD_OK &&
                       list.files[list.count - 1u].number == list.count;
    free(list.files);
    return whole;
}

/* Waits for the thread that fills a page log's map of keys after the first block. */
static void await_keys(void)
{
#ifndef EARLIER_RELEASE
    struct node_state_stats stats;
    for (node_state_stats(state, &stats); stats.reading_keys; node_state_stats(state, &stats))
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
#endif
}

static void measure_random(const char *path, bool warm)
{
    struct store_chain_reader *reader = read_head(path);
    if (warm)
        file_cache_set(path, true);
    for (uint32_t i = 0; i < FILLING_BLOCKS || awaits_cleaning(reader); i++)
        block(UINT64_MAX, UINT64_MAX);
    store_chain_reader_close(reader);
    await_keys();
    lap(NULL, 0, NULL);
    for (uint32_t i = 0; i < RANDOM_BLOCKS; i++) {
        began.cpu -= thread_us();
        began.wall -= usage().wall;
        file_cache_set(path, warm);
        began.cpu += thread_us();
        began.wall += usage().wall;
        block(UINT64_MAX, UINT64_MAX);
    }
    lap(warm ? "a transfer between any accounts, warm (memory: with the files)"
             : "a transfer between any accounts, cold",
        RANDOM_BLOCKS * TRANSFERS, "µs");
}

static void measure_all(void)
{
    measure("a transfer among 10,000 accounts", HOT_ACCOUNTS, 5, 10);
    measure("a transfer to any account, the first 60,000", UINT64_MAX, 0, 12);
    measure("the same after 300,000", UINT64_MAX, 48, 12);
    measure("a new leaf", 0, 1, 4);
}

/* In a process of its own, whose memory does not count. */
static bool prepare(const char *path, uint32_t accounts, bool log)
{
    int status = 0;
    if (fork() == 0) {
        if (access(path, F_OK) != 0) {
            (log ? build_log : build)(path, accounts);
            commit();
            store_chain_close(writer);
        }
        if (log)
            convert(path);
        _exit(0);
    }
    return wait(&status) > 0 && status == 0;
}

static bool take_flag(char ***argv, const char *flag)
{
    const bool found = (*argv)[1] != NULL && strcmp((*argv)[1], flag) == 0;
    *argv += found ? 1 : 0;
    return found;
}

int main(int argc, char **argv)
{
    const bool enlarges = argc == 4 && take_flag(&argv, "--enlarge");
    const bool log = take_flag(&argv, "--log"), warm = take_flag(&argv, "--warm");
    const bool cold = !warm && take_flag(&argv, "--cold");
    const char *path = argv[1];
    if (path == NULL || path[0] == '-') {
        fputs("usage: bench_state [--log] [--warm | --cold] FILE [ACCOUNTS]\n", stderr);
        return 2;
    }
    const uint32_t count = argv[2] != NULL ? (uint32_t)strtoul(argv[2], NULL, 10) : 1000000u;
    puts("| | core | executing | clock | peak memory | bytes written |\n"
         "| --- | --: | --: | --: | --: | --: |");
    fflush(stdout);
    must(td_mem_arena_new(&arena, (size_t)4 << 30));
    if (enlarges) {
        enlarge(path, count);
        return 0;
    }
    if (!prepare(path, count, log))
        return 1;
    open_writer(path, false);
    open_state(path, "opening");
    if (warm || cold)
        measure_random(path, warm);
    else
        measure_all();
    open_state(path, "opening again");
    node_state_close(state);
    store_chain_close(writer);
    return 0;
}
