#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <stdlib.h>
#include <string.h>

#include "chain/blocks/chain_internal.h"
#include "chain/blocks/recent.h"
#include "chain/blocks/requests.h"
#include "chain/state/callees.h"

/* Rows to write, one after the other: a head, and its bytes padded to 8. */
enum change {
    CHANGE_ITEM,
    CHANGE_EXECUTED, /* record; receipts are the next row */
    CHANGE_RECEIPTS,
    CHANGE_ALIAS,
    CHANGE_TX,
    CHANGE_LOG,
    CHANGE_POINT,
    CHANGE_CERT,
};

struct row {
    enum change kind;
    uint32_t len;
    uint32_t index;      /* of a transaction or item; a certificate's kind */
    uint64_t number;     /* log key; a certificate's */
    struct td_hash hash; /* of a transaction, or a block's execution hash */
};

struct node_changes {
    uint64_t height;
    struct node_recent_rows *recent;
    struct node_state_delta *delta, *off_delta;
    uint8_t *bytes;
    size_t len, cap;
    bool failed; /* no memory */
};

static size_t padded(size_t len)
{
    return (len + 7u) & ~(size_t)7u;
}

/* Room for the row's bytes, which the caller fills; NULL without memory, and from then on. */
static uint8_t *add(struct node_changes *c, const struct row *row)
{
    size_t need = sizeof *row + padded(row->len);
    if (c->failed)
        return NULL;
    if (need > c->cap - c->len) {
        size_t cap = c->cap + need > 2u * c->cap ? c->cap + need : 2u * c->cap;
        uint8_t *more = realloc(c->bytes, cap);
        if (more == NULL) {
            c->failed = true;
            return NULL;
        }
        c->bytes = more;
        c->cap = cap;
    }
    memcpy(c->bytes + c->len, row, sizeof *row);
    uint8_t *at = c->bytes + c->len + sizeof *row;
    c->len += need;
    return at;
}

/* ---- state */

static void add_cursor(struct node_changes *c, enum change kind, const struct exec_cursor *cursor,
                       const struct exec_batch *batch)
{
    const struct row row = {.kind = kind,
                            .len = (uint32_t)node_cursor_bytes(exec_cursor_version(cursor)),
                            .index = NODE_ITEM_CURSOR};
    uint8_t *at = add(c, &row);
    if (at != NULL)
        node_cursor_encode(at, cursor, batch);
}

static struct node_changes *done(struct node_changes *c)
{
    if (c == NULL || !c->failed)
        return c;
    node_changes_free(c);
    return NULL;
}

/* ---- blocks */

