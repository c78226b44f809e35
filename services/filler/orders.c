/* An order's way from the source's log to its fill. */
#include <event2/event.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/fault/fault.h"
#include "services/filler/filler_internal.h"

/* Blocks that are read again after a start: with four a second, more than an order's usual ten
 * minutes. */
#define LOOKBACK_BLOCKS 4096u
/* An order leaves the queue after this time, since its block may be gone by then.  If it has waited
 * for a layer, its source is read again once that layer is back. */
#define WAIT_MS 60000u
/* A round serves orders for so long.  Its thread also reads a source, or the reasons to stop. */
#define SERVE_MS 1000u
#define CALLDATA_BYTES (L1_ABI_SELECTOR + NODE_ORDER_BYTES)

/* `detail` adds to the verdict's words, unless it is empty. */
static void conclude(struct filler *f, const struct filler_candidate *c,
                     enum filler_verdict verdict, const char *detail)
{
    char amount[TD_WEI_TEXT_BYTES], reason[2u * LAYER_TEXT_BYTES];
    atomic_fetch_add(&f->verdicts[verdict], 1);
    td_wei_print(amount, &c->order.amount);
    snprintf(reason, sizeof reason, "%s%s%s", FILLER_VERDICT_WORDS[verdict].text,
             detail[0] != '\0' ? ": " : "", detail);
    const struct td_log_field fields[] = {
        TD_LOG_HEX("order", c->id.b, TD_HASH_BYTES), TD_LOG_U64("source", c->order.source),
        TD_LOG_U64("destination", c->order.destination), TD_LOG_STR("amount", amount),
        TD_LOG_STR("reason", reason)};
    const bool filled = verdict == FILLER_ACCEPTED;
    td_log_put(&f->base.log,
               &(struct td_log_event){.level = TD_LOG_INFO,
                                      .mod = "fill",
                                      .msg = filled ? "filling an order" : "declining an order",
                                      .fields = fields,
                                      .field_count = filled ? 4 : 5});
}

/* ---- at the source */

/* Terms are judged here as well, so that orders without a chance take no room in the queue. */
static enum filler_verdict enqueue(struct filler_worker *source, const struct filler_candidate *c,
                                   uint64_t block)
{
    struct filler *f = source->f;
    uint32_t offer = 0;
    while (offer < f->offers.count &&
           !(atomic_load(&f->routes[offer].ready) &&
             filler_offer_covers(&f->offers.list[offer].terms, &c->order)))
        offer++;
    if (offer == f->offers.count)
        return FILLER_NO_OFFER;
    enum filler_verdict verdict =
        filler_check_terms(c, &f->offers.list[offer].terms,
                           c->order.destination == f->network.l1_id, filler_time_s(source));
    if (verdict != FILLER_ACCEPTED)
        return verdict;
    pthread_mutex_lock(&f->lock);
    struct filler_worker *to = filler_worker_of(f, c->order.destination);
    verdict = to == NULL ? FILLER_STOPPED : to->queued == FILLER_QUEUE_MAX ? FILLER_BUSY : verdict;
    if (verdict == FILLER_ACCEPTED) {
        to->queue[to->queued++] =
            (struct filler_waiting){*c, offer, layer_now_ms(), source->seen_era, block, false};
        filler_wake(to);
    }
    pthread_mutex_unlock(&f->lock);
    return verdict;
}

static bool read_page(struct filler_worker *w, uint32_t blocks)
{
    struct filler_candidate c;
    struct l1_logs logs;
    struct l1_log log;
    const enum td_error err = l1_rpc_logs(w->at->rpc, &FILLER_MESSENGER, w->next_block,
                                          w->next_block + blocks - 1u, &logs);
    if (err != TD_OK) {
        l1_range_failed(&w->range, blocks, err == TD_E_LIMIT);
        if (err != TD_E_LIMIT)
            return layer_unreachable(w->at);
        l1_rpc_wake(w->at->rpc);
        /* Anybody can fill one block with messages, which must not end the scan. */
        if (blocks == 1) {
            w->next_block++;
            (void)layer_fail(w->at, "a block's orders are skipped, since its logs are refused: %s",
                             l1_rpc_why(w->at->rpc));
        }
        return true;
    }
    l1_range_served(&w->range, blocks);
    w->next_block += blocks;
    while (l1_logs_next(&logs, &log)) {
        if (!filler_candidate_of_log(&c, &w->f->network, w->id, &log) ||
            c.order.fill_by < filler_time_s(w))
            continue;
        const enum filler_verdict verdict = enqueue(w, &c, log.block);
        if (verdict != FILLER_ACCEPTED)
            conclude(w->f, &c, verdict, "");
    }
    l1_logs_free(&logs);
    return true;
}

