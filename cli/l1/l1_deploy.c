/* `tandem l1 deploy` and `tandem chain create`: options and registrations become the plan of
 * l1/deploy/plan.h, which is quoted or sent. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/core/versions.h"
#include "cli/deploy/quote.h"
#include "cli/found/check.h"
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"
#include "common/keys/keystore.h"
#include "home/argument.h"
#include "l1/deploy/bill.h"
#include "l1/deploy/factory.h"
#include "l1/format/values.h"

struct deploying {
    struct l1_command *c;
    struct node_l1_deployment on;
    struct td_secp_key secret;
    struct td_addr account;
    struct node_l1_plan_input in;
    struct node_l1_plan plan;
    struct l1_keys keys;
    struct node_l1_genesis_file file;
    double load;      /* of a dry run's busy day */
    uint32_t missing; /* validators without a registration */
    struct node_l1_registration registrations[BFT_SIGNERS_MAX];
};

__attribute__((format(printf, 3, 4))) static int fail(struct deploying *d, int code,
                                                      const char *format, ...)
{
    char text[NODE_L1_PLAN_TEXT_BYTES + 200u];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    return node_cli_fail(&d->c->prover.cli, d->c->prover.err, code, "%s", text);
}

static void say(struct deploying *d, const char *text)
{
    FILE *to = l1_progress_stream(d->c);
    fprintf(to, "%s\n", text);
    fflush(to);
}

/* ---- what is deployed */

static int read_options(struct deploying *d)
{
    const struct l1_command *c = d->c;
    const struct node_cli *cli = &c->prover.cli;
    FILE *err = c->prover.err;
    d->load = node_load_target(&c->genesis);
    if (c->load != NULL && !c->dry_run)
        return fail(d, NODE_EXIT_USAGE, "--load changes only the bill of a dry run");
    if (c->load != NULL && !node_load_parse(&d->load, c->load))
        return fail(d, NODE_EXIT_USAGE, "--load is " NODE_LOAD_RULE);
    int code = node_cli_amount(cli, err, "--stake-unit", c->unit != NULL ? c->unit : "1ether",
                               &d->in.stake_unit);
    if (code == NODE_EXIT_OK &&
        (td_wei_is_zero(&d->in.stake_unit) || !td_wei_is_u64(&d->in.stake_unit)))
        return fail(d, NODE_EXIT_USAGE, "--stake-unit is 1 wei to 18 ether");
    if (code == NODE_EXIT_OK && c->gift != NULL)
        code = node_cli_amount(cli, err, "--fund", c->gift, &d->in.gift);
    if (code == NODE_EXIT_OK)
        code = node_l1_choices_read(&d->in.choices, cli, err, &c->choices, &c->genesis);
    if (code == NODE_EXIT_OK)
        code = node_l1_deposits_read(&d->in.deposits, cli, err, c->deposit, c->deposit_for);
    if (code == NODE_EXIT_OK && c->no_council && d->in.choices.council.count > 0)
        return fail(d, NODE_EXIT_USAGE, "--no-council contradicts --council");
    if (code == NODE_EXIT_OK && c->open &&
        (c->choices.admission != NULL || node_l1_is_closed(&c->genesis)))
        return fail(d, NODE_EXIT_USAGE,
                    "--open goes neither with --admission nor with one sequencer");
    if (code != NODE_EXIT_OK || c->governor == NULL)
        return code;
    code = node_cli_address(cli, err, "--governor", c->governor, &d->in.governor);
    if (code == NODE_EXIT_OK && node_genesis_exposed_on_l1(&c->genesis, &d->in.governor))
        return fail(d, NODE_EXIT_USAGE, "--governor: this account's key is published");
    return code;
}

