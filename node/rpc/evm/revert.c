#include "node/rpc/evm/revert.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Solidity documentation, "Panic via assert and Error via require"; words as go-ethereum has them.
 */
static const struct {
    uint8_t code;
    const char *text;
} PANICS[] = {
    {0x00, "generic panic"},
    {0x01, "assert(false)"},
    {0x11, "arithmetic underflow or overflow"},
    {0x12, "division or modulo by zero"},
    {0x21, "enum overflow"},
    {0x22, "invalid encoded storage byte array accessed"},
    {0x31, "out-of-bounds array access; popping on an empty array"},
    {0x32, "out-of-bounds access of an array or bytesN"},
    {0x41, "out of memory"},
    {0x51, "uninitialized function"},
};

static void panic_text(char *out, size_t cap, const uint8_t word[32])
{
    struct exec_u256 code;
    exec_u256_from_be(&code, word, 32);
    for (size_t i = 0; i < sizeof PANICS / sizeof PANICS[0]; i++)
        if (exec_u256_is_u64(&code) && code.w[0] == PANICS[i].code) {
            snprintf(out, cap, "%s", PANICS[i].text);
            return;
        }
    char digits[65];
    snprintf(digits, sizeof digits, "%016" PRIx64 "%016" PRIx64 "%016" PRIx64 "%016" PRIx64,
             code.w[3], code.w[2], code.w[1], code.w[0]);
    snprintf(out, cap, "unknown panic code: 0x%s", digits + strspn(digits, "0"));
}

/* Error(string): offset, then length and bytes there. */
static struct td_bytes error_text(struct td_bytes arguments)
{
    struct exec_u256 offset, len;
    exec_u256_from_be(&offset, arguments.ptr, 32);
    if (!exec_u256_is_u64(&offset) || offset.w[0] > arguments.len - 32u)
        return td_bytes_of(NULL, 0);
    const uint8_t *at = arguments.ptr + offset.w[0];
    size_t left = arguments.len - (size_t)offset.w[0] - 32u;
    exec_u256_from_be(&len, at, 32);
    if (!exec_u256_is_u64(&len) || len.w[0] > left)
        return td_bytes_of(NULL, 0);
    return td_bytes_of(at + 32, len.w[0]);
}

struct td_bytes node_rpc_revert_reason(char panic[NODE_RPC_PANIC_BYTES], struct td_bytes data)
{
    static const uint8_t ERROR[4] = {0x08, 0xc3, 0x79, 0xa0}, PANIC[4] = {0x4e, 0x48, 0x7b, 0x71};
    if (data.len >= 4u + 32u && memcmp(data.ptr, ERROR, 4) == 0)
        return error_text(td_bytes_of(data.ptr + 4, data.len - 4u));
    if (data.len < 4u + 32u || memcmp(data.ptr, PANIC, 4) != 0)
        return td_bytes_of(NULL, 0);
    panic_text(panic, NODE_RPC_PANIC_BYTES, data.ptr + 4);
    return td_bytes_of_text(panic);
}

const char *node_rpc_missing_text(enum exec_missing missing)
{
    switch (missing) {
    case EXEC_MISSING_NONE:
        break;
    case EXEC_MISSING_PRECOMPILE:
        return " (protocol version 1 lacks the precompiles 0x0a to 0x11: KZG and BLS12-381)";
    case EXEC_MISSING_P256VERIFY:
        return " (protocol version 1 lacks the precompile 0x100, P256VERIFY)";
    case EXEC_MISSING_CLZ:
        return " (protocol version 1 lacks the opcode CLZ)";
    }
    return "";
}

