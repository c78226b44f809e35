#include "cli/home/keys.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "common/keys/token.h"
#include "home/home.h"

/* What the four commands ask for; each fills its own part. */
#define IN_TOKEN                                                                                   \
    "a key in a token stays there\nCopy it with the token's own tools; see docs/operate/keys.md"

struct flags {
    const char *password_file, *source_password_file;
    bool no_guard, new_guard, light, unsafe_raw;
};

static void print_made(FILE *out, const struct node_cli *cli, const char *name,
                       const struct td_addr *addr, const struct td_pubkey *pub, const char *guard)
{
    char text[TD_ADDR_TEXT_BYTES], key[2u * TD_PUBKEY_BYTES + 3u], path[NODE_PATH_BYTES];
    td_addr_print(text, addr);
    TD_ASSERT(td_hex_encode(key, sizeof key, TD_HEX_PREFIXED, pub->b, TD_PUBKEY_BYTES) == TD_OK);
    node_home_key_path(path, cli, name);
    if (cli->json) {
        fprintf(out, "{\"name\":\"%s\",\"address\":\"%s\",\"key\":\"%s\",\"guard\":%s}\n", name,
                text, key, guard == NULL ? "false" : "true");
        return;
    }
    fprintf(out, "address     %s\npublic key  %s\nkeystore    %s\n", text, key, path);
    if (guard != NULL)
        fprintf(out, "sign guard  %s\n", guard);
}

static int check_name(const struct node_cli *cli, FILE *err, const char *name)
{
    if (node_key_name_good(name))
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                         "\"%.64s\" is no name of a key: letters, digits, - _ .", name);
}

/* The common end of new and import; secret NULL draws a key. */
static int finish_key(const struct node_cli *cli, FILE *out, FILE *err, const struct flags *f,
                      const char *name, const uint8_t *secret, bool guarded)
{
    char guard[NODE_PATH_BYTES];
    struct td_pubkey pub;
    struct td_addr addr;
    struct node_password password;
    const struct node_key_request what = {
        .name = name, .secret = secret, .password = &password, .light = f->light, .guard = guarded};
    node_home_guard_path(guard, cli);
    int code = node_home_password(cli, err, f->password_file, true, &password);
    if (code == NODE_EXIT_OK)
        code = node_home_key_create(cli, err, &what, &addr, &pub);
    node_password_wipe(&password);
    if (code == NODE_EXIT_OK)
        print_made(out, cli, name, &addr, &pub, guarded ? guard : NULL);
    return code;
}

static int begin(struct node_cli *cli, const struct node_cli_spec *spec, FILE *out, FILE *err,
                 int argc, char **argv)
{
    int code = node_cli_parse(cli, spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli->help)
        code = node_cli_load(cli, err);
    return code;
}

static int run_new(FILE *out, FILE *err, int argc, char **argv)
{
    struct flags f = {0};
    const struct node_cli_flag flags[] = {
        {.name = "--password-file", .value = &f.password_file},
        {.name = "--no-guard", .seen = &f.no_guard},
        {.name = "--light", .seen = &f.light},
    };
    const struct node_cli_spec spec = {
        .command = "keys new",
        .prints_json = true,
        .usage = "usage: tandem keys new [NAME] [--password-file F] [--no-guard] [--light]\n\n"
                 "Draws a validator key, writes HOME/keys/NAME.json (default: " NODE_KEY_VALIDATOR
                 ") and the sign guard.\n\n"
                 "  --password-file F  its first line encrypts the key; else it is asked for\n"
                 "  --no-guard         a key that does not sign blocks here; needs no genesis\n"
                 "  --light            4 MiB of scrypt in place of 256: quick, for tests",
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .words_max = 1,
    };
    struct node_cli cli;
    int code = begin(&cli, &spec, out, err, argc, argv);
    const char *name = cli.word_count > 0 ? cli.words[0] : NODE_KEY_VALIDATOR;
    if (code == NODE_EXIT_OK && !cli.help)
        code = check_name(&cli, err, name);
    if (code == NODE_EXIT_OK && !cli.help)
        code = finish_key(&cli, out, err, &f, name, NULL, !f.no_guard);
    node_cli_free(&cli);
    return code;
}

