/* Refusing recipients that could never move what they get (l1/calls/loss.h). */
#include <string.h>

#include "base/core/keccak.h"
#include "chain/twin/twin.h"
#include "cli/bridge/bridge_internal.h"
#include "l1/calls/loss.h"
#include "l1/calls/payers.h"

static const char OWNED[] = "Give --to an account that somebody controls, or leave it out";
/* EIP-7702: the account has a key, and so the same owner everywhere. */
static const uint8_t DELEGATION[] = {0xef, 0x01, 0x00};

struct accounts {
    struct l1_rpc
        *node; /* if it is NULL or silent no account has code, which errs on the side of refusing */
    uint8_t code[NODE_TWIN_TOKEN_CODE_BYTES]; /* of the last one; no longer code is told apart */
    size_t len;
};

static enum td_error read_account(void *self, const struct td_addr *addr, struct exec_account *out)
{
    struct accounts *a = self;
    struct l1_head head;
    a->len = 0;
    if (a->node != NULL && l1_rpc_head(a->node, L1_LATEST, &head) == TD_OK &&
        l1_rpc_code(a->node, addr, &head, a->code, sizeof a->code, &a->len) == TD_E_NOSPACE)
        return TD_E_NOSPACE;
    *out = (struct exec_account){.code_bytes = (uint32_t)a->len};
    td_keccak256(&out->code_hash, a->code, a->len);
    return TD_OK;
}

static enum td_error last_code(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    const struct accounts *a = self;
    (void)hash;
    *out = td_bytes_of(a->code, a->len);
    return TD_OK;
}

struct l1_rpc *bridge_node_if_any(struct l1_session *s)
{
    return s->code == NODE_EXIT_OK && session_has_node(s) ? s->l2 : NULL;
}

static bool find_pinned(struct l1_session *s, struct node_l1_contracts *c)
{
    return bridge_find_pinned(s, NODE_PINNED_ADVANCE, &c->advance) &&
           bridge_find_pinned(s, NODE_PINNED_LOCKBOX, &c->lockbox);
}

