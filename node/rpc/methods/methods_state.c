/* Accounts, code and storage after a block. */
#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "executor/tree.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/blocks/load.h"

/* As many slots as go-ethereum takes in one eth_getProof. */
#define PROOF_SLOTS_MAX 1024u
/* Execution waits for the chain's lock, so a proof releases it after every few slots.  Without an
 * archive it begins again if a block came meanwhile.  Its last attempt finds the pages in the cache
 * and keeps the lock, for a bounded time. */
#define PROOF_SLOTS_AT_ONCE 16u
#define PROOF_ATTEMPTS 4u
#define PROOF_HOLD_NS UINT64_C(20000000)

/* Whose account, and after which block. */
struct at {
    struct td_addr addr;
    struct node_rpc_block_ref ref;
    uint64_t number;
};

static bool read_at(struct node_rpc_call *c, size_t block, struct at *out)
{
    return node_rpc_param_addr(c, 0, &out->addr) &&
           node_rpc_param_state_block(c, block, &out->ref) &&
           node_rpc_state_number(c, &out->ref, &out->number);
}

static bool get_account(struct node_rpc_call *c, const struct at *at, struct exec_account *out)
{
    const enum td_error err = node_rpc_account_at(&c->rpc->backend, at->number, &at->addr, out);
    node_rpc_fail_error(c, err, "state");
    return err == TD_OK;
}

static void get_balance(struct node_rpc_call *c)
{
    struct at at;
    struct exec_account account;
    if (node_rpc_params(c, 1, 2) && read_at(c, 1, &at) && get_account(c, &at, &account))
        node_rpc_answer_u256(c, &account.balance);
}

static const char *data_mode(bool off)
{
    return off ? "committee" : "rollup";
}

static void get_data_mode(struct node_rpc_call *c)
{
    struct at at;
    struct exec_account account;
    if (node_rpc_params(c, 1, 2) && read_at(c, 1, &at) && get_account(c, &at, &account))
        node_text_cstring(&c->out, data_mode(account.da_off));
    node_rpc_answer(c);
}

static enum td_error load_code(struct node_rpc_call *c, struct td_bytes *out,
                               const struct exec_account *account)
{
    *out = td_bytes_of(NULL, 0);
    return account->code_bytes == 0
               ? TD_OK
               : node_rpc_code(&c->rpc->backend, &account->code_hash, &c->worker->arena, out);
}

static void get_code(struct node_rpc_call *c)
{
    struct at at;
    struct exec_account account;
    struct td_bytes code;
    if (!node_rpc_params(c, 1, 2) || !read_at(c, 1, &at) || !get_account(c, &at, &account))
        return;
    const enum td_error err = load_code(c, &code, &account);
    if (err == TD_OK)
        node_text_hex(&c->out, code.ptr, code.len);
    node_rpc_fail_error(c, err, "state");
    node_rpc_answer(c);
}

static void put_storage(struct node_rpc_call *c, const struct at *at, const struct exec_u256 *slot)
{
    struct exec_u256 value;
    const enum td_error err =
        node_rpc_slot_at(&c->rpc->backend, at->number, &at->addr, slot, &value);
    node_rpc_fail_error(c, err, "state");
    if (!c->done)
        node_text_word(&c->out, &value);
}

static void get_storage(struct node_rpc_call *c)
{
    struct at at;
    struct exec_u256 slot;
    if (node_rpc_params(c, 2, 3) && read_at(c, 2, &at) &&
        node_rpc_read_key(c, (struct node_rpc_place){.argument = 1}, node_rpc_param(c, 1), &slot))
        put_storage(c, &at, &slot);
    node_rpc_answer(c);
}

/* {address: [slot, ..], ..} to {address: [value, ..], ..}. */
static void get_storage_values(struct node_rpc_call *c)
{
    const struct node_rpc_place place = {.argument = 0};
    json_t *wanted = json_array_get(c->params, 0), *slots;
    char name[2u * TD_ADDR_BYTES + 3u];
    const char *key;
    size_t count = 0;
    struct at at;
    if (!node_rpc_params(c, 1, 2) || !node_rpc_param_state_block(c, 1, &at.ref) ||
        !node_rpc_state_number(c, &at.ref, &at.number))
        return;
    node_text_open(&c->out, '{');
    json_object_foreach(wanted, key, slots)
    {
        count += json_array_size(slots);
        if (count > PROOF_SLOTS_MAX) {
            node_rpc_fail(c, NODE_RPC_SIM_LIMIT, "too many slots (max %u)", PROOF_SLOTS_MAX);
            return;
        }
        if (!json_is_array(slots) ||
            td_hex_decode_fixed(at.addr.b, TD_ADDR_BYTES, TD_HEX_PREFIXED, key, strlen(key)) !=
                TD_OK ||
            td_hex_encode(name, sizeof name, TD_HEX_PREFIXED, at.addr.b, TD_ADDR_BYTES) != TD_OK) {
            node_rpc_bad(c, place, "want an array of slots for each address");
            return;
        }
        node_text_key(&c->out, name);
        node_text_open(&c->out, '[');
        for (size_t i = 0; i < json_array_size(slots); i++) {
            node_text_item(&c->out);
            struct exec_u256 slot;
            if (node_rpc_read_slot(c, place, json_array_get(slots, i), &slot))
                put_storage(c, &at, &slot);
            if (c->done)
                return;
        }
        node_text_close(&c->out, ']');
    }
    node_text_close(&c->out, '}');
    if (count == 0)
        node_rpc_bad(c, place, "empty request");
    node_rpc_answer(c);
}

