#include <inttypes.h>
#include <jansson.h>

#include "node/cli/prover_bench.h"
#include "node/cli/prover_device.h"
#include "node/exit_codes.h"

static double per(double amount, double of)
{
    return of > 0 ? amount / of : 0;
}

/* A long batch has a join for each run, so two runs pay for two. */
static double seconds_of(const struct prover_figures *f, bool joined)
{
    return f->runs[0].seconds + f->runs[1].seconds + (joined ? 2 * f->join.seconds : 0);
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
                        const char *title, const struct node_proof *proof)
{
    if (proof->bytes == NULL)
        return;
    fprintf(c->out, "%s: ", title);
    prover_print_run(c, proof);
    fprintf(c->out, "\n%-20s %8s%s\n", "step", "seconds", c->has_gpu ? "     GB/s  of copy" : "");
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++) {
        fprintf(c->out, "%-20s %8.3f", node_prover_step_text(s), proof->seconds[s]);
        if (bandwidth(proof, s) > 0)
            fprintf(c->out, " %8.1f %6.0f %%", bandwidth(proof, s) / 1e9,
                    100 * per(bandwidth(proof, s), f->rates.copy_bytes));
        fputc('\n', c->out);
    }
    fprintf(c->out, "\n%-20s %9s %9s %7s\n", "table", "rows", "height", "columns");
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        const struct air_chip *chip = &f->machine->chips[t];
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
    fprintf(to, "%.2f GiB of the device in use, %.2f of them the arena\n",
            (double)g->port.used_bytes / (1 << 30), (double)g->port.arena_bytes / (1 << 30));
}

static void print_text(const struct prover_command *c, const struct prover_figures *f)
{
    print_proof(c, f, "run", &f->runs[0].proof);
    print_proof(c, f, "next run", &f->runs[1].proof);
    print_proof(c, f, "join", &f->join.proof);
    if (c->has_gpu)
        print_device(c->out, &c->gpu, &f->rates);
    if (f->repeats > 0)
        fprintf(c->out, "over %" PRIu64 " repeats, %" PRIu32 " in flight: ", f->repeats,
                prover_in_flight(c));
    fprintf(c->out, "%.3f M cycles/s", cycles_per_second(f, false) / 1e6);
    if (f->join.proof.bytes != NULL)
        fprintf(c->out, ", %.3f M with recursion", cycles_per_second(f, true) / 1e6);
    if (f->transfers > 0)
        fprintf(c->out, " (%.1f transfers/s)", per(f->transfers, seconds_of(f, true)));
    fputc('\n', c->out);
}

static json_t *proof_json(const struct prover_figures *f, const struct prover_sample *sample)
{
    const struct node_proof *proof = &sample->proof;
    if (proof->bytes == NULL)
        return NULL;
    json_t *steps = json_array();
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++)
        json_array_append_new(steps, json_pack("{ss sf sf sf}", "step", node_prover_step_text(s),
                                               "seconds", proof->seconds[s], "bytes_per_second",
                                               bandwidth(proof, s), "share_of_copy",
                                               per(bandwidth(proof, s), f->rates.copy_bytes)));
    return json_pack("{sf sI sI sI sI sI so}", "seconds", sample->seconds, "cycles",
                     (json_int_t)proof->cycles, "cells", (json_int_t)proof->cells, "proof_bytes",
                     (json_int_t)proof->len, "host_peak_bytes", (json_int_t)proof->peak_bytes,
                     "device_peak_bytes", (json_int_t)proof->gpu.peak_bytes, "steps", steps);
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

static int print_json(const struct prover_command *c, const struct prover_figures *f)
{
    json_t *joined = f->join.proof.bytes != NULL ? json_real(cycles_per_second(f, true)) : NULL;
    json_t *transfers = f->transfers > 0 ? json_real(per(f->transfers, seconds_of(f, true))) : NULL;
    json_t *all =
        json_pack("{so? sf so? so? sI si s[o o*] so?}", "device",
                  c->has_gpu ? device_json(&c->gpu, &f->rates) : NULL, "cycles_per_second",
                  cycles_per_second(f, false), "cycles_per_second_with_recursion", joined,
                  "transfers_per_second", transfers, "repeats", (json_int_t)f->repeats, "in_flight",
                  (int)prover_in_flight(c), "runs", proof_json(f, &f->runs[0]),
                  proof_json(f, &f->runs[1]), "join", proof_json(f, &f->join));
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
