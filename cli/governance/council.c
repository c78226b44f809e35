/* `tandem council`: new ─▶ sign, by each member ─▶ collect ─▶ send
 * (settlement/contracts/chain/Council.sol). */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "cli/governance/governance_internal.h"
#include "home/argument.h"

#define VALID_FOR_DEFAULT_S 86400u
#define VALID_FOR_MAX_S 2592000u                 /* 30 days */
#define EMERGENCY_MAX_S (UINT64_C(180) * 86400u) /* Council.sol */

static const struct {
    const char *name, *effect;
    uint32_t needed;
} ACTIONS[GOV_ACTIONS] = {
    [GOV_FREEZE_SHORT] = {"freeze-short", "stop settlement and payouts for the short period", 4},
    [GOV_FREEZE_LONG] = {"freeze-long", "stop settlement and payouts for the long period", 9},
    [GOV_UNFREEZE] = {"unfreeze", "end the council's freeze", 9},
    [GOV_RENEW] = {"renew", "extend the council's freeze by the long period", 9},
    [GOV_FAULT_FREEZE] = {"fault-freeze", "freeze the chain until it is resumed or lifted", 9},
    [GOV_REVERT_TO] = {"revert-to", "drop proven batches", 9},
    [GOV_TEE_REVOKE] = {"tee-revoke",
                        "end a TEE platform's or measurement's admission, and its keys", 9},
    [GOV_TEE_OFF] = {"tee-off", "switch the chain's TEE factor off", 9},
    [GOV_APPROVE] = {"approve", "let a pending operation be executed despite an emergency", 9},
    [GOV_AUTHORIZE] = {"authorize", "let anybody schedule an operation that nobody can cancel", 9},
    [GOV_LIFT] = {"lift", "end the fault freeze that this council has imposed", 9},
};

struct council {
    struct td_addr address;
    struct node_l1_council members;
    uint64_t l1_chain_id, nonce, now_s;
};

static bool read_council(struct l1_session *s, struct council *c)
{
    struct abi_address_list list;
    struct node_l1_at at;
    bool listed;
    if (!session_need_contract(s) || !gov_call(s, &s->chain, abi_chain_council(&c->address)) ||
        !gov_l1_chain_id(s, &c->l1_chain_id) || !gov_head(s, &at) ||
        !gov_call(s, &c->address, abi_council_nonce_u64(&c->nonce)) ||
        !session_try_call(s, s->l1, L1_LATEST, &c->address,
                          abi_council_members(&list, L1_ABI_ROOM(c->members.members)), &listed))
        return false;
    if (!listed || (list.count != 0 && list.count != NODE_L1_COUNCIL_MEMBERS))
        return session_fail(s, NODE_EXIT_CHECK_FAILED, "the council does not list its members");
    c->now_s = at.head.time;
    c->members.count = (uint32_t)list.count;
    return true;
}

static bool need_members(struct l1_session *s, const struct council *c)
{
    return c->members.count != 0 ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "this deployment has no council\n"
                        "The timelock can name one: `tandem gov schedule set-council`");
}

/* c->members.count if it is none. */
static uint32_t member_index(const struct council *c, const struct td_addr *account)
{
    uint32_t i = 0;
    while (i < c->members.count && !td_addr_eq(&c->members.members[i], account))
        i++;
    return i;
}

/* ---- status */

static bool show_time(struct l1_session *s, const struct council *c,
                      struct l1_view (*getter)(uint64_t *out), const char *key, const char *before,
                      const char *after)
{
    char when[NODE_ERA_WHEN_BYTES];
    uint64_t time;
    if (!gov_call(s, &c->address, getter(&time)))
        return false;
    session_put_number(s->result, key, time > c->now_s ? time : 0);
    if (time > c->now_s)
        session_say(s, "%s %s", before, node_era_when(when, time, c->now_s));
    else
        session_say(s, "%s", after);
    return true;
}

