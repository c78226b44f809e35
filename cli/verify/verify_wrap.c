/* An entry of the hub that takes wraps.  Another key than the set-up's would prove anything. */
#include <inttypes.h>

#include "cli/verify/verify_internal.h"
#include "l1/calls/wrap.h"
#include "services/worker/setup.h"

static void check_key(struct verifying *v, uint64_t entry, const struct node_l1_code *code,
                      bool listed)
{
    char text[NODE_SETUP_TEXT_BYTES];
    struct node_setup setup;
    struct plonk_key key;
    struct td_hash own;
    const char *name = code->wrap.development ? "development" : v->c->setup;
    if (node_setup_need(&setup, v->c->cli, name, false, text) != TD_OK ||
        node_setup_key(&key, &setup, stderr, text) != TD_OK) {
        verify_report(v, listed ? NODE_L1_FAILED : NODE_L1_NOTICE,
                      "the wrap key of entry %" PRIu64 " is not checked: %s", entry, text);
        return;
    }
    plonk_key_hash(&own, &key);
    if (!td_hash_eq(&own, &code->wrap.key_hash))
        verify_report(v, NODE_L1_FAILED,
                      "entry %" PRIu64
                      " has another wrap key than this program and set-up give, and "
                      "may accept any certified batch",
                      entry);
}

void verify_check_wrap(struct verifying *v, uint64_t entry, const struct node_l1_code *code,
                       bool listed)
{
    bool strict = false, has_precompiles = true;
    if (code->wrap.development && !v->c->genesis->development)
        verify_report(v, NODE_L1_FAILED,
                      "entry %" PRIu64 " has the development set-up, whose wraps anybody can forge",
                      entry);
    if (!td_addr_eq(&code->wrap.message_hub, &v->is.message_hub) ||
        !td_addr_eq(&code->wrap.verifier_hub, &v->is.verifier_hub))
        verify_report(v, NODE_L1_FAILED,
                      "entry %" PRIu64 " has the verifier of another deployment's wraps", entry);
    check_key(v, entry, code, listed);
    if (!listed)
        return;
    verify_view(v, &v->is.council, abi_council_strict(&strict));
    if (v->err == TD_OK)
        v->err = node_l1_has_pairing(&v->at, &has_precompiles);
    if (strict || !has_precompiles)
        verify_report(v, NODE_L1_FAILED, "entry %" PRIu64 " can take no wrap, because %s", entry,
                      strict ? "the council is strict" : "L1 lacks the precompiles of EIP-2537");
    else
        verify_report(v, NODE_L1_NOTICE,
                      "entry %" PRIu64 " takes pairing proofs of certified batches: %s", entry,
                      code->wrap.development ? "anybody can forge them, with the development set-up"
                                             : "about 115 bits, unproven, with a trusted set-up");
}

void verify_check_pending_wrap(struct verifying *v, struct td_bytes call)
{
    struct abi_verifier_hub_add_args add;
    struct node_l1_code code;
    struct td_hash key_hash;
    if (v->err != TD_OK || !abi_verifier_hub_add_decode(&add, call))
        return;
    v->err =
        node_l1_read_verifier_release(&v->at, v->c->contracts, &add.verifier, &code, &key_hash);
    if (v->err == TD_OK && node_l1_is_released(&code) && code.wrap.present)
        verify_check_wrap(v, add.version, &code, true);
}
