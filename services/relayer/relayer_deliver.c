/* The relayer's work at a destination. */
#include "l1/calls/loss.h"
#include "services/relayer/relayer_internal.h"

/* A failed delivery is tried again after this time, then after twice as long, up to an hour. */
#define RETRY_MS 4000u
#define RETRY_DOUBLINGS_MAX 10u
/* Items that a round asks one destination about, so that the others get their turn. */
#define LOOKS_MAX 256u

bool relayer_locate(struct relayer *r, const struct relayer_chain *source,
                    struct relayer_item *item)
{
    struct layer *at = &r->chains[item->to].at;
    struct td_wei relayed;
    struct td_hash root;
    uint8_t outcome;
    if (!layer_read(at, &r->base.l2_bridge,
                    abi_l2_bridge_outcome(source->at.id, item->batch, item->index, &outcome)))
        return false;
    if (outcome != 0)
        item->stage = RELAYER_FINISHED;
    if (item->stage >= RELAYER_ARRIVED)
        return true;
    if (!layer_read(at, &r->base.l2_bridge,
                    abi_l2_bridge_roots(source->at.id, item->batch, &root)) ||
        !layer_read(at, &r->base.l2_bridge,
                    abi_l2_bridge_relayed(source->at.id, item->token, &relayed)))
        return false;
    item->stage = td_hash_is_zero(&root) || td_wei_cmp(&relayed, &item->total) < 0
                      ? RELAYER_UNRELAYED
                      : RELAYER_ARRIVED;
    item->refused = item->refused && item->stage != RELAYER_ARRIVED;
    return true;
}

static void report(struct relayer *r, const struct relayer_chain *source,
                   const struct relayer_item *item, const char *message, const char *refusal)
{
    const struct td_log_field fields[] = {
        TD_LOG_U64("source", source->at.id), TD_LOG_U64("destination", r->chains[item->to].at.id),
        TD_LOG_U64("batch", item->batch), TD_LOG_U64("index", item->index),
        TD_LOG_STR("reason", refusal != NULL ? refusal : "")};
    td_log_put(
        &r->base.log,
        &(struct td_log_event){
            .level = refusal != NULL ? TD_LOG_WARN : TD_LOG_INFO,
            .mod = "relay",
            .msg = message,
            .code = refusal != NULL ? NODE_T_DELIVERY_FAILS : 0,
            .hint = refusal != NULL ? "it is tried again, and sent back after its deadline" : NULL,
            .fields = fields,
            .field_count = refusal != NULL ? 5 : 4});
}

/* Also after a transaction, which may revert where its estimate did not, and after no answer, of
 * which this transfer may be the cause. */
static void postpone(struct relayer_item *item, uint64_t now_s)
{
    uint64_t wait_ms = (uint64_t)RETRY_MS
                       << (item->tries < RETRY_DOUBLINGS_MAX ? item->tries : RETRY_DOUBLINGS_MAX);
    if (item->deadline >= now_s && item->deadline - now_s < wait_ms / 1000u)
        wait_ms = (item->deadline - now_s + 1u) * 1000u;
    item->due_ms = layer_now_ms() + wait_ms;
    item->tries++;
}

/* False: a layer has an error. */
static bool attempt(struct relayer *r, struct relayer_chain *source, struct relayer_item *item)
{
    struct layer *at = &r->chains[item->to].at;
    const bool late = item->deadline != 0 && at->head.time > item->deadline;
    struct bridge_message message;
    struct node_loss loss;
    char refusal[LAYER_TEXT_BYTES];
    struct td_writer w = relayer_calldata(r);
    /* If this one ends the round or makes room, those behind it need another. */
    r->busy = r->busy || item->tries == 0;
    postpone(item, at->head.time);
    if (!relayer_get_message(r, &message, source, item->batch, item->index))
        return false;
    (late ? abi_l2_bridge_send_back : abi_l2_bridge_deliver)(&w, message.abi);
    const struct l1_call call = {.to = r->base.l2_bridge, .data = td_bytes_of(r->calldata, w.len)};
    const bool lost =
        !late && node_loss_of_delivery(&loss, &r->contracts, message.abi.payload, NULL);
    if (lost)
        snprintf(refusal, sizeof refusal, "it would be lost: its recipient is %s", loss.what);
    item->sent =
        !lost && relayer_send(r, &r->chains[item->to], late ? RELAYER_RETURN : RELAYER_DELIVER,
                              &call, late ? UINT64_MAX : r->max_gas, refusal);
    if (!item->sent && refusal[0] == '\0')
        return false;
    if (item->sent)
        report(r, source, item, late ? "sending a transfer back" : "delivering a transfer", NULL);
    else if (!item->refused || late)
        report(r, source, item, "a transfer cannot be delivered", refusal);
    item->refused = !item->sent;
    r->failures += item->sent ? 0 : 1;
    return true;
}

void relayer_deliver(struct relayer *r, uint32_t destination)
{
    const struct layer *at = &r->chains[destination].at;
    const struct relayer_sending *sending = &r->chains[destination].sending;
    const uint64_t now = layer_now_ms(), serial = sending->serial;
    uint32_t looks = 0;
    if (!sending->idle || !r->chains[destination].has_bridge)
        return;
    for (uint32_t s = 0; s < r->base.count; s++) {
        struct relayer_chain *source = &r->chains[s];
        for (uint32_t i = 0; i < source->count && source->at.up && at->up; i++) {
            struct relayer_item *item = &source->items[i];
            if (item->to != destination || item->stage == RELAYER_UNRELAYED ||
                item->stage == RELAYER_FINISHED || (!item->sent && now < item->due_ms))
                continue;
            if (looks++ == LOOKS_MAX || sending->serial - serial == L1_OPEN_MAX) {
                r->busy = r->hurry = true;
                return;
            }
            if (!relayer_locate(r, source, item))
                return;
            item->sent = false;
            if (item->stage == RELAYER_ARRIVED && now >= item->due_ms && !attempt(r, source, item))
                break;
        }
    }
}
