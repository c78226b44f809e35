#define _GNU_SOURCE 1 /* MAP_ANONYMOUS */
#include "tests/executor/block/chain.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "executor/genesis.h"

#define KEPT_BYTES ((size_t)384 << 20)
#define WORK_BYTES ((size_t)EXEC_BLOCK_ARENA_BYTES)
#define TREE_LEAVES 65536u

static void must(enum td_error err)
{
    if (err != TD_OK)
        fprintf(stderr, "chain: %s\n", td_error_text(err));
    TD_ASSERT(err == TD_OK);
}

const struct exec_account *chain_account(const struct chain *c, const struct td_addr *addr)
{
    return node_ledger_account(&c->l, addr);
}

struct exec_u256 chain_slot(const struct chain *c, const struct td_addr *addr, uint64_t slot)
{
    struct exec_u256 k = exec_u256_of(slot);
    return node_ledger_slot(&c->l, addr, &k);
}

/* ---- life */

static void params(struct exec_chain *p)
{
    *p = (struct exec_chain){
        .chain_id = 4242,
        .l1_chain_id = 31337,
        .contract = {{0xcc}},
        .config_hash = {{0xcf}},
        .gas_limit = 30000000,
        .native_limit = 40000000,
        .base_fee_min = exec_u256_of(7),
        .prices = {.native_per_gas = 100, .gas_per_pubdata_byte = 16, .tx_native_max = 2200000},
        .fee_vault = {{0xfe, 0xee}}};
}

/* The executor takes any versioned hash, and a real one costs milliseconds. */
static enum td_error made_up_hash(void *self, struct td_bytes chunk, struct td_hash *out)
{
    const struct chain *c = self;
    td_keccak256(out, chunk.ptr, chunk.len);
    out->b[0] = 1;
    out->b[1] ^= c->hint_salt;
    return TD_OK;
}

struct chain *chain_new(void)
{
    static const struct node_ledger_limits limits = {TREE_LEAVES, KEPT_BYTES, WORK_BYTES};
    struct chain *c = calloc(1, sizeof *c);
    TD_ASSERT(c != NULL);
    must(node_ledger_new(&c->l, &limits));
    params(&c->l.params);
    c->l.hasher = EXEC_TREE_HASHER_PLAIN;
    c->l.kzg = (struct exec_kzg){c, made_up_hash};
    c->l.slopes = true; /* the native program has no chips */
    for (uint32_t i = 0; i < CHAIN_KEYS; i++) {
        uint8_t secret[32] = {[0] = 1, [31] = (uint8_t)(i + 1u)};
        must(td_secp_key_init(c->l.secp, &c->key[i], secret));
        node_ledger_key_addr(&c->l, &c->addr[i], &c->key[i]);
    }
    c->l.cursor.ts_ms = 1700000000000u;
    c->l.cursor.block_hash = (struct td_hash){{0x6e}};
    c->l.cursor.base_fee = exec_u256_of(1000);
    return c;
}

struct chain *chain_new_v2(void)
{
    struct chain *c = chain_new();
    c->l.params.native_limit = 0;
    c->l.params.prices = (struct exec_prices){.native_per_gas = EXEC_NATIVE_PER_GAS_DEFAULT,
                                              .gas_per_pubdata_byte = EXEC_GAS_PER_BYTE_DEFAULT};
    exec_cursor_start_v2(&c->l.cursor, EXEC_NATIVE_TARGET_DEFAULT, EXEC_DATA_TARGET_DEFAULT);
    return c;
}

struct chain *chain_new_at(uint32_t version)
{
    struct chain *c = chain_new_v2();
    while (exec_cursor_version(&c->l.cursor) < version)
        exec_cursor_upgrade(&c->l.cursor, &c->l.params);
    return c;
}

void chain_free(struct chain *c)
{
    node_ledger_free(&c->l);
    free(c);
}

/* ---- genesis */

static void begin(struct chain *c)
{
    if (c->l.genesis == NULL)
        must(node_ledger_genesis_begin(&c->l));
}

void chain_put(struct chain *c, const struct td_addr *addr, uint64_t ether, struct td_bytes code)
{
    const struct exec_u256 wei = exec_u256_of(1000000000000000000u);
    struct exec_u256 amount = exec_u256_of(ether);
    begin(c);
    exec_u256_mul(&amount, &amount, &wei);
    exec_state_set_balance(c->l.genesis, addr, &amount);
    if (code.len > 0) {
        exec_state_set_nonce(c->l.genesis, addr, 1);
        exec_state_set_code(c->l.genesis, addr, code);
    }
}

void chain_put_slot(struct chain *c, const struct td_addr *addr, uint64_t slot, uint64_t value)
{
    struct exec_u256 k = exec_u256_of(slot), v = exec_u256_of(value);
    begin(c);
    exec_state_sstore(c->l.genesis, addr, &k, &v);
}

void chain_genesis_any(struct chain *c)
{
    begin(c);
    must(node_ledger_genesis_end(&c->l));
}

void chain_genesis(struct chain *c)
{
    chain_genesis_any(c);
    const struct exec_reader reader = node_ledger_reader(&c->l);
    enum exec_genesis verdict = exec_genesis_check(&c->l.params, &c->l.cursor, &reader);
    TD_ASSERT(verdict == EXEC_GENESIS_OK);
}

/* ---- payload */