/* ---- list */

static void print_key(FILE *out, const struct node_key_file *k, bool json, bool first)
{
    char addr[TD_ADDR_TEXT_BYTES] = "";
    if (k->readable)
        td_addr_print(addr, &k->addr);
    if (json)
        fprintf(out, "%s{\"name\":\"%s\",\"address\":%s%s%s,\"good\":%s}", first ? "" : ",",
                k->name, k->readable ? "\"" : "", k->readable ? addr : "null",
                k->readable ? "\"" : "", k->readable ? "true" : "false");
    else
        fprintf(out, "%-16s %s%s\n", k->name, k->readable ? addr : "✗ ",
                k->readable ? "" : k->error.text);
}

static int run_list(FILE *out, FILE *err, int argc, char **argv)
{
    const struct node_cli_spec spec = {
        .command = "keys list",
        .prints_json = true,
        .usage = "usage: tandem keys list [--json]\n\nNames and addresses of HOME/keys/*.json."};
    struct node_cli cli;
    int code = begin(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help) {
        struct node_key_file *files = calloc(NODE_KEYS_MAX, sizeof *files);
        TD_ASSERT(files != NULL);
        size_t count;
        code = node_home_keys(&cli, err, files, NODE_KEYS_MAX, &count);
        fputs(cli.json ? "[" : "", out);
        for (size_t i = 0; i < count; i++) {
            print_key(out, &files[i], cli.json, i == 0);
            if (files[i].status == TD_E_RANGE)
                code = NODE_EXIT_KEY_ACCESS;
            else if (!files[i].readable && code == NODE_EXIT_OK)
                code = NODE_EXIT_CHECK_FAILED;
        }
        fputs(cli.json ? "]\n" : "", out);
        if (count == 0 && !cli.json && code == NODE_EXIT_OK)
            (void)node_home_signer(&cli, err, NULL, files); /* which says what to do */
        free(files);
    }
    node_cli_free(&cli);
    return code;
}

/* ---- import */

static bool is_stdin(const char *path)
{
    return path != NULL && (strcmp(path, "-") == 0 || strcmp(path, "/dev/stdin") == 0);
}

static int import_key(const struct node_cli *cli, FILE *out, FILE *err, const struct flags *f)
{
    struct td_secp_key key = {0};
    const char *opens =
        f->source_password_file != NULL ? f->source_password_file : f->password_file;
    int code = check_name(cli, err, cli->words[0]);
    if (code == NODE_EXIT_OK && is_stdin(cli->words[1]) &&
        (is_stdin(opens) || is_stdin(f->password_file)))
        code = node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "the key and a password cannot both come from standard input");
    if (code == NODE_EXIT_OK)
        code = node_token_is_uri(cli->words[1])
                   ? node_cli_fail(cli, err, NODE_EXIT_KEY_ACCESS, IN_TOKEN)
                   : node_home_key_open(cli, err, cli->words[1], opens, &key);
    if (code == NODE_EXIT_OK)
        code = finish_key(cli, out, err, f, cli->words[0], key.secret, f->new_guard);
    td_secp_key_reset(&key);
    if (code == NODE_EXIT_OK && !node_home_has_guard(cli))
        node_cli_warn(
            cli, err,
            "to sign blocks, this key needs a sign guard\nBring its history: tandem guard import "
            "FILE --home %s\nIf it has never signed: tandem guard new --never-signed --home %s",
            cli->home, cli->home);
    return code;
}