static int plan_in_factory(struct deploying *d)
{
    char text[NODE_L1_PLAN_TEXT_BYTES];
    struct node_l1_addresses at;
    enum node_l1_chain_stage stage;
    enum td_error err;
    d->in.account = d->in.governor = d->account;
    d->in.genesis = &d->c->genesis;
    d->in.file = &d->file;
    if (d->c->choices.inbox_rate == NULL)
        d->in.choices.inbox_rate =
            node_l1_factory_inbox_rate(d->in.genesis, d->in.choices.inbox_rate);
    for (uint32_t looks = 0;
         (err = node_l1_factory_ask(&at, &stage, d->c->rpc, &d->in, text)) == TD_E_NOTFOUND &&
         d->c->wait;
         looks++) {
        if (looks == 0)
            say(d, "waiting for the factory");
        sleep(1);
    }
    if (err != TD_OK)
        return err != TD_E_IO ? fail(d, NODE_EXIT_CONFIG, "%s", text)
                              : fail(d, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                                     l1_rpc_why(d->c->rpc));
    if (d->in.deposits.made > 0)
        fprintf(l1_progress_stream(d->c),
                "--deposit pays nothing to %" PRIu32 " of the accounts of --for, since %s\n",
                d->in.deposits.made,
                d->c->genesis.development ? "this development chain has had deposits already"
                                          : "an earlier run has paid them");
    if (d->in.factory_lacks_capacity && d->in.choices.capacity != 0)
        say(d, "this factory is of release 0.2, so only the timelock can declare the capacity");
    const int code =
        l1_registrations(d->c, &at.registry, d->registrations, &d->missing, &d->in.candidates);
    if (code != NODE_EXIT_OK)
        return code;
    if (node_l1_genesis_file_init(&d->file, &d->c->genesis) != TD_OK)
        return fail(d, NODE_EXIT_INTERNAL, "no memory for the genesis file");
    d->in.registrations = d->missing == 0 ? d->registrations : NULL;
    return node_l1_plan_chain(&d->plan, &d->in, &at, stage, text) == TD_OK
               ? NODE_EXIT_OK
               : fail(d, NODE_EXIT_CONFIG, "%s", text);
}

static int make_plan(struct deploying *d)
{
    char contracts[NODE_PATH_BYTES], text[NODE_L1_PLAN_TEXT_BYTES];
    struct td_addr registry;
    d->in.account = d->account;
    if (d->c->governor == NULL && !d->c->genesis.development)
        return fail(d, NODE_EXIT_USAGE, "--governor ADDRESS is missing: who may schedule upgrades");
    if (d->c->governor == NULL)
        d->in.governor = d->account;
    int code = l1_find_contracts(d->c, contracts);
    if (code == NODE_EXIT_OK) {
        node_l1_created(&registry, &d->account, NODE_L1_REGISTRY_NONCE);
        code = l1_registrations(d->c, &registry, d->registrations, &d->missing, &d->in.candidates);
    }
    if (code == NODE_EXIT_OK) {
        say(d, "computing the verifying key");
        code = l1_keys_init_to_list(&d->keys, &d->c->prover.cli, d->c->prover.err);
    }
    if (code != NODE_EXIT_OK)
        return code;
    if (node_l1_genesis_file_init(&d->file, &d->c->genesis) != TD_OK)
        return fail(d, NODE_EXIT_INTERNAL, "no memory for the genesis file");
    if (d->file.count == 0)
        say(d, "the genesis file is too large to publish: a rebuild from L1 will need a copy");
    d->in.file = &d->file;
    d->in.key = d->keys.encoded;
    d->in.list = d->keys.pinned.whitelist;
    d->in.blocks = d->keys.pinned.program;
    d->in.genesis = &d->c->genesis;
    d->in.contracts = contracts;
    d->in.registrations = d->missing == 0 ? d->registrations : NULL;
    return node_l1_plan_init(&d->plan, &d->in, text) == TD_OK
               ? NODE_EXIT_OK
               : fail(d, NODE_EXIT_CONFIG, "%s", text);
}

static int open_account(struct deploying *d)
{
    struct l1_command *c = d->c;
    struct td_addr chain;
    char text[TD_ADDR_TEXT_BYTES], made[TD_ADDR_TEXT_BYTES];
    int code = node_l1_secret(&c->prover.cli, c->prover.err, c->sender, &d->secret);
    if (code == NODE_EXIT_OK)
        d->account = node_key_account(&d->secret);
    if (code == NODE_EXIT_OK && c->by_factory) {
        td_addr_print(text, &c->genesis.deployer);
        if (!td_addr_eq(&d->account, &c->genesis.deployer))
            code = fail(
                d, NODE_EXIT_CONFIG,
                "the chain's address belongs to l1.deployer, %s\nName its key with --sender", text);
    } else if (code == NODE_EXIT_OK) {
        node_l1_created(&chain, &d->account, NODE_L1_CHAIN_NONCE);
        td_addr_print(text, &c->genesis.contract);
        td_addr_print(made, &chain);
        if (!td_addr_eq(&chain, &c->genesis.contract))
            code = fail(d, NODE_EXIT_CONFIG,
                        "the genesis file names the contract %s, and this account would make "
                        "%s\nName the deployer's key: --sender FILE",
                        text, made);
    }
    return code;
}

