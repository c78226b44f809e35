#define _POSIX_C_SOURCE 200809L
#include "testnet/network/genesis.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/core/versions.h"
#include "base/host/clock.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "base/host/text.h"
#include "cli/found/draft.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "testnet/l1/mock.h"
#include "testnet/network/accounts.h"
#include "testnet/network/predeploys.h"
#include "testnet/services/chains.h"
#include "testnet/services/filler.h"
#include "testnet/services/launch.h"

#define AS_DRAFT (NODE_GENESIS_DRAFT | NODE_GENESIS_NO_STATE)
/* Envelope keys count from the epoch after their registration. */
#define PAYER_EPOCH_BLOCKS 120u
#define SERVICE_ACCOUNTS 3u /* payer, relayer and filler */

/* The caller frees the result's bytes. */
static struct td_bytes text_of(const struct node_genesis *g)
{
    char *text = NULL;
    size_t len = 0;
    FILE *f = open_memstream(&text, &len);
    TD_ASSERT(f != NULL);
    const int failed = node_genesis_write(g, f);
    const bool closed = fclose(f) == 0;
    TD_ASSERT(closed && failed == 0); /* memory only */
    return td_bytes_of(text, len);
}

/* ---- the user's files */

/* The caller frees out->ptr. */
static int read_file(struct testnet_inputs *in, const struct node_cli *cli, FILE *err,
                     const char *path, struct td_bytes *out)
{
    struct td_keccak k;
    out->ptr = td_file_read(path, NODE_GENESIS_BYTES_MAX, &out->len);
    if (out->ptr == NULL)
        return node_cli_fail(cli, err, errno == ENOENT ? NODE_EXIT_NO_INPUT : NODE_EXIT_IO,
                             "%s: %s", path, strerror(errno));
    td_keccak_init(&k);
    td_keccak_update(&k, in->hash.b, sizeof in->hash.b);
    td_keccak_update(&k, out->ptr, out->len);
    td_keccak_final(&k, &in->hash);
    return NODE_EXIT_OK;
}

/* Replaces in->base.  Findings that are no errors may be about what a local network leaves out. */
static int parse(struct testnet_inputs *in, FILE *err, const char *path, struct td_bytes text)
{
    node_genesis_free(&in->base->genesis);
    return node_genesis_read_text(&in->base->genesis, &in->base->report, text, AS_DRAFT) == TD_OK
               ? NODE_EXIT_OK
               : node_checked_print(in->base, err, path, NODE_FINDING_INVALID);
}

static int read_base(struct testnet_inputs *in, const struct node_cli *cli, FILE *err)
{
    struct td_bytes text;
    int code = read_file(in, cli, err, in->genesis_path, &text);
    if (code == NODE_EXIT_OK)
        code = parse(in, err, in->genesis_path, text);
    free((void *)text.ptr);
    if (code == NODE_EXIT_OK && in->base->genesis.version == TD_PROTOCOL_FIRST)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s is of protocol version 1, with which no new chain starts\nMake "
                             "another with `tandem genesis new`",
                             in->genesis_path);
    return code;
}

/* Written and read again, the accounts are sorted, and one that is listed twice is found. */
static int add_alloc(struct testnet_inputs *in, const struct node_cli *cli, FILE *err,
                     struct td_bytes csv)
{
    const struct node_draft draft = {.cli = cli, .err = err, .csv = in->alloc_path};
    struct node_checked *c = in->base;
    const char *why = csv.len == 0 ? NULL : td_text_begin(&csv);
    if (why != NULL)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s: %s", in->alloc_path, why);
    memset(&c->report, 0, sizeof c->report);
    int code = node_draft_merge_accounts(&draft, c, csv);
    if (code != NODE_EXIT_OK)
        return code;
    const struct td_bytes text = text_of(&c->genesis);
    free(c->genesis.accounts);
    code = node_checked_print(c, err, "tandem testnet up", NODE_FINDING_INVALID);
    if (code == NODE_EXIT_OK)
        code = parse(in, err, in->alloc_path, text);
    free((void *)text.ptr);
    return code;
}

int testnet_inputs_read(struct testnet_inputs *in, const struct node_cli *cli, FILE *err)
{
    struct td_bytes csv;
    if (in->genesis_path == NULL && in->alloc_path == NULL)
        return NODE_EXIT_OK;
    in->base = calloc(1, sizeof *in->base);
    TD_ASSERT(in->base != NULL);
    node_genesis_defaults(&in->base->genesis);
    int code = in->genesis_path != NULL ? read_base(in, cli, err) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK || in->alloc_path == NULL)
        return code;
    code = read_file(in, cli, err, in->alloc_path, &csv);
    if (code == NODE_EXIT_OK)
        code = add_alloc(in, cli, err, csv);
    free((void *)csv.ptr);
    return code;
}

