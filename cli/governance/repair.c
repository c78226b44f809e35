/* `tandem gov repair`: replace a flawed entry of the verifier hub and resume frozen chains, as one
 * operation.  Were they several, a stranger could execute `resume` first and freeze the chain again
 * with the same proofs. */
#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "cli/governance/governance_internal.h"
#include "l1/calls/wrap.h"
#include "l1/deploy/pending.h"
#include "settlement/client/inspect.h"

/* A chain takes 1,000 bytes of the timelock's calldata, and a version 230. */
#define CHAINS_MAX 12u
#define VERSIONS_MAX 7u
#define TWINS_MAX 8u
#define FAULT_SLOT 35u /* of a chain's faultA and faultB, which have no getter */
_Static_assert(1u + TWINS_MAX + 2u * VERSIONS_MAX + 2u * CHAINS_MAX <= GOV_CALLS_MAX,
               "all calls fit");

struct repair {
    struct gov_operation op;
    struct node_l1_at at;
    struct td_addr hub, council;
    uint64_t flawed;
    struct node_l1_program next; /* the new entry */
    uint64_t disabled[VERSIONS_MAX + TWINS_MAX];
    uint32_t disabled_count, twins;
    bool wrap_only;     /* the flaw is in that entry's wraps, and its hash proofs stay */
    struct td_writer w; /* to `data`, the calls one after the other */
    size_t used;
    struct td_hash id;
    uint8_t data[SESSION_CALLDATA_BYTES];
};

/* What has been written since the last one. */
static void end_call(struct repair *r, const struct td_addr *target)
{
    TD_ASSERT(r->w.err == TD_OK && r->op.count < GOV_CALLS_MAX);
    r->op.targets[r->op.count] = *target;
    r->op.payloads[r->op.count++] = td_bytes_of(r->data + r->used, r->w.len - r->used);
    r->used = r->w.len;
}

/* Whether two entries take the same hash proofs.  *wraps: whether `a` takes wraps. */
static bool are_twins(struct l1_session *s, const struct repair *r, const struct node_l1_program *a,
                      const struct node_l1_program *b, bool *out, bool *wraps)
{
    struct node_l1_wrap of_a, of_b;
    if (!gov_answered(s, node_l1_read_wrap(&r->at, &a->verifier, &of_a)) ||
        !gov_answered(s, node_l1_read_wrap(&r->at, &b->verifier, &of_b)))
        return false;
    *wraps = of_a.present;
    *out = td_addr_eq(&of_a.hash_verifier, &of_b.hash_verifier) &&
           td_p2_digest_eq(&a->whitelist, &b->whitelist) &&
           td_p2_digest_eq(&a->exec_key, &b->exec_key);
    return true;
}

static bool disables(const struct repair *r, uint64_t entry)
{
    for (uint32_t i = 0; i < r->disabled_count; i++)
        if (r->disabled[i] == entry)
            return true;
    return false;
}

/* Once for each entry, since a second call would revert. */
static void disable(struct repair *r, uint64_t entry)
{
    if (disables(r, entry))
        return;
    TD_ASSERT(r->disabled_count < VERSIONS_MAX + TWINS_MAX);
    r->disabled[r->disabled_count++] = entry;
    abi_verifier_hub_disable(&r->w, entry);
    end_call(r, &r->hub);
}

/* Changes between hash and pairing proofs leave entries with the flaw behind, below `entry`. */
static bool disable_twins(struct l1_session *s, struct repair *r,
                          const struct node_l1_program *flawed, uint64_t entry,
                          const uint64_t listed[VERSIONS_MAX])
{
    struct node_l1_program other;
    while (--entry >= NODE_L1_PROVEN_VERSION && r->twins < TWINS_MAX) {
        bool twin, wraps;
        if (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, entry, &other)) ||
            !are_twins(s, r, &other, flawed, &twin, &wraps))
            return false;
        if (td_addr_is_zero(&other.verifier))
            break;
        for (size_t i = 0; i < VERSIONS_MAX; i++)
            twin = twin && listed[i] != entry;
        if (!twin || other.disabled || (r->wrap_only && !wraps))
            continue;
        disable(r, entry);
        if (++r->twins == TWINS_MAX)
            node_cli_warn(s->cli, s->err,
                          "unlisted entries below %" PRIu64
                          " may have the flaw too, and stay enabled",
                          entry);
    }
    return true;
}