static void warn_of_governor(struct deploying *d)
{
    const struct l1_command *c = d->c;
    struct node_l1_at at = {.rpc = c->rpc};
    bool is_contract = false;
    if (c->genesis.development || c->by_factory)
        return;
    enum td_error err = l1_rpc_head(c->rpc, L1_LATEST, &at.head);
    if (err == TD_OK)
        err = l1_is_contract(&at, &d->in.governor, &is_contract);
    if (err == TD_OK && !is_contract)
        node_cli_warn(&c->prover.cli, c->prover.err,
                      "the governor is a plain key, whose thief can be neither vetoed nor "
                      "replaced\nName a multisig, such as a Safe, with --governor");
    else if (err != TD_OK)
        node_cli_warn(&c->prover.cli, c->prover.err,
                      "cannot check that the governor is a contract: %s", l1_rpc_why(c->rpc));
}

/* The council of a factory's chain is the bridge's. */
static int confirm_risks(struct deploying *d)
{
    const struct l1_command *c = d->c;
    const struct td_addr gatekeeper = node_l1_gatekeeper(&d->in);
    const bool unguarded = !c->by_factory && c->choices.council == NULL && !c->no_council;
    const bool for_sale = td_addr_is_zero(&gatekeeper) && !c->open;
    const bool sender_owns =
        c->by_factory && node_l1_is_closed(&c->genesis) && c->choices.admission == NULL;
    char answer[8] = "";
    if (c->genesis.development || (!unguarded && !for_sale && !sender_owns))
        return NODE_EXIT_OK;
    if (unguarded)
        node_cli_warn(&c->prover.cli, c->prover.err,
                      "without a council, nobody can stop a flaw while its repair waits in the "
                      "timelock\nName one with --council LIST, or accept that with --no-council");
    if (for_sale)
        node_cli_warn(&c->prover.cli, c->prover.err,
                      "without a gatekeeper, a stranger can buy the quorum in about 46 "
                      "days\nName one with --admission ADDR, or accept that with --open");
    if (sender_owns)
        node_cli_warn(&c->prover.cli, c->prover.err,
                      "the deployer's key would own the registry, and its thief could replace the "
                      "sequencer\nName an owner, such as a Safe, with --admission ADDR");
    if (c->dry_run)
        return NODE_EXIT_OK;
    if (isatty(STDIN_FILENO) != 1 || isatty(fileno(c->prover.err)) != 1)
        return fail(d, NODE_EXIT_USAGE, "nothing was sent: this is no terminal to ask at");
    fputs("Type yes to deploy: ", c->prover.err);
    return fgets(answer, sizeof answer, stdin) != NULL && strcmp(answer, "yes\n") == 0
               ? NODE_EXIT_OK
               : fail(d, NODE_EXIT_CHECK_FAILED, "nothing was sent");
}

/* With --upgrade, the result is the upgrade's. */
static void print_result(struct deploying *d, const char *status)
{
    const struct l1_command *c = d->c;
    if (!c->prover.cli.json || (c->upgrade && !c->dry_run))
        return;
    json_t *result = json_object();
    session_put_text(result, "status", status);
    session_put_number(result, "chainId", c->genesis.chain_id);
    session_put_number(result, "l1ChainId", c->genesis.l1_chain_id);
    session_put_address(result, "contract", &c->genesis.contract);
    (void)json_dumpf(result, c->prover.out, JSON_COMPACT);
    fputc('\n', c->prover.out);
    json_decref(result);
}

