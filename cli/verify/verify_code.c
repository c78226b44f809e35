#include <inttypes.h>
#include <string.h>

#include "base/core/keccak.h"
#include "chain/batch/settling.h"
#include "cli/verify/legacy/releases.h"
#include "l1/calls/guest.h"
#include "l1/calls/mock.h"
#include "prover/circuit/keys.h"

#define OLD_VERSION 1u
/* Entries that are looked at even when no history names them. */
#define ENTRIES_PROBED 4u

static const char PROXY[] = "TransparentUpgradeableProxy";

/* ---- code */

static void note_reading(struct verifying *v, enum td_error err, const struct node_l1_code *code)
{
    if (err == TD_E_MALFORMED)
        verify_report(v, NODE_L1_FAILED, "nothing to compare with: %s", code->text);
    v->err = err;
}

struct node_l1_code verify_release(struct verifying *v, enum node_l1_proxied kind,
                                   const struct td_addr *implementation)
{
    struct node_l1_code code = {.release = NODE_L1_UNKNOWN_CODE, .name = ""};
    if (v->err == TD_OK)
        note_reading(v, node_l1_read_release(&v->at, v->c->contracts, kind, implementation, &code),
                     &code);
    return code;
}

struct node_l1_code verify_identify(struct verifying *v, const struct td_addr *contract,
                                    const char *name)
{
    struct node_l1_code code = {.release = NODE_L1_UNKNOWN_CODE, .name = ""};
    if (v->err == TD_OK)
        note_reading(v, node_l1_read_named_release(&v->at, v->c->contracts, name, contract, &code),
                     &code);
    return code;
}

bool verify_is(struct verifying *v, const struct td_addr *contract, const char *name)
{
    return node_l1_is_release(verify_identify(v, contract, name).release);
}

void verify_report_unknown(struct verifying *v, const struct td_addr *contract, const char *name)
{
    verify_report(v, NODE_L1_FAILED, "%s does not have this release's code of %s",
                  verify_name(v, contract), name);
}

static void expect(struct verifying *v, const struct td_addr *contract, const char *name)
{
    if (!verify_is(v, contract, name))
        verify_report_unknown(v, contract, name);
}

/* The admin that counts is the one in its code. */
static bool has_admin(const struct node_l1_code *proxy, const struct td_addr *admin)
{
    const struct td_hash wanted = l1_abi_word_of_addr(admin);
    return td_hash_eq(&proxy->filling.immutables[0], &wanted);
}

bool verify_is_proxy(struct verifying *v, const struct td_addr *proxy)
{
    const struct node_l1_code code = verify_identify(v, proxy, PROXY);
    struct td_addr admin;
    node_l1_created(&admin, proxy, NODE_L1_PROXY_ADMIN_NONCE);
    return node_l1_is_released(&code) && has_admin(&code, &admin) &&
           verify_is(v, &admin, "ProxyAdmin");
}

static void check_proxy(struct verifying *v, const struct td_addr *proxy)
{
    const struct node_l1_code code = verify_identify(v, proxy, PROXY);
    struct td_addr admin;
    node_l1_created(&admin, proxy, NODE_L1_PROXY_ADMIN_NONCE);
    if (!node_l1_is_released(&code))
        verify_report_unknown(v, proxy, PROXY);
    else if (!has_admin(&code, &admin))
        verify_report(v, NODE_L1_FAILED, "the proxy %s obeys another admin than the one it created",
                      verify_name(v, proxy));
    expect(v, &admin, "ProxyAdmin");
}

/* Returns its release. */
static enum node_l1_release check_implementation(struct verifying *v, enum node_l1_proxied kind,
                                                 const struct td_addr *implementation)
{
    const struct node_l1_code code = verify_release(v, kind, implementation);
    if (!node_l1_is_released(&code))
        verify_report_unknown(v, &code.address, code.name);
    return code.release;
}

bool verify_has_child(struct verifying *v, const struct td_addr *parent, uint64_t nonce,
                      struct l1_view (*getter)(struct td_addr *out), const char *name)
{
    const struct td_addr named = verify_address(v, parent, getter);
    struct td_addr child;
    node_l1_created(&child, parent, nonce);
    return td_addr_eq(&named, &child) && verify_is(v, &child, name);
}

enum node_l1_release verify_registry_release(struct verifying *v, const struct td_addr *code)
{
    const enum node_l1_release release = verify_identify(v, code, "Registry").release;
    return node_l1_has_bridge(release) &&
                   (!node_l1_has_evidence_verifier(release) ||
                    verify_has_child(v, code, 1, abi_registry_evidence_verifier,
                                     "EvidenceVerifier")) &&
                   (!node_l1_has_pools(release) ||
                    verify_has_child(v, code, 2, abi_registry_penalties, "Penalties"))
               ? release
               : NODE_L1_UNKNOWN_CODE;
}