struct td_bytes node_rpc_run_text(struct node_rpc_call *c, const char *prefix,
                                  const struct exec_call_result *run,
                                  const struct node_failure *top)
{
    const size_t words_max = 320; /* all but the reason */
    char panic[NODE_RPC_PANIC_BYTES], cap[96] = "";
    struct td_bytes reason = td_bytes_of(NULL, 0);
    if (run->capped && exec_call_exhausted(run))
        snprintf(cap, sizeof cap,
                 " (used %" PRIu64 " of the %" PRIu64 " gas that rpc.gas_cap allows)",
                 run->receipt.gas_used, run->gas_limit);
    if (run->receipt.status == EXEC_REVERT)
        reason = node_rpc_revert_reason(panic, run->receipt.output);
    char *text = td_arena_get(&c->worker->arena, reason.len + words_max, 1);
    if (text == NULL) {
        node_rpc_fail_error(c, TD_E_NOSPACE, "revert reason");
        return td_bytes_of("", 0);
    }
    snprintf(text, words_max, "%s%s%s", prefix, node_failure_text(top, run->receipt.status),
             reason.ptr == NULL ? "" : ": ");
    const size_t head = strlen(text);
    char *tail = text + head + reason.len;
    if (reason.ptr != NULL)
        memcpy(text + head, reason.ptr, reason.len);
    snprintf(tail, words_max - head, "%s%s", cap,
             run->met_closed && run->receipt.status != EXEC_STORAGE_CLOSED
                 ? NODE_RPC_MET_CLOSED
                 : node_rpc_missing_text(run->missing));
    return td_bytes_of(text, head + reason.len + strlen(tail));
}

/* Halts that go-ethereum lacks, and that every node gives for the same call on the same block. */
static bool is_own_halt(enum exec_status status)
{
    return status == EXEC_OUT_OF_NATIVE || status == EXEC_STATE_FULL ||
           status == EXEC_STORAGE_CLOSED ||
           (status >= EXEC_FAULT_HEADER && status <= EXEC_FAULT_HOST_CALL);
}

void node_rpc_fail_run(struct node_rpc_call *c, const struct exec_call_result *run,
                       const struct node_failure *top)
{
    const struct td_bytes text = node_rpc_run_text(c, "", run, top);
    if (run->receipt.status == EXEC_REVERT)
        node_rpc_fail_bytes(c, NODE_RPC_REVERTED, text, &run->receipt.output);
    else if (run->receipt.status == EXEC_OUT_OF_GAS &&
             strstr(node_failure_text(top, EXEC_OUT_OF_GAS), "out of gas") == NULL)
        /* Without these words graph-node retries for ever. */
        node_rpc_fail(c, NODE_RPC_SERVER, "%.*s: out of gas", (int)text.len,
                      (const char *)text.ptr);
    else if (is_own_halt(run->receipt.status)) /* nor does it know Tandem's own words */
        node_rpc_fail(c, NODE_RPC_SERVER, "%.*s: VM execution error", (int)text.len,
                      (const char *)text.ptr);
    else
        node_rpc_fail_bytes(c, NODE_RPC_SERVER, text, NULL);
}

void node_rpc_fail_capped(struct node_rpc_call *c, const struct exec_call_result *run,
                          uint64_t asked)
{
    if (run->capped && asked != 0 && run->receipt.status == EXEC_OUT_OF_GAS)
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "gas required exceeds allowance (%" PRIu64 "): the call asks for %" PRIu64
                      ", more than this node's rpc.gas_cap",
                      run->gas_limit, asked);
}

bool node_rpc_is_below_floor(enum exec_tx_verdict v, const struct exec_tx *tx, uint64_t gas)
{
    return v == EXEC_TX_INTRINSIC_GAS && gas >= exec_tx_intrinsic_gas(tx);
}

const char *node_rpc_verdict_text(enum exec_tx_verdict v, const struct exec_tx *tx, uint64_t gas)
{
    /* Clients of earlier releases match on the second phrase. */
    return node_rpc_is_below_floor(v, tx, gas)
               ? "insufficient gas for floor data gas cost: intrinsic gas too low"
               : exec_tx_verdict_text(v);
}
