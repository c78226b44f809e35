#include <inttypes.h>

#include "cli/governance/governance_internal.h"
#include "l1/calls/entries.h"

bool gov_head(struct bridge *b, struct node_l1_at *out)
{
    out->rpc = b->l1;
    while (l1_rpc_head(b->l1, L1_LATEST, &out->head) != TD_OK)
        if (!bridge_retry(b, b->l1))
            return false;
    return true;
}

bool gov_l1_chain_id(struct bridge *b, uint64_t *out)
{
    while (l1_rpc_chain_id(b->l1, out) != TD_OK)
        if (!bridge_retry(b, b->l1))
            return false;
    return true;
}

bool gov_number(struct bridge *b, const struct td_addr *to, const struct bridge_words *call,
                uint64_t *out)
{
    struct td_wei word;
    if (!bridge_read(b, b->l1, to, call, &word))
        return false;
    *out = td_wei_is_u64(&word) ? word.limb[0] : UINT64_MAX;
    return true;
}

bool gov_contract(struct bridge *b, const char *getter, struct td_addr *out)
{
    struct td_wei word;
    if (!bridge_read(b, b->l1, &b->chain, GOV_GETTER(getter), &word))
        return false;
    *out = bridge_address_of(&word);
    return true;
}

bool gov_words(struct bridge *b, const struct td_addr *to, const struct bridge_words *call,
               uint8_t *out, size_t count)
{
    size_t len;
    if (!bridge_view(b, b->l1, L1_LATEST, to, call, out, count * L1_ABI_WORD, &len))
        return false;
    return len == count * L1_ABI_WORD ||
           bridge_fail(b, NODE_EXIT_CHECK_FAILED,
                       "L1 does not answer %s\nCheck the chain's address and the endpoint",
                       call->function);
}

bool gov_put_revert(struct bridge *b, struct td_writer *w, uint64_t count)
{
    struct exec_chain chain = {.chain_id = b->chain_id, .contract = b->chain};
    struct node_l1_committed last = {.block = 0};
    struct node_l1_status status;
    struct node_l1_at at;
    if (!bridge_need_contract(b) || !gov_l1_chain_id(b, &chain.l1_chain_id) || !gov_head(b, &at))
        return false;
    if (node_l1_read_status(&at, &b->chain, &status) != TD_OK)
        return bridge_fail(b, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(b->l1));
    if (count < status.finalized || count >= status.proven)
        return bridge_fail(b, NODE_EXIT_CHECK_FAILED,
                           "cannot keep %" PRIu64 " batches: %" PRIu64 " are final and %" PRIu64
                           " are proven\nKeep all that are final, and fewer than are proven",
                           count, status.finalized, status.proven);
    if (count > 0 && node_l1_committed_read(&at, &chain, count - 1u, &last) != TD_OK)
        return bridge_fail(b, NODE_EXIT_UNAVAILABLE,
                           "cannot read batch %" PRIu64 " from L1's events: %s\n"
                           "Use an endpoint that serves them",
                           count - 1u, l1_rpc_why(b->l1));
    l1_abi_number(w, count);
    node_l1_put_batch(w, &last.batch);
    return true;
}

bool gov_number_argument(struct bridge *b, const char *name, const char *text, uint64_t *out)
{
    return node_cli_number(out, text, 0, INT64_MAX) ||
           bridge_fail(b, NODE_EXIT_USAGE, "%s: \"%.40s\" is not a whole number", name, text);
}
