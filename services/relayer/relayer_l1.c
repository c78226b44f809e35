/* The relayer's work on L1: connecting chains, and relays. */
#include <inttypes.h>

#include "services/relayer/relayer_internal.h"

/* With so many roots a relay stays below 300,000 gas at Osaka's prices
 * (tests/settlement/bridge/Transfers.t.sol). */
#define ROOTS_MAX 16u
/* An upper bound on the data of its request, for the fee. */
#define ANNOUNCEMENT_BYTES 128u
/* Four times what L1 takes to finalize a request. */
#define STALL_MS 3600000u
/* A relay may have to wait for the one before it, and each takes up to half an hour to arrive. */
#define DEADLINE_MARGIN_S 7200u
/* A request that shows no effect is repeated at once, since it may have lost a race on L1, then
 * after this time, and then after twice as long each time: 17 fees in a year. */
#define REPEAT_MS UINT64_C(1200000)
#define REPEAT_DOUBLINGS_MAX 20u
#define UNKNOWN UINT64_MAX

static void note(struct relayer *r, const char *message, const struct relayer_chain *chain,
                 const struct relayer_chain *destination)
{
    const struct td_log_field fields[] = {
        TD_LOG_U64("chain", chain->at.id),
        TD_LOG_U64("destination", destination != NULL ? destination->at.id : 0)};
    td_log_put(&r->base.log, &(struct td_log_event){.level = TD_LOG_INFO,
                                                    .mod = "relay",
                                                    .msg = message,
                                                    .fields = fields,
                                                    .field_count = destination != NULL ? 2 : 1});
}

/* ---- requests */

/* Twice the price of `count` requests with the gas limit that the bridge's view `gas_of` returns,
 * within --max-fee.  The bridge returns the change. */
