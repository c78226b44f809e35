#include "node/mempool/arrival.h"

#include <stdlib.h>

#include "node/mempool/mempool_internal.h"

/* ---- reservations */

static uint32_t ring_index(const struct mempool_arrivals *r, uint32_t i)
{
    return (r->oldest + i) % MEMPOOL_RESERVATIONS_MAX;
}

static bool is_open(const struct mempool_reservation *r, uint64_t now_ns)
{
    return r->open && now_ns < r->since_ns + NODE_MEMPOOL_RESERVATION_NS;
}

uint64_t node_mempool_reserve(struct node_mempool *m, uint32_t count, uint64_t now_ns)
{
    struct mempool_arrivals *r = &m->arrival;
    if (!m->options.by_arrival)
        return 0;
    while (r->count == MEMPOOL_RESERVATIONS_MAX ||
           (r->count > 0 && !is_open(&r->ring[r->oldest], now_ns))) {
        r->oldest = ring_index(r, 1);
        r->count--;
    }
    const uint64_t first = m->arrivals + 1u;
    m->arrivals += count;
    r->ring[ring_index(r, r->count++)] = (struct mempool_reservation){first, now_ns, true};
    return first;
}

void node_mempool_admitted(struct node_mempool *m, uint64_t first)
{
    struct mempool_arrivals *r = &m->arrival;
    for (uint32_t i = r->count; i-- > 0 && r->ring[ring_index(r, i)].first >= first && first != 0;)
        if (r->ring[ring_index(r, i)].first == first)
            r->ring[ring_index(r, i)].open = false;
}

bool node_mempool_is_reserved(const struct node_mempool *m, uint64_t stamp)
{
    const struct mempool_arrivals *r = &m->arrival;
    uint32_t low = 0, high = r->count; /* those before `low` begin at or below the stamp */
    while (low < high) {
        const uint32_t mid = low + (high - low) / 2u;
        if (r->ring[ring_index(r, mid)].first <= stamp)
            low = mid + 1u;
        else
            high = mid;
    }
    return low > 0 && is_open(&r->ring[ring_index(r, low - 1u)], m->now_ns);
}

uint64_t node_mempool_barrier(const struct node_mempool *m, uint64_t now_ns)
{
    const struct mempool_arrivals *r = &m->arrival;
    for (uint32_t i = 0; i < r->count; i++)
        if (is_open(&r->ring[ring_index(r, i)], now_ns))
            return r->ring[ring_index(r, i)].first;
    return UINT64_MAX;
}

bool node_mempool_expects(const struct node_mempool *m, uint64_t now_ns)
{
    return node_mempool_barrier(m, now_ns) != UINT64_MAX;
}

/* ---- stamps */

void node_mempool_restamp(struct node_mempool *m, struct mempool_entry *e,
                          const struct mempool_entry *before, bool behind_newcomer)
{
    if (!e->executable) {
        e->ready_ns = m->now_ns;
        if (!behind_newcomer)
            e->arrival = ++m->arrivals;
    }
    if (before != NULL && before->arrival > e->arrival)
        e->arrival = before->arrival;
    if (before != NULL && before->ready_ns > e->ready_ns)
        e->ready_ns = before->ready_ns;
}

/* ---- the base fee */

bool node_mempool_covers(const struct node_mempool *m, const struct exec_u256 *fee_cap,
                         const struct exec_u256 *tip_cap)
{
    return !m->options.by_arrival || !mempool_underpays(m, fee_cap, tip_cap);
}

void node_mempool_note_cap(struct node_mempool *m, const struct exec_u256 *fee_cap)
{
    if (mempool_below_price(m, fee_cap)) {
        if (exec_u256_cmp(fee_cap, &m->cap_below) > 0)
            m->cap_below = *fee_cap;
    } else if (exec_u256_cmp(fee_cap, &m->cap_above) < 0) {
        m->cap_above = *fee_cap;
    }
}

static int newest_first(const void *a, const void *b)
{
    const struct mempool_pick *x = a, *y = b;
    return (x->arrival < y->arrival) - (x->arrival > y->arrival);
}