/* An older binary would bring back what an earlier repair ended.  Sound entries are disabled too.
 */
static bool warn_of_disabled_copy(struct l1_session *s, const struct repair *r, uint64_t entry)
{
    struct node_l1_program other = r->next;
    while (--entry > 0 && !td_addr_is_zero(&other.verifier)) {
        bool twin = false, wraps;
        if (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, entry, &other)) ||
            (other.disabled && !are_twins(s, r, &other, &r->next, &twin, &wraps)))
            return false;
        if (twin)
            node_cli_warn(s->cli, s->err,
                          "for hash proofs the new entry equals entry %" PRIu64
                          ", which was disabled\nIf that had a flaw, run a later release",
                          entry);
    }
    return true;
}

/* This program's keys, in the first free entry behind the flawed one. */
static bool add_entry(struct l1_session *s, struct repair *r, const struct node_l1_program *flawed,
                      uint64_t *entry)
{
    const struct node_gov_options *o = gov_options(s);
    struct node_l1_program there,
        next = {flawed->verifier, false, o->keys.whitelist, o->keys.program};
    struct node_l1_operation add;
    enum node_l1_verifier is;
    if ((o->verifier != NULL &&
         !session_address_option(s, "--verifier", o->verifier, &next.verifier)) ||
        !gov_answered(s, node_l1_check_entry(&r->at, &next, &o->keys, &is)))
        return false;
    if (is != NODE_L1_VERIFIER_USABLE)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the verifier does not have this program's verifying key\nDeploy one "
                            "that has, and name it with --verifier ADDR");
    const bool same = td_addr_eq(&next.verifier, &flawed->verifier);
    bool wraps;
    if (!are_twins(s, r, &next, flawed, &r->wrap_only, &wraps))
        return false;
    if (wraps && !same)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "that verifier takes pairing proofs, whose key only an upgrade checks");
    if (r->wrap_only && same)
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "the new entry would equal the flawed one\nRun the release that repairs the flaw");
    r->next = next;
    *entry = r->flawed;
    do {
        if (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, ++*entry, &there)))
            return false;
    } while (!td_addr_is_zero(&there.verifier));
    node_l1_operation_add(&add, &r->hub, *entry, &next.verifier, &next.whitelist, &next.exec_key);
    td_put_bytes(&r->w, add.data, add.len);
    end_call(r, &r->hub);
    return warn_of_disabled_copy(s, r, *entry);
}

/* Lists `entry` for the version and ends listed[index], unless that is the same program already. */
static bool replace_listed(struct l1_session *s, struct repair *r, uint64_t version, uint64_t entry,
                           const uint64_t listed[VERSIONS_MAX], size_t index)
{
    struct node_l1_program old;
    bool wraps;
    if (version > EXEC_VERSION_MAX)
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "L1 lists protocol version %" PRIu64 ", which this release cannot prove", version);
    if (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, listed[index], &old)) ||
        !are_twins(s, r, &r->next, &old, &r->wrap_only, &wraps))
        return false;
    /* To disable it for a copy would end a fault that rests on it, and repair nothing. */
    if (r->wrap_only && td_addr_eq(&old.verifier, &r->next.verifier)) {
        if (old.disabled)
            return session_fail(s, NODE_EXIT_CHECK_FAILED,
                                "the new entry would equal the disabled entry %" PRIu64
                                "\nRun the release that repairs the flaw",
                                listed[index]);
        node_cli_warn(s->cli, s->err,
                      "the new entry equals entry %" PRIu64
                      ": this is no repair if that has the flaw too, and it reverts if a fault "
                      "rests on that alone",
                      listed[index]);
        return true;
    }
    abi_council_set_version(&r->w, version, entry);
    end_call(r, &r->council);
    for (size_t later = index + 1u; later < VERSIONS_MAX; later++)
        if (listed[later] == listed[index])
            return true;
    if (r->wrap_only)
        node_cli_warn(s->cli, s->err,
                      "this ends pairing proofs and keeps all hash proofs valid: it is no repair "
                      "if a false hash proof has been accepted");
    if (listed[index] != r->flawed)
        node_cli_warn(s->cli, s->err,
                      "this also replaces entry %" PRIu64
                      ", so all chains must prove with this release",
                      listed[index]);
    if (!old.disabled)
        disable(r, listed[index]);
    return disable_twins(s, r, &old, entry, listed);
}

