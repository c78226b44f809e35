/* The payload of a block this node leads: the best of the pool that no ancestor has. */
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/keccak_batch.h"
#include "executor/block/costs.h"
#include "executor/inbox.h"
#include "node/shell/backlog.h"
#include "node/shell/batch_end.h"
#include "node/shell/clock.h"
#include "node/shell/control.h"
#include "node/shell/gossip.h"
#include "node/shell/intake.h"
#include "node/shell/pacing.h"
#include "node/shell/pool.h"
#include "node/shell/sole.h"
#ifdef TD_BYZ
#include "node/shell/byz.h"
#endif

#define ENTRY_GAS_MIN 21000u
/* Between offers of the whole set, on average: one that no quorum can vote for costs a round. */
#define OFFER_INTERVAL_NS INT64_C(120000000000)

/* Parents of a proposal that are not executed yet, newest first: the core allows 3 heights. */
struct ancestry {
    bool known; /* payloads of all of them */
    uint32_t count;
    struct shell_block *block[2u * TD_ATTEST_SLOTS];
};

static void ancestors(struct node_shell *s, const struct td_hash *prev, struct ancestry *out)
{
    out->known = true;
    out->count = 0;
    struct td_hash at = *prev;
    while (!td_hash_eq(&at, &s->config.genesis_hash)) {
        struct shell_block *b = node_table_find(&s->blocks, &at);
        if (b == NULL || out->count == sizeof out->block / sizeof out->block[0]) {
            /* The last executed block's header may be gone: that is the end, not a gap. */
            out->known =
                b == NULL && td_hash_eq(&at, &s->final_hash[s->executed % NODE_BLOCKS_MAX]);
            return;
        }
        if (b->header.height <= s->executed)
            return;
        if (b->header.tx_count > 0)
            out->block[out->count++] = b;
        at = b->header.prev_hash;
    }
}

/* Blocks beside the chain we build on give their transactions back; those on it keep them. */
static void settle_holds(struct node_shell *s, struct ancestry *a)
{
    struct shell_block *b;
    uint32_t at = 0;
    while ((b = node_table_next(&s->blocks, &at)) != NULL) {
        bool mine = false;
        for (uint32_t i = 0; i < a->count; i++)
            mine |= a->block[i] == b;
        if (b->held && !mine) {
            shell_pool_release(s, &b->hash);
            b->held = false;
        }
    }
    for (uint32_t i = 0; i < a->count; i++) {
        const struct shell_payload *p =
            node_table_find(&s->payloads, &a->block[i]->header.payload_root);
        if (p == NULL || p->hashes == NULL) {
            a->known = false;
            continue;
        }
        if (!a->block[i]->held)
            shell_pool_hold(s, &a->block[i]->hash, p->hashes, p->count);
        a->block[i]->held = true;
    }
}

/* The cursor as a block of `version` may find it: with that version's targets, and the base fee
 * that what waits for execution is expected to raise it to. */
static struct exec_cursor cursor_expected(struct node_shell *s, const struct ancestry *a,
                                          uint32_t version, const struct shell_rates *rates)
{
    const struct exec_chain *params = &s->o.genesis->params;
    node_chain_lock(s->chain);
    struct exec_cursor c = *node_chain_cursor(s->chain);
    node_chain_unlock(s->chain);
    while (exec_cursor_version(&c) < version)
        exec_cursor_upgrade(&c, params);
    for (uint32_t i = a->count; i-- > 0;) {
        const struct shell_payload *p =
            node_table_find(&s->payloads, &a->block[i]->header.payload_root);
        const uint64_t gas = p == NULL || p->gas > params->gas_limit ? params->gas_limit : p->gas;
        const struct exec_u256 before = c.base_fee;
        exec_fee_advance(
            &c, params,
            &(struct exec_usage){.gas = gas,
                                 .native = node_mempool_scale(gas, rates->charged_per_gas),
                                 .bytes = node_mempool_scale(gas, rates->bytes_per_gas)});
        if (exec_u256_cmp(&c.base_fee, &before) < 0)
            c.base_fee = before; /* what lowers it may turn out to have used more */
        if (bft_header_version(&a->block[i]->header) >= 3u && p != NULL && p->bytes != NULL) {
            const struct exec_controls controls = shell_controls_of(node_blob_view(p->bytes));
            if (controls.native_target != 0)
                c.native_target = controls.native_target;
            c.off_open |= controls.opens_off_chain;
        }
    }
    return c;
}

