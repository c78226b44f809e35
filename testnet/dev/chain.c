#include "testnet/dev/chain.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "chain/blocks/record.h"
#include "executor/history.h"
#include "executor/system.h"

/* The blocks of a run share so much of their hash; the rest has their place in the run. */
#define SHARED_HASH_BYTES (TD_HASH_BYTES - sizeof(uint64_t))

void dev_chain_reset(struct dev_chain *c)
{
    for (uint32_t i = 0; i < c->count; i++)
        free(c->records[i].memory);
    free(c->records);
    dev_store_reset(&c->changes);
    dev_store_reset(&c->known);
    dev_fork_reset(&c->fork);
    *c = (struct dev_chain){.count = 0};
}

/* ---- blocks */

uint64_t dev_chain_head(const struct dev_chain *c)
{
    return c->records[c->count - 1u].last;
}

bool dev_chain_is_forked(const struct dev_chain *c, uint64_t height)
{
    return c->forked && height <= c->records[0].last;
}

/* The first record that ends at or above `height`, or c->count. */
static uint32_t record_from(const struct dev_chain *c, uint64_t height)
{
    uint32_t low = 0, high = c->count;
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2u;
        if (c->records[middle].last < height)
            low = middle + 1u;
        else
            high = middle;
    }
    return low;
}

struct dev_record *dev_chain_record(const struct dev_chain *c, uint64_t height)
{
    const uint32_t i = record_from(c, height);
    return i < c->count && c->records[i].block.header.height <= height ? &c->records[i] : NULL;
}

static struct td_hash hash_in(const struct dev_record *r, uint64_t height)
{
    const uint64_t place = height - r->block.header.height;
    struct td_hash hash = r->block.hash;
    for (uint32_t i = 0; i < sizeof place; i++)
        hash.b[TD_HASH_BYTES - 1u - i] ^= (uint8_t)(place >> (8u * i));
    return hash;
}

static struct td_hash execution_hash_in(const struct dev_record *r, uint64_t height)
{
    if (height == r->block.header.height)
        return r->block.execution.hash;
    return r->hashed_from != 0 && height >= r->hashed_from ? r->run_hashes[height - r->hashed_from]
                                                           : hash_in(r, height);
}

/* Gives a block of the record, without reading its own execution hash from the run's. */
static struct node_block block_in(const struct dev_record *r, uint64_t height)
{
    struct node_block b = r->block;
    if (height > b.header.height) {
        b.header.ts_ms += (height - b.header.height) * r->step_ms;
        b.header.height = b.header.round = height;
        b.header.prev_hash = hash_in(r, height - 1u);
        b.hash = hash_in(r, height);
        b.execution.parent_hash = execution_hash_in(r, height - 1u);
    }
    return b;
}

static void hash_header(struct td_hash *out, const struct node_block *b,
                        const struct dev_setting *setting, const struct exec_bloom *bloom)
{
    struct exec_eth_header h = {.parent_hash = b->execution.parent_hash,
                                .state_root = b->execution.state_root,
                                .transactions_root = b->execution.transactions_root,
                                .receipts_root = b->exec.result.receipts_root,
                                .miner = setting->coinbase,
                                .bloom = *bloom,
                                .number = b->header.height,
                                .gas_limit = setting->gas_limit,
                                .gas_used = b->gas_used,
                                .timestamp_s = b->header.ts_ms / 1000u,
                                .base_fee = b->base_fee,
                                .consensus_hash = b->hash};
    if (setting->has_randao)
        exec_u256_to_be(h.mix_hash.b, &setting->randao);
    else
        td_keccak256(&h.mix_hash, b->header.prev_hash.b, TD_HASH_BYTES);
    exec_eth_header_hash(out, &h);
}

void dev_record_seal(struct dev_record *r, const struct exec_bloom *bloom)
{
    struct node_block *b = &r->block;
    r->after.block_hash = b->execution.hash = b->hash;
    if (td_protocol_has_execution_hash(exec_cursor_version(&r->after))) {
        exec_eth_state_root(&b->execution.state_root, &r->after);
        hash_header(&b->execution.hash, b, &r->setting, bloom);
        r->after.execution_hash = b->execution.hash;
    }
    exec_cursor_commit(&b->exec.result.state_commitment, &r->after);
}