/* The entries from version 2 on share their verifier and most of their guests' code, and a later
 * one proves earlier versions: to keep any could keep the flaw.  *out: whether `entry` is one of
 * them, or an enabled twin, as a repair of version 1 leaves. */
static bool is_shared(struct l1_session *s, const struct repair *r, uint64_t entry,
                      const struct abi_uint64_list *versions, const uint64_t listed[VERSIONS_MAX],
                      bool *out)
{
    struct node_l1_program own, other;
    bool wraps;
    *out = false;
    if (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, entry, &own)))
        return false;
    for (size_t i = 0; i < versions->count && entry != 0 && !*out; i++) {
        if (versions->items[i] < NODE_L1_PROVEN_VERSION || listed[i] == 0)
            continue;
        *out = listed[i] == entry;
        if (!*out && (!own.disabled || entry == r->flawed) &&
            (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, listed[i], &other)) ||
             !are_twins(s, r, &own, &other, out, &wraps)))
            return false;
    }
    return true;
}

/* The version from which the chain that `word` names goes on, after the revert that it asks for. */
static bool resumed_version(struct l1_session *s, const char *word, uint64_t *out)
{
    char address[2u * TD_ADDR_TEXT_BYTES];
    const char *colon = strchr(word, ':');
    struct td_addr chain;
    struct abi_batch batch;
    uint64_t count;
    snprintf(address, sizeof address, "%.*s", (int)strcspn(word, ":"), word);
    if (!session_address_option(s, "CHAIN", address, &chain))
        return false;
    if (colon == NULL)
        return gov_call(s, &chain, abi_chain_proven_version(out));
    if (!gov_number_argument(s, "COUNT", colon + 1, &count) ||
        !gov_last_kept(s, &batch, &chain, count) ||
        (count == 0 && !gov_committed_batch(s, &batch, &chain, 0)))
        return false;
    *out = batch.version;
    return true;
}

/* The lowest version of this chain and of those to resume. */
static bool lowest_version(struct l1_session *s, uint64_t *out)
{
    bool good = gov_call(s, &s->chain, abi_chain_proven_version(out));
    for (size_t i = 1; good && i < s->cli->word_count; i++) {
        uint64_t version = *out;
        good = resumed_version(s, s->cli->words[i], &version);
        *out = version < *out ? version : *out;
    }
    return good;
}

/* A version has ended when its entry is disabled and those chains have left it.  Its entry in
 * `listed` becomes 0, so that the repair does not make its batches provable again. */
static bool drop_ended(struct l1_session *s, const struct repair *r,
                       const struct abi_uint64_list *versions, uint64_t listed[VERSIONS_MAX])
{
    uint64_t proven, ended = 0;
    bool in_use = false;
    if (!lowest_version(s, &proven))
        return false;
    for (size_t i = 0; i < versions->count; i++) {
        struct node_l1_program program;
        if (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, listed[i], &program)))
            return false;
        if (program.disabled && versions->items[i] < proven) {
            ended = listed[i] == r->flawed ? versions->items[i] : ended;
            listed[i] = 0;
        }
        in_use |= listed[i] == r->flawed;
    }
    if (!in_use && ended != 0)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "version %" PRIu64 " has ended, and this would list it again\nEntry "
                            "%" PRIu64 " proves nothing any more, so it needs no repair",
                            ended, r->flawed);
    return in_use || session_fail(s, NODE_EXIT_CHECK_FAILED,
                                  "no version is proven by entry %" PRIu64, r->flawed);
}

