/* Each word's time of writing is remembered in its line's row, which its number finds. */
#include "prover/machine/record.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/host/mem.h"
#include "executor/rv32/loop_parts.h"
#include "prover/machine/poseidon2.h"
#include "prover/machine/rows.h"
#include "prover/machine/secp.h"

#define A0 10u
#define A7 17u
#define CACHE_LINE_BYTES 64u
#define PREFETCH_BYTES 1024u
#define INLINE static inline __attribute__((always_inline))
#define PERIOD_CLKS (UINT32_C(1) << (REFRESH_LOG_PERIOD - 2))

enum td_error prv_record_fail(struct prv_recorder *r, enum td_error error, const char *format, ...)
{
    if (r->error == TD_OK) {
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(r->text, PRV_TRACE_TEXT_BYTES, format, arguments);
        va_end(arguments);
        r->error = error;
    }
    return r->error;
}

static __attribute__((cold, noinline)) void lack_rows(struct prv_recorder *r,
                                                      enum prv_riscv_table kind)
{
    prv_record_fail(r, TD_E_LIMIT,
                    "the segment needs more than the %" PRIu32
                    " rows that its shape has for table %s",
                    r->capacity[kind], r->machine->chips[kind].name);
}

INLINE bool add_rows(struct prv_recorder *r, enum prv_riscv_table kind, uint32_t count)
{
    if (count > r->capacity[kind] - r->rows[kind]) {
        lack_rows(r, kind);
        return false;
    }
    r->rows[kind] += count;
    return true;
}

bool prv_record_rows(struct prv_recorder *r, enum prv_riscv_table kind, uint32_t count)
{
    return add_rows(r, kind, count);
}

/* ---- times */

static __attribute__((cold, noinline)) struct prv_line_row *lack_line(struct prv_recorder *r,
                                                                      uint32_t address)
{
    prv_record_fail(r, TD_E_MALFORMED, "the segment touches 0x%08" PRIx32 " but lacks its line",
                    address);
    return r->lines; /* there will be no trace */
}

/* Place 0 is the registers' first line, at which no address of memory lies. */
INLINE struct prv_line_row *line_at(struct prv_recorder *r, uint32_t address)
{
    const uint32_t place = r->places[address / PRV_LINE_BYTES % PRV_TREE_LINES];
    return place != 0 ? &r->lines[place] : lack_line(r, address);
}

/* Returns the time before. */
INLINE uint32_t renew(uint32_t *time, uint32_t ts)
{
    const uint32_t before = *time;
    *time = ts;
    return before;
}

INLINE uint32_t touch(struct prv_recorder *r, uint32_t address, uint32_t ts)
{
    return renew(&line_at(r, address)->last[address % PRV_LINE_BYTES / 4], ts);
}

static void touch_words(void *self, uint32_t *before, uint32_t address, uint32_t count, uint32_t ts)
{
    for (uint32_t i = 0; i < count;) {
        uint32_t *last = line_at(self, address + 4 * i)->last;
        for (uint32_t k = (address / 4 + i) % PRV_LINE_WORDS; k < PRV_LINE_WORDS && i < count; k++)
            before[i++] = renew(&last[k], ts);
    }
}

/* The refreshes that are due before ts; the register has had `value` since its last access. */
static void refresh(struct prv_recorder *r, uint32_t index, uint32_t ts, uint32_t value)
{
    for (uint32_t *period = &r->periods[index]; prv_refresh_time(*period) < ts; ++*period) {
        uint32_t before = renew(&r->times[index], prv_refresh_time(*period));
        r->refreshes[REGISTERS * *period + index] = (struct prv_refresh){before, value};
    }
}

static void refresh_all(struct prv_recorder *r)
{
    for (uint32_t i = 0; i < REGISTERS; i++)
        refresh(r, i, 4 * (uint32_t)r->m.clk, r->m.x[i]);
}

INLINE uint32_t touch_register(struct prv_recorder *r, uint32_t index, uint32_t ts, uint32_t value)
{
    if (prv_refresh_time(r->periods[index]) < ts)
        refresh(r, index, ts, value);
    return renew(&r->times[index], ts);
}

/* ---- instructions and calls */

/* The log is far larger than any cache. Fetching the place of later rows overlaps with the run,
 * where copies past the caches would stall it. */