/* ---- nonce: "pending" counts what the pool holds */

struct count {
    struct td_addr addr;
    uint64_t nonce;
};

static void get_nonce(struct node_rpc_call *c)
{
    struct at at;
    struct exec_account account;
    if (!node_rpc_params(c, 1, 2) || !read_at(c, 1, &at) || !get_account(c, &at, &account))
        return;
    struct count *k = at.ref.pending ? node_rpc_keep(c, sizeof *k) : NULL;
    if (k != NULL)
        *k = (struct count){.addr = at.addr, .nonce = account.nonce};
    else
        node_rpc_answer_quantity(c, account.nonce);
}

static void get_pending_nonce(struct node_rpc_call *c)
{
    const struct count *k = c->keep;
    uint64_t pool = node_mempool_nonce(c->rpc->backend.mempool(c->rpc->backend.self), &k->addr);
    const struct node_rpc_payer *payer = &c->rpc->backend.payer;
    uint64_t nonce = pool > k->nonce ? pool : k->nonce;
    if (c->request->encrypted && payer->self != NULL)
        nonce = payer->nonce(payer->self, &k->addr, nonce);
    node_rpc_answer_quantity(c, nonce);
}

/* ---- proofs: docs/reference/rpc.md has the encoding */

static void digest_bytes(uint8_t *out, const struct td_p2_digest *d)
{
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        uint32_t v = d->e[i].v;
        for (uint32_t b = 0; b < 4u; b++)
            out[4u * i + b] = (uint8_t)(v >> (24u - 8u * b));
    }
}

static void put_digest(struct node_text *t, const struct td_p2_digest *d)
{
    uint8_t bytes[4u * TD_P2_DIGEST];
    digest_bytes(bytes, d);
    node_text_hex(t, bytes, sizeof bytes);
}

static enum td_error put_proof(struct node_text *t, struct node_chain *chain, uint64_t number,
                               bool off, const struct td_p2_digest *key)
{
    uint8_t bytes[4u + 3u * 4u * TD_P2_DIGEST];
    struct exec_tree_place place;
    struct td_p2_digest siblings[EXEC_TREE_DEPTH];
    enum td_error err = node_chain_proof_at(chain, number, off, key, &place, siblings);
    if (err != TD_OK)
        return err;
    for (uint32_t b = 0; b < 4u; b++)
        bytes[b] = (uint8_t)(place.index >> (24u - 8u * b));
    digest_bytes(bytes + 4, &place.leaf.key);
    digest_bytes(bytes + 40, &place.leaf.value);
    digest_bytes(bytes + 76, &place.leaf.next);
    node_text_open(t, '[');
    node_text_hex(t, bytes, sizeof bytes);
    for (uint32_t i = 0; i < EXEC_TREE_DEPTH; i++) {
        node_text_item(t);
        put_digest(t, &siblings[i]);
    }
    node_text_close(t, ']');
    return TD_OK;
}

struct proof {
    uint64_t number;
    struct td_addr addr;
    uint32_t slot_count;
    struct exec_u256 *slots;
    const json_t *keys; /* as they were asked for */
    const struct td_clock *clock;
    uint64_t deadline_ns;
    bool keeps_lock;
    /* Of the state that the last attempt has proven. */
    struct exec_account account;
    struct node_chain_point point;
};

/* Lets blocks in.  TD_E_BUSY: one has replaced the state.  TD_E_CANCELLED: the time is over. */
static enum td_error yield_lock(struct node_chain *chain, const struct proof *p)
{
    if (!p->keeps_lock)
        node_chain_unlock(chain);
    const bool late = td_clock_mono_ns(p->clock) > p->deadline_ns;
    if (!p->keeps_lock)
        node_chain_lock(chain);
    if (late)
        return TD_E_CANCELLED;
    return p->number < node_chain_oldest_proof(chain) ? TD_E_BUSY : TD_OK;
}

