#include "tests/prover/wrap/rows.h"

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

struct plonk_builder rows_of_wrap(const struct prv_key *key, const uint8_t *log_rows,
                                  const struct td_kb *publics, struct td_bytes proof,
                                  struct td_arena *arena)
{
    struct td_p2_digest statement;
    struct plonk_table table;
    struct circuit c;
    for (size_t i = 0; i < TD_P2_DIGEST; i++)
        statement.e[i] = publics[i];
    TD_ASSERT(plonk_table_init(&table, 16, arena) &&
              wrap_circuit_init(&c, &table, 16, &statement, arena));
    wrap_circuit_build(&c, key, log_rows, publics, proof, arena);
    return c.integers.rows;
}
