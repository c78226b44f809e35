#include <inttypes.h>
#include <jansson.h>
#include <math.h>

#include "cli/prover/prover_bench.h"
#include "common/exit_codes.h"
#include "services/worker/prover_device.h"

static double per(double amount, double of)
{
    return of > 0 ? amount / of : 0;
}

#define JOINS_PER_SEGMENT (1.0 / 3) /* in a long batch, four to one */

static double seconds_of(const struct prover_figures *f, bool joined)
{
    double aggregation = f->leaves.seconds + f->leaves.count * JOINS_PER_SEGMENT * f->join.seconds;
    return f->runs[0].seconds + f->runs[1].seconds + (joined ? aggregation : 0);
}

/* Seconds of what proves: of a core, or of the GPU. */
static double effort(const struct prover_command *c, const struct prover_sample *sample)
{
    return c->w.has_gpu ? sample->seconds : sample->core_seconds;
}

static double effort_per_cell(const struct prover_command *c, const struct prover_figures *f)
{
    return per(effort(c, &f->runs[0]) + effort(c, &f->runs[1]),
               (double)(f->runs[0].proof.cells + f->runs[1].proof.cells));
}

/* For each segment; where no circuit was proven, from the cells that the planner reckons with. */
static double aggregation_effort(const struct prover_command *c, const struct prover_figures *f)
{
    if (f->join.count == 0)
        return effort_per_cell(c, f) * (double)PRV_AGGREGATION_CELLS;
    return per(effort(c, &f->leaves), f->leaves.count) + JOINS_PER_SEGMENT * effort(c, &f->join);
}

static double block_effort(const struct prover_command *c, const struct prover_figures *f)
{
    return (double)f->block.cells * effort_per_cell(c, f) +
           f->block.segments * aggregation_effort(c, f);
}

static double block_gas(const struct prover_figures *f)
{
    return (double)f->block.transfers * PROVER_BENCH_TRANSFER_GAS;
}

static double provers_needed(const struct prover_command *c, const struct prover_figures *f)
{
    return per((double)f->gas_rate * block_effort(c, f), block_gas(f));
}

static double planning_cores(const struct prover_figures *f)
{
    return per((double)f->gas_rate * f->block.plan_seconds, block_gas(f));
}

/* A GPU works on one proof at a time, in the steps between execution and verification.  It is
 * never idle if enough other proofs are in the host's two steps meanwhile. */
static uint32_t advised_in_flight(const struct prover_figures *f)
{
    const struct prover_sample *const samples[] = {&f->runs[0], &f->runs[1], &f->leaves, &f->join};
    double host = 0, device = 0;
    for (size_t i = 0; i < sizeof samples / sizeof samples[0]; i++) {
        const double weight = samples[i] == &f->join ? f->leaves.count * JOINS_PER_SEGMENT : 1;
        for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++)
            *(s == NODE_PROVER_EXECUTE || s == NODE_PROVER_VERIFY ? &host : &device) +=
                weight * samples[i]->proof.seconds[s];
    }
    const double most = (double)node_option_info(NODE_OPT_PROVER_IN_FLIGHT)->most;
    return (uint32_t)fmin(1 + ceil(per(host, device)), most);
}

/* Native units a second by the clock, of this machine or GPU. */
static double loop_rate(const struct prover_figures *f, const struct prover_block *loop)
{
    const double per_cell =
        per(seconds_of(f, false), (double)(f->runs[0].proof.cells + f->runs[1].proof.cells));
    const double per_segment =
        f->join.count == 0 ? per_cell * (double)PRV_AGGREGATION_CELLS
                           : per(seconds_of(f, true) - seconds_of(f, false), f->leaves.count);
    return per((double)loop->units, (double)loop->cells * per_cell + loop->segments * per_segment);
}

/* No request becomes overdue while the provers deliver half the capacity, whatever the load. */
static uint64_t capacity(const struct prover_figures *f)
{
    double least = loop_rate(f, &f->loops[0]);
    for (uint32_t i = 1; i < PROVER_BENCH_LOOPS; i++)
        least = loop_rate(f, &f->loops[i]) < least ? loop_rate(f, &f->loops[i]) : least;
    return (uint64_t)(2 * least);
}

