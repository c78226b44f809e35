#include "l1/calls/wrap.h"

#include <string.h>

enum td_error node_l1_read_wrap(const struct node_l1_at *at, const struct td_addr *verifier,
                                struct node_l1_wrap *out)
{
    uint8_t code[1 + sizeof out->key];
    struct td_addr page, behind;
    struct td_hash named, hash;
    size_t len = 0;
    *out = (struct node_l1_wrap){.hash_verifier = *verifier};
    enum td_error err = node_l1_view(at, verifier, abi_wrap_wrap_key_hash(&named));
    if (err == TD_OK)
        err = node_l1_view(at, verifier, abi_wrap_wrap_key_page(&page));
    if (err == TD_OK)
        err = node_l1_view(at, verifier, abi_wrap_hash_verifier(&behind));
    if (err == TD_OK)
        err = l1_rpc_code(at->rpc, &page, &at->head, code, sizeof code, &len);
    if (err != TD_OK || len != sizeof code)
        return err == TD_E_NOTFOUND || err == TD_E_NOSPACE ? TD_OK : err;
    memcpy(&out->key, code + 1, sizeof out->key);
    plonk_key_hash(&hash, &out->key);
    out->present = code[0] == 0 && td_hash_eq(&hash, &named);
    if (out->present)
        out->hash_verifier = behind;
    return TD_OK;
}

/* The pairing of two points at infinity is 1. */
enum td_error node_l1_has_pairing(const struct node_l1_at *at, bool *out)
{
    static const uint8_t ZEROS[384];
    const struct l1_rpc_call call = {.to.b[TD_ADDR_BYTES - 1] = 0x0f,
                                     .data = td_bytes_of(ZEROS, sizeof ZEROS)};
    struct td_hash answer = {{0}}, one = l1_abi_word_of_u64(1);
    size_t len = 0;
    const enum td_error err = l1_rpc_read(at->rpc, &call, &at->head, answer.b, sizeof answer, &len);
    *out = err == TD_OK && td_hash_eq(&answer, &one);
    return err == TD_E_NOTFOUND || err == TD_E_NOSPACE ? TD_OK : err;
}

const char *node_l1_wrap_contract(enum plonk_ceremony ceremony)
{
    return ceremony == PLONK_MIDNIGHT ? "WrapVerifier" : "DevelopmentWrapVerifier";
}

static struct td_bytes proof_of(struct abi_uint32_x9 *digest, struct td_bytes file)
{
    struct td_p2_digest statement;
    struct wrap_file wrap;
    const bool decoded = wrap_file_decode(&wrap, &statement, file);
    TD_ASSERT(decoded);
    memcpy(digest, statement.e, sizeof statement.e);
    return td_bytes_of(file.ptr + offsetof(struct wrap_file, proof), sizeof wrap.proof);
}

void node_l1_put_verify_wrapped(struct td_writer *w, struct td_bytes file)
{
    struct abi_uint32_x9 digest;
    const struct td_bytes proof = proof_of(&digest, file);
    abi_wrap_verify_wrapped(w, digest, proof);
}

void node_l1_put_prove_wrapped(struct td_writer *w, uint64_t chain_id,
                               const struct node_archive_batch *parent,
                               const struct node_archive_batch *last,
                               const struct td_addr *beneficiary, struct td_bytes file)
{
    struct abi_uint32_x9 digest;
    const struct td_bytes proof = proof_of(&digest, file);
    abi_wrap_prove_wrapped(w, chain_id, parent != NULL ? parent->closed.number + 1u : 0,
                           parent != NULL ? node_l1_batch_to_abi(parent) : (struct abi_batch){0},
                           node_l1_batch_to_abi(last), *beneficiary, digest, proof);
}
