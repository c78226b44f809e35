/* From committed batches to a proof that L1 has accepted.
 *
 *     our turn ─▶ jobs ─▶ the last one done and verified ─▶ header, parts, finish ─▶ prove
 *         ▲                                                                            │
 *         ╰── L1 is no longer where the proof begins: by this proof or anybody else's ─╯ */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "node/chain/runs.h"
#include "node/cli/prover_batch.h"
#include "node/cli/prover_take.h"
#include "node/cli/settle_internal.h"
#include "node/exit_codes.h"
#include "node/prove/claim.h"

/* Runs that several batches in one proof may have: all of them are in memory at once. */
#define RANGE_RUNS_MAX 64u
/* After a graph could not be made, and after a job's own pause, before the next try. */
#define AGAIN_MS 30000u
/* A proof that a reorg took from L1 is normally sent again: so many l1.resubmit_after are left for
 * that before ours, which follows it, is given up. */
#define UNDONE_TURNS 10u

/* ---- over restarts.  Without the file the same work has the same jobs; only others stay behind.
 */

/* Numbers of jobs are those of one store: this tells whether it is still that job.  0: none. */
static uint64_t mark_of(const struct settle *s, uint64_t id)
{
    struct store_error error;
    struct store_job job;
    uint64_t mark = 0;
    if (id != 0 && store_jobs_get(s->jobs, id, &job, &error) == TD_OK)
        memcpy(&mark, job.key.b, sizeof mark);
    return mark;
}

static void remember(const struct settle *s)
{
    const struct settle_proving *p = &s->proving;
    char path[NODE_PATH_BYTES], made[NODE_PATH_BYTES];
    settle_path(path, s, "proving");
    settle_path(made, s, "proving.new");
    FILE *f = fopen(made, "we");
    if (f == NULL)
        return;
    fprintf(f, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", p->first, p->last, p->job,
            p->done_job);
    fprintf(f, "%" PRIu64 "\n", mark_of(s, p->job != 0 ? p->job : p->done_job));
    if (fclose(f) == 0)
        rename(made, path);
}

static void recall(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    char path[NODE_PATH_BYTES];
    settle_path(path, s, "proving");
    uint64_t mark;
    FILE *f = fopen(path, "re");
    if (f == NULL)
        return;
    if (fscanf(f, "%" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64, &p->first, &p->last, &p->job,
               &p->done_job) != 4 ||
        fscanf(f, "%" SCNu64, &mark) != 1 || mark != mark_of(s, p->job != 0 ? p->job : p->done_job))
        p->job = p->done_job = 0;
    fclose(f);
}

/* A server that is down must not keep batches from being committed: it is tried again later. */
static int open_store(struct settle *s)
{
    int code = prover_store_open(&s->c, true, &s->jobs);
    if (code == NODE_EXIT_OK)
        recall(s);
    else
        s->proving.again_ms = settle_now_ms() + AGAIN_MS;
    return code == NODE_EXIT_UNAVAILABLE ? NODE_EXIT_OK : code;
}

int settle_prover_open(struct settle *s)
{
    int code = prover_programs_open(&s->c, &s->programs);
    return code == NODE_EXIT_OK ? open_store(s) : code;
}

void settle_prover_close(struct settle *s)
{
    l1_proof_free(&s->proving.proof);
    prover_outlook_free(&s->proving.outlook);
    store_jobs_close(s->jobs);
    prover_programs_close(s->programs);
}

/* ---- jobs */

/* The verifier that L1 asks, if it takes proofs of our programs. */
static bool find_verifier(struct settle *s, struct td_addr *out)
{
    const struct node_recursion *r = &s->programs->recursion;
    struct node_l1_program is;
    if (!settle_answered(s, node_l1_read_program(&s->l1, &s->genesis.contract, &is)))
        return false;
    *out = is.verifier;
    if (!is.disabled && memcmp(&is.whitelist, &r->whitelist, sizeof is.whitelist) == 0 &&
        memcmp(&is.exec_key, &r->list.keys[RECURSION_EXEC], sizeof is.exec_key) == 0)
        return true;
    settle_wait(s, "L1 takes no proofs of this release's programs (`tandem prover keys`)");
    return false;
}