uint64_t shell_block_native(const struct exec_chain *chain)
{
    return chain->native_limit - (EXEC_NATIVE_BLOCK + EXEC_NATIVE_BATCH + EXEC_NATIVE_SHARED);
}

/* Version 1: what guesses may add up to: the last one taken may ask for all that one may use. */
static uint64_t native_room(const struct exec_chain *chain)
{
    return shell_block_native(chain) - chain->prices.tx_native_max;
}

/* Version 1: what a transaction may cost in native units.  A bound (its gas times the rate, or the
 * cap) would leave a block nearly empty: plain transfers may use 2 million units and use 20,000. So
 * it is a guess, by what gas has lately cost; what finds the block full is skipped and taken by a
 * later one (node_executed.hashes). */
struct costing {
    const struct exec_chain *chain;
    uint64_t per_gas_milli; /* thousandths of a unit */
};

static uint64_t native_cost(void *self, uint64_t raw_bytes, uint64_t gas_limit)
{
    const struct costing *k = self;
    uint64_t most = k->chain->prices.tx_native_max, look;
    uint64_t gas = gas_limit < k->chain->gas_limit ? gas_limit : k->chain->gas_limit;
    uint64_t guess = gas * k->per_gas_milli / 1000u; /* gas <= 2^40, rate < 2^20 */
    if (most != 0 && guess > most)
        guess = most;
    look = EXEC_NATIVE_TX + raw_bytes * (EXEC_NATIVE_TX_BYTE + EXEC_NATIVE_TX_BYTE_AUTH);
    /* Whatever the pool has admitted runs in a block of its own. */
    return guess + look < native_room(k->chain) ? guess + look : native_room(k->chain);
}

/* The inbox entry after all that the chain and the blocks below this one have. */
static uint64_t next_of_inbox(struct node_shell *s, const struct ancestry *a)
{
    node_chain_lock(s->chain);
    uint64_t next = node_chain_cursor(s->chain)->inbox_index;
    node_chain_unlock(s->chain);
    for (uint32_t i = a->count; i-- > 0;) {
        const struct shell_payload *p =
            node_table_find(&s->payloads, &a->block[i]->header.payload_root);
        if (p != NULL && p->bytes != NULL)
            next = shell_l1_after(node_blob_view(p->bytes), next);
    }
    return next;
}

/* What this block is to have: entries of the inbox first, then transactions of the pool.  s->taken
 * has the latter. */
struct filling {
    uint32_t inbox, count; /* entries: those from no pool, in all */
    size_t bytes;          /* with their framing */
    uint64_t gas, native;  /* booked: what they are expected to use */
    enum bft_duty duty;
    bool defers; /* an inbox or control entry is left to the next block */
    uint8_t target[EXEC_CONTROL_TARGET_BYTES], key[EXEC_CONTROL_KEY_BYTES];
};

/* How one block is filled. */
struct plan {
    uint32_t version;
    struct shell_rates rates; /* version 2 */
    struct costing costing;   /* version 1 */
    uint64_t native_room;     /* the threshold; in version 1 what guesses may add up to */
};

/* Count an entry of the inbox; false: it is left to a later block.  The first one always has room.
 */
static bool book_inbox(const struct exec_chain *params, struct plan *plan, struct td_bytes entry,
                       const struct exec_inbox_op *op, struct filling *f)
{
    /* A transaction's gas is in its bytes: most are small. */
    uint64_t gas = op->kind == EXEC_INBOX_CALL ? op->gas_limit : params->gas_limit / 100u;
    if (plan->version == 1) {
        if (f->count > 0 && f->native + exec_native_entry(entry) > plan->native_room)
            return false;
        f->gas += gas;
        f->native += EXEC_NATIVE_MINT + entry.len * EXEC_NATIVE_INBOX_BYTE +
                     native_cost(&plan->costing, entry.len, gas);
        return true;
    }
    if (gas > exec_tx_gas_max(params, plan->version))
        gas = exec_tx_gas_max(params, plan->version);
    if (f->count > 0 && (f->gas + gas > params->gas_limit || f->native >= plan->native_room))
        return false;
    gas = node_mempool_booked_gas(&plan->rates.booking, gas, ENTRY_GAS_MIN);
    f->gas += gas;
    f->native += exec_native_inbox(plan->version, entry.len) +
                 node_mempool_scale(gas, plan->rates.booking.units_per_gas);
    return true;
}

