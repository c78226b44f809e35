#include "sim/envelopes.h"

#include "sim/world.h"

#define SHARES_BYTES 10u /* kind, height, whether they are corrupt */
#define SIEGE_ROUNDS 32u
#define JUMP_MS (INT64_C(7) * 3600 * 1000)

static uint64_t below(struct sim_world *w, uint64_t bound)
{
    return td_rng_below(&w->envelope_rng, bound);
}

static struct bft_moment now_at(const struct sim_world *w, const struct sim_node *n)
{
    return bft_moment_of(&n->view, w->now_ns);
}

static bool is_byzantine(const struct sim_world *w, const struct sim_node *n)
{
    return !sim_honest(w, n->id) ||
           (w->cfg.envelopes == SIM_ENVELOPES_SIEGE && n->id < (w->node_count - 1u) / 3u);
}

/* ---- the cipher: a crooked envelope has a wrong correction for one member */

struct token {
    enum sim_tx_kind kind;
    uint32_t cheated;
    const struct sim_shares *shares;
};

static bool verify(void *self, uint32_t member)
{
    const struct token *t = self;
    return !bft_bitmap_has(&t->shares->corrupt, member);
}

static bool recover(void *self, const struct bft_bitmap *members)
{
    const struct token *t = self;
    for (uint32_t i = 0; i < BFT_BITMAP_WORDS; i++)
        if ((members->word[i] & t->shares->corrupt.word[i]) != 0)
            return false;
    return t->kind != SIM_TX_CROOKED || !bft_bitmap_has(members, t->cheated);
}

static bool consistent(void *self)
{
    return ((const struct token *)self)->kind != SIM_TX_CROOKED;
}

static bool decrypt(void *self)
{
    return ((const struct token *)self)->kind != SIM_TX_GARBLED;
}

/* ---- shares */

static void try_open(struct sim_world *w, struct sim_node *n)
{
    struct sim_opener *o = &n->opener;
    const struct sim_shares *shares = &o->shares[o->opening.height % BFT_SHARES_HEIGHTS];
    if (o->opening.due != BFT_DUE_SEALED || shares->height != o->opening.height)
        return;
    const struct sim_block *b = w->chain.final[shares->height].block;
    const struct bft_sharing *sharing = &w->chain.epoch[b->header.epoch].sharing;
    o->prefix = (struct sim_plaintexts){0};
    for (uint8_t i = 0; i < SIM_TXS_MAX; i++) {
        struct token t = {b->payload->kind[i], b->payload->tx[i].b[0] % sharing->count, shares};
        if ((o->due >> i & 1) == 0)
            continue;
        bft_sharing_open(sharing, &o->decryption[i], &o->suspects, &shares->present,
                         &(struct bft_cipher){&t, verify, recover, consistent, decrypt});
        if (o->decryption[i].outcome == BFT_OUTCOME_PENDING)
            return;
        if (o->decryption[i].outcome == BFT_OUTCOME_OPENED)
            o->prefix.of[o->prefix.count++] = i;
    }
    o->opening.due = BFT_DUE_OPENED;
    o->opening.prefix = td_bytes_of(&o->prefix, sizeof o->prefix);
    sim_check_outcome(w, n);
}

static void keep_shares(struct sim_world *w, struct sim_node *n, uint32_t from, uint64_t height,
                        bool corrupt)
{
    struct sim_shares *kept = &n->opener.shares[height % BFT_SHARES_HEIGHTS];
    const uint16_t signer =
        sim_signer_of(w, bft_epoch_of(bft_epochs_of(&w->base), height), w->node[from].key);
    if (height - n->opener.opening.height >= BFT_SHARES_HEIGHTS)
        return;
    if (kept->height != height)
        *kept = (struct sim_shares){.height = height};
    if (corrupt && !bft_bitmap_has(&kept->present, signer))
        bft_bitmap_add(&kept->corrupt, signer);
    bft_bitmap_add(&kept->present, signer);
    try_open(w, n);
}

bool sim_envelopes_frame(struct sim_world *w, struct sim_node *n, uint32_t from,
                         const struct sim_frame *f)
{
    struct td_reader r;
    td_reader_init(&r, f->bytes, f->len);
    if (f->len != SHARES_BYTES || td_get_u8(&r) != BFT_SHARES_KIND)
        return false;
    const uint64_t height = td_get_u64(&r);
    keep_shares(w, n, from, height, td_get_bool(&r));
    return true;
}