INLINE void fetch_ahead(const void *to, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += CACHE_LINE_BYTES)
        __builtin_prefetch((const uint8_t *)to + PREFETCH_BYTES + at, 1);
}

/* `is_fresh`: no register has a refresh due. */
INLINE uint32_t touch_operand(struct prv_recorder *r, bool is_fresh, uint32_t index, uint32_t ts,
                              uint32_t value)
{
    return is_fresh ? renew(&r->times[index], ts) : touch_register(r, index, ts, value);
}

INLINE void record_step(struct prv_recorder *r, const struct rv32_row *row, bool is_fresh)
{
    const enum prv_riscv_table original = prv_table_of_op(row->insn.op);
    const enum prv_riscv_table table = prv_table_of_row(row);
    struct prv_step s;

    if (!add_rows(r, table, 1))
        return;
    struct prv_step *to = &r->steps[table][r->rows[table] - 1];
    prv_decode(&s, &row->insn, row->pc);
    const bool immediate = (s.op & OP_IMMEDIATE) != 0;
    const uint32_t kind = s.op % OP_IMMEDIATE;
    s.ts = (uint32_t)row->clk * 4;
    s.a = row->rs1;
    s.address = s.a + (uint32_t)row->insn.imm;
    s.b = immediate ? s.imm : row->rs2;
    s.rd_before = row->rd_before;
    s.rd_after = row->rd_after;
    s.before[0] = touch_operand(r, is_fresh, s.rs1, s.ts, s.a);
    if (original == PRV_TABLE_WORD || original == PRV_TABLE_SUBWORD) {
        s.mem_before = row->mem_before;
        s.mem_after = row->mem_after;
        s.before[2] = touch(r, row->address, s.ts + 2);
    } else if (!immediate && original != PRV_TABLE_JUMP) {
        s.before[1] = touch_operand(r, is_fresh, s.rs2, s.ts + 1, s.b);
    }
    if (kind == OP_SW || kind == OP_SB || kind == OP_SH) {
        s.rd_before = s.rd_after = row->rs2;
    } else if (!is_fresh && s.rd == REGISTER_SINK) {
        s.rd_before = r->sink;
        s.rd_after = r->sink = r->m.x[REGISTER_SINK];
    }
    if (kind != OP_BEQ && kind != OP_BLT)
        s.before[3] = touch_operand(r, is_fresh, s.rd, s.ts + 3, s.rd_before);
    if (row->user) {
        s.code = r->m.context.code;
        s.base = r->m.context.base;
        s.pages = r->m.context.pages & 0xFFFu;
    }
    fetch_ahead(to, sizeof s);
    *to = s;
}

static void record_fetch(struct prv_recorder *r, const struct rv32_row *row)
{
    const uint32_t code = r->m.context.code;
    uint32_t *latest = &r->fetched[prv_fetch_place(code, row->pc)], length;
    memcpy(&length, rv32_memory_at(&r->m, rv32_length_address(code), 4, false), 4);
    const struct prv_fetch *known = *latest != 0 ? &r->fetches[*latest - 1] : NULL;
    if (known == NULL || known->code != code || known->word != row->word) {
        if (!prv_record_rows(r, PRV_TABLE_FETCH, 1))
            return;
        *latest = r->rows[PRV_TABLE_FETCH];
        r->fetches[*latest - 1] =
            (struct prv_fetch){.code = code, .pc = row->pc, .word = row->word, .length = length};
    }
    r->fetches[*latest - 1].uses++;
}

/* A fetch follows all other accesses to its words.  Returns the time before. */
static uint32_t touch_code(struct prv_recorder *r, uint32_t address, uint32_t value)
{
    const uint32_t before = touch(r, address, 0);
    touch(r, address, before + 1);
    if (memcmp(rv32_memory_at(&r->m, address, 4, false), &value, 4) != 0)
        prv_record_fail(r, TD_E_MALFORMED, "the segment changes a program's code at 0x%08" PRIx32,
                        address);
    return before;
}

