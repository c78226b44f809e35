#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "l1/calls/calls.h"
#include "l1/deploy/factory.h"
#include "l1/format/funds.h"
#include "settlement/client/abi.h"

#define WORD L1_ABI_WORD
#define DATE_BYTES 32u
#define OLD_MEMBERS_MIN 4u /* of a set that release 0.1's registry seals */

/* ---- where a key stands */

/* A key that only the previous registry knows is described by that. */
static enum td_error read_unbonding(struct validator_command *v)
{
    const struct node_stake *own = &v->own;
    const bool is_old =
        own->present.state == NODE_STAKE_UNKNOWN && own->previous.state != NODE_STAKE_UNKNOWN;
    return node_stakes_unbonding(&v->stakes, &v->unbonding,
                                 is_old ? &own->previous.registry : &own->present.registry,
                                 &v->key.addr);
}

enum td_error validator_read(struct validator_command *v)
{
    enum td_error err = node_stakes_read(&v->stakes, v->l1.rpc, &v->l1.genesis.contract);
    if (err == TD_OK)
        err = node_stakes_get(&v->stakes, &v->own, &v->key.addr);
    if (err == TD_OK)
        err = read_unbonding(v);
    if (err == TD_OK)
        err = validator_read_payers(v);
    if (err == TD_OK)
        err = validator_read_pool(v, &v->pool, &v->key.addr, &v->own.owner);
    return err == TD_OK && v->creation.is_wanted ? validator_read_creation(v) : err;
}

const char *validator_trouble(const struct validator_command *v, enum td_error err)
{
    return err == TD_E_NOTFOUND    ? "the chain is not on L1 yet: see `tandem l1 status`"
           : err == TD_E_MALFORMED ? "what L1 says is no registry's answer"
                                   : l1_rpc_why(v->l1.rpc);
}

int validator_check(struct validator_command *v, enum td_error err)
{
    return err == TD_OK ? NODE_EXIT_OK
                        : VALIDATOR_FAIL(v, NODE_EXIT_UNAVAILABLE, "%s", validator_trouble(v, err));
}

static const char *date_print(char out[DATE_BYTES], uint64_t time_s)
{
    struct tm parts;
    out[0] = '\0';
    if (gmtime_r(&(time_t){(time_t)time_s}, &parts) != NULL)
        strftime(out, DATE_BYTES, "%Y-%m-%d %H:%M:%S UTC", &parts);
    return out;
}

/* What follows the state: the parts of the stake that unbond while it does not leave by itself. */
static void print_unbonding(const struct validator_command *v, char *out, size_t cap)
{
    char amount[NODE_AMOUNT_TEXT_BYTES], date[DATE_BYTES];
    const struct node_unbonding *u = &v->unbonding;
    if (!td_wei_is_zero(&u->penalty))
        snprintf(
            out, cap,
            "loses %s, or more if evidence against others of its sets arrives; `tandem "
            "validator withdraw` pays out the rest once its batches are settled, not before %s",
            node_amount_print(amount, &u->penalty),
            date_print(date, v->own.left_s + v->stakes.unbond_s));
    else if (u->count > 0)
        snprintf(out, cap,
                 "; %s unbonds, of which `tandem validator withdraw` pays %s once a later set has "
                 "settled a batch, not before %s",
                 node_amount_print(amount, &u->waiting), u->count > 1 ? "the first part" : "all",
                 date_print(date, u->since_s + v->stakes.unbond_s));
}

