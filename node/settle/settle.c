#define _POSIX_C_SOURCE 200809L
/* `tandem settle`: a process beside `tandem start`, so that neither L1 nor proofs can hold up
 * blocks.
 *
 *     look at L1 ─▶ commit the next batch ─▶ open its epoch ─▶ prove ─▶ finalize ─▶ status.json
 *          ▲                                                                     │
 *          ╰──────────────────────────── a second later ◀────────────────────────╯
 *
 * Nothing is remembered but what is on its way (the sender's file) and what is being proven (the
 * job store): each round looks at what L1 has, and does what comes next. */
#include "node/settle/settle.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/exit_codes.h"
#include "node/settle/settle_internal.h"

/* Rounds between two looks at L1's final block and its registry; at each validator there. */
#define FINAL_ROUNDS 4u
#define MEMBER_ROUNDS 64u
/* Batches whose blocks are removed at one such look. */
#define FORGET_MAX 1024u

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
    if (err == TD_E_NOTFOUND)
        settle_wait(s, "there is no contract of this chain on L1 yet");
    else if (err != TD_OK)
        settle_wait(s, "L1: %.200s", l1_rpc_why(s->l1.rpc));
    return err == TD_OK;
}

/* ---- how far L1 is */

enum whose { WHOSE_UNKNOWN, WHOSE_OURS, WHOSE_FOREIGN };

/* Are L1's first `count` batches this chain's?  The last one's hash covers all; fills *b with it.
 */
static enum whose whose(const struct settle *s, const struct node_l1_at *at, uint64_t count,
                        struct node_archive_batch *b)
{
    const uint64_t number = count - 1;
    struct td_hash there;
    if (count == 0) {
        b->closed = (struct node_closed){.post_state = s->config.genesis->state_commitment};
        return WHOSE_OURS;
    }
    if (node_archive_batch(s->config.archive, number, b) != TD_OK ||
        node_l1_read(at, &s->config.genesis->contract, "batchHash(uint64)", &number, there.b, 1) !=
            TD_OK)
        return WHOSE_UNKNOWN;
    return td_hash_eq(&there, &b->hash) ? WHOSE_OURS : WHOSE_FOREIGN;
}

static void raise_to(uint64_t *height, uint64_t to)
{
    *height = to > *height ? to : *height;
}

/* Users are told only of batches that this node has executed to the same hash. */
static enum whose follow(struct settle *s)
{
    struct node_settling *t = &s->told;
    struct node_archive_batch b;
    if (s->now.proven != t->batches.proven && whose(s, &s->l1, s->now.proven, &b) == WHOSE_OURS) {
        t->batches.proven = s->now.proven;
        t->last_block.proven = b.closed.last_block;
        raise_to(&t->safe_block, b.closed.last_block);
    }
    if (s->now.finalized != t->batches.finalized &&
        whose(s, &s->l1, s->now.finalized, &b) == WHOSE_OURS) {
        t->batches.finalized = s->now.finalized;
        t->last_block.finalized = b.closed.last_block;
        t->final_state = b.closed.post_state;
    }
    enum whose committed = whose(s, &s->l1, s->now.committed, &b);
    if (committed != WHOSE_FOREIGN) {
        t->batches.committed = s->now.committed;
        t->last_block.committed = s->now.last_block;
    }
    return committed;
}

/* What L1 holds for good: users are told of it, and its blocks are forgotten here. */
static void follow_for_good(struct settle *s)
{
    struct node_l1_at at = {.rpc = s->l1.rpc};
    struct node_archive_batch b;
    struct node_l1_status sure;
    if (l1_rpc_head(at.rpc, L1_FINALIZED, &at.head) != TD_OK ||
        node_l1_read_status(&at, &s->config.genesis->contract, &sure) != TD_OK ||
        whose(s, &at, sure.proven, &b) != WHOSE_OURS)
        return;
    raise_to(&s->told.sure_block, b.closed.last_block);
    raise_to(&s->told.safe_block, b.closed.last_block);
    for (uint32_t i = 0; i < FORGET_MAX && s->forgotten < sure.finalized; i++)
        if (node_archive_batch(s->config.archive, s->forgotten++, &b) == TD_OK)
            node_archive_drop(s->config.archive, &b);
}

