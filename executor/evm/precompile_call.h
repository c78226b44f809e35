/* What the precompiles' implementations share.  Internal to executor/evm. */
#pragma once

#include "executor/precompiles.h"

/* One call's input and meters. */
struct call {
    struct td_bytes in;
    int64_t *gas;
    int64_t *native;
    struct td_arena *arena;
    struct td_bytes *out;
    uint32_t index, upgrades;
};

static inline enum exec_pre_result charge(struct call *c, uint64_t gas, uint64_t native)
{
    if (*c->gas < 0 || gas > (uint64_t)*c->gas)
        return EXEC_PRE_OUT_OF_GAS;
    if (*c->native < 0 || native > (uint64_t)*c->native)
        return EXEC_PRE_NATIVE;
    *c->gas -= (int64_t)gas;
    *c->native -= (int64_t)native;
    return EXEC_PRE_OK;
}

/* Room for `len` bytes of output. */
static inline uint8_t *give(struct call *c, size_t len)
{
    uint8_t *to = td_arena_get(c->arena, len, 8);
    *c->out = td_bytes_of(to, to != NULL ? len : 0);
    return to;
}

/* Those that protocol version 2 adds, by c->index (precompiles_v2.c). */
enum exec_pre_result exec_precompile_run_v2(struct call *c);