/* With the lock held. */
static void note_missed(struct filler_route *route, uint64_t block)
{
    if (!route->missed || block < route->missed_block)
        route->missed_block = block;
    route->missed = true;
}

/* Goes back to the orders that this source's offers have missed, once those offers run again or
 * have room for one. */
static void return_to_missed(struct filler_worker *w)
{
    struct filler *f = w->f;
    pthread_mutex_lock(&f->lock);
    for (uint32_t i = 0; i < f->offers.count; i++) {
        struct filler_route *route = &f->routes[i];
        const struct filler_offer *terms = &f->offers.list[i].terms;
        if (!td_wei_is_zero(&route->lacked) &&
            td_wei_cmp(&route->lacked, &route->room.available) <= 0) {
            route->lacked = td_wei_of_u64(0);
            note_missed(route, route->lacked_block);
        }
        if (!route->missed || terms->source != w->id || filler_offer_stop(f, terms) != FILLER_RUNS)
            continue;
        route->missed = false;
        w->next_block = route->missed_block < w->next_block ? route->missed_block : w->next_block;
    }
    pthread_mutex_unlock(&f->lock);
}

void filler_scan(struct filler_worker *w)
{
    const uint64_t end = w->at->head.number + 1u;
    return_to_missed(w);
    /* A lower head shows that blocks were dropped, or that the node has lost them. */
    if (!w->scanning || w->next_block > end || end - w->next_block > LOOKBACK_BLOCKS) {
        w->next_block = end > LOOKBACK_BLOCKS ? end - LOOKBACK_BLOCKS : 0;
        l1_range_init(&w->range);
        w->scanning = true;
    }
    while (w->next_block < end && read_page(w, l1_range_next(&w->range, end - w->next_block)))
        continue;
}

/* ---- at the destination */

static enum td_error read_account(void *layer, const struct td_addr *addr, struct exec_account *out)
{
    size_t len;
    *out = (struct exec_account){.nonce = 0};
    if (!filler_read_code(layer, addr, &out->code_hash, &len))
        return TD_E_IO;
    out->code_bytes = (uint32_t)len;
    return TD_OK;
}

static bool is_lost(struct filler_worker *w, const struct abi_order *order,
                    char detail[LAYER_TEXT_BYTES])
{
    struct node_loss loss;
    pthread_mutex_lock(&w->f->lock);
    const struct filler_worker *chain = filler_is_l1(w) ? filler_worker_of(w->f, order->source) : w;
    pthread_mutex_unlock(&w->f->lock);
    const struct exec_reader state = {.self = w->at, .account = read_account};
    const struct node_loss_chain known = {
        .contract = chain->probe.contract, .l1 = chain->contracts, .state = &state};
    if (!node_loss_of_order(&loss, &known, order, filler_is_l1(w)))
        return false;
    snprintf(detail, LAYER_TEXT_BYTES, "its recipient is %s", loss.what);
    return true;
}

/* The room is published with it, since an older one would send the source back at once. */
static void note_lack(struct filler *f, const struct filler_waiting *order,
                      const struct filler_room *room)
{
    struct filler_route *route = &f->routes[order->offer];
    const struct td_wei *amount = &order->candidate.order.amount;
    pthread_mutex_lock(&f->lock);
    const bool first = td_wei_is_zero(&route->lacked);
    if (first || order->block < route->lacked_block)
        route->lacked_block = order->block;
    if (first || td_wei_cmp(amount, &route->lacked) < 0)
        route->lacked = *amount;
    route->room = *room;
    pthread_mutex_unlock(&f->lock);
}

/* A stored fill of the same order is replaced by this one, and must not count against it. */
static enum filler_verdict check_amount(struct filler_worker *w, const struct filler_waiting *next,
                                        uint32_t index)
{
    struct filler_fill *stored = index < w->count ? &w->fills[index] : NULL;
    if (stored != NULL)
        stored->released = true;
    const struct filler_room room =
        filler_room_of(&w->f->offers.list[next->offer].terms, &w->f->routes[next->offer].funds,
                       w->fills, w->count);
    if (stored != NULL)
        stored->released = false;
    const enum filler_verdict verdict = filler_check_amount(&room, &next->candidate.order.amount);
    if (verdict != FILLER_ACCEPTED)
        note_lack(w->f, next, &room);
    return verdict;
}

