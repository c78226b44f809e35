#define _GNU_SOURCE /* statx */
#include "l1/rebuild/keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/core/versions.h"
#include "chain/batch/mark.h"
#include "chain/blocks/chunks.h"
#include "common/codes.h"
#include "home/l1_client.h"
#include "l1/calls/committee.h"
#include "l1/calls/eras.h"
#include "l1/data/fetch.h"

/* Between looks, and how long after its end a node that catches up may lack a batch.  L1 holds an
 * unproven batch for three days at least, or in development for an hour. */
#define PERIOD_S 600
#define PATIENCE_S 21600u
#define DEVELOPMENT_S 120
/* Of an older commit, only archives have the blobs, and they keep them. */
#define BLOB_BLOCKS 131072u

/* The first batch whose second stream may be missing, and the database file of which that holds. */
enum { OFF_NEXT, OFF_INODE, OFF_BIRTH_NS, OFF_NUMBERS };

struct node_l1_keeper {
    struct node_l1_fetch_config l1; /* its rpc is owned */
    const struct td_log *log;
    const struct node_genesis *genesis;
    const char *database;
    pthread_t thread;

    /* The thread's alone. */
    bool begun;
    uint64_t first;      /* earlier batches are finalized, and need nothing */
    struct td_hash kept; /* nor do this batch and its ancestors; zero: none */
    char path[4096];     /* where `first` is stored */
    uint8_t chunk[NODE_CHUNK_HEAD_BYTES + L1_CHUNK_BYTES + 64u]; /* also as a database row */
    uint64_t off[OFF_NUMBERS];
    bool off_skipped; /* batches without logs; `off` is then not stored, so a restart tries them */

    pthread_mutex_t mutex; /* of what follows */
    pthread_cond_t wake;
    bool stop;
    struct node_l1_fetch *fetch; /* of the look under way; only the thread writes it */
};

/* False: the keeper stops. */
static bool set_fetch(struct node_l1_keeper *k, struct node_l1_fetch *fetch)
{
    pthread_mutex_lock(&k->mutex);
    k->fetch = fetch;
    const bool on_progress = !k->stop;
    pthread_mutex_unlock(&k->mutex);
    return on_progress;
}

static void warn(const struct node_l1_keeper *k, uint64_t number, const char *why)
{
    const struct td_log_field fields[] = {TD_LOG_U64("batch", number), TD_LOG_STR("why", why)};
    td_log_put(k->log, &(struct td_log_event){.level = TD_LOG_WARN,
                                              .mod = "l1",
                                              .msg = "the data of an unknown batch cannot be kept",
                                              .code = NODE_T_DATA_NOT_KEPT,
                                              .hint = "see docs/operate/rebuild.md",
                                              .fields = fields,
                                              .field_count = 2});
}

/* As many chunks as can be had.  NULL, or why one could not. */
static const char *store(struct node_l1_keeper *k, const struct node_l1_fetched *batch)
{
    const char *why = NULL;
    uint32_t added = 0;
    for (uint32_t i = 0; i < batch->record_count; i++) {
        const struct l1_chunk_record *r = &batch->records[i];
        uint8_t *bytes;
        size_t len;
        TD_ASSERT(r->length <= sizeof k->chunk);
        if (node_archive_chunk(k->l1.archive, &r->hash, &bytes, &len) == TD_OK)
            free(bytes);
        else if (node_l1_fetch_chunk(k->fetch, k->chunk, batch, i) != TD_OK)
            why = node_l1_fetch_why(k->fetch);
        else if (node_archive_put_chunk(k->l1.archive, td_bytes_of(k->chunk, r->length)) != TD_OK)
            why = "data/l1/chunks cannot be written";
        else
            added++;
    }
    if (added > 0)
        TD_LOG(k->log, TD_LOG_INFO, "l1", "kept the data of a batch that was not executed here",
               TD_LOG_U64("batch", batch->batch.closed.number), TD_LOG_U64("chunks", added));
    return why;
}

