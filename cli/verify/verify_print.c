#include <jansson.h>
#include <string.h>

#include "cli/verify/verify.h"
#include "common/exit_codes.h"
#include "home/l1_client.h"
#include "l1/deploy/factory.h"

struct printing {
    FILE *out;
    json_t *checks; /* NULL without --json */
    uint32_t failed;
};

static void print_result(void *ctx, const char *check, enum node_l1_verdict verdict,
                         const char *text)
{
    static const char *const MARKS[] = {"✓", "!", "✗"};
    struct printing *p = ctx;
    p->failed += verdict == NODE_L1_FAILED ? 1u : 0u;
    if (p->checks != NULL) {
        json_array_append_new(p->checks, json_pack("{s:s,s:b,s:b,s:s}", "check", check, "good",
                                                   verdict != NODE_L1_FAILED, "warning",
                                                   verdict == NODE_L1_NOTICE, "text", text));
        return;
    }
    const int first = (int)strcspn(text, "\n");
    fprintf(p->out, "%s %-10s %.*s\n", MARKS[verdict], check, first, text);
    if (text[first] != '\0')
        fprintf(p->out, "  %-10s %s\n", "", text + first + 1);
    fflush(p->out);
}

int node_l1_verify_print(const struct node_l1_verify *config, const struct node_cli *cli, FILE *out,
                         FILE *err)
{
    struct printing p = {.out = out, .checks = cli->json ? json_array() : NULL};
    struct node_l1_verify c = *config;
    struct node_l1_addresses found;
    c.report = print_result;
    c.ctx = &p;
    const enum td_error e = node_l1_verify(&c, &found);
    if (p.checks != NULL && (e == TD_OK || e == TD_E_MALFORMED)) {
        fprintf(out, "{\"good\":%s,\"contracts\":", p.failed == 0 ? "true" : "false");
        node_l1_addresses_write(out, &found, true);
        fputs(",\"checks\":", out);
        json_dumpf(p.checks, out, JSON_COMPACT);
        fputs("}\n", out);
    } else if (e == TD_OK) {
        fputc('\n', out);
        node_l1_addresses_write(out, &found, false);
    }
    json_decref(p.checks);
    if ((e != TD_OK || p.failed > 0) && l1_rpc_behind(c.rpc) != NULL)
        return node_l1_fail_behind(cli, err, c.rpc);
    if (e == TD_E_NOTFOUND)
        return node_cli_fail(cli, err, NODE_EXIT_CHECK_FAILED,
                             "the chain is not on L1\n`%s` puts it there",
                             node_l1_deploy_command(c.genesis));
    if (e == TD_E_MALFORMED)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "the compiled contracts are incomplete\nCompile them with `tandem l1 "
                             "build`, or name another folder: --contracts DIR");
    if (e == TD_E_NOMEM)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "no memory");
    if (e != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             l1_rpc_why(c.rpc));
    return p.failed == 0 ? NODE_EXIT_OK
                         : node_cli_fail(cli, err, NODE_EXIT_CHECK_FAILED,
                                         "the contracts are not what they should be\nDeposit "
                                         "nothing until each ✗ is explained");
}
