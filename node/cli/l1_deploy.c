/* `tandem l1 deploy`: the plan of node/l1/plan.h, sent.
 *
 *     genesis, key, registrations ─▶ plan ─▶ a transaction gets its nonce ─▶ the next one
 *                                              all in blocks, and final ─▶ does the chain say so?
 *
 * 1. A transaction is handed to the sender when the one before has its nonce, so each gets the one
 *    that the plan gives it.
 * 2. Interrupted at any point, the same command makes the same plan, finds what it added by its
 *    keys, and goes on. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "base/host/secret.h"
#include "node/cli/l1_internal.h"
#include "node/exit_codes.h"
#include "node/home/argument.h"
#include "settlement/client/abi.h"

#define LOOK_NS 100000000L
#define SAY_NS (30 * UINT64_C(1000000000))
/* A node may lag: only what is refused for so long is. */
#define REFUSED_NS (30 * UINT64_C(1000000000))

struct deploying {
    struct l1_command *c;
    struct l1_sender *sender;
    struct td_addr account;
    struct node_l1_plan_input in;
    struct node_l1_plan plan;
    struct l1_keys keys;
    uint32_t missing; /* validators without a registration */
    uint32_t added, mined, final;
    uint64_t refused_ns, said_ns;
    struct node_l1_registration registrations[BFT_SIGNERS_MAX];
};

__attribute__((format(printf, 3, 4))) static int fail(struct deploying *d, int code,
                                                      const char *format, ...)
{
    char text[NODE_L1_PLAN_TEXT_BYTES + 200u];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    return node_cli_fail(&d->c->prover.cli, d->c->prover.err, code, "%s", text);
}

static void say(struct deploying *d, const char *text)
{
    fprintf(d->c->prover.out, "%s\n", text);
    fflush(d->c->prover.out);
}

/* ---- what is deployed */

static int read_options(struct deploying *d)
{
    const struct l1_command *c = d->c;
    const struct node_cli *cli = &c->prover.cli;
    FILE *err = c->prover.err;
    d->in.account = d->in.governor = d->account;
    int code = node_cli_amount(cli, err, "--stake-unit", c->unit != NULL ? c->unit : "1ether",
                               &d->in.stake_unit);
    if (code == NODE_EXIT_OK &&
        (td_wei_is_zero(&d->in.stake_unit) || !td_wei_is_u64(&d->in.stake_unit)))
        return fail(d, NODE_EXIT_USAGE, "--stake-unit is 1 wei to 18 ether");
    if (code == NODE_EXIT_OK && c->gift != NULL)
        code = node_cli_amount(cli, err, "--fund", c->gift, &d->in.gift);
    if (code != NODE_EXIT_OK || (c->governor == NULL && c->genesis.development))
        return code;
    if (c->governor == NULL)
        return fail(d, NODE_EXIT_USAGE, "--governor ADDRESS is missing: who may schedule upgrades");
    code = node_cli_address(cli, err, "--governor", c->governor, &d->in.governor);
    if (code == NODE_EXIT_OK && node_genesis_exposed_on_l1(&c->genesis, &d->in.governor))
        return fail(d, NODE_EXIT_USAGE, "--governor: this account's key is published");
    return code;
}

static int make_plan(struct deploying *d)
{
    char contracts[NODE_PATH_BYTES], text[NODE_L1_PLAN_TEXT_BYTES];
    struct td_addr registry;
    int code = read_options(d);
    if (code == NODE_EXIT_OK)
        code = l1_find_contracts(d->c, contracts);
    if (code == NODE_EXIT_OK) {
        node_l1_created(&registry, &d->account, NODE_L1_REGISTRY_NONCE);
        code = l1_registrations(d->c, &registry, d->registrations, &d->missing, &d->in.candidates);
    }
    if (code == NODE_EXIT_OK) {
        say(d, "computing the verifying key");
        code = l1_keys_init(&d->keys, &d->c->prover.cli, d->c->prover.err);
    }
    if (code != NODE_EXIT_OK)
        return code;
    d->in.key = d->keys.encoded;
    d->in.list = d->keys.pinned.whitelist;
    d->in.blocks = d->keys.pinned.program;
    d->in.genesis = &d->c->genesis;
    d->in.contracts = contracts;
    d->in.registrations = d->missing == 0 ? d->registrations : NULL;
    return node_l1_plan_init(&d->plan, &d->in, text) == TD_OK
               ? NODE_EXIT_OK
               : fail(d, NODE_EXIT_CONFIG, "%s", text);
}

/* ---- sending */

static void key_of(char out[STORE_OUTBOX_KEY_BYTES], const struct deploying *d, uint32_t step)
{
    snprintf(out, STORE_OUTBOX_KEY_BYTES, "deploy %" PRIu32 " %s", step, d->plan.steps[step].name);
}

static int get(struct deploying *d, uint32_t step, struct l1_progress *now)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    key_of(key, d, step);
    return l1_sender_get(d->sender, key, now) == TD_OK
               ? NODE_EXIT_OK
               : fail(d, NODE_EXIT_IO, "%s", l1_sender_why(d->sender));
}

