#include "services/attest/daemon.h"

#include <errno.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "home/log.h"
#include "home/ports.h"
#include "services/attest/attester.h"

static int read_development_chain(struct exec_chain *out, const struct node_cli *cli, FILE *err)
{
    struct node_genesis genesis;
    const int code = node_home_genesis(cli, err, &genesis);
    if (code != NODE_EXIT_OK)
        return code;
    const bool development = genesis.development;
    *out = genesis.params;
    node_genesis_free(&genesis);
    return development ? NODE_EXIT_OK
                       : node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                                       "--software is for development chains only: its platform "
                                       "key is published");
}

static int write_quote(const struct node_cli *cli, FILE *out, FILE *err, const char *path,
                       const struct node_quote *quote)
{
    const struct td_bytes bytes = td_bytes_of(quote->bytes, quote->len);
    char text[TD_HASH_TEXT_BYTES];
    struct node_quote_fields fields;
    if (!node_quote_read(&fields, bytes) || td_file_replace_shared(path, 0644, &bytes, 1) != 0)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
    td_hash_print(text, &fields.measurement);
    (void)fprintf(out, cli->json ? "{\"measurement\":\"%s\"}\n" : "measurement %s\n", text);
    return NODE_EXIT_OK;
}

/* A first quote shows at once whether this machine can make any. */
static int run(struct node_attester *a, const struct node_cli *cli, FILE *out, FILE *err,
               const char *quote_path)
{
    const char *listen = node_config_text(&cli->config, NODE_OPT_TEE_LISTEN);
    char why[NODE_QUOTE_WHY_BYTES] = "no address", host[256];
    struct node_quote quote;
    uint16_t port;
    if (node_attester_quote(a, &quote, &(struct td_addr){{0}}, &(struct td_hash){{0}}, why) !=
        TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "%s\nRun this as root in a TDX virtual machine, or with --software "
                             "for a development chain",
                             why);
    if (quote_path != NULL)
        return write_quote(cli, out, err, quote_path, &quote);
    return node_socket_split(host, sizeof host, &port, listen) &&
                   node_attester_serve(a, host, port, why) == TD_OK
               ? NODE_EXIT_OK
               : node_cli_fail(cli, err, NODE_EXIT_CONFIG, "tee.listen %s: %s", listen, why);
}

int node_attest_daemon(const struct node_cli *cli, FILE *out, FILE *err,
                       const struct node_attest_flags *flags)
{
    struct exec_chain chain;
    struct td_log log;
    const struct node_attester_config config = {.tsm = flags->tsm != NULL ? flags->tsm
                                                                          : NODE_QUOTE_TSM,
                                                .software = flags->software ? &chain : NULL,
                                                .log = &log};
    int code = flags->software ? read_development_chain(&chain, cli, err) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    node_log_init(&log, &cli->config, node_log_sink_stream(err));
    struct node_attester *a = node_attester_new(&config);
    code = a != NULL ? run(a, cli, out, err, flags->quote)
                     : node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    node_attester_free(a);
    return code;
}
