#define _GNU_SOURCE /* getrandom */
#include "node/rpc/filters/filters.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define SWEEP_NS UINT64_C(30000000000)

static bool same_id(const struct node_rpc_id *a, const struct node_rpc_id *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static uint32_t slot_of(const struct node_rpc_id *id)
{
    return (uint32_t)id->b[14] << 8 | id->b[15];
}

/* Without randomness there is no id. */
static bool make_id(struct node_rpc_id *out, uint32_t slot)
{
    if (getrandom(out->b, sizeof out->b, 0) != (ssize_t)sizeof out->b)
        return false;
    out->b[0] |= 0x80u;
    out->b[14] = (uint8_t)(slot >> 8);
    out->b[15] = (uint8_t)slot;
    return true;
}

void node_rpc_criteria_release(struct node_rpc_criteria *k)
{
    if (k != NULL && --k->refs == 0)
        free(k);
}

/* ---- filters */

void node_rpc_filter_remove(struct node_rpc_filters *t, struct node_rpc_filter *f)
{
    t->full_filter_count -= f->kind == NODE_RPC_FILTER_PENDING_FULL;
    node_rpc_criteria_release(f->criteria);
    *f = (struct node_rpc_filter){.used = false};
}

static void sweep(struct node_rpc_filters *t, uint64_t now)
{
    if (now - t->swept_ns < SWEEP_NS)
        return;
    t->swept_ns = now;
    for (uint32_t i = 0; i < NODE_RPC_FILTERS_MAX; i++)
        if (t->filters[i].used && now - t->filters[i].seen_ns > NODE_RPC_FILTER_IDLE_NS)
            node_rpc_filter_remove(t, &t->filters[i]);
}

struct node_rpc_filter *node_rpc_filter_add(struct node_rpc *r, enum node_rpc_filter_kind kind,
                                            struct node_rpc_criteria *criteria)
{
    struct node_rpc_filters *t = r->filters;
    uint64_t now = td_clock_mono_ns(&r->backend.clock);
    sweep(t, now);
    for (uint32_t n = 0; n < NODE_RPC_FILTERS_MAX; n++) {
        uint32_t i = (t->filter_hint + n) % NODE_RPC_FILTERS_MAX;
        struct node_rpc_filter *f = &t->filters[i];
        if (f->used)
            continue;
        if (!make_id(&f->id, i))
            return NULL;
        t->filter_hint = i + 1u;
        t->filter_end = t->filter_end > i ? t->filter_end : i + 1u;
        f->used = true;
        f->kind = kind;
        f->seen_ns = now;
        t->full_filter_count += kind == NODE_RPC_FILTER_PENDING_FULL;
        f->next = kind == NODE_RPC_FILTER_PENDING || kind == NODE_RPC_FILTER_PENDING_FULL
                      ? t->pending_count
                      : r->backend.heads(r->backend.self).latest + 1u;
        f->criteria = criteria;
        return f;
    }
    return NULL;
}

struct node_rpc_filter *node_rpc_filter_find(struct node_rpc *r, const struct node_rpc_id *id)
{
    uint32_t slot = slot_of(id);
    uint64_t now = td_clock_mono_ns(&r->backend.clock);
    if (slot >= NODE_RPC_FILTERS_MAX)
        return NULL;
    struct node_rpc_filter *f = &r->filters->filters[slot];
    if (!f->used || !same_id(&f->id, id))
        return NULL;
    if (now - f->seen_ns > NODE_RPC_FILTER_IDLE_NS) {
        node_rpc_filter_remove(r->filters, f);
        return NULL;
    }
    f->seen_ns = now;
    return f;
}

/* ---- subscriptions */

void node_rpc_sub_drop(struct node_rpc_filters *t, struct node_rpc_sub *s)
{
    node_rpc_criteria_release(s->criteria);
    *s = (struct node_rpc_sub){.used = false};
    t->sub_count--;
}

struct node_rpc_sub *node_rpc_sub_add(struct node_rpc *r, enum node_rpc_sub_kind kind,
                                      const struct node_rpc_request *q,
                                      struct node_rpc_criteria *criteria)
{
    struct node_rpc_filters *t = r->filters;
    for (uint32_t i = 0; i < NODE_RPC_SUBS_MAX; i++) {
        struct node_rpc_sub *s = &t->subs[i];
        if (s->used)
            continue;
        if (!make_id(&s->id, i))
            return NULL;
        /* Nobody listened so far: what was before is not told. */
        if (t->sub_count == 0 && !t->busy)
            t->told = t->target = r->backend.heads(r->backend.self).latest;
        s->used = true;
        s->kind = kind;
        s->port = q->port;
        s->conn = q->conn;
        s->criteria = criteria;
        t->sub_count++;
        return s;
    }
    return NULL;
}

struct node_rpc_sub *node_rpc_sub_find(struct node_rpc *r, const struct node_rpc_id *id)
{
    struct node_rpc_sub *s =
        slot_of(id) < NODE_RPC_SUBS_MAX ? &r->filters->subs[slot_of(id)] : NULL;
    return s != NULL && s->used && same_id(&s->id, id) ? s : NULL;
}

bool node_rpc_sub_remove(struct node_rpc *r, const struct node_rpc_request *q,
                         const struct node_rpc_id *id)
{
    struct node_rpc_sub *s = node_rpc_sub_find(r, id);
    if (s == NULL || s->port != q->port || s->conn != q->conn)
        return false;
    node_rpc_sub_drop(r->filters, s);
    return true;
}

uint32_t node_rpc_sub_count(const struct node_rpc *r, const struct node_rpc_request *q)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < NODE_RPC_SUBS_MAX; i++) {
        const struct node_rpc_sub *s = &r->filters->subs[i];
        count += s->used && s->port == q->port && s->conn == q->conn;
    }
    return count;
}

