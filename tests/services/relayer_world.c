#define _XOPEN_SOURCE 700
#include "tests/services/relayer_world.h"

#include <ftw.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/clock.h"
#include "cli/bridge/command.h"
#include "l1/format/message.h"
#include "services/txmgr/txmgr.h"
#include "settlement/client/any_method.h"
#include "settlement/client/outbox_file.h"

#define LAYERS (1u + WORLD_CHAINS)
#define TOKENS_MAX 512u
#define BATCHES_MAX 128u
#define BATCH_ITEMS_MAX 8192u
#define PAGE_ITEMS 256u
#define CALL_BYTES 4096u
#define ERA_WORDS 15u
#define BRIDGE 0xb0u
#define L1_BLOCK_S 12u

/* Declares fake_NAME, which the relayer gets when it calls NAME. */
#define FAKE(name) __typeof__(name) fake_##name __asm__("__wrap_" #name)
FAKE(td_clock_system);
FAKE(nanosleep);
FAKE(node_l1_connect);
FAKE(l1_txmgr_open);
FAKE(node_l1_read_status);
FAKE(l1_rpc_new);
FAKE(l1_rpc_free);
FAKE(l1_rpc_why);
FAKE(l1_rpc_cause);
FAKE(l1_rpc_wake);
FAKE(l1_rpc_chain_id);
FAKE(l1_rpc_head);
FAKE(l1_rpc_read);
FAKE(l1_rpc_any);
FAKE(l1_rpc_estimate);
FAKE(l1_sender_close);
FAKE(l1_sender_add);
FAKE(l1_sender_poll);
FAKE(l1_sender_state);

struct l1_rpc {
    uint32_t layer;
    enum l1_cause cause;
    bool resting; /* after a failure, until the next round */
};

struct l1_sender {
    uint32_t layer, count;
    uint8_t calls[2u * L1_OPEN_MAX][CALL_BYTES];
    uint64_t busy_until_s, fees_gwei;
};

struct route {
    uint64_t sent[TOKENS_MAX], relayed[TOKENS_MAX];
    bool roots[BATCHES_MAX];
};

struct world world;

static struct {
    struct td_clock_virtual clock;
    uint64_t end_s;
    char home[32];
    json_t *proof; /* of every transfer; the world does not check it */
    struct l1_rpc nodes[LAYERS];
    struct l1_sender senders[LAYERS];
    /* By source and destination: as L1 has requested, and as the destination knows. */
    struct route requested[LAYERS][LAYERS], arrived[LAYERS][LAYERS];
    uint64_t requests[LAYERS], consumed[LAYERS], arrival_s[LAYERS];
    uint64_t finalized[LAYERS], era[LAYERS];
    uint32_t sizes[LAYERS][BATCHES_MAX];
    struct world_transfer *batches[LAYERS][BATCHES_MAX][BATCH_ITEMS_MAX];
} w;

/* ---- the contracts */

static bool is_call(const uint8_t *data, const char *function)
{
    /* Hashing the few names again for each call would take most of the tests' time. */
    static struct {
        const char *function;
        struct td_hash hash;
    } known[32];
    size_t i = 0;
    while (known[i].function != NULL && known[i].function != function)
        i++;
    if (known[i].function == NULL)
        td_keccak256(&known[i].hash, function, strlen(function));
    known[i].function = function;
    return memcmp(data, known[i].hash.b, 4) == 0;
}

static uint64_t word_at(const uint8_t *data, uint64_t index)
{
    struct td_wei word;
    td_wei_decode(&word, data + 4u + index * TD_WEI_BYTES);
    return word.limb[0];
}

static struct world_transfer *transfer_at(uint64_t source, uint64_t batch, uint64_t index)
{
    TD_ASSERT(source < LAYERS && batch < w.finalized[source] && index < w.sizes[source][batch]);
    return w.batches[source][batch][index];
}

static struct world_transfer *message_of(const uint8_t *data)
{
    const uint64_t at = word_at(data, 0) / TD_WEI_BYTES;
    return transfer_at(word_at(data, at), word_at(data, at + 1u), word_at(data, at + 2u));
}

