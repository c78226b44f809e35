/* From committed batches to a proof that L1 has accepted.
 *
 *     our turn ─▶ jobs ─▶ the last one done and verified ─▶ header, parts, finish ─▶ prove
 *         ▲                                                                            │
 *         ╰── L1 has proven the last batch: by this proof or anybody else's ───────────╯
 *
 * Behind a backlog the jobs of the next proof are added early: else workers would be idle during a
 * proof's last joins, which come one after the other, and during the four blocks that L1 takes.
 *
 * In a fault freeze a finished proof goes to settle_unsent.c instead, and counts here as if L1 had
 * accepted it.  So a proof begins at s->unsent.end, which otherwise is where L1 stands. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/mem.h"
#include "common/exit_codes.h"
#include "services/settle/settle_internal.h"
#include "services/worker/proof_cut.h"
#include "services/worker/prover_batch.h"
#include "services/worker/prover_take.h"

#define DAY_MS (24u * 3600 * 1000)
/* After a graph could not be made or the store failed, and after a job's own pause, before the next
 * try. */
#define AGAIN_MS 30000u
/* A proof that a reorg took from L1 is normally sent again: so many l1.resubmit_after are left for
 * that before ours, which follows it, is given up. */
#define UNDONE_TURNS 10u

/* ---- over restarts.  Without the file the same work has the same jobs; only others stay behind.
 */

static void put_terms(FILE *f, const struct settle_graph *graph)
{
    char beneficiary[TD_ADDR_TEXT_BYTES], hash[TD_HASH_TEXT_BYTES];
    td_addr_print(beneficiary, &graph->beneficiary);
    td_hash_print(hash, &graph->last_hash);
    fprintf(f, "%s %s\n", beneficiary, hash);
}

static void remember(struct settle *s)
{
    const struct settle_proving *p = &s->proving;
    char path[NODE_PATH_BYTES], claims[3][TD_HASH_TEXT_BYTES];
    settle_path(path, s, "proving");
    struct td_file_draft draft;
    if (td_file_begin(&draft, path, 0666) != 0) {
        settle_wait(s, "cannot write %.150s: %s", path, strerror(errno));
        return;
    }
    FILE *f = draft.stream;
    td_hash_print(claims[0], &p->current.claim);
    td_hash_print(claims[1], &p->done.claim);
    td_hash_print(claims[2], &p->next.claim);
    fprintf(f, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n%s %s\n", p->current.first,
            p->current.last, p->current.job, p->done.job, claims[0], claims[1]);
    fprintf(f, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %s\n", p->next.first, p->next.last, p->next.job,
            claims[2]);
    /* The same range has the same jobs, so a planning that was cut short leaves none behind. */
    if (p->planning.wanted)
        fprintf(f, "%" PRIu64 " %" PRIu64 " 0\n", p->planning.graph.first, p->planning.graph.last);
    fprintf(f, "pace %" PRIu64 "\n", p->range_units);
    put_terms(f, &p->current);
    put_terms(f, &p->next);
    put_terms(f, &p->planning.graph);
    if (td_file_commit(&draft, TD_FILE_SYNCED) != 0)
        settle_wait(s, "cannot write %.150s: %s", path, strerror(errno));
}

static bool read_hash(FILE *f, struct td_hash *out)
{
    char text[TD_HASH_TEXT_BYTES];
    return fscanf(f, "%66s", text) == 1 &&
           td_hex_decode_fixed(out->b, TD_HASH_BYTES, TD_HEX_PREFIXED, text, strlen(text)) == TD_OK;
}

static bool read_numbers(FILE *f, struct settle_graph *out)
{
    return fscanf(f, "%" SCNu64 " %" SCNu64 " %" SCNu64, &out->first, &out->last, &out->job) == 3;
}

static bool read_terms(FILE *f, struct settle_graph *out)
{
    char text[TD_ADDR_TEXT_BYTES];
    return fscanf(f, "%42s", text) == 1 &&
           td_addr_parse(&out->beneficiary, text, strlen(text)) == TD_OK &&
           read_hash(f, &out->last_hash);
}

