#include "prover/segment/planner.h"

#include <stdlib.h>

#include "base/host/mem.h"
#include "prover/segment/counter.h"
#include "prover/segment/encoding.h"
#include "prover/segment/heights.h"
#include "prover/segment/run_tree.h"

#define STEP_CLKS 256u /* between possible cuts: under a thousandth of a small segment */
#define DIGIT_BITS 13u /* half of a line's number */
#define ROWS_MAX (UINT32_C(1) << PRV_LOG_ROWS_MAX)

struct shape {
    uint32_t number;
    uint64_t cells; /* or the cost of free heights */
    uint8_t log_rows[PRV_TABLE_COUNT];
    uint32_t capacity[PRV_TABLE_COUNT];
};

struct prv_planner {
    const struct prv_machine *machine;
    struct prv_plan_options options;
    bool grows;                               /* it has one shape, which grows with the segment */
    struct shape shapes[PRV_CATALOGUE_COUNT]; /* those within the budget */
    uint32_t shape_count;
    uint32_t row_cells[PRV_TABLE_COUNT];
    struct prv_counter counter;
    struct prv_run_tree tree;
    struct td_arena scratch; /* mapped: of one segment */
    uint32_t index;
    bool ended;
};

/* ---- where to cut */

struct cut {
    struct shape shape; /* without cells: none yet */
    uint64_t cells_used;
    struct prv_point point;
};

/* The shapes that still hold the segment. */
struct candidates {
    const struct shape *shapes[PRV_CATALOGUE_COUNT];
    uint32_t count;
    uint32_t capacity[PRV_TABLE_COUNT]; /* the least of theirs */
    struct shape grown;
    uint64_t trusted_cost; /* below it `grown` is taken to be within the budget */
    bool is_careful;       /* that stays 0 */
};

static bool fits(const uint32_t rows[PRV_TABLE_COUNT], const uint32_t capacity[PRV_TABLE_COUNT])
{
    uint32_t over = 0;
    for (uint32_t t = 0; t < PRV_TABLE_COPIES; t++)
        over |= rows[t] > capacity[t];
    return over == 0;
}

static uint64_t cells_used(const struct prv_planner *p, const uint32_t rows[PRV_TABLE_COUNT])
{
    uint64_t cells = 0;
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        cells += (uint64_t)rows[t] * p->row_cells[t];
    return cells;
}

/* Of two equally good cuts, the one offered first stays. */
static void offer(const struct prv_planner *p, struct cut *best, const struct shape *shape,
                  const struct prv_point *point)
{
    uint64_t used = cells_used(p, point->rows);
    if (best->shape.cells == 0 || used * (best->shape.cells + PRV_AGGREGATION_CELLS) >
                                      best->cells_used * (shape->cells + PRV_AGGREGATION_CELLS))
        *best = (struct cut){*shape, used, *point};
}

/* Drop the shapes that do not hold `rows`, or all if that is NULL; each is offered with the point
 * before, unless that is NULL. */
static void drop(const struct prv_planner *p, struct candidates *c, struct cut *best,
                 const uint32_t *rows, const struct prv_point *before)
{
    uint32_t count = 0;
    memset(c->capacity, 0xFF, sizeof c->capacity);
    for (uint32_t i = 0; i < c->count; i++) {
        const struct shape *shape = c->shapes[i];
        if (rows == NULL || !fits(rows, shape->capacity)) {
            if (before != NULL)
                offer(p, best, shape, before);
            continue;
        }
        c->shapes[count++] = shape;
        for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
            if (shape->capacity[t] < c->capacity[t])
                c->capacity[t] = shape->capacity[t];
        }
    }
    c->count = count;
}

static uint64_t budget_of(const struct prv_planner *p)
{
    const uint64_t bytes = p->options.budget_bytes;
    return bytes < PRV_BUDGET_BYTES_MAX ? bytes : PRV_BUDGET_BYTES_MAX;
}

/* Raise the heights of the kinds that have outgrown them.  False, and the shape is as it was: that
 * is beyond the tables or the budget. */
