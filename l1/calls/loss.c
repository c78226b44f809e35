#include "l1/calls/loss.h"

#include <string.h>

#include "base/core/codec.h"
#include "base/core/keccak.h"
#include "chain/twin/twin.h"
#include "executor/envelope_keys.h"
#include "executor/precompiles.h"
#include "executor/system.h"
#include "executor/volition.h"
#include "l1/calls/order.h"

#define WORD 32u
#define PADDING (WORD - TD_ADDR_BYTES)
/* How far behind a transfer its reason is sought, which keeps the work linear.  The contracts need
 * four logs, and the rest is for what a wrapped token logs by itself. */
#define LOOKAHEAD_LOGS 256u

static const struct td_addr MESSENGER = {{[18] = 0x80, 0x02}};

static const char WITHDRAW[] =
    "To withdraw, use `tandem bridge withdraw`, or send ether with withdraw(address) to "
    "0x0000000000000000000000000000000000008001";
static const char DEPOSIT[] = "To deposit, use `tandem bridge deposit`, which sends on L1";
static const char OWNED[] = "Name a recipient that somebody controls";
static const char OFF_CHAIN[] = "Name an account, which can then use `tandem volition in`";
static const char INTO_TWIN[] = "To move money off chain, use `tandem volition in`";
static const char NO_L1[] = "Withdraw only from a chain whose genesis has an l1.contract";

static const char FAST[] = "For a fast transfer or withdrawal, use `tandem bridge` with --fast";
static const char WRAP[] = "To lock a token there, use `tandem bridge wrap`";
static const char EQUIP[] = "Create it first with `tandem chain equip`";

static bool lost(struct node_loss *out, const struct td_addr *addr, const char *what,
                 const char *advice)
{
    *out = (struct node_loss){*addr, what, advice};
    return what != NULL;
}

/* ---- the chain's own addresses */

static bool is(const struct td_addr *addr, const struct td_addr *known)
{
    return td_addr_eq(addr, known) && !td_addr_is_zero(known);
}

/* L2Bridge.sol says who creates what. */
static const char *l2_contract(const struct node_loss_chain *chain, const struct td_addr *addr)
{
    const struct td_addr *proxy = &chain->l1.l2_bridge;
    if (td_addr_is_zero(proxy))
        return NULL;
    const struct td_addr alias = node_l1_alias(chain->l1.bridge),
                         gateway = node_l1_created_by(proxy, 2);
    return td_addr_eq(addr, proxy)      ? "the L2 bridge"
           : td_addr_eq(addr, &gateway) ? "the L2 bridge's gateway"
           : td_addr_eq(addr, &alias)   ? "the alias of L1's bridge"
                                        : NULL;
}

static const char *l1_contract(const struct node_loss_chain *chain, const struct td_addr *addr)
{
    const struct node_l1_contracts *c = &chain->l1;
    return is(addr, &chain->contract)   ? "the chain's contract on L1"
           : is(addr, &c->bridge)       ? "the bridge on L1"
           : is(addr, &c->registry)     ? "the validator registry on L1"
           : is(addr, &c->rewards)      ? "the rewards contract on L1"
           : is(addr, &c->council)      ? "the council's contract on L1"
           : is(addr, &c->message_hub)  ? "the message hub on L1"
           : is(addr, &c->verifier_hub) ? "the verifier hub on L1"
           : is(addr, &c->timelock)     ? "the timelock on L1"
                                        : NULL;
}

/* They have these addresses on L1 and on every chain. */
static bool is_pinned(struct node_loss *out, const struct node_l1_contracts *c,
                      const struct td_addr *addr)
{
    return (is(addr, &c->advance) &&
            lost(out, addr, "the contract Advance, which takes only orders", FAST)) ||
           (is(addr, &c->lockbox) && lost(out, addr, "the contract Lockbox", WRAP));
}

/* ---- code on L2 */

static struct exec_account account_of(const struct node_loss_chain *chain,
                                      const struct td_addr *addr)
{
    struct exec_account account;
    if (chain->state->account(chain->state->self, addr, &account) != TD_OK)
        account = (struct exec_account){.code_bytes = UINT32_MAX};
    return account;
}