static double cycles_per_second(const struct prover_figures *f, bool joined)
{
    return per((double)(f->runs[0].proof.cycles + f->runs[1].proof.cycles), seconds_of(f, joined));
}

static double bandwidth(const struct node_proof *proof, uint32_t step)
{
    _Static_assert(NODE_PROVER_VERIFY - NODE_PROVER_TRACE == PRV_STAGE_COUNT,
                   "the steps between are the stages");
    uint32_t stage = step - NODE_PROVER_TRACE;
    return stage < PRV_STAGE_COUNT
               ? per((double)proof->gpu.traffic_bytes[stage], proof->seconds[step])
               : 0;
}

static void print_proof(const struct prover_command *c, const struct prover_figures *f,
                        const char *title, const struct prover_sample *sample)
{
    const struct node_proof *proof = &sample->proof;
    const struct prv_machine *machine = proof->segments > 0 ? f->machine : f->circuits;
    if (sample->count == 0)
        return;
    fprintf(c->out, "%s: ", title);
    prover_print_run(c, proof);
    fprintf(c->out, "\n%-20s %8s%s\n", "step", "seconds", c->w.has_gpu ? "     GB/s  of copy" : "");
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++) {
        fprintf(c->out, "%-20s %8.3f", node_prover_step_text(s), proof->seconds[s]);
        if (bandwidth(proof, s) > 0)
            fprintf(c->out, " %8.1f %6.0f %%", bandwidth(proof, s) / 1e9,
                    100 * per(bandwidth(proof, s), f->rates.copy_bytes));
        fputc('\n', c->out);
    }
    fprintf(c->out, "\n%-20s %9s %9s %7s\n",
            sample->count > 1 || proof->segments > 1 ? "table, first proof" : "table", "rows",
            "height", "columns");
    for (uint32_t t = 0; t < machine->chip_count; t++) {
        const struct air_chip *chip = &machine->chips[t];
        if (proof->log_rows[t] != PRV_ABSENT)
            fprintf(c->out, "%-20s %9" PRIu32 " %9" PRIu32 " %7u\n", chip->name, proof->rows[t],
                    UINT32_C(1) << proof->log_rows[t], chip->main_count + air_bus_width(chip));
    }
    fputc('\n', c->out);
}

static void print_device(FILE *to, const struct gpu *g, const struct gpu_rates *r)
{
    fprintf(to, "kernels alone, on 2^%" PRIu32 " rows\n", r->log_rows);
    fprintf(to, "copy      %9.1f GB/s\nproducts  %9.1f G/s\nsums      %9.1f G/s\n",
            r->copy_bytes / 1e9, r->products / 1e9, r->sums / 1e9);
    fprintf(to, "NTT       %9.1f G elements/s, %.0f %% of its roofline, %.0f %% of copy\n",
            r->ntt_elements / 1e9, 100 * per(r->ntt_elements, gpu_ntt_roofline(r)),
            100 * per(r->ntt_bytes, r->copy_bytes));
    fprintf(to, "Poseidon2 %9.1f M/s, %.0f %% of its roofline\n", r->p2_permutations / 1e6,
            100 * per(r->p2_permutations, gpu_p2_roofline(r)));
    fprintf(to, "keccak-f  %9.1f M/s\n\n", r->keccak_permutations / 1e6);
    fprintf(to, "%.2f GiB of the device in use by all processes, %.2f of them the arena\n",
            (double)g->port.used_bytes / (1 << 30), (double)g->port.arena_bytes / (1 << 30));
}