static bool grow(const struct prv_planner *p, struct candidates *c, const uint32_t *rows)
{
    struct shape *shape = &c->grown;
    struct shape next = *shape;
    for (uint32_t kind = 0; kind < PRV_TABLE_COUNT; kind = prv_next_kind(kind)) {
        if (rows[kind] <= shape->capacity[kind])
            continue;
        if (!prv_heights_fit(next.log_rows, p->machine, kind, rows[kind]))
            return false;
        next.capacity[kind] = prv_table_capacity(next.log_rows, kind);
    }
    next.cells = prv_heights_cost(p->machine, next.log_rows);
    if (next.cells >= c->trusted_cost) {
        const uint64_t bytes = prv_catalogue_bytes(p->machine, next.log_rows);
        if (bytes > budget_of(p))
            return false;
        /* A shape grows thousands of times, and asking takes as long as a thousand clocks. Bytes
         * grow about as the cost does, so half of the way to the budget is safe as a rule. */
        if (!c->is_careful)
            c->trusted_cost = next.cells + next.cells * (budget_of(p) - bytes) / bytes / 2;
    }
    *shape = next;
    return true;
}

/* Some candidate may not hold the counter's rows any more. */
static void overflow(const struct prv_planner *p, struct candidates *c, struct cut *best,
                     const struct prv_point *before)
{
    if (p->grows && before != NULL)
        offer(p, best, &c->grown, before);
    const bool ends = p->grows && !grow(p, c, p->counter.rows);
    drop(p, c, best, ends ? NULL : p->counter.rows, before);
}

static const struct shape *smallest(const struct candidates *c)
{
    const struct shape *least = c->shapes[0];
    for (uint32_t i = 1; i < c->count; i++)
        least = c->shapes[i]->cells < least->cells ? c->shapes[i] : least;
    return least;
}

/* Run ahead from the segment's beginning.  TD_E_LIMIT when no shape holds the first step. */
static enum td_error find_cut(struct prv_planner *p, struct cut *best, uint32_t step,
                              bool is_careful)
{
    struct prv_counter *counter = &p->counter;
    struct candidates c = {
        .count = p->shape_count, .grown = p->shapes[0], .is_careful = is_careful};
    struct prv_point point;
    const struct prv_point *before = NULL;
    const uint32_t most = p->options.segment_clks;
    const uint64_t end = most != 0 ? counter->m.clk + most : UINT64_MAX;

    for (uint32_t i = 0; i < c.count; i++)
        c.shapes[i] = p->grows ? &c.grown : &p->shapes[i];
    for (best->shape.cells = 0; c.count > 0; before = &point) {
        uint64_t left = end - counter->m.clk;
        enum rv32_stop stop = prv_counter_step(counter, left < step ? (uint32_t)left : step);
        bool halted = stop == RV32_STOP_HALT;
        if (!halted && (stop != RV32_STOP_LIMIT || counter->m.clk >= p->options.clk_end))
            return TD_E_MALFORMED;
        if (!fits(counter->rows, c.capacity))
            overflow(p, &c, best, before);
        prv_counter_mark(counter, &point);
        if (c.count > 0 && (halted || counter->m.clk >= end)) {
            *best = (struct cut){.shape = *smallest(&c), .point = point};
            break;
        }
        if (!prv_counter_has_room(counter))
            drop(p, &c, best, NULL, &point);
    }
    return best->shape.cells != 0 ? TD_OK : TD_E_LIMIT;
}

static enum td_error find_cut_again(struct prv_planner *p, struct cut *best,
                                    const struct prv_point *start, uint32_t step)
{
    prv_counter_rewind(&p->counter, start);
    prv_counter_begin(&p->counter);
    return find_cut(p, best, step, true);
}

/* ---- the segment up to a cut */

/* One pass of a radix sort. */
static void sort_by_digit(struct prv_line *to, const struct prv_line *from, uint32_t count,
                          uint32_t shift)
{
    uint32_t next[(1u << DIGIT_BITS) + 1] = {};
    for (uint32_t i = 0; i < count; i++)
        next[(from[i].number >> shift) % (1u << DIGIT_BITS) + 1]++;
    for (uint32_t digit = 1; digit < 1u << DIGIT_BITS; digit++)
        next[digit] += next[digit - 1];
    for (uint32_t i = 0; i < count; i++)
        to[next[(from[i].number >> shift) % (1u << DIGIT_BITS)]++] = from[i];
}

static void sort_lines(struct prv_planner *p, struct prv_line *lines, uint32_t count)
{
    static_assert(PRV_TREE_LINES == 1u << 2 * DIGIT_BITS);
    const struct td_arena_mark mark = td_arena_mark(&p->scratch);
    struct prv_line *other = td_arena_get(&p->scratch, count * sizeof *other, 4);
    sort_by_digit(other, lines, count, 0);
    sort_by_digit(lines, other, count, DIGIT_BITS);
    td_arena_rewind(&p->scratch, mark);
}

