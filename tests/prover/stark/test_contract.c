/* prover/stark/contract: no key is written for L1 under which L1 would check less than prv_verify.
 * Method: a key that is accepted, changed in one respect at a time. */
#include <criterion/criterion.h>

#include "base/host/mem.h"
#include "prover/stark/contract.h"
#include "tests/prover/samples.h"

static struct sample sample;
static struct prv_set set;

static void begin(void)
{
    sample_walk(&sample, 6, 10);
    set = *prv_set_get(PRV_SET_TEST_FINAL);
}

static void end(void)
{
    sample_free(&sample);
}

TestSuite(prover_contract, .init = begin, .fini = end);

static enum td_error encode(void)
{
    const struct prv_key key = {.machine = &sample.machine, .set = &set};
    struct td_bytes bytes;
    return prv_contract_encode(&bytes, &key, &sample.arena);
}

static void describe_edge(struct air *air)
{
    struct air_x value = air_public(air, 0);
    air_say(air, 0, air_constant(air, 1), (struct air_x[]){value, value}, 2);
}

static void describe_constrained_edge(struct air *air)
{
    struct air_x value = air_public(air, 0);
    air_zero("it is a bit", x_sub(x_mul(value, value), value));
    describe_edge(air);
}

Test(prover_contract, an_edge_with_a_constraint_of_its_own_is_refused)
{
    struct td_arena scratch;
    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    air_build(&sample.edge, "edge", describe_edge, 2, &scratch, &sample.arena);
    cr_expect_eq(encode(), TD_OK);
    td_arena_reset(&scratch);
    air_build(&sample.edge, "edge", describe_constrained_edge, 2, &scratch, &sample.arena);
    cr_expect_eq(encode(), TD_E_RANGE);
    td_mem_arena_free(&scratch);
}

Test(prover_contract, a_set_of_another_structure_is_refused)
{
    const struct prv_set good = set;
    struct prv_set others[] = {good, good, good, good, good};
    others[0].hash = PRV_HASH_POSEIDON2;
    others[1].whole = true;
    others[2].heights--;
    others[3].group--;
    others[4].batches--;
    cr_assert_eq(encode(), TD_OK);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        set = others[i];
        cr_expect_eq(encode(), TD_E_RANGE, "set %zu", i);
    }
}

Test(prover_contract, more_chips_than_a_word_has_heights_for_are_refused)
{
    struct air_chip chips[33];
    for (size_t i = 0; i < 33; i++)
        chips[i] = sample.chips[0];
    sample.machine.chips = chips;
    sample.machine.chip_count = 32;
    cr_expect_eq(encode(), TD_OK);
    sample.machine.chip_count = 33;
    cr_expect_eq(encode(), TD_E_RANGE);
}
