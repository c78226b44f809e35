#include "tests/prover/cells.h"

#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "prover/machine/fetch.h"

/* Cells that nobody reads, and why: whatever they hold, the row says the same on every bus. */
struct unread {
    uint32_t table;     /* ANY: each that has such columns */
    const char *column; /* these begin so */
    /* A column that begins so is not 0 on the row; after a "!", none is.  NULL: see the reason. */
    const char *where;
    const char *reason;
};

#define ANY PRV_TABLE_COUNT

static const struct unread UNREAD[] = {
    {ANY, "rs2 ", "immediate", "the second operand is no register"},
    {PRV_TABLE_BRANCH, "inverse", "!differs", "0 has none"},
    {PRV_TABLE_FETCH, "not x0", "x0", "0 has no inverse"},
    {PRV_TABLE_COMPARE, "old ", "branch", "a branch writes no register"},
    {PRV_TABLE_COMPARE, "rd ", "branch", "a branch writes no register"},
    {PRV_TABLE_MUL, "carry 2", "low", "of the high word"},
    {PRV_TABLE_MUL, "carry 3", "low", "of the high word"},
    {PRV_TABLE_MUL, "top of ", "low", "of the high word"},
    {PRV_TABLE_SHIFT, "fill u", "left", "only signs are filled in"},
    {PRV_TABLE_SHIFT, "fill u", "right", "only signs are filled in"},
    {PRV_TABLE_ECALL, "rows", "halt", "nothing follows"},
    {PRV_TABLE_HALT, "address lo", NULL, "only the first row tells its address"},
    {PRV_TABLE_SECP, "other's before, gap ", "double", "doubling has no other point"},
    {PRV_TABLE_P2_CALL, "address lo", NULL, "only a call's first row has its arguments"},
    {PRV_TABLE_P2_CALL, "a", NULL, "only a call's first row has its arguments"},
    {PRV_TABLE_P2_CALL, "was 1", "middle", "six words, not nine"},
    {PRV_TABLE_P2_CALL, "before, gap 1", "middle", "six words, not nine"},
    {PRV_TABLE_P2_CALL, "now top ", "middle", "six words, not nine"},
    {PRV_TABLE_P2_CALL, "was top ", "middle", "overwritten, so any word will do"},
    {PRV_TABLE_P2_CALL, "was top ", "digest", "overwritten, so any word will do"},
    {PRV_TABLE_KECCAK_CALL, "argument ", "!first", "only a call's first row has its arguments"},
    {PRV_TABLE_P2, "top ", NULL, "a word that the row does not have"},
    {PRV_TABLE_P2, "before, gap ", NULL, "a word that the row does not have"},
    {PRV_TABLE_EVM_CALL, "idle", "!steps", "meters that are in range need no exception"},
    {PRV_TABLE_EVM_PUSH, "low pick", "push 0", "it has no such byte"},
    {PRV_TABLE_EVM_PUSH, "high pick", "!push 2", "it has no such byte"},
    {PRV_TABLE_EVM_JUMP, "inverse", "always", "0 has none"},
    {PRV_TABLE_EVM_JUMP, "inverse", "!taken", "0 has none"},
    {PRV_TABLE_EVM_JUMP, "condition", "always", "JUMP has none"},
    {PRV_TABLE_EVM_JUMP, "target", "!taken", "it is ignored"},
    {PRV_TABLE_EVM_SUM, "inverse", "zero", "0 has none"},
    {PRV_TABLE_EVM_SUM, "a then", "iszero", "one operand"},
    {PRV_TABLE_EVM_LOGIC, "a then", "not", "one operand"},
    {PRV_TABLE_EVM_MEMORY, "value then", "!store", "one operand"},
    {ANY, "ninth", "!skew", "an aligned value has eight words"},
    {PRV_TABLE_EVM_WIDE, "words", "!reads 0", "a word that the row does not have"},
    {PRV_TABLE_WORDS, "word", NULL, "a word that the row does not have"},
    {PRV_TABLE_BYTES, "start", "!mask", "a call of no bytes has no alignment"},
    {PRV_TABLE_BYTES, "skew", "!mask", "a call of no bytes has no alignment"},
    {PRV_TABLE_BYTES, "source", NULL, "a word that the row does not have"},
    {PRV_TABLE_BYTES, "target", "!mask 12", "a word that the row does not have"},
};