static void print_capacity(const struct prover_command *c, const struct prover_figures *f)
{
    fprintf(c->out, "\n%-20s %8s %13s %15s\n", "loop of", "padding", "cells a unit",
            "native units/s");
    for (const struct prover_block *l = f->loops; l < f->loops + PROVER_BENCH_LOOPS; l++)
        fprintf(c->out, "%-20s %6.0f %% %13.0f %15.0f\n", l->name,
                100 - 100 * per((double)l->cells_used, (double)l->cells),
                per((double)(l->cells + l->segments * PRV_AGGREGATION_CELLS), (double)l->units),
                loop_rate(f, l));
    fprintf(c->out,
            "\nproving capacity of this %s: %" PRIu64 " native units/s, twice the slowest loop\n",
            c->w.has_gpu ? "GPU" : "machine", capacity(f));
}

static void print_needs(const struct prover_command *c, const struct prover_figures *f)
{
    const char *unit = c->w.has_gpu ? "GPU" : "core";
    fprintf(c->out, "%.1f ns of a %s per padded cell; aggregation %s %.1f %s-seconds a segment\n",
            1e9 * effort_per_cell(c, f), unit, f->join.count > 0 ? "takes" : "should take",
            aggregation_effort(c, f), unit);
    if (c->w.has_gpu)
        fprintf(c->out,
                "prover.in_flight = %" PRIu32 " keeps this GPU busy, with a core for each\n",
                advised_in_flight(f));
    if (f->block.transfers == 0) {
        fprintf(c->out, "a million cycles/s of this program need %.1f %ss, without aggregation\n",
                per(1e6 * effort(c, &f->runs[0]), (double)f->runs[0].proof.cycles), unit);
        return;
    }
    fprintf(c->out,
            "a block of %" PRIu32 " transfers (%.0f M gas) has %" PRIu32
            " segments within prover.mem_limit, %.0f %% padding: %.0f %s-seconds\n",
            f->block.transfers, block_gas(f) / 1e6, f->block.segments,
            100 - 100 * per((double)f->block.cells_used, (double)f->block.cells),
            block_effort(c, f), unit);
    fprintf(c->out,
            "%" PRIu64 " gas/s of transfers need %.1f %ss (--gas-rate N for another rate)\n",
            f->gas_rate, provers_needed(c, f), unit);
    fprintf(c->out,
            "planning them needs %.2f cores where `tandem settle` runs, and prover.plan_threads "
            "of %.0f or more\n",
            planning_cores(f), ceil(planning_cores(f)));
    print_capacity(c, f);
}

static void print_text(const struct prover_command *c, const struct prover_figures *f)
{
    print_proof(c, f, "run", &f->runs[0]);
    print_proof(c, f, "next run", &f->runs[1]);
    print_proof(c, f, "leaves", &f->leaves);
    print_proof(c, f, "join", &f->join);
    if (c->w.has_gpu)
        print_device(c->out, &c->w.gpu, &f->rates);
    if (f->repeats > 0)
        fprintf(c->out, "over %" PRIu64 " repeats, %" PRIu32 " in flight: ", f->repeats,
                prover_in_flight(&c->w));
    fprintf(c->out, "%.3f M cycles/s", cycles_per_second(f, false) / 1e6);
    if (f->join.count > 0)
        fprintf(c->out, ", %.3f M with recursion", cycles_per_second(f, true) / 1e6);
    if (f->transfers > 0)
        fprintf(c->out, " (%.1f transfers/s, without a batch's last two proofs)",
                per(f->transfers, seconds_of(f, true)));
    fputc('\n', c->out);
    print_needs(c, f);
}

static json_t *proof_json(const struct prover_figures *f, const struct prover_sample *sample)
{
    const struct node_proof *proof = &sample->proof;
    if (sample->count == 0)
        return NULL;
    json_t *steps = json_array();
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++)
        json_array_append_new(steps, json_pack("{ss sf sf sf}", "step", node_prover_step_text(s),
                                               "seconds", proof->seconds[s], "bytes_per_second",
                                               bandwidth(proof, s), "share_of_copy",
                                               per(bandwidth(proof, s), f->rates.copy_bytes)));
    return json_pack("{sf sf si sI sI sI sI sI sI so}", "seconds", sample->seconds, "core_seconds",
                     sample->core_seconds, "proofs",
                     (int)(proof->segments > 0 ? proof->segments : sample->count), "cells_used",
                     (json_int_t)proof->cells_used, "cycles", (json_int_t)proof->cycles, "cells",
                     (json_int_t)proof->cells, "proof_bytes", (json_int_t)proof->len,
                     "host_peak_bytes", (json_int_t)proof->peak_bytes, "device_peak_bytes",
                     (json_int_t)proof->gpu.peak_bytes, "steps", steps);
}