static void recall(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    char path[NODE_PATH_BYTES];
    settle_path(path, s, "proving");
    FILE *f = fopen(path, "re");
    if (f == NULL)
        return;
    if (!read_numbers(f, &p->current) || fscanf(f, "%" SCNu64, &p->done.job) != 1 ||
        !read_hash(f, &p->current.claim) || !read_hash(f, &p->done.claim))
        p->current.job = p->done.job = 0;
    else if (!read_numbers(f, &p->next) || !read_hash(f, &p->next.claim))
        p->next.job = 0;
    else
        p->planning.wanted = read_numbers(f, &p->planning.graph);
    /* Release 0.1's file ends here, and its proofs name nobody. */
    if (fscanf(f, " pace %" SCNu64, &p->range_units) == 1 &&
        !(read_terms(f, &p->current) && read_terms(f, &p->next) &&
          read_terms(f, &p->planning.graph))) {
        p->current.job = p->next.job = 0;
        p->planning.wanted = false;
    }
    if (p->range_units < RANGE_UNITS_MIN)
        p->range_units = RANGE_UNITS_MIN;
    fclose(f);
}

/* ---- the store */

static void pause_for(struct settle *s, const char *what, const char *why)
{
    snprintf(s->proving.trouble, sizeof s->proving.trouble, "%.30s: %.200s", what, why);
    s->proving.again_ms = settle_now_ms() + AGAIN_MS;
    settle_wait(s, "%s", s->proving.trouble);
}

static bool pauses(struct settle *s)
{
    bool early = settle_now_ms() < s->proving.again_ms && !s->hurry;
    if (early)
        settle_wait(s, "%s", s->proving.trouble);
    return early;
}

/* A server that is down or hangs must not keep batches from being committed: it is left alone for a
 * while.  Opening it anew also makes a store that was lost. */
static void leave_store(struct settle *s, const char *why)
{
    store_jobs_close(s->jobs);
    s->jobs = NULL;
    s->proving.workers = s->proving.count_ms = 0;
    prover_outlook_free(&s->proving.outlook);
    pause_for(s, "job store", why);
}

static int open_store(struct settle *s)
{
    int code = prover_store_open(&s->c, true, &s->jobs);
    s->proving.again_ms = 0;
    if (code != NODE_EXIT_OK)
        leave_store(s, "it cannot be opened; `tandem prover list` says why");
    return code == NODE_EXIT_UNAVAILABLE ? NODE_EXIT_OK : code;
}

struct last_job {
    struct store_job job;
    struct td_bytes input; /* in `room` */
    uint64_t room[sizeof(struct node_wrap_job) / 8 + 16];
};

/* TD_E_NOTFOUND also where it is a proof of something else: a store that was replaced or restored
 * gives numbers out again. */
static enum td_error find_last(struct settle *s, struct last_job *out,
                               const struct settle_graph *graph, struct store_error *error)
{
    struct td_arena arena;
    struct td_hash hash;
    td_arena_init(&arena, out->room, sizeof out->room);
    enum td_error err = store_jobs_get(s->jobs, graph->job, &out->job, error);
    if (err == TD_OK && out->job.input_bytes > sizeof(struct node_wrap_job))
        return TD_E_NOTFOUND;
    if (err == TD_OK)
        err = store_jobs_input(s->jobs, graph->job, &arena, &out->input, error);
    if (err != TD_OK)
        return err;
    td_keccak256(&hash, out->input.ptr, out->input.len);
    return td_hash_eq(&hash, &graph->claim) ? TD_OK : TD_E_NOTFOUND;
}

int settle_prover_open(struct settle *s)
{
    int code = prover_programs_open(&s->c, &s->programs);
    if (code == NODE_EXIT_OK)
        code = settle_unsent_open(s);
    s->proving.range_units = RANGE_UNITS_MIN;
    recall(s);
    return code == NODE_EXIT_OK ? open_store(s) : code;
}

uint64_t settle_prover_day_units(const struct settle *s)
{
    const uint64_t ranges = DAY_MS / RANGE_MS, units = s->proving.range_units;
    return s->programs == NULL ? 0 : units < INT64_MAX / ranges ? units * ranges : INT64_MAX;
}

void settle_prover_close(struct settle *s)
{
    settle_plan_stop(s);
    settle_unsent_close(s);
    l1_proof_free(&s->proving.proof);
    prover_outlook_free(&s->proving.outlook);
    store_jobs_close(s->jobs);
    prover_programs_close(s->programs);
}

