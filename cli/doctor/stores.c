/* What the daemons keep on disk, opened by their own code in its mode that changes nothing: the
 * chain database with the sign guard, the archive, outboxes, the job store, a committee's data. */
#define _POSIX_C_SOURCE 200809L
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "chain/batch/archive.h"
#include "chain/batch/settling.h"
#include "chain/snapshot/load.h"
#include "cli/doctor/doctor_internal.h"
#include "common/exit_codes.h"
#include "common/json/json.h"
#include "l1/era/home.h"
#include "node/shell/shell.h"
#include "services/worker/worker.h"
#include "settlement/client/outbox_file.h"
#include "settlement/client/sender.h"

static bool has_endpoints(const struct doctor *d)
{
    return node_config_count(&d->cli.config, NODE_OPT_L1_ENDPOINTS) > 0;
}

/* ---- the node's */

static void discard(void *ctx, const char *line, size_t len)
{
    (void)ctx, (void)line, (void)len;
}

static void check_chain(struct doctor *d, const char *path, struct store_chain_reader *reader)
{
    const struct node_config *c = &d->cli.config;
    char guard[NODE_PATH_BYTES], archive[NODE_PATH_BYTES];
    struct node_shell_error why;
    struct td_log log;
    struct node_genesis *genesis = malloc(sizeof *genesis); /* for its era; it borrows the rest */
    TD_ASSERT(genesis != NULL);
    *genesis = *d->genesis;
    td_log_init(&log, TD_LOG_INFO, TD_LOG_TEXT, NULL, td_clock_system(),
                (struct td_log_sink){.put = discard});
    struct node_era_home home = {.cli = &d->cli, .genesis = genesis, .log = &log};
    node_era_home_inspect(&home, reader);
    node_home_guard_path(guard, &d->cli);
    node_home_archive_path(archive, &d->cli);
    const struct node_shell_options options = {
        .genesis = genesis,
        .guard_path = guard,
        .database_path = path,
        .cache_bytes = (size_t)node_config_number(c, NODE_OPT_STORAGE_CACHE_BYTES),
        .keep_history = node_config_boolean(c, NODE_OPT_STORAGE_ARCHIVE),
        .drop_history = node_config_boolean(c, NODE_OPT_STORAGE_DROP_ARCHIVE),
        .archive = has_endpoints(d) ? archive : NULL,
        .log = &log,
        .clock = td_clock_system()};
    const bool signs =
        d->validator && !d->remote && d->has_key && !genesis->era.read_only && !home.endorsed;
    if (!node_shell_check(&options, reader, signs ? &d->key.addr : NULL, d->running, &why))
        doctor_say(d,
                   why.exit_code == NODE_EXIT_SAFETY_HALT || why.exit_code == NODE_SHELL_LATER_GUARD
                       ? "sign guard"
                       : "database",
                   DOCTOR_FAIL, "%s", why.text);
    else if (genesis->era.read_only)
        doctor_say(d, "database", DOCTOR_WARN,
                   "%s: no validators continue its blocks, so the node only answers requests until "
                   "L1 shows it a new era",
                   path);
    else
        doctor_say(d, "database", DOCTOR_PASS, "%s %s", path, d->running ? "is in use" : "opens");
    free(genesis);
}

void doctor_check_database(struct doctor *d, const char *database)
{
    char path[NODE_PATH_BYTES];
    struct store_chain_reader *reader = NULL;
    struct store_error why;
    enum td_error err = node_snapshot_successor(path, sizeof path, database, &why);
    if (err == TD_OK)
        err = store_chain_inspect(&reader, path,
                                  d->genesis != NULL ? &d->genesis->genesis_hash : NULL, &why);
    if (err == TD_E_NOTFOUND)
        doctor_say(d, "database", DOCTOR_PASS, "%s will be made", path);
    else if (err == TD_E_RANGE)
        doctor_say(d, "database", DOCTOR_FAIL,
                   "%s is of another chain than genesis.json: bring back that chain's file, or use "
                   "another home",
                   path);
    else if (err != TD_OK)
        doctor_say(d, "database", DOCTOR_FAIL, "%s", why.text);
    else if (d->genesis == NULL)
        doctor_say(d, "database", DOCTOR_WARN, "%s is not checked without a genesis", path);
    else
        check_chain(d, path, reader);
    if ((err == TD_OK || err == TD_E_NOTFOUND) && strcmp(path, database) == 0)
        doctor_check_form(d, path, reader);
    store_chain_reader_close(reader);
}

static void check_archive(struct doctor *d)
{
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES + 16u];
    node_home_archive_path(folder, &d->cli);
    if (!node_archive_writable(path, sizeof path, folder))
        doctor_say(d, "archive", DOCTOR_FAIL, "%s cannot be written: %s", path, strerror(errno));
    else
        doctor_say(d, "archive", DOCTOR_PASS, "%s", folder);
}

/* ---- the other daemons' */

#define SILENT_MS 60000u /* after which `tandem settle` counts as stopped */

