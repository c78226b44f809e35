/* `tandem gov schedule`: one call, named by a word and its arguments, as a timelock operation. */
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/list.h"
#include "cli/deploy/choices.h"
#include "cli/governance/governance_internal.h"
#include "home/argument.h"
#include "home/home.h"
#include "l1/deploy/factory.h"
#include "l1/deploy/genesis_file.h"
#include "l1/deploy/hub.h"
#include "settlement/client/revert.h"
#include "settlement/client/submit.h"

/* The longest is a reset with all seats.  With the arguments of `scheduleBatch`, it fits struct
 * l1_session's calldata. */
#define DATA_BYTES_MAX (17u << 10)
/* How often one call can have been executed before; each time costs a request. */
#define REPEATS_MAX 10000u

struct call {
    struct td_addr target;
    struct td_wei value;
    struct td_writer w;
    uint8_t data[DATA_BYTES_MAX];
};

/* ---- each kind of call, with its arguments from cli->words[1] on */

static bool number(struct l1_session *s, size_t word, uint64_t *out)
{
    return gov_number_argument(s, s->cli->words[0], s->cli->words[word], out);
}

static bool put_resume(struct l1_session *s, struct call *call)
{
    (void)s;
    abi_chain_resume(&call->w);
    return true;
}

static bool put_close_era(struct l1_session *s, struct call *call)
{
    (void)s;
    abi_chain_close_era(&call->w);
    return true;
}

static bool put_version(struct l1_session *s, struct call *call)
{
    uint64_t version, entry;
    if (!number(s, 1, &version) || !number(s, 2, &entry))
        return false;
    abi_council_set_version(&call->w, version, entry);
    return true;
}

static bool put_disable(struct l1_session *s, struct call *call)
{
    uint64_t entry;
    if (!number(s, 1, &entry))
        return false;
    abi_verifier_hub_disable(&call->w, entry);
    return true;
}

static bool put_revert(struct l1_session *s, struct call *call)
{
    struct abi_batch last;
    uint64_t count;
    if (!gov_number_argument(s, "COUNT", s->cli->words[1], &count) ||
        !gov_last_kept(s, &last, &s->chain, count))
        return false;
    abi_chain_revert_to(&call->w, count, last);
    return true;
}

static bool put_validator(struct l1_session *s, struct call *call)
{
    struct td_addr validator;
    if (!session_address_option(s, "VALIDATOR", s->cli->words[1], &validator))
        return false;
    if (strcmp(s->cli->words[0], "admit") == 0)
        abi_registry_admit(&call->w, validator, true);
    else /* the governor needs no signatures */
        abi_registry_evict(&call->w, validator, td_bytes_of(NULL, 0));
    return true;
}

static bool put_appointment(struct l1_session *s, struct call *call)
{
    struct td_addr validator;
    uint64_t weight;
    if (!session_address_option(s, "VALIDATOR", s->cli->words[1], &validator) ||
        !number(s, 2, &weight))
        return false;
    abi_registry_appoint(&call->w, validator, weight);
    return true;
}

static bool put_gatekeeper(struct l1_session *s, struct call *call)
{
    struct td_addr gatekeeper;
    if (!session_address_option(s, "GATEKEEPER", s->cli->words[1], &gatekeeper))
        return false;
    abi_registry_set_gatekeeper(&call->w, gatekeeper);
    return true;
}

static bool put_reset(struct l1_session *s, struct call *call)
{
    struct td_addr gatekeeper;
    struct gov_seats seats;
    if (!session_address_option(s, "GATEKEEPER", s->cli->words[1], &gatekeeper) ||
        !gov_read_seats(s, &seats, s->cli->words[2]))
        return false;
    abi_registry_reset(&call->w, gatekeeper, seats.items, seats.count);
    return true;
}

static bool put_successor(struct l1_session *s, struct call *call)
{
    struct td_addr registry;
    if (!session_address_option(s, "REGISTRY", s->cli->words[1], &registry))
        return false;
    abi_chain_replace_registry(&call->w, registry);
    return gov_show_successor(s, &registry);
}