/* L1 has paid for them, and batches with other transactions wait until these are in. */
static void take_inbox(struct node_shell *s, const struct ancestry *a,
                       const struct bft_origin *origin, struct plan *plan, struct filling *f)
{
    const uint32_t known = shell_l1_take(s, next_of_inbox(s, a), origin,
                                         s->o.genesis->payload_bytes_max, s->built_entries);
    for (uint32_t i = 0; i < known && i < s->o.genesis->txs_max; i++) {
        const struct td_bytes entry = s->built_entries[i];
        struct exec_inbox_op op;
        if (exec_inbox_decode(&op, entry) != TD_OK ||
            !book_inbox(&s->o.genesis->params, plan, entry, &op, f))
            return;
        f->inbox = f->count = i + 1u;
        f->bytes += entry.len + 4u;
    }
}

static void add_unpooled(struct node_shell *s, struct filling *f, struct td_bytes entry)
{
    s->built_entries[f->count] = entry;
    f->inbox = ++f->count;
    f->bytes += entry.len + 4u;
}

/* [P-20.5] */
static void take_plaintexts(struct node_shell *s, const struct plan *plan, struct filling *f)
{
    const struct envelope_due *due = shell_opening_due(s);
    for (uint32_t i = 0; i < due->entry_count; i++)
        add_unpooled(s, f, due->entries[i]);
    for (uint32_t i = 0; i < due->count; i++)
        f->gas += node_mempool_booked_gas(&plan->rates.booking,
                                          due->envelopes[i].terms.declared_gas, ENTRY_GAS_MIN);
    f->native = node_mempool_scale(f->gas, plan->rates.booking.units_per_gas);
}

static void add_control(struct node_shell *s, struct filling *f, struct td_bytes entry)
{
    const struct node_genesis *g = s->o.genesis;
    if (f->duty == BFT_DUTY_OPEN || f->count == g->txs_max ||
        f->bytes + entry.len + 4u > g->payload_bytes_max)
        f->defers = true;
    else
        add_unpooled(s, f, entry);
}

/* [P-17.9] */
static void offer_off_chain(struct node_shell *s, const struct bft_effect *fx, struct filling *f)
{
    static const uint8_t ENTRY[] = {EXEC_CONTROL_TYPE, EXEC_CONTROL_OFF_CHAIN};
    const struct bft_set *set = bft_sets_find(&s->verify_ctx.sets, fx->u.make.epoch);
    const uint32_t before = f->count;
    if (set == NULL || !shell_may_open_off_chain(s) || fx->u.make.after_timeout ||
        shell_mono(s) < s->off_chain_offer_ns)
        return;
    add_control(s, f, td_bytes_of(ENTRY, sizeof ENTRY));
    if (f->count > before)
        s->off_chain_offer_ns = shell_mono(s) + set->count * OFFER_INTERVAL_NS;
}

/* Gives the cursor its new target.  [P-17.8, P-20.1] */
static void take_controls(struct node_shell *s, const struct bft_origin *origin,
                          struct exec_cursor *cursor, struct filling *f)
{
    uint64_t target;
    if (shell_control_target(s, origin, &target) == NODE_L1_YES &&
        target != cursor->native_target) {
        exec_control_put_target(f->target, target);
        add_control(s, f, td_bytes_of(f->target, sizeof f->target));
        cursor->native_target = target;
    }
    if (s->stats.envelopes.key == NODE_OWN_KEY_WAITING && cursor->leaf_count < EXEC_LEAVES_FULL) {
        f->key[0] = EXEC_CONTROL_TYPE;
        f->key[1] = EXEC_CONTROL_KEY;
        envelope_key_register(s->o.envelope_key, f->key + 2, &s->config.domain.separator, &s->self);
        add_control(s, f, td_bytes_of(f->key, sizeof f->key));
    }
}

/* What became of an ancestor's envelopes shows only in execution.  [P-20.7] */
static bool may_hide_lapse(const struct node_shell *s, const struct ancestry *a)
{
    for (uint32_t i = 0; i < a->count; i++) {
        const struct shell_payload *p =
            node_table_find(&s->payloads, &a->block[i]->header.payload_root);
        if (p == NULL || envelope_is_mentioned(node_blob_view(p->bytes)))
            return true;
    }
    return false;
}

static uint64_t rest_of(uint64_t most, uint64_t used)
{
    return most > used ? most - used : 0;
}

