#include "node/cli/prover_batch.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "node/cli/image.h"
#include "node/cli/prover_take.h"
#include "node/exit_codes.h"
#include "node/prove/claim.h"

/* A proof that is to be: from one point of the chain to another. */
struct part {
    uint64_t job;
    struct td_hash before, after;
    uint32_t role; /* enum recursion_role */
};

struct batch {
    struct prover_command *c;
    struct prover_programs *programs;
    struct store_jobs *jobs;
    struct td_hash chain, claim;
    struct part parts[PROVER_RUNS_MAX];
    struct node_words runs[PROVER_RUNS_MAX];
    size_t count;
};

/* The same work is the same job: its key covers what it reads, and whose proofs. */
static int add_job(struct batch *b, enum node_layer layer, struct td_bytes id, struct td_bytes body,
                   const struct part *needs, size_t need_count, uint64_t *job)
{
    struct store_error error;
    uint64_t ids[RECURSION_CHILDREN_MAX + 1] = {[RECURSION_CHILDREN_MAX] = layer};
    struct td_hash key;
    uint8_t *bytes = malloc(id.len + body.len + sizeof ids);
    if (bytes == NULL)
        return NODE_EXIT_INTERNAL;
    for (size_t i = 0; i < need_count; i++)
        ids[i] = needs[i].job;
    memcpy(bytes, id.ptr, id.len);
    memcpy(bytes + id.len, body.ptr, body.len);
    size_t len = id.len + body.len;
    if (layer == NODE_LAYER_FINAL)
        td_keccak256(&b->claim, bytes, len);
    memcpy(bytes + len, ids, sizeof ids);
    td_keccak256(&key, bytes, layer == NODE_LAYER_EXEC ? len : len + sizeof ids);
    enum td_error err =
        store_jobs_add_after(b->jobs, &key, PROVER_JOB_LAYER(layer), td_bytes_of(bytes, len), ids,
                             need_count, prover_now_ms(), job, &error);
    free(bytes);
    if (err != TD_OK && err != TD_E_EXISTS)
        return prover_store_failed(b->c, err, &error);
    fprintf(b->c->out, "job %" PRIu64 "  %s%s", *job, node_layer_text(layer),
            need_count == 0 ? "" : " of");
    for (size_t i = 0; i < need_count; i++)
        fprintf(b->c->out, " %" PRIu64, ids[i]);
    fputs(err == TD_E_EXISTS ? " (it was there already)\n" : "\n", b->c->out);
    return NODE_EXIT_OK;
}

/* ---- runs */

/* The next run; `path` is its name for people. */
static int take_run(struct batch *b, const char *path, struct td_bytes witness)
{
    struct part *part = &b->parts[b->count];
    struct exec_statement s;
    char text[NODE_PROVER_TEXT_BYTES];
    enum td_error err =
        node_recursion_open(&b->runs[b->count], &s, &b->programs->recursion, witness, text);
    if (err != TD_OK)
        return node_cli_fail(&b->c->cli, b->c->err, NODE_EXIT_CHECK_FAILED, "%s: %s", path, text);
    if (b->count > 0 &&
        !(td_hash_eq(&s.chain, &b->chain) && td_hash_eq(&s.before, &part[-1].after)))
        return node_cli_fail(&b->c->cli, b->c->err, NODE_EXIT_CHECK_FAILED,
                             "%s does not begin where the one before it ends", path);
    *part = (struct part){0, s.before, s.after, RECURSION_EXEC};
    b->chain = s.chain;
    b->count++;
    return NODE_EXIT_OK;
}

static int read_run(struct batch *b, const char *path)
{
    size_t len;
    uint8_t *witness = node_guest_input_read(b->c->err, "prover batch", path, &len);
    if (witness == NULL)
        return NODE_EXIT_NO_INPUT;
    int code = take_run(b, path, td_bytes_of(witness, len));
    free(witness);
    return code;
}

