/* Native programs in frames: faults, prices, host calls and creation. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "executor/program/costs.h"
#include "tests/executor/evm/world.h"
#include "tests/executor/program/assemble.h"

#define AT 0x1000u
#define OTHER 0x2000u
#define MUCH 16000000
/* Of one page and one word of data. */
#define OPENING (EXEC_GAS_PAGE + 3)
#define ENDLESS 0x6fu

static struct world *w;

static void close_world(void)
{
    if (w != NULL)
        world_free(w);
}

TestSuite(program, .fini = close_world);

static void open_world(struct td_bytes code)
{
    close_world();
    w = world_new();
    w->block.upgrades = 2;
    world_put(w, AT, 1, 0, code);
    world_begin(w);
}

static struct exec_outcome call(uint64_t to, int64_t gas)
{
    return world_call(w, to, gas, 0, (struct td_bytes){0});
}

static struct exec_outcome run(struct td_bytes code, int64_t gas)
{
    open_world(code);
    return call(AT, gas);
}

static uint64_t through(const char *evm_code)
{
    world_put_code(w, OTHER, evm_code);
    const struct exec_outcome out = call(OTHER, MUCH);
    cr_expect_eq(out.status, EXEC_SUCCESS);
    return world_number(&out);
}

static struct exec_outcome create(struct td_bytes init, uint32_t upgrades)
{
    const struct exec_message msg = {
        .kind = EXEC_CREATE, .gas = MUCH, .sender = world_addr(AT), .input = init};
    struct exec_outcome out;
    open_world((struct td_bytes){0});
    w->block.upgrades = upgrades;
    exec_evm_run(&w->vm, &msg, &out);
    return out;
}

static uint64_t slot_0(struct td_addr of)
{
    struct exec_u256 word = exec_u256_of(0);
    exec_state_sload_now(w->state, &of, &word, &word);
    return word.w[0];
}

Test(program, version_2_has_none)
{
    struct td_bytes code = assemble(1, TEXT(ECALL), DATA(0));
    cr_expect_eq(run(code, 1000).gas_left, 1000 - OPENING - 1 - EXEC_GAS_SLOW_INSTRUCTION);
    w->block.upgrades = 1;
    cr_expect_eq(call(AT, 1000).status, EXEC_BAD_OPCODE);
    cr_expect_eq(create(code, 1).status, EXEC_BAD_OPCODE);
    code.len = EXEC_INITCODE_BYTES_MAX + 1;
    cr_expect_eq(create(code, 1).status, EXEC_INITCODE_SIZE);
}

Test(program, a_header_must_fit_its_code_and_pages)
{
    static const uint32_t CHANGES[][2] = {{1, 0},          {1, 8},      {1, UINT32_MAX - 3},
                                          {2, UINT32_MAX}, {3, 0xffff}, {3, 0x10fe1},
                                          {3, UINT32_MAX}, {4, 0},      {4, 257},
                                          {4, 0x100001}};
    for (size_t i = 0; i < sizeof CHANGES / sizeof CHANGES[0]; i++) {
        const struct td_bytes code = assemble(1, TEXT(ECALL), DATA(0));
        ((uint32_t *)header_of(code))[CHANGES[i][0]] = CHANGES[i][1];
        cr_expect_eq(run(code, MUCH).status, EXEC_FAULT_HEADER, "change %zu", i);
    }
    for (struct td_bytes code = assemble(1, TEXT(ECALL), NULL, 0); --code.len >= 4;)
        cr_expect(run(code, MUCH).status == EXEC_FAULT_HEADER &&
                  create(code, 2).status == EXEC_FAULT_HEADER);
}

