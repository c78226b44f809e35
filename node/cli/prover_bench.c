/* `tandem prover bench`: one run; or two neighbouring runs and their join. */
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "node/cli/image.h"
#include "node/cli/prover_device.h"
#include "node/cli/prover_programs.h"
#include "node/exit_codes.h"

/* An input on which hello-guest-soft runs for about 2.5 million cycles. */
#define INPUT_BYTES 6200u

struct bench {
    struct prover_programs *programs; /* for two runs */
    struct node_prover *prover;       /* of runs */
    struct node_proof runs[2], join;
    struct gpu_rates rates;
};

/* ---- measuring */

static int prove_one(struct prover_command *c, struct bench *b)
{
    size_t len = 4 + INPUT_BYTES;
    uint8_t *input = c->cli.word_count > 0
                         ? node_guest_input_read(c->err, "prover bench", c->cli.words[0], &len)
                         : calloc(1, len);
    if (input == NULL)
        return NODE_EXIT_NO_INPUT;
    if (c->cli.word_count == 0)
        memcpy(input, &(uint32_t){INPUT_BYTES}, 4);
    b->prover = &c->prover;
    int code = prover_load(c);
    if (code == NODE_EXIT_OK)
        code = prover_prove(c, b->prover, td_bytes_of(input, len), &b->runs[0]);
    free(input);
    return code;
}

static int prove_witness(struct prover_command *c, struct bench *b, uint32_t i,
                         struct node_joint *joint)
{
    char text[NODE_PROVER_TEXT_BYTES];
    struct exec_statement statement;
    struct node_words words;
    size_t len;
    int code;

    uint8_t *input = node_guest_input_read(c->err, "prover bench", c->cli.words[i], &len);
    if (input == NULL)
        return NODE_EXIT_NO_INPUT;
    enum td_error err = node_recursion_open(&words, &statement, &b->programs->recursion,
                                            td_bytes_of(input, len), text);
    free(input);
    if (err != TD_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "%s: %s", c->cli.words[i], text);
    if (i > 0 && memcmp(&joint->points[i], &statement.before, sizeof statement.before) != 0)
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "%s does not begin where %s ends",
                             c->cli.words[i], c->cli.words[i - 1]);
    else
        code = prover_prove(c, b->prover, td_bytes_of(words.at, 4 * words.count), &b->runs[i]);
    joint->chain = statement.chain;
    joint->points[i] = statement.before;
    joint->points[i + 1] = statement.after;
    free(words.at);
    return code;
}

static int prove_two(struct prover_command *c, struct bench *b)
{
    struct node_joint joint = {.children = 2, .roles = {RECURSION_EXEC, RECURSION_EXEC}};
    struct node_words words;
    struct td_bytes proofs[2];

    int code = prover_programs_open(c, &b->programs);
    for (uint32_t i = 0; i < 2 && code == NODE_EXIT_OK; i++) {
        b->prover = &b->programs->recursion.layers[NODE_LAYER_EXEC];
        code = prove_witness(c, b, i, &joint);
        proofs[i] = td_bytes_of(b->runs[i].bytes, b->runs[i].len);
    }
    if (code != NODE_EXIT_OK)
        return code;
    struct node_recursion *r = &b->programs->recursion;
    if (node_recursion_input(&words, r, NODE_LAYER_JOIN, &joint, proofs) != TD_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "no memory for the join's input");
    code = prover_prove(c, &r->layers[NODE_LAYER_JOIN], td_bytes_of(words.at, 4 * words.count),
                        &b->join);
    free(words.at);
    return code;
}

/* ---- figures */

static double per(double amount, double of)
{
    return of > 0 ? amount / of : 0;
}

/* From the input to a verified proof.  A long batch has a join for each run, so two runs pay for
 * two. */
static double cycles_per_second(const struct bench *b, bool joined)
{
    double seconds = 0;
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++)
        seconds +=
            b->runs[0].seconds[s] + b->runs[1].seconds[s] + (joined ? 2 * b->join.seconds[s] : 0);
    return per((double)(b->runs[0].cycles + b->runs[1].cycles), seconds);
}

static double bandwidth(const struct node_proof *proof, uint32_t step)
{
    return per((double)proof->gpu_traffic_bytes[step], proof->seconds[step]);
}

static void print_proof(const struct prover_command *c, const struct bench *b,
                        const struct node_proof *proof)
{
    if (proof->bytes == NULL)
        return;
    prover_print_run(c, proof);
    fprintf(c->out, "\n%-20s %8s%s\n", "step", "seconds", c->has_gpu ? "     GB/s  of copy" : "");
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++) {
        fprintf(c->out, "%-20s %8.3f", node_prover_step_text(s), proof->seconds[s]);
        if (proof->gpu_traffic_bytes[s] > 0)
            fprintf(c->out, " %8.1f %6.0f %%", bandwidth(proof, s) / 1e9,
                    100 * per(bandwidth(proof, s), b->rates.copy_bytes));
        fputc('\n', c->out);
    }
    fprintf(c->out, "\n%-20s %9s %9s %7s\n", "table", "rows", "height", "columns");
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        const struct air_chip *chip = &b->prover->key.key.machine->chips[t];
        if (proof->log_rows[t] != PRV_ABSENT)
            fprintf(c->out, "%-20s %9" PRIu32 " %9" PRIu32 " %7u\n", chip->name, proof->rows[t],
                    UINT32_C(1) << proof->log_rows[t], chip->main_count + air_bus_width(chip));
    }
    fputc('\n', c->out);
}

