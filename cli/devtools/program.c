#define _POSIX_C_SOURCE 200809L
#include "cli/devtools/program.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/host/file.h"
#include "common/exit_codes.h"
#include "home/assets.h"
#include "home/image.h"

#define FILE_BYTES_MAX ((size_t)256 << 20) /* with debug information */

static const char USAGE[] =
    "usage: tandem program COMMAND …\n\n"
    "  tandem program new DIR [--rust]\n"
    "      start a native program in C or Rust; `make` builds it\n"
    "  tandem program pack ELF\n"
    "      print its creation code, for a chain of protocol version 3\n"
    "  tandem program run ELF [CALLDATA…] [--constructor HEX]\n"
    "      create it in an empty state, call it, and show output, logs, gas and faults\n\n"
    "Exit: 0 done; 1 a call failed; 66 no such file; 73 DIR is there already; 78 no valid "
    "program.\n";

static int copy_file(const struct node_cli *cli, FILE *err, const char *name)
{
    char path[NODE_PATH_BYTES];
    struct td_bytes bytes;
    (void)node_asset_find(path, NODE_ASSET_SDK, name);
    uint8_t *file = node_file_read(err, "program new", path, 0, FILE_BYTES_MAX, &bytes.len);
    if (file == NULL)
        return NODE_EXIT_NO_INPUT;
    bytes.ptr = file;
    snprintf(path, sizeof path, "%s/%s", cli->words[0], name);
    const int code = td_file_replace(path, 0666, &bytes, 1) == 0
                         ? NODE_EXIT_OK
                         : node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", path, strerror(errno));
    free(file);
    return code;
}

static int new_program(const struct node_cli *cli, FILE *out, FILE *err, bool rust)
{
    const char *const names[] = {
        rust ? "main.rs" : "main.c", "Makefile", "program.ld", "runtime.c", "start.S", "tandem.h",
        rust ? "tandem.rs" : NULL,   NULL};
    int code = NODE_EXIT_OK;
    if (mkdir(cli->words[0], 0777) != 0)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", cli->words[0],
                             strerror(errno));
    for (size_t i = 0; names[i] != NULL && code == NODE_EXIT_OK; i++)
        code = copy_file(cli, err, names[i]);
    if (code == NODE_EXIT_OK)
        fprintf(out, "%s/%s is the program, and `make` in that folder builds it\n", cli->words[0],
                names[0]);
    return code;
}

/* With `arguments` it is run, and otherwise printed. */
static int pack(const struct node_cli *cli, FILE *out, FILE *err, const char *arguments)
{
    static struct node_packed packed;
    size_t len;
    uint8_t *elf = node_file_read(err, cli->spec->command, cli->words[0], 0, FILE_BYTES_MAX, &len);
    if (elf == NULL)
        return NODE_EXIT_NO_INPUT;
    const bool good = node_program_pack(&packed, td_bytes_of(elf, len));
    free(elf);
    if (!good)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s: %s", cli->words[0], packed.text);
    if (arguments != NULL)
        return node_program_try(cli, out, err, &packed, arguments);
    fputs("0x", out);
    for (size_t i = 0; i < packed.len; i++)
        fprintf(out, "%02x", packed.code[i]);
    fputc('\n', out);
    return NODE_EXIT_OK;
}

int node_program_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1], *arguments = NULL;
    const bool makes = strcmp(word, "new") == 0, runs = strcmp(word, "run") == 0;
    bool rust = false;
    if (!makes && !runs && strcmp(word, "pack") != 0) {
        const bool asked = strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
        fputs(USAGE, asked ? out : err);
        return asked ? NODE_EXIT_OK : NODE_EXIT_USAGE;
    }
    const struct node_cli_flag flags[] = {{.name = "--rust", .seen = &rust},
                                          {.name = "--constructor", .value = &arguments}};
    const struct node_cli_spec spec = {.command = makes  ? "program new"
                                                  : runs ? "program run"
                                                         : "program pack",
                                       .usage = USAGE,
                                       .flags = &flags[runs],
                                       .flag_count = makes || runs,
                                       .words_min = 1,
                                       .words_max = runs ? NODE_CLI_WORDS_MAX : 1};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc - 1, argv + 1);
    if (code == NODE_EXIT_OK && !cli.help)
        code = makes ? new_program(&cli, out, err, rust)
                     : pack(&cli, out, err, runs && arguments == NULL ? "" : arguments);
    node_cli_free(&cli);
    return code;
}