/* Hand over what can have its nonce now. */
static int add(struct deploying *d)
{
    char key[STORE_OUTBOX_KEY_BYTES], before[STORE_OUTBOX_KEY_BYTES];
    struct l1_progress last = {.stage = L1_STAGE_SENT};
    if (d->added == d->plan.count)
        return NODE_EXIT_OK;
    const struct node_l1_step *s = &d->plan.steps[d->added];
    int code = d->added == 0 ? NODE_EXIT_OK : get(d, d->added - 1u, &last);
    if (code != NODE_EXIT_OK || last.stage < L1_STAGE_SENT)
        return code;
    key_of(key, d, d->added);
    if (s->waits)
        key_of(before, d, d->added - 1u);
    enum td_error err = l1_sender_add(d->sender, key, s->waits ? before : NULL, &s->call);
    if (err != TD_OK && err != TD_E_EXISTS)
        return fail(d, NODE_EXIT_IO, "%s", l1_sender_why(d->sender));
    d->added++;
    return NODE_EXIT_OK;
}

/* One that is in a block; is it what the plan says? */
static int tell(struct deploying *d, uint32_t step, const struct l1_progress *now)
{
    const struct node_l1_step *s = &d->plan.steps[step];
    char text[TD_ADDR_TEXT_BYTES] = "";
    struct l1_receipt receipt;
    if (now->stage == L1_STAGE_MINED ? !now->success : now->outcome != L1_DONE)
        return fail(d, NODE_EXIT_CHECK_FAILED, "%s: L1 reverted it", s->name);
    if (l1_rpc_receipt(d->c->rpc, &now->tx, &receipt, NULL) != TD_OK)
        return NODE_EXIT_UNAVAILABLE; /* a node that lags: at the next look */
    if (s->creates && !td_addr_eq(&receipt.created, &s->created))
        return fail(d, NODE_EXIT_CHECK_FAILED,
                    "%s is not where the genesis needs it: something else was sent from this "
                    "account\nMake the genesis file with a fresh one (tandem l1 account)",
                    s->name);
    if (s->creates)
        td_addr_print(text, &s->created);
    fprintf(d->c->prover.out, "%2" PRIu32 "/%" PRIu32 "  %-20s %9" PRIu64 " gas  %s\n", step + 1u,
            d->plan.count, s->name, receipt.gas_used, text);
    fflush(d->c->prover.out);
    return NODE_EXIT_OK;
}

static int look(struct deploying *d)
{
    struct l1_progress now;
    uint64_t clock = prover_now_ns();
    while (d->mined < d->added) {
        int code = get(d, d->mined, &now);
        if (code == NODE_EXIT_OK && now.stage == L1_STAGE_REFUSED) {
            d->refused_ns = d->refused_ns == 0 ? clock : d->refused_ns;
            if (clock - d->refused_ns > REFUSED_NS)
                return fail(d, NODE_EXIT_CHECK_FAILED,
                            "%s: L1 would revert it (error 0x%02x%02x%02x%02x)",
                            d->plan.steps[d->mined].name, now.reason[0], now.reason[1],
                            now.reason[2], now.reason[3]);
        }
        if (code != NODE_EXIT_OK || now.stage < L1_STAGE_MINED)
            return code;
        code = tell(d, d->mined, &now);
        if (code != NODE_EXIT_OK)
            return code == NODE_EXIT_UNAVAILABLE ? NODE_EXIT_OK : code;
        d->refused_ns = 0;
        d->said_ns = clock;
        d->mined++;
    }
    while (d->final < d->mined) {
        int code = get(d, d->final, &now);
        if (code != NODE_EXIT_OK || now.stage != L1_STAGE_FINISHED)
            return code;
        d->final++;
    }
    return NODE_EXIT_OK;
}

/* Every half minute without progress: why. */
static void say_why(struct deploying *d)
{
    struct l1_sender_state state;
    const char *why = l1_sender_why(d->sender);
    char account[TD_ADDR_TEXT_BYTES];
    if (prover_now_ns() - d->said_ns < SAY_NS)
        return;
    d->said_ns = prover_now_ns();
    l1_sender_state(d->sender, &state);
    td_addr_print(account, &d->account);
    if (d->mined == d->plan.count)
        say(d, "all of it is in blocks; waiting until L1 cannot undo them");
    else
        fprintf(d->c->prover.err, "tandem l1 deploy: %s waits: %s%s\n",
                d->plan.steps[d->mined].name,
                state.poor       ? "the account cannot pay: "
                : why[0] != '\0' ? why
                : state.too_dear ? "gas costs more than half of l1.max_fee_gwei"
                                 : "no block has taken it yet",
                state.poor ? account : "");
}

