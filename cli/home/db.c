#define _POSIX_C_SOURCE 200809L
#include "cli/home/db.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "chain/blocks/convert.h"
#include "chain/snapshot/load.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "node/index/lookup.h"
#include "storage/files_leftover.h"

#define DATABASE_IN_HOME "data/chain.db"

struct options {
    struct node_cli cli;
    const char *file; /* the copy; NULL for check and convert */
    bool has_genesis;
    struct td_hash genesis;
    char path[NODE_PATH_BYTES];
};

static const char USAGE[] =
    "usage: tandem db check [OPTION]… | backup [OPTION]… FILE | restore [OPTION]… FILE\n"
    "       tandem db convert --to log|rows [OPTION]…\n"
    "\n"
    "  check    every row against its checksum, and the database's own structure\n"
    "  backup   write a copy to FILE, which must not be there; the node may run\n"
    "  restore  check the copy FILE and put it in place; the node must not run, and an old\n"
    "           database must have been moved away\n"
    "  convert  move the state into a page log, which is faster for a large chain, or back into\n"
    "           rows, which release 0.3 opens; the node must not run; safe to interrupt\n"
    "\n"
    "  --home DIR       the node's home (~/.tandem), with its storage.path or " DATABASE_IN_HOME
    "\n"
    "  --database FILE  the database itself\n"
    "  --genesis HASH   refuse a database of any other chain\n"
    "\n"
    "Exit: 0 done; 64 usage; 66 no such file; 73 FILE is there already; 74 input or output\n"
    "failed; 78 another genesis or version; 82 damaged; 83 a node is running.";

/* The database's path: as given, or the one that `tandem start` would open.  A given one needs no
 * configuration, so that a broken one does not stand in the way. */
static int find_database(struct options *o, FILE *err, const char *given)
{
    const int code =
        given == NULL || o->cli.setting_count > 0 ? node_cli_load(&o->cli, err) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    if (given == NULL)
        return node_home_database(&o->cli, err, o->path);
    return (size_t)snprintf(o->path, sizeof o->path, "%s", given) < sizeof o->path
               ? NODE_EXIT_OK
               : node_cli_fail(&o->cli, err, NODE_EXIT_USAGE,
                               "the path after --database is too long");
}

static int report(const struct options *o, FILE *err, enum td_error e,
                  const struct store_error *error)
{
    return node_cli_fail(&o->cli, err, node_home_database_exit(e), "%s",
                         error->text[0] != '\0' ? error->text : td_error_text(e));
}

/* One line that is written over, on a terminal only. */
static void show_progress(void *ctx, uint64_t done, uint64_t all)
{
    FILE *err = ctx;
    unsigned percent = all == 0 ? 100u : (unsigned)(done * 100u / all);
    fprintf(err, "\rchecking: %" PRIu64 " of %" PRIu64 " rows, %u%%", done, all, percent);
    if (done == all)
        fprintf(err, "; then the structure\n");
    fflush(err);
}

static int with_reader(struct options *o, FILE *out, FILE *err, bool backup)
{
    struct store_chain_reader *r;
    struct store_error error;
    const struct td_hash *genesis = &o->genesis;
    enum td_error e = TD_OK;
    error.text[0] = '\0';
    if (!o->has_genesis) /* what the file says: it is the operator's own */
        e = store_chain_identity(o->path, &o->genesis, &error);
    if (e == TD_OK)
        e = store_chain_reader_open(&r, o->path, genesis, &error);
    if (e != TD_OK)
        return report(o, err, e, &error);
    if (backup)
        e = node_chain_backup(r, o->file, &error);
    else
        e = store_chain_check(r, isatty(fileno(err)) == 1 ? show_progress : NULL, err, &error);
    if (!backup && e == TD_OK)
        e = node_chain_verify(r, &error);
    store_chain_reader_close(r);
    if (e != TD_OK)
        return report(o, err, e, &error);
    fprintf(out, backup ? "%s: copied to %s\n" : "%s: no damage found\n", o->path, o->file);
    return NODE_EXIT_OK;
}

static int restore(struct options *o, FILE *out, FILE *err)
{
    struct store_error error;
    enum td_error e =
        store_chain_restore(o->file, o->path, o->has_genesis ? &o->genesis : NULL, &error);
    if (e != TD_OK)
        return report(o, err, e, &error);
    e = node_snapshot_forget(o->path, &error);
    if (e != TD_OK)
        return report(o, err, e, &error);
    fprintf(out, "%s: checked and restored to %s\n", o->file, o->path);
    return NODE_EXIT_OK;
}

static void show_leaves(void *ctx, uint64_t done, uint64_t all)
{
    FILE *err = ctx;
    fprintf(err, "\rconverting the state: %3u%%%s", (unsigned)(done * 100u / all),
            done == all ? "\n" : "");
    fflush(err);
}

