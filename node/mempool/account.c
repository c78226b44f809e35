#include <stdlib.h>

#include "base/core/assert.h"
#include "node/mempool/mempool_internal.h"

struct mempool_account *node_mempool_account_find(const struct node_mempool *m,
                                                  const struct td_addr *addr)
{
    return node_mempool_index_find(&m->by_addr, addr->b);
}

struct mempool_account *node_mempool_account_new(struct node_mempool *m, const struct td_addr *addr,
                                                 uint64_t nonce, const struct exec_u256 *balance)
{
    struct mempool_account *a = calloc(1, sizeof *a);
    if (a == NULL)
        return NULL;
    a->addr = *addr;
    a->nonce = a->next = nonce;
    a->balance = *balance;
    if (!node_mempool_index_put(&m->by_addr, a)) {
        free(a);
        return NULL;
    }
    /* Each account has a transaction, but the one that is being added has none yet. */
    TD_ASSERT(m->account_count <= m->options.max_txs);
    a->slot = m->account_count++;
    m->accounts[a->slot] = a;
    m->heads[a->slot] = (struct mempool_head){0};
    return a;
}

static void account_free(struct node_mempool *m, struct mempool_account *a)
{
    uint32_t last = --m->account_count;
    m->accounts[a->slot] = m->accounts[last];
    m->accounts[a->slot]->slot = a->slot;
    m->heads[a->slot] = m->heads[last];
    node_mempool_index_remove(&m->by_addr, a->addr.b);
    free(a->tx);
    free(a);
}

uint32_t node_mempool_account_position(const struct mempool_account *a, uint64_t nonce)
{
    struct mempool_entry *const *tx = a->count == 0 ? NULL : a->tx + a->start;
    uint32_t lo = 0, hi = a->count;
    if (hi > 0 && tx[hi - 1u]->nonce < nonce) /* the usual case */
        return hi;
    while (lo < hi) {
        uint32_t mid = lo + (hi - lo) / 2u;
        if (tx[mid]->nonce < nonce)
            lo = mid + 1u;
        else
            hi = mid;
    }
    return lo;
}

uint32_t node_mempool_account_gapped(const struct mempool_account *a)
{
    const uint32_t first = node_mempool_account_position(a, a->nonce);
    uint32_t lo = first, hi = a->count;
    while (lo < hi) {
        const uint32_t mid = lo + (hi - lo) / 2u;
        if (a->tx[a->start + mid]->nonce - a->nonce == mid - first)
            lo = mid + 1u;
        else
            hi = mid;
    }
    return a->count - lo;
}

bool node_mempool_account_reserve(struct mempool_account *a)
{
    if (a->start + a->count < a->cap)
        return true;
    if (a->start > 0 && a->start >= a->count) {
        memmove(a->tx, a->tx + a->start, a->count * sizeof(struct mempool_entry *));
        a->start = 0;
        return true;
    }
    uint32_t cap = a->cap == 0 ? 2u : 2u * a->cap;
    struct mempool_entry **tx = realloc(a->tx, cap * sizeof(struct mempool_entry *));
    if (tx == NULL)
        return false;
    a->tx = tx;
    a->cap = cap;
    return true;
}

static void dirty_from(struct node_mempool *m, struct mempool_account *a, uint64_t nonce)
{
    if (!a->dirty || nonce < a->dirty_from)
        a->dirty_from = nonce;
    if (a->dirty)
        return;
    a->dirty = true;
    a->next_dirty = m->dirty;
    m->dirty = a;
}

static uint32_t waiting_bytes(const struct mempool_entry *e)
{
    return e->executable && !e->stalled ? 0 : e->raw_len;
}

void node_mempool_account_insert(struct node_mempool *m, struct mempool_account *a,
                                 struct mempool_entry *e)
{
    uint32_t at = node_mempool_account_position(a, e->nonce);
    struct mempool_entry **tx = a->tx + a->start;
    TD_ASSERT(a->start + a->count < a->cap);
    memmove(tx + at + 1, tx + at, (a->count - at) * sizeof(struct mempool_entry *));
    tx[at] = e;
    a->count++;
    e->account = a;
    mempool_sum_add(&a->cost, &e->cost);
    a->bytes += e->raw_len;
    a->waiting_bytes += waiting_bytes(e);
    dirty_from(m, a, e->nonce);
}