uint64_t chain_nonce(struct chain *c, uint32_t key)
{
    const struct exec_account *a = chain_account(c, &c->addr[key]);
    return a == NULL ? 0 : a->nonce;
}

struct exec_tx chain_tx(struct chain *c, uint32_t from, uint64_t nonce)
{
    return (struct exec_tx){.type = 2,
                            .has_chain_id = true,
                            .chain_id = c->l.params.chain_id,
                            .nonce = nonce,
                            .gas_limit = 1000000,
                            .fee_cap = exec_u256_of(1000000000),
                            .tip_cap = exec_u256_of(1),
                            .sender = c->addr[from]};
}

struct td_bytes chain_tx_bytes(struct chain *c, const struct exec_tx *tx)
{
    struct td_bytes out;
    must(node_ledger_encode(&c->l, &out, tx));
    return out;
}

void chain_sign(struct chain *c, struct exec_tx *tx, uint32_t from)
{
    must(node_ledger_sign(&c->l, tx, &c->key[from]));
}

void chain_sign_authorization(struct chain *c, struct exec_authorization *a, uint32_t from)
{
    struct td_hash digest;
    struct td_sig sig;
    exec_authorization_hash(&digest, a);
    must(td_secp_sign(c->l.secp, &c->key[from], &digest, &sig));
    a->y_parity = exec_u256_of(sig.b[32] >> 7);
    sig.b[32] &= 0x7f;
    exec_u256_from_be(&a->r, sig.b, 32);
    exec_u256_from_be(&a->s, sig.b + 32, 32);
}

void chain_add_bytes(struct chain *c, struct td_bytes bytes)
{
    must(node_ledger_add(&c->l, bytes));
}

void chain_add(struct chain *c, const struct exec_tx *tx)
{
    chain_add_bytes(c, chain_tx_bytes(c, tx));
}

void chain_add_inbox(struct chain *c, const struct exec_inbox_op *op)
{
    must(node_ledger_add_inbox(&c->l, op));
}

/* ---- blocks */

enum td_error chain_try(struct chain *c, bool end_batch)
{
    const struct exec_cursor *at = &c->l.cursor;
    uint64_t height = at->number + 1u;
    struct bft_header h = {.epoch = c->epoch != NULL ? *c->epoch : at->number / 64u,
                           .end_batch = end_batch || height % 64u == 0,
                           .era_start = c->era_start,
                           .ts_ms = at->ts_ms + 1000u,
                           .origin.deposit_count = c->inbox_ready};
    bft_header_set_version(&h, c->version != 0 ? c->version : exec_cursor_version(at));
    if (height % 64u > 60u)
        h.next_set_hash.b[0] = (uint8_t)(height / 64u + 1u);
    if (c->every_epoch)
        h.epoch = at->epoch + 1u;
    if (c->every_epoch || c->every_set)
        memset(h.next_set_hash.b, (int)(height & 0x7fu) + 1, sizeof h.next_set_hash.b);
    return node_ledger_execute(&c->l, &h);
}

static void keep(struct chain *c)
{
    must(node_ledger_keep(&c->l));
    if (c->running)
        must(node_ledger_run_add(&c->l));
    node_ledger_clear(&c->l);
}

void chain_block(struct chain *c, bool end_batch)
{
    if (c->before_block != NULL)
        c->before_block(c);
    must(chain_try(c, end_batch));
    keep(c);
}

enum td_error chain_try_escape(struct chain *c, const struct exec_round *round,
                               const struct exec_inbox_op *op)
{
    struct bft_header h;
    node_ledger_clear(&c->l);
    chain_add_inbox(c, op);
    enum td_error err = node_ledger_escape_header(&c->l, &h, round, c->l.payload[0]);
    return err == TD_OK ? node_ledger_execute_as(&c->l, &h, c->l.payload, 1, NULL) : err;
}

void chain_escape(struct chain *c, const struct exec_round *round, const struct exec_inbox_op *op)
{
    must(chain_try_escape(c, round, op));
    keep(c);
}

/* ---- runs */

void chain_run_begin(struct chain *c)
{
    struct td_p2_digest whitelist, program;
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        whitelist.e[i].v = 100u + i;
        program.e[i].v = 200u + i;
    }
    must(node_ledger_run_begin(&c->l, &whitelist, &program));
    c->running = true;
}

const uint32_t *chain_run_words(struct chain *c, size_t *count)
{
    must(node_ledger_run_finish(&c->l, count));
    return c->l.writer.words;
}

uint32_t *chain_rewrite(const uint32_t *words, size_t *count, bool always_batch)
{
    struct exec_run_writer w;
    exec_run_writer_init(&w, NULL, 0);
    const enum td_error err = exec_run_rewrite(&w, words, *count, always_batch);
    if (err == TD_E_CORRUPT)
        return NULL;
    TD_ASSERT(err == TD_E_NOSPACE);
    exec_run_writer_init(&w, malloc(4u * w.need), w.need);
    must(exec_run_rewrite(&w, words, *count, always_batch));
    *count = w.need;
    return w.words;
}

uint32_t *chain_run_rewritten(struct chain *c, size_t *count, bool always_batch)
{
    uint32_t *words = chain_rewrite(chain_run_words(c, count), count, always_batch);
    TD_ASSERT(words != NULL);
    return words;
}

struct exec_statement chain_run_statement(struct chain *c)
{
    struct exec_statement s;
    node_ledger_statement(&c->l, &s);
    return s;
}
