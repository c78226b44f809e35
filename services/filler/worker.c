/* A layer's round, and what its thread shares with the others. */
#define _POSIX_C_SOURCE 200809L
#include <string.h>
#include <time.h>

#include "base/core/keccak.h"
#include "base/host/clock.h"
#include "services/filler/filler_internal.h"

/* Between two requests for a chain's head while orders may come.  It is what polling adds to the
 * time of a fast transfer at most. */
#define POLL_MS 200u
#define IDLE_MS 1000u
/* Between looks for Advance while it is missing, and for code of the account. */
#define MISSING_MS 2000u
#define EQUIPPED_MS 600000u
/* Between readings of balances that no transaction of the filler has changed. */
#define FUNDS_MS 5000u
#define CODE_BYTES_MAX 65536u

uint64_t filler_wall_s(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_wall_ms(&clock) / 1000u;
}

uint64_t filler_time_s(const struct filler_worker *w)
{
    const uint64_t wall_s = filler_wall_s();
    return w->at->head.time > wall_s ? w->at->head.time : wall_s;
}

/* ---- between threads */

struct filler_worker *filler_worker_of(const struct filler *f, uint64_t id)
{
    for (uint32_t i = 0; id != 0 && i <= f->base.count; i++) {
        const struct filler_worker *w = i < f->base.count ? &f->chains[i] : &f->l1;
        if (w->id == id)
            return (struct filler_worker *)w;
    }
    return NULL;
}

static enum filler_stop stop_of(const struct filler_worker *w, bool as_source, uint64_t now_ms)
{
    if (w == NULL)
        return FILLER_UNREAD;
    const enum filler_stop stop =
        filler_is_l1(w) ? FILLER_RUNS : filler_stop_of(&w->standing, now_ms);
    if (stop != FILLER_RUNS)
        return stop;
    if (w->report.made_ms == 0 || now_ms > w->report.made_ms + FILLER_FRESH_MS)
        return FILLER_UNREACHABLE;
    return as_source ? w->report.as_source : w->report.as_destination;
}

enum filler_stop filler_offer_stop(const struct filler *f, const struct filler_offer *offer)
{
    const uint64_t now_ms = layer_now_ms();
    const enum filler_stop source = stop_of(filler_worker_of(f, offer->source), true, now_ms);
    const struct filler_worker *to = filler_worker_of(f, offer->destination);
    const enum filler_stop stop = source != FILLER_RUNS ? source : stop_of(to, false, now_ms);
    return stop == FILLER_RUNS && to->report.prices.gas_price > offer->max_gas_price
               ? FILLER_GAS_PRICE
               : stop;
}

void filler_wake(struct filler_worker *w)
{
    w->woken = true;
    pthread_cond_signal(&w->wake);
}

void filler_pause(struct filler_worker *w, uint32_t ms)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    const uint64_t ns = (uint64_t)until.tv_nsec + ms * UINT64_C(1000000);
    until.tv_sec += (time_t)(ns / 1000000000u);
    until.tv_nsec = (long)(ns % 1000000000u);
    pthread_mutex_lock(&w->f->lock);
    if (!w->woken)
        (void)pthread_cond_timedwait(&w->wake, &w->f->lock, &until);
    w->woken = false;
    pthread_mutex_unlock(&w->f->lock);
}

/* ---- the contract */

bool filler_read_code(struct layer *at, const struct td_addr *account, struct td_hash *hash,
                      size_t *len)
{
    uint8_t code[CODE_BYTES_MAX];
    if (!at->up || l1_rpc_code(at->rpc, account, &at->head, code, sizeof code, len) != TD_OK)
        return layer_unreachable(at);
    td_keccak256(hash, code, *len);
    return true;
}