/* After its slice, which has touched neither tp nor the context. */
static void record_enter(struct prv_recorder *r, const struct rv32_row *row)
{
    struct prv_enter *e = &r->enters[r->rows[PRV_TABLE_ENTER] - 1];
    *e = (struct prv_enter){.ts = (uint32_t)row->clk * 4,
                            .pc = row->pc,
                            .tp = r->m.x[EXEC_REG_TP],
                            .from = r->m.context};
    memcpy(&e->to, rv32_memory_at(&r->m, e->tp, sizeof e->to, false), sizeof e->to);
    e->tp_before = touch_register(r, EXEC_REG_TP, e->ts, e->tp);
    touch_words(r, e->before, e->tp, RV32_CONTEXT_WORDS, e->ts + 2);
}

static void on_row(void *self, const struct rv32_row *row)
{
    struct prv_recorder *r = self;
    const enum prv_riscv_table table = prv_table_of_row(row);
    /* A slice can outlast the segment's clocks, and with them its refreshes. */
    if (r->error != TD_OK || row->clk >= r->clk_end || table == PRV_TABLE_ECALL)
        return;
    if (table != PRV_TABLE_ENTER)
        record_step(r, row, false);
    else if (add_rows(r, table, 1))
        record_enter(r, row);
    if (row->user && r->error == TD_OK)
        record_fetch(r, row);
}

INLINE void log_row(void *self, const struct rv32_row *row)
{
    record_step(self, row, true);
}

/* What the call's own table needs.  Operands that the emulator is about to refuse are left alone:
 * there will be no trace. */
static void record_call(struct prv_recorder *r, const struct prv_ecall *e)
{
    const struct prv_touch touched = {r, touch_words};
    uint32_t output[RV32_OUTPUT_WORDS];

    if (e->number != TD_CHIP_HALT) {
        bool kept = prv_answers_record(&r->answers, &r->m, e->ts, e->rows, &touched);
        TD_ASSERT(kept); /* its rows were counted before */
        if (!r->is_plain && (e->number == TD_CHIP_P2_ABSORB || e->number == TD_CHIP_P2_PATH))
            r->m.permuted = ((struct prv_p2_trace *)r->answers.traces[PRV_TABLE_P2_CALL])->state;
    } else if (prv_operand(output, &r->m, e->arguments[0], RV32_OUTPUT_WORDS)) {
        prv_touch_words(&touched, r->output_before, e->arguments[0], RV32_OUTPUT_WORDS, e->ts + 4);
    }
}

static void on_points(void *self, const struct rv32_machine *m)
{
    struct prv_recorder *r = self;
    if (r->error == TD_OK)
        prv_secp_finish(r->answers.traces[PRV_TABLE_SECP], m);
}

static void on_call(void *self, const struct rv32_machine *m, uint32_t number, uint32_t rows,
                    bool done)
{
    struct prv_recorder *r = self;
    struct prv_call_use use;

    if (r->error != TD_OK)
        return;
    if (done) {
        if (rv32_call_has_links(number)) /* its rows are known only now */
            r->ecalls[r->rows[PRV_TABLE_ECALL] - 1].rows = rows;
        return;
    }
    if (!prv_record_rows(r, PRV_TABLE_ECALL, 1))
        return;
    prv_call_use(&use, m, rows);
    for (uint32_t t = 0; t < PRV_TABLE_ALU; t++) {
        if (!add_rows(r, t, use.rows[t]))
            return;
    }
    struct prv_ecall *e = &r->ecalls[r->rows[PRV_TABLE_ECALL] - 1];
    *e =
        (struct prv_ecall){.ts = (uint32_t)m->clk * 4, .pc = m->pc, .number = number, .rows = rows};
    e->before[0] = touch_register(r, A7, e->ts, number);
    for (uint32_t i = 0; i < 4; i++) {
        e->arguments[i] = m->x[A0 + i];
        e->before[i + 1] = touch_register(r, A0 + i, e->ts, e->arguments[i]);
    }
    if (!rv32_call_has_links(number))
        record_call(r, e);
}

