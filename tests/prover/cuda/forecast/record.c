/* Runs a worker's jobs on cards that compute nothing (card.h), for forecast.py.
 *
 *     gpu_record GUEST FOLDER WITNESS            proves the run's segments and leaves on the CPU,
 *                                                and keeps those proofs in FOLDER
 *     gpu_record GUEST FOLDER WITNESS CARD...    records its segments, leaves and joins
 *
 * Such a card gives no valid proof, so the one from FOLDER takes its place, and the job goes on as
 * it would.  Where FOLDER has none, the job ends after its turn.  The linker wraps the two
 * functions that this needs, and those whose times are taken. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "home/image.h"
#include "prover/stark/prove_internal.h"
#include "services/worker/graph.h"
#include "services/worker/job.h"
#include "services/worker/prover_device.h"
#include "tests/prover/cuda/forecast/card.h"

#define FILE_BYTES_MAX ((size_t)64 << 20)
#define MEM_LIMIT_BYTES (UINT64_C(8) << 30) /* the default */
#define CARDS_MAX 8u
#define JOBS_MAX 64u

static const struct td_limits HOST = {UINT64_C(32) << 30, 16};

static struct {
    const char *folder;
    struct node_prover prover;
    struct node_aggregator aggregator;
    struct card cards[CARDS_MAX], *card; /* NULL: the CPU proves */
    uint32_t card_count, job_count;
    struct node_proof results[JOBS_MAX];
    uint64_t verify_ns;
    const struct gpu_lease *lease; /* of the proof on the card */
    uint32_t pauses;
} r;

/* Returns the host's time so far, without the card's. */
static uint64_t host_ns(void)
{
    return card_cpu_ns() - (r.card != NULL ? r.card->own_ns : 0);
}

/* NOLINTBEGIN(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp): the linker's names */
__typeof__(prv_transcript_work) __real_prv_transcript_work, __wrap_prv_transcript_work;
__typeof__(prv_verify) __real_prv_verify, __wrap_prv_verify;
__typeof__(prv_prove_by) __real_prv_prove_by, __wrap_prv_prove_by;
__typeof__(gpu_turn_take) __real_gpu_turn_take, __wrap_gpu_turn_take;
__typeof__(gpu_turn_end) __real_gpu_turn_end, __wrap_gpu_turn_end;

bool __wrap_prv_transcript_work(struct prv_transcript *t, uint64_t nonce, uint32_t bits)
{
    return __real_prv_transcript_work(t, nonce, bits) || (r.card != NULL && r.card->has_turn);
}

enum prv_verdict __wrap_prv_verify(const struct prv_key *key, const struct td_kb *publics,
                                   struct td_bytes proof, struct td_arena *scratch)
{
    const uint64_t begun_ns = host_ns();
    const enum prv_verdict verdict = __real_prv_verify(key, publics, proof, scratch);
    r.verify_ns += host_ns() - begun_ns;
    return verdict;
}

bool __wrap_gpu_turn_take(struct gpu_turns *turns, const struct gpu_lease *lease,
                          const struct prv_job *job)
{
    if (job != NULL && !r.card->has_turn) {
        r.lease = lease;
        r.pauses = lease->is_held ? r.pauses : 0;
        card_turn(r.card, true);
    }
    return __real_gpu_turn_take(turns, lease, job);
}

/* A pause frees the card only if another proof has room.  There is a leaf for one pause of each
 * segment; in the other the card waits, unless a second segment fits. */
void __wrap_gpu_turn_end(struct gpu_turns *turns)
{
    __real_gpu_turn_end(turns);
    if (r.card != NULL && r.card->has_turn &&
        (!r.lease->is_held || r.pauses++ == 0 || 2 * r.lease->bytes <= turns->arena_bytes))
        card_turn(r.card, false);
}

enum td_error __wrap_prv_prove_by(const struct prv_stages *stages, void *self,
                                  struct td_bytes *proof, const struct prv_program *program,
                                  const struct prv_table *main, const struct td_kb *publics,
                                  const struct prv_job *job)
{
    char path[4096];
    struct td_hash claim;
    size_t len = 0;
    td_keccak256(&claim, publics, program->key.machine->public_count * sizeof *publics);
    (void)snprintf(path, sizeof path, "%s/%08x-%02x%02x%02x%02x.proof", r.folder,
                   program->key.id.e[0].v, claim.b[0], claim.b[1], claim.b[2], claim.b[3]);
    if (r.card != NULL)
        TD_ASSERT(__real_prv_prove_by(stages, self, proof, program, main, publics, job) == TD_OK);
    const uint64_t begun_ns = card_cpu_ns();
    uint8_t *kept = td_file_read(path, FILE_BYTES_MAX, &len);
    uint8_t *copy = kept != NULL ? td_arena_get(job->arena, len, 8) : NULL;
    if (copy != NULL)
        *proof = td_bytes_of(memcpy(copy, kept, len), len);
    free(kept);
    if (r.card != NULL)
        r.card->own_ns += card_cpu_ns() - begun_ns;
    if (copy != NULL || r.card != NULL)
        return copy != NULL ? TD_OK : TD_E_CANCELLED;
    const enum td_error err = __real_prv_prove_by(stages, self, proof, program, main, publics, job);
    TD_ASSERT(err != TD_OK || td_file_replace(path, 0644, proof, 1) == 0);
    return err;
}
/* NOLINTEND(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp) */

