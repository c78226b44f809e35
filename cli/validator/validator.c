#include "cli/validator/validator.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "cli/monitor/ask.h"
#include "cli/session/session.h"
#include "cli/validator/validator_internal.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "home/argument.h"

struct info {
    struct validator_command *v;
    struct node_ask ask;
    json_t *result;
};

/* The validator's row of /status: the one that says it is the node itself. */
static const json_t *own_row(const json_t *status)
{
    const json_t *v;
    size_t i;
    json_array_foreach(json_object_get(status, "validators"), i, v)
    {
        if (json_is_true(json_object_get(v, "self")))
            return v;
    }
    return NULL;
}

static void copy(json_t *to, const char *name, const json_t *from, const char *key)
{
    json_t *v = json_object_get(from, key);
    if (v != NULL)
        (void)json_object_set(to, name, v);
}

static void fill_running(struct info *n, const json_t *status)
{
    const json_t *row = own_row(status);
    (void)json_object_set_new(n->result, "running", json_true());
    copy(n->result, "mode", status, "mode");
    copy(n->result, "epoch", status, "epoch");
    copy(n->result, "round", status, "round");
    copy(n->result, "latest", status, "latest");
    (void)json_object_set_new(n->result, "inSet", json_boolean(row != NULL));
    copy(n->result, "stake", row, "stake");
    copy(n->result, "lastVoteRound", row, "last_vote_round");
    copy(n->result, "leads", row, "leader");
    copy(n->result, "cause", status, "cause");
}

static void fill(struct info *n)
{
    const struct node_genesis *g = &n->v->l1.genesis;
    char address[TD_ADDR_TEXT_BYTES];
    uint32_t at = g->validator_count;
    td_addr_print(address, &n->v->key.addr);
    for (uint32_t i = 0; i < g->validator_count; i++)
        if (td_addr_eq(&g->validators[i].member.addr, &n->v->key.addr))
            at = i;
    (void)json_object_set_new(n->result, "address", json_string(address));
    (void)json_object_set_new(n->result, "key", json_string(n->v->key.path));
    (void)json_object_set_new(n->result, "inGenesis", json_boolean(at < g->validator_count));
    if (at < g->validator_count)
        (void)json_object_set_new(n->result, "stake",
                                  json_integer((json_int_t)g->validators[at].member.stake));
    json_t *status = node_ask_status(&n->ask);
    if (status != NULL)
        fill_running(n, status);
    else
        (void)json_object_set_new(n->result, "running", json_false());
    json_decref(status);
}

static void put_text(struct info *n, const char *name, const char *text)
{
    (void)json_object_set_new(n->result, name, json_string(text));
}

static void put_number(struct info *n, const char *name, uint64_t number)
{
    (void)json_object_set_new(n->result, name,
                              number == NODE_STAKE_NEVER ? json_null()
                                                         : json_integer((json_int_t)number));
}

static void put_amount_if_any(struct info *n, const char *name, const struct td_wei *amount)
{
    if (!td_wei_is_zero(amount))
        session_put_amount(n->result, name, amount);
}

static void put_address_if_any(struct info *n, const char *name, const struct td_addr *address)
{
    if (!td_addr_is_zero(address))
        session_put_address(n->result, name, address);
}