Test(program, a_step_is_paid_before_it_faults)
{
    static const struct {
        uint32_t base, word, steps, pc;
        enum exec_status status;
    } CASES[] = {{0, 0, 2, 4, EXEC_FAULT_INSTRUCTION},
                 {0, ADDI(TP, 0, 0), 2, 4, EXEC_FAULT_INSTRUCTION},
                 {0, R_TYPE(1, 4, TP, 0, 0), 2, 4, EXEC_FAULT_INSTRUCTION},
                 {0, LW(T1, T0, 0), 2, 4, EXEC_FAULT_ACCESS},
                 {0x10000, LW(T1, T0, -4), 2, 4, EXEC_FAULT_ACCESS},
                 {0x10000, SW(T1, T0, 2), 2, 4, EXEC_FAULT_ACCESS},
                 {0x11000, SW(T1, T0, 0), 2, 4, EXEC_FAULT_ACCESS},
                 {EXEC_PROGRAM_TEXT, LW(0, T0, 0), 2, 4, EXEC_FAULT_ACCESS},
                 {0x11000, LW(T1, T0, -4), 3, 8, EXEC_FAULT_PC},
                 {EXEC_PROGRAM_TEXT, JALR(T0, 3), 5, 2, EXEC_FAULT_PC}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        const struct td_bytes code =
            assemble(1, TEXT(LUI(T0, CASES[i].base), CASES[i].word), DATA(ECALL));
        const int64_t gas = OPENING + 1;
        const struct exec_outcome out = run(code, gas);
        const int64_t units = INT64_MAX - w->vm.native_left;
        cr_expect(out.status == CASES[i].status && out.halt.pc == EXEC_PROGRAM_TEXT + CASES[i].pc,
                  "case %zu", i);
        cr_expect_eq((uint32_t)(INT32_MAX - w->vm.instructions_left), CASES[i].steps, "case %zu",
                     i);
        cr_expect_eq(call(AT, gas - 1).status, EXEC_OUT_OF_GAS, "case %zu", i);
        w->vm.native_left = units - 1;
        cr_expect_eq(call(AT, gas).status, EXEC_OUT_OF_NATIVE, "case %zu", i);
    }
}

/* Of a program that has its first `bytes` hashed, by an opcode or by a contract. */
static int64_t units_of_hashing(uint32_t pages, uint64_t bytes, bool calls, int64_t limit)
{
    open_world(
        calls ? assemble(pages, TEXT(HOST(STATICCALL, 0), HOST(STOP, 0)),
                         DATA(MUCH, OTHER, WORD_AT(0), bytes))
              : assemble(pages, TEXT(HOST(KECCAK256, 0), HOST(STOP, 0)), DATA(WORD_AT(0), bytes)));
    world_put_code(w, OTHER, "CALLDATASIZE 0 KECCAK256");
    w->vm.native_left = limit;
    return call(AT, MUCH).status == EXEC_SUCCESS ? limit - w->vm.native_left : -1;
}

Test(program, pages_pay_for_the_length_of_a_host_call)
{
    const int64_t most = 1 << 29, opening = 128 * (int64_t)EXEC_NATIVE_PAGE;
    for (int calls = 0; calls < 2; calls++) {
        /* 128 pages add a quarter of the call's units, and 256 a half. */
        const int64_t small = units_of_hashing(128, 1 << 16, calls, most) -
                              units_of_hashing(128, 1 << 15, calls, most),
                      large = units_of_hashing(256, 1 << 16, calls, most) -
                              units_of_hashing(256, 1 << 15, calls, most);
        cr_expect(small > 100000 && llabs(5 * large - 6 * small) <= 11);

        const int64_t capped = units_of_hashing(256, 1 << 19, calls, most);
        cr_expect_eq(capped - units_of_hashing(128, 1 << 19, calls, most) - opening, 1 << 18);
        cr_expect_eq(units_of_hashing(256, 1 << 19, calls, capped), capped);
        cr_expect_eq(units_of_hashing(256, 1 << 19, calls, capped - 100000), -1);
    }
}

Test(program, sixteen_instructions_take_a_gas)
{
    uint32_t text[40];
    for (size_t count = 1; count <= 40; text[count++ - 1] = ADDI(0, 0, 0)) {
        text[count - 1] = ECALL;
        cr_expect_eq(run(assemble(1, text, 4 * count, DATA(0)), 1000).gas_left,
                     1000 - OPENING - 12 - ((int64_t)count + 15) / 16, "%zu", count);
    }
}

/* An attester runs a witness before it is verified, with room for the init code's decoded text. */
Test(program, a_creation_does_not_run_false_bytes_of_its_hash)
{
    const struct td_bytes code = assemble(1, TEXT(ECALL), DATA(0));
    const struct exec_message msg = {
        .kind = EXEC_CREATE, .gas = MUCH, .sender = world_addr(AT), .input = code};
    struct exec_outcome out;
    open_world(assemble(1, TEXT(ECALL), DATA(0)));
    struct exec_program_header *read = header_of(exec_state_code(w->state, &msg.sender));
    read->text_bytes += read->data_bytes;
    read->data_bytes = 0;
    exec_evm_run(&w->vm, &msg, &out);
    cr_expect_eq(out.status, EXEC_ERROR);
}

static bool third_time(void *count)
{
    return ++*(int *)count == 3;
}

