#include "node/mempool/mempool.h"

#include <stdlib.h>

#include "base/core/assert.h"
#include "executor/block/costs.h"
#include "node/mempool/arrival.h"
#include "node/mempool/mempool_internal.h"

#define TTL_NS (UINT64_C(3) * 3600u * 1000000000u)

/* The pointer counts twice, and malloc adds up to 16 bytes and rounds up to 16 each time. */
_Static_assert(sizeof(struct mempool_entry) + sizeof(struct mempool_account) +
                       4u * sizeof(struct mempool_entry *) + 3u * 32u <=
                   NODE_MEMPOOL_TX_BYTES,
               "a transaction takes more than is counted");

const char *node_mempool_text(enum node_mempool_verdict v)
{
    switch (v) {
    case NODE_MEMPOOL_OK:
        return "ok";
    case NODE_MEMPOOL_QUEUED:
        return "queued behind a nonce gap";
    case NODE_MEMPOOL_KNOWN:
        return "already known";
    case NODE_MEMPOOL_NONCE_LOW:
        return "nonce too low";
    case NODE_MEMPOOL_NONCE_FAR:
        return "nonce too high";
    case NODE_MEMPOOL_UNDERPRICED:
        return "transaction underpriced";
    case NODE_MEMPOOL_REPLACE_UNDERPRICED:
        return "replacement transaction underpriced";
    case NODE_MEMPOOL_FUNDS:
        return "insufficient funds for gas * price + value";
    case NODE_MEMPOOL_GAS:
        return "exceeds block gas limit";
    case NODE_MEMPOOL_ACCOUNT_LIMIT:
        return "account limit exceeded";
    case NODE_MEMPOOL_HELD:
        return "replacement refused: transaction with this nonce is in a block under way";
    case NODE_MEMPOOL_UNREADABLE:
        return "the sender's account cannot be read: try another node";
    case NODE_MEMPOOL_NOMEM:
        return "out of memory";
    case NODE_MEMPOOL_PAUSED:
        return "txpool is full: settlement on L1 is too far behind, try again later";
    case NODE_MEMPOOL_FULL:
        return "txpool is full";
    case NODE_MEMPOOL_GAS_CAP:
        return exec_tx_verdict_text(EXEC_TX_GAS_CAP);
    case NODE_MEMPOOL_SIZE:
        return "oversized data: the cap is 131072 bytes a transaction in protocol version 1; in "
               "version 2, 135168 bytes with 131072 of calldata; and it must fit the genesis's "
               "payload";
    case NODE_MEMPOOL_COUNT:
        break;
    }
    return "unknown";
}

struct node_mempool *node_mempool_new(const struct node_mempool_options *options)
{
    struct node_mempool *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    m->options = *options;
    m->base_fee = m->price_min = m->priced_at = options->base_fee_min;
    if (m->options.version == 0)
        m->options.version = 1;
    if (m->options.ttl_ns == 0)
        m->options.ttl_ns = TTL_NS;
    /* One more account than transactions: a newcomer's exists before the newcomer. */
    size_t n = (size_t)options->max_txs + 1u;
    m->accounts = calloc(n, sizeof(struct mempool_account *));
    m->heads = calloc(n, sizeof *m->heads);
    m->picks = calloc(n, sizeof *m->picks);
    m->pay = calloc(n, sizeof *m->pay);
    bool ok =
        m->accounts != NULL && m->heads != NULL && m->picks != NULL && m->pay != NULL &&
        node_mempool_index_init(&m->by_hash, options->max_txs, offsetof(struct mempool_entry, hash),
                                TD_HASH_BYTES) &&
        node_mempool_index_init(&m->by_addr, options->max_txs,
                                offsetof(struct mempool_account, addr), TD_ADDR_BYTES) &&
        node_mempool_index_init(&m->marks, 0, offsetof(struct mempool_mark, hash), TD_HASH_BYTES);
    if (ok)
        return m;
    node_mempool_free(m);
    return NULL;
}

