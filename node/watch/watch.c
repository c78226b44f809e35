#define _POSIX_C_SOURCE 200809L
#include "node/watch/watch.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/host/scheduling.h"
#include "common/codes.h"
#include "node/watch/watch_internal.h"
#include "settlement/client/freshness.h"

/* Blocks between two heads whose origins are read as well, since another node may name them.  Where
 * the head jumps further, as with Ethereum's epochs, it does so for all nodes alike. */
#define BETWEEN_MAX 8u
#define TICK_MS 125
/* Between two requests that a proposal brings about: for a newer head, or after a failed lookup. */
#define HURRY_MS 250u
#define LOOKUP_AGAIN_MS 2000u

/* ---- the thread: origins */

/* Some endpoints answer with no bytes where they lack the state.  Silence is believed only if
 * neither this process nor the chain, once the shell has spoken, has seen the contract answer by
 * then. */
static bool may_be_silent(struct node_l1_watch *w, uint64_t number)
{
    pthread_mutex_lock(&w->mutex);
    const bool by_chain = w->consumed_known && (w->chain_started == 0 || number < w->chain_started);
    pthread_mutex_unlock(&w->mutex);
    return by_chain && (w->started == 0 || number < w->started);
}

/* A contract that is not there yet says nothing: no entries, and no other validators. */
enum td_error watch_read_origin(struct node_l1_watch *w, const struct l1_head *at,
                                struct bft_origin *out)
{
    struct abi_chain_origin_result origin;
    const enum td_error err =
        l1_view_read(w->config.rpc, at, &w->config.contract, abi_chain_origin(&origin));
    *out = (struct bft_origin){.number = at->number, .hash = at->hash};
    const bool silent = err == TD_E_NOTFOUND;
    w->silent = silent;
    if (silent && may_be_silent(w, at->number))
        return TD_OK;
    if (silent) {
        l1_rpc_fail(w->config.rpc, L1_CAUSE_BEHIND,
                    "eth_call: the contract is missing in block %" PRIu64, at->number);
        return TD_E_BUSY;
    }
    if (err != TD_OK)
        return err == TD_E_RANGE ? TD_E_MALFORMED : err;
    if ((w->started == 0 || at->number < w->started) && at->number <= w->inputs.head.number)
        w->started = at->number;
    out->deposit_count = origin.deposit_count;
    out->priority_hash = origin.priority_hash;
    out->registry_set_hash = origin.registry_set_hash;
    return TD_OK;
}

static void keep_origin(struct node_l1_watch *w, const struct bft_origin *o, uint64_t time)
{
    pthread_mutex_lock(&w->mutex);
    if (w->silent && w->chain_started != 0 && o->number >= w->chain_started) { /* told meanwhile */
        pthread_mutex_unlock(&w->mutex);
        return;
    }
    w->origin_silent[o->number % WATCH_ORIGINS] = w->silent;
    w->origins[o->number % WATCH_ORIGINS] = *o;
    w->origin_times[o->number % WATCH_ORIGINS] = time;
    if (o->number > w->newest) {
        w->newest = w->reading.block = o->number;
        w->reading.block_time = time;
    }
    pthread_mutex_unlock(&w->mutex);
}

static bool look_at(struct node_l1_watch *w, uint64_t number)
{
    struct l1_head block;
    struct bft_origin origin;
    if (l1_rpc_block(w->config.rpc, number, &block) != TD_OK ||
        watch_read_origin(w, &block, &origin) != TD_OK)
        return false;
    keep_origin(w, &origin, block.time);
    return true;
}

/* The contract does not answer: either it is not final yet, or this is another chain. */
static void check_chain(struct node_l1_watch *w)
{
    if (w->started == 0 && w->config.chain_id != 0 && !w->chain_asked)
        w->chain_asked = l1_rpc_chain_id(w->config.rpc, &w->chain_id) == TD_OK;
    if (w->started == 0 && w->chain_asked && w->chain_id != w->config.chain_id)
        watch_held_up(w, WATCH_CHAIN, "wrong_chain", "correct l1.endpoints",
                      "the endpoints are of chain %" PRIu64 ", the genesis names %" PRIu64,
                      w->chain_id, w->config.chain_id);
    else
        watch_outcome(w, WATCH_CHAIN, TD_OK);
}

static void count_inbox(struct node_l1_watch *w, uint64_t count, bool exact)
{
    if (!w->count_exact)
        w->search = (struct watch_search){.wanted = w->search.wanted};
    w->counted_at = w->inputs.head;
    w->count = count;
    w->count_exact = exact;
    w->count_silent = w->silent;
}

/* Full nodes drop the state of the final block when finality stalls.  The requests that the chain's
 * origin already counts must be read all the same. */