/* The address fixes the code on L1.  A chain's genesis could have put any other code there. */
static void check_code(struct filler_worker *w)
{
    struct filler *f = w->f;
    struct td_hash hash, own;
    size_t len = 0, own_len = 0;
    /* On L1 a payee that refuses ether can collect to another address. */
    if (layer_now_ms() < w->equip_ms ||
        !filler_read_code(w->at, &f->network.advance, &hash, &len) ||
        (!filler_is_l1(w) && !filler_read_code(w->at, &f->base.account, &own, &own_len)))
        return;
    if (filler_is_l1(w) && len > 0 && td_hash_is_zero(&f->advance_code))
        f->advance_code = hash;
    w->equipped = td_hash_eq(&hash, &f->advance_code);
    w->delegated = own_len > 0;
    w->equip_ms = layer_now_ms() + (w->equipped && !w->delegated ? EQUIPPED_MS : MISSING_MS);
}

/* A new era may have dropped any block that was read, that of Advance's creation included. */
static void follow_era(struct filler_worker *w)
{
    pthread_mutex_lock(&w->f->lock);
    const uint64_t era = w->era;
    pthread_mutex_unlock(&w->f->lock);
    if (era == w->seen_era)
        return;
    w->seen_era = era;
    w->equip_ms = 0;
    w->scanning = false;
    for (uint32_t i = 0; i < w->count; i++)
        w->tracking[i].due_ms = 0;
}

/* ---- rounds */

static bool pays_at(const struct filler_worker *w, uint32_t offer)
{
    return atomic_load(&w->f->routes[offer].ready) &&
           w->f->offers.list[offer].terms.destination == w->id;
}

static bool is_destination(const struct filler_worker *w)
{
    for (uint32_t i = 0; i < w->f->offers.count; i++)
        if (w->f->offers.list[i].terms.destination == w->id)
            return true;
    return false;
}

static void read_all_funds(struct filler_worker *w)
{
    if (!w->funds_stale && layer_now_ms() < w->funds_ms)
        return;
    w->funds_stale = false;
    w->funds_ms = layer_now_ms() + FUNDS_MS;
    /* A fork of L1 may reprice state, while the protocol fixes a chain's prices. */
    if (filler_is_l1(w) && w->at->up && is_destination(w) &&
        l1_sender_slot_gas(w->at->txmgr.sender, &w->draft.prices.slot_gas) != TD_OK) {
        w->funds_stale = true;
        (void)layer_unreachable(w->at);
    }
    for (uint32_t i = 0; i < w->f->offers.count; i++)
        if (pays_at(w, i) && !filler_read_funds(w, i))
            w->funds_stale = true;
}

static void draft_report(struct filler_worker *w)
{
    struct filler_report *r = &w->draft;
    r->made_ms = layer_now_ms();
    for (size_t kind = 0; kind < 2; kind++)
        r->failure_gwei[kind] = filler_failure_charge(w->fills, w->count, kind == 1,
                                                      w->f->budget_gwei, filler_wall_s());
    r->as_source = !w->at->up || l1_pace_stale(&w->at->pace, r->made_ms) ? FILLER_UNREACHABLE
                   : !w->equipped                                        ? FILLER_UNEQUIPPED
                                                                         : FILLER_RUNS;
    r->as_destination = r->as_source != FILLER_RUNS                  ? r->as_source
                        : !layer_knows_account(w->at)                ? FILLER_UNREACHABLE
                        : w->delegated                               ? FILLER_DELEGATED
                        : r->failure_gwei[0] >= w->f->budget_gwei    ? FILLER_BUDGET_SPENT
                        : filler_is_l1(w) && r->prices.slot_gas == 0 ? FILLER_UNPRICED
                        : w->at->txmgr.state.too_dear                ? FILLER_GAS_PRICE
                        : w->count == FILLER_FILLS_MAX               ? FILLER_FULL
                                                                     : FILLER_RUNS;
    r->prices.on_l1 = filler_is_l1(w);
    r->prices.gas_price = w->at->txmgr.state.fee;
    r->unrepaid = 0;
    r->oldest_s = UINT64_MAX;
    for (const struct filler_fill *fill = w->fills; fill < w->fills + w->count; fill++) {
        r->unrepaid += fill->released ? 0 : 1;
        r->oldest_s =
            !fill->released && fill->stored_s < r->oldest_s ? fill->stored_s : r->oldest_s;
    }
}

