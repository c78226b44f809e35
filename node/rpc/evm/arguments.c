#include "node/rpc/evm/arguments.h"

#include <string.h>

#include "base/core/hex.h"
#include "executor/system.h"
#include "node/rpc/evm/recover.h"

/* One object being read: getters leave *out alone where the member is missing or null. */
struct object {
    struct node_rpc_call *c;
    size_t argument;
    const json_t *v;
};

static const json_t *member(const struct object *o, const char *name)
{
    return node_rpc_member(o->v, name);
}

static struct node_rpc_place place(const struct object *o, const char *name)
{
    return (struct node_rpc_place){o->argument, name};
}

static bool get_u256(const struct object *o, const char *name, struct exec_u256 *out)
{
    const json_t *v = member(o, name);
    return v != NULL && node_rpc_read_u256(o->c, place(o, name), v, out);
}

static bool get_u64(const struct object *o, const char *name, uint64_t *out)
{
    const json_t *v = member(o, name);
    return v != NULL && node_rpc_read_u64(o->c, place(o, name), v, out);
}

static bool get_addr(const struct object *o, const char *name, struct td_addr *out)
{
    const json_t *v = member(o, name);
    return v != NULL && node_rpc_read_addr(o->c, place(o, name), v, out);
}

static bool get_bytes(const struct object *o, const char *name, struct td_bytes *out)
{
    const json_t *v = member(o, name);
    return v != NULL && node_rpc_read_bytes(o->c, place(o, name), v, out);
}

/* Zeroed memory for `count` things, or an answer. */
static void *room(struct node_rpc_call *c, size_t count, size_t size)
{
    void *p = td_arena_get_array(&c->worker->arena, count, size, 8);
    if (p == NULL)
        node_rpc_fail_error(c, TD_E_NOSPACE, "arguments");
    return p;
}

/* ---- lists of a transaction */

static void read_access(const struct object *o, const json_t *v, struct exec_access *out)
{
    const struct node_rpc_place at = place(o, "accessList");
    const json_t *keys = node_rpc_member(v, "storageKeys");
    if (!json_is_object(v) || (keys != NULL && !json_is_array(keys))) {
        node_rpc_bad(o->c, at, "want objects with address and storageKeys");
        return;
    }
    if (!node_rpc_read_addr(o->c, at, node_rpc_member(v, "address"), &out->addr))
        return;
    size_t count = json_array_size(keys);
    struct exec_u256 *slots = room(o->c, count, sizeof *slots);
    for (size_t i = 0; i < count && !o->c->done; i++)
        (void)node_rpc_read_slot(o->c, at, json_array_get(keys, i), &slots[i]);
    out->slot_count = (uint32_t)count;
    out->slots = slots;
}

static void read_access_list(const struct object *o, struct exec_tx *out)
{
    const json_t *list = member(o, "accessList");
    if (list == NULL)
        return;
    if (!json_is_array(list)) {
        node_rpc_bad(o->c, place(o, "accessList"), "want an array");
        return;
    }
    size_t count = json_array_size(list);
    struct exec_access *access = room(o->c, count, sizeof *access);
    for (size_t i = 0; i < count && !o->c->done; i++)
        read_access(o, json_array_get(list, i), &access[i]);
    out->access = access;
    out->access_count = (uint32_t)count;
    out->type = 1;
}

static void read_authorization(const struct object *o, const json_t *v,
                               struct exec_authorization *out)
{
    const struct node_rpc_place at = place(o, "authorizationList");
    if (!json_is_object(v)) {
        node_rpc_bad(o->c, at, "want objects with chainId, address, nonce, yParity, r and s");
        return;
    }
    if (node_rpc_read_u256(o->c, at, node_rpc_member(v, "chainId"), &out->chain_id) &&
        node_rpc_read_addr(o->c, at, node_rpc_member(v, "address"), &out->addr) &&
        node_rpc_read_u64(o->c, at, node_rpc_member(v, "nonce"), &out->nonce) &&
        node_rpc_read_u256(o->c, at, node_rpc_member(v, "yParity"), &out->y_parity) &&
        node_rpc_read_u256(o->c, at, node_rpc_member(v, "r"), &out->r))
        (void)node_rpc_read_u256(o->c, at, node_rpc_member(v, "s"), &out->s);
}

static void read_authorizations(const struct object *o, struct exec_tx *out)
{
    const json_t *list = member(o, "authorizationList");
    if (list == NULL)
        return;
    size_t count = json_array_size(list);
    if (!json_is_array(list) || count > NODE_RPC_AUTHORIZATIONS_MAX) {
        node_rpc_bad(o->c, place(o, "authorizationList"), "want an array of at most 256");
        return;
    }
    out->auth = room(o->c, count, sizeof *out->auth);
    for (size_t i = 0; i < count && !o->c->done; i++)
        read_authorization(o, json_array_get(list, i), &out->auth[i]);
    out->auth_count = (uint32_t)count;
    out->type = 4;
    if (!o->c->done)
        node_rpc_recover_authorities(out, o->c->rpc->backend.secp);
}

