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

bool gov_answered(struct l1_session *s, enum td_error err)
{
    return err == TD_OK || session_fail(s, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(s->l1));
}

bool gov_timelock(struct l1_session *s, struct node_l1_timelock *out)
{
    struct node_l1_at at;
    /* This question has the complaint for an address that is no chain's. */
    if (!gov_call(s, &s->chain, abi_chain_governor(&out->address)))
        return false;
    while (gov_head(s, &at)) {
        if (node_l1_timelock_read(&at, &s->chain, out) == TD_OK)
            return true;
        if (!session_retry(s, s->l1))
            break;
    }
    return false;
}

bool gov_l1_chain_id(struct l1_session *s, uint64_t *out)
{
    while (l1_rpc_chain_id(s->l1, out) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    return true;
}

bool gov_committed_batch(struct l1_session *s, struct abi_batch *out,
                         const struct td_addr *contract, uint64_t number)
{
    struct exec_chain chain = {.contract = *contract};
    struct node_l1_committed found;
    struct node_l1_at at;
    if (!gov_call(s, contract, abi_chain_chain_id(&chain.chain_id)) ||
        !gov_l1_chain_id(s, &chain.l1_chain_id) || !gov_head(s, &at))
        return false;
    if (node_l1_committed_read(&at, &chain, number, &found) != TD_OK)
        return session_fail(s, NODE_EXIT_UNAVAILABLE,
                            "cannot read batch %" PRIu64 " from L1's events: %s\n"
                            "Use an endpoint that serves them",
                            number, l1_rpc_why(s->l1));
    *out = node_l1_batch_to_abi(&found.batch);
    return true;
}

bool gov_last_kept(struct l1_session *s, struct abi_batch *out, const struct td_addr *contract,
                   uint64_t count)
{
    struct abi_status status;
    struct node_l1_at at;
    if (!session_need_contract(s) || !gov_head(s, &at))
        return false;
    if (node_l1_read_status(&at, contract, &status) != TD_OK)
        return session_fail(s, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(s->l1));
    if (count < status.finalized || count >= status.proven)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "cannot keep %" PRIu64 " batches: %" PRIu64 " are settled and %" PRIu64
                            " are proven\nKeep all that are settled, and fewer than are proven",
                            count, status.finalized, status.proven);
    *out = (struct abi_batch){.number = 0};
    return count == 0 || gov_committed_batch(s, out, contract, count - 1u);
}

bool gov_number_argument(struct l1_session *s, const char *name, const char *text, uint64_t *out)
{
    return node_cli_number(out, text, 0, INT64_MAX) ||
           session_fail(s, NODE_EXIT_USAGE, "%s: \"%.40s\" is not a whole number", name, text);
}