/* The runs of `from` and of as many committed batches behind it as one proof should have. */
static enum td_error collect(struct settle *s, const struct node_closed *from,
                             struct node_runs *out)
{
    const uint64_t blocks =
        (uint64_t)node_config_number(&s->c.cli.config, NODE_OPT_PROVER_BATCH_BLOCKS);
    struct settle_proving *p = &s->proving;
    struct node_archive_batch to;
    p->first = p->last = from->number;
    while (p->last + 1 < s->now.committed &&
           node_archive_batch(s->archive, p->last + 1, &to) == TD_OK &&
           to.closed.last_block - from->first_block < blocks)
        p->last++;
    for (;; p->last = (p->first + p->last) / 2) {
        enum td_error err = node_archive_batch(s->archive, p->last, &to);
        if (err == TD_OK)
            err = node_runs_collect(out, s->archive, from->first_block, to.closed.last_block,
                                    p->last == p->first ? PROVER_RUNS_MAX : RANGE_RUNS_MAX);
        if (err == TD_OK || p->last == p->first)
            return err;
        node_runs_free(out);
    }
}

static void begin(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct node_runs runs = {.count = 0};
    struct node_archive_batch b;
    struct td_addr verifier;
    if (s->now.committed == s->now.proven ||
        node_archive_batch(s->archive, s->now.proven, &b) != TD_OK ||
        !settle_is_my_turn(s, &p->turn, &b, NODE_OPT_PROVER_TAKEOVER_AFTER) ||
        !find_verifier(s, &verifier))
        return;
    if (settle_now_ms() >= p->again_ms || s->hurry) {
        if (collect(s, &b.closed, &runs) != TD_OK ||
            prover_batch_add(&s->c, s->programs, s->jobs, runs.list, runs.count, &p->job) !=
                NODE_EXIT_OK) {
            p->job = 0;
            p->again_ms = settle_now_ms() + AGAIN_MS;
        }
        node_runs_free(&runs);
        remember(s);
    }
    if (p->job == 0)
        settle_wait(s,
                    "no jobs could be made for batch %" PRIu64 ": were its blocks executed with "
                    "prover.mode on?  Another node has to prove it",
                    b.closed.number);
}

/* The proof in hand has served, or never will. */
static void retire(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct store_error error;
    struct store_job job;
    enum td_error err = store_jobs_get(s->jobs, p->job, &job, &error);
    bool done = err == TD_OK && job.state == STORE_JOB_DONE;
    uint64_t useless = done ? p->done_job : p->job;
    if (err == TD_OK && useless != 0 && p->job != p->done_job)
        err = store_jobs_drop(s->jobs, useless, &error);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        settle_wait(s, "job store: %.200s", error.text);
    if (err == TD_E_BUSY)
        return;
    if (done)
        p->done_job = p->job;
    p->job = 0;
    l1_proof_free(&p->proof);
    prover_outlook_free(&p->outlook);
    remember(s);
}

/* Both are in the order of ids. */
static void log_failures(const struct settle *s, const struct prover_outlook *before,
                         const struct prover_outlook *now)
{
    for (size_t i = 0, k = 0; i < now->count; i++) {
        const struct store_job *job = &now->lines[i].job;
        while (k < before->count && before->lines[k].job.id < job->id)
            k++;
        if (k < before->count && job->failures > before->lines[k].job.failures)
            fprintf(s->c.err, "tandem settle: job %" PRIu64 " failed: %s\n", job->id, job->reason);
    }
}