void validator_outlook(const struct validator_command *v, char out[VALIDATOR_TEXT_BYTES])
{
    const struct node_stake *own = &v->own;
    const char *text = "";
    char date[DATE_BYTES] = "";
    switch (own->state) {
    case NODE_STAKE_UNKNOWN:
        text = "not registered: tandem validator join --stake AMOUNT";
        break;
    case NODE_STAKE_ACTIVE:
        text =
            own->signs ? "signs"
            : own->first_set == NODE_STAKE_NEVER
                ? "waits for the next set, sealed once an epoch or hour; signs in the epoch after"
                : "sealed; signs from the next epoch on, or the one after if this one ends soon";
        break;
    case NODE_STAKE_LEAVING:
        text = own->signs || (own->first_set != NODE_STAKE_NEVER && own->left_set == v->stakes.sets)
                   ? "leaving: keep the node running until an epoch begins without it; locked at "
                     "least until "
                   : "has left: `tandem validator exit` pays out once its batches are settled, "
                     "not before ";
        date_print(date, own->left_s + v->stakes.unbond_s);
        break;
    case NODE_STAKE_GONE:
        text = "has left, and the stake is paid out";
        break;
    case NODE_STAKE_SLASHED:
        text = !v->unbonding.has_reductions            ? "slashed: the stake is lost"
               : td_wei_is_zero(&v->unbonding.penalty) ? "slashed: what was left is paid out"
                                                       : "slashed: ";
        break;
    }
    if (own->previous.state == NODE_STAKE_ACTIVE && own->state != NODE_STAKE_ACTIVE)
        snprintf(out, VALIDATOR_TEXT_BYTES,
                 "is in no set to come, and has stake in the previous registry: `tandem validator "
                 "exit` begins to unbond it");
    else
        snprintf(out, VALIDATOR_TEXT_BYTES, "%s%s", text, date);
    const size_t len = strlen(out);
    print_unbonding(v, out + len, VALIDATOR_TEXT_BYTES - len);
}

/* ---- calls */

/* --stake names the total, and the registry takes it only if that adds a whole unit. */
static void advise_stake(char why[400], const struct validator_command *v, const char *unit)
{
    char given[NODE_AMOUNT_TEXT_BYTES], least[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei stake = {{0}}, next;
    if (v->stake != NULL)
        (void)node_amount_parse(&stake, v->stake);
    if (td_wei_mul_u64(&next, &v->stakes.unit, v->own.weight + 1u, 0) != TD_OK)
        next = v->stakes.unit;
    node_amount_print(least, &next);
    if (v->stake != NULL && node_amount_is_bare_dust(&stake, v->stake))
        snprintf(why, 400,
                 "--stake %.20s is %.20s wei, and stake counts in units of %s\nFor ether, write "
                 "--stake %.20sether; the least is --stake %s",
                 v->stake, v->stake, unit, v->stake, least);
    else
        snprintf(why, 400, "%s adds no whole unit of %s\nName a total of at least --stake %s",
                 node_amount_print(given, &stake), unit, least);
}

int validator_refuse_sender(struct validator_command *v)
{
    char account[TD_ADDR_TEXT_BYTES];
    const bool is_pool = !td_addr_is_zero(&v->pool.address);
    td_addr_print(account, is_pool ? &v->pool.operator : &v->own.owner);
    return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED,
                          "the registry refuses (Unauthorized): the stake belongs to %s%s\nName "
                          "that account: --sender FILE, or " L1_UNSIGNED_USAGE,
                          is_pool ? "a pool of the operator " : "", account);
}

int validator_refused(struct validator_command *v, const char *name)
{
    char why[400], unit[NODE_AMOUNT_TEXT_BYTES], owner[TD_ADDR_TEXT_BYTES];
    struct node_allowance allowance;
    node_amount_print(unit, &v->stakes.unit);
    td_addr_print(owner, &v->own.owner);
    if (strcmp(name, "AllowanceExceeded") == 0 &&
        node_stakes_allowance(&v->stakes, &allowance) == TD_OK)
        node_allowance_print(why, &allowance, &v->stakes.unit);
    else if (strcmp(name, "Churn") == 0)
        snprintf(
            why, sizeof why,
            "between two sets at most %" PRIu64 " × %s may come, and as much go\n"
            "If others used that up, try again in the next epoch; a large stake joins in steps",
            v->stakes.sealed_weight / 3u, unit);
    else if (strcmp(name, "TooLittle") == 0)
        advise_stake(why, v, unit);
    else if (strcmp(name, "KeyUsed") == 0)
        snprintf(why, sizeof why,
                 "this key was a validator's before, and a key serves once\nJoin with a new one, "
                 "in a home of its own");
    else if (strcmp(name, "Full") == 0)
        snprintf(
            why, sizeof why,
            "all places are taken\nName a validator with less stake than yours: --replace ADDRESS");
    else if (strcmp(name, "Unauthorized") == 0 && td_addr_is_zero(&v->pool.address))
        return validator_refuse_sender(v);
    else if (strcmp(name, "Unauthorized") == 0)
        snprintf(why, sizeof why,
                 "the stake belongs to the pool %s\nDeposit, redeem or end it with `tandem pool`",
                 owner);
    else
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "the registry refuses (%s)",
                              v->refusal_text);
    return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "the registry refuses (%s): %s", name, why);
}

