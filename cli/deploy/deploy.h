/* Sends the plan of l1/deploy/plan.h, and checks the chain that it starts.
 *
 *     a step gets its nonce ─▶ the next one … all in blocks, and final ─▶ does the chain say so?
 *
 * 1. A step is signed only with the nonce that the plan gives it, since addresses follow from that.
 *    The steps of a factory's chain take any.
 * 2. Interrupted at any point, a deployment with the same plan finds its steps by their keys, and
 *    goes on.
 * Functions return an exit code (common/exit_codes.h), whose reason is on `err`. */
#pragma once

#include "home/l1_client.h"
#include "l1/deploy/plan.h"

/* Pointers are borrowed. */
struct node_l1_deployment {
    const struct node_cli *cli; /* home and [l1] */
    FILE *out, *err;            /* progress; waits and failures */
    struct l1_rpc *rpc;
    const struct node_genesis *genesis;
};

/* Whether the genesis' contract is on L1 and started.  NODE_EXIT_CHECK_FAILED: it serves another
 * chain.  An endpoint that does not answer gets half a minute; with `expected`, so does one that
 * does not have the chain. */
int node_l1_deploy_check(const struct node_l1_deployment *d, bool expected, bool *started);

/* Calls `read` at a head that has the started chain, for up to half a minute until it succeeds. */
typedef enum td_error (*node_l1_reader)(const struct node_l1_at *at, const struct node_genesis *g,
                                        void *out);
int node_l1_deploy_read(const struct node_l1_deployment *d, node_l1_reader read, void *out);

/* Whether the started chain has this data mode and, unless the timelock has replaced it, this
 * committee.  NODE_EXIT_CHECK_FAILED: an earlier run chose otherwise. */
int node_l1_deploy_check_data(const struct node_l1_deployment *d,
                              const struct node_l1_committee *wanted);

/* Print delays, council and backing, and what follows from them. */
void node_l1_deploy_announce(const struct node_l1_deployment *d,
                             const struct node_l1_choices *choices);

/* Returns once every step is final.  `secret` is that of the plan's account. */
int node_l1_deploy_send(const struct node_l1_deployment *d, const struct node_l1_plan *plan,
                        const struct td_secp_key *secret);
