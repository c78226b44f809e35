/* The destination knows a transfer by its batch and index, and pays by its payload.  So an outcome
 * there says nothing of a transfer until L1 has that payload at that place. */
#include "cli/bridge/bridge_internal.h"

#define METHOD "tandem_getTransfer"

bool bridge_sent_read(struct bridge_sent *out, const json_t *answer)
{
    const json_t *token = json_object_get(answer, "token");
    struct node_transfer *t = &out->terms;
    *out = (struct bridge_sent){};
    return session_get_number(&out->proof.abi.batch, answer, "batch") &&
           session_get_number(&out->proof.abi.index, answer, "index") &&
           session_get_number(&t->destination, answer, "destination") &&
           session_get_number(&t->deadline, answer, "deadline") &&
           session_get_word(&t->amount, answer, "amount") &&
           session_get_word(&t->total, answer, "total") &&
           session_get_fixed(t->sender.b, TD_ADDR_BYTES, json_object_get(answer, "from")) &&
           session_get_fixed(t->recipient.b, TD_ADDR_BYTES, json_object_get(answer, "to")) &&
           (json_is_null(token) || session_get_fixed(t->token.b, TD_ADDR_BYTES, token));
}

static bool has_same_head(const struct node_transfer *a, const struct node_transfer *b)
{
    return a->destination == b->destination && td_addr_eq(&a->token, &b->token) &&
           td_wei_cmp(&a->amount, &b->amount) == 0 && td_wei_cmp(&a->total, &b->total) == 0 &&
           td_addr_eq(&a->sender, &b->sender) && td_addr_eq(&a->recipient, &b->recipient) &&
           a->deadline == b->deadline;
}

/* Both questions at one block, so that an endpoint that lags does not make the node look false. */
static enum td_error ask_hub(struct l1_session *s, const struct td_addr *hub,
                             const struct abi_message *m, bool *settled, bool *contains)
{
    uint8_t word[L1_ABI_WORD] = {};
    struct node_l1_at at = {.rpc = s->l1};
    struct td_hash root = {};
    struct td_writer w;
    size_t len;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_message_hub_contains(&w, m->chain_id, m->batch, m->index, m->sender, m->payload, m->path);
    const struct l1_rpc_call call = {.to = *hub, .data = td_bytes_of(s->calldata, w.len)};
    enum td_error err = l1_rpc_head(s->l1, L1_LATEST, &at.head);
    if (err == TD_OK)
        err = node_l1_view(&at, hub, abi_message_hub_roots(m->chain_id, m->batch, &root));
    *settled = !td_hash_is_zero(&root);
    if (err == TD_OK && *settled)
        err = l1_rpc_read(s->l1, &call, &at.head, word, sizeof word, &len);
    *contains = word[L1_ABI_WORD - 1u] == 1;
    return err;
}

bool bridge_confirm_message(struct l1_session *s, const struct abi_message *m, const char *method,
                            bool *confirmed)
{
    struct td_addr hub;
    bool settled;
    if (!session_call(s, s->l1, &s->contract, abi_bridge_message_hub(&hub)))
        return false;
    while (ask_hub(s, &hub, m, &settled, confirmed) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    return *confirmed || !settled || session_bad_answer(s, method);
}

bool bridge_sent_confirm(struct l1_session *s, struct bridge_sent *t,
                         const struct td_addr *l2_bridge, const json_t *answer)
{
    struct abi_message *m = &t->proof.abi;
    struct node_transfer proven;
    if (!json_is_object(json_object_get(answer, "proof"))) /* its batch has not ended */
        return !session_is(answer, "stage", "finalized") || session_bad_answer(s, METHOD);
    if (!bridge_message_read(&t->proof, answer) || !node_transfer_read(&proven, m->payload) ||
        !has_same_head(&proven, &t->terms))
        return session_bad_answer(s, METHOD);
    m->chain_id = s->chain_id;
    m->sender = *l2_bridge;
    t->terms = proven;
    return bridge_confirm_message(s, m, METHOD, &t->confirmed);
}
