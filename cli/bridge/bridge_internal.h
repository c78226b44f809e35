/* What the commands of bridge.h share, beyond session.h and by its rules. */
#pragma once

#include "cli/bridge/bridge.h"
#include "l1/calls/order.h"
#include "l1/format/message.h"

static inline const struct node_bridge_options *bridge_options(const struct l1_session *s)
{
    return (const struct node_bridge_options *)s->o; /* `session` is the first member */
}

bool bridge_deposit(struct l1_session *s);
bool bridge_withdraw(struct l1_session *s);
bool bridge_claim(struct l1_session *s);
bool bridge_refund(struct l1_session *s);
bool bridge_transfer(struct l1_session *s);
bool bridge_deliver(struct l1_session *s);
bool bridge_export(struct l1_session *s);
bool bridge_wrap(struct l1_session *s);
bool bridge_unwrap(struct l1_session *s);
bool bridge_force(struct l1_session *s);
bool bridge_volition_in(struct l1_session *s);
bool bridge_volition_out(struct l1_session *s);

/* ---- asset.c */

#define BRIDGE_SYMBOL_BYTES NODE_TOKEN_SYMBOL_BYTES
#define BRIDGE_AMOUNT_BYTES NODE_TOKEN_AMOUNT_TEXT_BYTES

struct bridge_asset {
    struct td_addr token; /* on L1; zero: ether */
    uint32_t decimals;
    char symbol[BRIDGE_SYMBOL_BYTES]; /* printable ASCII */
    bool on_l2;                       /* `token` is an address there instead */
    struct td_addr original; /* then: a token of L1 that is sure to have its decimals, or zero */
};

/* Decimals and symbol of out->token. */
bool bridge_asset_read(struct l1_session *s, struct bridge_asset *out);
/* --token, and the command's argument as an amount of it above zero. */
bool bridge_asset_options(struct l1_session *s, struct bridge_asset *asset, struct td_wei *amount);
/* That argument alone. */
bool bridge_amount_option(struct l1_session *s, const struct bridge_asset *asset,
                          struct td_wei *amount);
/* Ether as in common/config/typed.h.  A token in whole tokens, "12.5" or "12.5 TEST", or in its
 * smallest unit, "125wei".  Exact.  NULL, or a static phrase that says what is wrong. */
const char *bridge_amount_parse(struct td_wei *out, const struct bridge_asset *asset,
                                const char *text);
/* Returns `out`. */
const char *bridge_amount_print(char out[BRIDGE_AMOUNT_BYTES], const struct bridge_asset *asset,
                                const struct td_wei *amount);
/* Fails if `have`, the sender's balance `where`, is below `need`. */
bool bridge_asset_covers(struct l1_session *s, const struct bridge_asset *asset, const char *where,
                         const struct td_wei *have, const struct td_wei *need);
/* Ends the command if the token, of which the sender has `balance`, shows that it rebases: the
 * contract that takes it would hold more or less than it owes. */
bool bridge_check_rebasing(struct l1_session *s, const struct bridge_asset *asset,
                           const struct td_wei *balance);
void bridge_asset_put(json_t *object, const struct bridge_asset *asset,
                      const struct td_wei *amount);
/* Lets `spender` take `amount` of the sender's token, on L2 or L1, unless it may already. */
bool bridge_approve(struct l1_session *s, bool on_l2, const struct td_addr *token,
                    const struct td_addr *spender, const struct td_wei *amount);

/* ---- layers.c: `rpc` is L1 or a node of any chain */

/* Reads the newest block. */
bool bridge_read_head(struct l1_session *s, struct l1_rpc *rpc, struct l1_head *out);
/* Reads its time, for a deadline.  A remote node's counts only if it is near L1's. */
bool bridge_read_time(struct l1_session *s, struct l1_rpc *rpc, uint64_t *out);
/* Reads an account's newest code; *len is SIZE_MAX if it is longer than `cap`. */
bool bridge_read_code(struct l1_session *s, struct l1_rpc *rpc, const struct td_addr *contract,
                      uint8_t *out, size_t cap, size_t *len);
/* Runs a call, of at most an order's fill, as if `from` had its ether.  `why` is "" if it passes.
 */
bool bridge_try_ether(struct l1_session *s, struct l1_rpc *rpc, const struct td_addr *from,
                      const struct l1_call *call, char why[SESSION_LINE_BYTES]);
/* Reads L1's chain id. */
bool bridge_l1_chain_id(struct l1_session *s, uint64_t *out);
/* Computes the address of Advance or Lockbox, which is zero for a chain without a bridge. */
bool bridge_find_pinned(struct l1_session *s, enum node_pinned which, struct td_addr *out);
/* Fails unless L1 has that contract and `rpc`, which `layer` names for people, has the same code.
 */
bool bridge_need_pinned(struct l1_session *s, enum node_pinned which, struct l1_rpc *rpc,
                        const char *layer);

/* ---- mirror.c: tokens that were born on a chain */

