#include "node/rpc/trace_opcode.h"

#define DEFINED(code, name, in, out, gas, native) [code] = {#name, in, out, gas},
#define UNDEFINED(code)
const struct node_opcode NODE_OPCODES[256] = {EXEC_OPCODES(DEFINED, UNDEFINED)};

/* ---- memory */

/* Operands are counted from 1, the top; 0 is none. */
struct operands {
    uint8_t offset, len, fixed_len;
};

static const struct {
    struct operands reads, writes;
    uint8_t word_gas; /* for each word of the longer range */
} MEMORY[256] = {
    [EXEC_OP_KECCAK256] = {.reads = {1, 2, 0}, .word_gas = EXEC_KECCAK_WORD},
    [EXEC_OP_CALLDATACOPY] = {.writes = {1, 3, 0}, .word_gas = EXEC_COPY_WORD},
    [EXEC_OP_CODECOPY] = {.writes = {1, 3, 0}, .word_gas = EXEC_COPY_WORD},
    [EXEC_OP_EXTCODECOPY] = {.writes = {2, 4, 0}, .word_gas = EXEC_COPY_WORD},
    [EXEC_OP_RETURNDATACOPY] = {.writes = {1, 3, 0}, .word_gas = EXEC_COPY_WORD},
    [EXEC_OP_MLOAD] = {.reads = {1, 0, 32}},
    [EXEC_OP_MSTORE] = {.writes = {1, 0, 32}},
    [EXEC_OP_MSTORE8] = {.writes = {1, 0, 1}},
    [EXEC_OP_MCOPY] = {.reads = {2, 3, 0}, .writes = {1, 3, 0}, .word_gas = EXEC_COPY_WORD},
    [EXEC_OP_LOG0] = {.reads = {1, 2, 0}},
    [EXEC_OP_LOG1] = {.reads = {1, 2, 0}},
    [EXEC_OP_LOG2] = {.reads = {1, 2, 0}},
    [EXEC_OP_LOG3] = {.reads = {1, 2, 0}},
    [EXEC_OP_LOG4] = {.reads = {1, 2, 0}},
    [EXEC_OP_CREATE] = {.reads = {2, 3, 0}, .word_gas = EXEC_INITCODE_WORD},
    [EXEC_OP_CREATE2] = {.reads = {2, 3, 0}, .word_gas = EXEC_INITCODE_WORD + EXEC_KECCAK_WORD},
    [EXEC_OP_CALL] = {.reads = {4, 5, 0}, .writes = {6, 7, 0}},
    [EXEC_OP_CALLCODE] = {.reads = {4, 5, 0}, .writes = {6, 7, 0}},
    [EXEC_OP_DELEGATECALL] = {.reads = {3, 4, 0}, .writes = {5, 6, 0}},
    [EXEC_OP_STATICCALL] = {.reads = {3, 4, 0}, .writes = {5, 6, 0}},
    [EXEC_OP_RETURN] = {.reads = {1, 2, 0}},
    [EXEC_OP_REVERT] = {.reads = {1, 2, 0}},
};

#define MEMORY_END (UINT64_C(1) << 32)

