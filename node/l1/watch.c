#define _POSIX_C_SOURCE 200809L
#include "node/l1/watch.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/keccak.h"
#include "consensus/validators.h"
#include "executor/inbox.h"
#include "node/codes.h"
#include "settlement/client/abi.h"

#define WORD L1_ABI_WORD
#define ASKED_MAX 16u
#define SEALED_MAX 65536u /* one an epoch */
#define SETS 8u           /* kept for each asker: the epochs around now */
/* Blocks of L1 between two looks whose origins are read as well, since another node may name them:
 * an epoch of L1 becomes final at once. */
#define BETWEEN_MAX 32u
#define LOOK_MS 500
#define EARLY_SECONDS (UINT64_C(30) * 24 * 3600)
#define CONTRACTS_SECONDS 600u /* an upgrade may name others */
#define CALL_GAS 1000000u

struct entry {
    uint8_t *bytes; /* malloc'ed; NULL: none */
    size_t len;
    uint64_t time; /* of its block, seconds */
};

/* Members of a registry's set. */
struct members {
    struct td_hash hash;
    size_t len; /* 0: none */
    uint8_t bytes[BFT_SET_BYTES_MAX];
};

/* Where a set is written down. */
struct sealed {
    struct td_hash hash;
    struct td_addr code;
};

struct node_l1_watch {
    struct node_l1_watch_config config;
    struct node_shell_l1 shell;
    struct l1_inputs inputs; /* the thread's alone */
    uint64_t seen;           /* newest block whose origin was read; the thread's */
    struct td_hash requested;
    struct sealed *sealed; /* [sealed_count] by the registry's numbers; the thread's */
    size_t sealed_count;
    uint64_t contracts_due;    /* L1's time of the next look at them; the thread's */
    uint64_t judged_at;        /* block of the last look at the hub; the thread's */
    bool keys_asked, has_keys; /* the thread's, as the keys */
    struct node_l1_keys keys;

    struct members given; /* to the loop */
    pthread_t thread;
    pthread_mutex_t mutex; /* of what follows */
    pthread_cond_t wake;
    bool stop;
    struct bft_origin origins[WATCH_ORIGINS]; /* by number */
    uint64_t origin_times[WATCH_ORIGINS];
    uint64_t newest;
    struct node_l1_contracts contracts;
    bool verifier_wanted;
    enum node_l1_verifier verifier; /* of NODE_L1_PROVEN_VERSION */
    uint64_t asked[ASKED_MAX];
    uint32_t asked_count;
    struct td_hash wanted_set[NODE_L1_ASKERS]; /* zero: none */
    struct members sets[NODE_L1_ASKERS * SETS];
    uint32_t next_set[NODE_L1_ASKERS];
    struct entry entries[WATCH_ENTRIES_MAX]; /* by index */
    uint64_t first, next;                    /* indexes of those kept */
};

/* ---- the thread: origins */

/* A contract that is not there yet says nothing: no entries, and no other validators. */
static enum td_error read_origin(struct node_l1_watch *w, const struct l1_head *at,
                                 struct bft_origin *out)
{
    uint8_t call[4], answer[3 * WORD];
    struct td_writer writer;
    size_t len = 0;
    td_writer_init(&writer, call, sizeof call);
    l1_abi_function(&writer, "origin()");
    const struct l1_rpc_call ask = {
        .to = w->config.contract, .gas = CALL_GAS, .data = td_bytes_of(call, sizeof call)};
    enum td_error err = l1_rpc_read(w->config.rpc, &ask, at, answer, sizeof answer, &len);
    *out = (struct bft_origin){.number = at->number, .hash = at->hash};
    if (err == TD_E_NOTFOUND || (err == TD_OK && len == 0))
        return TD_OK;
    if (err != TD_OK)
        return err;
    if (len != sizeof answer ||
        !l1_abi_read(&out->deposit_count, td_bytes_of(answer, sizeof answer), 0))
        return TD_E_MALFORMED;
    memcpy(out->priority_hash.b, answer + WORD, WORD);
    memcpy(out->registry_set_hash.b, answer + 2 * WORD, WORD);
    return TD_OK;
}

