/* `tandem gov schedule`: one call, named by a word and its arguments, as a timelock operation. */
#include <inttypes.h>
#include <string.h>

#include "base/core/keccak.h"
#include "cli/governance/governance_internal.h"
#include "home/argument.h"
#include "l1/deploy/hub.h"
#include "settlement/client/revert.h"
#include "settlement/client/submit.h"

#define WORD L1_ABI_WORD
/* With the arguments of `schedule`, this fits struct bridge's calldata. */
#define DATA_BYTES_MAX (16u << 10)
/* How often one call can have been executed before; each time costs a request. */
#define REPEATS_MAX 10000u

struct call {
    struct td_addr target;
    struct td_wei value;
    struct td_writer w;
    uint8_t data[DATA_BYTES_MAX];
};

/* ---- the arguments of each kind of call, from cli->words[1] on */

static bool put_nothing(struct bridge *b, struct call *call)
{
    (void)b;
    (void)call;
    return true;
}

static bool put_numbers(struct bridge *b, struct call *call)
{
    for (size_t i = 1; i < b->cli->word_count; i++) {
        uint64_t number;
        if (!gov_number_argument(b, b->cli->words[0], b->cli->words[i], &number))
            return false;
        l1_abi_number(&call->w, number);
    }
    return true;
}

static bool put_revert(struct bridge *b, struct call *call)
{
    uint64_t count;
    return gov_number_argument(b, "COUNT", b->cli->words[1], &count) &&
           gov_put_revert(b, &call->w, count);
}

static bool put_validator(struct bridge *b, struct call *call)
{
    struct td_addr validator;
    if (!bridge_address_option(b, "VALIDATOR", b->cli->words[1], &validator))
        return false;
    l1_abi_address(&call->w, &validator);
    return true;
}

static bool put_admission(struct bridge *b, struct call *call)
{
    const bool good = put_validator(b, call);
    l1_abi_number(&call->w, 1);
    return good;
}

/* The governor needs no signatures. */
static bool put_eviction(struct bridge *b, struct call *call)
{
    const bool good = put_validator(b, call);
    l1_abi_number(&call->w, (uint64_t)2 * WORD);
    l1_abi_number(&call->w, 0);
    return good;
}

/* The council would refuse a wrong list too, but only after the delay. */
static bool put_members(struct bridge *b, struct call *call)
{
    struct td_addr members[NODE_L1_COUNCIL_MEMBERS];
    const char *next = b->cli->words[1];
    const uint32_t count = strcmp(next, "none") == 0 ? 0 : NODE_L1_COUNCIL_MEMBERS;
    l1_abi_number(&call->w, WORD);
    l1_abi_number(&call->w, count);
    for (uint32_t i = 0; i < count; i++) {
        char word[2u * TD_ADDR_TEXT_BYTES];
        const size_t len = strcspn(next, ",");
        if ((next[len] == '\0') != (i + 1u == count) || len >= sizeof word)
            return bridge_fail(b, NODE_EXIT_USAGE,
                               "MEMBERS: %u addresses with commas between them, or \"none\"",
                               NODE_L1_COUNCIL_MEMBERS);
        snprintf(word, sizeof word, "%.*s", (int)len, next);
        if (!bridge_address_option(b, "MEMBERS", word, &members[i]))
            return false;
        for (uint32_t k = 0; k < i; k++)
            if (td_addr_eq(&members[k], &members[i]))
                return bridge_fail(b, NODE_EXIT_USAGE, "MEMBERS: %s is named twice", word);
        l1_abi_address(&call->w, &members[i]);
        next += len + 1u;
    }
    return true;
}

/* A rollup would refuse it too, but only after the delay. */
static bool put_committee(struct bridge *b, struct call *call)
{
    struct node_l1_committee now, next;
    struct node_l1_at at;
    char why[NODE_L1_COMMITTEE_WHY_BYTES];
    const char *wrong = node_l1_committee_parse(&next, b->cli->words[1], why);
    if (wrong != NULL)
        return bridge_fail(b, NODE_EXIT_USAGE, "MEMBERS: %s", wrong);
    if (!gov_head(b, &at))
        return false;
    if (node_l1_committee_read(&at, &b->chain, &now) != TD_OK)
        return bridge_fail(b, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(b->l1));
    l1_abi_number(&call->w, WORD);
    node_l1_committee_put(&call->w, &next);
    return now.count > 0 ||
           bridge_fail(b, NODE_EXIT_CHECK_FAILED, "this chain is a rollup, and its mode is fixed");
}

