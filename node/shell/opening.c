#include "node/shell/opening.h"

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "chain/blocks/record.h"
#include "node/shell/clock.h"
#include "node/shell/control.h"
#include "node/shell/early.h"
#include "node/shell/key_list.h"

#ifdef TD_BYZ
#include "node/shell/byz.h"
#endif

#define TICK_US 100000
/* A block without payload and receipts, and the item that `restore` reads after it. */
#define RECORD_ROOM 4096u
/* Address space for a block's payload and receipts, stored and decoded. */
#define BLOCK_ROOM ((size_t)2u * STORE_CHAIN_BYTES_MAX + (64u << 20))
/* Each log counts towards the block's memory meter. */
#define LOGS_MAX (EXEC_BLOCK_METER_MAX / EXEC_MEMORY_LOG)

_Static_assert(BFT_HEADER_BYTES + NODE_STATE_BYTES + NODE_RECORD_BYTES_MAX + sizeof(uint64_t) <=
                   RECORD_ROOM / 2u,
               "half is left for alignment");
_Static_assert(RECORD_ROOM + TD_PAYLOAD_BYTES_MAX + STORE_CHAIN_BYTES_MAX +
                       TD_TXS_PER_BLOCK_MAX *
                           (sizeof(struct td_bytes) + sizeof(struct node_receipt)) +
                       LOGS_MAX * sizeof(struct node_log) <=
                   BLOCK_ROOM,
               "the largest block can be read back");

/* Who has the work.
 *
 *     IDLE ─▶ SELECTING ─▶ HELD ◀─▶ OPENING
 *      ▲                    │
 *      ╰────────────────────╯ the selection has failed, or another block is executed */
enum stage {
    STAGE_IDLE,      /* there is none */
    STAGE_SELECTING, /* the cipher thread, which finds the due envelopes and makes own shares */
    STAGE_HELD,      /* the loop */
    STAGE_OPENING,   /* the cipher thread, which tries the shares that have come */
};

/* The envelopes of one block.  While the cipher thread opens them, the loop reads only `own` and
 * `origin_ts_ms`, which stay as selection has left them. */
struct work {
    struct node_job job; /* first */
    struct node_shell *s;
    uint64_t height, origin_ts_ms;
    struct envelope_list list;
    struct td_arena arena;
    bool failed; /* the selection has */
    struct envelope_due due;
    struct node_blob *own;                     /* a frame of shares; NULL: this node has none */
    struct node_blob *frames[BFT_SIGNERS_MAX]; /* by member */
    struct bft_bitmap suspects;
    struct node_blob *prefix;
};

struct shell_opening {
    struct bft_opening rules;
    struct node_thread *thread;
    struct store_chain_reader *reader; /* that thread's; opened when first needed */
    struct event *timer;
    enum stage stage;  /* the cipher thread reads it, so it stays while that has the work */
    struct work *work; /* NULL when idle */
    bool fresh;        /* shares have come since the last attempt */
    bool waits;        /* a vote or payload does */
    uint32_t due_count;
    uint64_t round;        /* of the executed block */
    struct td_hash wanted; /* a block whose payload they wait for */
    int64_t send_ns;
    bool sent; /* this block's shares have left, so holding them back would protect nothing */
    struct bft_bitmap suspects; /* members, in this epoch */
    struct kept {
        uint64_t height;
        struct node_blob *frames[BFT_SIGNERS_MAX]; /* by signer */
    } kept[BFT_SHARES_HEIGHTS];
};

static struct bft_moment now(const struct node_shell *s)
{
    return bft_moment_of(&s->view, shell_mono(s));
}

static bool is_busy(const struct shell_opening *o)
{
    return o->stage == STAGE_SELECTING || o->stage == STAGE_OPENING;
}