/* From the newest batch, which has `hash`, down to one that needs nothing: a hash covers all
 * ancestors.  Returns how many batches from the chain's first on need nothing any more. */
static uint64_t keep_unknown(struct node_l1_keeper *k, uint64_t count, struct td_hash hash)
{
    const uint64_t patience_s = k->genesis->development ? DEVELOPMENT_S : PATIENCE_S;
    const struct td_hash kept = k->kept;
    struct td_hash newest_done = hash;
    uint64_t done = count;
    bool warned = false;
    for (; count > k->first && !td_hash_eq(&hash, &kept); count--) {
        struct node_archive_batch own;
        struct node_l1_fetched theirs;
        const bool has_own = node_archive_batch(k->l1.archive, count - 1u, &own) == TD_OK;
        if (has_own && td_hash_eq(&own.hash, &hash))
            break;
        const bool read = node_l1_fetch_commit(k->fetch, count - 1u, &theirs) == TD_OK;
        const bool early = !has_own && theirs.batch.closed.last_time + patience_s > k->l1.head.time;
        if (read && theirs.l1_block + BLOB_BLOCKS < k->l1.head.number) {
            node_l1_fetched_free(&theirs);
            break;
        }
        /* Escapes, a committee's batches and version 1 have no records, and no blobs. */
        const char *why = !read ? node_l1_fetch_why(k->fetch) : early ? NULL : store(k, &theirs);
        node_l1_fetched_select_off(&theirs);
        if (why == NULL && !early && !theirs.attested)
            why = store(k, &theirs);
        hash = theirs.batch.closed.parent;
        node_l1_fetched_free(&theirs);
        if (!set_fetch(k, k->fetch))
            return 0;
        if (why != NULL && !warned)
            warn(k, count - 1u, why);
        warned = warned || why != NULL;
        if (!read)
            return 0;
        if (early || why != NULL) {
            done = count - 1u;
            newest_done = hash;
        }
    }
    k->kept = newest_done;
    return done;
}

/* An older mark only costs requests. */
static void advance(struct node_l1_keeper *k, uint64_t first)
{
    k->begun = true;
    k->first = first;
    (void)node_mark_write(k->path, &k->l1.contract, &k->first, 1);
}

/* False: the database has not passed the batch.  It is opened anew each time, because an era cannot
 * replace it meanwhile. */
static bool find_chunks(struct node_l1_keeper *k, bool *all, const struct node_l1_fetched *batch)
{
    struct store_chain_reader *r;
    struct store_error error;
    uint64_t final, executed;
    if (store_chain_reader_open(&r, k->database, &k->genesis->genesis_hash, &error) != TD_OK)
        return false;
    const bool passed = store_chain_heights(r, &final, &executed) == TD_OK &&
                        executed >= batch->batch.closed.last_block;
    *all = passed;
    for (uint32_t i = 0; *all && i < batch->record_count; i++) {
        struct exec_chunk chunk;
        struct td_arena arena;
        td_arena_init(&arena, k->chunk, sizeof k->chunk);
        *all = node_chunk_load(r, &batch->records[i].hash, &arena, &chunk) == TD_OK;
    }
    store_chain_reader_close(r);
    return passed;
}

/* True: the home has it now, or the batch has none. */
static bool keep_second_stream(struct node_l1_keeper *k, uint64_t number)
{
    struct node_l1_fetched batch;
    bool all = false;
    const bool read = node_l1_fetch_commit(k->fetch, number, &batch) == TD_OK;
    node_l1_fetched_select_off(&batch);
    const bool passed = read && (batch.record_count == 0 || find_chunks(k, &all, &batch));
    const bool unrecorded = batch.record_count == 0 && node_closed_has_off(&batch.batch.closed);
    const char *why = !read            ? node_l1_fetch_why(k->fetch)
                      : unrecorded     ? "the endpoints lack its OffChainRecorded event"
                      : passed && !all ? store(k, &batch)
                                       : NULL;
    node_l1_fetched_free(&batch);
    if (why != NULL && set_fetch(k, k->fetch))
        warn(k, number, why);
    return passed && why == NULL;
}

