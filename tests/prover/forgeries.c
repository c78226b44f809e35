/* A run of three segments.  The first sets registers, the third halts; the second is
 *
 *     sw  x6, CELL      lw  x7, CELL      lw  x28, 0(x8)      lw  x29, the input's first word
 *     p2_absorb of 15 words      additions to x31
 *
 * Most forgeries keep the roots that the segment before has left, as the aggregation makes them. */
#include "prover/machine/ecall.h"
#include "prover/machine/memory_row.h"
#include "prover/machine/poseidon2.h"
#include "prover/machine/refresh.h"
#include "tests/prover/forgery.h"

/* The columns of the word table have short names; its `fill` is not used here. */
#include "prover/machine/word_row.h"

#define CLOCKS 17u
#define CELL RV32_RAM_BASE
#define ZERO_WORD (RV32_RAM_BASE + 0x100u) /* where x8 points */
#define STATE (RV32_RAM_BASE + 0x200u)
#define DATA (RV32_RAM_BASE + 0x300u)
#define STORED 0x11112222u
#define MINUS_ONE (TD_KB_P - 1)
#define UNMAPPED (PRV_REGISTER_LINES * PRV_LINE_BYTES) /* beside the registers: a kept leaf */

enum word_row { ROW_STORE, ROW_LOAD, ROW_POINTER, ROW_INPUT };

void forgery_cases_init(struct forgery *f, bool halts)
{
    static const uint32_t INPUT[8] = {1, 2, 3, 4, 5, 6, 7, 8};
    static const uint32_t REGISTERS_SET[][2] = {
        {5, CELL},   {6, STORED}, {8, ZERO_WORD},   {9, RV32_INPUT_BASE},
        {10, STATE}, {11, DATA},  {12, TD_P2_RATE}, {17, TD_CHIP_P2_ABSORB}};
    static struct random_program p;

    p.count = 0;
    for (size_t i = 0; i < sizeof REGISTERS_SET / sizeof REGISTERS_SET[0]; i++)
        random_emit_li(&p, REGISTERS_SET[i][0], REGISTERS_SET[i][1]);
    random_emit(&p, ENC_ADDI(0, 6, 1));
    TD_ASSERT(p.count == CLOCKS);
    random_emit(&p, enc_s(2, 5, 6, 0));
    random_emit(&p, ENC_LOAD(2, 7, 5, 0));
    random_emit(&p, ENC_LOAD(2, 28, 8, 0));
    random_emit(&p, ENC_LOAD(2, 29, 9, 0));
    random_emit(&p, ENC_ECALL);
    while (p.count + 1 < (size_t)2 * CLOCKS)
        random_emit(&p, ENC_ADDI(31, 31, 1));
    run_emit_halt(&p, DATA);
    forgery_init(f, &p, td_bytes_of(INPUT, sizeof INPUT), CLOCKS, halts ? 2 : 1);
}

/* ---- means */

static uint32_t *line_cell(const struct forgery *f, uint32_t column, uint32_t row)
{
    return forgery_cell(f, PRV_TABLE_LINE, column, row);
}

static void rehash(struct forgery *f)
{
    forgery_read_leaves(f);
    forgery_hash(f);
}

/* Hash the tree again, but claim to start from the same roots. */
static void rehash_from_the_same_roots(struct forgery *f)
{
    struct td_kb roots[2 * TD_P2_DIGEST];
    memcpy(roots, f->publics + PRV_PUBLIC_LOW_IN, sizeof roots);
    rehash(f);
    memcpy(f->publics + PRV_PUBLIC_LOW_IN, roots, sizeof roots);
}

/* which: LINE_FIRST or LINE_FINAL. */
static void set_word(const struct forgery *f, uint32_t which, uint32_t address, uint32_t word)
{
    forgery_put_word(f, PRV_TABLE_LINE, which + address % PRV_LINE_BYTES / 2,
                     forgery_line_at(f, address), word);
}