static void on_link(void *self, struct rv32_link *link)
{
    struct prv_recorder *r = self;
    const uint32_t kind = link->kind;
    const size_t bytes = rv32_link_bytes(kind);

    if (r->error != TD_OK || !add_rows(r, PRV_TABLE_LINKS + kind, 1))
        return;
    for (struct rv32_access *a = link->accesses; a < link->accesses + RV32_ACCESS_COUNTS[kind];
         a++) {
        if (a->address != 0)
            a->then = touch(r, a->address, link->ts + a->sub);
    }
    if (kind == RV32_LINK_CALL) {
        for (uint32_t i = 0; i < RV32_EVM_REGISTERS; i++)
            link->call.then[i] =
                touch_register(r, RV32_EVM_FIRST_REGISTER + i, link->ts, link->call.before[i]);
        link->call.then[RV32_EVM_REGISTERS] =
            touch_register(r, A0, link->ts, link->call.arguments[0]);
    }
    uint8_t *to = r->links[kind] + (r->rows[PRV_TABLE_LINKS + kind] - 1) * bytes;
    fetch_ahead(to, bytes);
    memcpy(to, link, bytes);
}

/* ---- what a segment must be before anything is sized by it */

static enum td_error check_shape(struct prv_recorder *r, const struct prv_segment *s)
{
    uint64_t rows = 0;
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        uint8_t log = s->log_rows[t], fixed = prv_fixed_log_rows(t);
        bool in_range =
            log == PRV_ABSENT || (t < r->machine->machine.chip_count && log >= PRV_LOG_ROWS_MIN &&
                                  log <= prv_machine_set(&r->machine->machine)->log_rows_max);
        if (!in_range || (fixed != PRV_ABSENT && log != fixed))
            return prv_record_fail(r, TD_E_MALFORMED, "table %s cannot have 2^%u rows",
                                   r->machine->chips[t].name, log);
    }
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        r->capacity[t] = prv_table_capacity(s->log_rows, t);
        rows += r->capacity[t];
    }
    /* These have more than one clock a row. */
    rows += r->capacity[PRV_TABLE_ENTER] +
            (uint64_t)(RV32_JUMP_COUNT - 1) *
                (r->capacity[PRV_TABLE_USER_JUMP] + r->capacity[PRV_TABLE_USER_BRANCH] +
                 r->capacity[PRV_TABLE_USER_COMPARE]);
    _Static_assert(PRV_BASE_TABLES << PRV_LOG_ROWS_MAX < RV32_CLK_END - RV32_CLK_FIRST &&
                       RV32_JUMP_COUNT * PRV_TABLE_COUNT << PRV_SLOT_LOG_ROWS <
                           RV32_CLK_END - RV32_CLK_FIRST,
                   "every clock has a row, so time cannot wrap");
    if (s->clocks > rows)
        return prv_record_fail(r, TD_E_LIMIT,
                               "the segment has %" PRIu32 " clocks, more than its shape has rows",
                               s->clocks);
    return prv_record_rows(r, PRV_TABLE_REFRESH, (uint32_t)prv_refresh_rows(s->clocks)) ? TD_OK
                                                                                        : r->error;
}

static enum td_error check_start(struct prv_recorder *r, const struct rv32_program *program,
                                 const struct prv_segment *s)
{
    if (s->pc_in % 4 != 0 || (s->pc_in - program->text_address) / 4 >= program->text_words)
        return prv_record_fail(r, TD_E_MALFORMED,
                               "the segment starts at 0x%08" PRIx32 ", which is no instruction",
                               s->pc_in);
    if (s->input_bytes % 4 != 0 || s->input_bytes > RV32_INPUT_BYTES_MAX)
        return prv_record_fail(r, TD_E_MALFORMED, "no run has an input of %" PRIu32 " bytes",
                               s->input_bytes);
    for (uint32_t i = 0; i < s->line_count; i++) {
        uint32_t number = s->lines[i].number;
        if (number >= PRV_TREE_LINES || (i > 0 && number <= s->lines[i - 1].number))
            return prv_record_fail(r, TD_E_MALFORMED,
                                   "the segment's line %" PRIu32 " is out of order or of range", i);
    }
    if (s->line_count < PRV_REGISTER_LINES ||
        s->lines[PRV_REGISTER_LINES - 1].number != PRV_REGISTER_LINES - 1 ||
        s->lines[0].words[0] != 0)
        return prv_record_fail(r, TD_E_MALFORMED,
                               "the segment lacks a line of the registers, or x0 is not zero");
    return prv_record_rows(r, PRV_TABLE_LINE, s->line_count) ? TD_OK : r->error;
}

/* ---- memory */

