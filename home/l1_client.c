#define _POSIX_C_SOURCE 200809L
#include "home/l1_client.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "common/exit_codes.h"
#include "common/keys/token.h"
#include "home/home.h"
#include "home/waiting.h"

#define TIMEOUT_MS 10000u

enum td_error node_l1_rpc_new(struct l1_rpc **out, const struct node_config *config,
                              const char *url, char why[160])
{
    const char *urls[L1_ENDPOINTS_MAX] = {url};
    struct l1_rpc_config l1 = {.urls = urls, .count = 1, .quorum = 1, .timeout_ms = TIMEOUT_MS};
    *out = NULL;
    if (url == NULL) {
        l1.count = node_config_count(config, NODE_OPT_L1_ENDPOINTS);
        l1.quorum = (uint32_t)node_config_number(config, NODE_OPT_L1_QUORUM);
        for (uint32_t i = 0; i < l1.count && i < L1_ENDPOINTS_MAX; i++)
            urls[i] = node_config_item(config, NODE_OPT_L1_ENDPOINTS, i)->text;
    }
    /* The first host would get the others, with their keys, as a part of its path. */
    if (url != NULL && (strstr(url, ",http://") != NULL || strstr(url, ",https://") != NULL)) {
        snprintf(why, 160, "this flag takes one URL, and l1.endpoints several");
        return TD_E_RANGE;
    }
    for (uint32_t i = 0; i < l1.count && i < L1_ENDPOINTS_MAX; i++)
        for (uint32_t k = 0; k < i; k++)
            if (strcmp(urls[i], urls[k]) == 0) {
                snprintf(why, 160, "endpoints %u and %u are the same, and would vote twice", k + 1u,
                         i + 1u);
                return TD_E_RANGE;
            }
    return l1.count == 0 ? TD_E_NOTFOUND : l1_rpc_new(out, &l1, why);
}

static void warn_behind(void *err, const char *why)
{
    l1_print_line(err, "warning: L1: ", why);
}

static void enable_freshness(struct l1_freshness *f, const struct node_cli *cli, FILE *err)
{
    const int64_t age_ns = node_config_number(&cli->config, NODE_OPT_L1_MAX_HEAD_AGE);
    *f = (struct l1_freshness){.enabled = true,
                               .max_age_s = ((uint64_t)age_ns + 999999999u) / 1000000000u,
                               .warn = warn_behind,
                               .ctx = err};
    node_cli_home_path(f->folder, cli, "l1");
}

int node_l1_connect(const struct node_cli *cli, FILE *err, const char *url, struct l1_rpc **out)
{
    char why[160];
    const enum td_error e = node_l1_rpc_new(out, &cli->config, url, why);
    if (e == TD_E_NOTFOUND)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "no node of L1 is named: [l1] endpoints = [\"https://…\"]");
    if (e == TD_OK && cli->loaded)
        enable_freshness(l1_rpc_freshness(*out), cli, err);
    if (e == TD_OK)
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "[l1] %s",
                         why[0] == '\0' ? "out of memory" : why);
}

int node_l1_fail_behind(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc)
{
    return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                         "L1: %s\nRun this again once they are synced; if they are, see "
                         "docs/operate/l1-endpoints.md",
                         l1_rpc_behind(rpc));
}

bool node_l1_await_fresh(FILE *err, struct l1_rpc *rpc)
{
    const uint64_t until_s = l1_now_s() + L1_PATIENCE_S;
    struct l1_head head;
    l1_rpc_freshness(rpc)->required = true;
    for (bool first = true;
         l1_rpc_head(rpc, L1_LATEST, &head) != TD_OK && l1_rpc_behind(rpc) != NULL; first = false) {
        if (l1_now_s() >= until_s)
            return false;
        if (first)
            l1_print_line(err, "waiting for L1: ", l1_rpc_behind(rpc));
        sleep(1);
    }
    return true;
}

struct td_addr node_l1_beneficiary(const struct node_cli *cli)
{
    const char *named = node_config_text(&cli->config, NODE_OPT_L1_BENEFICIARY);
    char path[NODE_PATH_BYTES];
    struct node_key_file key = {.readable = false};
    if (named[0] != '\0') {
        key.readable = td_addr_parse(&key.addr, named, strlen(named)) == TD_OK;
    } else if (node_config_text(&cli->config, NODE_OPT_L1_KEYSTORE)[0] != '\0') {
        node_cli_path(path, cli, NODE_OPT_L1_KEYSTORE, "");
        node_home_key_look(&key, path);
    }
    return key.readable ? key.addr : (struct td_addr){{0}};
}