static void set_both(const struct forgery *f, uint32_t address, uint32_t word)
{
    set_word(f, LINE_FIRST, address, word);
    set_word(f, LINE_FINAL, address, word);
    if (address < 4 * REGISTERS)
        forgery_put_word(f, PRV_TABLE_REFRESH, REFRESH_VALUE, address / 4, word);
}

static uint32_t *last_of(const struct forgery *f, uint32_t address)
{
    return line_cell(f, LINE_LAST + address % PRV_LINE_BYTES / 4, forgery_line_at(f, address));
}

/* As if nothing had touched the row's words. */
static void leave_untouched(const struct forgery *f, uint32_t row)
{
    for (uint32_t i = 0; i < PRV_LINE_LIMBS; i++) {
        *line_cell(f, LINE_FINAL + i, row) = *line_cell(f, LINE_FIRST + i, row);
        *line_cell(f, LINE_LAST + i / 2, row) = 0;
    }
}

/* When a row of the word table accesses memory. */
static uint32_t time_of(const struct forgery *f, enum word_row row)
{
    return *forgery_cell(f, PRV_TABLE_WORD, TS, row) + 2;
}

/* The row takes a word that was written at `then`. */
static void take_from(const struct forgery *f, enum word_row row, uint32_t then)
{
    put_access(forgery_cell(f, PRV_TABLE_WORD, 0, row),
               (size_t)1 << f->honest.main[PRV_TABLE_WORD].log_rows, AT_MEM, time_of(f, row), then);
}

/* A load gets another word, which stays in its register. */
static void load(const struct forgery *f, enum word_row row, uint32_t word)
{
    forgery_put_word(f, PRV_TABLE_WORD, V, row, word);
    forgery_put_word(f, PRV_TABLE_WORD, MEM, row, word);
    set_word(f, LINE_FINAL, 4 * *forgery_cell(f, PRV_TABLE_WORD, RD, row), word);
}

/* An untouched line of zeros in memory, at any index of the tree. */
static uint32_t add_line(struct forgery *f, uint32_t index)
{
    uint32_t row = f->v.run.trace.rows[PRV_TABLE_LINE]++;
    *line_cell(f, LINE_ON, row) = 1;
    *line_cell(f, LINE_SPACE, row) = SPACE_MEMORY;
    put_tree_limbs(line_cell(f, 0, row), (size_t)1 << f->honest.main[PRV_TABLE_LINE].log_rows,
                   LINE_NUMBER, td_kb_raw_sub(index, PRV_TREE_LINES));
    return row;
}

static uint32_t add_kept(struct forgery *f, uint32_t index)
{
    uint32_t row = f->v.run.trace.rows[PRV_TABLE_KEPT]++;
    *forgery_cell(f, PRV_TABLE_KEPT, KEPT_ON, row) = 1;
    *forgery_cell(f, PRV_TABLE_KEPT, KEPT_INDEX, row) = index;
    return row;
}

static uint32_t line_for_kept(struct forgery *f, uint32_t index)
{
    forgery_clear_row(f, PRV_TABLE_KEPT, forgery_kept_at(f, index));
    return add_line(f, index);
}

static uint32_t index_of(uint32_t address)
{
    return PRV_TREE_LINES + address / PRV_LINE_BYTES;
}

/* ---- no lie: what the others rest on */

static void the_same_tree(struct forgery *f, uint32_t variant)
{
    (void)variant;
    rehash(f);
    TD_ASSERT(memcmp(f->publics, f->honest.publics, sizeof f->honest.publics) == 0);
}

/* The first segment's prover may choose the input. */
static void another_input(struct forgery *f, uint32_t variant)
{
    (void)variant;
    set_both(f, RV32_INPUT_BASE, 77);
    load(f, ROW_INPUT, 77);
    rehash(f);
}

/* ---- between segments; variant 1 leaves the tree's rows as they were */

static void input_word_changed(struct forgery *f, uint32_t variant)
{
    set_word(f, LINE_FINAL, 4 * 29, 77);
    rehash(f);
    set_both(f, RV32_INPUT_BASE, 77);
    load(f, ROW_INPUT, 77);
    if (variant == 0)
        rehash_from_the_same_roots(f);
}