static enum td_error put_slots(struct node_text *t, struct node_chain *chain, const struct proof *p)
{
    const bool off = p->account.da_off;
    enum td_error err = TD_OK;
    node_text_key(t, "storageProof");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < p->slot_count && err == TD_OK && !t->failed; i++) {
        struct td_p2_digest key;
        struct exec_u256 value;
        /* History is slow, and later blocks do not change it. */
        const bool due = node_chain_is_archive(chain) || (i > 0 && i % PROOF_SLOTS_AT_ONCE == 0);
        if (due && (err = yield_lock(chain, p)) != TD_OK)
            return err;
        exec_key_slot(&key, &p->addr, &p->slots[i]);
        err = node_chain_slot_at(chain, p->number, &p->addr, &p->slots[i], &value);
        if (err != TD_OK)
            return err;
        node_text_item(t);
        node_text_open(t, '{');
        node_text_key(t, "key");
        if (node_rpc_key_digits(json_array_get(p->keys, i)) >= 63u) /* 32 bytes */
            node_text_word(t, &p->slots[i]);
        else
            node_text_u256(t, &p->slots[i]);
        node_text_key(t, "value");
        node_text_u256(t, &value);
        if (exec_cursor_version(&p->point.cursor) >= 3u)
            node_text_put_string(t, "tree", data_mode(off));
        node_text_key(t, "proof");
        err = put_proof(t, chain, p->number, off, &key);
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
    return err;
}

static void put_cursor(struct node_text *t, const struct exec_cursor *x)
{
    uint8_t encoded[EXEC_CURSOR_BYTES_MAX];
    struct td_hash commitment;
    exec_cursor_commit(&commitment, x);
    node_text_key(t, "cursor");
    node_text_hex(t, encoded, exec_cursor_encode(encoded, x));
    node_text_key(t, "blockNumber");
    node_text_quantity(t, x->number);
    node_text_key(t, "stateRoot");
    node_text_hex(t, commitment.b, TD_HASH_BYTES);
    node_text_key(t, "treeRoot");
    put_digest(t, &x->tree_root);
    node_text_key(t, "leafCount");
    node_text_quantity(t, x->leaf_count);
    node_text_key(t, "timestampMs");
    node_text_quantity(t, x->ts_ms);
    node_text_key(t, "epoch");
    node_text_quantity(t, x->epoch);
    node_text_key(t, "blockHash");
    node_text_hex(t, x->block_hash.b, TD_HASH_BYTES);
    node_text_key(t, "baseFeeNext");
    node_text_u256(t, &x->base_fee);
    node_text_key(t, "messageCount");
    node_text_quantity(t, x->message_count);
    node_text_key(t, "inboxIndex");
    node_text_quantity(t, x->inbox_index);
    node_text_key(t, "inboxHash");
    node_text_hex(t, x->inbox_acc.b, TD_HASH_BYTES);
    node_rpc_put_version(t, x);
    if (exec_cursor_version(x) >= 3u) {
        node_text_key(t, "offChainRoot");
        put_digest(t, &x->off_tree.root);
        node_text_key(t, "offChainLeafCount");
        node_text_quantity(t, x->off_tree.leaf_count);
    }
    if (td_protocol_has_execution_hash(exec_cursor_version(x)))
        node_text_put_hex(t, "executionHash", x->execution_hash.b, TD_HASH_BYTES);
}

/* What EIP-1186 has no field for.  A code never changes under its hash, so hashing it does not have
 * to hold up execution under the chain's lock. */
static enum td_error put_extension(struct node_rpc_call *c, const struct proof *p)
{
    struct node_text *t = &c->out;
    struct td_bytes code;
    struct td_p2_digest digest;
    const enum td_error err = load_code(c, &code, &p->account);
    if (err != TD_OK)
        return err;
    exec_code_digest(&digest, code);
    node_text_key(t, "tandem");
    node_text_open(t, '{');
    put_cursor(t, &p->point.cursor);
    node_text_key(t, "codeDigest");
    put_digest(t, &digest);
    node_text_key(t, "codeSize");
    node_text_quantity(t, p->account.code_bytes);
    node_text_key(t, "offChain");
    node_text_bool(t, p->account.da_off);
    node_text_close(t, '}');
    return TD_OK;
}

