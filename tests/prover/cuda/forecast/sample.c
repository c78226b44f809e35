#include "tests/prover/cuda/forecast/sample.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"

#define SAMPLES 4u /* of blocks that differ */
#define KNOWN_MAX 8192u
#define TEXT_BYTES 300u
#define GOLDEN_RATIO 0.6180339887 /* spreads them over the grid, in step with no period */
#define SECTOR_BYTES 32u
#define BANKS 32u
#define LOG_L1_SECTORS 8u /* a warp's share of the first cache */
#define LOG_SEEN_SECTORS 14u
/* Latencies */
#define SHARED_CYCLES 25u
#define L1_CYCLES 35u
#define L2_CYCLES 250u
#define MEMORY_CYCLES 500u

struct traffic {
    uint64_t requests, sectors, l2_sectors, shared_passes;
    uint64_t l1[1u << LOG_L1_SECTORS], seen[1u << LOG_SEEN_SECTORS];
};

/* Lists the distinct sectors or words that the lanes begin in, and returns their number. */
static uint32_t distinct(uint64_t out[SASS_LANES], const struct sass_request *r, uint32_t bytes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        uint32_t k = count;
        while (k > 0 && out[k - 1u] != r->addresses[i] / bytes)
            k--;
        if (k == 0)
            out[count++] = r->addresses[i] / bytes;
    }
    return count;
}

static uint32_t shared_passes(const struct sass_request *r)
{
    uint64_t words[SASS_LANES];
    uint32_t hits[BANKS] = {0}, most = 0;
    for (uint32_t i = distinct(words, r, 4); i-- > 0;) {
        for (uint32_t k = 0; 4 * k < r->bytes; k++)
            most += ++hits[(words[i] + k) % BANKS] > most;
    }
    return most;
}

/* Returns whether a cache of 2^log sectors had this one, which it has afterwards. */
static bool touch(uint64_t *cache, uint32_t log, uint64_t sector)
{
    uint64_t *slot = &cache[sector * UINT64_C(0x9E3779B97F4A7C15) >> (64 - log)];
    const bool had = *slot == sector;
    *slot = sector;
    return had;
}

static uint32_t observe(void *self, const struct sass_request *r)
{
    struct traffic *t = self;
    uint64_t sectors[SASS_LANES];
    uint32_t latency = L1_CYCLES;
    if (r->is_shared) {
        t->shared_passes += shared_passes(r);
        return SHARED_CYCLES;
    }
    const bool reads = r->access == SASS_READ || r->access == SASS_READ_NON_COHERENT;
    const uint32_t count = distinct(sectors, r, SECTOR_BYTES);
    t->requests++;
    t->sectors += count;
    /* What all lanes read, such as a program, other warps have brought into the cache. */
    for (uint32_t i = 0; i < count && !(reads && count == 1); i++) {
        if (touch(t->l1, LOG_L1_SECTORS, sectors[i]) && reads)
            continue;
        const uint32_t cycles =
            touch(t->seen, LOG_SEEN_SECTORS, sectors[i]) ? L2_CYCLES : MEMORY_CYCLES;
        latency = cycles > latency ? cycles : latency;
        t->l2_sectors++;
    }
    return latency;
}

/* A block is so many `times` what runs of it. */
static void describe(char out[TEXT_BYTES], struct sass_launch launch, struct gpu_grid grid,
                     uint64_t count, uint64_t times)
{
    static struct traffic t;
    const uint64_t blocks = (uint64_t)grid.x * grid.y;
    struct sass_counts sum = {.cycles = 0}, one;
    uint64_t all = 0;

    t.requests = t.sectors = t.l2_sectors = t.shared_passes = 0;
    launch.threads /= (uint32_t)times;
    launch.observe = observe;
    launch.self = &t;
    for (uint64_t k = 1; k <= count; k++) {
        const uint64_t block = (uint64_t)(GOLDEN_RATIO * (double)(k * blocks)) % blocks;
        memset(t.l1, 0, sizeof t.l1);
        memset(t.seen, 0, sizeof t.seen);
        const char *violation =
            sass_sample(&one, &launch, (uint32_t)(block % grid.x), (uint32_t)(block / grid.x));
        if (violation != NULL) {
            fprintf(stderr, "%s\n", violation);
            abort();
        }
        sum.cycles += one.cycles;
        for (uint32_t pipe = 0; pipe < SASS_PIPES; pipe++) {
            sum.instructions[pipe] += one.instructions[pipe];
            all += one.instructions[pipe];
        }
    }
    (void)snprintf(out, TEXT_BYTES,
                   " instructions=%" PRIu64 " adder=%" PRIu64 " multiplier=%" PRIu64
                   " wide=%" PRIu64 " cycles=%" PRIu64 " requests=%" PRIu64 " sectors=%" PRIu64
                   " l2_sectors=%" PRIu64 " shared_passes=%" PRIu64,
                   all * times / count, sum.instructions[SASS_ADDER] * times / count,
                   sum.instructions[SASS_MULTIPLIER] * times / count,
                   sum.instructions[SASS_WIDE_MULTIPLIER] * times / count, sum.cycles / count,
                   t.requests * times / count, t.sectors * times / count,
                   t.l2_sectors * times / count, t.shared_passes * times / count);
}

/* A table's program does the same whatever the cells are, and takes long. */
static const char *describe_program(struct sass_launch launch, struct gpu_grid grid)
{
    static struct known {
        const struct sass_kernel *kernel;
        uint32_t key[8]; /* enough to tell the tables apart */
        char text[TEXT_BYTES];
    } known[KNOWN_MAX];
    const struct gpu_table *table = (const void *)launch.arguments.ptr;
    const struct gpu_op *last = (const struct gpu_op *)(uintptr_t)table->ops + grid.y - 1;
    const struct known wanted = {.kernel = launch.kernel,
                                 .key = {table->log_rows, table->interactions, last->to, last->a,
                                         last->b, grid.x, grid.y, grid.shared_words}};
    struct known *k = known;
    while (k->kernel != NULL &&
           (k->kernel != wanted.kernel || memcmp(k->key, wanted.key, sizeof k->key) != 0))
        k++;
    TD_ASSERT(k + 1 < known + KNOWN_MAX);
    if (k->kernel == NULL) {
        *k = wanted;
        describe(k->text, launch, grid, grid.x * grid.y > 1 ? SAMPLES : 1, 1);
    }
    return k->text;
}

void sample_launch(FILE *out, struct sass_launch launch, const struct gpu_command *command)
{
    char text[TEXT_BYTES];
    const enum gpu_kernel kernel = command->kernel;
    /* Their warps are all alike. */
    const bool is_uniform = kernel == GPU_P2_LEAVES || kernel == GPU_P2_NODES || kernel == GPU_MIX;
    if (kernel == GPU_QUOTIENT || kernel == GPU_FRACTIONS || kernel == GPU_LOOKUPS) {
        fputs(describe_program(launch, command->grid), out);
        return;
    }
    describe(text, launch, command->grid, 1, is_uniform ? launch.threads / SASS_LANES : 1);
    fputs(text, out);
}