/* ---- jobs */

/* Fills s->proving.entry.  False: L1 did not answer. */
static bool read_entry(struct settle *s, uint32_t version)
{
    const struct node_aggregator *a = &s->programs->aggregator;
    struct settle_proving *p = &s->proving;
    if (td_hash_eq(&p->entry_at, &s->l1.head.hash) && p->entry_version == version)
        return true;
    p->entry_at = (struct td_hash){{0}};
    if (!settle_answered(s, node_l1_read_program(&s->l1, &s->config.genesis->contract, version,
                                                 &a->circuits.whitelist, &a->program, &p->entry)))
        return false;
    p->entry_at = s->l1.head.hash;
    p->entry_version = version;
    return true;
}

bool settle_prover_unlisted(struct settle *s)
{
    /* In a freeze, provers are updated ahead of the repair that lists them. */
    if (!s->proving.guest_chosen || s->proving.keys_checked || s->now.frozen != 0 ||
        !settle_is_upgraded(s) || !read_entry(s, NODE_L1_PROVEN_VERSION))
        return false;
    s->proving.keys_checked = true;
    return td_addr_is_zero(&s->proving.entry.verifier);
}

bool settle_find_verifier(struct settle *s, const struct settle_graph *graph, struct td_addr *out)
{
    struct node_archive_batch last;
    if (node_archive_batch(s->config.archive, graph->last, &last) != TD_OK) {
        settle_wait(s, "the archive lacks batch %" PRIu64, graph->last);
        return false;
    }
    if (!read_entry(s, last.closed.version))
        return false;
    *out = s->proving.entry.verifier;
    if (node_l1_program_usable(&s->proving.entry))
        return true;
    settle_wait(s, "L1 takes no proofs of this release's programs (`tandem prover keys`)");
    return false;
}

static uint64_t blocks_of_a_proof(const struct settle *s)
{
    return (uint64_t)node_config_number(s->config.options, NODE_OPT_PROVER_BATCH_BLOCKS);
}

/* Without a `turn`, at once.  In a freeze, this node's programs may be those that the repair is
 * going to list. */
static bool may_prove(struct settle *s, struct node_turn *turn, const struct node_archive_batch *b)
{
    struct td_addr verifier;
    return (turn == NULL || settle_is_my_proof(s, turn, b)) && settle_plan_choose(s, b) &&
           (s->proving.planning.wanted =
                s->now.frozen != 0 ||
                settle_find_verifier(s, &s->proving.planning.graph, &verifier));
}

/* In a freeze each further proof waits for six hours of batches, so that there are few. */
static void begin(struct settle *s)
{
    const uint64_t first = s->unsent.end;
    const bool may_wait = s->now.frozen != 0 && first > s->now.proven && !s->hurry;
    struct node_archive_batch b;
    const bool is_due = s->now.committed > first && settle_is_due(s, s->now.committed - 1u);
    s->proving.turn.due = s->proving.turn.due && is_due;
    if (is_due && (settle_holds_proofs(s) || settle_budget_proves(s)) && !pauses(s) &&
        node_archive_batch(s->config.archive, first, &b) == TD_OK &&
        (!may_wait || settle_is_late(s, &b)) && may_prove(s, &s->proving.turn, &b))
        remember(s);
}

/* Only a proof that is due or that waiting would not make longer, and only where this node would be
 * first for it, a deadline is near, or it is urgent.  What fails is left to `begin`, and must not
 * disturb the current proof. */
static void begin_next(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct node_turn at_once = {.due = false};
    bool skips_turn = false;
    struct node_archive_batch b;
    if (p->next_tried || s->hurry || s->budget.daily_gwei != 0 || settle_holds_proofs(s) ||
        s->now.committed <= p->current.last + 1 ||
        node_archive_batch(s->config.archive, p->current.last + 1, &b) != TD_OK ||
        (settle_defers(s) ? !settle_is_due_after(s, p->current.last, &skips_turn)
                          : s->now.last_block + 1 < b.closed.first_block + blocks_of_a_proof(s)) ||
        !may_prove(s, skips_turn ? NULL : &at_once, &b))
        return;
    p->next_tried = true;
    remember(s);
}

