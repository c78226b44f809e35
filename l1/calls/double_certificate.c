#include "l1/calls/double_certificate.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/secp.h"
#include "consensus/digest.h"
#include "consensus/message.h"
#include "l1/calls/entries.h"
#include "settlement/client/history.h"

struct finding {
    struct node_double_certificate *out;
    struct td_secp *secp;
    struct bft_domain domain;
    struct node_archive_batch own;
    struct node_l1_committed theirs;
    struct bft_msg certificate;                /* of `own` */
    struct td_addr unmatched[BFT_SIGNERS_MAX]; /* its signers; zero once they are in *out */
    _Alignas(16) uint8_t arena[BFT_DECODE_ARENA_BYTES];
};

/* A hash covers all earlier batches, so the search ends at the newest one that both have. */
static enum td_error find_fork(struct finding *f, const struct node_l1_at *at,
                               const struct td_addr *chain, const char *archive)
{
    struct abi_status status = {.committed = 0};
    enum td_error err = node_l1_read_status(at, chain, &status);
    for (uint64_t number = status.committed; err == TD_OK && number-- > 0;) {
        struct node_archive_batch own;
        struct td_hash there;
        if (node_archive_batch(archive, number, &own) != TD_OK)
            continue;
        err = node_l1_view(at, chain, abi_chain_batch_hash(number, &there));
        if (err != TD_OK || td_hash_eq(&there, &own.hash))
            break;
        f->own = own;
        f->out->found = true;
    }
    return err;
}

/* Zero if it is no signature.  Batches with one parent have one epoch, and so one set. */
static struct td_addr signer_of(const struct finding *f, const struct node_archive_batch *batch,
                                const struct td_sig *sig)
{
    const struct bft_signed m = {BFT_SIGNED_BATCH, .u.batch = {.epoch = batch->closed.epoch,
                                                               .set_hash = f->out->set_hash,
                                                               .batch_hash = batch->hash}};
    struct td_hash digest;
    struct td_addr signer;
    bft_digest_signed(&digest, &f->domain, &m);
    return td_secp_recover(f->secp, &signer, NULL, &digest, sig) == TD_OK ? signer
                                                                          : (struct td_addr){{0}};
}

/* The commit may have gone through any contract, so every offset is tried: about five seconds for
 * the largest transaction. */
static void match_signatures(struct finding *f, struct td_bytes calldata)
{
    const struct bft_batch_cert *own = &f->certificate.u.batch_cert;
    struct node_double_certificate *out = f->out;
    out->set_hash = own->set_hash;
    for (uint32_t i = 0; i < own->sig_count; i++)
        f->unmatched[i] = signer_of(f, &f->own, &own->sigs[i]);
    for (size_t offset = 0; offset + TD_SIG_BYTES <= calldata.len; offset++) {
        struct td_sig sig;
        memcpy(sig.b, calldata.ptr + offset, sizeof sig.b);
        const struct td_addr signer = signer_of(f, &f->theirs.batch, &sig);
        for (uint32_t i = 0; i < own->sig_count && !td_addr_is_zero(&signer); i++) {
            if (!td_addr_eq(&f->unmatched[i], &signer))
                continue;
            f->unmatched[i] = (struct td_addr){{0}};
            out->signers[out->count].address = signer;
            out->signers[out->count].signatures[0] = own->sigs[i];
            out->signers[out->count++].signatures[1] = sig;
        }
    }
}

static enum td_error compare_certificates(struct finding *f, const struct node_l1_at *at,
                                          const char *archive)
{
    struct l1_sent_list list = {.bytes = NULL};
    struct l1_sent sent;
    struct td_arena arena;
    struct td_bytes bytes;
    uint8_t *room = NULL;
    if (node_archive_cert(archive, f->own.closed.last_block, &room, &bytes) != TD_OK)
        return TD_E_NOTFOUND;
    td_arena_init(&arena, f->arena, sizeof f->arena);
    enum td_error err = l1_rpc_sent(at->rpc, &f->theirs.tx, &list);
    if (err == TD_OK && (!l1_sent_next(&list, &sent) ||
                         bft_msg_decode(&f->certificate, &arena, bytes.ptr, bytes.len) != TD_OK ||
                         f->certificate.kind != BFT_MSG_BATCH_CERT))
        err = TD_E_NOTFOUND;
    if (err == TD_OK)
        match_signatures(f, sent.data);
    free(list.bytes);
    free(room);
    return err;
}

enum td_error node_double_certificate_find(struct node_double_certificate *out,
                                           const struct node_l1_at *at,
                                           const struct node_genesis *g, const char *archive)
{
    const struct bft_chain_id id = node_genesis_id(g);
    struct finding *f = calloc(1, sizeof *f);
    memset(out, 0, sizeof *out);
    if (f == NULL)
        return TD_E_NOMEM;
    f->out = out;
    f->secp = td_secp_new();
    enum td_error err = f->secp == NULL ? TD_E_NOMEM : find_fork(f, at, &g->contract, archive);
    if (err == TD_OK && out->found)
        err = node_l1_committed_read(at, &g->params, f->own.closed.number, &f->theirs);
    out->found = out->found && !f->theirs.escape;
    if (err == TD_OK && out->found) {
        out->era = g->era.start.number;
        out->batches[0] = node_l1_batch_to_abi(&f->own);
        out->batches[1] = node_l1_batch_to_abi(&f->theirs.batch);
        bft_domain_of_era(&f->domain, &id, out->era);
        err = compare_certificates(f, at, archive);
    }
    td_secp_free(f->secp);
    free(f);
    return err;
}

void node_double_certificate_put(struct td_writer *w, const struct node_double_certificate *d,
                                 uint32_t index)
{
    uint8_t room[NODE_DOUBLE_CALL_BYTES];
    struct td_writer pair;
    TD_ASSERT(index < d->count);
    td_writer_init(&pair, room, sizeof room);
    for (size_t i = 0; i < 2; i++) {
        abi_batch_encode(&pair, d->batches[i]);
        td_put_hash(&pair, &d->set_hash);
        td_put_sig(&pair, &d->signers[index].signatures[i]);
    }
    abi_registry_slash_batches(w, d->era, td_bytes_of(room, pair.len));
}