static void account_remove(struct mempool_account *a, const struct mempool_entry *e)
{
    uint32_t at = node_mempool_account_position(a, e->nonce);
    struct mempool_entry **tx = a->tx + a->start;
    TD_ASSERT(at < a->count && tx[at] == e);
    a->count--;
    mempool_sum_sub(&a->cost, &e->cost);
    a->bytes -= e->raw_len;
    a->waiting_bytes -= waiting_bytes(e);
    if (at == 0)
        a->start++; /* blocks take from the front */
    else
        memmove(tx + at, tx + at + 1, (a->count - at) * sizeof(struct mempool_entry *));
    if (a->count == 0)
        a->start = 0;
}

void node_mempool_dirty(struct node_mempool *m, struct mempool_account *a)
{
    dirty_from(m, a, 0);
}

static void count(struct node_mempool *m, const struct mempool_entry *e, bool in)
{
    uint32_t by = in ? 1u : UINT32_MAX; /* minus one */
    m->stats.txs += by;
    if (e->executable)
        m->stats.executable += by;
    if (e->holds > 0)
        m->stats.held += by;
    uint64_t bytes = (uint64_t)e->raw_len + NODE_MEMPOOL_TX_BYTES;
    m->stats.bytes += in ? bytes : 0 - bytes;
}

void node_mempool_drop(struct node_mempool *m, struct mempool_entry *e)
{
    node_mempool_unplace(m, e);
    count(m, e, false);
    node_mempool_index_remove(&m->by_hash, e->hash.b);
    account_remove(e->account, e);
    dirty_from(m, e->account, e->nonce);
    free(e);
}

/* What may no longer be here: nonces that are used up, and with `drop` what cannot be paid. */
static void judge(struct node_mempool *m, struct mempool_account *a, bool drop)
{
    struct exec_u256 sum = {{0}};
    bool over = false;
    for (uint32_t i = 0; i < a->count;) {
        struct mempool_entry *e = a->tx[a->start + i];
        m->steps++;
        bool used = e->nonce < a->nonce;
        struct exec_u256 with = sum;
        bool much = !used && (exec_u256_add(&with, &sum, &e->cost) || over ||
                              exec_u256_cmp(&with, &a->balance) > 0);
        if (e->holds == 0 && (used || (drop && much))) {
            node_mempool_drop(m, e);
            continue;
        }
        if (much && exec_u256_cmp(&with, &sum) < 0)
            over = true; /* a held one may be too much; so is what follows it */
        sum = with;
        i++;
    }
}

void node_mempool_account_trim(struct node_mempool *m, struct mempool_account *a, uint32_t most)
{
    for (uint32_t gapped = node_mempool_account_gapped(a); gapped > most; gapped--) {
        struct mempool_entry *last = a->tx[a->start + a->count - 1u];
        if (last->holds > 0)
            return;
        node_mempool_drop(m, last);
        m->stats.evicted++;
    }
}

static void set_head(struct node_mempool *m, const struct mempool_account *a, uint32_t index)
{
    const struct mempool_entry *e = a->tx[a->start + index];
    m->heads[a->slot] = (struct mempool_head){.entry = e,
                                              .tip_cap = node_mempool_saturate(&e->tip_cap),
                                              .fee_cap = node_mempool_saturate(&e->fee_cap),
                                              .arrival = e->arrival,
                                              .index = index,
                                              .alone = index + 1u == a->count};
}

static void set_state(struct node_mempool *m, struct mempool_entry *e, bool executable,
                      bool stalled)
{
    if (e->executable != executable)
        m->stats.executable += executable ? 1u : UINT32_MAX;
    if (e->stalled != stalled)
        node_mempool_unplace(m, e); /* its place in the heap changes */
    e->account->waiting_bytes -= waiting_bytes(e);
    e->executable = executable;
    e->stalled = stalled;
    e->account->waiting_bytes += waiting_bytes(e);
    node_mempool_place(m, e);
}