/* `tandem settle` may have its job store from a credential, which only its unit can read. */
static uint64_t workers_of_daemon(const struct doctor *d)
{
    char path[NODE_PATH_BYTES];
    struct node_settling s;
    node_cli_home_path(path, &d->cli, "data/l1/" NODE_SETTLING_FILE);
    json_t *status = node_json_load_file(path, 0, NULL);
    const json_int_t workers = json_integer_value(json_object_get(status, "workers"));
    const bool runs =
        node_settling_decode(&s, status) == TD_OK && prover_now_ms() < s.time_ms + SILENT_MS;
    json_decref(status);
    return runs && workers > 0 ? (uint64_t)workers : 0;
}

/* Only a warning: one prover is enough for a chain, and workers may start after the node. */
static void check_workers(struct doctor *d, uint64_t workers)
{
    if (workers > 0)
        doctor_say(d, "workers", DOCTOR_PASS, "%" PRIu64 " alive", workers);
    else if (doctor_has_l1(d))
        doctor_say(d, "workers", DOCTOR_WARN,
                   "none is alive, so this node proves nothing: run `tandem prover work`, or set "
                   "prover.mode = \"off\" if others prove");
}

static void check_jobs(struct doctor *d)
{
    struct store_error why;
    uint64_t workers;
    const enum td_error err = prover_store_check(&d->cli.config, d->cli.home, &workers, &why);
    if (err != TD_OK && err != TD_E_NOTFOUND) {
        doctor_say(d, "job store", DOCTOR_FAIL, "%s", why.text);
        return;
    }
    doctor_say(d, "job store", DOCTOR_PASS, "%s", err == TD_OK ? "opens" : "will be made");
    check_workers(d, workers > 0 ? workers : workers_of_daemon(d));
}

static void check_replica(struct doctor *d, const char *name)
{
    char path[NODE_PATH_BYTES];
    struct store_chain_reader *reader;
    struct store_error why;
    node_cli_home_path(path, &d->cli, name);
    if (access(path, F_OK) != 0 || d->genesis == NULL)
        return;
    const bool good = store_chain_inspect(&reader, path, &d->genesis->genesis_hash, &why) == TD_OK;
    doctor_say(d, "member data", good ? DOCTOR_PASS : DOCTOR_FAIL, "%s", good ? path : why.text);
    store_chain_reader_close(reader);
}

/* An outbox's name is its account, a dash and more (settlement/client/outbox_file.h). */
static bool account_of(struct td_addr *out, const char *name)
{
    const size_t len = strlen(name), account_len = TD_ADDR_TEXT_BYTES - 1u;
    return len > account_len + 3u && name[account_len] == '-' &&
           strcmp(name + len - 3u, ".db") == 0 && td_addr_parse(out, name, account_len) == TD_OK;
}

/* Any one of them that cannot be read stops its account's search for the right one. */
void doctor_check_outboxes(struct doctor *d, const char *name)
{
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES + 256u];
    node_cli_home_path(folder, &d->cli, name);
    DIR *dir = access(folder, R_OK | W_OK | X_OK) == 0 ? opendir(folder) : NULL;
    if (dir == NULL) {
        if (errno != ENOENT)
            doctor_say(d, "outbox", DOCTOR_FAIL, "%s cannot be written: %s", folder,
                       strerror(errno));
        return;
    }
    for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
        struct store_outbox_owner owner;
        struct store_outbox_summary file;
        struct store_error why;
        if (!account_of(&owner.account, e->d_name))
            continue;
        (void)snprintf(path, sizeof path, "%s/%s", folder, e->d_name);
        enum td_error err = store_outbox_summarize(&file, path, &why);
        owner.chain_id = file.owner.chain_id;
        if (err == TD_OK)
            err = l1_sender_check(path, &owner, &why);
        if (err == TD_OK)
            doctor_say(d, "outbox", DOCTOR_PASS, "%s", path);
        else
            doctor_say(d, "outbox", DOCTOR_FAIL, "%s%s%s", why.text,
                       strstr(why.text, e->d_name) != NULL ? "" : ": ",
                       strstr(why.text, e->d_name) != NULL ? "" : path);
    }
    (void)closedir(dir);
}

void doctor_check_stores(struct doctor *d)
{
    if (has_endpoints(d))
        check_archive(d);
    doctor_check_outboxes(d, "l1");
    doctor_check_outboxes(d, "relay");
    if (strcmp(doctor_option(d, NODE_OPT_PROVER_MODE), "off") != 0)
        check_jobs(d);
    check_replica(d, "data/da/state.db");
    check_replica(d, "data/da/final.db");
}

void doctor_check_outbox_l1(struct doctor *d, struct l1_rpc *rpc, const struct td_addr *account)
{
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES];
    struct store_outbox_owner owner = {.account = *account};
    struct store_error why;
    node_cli_home_path(folder, &d->cli, "l1");
    /* Other errors are a file's, and were reported with it. */
    if (access(folder, F_OK) == 0 && l1_rpc_chain_id(rpc, &owner.chain_id) == TD_OK &&
        l1_outbox_file_find(path, sizeof path, rpc, folder, "", &owner, &why) == TD_E_BUSY)
        doctor_say(d, "outbox", DOCTOR_FAIL, "%s", why.text);
}
