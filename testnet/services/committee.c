#include "testnet/services/committee.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "l1/calls/committee.h"
#include "testnet/network/process.h"
#include "testnet/services/services.h"

#define NICE 5 /* as the other services */
#define GENESIS_BYTES_MAX ((size_t)1 << 30)

_Static_assert(TESTNET_MEMBERS == NODE_L1_DEV_COMMITTEE, "a service for each published key");

uint16_t testnet_member_port(const struct testnet *t, uint32_t member)
{
    return (uint16_t)(t->base_port + 2u + member);
}

int testnet_committee_choose(struct testnet *t, const struct node_cli *cli, FILE *err,
                             const char *mode, bool made)
{
    if (mode == NULL)
        return NODE_EXIT_OK;
    const bool validium = strcmp(mode, "validium") == 0, volition = strcmp(mode, "volition") == 0;
    if (!validium && !volition && strcmp(mode, "rollup") != 0)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--data: rollup, validium or volition");
    if (made && (validium != t->validium || volition != t->volition))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s holds a %s, and a chain's mode is fixed\nStart anew: --fresh",
                             t->dir,
                             t->validium   ? "validium"
                             : t->volition ? "rollup with volition"
                                           : "rollup");
    if ((validium || volition) && !t->has_l1)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--data %s needs an L1", mode);
    if (volition && !td_protocol_has_off_chain(t->protocol))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--data volition needs --protocol 3 or later");
    t->validium = validium;
    t->volition = volition;
    return NODE_EXIT_OK;
}

void testnet_committee_print(FILE *f, const struct testnet *t)
{
    if (!testnet_has_committee(t))
        return;
    (void)fputs("\n[da]\nfallback_after = \"10s\"\nmembers = [", f);
    for (uint32_t i = 0; i < TESTNET_MEMBERS; i++)
        (void)fprintf(f, "%s\"http://127.0.0.1:%u\"", i > 0 ? ", " : "", testnet_member_port(t, i));
    (void)fputs("]\n", f);
}

static int write_config(const struct testnet *t, const char *path, uint32_t member)
{
    char l1[TESTNET_URL_BYTES];
    struct td_file_draft draft;
    if (td_file_begin(&draft, path, 0644) != 0)
        return -1;
    testnet_l1_url(l1, t);
    (void)fprintf(draft.stream, "[l1]\nendpoints = [\"%s\"]\n", l1);
    (void)fputs("\n[da]\nmembers = [", draft.stream);
    for (uint32_t i = 1; i < TESTNET_MEMBERS; i++)
        (void)fprintf(draft.stream, "%s\"http://127.0.0.1:%u\"", i > 1 ? ", " : "",
                      testnet_member_port(t, (member + i) % TESTNET_MEMBERS));
    (void)fprintf(draft.stream, "]\nlisten = \"127.0.0.1:%u\"\n", testnet_member_port(t, member));
    return td_file_commit(&draft, TD_FILE_UNSYNCED);
}

static int make_home(const struct testnet *t, const char *home, uint32_t member)
{
    char path[NODE_PATH_BYTES], hex[2u * 32u + 1u];
    uint8_t secret[32];
    size_t len;
    node_l1_dev_committee_key(secret, member);
    const enum td_error encoded =
        td_hex_encode(hex, sizeof hex, TD_HEX_BARE, secret, sizeof secret);
    TD_ASSERT(encoded == TD_OK);
    testnet_path(path, t, 0, "genesis.json");
    uint8_t *bytes = td_file_read(path, GENESIS_BYTES_MAX, &len);
    const struct td_bytes genesis = td_bytes_of(bytes, len), key = td_bytes_of_text(hex);
    (void)snprintf(path, sizeof path, "%.4070s/genesis.json", home);
    bool good = bytes != NULL && td_folder_make(home, NULL) == 0 &&
                td_file_replace(path, 0644, &genesis, 1) == 0;
    free(bytes);
    (void)snprintf(path, sizeof path, "%.4070s/key", home);
    good = good && td_file_replace(path, 0600, &key, 1) == 0;
    (void)snprintf(path, sizeof path, "%.4070s/tandem.toml", home);
    return good ? write_config(t, path, member) : -1;
}

int testnet_member_start(struct testnet *t, uint32_t member, bool bound)
{
    char program[NODE_PATH_BYTES], home[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    char key[NODE_PATH_BYTES];
    char *argv[] = {"tandem", "da", "serve", "--home", home, "--key", key, NULL};
    const struct testnet_program p = {
        .path = program, .argv = argv, .log = log, .bound = bound, .nice = NICE};
    (void)snprintf(home, sizeof home, "%.4050s/l1/da%u", t->dir, (unsigned)member);
    (void)snprintf(key, sizeof key, "%.4070s/key", home);
    testnet_service_log(log, t, TESTNET_MEMBER + member);
    return testnet_own_program(program, "") == 0 && make_home(t, home, member) == 0
               ? testnet_run_program(&t->services[TESTNET_MEMBER + member], &p)
               : -1;
}

int testnet_committee_start(struct testnet *t, bool bound)
{
    for (uint32_t i = 0; testnet_has_committee(t) && i < TESTNET_MEMBERS; i++)
        if (testnet_member_start(t, i, bound) != 0)
            return -1;
    return 0;
}