enum td_error dev_chain_repeat(struct dev_chain *c, uint64_t more, uint64_t step_ms)
{
    static const struct exec_bloom NO_LOGS;
    struct dev_record *r = &c->records[c->count - 1u];
    TD_ASSERT(r->memory == NULL && r->last == r->block.header.height && more > 0);
    r->step_ms = step_ms;
    if (node_block_has_eth_header(&r->block)) {
        const uint64_t count = more < DEV_RUN_HEADERS_MAX ? more : DEV_RUN_HEADERS_MAX;
        struct td_hash *hashes = malloc(count * sizeof *hashes);
        if (hashes == NULL)
            return TD_E_NOMEM;
        r->run_hashes = r->memory = hashes;
        r->hashed_from = r->last + more + 1u - count;
        for (uint64_t i = 0; i < count; i++) {
            const struct node_block b = block_in(r, r->hashed_from + i);
            hash_header(&hashes[i], &b, &r->setting, &NO_LOGS);
        }
    }
    r->last += more;
    return TD_OK;
}

struct exec_cursor dev_chain_cursor(const struct dev_chain *c, uint64_t height)
{
    const struct dev_record *r = dev_chain_record(c, height);
    TD_ASSERT(r != NULL);
    struct exec_cursor cursor = r->after;
    cursor.ts_ms += (height - cursor.number) * r->step_ms;
    cursor.block_hash = hash_in(r, height);
    if (td_protocol_has_execution_hash(exec_cursor_version(&cursor)))
        cursor.execution_hash = execution_hash_in(r, height);
    cursor.number = height;
    if (height < r->last) /* a test may have set the fee that follows the last of these blocks */
        cursor.base_fee = r->block.base_fee;
    return cursor;
}

static enum td_error forked_block(struct dev_chain *c, uint64_t height, struct node_block *out)
{
    const struct dev_key key = {.kind = DEV_HEADER, .word = exec_u256_of(height)};
    const union dev_value *known = dev_store_find(&c->known, &key, 0);
    if (known != NULL) {
        memcpy(out, known->bytes.ptr, sizeof *out);
        return TD_OK;
    }
    const union dev_value value = {.bytes = td_bytes_of(out, sizeof *out)};
    const enum td_error err = dev_fork_header(&c->fork, height, out);
    return err == TD_OK ? dev_store_add(&c->known, &key, value, 0) : err;
}

enum td_error dev_chain_block(struct dev_chain *c, uint64_t height, struct td_arena *arena,
                              struct node_block *out)
{
    const struct dev_record *r = dev_chain_record(c, height);
    if (r == NULL)
        return dev_chain_is_forked(c, height) ? forked_block(c, height, out) : TD_E_NOTFOUND;
    *out = block_in(r, height);
    out->execution.hash = execution_hash_in(r, height);
    return arena == NULL || out->payload_count == 0
               ? TD_OK
               : node_receipts_decode(&out->receipts, &out->receipt_count, r->receipts, arena);
}

static bool find_consensus_hash(const struct dev_record *r, const struct td_hash *hash,
                                uint64_t *height)
{
    uint64_t place = 0;
    if (memcmp(hash->b, r->block.hash.b, SHARED_HASH_BYTES) != 0)
        return false;
    for (size_t i = SHARED_HASH_BYTES; i < TD_HASH_BYTES; i++)
        place = place << 8 | (uint8_t)(hash->b[i] ^ r->block.hash.b[i]);
    *height = r->block.header.height + place;
    return place <= r->last - r->block.header.height;
}

static bool find_execution_hash(const struct dev_record *r, const struct td_hash *hash,
                                uint64_t *height)
{
    for (*height = r->last; r->hashed_from != 0 && *height >= r->hashed_from; --*height)
        if (td_hash_eq(hash, &r->run_hashes[*height - r->hashed_from]))
            return true;
    *height = r->block.header.height;
    return td_hash_eq(hash, &r->block.execution.hash);
}

/* Tests ask for what they have just made, so both searches begin with the newest. */
enum td_error dev_chain_height(struct dev_chain *c, const struct td_hash *hash, uint64_t *height)
{
    for (uint32_t n = c->count; n > 0; n--)
        if (find_consensus_hash(&c->records[n - 1u], hash, height) ||
            find_execution_hash(&c->records[n - 1u], hash, height))
            return TD_OK;
    return c->forked ? dev_fork_height(&c->fork, hash, false, height) : TD_E_NOTFOUND;
}