Test(program, an_endless_loop_ends_by_gas_the_cap_or_cancellation)
{
    cr_expect_eq(run(assemble(1, TEXT(ENDLESS), DATA(0)), 1100000).status, EXEC_OUT_OF_GAS);
    w->vm.native_left = 1 << 29; /* a transaction's */
    cr_expect_eq(call(AT, OPENING + (1 << 20)).status, EXEC_OUT_OF_GAS);
    cr_expect_eq(call(AT, OPENING + (1 << 20) + 1).status, EXEC_OUT_OF_NATIVE);
    world_put_code(w, OTHER, "0 0 0 0 0 0x1000 1048707 CALL"); /* both at once */
    cr_expect_eq(call(OTHER, MUCH).status, EXEC_OUT_OF_NATIVE);
    w->vm.cancelled = third_time;
    w->vm.cancelled_self = &(int){0};
    cr_expect(call(AT, MUCH).status == EXEC_ERROR && w->vm.err == TD_E_CANCELLED);
}

Test(program, only_listed_opcodes_are_host_calls)
{
    static const uint8_t LISTED[][2] = {{0, 0x0b},    {0x10, 0x1e}, {0x20, 0x20}, {0x30, 0x37},
                                        {0x3a, 0x4a}, {0x54, 0x55}, {0x5a, 0x5a}, {0x5c, 0x5e},
                                        {0xa0, 0xa4}, {0xf0, 0xf5}, {0xfa, 0xfa}, {0xff, 0xff}};
    for (int number = -1; number <= 257; number++) {
        enum exec_status want = number == EXEC_OP_REVERT ? EXEC_REVERT : EXEC_FAULT_HOST_CALL;
        for (size_t i = 0; i < sizeof LISTED / sizeof LISTED[0]; i++)
            want = number >= LISTED[i][0] && number <= LISTED[i][1] ? EXEC_SUCCESS : want;
        cr_expect_eq(
            run(assemble(1, TEXT(HOST_NUMBER(number, 0), HOST(STOP, 0)), DATA(0)), MUCH).status,
            want, "%d", number);
    }
}

Test(program, ranges_lie_in_its_pages)
{
    static const uint64_t RANGES[][3] = {{0x10000, 4096, true},        {0, 0, true},
                                         {0x10001, 4096, false},       {0xffff, 1, false},
                                         {0x10001, UINT32_MAX, false}, {0x10001, UINT64_MAX, false},
                                         {0x100010000, 1, false}};
    for (size_t i = 0; i < sizeof RANGES / sizeof RANGES[0]; i++)
        cr_expect_eq(run(assemble(1, TEXT(HOST(RETURN, 0)), RANGES[i], 2), MUCH).status,
                     RANGES[i][2] ? EXEC_SUCCESS : EXEC_FAULT_ACCESS, "range %zu", i);
    for (int back = 28; back <= 36; back++) /* of a result */
        cr_expect_eq(
            run(assemble(
                    1, TEXT(LUI(A0, 0x11000), ADDI(A0, A0, -back), ADDI(A7, 0, EXEC_OP_GAS), ECALL),
                    DATA(0)),
                MUCH)
                .status,
            back == 32 || back == 36 ? EXEC_FAULT_PC : EXEC_FAULT_ACCESS);
}

Test(program, a_result_replaces_the_first_operand_after_other_output)
{
    open_world(assemble(1, TEXT(HOST(STATICCALL, 0), HOST(SUB, 6), HOST(RETURN, 8)),
                        DATA(50000, OTHER, 0, 0, WORD_AT(0), 64, 9, 2, WORD_AT(0), 256)));
    world_put_code(w, OTHER, "0 NOT 0 MSTORE 5 32 MSTORE 64 0 RETURN");
    const struct td_bytes got = call(AT, MUCH).output;
    cr_expect(got.len == 256 && got.ptr[0] == 1 && got.ptr[31] == 0 && got.ptr[63] == 5 &&
              got.ptr[192] == 7);
}

Test(program, pages_are_cleared)
{
    /* It stores a word of its memory, which it then fills. */
    const struct td_bytes code =
        assemble(1, TEXT(HOST(SSTORE, 8), HOST(NOT, 9), HOST(STOP, 0)), DATA(0));
    cr_expect(run(code, MUCH).status == EXEC_SUCCESS && call(AT, MUCH).status == EXEC_SUCCESS);
    cr_expect_eq(slot_0(world_addr(AT)), 0);
}