struct bridge_mirror {
    uint64_t home;          /* the chain's id; 0: there is no such token */
    struct td_addr token;   /* on that chain */
    struct td_addr mirror;  /* on L1 */
    struct td_addr bridged; /* the mirror on every chain */
};

/* Finds the token that has `address` as one of its three.  An address with code on L1 is taken as
 * that contract's, and the address at home is known only there, from the first wrap on. */
bool bridge_mirror_find(struct l1_session *s, const struct td_addr *address,
                        struct bridge_mirror *out);
/* Prints all three addresses, and puts them into s->result. */
void bridge_mirror_say(struct l1_session *s, const struct bridge_mirror *m);

/* ---- order.c and offers.c: --fast */

struct bridge_order {
    struct abi_order terms;
    const struct bridge_asset *asset;
    struct l1_rpc *there; /* where it is filled: s->l1, or a node of the destination */
    struct td_addr advance;
};

/* Fails for flags that do not fit --fast and --force, or their absence. */
bool bridge_fast_options(struct l1_session *s);
/* Sets the fee of an order that has its chains, token and amount, from --fee or the best offer. */
bool bridge_order_fee(struct l1_session *s, const struct bridge_asset *asset,
                      struct abi_order *order);
/* Completes terms that have destination, token, amount and recipient, checks that the order can be
 * paid, and says what will arrive.  A failure ends the command. */
bool bridge_order_prepare(struct l1_session *s, struct bridge_order *o);
/* Follows the order that `tx` has sent until it is filled or too late for that, fills s->result,
 * and ends the command. */
bool bridge_order_follow(struct l1_session *s, struct bridge_order *o, const struct td_hash *tx);
/* Reads the member `order` of a transfer or withdrawal; false, without a complaint, if there is no
 * well-formed one. */
bool bridge_order_read(struct abi_order *out, const json_t *item);
/* Asks whether the L2 node knows Advance, and so gives that member. */
bool bridge_node_lists_orders(struct l1_session *s, bool *out);
/* Fails because the L2 node does not give it.  Always false. */
bool bridge_fail_without_orders(struct l1_session *s);
/* Returns what a fill pays the recipient: the amount less the fee, and at least zero. */
struct td_wei bridge_order_net(const struct abi_order *order);
/* Says what the recipient of anybody's order is sure to get, and puts `order`, `fee` and `arrives`
 * into `report`. */
void bridge_order_describe(struct l1_session *s, json_t *report, const struct abi_order *order,
                           const struct bridge_asset *asset);

/* ---- recipient.c: these fail for value that nobody could move again */

/* What a command's --to names. */
enum bridge_recipient { BRIDGE_CALLEE, BRIDGE_ON_L1, BRIDGE_ON_L2, BRIDGE_OF_DEPOSIT };

/* --to, if it is given, as a recipient of that kind. */
bool bridge_check_recipient(struct l1_session *s, enum bridge_recipient kind);
/* `to` on another chain, by its contract on L1 and its node, which may be NULL. */
bool bridge_check_recipient_there(struct l1_session *s, const struct td_addr *chain,
                                  struct l1_rpc *node, const struct td_addr *to);
/* Fails if `to` is a twin or the token itself, for a command that learns its token late; zero
 * stands for ether. */
bool bridge_check_asset(struct l1_session *s, const struct td_addr *token,
                        const struct td_addr *to);
/* Unless --trust-recipient is given, ends the command if `to` is a contract at `source` or on L1,
 * and no trusted node shows one `there`; either may be NULL for lack of a node.  With `ether`, also
 * if it is a contract there that refuses so much from the bridge. */
bool bridge_check_contract(struct l1_session *s, struct l1_rpc *source, struct l1_rpc *there,
                           const struct td_addr *to, const struct td_wei *ether);
/* s->l2 if it answers now, else NULL. */
struct l1_rpc *bridge_node_if_any(struct l1_session *s);
/* Fails if the transfer with this payload pays a twin, Advance or Lockbox; see loss.h. */
bool bridge_check_delivery(struct l1_session *s, const struct td_addr *l2_bridge,
                           struct td_bytes payload, const struct td_addr *redirect);
/* A call on L2. */
bool bridge_check_call(struct l1_session *s, const struct td_addr *to, bool has_value,
                       struct td_bytes data);

/* ---- deposit.c */

/* Say whether a chain is a rollup or a validium; `which` names it in that sentence.  It fails for
 * a factory's chain whose genesis file is not on L1. */
bool bridge_show_data_mode(struct l1_session *s, const struct td_addr *chain, const char *which);
/* Before a deposit of any token: checks the sender's ether, and creates the L2 bridge if need be.
 */
bool bridge_prepare_token_deposit(struct l1_session *s);
/* Computes the ether to send with Bridge.depositToken. */
bool bridge_token_deposit_fee(struct l1_session *s, struct td_wei *out);

/* ---- outcome.c */

/* Whether the word of every node that the command uses counts. */
bool bridge_trusts_nodes(const struct l1_session *s);
/* L1 knows no hashes of L2, so a remote node could answer with another of the sender's messages.
 * With such a node this fails, unless --to is absent or the sender itself. */
