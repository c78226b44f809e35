#define _POSIX_C_SOURCE 200809L

#include "cli/daemons/start.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/log_file.h"
#include "base/host/secret.h"
#include "chain/envelope/keys.h"
#include "cli/doctor/rules.h"
#include "cli/found/check.h"
#include "cli/verify/keys.h"
#include "common/codes.h"
#include "common/exit_codes.h"
#include "common/keys/token.h"
#include "consensus/opening.h"
#include "home/assets.h"
#include "home/companion.h"
#include "home/home.h"
#include "home/image.h"
#include "home/l1_client.h"
#include "home/options.h"
#include "l1/rebuild/keeper.h"
#include "node/run/eras.h"

static const char USAGE[] =
    "usage: tandem start [--home DIR] [--config FILE] [--settle] [--section.key VALUE]…\n"
    "\n"
    "Runs the node of a home folder in the foreground; `tandem init` makes one.  Logs go to\n"
    "standard error, or to [log] file, which SIGHUP opens again.  SIGINT and SIGTERM stop it.\n\n"
    "  --settle  also run `tandem settle`, in a process that is restarted when it ends\n"
    "  --replace-envelope-key  register keys/envelope.key in place of a lost or stolen one\n";

struct starting {
    struct node_cli cli;
    struct node_genesis genesis;
    struct td_secp *secp;
    struct td_secp_key key, payer;
    struct envelope_key envelope_key;
    bool has_genesis, has_key;
    int stderr_fd;
    bool has_log_file;
    struct td_log_file log_file;
    struct td_log log;
    struct node_run_options run;
    struct node_signer_remote remote;
    struct node_l1_watch_config watch;
    struct node_l1_keeper *keeper;
    char guard[NODE_PATH_BYTES], database[NODE_PATH_BYTES], archive[NODE_PATH_BYTES],
        guest[NODE_PATH_BYTES];
};

static void reopen_log(void *ctx)
{
    td_log_file_reopen(&((struct starting *)ctx)->log_file);
}

static int open_log(struct starting *s, FILE *err)
{
    const struct node_config *c = &s->cli.config;
    const char *file = node_config_text(c, NODE_OPT_LOG_FILE);
    enum td_log_level level = TD_LOG_INFO;
    s->stderr_fd = STDERR_FILENO;
    struct td_log_sink sink = td_log_sink_fd(&s->stderr_fd);
    if (file[0] != '\0') {
        char path[NODE_PATH_BYTES];
        node_cli_path(path, &s->cli, NODE_OPT_LOG_FILE, "logs/tandem.log");
        if (td_log_file_open(&s->log_file, path,
                             (uint64_t)node_config_number(c, NODE_OPT_LOG_ROTATE_BYTES)) != TD_OK)
            return node_cli_fail(&s->cli, err, NODE_EXIT_CANT_CREATE, "log.file: %s: %s", path,
                                 strerror(errno));
        s->has_log_file = true;
        s->run.hangup = reopen_log;
        s->run.hangup_ctx = s;
        sink = td_log_file_sink(&s->log_file);
    }
    if (td_log_level_parse(&level, node_config_text(c, NODE_OPT_LOG_LEVEL)) != TD_OK)
        return NODE_EXIT_CONFIG;
    const char *name = node_config_text(c, NODE_OPT_NODE_NAME);
    bool json = strcmp(node_config_text(c, NODE_OPT_LOG_FORMAT), "json") == 0;
    td_log_init(&s->log, level, json ? TD_LOG_JSON : TD_LOG_TEXT, name[0] == '\0' ? NULL : name,
                td_clock_system(), sink);
    return NODE_EXIT_OK;
}

static int open_key(struct starting *s, FILE *err)
{
    struct node_key_file file;
    if (strcmp(node_config_text(&s->cli.config, NODE_OPT_NODE_ROLE), "follower") == 0)
        return NODE_EXIT_OK;
    if (node_signer_is_remote(&s->cli)) {
        s->run.remote = &s->remote;
        return node_signer_start(&s->cli, err, &s->remote);
    }
    if (node_token_is_uri(node_config_text(&s->cli.config, NODE_OPT_SIGNER_KEYSTORE)))
        return node_cli_fail(&s->cli, err, NODE_EXIT_CONFIG,
                             "signer.keystore names a token, which would block the node\nRun "
                             "`tandem signer` with it, and set signer.remote here; see "
                             "docs/operate/keys.md");
    int code = node_home_signer(&s->cli, err, NULL, &file);
    if (code == NODE_EXIT_OK)
        code = node_home_signer_open(&s->cli, err, &file, &s->key);
    s->has_key = code == NODE_EXIT_OK;
    return code;
}