static int by_number(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static uint64_t names_of(const struct exec_result *r, uint32_t payload_count)
{
    uint64_t names = 0;
    for (uint32_t i = 0; i < payload_count; i++) {
        const struct exec_receipt *rc = &r->txs[i].receipt;
        for (uint32_t k = 0; r->txs[i].verdict == EXEC_TX_OK && k < rc->log_count; k++)
            names += 1u + rc->logs[k].topic_count;
    }
    return names;
}

/* False for most names that the block has had before, which need not be hashed again. */
static bool may_be_new(struct td_bytes recent[UINT8_MAX + 1], struct td_bytes name)
{
    struct td_bytes *last = &recent[(uint8_t)(name.ptr[name.len - 1u] + name.len)];
    const bool other = !td_bytes_eq(*last, name);
    *last = name;
    return other;
}

/* Each address and topic of the block's logs once. */
static void add_logs(struct node_changes *c, const struct exec_result *r, uint32_t payload_count)
{
    uint64_t names = names_of(r, payload_count), *keys, n = 0;
    if (names == 0)
        return;
    struct td_bytes recent[UINT8_MAX + 1] = {{0}};
    keys = malloc(names * sizeof *keys);
    c->failed |= keys == NULL;
    for (uint32_t i = 0; keys != NULL && i < payload_count; i++) {
        const struct exec_receipt *rc = &r->txs[i].receipt;
        for (uint32_t k = 0; r->txs[i].verdict == EXEC_TX_OK && k < rc->log_count; k++) {
            const struct exec_log *log = &rc->logs[k];
            for (uint32_t t = 0; t <= log->topic_count; t++) {
                const struct td_bytes name = t < log->topic_count
                                                 ? td_bytes_of(log->topic[t].b, TD_HASH_BYTES)
                                                 : td_bytes_of(log->addr.b, TD_ADDR_BYTES);
                if (may_be_new(recent, name))
                    keys[n++] = node_log_key(name);
            }
        }
    }
    if (keys != NULL)
        qsort(keys, n, sizeof *keys, by_number);
    for (uint64_t i = 0; i < n; i++) {
        const struct row row = {.kind = CHANGE_LOG, .number = keys[i]};
        if (i == 0 || keys[i] != keys[i - 1u])
            (void)add(c, &row);
    }
    free(keys);
}

static int by_hash(const void *a, const void *b)
{
    const struct row *x = a, *y = b;
    const int order = memcmp(x->hash.b, y->hash.b, TD_HASH_BYTES);
    return order != 0 ? order : (x->index > y->index) - (x->index < y->index);
}

/* In the order of their table, whose pages are then visited once each. */
static void add_txs(struct node_changes *c, const struct exec_result *r, uint32_t payload_count)
{
    const size_t first = c->len;
    uint32_t index = 0;
    for (uint32_t i = 0; i < payload_count; i++) {
        struct row row = {.kind = CHANGE_TX, .index = index, .hash = r->txs[i].hash};
        if (r->txs[i].verdict != EXEC_TX_OK)
            continue;
        (void)add(c, &row);
        index++;
    }
    if (!c->failed && index > 1u)
        qsort(c->bytes + first, index, sizeof(struct row), by_hash);
}

/* The keys of chain/blocks/requests.h that add_txs leaves out. */
static void add_requests(struct node_changes *c, const struct node_ledger *l)
{
    uint64_t next = l->cursor.inbox_index;
    uint32_t receipts = 0;
    for (uint32_t i = 0; i < l->block.payload_count && next < l->next_cursor.inbox_index; i++) {
        const struct exec_tx_result *x = &l->result.txs[i];
        struct row row = {.kind = CHANGE_TX, .index = receipts, .hash = x->hash};
        struct exec_inbox_op op;
        receipts += x->verdict == EXEC_TX_OK;
        if (exec_inbox_decode(&op, l->block.payload[i]) != TD_OK || op.index != next)
            continue;
        if (x->verdict != EXEC_TX_OK || node_request_signed_hash(&row.hash, l->block.payload[i]))
            (void)add(c, &row);
        row.index = i;
        node_request_key(&row.hash, next++);
        (void)add(c, &row);
    }
}

static void add_executed(struct node_changes *c, const struct exec_result *r,
                         const struct node_record *record)
{
    size_t bytes = node_receipts_bytes(r, record->payload_count);
    const struct row head = {.kind = CHANGE_EXECUTED, .len = (uint32_t)node_record_bytes(record)};
    const struct row body = {.kind = CHANGE_RECEIPTS, .len = (uint32_t)bytes};
    if (bytes > STORE_CHAIN_BYTES_MAX) { /* beyond what a block's meters allow */
        c->failed = true;
        return;
    }
    uint8_t *at = add(c, &head);
    if (at != NULL)
        node_record_encode(at, record);
    at = add(c, &body);
    if (at != NULL)
        node_receipts_encode(at, r, record->payload_count);
    if (!td_hash_eq(&r->execution_hash, &r->block_hash))
        (void)add(c, &(struct row){.kind = CHANGE_ALIAS, .hash = r->execution_hash});
}

static void add_closed(struct node_changes *c, const struct node_closed *closed)
{
    const struct row row = {.kind = CHANGE_ITEM,
                            .len = (uint32_t)node_closed_bytes(closed->version),
                            .index = NODE_ITEM_CLOSED};
    uint8_t *at = add(c, &row);
    if (at != NULL)
        node_closed_encode(at, closed);
}

static void add_callees(struct node_changes *c, const struct node_ledger *l)
{
    const struct td_bytes list = node_callees_finish(l->callees);
    if (l->callees->failed || TD_HASH_BYTES + list.len > STORE_CHAIN_BYTES_MAX)
        return; /* the index then replays the block */
    uint8_t *at = node_changes_add_cert(c, NODE_CERT_CALLEES, c->height, TD_HASH_BYTES + list.len);
    if (at != NULL)
        memcpy(at, l->result.block_hash.b, TD_HASH_BYTES);
    if (at != NULL && list.len > 0)
        memcpy(at + TD_HASH_BYTES, list.ptr, list.len);
}

struct node_changes *node_changes_of_block(const struct node_ledger *l,
                                           const struct node_record *record,
                                           const struct node_closed *closed,
                                           struct node_state_delta *delta, bool history,
                                           bool indexed)
{
    struct node_changes *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->height = record->core.result.height;
    c->recent = node_recent_rows_new(l);
    c->failed = c->recent == NULL;
    add_executed(c, &l->result, record);
    if (indexed)
        add_txs(c, &l->result, record->payload_count);
    add_requests(c, l);
    if (indexed)
        add_logs(c, &l->result, record->payload_count);
    if (l->callees != NULL && record->receipt_count > 0)
        add_callees(c, l);
    add_cursor(c, CHANGE_ITEM, &l->next_cursor, &l->next_batch);
    if (history)
        add_cursor(c, CHANGE_POINT, &l->next_cursor, &l->next_batch);
    if (closed != NULL)
        add_closed(c, closed);
    if (!c->failed)
        c->delta = delta;
    return done(c);
}

void node_changes_add_off(struct node_changes *c, struct node_state_delta *delta)
{
    c->off_delta = delta;
}

uint8_t *node_changes_add_cert(struct node_changes *c, enum node_cert kind, uint64_t number,
                               size_t len)
{
    return add(c, &(struct row){
                      .kind = CHANGE_CERT, .len = (uint32_t)len, .index = kind, .number = number});
}

void node_changes_free(struct node_changes *c)
{
    if (c == NULL)
        return;
    node_recent_rows_free(c->recent);
    node_state_delta_free(c->delta);
    node_state_delta_free(c->off_delta);
    free(c->bytes);
    free(c);
}

/* ---- writing */

static void put_row(const struct row *row, struct td_bytes bytes, uint64_t height,
                    struct td_bytes *record, struct store_chain *w)
{
    switch (row->kind) {
    case CHANGE_ITEM:
        store_chain_put_item(w, row->index, bytes);
        break;
    case CHANGE_EXECUTED:
        *record = bytes;
        break;
    case CHANGE_RECEIPTS:
        store_chain_put_executed(w, height, *record, bytes);
        break;
    case CHANGE_ALIAS:
        store_chain_put_alias(w, &row->hash, height);
        break;
    case CHANGE_TX:
        store_chain_put_tx(w, &row->hash, height, row->index);
        break;
    case CHANGE_LOG:
        store_chain_put_log(w, row->number, height);
        break;
    case CHANGE_POINT:
        store_chain_put_point(w, height, bytes);
        break;
    case CHANGE_CERT:
        store_chain_put_cert(w, row->index, row->number, bytes);
        break;
    }
}

void node_changes_put(const struct node_changes *changes, struct store_chain *writer)
{
    struct td_bytes record = {0};
    node_recent_rows_put(changes->recent, writer);
    for (size_t at = 0; at < changes->len;) {
        struct row row;
        memcpy(&row, changes->bytes + at, sizeof row);
        put_row(&row, td_bytes_of(changes->bytes + at + sizeof row, row.len), changes->height,
                &record, writer);
        at += sizeof row + padded(row.len);
    }
    node_state_delta_put(changes->delta, writer);
    if (changes->off_delta != NULL)
        node_state_delta_put(changes->off_delta, writer);
}
