/* The relayer's questions and transactions, the same on L1 and on a chain. */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/host/clock.h"
#include "l1/session/funds.h"
#include "services/relayer/relayer_internal.h"
#include "settlement/client/any_method.h"
#include "settlement/client/revert.h"

const char *const RELAYER_ACT_NAMES[RELAYER_ACTS] = {"create", "introduce", "announce",
                                                     "relay",  "deliver",   "return"};

uint64_t relayer_now_ms(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock) / 1000000u;
}

bool relayer_trouble(struct relayer_layer *at, const char *format, ...)
{
    va_list args;
    if (at->trouble[0] != '\0')
        return false;
    va_start(args, format);
    vsnprintf(at->trouble, sizeof at->trouble, format, args);
    va_end(args);
    return false;
}

/* One timeout a round is enough. */
static bool silent(struct relayer_layer *at)
{
    at->up = false;
    return relayer_trouble(
        at, "%s%s",
        l1_rpc_cause(at->rpc) == L1_CAUSE_BEHIND ? "" : "no answer: ", l1_rpc_why(at->rpc));
}

bool relayer_read(struct relayer_layer *at, const struct td_addr *to, struct l1_view view)
{
    if (!at->up)
        return false;
    view.may_be_longer = true;
    const enum td_error err = l1_view_read(at->rpc, &at->head, to, view);
    if (l1_view_rejected(err))
        return relayer_trouble(at, "no contract answers %s yet", view.function->signature);
    return err == TD_OK || silent(at);
}

bool relayer_ask(struct relayer_layer *at, json_t **result, const char *method, const char *params,
                 ...)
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
        return silent(at);
    const json_t *error = json_object_get(answer, "error");
    const char *message = json_string_value(json_object_get(error, "message"));
    json_t *value = json_object_get(answer, "result");
    const bool good = error == NULL || relayer_trouble(at, "the node refuses %s: %s", method,
                                                       message != NULL ? message : "no reason");
    *result = good && !json_is_null(value) ? json_incref(value) : NULL;
    json_decref(answer);
    return good;
}

struct td_writer relayer_calldata(struct relayer *r)
{
    struct td_writer w;
    td_writer_init(&w, r->calldata, sizeof r->calldata);
    return w;
}

bool relayer_get_message(struct relayer *r, struct bridge_message *out,
                         struct relayer_chain *source, uint64_t batch, uint64_t index)
{
    json_t *answer;
    if (!relayer_ask(&source->at, &answer, "tandem_getTransfer",
                     "[{\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]", batch, index))
        return false;
    out->abi = (struct abi_message){
        .chain_id = source->id, .batch = batch, .index = index, .sender = r->l2_bridge};
    const bool good = bridge_message_read(out, answer);
    json_decref(answer);
    return good || relayer_trouble(&source->at,
                                   "the node has no proof of message %" PRIu64 " of batch %" PRIu64,
                                   index, batch);
}

/* ---- transactions */

/* What is signed goes on by itself.  What is not, and was planned earlier, is planned anew. */
enum l1_need relayer_need(void *ctx, const char *key, const struct l1_head *head)
{
    const struct relayer_layer *at = ctx;
    (void)head;
    return at->prefix[0] != '\0' && strncmp(key, at->prefix, strlen(at->prefix)) == 0 ? L1_NEED_YES
                                                                                      : L1_NEED_NO;
}

static bool lacks_value(const struct l1_rpc_call *call, const struct l1_estimate *e)
{
    return e->result == L1_ESTIMATE_FUNDS && td_wei_cmp(&e->balance, &call->value) < 0;
}

static void explain(char out[RELAYER_TEXT_BYTES], const struct l1_rpc_call *call,
                    const struct l1_estimate *e)
{
    char text[L1_REVERT_TEXT_BYTES], shortfall[L1_SHORTFALL_BYTES];
    if (e->result == L1_ESTIMATE_REVERTS)
        snprintf(out, RELAYER_TEXT_BYTES, "%s", l1_revert_text(text, e->reason));
    else if (lacks_value(call, e))
        snprintf(out, RELAYER_TEXT_BYTES, "the account cannot pay the fee: %.150s, and gas",
                 l1_shortfall_text(shortfall, &call->from, e->balance, call->value));
    else
        snprintf(out, RELAYER_TEXT_BYTES,
                 "it needs too much gas; raise --max-gas, or run `tandem bridge deliver`");
}