static void enter_stage(struct shell_opening *o, enum stage next)
{
    switch (next) {
    case STAGE_SELECTING:
        TD_ASSERT(o->stage == STAGE_IDLE);
        break;
    case STAGE_HELD:
        TD_ASSERT(is_busy(o));
        break;
    case STAGE_OPENING:
    case STAGE_IDLE:
        TD_ASSERT(o->stage == STAGE_HELD);
        break;
    }
    o->stage = next;
}

static void drop_frames(struct node_blob **frames)
{
    for (uint32_t i = 0; i < BFT_SIGNERS_MAX; i++) {
        node_blob_drop(frames[i]);
        frames[i] = NULL;
    }
}

static void drop_work(struct shell_opening *o)
{
    if (o->stage == STAGE_IDLE)
        return;
    enter_stage(o, STAGE_IDLE);
    drop_frames(o->work->frames);
    node_blob_drop(o->work->own);
    node_blob_drop(o->work->prefix);
    td_mem_arena_free(&o->work->arena);
    free(o->work);
    o->work = NULL;
}

/* ---- on the cipher thread */

static bool select_due(struct node_shell *s, struct work *w)
{
    const struct node_genesis *g = s->o.genesis;
    struct store_chain_reader **reader = &s->opening->reader;
    struct store_error error;
    struct node_chain_point after;
    struct node_block b;
    node_chain_lock(s->chain);
    enum td_error err = node_chain_point_at(s->chain, w->height, &after);
    node_chain_unlock(s->chain);
    if (err == TD_OK && *reader == NULL)
        err = store_chain_reader_open(reader, s->o.database_path, &g->genesis_hash, &error);
    if (err != TD_OK || td_mem_arena_new(&w->arena, BLOCK_ROOM) != TD_OK ||
        node_block_load(g, *reader, w->height, true, true, &w->arena, &b) != TD_OK || b.bare)
        return false;
    w->origin_ts_ms = b.state.origin_ts;
    const struct bft_quota quota =
        envelope_quota(&s->config, &g->params, &w->list, &after, b.header.ts_ms - b.state.origin_ts,
                       b.header.origin.deposit_count);
    return envelope_due_select(&w->due, &w->list, &b, quota, &after.cursor.base_fee) == TD_OK;
}

static bool make_shares(struct work *w, const struct envelope_key *key)
{
    struct td_writer out;
    if (key == NULL || w->due.count == 0)
        return true;
    w->own = node_blob_new(SHELL_SHARES_HEAD + w->due.count * ENVELOPE_SHARE_BYTES);
    if (w->own == NULL)
        return false;
    td_writer_init(&out, w->own->bytes, w->own->len);
    td_put_u8(&out, BFT_SHARES_KIND);
    td_put_u64(&out, w->height);
    for (uint32_t i = 0; i < w->due.count; i++)
        envelope_share(&w->due.envelopes[i], td_put_space(&out, ENVELOPE_SHARE_BYTES), key);
    return true;
}

static void open_due(struct work *w, uint64_t chain_id)
{
    struct td_bytes shares[BFT_SIGNERS_MAX] = {{0}};
    for (uint32_t m = 0; m < w->list.sharing.count; m++)
        if (w->frames[m] != NULL)
            shares[m] = td_bytes_of(w->frames[m]->bytes + SHELL_SHARES_HEAD,
                                    w->frames[m]->len - SHELL_SHARES_HEAD);
    if (envelope_due_open(&w->due, &w->suspects, shares, chain_id))
        w->prefix = node_blob_new(node_payload_bytes(w->due.entries, w->due.entry_count));
    if (w->prefix != NULL)
        node_payload_encode(w->prefix->bytes, w->due.entries, w->due.entry_count);
}

static void run(void *ctx, struct node_job *job)
{
    struct node_shell *s = ctx;
    struct work *w = (struct work *)job;
    if (s->opening->stage == STAGE_OPENING)
        open_due(w, s->o.genesis->params.chain_id);
    else
        w->failed = !select_due(s, w) || !make_shares(w, shell_key_in(s, &w->list));
}

