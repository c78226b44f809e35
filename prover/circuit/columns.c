/* A circuit's rows as the fixed and main columns of its tables. */
#include "base/core/assert.h"
#include "base/core/memory.h"
#include "prover/circuit/circuit.h"
#include "prover/machine/tiles.h"

#define ALIGN 64u

static const uint32_t FIXED_COLUMNS[CIRCUIT_TABLES] = {RELATION_FIXED, WEIGHING_FIXED, HASH_FIXED};
static const uint32_t MAIN_COLUMNS[CIRCUIT_TABLES] = {RELATION_COLUMNS, WEIGHING_COLUMNS,
                                                      HASH_COLUMNS};

static size_t table_bytes(uint32_t table, uint8_t log_rows, enum prv_tree tree)
{
    return sizeof(uint32_t) * (tree == PRV_FIXED ? FIXED_COLUMNS : MAIN_COLUMNS)[table] << log_rows;
}

size_t circuit_tables_bytes(const uint8_t log_rows[CIRCUIT_TABLES], enum prv_tree tree)
{
    size_t bytes = 0;
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++)
        bytes += table_bytes(t, log_rows[t], tree) + ALIGN;
    return bytes;
}

bool circuit_tables_new(struct prv_table out[CIRCUIT_TABLES],
                        const uint8_t log_rows[CIRCUIT_TABLES], enum prv_tree tree,
                        struct td_arena *arena)
{
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++) {
        out[t].log_rows = log_rows[t];
        out[t].columns = td_arena_get(arena, table_bytes(t, log_rows[t], tree), ALIGN);
        if (out[t].columns == NULL)
            return false;
    }
    return true;
}

/* ---- fixed columns */

struct filling {
    const struct circuit *c;
    uint8_t *seen; /* by wire */
    uint32_t *cells;
    size_t stride;
};

static void put(const struct filling *f, uint32_t column, uint32_t value)
{
    f->cells[column * f->stride] = value;
}

/* A place's number and count: the first one puts the wire as often as others take it. */
static void put_place(const struct filling *f, uint32_t number, uint32_t count, uint32_t wire)
{
    if (wire == 0)
        return;
    put(f, number, wire);
    put(f, count, f->seen[wire] ? TD_KB_P - 1 : f->c->places[wire] - 1);
    f->seen[wire] = 1;
}

static void fix_relation(const struct filling *f, const struct circuit_relation *row)
{
    for (uint32_t i = 0; i < 4; i++)
        put_place(f, RELATION_WIRE + i, RELATION_COUNT + i, row->wires[i]);
    put(f, RELATION_CONSTANT, row->constant);
    put(f, RELATION_BASE, row->base);
}

static void fix_weighing(const struct filling *f, const struct circuit_weighing *row)
{
    put_place(f, WEIGHING_ROW, WEIGHING_ROW_COUNT, row->row);
    put_place(f, WEIGHING_RESULT, WEIGHING_RESULT_COUNT, row->result);
    put(f, WEIGHING_FIRST, row->first);
    put(f, WEIGHING_LOAD, row->load);
}

static void fix_hash(const struct filling *f, const struct circuit_hash *row)
{
    for (uint32_t i = 0; i < CIRCUIT_SEATS; i++)
        put_place(f, HASH_IN + i, HASH_IN_COUNT + i, row->in[i]);
    for (uint32_t i = CIRCUIT_SEATS; i-- > 0 && row->out != 0;) /* leaves the first one's number */
        put_place(f, HASH_OUT, HASH_OUT_COUNT + i, row->out + i);
    TD_ASSERT(!row->node || f->seen[row->side]); /* which is only taken here */
    put(f, HASH_SIDE, row->side);
    put_place(f, HASH_CARRIED, HASH_CARRIED_COUNT, row->carried);
    put_place(f, HASH_LEFT, HASH_LEFT_COUNT, row->left);
    put(f, HASH_NODE, row->node);
    put(f, HASH_GOES_ON, row->goes_on);
    put(f, HASH_TAG, row->tag);
    put(f, HASH_LENGTH, row->length);
}

static void begin(struct filling *f, const struct prv_table *tables, uint32_t table)
{
    TD_ASSERT(tables[table].log_rows == f->c->log_rows[table]);
    f->stride = (size_t)1 << tables[table].log_rows;
    f->cells = tables[table].columns;
    memset(f->cells, 0, table_bytes(table, tables[table].log_rows, PRV_FIXED));
}

bool circuit_fixed(const struct prv_table out[CIRCUIT_TABLES], const struct circuit *c,
                   struct td_arena *scratch)
{
    struct td_arena_mark mark = td_arena_mark(scratch);
    struct filling f = {.c = c, .seen = td_arena_get_zeroed(scratch, c->wire_count, 1)};
    if (f.seen == NULL)
        return false;
    for (uint32_t wire = CIRCUIT_PUBLIC; wire <= CIRCUIT_X; wire++) {
        f.seen[wire] = 1; /* put by the verifier, once */
        TD_ASSERT(c->places[wire] == 1);
    }
    begin(&f, out, CIRCUIT_RELATION);
    for (uint32_t i = 0; i < c->counts[CIRCUIT_RELATION]; i++, f.cells++)
        fix_relation(&f, &c->relations[i]);
    begin(&f, out, CIRCUIT_WEIGHING);
    for (uint32_t i = 0; i < c->counts[CIRCUIT_WEIGHING]; i++, f.cells++)
        fix_weighing(&f, &c->weighings[i]);
    for (size_t i = c->counts[CIRCUIT_WEIGHING]; i < f.stride; i++, f.cells++)
        put(&f, WEIGHING_FIRST, 1);
    begin(&f, out, CIRCUIT_HASH);
    for (uint32_t i = 0; i < c->counts[CIRCUIT_HASH]; i++, f.cells++)
        fix_hash(&f, &c->hashes[i]);
    td_arena_rewind(scratch, mark);
    return true;
}