static bool passes(uint32_t layer, const uint8_t *data)
{
    const struct world_transfer *t = message_of(data);
    const struct route *route = &w.arrived[t->source][t->destination];
    const bool late = t->deadline != 0 && world.now_s > t->deadline;
    if (layer == 0)
        return is_call(data, ABI_BRIDGE_RELAY.signature) && t->behaviour != WORLD_UNBACKED;
    return layer == t->destination && t->outcome == WORLD_OPEN && route->roots[t->batch] &&
           route->relayed[t->token] >= t->total &&
           (late ? is_call(data, ABI_L2_BRIDGE_SEND_BACK.signature)
                 : is_call(data, ABI_L2_BRIDGE_DELIVER.signature) && t->behaviour == WORLD_ACCEPTS);
}

static void relay(const struct world_transfer *t, const uint8_t *data)
{
    struct route *route = &w.requested[t->source][t->destination];
    const uint64_t list = word_at(data, 1) / TD_WEI_BYTES, count = word_at(data, list);
    bool news = t->total > route->relayed[t->token];
    route->relayed[t->token] = news ? t->total : route->relayed[t->token];
    for (uint64_t i = 1; i <= count; i++) {
        TD_ASSERT(word_at(data, list + i) < w.finalized[t->source]);
        news = news || !route->roots[word_at(data, list + i)];
        route->roots[word_at(data, list + i)] = true;
    }
    world.relays++;
    world.wasted += news ? 0 : 1;
    world.roots_most = count > world.roots_most ? (uint32_t)count : world.roots_most;
    w.requests[t->destination]++;
    w.senders[0].busy_until_s = w.arrival_s[t->destination] = world.now_s + WORLD_RELAY_S;
}

static void execute(uint32_t layer, const uint8_t *data)
{
    if (is_call(data, ABI_BRIDGE_ANNOUNCE.signature)) {
        world.announcements++;
        return;
    }
    struct world_transfer *t = message_of(data);
    world.transactions++;
    if (!passes(layer, data)) {
        world.wasted++;
    } else if (layer == 0) {
        relay(t, data);
    } else {
        t->outcome =
            is_call(data, ABI_L2_BRIDGE_DELIVER.signature) ? WORLD_DELIVERED : WORLD_RETURNED;
        t->finished_s = world.now_s;
    }
}

static uint64_t view(uint32_t layer, const struct td_addr *to, const uint8_t *data)
{
    const uint64_t chain = to->b[TD_ADDR_BYTES - 1u];
    if (is_call(data, "outcome(uint64,uint64,uint64)"))
        return transfer_at(word_at(data, 0), word_at(data, 1), word_at(data, 2))->outcome;
    if (world.denies[layer] &&
        (is_call(data, "roots(uint64,uint64)") || is_call(data, "announced(uint64)")))
        return 0;
    if (is_call(data, "roots(uint64,uint64)"))
        return w.arrived[word_at(data, 0)][layer].roots[word_at(data, 1)];
    if (is_call(data, "relayed(uint64,address)"))
        return w.arrived[word_at(data, 0)][layer].relayed[word_at(data, 1)];
    if (is_call(data, "currentEra()"))
        return w.era[chain];
    if (is_call(data, "origin()"))
        return w.requests[chain];
    if (is_call(data, "introduced(uint64)") || is_call(data, "announced(uint64)"))
        return 1; /* the chains are connected */
    /* Any other is an address or a fee. */
    return is_call(data, "chainId()") ? chain : BRIDGE;
}

/* ---- time */

struct td_clock fake_td_clock_system(void)
{
    return td_clock_of_virtual(&w.clock);
}

/* The end of a round. */
int fake_nanosleep(const struct timespec *pause, struct timespec *left)
{
    (void)left;
    td_clock_virtual_add(&w.clock,
                         (uint64_t)pause->tv_sec * 1000000000u + (uint64_t)pause->tv_nsec);
    world.now_s = w.clock.mono_ns / 1000000000u;
    for (uint32_t layer = 0; layer < LAYERS; layer++) {
        w.nodes[layer].resting = false;
        if (world.halted[layer] || w.consumed[layer] == w.requests[layer] ||
            world.now_s < w.arrival_s[layer])
            continue;
        w.consumed[layer] = w.requests[layer];
        for (uint32_t source = 1; source < LAYERS; source++)
            w.arrived[source][layer] = w.requested[source][layer];
    }
    if (world.each_round != NULL)
        world.each_round();
    return world.now_s >= w.end_s ? raise(SIGTERM) : 0;
}

