/* The decoder of PROXY protocol headers never asks for more than its maximum, and a header that it
 * takes is decided by its own bytes, all of which it needs. */
#include <string.h>

#include "base/core/assert.h"
#include "p2p/proxy.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct p2p_proxy_header h, again;
    const enum p2p_proxy_verdict verdict = p2p_proxy_decode(&h, td_bytes_of(data, len));
    TD_ASSERT(verdict != P2P_PROXY_INCOMPLETE || len < P2P_PROXY_BYTES_MAX);
    if (verdict != P2P_PROXY_OK)
        return 0;
    TD_ASSERT(h.len <= len && h.len <= P2P_PROXY_BYTES_MAX);
    TD_ASSERT(p2p_proxy_decode(&again, td_bytes_of(data, h.len - 1u)) == P2P_PROXY_INCOMPLETE);
    TD_ASSERT(p2p_proxy_decode(&again, td_bytes_of(data, h.len)) == P2P_PROXY_OK);
    TD_ASSERT(again.len == h.len && memcmp(again.source, h.source, sizeof h.source) == 0);
    return 0;
}
