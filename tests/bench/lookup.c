/* What finding transactions by hash costs after a long history, with rows and with the lookup
 * index. Blocks have 5,000 receipts of transfers and a commit each, and no state or payload.  Times
 * are CPU times, and bytes are those of write calls.
 *
 *     bench_lookup [TRANSACTIONS [FOLDER]]     1,000,000, in a database made in FOLDER (".") */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "tests/bench/timing.h"
#include "tests/node/lookup_bed.h"

#define EACH 5000u
#define SEARCHES 500u

struct bench {
    char path[1100];
    struct store_chain *writer;
    struct store_chain_reader *reader;
    struct node_lookup *index; /* NULL: rows */
    uint64_t height;
    struct store_error error;
};

static void must(const struct bench *b, enum td_error err)
{
    if (err != TD_OK)
        (void)fprintf(stderr, "%s %s\n", td_error_text(err), b->error.text);
    TD_ASSERT(err == TD_OK);
}

static uint64_t written_bytes(void)
{
    char text[512] = "";
    FILE *f = fopen("/proc/self/io", "r");
    TD_ASSERT(f != NULL && fread(text, 1, sizeof text - 1u, f) > 0 && fclose(f) == 0);
    const char *line = strstr(text, "wchar:");
    TD_ASSERT(line != NULL);
    return strtoull(line + strlen("wchar:"), NULL, 10);
}

/* The last tenth of the history may have no merge, so the index's work counts only in all. */
static void store(struct bench *b, uint64_t blocks)
{
    const uint64_t tenth = blocks / 10u, began_bytes = written_bytes();
    uint64_t index_ns = 0, index_bytes = 0, writer_ns[10] = {0}, writer_bytes[10] = {0};
    while (b->height < blocks) {
        const uint64_t part = b->height++ / tenth, bytes = written_bytes();
        const uint64_t ns = bench_now_ns(BENCH_CPU);
        must(b, store_chain_begin(b->writer));
        lookup_bed_put(
            b->writer,
            &(struct lookup_block){.height = b->height, .count = EACH, .rows = b->index == NULL});
        must(b, store_chain_commit(b->writer, &b->error));
        const uint64_t stored_ns = bench_now_ns(BENCH_CPU), stored_bytes = written_bytes();
        TD_ASSERT(b->index == NULL || node_lookup_work(b->index));
        index_ns += bench_now_ns(BENCH_CPU) - stored_ns;
        index_bytes += written_bytes() - stored_bytes;
        writer_ns[part] += stored_ns - ns;
        writer_bytes[part] += stored_bytes - bytes;
    }
    const double all = (double)(blocks * EACH);
    for (size_t i = 0; i < 10u; i += 9u)
        bench_note("writer with checkpoints, %s tenth: %.2f µs and %.0f bytes a transaction",
                   i == 0 ? "first" : "last", 1e-2 * (double)writer_ns[i] / all,
                   10.0 * (double)writer_bytes[i] / all);
    if (b->index != NULL)
        bench_note("the index's thread: %.2f µs and %.0f bytes a transaction",
                   1e-3 * (double)index_ns / all, (double)index_bytes / all);
    bench_note("written in all: %.0f bytes a transaction",
               (double)(written_bytes() - began_bytes) / all);
}

/* A hit in the rows leaves reading the receipts to its caller, so it is added here. */
static double search_us(struct bench *b, bool stored)
{
    struct td_arena arena;
    must(b, td_mem_arena_new(&arena, STORE_CHAIN_BYTES_MAX));
    const uint64_t ns = bench_now_ns(BENCH_CPU);
    for (uint32_t i = 0; i < SEARCHES; i++) {
        const struct td_hash hash = lookup_bed_tx(1u + i * b->height / SEARCHES, stored ? i : ~i);
        struct node_lookup_hit hit;
        td_arena_reset(&arena);
        const enum td_error err = node_lookup_tx(b->index, &hit, b->reader, &arena, &hash);
        TD_ASSERT(err == (stored ? TD_OK : TD_E_NOTFOUND));
        if (stored && hit.receipts == NULL)
            must(b, node_lookup_receipts(&hit.receipts, &hit.receipt_count, b->reader, hit.height,
                                         &arena));
    }
    const double us = 1e-3 * (double)(bench_now_ns(BENCH_CPU) - ns) / SEARCHES;
    td_mem_arena_free(&arena);
    return us;
}

static void run(const char *folder, uint64_t blocks, bool rows)
{
    struct bench b = {.index = NULL};
    struct node_lookup_options lookup = {.database = b.path};
    struct node_lookup_status status = {.bytes = 0};
    const struct store_chain_options options = {.create = true};
    (void)snprintf(b.path, sizeof b.path, "%s/chain.db", folder);
    must(&b, store_chain_open(&b.writer, b.path, &options, &b.error));
    must(&b, store_chain_reader_open(&b.reader, b.path, &options.genesis, &b.error));
    if (!rows) {
        must(&b, node_lookup_mark_put(&lookup.mark, b.writer, 1, &b.error));
        must(&b, node_lookup_new(&b.index, &lookup));
    }
    bench_group(rows ? "rows" : "the lookup index");
    store(&b, blocks);
    bench_note("a search with its block's receipts: %.0f µs; a miss: %.0f µs", search_us(&b, true),
               search_us(&b, false));
    if (!rows) {
        node_lookup_status(b.index, &status);
        node_lookup_free(b.index);
        const uint64_t ns = bench_now_ns(BENCH_CPU);
        must(&b, node_lookup_new(&b.index, &lookup));
        bench_note("a start: %.0f ms", 1e-6 * (double)(bench_now_ns(BENCH_CPU) - ns));
        node_lookup_free(b.index);
    }
    store_chain_reader_close(b.reader);
    store_chain_close(b.writer);
    bench_note("on disk: %.0f bytes a transaction",
               (double)(store_chain_file_bytes(b.path) + status.bytes) / (double)(blocks * EACH));
    node_lookup_remove(b.path);
    must(&b, store_chain_remove(b.path, &b.error));
    (void)snprintf(b.path, sizeof b.path, "%s/chain.db.lock", folder);
    (void)unlink(b.path);
}

int main(int argc, char **argv)
{
    char folder[1024];
    const uint64_t blocks = (argc > 1 ? strtoull(argv[1], NULL, 10) : 1000000u) / EACH / 10u * 10u;
    (void)snprintf(folder, sizeof folder, "%s/bench-XXXXXX", argc > 2 ? argv[2] : ".");
    if (blocks == 0 || argc > 3 || mkdtemp(folder) == NULL) {
        (void)fprintf(stderr, "usage: %s [TRANSACTIONS, at least 50000 [FOLDER]]\n", argv[0]);
        return 64;
    }
    bench_head();
    bench_note("%" PRIu64 " transactions", blocks * EACH);
    run(folder, blocks, true);
    run(folder, blocks, false);
    bench_foot();
    return rmdir(folder) == 0 ? 0 : 1;
}