static bool has_contract(const struct node_loss_chain *chain, const struct td_addr *addr)
{
    return account_of(chain, addr).code_bytes > NODE_PREDEPLOY_REVERT_BYTES;
}

/* Other tokens may have a use for their own balance, as a Uniswap pair has. */
static bool is_bridged_token(const struct node_loss_chain *chain, const struct td_addr *addr)
{
    uint8_t clone[NODE_L1_CLONE_BYTES];
    struct td_hash hash;
    if (td_addr_is_zero(&chain->l1.l2_bridge))
        return false;
    const struct exec_account account = account_of(chain, addr);
    if (account.code_bytes != NODE_L1_CLONE_BYTES)
        return false;
    const struct td_addr template = node_l1_created_by(&chain->l1.l2_bridge, 1);
    node_l1_clone_code(clone, &template);
    td_keccak256(&hash, clone, sizeof clone);
    return td_hash_eq(&hash, &account.code_hash);
}

/* ---- twins */

static bool is_twin(const struct td_addr *addr, const struct td_addr *l2_token)
{
    const struct td_addr twin = node_twin_address(l2_token);
    return td_addr_eq(addr, &twin);
}

/* Of any token.  Before a twin is created, nothing tells its address from an account's. */
static bool is_created_twin(struct node_loss *out, const struct node_loss_chain *chain,
                            const struct td_addr *addr)
{
    const struct exec_reader *state = chain->state;
    struct td_bytes code;
    if (state == NULL || state->code == NULL)
        return false;
    const struct exec_account account = account_of(chain, addr);
    return account.code_bytes == NODE_TWIN_TOKEN_CODE_BYTES &&
           state->code(state->self, &account.code_hash, &code) == TD_OK &&
           node_twin_is_of_token(addr, code) &&
           lost(out, addr, "a token's off-chain twin", OFF_CHAIN);
}

/* For a plain transfer of `token`, an address on L2.  Only a twin knows what to do with itself. */
static bool is_kept_by_twin(struct node_loss *out, const struct node_loss_chain *chain,
                            const struct td_addr *token, const struct td_addr *to)
{
    return !td_addr_eq(token, to) &&
           ((is_twin(to, &(struct td_addr){{0}}) &&
             lost(out, to, "ether's off-chain twin", INTO_TWIN)) ||
            (is_twin(to, token) && lost(out, to, "the token's off-chain twin", INTO_TWIN)) ||
            is_created_twin(out, chain, to));
}

bool node_loss_at_twin(struct node_loss *out, const struct td_addr *l2_bridge,
                       const struct td_addr *token, const struct td_addr *to)
{
    if (is_twin(to, &(struct td_addr){{0}}))
        return lost(out, to, "ether's off-chain twin", OFF_CHAIN);
    if (td_addr_is_zero(token))
        return false;
    const struct td_addr l2_token = node_l1_bridged_token(l2_bridge, token);
    return is_twin(to, &l2_token) && lost(out, to, "the token's off-chain twin", OFF_CHAIN);
}

/* ---- transfers between chains */

/* Whether the transfer is an order; *out then has all but its chains and its sender. */
static bool order_of(struct abi_order *out, const struct node_l1_contracts *c,
                     const struct node_transfer *transfer)
{
    *out = (struct abi_order){.token = transfer->token, .amount = transfer->amount};
    return is(&transfer->recipient, &c->advance) && node_order_read_message(out, transfer->message);
}

/* An order's fee does not matter here: without a filler, its recipient gets the whole amount. */
bool node_loss_of_delivery(struct node_loss *out, const struct node_l1_contracts *contracts,
                           struct td_bytes payload, const struct td_addr *redirect)
{
    struct node_transfer t;
    struct abi_order order;
    if (!node_transfer_read(&t, payload))
        return false;
    const struct td_addr *to = redirect != NULL                  ? redirect
                               : order_of(&order, contracts, &t) ? &order.recipient
                                                                 : &t.recipient;
    return is_pinned(out, contracts, to) ||
           node_loss_at_twin(out, &contracts->l2_bridge, &t.token, to);
}

/* ---- recipients */

