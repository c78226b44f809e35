/* executor/evm/fused: superblocks give what their opcodes give.
 * Method: random programs, each run with and without a tracer, which never fuses, on changing
 * calldata.  Status, gas, native units, memory and stack must agree with ample limits and with
 * limits that cut a program off somewhere, stacks near both ends included. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/core/rng.h"
#include "executor/evm/fused_internal.h"
#include "tests/executor/evm/world.h"

#define PROGRAM 0x1000u
#define CODE_MAX 4096u
#define GAS 20000

struct program {
    uint8_t code[CODE_MAX];
    size_t len;
    size_t wants[512]; /* where two bytes of a jump's target go */
    size_t want_count;
};

Test(fused, jump_destinations_are_those_of_a_plain_scan)
{
    struct world *w = world_new();
    struct td_rng r;
    td_rng_init(&r, 1);
    for (size_t round = 0; round < 2000; round++) {
        uint8_t bytes[200];
        struct exec_code code;
        size_t len = round % sizeof bytes, wrong = 0;
        for (size_t i = 0; i < len; i++)
            bytes[i] = td_rng_below(&r, 2) ? EXEC_OP_JUMPDEST : (uint8_t)td_rng_below(&r, 0xef);
        cr_assert(exec_code_prepare(&code, &w->vm_arena, td_bytes_of(bytes, len)));
        for (size_t i = 0, opcode = 0; i < len; i++) {
            wrong += (code.jumpdests->bits[i / 8] >> i % 8 & 1) !=
                     (i == opcode && bytes[i] == EXEC_OP_JUMPDEST);
            if (i == opcode)
                opcode += bytes[i] >> 5 == 3 ? bytes[i] % 32u + 2u : 1u;
        }
        cr_assert_eq(wrong, 0u, "round %zu", round);
    }
    world_free(w);
}

/* ---- random programs */

static void emit(struct program *p, const void *bytes, size_t len)
{
    cr_assert_leq(p->len + len, (size_t)CODE_MAX);
    memcpy(p->code + p->len, bytes, len);
    p->len += len;
}

#define EMIT(p, ...) emit(p, (const uint8_t[]){__VA_ARGS__}, sizeof((const uint8_t[]){__VA_ARGS__}))
#define FROM(first, count) (uint8_t)((first) + td_rng_below(r, count))
#define ONE_OF(text) (uint8_t)(text)[td_rng_below(r, sizeof(text) - 1u)]

static void operand(struct program *p, struct td_rng *r)
{
    const uint64_t kind = td_rng_below(r, 10);
    if (kind < 3) {
        EMIT(p, FROM(EXEC_OP_DUP1, 16));
    } else if (kind < 5) {
        EMIT(p, EXEC_OP_PUSH1, ONE_OF("\x00\x20\x3e"), EXEC_OP_CALLDATALOAD);
    } else if (kind < 8) {
        EMIT(p, EXEC_OP_PUSH1, FROM(0, kind == 5 ? 256 : 5));
    } else if (kind < 9) { /* of the frame, and two that are not fused */
        EMIT(p, ONE_OF("\x30\x33\x34\x36\x3d\x58\x59\x5a"));
    } else { /* often a power of two */
        const uint8_t count = FROM(1, 32), fill = ONE_OF("\x00\xff");
        EMIT(p, (uint8_t)(EXEC_OP_PUSH0 + count), FROM(0, 5));
        for (uint8_t i = 1; i < count; i++)
            EMIT(p, fill);
    }
}

static void jump(struct program *p, struct td_rng *r, uint8_t opcode)
{
    p->wants[p->want_count++] = p->len + 1;
    EMIT(p, EXEC_OP_PUSH2, 0, 0);
    if (td_rng_below(r, 4) == 0) /* no longer a constant */
        EMIT(p, EXEC_OP_CALLVALUE, EXEC_OP_ADD);
    EMIT(p, opcode);
}

static void piece(struct program *p, struct td_rng *r)
{
    const uint64_t kind = td_rng_below(r, 200);
    if (kind < 100)
        operand(p, r);
    if (kind < 75)
        operand(p, r);
    if (kind < 50) {
        EMIT(p, kind < 25 ? FROM(EXEC_OP_ADD, 11) : FROM(EXEC_OP_LT, 15), EXEC_OP_ADD);
    } else if (kind < 75) {
        EMIT(p, FROM(EXEC_OP_LT, 8));
        emit(p, "\x15\x15", td_rng_below(r, 3)); /* ISZERO */
        jump(p, r, EXEC_OP_JUMPI);
    } else if (kind < 100) {
        if (kind < 82)
            EMIT(p, EXEC_OP_PUSH1, ONE_OF("\x20\x40\x40"));
        if (td_rng_below(r, 50) != 0)
            EMIT(p, EXEC_OP_PUSH2, kind % 8 == 0 ? FROM(0, 9) : 0, FROM(0, 160));
        EMIT(p, kind < 82 ? EXEC_OP_KECCAK256 : FROM(EXEC_OP_MLOAD, 3));
    } else if (kind < 108) {
        jump(p, r, EXEC_OP_JUMP);
    } else if (kind < 145) {
        EMIT(p, kind < 130 ? FROM(EXEC_OP_SWAP1, 16) : EXEC_OP_POP);
    } else {
        EMIT(p, kind == 199 ? FROM(0, 0xe0) : EXEC_OP_JUMPDEST);
    }
}