bool dev_chain_tx(const struct dev_chain *c, const struct td_hash *hash, uint64_t *height,
                  uint32_t *place)
{
    for (uint32_t i = c->count; i > 0; i--) {
        const struct dev_record *r = &c->records[i - 1u];
        *height = r->last;
        for (*place = 0; *place < r->block.payload_count; ++*place)
            if (td_hash_eq(&r->hashes[*place], hash))
                return true;
    }
    return false;
}

uint64_t dev_chain_next_filled(const struct dev_chain *c, uint64_t height)
{
    for (uint32_t i = record_from(c, height); i < c->count; i++)
        if (c->records[i].block.payload_count > 0)
            return c->records[i].last;
    return UINT64_MAX;
}

enum td_error dev_chain_add(struct dev_chain *c, const struct dev_record *record)
{
    if (c->count == c->cap) {
        const uint32_t cap = c->cap == 0 ? 256u : 2u * c->cap;
        struct dev_record *more = cap > c->cap ? realloc(c->records, cap * sizeof *more) : NULL;
        if (more == NULL) {
            free(record->memory);
            return TD_E_NOMEM;
        }
        c->records = more;
        c->cap = cap;
    }
    c->records[c->count++] = *record;
    return TD_OK;
}

void dev_chain_cut(struct dev_chain *c, uint64_t height, uint32_t changes)
{
    TD_ASSERT(dev_chain_record(c, height) != NULL);
    while (c->records[c->count - 1u].block.header.height > height)
        free(c->records[--c->count].memory);
    c->records[c->count - 1u].after.base_fee = dev_chain_cursor(c, height).base_fee;
    c->records[c->count - 1u].last = height;
    dev_store_cut(&c->changes, changes, height);
}

/* ---- reading the state */

static struct dev_key code_key(const struct td_hash *hash)
{
    struct dev_key key = {.kind = DEV_CODE};
    memcpy(key.word.w, hash->b, TD_HASH_BYTES);
    return key;
}

static enum td_error put_code(struct dev_chain *c, const struct td_hash *hash, struct td_bytes code)
{
    const struct dev_key key = code_key(hash);
    return code.len == 0 || dev_store_find(&c->known, &key, 0) != NULL
               ? TD_OK
               : dev_store_add(&c->known, &key, (union dev_value){.bytes = code}, 0);
}

/* The account before anything changed it here. */
static enum td_error first_account(struct dev_chain *c, const struct td_addr *addr,
                                   struct exec_account *out)
{
    const struct dev_key key = {.kind = DEV_ACCOUNT, .addr = *addr};
    const union dev_value *known = dev_store_find(&c->known, &key, 0);
    uint8_t *code;
    *out =
        known != NULL ? known->account : (struct exec_account){.code_hash = EXEC_EMPTY_CODE_HASH};
    if (known != NULL || !c->forked)
        return TD_OK;
    enum td_error err = dev_fork_account(&c->fork, addr, out, &code);
    if (err == TD_OK)
        err = put_code(c, &out->code_hash, td_bytes_of(code, out->code_bytes));
    free(code);
    for (uint32_t i = 0; i < c->funded_count; i++) {
        if (!td_addr_eq(addr, &c->funded[i]))
            continue;
        out->balance = c->funds;
        /* Their keys are public, so strangers delegate them (EIP-7702) to code that takes all
         * ether. */
        out->code_hash = EXEC_EMPTY_CODE_HASH;
        out->code_bytes = 0;
    }
    return err == TD_OK ? dev_store_add(&c->known, &key, (union dev_value){.account = *out}, 0)
                        : err;
}

static enum td_error first_slot(struct dev_chain *c, const struct dev_key *key,
                                struct exec_u256 *out)
{
    const union dev_value *known = dev_store_find(&c->known, key, 0);
    *out = known != NULL ? known->slot : exec_u256_of(0);
    if (known != NULL || !c->forked)
        return TD_OK;
    struct exec_account owner;
    enum td_error err = first_account(c, &key->addr, &owner);
    /* Not for a contract that was made here, which has no storage there. */
    if (err != TD_OK || (owner.nonce == 0 && owner.code_bytes == 0))
        return err;
    err = dev_fork_slot(&c->fork, &key->addr, &key->word, out);
    return err == TD_OK ? dev_store_add(&c->known, key, (union dev_value){.slot = *out}, 0) : err;
}

static enum td_error read_account(void *self, const struct td_addr *addr, struct exec_account *out)
{
    const struct dev_view *v = self;
    const struct dev_key key = {.kind = DEV_ACCOUNT, .addr = *addr};
    const union dev_value *changed = dev_store_find(&v->chain->changes, &key, v->number);
    if (changed == NULL)
        return first_account(v->chain, addr, out);
    *out = changed->account;
    return TD_OK;
}