void node_mempool_free(struct node_mempool *m)
{
    if (m == NULL)
        return;
    for (uint32_t slot = 0; slot < m->account_count; slot++) {
        struct mempool_account *a = m->accounts[slot];
        for (uint32_t i = 0; i < a->count; i++)
            free(a->tx[a->start + i]);
        free(a->tx);
        free(a);
    }
    node_mempool_holds_free(m);
    node_mempool_index_free(&m->by_hash);
    node_mempool_index_free(&m->by_addr);
    node_mempool_index_free(&m->marks);
    free(m->accounts);
    free(m->heads);
    free(m->picks);
    free(m->pay);
    free(m);
}

/* ---- add */

/* Is `now` at least a tenth above `was`, rounded up, and above it at all? */
static bool raised(const struct exec_u256 *was, const struct exec_u256 *now)
{
    struct exec_u256 ten = exec_u256_of(10), one = exec_u256_of(1), tenth, rest, need;
    exec_u256_div(&tenth, was, &ten);
    exec_u256_mod(&rest, was, &ten);
    if (!exec_u256_is_zero(&rest) || exec_u256_is_zero(&tenth))
        (void)exec_u256_add(&tenth, &tenth, &one);
    return !exec_u256_add(&need, was, &tenth) && exec_u256_cmp(now, &need) >= 0;
}

/* gas_limit * fee_cap + value; false: over 2^256 - 1. */
static bool cost_of(const struct exec_tx *tx, struct exec_u256 *cost)
{
    struct exec_u256 gas = exec_u256_of(tx->gas_limit);
    return !exec_u256_mul_checked(cost, &gas, &tx->fee_cap) &&
           !exec_u256_add(cost, cost, &tx->value);
}

struct adding {
    const struct exec_tx *tx;
    struct mempool_account *account; /* NULL: none of its transactions is here */
    struct mempool_entry *replaced;  /* has its nonce, or is the sender's last at its limit */
    uint64_t stamp;                  /* reserved; 0: none */
    uint64_t nonce;                  /* of the account */
    struct exec_u256 balance, cost;
    size_t raw_len;
    bool executable, stalled;
};

/* What its predecessors and itself cost, against the balance.  Only the last mempool_loose of its
 * successors may be left unpaid, which bounds the walk (rule 2). */
static bool affordable(struct node_mempool *m, const struct adding *a)
{
    const struct mempool_account *acc = a->account;
    struct mempool_sum sum = acc == NULL ? (struct mempool_sum){0} : acc->cost;
    mempool_sum_add(&sum, &a->cost);
    if (a->replaced != NULL && a->replaced->nonce == a->tx->nonce)
        mempool_sum_sub(&sum, &a->replaced->cost);
    for (uint32_t unpaid = 0; !mempool_sum_within(&sum, &a->balance); unpaid++, m->steps++) {
        if (acc == NULL || unpaid == acc->count || unpaid == mempool_loose(m))
            return false;
        const struct mempool_entry *e = acc->tx[acc->start + acc->count - 1u - unpaid];
        if (e->nonce <= a->tx->nonce)
            return false;
        mempool_sum_sub(&sum, &e->cost);
    }
    return true;
}

/* Takes the account from the offer or from the pool's record, where that is as new as the last
 * block settled; a later block's settle then corrects it.  An offer never changes a record, which
 * may be the newer of the two. */
static bool meet_offered(const struct node_mempool *m, struct adding *a)
{
    const struct node_mempool_sender *offered = m->offered;
    if (offered == NULL)
        return false;
    if (a->account == NULL) {
        a->nonce = offered->nonce;
        a->balance = offered->balance;
        return !m->offered_is_old;
    }
    a->nonce = a->account->nonce;
    a->balance = a->account->balance;
    return m->offered_is_old ||
           (a->nonce == offered->nonce && exec_u256_eq(&a->balance, &offered->balance));
}

/* The account as it is now: what it says may be newer than the last block settled here.
 * False: it cannot be read. */