/* ---- nodes */

static enum td_error fail(struct l1_rpc *r, enum l1_cause cause)
{
    r->cause = cause;
    r->resting = true;
    return TD_E_IO;
}

static enum td_error reach(struct l1_rpc *r)
{
    return world.silent[r->layer] || r->resting ? fail(r, L1_CAUSE_UNREACHABLE) : TD_OK;
}

#define NODE "http://127.0.0." /* and its number */

enum td_error fake_l1_rpc_new(struct l1_rpc **out, const struct l1_rpc_config *config,
                              char why[160])
{
    why[0] = '\0';
    *out = &w.nodes[config->urls[0][sizeof NODE - 1u] - '0'];
    return TD_OK;
}

int fake_node_l1_connect(const struct node_cli *cli, FILE *err, const char *url,
                         struct l1_rpc **out)
{
    (void)cli, (void)err, (void)url;
    *out = &w.nodes[0];
    return 0;
}

void fake_l1_rpc_free(struct l1_rpc *r)
{
    (void)r;
}

const char *fake_l1_rpc_why(const struct l1_rpc *r)
{
    return r->cause == L1_CAUSE_OTHER ? "out of native resources" : "timeout";
}

enum l1_cause fake_l1_rpc_cause(const struct l1_rpc *r)
{
    return r->cause;
}

void fake_l1_rpc_wake(struct l1_rpc *r)
{
    r->resting = false;
}

enum td_error fake_l1_rpc_chain_id(struct l1_rpc *r, uint64_t *out)
{
    *out = r->layer;
    return reach(r);
}

enum td_error fake_l1_rpc_head(struct l1_rpc *r, enum l1_tag tag, struct l1_head *out)
{
    (void)tag;
    *out = (struct l1_head){.number = world.frozen ? 1 : world.now_s / L1_BLOCK_S,
                            .time = world.now_s};
    return reach(r);
}

enum td_error fake_l1_rpc_read(struct l1_rpc *r, const struct l1_rpc_call *call,
                               const struct l1_head *at, uint8_t *out, size_t cap, size_t *len)
{
    const struct td_wei word = td_wei_of_u64(view(r->layer, &call->to, call->data.ptr));
    (void)at, (void)cap;
    *len = (size_t)TD_WEI_BYTES * (is_call(call->data.ptr, "currentEra()") ? ERA_WORDS
                                   : is_call(call->data.ptr, "origin()")   ? 3u
                                                                           : 1u);
    memset(out, 0, *len);
    td_wei_encode(out, &word);
    return reach(r);
}

enum td_error fake_node_l1_read_status(const struct node_l1_at *at, const struct td_addr *chain,
                                       struct abi_status *out)
{
    *out = (struct abi_status){.finalized = w.finalized[chain->b[TD_ADDR_BYTES - 1u]]};
    return reach(at->rpc);
}

enum td_error fake_l1_rpc_estimate(struct l1_rpc *r, const struct l1_rpc_call *call,
                                   const struct l1_head *at, struct l1_estimate *out)
{
    if (is_call(call->data.ptr, ABI_BRIDGE_ANNOUNCE.signature)) {
        *out = (struct l1_estimate){.result = L1_ESTIMATE_OK, .gas = 100000u};
        return reach(r);
    }
    const struct world_transfer *t = message_of(call->data.ptr);
    const bool delivers = is_call(call->data.ptr, ABI_L2_BRIDGE_DELIVER.signature);
    (void)at;
    if (delivers && (t->behaviour == WORLD_EXHAUSTS || t->behaviour == WORLD_HANGS))
        return fail(r, t->behaviour == WORLD_HANGS ? L1_CAUSE_UNREACHABLE : L1_CAUSE_OTHER);
    *out = (struct l1_estimate){.result = passes(r->layer, call->data.ptr) ? L1_ESTIMATE_OK
                                                                           : L1_ESTIMATE_REVERTS,
                                .gas = delivers && t->gas != 0 ? t->gas : 100000u};
    return reach(r);
}

