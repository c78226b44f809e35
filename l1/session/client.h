/* L1 as the section [l1] configures it: its nodes, and an account that sends there.  For commands
 * and for the node; what is sent, and whether it is still needed, they say
 * (settlement/client/sender.h).
 *
 *     HOME/l1/ACCOUNT-ID.db      what the account has signed (settlement/client/outbox_file.h) */
#pragma once

#include "home/options.h"
#include "settlement/client/sender.h"

/* Endpoints of [l1], or `url` alone unless NULL.  An exit code; its reason is on err. */
int node_l1_connect(const struct node_cli *cli, FILE *err, const char *url, struct l1_rpc **out);

/* The same without a command line.  TD_E_NOTFOUND: none is named; else as l1_rpc_new. */
TD_MUST_CHECK enum td_error node_l1_rpc_new(struct l1_rpc **out, const struct node_config *config,
                                            const char *url, char why[160]);

/* Blocks of L1 that count. */
enum l1_tag node_l1_final(const struct node_config *config);

/* The account's secret: 64 hex digits in `file`, or [l1] keystore when that is NULL.  Either is for
 * its owner's eyes only.  An exit code. */
int node_l1_secret(const struct node_cli *cli, FILE *err, const char *file, uint8_t secret[32]);

/* Open the account's file.  `need` and `ctx` as in struct l1_sender_config.  Asks L1 who it is:
 * NODE_EXIT_UNAVAILABLE when it does not say.  The sender borrows rpc. */
int node_l1_open(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc,
                 const uint8_t secret[32],
                 enum l1_need (*need)(void *ctx, const char *key, const struct l1_head *at),
                 void *ctx, struct l1_sender **out);
/* The same with a file of its own, whose name ends in `suffix`: for a rare call beside a process
 * that holds the account's. */
int node_l1_open_as(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc, const char *suffix,
                    const uint8_t secret[32],
                    enum l1_need (*need)(void *ctx, const char *key, const struct l1_head *at),
                    void *ctx, struct l1_sender **out);
/* As node_l1_open, for a process that tries again by itself and builds its calls anew: it does not
 * wait for a lagging endpoint, and the sender may cancel what no endpoint accepts. */
int node_l1_open_daemon(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc,
                        const uint8_t secret[32],
                        enum l1_need (*need)(void *ctx, const char *key, const struct l1_head *at),
                        void *ctx, struct l1_sender **out);
