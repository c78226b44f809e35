/* What `tandem prover bench` advises, from made-up figures. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "cli/prover/prover_bench.h"

static void expect_said(const struct prover_figures *f, bool json, const char *words)
{
    static struct prover_command c;
    struct node_config options;
    char *said;
    size_t len;
    node_config_init(&options);
    c.w.config.options = &options;
    c.w.has_gpu = true;
    c.cli.json = json;
    c.out = open_memstream(&said, &len);
    cr_assert_eq(prover_figures_print(&c, f), 0);
    cr_assert_eq(fclose(c.out), 0);
    cr_expect_not_null(strstr(said, words), "%s", said);
    free(said);
    node_config_reset(&options);
}

Test(prover_advice, enough_proofs_are_in_flight_to_cover_the_hosts_steps)
{
    static const struct prv_machine NO_TABLES;
    static struct prover_figures f = {.machine = &NO_TABLES, .circuits = &NO_TABLES};
    f.runs[0].count = 1;
    f.runs[0].proof.seconds[NODE_PROVER_EXECUTE] = 1.5;
    f.runs[0].proof.seconds[NODE_PROVER_TRACE] = f.runs[0].proof.seconds[NODE_PROVER_QUERY] = 0.5;
    expect_said(&f, false, "prover.in_flight = 3 ");
    f.leaves.count = 6;
    f.leaves.proof.seconds[NODE_PROVER_VERIFY] = 2;
    expect_said(&f, true, "\"advised_in_flight\": 5");
    f.join.proof.seconds[NODE_PROVER_EXECUTE] = 1; /* six leaves need two joins */
    expect_said(&f, false, "prover.in_flight = 7 ");
    f.join.proof.seconds[NODE_PROVER_EXECUTE] = 100;
    expect_said(&f, false, "prover.in_flight = 32 ");
}

Test(prover_advice, planning_needs_cores_in_proportion_to_the_gas_rate)
{
    static struct prover_figures f = {.block = {.transfers = 1000, .plan_seconds = 1.25},
                                      .gas_rate = UINT64_C(5000) * PROVER_BENCH_TRANSFER_GAS};
    for (uint32_t i = 0; i < PROVER_BENCH_LOOPS; i++)
        f.loops[i].name = "loop";
    expect_said(&f, false, "needs 6.25 cores");
    expect_said(&f, false, "prover.plan_threads of 7 ");
    f.runs[0].count = 1;
    expect_said(&f, true, "\"planning_cores\": 6.25");
}
