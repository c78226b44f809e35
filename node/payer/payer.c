#include "node/payer/payer.h"

#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/secret.h"
#include "chain/envelope/enclose.h"
#include "common/codes.h"
#include "consensus/opening.h"
#include "node/shell/thread.h"

#define MINUTE_NS UINT64_C(60000000000)
#define HOLD_NS (5u * MINUTE_NS) /* four lives of an envelope */
#define SEALINGS_MAX 4u
#define SENDER_MAX 64u       /* nonces beyond an account's */
#define CLIENT_BUCKETS 4096u /* clients that collide share a limit */
#define STUCK_BLOCKS 8u

static const char UNFUNDED[] = "the account that pays for this node's envelopes lacks funds";

struct held {
    struct exec_tx tx; /* without its views */
    struct exec_u256 cost;
    uint64_t since_ns;
    uint32_t sealings;
    uint64_t payer_nonce; /* these two: of its newest envelope */
    uint64_t opens_by;    /* a height; 0: none is under way.  UINT64_MAX: it is being sealed */
    uint8_t raw[];
};

struct node_payer {
    struct node_job job; /* first */
    struct node_payer_options o;
    struct l1_signer signer;
    struct td_addr addr;
    struct node_mailbox *mailbox;
    struct node_thread *thread;

    struct held *sealing; /* NULL: the thread is idle.  Else the next four are its own */
    struct envelope_list list;
    struct envelope_plan plan;
    uint8_t sealed[ENVELOPE_TX_BYTES_MAX];
    size_t sealed_bytes;

    struct held *held[NODE_PAYER_HELD_MAX]; /* oldest first */
    uint32_t count;
    uint64_t nonce, stuck_blocks; /* the payer's, and for how long its transactions have waited */
    uint64_t salt, busy_until_ns[CLIENT_BUCKETS];
    uint64_t dropped;
    const char *error;
    char why[ENVELOPE_WHY_BYTES];
};

static struct td_bytes raw_of(const struct held *h)
{
    return td_bytes_of(h->raw, h->tx.encoded_bytes);
}

static bool read_account(const struct node_payer *p, const struct td_addr *addr,
                         struct exec_account *out)
{
    struct node_chain *chain = node_shell_chain(p->o.shell);
    node_chain_lock(chain);
    const enum td_error err = node_chain_account(chain, addr, out);
    node_chain_unlock(chain);
    return err == TD_OK;
}

static void forget(struct node_payer *p, uint32_t i)
{
    td_secret_wipe(p->held[i], sizeof(struct held) + p->held[i]->tx.encoded_bytes);
    free(p->held[i]);
    memmove(p->held + i, p->held + i + 1, (--p->count - i) * sizeof(struct held *));
}

/* p->count: none. */
static uint32_t index_of(const struct node_payer *p, const struct td_addr *sender, uint64_t nonce)
{
    uint32_t i = 0;
    while (i < p->count &&
           (p->held[i]->tx.nonce != nonce || !td_addr_eq(&p->held[i]->tx.sender, sender)))
        i++;
    return i;
}

/* Whether no leader takes a transaction with these fees now. */
static bool underpays(const struct node_payer *p, const struct node_mempool_tx *tx)
{
    struct envelope_offer offer;
    return node_shell_offer(p->o.shell, &offer) == NULL &&
           (exec_u256_u64_or_max(&tx->tip_cap) < offer.tip ||
            exec_u256_u64_or_max(&tx->fee_cap) < offer.base_fee + offer.tip);
}

/* Judges `tx` against a transaction with its nonce that was sent in the clear.  No pool learns of
 * an envelope's content, so unless that one is stuck it would run first. */
