/* Pippenger's method with signed digits.  A task has one window of one slice of the points.  It
 * sorts them into buckets, cuts the buckets into runs, and adds up runs of equal length side by
 * side (g1_lanes.c). */
#include "prover/bls/msm.h"

#include <string.h>

#include "prover/bls/kernels_internal.h"

#define RUN_MAX 64u /* twice the mean of a bucket; so equal scalars still give many runs */
#define WINDOW_BITS_MAX 16u
#define CONVERSION_RUN 4096u

struct msm {
    bool (*add_runs)(const struct g1_group *group); /* NULL: no vector unit */
    const blst_p1_affine *points;
    const blst_fr *elements;
    struct fr_integer *scalars;
    size_t count, slices, scratch_bytes;
    uint32_t bits;    /* of a window */
    blst_p1 *results; /* by window, then by slice */
};

/* Bucket b has the points whose digit is b or -b. */
struct buckets {
    uint32_t count;
    uint32_t *ends; /* [count + 2], in entries */
    uint32_t *entries;
    struct g1_run *runs;
    blst_p1_affine *sums; /* of runs, in the order of their buckets */
    uint32_t run_count, sum_count;
};

static void convert(void *ctx, size_t index)
{
    const struct msm *m = ctx;
    for (size_t i = index * CONVERSION_RUN; i < (index + 1) * CONVERSION_RUN && i < m->count; i++)
        blst_uint64_from_fr(m->scalars[i].w, &m->elements[i]);
}

/* Booth's recoding, which is blst's too: the top bit is negative, and the next window adds it. */
static int32_t digit_of(const struct fr_integer *scalar, uint32_t first, uint32_t bits)
{
    const uint32_t window = first == 0 ? fr_integer_bits(scalar, 0, bits) << 1
                                       : fr_integer_bits(scalar, first - 1, bits + 1);
    return (int32_t)((window + 1) / 2) - (int32_t)(window & 1u << bits);
}

static void sort_points(struct buckets *b, const int32_t *digits, size_t count)
{
    memset(b->ends, 0, ((size_t)b->count + 2) * sizeof *b->ends);
    for (size_t i = 0; i < count; i++)
        b->ends[__builtin_abs(digits[i]) + 1]++;
    for (size_t i = 1; i <= b->count; i++)
        b->ends[i] += b->ends[i - 1];
    for (uint32_t i = 0; i < count; i++)
        b->entries[b->ends[__builtin_abs(digits[i])]++] = i | ((uint32_t)digits[i] & G1_NEGATED);
}

static void cut_runs(struct buckets *b)
{
    uint32_t next[RUN_MAX + 1] = {0}; /* by length: their number, then the place of the next */
    for (size_t i = 1; i <= b->count; i++) {
        next[RUN_MAX] += (b->ends[i] - b->ends[i - 1]) / RUN_MAX;
        next[(b->ends[i] - b->ends[i - 1]) % RUN_MAX]++;
    }
    for (size_t length = RUN_MAX; length > 0; length--) {
        const uint32_t padded = (next[length] + BLS_LANES_MAX - 1) / BLS_LANES_MAX * BLS_LANES_MAX;
        next[length] = b->run_count;
        b->run_count += padded;
    }
    for (size_t i = 1; i <= b->count; i++) {
        for (uint32_t first = b->ends[i - 1]; first < b->ends[i]; first += RUN_MAX) {
            const uint32_t length = b->ends[i] - first < RUN_MAX ? b->ends[i] - first : RUN_MAX;
            b->runs[next[length]++] = (struct g1_run){first, length, b->sum_count++};
        }
    }
    /* Spare lanes repeat a run. */
    for (size_t length = RUN_MAX; length > 0; length--) {
        for (uint32_t at = next[length]; at % BLS_LANES_MAX != 0; at++)
            b->runs[at] = b->runs[at - 1];
    }
}

static void weigh_buckets(blst_p1 *out, const struct buckets *b)
{
    const blst_p1_affine *sum = b->sums + b->sum_count;
    blst_p1 running = {0};
    *out = running;
    for (size_t i = b->count; i > 0; i--) {
        for (uint32_t first = b->ends[i - 1]; first < b->ends[i]; first += RUN_MAX)
            blst_p1_add_or_double_affine(&running, &running, --sum);
        blst_p1_add_or_double(out, out, &running);
    }
}

static size_t runs_max(size_t points, uint32_t bits)
{
    return ((size_t)1 << (bits - 1)) + points / RUN_MAX + (size_t)RUN_MAX * BLS_LANES_MAX;
}

