/* The interpreter's source, included by interpreter*.c, which define INTERPRET (the function's
 * name), UPGRADED (are the prices version 2's?), and EXEC_TRACE, FUSE or NARROW_METERS if they want
 * them.
 *
 * Program counter, stack pointer and both meters are locals, so that they stay in registers; SAVE
 * puts them into the frame before a call of frame.h and LOAD takes back what such a call charges.
 * Dispatch is by computed goto: one indirect jump per opcode, each with its own prediction. */

#if !__STDC_HOSTED__
#include "base/core/assert.h"
#include "executor/evm/stack32.h"
#endif

#if defined(NARROW_METERS) && defined(TD_CHIPS)
#define TABLES 1
#include "executor/evm/tables.h"
#else
#define MEMORY_WORD(name) MEMORY(&sp[0], 32u)
#endif

/* Labels as values are not ISO C; both compilers have them, the guest's too. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpedantic"

#define UNLIKELY(x) __builtin_expect(!!(x), 0)

#ifdef EXEC_TRACE
#define TRACE() (traced ? (void)(traced = false) : trace(f, ip, sp, gas, native))
#else
#define TRACE() ((void)0)
#endif

/* CODE is what ip points into, DATA the data of the PUSH at ip. */
#if __STDC_HOSTED__
#define CODE (f->code)
#define DATA (ip + 1)
#else
#define CODE ops
#define DATA ((const uint8_t *)((uintptr_t)ip + to_bytes) + 1)
#endif

/* In a block of version 2 gas and units fit a register of the guest. */
#ifdef NARROW_METERS
#define METER int32_t
#else
#define METER int64_t
#endif

#define PRICE(name) (UPGRADED ? (int)EXEC_NATIVE_V2_##name : (int)EXEC_NATIVE_##name)