/* The counter's figure is an upper bound: it cannot know which lines end as they began. */
static uint32_t node_rows(struct prv_planner *p, const struct prv_segment *s)
{
    struct td_arena_mark mark = td_arena_mark(&p->scratch);
    struct prv_line *changed = td_arena_get(&p->scratch, s->line_count * sizeof *changed, 4);
    uint32_t count = 0;

    for (uint32_t i = 0; i < s->line_count; i++) {
        changed[count].number = s->lines[i].number;
        prv_line_read(changed[count].words, &p->counter.m, s->lines[i].number);
        count += memcmp(changed[count].words, s->lines[i].words, PRV_LINE_BYTES) != 0;
    }
    uint32_t rows =
        prv_tree_ancestors(s->lines, s->line_count) + prv_tree_ancestors(changed, count);
    td_arena_rewind(&p->scratch, mark);
    return rows;
}

static void put_roots(const struct prv_planner *p, struct td_kb *low, struct td_kb *input)
{
    struct td_p2_digest root = prv_run_tree_root(&p->tree, PRV_TREE_LOW_ROOT);
    memcpy(low, root.e, sizeof root.e);
    root = prv_run_tree_root(&p->tree, PRV_TREE_INPUT_ROOT);
    memcpy(input, root.e, sizeof root.e);
}

static void put_end(struct prv_planned *out, const struct rv32_machine *m, uint32_t clocks)
{
    out->halted = m->stop == RV32_STOP_HALT;
    out->publics[PRV_PUBLIC_HALTED].v = out->halted;
    if (!out->halted) {
        out->publics[PRV_PUBLIC_PC_OUT].v = m->pc;
        out->publics[PRV_PUBLIC_TS_OUT].v = 4 * (RV32_CLK_FIRST + clocks);
        return;
    }
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++) {
        out->output[i] = m->output[i];
        out->publics[PRV_PUBLIC_OUTPUT + 2 * i].v = m->output[i] & UINT16_MAX;
        out->publics[PRV_PUBLIC_OUTPUT + 2 * i + 1].v = m->output[i] >> 16;
    }
}

static void put_rows(struct prv_planner *p, struct prv_planned *out, const struct prv_segment *s)
{
    memcpy(out->rows, p->counter.rows, sizeof p->counter.rows);
    out->rows[PRV_TABLE_NODE] = node_rows(p, s);
    out->cells_used = cells_used(p, out->rows);
    out->cells = prv_catalogue_cells(p->machine, s->log_rows);
    prv_rows_spread(out->rows, s->log_rows);
}

/* The machine is at the cut. */
static void make_segment(struct prv_planner *p, struct prv_planned *out, const struct shape *shape,
                         const struct rv32_machine *start)
{
    const struct prv_counter *c = &p->counter;
    struct prv_segment s = {.pc_in = start->pc,
                            .clocks = (uint32_t)(c->m.clk - start->clk),
                            .input_bytes = c->m.input_bytes,
                            .lines = c->lines,
                            .line_count = c->rows[PRV_TABLE_LINE],
                            .kept_count = c->rows[PRV_TABLE_KEPT],
                            .free_heights = !prv_machine_is_base(p->machine)};

    *out = (struct prv_planned){.index = p->index++, .shape = shape->number, .cycles = s.clocks};
    memcpy(s.log_rows, shape->log_rows, sizeof s.log_rows);
    size_t len = prv_segment_encoded_bytes(&s);
    td_arena_reset(&p->scratch);
    sort_lines(p, c->lines, s.line_count);
    put_rows(p, out, &s);

    uint32_t *indices = td_arena_get(&p->scratch, s.kept_count * sizeof *indices, 4);
    struct td_p2_digest *kept = td_arena_get(&p->scratch, s.kept_count * sizeof *kept, 4);
    uint8_t *bytes = td_arena_get(&p->scratch, len, 4);
    prv_tree_kept(indices, s.lines, s.line_count);
    out->publics[PRV_PUBLIC_PC_IN].v = s.pc_in;
    put_roots(p, out->publics + PRV_PUBLIC_LOW_IN, out->publics + PRV_PUBLIC_INPUT_IN);
    prv_run_tree_update(&p->tree, kept, indices, s.kept_count, s.lines, s.line_count);
    put_roots(p, out->publics + PRV_PUBLIC_LOW_OUT, out->publics + PRV_PUBLIC_INPUT_OUT);
    put_end(out, &c->m, s.clocks);
    s.kept = kept;
    prv_segment_encode(bytes, &s, shape->number);
    out->bytes = td_bytes_of(bytes, len);
}