static void count_at_latest(struct node_l1_watch *w)
{
    struct l1_head latest;
    struct bft_origin origin;
    if (w->counted_at.number != w->inputs.head.number &&
        l1_rpc_head(w->config.rpc, L1_LATEST, &latest) == TD_OK &&
        latest.number > w->inputs.head.number && watch_read_origin(w, &latest, &origin) == TD_OK)
        count_inbox(w, origin.deposit_count, false);
}

static void follow(struct node_l1_watch *w)
{
    const struct l1_head *head = &w->inputs.head;
    const uint64_t before = w->counted_at.number;
    struct bft_origin origin;
    enum td_error err = watch_read_origin(w, head, &origin);
    watch_outcome(w, WATCH_ORIGIN, err);
    if (err != TD_OK && w->silent)
        check_chain(w);
    if (err != TD_OK) {
        const uint64_t wait = (uint64_t)L1_PACE_MIN_MS
                              << (w->origin_failures < 5 ? w->origin_failures : 5);
        w->origin_ms = watch_now_ms(w) + wait;
        if (w->origin_failures++ > 0)
            count_at_latest(w);
        return;
    }
    w->origin_failures = 0;
    keep_origin(w, &origin, head->time);
    count_inbox(w, origin.deposit_count, true);
    check_chain(w);
    if (before > 0 && head->number - before <= BETWEEN_MAX)
        for (uint64_t number = head->number - 1u; number > before && look_at(w, number); number--)
            ;
}

/* Blocks that others have named.  Who still wants one asks again. */
static void answer(struct node_l1_watch *w, const uint64_t *numbers, uint32_t count)
{
    for (uint32_t i = 0; i < count && watch_now_ms(w) >= w->lookups_ms; i++) {
        pthread_mutex_lock(&w->mutex);
        const bool known = w->origins[numbers[i] % WATCH_ORIGINS].number == numbers[i];
        pthread_mutex_unlock(&w->mutex);
        if (!known && numbers[i] <= w->inputs.head.number && !look_at(w, numbers[i]))
            w->lookups_ms = watch_now_ms(w) + LOOKUP_AGAIN_MS;
    }
}

/* ---- the thread */

static void say_undone(struct node_l1_watch *w)
{
    static const char HINT[] = "compare [l1] endpoints with other validators' before a restart";
    const struct td_log_field why = TD_LOG_STR("why", l1_rpc_why(w->config.rpc));
    td_log_put(w->config.log,
               &(struct td_log_event){.level = TD_LOG_ERROR,
                                      .mod = "l1",
                                      .msg = "L1 contradicts a final block and is read no more",
                                      .code = NODE_T_L1_UNDONE,
                                      .hint = HINT,
                                      .fields = &why,
                                      .field_count = 1});
    watch_held_up(w, WATCH_HEAD, "contradicted", HINT, "%s", l1_rpc_why(w->config.rpc));
}

/* True: the head has moved. */
static bool look(struct node_l1_watch *w)
{
    enum td_error err = l1_inputs_look(&w->inputs);
    if (err == TD_OK && w->inputs.head.number == 0) {
        l1_rpc_fail(w->config.rpc, L1_CAUSE_BEHIND, "no block of L1 is final yet");
        err = TD_E_BUSY;
    }
    w->looked_ms = watch_now_ms(w);
    if (err == TD_E_CORRUPT)
        say_undone(w);
    else
        watch_outcome(w, WATCH_HEAD, err);
    return l1_pace_seen(&w->pace, w->looked_ms, err == TD_OK ? &w->inputs.head : NULL);
}

/* A proposal that names a block above the head should not wait for the next regular request. */
static bool look_is_due(const struct node_l1_watch *w, const uint64_t *asked, uint32_t count)
{
    const uint64_t now = watch_now_ms(w);
    bool ahead = false;
    for (uint32_t i = 0; i < count; i++)
        ahead = ahead || asked[i] > w->inputs.head.number;
    return l1_pace_due(&w->pace, now) || (ahead && w->pace.failures == 0 &&
                                          now - w->looked_ms >= HURRY_MS + w->pace.block_ms / 4u);
}

static bool read_due(struct node_l1_watch *w)
{
    uint64_t asked[WATCH_ASKED_MAX];
    pthread_mutex_lock(&w->mutex);
    const uint32_t count = w->asked_count;
    memcpy(asked, w->asked, sizeof asked);
    w->asked_count = 0;
    pthread_mutex_unlock(&w->mutex);
    const bool moved = look_is_due(w, asked, count) && look(w);
    watch_latest_step(w);
    if (w->inputs.contradicted || w->inputs.head.number == 0)
        return false;
    /* Before the origin, since leaders rely on both once this node reports the block. */
    watch_proofs_step(w);
    /* Not by `newest`: a lookup may have read the head's origin without counting the inbox. */
    const bool counted = w->count_exact && w->counted_at.number >= w->inputs.head.number;
    if (!counted && (moved || watch_now_ms(w) >= w->origin_ms))
        follow(w);
    answer(w, asked, count);
    const bool more = watch_inbox_step(w);
    watch_contracts_step(w, moved);
    watch_era_step(w);
    watch_progress_step(w);
    if (w->pace.failures == 0)
        watch_check_progress(w);
    watch_inbox_store(w, false);
    return more;
}