static void release(struct sim_world *w, struct sim_node *n)
{
    struct sim_opener *o = &n->opener;
    if (w->now_ns < o->send_ns || !bft_opening_releases(&o->opening, n->view.final_height) ||
        w->cfg.envelopes == SIM_ENVELOPES_MUTE)
        return;
    o->send_ns = w->now_ns + BFT_SHARES_RESEND_NS;
    sim_push(w, SIM_IT_WAKE, n->id, o->send_ns, 0);
    sim_check_release(w, n);
    keep_shares(w, n, n->id, o->opening.height, false);
    if (is_byzantine(w, n) && o->opening.height % 3u == 0) /* the liars withhold together */
        return;
    for (uint32_t to = 0; to < w->node_count; to++) {
        uint8_t bytes[SHARES_BYTES];
        struct td_writer out;
        td_writer_init(&out, bytes, sizeof bytes);
        td_put_u8(&out, BFT_SHARES_KIND);
        td_put_u64(&out, o->opening.height);
        td_put_u8(&out, is_byzantine(w, n) && below(w, 2) == 0);
        struct sim_frame *f = sim_frame_raw(&w->pool, n->id, bytes, sizeof bytes);
        sim_net_frame(w, n->id, to, f);
        sim_frame_drop(&w->pool, f);
    }
}

static uint8_t select_due(const struct sim_world *w, const struct sim_final *f)
{
    const struct bft_header *h = &f->block->header;
    const struct sim_payload *p = f->block->payload;
    struct bft_quota quota = bft_quota_of(
        &w->base, &(struct bft_due_context){.height = h->height,
                                            .origin_age_ms = h->ts_ms - f->state.origin_ts,
                                            .members = w->chain.epoch[h->epoch].sharing.count,
                                            .gas = BFT_DUE_GAS_MAX});
    uint8_t due = 0;
    for (uint32_t i = 0; i < h->tx_count; i++) {
        const struct bft_envelope e = {.declared_gas = SIM_DECLARED_GAS,
                                       .intrinsic_gas = SIM_DECLARED_GAS,
                                       .last_height = h->height - (p->kind[i] == SIM_TX_EXPIRED),
                                       .paid = p->kind[i] != SIM_TX_UNPAID};
        if (p->kind[i] != SIM_TX_CLEAR && bft_envelope_is_candidate(&e, h->height) &&
            bft_quota_take(&quota, &e))
            due |= (uint8_t)(1u << i);
    }
    return due;
}

void sim_envelopes_begin(struct sim_world *w, struct sim_node *n)
{
    struct sim_opener *o = &n->opener;
    const uint64_t height = n->disk.live.executed_height;
    const struct sim_final *f = sim_final_at(&w->chain, height);
    if (f != NULL)
        (void)bft_opening_end(&o->opening, f->block->header.epoch, 0, sim_block_opens(f->block));
    o->executed = now_at(w, n);
    bft_opening_begin(&o->opening, height, f != NULL ? &f->block->hash : &w->base.genesis_hash,
                      o->executed);
    o->due = f != NULL ? select_due(w, f) : 0;
    o->opening.due = o->due != 0 ? BFT_DUE_SEALED : BFT_DUE_NONE;
    o->send_ns = 0;
    memset(o->decryption, 0, sizeof o->decryption);
    if (w->cfg.envelopes == SIM_ENVELOPES_MUTE && o->due != 0 && w->stats.lapses > 0 &&
        !f->block->header.end_batch)
        n->wall_offset_ms = JUMP_MS;
}

/* ---- voting and leading */

static struct bft_successor successor_of(struct sim_world *w, struct sim_node *n,
                                         const struct td_hash *prev_hash)
{
    const struct sim_block *prev = sim_block_find(&w->chain, prev_hash);
    struct bft_successor b = {.prev_hash = *prev_hash,
                              .plain = prev != NULL && sim_block_held(prev, n->id)};
    if (prev != NULL && prev->payload != NULL && !b.plain) {
        n->opener.wanted = prev;
        sim_payload_want(w, n, prev);
    }
    TD_ASSERT(!b.plain || prev->header.tx_count == 0 || prev->payload != NULL);
    for (uint32_t i = 0; b.plain && i < prev->header.tx_count; i++)
        b.plain = prev->payload->kind[i] == SIM_TX_CLEAR;
    return b;
}

static bool is_past(const struct sim_node *n, const struct sim_block *b)
{
    return bft_slot_cmp((struct bft_slot){b->header.epoch, b->header.round},
                        (struct bft_slot){n->view.epoch, n->view.round}) < 0;
}

static bool defer_vote(struct sim_world *w, struct sim_node *n, const struct sim_block *b)
{
    struct sim_opener *o = &n->opener;
    (void)w;
    for (uint32_t i = 0; i < SIM_UNDECIDED_MAX; i++)
        if (o->undecided[i] == b)
            return false;
    if (!is_past(n, b))
        o->undecided[o->undecided_next++ % SIM_UNDECIDED_MAX] = b;
    return false;
}

