#include "cli/home/guard.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "chain/batch/archive.h"
#include "common/exit_codes.h"
#include "home/guard_file.h"
#include "node/signer/halt.h"
#include "node/signer/history.h"
#include "node/signer/home.h"

/* ---- whose guard */

struct context {
    struct node_cli cli;
    char path[NODE_PATH_BYTES];
    struct store_guard_identity identity;
};

/* The signer's address and the chain's hash. */
static int identify(struct context *c, FILE *err, const char *key)
{
    struct node_key_file *file = calloc(1, sizeof *file);
    struct node_genesis *g = calloc(1, sizeof *g);
    TD_ASSERT(file != NULL && g != NULL);
    node_home_guard_path(c->path, &c->cli);
    int code = key == NULL ? node_signer_key(&c->cli, err, file)
                           : node_home_signer(&c->cli, err, key, file);
    if (code == NODE_EXIT_OK) {
        c->identity.validator = file->addr;
        code = node_home_genesis_brief(&c->cli, err, g);
    }
    if (code == NODE_EXIT_OK) {
        c->identity.genesis = g->genesis_hash;
        node_genesis_free(g);
    }
    free(file);
    free(g);
    return code;
}

static int open_guard(struct context *c, FILE *err, struct store_guard **out)
{
    struct store_error why;
    enum td_error e = store_guard_open(out, c->path, &c->identity, &why);
    return e == TD_OK ? NODE_EXIT_OK : node_home_guard_fail(&c->cli, err, e, &why);
}

static int record_of(struct context *c, FILE *err, const struct store_guard *g,
                     struct bft_guard *out)
{
    struct td_bytes bytes = store_guard_get(g, 0);
    enum td_error e = bft_guard_decode(out, bytes.ptr, bytes.len);
    return e == TD_OK ? NODE_EXIT_OK
                      : node_cli_fail(&c->cli, err, NODE_EXIT_CORRUPT,
                                      "%s: its record does not decode: %s%s", c->path,
                                      td_error_text(e), node_guard_advice(TD_E_CORRUPT));
}

static int begin(struct context *c, const struct node_cli_spec *spec, FILE *out, FILE *err,
                 int argc, char **argv, const char **key, bool writes)
{
    int code = node_cli_parse(&c->cli, spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !c->cli.help)
        code = node_cli_load(&c->cli, err);
    if (code != NODE_EXIT_OK || c->cli.help)
        return code;
    if (node_signer_is_remote(&c->cli) && writes)
        return node_cli_fail(&c->cli, err, NODE_EXIT_CONFIG,
                             "the guard is at the remote signer that signer.remote names\nRun this "
                             "in the signer's home; this node needs no guard of its own");
    if (node_signer_is_remote(&c->cli))
        node_cli_warn(&c->cli, err, "this is the node's copy; the remote signer's guard counts");
    return identify(c, err, *key);
}

static int set_retired(const struct context *c, FILE *err, bool retired)
{
    return node_home_guard_set_retired(c->path, retired) == 0
               ? NODE_EXIT_OK
               : node_cli_fail(&c->cli, err, NODE_EXIT_IO, "%s cannot be %s: %s", c->path,
                               retired ? "retired" : "revived", strerror(errno));
}

/* ---- new */

static int run_new(FILE *out, FILE *err, int argc, char **argv)
{
    const char *key = NULL;
    bool never_signed = false;
    const struct node_cli_flag flags[] = {{.name = "--key", .value = &key},
                                          {.name = "--never-signed", .seen = &never_signed}};
    const struct node_cli_spec spec = {
        .command = "guard new",
        .usage = "usage: tandem guard new [--key NAME] [--never-signed]\n\n"
                 "An empty guard.  On a running chain the node signs from the next epoch on,\n"
                 "even if the quorum needs it.  If the key has signed, first read\n"
                 "docs/operate/troubleshooting.md, \"Lost sign guard\".\n\n"
                 "  --never-signed  the key has signed nothing on this chain: do not wait",
        .flags = flags,
        .flag_count = 2};
    struct context c;
    struct store_error why;
    int code = begin(&c, &spec, out, err, argc, argv, &key, true);
    if (code == NODE_EXIT_OK && !c.cli.help) {
        enum td_error e = (never_signed ? node_home_guard_new : node_home_guard_replace)(
            c.path, &c.identity.validator, &c.identity.genesis, &why);
        struct store_guard *there = NULL;
        /* One that was made for an earlier draft of the genesis, and is still empty, follows. */
        if (e == TD_E_EXISTS && store_guard_open(&there, c.path, &c.identity, &why) == TD_E_RANGE &&
            node_home_guard_rebind(c.path, &c.identity.validator, &c.identity.genesis, false,
                                   &why) == TD_OK)
            e = TD_OK;
        store_guard_close(there);
        if (e == TD_OK)
            fprintf(out, "sign guard  %s\n", c.path);
        else
            code =
                node_cli_fail(&c.cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", c.path,
                              e == TD_E_EXISTS ? "is there already and stays as it is" : why.text);
    }
    node_cli_free(&c.cli);
    return code;
}