static bool meet(struct node_mempool *m, struct adding *a)
{
    a->account = node_mempool_account_find(m, &a->tx->sender);
    if (meet_offered(m, a))
        return true;
    if (!m->options.account(m->options.accounts_self, &a->tx->sender, &a->nonce, &a->balance))
        return false;
    if (a->account == NULL ||
        (a->account->nonce == a->nonce && exec_u256_eq(&a->account->balance, &a->balance)))
        return true;
    a->account->nonce = a->nonce;
    a->account->balance = a->balance;
    node_mempool_dirty(m, a->account);
    node_mempool_flush(m, false, false);
    a->account = node_mempool_account_find(m, &a->tx->sender); /* it may have lost all it had */
    return true;
}

/* ---- a sender's limits: rule 8 */

static uint32_t run_max(const struct node_mempool_options *o)
{
    const uint32_t share = o->max_txs - o->max_txs / 8u;
    const uint32_t most = share < TD_TXS_PER_BLOCK_MAX ? share : TD_TXS_PER_BLOCK_MAX;
    return most > o->per_account ? most : o->per_account;
}

bool node_mempool_outbids(const struct exec_tx *tx, const struct exec_u256 *fee_cap,
                          const struct exec_u256 *tip_cap)
{
    return raised(fee_cap, &tx->fee_cap) && raised(tip_cap, &tx->tip_cap);
}

/* For a newcomer that would be the account's transaction number `at`. */
static bool at_limit(const struct node_mempool *m, const struct adding *a, uint32_t at)
{
    const struct node_mempool_options *o = &m->options;
    const struct mempool_account *acc = a->account;
    const uint32_t loose = mempool_loose(m);
    const uint32_t most = m->slack ? loose : o->per_account;
    if (acc->count >= most && o->has_code != NULL && o->has_code(o->accounts_self, &acc->addr))
        return true;
    if (acc->count >= loose &&
        (acc->stalled || mempool_underpays(m, &a->tx->fee_cap, &a->tx->tip_cap)))
        return true;
    if (a->executable)
        return false;
    const bool gapped = a->tx->nonce - a->nonce > at - node_mempool_account_position(acc, a->nonce);
    return (gapped && node_mempool_account_gapped(acc) >= most) ||
           acc->count - node_mempool_account_position(acc, acc->next) >= loose;
}

/* Among the sender's other transactions: finds the one that must leave for it, if any. */
static enum node_mempool_verdict find_place(const struct node_mempool *m, struct adding *a)
{
    const struct mempool_account *acc = a->account;
    const uint32_t at = node_mempool_account_position(acc, a->tx->nonce);
    a->stalled = a->stalled || (a->executable && at > 0 && acc->tx[acc->start + at - 1u]->stalled);
    if (at < acc->count && acc->tx[acc->start + at]->nonce == a->tx->nonce) {
        a->replaced = acc->tx[acc->start + at];
        if (a->replaced->holds > 0)
            return NODE_MEMPOOL_HELD;
        return node_mempool_outbids(a->tx, &a->replaced->fee_cap, &a->replaced->tip_cap)
                   ? NODE_MEMPOOL_OK
                   : NODE_MEMPOOL_REPLACE_UNDERPRICED;
    }
    if (!at_limit(m, a, at))
        return NODE_MEMPOOL_OK;
    if (at == acc->count)
        return NODE_MEMPOOL_ACCOUNT_LIMIT;
    struct mempool_entry *last = acc->tx[acc->start + acc->count - 1u];
    a->replaced = last->holds == 0 ? last : NULL; /* a held one is about to leave anyway */
    return NODE_MEMPOOL_OK;
}

/* Once its place is found: would it take the sender's bytes beyond per_account of the largest? */
static bool too_large(const struct node_mempool *m, const struct adding *a)
{
    const struct node_mempool_options *o = &m->options;
    const struct mempool_account *acc = a->account;
    const uint64_t most = (uint64_t)o->per_account * exec_tx_bytes_max(o->version);
    const size_t freed = a->replaced == NULL ? 0 : a->replaced->raw_len;
    if (acc == NULL || a->raw_len <= freed)
        return false;
    const uint64_t more = a->raw_len - freed;
    if ((!a->executable || a->stalled) && acc->waiting_bytes + more > most)
        return true;
    return acc->bytes + more > most && a->tx->nonce > a->nonce && o->has_code != NULL &&
           o->has_code(o->accounts_self, &acc->addr);
}

