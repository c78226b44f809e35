#define _POSIX_C_SOURCE 200809L
#include "cli/devtools/program.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/host/file.h"
#include "cli/devtools/idl.h"
#include "common/exit_codes.h"
#include "home/assets.h"
#include "home/image.h"

#define FILE_BYTES_MAX ((size_t)256 << 20) /* with debug information */

static const char USAGE[] =
    "usage: tandem program COMMAND …\n\n"
    "  tandem program new DIR [--rust]\n"
    "      start a native program in C or Rust; `make` builds it\n"
    "  tandem program bind NAME.idl [--rust]\n"
    "      from a description of its functions, write into generated/ beside it the dispatch in\n"
    "      C or Rust, NAME.h or NAME.rs, the ABI, NAME.json, and a Solidity interface, NAME.sol\n"
    "  tandem program pack ELF\n"
    "      print its creation code, for a chain of protocol version 3 or later\n"
    "  tandem program run ELF [CALLDATA…] [--constructor HEX] [--value WEI]\n"
    "      create it in an empty state, make each call with WEI, and show output, logs, gas,\n"
    "      faults and what it prints\n\n"
    "Exit: 0 done; 1 a call failed; 66 no such file; 73 DIR is there already; 74 a file cannot be\n"
    "written; 78 no valid program or description.\n";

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
    const int code = td_file_replace_shared(path, 0666, &bytes, 1) == 0
                         ? NODE_EXIT_OK
                         : node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", path, strerror(errno));
    free(file);
    return code;
}

static int make_folder(const struct node_cli *cli, FILE *err, const char *path)
{
    return mkdir(path, 0777) == 0
               ? NODE_EXIT_OK
               : node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
}

static int new_program(const struct node_cli *cli, FILE *out, FILE *err, bool rust)
{
    static const char *const SHARED[] = {"counter.idl", "Makefile", "program.ld", "runtime.c",
                                         "libc.c",      "start.S",  "tandem.h",   NULL};
    static const char *const OF_C[] = {"main.c", "tandem_abi.h", NULL};
    static const char *const OF_RUST[] = {"main.rs",        "Cargo.toml",
                                          "tandem.rs",      "tandem/Cargo.toml",
                                          "tandem/lib.rs",  "tandem/abi.rs",
                                          "tandem/heap.rs", "tandem/storage.rs",
                                          "tandem/word.rs", NULL};
    const char *const *own = rust ? OF_RUST : OF_C;
    char crate[NODE_PATH_BYTES];
    snprintf(crate, sizeof crate, "%s/tandem", cli->words[0]);
    int code = make_folder(cli, err, cli->words[0]);
    if (rust && code == NODE_EXIT_OK)
        code = make_folder(cli, err, crate);
    for (size_t i = 0; SHARED[i] != NULL && code == NODE_EXIT_OK; i++)
        code = copy_file(cli, err, SHARED[i]);
    for (size_t i = 0; own[i] != NULL && code == NODE_EXIT_OK; i++)
        code = copy_file(cli, err, own[i]);
    if (code == NODE_EXIT_OK)
        fprintf(out,
                "%s/%s is the program, and `make` in that folder builds it\n"
                "%s/counter.idl describes its functions\n",
                cli->words[0], own[0], cli->words[0]);
    return code;
}

/* The code is written last, so that `make` repeats the command after a failure. */
static int write_bindings(const struct node_cli *cli, FILE *err, struct idl *d, const char *folder,
                          bool rust)
{
    const struct {
        const char *suffix;
        void (*write)(FILE *out, struct idl *d);
    } files[] = {{"json", idl_write_abi},
                 {"sol", idl_write_solidity},
                 {rust ? "rs" : "h", rust ? idl_write_rust : idl_write_c}};
    struct td_file_draft draft;
    (void)mkdir(folder, 0777); /* if that fails and matters, so does the first file */
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        const char *path = idl_text(d, "%s/%s.%s", folder, d->stem, files[i].suffix);
        const bool begun = td_file_begin_shared(&draft, path, 0666) == 0;
        if (begun)
            files[i].write(draft.stream, d);
        if (!begun || td_file_commit(&draft, TD_FILE_UNSYNCED) != 0)
            return node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", path, strerror(errno));
    }
    return NODE_EXIT_OK;
}

static int bind_description(const struct node_cli *cli, FILE *err, bool rust)
{
    const char *path = cli->words[0], *slash = strrchr(path, '/'),
               *name = slash != NULL ? slash + 1 : path, *dot = strrchr(name, '.');
    char stem[NODE_PATH_BYTES];
    struct idl d;
    size_t len;
    uint8_t *text = node_file_read(err, cli->spec->command, path, 0, IDL_TEXT_BYTES_MAX, &len);
    if (text == NULL)
        return NODE_EXIT_NO_INPUT;
    snprintf(stem, sizeof stem, "%.*s", dot != NULL ? (int)(dot - name) : (int)strlen(name), name);
    const int code =
        idl_parse(&d, stem, td_bytes_of(text, len))
            ? write_bindings(cli, err, &d, idl_text(&d, "%.*sgenerated", (int)(name - path), path),
                             rust)
            : node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s%s%.0" PRIu32 ": %s", path,
                            d.error_line > 0 ? ":" : "", d.error_line, d.error);
    idl_free(&d);
    free(text);
    return code;
}

/* With `arguments` it is run, and otherwise printed. */
static int pack(const struct node_cli *cli, FILE *out, FILE *err, const char *arguments,
                const char *wei)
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
        return node_program_try(cli, out, err, &packed, arguments, wei);
    fputs("0x", out);
    for (size_t i = 0; i < packed.len; i++)
        fprintf(out, "%02x", packed.code[i]);
    fputc('\n', out);
    return NODE_EXIT_OK;
}

int node_program_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1], *arguments = NULL, *wei = "0";
    const bool makes = strcmp(word, "new") == 0, runs = strcmp(word, "run") == 0,
               binds = strcmp(word, "bind") == 0;
    bool rust = false;
    if (!makes && !runs && !binds && strcmp(word, "pack") != 0) {
        const bool asked = strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
        fputs(USAGE, asked ? out : err);
        return asked ? NODE_EXIT_OK : NODE_EXIT_USAGE;
    }
    const struct node_cli_flag flags[] = {{.name = "--rust", .seen = &rust},
                                          {.name = "--constructor", .value = &arguments},
                                          {.name = "--value", .value = &wei}};
    const struct node_cli_spec spec = {.command = makes   ? "program new"
                                                  : binds ? "program bind"
                                                  : runs  ? "program run"
                                                          : "program pack",
                                       .usage = USAGE,
                                       .flags = &flags[runs],
                                       .flag_count = runs ? 2 : makes || binds,
                                       .words_min = 1,
                                       .words_max = runs ? NODE_CLI_WORDS_MAX : 1};
    struct node_cli cli;
    int code = node_cli_parse(&cli, &spec, out, err, argc - 1, argv + 1);
    if (code == NODE_EXIT_OK && !cli.help)
        code = makes   ? new_program(&cli, out, err, rust)
               : binds ? bind_description(&cli, err, rust)
                       : pack(&cli, out, err, runs && arguments == NULL ? "" : arguments, wei);
    node_cli_free(&cli);
    return code;
}