/* ---- shares */

static void keep(struct node_shell *s, const struct td_addr *sender, uint64_t height,
                 struct td_bytes frame)
{
    struct shell_opening *o = s->opening;
    const struct bft_set *set = s->verify_ctx.sets.cur;
    const uint16_t signer = bft_set_find(set, sender);
    struct kept *k = &o->kept[height % BFT_SHARES_HEIGHTS];
    if (signer == BFT_NO_SIGNER || height - s->executed >= BFT_SHARES_HEIGHTS ||
        bft_epoch_of(bft_epochs_of(&s->config), height) != set->epoch)
        return;
    if (k->height != height)
        drop_frames(k->frames);
    k->height = height;
    if (k->frames[signer] != NULL)
        return;
    k->frames[signer] = node_blob_copy(frame);
    o->fresh = true;
    shell_opening_wake(s);
}

void shell_opening_frame(struct node_shell *s, uint32_t peer, struct td_bytes frame)
{
    struct td_reader r;
    td_reader_init(&r, frame.ptr + 1, frame.len - 1u);
    const uint64_t height = td_get_u64(&r);
    if (td_reader_left(&r) == 0 || td_reader_left(&r) % ENVELOPE_SHARE_BYTES != 0)
        p2p_penalize(s->net, peer, 50, "malformed decryption shares");
    else
        keep(s, &s->peers[peer].addr, height, frame);
}

/* [P-20.4] */
void shell_opening_peer_up(struct node_shell *s, uint32_t peer)
{
    struct shell_opening *o = s->opening;
#ifdef TD_BYZ
    if (byz_withholds_shares())
        return;
#endif
    if (!bft_opening_releases(&o->rules, s->final) || o->work->own == NULL || !s->peers[peer].up ||
        !shell_is_validator(s, &s->peers[peer].addr) ||
        !(o->sent || bft_release_is_timely(&s->config, o->work->origin_ts_ms, shell_time_ms(s))))
        return;
    o->sent = true;
    struct p2p_body *body = p2p_body_new(node_blob_view(o->work->own));
    if (body != NULL)
        shell_frame_send(s, peer, P2P_CONSENSUS, BFT_SHARES_KIND, body);
}

static void release(struct node_shell *s)
{
    struct shell_opening *o = s->opening;
    if (!bft_opening_releases(&o->rules, s->final) || shell_mono(s) < o->send_ns)
        return;
    o->send_ns = shell_mono(s) + BFT_SHARES_RESEND_NS;
    for (uint32_t peer = 0; peer < BFT_PEERS_MAX; peer++)
        shell_opening_peer_up(s, peer);
    p2p_flush(s->net);
}

/* ---- jobs */

static void on_dropped(struct node_job *job)
{
    struct shell_opening *o = ((struct work *)job)->s->opening;
    enter_stage(o, STAGE_HELD);
    drop_work(o);
}

static void on_done(struct node_job *job)
{
    struct work *w = (struct work *)job;
    struct node_shell *s = w->s;
    struct shell_opening *o = s->opening;
    const bool outdated = w->height != o->rules.height;
    enter_stage(o, STAGE_HELD);
    if (outdated || !w->failed) /* a failure waits for the timer */
        shell_opening_wake(s);
    if (outdated || w->failed) {
        drop_work(o);
        return;
    }
    o->suspects = w->suspects;
    o->due_count = w->due.count;
    o->rules.due = w->due.count == 0   ? BFT_DUE_NONE
                   : w->prefix == NULL ? BFT_DUE_SEALED
                                       : BFT_DUE_OPENED;
    o->rules.prefix = node_blob_view(w->prefix);
    if (w->own != NULL)
        keep(s, &s->self, w->height, node_blob_view(w->own));
#ifdef TD_BYZ
    byz_leak(w->due.entries, w->due.entry_count);
#endif
}