/* Opening a writer would already migrate a database of release 0.1. */
static bool is_in_rows(const struct options *o)
{
    struct store_chain_reader *r;
    struct store_error error;
    struct store_files files;
    const bool rows =
        store_chain_inspect(&r, o->path, o->has_genesis ? &o->genesis : NULL, &error) == TD_OK &&
        store_chain_files(r, &files) == TD_E_NOTFOUND;
    store_chain_reader_close(r);
    return rows;
}

static int convert(const struct options *o, FILE *out, FILE *err, bool to_log)
{
    struct store_error error = {.text = ""};
    struct store_chain_options store = {.genesis = o->genesis};
    struct node_conversion c = {.path = o->path,
                                .progress = isatty(fileno(err)) == 1 ? show_leaves : NULL,
                                .ctx = err,
                                .error = &error};
    struct store_leftover left;
    if (!to_log && !store_leftover_find(&left, o->path) && is_in_rows(o)) {
        fprintf(out, "%s: the state is in rows already\n", o->path);
        return NODE_EXIT_OK;
    }
    enum td_error e =
        o->has_genesis ? TD_OK : store_chain_identity(o->path, &store.genesis, &error);
    if (e == TD_OK)
        e = store_chain_open(&c.writer, o->path, &store, &error);
    if (e == TD_OK)
        e = store_chain_reader_open(&c.reader, o->path, &store.genesis, &error);
    if (e == TD_OK)
        e = to_log ? node_convert_to_log(&c) : node_convert_to_rows(&c);
    if (e == TD_OK && !to_log)
        node_lookup_remove(o->path);
    store_chain_reader_close(c.reader);
    store_chain_close(c.writer);
    if (e != TD_OK)
        return report(o, err, e, &error);
    fprintf(out, "%s: the state is in %s\n", o->path, to_log ? "the page log" : "rows");
    if (!to_log && store_leftover_find(&left, o->path))
        node_cli_warn(&o->cli, err, "%s could not be emptied; the node's next start tries again",
                      left.files.folder);
    if (!to_log && o->cli.loaded && node_config_number(&o->cli.config, NODE_OPT_STORAGE_FORM) != 0)
        node_cli_warn(&o->cli, err, "storage.form is \"log\", so the next start converts it again");
    return NODE_EXIT_OK;
}

int node_db_run(FILE *out, FILE *err, int argc, char **argv)
{
    const char *word = argc < 2 ? "" : argv[1], *database = NULL, *genesis = NULL, *to = "";
    const bool check = strcmp(word, "check") == 0, backup = strcmp(word, "backup") == 0;
    const bool converts = strcmp(word, "convert") == 0;
    const bool known = check || backup || converts || strcmp(word, "restore") == 0;
    const struct node_cli_flag flags[] = {{.name = "--database", .value = &database},
                                          {.name = "--genesis", .value = &genesis},
                                          {.name = "--to", .value = &to}};
    const struct node_cli_spec spec = {.command = "db",
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = converts ? 3 : 2,
                                       .words_min = !check && !converts,
                                       .words_max = !check && !converts};
    struct options o = {.has_genesis = false};
    bool help = false, home = false; /* cli.home_given is also true of TANDEM_HOME */
    for (int i = 1; i < argc; i++) {
        help = help || strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0;
        home = home || strcmp(argv[i], "--home") == 0 || strncmp(argv[i], "--home=", 7) == 0;
    }
    if (argc < 2 || (help && !known)) {
        fprintf(help ? out : err, "%s\n", USAGE);
        return help ? NODE_EXIT_OK : NODE_EXIT_USAGE;
    }
    if (!known) {
        fprintf(
            err,
            "tandem db: unknown command \"%.*s\"\n`tandem db --help` lists commands and options.\n",
            node_cli_name_len(word), word);
        return NODE_EXIT_USAGE;
    }
    int code = node_cli_parse(&o.cli, &spec, out, err, argc - 1, argv + 1);
    if (code != NODE_EXIT_OK || o.cli.help)
        return code;
    if (home && database != NULL)
        return node_cli_fail(&o.cli, err, NODE_EXIT_USAGE, "--home or --database, not both");
    if (converts && strcmp(to, "log") != 0 && strcmp(to, "rows") != 0)
        return node_cli_fail(&o.cli, err, NODE_EXIT_USAGE, "convert needs --to log or --to rows");
    o.file = o.cli.words[0];
    o.has_genesis = genesis != NULL;
    if (o.has_genesis && td_hex_decode_fixed(o.genesis.b, TD_HASH_BYTES, TD_HEX_PREFIXED, genesis,
                                             strlen(genesis)) != TD_OK)
        return node_cli_fail(&o.cli, err, NODE_EXIT_USAGE,
                             "--genesis takes 0x and 64 hexadecimal digits, not \"%.64s\"",
                             genesis);
    code = find_database(&o, err, database);
    if (code == NODE_EXIT_OK && converts)
        code = convert(&o, out, err, strcmp(to, "log") == 0);
    else if (code == NODE_EXIT_OK)
        code = check || backup ? with_reader(&o, out, err, backup) : restore(&o, out, err);
    node_cli_free(&o.cli);
    return code;
}