static void make(struct program *p, struct td_rng *r)
{
    p->len = 0;
    p->want_count = 0;
    /* An empty stack, a usual one, or one that is about to be full. */
    uint64_t depth = td_rng_below(r, 8);
    depth = td_rng_below(r, 16) + (depth == 0 ? 2 : depth == 1 ? 1009 : 22);
    for (uint64_t i = 0; i < depth; i++)
        emit(p, td_rng_chance_ppm(r, 300000) ? "\x5f" : "\x58", 1); /* PUSH0, PC */
    for (unsigned i = 0; i < 60; i++)
        piece(p, r);
    const size_t end = p->len;
    EMIT(p, EXEC_OP_JUMPDEST);
    for (unsigned i = 0; i < 18; i++)
        EMIT(p, EXEC_OP_MSIZE, EXEC_OP_MSTORE);
    EMIT(p, EXEC_OP_MSIZE, EXEC_OP_PUSH0, EXEC_OP_RETURN);
    for (size_t i = 0; i < p->want_count; i++) { /* mostly a little ahead */
        size_t to = td_rng_below(r, 16) == 0 ? td_rng_below(r, end) : p->wants[i] + 2;
        while (p->code[to] != EXEC_OP_JUMPDEST && !td_rng_chance_ppm(r, 1000))
            to++;
        p->code[p->wants[i]] = (uint8_t)(to >> 8);
        p->code[p->wants[i] + 1] = (uint8_t)to;
    }
}

struct result {
    struct exec_outcome out;
    int64_t native_left;
    struct td_hash output;
};

static uint8_t calldata[64];

static void run(struct world *w, int64_t gas, int64_t native, const struct exec_tracer *tracer,
                struct result *r)
{
    struct td_arena_mark mark = td_arena_mark(&w->vm_arena);
    w->vm.tracer = tracer;
    w->vm.native_left = native;
    world_begin(w);
    const struct exec_mark state = exec_state_mark(w->state);
    r->out = world_call(w, PROGRAM, gas, 0, td_bytes_of(calldata, sizeof calldata));
    r->native_left = w->vm.native_left;
    td_keccak256(&r->output, r->out.output.ptr, r->out.output.len);
    exec_state_revert(w->state, state);
    td_arena_rewind(&w->vm_arena, mark);
}

/* Returns what the traced run left. */
static struct result both(struct world *w, int64_t gas, int64_t native, uint64_t seed)
{
    static const struct exec_tracer TRACER;
    struct result one, fused;
    run(w, gas, native, &TRACER, &one);
    run(w, gas, native, NULL, &fused);
    cr_assert_eq(fused.out.status, one.out.status, "program %llu: %s, one by one %s",
                 (unsigned long long)seed, exec_status_text(fused.out.status),
                 exec_status_text(one.out.status));
    cr_assert_eq(fused.out.gas_left, one.out.gas_left, "program %llu", (unsigned long long)seed);
    cr_assert_eq(fused.native_left, one.native_left, "program %llu", (unsigned long long)seed);
    cr_assert(td_hash_eq(&fused.output, &one.output), "program %llu", (unsigned long long)seed);
    return one;
}

Test(fused, random_programs_agree_with_their_opcodes)
{
    unsigned statuses[32] = {0};
    for (uint64_t seed = 0; seed < 1500; seed++) {
        static struct program p;
        struct td_rng r;
        const int64_t native = 10000000;
        td_rng_init(&r, seed);
        make(&p, &r);
        struct world *w = world_new();
        w->block.upgrades = 1;
        world_put(w, PROGRAM, 1, 0, td_bytes_of(p.code, p.len));
        struct result full = both(w, GAS, native, seed);
        statuses[full.out.status]++;
        int64_t gas_used = GAS - full.out.gas_left, native_used = native - full.native_left;
        uint16_t *heat = w->codes.codes[0].jumpdests->heat;
        for (size_t i = 0; i < p.len; i++) /* as after many such runs */
            heat[i] = heat[i] > 0 && heat[i] < EXEC_FUSED_HOT ? EXEC_FUSED_HOT - 1u : heat[i];
        for (unsigned i = 0; i < 8; i++) {
            calldata[31u + i % 2u * 32u] = (uint8_t)td_rng_below(&r, 4);
            statuses[both(w, GAS, native, seed).out.status]++;
            struct result cut =
                both(w, (int64_t)td_rng_below(&r, (uint64_t)gas_used + 1), native, seed);
            statuses[cut.out.status]++;
            cut = both(w, GAS, (int64_t)td_rng_below(&r, (uint64_t)native_used + 1), seed);
            statuses[cut.out.status]++;
        }
        cr_assert_not_null(w->codes.fused);
        world_free(w);
    }
    /* The programs are worth running: all of these happen. */
    static const enum exec_status SEEN[] = {
        EXEC_SUCCESS,        EXEC_OUT_OF_GAS,      EXEC_OUT_OF_NATIVE, EXEC_BAD_OPCODE,
        EXEC_STACK_OVERFLOW, EXEC_STACK_UNDERFLOW, EXEC_BAD_JUMP};
    for (size_t i = 0; i < sizeof SEEN / sizeof SEEN[0]; i++)
        cr_expect_geq(statuses[SEEN[i]], 20u, "%s", exec_status_text(SEEN[i]));
}