/* To the contract that the factory gives new chains. */
static bool put_rewards(struct l1_session *s, struct call *call)
{
    struct td_addr factory, present, successor, pools;
    struct node_l1_at at;
    if (!gov_head(s, &at) || !gov_answered(s, node_l1_read_hub_owner(&at, &s->chain, &factory)) ||
        !gov_call(s, &s->chain, abi_chain_rewards(&present)) ||
        !session_read_address(s, &factory, abi_factory_rewards, &successor) ||
        !session_read_address(s, &successor, abi_rewards_pools, &pools))
        return false;
    if (td_addr_is_zero(&pools))
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the deployment's factory names no newer rewards contract\n"
                            "It gets one from `tandem l1 upgrade`");
    abi_bridge_switch_rewards(&call->w, s->chain_id, successor);
    return !td_addr_eq(&present, &successor) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED, "this chain has the newest rewards contract");
}

/* The council would refuse a wrong list too, but only after the delay. */
static bool put_members(struct l1_session *s, struct call *call)
{
    struct td_addr members[NODE_L1_COUNCIL_MEMBERS];
    const char *next = s->cli->words[1];
    const uint32_t count = strcmp(next, "none") == 0 ? 0 : NODE_L1_COUNCIL_MEMBERS;
    for (uint32_t i = 0; i < count; i++) {
        char word[2u * TD_ADDR_TEXT_BYTES], extra[2];
        if (!td_list_next(word, sizeof word, &next, TD_LIST_WORDS) ||
            (i + 1u == count && td_list_next(extra, sizeof extra, &next, TD_LIST_WORDS)))
            return session_fail(s, NODE_EXIT_USAGE,
                                "MEMBERS: %u addresses with commas between them, or \"none\"",
                                NODE_L1_COUNCIL_MEMBERS);
        if (!session_address_option(s, "MEMBERS", word, &members[i]))
            return false;
        for (uint32_t k = 0; k < i; k++)
            if (td_addr_eq(&members[k], &members[i]))
                return session_fail(s, NODE_EXIT_USAGE, "MEMBERS: %s is named twice", word);
    }
    abi_council_set_members(&call->w, members, count);
    return true;
}

/* A chain of the other mode would refuse it too, but only after the delay. */
static bool put_either_committee(struct l1_session *s, struct call *call, bool volition)
{
    struct node_l1_committee now, next;
    struct node_l1_at at;
    char why[NODE_L1_COMMITTEE_WHY_BYTES];
    const char *wrong = node_l1_committee_parse(&next, s->cli->words[1], why);
    if (wrong != NULL)
        return session_fail(s, NODE_EXIT_USAGE, "MEMBERS: %s", wrong);
    if (!gov_head(s, &at))
        return false;
    if (node_l1_committee_read(&at, &s->chain, &now) != TD_OK)
        return session_fail(s, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(s->l1));
    if (volition) {
        abi_chain_set_volition_committee(&call->w, next.members, next.count);
        return now.count == 0 || session_fail(s, NODE_EXIT_CHECK_FAILED,
                                              "this chain is a validium; use set-committee");
    }
    abi_chain_set_committee(&call->w, next.members, next.count);
    return now.count > 0 ||
           session_fail(s, NODE_EXIT_CHECK_FAILED, "this chain is a rollup, and its mode is fixed");
}

static bool put_committee(struct l1_session *s, struct call *call)
{
    return put_either_committee(s, call, false);
}

static bool put_volition_committee(struct l1_session *s, struct call *call)
{
    struct abi_chain_volition_committee_result now;
    struct td_addr members[NODE_L1_COMMITTEE_MAX];
    bool known;
    return put_either_committee(s, call, true) &&
           session_try_call(s, s->l1, L1_LATEST, &s->chain,
                            abi_chain_volition_committee(&now, L1_ABI_ROOM(members)), &known) &&
           (known ||
            session_fail(s, NODE_EXIT_CHECK_FAILED,
                         "the chain's contracts have no volition yet; run `tandem l1 upgrade`"));
}

/* From L1, since the governor need not have a home of this chain; else the home's. */
static bool load_genesis(struct l1_session *s, struct node_genesis *out)
{
    struct node_l1_at at;
    if (!gov_head(s, &at))
        return false;
    if (node_l1_genesis_fetch(out, &at, &s->chain) == TD_OK)
        return true;
    session_say(s, "L1 does not serve the chain's genesis file, so the home's is needed");
    s->code = node_home_genesis(s->cli, s->err, out);
    if (s->code != NODE_EXIT_OK || td_addr_eq(&out->contract, &s->chain))
        return s->code == NODE_EXIT_OK;
    node_genesis_free(out);
    return session_fail(s, NODE_EXIT_CONFIG, "the home is another chain's");
}

