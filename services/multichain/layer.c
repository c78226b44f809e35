#include "services/multichain/layer.h"

#include <stdarg.h>

#include "base/host/clock.h"
#include "l1/format/funds.h"
#include "settlement/client/any_method.h"
#include "settlement/client/revert.h"

uint64_t layer_now_ms(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock) / 1000000u;
}

bool layer_fail(struct layer *at, const char *format, ...)
{
    va_list args;
    if (at->error[0] != '\0')
        return false;
    va_start(args, format);
    vsnprintf(at->error, sizeof at->error, format, args);
    va_end(args);
    return false;
}

bool layer_unreachable(struct layer *at)
{
    at->up = false;
    return layer_fail(at, "%s%s", l1_rpc_cause(at->rpc) == L1_CAUSE_BEHIND ? "" : "no answer: ",
                      l1_rpc_why(at->rpc));
}

/* ---- questions */

bool layer_try_read(struct layer *at, const struct td_addr *to, struct l1_view view, bool *answered)
{
    *answered = false;
    if (!at->up)
        return false;
    view.may_be_longer = true;
    const enum td_error err = l1_view_read(at->rpc, &at->head, to, view);
    *answered = err == TD_OK;
    return *answered || l1_view_rejected(err) || layer_unreachable(at);
}

bool layer_read(struct layer *at, const struct td_addr *to, struct l1_view view)
{
    bool answered;
    return layer_try_read(at, to, view, &answered) &&
           (answered || layer_fail(at, "no contract answers %s yet", view.function->signature));
}

bool layer_ask(struct layer *at, json_t **result, const char *method, const char *params, ...)
{
    char text[128];
    json_t *answer;
    va_list args;
    va_start(args, params);
    vsnprintf(text, sizeof text, params, args);
    va_end(args);
    *result = NULL;
    if (!at->up)
        return false;
    if (l1_rpc_any(at->rpc, method, text, &answer) != TD_OK)
        return layer_unreachable(at);
    const json_t *error = json_object_get(answer, "error");
    const char *message = json_string_value(json_object_get(error, "message"));
    json_t *value = json_object_get(answer, "result");
    const bool good = error == NULL || layer_fail(at, "the node refuses %s: %s", method,
                                                  message != NULL ? message : "no reason");
    *result = good && !json_is_null(value) ? json_incref(value) : NULL;
    json_decref(answer);
    return good;
}

/* ---- transactions */

bool layer_simulate(struct layer *at, const struct l1_rpc_call *call, uint64_t max_gas,
                    const char *too_large, char refusal[LAYER_TEXT_BYTES], uint64_t *gas)
{
    char text[L1_REVERT_TEXT_BYTES], shortfall[L1_SHORTFALL_BYTES];
    struct l1_estimate e = {.gas = 0};
    refusal[0] = '\0';
    if (!at->up)
        return layer_unreachable(at);
    if (l1_rpc_estimate(at->rpc, call, &at->head, &e) != TD_OK) {
        if (at->id == 0 || l1_rpc_cause(at->rpc) != L1_CAUSE_OTHER)
            return layer_unreachable(at);
        /* The node has answered, with a failure that Ethereum lacks: the recipient has run out of
         * native resources, for example. */
        snprintf(refusal, LAYER_TEXT_BYTES, "its estimate fails: %s", l1_rpc_why(at->rpc));
        l1_rpc_wake(at->rpc);
    } else if (e.result == L1_ESTIMATE_REVERTS) {
        snprintf(refusal, LAYER_TEXT_BYTES, "%s", l1_revert_text(text, e.reason));
    } else if (e.result == L1_ESTIMATE_FUNDS && td_wei_cmp(&e.balance, &call->value) < 0) {
        snprintf(refusal, LAYER_TEXT_BYTES, "the account cannot pay the fee: %.150s, and gas",
                 l1_shortfall_text(shortfall, &call->from, e.balance, call->value));
    } else if (e.result == L1_ESTIMATE_TOO_LARGE || e.gas > max_gas) {
        snprintf(refusal, LAYER_TEXT_BYTES, "%s", too_large);
    }
    if (gas != NULL)
        *gas = e.gas;
    return refusal[0] == '\0';
}

bool layer_sender_failed(struct layer *at)
{
    (void)layer_fail(at, "%s", l1_sender_why(at->txmgr.sender));
    l1_txmgr_close(&at->txmgr);
    at->up = false;
    return false;
}

bool layer_step(struct layer *at, const struct l1_head *head)
{
    return l1_txmgr_step(&at->txmgr, head) == NODE_EXIT_OK || layer_sender_failed(at);
}

bool layer_knows_account(const struct layer *at)
{
    const struct l1_sender_state *state = &at->txmgr.state;
    return at->up && state->looked && state->obstacle != L1_OBSTACLE_ENDPOINT &&
           state->obstacle != L1_OBSTACLE_BEHIND && at->head.number >= state->final.number;
}

void layer_close(struct layer *at)
{
    l1_txmgr_close(&at->txmgr);
    l1_rpc_free(at->rpc);
    at->rpc = NULL;
}