/* From the current proof, whose last job this is.  Time that it waited counts too. */
static void learn_pace(struct settle *s, const struct store_job *last)
{
    struct settle_proving *p = &s->proving;
    uint64_t ms = last->changed_ms > last->added_ms ? last->changed_ms - last->added_ms : 1;
    settle_plan_learn(s, settle_plan_units(s, p->current.first, p->current.last), ms);
}

/* Whether L1 could take the graph's proof from where it stands.  Release 0.1's contract takes one
 * only from exactly there. */
static bool leads_on(const struct settle *s, const struct settle_graph *graph)
{
    const uint64_t end = s->unsent.end;
    return graph->first == end ||
           (settle_is_upgraded(s) && graph->first < end && end <= graph->last);
}

/* False: the store is away, and it has to be done again. */
static bool drop(struct settle *s, struct settle_graph *graph)
{
    struct store_error error;
    struct last_job last;
    enum td_error err = graph->job == 0 ? TD_E_NOTFOUND : find_last(s, &last, graph, &error);
    if (err == TD_OK || err == TD_E_CORRUPT)
        err = store_jobs_drop(s->jobs, graph->job, &error);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        leave_store(s, error.text);
    if (err != TD_E_BUSY)
        graph->job = 0;
    return err != TD_E_BUSY;
}

/* After the current graph has changed. */
static void forget_proof(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    l1_proof_free(&p->proof);
    p->wrap.in_hand = false;
    p->wrap.refusal[0] = '\0';
    prover_outlook_free(&p->outlook);
    remember(s);
}

bool settle_choose_guest(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct node_archive_batch last;
    enum node_guest guest;
    if (s->programs == NULL || p->planning.running)
        return true;
    const uint32_t version =
        s->now.committed > 0 &&
                node_archive_batch(s->config.archive, s->now.committed - 1u, &last) == TD_OK
            ? last.closed.version
            : p->guest_version;
    const bool refused = p->entry_version != 0 && !node_l1_program_usable(&p->entry) &&
                         !td_hash_eq(&p->entry_at, &s->l1.head.hash);
    /* Batches that L1 drops are committed again, so only a refusal leads back from the newest
     * guest. */
    const bool settled = s->programs->which == NODE_GUEST_NEWEST ||
                         (p->guest_committed == s->now.committed && p->guest_version == version);
    if ((p->guest_chosen && settled && !refused) || !settle_read_guest(s, version, &guest))
        return true;
    p->guest_chosen = true;
    p->guest_committed = s->now.committed;
    p->guest_version = version;
    p->entry_version = 0;
    if (guest == s->programs->which)
        return true;
    TD_LOG(s->config.log, TD_LOG_INFO, "prover", "guest chosen",
           TD_LOG_STR("release", NODE_GUESTS[guest].release));
    forget_proof(s);
    l1_proof_free(&s->unsent.proof);
    return prover_programs_switch(&s->c, &s->programs, guest) == NODE_EXIT_OK;
}

/* The proof in hand has served, or never will.  The next one takes its place if it leads on from
 * where L1 stands; kept otherwise, its jobs would be worked on before those that come first. */
static void retire(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct store_error error;
    struct last_job last;
    if (!leads_on(s, &p->next) && (!drop(s, &p->next) || s->jobs == NULL))
        return;
    enum td_error err = find_last(s, &last, &p->current, &error);
    if (err == TD_E_BUSY) {
        leave_store(s, error.text);
        return;
    }
    if (err == TD_OK && last.job.state == STORE_JOB_DONE) {
        learn_pace(s, &last.job);
        /* After a reorg the one before may be wanted again. */
        if (p->done.job != p->current.job && p->done.job != p->next.job && !drop(s, &p->done))
            return;
        p->done = p->current;
    } else if (!drop(s, &p->current)) {
        return;
    }
    p->current = p->next;
    p->next.job = 0;
    p->next_tried = false;
    forget_proof(s);
}

/* Both are in the order of ids. */
static void log_failures(const struct settle *s, const struct prover_outlook *before,
                         const struct prover_outlook *now)
{
    for (size_t i = 0, k = 0; i < now->count; i++) {
        const struct store_job *job = &now->lines[i].job;
        while (k < before->count && before->lines[k].job.id < job->id)
            k++;
        if (now->lines[i].marked && k < before->count &&
            job->failures > before->lines[k].job.failures)
            prover_warn(&s->c, NODE_T_JOB_FAILED, "a job failed", job->id, job->reason);
    }
}

