/* How long a new node takes to the head of a chain with a large state: one validator writes slots
 * until there are as many leaves as asked for, blocks go on every second, and a follower with an
 * empty database joins, on the same machine and in the same process.
 *
 *     bench_snapshot [LEAVES]     a million, unless told otherwise */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "base/core/assert.h"
#include "node/shell/snapshot.h"
#include "tests/node/shell_bed.h"

#define BATCH 16u
/* A follower fetches a state that is twice this ahead of it. */
#define EVERY 32u

static struct shell_bed bed;

static double seconds_since(uint64_t ns)
{
    return (double)(shell_bed_now_ns() - ns) / 1e9;
}

/* Of the whole process: on a busy machine it says more than the clock on the wall. */
static double cpu_seconds(void)
{
    struct rusage use;
    getrusage(RUSAGE_SELF, &use);
    return (double)(use.ru_utime.tv_sec + use.ru_stime.tv_sec) +
           (double)(use.ru_utime.tv_usec + use.ru_stime.tv_usec) / 1e6;
}

static uint32_t leaves_of(uint32_t i)
{
    struct node_chain *c = node_shell_chain(bed.node[i].shell);
    node_chain_lock(c);
    uint32_t n = node_chain_cursor(c)->leaf_count;
    node_chain_unlock(c);
    return n;
}

static double megabytes(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 ? (double)st.st_size / 1e6 : 0;
}

/* Blocks are made as fast as they can be until the state is there. */
static void grow(uint32_t leaves)
{
    uint64_t nonce = 0, began = shell_bed_now_ns(), told = began;
    while (leaves_of(0) < leaves) {
        struct node_shell_status st;
        node_shell_status(bed.node[0].shell, &st);
        uint32_t left = leaves - leaves_of(0);
        if (nonce == st.txs_executed) {
            enum node_mempool_verdict v = shell_bed_write(
                &bed, 0, 2, nonce++, left < SHELL_BED_SLOTS_MAX ? left : SHELL_BED_SLOTS_MAX);
            TD_ASSERT(v == NODE_MEMPOOL_OK);
        }
        shell_bed_turn(&bed, 5);
        if (seconds_since(told) > 5) {
            told = shell_bed_now_ns();
            fprintf(stderr, "%u of %u leaves, %.0f s\n", leaves_of(0), leaves,
                    seconds_since(began));
        }
    }
    printf("| state | %u leaves at height %" PRIu64 " |\n", leaves_of(0), shell_bed_head(&bed, 0));
}

/* The first snapshot that holds them all, and is far enough ahead of nothing to be fetched. */
static uint64_t wait_for_snapshot(void)
{
    uint64_t height = (shell_bed_head(&bed, 0) / EVERY + 1u) * EVERY;
    if (height < 2u * EVERY)
        height = 2u * EVERY;
    for (;; shell_bed_turn(&bed, 20))
        for (uint64_t h = height; h <= shell_bed_head(&bed, 0); h++) {
            char path[PATH_MAX];
            shell_snapshot_path(bed.node[0].shell, path, "", h);
            if (megabytes(path) > 0) {
                printf("| its snapshot | height %" PRIu64 ", %.0f MB |\n", h, megabytes(path));
                return h;
            }
        }
}

int main(int argc, char **argv)
{
    uint32_t leaves = argc > 1 ? (uint32_t)strtoul(argv[1], NULL, 10) : 1000000u;
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){
                  .validators = 1, .interval_ms = 200, .batch_blocks = BATCH, .writer = true});
    bed.snapshot_blocks = EVERY;
    bed.cache_bytes = NODE_STATE_CACHE_BYTES;
    shell_bed_start(&bed, 0);
    puts("| | |\n| --- | --- |");
    grow(leaves);
    wait_for_snapshot();
    uint64_t began = shell_bed_now_ns();
    double cpu = cpu_seconds();
    shell_bed_start(&bed, 1);
    while (node_shell_exit_code(bed.node[1].shell) != NODE_SHELL_AGAIN)
        shell_bed_turn(&bed, 5);
    printf("| fetched and loaded | %.1f s, %.1f of a core |\n", seconds_since(began),
           cpu_seconds() - cpu);
    shell_bed_stop(&bed, 1);
    shell_bed_start(&bed, 1);
    printf("| opened | %.1f s, %.1f of a core |\n", seconds_since(began), cpu_seconds() - cpu);
    while (shell_bed_head(&bed, 1) < shell_bed_head(&bed, 0))
        shell_bed_turn(&bed, 5);
    printf("| at the head | **%.1f s**, %.1f of a core, height %" PRIu64 " |\n",
           seconds_since(began), cpu_seconds() - cpu, shell_bed_head(&bed, 1));
    TD_ASSERT(leaves_of(1) >= leaves);
    struct rusage use;
    getrusage(RUSAGE_SELF, &use);
    printf("| memory of both | %.1f GB |\n", (double)use.ru_maxrss / 1e6);
    shell_bed_free(&bed);
    return 0;
}