static bool put_capacity(struct l1_session *s, struct call *call)
{
    struct node_genesis *g = malloc(sizeof *g);
    uint64_t capacity = 0;
    if (g == NULL)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    if (load_genesis(s, g)) {
        s->code = node_l1_capacity_read(&capacity, s->cli, s->err, "UNITS", s->cli->words[1], g);
        abi_chain_set_capacity(&call->w, capacity, node_l1_limits(g));
        if (s->code == NODE_EXIT_OK)
            session_say(s, "the inbox rate will be %" PRIu64 " gas a second",
                        node_l1_inbox_rate(g, capacity));
        node_genesis_free(g);
    }
    free(g);
    return s->code == NODE_EXIT_OK;
}

static bool aim_at_tee(struct l1_session *s, struct call *call)
{
    bool required;
    return gov_tee_factor(s, &call->target, &required);
}

static bool put_tee_platform(struct l1_session *s, struct call *call)
{
    return aim_at_tee(s, call) && gov_put_tee_platform(s, &call->w);
}

static bool put_tee_measurement(struct l1_session *s, struct call *call)
{
    return aim_at_tee(s, call) && gov_put_tee_measurement(s, &call->w);
}

static bool put_tee_revocation(struct l1_session *s, struct call *call)
{
    uint64_t admission;
    if (!aim_at_tee(s, call) || !number(s, 1, &admission))
        return false;
    abi_tee_revoke(&call->w, admission);
    return true;
}

static bool put_tee_switch(struct l1_session *s, struct call *call)
{
    abi_tee_set_required(&call->w, s->chain, strcmp(s->cli->words[0], "tee-on") == 0);
    return aim_at_tee(s, call);
}

static bool put_any(struct l1_session *s, struct call *call)
{
    const char *hex = s->cli->words[2];
    if (td_hex_decode(call->data, sizeof call->data, &call->w.len, TD_HEX_PREFIXED, hex,
                      strlen(hex)) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE, "DATA: 0x and at most %u bytes in hex",
                            DATA_BYTES_MAX);
    return session_address_option(s, "TARGET", s->cli->words[1], &call->target);
}

static const struct kind {
    const char *name, *arguments;
    size_t count;
    /* Of the chain, for the target; NULL: the chain itself, or as `put` says. */
    struct l1_view (*getter)(struct td_addr *out);
    bool (*put)(struct l1_session *s, struct call *call);
} KINDS[] = {
    {"resume", "", 0, NULL, put_resume},
    {"close-era", "", 0, NULL, put_close_era},
    {"revert-to", " COUNT", 1, NULL, put_revert},
    {"set-version", " VERSION ENTRY", 2, abi_chain_council, put_version},
    {"disable-verifier", " ENTRY", 1, abi_chain_verifier_hub, put_disable},
    {"set-council", " MEMBERS", 1, abi_chain_council, put_members},
    {"admit", " VALIDATOR", 1, abi_chain_registry, put_validator},
    {"evict", " VALIDATOR", 1, abi_chain_registry, put_validator},
    {"appoint", " VALIDATOR WEIGHT", 2, abi_chain_registry, put_appointment},
    {"set-gatekeeper", " GATEKEEPER", 1, abi_chain_registry, put_gatekeeper},
    {"reset-registry", " GATEKEEPER SEATS", 2, abi_chain_registry, put_reset},
    {"replace-registry", " REGISTRY", 1, NULL, put_successor},
    {"switch-rewards", "", 0, abi_chain_bridge, put_rewards},
    {"set-committee", " MEMBERS", 1, NULL, put_committee},
    {"set-volition-committee", " MEMBERS", 1, NULL, put_volition_committee},
    {"set-capacity", " UNITS", 1, NULL, put_capacity},
    {"tee-platform", " QUOTE", 1, NULL, put_tee_platform},
    {"tee-measurement", " QUOTE|HASH", 1, NULL, put_tee_measurement},
    {"tee-revoke", " NUMBER", 1, NULL, put_tee_revocation},
    {"tee-on", "", 0, NULL, put_tee_switch},
    {"tee-off", "", 0, NULL, put_tee_switch},
    {"call", " TARGET DATA", 2, NULL, put_any},
};

