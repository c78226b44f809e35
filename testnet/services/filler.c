#define _POSIX_C_SOURCE 200809L
#include "testnet/services/filler.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "testnet/commands/commands.h"
#include "testnet/network/process.h"
#include "testnet/network/rpc.h"
#include "testnet/services/chains.h"
#include "testnet/services/launch.h"
#include "testnet/services/services.h"

#define FILLER_PORT 6u
#define CREATION_GAS 3000000u /* more than either contract takes */
#define LOOK_NS 500000000L
#define TIMEOUT_MS 2000u
#define OFFER_TERMS                                                                                \
    "token = \"ether\"\nflat_fee = \"0.0001ether\"\nrate = \"0.05%%\"\nlimit = \"1000ether\"\n"

int testnet_filler_choose(struct testnet *t, const struct node_cli *cli, FILE *err,
                          const char *wanted, bool made)
{
    const bool on = wanted != NULL && strcmp(wanted, "on") == 0;
    if (wanted != NULL && !on && strcmp(wanted, "off") != 0)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--filler: on or off");
    const bool possible = t->has_l1 && (testnet_owns_l1(t) || testnet_is_second(t));
    if (on && !possible)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "a filler needs the network's own L1");
    if (made && wanted != NULL && on != t->has_filler)
        return node_cli_fail(
            cli, err, NODE_EXIT_CONFIG,
            "%s holds a network %s a filler\nStart anew: --fresh; or in another folder: --dir",
            t->dir, t->has_filler ? "with" : "without");
    /* The others are networks for tests of faults and of size, whose blocks it would disturb. */
    const bool ordinary =
        !t->faults && !t->no_wait && !testnet_is_large(t) && t->l1_profile == TESTNET_PROFILE_DEV;
    const bool fits =
        (t->gas_limit == 0 || t->gas_limit >= CREATION_GAS) && t->chain_id != t->l1_chain_id;
    if (!made)
        t->has_filler = wanted != NULL ? on : possible && ordinary && fits;
    return NODE_EXIT_OK;
}

uint16_t testnet_filler_port(const struct testnet *t)
{
    return (uint16_t)((testnet_is_second(t) ? t->first_base_port : t->base_port) + FILLER_PORT);
}

int testnet_filler_start(struct testnet *t, bool bound)
{
    struct testnet_words w = {.count = 0};
    if (!testnet_runs_filler(t))
        return 0;
    if (testnet_service_provide(t, TESTNET_FILLER_ACCOUNT) != 0)
        return -1;
    testnet_words_add(&w, "tandem");
    testnet_words_add(&w, "testnet");
    testnet_words_add(&w, "filler");
    testnet_words_add(&w, "--dir=%s", t->dir);
    return testnet_launch(t, TESTNET_FILLER, &w, 0, bound);
}

bool testnet_filler_is_ready(const struct testnet *t)
{
    struct node_http_client c;
    node_http_client_init(&c, "127.0.0.1", testnet_filler_port(t), TIMEOUT_MS);
    const bool ready = node_http_get(&c, "/healthz") == TD_OK && c.status == 200;
    node_http_client_free(&c);
    return ready;
}

/* ---- the service */

static void add_account(struct testnet_words *w, const struct testnet *t)
{
    char l1[TESTNET_URL_BYTES];
    testnet_l1_url(l1, t);
    testnet_words_add(w, "--l1=%s", l1);
    testnet_words_add(w, TESTNET_RESUBMIT_FLAG);
    testnet_words_add(w, "--sender=%s/l1/" TESTNET_FILLER_ACCOUNT, t->dir);
    testnet_words_add(w, "--home=%s/l1/fill", t->dir);
}

/* The second chain's accounts get their ether by deposits. */
static bool can_equip(const struct testnet *t, const struct testnet *chain)
{
    const struct td_addr account = testnet_service_account(TESTNET_FILLER_ACCOUNT);
    char url[TESTNET_URL_BYTES];
    struct node_l1_addresses contracts;
    struct node_l1_at l2;
    struct td_wei balance;
    uint64_t epochs = 0;
    testnet_l1_url(url, t);
    testnet_contracts(&contracts, chain);
    if (!testnet_rpc_view(url, &contracts.chain, abi_chain_epochs(&epochs)) || epochs == 0)
        return false;
    snprintf(url, sizeof url, "http://127.0.0.1:%" PRIu32, chain->base_port);
    const bool funded = testnet_rpc_open(&l2, url) &&
                        l1_rpc_balance(l2.rpc, &account, &l2.head, &balance) == TD_OK &&
                        !td_wei_is_zero(&balance);
    l1_rpc_free(l2.rpc);
    return funded;
}

