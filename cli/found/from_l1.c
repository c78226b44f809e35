#define _POSIX_C_SOURCE 200809L
#include "cli/found/from_l1.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/clock.h"
#include "base/host/file.h"
#include "base/host/list.h"
#include "cli/found/init.h"
#include "common/exit_codes.h"
#include "home/l1_client.h"
#include "l1/deploy/genesis_file.h"
#include "l1/era/copy.h"
#include "l1/rebuild/snapshot.h"
#include "storage/chain_form.h"

#define PROGRESS_NS UINT64_C(2000000000)
/* For nodes and members to supply off-chain data; the next run continues. */
#define OFF_WAIT_NS (UINT64_C(300) * 1000000000)
#define FAIL(c, code, ...) node_cli_fail((c)->flags->cli, (c)->flags->err, code, __VA_ARGS__)

struct context {
    const struct node_from_l1 *flags;
    struct td_addr contract; /* --contract; zero: none */
    struct node_l1_at at;
    struct node_genesis genesis;
    bool has_genesis;
    uint64_t batches;
    char *node_list; /* the items of --from, each with a terminator */
    const char *nodes[L1_ENDPOINTS_MAX];
    uint32_t node_count;
    char database[NODE_PATH_BYTES], archive[NODE_PATH_BYTES];
    struct td_clock clock;
    uint64_t printed_ns, printed_slots;
};

static int read_flags(struct context *c)
{
    const struct node_from_l1 *f = c->flags;
    const char *rest = f->nodes;
    if (f->contract != NULL &&
        td_addr_parse(&c->contract, f->contract, strlen(f->contract)) != TD_OK)
        return FAIL(c, NODE_EXIT_USAGE, "--contract: \"%.60s\" is no address", f->contract);
    if (f->batches != NULL && !node_cli_number(&c->batches, f->batches, 0, INT64_MAX))
        return FAIL(c, NODE_EXIT_USAGE, "--batches: \"%.40s\" is no whole number", f->batches);
    if (f->snapshot != NULL)
        c->nodes[c->node_count++] = f->snapshot;
    const size_t size = (rest != NULL ? strlen(rest) : 0) + 1u;
    char *url = c->node_list = malloc(size);
    if (url == NULL)
        return FAIL(c, NODE_EXIT_INTERNAL, "out of memory");
    while (td_list_next(url, size - (size_t)(url - c->node_list), &rest, TD_LIST_TEXTS)) {
        if (url[0] == '\0')
            continue;
        if (c->node_count == L1_ENDPOINTS_MAX)
            return FAIL(c, NODE_EXIT_USAGE, "--from: at most %u nodes", L1_ENDPOINTS_MAX);
        c->nodes[c->node_count++] = url;
        url += strlen(url) + 1u;
    }
    return NODE_EXIT_OK;
}

