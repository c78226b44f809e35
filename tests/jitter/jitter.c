/* A library to preload that makes a machine uneven: now and then a sync takes long, a thread wakes
 * late, an event loop stands still.  Load alone slows all threads alike and keeps their order; this
 * changes it, and shows code and tests that count on one.  docs/internals/testing.md, "Uneven
 * machines".
 *
 * JITTER_ODDS: one sync in so many is held up; wake-ups and turns of a loop, which are more, half
 * and a quarter as often.  JITTER_MS: the longest delay.  There is no seed: threads do not replay.
 */
#define _GNU_SOURCE 1 /* RTLD_NEXT, syscall */
#include <dlfcn.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SETTING_MAX 100000u /* as microseconds, it fits 32 bits */
#define OCTAVES 6u          /* short delays reorder as well as long ones, and cost less */

static uint32_t odds, longest_us;
static int (*real_cond_wait)(pthread_cond_t *, pthread_mutex_t *);
static pthread_once_t once = PTHREAD_ONCE_INIT;

static uint32_t setting(const char *name, uint32_t usual)
{
    const char *text = getenv(name);
    const unsigned long value = text == NULL ? 0 : strtoul(text, NULL, 10);
    return value == 0 ? usual : value < SETTING_MAX ? (uint32_t)value : SETTING_MAX;
}

static void set_up(void)
{
    void *symbol = dlsym(RTLD_NEXT, "pthread_cond_wait");
    memcpy(&real_cond_wait, &symbol, sizeof symbol);
    odds = setting("JITTER_ODDS", 20);
    longest_us = setting("JITTER_MS", 300) * 1000u;
}

static uint32_t draw_us(uint32_t rarity)
{
    uint32_t r[3];
    pthread_once(&once, set_up);
    if (getrandom(r, sizeof r, 0) != (ssize_t)sizeof r || r[0] % (odds * rarity) != 0)
        return 0;
    return (r[1] % longest_us) >> (r[2] % OCTAVES);
}

static void hold_up(uint32_t rarity)
{
    const uint32_t us = draw_us(rarity);
    if (us > 0)
        (void)usleep(us);
}

int fsync(int fd)
{
    hold_up(1);
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    hold_up(1);
    return (int)syscall(SYS_fdatasync, fd);
}

int epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
    hold_up(4);
    return epoll_pwait(fd, events, count, timeout_ms, NULL);
}

/* Late, and without the mutex meanwhile, as a thread is that has not been run yet. */
int pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
    const uint32_t us = draw_us(2);
    const int err = real_cond_wait(cond, mutex);
    if (err != 0 || us == 0)
        return err;
    pthread_mutex_unlock(mutex);
    (void)usleep(us);
    return pthread_mutex_lock(mutex);
}