/* Check the stack and charge what every execution of the opcode costs. */
#define STEP(name)                                                                                 \
    do {                                                                                           \
        TRACE();                                                                                   \
        if (EXEC_IN_##name == 1 ? UNLIKELY(sp <= stack)                                            \
                                : EXEC_IN_##name > 0 && UNLIKELY(sp < stack + EXEC_IN_##name))     \
            goto underflow;                                                                        \
        if (EXEC_OUT_##name > EXEC_IN_##name && UNLIKELY(sp >= limit))                             \
            goto overflow;                                                                         \
        gas -= EXEC_GAS_##name;                                                                    \
        native -= PRICE(OF_##name);                                                                \
        if (UNLIKELY((gas | native) < 0))                                                          \
            goto exhausted;                                                                        \
    } while (0)

#define DISPATCH() goto *table[*ip]
#define NEXT(bytes)                                                                                \
    do {                                                                                           \
        ip += (bytes);                                                                             \
        DISPATCH();                                                                                \
    } while (0)

/* A superblock may begin `bytes` ahead: after a jump, or after an opcode that none contains. */
#ifdef FUSE
#define VISIT(bytes)                                                                               \
    do {                                                                                           \
        if (heat != NULL && exec_fused_visit(&heat[ip + (bytes)-CODE])) {                          \
            ip += (bytes);                                                                         \
            goto fused;                                                                            \
        }                                                                                          \
    } while (0)
#else
#define VISIT(bytes) ((void)0)
#endif

#define SAVE()                                                                                     \
    do {                                                                                           \
        f->gas = gas;                                                                              \
        f->vm->native_left = native;                                                               \
    } while (0)
#define LOAD()                                                                                     \
    do {                                                                                           \
        gas = (METER)f->gas;                                                                       \
        native = (METER)f->vm->native_left;                                                        \
    } while (0)

/* An opcode done by a function of frame.h. */
#define OUTSIDE(name, call)                                                                        \
    op_##name : do                                                                                 \
    {                                                                                              \
        STEP(name);                                                                                \
        SAVE();                                                                                    \
        enum exec_status status_ = (call);                                                         \
        if (UNLIKELY(status_ != EXEC_SUCCESS)) {                                                   \
            f->status = status_;                                                                   \
            goto saved;                                                                            \
        }                                                                                          \
        LOAD();                                                                                    \
        sp += EXEC_OUT_##name - EXEC_IN_##name;                                                    \
        VISIT(1);                                                                                  \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)

/* Two operands into one, by a call whose first argument is the result. */
#define BINARY(name, function)                                                                     \
    op_##name : do                                                                                 \
    {                                                                                              \
        STEP(name);                                                                                \
        function(&sp[-1], &sp[0], &sp[-1]);                                                        \
        sp--;                                                                                      \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)

#define COMPARE(name, condition)                                                                   \
    op_##name : do                                                                                 \
    {                                                                                              \
        STEP(name);                                                                                \
        bool truth_ = (condition);                                                                 \
        sp--;                                                                                      \
        sp[0] = exec_u256_of(truth_);                                                              \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)

#define BITWISE(name, operator)                                                                    \
    op_##name : do                                                                                 \
    {                                                                                              \
        STEP(name);                                                                                \
        for (int i_ = 0; i_ < 4; i_++)                                                             \
            sp[-1].w[i_] = sp[0].w[i_] operator sp[-1].w[i_];                                      \
        sp--;                                                                                      \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)

/* Two operands into one, by a function of stack32.h. */
#define IN_PLACE(name, call)                                                                       \
    op_##name : do                                                                                 \
    {                                                                                              \
        STEP(name);                                                                                \
        call;                                                                                      \
        sp--;                                                                                      \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)

/* Push a word, or a small number. */
#define CONTEXT(name, value)                                                                       \
    op_##name : do                                                                                 \
    {                                                                                              \
        STEP(name);                                                                                \
        *++sp = (value);                                                                           \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)
#define NUMBER(name, value) CONTEXT(name, exec_u256_of(value))
#define ADDRESS_OF(name, addr)                                                                     \
    op_##name : do                                                                                 \
    {                                                                                              \
        STEP(name);                                                                                \
        push_addr(++sp, (addr));                                                                   \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)

#define PUSH(n)                                                                                    \
    op_PUSH##n : do                                                                                \
    {                                                                                              \
        STEP(PUSH##n);                                                                             \
        push_bytes(++sp, DATA, (n));                                                               \
        NEXT(1 + (n));                                                                             \
    }                                                                                              \
    while (0)

#define DUP(n)                                                                                     \
    op_DUP##n : do                                                                                 \
    {                                                                                              \
        STEP(DUP##n);                                                                              \
        sp[1] = sp[1 - (n)];                                                                       \
        sp++;                                                                                      \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)

#define SWAP(n)                                                                                    \
    op_SWAP##n : do                                                                                \
    {                                                                                              \
        STEP(SWAP##n);                                                                             \
        for (int i_ = 0; i_ < 4; i_++) { /* word by word: no copy of the whole goes to memory */   \
            uint64_t kept_ = sp[0].w[i_];                                                          \
            sp[0].w[i_] = sp[-(n)].w[i_];                                                          \
            sp[-(n)].w[i_] = kept_;                                                                \
        }                                                                                          \
        NEXT(1);                                                                                   \
    }                                                                                              \
    while (0)

#define LOG(n) OUTSIDE(LOG##n, exec_op_log(f, sp, (n)))

/* Go on at `to`, which is a JUMPDEST: that one is done here, without another dispatch. */
#define JUMP_FOUND(to)                                                                             \
    do {                                                                                           \
        ip = CODE + (to);                                                                          \
        VISIT(0);                                                                                  \
        STEP(JUMPDEST);                                                                            \
        NEXT(1);                                                                                   \
    } while (0)

/* Memory for `bytes` at *offset; the common case is that it is there. */
#define MEMORY_ANY(offset, bytes)                                                                  \
    do {                                                                                           \
        if (UNLIKELY(!exec_u256_is_u64(offset) || (offset)->w[0] > UINT32_MAX)) {                  \
            gas = -1;                                                                              \
            goto exhausted;                                                                        \
        }                                                                                          \
        if (UNLIKELY((offset)->w[0] + (bytes) > f->memory_len)) {                                  \
            SAVE();                                                                                \
            enum exec_status status_ = exec_memory_grow(f, (offset)->w[0] + (bytes));              \
            if (UNLIKELY(status_ != EXEC_SUCCESS)) {                                               \
                f->status = status_;                                                               \
                goto saved;                                                                        \
            }                                                                                      \
            LOAD();                                                                                \
        }                                                                                          \
    } while (0)

#if __STDC_HOSTED__

#define MEMORY MEMORY_ANY

/* Go to *dest, which must be a JUMPDEST. */
#define JUMP_TO(dest)                                                                              \
    do {                                                                                           \
        if (UNLIKELY(!exec_may_jump(f, dest)))                                                     \
            goto bad_jump;                                                                         \
        JUMP_FOUND((dest)->w[0]);                                                                  \
    } while (0)

/* `n` big-endian bytes as a word.  Code is padded, so eight can be read where fewer count. */
static inline __attribute__((always_inline)) void push_bytes(struct exec_u256 *out,
                                                             const uint8_t *p, unsigned n)
{
    for (unsigned i = 0; i < 4; i++) {
        unsigned left = n > 8u * i ? n - 8u * i : 0; /* bytes of this word and above it */
        if (left >= 8u) {
            out->w[i] = exec_load_be64(p + left - 8u);
        } else if (left > 0) {
#if EXEC_U256_FAST
            out->w[i] = exec_load_be64(p) >> (64u - 8u * left);
#else
            uint64_t v = 0;
            for (unsigned j = 0; j < left; j++)
                v = v << 8 | p[j];
            out->w[i] = v;
#endif
        } else {
            out->w[i] = 0;
        }
    }
}

static inline void push_addr(struct exec_u256 *out, const struct td_addr *a)
{
    out->w[0] = exec_load_be64(a->b + 12);
    out->w[1] = exec_load_be64(a->b + 4);
    out->w[2] =
        (uint64_t)a->b[0] << 24 | (uint64_t)a->b[1] << 16 | (uint64_t)a->b[2] << 8 | a->b[3];
    out->w[3] = 0;
}

#else

#define MEMORY(offset, bytes)                                                                      \
    do {                                                                                           \
        const uint32_t at_ = exec_stack32_u32_or_max(offset);                                      \
        if (UNLIKELY(at_ >= f->memory_len || f->memory_len - at_ < (bytes)))                       \
            MEMORY_ANY(offset, bytes);                                                             \
    } while (0)

#define JUMP_AT(number)                                                                            \
    do {                                                                                           \
        const uint32_t to_ = (number);                                                             \
        if (UNLIKELY(to_ >= code_len) || UNLIKELY(ops[to_] != EXEC_OP_JUMPDEST))                   \
            goto bad_jump;                                                                         \
        JUMP_FOUND(to_);                                                                           \
    } while (0)
#define JUMP_TO(dest) JUMP_AT(exec_stack32_u32_or_max(dest))

static inline __attribute__((always_inline)) void push_bytes(struct exec_u256 *out,
                                                             const uint8_t *p, unsigned n)
{
    exec_limb32 *limbs = exec_limbs32(out);
#pragma GCC unroll 8
    for (unsigned i = n / 4u; i < 8u; i++)
        limbs[i] = i == n / 4u && n % 4u == 1u ? p[0] : 0;
    exec_reverse_bytes(out, p + (n % 4u == 1u), n - (n % 4u == 1u));
}

static inline __attribute__((always_inline)) void push_addr(struct exec_u256 *out,
                                                            const struct td_addr *a)
{
    push_bytes(out, a->b, TD_ADDR_BYTES);
}

#endif

#ifdef EXEC_TRACE
static void trace(const struct exec_frame *f, const uint8_t *ip, const struct exec_u256 *sp,
                  int64_t gas, int64_t native)
{
    const struct exec_tracer *t = f->vm->tracer;
    struct exec_trace_step step = {
        .pc = (uint32_t)(ip - f->code),
        .depth = f->msg.depth,
        .opcode = *ip,
        .is_static = f->msg.is_static,
        .gas = gas,
        /* A call that ran out of gas and native units at once left less than none. */
        .native = native < 0 ? 0 : native,
        .stack_top = sp,
        .stack_count = (uint32_t)(sp - f->stack),
        .memory = td_bytes_of(f->memory, f->memory_len),
        .return_data = f->return_data,
        .to = f->msg.to,
        .refund = exec_state_refund(f->vm->state),
    };
    if (f->program != NULL) {
        step.pc = f->program->machine.pc;
        step.memory.len = f->memory_cap;
        step.memory_base = EXEC_PROGRAM_MEMORY;
    }
    if (f->program == NULL ? f->code_len > 0 : ip == f->code) /* not empty code, or a stub's end */
        t->step(t->self, &step);
}
#endif

void INTERPRET(struct exec_frame *f)
{
#define TARGET(code, name, in, out, gas, native) &&op_##name,
#define TARGET_UNDEFINED(code) &&op_undefined,
    static const void *const targets[256] = {EXEC_OPCODES(TARGET, TARGET_UNDEFINED)};
#undef TARGET
#undef TARGET_UNDEFINED
#if !__STDC_HOSTED__
    const uint8_t *const ops = f->ops;
#endif
    const void *const *table = targets;
#ifdef TABLES
    static const void *const both[512] = {EXEC_TABLES_TARGETS};
    if (f->program == NULL)
        table = both + 256;
#endif
    __asm__("" : "+r"(table)); /* in a register */
    const uint8_t *ip = CODE + f->pc;
    struct exec_u256 *sp = f->sp;
    struct exec_u256 *const stack = f->stack;
    const struct exec_u256 *limit = stack + f->stack_items;
    __asm__("" : "+r"(limit)); /* a variable: not computed again at every push */
#if !__STDC_HOSTED__
    const uint32_t code_len = f->code_len;
    uintptr_t to_bytes = (uintptr_t)f->code - (uintptr_t)ops;
#endif
#ifdef NARROW_METERS
    TD_ASSERT(f->gas <= INT32_MAX && f->vm->native_left <= INT32_MAX); /* the caps of an entry */
    if (f->vm->native_left < 0)
        f->vm->native_left = -1;
#endif
    METER gas = (METER)f->gas;
    METER native = (METER)f->vm->native_left;
#ifdef EXEC_TRACE
    bool traced = false; /* the opcode at ip was reported already */
#endif
#ifdef FUSE
    uint16_t *const heat = f->jumpdests != NULL ? f->jumpdests->heat : NULL;
#endif
    f->yielded = false;
    VISIT(0);
    DISPATCH();

#ifdef TABLES
tables:
    EXEC_TABLES_RUN(f, ip, sp, gas, native);
    goto *(table - 256)[*ip];
#endif

op_STOP:
    STEP(STOP);
    f->status = EXEC_SUCCESS;
    goto stopped;

#if __STDC_HOSTED__
    BINARY(ADD, exec_u256_inline_add);
    BINARY(MUL, exec_u256_inline_mul);
    BINARY(SUB, exec_u256_inline_sub);
    BINARY(SIGNEXTEND, exec_u256_inline_sign_extend);
    COMPARE(LT, exec_u256_inline_lt(&sp[0], &sp[-1]));
    COMPARE(GT, exec_u256_inline_lt(&sp[-1], &sp[0]));
    COMPARE(SLT, exec_u256_inline_slt(&sp[0], &sp[-1]));
    COMPARE(SGT, exec_u256_inline_slt(&sp[-1], &sp[0]));
    BINARY(SHL, exec_u256_inline_shl);
    BINARY(SHR, exec_u256_inline_shr);
    BINARY(SAR, exec_u256_inline_sar);
#else
    IN_PLACE(ADD, exec_stack32_add(sp));
    BINARY(MUL, exec_u256_mul);
    IN_PLACE(SUB, exec_stack32_sub(sp));
    IN_PLACE(SIGNEXTEND, exec_stack32_sign_extend(sp));
    COMPARE(LT, exec_stack32_less(&sp[0], &sp[-1], false));
    COMPARE(GT, exec_stack32_less(&sp[-1], &sp[0], false));
    COMPARE(SLT, exec_stack32_less(&sp[0], &sp[-1], true));
    COMPARE(SGT, exec_stack32_less(&sp[-1], &sp[0], true));
    IN_PLACE(SHL, exec_stack32_shl(sp));
    IN_PLACE(SHR, exec_stack32_shr(sp, false));
    IN_PLACE(SAR, exec_stack32_shr(sp, true));
#endif
    BINARY(DIV, exec_u256_div);
    BINARY(SDIV, exec_u256_sdiv);
    BINARY(MOD, exec_u256_mod);
    BINARY(SMOD, exec_u256_smod);
    OUTSIDE(EXP, exec_op_exp(f, sp));

op_ADDMOD:
    STEP(ADDMOD);
    exec_u256_addmod(&sp[-2], &sp[0], &sp[-1], &sp[-2]);
    sp -= 2;
    NEXT(1);
op_MULMOD:
    STEP(MULMOD);
    exec_u256_mulmod(&sp[-2], &sp[0], &sp[-1], &sp[-2]);
    sp -= 2;
    NEXT(1);

    COMPARE(EQ, exec_u256_eq(&sp[0], &sp[-1]));
    BITWISE(AND, &);
    BITWISE(OR, |);
    BITWISE(XOR, ^);

op_ISZERO:
    STEP(ISZERO);
    sp[0] = exec_u256_of(exec_u256_is_zero(&sp[0]));
    NEXT(1);
op_NOT:
    STEP(NOT);
    for (int i = 0; i < 4; i++)
        sp[0].w[i] = ~sp[0].w[i];
    NEXT(1);
op_BYTE:
    STEP(BYTE);
    {
        uint64_t byte = exec_u256_inline_byte(&sp[0], &sp[-1]);
        sp--;
        sp[0] = exec_u256_of(byte);
    }
    NEXT(1);

op_CLZ: /* EIP-7939 */
    if (!UPGRADED)
        goto op_undefined;
    STEP(CLZ);
    sp[0] = exec_u256_of(exec_u256_leading_zeros(&sp[0]));
    NEXT(1);

    OUTSIDE(KECCAK256, exec_op_keccak256(f, sp));

    ADDRESS_OF(ADDRESS, &f->msg.to);
    ADDRESS_OF(ORIGIN, &f->vm->origin);
    ADDRESS_OF(CALLER, &f->msg.sender);
    ADDRESS_OF(COINBASE, &f->vm->block->coinbase);
    CONTEXT(CALLVALUE, f->msg.value);
    CONTEXT(GASPRICE, f->vm->gas_price);
    CONTEXT(PREVRANDAO, f->vm->block->prev_randao);
    CONTEXT(BASEFEE, f->vm->block->base_fee);
    CONTEXT(BLOBBASEFEE, f->vm->block->blob_base_fee);
    NUMBER(CALLDATASIZE, f->msg.input.len);
    NUMBER(CODESIZE, f->code_len);
    NUMBER(RETURNDATASIZE, f->return_data.len);
    NUMBER(TIMESTAMP, f->vm->block->timestamp);
    NUMBER(NUMBER, f->vm->block->number);
    NUMBER(GASLIMIT, f->vm->block->gas_limit);
    NUMBER(CHAINID, f->vm->block->chain_id);
    NUMBER(PC, (uint64_t)(ip - CODE));
    NUMBER(MSIZE, f->memory_len);
    NUMBER(GAS, (uint64_t)gas);
    NUMBER(PUSH0, 0);

op_CALLDATALOAD:
    STEP(CALLDATALOAD);
    if (exec_u256_is_u64(&sp[0]) && f->msg.input.len >= 32u && sp[0].w[0] <= f->msg.input.len - 32u)
        exec_u256_inline_from_be32(&sp[0], f->msg.input.ptr + sp[0].w[0]);
    else
        exec_op_calldataload(f, sp);
    NEXT(1);

    OUTSIDE(CALLDATACOPY, exec_op_copy(f, sp, f->msg.input));
    OUTSIDE(CODECOPY, exec_op_copy(f, sp, td_bytes_of(f->code, f->code_len)));
    OUTSIDE(RETURNDATACOPY, exec_op_returndatacopy(f, sp));
    OUTSIDE(MCOPY, exec_op_mcopy(f, sp));
    OUTSIDE(BALANCE, exec_op_balance(f, sp));
    OUTSIDE(SELFBALANCE, exec_op_selfbalance(f, sp));
    OUTSIDE(EXTCODESIZE, exec_op_extcodesize(f, sp));
    OUTSIDE(EXTCODEHASH, exec_op_extcodehash(f, sp));
    OUTSIDE(EXTCODECOPY, exec_op_extcodecopy(f, sp));
    OUTSIDE(BLOCKHASH, exec_op_blockhash(f, sp));
    OUTSIDE(BLOBHASH, exec_op_blobhash(f, sp));

op_POP:
    STEP(POP);
    sp--;
    NEXT(1);
op_MLOAD:
    STEP(MLOAD);
    MEMORY_WORD(MLOAD);
    exec_u256_inline_from_be32(&sp[0], f->memory + sp[0].w[0]);
    NEXT(1);
op_MSTORE:
    STEP(MSTORE);
    MEMORY_WORD(MSTORE);
    {
        uint8_t *to = f->memory + sp[0].w[0];
        __asm__("" : "+r"(to)); /* one address with offsets, not a sum for each byte */
        exec_u256_inline_to_be32(to, &sp[-1]);
    }
    sp -= 2;
    NEXT(1);
op_MSTORE8:
    STEP(MSTORE8);
    MEMORY(&sp[0], 1u);
    f->memory[sp[0].w[0]] = (uint8_t)sp[-1].w[0];
    sp -= 2;
    NEXT(1);

op_SLOAD:
    STEP(SLOAD);
    if (UNLIKELY(gas < EXEC_COLD_SLOT_EXTRA || native < PRICE(COLD_SLOT))) {
        SAVE();
        enum exec_status status = exec_op_sload_short(f, sp);
        if (status != EXEC_SUCCESS) {
            f->status = status;
            goto saved;
        }
        LOAD();
    } else if (exec_state_sload_now(f->vm->state, &f->msg.to, &sp[0], &sp[0])) {
        /* Enough for a cold slot: one probe reads and says whether it was. */
        gas -= EXEC_COLD_SLOT_EXTRA;
        native -= PRICE(COLD_SLOT);
        if (UNLIKELY(exec_state_memory_exceeded(f->vm->state)))
            goto exhausted;
    }
    VISIT(1);
    NEXT(1);
    OUTSIDE(SSTORE, exec_op_sstore(f, sp));
op_TLOAD:
    STEP(TLOAD);
    exec_state_tload(f->vm->state, &f->msg.to, &sp[0], &sp[0]);
    NEXT(1);
    OUTSIDE(TSTORE, exec_op_tstore(f, sp));

op_JUMP:
    STEP(JUMP);
    sp--;
    JUMP_TO(&sp[1]);
op_JUMPI:
    STEP(JUMPI);
    sp -= 2;
    if (!exec_u256_is_zero(&sp[1]))
        JUMP_TO(&sp[2]);
    VISIT(1);
    NEXT(1);
op_JUMPDEST:
    STEP(JUMPDEST);
    NEXT(1);

#if __STDC_HOSTED__
    PUSH(2);
#else
op_PUSH2: /* mostly a jump's target, which then need not go through the stack */
    STEP(PUSH2);
    {
        const uint32_t number = (uint32_t)DATA[0] << 8 | DATA[1];
        ip += 3;
        sp++;
        if (*ip == EXEC_OP_JUMPI) {
            STEP(JUMPI);
            sp -= 2;
            if (!exec_u256_is_zero(&sp[1]))
                JUMP_AT(number);
            NEXT(1);
        }
        if (*ip == EXEC_OP_JUMP) {
            STEP(JUMP);
            sp--;
            JUMP_AT(number);
        }
        const void *const next = table[*ip];
        *sp = exec_u256_of(number);
        goto *next;
    }
#endif

    /* clang-format off */
    PUSH(1); PUSH(3); PUSH(4); PUSH(5); PUSH(6); PUSH(7); PUSH(8);
    PUSH(9); PUSH(10); PUSH(11); PUSH(12); PUSH(13); PUSH(14); PUSH(15); PUSH(16);
    PUSH(17); PUSH(18); PUSH(19); PUSH(20); PUSH(21); PUSH(22); PUSH(23); PUSH(24);
    PUSH(25); PUSH(26); PUSH(27); PUSH(28); PUSH(29); PUSH(30); PUSH(31); PUSH(32);
    DUP(1); DUP(2); DUP(3); DUP(4); DUP(5); DUP(6); DUP(7); DUP(8);
    DUP(9); DUP(10); DUP(11); DUP(12); DUP(13); DUP(14); DUP(15); DUP(16);
    SWAP(1); SWAP(2); SWAP(3); SWAP(4); SWAP(5); SWAP(6); SWAP(7); SWAP(8);
    SWAP(9); SWAP(10); SWAP(11); SWAP(12); SWAP(13); SWAP(14); SWAP(15); SWAP(16);
    LOG(0); LOG(1); LOG(2); LOG(3); LOG(4);
    /* clang-format on */

/* Calls and creations stop here, result pending, or have put 0 on the stack. */
#define YIELDING(name, call)                                                                       \
    op_##name : do                                                                                 \
    {                                                                                              \
        STEP(name);                                                                                \
        SAVE();                                                                                    \
        enum exec_status status_ = (call);                                                         \
        if (UNLIKELY(status_ != EXEC_SUCCESS)) {                                                   \
            f->status = status_;                                                                   \
            goto saved;                                                                            \
        }                                                                                          \
        LOAD();                                                                                    \
        sp += EXEC_OUT_##name - EXEC_IN_##name;                                                    \
        ip++;                                                                                      \
        if (f->yielded)                                                                            \
            goto stopped;                                                                          \
        DISPATCH();                                                                                \
    }                                                                                              \
    while (0)

    YIELDING(CALL, exec_op_call(f, sp, EXEC_CALL));
    YIELDING(CALLCODE, exec_op_call(f, sp, EXEC_CALLCODE));
    YIELDING(DELEGATECALL, exec_op_call(f, sp, EXEC_DELEGATECALL));
    YIELDING(STATICCALL, exec_op_call(f, sp, EXEC_STATICCALL));
    YIELDING(CREATE, exec_op_create(f, sp, EXEC_CREATE));
    YIELDING(CREATE2, exec_op_create(f, sp, EXEC_CREATE2));

op_RETURN:
    STEP(RETURN);
    SAVE();
    f->status = exec_op_output(f, sp);
    goto saved;
op_REVERT:
    STEP(REVERT);
    SAVE();
    f->status = exec_op_output(f, sp);
    if (f->status == EXEC_SUCCESS)
        f->status = EXEC_REVERT;
    goto saved;
op_SELFDESTRUCT:
    STEP(SELFDESTRUCT);
    SAVE();
    f->status = exec_op_selfdestruct(f, sp);
    goto saved;

#ifdef FUSE
fused:
    SAVE();
    f->sp = sp;
    f->pc = (uint32_t)(ip - CODE);
    exec_fused_run(f);
    LOAD();
    sp = f->sp;
    ip = CODE + f->pc;
    DISPATCH();
#endif

op_undefined:
#if !__STDC_HOSTED__
    /* A PUSH that is cut off (code.h).  STOP follows, so any data will do: that of ops. */
    if ((int8_t)f->code[ip - ops] >= EXEC_OP_PUSH1) {
        to_bytes = 0;
        goto *targets[f->code[ip - ops]];
    }
#endif
    TRACE();
    f->status = EXEC_BAD_OPCODE;
    goto stopped;
underflow:
    f->status = EXEC_STACK_UNDERFLOW;
    goto stopped;
overflow:
    if (UPGRADED &&
        f->stack_items < EXEC_STACK_ITEMS) { /* pay for more, and begin the opcode anew */
        f->stack_items += EXEC_STACK_STEP;
        limit += EXEC_STACK_STEP;
        native -= EXEC_NATIVE_V2_STACK_STEP;
#ifdef EXEC_TRACE
        traced = true;
#endif
        DISPATCH();
    }
    f->status = EXEC_STACK_OVERFLOW;
    goto stopped;
bad_jump:
    f->status = EXEC_BAD_JUMP;
    goto stopped;
exhausted:
    f->status = gas < 0 ? EXEC_OUT_OF_GAS : EXEC_OUT_OF_NATIVE;
stopped:
    SAVE();
saved: /* the frame has the meters */
    f->sp = sp;
    f->pc = (uint32_t)(ip - CODE);
}

#pragma GCC diagnostic pop