/* Whether the contracts of release 0.1 have the function that the operation of this name calls. */
static bool gov_works_without_bridge(const char *name)
{
    return strcmp(name, "resume") == 0 || strcmp(name, "disable-verifier") == 0 ||
           strcmp(name, "call") == 0;
}

static bool read_call(struct l1_session *s, struct call *call)
{
    const struct node_cli *cli = s->cli;
    const struct kind *kind = NULL;
    for (size_t i = 0; i < sizeof KINDS / sizeof KINDS[0]; i++)
        if (strcmp(cli->words[0], KINDS[i].name) == 0)
            kind = &KINDS[i];
    if (kind == NULL)
        return session_fail(s, NODE_EXIT_USAGE,
                            "unknown operation \"%.40s\"\n`tandem gov --help` lists them",
                            cli->words[0]);
    if (cli->word_count != 1u + kind->count ||
        (gov_options(s)->value != NULL && kind->put != put_any))
        return session_fail(s, NODE_EXIT_USAGE, "usage: tandem %s %s%s", cli->spec->command,
                            kind->name, kind->arguments);
    if (gov_options(s)->value != NULL)
        s->code = node_cli_amount(cli, s->err, "--value", gov_options(s)->value, &call->value);
    call->target = s->chain;
    td_writer_init(&call->w, call->data, sizeof call->data);
    return s->code == NODE_EXIT_OK &&
           (gov_works_without_bridge(kind->name) || session_need_contract(s)) &&
           (kind->getter == NULL || gov_call(s, &s->chain, kind->getter(&call->target))) &&
           kind->put(s, call);
}

/* ---- the operation */

/* `delay_s` NULL: its execution.  One call alone is no batch. */
static struct td_writer put_operation(struct l1_session *s, const struct gov_operation *op,
                                      uint64_t salt, const uint64_t *delay_s)
{
    const struct td_hash word = l1_abi_word_of_u64(salt);
    const size_t n = op->count;
    struct td_writer w;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    if (n == 1 && delay_s == NULL)
        abi_timelock_execute(&w, op->targets[0], op->values[0], op->payloads[0], op->predecessor,
                             word);
    else if (n == 1)
        abi_timelock_schedule(&w, op->targets[0], op->values[0], op->payloads[0], op->predecessor,
                              word, td_wei_of_u64(*delay_s));
    else if (delay_s == NULL)
        abi_timelock_execute_batch(&w, op->targets, n, op->values, n, op->payloads, n,
                                   op->predecessor, word);
    else
        abi_timelock_schedule_batch(&w, op->targets, n, op->values, n, op->payloads, n,
                                    op->predecessor, word, td_wei_of_u64(*delay_s));
    TD_ASSERT(w.err == TD_OK);
    return w;
}

struct slot {
    uint64_t salt, ready_s; /* ready_s is 0 unless the operation is pending */
    struct td_hash id;
};

/* An id can be executed only once, so the salt counts the call's earlier executions.  Whoever
 * repeats the command thus finds the same operation. */
static bool find_slot(struct l1_session *s, struct slot *out, const struct td_addr *scheduler,
                      const struct gov_operation *op)
{
    for (out->salt = 0; out->salt < REPEATS_MAX; out->salt++) {
        const struct td_writer w = put_operation(s, op, out->salt, NULL);
        out->id = node_l1_operation_id(&w);
        if (!gov_operation_time(s, scheduler, &out->id, &out->ready_s))
            return false;
        if (out->ready_s != NODE_L1_EXECUTED)
            return true;
    }
    return session_fail(s, NODE_EXIT_CHECK_FAILED, "the timelock reports every salt as used");
}

bool gov_operation_id(struct l1_session *s, const struct gov_operation *op, struct td_hash *out)
{
    struct node_l1_timelock timelock;
    struct slot slot = {0};
    if (!gov_timelock(s, &timelock) || !find_slot(s, &slot, &timelock.scheduler, op))
        return false;
    *out = slot.id;
    return true;
}

