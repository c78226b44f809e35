#define _POSIX_C_SOURCE 200809L
#include "cli/home/snapshot.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/host/clock.h"
#include "base/host/draft.h"
#include "chain/snapshot/load.h"
#include "chain/snapshot/make.h"
#include "common/exit_codes.h"
#include "home/home.h"

/* Between looks at the database: blocks that end a batch stand for an interval, 1 s by default. */
#define LOOK_NS 20000000L
#define TELL_NS UINT64_C(2000000000)
/* Without a new block for so long nobody makes any. */
#define STILL_NS UINT64_C(15000000000)

static const char USAGE[] =
    "usage: tandem snapshot make|load [--home DIR] FILE\n"
    "\n"
    "  make  write the state after a recent block to FILE, from the database of a node that runs;\n"
    "        waits for the end of a batch, which can take an hour on an idle chain\n"
    "  load  check FILE against what a quorum signed, and fill a new database with it\n"
    "\n"
    "The home needs the chain's genesis.json.  Exit: 0 done; 1 no snapshot can be made now; 64\n"
    "usage; 66 no such file; 73 the output is there already; 74 input or output failed; 82 FILE is "
    "no\n"
    "snapshot of this chain; 83 a node is running.\n";

struct context {
    struct node_cli cli;
    struct node_genesis genesis;
    struct td_secp *secp;
    const char *file;
    char database[NODE_PATH_BYTES];
    FILE *err;
    struct td_clock clock;
    uint64_t told_ns;
};

static bool time_to_tell(struct context *c)
{
    uint64_t now = td_clock_mono_ns(&c->clock);
    if (now - c->told_ns < TELL_NS)
        return false;
    c->told_ns = now;
    return true;
}

static void wait_a_little(void)
{
    const struct timespec t = {.tv_nsec = LOOK_NS};
    nanosleep(&t, NULL);
}

/* ---- make */

#define BATCH_TRIES 3u

struct waiting {
    uint64_t height, since_ns;
};

/* False: the chain stands still. */
static bool moves(struct context *c, struct store_chain_reader *r, struct waiting *w,
                  const char *what)
{
    uint64_t final, executed, now = td_clock_mono_ns(&c->clock);
    if (store_chain_heights(r, &final, &executed) == TD_OK && executed != w->height)
        *w = (struct waiting){executed, now};
    if (time_to_tell(c))
        fprintf(c->err, "block %" PRIu64 ": waiting for %s\n", w->height, what);
    return now - w->since_ns < STILL_NS;
}

/* Waits for the end of a batch that is not below block `lowest`. */
static enum td_error begin(struct context *c, struct store_chain_reader *r, const char *path,
                           uint64_t lowest, struct node_snapshot_making **m)
{
    struct waiting w = {.since_ns = td_clock_mono_ns(&c->clock)};
    *m = NULL;
    while (w.height < lowest) {
        if (!moves(c, r, &w, "the node to catch up"))
            return TD_E_NOTFOUND;
        wait_a_little();
    }
    for (;;) {
        enum td_error err = store_chain_read_begin(r);
        if (err != TD_OK)
            return err;
        err = node_snapshot_begin(m, &c->genesis, r, path, NULL);
        store_chain_read_end(r);
        if ((err != TD_E_RANGE && err != TD_E_NOTFOUND) || !moves(c, r, &w, "the end of a batch"))
            return err;
        wait_a_little();
    }
}

static enum td_error finish(struct context *c, struct store_chain_reader *r,
                            struct node_snapshot_making *m)
{
    struct waiting w = {.since_ns = td_clock_mono_ns(&c->clock)};
    enum td_error err = node_snapshot_finish(m, r);
    while (err == TD_E_NOTFOUND && moves(c, r, &w, "its certificates")) {
        wait_a_little();
        err = node_snapshot_finish(m, r);
    }
    return err;
}

