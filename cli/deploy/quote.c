#include "cli/deploy/quote.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "home/waiting.h"
#include "l1/calls/calls.h"
#include "l1/deploy/bill.h"
#include "l1/format/funds.h"

#define CALL_GAS 21000u
#define DATA_BYTE_GAS 16u
#define PROBE_BYTES 4096u
/* An account with so many times the computed cost needs no estimates to be found rich enough. */
#define AMPLE_FACTOR 4u
#define ATTEMPTS 3u
#define GWEI 1000000000u
/* The default of geth, reth and Erigon for gas limit times fee. */
#define USUAL_FEE_CAP_GWEI GWEI

struct quote {
    const struct node_l1_deployment *d;
    const struct node_l1_plan_input *in; /* only for printing */
    const struct node_l1_plan *plan;
    struct td_addr account;
    const bool *done;            /* NULL, or for each step whether it is paid for */
    struct node_l1_work further; /* that follows the plan */
    struct l1_head head;
    uint64_t contract_gas, byte_gas, slot_gas; /* on this L1; a contract with its transaction */
    uint64_t calldata_gas;                     /* for a byte, at least; only for printing */
    uint64_t nonce;                            /* the account's next */
    bool foreign;                              /* it has sent something that is no step */
    uint64_t price;                            /* wei per gas */
    uint64_t blob_price;                       /* only for printing, */
    double load;                               /* and so is this */
    struct td_wei balance, fees, value;        /* the last two of the steps still to be sent */
    uint64_t total_gas, most_gas;              /* ... and so are these */
    struct td_wei needed;                      /* the balance that they take */
    uint64_t gas[NODE_L1_STEPS_MAX];
    bool exact[NODE_L1_STEPS_MAX];
    char too_large[200]; /* the first step that is, and why; or empty */
};

/* ---- asking */

/* Without value: the account need not be funded yet. */
static enum td_error estimate(const struct quote *q, const struct l1_call *c,
                              struct l1_estimate *out)
{
    const struct l1_rpc_call call = {
        .from = q->account, .to = c->to, .create = c->create, .data = c->data};
    return l1_rpc_estimate(q->d->rpc, &call, &q->head, out);
}

static enum td_error probe(const struct quote *q, const uint8_t *code, size_t len, uint64_t *gas)
{
    struct l1_estimate e;
    const enum td_error err =
        estimate(q, &(struct l1_call){.create = true, .data = td_bytes_of(code, len)}, &e);
    *gas = err == TD_OK ? e.gas : 0;
    return err == TD_OK && e.gas == 0 ? TD_E_IO : err;
}

static uint64_t gas_per_item(uint64_t gas, uint64_t base, uint64_t count)
{
    return gas > base ? (gas - base) / count : 0;
}

static enum td_error read_gas_prices(struct quote *q)
{
    static const uint8_t STOP[] = {0x00};
    /* PUSH2 length, PUSH1 0, RETURN */
    static const uint8_t ZEROS[] = {0x61, PROBE_BYTES >> 8, PROBE_BYTES & 0xff, 0x60, 0, 0xf3};
    uint64_t code = 0;
    enum td_error err = probe(q, STOP, sizeof STOP, &q->contract_gas);
    if (err == TD_OK)
        err = probe(q, ZEROS, sizeof ZEROS, &code);
    if (err == TD_OK)
        err = l1_rpc_slot_gas(q->d->rpc, &q->account, &q->head, &q->slot_gas);
    q->byte_gas = gas_per_item(code, q->contract_gas, PROBE_BYTES);
    return err;
}

static enum td_error read_calldata_price(struct quote *q)
{
    uint8_t bytes[PROBE_BYTES];
    struct l1_estimate e = {.gas = 0};
    memset(bytes, 0xff, sizeof bytes);
    const struct l1_call call = {.to = q->account, .data = td_bytes_of(bytes, sizeof bytes)};
    const enum td_error err = estimate(q, &call, &e);
    q->calldata_gas = gas_per_item(e.gas, CALL_GAS, PROBE_BYTES);
    return err;
}