struct work {
    const struct node_job *job;
    struct td_bytes segment, children[PRV_JOIN_CHILDREN];
    struct node_proof *result;
};

static void run_job(const struct work *w)
{
    char text[NODE_PROVER_TEXT_BYTES];
    uint32_t bad_child;
    node_proof_free(w->result);
    r.prover.gpu = r.card != NULL ? &r.card->gpu : NULL;
    const enum td_error err =
        node_job_prove(w->result, &bad_child, &r.aggregator, w->job, w->segment, w->children,
                       &(struct node_job_watch){{0}, NULL}, text);
    if ((err != TD_OK && err != TD_E_CANCELLED) || w->result->gpu.counts.fallbacks > 0) {
        fprintf(stderr, "gpu_record: %s\n", err != TD_OK ? text : "a proof was left to the CPU");
        exit(1);
    }
}

/* A worker's first job of a kind also takes page faults, and leaves on the card what later ones
 * find there.  So that one is not recorded. */
static void record_job(const struct work *w, bool is_first)
{
    r.card->notes = CARD_NOTHING;
    if (is_first)
        run_job(w);
    r.card->notes = CARD_COMMANDS;
    printf("job children=%u card=%s\n", w->job->need_count, r.card->name);
    run_job(w);
    r.card->notes = CARD_TIMES;
    r.verify_ns = 0;
    const uint64_t begun_ns = host_ns();
    run_job(w);
    printf("host %" PRIu64 " %" PRIu64 "\n", host_ns() - begun_ns, r.verify_ns);
}

static enum td_error add_job(void *self, uint64_t *id, const struct node_job *job,
                             struct td_bytes input, const uint64_t *needs,
                             char text[NODE_PROVER_TEXT_BYTES])
{
    const enum node_job_kind kind = node_job_kind_of(job->kind);
    struct work w = {.job = job, .segment = {input.ptr + sizeof *job, input.len - sizeof *job}};
    bool is_wanted = kind == NODE_JOB_SEGMENT || (kind == NODE_JOB_JOIN && r.card_count > 0);
    (void)self, (void)text;
    TD_ASSERT(r.job_count < JOBS_MAX);
    w.result = &r.results[ *id = r.job_count++];
    for (uint32_t i = 0; i < job->need_count; i++) {
        w.children[i] = td_bytes_of(r.results[needs[i]].bytes, r.results[needs[i]].len);
        is_wanted &= w.children[i].len > 0;
    }
    if (is_wanted && r.card_count == 0)
        run_job(&w);
    for (r.card = r.cards; is_wanted && r.card < r.cards + r.card_count; r.card++)
        record_job(&w, *id == 0 || kind == NODE_JOB_JOIN);
    r.card = NULL;
    return TD_OK;
}

int main(int argc, char **argv)
{
    char text[NODE_PROVER_TEXT_BYTES] = "out of memory";
    struct node_graph graph;
    uint64_t final;
    TD_ASSERT(argc >= 4 && (uint32_t)argc <= 4 + CARDS_MAX);
    struct td_bytes guest, witness;
    guest.ptr = td_file_read(argv[1], FILE_BYTES_MAX, &guest.len);
    witness.ptr = node_guest_input_read(stderr, "gpu_record", argv[3], &witness.len);
    TD_ASSERT(guest.ptr != NULL && witness.ptr != NULL);
    r.folder = argv[2];
    for (int i = 4; i < argc; i++)
        card_open(&r.cards[r.card_count++], argv[i], MEM_LIMIT_BYTES);
    enum td_error err = node_prover_init(&r.prover, guest, prv_set_get(PRV_SET_BASE),
                                         r.card_count == 0, MEM_LIMIT_BYTES, text);
    if (err == TD_OK)
        err = node_aggregator_init(&r.aggregator, &r.prover);
    if (err == TD_OK) {
        node_graph_init(&graph, &r.aggregator, (struct node_graph_sink){.add = add_job},
                        MEM_LIMIT_BYTES);
        err = node_graph_add_run(&graph, witness, text);
    }
    if (err == TD_OK)
        err = node_graph_finish(&graph, &final, text);
    if (err != TD_OK)
        fprintf(stderr, "gpu_record: %s\n", text);
    printf("threads %u\n", prover_in_flight_for(HOST, MEM_LIMIT_BYTES, 1));
    return err != TD_OK;
}
