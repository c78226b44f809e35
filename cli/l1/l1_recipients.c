/* Whom a new chain pays from its start, by the rules for a deposit (cli/bridge/recipient.c). */
#include <string.h>

#include "base/core/hex.h"
#include "chain/genesis/reserved.h"
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"
#include "l1/calls/loss.h"
#include "l1/calls/pinned.h"
#include "l1/calls/timelock.h"

/* Of one eth_call: 20 kB, which every endpoint takes, and 3 million gas. */
constexpr uint32_t SCREENED_MAX = 1000;

struct recipients {
    struct l1_command *c;
    const struct node_l1_plan *plan;
    struct node_l1_at at;
    struct node_loss_chain chain;
};

enum td_error l1_is_contract(const struct node_l1_at *at, const struct td_addr *addr, bool *out)
{
    uint8_t code[3u + TD_ADDR_BYTES]; /* a delegation */
    size_t len = 0;
    const enum td_error err = l1_rpc_code(at->rpc, addr, &at->head, code, sizeof code, &len);
    *out = err != TD_OK || !node_l1_is_plain_key(td_bytes_of(code, len));
    return err == TD_E_NOSPACE ? TD_OK : err;
}

static enum td_error no_code(void *self, const struct td_addr *addr, struct exec_account *out)
{
    (void)self, (void)addr;
    *out = (struct exec_account){};
    return TD_OK;
}

static struct node_loss_chain chain_of(const struct node_l1_addresses *at, uint64_t l1_chain_id)
{
    static const struct exec_reader EMPTY = {.account = no_code};
    const struct td_addr alias = node_l1_alias(at->bridge);
    return (struct node_loss_chain){
        .contract = at->chain,
        .l1 = {.registry = at->registry,
               .message_hub = at->message_hub,
               .timelock = at->timelock,
               .council = at->council,
               .bridge = at->bridge,
               .l2_bridge = node_l1_created_by(&alias, 1),
               .advance = node_pinned_address(NODE_PINNED_ADVANCE, l1_chain_id, &at->bridge),
               .lockbox = node_pinned_address(NODE_PINNED_LOCKBOX, l1_chain_id, &at->bridge)},
        .state = &EMPTY};
}

/* Fits "ADDRESS is ..."; NULL if it may have an owner. */
static const char *known_loss(const struct recipients *r, const struct td_addr *to)
{
    struct node_loss loss;
    if (node_loss_on_l2(&loss, &r->chain, to) ||
        node_loss_at_twin(&loss, &r->chain.l1.l2_bridge, &(struct td_addr){}, to))
        return loss.what;
    for (uint32_t i = 0; i < r->plan->count; i++)
        if (r->plan->steps[i].creates && td_addr_eq(to, &r->plan->steps[i].created))
            return "one of the chain's contracts on L1";
    return NULL;
}

static int fail_silent(const struct l1_command *c)
{
    return node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_UNAVAILABLE,
                         "L1 does not answer: %s", l1_rpc_why(c->rpc));
}

static int check(const struct recipients *r, const char *name, const struct td_addr *to,
                 bool may_have_code)
{
    const struct l1_command *c = r->c;
    const struct node_genesis_account *a = node_genesis_account(&c->genesis, to);
    char shown[TD_ADDR_TEXT_BYTES];
    bool is_contract = false;
    if (a != NULL && a->code.len > 0 && !node_predeploy_is(a)) /* the founders' own contract */
        return NODE_EXIT_OK;
    const char *what = known_loss(r, to);
    td_addr_print(shown, to);
    if (what != NULL)
        return node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_CHECK_FAILED,
                             "%s: it would be lost: %s is %s\nName an account that somebody "
                             "controls on this chain",
                             name, shown, what);
    if (may_have_code && !c->trust_recipient && l1_is_contract(&r->at, to, &is_contract) != TD_OK)
        return fail_silent(c);
    return is_contract ? node_cli_fail(
                             &c->prover.cli, c->prover.err, NODE_EXIT_CHECK_FAILED,
                             "%s: it would be lost: %s is a contract on L1, and has no code on "
                             "this chain\nIf its owner can create it there, add --trust-recipient",
                             name, shown)
                       : NODE_EXIT_OK;
}

