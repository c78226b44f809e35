/* Shared by the commands of `tandem l1`. */
#pragma once

#include "chain/genesis/genesis.h"
#include "cli/deploy/choices.h"
#include "cli/deploy/deploy.h"
#include "cli/prover/subcommands.h"
#include "cli/session/unsigned.h"
#include "cli/verify/keys.h"
#include "home/l1_client.h"
#include "l1/deploy/plan.h"

struct l1_command {
    struct prover_command prover; /* cli, out and err are everybody's */
    const char *url, *sender, *contracts, *source, *governor, *unit, *gift, *owner, *registry;
    struct node_l1_choice_flags choices;
    const char *deposit, *deposit_for, *load;
    bool upgrade, wait, dry_run, no_council, open, provisional, trust_recipient, keep_rewards;
    struct plonk_key wrap_key;
    bool by_factory;          /* the command is `tandem chain create` */
    const char *genesis_file; /* NULL: the home's */
    struct node_genesis genesis;
    bool has_genesis;
    struct l1_rpc *rpc;
    struct l1_unsigned cold;
};

/* Each returns an exit code. */
int l1_deploy(struct l1_command *c);
int l1_upgrade(struct l1_command *c);
int l1_verify(struct l1_command *c);
int l1_build(struct l1_command *c);
int l1_account(struct l1_command *c);
int l1_register(struct l1_command *c);
int l1_status(struct l1_command *c);
int l1_resubmit(struct l1_command *c);

/* Run a command whose line was parsed with `code`, and release what it holds. */
int l1_execute(struct l1_command *c, int code, int (*run)(struct l1_command *c));
/* c->genesis, unless it is there. */
int l1_genesis(struct l1_command *c);
/* c->genesis, and c->rpc to an L1 that answers within half a minute and is the genesis'.  After
 * it has succeeded, it does nothing. */
int l1_open(struct l1_command *c);
/* The same, and then node_l1_await_fresh. */
int l1_open_to_sign(struct l1_command *c);

static inline FILE *l1_progress_stream(const struct l1_command *c)
{
    return c->prover.cli.json ? c->prover.err : c->prover.out;
}

/* After l1_open. */
static inline struct node_l1_deployment l1_deployment(const struct l1_command *c)
{
    return (struct node_l1_deployment){&c->prover.cli, c->prover.out, c->prover.err, c->rpc,
                                       &c->genesis};
}

/* The folder of the compiled contracts.  With --source, or in a checkout whose committed artifacts
 * are stale, forge runs first, which takes minutes unless it has compiled these sources before. */
int l1_find_contracts(struct l1_command *c, char out[NODE_PATH_BYTES]);

/* After l1_open: c->wrap_key if pairing proofs are chosen and possible; for hash proofs NULL. */
int l1_wrap_key(struct l1_command *c, const struct node_l1_choices *choices,
                const struct plonk_key **out);

/* After l1_open: whether a started chain has what the given flags choose, as `in` holds it.  With
 * `upgrades`, what an upgrade will bring is left out.  A development chain only gets a warning. */
int l1_check_choices(struct l1_command *c, const struct node_l1_plan_input *in, bool upgrades);

/* After l1_open: fails if a production chain's tips, genesis balances or first deposits would go to
 * an address that nobody has on L2.  The genesis of a `started` chain is past choosing. */
int l1_check_recipients(struct l1_command *c, const struct node_l1_plan *plan,
                        const struct node_l1_deposits *deposits, bool started);
/* Reads whether L1 has a contract there, which no key controls.  Errors: l1_rpc_why. */
TD_MUST_CHECK enum td_error l1_is_contract(const struct node_l1_at *at, const struct td_addr *addr,
                                           bool *out);

/* With the validator key of `home`. */
int l1_sign(struct l1_command *c, const struct node_cli *home, const struct td_addr *registry,
            struct node_l1_registration *r);

/* Fill registrations[c->genesis.set.count] from the command's words: homes of validators, or files
 * that `tandem l1 register` wrote.  *missing: how many there are none for.  With --fund, homes of
 * keys that the genesis lacks are added to *others. */
int l1_registrations(struct l1_command *c, const struct td_addr *registry,
                     struct node_l1_registration *registrations, uint32_t *missing,
                     struct node_l1_candidates *others);
