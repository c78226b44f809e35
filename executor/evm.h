/* The EVM at Osaka rules, and at Prague's in protocol version 1: one call tree, no recursion in C.
 *
 *     exec_evm_run ── runner: owns the frames (depth 1024), value transfer, creation, precompiles
 *                       │  ▲   and system contracts
 *                       ▼  │ yields at CALL, CALLCODE, DELEGATECALL, STATICCALL, CREATE, CREATE2
 *                     interpreter: one frame until it stops or yields
 *
 * 1. A frame's memory and stack live in `arena` (peak: see EXEC_EVM_ARENA_BYTES) and are given back
 *    when the frame ends.
 * 2. Every halt other than success restores the state mark taken at the frame's start.
 * 3. Gas and native units are both charged before the work they pay for.
 * Spec: Ethereum execution specification; the EIPs are cited at their branch. */
#pragma once

#include "executor/evm/code.h"
#include "executor/state.h"

enum exec_status {
    EXEC_SUCCESS,
    EXEC_REVERT,
    /* exceptional halts: the frame's gas is gone */
    EXEC_OUT_OF_GAS,
    EXEC_OUT_OF_NATIVE, /* the whole transaction fails: every frame above halts the same way */
    EXEC_BAD_OPCODE,    /* undefined, or INVALID (0xfe) */
    EXEC_STACK_UNDERFLOW,
    EXEC_STACK_OVERFLOW,
    EXEC_BAD_JUMP,
    EXEC_STATIC_WRITE,
    EXEC_RETURN_DATA_RANGE,
    EXEC_CALL_DEPTH,     /* of the message itself; inside a run the opcode pushes 0 */
    EXEC_BALANCE,        /* of the message itself */
    EXEC_COLLISION,      /* EIP-684, EIP-7610 */
    EXEC_CODE_SIZE,      /* EIP-170 */
    EXEC_CODE_PREFIX,    /* EIP-3541 */
    EXEC_INITCODE_SIZE,  /* EIP-3860 */
    EXEC_NONCE_OVERFLOW, /* EIP-2681 */
    EXEC_PRECOMPILE,     /* bad input to a precompile, or one not covered (0x0a-0x11) */
    EXEC_ERROR,          /* reader error or arena exhausted: exec_state_error or .err says which */
    EXEC_STATE_FULL,     /* of a whole transaction: it would add a leaf to a full state tree */
    EXEC_NO_CODE,        /* of a refundable deposit with data: its target has no code */
    EXEC_BAD_ENTRY,      /* of an inbox entry: its data or sender is not what its kind wants */
    /* of a native program */
    EXEC_FAULT_HEADER,
    EXEC_FAULT_PC,
    EXEC_FAULT_INSTRUCTION,
    EXEC_FAULT_ACCESS,
    EXEC_FAULT_HOST_CALL,
    EXEC_STORAGE_CLOSED, /* SLOAD or SSTORE of off-chain storage that is closed */
};

const char *exec_status_text(enum exec_status s);

enum exec_message_kind {
    EXEC_CALL,
    EXEC_CALLCODE,
    EXEC_DELEGATECALL,
    EXEC_STATICCALL,
    EXEC_CREATE,
    EXEC_CREATE2,
};

struct exec_message {
    struct td_bytes input; /* calldata, or init code */
    enum exec_message_kind kind;
    bool is_static;
    uint32_t depth;
    int64_t gas;
    struct td_addr sender;
    struct td_addr to;        /* whose storage and balance; for creations filled by the runner */
    struct td_addr code_addr; /* whose code: differs from `to` for CALLCODE and DELEGATECALL */
    struct exec_u256 value;
    struct exec_u256 salt; /* CREATE2 */
};

enum exec_fault_cause {
    EXEC_CAUSE_NONE,
    EXEC_CAUSE_STACK_OVERFLOW,
    EXEC_CAUSE_NULL_POINTER,
    EXEC_CAUSE_MISALIGNED,
    EXEC_CAUSE_OUTSIDE,
};

/* Where a native program came to an exceptional halt. */
struct exec_halt {
    bool in_program;
    uint32_t pc;
    uint32_t return_pc;          /* register ra: after a wild call, the instruction behind it */
    enum exec_fault_cause cause; /* these two: of EXEC_FAULT_ACCESS */
    uint32_t address;
};

