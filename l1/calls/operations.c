#define _POSIX_C_SOURCE 200809L /* fmemopen */
#include "l1/calls/operations.h"

#include <string.h>

#include "base/core/hex.h"
#include "l1/calls/operation.h"

/* So many of the newest blocks are read again, in case of a reorg. */
#define REORG_BLOCKS 64u

static const struct l1_abi_entry *const EVENTS[] = {&ABI_TIMELOCK_CALL_SCHEDULED_EVENT,
                                                    &ABI_TIMELOCK_ROLE_GRANTED_EVENT, NULL};

/* Events are seen more than once: recent blocks are read again. */
static enum td_error note_call(struct node_l1_pending *operation,
                               const struct abi_timelock_call_scheduled_event *e)
{
    char target[TD_ADDR_TEXT_BYTES];
    const size_t used = strlen(operation->calls);
    if (l1_abi_u64(e->index) != operation->call_count)
        return TD_OK;
    if (used + 2u < sizeof operation->calls) { /* the last byte stays the terminator */
        FILE *out = fmemopen(operation->calls + used, sizeof operation->calls - used - 1u, "w");
        if (out == NULL)
            return TD_E_NOMEM;
        td_addr_print(target, &e->target);
        fprintf(out, "%s ", target);
        (void)node_l1_operation_describe(out, &e->value, e->data);
        fputc('\n', out);
        (void)fclose(out); /* a line that did not fit lacks its end */
    }
    operation->call_count++;
    return TD_OK;
}

static void note_ended(struct node_l1_operations *r, const struct node_l1_pending *operation,
                       uint64_t block)
{
    if (r->ended_count == NODE_L1_UPGRADES_MAX) /* the one that is most likely final goes */
        memmove(r->ended, r->ended + 1, --r->ended_count * sizeof r->ended[0]);
    r->ended[r->ended_count++] = (struct node_l1_ended){*operation, block};
}

/* An old operation may have ended just before the first reading, in a block that a reorg drops.
 * An endpoint without the state of that time must not stop the search, so errors are ignored. */
static void note_if_just_ended(struct node_l1_operations *r, const struct node_l1_at *at,
                               struct abi_timelock_call_scheduled_event e)
{
    struct node_l1_at then = {.rpc = at->rpc};
    struct node_l1_scheduled was;
    if (at->head.number > r->begun_at + REORG_BLOCKS || r->begun_at < REORG_BLOCKS ||
        l1_rpc_block(at->rpc, r->begun_at - REORG_BLOCKS, &then.head) != TD_OK ||
        node_l1_unwrap_call(&then, &r->timelock, &e, &was) != TD_OK || was.due_s == 0 ||
        !td_wei_is_zero(&e.index))
        return;
    struct node_l1_pending operation = {.id = was.id};
    (void)note_call(&operation, &e);
    note_ended(r, &operation, at->head.number);
}

static enum td_error note_operation(struct node_l1_operations *r, const struct node_l1_at *at,
                                    struct abi_timelock_call_scheduled_event *e, bool is_old)
{
    struct node_l1_scheduled is;
    const struct abi_timelock_call_scheduled_event logged = *e;
    const enum td_error err = node_l1_unwrap_call(at, &r->timelock, e, &is);
    if (err == TD_OK && is.due_s == 0 && !is.checked && is_old)
        note_if_just_ended(r, at, logged);
    if (err != TD_OK || is.due_s == 0)
        return err;
    for (uint32_t i = 0; i < r->count; i++)
        if (td_hash_eq(&r->list[i].id, &e->id))
            return note_call(&r->list[i], e);
    if (r->count == NODE_L1_UPGRADES_MAX) {
        r->overflowed = true;
        return TD_OK;
    }
    r->list[r->count] = (struct node_l1_pending){.id = is.id, .ready_time = is.due_s};
    return note_call(&r->list[r->count++], e);
}

/* A new scheduler needs a role in the timelock.  It has other ids, so the search begins anew. */
static enum td_error follow_scheduler(struct node_l1_operations *r, const struct node_l1_at *at,
                                      const struct td_addr *chain)
{
    struct node_l1_timelock now;
    const enum td_error err = node_l1_timelock_read(at, chain, &now);
    if (err != TD_OK)
        return err;
    if (!td_addr_eq(&now.scheduler, &r->timelock.scheduler)) {
        r->count = r->ended_count = 0;
        r->begun = false;
    }
    r->timelock = now;
    r->role_granted = false;
    return TD_OK;
}

/* A page that fails halfway is read again next time. */
static enum td_error read_page(struct node_l1_operations *r, const struct node_l1_at *at,
                               struct l1_scan *scan, bool backward)
{
    const uint64_t from = scan->from, end = scan->end;
    struct l1_logs events;
    struct l1_log log;
    bool is_first = false;
    struct abi_timelock_call_scheduled_event scheduled;
    enum td_error err = l1_scan_page(scan, backward, &events);
    r->pruned = r->pruned || (backward && err != TD_OK && l1_rpc_cause(at->rpc) == L1_CAUSE_PRUNED);
    while (err == TD_OK && l1_logs_next(&events, &log)) {
        if (abi_timelock_call_scheduled_event(&scheduled, &log))
            err = note_operation(r, at, &scheduled, backward);
        else if (!backward && l1_abi_is_event(&ABI_TIMELOCK_ROLE_GRANTED_EVENT, &log))
            r->role_granted = true;
        is_first = is_first || node_l1_is_first_grant(&log);
        if (err == TD_OK && log.block < r->kept_from)
            r->kept_from = log.block;
    }
    l1_logs_free(&events);
    if (err != TD_OK) {
        scan->from = from;
        scan->end = end;
    } else if (is_first) {
        r->deployment_seen = true;
        r->past.from = r->past.end;
    }
    return err;
}

