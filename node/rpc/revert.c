#include "node/rpc/revert.h"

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
    snprintf(out, cap, "unknown panic code: 0x%llx",
             (unsigned long long)exec_u256_u64_or_max(&code));
}

/* Error(string): offset, then length and bytes there. */
static void error_text(char *out, size_t cap, struct td_bytes arguments)
{
    struct exec_u256 offset, len;
    exec_u256_from_be(&offset, arguments.ptr, 32);
    if (!exec_u256_is_u64(&offset) || offset.w[0] > arguments.len - 32u)
        return;
    const uint8_t *at = arguments.ptr + offset.w[0];
    size_t left = arguments.len - (size_t)offset.w[0] - 32u;
    exec_u256_from_be(&len, at, 32);
    if (!exec_u256_is_u64(&len) || len.w[0] > left)
        return;
    size_t take = len.w[0] < cap - 1u ? (size_t)len.w[0] : cap - 1u;
    memcpy(out, at + 32, take);
    out[take] = '\0';
    if (take < len.w[0])
        memcpy(out + take - 3u, "...", sizeof "...");
}

void node_rpc_revert_reason(char out[NODE_RPC_REASON_BYTES], struct td_bytes data)
{
    static const uint8_t ERROR[4] = {0x08, 0xc3, 0x79, 0xa0}, PANIC[4] = {0x4e, 0x48, 0x7b, 0x71};
    out[0] = '\0';
    if (data.len >= 4u + 32u && memcmp(data.ptr, PANIC, 4) == 0)
        panic_text(out, NODE_RPC_REASON_BYTES, data.ptr + 4);
    else if (data.len >= 4u + 64u && memcmp(data.ptr, ERROR, 4) == 0)
        error_text(out, NODE_RPC_REASON_BYTES, td_bytes_of(data.ptr + 4, data.len - 4u));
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

const char *node_rpc_status_text(char out[NODE_RPC_STATUS_BYTES], enum exec_status status,
                                 struct exec_halt halt)
{
    if (status == EXEC_STACK_OVERFLOW) /* without the figure, graph-node retries for ever */
        return "stack limit reached 1024 (1023)";
    if (!halt.in_program || status < EXEC_FAULT_PC) /* clients match the other texts */
        return exec_status_text(status);
    snprintf(out, NODE_RPC_STATUS_BYTES, "%s, at pc 0x%08" PRIx32, exec_status_text(status),
             halt.pc);
    return out;
}

void node_rpc_run_text(char out[NODE_RPC_RUN_TEXT_BYTES], const struct exec_call_result *run)
{
    char reason[NODE_RPC_REASON_BYTES] = "", cap[80] = "", status[NODE_RPC_STATUS_BYTES];
    if (run->capped && exec_call_exhausted(run))
        snprintf(cap, sizeof cap,
                 " (used %" PRIu64 " of the %" PRIu64 " gas that rpc.gas_cap allows)",
                 run->receipt.gas_used, run->gas_limit);
    if (run->receipt.status == EXEC_REVERT)
        node_rpc_revert_reason(reason, run->receipt.output);
    snprintf(out, NODE_RPC_RUN_TEXT_BYTES, "%s%s%s%s%s",
             node_rpc_status_text(status, run->receipt.status, run->halt),
             reason[0] == '\0' ? "" : ": ", reason, cap,
             run->met_closed && run->receipt.status != EXEC_STORAGE_CLOSED
                 ? NODE_RPC_MET_CLOSED
                 : node_rpc_missing_text(run->missing));
}

void node_rpc_fail_run(struct node_rpc_call *c, const struct exec_call_result *run)
{
    char text[NODE_RPC_RUN_TEXT_BYTES];
    node_rpc_run_text(text, run);
    if (run->receipt.status == EXEC_REVERT)
        node_rpc_fail_data(c, NODE_RPC_REVERTED, text, run->receipt.output);
    else
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", text);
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
