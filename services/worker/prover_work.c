/* A worker: takes jobs from the store, proves them, and gives back what it cannot finish.
 *
 * A GPU has several, each a thread with a lease of its own, so that it need not wait for the CPU:
 *
 *     worker 0   run the guest |  DEVICE  | verify, hand in | run the guest |  DEVICE  |
 *     worker 1          run the guest |  DEVICE  | verify, hand in | run the guest |  DEVICE
 */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/host/mem.h"
#include "common/codes.h"
#include "common/exit_codes.h"
#include "home/notify.h"
#include "services/worker/prover_batch.h"
#include "services/worker/prover_device.h"
#include "services/worker/prover_health.h"
#include "services/worker/prover_outlook.h"
#include "services/worker/prover_take.h"
#include "services/worker/wrapper.h"
#include "storage/jobs_fleet.h"

#define LEASE_SECONDS 60u   /* so long a killed worker's job waits for the next */
#define RENEWALS 4u         /* in a lease's time, for a busy machine's sake */
#define POLL_MS 2000u       /* between looks at a store that tells of nothing */
#define RETRY_NS 500000000L /* between calls to one that does not answer */
/* Without news from the proof for so many leases it hangs, and the last one is left to run out.  No
 * part of a step takes a tenth of this. */
#define STALL_LEASES 10u

static atomic_bool told_to_stop;
static struct prover_health *health; /* this process's */

static void on_signal(int number)
{
    (void)number;
    told_to_stop = true;
    health->phase = PROVER_STOPPING;
}

/* The workers of a process. */
struct crew {
    uint32_t count;
    pthread_mutex_t lock;                               /* of the next two */
    struct prover_programs *programs[NODE_GUEST_COUNT]; /* NULL until a job needs them */
    enum node_guest last;                               /* whose commitments are in memory */
    atomic_uint idle;
    /* One idle worker waits for the store's news, and the others for a call.  If all woke at once,
     * they would contend for the store with the one who gets the job. */
    pthread_mutex_t idle_lock; /* of the next two */
    bool is_watching, is_called;
    pthread_cond_t called;
    /* One connection renews all leases: a server allows few, and a renewal is short. */
    pthread_mutex_t heartbeat_lock;
    struct store_jobs *heartbeats;
    struct worker *workers;  /* [count] */
    _Atomic uint64_t fed_ms; /* when the watchdog last heard of all of them */
};

struct worker {
    struct crew *crew;
    uint32_t index;
    pthread_t thread;
    int code;
    char name[STORE_JOB_TEXT_BYTES];
    struct store_device device;
    bool reported; /* the store has it */
    struct node_worker *c;
    struct store_jobs *jobs;
    struct store_job job;
    uint32_t failures_max;
    uint64_t lease_ms;
    atomic_bool lost;              /* somebody else has the job now, or it was dropped */
    _Atomic uint64_t last_sign_ms; /* that its proof goes on */
    _Atomic uint64_t awake_ms;     /* when its loop last turned; UINT64_MAX once it has left */
    bool is_idle;
    bool cut_off; /* from the store, and that was said */
};

/* Heartbeats keep their pace when somebody sets the clock. */
static uint64_t monotonic_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

