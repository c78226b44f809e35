#include "services/txmgr/txmgr.h"

#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "common/exit_codes.h"
#include "common/keys/keystore.h"
#include "home/home.h"
#include "l1/format/funds.h"
#include "settlement/client/outbox_file.h"
#include "settlement/client/revert.h"

#define GWEI UINT64_C(1000000000)
#define L2_MAX_FEE (10000u * GWEI)
#define L2_MIN_TIP (GWEI / 10u)
#define L2_RESUBMIT_MS 20000u

/* On L1 the outbox is HOME/l1/ACCOUNT-ID{suffix}.db; on L2 it is in HOME/{l2_folder}. */
static const struct {
    const char *suffix, *l2_folder;
    bool daemon;       /* it never waits here, and reports errors itself */
    bool queues;       /* behind another process of the role */
    bool heeds_wallet; /* it sends only by l1_txmgr_send, which ends at a cancellation */
} ROLES[] = {
    [L1_ROLE_COMMAND] = {"-bridge", "bridge", .queues = true, .heeds_wallet = true},
    [L1_ROLE_VALIDATOR] = {"-stake", .queues = true, .heeds_wallet = true},
    [L1_ROLE_DEPLOY] = {"-deploy", .queues = true},
    [L1_ROLE_PROOF] = {"-proof", .queues = true},
    [L1_ROLE_UPGRADE] = {.suffix = "-upgrade"},
    [L1_ROLE_ESCAPE] = {.suffix = "-escape"},
    [L1_ROLE_RELAY] = {"-relay", "relay", .daemon = true},
    [L1_ROLE_FILL] = {"-fill", "fill", .daemon = true},
    [L1_ROLE_SETTLE] = {"", .daemon = true},
};

static const char *layer(const struct l1_txmgr *m)
{
    return m->config.l2_chain_id != 0 ? "L2" : "L1";
}

__attribute__((format(printf, 3, 4))) static int fail(struct l1_txmgr *m, int code,
                                                      const char *format, ...)
{
    va_list args;
    char text[sizeof m->error]; /* which may be among the arguments */
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    memcpy(m->error, text, sizeof text);
    return ROLES[m->config.role].daemon
               ? code
               : node_cli_fail(m->config.cli, m->config.err, code, "%s", text);
}

static int fail_io(struct l1_txmgr *m, enum td_error err, const char *text)
{
    return fail(m, err == TD_E_CORRUPT ? NODE_EXIT_CORRUPT : NODE_EXIT_IO, "%s", text);
}

__attribute__((format(printf, 3, 4))) static void wait_for(struct l1_txmgr *m, uint64_t after_s,
                                                           const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)l1_wait(&m->waiting, m->config.err, after_s, format, args);
    va_end(args);
}

/* ---- opening */

/* A try that another command left unsigned must not happen behind this one's back.  Other keys are
 * a deployment's, which cannot be used again and so stay open. */
static enum l1_need need_awaited(void *ctx, const char *key, const struct l1_head *at)
{
    struct l1_txmgr *m = ctx;
    const size_t len = strlen(m->name);
    (void)at;
    if (strncmp(key, m->name, len) == 0 && key[len] == ',') {
        m->is_withheld = m->keeps_nonce;
        return m->is_withheld ? L1_NEED_NO : L1_NEED_YES;
    }
    return strstr(key, ", try ") != NULL ? L1_NEED_NO : L1_NEED_LATER;
}

static void print_failure(void *ctx, const char *key, const char *text, bool reverted)
{
    const struct l1_txmgr *m = ctx;
    if (reverted || m->config.l2_chain_id == 0)
        (void)fprintf(m->config.err, "%s %s %s: %s\n", layer(m), reverted ? "reverted" : "rejects",
                      key, text);
}

static int make_folder(struct l1_txmgr *m, char out[NODE_PATH_BYTES], const char *name)
{
    node_cli_home_path(out, m->config.cli, name);
    const int code = node_home_folder(m->config.cli, m->config.err, out, NULL);
    if (code != NODE_EXIT_OK)
        (void)snprintf(m->error, sizeof m->error, "cannot use the folder %.500s", out);
    return code;
}