/* ---- show */

static void show_slot(FILE *out, bool json, const char *name, bool present, uint64_t epoch,
                      uint64_t round)
{
    if (json && present)
        fprintf(out, ",\"%s\":{\"epoch\":%" PRIu64 ",\"round\":%" PRIu64 "}", name, epoch, round);
    else if (json)
        fprintf(out, ",\"%s\":null", name);
    else if (present)
        fprintf(out, "%-12s epoch %" PRIu64 " round %" PRIu64 "\n", name, epoch, round);
    else
        fprintf(out, "%-12s never\n", name);
}

static void show(const struct context *c, FILE *out, const struct store_guard *store,
                 const struct bft_guard *g)
{
    char addr[TD_ADDR_TEXT_BYTES], genesis[TD_HASH_TEXT_BYTES];
    bool json = c->cli.json;
    td_addr_print(addr, &c->identity.validator);
    td_hash_print(genesis, &c->identity.genesis);
    fprintf(out,
            json ? "{\"validator\":\"%s\",\"genesis\":\"%s\",\"generation\":%" PRIu64
                 : "validator    %s\ngenesis      %s\nwrites       %" PRIu64 "\n",
            addr, genesis, store_guard_generation(store));
    show_slot(out, json, "proposal", g->present[BFT_SIGNED_PROPOSE - 1], g->propose.epoch,
              g->propose.round);
    show_slot(out, json, "vote", g->present[BFT_SIGNED_VOTE - 1], g->vote.epoch, g->vote.round);
    show_slot(out, json, "commit", g->present[BFT_SIGNED_COMMIT - 1], g->commit.epoch,
              g->commit.round);
    show_slot(out, json, "timeout", g->present[BFT_SIGNED_TIMEOUT - 1], g->timeout.epoch,
              g->timeout.round);
    fprintf(out,
            json ? ",\"attestedHeight\":%" PRIu64 ",\"batchHeight\":%" PRIu64 "}\n"
                 : "attested     height %" PRIu64 "\nbatch        height %" PRIu64 "\n",
            g->attest_height, g->batch_height);
}

static int run_show(FILE *out, FILE *err, int argc, char **argv)
{
    const char *key = NULL;
    const struct node_cli_flag flags[] = {{.name = "--key", .value = &key}};
    const struct node_cli_spec spec = {.command = "guard show",
                                       .prints_json = true,
                                       .usage =
                                           "usage: tandem guard show [--key NAME] [--json]\n\n"
                                           "The last message of each kind that the key signed.",
                                       .flags = flags,
                                       .flag_count = 1};
    struct context c;
    struct store_guard *store = NULL;
    struct bft_guard g;
    int code = begin(&c, &spec, out, err, argc, argv, &key, false);
    if (code == NODE_EXIT_OK && !c.cli.help) {
        code = open_guard(&c, err, &store);
        if (code == NODE_EXIT_OK)
            code = record_of(&c, err, store, &g);
        if (code == NODE_EXIT_OK)
            show(&c, out, store, &g);
        store_guard_close(store);
    }
    node_cli_free(&c.cli);
    return code;
}

/* ---- export */

static void print_hex(FILE *out, struct td_bytes bytes)
{
    fputs("0x", out);
    for (size_t i = 0; i < bytes.len; i++)
        fprintf(out, "%02x", bytes.ptr[i]);
}

static uint64_t newest_batch(const char *archive)
{
    char path[NODE_PATH_BYTES + 16u];
    uint64_t newest = 0, number;
    snprintf(path, sizeof path, "%s/batches", archive);
    DIR *folder = opendir(path);
    if (folder == NULL)
        return 0;
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;)
        if (node_cli_number(&number, entry->d_name, newest, UINT64_MAX))
            newest = number;
    closedir(folder);
    return newest;
}

/* A signer guards batches by number.  A node's record has only their hashes, but its archive has
 * the numbers. */
static bool find_last_batch(uint8_t out[NODE_GUARD_BATCH_BYTES], const struct context *c,
                            const struct bft_guard *g)
{
    const struct bft_batch_attest *last =
        &g->batch[(g->batch_next + BFT_GUARD_BATCHES - 1u) % BFT_GUARD_BATCHES];
    struct node_archive_batch b;
    char archive[NODE_PATH_BYTES];
    node_home_archive_path(archive, &c->cli);
    for (uint64_t number = last->height > 0 ? newest_batch(archive) : 0; number > 0; number--) {
        if (node_archive_batch(archive, number, &b) == TD_OK &&
            td_hash_eq(&b.hash, &last->batch_hash)) {
            node_guard_batch_encode(out, g->era, number);
            return true;
        }
    }
    return false;
}