bool dev_chain_ring_slot(struct dev_chain *c, uint64_t number, const struct exec_u256 *slot,
                         struct exec_u256 *out, enum td_error *err)
{
    const struct exec_cursor chained = {.upgrades = 1};
    struct node_block block;
    uint64_t height;
    if (exec_history_find(&chained, number, slot, &height) != EXEC_HISTORY_CHAIN)
        return false;
    const enum td_error loaded = dev_chain_block(c, height, NULL, &block);
    *out = exec_u256_of(0);
    if (loaded == TD_OK)
        exec_u256_from_be(out, block.execution.hash.b, TD_HASH_BYTES);
    else
        *err = loaded;
    return true;
}

/* Every estimate overwrites the oldest hash, which is not worth a request to the forked chain. */
static enum td_error read_ring(const struct dev_view *v, const struct exec_u256 *slot,
                               struct exec_u256 *out)
{
    enum td_error err = TD_OK;
    *out = exec_u256_of(0);
    if (!v->chain->forked || exec_u256_u64_or_max(slot) != v->number % EXEC_HISTORY_WINDOW)
        (void)dev_chain_ring_slot(v->chain, v->number, slot, out, &err);
    return err;
}

static enum td_error read_slot(void *self, const struct td_addr *addr, const struct exec_u256 *slot,
                               struct exec_u256 *out)
{
    const struct dev_view *v = self;
    const struct dev_key key = {DEV_SLOT, *addr, *slot};
    if (td_addr_eq(addr, &EXEC_HISTORY_ADDRESS))
        return read_ring(v, slot, out);
    const union dev_value *changed = dev_store_find(&v->chain->changes, &key, v->number);
    if (changed == NULL)
        return first_slot(v->chain, &key, out);
    *out = changed->slot;
    return TD_OK;
}

static enum td_error read_code(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    const struct dev_key key = code_key(hash);
    const union dev_value *known =
        dev_store_find(&((const struct dev_view *)self)->chain->known, &key, 0);
    if (known == NULL)
        return TD_E_NOTFOUND;
    *out = known->bytes;
    return TD_OK;
}

struct exec_reader dev_view_reader(struct dev_view *view)
{
    return (struct exec_reader){
        .self = view, .account = read_account, .slot = read_slot, .code = read_code};
}

/* ---- changing it */

enum td_error dev_chain_put_account(struct dev_chain *c, const struct td_addr *addr,
                                    struct exec_account account, const struct td_bytes *code)
{
    const struct dev_key key = {.kind = DEV_ACCOUNT, .addr = *addr};
    enum td_error err = TD_OK;
    if (code != NULL) {
        td_keccak256(&account.code_hash, code->ptr, code->len);
        account.code_bytes = (uint32_t)code->len;
        err = put_code(c, &account.code_hash, *code);
    }
    return err != TD_OK ? err
                        : dev_store_add(&c->changes, &key, (union dev_value){.account = account},
                                        dev_chain_head(c));
}

enum td_error dev_chain_put_slot(struct dev_chain *c, const struct td_addr *addr,
                                 const struct exec_u256 *slot, const struct exec_u256 *value)
{
    const struct dev_key key = {DEV_SLOT, *addr, *slot};
    return dev_store_add(&c->changes, &key, (union dev_value){.slot = *value}, dev_chain_head(c));
}

enum td_error dev_chain_put_state(struct dev_chain *c, const struct exec_state *state)
{
    enum td_error err = exec_state_error(state);
    for (uint32_t i = 0; i < exec_state_code_count(state) && err == TD_OK; i++) {
        const struct exec_state_code *code = exec_state_code_at(state, i);
        if (code->made)
            err = put_code(c, &code->hash, code->bytes);
    }
    for (uint32_t i = 0; i < exec_state_account_count(state) && err == TD_OK; i++) {
        const struct exec_state_account *a = exec_state_account_at(state, i);
        if (node_ledger_account_changed(a))
            err = dev_chain_put_account(c, &a->addr, a->now, NULL);
    }
    for (uint32_t i = 0; i < exec_state_slot_count(state) && err == TD_OK; i++) {
        const struct exec_state_slot *s = exec_state_slot_at(state, i);
        if (node_ledger_slot_changed(s))
            err = dev_chain_put_slot(c, &s->addr, &s->slot, &s->now);
    }
    return err;
}