static bool begins(const char *name, const char *with)
{
    return strncmp(name, with, strlen(with)) == 0;
}

static bool is_where(const struct victim *v, uint32_t table, uint32_t row, const char *where)
{
    const struct air_chip *chip = &run_machine()->chips[table];
    const bool negated = where[0] == '!';
    for (uint32_t i = 0; i < chip->main_count; i++) {
        if (begins(chip->column_names[chip->fixed_count + i], where + negated) &&
            *victim_cell(v, table, i, row) != 0)
            return !negated;
    }
    return negated;
}

const char *cells_unread(const struct victim *v, uint32_t table, uint32_t column, uint32_t row)
{
    const struct air_chip *chip = &run_machine()->chips[table];
    const char *name = chip->column_names[chip->fixed_count + column];
    if (row >= victim_used(v, table))
        return "the row says nothing";
    for (size_t i = 0; i < sizeof UNREAD / sizeof UNREAD[0]; i++) {
        const struct unread *u = &UNREAD[i];
        if ((u->table == prv_table_original(table) || u->table == ANY) && begins(name, u->column) &&
            (u->where == NULL || is_where(v, table, row, u->where)))
            return u->reason;
    }
    return NULL;
}

/* ---- changes */

const char *const CELLS_CHANGES[CELLS_CHANGE_COUNT] = {"+ 1",     "- 1",      "+ 2^16", "+ p / 2",
                                                       "flipped", "anything", "swapped"};

uint32_t cells_changed(enum cells_change change, uint32_t v, uint64_t *random)
{
    switch (change) {
    case CELLS_PLUS:
        return td_kb_raw_add(v, 1);
    case CELLS_MINUS:
        return td_kb_raw_sub(v, 1);
    case CELLS_LIMB:
        return td_kb_raw_add(v, 1u << 16);
    case CELLS_HALF:
        return td_kb_raw_add(v, TD_KB_P / 2);
    case CELLS_FLIP:
        return v == 0;
    case CELLS_WILD:
        return random_next(random) % TD_KB_P;
    case CELLS_SWAP:
    case CELLS_CHANGE_COUNT:
        break;
    }
    return v;
}

/* ---- one cell */

struct attack {
    struct cells *c;
    struct victim *v;
    uint32_t table, column, row;
    uint32_t other; /* the row to swap with */
    uint64_t random;
};

/* The rows that a change touches, and what they said before. */
struct place {
    uint32_t rows[JUDGE_ROWS_MAX], count;
    struct sayings before;
};

static void touch(struct place *p, uint32_t row)
{
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->rows[i] == row)
            return;
    }
    p->rows[p->count++] = row;
}

static void stand(struct place *p, const struct attack *a, uint32_t other)
{
    uint32_t mask = (1u << a->v->run.trace.main[a->table].log_rows) - 1;
    p->count = 0;
    touch(p, a->row);
    touch(p, (a->row - 1) & mask);
    touch(p, other);
    touch(p, (other - 1) & mask);
    TD_ASSERT(judge_rows(&a->v->judge, a->table, p->rows, p->count, &p->before) == JUDGE_SAME);
}

static bool is_taken(const struct attack *a, const struct place *p)
{
    static struct sayings after;
    a->c->mutants++;
    return judge_rows(&a->v->judge, a->table, p->rows, p->count, &after) == JUDGE_SAME &&
           sayings_equal(&p->before, &after);
}

/* A change was taken: rightly? */
static void settle(const struct attack *a, enum cells_change change)
{
    const struct air_chip *chip = &run_machine()->chips[a->table];
    if (cells_unread(a->v, a->table, a->column, a->row) != NULL) {
        a->c->unread++;
        return;
    }
    a->c->accepted++;
    if (a->c->print)
        printf("TAKEN: %s, row %u: %s %s\n", chip->name, a->row,
               chip->column_names[chip->fixed_count + a->column], CELLS_CHANGES[change]);
}

/* Then a swap only changes their order. */
static bool rows_differ_here_alone(const struct attack *a)
{
    for (uint32_t i = 0; i < run_machine()->chips[a->table].main_count; i++) {
        if (i != a->column &&
            *victim_cell(a->v, a->table, i, a->row) != *victim_cell(a->v, a->table, i, a->other))
            return false;
    }
    return true;
}

