#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/core/hex.h"
#include "base/host/secret.h"
#include "cli/validator_internal.h"
#include "common/exit_codes.h"

#define LOOK_NS 500000000L
#define SAY_NS (30 * UINT64_C(1000000000))
/* A lost nonce and the next one both wait for finality, a quarter of an hour each. */
#define PATIENCE_NS (120 * SAY_NS)
/* A call that went through in the trial and reverted in its block has lost a race; the next trial
 * says to what. */
#define RACES_MAX 3u

static const char *name_refusal(struct validator_command *v, const uint8_t selector[4])
{
    const char *name = l1_revert_name(selector);
    l1_revert_text(v->refusal_text, selector);
    return name != NULL ? name : "no reason given";
}

/* What an earlier command left unsigned must not happen behind this one's back. */
static enum l1_need need(void *ctx, const char *key, const struct l1_head *at)
{
    const struct validator_command *v = ctx;
    (void)at;
    return strcmp(key, v->intent) == 0 ? L1_NEED_YES : L1_NEED_NO;
}

/* Until nothing is open but what L1 refuses. */
static int drain(struct validator_command *v)
{
    char account[TD_ADDR_TEXT_BYTES];
    struct l1_sender_state state;
    const uint64_t begin = prover_now_ns();
    td_addr_print(account, l1_sender_account(v->sender));
    for (uint64_t said = begin;;) {
        enum td_error err = l1_sender_poll(v->sender);
        const char *why = l1_sender_why(v->sender);
        const uint64_t now = prover_now_ns();
        if (err != TD_OK && err != TD_E_BUSY)
            return VALIDATOR_FAIL(v, NODE_EXIT_IO, "%s", why);
        l1_sender_state(v->sender, &state);
        if (state.open == state.refused)
            return NODE_EXIT_OK;
        if (state.poor)
            return VALIDATOR_FAIL(
                v, NODE_EXIT_CHECK_FAILED,
                "%s cannot pay for the gas\nSend it ether on L1, then run this again", account);
        if (why[0] == '\0')
            why = "L1 has not confirmed it yet";
        if (now - begin > PATIENCE_NS)
            return VALIDATOR_FAIL(v, NODE_EXIT_UNAVAILABLE,
                                  "%s\nRun this again: it goes on where it was", why);
        if (now - said > SAY_NS) {
            said = now;
            fprintf(v->l1.prover.err, "waiting: %s\n", why);
        }
        nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
}

int validator_open(struct validator_command *v)
{
    struct l1_command *c = &v->l1;
    uint8_t secret[32];
    int code = l1_open(c);
    if (code == NODE_EXIT_OK)
        code = node_l1_secret(&c->prover.cli, c->prover.err, c->sender, secret);
    if (code == NODE_EXIT_OK)
        code = node_l1_open_as(&c->prover.cli, c->prover.err, c->rpc, "-stake", secret, need, v,
                               &v->sender);
    td_secret_wipe(secret, sizeof secret);
    return code == NODE_EXIT_OK ? drain(v) : code;
}

static int send_once(struct validator_command *v, struct l1_progress *end, const char *what,
                     const struct l1_call *call)
{
    enum td_error err = TD_E_EXISTS;
    for (uint32_t try = 1; err == TD_E_EXISTS; try++) {
        snprintf(v->intent, sizeof v->intent, "%s, try %" PRIu32, what, try);
        err = l1_sender_add(v->sender, v->intent, NULL, call);
    }
    int code = err == TD_OK ? drain(v) : NODE_EXIT_OK;
    if (err == TD_OK && code == NODE_EXIT_OK)
        err = l1_sender_get(v->sender, v->intent, end);
    return err == TD_OK ? code : VALIDATOR_FAIL(v, NODE_EXIT_IO, "%s", l1_sender_why(v->sender));
}

int validator_send(struct validator_command *v, const char **refusal, const char *what,
                   const struct l1_call *call)
{
    char tx[TD_HASH_TEXT_BYTES];
    *refusal = NULL;
    for (uint32_t i = 0; i < RACES_MAX; i++) {
        struct l1_progress end = {.stage = L1_STAGE_WAITING};
        int code = send_once(v, &end, what, call);
        if (end.outcome == L1_UNKNOWN)
            return VALIDATOR_FAIL(v, NODE_EXIT_UNAVAILABLE,
                                  "%s: L1 has no receipt of it\nSee `tandem validator info` before "
                                  "running this again",
                                  what);
        if (end.too_large)
            return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "%s", l1_sender_why(v->sender));
        if (end.stage == L1_STAGE_REFUSED)
            *refusal = name_refusal(v, end.reason);
        if (code != NODE_EXIT_OK || *refusal != NULL)
            return code;
        td_hash_print(tx, &end.tx);
        fprintf(v->l1.prover.out, "%s: %s in block %" PRIu64 " of L1, %s\n", what,
                end.outcome == L1_DONE ? "done" : "reverted", end.block, tx);
        fflush(v->l1.prover.out);
        if (end.outcome == L1_DONE)
            return NODE_EXIT_OK;
    }
    return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "%s: L1 reverted it %u times", what,
                          RACES_MAX);
}