static uint64_t lesser(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t greater(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t operand(const struct exec_trace_step *s, int number)
{
    return lesser(exec_u256_u64_or_max(&s->stack_top[1 - number]), MEMORY_END);
}

static struct node_step_range range_of(const struct exec_trace_step *s, struct operands o)
{
    if (!node_step_has_operands(s))
        return (struct node_step_range){0, 0};
    const uint64_t len = o.len == 0 ? o.fixed_len : operand(s, o.len);
    return (struct node_step_range){len == 0 ? 0 : operand(s, o.offset), len};
}

struct node_step_range node_step_reads(const struct exec_trace_step *s)
{
    return range_of(s, MEMORY[s->opcode].reads);
}

struct node_step_range node_step_writes(const struct exec_trace_step *s)
{
    return range_of(s, MEMORY[s->opcode].writes);
}

struct td_bytes node_step_memory(const struct exec_trace_step *s, struct node_step_range range)
{
    const uint64_t from = range.offset - s->memory_base;
    if (from >= s->memory.len)
        return td_bytes_of("", 0);
    return td_bytes_of(s->memory.ptr + from, lesser(range.len, s->memory.len - from));
}

static uint64_t memory_cost(const struct exec_trace_step *s)
{
    const struct node_step_range in = node_step_reads(s), out = node_step_writes(s);
    const uint64_t end = lesser(greater(in.offset + in.len, out.offset + out.len), MEMORY_END);
    uint64_t gas = MEMORY[s->opcode].word_gas * exec_words(greater(in.len, out.len));
    if (s->opcode >= EXEC_OP_LOG0 && s->opcode <= EXEC_OP_LOG4)
        gas += EXEC_LOG_BYTE * in.len + EXEC_LOG_TOPIC * (uint64_t)(s->opcode - EXEC_OP_LOG0);
    if (s->memory_base == 0 && end > s->memory.len) /* a program's memory does not grow */
        gas += (uint64_t)(exec_memory_gas((uint32_t)exec_words(end)) -
                          exec_memory_gas((uint32_t)exec_words(s->memory.len)));
    return gas;
}

/* ---- state */

bool node_step_account(const struct exec_trace_step *s, struct td_addr *out)
{
    const uint8_t op = s->opcode;
    const bool first = op == EXEC_OP_BALANCE || op == EXEC_OP_EXTCODESIZE ||
                       op == EXEC_OP_EXTCODECOPY || op == EXEC_OP_EXTCODEHASH ||
                       op == EXEC_OP_SELFDESTRUCT;
    if (!(first || node_opcode_is_call(op)) || !node_step_has_operands(s))
        return false;
    exec_addr_of_word(out, &s->stack_top[first ? 0 : -1]);
    return true;
}

static uint64_t storage_cost(const struct exec_trace_step *s, struct exec_state *state)
{
    struct exec_slot_view v;
    exec_state_peek(state, &s->to, s->stack_top, &v.now);
    /* Only warming a slot tells whether it was cold.  That is undone, on the memory meter too. */
    const uint64_t metered = exec_state_memory(state);
    const struct exec_mark mark = exec_state_mark(state);
    exec_state_sload(state, &s->to, s->stack_top, &v);
    (void)exec_state_take_refusal(state);
    exec_state_revert(state, mark);
    exec_state_memory_add(state, metered - exec_state_memory(state));
    if (s->opcode == EXEC_OP_SLOAD)
        return v.was_cold ? EXEC_COLD_SLOT_EXTRA : 0u;
    const uint64_t cold = v.was_cold ? EXEC_COLD_SLOT_FULL : 0u;
    if (!exec_u256_eq(&v.tx_original, &v.now) || exec_u256_eq(&v.now, &s->stack_top[-1]))
        return cold + EXEC_WARM;
    return cold + (exec_u256_is_zero(&v.now) ? EXEC_SSTORE_SET : EXEC_SSTORE_RESET);
}

/* `gas` is what the call costs before its callee is read. */
static uint64_t call_cost(const struct exec_trace_step *s, const struct node_trace_run *run,
                          const struct td_addr *callee, uint64_t gas)
{
    struct exec_state *state = *run->state;
    const struct exec_account *account = exec_state_get(state, callee);
    struct td_addr target;
    if (account->code_bytes == EXEC_DELEGATION_BYTES &&
        exec_code_delegation(&target, node_trace_code(run, account)))
        gas += exec_state_is_warm(state, &target) || td_addr_eq(&target, callee)
                   ? EXEC_WARM
                   : EXEC_COLD_ACCOUNT_FULL;
    if ((s->opcode == EXEC_OP_CALL || s->opcode == EXEC_OP_CALLCODE) && operand(s, 3) != 0) {
        gas += EXEC_CALL_VALUE;
        if (s->opcode == EXEC_OP_CALL && exec_state_is_empty(state, callee))
            gas += EXEC_NEW_ACCOUNT;
    }
    const uint64_t left = (uint64_t)s->gas - lesser(gas, (uint64_t)s->gas);
    return gas + lesser(operand(s, 1), left - left / 64u); /* EIP-150 */
}

uint64_t node_step_cost(const struct exec_trace_step *s, const struct node_trace_run *run)
{
    struct exec_state *state = *run->state;
    struct td_addr named;
    uint64_t gas = NODE_OPCODES[s->opcode].gas;
    if (!node_step_has_operands(s))
        return gas;
    if (s->opcode == EXEC_OP_EXP)
        return gas + EXEC_EXP_BYTE * (uint64_t)exec_u256_byte_length(&s->stack_top[-1]);
    if (s->opcode == EXEC_OP_SLOAD || s->opcode == EXEC_OP_SSTORE)
        return gas + storage_cost(s, state);
    gas += memory_cost(s);
    if (!node_step_account(s, &named))
        return gas;
    const bool destroys = s->opcode == EXEC_OP_SELFDESTRUCT;
    if (!exec_state_is_warm(state, &named))
        gas += destroys ? EXEC_COLD_ACCOUNT_FULL : EXEC_COLD_ACCOUNT_EXTRA;
    if (destroys && !exec_u256_is_zero(&exec_state_get(state, &s->to)->balance) &&
        exec_state_is_empty(state, &named))
        gas += EXEC_NEW_ACCOUNT;
    return node_opcode_is_call(s->opcode) ? call_cost(s, run, &named, gas) : gas;
}
