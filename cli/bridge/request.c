/* Inbox entries: their price, their transaction on L1, and their way through L2. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "cli/bridge/bridge_internal.h"
#include "common/config/typed.h"
#include "home/argument.h"

#define TRANSFER_GAS 21000u
/* Where no node can estimate: several times what a withdrawal or a token transfer takes. */
#define GAS_UNESTIMATED 300000u
#define GAS_MAX (UINT64_C(1) << 24)
/* Load.sol: what a byte weighs, and a bound on the price of a unit of weight under a free flood. */
#define BYTE_WEIGHT 16u
#define PLATEAU_WEI UINT64_C(1000000000)

/* A signed transaction weighs GAS_MAX.  An account that lacks so much can still force one into an
 * idle inbox, so it offers at most half of its balance. */
static bool add_room_for_raw(struct l1_session *s, uint64_t *room_wei)
{
    struct td_wei balance;
    if (!session_balance(s, s->l1, &balance))
        return false;
    const uint64_t half = l1_abi_u64(balance) / 2u, wanted = PLATEAU_WEI * GAS_MAX;
    *room_wei += half < wanted ? half : wanted;
    return true;
}

bool bridge_fee(struct l1_session *s, uint8_t kind, uint64_t gas_limit, size_t data_bytes,
                struct td_wei *out)
{
    const char *text = bridge_options(s)->max_fee;
    char shown[BRIDGE_AMOUNT_BYTES], limit[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei fee, most;
    if (!session_max_fee(s, text, &most))
        return false;
    if (text != NULL)
        node_cli_warn_of_dust(s->cli, s->err, "--max-fee", text, &most);
    if (!session_call(s, s->l1, &s->chain,
                      abi_chain_entry_fee(kind, gas_limit, td_wei_of_u64(data_bytes), &fee)))
        return false;
    if (td_wei_cmp(&fee, &most) > 0)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the request costs %s now, more than --max-fee %s\nThe price falls as "
                            "the inbox drains, but not in a fault freeze: wait, or raise --max-fee",
                            session_ether_print(shown, &fee), node_amount_print(limit, &most));
    /* Twice the price, and room for a surcharge that begins before the transaction is mined. */
    uint64_t room = PLATEAU_WEI * (gas_limit + BYTE_WEIGHT * data_bytes);
    if (kind == EXEC_INBOX_RAW && !add_room_for_raw(s, &room))
        return false;
    if (td_wei_mul_u64(out, &fee, 2, room) != TD_OK || td_wei_cmp(out, &most) > 0)
        *out = most;
    return true;
}

/* ---- gas on L2 */

static bool estimate(struct l1_session *s, const struct l1_call *call, bool mints, uint64_t *out)
{
    char from[TD_ADDR_TEXT_BYTES], to[TD_ADDR_TEXT_BYTES], value[TD_QUANTITY_TEXT_BYTES];
    char refusal[SESSION_LINE_BYTES], rich[200] = "{}", data[2u * EXEC_INBOX_DATA_BYTES_MAX + 3u];
    json_t *gas;
    td_addr_print(from, &s->account);
    td_addr_print(to, &call->to);
    td_quantity_print(value, &call->value);
    if (td_hex_encode(data, sizeof data, TD_HEX_PREFIXED, call->data.ptr, call->data.len) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE, "the data is too long for a request");
    if (mints)
        snprintf(rich, sizeof rich, "{\"%s\":{\"balance\":\"%s\"}}", from, value);
    if (!session_ask(
            s, &gas, refusal, "eth_estimateGas",
            "[{\"from\":\"%s\",\"to\":\"%s\",\"value\":\"%s\",\"data\":\"%s\"},\"latest\",%s]",
            from, to, value, data, rich))
        return false;
    const bool good = session_get_number(out, gas, NULL) && *out <= GAS_MAX * 2u;
    json_decref(gas);
    if (refusal[0] != '\0')
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "the call would fail on L2: %s\nTo send it all the same, add --gas-limit", refusal);
    /* The entry runs minutes later, on another state. */
    if (*out > TRANSFER_GAS)
        *out = *out + *out / 2u < GAS_MAX ? *out + *out / 2u : GAS_MAX;
    return good || session_bad_answer(s, "eth_estimateGas");
}

bool bridge_l2_gas(struct l1_session *s, const struct l1_call *call, bool mints, uint64_t *out)
{
    if (bridge_options(s)->gas_limit != NULL)
        return node_cli_number(out, bridge_options(s)->gas_limit, TRANSFER_GAS, GAS_MAX) ||
               session_fail(s, NODE_EXIT_USAGE, "--gas-limit takes a number from %u to %" PRIu64,
                            TRANSFER_GAS, GAS_MAX);
    if (session_has_node(s))
        return estimate(s, call, mints, out);
    *out = GAS_UNESTIMATED;
    if (s->code == NODE_EXIT_OK)
        node_cli_warn(s->cli, s->err,
                      "no L2 node answers, so the call gets %u gas; --gas-limit sets another limit",
                      GAS_UNESTIMATED);
    return s->code == NODE_EXIT_OK;
}

