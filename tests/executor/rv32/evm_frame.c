#include "tests/executor/rv32/evm_frame.h"

#include "base/core/assert.h"
#include "executor/evm/frame.h"

#define OP_INVALID 0xfeu
#define AT(member) (address + (uint32_t)offsetof(struct evm_frame, member))

void evm_frame_place(struct evm_frame *f, uint32_t address, uint32_t code_bytes, uint32_t depth,
                     uint32_t meter)
{
    const uint32_t words[RV32_EVM_WORDS] = {AT(stack),
                                            EVM_FRAME_ITEMS,
                                            AT(ops),
                                            AT(code),
                                            code_bytes,
                                            AT(memory),
                                            sizeof f->memory,
                                            [RV32_EVM_CALLDATA] = AT(calldata) + 1,
                                            sizeof f->calldata - 1};
    const uint32_t registers[RV32_EVM_REGISTERS] = {AT(ops), AT(stack) + 32 * depth, meter, meter};

    memcpy(f->words, words, sizeof words);
    memcpy(f->registers, registers, sizeof registers);
    memset(f->ops, 0, sizeof f->ops);
    for (uint32_t pc = 0; pc < code_bytes; pc++) {
        const uint8_t op = f->code[pc];
        const uint32_t data =
            op >= EXEC_OP_PUSH1 && op <= EXEC_OP_PUSH32 ? (uint32_t)(op - EXEC_OP_PUSH0) : 0;
        f->ops[pc] = pc + data < code_bytes ? op : OP_INVALID;
        pc += data;
    }
}

void evm_frame_emit(struct random_program *p, const struct evm_frame *f)
{
    for (uint32_t i = 0; i < RV32_EVM_REGISTERS; i++)
        random_emit_li(p, RV32_EVM_FIRST_REGISTER + i, f->registers[i]);
    random_emit_li(p, 17, TD_CHIP_EVM_RUN);
}

/* ---- against the interpreter */

enum { HEAD_SEED, HEAD_ITEMS, HEAD_DEPTH, HEAD_GAS, HEAD_UNITS, HEAD_BYTES };

struct comparison {
    struct evm_frame after; /* with the registers that the call left */
    bool same;
};

/* Small numbers, the same with one more bit, and runs of equal bits. */
static void fill_item(uint32_t words[RV32_ITEM_WORDS], uint64_t *seed)
{
    const uint32_t r = random_next(seed), bit = r >> 24;
    words[0] = (r >> 8) % 36;
    words[bit / 32] |= (uint32_t)(r % 4 == 0) << bit % 32;
    for (uint32_t i = 0; i < RV32_ITEM_WORDS && r % 4 == 1; i++) {
        const uint32_t word = random_next(seed);
        words[i] = word % 3 == 0 ? 0 : word % 3 == 1 ? UINT32_MAX : word;
    }
}

static void make_frame(struct evm_frame *f, const uint8_t *data, size_t len)
{
    const uint32_t items = EVM_FRAME_ITEMS - data[HEAD_ITEMS] % 8u;
    uint64_t seed = data[HEAD_SEED];

    memset(f, 0, sizeof *f);
    memcpy(f->code, data + HEAD_BYTES, len - HEAD_BYTES);
    for (uint32_t i = 1; i <= EVM_FRAME_ITEMS; i++)
        fill_item(f->stack[i], &seed);
    for (size_t i = 0; i < sizeof f->memory; i++) {
        f->memory[i] = (uint8_t)random_next(&seed);
        f->calldata[i] = (uint8_t)random_next(&seed);
    }
    evm_frame_place(f, RV32_INPUT_BASE, (uint32_t)len - HEAD_BYTES, data[HEAD_DEPTH] % (items + 1),
                    data[HEAD_GAS]);
    f->words[RV32_EVM_ITEMS] = items;
    f->registers[RV32_EVM_UNITS] = 9u * data[HEAD_UNITS];
}

