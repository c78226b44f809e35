#include "node/rpc/tracers/trace_opcode.h"

#include <inttypes.h>
#include <stdio.h>

#define DEFINED(code, name, in, out, gas, native) [code] = {#name, in, out, gas},
#define UNDEFINED(code)
const struct node_opcode NODE_OPCODES[256] = {EXEC_OPCODES(DEFINED, UNDEFINED)};

const char *node_opcode_name(uint8_t opcode)
{
    /* go-ethereum keeps one old name, and has names for opcodes that are only proposed. */
    static const char *const OTHER[256] = {[0x0c] = "opcode 0xc not defined",
                                           [0x0d] = "opcode 0xd not defined",
                                           [0x0e] = "opcode 0xe not defined",
                                           [0x0f] = "opcode 0xf not defined",
                                           [0x44] = "DIFFICULTY",
                                           [0x4b] = "SLOTNUM",
                                           [0xd0] = "DATALOAD",
                                           "DATALOADN",
                                           "DATASIZE",
                                           "DATACOPY",
                                           [0xe0] = "RJUMP",
                                           "RJUMPI",
                                           "RJUMPV",
                                           "CALLF",
                                           "RETF",
                                           "JUMPF",
                                           "DUPN",
                                           "SWAPN",
                                           "EXCHANGE",
                                           [0xec] = "EOFCREATE",
                                           [0xee] = "RETURNCONTRACT",
                                           [0xf7] = "RETURNDATALOAD",
                                           "EXTCALL",
                                           "EXTDELEGATECALL",
                                           [0xfb] = "EXTSTATICCALL",
                                           [0xfe] = "INVALID"};
#define NAMED(code, name, in, out, gas, native) #name,
#define UNNAMED(code) "opcode " #code " not defined",
    static const char *const NAMES[256] = {EXEC_OPCODES(NAMED, UNNAMED)};
    return OTHER[opcode] != NULL ? OTHER[opcode] : NAMES[opcode];
}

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

#define MEMORY_END (UINT64_C(1) << 40)
/* go-ethereum prices no memory whose words have a square of more than 64 bits. */
#define MEMORY_PRICED_BYTES_MAX (UINT64_C(32) * UINT32_MAX)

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

/* Does the range, in whole words, end beyond 2^64? */
static bool range_overflows(const struct exec_trace_step *s, struct operands o)
{
    uint64_t end = o.len == 0 ? o.fixed_len : exec_u256_u64_or_max(&s->stack_top[1 - o.len]);
    return end != 0 &&
           (__builtin_add_overflow(end, exec_u256_u64_or_max(&s->stack_top[1 - o.offset]), &end) ||
            end > UINT64_MAX - 31u);
}

static uint64_t memory_end(const struct exec_trace_step *s)
{
    const struct node_step_range in = node_step_reads(s), out = node_step_writes(s);
    return greater(in.offset + in.len, out.offset + out.len);
}

static uint64_t memory_gas(uint64_t bytes)
{
    const uint64_t words = exec_words(bytes);
    return EXEC_MEMORY_WORD * words + words * words / 512u;
}

static bool is_log(uint8_t opcode)
{
    return opcode >= EXEC_OP_LOG0 && opcode <= EXEC_OP_LOG4;
}