/* Takes the account's sums and head back to where a walk from its front has them before transaction
 * number `first`.  Returns whether the run reaches so far. */
static bool rewind_to(struct node_mempool *m, struct mempool_account *a, uint32_t first)
{
    struct mempool_head *head = &m->heads[a->slot];
    const struct mempool_entry *before = first == 0 ? NULL : a->tx[a->start + first - 1u];
    if (head->index >= first)
        head->entry = NULL;
    head->alone = head->index + 1u == a->count;
    if (before == NULL || before->nonce < a->nonce) {
        a->cost = (struct mempool_sum){0};
        a->next = a->nonce;
        a->stalled = false;
        return true;
    }
    for (uint32_t i = first; i < a->count; i++, m->steps++)
        mempool_sum_sub(&a->cost, &a->tx[a->start + i]->cost);
    if (before->executable) {
        a->next = before->nonce + 1u;
        a->stalled = before->stalled;
    }
    return before->executable;
}

/* Invariants 1 and 4, and the head. */
static void refresh(struct node_mempool *m, struct mempool_account *a)
{
    const uint32_t first = node_mempool_account_position(a, a->dirty_from);
    bool run = rewind_to(m, a, first), behind_newcomer = false;
    for (uint32_t i = first; i < a->count; i++, m->steps++) {
        struct mempool_entry *e = a->tx[a->start + i];
        if (e->nonce >= a->nonce) {
            mempool_sum_add(&a->cost, &e->cost);
            run = run && e->nonce == a->next &&
                  (e->holds > 0 || (mempool_sum_within(&a->cost, &a->balance) &&
                                    node_mempool_covers(m, &e->fee_cap, &e->tip_cap)));
            if (run) {
                a->next++;
                a->stalled =
                    a->stalled || (e->holds == 0 && mempool_underpays(m, &e->fee_cap, &e->tip_cap));
            }
        }
        behind_newcomer = behind_newcomer || e == m->arrival.newcomer;
        if (m->options.by_arrival && run)
            node_mempool_restamp(m, e, i == 0 ? NULL : a->tx[a->start + i - 1u], behind_newcomer);
        set_state(m, e, run, run && a->stalled);
        if (m->heads[a->slot].entry == NULL && run && e->holds == 0)
            set_head(m, a, i);
    }
}

bool node_mempool_account_can_swap(const struct node_mempool *m, const struct mempool_entry *old,
                                   bool stalled)
{
    const struct mempool_account *a = old->account;
    /* By arrival, all its successors get its stamp. */
    if (m->options.by_arrival || a->dirty || old->stalled != stalled ||
        a->count <= mempool_loose(m))
        return false;
    const struct mempool_entry *kept = a->tx[a->start + a->count - mempool_loose(m) - 1u];
    return old->nonce <= kept->nonce && kept->executable;
}

void node_mempool_account_swapped(struct node_mempool *m, struct mempool_entry *e, bool stalled)
{
    struct mempool_account *a = e->account;
    const uint32_t at = node_mempool_account_position(a, e->nonce);
    set_state(m, e, true, stalled);
    if (m->heads[a->slot].index == at)
        set_head(m, a, at);
    a->dirty_from = a->tx[a->start + a->count - mempool_loose(m)]->nonce;
}

void node_mempool_flush(struct node_mempool *m, bool ask, bool drop)
{
    while (m->dirty != NULL) {
        struct mempool_account *a = m->dirty;
        if (ask && a->count > 0) /* if it cannot be read, what was known stays */
            (void)m->options.account(m->options.accounts_self, &a->addr, &a->nonce, &a->balance);
        if (ask || drop)
            a->dirty_from = 0;
        if (a->dirty_from == 0)
            judge(m, a, drop); /* a is dirty and stays where it is in the list meanwhile */
        /* A long run may have lost one of its transactions. */
        node_mempool_account_trim(m, a, mempool_loose(m));
        m->dirty = a->next_dirty;
        a->dirty = false;
        if (a->count == 0)
            account_free(m, a);
        else
            refresh(m, a);
    }
}