/* From L1, because these commands work without a node.  `chain` is behind the session's bridge. */
static bool read_chain(struct l1_session *s, const struct td_addr *chain,
                       const struct exec_reader *state, struct node_loss_chain *out)
{
    struct node_l1_contracts *c = &out->l1;
    *out = (struct node_loss_chain){.contract = *chain, .l1.bridge = s->contract, .state = state};
    return session_read_address(s, chain, abi_chain_registry, &c->registry) &&
           session_read_address(s, chain, abi_chain_verifier_hub, &c->verifier_hub) &&
           session_read_address(s, chain, abi_chain_message_hub, &c->message_hub) &&
           session_read_address(s, chain, abi_chain_governor, &c->timelock) &&
           session_read_address(s, chain, abi_chain_rewards, &c->rewards) &&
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

static bool has_code(struct l1_rpc *node, const struct td_addr *addr)
{
    struct exec_account account;
    return read_account(&(struct accounts){.node = node}, addr, &account) != TD_OK ||
           account.code_bytes > 0;
}

/* Until its first deposit, a token's address on L2 looks like an ordinary account. */
static bool is_token_itself(struct node_loss *out, const struct td_addr *l2_bridge,
                            const struct td_addr *token, const struct td_addr *to)
{
    const struct td_addr bridged = node_l1_bridged_token(l2_bridge, token);
    if (td_addr_is_zero(token) || !(td_addr_eq(to, token) || td_addr_eq(to, &bridged)))
        return false;
    *out = (struct node_loss){*to, "the token itself", OWNED};
    return true;
}

/* A pool takes ether from the rewards or from Advance as pay for all its delegators, and cannot
 * move tokens.  On a chain, nobody has its address. */
static bool check_not_pool(struct l1_session *s, const struct td_addr *to)
{
    uint8_t byte;
    size_t len;
    uint64_t chain_id = 0;
    struct node_payers payers = {};
    struct node_l1_at at = {.rpc = s->l1};
    if (!bridge_read_code(s, s->l1, to, &byte, sizeof byte, &len))
        return false;
    while (len > 0) {
        if (!bridge_read_head(s, s->l1, &at.head))
            return false;
        const enum td_error err = node_payers_read(&payers, &at, &s->chain, s->chain_id);
        if (err == TD_OK || l1_view_rejected(err))
            break;
        if (!session_retry(s, s->l1))
            return false;
    }
    for (uint32_t i = 0; i < payers.count && chain_id == 0; i++)
        if (!td_addr_is_zero(&payers.list[i].pools) &&
            !session_call(s, s->l1, &payers.list[i].pools, abi_pools_chain_of(*to, &chain_id)))
            return false;
    return refuse_if_lost(s, chain_id != 0,
                          &(struct node_loss){*to, "a pool, which credits only its own deposits",
                                              "Pay an account, which can then use `tandem pool "
                                              "deposit`"});
}

/* `node` serves the chain with this contract, and may be NULL. */
static bool check_to(struct l1_session *s, enum bridge_recipient kind,
                     const struct td_addr *contract, struct l1_rpc *node,
                     const struct td_addr *token, const struct td_addr *to)
{
    const struct exec_reader state = {
        .self = &(struct accounts){.node = node}, .account = read_account, .code = last_code};
    struct node_loss_chain chain;
    struct node_loss loss;
    if (!read_chain(s, contract, &state, &chain))
        return false;
    bool lost = is_token_itself(&loss, &chain.l1.l2_bridge, token, to) ||
                (kind == BRIDGE_ON_L1 ? node_loss_on_l1 : node_loss_on_l2)(&loss, &chain, to);
    /* A deposit of ether comes from the sender's own account, which an existing twin credits. */
    if (!lost && node_loss_at_twin(&loss, &chain.l1.l2_bridge, token, to))
        lost = kind != BRIDGE_OF_DEPOSIT || !td_addr_is_zero(token) || !bridge_trusts_nodes(s) ||
               !has_code(node, to);
    loss.advice = OWNED;
    return refuse_if_lost(s, lost, &loss) && check_not_pool(s, to);
}

bool bridge_check_recipient(struct l1_session *s, enum bridge_recipient kind)
{
    const struct node_bridge_options *o = bridge_options(s);
    struct td_addr to, token = {{0}};
    return o->to == NULL ||
           (session_address_option(s, "--to", o->to, &to) &&
            (o->token == NULL || session_address_option(s, "--token", o->token, &token)) &&
            check_to(s, kind, &s->chain, kind == BRIDGE_ON_L1 ? NULL : bridge_node_if_any(s),
                     &token, &to));
}

bool bridge_check_recipient_on_l1(struct l1_session *s, const struct td_addr *to)
{
    return check_to(s, BRIDGE_ON_L1, &s->chain, NULL, &(struct td_addr){{0}}, to) &&
           bridge_check_contract(s, bridge_node_if_any(s), s->l1, to, nullptr);
}

bool bridge_check_recipient_there(struct l1_session *s, const struct td_addr *chain,
                                  struct l1_rpc *node, const struct td_addr *to)
{
    return check_to(s, BRIDGE_ON_L2, chain, node, &(struct td_addr){{0}}, to);
}

bool bridge_check_asset(struct l1_session *s, const struct td_addr *token, const struct td_addr *to)
{
    struct node_loss loss;
    struct td_addr l2_bridge;
    return session_call(s, s->l1, &s->contract, abi_bridge_l2_bridge(&l2_bridge)) &&
           refuse_if_lost(s,
                          is_token_itself(&loss, &l2_bridge, token, to) ||
                              node_loss_at_twin(&loss, &l2_bridge, token, to),
                          &loss);
}

static bool is_contract(struct l1_session *s, struct l1_rpc *rpc, const struct td_addr *addr,
                        bool *out)
{
    uint8_t code[sizeof DELEGATION + TD_ADDR_BYTES];
    size_t len = 0;
    const bool good = rpc == NULL || bridge_read_code(s, rpc, addr, code, sizeof code, &len);
    *out = len > 0 && (len != sizeof code || memcmp(code, DELEGATION, sizeof DELEGATION) != 0);
    return good;
}

bool bridge_check_contract(struct l1_session *s, struct l1_rpc *source, struct l1_rpc *there,
                           const struct td_addr *to, const struct td_wei *ether)
{
    char why[SESSION_LINE_BYTES] = "", shown[TD_ADDR_TEXT_BYTES];
    bool is_here, is_there;
    if (s->o->trust_recipient || td_addr_eq(to, &s->account))
        return s->code == NODE_EXIT_OK;
    if (there != s->l1 && !bridge_trusts_nodes(s))
        there = NULL;
    if (s->code != NODE_EXIT_OK || !is_contract(s, source, to, &is_here) ||
        (!is_here && source != s->l1 && there != s->l1 && !is_contract(s, s->l1, to, &is_here)) ||
        !is_contract(s, is_here || ether != NULL ? there : NULL, to, &is_there))
        return false;
    if (ether != NULL && is_there &&
        !bridge_try_ether(s, there, &s->contract, &(struct l1_call){.to = *to, .value = *ether},
                          why))
        return false;
    if (is_there ? why[0] == '\0' : !is_here)
        return true;
    session_end(s);
    td_addr_print(shown, to);
    if (is_there)
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "it would be lost: %s is a contract that refuses ether on L1\nIf it can "
            "redirect the withdrawal, add --trust-recipient",
            shown);
    return session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "it would be lost: %s is a contract on another chain, and %s\nIf its "
                        "owner has that address there too, add --trust-recipient",
                        shown,
                        there != NULL ? "has no code where it arrives"
                                      : "no trusted node shows it where it arrives");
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
    const struct exec_reader state = {.self = &(struct accounts){.node = bridge_node_if_any(s)},
                                      .account = read_account,
                                      .code = last_code};
    struct node_loss_chain chain;
    struct node_loss loss;
    /* A remote node could pretend that the twin exists. */
    const bool doubts_twin = has_value && !bridge_trusts_nodes(s);
    return read_chain(s, &s->chain, &state, &chain) &&
           refuse_if_lost(s,
                          node_loss_of_call(&loss, &chain, to, has_value, data) ||
                              (doubts_twin && node_loss_at_twin(&loss, &chain.l1.l2_bridge,
                                                                &(struct td_addr){}, to)),
                          &loss) &&
           (!has_value || check_not_pool(s, to));
}