static struct timespec time_at(uint64_t ms)
{
    return (struct timespec){.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
}

/* For waits until such a time. */
static void condition_init(pthread_cond_t *condition)
{
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(condition, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

/* The service manager's watchdog is fed only when every worker has come here since the last time.
 */
static void show_life(struct worker *w)
{
    struct crew *crew = w->crew;
    const uint64_t now_ms = monotonic_ms();
    w->awake_ms = now_ms;
    for (uint32_t i = 0; i < crew->count; i++)
        if (crew->workers[i].awake_ms <= crew->fed_ms)
            return;
    crew->fed_ms = now_ms;
    health->alive_ns = prover_now_ns();
    node_notify_alive();
}

/* Whether to repeat the call to the store that ended so; then after a pause. */
static bool try_again(struct worker *w, enum td_error err, const struct store_error *error)
{
    if (err == TD_E_BUSY && !w->cut_off)
        prover_warn(w->c, NODE_T_JOBS_AWAY, "the job store is away; trying again until it answers",
                    0, error->text);
    if (err != TD_E_BUSY && w->cut_off)
        td_log_put(w->c->config.log, &(struct td_log_event){.level = TD_LOG_INFO,
                                                            .mod = "prover",
                                                            .msg = "the job store answers again"});
    w->cut_off = err == TD_E_BUSY;
    health->store_away = w->cut_off;
    show_life(w);
    if (w->cut_off && !told_to_stop)
        nanosleep(&(struct timespec){.tv_nsec = RETRY_NS}, NULL);
    return w->cut_off && !told_to_stop;
}

static bool go_on(void *self, enum node_prover_step step, uint32_t part, uint32_t parts)
{
    struct worker *w = self;
    const struct node_prover_watch *shown = &w->c->config.progress;
    atomic_store(&w->last_sign_ms, monotonic_ms());
    show_life(w);
    return (w->crew->count > 1 || shown->step == NULL ||
            shown->step(shown->self, step, part, parts)) &&
           !atomic_load(&w->lost) && !told_to_stop;
}

/* ---- the lease, kept by a thread of its own: a step or a download may take longer than it */

struct keeper {
    struct worker *worker;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool done;
};

static void *keep_lease(void *self)
{
    struct keeper *k = self;
    struct store_error error;
    struct timespec until;

    pthread_mutex_lock(&k->lock);
    while (!k->done) {
        uint64_t lease_ms = k->worker->lease_ms, wake_ms = monotonic_ms() + lease_ms / RENEWALS;
        until = time_at(wake_ms);
        if (pthread_cond_timedwait(&k->wake, &k->lock, &until) != ETIMEDOUT)
            continue;
        const struct store_job *job = &k->worker->job;
        if (monotonic_ms() > atomic_load(&k->worker->last_sign_ms) + STALL_LEASES * lease_ms)
            continue;
        struct crew *crew = k->worker->crew;
        pthread_mutex_lock(&crew->heartbeat_lock);
        /* Any other failure may pass; if not, the lease runs out, and the next time says so. */
        if (store_jobs_renew(crew->heartbeats, job->id, job->attempt, prover_now_ms() + lease_ms,
                             &error) == TD_E_NOTFOUND)
            atomic_store(&k->worker->lost, true);
        pthread_mutex_unlock(&crew->heartbeat_lock);
    }
    pthread_mutex_unlock(&k->lock);
    return NULL;
}

static bool keeper_start(struct keeper *k, struct worker *w)
{
    *k = (struct keeper){.worker = w, .lock = PTHREAD_MUTEX_INITIALIZER};
    condition_init(&k->wake);
    atomic_store(&w->lost, false);
    atomic_store(&w->last_sign_ms, monotonic_ms());
    if (pthread_create(&k->thread, NULL, keep_lease, k) == 0)
        return true;
    pthread_cond_destroy(&k->wake);
    return false;
}

static void keeper_stop(struct keeper *k)
{
    pthread_mutex_lock(&k->lock);
    k->done = true;
    pthread_cond_signal(&k->wake);
    pthread_mutex_unlock(&k->lock);
    pthread_join(k->thread, NULL);
    pthread_cond_destroy(&k->wake);
}

/* ---- one job */

/* With the lock. */
static void drop_commitments(struct worker *w)
{
    struct prover_programs *last = w->crew->programs[w->crew->last];
    if (last != NULL)
        node_aggregator_make_room(&last->aggregator, w->c->prover.memory_bytes);
}

/* NULL: they cannot be loaded.  All guests share one memory limit. */
static struct prover_programs *programs_of(struct worker *w, enum node_guest guest)
{
    struct crew *crew = w->crew;
    pthread_mutex_lock(&crew->lock);
    if (guest != crew->last)
        drop_commitments(w);
    crew->last = guest;
    (void)prover_programs_switch(w->c, &crew->programs[guest], guest);
    struct prover_programs *programs = crew->programs[guest];
    pthread_mutex_unlock(&crew->lock);
    return programs;
}

/* A guest's whole run, if it is of this worker's program. */
static enum td_error prove_run(struct worker *w, struct td_bytes input, struct node_proof *proof,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_bytes body;
    const struct node_prover *prover = &w->c->prover;
    for (enum node_guest guest = 0; guest < NODE_GUEST_COUNT && w->c->config.elf_path == NULL &&
                                    !prover_run_body(&body, prover, input);
         guest++) {
        const struct prover_programs *other = programs_of(w, guest);
        prover = other != NULL ? other->aggregator.prover : prover;
    }
    if (!prover_run_body(&body, prover, input)) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "this job is for another program than this worker's (`tandem prover keys`)");
        return TD_E_RANGE;
    }
    pthread_mutex_lock(&w->crew->lock);
    drop_commitments(w);
    pthread_mutex_unlock(&w->crew->lock);
    enum td_error err =
        node_prover_prove(proof, prover, body, &(struct node_prover_watch){go_on, w}, text);
    if (err == TD_OK && proof->len > STORE_JOB_BYTES_MAX) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "its %" PRIu32 " segments' proofs are too large for the job store; use `tandem "
                 "prover run`",
                 proof->segments);
        return TD_E_LIMIT;
    }
    return err;
}