/* Under the chain's lock: all of one state. */
static enum td_error put_account(struct node_text *t, struct node_chain *chain, struct proof *p)
{
    static const struct td_hash NONE;
    const struct exec_account *account = &p->account;
    struct td_p2_digest key;
    enum td_error err = node_chain_point_at(chain, p->number, &p->point);
    if (err == TD_OK)
        err = node_chain_account_at(chain, p->number, &p->addr, &p->account);
    if (err != TD_OK)
        return err;
    exec_key_account(&key, &p->addr);
    node_text_key(t, "address");
    node_text_hex(t, p->addr.b, TD_ADDR_BYTES);
    node_text_key(t, "balance");
    node_text_u256(t, &account->balance);
    node_text_key(t, "nonce");
    node_text_quantity(t, account->nonce);
    node_text_key(t, "codeHash");
    const bool exists =
        account->nonce != 0 || account->code_bytes != 0 || !exec_u256_is_zero(&account->balance);
    node_text_hex(t, exists ? account->code_hash.b : NONE.b, TD_HASH_BYTES);
    node_text_key(t, "storageHash"); /* accounts have no trees of their own */
    node_text_hex(t, NONE.b, TD_HASH_BYTES);
    node_text_key(t, "accountProof");
    err = put_proof(t, chain, p->number, false, &key);
    return err == TD_OK ? put_slots(t, chain, p) : err;
}

static bool read_slots(struct node_rpc_call *c, struct proof *p)
{
    const struct node_rpc_place at = {.argument = 1};
    const json_t *list = node_rpc_param(c, 1);
    if (!json_is_array(list))
        node_rpc_bad(c, at, "want an array of slots");
    else if (json_array_size(list) > PROOF_SLOTS_MAX)
        node_rpc_bad(c, at, "more than 1024 slots");
    if (c->done)
        return false;
    p->keys = list;
    p->slot_count = (uint32_t)json_array_size(list);
    p->slots = TD_ARENA_NEW(&c->worker->arena, struct exec_u256, p->slot_count);
    if (p->slots == NULL)
        node_rpc_fail_error(c, TD_E_NOSPACE, "arguments");
    for (uint32_t i = 0; i < p->slot_count && !c->done; i++)
        (void)node_rpc_read_key(c, at, json_array_get(list, i), &p->slots[i]);
    return !c->done;
}

/* Errors: those of yield_lock too.  Only a block that was named by a tag gives way to a newer. */
static enum td_error attempt_proof(struct node_rpc_call *c, struct proof *p, bool tag)
{
    struct node_chain *chain = c->rpc->backend.chain;
    node_chain_lock(chain);
    const uint64_t oldest = node_chain_oldest_proof(chain);
    if (tag && p->number < oldest)
        p->number = oldest;
    if (p->keeps_lock)
        p->deadline_ns = td_clock_mono_ns(p->clock) + PROOF_HOLD_NS;
    const enum td_error err = p->number < oldest ? TD_E_BUSY : put_account(&c->out, chain, p);
    node_chain_unlock(chain);
    return err;
}

static void get_proof(struct node_rpc_call *c)
{
    struct node_rpc_block_ref ref;
    struct proof p = {.clock = &c->rpc->backend.clock};
    if (!node_rpc_params(c, 2, 3) || !node_rpc_param_addr(c, 0, &p.addr) ||
        !node_rpc_param_state_block(c, 2, &ref) || !node_rpc_proof_number(c, &ref, &p.number) ||
        !read_slots(c, &p))
        return;
    const size_t start = c->out.len;
    enum td_error err = TD_E_BUSY;
    p.deadline_ns = td_clock_mono_ns(p.clock) + NODE_RPC_CALL_NS;
    for (uint32_t attempt = 1; attempt <= PROOF_ATTEMPTS && err == TD_E_BUSY; attempt++) {
        c->out.len = start;
        node_text_open(&c->out, '{');
        p.keeps_lock = attempt == PROOF_ATTEMPTS;
        err = attempt_proof(c, &p, ref.latest || ref.pending);
    }
    if (err == TD_OK)
        err = put_extension(c, &p);
    node_text_close(&c->out, '}');
    if (err == TD_E_BUSY)
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "state of block %" PRIu64 " is not available: this node keeps %s, and has "
                      "executed a newer block; ask for latest",
                      p.number, node_rpc_keeps(c));
    else if (err == TD_E_CANCELLED)
        node_rpc_fail(c, NODE_RPC_LIMIT, "the proof takes too long: ask for fewer slots");
    else
        node_rpc_fail_error(c, err, "state");
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_STATE[] = {
    {.name = "eth_getBalance", .prepare = get_balance},
    {.name = "eth_getCode", .prepare = get_code},
    {.name = "eth_getStorageAt", .prepare = get_storage},
    {.name = "eth_getStorageValues", .prepare = get_storage_values},
    {.name = "eth_getTransactionCount", .prepare = get_nonce, .loop = get_pending_nonce},
    {.name = "eth_getProof", .prepare = get_proof},
    {.name = "tandem_getDataMode", .prepare = get_data_mode},
    {.name = NULL},
};