/* From the pool: fills s->taken and built_entries behind the inbox. */
static void take_pool(struct node_shell *s, const struct ancestry *a, const struct bft_effect *fx,
                      const struct bft_origin *origin, struct filling *f)
{
    const uint32_t version = fx->u.make.version;
    const struct node_genesis *g = s->o.genesis;
    const struct exec_chain *params = &g->params;
    struct plan plan = {.version = version,
                        .rates = shell_booking_rates(&s->booking),
                        .costing = {params, s->native_per_gas_milli}};
    struct exec_cursor cursor = cursor_expected(s, a, version, &plan.rates);
    plan.native_room = version == 1 ? native_room(params) : exec_native_threshold(&cursor);
    plan.rates.booking.units_per_gas = shell_booking_units(&plan.rates, plan.native_room);
    if (f->duty != BFT_DUTY_OPEN)
        take_inbox(s, a, origin, &plan, f);
    f->defers = cursor.inbox_index < origin->deposit_count; /* a block may leave any of its own */
    if (f->duty == BFT_DUTY_OPEN)
        take_plaintexts(s, &plan, f);
    const uint64_t budget = rest_of(shell_pacer_budget(s), f->gas);
    /* A quorum has read the origin too, whatever it has reported since a restart. */
    const uint64_t seen =
        origin->number > fx->u.make.origin_max ? origin->number : fx->u.make.origin_max;
    if (budget == 0 || !shell_l1_admits(s, origin->deposit_count) ||
        !shell_backlog_admits_own(s, fx->u.make.height, seen))
        return;
    if (version >= 3 && !cursor.off_open)
        offer_off_chain(s, fx, f);
    struct shell_intake intake;
    if (version >= 3) {
        take_controls(s, origin, &cursor, f);
        intake = shell_intake_of(s, fx, &cursor,
                                 f->defers || shell_opening_pauses(s, fx, f->duty) ||
                                     may_hide_lapse(s, a));
        for (uint32_t i = 0; i < f->count; i++) /* a plaintext may enclose an envelope */
            (void)shell_intake_admits(&intake, s->built_entries[i]);
    }
    struct node_mempool_want want = {.base_fee = cursor.base_fee,
                                     .booking = version == 1 ? NULL : &plan.rates.booking,
                                     .gas = rest_of(params->gas_limit, f->gas),
                                     .native = rest_of(plan.native_room, f->native),
                                     .bytes = rest_of(g->payload_bytes_max, f->bytes),
                                     .count = g->txs_max - f->inbox,
                                     .gas_budget = budget,
                                     .now_ns = (uint64_t)shell_mono(s),
                                     .cost_self = &plan.costing,
                                     .cost = native_cost,
                                     .admits_self = &intake,
                                     .admits = version >= 3 ? shell_intake_admits : NULL};
    uint32_t count = node_mempool_take(s->mempool, &want, s->taken);
#ifdef TD_BYZ
    byz_order(s->taken, count);
#endif
    for (uint32_t i = 0; i < count; i++) {
        size_t more = s->taken[i].raw.len + 4u; /* framing */
        if (f->bytes + more > g->payload_bytes_max)
            break;
        f->bytes += more;
        f->gas += shell_gas_expected(&plan.rates, version, &s->taken[i]);
        s->built_entries[f->count++] = s->taken[i].raw;
    }
#ifdef TD_BYZ
    if (f->duty == BFT_DUTY_OPEN && f->count > f->inbox && byz_precede(s->built_entries, f->inbox))
        f->inbox = f->count;
#endif
}

/* Own entries are on their way to the disk before anything is signed about them. */
static void keep(struct node_shell *s, const struct filling *f, uint32_t version,
                 struct bft_payload_built *built)
{
    const uint32_t n = f->count;
    struct node_blob *blob = node_blob_new(node_payload_bytes(s->built_entries, n));
    struct td_hash *hashes = malloc(n * sizeof *hashes);
    if (blob != NULL && hashes != NULL) {
        node_payload_encode(blob->bytes, s->built_entries, n);
        for (uint32_t i = 0; i < n; i++)
            if (i < f->inbox)
                td_keccak256(&hashes[i], s->built_entries[i].ptr, s->built_entries[i].len);
            else
                hashes[i] = s->taken[i - f->inbox].hash;
        td_payload_root_batch(&built->payload_root, s->built_hashes, hashes, n, version);
        struct shell_payload *p =
            shell_payload_own(s, &built->payload_root, blob, hashes, n, version, f->gas);
        if (p != NULL && p->bytes != NULL) {
            built->payload_bytes = (uint32_t)blob->len;
            built->tx_count = n;
            s->built_root = p->root;
            s->built_unpooled = f->inbox;
            p->height = s->final + TD_EXEC_LAG + 1u; /* its own is known when it is proposed */
            shell_write_payload(s, p);
        } else {
            built->payload_root = (struct td_hash){{0}};
        }
    }
    free(hashes);
    node_blob_drop(blob);
}