static void hand_over(struct shell_opening *o, enum stage stage)
{
    enter_stage(o, stage);
    o->work->job = (struct node_job){.done = on_done, .drop = on_dropped};
    o->work->suspects = o->suspects;
    node_thread_put(o->thread, &o->work->job);
}

static void start_selecting(struct node_shell *s)
{
    struct shell_opening *o = s->opening;
    const struct envelope_list *list;
    if (!shell_key_list_of(s, s->key_list_epoch, &list))
        return;
    if (list == NULL ||
        s->executed == bft_epoch_base(bft_epochs_of(&s->config), s->key_list_epoch)) {
        o->rules.due = BFT_DUE_NONE;
        return;
    }
    if (node_shell_head(s) != s->final || (o->work = calloc(1, sizeof *o->work)) == NULL)
        return;
    o->work->s = s;
    o->work->height = s->executed;
    o->work->list = *list;
    o->fresh = true;
    hand_over(o, STAGE_SELECTING);
}

static void start_opening(struct node_shell *s)
{
    struct shell_opening *o = s->opening;
    struct work *w = o->work;
    const struct kept *k = &o->kept[w->height % BFT_SHARES_HEIGHTS];
    if (!o->fresh || k->height != w->height || s->final != w->height)
        return;
    for (uint32_t m = 0; m < w->list.sharing.count; m++) {
        const uint16_t signer = bft_set_find(s->verify_ctx.sets.cur, &w->list.members[m].addr);
        if (w->frames[m] == NULL && signer != BFT_NO_SIGNER)
            w->frames[m] = node_blob_ref(k->frames[signer]);
    }
    o->fresh = false;
    hand_over(o, STAGE_OPENING);
}

static void arm(struct shell_opening *o)
{
    event_add(o->timer, &(struct timeval){.tv_usec = TICK_US});
}

static bool has_business(const struct node_shell *s)
{
    return s->opening->waits || s->opening->rules.due != BFT_DUE_NONE ||
           s->stats.envelopes.offer == NODE_OFFER_UNKNOWN;
}

static const struct bft_header *header_of(const struct node_shell *s, const struct td_hash *hash)
{
    const struct shell_block *b = node_table_find(&s->blocks, hash);
    return b != NULL ? &b->header : bft_header_find(s->replica, hash);
}

static void retry(struct node_shell *s)
{
    struct shell_opening *o = s->opening;
    const struct bft_header *h = header_of(s, &o->wanted);
    const struct shell_block *b = h != NULL ? shell_block_add(s, &o->wanted, h) : NULL;
    o->wanted = (struct td_hash){{0}};
    o->waits = false;
    if (b != NULL)
        shell_payload_want(s, b, BFT_NO_PEER);
    shell_payloads_retry(s);
    if (s->late_for == SHELL_LATE_OPENING && shell_opening_duty(s, &s->late) != BFT_DUTY_WAIT)
        shell_make_wake(s, SHELL_LATE_OPENING);
    shell_local_run(s);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    struct node_shell *s = arg;
    struct shell_opening *o = s->opening;
    (void)fd, (void)what;
    if (has_business(s))
        arm(o);
    if (s->stats.envelopes.offer == NODE_OFFER_UNKNOWN)
        shell_key_list_refresh(s, false);
    release(s);
    if (!is_busy(o) && o->rules.due == BFT_DUE_UNKNOWN)
        start_selecting(s);
    else if (!is_busy(o) && o->rules.due == BFT_DUE_SEALED)
        start_opening(s);
    if (o->waits)
        retry(s);
}

void shell_opening_wake(struct node_shell *s)
{
    if (has_business(s))
        event_active(s->opening->timer, EV_TIMEOUT, 0);
}

/* ---- blocks */

