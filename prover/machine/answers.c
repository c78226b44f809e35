#include "prover/machine/answers.h"

#include "base/core/assert.h"
#include "prover/machine/keccak.h"
#include "prover/machine/mulmod.h"
#include "prover/machine/poseidon2.h"
#include "prover/machine/secp.h"

/* A chip's tables stand in a row, the first one first. */
static const struct answer {
    const struct call_chip *chip;
    enum prv_riscv_table first;
} BY_TABLE[PRV_TABLE_COUNT] = {
    [PRV_TABLE_KECCAK] = {&PRV_CALL_KECCAK, PRV_TABLE_KECCAK},
    [PRV_TABLE_KECCAK_CALL] = {&PRV_CALL_KECCAK, PRV_TABLE_KECCAK},
    [PRV_TABLE_MULMOD] = {&PRV_CALL_MULMOD, PRV_TABLE_MULMOD},
    [PRV_TABLE_SECP] = {&PRV_CALL_SECP, PRV_TABLE_SECP},
    [PRV_TABLE_P2_CALL] = {&PRV_CALL_P2, PRV_TABLE_P2_CALL},
    [PRV_TABLE_P2] = {&PRV_CALL_P2, PRV_TABLE_P2_CALL},
    [PRV_TABLE_MULMOD_WIDE] = {&PRV_CALL_MULMOD_WIDE, PRV_TABLE_MULMOD_WIDE},
};

static const uint8_t BY_NUMBER[] = {
    [TD_CHIP_P2_ABSORB] = PRV_TABLE_P2_CALL,       [TD_CHIP_P2_PATH] = PRV_TABLE_P2_CALL,
    [TD_CHIP_U256_MULMOD] = PRV_TABLE_MULMOD,      [TD_CHIP_SECP_ADD] = PRV_TABLE_SECP,
    [TD_CHIP_SECP_DOUBLE] = PRV_TABLE_SECP,        [TD_CHIP_KECCAKF] = PRV_TABLE_KECCAK,
    [TD_CHIP_U256_MULADD] = PRV_TABLE_MULMOD,      [TD_CHIP_U256_MULSUB] = PRV_TABLE_MULMOD,
    [TD_CHIP_U384_MULMOD] = PRV_TABLE_MULMOD_WIDE, [TD_CHIP_U384_MULADD] = PRV_TABLE_MULMOD_WIDE,
    [TD_CHIP_U384_MULSUB] = PRV_TABLE_MULMOD_WIDE, [TD_CHIP_U256_MULDIV] = PRV_TABLE_MULMOD,
    [TD_CHIP_SECP_ADD_XY] = PRV_TABLE_SECP,        [TD_CHIP_SECP_SUB_XY] = PRV_TABLE_SECP,
};

static bool is_first(enum prv_riscv_table table)
{
    return BY_TABLE[table].chip != NULL && BY_TABLE[table].first == table;
}

bool prv_answers_start(struct prv_answers *a, const uint32_t capacity[PRV_TABLE_COUNT],
                       struct td_arena *arena)
{
    *a = (struct prv_answers){{NULL}};
    for (uint32_t first = 0; first < PRV_TABLE_COUNT; first++) {
        uint32_t rows_max = 0;
        if (!is_first(first))
            continue;
        for (uint32_t t = first; BY_TABLE[t].first == first; t++)
            rows_max = capacity[t] > rows_max ? capacity[t] : rows_max;
        a->traces[first] = BY_TABLE[first].chip->start(rows_max, arena);
        if (a->traces[first] == NULL)
            return false;
    }
    return true;
}

static const struct answer *answer_to(const struct rv32_machine *m)
{
    uint32_t number = m->x[17];
    const struct answer *by = &BY_TABLE[number < sizeof BY_NUMBER ? BY_NUMBER[number] : 0];
    TD_ASSERT(by->chip != NULL);
    return by;
}

bool prv_answers_record(struct prv_answers *a, const struct rv32_machine *m, uint32_t ts,
                        uint32_t rows, const struct prv_touch *touch)
{
    const struct answer *by = answer_to(m);
    return by->chip->record(a->traces[by->first], m, ts, rows, touch);
}

uint32_t prv_answers_rows(const struct prv_answers *a, enum prv_riscv_table table)
{
    const struct answer *by = &BY_TABLE[table];
    return by->chip == NULL ? 0 : by->chip->rows(a->traces[by->first], table - by->first);
}

void prv_answers_fill(struct prv_records records, enum prv_riscv_table table, uint32_t *cells,
                      size_t stride, struct td_pool *pool)
{
    const struct answer *by = &BY_TABLE[table];
    TD_ASSERT(by->chip != NULL);
    by->chip->fill(records, table - by->first, cells, stride, pool);
}

struct prv_records prv_answers_records(const struct prv_answers *a, enum prv_riscv_table table)
{
    const struct answer *by = &BY_TABLE[table];
    TD_ASSERT(by->chip != NULL);
    return by->chip->records(a->traces[by->first], table - by->first);
}
