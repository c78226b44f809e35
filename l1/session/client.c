#define _POSIX_C_SOURCE 200809L
#include "l1/session/client.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "settlement/client/outbox_file.h"

#define TIMEOUT_MS 10000u
/* For how long a command waits for an endpoint that lags. */
#define PATIENCE_S 30u
#define GWEI UINT64_C(1000000000)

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
    return l1.count == 0 ? TD_E_NOTFOUND : l1_rpc_new(out, &l1, why);
}

int node_l1_connect(const struct node_cli *cli, FILE *err, const char *url, struct l1_rpc **out)
{
    char why[160];
    const enum td_error e = node_l1_rpc_new(out, &cli->config, url, why);
    if (e == TD_E_NOTFOUND)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "no node of L1 is named: [l1] endpoints = [\"https://…\"]");
    if (e == TD_OK)
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "[l1] %s",
                         why[0] == '\0' ? "out of memory" : why);
}

enum l1_tag node_l1_final(const struct node_config *config)
{
    static const enum l1_tag TAGS[] = {L1_FINALIZED, L1_SAFE, L1_LATEST};
    return TAGS[node_config_number(config, NODE_OPT_L1_CONFIRMATIONS)];
}

/* The password that the home configures is for its own keys, and may not be this keystore's. */
static int open_named_key(const struct node_cli *cli, FILE *err, const char *file,
                          const char *password, uint8_t secret[32])
{
    struct node_key_file key = {.readable = false};
    struct stat st;
    char ignored[1];
    const bool configured =
        password != NULL ||
        node_config_text(&cli->config, NODE_OPT_SIGNER_PASSWORD_FILE)[0] != '\0';
    if (cli->sender_password != NULL)
        return node_home_key_open(cli, err, file, cli->sender_password, secret);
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
    if (code == NODE_EXIT_OK || quiet == NULL)
        return code;
    struct node_cli asking = *cli; /* a view of it without a password file */
    asking.config.values[NODE_OPT_SIGNER_PASSWORD_FILE].items =
        &(struct node_option_item){.text = (char[]){""}};
    return node_home_key_open(&asking, err, file, NULL, secret);
}

int node_l1_secret(const struct node_cli *cli, FILE *err, const char *file, uint8_t secret[32])
{
    char keystore[NODE_PATH_BYTES], password[NODE_PATH_BYTES];
    memset(secret, 0, 32);
    if (file == NULL && node_config_text(&cli->config, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "no account to pay for L1 is named: [l1] keystore = \"l1/key.json\"");
    const bool own = node_config_text(&cli->config, NODE_OPT_L1_PASSWORD_FILE)[0] != '\0';
    node_cli_path(keystore, cli, NODE_OPT_L1_KEYSTORE, "");
    node_cli_path(password, cli, NODE_OPT_L1_PASSWORD_FILE, "");
    if (file == NULL) { /* the option names a keystore, never a bare key */
        struct node_key_file key;
        node_home_key_look(&key, keystore);
        if (!key.readable && !key.unnamed)
            return node_cli_fail(
                cli, err, key.status == TD_E_NOTFOUND ? NODE_EXIT_NO_INPUT : NODE_EXIT_KEY_ACCESS,
                "%s: %s", keystore, key.error.text);
    }
    return file != NULL ? open_named_key(cli, err, file, own ? password : NULL, secret)
                        : node_home_key_open(cli, err, keystore, own ? password : NULL, secret);
}

static int find_outbox(const struct node_cli *cli, FILE *err, const struct l1_sender_config *config,
                       const char *suffix, unsigned patience_s, char out[NODE_PATH_BYTES])
{
    char folder[NODE_PATH_BYTES];
    struct td_secp *secp = td_secp_new();
    struct td_secp_key key;
    struct td_secp_pub pub;
    struct store_outbox_owner owner = {.chain_id = config->chain_id};
    struct store_error error;
    enum td_error e;
    if (secp == NULL || td_secp_key_init(secp, &key, config->secret) != TD_OK) {
        td_secp_free(secp);
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "not a secret key of secp256k1");
    }
    td_secp_key_pub(secp, &pub, &key);
    td_secp_pub_addr(secp, &owner.account, &pub);
    td_secp_key_reset(&key);
    td_secp_free(secp);
    node_cli_home_path(folder, cli, "l1");
    int code = node_home_folder(cli, err, folder, NULL);
    if (code != NODE_EXIT_OK)
        return code;
    while ((e = l1_outbox_file_find(out, NODE_PATH_BYTES, config->rpc, folder, suffix, &owner,
                                    &error)) == TD_E_BUSY &&
           patience_s-- > 0)
        sleep(1);
    return e == TD_OK ? NODE_EXIT_OK
                      : node_cli_fail(cli, err,
                                      e == TD_E_BUSY      ? NODE_EXIT_UNAVAILABLE
                                      : e == TD_E_CORRUPT ? NODE_EXIT_CORRUPT
                                                          : NODE_EXIT_IO,
                                      "%s", error.text);
}

