#define _POSIX_C_SOURCE 200809L
#include "cli/deploy/deploy.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "cli/deploy/quote.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "l1/calls/calls.h"
#include "services/txmgr/txmgr.h"
#include "settlement/client/history.h"

#define KEY_PREFIX "deploy "
#define REPEAT (-2) /* in place of an exit code: send_all has to begin again */
#define EARLY_PAUSE_MIN_NS 5000000L
#define EARLY_PAUSE_MAX_NS 160000000L

#define FAIL(config, ...) node_cli_fail((config)->cli, (config)->err, __VA_ARGS__)

struct deploying {
    const struct node_l1_deployment *c;
    const struct node_l1_plan *plan;
    struct l1_txmgr txmgr;
    char prefix[32];   /* of the keys */
    uint32_t reported; /* steps that are in a block and printed */
    bool displaced;    /* the next step's nonce was used otherwise */
    uint32_t reverts;
    uint32_t repeats[NODE_L1_STEPS_MAX]; /* of a factory's steps, after reverts */
};

/* ---- sending */

static void key_of(char out[STORE_OUTBOX_KEY_BYTES], const struct deploying *d, uint32_t step)
{
    if (d->repeats[step] > 0)
        snprintf(out, STORE_OUTBOX_KEY_BYTES, "%s%s #%" PRIu32, d->prefix,
                 d->plan->steps[step].name, d->repeats[step] + 1u);
    else if (d->plan->by_factory) /* a later plan may lack the first step */
        snprintf(out, STORE_OUTBOX_KEY_BYTES, "%s%s", d->prefix, d->plan->steps[step].name);
    else
        snprintf(out, STORE_OUTBOX_KEY_BYTES, KEY_PREFIX "%" PRIu32 " %s", step,
                 d->plan->steps[step].name);
}

/* What an earlier run has queued and this one leaves out, such as a gift, must stay unsent. */
static bool is_planned(const struct deploying *d, const char *key)
{
    char planned[STORE_OUTBOX_KEY_BYTES];
    for (uint32_t i = 0; i < d->plan->count; i++) {
        key_of(planned, d, i);
        if (strcmp(planned, key) == 0)
            return true;
    }
    return false;
}

static enum l1_need need(void *ctx, const char *key, const struct l1_head *at)
{
    struct deploying *d = ctx;
    struct l1_sender_state state;
    (void)at;
    if (!is_planned(d, key))
        return L1_NEED_LATER;
    if (d->plan->by_factory)
        return L1_NEED_YES;
    const uint64_t step = strtoull(key + sizeof KEY_PREFIX - 1u, NULL, 10);
    l1_sender_state(d->txmgr.sender, &state);
    d->displaced = d->displaced || state.next_nonce > step;
    return state.next_nonce == step ? L1_NEED_YES : L1_NEED_LATER;
}

static int misplaced(const struct deploying *d, const struct node_l1_step *s)
{
    return FAIL(d->c, NODE_EXIT_CHECK_FAILED,
                "%s cannot be where the genesis needs it: something else was sent from this "
                "account\nRepeat the options of an earlier run; or make the genesis file with a "
                "fresh account, which `tandem genesis new` creates unless one is named",
                s->name);
}

/* Where the newest block counts, L1 is a development node, which may mine a transaction as it
 * arrives.  The sender's own pace would add half a second to each step that waits for a block. */
static enum td_error poll_early(struct deploying *d, const char *key)
{
    struct l1_progress now;
    enum td_error err = TD_OK;
    if (!d->c->genesis->development || node_l1_final(&d->c->cli->config) != L1_LATEST)
        return TD_OK;
    for (long pause_ns = EARLY_PAUSE_MIN_NS;
         pause_ns <= EARLY_PAUSE_MAX_NS && err == TD_OK &&
         l1_sender_get(d->txmgr.sender, key, &now) == TD_OK && now.stage == L1_STAGE_SENT;
         pause_ns *= 2) {
        nanosleep(&(struct timespec){.tv_nsec = pause_ns}, NULL);
        err = l1_sender_step(d->txmgr.sender);
    }
    return err == TD_E_BUSY ? TD_OK : err;
}

static int await(struct deploying *d, uint32_t step, enum l1_stage goal, struct l1_progress *now)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    int code;
    key_of(key, d, step);
    if (goal > L1_STAGE_SENT && poll_early(d, key) != TD_OK)
        return FAIL(d->c, NODE_EXIT_IO, "%s", l1_sender_why(d->txmgr.sender));
    do
        code = l1_txmgr_await(&d->txmgr, key, d->plan->steps[step].name, goal, now);
    while (code == L1_TXMGR_AGAIN && !d->displaced);
    return code == L1_TXMGR_AGAIN ? misplaced(d, &d->plan->steps[step]) : code;
}

