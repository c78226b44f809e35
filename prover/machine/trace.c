/* From a run of the emulator to columns.
 *
 *     emulator ─▶ execution log ─fill─▶ main columns ─what they say─▶ counts of lookups
 *
 * Each value's time of writing is remembered beside the machine's memory; words are listed when
 * first touched.  How often a table's row is looked up is read off what the others say, so that no
 * chip has to count anything itself. */
#include "base/core/assert.h"
#include "base/host/mem.h"
#include "prover/air/rows.h"
#include "prover/machine/answers.h"
#include "prover/machine/ecall.h"
#include "prover/machine/riscv.h"
#include "prover/machine/tables.h"

#define FIRST_CALL PRV_TABLE_MULMOD
#define FIRST_CPU PRV_TABLE_ALU
#define CHUNK_ROWS 4096u
#define SAID_ROWS 256u /* read at once, for lookups */

static const struct cpu_chip *const CHIPS[PRV_TABLE_COUNT] = {
    [PRV_TABLE_ALU] = &PRV_ALU,         [PRV_TABLE_BITWISE] = &PRV_BITWISE,
    [PRV_TABLE_COMPARE] = &PRV_COMPARE, [PRV_TABLE_SHIFT] = &PRV_SHIFT,
    [PRV_TABLE_JUMP] = &PRV_JUMP,       [PRV_TABLE_WORD] = &PRV_WORD,
    [PRV_TABLE_SUBWORD] = &PRV_SUBWORD, [PRV_TABLE_MUL] = &PRV_MUL};

/* Steps of one table; the array is address space that the system backs as it is written.  NULL:
 * they are only counted. */
struct steps {
    struct prv_step *at;
    uint32_t count, cap;
};

/* Times of writing for the words of one region. */
struct times {
    uint32_t base, words;
    uint32_t *at;
};

struct ecall {
    uint32_t ts, pc, number, rows, arguments[4];
    uint32_t before[5]; /* a7, a0 .. a3 */
};

struct recorder {
    const struct rv32_machine *m;
    struct steps steps[PRV_TABLE_COUNT];
    struct prv_step *decoded; /* by word of the text, once it has run */
    struct times image, ram, input;
    uint32_t registers[REGISTERS]; /* times */
    uint32_t sink;                 /* value of register 32 */
    uint32_t *touched; /* addresses outside the image, in order of first use; twice the room */
    uint32_t touched_count, touched_cap;
    struct ecall *ecalls;
    uint32_t ecall_count, ecall_cap;
    uint32_t output_before[RV32_OUTPUT_WORDS];
    struct prv_answers answers;
    const struct prv_riscv_watch *watch; /* or NULL */
    enum td_error error;
    enum prv_riscv_table full;
};

/* ---- recording */

static enum prv_riscv_table table_of(uint32_t op)
{
    static const uint8_t TABLES[OP_IMMEDIATE] = {
        [OP_ADD] = PRV_TABLE_ALU,     [OP_SUB] = PRV_TABLE_ALU,     [OP_XOR] = PRV_TABLE_BITWISE,
        [OP_OR] = PRV_TABLE_BITWISE,  [OP_AND] = PRV_TABLE_BITWISE, [OP_SLL] = PRV_TABLE_SHIFT,
        [OP_SRL] = PRV_TABLE_SHIFT,   [OP_SRA] = PRV_TABLE_SHIFT,   [OP_SLT] = PRV_TABLE_COMPARE,
        [OP_BLT] = PRV_TABLE_COMPARE, [OP_BEQ] = PRV_TABLE_COMPARE, [OP_JAL] = PRV_TABLE_JUMP,
        [OP_JALR] = PRV_TABLE_JUMP,   [OP_LW] = PRV_TABLE_WORD,     [OP_SW] = PRV_TABLE_WORD,
        [OP_LB] = PRV_TABLE_SUBWORD,  [OP_LH] = PRV_TABLE_SUBWORD,  [OP_SB] = PRV_TABLE_SUBWORD,
        [OP_SH] = PRV_TABLE_SUBWORD,  [OP_MUL] = PRV_TABLE_MUL,     [OP_MULH] = PRV_TABLE_MUL,
        [OP_ECALL] = PRV_TABLE_ECALL};
    return TABLES[op % OP_IMMEDIATE];
}