/* A genesis of version 2 may have a contract at an address that version 3 takes over. */
static const struct node_reserved *reserved_of(const struct node_loss_chain *chain,
                                               const struct td_addr *addr)
{
    if (td_addr_eq(addr, &EXEC_OFF_FACTORY_ADDRESS) || td_addr_eq(addr, &EXEC_ENVELOPE_ADDRESS)) {
        const struct exec_account account = account_of(chain, addr);
        struct td_hash factory;
        td_keccak256(&factory, EXEC_OFF_FACTORY_CODE, sizeof EXEC_OFF_FACTORY_CODE);
        if (account.code_bytes > 0 && !td_hash_eq(&account.code_hash, &factory))
            return NULL;
    }
    return node_reserved_of(addr);
}

/* Whatever code it has. */
static bool is_ownerless(struct node_loss *out, const struct node_loss_chain *chain,
                         const struct node_reserved *r, const struct td_addr *addr)
{
    if (r == NULL)
        return is_pinned(out, &chain->l1, addr) ||
               lost(out, addr, l2_contract(chain, addr), WITHDRAW);
    const bool bridges = r->kind != NODE_RESERVED_KEEPS && r->kind != NODE_RESERVED_TOOL;
    return lost(out, addr, r->name, bridges ? WITHDRAW : OWNED);
}

/* The deployer's key can put a contract of its own at the same address on L2. */
static bool is_on_wrong_layer(struct node_loss *out, const struct node_loss_chain *chain,
                              const struct td_addr *addr)
{
    return lost(out, addr, l1_contract(chain, addr), DEPOSIT) && !has_contract(chain, addr);
}

/* Twins aside, which take their own token by a call. */
static bool is_dead_end(struct node_loss *out, const struct node_loss_chain *chain,
                        const struct td_addr *to)
{
    /* Founders may have put a contract of their own at another rollup's address. */
    const struct node_reserved *r = reserved_of(chain, to);
    if (r != NULL && r->kind == NODE_RESERVED_FOREIGN && has_contract(chain, to))
        return false;
    return is_ownerless(out, chain, r, to) || is_on_wrong_layer(out, chain, to) ||
           (is_bridged_token(chain, to) && lost(out, to, "a bridged token's contract", OWNED));
}

bool node_loss_on_l2(struct node_loss *out, const struct node_loss_chain *chain,
                     const struct td_addr *to)
{
    return is_dead_end(out, chain, to) || is_created_twin(out, chain, to);
}

/* The timelock can pay out what it holds.  The other contracts refuse ether, so that its claim
 * fails for ever, and they cannot move tokens.  Other rollups may have contracts on L1 at the
 * addresses that they have on L2, but none that would know whose payment it is. */
bool node_loss_on_l1(struct node_loss *out, const struct node_loss_chain *chain,
                     const struct td_addr *to)
{
    if (td_addr_is_zero(to))
        return lost(out, to, "the zero address", OWNED);
    const bool found =
        is_ownerless(out, chain, node_reserved_of(to), to) ||
        node_loss_at_twin(out, &chain->l1.l2_bridge, &(struct td_addr){{0}}, to) ||
        is_created_twin(out, chain, to) ||
        (!is(to, &chain->l1.timelock) && lost(out, to, l1_contract(chain, to), NULL));
    out->advice = OWNED;
    return found;
}

bool node_loss_of_order(struct node_loss *out, const struct node_loss_chain *chain,
                        const struct abi_order *order, bool on_l1)
{
    const struct td_addr *to = &order->recipient;
    if (td_wei_cmp(&order->fee, &order->amount) >= 0)
        return lost(out, to, "the recipient of an order whose fee is not below its amount",
                    "Send more, or offer a lower fee");
    if (td_addr_is_zero(to))
        return lost(out, to, "the zero address", OWNED);
    const bool found = (on_l1 ? node_loss_on_l1 : node_loss_on_l2)(out, chain, to);
    out->advice = OWNED;
    return found || node_loss_at_twin(out, &chain->l1.l2_bridge, &order->token, to);
}

/* ---- calls */

enum callee { ANY_TOKEN, EXIT, L2_BRIDGE };