static int send_all(struct deploying *d)
{
    d->said_ns = prover_now_ns();
    while (d->final < d->plan.count) {
        uint32_t before = d->added;
        int code = add(d);
        enum td_error err = code == NODE_EXIT_OK ? l1_sender_step(d->sender) : TD_OK;
        if (err != TD_OK && err != TD_E_BUSY)
            code = fail(d, NODE_EXIT_IO, "%s", l1_sender_why(d->sender));
        if (code == NODE_EXIT_OK)
            code = look(d);
        if (code != NODE_EXIT_OK)
            return code;
        say_why(d);
        if (d->added == before)
            nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
    return NODE_EXIT_OK;
}

/* ---- before and after */

/* Does it speak for this genesis?  What validators sign is bound to it, and so are proofs. */
static int check_chain(struct deploying *d, bool *started)
{
    const struct node_genesis *g = &d->c->genesis;
    struct td_hash domain;
    uint8_t word[L1_ABI_WORD];
    uint64_t epochs = 0;
    size_t len;
    *started = false;
    enum td_error err = l1_ask(d->c, &g->contract, "epochs()", NULL, word, sizeof word, &len);
    if (err == TD_OK)
        (void)l1_abi_read(&epochs, td_bytes_of(word, len), 0);
    if (err == TD_E_NOTFOUND || (err == TD_OK && epochs == 0))
        return NODE_EXIT_OK;
    if (err == TD_OK)
        err = l1_ask(d->c, &g->contract, "domainSeparator()", NULL, word, sizeof word, &len);
    if (err != TD_OK)
        return fail(d, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s", l1_rpc_why(d->c->rpc));
    td_eip712_domain_tandem(&domain, g->l1_chain_id, &g->contract, g->chain_id, &g->genesis_hash);
    bool good = len == sizeof domain.b && memcmp(word, domain.b, sizeof domain.b) == 0;
    *started = true;
    return good ? NODE_EXIT_OK
                : fail(d, NODE_EXIT_CHECK_FAILED,
                       "the contract that the genesis file names serves another chain");
}

static int open_account(struct deploying *d)
{
    struct l1_command *c = d->c;
    uint8_t secret[32];
    struct td_addr chain;
    char text[TD_ADDR_TEXT_BYTES], made[TD_ADDR_TEXT_BYTES];
    int code = node_l1_secret(&c->prover.cli, c->prover.err, c->sender, secret);
    if (code == NODE_EXIT_OK)
        code = l1_address_of(c, secret, &d->account);
    if (code == NODE_EXIT_OK) {
        node_l1_created(&chain, &d->account, NODE_L1_CHAIN_NONCE);
        td_addr_print(text, &c->genesis.contract);
        td_addr_print(made, &chain);
        if (!td_addr_eq(&chain, &c->genesis.contract))
            code = fail(d, NODE_EXIT_CONFIG,
                        "the genesis file names the contract %s\nThis account would make %s", text,
                        made);
    }
    if (code == NODE_EXIT_OK)
        code = node_l1_open(&c->prover.cli, c->prover.err, c->rpc, secret, NULL, NULL, &d->sender);
    td_secret_wipe(secret, sizeof secret);
    return code;
}

static void say_delays(struct deploying *d)
{
    struct node_l1_delays s;
    node_l1_delays(&s, &d->c->genesis);
    if (d->c->genesis.development)
        fprintf(d->c->prover.out,
                "a development chain: proven batches are final after %" PRIu32
                " s, upgrades take %" PRIu64 " s\n",
                s.finality, s.upgrade);
    else
        say(d, "protocol version 2 may change until the next release, and the hub's entry never "
               "does: later builds may not prove this chain");
}

static int deploy(struct deploying *d)
{
    bool started;
    say(d, "asking L1");
    int code = l1_open(d->c);
    if (code == NODE_EXIT_OK)
        code = check_chain(d, &started);
    if (code == NODE_EXIT_OK && started) {
        say(d, "the chain is on L1 already");
        return NODE_EXIT_OK;
    }
    if (code == NODE_EXIT_OK)
        code = open_account(d);
    if (code == NODE_EXIT_OK)
        code = make_plan(d);
    if (code != NODE_EXIT_OK)
        return code;
    say_delays(d);
    code = send_all(d);
    if (code != NODE_EXIT_OK)
        return code;
    if (d->missing > 0)
        return fail(d, NODE_EXIT_CHECK_FAILED,
                    "the contracts are there; %" PRIu32 " validators have not agreed yet\n"
                    "Collect what `tandem l1 register` writes for each and name the files here",
                    d->missing);
    code = check_chain(d, &started);
    if (code == NODE_EXIT_OK && !started)
        code = fail(d, NODE_EXIT_CHECK_FAILED, "L1 does not know that the chain was started");
    if (code == NODE_EXIT_OK)
        say(d, "the chain is on L1");
    return code;
}

int l1_deploy(struct l1_command *c)
{
    struct deploying *d = calloc(1, sizeof *d);
    if (d == NULL)
        return NODE_EXIT_INTERNAL;
    d->c = c;
    int code = deploy(d);
    l1_sender_close(d->sender);
    if (d->plan.count > 0)
        node_l1_plan_free(&d->plan);
    l1_keys_free(&d->keys);
    free(d);
    c->wait = true;
    return code == NODE_EXIT_OK && c->upgrade ? l1_upgrade(c) : code;
}
