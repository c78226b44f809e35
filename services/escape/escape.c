#define _POSIX_C_SOURCE 200809L
#include "services/escape/escape.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "common/exit_codes.h"
#include "home/companion.h"
#include "home/home.h"
#include "home/log.h"
#include "l1/calls/entries.h"
#include "l1/era/home.h"
#include "services/escape/batch.h"
#include "services/escape/beneficiary.h"
#include "services/escape/proof.h"
#include "services/escape/stage.h"
#include "services/txmgr/txmgr.h"
#include "settlement/client/revert.h"

#define POLL_NS 500000000L
/* A line whose countdown alone has changed is repeated after this time. */
#define REPEAT_MS 600000u
#define NAME_BYTES 64u
#define CONTINUE (-1) /* in place of an exit code */

/* What was last printed about one matter. */
struct line {
    char text[NODE_ESCAPE_TEXT_BYTES];
    uint64_t ms;
};

struct escape {
    struct node_escape_options o;
    struct node_genesis genesis;
    struct td_log log;
    struct node_l1_at l1;
    struct l1_txmgr txmgr;
    struct node_escape_goal goal;
    struct node_escape_facts facts, final_facts;
    struct td_hash acted_at; /* the block of L1 */
    struct line stage, progress, trouble;

    struct node_escape_place place;
    struct node_archive_batch batch; /* of the open round; hash zero: none */
    struct node_escape_proof proving;
    struct l1_proof proof; /* zeroed until the jobs are done */
    uint8_t calldata[NODE_L1_ERAS_CALL_BYTES];
};

#define FAIL(e, code, ...) node_cli_fail((e)->o.cli, (e)->o.err, code, __VA_ARGS__)

__attribute__((format(printf, 3, 4))) static void
print_line(const struct escape *e, struct line *line, const char *format, ...)
{
    char text[sizeof line->text];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    const char *countdown = strstr(text, " (in ");
    const size_t same = countdown != NULL ? (size_t)(countdown - text) : sizeof text;
    const uint64_t now = prover_now_ns() / 1000000u;
    if (strncmp(text, line->text, same) == 0 && now - line->ms < REPEAT_MS)
        return;
    memcpy(line->text, text, sizeof text);
    line->ms = now;
    FILE *to = e->o.cli->json ? e->o.err : e->o.out;
    (void)fprintf(to, "%s\n", text);
    (void)fflush(to);
}

static int wait_for_l1(struct escape *e)
{
    print_line(e, &e->trouble, "waiting for L1: %s", l1_rpc_why(e->l1.rpc));
    return CONTINUE;
}

/* ---- sending */

/* What L1 would revert is given up: it is built anew if it is due again. */
static enum l1_need need(void *ctx, const char *key, const struct l1_head *at)
{
    struct escape *e = ctx;
    struct l1_progress is;
    if (strncmp(key, "proof ", 6) == 0)
        return l1_proof_need(&e->proof, e->l1.rpc, key, at, L1_NEED_NO);
    if (l1_sender_get(e->txmgr.sender, key, &is) != TD_OK)
        return L1_NEED_LATER;
    return is.stage == L1_STAGE_REFUSED ? L1_NEED_NO : L1_NEED_YES;
}

static struct td_writer calldata(struct escape *e)
{
    struct td_writer w;
    td_writer_init(&w, e->calldata, sizeof e->calldata);
    return w;
}

/* Sends the call unless one of that name is on its way or L1 would refuse it.  With `unproven` not
 * NULL, the lack of a proof is no trouble and is reported there. */