/* A call that fails now may well succeed after the delay, so this only warns. */
static void try_call(struct l1_session *s, const struct node_l1_at *at,
                     const struct td_addr *timelock, const struct l1_call *call)
{
    const struct l1_rpc_call question = {.from = *timelock, .to = call->to, .data = call->data};
    char text[L1_REVERT_TEXT_BYTES];
    struct l1_estimate estimate;
    if (td_wei_is_zero(&call->value) &&
        l1_rpc_estimate(s->l1, &question, &at->head, &estimate) == TD_OK &&
        estimate.result == L1_ESTIMATE_REVERTS)
        node_cli_warn(s->cli, s->err, "if it were executed now, it would be refused\n%s",
                      l1_revert_text(text, estimate.reason));
}

/* Then it is sent even if a proposer's copy is pending. */
static bool read_authorized(struct l1_session *s, const struct node_l1_at *at,
                            const struct node_l1_timelock *timelock, const struct td_hash *id,
                            bool *out)
{
    uint64_t until = 0;
    const bool good =
        !node_l1_has_scheduler(timelock) ||
        gov_call(s, &timelock->scheduler, abi_scheduler_authorized_until_u64(*id, &until));
    *out = at->head.time < until;
    return good;
}

static bool print_next(struct l1_session *s, const struct node_l1_at *at,
                       const struct node_l1_timelock *timelock, const struct slot *slot)
{
    char id[TD_HASH_TEXT_BYTES], when[NODE_ERA_WHEN_BYTES];
    const bool checked = node_l1_has_scheduler(timelock);
    bool unapproved = false;
    if (checked &&
        !gov_call(s, &timelock->scheduler, abi_scheduler_needs_approval(slot->id, &unapproved)))
        return false;
    td_hash_print(id, &slot->id);
    session_put_number(s->result, "readyAt", slot->ready_s);
    session_say(s, "%s is ready at %s%s", id, node_era_when(when, slot->ready_s, at->head.time),
                checked ? ", for seven days" : "");
    if (unapproved)
        session_say(s, "Nine members must approve it: tandem council new approve %s --out FILE",
                    id);
    session_say(s, "Anybody can then run: tandem gov execute %.18s", id);
    return true;
}

bool gov_schedule_operation(struct l1_session *s, const struct gov_operation *op)
{
    char id[TD_HASH_TEXT_BYTES];
    struct session_step step = {.name = "scheduling"};
    struct node_l1_at at;
    struct slot slot = {0};
    uint64_t delay_s;
    struct node_l1_timelock timelock;
    bool started, authorized;
    if (!gov_timelock(s, &timelock) ||
        !gov_call(s, &timelock.address, abi_timelock_get_min_delay_u64(&delay_s)) ||
        !find_slot(s, &slot, &timelock.scheduler, op) || !gov_head(s, &at) ||
        !read_authorized(s, &at, &timelock, &slot.id, &authorized))
        return false;
    /* An operation that is pending already has come first, and is only shown. */
    if ((slot.ready_s == 0 || authorized) && !gov_check_targets(s, &at, op->targets, op->count))
        return false;
    step.call.to = timelock.scheduler;
    for (size_t i = 0; i < op->count; i++) {
        const struct l1_call call = {
            .to = op->targets[i], .value = op->values[i], .data = op->payloads[i]};
        if (!gov_show_call(s, &call))
            return false;
        if (i == 0) /* later calls build on it */
            try_call(s, &at, &timelock.address, &call);
    }
    step.call.data = td_bytes_of(s->calldata, put_operation(s, op, slot.salt, &delay_s).len);
    td_hash_print(id, &slot.id);
    session_put_text(s->result, "id", id);
    if (gov_options(s)->print) {
        session_say(s, "id    %s", id);
        return gov_print_call(s, &step.call);
    }
    /* By the first salt, or a run after the operation's execution would schedule another. */
    char first[TD_HASH_TEXT_BYTES];
    const struct td_writer unsalted = put_operation(s, op, 0, NULL);
    const struct td_hash first_id = node_l1_operation_id(&unsalted);
    td_hash_print(first, &first_id);
    if (!session_begin(s, "gov schedule %s", first) || !session_started(s, &step, &started))
        return false;
    step.call.data = td_bytes_of(s->calldata, put_operation(s, op, slot.salt, &delay_s).len);
    if ((started || authorized || slot.ready_s == 0) &&
        (!session_send(s, &step) ||
         !gov_operation_time(s, &step.call.to, &slot.id, &slot.ready_s) || !gov_head(s, &at)))
        return false;
    session_end(s);
    if (started && slot.ready_s == 0 && slot.salt > 0)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "an earlier run has scheduled this, and it has been executed or "
                            "cancelled since\nTo schedule it once more, run this again");
    if (slot.ready_s == 0)
        return session_fail(s, NODE_EXIT_CHECK_FAILED, "%s was scheduled and then cancelled", id);
    return print_next(s, &at, &timelock, &slot);
}