static bool window_in_lanes(blst_p1 *out, const struct msm *m, size_t first, size_t count,
                            uint32_t bit, void *scratch)
{
    struct buckets b = {.count = 1u << (m->bits - 1)};
    struct td_arena room;
    td_arena_init(&room, scratch, m->scratch_bytes);
    void *state = td_arena_get(&room, G1_GROUP_BYTES, 64);
    b.sums = td_arena_get(&room, runs_max(count, m->bits) * sizeof *b.sums, 8);
    b.runs = td_arena_get(&room, runs_max(count, m->bits) * sizeof *b.runs, 4);
    b.ends = td_arena_get(&room, ((size_t)b.count + 2) * sizeof *b.ends, 4);
    b.entries = td_arena_get(&room, count * sizeof *b.entries, 4);
    int32_t *digits = td_arena_get(&room, count * sizeof *digits, 4);
    TD_ASSERT(state && b.sums && b.runs && b.ends && b.entries && digits);

    for (size_t i = 0; i < count; i++)
        digits[i] = digit_of(&m->scalars[first + i], bit, m->bits);
    sort_points(&b, digits, count);
    cut_runs(&b);
    for (size_t done = 0; done < b.run_count; done += G1_GROUP_RUNS) {
        const size_t runs = b.run_count - done < G1_GROUP_RUNS ? b.run_count - done : G1_GROUP_RUNS;
        if (!m->add_runs(&(struct g1_group){m->points + first, b.entries, b.runs + done, runs,
                                            b.sums, state}))
            return false;
    }
    weigh_buckets(out, &b);
    return true;
}

static size_t blst_bucket_bytes(uint32_t bits)
{
    return blst_p1s_mult_pippenger_scratch_sizeof(0) << (bits - 1);
}

static void window(void *ctx, size_t index, void *scratch)
{
    const struct msm *m = ctx;
    const size_t slice = index % m->slices, first = m->count * slice / m->slices;
    const size_t count = m->count * (slice + 1) / m->slices - first;
    const uint32_t bit = (uint32_t)(index / m->slices) * m->bits;
    if (m->add_runs != NULL && window_in_lanes(&m->results[index], m, first, count, bit, scratch))
        return;
    /* blst's additions have no exceptions. */
    const blst_p1_affine *points[] = {m->points + first, NULL};
    const uint8_t *scalars[] = {(const uint8_t *)(m->scalars + first), NULL};
    memset(scratch, 0, blst_bucket_bytes(m->bits));
    blst_p1s_tile_pippenger(&m->results[index], points, count, scalars, FR_BITS, scratch, bit,
                            m->bits);
}

bool g1_msm(blst_p1 *out, const blst_p1_affine *points, const blst_fr *scalars, size_t count,
            const struct bls_work *work)
{
    const struct td_arena_mark mark = td_arena_mark(work->arena);
    struct msm m = {.points = points, .elements = scalars, .count = count, .slices = 1, .bits = 4};
    TD_ASSERT(count >= 2 && count < G1_NEGATED && prv_path_usable(work->path));
#if defined(__x86_64__)
    if (work->path != PRV_PLAIN)
        m.add_runs = work->path == PRV_AVX2 ? g1_add_runs_avx2 : g1_add_runs_avx512;
#endif
    /* Two tasks for each thread, or more. */
    while (m.slices * 8 < bls_work_threads(work) && count / m.slices > CONVERSION_RUN)
        m.slices *= 2;
    const size_t slice_max = count / m.slices + 1;
    while (m.bits < WINDOW_BITS_MAX && slice_max >> m.bits >= RUN_MAX / 2)
        m.bits++;
    const size_t tasks = (FR_BITS / m.bits + 1) * m.slices;
    m.scratch_bytes = G1_GROUP_BYTES + 2 * sizeof(uint32_t) * slice_max +
                      runs_max(slice_max, m.bits) *
                          (sizeof(blst_p1_affine) + sizeof(struct g1_run) + sizeof(uint32_t));
    if (m.scratch_bytes < blst_bucket_bytes(m.bits))
        m.scratch_bytes = blst_bucket_bytes(m.bits);
    m.scalars = td_arena_get(work->arena, count * sizeof *m.scalars, 64);
    m.results = TD_ARENA_NEW(work->arena, blst_p1, tasks);
    bool done = m.scalars != NULL && m.results != NULL;
    if (done) {
        td_pool_run(work->pool, convert, &m, count / CONVERSION_RUN + 1);
        done = bls_work_run(work, window, &m, tasks, m.scratch_bytes);
    }
    *out = (blst_p1){0};
    for (size_t i = tasks; done && i-- > 0;) {
        blst_p1_add_or_double(out, out, &m.results[i]);
        for (uint32_t k = 0; k < m.bits && i % m.slices == 0 && i > 0; k++)
            blst_p1_double(out, out);
    }
    td_arena_rewind(work->arena, mark);
    return done;
}
