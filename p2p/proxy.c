#include "p2p/proxy.h"

#include <string.h>

enum { FIXED_BYTES = 16, LOCAL = 0x20, PROXY = 0x21, TCP4 = 0x11, TCP6 = 0x21 };

static const uint8_t SIGNATURE[12] = {'\r', '\n', '\r', '\n', 0,   '\r',
                                      '\n', 'Q',  'U',  'I',  'T', '\n'};

static uint16_t big_endian(const uint8_t *at)
{
    return (uint16_t)(at[0] << 8 | at[1]);
}

bool p2p_proxy_has_signature(struct td_bytes bytes)
{
    return bytes.len >= sizeof SIGNATURE && memcmp(bytes.ptr, SIGNATURE, sizeof SIGNATURE) == 0;
}

enum p2p_proxy_verdict p2p_proxy_decode(struct p2p_proxy_header *out, struct td_bytes bytes)
{
    if (bytes.len < FIXED_BYTES)
        return P2P_PROXY_INCOMPLETE;
    if (!p2p_proxy_has_signature(bytes))
        return P2P_PROXY_ABSENT;
    const uint8_t command = bytes.ptr[12], transport = bytes.ptr[13];
    const size_t len = FIXED_BYTES + (size_t)big_endian(bytes.ptr + 14);
    const size_t address_len = transport == TCP4 ? 4u : 16u;
    const size_t ports_at = FIXED_BYTES + 2u * address_len;
    if (command != LOCAL && (command != PROXY || (transport != TCP4 && transport != TCP6)))
        return P2P_PROXY_UNSUPPORTED;
    if (len > P2P_PROXY_BYTES_MAX || (command == PROXY && len < ports_at + 4u))
        return P2P_PROXY_BAD_LENGTH;
    if (bytes.len < len)
        return P2P_PROXY_INCOMPLETE;
    *out = (struct p2p_proxy_header){.len = len, .local = command == LOCAL};
    if (command == PROXY) {
        out->source[10] = out->source[11] = 0xff;
        memcpy(out->source + sizeof out->source - address_len, bytes.ptr + FIXED_BYTES,
               address_len);
        out->source_port = big_endian(bytes.ptr + ports_at);
    }
    return P2P_PROXY_OK;
}
