#include "cli/deploy/equip.h"

#include <inttypes.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "l1/calls/pinned.h"
#include "settlement/client/submit.h"

/* The deployer's creation.  Its signature is made up, so nobody has the key of its sender, and it
 * has no chain id, so it gives the same address everywhere. */
static const char KEYLESS[] =
    "f8a58085174876e800830186a08080b853604580600e600039806000f350fe7fffffffffffffffffffffffffffffff"
    "ffffffffffffffffffffffffffffffffe03601600081602082378035828234f58015156039578182fd5b8082525050"
    "506014600cf31ba02222222222222222222222222222222222222222222222222222222222222222a0222222222222"
    "2222222222222222222222222222222222222222222222222222";
static const struct td_addr KEYLESS_SENDER = {{0x3f, 0xab, 0x18, 0x46, 0x22, 0xdc, 0x19,
                                               0xb6, 0x10, 0x93, 0x49, 0xb9, 0x48, 0x11,
                                               0x49, 0x3b, 0xf2, 0xa4, 0x53, 0x62}};
#define KEYLESS_BYTES 167u
#define KEYLESS_CODE_AT 17u
#define KEYLESS_CODE_BYTES 83u
#define KEYLESS_GAS 100000u
#define KEYLESS_PRICE UINT64_C(100000000000) /* wei per gas */

_Static_assert(NODE_PINNED_CREATION_BYTES <= SESSION_CALLDATA_BYTES, "a creation fits a session");

struct layer {
    struct l1_session *s;
    struct l1_rpc *rpc;
    const char *name;
    uint64_t l1_chain_id;
    /* Of the last has_code. */
    struct l1_head head;
    struct td_hash code_hash;
};

static bool has_code(struct layer *at, const struct td_addr *address, bool *out)
{
    for (;;) {
        uint8_t code[NODE_PINNED_CREATION_BYTES];
        size_t len = 0;
        enum td_error err = l1_rpc_head(at->rpc, L1_LATEST, &at->head);
        if (err == TD_OK)
            err = l1_rpc_code(at->rpc, address, &at->head, code, sizeof code, &len);
        *out = err == TD_E_NOSPACE || len > 0;
        td_keccak256(&at->code_hash, code, err == TD_OK ? len : 0);
        if (err == TD_OK || err == TD_E_NOSPACE)
            return true;
        if (!session_retry(at->s, at->rpc))
            return false;
    }
}

/* A refusal is no failure: somebody else may have been first, and the caller looks at the code. */
static bool send(struct layer *at, const char *what, const struct l1_call *call, bool last)
{
    struct session_step step = {
        .name = what, .on_l2 = at->rpc == at->s->l2, .preparatory = !last, .call = *call};
    return session_try(at->s, &step);
}

/* ---- the deployer */

static bool fund_keyless(struct layer *at)
{
    const struct td_wei needs = td_wei_of_u64(KEYLESS_GAS * KEYLESS_PRICE);
    struct l1_call call = {.to = KEYLESS_SENDER};
    struct td_wei has;
    while (l1_rpc_balance(at->rpc, &KEYLESS_SENDER, &at->head, &has) != TD_OK)
        if (!session_retry(at->s, at->rpc))
            return false;
    return td_wei_sub(&call.value, &needs, &has) != TD_OK || td_wei_is_zero(&call.value) ||
           send(at, "deployer's gas", &call, false);
}

/* The transaction has one chance: if it fails in a block, its nonce is gone for ever. */
static bool check_keyless(struct layer *at, const uint8_t keyless[KEYLESS_BYTES])
{
    const struct l1_rpc_call call = {
        .from = at->s->account,
        .create = true,
        .data = td_bytes_of(keyless + KEYLESS_CODE_AT, KEYLESS_CODE_BYTES)};
    struct l1_estimate e;
    uint64_t nonce;
    while (l1_rpc_nonce(at->rpc, &KEYLESS_SENDER, &at->head, &nonce) != TD_OK ||
           l1_rpc_estimate(at->rpc, &call, &at->head, &e) != TD_OK)
        if (!session_retry(at->s, at->rpc))
            return false;
    if (nonce != 0 || e.gas > KEYLESS_GAS)
        return session_fail(at->s, NODE_EXIT_CHECK_FAILED,
                            "%s cannot get the CREATE2 deployer: its only transaction %s\nFast "
                            "transfers and exported tokens need a chain that has it in its genesis",
                            at->name,
                            nonce != 0 ? "has failed there" : "has too little gas for its prices");
    return at->head.base_fee <= KEYLESS_PRICE ||
           session_fail(at->s, NODE_EXIT_CHECK_FAILED,
                        "the CREATE2 deployer's transaction pays 100 gwei, and %s asks %" PRIu64
                        "\nRun this again when the base fee has fallen",
                        at->name, at->head.base_fee / 1000000000u);
}