/* ---- admission */

static enum node_mempool_verdict judge(struct node_mempool *m, struct adding *a)
{
    const struct exec_tx *tx = a->tx;
    if (tx->gas_limit > m->options.block_gas)
        return NODE_MEMPOOL_GAS;
    if (exec_u256_cmp(&tx->fee_cap, &m->options.base_fee_min) < 0)
        return NODE_MEMPOOL_UNDERPRICED;
    if (!meet(m, a))
        return NODE_MEMPOOL_UNREADABLE;
    if (tx->nonce < a->nonce)
        return NODE_MEMPOOL_NONCE_LOW;
    const uint64_t next = a->account == NULL ? a->nonce : a->account->next;
    if (tx->nonce == UINT64_MAX)
        return NODE_MEMPOOL_NONCE_FAR;
    if (tx->nonce - a->nonce > run_max(&m->options))
        return tx->nonce > next ? NODE_MEMPOOL_NONCE_FAR : NODE_MEMPOOL_ACCOUNT_LIMIT;
    a->executable = tx->nonce <= next && node_mempool_covers(m, &tx->fee_cap, &tx->tip_cap);
    a->stalled = a->executable && mempool_underpays(m, &tx->fee_cap, &tx->tip_cap);
    const enum node_mempool_verdict v = a->account == NULL ? NODE_MEMPOOL_OK : find_place(m, a);
    if (v != NODE_MEMPOOL_OK)
        return v;
    if (too_large(m, a))
        return NODE_MEMPOOL_ACCOUNT_LIMIT;
    return cost_of(tx, &a->cost) && affordable(m, a) ? NODE_MEMPOOL_OK : NODE_MEMPOOL_FUNDS;
}

static struct mempool_entry *entry_new(struct node_mempool *m, const struct adding *a,
                                       struct td_bytes raw)
{
    struct mempool_entry *e = malloc(sizeof *e + raw.len);
    if (e == NULL)
        return NULL;
    const uint64_t intrinsic = exec_tx_intrinsic_gas(a->tx), floor = exec_tx_floor_gas(a->tx);
    *e = (struct mempool_entry){.hash = a->tx->hash,
                                .sender = a->tx->sender,
                                .nonce = a->tx->nonce,
                                .gas_limit = a->tx->gas_limit,
                                .intrinsic_gas = intrinsic > floor ? intrinsic : floor,
                                .fee_cap = a->tx->fee_cap,
                                .tip_cap = a->tx->tip_cap,
                                .value = a->tx->value,
                                .cost = a->cost,
                                .raw_len = (uint32_t)raw.len,
                                .heap_index = MEMPOOL_NOWHERE};
    if (raw.len > 0)
        memcpy(e->raw, raw.ptr, raw.len);
    node_mempool_price(m, e);
    return e;
}

/* Everything that can fail has not changed anything yet but the newcomer's account, which flush
 * frees again when it stays empty. */
static enum node_mempool_verdict enter(struct node_mempool *m, struct adding *a,
                                       struct mempool_entry *e)
{
    struct mempool_newcomer n = {.entry = e,
                                 .sender = &a->tx->sender,
                                 .replaced = a->replaced,
                                 .runs = a->executable && !a->stalled};
    struct mempool_account *acc = a->account;
    if (acc == NULL)
        acc = node_mempool_account_new(m, &a->tx->sender, a->nonce, &a->balance);
    if (acc == NULL)
        return NODE_MEMPOOL_NOMEM;
    if (acc->count == 0)
        node_mempool_dirty(m, acc);
    if (!node_mempool_account_reserve(acc))
        return NODE_MEMPOOL_NOMEM;
    if (!node_mempool_make_room(m, &n))
        return m->options.by_arrival ? NODE_MEMPOOL_FULL : NODE_MEMPOOL_UNDERPRICED;
    e->holds = node_mempool_mark_take(m, &e->hash);
    bool swap = false;
    if (a->replaced != NULL) {
        if (a->replaced->nonce == e->nonce) {
            m->stats.replaced++;
            swap = e->holds == 0 && node_mempool_account_can_swap(m, a->replaced, a->stalled);
        } else {
            m->stats.evicted++;
        }
        node_mempool_drop(m, a->replaced);
    }
    e->arrival = node_mempool_is_reserved(m, a->stamp) ? a->stamp : ++m->arrivals;
    m->arrival.newcomer = e;
    node_mempool_note_cap(m, &e->fee_cap);
    e->since_ns = m->now_ns;
    bool put = node_mempool_index_put(&m->by_hash, e);
    TD_ASSERT(put); /* sized for max_txs */
    (void)node_mempool_account_reserve(acc);
    node_mempool_account_insert(m, acc, e);
    m->stats.txs++;
    m->stats.held += e->holds > 0 ? 1u : 0u;
    m->stats.bytes += (uint64_t)e->raw_len + NODE_MEMPOOL_TX_BYTES;
    m->stats.added++;
    if (swap)
        node_mempool_account_swapped(m, e, a->stalled);
    return NODE_MEMPOOL_OK;
}

