/* The account at a destination: its transactions, balances and approvals. */
#include <string.h>

#include "base/core/assert.h"
#include "services/filler/filler_internal.h"

/* 160 bits tell orders apart as well as they do accounts. */
#define NAMED_BYTES 20u
#define APPROVAL_GAS_MAX 500000u
/* Between approvals of one token.  This bounds what a token costs that forgets them. */
#define APPROVAL_PAUSE_MS 600000u

const char *const FILLER_ACT_NAMES[FILLER_ACTS] = {"fill", "approve", "collect"};

/* ---- transactions */

void filler_name(char out[FILLER_NAME_BYTES], enum filler_act act, struct td_bytes subject)
{
    TD_ASSERT(subject.len >= NAMED_BYTES);
    size_t len = (size_t)snprintf(out, FILLER_NAME_BYTES, "%s 0x", FILLER_ACT_NAMES[act]);
    for (size_t i = 0; i < NAMED_BYTES; i++)
        len += (size_t)snprintf(out + len, FILLER_NAME_BYTES - len, "%02x", subject.ptr[i]);
}

bool filler_progress(struct filler_worker *w, const char *name, struct l1_progress *out)
{
    *out = (struct l1_progress){.stage = L1_STAGE_WAITING};
    if (w->at->txmgr.sender == NULL)
        return false;
    const enum td_error err = l1_sender_last_try(w->at->txmgr.sender, name, out);
    return err == TD_OK || err == TD_E_NOTFOUND || layer_sender_failed(w->at);
}

bool filler_send(struct filler_worker *w, enum filler_act act, const char *name,
                 const struct l1_call *call)
{
    struct layer *at = w->at;
    struct l1_progress progress;
    const enum td_error err = l1_sender_try(at->txmgr.sender, name, call);
    if (err == TD_E_EXISTS || err == TD_E_LIMIT)
        return false;
    if (err != TD_OK)
        return layer_sender_failed(at);
    /* Later the reasons for it may not hold any more, so it is wanted only during this step. */
    snprintf(at->wanted, sizeof at->wanted, "%s,", name);
    const bool stepped = layer_step(at, &at->head);
    at->wanted[0] = '\0';
    if (!stepped || !filler_progress(w, name, &progress) || progress.stage < L1_STAGE_SENT)
        return false;
    w->draft.acts[act]++;
    return true;
}

/* ---- funds */

static struct td_addr token_here(const struct filler_worker *w, const struct td_addr *token)
{
    return filler_is_l1(w) ? *token : node_l1_bridged_token(&w->f->network.l2_bridge, token);
}

bool filler_read_balance(struct filler_worker *w, const struct td_addr *token,
                         const struct td_addr *owner, struct td_wei *out, bool *answered)
{
    struct layer *at = w->at;
    *answered = true;
    if (td_addr_is_zero(token))
        return (at->up && l1_rpc_balance(at->rpc, owner, &at->head, out) == TD_OK) ||
               layer_unreachable(at);
    const struct td_addr contract = token_here(w, token);
    const bool good = layer_try_read(at, &contract, abi_erc20_balance_of(*owner, out), answered);
    if (!*answered)
        *out = td_wei_of_u64(0);
    return good;
}

/* Advance takes tokens only from its caller, so an unlimited approval risks nothing.  Some tokens
 * change an allowance only by way of zero. */
static void approve(struct filler_worker *w, struct filler_route *route,
                    const struct td_addr *token, const struct td_wei *allowance)
{
    char name[FILLER_NAME_BYTES], refusal[LAYER_TEXT_BYTES];
    uint8_t calldata[L1_ABI_SELECTOR + 2u * L1_ABI_WORD];
    struct td_writer writer;
    struct td_wei amount;
    const bool resets = !td_wei_is_zero(allowance);
    filler_name(name, FILLER_APPROVE, td_bytes_of(token->b, TD_ADDR_BYTES));
    if (!w->at->up || layer_now_ms() < route->approve_ms ||
        !l1_sender_may_try(w->at->txmgr.sender, name))
        return;
    memset(&amount, resets ? 0 : 0xff, sizeof amount);
    td_writer_init(&writer, calldata, sizeof calldata);
    abi_erc20_approve(&writer, w->f->network.advance, amount);
    const struct l1_call call = {
        .to = *token, .gas_max = APPROVAL_GAS_MAX, .data = td_bytes_of(calldata, writer.len)};
    const struct l1_rpc_call trial = {.from = w->f->base.account, .to = call.to, .data = call.data};
    if (!layer_simulate(w->at, &trial, APPROVAL_GAS_MAX, "it needs too much gas", refusal, NULL) &&
        refusal[0] != '\0') {
        const struct td_log_field fields[] = {TD_LOG_STR("layer", w->at->name),
                                              TD_LOG_ADDR("token", token),
                                              TD_LOG_STR("reason", refusal)};
        td_log_put(&w->f->base.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                           .mod = "fill",
                                                           .msg = "a token refuses its approval",
                                                           .code = NODE_T_APPROVAL_REFUSED,
                                                           .fields = fields,
                                                           .field_count = 3});
    } else if (!w->at->up || !filler_send(w, FILLER_APPROVE, name, &call) || resets) {
        return;
    }
    route->approve_ms = layer_now_ms() + APPROVAL_PAUSE_MS;
}

bool filler_read_funds(struct filler_worker *w, uint32_t offer)
{
    struct filler *f = w->f;
    const struct filler_offer *terms = &f->offers.list[offer].terms;
    struct filler_funds *funds = &f->routes[offer].funds;
    struct td_wei allowance;
    bool answered;
    /* For all transactions that can be in no block at once, each offering twice the price. */
    const struct td_wei price = td_wei_of_u64(w->at->txmgr.state.fee);
    const enum td_error multiplied =
        td_wei_mul_u64(&funds->gas_reserve, &price,
                       UINT64_C(2) * L1_OPEN_MAX * filler_gas_max(&w->draft.prices), 0);
    TD_ASSERT(multiplied == TD_OK);
    if (!filler_read_balance(w, &(struct td_addr){{0}}, &f->base.account, &funds->ether, &answered))
        return false;
    w->draft.has_balance = true;
    w->draft.ether = funds->ether;
    if (td_addr_is_zero(&terms->token))
        return true;
    if (!filler_read_balance(w, &terms->token, &f->base.account, &funds->token, &answered))
        return false;
    if (td_wei_is_zero(&funds->token))
        return true;
    const struct td_addr token = token_here(w, &terms->token);
    const bool good = layer_try_read(
        w->at, &token, abi_erc20_allowance(f->base.account, f->network.advance, &allowance),
        &answered);
    if (!answered)
        allowance = td_wei_of_u64(0);
    if (td_wei_cmp(&allowance, &funds->token) >= 0)
        return good;
    funds->token = allowance;
    if (td_wei_cmp(&allowance, &terms->limit) < 0 &&
        td_wei_cmp(&funds->ether, &funds->gas_reserve) > 0)
        approve(w, &f->routes[offer], &token, &allowance);
    return w->at->up;
}