static void register_changed(struct forgery *f, uint32_t variant)
{
    static const uint32_t CHANGED[] = {0, 30, REGISTER_SINK};
    set_both(f, 4 * CHANGED[variant / 2], 77);
    if (variant % 2 == 0)
        rehash_from_the_same_roots(f);
}

/* ---- a dropped write */

static void final_word_is_the_first(struct forgery *f, uint32_t variant)
{
    set_word(f, LINE_FINAL, CELL, 0);
    if (variant == 1)
        *last_of(f, CELL) = 0;
    rehash(f);
}

static void new_tree_lacks_the_write(struct forgery *f, uint32_t variant)
{
    (void)variant;
    set_word(f, LINE_FINAL, CELL, 0);
    rehash(f);
    set_word(f, LINE_FINAL, CELL, STORED);
}

/* The store takes what the load puts, and the line sees neither. */
static void accesses_in_a_circle(struct forgery *f, uint32_t variant)
{
    (void)variant;
    leave_untouched(f, forgery_line_at(f, CELL));
    forgery_put_word(f, PRV_TABLE_WORD, OLD, ROW_STORE, STORED);
    forgery_put_word(f, PRV_TABLE_WORD, MEM, ROW_STORE, STORED);
    take_from(f, ROW_STORE, time_of(f, ROW_LOAD));
    rehash(f);
}

/* ---- a line twice: the load misses the store and gets zero from a second row */

static void prepare_stale_load(struct forgery *f)
{
    load(f, ROW_LOAD, 0);
    take_from(f, ROW_LOAD, 0);
    *last_of(f, CELL) = time_of(f, ROW_STORE);
    forgery_read_leaves(f);
    *line_cell(f, LINE_LAST, add_line(f, index_of(CELL))) = time_of(f, ROW_LOAD);
}

static void line_twice(struct forgery *f, uint32_t variant)
{
    (void)variant;
    prepare_stale_load(f);
    forgery_hash(f);
}

/* A kept row of multiplicity -1 sends what the second row receives. */
static void line_twice_from_kept(struct forgery *f, uint32_t variant)
{
    line_twice(f, variant);
    uint32_t row = add_kept(f, index_of(CELL));
    *forgery_cell(f, PRV_TABLE_KEPT, KEPT_ON, row) = MINUS_ONE;
    *forgery_cell(f, PRV_TABLE_KEPT, KEPT_VALUE + PRV_LINE_LIMBS, row) = SPACE_MEMORY;
}

/* The second row hangs under the input root, so deep that its index is the first's modulo p. */
static void wrapped_index(struct forgery *f, uint32_t variant)
{
    const uint64_t deep = index_of(CELL) + UINT64_C(3) * TD_KB_P;
    struct forgery_leaf *above = NULL;

    (void)variant;
    prepare_stale_load(f);
    uint32_t count = f->leaf_count;
    for (uint64_t index = deep; above == NULL; index /= 2) {
        add_kept(f, (uint32_t)((index ^ 1) % TD_KB_P));
        f->leaves[f->leaf_count++] = (struct forgery_leaf){.index = index ^ 1};
        for (uint32_t i = 0; i < count; i++)
            above = f->leaves[i].index == index / 2 ? &f->leaves[i] : above;
    }
    forgery_clear_row(f, PRV_TABLE_KEPT, forgery_kept_at(f, (uint32_t)above->index));
    *above = (struct forgery_leaf){.index = deep};
    for (uint32_t side = SIDE_OLD; side < SIDE_COUNT; side++)
        above->value[side].e[PRV_LINE_LIMBS].v = SPACE_MEMORY;
    forgery_hash(f);
    TD_ASSERT(memcmp(f->publics + PRV_PUBLIC_LOW_IN, f->honest.publics + PRV_PUBLIC_LOW_IN,
                     sizeof(struct td_p2_digest)) == 0);
}