static void say_segment(void *self, const struct node_proof *proof)
{
    const struct worker *w = self;
    prover_tell(w->c, w->c->config.out, "segment proven",
                "job %" PRIu64 ": a segment of %" PRIu64 " cells, %" PRIu64 " used", w->job.id,
                proof->cells, proof->cells_used);
}

static enum td_error prove_batch_job(struct worker *w, struct td_bytes input,
                                     struct node_proof *proof, char text[NODE_PROVER_TEXT_BYTES])
{
    pthread_mutex_lock(&w->crew->lock);
    const enum node_guest guest = prover_guest_of_job(w->c, input);
    pthread_mutex_unlock(&w->crew->lock);
    struct prover_programs *programs = programs_of(w, guest);
    if (programs == NULL) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "this worker lacks the guest that executes blocks");
        return TD_E_RANGE;
    }
    return prover_batch_prove(proof, w->c, programs, w->jobs, &w->job, input,
                              &(struct node_job_watch){{go_on, w}, say_segment}, text);
}

/* A stop is no fault of the worker's, nor is a bad proof among those that the job needs, nor a
 * store that was away. */
static enum td_error give_back(struct worker *w, enum td_error err, const char *text,
                               struct store_error *error)
{
    enum store_fault fault = told_to_stop || err == TD_E_NOTFOUND || err == TD_E_BUSY
                                 ? STORE_FAULT_NONE
                             : err == TD_E_NOMEM   ? STORE_FAULT_MEMORY
                             : err == TD_E_CORRUPT ? STORE_FAULT_PROOF
                             : err == TD_E_RANGE   ? STORE_FAULT_PROGRAM
                                                   : STORE_FAULT_OTHER;
    if (told_to_stop)
        text = "its worker was stopped";
    char why[NODE_PROVER_TEXT_BYTES + 64u];
    snprintf(why, sizeof why, "job %" PRIu64 ", attempt %" PRIu32 ": %s", w->job.id, w->job.attempt,
             text);
    prover_warn(w->c, NODE_T_JOB_RETURNED, "a job was given back", w->job.id, why);
    do
        err = store_jobs_return(w->jobs, w->job.id, w->job.attempt, fault, text, w->failures_max,
                                prover_now_ms(), error);
    while (try_again(w, err, error));
    health->jobs[PROVER_RETURNED] += err == TD_OK;
    return err;
}

static void say_done(struct worker *w, const struct node_proof *proof)
{
    char queue[PROVER_SUMMARY_BYTES];
    prover_outlook_summary(queue, w->jobs);
    prover_tell(w->c, w->c->config.out, "job done",
                "job %" PRIu64 " done: %" PRIu64 " cycles, %zu KiB; %s", w->job.id, proof->cycles,
                proof->len >> 10, queue);
}

