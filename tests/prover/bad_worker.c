/* A worker that hands in whatever it is told to: takes the next job and leaves FILE as its proof.
 * Usage: bad_worker DATABASE NAME FILE.  Ends with 3 when no job is for it. */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "storage/jobs.h"

#define LEASE_MS 60000u
#define FAILURES_MAX 100u

static uint8_t bytes[64u << 20];

int main(int argc, char **argv)
{
    struct store_jobs *jobs;
    struct store_error error;
    struct store_job job;
    struct timespec t;
    FILE *f = argc == 4 ? fopen(argv[3], "rb") : NULL;
    if (f == NULL)
        return 64;
    size_t len = fread(bytes, 1, sizeof bytes, f);
    fclose(f);
    timespec_get(&t, TIME_UTC);
    uint64_t now_ms = (uint64_t)t.tv_sec * 1000u + (uint64_t)t.tv_nsec / 1000000u;
    enum td_error err = store_jobs_open(&jobs, argv[1], false, &error);
    if (err == TD_OK) {
        store_jobs_offer(jobs, UINT32_MAX << STORE_JOB_CAPABILITY_SHIFT);
        err = store_jobs_lease(jobs, argv[2], now_ms, LEASE_MS, FAILURES_MAX, &job, &error);
    }
    if (err == TD_OK) {
        err = store_jobs_finish(jobs, job.id, job.attempt, td_bytes_of(bytes, len), now_ms, &error);
        if (err == TD_OK)
            printf("job %" PRIu64 "\n", job.id);
    }
    store_jobs_close(jobs);
    return err == TD_OK ? 0 : err == TD_E_NOTFOUND ? 3 : 1;
}