static enum node_mempool_verdict check_against_clear(const struct node_payer *p,
                                                     const struct exec_tx *tx)
{
    struct node_mempool_tx rival;
    if (!node_mempool_find_nonce(node_shell_mempool(p->o.shell), &tx->sender, tx->nonce, &rival))
        return NODE_MEMPOOL_OK;
    if (td_hash_eq(&rival.hash, &tx->hash))
        return NODE_MEMPOOL_KNOWN;
    if (rival.held || !underpays(p, &rival))
        return NODE_MEMPOOL_HELD;
    return node_mempool_outbids(tx, &rival.fee_cap, &rival.tip_cap)
               ? NODE_MEMPOOL_OK
               : NODE_MEMPOOL_REPLACE_UNDERPRICED;
}

/* ---- sending */

static void note_error(struct node_payer *p, const char *error)
{
    if (error != NULL && error != p->error) {
        const struct td_log_field why = TD_LOG_STR("why", error);
        td_log_put(p->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                    .mod = "rpc",
                                                    .msg = "cannot send envelopes",
                                                    .code = NODE_T_PAYER,
                                                    .hint = "see docs/use/encrypted.md",
                                                    .fields = &why,
                                                    .field_count = 1});
    }
    p->error = error;
}

static bool send_signed(struct node_payer *p, struct td_bytes raw)
{
    _Alignas(16) uint8_t lists[EXEC_TX_ARENA_BYTES(0)]; /* it has none */
    struct td_arena arena;
    struct exec_tx tx;
    td_arena_init(&arena, lists, sizeof lists);
    const enum exec_tx_verdict decoded = exec_tx_decode(&tx, &arena, raw, p->o.chain_id);
    TD_ASSERT(decoded == EXEC_TX_OK);
    tx.sender = p->addr;
    const enum node_mempool_verdict v = node_shell_submit(p->o.shell, &tx, raw);
    const bool taken = v == NODE_MEMPOOL_OK || v == NODE_MEMPOOL_QUEUED;
    note_error(p, taken ? NULL : v == NODE_MEMPOOL_FUNDS ? UNFUNDED : node_mempool_text(v));
    return taken;
}

static void seal(void *ctx, struct node_job *job)
{
    struct node_payer *p = ctx;
    (void)job;
    p->sealed_bytes =
        envelope_enclose(p->sealed, &p->signer, &p->list, &p->plan, raw_of(p->sealing));
}

static void seal_next(struct node_payer *p)
{
    const uint64_t nonce = node_mempool_nonce(node_shell_mempool(p->o.shell), &p->addr);
    struct envelope_offer offer;
    struct exec_account a;
    /* More than a block opens would only age in the pool. */
    if (p->sealing != NULL || node_shell_offer(p->o.shell, &offer) != NULL ||
        !read_account(p, &p->addr, &a) || nonce >= a.nonce + BFT_DUE_MAX)
        return;
    for (uint32_t i = 0; i < p->count; i++) {
        struct held *h = p->held[i];
        /* What execution would skip must not be opened: it would be public and still valid. */
        if (h->opens_by != 0 || !read_account(p, &h->tx.sender, &a) || a.nonce != h->tx.nonce ||
            exec_u256_cmp(&h->cost, &a.balance) > 0 ||
            check_against_clear(p, &h->tx) != NODE_MEMPOOL_OK ||
            !envelope_plan(&p->plan, p->why, &offer, &h->tx))
            continue;
        p->plan.terms.payer = p->addr;
        p->plan.terms.nonce = h->payer_nonce = nonce;
        if (!td_hash_eq(&p->list.hash, &offer.list->hash))
            p->list = *offer.list;
        p->sealing = h;
        h->opens_by = UINT64_MAX;
        node_thread_put(p->thread, &p->job);
        return;
    }
}

static void on_sealed(struct node_job *job)
{
    struct node_payer *p = (struct node_payer *)job;
    struct held *h = p->sealing;
    p->sealing = NULL;
    h->opens_by = 0;
    if (!send_signed(p, td_bytes_of(p->sealed, p->sealed_bytes)))
        return; /* again after the next block */
    h->opens_by = p->plan.terms.last_height + 1u;
    h->sealings++;
    seal_next(p);
}

