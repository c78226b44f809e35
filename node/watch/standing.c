#include "node/watch/standing.h"

#include <string.h>

#include "l1/calls/committee.h"
#include "l1/calls/tee.h"

#define WORD L1_ABI_WORD
#define COMMAND_PAGES 256u
/* So many of the newest blocks are read again, in case of a reorg. */
#define REORG_BLOCKS 64u
/* What getTimestamp says of an executed operation; of an unknown or cancelled one it says 0. */
#define OPERATION_DONE 1u

enum { SCHEDULED, DELAY_CHANGED };
static const char *const EVENTS[] = {
    [SCHEDULED] = "CallScheduled(bytes32,uint256,address,uint256,bytes,bytes32,uint256)",
    [DELAY_CHANGED] = "MinDelayChange(uint256,uint256)",
    NULL};

/* ---- the timelock */

static enum td_error read_ready_time(const struct node_l1_at *at, const struct td_addr *timelock,
                                     struct node_l1_pending *operation)
{
    uint8_t call[4 + WORD], word[WORD];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    l1_abi_function(&w, "getTimestamp(bytes32)");
    l1_abi_hash(&w, &operation->id);
    const enum td_error err = node_l1_ask(at, timelock, td_bytes_of(call, w.len), word, 1);
    if (err == TD_OK && !l1_abi_read(&operation->ready_time, td_bytes_of(word, WORD), 0))
        operation->ready_time = UINT64_MAX;
    return err;
}

static enum td_error note_operation(struct node_l1_standing_reader *r, const struct node_l1_at *at,
                                    const struct td_hash *id)
{
    struct node_l1_pending operation = {.id = *id};
    for (uint32_t i = 0; i < r->operation_count; i++)
        if (td_hash_eq(&r->operations[i].id, id))
            return TD_OK;
    const enum td_error err = read_ready_time(at, &r->past.contract, &operation);
    if (err != TD_OK || operation.ready_time <= OPERATION_DONE)
        return err;
    if (r->operation_count < NODE_L1_UPGRADES_MAX)
        r->operations[r->operation_count++] = operation;
    else
        r->overflowed = true;
    return TD_OK;
}

/* A page that fails halfway is read again next time. */
static enum td_error read_page(struct node_l1_standing_reader *r, const struct node_l1_at *at,
                               struct l1_scan *scan, bool backward)
{
    const uint64_t from = scan->from, end = scan->end;
    struct l1_logs events;
    struct l1_log log;
    uint64_t old_delay;
    enum td_error err = l1_scan_page(scan, backward, &events);
    while (err == TD_OK && l1_logs_next(&events, &log)) {
        const uint32_t event = l1_scan_event(scan, &log);
        if (event == SCHEDULED && log.topic_count == 3)
            err = note_operation(r, at, &log.topics[1]);
        else if (backward && event == DELAY_CHANGED && l1_abi_read(&old_delay, log.data, 0) &&
                 old_delay == 0)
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
        const enum td_error err = read_ready_time(at, &r->past.contract, &r->operations[i]);
        if (err != TD_OK)
            return err;
        if (r->operations[i].ready_time > OPERATION_DONE)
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
    struct td_addr timelock;
    enum td_error err = drop_ended(r, at);
    if (err == TD_OK && !r->begun) {
        if (node_l1_read_address(at, chain, "governor()", &timelock) != TD_OK)
            return false;
        l1_scan_init(&r->past, at->rpc, &timelock, EVENTS);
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
    uint8_t call[4 + 2 * WORD], owed[WORD], balance[WORD];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    l1_abi_function(&w, "balance(uint64,address)");
    l1_abi_number(&w, r->chain_id);
    l1_abi_number(&w, 0); /* ether */
    enum td_error err = node_l1_read(at, &r->bridge, "unbacked(uint64)", &r->chain_id, owed, 1);
    if (err == TD_OK)
        err = node_l1_ask(at, &r->bridge, td_bytes_of(call, w.len), balance, 1);
    if (err == TD_OK) {
        td_wei_decode(&out->backing_owed, owed);
        td_wei_decode(&out->bridge_balance, balance);
    }
    return err;
}

static enum td_error read_options(struct node_l1_standing_reader *r, struct node_l1_standing *out,
                                  const struct node_l1_at *at, const struct td_addr *chain)
{
    struct node_l1_committee c = {.count = 0};
    const enum td_error err = r->is_rollup ? TD_OK : node_l1_committee_read(at, chain, &c);
    if (err != TD_OK)
        return err;
    r->is_rollup = c.count == 0 && r->chain_id != 0;
    out->committee = c.number;
    out->committee_members = c.count;
    out->committee_quorum = c.count > 0 ? node_l1_committee_quorum(&c) : 0;
    return node_l1_tee_required(at, &r->council, chain, &r->tee_factor, &out->tee_required);
}

static enum td_error read_upgraded(struct node_l1_standing_reader *r, struct node_l1_standing *out,
                                   const struct node_l1_at *at, const struct td_addr *chain,
                                   const struct td_addr *council)
{
    struct node_l1_era_state era = {.number = 0};
    struct node_l1_round round = {.time = 0};
    uint64_t until = 0;
    enum td_error err = TD_OK;
    if (!td_addr_eq(council, &r->council) || r->chain_id == 0) { /* 0 until the chain starts */
        err = node_l1_read_address(at, chain, "bridge()", &r->bridge);
        if (err == TD_OK)
            err = node_l1_read_number(at, chain, "chainId()", NULL, &r->chain_id);
        if (err == TD_OK)
            r->council = *council;
    }
    if (err == TD_OK)
        err = node_l1_read_era_state(at, chain, &era);
    if (err == TD_OK)
        err = node_l1_read_round(at, chain, &round);
    if (err == TD_OK)
        err = node_l1_read_number(at, council, "frozenUntil()", NULL, &until);
    out->era = era.number;
    out->era_closed = era.closed != 0;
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
    struct node_l1_status status;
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