static int send(struct escape *e, const char *name, const struct td_writer *w, bool *unproven)
{
    const struct l1_call call = {.to = e->genesis.contract, .data = td_bytes_of(w->ptr, w->len)};
    const struct l1_rpc_call trial = {
        .from = *l1_sender_account(e->txmgr.sender), .to = call.to, .data = call.data};
    char why[L1_REVERT_TEXT_BYTES];
    struct l1_estimate estimate;
    if (!l1_sender_may_try(e->txmgr.sender, name))
        return CONTINUE;
    if (l1_rpc_estimate(e->l1.rpc, &trial, &e->l1.head, &estimate) != TD_OK)
        return wait_for_l1(e);
    if (estimate.result != L1_ESTIMATE_REVERTS) {
        print_line(e, &e->progress, "sending %s", name);
        return l1_sender_try(e->txmgr.sender, name, &call) == TD_OK
                   ? CONTINUE
                   : FAIL(e, NODE_EXIT_IO, "%s", l1_sender_why(e->txmgr.sender));
    }
    if (unproven != NULL && l1_revert_is(estimate.reason, "BadProof"))
        *unproven = true;
    else
        print_line(e, &e->trouble, "waiting: L1 refuses %s: %s", name,
                   l1_revert_text(why, estimate.reason));
    return CONTINUE;
}

static int follow_sender(struct escape *e)
{
    const int code = l1_txmgr_step(&e->txmgr, &e->l1.head);
    if (code != NODE_EXIT_OK)
        return code;
    if (e->txmgr.error[0] != '\0')
        print_line(e, &e->trouble, "waiting: %s", e->txmgr.error);
    else if (e->txmgr.state.behind)
        print_line(e, &e->trouble, "waiting for another transaction of the account to go first");
    return CONTINUE;
}

/* ---- the stages */

static int open_round(struct escape *e)
{
    char name[NAME_BYTES];
    struct td_writer w = calldata(e);
    (void)snprintf(name, sizeof name, "escape for batch %" PRIu64, e->facts.chain.status.proven);
    abi_chain_escape(&w);
    return send(e, name, &w, NULL);
}

static void forget_batch(struct escape *e)
{
    node_escape_proof_drop(&e->proving);
    l1_proof_free(&e->proof);
    e->batch.hash = (struct td_hash){{0}};
}

static int prove(struct escape *e)
{
    char archive[NODE_PATH_BYTES];
    enum td_error err = TD_OK;
    bool accepted;
    node_escape_archive(archive, &e->place);
    if (e->proving.job == 0)
        err = node_escape_proof_begin(&e->proving, &e->l1, &e->genesis.contract, archive, &e->batch,
                                      &e->o.beneficiary);
    if (err == TD_OK)
        err = node_escape_proof_poll(&e->proving, &e->l1, &e->genesis.contract, &e->proof);
    if (err == TD_E_NOTFOUND && e->proving.job != 0)
        e->proving.job = 0;
    else if (err != TD_OK && err != TD_E_BUSY)
        return FAIL(e, NODE_EXIT_PROVER, "%s\nRun this again once that is mended", e->proving.text);
    if (err != TD_OK) {
        print_line(e, &e->progress, "proving: %s", e->proving.text);
        return CONTINUE;
    }
    print_line(e, &e->progress, "sending the proof to L1's verifier");
    err = l1_proof_step(&e->proof, e->l1.rpc, e->txmgr.sender, &e->l1.head, &accepted);
    if (err == TD_E_BUSY || err == TD_E_NOTFOUND)
        return wait_for_l1(e);
    return err == TD_OK ? CONTINUE : FAIL(e, NODE_EXIT_IO, "%s", l1_sender_why(e->txmgr.sender));
}

/* L1 is asked first: after a kill it may have the proof already. */
static int settle_round(struct escape *e)
{
    const struct node_l1_exit *chain = &e->facts.chain;
    const struct exec_round round = {chain->round_time, chain->round_limit};
    char name[NAME_BYTES], hash[TD_HASH_TEXT_BYTES];
    struct node_archive_batch batch;
    struct store_error error;
    bool unproven = false;
    const enum td_error err =
        node_escape_batch(&batch, &e->place, &e->l1, chain->status.proven, &round, &error);
    if (err == TD_E_BUSY)
        print_line(e, &e->trouble, "waiting: %s", error.text);
    if (err != TD_OK)
        return err == TD_E_BUSY ? CONTINUE
                                : FAIL(e, NODE_EXIT_CHECK_FAILED,
                                       "the round's batch cannot be made: %s", error.text);
    if (!td_hash_is_zero(&e->batch.hash) && !td_hash_eq(&batch.hash, &e->batch.hash))
        forget_batch(e);
    e->batch = batch;
    td_hash_print(hash, &batch.hash);
    (void)snprintf(name, sizeof name, "settleEscape of batch %" PRIu64 " (%.10s)",
                   batch.closed.number, hash);
    struct td_writer w = calldata(e);
    node_l1_put_settle_escape(&w, &batch, &e->o.beneficiary);
    const int code = send(e, name, &w, &unproven);
    return unproven ? prove(e) : code;
}