/* Sets out[count] to zero for each account without code on L1.  A request for each would take hours
 * for a large genesis, so one eth_call runs creation code that is followed by the addresses. */
static void screen(const struct node_l1_at *at, uint8_t *out,
                   const struct node_genesis_account *accounts, uint32_t count)
{
    constexpr uint8_t CODE_BYTES = 40;
    const uint8_t high = (uint8_t)(count >> 8), low = (uint8_t)count;
    // clang-format off
    uint8_t data[CODE_BYTES + SCREENED_MAX * TD_ADDR_BYTES] = {
        0x61, high, low, 0x80,                                  /* i = count */
        0x5b, 0x60, 1, 0x90, 0x03,                              /* 4: i -= 1 */
        0x60, 20, 0x81, 0x60, 20, 0x02, 0x60, CODE_BYTES, 0x01, /* address i */
        0x60, 12, 0x39,                                         /* into word 0 */
        0x60, 0, 0x51, 0x3b, 0x15, 0x15,                        /* whether it has code */
        0x81, 0x60, 32, 0x01, 0x53,                             /* into byte 32 + i */
        0x80, 0x60, 4, 0x57,                                    /* to 4 unless i is 0 */
        0x50, 0x60, 32, 0xf3};                                  /* return these bytes */
    // clang-format on
    for (size_t i = 0; i < count; i++)
        memcpy(data + CODE_BYTES + i * TD_ADDR_BYTES, accounts[i].addr.b, TD_ADDR_BYTES);
    const struct l1_rpc_call call = {
        .create = true, .data = td_bytes_of(data, CODE_BYTES + (size_t)count * TD_ADDR_BYTES)};
    size_t len = 0;
    /* An endpoint that runs no creation code is asked about each. */
    if (l1_rpc_read(at->rpc, &call, &at->head, out, count, &len) != TD_OK || len != count)
        memset(out, 1, count);
}

static int check_genesis(const struct recipients *r)
{
    const struct node_genesis *g = &r->c->genesis;
    uint8_t has_code[SCREENED_MAX];
    int code = check(r, "feeVault", &g->params.fee_vault, true);
    for (uint32_t i = 0; code == NODE_EXIT_OK && i < g->account_count; i++) {
        const uint32_t left = g->account_count - i, place = i % SCREENED_MAX;
        if (place == 0)
            screen(&r->at, has_code, &g->accounts[i], left < SCREENED_MAX ? left : SCREENED_MAX);
        /* Ethereum's test networks give each precompile one wei. */
        if (exec_u256_u64_or_max(&g->accounts[i].balance) > 1u)
            code = check(r, "alloc", &g->accounts[i].addr, has_code[place] != 0);
    }
    return code;
}

int l1_check_recipients(struct l1_command *c, const struct node_l1_plan *plan,
                        const struct node_l1_deposits *deposits, bool started)
{
    if (c->genesis.development)
        return NODE_EXIT_OK;
    struct recipients r = {c, plan, {.rpc = c->rpc}, chain_of(&plan->at, c->genesis.l1_chain_id)};
    if (l1_rpc_head(c->rpc, L1_LATEST, &r.at.head) != TD_OK)
        return fail_silent(c);
    /* A chain whose nodes run already cannot change its genesis, and must still get to L1. */
    int code = started || c->trust_recipient ? NODE_EXIT_OK : check_genesis(&r);
    for (uint32_t i = deposits->made; code == NODE_EXIT_OK && i < deposits->count; i++)
        code = check(&r, "--for", &deposits->accounts[i], true);
    return code;
}
