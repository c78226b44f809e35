#define _POSIX_C_SOURCE 200809L
#include "cli/daemons/settle.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/exit_codes.h"
#include "home/home.h"
#include "home/l1_client.h"
#include "home/log.h"
#include "home/notify.h"
#include "node/signer/home.h"
#include "services/settle/settle.h"

static const char USAGE[] =
    "usage: tandem settle [--home DIR]\n"
    "\n"
    "Takes the batches of the node in this home to L1: commits them, has them proven where\n"
    "[prover] mode is not \"off\" (by `tandem prover work`), sends the proofs and settles them.\n"
    "Runs beside `tandem start` until it is told to stop; [l1] names nodes and the account.\n"
    "Without an account it sends nothing, and only tells the node what is safe and finalized.\n";

struct command {
    struct node_cli cli;
    struct node_genesis genesis;
    struct td_log log;
    char archive[NODE_PATH_BYTES], database[NODE_PATH_BYTES];
    struct td_secp_key secret;
    struct node_settle_config config;
};

static volatile sig_atomic_t told_to_stop;

static void on_signal(int number)
{
    (void)number;
    told_to_stop = 1;
}

static int read_keys(struct command *c, FILE *err)
{
    struct node_key_file file;
    if (strcmp(node_config_text(&c->cli.config, NODE_OPT_NODE_ROLE), "validator") == 0) {
        int code = node_signer_key(&c->cli, err, &file);
        if (code != NODE_EXIT_OK)
            return code;
        c->config.validator = file.addr;
    }
    c->config.cli = &c->cli;
    c->config.secret = &c->secret;
    return node_l1_secret(&c->cli, err, NULL, &c->secret);
}

static int serve(const struct node_settle_config *config)
{
    const struct sigaction action = {.sa_handler = on_signal};
    const struct timespec second = {.tv_sec = 1};
    struct settle *s;
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    int code = node_settle_open(&s, config);
    if (code == NODE_EXIT_OK)
        node_notify_ready();
    while (code == NODE_EXIT_OK && !told_to_stop && (code = node_settle_step(s)) == NODE_EXIT_OK) {
        node_notify_alive();
        nanosleep(&second, NULL);
    }
    node_notify_stopping();
    node_settle_close(s);
    return code;
}

static int run(struct command *c, FILE *err)
{
    int code = node_home_genesis(&c->cli, err, &c->genesis);
    if (code != NODE_EXIT_OK)
        return code;
    node_profile_configure(&c->cli.config, &c->genesis);
    node_log_init(&c->log, &c->cli.config, node_log_sink_stream(err));
    node_home_archive_path(c->archive, &c->cli);
    node_cli_path(c->database, &c->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    c->config = (struct node_settle_config){.options = &c->cli.config,
                                            .home = c->cli.home,
                                            .archive = c->archive,
                                            .database = c->database,
                                            .genesis = &c->genesis,
                                            .log = &c->log,
                                            .err = err};
    code = node_l1_connect(&c->cli, err, NULL, &c->config.rpc);
    if (code == NODE_EXIT_OK && node_config_text(&c->cli.config, NODE_OPT_L1_KEYSTORE)[0] != '\0')
        code = read_keys(c, err);
    if (code == NODE_EXIT_OK)
        code = serve(&c->config);
    l1_rpc_free(c->config.rpc);
    td_secp_key_reset(&c->secret);
    node_genesis_free(&c->genesis);
    return code;
}

int node_settle_run(FILE *out, FILE *err, int argc, char **argv)
{
    static const struct node_cli_spec SPEC = {.command = "settle", .usage = USAGE};
    struct command *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NODE_EXIT_INTERNAL;
    int code = node_cli_parse(&c->cli, &SPEC, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !c->cli.help) {
        code = node_cli_load(&c->cli, err);
        if (code == NODE_EXIT_OK)
            code = node_home_options(&c->cli, err);
        if (code == NODE_EXIT_OK)
            code = run(c, err);
        node_cli_free(&c->cli);
    }
    free(c);
    return code;
}
