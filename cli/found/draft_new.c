#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "chain/genesis/reserved.h"
#include "cli/found/draft_internal.h"
#include "cli/found/sizing.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "home/l1_client.h"
#include "l1/deploy/factory.h"

#define FUNDED 10u /* of the published accounts, on a development chain */

struct founding {
    const struct node_draft *d;
    struct node_genesis g;
    struct node_genesis_report mistakes, read_back;
    struct node_genesis scratch;
    struct node_genesis_account funded[FUNDED + NODE_PREDEPLOYS_MAX];
    struct node_predeploys predeploys;
    struct l1_rpc *rpc; /* with --l1 */
    char key_path[NODE_PATH_BYTES];
};

/* ---- parameters */

/* What differs between profiles.  An epoch is how long a change of the validator set takes.  Each
 * batch costs a transaction on L1, so an idle one lasts as long; leaders end others sooner. */
static const struct profile {
    const char *name;
    bool development;
    uint64_t epoch_length;
    uint32_t batch_blocks_min, batch_blocks_max;
    uint64_t batch_ms_max;
} PROFILES[] = {
    {"production", false, 3600, 60, 3600, 3600000},
    {"single", false, 3600, 60, 3600, 3600000}, /* and node_profile_apply */
    {"fast", false, 3600, 60, 3600, 3600000},   /* likewise */
    {"testnet", false, 600, 30, 300, 300000},
    {"development", true, 64, 16, 64, 120000},
};

static bool apply_profile(struct founding *f)
{
    const struct td_clock clock = td_clock_system();
    const struct profile *p = PROFILES, *end = PROFILES + sizeof PROFILES / sizeof PROFILES[0];
    struct node_genesis *g = &f->g;
    while (f->d->profile != NULL && p < end && strcmp(p->name, f->d->profile) != 0)
        p++;
    if (p == end)
        return false;
    node_genesis_defaults(g);
    g->timestamp_ms = td_clock_wall_ms(&clock);
    g->development = p->development;
    g->epoch_length = p->epoch_length;
    g->batch_blocks_min = p->batch_blocks_min;
    g->batch_blocks_max = p->batch_blocks_max;
    g->batch_ms_max = p->batch_ms_max;
    g->accounts = f->funded;
    g->account_count = p->development ? FUNDED : 0;
    for (uint32_t i = 0; i < g->account_count; i++) {
        struct td_wei balance;
        TD_ASSERT(node_amount_parse(&balance, "10000ether") == NULL);
        f->funded[i].addr = node_genesis_published(i);
        memcpy(f->funded[i].balance.w, balance.limb, sizeof balance.limb);
    }
    g->account_count += node_predeploys_put(g->accounts + g->account_count, &f->predeploys);
    return true;
}

const char *node_draft_word(const struct node_draft *d, const char *key)
{
    const struct node_cli *cli = d->cli;
    const size_t len = strlen(key);
    for (size_t i = 0; i < cli->word_count; i++)
        if (strncmp(cli->words[i], key, len) == 0 && cli->words[i][len] == '=')
            return cli->words[i] + len + 1;
    return NULL;
}

/* `need`: why a chain that is not for development has no default for it, or NULL. */
static void apply_flag(struct founding *f, const char *flag, const char *key, const char *text,
                       const char *need)
{
    if (text != NULL && node_draft_word(f->d, key) != NULL)
        node_genesis_refuse(&f->mistakes, TD_E_MALFORMED, "%s: is set by a flag too", key);
    else if (text != NULL)
        node_genesis_set(&f->g, &f->mistakes, key, text);
    else if (need != NULL && !f->g.development && node_draft_word(f->d, key) == NULL)
        node_genesis_refuse(&f->mistakes, TD_E_MALFORMED, "%s is missing: %s", flag, need);
}