static void keep_origin(struct node_l1_watch *w, const struct bft_origin *o, uint64_t time)
{
    pthread_mutex_lock(&w->mutex);
    w->origins[o->number % WATCH_ORIGINS] = *o;
    w->origin_times[o->number % WATCH_ORIGINS] = time;
    if (o->number > w->newest)
        w->newest = o->number;
    pthread_mutex_unlock(&w->mutex);
}

static bool look_at(struct node_l1_watch *w, uint64_t number)
{
    struct l1_head block;
    struct bft_origin origin;
    if (l1_rpc_block(w->config.rpc, number, &block) != TD_OK ||
        read_origin(w, &block, &origin) != TD_OK)
        return false;
    keep_origin(w, &origin, block.time);
    return true;
}

/* Ascending, so that a newest one without those below it is soon whole. */
static void follow(struct node_l1_watch *w)
{
    uint64_t head = w->inputs.head.number;
    if (head > w->seen + BETWEEN_MAX)
        w->seen = head - BETWEEN_MAX;
    while (w->seen < head && look_at(w, w->seen + 1))
        w->seen++;
    /* Endpoints may lack the state of older blocks, as anvil does after a restart. */
    if (w->seen + 1u < head && look_at(w, head))
        w->seen = head;
}

/* Blocks that others have named. */
static void answer(struct node_l1_watch *w)
{
    uint64_t numbers[ASKED_MAX];
    pthread_mutex_lock(&w->mutex);
    uint32_t count = w->asked_count;
    memcpy(numbers, w->asked, sizeof numbers);
    w->asked_count = 0;
    pthread_mutex_unlock(&w->mutex);
    for (uint32_t i = 0; i < count; i++)
        if (numbers[i] <= w->inputs.head.number)
            (void)!look_at(w, numbers[i]);
}

/* ---- the thread: validators */

/* A word that a function without arguments, or with one number, returns. */
static enum td_error read_word(struct node_l1_watch *w, const struct td_addr *to,
                               const char *function, const uint64_t *argument, uint8_t out[WORD])
{
    uint8_t call[4 + WORD], answer[3 * WORD];
    struct td_writer writer;
    size_t len = 0;
    td_writer_init(&writer, call, sizeof call);
    l1_abi_function(&writer, function);
    if (argument != NULL)
        l1_abi_number(&writer, *argument);
    const struct l1_rpc_call ask = {
        .to = *to, .gas = CALL_GAS, .data = td_bytes_of(call, writer.len)};
    enum td_error err =
        l1_rpc_read(w->config.rpc, &ask, &w->inputs.head, answer, sizeof answer, &len);
    if (err == TD_OK && len < WORD)
        err = TD_E_NOTFOUND;
    if (err == TD_OK)
        memcpy(out, answer, WORD);
    return err;
}

static enum td_error read_set(struct node_l1_watch *w, const struct sealed *at, struct members *m)
{
    enum td_error err =
        l1_rpc_code(w->config.rpc, &at->code, &w->inputs.head, m->bytes, sizeof m->bytes, &m->len);
    td_keccak256(&m->hash, m->bytes, m->len);
    return err;
}

static void keep_set(struct node_l1_watch *w, enum node_l1_asker asker, const struct members *m)
{
    pthread_mutex_lock(&w->mutex);
    w->sets[asker * SETS + w->next_set[asker]++ % SETS] = *m;
    if (td_hash_eq(&w->wanted_set[asker], &m->hash))
        w->wanted_set[asker] = (struct td_hash){{0}};
    pthread_mutex_unlock(&w->mutex);
}

/* The registry writes each set down as a contract's code.  Which hash is where, of all of them, is
 * learnt once: peers may ask for any. */