/* ---- entries */

static bool decode_event(struct l1_session *s, struct bridge_entry *out, const struct l1_log *log)
{
    struct abi_chain_requested_event e;
    if (!td_addr_eq(&log->contract, &s->chain) || !abi_chain_requested_event(&e, log) ||
        e.data.len > sizeof out->data)
        return false;
    out->op = (struct exec_inbox_op){.index = e.index,
                                     .kind = e.kind,
                                     .sender = e.sender,
                                     .to = e.to,
                                     .gas_limit = e.gas_limit,
                                     .l1_block = e.l1_block,
                                     .data = td_bytes_of(out->data, e.data.len)};
    memcpy(out->op.value.w, e.value.limb, sizeof e.value.limb);
    memcpy(out->data, e.data.ptr, e.data.len);
    exec_inbox_hash(&out->hash, &out->op, s->chain_id);
    return true;
}

bool bridge_entry_of(struct l1_session *s, const struct td_hash *l1_tx, uint32_t nth,
                     struct bridge_entry *out, bool *found)
{
    struct l1_receipt receipt;
    struct l1_logs logs = {.bytes = NULL};
    struct l1_log log;
    enum td_error err;
    *found = false;
    while ((err = l1_rpc_receipt(s->l1, l1_tx, &receipt, &logs)) != TD_OK && err != TD_E_NOTFOUND)
        if (!session_retry(s, s->l1))
            return false;
    while (err == TD_OK && !*found && l1_logs_next(&logs, &log))
        *found = decode_event(s, out, &log) && nth-- == 0;
    l1_logs_free(&logs);
    return true;
}

/* One look.  *answer is NULL while the entry is not consumed, and `reason` says why. */
static bool poll_entry(struct l1_session *s, const struct bridge_entry *entry, json_t **answer,
                       char reason[SESSION_LINE_BYTES])
{
    struct td_hash hash;
    if (!session_ask(s, answer, NULL, "tandem_getRequest", "[\"0x%" PRIx64 "\"]", entry->op.index))
        return false;
    if (*answer == NULL) {
        snprintf(reason, SESSION_LINE_BYTES,
                 "the L2 node to see block %" PRIu64 " of L1 as finalized", entry->op.l1_block);
        return true;
    }
    if (session_get_fixed(hash.b, TD_HASH_BYTES, json_object_get(*answer, "hash")) &&
        !td_hash_eq(&hash, &entry->hash))
        snprintf(reason, SESSION_LINE_BYTES, "L1 and L2 to agree on request %" PRIu64,
                 entry->op.index);
    else if (session_is(*answer, "status", "waiting"))
        snprintf(reason, SESSION_LINE_BYTES,
                 "the validators to include request %" PRIu64
                 "; if they do not, see `tandem escape --status`",
                 entry->op.index);
    else
        return true;
    json_decref(*answer);
    *answer = NULL;
    return true;
}

bool bridge_await_entry(struct l1_session *s, const struct bridge_entry *entry, json_t **answer)
{
    char reason[SESSION_LINE_BYTES];
    while (poll_entry(s, entry, answer, reason)) {
        if (*answer != NULL || s->o->no_wait)
            return true;
        session_wait(s, "%s", reason);
    }
    return false;
}

static bool report_outcome(struct l1_session *s, const struct bridge_entry *entry,
                           const json_t *answer)
{
    const char *status = json_string_value(json_object_get(answer, "status"));
    uint64_t height;
    const bool has_block = session_get_number(&height, answer, "blockNumber");
    if (status == NULL || (!has_block && strcmp(status, "consumed") != 0))
        return session_bad_answer(s, "tandem_getRequest");
    /* After an invented failure, the same command must not pay again. */
    const bool is_sure = bridge_trusts_nodes(s);
    if (is_sure || strcmp(status, "executed") == 0 || !has_block)
        session_end(s);
    bridge_put_outcome(s->result, is_sure, status);
    if (!has_block) {
        bridge_say_outcome(s, is_sure,
                           "L2 has consumed it, in a block that this node does not keep");
        return true;
    }
    session_put_number(s->result, "l2Block", height);
    if (strcmp(status, "skipped") != 0 && entry->op.kind == EXEC_INBOX_RAW) {
        char text[TD_HASH_TEXT_BYTES];
        td_hash_print(text, &entry->hash);
        session_put_text(s->result, "l2Transaction", text);
        session_say(s, "its block and its receipt name it %s", text);
    }
    if (strcmp(status, "executed") == 0) {
        bridge_say_outcome(s, is_sure, "executed in block %" PRIu64 " of L2", height);
        return true;
    }
    if (!is_sure)
        bridge_say_outcome(s, false, "it has not succeeded");
    if (json_is_true(json_object_get(answer, "refundable")))
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "it failed in block %" PRIu64 " of L2, and nothing was minted\n"
                            "Get it back on L1: tandem bridge refund %" PRIu64,
                            height, entry->op.index);
    if (strcmp(status, "skipped") == 0)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "block %" PRIu64 " of L2 skipped the transaction as invalid\nCheck its "
                            "nonce, fee cap and the account's balance; it may also have run before",
                            height);
    return session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "it failed in block %" PRIu64
                        " of L2\nAny ether that came with it is in the "
                        "sender's account on L2",
                        height);
}

