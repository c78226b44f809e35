/* `tandem bridge refund`: a deposit that L2 did not mint goes back to its depositor. */
#include <inttypes.h>
#include <string.h>

#include "cli/bridge/bridge_internal.h"

#define PARAMS_BYTES 128u

/* From the L2 node's copy.  L1 checks it against the hash in the failure message. */
static bool entry_by_index(struct l1_session *s, uint64_t index, struct bridge_entry *out)
{
    struct exec_inbox_op *op = &out->op;
    uint8_t bytes[TD_WEI_BYTES];
    struct td_wei value;
    uint64_t kind;
    json_t *r;
    if (!session_ask(s, &r, NULL, "tandem_getRequest", "[\"0x%" PRIx64 "\"]", index))
        return false;
    const bool known =
        session_get_number(&kind, r, "kind") && session_get_word(&value, r, "value") &&
        session_get_number(&op->gas_limit, r, "gasLimit") &&
        session_get_number(&op->l1_block, r, "l1Block") &&
        session_get_fixed(op->sender.b, TD_ADDR_BYTES, json_object_get(r, "sender")) &&
        session_get_fixed(op->to.b, TD_ADDR_BYTES, json_object_get(r, "to")) &&
        session_get_bytes(out->data, sizeof out->data, &op->data.len, json_object_get(r, "data"));
    json_decref(r);
    if (!known)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the L2 node does not have request %" PRIu64
                            "\nName the deposit by the hash of its transaction on L1",
                            index);
    op->index = index;
    op->kind = (uint8_t)kind;
    op->data.ptr = out->data;
    td_wei_encode(bytes, &value);
    exec_u256_from_be(&op->value, bytes, sizeof bytes);
    exec_inbox_hash(&out->hash, op, s->chain_id);
    return true;
}

struct search {
    char hash[TD_HASH_TEXT_BYTES];
    char params[PARAMS_BYTES]; /* of tandem_getWithdrawal; empty: not found */
};

static bool match_failure(struct l1_session *s, const json_t *item, void *ctx)
{
    struct search *search = ctx;
    uint64_t batch, index;
    (void)s;
    if (!session_is(item, "entryHash", search->hash) ||
        !session_get_number(&batch, item, "batch") || !session_get_number(&index, item, "index"))
        return true;
    snprintf(search->params, sizeof search->params,
             "[{\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]", batch, index);
    return false;
}

/* *failed: the entry has a failure message, or may yet get one. */
static bool refund_entry(struct l1_session *s, const struct bridge_entry *entry, bool *failed)
{
    struct search search = {.params = ""};
    json_t *answer;
    if (!bridge_await_entry(s, entry, &answer))
        return false;
    if (answer == NULL) {
        *failed = true;
        session_say(s, "not yet: L2 has not consumed request %" PRIu64, entry->op.index);
        return true;
    }
    const json_t *refundable = json_object_get(answer, "refundable");
    td_hash_print(search.hash, &entry->hash);
    if (json_is_true(refundable))
        snprintf(search.params, sizeof search.params, "[\"%s\"]", search.hash);
    /* A node that no longer has the block still has its messages. */
    const bool good = refundable != NULL || bridge_list(s, NULL, match_failure, &search);
    json_decref(answer);
    if (!good || search.params[0] == '\0')
        return good && (refundable != NULL || bridge_listed_all(s));
    *failed = true;
    session_say(s, "request %" PRIu64 " failed on L2; claiming its refund", entry->op.index);
    return bridge_collect(s, search.params, entry);
}

static bool refund_transaction(struct l1_session *s, const struct td_hash *tx, bool *failed)
{
    struct bridge_entry entry;
    for (uint32_t nth = 0;; nth++) {
        bool found;
        if (!bridge_entry_of(s, tx, nth, &entry, &found))
            return false;
        if (!found)
            return nth > 0 ||
                   session_fail(s, NODE_EXIT_CHECK_FAILED,
                                "L1 has no such transaction with a request to this chain");
        if (!refund_entry(s, &entry, failed))
            return false;
    }
}

bool bridge_refund(struct l1_session *s)
{
    const char *text = bridge_options(s)->argument;
    struct bridge_entry entry;
    struct td_hash tx;
    uint64_t index;
    bool failed = false;
    const bool by_index = node_cli_number(&index, text, 0, UINT64_MAX);
    if (!by_index &&
        td_hex_decode_fixed(tx.b, TD_HASH_BYTES, TD_HEX_PREFIXED, text, strlen(text)) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE,
                            "\"%.80s\" is neither a request's index nor an L1 transaction's hash",
                            text);
    if (!session_need_contract(s) || !session_need_node(s) || !session_begin(s, "refund %s", text))
        return false;
    (void)json_object_set_new(s->result, "claims", json_array());
    const bool good =
        (by_index ? entry_by_index(s, index, &entry) && refund_entry(s, &entry, &failed)
                  : refund_transaction(s, &tx, &failed)) &&
        (failed ||
         session_fail(s, NODE_EXIT_CHECK_FAILED,
                      "%s: L2 has minted this deposit\nIf its call failed, the ether is in the "
                      "sender's account on L2",
                      bridge_trusts_nodes(s) ? "there is nothing to refund"
                                             : "unconfirmed, since only a remote node says so"));
    if (good || s->code == NODE_EXIT_CHECK_FAILED)
        session_end(s);
    return good;
}
