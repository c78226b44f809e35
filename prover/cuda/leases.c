#define _POSIX_C_SOURCE 200809L
#include "prover/cuda/leases.h"

#include <time.h>

#include "base/core/assert.h"

/* Returns the link that leads to `lease`, or else the list's last. */
static struct gpu_lease **link_to(struct gpu_lease **list, const struct gpu_lease *lease)
{
    while (*list != nullptr && *list != lease)
        list = &(*list)->next;
    return list;
}

static void unlink_from(struct gpu_lease **list, const struct gpu_lease *lease)
{
    struct gpu_lease **link = link_to(list, lease);
    if (*link != nullptr)
        *link = lease->next;
}

/* Gives the first in line the first gap that is wide enough. */
static bool grant(struct gpu_leases *leases, struct gpu_lease *lease)
{
    const uint64_t all = leases->arena_bytes / 256 * 256;
    const uint64_t bytes = lease->bytes < all ? lease->bytes : all;
    struct gpu_lease **link = &leases->held;
    uint64_t offset = 0;
    uint32_t taken = 0, lane = 0;

    if (leases->waiting != lease)
        return false;
    for (const struct gpu_lease *other = leases->held; other != nullptr; other = other->next) {
        if (other->bytes == GPU_WHOLE_DEVICE || lease->bytes == GPU_WHOLE_DEVICE)
            return false;
        taken |= 1u << other->lane;
    }
    while (taken >> lane & 1)
        lane++;
    for (; *link != nullptr && (*link)->offset - offset < bytes; link = &(*link)->next)
        offset = (*link)->offset + (*link)->bytes;
    if (lane == GPU_LANES || all - offset < bytes)
        return false;
    leases->waiting = lease->next;
    *lease = (struct gpu_lease){lease->bytes == GPU_WHOLE_DEVICE ? GPU_WHOLE_DEVICE : bytes, offset,
                                lane, *link};
    *link = lease;
    return true;
}

/* Silent behind a device that is stuck, so that the jobs' leases in the store end. */
static bool report(struct gpu_leases *leases, uint32_t *seen, const struct prv_job *job)
{
    const uint32_t steps = leases->steps;
    if (steps == *seen || job == nullptr || job->progress == nullptr)
        return true;
    *seen = steps;
    pthread_mutex_unlock(&leases->lock);
    const bool goes_on = job->progress(job->self, PRV_STAGE_MAIN, 0, 1);
    pthread_mutex_lock(&leases->lock);
    return goes_on;
}

static struct timespec in_a_second(void)
{
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec++;
    return until;
}

/* Called with the lock, which it releases. */
static bool await_grant(struct gpu_leases *leases, struct gpu_lease *lease,
                        const struct prv_job *job)
{
    struct timespec until = in_a_second();
    uint32_t seen = leases->steps;
    bool goes_on = true;

    struct gpu_lease **place = &leases->waiting;
    while (*place != nullptr &&
           (lease->bytes != GPU_WHOLE_DEVICE || (*place)->bytes == GPU_WHOLE_DEVICE))
        place = &(*place)->next;
    lease->next = *place;
    *place = lease;
    while (goes_on && !grant(leases, lease)) {
        if (pthread_cond_timedwait(&leases->changed, &leases->lock, &until) == 0)
            continue;
        goes_on = report(leases, &seen, job);
        until = in_a_second();
    }
    if (!goes_on)
        unlink_from(&leases->waiting, lease);
    pthread_cond_broadcast(&leases->changed); /* another is first in line now */
    pthread_mutex_unlock(&leases->lock);
    return goes_on;
}

bool gpu_lease_take(struct gpu_leases *leases, struct gpu_lease *lease, const struct prv_job *job)
{
    pthread_mutex_lock(&leases->lock);
    return await_grant(leases, lease, job);
}

void gpu_lease_take_all(struct gpu_leases *leases, struct gpu_lease *lease)
{
    pthread_mutex_lock(&leases->lock);
    unlink_from(&leases->held, lease);
    pthread_cond_broadcast(&leases->changed);
    lease->bytes = GPU_WHOLE_DEVICE;
    (void)await_grant(leases, lease, nullptr);
}

void gpu_lease_shrink(struct gpu_leases *leases, struct gpu_lease *lease, uint64_t bytes)
{
    pthread_mutex_lock(&leases->lock);
    TD_ASSERT(bytes <= lease->bytes && bytes % 256 == 0);
    lease->bytes = bytes;
    pthread_cond_broadcast(&leases->changed);
    pthread_mutex_unlock(&leases->lock);
}

void gpu_lease_end(struct gpu_leases *leases, struct gpu_lease *lease)
{
    pthread_mutex_lock(&leases->lock);
    unlink_from(&leases->held, lease);
    pthread_cond_broadcast(&leases->changed);
    pthread_mutex_unlock(&leases->lock);
}