static const struct function {
    uint32_t selector;
    enum callee callee;
    uint8_t recipient; /* the argument's index */
    bool on_l1;
} FUNCTIONS[] = {
    {0xa9059cbb, ANY_TOKEN, 0, false}, /* transfer */
    {0x23b872dd, ANY_TOKEN, 1, false}, /* transferFrom */
    {0x42842e0e, ANY_TOKEN, 1, false}, /* ERC-721's safeTransferFrom */
    {0xb88d4fde, ANY_TOKEN, 1, false}, /* the same with data */
    {0xf242432a, ANY_TOKEN, 1, false}, /* ERC-1155's safeTransferFrom */
    {0x2eb2c2d6, ANY_TOKEN, 1, false}, /* safeBatchTransferFrom */
    {0x51cff8d9, EXIT, 0, true},       /* withdraw, of the system bridge and of BaseToken */
    {0xc2b3e5ac, EXIT, 0, true},       /* initiateWithdrawal */
    {0xe11013dd, EXIT, 0, true},       /* bridgeETHTo */
    {0xa3a79548, EXIT, 1, true},       /* withdrawTo */
    {0x25e16063, EXIT, 0, true},       /* withdrawEth */
    {0x928c169a, EXIT, 0, true},       /* sendTxToL1 */
    {0xd9caed12, L2_BRIDGE, 1, true},  /* withdraw */
    {0x81f6b517, L2_BRIDGE, 2, false}, /* send; all chains have these addresses */
};

static bool loses_to_recipient(struct node_loss *out, const struct node_loss_chain *chain,
                               enum callee callee, const struct td_addr *contract,
                               struct td_bytes data)
{
    struct td_reader r;
    struct td_addr to;
    td_reader_init(&r, data.ptr, data.len);
    const uint32_t selector = td_get_u32(&r);
    for (size_t i = 0; i < sizeof FUNCTIONS / sizeof FUNCTIONS[0]; i++) {
        const struct function *f = &FUNCTIONS[i];
        if (f->selector != selector || f->callee != callee)
            continue;
        (void)td_get_view(&r, f->recipient * WORD + PADDING);
        td_get_addr(&r, &to);
        if (r.err != TD_OK)
            return false;
        if (callee == ANY_TOKEN)
            return is_dead_end(out, chain, &to) || is_kept_by_twin(out, chain, contract, &to);
        return (f->on_l1 ? node_loss_on_l1 : node_loss_on_l2)(out, chain, &to);
    }
    return false;
}

/* The L2 bridge's functions that name an asset and its recipient. */
static bool loses_at_l2_bridge(struct node_loss *out, const struct node_loss_chain *chain,
                               struct td_bytes data)
{
    const struct td_addr *l2_bridge = &chain->l1.l2_bridge;
    struct abi_order order;
    struct abi_l2_bridge_send_args send;
    struct abi_l2_bridge_withdraw_args withdraw;
    struct abi_l2_bridge_deliver_args deliver;
    struct abi_l2_bridge_deliver_to_args redirect;
    const bool sends = abi_l2_bridge_send_decode(&send, data);
    if (sends && order_of(&order, &chain->l1,
                          &(struct node_transfer){.token = send.token,
                                                  .amount = send.amount,
                                                  .recipient = send.recipient,
                                                  .message = send.message}))
        return node_loss_of_order(out, chain, &order, false);
    if (loses_to_recipient(out, chain, L2_BRIDGE, l2_bridge, data))
        return true;
    if (sends)
        return node_loss_at_twin(out, l2_bridge, &send.token, &send.recipient);
    if (abi_l2_bridge_withdraw_decode(&withdraw, data))
        return node_loss_at_twin(out, l2_bridge, &withdraw.l1_token, &withdraw.to);
    if (abi_l2_bridge_deliver_decode(&deliver, data))
        return node_loss_of_delivery(out, &chain->l1, deliver.m.payload, NULL);
    return abi_l2_bridge_deliver_to_decode(&redirect, data) &&
           node_loss_of_delivery(out, &chain->l1, redirect.m.payload, &redirect.to);
}