/* The time the word was written, replaced by ts. */
static uint32_t touch(struct recorder *r, uint32_t address, uint32_t ts)
{
    struct times *regions[] = {&r->ram, &r->input, &r->image};
    for (uint32_t i = 0; i < 3; i++) {
        uint32_t word = (address - regions[i]->base) / 4;
        if (address < regions[i]->base || word >= regions[i]->words)
            continue;
        uint32_t before = regions[i]->at[word];
        regions[i]->at[word] = ts;
        if (before == 0 && regions[i] != &r->image) {
            if (r->touched_count == r->touched_cap) {
                r->error = TD_E_LIMIT;
                r->full = PRV_TABLE_MEMORY;
                return 0;
            }
            r->touched[r->touched_count++] = address;
        }
        return before;
    }
    TD_ASSERT(false && "the emulator allowed an address outside its regions");
    return 0;
}

static uint32_t touch_register(struct recorder *r, uint32_t index, uint32_t ts)
{
    uint32_t before = r->registers[index];
    r->registers[index] = ts;
    return before;
}

static void record_step(struct recorder *r, struct prv_step *s, const struct rv32_row *row)
{
    bool immediate = (s->op & OP_IMMEDIATE) != 0, store = false, writes = true;
    enum prv_riscv_table table = table_of(s->op);
    uint32_t kind = s->op % OP_IMMEDIATE;

    s->ts = (uint32_t)row->clk * 4;
    s->next_pc = row->next_pc;
    s->a = row->rs1;
    s->b = immediate ? s->imm : row->rs2;
    s->rd_before = row->rd_before;
    s->rd_after = row->rd_after;
    if (s->rd == REGISTER_SINK) {
        s->rd_before = r->sink;
        s->rd_after = r->sink = r->m->x[REGISTER_SINK];
    }
    if (kind != OP_JAL)
        s->before[0] = touch_register(r, s->rs1, s->ts);
    if (table == PRV_TABLE_WORD || table == PRV_TABLE_SUBWORD) {
        store = kind == OP_SW || kind == OP_SB || kind == OP_SH;
        s->address = s->a + s->imm;
        s->mem_before = row->mem_before;
        s->mem_after = row->mem_after;
        s->before[2] = touch(r, row->address, s->ts + 2);
    } else if (!immediate && table != PRV_TABLE_JUMP) {
        s->before[1] = touch_register(r, s->rs2, s->ts + 1);
    }
    if (table == PRV_TABLE_COMPARE)
        writes = kind == OP_SLT;
    if (store)
        s->rd_before = s->rd_after = row->rs2;
    if (writes)
        s->before[3] = touch_register(r, s->rd, s->ts + 3);
}

static const struct prv_step *decoded_at(struct recorder *r, const struct rv32_row *row)
{
    struct prv_step *step = &r->decoded[(row->pc - r->m->text_address) / 4];
    if (step->op == 0)
        prv_decode(step, &row->insn, row->pc);
    return step;
}

static void keep_row(struct recorder *r, const struct rv32_row *row)
{
    const struct prv_step *decoded = decoded_at(r, row);
    enum prv_riscv_table table = table_of(decoded->op);
    if (r->error != TD_OK || table == PRV_TABLE_ECALL)
        return;
    struct steps *steps = &r->steps[table];
    if (steps->count == steps->cap) {
        r->error = TD_E_LIMIT;
        r->full = table;
        return;
    }
    struct prv_step dropped, *step = steps->at != NULL ? &steps->at[steps->count] : &dropped;
    *step = *decoded;
    record_step(r, step, row);
    steps->count++;
}

static void count_rows(const struct recorder *r, uint32_t rows[PRV_TABLE_COUNT])
{
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        rows[t] = t < FIRST_CPU ? prv_answers_rows(&r->answers, t) : r->steps[t].count;
    rows[PRV_TABLE_MEMORY] = r->touched_count;
    rows[PRV_TABLE_ECALL] = r->ecall_count;
}

static void on_row(void *self, const struct rv32_row *row)
{
    struct recorder *r = self;
    uint32_t rows[PRV_TABLE_COUNT];

    keep_row(r, row);
    if (r->watch != NULL) {
        count_rows(r, rows);
        r->watch->row(r->watch->self, r->m, row, rows);
    }
}