static int add_runs(struct batch *b)
{
    const struct td_p2_digest *program = &b->programs->recursion.list.keys[RECURSION_EXEC];
    int code = NODE_EXIT_OK;
    for (size_t i = 0; i < b->count && code == NODE_EXIT_OK; i++)
        code = add_job(b, NODE_LAYER_EXEC, td_bytes_of(program->e, PROVER_JOB_ID_BYTES),
                       td_bytes_of(b->runs[i].at, 4 * b->runs[i].count), NULL, 0, &b->parts[i].job);
    return code;
}

/* ---- proofs of proofs */

/* `count` parts become one; it may take the place of the first. */
static int add_joint(struct batch *b, enum node_layer layer, const struct part *parts, size_t count,
                     struct part *out)
{
    struct node_joint joint = {.children = (uint32_t)count, .chain = b->chain};
    struct part made = {.before = parts[0].before,
                        .after = parts[count - 1].after,
                        .role = layer == NODE_LAYER_LAST ? RECURSION_LAST : RECURSION_JOIN};
    joint.points[0] = made.before;
    for (size_t i = 0; i < count; i++) {
        joint.points[i + 1] = parts[i].after;
        joint.roles[i] = parts[i].role;
    }
    int code =
        add_job(b, layer, td_bytes_of(b->programs->recursion.whitelist.e, PROVER_JOB_ID_BYTES),
                td_bytes_of(&joint, sizeof joint), parts, count, &made.job);
    *out = made;
    return code;
}

static int add_joints(struct batch *b)
{
    int code = NODE_EXIT_OK;
    while (b->count > 1 && code == NODE_EXIT_OK) {
        size_t made = 0;
        for (size_t i = 0; i < b->count && code == NODE_EXIT_OK; i += 2, made++) {
            if (i + 1 < b->count)
                code = add_joint(b, NODE_LAYER_JOIN, &b->parts[i], 2, &b->parts[made]);
            else
                b->parts[made] = b->parts[i];
        }
        b->count = made;
    }
    if (code == NODE_EXIT_OK)
        code = add_joint(b, NODE_LAYER_LAST, b->parts, 1, b->parts);
    if (code == NODE_EXIT_OK)
        code = add_joint(b, NODE_LAYER_FINAL, b->parts, 1, b->parts);
    return code;
}

uint32_t prover_batch_need_count(const struct store_job *job)
{
    return job->kind == PROVER_JOB_GUEST                    ? 0
           : job->kind == PROVER_JOB_LAYER(NODE_LAYER_JOIN) ? 2
                                                            : 1;
}

/* All jobs, once the runs are there; they are released. */
static int add_all(struct batch *b, int code)
{
    size_t runs = b->count;
    if (code == NODE_EXIT_OK)
        code = add_runs(b);
    if (code == NODE_EXIT_OK)
        code = add_joints(b);
    for (size_t i = 0; i <= runs && i < PROVER_RUNS_MAX; i++)
        free(b->runs[i].at);
    return code;
}

int prover_batch_add(struct prover_command *c, struct prover_programs *programs,
                     struct store_jobs *jobs, const struct td_bytes *witnesses, size_t count,
                     uint64_t *last, struct td_hash *claim)
{
    struct batch *b = calloc(1, sizeof *b);
    int code = b == NULL ? NODE_EXIT_INTERNAL : NODE_EXIT_OK;
    TD_ASSERT(count > 0 && count <= PROVER_RUNS_MAX);
    if (b == NULL)
        return code;
    b->c = c;
    b->programs = programs;
    b->jobs = jobs;
    for (size_t i = 0; i < count && code == NODE_EXIT_OK; i++)
        code = take_run(b, "the batch's run", witnesses[i]);
    code = add_all(b, code);
    *last = b->parts[0].job;
    *claim = b->claim;
    free(b);
    return code;
}