static int finalize(struct escape *e)
{
    const struct abi_status *status = &e->facts.chain.status;
    struct node_archive_batch batches[NODE_L1_FINALIZE_MAX];
    char name[NAME_BYTES];
    size_t count = 0;
    (void)snprintf(name, sizeof name, "finalize from batch %" PRIu64, status->finalized);
    if (!l1_sender_may_try(e->txmgr.sender, name))
        return CONTINUE;
    for (uint64_t number = status->finalized;
         number < status->proven && count < NODE_L1_FINALIZE_MAX; number++) {
        struct node_l1_committed committed;
        uint64_t at;
        if (node_l1_view(&e->l1, &e->genesis.contract, abi_chain_final_at(number, &at)) != TD_OK)
            return wait_for_l1(e);
        if (at > e->l1.head.time)
            break;
        if (node_l1_committed_read(&e->l1, &e->genesis.params, number, &committed) != TD_OK)
            return wait_for_l1(e);
        batches[count++] = committed.batch;
    }
    struct td_writer w = calldata(e);
    node_l1_put_finalize(&w, batches, count);
    return send(e, name, &w, NULL);
}

/* So that the home's node can give the proofs of messages. */
static int update_home(struct escape *e)
{
    struct node_era_home home = {
        .cli = e->o.cli, .url = e->o.url, .genesis = &e->genesis, .log = &e->log};
    struct store_error error;
    if (!e->facts.chain.closed)
        return NODE_EXIT_OK;
    node_era_home_refresh(&home);
    const enum td_error err = node_era_home_follow(&home, &error);
    if (err != TD_OK && err != TD_E_EXISTS)
        return FAIL(e, NODE_EXIT_CHECK_FAILED,
                    "the requests are settled, but this home cannot follow: %s\nRun this again",
                    error.text);
    print_line(e, &e->progress, "%s",
               err == TD_OK
                   ? "to claim: run `tandem start` on this home, then `tandem bridge claim`"
                   : "to claim: this home's node follows by itself; run `tandem bridge claim`");
    return NODE_EXIT_OK;
}

/* A reorg could still take it back, and then work goes on. */
static int confirm(struct escape *e)
{
    struct node_l1_at final = {.rpc = e->l1.rpc};
    if (l1_rpc_head(final.rpc, node_l1_final(&e->o.cli->config), &final.head) != TD_OK)
        return wait_for_l1(e);
    const enum td_error err = node_escape_facts_read(&e->final_facts, &final, &e->genesis.params);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return wait_for_l1(e);
    if (err == TD_OK && e->final_facts.chain.status.finalized >= e->goal.batches &&
        node_escape_stage_of(&e->final_facts, &e->goal) == NODE_ESCAPE_REACHED) {
        forget_batch(e);
        return update_home(e);
    }
    print_line(e, &e->progress, "waiting: that block of L1 is not finalized yet");
    return CONTINUE;
}