/* Passes the batches below `end` that precede version 3 or the endpoints' logs.  Steps double from
 * `end` down and then halve, because logs are read backwards.  False: L1 does not answer. */
static bool skip_old(struct node_l1_keeper *k, uint64_t end)
{
    uint64_t first = k->off[OFF_NEXT];
    bool skips = false;
    for (uint64_t step = 1; first < end; step *= 2u) {
        struct node_l1_fetched batch;
        const uint64_t half = (end - first + 1u) / 2u;
        step = step < half ? step : half;
        const enum td_error err = node_l1_fetch_commit(k->fetch, end - step, &batch);
        const bool old = err != TD_OK || !td_protocol_has_envelopes(batch.batch.closed.version);
        node_l1_fetched_free(&batch);
        if (err != TD_OK && err != TD_E_NOTFOUND && l1_rpc_cause(k->l1.rpc) != L1_CAUSE_PRUNED) {
            if (set_fetch(k, k->fetch))
                warn(k, end - step, node_l1_fetch_why(k->fetch));
            return false;
        }
        if (old) {
            first = end - step + 1u;
            skips = err != TD_OK;
            l1_rpc_wake(k->l1.rpc);
        } else {
            end -= step;
        }
    }
    if (skips)
        warn(k, first - 1u, node_l1_fetch_why(k->fetch));
    k->off_skipped = k->off_skipped || skips;
    k->off[OFF_NEXT] = first;
    return true;
}

/* An era, a snapshot or a rebuild may have replaced the database by one with fewer chunks. */
static bool load_off_mark(struct node_l1_keeper *k, const char *path)
{
    struct statx file;
    if (statx(AT_FDCWD, k->database, 0, STATX_INO | STATX_BTIME, &file) != 0)
        return false;
    const uint64_t birth_ns =
        (uint64_t)file.stx_btime.tv_sec * 1000000000u + file.stx_btime.tv_nsec;
    if (!k->off_skipped)
        (void)node_mark_read(path, &k->l1.contract, k->off, OFF_NUMBERS);
    if (k->off[OFF_INODE] != file.stx_ino || k->off[OFF_BIRTH_NS] != birth_ns)
        k->off[OFF_NEXT] = 0;
    k->off[OFF_INODE] = file.stx_ino;
    k->off[OFF_BIRTH_NS] = birth_ns;
    return true;
}

/* Oldest first, and for one period at most: slow members must not keep blobs from being saved. */
static void keep_second_streams(struct node_l1_keeper *k, const struct node_l1_at *at,
                                const struct abi_status *status)
{
    struct node_l1_committee committee;
    char path[sizeof k->path];
    const time_t end = time(NULL) + PERIOD_S;
    if (k->database == NULL || node_config_count(k->l1.options, NODE_OPT_DA_MEMBERS) == 0 ||
        node_l1_volition_read(at, &k->l1.contract, &committee) != TD_OK || committee.count == 0)
        return;
    (void)snprintf(path, sizeof path, "%.4000s/kept-off-chain", k->l1.archive);
    if (!load_off_mark(k, path) || !skip_old(k, status->finalized))
        return;
    uint64_t next = k->off[OFF_NEXT];
    while (next < status->committed && time(NULL) < end && keep_second_stream(k, next))
        next++;
    k->off[OFF_NEXT] = next < status->finalized ? next : status->finalized;
    if (!k->off_skipped)
        (void)node_mark_write(path, &k->l1.contract, k->off, OFF_NUMBERS);
}