bool bridge_check_redirect_by_hash(struct l1_session *s);
/* Puts `status`, or unless it is sure "unconfirmed", with `status` as `nodeSays`. */
void bridge_put_outcome(json_t *report, bool is_sure, const char *status);
__attribute__((format(printf, 3, 4))) void bridge_say_outcome(struct l1_session *s, bool is_sure,
                                                              const char *format, ...);
/* The outcome of a transfer or an order that is not followed beyond its source. */
void bridge_sent_only(struct l1_session *s);
/* Ends a command whose last step has run on L2, and puts that step into s->result. */
void bridge_executed(struct l1_session *s, const struct session_step *step);

/* ---- withdraw.c */

/* The sender's; it fails for a token that is not on L2. */
bool bridge_balance_on_l2(struct l1_session *s, const struct bridge_asset *asset,
                          struct td_wei *out);

/* ---- transfer.c */

/* The node that --destination-rpc names, and its chain's id.  The caller frees *out in any case. */
bool bridge_open_destination(struct l1_session *s, struct l1_rpc **out, uint64_t *id);
/* The contract on L1 of a chain behind this bridge; `option` is what named the chain. */
bool bridge_find_chain(struct l1_session *s, uint64_t id, const char *option, struct td_addr *out);

/* ---- sent.c: a transfer between chains, whose source's node is not trusted */

struct bridge_sent {
    struct node_transfer terms;  /* its message, a view of the proof, once it is confirmed */
    struct bridge_message proof; /* batch and index at first; all else once it is confirmed */
    bool confirmed;
};

/* Reads an answer of tandem_getTransfer; false, without a complaint, if it is malformed. */
bool bridge_sent_read(struct bridge_sent *out, const json_t *answer);
/* *confirmed once L1 has settled m's batch.  If that lacks m, `method` has answered falsely.  It
 * overwrites s->calldata. */
bool bridge_confirm_message(struct l1_session *s, const struct abi_message *m, const char *method,
                            bool *confirmed);
/* Sets t->confirmed once L1 has settled the batch of the session's chain.  Fails unless the
 * answer's proof shows t->terms at that place. */
bool bridge_sent_confirm(struct l1_session *s, struct bridge_sent *t,
                         const struct td_addr *l2_bridge, const json_t *answer);

/* ---- request.c: inbox entries */

struct bridge_entry {
    struct exec_inbox_op op; /* op.data is a view of `data` */
    struct td_hash hash;
    uint8_t data[EXEC_INBOX_DATA_BYTES_MAX];
};

/* The ether to send for an entry's fee: some more than it costs now, within --max-fee.  The
 * contracts return the change. */
bool bridge_fee(struct l1_session *s, uint8_t kind, uint64_t gas_limit, size_t data_bytes,
                struct td_wei *out);
/* --gas-limit, or the L2 node's estimate of the call.  `mints`: its value comes with the entry. */
bool bridge_l2_gas(struct l1_session *s, const struct l1_call *call, bool mints, uint64_t *out);
/* Chain.submit of op's kind, to, value, gas limit and data; then bridge_follow. */
bool bridge_submit(struct l1_session *s, const char *name, const struct exec_inbox_op *op);
/* The same for a call on L2 that spends the sender's balance there (kind 2).  `started` as
 * session_started says. */
bool bridge_submit_call(struct l1_session *s, const char *name, const struct l1_call *call,
                        bool started);
/* Follow the entry that the confirmed transaction made until L2 has consumed it, fill s->result,
 * and end the command.  It fails if the entry did. */
bool bridge_follow(struct l1_session *s, const struct td_hash *l1_tx);
/* Entry `nth` of those that an L1 transaction made; *found is false if there is no such. */
bool bridge_entry_of(struct l1_session *s, const struct td_hash *l1_tx, uint32_t nth,
                     struct bridge_entry *out, bool *found);
/* tandem_getRequest's answer once L2 has consumed the entry; with --no-wait NULL until then. */
bool bridge_await_entry(struct l1_session *s, const struct bridge_entry *entry, json_t **answer);

/* ---- claim.c */

#define BRIDGE_TIME_BYTES 32u
/* Prints a Unix time in UTC, and returns `out`. */
const char *bridge_time_print(char out[BRIDGE_TIME_BYTES], uint64_t seconds);
/* Visit tandem_getWithdrawals' items, from the first batch on, until `visit` returns false.
 * `to` selects the withdrawals and orders for that account, and may be NULL. */
bool bridge_list(struct l1_session *s, const struct td_addr *to,
                 bool (*visit)(struct l1_session *s, const json_t *item, void *ctx), void *ctx);
/* Fails if that list lacked the batches before the node's snapshot. */
bool bridge_listed_all(struct l1_session *s);
/* Wait for the message that these parameters of tandem_getWithdrawal name, have it paid, and add
 * the outcome to s->result.  `entry`: the failed deposit that it reports, or NULL. */
bool bridge_collect(struct l1_session *s, const char *params, const struct bridge_entry *entry);