/* The gas limit also bounds the time that a recipient can make the endpoint spend. */
static enum filler_verdict simulate(struct filler_worker *w, const struct abi_order *order,
                                    const struct l1_call *call, char detail[LAYER_TEXT_BYTES])
{
    const struct l1_rpc_call trial = {.from = w->f->base.account,
                                      .to = call->to,
                                      .value = call->value,
                                      .gas = filler_gas_max(&w->draft.prices),
                                      .data = call->data};
    uint64_t gas;
    if (!layer_simulate(w->at, &trial, call->gas_max, "it needs too much gas", detail, &gas))
        return detail[0] != '\0' ? FILLER_FAILS : FILLER_STOPPED;
    return filler_check_gas(order, gas, &w->draft.prices);
}

/* FILLER_STOPPED: the layer has an error.  *to_contract is set with FILLER_ACCEPTED. */
static enum filler_verdict check_order(struct filler_worker *w, const struct filler_waiting *next,
                                       uint32_t index, const struct l1_call *call,
                                       bool *to_contract, char detail[LAYER_TEXT_BYTES])
{
    struct filler *f = w->f;
    const struct filler_candidate *c = &next->candidate;
    struct td_hash code;
    size_t code_bytes;
    struct abi_advance_orders_result record;
    enum filler_verdict verdict = filler_check_terms(c, &f->offers.list[next->offer].terms,
                                                     filler_is_l1(w), filler_time_s(w));
    if (verdict != FILLER_ACCEPTED)
        return verdict;
    /* This also shows that Advance still has code.  Without any, a simulation would succeed. */
    if (!layer_read(w->at, &f->network.advance, abi_advance_orders(c->id, &record)))
        return FILLER_STOPPED;
    if (record.settled || !td_addr_is_zero(&record.payee))
        return FILLER_TAKEN;
    if (!filler_read_funds(w, next->offer))
        return FILLER_STOPPED;
    if ((verdict = check_amount(w, next, index)) != FILLER_ACCEPTED)
        return verdict;
    if (is_lost(w, &c->order, detail))
        return FILLER_LOSS;
    if (!filler_read_code(w->at, &c->order.recipient, &code, &code_bytes))
        return FILLER_STOPPED;
    *to_contract = code_bytes > 0;
    if (*to_contract && w->draft.failure_gwei[1] >= f->budget_gwei)
        return FILLER_CONTRACT;
    return simulate(w, &c->order, call, detail);
}

static void reach_fail_point(struct filler *f)
{
    if (f->fault == NULL)
        return;
    pthread_mutex_lock(&f->lock);
    event_base_loop(f->fault_base, EVLOOP_NONBLOCK);
    node_fault_reached(NODE_FAULT_BEFORE_SEND);
    pthread_mutex_unlock(&f->lock);
}

static enum filler_verdict store_and_send(struct filler_worker *w, const struct filler_fill *fill,
                                          uint32_t index, const char *name,
                                          const struct l1_call *call, char detail[LAYER_TEXT_BYTES])
{
    const bool first = index == w->count;
    if (!filler_save_fill(w, fill))
        return FILLER_STOPPED;
    filler_set_fill(w, index, fill);
    reach_fail_point(w->f);
    if (filler_send(w, FILLER_FILL, name, call))
        return FILLER_ACCEPTED;
    if (!layer_knows_account(w->at))
        return FILLER_STOPPED;
    snprintf(detail, LAYER_TEXT_BYTES, "it could not be signed%s%.300s",
             w->at->txmgr.error[0] != '\0' ? ": " : "", w->at->txmgr.error);
    if (first)
        filler_remove_fill(w, index);
    return FILLER_FAILS;
}

/* Finds whether the order of a stored fill has had its one try.  It has not if the process was
 * killed, or its layer failed, before it signed. */
static bool read_tried(struct filler_worker *w, uint32_t index, const char *name, bool *tried)
{
    struct l1_progress progress;
    *tried = w->fills[index].failed_s != 0 || w->tracking[index].ended;
    if (*tried)
        return true;
    if (!filler_progress(w, name, &progress))
        return false;
    *tried = progress.stage >= L1_STAGE_SENT;
    return true;
}