static bool show_fault_freeze(struct l1_session *s, const struct node_l1_at *at,
                              const struct council *c)
{
    struct abi_status status;
    enum node_l1_freeze freeze;
    if (!gov_call(s, &s->chain, abi_chain_status(&status)) ||
        !gov_answered(s, node_l1_read_freeze(at, &c->address, &s->chain, &freeze)))
        return false;
    const bool liftable = status.frozen && freeze == NODE_L1_FREEZE_IMPOSED && c->members.count > 0;
    (void)json_object_set_new(s->result, "faultFrozen", json_boolean(status.frozen));
    (void)json_object_set_new(s->result, "liftable", json_boolean(liftable));
    session_say(s, "fault freeze  %s",
                liftable ? "yes, until the timelock resumes the chain or nine members lift it"
                : status.frozen ? "yes, until the timelock resumes the chain; it cannot be lifted"
                                : "none");
    return true;
}

static bool show_emergency(struct l1_session *s, const struct node_l1_at *at,
                           const struct council *c)
{
    char when[NODE_ERA_WHEN_BYTES];
    uint64_t from_s = 0;
    bool emergency;
    if (!gov_call(s, &c->address, abi_council_in_emergency(&emergency)) ||
        (emergency && !gov_answered(s, node_l1_read_emergency_from(at, &c->address, &from_s))))
        return false;
    (void)json_object_set_new(s->result, "emergency", json_boolean(emergency));
    session_put_number(s->result, "emergencyUntil", emergency ? from_s + EMERGENCY_MAX_S : 0);
    if (emergency)
        session_say(s,
                    "emergency     while a fault stands or a chain is frozen, at most until %s%s",
                    node_era_when(when, from_s + EMERGENCY_MAX_S, c->now_s),
                    c->members.count > 0 ? "; operations need approval" : "");
    else
        session_say(s, "emergency     none");
    return true;
}

static bool show_fault(struct l1_session *s, const struct node_l1_at *at, const struct council *c)
{
    char when[NODE_ERA_WHEN_BYTES];
    uint64_t since;
    bool recorded, strict;
    if (!gov_answered(s, node_l1_read_fault_since(at, &c->address, &since, &recorded)) || !recorded)
        return s->code == NODE_EXIT_OK;
    if (!gov_call(s, &c->address, abi_council_strict(&strict)))
        return false;
    session_put_number(s->result, "faultSince", since);
    (void)json_object_set_new(s->result, "strict", json_boolean(strict));
    session_say(s, "proven fault  %s%s", since != 0 ? "stands since " : "none stands",
                since != 0 ? node_era_when(when, since, c->now_s)
                : strict   ? ", so this strict council cannot freeze"
                           : "");
    return show_emergency(s, at, c);
}

bool gov_council_status(struct l1_session *s)
{
    char address[TD_ADDR_TEXT_BYTES];
    struct node_l1_at at;
    struct council c;
    if (!read_council(s, &c) || !gov_head(s, &at))
        return false;
    json_t *members = json_array();
    td_addr_print(address, &c.address);
    session_say(s, "council       %s, %" PRIu32 " members, nonce %" PRIu64, address,
                c.members.count, c.nonce);
    for (uint32_t i = 0; i < c.members.count; i++) {
        td_addr_print(address, &c.members.members[i]);
        session_say(s, "  member %2" PRIu32 "   %s", i, address);
        (void)json_array_append_new(members, json_string(address));
    }
    session_put_address(s->result, "council", &c.address);
    session_put_number(s->result, "nonce", c.nonce);
    (void)json_object_set_new(s->result, "members", members);
    return show_fault_freeze(s, &at, &c) && show_fault(s, &at, &c) &&
           show_time(s, &c, abi_council_frozen_until, "frozenUntil", "freeze        until",
                     "freeze        none") &&
           show_time(s, &c, abi_council_next_short_freeze, "nextShortFreeze",
                     "freeze-short  possible from", "freeze-short  possible now") &&
           show_time(s, &c, abi_council_next_long_freeze, "nextLongFreeze",
                     "freeze-long   possible from", "freeze-long   possible now");
}

/* ---- proposals */

