/* Chains that a deployment's ChainFactory creates (docs/use/chains.md): where they are, and what
 * the factory demands of them.  Source: settlement/contracts/chain/ChainFactory.sol. */
#pragma once

#include "l1/deploy/plan.h"

/* The bounds that a valid genesis file does not keep by itself. */
#define NODE_L1_FACTORY_GAS_LIMIT_MIN 10000000u
#define NODE_L1_FACTORY_BASE_FEE_MAX UINT64_C(100000000000) /* wei */
#define NODE_L1_FACTORY_NATIVE_PER_GAS_MAX 200u
#define NODE_L1_FACTORY_INBOX_RATE_MIN 5000u
#define NODE_L1_FACTORY_INBOX_NATIVE_MAX (1u << 20) /* that rate times nativePerGas */

/* Where g->deployer puts the chain's contract and its registry: through g->factory, or without one
 * as part of a new deployment. */
struct td_addr node_l1_chain_address(const struct node_genesis *g);
struct td_addr node_l1_registry_address(const struct node_genesis *g);

/* Add a finding for each value of the file that the factory would refuse. */
void node_l1_factory_review(const struct node_genesis *g, struct node_genesis_report *report);

/* The nearest inbox rate that the factory takes for a file without findings. */
uint64_t node_l1_factory_inbox_rate(const struct node_genesis *g, uint64_t wanted);

/* Whether a factory has created the chain.  Errors as in l1/calls/calls.h. */
TD_MUST_CHECK enum td_error node_l1_factory_created(const struct node_l1_at *at,
                                                    const struct td_addr *chain, bool *out);
/* The owner of the chain's message hub: a factory, unless the timelock has taken it back. */
TD_MUST_CHECK enum td_error node_l1_read_hub_owner(const struct node_l1_at *at,
                                                   const struct td_addr *chain,
                                                   struct td_addr *out);
/* Whether that factory, or one that it has replaced, has created `registry` to succeed another. */
TD_MUST_CHECK enum td_error node_l1_is_successor(const struct node_l1_at *at,
                                                 const struct td_addr *chain,
                                                 const struct td_addr *registry, bool *out);
/* Whether L1 has the genesis file that the chain was started with, which an escape needs.  Errors
 * of node_l1_genesis_fetch, but for TD_E_NOTFOUND. */
TD_MUST_CHECK enum td_error node_l1_factory_has_file(const struct node_l1_at *at,
                                                     const struct td_addr *chain, bool *out);

/* The command that puts this chain on L1. */
static inline const char *node_l1_deploy_command(const struct node_genesis *g)
{
    return td_addr_is_zero(&g->factory) ? "tandem l1 deploy" : "tandem chain create";
}

/* If an upgrade has replaced *factory, it becomes the one that creates chains now.  Errors:
 * l1_rpc_why. */
TD_MUST_CHECK enum td_error node_l1_factory_follow(struct l1_rpc *rpc, struct td_addr *factory);

/* Ask L1 about a draft, before validators register for it: whether its factory is one, with its
 * delays, and whether its id is free.  Errors as node_l1_factory_ask. */
TD_MUST_CHECK enum td_error node_l1_factory_ask_draft(struct l1_rpc *rpc,
                                                      const struct node_genesis *g,
                                                      char text[NODE_L1_PLAN_TEXT_BYTES]);

/* Ask L1 whether in->genesis can be created in its factory, before anything is spent.  Fills what
 * node_l1_plan_chain needs, in->factory_lacks_capacity and in->deposits.made included.  TD_E_RANGE:
 * it cannot; TD_E_NOTFOUND: not yet, for lack of a factory that owns the message hub; `text` then
 * says why and what to do. TD_E_IO: l1_rpc_why. */
TD_MUST_CHECK enum td_error node_l1_factory_ask(struct node_l1_addresses *out,
                                                enum node_l1_chain_stage *stage, struct l1_rpc *rpc,
                                                struct node_l1_plan_input *in,
                                                char text[NODE_L1_PLAN_TEXT_BYTES]);
