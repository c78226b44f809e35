/* The part that compares a final proof from the card with the CPU's. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/file.h"
#include "cli/prover/check/check_internal.h"

static struct td_bytes read_proof(const struct check *k, const char *path)
{
    struct td_bytes proof;
    proof.ptr = td_file_read(path, STORE_JOB_BYTES_MAX, &proof.len);
    if (proof.ptr == NULL)
        check_fail(k, "%s cannot be read", path);
    return proof;
}

/* Returns the final job. */
static uint64_t add_jobs(const struct check_queue *q, const struct check *k, const char *run)
{
    struct check_words w = {.count = 0};
    struct check_child planner;
    size_t count;
    check_queue_words(&w, q, k, "prover batch");
    check_word(&w, "%s", run);
    check_start(&planner, k, &w, "planner");
    check_finish(k, &planner, "the planner");
    struct store_job *jobs = check_queue_jobs(q, k, &count);
    const uint64_t final = jobs[count - 1u].id;
    free(jobs);
    return final;
}

void check_proof(const struct check *k)
{
    char run[NODE_PATH_BYTES], by_cpu[NODE_PATH_BYTES], by_card[NODE_PATH_BYTES];
    struct check_words w = {.count = 0};
    struct check_child cpu, fetcher;
    struct check_queue q;
    check_run_path(run, k, CHECK_SMALL, 0);
    check_path(by_cpu, k, "cpu.proof");
    check_path(by_card, k, "card.proof");
    check_queue_open(&q, k);
    check_queue_words(&w, &q, k, "prover final --prover.mode=cpu");
    check_word(&w, "%s", run);
    check_word(&w, "--out=%s", by_cpu);
    check_start(&cpu, k, &w, "cpu");

    const uint64_t final = add_jobs(&q, k, run);
    while (!check_queue_is_done(&q, k, final))
        check_nap();
    const uint64_t proofs = check_queue_close(&q, k);
    check_queue_words(&w, &q, k, "prover get");
    check_word(&w, "%" PRIu64, final);
    check_word(&w, "--out=%s", by_card);
    check_start(&fetcher, k, &w, "fetcher");
    check_finish(k, &fetcher, "fetching the proof");
    check_finish(k, &cpu, "the proof on the CPU");

    const struct td_bytes expected = read_proof(k, by_cpu), got = read_proof(k, by_card);
    if (got.len != expected.len || memcmp(got.ptr, expected.ptr, got.len) != 0)
        check_fail(k, "the card's final proof differs from the CPU's");
    check_say(k, "the last of the card's %" PRIu64 " proofs has the CPU's %zu bytes", proofs,
              got.len);
    check_record(k,
                 json_pack("{sI sI}", "proofs", (json_int_t)proofs, "bytes", (json_int_t)got.len));
}