/* Native units with which an entry is sure to be run, beyond looking at it. */
static uint64_t native_to_run(const struct exec_chain *chain, struct td_bytes entry)
{
    uint64_t need = chain->prices.tx_native_max;
    struct exec_inbox_op op;
    if (exec_inbox_decode(&op, entry) == TD_OK && op.kind == EXEC_INBOX_RAW) {
        entry = op.data;
        need += EXEC_NATIVE_MINT;
    }
    if (exec_native_lists(entry) == 0)
        return need;
    void *memory = malloc(EXEC_TX_ARENA_BYTES(entry.len));
    struct td_arena arena;
    struct exec_tx tx;
    if (memory == NULL)
        return chain->native_limit; /* it goes alone */
    td_arena_init(&arena, memory, EXEC_TX_ARENA_BYTES(entry.len));
    uint32_t auths =
        exec_tx_decode(&tx, &arena, entry, chain->chain_id) == EXEC_TX_OK ? tx.auth_count : 0;
    free(memory);
    return need + node_mempool_native_before(entry, auths) - exec_native_entry(entry);
}

/* Version 1: the most of them that leave the first one room to run, or that one alone.  Looking at
 * all is paid first: with more, nothing might be executed, and the next leader would make the same
 * block. */
static uint32_t that_fit(const struct exec_chain *chain, const struct td_bytes *entries, uint32_t n)
{
    if (n == 0 || !exec_payload_fits(chain, entries, 1))
        return 0;
    uint64_t need = exec_native_entry(entries[0]) + native_to_run(chain, entries[0]);
    for (uint32_t i = 1; i < n; i++) {
        need += exec_native_entry(entries[i]);
        if (need > shell_block_native(chain))
            return i;
    }
    return n;
}

static void take(struct node_shell *s, const struct ancestry *a, const struct bft_effect *fx,
                 enum bft_duty duty, struct bft_payload_built *built)
{
    const struct node_genesis *g = s->o.genesis;
    const struct node_shell_source *from = s->o.source;
    struct filling f = {.duty = duty};
    if (from == NULL)
        take_pool(s, a, fx, &built->origin, &f);
    else
        f.count = from->take(from->ctx, g->txs_max, g->payload_bytes_max, s->taken);
    for (uint32_t i = 0; from != NULL && i < f.count; i++)
        s->built_entries[i] = s->taken[i].raw;
    if (fx->u.make.version == 1)
        f.count = that_fit(&g->params, s->built_entries, f.count);
    if (f.inbox > f.count)
        f.inbox = f.count;
    if (f.count == 0)
        return;
    shell_gossip_flush(s); /* voters assemble the payload from what they were sent */
    shell_pacer_booked(s, f.gas);
    keep(s, &f, fx->u.make.version, built);
}

/* False: it would be empty, and `wait` says to put it off. */
static bool make(struct node_shell *s, const struct bft_effect *fx, bool wait)
{
    struct shell_local *l = calloc(1, sizeof *l);
    if (l == NULL)
        return true; /* the round times out */
    l->kind = BFT_EV_PAYLOAD_BUILT;
    l->u.built.epoch = fx->u.make.epoch;
    l->u.built.round = fx->u.make.round;
    shell_l1_origin(s, fx, &l->u.built.origin);
    l->u.built.end_batch = shell_batch_end_wanted(s, &fx->u.make.prev_hash);
    struct ancestry a;
    ancestors(s, &fx->u.make.prev_hash, &a);
    settle_holds(s, &a);
    const enum bft_duty duty = shell_opening_duty(s, fx);
    const bool opens = l->u.built.opens = duty == BFT_DUTY_OPEN;
    if (opens && !shell_l1_admits(s, l->u.built.origin.deposit_count))
        l->u.built.origin = fx->u.make.parent_origin; /* by which the duty was judged */
    struct bft_effect asked = *fx;
    if (opens && fx->u.make.raises) /* the raise waits, so the block has its parent's version */
        asked.u.make.version--;
    if (opens || (duty != BFT_DUTY_WAIT && !fx->u.make.empty && a.known))
        take(s, &a, &asked, duty, &l->u.built);
    l->u.built.filler = duty == BFT_DUTY_WAIT || (opens && l->u.built.tx_count == 0);
    if (wait && l->u.built.tx_count == 0) {
        free(l);
        return false;
    }
    s->stats.proposals_made++;
    shell_local_put(s, l);
    return true;
}

