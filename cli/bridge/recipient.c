/* Refusing recipients that could never move what they get (l1/calls/loss.h). */
#include "base/core/keccak.h"
#include "cli/bridge/bridge_internal.h"
#include "l1/calls/loss.h"

/* Only short code is told apart by its hash. */
#define CODE_BYTES 64u

/* Without a node no account has code, which errs on the side of refusing. */
static enum td_error read_account(void *self, const struct td_addr *addr, struct exec_account *out)
{
    struct l1_session *s = self;
    struct l1_head head;
    uint8_t code[CODE_BYTES];
    size_t len = 0;
    if (s->code == NODE_EXIT_OK && session_has_node(s) &&
        l1_rpc_head(s->l2, L1_LATEST, &head) == TD_OK &&
        l1_rpc_code(s->l2, addr, &head, code, sizeof code, &len) == TD_E_NOSPACE)
        return TD_E_NOSPACE;
    *out = (struct exec_account){.code_bytes = (uint32_t)len};
    td_keccak256(&out->code_hash, code, len);
    return TD_OK;
}

static bool find_pinned(struct l1_session *s, struct node_l1_contracts *c)
{
    return bridge_find_pinned(s, NODE_PINNED_ADVANCE, &c->advance) &&
           bridge_find_pinned(s, NODE_PINNED_LOCKBOX, &c->lockbox);
}

/* From L1, because these commands work without a node. */
static bool read_chain(struct l1_session *s, struct node_loss_chain *out, struct exec_reader *state)
{
    struct node_l1_contracts *c = &out->l1;
    *state = (struct exec_reader){.self = s, .account = read_account};
    *out = (struct node_loss_chain){.contract = s->chain, .l1.bridge = s->contract, .state = state};
    return session_read_address(s, &s->chain, abi_chain_registry, &c->registry) &&
           session_read_address(s, &s->chain, abi_chain_verifier_hub, &c->verifier_hub) &&
           session_read_address(s, &s->chain, abi_chain_message_hub, &c->message_hub) &&
           session_read_address(s, &s->chain, abi_chain_governor, &c->timelock) &&
           session_read_address(s, &s->chain, abi_chain_rewards, &c->rewards) &&
           session_read_address(s, &s->contract, abi_bridge_council, &c->council) &&
           session_read_address(s, &s->contract, abi_bridge_l2_bridge, &c->l2_bridge) &&
           find_pinned(s, c);
}

static bool refuse_if_lost(struct l1_session *s, bool lost, const struct node_loss *loss)
{
    char shown[TD_ADDR_TEXT_BYTES];
    if (s->code != NODE_EXIT_OK || !lost)
        return s->code == NODE_EXIT_OK;
    td_addr_print(shown, &loss->addr);
    return session_fail(s, NODE_EXIT_CHECK_FAILED, "it would be lost: %s is %s\n%s", shown,
                        loss->what, loss->advice);
}

static bool has_code(struct l1_session *s, const struct td_addr *addr)
{
    struct exec_account account;
    return read_account(s, addr, &account) != TD_OK || account.code_bytes > 0;
}

bool bridge_check_recipient(struct l1_session *s, enum bridge_recipient kind)
{
    const struct node_bridge_options *o = bridge_options(s);
    struct node_loss_chain chain;
    struct exec_reader state;
    struct node_loss loss;
    struct td_addr to, token;
    if (o->to == NULL)
        return true;
    if (!session_address_option(s, "--to", o->to, &to) ||
        !session_address_option(s, "--token", o->token, &token) || !read_chain(s, &chain, &state))
        return false;
    if (o->token == NULL)
        token = (struct td_addr){{0}};
    bool lost = kind == BRIDGE_ON_L1 ? node_loss_on_l1(&loss, &chain, &to)
                                     : node_loss_on_l2(&loss, &chain, &to);
    /* A deposit of ether comes from the sender's own account, which an existing twin credits. */
    if (!lost && node_loss_at_twin(&loss, &chain.l1.l2_bridge, &token, &to))
        lost = kind != BRIDGE_OF_DEPOSIT || !td_addr_is_zero(&token) || !has_code(s, &to);
    if (o->token != NULL && td_addr_eq(&to, &token)) {
        loss = (struct node_loss){.addr = to, .what = "the token itself"};
        lost = true;
    }
    loss.advice = "Give --to an account that somebody controls, or leave it out";
    return refuse_if_lost(s, lost, &loss);
}

bool bridge_check_twin(struct l1_session *s, const struct td_addr *token, const struct td_addr *to)
{
    struct node_loss loss;
    struct td_addr l2_bridge;
    return session_call(s, s->l1, &s->contract, abi_bridge_l2_bridge(&l2_bridge)) &&
           refuse_if_lost(s, node_loss_at_twin(&loss, &l2_bridge, token, to), &loss);
}

bool bridge_check_delivery(struct l1_session *s, const struct td_addr *l2_bridge,
                           struct td_bytes payload, const struct td_addr *redirect)
{
    struct node_l1_contracts contracts = {.l2_bridge = *l2_bridge};
    struct node_loss loss;
    return find_pinned(s, &contracts) &&
           refuse_if_lost(s, node_loss_of_delivery(&loss, &contracts, payload, redirect), &loss);
}

bool bridge_check_call(struct l1_session *s, const struct td_addr *to, bool has_value,
                       struct td_bytes data)
{
    struct node_loss_chain chain;
    struct exec_reader state;
    struct node_loss loss;
    return read_chain(s, &chain, &state) &&
           refuse_if_lost(s, node_loss_of_call(&loss, &chain, to, has_value, data), &loss);
}