/* The chain cannot do without this proof: a job that all workers failed at is offered again. */
void settle_tend_jobs(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    const uint64_t now = prover_now_ms();
    struct store_error error;
    struct prover_outlook before = p->outlook;
    if (p->job == 0)
        return;
    enum td_error err = prover_outlook_get(&p->outlook, s->jobs, now, &error);
    log_failures(s, &before, &p->outlook);
    prover_outlook_free(&before);
    for (size_t i = 0; i < p->outlook.count && err == TD_OK; i++) {
        const struct prover_line *line = &p->outlook.lines[i];
        const struct store_job *job = &line->job;
        uint64_t since = job->ready_ms > job->changed_ms ? job->ready_ms : job->changed_ms;
        if (job->id > p->job || job->failures == 0 || line->open_needs > 0 ||
            job->state == STORE_JOB_LEASED || job->state == STORE_JOB_DONE)
            continue;
        settle_wait(s, "job %" PRIu64 " will be tried again; `tandem prover list` says why",
                    job->id);
        if (s->hurry || now >= since + AGAIN_MS)
            err = store_jobs_retry(s->jobs, job->id, now, &error);
    }
    if (err != TD_OK && err != TD_E_NOTFOUND)
        settle_wait(s, "job store: %.200s", error.text);
}

/* ---- to L1 */

/* The last job's proof, verified, into s->proving and the archive. */
static void take(struct settle *s, const struct store_job *job, struct td_arena *arena)
{
    struct settle_proving *p = &s->proving;
    const struct node_recursion *r = &s->programs->recursion;
    const struct node_prover *by = &r->layers[NODE_LAYER_FINAL];
    uint32_t output[RV32_OUTPUT_WORDS];
    char text[NODE_PROVER_TEXT_BYTES];
    struct store_error error;
    struct node_joint joint;
    struct td_bytes input, proof;
    struct td_addr verifier;
    if (!find_verifier(s, &verifier))
        return;
    if (store_jobs_input(s->jobs, job->id, arena, &input, &error) != TD_OK) {
        settle_wait(s, "job store: %.200s", error.text);
        return;
    }
    if (!prover_batch_joint(&joint, r, job, input)) { /* of an earlier release */
        retire(s);
        return;
    }
    node_claim_joint(output, r, &joint, 0, joint.children);
    if (prover_take(&proof, &s->c, s->jobs, job->id, by, output, arena, text) != TD_OK)
        settle_wait(s, "%.200s", text);
    else if (prover_cut(&s->c, &p->proof, &by->key.key, &verifier, proof) == NODE_EXIT_OK &&
             node_archive_put_proof(s->archive, p->first, p->last, proof) != TD_OK)
        settle_wait(s, "the proof cannot be kept in %.150s", s->archive);
}

static void take_if_done(struct settle *s)
{
    struct store_error error;
    struct td_arena arena;
    struct store_job job;
    enum td_error err = store_jobs_get(s->jobs, s->proving.job, &job, &error);
    if (err == TD_E_NOTFOUND)
        retire(s);
    if (err != TD_OK || job.state != STORE_JOB_DONE ||
        td_mem_arena_new(&arena, 2 * (size_t)STORE_JOB_BYTES_MAX + 64u) != TD_OK)
        return;
    take(s, &job, &arena);
    td_mem_arena_free(&arena);
}

static void post(struct settle *s)
{
    bool proven;
    enum td_error err =
        l1_proof_step(&s->proving.proof, s->l1.rpc, s->sender, &s->l1.head, &proven);
    if (err != TD_OK && err != TD_E_BUSY && err != TD_E_NOTFOUND)
        settle_wait(s, "%.200s", l1_sender_why(s->sender));
    else if (settle_answered(s, err) && proven)
        settle_prove_batch(s, s->proving.last);
}

/* A proof leads on from where L1 stands, and from nowhere else. */
static bool is_obsolete(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    if (s->now.proven < p->first)
        return node_turn_is_mine(&p->undone, p->first, UNDONE_TURNS,
                                 settle_option_ms(s, NODE_OPT_L1_RESUBMIT_AFTER), settle_now_ms());
    p->undone.due = false;
    return s->now.proven > p->first;
}

void settle_prove(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    if (s->jobs == NULL && settle_now_ms() >= p->again_ms)
        (void)open_store(s);
    if (s->jobs == NULL) {
        settle_wait(s, "the job store of prover.queue cannot be opened");
        return;
    }
    if (p->job != 0 && is_obsolete(s))
        retire(s);
    if (p->job == 0)
        begin(s);
    if (p->job != 0 && p->proof.bytes == NULL)
        take_if_done(s);
    if (p->proof.bytes != NULL && s->now.proven == p->first)
        post(s);
}
