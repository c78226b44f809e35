#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "cli/verify/verify_internal.h"
#include "common/exit_codes.h"
#include "l1/calls/guest.h"
#include "prover/circuit/keys.h"

#define OLD_VERSION 1u
/* Entries that are looked at even when no history names them. */
#define ENTRIES_PROBED 4u

/* Release 0.1, as tests/fixtures/release-0.1/network has it.  Its other contracts are unchanged.
 * Keccak-256 of Chain's runtime code with bytes of 1, 2 and 3 in place of the addresses of verifier
 * hub, message hub and governor; and of its hub entry as hash_keys has it. */
static const char OLD_CHAIN[] = "21ed1e5c50a033459e985b07581eb14057965bcafb0f418161acb3fea81586d5";
static const char OLD_KEYS[] = "57278ab6495adb76adafff481cca3a20b9ed7b96a983827d913116a8dd9424b8";

static bool is_pinned(const struct td_hash *hash, const char *pin)
{
    char text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, hash);
    return strcmp(text + 2, pin) == 0;
}

/* ---- code */

bool verify_load(struct verifying *v, const char *source, const char *name,
                 enum node_l1_code_kind kind)
{
    char text[NODE_L1_ARTIFACT_TEXT_BYTES];
    if (v->err == TD_OK &&
        node_l1_artifact_load(&v->artifact, v->c->contracts, source, name, kind, text) != TD_OK) {
        verify_say(v, NODE_L1_FAILED, "nothing to compare with: %s", text);
        v->err = TD_E_MALFORMED;
    }
    return v->err == TD_OK;
}

bool verify_is(struct verifying *v, const struct td_addr *contract, const char *source,
               const char *name, struct node_l1_filling *filling)
{
    struct node_l1_filling unused;
    return verify_load(v, source, name, NODE_L1_RUNTIME_CODE) &&
           node_l1_artifact_matches(&v->artifact, filling != NULL ? filling : &unused,
                                    verify_code_at(v, contract));
}