static void print_export(const struct context *c, FILE *out, const struct store_guard *store,
                         const struct bft_guard *g)
{
    char addr[TD_ADDR_TEXT_BYTES], genesis[TD_HASH_TEXT_BYTES];
    uint8_t batch[NODE_GUARD_BATCH_BYTES];
    td_addr_print(addr, &c->identity.validator);
    td_hash_print(genesis, &c->identity.genesis);
    fprintf(out,
            "{\"format\":\"tandem-guard\",\"version\":1,\"validator\":\"%s\",\"genesis\":\"%s\","
            "\"generation\":%" PRIu64 ",\"slots\":{",
            addr, genesis, store_guard_generation(store));
    for (uint32_t i = 0, shown = 0; i < STORE_GUARD_SLOTS; i++) {
        struct td_bytes bytes = store_guard_get(store, i);
        if (i == NODE_GUARD_SLOT_BATCH && find_last_batch(batch, c, g) &&
            node_guard_batch_follows(batch, bytes))
            bytes = td_bytes_of(batch, sizeof batch);
        if (bytes.len == 0)
            continue;
        fprintf(out, "%s\"%" PRIu32 "\":\"", shown++ == 0 ? "" : ",", i);
        print_hex(out, bytes);
        fputc('"', out);
    }
    fputs("}}\n", out);
}

/* The export has no place for a halt, and the next home would start without it. */
static int refuse_if_halted(const struct context *c, FILE *err)
{
    char text[512];
    const int code = node_halt_check(c->path, text, sizeof text);
    return code == NODE_EXIT_OK ? code : node_cli_fail(&c->cli, err, code, "%s", text);
}

/* A signer that imported it would take its key for one that has never signed. */
static int refuse_empty_copy(const struct context *c, FILE *err, const struct bft_guard *g)
{
    bool has_signed = false;
    for (uint32_t i = 0; i < BFT_SIGNED_KINDS; i++)
        has_signed |= g->present[i];
    return has_signed || !node_signer_is_remote(&c->cli)
               ? NODE_EXIT_OK
               : node_cli_fail(&c->cli, err, NODE_EXIT_NO_INPUT,
                               "this node has sent no signature, so its copy is no history\nSee "
                               "docs/operate/keys.md, \"If the signer's guard is lost\"");
}

static int run_export(FILE *out, FILE *err, int argc, char **argv)
{
    const char *key = NULL;
    const struct node_cli_flag flags[] = {{.name = "--key", .value = &key}};
    const struct node_cli_spec spec = {
        .command = "guard export",
        .usage =
            "usage: tandem guard export [--key NAME] > FILE\n\n"
            "The key's history as JSON for `tandem guard import` on another machine.  Stop the "
            "node\nfirst.  The key then signs nothing here until a guard is imported, so this is "
            "no backup.",
        .flags = flags,
        .flag_count = 1};
    struct context c;
    struct store_guard *store = NULL;
    struct bft_guard g;
    int code = begin(&c, &spec, out, err, argc, argv, &key, false);
    if (code == NODE_EXIT_OK && !c.cli.help) {
        code = open_guard(&c, err, &store);
        if (code == NODE_EXIT_OK)
            code = record_of(&c, err, store, &g);
        if (code == NODE_EXIT_OK)
            code = refuse_if_halted(&c, err);
        if (code == NODE_EXIT_OK)
            code = refuse_empty_copy(&c, err, &g);
        if (code == NODE_EXIT_OK)
            code = set_retired(&c, err, true);
        if (code == NODE_EXIT_OK)
            print_export(&c, out, store, &g);
        if (code == NODE_EXIT_OK && !node_signer_is_remote(&c.cli))
            node_cli_warn(&c.cli, err, "the key now signs nothing in this home");
        store_guard_close(store);
    }
    node_cli_free(&c.cli);
    return code;
}

/* ---- import */

static bool read_import(struct context *c, FILE *err, const char *path, struct node_guard_file *in,
                        int *code)
{
    char why[160];
    size_t len;
    uint8_t *text = strcmp(path, "-") == 0 ? td_file_read_fd(0, NODE_GUARD_JSON_BYTES_MAX, &len)
                                           : td_file_read(path, NODE_GUARD_JSON_BYTES_MAX, &len);
    *code = NODE_EXIT_OK;
    if (text == NULL && errno == EFBIG)
        *code = node_cli_fail(&c->cli, err, NODE_EXIT_CONFIG,
                              "%s: more than %zu bytes: this is no export of a sign guard", path,
                              (size_t)NODE_GUARD_JSON_BYTES_MAX);
    else if (text == NULL)
        *code = node_cli_fail(&c->cli, err, errno == ENOENT ? NODE_EXIT_NO_INPUT : NODE_EXIT_IO,
                              "%s: %s", path, strerror(errno));
    else if (!node_guard_file_read(in, why, td_bytes_of(text, len), &c->identity))
        *code = node_cli_fail(&c->cli, err, NODE_EXIT_CONFIG, "%s%s", path, why);
    free(text);
    return *code == NODE_EXIT_OK;
}

