/* The relayer's questions and transactions, the same on L1 and on a chain. */
#include <inttypes.h>

#include "base/host/clock.h"
#include "services/relayer/relayer_internal.h"

#define DAY_MS 86400000.0

const char *const RELAYER_ACT_NAMES[RELAYER_ACTS] = {"create", "introduce", "announce",
                                                     "relay",  "deliver",   "return"};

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
    if (!layer_ask(&source->at, &answer, "tandem_getTransfer",
                   "[{\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]", batch, index))
        return false;
    out->abi = (struct abi_message){
        .chain_id = source->at.id, .batch = batch, .index = index, .sender = r->base.l2_bridge};
    const bool good = bridge_message_read(out, answer);
    json_decref(answer);
    return good ||
           layer_fail(&source->at, "the node has no proof of message %" PRIu64 " of batch %" PRIu64,
                      index, batch);
}

/* ---- transactions */

static double gwei_of(struct td_wei amount)
{
    const uint32_t rest = td_wei_div_u32(&amount, 1000000000u);
    return (double)l1_abi_u64(amount) + rest / 1e9;
}

/* A transfer of dust costs a stranger far less than its relay costs this account. */
static bool is_within_budget(const struct relayer *r, struct layer *at,
                             struct relayer_sending *sending)
{
    const uint64_t now_ms = layer_now_ms(), fees = at->txmgr.state.fees_gwei;
    const double budget = gwei_of(r->daily_budget);
    const double left =
        sending->spent_gwei - budget * (double)(now_ms - sending->spent_ms) / DAY_MS;
    /* A sender that is opened anew counts from zero. */
    const uint64_t added = fees >= sending->counted_gwei ? fees - sending->counted_gwei : fees;
    sending->spent_gwei = (left > 0 ? left : 0) + (double)added;
    sending->spent_ms = now_ms;
    sending->counted_gwei = fees;
    return sending->spent_gwei < budget ||
           layer_fail(at, "it has spent its daily budget; wait, or raise --daily-budget");
}

bool relayer_send(struct relayer *r, struct relayer_chain *chain, enum relayer_act act,
                  const struct l1_call *call, uint64_t max_gas, char refusal[LAYER_TEXT_BYTES])
{
    struct layer *at = chain != NULL ? &chain->at : &r->base.l1;
    struct relayer_sending *sending = chain != NULL ? &chain->sending : &r->l1;
    const struct l1_rpc_call trial = {
        .from = r->base.account, .to = call->to, .value = call->value, .data = call->data};
    const struct td_clock clock = td_clock_system();
    char key[STORE_OUTBOX_KEY_BYTES];
    if (!layer_simulate(at, &trial, max_gas,
                        "it needs too much gas; raise --max-gas, or run `tandem bridge deliver`",
                        refusal, NULL))
        return false;
    if (at->wanted[0] == '\0')
        snprintf(at->wanted, sizeof at->wanted, "%" PRIu64 " ", td_clock_wall_ms(&clock));
    snprintf(key, sizeof key, "%.24s%s %" PRIu64, at->wanted, RELAYER_ACT_NAMES[act],
             sending->serial++);
    struct l1_call reserved = *call;
    reserved.needs_reserve = true; /* those ahead of it change the state */
    reserved.gas_max = max_gas;
    if (l1_sender_add(at->txmgr.sender, key, NULL, &reserved) != TD_OK)
        return layer_fail(at, "%s", l1_sender_why(at->txmgr.sender));
    /* A request is offered twice its price, and the change comes back. */
    sending->spent_gwei += gwei_of(call->value) / 2;
    r->acts[act]++;
    r->busy = r->hurry = true;
    return true;
}

void relayer_poll(struct relayer *r, struct layer *at, struct relayer_sending *sending)
{
    const struct l1_sender_state *state = &at->txmgr.state;
    sending->idle = false;
    sending->hindered = true;
    if (!layer_step(at, NULL))
        return;
    if (state->refused > 0) { /* somebody else was first, or the state has changed */
        at->wanted[0] = '\0';
        if (l1_sender_resubmit(at->txmgr.sender) != TD_OK) {
            (void)layer_sender_failed(at);
            return;
        }
    }
    at->up = l1_rpc_head(at->rpc, L1_LATEST, &at->head) == TD_OK || layer_unreachable(at);
    if (state->obstacle != L1_OBSTACLE_NONE)
        (void)layer_fail(at, "%s", at->txmgr.error);
    sending->idle = layer_knows_account(at) && state->open == 0 && state->nonces == 0 &&
                    is_within_budget(r, at, sending);
    sending->hindered = at->error[0] != '\0';
    const bool sends = !sending->idle && !sending->hindered;
    r->busy = r->busy || sends;
    r->hurry = r->hurry || (sends && at != &r->base.l1);
}
