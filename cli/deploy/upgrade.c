#define _POSIX_C_SOURCE 200809L
#include "cli/deploy/upgrade.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/clock.h"
#include "cli/deploy/quote.h"
#include "cli/deploy/upgrade_internal.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "settlement/client/pace.h"
#include "settlement/client/revert.h"

#define POLL_NS 500000000L
/* Between looks at a timelock that has longer than FAR_S to go. */
#define SLOW_POLL_S 30
#define FAR_S 600u

/* For the cost of what follows the contracts: a byte of the genesis file (EIP-7623), and the
 * migration, as so many new storage slots. */
#define FILE_BYTE_GAS 40u
#define MIGRATION_SLOTS 70u

int upgrade_open_sender(struct upgrading *u)
{
    const struct l1_txmgr_config config = {.cli = u->c->cli,
                                           .err = u->c->err,
                                           .role = L1_ROLE_UPGRADE,
                                           .rpc = u->c->rpc,
                                           .key_file = u->c->sender};
    return u->txmgr.sender != NULL ? NODE_EXIT_OK : l1_txmgr_open(&u->txmgr, &config);
}

static uint64_t now_ns(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

/* True at the end of each L1_PATIENCE_S of being stuck. */
static bool out_of_patience(struct upgrading *u)
{
    if (u->stuck_s != 0 && l1_now_s() - u->stuck_s < L1_PATIENCE_S)
        return false;
    const bool over = u->stuck_s != 0;
    u->stuck_s = l1_now_s();
    return over;
}

static int check_funds(struct upgrading *u)
{
    const struct node_l1_deployment on = {u->c->cli, u->progress, u->c->err, u->c->rpc,
                                          u->c->genesis};
    const struct node_l1_work further = {.gas = !u->survey.migrates || u->file.count == 0
                                                    ? 0
                                                    : FILE_BYTE_GAS * (uint32_t)u->file.len,
                                         .slots = MIGRATION_SLOTS};
    bool done[NODE_L1_STEPS_MAX] = {false};
    for (uint32_t i = 0; i < u->plan.count; i++)
        if (upgrade_has_code(u, &u->plan.steps[i].created, &done[i]) != TD_OK)
            done[i] = true; /* the sender tells, if it is not */
    u->funded = true;
    return node_l1_check_funds(&on, l1_sender_account(u->txmgr.sender), &u->plan, done, further,
                               L1_PATIENCE_S);
}

/* One round.  The step is over when L1 shows its effect, whoever has sent it. */
static int send_step(struct upgrading *u)
{
    const char *name = u->step.name;
    struct l1_progress now;
    int code = upgrade_open_sender(u);
    if (code == NODE_EXIT_OK && u->step.deploys && !u->funded)
        code = check_funds(u);
    if (code == NODE_EXIT_OK && strcmp(u->tried, name) != 0) {
        memcpy(u->tried, name, sizeof u->tried);
        u->stuck_s = 0;
        const enum td_error err = l1_sender_try(u->txmgr.sender, name, &u->step.call);
        u->resumed = err == TD_E_EXISTS;
        if (err != TD_OK && err != TD_E_EXISTS)
            return node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_IO, "%s",
                                 l1_sender_why(u->txmgr.sender));
    }
    if (code == NODE_EXIT_OK)
        code = l1_txmgr_await(&u->txmgr, name, name, L1_STAGE_FINISHED, &now);
    if (code == L1_TXMGR_AGAIN)
        u->stuck_s = 0;
    const struct l1_failure *failure = code == NODE_EXIT_OK && now.outcome == L1_REVERTED
                                           ? l1_sender_failure(u->txmgr.sender, name)
                                           : NULL;
    if (failure != NULL && !failure->by_contract && ++u->reverts < L1_TRIES_MAX)
        u->tried[0] = '\0'; /* the next try gets more gas */
    /* An earlier run's transaction has no effect by now: its operation was cancelled, say. */
    if (code == NODE_EXIT_OK && u->resumed && now.outcome != L1_UNKNOWN &&
        now.block <= u->latest.head.number)
        u->tried[0] = '\0';
    return code == NODE_EXIT_OK && out_of_patience(u)
               ? node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_CHECK_FAILED,
                               "%s: L1 took the transaction without that effect\n%s", name,
                               failure != NULL ? failure->text : "Run this again")
               : code;
}