/* Into the guard that is there. */
static int import_over(struct context *c, FILE *err, const struct node_guard_file *in,
                       struct store_guard *store)
{
    struct bft_guard old;
    struct store_error why;
    int code = record_of(c, err, store, &old);
    if (code != NODE_EXIT_OK)
        return code;
    const char *lowered = node_guard_lowered(&in->record, &old);
    if (lowered != NULL)
        return node_cli_fail(&c->cli, err, NODE_EXIT_SAFETY_HALT,
                             "refused: the guard here knows a later %s than the file\n"
                             "Nothing was changed; the file is older, or the key signed twice",
                             lowered);
    struct store_guard_item items[STORE_GUARD_SLOTS];
    size_t count = 0;
    /* A node hands back the number that it was once given, unless its archive has a later one. */
    for (const struct store_guard_item *item = in->items; item < in->items + in->count; item++)
        if (item->slot != NODE_GUARD_SLOT_BATCH ||
            (item->bytes.len == NODE_GUARD_BATCH_BYTES &&
             node_guard_batch_follows(item->bytes.ptr, store_guard_get(store, item->slot))))
            items[count++] = *item;
    if (store_guard_put(store, items, count, &why) != TD_OK)
        return node_cli_fail(&c->cli, err, NODE_EXIT_IO, "%s: %s", c->path, why.text);
    return NODE_EXIT_OK;
}

static int import_into(struct context *c, FILE *err, const struct node_guard_file *in)
{
    struct stat st;
    struct store_error why;
    struct store_guard *store = NULL;
    if (stat(c->path, &st) != 0 && errno == ENOENT) {
        enum td_error e = store_guard_create(c->path, &c->identity, in->items, in->count, &why);
        return e == TD_OK ? NODE_EXIT_OK
                          : node_cli_fail(&c->cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", c->path,
                                          why.text);
    }
    int code = open_guard(c, err, &store);
    if (code == NODE_EXIT_OK)
        code = import_over(c, err, in, store);
    store_guard_close(store);
    return code;
}

static int import_file(struct context *c, FILE *out, FILE *err, const char *path)
{
    struct node_guard_file in;
    int code;
    if (!read_import(c, err, path, &in, &code))
        return code;
    code = import_into(c, err, &in);
    node_guard_file_free(&in);
    if (code == NODE_EXIT_OK)
        code = set_retired(c, err, false);
    if (code == NODE_EXIT_OK)
        fprintf(out, "sign guard  %s\n", c->path);
    return code;
}

static int run_import(FILE *out, FILE *err, int argc, char **argv)
{
    const char *key = NULL;
    const struct node_cli_flag flags[] = {{.name = "--key", .value = &key}};
    const struct node_cli_spec spec = {
        .command = "guard import",
        .usage = "usage: tandem guard import FILE|- [--key NAME]\n\n"
                 "Takes over what the key signed elsewhere.  Refuses (exit 80) to forget "
                 "anything that is known here.",
        .flags = flags,
        .flag_count = 1,
        .words_min = 1,
        .words_max = 1};
    struct context c;
    int code = begin(&c, &spec, out, err, argc, argv, &key, true);
    if (code == NODE_EXIT_OK && !c.cli.help)
        code = import_file(&c, out, err, c.cli.words[0]);
    node_cli_free(&c.cli);
    return code;
}

int node_guard_run(FILE *out, FILE *err, int argc, char **argv)
{
    static const struct {
        const char *name;
        int (*run)(FILE *out, FILE *err, int argc, char **argv);
    } kinds[] = {
        {"new", run_new}, {"show", run_show}, {"export", run_export}, {"import", run_import}};
    static const char usage[] = "usage: tandem guard new|show|export|import [OPTION]…\n";
    if (argc < 2 || strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
        fputs(usage, argc < 2 ? err : out);
        return argc < 2 ? NODE_EXIT_USAGE : NODE_EXIT_OK;
    }
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (strcmp(argv[1], kinds[i].name) == 0)
            return kinds[i].run(out, err, argc - 1, argv + 1);
    fprintf(err, "tandem guard: unknown subcommand \"%.*s\"\n%s", node_cli_name_len(argv[1]),
            argv[1], usage);
    return NODE_EXIT_USAGE;
}