/* On a chain, only an order's fill and its withdrawal bring ether to either contract. */
static bool loses_at_pinned(struct node_loss *out, const struct node_loss_chain *chain,
                            const struct td_addr *to, bool has_value, struct td_bytes data)
{
    const bool advance = is(to, &chain->l1.advance);
    struct abi_advance_fill_args fill;
    struct abi_advance_withdraw_args withdraw;
    const bool fills = advance && abi_advance_fill_decode(&fill, data);
    if (!fills && !(advance && abi_advance_withdraw_decode(&withdraw, data)))
        return has_value && is_pinned(out, &chain->l1, to);
    if (!has_contract(chain, to))
        return lost(out, to, "the address of Advance, which this chain does not have yet", EQUIP);
    return node_loss_of_order(out, chain, fills ? &fill.order : &withdraw.order, !fills);
}

static bool loses_at_reserved(struct node_loss *out, const struct node_loss_chain *chain,
                              const struct node_reserved *r, const struct td_addr *to,
                              bool has_value, struct td_bytes data)
{
    const bool unsettled = has_value && td_addr_is_zero(&chain->contract);
    const bool calls = has_value || data.len > 0;
    (void)is_ownerless(out, chain, r, to);
    switch (r->kind) {
    case NODE_RESERVED_KEEPS:
        return has_value;
    case NODE_RESERVED_TOOL:
        return has_value && !has_contract(chain, to);
    case NODE_RESERVED_FOREIGN:
        return calls && !has_contract(chain, to);
    case NODE_RESERVED_EXIT:
        if (unsettled)
            return lost(out, to, "a way out to L1, and this chain has no L1", NO_L1);
        if (!has_contract(chain, to))
            return calls;
        break;
    case NODE_RESERVED_SYSTEM:
        /* It would revert without a word. */
        if (!td_addr_eq(to, &EXEC_BRIDGE_ADDRESS) || data.len == 0)
            return has_value;
        /* Developers try their contracts' withdrawals on a local network without an L1. */
        if (unsettled && !chain->development)
            return lost(out, to, "a way out to L1, and this chain has no L1", NO_L1);
        break;
    }
    return has_value && loses_to_recipient(out, chain, EXIT, to, data);
}

bool node_loss_of_call(struct node_loss *out, const struct node_loss_chain *chain,
                       const struct td_addr *to, bool has_value, struct td_bytes data)
{
    if (is_pinned(out, &chain->l1, to))
        return loses_at_pinned(out, chain, to, has_value, data);
    const struct node_reserved *r = reserved_of(chain, to);
    if (r != NULL && loses_at_reserved(out, chain, r, to, has_value, data))
        return true;
    /* The L2 bridge is created by the first deposit of a token; until then any call succeeds. */
    if (r == NULL && has_value && node_loss_of_payment(out, chain, to))
        return true;
    if (!is(to, &chain->l1.l2_bridge))
        return loses_to_recipient(out, chain, ANY_TOKEN, to, data);
    return loses_at_l2_bridge(out, chain, data);
}

uint32_t node_loss_landmarks(struct td_addr out[NODE_LOSS_LANDMARKS_MAX],
                             const struct node_l1_contracts *contracts)
{
    struct node_genesis_account predeploys[NODE_PREDEPLOYS_MAX];
    struct node_predeploys code;
    uint32_t count = node_predeploys_put(predeploys, &code);
    for (uint32_t i = 0; i < count; i++)
        out[i] = predeploys[i].addr;
    out[count++] = node_twin_address(&(struct td_addr){});
    out[count++] = EXEC_OFF_FACTORY_ADDRESS;
    out[count++] = NODE_L1_CREATE2_DEPLOYER;
    out[count++] = contracts->advance;
    out[count++] = contracts->l2_bridge;
    out[count++] = node_l1_created_by(&contracts->l2_bridge, 2);
    return count;
}

/* Contracts burn there: Solidly's pools, for one, lock their first shares at address 1. */
static bool is_precompile(const struct td_addr *addr)
{
    return exec_precompile_index(addr, 1) != 0;
}

