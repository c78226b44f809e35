/* Any bytes as a TDX quote: refused, or read the same from just the part that L1 needs. */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "services/attest/quote.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct node_quote_fields whole, part;
    if (!node_quote_read(&whole, td_bytes_of(data, len)))
        return 0;
    TD_ASSERT(whole.checked_len <= len && (whole.version == 4 || whole.version == 5));
    /* A copy, so that the sanitizer sees a read past its end. */
    uint8_t *needed = malloc(whole.checked_len);
    TD_ASSERT(needed != NULL);
    memcpy(needed, data, whole.checked_len);
    TD_ASSERT(node_quote_read(&part, td_bytes_of(needed, whole.checked_len)));
    TD_ASSERT(td_hash_eq(&part.measurement, &whole.measurement));
    TD_ASSERT(!node_quote_read(&part, td_bytes_of(needed, whole.checked_len - 1u)));
    free(needed);
    return 0;
}