/* Whether the council would still take these signatures, if there are enough. */
static bool check(struct l1_session *s, const struct council *c, const struct gov_proposal *p)
{
    char text[NODE_ERA_WHEN_BYTES];
    if (!need_members(s, c))
        return false;
    if (p->l1_chain_id != c->l1_chain_id || !td_addr_eq(&p->council, &c->address) ||
        (!td_addr_is_zero(&p->chain) && !td_addr_eq(&p->chain, &s->chain)))
        return session_fail(s, NODE_EXIT_CONFIG,
                            "the proposal is for another L1, council or chain\n"
                            "Check --l1 and --contract");
    if (p->nonce != c->nonce)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the proposal has nonce %" PRIu64 ", and the council is at %" PRIu64
                            "\nIt was sent or overtaken; begin again with `tandem council new`",
                            p->nonce, c->nonce);
    if (c->now_s > p->expiry_s)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the proposal expired at %s\nBegin again with `tandem council new`",
                            node_era_when(text, p->expiry_s, c->now_s));
    for (uint32_t i = 0; i < p->signed_count; i++) {
        if (member_index(c, &p->signatures[i].signer) < c->members.count)
            continue;
        td_addr_print(text, &p->signatures[i].signer);
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "%s is no member, or its signature is for another proposal\n"
                            "`tandem council status` lists the members",
                            text);
    }
    return true;
}

static void describe(struct l1_session *s, const struct council *c, const struct gov_proposal *p)
{
    char when[NODE_ERA_WHEN_BYTES], chain[TD_ADDR_TEXT_BYTES], id[TD_HASH_TEXT_BYTES];
    struct td_hash digest;
    td_hash_print(id, &p->operation);
    gov_proposal_digest(&digest, p);
    td_addr_print(chain, &p->chain);
    session_say(s, "action      %s: %s", ACTIONS[p->action].name, ACTIONS[p->action].effect);
    if (gov_action_has_chain(p->action))
        session_say(s, "chain       %s", chain);
    if (gov_action_has_operation(p->action))
        session_say(s, "operation   %s", id);
    if (p->action == GOV_TEE_REVOKE)
        session_say(s, "admission   %" PRIu64, p->count);
    if (p->action == GOV_REVERT_TO)
        session_say(s, "keeps       %" PRIu64 " batches", p->count);
    session_say(s, "valid until %s, with nonce %" PRIu64,
                node_era_when(when, p->expiry_s, c->now_s), p->nonce);
    session_say(s, "signatures  %" PRIu32 " of the %" PRIu32 " it needs%s", p->signed_count,
                ACTIONS[p->action].needed,
                p->action >= GOV_RENEW && p->action <= GOV_TEE_OFF
                    ? "; a proposer of the timelock must send it"
                    : "");
    session_put_text(s->result, "action", ACTIONS[p->action].name);
    session_put_hash(s->result, "digest", &digest);
    session_put_number(s->result, "expiry", p->expiry_s);
    session_put_number(s->result, "signatures", p->signed_count);
    session_put_number(s->result, "needed", ACTIONS[p->action].needed);
}

static bool store(struct l1_session *s, const struct council *c, const struct gov_proposal *p,
                  const char *path)
{
    if (!check(s, c, p) || !gov_proposal_write(s, p, path))
        return false;
    describe(s, c, p);
    return true;
}

/* Members see what they approve. */
static bool show_operation(struct l1_session *s, const struct gov_proposal *p)
{
    return p->action != GOV_APPROVE || gov_show_pending(s, &p->operation);
}