/* ---- main columns, as prv_tile_fill */

static void put_element(uint32_t *row, size_t stride, uint32_t column, struct prv_ext e)
{
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        row[(column + i) * stride] = e.c[i].v;
}

static void fill_relations(const void *self, uint32_t *tile, size_t stride, uint32_t first,
                           uint32_t count)
{
    const struct circuit *c = self;
    for (uint32_t i = 0; i < count && first + i < c->counts[CIRCUIT_RELATION]; i++) {
        const uint32_t *wires = c->relations[first + i].wires;
        for (uint32_t k = 0; k < 4; k++)
            put_element(tile + i, stride, PRV_EXT_DEGREE * k, c->values[wires[k]]);
    }
}

/* Unused rows weigh zeros, the wire 0, at the last point. */
static void fill_weighings(const void *self, uint32_t *tile, size_t stride, uint32_t first,
                           uint32_t count)
{
    const struct circuit *c = self;
    struct prv_ext square = prv_ext_of_u32(0), fifth = square;
    uint32_t point = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct circuit_weighing row = {.point = c->point};
        if (first + i < c->counts[CIRCUIT_WEIGHING])
            row = c->weighings[first + i];
        else if (first + i == c->counts[CIRCUIT_WEIGHING])
            row.sum = c->sum;
        if (row.point != point) {
            point = row.point;
            square = prv_ext_mul(c->values[point], c->values[point]);
            fifth = prv_ext_mul(prv_ext_mul(square, square), c->values[point]);
        }
        put_element(tile + i, stride, WEIGHING_WORDS, c->values[row.row]);
        put_element(tile + i, stride, WEIGHING_SUM, row.sum);
        put_element(tile + i, stride, WEIGHING_POINT, c->values[point]);
        put_element(tile + i, stride, WEIGHING_SQUARE, square);
        put_element(tile + i, stride, WEIGHING_FIFTH, fifth);
    }
}

/* Unused rows permute zeros; the last of them is the row before the first. */
static void fill_hash_inputs(const void *self, uint32_t *tile, size_t stride, uint32_t first,
                             uint32_t count)
{
    const struct circuit *c = self;
    const uint32_t used = c->counts[CIRCUIT_HASH];
    struct td_kb after_zeros[TD_P2_WIDTH] = {{0}};

    if (first == 0 || first + count > used)
        td_poseidon2_24(after_zeros);
    for (uint32_t i = 0, at = first; i < count; i++, at++) {
        const struct circuit_hash *row = &c->hashes[at];
        for (uint32_t k = 0; k < TD_P2_DIGEST; k++)
            tile[(HASH_BEFORE + k) * stride + i] = at == 0 || at > used ? after_zeros[k].v
                                                   : at == used         ? c->last[k].v
                                                                        : row->before[k];
        if (at >= used)
            continue;
        for (uint32_t k = 0; k < TD_P2_WIDTH; k++)
            tile[(HASH_STATE + k) * stride + i] = row->state[k];
        tile[HASH_RIGHT * stride + i] = row->node ? c->values[row->side].c[0].v : 0;
    }
}

static void fill_hashes(const void *self, uint32_t *tile, size_t stride, uint32_t first,
                        uint32_t count)
{
    const struct circuit *c = self;
    uint32_t states[PRV_TILE_ROWS][TD_P2_WIDTH] = {{0}};
    fill_hash_inputs(c, tile, stride, first, count);
    for (uint32_t i = 0; i < count && first + i < c->counts[CIRCUIT_HASH]; i++)
        memcpy(states[i], c->hashes[first + i].state, sizeof states[i]);
    prv_p2_cubes_many(tile + HASH_CUBE * stride, stride, (const uint32_t *)states, count);
}

static void fill_main(const struct prv_table out[CIRCUIT_TABLES], const struct circuit *c,
                      bool with_cubes, struct td_pool *pool)
{
    prv_tile_fill *const fill[CIRCUIT_TABLES] = {fill_relations, fill_weighings,
                                                 with_cubes ? fill_hashes : fill_hash_inputs};
    TD_ASSERT(!c->blank);
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++) {
        const uint32_t rows = UINT32_C(1) << c->log_rows[t];
        const uint32_t width = t == CIRCUIT_HASH && !with_cubes ? HASH_CUBE : MAIN_COLUMNS[t];
        TD_ASSERT(out[t].log_rows == c->log_rows[t]);
        prv_fill_tiles(out[t].columns, rows, width, rows, fill[t], c, pool);
    }
}

void circuit_main(const struct prv_table out[CIRCUIT_TABLES], const struct circuit *c,
                  struct td_pool *pool)
{
    fill_main(out, c, true, pool);
}

void circuit_main_without_cubes(const struct prv_table out[CIRCUIT_TABLES], const struct circuit *c,
                                struct td_pool *pool)
{
    fill_main(out, c, false, pool);
}