/* The check of the factory covers its clones: the first registry of its chains, and successors. */
static void check_registry(struct verifying *v)
{
    const struct td_addr code = v->by_factory
                                    ? verify_address(v, &v->beacon, abi_factory_registry_code)
                                    : v->first_registry;
    const enum node_l1_release release = verify_registry_release(v, &code);
    if (!v->by_factory && !node_l1_is_release(release))
        verify_report_unknown(v, &code, "Registry");
    else if (td_addr_eq(&v->first_registry, &v->is.registry))
        verify_warn_of_registry(v, release);
    const struct td_addr penalties = verify_address(v, &v->is.registry, abi_registry_penalties);
    if (td_addr_is_zero(&penalties))
        verify_report(v, NODE_L1_PASSED,
                      "the registry is an earlier release's: no reductions and no pools, and a "
                      "double signer loses all");
}

/* Anybody could call the initializer of a proxy that was created without it. */
static bool is_initialized(struct verifying *v, const struct td_addr *proxy)
{
    static const char NAMESPACE[] = "openzeppelin.storage.Initializable";
    struct td_hash id, slot;
    td_keccak256(&id, NAMESPACE, sizeof NAMESPACE - 1u);
    id.b[TD_HASH_BYTES - 1u]--; /* ERC-7201; this hash does not end in zero */
    td_keccak256(&slot, id.b, sizeof id.b);
    slot.b[TD_HASH_BYTES - 1u] = 0;
    const struct td_hash word = verify_slot(v, proxy, slot);
    return !td_hash_is_zero(&word);
}

static void check_council_behind_proxy(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    check_proxy(v, &is->council);
    if (!node_l1_has_council_proxy(verify_release(v, NODE_L1_COUNCIL, &is->council_code).release))
        verify_report_unknown(v, &is->council_code, "Council");
    else if (!is_initialized(v, &is->council))
        verify_report(v, NODE_L1_FAILED,
                      "the council %s is not initialized, so anybody can take it",
                      verify_name(v, &is->council));
    if (!node_l1_has_council_proxy(verify_identify(v, &is->scheduler, "Scheduler").release))
        verify_report_unknown(v, &is->scheduler, "Scheduler");
}

/* The replaced ones stay in use: by an earlier Rewards, and by the scheduler for what has been
 * executed. */
static void check_councils(struct verifying *v)
{
    const struct td_addr obeyed = verify_address(v, &v->is.rewards, abi_rewards_council);
    if (td_addr_is_zero(&v->is.council_code))
        verify_warn_of_council(v, verify_old_council(v, &v->is.council));
    else
        check_council_behind_proxy(v);
    for (uint32_t i = 1; i < v->councils.count; i++) {
        const enum node_l1_release release = verify_old_council(v, &v->councils.items[i]);
        if (td_addr_eq(&v->councils.items[i], &obeyed))
            verify_warn_of_rewards(v, release);
    }
}

static void check_new_code(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    (void)check_implementation(v, NODE_L1_CHAIN, &is->chain_code);
    check_registry(v);
    if (!td_addr_is_zero(&is->previous_registry))
        verify_first_registry(v, &is->previous_registry);
    check_councils(v);
    expect(v, &is->genesis_files, "GenesisFiles");
    check_proxy(v, &is->bridge);
    verify_warn_of_bridge(v, check_implementation(v, NODE_L1_BRIDGE, &is->bridge_code));
    for (uint32_t i = 0; i < v->rewards_count; i++)
        verify_rewards_code(v, &v->rewards[i]);
    expect(v, &is->l2_code, "L2Code");
    verify_factory_code(v);
}

void verify_check_code(struct verifying *v)
{
    verify_begin(v, "code");
    if (!v->by_factory)
        check_proxy(v, &v->is.chain);
    expect(v, &v->is.timelock, "Timelock");
    expect(v, &v->is.verifier_hub, "VerifierHub");
    expect(v, &v->is.message_hub, "MessageHub");
    verify_warn_of_chain(v);
    if (v->upgraded)
        check_new_code(v);
    else
        verify_first_registry(v, &v->is.registry);
    verify_pass(v, "all contracts and libraries are this release's, or stay from an earlier one");
}

/* ---- verifiers */

void verify_note_entry(struct verifying *v, uint64_t entry)
{
    for (uint32_t i = 0; i < v->entry_count; i++)
        if (v->entries[i] == entry)
            return;
    if (v->entry_count < VERIFY_ENTRIES_MAX)
        v->entries[v->entry_count++] = entry;
    else
        verify_report(v, NODE_L1_FAILED, "the hub has too many entries to check entry %" PRIu64,
                      entry);
}