bool node_l1_watch_step(struct node_l1_watch *w)
{
    const bool more = !w->inputs.contradicted && read_due(w);
    watch_report(w);
    return more;
}

/* False: the watch ends. */
static bool rest(struct node_l1_watch *w, bool more)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += TICK_MS * 1000000L;
    until.tv_sec += until.tv_nsec / 1000000000L;
    until.tv_nsec %= 1000000000L;
    pthread_mutex_lock(&w->mutex);
    if (!w->stop && !more)
        (void)!pthread_cond_timedwait(&w->wake, &w->mutex, &until);
    bool goes_on = !w->stop;
    pthread_mutex_unlock(&w->mutex);
    return goes_on;
}

static void *run(void *arg)
{
    struct node_l1_watch *w = arg;
    td_thread_name("l1-watch");
    while (rest(w, node_l1_watch_step(w)))
        ;
    return NULL;
}

/* ---- the shell's side */

static bool newest(void *ctx, uint64_t most, struct bft_origin *out)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    uint64_t number = w->newest < most ? w->newest : most;
    bool known = false;
    for (uint32_t i = 0; i < WATCH_ORIGINS && !known && number > i; i++) {
        const struct bft_origin *o = &w->origins[(number - i) % WATCH_ORIGINS];
        known = o->number == number - i;
        if (known)
            *out = *o;
    }
    pthread_mutex_unlock(&w->mutex);
    return known;
}

static enum node_l1_answer is(void *ctx, const struct bft_origin *origin)
{
    struct node_l1_watch *w = ctx;
    enum node_l1_answer answer = NODE_L1_LATER;
    pthread_mutex_lock(&w->mutex);
    const struct bft_origin *o = &w->origins[origin->number % WATCH_ORIGINS];
    if (o->number == origin->number && origin->number > 0) {
        answer = bft_origin_eq(o, origin) ? NODE_L1_YES : NODE_L1_NO;
    } else if (w->asked_count < WATCH_ASKED_MAX) {
        w->asked[w->asked_count++] = origin->number;
        pthread_cond_signal(&w->wake);
    }
    pthread_mutex_unlock(&w->mutex);
    return answer;
}

static bool entry(void *ctx, uint64_t index, struct td_bytes *out)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    bool known = index >= w->first && index < w->next;
    if (known) {
        const struct watch_entry *e = &w->entries[index % WATCH_ENTRIES_MAX];
        *out = td_bytes_of(e->bytes, e->len);
    }
    pthread_mutex_unlock(&w->mutex);
    return known;
}

static bool set(void *ctx, enum node_l1_asker asker, const struct td_hash *registry_hash,
                struct td_bytes *out)
{
    struct node_l1_watch *w = ctx;
    bool known = false;
    pthread_mutex_lock(&w->mutex);
    for (uint32_t i = 0; i < NODE_L1_ASKERS * WATCH_SETS && !known; i++) {
        const struct watch_members *m = &w->sets[i];
        known = m->len > 0 && td_hash_eq(&m->hash, registry_hash);
        if (known) {
            w->given = *m;
            *out = td_bytes_of(w->given.bytes, w->given.len);
        }
    }
    if (!known)
        w->wanted_set[asker] = *registry_hash;
    pthread_mutex_unlock(&w->mutex);
    return known;
}

static void consumed(void *ctx, uint64_t index)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    for (; w->first < index && w->first < w->next; w->first++) {
        struct watch_entry *e = &w->entries[w->first % WATCH_ENTRIES_MAX];
        free(e->bytes);
        e->bytes = NULL;
    }
    if (w->first < index)
        w->first = w->next = index; /* taken before this node ran: not needed at all */
    w->consumed_known = true;
    pthread_mutex_unlock(&w->mutex);
}

/* A node that catches up learns this late: silence that was believed until then is forgotten. */
static void started(void *ctx, uint64_t number)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    if (w->chain_started == 0 || number < w->chain_started) {
        w->chain_started = number;
        for (uint32_t i = 0; i < WATCH_ORIGINS; i++)
            if (w->origin_silent[i] && w->origins[i].number >= number)
                w->origins[i].number = 0;
    }
    pthread_mutex_unlock(&w->mutex);
}

static uint64_t origin_time(void *ctx, uint64_t number)
{
    struct node_l1_watch *w = ctx;
    const uint64_t at = number % WATCH_ORIGINS;
    pthread_mutex_lock(&w->mutex);
    uint64_t time = w->origins[at].number == number ? w->origin_times[at] : 0;
    pthread_mutex_unlock(&w->mutex);
    return time;
}