bool gov_schedule(struct l1_session *s)
{
    struct call call = {.value = {{0}}};
    if (!read_call(s, &call))
        return false;
    const struct td_bytes data = td_bytes_of(call.data, call.w.len);
    struct gov_operation op = {
        .count = 1, .targets = {call.target}, .values = {call.value}, .payloads = {data}};
    /* The ousted quorum would go on signing, and could use up a separate operation beforehand. */
    const struct td_hash close_era = l1_abi_id(&ABI_CHAIN_CLOSE_ERA);
    if (strcmp(s->cli->words[0], "reset-registry") == 0) {
        op.targets[op.count] = s->chain;
        op.payloads[op.count++] = td_bytes_of(close_era.b, L1_ABI_SELECTOR);
    }
    if (strcmp(s->cli->words[0], "close-era") == 0 && !gov_find_replacement(s, &op.predecessor))
        return false;
    return gov_keeps_versions(s, &(struct l1_call){.to = call.target, .data = data},
                              &op.predecessor) &&
           gov_schedule_operation(s, &op);
}

/* An interrupted run's call may have been undone since.  An eviction cannot be read, but the
 * contract refuses to repeat it. */
static bool still_holds(struct l1_session *s, const struct call *call, bool *holds)
{
    const char *name = s->cli->words[0];
    struct td_addr named, gatekeeper;
    struct td_wei weight;
    uint64_t asked = UINT64_MAX; /* of an admission, until the key joins */
    *holds = false;
    if (!session_address_option(s, name, s->cli->words[1], &named))
        return false;
    if (strcmp(name, "set-gatekeeper") == 0) {
        if (!session_read_address(s, &call->target, abi_registry_gatekeeper, &gatekeeper))
            return false;
        *holds = td_addr_eq(&gatekeeper, &named);
    } else if (strcmp(name, "evict") != 0) {
        if ((strcmp(name, "appoint") == 0 && !number(s, 2, &asked)) ||
            !session_call(s, s->l1, &call->target, abi_registry_appointed(named, &weight)))
            return false;
        *holds = td_wei_is_u64(&weight) && weight.limb[0] == asked;
    }
    return true;
}

bool gov_gatekeeper(struct l1_session *s)
{
    const struct node_cli *cli = s->cli;
    const char *name = cli->words[0];
    struct call call = {.value = {{0}}};
    struct session_step step = {.name = name};
    if (strcmp(name, "admit") != 0 && strcmp(name, "appoint") != 0 && strcmp(name, "evict") != 0 &&
        strcmp(name, "set-gatekeeper") != 0)
        return session_fail(s, NODE_EXIT_USAGE,
                            "a gatekeeper can admit, appoint, evict and set-gatekeeper");
    if (!read_call(s, &call))
        return false;
    step.call = (struct l1_call){.to = call.target, .data = td_bytes_of(call.data, call.w.len)};
    bool started;
    if (!session_begin(s, "gov gatekeeper %s %s %s", name, cli->words[1],
                       cli->word_count > 2 ? cli->words[2] : "") ||
        !session_started(s, &step, &started) || !session_send(s, &step))
        return false;
    for (uint32_t runs = 2; started; runs++) {
        char next_name[40];
        struct session_step next = {.name = next_name, .call = step.call};
        bool holds;
        snprintf(next_name, sizeof next_name, "%s, time %" PRIu32, name, runs);
        if (!still_holds(s, &call, &holds) ||
            (!holds && (!session_started(s, &next, &started) || !session_try(s, &next))))
            return false;
        if (next.refused && !l1_revert_is(next.reason, "NotAMember")) {
            session_end(s);
            return session_refused(s, name, next.reason);
        }
        if (holds || next.refused) {
            session_say(s, "nothing new is sent: the earlier run's call still holds");
            session_put_hash(s->result, "resumed", &step.tx);
            break;
        }
        step.tx = next.tx;
    }
    session_end(s);
    session_put_hash(s->result, "l1Transaction", &step.tx);
    return true;
}