static enum td_error price_step(struct quote *q, uint32_t i, bool estimates)
{
    const struct node_l1_step *s = &q->plan->steps[i];
    const struct node_l1_work *w = &s->work;
    const uint64_t account_gas = gas_per_item(q->contract_gas, CALL_GAS, 1);
    struct l1_estimate e = {.gas = 0};
    /* A gift may make a new account, which costs about what a contract's does. */
    q->gas[i] = CALL_GAS + DATA_BYTE_GAS * s->call.data.len + w->gas + w->slots * q->slot_gas +
                (w->contracts + (s->call.data.len == 0)) * account_gas +
                w->code_bytes * q->byte_gas;
    if (w->gas != 0 || !s->creates)
        return TD_OK;
    const enum td_error err = estimates ? estimate(q, &s->call, &e) : TD_OK;
    q->exact[i] = err == TD_OK && e.gas != 0;
    q->gas[i] = q->exact[i] ? e.gas : q->gas[i] + account_gas + s->call.data.len * q->byte_gas;
    if (err == TD_OK && e.result == L1_ESTIMATE_TOO_LARGE && q->too_large[0] == '\0')
        snprintf(q->too_large, sizeof q->too_large, "%s is too large for L1: %.130s", s->name,
                 l1_rpc_why(q->d->rpc));
    return err;
}

/* An account that has sent something is in the middle of this plan if its first contract is there.
 */
static enum td_error read_account(struct quote *q)
{
    struct l1_rpc *rpc = q->d->rpc;
    struct l1_prices prices;
    uint8_t byte;
    size_t len = 0;
    enum td_error err = l1_rpc_head(rpc, L1_LATEST, &q->head);
    if (err == TD_OK)
        err = l1_rpc_nonce(rpc, &q->account, &q->head, &q->nonce);
    if (err == TD_OK)
        err = l1_rpc_balance(rpc, &q->account, &q->head, &q->balance);
    if (err != TD_OK)
        return err;
    const uint64_t min_tip = (uint64_t)node_config_number(&q->d->cli->config, NODE_OPT_L1_MIN_TIP);
    if (l1_rpc_prices(rpc, &q->head, &prices) != TD_OK)
        prices = (struct l1_prices){.base_fee = q->head.base_fee};
    q->blob_price = prices.blob_fee != 0 ? prices.blob_fee : prices.base_fee / 16u;
    q->price = prices.base_fee + (prices.tip > min_tip ? prices.tip : min_tip);
    if (q->plan->count == 0 || !q->plan->steps[0].call.create) /* no address follows from a nonce */
        q->nonce = 0;
    if (q->nonce == 0)
        return TD_OK;
    err = l1_rpc_code(rpc, &q->plan->steps[0].created, &q->head, &byte, sizeof byte, &len);
    q->foreign = err == TD_OK || q->nonce > q->plan->count;
    q->nonce = q->foreign ? 0 : q->nonce;
    return err == TD_E_NOSPACE ? TD_OK : err;
}

static enum td_error read_l1(struct quote *q)
{
    const enum td_error err = read_account(q);
    return err == TD_OK ? read_gas_prices(q) : err;
}

static void apply_price(struct quote *q)
{
    /* A pool wants the gas limit of a step at twice the price, and returns what is not used. */
    const uint64_t advance = 2u * l1_gas_limit(q->most_gas) - q->most_gas;
    const struct l1_fees price = {.cap = q->price};
    q->fees = l1_tx_cost(&(struct td_wei){{0}}, q->total_gas, 0, &price);
    q->needed = l1_tx_cost(&q->value, q->total_gas + advance, 0, &price);
}

/* Without `estimates` every step is computed, and L1 is not asked. */
static enum td_error add_up(struct quote *q, bool estimates)
{
    enum td_error err = TD_OK;
    q->value = (struct td_wei){{0}};
    q->most_gas = 0;
    q->total_gas = q->further.gas + q->further.slots * q->slot_gas;
    for (uint32_t i = (uint32_t)q->nonce; i < q->plan->count && err == TD_OK; i++) {
        if (q->done != NULL && q->done[i])
            continue;
        err = price_step(q, i, estimates);
        q->total_gas += q->gas[i];
        q->most_gas = q->gas[i] > q->most_gas ? q->gas[i] : q->most_gas;
        if (err == TD_OK)
            err = td_wei_add(&q->value, &q->value, &q->plan->steps[i].call.value);
    }
    apply_price(q);
    return err;
}

static bool is_short(const struct quote *q)
{
    return td_wei_cmp(&q->balance, &q->needed) < 0;
}

/* ---- before sending */

static enum td_error estimate_cost(struct quote *q)
{
    enum td_error err = read_l1(q);
    if (err == TD_OK)
        err = add_up(q, false);
    const struct td_wei ample =
        l1_tx_cost(&q->needed, AMPLE_FACTOR * q->total_gas, 0, &(struct l1_fees){.cap = q->price});
    return err != TD_OK || td_wei_cmp(&q->balance, &ample) >= 0 ? err : add_up(q, true);
}