/* ---- a transaction */

static void read_fees(const struct object *o, struct exec_tx *out)
{
    bool price = get_u256(o, "gasPrice", &out->fee_cap);
    if (price)
        out->tip_cap = out->fee_cap;
    bool cap = get_u256(o, "maxFeePerGas", &out->fee_cap);
    bool tip = get_u256(o, "maxPriorityFeePerGas", &out->tip_cap);
    if (price && (cap || tip))
        node_rpc_fail(o->c, NODE_RPC_SERVER,
                      "both gasPrice and (maxFeePerGas or maxPriorityFeePerGas) specified");
    if (cap || tip)
        out->type = 2;
}

/* `input` goes before `data`, its older name. */
static void read_data(const struct object *o, struct exec_tx *out)
{
    (void)get_bytes(o, "data", &out->data);
    (void)get_bytes(o, "input", &out->data);
}

/* `type` is not read: as in go-ethereum, it follows from the other members. */
static void refuse_blobs(const struct object *o)
{
    static const char *const BLOBS[] = {"blobVersionedHashes", "blobs", "commitments", "proofs"};
    struct exec_u256 blob_fee_cap; /* any covers no blobs */
    (void)get_u256(o, "maxFeePerBlobGas", &blob_fee_cap);
    for (size_t i = 0; i < sizeof BLOBS / sizeof BLOBS[0]; i++)
        if (!node_rpc_is_blank(member(o, BLOBS[i])))
            node_rpc_fail(o->c, NODE_RPC_SERVER,
                          "transaction type not supported: this chain has no blobs (%s)", BLOBS[i]);
}

/* Members that go-ethereum does not know pass, as they do there: libraries hand over their own
 * objects, and whole transactions with hash and signature. */
bool node_rpc_read_tx(struct node_rpc_call *c, size_t i, const json_t *v, struct exec_tx *out)
{
    const struct object o = {.c = c, .argument = i, .v = v};
    *out = (struct exec_tx){.type = 0};
    if (!json_is_object(o.v)) {
        node_rpc_bad(c, place(&o, NULL), "want a transaction object");
        return false;
    }
    refuse_blobs(&o);
    (void)get_addr(&o, "from", &out->sender);
    out->is_create = !get_addr(&o, "to", &out->to);
    (void)get_u64(&o, "gas", &out->gas_limit);
    (void)get_u256(&o, "value", &out->value);
    (void)get_u64(&o, "nonce", &out->nonce);
    out->has_chain_id = get_u64(&o, "chainId", &out->chain_id);
    read_access_list(&o, out);
    read_fees(&o, out);
    read_data(&o, out);
    if (!c->done)
        read_authorizations(&o, out);
    if (out->type == 4 && out->is_create)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", exec_tx_verdict_text(EXEC_TX_CREATE_NOT_ALLOWED));
    if (!c->done && out->has_chain_id && out->chain_id != c->rpc->backend.genesis->chain_id)
        node_rpc_fail(c, NODE_RPC_SERVER, "chainId does not match node's (have=%llu, want=%llu)",
                      (unsigned long long)out->chain_id,
                      (unsigned long long)c->rpc->backend.genesis->chain_id);
    return !c->done;
}

/* ---- state overrides */

void node_rpc_fail_override(struct node_rpc_call *c, const struct td_addr *addr, const char *fault)
{
    char name[TD_ADDR_TEXT_BYTES];
    td_addr_print(name, addr);
    node_rpc_fail(c, NODE_RPC_SERVER, "account %s %s", name, fault);
}

static void read_override_slots(const struct object *o, const char *name, struct exec_override *out,
                                uint32_t *budget)
{
    const json_t *map = member(o, name);
    const char *key;
    json_t *value;
    if (map == NULL)
        return;
    if (!json_is_object(map) || json_object_size(map) > *budget) {
        node_rpc_bad(o->c, place(o, name),
                     json_is_object(map) ? "more than 4096 slots" : "want an object of slots");
        return;
    }
    *budget -= (uint32_t)json_object_size(map);
    struct exec_override_slot *slots = room(o->c, json_object_size(map), sizeof *slots);
    json_object_foreach((json_t *)(uintptr_t)map, key, value)
    {
        json_t *slot = json_string(key);
        if (slot == NULL)
            node_rpc_fail_error(o->c, TD_E_NOMEM, "arguments");
        if (o->c->done ||
            !node_rpc_read_slot(o->c, place(o, name), slot, &slots[out->slot_count].slot) ||
            !node_rpc_read_slot(o->c, place(o, name), value, &slots[out->slot_count].value)) {
            json_decref(slot);
            return;
        }
        json_decref(slot);
        out->slot_count++;
    }
    out->slots = slots;
}

