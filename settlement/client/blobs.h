/* Blobs from a list of sources, over common/http/client.h.  A source's kind need not be told:
 *
 *     a beacon node    /eth/v1/beacon/blobs/SLOT, or blob_sidecars/SLOT
 *     a blob-archiver  the same, but it cannot tell a time's slot.  Another source or L1's block
 *                      tells that; for a block without a slot, the beacon block's root stands
 *     Blobscan's API   /blobs/HASH/data, or the storage that /blobs/HASH names
 *
 * 1. No source is trusted: a blob counts only if its commitment has the versioned hash.
 * 2. The source and the route that gave the last blob are asked first.
 * 3. Every source is asked before any is waited for.  A busy one is then asked up to six more
 *    times, and one that failed once, if its backoff ends within a minute of the search's start.
 *    Failures count across searches, so a source that is down is waited for only once.
 * 4. An answer may take a minute and 40 MiB.
 *
 * Threads: one at a time, except l1_blobs_stop. */
#pragma once

#include "settlement/client/kzg.h"
#include "settlement/client/rpc.h"

#define L1_BLOB_SOURCES_MAX 8u
#define L1_BLOB_SOURCE_WHY_BYTES 320u
/* For each source its name, its reason, and separators. */
#define L1_BLOBS_WHY_BYTES (L1_BLOB_SOURCES_MAX * (L1_NAME_BYTES + L1_BLOB_SOURCE_WHY_BYTES + 4u))

typedef bool (*l1_blob_taker)(void *ctx, const uint8_t blob[L1_BLOB_BYTES]);

struct l1_blob_query {
    struct td_hash versioned_hash;
    struct l1_head block; /* that has the blob: its number and time */
    uint64_t now_s;       /* the time of L1's newest block; 0: unknown */
    struct l1_rpc *rpc;   /* is asked for the block's slot or root; may be NULL */
    /* Sees each blob before the commitment, which costs far more, is checked, and refuses those
     * that it knows to be others.  After TD_OK the last one was the blob.  May be NULL. */
    l1_blob_taker take;
    void *ctx;
};

/* Beacon nodes keep blobs for 4,096 epochs, which is a little more. */
#define L1_BLOBS_KEPT_S (UINT64_C(18) * 86400u)

static inline bool l1_blob_has_expired(const struct l1_blob_query *query)
{
    return query->now_s > query->block.time + L1_BLOBS_KEPT_S;
}

struct l1_blobs;

/* Copies the addresses and does not connect.  TD_E_RANGE: too many, or one is not http:// or
 * https://.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error l1_blobs_new(struct l1_blobs **out, const char *const *urls,
                                         uint32_t count);
/* NULL is allowed. */
void l1_blobs_free(struct l1_blobs *b);
/* From any thread: the search under way, and all later ones, end within about a second. */
void l1_blobs_stop(struct l1_blobs *b);

/* TD_E_NOTFOUND: every source said no.  TD_E_BUSY: none gave it, and one did not answer or is
 * behind the blob's slot, so it may still have it.  TD_E_CANCELLED. */
TD_MUST_CHECK enum td_error l1_blobs_find(struct l1_blobs *b, const struct l1_blob_query *query);
/* As that, but only source number `index` is asked for the blob. */
TD_MUST_CHECK enum td_error l1_blobs_find_at(struct l1_blobs *b, const struct l1_blob_query *query,
                                             uint32_t index);
/* After a failed search: "NAME: reason" for each source that was asked, without credentials. */
const char *l1_blobs_why(const struct l1_blobs *b);

/* Offers `take` the blobs in the body of an answer on any route, until it returns true.  They are
 * decoded into `room`.  Public for the fuzzer. */
bool l1_blobs_offer(struct td_bytes body, uint8_t room[L1_BLOB_BYTES], l1_blob_taker take,
                    void *ctx);