enum td_error prv_planner_next(struct prv_planner *p, struct prv_planned *out)
{
    struct prv_point start;
    struct cut cut;

    TD_ASSERT(!p->ended);
    prv_counter_begin(&p->counter);
    prv_counter_mark(&p->counter, &start);
    enum td_error err = find_cut(p, &cut, STEP_CLKS, false);
    if (err == TD_OK && p->grows &&
        prv_catalogue_bytes(p->machine, cut.shape.log_rows) > budget_of(p))
        err = find_cut_again(p, &cut, &start, STEP_CLKS);
    if (err == TD_E_LIMIT)
        err = find_cut_again(p, &cut, &start, 1);
    if (err == TD_OK) {
        prv_counter_rewind(&p->counter, &cut.point);
        make_segment(p, out, &cut.shape, &start.m);
    }
    p->ended = err != TD_OK || out->halted;
    return err;
}

/* ---- life */

static void take_shapes(struct prv_planner *p, const struct prv_machine *machine)
{
    TD_ASSERT(p->options.shape_count <= PRV_CATALOGUE_COUNT);
    for (uint32_t t = 0; t < machine->chip_count; t++)
        p->row_cells[t] = machine->chips[t].main_count + air_bus_width(&machine->chips[t]);
    for (uint32_t i = 0; i < p->options.shape_count; i++) {
        struct shape *shape = &p->shapes[p->shape_count];
        uint8_t *log_rows = shape->log_rows;
        if (p->options.shapes != NULL)
            memcpy(log_rows, p->options.shapes[i], PRV_TABLE_COUNT);
        else if (!p->grows)
            prv_catalogue_shape(log_rows, i);
        for (uint32_t t = 0; t < PRV_TABLE_COUNT && p->grows; t++)
            log_rows[t] = t == PRV_TABLE_REFRESH ? PRV_LOG_ROWS_MIN : prv_fixed_log_rows(t);
        if (prv_catalogue_bytes(machine, log_rows) > p->options.budget_bytes)
            continue;
        p->shape_count++;
        shape->number = i;
        shape->cells = prv_catalogue_cells(machine, log_rows);
        for (enum prv_riscv_table t = 0; t < PRV_TABLE_COUNT; t++)
            shape->capacity[t] = prv_table_capacity(log_rows, t);
    }
}

enum td_error prv_planner_new(struct prv_planner **out, const struct prv_machine *machine,
                              const struct rv32_program *program, struct td_bytes input,
                              const struct prv_plan_options *options)
{
    /* The encoding, and the kept nodes once more with their indices. */
    const size_t scratch_bytes = 2 * prv_segment_encoded_bytes(&(struct prv_segment){
                                         .line_count = ROWS_MAX, .kept_count = ROWS_MAX});
    struct prv_planner *p = calloc(1, sizeof *p);

    *out = NULL;
    if (p == NULL)
        return TD_E_NOMEM;
    p->options = *options;
    p->machine = machine;
    p->grows = options->shapes == NULL && !prv_machine_is_base(machine);
    if (options->shapes == NULL)
        p->options.shape_count = p->grows ? 1 : PRV_CATALOGUE_COUNT;
    if (options->clk_end == 0)
        p->options.clk_end = RV32_CLK_NEVER;
    take_shapes(p, machine);
    enum td_error err = p->shape_count > 0 ? TD_OK : TD_E_LIMIT;
    if (err == TD_OK)
        err = prv_counter_new(&p->counter, program, input);
    if (err == TD_OK)
        err = prv_run_tree_new(&p->tree, &p->counter.m);
    if (err == TD_OK)
        err = td_mem_arena_new(&p->scratch, scratch_bytes);
    if (err == TD_OK)
        *out = p;
    else
        prv_planner_free(p);
    return err;
}

void prv_planner_free(struct prv_planner *p)
{
    if (p == NULL)
        return;
    td_mem_arena_free(&p->scratch);
    prv_run_tree_free(&p->tree);
    prv_counter_free(&p->counter);
    free(p);
}

const struct rv32_machine *prv_planner_machine(const struct prv_planner *p)
{
    return &p->counter.m;
}
