#define _POSIX_C_SOURCE 200809L
/* `tandem settle`: a process beside `tandem start`, so that neither L1 nor proofs can hold up
 * blocks.
 *
 *     look at L1 ─▶ commit the next batch ─▶ open its epoch ─▶ prove ─▶ finalize ─▶ status.json
 *          ▲                                                                     │
 *          ╰──────────────────────────── a second later ◀────────────────────────╯
 *
 * Nothing is remembered but what is on its way (the sender's file, unsent proofs) and what is
 * being proven (the job store): each round looks at what L1 has, and does what comes next. */
#include "services/settle/settle.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "common/exit_codes.h"
#include "services/escape/beneficiary.h"
#include "services/settle/legacy/legacy.h"

/* An obstacle that lasts is logged again after this time. */
#define REPEAT_MS 300000u

uint64_t settle_now_ms(void)
{
    return prover_now_ns() / 1000000u;
}

uint64_t settle_option_ms(const struct settle *s, enum node_option option)
{
    return (uint64_t)node_config_number(s->config.options, option) / 1000000u;
}

void settle_path(char out[NODE_PATH_BYTES], const struct settle *s, const char *name)
{
    snprintf(out, NODE_PATH_BYTES, "%.4000s/%.32s", s->config.archive, name);
}

void settle_wait(struct settle *s, const char *format, ...)
{
    va_list args;
    if (s->waits[0] != '\0')
        return;
    va_start(args, format);
    vsnprintf(s->waits, sizeof s->waits, format, args);
    va_end(args);
}

void settle_obstruct(struct settle *s, enum l1_obstacle by, const char *format, ...)
{
    va_list args;
    if (s->obstacle != L1_OBSTACLE_NONE)
        return;
    s->obstacle = by;
    va_start(args, format);
    vsnprintf(s->waits, sizeof s->waits, format, args);
    va_end(args);
}

void settle_warn(const struct settle *s, uint16_t code, const char *message, const char *why)
{
    const struct td_log_field field = TD_LOG_STR("why", why);
    td_log_put(s->config.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                     .mod = "settle",
                                                     .msg = message,
                                                     .code = code,
                                                     .fields = &field,
                                                     .field_count = 1});
}

static int stop(const struct settle *s, int code, const char *why)
{
    settle_warn(s, NODE_T_SETTLE_STOPS, "settlement stops", why);
    return code;
}

bool settle_answered(struct settle *s, enum td_error err)
{
    char *text = s->view.trouble;
    if (err == TD_E_NOTFOUND)
        snprintf(text, SETTLE_TEXT_BYTES, "there is no contract of this chain on L1 yet");
    else if (err != TD_OK)
        snprintf(text, SETTLE_TEXT_BYTES, "L1: %.200s",
                 err == TD_E_MALFORMED ? "its answers do not fit together" : l1_rpc_why(s->l1.rpc));
    if (err != TD_OK)
        settle_wait(s, "%s", text);
    return err == TD_OK;
}

static void log_failure(void *self, const char *key, const char *text, bool reverted)
{
    char why[SETTLE_TEXT_BYTES];
    snprintf(why, sizeof why, "%.60s: %.170s", key, text);
    if (reverted)
        settle_warn(self, NODE_T_TX_REVERTED, "L1 reverted a transaction", why);
    else
        settle_warn(self, NODE_T_TX_REJECTED, "L1 rejects a transaction", why);
}

static void log_cancellation(void *self, const struct l1_outbox_action *a, const char *key)
{
    static const char *const REASONS[L1_CANCEL_REASONS] = {
        [L1_CANCEL_REJECTED] = "no endpoint takes it",
        [L1_CANCEL_FAILS] = "it would fail by now",
        [L1_CANCEL_RESERVED] = ("the pools hold a later transaction of the account, as after a "
                                "reorg, and take no blobs beside it"),
        [L1_CANCEL_PRICED_OUT] = "it is priced out",
        [L1_CANCEL_DEPENDS] = "it builds on a call that is cancelled"};
    struct settle *s = self;
    struct l1_sender_state state;
    char why[SETTLE_TEXT_BYTES];
    if (a->reason == L1_CANCEL_NONE)
        return;
    snprintf(why, sizeof why, "%.60s: %s", key, REASONS[a->reason]);
    settle_warn(s, NODE_T_TX_CANCELLED, "a call is cancelled", why);
    l1_sender_state(s->txmgr.sender, &state);
    if (a->reason == L1_CANCEL_REJECTED)
        settle_note_rejection(s, &state);
}