static json_t *quantity(uint64_t v)
{
    return json_sprintf("0x%" PRIx64, v);
}

static json_t *list_transfers(uint32_t source, const char *params)
{
    json_t *asked = json_loads(params, 0, NULL), *list = json_array();
    uint64_t batch, index;
    TD_ASSERT(session_get_number(&batch, json_array_get(asked, 0), "batch") &&
              session_get_number(&index, json_array_get(asked, 0), "index"));
    json_decref(asked);
    world.first_batch = source == 1 && batch < world.first_batch ? batch : world.first_batch;
    json_t *oldest = batch < world.oldest_batch ? quantity(world.oldest_batch) : NULL;
    batch = oldest != NULL ? world.oldest_batch : batch;
    while (batch < w.finalized[source] && json_array_size(list) < PAGE_ITEMS) {
        if (index == w.sizes[source][batch]) {
            batch++;
            index = 0;
            continue;
        }
        const struct world_transfer *t = transfer_at(source, batch, index++);
        json_array_append_new(
            list, json_pack("{so so so so so so}", "batch", quantity(batch), "index",
                            quantity(t->index), "destination", quantity(t->destination), "deadline",
                            quantity(t->deadline), "total", quantity(t->total), "token",
                            t->token == 0 ? json_null() : json_sprintf("0x%040x", t->token)));
    }
    return json_pack("{so* so s{so so}}", "oldest", oldest, "transfers", list, "next", "batch",
                     quantity(batch), "index", quantity(index));
}

static json_t *answer_to(uint32_t layer, const char *method, const char *params)
{
    if (strcmp(method, "tandem_getTransfers") == 0)
        return list_transfers(layer, params);
    if (strcmp(method, "tandem_getRequest") == 0)
        return json_pack("{ss}", "status",
                         strtoull(params + 2, NULL, 16) < w.consumed[layer] ? "executed"
                                                                            : "waiting");
    if (strcmp(method, "tandem_status") == 0)
        return json_pack("{so}", "era", quantity(world.node_era[layer]));
    if (strcmp(method, "tandem_l1Contracts") == 0)
        return json_pack("{so}", "chain", json_sprintf("0x%040x", layer));
    if (strcmp(method, "eth_getBlockByNumber") == 0)
        return json_pack("{so}", "hash", json_sprintf("0x%064x", layer));
    TD_ASSERT(strcmp(method, "tandem_getTransfer") == 0);
    return json_incref(w.proof);
}

enum td_error fake_l1_rpc_any(struct l1_rpc *r, const char *method, const char *params,
                              json_t **answer)
{
    const enum td_error err = reach(r);
    *answer =
        err == TD_OK ? json_pack("{so}", "result", answer_to(r->layer, method, params)) : NULL;
    return err;
}

/* ---- senders */

int fake_l1_txmgr_open(struct l1_txmgr *m, const struct l1_txmgr_config *config)
{
    *m = (struct l1_txmgr){.config = *config, .sender = &w.senders[config->rpc->layer]};
    return 0;
}

/* The next process does not need what this one left unsigned. */
void fake_l1_sender_close(struct l1_sender *s)
{
    if (s != NULL)
        s->count = 0;
}

enum td_error fake_l1_sender_add(struct l1_sender *s, const char *key, const char *after,
                                 const struct l1_call *call)
{
    (void)key, (void)after;
    TD_ASSERT(s->count < 2u * L1_OPEN_MAX && call->data.len <= CALL_BYTES);
    if (is_call(call->data.ptr, ABI_L2_BRIDGE_DELIVER.signature))
        world.delivery_gas_max = call->gas_max;
    memcpy(s->calls[s->count++], call->data.ptr, call->data.len);
    return TD_OK;
}

enum td_error fake_l1_sender_poll(struct l1_sender *s)
{
    if (world.silent[s->layer])
        return TD_E_BUSY;
    for (uint32_t i = 0; i < s->count; i++)
        execute(s->layer, s->calls[i]);
    s->fees_gwei += s->layer == 0 ? s->count * world.l1_fee_gwei : 0;
    s->count = 0;
    return TD_OK;
}