static uint64_t entry_time(void *ctx, uint64_t index)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    bool known = index >= w->first && index < w->next;
    uint64_t time = known ? w->entries[index % WATCH_ENTRIES_MAX].time : 0;
    pthread_mutex_unlock(&w->mutex);
    return time;
}

static void contracts(void *ctx, struct node_l1_contracts *out)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    *out = w->contracts;
    pthread_mutex_unlock(&w->mutex);
}

static enum node_l1_verifier verifier(void *ctx, uint32_t version)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    const enum node_l1_verifier is =
        version == w->verifier_version ? w->verifier : NODE_L1_VERIFIER_UNKNOWN;
    w->verifier_wanted = version;
    pthread_mutex_unlock(&w->mutex);
    return is;
}

static void reading(void *ctx, struct node_l1_reading *out)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    *out = w->reading;
    out->problem_ms = out->cause != NULL ? watch_now_ms(w) - w->problem_since_ms : 0;
    pthread_mutex_unlock(&w->mutex);
}

static bool op_deposit(void *ctx, const struct td_hash *hash, uint64_t *index)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    const bool known = node_l1_op_hashes_find(&w->op_hashes, index, hash);
    pthread_mutex_unlock(&w->mutex);
    return known;
}

static bool op_hash(void *ctx, uint64_t index, struct td_hash *hash)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    const bool known = node_l1_op_hashes_get(&w->op_hashes, hash, index);
    pthread_mutex_unlock(&w->mutex);
    return known;
}

static void standing(void *ctx, struct node_l1_standing *out)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    *out = w->standing;
    w->standing_wanted = true;
    pthread_mutex_unlock(&w->mutex);
}

const struct node_shell_l1 *node_l1_watch_shell(const struct node_l1_watch *w)
{
    return &w->shell;
}

enum td_error node_l1_watch_new(struct node_l1_watch **out,
                                const struct node_l1_watch_config *config)
{
    struct node_l1_watch *w = calloc(1, sizeof *w);
    *out = w;
    if (w == NULL)
        return TD_E_NOMEM;
    w->config = *config;
    /* Final blocks stay true however old the head is, which watch_check_progress reports. */
    l1_rpc_freshness(config->rpc)->required = true;
    l1_rpc_freshness(config->rpc)->max_age_s = 0;
    w->shell = (struct node_shell_l1){.ctx = w,
                                      .newest = newest,
                                      .is = is,
                                      .entry = entry,
                                      .set = set,
                                      .consumed = consumed,
                                      .origin_time = origin_time,
                                      .entry_time = entry_time,
                                      .contracts = contracts,
                                      .verifier = verifier,
                                      .reading = reading,
                                      .started = started,
                                      .standing = standing,
                                      .op_deposit = op_deposit,
                                      .op_hash = op_hash,
                                      .newest_set = watch_era_newest_set,
                                      .era = watch_era_news,
                                      .committed = watch_committed,
                                      .latest = watch_latest,
                                      .proofs = watch_proofs_at,
                                      .capacity = watch_capacity_at,
                                      .volition = watch_volition,
                                      .progress = watch_progress};
    if (config->clock.mono_ns == NULL)
        w->config.clock = td_clock_system();
    if (config->folder != NULL)
        snprintf(w->path, sizeof w->path, "%.4000s/" NODE_L1_POSITION_FILE, config->folder);
    watch_inbox_init(w);
    watch_proofs_init(w);
    if (!watch_progress_init(w)) {
        free(w);
        *out = NULL;
        return TD_E_IO;
    }
    pthread_mutex_init(&w->mutex, NULL);
    pthread_condattr_t monotonic; /* a wall clock that is set back would lengthen a rest */
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&w->wake, &monotonic);
    pthread_condattr_destroy(&monotonic);
    if (config->stepped || pthread_create(&w->thread, NULL, run, w) == 0)
        return TD_OK;
    pthread_cond_destroy(&w->wake);
    pthread_mutex_destroy(&w->mutex);
    free(w);
    *out = NULL;
    return TD_E_NOMEM;
}

void node_l1_watch_free(struct node_l1_watch *w)
{
    if (w == NULL)
        return;
    pthread_mutex_lock(&w->mutex);
    w->stop = true;
    pthread_cond_signal(&w->wake);
    pthread_mutex_unlock(&w->mutex);
    l1_rpc_stop(w->config.rpc);
    if (!w->config.stepped)
        pthread_join(w->thread, NULL);
    watch_inbox_store(w, true);
    consumed(w, UINT64_MAX);
    free(w->sealed);
    l1_rpc_free(w->config.rpc);
    pthread_cond_destroy(&w->wake);
    pthread_mutex_destroy(&w->mutex);
    free(w);
}
