/* As in the tables, steps work on copies of the stack's items, which return to memory at the end.
 */
#include "executor/rv32/evm.h"

#include "executor/evm/u256_inline.h"
#include "executor/rv32/strict.h"

#define A0 10u
#define ITEM_BYTES 32u
#define METER_END (UINT32_C(1) << 30)

#define FACTS(code, name, in, out, gas, native)                                                    \
    [code] = {RV32_EVM_KIND(code), in, out, gas, EXEC_NATIVE_V2_OF_##name},
#define NO_FACTS(code)
const struct rv32_opcode RV32_OPCODES[256] = {EXEC_OPCODES(FACTS, NO_FACTS)};

struct item {
    struct exec_u256 value;
    uint32_t slot, last;
    bool written;
};

struct run {
    struct rv32_machine *m;
    uint32_t *registers; /* in m, as before the call */
    uint32_t frame[RV32_EVM_WORDS];
    const uint8_t *ops, *stack; /* the host's: opcode 0 and item 1 */
    struct rv32_evm_state at;
    struct rv32_link link; /* at hand */
    struct item items[2 * RV32_EVM_STEPS_MAX];
    uint32_t item_count;
    uint8_t places[RV32_EVM_ITEMS_MAX + 1]; /* by slot: 1 + its place in `items`, or 0 */
};

/* Words that may decide where the call stops.  A segment must have their lines even if no row reads
 * them, or its recorder would stop elsewhere. */
static void look_at(const struct run *r, uint32_t address, uint32_t words)
{
    if (r->m->meter != NULL)
        rv32_link_meter(r->m, address & ~UINT32_C(3), words, false);
}

/* ---- the frame */

static bool is_apart(uint32_t a, uint32_t a_bytes, uint32_t b, uint32_t b_bytes)
{
    return a - b >= b_bytes && b - a >= a_bytes;
}

static bool is_range(const struct run *r, enum rv32_evm_word start, enum rv32_evm_word length)
{
    const uint32_t *f = r->frame, address = f[start], bytes = f[length];
    return bytes == 0 || (rv32_memory_at(r->m, address, bytes, start == RV32_EVM_MEMORY) != NULL &&
                          is_apart(address, bytes, r->at.frame, sizeof r->frame) &&
                          is_apart(address, bytes, f[RV32_EVM_STACK] + ITEM_BYTES,
                                   ITEM_BYTES * f[RV32_EVM_ITEMS]));
}

static bool open_frame(struct run *r)
{
    const uint32_t address = r->m->x[A0], *f = r->frame;
    const uint8_t *words = rv32_memory_at(r->m, address, sizeof r->frame, false);
    if (words == NULL || address % 4 != 0)
        return false;
    look_at(r, address, RV32_EVM_WORDS);
    memcpy(r->frame, words, sizeof r->frame);

    const uint32_t first = f[RV32_EVM_STACK] + ITEM_BYTES, bytes = ITEM_BYTES * f[RV32_EVM_ITEMS];
    const uint32_t used = r->registers[RV32_EVM_SP] - f[RV32_EVM_STACK];
    r->at = (struct rv32_evm_state){.call = 4 * (uint32_t)r->m->clk,
                                    .pc = r->registers[RV32_EVM_IP] - f[RV32_EVM_OPS],
                                    .depth = used / ITEM_BYTES,
                                    .frame = address,
                                    .ops = f[RV32_EVM_OPS],
                                    .code = f[RV32_EVM_CODE]};
    /* A byte more keeps the address behind the last opcode below 2^30. */
    r->ops = rv32_memory_at(r->m, r->at.ops, (uint64_t)f[RV32_EVM_CODE_BYTES] + 1, false);
    r->stack = rv32_memory_at(r->m, first, bytes, true);
    return f[RV32_EVM_ITEMS] <= RV32_EVM_ITEMS_MAX && r->stack != NULL && first % 4 == 0 &&
           used % ITEM_BYTES == 0 && used <= bytes &&
           is_apart(first, bytes, address, sizeof r->frame) && r->ops != NULL &&
           f[RV32_EVM_CODE_BYTES] > 0 && r->at.pc <= f[RV32_EVM_CODE_BYTES] &&
           is_range(r, RV32_EVM_OPS, RV32_EVM_CODE_BYTES) &&
           is_range(r, RV32_EVM_CODE, RV32_EVM_CODE_BYTES) &&
           is_range(r, RV32_EVM_MEMORY, RV32_EVM_MEMORY_BYTES) &&
           is_range(r, RV32_EVM_CALLDATA, RV32_EVM_CALLDATA_BYTES);
}

/* ---- operands */

static struct exec_u256 peek(const struct run *r, uint32_t slot)
{
    struct exec_u256 value;
    if (r->places[slot] != 0)
        return r->items[r->places[slot] - 1].value;
    look_at(r, r->frame[RV32_EVM_STACK] + ITEM_BYTES * slot, RV32_ITEM_WORDS);
    memcpy(&value, r->stack + (size_t)ITEM_BYTES * (slot - 1), sizeof value);
    return value;
}

static struct exec_u256 *take(struct run *r, struct rv32_operand *out, uint32_t slot, bool written)
{
    if (r->places[slot] == 0) {
        r->items[r->item_count++] = (struct item){peek(r, slot), slot, r->at.call, false};
        r->places[slot] = (uint8_t)r->item_count;
    }
    struct item *item = &r->items[r->places[slot] - 1];
    out->then = item->last;
    memcpy(out->words, &item->value, sizeof out->words);
    item->last = r->link.ts;
    item->written |= written;
    return &item->value;
}

/* Do `bytes` at the offset that the top item gives lie within `length`? */
static bool top_is_within(const struct run *r, uint32_t bytes, uint32_t length)
{
    const struct exec_u256 top = peek(r, r->at.depth);
    return length >= bytes && exec_u256_u64_or_max(&top) <= length - bytes;
}

static const uint8_t *load(struct run *r, uint32_t place, uint32_t address, uint32_t bytes,
                           uint8_t sub)
{
    return rv32_link_access(r->m, &r->link.accesses[place], address, bytes, sub, false);
}

/* ---- opcodes; each is known to succeed */

static void push(struct run *r, uint32_t bytes)
{
    const uint32_t data = r->at.code + r->at.pc + 1, skipped = ITEM_BYTES - bytes;
    uint8_t number[ITEM_BYTES] = {0};
    if (r->link.kind == RV32_LINK_WIDE)
        memcpy(number + skipped, load(r, 1 + ((data + bytes) % 4 + skipped) / 4, data, bytes, 3),
               bytes);
    for (uint32_t i = 1; i <= bytes && r->link.kind == RV32_LINK_PUSH; i++)
        number[ITEM_BYTES - i] = *load(r, i, data + bytes - i, 1, (uint8_t)i);
    exec_u256_inline_from_be32(take(r, &r->link.step.b, r->at.depth + 1, true), number);
    r->at.pc += bytes;
}

static void move(struct run *r, const struct rv32_opcode *op)
{
    const bool swaps = op->in == op->out;
    struct exec_u256 *deep = take(r, &r->link.step.a, r->at.depth + 1 - op->in, swaps);
    struct exec_u256 *top = take(r, &r->link.step.b, r->at.depth + !swaps, true), was = *top;
    *top = *deep;
    if (swaps)
        *deep = was;
}

static void jump(struct run *r, uint32_t opcode, bool taken)
{
    if (opcode == EXEC_OP_JUMPI)
        take(r, &r->link.step.b, r->at.depth - 1, false);
    if (!taken)
        return;
    r->at.pc = (uint32_t)take(r, &r->link.step.a, r->at.depth, false)->w[0];
    load(r, 1, r->at.frame + 4 * RV32_EVM_CODE_BYTES, 4, 1);
    load(r, 2, r->at.ops + r->at.pc, 1, 2);
}

static bool compare(uint32_t opcode, const struct exec_u256 *a, const struct exec_u256 *b)
{
    return opcode == EXEC_OP_LT    ? exec_u256_inline_lt(a, b)
           : opcode == EXEC_OP_GT  ? exec_u256_inline_lt(b, a)
           : opcode == EXEC_OP_SLT ? exec_u256_inline_slt(a, b)
           : opcode == EXEC_OP_SGT ? exec_u256_inline_slt(b, a)
                                   : exec_u256_eq(a, b);
}

static void compute(struct run *r, uint32_t opcode, bool binary)
{
    const struct exec_u256 a =
        binary ? *take(r, &r->link.step.a, r->at.depth, false) : exec_u256_of(0);
    struct exec_u256 *b = take(r, &r->link.step.b, r->at.depth - binary, true);
    if (opcode == EXEC_OP_ADD)
        exec_u256_inline_add(b, &a, b);
    else if (opcode == EXEC_OP_SUB)
        exec_u256_inline_sub(b, &a, b);
    else if (opcode == EXEC_OP_SHL)
        exec_u256_shl(b, b, (uint32_t)a.w[0]);
    else if (opcode == EXEC_OP_SHR)
        exec_u256_shr(b, b, (uint32_t)a.w[0]);
    else if (r->link.kind == RV32_LINK_SUM)
        *b = exec_u256_of(compare(opcode, &a, b));
    for (uint32_t i = 0; i < 4 && r->link.kind == RV32_LINK_LOGIC; i++)
        b->w[i] = opcode == EXEC_OP_AND   ? a.w[i] & b->w[i]
                  : opcode == EXEC_OP_OR  ? a.w[i] | b->w[i]
                  : opcode == EXEC_OP_XOR ? a.w[i] ^ b->w[i]
                                          : ~b->w[i];
}

/* The frame's word with the address; the next has the length. */
static uint32_t range_of(uint32_t opcode)
{
    return opcode == EXEC_OP_CALLDATALOAD ? RV32_EVM_CALLDATA : RV32_EVM_MEMORY;
}

static void transfer(struct run *r, uint32_t opcode)
{
    const bool stores = opcode == EXEC_OP_MSTORE;
    struct exec_u256 *top = take(r, &r->link.step.a, r->at.depth, !stores);
    const uint32_t address = r->frame[range_of(opcode)] + (uint32_t)top->w[0];
    load(r, 1, r->at.frame + 4 * range_of(opcode), 8, 1);
    uint8_t *bytes = rv32_link_access(r->m, &r->link.accesses[3], address, ITEM_BYTES, 3, stores);
    if (stores)
        exec_u256_inline_to_be32(bytes, take(r, &r->link.step.b, r->at.depth - 1, false));
    else
        exec_u256_inline_from_be32(top, bytes);
}

/* ---- steps */

static uint32_t opcode_at(const struct run *r, uint32_t pc)
{
    look_at(r, r->at.ops + pc, 1);
    return r->ops[pc];
}

static bool is_taken(const struct run *r, uint32_t opcode)
{
    if (opcode != EXEC_OP_JUMPI)
        return opcode == EXEC_OP_JUMP;
    const struct exec_u256 condition = peek(r, r->at.depth - 1);
    return !exec_u256_is_zero(&condition);
}

/* What the opcode needs beside stack and meters. */
static bool is_in_bounds(const struct run *r, uint32_t opcode, bool taken)
{
    const uint32_t kind = RV32_OPCODES[opcode].kind, length = r->frame[RV32_EVM_CODE_BYTES];
    if (kind == RV32_LINK_PUSH || kind == RV32_LINK_WIDE)
        return opcode - EXEC_OP_PUSH0 < length - r->at.pc;
    if (kind == RV32_LINK_SHIFT)
        return top_is_within(r, 1, 8 * ITEM_BYTES);
    if (kind == RV32_LINK_MEMORY)
        return top_is_within(r, ITEM_BYTES, r->frame[range_of(opcode) + 1]);
    return !taken || (length <= UINT16_MAX && top_is_within(r, 1, length) &&
                      opcode_at(r, (uint32_t)peek(r, r->at.depth).w[0]) == EXEC_OP_JUMPDEST);
}

static bool covers(uint32_t meter, uint32_t spent)
{
    return meter < METER_END && spent <= meter;
}

static void begin_link(struct run *r, uint32_t kind, uint32_t clks)
{
    if (r->m->meter == NULL)
        memset(&r->link, 0, rv32_link_bytes(kind));
    r->link.kind = kind;
    r->link.ts = r->at.call + 4 * clks;
}

/* False, with nothing changed, where the call must stop. */
static bool step(struct run *r, uint32_t number)
{
    const uint32_t opcode = opcode_at(r, r->at.pc);
    const struct rv32_opcode *op = &RV32_OPCODES[opcode];
    const uint32_t depth = r->at.depth + op->out - op->in;
    if (r->at.pc == r->frame[RV32_EVM_CODE_BYTES] || op->kind == 0 || r->at.depth < op->in ||
        depth > r->frame[RV32_EVM_ITEMS])
        return false;
    const bool taken = is_taken(r, opcode);
    const uint32_t gas = r->at.gas + op->gas + (taken ? EXEC_GAS_JUMPDEST : 0u);
    const uint32_t units = r->at.units + op->units + (taken ? EXEC_NATIVE_V2_OF_JUMPDEST : 0u);
    if (!covers(r->registers[RV32_EVM_GAS], gas) || !covers(r->registers[RV32_EVM_UNITS], units) ||
        !is_in_bounds(r, opcode, taken))
        return false;

    begin_link(r, op->kind, 2 + number);
    r->link.step.at = r->at;
    r->link.step.opcode = *load(r, 0, r->at.ops + r->at.pc, 1, 0);
    if (op->kind == RV32_LINK_PUSH || op->kind == RV32_LINK_WIDE)
        push(r, opcode - EXEC_OP_PUSH0);
    else if (op->kind == RV32_LINK_MOVE)
        move(r, op);
    else if (op->kind == RV32_LINK_JUMP)
        jump(r, opcode, taken);
    else if (op->kind == RV32_LINK_MEMORY)
        transfer(r, opcode);
    else if (op->kind != RV32_LINK_POP)
        compute(r, opcode, op->in == 2);
    r->at.pc++;
    r->at.depth = depth;
    r->at.gas = gas;
    r->at.units = units;
    return true;
}

/* ---- the call */

static void return_item(struct run *r, const struct item *item)
{
    const uint32_t stack = r->frame[RV32_EVM_STACK];
    begin_link(r, RV32_LINK_ITEM, 1);
    r->link.item.stack = stack;
    r->link.item.items = r->frame[RV32_EVM_ITEMS];
    r->link.item.slot = item->slot;
    r->link.item.last = item->last;
    memcpy(rv32_link_access(r->m, r->link.accesses, stack + ITEM_BYTES * item->slot, ITEM_BYTES, 0,
                            item->written),
           &item->value, ITEM_BYTES);
}

static void return_registers(struct run *r, uint32_t steps)
{
    begin_link(r, RV32_LINK_CALL, 1);
    load(r, 0, r->at.frame, 4u * RV32_ACCESS_COUNTS[RV32_LINK_CALL], 0);
    r->link.call.steps = steps;
    r->link.call.touched = r->item_count;
    memcpy(r->link.call.arguments, &r->m->x[A0], sizeof r->link.call.arguments);
    memcpy(r->link.call.before, r->registers, sizeof r->link.call.before);
    r->m->x[A0] = RV32_EVM_STEPS_MAX - steps;
    r->registers[RV32_EVM_IP] = r->at.ops + r->at.pc;
    r->registers[RV32_EVM_SP] = r->frame[RV32_EVM_STACK] + ITEM_BYTES * r->at.depth;
    r->registers[RV32_EVM_GAS] -= r->at.gas;
    r->registers[RV32_EVM_UNITS] -= r->at.units;
    memcpy(r->link.call.after, r->registers, sizeof r->link.call.after);
}

uint32_t rv32_evm_run(struct rv32_machine *m, const struct rv32_watch *w)
{
    struct run r; /* too large to clear for each call */
    uint32_t steps = 0;

    r.m = m;
    r.registers = &m->x[RV32_EVM_FIRST_REGISTER];
    r.item_count = 0;
    const bool valid = open_frame(&r);
    if (!valid || (m->strict != NULL && !rv32_strict_has_ops(m, r.frame))) {
        m->stop = valid ? RV32_STOP_CALL_OPS : RV32_STOP_CALL_FRAME;
        m->fault = m->x[A0];
        return 0;
    }
    memset(r.places, 0, r.frame[RV32_EVM_ITEMS] + 1);
    for (; steps < m->evm_steps_max && step(&r, steps); steps++)
        rv32_link_report(m, w, &r.link);
    for (uint32_t i = 0; i < r.item_count; i++) {
        return_item(&r, &r.items[i]);
        rv32_link_report(m, w, &r.link);
    }
    return_registers(&r, steps);
    rv32_link_report(m, w, &r.link);
    return 1 + steps;
}
