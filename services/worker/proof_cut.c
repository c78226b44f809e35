#include "services/worker/proof_cut.h"

#include "base/host/mem.h"
#include "common/exit_codes.h"
#include "prover/stark/contract.h"
#include "services/worker/aggregator.h"

int prover_cut(struct node_worker *c, struct l1_proof *out, const struct prv_key *key,
               const struct td_addr *verifier, struct td_bytes proof)
{
    struct prv_header header;
    struct td_arena scratch;
    struct prv_cut cut;
    if (key->set->id != PRV_SET_FINAL || !prv_header_decode(&header, proof) ||
        header.public_count != CIRCUIT_PUBLICS)
        return prover_fail(c, NODE_EXIT_CHECK_FAILED,
                           "contracts verify set F only; `tandem prover final` makes such a "
                           "proof");
    if (td_mem_arena_new(&scratch, PRV_VERIFY_BYTES) != TD_OK)
        return NODE_EXIT_INTERNAL;
    enum prv_verdict verdict = prv_verify_cut(&cut, key, header.publics, proof, &scratch);
    td_mem_arena_free(&scratch);
    if (verdict != PRV_VALID)
        return prover_fail(c, NODE_EXIT_CHECK_FAILED, "not valid: %s", prv_verdict_text(verdict));
    if (l1_proof_init(out, verifier, proof, CIRCUIT_PUBLICS, cut.header, cut.ends, cut.count) ==
        TD_OK)
        return NODE_EXIT_OK;
    l1_proof_free(out);
    return NODE_EXIT_INTERNAL;
}