/* `given` has rpc, need and ctx, and outbox.may_cancel. */
static int open_sender(const struct node_cli *cli, FILE *err, const struct l1_sender_config *given,
                       const char *suffix, const uint8_t secret[32], struct l1_sender **out)
{
    const struct node_config *c = &cli->config;
    char path[NODE_PATH_BYTES];
    struct store_error error;
    struct l1_sender_config config = *given;
    config.path = path;
    config.final = node_l1_final(c);
    config.outbox.max_fee = (uint64_t)node_config_number(c, NODE_OPT_L1_MAX_FEE_GWEI) * GWEI;
    config.outbox.resubmit_ms =
        (uint64_t)node_config_number(c, NODE_OPT_L1_RESUBMIT_AFTER) / 1000000u;
    *out = NULL;
    if (l1_rpc_chain_id(config.rpc, &config.chain_id) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             l1_rpc_why(config.rpc));
    memcpy(config.secret, secret, sizeof config.secret);
    int code =
        find_outbox(cli, err, &config, suffix, config.outbox.may_cancel ? 0 : PATIENCE_S, path);
    enum td_error e = code == NODE_EXIT_OK ? l1_sender_open(out, &config, &error) : TD_OK;
    td_secret_wipe(config.secret, sizeof config.secret);
    if (e == TD_OK)
        return code;
    return node_cli_fail(cli, err,
                         e == TD_E_BUSY      ? NODE_EXIT_RUNNING
                         : e == TD_E_CORRUPT ? NODE_EXIT_CORRUPT
                                             : NODE_EXIT_IO,
                         "%s", error.text);
}

static void print_rejection(void *err, const char *key, const char *text)
{
    fprintf(err, "L1 rejects %s: %s\n", key, text);
}

int node_l1_open_as(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc, const char *suffix,
                    const uint8_t secret[32],
                    enum l1_need (*need)(void *ctx, const char *key, const struct l1_head *at),
                    void *ctx, struct l1_sender **out)
{
    const struct l1_sender_config config = {.rpc = rpc, .need = need, .ctx = ctx};
    int code = open_sender(cli, err, &config, suffix, secret, out);
    if (code == NODE_EXIT_OK)
        l1_sender_on_rejection(*out, print_rejection, err);
    return code;
}

int node_l1_open_daemon(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc,
                        const uint8_t secret[32],
                        enum l1_need (*need)(void *ctx, const char *key, const struct l1_head *at),
                        void *ctx, struct l1_sender **out)
{
    const struct l1_sender_config config = {
        .rpc = rpc, .outbox.may_cancel = true, .need = need, .ctx = ctx};
    return open_sender(cli, err, &config, "", secret, out);
}

int node_l1_open(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc,
                 const uint8_t secret[32],
                 enum l1_need (*need)(void *ctx, const char *key, const struct l1_head *at),
                 void *ctx, struct l1_sender **out)
{
    return node_l1_open_as(cli, err, rpc, "", secret, need, ctx, out);
}