static void apply_arguments(struct founding *f)
{
    const struct node_draft *d = f->d;
    const bool l1_named = d->no_l1 || d->l1 != NULL;
    const char *why, *given = node_draft_word(d, "profile");
    const char *name = given != NULL ? given : d->profile;
    enum node_profile profile;
    if (given != NULL && d->profile != NULL && strcmp(given, d->profile) != 0 &&
        node_profile_parse(&profile, d->profile))
        node_genesis_refuse(&f->mistakes, TD_E_MALFORMED, "profile: differs from --profile");
    if (name != NULL && node_profile_parse(&profile, name))
        node_profile_apply(&f->g, profile);
    apply_flag(f, "--name", "name", d->name, "the chain's name");
    apply_flag(f, "--chain-id", "chainId", d->chain_id, "an EIP-155 id that no other chain has");
    apply_flag(f, "--fee-vault", "feeVault", d->fee_vault, "the address that receives tips");
    apply_flag(f, "--l1 URL", "l1.chainId", d->l1_chain_id,
               l1_named ? NULL : "an endpoint of L1; or give --l1-chain-id N, or --no-l1");
    apply_flag(f, "--capacity", "provingCapacity", d->capacity, NULL);
    apply_flag(f, "--proven-within", "provenWithinMs", d->proven_within, NULL);
    apply_flag(f, "--factory", "l1.factory", d->factory, NULL);
    for (size_t i = 0; i < d->cli->word_count; i++) {
        char key[64];
        const char *word = d->cli->words[i], *equals = strchr(word, '=');
        snprintf(key, sizeof key, "%.*s", (int)strcspn(word, "="), word);
        if (equals == NULL)
            node_genesis_refuse(&f->mistakes, TD_E_MALFORMED,
                                "\"%.60s\" is not KEY=VALUE, such as epochLength=600", word);
        else if (node_draft_word(d, key) != equals + 1 && node_draft_word(d, key) != NULL)
            node_genesis_refuse(&f->mistakes, TD_E_MALFORMED, "%s: is given twice", key);
        else if (strcmp(key, "l1.contract") == 0 || strcmp(key, "l1.deployer") == 0)
            node_genesis_refuse(&f->mistakes, TD_E_MALFORMED,
                                "%s: follows from --sender or --deployer", key);
        else
            node_genesis_set(&f->g, &f->mistakes, key, equals + 1);
    }
    if (d->deployer != NULL && (why = node_address_parse(&f->g.deployer, d->deployer)) != NULL)
        node_genesis_refuse(&f->mistakes, TD_E_MALFORMED, "--deployer: \"%.60s\" %s", d->deployer,
                            why);
    if (!td_addr_is_zero(&f->g.factory)) {
        f->g.account_count = 0; /* the factory computes the first state */
        node_l1_factory_review(&f->g, &f->mistakes);
    }
    if (!td_addr_is_zero(&f->g.factory) && d->no_l1)
        node_genesis_refuse(&f->mistakes, TD_E_MALFORMED, "--no-l1 excludes --factory");
    if ((d->sender != NULL) + (d->deployer != NULL) + d->no_l1 > 1 || (d->no_l1 && d->l1 != NULL))
        node_genesis_refuse(&f->mistakes, TD_E_MALFORMED,
                            "--no-l1 excludes --l1, and only one of --no-l1, --sender and "
                            "--deployer may be given");
}

/* Bounds between keys, before a key is made: what reading the file back would refuse. */
static void try_reading(struct founding *f)
{
    char *text = NULL;
    size_t len = 0;
    FILE *stream = open_memstream(&text, &len);
    f->g.contract.b[0] = f->d->no_l1 ? 0 : 1; /* stands for the one that is not known yet */
    TD_ASSERT(stream != NULL && node_genesis_write(&f->g, stream) == 0 && fclose(stream) == 0);
    (void)node_genesis_read_text(&f->scratch, &f->read_back, td_bytes_of(text, len),
                                 NODE_GENESIS_DRAFT | NODE_GENESIS_NO_STATE);
    for (uint32_t level = NODE_FINDING_INVALID; level <= NODE_FINDING_UNDEPLOYABLE; level++)
        for (uint32_t i = 0; i < node_genesis_kept(&f->read_back, level); i++)
            node_genesis_refuse(&f->mistakes, TD_E_RANGE, "%s", f->read_back.text[level][i]);
    node_genesis_free(&f->scratch);
    free(text);
}

/* ---- L1 */