static void fill_registry(struct info *n)
{
    static const char *const STATES[] = {"unknown", "active", "leaving", "gone", "slashed"};
    const struct node_stake *own = &n->v->own;
    char text[VALIDATOR_TEXT_BYTES];
    struct node_allowance allowance;
    struct td_addr committer;
    enum td_error err = validator_read(n->v);
    if (err == TD_OK)
        err = validator_read_committer(n->v, &n->v->key.addr, &committer);
    if (err != TD_OK) {
        put_text(n, "l1Trouble", validator_trouble(n->v, err));
        return;
    }
    put_text(n, "l1State", STATES[own->state]);
    td_wei_print(text, &n->v->stakes.unit);
    put_text(n, "l1StakeUnit", text);
    put_number(n, "l1Epoch", n->v->stakes.epochs - 1u);
    if (node_stakes_allowance(&n->v->stakes, &allowance) == TD_OK)
        put_number(n, "l1Allowance", allowance.available);
    put_amount_if_any(n, "l1OldStake", &own->previous.amount);
    if (own->previous.state != NODE_STAKE_UNKNOWN) {
        td_addr_print(text, &own->previous.registry);
        put_text(n, "l1OldRegistry", text);
    }
    if (own->state != NODE_STAKE_UNKNOWN) {
        td_addr_print(text, &own->owner);
        put_text(n, "l1Owner", text);
        td_wei_print(text, &own->amount);
        put_text(n, "l1Stake", text);
        put_number(n, "l1Weight", own->weight);
        put_number(n, "l1FirstSet", own->first_set);
        put_number(n, "l1FirstEpoch", own->first_epoch);
    }
    put_amount_if_any(n, "l1Reducing", &n->v->unbonding.waiting);
    put_amount_if_any(n, "l1Penalty", &n->v->unbonding.penalty);
    put_address_if_any(n, "l1Pool", &n->v->pool.address);
    put_address_if_any(n, "l1Committer", &committer);
    (void)json_object_set_new(n->result, "l1Signs", json_boolean(own->signs));
    validator_outlook(n->v, text);
    put_text(n, "outlook", text);
}

static void print(const struct info *n, FILE *out)
{
    const char *key;
    json_t *value;
    if (n->v->l1.prover.cli.json) {
        json_dumpf(n->result, out, JSON_COMPACT);
        fputc('\n', out);
        return;
    }
    json_object_foreach(n->result, key, value)
    {
        char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
        char amount[NODE_AMOUNT_TEXT_BYTES];
        struct td_wei wei;
        const bool stake = (strncmp(key, "l1", 2) == 0 && strstr(key, "Stake") != NULL) ||
                           strcmp(key, "l1Reducing") == 0 || strcmp(key, "l1Penalty") == 0;
        if (stake && node_amount_parse(&wei, json_string_value(value)) == NULL)
            fprintf(out, "%-14s %s\n", key, node_amount_print(amount, &wei));
        else if (!json_is_null(value))
            fprintf(out, "%-14s %s\n", key,
                    json_is_string(value) ? json_string_value(value)
                    : text == NULL        ? "?"
                                          : text);
        free(text);
    }
}

int validator_connect(struct validator_command *v)
{
    struct l1_command *c = &v->l1;
    const struct node_cli *cli = &c->prover.cli;
    const int code = node_home_genesis_brief(cli, c->prover.err, &c->genesis);
    c->has_genesis = code == NODE_EXIT_OK;
    const bool is_named =
        c->url != NULL || node_config_count(&cli->config, NODE_OPT_L1_ENDPOINTS) > 0;
    return c->has_genesis && is_named ? node_l1_connect(cli, c->prover.err, c->url, &c->rpc) : code;
}

static int run_info(struct validator_command *v)
{
    struct l1_command *c = &v->l1;
    struct node_cli *cli = &c->prover.cli;
    struct info n = {.v = v};
    int code = node_signer_key(cli, c->prover.err, &v->key);
    if (code == NODE_EXIT_OK)
        code = validator_connect(v);
    if (code == NODE_EXIT_OK)
        code = node_ask_init(&n.ask, cli, c->prover.err);
    if (code != NODE_EXIT_OK)
        return code;
    n.result = json_object();
    fill(&n);
    if (c->rpc != NULL)
        fill_registry(&n);
    print(&n, c->prover.out);
    node_ask_reset(&n.ask);
    json_decref(n.result);
    return NODE_EXIT_OK;
}

/* ---- dispatch */

