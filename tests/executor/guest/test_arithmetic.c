/* The guest has its own sums below 2^255 and its own count of zero bytes.  The node's, which have
 * tests of their own, are the reference. */
#include <criterion/criterion.h>

#include "base/core/rng.h"
#include "tests/executor/guest/job.h"

static struct job job;

static bool guest_agrees(void)
{
    const struct job_result want = job_natively(&job), got = job_in_the_guest(&job);
    return td_hash_eq(&got.digest, &want.digest);
}

Test(guest_arithmetic, sums_and_differences_around_2_to_the_255)
{
    static const uint64_t TOPS[] = {0,         1, UINT64_C(1) << 62, INT64_MAX, UINT64_C(1) << 63,
                                    UINT64_MAX};
    static const uint64_t ALL = UINT64_MAX;
    job.kind = JOB_SUMS;
    for (size_t i = 0; i < sizeof TOPS / sizeof TOPS[0]; i++) {
        job.numbers[job.count++] = (struct exec_u256){{0, 0, 0, TOPS[i]}};
        job.numbers[job.count++] = (struct exec_u256){{1, 0, 0, TOPS[i]}};
        job.numbers[job.count++] = (struct exec_u256){{ALL - 1u, ALL, ALL, TOPS[i]}};
        job.numbers[job.count++] = (struct exec_u256){{ALL, ALL, ALL, TOPS[i]}};
        job.numbers[job.count++] = (struct exec_u256){{UINT32_MAX, ALL << 32, 0x1234, TOPS[i]}};
    }
    cr_expect(guest_agrees());
}

Test(guest_arithmetic, zero_bytes_of_calldata_at_every_length_and_alignment)
{
    static const uint8_t EDGES[] = {0x00, 0x01, 0x7f, 0x80, 0xff, 0x00};
    struct td_rng rng;
    td_rng_init(&rng, 1);
    job.kind = JOB_ZEROS;
    for (size_t i = 0; i + 1u < sizeof EDGES; i++) {
        memset(job.bytes, EDGES[i], JOB_BYTES);
        cr_expect(guest_agrees(), "only 0x%02x", EDGES[i]);
        for (uint32_t at = 0; at < JOB_BYTES; at++)
            job.bytes[at] = EDGES[td_rng_below(&rng, sizeof EDGES)];
        cr_expect(guest_agrees(), "mixture %zu", i);
    }
}