static int ask_chain_id(struct founding *f)
{
    const struct node_draft *d = f->d;
    uint64_t id;
    const int code = node_l1_connect(d->cli, d->err, d->l1, &f->rpc);
    if (code != NODE_EXIT_OK)
        return code;
    if (l1_rpc_chain_id(f->rpc, &id) != TD_OK)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_UNAVAILABLE,
                             "L1 does not answer: %s\n--l1-chain-id N works without it",
                             l1_rpc_why(f->rpc));
    if ((d->l1_chain_id != NULL || node_draft_word(d, "l1.chainId") != NULL) &&
        id != f->g.l1_chain_id)
        node_genesis_refuse(&f->mistakes, TD_E_RANGE, "l1.chainId: --l1 serves chain %" PRIu64, id);
    f->g.l1_chain_id = id;
    return NODE_EXIT_OK;
}

/* The contracts' addresses follow from its nonces. */
static int check_unused(struct founding *f)
{
    const struct node_draft *d = f->d;
    char text[TD_ADDR_TEXT_BYTES];
    struct l1_head head;
    uint64_t nonce = 0;
    if (l1_rpc_head(f->rpc, L1_LATEST, &head) != TD_OK ||
        l1_rpc_nonce(f->rpc, &f->g.deployer, &head, &nonce) != TD_OK)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             l1_rpc_why(f->rpc));
    td_addr_print(text, &f->g.deployer);
    return nonce == 0 ? NODE_EXIT_OK
                      : node_cli_fail(d->cli, d->err, NODE_EXIT_CONFIG,
                                      "the deployer %s has sent %" PRIu64 " transactions on L1\n"
                                      "The contracts' addresses need an account that has sent none",
                                      text, nonce);
}

/* A script goes on naming the factory that an upgrade has replaced. */
static int follow_factory(struct founding *f)
{
    const struct node_draft *d = f->d;
    const struct td_addr named = f->g.factory;
    char text[TD_ADDR_TEXT_BYTES];
    if (node_l1_factory_follow(f->rpc, &f->g.factory) != TD_OK)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             l1_rpc_why(f->rpc));
    td_addr_print(text, &f->g.factory);
    if (!td_addr_eq(&named, &f->g.factory))
        node_cli_warn(d->cli, d->err, "an upgrade has replaced that factory, so the file names %s",
                      text);
    return NODE_EXIT_OK;
}

/* Registrations are for one chain id, so a mistake found later would cost every validator's. */
static int check_factory(struct founding *f)
{
    const struct node_draft *d = f->d;
    char text[NODE_L1_PLAN_TEXT_BYTES];
    const enum td_error err = node_l1_factory_ask_draft(f->rpc, &f->g, text);
    if (err == TD_E_IO)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             l1_rpc_why(f->rpc));
    return err == TD_OK ? NODE_EXIT_OK
                        : node_cli_fail(d->cli, d->err, NODE_EXIT_CONFIG, "%s", text);
}

static int make_deployer(struct founding *f)
{
    const struct node_draft *d = f->d;
    struct node_password password;
    if (d->cli->sender_password == NULL && isatty(STDIN_FILENO) != 1)
        return node_cli_fail(
            d->cli, d->err, NODE_EXIT_NO_INPUT,
            "no password for the deployer's new key %s, and no terminal to ask at\n"
            "Name a file (mode 0600) with one: --sender-password-file F",
            f->key_path);
    if (d->cli->sender_password == NULL)
        fprintf(d->err, "Choose a password for the deployer's new key, %s.\n", f->key_path);
    int code = node_home_password(d->cli, d->err, d->cli->sender_password, true, &password);
    const struct node_key_request key = {
        .path = f->key_path, .password = &password, .light = d->light};
    if (code == NODE_EXIT_OK)
        code = node_home_key_create(d->cli, d->err, &key, &f->g.deployer, NULL);
    node_password_wipe(&password);
    if (code == NODE_EXIT_OK && !d->cli->json)
        fprintf(d->out, "made       %s\n", f->key_path);
    return code;
}