bool node_loss_of_payment(struct node_loss *out, const struct node_loss_chain *chain,
                          const struct td_addr *to)
{
    return is_pinned(out, &chain->l1, to) ||
           (!is_precompile(to) && is_ownerless(out, chain, node_reserved_of(to), to) &&
            !has_contract(chain, to)) ||
           is_on_wrong_layer(out, chain, to) ||
           (is_twin(to, &(struct td_addr){{0}}) && !has_contract(chain, to) &&
            lost(out, to, "the address of ether's off-chain twin, which does not exist yet",
                 INTO_TWIN));
}

/* ---- logs */

static bool is_event(const struct exec_log *log, const struct l1_abi_entry *event)
{
    const struct td_hash topic = l1_abi_id(event);
    return log->topic_count >= 3u && td_hash_eq(&topic, &log->topic[0]);
}

static bool names(const struct exec_log *log, uint32_t topic, const struct td_addr *addr)
{
    return topic < log->topic_count &&
           memcmp(log->topic[topic].b + PADDING, addr->b, TD_ADDR_BYTES) == 0;
}

/* Whether the token that `in` brings to Advance leaves it again before any more arrives. */
static bool passes_advance(const struct td_addr *advance, const struct exec_log *in,
                           const struct exec_log *end)
{
    for (const struct exec_log *log = in + 1; log < end; log++)
        if (td_addr_eq(&log->addr, &in->addr) &&
            (names(log, 1, advance) || names(log, 2, advance)) &&
            is_event(log, &ABI_ERC20_TRANSFER_EVENT))
            return names(log, 1, advance);
    return false;
}

static struct td_wei amount_of(const struct exec_log *log)
{
    struct td_wei amount = {{0}};
    if (log->data.len == WORD)
        td_wei_decode(&amount, log->data.ptr);
    return amount;
}

/* Whether the transfer `in` is part of a wrap.  The last one is, whatever amount a token with a fee
 * logs.  An earlier one is only if the wrap has credited it and all those behind it. */
static bool is_wrapped(const struct exec_log *in, const struct exec_log *wrap, struct td_wei behind)
{
    const struct td_wei own = amount_of(in), credited = amount_of(wrap);
    return names(wrap, 1, &in->addr) &&
           (td_wei_is_zero(&behind) ||
            (td_wei_add(&behind, &behind, &own) == TD_OK && td_wei_cmp(&behind, &credited) <= 0));
}

/* Whether a wrap, an unwrap or an export's deposit is the reason of the transfer `in` to Lockbox.
 * A wrapped token may log more behind its transfer; a bridged one does not. */
static bool enters_lockbox(const struct node_l1_contracts *c, const struct exec_log *in,
                           const struct exec_log *end)
{
    struct td_wei behind = {{0}};
    for (const struct exec_log *log = in + 1; log < end; log++) {
        if (td_addr_eq(&log->addr, &c->lockbox))
            return is_event(log, &ABI_LOCKBOX_WRAPPED_EVENT) ? is_wrapped(in, log, behind)
                                                             : log == in + 1;
        if (td_addr_eq(&log->addr, &in->addr) && names(log, 2, &c->lockbox) &&
            td_hash_eq(&log->topic[0], &in->topic[0])) {
            const struct td_wei amount = amount_of(log);
            if (td_wei_add(&behind, &behind, &amount) != TD_OK)
                return false;
        }
        if (td_addr_eq(&log->addr, &c->l2_bridge) && names(log, 2, &c->lockbox))
            return is_event(log, &ABI_L2_BRIDGE_DEPOSIT_FINALIZED_EVENT);
    }
    return false;
}

/* Whether the contract that `in` pays logs anything behind it, as a twin does when it credits. */
static bool is_credited(const struct td_addr *to, const struct exec_log *in,
                        const struct exec_log *end)
{
    for (const struct exec_log *log = in + 1; log < end; log++)
        if (td_addr_eq(&log->addr, to))
            return true;
    return false;
}

static bool loses_token(struct node_loss *out, const struct node_loss_chain *chain,
                        const struct exec_log *log, const struct exec_log *end)
{
    const struct node_l1_contracts *c = &chain->l1;
    const struct td_addr to = l1_abi_addr_of_word(&log->topic[2]);
    if ((is(&to, &c->advance) && passes_advance(&to, log, end)) ||
        (is(&to, &c->lockbox) && enters_lockbox(c, log, end)))
        return false;
    return (!is_precompile(&to) && is_dead_end(out, chain, &to)) ||
           (is_kept_by_twin(out, chain, &log->addr, &to) && !is_credited(&to, log, end));
}