static struct l1_call call_of(const struct validator_command *v, const struct td_writer *w,
                              struct td_wei value)
{
    return (struct l1_call){
        .to = v->stakes.registry, .value = value, .data = td_bytes_of(w->ptr, w->len)};
}

/* A function whose argument is the validator. */
static int send_own(struct validator_command *v, const char **refusal, const struct td_addr *to,
                    const char *name, void (*put)(struct td_writer *, struct td_addr),
                    struct td_wei value)
{
    uint8_t data[4u + WORD];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    put(&w, v->key.addr);
    struct l1_call call = call_of(v, &w, value);
    call.to = *to;
    return validator_send(v, refusal, name, &call);
}

/* If there is news.  A refusal is no failure: anybody may seal later. */
int validator_seal(struct validator_command *v)
{
    uint8_t data[4u + (2u + BFT_SIGNERS_MAX) * WORD];
    struct node_members members;
    struct td_writer w;
    const char *refusal;
    bool changed = false;
    enum td_error err = node_stakes_read(&v->stakes, v->l1.rpc, &v->l1.genesis.contract);
    if (err == TD_OK)
        err = node_stakes_active(&v->stakes, &members, &changed);
    if (err == TD_OK && members.count == 0)
        fputs("no validator is left: the last set signs on until the era is closed, which anybody "
              "may do after the unbonding delay\n",
              v->l1.prover.out);
    /* That is not worth an owner's signature, since `tandem settle` seals too. */
    if (err != TD_OK || !changed || members.count == 0 || v->l1.cold.file != NULL)
        return validator_check(v, err);
    td_writer_init(&w, data, sizeof data);
    abi_registry_seal(&w, members.list, members.count);
    struct l1_call call = call_of(v, &w, td_wei_of_u64(0));
    int code = validator_send(v, &refusal, "seal", &call);
    if (refusal != NULL)
        fprintf(v->l1.prover.out, "seal: not now (%s); `tandem settle` does it when it can\n",
                refusal);
    return code;
}

int validator_begin(struct validator_command *v)
{
    int code = node_signer_key(&v->l1.prover.cli, v->l1.prover.err, &v->key);
    if (code == NODE_EXIT_OK)
        code = validator_open(v);
    return code == NODE_EXIT_OK ? validator_check(v, validator_read(v)) : code;
}

int validator_end(struct validator_command *v)
{
    char text[VALIDATOR_TEXT_BYTES], address[TD_ADDR_TEXT_BYTES];
    int code = validator_seal(v);
    if (code == NODE_EXIT_OK)
        code = validator_check(v, validator_read(v));
    if (code != NODE_EXIT_OK)
        return code;
    validator_outlook(v, text);
    td_addr_print(address, &v->key.addr);
    fprintf(v->l1.prover.out, "%s %s\n", address, text);
    return NODE_EXIT_OK;
}

/* ---- join */

int validator_sign_for(struct validator_command *v, const struct td_addr *owner,
                       const struct td_addr *weaker)
{
    struct node_l1_registration r = {.owner = *owner};
    struct td_secp_signer who;
    struct td_hash digest, xy[2], signature[2];
    if (!td_hash_is_zero(&v->registration.r))
        return NODE_EXIT_OK;
    node_l1_registration_digest(&digest, v->l1.genesis.l1_chain_id, &v->stakes.registry, &r.owner);
    const int code = l1_sign(&v->l1, &v->l1.prover.cli, &v->stakes.registry, &r);
    if (code != NODE_EXIT_OK)
        return code;
    struct td_secp *secp = td_secp_new();
    const bool good = secp != NULL && node_l1_registration_signer(&who, secp, &digest, &r);
    td_secp_free(secp);
    if (!good)
        return VALIDATOR_FAIL(v, NODE_EXIT_INTERNAL, "no memory or no randomness");
    memcpy(xy, who.xy, sizeof xy);
    memcpy(signature, r.sig.b, sizeof signature);
    v->registration = (struct abi_registration){xy[0], xy[1], signature[0], signature[1], *weaker};
    return NODE_EXIT_OK;
}

static int send_register(struct validator_command *v, const char **refusal, struct td_wei stake,
                         const struct td_addr *weaker)
{
    const struct abi_registration *r = &v->registration;
    uint8_t data[4u + 6u * WORD];
    struct td_writer w;
    const int code = validator_sign_for(v, &v->account, weaker);
    if (code != NODE_EXIT_OK)
        return code;
    td_writer_init(&w, data, sizeof data);
    abi_registry_register(&w, v->account, r->x, r->y, r->r, r->vs, r->weaker);
    const struct l1_call call = call_of(v, &w, stake);
    return validator_send(v, refusal, "register", &call);
}