static uint64_t memory_cost(const struct exec_trace_step *s)
{
    const uint64_t len = greater(node_step_reads(s).len, node_step_writes(s).len),
                   end = memory_end(s);
    uint64_t gas = MEMORY[s->opcode].word_gas * exec_words(len);
    if (is_log(s->opcode))
        gas += EXEC_LOG_BYTE * len + EXEC_LOG_TOPIC * (uint64_t)(s->opcode - EXEC_OP_LOG0);
    if (s->memory_base == 0 && end > s->memory.len) /* a program's memory does not grow */
        gas += memory_gas(end) - memory_gas(s->memory.len);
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

static uint64_t storage_cost(const struct exec_trace_step *s, struct exec_state *state,
                             uint64_t *refund)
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
    *refund += (uint64_t)exec_sstore_refund(&v, &s->stack_top[-1]);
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

/* ---- the charge */

/* What go-ethereum charges before it looks at the operands. */
static uint64_t constant_cost(uint8_t op)
{
    return op == EXEC_OP_SLOAD || op == EXEC_OP_EXP || is_log(op) ? 0 : NODE_OPCODES[op].gas;
}

/* UINT64_MAX: the gas ends at a point where go-ethereum gives up pricing. */
static uint64_t whole_cost(const struct exec_trace_step *s, const struct node_trace_run *run,
                           uint64_t *refund)
{
    struct td_addr named;
    uint64_t gas = NODE_OPCODES[s->opcode].gas + memory_cost(s);
    if (s->opcode == EXEC_OP_EXP)
        return gas + EXEC_EXP_BYTE * (uint64_t)exec_u256_byte_length(&s->stack_top[-1]);
    if (run != NULL && (s->opcode == EXEC_OP_SLOAD || s->opcode == EXEC_OP_SSTORE))
        return gas + storage_cost(s, *run->state, refund);
    if (!node_step_account(s, &named))
        return gas;
    const bool destroys = s->opcode == EXEC_OP_SELFDESTRUCT, calls = node_opcode_is_call(s->opcode);
    if (run != NULL && !exec_state_is_warm(*run->state, &named))
        gas += destroys ? EXEC_COLD_ACCOUNT_FULL : EXEC_COLD_ACCOUNT_EXTRA;
    if (run != NULL && calls && gas <= (uint64_t)s->gas)
        gas = call_cost(s, run, &named, gas);
    if ((destroys || calls) && gas > (uint64_t)s->gas)
        return UINT64_MAX;
    if (run != NULL && destroys &&
        !exec_u256_is_zero(&exec_state_get(*run->state, &s->to)->balance) &&
        exec_state_is_empty(*run->state, &named))
        gas += EXEC_NEW_ACCOUNT;
    return gas;
}

static bool is_creation(uint8_t op)
{
    return op == EXEC_OP_CREATE || op == EXEC_OP_CREATE2;
}

/* Why an instruction with its operands has no price, or NULL.  LOG and TSTORE have one even in a
 * static call. */
static const char *unpriced(const struct exec_trace_step *s, const struct node_trace_run *run)
{
    struct td_addr callee;
    const uint8_t op = s->opcode;
    if (constant_cost(op) > (uint64_t)s->gas)
        return "out of gas";
    if (range_overflows(s, MEMORY[op].reads) || range_overflows(s, MEMORY[op].writes))
        return "gas uint64 overflow";
    if (s->is_static && (op == EXEC_OP_SSTORE || op == EXEC_OP_SELFDESTRUCT || is_creation(op) ||
                         (op == EXEC_OP_CALL && operand(s, 3) != 0)))
        return "out of gas: write protection";
    if (op == EXEC_OP_SSTORE && s->gas <= EXEC_CALL_STIPEND) /* EIP-2200 */
        return "out of gas: not enough gas for reentrancy sentry";
    if (run != NULL && node_opcode_is_call(op) && s->gas < EXEC_COLD_ACCOUNT_FULL &&
        node_step_account(s, &callee) && !exec_state_is_warm(*run->state, &callee))
        return "out of gas: out of gas";
    return memory_end(s) > MEMORY_PRICED_BYTES_MAX ? "out of gas: gas uint64 overflow" : NULL;
}

static uint32_t initcode_bytes_max(const struct exec_trace_step *s, uint32_t upgrades)
{
    return exec_is_program(node_step_memory(s, node_step_reads(s)), upgrades)
               ? EXEC_PROGRAM_INITCODE_BYTES_MAX
               : EXEC_INITCODE_BYTES_MAX;
}

void node_step_charge(struct node_step_charge *out, const struct exec_trace_step *s,
                      uint32_t upgrades, const struct node_trace_run *run)
{
    const struct node_opcode *op = &NODE_OPCODES[s->opcode];
    out->gas = constant_cost(s->opcode);
    out->refund = s->refund < 0 ? 0 : (uint64_t)s->refund;
    out->error[0] = '\0';
    if (!node_step_has_operands(s)) {
        snprintf(out->error, sizeof out->error, "stack underflow (%u <=> %u)", s->stack_count,
                 op->in);
        return;
    }
    const char *error = s->stack_count - op->in + op->out > EXEC_STACK_ITEMS
                            ? "stack limit reached 1024 (1023)"
                            : unpriced(s, run);
    if (error != NULL) {
        snprintf(out->error, sizeof out->error, "%s", error);
    } else if (is_creation(s->opcode) && node_step_reads(s).len > initcode_bytes_max(s, upgrades)) {
        snprintf(out->error, sizeof out->error,
                 "out of gas: max initcode size exceeded: code size %" PRIu64 " limit %u",
                 node_step_reads(s).len, initcode_bytes_max(s, upgrades));
    } else {
        const uint64_t gas = whole_cost(s, run, &out->refund);
        if (gas != UINT64_MAX)
            out->gas = gas;
        if (gas > (uint64_t)s->gas)
            snprintf(out->error, sizeof out->error, "out of gas%s",
                     gas == UINT64_MAX ? ": out of gas" : "");
    }
}