static int run_import(FILE *out, FILE *err, int argc, char **argv)
{
    struct flags f = {0};
    const struct node_cli_flag flags[] = {
        {.name = "--password-file", .value = &f.password_file},
        {.name = "--source-password-file", .value = &f.source_password_file},
        {.name = "--new-guard", .seen = &f.new_guard},
        {.name = "--light", .seen = &f.light},
    };
    const struct node_cli_spec spec = {
        .command = "keys import",
        .prints_json = true,
        .usage =
            "usage: tandem keys import NAME FILE|- [--password-file F] [--new-guard] [--light]\n\n"
            "Reads 64 hex digits or a version 3 keystore and writes HOME/keys/NAME.json.\n\n"
            "  --password-file F         encrypts the new file, and opens a keystore, unless\n"
            "  --source-password-file F  does\n"
            "  --new-guard               an empty sign guard: only for a key that never signed",
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .words_min = 2,
        .words_max = 2,
    };
    struct node_cli cli;
    int code = begin(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = import_key(&cli, out, err, &f);
    node_cli_free(&cli);
    return code;
}

/* ---- export */

static int export_key(const struct node_cli *cli, FILE *out, FILE *err, const struct flags *f)
{
    struct node_key_file file;
    struct node_password password;
    struct node_keystore_error why;
    char text[NODE_KEYSTORE_BYTES_MAX];
    struct td_secp_key key = {0};
    size_t len = 0;
    const char *name = cli->word_count > 0 ? cli->words[0] : NULL;
    char path[NODE_PATH_BYTES];
    if (f->password_file != NULL && !f->unsafe_raw)
        return node_cli_fail(
            cli, err, NODE_EXIT_USAGE,
            "--password-file goes with --unsafe-raw; a keystore keeps its password");
    node_home_key_path(path, cli, name != NULL && node_key_name_good(name) ? name : "");
    node_home_key_look(&file, path); /* exporting does not need the address */
    int code = file.unnamed ? NODE_EXIT_OK : node_home_signer(cli, err, name, &file);
    if (code != NODE_EXIT_OK)
        return code;
    if (node_token_is_uri(file.path))
        return node_cli_fail(cli, err, NODE_EXIT_KEY_ACCESS, IN_TOKEN);
    if (!f->unsafe_raw) {
        if (node_keystore_read(text, &len, &why, file.path) != TD_OK)
            return node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", file.path, why.text);
        fwrite(text, 1, len, out);
        return NODE_EXIT_OK;
    }
    code = node_home_password(cli, err, f->password_file, false, &password);
    if (code == NODE_EXIT_OK)
        code = node_home_unlock(cli, err, &file, &password, &key);
    node_password_wipe(&password);
    if (code == NODE_EXIT_OK) {
        char hex[2u * NODE_SECRET_BYTES + 3u];
        TD_ASSERT(td_hex_encode(hex, sizeof hex, TD_HEX_PREFIXED, key.secret, sizeof key.secret) ==
                  TD_OK);
        fprintf(out, "%s\n", hex);
        td_secret_wipe(hex, sizeof hex);
    }
    td_secp_key_reset(&key);
    return code;
}

static int run_export(FILE *out, FILE *err, int argc, char **argv)
{
    struct flags f = {0};
    const struct node_cli_flag flags[] = {
        {.name = "--password-file", .value = &f.password_file},
        {.name = "--unsafe-raw", .seen = &f.unsafe_raw},
    };
    const struct node_cli_spec spec = {
        .command = "keys export",
        .usage =
            "usage: tandem keys export [NAME] [--unsafe-raw --password-file F]\n\n"
            "Prints the encrypted keystore, or the bare key in hex.\n"
            "A validator key that moves must take its history along: `tandem guard export`.\n\n"
            "  --unsafe-raw  the bare key: whoever sees it can sign",
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .words_max = 1,
    };
    struct node_cli cli;
    int code = begin(&cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = export_key(&cli, out, err, &f);
    node_cli_free(&cli);
    return code;
}

int node_keys_run(FILE *out, FILE *err, int argc, char **argv)
{
    static const struct {
        const char *name;
        int (*run)(FILE *out, FILE *err, int argc, char **argv);
    } kinds[] = {
        {"new", run_new}, {"list", run_list}, {"import", run_import}, {"export", run_export}};
    static const char usage[] = "usage: tandem keys new|list|import|export [OPTION]…\n"
                                "`tandem keys new --help` and so on say more.\n";
    if (argc < 2 || strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
        fputs(usage, argc < 2 ? err : out);
        return argc < 2 ? NODE_EXIT_USAGE : NODE_EXIT_OK;
    }
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (strcmp(argv[1], kinds[i].name) == 0)
            return kinds[i].run(out, err, argc - 1, argv + 1);
    fprintf(err, "tandem keys: unknown subcommand \"%.*s\"\n%s", node_cli_name_len(argv[1]),
            argv[1], usage);
    return NODE_EXIT_USAGE;
}