/* A factory's step can take another nonce, and more gas, once its revert is final. */
static int reverted(struct deploying *d)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    struct l1_progress now;
    key_of(key, d, d->reported);
    if (!d->plan->by_factory || ++d->reverts == L1_TRIES_MAX)
        return FAIL(d->c, NODE_EXIT_CHECK_FAILED, "%s: L1 reverted it\n%s",
                    d->plan->steps[d->reported].name, l1_txmgr_failure(&d->txmgr, key));
    const int code = await(d, d->reported, L1_STAGE_FINISHED, &now);
    return code == NODE_EXIT_OK ? REPEAT : code;
}

/* Wait until a block has the next step; is it what the plan says? */
static int report_step(struct deploying *d)
{
    const struct node_l1_step *s = &d->plan->steps[d->reported];
    char text[TD_ADDR_TEXT_BYTES] = "";
    struct l1_progress now = {0};
    const int code = await(d, d->reported, L1_STAGE_MINED, &now);
    if (code != NODE_EXIT_OK)
        return code;
    struct l1_receipt receipt = {.gas_used = now.gas, .created = s->created};
    /* Where its receipt is pruned, later steps and the last check tell whether it worked. */
    if (now.stage == L1_STAGE_MINED ? !now.success
                                    : now.outcome != L1_DONE && now.outcome != L1_UNKNOWN)
        return reverted(d);
    /* An endpoint may lag, and may have pruned the receipt of a final step. */
    if (l1_rpc_receipt(d->c->rpc, &now.tx, &receipt, NULL) != TD_OK && now.stage == L1_STAGE_MINED)
        return l1_txmgr_pause(&d->txmgr, s->name, &now);
    if (s->creates && !td_addr_eq(&receipt.created, &s->created))
        return misplaced(d, s);
    if (s->creates)
        td_addr_print(text, &s->created);
    fprintf(d->c->out, "%2" PRIu32 "/%" PRIu32 "  %-20s %9" PRIu64 " gas  %s\n", ++d->reported,
            d->plan->count, s->name, receipt.gas_used, text);
    fflush(d->c->out);
    return NODE_EXIT_OK;
}

static int report_steps(struct deploying *d, uint32_t count)
{
    int code = NODE_EXIT_OK;
    while (d->reported < count && (code == NODE_EXIT_OK || code == L1_TXMGR_AGAIN))
        code = report_step(d);
    return code;
}

/* Returns once it has its nonce. */
static int add(struct deploying *d, uint32_t step)
{
    char key[STORE_OUTBOX_KEY_BYTES], before[STORE_OUTBOX_KEY_BYTES];
    const struct node_l1_step *s = &d->plan->steps[step];
    struct l1_progress now;
    const int code = report_steps(d, s->waits             ? step
                                     : step < L1_OPEN_MAX ? 0
                                                          : step + 1u - L1_OPEN_MAX);
    if (code != NODE_EXIT_OK)
        return code;
    key_of(key, d, step);
    if (s->waits)
        key_of(before, d, step - 1u);
    enum td_error err = l1_sender_add(d->txmgr.sender, key, s->waits ? before : NULL, &s->call);
    return err == TD_OK || err == TD_E_EXISTS
               ? await(d, step, L1_STAGE_SENT, &now)
               : FAIL(d->c, NODE_EXIT_IO, "%s", l1_sender_why(d->txmgr.sender));
}

static bool look_up(struct deploying *d, uint32_t step, struct l1_progress *out)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    key_of(key, d, step);
    return l1_sender_get(d->txmgr.sender, key, out) == TD_OK;
}

static void renew_keys(struct deploying *d)
{
    struct l1_progress is;
    for (uint32_t i = 0; i < d->plan->count && d->plan->by_factory; i++)
        while (look_up(d, i, &is) && (is.outcome == L1_REVERTED || is.outcome == L1_BLOCKED))
            d->repeats[i]++;
}

static int check_funds(struct deploying *d)
{
    bool done[NODE_L1_STEPS_MAX] = {false};
    struct l1_progress is;
    for (uint32_t i = 0; i < d->plan->count; i++)
        done[i] = look_up(d, i, &is) && is.stage >= L1_STAGE_SENT;
    return node_l1_check_funds(d->c, l1_sender_account(d->txmgr.sender), d->plan, done,
                               (struct node_l1_work){.gas = 0}, L1_STALL_S);
}