/* Returns false if the layer had an error, which decides nothing about the order. */
static bool consider(struct filler_worker *w, const struct filler_waiting *next)
{
    const struct filler_candidate *c = &next->candidate;
    char name[FILLER_NAME_BYTES], detail[LAYER_TEXT_BYTES] = "";
    uint8_t calldata[CALLDATA_BYTES];
    struct td_writer writer;
    uint32_t index = 0;
    filler_name(name, FILLER_FILL, td_bytes_of(c->id.b, TD_HASH_BYTES));
    while (index < w->count && !td_hash_eq(&w->fills[index].id, &c->id))
        index++;
    bool tried = false;
    if (index < w->count && !read_tried(w, index, name, &tried))
        return false;
    if (tried)
        return true;
    td_writer_init(&writer, calldata, sizeof calldata);
    abi_advance_fill(&writer, c->order);
    TD_ASSERT(writer.err == TD_OK);
    /* A token's recipient can spend its balance after the estimate, and filling that slot again
     * costs more than the margin.  Ether gets no reserve, since its recipient could burn it. */
    struct l1_call call = {.to = w->f->network.advance,
                           .needs_reserve = !td_addr_is_zero(&c->order.token),
                           /* l1_gas_limit adds a twelfth. */
                           .gas_max = filler_gas_max(&w->draft.prices) * 12u / 13u,
                           .data = td_bytes_of(calldata, writer.len)};
    if (td_addr_is_zero(&c->order.token)) {
        const enum td_error err = td_wei_sub(&call.value, &c->order.amount, &c->order.fee);
        TD_ASSERT(err == TD_OK); /* the source's thread has compared the two */
    }
    struct filler_fill fill = {
        .order = c->order, .tx = c->tx, .stored_s = filler_wall_s(), .id = c->id, .sending = true};
    enum filler_verdict verdict =
        index == FILLER_FILLS_MAX ? FILLER_BUSY
                                  : check_order(w, next, index, &call, &fill.to_contract, detail);
    if (verdict == FILLER_ACCEPTED)
        verdict = store_and_send(w, &fill, index, name, &call, detail);
    if (verdict != FILLER_STOPPED)
        conclude(w->f, c, verdict, detail);
    return verdict != FILLER_STOPPED;
}

/* It goes to the end, so that an order that keeps failing holds up no other. */
static void requeue(struct filler_worker *w, struct filler_waiting next)
{
    next.met_error = true;
    pthread_mutex_lock(&w->f->lock);
    if (w->queued < FILLER_QUEUE_MAX)
        w->queue[w->queued++] = next;
    else
        note_missed(&w->f->routes[next.offer], next.block);
    pthread_mutex_unlock(&w->f->lock);
}

static bool has_nonce(const struct filler_worker *w)
{
    uint32_t sending = 0;
    for (uint32_t i = 0; i < w->count; i++)
        sending += w->fills[i].sending ? 1 : 0;
    return w->at->up && sending < FILLER_SENDING_MAX &&
           w->at->txmgr.state.nonces < L1_SLOTS_MAX - L1_OPEN_MAX;
}

/* Takes the oldest order that has no reason to wait.  *stop says whether it may be filled. */
static bool dequeue(struct filler_worker *w, bool can_send, struct filler_waiting *out,
                    enum filler_stop *stop)
{
    bool found = false;
    pthread_mutex_lock(&w->f->lock);
    for (uint32_t i = 0; i < w->queued && !found; i++) {
        *out = w->queue[i];
        *stop = filler_offer_stop(w->f, &w->f->offers.list[out->offer].terms);
        /* Its block may be dropped.  If it is not, the source's thread finds it again. */
        if (filler_worker_of(w->f, out->candidate.order.source)->era != out->era)
            *stop = FILLER_OLD_ERA;
        const bool waits = *stop != FILLER_RUNS && filler_stop_is_transient(*stop);
        const bool expired = layer_now_ms() - out->found_ms > WAIT_MS;
        w->queue[i].met_error = out->met_error || waits;
        found = expired || (*stop == FILLER_RUNS ? can_send : !waits);
        if (expired && w->queue[i].met_error && (waits || *stop == FILLER_RUNS))
            note_missed(&w->f->routes[out->offer], out->block);
        if (found)
            memmove(&w->queue[i], &w->queue[i + 1u], (--w->queued - i) * sizeof *out);
    }
    pthread_mutex_unlock(&w->f->lock);
    return found;
}

void filler_serve(struct filler_worker *w)
{
    struct filler_waiting next;
    enum filler_stop stop;
    const uint64_t until_ms = layer_now_ms() + SERVE_MS;
    while (layer_now_ms() < until_ms) {
        const bool can_send = has_nonce(w);
        if (!dequeue(w, can_send, &next, &stop))
            return;
        if (stop != FILLER_RUNS)
            conclude(w->f, &next.candidate, FILLER_STOPPED, FILLER_STOP_WORDS[stop].text);
        else if (!can_send || layer_now_ms() - next.found_ms > WAIT_MS)
            conclude(w->f, &next.candidate, FILLER_BUSY, "");
        else if (!consider(w, &next)) {
            requeue(w, next);
            return; /* until the next round */
        }
    }
    pthread_mutex_lock(&w->f->lock);
    filler_wake(w);
    pthread_mutex_unlock(&w->f->lock);
}