static uint32_t touch_for(void *self, uint32_t address, uint32_t ts)
{
    return touch(self, address, ts);
}

/* What the call's own table needs.  Operands that the emulator is about to refuse are left alone:
 * there will be no trace. */
static void record_call(struct recorder *r, const struct ecall *e)
{
    const struct prv_touch touched = {r, touch_for};
    uint32_t output[RV32_OUTPUT_WORDS];

    if (e->number == TD_CHIP_HALT) {
        if (prv_operand(output, r->m, e->arguments[0], RV32_OUTPUT_WORDS))
            prv_touch_words(&touched, r->output_before, e->arguments[0], RV32_OUTPUT_WORDS,
                            e->ts + 4);
    } else if (!prv_answers_record(&r->answers, r->m, e->ts, e->rows, &touched, &r->full)) {
        r->error = TD_E_LIMIT;
    }
}

static void on_call(void *self, const struct rv32_machine *m, uint32_t number, uint32_t rows,
                    bool done)
{
    struct recorder *r = self;
    if (done || r->error != TD_OK)
        return;
    if (r->ecall_count == r->ecall_cap) {
        r->error = TD_E_LIMIT;
        r->full = PRV_TABLE_ECALL;
        return;
    }
    struct ecall *e = &r->ecalls[r->ecall_count++];
    *e = (struct ecall){.ts = (uint32_t)m->clk * 4, .pc = m->pc, .number = number, .rows = rows};
    e->before[0] = touch_register(r, 17, e->ts);
    for (uint32_t i = 0; i < 4; i++) {
        e->arguments[i] = m->x[10 + i];
        e->before[i + 1] = touch_register(r, 10 + i, e->ts);
    }
    record_call(r, e);
}

/* ---- columns */

struct filling {
    const struct cpu_chip *chip;
    const struct steps *steps;
    uint32_t *columns;
    size_t stride;
};

static void fill_chunk(void *ctx, size_t chunk)
{
    const struct filling *f = ctx;
    uint32_t first = (uint32_t)chunk * CHUNK_ROWS, end = first + CHUNK_ROWS;
    if (end > f->steps->count)
        end = f->steps->count;
    for (uint32_t i = first; i < end; i++)
        f->chip->fill(f->columns + i, f->stride, &f->steps->at[i]);
}

struct building {
    struct prv_riscv_trace *out;
    const struct recorder *r;
    const struct prv_riscv *machine;
    const struct prv_table *fixed;
    struct td_arena *arena;
    struct td_pool *pool;
    uint8_t heights[PRV_TABLE_COUNT];
};

static uint32_t *columns_new(const struct building *b, enum prv_riscv_table table, uint32_t rows)
{
    uint8_t log_rows = b->heights[table];
    size_t words = (size_t)b->machine->chips[table].main_count << log_rows;
    uint32_t *columns = td_arena_get_zeroed(b->arena, words * sizeof *columns, 64);
    TD_ASSERT(rows <= UINT32_C(1) << log_rows);
    b->out->main[table] = (struct prv_table){log_rows, columns};
    b->out->rows[table] = rows;
    return columns;
}

static bool fill_cpu(const struct building *b)
{
    for (uint32_t t = FIRST_CPU; t < PRV_TABLE_COUNT; t++) {
        const struct steps *steps = &b->r->steps[t];
        if (steps->count == 0)
            continue;
        struct filling f = {CHIPS[t], steps, columns_new(b, t, steps->count), 0};
        if (f.columns == NULL)
            return false;
        f.stride = (size_t)1 << b->out->main[t].log_rows;
        td_pool_run(b->pool, fill_chunk, &f, (steps->count + CHUNK_ROWS - 1) / CHUNK_ROWS);
    }
    return true;
}