static int endpoint_failed(const struct context *c)
{
    return FAIL(c, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s", l1_rpc_why(c->at.rpc));
}

/* ---- the home */

static int fetch_genesis(struct context *c)
{
    if (td_addr_is_zero(&c->contract))
        return FAIL(c, NODE_EXIT_USAGE,
                    "the home has no genesis\nName the chain with --contract ADDRESS, or its file "
                    "with --genesis FILE.");
    const enum td_error err = node_l1_genesis_fetch(&c->genesis, &c->at, &c->contract);
    c->has_genesis = err == TD_OK;
    if (err == TD_E_NOTFOUND)
        return FAIL(c, NODE_EXIT_NO_INPUT,
                    "L1 has no genesis file for %s\nCheck the address, or add --genesis FILE.",
                    c->flags->contract);
    return err == TD_OK ? NODE_EXIT_OK : endpoint_failed(c);
}

static int store_genesis(const struct context *c)
{
    char path[NODE_PATH_BYTES];
    struct td_file_draft file;
    node_cli_home_path(path, c->flags->cli, "genesis.json");
    if (td_file_begin_shared(&file, path, 0644) == 0) {
        const bool written = node_genesis_write(&c->genesis, file.stream) == 0;
        if (td_file_commit(&file, TD_FILE_SYNCED) == 0 && written)
            return NODE_EXIT_OK;
    }
    return FAIL(c, NODE_EXIT_IO, "%s: %s", path, strerror(errno));
}

static int check_chain(const struct context *c, const struct node_genesis *g)
{
    uint64_t l1_chain_id;
    if (td_addr_is_zero(&g->contract))
        return FAIL(c, NODE_EXIT_CONFIG, "this genesis names no contract on L1");
    if (!td_addr_is_zero(&c->contract) && !td_addr_eq(&c->contract, &g->contract))
        return FAIL(c, NODE_EXIT_CONFIG,
                    "the genesis names another contract than %s\nFor another chain, choose "
                    "another folder with --home DIR.",
                    c->flags->contract);
    if (l1_rpc_chain_id(c->at.rpc, &l1_chain_id) != TD_OK)
        return endpoint_failed(c);
    if (l1_chain_id != g->params.l1_chain_id)
        return FAIL(c, NODE_EXIT_CONFIG,
                    "the endpoint is of chain %" PRIu64 ", but the genesis names %" PRIu64 " as L1",
                    l1_chain_id, g->params.l1_chain_id);
    return NODE_EXIT_OK;
}

/* Nothing is written before L1 and the genesis are known to fit. */
static int make_home(struct context *c, struct node_init *init)
{
    struct node_cli *cli = c->flags->cli;
    int code = node_init_prepare(init);
    if (code == NODE_EXIT_OK)
        code = node_l1_connect(cli, init->err, NULL, &c->at.rpc);
    if (code == NODE_EXIT_OK && l1_rpc_head(c->at.rpc, L1_LATEST, &c->at.head) != TD_OK)
        code = endpoint_failed(c);
    const bool fetches = init->given == NULL;
    if (code == NODE_EXIT_OK && fetches)
        code = fetch_genesis(c);
    if (code == NODE_EXIT_OK)
        code = check_chain(c, fetches ? &c->genesis : &init->given->genesis);
    if (code == NODE_EXIT_OK)
        code = node_init_make(init);
    if (code != NODE_EXIT_OK)
        return code;
    if (fetches)
        return store_genesis(c);
    code = node_home_genesis(cli, init->err, &c->genesis);
    c->has_genesis = code == NODE_EXIT_OK;
    return code;
}

/* ---- the database */

static int count_batches(struct context *c)
{
    struct abi_status status;
    const enum td_error err = node_l1_read_status(&c->at, &c->genesis.contract, &status);
    if (err == TD_E_NOTFOUND)
        return FAIL(c, NODE_EXIT_CONFIG, "L1 has no chain at the genesis' contract address");
    if (err != TD_OK)
        return endpoint_failed(c);
    if (c->flags->batches == NULL)
        c->batches = status.proven;
    if (c->batches > status.committed)
        return FAIL(c, NODE_EXIT_USAGE, "--batches: L1 has only %" PRIu64, status.committed);
    if (c->batches > status.proven)
        node_cli_warn(c->flags->cli, c->flags->err,
                      "only %" PRIu64 " batches are proven; an escape or a new era drops the rest",
                      status.proven);
    return NODE_EXIT_OK;
}

static bool on_progress(void *ctx, const struct node_rebuild_progress *p)
{
    struct context *c = ctx;
    const uint64_t now = td_clock_mono_ns(&c->clock);
    if (now - c->printed_ns < PROGRESS_NS)
        return true;
    fprintf(c->flags->err,
            "batch %" PRIu64 " of %" PRIu64 ", block %" PRIu64 ", %" PRIu64 " slots a second\n",
            p->batches, c->batches, p->height,
            (p->slots - c->printed_slots) * 1000u / ((now - c->printed_ns) / 1000000u));
    c->printed_ns = now;
    c->printed_slots = p->slots;
    return true;
}

static void print_second_pass(void *ctx)
{
    const struct context *c = ctx;
    fputs(
        "the state from L1 is complete; adding the off-chain storage, which is safe to interrupt\n",
        c->flags->err);
}

/* Chunks are named by their hashes, so they fit any history, and may exist nowhere else. */
static int take_chunks_back(const struct context *c, long long replaced_at)
{
    char from[NODE_PATH_BYTES + 48u], to[NODE_PATH_BYTES + 8u];
    snprintf(from, sizeof from, "%s.replaced-%lld/chunks", c->archive, replaced_at);
    snprintf(to, sizeof to, "%s/chunks", c->archive);
    if (node_archive_open(c->archive) == TD_OK &&
        (td_file_rename(from, to) == 0 || errno == ENOENT))
        return NODE_EXIT_OK;
    return FAIL(c, NODE_EXIT_IO, "%s: %s\nMove it to %s.", from, strerror(errno), to);
}

/* A closed database has no log beside it. */
static int set_aside(const struct context *c, const char *why)
{
    const char *const paths[] = {c->archive, c->database};
    const long long now = (long long)time(NULL);
    char aside[NODE_PATH_BYTES + 32u];
    struct store_files files;
    store_chain_own_files(&files, c->database);
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        snprintf(aside, sizeof aside, "%s.replaced-%lld", paths[i], now);
        if (td_file_rename(paths[i], aside) != 0)
            return FAIL(c, NODE_EXIT_IO, "%s: %s", paths[i], strerror(errno));
    }
    if (!store_files_move(&files, aside))
        node_cli_warn(c->flags->cli, c->flags->err, "%s: files of %s are left here: %s",
                      files.folder, aside, strerror(errno));
    fprintf(c->flags->err, "%s; it is now %s.replaced-%lld\n", why, c->database, now);
    return take_chunks_back(c, now);
}

