#include "executor/rv32/machine.h"

#include "base/core/assert.h"
#include "executor/rv32/loop_parts.h"

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "guest memory is used in place");

#define SINK 32u /* register that takes the writes to x0 */
#define OPCODE_MASK 0x7Fu
#define OPCODE_AUIPC 0x17u

static uint32_t round_up(uint32_t v)
{
    return (v + 3) & ~UINT32_C(3);
}

/* ---- set-up */

static bool is_text_address(const struct rv32_machine *m, uint32_t address)
{
    return rotate_right(address - m->text_address, 2) < m->text_words;
}

/* The form that the loop runs: no x0 as destination, targets counted in instructions. */
static void prepare(struct rv32_machine *m, uint32_t index)
{
    struct rv32_insn *i = &m->code[index];
    uint32_t pc = m->text_address + 4 * index;
    uint32_t word;

    memcpy(&word, m->image + (pc - RV32_IMAGE_BASE), sizeof word);
    rv32_decode(i, word);
    if (i->op == RV32_AUIPC) {
        i->op = RV32_LUI;
        i->imm = (int32_t)(pc + (uint32_t)i->imm);
    } else if (i->op >= RV32_BEQ && i->op <= RV32_BGEU) {
        if (is_text_address(m, pc + (uint32_t)i->imm)) {
            i->imm /= 4;
        } else {
            i->rd = i->op;
            i->op = LOOP_BRANCH_OUT;
            return;
        }
    } else if (i->op == RV32_JAL) {
        if (is_text_address(m, pc + (uint32_t)i->imm))
            i->imm /= 4;
        else
            i->op = LOOP_JAL_OUT;
    }
    if (i->rd == 0)
        i->rd = SINK;
}

static size_t code_bytes(const struct rv32_program *p)
{
    return ((size_t)p->text_words + 1) * sizeof(struct rv32_insn);
}

size_t rv32_footprint(const struct rv32_program *p, uint32_t ram_bytes)
{
    return code_bytes(p) + p->image_bytes + round_up(ram_bytes);
}

enum td_error rv32_init(struct rv32_machine *m, const struct rv32_program *p, void *memory,
                        uint32_t ram_bytes, uint8_t *input, size_t input_bytes)
{
    TD_ASSERT((uintptr_t)memory % 16 == 0);
    TD_ASSERT(ram_bytes <= RV32_RAM_BYTES_MAX);
    *m = (struct rv32_machine){.stop = RV32_STOP_LIMIT, .evm_steps_max = RV32_EVM_STEPS_MAX};
    if (input_bytes > RV32_INPUT_BYTES_MAX || input_bytes % 4 != 0 || (uintptr_t)input % 4 != 0 ||
        p->bss_end - RV32_RAM_BASE > ram_bytes)
        return TD_E_RANGE;
    m->pc = p->entry;
    m->clk = RV32_CLK_FIRST;
    m->code = memory;
    m->text_address = p->text_address;
    m->text_words = p->text_words;
    m->image = (uint8_t *)memory + code_bytes(p);
    m->image_bytes = p->image_bytes;
    m->ram = m->image + p->image_bytes;
    m->ram_bytes = round_up(ram_bytes);
    m->input = input;
    m->input_bytes = (uint32_t)input_bytes;
    for (uint32_t i = 0; i < p->segment_count; i++) {
        const struct rv32_segment *s = &p->segments[i];
        if (s->file_bytes != 0)
            memcpy(m->image + (s->address - RV32_IMAGE_BASE), p->elf.ptr + s->file_offset,
                   s->file_bytes);
    }
    for (uint32_t i = 0; i < p->text_words; i++)
        prepare(m, i);
    m->code[p->text_words] = (struct rv32_insn){.op = LOOP_END, .rd = SINK};
    return TD_OK;
}

uint64_t rv32_instructions(const struct rv32_machine *m)
{
    return m->clk - RV32_CLK_FIRST - m->call_rows;
}

const char *rv32_stop_text(enum rv32_stop stop)
{
#define TEXT(name, text) text,
    static const char *const TEXTS[] = {RV32_STOP_LIST(TEXT)};
#undef TEXT
    return (unsigned)stop < RV32_STOP_COUNT ? TEXTS[stop] : "unknown stop";
}

/* ---- memory */

static bool touches_text(const struct rv32_machine *m, uint32_t address, uint64_t len)
{
    return address < m->text_address + 4 * m->text_words && address + len > m->text_address;
}