static bool replace_entry(struct l1_session *s, struct repair *r)
{
    uint64_t room[VERSIONS_MAX], entry = 0, listed[VERSIONS_MAX] = {0};
    bool shared;
    struct abi_uint64_list versions;
    struct node_l1_program flawed;
    if (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, r->flawed, &flawed)))
        return false;
    if (r->flawed == 0 || td_addr_is_zero(&flawed.verifier))
        return session_fail(s, NODE_EXIT_CHECK_FAILED, "the hub has no entry %" PRIu64, r->flawed);
    if (!gov_call(s, &r->council, abi_council_versions(&versions, L1_ABI_ROOM(room))))
        return false;
    for (size_t i = 0; i < versions.count; i++)
        if (!gov_call(s, &r->council, abi_council_entry_of(versions.items[i], &listed[i])))
            return false;
    if (!drop_ended(s, r, &versions, listed) || !add_entry(s, r, &flawed, &entry) ||
        !is_shared(s, r, r->flawed, &versions, listed, &shared))
        return false;
    for (size_t i = 0; i < versions.count; i++) {
        bool replaced = listed[i] == r->flawed;
        if (!replaced && shared && !is_shared(s, r, listed[i], &versions, listed, &replaced))
            return false;
        if (replaced && !replace_listed(s, r, versions.items[i], entry, listed, i))
            return false;
    }
    return true;
}

static bool follow_operation(struct l1_session *s, struct repair *r, const char *id)
{
    struct node_l1_timelock timelock;
    uint64_t time;
    size_t len = 0;
    if (gov_options(s)->verifier != NULL ||
        td_hex_decode(r->op.predecessor.b, TD_HASH_BYTES, &len, TD_HEX_PREFIXED, id, strlen(id)) !=
            TD_OK ||
        len != TD_HASH_BYTES)
        return session_fail(s, NODE_EXIT_USAGE,
                            "--after takes an operation's whole id, and no --verifier");
    return gov_timelock(s, &timelock) &&
           gov_operation_time(s, &timelock.scheduler, &r->op.predecessor, &time) &&
           (time != 0 || session_fail(s, NODE_EXIT_CHECK_FAILED, "%s is not scheduled", id));
}

/* `resume` reverts while both entries that proved a fault are usable. */
static bool check_fault_ends(struct l1_session *s, const struct repair *r,
                             const struct td_addr *chain, const char *name)
{
    const struct td_hash slot = {{[TD_HASH_BYTES - 1u] = FAULT_SLOT}};
    struct td_hash word;
    struct td_reader reader;
    uint64_t entries[2];
    if (!gov_answered(s, l1_rpc_storage(r->at.rpc, chain, &slot, &r->at.head, &word)))
        return false;
    td_reader_init(&reader, word.b + sizeof word.b - sizeof entries, sizeof entries);
    for (size_t i = 0; i < 2; i++) {
        struct node_l1_program program;
        entries[i] = td_get_u64(&reader);
        if (!gov_answered(s, node_l1_read_hub_entry(&r->at, &r->hub, entries[i], &program)))
            return false;
        if (entries[i] == 0 || program.disabled || disables(r, entries[i]))
            return true;
    }
    if (gov_options(s)->after == NULL)
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "%s would not resume: its fault rests on entries %" PRIu64 " and %" PRIu64
            ", which stay enabled\nRepair one of them, with a release that has other keys",
            name, entries[1], entries[0]);
    node_cli_warn(s->cli, s->err,
                  "%s resumes only if the earlier operation disables entry %" PRIu64 " or %" PRIu64,
                  name, entries[1], entries[0]);
    return true;
}

/* `word` is CHAIN or CHAIN:COUNT.  One call that reverts would void the whole operation. */
static bool resume_chain(struct l1_session *s, struct repair *r, const char *word)
{
    char address[2u * TD_ADDR_TEXT_BYTES];
    const char *colon = strchr(word, ':');
    struct td_addr chain, messages, enrolled;
    struct abi_status status;
    struct abi_batch last;
    uint64_t count, id;
    snprintf(address, sizeof address, "%.*s", (int)strcspn(word, ":"), word);
    if (!session_address_option(s, "CHAIN", address, &chain) ||
        !gov_call(s, &chain, abi_chain_chain_id(&id)) ||
        !gov_call(s, &s->chain, abi_chain_message_hub(&messages)) ||
        !gov_call(s, &messages, abi_message_hub_chains(id, &enrolled)) ||
        !gov_call(s, &chain, abi_chain_status(&status)))
        return false;
    for (size_t i = 0; i < r->op.count; i++)
        if (td_addr_eq(&r->op.targets[i], &chain))
            return session_fail(s, NODE_EXIT_USAGE, "%s is named twice", address);
    if (!td_addr_eq(&enrolled, &chain)) /* any contract can answer as a chain does */
        return session_fail(s, NODE_EXIT_CHECK_FAILED, "%s belongs to another deployment", address);
    if (!status.frozen)
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "%s is not frozen, so the flaw can reach it while the repair waits\nFreeze it first: "
            "tandem council new fault-freeze --contract %s --out FILE",
            address, address);
    if (colon != NULL) {
        if (!gov_number_argument(s, "COUNT", colon + 1, &count) ||
            !gov_last_kept(s, &last, &chain, count))
            return false;
        abi_chain_revert_to(&r->w, count, last);
        end_call(r, &chain);
    } else if (status.proven > status.finalized) {
        node_cli_warn(
            s->cli, s->err,
            "%s keeps %" PRIu64
            " proven batches that are not settled\nTo have them proven again, write %s:%" PRIu64,
            address, status.proven - status.finalized, address, status.finalized);
    }
    abi_chain_resume(&r->w);
    end_call(r, &chain);
    return check_fault_ends(s, r, &chain, address);
}