static void count(struct node_shell *s, const struct bft_header *h, const struct exec_controls *c)
{
    struct shell_opening *o = s->opening;
    struct node_envelopes *counts = &s->stats.envelopes;
    const struct td_log_field fields[] = {TD_LOG_U64("h", h->height),
                                          TD_LOG_U64("envelopes", o->due_count)};
    const bool first = h->height - 1u == bft_epoch_base(bft_epochs_of(&s->config), h->epoch);
    counts->opened += c->plaintext_count;
    if (c->opens && o->due_count > c->plaintext_count)
        counts->voided += o->due_count - c->plaintext_count;
    if (!bft_opening_end(&o->rules, h->epoch, first ? 0 : h->round - o->round, c->opens))
        return;
    shell_write_resume_epoch(s, o->rules.resume_epoch);
    counts->lapsed += o->due_count;
    td_log_put(s->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                .mod = "consensus",
                                                .msg = "envelopes have lapsed",
                                                .code = NODE_T_LAPSE,
                                                .hint = "see docs/use/encrypted.md",
                                                .fields = fields,
                                                .field_count = 2});
}

void shell_opening_executed(struct node_shell *s, const struct bft_header *h,
                            const struct td_hash *hash, struct td_bytes payload)
{
    struct shell_opening *o = s->opening;
    const bool ruled = bft_header_version(h) >= BFT_ENVELOPE_VERSION;
    if (ruled) {
        const struct exec_controls controls = shell_controls_of(payload);
        count(s, h, &controls);
        shell_key_list_refresh(s, controls.registration != NULL);
    }
    bft_opening_begin(&o->rules, h->height, hash, now(s));
    o->round = h->round;
    o->due_count = 0;
    o->send_ns = 0;
    o->sent = false;
    if (!is_busy(o)) /* else on_done finds it outdated */
        drop_work(o);
    if (bft_epoch_ends(bft_epochs_of(&s->config), h->height))
        o->suspects = (struct bft_bitmap){{0}};
    if (!ruled || !envelope_is_mentioned(payload))
        o->rules.due = BFT_DUE_NONE;
    shell_opening_wake(s);
}

/* Whether nothing can be due before a block of `epoch`, whatever execution will show. */
static bool is_plain(struct node_shell *s, uint64_t epoch, const struct td_hash *prev_hash)
{
    const struct bft_header *prev = header_of(s, prev_hash);
    const struct envelope_list *list;
    if (shell_key_list_of(s, epoch, &list) && list == NULL)
        return true;
    if (prev == NULL)
        return false;
    if (prev->tx_count == 0 || prev->epoch != epoch ||
        bft_header_version(prev) < BFT_ENVELOPE_VERSION)
        return true;
    const struct shell_payload *p = node_table_find(&s->payloads, &prev->payload_root);
    if (p != NULL && p->bytes != NULL)
        return !envelope_is_mentioned(node_blob_view(p->bytes));
    s->opening->wanted = *prev_hash;
    return false;
}

static void wait_for_news(struct shell_opening *o)
{
    o->waits = true;
    if (!evtimer_pending(o->timer, NULL))
        arm(o);
}

enum bft_consent shell_opening_vote(struct node_shell *s, const struct bft_header *h,
                                    struct td_bytes payload)
{
    if (bft_header_version(h) < BFT_ENVELOPE_VERSION || s->view.signer == BFT_NO_SIGNER)
        return BFT_CONSENT_GIVEN;
    if (h->epoch != s->view.epoch || h->round < s->view.round)
        return BFT_CONSENT_WAITS; /* it gets no vote any more */
    const struct bft_successor b = {.prev_hash = h->prev_hash,
                                    .plain = is_plain(s, h->epoch, &h->prev_hash),
                                    .opens = shell_controls_of(payload).opens,
                                    .raises = s->final + 1u == h->height &&
                                              bft_header_version(h) != s->final_version,
                                    .payload = payload};
    const enum bft_consent consent = bft_opening_vote(&s->opening->rules, &b, now(s));
    if (consent == BFT_CONSENT_WAITS)
        wait_for_news(s->opening);
    return consent;
}

