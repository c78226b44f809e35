#include "cli/verify/legacy/releases.h"

#include <inttypes.h>
#include <string.h>

#include "base/core/keccak.h"
#include "common/exit_codes.h"
#include "l1/calls/guest.h"

#define OLD_VERSION 1u

/* ---- code */

bool verify_is_first_chain(struct verifying *v, const struct td_addr *code)
{
    if (verify_release(v, NODE_L1_CHAIN, code).release != NODE_L1_RELEASE_0_1)
        return false;
    const struct td_addr peers[] = {verify_address(v, code, abi_chain_verifier_hub),
                                    verify_address(v, code, abi_chain_message_hub),
                                    verify_address(v, code, abi_chain_governor)};
    const struct td_addr wanted[] = {v->is.verifier_hub, v->is.message_hub, v->is.timelock};
    return memcmp(peers, wanted, sizeof peers) == 0;
}

void verify_first_registry(struct verifying *v, const struct td_addr *registry)
{
    if (verify_identify(v, registry, "Registry").release != NODE_L1_RELEASE_0_1)
        verify_report_unknown(v, registry, "ValidatorRegistry");
}

enum node_l1_release verify_old_council(struct verifying *v, const struct td_addr *council)
{
    const enum node_l1_release release = verify_identify(v, council, "Council").release;
    if (!node_l1_is_release(release) || node_l1_has_council_proxy(release)) {
        verify_report_unknown(v, council, "Council");
        return NODE_L1_UNKNOWN_CODE;
    }
    if (node_l1_records_faults(release) &&
        !verify_has_child(v, council, 1, abi_council_scheduler, "Scheduler")) {
        const struct td_addr scheduler = verify_address(v, council, abi_council_scheduler);
        verify_report_unknown(v, &scheduler, "Scheduler");
    }
    return release;
}

/* ---- risks */

void verify_warn_of_chain(struct verifying *v)
{
    if (v->release == NODE_L1_RELEASE_0_1)
        verify_report(v, NODE_L1_NOTICE,
                      "the contracts are those of release 0.1: no ether can leave, and version 2 "
                      "cannot be activated\nUpgrade them: tandem l1 upgrade");
    if (v->release == NODE_L1_RELEASE_0_2)
        verify_report(v, NODE_L1_NOTICE,
                      "Chain is that of release 0.2: heavy requests can stretch an escape round to "
                      "weeks, and in a closed era any request can drop committed batches%s",
                      td_addr_is_zero(&v->is.previous_registry)
                          ? ""
                          : ", and the founder can lock stake in the previous registry");
    if (v->release == NODE_L1_RELEASE_0_3)
        verify_report(
            v, NODE_L1_NOTICE,
            "Chain is that of release 0.3: after a freeze an escape can drop final blocks, a "
            "free flood can make deposits revert, and a reverted escape can halt the chain "
            "for good\nUpgrade the contracts: tandem l1 upgrade");
}

void verify_warn_of_registry(struct verifying *v, enum node_l1_release release)
{
    const struct td_addr gatekeeper = verify_address(v, &v->is.registry, abi_registry_gatekeeper);
    if (release == NODE_L1_RELEASE_0_2)
        verify_report(v, NODE_L1_NOTICE,
                      "the registry is that of release 0.2: double certificates are not slashable; "
                      "absence never expires%s",
                      td_addr_is_zero(&gatekeeper) ? "; the quorum can be bought" : "");
}

void verify_warn_of_bridge(struct verifying *v, enum node_l1_release release)
{
    if (release == NODE_L1_RELEASE_0_2)
        verify_report(v, NODE_L1_NOTICE,
                      "Bridge is that of release 0.2: a token's fee on top of a payout spends the "
                      "backing of other chains");
}

void verify_warn_of_council(struct verifying *v, enum node_l1_release release)
{
    const bool fits = v->release == NODE_L1_RELEASE_0_2;
    if (release == NODE_L1_RELEASE_0_2)
        verify_report(
            v, fits ? NODE_L1_NOTICE : NODE_L1_FAILED, "the council is that of release 0.2: %s",
            fits ? "one key decides after a fault" : "this Chain cannot record a fault there");
    if (release == NODE_L1_RELEASE_0_3)
        verify_report(
            v, NODE_L1_NOTICE,
            "the council is that of release 0.3: once it has frozen a chain, the proposer "
            "decides alone, and together they can drop proven batches");
}

void verify_warn_of_rewards(struct verifying *v, enum node_l1_release release)
{
    if (node_l1_is_release(release))
        verify_report(
            v, NODE_L1_NOTICE,
            "Rewards keeps the council of release %s: a freeze does not stop rewards already "
            "distributed",
            node_l1_release_name(release));
}

void verify_warn_of_tee_factor(struct verifying *v, enum node_l1_release release)
{
    if (release == NODE_L1_RELEASE_0_2)
        verify_report(
            v, NODE_L1_NOTICE,
            "version 5 quotes are refused, and a platform's old key stays admitted until it "
            "is revoked");
}

/* ---- guests */

/* Release 0.1's entry of the hub, as tests/fixtures/release-0.1/network has it. */
static bool is_first_guest(const struct node_l1_keys *keys)
{
    static const char PIN[] = "0x57278ab6495adb76adafff481cca3a20b9ed7b96a983827d913116a8dd9424b8";
    uint8_t bytes[sizeof(uint32_t) * 2u * TD_P2_DIGEST + TD_HASH_BYTES];
    char text[TD_HASH_TEXT_BYTES];
    struct td_writer w;
    struct td_hash hash;
    td_writer_init(&w, bytes, sizeof bytes);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        td_put_u32(&w, keys->whitelist.e[i].v);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        td_put_u32(&w, keys->program.e[i].v);
    td_put_bytes(&w, keys->key_hash.b, TD_HASH_BYTES);
    td_keccak256(&hash, bytes, w.len);
    td_hash_print(text, &hash);
    return strcmp(text, PIN) == 0;
}

enum node_l1_release verify_old_guest(const struct verifying *v, const struct node_l1_keys *keys)
{
    struct node_l1_keys own;
    /* A factory's chain may share the hub with one that was upgraded. */
    if ((v->c->genesis->version == OLD_VERSION || v->by_factory) && is_first_guest(keys))
        return NODE_L1_RELEASE_0_1;
    const enum node_guest guest =
        node_guest_of(&keys->whitelist, &keys->program, &v->c->keys->pinned.program);
    if (l1_keys_of_guest(&own, v->c->cli, stderr, guest) != NODE_EXIT_OK ||
        memcmp(keys, &own, sizeof own) != 0)
        return NODE_L1_UNKNOWN_CODE;
    return guest == NODE_GUEST_0_2 ? NODE_L1_RELEASE_0_2 : NODE_L1_RELEASE_0_3;
}

void verify_guest_proves(struct verifying *v, enum node_l1_release guest, uint64_t version)
{
    if (guest == NODE_L1_RELEASE_0_1 && version != OLD_VERSION)
        verify_report(v, NODE_L1_FAILED, "version %" PRIu64 " has the verifier of release 0.1",
                      version);
    if ((guest == NODE_L1_RELEASE_0_2 && version > NODE_GUESTS[NODE_GUEST_0_2].version) ||
        (guest == NODE_L1_RELEASE_0_3 && version > NODE_GUESTS[NODE_GUEST_0_3].version))
        verify_report(v, NODE_L1_FAILED,
                      "version %" PRIu64 " has the guest of release %s, which cannot prove it",
                      version, node_l1_release_name(guest));
}
