/* Addresses as options write them. */
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "p2p/net.h"

bool p2p_socket_parse(const char *text, char host[P2P_HOST_BYTES_MAX + 1u], uint16_t *port)
{
    const char *colon = strrchr(text, ':');
    if (colon == NULL)
        return false;
    const char *begin = text;
    size_t len = (size_t)(colon - text);
    if (len >= 2 && begin[0] == '[' && begin[len - 1u] == ']') {
        begin++;
        len -= 2;
    }
    unsigned long n = strtoul(colon + 1, NULL, 10);
    if (len == 0 || len > P2P_HOST_BYTES_MAX || n > UINT16_MAX)
        return false;
    memcpy(host, begin, len);
    host[len] = '\0';
    *port = (uint16_t)n;
    return true;
}

bool p2p_peer_parse(struct p2p_static_peer *out, const char *text)
{
    const char *at = strchr(text, '@');
    *out = (struct p2p_static_peer){0};
    return at != NULL &&
           td_hex_decode_fixed(out->transport, sizeof out->transport, TD_HEX_EITHER, text,
                               (size_t)(at - text)) == TD_OK &&
           p2p_socket_parse(at + 1, out->host, &out->port);
}
