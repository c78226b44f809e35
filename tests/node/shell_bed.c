#define _GNU_SOURCE 1 /* memmem, mkdtemp, nftw */
#include "tests/node/shell_bed.h"

#include <ftw.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "chain/blocks/record.h"
#include "storage/guard.h"
#include "testnet/wallet/transfer.h"
#include "tests/chain/genesis_of.h"

#define CACHE_BYTES (1u << 20)

static void must_ok(enum td_error err)
{
    TD_ASSERT(err == TD_OK);
}

static void put_line(void *ctx, const char *line, size_t len)
{
    struct shell_bed *b = ctx;
    if (memmem(line, len, " ERROR ", strlen(" ERROR ")) != NULL)
        b->errors++;
    if (getenv("SHELL_TEST_LOG") != NULL)
        fwrite(line, 1, len, stderr);
}

static void on_alarm(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    (void)arg;
}

/* for (i = sload(0), e = i + callvalue; i < e;) sstore(++i, i); sstore(0, i) */
static const uint8_t WRITER[] = {0x60, 0x00, 0x54, 0x80, 0x34, 0x01, 0x90, 0x5b,
                                 0x60, 0x01, 0x01, 0x80, 0x80, 0x55, 0x81, 0x81,
                                 0x10, 0x60, 0x07, 0x57, 0x60, 0x00, 0x55, 0x00};
#define SLOT_GAS 24500u /* 22,100, the loop, and what is published of it */

struct td_bytes shell_bed_writer(void)
{
    return td_bytes_of(WRITER, sizeof WRITER);
}

static void add_code(struct node_genesis *g, struct td_bytes code)
{
    struct node_genesis_account *a = &g->accounts[4];
    TD_ASSERT(td_addr_eq(&a->addr, &SHELL_BED_WRITER));
    a->code = code;
    a->slot_count = 0;
}

static void add_writer(struct node_genesis *g)
{
    add_code(g, shell_bed_writer());
    g->params.gas_limit = UINT64_C(1) << 36;
    g->params.native_limit = EXEC_NATIVE_LIMIT_MAX;
    g->params.prices.tx_native_max =
        EXEC_NATIVE_LIMIT_MAX / 8u * 3u; /* a block has room for one, and more */
    g->batch_native_max = UINT64_MAX >> 12;
    g->batch_bytes_max = UINT64_MAX >> 12;
}

static void make_genesis(struct shell_bed *b, const struct shell_bed_chain *chain)
{
    const uint32_t validators = chain->validators, batch_blocks = chain->batch_blocks;
    struct node_genesis *g = calloc(1, sizeof *g);
    struct node_genesis_error e;
    size_t len;
    TD_ASSERT(g != NULL);
    if (chain->version != 0)
        genesis_version = chain->version;
    genesis_of(g);
    g->block_interval_ms = chain->interval_ms;
    g->delta_ms = 100;
    g->epoch_length = 64; /* the least: epochs change while tests watch */
    if (batch_blocks > 0)
        g->batch_blocks_min = g->batch_blocks_max = batch_blocks;
    g->contract = chain->contract;
    if (chain->native_limit != 0)
        g->params.native_limit = chain->native_limit;
    if (chain->writer)
        add_writer(g);
    if (chain->code.len > 0)
        add_code(g, chain->code);
    if (chain->long_batches) {
        g->epoch_length = g->batch_blocks_max = 1024;
        g->batch_blocks_min = 8;
        g->batch_ms_max = g->batch_native_max = g->batch_bytes_max = UINT64_MAX >> 12;
    }
    g->validator_count = validators;
    for (uint32_t i = 0; i < validators; i++) {
        struct td_secp_key key;
        struct td_secp_pub pub;
        struct node_genesis_validator *v = &g->validators[i];
        *v = (struct node_genesis_validator){.member.stake = 100};
        genesis_key(b->secp, &key, i);
        td_secp_key_pub(b->secp, &pub, &key);
        td_secp_pub_encode(b->secp, &v->member.key, &pub);
        td_secp_pub_addr(b->secp, &v->member.addr, &pub);
    }
    char *text = genesis_text(g, &len);
    free(g);
    b->genesis = calloc(1, sizeof *b->genesis);
    TD_ASSERT(b->genesis != NULL);
    must_ok(node_genesis_parse(b->genesis, td_bytes_of(text, len), &e));
    free(text);
}