static bool is_listed(const struct node_l1_operations *r, const struct td_hash *id)
{
    for (uint32_t i = 0; i < r->count; i++)
        if (td_hash_eq(&r->list[i].id, id))
            return true;
    return false;
}

static enum td_error restore_ended(struct node_l1_operations *r, const struct node_l1_at *at)
{
    for (uint32_t i = r->ended_count; i-- > 0;) {
        struct node_l1_pending *operation = &r->ended[i].operation;
        const enum td_error err = node_l1_read_timestamp(at, &r->timelock.scheduler, &operation->id,
                                                         &operation->ready_time);
        if (err != TD_OK)
            return err;
        const bool is_back = operation->ready_time > NODE_L1_EXECUTED;
        if (is_back && !is_listed(r, &operation->id)) {
            if (r->count < NODE_L1_UPGRADES_MAX)
                r->list[r->count++] = *operation;
            else
                r->overflowed = true;
        }
        if (is_back || at->head.number > r->ended[i].block + REORG_BLOCKS)
            memmove(r->ended + i, r->ended + i + 1, (--r->ended_count - i) * sizeof r->ended[0]);
    }
    return TD_OK;
}

static enum td_error drop_ended(struct node_l1_operations *r, const struct node_l1_at *at)
{
    for (uint32_t i = r->count; i-- > 0;) {
        uint64_t time;
        const enum td_error err =
            node_l1_read_timestamp(at, &r->timelock.scheduler, &r->list[i].id, &time);
        if (err != TD_OK)
            return err;
        r->list[i].ready_time = time;
        if (time > NODE_L1_EXECUTED)
            continue;
        note_ended(r, &r->list[i], at->head.number);
        r->list[i] = r->list[--r->count];
        r->begun = r->begun && !r->overflowed; /* there is room for one that was left out */
    }
    return TD_OK;
}

static uint64_t reorg_floor(uint64_t end)
{
    return end > REORG_BLOCKS ? end - REORG_BLOCKS : 0;
}

bool node_l1_operations_update(struct node_l1_operations *r, const struct node_l1_at *at,
                               const struct td_addr *chain, uint32_t pages)
{
    const uint64_t end = at->head.number + 1u;
    r->is_current = false;
    enum td_error err = restore_ended(r, at);
    if (err == TD_OK)
        err = drop_ended(r, at);
    /* The end of an operation that was left out shows only in a new search. */
    if (r->overflowed && r->deployment_seen && at->head.number > r->begun_at + REORG_BLOCKS)
        r->begun = false;
    if (err == TD_OK && !r->begun) {
        if (follow_scheduler(r, at, chain) != TD_OK)
            return false;
        l1_scan_init(&r->past, at->rpc, &r->timelock.address, EVENTS);
        r->kept_from = r->recent = r->past.end = reorg_floor(end);
        r->begun_at = at->head.number;
        r->overflowed = r->pruned = r->deployment_seen = r->reaches_back = false;
        r->begun = true;
    }
    struct l1_scan recent = r->past;
    recent.from = r->recent;
    recent.end = end;
    for (uint32_t i = 0; i < pages && err == TD_OK && recent.from < recent.end; i++)
        err = read_page(r, at, &recent, false);
    r->past.range = recent.range;
    r->recent = recent.from < reorg_floor(end) ? recent.from : reorg_floor(end);
    if (r->role_granted && (follow_scheduler(r, at, chain) != TD_OK || !r->begun))
        return false;
    const bool has_recent = err == TD_OK && recent.from >= recent.end;
    for (uint32_t i = 0; i < pages && err == TD_OK && !r->pruned && r->past.from < r->past.end; i++)
        err = read_page(r, at, &r->past, true);
    /* Block 0 came before the deployment did, so events were left out without an error. */
    if (has_recent && r->past.from == r->past.end && !r->deployment_seen) {
        r->pruned = true;
        r->past.end = r->kept_from;
    }
    r->is_current = has_recent && !r->overflowed;
    return r->is_current && (r->pruned || r->deployment_seen);
}

bool node_l1_operations_reach(struct node_l1_operations *r, const struct node_l1_at *at,
                              const struct td_addr *chain, uint64_t seconds)
{
    struct l1_head first;
    struct l1_logs events;
    struct l1_log log;
    if (r->deployment_seen || r->reaches_back)
        return true;
    if (l1_rpc_block(at->rpc, r->past.end, &first) != TD_OK || first.time + seconds > at->head.time)
        return false;
    struct l1_scan scan = {
        .rpc = at->rpc, .contract = *chain, .range = r->past.range, .end = r->past.end + 1u};
    r->reaches_back = r->kept_from <= r->past.end;
    if (!r->reaches_back && l1_scan_page(&scan, true, &events) == TD_OK) {
        r->reaches_back = l1_logs_next(&events, &log);
        l1_logs_free(&events);
    }
    return r->reaches_back;
}