/* An interrupted run's transactions may have been on their way, with its options. */
static int check_result(struct deploying *d, bool earlier)
{
    bool started;
    int code = node_l1_deploy_check(&d->on, true, &started);
    if (code == NODE_EXIT_OK && !earlier && td_protocol_has_chunks(d->c->genesis.version))
        code = node_l1_deploy_check_data(&d->on, &d->in.choices.committee);
    if (code == NODE_EXIT_OK && !earlier)
        code = l1_check_choices(d->c, &d->in, d->c->upgrade);
    if (code == NODE_EXIT_OK) {
        say(d, "the chain is on L1");
        print_result(d, earlier ? "already deployed" : "deployed");
    }
    return code;
}

static int deploy(struct deploying *d)
{
    bool started;
    int code = l1_genesis(d->c);
    if (code == NODE_EXIT_OK && d->c->by_factory == td_addr_is_zero(&d->c->genesis.factory))
        return fail(d, NODE_EXIT_CONFIG,
                    d->c->by_factory ? "the genesis file names no factory\nMake it with tandem "
                                       "genesis new --factory ADDRESS"
                                     : "the genesis file names a factory\nUse tandem chain create");
    if (code == NODE_EXIT_OK)
        code = node_genesis_deployable(&d->c->genesis, d->c->prover.err,
                                       node_l1_deploy_command(&d->c->genesis));
    if (code == NODE_EXIT_OK)
        code = read_options(d);
    if (code != NODE_EXIT_OK)
        return code;
    say(d, "asking L1");
    code = l1_open_to_sign(d->c);
    d->on = l1_deployment(d->c);
    if (code == NODE_EXIT_OK)
        code = node_l1_deploy_check(&d->on, false, &started);
    const bool earlier = code == NODE_EXIT_OK && started;
    if (earlier && d->c->choices.data != NULL)
        code = node_l1_deploy_check_data(&d->on, &d->in.choices.committee);
    if (code == NODE_EXIT_OK && started)
        code = l1_check_choices(d->c, &d->in, d->c->upgrade);
    if (code == NODE_EXIT_OK && started && d->c->gift != NULL)
        say(d, "--fund pays nothing, since only the deployment itself funds accounts");
    if (code == NODE_EXIT_OK && started && d->in.deposits.count == 0) {
        say(d, "the chain is on L1 already");
        if (d->c->choices.proofs != NULL && !d->c->upgrade)
            say(d, "its kind of proof stays; only an upgrade changes that");
        print_result(d, "already deployed");
        return NODE_EXIT_OK;
    }
    if (code == NODE_EXIT_OK)
        code = open_account(d);
    if (code == NODE_EXIT_OK)
        code = l1_wrap_key(d->c, &d->in.choices, &d->in.wrap_key);
    if (code == NODE_EXIT_OK)
        code = d->c->by_factory ? plan_in_factory(d) : make_plan(d);
    if (code == NODE_EXIT_OK)
        code = l1_check_recipients(d->c, &d->plan, &d->in.deposits, earlier);
    if (code == NODE_EXIT_OK) {
        warn_of_governor(d);
        code = earlier ? NODE_EXIT_OK : confirm_risks(d);
    }
    if (code != NODE_EXIT_OK)
        return code;
    if (d->c->dry_run)
        return node_l1_quote(&d->on, &d->in, &d->plan, d->load);
    d->on.out = l1_progress_stream(d->c);
    node_l1_deploy_announce(&d->on, &d->in.choices);
    code = node_l1_deploy_send(&d->on, &d->plan, &d->secret);
    if (code != NODE_EXIT_OK)
        return code;
    if (d->missing > 0)
        return fail(d, NODE_EXIT_CHECK_FAILED,
                    "the contracts are there; %" PRIu32 " validators have not agreed yet\n"
                    "Collect what `tandem l1 register` writes for each and name the files here",
                    d->missing);
    return check_result(d, earlier);
}

int l1_deploy(struct l1_command *c)
{
    struct deploying *d = calloc(1, sizeof *d);
    if (d == NULL)
        return NODE_EXIT_INTERNAL;
    d->c = c;
    int code = deploy(d);
    td_secp_key_reset(&d->secret);
    node_l1_plan_free(&d->plan);
    node_l1_genesis_file_free(&d->file);
    l1_keys_free(&d->keys);
    free(d);
    c->wait = true;
    return code == NODE_EXIT_OK && c->upgrade && !c->dry_run ? l1_upgrade(c) : code;
}
