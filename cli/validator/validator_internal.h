/* `tandem validator`: what its parts share.  validator.c options and `info`, validator_stake.c the
 * commands that change the registry, validator_slash.c evidence, validator_send.c one call on its
 * way there.
 *
 * A command first sees to its end what an interrupted one had signed, then looks at L1, and
 * sends what is still missing: running it again is always right.
 *
 * Functions return exit codes, and have complained. */
#pragma once

#include "cli/l1/subcommands.h"
#include "home/home.h"
#include "l1/calls/stake.h"
#include "node/signer/home.h"
#include "services/txmgr/txmgr.h"
#include "settlement/client/revert.h"

struct validator_command {
    struct l1_command l1; /* options, streams, genesis, L1's nodes */
    const char *stake, *replace, *out_file, *days;
    bool send, yes, discard, force, at_once, again;
    char refusal_text[L1_REVERT_TEXT_BYTES]; /* of the last refusal, with what to do */
    struct node_key_file key;
    struct node_stakes stakes;
    struct node_stake own;  /* of that key */
    struct td_addr account; /* that sends */
    struct l1_txmgr txmgr;  /* closed if l1.cold is in use */
    json_t *result;         /* of a command that sends, with --json; else NULL */
};

/* In place of an exit code: a call for a cold account is noted, and what follows depends on it. */
#define VALIDATOR_NOTED (-2)

#define VALIDATOR_FAIL(v, code, ...)                                                               \
    node_cli_fail(&(v)->l1.prover.cli, (v)->l1.prover.err, code, __VA_ARGS__)
#define VALIDATOR_TEXT_BYTES 256u

int validator_list(struct validator_command *v);
int validator_report(struct validator_command *v);
int validator_join(struct validator_command *v);
int validator_exit(struct validator_command *v);
int validator_slash(struct validator_command *v);
int validator_evict(struct validator_command *v);
int validator_endorse(struct validator_command *v);
int validator_restart(struct validator_command *v);
/* Fails unless the sender has more than `value` wei. */
int validator_check_funds(struct validator_command *v, const struct td_wei *value);
/* Raises the own key's stake to `total` wei.  `weaker` is the member to replace, or zero.  *refusal
 * is as validator_send's. */
int validator_raise_stake(struct validator_command *v, const char **refusal, struct td_wei total,
                          const struct td_addr *weaker);
/* Returns once the own key can have `total` wei without turning encryption off, or waiting is of no
 * use.  It may stake a part of that, and wait for some epochs. */
int validator_await_envelope_key(struct validator_command *v, struct td_wei total,
                                 const struct td_addr *weaker);
/* Seal a set if the registry has changed. */
int validator_seal(struct validator_command *v);

/* Fill v->stakes and v->own anew; errors as in l1/calls/stake.h, without a complaint. */
TD_MUST_CHECK enum td_error validator_read(struct validator_command *v);
/* Such an error, for people. */
const char *validator_trouble(const struct validator_command *v, enum td_error err);
/* The same as an exit code. */
int validator_check(struct validator_command *v, enum td_error err);
/* What comes next for v->own, for people. */
void validator_outlook(const struct validator_command *v, char out[VALIDATOR_TEXT_BYTES]);

/* Loads the genesis, and sets v->l1.rpc if an endpoint of L1 is named. */
int validator_connect(struct validator_command *v);
/* Genesis, L1's nodes and v->txmgr, with nothing left on its way. */
int validator_open(struct validator_command *v);
/* Send, and wait until it is confirmed.  *refusal: NULL when it is; else the name of the registry's
 * error, which is no failure here. */
int validator_send(struct validator_command *v, const char **refusal, const char *what,
                   const struct l1_call *call);