void fake_l1_sender_state(const struct l1_sender *s, struct l1_sender_state *out)
{
    *out = (struct l1_sender_state){.looked = true,
                                    .head = {.number = 1, .time = L1_BLOCK_S},
                                    .open = s->count,
                                    .fees_gwei = s->fees_gwei,
                                    .nonces = world.now_s < s->busy_until_s};
}

/* ---- the test's side */

void world_init(void)
{
    char path[64];
    json_t *siblings = json_array();
    for (uint32_t d = 0; d < 16u; d++)
        json_array_append_new(siblings, json_sprintf("0x%064x", d));
    w.proof = json_pack("{s{ss so}}", "proof", "payload", "0x04", "path", siblings);
    w.clock.mono_ns = UINT64_C(1000000000);
    world.now_s = 1;
    for (uint32_t layer = 0; layer < LAYERS; layer++)
        w.nodes[layer].layer = w.senders[layer].layer = layer;
    snprintf(w.home, sizeof w.home, "/tmp/tandem-relayer-XXXXXX");
    TD_ASSERT(mkdtemp(w.home) != NULL);
    snprintf(path, sizeof path, "%s/key", w.home);
    FILE *key = fopen(path, "w");
    TD_ASSERT(key != NULL && fprintf(key, "%064x\n", 7u) > 0 && fclose(key) == 0);
    TD_ASSERT(chmod(path, 0600) == 0);
}

static int remove_one(const char *path, const struct stat *s, int kind, struct FTW *at)
{
    (void)s, (void)kind, (void)at;
    return remove(path);
}

void world_reset(void)
{
    TD_ASSERT(nftw(w.home, remove_one, 8, FTW_DEPTH | FTW_PHYS) == 0);
    json_decref(w.proof);
    free(world.log);
}

struct world_transfer *world_send(uint32_t count, struct world_transfer like)
{
    like.batch = w.finalized[like.source];
    like.deadline = like.valid_s == 0 ? 0 : world.now_s + like.valid_s;
    TD_ASSERT(world.count + count <= WORLD_TRANSFERS_MAX && like.token < TOKENS_MAX &&
              like.batch < BATCHES_MAX &&
              w.sizes[like.source][like.batch] + count <= BATCH_ITEMS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        like.index = w.sizes[like.source][like.batch]++;
        like.total = ++w.requested[like.source][like.destination].sent[like.token];
        world.transfers[world.count] = like;
        w.batches[like.source][like.batch][like.index] = &world.transfers[world.count++];
    }
    return &world.transfers[world.count - 1u];
}

void world_finalize(uint32_t chain)
{
    w.finalized[chain]++;
}

void world_begin_era(uint32_t chain)
{
    world.node_era[chain] = ++w.era[chain];
    w.consumed[chain] = 0;
    w.arrival_s[chain] = world.now_s + WORLD_RELAY_S;
    for (uint32_t source = 1; source < LAYERS; source++)
        w.arrived[source][chain] = (struct route){};
    for (uint32_t i = 0; i < world.count; i++)
        if (world.transfers[i].destination == chain)
            world.transfers[i].outcome = WORLD_OPEN;
}

int world_relay(uint64_t seconds, const char *flag, const char *value)
{
    char key[64];
    size_t len;
    snprintf(key, sizeof key, "%s/key", w.home);
    const char *words[] = {"relay",  NODE "1", NODE "2",   NODE "3", "--l1", "0",
                           "--home", w.home,   "--sender", key,      flag,   value};
    free(world.log);
    FILE *log = open_memstream(&world.log, &len);
    w.end_s = world.now_s + seconds;
    world.first_batch = UINT64_MAX;
    const int code =
        node_relay_cli_run(log, log, 10 + (flag != NULL) + (value != NULL), (char **)words);
    TD_ASSERT(fclose(log) == 0);
    return code;
}

uint32_t world_delivered(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < world.count; i++)
        count += world.transfers[i].outcome == WORLD_DELIVERED;
    return count;
}
