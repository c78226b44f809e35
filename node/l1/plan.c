#include "node/l1/plan.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/core/poseidon2.h"
#include "base/core/rlp.h"
#include "base/host/mem.h"
#include "node/json/json.h"
#include "node/l1/hub.h"
#include "settlement/client/abi.h"

#define PLAN_BYTES ((size_t)4 << 20)
/* settlement/contracts/Program.sol: of the verifying key. */
#define PAGES_MAX 6u
#define PAGE_BYTES 24575u
#define DAY_S 86400u

/* ---- what L1 computes, too */

void node_l1_created(struct td_addr *out, const struct td_addr *account, uint64_t nonce)
{
    uint8_t bytes[32];
    struct td_writer w;
    struct td_hash hash;
    td_writer_init(&w, bytes, sizeof bytes);
    td_rlp_put_list(&w, 1u + TD_ADDR_BYTES + td_rlp_u64_size(nonce));
    td_rlp_put_bytes(&w, account->b, TD_ADDR_BYTES);
    td_rlp_put_u64(&w, nonce);
    TD_ASSERT(w.err == TD_OK);
    td_keccak256(&hash, bytes, w.len);
    memcpy(out->b, hash.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
}

const struct td_addr NODE_L1_CREATE2_DEPLOYER = {{0x4e, 0x59, 0xb4, 0x48, 0x47, 0xb3, 0x79,
                                                  0x57, 0x85, 0x88, 0x92, 0x0c, 0xa7, 0x8f,
                                                  0xbf, 0x26, 0xc0, 0xb4, 0x95, 0x6c}};

/* Where the deployer puts what it is sent: a salt, then init code (EIP-1014). */
static void created_by_deployer(struct td_addr *out, struct td_bytes sent)
{
    static const uint8_t TAG = 0xff;
    struct td_keccak k;
    struct td_hash hash;
    td_keccak256(&hash, sent.ptr + L1_ABI_WORD, sent.len - L1_ABI_WORD);
    td_keccak_init(&k);
    td_keccak_update(&k, &TAG, 1);
    td_keccak_update(&k, NODE_L1_CREATE2_DEPLOYER.b, TD_ADDR_BYTES);
    td_keccak_update(&k, sent.ptr, L1_ABI_WORD);
    td_keccak_update(&k, hash.b, TD_HASH_BYTES);
    td_keccak_final(&k, &hash);
    memcpy(out->b, hash.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
}

void node_l1_registration_digest(struct td_hash *out, uint64_t l1_chain_id,
                                 const struct td_addr *registry, const struct td_addr *owner)
{
    struct td_hash separator, type, inner;
    struct td_eip712_struct s;
    td_eip712_domain_hash(&separator, &(struct td_eip712_domain){.has_chain_id = true,
                                                                 .chain_id = l1_chain_id,
                                                                 .verifying_contract = registry});
    td_eip712_typehash(&type, "Register(address owner)");
    td_eip712_struct_init(&s, &type);
    td_eip712_put_addr(&s, owner);
    td_eip712_struct_final(&s, &inner);
    td_eip712_digest(out, &separator, &inner);
}

bool node_l1_registration_signer(struct td_secp_signer *out, const struct td_secp *secp,
                                 const struct td_hash *digest, const struct node_l1_registration *r)
{
    struct td_secp_signed item = {.digest = *digest, .parity = r->sig.b[32] >> 7};
    memcpy(item.r, r->sig.b, 32);
    memcpy(item.s, r->sig.b + 32, 32);
    item.s[0] &= 0x7f;
    return td_secp_recover_many(secp, NULL, out, &item, 1) == 1;
}

void node_l1_delays(struct node_l1_delays *out, const struct node_genesis *g)
{
    *out = (struct node_l1_delays){.finality = DAY_S / 2u,
                                   .forced = DAY_S,
                                   .stall = 3u * DAY_S,
                                   .unbond = 21u * DAY_S,
                                   .upgrade = 21u * DAY_S};
    if (g->development)
        *out = (struct node_l1_delays){
            .finality = 10, .forced = DAY_S, .stall = 3600, .unbond = 60, .upgrade = 60};
}

/* ---- steps */

struct making {
    struct node_l1_plan *p;
    const struct node_l1_plan_input *in;
    char *text;
    bool by_deployer;          /* every step creates, through NODE_L1_CREATE2_DEPLOYER */
    struct td_arena_mark mark; /* before it, */
    struct td_writer w;        /* the call being written */
};

/* The next transaction; its data is written to m->w until `end`. */
static void begin(struct making *m)
{
    size_t room = L1_TX_BYTES_MAX;
    m->mark = td_arena_mark(&m->p->arena);
    uint8_t *at = td_arena_get(&m->p->arena, room, 8);
    td_writer_init(&m->w, at, at == NULL ? 0 : room);
    if (m->by_deployer)
        l1_abi_number(&m->w, 0); /* the salt */
}

static enum td_error end(struct making *m, const char *name, struct l1_call call, bool waits)
{
    struct node_l1_step *s = &m->p->steps[m->p->count];
    if (m->w.err != TD_OK)
        return TD_E_NOMEM;
    TD_ASSERT(m->p->count < NODE_L1_STEPS_MAX);
    td_arena_rewind(&m->p->arena, m->mark);
    TD_ASSERT(td_arena_get(&m->p->arena, m->w.len, 8) == m->w.ptr);
    call.data = td_bytes_of(m->w.ptr, m->w.len);
    *s = (struct node_l1_step){.call = call, .waits = waits, .creates = call.create};
    snprintf(s->name, sizeof s->name, "%s", name);
    if (m->by_deployer) {
        s->call.create = false;
        s->call.to = NODE_L1_CREATE2_DEPLOYER;
        created_by_deployer(&s->created, call.data);
    } else if (call.create) {
        node_l1_created(&s->created, &m->in->account, m->p->count);
    }
    m->p->count++;
    return TD_OK;
}

/* Of the step that was just made. */
static void needs(struct making *m, struct node_l1_work work)
{
    m->p->steps[m->p->count - 1u].work = work;
}

static struct td_addr at(const struct making *m, uint64_t nonce)
{
    struct td_addr a;
    node_l1_created(&a, &m->in->account, nonce);
    return a;
}

/* A contract's code, as forge left it; its constructor's arguments come next. */
static enum td_error code(struct making *m, const char *source, const char *name)
{
    char path[4096];
    json_error_t where;
    size_t len = 0;
    begin(m);
    snprintf(path, sizeof path, "%s/%s.sol/%s.json", m->in->contracts, source, name);
    json_t *root = node_json_load_file(path, 0, &where);
    const char *hex =
        json_string_value(json_object_get(json_object_get(root, "bytecode"), "object"));
    enum td_error err = root == NULL ? TD_E_NOTFOUND : TD_E_MALFORMED;
    if (hex != NULL && m->w.cap > 0)
        err = td_hex_decode(m->w.ptr + m->w.len, m->w.cap - m->w.len, &len, TD_HEX_PREFIXED, hex,
                            strlen(hex));
    if (err == TD_OK && len > 0)
        (void)td_put_space(&m->w, len);
    else
        snprintf(m->text, NODE_L1_PLAN_TEXT_BYTES, "%.200s: %s", path,
                 root == NULL ? where.text : "no contract that can be deployed");
    json_decref(root);
    return err == TD_OK && len == 0 ? TD_E_MALFORMED : err;
}

static const struct l1_call CREATE = {.create = true};

/* ---- contracts */

/* Nonces 0 to 3. */
static enum td_error add_hubs(struct making *m, const struct node_l1_delays *delays)
{
    const struct td_addr timelock = at(m, 0), verifiers = at(m, 1), messages = at(m, 2);
    enum td_error err = code(m, "Timelock", "Timelock");
    if (err == TD_OK) {
        l1_abi_number(&m->w, delays->upgrade);
        l1_abi_number(&m->w, 3 * L1_ABI_WORD); /* proposers */
        l1_abi_number(&m->w, 5 * L1_ABI_WORD); /* executors: */
        l1_abi_number(&m->w, 1);
        l1_abi_address(&m->w, &m->in->governor);
        l1_abi_number(&m->w, 1);
        l1_abi_number(&m->w, 0); /* anyone */
        err = end(m, "timelock", CREATE, false);
    }
    if (err == TD_OK && (err = code(m, "VerifierHub", "VerifierHub")) == TD_OK) {
        l1_abi_address(&m->w, &m->in->account); /* for now */
        err = end(m, "verifier hub", CREATE, false);
    }
    if (err == TD_OK && (err = code(m, "MessageHub", "MessageHub")) == TD_OK) {
        l1_abi_address(&m->w, &m->in->account);
        err = end(m, "message hub", CREATE, false);
    }
    if (err == TD_OK && (err = code(m, "Chain", "Chain")) == TD_OK) {
        l1_abi_address(&m->w, &verifiers);
        l1_abi_address(&m->w, &messages);
        l1_abi_address(&m->w, &timelock);
        err = end(m, "chain's code", CREATE, false);
    }
    return err;
}

/* Nonces 4 and 5. */
static enum td_error add_chain(struct making *m, const struct node_l1_delays *delays)
{
    const struct td_addr timelock = at(m, 0), logic = at(m, 3), chain = at(m, NODE_L1_CHAIN_NONCE);
    uint8_t call[4u + L1_ABI_WORD];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    l1_abi_function(&w, "initialize(address)");
    l1_abi_address(&w, &m->in->account);
    TD_ASSERT(w.err == TD_OK && m->p->count == NODE_L1_CHAIN_NONCE);
    enum td_error err = code(m, "TransparentUpgradeableProxy", "TransparentUpgradeableProxy");
    if (err == TD_OK) {
        l1_abi_address(&m->w, &logic);
        l1_abi_address(&m->w, &timelock);
        l1_abi_number(&m->w, 3 * L1_ABI_WORD);
        l1_abi_bytes(&m->w, td_bytes_of(call, w.len));
        err = end(m, "chain", CREATE, true);
        needs(m, (struct node_l1_work){20000, 5, 2, 2330});
    }
    if (err == TD_OK && (err = code(m, "ValidatorRegistry", "ValidatorRegistry")) == TD_OK) {
        uint8_t unit[TD_WEI_BYTES];
        td_wei_encode(unit, &m->in->stake_unit);
        l1_abi_address(&m->w, &chain);
        td_put_bytes(&m->w, unit, sizeof unit);
        l1_abi_number(&m->w, delays->unbond);
        l1_abi_number(&m->w, m->in->genesis->validators_max);
        err = end(m, "registry", CREATE, false);
    }
    return err;
}

/* The key as code that never runs: STOP, then its bytes. */
static enum td_error add_page(struct making *m, uint32_t page, size_t page_bytes)
{
    static const uint8_t COPY[] = {0x80, 0x60, 0x0a, 0x5f, 0x39, 0x5f, 0xf3, 0x00};
    struct td_bytes key = m->in->key;
    size_t from = (size_t)page * page_bytes;
    size_t len = key.len - from < page_bytes ? key.len - from : page_bytes;
    char name[32];
    snprintf(name, sizeof name, "key page %u", (unsigned)page);
    begin(m);
    /* PUSH2 length, DUP1, PUSH1 10, PUSH0, CODECOPY, PUSH0, RETURN. */
    td_put_u8(&m->w, 0x61);
    td_put_u8(&m->w, (uint8_t)((len + 1u) >> 8));
    td_put_u8(&m->w, (uint8_t)(len + 1u));
    td_put_bytes(&m->w, COPY, sizeof COPY);
    td_put_bytes(&m->w, key.ptr + from, len);
    return end(m, name, CREATE, false);
}

/* The fewest pages of equal size that keep invariant 4, as far as PAGES_MAX allows. */
static uint32_t page_count(size_t key_bytes, size_t check_bytes)
{
    const size_t most = check_bytes < PAGE_BYTES ? check_bytes : PAGE_BYTES;
    const size_t pages = (key_bytes + most - 1u) / most;
    return pages < PAGES_MAX ? (uint32_t)pages : PAGES_MAX;
}

static enum td_error add_verifier(struct making *m)
{
    const size_t key_bytes = m->in->key.len;
    const struct node_l1_step *made = &m->p->steps[m->p->count]; /* both checks, the pages */
    struct td_hash digest;
    if (key_bytes == 0 || key_bytes > (size_t)PAGES_MAX * PAGE_BYTES) {
        snprintf(m->text, NODE_L1_PLAN_TEXT_BYTES, "the verifying key has %zu bytes",
                 m->in->key.len);
        return TD_E_RANGE;
    }
    enum td_error err = code(m, "Header", "HeaderCheck");
    if (err == TD_OK)
        err = end(m, "header check", CREATE, false);
    if (err == TD_OK && (err = code(m, "Query", "QueryCheck")) == TD_OK)
        err = end(m, "query check", CREATE, false);
    if (err != TD_OK)
        return err;
    const size_t check = made[0].call.data.len > made[1].call.data.len ? made[0].call.data.len
                                                                       : made[1].call.data.len;
    const uint32_t pages = page_count(key_bytes, check);
    for (uint32_t i = 0; i < pages && err == TD_OK; i++)
        err = add_page(m, i, (key_bytes + pages - 1u) / pages);
    if (err != TD_OK || (err = code(m, "ProofVerifier", "FinalVerifier")) != TD_OK)
        return err;
    td_keccak256(&digest, m->in->key.ptr, m->in->key.len);
    l1_abi_address(&m->w, &made[0].created);
    l1_abi_address(&m->w, &made[1].created);
    l1_abi_number(&m->w, 4 * L1_ABI_WORD);
    l1_abi_hash(&m->w, &digest);
    l1_abi_number(&m->w, pages);
    for (uint32_t i = 0; i < pages; i++)
        l1_abi_address(&m->w, &made[2u + i].created);
    err = end(m, "proof verifier", CREATE, true);
    needs(m, (struct node_l1_work){25000, 0, 1, 4818});
    return err;
}

/* ---- what they know */

static enum td_error add_entry(struct making *m, const char *name, uint64_t version,
                               const struct td_addr *verifier)
{
    const struct td_addr hub = at(m, 1);
    struct node_l1_operation op;
    node_l1_operation_add(&op, &hub, version, verifier, &m->in->list, &m->in->blocks);
    begin(m);
    td_put_bytes(&m->w, op.data, op.len);
    const enum td_error err = end(m, name, (struct l1_call){.to = hub}, true);
    needs(m, (struct node_l1_work){.gas = 15000, .slots = 5});
    return err;
}

static enum td_error give_away(struct making *m, const char *name, uint64_t nonce)
{
    const struct td_addr timelock = at(m, 0);
    begin(m);
    l1_abi_function(&m->w, "transferOwnership(address)");
    l1_abi_address(&m->w, &timelock);
    const enum td_error err = end(m, name, (struct l1_call){.to = at(m, nonce)}, false);
    needs(m, (struct node_l1_work){.gas = 7500});
    return err;
}

/* Both hubs, before and after they are the timelock's.  The step before made the verifier. */
static enum td_error add_knowledge(struct making *m)
{
    const struct td_addr *verifier = &m->p->steps[m->p->count - 1u].created;
    const struct td_addr chain = at(m, NODE_L1_CHAIN_NONCE);
    begin(m);
    l1_abi_function(&m->w, "enroll(uint64,address)");
    l1_abi_number(&m->w, m->in->genesis->chain_id);
    l1_abi_address(&m->w, &chain);
    enum td_error err = end(m, "enroll the chain", (struct l1_call){.to = at(m, 2)}, false);
    needs(m, (struct node_l1_work){.gas = 5000, .slots = 1});
    if (err == TD_OK)
        err = add_entry(m, "add the verifier", NODE_L1_PROVEN_VERSION, verifier);
    /* `commit` wants an entry for each batch's version, and the guest executes both. */
    if (err == TD_OK && m->in->genesis->version == 1)
        err = add_entry(m, "admit version 1", 1, verifier);
    if (err == TD_OK)
        err = give_away(m, "verifier hub's owner", 1);
    return err == TD_OK ? give_away(m, "message hub's owner", 2) : err;
}

static enum td_error add_validators(struct making *m, const struct td_secp *secp)
{
    const struct bft_set *set = &m->in->genesis->set;
    const struct td_addr registry = at(m, NODE_L1_REGISTRY_NONCE);
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < set->count && err == TD_OK; i++) {
        const struct node_l1_registration *r = &m->in->registrations[i];
        struct l1_call call = {.to = registry};
        struct td_secp_signer who;
        struct td_hash digest;
        char name[32];
        node_l1_registration_digest(&digest, m->in->genesis->l1_chain_id, &registry, &r->owner);
        if (!node_l1_registration_signer(&who, secp, &digest, r) ||
            !td_addr_eq(&who.addr, &set->v[i].addr) ||
            td_wei_mul_u64(&call.value, &m->in->stake_unit, set->v[i].stake, 0) != TD_OK) {
            snprintf(m->text, NODE_L1_PLAN_TEXT_BYTES, "validator %u: not its registration",
                     (unsigned)i);
            return TD_E_MALFORMED;
        }
        begin(m);
        l1_abi_function(&m->w, "register(address,bytes32,bytes32,bytes32,bytes32,address)");
        l1_abi_address(&m->w, &r->owner);
        td_put_bytes(&m->w, who.xy, sizeof who.xy);
        td_put_bytes(&m->w, r->sig.b, sizeof r->sig.b);
        l1_abi_number(&m->w, 0);
        snprintf(name, sizeof name, "validator %u", (unsigned)i);
        err = end(m, name, call, i == 1); /* the first one fills more slots */
        needs(m, (struct node_l1_work){.gas = 20000, .slots = i == 0 ? 5 : 3});
    }
    return err;
}

static enum td_error add_set(struct making *m)
{
    const struct bft_set *set = &m->in->genesis->set;
    enum td_error err = TD_OK;
    begin(m);
    l1_abi_function(&m->w, "seal(address[])");
    l1_abi_number(&m->w, L1_ABI_WORD);
    l1_abi_number(&m->w, set->count);
    for (uint32_t i = 0; i < set->count; i++)
        l1_abi_address(&m->w, &set->v[i].addr);
    err =
        end(m, "seal the validators", (struct l1_call){.to = at(m, NODE_L1_REGISTRY_NONCE)}, true);
    needs(m, (struct node_l1_work){40000 + 6000 * set->count, 2, 1, 61 * set->count});
    const uint32_t gifts = set->count + m->in->candidates.count;
    for (uint32_t i = 0; i < gifts && err == TD_OK && !td_wei_is_zero(&m->in->gift); i++) {
        char name[32];
        const struct td_addr to = i < set->count ? m->in->registrations[i].owner
                                                 : m->in->candidates.accounts[i - set->count];
        snprintf(name, sizeof name, "gas for validator %u", (unsigned)i);
        begin(m);
        err = end(m, name, (struct l1_call){.to = to, .value = m->in->gift}, false);
    }
    return err;
}

static void put_u256(struct td_writer *w, const struct exec_u256 *v)
{
    struct td_wei wei;
    uint8_t bytes[TD_WEI_BYTES];
    memcpy(wei.limb, v->w, sizeof wei.limb);
    td_wei_encode(bytes, &wei);
    td_put_bytes(w, bytes, sizeof bytes);
}

/* Genesis of IChain.sol.  No data is asked for: a batch's may be more than a transaction takes, and
 * blobs are not there yet. */
static enum td_error add_start(struct making *m, const struct node_l1_delays *delays)
{
    const struct node_genesis *g = m->in->genesis;
    const struct exec_chain *p = &g->params;
    const struct td_addr registry = at(m, NODE_L1_REGISTRY_NONCE);
    begin(m);
    l1_abi_function(&m->w,
                    "start((uint64,uint64,bytes32,bytes32,uint256,(bytes32,uint64,uint64,uint256,"
                    "uint64,uint64,uint64,address),(uint64,uint32,uint32,uint32,uint64,bool)),"
                    "address)");
    l1_abi_number(&m->w, g->chain_id);
    l1_abi_number(&m->w, g->timestamp_ms / 1000u);
    l1_abi_hash(&m->w, &g->genesis_hash);
    l1_abi_hash(&m->w, &g->state_commitment);
    l1_abi_number(&m->w, 0); /* the set sealed above */
    l1_abi_hash(&m->w, &g->config_hash);
    l1_abi_number(&m->w, p->gas_limit);
    l1_abi_number(&m->w, p->native_limit);
    put_u256(&m->w, &p->base_fee_min);
    l1_abi_number(&m->w, p->prices.native_per_gas);
    l1_abi_number(&m->w, p->prices.gas_per_pubdata_byte);
    l1_abi_number(&m->w, p->prices.tx_native_max);
    l1_abi_address(&m->w, &p->fee_vault);
    l1_abi_number(&m->w, g->epoch_length);
    l1_abi_number(&m->w, delays->finality);
    l1_abi_number(&m->w, delays->forced);
    l1_abi_number(&m->w, delays->stall);
    l1_abi_number(&m->w, exec_u256_u64_or_max(&g->base_fee));
    l1_abi_number(&m->w, 0);
    l1_abi_address(&m->w, &registry);
    const enum td_error err =
        end(m, "start the chain", (struct l1_call){.to = at(m, NODE_L1_CHAIN_NONCE)}, true);
    needs(m, (struct node_l1_work){.gas = 40000, .slots = 12});
    return err;
}

/* ---- the plan */

enum td_error node_l1_plan_init(struct node_l1_plan *out, const struct node_l1_plan_input *in,
                                char text[NODE_L1_PLAN_TEXT_BYTES])
{
    struct making m = {.p = out, .in = in, .text = text};
    struct node_l1_delays delays;
    node_l1_delays(&delays, in->genesis);
    snprintf(text, NODE_L1_PLAN_TEXT_BYTES, "no memory for the contracts");
    out->count = 0;
    struct td_secp *secp = td_secp_new();
    enum td_error err = secp == NULL ? TD_E_NOMEM : td_mem_arena_new(&out->arena, PLAN_BYTES);
    if (err != TD_OK) {
        td_secp_free(secp);
        return err;
    }
    err = add_hubs(&m, &delays);
    if (err == TD_OK)
        err = add_chain(&m, &delays);
    if (err == TD_OK)
        err = add_verifier(&m);
    if (err == TD_OK)
        err = add_knowledge(&m);
    if (err == TD_OK && in->registrations != NULL)
        err = add_validators(&m, secp);
    if (err == TD_OK && in->registrations != NULL)
        err = add_set(&m);
    if (err == TD_OK && in->registrations != NULL)
        err = add_start(&m, &delays);
    if (err != TD_OK)
        node_l1_plan_free(out);
    td_secp_free(secp);
    return err;
}

enum td_error node_l1_plan_verifier(struct node_l1_plan *out, const char *contracts,
                                    struct td_bytes key, char text[NODE_L1_PLAN_TEXT_BYTES])
{
    const struct node_l1_plan_input in = {.contracts = contracts, .key = key};
    struct making m = {.p = out, .in = &in, .text = text, .by_deployer = true};
    snprintf(text, NODE_L1_PLAN_TEXT_BYTES, "no memory for the contracts");
    out->count = 0;
    enum td_error err = td_mem_arena_new(&out->arena, PLAN_BYTES);
    if (err == TD_OK && (err = add_verifier(&m)) != TD_OK)
        node_l1_plan_free(out);
    return err;
}

void node_l1_plan_free(struct node_l1_plan *p)
{
    td_mem_arena_free(&p->arena);
    p->count = 0;
}
