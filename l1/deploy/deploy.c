#define _POSIX_C_SOURCE 200809L
#include "l1/deploy/deploy.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "base/host/clock.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "l1/calls/calls.h"
#include "settlement/client/revert.h"

#define LOOK_NS 200000000L
#define SAY_NS (30 * UINT64_C(1000000000))
/* An endpoint may lag or rest: only what is wrong for so long is. */
#define PATIENCE_NS (30 * UINT64_C(1000000000))
#define KEY_PREFIX "deploy "

#define FAIL(config, ...) node_cli_fail((config)->cli, (config)->err, __VA_ARGS__)

struct deploying {
    const struct node_l1_deployment *c;
    const struct node_l1_plan *plan;
    struct l1_sender *sender;
    char prefix[32];              /* of the keys of a factory's chain */
    uint32_t added, mined, final; /* counts of steps */
    bool displaced;               /* the next step's nonce was used otherwise */
    uint64_t refused_ns, said_ns, receipt_ns;
};

static uint64_t now_ns(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

/* ---- sending */

static enum l1_need need(void *ctx, const char *key, const struct l1_head *at)
{
    struct deploying *d = ctx;
    struct l1_sender_state state;
    (void)at;
    if (d->plan->by_factory)
        return strncmp(key, d->prefix, strlen(d->prefix)) == 0 ? L1_NEED_YES : L1_NEED_LATER;
    if (strncmp(key, KEY_PREFIX, sizeof KEY_PREFIX - 1u) != 0)
        return L1_NEED_LATER;
    const uint64_t step = strtoull(key + sizeof KEY_PREFIX - 1u, NULL, 10);
    l1_sender_state(d->sender, &state);
    d->displaced = d->displaced || state.next_nonce > step;
    return state.next_nonce == step ? L1_NEED_YES : L1_NEED_LATER;
}

static void key_of(char out[STORE_OUTBOX_KEY_BYTES], const struct deploying *d, uint32_t step)
{
    if (d->plan->by_factory) /* a later plan may lack the first step */
        snprintf(out, STORE_OUTBOX_KEY_BYTES, "%s%s", d->prefix, d->plan->steps[step].name);
    else
        snprintf(out, STORE_OUTBOX_KEY_BYTES, KEY_PREFIX "%" PRIu32 " %s", step,
                 d->plan->steps[step].name);
}

static int get(struct deploying *d, uint32_t step, struct l1_progress *now)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    key_of(key, d, step);
    return l1_sender_get(d->sender, key, now) == TD_OK
               ? NODE_EXIT_OK
               : FAIL(d->c, NODE_EXIT_IO, "%s", l1_sender_why(d->sender));
}

/* Hand over what can have its nonce now. */
static int add(struct deploying *d)
{
    char key[STORE_OUTBOX_KEY_BYTES], before[STORE_OUTBOX_KEY_BYTES];
    struct l1_progress last = {.stage = L1_STAGE_SENT};
    if (d->added == d->plan->count)
        return NODE_EXIT_OK;
    const struct node_l1_step *s = &d->plan->steps[d->added];
    int code = d->added == 0 ? NODE_EXIT_OK : get(d, d->added - 1u, &last);
    if (code != NODE_EXIT_OK || last.stage < L1_STAGE_SENT)
        return code;
    key_of(key, d, d->added);
    if (s->waits)
        key_of(before, d, d->added - 1u);
    enum td_error err = l1_sender_add(d->sender, key, s->waits ? before : NULL, &s->call);
    if (err != TD_OK && err != TD_E_EXISTS)
        return FAIL(d->c, NODE_EXIT_IO, "%s", l1_sender_why(d->sender));
    d->added++;
    return NODE_EXIT_OK;
}

static int misplaced(const struct deploying *d, const struct node_l1_step *s)
{
    return FAIL(d->c, NODE_EXIT_CHECK_FAILED,
                "%s cannot be where the genesis needs it: something else was sent from this "
                "account\nRepeat the options of an earlier run; or make the genesis file with a "
                "fresh account (tandem l1 account)",
                s->name);
}

/* One that is in a block; is it what the plan says? */
static int tell(struct deploying *d, uint32_t step, const struct l1_progress *now)
{
    const struct node_l1_step *s = &d->plan->steps[step];
    char text[TD_ADDR_TEXT_BYTES] = "";
    struct l1_receipt receipt = {.gas_used = now->gas, .created = s->created};
    /* Where its receipt is pruned, later steps and the last check tell whether it worked. */
    if (now->stage == L1_STAGE_MINED ? !now->success
                                     : now->outcome != L1_DONE && now->outcome != L1_UNKNOWN)
        return FAIL(d->c, NODE_EXIT_CHECK_FAILED, "%s: L1 reverted it", s->name);
    if (now->stage == L1_STAGE_MINED && now_ns() < d->receipt_ns)
        return NODE_EXIT_UNAVAILABLE;
    /* Of a final step an endpoint may have pruned the receipt. */
    if (l1_rpc_receipt(d->c->rpc, &now->tx, &receipt, NULL) != TD_OK &&
        now->stage == L1_STAGE_MINED) {
        d->receipt_ns = now_ns() + 5 * LOOK_NS;
        return NODE_EXIT_UNAVAILABLE; /* a node that lags: at a later look */
    }
    if (s->creates && !td_addr_eq(&receipt.created, &s->created))
        return misplaced(d, s);
    if (s->creates)
        td_addr_print(text, &s->created);
    fprintf(d->c->out, "%2" PRIu32 "/%" PRIu32 "  %-20s %9" PRIu64 " gas  %s\n", step + 1u,
            d->plan->count, s->name, receipt.gas_used, text);
    fflush(d->c->out);
    return NODE_EXIT_OK;
}