static const char USAGE[] =
    "usage: tandem validator info | list | report | join --stake AMOUNT | reduce --stake AMOUNT | "
    "withdraw | exit | name-committer | slash | evict | endorse | restart\n\n"
    "  info    the validator key of this home: what the running node and L1 say of it\n"
    "  list    the validator set, and who is joining or leaving it\n"
    "  report [ADDRESS]  a member's turns, earnings, gas and refunds by day; else this home's\n"
    "  join    register it on L1, or raise its stake to AMOUNT (32ether, 1.5gwei, or wei)\n"
    "  reduce  lower its stake to AMOUNT; the rest unbonds\n"
    "  withdraw  pay its owner what has unbonded: reductions, or a stake that left or was slashed\n"
    "  name-committer [ADDRESS]  have this account's commits refunded; else the home's L1 account\n"
    "  exit    leave the set; run again after the unbonding delay, it pays the stake back\n"
    "  slash   send the evidence of equivocation that this node holds to L1, and that against\n"
    "          the signers of a batch on L1 who have certified another one here\n"
    "  evict ADDRESS   sign that a member is absent; the running node passes that on\n"
    "  endorse         sign a halted chain's last blocks, so that L1 takes them before a restart\n"
    "  restart         sign a new era for a halted chain, after its last committed batch\n\n"
    "  --days N        report: so many days (7)\n"
    "  --csv           report: only the days, for a spreadsheet\n"
    "  --out FILE      evict, endorse, restart: also write the signature there\n"
    "  --yes           endorse, restart: do not ask\n"
    "  --discard       restart: drop the unproven batches; give it with --send too\n"
    "  --force         restart: sign although endorsed blocks are not on L1\n"
    "  --send SIG…     evict, endorse, restart: send these signatures, or files of them, to L1\n"
    "  --sender FILE   keystore or hex key that pays and owns the stake; else [l1] keystore\n"
    "  --sender-password-file F  opens that keystore\n"
    "  " L1_UNSIGNED_USAGE "  write the calls of that owner, and send none\n"
    "  --replace ADDR  join, where all places are taken: a validator with less stake\n"
    "  --at-once       join in one step, even if that turns encryption off for an epoch\n"
    "  --again         join, reduce: the call that --unsigned wrote last will never be sent\n"
    "  --registry ADDR join: a successor that waits; exit, withdraw: only a replaced registry\n"
    "  --l1 URL        a node of L1; else [l1] endpoints\n\n"
    "With --json, one that sends prints its `transactions`, and any unsigned `calls`.\n"
    "Interrupted, each goes on when it is run again.\n"
    "Exit: 0 done, or only waiting is left; 1 refused; 69 L1 does not answer.";

static const char CREATE_USAGE[] =
    "usage: tandem pool create --stake AMOUNT --commission RATE\n\n"
    "Opens a pool for this home's validator key, and joins the set with it.  The sender becomes\n"
    "the operator.  Its stake must stay a tenth of the pool's, and takes a penalty first.\n\n"
    "  --stake AMOUNT     the total of the operator's own stake\n"
    "  --commission RATE  the operator's part of the pool's pay, such as 10%\n"
    "  --sender, --unsigned, --from, --replace, --at-once, --again, --l1  as for `tandem "
    "validator`";

static const struct {
    const char *name, *command;
    int (*run)(struct validator_command *v);
    const char *flags; /* beside --l1 */
    size_t words_max;
} COMMANDS[] = {
    {NULL, "pool create", validator_create_pool,
     "--sender --unsigned --from --stake --commission --replace --at-once --again", 0},
    {"info", "validator info", run_info, "", 0},
    {"list", "validator list", validator_list, "", 0},
    {"report", "validator report", validator_report, "--days --csv", 1},
    {"join", "validator join", validator_join,
     "--sender --registry --unsigned --from --stake --replace --at-once --again", 0},
    {"reduce", "validator reduce", validator_reduce, "--sender --unsigned --from --stake --again",
     0},
    {"withdraw", "validator withdraw", validator_withdraw, "--sender --registry --unsigned --from",
     0},
    {"name-committer", "validator name-committer", validator_name_committer,
     "--sender --unsigned --from", 1},
    {"exit", "validator exit", validator_exit, "--sender --registry --unsigned --from", 0},
    {"slash", "validator slash", validator_slash, "--sender", 0},
    {"evict", "validator evict", validator_evict, "--sender --send --out", NODE_CLI_WORDS_MAX},
    {"endorse", "validator endorse", validator_endorse, "--sender --send --out --yes",
     NODE_CLI_WORDS_MAX},
    {"restart", "validator restart", validator_restart,
     "--sender --send --out --yes --discard --force", NODE_CLI_WORDS_MAX},
};

#define POOL_CREATE 0u