static void on_dropped(struct node_job *job)
{
    ((struct node_payer *)job)->sealing = NULL;
}

/* An envelope whose fees have fallen behind holds up all later ones.  Its cap must not rise above
 * its plaintext's, so an empty transfer takes its nonce. */
static void cancel_underpriced(struct node_payer *p)
{
    struct node_mempool_tx first;
    struct envelope_offer offer;
    uint8_t raw[L1_TX_OVERHEAD_BYTES];
    struct td_writer w;
    if (node_shell_offer(p->o.shell, &offer) != NULL ||
        !node_mempool_find_nonce(node_shell_mempool(p->o.shell), &p->addr, p->nonce, &first))
        return;
    const uint64_t bound = envelope_fee_bound(offer.base_fee);
    const uint64_t cap = exec_u256_u64_or_max(&first.fee_cap),
                   tip = exec_u256_u64_or_max(&first.tip_cap);
    if ((bound | offer.tip | cap | tip) > UINT64_MAX / 8u ||
        (cap >= bound + offer.tip && tip >= offer.tip))
        return;
    struct l1_fees fees = {.tip = 2u * (tip > offer.tip ? tip : offer.tip) + 1u};
    fees.cap = 2u * (cap > bound ? cap : bound) + fees.tip;
    td_writer_init(&w, raw, sizeof raw);
    if (l1_tx_sign(&w, &first.hash, &p->signer, p->nonce, &fees,
                   &(struct l1_call){.to = p->addr, .gas_limit = 21000}) == TD_OK)
        (void)send_signed(p, td_bytes_of(raw, w.len));
}

/* False: it has a receipt, or is given up.  `height`: not above that of the accounts. */
static bool follow(struct node_payer *p, struct held *h, uint64_t height)
{
    struct exec_account sender;
    if (h == p->sealing || !read_account(p, &h->tx.sender, &sender))
        return true;
    if (sender.nonce > h->tx.nonce)
        return false;
    /* The payer's account may be a block ahead of `height`. */
    if (p->nonce > h->payer_nonce && h->opens_by > height + 2u)
        h->opens_by = height + 2u;
    if (height < h->opens_by)
        return true;
    h->opens_by = 0;
    if (h->sealings < SEALINGS_MAX && td_clock_mono_ns(&p->o.clock) - h->since_ns < HOLD_NS)
        return true;
    p->dropped++;
    TD_LOG(p->o.log, TD_LOG_INFO, "rpc", "encrypted transaction given up",
           TD_LOG_U64("envelopes", h->sealings));
    return false;
}

void node_payer_block(struct node_payer *p)
{
    const uint64_t height = node_chain_executed(node_shell_chain(p->o.shell));
    struct exec_account payer;
    if (!read_account(p, &p->addr, &payer))
        return;
    const bool waits = node_mempool_nonce(node_shell_mempool(p->o.shell), &p->addr) > payer.nonce;
    p->stuck_blocks = waits && payer.nonce == p->nonce ? p->stuck_blocks + 1u : 0;
    p->nonce = payer.nonce;
    if (p->stuck_blocks % STUCK_BLOCKS == STUCK_BLOCKS - 1u)
        cancel_underpriced(p);
    for (uint32_t i = p->count; i-- > 0;)
        if (!follow(p, p->held[i], height))
            forget(p, i);
    seal_next(p);
}

/* ---- admission */

/* False: the cost exceeds 256 bits. */
static bool cost_of(struct exec_u256 *out, uint64_t gas_limit, const struct exec_u256 *fee_cap,
                    const struct exec_u256 *value)
{
    const struct exec_u256 gas = exec_u256_of(gas_limit);
    return !exec_u256_mul_checked(out, &gas, fee_cap) && !exec_u256_add(out, out, value);
}

/* Tells whether the balance covers `cost` after the sender's earlier transactions, on both paths.
 */