/* L1's nodes do not try out a call whose value is not there. */
int validator_check_funds(struct validator_command *v, const struct td_wei *value)
{
    char shortfall[L1_SHORTFALL_BYTES];
    const struct td_addr *account = &v->account;
    struct td_wei balance;
    enum td_error err = l1_rpc_balance(v->l1.rpc, account, &v->stakes.at, &balance);
    /* Whoever executes a Safe's transaction pays its gas. */
    if (err != TD_OK || td_wei_cmp(&balance, value) >= (v->l1.cold.file != NULL ? 0 : 1))
        return validator_check(v, err);
    return VALIDATOR_FAIL(
        v, NODE_EXIT_CHECK_FAILED,
        "too little for stake and gas: %s, and more for gas\nSend it ether on L1, "
        "or name another account: --sender FILE",
        l1_shortfall_text(shortfall, account, balance, *value));
}

/* Weight that never signs brings the chain nearer to a halt. */
static int check_home(struct validator_command *v)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    char guard[NODE_PATH_BYTES];
    node_home_guard_path(guard, cli);
    if (strcmp(node_config_text(&cli->config, NODE_OPT_NODE_ROLE), "follower") != 0 &&
        (node_signer_is_remote(cli) || access(guard, F_OK) == 0))
        return NODE_EXIT_OK;
    return VALIDATOR_FAIL(v, NODE_EXIT_CONFIG,
                          "the node of this home would not sign\nIt needs node.role = "
                          "\"validator\" and a sign guard: see `tandem doctor`");
}

/* Who pays for a new key owns its stake.  A member's owner is past choosing. */
static int check_owner(struct validator_command *v)
{
    const struct l1_command *c = &v->l1;
    if (c->genesis.development || v->own.state == NODE_STAKE_ACTIVE ||
        v->own.previous.state == NODE_STAKE_ACTIVE)
        return NODE_EXIT_OK;
    const bool is_named = c->sender != NULL || c->cold.file != NULL;
    return node_home_check_owner(
        &c->prover.cli, c->prover.err, &v->key.addr, is_named ? &v->account : &(struct td_addr){},
        "Pay from an account whose key is kept elsewhere: --sender FILE, or " L1_UNSIGNED_USAGE);
}

/* Points v->stakes and v->own at --registry.  Stake goes only to a contract that is known. */
static int use_successor(struct validator_command *v)
{
    const struct node_l1_at at = {v->l1.rpc, v->stakes.at};
    struct td_addr registry, previous = {{0}};
    const int code = node_cli_address(&v->l1.prover.cli, v->l1.prover.err, "--registry",
                                      v->l1.registry, &registry);
    if (code != NODE_EXIT_OK || td_addr_eq(&registry, &v->stakes.registry))
        return code;
    enum td_error err = node_l1_is_successor(&at, &v->stakes.chain, &registry, &v->is_successor);
    if (err == TD_OK && v->is_successor)
        err = node_l1_view(&at, &registry, abi_registry_previous(&previous));
    if (err == TD_OK && !td_addr_eq(&previous, &v->stakes.registry))
        return VALIDATOR_FAIL(
            v, NODE_EXIT_CHECK_FAILED,
            "--registry is no successor of this chain's registry from `tandem gov new-registry`");
    v->stakes.registry = registry;
    if (err == TD_OK)
        err = node_stakes_get_in(&v->stakes, &v->own, &registry, &v->key.addr);
    if (err == TD_OK)
        err = node_stakes_unbonding(&v->stakes, &v->unbonding, &registry, &v->key.addr);
    return validator_check(v, err);
}

static int add_stake(struct validator_command *v, const char **refusal, struct td_wei more)
{
    uint8_t data[4u + WORD];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    abi_registry_stake(&w, v->key.addr);
    const struct l1_call call = call_of(v, &w, more);
    return validator_change_stake(v, refusal, "stake", &call, more);
}

static const struct td_wei *paid_so_far(const struct validator_command *v)
{
    return v->creation.is_wanted               ? &v->creation.own
           : v->own.state == NODE_STAKE_ACTIVE ? &v->own.amount
                                               : &v->own.present.amount;
}

