/* `tandem sim run`. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "common/exit_codes.h"
#include "testnet/virtual/virtual.h"

static const char USAGE[] =
    "usage: tandem sim run [--seed N] [OPTION]… -- PROGRAM [ARGUMENT]…\n\n"
    "Runs a program and all that it starts, such as a test with `tandem testnet up`, in virtual\n"
    "time.  The seed decides every thread switch and random byte, so a run can be repeated "
    "exactly.\n"
    "The programs can write only below " SIMK_DISK
    ", which has their HOME and TMPDIR, and reach only each\n"
    "other.  The exit code is the program's; 69 if this machine cannot simulate; 85 if a program\n"
    "cannot be simulated; 86 if the run hangs.\n\n"
    "  --seed N            1\n"
    "  --keep DIR          save " SIMK_DISK " in this new folder\n" TESTNET_VIRTUAL_USAGE;

static int keep_disk(void *folder, const char *disk, int code, const struct simv_result *run)
{
    (void)run;
    return simv_copy(disk, folder) || code != NODE_EXIT_OK ? code : NODE_EXIT_CANT_CREATE;
}

int testnet_sim_run(FILE *out, FILE *err, int argc, char **argv)
{
    struct node_cli *cli = calloc(1, sizeof *cli);
    struct testnet_virtual v = {.cli = cli, .out = err, .err = err, .seed = 1};
    const char *seed = NULL, *keep = NULL;
    const struct node_cli_flag flags[] = {{.name = "--seed", .value = &seed},
                                          {.name = "--keep", .value = &keep},
                                          TESTNET_VIRTUAL_FLAGS(&v.flags)};
    const struct node_cli_spec spec = {.command = "sim run",
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0]};
    int own = 1;
    TD_ASSERT(cli != NULL);
    while (own < argc && strcmp(argv[own], "--") != 0)
        own++;
    int code = node_cli_parse(cli, &spec, out, err, own, argv);
    if (code != NODE_EXIT_OK || cli->help) {
        free(cli);
        return code;
    }
    v.argv = argv + own + 1;
    v.before = (const char *[]){"sim", "run", NULL};
    v.behind = (const char *const *)argv + own;
    v.collect = keep != NULL ? keep_disk : NULL;
    v.ctx = (void *)keep;
    if (own + 1 >= argc)
        code = node_cli_fail(cli, err, NODE_EXIT_USAGE, "name a program behind --");
    else if (seed != NULL && !node_cli_number(&v.seed, seed, 0, INT64_MAX))
        code =
            node_cli_fail(cli, err, NODE_EXIT_USAGE, "--seed: a whole number from 0 to 2^63 - 1");
    else if (keep != NULL && mkdir(keep, 0777) != 0)
        code =
            node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "--keep: %s: %s", keep, strerror(errno));
    else if ((code = testnet_virtual_run(&v)) != NODE_EXIT_OK && keep != NULL)
        (void)rmdir(keep); /* if nothing has run */
    free(cli);
    return code;
}