static int act(struct escape *e)
{
    char text[NODE_ESCAPE_TEXT_BYTES];
    if (node_escape_facts_read(&e->facts, &e->l1, &e->genesis.params) != TD_OK)
        return wait_for_l1(e);
    e->acted_at = e->l1.head.hash;
    if (e->goal.batches > e->facts.chain.status.proven) /* a reorg, or revertTo */
        e->goal.batches = e->facts.chain.status.proven;
    const enum node_escape_stage stage = node_escape_stage_of(&e->facts, &e->goal);
    print_line(e, &e->stage, "%s", node_escape_stage_text(text, stage, &e->facts));
    switch (stage) {
    case NODE_ESCAPE_OPEN:
        return open_round(e);
    case NODE_ESCAPE_PROVE:
        return settle_round(e);
    case NODE_ESCAPE_FINALIZE:
        return finalize(e);
    case NODE_ESCAPE_REACHED:
        return confirm(e);
    case NODE_ESCAPE_FROZEN:
    case NODE_ESCAPE_NOT_OVERDUE:
    case NODE_ESCAPE_NOT_FINAL:
        break;
    }
    return CONTINUE;
}

static int step(struct escape *e)
{
    if (l1_rpc_head(e->l1.rpc, L1_LATEST, &e->l1.head) != TD_OK)
        return wait_for_l1(e);
    const int code = td_hash_eq(&e->acted_at, &e->l1.head.hash) ? CONTINUE : act(e);
    return code == CONTINUE ? follow_sender(e) : code;
}

/* ---- beginning and end */

static int set_goal(struct escape *e)
{
    const struct node_l1_exit *chain = &e->facts.chain;
    enum td_error err = l1_rpc_head(e->l1.rpc, L1_LATEST, &e->l1.head);
    if (err == TD_OK)
        err = node_escape_facts_read(&e->facts, &e->l1, &e->genesis.params);
    if (err != TD_OK && l1_rpc_behind(e->l1.rpc) != NULL)
        return node_l1_fail_behind(e->o.cli, e->o.err, e->l1.rpc);
    if (node_l1_lacks_eras(err))
        return FAIL(e, NODE_EXIT_CHECK_FAILED, NODE_L1_NO_ERAS_TEXT);
    if (err != TD_OK)
        return FAIL(e, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(e->l1.rpc));
    if (e->o.has_request && e->o.request >= chain->requests)
        return FAIL(e, NODE_EXIT_CHECK_FAILED,
                    "--request %" PRIu64 ": L1 has only %" PRIu64 " requests, counted from 0\n"
                    "`tandem bridge withdraw --force` makes one",
                    e->o.request, chain->requests);
    e->goal = e->o.has_request ? (struct node_escape_goal){e->o.request + 1u, 0}
                               : (struct node_escape_goal){chain->requests, chain->status.proven};
    return NODE_EXIT_OK;
}

static void print_status(const struct escape *e)
{
    const struct node_escape_facts *f = &e->facts;
    const enum node_escape_stage stage = node_escape_stage_of(f, &e->goal);
    char text[NODE_ESCAPE_TEXT_BYTES];
    if (!e->o.cli->json)
        (void)fprintf(e->o.out, "%s\n", node_escape_stage_text(text, stage, f));
    else
        (void)fprintf(e->o.out,
                      "{\"stage\":\"%s\",\"era\":%" PRIu64 ",\"closed\":%s,\"requests\":%" PRIu64
                      ",\"provenRequests\":%" PRIu64 ",\"finalRequests\":%" PRIu64
                      ",\"overdueAt\":%" PRIu64 ",\"finalAt\":%" PRIu64 "}\n",
                      node_escape_stage_name(stage), f->chain.era,
                      f->chain.closed ? "true" : "false", f->chain.requests, f->proven_requests,
                      f->final_requests, f->chain.overdue_at, f->final_at);
}

static pid_t start_worker(const struct node_cli *cli)
{
    /* Its lines go to standard error: standard output may be JSON. */
    const int out = fflush(stdout) == 0 ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0) : -1;
    if (out < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
        return -1;
    const pid_t worker = node_companion_start(cli, "prover work");
    (void)dup2(out, STDOUT_FILENO);
    (void)close(out);
    return worker;
}