static bool read_action(struct l1_session *s, struct gov_proposal *p)
{
    const struct node_cli *cli = s->cli;
    struct abi_batch last;
    p->action = GOV_FREEZE_SHORT;
    while (p->action < GOV_ACTIONS && strcmp(cli->words[0], ACTIONS[p->action].name) != 0)
        p->action++;
    if (p->action == GOV_ACTIONS ||
        cli->word_count !=
            (gov_action_has_count(p->action) || gov_action_has_operation(p->action) ? 2u : 1u))
        return session_fail(s, NODE_EXIT_USAGE,
                            "the actions are freeze-short, freeze-long, unfreeze, renew, "
                            "fault-freeze, lift, revert-to COUNT, tee-revoke NUMBER, tee-off, "
                            "approve ID and authorize ID");
    /* The whole id: a proposer can make two operations whose ids begin alike. */
    if (gov_action_has_operation(p->action) &&
        td_hex_decode_fixed(p->operation.b, TD_HASH_BYTES, TD_HEX_PREFIXED, cli->words[1],
                            strlen(cli->words[1])) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE, "ID: 0x and all 64 digits");
    if (gov_action_has_chain(p->action))
        p->chain = s->chain;
    if (p->action == GOV_TEE_REVOKE)
        return gov_number_argument(s, "NUMBER", cli->words[1], &p->count);
    return p->action != GOV_REVERT_TO ||
           (gov_number_argument(s, "COUNT", cli->words[1], &p->count) &&
            gov_last_kept(s, &last, &s->chain, p->count));
}

bool gov_council_new(struct l1_session *s)
{
    const struct node_gov_options *o = gov_options(s);
    struct gov_proposal p = {.signed_count = 0};
    uint64_t valid_for_s = VALID_FOR_DEFAULT_S;
    struct council c;
    if (o->out == NULL)
        return session_fail(s, NODE_EXIT_USAGE, "name the proposal's file: --out FILE");
    if (access(o->out, F_OK) == 0)
        return session_fail(s, NODE_EXIT_USAGE, "%s exists\nName a new file", o->out);
    if (o->valid_for != NULL &&
        !node_cli_duration(&valid_for_s, o->valid_for, NODE_CLI_SECOND_NS, 1, VALID_FOR_MAX_S))
        return session_fail(s, NODE_EXIT_USAGE,
                            "--valid-for: 1 to %u seconds, or a time such as 12h or 7d",
                            VALID_FOR_MAX_S);
    if (!read_action(s, &p) || !read_council(s, &c) || !show_operation(s, &p))
        return false;
    p.l1_chain_id = c.l1_chain_id;
    p.council = c.address;
    p.nonce = c.nonce;
    p.expiry_s = c.now_s + valid_for_s;
    return gov_check_action(s, &p) && store(s, &c, &p, o->out);
}

bool gov_council_sign(struct l1_session *s)
{
    struct gov_proposal p;
    struct council c;
    return gov_proposal_read(s, &p, s->cli->words[0]) && read_council(s, &c) && check(s, &c, &p) &&
           gov_check_action(s, &p) && show_operation(s, &p) && gov_proposal_sign(s, &p) &&
           store(s, &c, &p, s->cli->words[0]);
}

static bool add_typed(struct l1_session *s, struct gov_proposal *p, const char *text)
{
    struct gov_signature signature;
    const char *wrong = gov_signature_parse(&signature, text);
    return wrong == NULL ? gov_proposal_add(s, p, signature, text)
                         : session_fail(s, NODE_EXIT_USAGE, "%.20s…: %s", text, wrong);
}

static bool add_file(struct l1_session *s, struct gov_proposal *p, const char *path)
{
    struct gov_proposal other;
    struct td_hash own, its;
    if (!gov_proposal_read(s, &other, path))
        return false;
    gov_proposal_digest(&own, p);
    gov_proposal_digest(&its, &other);
    if (!td_hash_eq(&own, &its))
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "%s is another proposal\nAll members must sign copies of one file",
                            path);
    for (uint32_t i = 0; i < other.signed_count; i++)
        if (!gov_proposal_add(s, p, other.signatures[i], path))
            return false;
    return true;
}

bool gov_council_collect(struct l1_session *s)
{
    struct gov_proposal p;
    struct council c;
    if (!gov_proposal_read(s, &p, s->cli->words[0]) || !read_council(s, &c))
        return false;
    for (size_t i = 1; i < s->cli->word_count; i++) {
        const char *word = s->cli->words[i];
        const bool typed = strncmp(word, "0x", 2) == 0 && access(word, F_OK) != 0;
        if (!(typed ? add_typed(s, &p, word) : add_file(s, &p, word)))
            return false;
    }
    return store(s, &c, &p, s->cli->words[0]);
}

/* ---- sending */