int prover_batch(struct prover_command *c)
{
    struct batch *b = calloc(1, sizeof *b);
    if (b == NULL)
        return NODE_EXIT_INTERNAL;
    b->c = c;
    int code = prover_programs_open(c, &b->programs);
    if (code == NODE_EXIT_OK)
        code = prover_store_open(c, true, &b->jobs);
    for (size_t i = 0; i < c->cli.word_count && code == NODE_EXIT_OK; i++)
        code = read_run(b, c->cli.words[i]);
    code = add_all(b, code);
    if (code == NODE_EXIT_OK)
        fprintf(c->out,
                "`tandem prover work` proves them; then `tandem prover get %" PRIu64
                " --out FILE` is the proof for L1\n",
                b->parts[0].job);
    store_jobs_close(b->jobs);
    prover_programs_close(b->programs);
    free(b);
    return code;
}

/* ---- a worker's side */

bool prover_batch_joint(struct node_joint *joint, const struct node_recursion *r,
                        const struct store_job *job, struct td_bytes input)
{
    uint32_t layer = job->kind - PROVER_JOB_GUEST;
    if (layer < NODE_LAYER_JOIN || layer >= NODE_LAYERS ||
        input.len != PROVER_JOB_ID_BYTES + sizeof *joint ||
        memcmp(input.ptr, r->whitelist.e, PROVER_JOB_ID_BYTES) != 0)
        return false;
    memcpy(joint, input.ptr + PROVER_JOB_ID_BYTES, sizeof *joint);
    bool good = joint->children > 0 && joint->children <= RECURSION_CHILDREN_MAX;
    for (uint32_t i = 0; good && i < joint->children; i++)
        good = joint->roles[i] < RECURSION_ROLES;
    return good;
}

/* The children's proofs, each verified. */
static enum td_error take_proofs(struct td_bytes proofs[RECURSION_CHILDREN_MAX],
                                 struct prover_command *c, const struct node_recursion *r,
                                 struct store_jobs *jobs, const struct store_job *job,
                                 const struct node_joint *joint, struct td_arena *arena,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    static const enum node_layer MADE_BY[RECURSION_ROLES] = {NODE_LAYER_EXEC, NODE_LAYER_JOIN,
                                                             NODE_LAYER_LAST};
    uint64_t ids[RECURSION_CHILDREN_MAX];
    uint32_t output[RV32_OUTPUT_WORDS];
    struct store_error error;
    size_t count = 0;
    enum td_error err =
        store_jobs_needs(jobs, job->id, ids, RECURSION_CHILDREN_MAX, &count, &error);
    if (err != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", error.text);
        return err;
    }
    if (count != joint->children) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "it needs %zu jobs and speaks of %" PRIu32, count,
                 joint->children);
        return TD_E_MALFORMED;
    }
    for (uint32_t i = 0; i < joint->children && err == TD_OK; i++) {
        enum node_layer layer = MADE_BY[joint->roles[i]];
        node_claim_joint(output, r, joint, i, i + 1);
        err = prover_take(&proofs[i], c, jobs, ids[i], &r->layers[layer], output, arena, text);
    }
    return err;
}

enum td_error prover_batch_input(struct node_words *out, struct node_prover **by,
                                 struct prover_command *c, struct prover_programs *programs,
                                 struct store_jobs *jobs, const struct store_job *job,
                                 struct td_bytes input, char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_bytes proofs[RECURSION_CHILDREN_MAX] = {{0}};
    struct node_recursion *r = &programs->recursion;
    struct node_joint joint;
    struct td_arena arena;

    *out = (struct node_words){NULL, 0};
    if (!prover_batch_joint(&joint, r, job, input)) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "this job is for other programs than this worker's (`tandem prover keys`)");
        return TD_E_RANGE;
    }
    if (td_mem_arena_new(&arena, STORE_JOB_BYTES_MAX) != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "no memory for the proofs");
        return TD_E_NOMEM;
    }
    uint32_t layer = job->kind - PROVER_JOB_GUEST;
    enum td_error err = take_proofs(proofs, c, r, jobs, job, &joint, &arena, text);
    if (err == TD_OK) {
        err = node_recursion_input(out, r, (enum node_layer)layer, &joint, proofs);
        if (err != TD_OK)
            snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", td_error_text(err));
    }
    td_mem_arena_free(&arena);
    *by = &r->layers[layer];
    return err;
}