/* ---- an input tree of the prover's own making */

static void line_at_an_inner_index(struct forgery *f, uint32_t variant)
{
    line_for_kept(f, (index_of(RV32_INPUT_BASE) >> (variant == 0 ? 1 : 24)) + 1);
    rehash(f);
}

static void limb_of_17_bits(struct forgery *f, uint32_t limb)
{
    uint32_t row = line_for_kept(f, index_of(RV32_INPUT_BASE) + 1);
    *line_cell(f, LINE_FIRST + limb, row) = *line_cell(f, LINE_FINAL + limb, row) = 1u << 16;
    rehash(f);
}

static void free_input_of_the_hash(struct forgery *f, uint32_t input)
{
    f->constants[input] = 1;
    rehash(f);
}

static void node_above_the_roots(struct forgery *f, uint32_t index)
{
    const struct prv_node_row node = {.index = index, .sides = 1u << SIDE_OLD};
    prv_nodes_fill(&node, forgery_cell(f, PRV_TABLE_NODE, 0, f->honest.rows[PRV_TABLE_NODE]),
                   (size_t)1 << f->honest.main[PRV_TABLE_NODE].log_rows, 0, 1);
}

/* ---- loads from where no memory is */

/* The segment before has left this address in x8; nothing answers the load yet. */
static void point_at(struct forgery *f, uint32_t address)
{
    set_both(f, 4 * 8, address);
    forgery_put_word(f, PRV_TABLE_WORD, A, ROW_POINTER, address);
    *last_of(f, ZERO_WORD) = 0;
    rehash(f);
}

static void unmapped_line_opened(struct forgery *f, uint32_t variant)
{
    (void)variant;
    point_at(f, UNMAPPED);
    uint32_t row = line_for_kept(f, index_of(UNMAPPED));
    *line_cell(f, LINE_SPACE, row) = SPACE_UNMAPPED;
    *line_cell(f, LINE_LAST, row) = time_of(f, ROW_POINTER);
}

static void unmapped_line_as_memory(struct forgery *f, uint32_t variant)
{
    unmapped_line_opened(f, variant);
    *line_cell(f, LINE_SPACE, forgery_line_at(f, UNMAPPED)) = SPACE_MEMORY;
    if (variant == 0)
        rehash_from_the_same_roots(f);
}

static void load_without_a_line(struct forgery *f, uint32_t variant)
{
    (void)variant;
    point_at(f, UNMAPPED);
    take_from(f, ROW_POINTER, time_of(f, ROW_POINTER));
}

/* x20 is zero, and no instruction touches its line. */
static void load_of_a_register(struct forgery *f, uint32_t variant)
{
    (void)variant;
    for (uint32_t r = 20; r < 20 + PRV_LINE_WORDS; r++)
        forgery_clear_row(f, PRV_TABLE_REFRESH, r);
    leave_untouched(f, forgery_line_at(f, 4 * 20));
    point_at(f, 4 * 20);
    *last_of(f, 4 * 20) = time_of(f, ROW_POINTER);
}

static void registers_as_memory(struct forgery *f, uint32_t variant)
{
    load_of_a_register(f, variant);
    *line_cell(f, LINE_SPACE, forgery_line_at(f, 4 * 20)) = SPACE_MEMORY;
    if (variant == 0)
        rehash_from_the_same_roots(f);
}

/* ---- flags of 2; copies of the row take the excess back */

static void flag_of_2(struct forgery *f, enum prv_riscv_table table, uint32_t column)
{
    *forgery_cell(f, table, column, forgery_copy_row(f, table, 0)) = MINUS_ONE;
    *forgery_cell(f, table, column, 0) = 2;
}

static void line_flag_of_2(struct forgery *f, uint32_t variant)
{
    (void)variant;
    flag_of_2(f, PRV_TABLE_LINE, LINE_ON);
}

static void kept_flag_of_2(struct forgery *f, uint32_t variant)
{
    (void)variant;
    flag_of_2(f, PRV_TABLE_KEPT, KEPT_ON);
}

