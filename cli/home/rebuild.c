#include "cli/home/rebuild.h"

#include <inttypes.h>

#include "cli/found/from_l1.h"
#include "common/exit_codes.h"

static const char USAGE[] =
    "usage: tandem rebuild --from-l1 [--home DIR] [--l1 URL] [--contract ADDRESS]\n\n"
    "Makes a node's home from L1 alone, up to the last proven batch, and checks every batch.\n"
    "Run again, it goes on from where it was.\n\n"
    "  --l1 URL[,URL]      endpoints of L1; else [l1] endpoints\n"
    "  --contract ADDRESS  the chain, whose genesis is then read from L1\n"
    "  --genesis FILE      or its genesis; a home that has one needs neither\n"
    "  --l1.beacon URL[,URL]\n"
    "                      sources of blobs: beacon nodes, blob-archivers, Blobscan's API\n"
    "  --from URL[,URL]    nodes of the chain, or members of its committee, for data not on L1\n"
    "  --snapshot URL      begin with the state of this member of a validium's committee\n"
    "  --batches N         stop after N batches, proven or only committed\n"
    "  --replace           set a database aside that does not stand on L1's batches\n\n"
    "Exit: 0 done; 66 data is missing; 69 L1 or a source does not answer;\n"
    "73 another database is there; 82 a batch is false; 83 a node is running.";

static void print(FILE *out, const struct node_cli *cli, const struct node_rebuild_progress *p)
{
    if (cli->json) {
        fprintf(out,
                "{\"batches\":%" PRIu64 ",\"block\":%" PRIu64 ",\"leaves\":%" PRIu64
                ",\"slots\":%" PRIu64 ",\"bytes\":%" PRIu64 ",\"escapeBatches\":%" PRIu64 "}\n",
                p->batches, p->height, p->leaves, p->slots, p->bytes, p->escapes);
        return;
    }
    fprintf(out, "%s: the state after %" PRIu64 " batches, at block %" PRIu64 "\n", cli->home,
            p->batches, p->height);
    fprintf(out,
            "Applied %" PRIu64 " changes from %" PRIu64 " bytes; executed %" PRIu64
            " escape batches.\n",
            p->slots, p->bytes, p->escapes);
    fputs("Next: tandem start serves this state; tandem escape and tandem validator restart go on "
          "from it.\n",
          out);
}

int node_rebuild_run(FILE *out, FILE *err, int argc, char **argv)
{
    struct node_cli cli;
    struct node_from_l1 f = {.cli = &cli, .err = err};
    struct node_rebuild_progress done = {0};
    bool from_l1 = false;
    const struct node_cli_flag flags[] = {
        {.name = "--from-l1", .seen = &from_l1},      {.name = "--l1", .value = &f.l1},
        {.name = "--contract", .value = &f.contract}, {.name = "--genesis", .value = &f.genesis},
        {.name = "--from", .value = &f.nodes},        {.name = "--batches", .value = &f.batches},
        {.name = "--replace", .seen = &f.replace},    {.name = "--snapshot", .value = &f.snapshot},
    };
    const struct node_cli_spec spec = {.command = "rebuild",
                                       .prints_json = true,
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0]};
    int code = node_cli_parse(&cli, &spec, out, err, argc, argv);
    if (code != NODE_EXIT_OK || cli.help)
        return code;
    code = from_l1 ? node_from_l1_run(&f, &done)
                   : node_cli_fail(&cli, err, NODE_EXIT_USAGE, "say from where: --from-l1");
    if (code == NODE_EXIT_OK)
        print(out, &cli, &done);
    node_cli_free(&cli);
    return code;
}