static int look(struct deploying *d)
{
    char reason[L1_REVERT_TEXT_BYTES];
    struct l1_progress now;
    uint64_t clock = now_ns();
    while (d->mined < d->added) {
        int code = get(d, d->mined, &now);
        if (code == NODE_EXIT_OK && now.stage == L1_STAGE_REFUSED) {
            d->refused_ns = d->refused_ns == 0 ? clock : d->refused_ns;
            if (clock - d->refused_ns > PATIENCE_NS && now.too_large)
                return FAIL(d->c, NODE_EXIT_CHECK_FAILED,
                            "%s\nIf the limit is the endpoint's, run this again with another one",
                            l1_sender_why(d->sender));
            if (clock - d->refused_ns > PATIENCE_NS)
                return FAIL(d->c, NODE_EXIT_CHECK_FAILED, "%s: L1 would revert it (%s)",
                            d->plan->steps[d->mined].name, l1_revert_text(reason, now.reason));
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
    const char *why = l1_sender_why(d->sender);
    char account[TD_ADDR_TEXT_BYTES];
    if (now_ns() - d->said_ns < SAY_NS)
        return;
    d->said_ns = now_ns();
    td_addr_print(account, l1_sender_account(d->sender));
    if (d->mined == d->plan->count && why[0] == '\0')
        fputs("all of it is in blocks; waiting until L1 cannot undo them\n", d->c->out);
    else
        fprintf(d->c->err, "tandem %s: %s of account %s waits: %s\n", d->c->cli->spec->command,
                d->plan->steps[d->mined < d->plan->count ? d->mined : d->final].name, account,
                why[0] != '\0' ? why : "no block has taken it yet");
    fflush(d->c->out);
}

static int send_all(struct deploying *d)
{
    d->said_ns = now_ns();
    while (d->final < d->plan->count) {
        uint32_t before = d->added;
        int code = add(d);
        enum td_error err = code == NODE_EXIT_OK ? l1_sender_poll(d->sender) : TD_OK;
        if (err != TD_OK && err != TD_E_BUSY)
            code = FAIL(d->c, NODE_EXIT_IO, "%s", l1_sender_why(d->sender));
        if (code == NODE_EXIT_OK)
            code = d->displaced ? misplaced(d, &d->plan->steps[d->added - 1u]) : look(d);
        if (code != NODE_EXIT_OK)
            return code;
        say_why(d);
        if (d->added == before)
            nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
    return NODE_EXIT_OK;
}

/* An interrupted run's step would be sent in place of this run's, with that run's options. */
static int check_queued(struct deploying *d)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    for (uint32_t i = 0; i < d->plan->count; i++) {
        const struct node_l1_step *s = &d->plan->steps[i];
        struct td_bytes queued;
        key_of(key, d, i);
        const enum td_error err = l1_sender_calldata(d->sender, key, &queued);
        if (err != TD_OK && err != TD_E_NOTFOUND)
            return FAIL(d->c, NODE_EXIT_IO, "%s", l1_sender_why(d->sender));
        if (err == TD_OK && !td_bytes_eq(queued, s->call.data))
            return FAIL(
                d->c, NODE_EXIT_CONFIG,
                "an interrupted run has queued \"%s\" with other options or another genesis "
                "file\nRepeat the options of that run",
                s->name);
    }
    return NODE_EXIT_OK;
}

int node_l1_deploy_send(const struct node_l1_deployment *c, const struct node_l1_plan *plan,
                        const uint8_t secret[32])
{
    struct deploying d = {.c = c, .plan = plan};
    char chain[TD_ADDR_TEXT_BYTES];
    td_addr_print(chain, &plan->at.chain);
    snprintf(d.prefix, sizeof d.prefix, "chain %.18s ", chain);
    int code = node_l1_open(c->cli, c->err, c->rpc, secret, need, &d, &d.sender);
    if (code == NODE_EXIT_OK)
        code = check_queued(&d);
    if (code == NODE_EXIT_OK)
        code = send_all(&d);
    l1_sender_close(d.sender);
    return code;
}

/* ---- before and after */

void node_l1_deploy_announce(const struct node_l1_deployment *c,
                             const struct node_l1_choices *choices)
{
    char amount[NODE_AMOUNT_TEXT_BYTES];
    struct node_l1_delays delays;
    struct td_wei ether;
    node_l1_delays(&delays, c->genesis->development);
    fputs(c->genesis->development
              ? "a development chain, with short delays:\n"
              : "protocol version 2 may change until the next release: later builds may not run "
                "this chain\ndelays:\n",
          c->out);
    node_l1_delays_print(c->out, &delays);
    if (choices->committee.count > 0)
        fprintf(c->out, "a validium: its data stays with a committee of %u\n",
                (unsigned)choices->committee.count);
    if (choices->council.count == 0 && td_addr_is_zero(&c->genesis->factory))
        fputs("no council: nobody can freeze the chain without two contradicting proofs\n", c->out);
    if (node_l1_genesis_ether(&ether, c->genesis) && !td_wei_is_zero(&ether)) {
        node_amount_print(amount, &ether);
        fprintf(c->out, "backing: the genesis balances are %s%s\n", amount,
                choices->back ? ", which this account pays into the bridge"
                              : "; no ether can leave until somebody pays that in (tandem l1 "
                                "upgrade --back)");
    }
    fflush(c->out);
}

/* TD_E_NOTFOUND: there is no started chain. */
static enum td_error read_domain(const struct node_l1_deployment *c, struct td_hash *out)
{
    struct node_l1_at at = {.rpc = c->rpc};
    uint64_t epochs = 0;
    enum td_error err = l1_rpc_head(at.rpc, L1_LATEST, &at.head);
    if (err != TD_OK)
        return TD_E_IO;
    err = node_l1_read_number(&at, &c->genesis->contract, "epochs()", NULL, &epochs);
    if (err != TD_OK || epochs == 0)
        return err == TD_OK ? TD_E_NOTFOUND : err;
    *out = (struct td_hash){{0}};
    err = node_l1_read_first_domain(&at, &c->genesis->contract, out);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* What validators sign is bound to the genesis by the domain, and so are proofs. */
int node_l1_deploy_check(const struct node_l1_deployment *c, bool expected, bool *started)
{
    const struct node_genesis *g = c->genesis;
    const uint64_t until = now_ns() + PATIENCE_NS;
    struct td_hash there, domain;
    enum td_error err;
    while ((err = read_domain(c, &there)) != TD_OK && (err != TD_E_NOTFOUND || expected) &&
           now_ns() < until)
        nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
    *started = err == TD_OK;
    if (err == TD_E_NOTFOUND)
        return expected
                   ? FAIL(c, NODE_EXIT_CHECK_FAILED, "L1 does not know that the chain was started")
                   : NODE_EXIT_OK;
    if (err != TD_OK)
        return FAIL(c, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s", l1_rpc_why(c->rpc));
    td_eip712_domain_tandem(&domain, g->l1_chain_id, &g->contract, g->chain_id, &g->genesis_hash);
    return td_hash_eq(&there, &domain)
               ? NODE_EXIT_OK
               : FAIL(c, NODE_EXIT_CHECK_FAILED,
                      "the contract that the genesis file names serves another chain");
}

static enum td_error read_committee(const struct node_l1_deployment *c,
                                    struct node_l1_committee *out)
{
    struct node_l1_at at = {.rpc = c->rpc};
    uint64_t epochs = 0;
    enum td_error err = l1_rpc_head(at.rpc, L1_LATEST, &at.head);
    if (err == TD_OK)
        err = node_l1_read_number(&at, &c->genesis->contract, "epochs()", NULL, &epochs);
    if (err != TD_OK || epochs == 0) /* an endpoint that lags */
        return TD_E_IO;
    return node_l1_committee_read(&at, &c->genesis->contract, out);
}

int node_l1_deploy_check_data(const struct node_l1_deployment *c,
                              const struct node_l1_committee *wanted)
{
    const uint64_t until = now_ns() + PATIENCE_NS;
    struct node_l1_committee there;
    enum td_error err;
    while ((err = read_committee(c, &there)) != TD_OK && now_ns() < until)
        nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
    if (err != TD_OK)
        return FAIL(c, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s", l1_rpc_why(c->rpc));
    if ((there.count == 0) != (wanted->count == 0))
        return FAIL(c, NODE_EXIT_CHECK_FAILED,
                    "the chain on L1 is a %s, as an earlier run chose\nThe mode is fixed: keep it, "
                    "or found another chain",
                    there.count == 0 ? "rollup" : "validium");
    if (there.number == 1 &&
        (there.count != wanted->count ||
         memcmp(there.members, wanted->members, there.count * sizeof there.members[0]) != 0))
        return FAIL(c, NODE_EXIT_CHECK_FAILED,
                    "the chain on L1 has another committee, which an earlier run chose\nThe "
                    "governor can change it: tandem gov schedule set-committee");
    return NODE_EXIT_OK;
}
