/* Blobs from a consensus client's beacon API, over common/http/client.h.  Nothing that it says is
 * trusted: the caller checks each blob.  One thread at a time. */
#pragma once

#include <stdbool.h>

#include "settlement/client/kzg.h"

struct l1_beacon;

/* Does not connect.  TD_E_RANGE: `url` is not http:// or https://.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error l1_beacon_new(struct l1_beacon **out, const char *url);
/* NULL is allowed. */
void l1_beacon_free(struct l1_beacon *b);
/* Why the last call failed, for people; without credentials. */
const char *l1_beacon_why(const struct l1_beacon *b);

/* Offers `take` the blobs that may have this versioned hash, of the block with timestamp `time_s`,
 * until it returns true.  TD_E_NOTFOUND: it took none, as when they have expired.  TD_E_BUSY: a
 * rate limit or an outage outlasted the retries.  TD_E_LIMIT, TD_E_IO: no usable answer. */
TD_MUST_CHECK enum td_error
l1_beacon_find(struct l1_beacon *b, uint64_t time_s, const struct td_hash *versioned_hash,
               bool (*take)(void *ctx, const uint8_t blob[L1_BLOB_BYTES]), void *ctx);
