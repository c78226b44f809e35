#include "tests/prover/wrap/rows.h"

#include <string.h>

#include "prover/wrap/backend.h"

uint32_t rows_broken_at(const struct plonk_builder *b, uint32_t row)
{
    struct plonk_frame f = {0};
    blst_fr gates[PLONK_GATES];
    uint32_t broken = 0;
    plonk_table_row(&f, &b->table, row);
    if (row < PLONK_PUBLICS) {
        f.lagrange[row] = FR_ONE;
        f.publics[row] = b->cells[b->publics[row]].value;
    }
    plonk_gates(gates, &f);
    for (uint32_t k = 0; k < PLONK_GATES; k++)
        broken |= fr_eq(gates[k], FR_ZERO) ? 0 : 1u << k;
    for (uint32_t i = 1; i < PLONK_WIRES && fr_eq(f.here[PLONK_RANGE], FR_ONE); i++)
        broken |= fr_bit_length(f.here[PLONK_W0 + i]) > b->limb_bits ? ROWS_RANGE : 0;
    return broken;
}

uint32_t rows_broken(const struct plonk_builder *b)
{
    uint32_t broken = 0;
    TD_ASSERT(b->error == TD_OK);
    for (uint32_t row = 0; row <= b->row; row++)
        broken |= rows_broken_at(b, row);
    return broken;
}

static bool is_set(const struct plonk_builder *b, uint32_t column, uint32_t row)
{
    return !fr_eq(b->table.columns[column][row], FR_ZERO);
}

/* Marks a position and its copies; 1 if they were unknown. */
static uint32_t learn(const struct plonk_builder *b, bool *known, uint32_t at)
{
    const bool was = known[at];
    for (; !known[at]; at = b->copies[at])
        known[at] = true;
    return !was;
}

uint32_t rows_free_cells(const struct plonk_builder *b, struct td_arena *arena)
{
    const size_t positions = (size_t)PLONK_WIRES << b->table.log_rows;
    bool *known = memset(td_arena_get(arena, positions, 1), 0, positions);
    uint32_t chosen = 0, linear = 0;
    for (uint32_t row = 0, at = 0; row < b->row; row++, at += PLONK_WIRES) {
        if (is_set(b, PLONK_FULL, row) || is_set(b, PLONK_PARTIAL, row)) {
            for (uint32_t i = 0; i < FR_P2_WIDTH; i++) {
                chosen += learn(b, known, at + i);
                learn(b, known, at + PLONK_WIRES + i);
            }
        }
        if (!is_set(b, PLONK_ARITHMETIC, row))
            continue;
        for (uint32_t i = 1; i < PLONK_WIRES; i++) {
            if (is_set(b, PLONK_RANGE, row))
                learn(b, known, at + i);
            if (is_set(b, i < 3 ? PLONK_QA : PLONK_QB, row))
                chosen += learn(b, known, at + i);
        }
        for (uint32_t i = 0; i <= PLONK_WIRES; i++)
            linear += is_set(b, i < PLONK_WIRES ? PLONK_Q0 + i : PLONK_QN, row)
                          ? learn(b, known, at + i)
                          : 0;
        /* Rows that share a partial sum are one equation, whose result may stand in the first. */
        const bool continues = is_set(b, PLONK_QN, row) && is_set(b, PLONK_ARITHMETIC, row + 1) &&
                               is_set(b, PLONK_Q0, row + 1) &&
                               b->copies[at + PLONK_WIRES] == at + PLONK_WIRES;
        linear -= linear > 0;
        if (!continues) {
            chosen += linear;
            linear = 0;
        }
    }
    return chosen;
}

static blst_fr count_supplied(void *self, enum wrap_advice kind, blst_fr value)
{
    *(uint32_t *)self += kind == WRAP_DIGEST || kind == WRAP_BIT;
    return value;
}

struct plonk_builder rows_of_wrap(const struct prv_key *key, const uint8_t *log_rows,
                                  const struct td_kb *publics, const struct td_kb *statement,
                                  struct td_bytes proof, uint32_t *supplied, struct td_arena *arena)
{
    struct td_p2_digest digest;
    struct plonk_table table;
    struct circuit c;
    for (size_t i = 0; i < TD_P2_DIGEST; i++)
        digest.e[i] = statement[i];
    TD_ASSERT(plonk_table_init(&table, 16, arena) &&
              wrap_circuit_init(&c, &table, 16, &digest, arena));
    c.integers.cheat = supplied != NULL ? count_supplied : NULL;
    c.integers.self = supplied;
    wrap_circuit_build(&c, key, log_rows, publics, proof, arena);
    return c.integers.rows;
}