static int find_outbox(struct l1_txmgr *m, char path[NODE_PATH_BYTES], const char *folder,
                       const char *suffix, const struct store_outbox_owner *owner)
{
    struct store_error error;
    enum td_error err;
    while ((err = l1_outbox_file_find(path, NODE_PATH_BYTES, m->config.rpc, folder, suffix, owner,
                                      &error)) == TD_E_BUSY) {
        if (ROLES[m->config.role].daemon || l1_now_s() - m->progress_s >= L1_PATIENCE_S)
            return fail(m, NODE_EXIT_UNAVAILABLE, "%s", error.text);
        wait_for(m, 0, "%s: %s", layer(m), error.text);
    }
    return err == TD_OK ? NODE_EXIT_OK : fail_io(m, err, error.text);
}

static int open_outbox(struct l1_txmgr *m, struct l1_sender_config config)
{
    const struct l1_txmgr_config *c = &m->config;
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES], locks[NODE_PATH_BYTES];
    char account[TD_ADDR_TEXT_BYTES], suffix[24] = "";
    struct store_outbox_owner owner = {.chain_id = config.chain_id};
    struct store_error error;
    enum td_error err = TD_OK;
    owner.account = node_key_account(c->secret);
    td_addr_print(account, &owner.account);
    int code = make_folder(m, folder, "l1");
    (void)snprintf(locks, sizeof locks, "%.4000s/%s-%" PRIu64 ".nonces", folder, account,
                   owner.chain_id);
    if (c->l2_chain_id == 0)
        (void)snprintf(suffix, sizeof suffix, "%s", ROLES[c->role].suffix);
    else if (code == NODE_EXIT_OK)
        code = make_folder(m, folder, ROLES[c->role].l2_folder);
    if (c->l2_chain_id != 0 && ROLES[c->role].daemon)
        (void)snprintf(suffix, sizeof suffix, "-%" PRIu64, c->l2_chain_id);
    if (code == NODE_EXIT_OK && c->old_prefix != NULL)
        code = find_outbox(m, path, folder, "", &owner);
    const bool old = code == NODE_EXIT_OK && c->old_prefix != NULL &&
                     store_outbox_has_prefix(path, c->old_prefix, c->role == L1_ROLE_PROOF);
    if (code == NODE_EXIT_OK && !old)
        code = find_outbox(m, path, folder, suffix, &owner);
    config.path = path;
    config.locks = locks;
    config.secret = *c->secret;
    while (code == NODE_EXIT_OK &&
           (err = l1_sender_open(&m->sender, &config, &error)) == TD_E_BUSY) {
        if (old || !ROLES[c->role].queues || l1_now_s() - m->progress_s >= L1_STALL_S)
            code = fail(m, NODE_EXIT_RUNNING, "%s", error.text);
        else
            wait_for(m, 0, "another command that is sending from %s on %s", account, layer(m));
    }
    td_secp_key_reset(&config.secret);
    return code != NODE_EXIT_OK || err == TD_OK ? code : fail_io(m, err, error.text);
}

