#include "settlement/client/proof.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"

#define WORD L1_ABI_WORD
#define PUBLICS_AT 48u           /* in a proof: docs/internals/prover.md */
#define CONTEXT_BYTES_MAX 32768u /* ten times set F's */

struct l1_proof_context {
    struct abi_verifier_header_proven_event event;
    struct td_wei room[CONTEXT_BYTES_MAX / WORD];
};

static size_t calldata_bytes(const struct l1_proof *p)
{
    return p->ends[p->parts] + sizeof(struct l1_proof_context) + (size_t)16 * WORD;
}

enum td_error l1_proof_init(struct l1_proof *p, const struct td_addr *verifier,
                            struct td_bytes proof, uint32_t public_count, size_t header_bytes,
                            const size_t *ends, uint32_t parts)
{
    struct td_keccak k;
    struct td_hash id;
    *p = (struct l1_proof){.verifier = *verifier, .parts = parts, .ends = {header_bytes}};
    if (parts > L1_PROOF_PARTS_MAX)
        return TD_E_LIMIT;
    memcpy(p->ends + 1, ends, parts * sizeof *ends);
    TD_ASSERT(p->ends[parts] == proof.len && PUBLICS_AT + 4u * public_count <= header_bytes);
    p->bytes = malloc(proof.len);
    p->calldata = malloc(calldata_bytes(p));
    if (p->bytes == NULL || p->calldata == NULL)
        return TD_E_NOMEM;
    memcpy(p->bytes, proof.ptr, proof.len);
    td_keccak256(&p->statement, proof.ptr + PUBLICS_AT, 4u * public_count);
    td_keccak_init(&k);
    td_keccak_update(&k, verifier->b, sizeof verifier->b);
    td_keccak_update(&k, proof.ptr, proof.len);
    td_keccak_final(&k, &id);
    return td_hex_encode(p->id, sizeof p->id, TD_HEX_BARE, id.b, sizeof p->id / 2);
}

void l1_proof_free(struct l1_proof *p)
{
    free(p->bytes);
    free(p->context);
    free(p->calldata);
    *p = (struct l1_proof){.bytes = NULL};
}

/* ---- pieces */

const char *l1_proof_name(const struct l1_proof *p, char out[L1_PROOF_NAME_BYTES], uint32_t piece)
{
    size_t len = (size_t)snprintf(out, L1_PROOF_NAME_BYTES, "proof %s ", p->id);
    if (piece == 0 || piece > p->parts)
        snprintf(out + len, L1_PROOF_NAME_BYTES - len, "%s", piece == 0 ? "header" : "finish");
    else
        snprintf(out + len, L1_PROOF_NAME_BYTES - len, "part %" PRIu32, piece - 1);
    return out + len;
}

struct l1_call l1_proof_call(struct l1_proof *p, uint32_t piece)
{
    struct td_writer w;
    TD_ASSERT(piece == 0 || p->context != NULL);
    td_writer_init(&w, p->calldata, calldata_bytes(p));
    if (piece == 0)
        abi_verifier_prove_header(&w, td_bytes_of(p->bytes, p->ends[0]));
    else if (piece <= p->parts)
        abi_verifier_prove_part(
            &w, p->context->event.context, td_wei_of_u64(piece - 1),
            td_bytes_of(p->bytes + p->ends[piece - 1], p->ends[piece] - p->ends[piece - 1]));
    else
        abi_verifier_prove_finish(&w, p->context->event.context);
    TD_ASSERT(w.err == TD_OK);
    return (struct l1_call){.to = p->verifier, .data = td_bytes_of(w.ptr, w.len)};
}

/* ---- what the contract has */

static enum td_error look_up(const struct l1_proof *p, struct l1_rpc *rpc, const struct l1_head *at,
                             struct l1_view view)
{
    const enum td_error err = l1_view_read(rpc, at, &p->verifier, view);
    return err == TD_OK ? TD_OK : l1_view_rejected(err) ? TD_E_NOTFOUND : TD_E_BUSY;
}