static int complain(const struct context *c, enum td_error err,
                    const struct node_rebuild_result *result)
{
    const char *why = result->why;
    if (err == TD_E_EXISTS)
        return FAIL(c, NODE_EXIT_CANT_CREATE,
                    "%s\nAdd --replace to set it aside and begin anew, or choose another --home.",
                    why);
    if (err == TD_E_BUSY)
        return FAIL(c, NODE_EXIT_RUNNING, "%s", why);
    if (err == TD_E_CORRUPT)
        return FAIL(c, NODE_EXIT_CORRUPT, "%s", why);
    if (err == TD_E_RANGE || err == TD_E_UNSUPPORTED)
        return FAIL(c, NODE_EXIT_CONFIG, "%s", why);
    return FAIL(c,
                err == TD_E_NOTFOUND ? NODE_EXIT_NO_INPUT
                : result->unanswered ? NODE_EXIT_UNAVAILABLE
                                     : NODE_EXIT_IO,
                "%s\nThe same command goes on from here.", why);
}

/* The second pass alone, with each database that was set aside as a source, until one suffices. */
static void search_former(const struct node_rebuild_options *options,
                          struct node_rebuild_result *result)
{
    struct node_rebuild_options only = *options;
    char pattern[NODE_PATH_BYTES + 32u];
    glob_t found;
    only.only_off_chain = true;
    only.l1.off_wait_ns /= 10u; /* the members have had their time */
    snprintf(pattern, sizeof pattern, "%s.*ed-*[0-9]", options->database); /* dropped, replaced */
    if (glob(pattern, 0, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc && result->lacks_off_tree; i++) {
        struct node_rebuild_result added;
        struct store_error error;
        if (store_chain_reader_open(&only.chunks, found.gl_pathv[i],
                                    &options->genesis->genesis_hash, &error) != TD_OK)
            continue;
        result->lacks_off_tree = node_rebuild(&only, &added) != TD_OK;
        store_chain_reader_close(only.chunks);
    }
    globfree(&found);
}

/* Whether the database has all wanted batches, as L1 has them.  *at is then where it stands. */
static bool is_up_to_date(const struct context *c, struct node_rebuild_progress *at)
{
    const struct node_era_copy home = {
        .genesis = &c->genesis, .l1 = c->at, .source = c->database, .batches = c->batches};
    struct node_era_fork fork;
    struct node_era_tip tip;
    struct store_error error;
    if (node_era_fork_find(&fork, &home, &error) != TD_OK || fork.batches < c->batches ||
        fork.needs_closing || node_era_tip_read(&tip, &c->genesis, c->database, &error) != TD_OK)
        return false;
    at->batches = tip.batches;
    at->height = tip.cursor.number;
    at->leaves = tip.cursor.leaf_count;
    return true;
}

/* A node may have gone on without the off-chain tree; `state` says where it stands.  False unless
 * it has got the tree now, and lacks nothing else. */
static bool add_off_tree(const struct context *c, const struct node_rebuild_options *options,
                         struct node_rebuild_result *state)
{
    struct node_rebuild_options only = *options;
    struct node_rebuild_result added;
    only.only_off_chain = true;
    const enum td_error err = node_rebuild(&only, &added);
    if (err == TD_E_EXISTS)
        return false;
    added.lacks_off_tree = err != TD_OK;
    search_former(options, &added);
    if (added.lacks_off_tree)
        node_cli_warn(c->flags->cli, c->flags->err, "the off-chain storage is missing: %s",
                      added.why);
    else
        node_cli_warn(c->flags->cli, c->flags->err,
                      "only the off-chain storage was added, since %s\nStart the node, or add "
                      "--replace for the state that L1 has",
                      state->why);
    state->at = added.at;
    return !added.lacks_off_tree && is_up_to_date(c, &state->at);
}

/* With --snapshot, a home without a database begins with that. */
static enum td_error rebuild(struct context *c, const struct node_rebuild_options *options,
                             struct node_rebuild_result *result)
{
    struct node_rebuild_options draft = *options;
    *result = (struct node_rebuild_result){.why = ""};
    draft.before_off_chain = NULL; /* a snapshot's database is not in place by then */
    c->printed_ns = td_clock_mono_ns(&c->clock);
    c->printed_slots = 0;
    const enum td_error err = c->flags->snapshot == NULL
                                  ? TD_OK
                                  : node_rebuild_from_snapshot(&draft, c->flags->snapshot, result);
    if (err == TD_E_UNSUPPORTED || (err == TD_OK && result->lacks_off_tree))
        node_cli_warn(c->flags->cli, c->flags->err, "going on without the snapshot: %s",
                      result->why);
    c->printed_slots = 0;
    return err == TD_OK || err == TD_E_UNSUPPORTED ? node_rebuild(options, result) : err;
}

static int fill_database(struct context *c, struct node_rebuild_progress *out)
{
    const struct node_cli *cli = c->flags->cli;
    struct node_rebuild_options options = {
        .genesis = &c->genesis,
        .database = c->database,
        .archive = c->archive,
        .cache_bytes = (size_t)node_config_number(&cli->config, NODE_OPT_STORAGE_CACHE_BYTES),
        .batches = c->batches,
        .l1 = {.rpc = c->at.rpc,
               .contract = c->genesis.contract,
               .head = c->at.head,
               .nodes = c->nodes,
               .node_count = c->node_count,
               .options = &cli->config,
               .archive = c->archive,
               .off_wait_ns = OFF_WAIT_NS},
        .progress = on_progress,
        .before_off_chain = print_second_pass,
        .ctx = c};
    struct node_rebuild_result result;
    node_cli_path(c->database, cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    node_home_archive_path(c->archive, cli);
    enum td_error err = rebuild(c, &options, &result);
    if (err == TD_E_EXISTS && c->flags->replace) {
        const int code = set_aside(c, result.why);
        if (code != NODE_EXIT_OK)
            return code;
        err = rebuild(c, &options, &result);
    } else if (err == TD_E_EXISTS && result.went_on && add_off_tree(c, &options, &result)) {
        err = TD_OK;
    }
    if (err == TD_OK)
        search_former(&options, &result);
    if (err == TD_OK && result.lacks_off_tree)
        node_cli_warn(cli, c->flags->err,
                      "the off-chain storage is missing: %s\nAll else is complete, and can be "
                      "withdrawn. Run the command again to add it",
                      result.why);
    *out = result.at;
    return err == TD_OK ? NODE_EXIT_OK : complain(c, err, &result);
}

int node_from_l1_run(const struct node_from_l1 *flags, struct node_rebuild_progress *out)
{
    char summary[1]; /* of `tandem init`, which is not shown */
    struct context c = {.flags = flags, .clock = td_clock_system()};
    struct node_init init = {
        .cli = flags->cli,
        .out = fmemopen(summary, sizeof summary, "w"),
        .err = flags->err,
        .flags = {
            .genesis = flags->genesis, .l1 = flags->l1, .existing_chain = true, .follower = true}};
    int code = init.out == NULL ? FAIL(&c, NODE_EXIT_INTERNAL, "out of memory") : read_flags(&c);
    if (code == NODE_EXIT_OK)
        code = make_home(&c, &init);
    node_init_free(&init);
    if (code == NODE_EXIT_OK)
        code = count_batches(&c);
    if (code == NODE_EXIT_OK)
        code = fill_database(&c, out);
    if (init.out != NULL)
        fclose(init.out);
    if (c.has_genesis)
        node_genesis_free(&c.genesis);
    l1_rpc_free(c.at.rpc);
    free(c.node_list);
    return code;
}
