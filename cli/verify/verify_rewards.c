/* The checks of cli/verify/verify.h that concern rewards contracts.  The bridge lets a chain's take
 * all of that chain's ether, so each that a chain has had, or will get, must be a release's. */
#include "cli/verify/verify_internal.h"

enum { REFUNDS_NONCE = 1, POOLS_NONCE = 2, POOL_NONCE = 1 };

bool verify_note_rewards(struct verifying *v, const struct td_addr *rewards)
{
    for (uint32_t i = 0; i < v->rewards_count; i++)
        if (td_addr_eq(&v->rewards[i], rewards))
            return false;
    if (v->rewards_count == VERIFY_REWARDS_MAX) {
        verify_report(v, NODE_L1_FAILED, "there are too many rewards contracts to check %s",
                      verify_name(v, rewards));
        return false;
    }
    v->rewards[v->rewards_count++] = *rewards;
    return true;
}

/* Returns the address that `getter` names. */
static struct td_addr expect_child(struct verifying *v, const struct td_addr *parent,
                                   uint64_t nonce, struct l1_view (*getter)(struct td_addr *out),
                                   const char *name)
{
    const struct td_addr child = verify_address(v, parent, getter);
    if (!verify_has_child(v, parent, nonce, getter, name))
        verify_report_unknown(v, &child, name);
    return child;
}

void verify_rewards_code(struct verifying *v, const struct td_addr *rewards)
{
    const enum node_l1_release release = verify_identify(v, rewards, "Rewards").release;
    if (!node_l1_is_release(release)) {
        verify_report_unknown(v, rewards, "Rewards");
    } else if (node_l1_has_pools(release)) {
        (void)expect_child(v, rewards, REFUNDS_NONCE, abi_rewards_refunds, "Refunds");
        const struct td_addr pools =
            expect_child(v, rewards, POOLS_NONCE, abi_rewards_pools, "Pools");
        (void)expect_child(v, &pools, POOL_NONCE, abi_pools_pool_code, "Pool");
    } else if (td_addr_eq(rewards, &v->is.rewards)) {
        verify_report(v, NODE_L1_PASSED,
                      "Rewards is an earlier release's: no refunds and no pools");
    }
}

void verify_rewards_peers(struct verifying *v, const struct td_addr *rewards)
{
    const struct td_addr council = verify_address(v, rewards, abi_rewards_council);
    if (!node_l1_lineage_has(&v->councils, &council))
        verify_expect_address(v, "the council of Rewards", council, "the chain's", &v->is.council);
    verify_expect_address(v, "the message hub of Rewards",
                          verify_address(v, rewards, abi_rewards_message_hub), "the chain's",
                          &v->is.message_hub);
    verify_expect_address(v, "the bridge of Rewards",
                          verify_address(v, rewards, abi_rewards_bridge), "the chain's",
                          &v->is.bridge);
}