static bool is_funded(const struct node_payer *p, const struct exec_tx *tx,
                      const struct exec_account *a, struct exec_u256 cost)
{
    for (uint64_t nonce = a->nonce; nonce < tx->nonce; nonce++) {
        const uint32_t i = index_of(p, &tx->sender, nonce);
        struct exec_u256 earlier = {{0}};
        struct node_mempool_tx clear;
        if (i < p->count)
            earlier = p->held[i]->cost;
        else if (node_mempool_find_nonce(node_shell_mempool(p->o.shell), &tx->sender, nonce,
                                         &clear) &&
                 !cost_of(&earlier, clear.gas_limit, &clear.fee_cap, &clear.value))
            return false;
        if (exec_u256_add(&cost, &cost, &earlier))
            return false;
    }
    return exec_u256_cmp(&cost, &a->balance) <= 0;
}

static enum node_mempool_verdict check_against_held(const struct node_payer *p,
                                                    const struct exec_tx *tx)
{
    const uint32_t i = index_of(p, &tx->sender, tx->nonce);
    if (i == p->count)
        return p->count < NODE_PAYER_HELD_MAX ? NODE_MEMPOOL_OK : NODE_MEMPOOL_FULL;
    const struct held *rival = p->held[i];
    if (td_hash_eq(&rival->tx.hash, &tx->hash))
        return NODE_MEMPOOL_KNOWN;
    if (rival->opens_by != 0)
        return NODE_MEMPOOL_HELD;
    return node_mempool_outbids(tx, &rival->tx.fee_cap, &rival->tx.tip_cap)
               ? NODE_MEMPOOL_OK
               : NODE_MEMPOOL_REPLACE_UNDERPRICED;
}

/* As the mempool would judge it; fills *cost. */
static enum node_mempool_verdict check_admission(const struct node_payer *p, struct exec_u256 *cost,
                                                 const struct exec_tx *tx)
{
    struct exec_account a;
    if (node_mempool_is_paused(node_shell_mempool(p->o.shell)))
        return NODE_MEMPOOL_PAUSED;
    if (!read_account(p, &tx->sender, &a))
        return NODE_MEMPOOL_UNREADABLE;
    if (tx->nonce - a.nonce >= SENDER_MAX || tx->nonce < a.nonce)
        return tx->nonce < a.nonce ? NODE_MEMPOOL_NONCE_LOW : NODE_MEMPOOL_NONCE_FAR;
    enum node_mempool_verdict v = check_against_held(p, tx);
    if (v == NODE_MEMPOOL_OK)
        v = check_against_clear(p, tx);
    if (v != NODE_MEMPOOL_OK)
        return v;
    return cost_of(cost, tx->gas_limit, &tx->fee_cap, &tx->value) && is_funded(p, tx, &a, *cost)
               ? NODE_MEMPOOL_OK
               : NODE_MEMPOOL_FUNDS;
}

static bool can_pay(struct node_payer *p, const struct envelope_plan *plan)
{
    const struct exec_u256 gas = exec_u256_of(plan->gas_limit);
    struct exec_u256 cost = exec_u256_of(plan->fees.cap);
    struct exec_account payer;
    exec_u256_mul(&cost, &cost, &gas);
    if (read_account(p, &p->addr, &payer) && exec_u256_cmp(&cost, &payer.balance) <= 0)
        return true;
    note_error(p, UNFUNDED);
    return false;
}

/* A leaky bucket that holds a minute's worth. */
static bool charge(struct node_payer *p, uint64_t client, uint64_t now_ns)
{
    client ^= p->salt;
    uint64_t *until = &p->busy_until_ns[td_splitmix64(&client) % CLIENT_BUCKETS];
    const uint64_t later = (*until > now_ns ? *until : now_ns) +
                           (p->o.per_minute > 0 ? MINUTE_NS / p->o.per_minute : 0);
    if (later > now_ns + MINUTE_NS)
        return false;
    *until = later;
    return true;
}