static void attack_by_swap(struct attack *a)
{
    static struct place both;
    uint32_t *one = victim_cell(a->v, a->table, a->column, a->row), one_was = *one;
    uint32_t *two = victim_cell(a->v, a->table, a->column, a->other), two_was = *two;
    const bool may_repeat =
        a->table == PRV_TABLE_KEPT || a->table == PRV_TABLE_REFRESH || a->table == PRV_TABLE_LINE;
    /* Reads of one word may come in any order. */
    const bool reorders = a->table == PRV_TABLE_FETCH && a->column == FETCH_AT_LENGTH;
    if (one_was == two_was || reorders || (may_repeat && rows_differ_here_alone(a)))
        return;
    stand(&both, a, a->other);
    *one = two_was;
    *two = one_was;
    if (is_taken(a, &both))
        settle(a, CELLS_SWAP);
    *one = one_was;
    *two = two_was;
}

/* Try all changes of a cell; true when it is bound. */
static bool attack_cell(struct attack *a, const struct place *here)
{
    uint32_t *cell = victim_cell(a->v, a->table, a->column, a->row), was = *cell;
    bool bound = true;
    for (enum cells_change change = 0; change < CELLS_SWAP; change++) {
        *cell = cells_changed(change, was, &a->random);
        if (*cell != was && is_taken(a, here)) {
            settle(a, change);
            bound = false;
        }
    }
    *cell = was;
    attack_by_swap(a);
    return bound;
}

/* ---- a table */

/* All rows in use, in an order that jumps about. */
static uint32_t row_at(uint32_t i, uint32_t used)
{
    uint32_t step = used * 5 / 8 | 1;
    for (uint32_t a = used, b = step; b != 0;) { /* until they have no common divisor */
        uint32_t rest = a % b;
        a = b;
        b = rest;
        if (b == 0 && a != 1) {
            step += 2;
            a = used;
            b = step;
        }
    }
    return (uint32_t)((uint64_t)i * step % used);
}

/* The first row behind those in use: it may change as it likes while it says nothing. */
static void attack_padding(struct attack *a, uint32_t used)
{
    static struct place here;
    a->row = used;
    a->other = 0;
    stand(&here, a, a->row);
    for (a->column = 0; a->column < run_machine()->chips[a->table].main_count; a->column++)
        attack_cell(a, &here);
}

void cells_attack(struct cells *c, struct victim *v, uint32_t table)
{
    static struct place here;
    const struct air_chip *chip = &run_machine()->chips[table];
    struct attack a = {.c = c, .v = v, .table = table, .random = table + 1};
    uint32_t used = victim_used(v, table), i = 0;

    TD_ASSERT(chip->main_count <= CELLS_COLUMNS_MAX);
    for (bool stands = true; i < used && stands; i++) {
        stands = false;
        a.row = row_at(i, used);
        a.other = random_next(&a.random) % used;
        for (a.column = 0; a.column < chip->main_count; a.column++) {
            if (c->bound[table][a.column] >= c->rows)
                continue;
            if (!stands)
                stand(&here, &a, a.row);
            stands = true;
            if (!attack_cell(&a, &here))
                continue;
            if (c->bound[table][a.column]++ == 0 || a.row < c->where[table][a.column])
                c->where[table][a.column] = a.row;
        }
        c->tried[table] += stands;
    }
    if (i == used)
        c->exhausted |= UINT64_C(1) << table;
    if (used > 0 && used >> v->run.trace.main[table].log_rows == 0)
        attack_padding(&a, used);
}

void cells_find_bound(struct cells *c, struct victim *v, uint32_t table)
{
    /* Of a table with fixed columns it has the first rows only. */
    c->rows = v->run.fixed[table].log_rows != PRV_ABSENT ? UINT32_MAX : 1;
    cells_attack(c, v, table);
}

bool cells_is_covered(const struct cells *c, uint32_t table, uint32_t column)
{
    bool exhausted = (c->exhausted >> table & 1) != 0;
    return c->bound[table][column] >= (exhausted ? 1 : c->rows);
}