static bool fill_ecalls(const struct building *b)
{
    const struct recorder *r = b->r;
    uint32_t *cells = columns_new(b, PRV_TABLE_ECALL, r->ecall_count);
    size_t stride = (size_t)1 << b->out->main[PRV_TABLE_ECALL].log_rows;

    for (uint32_t i = 0; i < r->ecall_count && cells != NULL; i++, cells++) {
        const struct ecall *e = &r->ecalls[i];
        cells[ECALL_ON * stride] = 1;
        cells[ECALL_HALT * stride] = e->number == TD_CHIP_HALT;
        cells[ECALL_TS * stride] = e->ts;
        cells[ECALL_PC * stride] = e->pc;
        cells[ECALL_NUMBER * stride] = e->number;
        cells[ECALL_ROWS * stride] = e->rows;
        put_access(cells, stride, ECALL_AT_NUMBER, e->ts, e->before[0]);
        for (uint32_t k = 0; k < 4; k++) {
            put_word(cells, stride, ECALL_ARGUMENTS + 2 * k, e->arguments[k]);
            put_access(cells, stride, ECALL_AT_ARGUMENTS + 2 * k, e->ts, e->before[k + 1]);
        }
    }
    return cells != NULL;
}

static bool fill_answers(const struct building *b)
{
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        uint32_t rows = prv_answers_rows(&b->r->answers, t);
        if (rows == 0)
            continue;
        uint32_t *cells = columns_new(b, t, rows);
        if (cells == NULL)
            return false;
        prv_answers_fill(&b->r->answers, t, cells, (size_t)1 << b->out->main[t].log_rows, b->pool);
    }
    return true;
}

static bool fill_halt(const struct building *b)
{
    const struct ecall *e = &b->r->ecalls[b->r->ecall_count - 1];
    uint32_t *cells = columns_new(b, PRV_TABLE_HALT, RV32_OUTPUT_WORDS);
    size_t stride = (size_t)1 << b->out->main[PRV_TABLE_HALT].log_rows;

    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS && cells != NULL; i++, cells++) {
        cells[HALT_TS * stride] = e->ts;
        cells[HALT_ADDRESS * stride] = e->arguments[0] + 4 * i;
        cells[HALT_LOW * stride] = i == 0 ? e->arguments[0] & UINT16_MAX : 0;
        put_word(cells, stride, HALT_V, b->out->output[i]);
        put_access(cells, stride, HALT_AT, e->ts + 4, b->r->output_before[i]);
    }
    return cells != NULL;
}

static bool fill_image(const struct building *b)
{
    const struct recorder *r = b->r;
    uint32_t words = r->image.words;
    uint32_t *cells = columns_new(b, PRV_TABLE_IMAGE, words + REGISTERS);
    size_t stride = (size_t)1 << b->out->main[PRV_TABLE_IMAGE].log_rows;

    for (uint32_t i = 0; i < words + REGISTERS && cells != NULL; i++, cells++) {
        uint32_t value = 0, last = i < REGISTERS ? r->registers[i] : r->image.at[i - REGISTERS];
        if (i >= REGISTERS)
            memcpy(&value, r->m->image + 4 * (size_t)(i - REGISTERS), sizeof value);
        else if (i > 0)
            value = i == REGISTER_SINK ? r->sink : r->m->x[i];
        cells[IMAGE_LAST * stride] = last;
        put_word(cells, stride, IMAGE_FINAL, value);
    }
    return cells != NULL;
}

#define DIGIT_BITS 14u /* two of them number all words below 2^30 */

/* One pass of a radix sort. */
static void sort_by_digit(uint32_t *to, const uint32_t *from, uint32_t count, uint32_t shift)
{
    const uint32_t mask = (1u << DIGIT_BITS) - 1;
    uint32_t next[(1u << DIGIT_BITS) + 1] = {0};
    for (uint32_t i = 0; i < count; i++)
        next[(from[i] >> shift & mask) + 1]++;
    for (uint32_t digit = 0; digit < mask; digit++)
        next[digit + 1] += next[digit];
    for (uint32_t i = 0; i < count; i++)
        to[next[from[i] >> shift & mask]++] = from[i];
}

static uint32_t last_of(const struct recorder *r, uint32_t address)
{
    const struct times *region = address >= RV32_INPUT_BASE ? &r->input : &r->ram;
    return region->at[(address - region->base) / 4];
}