static int retry_or_fail(struct upgrading *u, enum td_error err)
{
    const char *why = err == TD_E_NOTFOUND ? "its contracts are not those of a Tandem chain"
                      : l1_rpc_why(u->c->rpc)[0] != '\0' ? l1_rpc_why(u->c->rpc)
                                                         : "events are missing";
    if (!out_of_patience(u))
        return NODE_EXIT_OK;
    if (!u->c->wait)
        return node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             why);
    fprintf(u->c->err, "tandem l1 upgrade: L1 does not answer: %s\n", why);
    return NODE_EXIT_OK;
}

/* One decision takes many reads.  If this process's transaction lands between two of them, or a
 * reorg takes it back, an endpoint may answer from both states: a new council with an empty table,
 * say.  So a failure that has not been reported counts only if a second look finds it too. */
static enum td_error decide(struct upgrading *u)
{
    enum td_error err = upgrade_decide(u);
    if (err != TD_OK || u->step.kind != STEP_FAIL || u->step.text[0] == '\0' || u->tried[0] == '\0')
        return err;
    nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    err = l1_rpc_head(u->c->rpc, L1_LATEST, &u->latest.head);
    return err == TD_OK ? upgrade_decide(u) : err;
}

/* Until u->step is one that this process neither does nor waits for. */
static int advance(struct upgrading *u)
{
    struct td_hash decided = {{0}};
    struct l1_pace pace = {.seen = false};
    enum td_error err = TD_OK;
    for (;;) {
        struct timespec pause = {.tv_nsec = POLL_NS};
        const struct step *step = &u->step;
        int code = NODE_EXIT_OK;
        if (l1_pace_due(&pace, now_ns() / 1000000u)) {
            struct l1_head head;
            err = l1_rpc_head(u->c->rpc, L1_LATEST, &head);
            if (l1_pace_seen(&pace, now_ns() / 1000000u, err == TD_OK ? &head : NULL))
                u->latest.head = head;
            if (err == TD_OK && !td_hash_eq(&decided, &u->latest.head.hash))
                err = decide(u);
        }
        decided = err == TD_OK ? u->latest.head.hash : (struct td_hash){{0}};
        const bool waits =
            u->c->wait && (step->kind == STEP_TIMELOCK || step->kind == STEP_FINALITY);
        if (err == TD_OK && step->kind != STEP_SEND && !waits)
            return NODE_EXIT_OK;
        if (err == TD_OK && strcmp(u->said, step->text) != 0) {
            memcpy(u->said, step->text, sizeof u->said);
            fprintf(u->progress, "%s\n", step->text);
            fflush(u->progress);
        }
        if (err != TD_OK)
            code = retry_or_fail(u, err);
        else if (step->kind == STEP_SEND)
            code = send_step(u);
        else
            u->stuck_s = 0;
        if (code == L1_TXMGR_AGAIN) /* it has paused */
            continue;
        if (code != NODE_EXIT_OK)
            return code;
        if (step->kind == STEP_TIMELOCK && step->due_s > u->latest.head.time + FAR_S)
            pause.tv_sec = SLOW_POLL_S;
        nanosleep(&pause, NULL);
    }
}

/* ---- the result */

static int write_unsigned(const struct upgrading *u)
{
    const struct node_l1_upgrade *c = u->c;
    struct l1_call call = u->step.call;
    uint8_t reason[L1_REVERT_BYTES];
    char text[L1_REVERT_TEXT_BYTES];
    bool refused = false;
    call.to = u->timelock.scheduler;
    const int code = call.data.len == 0 ? NODE_EXIT_OK
                                        : l1_unsigned_add(c->cold, c->cli, c->err, c->rpc,
                                                          "scheduling", &call, &refused, reason);
    if (refused)
        return node_cli_fail(c->cli, c->err, NODE_EXIT_CHECK_FAILED,
                             "L1 would refuse this from %s: %s\nName a proposer with --from",
                             c->cold->from, l1_revert_text(text, reason));
    return code == NODE_EXIT_OK ? l1_unsigned_finish(c->cold, c->cli, c->err, c->rpc, NULL, NULL)
                                : code;
}