/* Filled and Settled name whom Advance pays, and a token's next log says in what. */
static bool loses_from_advance(struct node_loss *out, const struct node_loss_chain *chain,
                               const struct exec_log *log, const struct exec_log *end)
{
    const bool fills = is_event(log, &ABI_ADVANCE_FILLED_EVENT);
    if (!fills && !is_event(log, &ABI_ADVANCE_SETTLED_EVENT))
        return false;
    const struct td_addr to = l1_abi_addr_of_word(&log->topic[fills ? 3 : 2]);
    return (fills && node_loss_on_l2(out, chain, &to)) ||
           node_loss_at_twin(out, &chain->l1.l2_bridge, &(struct td_addr){{0}}, &to) ||
           (log + 1 < end && is_twin(&to, &log[1].addr) &&
            lost(out, &to, "the token's off-chain twin", OFF_CHAIN));
}

/* L1MessageSent(sender, hash, payload) is the only log that has a whole order. */
static bool loses_by_message(struct node_loss *out, const struct node_loss_chain *chain,
                             const struct exec_log *log)
{
    const struct node_l1_contracts *c = &chain->l1;
    const struct td_addr sender = l1_abi_addr_of_word(&log->topic[1]);
    struct node_transfer transfer;
    struct abi_order order;
    const struct td_bytes payload = node_order_logged_payload(log->data);
    if (is(&sender, &c->advance))
        return node_order_of_publication(&order, payload) &&
               node_loss_of_order(out, chain, &order, true);
    if (!is(&sender, &c->l2_bridge) || !node_transfer_read(&transfer, payload))
        return false;
    return order_of(&order, c, &transfer) ? node_loss_of_order(out, chain, &order, false)
                                          : is_pinned(out, c, &transfer.recipient);
}

static bool loses_by_log(struct node_loss *out, const struct node_loss_chain *chain,
                         const struct exec_log *log, const struct exec_log *end)
{
    struct td_addr to;
    if (log->topic_count < 3u)
        return false;
    memcpy(to.b, log->topic[2].b + PADDING, TD_ADDR_BYTES);
    if (is_event(log, &ABI_ERC20_TRANSFER_EVENT))
        return loses_token(out, chain, log, end);
    if (td_addr_eq(&log->addr, &MESSENGER))
        return loses_by_message(out, chain, log);
    if (is(&log->addr, &chain->l1.advance))
        return loses_from_advance(out, chain, log, end);
    if (td_addr_eq(&log->addr, &EXEC_BRIDGE_ADDRESS)) /* its only event is Withdrawal */
        return td_addr_is_zero(&chain->contract) && !chain->development
                   ? lost(out, &log->addr, "a way out to L1, and this chain has no L1", NO_L1)
                   : node_loss_on_l1(out, chain, &to);
    if (!is(&log->addr, &chain->l1.l2_bridge) || log->topic_count < 4u)
        return false;
    if (is_event(log, &ABI_L2_BRIDGE_TRANSFER_SENT_EVENT) && log->data.len >= WORD) {
        const struct td_addr token = l1_abi_addr_of_word(&log->topic[2]);
        memcpy(to.b, log->data.ptr + PADDING, TD_ADDR_BYTES);
        return node_loss_at_twin(out, &log->addr, &token, &to);
    }
    const struct td_addr token = l1_abi_addr_of_word(&log->topic[1]);
    to = l1_abi_addr_of_word(&log->topic[3]);
    return is_event(log, &ABI_L2_BRIDGE_TOKEN_WITHDRAWAL_EVENT) &&
           (node_loss_on_l1(out, chain, &to) || node_loss_at_twin(out, &log->addr, &token, &to));
}

bool node_loss_of_logs(struct node_loss *out, const struct node_loss_chain *chain,
                       const struct exec_log *logs, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (loses_by_log(out, chain, &logs[i],
                         logs + (count - i < LOOKAHEAD_LOGS ? count : i + LOOKAHEAD_LOGS)))
            return true;
    return false;
}
