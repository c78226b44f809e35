/* `tandem prover final`: a witness's proof for L1, all of its jobs one after another in this
 * process; and the commands about the circuits' keys and proofs. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/prover/subcommands.h"
#include "common/exit_codes.h"
#include "home/image.h"
#include "services/worker/graph.h"
#include "services/worker/prover_programs.h"

/* A job needs the newest proofs, and its own takes their place. */
struct proving {
    struct prover_command *c;
    struct node_aggregator *aggregator;
    char set; /* of the last STARK: 'S', 'F' or 'O' */
    struct plonk_key wrap_key;
    struct node_proof stack[NODE_GRAPH_OPEN_MAX];
    uint32_t count;
};

static void say_done(struct prover_command *c, unsigned stage, const char *name,
                     const struct node_proof *proof)
{
    if (c->drawn)
        fputs("\r\033[K", c->err);
    fprintf(c->out, "%u/3 %-9s ", stage, name);
    prover_print_run(c, proof);
    fflush(c->out);
    c->begun_ns = prover_now_ns();
}

static void segment_done(void *self, const struct node_proof *proof)
{
    say_done(self, 1, node_job_stage(NODE_JOB_SEGMENT), proof);
}

static enum td_error prove_job(void *self, uint64_t *id, const struct node_job *job,
                               struct td_bytes input, const uint64_t *needs,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    struct proving *p = self;
    const enum node_job_kind kind = node_job_kind_of(job->kind);
    const struct node_job_watch watch = {{prover_progress, p->c}, segment_done};
    struct td_bytes children[PRV_JOIN_CHILDREN] = {{0}};
    struct node_proof proof;
    uint32_t bad_child;
    if (kind == NODE_JOB_FINAL && p->set == 'S')
        return TD_OK;
    for (uint32_t i = 0; i < job->need_count; i++)
        children[i] = td_bytes_of(p->stack[needs[i]].bytes, p->stack[needs[i]].len);
    const struct node_circuit_input outer = {.circuit = PRV_CIRCUIT_OUTER,
                                             .statement = node_job_statement(job),
                                             .children = {{.proof = children[0]}},
                                             .child_count = 1};
    enum td_error err =
        kind == NODE_JOB_FINAL && p->set == 'O'
            ? node_aggregator_prove(&proof, &bad_child, p->aggregator, &outer, &watch.step, text)
            : node_job_prove(&proof, &bad_child, p->aggregator, job,
                             td_bytes_of(input.ptr + sizeof *job, input.len - sizeof *job),
                             children, &watch, text);
    if (err != TD_OK)
        return err;
    for (uint32_t i = 0; i < job->need_count; i++)
        node_proof_free(&p->stack[--p->count]);
    proof.cycles = 0; /* said with the segment */
    *id = p->count;
    p->stack[p->count++] = proof;
    say_done(p->c,
             kind == NODE_JOB_FINAL || kind == NODE_JOB_WRAP ? 3
             : kind == NODE_JOB_LAST                         ? 2
                                                             : 1,
             kind == NODE_JOB_SEGMENT ? "leaf" : node_job_stage(kind), &proof);
    return TD_OK;
}

static void print_hash(FILE *to, const char *name, const struct td_hash *hash)
{
    fprintf(to, "%-9s 0x", name);
    for (size_t i = 0; i < sizeof hash->b; i++)
        fprintf(to, "%02x", hash->b[i]);
    fputc('\n', to);
}

static int prove_witness(struct proving *p, struct td_bytes witness)
{
    struct prover_command *c = p->c;
    const struct node_proof *proof = &p->stack[0];
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_graph graph;
    uint64_t final;
    node_graph_init(&graph, p->aggregator, (struct node_graph_sink){prove_job, p},
                    p->aggregator->prover->memory_bytes);
    graph.wrap_key = c->wrap ? &p->wrap_key : NULL;
    c->begun_ns = prover_now_ns();
    enum td_error err = node_graph_add_run(&graph, witness, text);
    if (err == TD_OK)
        err = node_graph_finish(&graph, &final, text);
    if (c->drawn)
        fputs("\r\033[K", c->err);
    if (err != TD_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "%s", text);
    int code = c->file != NULL ? prover_write_new(&c->w, c->file, proof->bytes, proof->len) : 0;
    if (code != NODE_EXIT_OK)
        return code;
    print_hash(c->out, "chain", &graph.statement.chain);
    print_hash(c->out, "before", &graph.statement.before);
    print_hash(c->out, "after", &graph.statement.after);
    fputs("output    ", c->out);
    prover_print_output(c->out, proof->output);
    fputc('\n', c->out);
    if (c->onchain && c->wrap)
        return prover_post_wrap(c, td_bytes_of(proof->bytes, proof->len));
    return c->onchain ? prover_post(c, &p->aggregator->circuits.keys[PRV_CIRCUIT_FINAL],
                                    td_bytes_of(proof->bytes, proof->len))
                      : NODE_EXIT_OK;
}

