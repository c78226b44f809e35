/* This module decodes version 2 of the PROXY protocol, with which a TCP proxy names its client
 * before the client's first byte (haproxy.org, proxy-protocol.txt, section 2.2).  It is pure.
 *
 *      0  signature, 12 bytes
 *     12  u8   0x20 LOCAL, 0x21 PROXY
 *     13  u8   0x11 TCP over IPv4, 0x21 TCP over IPv6; LOCAL may have any value
 *     14  u16  length of the rest, big-endian
 *     16  source address ‖ destination address ‖ u16 source port ‖ u16 destination port ‖ TLVs
 *
 * TLVs are skipped unread, and so is the rest of a LOCAL header. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/core/codec.h"

/* The format allows 64 KiB, but senders are meant to stay within one TCP segment of 536 bytes. */
#define P2P_PROXY_BYTES_MAX 1024u

struct p2p_proxy_header {
    size_t len;         /* of the whole header */
    bool local;         /* the proxy's own connection, such as a health check: there is no client */
    uint8_t source[16]; /* an IPv6 address, or an IPv4 address as ::ffff:a.b.c.d */
    uint16_t source_port;
};

enum p2p_proxy_verdict {
    P2P_PROXY_OK,
    P2P_PROXY_INCOMPLETE,  /* more bytes are needed; never said of P2P_PROXY_BYTES_MAX or more */
    P2P_PROXY_ABSENT,      /* the bytes do not begin with the signature */
    P2P_PROXY_UNSUPPORTED, /* another version, command or transport */
    P2P_PROXY_BAD_LENGTH,  /* too short for its addresses, or above P2P_PROXY_BYTES_MAX */
};

/* Returns whether `bytes` begin with the whole signature. */
bool p2p_proxy_has_signature(struct td_bytes bytes);
/* Reads the header at the start of `bytes`, which may go on behind it.  Only P2P_PROXY_OK writes
 * *out. */
enum p2p_proxy_verdict p2p_proxy_decode(struct p2p_proxy_header *out, struct td_bytes bytes);
