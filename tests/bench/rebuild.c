/* How fast `tandem rebuild` applies published data that it has at hand.
 *
 *     bench_rebuild FOLDER [SLOTS]
 *
 * A chain writes that many new slots, 1,200 a block, and then as many again at scattered places of
 * them.  The rebuild runs in a process of its own, with the default cache. */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "tests/bench/timing.h"
#include "tests/l1/rebuild_bed.h"

#define ENTRY_SLOTS 600u
#define BATCH_BLOCKS 60u
#define TARGET 20000.0 /* slots a second */

/* Returns the batches that the chain has afterwards. */
static uint64_t write_slots(struct rebuild_bed *b, const struct td_addr *writer, uint64_t slots,
                            uint64_t step)
{
    const uint64_t entries = slots / ENTRY_SLOTS;
    for (uint64_t i = 0; i < entries; i++) {
        const uint64_t args[5] = {ENTRY_SLOTS, i * ENTRY_SLOTS * step, step, slots,
                                  (UINT64_C(1) << 50) * step + i};
        rebuild_bed_write(b, writer, args);
        if (i % 2u == 1u)
            rebuild_bed_block(b, i / 2u % BATCH_BLOCKS == BATCH_BLOCKS - 1u);
    }
    rebuild_bed_block(b, true);
    return b->batch_count;
}

static void measure(struct rebuild_bed *b, const char *name, uint64_t batches)
{
    struct node_rebuild_options options = rebuild_bed_options(b);
    struct node_rebuild_result result;
    struct rusage usage;
    options.batches = batches;
    const uint64_t wall = bench_now_ns(BENCH_WALL), cpu = bench_now_ns(BENCH_PROCESS);
    if (node_rebuild(&options, &result) != TD_OK) {
        fprintf(stderr, "%s\n", result.why);
        exit(1);
    }
    const double slots = 1e9 * (double)result.at.slots;
    const double rate = slots / (double)(bench_now_ns(BENCH_WALL) - wall);
    TD_ASSERT(getrusage(RUSAGE_SELF, &usage) == 0);
    printf("%-14s %8lu slots, %7.0f a second (%.0f per second of CPU), at most %ld MiB%s\n", name,
           (unsigned long)result.at.slots, rate,
           slots / (double)(bench_now_ns(BENCH_PROCESS) - cpu), usage.ru_maxrss / 1024,
           rate < TARGET ? "  MISS" : "");
}

int main(int argc, char **argv)
{
    const uint64_t slots = argc > 2 ? strtoull(argv[2], NULL, 10) : 1000000u;
    if (argc < 2 || slots < ENTRY_SLOTS ||
        slots > (uint64_t)(REBUILD_BED_ENTRIES / 2u - 1u) * ENTRY_SLOTS)
        return 64;
    genesis_version = 2;
    struct rebuild_bed *b = rebuild_bed_new((uint32_t)slots + 1000u, argv[1]);
    const struct td_addr writer = rebuild_bed_writer(b);
    const uint64_t filled = write_slots(b, &writer, slots, 1);
    const uint64_t changed = write_slots(b, &writer, slots, 7919);
    node_ledger_free(&b->ledger);
    int status = 0;
    const pid_t child = fork();
    if (child == 0) {
        measure(b, "new slots", filled);
        measure(b, "changed slots", changed);
        exit(0);
    }
    TD_ASSERT(child > 0 && waitpid(child, &status, 0) == child);
    rebuild_bed_free(b);
    return status != 0;
}