static int make(struct context *c, FILE *out)
{
    struct store_chain_reader *r;
    struct store_error why;
    struct node_snapshot_making *m = NULL;
    struct td_draft draft;
    if (access(c->file, F_OK) == 0)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CANT_CREATE, "%s is there already",
                             c->file);
    enum td_error err = store_chain_reader_open(&r, c->database, &c->genesis.genesis_hash, &why);
    if (err != TD_OK)
        return node_cli_fail(&c->cli, c->err, node_home_database_exit(err), "%s", why.text);
    if (td_draft_begin(&draft, c->file) != 0) {
        const int cause = errno;
        store_chain_reader_close(r);
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_IO, "%s: %s", c->file, strerror(cause));
    }
    /* A node that was catching up may never get the certificates of the blocks that it has synced,
     * but gets those of later ones. */
    uint64_t final = 0, executed;
    for (uint32_t tries = 0; tries == 0 || (tries < BATCH_TRIES && err == TD_E_RANGE && m != NULL);
         tries++) {
        node_snapshot_making_free(m);
        (void)unlink(draft.path);
        err = begin(c, r, draft.path, final, &m);
        if (err == TD_OK)
            err = finish(c, r, m);
        if (err == TD_E_RANGE && store_chain_heights(r, &final, &executed) != TD_OK)
            err = TD_E_IO;
    }
    const bool has_begun = m != NULL;
    uint64_t height = m == NULL ? 0 : node_snapshot_making_height(m);
    node_snapshot_making_free(m);
    store_chain_reader_close(r);
    const bool published = err == TD_OK && td_draft_publish(&draft, c->file) == 0;
    td_draft_end(&draft);
    if (err == TD_OK && !published)
        return node_cli_fail(&c->cli, c->err,
                             errno == EEXIST ? NODE_EXIT_CANT_CREATE : NODE_EXIT_IO, "%s: %s",
                             c->file, strerror(errno));
    if (err == TD_OK) {
        fprintf(out, "%s: the state after block %" PRIu64 "\n", c->file, height);
        return NODE_EXIT_OK;
    }
    if (err == TD_E_RANGE || err == TD_E_NOTFOUND)
        return node_cli_fail(
            &c->cli, c->err, NODE_EXIT_CHECK_FAILED,
            "%s\nStart the node of this home, and try again once `tandem status` says "
            "ready.",
            has_begun ? "the certificates of a batch did not come"
                      : "no batch ends: there are no new blocks");
    const bool sets = err == TD_E_UNSUPPORTED || err == TD_E_LIMIT;
    return node_cli_fail(&c->cli, c->err,
                         sets ? NODE_EXIT_CHECK_FAILED : node_home_database_exit(err), "%s: %s",
                         c->file, node_snapshot_making_why(err));
}

/* ---- load */

static bool tell(void *ctx, uint32_t done, uint32_t all)
{
    struct context *c = ctx;
    if (time_to_tell(c))
        fprintf(c->err, "part %" PRIu32 " of %" PRIu32 "\n", done, all);
    return true;
}

static int load(struct context *c, FILE *out)
{
    const struct node_snapshot_progress progress = {c, tell};
    struct store_error why;
    uint64_t height;
    if (access(c->database, F_OK) == 0)
        return node_cli_fail(
            &c->cli, c->err, NODE_EXIT_CANT_CREATE,
            "%s is there already\nMove it away first, with its -wal, -shm and .pages.",
            c->database);
    enum td_error err =
        node_snapshot_load(c->file, c->database, &c->genesis, c->secp, &progress, &height, &why);
    if (err == TD_OK)
        err = node_snapshot_adopt(c->database, &why);
    if (err != TD_OK)
        return node_cli_fail(&c->cli, c->err, node_home_database_exit(err), "%s", why.text);
    fprintf(out, "%s: the state after block %" PRIu64 "\n", c->database, height);
    return NODE_EXIT_OK;
}

static int run(struct context *c, FILE *out)
{
    bool makes = strcmp(c->cli.words[0], "make") == 0;
    if (!makes && strcmp(c->cli.words[0], "load") != 0)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "\"%.40s\" is neither make nor load",
                             c->cli.words[0]);
    c->file = c->cli.words[1];
    c->secp = td_secp_new();
    c->clock = td_clock_system();
    c->told_ns = td_clock_mono_ns(&c->clock);
    if (c->secp == NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_INTERNAL, "no memory or no randomness");
    int code = node_home_database(&c->cli, c->err, c->database);
    if (code == NODE_EXIT_OK)
        code = node_home_genesis(&c->cli, c->err, &c->genesis);
    if (code != NODE_EXIT_OK)
        return code;
    code = makes ? make(c, out) : load(c, out);
    node_genesis_free(&c->genesis);
    return code;
}

int node_snapshot_run(FILE *out, FILE *err, int argc, char **argv)
{
    static const struct node_cli_spec SPEC = {
        .command = "snapshot", .usage = USAGE, .words_min = 2, .words_max = 2};
    struct context *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NODE_EXIT_INTERNAL;
    c->err = err;
    int code = node_cli_parse(&c->cli, &SPEC, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !c->cli.help) {
        code = node_cli_load(&c->cli, err);
        if (code == NODE_EXIT_OK)
            code = run(c, out);
        node_cli_free(&c->cli);
    }
    td_secp_free(c->secp);
    free(c);
    return code;
}