static void publish(struct filler_worker *w)
{
    struct filler *f = w->f;
    bool pays = false, too_dear = false;
    draft_report(w);
    for (uint32_t i = 0; i < f->offers.count; i++) {
        if (!pays_at(w, i))
            continue;
        const struct filler_room room =
            filler_room_of(&f->offers.list[i].terms, &f->routes[i].funds, w->fills, w->count);
        pays = true;
        too_dear = too_dear || w->draft.prices.gas_price > f->offers.list[i].terms.max_gas_price;
        pthread_mutex_lock(&f->lock);
        f->routes[i].room = room;
        pthread_mutex_unlock(&f->lock);
    }
    enum filler_stop stop = pays ? w->draft.as_destination : w->draft.as_source;
    stop = stop == FILLER_RUNS && too_dear ? FILLER_GAS_PRICE : stop;
    memcpy(w->draft.error, w->at->error, sizeof w->draft.error);
    if (w->draft.error[0] == '\0')
        snprintf(w->draft.error, sizeof w->draft.error, "%s", FILLER_STOP_WORDS[stop].text);
    pthread_mutex_lock(&f->lock);
    w->report = w->draft;
    pthread_mutex_unlock(&f->lock);
}

int filler_poll(struct filler_worker *w)
{
    struct layer *at = w->at;
    at->error[0] = '\0';
    const int code = multichain_open(&w->f->base, at);
    at->up = at->txmgr.sender != NULL &&
             (l1_rpc_head(at->rpc, L1_LATEST, &at->head) == TD_OK || layer_unreachable(at));
    (void)l1_pace_seen(&at->pace, layer_now_ms(), at->up ? &at->head : NULL);
    return code;
}

int filler_work(struct filler_worker *w)
{
    struct layer *at = w->at;
    const int code = w->loaded ? NODE_EXIT_OK : filler_load_fills(w);
    if (code != NODE_EXIT_OK)
        return code;
    follow_era(w);
    check_code(w);
    if (at->up && w->equipped && !filler_is_l1(w))
        filler_scan(w);
    if (at->up && layer_step(at, &at->head) && at->txmgr.state.obstacle != L1_OBSTACLE_NONE)
        (void)layer_fail(at, "%s", at->txmgr.error);
    /* A burst of blocks can take finality past the round's head, which would look like a node that
     * lags. */
    if (at->up && at->head.number < at->txmgr.state.final.number &&
        l1_rpc_head(at->rpc, L1_LATEST, &at->head) != TD_OK)
        (void)layer_unreachable(at);
    const bool able = w->equipped && layer_knows_account(at);
    /* Before the orders, so that a fill that has just failed is charged to the budget. */
    if (able) {
        filler_track(w, true);
        read_all_funds(w);
    }
    publish(w);
    filler_serve(w);
    if (able)
        filler_track(w, false);
    publish(w);
    return NODE_EXIT_OK;
}

static bool is_source(const struct filler_worker *w)
{
    bool found = false;
    for (uint32_t i = 0; i < w->f->offers.count; i++)
        found = found || w->f->offers.list[i].terms.source == w->id;
    return found;
}

void *filler_run_chain(void *worker)
{
    struct filler_worker *w = worker;
    const bool source = is_source(w);
    while (!atomic_load(&w->f->ending)) {
        int code = filler_poll(w);
        if (code == NODE_EXIT_OK)
            code = filler_work(w);
        if (code != NODE_EXIT_OK) {
            atomic_store(&w->f->failure, code);
            break;
        }
        const bool hurries =
            w->draft.as_source == FILLER_RUNS && (source || w->at->txmgr.state.nonces > 0);
        filler_pause(w, hurries ? POLL_MS : IDLE_MS);
    }
    return NULL;
}