enum bft_duty shell_opening_duty(struct node_shell *s, const struct bft_effect *make)
{
    if (make->u.make.version < BFT_ENVELOPE_VERSION)
        return BFT_DUTY_NONE;
    struct bft_successor b = {.prev_hash = make->u.make.prev_hash};
    b.plain = is_plain(s, make->u.make.epoch, &b.prev_hash);
    b.opens = !b.plain && !make->u.make.stale &&
              shell_l1_admits(s, make->u.make.parent_origin.deposit_count);
    const enum bft_duty duty = bft_opening_lead(&s->opening->rules, &b, now(s));
    if (duty == BFT_DUTY_WAIT)
        wait_for_news(s->opening);
    return duty;
}

bool shell_opening_pauses(const struct node_shell *s, const struct bft_effect *make,
                          enum bft_duty duty)
{
    return bft_opening_pauses(&s->opening->rules, make->u.make.epoch, duty);
}

const struct envelope_due *shell_opening_due(const struct node_shell *s)
{
    TD_ASSERT(s->opening->stage == STAGE_HELD || s->opening->stage == STAGE_OPENING);
    return &s->opening->work->due;
}

enum node_offer shell_opening_offer(const struct node_shell *s)
{
    return s->key_list_epoch < s->opening->rules.resume_epoch ? NODE_OFFER_LAPSED
                                                              : s->stats.envelopes.offer;
}

void shell_opening_status(const struct node_shell *s, struct node_envelopes *out)
{
    out->offer = shell_opening_offer(s);
    out->due = s->opening->due_count;
}

/* ---- life */

/* What cannot be read costs one pause too few or too many. */
static void restore(struct node_shell *s)
{
    uint64_t room[RECORD_ROOM / sizeof(uint64_t)];
    struct td_arena arena;
    struct td_bytes item;
    struct td_reader r;
    struct node_block b;
    td_arena_init(&arena, room, sizeof room);
    if (node_block_load(s->o.genesis, s->reader, s->executed, false, false, &arena, &b) == TD_OK)
        s->opening->round = b.header.round;
    if (store_chain_item(s->reader, NODE_ITEM_RESUME_EPOCH, &arena, &item) != TD_OK)
        return;
    td_reader_init(&r, item.ptr, item.len);
    s->opening->rules.resume_epoch = td_get_u64(&r);
}

bool shell_opening_new(struct node_shell *s)
{
    struct shell_opening *o = s->opening = calloc(1, sizeof *o);
    s->key_list = malloc(sizeof *s->key_list);
    if (o == NULL || s->key_list == NULL)
        return false;
    o->thread = node_thread_new(s->mailbox, "cipher", s, run);
    o->timer = evtimer_new(s->o.base, on_timer, s);
    if (o->thread == NULL || o->timer == NULL)
        return false;
    const struct exec_cursor *cursor = node_chain_cursor(s->chain); /* nothing executes yet */
    restore(s);
    bft_opening_begin(&o->rules, s->executed, &cursor->block_hash, now(s));
    if (exec_cursor_version(cursor) < BFT_ENVELOPE_VERSION)
        o->rules.due = BFT_DUE_NONE;
    else
        s->stats.envelopes.offer = NODE_OFFER_UNKNOWN;
    shell_opening_wake(s);
    return true;
}

void shell_opening_stop(struct node_shell *s)
{
    if (s->opening != NULL)
        node_thread_stop(s->opening->thread, 0);
}

void shell_opening_free(struct node_shell *s)
{
    struct shell_opening *o = s->opening;
    free(s->key_list);
    if (o == NULL)
        return;
    drop_work(o);
    for (uint32_t i = 0; i < BFT_SHARES_HEIGHTS; i++)
        drop_frames(o->kept[i].frames);
    if (o->timer != NULL)
        event_free(o->timer);
    store_chain_reader_close(o->reader);
    free(o);
}