static int send_all(struct deploying *d)
{
    struct l1_progress now;
    int code = NODE_EXIT_OK;
    for (uint32_t i = 0; i < d->plan->count && code == NODE_EXIT_OK; i++)
        code = add(d, i);
    if (code == NODE_EXIT_OK)
        code = report_steps(d, d->plan->count);
    for (uint32_t i = 0; i < d->plan->count && code == NODE_EXIT_OK; i++)
        code = await(d, i, L1_STAGE_FINISHED, &now);
    return code;
}

static int check_payment(const struct deploying *d, const struct node_l1_step *s,
                         const struct td_addr *to, const struct td_wei *value)
{
    char amount[NODE_AMOUNT_TEXT_BYTES], account[TD_ADDR_TEXT_BYTES];
    if (td_wei_cmp(value, &s->call.value) == 0 && td_addr_eq(to, &s->call.to))
        return NODE_EXIT_OK;
    td_addr_print(account, to);
    return FAIL(d->c, NODE_EXIT_CONFIG,
                "\"%s\" of an interrupted run pays %s to %s, and this run cannot change "
                "that\nRepeat the options of that run",
                s->name, node_amount_print(amount, value), account);
}

/* The outbox has dropped the call of a final step.  A refusal for want of old transactions would
 * leave no way to finish. */
static int check_paid(struct deploying *d, uint32_t step)
{
    const struct node_l1_step *s = &d->plan->steps[step];
    struct l1_sent_list list;
    struct l1_progress is;
    struct l1_sent sent;
    int code = NODE_EXIT_OK;
    if (td_wei_is_zero(&s->call.value) || !look_up(d, step, &is) || is.outcome != L1_DONE)
        return code;
    if (l1_rpc_sent(d->c->rpc, &is.tx, &list) == TD_OK && l1_sent_next(&list, &sent))
        code = check_payment(d, s, &sent.to, &sent.value);
    else
        node_cli_warn(d->c->cli, d->c->err,
                      "\"%s\" keeps the amount of an interrupted run, which L1 does not tell",
                      s->name);
    free(list.bytes);
    return code;
}

/* An interrupted run's step takes the place of this run's, with that run's options. */
static int check_earlier(struct deploying *d, uint32_t step)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    const struct node_l1_step *s = &d->plan->steps[step];
    struct l1_call queued;
    key_of(key, d, step);
    const enum td_error err = l1_sender_call(d->txmgr.sender, key, &queued);
    if (err == TD_E_NOTFOUND)
        return check_paid(d, step);
    if (err != TD_OK)
        return FAIL(d->c, NODE_EXIT_IO, "%s", l1_sender_why(d->txmgr.sender));
    if (!td_bytes_eq(queued.data, s->call.data))
        return FAIL(d->c, NODE_EXIT_CONFIG,
                    "an interrupted run has queued \"%s\" with other options or another genesis "
                    "file\nRepeat the options of that run",
                    s->name);
    return check_payment(d, s, &queued.to, &queued.value);
}

