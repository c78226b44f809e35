/* Tests write PROXY protocol headers with this function, as a relay would. */
#pragma once

#include <arpa/inet.h>
#include <string.h>

#include "p2p/proxy.h"

#define HEADER_ROOM ((size_t)2 * P2P_PROXY_BYTES_MAX)
#define HEADER_PORT 0x1234u

/* Returns the length.  Without a `client` the command is LOCAL.  One TLV of type NOOP takes
 * `tlv_len` bytes, which must be 0 or at least 3. */
static inline size_t header_of(uint8_t out[HEADER_ROOM], const char *client, size_t tlv_len)
{
    static const uint8_t START[] = {13, 10, 13, 10, 0, 13, 10, 'Q', 'U', 'I', 'T', 10, 0x20, 0};
    size_t len = 16;
    memset(out, 0xdd, HEADER_ROOM);
    memcpy(out, START, sizeof START);
    if (client != NULL) {
        const bool v4 = strchr(client, ':') == NULL;
        out[12] = 0x21;
        out[13] = v4 ? 0x11 : 0x21;
        (void)inet_pton(v4 ? AF_INET : AF_INET6, client, out + len);
        len += v4 ? 12u : 36u;
        out[len - 4u] = HEADER_PORT >> 8;
        out[len - 3u] = HEADER_PORT & 0xffu;
    }
    if (tlv_len > 0) {
        out[len] = 4;
        out[len + 1u] = (uint8_t)((tlv_len - 3u) >> 8);
        out[len + 2u] = (uint8_t)(tlv_len - 3u);
        len += tlv_len;
    }
    out[14] = (uint8_t)((len - 16u) >> 8);
    out[15] = (uint8_t)(len - 16u);
    return len;
}
