#define _POSIX_C_SOURCE 200809L /* fmemopen */
#include "node/watch/standing.h"

#include <string.h>

#include "base/core/hex.h"
#include "l1/calls/committee.h"
#include "l1/calls/operation.h"
#include "l1/calls/tee.h"

#define COMMAND_PAGES 256u
/* So many of the newest blocks are read again, in case of a reorg. */
#define REORG_BLOCKS 64u

static const struct l1_abi_entry *const EVENTS[] = {&ABI_TIMELOCK_CALL_SCHEDULED_EVENT,
                                                    &ABI_TIMELOCK_MIN_DELAY_CHANGE_EVENT,
                                                    &ABI_TIMELOCK_ROLE_GRANTED_EVENT, NULL};

/* ---- the timelock */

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

static enum td_error note_operation(struct node_l1_standing_reader *r, const struct node_l1_at *at,
                                    struct abi_timelock_call_scheduled_event *e)
{
    struct node_l1_scheduled is;
    const enum td_error err = node_l1_unwrap_call(at, &r->timelock, e, &is);
    if (err != TD_OK || is.due_s == 0)
        return err;
    for (uint32_t i = 0; i < r->operation_count; i++)
        if (td_hash_eq(&r->operations[i].id, &e->id))
            return note_call(&r->operations[i], e);
    if (r->operation_count == NODE_L1_UPGRADES_MAX) {
        r->overflowed = true;
        return TD_OK;
    }
    r->operations[r->operation_count] =
        (struct node_l1_pending){.id = is.id, .ready_time = is.due_s};
    return note_call(&r->operations[r->operation_count++], e);
}

/* A new scheduler needs a role in the timelock.  It has other ids, so the search begins anew. */
static enum td_error follow_scheduler(struct node_l1_standing_reader *r,
                                      const struct node_l1_at *at, const struct td_addr *chain)
{
    struct node_l1_timelock now;
    const enum td_error err = node_l1_timelock_read(at, chain, &now);
    if (err != TD_OK)
        return err;
    if (!td_addr_eq(&now.scheduler, &r->timelock.scheduler)) {
        r->operation_count = 0;
        r->begun = false;
    }
    r->timelock = now;
    r->role_granted = false;
    return TD_OK;
}

/* A page that fails halfway is read again next time. */
static enum td_error read_page(struct node_l1_standing_reader *r, const struct node_l1_at *at,
                               struct l1_scan *scan, bool backward)
{
    const uint64_t from = scan->from, end = scan->end;
    struct l1_logs events;
    struct l1_log log;
    struct abi_timelock_call_scheduled_event scheduled;
    struct abi_timelock_min_delay_change_event change;
    enum td_error err = l1_scan_page(scan, backward, &events);
    while (err == TD_OK && l1_logs_next(&events, &log)) {
        if (abi_timelock_call_scheduled_event(&scheduled, &log))
            err = note_operation(r, at, &scheduled);
        else if (!backward && l1_abi_is_event(&ABI_TIMELOCK_ROLE_GRANTED_EVENT, &log))
            r->role_granted = true;
        else if (backward && abi_timelock_min_delay_change_event(&change, &log) &&
                 td_wei_is_zero(&change.old_duration))
            scan->from = scan->end; /* the constructor's event */
    }
    l1_logs_free(&events);
    if (err != TD_OK) {
        scan->from = from;
        scan->end = end;
    }
    return err;
}

static enum td_error drop_ended(struct node_l1_standing_reader *r, const struct node_l1_at *at)
{
    for (uint32_t i = r->operation_count; i-- > 0;) {
        uint64_t time;
        const enum td_error err =
            node_l1_read_timestamp(at, &r->timelock.scheduler, &r->operations[i].id, &time);
        if (err != TD_OK)
            return err;
        r->operations[i].ready_time = time;
        if (time > NODE_L1_EXECUTED)
            continue;
        r->operations[i] = r->operations[--r->operation_count];
        r->begun = r->begun && !r->overflowed; /* there is room for one that was left out */
    }
    return TD_OK;
}

static uint64_t reorg_floor(uint64_t end)
{
    return end > REORG_BLOCKS ? end - REORG_BLOCKS : 0;
}

