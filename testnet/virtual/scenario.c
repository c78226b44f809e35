/* `tandem testnet run --virtual`: the same command once more, inside the simulator.  What runs
 * there does not depend on the file's path, nor on what is to be kept. */
#define _XOPEN_SOURCE 700
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "testnet/network/folder.h"
#include "testnet/network/process.h"
#include "testnet/runner/scenario_run.h"

#define REPORT SIMK_DISK "/report.json"

static int refuse(const struct scenario_run *r, const char *what)
{
    return node_cli_fail(&r->cli, r->err, NODE_EXIT_USAGE,
                         "--virtual cannot simulate %s\nLeave one of them out", what);
}

static int check_simulable(const struct scenario_run *r)
{
    const struct testnet *t = &r->net;
    if (t->has_l1 && !testnet_owns_l1(t))
        return refuse(r, "an L1 at a URL");
    if (t->has_l1 && testnet_l1_is(t, TESTNET_GETH))
        return refuse(r, "geth as L1");
    if (t->proves && strcmp(t->prover_mode, "cuda") == 0)
        return refuse(r, "CUDA");
    return t->queue != NULL ? refuse(r, "a queue on PostgreSQL") : NODE_EXIT_OK;
}

/* Returns the path, outside, of a file that the simulated programs see at `inside`. */
static const char *outside(char out[NODE_PATH_BYTES], const char *disk, const char *inside)
{
    (void)snprintf(out, NODE_PATH_BYTES, "%s%s", disk, inside + sizeof SIMK_DISK - 1u);
    return out;
}

static int keep_network(struct scenario_run *r, const char *network)
{
    int code =
        r->dir != NULL ? testnet_clear(&r->net, &r->cli, r->err) : scenario_temporary_folder(r);
    if (code == NODE_EXIT_OK && !simv_copy(network, r->net.dir))
        code = NODE_EXIT_CANT_CREATE;
    if (code == NODE_EXIT_OK)
        fprintf(r->out, "its folders and logs, which were in " TESTNET_VIRTUAL_NETWORK ": %s\n",
                r->net.dir);
    return code;
}

static int collect(void *ctx, const char *disk, int code, const struct simv_result *run)
{
    struct scenario_run *r = ctx;
    char path[NODE_PATH_BYTES];
    int kept = NODE_EXIT_OK;
    const bool keeps =
        r->keep || r->dir != NULL || (code != NODE_EXIT_OK && r->virtual.stop_at == NULL);
    if (keeps && access(outside(path, disk, TESTNET_VIRTUAL_NETWORK), F_OK) == 0 &&
        keep_network(r, path) != NODE_EXIT_OK)
        kept = NODE_EXIT_CANT_CREATE;
    /* A run that has stopped early has left no results, but has a digest. */
    json_t *results = json_load_file(outside(path, disk, REPORT), 0, NULL);
    results = results != NULL ? results : json_object();
    char digest[17];
    (void)snprintf(digest, sizeof digest, "%016" PRIx64, run->digest);
    if (run->has_run)
        (void)json_object_update_new(
            results, json_pack("{s:s,s:f,s:f,s:s*}", "digest", digest, "virtualSeconds",
                               (double)run->virtual_ns / 1e9, "cpuSeconds",
                               (double)run->cpu_ns / 1e9, "folder", keeps ? r->net.dir : NULL));
    if (scenario_results_write(r, results) != NODE_EXIT_OK)
        kept = NODE_EXIT_CANT_CREATE;
    json_decref(results);
    return code != NODE_EXIT_OK ? code : kept;
}

/* Returns the swarm's folder if the file is one of its seeds, or NULL. */
static const char *swarm_of(char out[NODE_PATH_BYTES], const struct scenario_run *r)
{
    char file[NODE_PATH_BYTES], mark[NODE_PATH_BYTES];
    if (realpath(r->file, file) == NULL)
        return NULL;
    const size_t len = (size_t)snprintf(out, NODE_PATH_BYTES, "%s", dirname(dirname(file)));
    (void)snprintf(mark, sizeof mark, "%.4000s/" TESTNET_SWARM_MARK, out);
    const bool has_commands =
        strncmp(r->folder, out, len) == 0 && strchr("/", r->folder[len]) != NULL;
    return access(mark, F_OK) == 0 && !has_commands ? out : NULL;
}

int scenario_simulate(struct scenario_run *r, struct td_bytes text)
{
    char program[NODE_PATH_BYTES], swarm[NODE_PATH_BYTES], seed[24];
    char *argv[] = {program,
                    "testnet",
                    "run",
                    SIMV_INPUT,
                    "--seed",
                    seed,
                    "--dir",
                    TESTNET_VIRTUAL_NETWORK,
                    "--report",
                    REPORT,
                    r->l1_node != NULL ? "--l1" : NULL,
                    (char *)r->l1_node,
                    NULL};
    struct testnet_virtual v = {
        .cli = &r->cli,
        .out = r->out,
        .err = r->err,
        .flags = r->virtual,
        .seed = r->seed,
        .argv = argv,
        /* The folder's name is an input of the run, so a copy elsewhere replays only without it. */
        .folder = scenario_needs_folder(&r->s) ? r->folder : "/",
        .hidden = scenario_needs_folder(&r->s) ? swarm_of(swarm, r) : NULL,
        .input = text,
        .before = (const char *[]){"testnet", "run", r->cli.words[0], "--virtual", NULL},
        .behind = (const char *[]){argv[10], r->l1_node, NULL},
        .collect = collect,
        .ctx = r};
    int code = check_simulable(r);
    if (code == NODE_EXIT_OK && r->dir != NULL)
        code = testnet_may_clear(&r->net, &r->cli, r->err);
    if (code == NODE_EXIT_OK && testnet_own_program(program, "") != 0)
        code = node_cli_fail(&r->cli, r->err, NODE_EXIT_IO, "this program's file: %s",
                             strerror(errno));
    (void)snprintf(seed, sizeof seed, "%" PRIu64, r->seed);
    return code == NODE_EXIT_OK ? testnet_virtual_run(&v) : code;
}
