/* `tandem validator`: what its parts share.  validator.c options and `info`, validator_stake.c the
 * commands that change the registry, validator_slash.c evidence, validator_send.c one call on its
 * way there.  `tandem pool create` is here too, since it joins the set.
 *
 * A command first sees to its end what an interrupted one had signed, then looks at L1, and
 * sends what is still missing: running it again is always right.
 *
 * Functions return exit codes, and have complained. */
#pragma once

#include "cli/l1/subcommands.h"
#include "home/home.h"
#include "l1/calls/pool.h"
#include "l1/calls/stake.h"
#include "node/signer/home.h"
#include "services/txmgr/txmgr.h"
#include "settlement/client/revert.h"

struct validator_command {
    struct l1_command l1; /* options, streams, genesis, L1's nodes */
    const char *stake, *replace, *out_file, *days, *commission;
    bool send, yes, discard, force, at_once, again, csv;
    char refusal_text[L1_REVERT_TEXT_BYTES]; /* of the last refusal, with what to do */
    struct node_key_file key;
    struct node_stakes stakes;
    struct node_stake own;           /* of that key */
    struct node_unbonding unbonding; /* of that stake */
    struct node_payers payers;       /* all zero for release 0.1 */
    struct node_pool pool;           /* that owns the stake, if any does */
    struct td_addr account;          /* that sends */
    struct l1_txmgr txmgr;           /* closed if l1.cold is in use */
    json_t *result;                  /* of a command that sends, with --json; else NULL */

    char record[NODE_PATH_BYTES]; /* the file in which this run has noted a cold call; or "" */

    /* Of `join` and `pool create`. */
    bool is_successor;                    /* v->stakes.registry has not taken over yet */
    bool is_trial;                        /* calls are only tried */
    bool has_plan;                        /* it has been printed */
    struct td_addr unnamed;               /* the committer that is to be named; zero: none */
    struct abi_registration registration; /* zero until the key has signed */
    struct {
        bool is_wanted, exists;
        uint16_t commission;
        struct td_addr pool; /* where it is, or will be */
        struct td_wei own;   /* the operator's stake and waiting deposits */
    } creation;
};

/* In place of an exit code: a call for a cold account is noted, and what follows depends on it. */
#define VALIDATOR_NOTED (-2)

#define VALIDATOR_FAIL(v, code, ...)                                                               \
    node_cli_fail(&(v)->l1.prover.cli, (v)->l1.prover.err, code, __VA_ARGS__)
#define VALIDATOR_AT(v) ((struct node_l1_at){(v)->l1.rpc, (v)->stakes.at})
#define VALIDATOR_TEXT_BYTES 512u

int validator_list(struct validator_command *v);
int validator_report(struct validator_command *v);
int validator_join(struct validator_command *v);
int validator_create_pool(struct validator_command *v);
int validator_reduce(struct validator_command *v);
int validator_withdraw(struct validator_command *v);
int validator_exit(struct validator_command *v);
int validator_name_committer(struct validator_command *v);
int validator_slash(struct validator_command *v);
int validator_evict(struct validator_command *v);
int validator_endorse(struct validator_command *v);
int validator_restart(struct validator_command *v);

/* The key, validator_open and validator_read. */
int validator_begin(struct validator_command *v);
/* Seals, and says what comes next. */
int validator_end(struct validator_command *v);
/* Fails with advice for this error of the registry. */
int validator_refused(struct validator_command *v, const char *name);
/* Fails with the account that has the say over the stake. */
int validator_refuse_sender(struct validator_command *v);

/* Wei that the sender still has to pay for a stake of `total`. */
struct td_wei validator_lacks(const struct validator_command *v, struct td_wei total);
/* Whether the key would have a third of the weight with it. */
bool validator_has_third(const struct validator_command *v, struct td_wei total);
/* As validator_raise_stake, but nothing is sent or written. */
int validator_check_fit(struct validator_command *v, const char **refusal, struct td_wei total,
                        const struct td_addr *weaker);
/* Prints the payments and waits, once.  `first`: what is paid before the node has an envelope key;
 * NULL: there is no such wait. */
void validator_print_plan(struct validator_command *v, struct td_wei total,
                          const struct td_wei *first);
/* Fills v->registration.  A token or a remote signer is asked only once. */
int validator_sign_for(struct validator_command *v, const struct td_addr *owner,
                       const struct td_addr *weaker);
/* As validator_send, for a call that adds its value to the stake, or else takes `amount` away.  It
 * fails while such a call of a cold account is written and not on L1. */
int validator_change_stake(struct validator_command *v, const char **refusal, const char *what,
                           const struct l1_call *call, struct td_wei amount);

/* Fills v->payers, after v->stakes. */
TD_MUST_CHECK enum td_error validator_read_payers(struct validator_command *v);
/* *out is zero unless `owner` is that validator's pool. */
TD_MUST_CHECK enum td_error validator_read_pool(const struct validator_command *v,
                                                struct node_pool *out,
                                                const struct td_addr *validator,
                                                const struct td_addr *owner);
/* The part of validator_read that fills v->creation. */
TD_MUST_CHECK enum td_error validator_read_creation(struct validator_command *v);
/* Fails unless the pool can be opened with `total`, and finds its address. */
int validator_check_creation(struct validator_command *v, struct td_wei total);
/* Creates the pool, or deposits in it. */
int validator_pay_pool(struct validator_command *v, const char **refusal, struct td_wei amount,
                       const struct td_addr *weaker);

/* *out is zero if none is named, or the chain has no refunds. */
TD_MUST_CHECK enum td_error validator_read_committer(const struct validator_command *v,
                                                     const struct td_addr *validator,
                                                     struct td_addr *out);
/* Adds "commits" and "commitTurns" to the rows of `validator list`, as far as they can be known.
 * Returns of how many batches, which is at most VALIDATOR_COMMITS: each takes a request. */
#define VALIDATOR_COMMITS 100u
uint64_t validator_count_commits(struct validator_command *v, json_t *rows);
/* Sets v->unnamed. */
int validator_find_unnamed(struct validator_command *v);
/* As the stake's owner, or as its pool's operator. */
int validator_send_name(struct validator_command *v, const char **refusal,
                        const struct td_addr *account);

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

/* Fill what v has from L1 anew; errors as in l1/calls/stake.h, without a complaint. */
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