/* A validator without it still votes, so a fault here does not stop the start. */
static void open_envelope_key(struct starting *s)
{
    uint8_t file[32];
    struct node_keystore_error why;
    if (!s->has_key && s->run.remote == NULL)
        return;
    if (node_home_envelope_key(&s->cli, file, &why, true) == TD_OK) {
        envelope_key_init(&s->envelope_key, file);
        s->run.envelope_key = &s->envelope_key;
    } else {
        const struct td_log_field field = TD_LOG_STR("why", why.text);
        td_log_put(&s->log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                   .mod = "node",
                                                   .msg = "cannot use keys/envelope.key",
                                                   .code = NODE_T_ENVELOPE_FILE,
                                                   .hint = "see docs/use/encrypted.md",
                                                   .fields = &field,
                                                   .field_count = 1});
    }
    td_secret_wipe(file, sizeof file);
}

static int open_payer(struct starting *s, FILE *err)
{
    char path[NODE_PATH_BYTES], password[NODE_PATH_BYTES];
    if (node_config_text(&s->cli.config, NODE_OPT_RPC_ENVELOPE_PAYER)[0] == '\0')
        return NODE_EXIT_OK;
    const bool own =
        node_config_text(&s->cli.config, NODE_OPT_RPC_ENVELOPE_PASSWORD_FILE)[0] != '\0';
    node_cli_path(path, &s->cli, NODE_OPT_RPC_ENVELOPE_PAYER, "");
    node_cli_path(password, &s->cli, NODE_OPT_RPC_ENVELOPE_PASSWORD_FILE, "");
    if (node_token_is_uri(path))
        return node_cli_fail(&s->cli, err, NODE_EXIT_CONFIG,
                             "rpc.envelope_payer names a token, which would block the node\nName a "
                             "keystore");
    const int code = node_home_key_open(&s->cli, err, path, own ? password : NULL, &s->payer);
    if (code == NODE_EXIT_OK)
        s->run.payer = &s->payer;
    return code;
}

static int open_all(struct starting *s, FILE *err)
{
    s->secp = td_secp_new();
    if (s->secp == NULL)
        return node_cli_fail(&s->cli, err, NODE_EXIT_INTERNAL, "no memory or no randomness");
    int code = open_log(s, err);
    if (code == NODE_EXIT_OK)
        code = node_home_genesis(&s->cli, err, &s->genesis);
    if (code != NODE_EXIT_OK)
        return code;
    s->has_genesis = true;
    node_profile_configure(&s->cli.config, &s->genesis);
    if (node_config_boolean(&s->cli.config, NODE_OPT_FAULT_ENABLED) && !s->genesis.development)
        return node_cli_fail(&s->cli, err, NODE_EXIT_CONFIG,
                             "fault.enabled: this chain is not one for development\n"
                             "Remove [fault] from %s; only a genesis with \"development\": true "
                             "takes faults",
                             s->cli.file);
    if (node_l1_final(&s->cli.config) == L1_LATEST && !s->genesis.development)
        return node_cli_fail(&s->cli, err, NODE_EXIT_CONFIG,
                             "l1.confirmations: \"latest\" is for development chains, since a "
                             "reorg on L1 can undo a deposit that a final block has credited");
    node_genesis_log(&s->genesis, &s->log);
    code = node_home_transport(&s->cli, err, s->run.transport);
    if (code == NODE_EXIT_OK)
        code = open_key(s, err);
    if (code != NODE_EXIT_OK)
        return code;
    open_envelope_key(s);
    return open_payer(s, err);
}

/* Of a chain with a contract there.  A validator that reads no L1 votes for no block that brings
 * news of it. */
static const struct node_l1_watch_config *watch_l1(struct starting *s)
{
    if (td_addr_is_zero(&s->genesis.contract))
        return NULL;
    if (node_config_count(&s->cli.config, NODE_OPT_L1_ENDPOINTS) == 0) {
        if (s->has_key || s->run.remote != NULL)
            td_log_put(&s->log,
                       &(struct td_log_event){.level = TD_LOG_WARN,
                                              .mod = "l1",
                                              .msg = "this validator reads no L1",
                                              .code = NODE_T_L1_BLIND,
                                              .hint = "name nodes of L1 in [l1] endpoints"});
        return NULL;
    }
    s->watch = (struct node_l1_watch_config){.log = &s->log,
                                             .final = node_l1_final(&s->cli.config),
                                             .contract = s->genesis.contract,
                                             .keys = l1_keys_of_node,
                                             .keys_ctx = &s->cli,
                                             .folder = s->archive,
                                             .chain_id = s->genesis.l1_chain_id};
    return &s->watch;
}

