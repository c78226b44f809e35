#include "services/worker/legacy/prover_old.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/codes.h"
#include "common/exit_codes.h"
#include "executor/run.h"
#include "home/image.h"
#include "prover/legacy/legacy.h"
#include "services/worker/claim.h"

#define CHILDREN_MAX 8u

static const struct prover_place RELEASE_0_1 = {"data/proofs.db", "tandem"};

struct store_jobs *prover_store_open_old(struct node_worker *c)
{
    struct store_jobs *jobs;
    struct store_error error;
    enum td_error err = prover_store_open_at(c, &RELEASE_0_1, false, &jobs, &error);
    if (err != TD_OK && err != TD_E_NOTFOUND && err != TD_E_BUSY && err != TD_E_RANGE)
        prover_warn(c, NODE_T_OLD_JOBS, "the jobs of release 0.1 are left out", 0, error.text);
    return jobs;
}

struct old_joint {
    struct td_p2_digest whitelist;
    uint32_t children;
    struct td_hash chain, points[CHILDREN_MAX + 1];
    uint32_t roles[CHILDREN_MAX];
};

struct expected {
    struct prv_key key;
    uint32_t output[RV32_OUTPUT_WORDS];
    bool known; /* the job is one that can be checked here */
};

static void expect_statement(struct expected *out, const struct exec_statement *statement)
{
    struct td_p2_digest digest;
    exec_statement_digest(&digest, statement);
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++)
        out->output[i] = digest.e[i].v;
    out->known = true;
}

static void expect_joint(struct expected *out, const struct prv_legacy *legacy, uint32_t kind,
                         struct td_bytes input)
{
    struct old_joint joint;
    if (kind < 2 || kind > PRV_LEGACY_KEYS || input.len != sizeof joint)
        return;
    memcpy(&joint, input.ptr, sizeof joint);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        if (joint.whitelist.e[i].v >= TD_KB_P)
            return;
    }
    out->key = legacy->keys[kind - 1];
    if (joint.children <= CHILDREN_MAX)
        expect_statement(out, &(struct exec_statement){
                                  joint.whitelist, legacy->keys[PRV_LEGACY_EXECUTION].id,
                                  joint.chain, joint.points[0], joint.points[joint.children]});
}

/* The released guest is not at hand, but this one states the same of the same blocks. */
static void expect_execution(struct expected *out, const struct prv_legacy *legacy,
                             struct td_bytes witness)
{
    struct exec_statement statement;
    out->key = legacy->keys[PRV_LEGACY_EXECUTION];
    if (node_claim_run(&statement, witness) == TD_OK)
        expect_statement(out, &statement);
}

static int expect_image(struct expected *out, struct node_worker *c,
                        const struct prv_legacy *legacy, struct td_bytes input,
                        struct td_bytes proof)
{
    char text[NODE_PROVER_TEXT_BYTES];
    struct rv32_program image;
    size_t len;
    uint8_t *elf = node_image_read(c->config.err, "prover get", c->config.elf_path, NULL, &len);
    if (elf == NULL)
        return NODE_EXIT_NO_INPUT;
    out->known = rv32_program_decode(&image, td_bytes_of(elf, len)) == RV32_LOADED &&
                 prv_legacy_key_of_image(&out->key, legacy, &image, proof, NULL) == TD_OK &&
                 node_claim_guest(out->output, &image, input, text) == TD_OK;
    free(elf);
    return NODE_EXIT_OK;
}

static int expect(struct expected *out, struct node_worker *c, const struct prv_legacy *legacy,
                  uint32_t kind, struct td_bytes input, struct td_bytes proof)
{
    struct td_bytes body;
    int code = NODE_EXIT_OK;
    if (kind != 1) {
        expect_joint(out, legacy, kind, input);
    } else if (td_bytes_sub(&body, input, PROVER_JOB_ID_BYTES, input.len - PROVER_JOB_ID_BYTES) ==
               TD_OK) {
        if (memcmp(input.ptr, &legacy->keys[PRV_LEGACY_EXECUTION].id, PROVER_JOB_ID_BYTES) == 0)
            expect_execution(out, legacy, body);
        else if (c->config.elf_path != NULL)
            code = expect_image(out, c, legacy, body, proof);
        out->known = out->known && memcmp(input.ptr, &out->key.id, PROVER_JOB_ID_BYTES) == 0;
    }
    return code;
}

int prover_verify_old_job(enum prv_verdict *verdict, struct node_worker *c,
                          const struct store_job *job, struct td_bytes input, struct td_bytes proof)
{
    uint32_t claimed[PRV_LEGACY_OUTPUT_WORDS];
    struct expected expected = {.known = false};
    struct prv_legacy legacy;
    *verdict = PRV_NOT_A_PROOF;
    if (!prv_legacy_output(claimed, proof))
        return NODE_EXIT_OK;
    if (prv_legacy_open(&legacy) != TD_OK)
        return prover_fail(c, NODE_EXIT_INTERNAL, "the machines of release 0.1 cannot be loaded");
    int code = expect(&expected, c, &legacy, job->kind, input, proof);
    if (code == NODE_EXIT_OK && !expected.known)
        code = prover_fail(c, NODE_EXIT_CONFIG,
                           "job %" PRIu64 " of release 0.1 is for another program; name its image "
                           "with --elf",
                           job->id);
    if (code == NODE_EXIT_OK)
        *verdict = memcmp(claimed, expected.output, sizeof claimed) == 0
                       ? prv_legacy_verify(&expected.key, proof)
                       : PRV_OTHER_PUBLIC;
    prv_legacy_close(&legacy);
    return code;
}