static enum td_error hand_in(struct worker *w, const struct node_proof *proof,
                             struct store_error *error)
{
    enum td_error err;
    do
        err = store_jobs_finish(w->jobs, w->job.id, w->job.attempt,
                                td_bytes_of(proof->bytes, proof->len), prover_now_ms(), error);
    while (try_again(w, err, error));
    health->jobs[PROVER_DONE] += err == TD_OK;
    if (err == TD_OK)
        say_done(w, proof);
    return err;
}

/* Totals: what one report fails to bring, the next one does. */
static void report(struct worker *w, struct gpu_counts more)
{
    struct store_error error;
    w->device.usable = w->c->has_gpu && gpu_is_usable(&w->c->gpu);
    health->gpu_unusable = !w->device.usable && w->device.name[0] != '\0';
    w->device.proofs += more.proofs;
    w->device.failures += more.failures;
    w->device.fallbacks += more.fallbacks;
    w->reported = store_jobs_report(w->jobs, w->name, &w->device, prover_now_ms(), &error) == TD_OK;
}

static void show_job(const struct worker *w, uint64_t id)
{
    const struct node_worker_config *config = &w->c->config;
    if (w->crew->count == 1 && config->job != NULL)
        config->job(config->progress.self, id);
}

static enum td_error work_on(struct worker *w, struct store_error *error)
{
    struct node_worker *c = w->c;
    struct node_proof proof = {0};
    struct keeper keeper;
    struct td_arena arena;
    struct td_bytes input;
    char text[NODE_PROVER_TEXT_BYTES] = "no memory for the input";

    if (!keeper_start(&keeper, w))
        return give_back(w, TD_E_NOMEM, "no thread to keep the lease", error);
    enum td_error err = td_mem_arena_new(&arena, w->job.input_bytes + 64);
    if (err == TD_OK) {
        do
            err = store_jobs_input(w->jobs, w->job.id, &arena, &input, error);
        while (try_again(w, err, error));
        if (err != TD_OK) {
            snprintf(text, sizeof text, "%s", error->text);
            err = err == TD_E_CORRUPT ? TD_E_MALFORMED : err; /* the store's, and no bad proof */
        } else {
            err = w->job.kind == NODE_JOB_RUN ? prove_run(w, input, &proof, text)
                                              : prove_batch_job(w, input, &proof, text);
        }
        td_mem_arena_free(&arena);
    }
    show_job(w, 0);
    if (atomic_load(&w->lost))
        err = TD_E_NOTFOUND;
    else
        err = err == TD_OK ? hand_in(w, &proof, error) : give_back(w, err, text, error);
    keeper_stop(&keeper);
    if (c->has_gpu)
        report(w, proof.gpu.counts);
    health->jobs[PROVER_LOST] += err == TD_E_NOTFOUND;
    if (err == TD_E_NOTFOUND)
        prover_warn(c, NODE_T_JOB_LOST, "a job was lost", w->job.id,
                    "its lease ran out, or it is no longer wanted");
    node_proof_free(&proof);
    return err;
}

static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal};
    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
}

static bool wants_successor(const struct node_worker *c)
{
    return c->gpu.lost && c->replaceable_ns != 0 && prover_now_ns() >= c->replaceable_ns;
}

/* The CPU has work for one. */
static bool is_needed(const struct worker *w)
{
    return !told_to_stop && (w->index == 0 ? !wants_successor(w->c) : gpu_is_usable(&w->c->gpu));
}

/* One more has no job, or has left. */
static void count_idle(struct worker *w)
{
    if (++w->crew->idle == w->crew->count && !told_to_stop && !wants_successor(w->c))
        prover_tell(w->c, w->c->config.out, "idle", "waiting for a job; Ctrl-C ends");
}

/* Whoever has found a job does this, since there may be more. */
static void call_another(struct crew *crew)
{
    pthread_mutex_lock(&crew->idle_lock);
    crew->is_called = true;
    pthread_cond_signal(&crew->called);
    pthread_mutex_unlock(&crew->idle_lock);
}