static void note_reading(struct verifying *v, enum td_error err, const struct node_l1_code *code)
{
    if (err == TD_E_MALFORMED)
        verify_say(v, NODE_L1_FAILED, "nothing to compare with: %s", code->text);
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

bool verify_is_old_chain(struct verifying *v, const struct td_addr *code)
{
    const struct td_addr *const known[] = {&v->is.verifier_hub, &v->is.message_hub,
                                           &v->is.timelock};
    const size_t len = verify_code_at(v, code).len;
    struct td_hash hash;
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        for (size_t at = 0; at + TD_ADDR_BYTES <= len; at++)
            if (memcmp(v->code + at, known[i]->b, TD_ADDR_BYTES) == 0)
                memset(v->code + at, (int)i + 1, TD_ADDR_BYTES);
    td_keccak256(&hash, v->code, len);
    return is_pinned(&hash, OLD_CHAIN);
}

static bool expect(struct verifying *v, const struct td_addr *contract, const char *name,
                   struct node_l1_filling *filling)
{
    const bool same = verify_is(v, contract, name, name, filling);
    if (!same)
        verify_say(v, NODE_L1_FAILED, "%s does not have this release's code of %s",
                   verify_name(v, contract), name);
    return same;
}

/* The admin that counts is the one in its code. */
static void check_proxy(struct verifying *v, const struct td_addr *proxy)
{
    struct node_l1_filling filling;
    struct td_addr admin;
    node_l1_created(&admin, proxy, NODE_L1_PROXY_ADMIN_NONCE);
    const struct td_hash wanted = l1_abi_word_of_addr(&admin);
    if (expect(v, proxy, "TransparentUpgradeableProxy", &filling) &&
        !td_hash_eq(&filling.immutables[0], &wanted))
        verify_say(v, NODE_L1_FAILED, "the proxy %s obeys another admin than the one it created",
                   verify_name(v, proxy));
    (void)expect(v, &admin, "ProxyAdmin", NULL);
}

/* Whether it is release 0.2's. */
static bool check_implementation(struct verifying *v, enum node_l1_proxied kind,
                                 const struct td_addr *implementation)
{
    const struct node_l1_code code = verify_release(v, kind, implementation);
    if (!node_l1_is_released(&code))
        verify_say(v, NODE_L1_FAILED, "%s does not have this release's code of %s",
                   verify_name(v, &code.address), code.name);
    return code.release == NODE_L1_RELEASE_0_2;
}

static bool has_child(struct verifying *v, const struct td_addr *parent,
                      struct l1_view (*getter)(struct td_addr *out), const char *name)
{
    const struct td_addr named = verify_address(v, parent, getter);
    struct td_addr child;
    node_l1_created(&child, parent, 1);
    return td_addr_eq(&named, &child) && verify_is(v, &child, name, name, NULL);
}

const char *verify_registry_name(struct verifying *v, const struct td_addr *code)
{
    if (verify_is(v, code, "Registry3", "Registry3", NULL) &&
        has_child(v, code, abi_registry_evidence_verifier, "EvidenceVerifier"))
        return "Registry3";
    return verify_is(v, code, "Registry2", "Registry2", NULL) ? "Registry2" : NULL;
}

static void check_registry(struct verifying *v)
{
    const struct td_addr *registry = &v->is.registry;
    const struct td_addr evidence = verify_address(v, registry, abi_registry_evidence_verifier);
    const struct td_addr gatekeeper = verify_address(v, registry, abi_registry_gatekeeper);
    if (!v->by_factory && verify_registry_name(v, &v->first_registry) == NULL)
        verify_say(v, NODE_L1_FAILED, "%s does not have this release's code of Registry3",
                   verify_name(v, &v->first_registry));
    else if (td_addr_is_zero(&evidence))
        verify_say(v, NODE_L1_NOTICE,
                   "the registry is that of release 0.2: double certificates are not slashable; "
                   "absence never expires%s",
                   td_addr_is_zero(&gatekeeper) ? "; the quorum can be bought" : "");
}

static void check_council(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    if (verify_is(v, &is->council, "Council", "Council", NULL))
        verify_say(v, v->outdated ? NODE_L1_NOTICE : NODE_L1_FAILED,
                   "the council is that of release 0.2: %s",
                   v->outdated ? "one key decides after a fault"
                               : "this Chain cannot record a fault there");
    else if (expect(v, &is->council, "Council2", NULL) &&
             !has_child(v, &is->council, abi_council_scheduler, "Scheduler"))
        verify_say(v, NODE_L1_FAILED, "%s does not have this release's code of Scheduler",
                   verify_name(v, &is->scheduler));
    if (!td_addr_is_zero(&is->previous_council) &&
        expect(v, &is->previous_council, "Council", NULL))
        verify_say(v, NODE_L1_NOTICE,
                   "Rewards keeps the council of release 0.2: a freeze does not stop rewards "
                   "already distributed");
}

static void check_new_code(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    v->outdated = check_implementation(v, NODE_L1_CHAIN, &is->chain_code);
    if (v->outdated)
        verify_say(v, NODE_L1_NOTICE,
                   "Chain is that of release 0.2: heavy requests can stretch an escape round to "
                   "weeks, and in a closed era any request can drop committed batches%s",
                   td_addr_is_zero(&is->previous_registry)
                       ? ""
                       : ", and the founder can lock stake in the previous registry");
    check_registry(v);
    if (!td_addr_is_zero(&is->previous_registry))
        (void)expect(v, &is->previous_registry, "ValidatorRegistry", NULL);
    check_council(v);
    (void)expect(v, &is->genesis_files, "GenesisFiles", NULL);
    check_proxy(v, &is->bridge);
    if (check_implementation(v, NODE_L1_BRIDGE, &is->bridge_code))
        verify_say(v, NODE_L1_NOTICE,
                   "Bridge is that of release 0.2: a token's fee on top of a payout spends the "
                   "backing of other chains");
    (void)expect(v, &is->rewards, "Rewards", NULL);
    (void)expect(v, &is->l2_code, "L2Code", NULL);
    verify_factory_code(v);
}

void verify_check_code(struct verifying *v)
{
    verify_begin(v, "code");
    if (!v->by_factory)
        check_proxy(v, &v->is.chain);
    (void)expect(v, &v->is.timelock, "Timelock", NULL);
    (void)expect(v, &v->is.verifier_hub, "VerifierHub", NULL);
    (void)expect(v, &v->is.message_hub, "MessageHub", NULL);
    if (v->upgraded) {
        check_new_code(v);
    } else {
        (void)expect(v, &v->is.registry, "ValidatorRegistry", NULL);
        verify_say(v, NODE_L1_NOTICE,
                   "the contracts are those of release 0.1: no ether can leave, and version 2 "
                   "cannot be activated\nUpgrade them: tandem l1 upgrade");
    }
    verify_pass(v, "all contracts and libraries are this release's");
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
        verify_say(v, NODE_L1_FAILED, "the hub has too many entries to check entry %" PRIu64,
                   entry);
}

static void hash_keys(struct td_hash *out, const struct node_l1_keys *keys)
{
    uint8_t bytes[sizeof(uint32_t) * 2u * TD_P2_DIGEST + TD_HASH_BYTES];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        td_put_u32(&w, keys->whitelist.e[i].v);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        td_put_u32(&w, keys->program.e[i].v);
    td_put_bytes(&w, keys->key_hash.b, TD_HASH_BYTES);
    td_keccak256(out, bytes, w.len);
}

static void say_other_keys(struct verifying *v, uint64_t entry, const struct node_l1_keys *there)
{
    const struct node_guest_info *guest = &NODE_GUESTS[node_guest_of(&there->whitelist)];
    char program[3u + 8u * TD_P2_DIGEST] = "0x", text[256];
    for (size_t i = 0; i < TD_P2_DIGEST; i++)
        snprintf(program + 2u + 8u * i, 9, "%08" PRIx32, there->program.e[i].v);
    if ((!td_p2_digest_eq(&there->whitelist, &PRV_BASE_KEYS.whitelist) &&
         !td_p2_digest_eq(&there->whitelist, &PRV_STORED_KEYS.whitelist)) ||
        !td_hash_eq(&there->key_hash, &v->c->keys->pinned.key_hash))
        snprintf(text, sizeof text,
                 "another one\nCompare `tandem prover keys` of the build that deployed it");
    else if (strcmp(program, guest->program) == 0)
        snprintf(text, sizeof text,
                 "the guest image of release %s, not of the one in use\nBuild or install Tandem "
                 "again without %s",
                 guest->release, guest->variable);
    else
        snprintf(text, sizeof text,
                 "a guest image that no release has\nIf you trust its deployer, get their "
                 "tandem-guest.elf, and build or install Tandem with %s=FILE",
                 guest->variable);
    verify_say(v, NODE_L1_FAILED,
               "entry %" PRIu64 " of the hub has other keys than this program, so it accepts "
               "proofs of %s",
               entry, text);
}

enum origin { ABSENT, FOREIGN, RELEASE_0_1, RELEASE_0_2, THIS_RELEASE };

/* Deriving its keys takes a second. */
static bool is_guest_0_2(const struct verifying *v, const struct node_l1_keys *there)
{
    struct node_l1_keys own;
    return node_guest_of(&there->whitelist) == NODE_GUEST_0_2 &&
           l1_keys_of_guest(&own, v->c->cli, stderr, NODE_GUEST_0_2) == NODE_EXIT_OK &&
           memcmp(there, &own, sizeof own) == 0;
}

static enum origin judge(struct verifying *v, uint32_t index, bool listed)
{
    const uint64_t entry = v->entries[index];
    struct node_l1_program p = {.disabled = true};
    struct td_hash there, own;
    if (v->err != TD_OK)
        return ABSENT;
    const enum td_error err = node_l1_read_hub_entry(&v->at, &v->is.verifier_hub, entry, &p);
    v->err = err == TD_E_NOTFOUND ? TD_OK : err; /* no hub: the check of code has said so */
    if (p.disabled || td_addr_is_zero(&p.verifier))
        return ABSENT;
    struct node_l1_keys keys = {.whitelist = p.whitelist, .program = p.exec_key};
    struct node_l1_code code = {.release = NODE_L1_UNKNOWN_CODE};
    if (v->err == TD_OK)
        note_reading(v,
                     node_l1_read_verifier_release(&v->at, v->c->contracts, &p.verifier, &code,
                                                   &keys.key_hash),
                     &code);
    if (!node_l1_is_released(&code)) {
        verify_say(v, NODE_L1_FAILED,
                   "entry %" PRIu64 " of the hub is %s, which is not this release's verifier and "
                   "may accept anything",
                   entry, verify_name(v, &p.verifier));
        return FOREIGN;
    }
    v->verifiers[index] = p.verifier;
    v->hash_verifiers[index] = code.hash_verifier;
    if (code.wrap.present)
        verify_check_wrap(v, entry, &code, listed);
    hash_keys(&there, &keys);
    hash_keys(&own, &v->c->keys->pinned);
    if (td_hash_eq(&there, &own))
        return THIS_RELEASE;
    /* A factory's chain may share the hub with one that was upgraded. */
    if ((v->c->genesis->version == OLD_VERSION || v->by_factory) && is_pinned(&there, OLD_KEYS))
        return RELEASE_0_1;
    if (is_guest_0_2(v, &keys))
        return RELEASE_0_2;
    say_other_keys(v, entry, &keys);
    return FOREIGN;
}

static void check_version(struct verifying *v, const enum origin *origins, uint64_t version,
                          uint64_t entry)
{
    enum origin is = ABSENT;
    for (uint32_t i = 0; i < v->entry_count; i++) {
        if (entry == 0 || v->entries[i] != entry)
            continue;
        is = origins[i];
        if (version == NODE_L1_PROVEN_VERSION)
            v->is.verifier = v->verifiers[i];
    }
    if (is == ABSENT &&
        (version == NODE_L1_PROVEN_VERSION || (version > NODE_L1_PROVEN_VERSION && entry != 0)))
        verify_say(v, NODE_L1_FAILED, "version %" PRIu64 " has no usable verifier", version);
    if (is == RELEASE_0_1 && version != OLD_VERSION)
        verify_say(v, NODE_L1_FAILED, "version %" PRIu64 " has the verifier of release 0.1",
                   version);
    const uint64_t oldest = v->by_factory ? OLD_VERSION : v->c->genesis->version;
    if (is == RELEASE_0_2 && version > NODE_GUESTS[NODE_GUEST_0_2].version)
        verify_say(v, NODE_L1_FAILED,
                   "version %" PRIu64 " has the guest of release 0.2, which cannot prove it",
                   version);
    if (entry != 0 && (version < oldest || version > EXEC_VERSION_MAX))
        verify_say(v, NODE_L1_FAILED,
                   "the table lists version %" PRIu64 ", which this chain does not have", version);
}

static void check_wanted_version(struct verifying *v)
{
    const int64_t wanted = node_config_number(&v->c->cli->config, NODE_OPT_UPGRADE_VERSION);
    uint64_t entry = 0;
    if (!v->upgraded || wanted <= NODE_L1_PROVEN_VERSION)
        return;
    verify_view(v, &v->is.council, abi_council_entry_of((uint64_t)wanted, &entry));
    if (entry == 0)
        verify_say(v, NODE_L1_NOTICE,
                   "L1 does not list upgrade.version, so the chain cannot raise\nList it: tandem "
                   "l1 upgrade");
}

void verify_check_verifiers(struct verifying *v)
{
    uint64_t room[VERIFY_ENTRIES_MAX];
    struct abi_uint64_list listed = {.count = 0};
    uint64_t versions[1u + VERIFY_ENTRIES_MAX] = {NODE_L1_PROVEN_VERSION}, count = 1;
    uint64_t entries[1u + VERIFY_ENTRIES_MAX] = {0};
    enum origin origins[VERIFY_ENTRIES_MAX] = {ABSENT};
    verify_begin(v, "verifiers");
    for (uint64_t entry = 0; entry <= ENTRIES_PROBED; entry++)
        verify_note_entry(v, entry);
    if (v->upgraded)
        verify_view(v, &v->is.council, abi_council_versions(&listed, L1_ABI_ROOM(room)));
    if (v->upgraded && listed.count == 0)
        verify_say(v, NODE_L1_FAILED, "the version table is empty, or too long to check");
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
        origins[i] = judge(v, i, named);
    }
    for (uint64_t i = 0; v->upgraded && i < count; i++)
        check_version(v, origins, versions[i], entries[i]);
    check_wanted_version(v);
    verify_pass(v, "every usable entry of the hub has a release's verifier and keys");
}