static enum td_error check_input(struct settle *s, const struct store_job *job,
                                 struct store_error *error)
{
    struct td_arena arena;
    struct td_bytes input;
    if (td_mem_arena_new(&arena, job->input_bytes + 64) != TD_OK)
        return TD_OK; /* at its next failure, then */
    enum td_error err = store_jobs_input(s->jobs, job->id, &arena, &input, error);
    td_mem_arena_free(&arena);
    return err;
}

/* The chain cannot do without this proof: a job that all workers failed at is offered again.
 * TD_E_CORRUPT, TD_E_NOTFOUND: no worker will ever finish it. */
static enum td_error tend_job(struct settle *s, const struct prover_line *line, uint64_t now,
                              struct store_error *error)
{
    const struct store_job *job = &line->job;
    const uint64_t retry_ms = prover_line_retry_ms(line);
    if (!line->marked || job->state == STORE_JOB_LEASED || job->state == STORE_JOB_DONE)
        return TD_OK;
    if (line->need_count < prover_batch_need_count(job))
        return TD_E_NOTFOUND;
    if (node_job_kind_of(job->kind) == NODE_JOB_WRAP || retry_ms == UINT64_MAX)
        return TD_OK;
    settle_wait(s, "job %" PRIu64 " will be tried again; `tandem prover list` says why", job->id);
    if (!s->hurry && now < retry_ms)
        return TD_OK;
    enum td_error err = check_input(s, job, error);
    if (err == TD_OK)
        err = store_jobs_retry(s->jobs, job->id, now, error);
    return err == TD_E_NOTFOUND ? TD_OK : err; /* a worker was quicker */
}

static enum td_error tend_graph(struct settle *s, struct store_error *error)
{
    struct settle_proving *p = &s->proving;
    const uint64_t now = prover_now_ms();
    struct prover_outlook before = p->outlook;
    enum td_error err = prover_outlook_get(&p->outlook, s->jobs, now, error);
    prover_outlook_mark(&p->outlook, p->current.job, now);
    log_failures(s, &before, &p->outlook);
    prover_outlook_free(&before);
    for (size_t i = 0; i < p->outlook.count && err == TD_OK; i++)
        err = tend_job(s, &p->outlook.lines[i], now, error);
    return err;
}

static bool is_ours(const struct settle *s, struct node_job *claim, const struct last_job *last)
{
    struct td_bytes rest;
    return (node_job_kind_of(last->job.kind) == NODE_JOB_FINAL ||
            node_job_kind_of(last->job.kind) == NODE_JOB_WRAP) &&
           node_job_decode(claim, &rest, &s->programs->aggregator, last->job.kind, last->input);
}

void settle_tend_jobs(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct store_error error;
    struct last_job last;
    struct node_job claim;
    if (s->jobs == NULL && !pauses(s))
        (void)open_store(s);
    if (s->jobs != NULL && settle_count_workers(s, &error) != TD_OK)
        leave_store(s, error.text);
    if (s->jobs == NULL || p->current.job == 0)
        return;
    enum td_error err = find_last(s, &last, &p->current, &error);
    if (err == TD_OK && !p->guest_chosen && !is_ours(s, &claim, &last))
        return;
    if (err == TD_OK) /* no worker takes jobs of an earlier release */
        err = is_ours(s, &claim, &last) ? tend_graph(s, &error) : TD_E_NOTFOUND;
    struct settle_graph before = p->current;
    if (err == TD_OK && node_job_kind_of(last.job.kind) != NODE_JOB_FINAL)
        err = settle_wrap_tend(s, &claim, &error);
    if (p->current.job != before.job) {
        forget_proof(s);
        (void)drop(s, &before);
    }
    bool lost = err == TD_E_NOTFOUND || err == TD_E_CORRUPT;
    if (err != TD_OK && !lost)
        leave_store(s, error.text);
    if (lost && (!settle_has_proof(p) || p->wrap.refusal[0] != '\0')) {
        pause_for(s, "job store",
                  "jobs are gone, damaged or of another release, and will be made anew");
        retire(s);
    }
}

/* ---- to L1 */