static void report_entry(struct l1_session *s, const struct bridge_entry *entry,
                         const struct td_hash *l1_tx)
{
    char text[TD_HASH_TEXT_BYTES];
    struct td_hash l2_tx = entry->hash;
    if (entry->op.kind == EXEC_INBOX_RAW) {
        td_keccak256(&l2_tx, entry->op.data.ptr, entry->op.data.len);
        session_put_hash(s->result, "signedHash", &l2_tx);
    }
    session_put_text(s->result, "status", "waiting");
    session_put_hash(s->result, "l1Transaction", l1_tx);
    session_put_number(s->result, "request", entry->op.index);
    session_put_hash(s->result, "entryHash", &entry->hash);
    session_put_hash(s->result, "l2Transaction", &l2_tx);
    td_hash_print(text, &l2_tx);
    session_say(s, "it is request %" PRIu64 ", and transaction %s on L2", entry->op.index, text);
}

/* The receipt is read at every look: where [l1] confirmations is weaker than the nodes' own, a
 * reorg can still give the entry another index. */
bool bridge_follow(struct l1_session *s, const struct td_hash *l1_tx)
{
    struct bridge_entry entry;
    for (struct td_hash reported = {{0}};;) {
        char reason[SESSION_LINE_BYTES] = "L1 to show the transaction's receipt";
        json_t *answer = NULL;
        bool found;
        if (!bridge_entry_of(s, l1_tx, 0, &entry, &found))
            return false;
        if (found && !td_hash_eq(&reported, &entry.hash)) {
            reported = entry.hash;
            report_entry(s, &entry, l1_tx);
        }
        if (found && s->o->no_wait) {
            session_end(s);
            return true;
        }
        if (found && !session_has_node(s))
            snprintf(reason, sizeof reason, "an L2 node to answer; --no-wait does without one");
        else if (found && !poll_entry(s, &entry, &answer, reason))
            return false;
        if (answer != NULL) {
            const bool good = report_outcome(s, &entry, answer);
            json_decref(answer);
            return good;
        }
        if (s->code != NODE_EXIT_OK)
            return false;
        session_wait(s, "%s", reason);
    }
}

bool bridge_submit(struct l1_session *s, const char *name, const struct exec_inbox_op *op)
{
    uint8_t mint_bytes[TD_WEI_BYTES];
    struct session_step step = {.name = name, .call.to = s->chain};
    struct td_wei mint, fee = td_wei_of_u64(0);
    struct td_writer w;
    exec_u256_to_be(mint_bytes, &op->value);
    td_wei_decode(&mint, mint_bytes);
    if (!bridge_fee(s, op->kind, op->gas_limit, op->data.len, &fee))
        return false;
    if (td_wei_add(&step.call.value, &mint, &fee) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE, "no account has so much ether");
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_chain_submit(&w, op->kind, op->to, mint, op->gas_limit, op->data);
    step.call.data = td_bytes_of(s->calldata, w.len);
    return session_send(s, &step) && bridge_follow(s, &step.tx);
}

bool bridge_submit_call(struct l1_session *s, const char *name, const struct l1_call *call,
                        bool started)
{
    uint8_t data[EXEC_INBOX_DATA_BYTES_MAX];
    struct exec_inbox_op op = {
        .kind = EXEC_INBOX_SPEND, .to = call->to, .gas_limit = GAS_UNESTIMATED};
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    td_wei_encode(td_put_space(&w, TD_WEI_BYTES), &call->value);
    td_put_u8(&w, 0); /* no creation */
    if (call->data.len > 0)
        td_put_bytes(&w, call->data.ptr, call->data.len);
    if (w.err != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE, "the data is too long for a request");
    op.data = td_bytes_of(data, w.len);
    return (started || bridge_l2_gas(s, call, false, &op.gas_limit)) && bridge_submit(s, name, &op);
}