/* A row is on while one of its flags is 1: (1, 1) = (2, 1) + (-2, 1) + (1, -1). */
static void node_flags_of_2(struct forgery *f, uint32_t variant)
{
    const enum prv_riscv_table node = PRV_TABLE_NODE;
    uint32_t row = 0;

    (void)variant;
    while (*forgery_cell(f, node, NODE_SIDE, row) != *forgery_cell(f, node, NODE_SIDE + 1, row))
        row++;
    *forgery_cell(f, node, NODE_SIDE + SIDE_OLD, forgery_copy_row(f, node, row)) = TD_KB_P - 2;
    *forgery_cell(f, node, NODE_SIDE + SIDE_NEW, forgery_copy_row(f, node, row)) = MINUS_ONE;
    *forgery_cell(f, node, NODE_SIDE + SIDE_OLD, row) = 2;
}

/* ---- how a segment ends */

/* With the nine zeros at DATA as its output. */
static void halt_made_up(struct forgery *f, uint32_t variant)
{
    const uint32_t ts = f->publics[PRV_PUBLIC_TS_OUT].v;
    (void)variant;
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++) {
        *forgery_cell(f, PRV_TABLE_HALT, HALT_TS, i) = ts;
        *forgery_cell(f, PRV_TABLE_HALT, HALT_ADDRESS, i) = DATA + 4 * i;
        *forgery_cell(f, PRV_TABLE_HALT, HALT_LOW, i) = DATA & UINT16_MAX;
        put_access(forgery_cell(f, PRV_TABLE_HALT, 0, i), (size_t)1 << PRV_HALT_LOG_ROWS, HALT_AT,
                   ts + 4, *last_of(f, DATA + 4 * i));
        *last_of(f, DATA + 4 * i) = ts + 4;
    }
    f->publics[PRV_PUBLIC_HALTED].v = 1;
    f->publics[PRV_PUBLIC_PC_OUT].v = f->publics[PRV_PUBLIC_TS_OUT].v = 0;
}

static void halt_denied(struct forgery *f, uint32_t variant)
{
    (void)variant;
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++)
        *last_of(f, DATA + 4 * i) = 0;
    f->publics[PRV_PUBLIC_HALTED].v = 0;
    f->publics[PRV_PUBLIC_PC_OUT].v = *forgery_cell(f, PRV_TABLE_ECALL, ECALL_PC, 0) + 4;
    f->publics[PRV_PUBLIC_TS_OUT].v = *forgery_cell(f, PRV_TABLE_ECALL, ECALL_TS, 0) + 8;
}

static void halt_stepped_over(struct forgery *f, uint32_t variant)
{
    halt_denied(f, variant);
    *forgery_cell(f, PRV_TABLE_ECALL, ECALL_HALT, 0) = 0;
}

static void halted_twice(struct forgery *f, uint32_t variant)
{
    (void)variant;
    f->publics[PRV_PUBLIC_HALTED].v = 2;
}

static void other_pc_in(struct forgery *f, uint32_t variant)
{
    (void)variant;
    f->publics[PRV_PUBLIC_PC_IN].v += 4;
}

static void other_pc_out(struct forgery *f, uint32_t variant)
{
    (void)variant;
    f->publics[PRV_PUBLIC_PC_OUT].v += 4;
}

static void other_ts_out(struct forgery *f, uint32_t variant)
{
    (void)variant;
    f->publics[PRV_PUBLIC_TS_OUT].v += 4;
}

static void other_root(struct forgery *f, uint32_t element)
{
    struct td_kb *e = &f->publics[PRV_PUBLIC_LOW_IN + element];
    e->v = td_kb_raw_add(e->v, 1);
}

static void other_output(struct forgery *f, uint32_t limb)
{
    f->publics[PRV_PUBLIC_OUTPUT + limb].v++;
}

/* ---- a call split across segments */