static void log_waits(struct settle *s)
{
    static const struct {
        uint16_t code;
        const char *message;
    } KINDS[L1_OBSTACLES] = {
        [L1_OBSTACLE_NONE] = {NODE_T_SETTLE_WAITS, "settlement waits"},
        [L1_OBSTACLE_ENDPOINT] = {NODE_T_SEND_UNANSWERED, "cannot send: L1 does not answer"},
        [L1_OBSTACLE_FUNDS] = {NODE_T_SEND_FUNDS, "cannot send: insufficient funds"},
        [L1_OBSTACLE_FEE_CAP] = {NODE_T_SEND_FEE_CAP, "cannot send: fee cap exceeded"},
        [L1_OBSTACLE_MAX_FEE] = {NODE_T_SEND_MAX_FEE, "cannot send: gas price too high"},
        [L1_OBSTACLE_TOO_LARGE] = {NODE_T_SEND_TOO_LARGE, "cannot send: transaction too large"},
        [L1_OBSTACLE_REJECTED] = {NODE_T_SEND_REJECTED, "cannot send: pools reject it"},
        [L1_OBSTACLE_REVERTS] = {NODE_T_SEND_REVERTS, "cannot send: the call reverts"},
        [L1_OBSTACLE_UNMINED] = {NODE_T_SEND_UNMINED, "no block takes a transaction"},
        [L1_OBSTACLE_BEHIND] = {NODE_T_SEND_BEHIND, "cannot send: the endpoints are behind"}};
    const uint64_t now = settle_now_ms();
    /* An endpoint's words carry numbers that change with every block. */
    const bool news = s->obstacle == L1_OBSTACLE_NONE
                          ? strcmp(s->waits, s->said) != 0
                          : s->obstacle != s->obstacle_said || now - s->said_ms >= REPEAT_MS;
    if (news && s->waits[0] != '\0') {
        settle_warn(s, KINDS[s->obstacle].code, KINDS[s->obstacle].message, s->waits);
        s->said_ms = now;
    }
    memcpy(s->said, s->waits, sizeof s->said);
    s->obstacle_said = s->obstacle;
}

/* ---- the loop */

/* A fault freeze stops finality and the sending of proofs, a closed era new batches. */
static void act(struct settle *s, enum settle_whose committed)
{
    const bool frozen = s->now.frozen != 0;
    if (frozen)
        settle_note_freeze(s);
    else
        settle_finalize(s);
    if (settle_is_upgraded(s))
        settle_reward(s);
    if (committed == SETTLE_FOREIGN) {
        if (!frozen)
            settle_drop(s);
        return;
    }
    settle_budget_step(s);
    if (s->era.closed == 0) {
        settle_open_epoch(s);
        if (s->now.committed < s->budget.commit_end)
            settle_commit(s);
    }
    if (settle_is_upgraded(s) && committed == SETTLE_OURS)
        settle_backfill(s);
    if (s->mock.on && committed == SETTLE_OURS)
        settle_mock_prove(s);
    else if (s->proving.guest_chosen && committed == SETTLE_OURS)
        settle_prove(s);
}

/* An exit code: after a fault of the disk the sender's file may not say what was sent. */
static int send_due(struct settle *s)
{
    const struct l1_sender_state *state = &s->txmgr.state;
    if (!s->view.has_head)
        return NODE_EXIT_OK;
    if (s->hurry && l1_sender_resubmit(s->txmgr.sender) != TD_OK)
        return stop(s, NODE_EXIT_IO, l1_sender_why(s->txmgr.sender));
    const int code = l1_txmgr_step(&s->txmgr, &s->view.head);
    if (code != NODE_EXIT_OK)
        return stop(s, code, s->txmgr.error);
    /* What holds up the next try is newer than why the last one reverted. */
    if (state->obstacle != L1_OBSTACLE_NONE && s->obstacle == L1_OBSTACLE_REVERTS)
        s->obstacle = L1_OBSTACLE_NONE;
    if (state->obstacle != L1_OBSTACLE_NONE)
        settle_obstruct(s, state->obstacle, "%s%s",
                        state->obstacle == L1_OBSTACLE_ENDPOINT ? "L1: " : "", s->txmgr.error);
    return NODE_EXIT_OK;
}