static bool fill_memory(const struct building *b, struct td_bytes input)
{
    const struct recorder *r = b->r;
    if (r->touched_count == 0)
        return true;
    uint32_t *cells = columns_new(b, PRV_TABLE_MEMORY, r->touched_count);
    size_t stride = (size_t)1 << b->out->main[PRV_TABLE_MEMORY].log_rows;

    sort_by_digit(r->touched + r->touched_count, r->touched, r->touched_count, 2);
    sort_by_digit(r->touched, r->touched + r->touched_count, r->touched_count, 2 + DIGIT_BITS);
    for (uint32_t i = 0; i < r->touched_count && cells != NULL; i++, cells++) {
        uint32_t address = r->touched[i], first = 0, final;
        bool is_input = address >= RV32_INPUT_BASE, linked = i + 1 < r->touched_count;
        uint32_t offset = address - (is_input ? RV32_INPUT_BASE : RV32_RAM_BASE);
        memcpy(&final, (is_input ? r->m->input : r->m->ram) + offset, sizeof final);
        if (is_input)
            memcpy(&first, input.ptr + offset, sizeof first);
        cells[MEMORY_ON * stride] = 1;
        cells[MEMORY_INPUT * stride] = is_input;
        cells[MEMORY_WORD * stride] = offset % (1u << 16) / 4;
        cells[MEMORY_TOP * stride] = offset >> 16;
        cells[MEMORY_LINKED * stride] = linked;
        if (linked)
            cells[MEMORY_GAP * stride] = ((r->touched[i + 1] - address) / 4 - 1) & UINT16_MAX;
        put_word(cells, stride, MEMORY_FIRST, first);
        cells[MEMORY_LAST * stride] = last_of(r, address);
        put_word(cells, stride, MEMORY_FINAL, final);
    }
    return cells != NULL;
}

/* ---- lookups */

/* Entry i of the tuple is at tuple[i * stride].  For a GPU, prover/cuda/trace.c lists the same. */
static inline void count_use(const struct building *b, uint32_t *const *tables, uint32_t bus,
                             const uint32_t *tuple, uint32_t stride)
{
    size_t u16 = (size_t)1 << b->out->main[PRV_TABLE_U16].log_rows; /* as tall as byte */
    uint32_t first = tuple[0], second, third;
    switch (bus) {
    case BUS_PROG:
        first = (first - RV32_IMAGE_BASE) / 4;
        TD_ASSERT(first < UINT32_C(1) << b->out->main[PRV_TABLE_PROGRAM].log_rows);
        tables[PRV_TABLE_PROGRAM][first]++;
        break;
    case BUS_U16:
    case BUS_U14:
    case BUS_U13:
        TD_ASSERT(first < u16);
        tables[PRV_TABLE_U16][(bus == BUS_U16   ? U16_USES
                               : bus == BUS_U14 ? U16_USES_14
                                                : U16_USES_13) *
                                  u16 +
                              first]++;
        break;
    case BUS_TOP:
        TD_ASSERT(first <= TD_KB_P >> 16);
        tables[PRV_TABLE_U16][U16_USES_TOP * u16 + first]++;
        break;
    case BUS_AND:
    case BUS_PAIR:
        second = tuple[stride];
        TD_ASSERT(first <= UINT8_MAX && second <= UINT8_MAX);
        tables[PRV_TABLE_BYTE]
              [(bus == BUS_AND ? BYTE_USES_AND : BYTE_USES_PAIR) * u16 + (second << 8 | first)]++;
        break;
    case BUS_SHIFT:
        second = tuple[stride];
        third = tuple[2 * stride];
        TD_ASSERT(first < 2 && second < 8 && third <= UINT8_MAX);
        tables[PRV_TABLE_BYTE][BYTE_USES_SHIFT * u16 + ((first << 3 | second) << 8 | third)]++;
        break;
    default:
        break;
    }
}