/* With --json, what a command that sends has to say goes to standard error. */
static int run_command(struct validator_command *v, size_t which)
{
    struct prover_command *c = &v->l1.prover;
    int (*run)(struct validator_command *) = COMMANDS[which].run;
    FILE *out = c->out;
    if (c->cli.json &&
        (v->send || run == validator_slash || strstr(COMMANDS[which].flags, "--from") != NULL)) {
        v->result = json_pack("{s:[]}", "transactions");
        c->out = c->err;
    }
    int code = run(v);
    if (code == VALIDATOR_NOTED || (code == NODE_EXIT_OK && v->l1.cold.calls != NULL))
        code = l1_unsigned_finish(&v->l1.cold, &c->cli, c->err, v->l1.rpc, c->out, v->result);
    if (code != NODE_EXIT_OK && v->record[0] != '\0') /* nobody has the call that is on record */
        (void)remove(v->record);
    if (v->result != NULL) {
        (void)json_dumpf(v->result, out, JSON_COMPACT);
        (void)fputc('\n', out);
    }
    json_decref(v->result);
    return code;
}

static int dispatch(size_t which, FILE *out, FILE *err, int argc, char **argv)
{
    struct validator_command *v = calloc(1, sizeof *v);
    if (v == NULL)
        return NODE_EXIT_INTERNAL;
    struct node_cli *cli = &v->l1.prover.cli;
    struct node_cli_flag flags[] = {
        {.name = "--l1", .value = &v->l1.url},
        {.name = "--days", .value = &v->days},
        {.name = "--csv", .seen = &v->csv},
        {.name = "--force", .seen = &v->force},
        {.name = "--discard", .seen = &v->discard},
        {.name = "--yes", .seen = &v->yes},
        {.name = "--send", .seen = &v->send},
        {.name = "--out", .value = &v->out_file},
        {.name = "--sender", .value = &v->l1.sender},
        {.name = "--registry", .value = &v->l1.registry},
        {.name = "--unsigned", .value = &v->l1.cold.file},
        {.name = "--from", .value = &v->l1.cold.from},
        {.name = "--stake", .value = &v->stake},
        {.name = "--commission", .value = &v->commission},
        {.name = "--replace", .value = &v->replace},
        {.name = "--at-once", .seen = &v->at_once},
        {.name = "--again", .seen = &v->again},
    };
    struct node_cli_spec spec = {.command = COMMANDS[which].command,
                                 .prints_json = true,
                                 .usage = which == POOL_CREATE ? CREATE_USAGE : USAGE,
                                 .flags = flags,
                                 .flag_count = 1,
                                 .words_max = COMMANDS[which].words_max};
    spec.flag_count += node_cli_select_flags(flags + 1, sizeof flags / sizeof flags[0] - 1u,
                                             COMMANDS[which].flags);
    v->l1.prover.out = out;
    v->l1.prover.err = err;
    int code = node_cli_parse(cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli->help)
        code = node_cli_load(cli, err);
    v->l1.cold.has_more = true;
    if (code == NODE_EXIT_OK && !cli->help)
        code = l1_unsigned_open(&v->l1.cold, cli, err, v->l1.sender);
    if (code == NODE_EXIT_OK && !cli->help)
        code = run_command(v, which);
    l1_unsigned_close(&v->l1.cold);
    l1_txmgr_close(&v->txmgr);
    l1_rpc_free(v->l1.rpc);
    if (v->l1.has_genesis)
        node_genesis_free(&v->l1.genesis);
    node_cli_free(cli);
    free(v);
    return code;
}

int node_pool_create_run(FILE *out, FILE *err, int argc, char **argv)
{
    return dispatch(POOL_CREATE, out, err, argc, argv);
}

int node_validator_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1];
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        fprintf(out, "%s\n", USAGE);
        return NODE_EXIT_OK;
    }
    for (size_t i = POOL_CREATE + 1u; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++)
        if (strcmp(word, COMMANDS[i].name) == 0)
            return dispatch(i, out, err, argc - 1, argv + 1);
    if (word[0] != '\0')
        fprintf(err, "tandem validator: unknown subcommand \"%.*s\"\n", node_cli_name_len(word),
                word);
    fprintf(err, "%.*s\n", (int)strcspn(USAGE, "\n"), USAGE);
    return NODE_EXIT_USAGE;
}
