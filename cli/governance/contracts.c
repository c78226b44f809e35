#include <inttypes.h>

#include "cli/governance/governance_internal.h"
#include "l1/calls/entries.h"

bool gov_head(struct l1_session *s, struct node_l1_at *out)
{
    out->rpc = s->l1;
    while (l1_rpc_head(s->l1, L1_LATEST, &out->head) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    return true;
}

bool gov_l1_chain_id(struct l1_session *s, uint64_t *out)
{
    while (l1_rpc_chain_id(s->l1, out) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    return true;
}

bool gov_number(struct l1_session *s, const struct td_addr *to, const struct session_words *call,
                uint64_t *out)
{
    struct td_wei word;
    if (!session_read(s, s->l1, to, call, &word))
        return false;
    *out = td_wei_is_u64(&word) ? word.limb[0] : UINT64_MAX;
    return true;
}

bool gov_contract(struct l1_session *s, const char *getter, struct td_addr *out)
{
    struct td_wei word;
    if (!session_read(s, s->l1, &s->chain, GOV_GETTER(getter), &word))
        return false;
    *out = session_address_of(&word);
    return true;
}

bool gov_words(struct l1_session *s, const struct td_addr *to, const struct session_words *call,
               uint8_t *out, size_t count)
{
    size_t len;
    if (!session_view(s, s->l1, L1_LATEST, to, call, out, count * L1_ABI_WORD, &len))
        return false;
    return len == count * L1_ABI_WORD ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "L1 does not answer %s\nCheck the chain's address and the endpoint",
                        call->function);
}

bool gov_put_revert(struct l1_session *s, struct td_writer *w, uint64_t count)
{
    struct exec_chain chain = {.chain_id = s->chain_id, .contract = s->chain};
    struct node_l1_committed last = {.block = 0};
    struct node_l1_status status;
    struct node_l1_at at;
    if (!session_need_contract(s) || !gov_l1_chain_id(s, &chain.l1_chain_id) || !gov_head(s, &at))
        return false;
    if (node_l1_read_status(&at, &s->chain, &status) != TD_OK)
        return session_fail(s, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(s->l1));
    if (count < status.finalized || count >= status.proven)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "cannot keep %" PRIu64 " batches: %" PRIu64 " are final and %" PRIu64
                            " are proven\nKeep all that are final, and fewer than are proven",
                            count, status.finalized, status.proven);
    if (count > 0 && node_l1_committed_read(&at, &chain, count - 1u, &last) != TD_OK)
        return session_fail(s, NODE_EXIT_UNAVAILABLE,
                            "cannot read batch %" PRIu64 " from L1's events: %s\n"
                            "Use an endpoint that serves them",
                            count - 1u, l1_rpc_why(s->l1));
    l1_abi_number(w, count);
    node_l1_put_batch(w, &last.batch);
    return true;
}

bool gov_number_argument(struct l1_session *s, const char *name, const char *text, uint64_t *out)
{
    return node_cli_number(out, text, 0, INT64_MAX) ||
           session_fail(s, NODE_EXIT_USAGE, "%s: \"%.40s\" is not a whole number", name, text);
}