static void print_text(const struct prover_command *c, const struct bench *b)
{
    const struct gpu_rates *r = &b->rates;
    print_proof(c, b, &b->runs[0]);
    print_proof(c, b, &b->runs[1]);
    print_proof(c, b, &b->join);
    if (c->has_gpu) {
        fprintf(c->out, "kernels alone, on 2^%" PRIu32 " rows\n", r->log_rows);
        fprintf(c->out, "copy      %9.1f GB/s\nproducts  %9.1f G/s\n", r->copy_bytes / 1e9,
                r->products / 1e9);
        fprintf(c->out, "NTT       %9.1f G elements/s, %.0f %% of copy\n", r->ntt_elements / 1e9,
                100 * per(r->ntt_bytes, r->copy_bytes));
        fprintf(c->out, "Poseidon2 %9.1f M/s, %.0f %% of products\n", r->p2_permutations / 1e6,
                100 * per(GPU_P2_PRODUCTS * r->p2_permutations, r->products));
        fprintf(c->out, "keccak-f  %9.1f M/s\n\n", r->keccak_permutations / 1e6);
    }
    fprintf(c->out, "%.3f M cycles/s", cycles_per_second(b, false) / 1e6);
    if (b->join.bytes != NULL)
        fprintf(c->out, ", %.3f M with recursion", cycles_per_second(b, true) / 1e6);
    fputc('\n', c->out);
}

static json_t *proof_json(const struct bench *b, const struct node_proof *proof)
{
    if (proof->bytes == NULL)
        return NULL;
    json_t *steps = json_array();
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++)
        json_array_append_new(steps, json_pack("{ss sf sf sf}", "step", node_prover_step_text(s),
                                               "seconds", proof->seconds[s], "bytes_per_second",
                                               bandwidth(proof, s), "share_of_copy",
                                               per(bandwidth(proof, s), b->rates.copy_bytes)));
    return json_pack("{sI sI sI sI sI so}", "cycles", (json_int_t)proof->cycles, "cells",
                     (json_int_t)proof->cells, "proof_bytes", (json_int_t)proof->len,
                     "host_peak_bytes", (json_int_t)proof->peak_bytes, "device_peak_bytes",
                     (json_int_t)proof->gpu_peak_bytes, "steps", steps);
}

static json_t *device_json(const struct gpu *g, const struct gpu_rates *r)
{
    return json_pack("{si ss sI sf sf sf sf sf sf sf}", "ordinal", (int)g->ordinal, "name",
                     g->port.name, "arena_bytes", (json_int_t)g->port.arena_bytes,
                     "copy_bytes_per_second", r->copy_bytes, "products_per_second", r->products,
                     "ntt_elements_per_second", r->ntt_elements, "ntt_share_of_copy",
                     per(r->ntt_bytes, r->copy_bytes), "poseidon2_per_second", r->p2_permutations,
                     "poseidon2_share_of_products",
                     per(GPU_P2_PRODUCTS * r->p2_permutations, r->products), "keccak_per_second",
                     r->keccak_permutations);
}

static int print_json(const struct prover_command *c, const struct bench *b)
{
    json_t *joined = b->join.bytes != NULL ? json_real(cycles_per_second(b, true)) : NULL;
    json_t *all = json_pack(
        "{so? sf so? s[o o*] so?}", "device", c->has_gpu ? device_json(&c->gpu, &b->rates) : NULL,
        "cycles_per_second", cycles_per_second(b, false), "cycles_per_second_with_recursion",
        joined, "runs", proof_json(b, &b->runs[0]), proof_json(b, &b->runs[1]), "join",
        proof_json(b, &b->join));
    bool good = json_dumpf(all, c->out, JSON_REAL_PRECISION(6)) == 0;
    fputc('\n', c->out);
    json_decref(all);
    return good ? NODE_EXIT_OK : NODE_EXIT_IO;
}

int prover_bench(struct prover_command *c)
{
    struct bench b = {0};
    c->device_news = c->err;
    int code = c->cli.word_count == 2 ? prove_two(c, &b) : prove_one(c, &b);
    if (code == NODE_EXIT_OK && c->has_gpu &&
        (c->gpu.counts.failures + c->gpu.counts.fallbacks > 0 ||
         gpu_measure(&c->gpu, &b.rates) != TD_OK))
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER,
                             "no figures, as they would not be the GPU's: %s", c->gpu.text);
    const struct node_proof *last = b.join.bytes != NULL ? &b.join : &b.runs[0];
    if (code == NODE_EXIT_OK && c->file != NULL)
        code = prover_write_new(c, c->file, last->bytes, last->len);
    if (code == NODE_EXIT_OK && c->cli.json)
        code = print_json(c, &b);
    else if (code == NODE_EXIT_OK)
        print_text(c, &b);
    node_proof_free(&b.runs[0]);
    node_proof_free(&b.runs[1]);
    node_proof_free(&b.join);
    prover_programs_close(b.programs);
    return code;
}
