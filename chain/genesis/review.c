/* Files that describe a chain, but not one that anybody wants: the findings of every level but
 * NODE_FINDING_INVALID.  Release 0.1 accepted all of these, so none may stop a running chain. */
#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "chain/genesis/capacity.h"
#include "chain/genesis/genesis_internal.h"
#include "chain/genesis/reserved.h"
#include "executor/envelope_keys.h"
#include "executor/volition.h"

/* In milliseconds, March 1973 and the year 5138; in seconds and microseconds, the same. */
#define SECONDS_BELOW UINT64_C(100000000000)
#define MICROSECONDS_FROM UINT64_C(100000000000000)
#define L1_MAINNET 1u

/* Of the phrase "test test … junk" at m/44'/60'/0'/0/i: anvil funds ten, Hardhat twenty. */
static const char *const PUBLISHED[NODE_GENESIS_PUBLISHED] = {
    "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266", "0x70997970C51812dc3A010C7d01b50e0d17dc79C8",
    "0x3C44CdDdB6a900fa2b585dd299e03d12FA4293BC", "0x90F79bf6EB2c4f870365E785982E1f101E93b906",
    "0x15d34AAf54267DB7D7c367839AAf71A00a2C6A65", "0x9965507D1a55bcC2695C58ba16FB37d819B0A4dc",
    "0x976EA74026E726554dB657fA54763abd0C3a0aa9", "0x14dC79964da2C08b23698B3D3cc7Ca32193d9955",
    "0x23618e81E3f5cdF7f54C3d65f7FBc0aBf5B21E8f", "0xa0Ee7A142d267C1f36714E4a8F75612F20a79720",
    "0xBcd4042DE499D14e55001CcbB24a551F3b954096", "0x71bE63f3384f5fb98995898A86B02Fb2426c5788",
    "0xFABB0ac9d68B0B445fB7357272Ff202C5651694a", "0x1CBd3b2770909D4e10f157cABC84C7264073C9Ec",
    "0xdF3e18d64BC6A983f673Ab319CCaE4f1a57C7097", "0xcd3B766CCDd6AE721141F452C550Ca635964ce71",
    "0x2546BcD3c84621e976D8185a91A922aE77ECEc30", "0xbDA5747bFD65F08deb54cb465eB87D40e51B197E",
    "0xdD2FD4581271e230360230F9337D5c0430Bf44C0", "0x8626f6940E2eb28930eFb4CeF49B2d1F2C9C1199",
};

struct td_addr node_genesis_published(uint32_t index)
{
    struct td_addr addr;
    TD_ASSERT(index < NODE_GENESIS_PUBLISHED);
    const enum td_error parsed = td_addr_parse(&addr, PUBLISHED[index], strlen(PUBLISHED[index]));
    TD_ASSERT(parsed == TD_OK);
    return addr;
}

/* The address as text if its key is published, else NULL. */
static const char *published(const struct td_addr *addr)
{
    for (uint32_t i = 0; i < NODE_GENESIS_PUBLISHED; i++) {
        const struct td_addr known = node_genesis_published(i);
        if (td_addr_eq(addr, &known))
            return PUBLISHED[i];
    }
    return NULL;
}

bool node_genesis_exposed_on_l1(const struct node_genesis *g, const struct td_addr *account)
{
    const bool local = g->l1_chain_id == 31337u || g->l1_chain_id == 1337u;
    return !g->development && !local && published(account) != NULL;
}

static void note_published(struct node_genesis_report *r, const char *key,
                           const struct td_addr *addr)
{
    const char *text = published(addr);
    if (text != NULL)
        node_genesis_note(r, NODE_FINDING_UNSAFE,
                          "%s: %s has a published development key, so anybody controls it; only a "
                          "chain with \"development\": true may use it",
                          key, text);
}

/* Code that the founders put there may well spend it. */
static void note_reserved(const struct node_genesis *g, struct node_genesis_report *r,
                          const char *key, const struct td_addr *addr)
{
    char text[TD_ADDR_TEXT_BYTES];
    const struct node_reserved *reserved = node_reserved_of(addr);
    const struct node_genesis_account *a = reserved != NULL ? node_genesis_account(g, addr) : NULL;
    if (reserved == NULL || (a != NULL && a->code.len > 0 && !node_predeploy_is(a)))
        return;
    td_addr_print(text, addr);
    node_genesis_note(r, NODE_FINDING_WARNING, "%s: %s is %s, where nobody can spend ether", key,
                      text, reserved->name);
}

/* The raise replaces the factory's code, and storage could plant validators' envelope keys. */
static void note_taken_over(const struct node_genesis *g, struct node_genesis_report *r,
                            const struct td_addr *addr)
{
    char text[TD_ADDR_TEXT_BYTES];
    const struct node_genesis_account *a = node_genesis_account(g, addr);
    if (a == NULL || (a->code.len == 0 && a->slot_count == 0))
        return;
    td_addr_print(text, addr);
    node_genesis_note(r, NODE_FINDING_WARNING,
                      "alloc: %s has code or storage, but protocol version 3 takes this account "
                      "over; use another address",
                      text);
}