struct exec_frame;

struct exec_outcome {
    enum exec_status status;
    int64_t gas_left;
    struct td_bytes output; /* in the vm's arena, where it stays until the caller rewinds that;
                             * empty for a successful creation */
    struct td_addr created; /* of a successful creation */
#if __STDC_HOSTED__
    struct exec_halt halt;
    /* Valid only in a tracer's `leave`: the frame as it stopped, or NULL if no code ran. */
    const struct exec_frame *frame;
#endif
};

/* Called before each opcode, a program's host calls included, and at each frame's edges.  Exists
 * natively only: the guest is compiled without EXEC_TRACE and the untraced interpreter is a
 * separate instantiation.  A message that is refused for its depth, value or nonce is entered and
 * left too, so the depth of those two hooks reaches EXEC_CALL_DEPTH_MAX + 1. */
struct exec_trace_step {
    uint32_t pc, depth;
    uint8_t opcode;
    bool is_static;
    int64_t gas, native;
    const struct exec_u256 *stack_top; /* stack_top[-i] is the i-th from the top */
    uint32_t stack_count;
    struct td_bytes memory, return_data;
    uint32_t memory_base; /* the address of its first byte */
    struct td_addr to;
    int64_t refund;
};
struct exec_tracer {
    void *self;
    void (*step)(void *self, const struct exec_trace_step *step);
    void (*enter)(void *self, const struct exec_message *msg);
    void (*leave)(void *self, const struct exec_message *msg, const struct exec_outcome *out);
    /* SELFDESTRUCT in the frame of `msg` is paid for, and about to move `balance`. */
    void (*destroy)(void *self, const struct exec_message *msg, const struct td_addr *heir,
                    const struct exec_u256 *balance);
};

/* What Ethereum has and protocol version 1 lacks. */
enum exec_missing {
    EXEC_MISSING_NONE,
    EXEC_MISSING_PRECOMPILE, /* 0x0a to 0x11: the call fails */
    EXEC_MISSING_P256VERIFY, /* 0x100: an ordinary address */
    EXEC_MISSING_CLZ,        /* an invalid opcode */
};

/* One transaction's run-time surroundings. */
struct exec_vm {
    struct exec_state *state;
    const struct exec_block_env *block;
    struct td_arena *arena;
    struct td_addr origin;
    struct exec_u256 gas_price; /* effective */
    const struct td_hash *blob_hashes;
    uint32_t blob_hash_count;
    int64_t native_left; /* INT64_MAX: unmetered, though counted */
    int32_t
        instructions_left;    /* for native programs; a run sets it, and ends when it is negative */
    int32_t evaluations_left; /* likewise, for the KZG precompile */
    uint64_t time_units;      /* runs add to it (executor/limits.h) */
    /* Runs add what they paid for the words of EVM code that an earlier run of `codes` loaded. */
    uint64_t reloaded_units;
    /* Of the block (executor/evm/code.h), or NULL: then code is prepared, and its native cost
     * charged, at each call instead of once a run.  A chain always sets it. */
    struct exec_code_cache *codes;
    const struct exec_tracer *tracer; /* or NULL */
    enum td_error err;
#if __STDC_HOSTED__
    /* Or NULL.  Asked before each message; true ends the run with TD_E_CANCELLED. */
    bool (*cancelled)(void *self);
    void *cancelled_self;
    enum exec_missing missing; /* the last that a run asked for */
    bool met_closed;           /* a frame ended with EXEC_STORAGE_CLOSED */
#endif
};

/* Peak arena bytes of one run under `gas_limit`: frames, stacks, and memory, which gas bounds
 * (quadratic cost). */
size_t exec_evm_arena_bytes(uint64_t gas_limit);

/* Run msg as the top frame (depth 0).  The sender's nonce was raised by the caller for calls; for
 * creations the runner computes the address from the sender's nonce - 1 (EXEC_CREATE at depth 0)
 * and does everything else itself.  The arena must not be the state's: it is rewound.  Never
 * recurses; cost is bounded by gas. */
void exec_evm_run(struct exec_vm *vm, const struct exec_message *msg, struct exec_outcome *out);

/* 0x01-0x11, which every protocol version reserves (executor/precompiles.h). */
bool exec_is_precompile(const struct td_addr *a);

/* System contracts at fixed addresses (executor/system.h). */