static bool provide_deployer(struct layer *at)
{
    uint8_t keyless[KEYLESS_BYTES];
    uint64_t cap;
    bool there;
    TD_ASSERT(td_hex_decode_fixed(keyless, sizeof keyless, TD_HEX_BARE, KEYLESS,
                                  sizeof KEYLESS - 1u) == TD_OK);
    if (!has_code(at, &NODE_L1_CREATE2_DEPLOYER, &there))
        return false;
    if (there)
        return true;
    if (!check_keyless(at, keyless) || !fund_keyless(at))
        return false;
    while (!there) {
        const enum l1_verdict verdict =
            l1_rpc_submit(at->rpc, td_bytes_of(keyless, sizeof keyless), &cap);
        if (verdict == L1_TX_OTHER)
            return session_fail(at->s, NODE_EXIT_CHECK_FAILED,
                                "%s refuses the CREATE2 deployer's transaction: %s\nName an "
                                "endpoint that takes transactions without a chain id",
                                at->name, l1_rpc_why(at->rpc));
        if (session_wait(at->s, "the CREATE2 deployer on %s", at->name) >= L1_STALL_S)
            return session_fail(at->s, NODE_EXIT_UNAVAILABLE,
                                "no block of %s has the CREATE2 deployer's transaction\nRun the "
                                "same command again: it continues",
                                at->name);
        if (!has_code(at, &NODE_L1_CREATE2_DEPLOYER, &there))
            return false;
    }
    session_say(at->s, "the CREATE2 deployer is on %s", at->name);
    return true;
}

/* ---- the contracts */

static bool ensure_deployed(struct layer *at, enum node_pinned which)
{
    struct l1_session *s = at->s;
    const char *name = NODE_PINNED_NAMES[which];
    const struct l1_call call = {
        .to = NODE_L1_CREATE2_DEPLOYER,
        .data = node_pinned_creation(s->calldata, which, at->l1_chain_id, &s->contract)};
    const struct td_addr address = node_l1_created_by_deployer(call.data);
    char text[TD_ADDR_TEXT_BYTES], creation[32];
    bool there;
    snprintf(creation, sizeof creation, "creation of %s", name);
    td_addr_print(text, &address);
    session_put_address(s->result, which == NODE_PINNED_ADVANCE ? "advance" : "lockbox", &address);
    if (!has_code(at, &address, &there))
        return false;
    if (!there &&
        !(provide_deployer(at) && send(at, creation, &call, which + 1 == NODE_PINNED_COUNT) &&
          has_code(at, &address, &there)))
        return false;
    if (there)
        session_say(s, "%s is at %s on %s", name, text, at->name);
    return there || session_fail(s, NODE_EXIT_CHECK_FAILED,
                                 "the CREATE2 deployer on %s does not create %s at %s\nCheck that "
                                 "the chain's genesis has no other code at the deployer's address",
                                 at->name, name, text);
}

/* L1 goes first: a chain's Advance would take withdrawals that nobody can collect without L1's. */
static bool provide_all(struct layer *l1, struct layer *l2)
{
    struct td_hash expected[NODE_PINNED_COUNT];
    for (enum node_pinned which = 0; which < NODE_PINNED_COUNT; which++) {
        if (!ensure_deployed(l1, which))
            return false;
        expected[which] = l1->code_hash;
    }
    for (enum node_pinned which = 0; which < NODE_PINNED_COUNT; which++) {
        if (!ensure_deployed(l2, which))
            return false;
        if (!td_hash_eq(&l2->code_hash, &expected[which]))
            return session_fail(l2->s, NODE_EXIT_CHECK_FAILED,
                                "the code at the address of %s on L2 is not that on L1\nThe "
                                "chain's genesis has put it there: send it nothing",
                                NODE_PINNED_NAMES[which]);
    }
    return true;
}

bool node_l1_equip(struct l1_session *s)
{
    struct layer l2 = {.s = s, .rpc = s->l2, .name = "L2"};
    struct layer l1 = {.s = s, .rpc = s->l1, .name = "L1"};
    if (!session_need_contract(s) || !session_need_node(s))
        return false;
    while (l1_rpc_chain_id(s->l1, &l1.l1_chain_id) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    l2.l1_chain_id = l1.l1_chain_id;
    if (s->chain_id == l1.l1_chain_id)
        return session_fail(s, NODE_EXIT_CONFIG,
                            "the chain has the id of L1, so these contracts would take it for L1");
    if (!session_begin(s, "equip"))
        return false;
    const bool done = provide_all(&l1, &l2);
    if (done || s->code == NODE_EXIT_CHECK_FAILED)
        session_end(s);
    return done;
}