static void await_job(struct worker *w)
{
    struct crew *crew = w->crew;
    const uint64_t beat_ms = w->lease_ms / RENEWALS,
                   wait_ms = beat_ms < POLL_MS ? beat_ms : POLL_MS;
    const struct timespec until = time_at(monotonic_ms() + wait_ms);

    pthread_mutex_lock(&crew->idle_lock);
    while (crew->is_watching && !crew->is_called &&
           pthread_cond_timedwait(&crew->called, &crew->idle_lock, &until) == 0)
        continue;
    const bool watches = !crew->is_watching && !crew->is_called && !told_to_stop;
    crew->is_watching |= watches;
    crew->is_called = false;
    pthread_mutex_unlock(&crew->idle_lock);
    if (!watches)
        return;
    store_jobs_wait(w->jobs, (uint32_t)wait_ms);
    pthread_mutex_lock(&crew->idle_lock);
    crew->is_watching = false;
    pthread_mutex_unlock(&crew->idle_lock);
}

static uint32_t wrap_capabilities_of(const struct node_worker *c)
{
    const struct node_setup *setup = c->config.setup;
    if (node_config_number(c->config.options, NODE_OPT_PROVER_WRAP) == 0 ||
        !node_wrap_fits(&c->prover))
        return 0;
    return node_wrap_capability(PLONK_DEVELOPMENT) |
           (setup != NULL && setup->ceremony == PLONK_MIDNIGHT
                ? node_wrap_capability(PLONK_MIDNIGHT)
                : 0);
}

static int open_store(struct worker *w)
{
    store_jobs_close(w->jobs);
    w->reported = false;
    const int code = prover_store_open(w->c, true, &w->jobs);
    if (code != NODE_EXIT_OK)
        return code;
    store_jobs_offer(w->jobs, NODE_JOB_GUEST_4 | wrap_capabilities_of(w->c));
    return NODE_EXIT_OK;
}

/* After a failure the old connection stays, since other workers may be using it. */
static int open_heartbeats(struct crew *crew, struct node_worker *c)
{
    struct store_jobs *opened;
    const int code = prover_store_open(c, false, &opened);
    if (code != NODE_EXIT_OK)
        return code;
    pthread_mutex_lock(&crew->heartbeat_lock);
    store_jobs_close(crew->heartbeats);
    crew->heartbeats = opened;
    pthread_mutex_unlock(&crew->heartbeat_lock);
    return NODE_EXIT_OK;
}

/* The store lists the thread as able to use a card that is lost. */
static bool is_outdated(const struct worker *w)
{
    return w->device.usable && !gpu_is_usable(&w->c->gpu);
}