/* True: every pending operation is in r->operations. */
static bool find_operations(struct node_l1_standing_reader *r, const struct node_l1_at *at,
                            const struct td_addr *chain, uint32_t pages)
{
    const uint64_t end = at->head.number + 1u;
    enum td_error err = drop_ended(r, at);
    if (err == TD_OK && !r->begun) {
        if (follow_scheduler(r, at, chain) != TD_OK)
            return false;
        l1_scan_init(&r->past, at->rpc, &r->timelock.address, EVENTS);
        r->recent = r->past.end = reorg_floor(end);
        r->overflowed = false;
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
    for (uint32_t i = 0; i < pages && err == TD_OK && r->past.from < r->past.end; i++)
        err = read_page(r, at, &r->past, true);
    if (err != TD_OK && l1_rpc_cause(at->rpc) == L1_CAUSE_PRUNED && recent.from == recent.end) {
        r->past.end = r->past.from; /* older events are gone for good */
        err = TD_OK;
    }
    return err == TD_OK && recent.from >= recent.end && r->past.from == r->past.end &&
           !r->overflowed;
}

/* ---- the chain */

static enum td_error read_backing(const struct node_l1_standing_reader *r,
                                  struct node_l1_standing *out, const struct node_l1_at *at)
{
    static const struct td_addr ETHER;
    const enum td_error err =
        node_l1_view(at, &r->bridge, abi_bridge_unbacked(r->chain_id, &out->backing_owed));
    return err == TD_OK ? node_l1_view(at, &r->bridge,
                                       abi_bridge_balance(r->chain_id, ETHER, &out->bridge_balance))
                        : err;
}

static enum td_error read_options(struct node_l1_standing_reader *r, struct node_l1_standing *out,
                                  const struct node_l1_at *at, const struct td_addr *chain)
{
    struct node_l1_committee c = {.count = 0};
    const enum td_error err = r->is_rollup ? node_l1_volition_read(at, chain, &c)
                                           : node_l1_any_committee_read(at, chain, &c);
    if (err != TD_OK)
        return err;
    r->is_rollup = (c.count == 0 || c.volition) && r->chain_id != 0;
    out->committee = c.volition ? 0 : c.number;
    out->volition_committee = c.volition ? c.number : 0;
    memcpy(out->members, c.members, sizeof out->members);
    out->committee_members = c.count;
    out->committee_quorum = c.count > 0 ? node_l1_committee_quorum(&c) : 0;
    return node_l1_tee_required(at, &r->council, chain, &(struct td_addr){{0}}, &out->tee_required);
}

static enum td_error read_upgraded(struct node_l1_standing_reader *r, struct node_l1_standing *out,
                                   const struct node_l1_at *at, const struct td_addr *chain,
                                   const struct td_addr *council)
{
    struct abi_era era = {.number = 0};
    struct abi_round round = {.time = 0};
    uint64_t until = 0;
    enum td_error err = TD_OK;
    if (!td_addr_eq(council, &r->council) || r->chain_id == 0) { /* 0 until the chain starts */
        err = node_l1_view(at, chain, abi_chain_bridge(&r->bridge));
        if (err == TD_OK)
            err = node_l1_view(at, chain, abi_chain_chain_id(&r->chain_id));
        if (err == TD_OK)
            r->council = *council;
    }
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_current_era(&era));
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_round(&round));
    if (err == TD_OK)
        err = node_l1_view(at, council, abi_council_frozen_until(&until));
    out->era = era.number;
    out->era_closed = era.closed;
    out->escape_open = round.time != 0;
    out->escape_time = round.time;
    out->escape_limit = round.limit;
    out->council_frozen_until = until > at->head.time ? until : 0;
    if (err == TD_OK)
        err = read_options(r, out, at, chain);
    return err == TD_OK ? read_backing(r, out, at) : err;
}

enum td_error node_l1_standing_update(struct node_l1_standing_reader *r,
                                      struct node_l1_standing *out, const struct node_l1_at *at,
                                      const struct td_addr *chain, uint32_t pages)
{
    struct abi_status status;
    struct td_addr council;
    *out = (struct node_l1_standing){.block = at->head.number, .time = at->head.time};
    enum td_error err = node_l1_read_status(at, chain, &status);
    if (err == TD_OK)
        err = node_l1_read_council(at, chain, &council);
    out->upgraded = err == TD_OK && !td_addr_is_zero(&council);
    if (out->upgraded)
        err = read_upgraded(r, out, at, chain, &council);
    if (err != TD_OK)
        return err;
    out->known = true;
    out->fault_frozen = status.frozen != 0;
    out->upgrades_complete = find_operations(r, at, chain, pages);
    out->upgrade_count = r->operation_count;
    memcpy(out->upgrades, r->operations, sizeof out->upgrades);
    return TD_OK;
}

enum td_error node_l1_standing_read(const struct node_l1_at *at, const struct td_addr *chain,
                                    struct node_l1_standing *out)
{
    struct node_l1_standing_reader reader = {.begun = false};
    return node_l1_standing_update(&reader, out, at, chain, COMMAND_PAGES);
}
