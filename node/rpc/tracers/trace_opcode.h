/* What an instruction will do, worked out before it runs, which is when tracers see it. */
#pragma once

#include "executor/evm/frame.h"
#include "node/rpc/tracers/trace_run.h"

struct node_opcode {
    const char *name; /* NULL: undefined */
    uint8_t in, out;  /* stack items */
    uint16_t gas;     /* the constant part */
};
extern const struct node_opcode NODE_OPCODES[256];

/* Returns go-ethereum's name of any byte, as a static text. */
const char *node_opcode_name(uint8_t opcode);

static inline bool node_opcode_is_call(uint8_t opcode)
{
    return opcode == EXEC_OP_CALL || opcode == EXEC_OP_CALLCODE || opcode == EXEC_OP_DELEGATECALL ||
           opcode == EXEC_OP_STATICCALL;
}

static inline bool node_step_has_operands(const struct exec_trace_step *s)
{
    return s->stack_count >= NODE_OPCODES[s->opcode].in;
}

/* Bytes of a frame's memory; both figures stop at 2^40, which no gas pays for. */
struct node_step_range {
    uint64_t offset, len;
};

/* The range that the instruction reads, and the one that it may write; empty if it has none. */
struct node_step_range node_step_reads(const struct exec_trace_step *s);
struct node_step_range node_step_writes(const struct exec_trace_step *s);
/* The start of `range`, as far as the memory reaches; zeros follow. */
struct td_bytes node_step_memory(const struct exec_trace_step *s, struct node_step_range range);
/* The account that the instruction names; false if it names none. */
bool node_step_account(const struct exec_trace_step *s, struct td_addr *out);

/* An instruction as go-ethereum shows it to tracers, which is after charging for it. */
struct node_step_charge {
    /* A call's gas includes what it passes on, a creation's does not.  The surcharge for reading a
     * long program is left out. */
    uint64_t gas;
    uint64_t refund;                     /* the transaction's, with this instruction's part */
    char error[NODE_FAILURE_TEXT_BYTES]; /* why it cannot begin; empty if it can */
};

/* Works out the charge under protocol version upgrades + 1.  If `run` is NULL, what depends on the
 * state is left out. */
void node_step_charge(struct node_step_charge *out, const struct exec_trace_step *s,
                      uint32_t upgrades, const struct node_trace_run *run);
