#include "node/rpc/evm/failure.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/core/versions.h"
#include "node/rpc/evm/precompile_failure.h"
#include "node/rpc/tracers/trace_opcode.h"

#define OUT_OF_GAS "out of gas"

static void set_text(struct node_failure *out, const char *text)
{
    snprintf(out->text, sizeof out->text, "%s", text);
}

/* go-ethereum checks a new contract's prefix, price and size in that order. */
static void describe_deposit(struct node_failure *out, const struct exec_frame *f,
                             struct td_bytes code)
{
    if (code.ptr[0] == 0xef)
        set_text(out, exec_status_text(EXEC_CODE_PREFIX));
    else if (out->status == EXEC_OUT_OF_GAS || f->gas < (int64_t)code.len * EXEC_DEPOSIT_BYTE)
        set_text(out, "contract creation code storage " OUT_OF_GAS);
    else
        snprintf(out->text, sizeof out->text, "max code size exceeded: code size %zu limit %u",
                 code.len, EXEC_CODE_BYTES_MAX);
}

/* Leaves the text alone where the status says all. */
static void describe_instruction(struct node_failure *out, const struct exec_frame *f)
{
    const enum exec_status status = out->status;
    const uint8_t op = f->code[f->pc];
    struct exec_trace_step s = {.opcode = op,
                                .is_static = f->msg.is_static,
                                .gas = f->gas + NODE_OPCODES[op].gas,
                                .stack_top = f->sp,
                                .stack_count = (uint32_t)(f->sp - f->stack),
                                .memory = td_bytes_of(f->memory, f->memory_len)};
    const struct node_step_range range = node_step_reads(&s);
    const struct td_bytes read = node_step_memory(&s, range);
    const bool returned = op == EXEC_OP_RETURN && read.len > 0 && read.len == range.len;
    struct node_step_charge charge;
    if (status == EXEC_BAD_OPCODE) {
        snprintf(out->text, sizeof out->text, "invalid opcode: %s", node_opcode_name(op));
    } else if (returned && (status == EXEC_OUT_OF_GAS || status == EXEC_CODE_SIZE)) {
        describe_deposit(out, f, read);
    } else if (status == EXEC_OUT_OF_GAS && f->gas < 0) {
        /* A debt within the constant price may be that price.  An offset beyond 2^32 leaves -1. */
        if (op == EXEC_OP_SSTORE || (s.gas >= 0 && f->gas != -1))
            return;
        s.gas = NODE_OPCODES[op].gas;
        node_step_charge(&charge, &s, f->upgrades, NULL);
        set_text(out, charge.error[0] == '\0' && node_opcode_is_call(op) ? OUT_OF_GAS
                          ": " OUT_OF_GAS
                                                                         : charge.error);
    } else if (status == EXEC_OUT_OF_GAS || status == EXEC_STACK_UNDERFLOW ||
               status == EXEC_STACK_OVERFLOW || status == EXEC_STATIC_WRITE ||
               status == EXEC_INITCODE_SIZE || status == EXEC_RETURN_DATA_RANGE) {
        node_step_charge(&charge, &s, f->upgrades, NULL);
        set_text(out, charge.error);
    }
}

void node_failure_cause(char out[NODE_FAILURE_CAUSE_BYTES], const struct exec_halt *halt)
{
    static const char *const CAUSES[] = {[EXEC_CAUSE_STACK_OVERFLOW] = "stack overflow",
                                         [EXEC_CAUSE_NULL_POINTER] = "null pointer",
                                         [EXEC_CAUSE_MISALIGNED] = "misaligned access",
                                         [EXEC_CAUSE_OUTSIDE] = "out of bounds"};
    out[0] = '\0';
    if (halt->cause != EXEC_CAUSE_NONE)
        snprintf(out, NODE_FAILURE_CAUSE_BYTES, " (%s at 0x%08" PRIx32 ")", CAUSES[halt->cause],
                 halt->address);
}

static void describe_fault(struct node_failure *out, const struct exec_halt *halt)
{
    char cause[NODE_FAILURE_CAUSE_BYTES];
    node_failure_cause(cause, halt);
    snprintf(out->text, sizeof out->text, "%s, at pc 0x%08" PRIx32 "%s",
             exec_status_text(out->status), halt->pc, cause);
}

void node_failure_init(struct node_failure *out, const struct exec_message *msg,
                       const struct exec_outcome *outcome, uint32_t upgrades)
{
    const enum exec_status status = outcome->status;
    out->status = status;
    out->text[0] = '\0';
    if (status == EXEC_SUCCESS || status == EXEC_REVERT)
        return;
    const uint32_t precompile = exec_precompile_index(&msg->code_addr, upgrades);
    if (outcome->halt.in_program) {
        if (status >= EXEC_FAULT_PC) /* clients match the other texts */
            describe_fault(out, &outcome->halt);
    } else if (outcome->frame != NULL) {
        describe_instruction(out, outcome->frame);
    } else if (status == EXEC_PRECOMPILE && precompile <= exec_precompile_count(upgrades)) {
        set_text(out, node_precompile_failure(precompile, msg->input));
    } else if (status == EXEC_OUT_OF_GAS && td_protocol_has_osaka(upgrades + 1u)) {
        set_text(out, node_precompile_out_of_gas(precompile, msg->input, msg->gas));
    } else if (status == EXEC_NONCE_OVERFLOW) {
        set_text(out, "nonce uint64 overflow");
    }
}

const char *node_failure_text(const struct node_failure *f, enum exec_status status)
{
    return f->status == status && f->text[0] != '\0' ? f->text : exec_status_text(status);
}

bool node_failure_is_out_of_gas(const char *text)
{
    return strncmp(text, OUT_OF_GAS, strlen(OUT_OF_GAS)) == 0;
}
