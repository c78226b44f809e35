#include "services/worker/run_plan.h"

#include <stdlib.h>
#include <string.h>

#include "services/worker/claim.h"

#define KEYS_AT 5u /* word of a witness, its length counted: W, then the program */

/* *words: a malloc'ed copy of the witness with W and the program filled in; NULL after an error. */
static enum td_error open_run(uint32_t **words, struct exec_statement *statement,
                              const struct node_aggregator *a, struct td_bytes witness,
                              const struct td_hash *after, char text[NODE_PROVER_TEXT_BYTES])
{
    uint32_t *own = NULL;
    enum td_error err = TD_E_MALFORMED;
    if (witness.len >= 4 * (size_t)(KEYS_AT + 2 * TD_P2_DIGEST)) {
        own = malloc(witness.len);
        err = TD_E_NOMEM;
    }
    if (own != NULL) {
        const struct td_bytes keyed = td_bytes_of(own, witness.len);
        memcpy(own, witness.ptr, witness.len);
        memcpy(own + KEYS_AT, &a->circuits.whitelist, sizeof a->circuits.whitelist);
        memcpy(own + KEYS_AT + TD_P2_DIGEST, &a->program, sizeof a->program);
        err = after != NULL ? node_claim_start(statement, keyed) : node_claim_run(statement, keyed);
    }
    if (err != TD_OK) {
        (void)snprintf(text, NODE_PROVER_TEXT_BYTES, "%s",
                       err == TD_E_NOMEM ? "no memory to execute the run"
                                         : "not a witness of `tandem exec block --witness`");
        free(own);
        own = NULL;
    } else if (after != NULL) {
        statement->after = *after;
    }
    *words = own;
    return err;
}

enum td_error node_run_statement(struct exec_statement *out, const struct node_aggregator *a,
                                 struct td_bytes witness, char text[NODE_PROVER_TEXT_BYTES])
{
    uint32_t *words;
    enum td_error err = open_run(&words, out, a, witness, NULL, text);
    free(words);
    return err;
}

/* Plans the next segment.  Its span is where the guest's output is compared with the statement. */
static enum td_error next_job(struct node_job *job, struct prv_planned *planned,
                              struct prv_planner *planner, const struct node_prover *prover,
                              const struct exec_statement *run, char text[NODE_PROVER_TEXT_BYTES])
{
    enum td_error err = node_prover_plan_next(planner, planned, text);
    if (err != TD_OK)
        return err;
    const struct prv_leaf leaf = {prover->image_root, run->chain,          run->before,
                                  run->after,         planned->index == 0, planned->publics};
    struct prv_span span;
    const char *why = prv_span_of_leaf(&span, &run->whitelist, &prover->key.key.id, &leaf);
    if (why != NULL) {
        (void)snprintf(
            text, NODE_PROVER_TEXT_BYTES,
            "the guest image is not of this build: it executes the run otherwise (%.100s)", why);
        return TD_E_MALFORMED;
    }
    const uint32_t cells_millions = (uint32_t)(planned->cells / 1000000u);
    *job = (struct node_job){.whitelist = run->whitelist,
                             .program = run->program,
                             .kind = NODE_JOB_SEGMENT | cells_millions << NODE_JOB_KIND_BITS,
                             .chain = run->chain,
                             .before = run->before,
                             .after = run->after,
                             .ends = {span.from, span.to},
                             .shape = planned->shape,
                             .first = leaf.first};
    return TD_OK;
}

static enum td_error write_job(const struct node_sink *out, const struct node_job *job,
                               struct td_bytes segment, char text[NODE_PROVER_TEXT_BYTES])
{
    uint8_t *input = malloc(sizeof *job + segment.len);
    if (input == NULL) {
        (void)snprintf(text, NODE_PROVER_TEXT_BYTES, "no memory for a segment");
        return TD_E_NOMEM;
    }
    memcpy(input, job, sizeof *job);
    memcpy(input + sizeof *job, segment.ptr, segment.len);
    enum td_error err = out->write(out->self, td_bytes_of(input, sizeof *job + segment.len), text);
    free(input);
    return err;
}

/* The guest has failed on a run that was not executed natively, and `text` says how.  That stands
 * unless the witness or its successor is to blame. */
static enum td_error name_cause(const struct node_aggregator *a, struct td_bytes witness,
                                const struct td_hash *after, char text[NODE_PROVER_TEXT_BYTES])
{
    struct exec_statement run;
    enum td_error err = node_run_statement(&run, a, witness, text);
    if (err != TD_OK)
        return err;
    if (td_hash_eq(&run.after, after))
        return TD_E_MALFORMED;
    (void)snprintf(text, NODE_PROVER_TEXT_BYTES, "the next run does not begin where this one ends");
    return TD_E_RANGE;
}

enum td_error node_run_plan(const struct node_sink *out, const struct node_aggregator *a,
                            struct td_bytes witness, const struct td_hash *after,
                            uint64_t budget_bytes, char text[NODE_PROVER_TEXT_BYTES])
{
    struct prv_planner *planner = NULL;
    struct prv_planned planned = {.halted = false};
    struct exec_statement run;
    struct node_job job;
    uint32_t *words;
    bool guest_failed = false;

    enum td_error err = open_run(&words, &run, a, witness, after, text);
    if (err == TD_OK)
        err = node_prover_plan(&planner, a->prover, td_bytes_of(words, witness.len), budget_bytes,
                               text);
    free(words);
    while (err == TD_OK && !planned.halted) {
        err = next_job(&job, &planned, planner, a->prover, &run, text);
        guest_failed = err == TD_E_MALFORMED;
        if (err == TD_OK)
            err = write_job(out, &job, planned.bytes, text);
    }
    prv_planner_free(planner);
    return guest_failed && after != NULL ? name_cause(a, witness, after, text) : err;
}