struct td_wei validator_lacks(const struct validator_command *v, struct td_wei total)
{
    struct td_wei more;
    return td_wei_sub(&more, &total, paid_so_far(v)) == TD_OK ? more : td_wei_of_u64(0);
}

/* Whether a key that has left may return is for the registry to say. */
int validator_raise_stake(struct validator_command *v, const char **refusal, struct td_wei total,
                          const struct td_addr *weaker)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    const bool active = v->own.state == NODE_STAKE_ACTIVE;
    const struct td_wei more = validator_lacks(v, total);
    *refusal = NULL;
    if (active && !v->is_trial && td_wei_cmp(&total, paid_so_far(v)) < 0)
        node_cli_warn(&v->l1.prover.cli, v->l1.prover.err,
                      "nothing is sent: the stake is %s already, and the amount is its total",
                      node_amount_print(text, paid_so_far(v)));
    if (active && td_wei_is_zero(&more))
        return NODE_EXIT_OK;
    const int code = validator_check_funds(v, &more);
    if (code != NODE_EXIT_OK)
        return code;
    if (v->creation.is_wanted)
        return validator_pay_pool(v, refusal, more, weaker);
    /* The registry takes a gift from anybody, which then belongs to the owner. */
    if (active && !td_addr_eq(&v->own.owner, &v->account)) {
        *refusal = "Unauthorized";
        return NODE_EXIT_OK;
    }
    return active ? add_stake(v, refusal, more) : send_register(v, refusal, more, weaker);
}

static int prepare_join(struct validator_command *v, struct td_wei *stake, struct td_addr *weaker)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    int code = node_cli_amount(cli, v->l1.prover.err, "--stake", v->stake, stake);
    if (code == NODE_EXIT_OK && td_wei_is_zero(stake))
        return VALIDATOR_FAIL(v, NODE_EXIT_USAGE,
                              "--stake is zero; name an amount such as 32ether");
    if (code == NODE_EXIT_OK && v->replace != NULL)
        code = node_cli_address(cli, v->l1.prover.err, "--replace", v->replace, weaker);
    if (code == NODE_EXIT_OK)
        code = check_home(v);
    if (code == NODE_EXIT_OK)
        code = validator_begin(v);
    if (code == NODE_EXIT_OK)
        code = check_owner(v);
    if (code == NODE_EXIT_OK && v->l1.registry != NULL)
        code = use_successor(v);
    if (code == NODE_EXIT_OK && v->creation.is_wanted)
        code = validator_check_creation(v, *stake);
    return code == NODE_EXIT_OK ? validator_find_unnamed(v) : code;
}

int validator_join(struct validator_command *v)
{
    struct td_wei stake;
    struct td_addr weaker = {{0}};
    const char *refusal = NULL;
    int code = prepare_join(v, &stake, &weaker);
    if (code == NODE_EXIT_OK)
        code = validator_check_fit(v, &refusal, stake, &weaker);
    if (code == NODE_EXIT_OK && refusal == NULL && v->l1.registry == NULL && !v->at_once)
        code = validator_await_envelope_key(v, stake, &weaker);
    if (code == NODE_EXIT_OK && refusal == NULL) {
        validator_print_plan(v, stake, NULL);
        code = validator_raise_stake(v, &refusal, stake, &weaker);
    }
    if (code == NODE_EXIT_OK && refusal != NULL)
        return validator_refused(v, refusal);
    /* A refusal means that the sender is not the owner, who has then had nothing to pay. */
    if ((code == NODE_EXIT_OK || code == VALIDATOR_NOTED) && !td_addr_is_zero(&v->unnamed))
        code = validator_send_name(v, &refusal, &v->unnamed);
    if (code == NODE_EXIT_OK && v->is_successor)
        fputs("the stake counts once the timelock has replaced the registry\n", v->l1.prover.out);
    return code == NODE_EXIT_OK && !v->is_successor ? validator_end(v) : code;
}

/* ---- exit */

/* While its founder keeps the previous registry full, only the chain can withdraw from it. */
static int withdraw(struct validator_command *v, const char **refusal,
                    const struct node_stake_part *part)
{
    const struct td_wei none = td_wei_of_u64(0);
    const int code = send_own(v, refusal, &part->registry, "withdraw", abi_registry_withdraw, none);
    if (part != &v->own.previous || *refusal == NULL || strcmp(*refusal, "Unauthorized") != 0)
        return code;
    fputs("withdraw: the founder blocks it, which contracts after release 0.2 overrule\n",
          v->l1.prover.out);
    return send_own(v, refusal, &v->l1.genesis.contract, "release", abi_chain_release_carried,
                    none);
}

