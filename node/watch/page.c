#include "node/watch/page.h"

#include <stdio.h>

static const char *const OUTCOMES[L1_OUTCOMES] = {
    [L1_DONE] = "done",       [L1_REVERTED] = "reverted",   [L1_NOT_NEEDED] = "not_needed",
    [L1_BLOCKED] = "blocked", [L1_CANCELLED] = "cancelled", [L1_UNKNOWN] = "unknown"};

static void put(json_t *to, const char *name, uint64_t v)
{
    json_object_set_new(to, name, json_integer((json_int_t)(v < INT64_MAX ? v : INT64_MAX)));
}

static uint64_t get(const json_t *from, const char *name)
{
    json_int_t v = json_integer_value(json_object_get(from, name));
    return v > 0 ? (uint64_t)v : 0;
}

json_t *node_l1_page_encode(const struct l1_sender *sender, struct l1_rpc *rpc)
{
    struct l1_endpoint seen[L1_ENDPOINTS_MAX];
    struct l1_sender_state s = {.looked = false};
    json_t *out = json_object(), *endpoints = json_array();
    if (sender != NULL)
        l1_sender_state(sender, &s);
    put(out, "head", s.head.number);
    put(out, "headTime", s.head.time);
    put(out, "final", s.final.number);
    put(out, "feeWei", s.fee);
    put(out, "waiting", s.waiting);
    put(out, "refused", s.refused);
    put(out, "nonces", s.nonces);
    put(out, "reorgs", s.counts.reopened);
    put(out, "raised", s.counts.raised);
    put(out, "rejected", s.counts.rejected);
    if (s.rejection[0] != '\0')
        json_object_set_new(out, "rejection", json_string(s.rejection));
    (void)td_wei_div_u32(&s.balance, 1000000000u);
    if (s.has_balance)
        put(out, "balanceGwei", td_wei_is_u64(&s.balance) ? s.balance.limb[0] : UINT64_MAX);
    for (uint32_t i = L1_DONE; i < L1_OUTCOMES; i++)
        put(out, OUTCOMES[i], s.finished[i]);
    for (uint32_t i = 0, count = l1_rpc_endpoints(rpc, seen); i < count; i++) {
        json_t *one = json_pack("{s:s}", "name", seen[i].name);
        put(one, "requests", seen[i].asked);
        for (uint32_t t = 0; t < L1_TROUBLES; t++)
            put(one, l1_trouble_text((enum l1_trouble)t), seen[i].troubles[t]);
        json_array_append_new(endpoints, one);
    }
    json_object_set_new(out, "endpoints", endpoints);
    return out;
}

void node_l1_page_decode(struct node_l1_page *out, const json_t *from, uint64_t wall_ms)
{
    const json_t *endpoints = json_object_get(from, "endpoints");
    const char *rejection = json_string_value(json_object_get(from, "rejection"));
    uint64_t head_ms = get(from, "headTime") * 1000u;
    out->l1 =
        (struct node_ops_l1){.looked = head_ms > 0,
                             .head = get(from, "head"),
                             .final = get(from, "final"),
                             .head_age_ns = wall_ms > head_ms ? (wall_ms - head_ms) * 1000000u : 0,
                             .fee_wei = get(from, "feeWei"),
                             .waiting = get(from, "waiting"),
                             .refused = get(from, "refused"),
                             .unfinal = get(from, "nonces"),
                             .reorgs = get(from, "reorgs"),
                             .raised = get(from, "raised"),
                             .finished = {out->finished, L1_OUTCOMES - 1},
                             .endpoints = out->endpoints,
                             .balance_known = json_is_integer(json_object_get(from, "balanceGwei")),
                             .balance_gwei = get(from, "balanceGwei"),
                             .rejected = get(from, "rejected"),
                             .rejection = rejection != NULL ? out->rejection : NULL};
    snprintf(out->rejection, sizeof out->rejection, "%s", rejection != NULL ? rejection : "");
    for (uint32_t i = 0; i < L1_OUTCOMES - 1; i++)
        out->finished[i] = (struct node_ops_count){OUTCOMES[i + 1], get(from, OUTCOMES[i + 1])};
    for (uint32_t i = 0; i < json_array_size(endpoints) && i < L1_ENDPOINTS_MAX; i++) {
        const json_t *one = json_array_get(endpoints, i);
        const char *name = json_string_value(json_object_get(one, "name"));
        snprintf(out->names[i], sizeof out->names[i], "%s", name != NULL ? name : "?");
        out->endpoints[out->l1.endpoint_count++] = (struct node_ops_endpoint){
            out->names[i], {out->troubles[i], L1_TROUBLES}, get(one, "requests")};
        for (uint32_t t = 0; t < L1_TROUBLES; t++) {
            const char *reason = l1_trouble_text((enum l1_trouble)t);
            out->troubles[i][t] = (struct node_ops_count){reason, get(one, reason)};
        }
    }
}
