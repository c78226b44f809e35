#define _POSIX_C_SOURCE 200809L
#include "prover/cuda/turns.h"

#include <time.h>

#include "base/core/assert.h"

static bool has_room(const struct gpu_turns *turns, uint64_t bytes)
{
    const uint64_t leased = turns->leased[0] + turns->leased[1];
    return leased == 0 || ((turns->leased[0] == 0 || turns->leased[1] == 0) &&
                           leased + bytes <= turns->arena_bytes);
}

static bool may_go(const struct gpu_turns *turns, const struct gpu_lease *lease)
{
    if (turns->is_taken)
        return false;
    if (lease == NULL || lease->is_held)
        return true;
    return turns->resuming == 0 && has_room(turns, lease->bytes);
}

/* Silent behind a device that is stuck, so that the jobs' leases in the store end. */
static bool report(struct gpu_turns *turns, uint32_t *seen, enum prv_stage stage,
                   const struct prv_job *job)
{
    const uint32_t steps = turns->steps;
    if (steps == *seen || job == NULL || job->progress == NULL)
        return true;
    *seen = steps;
    pthread_mutex_unlock(&turns->lock);
    const bool goes_on = job->progress(job->self, stage, 0, 1);
    pthread_mutex_lock(&turns->lock);
    return goes_on;
}

bool gpu_turn_take(struct gpu_turns *turns, const struct gpu_lease *lease,
                   const struct prv_job *job)
{
    const bool resumes = lease != NULL && lease->is_held;
    uint32_t seen = turns->steps;
    bool goes_on = true;
    struct timespec until;

    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec++;
    pthread_mutex_lock(&turns->lock);
    turns->resuming += resumes;
    while (goes_on && !may_go(turns, lease)) {
        if (pthread_cond_timedwait(&turns->changed, &turns->lock, &until) == 0)
            continue;
        goes_on = report(turns, &seen, resumes ? PRV_STAGE_OPEN : PRV_STAGE_MAIN, job);
        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec++;
    }
    turns->resuming -= resumes;
    if (goes_on)
        turns->is_taken = true;
    else
        pthread_cond_broadcast(&turns->changed);
    pthread_mutex_unlock(&turns->lock);
    return goes_on;
}

void gpu_turn_end(struct gpu_turns *turns)
{
    pthread_mutex_lock(&turns->lock);
    TD_ASSERT(turns->is_taken);
    turns->is_taken = false;
    pthread_cond_broadcast(&turns->changed);
    pthread_mutex_unlock(&turns->lock);
}

bool gpu_lease_take(struct gpu_turns *turns, struct gpu_lease *lease, uint64_t arena_bytes)
{
    TD_ASSERT(!lease->is_held && lease->bytes > 0 && lease->bytes <= arena_bytes);
    pthread_mutex_lock(&turns->lock);
    turns->arena_bytes = arena_bytes / 256 * 256;
    lease->is_held = has_room(turns, lease->bytes);
    if (lease->is_held) {
        lease->end = turns->leased[0] != 0;
        lease->offset = lease->end == 0 ? 0 : turns->arena_bytes - lease->bytes;
        turns->leased[lease->end] = lease->bytes;
    }
    pthread_mutex_unlock(&turns->lock);
    return lease->is_held;
}

void gpu_lease_end(struct gpu_turns *turns, struct gpu_lease *lease)
{
    pthread_mutex_lock(&turns->lock);
    if (lease->is_held)
        turns->leased[lease->end] = 0;
    lease->is_held = false;
    pthread_cond_broadcast(&turns->changed);
    pthread_mutex_unlock(&turns->lock);
}