/* It needs the contracts, which may reach L1 after this daemon has started. */
static bool check_beneficiary(struct settle *s)
{
    char why[NODE_BENEFICIARY_TEXT_BYTES];
    if (s->is_beneficiary_checked)
        return true;
    const enum td_error err =
        node_beneficiary_check(&s->l1, s->config.genesis, &s->beneficiary, why);
    s->is_beneficiary_checked = err == TD_OK;
    if (err == TD_E_RANGE)
        (void)prover_fail(&s->c, NODE_EXIT_CONFIG, "l1.beneficiary: %s", why);
    return err != TD_E_RANGE;
}

static int round_of(struct settle *s)
{
    char resubmit[NODE_PATH_BYTES];
    settle_path(resubmit, s, NODE_SETTLING_RESUBMIT);
    s->waits[0] = '\0';
    s->obstacle = L1_OBSTACLE_NONE;
    bool running = settle_follow(s);
    if (running && !check_beneficiary(s))
        return NODE_EXIT_CONFIG;
    s->hurry = running && s->txmgr.sender != NULL && unlink(resubmit) == 0;
    if (running && !settle_choose_guest(s))
        return stop(s, NODE_EXIT_CONFIG, "the guest that L1 lists cannot be loaded");
    if (running)
        settle_unsent_step(s);
    if (s->programs != NULL)
        settle_tend_jobs(s);
    if (!running)
        return s->txmgr.sender != NULL ? send_due(s) : NODE_EXIT_OK;
    /* Unnoticed, such a prover would let requests become overdue. */
    if (settle_prover_unlisted(s))
        return stop(s, NODE_EXIT_CONFIG,
                    "L1 takes no proofs of this release's programs (`tandem prover keys`): run the "
                    "build that L1 lists, or finish `tandem l1 upgrade`");
    const enum settle_whose committed = s->view.committed;
    if (committed == SETTLE_FOREIGN)
        settle_wait(s,
                    "batch %" PRIu64 " on L1 is not this chain's: a quorum signed another one. "
                    "Unproven, it is dropped when its time is over",
                    s->now.committed - 1);
    settle_alerts_step(s);
    settle_mock_look(s);
    settle_committee_look(s);
    settle_due_step(s);
    settle_lag_step(s);
    settle_escape(s);
    if (s->config.secret == NULL)
        return NODE_EXIT_OK;
    if (s->txmgr.sender == NULL && !s->view.polled)
        return NODE_EXIT_OK;
    if (s->txmgr.sender == NULL) {
        const struct l1_txmgr_config config = {.cli = s->config.cli,
                                               .err = s->config.err,
                                               .role = L1_ROLE_SETTLE,
                                               .rpc = s->l1.rpc,
                                               .secret = s->config.secret,
                                               .need = settle_need,
                                               .trace = log_cancellation,
                                               .ctx = s};
        const int code = l1_txmgr_open(&s->txmgr, &config);
        const char *why = s->txmgr.error;
        if (code == NODE_EXIT_UNAVAILABLE) {
            snprintf(s->view.trouble, SETTLE_TEXT_BYTES, "%.239s", why);
            settle_wait(s, "%s", why);
        }
        if (code != NODE_EXIT_OK)
            return code == NODE_EXIT_UNAVAILABLE ? NODE_EXIT_OK : stop(s, code, why);
        l1_sender_on_failure(s->txmgr.sender, log_failure, s);
    }
    /* A call is built anew in the round that finds its cancellation in a block. */
    const int code =
        s->txmgr.state.cancelling > 0 ? l1_txmgr_step(&s->txmgr, &s->view.head) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return stop(s, code, s->txmgr.error);
    act(s, committed);
    if (settle_is_upgraded(s) && s->now.frozen == 0)
        settle_evict(s);
    settle_seal(s);
    if (settle_is_upgraded(s))
        settle_money_step(s);
    return send_due(s);
}