/* The ecall is here, its rows are left to the next segment. */
static void call_put_off(struct forgery *f, uint32_t variant)
{
    (void)variant;
    forgery_clear_row(f, PRV_TABLE_P2, 0);
    for (uint32_t row = 0; row < f->honest.rows[PRV_TABLE_P2_CALL]; row++)
        forgery_clear_row(f, PRV_TABLE_P2_CALL, row);
    for (uint32_t row = forgery_line_at(f, STATE); row < forgery_line_at(f, RV32_INPUT_BASE); row++)
        leave_untouched(f, row);
    rehash(f);
}

/* The call is for 30 words; only its first block is here. */
static void call_cut_short(struct forgery *f, uint32_t variant)
{
    const uint32_t count = 2 * TD_P2_RATE;
    (void)variant;
    set_both(f, 4 * 12, count);
    forgery_put_word(f, PRV_TABLE_ECALL, ECALL_ARGUMENTS + 4, 0, count);
    forgery_put_word(f, PRV_TABLE_P2_CALL, P2C_ARGUMENTS + 2, 0, count);
    *forgery_cell(f, PRV_TABLE_P2, P2_INDEX, 0) = count;
    rehash(f);
}

#define CASE(forge, variants, faults, halts)                                                       \
    {                                                                                              \
#forge, forge, variants, faults, halts                                                     \
    }

const struct forgery_case FORGERY_CASES[] = {
    CASE(the_same_tree, 1, "", false),
    CASE(the_same_tree, 1, "", true),
    CASE(another_input, 1, "", false),
    CASE(input_word_changed, 2, "TREE", false),
    CASE(register_changed, 6, "TREE", false),
    CASE(final_word_is_the_first, 2, "MEM", false),
    CASE(new_tree_lacks_the_write, 1, "TREE", false),
    CASE(accesses_in_a_circle, 1, "word: U13", false),
    CASE(line_twice, 1, "TREE", false),
    CASE(line_twice_from_kept, 1, "kept: on", false),
    CASE(wrapped_index, 1, "node: U13", false),
    CASE(line_at_an_inner_index, 2, "line: U13", false),
    CASE(limb_of_17_bits, PRV_LINE_LIMBS, "line: U16", false),
    CASE(free_input_of_the_hash, TD_P2_WIDTH - 2 * TD_P2_DIGEST, "node: cube", false),
    CASE(node_above_the_roots, 2, "node: index from 2 on; TREE", false),
    CASE(unmapped_line_opened, 1, "line: mapped; MEM", false),
    CASE(unmapped_line_as_memory, 2, "TREE", false),
    CASE(load_without_a_line, 1, "word: U13", false),
    CASE(load_of_a_register, 1, "MEM", false),
    CASE(registers_as_memory, 2, "TREE", false),
    CASE(line_flag_of_2, 1, "line: on", false),
    CASE(kept_flag_of_2, 1, "kept: on", false),
    CASE(node_flags_of_2, 1, "node: old; node: new", false),
    CASE(halt_made_up, 1, "EXEC; HALT", false),
    CASE(halt_denied, 1, "EXEC; HALT", true),
    CASE(halt_stepped_over, 1, "CALL", true),
    CASE(halted_twice, 1, "halt: halted; EXEC; MEM; HALT", true),
    CASE(other_pc_in, 1, "EXEC", false),
    CASE(other_pc_out, 1, "EXEC", false),
    CASE(other_pc_out, 1, "halt: no pc after halt", true),
    CASE(other_ts_out, 1, "EXEC", false),
    CASE(other_ts_out, 1, "halt: no time after halt", true),
    CASE(other_root, 4 * TD_P2_DIGEST, "TREE", false),
    CASE(other_output, 2 * RV32_OUTPUT_WORDS, "halt: no output before halt", false),
    CASE(other_output, 2 * RV32_OUTPUT_WORDS, "OUT", true),
    CASE(call_put_off, 1, "CALL", false),
    CASE(call_cut_short, 1, "poseidon2: words left", false),
};

const uint32_t FORGERY_CASE_COUNT = sizeof FORGERY_CASES / sizeof FORGERY_CASES[0];