enum l1_tag node_l1_final(const struct node_config *config)
{
    static const enum l1_tag TAGS[] = {L1_FINALIZED, L1_SAFE, L1_LATEST};
    return TAGS[node_config_number(config, NODE_OPT_L1_CONFIRMATIONS)];
}

static int open_by_asking(const struct node_cli *cli, FILE *err, const char *file,
                          struct td_secp_key *secret)
{
    struct node_cli asking = *cli; /* a view of it without a password file */
    asking.config.values[NODE_OPT_SIGNER_PASSWORD_FILE].items =
        &(struct node_option_item){.text = (char[]){""}};
    return node_home_key_open(&asking, err, file, NULL, secret);
}

/* The password that the home configures is for its own keys, and may not be this keystore's. */
static int open_named_key(const struct node_cli *cli, FILE *err, const char *file,
                          const char *password, struct td_secp_key *secret)
{
    struct node_key_file key = {.readable = false};
    struct stat st;
    char ignored[1];
    const bool configured =
        password != NULL ||
        node_config_text(&cli->config, NODE_OPT_SIGNER_PASSWORD_FILE)[0] != '\0';
    if (cli->sender_password != NULL)
        return node_home_key_open(cli, err, file, cli->sender_password, secret);
    if (node_token_is_uri(file)) { /* each guess would use up one of the token's attempts */
        char own[NODE_PATH_BYTES];
        node_cli_path(own, cli, NODE_OPT_L1_KEYSTORE, "");
        if (strcmp(file, own) == 0)
            return node_home_key_open(cli, err, file, password, secret);
        return isatty(STDIN_FILENO) == 1
                   ? open_by_asking(cli, err, file, secret)
                   : node_cli_fail(cli, err, NODE_EXIT_NO_INPUT,
                                   "no PIN for the token\nName its file: --sender-password-file F");
    }
    if (stat(file, &st) == 0 && S_ISREG(st.st_mode)) /* a pipe can be read only once */
        node_home_key_look(&key, file);
    const bool keystore = key.readable || key.unnamed;
    FILE *quiet = keystore && configured && isatty(STDIN_FILENO) == 1
                      ? fmemopen(ignored, sizeof ignored, "w")
                      : NULL;
    const int code = node_home_key_open(cli, quiet != NULL ? quiet : err, file, password, secret);
    if (quiet != NULL)
        fclose(quiet);
    else if (code != NODE_EXIT_OK && keystore)
        fputs("The password of a --sender keystore: --sender-password-file F\n", err);
    return code == NODE_EXIT_OK || quiet == NULL ? code : open_by_asking(cli, err, file, secret);
}

int node_l1_secret(const struct node_cli *cli, FILE *err, const char *file,
                   struct td_secp_key *secret)
{
    char keystore[NODE_PATH_BYTES], password[NODE_PATH_BYTES];
    td_secp_key_reset(secret);
    if (file == NULL && node_config_text(&cli->config, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "no account to pay for L1 is named\nSet l1.keystore to the keystore "
                             "of a funded account");
    const bool own = node_config_text(&cli->config, NODE_OPT_L1_PASSWORD_FILE)[0] != '\0';
    node_cli_path(keystore, cli, NODE_OPT_L1_KEYSTORE, "");
    node_cli_path(password, cli, NODE_OPT_L1_PASSWORD_FILE, "");
    if (file == NULL &&
        !node_token_is_uri(keystore)) { /* the option names a keystore, never a bare key */
        struct node_key_file key;
        node_home_key_look(&key, keystore);
        if (!key.readable && !key.unnamed)
            return node_cli_fail(cli, err,
                                 key.status == TD_E_NOTFOUND ? NODE_EXIT_NO_INPUT
                                 : key.status == TD_E_IO     ? NODE_EXIT_IO
                                                             : NODE_EXIT_KEY_ACCESS,
                                 "%s: %s", keystore, key.error.text);
    }
    return file != NULL ? open_named_key(cli, err, file, own ? password : NULL, secret)
                        : node_home_key_open(cli, err, keystore, own ? password : NULL, secret);
}