void testnet_inputs_free(struct testnet_inputs *in)
{
    node_checked_free(in->base);
    in->base = NULL;
}

const struct node_genesis *testnet_inputs_file(const struct testnet_inputs *in)
{
    return in != NULL && in->genesis_path != NULL ? &in->base->genesis : NULL;
}

/* ---- parameters */

bool testnet_has_payer(const struct testnet *t)
{
    return td_protocol_has_envelopes(t->protocol) && t->validators > 1 &&
           !testnet_is_second(t); /* whose genesis has no ether */
}

/* Batches as L1 and one prover take them: the leader ends the first one as soon as it may
 * (node/shell/building.c), so that something is proven soon; later ones take five minutes, which is
 * what proving them takes. */
static void set_defaults(struct node_genesis *g, const struct testnet *t)
{
    node_genesis_defaults(g);
    snprintf(g->name, sizeof g->name, "testnet");
    /* A round that times out costs a large network more than a block, so its timers are lax. */
    g->delta_ms *= testnet_is_large(t) ? 2u * testnet_slowdown(t) : 1u;
    if (testnet_keyed(t) > g->validators_max)
        g->validators_max = TD_VALIDATORS_MAX;
    if (t->has_l1) {
        g->epoch_length = 600;
        g->batch_blocks_min = 30;
        g->batch_blocks_max = t->batch_blocks != 0 ? t->batch_blocks : 300;
        g->batch_ms_max = 300000;
    }
    if (testnet_has_payer(t) && t->interval_ms > 0)
        g->epoch_length = PAYER_EPOCH_BLOCKS;
}

/* The base fee's other targets keep their proportion to it. */
static void set_gas_limit(struct node_genesis *g, uint64_t gas)
{
    g->native_target = (uint64_t)((long double)g->native_target * gas / g->params.gas_limit);
    g->data_target = (uint64_t)((long double)g->data_target * gas / g->params.gas_limit);
    g->params.gas_limit = gas;
}

static void set_parameters(struct node_genesis *g, const struct testnet *t)
{
    const struct node_genesis *file = testnet_inputs_file(t->inputs);
    const struct td_clock clock = td_clock_system();
    if (file != NULL)
        *g = *file;
    else
        set_defaults(g, t);
    g->development = true;
    g->proven_within_ms = 0; /* whatever a file says, each batch is proven at once */
    g->contract = g->deployer = g->factory = (struct td_addr){{0}};
    g->timestamp_ms = td_clock_wall_ms(&clock);
    g->block_interval_ms = t->interval_ms;
    g->ordering = t->ordering;
    if (g->profile != t->profile)
        node_profile_apply(g, t->profile);
    if (t->chain_id != 0)
        g->chain_id = t->chain_id;
    if (t->gas_limit != 0)
        set_gas_limit(g, t->gas_limit);
    if (t->epoch_length != 0)
        g->epoch_length = t->epoch_length;
    /* A version is activated between two batches, and nobody wants to wait 30 blocks for that.
     * Leaders then also end a batch for a transaction.  [P-17.3] */
    if (t->mock || (file == NULL && testnet_raises(t) && !t->no_wait))
        g->batch_blocks_min = 1;
    if (t->mock && t->profile == NODE_PROFILE_SINGLE) /* an idle sequencer waits so long */
        g->delta_ms = TESTNET_MOCK_BLOCK_MS;
}

/* ---- accounts */

/* The user's files go first. */
static void add_account(struct node_genesis *g, const struct testnet *t,
                        const struct node_genesis_account *account)
{
    if (t->inputs == NULL || t->inputs->base == NULL ||
        node_genesis_account(&t->inputs->base->genesis, &account->addr) == NULL)
        g->accounts[g->account_count++] = *account;
}

static void add_funded(struct node_genesis *g, const struct testnet *t, struct td_addr addr)
{
    struct node_genesis_account account = {.addr = addr};
    struct td_wei balance = td_wei_of_u64(UINT64_C(10000000000000000000));
    const enum td_error multiplied = td_wei_mul_u64(&balance, &balance, 1000, 0);
    TD_ASSERT(multiplied == TD_OK); /* 10,000 ETH */
    memcpy(account.balance.w, balance.limb, sizeof account.balance.w);
    add_account(g, t, &account);
}