bool shell_make_now(struct node_shell *s, const struct bft_effect *fx, bool wait)
{
    return make(s, fx, wait);
}

/* With the next block under way, a block's commit votes wait behind it for processors and disks.
 * Where rounds are short, both blocks are final sooner one after the other.  [P-17.5] */
static bool follows_parent_closely(const struct node_shell *s, const struct bft_effect *fx)
{
    return s->final + 2u == fx->u.make.height && s->final_took_ns < SHELL_SHORT_ROUND_NS;
}

static void make_later(struct node_shell *s, const struct bft_effect *fx, enum shell_late why,
                       int64_t wait_ns)
{
    s->late = *fx;
    s->late_for = why;
    event_add(s->make_timer, &(struct timeval){.tv_sec = wait_ns / 1000000000,
                                               .tv_usec = wait_ns % 1000000000 / 1000});
}

/* While its head is this far ahead of its clock, a sole sequencer leaves this gap before a block.
 */
#define AHEAD_MS 1000u
#define AHEAD_GAP_NS INT64_C(10000000)

/* An empty block after an empty block as fast as they go would be work for nothing on every node.
 */
static void make_or_wait(struct node_shell *s, const struct bft_effect *fx, bool for_parent)
{
    int64_t wait = s->config.delta_ns < s->o.idle_wait_ns ? s->config.delta_ns : s->o.idle_wait_ns;
    bool patient = s->config.block_interval_ns == 0 && wait > 0 && !fx->u.make.empty;
    s->late_for = SHELL_LATE_NONE; /* what was asked for before is of a round gone by */
    if (patient && for_parent && follows_parent_closely(s, fx))
        make_later(s, fx, SHELL_LATE_PARENT,
                   wait < SHELL_SHORT_ROUND_NS ? wait : SHELL_SHORT_ROUND_NS);
    else if (!make(s, fx, patient))
        make_later(s, fx, SHELL_LATE_ENTRIES, wait);
}

static void make_paced(struct node_shell *s, const struct bft_effect *fx)
{
    if (!shell_pacer_make(s, fx))
        make_or_wait(s, fx, true);
}

/* Each block is at least a millisecond later than its parent, and no voter holds a sole sequencer
 * back when that outruns the clock.  [P-10.10] */
static bool outruns_clock(const struct node_shell *s)
{
    return s->config.block_interval_ns == 0 && shell_is_sole(s) &&
           s->head_ts_ms > shell_time_ms(s) + AHEAD_MS;
}

void shell_make_payload(struct node_shell *s, const struct bft_effect *fx)
{
    s->late_for = SHELL_LATE_NONE;
    if (shell_opening_duty(s, fx) == BFT_DUTY_WAIT)
        make_later(s, fx, SHELL_LATE_OPENING, 2 * s->config.delta_ns);
    else if (outruns_clock(s))
        make_later(s, fx, SHELL_LATE_CLOCK,
                   s->config.delta_ns < AHEAD_GAP_NS ? s->config.delta_ns : AHEAD_GAP_NS);
    else
        make_paced(s, fx);
}

void shell_make_tick(evutil_socket_t fd, short what, void *arg)
{
    struct node_shell *s = arg;
    const struct bft_effect fx = s->late;
    const enum shell_late was = s->late_for;
    (void)fd;
    (void)what;
    s->late_for = SHELL_LATE_NONE;
    if (was == SHELL_LATE_CLOCK ||
        (was == SHELL_LATE_OPENING && shell_opening_duty(s, &fx) != BFT_DUTY_WAIT))
        make_paced(s, &fx);
    else if (was == SHELL_LATE_PARENT)
        make_or_wait(s, &fx, false);
    else if (was != SHELL_LATE_NONE)
        (void)make(s, &fx, false);
    shell_local_run(s);
}

/* With this turn of the loop: what else it reads comes along. */
void shell_make_wake(struct node_shell *s, enum shell_late what)
{
    if (s->late_for == what)
        event_active(s->make_timer, EV_TIMEOUT, 0);
}