/* Returns the exit code of `tandem chain equip`, which writes to this service's log. */
static int equip_once(struct testnet *t, const struct testnet *chain)
{
    struct testnet_words w = {.count = 0};
    int status;
    while (!can_equip(t, chain))
        (void)nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    testnet_words_add(&w, "tandem");
    testnet_words_add(&w, "chain");
    testnet_words_add(&w, "equip");
    testnet_words_add(&w, "--rpc=http://127.0.0.1:%" PRIu32, chain->base_port);
    add_account(&w, t);
    if (testnet_launch(t, TESTNET_FILLER, &w, 0, true) != 0 ||
        waitpid(t->services[TESTNET_FILLER].pid, &status, 0) < 0)
        return NODE_EXIT_IO;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status); /* as a shell does */
}

/* A node that goes away meanwhile is waited for: the command goes on where it stopped. */
static int equip(struct testnet *t, const struct testnet *chain)
{
    int code;
    while ((code = equip_once(t, chain)) == NODE_EXIT_UNAVAILABLE)
        (void)nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    return code;
}

/* Ether from each chain to L1, and to the other chain.  Returns 0, or -1 with errno. */
static int write_offers(const struct testnet *t, const char *path)
{
    struct td_file_draft draft;
    if (td_file_begin_shared(&draft, path, 0644) != 0)
        return -1;
    for (uint64_t i = 0; i < (t->two_chains ? 2u : 1u); i++) {
        fprintf(draft.stream,
                "[[offer]]\nsource = %" PRIu64 "\ndestination = \"l1\"\n" OFFER_TERMS "\n",
                t->chain_id + i);
        if (t->two_chains)
            fprintf(draft.stream,
                    "[[offer]]\nsource = %" PRIu64 "\ndestination = %" PRIu64 "\n" OFFER_TERMS "\n",
                    t->chain_id + i, t->chain_id + 1u - i);
    }
    return td_file_commit(&draft, TD_FILE_SYNCED);
}

static int serve(struct testnet *t, struct testnet *second, const struct node_cli *cli, FILE *err)
{
    char program[NODE_PATH_BYTES], offers[NODE_PATH_BYTES];
    struct testnet_words w = {.count = 0};
    if (t->two_chains && testnet_chains_load(second, t) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT, "the second chain is not made yet");
    int code = equip(t, t);
    if (code == NODE_EXIT_OK && t->two_chains)
        code = equip(t, second);
    snprintf(offers, sizeof offers, "%.4050s/l1/fill", t->dir);
    if (code == NODE_EXIT_OK)
        code = node_home_folder(cli, err, offers, NULL);
    if (code != NODE_EXIT_OK)
        return code;
    snprintf(offers, sizeof offers, "%.4050s/l1/fill/offers.toml", t->dir);
    if (access(offers, F_OK) != 0 && write_offers(t, offers) != 0)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", offers, strerror(errno));
    testnet_words_add(&w, "tandem");
    testnet_words_add(&w, "fill");
    testnet_words_add(&w, "http://127.0.0.1:%" PRIu32, t->base_port);
    if (t->two_chains)
        testnet_words_add(&w, "http://127.0.0.1:%" PRIu32, second->base_port);
    testnet_words_add(&w, "--offers=%s", offers);
    testnet_words_add(&w, "--listen=127.0.0.1:%u", (unsigned)testnet_filler_port(t));
    add_account(&w, t);
    if (testnet_own_program(program, "") == 0)
        (void)execv(program, w.argv);
    return node_cli_fail(cli, err, NODE_EXIT_IO, "cannot start the filler: %s", strerror(errno));
}

int testnet_filler(FILE *out, FILE *err, int argc, char **argv)
{
    const char *dir = NULL;
    const struct node_cli_flag flag = {.name = "--dir", .value = &dir};
    const struct node_cli_spec spec = {
        .command = "testnet filler",
        .usage = "usage: tandem testnet filler [--dir DIR]\n\nRuns `tandem chain equip` for the "
                 "network's chains, and then `tandem fill`.",
        .flags = &flag,
        .flag_count = 1};
    struct node_cli cli;
    struct testnet *chains = calloc(2, sizeof *chains);
    TD_ASSERT(chains != NULL);
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = testnet_find(chains, &cli, err, dir);
    if (code == NODE_EXIT_OK && !cli.help)
        code = testnet_runs_filler(chains)
                   ? serve(chains, chains + 1, &cli, err)
                   : node_cli_fail(&cli, err, NODE_EXIT_CONFIG,
                                   "%s holds a network without a filler", chains->dir);
    free(chains);
    return code;
}