/* Room for as many rows as the shape has of a table; *good becomes false without it. */
static void *room_for(const struct prv_recorder *r, bool *good, struct td_arena *arena,
                      enum prv_riscv_table table, size_t row_bytes)
{
    void *at = td_arena_get(arena, r->capacity[table] * row_bytes, 64);
    *good = *good && at != NULL;
    return at;
}

/* The arena may hold an earlier log.  Rows are written whole; only lines begin as zeros. */
static bool log_new(struct prv_recorder *r, struct td_arena *arena)
{
    r->lines = TD_ARENA_NEW(arena, struct prv_line_row, r->rows[PRV_TABLE_LINE]);
    bool good = r->lines != NULL;
    for (uint32_t t = PRV_TABLE_ALU; t < PRV_TABLE_COUNT; t++)
        if (prv_table_has_steps(t))
            r->steps[t] = room_for(r, &good, arena, t, sizeof(struct prv_step));
    for (uint32_t kind = 0; kind < RV32_LINK_KINDS; kind++)
        r->links[kind] = room_for(r, &good, arena, PRV_TABLE_LINKS + kind, rv32_link_bytes(kind));
    r->ecalls = room_for(r, &good, arena, PRV_TABLE_ECALL, sizeof *r->ecalls);
    r->refreshes = room_for(r, &good, arena, PRV_TABLE_REFRESH, sizeof *r->refreshes);
    r->enters = room_for(r, &good, arena, PRV_TABLE_ENTER, sizeof *r->enters);
    r->fetches = room_for(r, &good, arena, PRV_TABLE_FETCH, sizeof *r->fetches);
    return good && prv_answers_start(&r->answers, r->capacity, arena);
}

/* A fresh mapping: the guest must find zeros outside its lines, and touches few of the pages. */
static bool machine_new(struct prv_recorder *r, struct td_arena *guest,
                        const struct rv32_program *program, uint32_t input_bytes)
{
    size_t footprint = rv32_footprint(program, RV32_RAM_BYTES_MAX);
    const size_t place_bytes = PRV_TREE_LINES * sizeof *r->places;
    if (td_mem_arena_new(guest, footprint + 2 * (size_t)input_bytes + place_bytes + 256) != TD_OK)
        return false;
    void *memory = td_arena_get(guest, footprint, 64);
    uint8_t *input = td_arena_get(guest, input_bytes, 64);
    r->fetched = td_arena_get(guest, input_bytes, 64);
    r->places = td_arena_get(guest, place_bytes, 64);
    return rv32_init(&r->m, program, memory, RV32_RAM_BYTES_MAX, input, input_bytes) == TD_OK;
}

/* Where the emulator has a line's word.  NULL: nowhere, as behind register 32 and behind the end of
 * the image or the input. */
static void *word_of(struct prv_recorder *r, uint32_t number, uint32_t word, bool write)
{
    uint32_t index = number * PRV_LINE_WORDS + word;
    if (prv_line_space(number) == SPACE_REGISTERS)
        return index < REGISTERS ? &r->m.x[index] : NULL;
    return rv32_memory_at(&r->m, 4 * index, 4, write);
}

static enum td_error load_line(struct prv_recorder *r, uint32_t row, const struct prv_line *line)
{
    uint32_t address = line->number * PRV_LINE_BYTES;
    if (word_of(r, line->number, 0, false) == NULL)
        return prv_record_fail(r, TD_E_MALFORMED,
                               "the segment has a line at 0x%08" PRIx32 ", which is unmapped",
                               address);
    for (uint32_t k = 0; k < PRV_LINE_WORDS; k++) {
        void *to = word_of(r, line->number, k, true);
        const void *text = to == NULL ? word_of(r, line->number, k, false) : NULL;
        if (to != NULL)
            memcpy(to, &line->words[k], 4);
        if (text != NULL && memcmp(text, &line->words[k], 4) != 0)
            return prv_record_fail(r, TD_E_MALFORMED,
                                   "the segment is of another program: the text differs at "
                                   "0x%08" PRIx32,
                                   address + 4 * k);
        r->lines[row].first[k] = r->lines[row].final[k] = line->words[k];
    }
    r->lines[row].number = line->number;
    r->places[line->number] = row;
    return TD_OK;
}