static void read_override(const struct object *o, struct exec_override *out,
                          struct node_rpc_move *move, uint32_t *budget)
{
    if (!json_is_object(o->v) && !json_is_null(o->v)) {
        node_rpc_bad(o->c, place(o, NULL), "want an object per account");
        return;
    }
    move->given = get_addr(o, "movePrecompileToAddress", &move->to);
    out->has_balance = get_u256(o, "balance", &out->balance);
    out->has_nonce = get_u64(o, "nonce", &out->nonce);
    out->has_code = get_bytes(o, "code", &out->code);
    if (out->code.len > EXEC_OVERRIDE_CODE_BYTES_MAX)
        node_rpc_bad(o->c, place(o, "code"), "more than 1 MiB");
    if (out->has_code && exec_system_is(&out->addr))
        node_rpc_bad(o->c, place(o, "code"), "a system contract cannot be replaced");
    out->whole_state = member(o, "state") != NULL;
    if (out->whole_state && member(o, "stateDiff") != NULL)
        node_rpc_fail_override(o->c, &out->addr, "has both 'state' and 'stateDiff'");
    if (!o->c->done)
        read_override_slots(o, out->whole_state ? "state" : "stateDiff", out, budget);
}

bool node_rpc_read_overrides(struct node_rpc_call *c, size_t i, const json_t *map,
                             struct node_rpc_overrides *out)
{
    const struct node_rpc_place at = {.argument = i};
    uint32_t budget = EXEC_OVERRIDE_SLOTS_MAX;
    const char *key;
    json_t *value;
    *out = (struct node_rpc_overrides){.count = 0};
    if (c->done || map == NULL)
        return !c->done;
    if (!json_is_object(map) || json_object_size(map) > EXEC_OVERRIDES_MAX) {
        node_rpc_bad(c, at, "want an object of at most 256 accounts");
        return false;
    }
    out->list = room(c, json_object_size(map), sizeof *out->list);
    out->moves = room(c, json_object_size(map), sizeof *out->moves);
    json_object_foreach((json_t *)(uintptr_t)map, key, value)
    {
        if (c->done)
            return false;
        struct exec_override *x = &out->list[out->count++];
        const struct object o = {.c = c, .argument = i, .v = value};
        if (td_hex_decode_fixed(x->addr.b, TD_ADDR_BYTES, TD_HEX_PREFIXED, key, strlen(key)) !=
            TD_OK)
            node_rpc_bad(c, at, "want addresses for keys, 0x and 40 hex digits");
        else
            read_override(&o, x, &out->moves[out->count - 1u], &budget);
    }
    return !c->done;
}

/* ---- block overrides */

/* Which of a member's two names is used; `old` is go-ethereum's earlier one. */
static const char *spelling(const struct object *o, const char *name, const char *old)
{
    const json_t *v = member(o, name), *other = member(o, old);
    if (v != NULL && other != NULL && !json_equal(v, other))
        node_rpc_fail(o->c, NODE_RPC_PARAMS, "invalid argument %zu: %s and %s differ", o->argument,
                      name, old);
    return v != NULL ? name : old;
}

bool node_rpc_read_block_overrides(struct node_rpc_call *c, size_t i, const json_t *map,
                                   struct exec_block_env *env, struct node_rpc_overridden *out)
{
    const struct object o = {.c = c, .argument = i, .v = map};
    struct exec_u256 difficulty; /* no instruction reads it since the merge */
    struct td_hash randao;
    *out = (struct node_rpc_overridden){.number = false};
    const bool beacon = member(&o, "beaconRoot") != NULL;
    if (beacon || !node_rpc_is_blank(member(&o, "withdrawals")))
        node_rpc_fail(
            c, NODE_RPC_SERVER,
            "block override \"%s\" is not supported for this RPC method: this chain has none",
            beacon ? "beaconRoot" : "withdrawals");
    if (!node_rpc_object(c, place(&o, NULL), map))
        return false;
    out->number = get_u64(&o, "number", &env->number);
    (void)get_u256(&o, "difficulty", &difficulty);
    (void)get_u64(&o, "time", &env->timestamp);
    (void)get_u64(&o, "gasLimit", &env->gas_limit);
    (void)get_addr(&o, spelling(&o, "feeRecipient", "coinbase"), &env->coinbase);
    const char *name = spelling(&o, "prevRandao", "random");
    if (member(&o, name) != NULL &&
        node_rpc_read_hash(c, place(&o, name), member(&o, name), &randao))
        exec_u256_from_be(&env->prev_randao, randao.b, TD_HASH_BYTES);
    out->base_fee = get_u256(&o, spelling(&o, "baseFeePerGas", "baseFee"), &env->base_fee);
    (void)get_u256(&o, "blobBaseFee", &env->blob_base_fee);
    return !c->done;
}