void shell_bed_init(struct shell_bed *b, uint32_t validators, uint64_t interval_ms)
{
    shell_bed_init_as(
        b, &(struct shell_bed_chain){.validators = validators, .interval_ms = interval_ms});
}

void shell_bed_init_as(struct shell_bed *b, const struct shell_bed_chain *chain)
{
    memset(b, 0, sizeof *b);
    strcpy(b->dir, "/tmp/tandem-shell-XXXXXX");
    TD_ASSERT(mkdtemp(b->dir) != NULL);
    td_log_init(&b->log, TD_LOG_DEBUG, TD_LOG_TEXT, NULL, td_clock_system(),
                (struct td_log_sink){put_line, b});
    b->cache_bytes = CACHE_BYTES;
    b->base = event_base_new();
    b->secp = td_secp_new();
    TD_ASSERT(b->base != NULL && b->secp != NULL);
    b->alarm = evtimer_new(b->base, on_alarm, NULL);
    make_genesis(b, chain);
    for (uint32_t i = 0; i < SHELL_BED_NODES; i++) {
        struct shell_bed_node *n = &b->node[i];
        n->keeper = -1;
        n->follower = i >= chain->validators;
        genesis_key(b->secp, &n->key, i);
        snprintf(n->database, sizeof n->database, "%s/%u.db", b->dir, i);
        snprintf(n->guard, sizeof n->guard, "%s/%u.guard", b->dir, i);
    }
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    (void)st;
    (void)kind;
    (void)at;
    return remove(path);
}