/* The watcher and the daemon report an L1 that does not answer. */
static void poll_l1(struct node_l1_keeper *k)
{
    struct node_l1_at at = {.rpc = k->l1.rpc};
    struct node_l1_fetch *fetch;
    struct abi_status status;
    struct td_hash hash;
    if (l1_rpc_head(at.rpc, L1_LATEST, &at.head) != TD_OK ||
        node_l1_read_status(&at, &k->l1.contract, &status) != TD_OK)
        return;
    if (!k->begun)
        advance(k, status.finalized);
    k->l1.head = at.head;
    if (status.committed == 0 ||
        node_l1_read_batch_hash(&at, &k->l1.contract, status.committed - 1u, &hash) != TD_OK ||
        td_hash_is_zero(&hash))
        return;
    if (node_l1_fetch_new(&fetch, &k->l1) != TD_OK) {
        warn(k, status.committed - 1u, "a source of data has no valid address, or memory is short");
        return;
    }
    const uint64_t done = set_fetch(k, fetch) ? keep_unknown(k, status.committed, hash) : 0;
    const uint64_t first = done < status.finalized ? done : status.finalized;
    if (first > k->first)
        advance(k, first);
    keep_second_streams(k, &at, &status);
    (void)set_fetch(k, NULL);
    node_l1_fetch_free(fetch);
}

/* False: the keeper stops. */
static bool sleep_period(struct node_l1_keeper *k)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += k->genesis->development ? DEVELOPMENT_S : PERIOD_S;
    pthread_mutex_lock(&k->mutex);
    while (!k->stop && pthread_cond_timedwait(&k->wake, &k->mutex, &until) != ETIMEDOUT)
        ;
    const bool on_progress = !k->stop;
    pthread_mutex_unlock(&k->mutex);
    return on_progress;
}

static void *run(void *self)
{
    do
        poll_l1(self);
    while (sleep_period(self));
    return NULL;
}

static void release(struct node_l1_keeper *k)
{
    l1_rpc_free(k->l1.rpc);
    pthread_cond_destroy(&k->wake);
    pthread_mutex_destroy(&k->mutex);
    free(k);
}

enum td_error node_l1_keeper_new(struct node_l1_keeper **out, const struct node_genesis *genesis,
                                 const struct node_config *options, const char *database,
                                 const char *archive, const struct td_log *log)
{
    struct node_l1_keeper *k = malloc(sizeof *k);
    pthread_condattr_t monotonic;
    char why[160];
    *out = NULL;
    if (k == NULL)
        return TD_E_NOMEM;
    *k = (struct node_l1_keeper){.l1 = {.contract = genesis->contract,
                                        .options = options,
                                        .archive = archive,
                                        .off_wait_ns = PERIOD_S * UINT64_C(1000000000)},
                                 .log = log,
                                 .genesis = genesis,
                                 .database = database};
    (void)snprintf(k->path, sizeof k->path, "%.4000s/kept", archive);
    k->begun = node_mark_read(k->path, &genesis->contract, &k->first, 1);
    pthread_mutex_init(&k->mutex, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&k->wake, &monotonic);
    pthread_condattr_destroy(&monotonic);
    enum td_error err = node_l1_rpc_new(&k->l1.rpc, options, NULL, why);
    if (err == TD_OK && pthread_create(&k->thread, NULL, run, k) != 0)
        err = TD_E_NOMEM;
    if (err == TD_OK)
        *out = k;
    else
        release(k);
    return err;
}

void node_l1_keeper_free(struct node_l1_keeper *k)
{
    if (k == NULL)
        return;
    pthread_mutex_lock(&k->mutex);
    k->stop = true;
    if (k->fetch != NULL)
        node_l1_fetch_stop(k->fetch);
    pthread_cond_signal(&k->wake);
    pthread_mutex_unlock(&k->mutex);
    l1_rpc_stop(k->l1.rpc);
    pthread_join(k->thread, NULL);
    release(k);
}