int node_l1_deploy_send(const struct node_l1_deployment *c, const struct node_l1_plan *plan,
                        const struct td_secp_key *secret)
{
    struct deploying d = {.c = c, .plan = plan, .prefix = KEY_PREFIX};
    char chain[TD_ADDR_TEXT_BYTES];
    td_addr_print(chain, &plan->at.chain);
    if (plan->by_factory)
        snprintf(d.prefix, sizeof d.prefix, "chain %.18s ", chain);
    const struct l1_txmgr_config config = {.cli = c->cli,
                                           .err = c->err,
                                           .role = L1_ROLE_DEPLOY,
                                           .rpc = c->rpc,
                                           .secret = secret,
                                           .old_prefix = d.prefix,
                                           .waits_for_funds = true,
                                           .need = need,
                                           .ctx = &d};
    int code = l1_txmgr_open(&d.txmgr, &config);
    if (code == NODE_EXIT_OK)
        renew_keys(&d);
    for (uint32_t i = 0; i < plan->count && code == NODE_EXIT_OK; i++)
        code = check_earlier(&d, i);
    if (code == NODE_EXIT_OK)
        code = check_funds(&d);
    if (code == NODE_EXIT_OK)
        while ((code = send_all(&d)) == REPEAT)
            renew_keys(&d);
    l1_txmgr_close(&d.txmgr);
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
    if (choices->stage2)
        delays.upgrade = node_l1_stage2_delay(c->genesis->development);
    if (td_addr_is_zero(&choices->gatekeeper) && !node_l1_is_closed(c->genesis))
        delays.refill = delays.open_refill;
    fputs(c->genesis->development ? "a development chain, with short delays:\n" : "delays:\n",
          c->out);
    node_l1_delays_print(c->out, &delays);
    if (choices->capacity != 0)
        fprintf(c->out, "proving capacity: %" PRIu64 " units a second\n", choices->capacity);
    if (choices->stage2)
        fputs("a strict council: it cannot stop a flaw without two contradicting proofs\n", c->out);
    if (choices->proofs == NODE_L1_PAIRING)
        fputs("pairing proofs of certified batches; escapes and faults take hash proofs\n", c->out);
    if (choices->committee.count > 0)
        fprintf(c->out, "%s stays with a committee of %u\n",
                choices->committee.volition ? "volition: off-chain storage"
                                            : "a validium: its data",
                (unsigned)choices->committee.count);
    if (choices->council.count == 0 && td_addr_is_zero(&c->genesis->factory))
        fputs("no council: nobody can freeze the chain without two contradicting proofs\n", c->out);
    if (node_l1_genesis_ether(&ether, c->genesis) && !td_wei_is_zero(&ether)) {
        node_amount_print(amount, &ether);
        fprintf(c->out, "backing: the genesis balances are %s%s\n", amount,
                choices->back ? ", which this account pays into the bridge"
                              : "; deposits are refused, and no ether can leave until somebody "
                                "pays that in (tandem l1 upgrade --back)");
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
    err = node_l1_view(&at, &c->genesis->contract, abi_chain_epochs(&epochs));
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
    const uint64_t until = l1_now_s() + L1_PATIENCE_S;
    struct td_hash there, domain;
    enum td_error err;
    while ((err = read_domain(c, &there)) != TD_OK && (err != TD_E_NOTFOUND || expected) &&
           l1_now_s() < until)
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

static enum td_error read_once(const struct node_l1_deployment *c, node_l1_reader read, void *out)
{
    struct node_l1_at at = {.rpc = c->rpc};
    uint64_t epochs = 0;
    enum td_error err = l1_rpc_head(at.rpc, L1_LATEST, &at.head);
    if (err == TD_OK)
        err = node_l1_view(&at, &c->genesis->contract, abi_chain_epochs(&epochs));
    if (err != TD_OK || epochs == 0) /* an endpoint that lags */
        return TD_E_IO;
    return read(&at, c->genesis, out);
}

int node_l1_deploy_read(const struct node_l1_deployment *c, node_l1_reader read, void *out)
{
    const uint64_t until = l1_now_s() + L1_PATIENCE_S;
    enum td_error err;
    while ((err = read_once(c, read, out)) != TD_OK && l1_now_s() < until)
        nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
    return err == TD_OK
               ? NODE_EXIT_OK
               : FAIL(c, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s", l1_rpc_why(c->rpc));
}

static enum td_error read_committee(const struct node_l1_at *at, const struct node_genesis *g,
                                    void *out)
{
    return node_l1_any_committee_read(at, &g->contract, out);
}

int node_l1_deploy_check_data(const struct node_l1_deployment *c,
                              const struct node_l1_committee *wanted)
{
    struct node_l1_committee there;
    const int code = node_l1_deploy_read(c, read_committee, &there);
    if (code != NODE_EXIT_OK)
        return code;
    if (there.volition && wanted->count == 0) /* the timelock may have appointed it */
        return NODE_EXIT_OK;
    if (there.count == 0 && wanted->volition)
        return FAIL(c, NODE_EXIT_CHECK_FAILED,
                    "an earlier run started the chain without a committee\nThe governor can "
                    "appoint one: tandem gov schedule set-volition-committee");
    if ((there.count == 0) != (wanted->count == 0) || there.volition != wanted->volition)
        return FAIL(c, NODE_EXIT_CHECK_FAILED,
                    "the chain on L1 is a %s, as an earlier run chose\nThe mode is fixed: keep it, "
                    "or found another chain",
                    there.count == 0 || there.volition ? "rollup" : "validium");
    if (there.number == 1 &&
        (there.count != wanted->count ||
         memcmp(there.members, wanted->members, there.count * sizeof there.members[0]) != 0))
        return FAIL(c, NODE_EXIT_CHECK_FAILED,
                    "the chain on L1 has another committee, which an earlier run chose\nThe "
                    "governor can change it: tandem gov schedule set-%scommittee",
                    there.volition ? "volition-" : "");
    return NODE_EXIT_OK;
}