static int report(const struct upgrading *u)
{
    static const char *const NEXT[] = {
        [STEP_TIMELOCK] = "timelock", [STEP_FINALITY] = "finality", [STEP_GOVERNOR] = "governor",
        [STEP_ACTIVATE] = "activate", [STEP_CHAINS] = "chains",     [STEP_DONE] = "nothing"};
    const struct step *step = &u->step;
    const bool governor = step->call.data.len > 0;
    char to[TD_ADDR_TEXT_BYTES], verifier[TD_ADDR_TEXT_BYTES];
    char data[2u * NODE_L1_MIGRATION_BYTES + 3u], unbacked[NODE_AMOUNT_TEXT_BYTES];
    FILE *out = u->c->out;
    if (step->kind == STEP_FAIL)
        return step->text[0] == '\0'
                   ? step->code
                   : node_cli_fail(u->c->cli, u->c->err, step->code, "%s", step->text);
    /* Scripts send "calldata" to "timelock". */
    td_addr_print(to, governor ? &u->timelock.scheduler : &u->timelock.address);
    td_addr_print(verifier, &u->verifier);
    TD_ASSERT(td_hex_encode(data, sizeof data, TD_HEX_PREFIXED, u->calldata,
                            governor ? step->call.data.len : 0) == TD_OK);
    if (!u->c->cli->json) {
        if (step->meanwhile[0] != '\0')
            fprintf(out, "%s\n", step->meanwhile);
        fprintf(out, "%s\n", step->text);
        node_amount_print(unbacked, &u->unbacked);
        if (!td_wei_is_zero(&u->unbacked))
            fprintf(out,
                    "No ether can leave the chain until its genesis balances are backed: %s is "
                    "missing.\nPay it in with --back.\n",
                    unbacked);
        if (step->kind == STEP_DONE && u->survey.old_rewards && !u->c->keeps_rewards)
            fputs("This chain keeps its rewards contract, without refunds and pools.\nTo change "
                  "that: tandem gov schedule switch-rewards\n",
                  out);
        if (governor)
            fprintf(out, "  to        %s\n  calldata  %s\n", to, data);
        if (governor && u->c->cold != NULL)
            fprintf(out, "  value     0\n%s has it for Safe's transaction builder.\n",
                    u->c->cold->file);
        if (governor || step->kind == STEP_TIMELOCK || step->kind == STEP_FINALITY)
            fputs("Run this command again afterwards.\n", out);
        return NODE_EXIT_OK;
    }
    json_t *root =
        json_pack("{s:s,s:s,s:s,s:s?,s:o,s:o}", "next", NEXT[step->kind], "verifier", verifier,
                  "timelock", to, "calldata", governor ? data : NULL, "due",
                  step->due_s != 0 ? json_integer((json_int_t)step->due_s) : json_null(), "height",
                  step->height != 0 ? json_integer((json_int_t)step->height) : json_null());
    if (root == NULL)
        return NODE_EXIT_INTERNAL;
    json_dumpf(root, out, JSON_COMPACT);
    fputc('\n', out);
    json_decref(root);
    return NODE_EXIT_OK;
}

int node_l1_upgrade(const struct node_l1_upgrade *config)
{
    struct upgrading *u = calloc(1, sizeof *u);
    if (u == NULL)
        return NODE_EXIT_INTERNAL;
    u->c = config;
    u->progress = config->cli->json ? config->err : config->out;
    u->latest.rpc = config->rpc;
    u->in = (struct node_l1_plan_input){.genesis = config->genesis,
                                        .choices = config->choices,
                                        .key = config->key,
                                        .wrap_key = config->wrap_key,
                                        .list = config->keys->whitelist,
                                        .blocks = config->keys->program};
    int code = node_l1_genesis_file_init(&u->file, config->genesis) == TD_OK
                   ? advance(u)
                   : node_cli_fail(config->cli, config->err, NODE_EXIT_INTERNAL,
                                   "no memory for the genesis file");
    if (code == NODE_EXIT_OK && config->cold != NULL && u->step.kind != STEP_FAIL)
        code = write_unsigned(u);
    if (code == NODE_EXIT_OK)
        code = report(u);
    l1_txmgr_close(&u->txmgr);
    node_l1_genesis_file_free(&u->file);
    node_l1_plan_free(&u->plan);
    node_l1_plan_free(&u->wrap_plan);
    free(u);
    return code;
}