__attribute__((format(printf, 3, 4))) static void wait_for(struct l1_waiting *w, FILE *err,
                                                           const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)l1_wait(w, err, 0, format, args);
    va_end(args);
}

/* The sum is named anew when the balance changes, and not with every block's price. */
static void await_funds(struct quote *q, uint64_t patience_s)
{
    char shortfall[L1_SHORTFALL_BYTES], amount[L1_SHORTFALL_BYTES];
    const uint64_t until = l1_now_s() + patience_s;
    struct l1_waiting waiting = {.since_s = 0};
    struct td_wei named = q->balance;
    while (!q->foreign && is_short(q) && l1_now_s() < until) {
        if (waiting.since_s == 0 || td_wei_cmp(&named, &q->balance) != 0) {
            named = q->balance;
            l1_shortfall_text(shortfall, &q->account, q->balance, q->needed);
            l1_top_up_text(amount, q->balance, q->needed, q->fees);
        }
        wait_for(&waiting, q->d->err, "ether, before anything is sent: %s. Send it %s on L1",
                 shortfall, amount);
        if (read_account(q) == TD_OK)
            apply_price(q);
    }
}

int node_l1_check_funds(const struct node_l1_deployment *d, const struct td_addr *account,
                        const struct node_l1_plan *plan, const bool done[NODE_L1_STEPS_MAX],
                        struct node_l1_work further, uint64_t patience_s)
{
    char shortfall[L1_SHORTFALL_BYTES], amount[L1_SHORTFALL_BYTES];
    struct quote q = {.d = d, .plan = plan, .account = *account, .done = done, .further = further};
    enum td_error err = TD_E_IO;
    for (uint32_t i = 0; i < ATTEMPTS && err != TD_OK; i++)
        err = estimate_cost(&q);
    if (err == TD_OK)
        await_funds(&q, patience_s);
    else
        node_cli_warn(d->cli, d->err, "cannot check that the account has enough: %s",
                      l1_rpc_why(d->rpc));
    if (err != TD_OK || q.foreign || !is_short(&q))
        return NODE_EXIT_OK;
    return node_cli_fail(
        d->cli, d->err, NODE_EXIT_CHECK_FAILED,
        "too little ether, so nothing is sent: %s\nSend it %s on L1, then run this "
        "again",
        l1_shortfall_text(shortfall, account, q.balance, q.needed),
        l1_top_up_text(amount, q.balance, q.needed, q.fees));
}

/* ---- printing */

static const char *address(char out[TD_ADDR_TEXT_BYTES], const struct td_addr *a)
{
    td_addr_print(out, a);
    return out;
}

static struct td_wei stake_of(const struct quote *q, uint32_t validator)
{
    struct td_wei stake = {{0}};
    /* The plan has made the same product. */
    (void)!td_wei_mul_u64(&stake, &q->in->stake_unit, q->in->genesis->set.v[validator].stake, 0);
    return stake;
}

static void print_owners(const struct quote *q, FILE *out)
{
    const struct bft_set *set = &q->in->genesis->set;
    char a[TD_ADDR_TEXT_BYTES], b[TD_ADDR_TEXT_BYTES], amount[NODE_AMOUNT_TEXT_BYTES];
    struct node_l1_delays delays;
    node_l1_delays(&delays, q->in->genesis->development);
    fprintf(out, "\naccount    %s  pays, and owns nothing afterwards unless it is named below\n",
            address(a, &q->in->account));
    if (!q->plan->by_factory)
        fprintf(out, "governor   %s  schedules what the timelock does, %" PRIu32 " s ahead\n",
                address(a, &q->in->governor), delays.upgrade);
    fprintf(out, "timelock   %s  owns both hubs and the proxies of chain and bridge\n",
            address(a, &q->plan->at.timelock));
    for (uint32_t i = 0; i < q->in->choices.council.count; i++)
        fprintf(out, "council    %s\n", address(a, &q->in->choices.council.members[i]));
    if (q->in->choices.council.count == 0 && !q->plan->by_factory)
        fputs("council    none\n", out);
    const struct node_l1_committee *committee = &q->in->choices.committee;
    if (committee->count == 0)
        fputs("data       rollup: on L1, for good\n", out);
    else
        fprintf(out, "data       %s: %" PRIu32 " of these %" PRIu32 " members must sign\n",
                node_l1_data_mode(committee), node_l1_committee_quorum(committee),
                committee->count);
    for (uint32_t i = 0; i < committee->count; i++)
        fprintf(out, "member     %s\n", address(a, &committee->members[i]));
    const struct td_addr gatekeeper = node_l1_gatekeeper(q->in);
    if (!td_addr_is_zero(&gatekeeper))
        fprintf(out, "admission  %s  %s\n", address(a, &gatekeeper),
                node_l1_is_closed(q->in->genesis) ? "appoints and evicts the sequencer"
                                                  : "admits validators");
    for (uint32_t i = 0; q->in->registrations != NULL && i < set->count; i++) {
        const struct td_wei stake = stake_of(q, i);
        fprintf(out, "validator  %s  stake of %s, owned by %s\n", address(a, &set->v[i].addr),
                node_amount_print(amount, &stake), address(b, &q->in->registrations[i].owner));
    }
    if (q->in->registrations == NULL)
        fputs("Registrations are missing: no validator is registered, and the chain is not "
              "started.\n",
              out);
}