static void review_accounts(const struct node_genesis *g, struct node_genesis_report *r)
{
    const struct node_genesis_account *a = node_genesis_account(g, &(struct td_addr){{0}});
    if (a != NULL && !exec_u256_is_zero(&a->balance))
        node_genesis_note(r, g->development ? NODE_FINDING_WARNING : NODE_FINDING_UNSAFE,
                          "alloc: the zero address has a balance, which nobody can ever spend");
    /* Ethereum's test networks give each precompile one wei. */
    for (uint32_t i = 0; i < g->account_count; i++)
        if (exec_u256_u64_or_max(&g->accounts[i].balance) > 1u)
            note_reserved(g, r, "alloc", &g->accounts[i].addr);
    note_reserved(g, r, "feeVault", &g->params.fee_vault);
    note_taken_over(g, r, &EXEC_OFF_FACTORY_ADDRESS);
    note_taken_over(g, r, &EXEC_ENVELOPE_ADDRESS);
    /* Exits.sol tells a request from L1 by a gas price below the base fee. */
    a = node_genesis_account(g, &(struct td_addr){{0x42, [19] = 0x16}});
    if (a != NULL && node_predeploy_is(a) && exec_u256_is_zero(&g->params.base_fee_min))
        node_genesis_note(r, NODE_FINDING_UNSAFE,
                          "baseFeeMin: at 0, the predeploys could withdraw to an L1 contract's "
                          "alias, which nobody owns; make it 1 or more");
    if (g->development)
        return;
    for (uint32_t i = 0; i < NODE_GENESIS_PUBLISHED; i++) {
        const struct td_addr addr = node_genesis_published(i);
        a = node_genesis_account(g, &addr);
        if (a != NULL && !exec_u256_is_zero(&a->balance))
            note_published(r, "alloc", &addr);
    }
    note_published(r, "feeVault", &g->params.fee_vault);
}

static bool has_id(const struct node_genesis_validator *v)
{
    static const uint8_t NONE[sizeof v->transport];
    return memcmp(v->transport, NONE, sizeof NONE) != 0;
}

bool node_genesis_dialable(const struct node_genesis_validator *v)
{
    return v->host[0] != '\0' && v->port != 0 && has_id(v);
}

static void review_validator(const struct node_genesis *g, struct node_genesis_report *r,
                             uint32_t index)
{
    const struct node_genesis_validator *v = &g->validators[index];
    char who[TD_ADDR_TEXT_BYTES], other[TD_ADDR_TEXT_BYTES];
    td_addr_print(who, &v->member.addr);
    if (!g->development)
        note_published(r, "validators", &v->member.addr);
    if (node_genesis_exposed_on_l1(g, &v->owner))
        note_published(r, "validators.owner", &v->owner);
    if (v->host[0] != '\0' && !node_genesis_dialable(v))
        node_genesis_note(r, NODE_FINDING_WARNING,
                          "validators: %s has a host, but is not dialled without %s", who,
                          v->port == 0 ? "a port" : "a transport id");
    if (strcmp(v->host, "0.0.0.0") == 0 || strcmp(v->host, "::") == 0 ||
        strpbrk(v->host, " /@[") != NULL)
        node_genesis_note(r, NODE_FINDING_WARNING,
                          "validators: %s has the host \"%.60s\", which cannot be dialled", who,
                          v->host);
    for (uint32_t i = 0; i < index; i++) {
        const struct node_genesis_validator *w = &g->validators[i];
        const bool same_id = has_id(v) && memcmp(v->transport, w->transport, 32) == 0;
        if (!same_id &&
            !(node_genesis_dialable(v) && v->port == w->port && strcmp(v->host, w->host) == 0))
            continue;
        td_addr_print(other, &w->member.addr);
        node_genesis_note(r, NODE_FINDING_WARNING,
                          "validators: %s and %s have the same %s, so only one can be reached",
                          other, who, same_id ? "transport id" : "host and port");
    }
}

static void review_l1(const struct node_genesis *g, struct node_genesis_report *r)
{
    if (g->validator_count > 0 && g->validator_count < node_genesis_validators_min(g))
        node_genesis_note(
            r, NODE_FINDING_UNDEPLOYABLE,
            "validators: a chain on L1 starts with at least %u validators, and the "
            "file has %" PRIu32
            ", so l1.contract cannot be deployed; one sequencer needs \"profile\": \"single\"",
            NODE_GENESIS_L1_VALIDATORS_MIN, g->validator_count);
    if (g->validators_max > 0 && g->validators_max < node_genesis_validators_min(g))
        node_genesis_note(r, NODE_FINDING_UNDEPLOYABLE,
                          "validatorsMax: %" PRIu32 " is not in %u .. %u, which a chain on L1 "
                          "needs",
                          g->validators_max, NODE_GENESIS_L1_VALIDATORS_MIN, TD_VALIDATORS_MAX);
    if (g->chain_id != 0 && g->chain_id == g->l1_chain_id)
        node_genesis_note(r, g->development ? NODE_FINDING_WARNING : NODE_FINDING_UNSAFE,
                          "chainId: equals l1.chainId, so a transaction signed for one chain can "
                          "be replayed on the other");
    if (g->development && g->l1_chain_id == L1_MAINNET)
        node_genesis_note(r, NODE_FINDING_WARNING,
                          "development: true on Ethereum's mainnet: upgrades and withdrawals of "
                          "stake take a minute there, not 21 days");
    if (node_genesis_exposed_on_l1(g, &g->deployer))
        note_published(r, "l1.deployer", &g->deployer);
}

void node_genesis_review(const struct node_genesis *g, struct node_genesis_report *r)
{
    const uint64_t time = g->timestamp_ms;
    if (time > 0 && (time < SECONDS_BELOW || time >= MICROSECONDS_FROM))
        node_genesis_note(
            r, NODE_FINDING_WARNING,
            "timestampMs: the unit is milliseconds since 1970, and %" PRIu64 " looks like %s", time,
            time < SECONDS_BELOW ? "seconds: multiply it by 1000"
                                 : "microseconds: divide it by 1000");
    node_capacity_review(g, r);
    review_accounts(g, r);
    for (uint32_t i = 0; i < g->validator_count; i++)
        review_validator(g, r, i);
    if (!td_addr_is_zero(&g->contract))
        review_l1(g, r);
}