static int open_account(struct escape *e)
{
    char why[NODE_BENEFICIARY_TEXT_BYTES];
    const bool is_flag = !td_addr_is_zero(&e->o.beneficiary);
    if (!is_flag && !node_beneficiary_read(&e->o.beneficiary, &e->o.cli->config))
        return FAIL(e, NODE_EXIT_CONFIG, NODE_BENEFICIARY_RULE);
    const enum td_error err = node_beneficiary_check(&e->l1, &e->genesis, &e->o.beneficiary, why);
    if (err == TD_E_RANGE && !is_flag)
        return FAIL(e, NODE_EXIT_CONFIG, "l1.beneficiary: %s", why);
    if (err != TD_OK)
        return err == TD_E_RANGE ? FAIL(e, NODE_EXIT_USAGE, "--beneficiary: %s", why)
                                 : FAIL(e, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(e->l1.rpc));
    const struct l1_txmgr_config config = {.cli = e->o.cli,
                                           .err = e->o.err,
                                           .role = L1_ROLE_ESCAPE,
                                           .rpc = e->l1.rpc,
                                           .key_file = e->o.sender,
                                           .need = need,
                                           .ctx = e};
    const int code = l1_txmgr_open(&e->txmgr, &config);
    if (code == NODE_EXIT_OK && td_addr_is_zero(&e->o.beneficiary))
        e->o.beneficiary = *l1_sender_account(e->txmgr.sender);
    return code;
}

static int work(struct escape *e)
{
    const struct node_cli *cli = e->o.cli;
    node_log_init(&e->log, &cli->config, node_log_sink_stream(e->o.err));
    e->place =
        (struct node_escape_place){.genesis = &e->genesis, .config = &cli->config, .log = &e->log};
    node_cli_path(e->place.database, cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    node_home_archive_path(e->place.kept, cli);
    node_cli_home_path(e->place.folder, cli, "data/escape");
    e->proving.folder = e->place.folder;
    e->proving.worker.config = (struct node_worker_config){.options = &cli->config,
                                                           .home = cli->home,
                                                           .log = &e->log,
                                                           .err = e->o.err,
                                                           .command = "escape"};
    int code = open_account(e);
    if (code == NODE_EXIT_OK)
        while ((code = step(e)) == CONTINUE)
            (void)nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    if (code == NODE_EXIT_OK && cli->json)
        print_status(e);
    l1_proof_free(&e->proof);
    node_escape_proof_close(&e->proving);
    l1_txmgr_close(&e->txmgr);
    return code;
}

static int run(struct escape *e)
{
    const struct node_cli *cli = e->o.cli;
    const bool local = strcmp(node_config_text(&cli->config, NODE_OPT_PROVER_QUEUE), "sqlite") == 0;
    if (td_addr_is_zero(&e->genesis.contract))
        return FAIL(e, NODE_EXIT_CONFIG, "this chain has no L1");
    const pid_t worker = e->o.own_worker && local && !e->o.status ? start_worker(cli) : 0;
    int code = worker < 0 ? FAIL(e, NODE_EXIT_INTERNAL, "no prover worker: %s", strerror(errno))
                          : node_l1_connect(cli, e->o.err, e->o.url, &e->l1.rpc);
    if (code == NODE_EXIT_OK && !e->o.status && !node_l1_await_fresh(e->o.err, e->l1.rpc))
        code = node_l1_fail_behind(cli, e->o.err, e->l1.rpc);
    if (code == NODE_EXIT_OK)
        code = set_goal(e);
    if (code == NODE_EXIT_OK && e->o.status)
        print_status(e);
    else if (code == NODE_EXIT_OK)
        code = work(e);
    node_companion_stop(worker);
    l1_rpc_free(e->l1.rpc);
    return code;
}

int node_escape_run(const struct node_escape_options *options)
{
    struct escape *e = calloc(1, sizeof *e);
    if (e == NULL)
        return node_cli_fail(options->cli, options->err, NODE_EXIT_INTERNAL, "out of memory");
    e->o = *options;
    int code = node_home_genesis(options->cli, options->err, &e->genesis);
    if (code == NODE_EXIT_OK) {
        code = run(e);
        node_genesis_free(&e->genesis);
    }
    free(e);
    return code;
}
