/* The fee of an order: --fee, or the lowest that a filler offers (docs/use/fast.md).  Fillers are
 * strangers, so their answers are bounded in time and size, and their fee by --max-fee. */
#include <poll.h>
#include <string.h>

#include "base/host/log.h"
#include "cli/bridge/bridge_internal.h"
#include "common/http/client.h"
#include "common/json/json.h"
#include "home/argument.h"

#define BUSY_PAUSE_MS 500
#define TIMEOUT_MS 5000u
#define ANSWER_BYTES_MAX (1u << 20) /* 5,000 offers */
#define PPM 1000000u
#define DEFAULT_MAX_FEE_DIVISOR 100u

struct best {
    bool found;
    struct td_wei fee;
};

static bool fee_option(struct l1_session *s, const char *name, const char *text,
                       const struct bridge_asset *asset, struct td_wei *out)
{
    const char *why = bridge_amount_parse(out, asset, text);
    if (why == NULL && td_addr_is_zero(&asset->token))
        node_cli_warn_of_dust(s->cli, s->err, name, text, out);
    return why == NULL || session_fail(s, NODE_EXIT_USAGE, "%s \"%.80s\" %s", name, text, why);
}

static bool get_amount(struct td_wei *out, const json_t *offer, const char *name)
{
    const json_t *v = json_object_get(offer, name);
    return json_is_string(v) &&
           td_wei_parse(out, json_string_value(v), json_string_length(v)) == TD_OK;
}

static bool is_chain(const json_t *offer, const char *name, uint64_t id)
{
    const json_t *v = json_object_get(offer, name);
    return json_integer_value(v) > 0 && (uint64_t)json_integer_value(v) == id;
}

/* What the offer takes for this order.  False if it is malformed, or does not cover the order. */
static bool fee_of(struct td_wei *out, const json_t *offer, const struct abi_order *order)
{
    const json_t *named = json_object_get(offer, "token"),
                 *rate = json_object_get(offer, "ratePpm");
    const json_int_t ppm = json_integer_value(rate);
    struct td_addr token = {{0}};
    struct td_wei flat, available;
    if (!is_chain(offer, "source", order->source) ||
        !is_chain(offer, "destination", order->destination) ||
        !(json_is_null(named) || session_get_fixed(token.b, TD_ADDR_BYTES, named)) ||
        !td_addr_eq(&token, &order->token) || !json_is_integer(rate) || ppm < 0 ||
        !get_amount(&flat, offer, "flatFee") || !get_amount(&available, offer, "available") ||
        td_wei_cmp(&available, &order->amount) < 0 ||
        td_wei_mul_u64(out, &order->amount, (uint64_t)ppm, PPM - 1u) != TD_OK)
        return false;
    (void)td_wei_div_u32(out, PPM);
    return td_wei_add(out, out, &flat) == TD_OK;
}

/* A proxy that is busy is asked once more. */
static enum td_error get_offers(struct node_http_client *client)
{
    const enum td_error err = node_http_get(client, "/offers");
    if (err != TD_OK ||
        l1_cause_of(&(struct l1_refusal){.status = client->status, .text = ""}) != L1_CAUSE_BUSY)
        return err;
    (void)poll(NULL, 0, BUSY_PAUSE_MS);
    return node_http_get(client, "/offers");
}

/* One filler that fails must not keep the user from the others.  Returns whether its
 * answer is final, which that of a filler or proxy that is down or busy is not. */
static bool ask_filler(struct l1_session *s, struct best *best, const char *url,
                       const struct abi_order *order)
{
    struct node_http_client client;
    char shown[L1_NAME_BYTES];
    const char *why = NULL;
    json_t *answer = NULL;
    bool may_pass = false;
    if (node_http_client_open(&client, url, TIMEOUT_MS, ANSWER_BYTES_MAX) != TD_OK) {
        why = "it is no URL with http:// or https://";
    } else if (get_offers(&client) != TD_OK) {
        why = client.why;
        may_pass = client.outcome != NODE_HTTP_TOO_LARGE;
    } else if (client.status == 200) {
        answer = node_json_load(td_bytes_of(client.body, client.body_len), 0, NULL);
    } else {
        may_pass = client.status == 429 || client.status >= 500;
    }
    const json_t *offers = json_object_get(answer, "offers");
    (void)td_url_redact(shown, sizeof shown, td_bytes_of_text(url));
    if (!json_is_array(offers))
        node_cli_warn(s->cli, s->err, "no offers from the filler %s: %s", shown,
                      why != NULL ? why : "its answer has no list of them");
    for (size_t i = 0; i < json_array_size(offers); i++) {
        struct td_wei fee;
        if (fee_of(&fee, json_array_get(offers, i), order) &&
            (!best->found || td_wei_cmp(&fee, &best->fee) < 0))
            *best = (struct best){true, fee};
    }
    json_decref(answer);
    node_http_client_free(&client);
    return !may_pass;
}

static bool best_offer(struct l1_session *s, const struct bridge_asset *asset,
                       struct abi_order *order)
{
    const struct node_bridge_options *o = bridge_options(s);
    const struct node_config *config = &s->cli->config;
    const uint32_t count =
        o->filler != NULL ? 1 : node_config_count(config, NODE_OPT_PORTAL_FILLERS);
    char fee[BRIDGE_AMOUNT_BYTES], limit[BRIDGE_AMOUNT_BYTES];
    struct best best = {.found = false};
    struct td_wei most = order->amount;
    (void)td_wei_div_u32(&most, DEFAULT_MAX_FEE_DIVISOR);
    if (o->max_fee != NULL && !fee_option(s, "--max-fee", o->max_fee, asset, &most))
        return false;
    if (count == 0)
        return session_fail(s, NODE_EXIT_USAGE,
                            "no filler is named\nAdd --filler URL, or set portal.fillers");
    uint32_t answers = 0;
    for (uint32_t i = 0; i < count; i++)
        answers += ask_filler(s, &best,
                              o->filler != NULL
                                  ? o->filler
                                  : node_config_item(config, NODE_OPT_PORTAL_FILLERS, i)->text,
                              order);
    order->fee = best.fee;
    if (!best.found)
        return session_fail(s, answers == 0 ? NODE_EXIT_UNAVAILABLE : NODE_EXIT_CHECK_FAILED,
                            "no filler offers this amount of this asset on this route\nSend less, "
                            "try later, or leave out --fast");
    return td_wei_cmp(&best.fee, &most) <= 0 ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "the best offer takes %s, more than the limit of %s\nRaise --max-fee, or "
                        "leave out --fast",
                        bridge_amount_print(fee, asset, &best.fee),
                        bridge_amount_print(limit, asset, &most));
}

bool bridge_order_fee(struct l1_session *s, const struct bridge_asset *asset,
                      struct abi_order *order)
{
    const char *named = bridge_options(s)->fee;
    char fee[BRIDGE_AMOUNT_BYTES];
    if (named != NULL ? !fee_option(s, "--fee", named, asset, &order->fee)
                      : !best_offer(s, asset, order))
        return false;
    return td_wei_cmp(&order->fee, &order->amount) < 0 ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "the fee of %s leaves nothing for the recipient\nSend more, since the fee "
                        "is part of the amount",
                        bridge_amount_print(fee, asset, &order->fee));
}