/* The next step for the stake in one registry. */
static int leave(struct validator_command *v, const struct node_stake_part *part, bool unstakes)
{
    const char *refusal = NULL;
    struct node_unbonding u;
    if (part->state == NODE_STAKE_UNKNOWN)
        return NODE_EXIT_OK;
    int code =
        validator_check(v, node_stakes_unbonding(&v->stakes, &u, &part->registry, &v->key.addr));
    if (code != NODE_EXIT_OK)
        return code;
    const bool has_left = part->state == NODE_STAKE_LEAVING ||
                          (part->state == NODE_STAKE_SLASHED && u.has_reductions);
    /* A carried member leaves by unstaking in the previous registry. */
    if (unstakes && part->state == NODE_STAKE_ACTIVE &&
        !(v->own.carried && part == &v->own.present))
        code = send_own(v, &refusal, &part->registry, "unstake", abi_registry_unstake,
                        td_wei_of_u64(0));
    else if (u.count > 0 || (has_left && !td_wei_is_zero(&part->amount)))
        code = withdraw(v, &refusal, part);
    else if (!unstakes && part == &v->own.present)
        fputs("withdraw: nothing is unbonding\n", v->l1.prover.out);
    if (refusal != NULL && strcmp(refusal, "Carried") == 0) {
        char address[TD_ADDR_TEXT_BYTES];
        td_addr_print(address, &part->registry);
        fprintf(v->l1.prover.out, "stake of release 0.1 leaves with --registry %s\n", address);
        return code;
    }
    if (refusal != NULL && strcmp(refusal, "Locked") != 0)
        return validator_refused(v, refusal);
    if (refusal != NULL)
        fputs("withdraw: not now (Locked)\n", v->l1.prover.out);
    return code;
}

/* A replaced registry, with what it has carried; or a successor that never took over. */
static int leave_other(struct validator_command *v, bool unstakes)
{
    struct td_addr registry;
    int code = node_cli_address(&v->l1.prover.cli, v->l1.prover.err, "--registry", v->l1.registry,
                                &registry);
    if (code != NODE_EXIT_OK)
        return code;
    const enum td_error err = node_stakes_get_in(&v->stakes, &v->own, &registry, &v->key.addr);
    if (err == TD_E_NOTFOUND || (err == TD_OK && v->own.present.state == NODE_STAKE_UNKNOWN))
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "%s is no registry that knows this key",
                              v->l1.registry);
    code = validator_check(v, err);
    if (code == NODE_EXIT_OK && td_wei_is_zero(&v->own.amount))
        fputs("no stake is left there\n", v->l1.prover.out);
    if (code == NODE_EXIT_OK && v->own.carried)
        code = leave(v, &v->own.previous, unstakes);
    return code == NODE_EXIT_OK ? leave(v, &v->own.present, unstakes) : code;
}

static int take_out(struct validator_command *v, bool unstakes)
{
    struct node_allowance allowance;
    int code = validator_begin(v);
    if (code != NODE_EXIT_OK || v->l1.registry != NULL)
        return code == NODE_EXIT_OK ? leave_other(v, unstakes) : code;
    if (v->own.state == NODE_STAKE_UNKNOWN && v->own.previous.state == NODE_STAKE_UNKNOWN)
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "the key in %s is not registered",
                              v->key.path);
    /* That registry would allow it, and then seal no set: the key would have to sign on. */
    if (unstakes && v->own.state == NODE_STAKE_ACTIVE &&
        v->stakes.active_count <= OLD_MEMBERS_MIN &&
        node_stakes_allowance(&v->stakes, &allowance) == TD_E_NOTFOUND)
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED,
                              "a set of release 0.1 needs %u validators, and fewer would be left\n"
                              "Have another one join first, or wait for `tandem l1 upgrade`",
                              OLD_MEMBERS_MIN);
    code = leave(v, &v->own.previous, unstakes);
    if (code == NODE_EXIT_OK)
        code = leave(v, &v->own.present, unstakes);
    return code == NODE_EXIT_OK ? validator_end(v) : code;
}

int validator_exit(struct validator_command *v)
{
    return take_out(v, true);
}

int validator_withdraw(struct validator_command *v)
{
    return take_out(v, false);
}