void node_rpc_filters_closed(struct node_rpc *r, const struct node_rpc_port *port, uint64_t conn)
{
    for (uint32_t i = 0; i < NODE_RPC_SUBS_MAX && r->filters->sub_count > 0; i++) {
        struct node_rpc_sub *s = &r->filters->subs[i];
        if (s->used && s->port == port && s->conn == conn)
            node_rpc_sub_drop(r->filters, s);
    }
}

void node_rpc_filters_rewind(struct node_rpc *r, uint64_t kept, uint64_t head)
{
    struct node_rpc_filters *t = r->filters;
    t->stale |= t->busy && t->told > kept;
    t->told = t->told < kept ? t->told : head;
    t->target = head;
    for (uint32_t i = 0; i < t->filter_end; i++) {
        struct node_rpc_filter *f = &t->filters[i];
        if ((f->kind == NODE_RPC_FILTER_LOGS || f->kind == NODE_RPC_FILTER_BLOCKS) &&
            f->next > kept)
            f->next = head + 1u;
    }
    for (uint32_t i = 0; i < NODE_RPC_SUBS_MAX && t->sub_count > 0; i++)
        if (t->subs[i].from > kept)
            t->subs[i].from = head + 1u;
}

/* ---- life */

enum td_error node_rpc_filters_new(struct node_rpc *r)
{
    r->filters = calloc(1, sizeof *r->filters);
    return r->filters == NULL ? TD_E_NOMEM : TD_OK;
}

void node_rpc_filters_free(struct node_rpc *r)
{
    if (r->filters == NULL)
        return;
    for (uint32_t i = 0; i < NODE_RPC_FILTERS_MAX; i++)
        if (r->filters->filters[i].used)
            node_rpc_filter_remove(r->filters, &r->filters->filters[i]);
    for (uint32_t i = 0; i < NODE_RPC_SUBS_MAX; i++)
        if (r->filters->subs[i].used)
            node_rpc_sub_drop(r->filters, &r->filters->subs[i]);
    for (uint32_t i = 0; i < NODE_RPC_PENDING_MAX; i++)
        free(r->filters->pending[i].json);
    free(r->filters);
    r->filters = NULL;
}