/* The guest in whose place an entry's image belongs.  An unknown image is the newest one if it
 * proves the newest version. */
static enum node_guest place_of(struct verifying *v, uint64_t entry,
                                const struct node_l1_keys *there)
{
    const struct td_p2_digest before = node_guest_released_program(NODE_GUEST_0_3);
    const enum node_guest guest =
        node_guest_of(&there->whitelist, &there->program, &v->c->keys->pinned.program);
    uint64_t last = 0;
    if (guest != NODE_GUEST_0_3 || td_p2_digest_eq(&there->program, &before) || !v->upgraded)
        return guest;
    verify_view(v, &v->is.council, abi_council_entry_of(EXEC_VERSION_MAX, &last));
    return last == entry ? NODE_GUEST_NEWEST : guest;
}

static void report_other_keys(struct verifying *v, uint64_t entry, const struct node_l1_keys *there)
{
    const enum node_guest place = place_of(v, entry, there);
    const struct node_guest_info *guest = &NODE_GUESTS[place];
    const struct td_p2_digest released = node_guest_released_program(place);
    char text[256];
    if ((!td_p2_digest_eq(&there->whitelist, &PRV_BASE_KEYS.whitelist) &&
         !td_p2_digest_eq(&there->whitelist, &PRV_STORED_KEYS.whitelist)) ||
        !td_hash_eq(&there->key_hash, &v->c->keys->pinned.key_hash))
        snprintf(text, sizeof text,
                 "another one\nCompare `tandem prover keys` of the build that deployed it");
    else if (td_p2_digest_eq(&there->program, &released))
        snprintf(text, sizeof text,
                 "the guest image of release %s, not of the one in use\nBuild or install Tandem "
                 "again without %s",
                 guest->release, guest->variable);
    else
        snprintf(text, sizeof text,
                 "a guest image that no release has\nIf you trust its deployer, get their "
                 "tandem-guest.elf, and build or install Tandem with %s=FILE",
                 guest->variable);
    verify_report(v, NODE_L1_FAILED,
                  "entry %" PRIu64 " of the hub has other keys than this program, so it accepts "
                  "proofs of %s",
                  entry, text);
}

static void report_other_verifier(struct verifying *v, uint64_t entry,
                                  const struct td_addr *verifier)
{
    bool mock = false;
    if (v->err == TD_OK)
        v->err = node_l1_read_mock(&v->at, verifier, &mock);
    verify_report(v, NODE_L1_FAILED, "entry %" PRIu64 " of the hub is %s, which is %s", entry,
                  verify_name(v, verifier),
                  mock ? "a local network's verifier of " NODE_MOCK_PROOFS_TEXT
                       : "not this release's verifier and may accept anything");
}

/* Returns the release of the entry's guest; NODE_L1_NO_CODE if the entry is not usable. */
static enum node_l1_release check_entry(struct verifying *v, uint32_t index, bool listed)
{
    const uint64_t entry = v->entries[index];
    struct node_l1_program p = {.disabled = true};
    if (v->err != TD_OK)
        return NODE_L1_NO_CODE;
    const enum td_error err = node_l1_read_hub_entry(&v->at, &v->is.verifier_hub, entry, &p);
    v->err = err == TD_E_NOTFOUND ? TD_OK : err; /* no hub: the check of code has said so */
    if (p.disabled || td_addr_is_zero(&p.verifier))
        return NODE_L1_NO_CODE;
    struct node_l1_keys keys = {.whitelist = p.whitelist, .program = p.exec_key};
    struct node_l1_code code = {.release = NODE_L1_UNKNOWN_CODE};
    if (v->err == TD_OK)
        note_reading(v,
                     node_l1_read_verifier_release(&v->at, v->c->contracts, &p.verifier, &code,
                                                   &keys.key_hash),
                     &code);
    if (!node_l1_is_released(&code)) {
        report_other_verifier(v, entry, &p.verifier);
        return NODE_L1_UNKNOWN_CODE;
    }
    v->verifiers[index] = p.verifier;
    v->hash_verifiers[index] = code.hash_verifier;
    if (code.wrap.present)
        verify_check_wrap(v, entry, &code, listed);
    const enum node_l1_release guest = memcmp(&keys, &v->c->keys->pinned, sizeof keys) == 0
                                           ? NODE_L1_THIS_RELEASE
                                           : verify_old_guest(v, &keys);
    if (!node_l1_is_release(guest))
        report_other_keys(v, entry, &keys);
    return guest;
}

