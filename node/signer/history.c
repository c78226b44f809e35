#include "node/signer/history.h"

#include <stddef.h>
#include <string.h>

#include "base/core/codec.h"

void node_guard_batch_encode(uint8_t out[NODE_GUARD_BATCH_BYTES], uint64_t era, uint64_t number)
{
    struct td_writer w;
    td_writer_init(&w, out, NODE_GUARD_BATCH_BYTES);
    td_put_u64(&w, era);
    td_put_u64(&w, number);
}

bool node_guard_batch_follows(const uint8_t next[NODE_GUARD_BATCH_BYTES], struct td_bytes last)
{
    return last.len == 0 ||
           (last.len == NODE_GUARD_BATCH_BYTES && memcmp(next, last.ptr, last.len) > 0);
}

/* Every message of `old` of the kinds that have a slot, then attestations, then batches. */
static bool knows(const struct bft_guard *now, struct bft_signed *m)
{
    return bft_guard_compare(now, m) == BFT_GUARD_KNOWN;
}

static const char *lowered_slots(const struct bft_guard *now, const struct bft_guard *old)
{
    static const char *const names[] = {"proposal", "vote", "commit vote", "timeout"};
    struct bft_signed m[4] = {
        {.kind = BFT_SIGNED_PROPOSE, .u.propose = old->propose},
        {.kind = BFT_SIGNED_VOTE, .u.vote = old->vote},
        {.kind = BFT_SIGNED_COMMIT, .u.commit = old->commit},
        {.kind = BFT_SIGNED_TIMEOUT, .u.timeout = old->timeout},
    };
    for (size_t i = 0; i < 4; i++)
        if (old->present[m[i].kind - 1] && !knows(now, &m[i]))
            return names[i];
    /* The lock of earlier votes binds within their epoch only. */
    if (old->present[BFT_SIGNED_VOTE - 1] && now->vote.epoch == old->vote.epoch &&
        now->vote_parent_round < old->vote_parent_round)
        return "lock";
    return NULL;
}

const char *node_guard_lowered(const struct bft_guard *now, const struct bft_guard *old)
{
    if (now->era != old->era)
        return now->era < old->era ? "era" : NULL;
    const char *what = lowered_slots(now, old);
    if (what != NULL)
        return what;
    for (uint32_t i = 0; i < BFT_GUARD_ATTESTS; i++) {
        struct bft_signed m = {.kind = BFT_SIGNED_ATTEST, .u.attest = old->attest[i]};
        if (old->attest[i].fields.height != 0 && !knows(now, &m))
            return "attestation";
    }
    for (uint32_t i = 0; i < BFT_GUARD_BATCHES; i++) {
        struct bft_signed m = {.kind = BFT_SIGNED_BATCH, .u.batch = old->batch[i]};
        if (old->batch[i].height != 0 && !knows(now, &m))
            return "batch attestation";
    }
    return now->attest_height < old->attest_height || now->batch_height < old->batch_height
               ? "height"
               : NULL;
}