static bool aim_at_tee(struct bridge *b, struct call *call)
{
    bool required;
    return gov_tee_factor(b, &call->target, &required);
}

static bool put_tee_platform(struct bridge *b, struct call *call)
{
    return aim_at_tee(b, call) && gov_put_tee_platform(b, &call->w);
}

static bool put_tee_measurement(struct bridge *b, struct call *call)
{
    return aim_at_tee(b, call) && gov_put_tee_measurement(b, &call->w);
}

static bool put_tee_revocation(struct bridge *b, struct call *call)
{
    return aim_at_tee(b, call) && put_numbers(b, call);
}

static bool put_tee_switch(struct bridge *b, struct call *call)
{
    l1_abi_address(&call->w, &b->chain);
    l1_abi_number(&call->w, strcmp(b->cli->words[0], "tee-on") == 0);
    return aim_at_tee(b, call);
}

static bool put_any(struct bridge *b, struct call *call)
{
    const char *hex = b->cli->words[2];
    if (td_hex_decode(call->data, sizeof call->data, &call->w.len, TD_HEX_PREFIXED, hex,
                      strlen(hex)) != TD_OK)
        return bridge_fail(b, NODE_EXIT_USAGE, "DATA: 0x and at most %u bytes in hex",
                           DATA_BYTES_MAX);
    return bridge_address_option(b, "TARGET", b->cli->words[1], &call->target);
}

static const struct kind {
    const char *name, *arguments;
    size_t count;
    const char *getter; /* of the chain, for the target; NULL: the chain itself, or as `put` says */
    const char *function; /* NULL: `put` gives target and selector too */
    bool (*put)(struct bridge *b, struct call *call);
    bool upgraded; /* release 0.1 lacks the function */
} KINDS[] = {
    {"resume", "", 0, NULL, "resume()", put_nothing, false},
    {"close-era", "", 0, NULL, "closeEra()", put_nothing, true},
    {"revert-to", " COUNT", 1, NULL, "revertTo(uint64," NODE_L1_BATCH_TYPE ")", put_revert, true},
    {"set-version", " VERSION ENTRY", 2, "council()", "setVersion(uint64,uint64)", put_numbers,
     true},
    {"disable-verifier", " ENTRY", 1, "verifierHub()", "disable(uint64)", put_numbers, false},
    {"set-council", " MEMBERS", 1, "council()", "setMembers(address[])", put_members, true},
    {"admit", " VALIDATOR", 1, "registry()", "admit(address,bool)", put_admission, true},
    {"evict", " VALIDATOR", 1, "registry()", "evict(address,bytes)", put_eviction, true},
    {"set-committee", " MEMBERS", 1, NULL, "setCommittee(address[])", put_committee, true},
    {"tee-platform", " QUOTE", 1, NULL, "admitPlatform(bytes32,bytes32,bytes16,uint16)",
     put_tee_platform, true},
    {"tee-measurement", " QUOTE|HASH", 1, NULL, "admitMeasurement(bytes32)", put_tee_measurement,
     true},
    {"tee-revoke", " NUMBER", 1, NULL, "revoke(uint64)", put_tee_revocation, true},
    {"tee-on", "", 0, NULL, "setRequired(address,bool)", put_tee_switch, true},
    {"tee-off", "", 0, NULL, "setRequired(address,bool)", put_tee_switch, true},
    {"call", " TARGET DATA", 2, NULL, NULL, put_any, false},
};

static bool read_call(struct bridge *b, struct call *call)
{
    const struct node_cli *cli = b->cli;
    const struct kind *kind = NULL;
    for (size_t i = 0; i < sizeof KINDS / sizeof KINDS[0]; i++)
        if (strcmp(cli->words[0], KINDS[i].name) == 0)
            kind = &KINDS[i];
    if (kind == NULL)
        return bridge_fail(b, NODE_EXIT_USAGE,
                           "unknown operation \"%.40s\"\n`tandem gov --help` lists them",
                           cli->words[0]);
    if (cli->word_count != 1u + kind->count || (b->o->value != NULL && kind->function != NULL))
        return bridge_fail(b, NODE_EXIT_USAGE, "usage: tandem gov schedule %s%s", kind->name,
                           kind->arguments);
    if (b->o->value != NULL)
        b->code = node_cli_amount(cli, b->err, "--value", b->o->value, &call->value);
    call->target = b->chain;
    td_writer_init(&call->w, call->data, sizeof call->data);
    if (kind->function != NULL)
        l1_abi_function(&call->w, kind->function);
    return b->code == NODE_EXIT_OK && (!kind->upgraded || bridge_need_contract(b)) &&
           (kind->getter == NULL || gov_contract(b, kind->getter, &call->target)) &&
           kind->put(b, call);
}