/* Returns the bitmap that goes with them. */
static struct td_wei put_signatures(struct td_writer *w, const struct council *c,
                                    const struct gov_proposal *p)
{
    struct td_wei signers = {{0}};
    for (uint32_t member = 0; member < c->members.count; member++)
        for (uint32_t i = 0; i < p->signed_count; i++) {
            const struct gov_signature *one = &p->signatures[i];
            if (member_index(c, &one->signer) != member)
                continue;
            signers.limb[0] |= UINT64_C(1) << member;
            if (one->by_contract) {
                signers.limb[2] |= UINT64_C(1) << member;
                td_put_u16(w, (uint16_t)one->len);
            }
            td_put_bytes(w, one->bytes, one->len);
        }
    return signers;
}

static bool put_action(struct l1_session *s, struct td_writer *w, const struct council *c,
                       const struct gov_proposal *p)
{
    uint8_t room[NODE_L1_COUNCIL_MEMBERS * (2u + GOV_SIGNATURE_BYTES_MAX)];
    struct td_writer ordered;
    struct abi_batch last;
    td_writer_init(&ordered, room, sizeof room);
    const struct td_wei signers = put_signatures(&ordered, c, p);
    const struct td_bytes sigs = td_bytes_of(room, ordered.len);
    switch (p->action) {
    case GOV_FREEZE_SHORT:
        abi_council_freeze_short(w, p->expiry_s, signers, sigs);
        break;
    case GOV_FREEZE_LONG:
        abi_council_freeze_long(w, p->expiry_s, signers, sigs);
        break;
    case GOV_UNFREEZE:
        abi_council_unfreeze(w, p->expiry_s, signers, sigs);
        break;
    case GOV_RENEW:
        abi_council_renew(w, p->expiry_s, signers, sigs);
        break;
    case GOV_FAULT_FREEZE:
        abi_council_fault_freeze(w, p->chain, p->expiry_s, signers, sigs);
        break;
    case GOV_REVERT_TO:
        if (!gov_last_kept(s, &last, &s->chain, p->count))
            return false;
        abi_council_revert_to(w, p->chain, p->count, last, p->expiry_s, signers, sigs);
        break;
    case GOV_TEE_REVOKE:
        abi_council_tee_revoke(w, p->count, p->expiry_s, signers, sigs);
        break;
    case GOV_TEE_OFF:
        abi_council_tee_off(w, p->chain, p->expiry_s, signers, sigs);
        break;
    case GOV_APPROVE:
        abi_council_approve(w, p->operation, p->expiry_s, signers, sigs);
        break;
    case GOV_AUTHORIZE:
        abi_council_authorize(w, p->operation, p->expiry_s, signers, sigs);
        break;
    case GOV_LIFT:
        abi_council_lift(w, p->chain, p->expiry_s, signers, sigs);
        break;
    case GOV_ACTIONS:
        TD_ASSERT(p->action < GOV_ACTIONS);
    }
    return true;
}

bool gov_council_send(struct l1_session *s)
{
    char digest_text[TD_HASH_TEXT_BYTES];
    struct gov_proposal p;
    struct td_hash digest;
    struct td_writer w;
    struct council c;
    bool started;
    if (!gov_proposal_read(s, &p, s->cli->words[0]) || !read_council(s, &c))
        return false;
    struct session_step step = {.name = ACTIONS[p.action].name, .call.to = c.address};
    gov_proposal_digest(&digest, &p);
    td_hash_print(digest_text, &digest);
    if (!session_begin(s, "council %s", digest_text) || !session_started(s, &step, &started))
        return false;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    /* A transaction that is under way may have used up the nonce, or dropped the batches. */
    if ((!started && !(check(s, &c, &p) && gov_check_action(s, &p))) ||
        ((!started || p.action != GOV_REVERT_TO) && !put_action(s, &w, &c, &p))) {
        session_end(s);
        return false;
    }
    describe(s, &c, &p);
    step.call.data = td_bytes_of(s->calldata, w.len);
    if (!session_send(s, &step))
        return false;
    session_end(s);
    session_put_hash(s->result, "l1Transaction", &step.tx);
    return true;
}
