#include "l1/calls/entries.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "executor/inbox.h"
#include "l1/calls/eras.h"
#include "settlement/client/scan.h"

#define WORD L1_ABI_WORD
#define KIND_MAX 4u /* executor/inbox.h */

static bool number_of(uint64_t *out, const struct l1_log *log)
{
    return log->topic_count == 3 && l1_abi_read(out, td_bytes_of(log->topics[1].b, WORD), 0);
}

/* ---- entries */

/* Event data: kind, to, value, gasLimit, l1Block, where the bytes are (the seventh word), length,
 * bytes.  The index and the sender are topics. */
bool node_l1_entry_of(struct td_bytes *out, uint64_t index, const struct l1_log *log)
{
    uint64_t kind, gas, block, at, len;
    const struct td_bytes d = log->data;
    if (d.len < (size_t)7 * WORD || !l1_abi_read(&kind, d, 0) || kind > KIND_MAX ||
        !l1_abi_read(&gas, d, 3) || !l1_abi_read(&block, d, 4) || !l1_abi_read(&at, d, 5) ||
        at != (uint64_t)6 * WORD || !l1_abi_read(&len, d, 6) || len > d.len - (size_t)7 * WORD ||
        len > EXEC_INBOX_DATA_BYTES_MAX)
        return false;
    struct td_writer w;
    const size_t size = EXEC_INBOX_HEADER_BYTES + len;
    uint8_t *bytes = malloc(size);
    if (bytes == NULL)
        return false;
    td_writer_init(&w, bytes, size);
    td_put_u8(&w, EXEC_TX_DEPOSIT);
    td_put_u64(&w, index);
    td_put_u8(&w, (uint8_t)kind);
    td_put_bytes(&w, log->topics[2].b + 12, TD_ADDR_BYTES);
    td_put_bytes(&w, d.ptr + WORD + 12, TD_ADDR_BYTES);
    td_put_bytes(&w, d.ptr + (size_t)2 * WORD, WORD);
    td_put_u64(&w, gas);
    td_put_u64(&w, block);
    td_put_bytes(&w, d.ptr + (size_t)7 * WORD, (size_t)len);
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

static void take_entries(struct wanted *w, const struct l1_scan *scan, struct l1_logs *logs)
{
    struct l1_log log;
    uint64_t index;
    while (l1_logs_next(logs, &log)) {
        if (l1_scan_event(scan, &log) != 0 || !number_of(&index, &log) || index >= w->to)
            continue;
        if (index < w->from)
            w->passed = true;
        else if (w->entries[index - w->from].ptr == NULL &&
                 node_l1_entry_of(&w->entries[index - w->from], index, &log))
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
        take_entries(w, scan, &logs);
    }
    return TD_OK;
}

enum td_error node_l1_entries_read(const struct node_l1_at *at, const struct td_addr *chain,
                                   uint64_t from, uint64_t to, struct td_bytes *out)
{
    static const char *const EVENTS[] = {
        "Requested(uint64,address,uint8,address,uint256,uint64,uint64,bytes)", NULL};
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
            take_entries(&w, &scan, &logs);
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

static bool batch_of(struct node_archive_batch *b, struct td_bytes words)
{
    struct node_closed *c = &b->closed;
    uint64_t version;
    uint64_t *const numbers[] = {&c->number,     &version,       &c->epoch,     &c->first_block,
                                 &c->last_block, &c->first_time, &c->last_time, &c->inbox_from,
                                 &c->inbox_to,   &c->tx_count};
    struct td_hash *const hashes[] = {
        &c->parent, &c->pre_state, &c->post_state, &c->last_block_hash,
        &c->inputs, &b->inbox_acc, &c->messages,   &c->imports,
        &c->on,     &c->off};
    const size_t half = NODE_L1_BATCH_WORDS / 2u;
    if (words.len != 2u * half * WORD)
        return false;
    for (size_t i = 0; i < half; i++) {
        if (!l1_abi_read(numbers[i], words, i))
            return false;
        memcpy(hashes[i]->b, words.ptr + (half + i) * WORD, WORD);
    }
    c->version = (uint32_t)version;
    return true;
}

enum { COMMITTED, ESCAPED };

/* Escaped directly follows Committed.  True: the page has the batch. */
static bool take_batch(struct node_l1_committed *out, const struct exec_chain *chain,
                       const struct l1_scan *scan, struct l1_logs *logs)
{
    struct l1_log log;
    struct td_hash hash;
    bool found = false;
    while (l1_logs_next(logs, &log)) {
        if (log.topic_count != 3 || !td_hash_eq(&log.topics[2], &out->batch.hash))
            continue;
        const uint32_t event = l1_scan_event(scan, &log);
        if (event == COMMITTED && batch_of(&out->batch, log.data)) {
            node_closed_hash(&hash, &out->batch.closed, chain, &out->batch.inbox_acc);
            found = td_hash_eq(&hash, &out->batch.hash);
            out->block = log.block;
        } else if (event == ESCAPED && log.data.len == (size_t)3 * WORD) {
            out->escape = l1_abi_read(&out->round_time, log.data, 0) &&
                          l1_abi_read(&out->round_limit, log.data, 1);
            memcpy(out->beneficiary.b, log.data.ptr + log.data.len - TD_ADDR_BYTES, TD_ADDR_BYTES);
        }
    }
    l1_logs_free(logs);
    return found;
}

enum td_error node_l1_committed_read(const struct node_l1_at *at, const struct exec_chain *chain,
                                     uint64_t number, struct node_l1_committed *out)
{
    static const char *const EVENTS[] = {
        [COMMITTED] = "Committed(uint64,bytes32," NODE_L1_BATCH_TYPE ")",
        [ESCAPED] = "Escaped(uint64,bytes32,uint64,uint64,address)",
        NULL};
    struct l1_scan scan;
    struct td_writer w;
    memset(out, 0, sizeof *out);
    enum td_error err = node_l1_read_batch_hash(at, &chain->contract, number, &out->batch.hash);
    l1_scan_init(&scan, at->rpc, &chain->contract, EVENTS);
    td_writer_init(&w, scan.filter.first_argument.b, WORD);
    l1_abi_number(&w, number);
    scan.end = td_hash_is_zero(&out->batch.hash) ? 0 : at->head.number + 1u;
    while (err == TD_OK && scan.from < scan.end) {
        struct l1_logs logs;
        err = l1_scan_page(&scan, true, &logs);
        if (err == TD_OK && take_batch(out, chain, &scan, &logs))
            return TD_OK;
    }
    if (err != TD_OK)
        return err;
    l1_rpc_fail(at->rpc, L1_CAUSE_BEHIND, "the endpoints serve no event of batch %" PRIu64, number);
    return TD_E_NOTFOUND;
}