/* Is [address, address + len) inside the region?  An address itself is checked even for len 0. */
static bool inside(uint32_t address, uint64_t len, uint32_t base, uint32_t size)
{
    uint32_t offset = address - base;
    return offset < size && len <= size - offset;
}

uint8_t *rv32_memory_at(const struct rv32_machine *m, uint32_t address, uint64_t len, bool write)
{
    if (inside(address, len, RV32_RAM_BASE, m->ram_bytes))
        return m->ram + (address - RV32_RAM_BASE);
    if (inside(address, len, RV32_INPUT_BASE, m->input_bytes))
        return write && m->strict != NULL ? NULL : m->input + (address - RV32_INPUT_BASE);
    if (inside(address, len, RV32_IMAGE_BASE, m->image_bytes) &&
        !(write && touches_text(m, address, len)))
        return m->image + (address - RV32_IMAGE_BASE);
    return NULL;
}

__attribute__((noinline)) const uint8_t *rv32_slow_load(struct rv32_machine *m, uint32_t address,
                                                        uint32_t len)
{
    const uint8_t *p = NULL;
    if (rv32_points_wait(m))
        rv32_points_before_access(m, address);
    if ((address & (len - 1)) != 0)
        m->stop = RV32_STOP_LOAD_ALIGN;
    else if ((p = rv32_memory_at(m, address, len, false)) == NULL)
        m->stop = RV32_STOP_LOAD;
    if (p == NULL)
        m->fault = address;
    return p;
}

__attribute__((noinline)) uint8_t *rv32_slow_store(struct rv32_machine *m, uint32_t address,
                                                   uint32_t len)
{
    uint8_t *p = NULL;
    if (rv32_points_wait(m))
        rv32_points_before_access(m, address);
    if ((address & (len - 1)) != 0)
        m->stop = RV32_STOP_STORE_ALIGN;
    else if (m->strict != NULL && inside(address, len, RV32_INPUT_BASE, m->input_bytes))
        m->stop = RV32_STOP_STORE_INPUT;
    else if ((p = rv32_memory_at(m, address, len, true)) == NULL)
        m->stop = touches_text(m, address, len) ? RV32_STOP_STORE_TEXT : RV32_STOP_STORE;
    if (p == NULL)
        m->fault = address;
    return p;
}

/* ---- metering */

static inline void meter_use(struct rv32_meter *meter, uint32_t address, enum rv32_use use)
{
    if (__builtin_expect(meter->uses[address / RV32_LINE_BYTES] < use, 0))
        meter->raise(meter->self, address / RV32_LINE_BYTES, use);
}

/* `at` is where the host keeps the byte at `address`. */
static inline void meter_store(struct rv32_meter *meter, uint32_t address, const uint8_t *at)
{
    struct rv32_undo undo = {.address = address & ~UINT32_C(3)};
    meter_use(meter, address, RV32_WRITTEN);
    memcpy(&undo.word, at - address % 4, sizeof undo.word);
    *meter->undo++ = undo;
}

void rv32_meter_words(struct rv32_machine *m, uint32_t address, uint32_t words, bool write)
{
    struct rv32_meter *meter = m->meter;
    const uint32_t end = address + 4 * words;
    for (uint32_t at = address; at < end; at = (at | (RV32_LINE_BYTES - 1)) + 1)
        meter_use(meter, at, write ? RV32_WRITTEN : RV32_READ);
    if (!write)
        return;
    const uint8_t *from = rv32_memory_at(m, address, 4 * (uint64_t)words, false);
    struct rv32_undo *undo = meter->undo;
    for (size_t i = 0; i < words; i++) {
        undo[i].address = address + 4 * (uint32_t)i;
        memcpy(&undo[i].word, from + 4 * i, sizeof undo->word);
    }
    meter->undo += words;
}

void rv32_meter_undo(struct rv32_machine *m, struct rv32_meter *meter, struct rv32_undo *mark)
{
    while (meter->undo > mark) {
        const struct rv32_undo *u = --meter->undo;
        memcpy(rv32_memory_at(m, u->address, sizeof u->word, true), &u->word, sizeof u->word);
    }
}

/* ---- odds and ends of the loop */

static bool branch_taken(unsigned op, uint32_t a, uint32_t b)
{
    bool less = op == RV32_BLT || op == RV32_BGE ? (int32_t)a < (int32_t)b : a < b;
    switch (op) {
    case RV32_BEQ:
        return a == b;
    case RV32_BNE:
        return a != b;
    case RV32_BLT:
    case RV32_BLTU:
        return less;
    default: /* RV32_BGE, RV32_BGEU */
        return !less;
    }
}