int node_settle_step(struct settle *s)
{
    int code = round_of(s);
    if (code != NODE_EXIT_OK)
        return code;
    settle_write_status(s);
    log_waits(s);
    return NODE_EXIT_OK;
}

/* ---- beginning and end */

static int read_options(struct settle *s)
{
    struct node_l1_fetch *fetch;
    if (!node_beneficiary_read(&s->beneficiary, s->config.options))
        return prover_fail(&s->c, NODE_EXIT_CONFIG, NODE_BENEFICIARY_RULE);
    if (node_da_collector_new(&s->validium.collector, s->config.options) != TD_OK)
        return prover_fail(&s->c, NODE_EXIT_CONFIG, NODE_DA_MEMBERS_RULE);
    s->budget.daily_gwei =
        ((uint64_t)node_config_number(s->config.options, NODE_OPT_L1_DAILY_BUDGET) + 999999999) /
        1000000000;
    settle_attest_open(s);
    const enum td_error err = settle_fetch_new(s, &fetch, s->l1.rpc);
    node_l1_fetch_free(fetch);
    return err != TD_E_RANGE
               ? NODE_EXIT_OK
               : prover_fail(&s->c, NODE_EXIT_CONFIG,
                             "l1.beacon: at most %u addresses, each http:// or https://",
                             L1_BLOB_SOURCES_MAX);
}

static int begin(struct settle *s)
{
    char path[NODE_PATH_BYTES];
    const int code = read_options(s);
    if (code != NODE_EXIT_OK)
        return code;
    if (node_archive_open(s->config.archive) != TD_OK)
        return prover_fail(&s->c, NODE_EXIT_CANT_CREATE, "%s cannot be made", s->config.archive);
    if (node_l1_keeper_new(&s->keeper, s->config.genesis, s->config.options, s->config.database,
                           s->config.archive, s->config.log) != TD_OK)
        return prover_fail(&s->c, NODE_EXIT_INTERNAL, "out of memory or threads");
    settle_path(path, s, NODE_SETTLING_FILE);
    if (node_settling_read(&s->told, path) != TD_OK)
        s->told = (struct node_settling){.final_state = s->config.genesis->state_commitment};
    s->told.money = (struct node_money){}; /* said anew, also in the log */
    if (s->config.secret == NULL) {
        td_log_put(s->config.log, &(struct td_log_event){
                                      .level = TD_LOG_INFO,
                                      .mod = "settle",
                                      .msg = "no [l1] keystore: L1 is watched, nothing is sent"});
        return NODE_EXIT_OK;
    }
    bool proves = strcmp(node_config_text(s->config.options, NODE_OPT_PROVER_MODE), "off") != 0;
    return proves ? settle_prover_open(s) : NODE_EXIT_OK;
}

int node_settle_open(struct settle **out, const struct node_settle_config *config)
{
    struct settle *s = calloc(1, sizeof *s);
    *out = NULL;
    if (s == NULL)
        return NODE_EXIT_INTERNAL;
    s->config = *config;
    s->l1.rpc = config->rpc;
    l1_rpc_freshness(config->rpc)->required = true;
    s->c.config = (struct node_worker_config){.options = config->options,
                                              .home = config->home,
                                              .log = config->log,
                                              .err = config->err,
                                              .command = "settle"};
    int code = begin(s);
    s->c.serving = true;
    if (code == NODE_EXIT_OK)
        *out = s;
    else
        node_settle_close(s);
    return code;
}

void node_settle_close(struct settle *s)
{
    if (s == NULL)
        return;
    node_l1_keeper_free(s->keeper);
    settle_escape_close(s);
    settle_reward_close(s);
    l1_txmgr_close(&s->txmgr);
    settle_prover_close(s);
    node_l1_chunks_free(&s->committing.chunks);
    node_l1_fetch_free(s->backfill.fetch);
    node_da_collector_free(s->validium.collector);
    node_http_client_free(&s->tee.client.http);
    free(s);
}