static void read_final_words(struct prv_recorder *r)
{
    for (struct prv_line_row *line = r->lines; line < r->lines + r->rows[PRV_TABLE_LINE]; line++) {
        for (uint32_t k = 0; k < PRV_LINE_WORDS; k++) {
            const void *from = word_of(r, line->number, k, false);
            if (from != NULL)
                memcpy(&line->final[k], from, 4);
        }
    }
}

/* ---- the run */

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpedantic" /* labels as values */
#define RV32_LOGGED 1
#define RV32_WATCHED 0
#define RV32_METERED 0
#include "executor/rv32/loop.h"
#pragma GCC diagnostic pop

/* The fast loop runs up to the instruction in which the next refresh falls. That one is watched,
 * and so is whatever else it stops at. */
static enum rv32_stop run_clocks(struct prv_recorder *r)
{
    struct rv32_watch watch = {
        .self = r, .row = on_row, .call = on_call, .link = on_link, .points = on_points};
    struct rv32_machine *m = &r->m;
    struct rv32_points points;
    enum rv32_stop stop = RV32_STOP_LIMIT;

    while (stop == RV32_STOP_LIMIT && m->clk < r->clk_end && r->error == TD_OK) {
        const uint64_t due = (m->clk + PERIOD_CLKS - 1) / PERIOD_CLKS * PERIOD_CLKS;
        refresh_all(r);
        rv32_points_begin(m, &points, &watch);
        if (!r->is_plain)
            stop = run_logged(m, due < r->clk_end ? due : r->clk_end, &watch);
        rv32_points_end(m);
        r->sink = m->x[REGISTER_SINK];
        /* A call waits until the limit leaves room for its rows. */
        const uint64_t clk = m->clk;
        for (uint64_t end = clk + 1; stop == RV32_STOP_LIMIT && m->clk == clk; end++) {
            if (end > r->clk_end)
                return stop;
            stop = rv32_run_watched(m, end, &watch);
        }
    }
    return stop;
}

static enum td_error run(struct prv_recorder *r, const struct prv_segment *s)
{
    uint64_t clk_end = (uint64_t)RV32_CLK_FIRST + s->clocks;

    for (uint32_t i = 0; i < s->line_count; i++) {
        if (load_line(r, i, &s->lines[i]) != TD_OK)
            return r->error;
    }
    r->m.pc = s->pc_in;
    r->clk_end = clk_end;
    const enum rv32_stop stop = run_clocks(r);
    if (stop != RV32_STOP_HALT && stop != RV32_STOP_LIMIT)
        return prv_record_fail(r, TD_E_MALFORMED,
                               "the segment traps: %s, 0x%08" PRIx32 " at pc 0x%08" PRIx32,
                               rv32_stop_text(stop), r->m.fault, r->m.pc);
    if (r->m.clk != clk_end)
        return prv_record_fail(r, TD_E_MALFORMED,
                               "the segment's last clock lies %s at pc 0x%08" PRIx32,
                               stop == RV32_STOP_HALT ? "behind the halt"
                               : r->m.clk > clk_end   ? "inside a slice or call that returns"
                                                      : "inside the call",
                               r->m.pc);
    refresh_all(r);
    for (uint32_t i = 0; i < REGISTERS; i++)
        r->lines[i / PRV_LINE_WORDS].last[i % PRV_LINE_WORDS] = r->times[i];
    for (struct prv_fetch *f = r->fetches; f < r->fetches + r->rows[PRV_TABLE_FETCH]; f++) {
        f->length_before = touch_code(r, rv32_length_address(f->code), f->length);
        f->word_before = touch_code(r, rv32_text_address(f->code, f->pc), f->word);
    }
    read_final_words(r);
    return r->error;
}

enum td_error prv_record_check(struct prv_recorder *r, const struct rv32_program *program,
                               const struct prv_segment *segment)
{
    return check_shape(r, segment) == TD_OK ? check_start(r, program, segment) : r->error;
}

enum td_error prv_record(struct prv_recorder *r, const struct rv32_program *program,
                         const struct prv_segment *segment, struct td_arena *arena)
{
    struct td_arena guest = {0};
    enum td_error err = log_new(r, arena) && machine_new(r, &guest, program, segment->input_bytes)
                            ? run(r, segment)
                            : prv_record_fail(r, TD_E_NOMEM, "no memory to run the segment in");
    td_mem_arena_free(&guest);
    return err;
}
