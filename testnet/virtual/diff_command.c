/* `tandem sim diff`. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/exit_codes.h"
#include "testnet/virtual/virtual.h"

#define CONTEXT_LINES 5u
#define LINE_BYTES 256u

/* Returns false at the end of the file, with a line that says so. */
static bool read_line(char line[LINE_BYTES], FILE *trace)
{
    if (fgets(line, LINE_BYTES, trace) != NULL)
        return true;
    (void)snprintf(line, LINE_BYTES, "(the run has ended)\n");
    return false;
}

static int compare(const struct node_cli *cli, FILE *out, FILE *err, FILE *traces[2])
{
    char before[CONTEXT_LINES][LINE_BYTES], lines[2][LINE_BYTES];
    uint64_t equal = 0;
    for (;; equal++) {
        const bool has[2] = {read_line(lines[0], traces[0]), read_line(lines[1], traces[1])};
        for (size_t i = 0; i < 2; i++)
            if (ferror(traces[i]) ||
                (has[i] ? strtoull(lines[i], NULL, 10) != equal + 1u : equal == 0))
                return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                                     "%s:%" PRIu64 ": this is no list of --trace", cli->words[i],
                                     equal + 1u);
        if (!has[0] && !has[1]) {
            fprintf(out, "all %" PRIu64 " calls are equal\n", equal);
            return NODE_EXIT_OK;
        }
        if (strcmp(lines[0], lines[1]) != 0)
            break;
        memcpy(before[equal % CONTEXT_LINES], lines[0], LINE_BYTES);
    }
    fprintf(out, "call %" PRIu64 " is the first that differs\n", equal + 1u);
    for (uint64_t i = equal > CONTEXT_LINES ? equal - CONTEXT_LINES : 0; i < equal; i++)
        fprintf(out, "  %s", before[i % CONTEXT_LINES]);
    fprintf(out, "- %s+ %s", lines[0], lines[1]);
    return NODE_EXIT_CHECK_FAILED;
}

int testnet_sim_diff(FILE *out, FILE *err, int argc, char **argv)
{
    const struct node_cli_spec spec = {.command = "sim diff",
                                       .usage =
                                           "usage: tandem sim diff TRACE TRACE\n\n"
                                           "Shows the first call at which two files of --trace "
                                           "differ, and exits with 1 if there is one.\n"
                                           "A line has the call's number, the virtual time, "
                                           "process and thread, the call, its result, and\n"
                                           "a checksum of what it wrote or named.",
                                       .words_min = 2,
                                       .words_max = 2};
    struct node_cli *cli = calloc(1, sizeof *cli);
    FILE *traces[2] = {NULL, NULL};
    TD_ASSERT(cli != NULL);
    int code = node_cli_parse(cli, &spec, out, err, argc, argv);
    for (size_t i = 0; i < 2 && code == NODE_EXIT_OK && !cli->help; i++)
        if ((traces[i] = fopen(cli->words[i], "re")) == NULL)
            code = node_cli_fail(cli, err, NODE_EXIT_NO_INPUT, "%s: %s", cli->words[i],
                                 strerror(errno));
    if (traces[0] != NULL && traces[1] != NULL)
        code = compare(cli, out, err, traces);
    for (size_t i = 0; i < 2; i++)
        if (traces[i] != NULL)
            (void)fclose(traces[i]);
    free(cli);
    return code;
}