uint64_t node_mempool_native_before(struct td_bytes raw, uint32_t auth_count)
{
    const uint64_t lists = exec_native_lists(raw),
                   keys = (uint64_t)auth_count * EXEC_NATIVE_RECOVER;
    return exec_native_entry(raw) + (lists > keys ? lists : keys);
}

/* Else every block would skip it, unpaid, and have spent on it what the others need. */
static bool runs_alone(const struct node_mempool_options *o, const struct exec_tx *tx,
                       struct td_bytes raw)
{
    uint64_t most;
    if (__builtin_mul_overflow(tx->gas_limit, o->native_per_gas, &most) || most > o->tx_native_max)
        most = o->tx_native_max;
    return o->block_native == 0 ||
           node_mempool_native_before(raw, tx->auth_count) + most <= o->block_native;
}

/* [P-17.1] */
static enum node_mempool_verdict within_caps(const struct node_mempool_options *o,
                                             const struct exec_tx *tx, struct td_bytes raw)
{
    if (raw.len > exec_tx_bytes_max(o->version) || tx->data.len > TD_TX_DATA_BYTES_MAX ||
        (tx->is_create && !exec_initcode_fits(tx->data, o->version - 1u)) ||
        (o->payload_bytes != 0 && raw.len + 4 > o->payload_bytes))
        return NODE_MEMPOOL_SIZE;
    if (o->version == 1)
        return runs_alone(o, tx, raw) ? NODE_MEMPOOL_OK : NODE_MEMPOOL_GAS;
    return tx->gas_limit <= EXEC_TX_GAS_MAX ? NODE_MEMPOOL_OK : NODE_MEMPOOL_GAS_CAP;
}

static enum node_mempool_verdict add(struct node_mempool *m, const struct exec_tx *tx,
                                     struct td_bytes raw, uint64_t stamp)
{
    struct adding a = {.tx = tx, .stamp = stamp, .raw_len = raw.len};
    if (node_mempool_index_find(&m->by_hash, tx->hash.b) != NULL)
        return NODE_MEMPOOL_KNOWN;
    enum node_mempool_verdict v = within_caps(&m->options, tx, raw);
    if (v == NODE_MEMPOOL_OK)
        v = judge(m, &a);
    if (v != NODE_MEMPOOL_OK)
        return v;
    struct mempool_entry *e = entry_new(m, &a, raw);
    if (e == NULL)
        return NODE_MEMPOOL_NOMEM;
    v = enter(m, &a, e);
    if (v != NODE_MEMPOOL_OK)
        free(e);
    node_mempool_flush(m, false, false);
    m->arrival.newcomer = NULL;
    return v != NODE_MEMPOOL_OK || e->executable ? v : NODE_MEMPOOL_QUEUED;
}

enum node_mempool_verdict node_mempool_add(struct node_mempool *m, const struct exec_tx *tx,
                                           struct td_bytes raw, uint64_t now_ns)
{
    return node_mempool_add_stamped(m, tx, raw, 0, now_ns);
}