/* The last job's proof, verified, into s->proving and the archive. */
static void take(struct settle *s, const struct last_job *last, struct td_arena *arena)
{
    struct settle_proving *p = &s->proving;
    const struct node_aggregator *a = &s->programs->aggregator;
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_job claim;
    struct td_bytes proof;
    struct td_addr verifier;
    const bool holds = settle_holds_proofs(s);
    if (holds ? pauses(s) ||
                    node_job_kind_of(last->job.kind) != NODE_JOB_FINAL /* see settle_wrap_tend */
              : !settle_find_verifier(s, &s->proving.current, &verifier))
        return;
    if (!is_ours(s, &claim, last)) { /* of an earlier release */
        retire(s);
        return;
    }
    const struct td_bytes key =
        td_bytes_of(last->input.ptr + sizeof claim, last->input.len - sizeof claim);
    if (prover_take(&proof, &s->c, s->jobs, last->job.id, a, &claim, key, arena, text) != TD_OK) {
        settle_wait(s, "%.200s", text);
        return;
    }
    p->wrap.in_hand = node_job_kind_of(last->job.kind) != NODE_JOB_FINAL;
    if (p->wrap.in_hand)
        memcpy(&p->wrap.file, proof.ptr, sizeof p->wrap.file);
    else if (holds && !settle_unsent_put(s, &p->current, proof))
        pause_for(s, "a proof cannot be stored", strerror(errno));
    else if (!holds && prover_cut(&s->c, &p->proof, &a->circuits.keys[PRV_CIRCUIT_FINAL], &verifier,
                                  proof) != NODE_EXIT_OK)
        return;
    if (node_archive_put_proof(s->config.archive, p->current.first, p->current.last, proof) !=
        TD_OK)
        settle_wait(s, "the proof cannot be kept in %.150s", s->config.archive);
}

static void take_if_done(struct settle *s)
{
    struct store_error error;
    struct td_arena arena;
    struct last_job last;
    if (find_last(s, &last, &s->proving.current, &error) != TD_OK ||
        last.job.state != STORE_JOB_DONE ||
        td_mem_arena_new(&arena, PROVER_CIRCUIT_PROOF_BYTES_MAX + 64u) != TD_OK)
        return;
    take(s, &last, &arena);
    td_mem_arena_free(&arena);
}

void settle_post(struct settle *s, struct l1_proof *proof, const struct settle_graph *graph,
                 const struct td_addr *verifier)
{
    struct settle_offer o;
    bool proven;
    if (!td_addr_eq(verifier, &proof->verifier)) { /* the table names a repaired one */
        l1_proof_free(proof);
        return;
    }
    enum td_error err = l1_proof_step(proof, s->l1.rpc, s->txmgr.sender, &s->l1.head, &proven);
    if (err != TD_OK && err != TD_E_BUSY && err != TD_E_NOTFOUND)
        settle_wait(s, "%.200s", l1_sender_why(s->txmgr.sender));
    else if (settle_answered(s, err) && proven)
        settle_prove_batch(s, &o, graph, NULL);
}

static void post(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct td_addr verifier;
    if (!settle_find_verifier(s, &p->current, &verifier))
        return;
    if (p->wrap.in_hand)
        settle_wrap_post(s, &verifier);
    else
        settle_post(s, &p->proof, &p->current, &verifier);
}

bool settle_is_of_lost_batches(const struct settle *s, const struct settle_graph *graph)
{
    struct node_archive_batch b;
    if (td_hash_is_zero(&graph->last_hash))
        return false;
    const enum td_error err = node_archive_batch(s->config.archive, graph->last, &b);
    return err == TD_E_NOTFOUND || (err == TD_OK && !td_hash_eq(&b.hash, &graph->last_hash));
}

static bool is_obsolete(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    if (settle_is_of_lost_batches(s, &p->current) ||
        (s->era.closed != 0 && s->now.committed <= p->current.last))
        return true;
    if (s->unsent.end < p->current.first)
        return node_turn_is_mine(&p->undone, p->current.first, UNDONE_TURNS,
                                 settle_option_ms(s, NODE_OPT_L1_RESUBMIT_AFTER), settle_now_ms());
    p->undone.due = false;
    /* What a faster prover has left of it may not be worth a proof yet. */
    return !leads_on(s, &p->current) ||
           (p->current.first < s->unsent.end && !settle_is_due(s, p->current.last));
}