/* ---- the operation */

/* Target, value, data, no predecessor, salt; then the delay, unless it is NULL. */
static void put_operation(struct td_writer *w, const struct call *call, uint64_t salt,
                          const uint64_t *delay_s)
{
    l1_abi_address(w, &call->target);
    bridge_put_word(w, &call->value);
    l1_abi_number(w, (uint64_t)(delay_s != NULL ? 6 : 5) * WORD);
    l1_abi_number(w, 0);
    l1_abi_number(w, salt);
    if (delay_s != NULL)
        l1_abi_number(w, *delay_s);
    l1_abi_bytes(w, td_bytes_of(call->data, call->w.len));
}

struct slot {
    uint64_t salt, ready_s; /* ready_s is 0 unless the operation is pending */
    struct td_hash id;
};

/* An id can be executed only once, so the salt counts the call's earlier executions.  Whoever
 * repeats the command thus finds the same operation. */
static bool find_slot(struct bridge *b, struct slot *out, const struct td_addr *timelock,
                      const struct call *call)
{
    for (out->salt = 0; out->salt < REPEATS_MAX; out->salt++) {
        struct td_writer w;
        td_writer_init(&w, b->calldata, sizeof b->calldata);
        put_operation(&w, call, out->salt, NULL);
        td_keccak256(&out->id, b->calldata, w.len);
        if (!gov_operation_time(b, timelock, &out->id, &out->ready_s))
            return false;
        if (out->ready_s != NODE_L1_EXECUTED)
            return true;
    }
    return bridge_fail(b, NODE_EXIT_CHECK_FAILED, "the timelock reports every salt as used");
}

/* A call that fails now may well succeed after the delay, so this only warns. */
static void try_call(struct bridge *b, const struct node_l1_at *at, const struct td_addr *timelock,
                     const struct call *call)
{
    const struct l1_rpc_call question = {
        .from = *timelock, .to = call->target, .data = td_bytes_of(call->data, call->w.len)};
    char text[L1_REVERT_TEXT_BYTES];
    struct l1_estimate estimate;
    if (td_wei_is_zero(&call->value) &&
        l1_rpc_estimate(b->l1, &question, &at->head, &estimate) == TD_OK &&
        estimate.result == L1_ESTIMATE_REVERTS)
        node_cli_warn(b->cli, b->err, "if it were executed now, it would be refused\n%s",
                      l1_revert_text(text, estimate.reason));
}

bool gov_schedule(struct bridge *b)
{
    char id[TD_HASH_TEXT_BYTES], when[NODE_ERA_WHEN_BYTES];
    struct bridge_step step = {.name = "scheduling"};
    struct call call = {.value = {{0}}};
    struct node_l1_at at;
    struct td_writer w;
    struct slot slot;
    uint64_t delay_s;
    bool started;
    if (!read_call(b, &call) || !gov_contract(b, "governor()", &step.call.to) ||
        !gov_number(b, &step.call.to, GOV_GETTER("getMinDelay()"), &delay_s) ||
        !find_slot(b, &slot, &step.call.to, &call) || !gov_head(b, &at))
        return false;
    try_call(b, &at, &step.call.to, &call);
    td_writer_init(&w, b->calldata, sizeof b->calldata);
    l1_abi_function(&w, "schedule(address,uint256,bytes,bytes32,bytes32,uint256)");
    put_operation(&w, &call, slot.salt, &delay_s);
    step.call.data = td_bytes_of(b->calldata, w.len);
    td_hash_print(id, &slot.id);
    bridge_put_text(b->result, "id", id);
    if (gov_options(b)->print) {
        bridge_say(b, "id    %s", id);
        return gov_print_call(b, &step.call);
    }
    if (!bridge_begin(b, "gov schedule %s", id) || !bridge_started(b, &step, &started))
        return false;
    if ((started || slot.ready_s == 0) &&
        (!bridge_send(b, &step) || !gov_operation_time(b, &step.call.to, &slot.id, &slot.ready_s) ||
         !gov_head(b, &at)))
        return false;
    bridge_end(b);
    if (slot.ready_s == 0)
        return bridge_fail(b, NODE_EXIT_CHECK_FAILED, "%s was scheduled and then cancelled", id);
    bridge_put_number(b->result, "readyAt", slot.ready_s);
    bridge_say(b, "%s is ready at %s", id, node_era_when(when, slot.ready_s, at.head.time));
    bridge_say(b, "Anybody can then run: tandem gov execute %.18s", id);
    return true;
}