Test(program, static_mode_delegation_and_delegatecall_are_the_evms)
{
    const struct td_bytes writer = assemble(1, TEXT(HOST(SSTORE, 0), HOST(STOP, 0)), DATA(0, 7));
    open_world(writer);
    cr_expect_eq(through("0 0 0 0 0x1000 99999 STATICCALL 0 0 0 0 0x1000 GAS DELEGATECALL POP ret"),
                 0);
    world_put_code(w, 0x3000, ".ef01000000000000000000000000000000000000001000");
    call(0x3000, MUCH);
    cr_expect(slot_0(world_addr(AT)) == 0 && slot_0(world_addr(OTHER)) == 7 &&
              slot_0(world_addr(0x3000)) == 7);

    open_world(assemble(1, TEXT(HOST(DELEGATECALL, 0), HOST(STOP, 0)), DATA(99999, 0x3000)));
    world_put_code(w, 0x3000, ".ef01000000000000000000000000000000000000002000");
    world_put_code(w, OTHER, "CALLER 0 SSTORE");
    call(AT, MUCH);
    cr_expect_eq(slot_0(world_addr(AT)), WORLD_CALLER);
}

Test(program, frames_alternate_up_to_the_depth_or_the_live_pages)
{
    for (uint32_t pages = 8; pages <= 9; pages++) { /* 512 frames of 8 are the limit */
        open_world(assemble(pages, TEXT(HOST(CALL, 0), HOST(STOP, 0)), DATA(UINT64_MAX, OTHER)));
        world_put_code(w, OTHER, "0 SLOAD 1 ADD 0 SSTORE 0 0 0 0 0 0x1000 GAS CALL");
        cr_expect_eq(call(OTHER, INT64_C(1) << 44).status,
                     pages == 8 ? EXEC_SUCCESS : EXEC_OUT_OF_NATIVE);
        cr_expect_eq(slot_0(world_addr(OTHER)), pages == 8 ? 513 : 0);
    }
    open_world(assemble(256, TEXT(0), DATA(0))); /* a fault gives its pages back */
    cr_expect_eq(through("17 l: 0 0 0 0 0 0x1000 40000 CALL POP 1 SWAP1 SUB DUP1 @l JUMPI 3 ret"),
                 3);
}

Test(program, a_constructor_gets_its_arguments_and_can_be_entered_again)
{
    /* The constructor calls its own address, and any other call stores 7. */
    struct td_bytes init =
        assemble(1,
                 TEXT(I_TYPE(0x63, 1, 28, A0, 0), HOST(SSTORE, 7), ADDI(A7, 0, 0), ECALL,
                      HOST(ADDRESS, 1), HOST(CALL, 0), HOST(RETURN, 9)),
                 DATA(99999, 0, 0, 0, 0, 0, 0, 0, 7, WORD_AT(0), 32));
    struct exec_outcome out = create(init, 2);
    cr_expect(slot_0(out.created) == 7 && out.output.len == 0 &&
              td_bytes_eq(exec_state_code(w->state, &out.created), init));
    const struct td_addr address = out.created;
    init = assemble(1, TEXT(NO_CONSTRUCTOR, 0), DATA(0));
    cr_expect(create(init, 2).status == EXEC_SUCCESS &&
              run(init, MUCH).status == EXEC_FAULT_INSTRUCTION);

    init = assemble(1, TEXT(HOST(CALLDATASIZE, 1), HOST(REVERT, 0)), DATA(WORD_AT(0), 0));
    init.len += 5;
    out = create(init, 2);
    cr_expect(out.status == EXEC_REVERT && out.output.len == 5 &&
              exec_state_is_empty(w->state, &address));
}

Test(program, sizes_are_bounded_and_long_code_pays_once)
{
    struct td_bytes code = assemble(16, TEXT(ECALL), NULL, 0);
    header_of(code)->data_bytes = EXEC_PROGRAM_BYTES_MAX - (uint32_t)code.len + 1;
    code.len = EXEC_PROGRAM_INITCODE_BYTES_MAX;
    cr_expect_eq(create(code, 2).status, EXEC_CODE_SIZE);
    header_of(code)->data_bytes--;
    cr_expect_eq(create(code, 2).status, EXEC_SUCCESS);
    code.len++;
    cr_expect_eq(create(code, 2).status, EXEC_INITCODE_SIZE);

    code.len = EXEC_PROGRAM_BYTES_MAX;
#define GAS_OF(text) "GAS " text " GAS SWAP1 SUB "
#define TWICE(text) "0 MLOAD 0x1000 BALANCE " GAS_OF(text) GAS_OF(text) "SWAP1 SUB ret"
    open_world(code);
    cr_expect_eq(through(TWICE("1 0 0 0x1000 EXTCODECOPY")), 5120);
    open_world(code);
    cr_expect_eq(through(TWICE("0 0 0 0 0 0x1000 GAS CALL POP")), 5120);
    cr_expect(run(code, 5119).status == EXEC_OUT_OF_GAS && exec_state_code_count(w->state) == 0);
    cr_expect_eq(w->vm.native_left, INT64_MAX, "what is not read takes no units");
}