/* Takes jobs until it is not needed, or the store fails.  *has_served: the store answered once. */
static enum td_error serve(struct worker *w, bool *has_served, struct store_error *error)
{
    enum td_error err;
    do
        err = store_jobs_enlist(w->jobs, w->name, error);
    while (try_again(w, err, error));
    *has_served = false;
    while (is_needed(w) && (err == TD_OK || err == TD_E_NOTFOUND)) {
        if (!w->reported || is_outdated(w))
            report(w, (struct gpu_counts){0});
        do
            err = store_jobs_lease(w->jobs, w->name, prover_now_ms(), w->lease_ms, w->failures_max,
                                   &w->job, error);
        while (try_again(w, err, error));
        *has_served |= err == TD_OK || err == TD_E_NOTFOUND;
        if (err == TD_OK) {
            call_another(w->crew);
            show_job(w, w->job.id);
            w->crew->idle -= w->is_idle;
            w->is_idle = false;
            health->proving++;
            err = work_on(w, error);
            health->proving--;
        } else if (err == TD_E_NOTFOUND) {
            if (w->is_idle && w->crew->idle == w->crew->count)
                node_prover_idle();
            if (!w->is_idle)
                count_idle(w);
            w->is_idle = true;
            await_job(w);
        }
    }
    if (is_outdated(w)) /* it was idle when the card was lost */
        report(w, (struct gpu_counts){0});
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static void *work(void *self)
{
    struct worker *w = self;
    struct store_error error;
    enum td_error err;
    bool has_served;

    while ((err = serve(w, &has_served, &error)) == TD_E_RANGE && has_served) {
        (void)try_again(w, TD_E_BUSY, &error);
        if ((w->code = open_store(w)) != NODE_EXIT_OK ||
            (w->code = open_heartbeats(w->crew, w->c)) != NODE_EXIT_OK)
            break;
    }
    if (err != TD_OK && w->code == NODE_EXIT_OK)
        w->code = prover_store_failed(w->c, err, &error);
    if (err != TD_OK)
        told_to_stop = true;
    if (!w->is_idle)
        count_idle(w);
    call_another(w->crew); /* who then leaves too, or takes over the watch */
    w->awake_ms = UINT64_MAX;
    return NULL;
}

/* Name, device and connections; an exit code. */
static int equip(struct worker *w)
{
    struct node_worker *c = w->c;
    char host[64] = "?", number[16] = "";

    gethostname(host, sizeof host - 1);
    if (w->crew->count > 1)
        snprintf(number, sizeof number, ".%" PRIu32, w->index);
    if (c->config.name != NULL)
        snprintf(w->name, sizeof w->name, "%.120s%s", c->config.name, number);
    else
        snprintf(w->name, sizeof w->name, "%s, process %ld%s", host, (long)getpid(), number);
    if (c->why_unused[0] != '\0') {
        (void)snprintf(w->device.name, sizeof w->device.name, "%s", c->why_unused);
    } else if (c->has_gpu) {
        snprintf(w->device.name, sizeof w->device.name, "%s", c->gpu.port.name);
        w->device.memory_bytes = w->index == 0 ? c->gpu.port.arena_bytes : 0;
    }
    return open_store(w);
}

/* The first on this thread. */
static int work_together(struct worker *workers, uint32_t count)
{
    struct node_worker *c = workers[0].c;
    uint32_t started = 1;
    int code = NODE_EXIT_OK;

    c->serving = true;
    health->phase = PROVER_SERVING;
    catch_signals();
    while (started < count &&
           pthread_create(&workers[started].thread, NULL, work, &workers[started]) == 0)
        started++;
    if (started < count) {
        code = prover_fail(c, NODE_EXIT_PROVER, "no thread for a worker; lower prover.in_flight");
        told_to_stop = true;
    }
    if (code == NODE_EXIT_OK)
        node_notify_ready();
    work(&workers[0]);
    if (told_to_stop)
        node_notify_stopping();
    for (uint32_t i = 0; i < started; i++) {
        if (i > 0)
            pthread_join(workers[i].thread, NULL);
        code = code == NODE_EXIT_OK ? workers[i].code : code;
    }
    return told_to_stop ? code : PROVER_WORK_AGAIN;
}

int prover_work(struct node_worker *c)
{
    uint64_t lease_s = c->config.lease_s != 0 ? c->config.lease_s : LEASE_SECONDS;
    health = prover_health_of(c);
    health->alive_ns = prover_now_ns();
    health->phase = PROVER_STARTING;
    int code = prover_load(c);
    if (code != NODE_EXIT_OK)
        return code;
    struct crew crew = {.count = prover_in_flight(c),
                        .lock = PTHREAD_MUTEX_INITIALIZER,
                        .heartbeat_lock = PTHREAD_MUTEX_INITIALIZER,
                        .idle_lock = PTHREAD_MUTEX_INITIALIZER};
    struct worker *workers = calloc(crew.count, sizeof *workers);
    if (workers == NULL)
        return NODE_EXIT_INTERNAL;
    condition_init(&crew.called);
    crew.workers = workers;
    for (uint32_t i = 0; i < crew.count && code == NODE_EXIT_OK; i++) {
        workers[i] = (struct worker){.crew = &crew,
                                     .index = i,
                                     .c = c,
                                     .failures_max = prover_failures_max(c),
                                     .lease_ms = 1000 * lease_s};
        code = equip(&workers[i]);
    }
    if (code == NODE_EXIT_OK)
        code = open_heartbeats(&crew, c);
    if (code == NODE_EXIT_OK)
        code = work_together(workers, crew.count);
    store_jobs_close(crew.heartbeats);
    for (uint32_t i = 0; i < crew.count; i++)
        store_jobs_close(workers[i].jobs);
    for (size_t i = 0; i < NODE_GUEST_COUNT; i++)
        prover_programs_close(crew.programs[i]);
    pthread_cond_destroy(&crew.called);
    free(workers);
    return code;
}
