/* What runs beside a local network's nodes: an L1, what puts the chain's contracts there, what
 * takes batches there, and a prover.
 *
 *     DIR/l1/NAME.log      l1, deploy, prover, settle0 …
 *     DIR/l1/state.json    the L1 of the network's own, every minute and at its end
 *     DIR/l1/deployer      key of the account that deploys
 *     DIR/nK/l1/key.json   of validator K's account there
 *
 * 1. Nodes come first, the prover last: a chain must not wait for its proofs.
 * 2. All of them end with the network; L1 last. */
#pragma once

#include "base/host/secp.h"
#include "testnet/network/network.h"

/* Fill t->l1, t->l1_chain_id and t->proves for what is asked (NULL: whatever works here, and `out`
 * says why if that is nothing).  `made`: the network is there, t->l1 says with what.  An exit code.
 */
int testnet_services_choose(struct testnet *t, const struct node_cli *cli, FILE *out, FILE *err,
                            const char *l1, const char *prover, bool made);

/* Make DIR/l1 with the deployer's key: from `file`, or one that every development L1 funds.  Fills
 * *contract: where the chain will be. */
int testnet_services_make(struct testnet *t, const struct node_cli *cli, FILE *err,
                          const char *file, const struct td_secp *secp, struct td_addr *contract);

/* Before the nodes, and beside them.  0, or -1 with errno. */
int testnet_l1_start(struct testnet *t, bool bound);
/* What deploys the contracts, and what runs on. */
int testnet_deploy_start(struct testnet *t, bool bound);
int testnet_daemons_start(struct testnet *t, bool bound);
/* One of them again. */
int testnet_settle_start(struct testnet *t, uint32_t node, bool bound);
enum testnet_prover { TESTNET_PROVER_HONEST, TESTNET_PROVER_STARVED, TESTNET_PROVER_LIES };
int testnet_prover_start(struct testnet *t, enum testnet_prover how, bool bound);

/* http://… of a node of L1. */
void testnet_l1_url(char out[TESTNET_URL_BYTES], const struct testnet *t);

#define TESTNET_SERVICE_NAME_BYTES 20u
/* "l1", "settle2"; by name: TESTNET_SERVICES_MAX when there is none. */
void testnet_service_name(char out[TESTNET_SERVICE_NAME_BYTES], uint32_t service);
bool testnet_has_service(const struct testnet *t, uint32_t service);
uint32_t testnet_service_find(const struct testnet *t, const char *name);
void testnet_service_log(char out[NODE_PATH_BYTES], const struct testnet *t, uint32_t service);