bool relayer_send(struct relayer *r, struct relayer_layer *at, enum relayer_act act,
                  const struct l1_call *call, uint64_t max_gas, char refusal[RELAYER_TEXT_BYTES])
{
    const struct l1_rpc_call trial = {
        .from = r->account, .to = call->to, .value = call->value, .data = call->data};
    const struct td_clock clock = td_clock_system();
    char key[STORE_OUTBOX_KEY_BYTES];
    struct l1_estimate e;
    refusal[0] = '\0';
    if (!at->up)
        return silent(at);
    if (l1_rpc_estimate(at->rpc, &trial, &at->head, &e) != TD_OK) {
        if (at == &r->l1 || l1_rpc_cause(at->rpc) != L1_CAUSE_OTHER)
            return silent(at);
        /* The node has answered, with a failure that Ethereum lacks: the recipient has run out of
         * native resources, for example. */
        snprintf(refusal, RELAYER_TEXT_BYTES, "its estimate fails: %s", l1_rpc_why(at->rpc));
        l1_rpc_wake(at->rpc);
        return false;
    }
    /* Too little for gas alone is no fault of this call: the sender waits, and names the sum. */
    if (e.result == L1_ESTIMATE_REVERTS || e.result == L1_ESTIMATE_TOO_LARGE ||
        lacks_value(&trial, &e) || e.gas > max_gas) {
        explain(refusal, &trial, &e);
        return false;
    }
    if (at->prefix[0] == '\0')
        snprintf(at->prefix, sizeof at->prefix, "%" PRIu64 " ", td_clock_wall_ms(&clock));
    snprintf(key, sizeof key, "%s%s %" PRIu64, at->prefix, RELAYER_ACT_NAMES[act], at->serial++);
    struct l1_call reserved = *call;
    reserved.needs_reserve = true; /* those ahead of it change the state */
    reserved.gas_max = max_gas;
    if (l1_sender_add(at->txmgr.sender, key, NULL, &reserved) != TD_OK)
        return relayer_trouble(at, "%s", l1_sender_why(at->txmgr.sender));
    r->acts[act]++;
    r->busy = r->hurry = true;
    return true;
}

void relayer_look(struct relayer *r, struct relayer_layer *at)
{
    const struct l1_sender_state *state = &at->txmgr.state;
    at->idle = false;
    at->hindered = true;
    bool good = l1_txmgr_step(&at->txmgr, NULL) == NODE_EXIT_OK;
    if (good && state->refused > 0) { /* somebody else was first, or the state has changed */
        at->prefix[0] = '\0';
        good = l1_sender_resubmit(at->txmgr.sender) == TD_OK;
    }
    if (!good) {
        /* The file may not say what was sent: it is read again, as after a restart. */
        (void)relayer_trouble(at, "%s", l1_sender_why(at->txmgr.sender));
        l1_txmgr_close(&at->txmgr);
        at->up = false;
        return;
    }
    at->up = l1_rpc_head(at->rpc, L1_LATEST, &at->head) == TD_OK || silent(at);
    if (state->obstacle != L1_OBSTACLE_NONE)
        (void)relayer_trouble(at, "%s", at->txmgr.error);
    /* An endpoint that lags would show the account's last transaction as not made. */
    at->idle = at->up && state->obstacle != L1_OBSTACLE_ENDPOINT &&
               state->obstacle != L1_OBSTACLE_BEHIND && state->looked && state->open == 0 &&
               state->nonces == 0 && at->head.number >= state->final.number;
    at->hindered = at->trouble[0] != '\0';
    r->busy = r->busy || (!at->idle && !at->hindered);
    r->hurry = r->hurry || (!at->idle && !at->hindered && at != &r->l1);
}