/* One table's; said: room for SAID_ROWS of its rows. */
static void count_said(const struct building *b, uint32_t *const *tables, enum prv_riscv_table t,
                       uint32_t *said)
{
    const struct air_chip *chip = &b->machine->chips[t];
    if (b->out->rows[t] == 0)
        return;
    struct air_rows rows = {.chip = chip,
                            .log_rows = b->out->main[t].log_rows,
                            .stride = (size_t)1 << b->out->main[t].log_rows,
                            .fixed = b->fixed[t].columns,
                            .main = b->out->main[t].columns,
                            .publics = b->out->publics};
    uint32_t step = rows.stride < SAID_ROWS ? (uint32_t)rows.stride : SAID_ROWS;
    for (uint32_t first = 0; first < b->out->rows[t]; first += step) {
        uint32_t left = b->out->rows[t] - first, count = left < step ? left : step;
        const uint32_t *at = said;
        air_rows_says(&rows, first, step, said);
        for (uint32_t i = 0; i < chip->interaction_count; i++) {
            for (uint32_t k = 0; k < count; k++) {
                if (at[k] != 0)
                    count_use(b, tables, chip->interactions[i].bus, at + step + k, step);
            }
            at += (1u + chip->interactions[i].length) * step;
        }
    }
}

static bool count_lookups(const struct building *b)
{
    uint32_t *tables[PRV_TABLE_COUNT] = {NULL}, values = 0;
    for (uint32_t t = PRV_TABLE_PROGRAM; t <= PRV_TABLE_BYTE; t++) {
        if (t != PRV_TABLE_IMAGE && (tables[t] = columns_new(b, t, 0)) == NULL)
            return false;
    }
    for (uint32_t t = PRV_TABLE_HALT; t < PRV_TABLE_COUNT; t++) {
        uint32_t count = air_said_count(&b->machine->chips[t]);
        values = count > values ? count : values;
    }
    struct td_arena_mark mark = td_arena_mark(b->arena);
    uint32_t *said = TD_ARENA_NEW(b->arena, uint32_t, values * SAID_ROWS);
    for (uint32_t t = PRV_TABLE_HALT; t < PRV_TABLE_COUNT && said != NULL; t++)
        count_said(b, tables, t, said);
    td_arena_rewind(b->arena, mark);
    return said != NULL;
}

/* ---- heights */

/* Cells when every table takes the lowest of the heights in `classes` (a bit each) that holds it.
 */
static uint64_t cells_with(uint32_t classes, const struct building *b, const uint32_t *rows,
                           uint8_t *heights)
{
    uint64_t cells = 0;
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        const struct air_chip *chip = &b->machine->chips[t];
        uint8_t log_rows = PRV_LOG_ROWS_MIN;
        heights[t] = b->fixed[t].log_rows;
        if (heights[t] != PRV_ABSENT || rows[t] == 0)
            continue;
        while (rows[t] > UINT32_C(1) << log_rows || (classes >> log_rows & 1) == 0) {
            if (++log_rows > PRV_LOG_ROWS_MAX)
                return UINT64_MAX;
        }
        heights[t] = log_rows;
        cells += (chip->main_count + air_bus_width(chip) + UINT64_C(10)) << log_rows;
    }
    return cells;
}

/* What a height costs, in cells: a verifier that is proven itself reads a row more of each tree for
 * every query, some 100,000 cycles. */
#define HEIGHT_CELLS (UINT64_C(80) << 20)

/* Those that the caller wants; false when a table has more rows, which is then out->full. */
static bool take_heights(struct building *b, const uint32_t *rows, const uint8_t *wanted)
{
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        bool fixed = b->fixed[t].log_rows != PRV_ABSENT;
        uint32_t room = wanted[t] == PRV_ABSENT ? 0 : UINT32_C(1) << wanted[t];
        b->heights[t] = wanted[t];
        b->out->full = t;
        if (fixed ? b->fixed[t].log_rows != wanted[t] : rows[t] > room)
            return false;
    }
    return true;
}

/* A proof has at most PRV_HEIGHTS_MAX heights, of which the fixed tables take some: choose the
 * others for the fewest cells. */
static void choose_heights(struct building *b, const uint32_t *rows)
{
    const uint32_t end = UINT32_C(1) << (PRV_LOG_ROWS_MAX + 1);
    uint32_t fixed = 0, best = 0;
    uint64_t least = UINT64_MAX;
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        if (b->fixed[t].log_rows != PRV_ABSENT)
            fixed |= UINT32_C(1) << b->fixed[t].log_rows;
    }
    for (uint32_t more = 0; more < end; more += UINT32_C(1) << PRV_LOG_ROWS_MIN) {
        uint32_t classes = fixed | more;
        if ((more & fixed) != 0 || __builtin_popcount(classes) > (int)PRV_HEIGHTS_MAX)
            continue;
        uint64_t cells = cells_with(classes, b, rows, b->heights);
        if (cells != UINT64_MAX)
            cells += HEIGHT_CELLS * (uint64_t)__builtin_popcount(classes);
        best = cells < least ? classes : best;
        least = cells < least ? cells : least;
    }
    TD_ASSERT(least != UINT64_MAX);
    cells_with(best, b, rows, b->heights);
}