static struct node_l1_terms terms_of(const struct quote *q, bool pairing)
{
    const struct node_l1_committee *committee = &q->in->choices.committee;
    return (struct node_l1_terms){.gas_wei = q->price,
                                  .blob_gas_wei = q->blob_price,
                                  .slot_gas = q->slot_gas,
                                  .calldata_byte_gas = q->calldata_gas,
                                  .pairing = pairing,
                                  .is_validium = committee->count > 0 && !committee->volition};
}

static void print_bill(const struct quote *q, FILE *out, bool pairing)
{
    const struct node_l1_terms terms = terms_of(q, pairing);
    node_l1_bill_print(out, q->in->genesis, &terms, q->load);
}

static void print_cost(const struct quote *q, FILE *out)
{
    char a[NODE_AMOUNT_TEXT_BYTES], b[NODE_AMOUNT_TEXT_BYTES], shortfall[L1_SHORTFALL_BYTES];
    struct td_wei total = q->value;
    (void)!td_wei_add(&total, &q->fees, &q->value);
    fprintf(out, "\ngas        %" PRIu64 " at %.3f gwei; ~ marks what L1 cannot estimate yet\n",
            q->total_gas, (double)q->price / GWEI);
    fprintf(out, "fees       %s\n", node_amount_print(a, &q->fees));
    fprintf(out, "value      %s in stakes, --fund and --back\n", node_amount_print(a, &q->value));
    fprintf(out, "total      %s; the account has %s%s\n", node_amount_print(a, &total),
            node_amount_print(b, &q->balance), is_short(q) ? ", which is too little" : "");
    if (is_short(q))
        fprintf(out, "%s, with what pools demand in advance.\n",
                l1_shortfall_text(shortfall, &q->account, q->balance, q->needed));
    const uint64_t most_gwei = USUAL_FEE_CAP_GWEI / l1_gas_limit(q->most_gas + 1u);
    if (q->price / GWEI >= most_gwei)
        fprintf(out,
                "At an endpoint with the usual fee cap of 1ether, the largest step waits until gas "
                "costs less than %" PRIu64 " gwei.\n",
                most_gwei);
    print_bill(q, out, false);
    print_bill(q, out, true);
    fputs("\nNothing was sent.\n", out);
}

static void print_text(const struct quote *q, FILE *out)
{
    print_owners(q, out);
    fputc('\n', out);
    for (uint32_t i = 0; i < q->plan->count; i++) {
        const struct node_l1_step *s = &q->plan->steps[i];
        char text[TD_ADDR_TEXT_BYTES], gas[32] = "sent";
        if (i >= q->nonce)
            snprintf(gas, sizeof gas, "%s%" PRIu64 " gas", q->exact[i] ? "" : "~", q->gas[i]);
        fprintf(out, "%2" PRIu32 "/%" PRIu32 "  %-20s %14s  %s %s\n", i + 1u, q->plan->count,
                s->name, gas, s->creates ? "at" : "to",
                address(text, s->creates ? &s->created : &s->call.to));
    }
    print_cost(q, out);
}

static json_t *json_address(const struct td_addr *a)
{
    char text[TD_ADDR_TEXT_BYTES];
    return json_string(address(text, a));
}

static json_t *json_wei(struct td_wei wei)
{
    char text[TD_QUANTITY_TEXT_BYTES];
    td_quantity_print(text, &wei);
    return json_string(text);
}

static json_t *json_idle_cost(const struct quote *q, bool pairing)
{
    const struct node_l1_terms terms = terms_of(q, pairing);
    return json_pack("{s:I,s:I}", "usual", (json_int_t)node_l1_bill(q->in->genesis, &terms, 0).gas,
                     "least", (json_int_t)node_l1_bill_least_gas(q->in->genesis, &terms));
}