static void set_prices(struct node_mempool *m, struct exec_u256 base_fee, uint64_t tip_min,
                       uint64_t now_ns)
{
    const struct exec_u256 price_before = m->price_min, tip = exec_u256_of(tip_min);
    const uint64_t tip_before = m->tip_min;
    uint32_t count = 0;
    m->base_fee = base_fee;
    m->tip_min = tip_min;
    if (exec_u256_add(&m->price_min, &base_fee, &tip))
        m->price_min = base_fee;
    if (now_ns > m->now_ns)
        m->now_ns = now_ns;
    if (tip_min == tip_before && !mempool_below_price(m, &m->cap_above) &&
        mempool_below_price(m, &m->cap_below))
        return;
    m->cap_below = exec_u256_of(0);
    m->cap_above = (struct exec_u256){{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX}};
    for (uint32_t slot = 0; slot < m->account_count; slot++) {
        const struct mempool_account *a = m->accounts[slot];
        bool crossed = false;
        for (uint32_t i = 0; i < a->count; i++) {
            const struct mempool_entry *e = a->tx[a->start + i];
            node_mempool_note_cap(m, &e->fee_cap);
            const bool underpaid = exec_u256_cmp(&e->fee_cap, &price_before) < 0 ||
                                   exec_u256_u64_or_max(&e->tip_cap) < tip_before;
            if (crossed || mempool_underpays(m, &e->fee_cap, &e->tip_cap) == underpaid)
                continue;
            crossed = true;
            m->picks[count++] = (struct mempool_pick){.arrival = e->arrival, .slot = slot};
        }
    }
    /* Flushing begins with the account marked last, so these senders keep their order. */
    qsort(m->picks, count, sizeof *m->picks, newest_first);
    for (uint32_t i = 0; i < count; i++)
        node_mempool_dirty(m, m->accounts[m->picks[i].slot]);
    node_mempool_flush(m, false, false);
}

void node_mempool_set_base_fee(struct node_mempool *m, const struct exec_u256 *base_fee,
                               uint64_t now_ns)
{
    set_prices(m, *base_fee, m->tip_min, now_ns);
}

void node_mempool_set_tip_min(struct node_mempool *m, uint64_t wei, uint64_t now_ns)
{
    if (wei != m->tip_min)
        set_prices(m, m->base_fee, wei, now_ns);
}

/* ---- inversions */

/* Since when the first executable transaction outside the block has waited. */
static uint64_t oldest_left_out(const struct node_mempool *m)
{
    uint64_t oldest_ns = UINT64_MAX;
    for (uint32_t slot = 0; slot < m->account_count; slot++) {
        const struct mempool_account *a = m->accounts[slot];
        uint32_t i = 0;
        while (i < a->count && a->tx[a->start + i]->in_block)
            i++;
        const struct mempool_entry *e = i < a->count ? a->tx[a->start + i] : NULL;
        if (e != NULL && e->executable && !e->skipped && e->ready_ns < oldest_ns)
            oldest_ns = e->ready_ns;
    }
    return oldest_ns;
}

uint32_t node_mempool_inversions(struct node_mempool *m, const struct td_hash *hashes,
                                 uint32_t count, uint64_t seen_ns, uint64_t margin_ns)
{
    uint32_t inversions = 0;
    if (!m->options.by_arrival || count == 0)
        return 0;
    for (uint32_t i = 0; i < count; i++) {
        struct mempool_entry *e = node_mempool_index_find(&m->by_hash, hashes[i].b);
        if (e != NULL)
            e->in_block = true;
    }
    uint64_t oldest_ns = oldest_left_out(m); /* of all that comes after transaction i */
    for (uint32_t i = count; i-- > 0;) {
        struct mempool_entry *e = node_mempool_index_find(&m->by_hash, hashes[i].b);
        const bool ready = e != NULL && e->executable;
        const uint64_t came_ns = ready && e->ready_ns < seen_ns ? e->ready_ns : seen_ns;
        if (came_ns > oldest_ns && came_ns - oldest_ns > margin_ns)
            inversions++;
        if (ready && !e->skipped && came_ns < oldest_ns)
            oldest_ns = came_ns;
        if (e != NULL) {
            e->in_block = false;
            e->skipped = true; /* if it is still here after the block */
        }
    }
    return inversions;
}
