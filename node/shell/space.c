/* A full disk: writer and signer wait and do the same again, the node goes on reading.  To the core
 * it is as if the process had been stopped for a time, which it survives anyway.
 * A disk that is too slow for the chain holds the core back in the same way.
 *
 * What can pile up meanwhile is what was under way: peers' messages no longer reach the core
 * (inbound.c), which by itself signs no more than its queue of own messages holds [P-13.1];
 * execution waits at NODE_CHANGES_MAX; payloads come only where they were asked for. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <string.h>
#include <time.h>

#include "node/shell/shell_internal.h"
#include "storage/files.h"

/* Looked at this often; a stop of the node waits no longer than that. */
#define LOOK_MS 200
/* This part of min_free_bytes must be free outside the database, for its log and all other files.
 */
#define RESERVE_PARTS 8u
/* The page log stops at twice that, so the commit of its list, which frees space, still has room.
 */
#define PAGES_RESERVE_PARTS 4u

bool shell_disk_full(const struct node_shell *s)
{
    return atomic_load_explicit(&s->disk_full, memory_order_relaxed) != 0;
}

bool shell_disk_behind(const struct node_shell *s)
{
    return s->write_bytes > NODE_WRITE_BYTES;
}

void shell_disk_queued(struct node_shell *s)
{
    if (!shell_disk_behind(s) || shell_mono(s) < s->behind_quiet_until_ns)
        return;
    s->behind_quiet_until_ns = shell_mono(s) + INT64_C(60) * 1000000000;
    const struct td_log_field fields[] = {TD_LOG_U64("waiting_bytes", s->write_bytes)};
    td_log_put(s->o.log,
               &(struct td_log_event){.level = TD_LOG_ERROR,
                                      .mod = "storage",
                                      .msg = "the disk does not take what the chain makes",
                                      .code = NODE_T_WRITE_BEHIND,
                                      .hint = "see whether it is broken or overloaded; "
                                              "the node goes on by itself",
                                      .fields = fields,
                                      .field_count = 1});
}

/* Returns whether one disk has room, which holds the database, its page log, or both. */
static bool has_room(const struct node_shell *s, uint64_t left, bool has_database, bool has_pages)
{
    const uint64_t wanted = s->o.min_free_bytes;
    if (left >= wanted)
        return true;
    const uint64_t usable = left + (has_database ? atomic_load(&s->reusable_bytes) : 0);
    /* Pruning must be able to write, and what it frees stays inside the database.  A checkpoint
     * must not stop the block that lists it, whose commit deletes what it has cleaned. */
    return left >= wanted / RESERVE_PARTS &&
           ((has_database && atomic_load(&s->pruning)) || usable >= wanted ||
            (has_pages && usable + store_chain_unlisted_bytes(s->o.database_path) >= wanted));
}

bool shell_disk_has_room(const struct node_shell *s)
{
    if (s->o.min_free_bytes == 0)
        return true;
    const struct store_space space = store_chain_space(s->o.database_path);
    return has_room(s, space.database_bytes, true, !space.apart) &&
           (!space.apart || has_room(s, space.pages_bytes, false, true));
}

static void tell(struct node_shell *s)
{
    const struct td_log_field fields[] = {TD_LOG_STR("database", s->o.database_path),
                                          TD_LOG_U64("min_free_bytes", s->o.min_free_bytes)};
    td_log_put(s->o.log, &(struct td_log_event){.level = TD_LOG_ERROR,
                                                .mod = "storage",
                                                .msg = "the disk is full: signing nothing, "
                                                       "serving reads",
                                                .code = NODE_T_DISK_FULL,
                                                .hint = "free space; the node goes on by itself",
                                                .fields = fields,
                                                .field_count = 2});
}

bool shell_disk_wait(struct node_shell *s, uint32_t who)
{
    const struct timespec look = {.tv_nsec = LOOK_MS * 1000000L};
    if (atomic_fetch_or(&s->disk_full, who) == 0)
        tell(s);
    do {
        if (atomic_load(&s->closing))
            return false;
        (void)nanosleep(&look, NULL);
    } while (!shell_disk_has_room(s));
    return true;
}

void shell_disk_written(struct node_shell *s, uint32_t who)
{
    if (shell_disk_full(s) && atomic_fetch_and(&s->disk_full, ~who) == who)
        TD_LOG(s->o.log, TD_LOG_INFO, "storage", "the disk has space again",
               TD_LOG_STR("database", s->o.database_path));
}

static bool pages_wait(void *s)
{
    return shell_disk_wait(s, SHELL_WAITS_PAGES);
}

static void pages_written(void *s)
{
    shell_disk_written(s, SHELL_WAITS_PAGES);
}

static uint64_t pages_spare(void *ctx)
{
    const struct node_shell *s = ctx;
    const uint64_t left = store_chain_space(s->o.database_path).pages_bytes;
    const uint64_t reserve = s->o.min_free_bytes / PAGES_RESERVE_PARTS;
    return left > reserve ? left - reserve : 0;
}

struct node_disk_waiter shell_disk_waiter(struct node_shell *s)
{
    return (struct node_disk_waiter){pages_wait, pages_written, pages_spare, s};
}
