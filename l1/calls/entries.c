#include "l1/calls/entries.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "executor/inbox.h"
#include "l1/calls/eras.h"
#include "settlement/client/scan.h"

#define KIND_MAX 4u /* executor/inbox.h */

/* ---- entries */

bool node_l1_entry_of(struct td_bytes *out, uint64_t index, const struct l1_log *log)
{
    struct abi_chain_requested_event e;
    if (!abi_chain_requested_event(&e, log) || e.kind > KIND_MAX ||
        e.data.len > EXEC_INBOX_DATA_BYTES_MAX)
        return false;
    uint8_t value[TD_WEI_BYTES];
    struct td_writer w;
    const size_t size = EXEC_INBOX_HEADER_BYTES + e.data.len;
    uint8_t *bytes = malloc(size);
    if (bytes == NULL)
        return false;
    td_writer_init(&w, bytes, size);
    td_put_u8(&w, EXEC_TX_DEPOSIT);
    td_put_u64(&w, index);
    td_put_u8(&w, e.kind);
    td_put_addr(&w, &e.sender);
    td_put_addr(&w, &e.to);
    td_wei_encode(value, &e.value);
    td_put_bytes(&w, value, sizeof value);
    td_put_u64(&w, e.gas_limit);
    td_put_u64(&w, e.l1_block);
    td_put_bytes(&w, e.data.ptr, e.data.len);
    if (w.err != TD_OK || w.len != size) {
        free(bytes);
        return false;
    }
    *out = td_bytes_of(bytes, size);
    return true;
}

struct wanted {
    uint64_t from, to, missing;
    struct td_bytes *entries;
    bool passed; /* the search has come to an entry before the first */
};

static void take_entries(struct wanted *w, struct l1_logs *logs)
{
    struct l1_log log;
    struct abi_chain_requested_event e;
    while (l1_logs_next(logs, &log)) {
        if (!abi_chain_requested_event(&e, &log) || e.index >= w->to)
            continue;
        if (e.index < w->from)
            w->passed = true;
        else if (w->entries[e.index - w->from].ptr == NULL &&
                 node_l1_entry_of(&w->entries[e.index - w->from], e.index, &log))
            w->missing--;
    }
    l1_logs_free(logs);
}

/* The newest unread block has more events than one answer holds. */
static enum td_error take_crowded(struct wanted *w, struct l1_scan *scan)
{
    scan->end--;
    for (uint64_t first = w->from; first < w->to; first += L1_NUMBERED_LOGS) {
        struct l1_logs logs;
        const enum td_error err =
            l1_rpc_logs_numbered(scan->rpc, &scan->contract, scan->end, &scan->filter.events[0],
                                 first, L1_NUMBERED_LOGS, &logs);
        if (err != TD_OK)
            return err;
        take_entries(w, &logs);
    }
    return TD_OK;
}

enum td_error node_l1_entries_read(const struct node_l1_at *at, const struct td_addr *chain,
                                   uint64_t from, uint64_t to, struct td_bytes *out)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_CHAIN_REQUESTED_EVENT, NULL};
    struct wanted w = {.from = from, .to = to, .missing = to - from, .entries = out};
    struct l1_scan scan;
    enum td_error err = TD_OK;
    memset(out, 0, (to - from) * sizeof *out);
    l1_scan_init(&scan, at->rpc, chain, EVENTS);
    scan.end = at->head.number + 1u;
    while (err == TD_OK && w.missing > 0 && !w.passed && scan.from < scan.end) {
        struct l1_logs logs;
        err = l1_scan_page(&scan, true, &logs);
        if (err == TD_OK)
            take_entries(&w, &logs);
        else if (err == TD_E_LIMIT)
            err = take_crowded(&w, &scan);
    }
    if (err != TD_OK || w.missing == 0)
        return err;
    l1_rpc_fail(at->rpc, L1_CAUSE_BEHIND,
                "the endpoints serve no events of %" PRIu64 " requests from number %" PRIu64 " on",
                w.missing, from);
    return TD_E_NOTFOUND;
}

void node_l1_entries_free(struct td_bytes *entries, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++)
        free((void *)(uintptr_t)entries[i].ptr);
}

/* ---- batches */

/* Escaped directly follows Committed.  True: the page has the batch. */
static bool take_batch(struct node_l1_committed *out, const struct exec_chain *chain,
                       struct l1_logs *logs)
{
    struct l1_log log;
    const struct td_hash wanted = out->batch.hash;
    struct abi_chain_committed_event commit;
    struct abi_chain_escaped_event escape;
    bool found = false;
    while (l1_logs_next(logs, &log)) {
        if (abi_chain_committed_event(&commit, &log) && td_hash_eq(&commit.hash, &wanted)) {
            found = node_l1_batch_from_abi(&out->batch, &commit.batch);
            node_closed_hash(&out->batch.hash, &out->batch.closed, chain, &out->batch.inbox_acc);
            found = found && td_hash_eq(&out->batch.hash, &wanted);
            out->batch.hash = wanted;
            out->block = log.block;
            out->tx = log.tx;
        } else if (abi_chain_escaped_event(&escape, &log) && td_hash_eq(&escape.hash, &wanted)) {
            out->escape = true;
            out->round_time = escape.time;
            out->round_limit = escape.limit;
            out->beneficiary = escape.beneficiary;
        }
    }
    l1_logs_free(logs);
    return found;
}

enum td_error node_l1_committed_read(const struct node_l1_at *at, const struct exec_chain *chain,
                                     uint64_t number, struct node_l1_committed *out)
{
    struct td_hash hash;
    memset(out, 0, sizeof *out);
    const enum td_error err = node_l1_read_batch_hash(at, &chain->contract, number, &hash);
    return err == TD_OK ? node_l1_committed_find(at, chain, number, &hash, out) : err;
}

enum td_error node_l1_committed_find(const struct node_l1_at *at, const struct exec_chain *chain,
                                     uint64_t number, const struct td_hash *hash,
                                     struct node_l1_committed *out)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_CHAIN_COMMITTED_EVENT,
                                                        &ABI_CHAIN_ESCAPED_EVENT, NULL};
    struct l1_scan scan;
    memset(out, 0, sizeof *out);
    out->batch.hash = *hash;
    enum td_error err = TD_OK;
    l1_scan_init(&scan, at->rpc, &chain->contract, EVENTS);
    scan.filter.first_argument = l1_abi_word_of_u64(number);
    scan.end = td_hash_is_zero(&out->batch.hash) ? 0 : at->head.number + 1u;
    while (err == TD_OK && scan.from < scan.end) {
        struct l1_logs logs;
        err = l1_scan_page(&scan, true, &logs);
        if (err == TD_OK && take_batch(out, chain, &logs))
            return TD_OK;
    }
    if (err != TD_OK)
        return err;
    l1_rpc_fail(at->rpc, L1_CAUSE_BEHIND, "the endpoints serve no event of batch %" PRIu64, number);
    return TD_E_NOTFOUND;
}