/* ---- the run */

static bool times_new(struct times *t, uint32_t base, uint32_t bytes, struct td_arena *arena)
{
    *t = (struct times){.base = base, .words = bytes / 4};
    t->at = td_arena_get(arena, (size_t)t->words * sizeof *t->at, 64);
    return t->at != NULL;
}

/* The arena's fresh pages are zeros already, so nothing here touches what a run does not need. */
static bool recorder_init(struct recorder *r, const struct rv32_machine *m, uint32_t log_rows_max,
                          bool keeps, struct td_arena *arena)
{
    uint32_t cap = UINT32_C(1) << log_rows_max;
    *r = (struct recorder){.m = m, .touched_cap = cap, .ecall_cap = cap};
    for (uint32_t t = FIRST_CPU; t < PRV_TABLE_COUNT; t++) {
        r->steps[t].cap = cap;
        if (keeps &&
            (r->steps[t].at = td_arena_get(arena, cap * sizeof *r->steps[t].at, 64)) == NULL)
            return false;
    }
    r->decoded = td_arena_get(arena, m->text_words * sizeof *r->decoded, 64);
    r->touched = td_arena_get(arena, 2 * sizeof *r->touched * cap, 64);
    r->ecalls = td_arena_get(arena, cap * sizeof *r->ecalls, 64);
    return r->decoded != NULL && r->touched != NULL && r->ecalls != NULL &&
           prv_answers_start(&r->answers, cap, arena) &&
           times_new(&r->image, RV32_IMAGE_BASE, m->image_bytes, arena) &&
           times_new(&r->ram, RV32_RAM_BASE, m->ram_bytes, arena) &&
           times_new(&r->input, RV32_INPUT_BASE, m->input_bytes, arena);
}

/* In place of fill_cpu, fill_answers and count_lookups. */
static void leave_to_log(const struct building *b, const uint32_t *rows, struct prv_riscv_log *log)
{
    for (uint32_t t = PRV_TABLE_PROGRAM; t <= PRV_TABLE_BYTE; t++)
        b->out->main[t].log_rows = b->heights[t];
    for (uint32_t t = FIRST_CALL; t < PRV_TABLE_COUNT; t++) {
        struct prv_records steps = {b->r->steps[t].at, rows[t], sizeof(struct prv_step)};
        if (rows[t] == 0)
            continue;
        b->out->main[t].log_rows = b->heights[t];
        b->out->rows[t] = rows[t];
        log->tables[t] = t < FIRST_CPU ? prv_answers_records(&b->r->answers, t) : steps;
    }
}

static enum td_error build(struct prv_riscv_trace *out, struct prv_riscv_log *log,
                           const struct recorder *r, const struct prv_riscv *machine,
                           const struct prv_table *fixed, const uint8_t *log_rows,
                           struct td_bytes input, struct td_pool *pool, struct td_arena *arena)
{
    struct building b = {out, r, machine, fixed, arena, pool, {0}};
    uint32_t rows[PRV_TABLE_COUNT];
    count_rows(r, rows);
    if (log_rows == NULL)
        choose_heights(&b, rows);
    else if (!take_heights(&b, rows, log_rows))
        return TD_E_LIMIT;
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++) {
        out->output[i] = r->m->output[i];
        out->publics[2 * i].v = r->m->output[i] & UINT16_MAX;
        out->publics[2 * i + 1].v = r->m->output[i] >> 16;
    }
    if (log != NULL)
        leave_to_log(&b, rows, log);
    bool fits = (log != NULL || (fill_cpu(&b) && fill_answers(&b))) && fill_ecalls(&b) &&
                fill_halt(&b) && fill_image(&b) && fill_memory(&b, input) &&
                (log != NULL || count_lookups(&b));
    return fits ? TD_OK : TD_E_NOMEM;
}