void shell_bed_free(struct shell_bed *b)
{
    for (uint32_t i = 0; i < SHELL_BED_NODES; i++) {
        shell_bed_stop(b, i);
        if (b->node[i].keeper >= 0)
            close(b->node[i].keeper);
    }
    event_free(b->alarm);
    event_base_free(b->base);
    node_genesis_free(b->genesis);
    free(b->genesis);
    td_secp_free(b->secp);
    nftw(b->dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    libevent_global_shutdown();
}

/* ---- nodes */

static void addr_of(const struct shell_bed *b, uint32_t i, struct td_addr *out)
{
    struct td_secp_pub pub;
    td_secp_key_pub(b->secp, &pub, &b->node[i].key);
    td_secp_pub_addr(b->secp, out, &pub);
}

static void on_block(void *ctx, uint64_t height)
{
    struct shell_bed_node *n = ctx;
    TD_ASSERT(height > n->blocks);
    n->blocks = height;
}

static void on_pending(void *ctx, const struct td_hash *hash)
{
    (void)hash;
    ((struct shell_bed_node *)ctx)->pending++;
}

static void make_guard(const struct shell_bed *b, uint32_t i)
{
    uint8_t record[BFT_GUARD_BYTES_MAX];
    struct bft_guard empty;
    struct store_error why;
    struct store_guard_identity id = {.genesis = b->genesis->genesis_hash};
    addr_of(b, i, &id.validator);
    bft_guard_init(&empty);
    empty.replaces_lost = b->node[i].lost_guard;
    const struct store_guard_item item = {
        0, td_bytes_of(record, bft_guard_encode(record, sizeof record, &empty))};
    enum td_error err = store_guard_create(b->node[i].guard, &id, &item, 1, &why);
    TD_ASSERT(err == TD_OK || err == TD_E_EXISTS);
}

static void transport_of(uint8_t secret[32], uint32_t i)
{
    memset(secret, 0, 32);
    secret[0] = 8;
    secret[31] = (uint8_t)(i + 1u);
}

static void net_options(const struct shell_bed *b, uint32_t i, struct p2p_net_options *o,
                        struct p2p_static_peer *peers)
{
    const struct p2p_chain chain = {b->genesis->params.chain_id, b->genesis->genesis_hash};
    uint8_t transport[32];
    struct td_addr self = {{0}};
    struct td_hash digest;
    *o = (struct p2p_net_options){.max_peers = 64, .handshake_ns = 5000000000, .peers = peers};
    strcpy(o->listen_host, "127.0.0.1");
    o->listen_port = b->node[i].port;
    transport_of(o->static_secret, i);
    p2p_noise_public(transport, o->static_secret);
    if (!b->node[i].follower)
        addr_of(b, i, &self);
    must_ok(p2p_record_init(&o->self, shell_bed_now_ns(), transport, &self, "127.0.0.1",
                            o->listen_port == 0 ? 1 : o->listen_port));
    p2p_record_digest(&digest, &o->self, &chain);
    if (!b->node[i].follower)
        must_ok(td_secp_sign(b->secp, &b->node[i].key, &digest, &o->self.sig));
    for (uint32_t k = 0; k < SHELL_BED_NODES; k++) {
        uint8_t secret[32];
        if (k == i || b->node[k].port == 0)
            continue;
        struct p2p_static_peer *p = &peers[o->peer_count++];
        transport_of(secret, k);
        p2p_noise_public(p->transport, secret);
        strcpy(p->host, "127.0.0.1");
        p->port = b->node[k].port;
    }
}

bool shell_bed_try(struct shell_bed *b, uint32_t i, struct node_shell_error *e)
{
    struct shell_bed_node *n = &b->node[i];
    struct p2p_static_peer peers[SHELL_BED_NODES];
    memset(peers, 0, sizeof peers);
    TD_ASSERT(n->shell == NULL);
    if (!n->follower && !n->no_guard)
        make_guard(b, i);
    const char *form = getenv("TANDEM_STORAGE_FORM");
    struct node_shell_options o = {
        .base = b->base,
        .genesis = b->genesis,
        .secp = b->secp,
        .key = n->follower ? NULL : &n->key,
        .remote = n->remote,
        .guard_path = n->guard,
        .database_path = n->database,
        .create = true,
        .page_log = form != NULL && strcmp(form, "log") == 0,
        .mempool = {.max_txs = 10000, .per_account = 64, .max_bytes = 64u << 20},
        .cache_bytes = b->cache_bytes,
        .archive = b->node[i].archive,
        .l1 = n->l1,
        .upgrade = n->upgrade,
        .snapshot_blocks = b->snapshot_blocks,
        .min_free_bytes = b->min_free_bytes,
        .prune = n->prune,
        .name = "bed",
        .log = &b->log,
        .clock = td_clock_system(),
        .relay_saved_min = b->relay_saved_min,
        .ctx = n,
        .on_block = on_block,
        .on_pending = on_pending};
    net_options(b, i, &o.net, peers);
    if (n->tune != NULL)
        n->tune(&o);
    n->blocks = 0;
    n->shell = node_shell_new(&o, e);
    if (n->shell == NULL)
        return false;
    n->port = p2p_net_port(node_shell_net(n->shell));
    return true;
}

void shell_bed_start(struct shell_bed *b, uint32_t i)
{
    struct node_shell_error e;
    bool ok = shell_bed_try(b, i, &e);
    if (!ok)
        fprintf(stderr, "node %u: %s (%d)\n", i, e.text, e.exit_code);
    TD_ASSERT(ok);
}

/* Other tests run meanwhile, with the same keys.  A port that is bound is given to nobody who asks
 * for any, and without listen() it refuses peers and leaves the node free to come back. */
static void keep_port(struct shell_bed_node *n)
{
    const struct sockaddr_in at = {
        .sin_family = AF_INET, .sin_port = htons(n->port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    if (n->keeper >= 0)
        close(n->keeper);
    n->keeper = socket(AF_INET, SOCK_STREAM, 0);
    TD_ASSERT(n->keeper >= 0);
    (void)evutil_make_listen_socket_reuseable(n->keeper);
    (void)bind(n->keeper, (const struct sockaddr *)&at, sizeof at); /* if taken, a start says so */
}

void shell_bed_stop(struct shell_bed *b, uint32_t i)
{
    if (b->node[i].shell == NULL)
        return;
    node_shell_free(b->node[i].shell);
    b->node[i].shell = NULL;
    keep_port(&b->node[i]);
}

void shell_bed_turn(struct shell_bed *b, int ms)
{
    const struct timeval wait = {ms / 1000, ms % 1000 * 1000};
    evtimer_add(b->alarm, &wait);
    int rc = event_base_loop(b->base, EVLOOP_ONCE);
    TD_ASSERT(rc >= 0);
    evtimer_del(b->alarm);
}

uint64_t shell_bed_now_ns(void)
{
    struct td_clock c = td_clock_system();
    return td_clock_mono_ns(&c);
}

uint64_t shell_bed_head(const struct shell_bed *b, uint32_t i)
{
    return node_shell_head(b->node[i].shell);
}

struct transfer {
    uint8_t raw[NODE_TRANSFER_BYTES_MAX], memory[4096];
    size_t len;
    struct exec_tx tx;
    struct td_hash hash;
};

static void transfer_sign(const struct shell_bed *b, struct transfer *out, uint32_t from,
                          const struct node_transfer *t)
{
    struct td_secp_key key;
    struct td_arena arena;
    genesis_key(b->secp, &key, from);
    must_ok(node_transfer_sign(out->raw, &out->len, &out->hash, b->secp, &key, t));
    td_arena_init(&arena, out->memory, sizeof out->memory);
    TD_ASSERT(exec_tx_decode(&out->tx, &arena, td_bytes_of(out->raw, out->len), t->chain_id) ==
              EXEC_TX_OK);
    TD_ASSERT(exec_tx_recover(&out->tx) == EXEC_TX_OK);
}

static void transfer_of_one_wei(const struct shell_bed *b, struct transfer *out, uint32_t from,
                                uint64_t nonce)
{
    const struct node_transfer t = {.chain_id = b->genesis->params.chain_id,
                                    .nonce = nonce,
                                    .gas_limit = 50000,
                                    .fee_cap = td_wei_of_u64(100000000000),
                                    .tip_cap = td_wei_of_u64(1),
                                    .value = td_wei_of_u64(1),
                                    .to = {{0xaa, [19] = (uint8_t)from}}};
    transfer_sign(b, out, from, &t);
}

enum node_mempool_verdict shell_bed_transfer(struct shell_bed *b, uint32_t i, uint32_t from,
                                             uint64_t nonce, struct td_hash *hash)
{
    struct transfer t;
    transfer_of_one_wei(b, &t, from, nonce);
    *hash = t.hash;
    return node_shell_submit(b->node[i].shell, &t.tx, td_bytes_of(t.raw, t.len));
}

enum node_mempool_verdict shell_bed_keep(struct shell_bed *b, uint32_t i, uint32_t from,
                                         uint64_t nonce)
{
    struct transfer t;
    transfer_of_one_wei(b, &t, from, nonce);
    return node_mempool_add(node_shell_mempool(b->node[i].shell), &t.tx, td_bytes_of(t.raw, t.len),
                            shell_bed_now_ns() + 60000000000u);
}

enum node_mempool_verdict shell_bed_hide(struct shell_bed *b, uint32_t i, uint32_t from,
                                         uint64_t nonce)
{
    struct transfer t;
    transfer_of_one_wei(b, &t, from, nonce);
    return node_mempool_add(node_shell_mempool(b->node[i].shell), &t.tx, td_bytes_of(t.raw, t.len),
                            1);
}

enum node_mempool_verdict shell_bed_write(struct shell_bed *b, uint32_t i, uint32_t from,
                                          uint64_t nonce, uint32_t slots)
{
    struct transfer signed_tx;
    const struct node_transfer t = {.chain_id = b->genesis->params.chain_id,
                                    .nonce = nonce,
                                    .gas_limit = 100000u + (uint64_t)SLOT_GAS * slots,
                                    .fee_cap = td_wei_of_u64(10000000000),
                                    .tip_cap = td_wei_of_u64(1),
                                    .value = td_wei_of_u64(slots),
                                    .to = SHELL_BED_WRITER};
    TD_ASSERT(slots <= SHELL_BED_SLOTS_MAX);
    transfer_sign(b, &signed_tx, from, &t);
    return node_shell_submit(b->node[i].shell, &signed_tx.tx,
                             td_bytes_of(signed_tx.raw, signed_tx.len));
}

/* Into raw[TD_TX_BYTES_MAX_V2]; *seen is what a node reads there. */
static struct td_bytes encode(uint8_t *raw, const struct exec_tx *tx, struct exec_tx *seen)
{
    uint8_t memory[64]; /* it has no lists */
    struct td_arena arena;
    struct td_writer w;
    td_writer_init(&w, raw, TD_TX_BYTES_MAX_V2);
    exec_tx_encode(&w, tx);
    td_arena_init(&arena, memory, sizeof memory);
    TD_ASSERT(w.err == TD_OK);
    TD_ASSERT(exec_tx_decode(seen, &arena, td_bytes_of(raw, w.len), tx->chain_id) == EXEC_TX_OK);
    return td_bytes_of(raw, w.len);
}

enum node_mempool_verdict shell_bed_send(struct shell_bed *b, uint32_t i,
                                         const struct shell_bed_tx *t)
{
    static uint8_t raw[TD_TX_BYTES_MAX_V2];
    struct exec_tx seen, tx = {.type = 2,
                               .has_chain_id = true,
                               .chain_id = b->genesis->params.chain_id,
                               .nonce = t->nonce,
                               .gas_limit = t->gas_limit,
                               .fee_cap = exec_u256_of(100000000000),
                               .tip_cap = exec_u256_of(1),
                               .to = t->to,
                               .value = exec_u256_of(t->value),
                               .data = t->data,
                               .r = exec_u256_of(1),
                               .s = exec_u256_of(1)};
    struct td_secp_key key;
    struct td_sig sig;
    (void)encode(raw, &tx, &seen); /* for the signing hash */
    genesis_key(b->secp, &key, t->from);
    must_ok(td_secp_sign(b->secp, &key, &seen.signing_hash, &sig));
    tx.y_parity = sig.b[32] >> 7;
    sig.b[32] &= 0x7F;
    exec_u256_from_be(&tx.r, sig.b, 32);
    exec_u256_from_be(&tx.s, sig.b + 32, 32);
    const struct td_bytes bytes = encode(raw, &tx, &seen);
    TD_ASSERT(exec_tx_recover(&seen) == EXEC_TX_OK);
    return node_shell_submit(b->node[i].shell, &seen, bytes);
}

/* ---- files of a node that does not run */

bool shell_bed_block(const struct shell_bed *b, uint32_t i, uint64_t height, struct td_hash *hash)
{
    struct store_chain_reader *r;
    struct store_error why;
    struct td_arena arena;
    struct store_chain_block block;
    void *memory = malloc(1u << 20);
    TD_ASSERT(memory != NULL);
    td_arena_init(&arena, memory, 1u << 20);
    must_ok(store_chain_reader_open(&r, b->node[i].database, &b->genesis->genesis_hash, &why));
    enum td_error err = store_chain_block(r, height, &arena, &block);
    TD_ASSERT(err == TD_OK || err == TD_E_NOTFOUND);
    if (err == TD_OK)
        *hash = block.hash;
    store_chain_reader_close(r);
    free(memory);
    return err == TD_OK;
}

void shell_bed_guard(const struct shell_bed *b, uint32_t i, struct bft_guard *out)
{
    struct store_guard *g;
    struct store_error why;
    struct store_guard_identity id = {.genesis = b->genesis->genesis_hash};
    addr_of(b, i, &id.validator);
    must_ok(store_guard_open(&g, b->node[i].guard, &id, &why));
    struct td_bytes record = store_guard_get(g, 0);
    must_ok(bft_guard_decode(out, record.ptr, record.len));
    store_guard_close(g);
}