static int run(struct starting *s, bool settles, FILE *err)
{
    node_home_guard_path(s->guard, &s->cli);
    const int code = node_home_database(&s->cli, err, s->database);
    if (code != NODE_EXIT_OK)
        return code;
    if (s->has_key && !node_home_has_guard(&s->cli))
        return node_home_guard_fail(&s->cli, err, TD_E_NOTFOUND, NULL);
    s->run.config = &s->cli.config;
    s->run.cli = &s->cli;
    s->run.genesis = &s->genesis;
    s->run.secp = s->secp;
    s->run.key = s->has_key ? &s->key : NULL;
    s->run.guard_path = s->guard;
    s->run.database_path = s->database;
    /* Also while its endpoints are missing: no other node may have what these blocks publish. */
    const bool validates_for_l1 =
        (s->has_key || s->run.remote != NULL) && !td_addr_is_zero(&s->genesis.contract);
    if (validates_for_l1 || node_config_count(&s->cli.config, NODE_OPT_L1_ENDPOINTS) > 0) {
        node_home_archive_path(s->archive, &s->cli);
        s->run.archive = s->archive;
        s->run.archive_runs =
            strcmp(node_config_text(&s->cli.config, NODE_OPT_PROVER_MODE), "off") != 0 ||
            node_config_text(&s->cli.config, NODE_OPT_TEE_ATTESTER)[0] != '\0';
    }
    if (node_config_boolean(&s->cli.config, NODE_OPT_NODE_GUEST_CHECK)) {
        if (!node_asset_find(s->guest, NODE_ASSET_IMAGE, NODE_GUESTS[NODE_GUEST_NEWEST].file))
            return node_cli_fail(&s->cli, err, NODE_EXIT_NO_INPUT,
                                 "node.guest_check: cannot read the guest image %s\n"
                                 "Install Tandem again, or turn the check off",
                                 s->guest);
        s->run.guest = s->guest;
    }
    s->run.name = node_config_text(&s->cli.config, NODE_OPT_NODE_NAME);
    s->run.log = &s->log;
    if (node_config_boolean(&s->cli.config, NODE_OPT_FAULT_ENABLED))
        s->run.fault_home = s->cli.home;
    const struct node_l1_watch_config *watch = watch_l1(s);
    /* Beside a validator, `tandem settle` keeps that data.  The watcher reports bad endpoints. */
    if (watch != NULL && !settles && !s->has_key && s->run.remote == NULL &&
        node_l1_keeper_new(&s->keeper, &s->genesis, &s->cli.config, s->database, s->archive,
                           &s->log) == TD_E_NOMEM)
        return node_cli_fail(&s->cli, err, NODE_EXIT_INTERNAL, "out of memory or threads");
    return node_run_eras(&s->run, &s->genesis, &s->cli, watch, err);
}

int node_start_run(FILE *out, FILE *err, int argc, char **argv)
{
    bool settle = false, replace = false;
    pid_t settling = 0;
    const struct node_cli_flag flags[] = {{.name = "--settle", .seen = &settle},
                                          {.name = "--replace-envelope-key", .seen = &replace}};
    const struct node_cli_spec spec = {
        .command = "start", .usage = USAGE, .flags = flags, .flag_count = 2};
    struct starting *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NODE_EXIT_INTERNAL;
    int code = node_cli_parse(&s->cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || s->cli.help) {
        free(s);
        return code;
    }
    s->run.replace_envelope_key = replace;
    code = node_cli_load(&s->cli, err);
    if (code == NODE_EXIT_OK)
        code = node_home_options(&s->cli, err);
    if (code == NODE_EXIT_OK)
        code = node_rules_enforce_unnoticed(&s->cli, err);
    if (code == NODE_EXIT_OK && replace &&
        strcmp(node_config_text(&s->cli.config, NODE_OPT_NODE_ROLE), "follower") == 0)
        code = node_cli_fail(&s->cli, err, NODE_EXIT_USAGE,
                             "--replace-envelope-key: a follower registers no key");
    if (code == NODE_EXIT_OK)
        node_cli_migrate(&s->cli, err);
    if (code == NODE_EXIT_OK)
        code = node_page_files_load(&s->run.page_files, &s->cli, err);
    if (code == NODE_EXIT_OK && settle &&
        node_config_count(&s->cli.config, NODE_OPT_L1_ENDPOINTS) == 0)
        code = node_cli_fail(&s->cli, err, NODE_EXIT_CONFIG,
                             "--settle needs l1.endpoints: tandem init --l1 URL --home %s",
                             s->cli.home);
    if (code == NODE_EXIT_OK && settle && (settling = node_companion_start(&s->cli, "settle")) < 0)
        code = node_cli_fail(&s->cli, err, NODE_EXIT_INTERNAL, "--settle: %s", strerror(errno));
    if (code == NODE_EXIT_OK)
        code = open_all(s, err);
    if (code == NODE_EXIT_OK)
        code = run(s, settle, err);
    node_l1_keeper_free(s->keeper);
    node_companion_stop(settling);
    node_page_files_reset(&s->run.page_files);
    td_secp_key_reset(&s->key);
    td_secp_key_reset(&s->payer);
    td_secret_wipe(&s->envelope_key, sizeof s->envelope_key);
    td_secret_wipe(s->run.transport, sizeof s->run.transport);
    if (s->has_genesis)
        node_genesis_free(&s->genesis);
    td_secp_free(s->secp);
    if (s->has_log_file)
        td_log_file_close(&s->log_file);
    node_cli_free(&s->cli);
    free(s);
    return code;
}