struct run {
    struct td_arena scratch; /* mapped, whatever comes of it */
    struct rv32_machine m;
    struct recorder r;
    bool dense; /* large pages: without filling, first touches of small ones are much of the time */
};

/* keeps: steps, for build. */
static enum td_error run_recorded(struct prv_riscv_trace *out, struct run *run,
                                  const struct rv32_program *program, struct td_bytes input,
                                  uint32_t log_rows_max, bool keeps,
                                  const struct prv_riscv_watch *observer)
{
    size_t steps = sizeof(struct prv_step) * (PRV_TABLE_COUNT - FIRST_CPU) + sizeof(struct ecall) +
                   8 + prv_answers_row_bytes();
    size_t footprint = rv32_footprint(program, RV32_RAM_BYTES_MAX);
    size_t room = 2 * footprint + 2 * input.len + (steps << log_rows_max) +
                  program->text_words * sizeof(struct prv_step) + (1u << 20);

    *out = (struct prv_riscv_trace){.stop = RV32_STOP_COUNT};
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        out->main[t].log_rows = PRV_ABSENT;
    if (td_mem_arena_new(&run->scratch, room) != TD_OK)
        return TD_E_NOMEM;
    if (run->dense)
        td_mem_arena_dense(&run->scratch);
    void *memory = td_arena_get(&run->scratch, footprint, 64);
    uint8_t *own = td_arena_get(&run->scratch, input.len, 64);
    TD_ASSERT(memory != NULL && own != NULL);
    if (input.len > 0)
        memcpy(own, input.ptr, input.len);
    enum td_error err = rv32_init(&run->m, program, memory, RV32_RAM_BYTES_MAX, own, input.len);
    if (err != TD_OK)
        return err;
    if (!recorder_init(&run->r, &run->m, log_rows_max, keeps, &run->scratch))
        return TD_E_NOMEM;
    run->r.watch = observer;
    struct rv32_watch watch = {.self = &run->r, .row = on_row, .call = on_call};
    out->stop = rv32_run_watched(&run->m, RV32_CLK_END, &watch);
    out->stop_pc = run->m.pc;
    out->stop_fault = run->m.fault;
    out->full = run->r.full;
    out->cycles = run->m.clk;
    memcpy(out->output, run->m.output, sizeof out->output);
    if (run->r.error != TD_OK)
        return run->r.error;
    return out->stop == RV32_STOP_HALT ? TD_OK : TD_E_MALFORMED;
}

enum td_error prv_riscv_run(struct prv_riscv_trace *out, const struct prv_riscv *machine,
                            const struct rv32_program *program, const struct prv_table *fixed,
                            struct td_bytes input, uint32_t log_rows_max, const uint8_t *log_rows,
                            struct td_pool *pool, struct td_arena *arena)
{
    struct run run = {.scratch = {0}};
    enum td_error err = run_recorded(out, &run, program, input, log_rows_max, true, NULL);
    if (err == TD_OK)
        err = build(out, NULL, &run.r, machine, fixed, log_rows, input, pool, arena);
    td_mem_arena_free(&run.scratch);
    return err;
}

enum td_error prv_riscv_record(struct prv_riscv_trace *out, struct prv_riscv_log *log,
                               const struct prv_riscv *machine, const struct rv32_program *program,
                               const struct prv_table *fixed, struct td_bytes input,
                               uint32_t log_rows_max, const uint8_t *log_rows, struct td_pool *pool,
                               struct td_arena *arena)
{
    struct run run = {.dense = true};
    enum td_error err = run_recorded(out, &run, program, input, log_rows_max, true, NULL);
    *log = (struct prv_riscv_log){.memory = run.scratch};
    return err != TD_OK ? err
                        : build(out, log, &run.r, machine, fixed, log_rows, input, pool, arena);
}

enum td_error prv_riscv_count(struct prv_riscv_trace *out, const struct rv32_program *program,
                              struct td_bytes input, uint32_t log_rows_max,
                              const struct prv_riscv_watch *watch)
{
    struct run run = {.scratch = {0}};
    enum td_error err = run_recorded(out, &run, program, input, log_rows_max, false, watch);
    if (err == TD_OK)
        count_rows(&run.r, out->rows);
    td_mem_arena_free(&run.scratch);
    return err;
}