enum node_mempool_verdict node_mempool_add_stamped(struct node_mempool *m, const struct exec_tx *tx,
                                                   struct td_bytes raw, uint64_t stamp,
                                                   uint64_t now_ns)
{
    if (now_ns > m->now_ns)
        m->now_ns = now_ns;
    enum node_mempool_verdict v = m->paused ? NODE_MEMPOOL_PAUSED : add(m, tx, raw, stamp);
    if (v > NODE_MEMPOOL_QUEUED)
        m->stats.refused[v]++;
    return v;
}

/* ---- the rest */

/* What version 1 admits is within version 2's sizes: only the cap on gas is new. */
uint32_t node_mempool_upgrade(struct node_mempool *m, uint32_t version)
{
    const uint32_t before = m->stats.txs;
    if (version <= m->options.version)
        return 0;
    m->options.version = version;
    for (uint32_t slot = 0; slot < m->account_count; slot++) {
        struct mempool_account *a = m->accounts[slot];
        for (uint32_t i = a->count; i-- > 0;) {
            struct mempool_entry *e = a->tx[a->start + i];
            if (e->holds == 0 && e->gas_limit > EXEC_TX_GAS_MAX)
                node_mempool_drop(m, e);
        }
    }
    const uint32_t dropped = before - m->stats.txs;
    m->stats.refused[NODE_MEMPOOL_GAS_CAP] += dropped;
    node_mempool_flush(m, false, false);
    return dropped;
}

void node_mempool_count_refused(struct node_mempool *m, enum node_mempool_verdict v)
{
    m->stats.refused[v]++;
}

void node_mempool_allow_slack(struct node_mempool *m, bool allowed)
{
    m->slack = allowed;
}

void node_mempool_offer_sender(struct node_mempool *m, const struct node_mempool_sender *sender,
                               uint64_t executed)
{
    m->offered = sender;
    m->offered_is_old = sender != NULL && sender->height < executed;
}

bool node_mempool_is_paused(const struct node_mempool *m)
{
    return m->paused;
}

void node_mempool_pause(struct node_mempool *m, bool paused)
{
    m->paused = paused;
}

uint64_t node_mempool_nonce(const struct node_mempool *m, const struct td_addr *addr)
{
    uint64_t next = 0;
    struct exec_u256 balance;
    (void)m->options.account(m->options.accounts_self, addr, &next, &balance);
    const struct mempool_account *a = node_mempool_account_find(m, addr);
    if (a == NULL)
        return next;
    bool on = next > a->next; /* past what is known of the run */
    if (!on)
        next = a->next;
    on = on || m->options.by_arrival; /* there, a low fee cap ends the run */
    for (uint32_t i = node_mempool_account_position(a, next); i < a->count; i++) {
        const struct mempool_entry *e = a->tx[a->start + i];
        on = on || (e->nonce >= next && e->holds > 0);
        if (on && e->nonce >= next && (e->holds > 0 || e->nonce == next))
            next = e->nonce + 1u;
    }
    return next;
}

void node_mempool_stats(const struct node_mempool *m, struct node_mempool_stats *out)
{
    *out = m->stats;
    out->queued = m->stats.txs - m->stats.executable;
    out->senders = m->account_count;
}

/* The oldest one behind the gap decides: a sender can renew any single one by replacing it. */
static bool outstays_slack(const struct node_mempool *m, const struct mempool_account *a)
{
    for (uint32_t i = a->count - node_mempool_account_gapped(a); i < a->count; i++)
        if (m->now_ns - a->tx[a->start + i]->since_ns > NODE_MEMPOOL_SLACK_NS)
            return true;
    return false;
}

void node_mempool_expire(struct node_mempool *m, uint64_t now_ns)
{
    if (now_ns > m->now_ns)
        m->now_ns = now_ns;
    while (m->oldest != NULL && m->now_ns - m->oldest->since_ns > m->options.ttl_ns) {
        node_mempool_drop(m, m->oldest);
        m->stats.expired++;
    }
    for (uint32_t slot = 0; slot < m->account_count; slot++) {
        struct mempool_account *a = m->accounts[slot];
        if (a->count > m->options.per_account && outstays_slack(m, a))
            node_mempool_account_trim(m, a, m->options.per_account);
    }
    node_mempool_flush(m, false, false);
}