/* Whether there is a running chain on L1; s->l1 and s->now say how it stands. */
static bool look(struct settle *s)
{
    struct node_l1_status now;
    if (!settle_answered(s, l1_rpc_head(s->l1.rpc, L1_LATEST, &s->l1.head)) ||
        !settle_answered(s, node_l1_read_status(&s->l1, &s->config.genesis->contract, &now)))
        return false;
    s->now = now;
    if (now.epochs == 0)
        settle_wait(s, "the chain's contract on L1 was not started yet");
    else if (now.frozen != 0)
        settle_wait(s, "the chain is frozen on L1");
    return now.epochs > 0 && now.frozen == 0;
}

/* ---- the loop */

static void act(struct settle *s, enum whose committed)
{
    settle_finalize(s);
    if (committed == WHOSE_FOREIGN) {
        settle_drop(s);
        return;
    }
    settle_open_epoch(s);
    settle_commit(s);
    if (s->programs != NULL && committed == WHOSE_OURS)
        settle_prove(s);
}

/* An exit code: after a fault of the disk the sender's file may not say what was sent. */
static int send_due(struct settle *s)
{
    struct l1_sender_state state;
    enum td_error err = s->hurry ? l1_sender_resubmit(s->sender) : TD_OK;
    if (err == TD_OK)
        err = l1_sender_step(s->sender);
    if (err != TD_OK && err != TD_E_BUSY)
        return stop(s, err == TD_E_CORRUPT ? NODE_EXIT_CORRUPT : NODE_EXIT_IO,
                    l1_sender_why(s->sender));
    l1_sender_state(s->sender, &state);
    if (state.poor)
        settle_wait(s, "the account on L1 cannot pay: `tandem l1 status` names it");
    else if (err != TD_OK)
        settle_wait(s, "L1: %.200s", l1_sender_why(s->sender));
    else if (state.too_dear && state.waiting > 0)
        settle_wait(s, "gas on L1 costs more than half of l1.max_fee_gwei");
    return NODE_EXIT_OK;
}

static int round_of(struct settle *s, uint64_t round)
{
    char resubmit[NODE_PATH_BYTES];
    settle_path(resubmit, s, NODE_SETTLING_RESUBMIT);
    s->waits[0] = '\0';
    bool running = look(s);
    s->hurry = running && s->sender != NULL && unlink(resubmit) == 0;
    if (s->programs != NULL)
        settle_tend_jobs(s);
    if (!running)
        return s->sender != NULL ? send_due(s) : NODE_EXIT_OK;
    enum whose committed = follow(s);
    if (committed == WHOSE_FOREIGN)
        settle_wait(s,
                    "batch %" PRIu64 " on L1 is not this chain's: a quorum signed another one. "
                    "Unproven, it is dropped when its time is over",
                    s->now.committed - 1);
    if (round % FINAL_ROUNDS == 0)
        follow_for_good(s);
    if (s->config.account == NULL)
        return NODE_EXIT_OK;
    if (s->sender == NULL) {
        char why[SETTLE_TEXT_BYTES] = "";
        int code = s->config.account(s->config.account_ctx, settle_need, s, &s->sender, why);
        if (code == NODE_EXIT_UNAVAILABLE)
            settle_wait(s, "%s", why);
        if (code != NODE_EXIT_OK)
            return code == NODE_EXIT_UNAVAILABLE ? NODE_EXIT_OK : stop(s, code, why);
    }
    act(s, committed);
    if (round % FINAL_ROUNDS == 0 || s->hurry)
        settle_seal(s, round % MEMBER_ROUNDS == 0 || s->hurry);
    return send_due(s);
}

int node_settle_step(struct settle *s)
{
    int code = round_of(s, s->round++);
    if (code != NODE_EXIT_OK)
        return code;
    settle_write_status(s);
    if (strcmp(s->waits, s->said) != 0 && s->waits[0] != '\0')
        settle_warn(s, NODE_T_SETTLE_WAITS, "settlement waits", s->waits);
    memcpy(s->said, s->waits, sizeof s->said);
    return NODE_EXIT_OK;
}

/* ---- beginning and end */

static int begin(struct settle *s)
{
    char path[NODE_PATH_BYTES];
    if (node_archive_open(s->config.archive) != TD_OK)
        return prover_fail(&s->c, NODE_EXIT_CANT_CREATE, "%s cannot be made", s->config.archive);
    settle_path(path, s, NODE_SETTLING_FILE);
    if (node_settling_read(&s->told, path) != TD_OK)
        s->told = (struct node_settling){.final_state = s->config.genesis->state_commitment};
    if (s->config.account == NULL) {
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
    l1_sender_close(s->sender);
    settle_prover_close(s);
    free(s);
}
