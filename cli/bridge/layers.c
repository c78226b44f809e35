/* Questions to L1 or to any chain about their heads, and about Advance and Lockbox. */
#include <string.h>

#include "base/core/assert.h"
#include "cli/bridge/bridge_internal.h"
#include "settlement/client/any_method.h"

/* By which a chain's clock may be ahead of L1's newest block. */
#define SKEW_S 600u

bool bridge_read_head(struct l1_session *s, struct l1_rpc *rpc, struct l1_head *out)
{
    while (l1_rpc_head(rpc, L1_LATEST, out) != TD_OK)
        if (!session_retry(s, rpc))
            return false;
    return true;
}

/* With a deadline centuries ahead, a transfer that cannot be delivered would never return. */
bool bridge_read_time(struct l1_session *s, struct l1_rpc *rpc, uint64_t *out)
{
    struct l1_head head, l1;
    if (!bridge_read_head(s, rpc, &head))
        return false;
    *out = head.time;
    if (bridge_trusts_nodes(s))
        return true;
    if (!bridge_read_head(s, s->l1, &l1))
        return false;
    if (head.time < l1.time || head.time - l1.time > SKEW_S)
        *out = l1.time;
    return true;
}

static bool read_chain_id(struct l1_session *s, struct l1_rpc *rpc, uint64_t *out)
{
    while (l1_rpc_chain_id(rpc, out) != TD_OK)
        if (!session_retry(s, rpc))
            return false;
    return true;
}

bool bridge_l1_chain_id(struct l1_session *s, uint64_t *out)
{
    return read_chain_id(s, s->l1, out);
}

bool bridge_find_pinned(struct l1_session *s, enum node_pinned which, struct td_addr *out)
{
    uint64_t l1_chain_id;
    *out = (struct td_addr){{0}};
    if (td_addr_is_zero(&s->contract))
        return true;
    if (!bridge_l1_chain_id(s, &l1_chain_id))
        return false;
    *out = node_pinned_address(which, l1_chain_id, &s->contract);
    return true;
}

bool bridge_read_code(struct l1_session *s, struct l1_rpc *rpc, const struct td_addr *contract,
                      uint8_t *out, size_t cap, size_t *len)
{
    for (struct l1_head head; bridge_read_head(s, rpc, &head);) {
        const enum td_error err = l1_rpc_code(rpc, contract, &head, out, cap, len);
        if (err == TD_E_NOSPACE)
            *len = SIZE_MAX;
        if (err == TD_OK || err == TD_E_NOSPACE)
            return true;
        if (!session_retry(s, rpc))
            return false;
    }
    return false;
}

bool bridge_try_ether(struct l1_session *s, struct l1_rpc *rpc, const struct td_addr *from,
                      const struct l1_call *call, char why[SESSION_LINE_BYTES])
{
    char sender[TD_ADDR_TEXT_BYTES], to[TD_ADDR_TEXT_BYTES], value[TD_QUANTITY_TEXT_BYTES];
    char data[(size_t)2 * (L1_ABI_SELECTOR + NODE_ORDER_BYTES) + sizeof "0x"],
        params[sizeof data + 400u];
    json_t *answer;
    const enum td_error encoded =
        td_hex_encode(data, sizeof data, TD_HEX_PREFIXED, call->data.ptr, call->data.len);
    TD_ASSERT(encoded == TD_OK);
    td_addr_print(sender, from);
    td_addr_print(to, &call->to);
    td_quantity_print(value, &call->value);
    snprintf(params, sizeof params,
             "[{\"from\":\"%s\",\"to\":\"%s\",\"value\":\"%s\",\"data\":\"%s\"},\"latest\","
             "{\"%s\":{\"balance\":\"%s\"}}]",
             sender, to, value, data, sender, value);
    /* Only a chain's estimate counts its native units, and L1's endpoints may estimate differently.
     */
    const char *method = rpc == s->l1 ? "eth_call" : "eth_estimateGas";
    while (l1_rpc_any(rpc, method, params, &answer) != TD_OK)
        if (!session_retry(s, rpc))
            return false;
    const json_t *error = json_object_get(answer, "error");
    const char *message = json_string_value(json_object_get(error, "message"));
    snprintf(why, SESSION_LINE_BYTES, "%s",
             error == NULL                           ? ""
             : message != NULL && message[0] != '\0' ? message
                                                     : "no reason is given");
    json_decref(answer);
    return true;
}

bool bridge_need_pinned(struct l1_session *s, enum node_pinned which, struct l1_rpc *rpc,
                        const char *layer)
{
    /* A contract is shorter than its creation. */
    uint8_t on_l1[NODE_PINNED_CREATION_BYTES], there[NODE_PINNED_CREATION_BYTES];
    size_t l1_len, len;
    uint64_t l1_chain_id, id = 0;
    if (!bridge_l1_chain_id(s, &l1_chain_id) || (rpc != s->l1 && !read_chain_id(s, rpc, &id)))
        return false;
    if (id == l1_chain_id)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "%s has L1's chain id, so %s would take it for L1", layer,
                            NODE_PINNED_NAMES[which]);
    const struct td_addr address = node_pinned_address(which, l1_chain_id, &s->contract);
    if (!bridge_read_code(s, s->l1, &address, on_l1, sizeof on_l1, &l1_len) ||
        !bridge_read_code(s, rpc, &address, there, sizeof there, &len))
        return false;
    if (l1_len != 0 && len == 0 && rpc != s->l2)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "%s does not have the contract %s yet\nAnybody can create it, with "
                            "`tandem chain equip --rpc URL` and a node of that chain",
                            layer, NODE_PINNED_NAMES[which]);
    if (l1_len == 0 || len == 0)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "%s does not have the contract %s yet\nAnybody can create it, with "
                            "`tandem chain equip`",
                            l1_len == 0 ? "L1" : layer, NODE_PINNED_NAMES[which]);
    return (len == l1_len && len <= sizeof there && memcmp(on_l1, there, len) == 0) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "%s has other code at the address of %s than L1\nDo not use that contract "
                        "there, since it could keep what it gets",
                        layer, NODE_PINNED_NAMES[which]);
}