static void check_version(struct verifying *v, const enum node_l1_release *guests, uint64_t version,
                          uint64_t entry)
{
    enum node_l1_release is = NODE_L1_NO_CODE;
    for (uint32_t i = 0; i < v->entry_count; i++) {
        if (entry == 0 || v->entries[i] != entry)
            continue;
        is = guests[i];
        if (version == NODE_L1_PROVEN_VERSION)
            v->is.verifier = v->verifiers[i];
    }
    if (is == NODE_L1_NO_CODE &&
        (version == NODE_L1_PROVEN_VERSION || (version > NODE_L1_PROVEN_VERSION && entry != 0)))
        verify_report(v, NODE_L1_FAILED, "version %" PRIu64 " has no usable verifier", version);
    verify_guest_proves(v, is, version);
    const uint64_t oldest = v->by_factory ? OLD_VERSION : v->c->genesis->version;
    if (entry != 0 && (version < oldest || version > EXEC_VERSION_MAX))
        verify_report(v, NODE_L1_FAILED,
                      "the table lists version %" PRIu64 ", which this chain does not have",
                      version);
}

/* From version 2 on, the entries of the consecutive versions above one prove it too. */
static void check_rival_guests(struct verifying *v, const enum node_l1_release *guests)
{
    uint32_t first = VERIFY_ENTRIES_MAX; /* the index of the lowest version's usable entry */
    uint64_t proven = 0, reported = 0;
    for (uint64_t version = NODE_L1_PROVEN_VERSION; version <= EXEC_VERSION_MAX; version++) {
        uint64_t entry;
        uint32_t i = 0;
        verify_view(v, &v->is.council, abi_council_entry_of(version, &entry));
        while (i < v->entry_count && v->entries[i] != entry)
            i++;
        if (entry == 0)
            first = VERIFY_ENTRIES_MAX;
        if (entry == 0 || i == v->entry_count || !node_l1_is_release(guests[i]))
            continue;
        if (first == VERIFY_ENTRIES_MAX) {
            first = i;
            proven = version;
        } else if (guests[i] != guests[first] && entry != reported) {
            reported = entry;
            verify_report(
                v, NODE_L1_NOTICE,
                "two guests prove version %" PRIu64 ", in entries %" PRIu64 " and %" PRIu64
                ": any difference between them is a fault, which freezes the chain\nRetire "
                "the older one when no chain needs it: see docs/operate/upgrade.md",
                proven, v->entries[first], entry);
        }
    }
}

static void check_wanted_version(struct verifying *v)
{
    const int64_t wanted = node_config_number(&v->c->cli->config, NODE_OPT_UPGRADE_VERSION);
    uint64_t entry = NODE_L1_PROVEN_VERSION;
    /* A chain raises its version by one at a time. */
    for (int64_t version = wanted; v->upgraded && version > NODE_L1_PROVEN_VERSION && entry != 0;
         version--)
        verify_view(v, &v->is.council, abi_council_entry_of((uint64_t)version, &entry));
    if (entry == 0)
        verify_report(v, NODE_L1_NOTICE,
                      "L1 does not list upgrade.version, so the chain cannot activate it\nList it: "
                      "tandem l1 upgrade");
}

void verify_check_verifiers(struct verifying *v)
{
    uint64_t room[VERIFY_ENTRIES_MAX];
    struct abi_uint64_list listed = {.count = 0};
    uint64_t versions[1u + VERIFY_ENTRIES_MAX] = {NODE_L1_PROVEN_VERSION}, count = 1;
    uint64_t entries[1u + VERIFY_ENTRIES_MAX] = {0};
    enum node_l1_release guests[VERIFY_ENTRIES_MAX] = {NODE_L1_NO_CODE};
    verify_begin(v, "verifiers");
    for (uint64_t entry = 0; entry <= ENTRIES_PROBED; entry++)
        verify_note_entry(v, entry);
    if (v->upgraded)
        verify_view(v, &v->is.council, abi_council_versions(&listed, L1_ABI_ROOM(room)));
    if (v->upgraded && listed.count == 0)
        verify_report(v, NODE_L1_FAILED, "the version table is empty, or too long to check");
    for (size_t i = 0; i < listed.count; i++)
        if (listed.items[i] != versions[0])
            versions[count++] = listed.items[i];
    for (uint64_t i = 0; v->upgraded && i < count; i++) {
        verify_view(v, &v->is.council, abi_council_entry_of(versions[i], &entries[i]));
        verify_note_entry(v, entries[i]);
    }
    for (uint32_t i = 0; i < v->entry_count; i++) {
        bool named = false;
        for (uint64_t k = 0; k < count; k++)
            named |= entries[k] == v->entries[i];
        guests[i] = check_entry(v, i, named);
    }
    for (uint64_t i = 0; v->upgraded && i < count; i++)
        check_version(v, guests, versions[i], entries[i]);
    if (v->upgraded)
        check_rival_guests(v, guests);
    check_wanted_version(v);
    verify_pass(v, "every usable entry of the hub has a release's verifier and keys");
}