/* A bit for each piece that need not be sent.  Without its context a header is of no use to us. */
static enum td_error read_done(const struct l1_proof *p, struct l1_rpc *rpc,
                               const struct l1_head *at, uint64_t *done)
{
    struct td_wei progress;
    bool proven = false;
    *done = p->done;
    if (td_hash_eq(&p->read_at, &at->hash))
        return TD_OK;
    enum td_error err = look_up(p, rpc, at, abi_verifier_proven(p->statement, &proven));
    *done = err == TD_OK && proven ? UINT64_MAX : 0;
    if (err != TD_OK || *done != 0 || p->context == NULL)
        return err;
    err = look_up(p, rpc, at, abi_verifier_progress(p->context->event.id, &progress));
    if (err != TD_OK)
        return err;
    /* The contract has the header in its highest bit, and the parts in the lowest. */
    *done = progress.limb[3] >> 63 | (progress.limb[0] & ((UINT64_C(1) << p->parts) - 1)) << 1;
    return TD_OK;
}

static enum l1_need need_of(const struct l1_proof *p, uint64_t done, uint32_t piece)
{
    uint64_t before = piece == 0 ? 0 : piece <= p->parts ? 1 : (UINT64_C(1) << piece) - 1;
    if ((done >> piece & 1u) != 0)
        return L1_NEED_NO;
    return (done & before) == before ? L1_NEED_YES : L1_NEED_LATER;
}

enum l1_need l1_proof_need(const struct l1_proof *p, struct l1_rpc *rpc, const char *key,
                           const struct l1_head *at, enum l1_need otherwise)
{
    char name[L1_PROOF_NAME_BYTES];
    uint64_t done;
    for (uint32_t piece = 0; p->bytes != NULL && piece < p->parts + 2; piece++) {
        l1_proof_name(p, name, piece);
        size_t len = strlen(name);
        if (strncmp(key, name, len) == 0 && key[len] == ',')
            return read_done(p, rpc, at, &done) == TD_OK ? need_of(p, done, piece) : L1_NEED_LATER;
    }
    return otherwise;
}

/* From the event of our header, if a block has it. */
static enum td_error read_context(struct l1_proof *p, struct l1_rpc *rpc, struct l1_sender *sender)
{
    char name[L1_PROOF_NAME_BYTES];
    struct l1_progress now;
    struct l1_receipt receipt;
    struct l1_logs logs = {.bytes = NULL};
    struct l1_log log;
    l1_proof_name(p, name, 0);
    enum td_error err = l1_sender_last_try(sender, name, &now);
    if (err != TD_OK || (!now.success && now.outcome != L1_DONE))
        return err == TD_E_NOTFOUND ? TD_OK : err;
    err = l1_rpc_receipt(rpc, &now.tx, &receipt, &logs);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? TD_OK : TD_E_BUSY;
    struct l1_proof_context *c = malloc(sizeof *c);
    if (c == NULL) {
        err = TD_E_NOMEM;
    } else if (!l1_logs_next(&logs, &log) ||
               !abi_verifier_header_proven_event(&c->event, &log, L1_ABI_ROOM(c->room))) {
        free(c);
        err = TD_E_NOTFOUND;
    } else {
        p->context = c;
        p->read_at = (struct td_hash){{0}};
    }
    l1_logs_free(&logs);
    return err;
}

enum td_error l1_proof_step(struct l1_proof *p, struct l1_rpc *rpc, struct l1_sender *sender,
                            const struct l1_head *at, bool *proven)
{
    char name[L1_PROOF_NAME_BYTES];
    uint64_t done = 0;
    enum td_error err = p->context == NULL ? read_context(p, rpc, sender) : TD_OK;
    if (err == TD_OK)
        err = read_done(p, rpc, at, &done);
    p->read_at = err == TD_OK ? at->hash : (struct td_hash){{0}};
    p->done = done;
    *proven = done == UINT64_MAX;
    for (uint32_t piece = 0; piece < p->parts + 2 && err == TD_OK; piece++) {
        if (need_of(p, done, piece) != L1_NEED_YES)
            continue;
        const struct l1_call call = l1_proof_call(p, piece);
        l1_proof_name(p, name, piece);
        err = l1_sender_try(sender, name, &call);
        if (err == TD_E_EXISTS)
            err = TD_OK;
    }
    return err;
}
