/* L1 as the section [l1] configures it: its endpoints, and the key of the account that pays. */
#pragma once

#include "home/options.h"
#include "settlement/client/sender.h"

/* Endpoints of [l1], or `url` alone unless NULL.  An exit code; its reason is on err.  A head that
 * is behind (settlement/client/freshness.h) gets a warning there, so `err` must outlive *out. */
int node_l1_connect(const struct node_cli *cli, FILE *err, const char *url, struct l1_rpc **out);

/* For a command that will sign, before it reads L1: from now on a head that is behind is refused.
 * False if it still is after L1_PATIENCE_S.  Endpoints that
 * do not answer are left to the caller's next request. */
bool node_l1_await_fresh(FILE *err, struct l1_rpc *rpc);
/* Says on err what l1_rpc_behind does, which is not NULL; returns NODE_EXIT_UNAVAILABLE. */
int node_l1_fail_behind(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc);

/* As node_l1_connect without a command line, for readers: any head is taken.  TD_E_NOTFOUND: none
 * is named; else as l1_rpc_new. */
TD_MUST_CHECK enum td_error node_l1_rpc_new(struct l1_rpc **out, const struct node_config *config,
                                            const char *url, char why[160]);

/* Blocks of L1 that count. */
enum l1_tag node_l1_final(const struct node_config *config);

/* Returns whom this home's proofs pay, or zero. */
struct td_addr node_l1_beneficiary(const struct node_cli *cli);

/* The account's secret: 64 hex digits in `file`, or [l1] keystore when that is NULL.  Either is for
 * its owner's eyes only.  An exit code. */
int node_l1_secret(const struct node_cli *cli, FILE *err, const char *file,
                   struct td_secp_key *secret);