/* It hashes more keys than are remembered, which differ in either half, and its memory grows. */
Test(fused, a_loop_agrees_at_every_limit)
{
    struct world *w = world_new();
    w->block.upgrades = 1;
    world_put_code(w, PROGRAM,
                   "0 0 l: DUP1 32 MSTORE SWAP1 64 0 KECCAK256 ADD 64 32 KECCAK256 ADD SWAP1 "
                   "1 ADD DUP1 DUP1 40 MUL MSTORE8 DUP1 300 GT @l JUMPI POP ret");
    for (uint32_t i = 0; i < EXEC_FUSED_HOT; i++)
        cr_assert_eq(both(w, 100000, INT32_MAX, 0).out.status, EXEC_SUCCESS);
    for (int64_t limit = 0; limit < 1000; limit++) {
        cr_assert_eq(both(w, limit, INT32_MAX, 0).out.status, EXEC_OUT_OF_GAS);
        cr_assert_eq(both(w, limit, 7000, 0).out.gas_left, 0);
        cr_assert_eq(both(w, GAS, 7 * limit, 0).out.status, EXEC_OUT_OF_NATIVE);
    }
    world_free(w);
}

/* INVALID looks at no meter, so a debt would show as another status. */
Test(fused, growing_memory_leaves_units_for_the_rest)
{
    struct world *w = world_new();
    w->block.upgrades = 1;
    world_put_code(w, PROGRAM, "0 MLOAD 32 MLOAD ADD INVALID");
    const int64_t enough = 2000 - both(w, GAS, 2000, 0).native_left;
    for (int64_t units = 2000; units > 1000; units--)
        cr_assert_eq(both(w, GAS, units, 0).out.status == EXEC_BAD_OPCODE, units >= enough);
    world_free(w);
}

/* Each round enters a long repetition at another place, and each repetition fills another store. */
Test(fused, code_runs_on_when_no_more_can_be_fused)
{
    static const char *const PIECES[] = {"JUMPDEST", "JUMPDEST NOT NOT NOT",
                                         "JUMPDEST PC DUP1 MUL NOT ADD",
                                         "JUMPDEST SWAP1 SWAP2 SWAP3 SWAP4 0 MLOAD ADD"};
    static uint8_t code[EXEC_CODE_BYTES_MAX];
    for (uint64_t k = 0; k < 4; k++) {
        struct world *w = world_new();
        const struct td_bytes head = world_code(w, "1 2 3 4 5 0 CALLDATALOAD 240 SHR JUMP");
        const struct td_bytes one = world_code(w, PIECES[k]), tail = world_code(w, "ret");
        size_t len = head.len;
        memcpy(code, head.ptr, len);
        for (; len + one.len + tail.len <= sizeof code; len += one.len)
            memcpy(code + len, one.ptr, one.len);
        memcpy(code + len, tail.ptr, tail.len);
        w->block.upgrades = 1;
        world_put(w, PROGRAM, 1, 0, td_bytes_of(code, len + tail.len));
        uint16_t *heat = NULL;
        for (size_t round = 0; round < 16; round++) {
            calldata[1] = (uint8_t)(head.len + round * one.len);
            if (round > 0) {
                heat = &w->codes.codes[0].jumpdests->heat[calldata[1]];
                *heat = EXEC_FUSED_HOT - 1u;
            }
            cr_assert_eq(both(w, 1000000, INT32_MAX, k).out.status, EXEC_SUCCESS);
        }
        const struct exec_fused *all = w->codes.fused;
        cr_expect_eq(*heat, EXEC_FUSED_HOT, "%s", PIECES[k]);
        cr_expect(all->word_count <= FUSED_WORDS && all->step_count <= FUSED_STEPS &&
                  all->exit_bytes <= FUSED_EXIT_BYTES);
        world_free(w);
    }
}