/* Every opcode costs units, so only the last that the interpreter begins can find none. */
static void on_step(void *self, const struct exec_trace_step *step)
{
    struct comparison *c = self;
    const uint32_t *words = c->after.words, *registers = c->after.registers;
    const size_t bytes = registers[RV32_EVM_SP] - words[RV32_EVM_STACK];

    c->same = step->native == 0 && step->gas == registers[RV32_EVM_GAS] &&
              step->pc == registers[RV32_EVM_IP] - words[RV32_EVM_OPS] &&
              step->stack_count == bytes / 32 &&
              memcmp(step->stack_top + 1 - step->stack_count, c->after.stack[1], bytes) == 0 &&
              memcmp(step->memory.ptr, c->after.memory, sizeof c->after.memory) == 0;
}

static void interpret(struct comparison *c, struct evm_frame *before)
{
    static _Alignas(64) uint8_t memory[1u << 20];
    static struct exec_u256 stack[EXEC_STACK_ITEMS + 1];
    const struct exec_tracer tracer = {.self = c, .step = on_step};
    const struct exec_block_env env = {.upgrades = 1};
    const uint32_t *words = before->words, *registers = before->registers;
    struct td_arena arena;
    struct exec_code code;

    td_arena_init(&arena, memory, sizeof memory);
    void *region = td_arena_get(&arena, exec_state_footprint(), 16);
    struct exec_vm vm = {
        .state = exec_state_init(region, &arena, &(struct exec_reader){.self = NULL}),
        .block = &env,
        .arena = &arena,
        .tracer = &tracer,
        .native_left = (int64_t)registers[RV32_EVM_UNITS] - c->after.registers[RV32_EVM_UNITS]};
    const bool prepared =
        exec_code_prepare(&code, &arena, td_bytes_of(before->code, words[RV32_EVM_CODE_BYTES]));
    TD_ASSERT(prepared);
    memcpy(stack, before->stack, sizeof before->stack);
    struct exec_frame f = {.vm = &vm,
                           .upgrades = env.upgrades,
                           .msg.input =
                               td_bytes_of(before->calldata + 1, words[RV32_EVM_CALLDATA_BYTES]),
                           .code = code.bytes,
                           .ops = code.ops,
                           .jumpdests = code.jumpdests,
                           .code_len = code.len,
                           .stack = stack,
                           .sp = stack + (registers[RV32_EVM_SP] - words[RV32_EVM_STACK]) / 32,
                           .stack_items = words[RV32_EVM_ITEMS],
                           .gas = registers[RV32_EVM_GAS],
                           .memory = before->memory,
                           .memory_len = sizeof before->memory,
                           .memory_cap = sizeof before->memory};
    exec_interpret_traced(&f);
}

static void on_link(void *seen, struct rv32_link *link)
{
    if (link->kind >= RV32_LINK_POP)
        ((uint32_t *)seen)[link->step.opcode]++;
}

bool evm_frame_agrees(const uint8_t *data, size_t len, uint32_t seen[256])
{
    static struct evm_frame before;
    static struct comparison c;
    struct rv32_machine m = {.x[10] = RV32_INPUT_BASE,
                             .input = (uint8_t *)&c.after,
                             .input_bytes = sizeof c.after,
                             .evm_steps_max = RV32_EVM_STEPS_MAX};

    if (len <= HEAD_BYTES || len >= EVM_FRAME_CODE_BYTES)
        return true;
    make_frame(&before, data, len);
    c = (struct comparison){.after = before};
    memcpy(&m.x[RV32_EVM_FIRST_REGISTER], before.registers, sizeof before.registers);
    const uint32_t rows = rv32_evm_run(&m, &(struct rv32_watch){.self = seen, .link = on_link});
    memcpy(c.after.registers, &m.x[RV32_EVM_FIRST_REGISTER], sizeof c.after.registers);
    interpret(&c, &before);
    return c.same && rows + m.x[10] == 1 + RV32_EVM_STEPS_MAX &&
           c.after.registers[RV32_EVM_UNITS] <= before.registers[RV32_EVM_UNITS];
}