static uint32_t value_of(const struct rv32_machine *m, uint32_t address)
{
    uint32_t word = 0;
    const uint8_t *p = inside(address, sizeof word, RV32_RAM_BASE, m->ram_bytes)
                           ? m->ram + (address - RV32_RAM_BASE)
                           : rv32_memory_at(m, address, sizeof word, false);
    if (p != NULL)
        memcpy(&word, p, sizeof word);
    return word;
}

/* The instruction as rv32_decode gives it: undoes `prepare`, where that has lost nothing. */
static struct rv32_insn restore(struct rv32_insn i, uint32_t word)
{
    const bool is_auipc = (word & OPCODE_MASK) == OPCODE_AUIPC;
    if (is_auipc || i.op == RV32_ILLEGAL || i.op >= RV32_OP_COUNT) {
        struct rv32_insn whole;
        rv32_decode(&whole, word);
        return whole;
    }
    i.rd %= SINK;
    i.imm *= i.op >= RV32_JAL && i.op <= RV32_BGEU && i.op != RV32_JALR ? 4 : 1;
    return i;
}

static void watch_begin(const struct rv32_machine *m, const struct rv32_insn *ip, uint64_t clk,
                        struct rv32_row *row)
{
    *row = (struct rv32_row){.clk = clk,
                             .pc = m->text_address + 4 * (uint32_t)(ip - m->code),
                             .word = fetched_word(m, ip)};
    row->insn = restore(*ip, row->word);
    row->rs1 = m->x[row->insn.rs1];
    row->rs2 = m->x[row->insn.rs2];
    row->rd_before = m->x[row->insn.rd];
    if (row->insn.op >= RV32_LB && row->insn.op <= RV32_SW) {
        row->address = (row->rs1 + (uint32_t)row->insn.imm) & ~UINT32_C(3);
        row->mem_before = value_of(m, row->address);
    }
}

static void watch_end(const struct rv32_machine *m, const struct rv32_insn *ip,
                      struct rv32_watch *w, struct rv32_row *row)
{
    if (w->counts != NULL)
        w->counts[(row->pc - m->text_address) / 4]++;
    if (w->row == NULL)
        return;
    row->next_pc = m->text_address + 4 * (uint32_t)(ip - m->code);
    row->rd_after = m->x[row->insn.rd];
    if (row->address != 0)
        row->mem_after = value_of(m, row->address);
    w->row(w->self, row);
}

static void watch_call(const struct rv32_machine *m, struct rv32_watch *w, uint32_t rows, bool done)
{
    uint32_t number = m->x[17];
    if (w->call != NULL)
        w->call(w->self, m, number, rows, done);
    if (!done || w->sites == NULL)
        return;
    /* Few places call, and mostly the same as last time: newest first. */
    for (uint32_t i = w->site_count; i-- > 0;) {
        struct rv32_call_site *s = &w->sites[i];
        if (s->pc == m->pc && s->ra == m->x[1] && s->number == number) {
            s->count++;
            return;
        }
    }
    if (w->site_count == w->site_cap) {
        w->sites_lost++;
        return;
    }
    w->sites[w->site_count++] =
        (struct rv32_call_site){.pc = m->pc, .ra = m->x[1], .number = number, .count = 1};
}

/* Labels as values are a GNU extension; both compilers of the project have them. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpedantic"
#define RV32_LOGGED 0
#define RV32_WATCHED 0
#define RV32_METERED 0
#include "executor/rv32/loop.h"
#undef RV32_METERED
#define RV32_METERED 1
#include "executor/rv32/loop.h"
#undef RV32_METERED
#undef RV32_WATCHED
#define RV32_METERED 0
#define RV32_WATCHED 1
#include "executor/rv32/loop.h"
#undef RV32_METERED
#undef RV32_WATCHED
#pragma GCC diagnostic pop

enum rv32_stop rv32_run(struct rv32_machine *m, uint64_t clk_end)
{
    struct rv32_points points;
    rv32_points_begin(m, &points, NULL);
    const enum rv32_stop stop = run_plain(m, clk_end);
    rv32_points_end(m);
    return stop;
}

enum rv32_stop rv32_run_metered(struct rv32_machine *m, uint64_t clk_end, struct rv32_meter *meter)
{
    struct rv32_points points;
    m->meter = meter;
    rv32_points_begin(m, &points, NULL);
    enum rv32_stop stop = run_metered(m, clk_end, meter);
    rv32_points_end(m);
    m->meter = NULL;
    return stop;
}