static bool fee_of(struct relayer *r, const struct relayer_chain *on,
                   struct l1_view (*gas_of)(uint64_t *), uint64_t bytes, uint64_t count,
                   struct td_wei *out)
{
    char shown[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei fee;
    uint64_t gas;
    if (!layer_read(&r->base.l1, &r->base.bridge, gas_of(&gas)) ||
        !layer_read(&r->base.l1, &on->at.contract,
                    abi_chain_entry_fee(EXEC_INBOX_SPEND, gas, td_wei_of_u64(bytes), &fee)))
        return false;
    if (td_wei_mul_u64(&fee, &fee, count, 0) != TD_OK || td_wei_cmp(&fee, &r->max_fee) > 0)
        return layer_fail(&r->base.l1, "a request of %s costs %s; wait, or raise --max-fee",
                          on->at.name, session_ether_print(shown, &fee));
    if (td_wei_mul_u64(out, &fee, 2, 0) != TD_OK || td_wei_cmp(out, &r->max_fee) > 0)
        *out = r->max_fee;
    return true;
}

/* Send what `w` holds to the bridge.  It makes a request of the chain `on`, or concerns it. */
static bool send(struct relayer *r, enum relayer_act act, struct relayer_chain *on,
                 const struct td_writer *w, struct td_wei value)
{
    const struct l1_call call = {
        .to = r->base.bridge, .value = value, .data = td_bytes_of(r->calldata, w->len)};
    char refusal[LAYER_TEXT_BYTES];
    if (relayer_send(r, NULL, act, &call, UINT64_MAX, refusal)) {
        on->barrier = UNKNOWN;
        return true;
    }
    /* No transfer can take that route until somebody backs the chain, so nothing is held up. */
    if (act == RELAYER_ANNOUNCE && strstr(refusal, "Unbacked") != NULL)
        return false;
    return refusal[0] != '\0' && layer_fail(&r->base.l1, "%s for %s is refused: %s",
                                            RELAYER_ACT_NAMES[act], on->at.name, refusal);
}

static void count_request(struct relayer_repeats *repeats)
{
    if (repeats->count > 0)
        repeats->due_ms = layer_now_ms() + (REPEAT_MS << (repeats->count - 1u));
    repeats->count += repeats->count <= REPEAT_DOUBLINGS_MAX ? 1u : 0u;
}

/* Only the node of `on` says that a request is needed again, and each one costs a fee. */
static bool is_due(struct relayer_chain *on, enum relayer_act act,
                   const struct relayer_repeats *repeats)
{
    return layer_now_ms() >= repeats->due_ms ||
           layer_fail(&on->at,
                      "its node shows no effect of %" PRIu32 " requests to %s, so the next one "
                      "waits; compare it with another node",
                      repeats->count, RELAYER_ACT_NAMES[act]);
}

/* The count of requests is read once, with all of the account's transactions final, so that other
 * people's deposits cannot keep the relayer waiting. */
static void await_requests(struct relayer *r, uint32_t index)
{
    struct relayer_chain *chain = &r->chains[index];
    struct abi_chain_origin_result origin;
    json_t *last = NULL;
    if (chain->barrier == UNKNOWN) {
        chain->caught_up = false;
        if (!layer_read(&r->base.l1, &chain->at.contract, abi_chain_origin(&origin)))
            return;
        chain->barrier = origin.deposit_count;
        chain->barrier_ms = layer_now_ms();
    }
    if (chain->caught_up ||
        (chain->barrier > 0 && !layer_ask(&chain->at, &last, "tandem_getRequest",
                                          "[\"0x%" PRIx64 "\"]", chain->barrier - 1u)))
        return;
    const bool consumed =
        chain->barrier == 0 || (last != NULL && !session_is(last, "status", "waiting"));
    json_decref(last);
    /* The round's head may be older than the block that consumed it. */
    chain->caught_up = consumed && l1_rpc_head(chain->at.rpc, L1_LATEST, &chain->at.head) == TD_OK;
    chain->stalled = !consumed && layer_now_ms() - chain->barrier_ms > STALL_MS;
    if (chain->stalled)
        (void)layer_fail(&chain->at,
                         "it has not consumed request %" PRIu64
                         " for an hour; see whether it makes blocks and follows L1",
                         chain->barrier - 1u);
    r->busy = r->busy || (chain->at.up && !chain->stalled);
    for (uint32_t s = 0; chain->caught_up && s < r->base.count; s++)
        for (uint32_t i = 0; i < r->chains[s].count; i++) {
            struct relayer_item *item = &r->chains[s].items[i];
            if (item->to == index && item->stage == RELAYER_UNRELAYED)
                item->stage = RELAYER_UNSEEN;
        }
}

/* ---- connecting */

static void introduce(struct relayer *r, struct relayer_chain *chain)
{
    struct td_writer w = relayer_calldata(r);
    struct bridge_message message;
    struct td_wei fee;
    if (!layer_read(&r->base.l1, &r->base.bridge,
                    abi_bridge_introduced(chain->at.id, &chain->introduced)))
        return;
    chain->has_bridge = chain->has_bridge || chain->introduced;
    r->busy = r->busy || chain->introduced;
    if (chain->introduced ||
        !layer_read(&r->base.l1, &r->base.bridge,
                    abi_bridge_has_l2_bridge(chain->at.id, &chain->has_bridge)))
        return;
    if (!chain->has_bridge) {
        abi_bridge_create_l2_bridge(&w, chain->at.id);
        if (fee_of(r, chain, abi_bridge_creation_gas, EXEC_INBOX_DATA_BYTES_MAX, 2, &fee) &&
            send(r, RELAYER_CREATE, chain, &w, fee))
            note(r, "creating the L2 bridge", chain, NULL);
    } else if (chain->has_introduction &&
               relayer_get_message(r, &message, chain, chain->introduction_batch,
                                   chain->introduction_index)) {
        abi_bridge_introduce(&w, message.abi);
        if (send(r, RELAYER_INTRODUCE, chain, &w, td_wei_of_u64(0)))
            note(r, "introducing the L2 bridge", chain, NULL);
    }
}

static void announce(struct relayer *r, struct relayer_chain *on, uint32_t index)
{
    struct td_writer w = relayer_calldata(r);
    struct td_wei fee;
    bool announced;
    if (!layer_read(&on->at, &r->base.l2_bridge,
                    abi_l2_bridge_announced(r->chains[index].at.id, &announced)))
        return;
    abi_bridge_announce(&w, on->at.id, r->chains[index].at.id);
    if (announced) {
        on->announced |= 1u << index;
    } else if (is_due(on, RELAYER_ANNOUNCE, &on->announcements[index]) &&
               fee_of(r, on, abi_bridge_deposit_gas, ANNOUNCEMENT_BYTES, 1, &fee) &&
               send(r, RELAYER_ANNOUNCE, on, &w, fee)) {
        count_request(&on->announcements[index]);
        note(r, "announcing a destination", on, &r->chains[index]);
    }
}

/* ---- relays */

static bool same_route(const struct relayer_item *a, const struct relayer_item *b)
{
    return b->stage == RELAYER_UNRELAYED && a->to == b->to && td_addr_eq(&a->token, &b->token);
}

/* One relay for items[first] and those after it that have its route, as far as their roots fit.
 * *behind is the index behind the last of them, or after a failure behind all. */
static bool relay_from(struct relayer *r, struct relayer_chain *source, uint32_t first,
                       uint32_t *behind)
{
    const struct relayer_item *last = &source->items[first];
    struct relayer_chain *destination = &r->chains[last->to];
    uint64_t batches[ROOTS_MAX] = {last->batch};
    uint32_t count = 1, end = first + 1u;
    struct td_writer w = relayer_calldata(r);
    struct bridge_message message;
    struct td_wei fee;
    for (; end < source->count; end++) {
        const struct relayer_item *item = &source->items[end];
        if (!same_route(last, item))
            continue;
        if (item->batch != last->batch && count == ROOTS_MAX)
            break;
        if (item->batch != last->batch)
            batches[count++] = item->batch;
        last = item;
    }
    *behind = source->count;
    if (!fee_of(r, destination, abi_bridge_relay_gas, BRIDGE_RELAY_BYTES, 1, &fee) ||
        !relayer_get_message(r, &message, source, last->batch, last->index))
        return false;
    abi_bridge_relay(&w, message.abi, batches, count);
    if (!send(r, RELAYER_RELAY, destination, &w, fee))
        return false;
    for (uint32_t i = first; i < end; i++)
        if (same_route(last, &source->items[i]) && layer_now_ms() >= source->items[i].relays.due_ms)
            count_request(&source->items[i].relays);
    note(r, "relaying transfers", source, destination);
    *behind = end;
    return true;
}

/* Whether --gather still holds back the route of items[first], its oldest transfer that waits.  It
 * does not once the relay is full, a deadline is near, or the scan needs the room. */
static bool is_gathering(const struct relayer *r, const struct relayer_chain *source,
                         uint32_t first)
{
    const struct relayer_item *oldest = &source->items[first], *last = oldest;
    const uint64_t now_s = r->chains[oldest->to].at.head.time;
    uint32_t batches = 1;
    if (layer_now_ms() - oldest->read_ms >= r->gather_ms || source->count > RELAYER_ITEMS_MAX / 2u)
        return false;
    for (const struct relayer_item *item = oldest; item < source->items + source->count; item++) {
        if (!same_route(oldest, item))
            continue;
        if (item->deadline != 0 && item->deadline < now_s + DEADLINE_MARGIN_S)
            return false;
        batches += item->batch != last->batch ? 1u : 0u;
        last = item;
    }
    return batches < ROOTS_MAX;
}

/* Whether the destination has been asked about every item on its way there. */
static bool all_seen(const struct relayer_chain *source, uint32_t destination)
{
    for (uint32_t i = 0; i < source->count; i++)
        if (source->items[i].to == destination && source->items[i].stage == RELAYER_UNSEEN)
            return false;
    return true;
}

static void relay_routes(struct relayer *r, struct relayer_chain *source, uint32_t destination,
                         bool ether, uint64_t serial_end)
{
    bool taken[RELAYER_ITEMS_MAX] = {false};
    for (uint32_t i = 0; i < source->count && r->l1.serial < serial_end; i++) {
        struct relayer_item *item = &source->items[i];
        if (taken[i] || item->to != destination || item->stage != RELAYER_UNRELAYED ||
            td_addr_is_zero(&item->token) != ether)
            continue;
        if (is_gathering(r, source, i)) {
            for (uint32_t k = i; k < source->count; k++)
                taken[k] = taken[k] || same_route(item, &source->items[k]);
            continue;
        }
        /* Another relayer may have been there since the item was seen. */
        if (!relayer_locate(r, source, item))
            return;
        if (item->stage != RELAYER_UNRELAYED) {
            r->busy = true;
            continue;
        }
        if (!is_due(&r->chains[destination], RELAYER_RELAY, &item->relays)) {
            for (uint32_t k = i; k < source->count; k++)
                taken[k] = taken[k] || (same_route(item, &source->items[k]) &&
                                        layer_now_ms() < source->items[k].relays.due_ms);
            continue;
        }
        uint32_t end;
        const bool refused = !relay_from(r, source, i, &end) && r->base.l1.up && source->at.up;
        for (uint32_t k = i; k < end; k++) {
            struct relayer_item *other = &source->items[k];
            if (!same_route(item, other))
                continue;
            r->busy = r->busy || (refused && !other->refused); /* the scan may drop it now */
            other->refused = refused;
            taken[k] = true;
        }
    }
}

/* The source that uses up the round's transactions goes last in the next one.  Anybody can make
 * any number of tokens, so ether goes before them. */
static void serve(struct relayer *r, uint32_t destination, uint64_t serial_end)
{
    struct relayer_chain *chain = &r->chains[destination];
    for (uint32_t n = 0; n < r->base.count; n++) {
        const uint32_t k = (chain->first_source + n) % r->base.count;
        if (k != destination && r->chains[k].introduced && (chain->announced >> k & 1u) == 0)
            announce(r, chain, k);
        if (chain->introduced && all_seen(&r->chains[k], destination)) {
            relay_routes(r, &r->chains[k], destination, true, serial_end);
            relay_routes(r, &r->chains[k], destination, false, serial_end);
        }
        if (r->l1.serial >= serial_end) {
            chain->first_source = k + 1u;
            return;
        }
    }
}

void relayer_work_on_l1(struct relayer *r)
{
    const uint64_t serial_end = r->l1.serial + L1_OPEN_MAX;
    for (uint32_t i = 0; i < r->base.count && r->l1.idle; i++)
        if (r->chains[i].at.id != 0)
            await_requests(r, i);
    for (uint32_t n = 0; n < r->base.count && r->l1.idle; n++) {
        const uint32_t i = (r->first_destination + n) % r->base.count;
        struct relayer_chain *chain = &r->chains[i];
        if (!chain->caught_up || !chain->at.up)
            continue;
        if (!chain->introduced)
            introduce(r, chain);
        if (chain->has_bridge && r->l1.serial < serial_end)
            serve(r, i, serial_end);
        if (r->l1.serial >= serial_end) {
            r->first_destination = i + 1u;
            return;
        }
    }
}