static enum td_error learn_set(struct node_l1_watch *w, const struct td_addr *registry,
                               struct members *m)
{
    uint8_t word[WORD];
    uint64_t number = w->sealed_count;
    enum td_error err = read_word(w, registry, "sets(uint256)", &number, word);
    struct sealed *more = err == TD_OK ? realloc(w->sealed, (number + 1) * sizeof *more) : NULL;
    if (more == NULL)
        return err == TD_OK ? TD_E_NOMEM : err;
    w->sealed = more;
    memcpy(more[number].code.b, word + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    err = read_set(w, &more[number], m);
    if (err == TD_OK) {
        more[number].hash = m->hash;
        w->sealed_count++;
    }
    return err;
}

static void find_set(struct node_l1_watch *w, enum node_l1_asker asker,
                     const struct td_hash *wanted, struct members *m)
{
    uint8_t word[WORD];
    struct td_addr registry;
    uint64_t count = 0;
    if (read_word(w, &w->config.contract, "registry()", NULL, word) != TD_OK)
        return;
    memcpy(registry.b, word + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    if (read_word(w, &registry, "setCount()", NULL, word) != TD_OK ||
        !l1_abi_read(&count, td_bytes_of(word, WORD), 0) || count > SEALED_MAX)
        return;
    while (w->sealed_count < count && learn_set(w, &registry, m) == TD_OK)
        ;
    for (size_t i = w->sealed_count; i-- > 0;)
        if (td_hash_eq(&w->sealed[i].hash, wanted)) {
            if (read_set(w, &w->sealed[i], m) == TD_OK)
                keep_set(w, asker, m);
            return;
        }
}

/* One try: who still wants it asks again. */
static void answer_set(struct node_l1_watch *w, enum node_l1_asker asker)
{
    pthread_mutex_lock(&w->mutex);
    const struct td_hash wanted = w->wanted_set[asker];
    w->wanted_set[asker] = (struct td_hash){{0}};
    pthread_mutex_unlock(&w->mutex);
    struct members *m = td_hash_is_zero(&wanted) ? NULL : malloc(sizeof *m);
    if (m != NULL)
        find_set(w, asker, &wanted, m);
    free(m);
}

static void read_contracts(struct node_l1_watch *w)
{
    static const char *const FUNCTIONS[] = {"registry()", "verifierHub()", "messageHub()",
                                            "governor()"};
    struct node_l1_contracts c;
    struct td_addr *const to[] = {&c.registry, &c.verifier_hub, &c.message_hub, &c.timelock};
    uint8_t word[WORD];
    if (w->inputs.head.time < w->contracts_due)
        return;
    w->contracts_due = w->inputs.head.time + 1u;
    for (size_t i = 0; i < sizeof to / sizeof to[0]; i++) {
        if (read_word(w, &w->config.contract, FUNCTIONS[i], NULL, word) != TD_OK)
            return;
        memcpy(to[i]->b, word + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
        if (td_addr_is_zero(&c.registry))
            return;
    }
    w->contracts_due += CONTRACTS_SECONDS;
    pthread_mutex_lock(&w->mutex);
    w->contracts = c;
    pthread_mutex_unlock(&w->mutex);
}

/* ---- the thread: the hub */

static enum td_error judge_entry(struct node_l1_watch *w, enum node_l1_verifier *out)
{
    const struct node_l1_at at = {.rpc = w->config.rpc, .head = w->inputs.head};
    struct node_l1_program entry;
    enum td_error err = node_l1_read_program(&at, &w->config.contract, &entry);
    *out = NODE_L1_VERIFIER_MISSING;
    if (err != TD_OK || td_addr_is_zero(&entry.verifier))
        return err == TD_E_NOTFOUND ? TD_OK : err;
    if (!w->keys_asked)
        w->has_keys = w->config.keys(w->config.keys_ctx, &w->keys);
    w->keys_asked = true;
    *out = NODE_L1_VERIFIER_FOREIGN;
    return w->has_keys ? node_l1_judge_entry(&at, &entry, &w->keys, out) : TD_OK;
}

static void read_verifier(struct node_l1_watch *w)
{
    enum node_l1_verifier is;
    pthread_mutex_lock(&w->mutex);
    const bool wanted = w->verifier_wanted;
    pthread_mutex_unlock(&w->mutex);
    if (!wanted || w->judged_at == w->inputs.head.number || judge_entry(w, &is) != TD_OK)
        return;
    w->judged_at = w->inputs.head.number;
    pthread_mutex_lock(&w->mutex);
    w->verifier = is;
    w->verifier_wanted = false;
    pthread_mutex_unlock(&w->mutex);
}

/* ---- the thread: the inbox */

/* Event data: kind, to, value, gasLimit, l1Block, where the bytes are (the seventh word), length,
 * bytes.  The index and the sender are topics. */
static bool entry_of(struct entry *out, uint64_t *index, const struct l1_log *log)
{
    uint64_t kind, gas, block, at, len;
    const struct td_bytes d = log->data;
    if (log->topic_count != 3 || d.len < 7 * WORD || !l1_abi_read(&kind, d, 0) || kind > 1 ||
        !l1_abi_read(&gas, d, 3) || !l1_abi_read(&block, d, 4) || !l1_abi_read(&at, d, 5) ||
        at != 6 * WORD || !l1_abi_read(&len, d, 6) || len > d.len - 7 * WORD ||
        len > EXEC_INBOX_DATA_BYTES_MAX ||
        !l1_abi_read(index, td_bytes_of(log->topics[1].b, WORD), 0))
        return false;
    struct td_writer w;
    out->len = EXEC_INBOX_HEADER_BYTES + len;
    out->bytes = malloc(out->len);
    if (out->bytes == NULL)
        return false;
    td_writer_init(&w, out->bytes, out->len);
    td_put_u8(&w, EXEC_TX_DEPOSIT);
    td_put_u64(&w, *index);
    td_put_u8(&w, (uint8_t)kind);
    td_put_bytes(&w, log->topics[2].b + 12, TD_ADDR_BYTES);
    td_put_bytes(&w, d.ptr + WORD + 12, TD_ADDR_BYTES);
    td_put_bytes(&w, d.ptr + 2 * WORD, WORD);
    td_put_u64(&w, gas);
    td_put_u64(&w, block);
    td_put_bytes(&w, d.ptr + 7 * WORD, (size_t)len);
    if (w.err == TD_OK && w.len == out->len)
        return true;
    free(out->bytes);
    return false;
}

/* Takes `e`.  False: one before it is missing, or there is no room. */
static bool keep_entry(struct node_l1_watch *w, uint64_t index, struct entry e)
{
    pthread_mutex_lock(&w->mutex);
    bool useless = index < w->next;
    bool kept = index == w->next && w->next - w->first < WATCH_ENTRIES_MAX;
    if (kept) {
        w->entries[index % WATCH_ENTRIES_MAX] = e;
        w->next++;
    }
    pthread_mutex_unlock(&w->mutex);
    if (!kept)
        free(e.bytes);
    return kept || useless;
}

/* *block is that of the entry before, and often this one's, too.  What the chain took long ago is
 * not worth a question. */
static bool date_entry(struct node_l1_watch *w, struct entry *e, struct l1_head *block,
                       uint64_t index, uint64_t number)
{
    pthread_mutex_lock(&w->mutex);
    bool useless = index < w->next;
    pthread_mutex_unlock(&w->mutex);
    if (!useless && block->number != number &&
        l1_rpc_block(w->config.rpc, number, block) != TD_OK) {
        free(e->bytes);
        return false;
    }
    e->time = block->time;
    return true;
}

static bool take(void *ctx, struct l1_logs *events, const struct l1_position *after)
{
    struct node_l1_watch *w = ctx;
    struct l1_log log;
    struct l1_head block = {.number = UINT64_MAX};
    struct entry e;
    uint64_t index;
    (void)after;
    while (l1_logs_next(events, &log)) {
        if (log.topic_count == 0 || !td_hash_eq(&log.topics[0], &w->requested))
            continue;
        if (!entry_of(&e, &index, &log) || !date_entry(w, &e, &block, index, log.block) ||
            !keep_entry(w, index, e))
            return false;
    }
    return true;
}

static uint64_t next_index(void *ctx)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    const uint64_t next = w->next;
    pthread_mutex_unlock(&w->mutex);
    return next;
}

/* The first block not older than `time`, by halving. */
static enum td_error block_since(struct node_l1_watch *w, uint64_t time, uint64_t *out)
{
    struct l1_head head;
    enum td_error err = l1_rpc_head(w->config.rpc, w->config.final, &head);
    uint64_t least = 0, most = head.number;
    while (err == TD_OK && least < most) {
        uint64_t middle = least + (most - least) / 2;
        err = l1_rpc_block(w->config.rpc, middle, &head);
        if (head.time < time)
            least = middle + 1;
        else
            most = middle;
    }
    *out = least;
    return err;
}

static bool begin(struct node_l1_watch *w)
{
    uint64_t genesis = w->config.genesis_time, from;
    if (block_since(w, genesis > EARLY_SECONDS ? genesis - EARLY_SECONDS : 0, &from) != TD_OK)
        return false;
    l1_inputs_init(&w->inputs, &(struct l1_inputs_config){.rpc = w->config.rpc,
                                                          .final = w->config.final,
                                                          .contract = w->config.contract,
                                                          .position = {.next = from},
                                                          .take = take,
                                                          .numbered = w->requested,
                                                          .next_number = next_index,
                                                          .ctx = w});
    return true;
}

/* ---- the thread */

/* False: the watch ends. */
static bool rest(struct node_l1_watch *w)
{
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_nsec += LOOK_MS * 1000000L;
    until.tv_sec += until.tv_nsec / 1000000000L;
    until.tv_nsec %= 1000000000L;
    pthread_mutex_lock(&w->mutex);
    if (!w->stop && (w->asked_count == 0 || w->inputs.head.number == 0))
        (void)!pthread_cond_timedwait(&w->wake, &w->mutex, &until);
    bool goes_on = !w->stop;
    pthread_mutex_unlock(&w->mutex);
    return goes_on;
}

static void say_undone(struct node_l1_watch *w)
{
    const struct td_log_field why = TD_LOG_STR("why", l1_rpc_why(w->config.rpc));
    td_log_put(w->config.log,
               &(struct td_log_event){
                   .level = TD_LOG_ERROR,
                   .mod = "l1",
                   .msg = "L1 contradicts a final block and is read no more",
                   .code = NODE_T_L1_UNDONE,
                   .hint = "compare [l1] endpoints with other validators' before a restart",
                   .fields = &why,
                   .field_count = 1});
}

static void *run(void *arg)
{
    struct node_l1_watch *w = arg;
    bool begun = false;
    do {
        bool more = false;
        begun = begun || begin(w);
        if (!begun)
            continue;
        if (l1_inputs_step(&w->inputs, &more) == TD_E_CORRUPT) {
            say_undone(w);
            break;
        }
        if (w->inputs.head.number > 0) {
            follow(w);
            answer(w);
            answer_set(w, NODE_L1_FOR_SELF);
            answer_set(w, NODE_L1_FOR_PEER);
            read_contracts(w);
            read_verifier(w);
        }
    } while (rest(w));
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
    } else if (w->asked_count < ASKED_MAX) {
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
        const struct entry *e = &w->entries[index % WATCH_ENTRIES_MAX];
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
    for (uint32_t i = 0; i < NODE_L1_ASKERS * SETS && !known; i++) {
        const struct members *m = &w->sets[i];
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
        struct entry *e = &w->entries[w->first % WATCH_ENTRIES_MAX];
        free(e->bytes);
        e->bytes = NULL;
    }
    if (w->first < index)
        w->first = w->next = index; /* taken before this node ran: not needed at all */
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
    if (version != NODE_L1_PROVEN_VERSION)
        return NODE_L1_VERIFIER_FOREIGN; /* this release has keys for no other */
    pthread_mutex_lock(&w->mutex);
    const enum node_l1_verifier is = w->verifier;
    w->verifier_wanted = true;
    pthread_mutex_unlock(&w->mutex);
    return is;
}

const struct node_shell_l1 *node_l1_watch_shell(const struct node_l1_watch *w)
{
    return &w->shell;
}

enum td_error node_l1_watch_new(struct node_l1_watch **out,
                                const struct node_l1_watch_config *config)
{
    static const char EVENT[] =
        "Requested(uint64,address,uint8,address,uint256,uint64,uint64,bytes)";
    struct node_l1_watch *w = calloc(1, sizeof *w);
    *out = w;
    if (w == NULL)
        return TD_E_NOMEM;
    w->config = *config;
    w->shell = (struct node_shell_l1){w,        newest,      is,         entry,     set,
                                      consumed, origin_time, entry_time, contracts, verifier};
    td_keccak256(&w->requested, (const uint8_t *)EVENT, sizeof EVENT - 1u);
    pthread_mutex_init(&w->mutex, NULL);
    pthread_cond_init(&w->wake, NULL);
    if (pthread_create(&w->thread, NULL, run, w) == 0)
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
    pthread_join(w->thread, NULL);
    consumed(w, UINT64_MAX);
    free(w->sealed);
    l1_rpc_free(w->config.rpc);
    pthread_cond_destroy(&w->wake);
    pthread_mutex_destroy(&w->mutex);
    free(w);
}