/* The caller frees g->accounts, which has room for the payer, and borrows from the predeploys. */
static void set_accounts(struct node_genesis *g, const struct testnet *t,
                         const struct testnet_predeploys *predeploys)
{
    const struct node_checked *base = t->inputs != NULL ? t->inputs->base : NULL;
    const uint32_t funded = t->accounts != 0 ? t->accounts : TESTNET_DEV_ACCOUNTS;
    struct td_secp *secp = td_secp_new();
    g->account_count = base != NULL ? base->genesis.account_count : 0;
    g->accounts = calloc((size_t)g->account_count + funded + predeploys->count + SERVICE_ACCOUNTS,
                         sizeof *g->accounts);
    TD_ASSERT(secp != NULL && g->accounts != NULL);
    for (uint32_t i = 0; i < g->account_count; i++)
        g->accounts[i] = base->genesis.accounts[i];
    for (uint32_t i = 0; i < funded; i++) {
        struct td_secp_key key;
        struct td_addr addr;
        testnet_dev_key(secp, &key, &addr, i);
        add_funded(g, t, addr);
    }
    for (uint32_t i = 0; i < predeploys->count; i++)
        add_account(g, t, &predeploys->accounts[i]);
    if (t->two_chains)
        add_funded(g, t, testnet_service_account(TESTNET_RELAYER_ACCOUNT));
    if (t->has_filler)
        add_funded(g, t, testnet_service_account(TESTNET_FILLER_ACCOUNT));
    td_secp_free(secp);
}

/* The account of n0's path /encrypted, as rich as the development accounts. */
static int make_payer(const struct testnet *t, const struct node_cli *cli, FILE *err,
                      struct node_genesis *g)
{
    char path[NODE_PATH_BYTES];
    uint8_t secret[32];
    struct td_addr payer;
    struct node_keystore_error why;
    testnet_path(path, t, 0, TESTNET_PAYER_FILE);
    if (node_home_hex_key_new(path, secret, &why) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
    const bool is_key = node_key_address(&payer, NULL, secret);
    TD_ASSERT(is_key);
    add_funded(g, t, payer);
    td_secret_wipe(secret, sizeof secret);
    return NODE_EXIT_OK;
}

/* ---- the file */

static int write_copies(const struct testnet *t, const struct node_cli *cli, FILE *err,
                        const struct node_genesis *g)
{
    char path[NODE_PATH_BYTES];
    const struct td_bytes text = text_of(g);
    int code = NODE_EXIT_OK;
    for (uint32_t i = 0; i < testnet_count(t) && code == NODE_EXIT_OK; i++) {
        testnet_path(path, t, i, "genesis.json");
        if (node_home_write(path, (const char *)text.ptr, text.len, 0644) != TD_OK)
            code = node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
    }
    free((void *)text.ptr);
    return code;
}

/* What the user has chosen may not fit this network, such as a validatorsMax below -n. */
static int review(const struct testnet *t, FILE *err)
{
    char path[NODE_PATH_BYTES];
    testnet_path(path, t, 0, "genesis.json");
    struct node_checked *c = node_checked_read(path, NODE_GENESIS_NO_STATE);
    const int code = node_checked_print(c, err, "tandem testnet up", NODE_FINDING_UNDEPLOYABLE);
    node_checked_free(c);
    return code;
}

int testnet_write_genesis(const struct testnet *t, const struct node_cli *cli, FILE *err,
                          const struct node_genesis_validator *validators,
                          const struct td_addr *contract)
{
    struct testnet_predeploys *predeploys = malloc(sizeof *predeploys);
    struct node_genesis *g = calloc(1, sizeof *g); /* it borrows, and is no genesis to free */
    TD_ASSERT(predeploys != NULL && g != NULL);
    int code = testnet_predeploys_read(predeploys, cli, err);
    if (code == NODE_EXIT_OK) {
        set_parameters(g, t);
        set_accounts(g, t, predeploys);
        g->validator_count = t->validators;
        memcpy(g->validators, validators, t->validators * sizeof *validators);
        if (t->has_l1) {
            g->l1_chain_id = t->l1_chain_id;
            g->contract = *contract;
        }
        testnet_chains_genesis(g, t);
    }
    if (code == NODE_EXIT_OK && testnet_has_payer(t))
        code = make_payer(t, cli, err, g);
    if (code == NODE_EXIT_OK)
        code = write_copies(t, cli, err, g);
    if (code == NODE_EXIT_OK && !testnet_is_second(t) &&
        (t->chain_id != 0 || !td_hash_is_zero(&t->inputs_hash)))
        code = review(t, err);
    free(g->accounts);
    free(g);
    free(predeploys);
    return code;
}