/* False: it waits. */
static bool decide(struct sim_world *w, struct sim_node *n, const struct sim_block *block)
{
    const struct sim_block *prev = sim_block_find(&w->chain, &block->header.prev_hash);
    struct bft_successor b = successor_of(w, n, &block->header.prev_hash);
    b.opens = sim_block_opens(block);
    b.raises = prev != NULL && prev->header.upgrades != block->header.upgrades;
    if (b.opens)
        b.payload = td_bytes_of(&block->payload->plaintexts, sizeof block->payload->plaintexts);
    const enum bft_consent consent = is_byzantine(w, n)
                                         ? BFT_CONSENT_GIVEN
                                         : bft_opening_vote(&n->opener.opening, &b, now_at(w, n));
    if (consent != BFT_CONSENT_WAITS)
        sim_node_step(
            w, n,
            &(struct bft_event){.kind = BFT_EV_PAYLOAD_READY,
                                .peer = BFT_NO_PEER,
                                .u.verdict = {block->hash, consent == BFT_CONSENT_GIVEN}});
    return consent != BFT_CONSENT_WAITS;
}

/* Omits a plaintext, swaps two, or puts another transaction in front. */
static void falsify(struct sim_world *w, struct sim_plaintexts *p)
{
    const uint8_t first = p->of[0];
    if (p->count > 0 && below(w, 3) == 0) {
        p->of[--p->count] = 0;
    } else if (p->count > 1 && below(w, 2) == 0) {
        p->of[0] = p->of[1];
        p->of[1] = first;
    } else {
        memmove(p->of + 1, p->of, p->count++);
        p->of[0] = SIM_TXS_MAX;
    }
}

static void lead(struct sim_world *w, struct sim_node *n)
{
    struct sim_opener *o = &n->opener;
    struct bft_successor b = successor_of(w, n, &o->make.u.make.prev_hash);
    b.opens = !o->make.u.make.stale;
    enum bft_duty duty = bft_opening_lead(&o->opening, &b, now_at(w, n));
    if (duty == BFT_DUTY_WAIT && w->now_ns < o->make_ns)
        return;
    const bool cheats = is_byzantine(w, n) && below(w, 4) == 0;
    const bool besieged = w->cfg.envelopes == SIM_ENVELOPES_SIEGE && duty == BFT_DUTY_OPEN &&
                          now_at(w, n).rounds - o->executed.rounds <= SIEGE_ROUNDS;
    if (besieged || (cheats && below(w, 2) == 0))
        duty = duty == BFT_DUTY_NONE ? BFT_DUTY_OPEN : BFT_DUTY_LAPSE;
    o->make_ns = 0;
    struct sim_payload *p = sim_make_payload(w, n, &o->make, duty == BFT_DUTY_OPEN);
    n->built.filler = duty == BFT_DUTY_WAIT;
    if (p == NULL)
        return;
    p->opens = n->built.opens = duty == BFT_DUTY_OPEN;
    p->plaintexts = o->prefix;
    if (cheats)
        falsify(w, &p->plaintexts);
    const bool paused = bft_opening_pauses(&o->opening, n->view.epoch, duty);
    if ((paused && !cheats && w->cfg.envelopes != SIM_ENVELOPES_MUTE) || below(w, 4) != 0)
        return;
    for (uint32_t i = 0; i < p->count; i++)
        p->kind[i] = below(w, 2) == 0 ? SIM_TX_SOUND : (enum sim_tx_kind)below(w, SIM_TX_SOUND);
}

void sim_envelopes_make(struct sim_world *w, struct sim_node *n, const struct bft_effect *make)
{
    n->opener.make = *make;
    n->opener.make_ns = w->now_ns + 2 * w->cfg.delta_ns;
    lead(w, n);
    if (n->opener.make_ns != 0)
        sim_push(w, SIM_IT_WAKE, n->id, n->opener.make_ns, 0);
}

void sim_envelopes_poll(struct sim_world *w, struct sim_node *n)
{
    struct sim_opener *o = &n->opener;
    release(w, n);
    for (uint32_t i = 0; i < SIM_UNDECIDED_MAX; i++)
        if (o->undecided[i] != NULL &&
            (is_past(n, o->undecided[i]) || decide(w, n, o->undecided[i])))
            o->undecided[i] = NULL;
    if (o->make_ns != 0)
        lead(w, n);
    if (w->cfg.quiet)
        sim_check_progress(w, n->id);
}

void sim_envelopes_init(struct sim_world *w)
{
    if (w->cfg.quiet && w->cfg.envelopes == SIM_ENVELOPES_USUAL)
        return;
    w->base.envelope_version = 1; /* the simulator's payloads are the same in all versions */
    w->may_vote = defer_vote;
}