/* False: L1 did not answer.  A range that L1 would not take now gets a hash proof, which every
 * verifier takes. */
static bool choose_wrap(struct settle *s)
{
    struct settle_planning *planning = &s->proving.planning;
    const struct plonk_key *key = NULL;
    struct node_archive_batch last;
    if (!settle_holds_proofs(s) &&
        node_archive_batch(s->config.archive, planning->graph.last, &last) == TD_OK &&
        (!read_entry(s, last.closed.version) ||
         (node_l1_program_usable(&s->proving.entry) &&
          !settle_wrap_key(s, &s->proving.entry.verifier, &key))))
        return false;
    planning->wraps = key != NULL;
    if (key != NULL)
        planning->wrap_key = *key;
    return true;
}

/* A planned graph is the next one.  One that fails behind a current proof is left to `begin`; one
 * that the store refused is planned again, since some of its jobs may be there. */
static void plan(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct settle_planning *planning = &p->planning;
    char batch[32];
    if ((!planning->running && (pauses(s) || !choose_wrap(s))) || !settle_plan_step(s))
        return;
    planning->wanted = planning->graph.job == 0 && planning->store_failed;
    p->next = planning->graph;
    settle_note_planning(s, planning);
    snprintf(batch, sizeof batch, "batch %" PRIu64, planning->graph.first);
    if (planning->graph.job == 0)
        pause_for(s, planning->store_failed ? "job store" : batch, planning->text);
    /* Another reason to wait may hide this one in the status. */
    if (planning->graph.job == 0 && !planning->store_failed)
        settle_warn(s, NODE_T_PLANNING_FAILED, "a proof cannot be planned", s->proving.trouble);
    remember(s);
}

/* Without a current proof the next one becomes it, if it leads on from where L1 stands. */
static void promote(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    if (!leads_on(s, &p->next)) {
        (void)drop(s, &p->next);
    } else {
        p->current = p->next;
        p->next.job = 0;
        p->next_tried = false;
    }
    remember(s);
}

bool settle_falls_short(const struct settle *s, const struct settle_graph *graph)
{
    struct node_archive_batch b;
    return s->round.due > 0 && node_archive_batch(s->config.archive, graph->last, &b) == TD_OK &&
           b.closed.inbox_to < s->round.due;
}

/* A longer proof is planned before the current one is given up, so that the jobs they share stay.
 */
static void lengthen(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    struct node_archive_batch b;
    if (p->next.job == 0) {
        if (!p->planning.wanted && !pauses(s) &&
            node_archive_batch(s->config.archive, s->unsent.end, &b) == TD_OK &&
            settle_plan_choose(s, &b))
            remember(s);
    } else if (!leads_on(s, &p->next)) {
        (void)drop(s, &p->next);
    } else if (!settle_falls_short(s, &p->next)) {
        retire(s);
    } else if (drop(s, &p->next)) {
        pause_for(s, "escape round", "witnesses are missing here; another node has to prove");
    }
}

void settle_prove(struct settle *s)
{
    struct settle_proving *p = &s->proving;
    settle_unsent_send(s);
    if (settle_holds_proofs(s)) { /* a hash proof is taken in its place, to be stored */
        l1_proof_free(&p->proof);
        p->wrap.in_hand = false;
    }
    /* Each step may lose the store; a proof in hand is sent without it. */
    if (s->jobs != NULL && p->current.job != 0 && is_obsolete(s))
        retire(s);
    if (s->jobs != NULL && p->current.job == 0 && p->next.job == 0 && !p->planning.wanted)
        begin(s);
    if (s->jobs != NULL && p->planning.wanted)
        plan(s);
    if (s->jobs != NULL && p->current.job == 0 && p->next.job != 0)
        promote(s);
    if (s->jobs != NULL && p->current.job != 0 && !settle_has_proof(p))
        take_if_done(s);
    if (p->current.job == 0 || !leads_on(s, &p->current))
        return;
    if (settle_falls_short(s, &p->current)) {
        if (s->jobs != NULL)
            lengthen(s);
        return;
    }
    if (settle_has_proof(p) && !settle_holds_proofs(s))
        post(s);
    if (s->jobs != NULL && p->next.job == 0 && !p->planning.wanted)
        begin_next(s);
}