static int choose_deployer(struct founding *f)
{
    const struct node_draft *d = f->d;
    const char *slash = strrchr(d->path, '/');
    struct td_secp_key secret;
    int code = NODE_EXIT_OK;
    snprintf(f->key_path, sizeof f->key_path, "%.*sdeployer.json",
             slash == NULL ? 0 : (int)(slash + 1 - d->path), d->path);
    if (d->deployer == NULL && d->sender == NULL && access(f->key_path, F_OK) != 0) {
        code = make_deployer(f);
    } else if (d->deployer == NULL) { /* opened now, so that it is known to open later */
        code = node_l1_secret(d->cli, d->err, d->sender != NULL ? d->sender : f->key_path, &secret);
        if (code == NODE_EXIT_OK)
            f->g.deployer = node_key_account(&secret);
        td_secp_key_reset(&secret);
    }
    if (code == NODE_EXIT_OK && f->rpc != NULL && !td_addr_is_zero(&f->g.factory))
        code = follow_factory(f);
    f->g.contract = node_l1_chain_address(&f->g);
    if (code == NODE_EXIT_OK && f->rpc != NULL)
        code = td_addr_is_zero(&f->g.factory) ? check_unused(f) : check_factory(f);
    return code;
}

/* ---- the command */

/* NULL, or what is wrong with --data.  The mode is no part of a genesis: the deployment sets it. */
static const char *check_data(const struct founding *f)
{
    if (f->d->data == NULL || strcmp(f->d->data, "rollup") == 0)
        return NULL;
    if (strcmp(f->d->data, "volition") != 0)
        return "rollup or volition; tandem l1 deploy --data validium makes a validium";
    if (f->d->no_l1)
        return "volition needs an L1, where its committee is appointed";
    return NULL;
}

static int found(struct founding *f)
{
    const struct node_draft *d = f->d;
    if (access(d->path, F_OK) == 0)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_CANT_CREATE,
                             "%s exists and stays as it is\nName another file: "
                             "--genesis FILE",
                             d->path);
    if (!apply_profile(f))
        return node_cli_fail(d->cli, d->err, NODE_EXIT_USAGE,
                             "--profile is single, fast, production, testnet or development, "
                             "not \"%.40s\"",
                             d->profile);
    if (d->cli->sender_password != NULL && (d->no_l1 || d->deployer != NULL))
        return node_cli_fail(d->cli, d->err, NODE_EXIT_USAGE,
                             "--sender-password-file: there is no key with --no-l1 or --deployer");
    apply_arguments(f);
    const char *wrong = check_data(f);
    if (wrong != NULL)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_USAGE, "--data: %s", wrong);
    int code = d->l1 == NULL || d->no_l1 ? NODE_EXIT_OK : ask_chain_id(f);
    const struct node_sizing sizing = node_draft_size(d, &f->g, &f->mistakes);
    try_reading(f);
    if (node_genesis_report_print(&f->mistakes, d->err, "tandem genesis new",
                                  NODE_FINDING_UNDEPLOYABLE) > 0)
        return NODE_EXIT_CONFIG;
    if (code == NODE_EXIT_OK && !d->no_l1)
        code = choose_deployer(f);
    if (code == NODE_EXIT_OK)
        code = node_draft_save(d, &f->g);
    if (code == NODE_EXIT_OK)
        node_draft_explain(d, &f->g, &sizing);
    if (code == NODE_EXIT_OK && !d->cli->json)
        fprintf(
            d->out,
            "Next: send %s to the validators, who run tandem init --validator --genesis FILE\n%s",
            d->path,
            d->no_l1 ? ""
            : !td_addr_is_zero(&f->g.factory)
                ? "Fund the deployer on L1 with the stakes and gas for tandem chain create.\n"
                : "Fund the deployer on L1 with the stakes and gas. It must send nothing "
                  "before tandem l1 deploy.\n");
    if (code == NODE_EXIT_OK && !d->cli->json && d->data != NULL &&
        strcmp(d->data, "volition") == 0)
        fprintf(d->out, "For volition, appoint the committee with\n  %s\n",
                td_addr_is_zero(&f->g.factory) ? "tandem l1 deploy --data volition --committee LIST"
                                               : "tandem gov schedule set-volition-committee LIST");
    return code;
}

int node_draft_new(const struct node_draft *d)
{
    struct founding *f = calloc(1, sizeof *f);
    TD_ASSERT(f != NULL);
    f->d = d;
    const int code = found(f);
    l1_rpc_free(f->rpc);
    free(f);
    return code;
}
