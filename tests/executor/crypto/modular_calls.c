/* The proof machine's modular calls for code of the guest that a test compiles natively. */
#include "base/core/assert.h"
#include "base/core/memory.h"
#include "executor/chips.h"
#include "executor/rv32/modular.h"

void td_chip_call(enum td_chip chip, uintptr_t a, uintptr_t b, uintptr_t c, uintptr_t d)
{
    uint32_t *const at[4] = {(uint32_t *)a, (uint32_t *)b, (uint32_t *)c, (uint32_t *)d};
    uint32_t r[RV32_MODULAR_WORDS_MAX], q[2u * RV32_MODULAR_WORDS_MAX];
    struct rv32_modular op;
    TD_ASSERT(rv32_modular_of_call(&op, chip) && rv32_modular_accepts(op, at[0], at[3]));
    rv32_modular_divide(op, r, q, at[1], at[2], at[0], at[3]);
    memcpy(at[0], r, op.words * sizeof r[0]);
}