int l1_txmgr_open(struct l1_txmgr *m, const struct l1_txmgr_config *c)
{
    const struct node_config *options = &c->cli->config;
    struct td_secp_key secret;
    *m = (struct l1_txmgr){.config = *c};
    /* A block of L2 is final when it is shown.  Only settle builds a cancelled call anew. */
    struct l1_sender_config config = {.rpc = c->rpc,
                                      .chain_id = c->l2_chain_id,
                                      .final = L1_LATEST,
                                      .min_tip = L2_MIN_TIP,
                                      .daemon = ROLES[c->role].daemon,
                                      .heeds_wallet = ROLES[c->role].heeds_wallet,
                                      .caps_estimates = c->role == L1_ROLE_FILL,
                                      .outbox = {L2_MAX_FEE, L2_RESUBMIT_MS,
                                                 .may_cancel = c->role == L1_ROLE_SETTLE,
                                                 .max_cost = c->max_cost},
                                      .need = c->need != NULL ? c->need : need_awaited,
                                      .trace = c->trace,
                                      .ctx = c->need != NULL ? c->ctx : m};
    int code =
        c->secret != NULL ? NODE_EXIT_OK : node_l1_secret(c->cli, c->err, c->key_file, &secret);
    m->config.secret = c->secret != NULL ? c->secret : &secret;
    m->progress_s = l1_now_s();
    if (code == NODE_EXIT_OK && c->l2_chain_id == 0) {
        l1_rpc_freshness(c->rpc)->required = true;
        config.final = node_l1_final(options);
        config.outbox.max_fee = (uint64_t)node_config_number(options, NODE_OPT_L1_MAX_FEE);
        config.outbox.blobs_only =
            strcmp(node_config_text(options, NODE_OPT_L1_DATA), "blobs") == 0;
        config.outbox.cancel_factor =
            (uint32_t)node_config_number(options, NODE_OPT_L1_CANCEL_FEE_FACTOR);
        config.min_tip = (uint64_t)node_config_number(options, NODE_OPT_L1_MIN_TIP);
        config.outbox.resubmit_ms =
            (uint64_t)node_config_number(options, NODE_OPT_L1_RESUBMIT_AFTER) / 1000000u;
        if (l1_rpc_chain_id(c->rpc, &config.chain_id) != TD_OK)
            code = fail(m, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s", l1_rpc_why(c->rpc));
    }
    if (code == NODE_EXIT_OK)
        code = open_outbox(m, config);
    if (code == NODE_EXIT_OK)
        l1_sender_on_failure(m->sender, print_failure, m);
    td_secp_key_reset(&secret);
    m->config.secret = NULL;
    m->config.old_prefix = NULL;
    return code;
}

void l1_txmgr_close(struct l1_txmgr *m)
{
    l1_sender_close(m->sender);
    m->sender = NULL;
}

/* ---- sending */

static bool is_too_dear(const struct l1_txmgr *m)
{
    return m->config.max_cost != 0 && m->state.obstacle == L1_OBSTACLE_FEE_CAP;
}

int l1_txmgr_step(struct l1_txmgr *m, const struct l1_head *head)
{
    const enum td_error err =
        head != NULL ? l1_sender_follow(m->sender, head) : l1_sender_poll(m->sender);
    if (err != TD_OK && err != TD_E_BUSY)
        return fail_io(m, err, l1_sender_why(m->sender));
    l1_sender_state(m->sender, &m->state);
    char shortfall[L1_SHORTFALL_BYTES] = "";
    if (m->state.obstacle == L1_OBSTACLE_FUNDS && m->state.has_balance)
        l1_shortfall_text(shortfall, l1_sender_account(m->sender), m->state.balance,
                          m->state.needed);
    (void)snprintf(m->error, sizeof m->error, "%s%s%s", shortfall, shortfall[0] != '\0' ? ": " : "",
                   m->state.obstacle != L1_OBSTACLE_NONE ? l1_sender_why(m->sender) : "");
    if (is_too_dear(m))
        (void)snprintf(m->error, sizeof m->error,
                       "at the node's price, gas costs more than --max-fee or the node's own cap");
    return NODE_EXIT_OK;
}

/* One that is not there yet is waiting. */
static int look_up(struct l1_txmgr *m, const char *name, struct l1_progress *now)
{
    enum td_error err = l1_sender_get(m->sender, name, now);
    if (err == TD_E_NOTFOUND)
        err = l1_sender_last_try(m->sender, name, now);
    if (strcmp(m->name, name) != 0 || m->stage != now->stage) {
        (void)snprintf(m->name, sizeof m->name, "%s", name);
        m->stage = now->stage;
        m->progress_s = l1_now_s();
        m->wrong_s = 0;
    }
    return err == TD_OK || err == TD_E_NOTFOUND ? NODE_EXIT_OK
                                                : fail_io(m, err, l1_sender_why(m->sender));
}

static int fail_underfunded(struct l1_txmgr *m, const char *what)
{
    char shortfall[L1_SHORTFALL_BYTES], amount[L1_SHORTFALL_BYTES];
    const struct l1_sender_state *s = &m->state;
    return fail(m, NODE_EXIT_CHECK_FAILED,
                "cannot pay for %s and its gas: %s\nSend it %s%s on %s, then run this again", what,
                l1_shortfall_text(shortfall, l1_sender_account(m->sender), s->balance, s->needed),
                l1_top_up_text(amount, s->balance, s->needed, s->needed_fees),
                td_wei_is_zero(&s->needed_fees) ? " and some for gas" : "", layer(m));
}

/* Give up, or say what is waited for and pause.  What is wrong is an error after `patience_s`, and
 * an ordinary wait is not worth a line until then. */
static int wait_or_fail(struct l1_txmgr *m, const char *what, const struct l1_progress *now,
                        uint64_t patience_s)
{
    char account[TD_ADDR_TEXT_BYTES], tx[TD_HASH_TEXT_BYTES], reason[L1_REVERT_TEXT_BYTES];
    const bool poor = m->state.poor && !m->config.waits_for_funds;
    const bool refused = now->stage == L1_STAGE_REFUSED && (now->too_large || patience_s > 0);
    td_addr_print(account, l1_sender_account(m->sender));
    td_hash_print(tx, &now->tx);
    m->wrong_s = !poor && !refused ? 0 : m->wrong_s != 0 ? m->wrong_s : l1_now_s();
    const bool lasts = m->wrong_s != 0 && l1_now_s() - m->wrong_s >= patience_s;
    if (is_too_dear(m) && now->stage < L1_STAGE_SENT)
        return fail(m, NODE_EXIT_CHECK_FAILED,
                    "%s is not sent: %s\nUse another node, or raise --max-fee if not --fast", what,
                    m->error);
    if (lasts && poor)
        return fail_underfunded(m, what);
    if (lasts && now->too_large)
        return fail(m, NODE_EXIT_CHECK_FAILED,
                    "%s\nIf the limit is the endpoint's, run this again with another one",
                    m->error);
    if (lasts)
        return fail(m, NODE_EXIT_CHECK_FAILED, "%s: %s would revert it (%s)", what, layer(m),
                    l1_revert_text(reason, now->reason));
    if (m->state.lacks_history)
        return fail(m, NODE_EXIT_UNAVAILABLE,
                    "%s, account %s: %.240s\nRun this again with a node that keeps that block: it "
                    "continues",
                    layer(m), account, m->error);
    if (l1_now_s() - m->progress_s >= L1_STALL_S)
        return fail(m, NODE_EXIT_UNAVAILABLE,
                    "an hour without progress, waiting for %s\nRun this again: it continues",
                    m->waiting.text);
    if (m->error[0] != '\0')
        wait_for(m, 0, "%s, account %s: %s", layer(m), account, m->error);
    else if (m->state.behind && now->stage < L1_STAGE_MINED)
        wait_for(m, 0, "another transaction of %s, with nonce %" PRIu64 ", to go first", account,
                 m->state.behind_nonce);
    else if (now->nonce_used)
        wait_for(m, 0, "%s to confirm which transaction used the nonce of %s", layer(m), what);
    else if (now->stage == L1_STAGE_MINED)
        wait_for(m, patience_s, "%s to confirm block %" PRIu64 ", which has %s", layer(m),
                 now->block, what);
    else if (now->stage == L1_STAGE_SENT)
        wait_for(m, patience_s, "a block of %s to take %s, %s", layer(m), what, tx);
    else
        wait_for(m, patience_s, "%s to accept %s", layer(m), what);
    return L1_TXMGR_AGAIN;
}

int l1_txmgr_pause(struct l1_txmgr *m, const char *what, const struct l1_progress *now)
{
    return wait_or_fail(m, what, now, L1_PATIENCE_S);
}

int l1_txmgr_await(struct l1_txmgr *m, const char *name, const char *what, enum l1_stage goal,
                   struct l1_progress *now)
{
    int code = look_up(m, name, now);
    if (code == NODE_EXIT_OK)
        code = l1_txmgr_step(m, NULL);
    if (code == NODE_EXIT_OK)
        code = look_up(m, name, now);
    return code != NODE_EXIT_OK || now->stage >= goal ? code : l1_txmgr_pause(m, what, now);
}

const char *l1_txmgr_failure(const struct l1_txmgr *m, const char *name)
{
    const struct l1_failure *failure = l1_sender_failure(m->sender, name);
    return failure != NULL ? failure->text : "an earlier run has said why";
}

/* A new try follows only one that is final: a reorg could otherwise make both succeed. */
static int try_again(struct l1_txmgr *m, const char *name, const char *what,
                     const struct l1_call *call, uint32_t *tries)
{
    char tx[TD_HASH_TEXT_BYTES];
    struct l1_progress last = {.stage = L1_STAGE_FINISHED};
    enum td_error err = l1_sender_last_try(m->sender, name, &last);
    td_hash_print(tx, &last.tx);
    if (last.stage != L1_STAGE_FINISHED && *tries == 0)
        *tries = 1; /* begun by the caller, or by an earlier run */
    if (last.stage != L1_STAGE_FINISHED || last.outcome == L1_DONE || last.outcome == L1_UNKNOWN)
        return NODE_EXIT_OK;
    if (++*tries > L1_TRIES_MAX)
        return fail(m, NODE_EXIT_CHECK_FAILED, "%s reverted %s %u times, last in %s\n%s", layer(m),
                    what, L1_TRIES_MAX, tx, l1_txmgr_failure(m, name));
    if (err == TD_OK && last.outcome != L1_CANCELLED && !m->keeps_nonce)
        (void)fprintf(m->config.err, "%s reverted %s in %s; trying again\n", layer(m), what, tx);
    err = l1_sender_try(m->sender, name, call);
    return err == TD_OK ? NODE_EXIT_OK : fail_io(m, err, l1_sender_why(m->sender));
}

/* A refusal counts only once all earlier transactions are final, since it may depend on them. */
int l1_txmgr_send(struct l1_txmgr *m, const char *name, const char *what,
                  const struct l1_call *call, enum l1_stage goal, struct l1_progress *end)
{
    bool premature = false;
    uint32_t tries = 0;
    int code = look_up(m, name, end);
    while (code == NODE_EXIT_OK &&
           (code = try_again(m, name, what, call, &tries)) == NODE_EXIT_OK &&
           (code = l1_txmgr_step(m, NULL)) == NODE_EXIT_OK &&
           (code = look_up(m, name, end)) == NODE_EXIT_OK) {
        const bool refused = end->stage == L1_STAGE_REFUSED && !end->too_large;
        if (end->outcome == L1_DONE || (end->stage >= goal && end->success) ||
            (refused && m->state.nonces == 0 && !premature))
            break;
        if (m->is_withheld || (m->keeps_nonce && end->outcome == L1_CANCELLED)) {
            end->outcome = L1_UNKNOWN;
            return fail(m, NODE_EXIT_CHECK_FAILED,
                        "a remote node says that %s has not succeeded, which is no reason to pay "
                        "again\nLook it up at a node that you trust",
                        what);
        }
        if (end->outcome == L1_CANCELLED && ROLES[m->config.role].heeds_wallet)
            return fail(m, NODE_EXIT_CHECK_FAILED,
                        "%s was cancelled: an empty transfer of the account has taken its place",
                        what);
        if (end->outcome == L1_UNKNOWN)
            return fail(m, NODE_EXIT_UNAVAILABLE,
                        "%s has no receipt of %s\nSee whether it has happened before you send "
                        "a new one",
                        layer(m), what);
        if (premature && m->state.nonces == 0 && l1_sender_resubmit(m->sender) != TD_OK)
            return fail_io(m, TD_E_IO, l1_sender_why(m->sender));
        premature = refused && m->state.nonces > 0;
        code = end->stage == L1_STAGE_FINISHED ? L1_TXMGR_AGAIN : wait_or_fail(m, what, end, 0);
        code = code == L1_TXMGR_AGAIN ? NODE_EXIT_OK : code;
    }
    return code;
}

int l1_txmgr_drain(struct l1_txmgr *m)
{
    int code;
    m->name[0] = '\0';
    m->progress_s = l1_now_s();
    do
        code = l1_txmgr_step(m, NULL);
    while (code == NODE_EXIT_OK && m->state.open > 0 &&
           (code = wait_or_fail(m, "what an earlier run has sent", &(struct l1_progress){0}, 0)) ==
               L1_TXMGR_AGAIN);
    return code;
}