const char *node_payer_submit(struct node_payer *p, const struct exec_tx *tx, struct td_bytes raw,
                              uint64_t client)
{
    const uint64_t now_ns = td_clock_mono_ns(&p->o.clock);
    struct envelope_offer offer;
    struct envelope_plan plan;
    struct exec_u256 cost;
    const char *off = node_shell_offer(p->o.shell, &offer);
    if (off != NULL)
        return off;
    const enum node_mempool_verdict verdict = check_admission(p, &cost, tx);
    if (verdict != NODE_MEMPOOL_OK)
        return node_mempool_text(verdict);
    if (td_addr_eq(&tx->sender, &p->addr))
        return "this account pays for the node's envelopes, which take its nonces";
    if (!envelope_plan(&plan, p->why, &offer, tx))
        return p->why;
    if (!can_pay(p, &plan))
        return UNFUNDED;
    if (!charge(p, client, now_ns))
        return "too many encrypted transactions from this client, try again in a minute";
    struct held *h = malloc(sizeof *h + raw.len);
    if (h == NULL)
        return node_mempool_text(NODE_MEMPOOL_NOMEM);
    *h = (struct held){.tx = *tx, .cost = cost, .since_ns = now_ns};
    memcpy(h->raw, raw.ptr, raw.len);
    const uint32_t rival = index_of(p, &tx->sender, tx->nonce);
    if (rival < p->count)
        forget(p, rival);
    p->held[p->count++] = h;
    seal_next(p);
    return NULL;
}

/* ---- looking at it */

bool node_payer_find(const struct node_payer *p, const struct td_hash *hash,
                     struct node_mempool_tx *out)
{
    /* The hash is all that entitles to the plaintext. */
    for (uint32_t i = 0; i < p->count; i++)
        if (td_secret_eq(&p->held[i]->tx.hash, hash, sizeof *hash)) {
            *out = (struct node_mempool_tx){.sender = p->held[i]->tx.sender,
                                            .raw = raw_of(p->held[i])};
            return true;
        }
    return false;
}

uint64_t node_payer_nonce(const struct node_payer *p, const struct td_addr *sender, uint64_t nonce)
{
    struct node_mempool_tx clear;
    /* Behind a held one, the pool takes its sender's later ones for queued. */
    for (bool behind = false;; behind = true, nonce++)
        if (index_of(p, sender, nonce) == p->count &&
            !(behind &&
              node_mempool_find_nonce(node_shell_mempool(p->o.shell), sender, nonce, &clear)))
            return nonce;
}

void node_payer_status(const struct node_payer *p, struct node_envelopes *out)
{
    out->payer = p->addr;
    out->held = p->count;
    out->dropped = p->dropped;
    out->payer_error = p->error;
}

struct node_payer *node_payer_new(const struct node_payer_options *options)
{
    struct node_payer *p = calloc(1, sizeof *p);
    struct td_secp_pub pub;
    if (p == NULL)
        return NULL;
    p->job = (struct node_job){.done = on_sealed, .drop = on_dropped};
    p->o = *options;
    p->signer = (struct l1_signer){options->secp, options->key, options->chain_id};
    td_secp_key_pub(options->secp, &pub, options->key);
    td_secp_pub_addr(options->secp, &p->addr, &pub);
    td_secret_random(&p->salt, sizeof p->salt);
    p->mailbox = node_mailbox_new(options->base);
    p->thread = p->mailbox == NULL ? NULL : node_thread_new(p->mailbox, "payer", p, seal);
    if (p->thread != NULL)
        return p;
    node_payer_free(p);
    return NULL;
}

void node_payer_free(struct node_payer *p)
{
    if (p == NULL)
        return;
    node_thread_stop(p->thread, 0);
    node_mailbox_free(p->mailbox);
    while (p->count > 0)
        forget(p, p->count - 1u);
    free(p);
}