static json_t *json_day(const struct quote *q, const struct node_l1_terms *terms, double load)
{
    const struct node_l1_bill b = node_l1_bill(q->in->genesis, terms, load);
    return json_pack("{s:f,s:f,s:f,s:f,s:f,s:f,s:f}", "load", load, "batches", b.batches, "proofs",
                     b.proofs, "gas", b.gas, "cost", b.cost_wei, "fees", b.fees_wei, "haste",
                     b.urgent_wei);
}

static json_t *json_bill(const struct quote *q, bool pairing)
{
    const struct node_l1_terms terms = terms_of(q, pairing);
    const double even = node_l1_break_even(q->in->genesis, &terms);
    return json_pack("{s:o,s:o,s:o}", "idle", json_day(q, &terms, 0), "busy",
                     json_day(q, &terms, q->load), "breakEven",
                     even > 0 ? json_real(even) : json_null());
}

static int print_json(const struct quote *q, FILE *out)
{
    const struct bft_set *set = &q->in->genesis->set;
    json_t *validators = json_array(), *steps = json_array();
    for (uint32_t i = 0; q->in->registrations != NULL && i < set->count; i++)
        json_array_append_new(validators,
                              json_pack("{s:o,s:o,s:o}", "address", json_address(&set->v[i].addr),
                                        "owner", json_address(&q->in->registrations[i].owner),
                                        "stake", json_wei(stake_of(q, i))));
    for (uint32_t i = 0; i < q->plan->count; i++) {
        const struct node_l1_step *s = &q->plan->steps[i];
        json_array_append_new(steps, json_pack("{s:s,s:o,s:I,s:b,s:b}", "name", s->name,
                                               s->creates ? "creates" : "to",
                                               json_address(s->creates ? &s->created : &s->call.to),
                                               "gas", (json_int_t)q->gas[i], "estimated",
                                               q->exact[i], "sent", i < q->nonce));
    }
    json_t *root = json_pack(
        "{s:o,s:o,s:o,s:o,s:o,s:I,s:o,s:o,s:o,s:o}", "account", json_address(&q->in->account),
        "governor", json_address(&q->in->governor), "timelock", json_address(&q->plan->at.timelock),
        "validators", validators, "steps", steps, "gas", (json_int_t)q->total_gas, "gasPrice",
        json_wei(td_wei_of_u64(q->price)), "fees", json_wei(q->fees), "value", json_wei(q->value),
        "balance", json_wei(q->balance));
    if (root == NULL)
        return NODE_EXIT_INTERNAL;
    json_object_set_new(root, "idleDayGas",
                        json_pack("{s:o,s:o}", "hash", json_idle_cost(q, false), "pairing",
                                  json_idle_cost(q, true)));
    json_object_set_new(
        root, "bill",
        json_pack("{s:o,s:o}", "hash", json_bill(q, false), "pairing", json_bill(q, true)));
    json_dumpf(root, out, JSON_COMPACT | JSON_REAL_PRECISION(6));
    fputc('\n', out);
    json_decref(root);
    return NODE_EXIT_OK;
}

static int report(struct quote *q)
{
    const struct node_l1_deployment *d = q->d;
    int code = NODE_EXIT_OK;
    if (read_l1(q) != TD_OK || read_calldata_price(q) != TD_OK || add_up(q, true) != TD_OK)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             l1_rpc_why(d->rpc));
    if (d->cli->json)
        code = print_json(q, d->out);
    else
        print_text(q, d->out);
    fflush(d->out);
    if (q->foreign)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_CHECK_FAILED,
                             "something else was sent from this account, so these addresses cannot "
                             "be\nMake the genesis file with a fresh one, which `tandem genesis "
                             "new` creates unless one is named");
    return q->too_large[0] == '\0'
               ? code
               : node_cli_fail(d->cli, d->err, NODE_EXIT_CHECK_FAILED,
                               "%s\nIf the limit is the endpoint's, use another one", q->too_large);
}

int node_l1_quote(const struct node_l1_deployment *d, const struct node_l1_plan_input *in,
                  const struct node_l1_plan *plan, double load)
{
    struct quote *q = calloc(1, sizeof *q);
    if (q == NULL)
        return NODE_EXIT_INTERNAL;
    q->d = d;
    q->in = in;
    q->plan = plan;
    q->account = in->account;
    q->load = load;
    const int code = report(q);
    free(q);
    return code;
}