static json_t *device_json(const struct gpu *g, const struct gpu_rates *r)
{
    return json_pack("{si ss sI sI sf sf sf sf sf sf sf sf sf}", "ordinal", (int)g->ordinal, "name",
                     g->port.name, "arena_bytes", (json_int_t)g->port.arena_bytes, "used_bytes",
                     (json_int_t)g->port.used_bytes, "copy_bytes_per_second", r->copy_bytes,
                     "products_per_second", r->products, "sums_per_second", r->sums,
                     "ntt_elements_per_second", r->ntt_elements, "ntt_share_of_roofline",
                     per(r->ntt_elements, gpu_ntt_roofline(r)), "ntt_share_of_copy",
                     per(r->ntt_bytes, r->copy_bytes), "poseidon2_per_second", r->p2_permutations,
                     "poseidon2_share_of_roofline", per(r->p2_permutations, gpu_p2_roofline(r)),
                     "keccak_per_second", r->keccak_permutations);
}

static json_t *block_json(const struct prover_command *c, const struct prover_figures *f)
{
    if (f->block.transfers == 0)
        return NULL;
    return json_pack("{si si sI sI sf sI sf sf sf}", "transfers", (int)f->block.transfers,
                     "segments", (int)f->block.segments, "cells", (json_int_t)f->block.cells,
                     "cells_used", (json_int_t)f->block.cells_used,
                     c->w.has_gpu ? "device_seconds" : "core_seconds", block_effort(c, f),
                     "gas_per_second", (json_int_t)f->gas_rate, c->w.has_gpu ? "devices" : "cores",
                     provers_needed(c, f), "planning_core_seconds", f->block.plan_seconds,
                     "planning_cores", planning_cores(f));
}

static int print_json(const struct prover_command *c, const struct prover_figures *f)
{
    json_t *joined = f->join.count > 0 ? json_real(cycles_per_second(f, true)) : NULL;
    json_t *transfers = f->transfers > 0 ? json_real(per(f->transfers, seconds_of(f, true))) : NULL;
    json_t *all =
        json_pack("{so? sf so? so? sI si s[o o*] so? so? sf so?}", "device",
                  c->w.has_gpu ? device_json(&c->w.gpu, &f->rates) : NULL, "cycles_per_second",
                  cycles_per_second(f, false), "cycles_per_second_with_recursion", joined,
                  "transfers_per_second", transfers, "repeats", (json_int_t)f->repeats, "in_flight",
                  (int)prover_in_flight(&c->w), "runs", proof_json(f, &f->runs[0]),
                  proof_json(f, &f->runs[1]), "join", proof_json(f, &f->join), "leaves",
                  proof_json(f, &f->leaves), "ns_per_padded_cell", 1e9 * effort_per_cell(c, f),
                  "block", block_json(c, f));
    json_object_set_new(all, "proving_capacity",
                        f->block.transfers > 0 ? json_integer((json_int_t)capacity(f))
                                               : json_null());
    json_object_set_new(all, "advised_in_flight",
                        c->w.has_gpu ? json_integer(advised_in_flight(f)) : json_null());
    bool good = json_dumpf(all, c->out, JSON_REAL_PRECISION(6)) == 0;
    fputc('\n', c->out);
    json_decref(all);
    return good ? NODE_EXIT_OK : NODE_EXIT_IO;
}

int prover_figures_print(const struct prover_command *c, const struct prover_figures *f)
{
    if (c->cli.json)
        return print_json(c, f);
    print_text(c, f);
    return NODE_EXIT_OK;
}
