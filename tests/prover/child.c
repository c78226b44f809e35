#include "tests/prover/child.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "prover/circuit/circuit.h"
#include "prover/circuit/keys.h"

struct td_bytes child_prove_anything(struct prv_program *program, const struct prv_aggregation *a,
                                     enum prv_layer layer, const struct td_p2_digest *publics,
                                     struct td_arena *arena)
{
    const uint8_t *log_rows = a->params.log_rows[layer];
    const struct prv_job job = {.arena = arena};
    struct prv_table fixed[CIRCUIT_TABLES], main[CIRCUIT_TABLES];
    uint32_t wires[CIRCUIT_PUBLICS];
    struct td_bytes proof;
    struct circuit c;

    TD_ASSERT(circuit_init(&c, log_rows, arena));
    for (uint32_t i = 0; i < CIRCUIT_PUBLICS; i++)
        wires[i] = circuit_base(&c, publics->e[i]);
    circuit_publish(&c, wires);
    TD_ASSERT(circuit_close(&c) == TD_OK);
    TD_ASSERT(circuit_tables_new(fixed, log_rows, PRV_FIXED, arena) &&
              circuit_fixed(fixed, &c, arena));
    TD_ASSERT(circuit_tables_new(main, log_rows, PRV_MAIN, arena));
    circuit_main(main, &c, NULL);
    TD_ASSERT(prv_program_init(program, &a->machine.machine, a->params.sets[layer], fixed, &job) ==
              TD_OK);
    TD_ASSERT(prv_prove(&proof, program, main, publics->e, &job) == TD_OK);
    return proof;
}

void child_init(struct child *out, bool small)
{
    static const uint8_t LAST[CIRCUIT_TABLES] = {8, 6, 7}, FINAL[CIRCUIT_TABLES] = {13, 10, 10};
    static const struct td_p2_digest DIGEST = {
        {{0x04030201}, {0}, {1}, {TD_KB_P - 1}, {0x10000}, {0xFFFF}, {0x7E000001}, {8}, {9}}};
    struct prv_aggregation *a = &out->aggregation;
    struct prv_aggregation_params params;
    struct prv_program last;

    prv_aggregation_params_init(&params, NULL);
    params.sets[PRV_LAYER_LAST] = prv_set_get(PRV_SET_TEST_RECURSION);
    memcpy(params.log_rows[PRV_LAYER_LAST], LAST, sizeof LAST);
    if (small)
        memcpy(params.log_rows[PRV_LAYER_FINAL], FINAL, sizeof FINAL);
    TD_ASSERT(td_mem_arena_new(&out->arena, (size_t)1 << 30) == TD_OK);
    TD_ASSERT(prv_aggregation_init_with(a, &params, &out->arena) == TD_OK);
    struct td_bytes proof = child_prove_anything(&last, a, PRV_LAYER_LAST, &DIGEST, &out->arena);
    prv_aggregation_set_root(a, PRV_CIRCUIT_LAST, &last.key.fixed_root);
    TD_ASSERT(prv_circuit_fixed(out->fixed, a, PRV_CIRCUIT_FINAL, &out->arena) == TD_OK);
    TD_ASSERT(prv_final_circuit_trace(&out->trace, a, &DIGEST, proof, &out->arena, NULL, 0) ==
              TD_OK);
}

void child_free(struct child *c)
{
    td_mem_arena_free(&c->arena);
}
