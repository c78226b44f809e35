#include "node/rpc/methods/loss.h"

#include <stdio.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "chain/twin/twin.h"
#include "l1/calls/loss.h"
#include "node/rpc/blocks/source.h"

static struct node_loss_chain chain_of(const struct node_rpc_call *c,
                                       const struct exec_reader *state)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct node_loss_chain chain = {
        .contract = b->genesis->contract, .development = b->genesis->development, .state = state};
    if (b->l1 != NULL && b->l1->contracts != NULL)
        b->l1->contracts(b->l1->ctx, &chain.l1);
    return chain;
}

/* An estimate fails as a revert with Error(string): of other failures wallets hide the reason. */
static void refuse(struct node_rpc_call *c, const struct node_loss *loss, bool as_revert)
{
    enum { WORD = 32, TEXT = 4 + 2 * WORD, TEXT_BYTES = 8 * WORD };
    uint8_t data[TEXT + TEXT_BYTES] = {0x08, 0xc3, 0x79, 0xa0, [3 + WORD] = WORD};
    char shown[TD_ADDR_TEXT_BYTES], message[TEXT_BYTES + WORD], *text = (char *)data + TEXT;
    td_addr_print(shown, &loss->addr);
    const int len =
        snprintf(text, TEXT_BYTES, "would be lost: %s is %s. %s", shown, loss->what, loss->advice);
    TD_ASSERT(len > 0 && len < TEXT_BYTES); /* all its parts are constants */
    data[TEXT - 1] = (uint8_t)len;
    (void)snprintf(message, sizeof message, "execution reverted: %.*s", TEXT_BYTES, text);
    if (as_revert)
        node_rpc_fail_data(c, NODE_RPC_REVERTED, message,
                           td_bytes_of(data, TEXT + ((size_t)len + WORD - 1u) / WORD * WORD));
    else
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", text);
}

static bool check(struct node_rpc_call *c, const struct exec_reader *state,
                  const struct exec_tx *tx, bool as_revert)
{
    const struct node_loss_chain chain = chain_of(c, state);
    struct node_loss loss;
    if (!tx->is_create &&
        node_loss_of_call(&loss, &chain, &tx->to, !exec_u256_is_zero(&tx->value), tx->data))
        refuse(c, &loss, as_revert);
    return !c->done;
}

struct newest {
    const struct node_rpc_backend *backend;
    alignas(16) uint8_t code[2u * NODE_TWIN_TOKEN_CODE_BYTES]; /* only a twin's is asked for */
};

static enum td_error newest_account(void *self, const struct td_addr *addr,
                                    struct exec_account *out)
{
    const struct newest *newest = self;
    return node_rpc_account(newest->backend, addr, out);
}

static enum td_error newest_code(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    struct newest *newest = self;
    struct td_arena arena;
    td_arena_init(&arena, newest->code, sizeof newest->code);
    return node_rpc_code(newest->backend, hash, &arena, out);
}

bool node_rpc_loss_check_tx(struct node_rpc_call *c, const struct exec_tx *tx)
{
    struct newest newest;
    newest.backend = &c->rpc->backend;
    const struct exec_reader state = {
        .self = &newest, .account = newest_account, .code = newest_code};
    if (node_loss_by_replay(tx) && !c->rpc->backend.genesis->development) {
        node_rpc_fail(c, NODE_RPC_SERVER, NODE_LOSS_BY_REPLAY);
        return false;
    }
    return check(c, &state, tx, false);
}

struct after {
    const struct exec_state *run;
    const struct exec_reader *before;
};

/* An account as a run left it: it may have made the contract that it pays. */
static enum td_error account_after(void *self, const struct td_addr *addr, struct exec_account *out)
{
    const struct after *after = self;
    for (uint32_t i = 0; i < exec_state_account_count(after->run); i++) {
        const struct exec_state_account *a = exec_state_account_at(after->run, i);
        if (td_addr_eq(addr, &a->addr)) {
            *out = a->now;
            return TD_OK;
        }
    }
    return after->before->account(after->before->self, addr, out);
}

static enum td_error code_before(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    const struct after *after = self;
    return after->before->code(after->before->self, hash, out);
}

static void check_run(void *self, const struct exec_call_at *at, const struct exec_call_result *run)
{
    struct node_rpc_call *c = self;
    struct after after = {.run = run->state, .before = at->reader};
    const struct exec_reader state = {
        .self = &after, .account = account_after, .code = code_before};
    const struct node_loss_chain chain = chain_of(c, &state);
    struct node_loss loss;
    if (!c->done && node_loss_of_logs(&loss, &chain, run->receipt.logs, run->receipt.log_count))
        refuse(c, &loss, true);
    for (uint32_t i = 0; i < exec_state_account_count(run->state) && !c->done; i++) {
        const struct exec_state_account a = *exec_state_account_at(run->state, i);
        /* The fee vault is the founders' choice, and gets the tip of every transaction. */
        if (exec_u256_cmp(&a.now.balance, &a.original.balance) > 0 &&
            !td_addr_eq(&a.addr, &c->rpc->backend.genesis->params.fee_vault) &&
            node_loss_of_payment(&loss, &chain, &a.addr))
            refuse(c, &loss, true);
    }
}

bool node_rpc_loss_check_estimate(struct node_rpc_call *c, struct exec_call_at *at,
                                  const struct exec_tx *tx)
{
    struct exec_overlay overlay;
    at->inspect = check_run;
    at->inspect_self = c;
    if (exec_overlay_init(&overlay, at->reader, at->overrides, at->override_count,
                          &c->worker->arena) != TD_OK)
        return true; /* the run reports it */
    const struct exec_reader state = exec_overlay_reader(&overlay);
    return check(c, &state, tx, true);
}