int prover_final(struct prover_command *c)
{
    const char *usual = c->wrap ? "O" : "F", *set = c->set_name != NULL ? c->set_name : usual;
    struct prover_programs *programs;
    size_t len;
    if (c->elf_path != NULL || set[0] == 'B' || ((c->onchain || c->wrap) && set[0] != usual[0]))
        return node_cli_fail(
            &c->cli, c->err, NODE_EXIT_USAGE,
            "proofs for L1 are of this release's guest and circuits: no --elf, and "
            "--set only S, F or O");
    uint8_t *input = node_guest_input_read(c->err, "prover final", c->cli.words[0], &len);
    if (input == NULL)
        return NODE_EXIT_NO_INPUT;
    struct proving *p = calloc(1, sizeof *p);
    c->w.proves = true;
    c->w.device_news = c->err;
    int code = p == NULL         ? NODE_EXIT_INTERNAL
               : c->file != NULL ? prover_check_new(c, c->file)
                                 : NODE_EXIT_OK;
    if (code == NODE_EXIT_OK && c->wrap)
        code = prover_need_wrap_key(c, &p->wrap_key);
    if (code == NODE_EXIT_OK)
        code = prover_programs_open(&c->w, &programs);
    if (code == NODE_EXIT_OK) {
        p->c = c;
        p->aggregator = &programs->aggregator;
        p->set = set[0];
        code = prove_witness(p, td_bytes_of(input, len));
        while (p->count > 0)
            node_proof_free(&p->stack[--p->count]);
        prover_programs_close(programs);
    }
    free(p);
    free(input);
    return code;
}

/* ---- keys, and proofs of circuits */

static void print_key(FILE *to, const char *role, const struct prv_key *key,
                      const struct td_p2_digest *id)
{
    fprintf(to, "%-9s program  ", role);
    prover_print_output(to, key->fixed_root.w);
    fprintf(to, "\n%-9s key      ", role);
    prover_print_digest(to, id);
}

int prover_whitelist(struct prover_command *c)
{
    static const char *const ROLES[] = {"join, B", "join, S", "final, F"};
    struct prover_programs *programs;
    int code = prover_programs_open(&c->w, &programs);
    if (code != NODE_EXIT_OK)
        return code;
    const struct node_aggregator *a = &programs->aggregator;
    const struct prv_key *keys = &a->circuits.keys[PRV_CIRCUIT_JOIN];
    const uint32_t named = c->set_name == NULL     ? 0
                           : c->set_name[0] == 'S' ? 1
                           : c->set_name[0] == 'O' ? 3
                                                   : 2;
    if (named == 0) {
        print_key(c->out, "exec, B", &a->prover->key.key, &a->program);
        for (uint32_t i = 0; i < sizeof ROLES / sizeof ROLES[0]; i++)
            print_key(c->out, ROLES[i], &keys[i], &keys[i].id);
        fputs("whitelist W        ", c->out);
    }
    prover_print_digest(c->out, named == 0 ? &a->circuits.whitelist : &keys[named].id);
    prover_programs_close(programs);
    return NODE_EXIT_OK;
}

static int verify_by_circuit(struct prover_command *c, const struct prv_aggregation *circuits,
                             struct td_bytes proof)
{
    enum prv_verdict verdict = PRV_NOT_A_PROOF;
    uint32_t output[RV32_OUTPUT_WORDS], circuit = PRV_CIRCUIT_COUNT;
    struct prv_header header;
    if (prv_header_decode(&header, proof)) {
        circuit = prv_aggregation_find(circuits, &header.key_id);
        verdict = circuit == PRV_CIRCUIT_COUNT
                      ? PRV_OTHER_KEY
                      : node_proof_verify(&circuits->keys[circuit], header.publics, proof);
    }
    if (verdict != PRV_VALID)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED, "not valid: %s",
                             prv_verdict_text(verdict));
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++)
        output[i] = header.publics[i].v;
    fputs(circuit >= PRV_CIRCUIT_LAST ? "valid; output " : "valid; span ", c->out);
    prover_print_output(c->out, output);
    fputc('\n', c->out);
    fputs(
        "that is a digest of W, the program, the chain and both ends: the proof says nothing until "
        "it is compared with the one that is expected, as L1 does\n",
        c->err);
    return c->onchain ? prover_post(c, &circuits->keys[circuit], proof) : NODE_EXIT_OK;
}

int prover_verify_aggregate(struct prover_command *c, struct td_bytes proof)
{
    struct prover_programs *programs;
    if (c->elf_path != NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED,
                             "not valid for --elf: this is a circuit's proof, not that of a run");
    int code = prover_programs_open(&c->w, &programs);
    struct prv_header header;
    /* Only the leaves differ between the machines. */
    if (code == NODE_EXIT_OK && c->guest == NULL && prv_header_decode(&header, proof) &&
        prv_aggregation_find(&programs->aggregator.circuits, &header.key_id) == PRV_CIRCUIT_COUNT)
        code = prover_programs_switch(&c->w, &programs, NODE_GUEST_0_2);
    if (code == NODE_EXIT_OK)
        code = verify_by_circuit(c, &programs->aggregator.circuits, proof);
    prover_programs_close(programs);
    return code;
}