struct others {
    struct l1_session *s;
    const struct repair *r;
    struct node_l1_timelock timelock;
    struct td_hash conflict; /* the last one found */
};

/* One that the members hold back is no obstacle, or a proposer could block every repair. */
static enum td_error on_pending(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct others *o = ctx;
    const struct repair *r = o->r;
    char id[TD_HASH_TEXT_BYTES];
    const bool interferes = td_addr_eq(&call->target, &r->hub) ||
                            l1_abi_is_call(&ABI_COUNCIL_SET_VERSION, call->data) ||
                            l1_abi_is_call(&ABI_CHAIN_RESUME, call->data) ||
                            l1_abi_is_call(&ABI_CHAIN_REVERT_TO, call->data);
    bool shared = false, held = false;
    for (size_t i = 0; i < r->op.count; i++)
        shared = shared || td_addr_eq(&r->op.targets[i], &call->target);
    if (!interferes || !shared || td_hash_eq(&call->id, &r->id) ||
        td_hash_eq(&call->id, &o->conflict))
        return TD_OK;
    o->conflict = call->id;
    const enum td_error err = node_l1_is_held_back(&r->at, &o->timelock, &call->id, &held);
    if (err != TD_OK || !held)
        return err != TD_OK ? err : TD_E_EXISTS;
    td_hash_print(id, &call->id);
    node_cli_warn(o->s->cli, o->s->err,
                  "the pending operation %.18s could make this repair revert\nThe members must not "
                  "approve it before the repair has run",
                  id);
    return TD_OK;
}

static bool check_pending(struct l1_session *s, struct repair *r)
{
    char id[TD_HASH_TEXT_BYTES];
    struct others o = {.s = s, .r = r};
    if (!gov_operation_id(s, &r->op, &r->id) || !gov_timelock(s, &o.timelock))
        return false;
    const enum td_error err = node_l1_each_pending(&r->at, &s->chain, 0, on_pending, &o);
    td_hash_print(id, &o.conflict);
    if (err == TD_E_EXISTS)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "anybody could make this repair revert by executing operation %s "
                            "first\nCancel it and run this command again",
                            id);
    /* A repair is urgent, and needs no old events itself. */
    if (err != TD_OK)
        node_cli_warn(s->cli, s->err, "not all pending operations were checked for conflicts: %s",
                      l1_rpc_why(s->l1));
    return true;
}

bool gov_repair(struct l1_session *s)
{
    const char *after = gov_options(s)->after;
    const size_t first = after == NULL ? 1 : 0, words = s->cli->word_count;
    struct repair r = {.used = 0};
    td_writer_init(&r.w, r.data, sizeof r.data);
    if (words == first || words > first + CHAINS_MAX)
        return session_fail(s, NODE_EXIT_USAGE, "one operation resumes 1 to %u chains", CHAINS_MAX);
    bool good = session_need_contract(s) && gov_head(s, &r.at) &&
                gov_call(s, &s->chain, abi_chain_verifier_hub(&r.hub)) &&
                gov_call(s, &s->chain, abi_chain_council(&r.council));
    if (good && after != NULL)
        good = follow_operation(s, &r, after);
    else if (good)
        good = gov_number_argument(s, "ENTRY", s->cli->words[0], &r.flawed) && replace_entry(s, &r);
    for (size_t i = first; good && i < words; i++)
        good = resume_chain(s, &r, s->cli->words[i]);
    return good && check_pending(s, &r) && gov_schedule_operation(s, &r.op);
}
