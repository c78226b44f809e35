/* The decoder of PROXY protocol headers takes what the specification allows, and nothing else. */
#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "tests/p2p/headers.h"

/* Decodes a copy of exactly that length, so that a sanitizer sees any read beyond it. */
static enum p2p_proxy_verdict decode(struct p2p_proxy_header *out, const uint8_t *bytes, size_t len)
{
    uint8_t *copy = malloc(len + (len == 0));
    cr_assert_not_null(copy);
    memcpy(copy, bytes, len);
    const enum p2p_proxy_verdict verdict = p2p_proxy_decode(out, td_bytes_of(copy, len));
    free(copy);
    return verdict;
}

Test(proxy, a_header_round_trips_and_is_incomplete_at_every_earlier_byte)
{
    static const struct {
        const char *client, *source;
        size_t tlv_len, len;
    } CASES[] = {
        {"192.0.2.7", "::ffff:192.0.2.7", 0, 28},
        {"192.0.2.7", "::ffff:192.0.2.7", 3, 31},
        {"192.0.2.7", "::ffff:192.0.2.7", 996, P2P_PROXY_BYTES_MAX},
        {"2001:db8::7", "2001:db8::7", 0, 52},
        {"2001:db8::7", "2001:db8::7", 300, 352},
        {"::ffff:192.0.2.7", "::ffff:192.0.2.7", 0, 52},
        {NULL, "::", 0, 16},
        {NULL, "::", 7, 23},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        uint8_t bytes[HEADER_ROOM] = {0}, source[16];
        const size_t len = header_of(bytes, CASES[i].client, CASES[i].tlv_len);
        cr_assert_eq(inet_pton(AF_INET6, CASES[i].source, source), 1);
        for (size_t cut = 0; cut <= len + 2u; cut++) {
            struct p2p_proxy_header h = {0};
            cr_assert_eq(decode(&h, bytes, cut), cut < len ? P2P_PROXY_INCOMPLETE : P2P_PROXY_OK,
                         "case %zu, %zu bytes", i, cut);
            cr_assert_eq(h.len, cut < len ? 0 : CASES[i].len);
            if (cut < len)
                continue;
            cr_assert_eq(h.local, CASES[i].client == NULL);
            cr_assert_arr_eq(h.source, source, sizeof source);
            cr_assert_eq(h.source_port, h.local ? 0 : HEADER_PORT);
        }
    }
}

Test(proxy, one_changed_byte_gets_its_verdict)
{
    static const struct {
        const char *what, *client;
        size_t at;
        uint8_t value;
        enum p2p_proxy_verdict verdict;
    } CASES[] = {
        {"version 1's text", "192.0.2.7", 0, 'P', P2P_PROXY_ABSENT},
        {"the signature's end", "192.0.2.7", 11, 0, P2P_PROXY_ABSENT},
        {"version 3", "192.0.2.7", 12, 0x31, P2P_PROXY_UNSUPPORTED},
        {"LOCAL of version 1", NULL, 12, 0x10, P2P_PROXY_UNSUPPORTED},
        {"a third command", "192.0.2.7", 12, 0x22, P2P_PROXY_UNSUPPORTED},
        {"no family", "192.0.2.7", 13, 0x00, P2P_PROXY_UNSUPPORTED},
        {"UDP", "192.0.2.7", 13, 0x12, P2P_PROXY_UNSUPPORTED},
        {"a Unix socket", "192.0.2.7", 13, 0x31, P2P_PROXY_UNSUPPORTED},
        {"LOCAL with a family", NULL, 13, 0x11, P2P_PROXY_OK},
        {"IPv4 without its last byte", "192.0.2.7", 15, 11, P2P_PROXY_BAD_LENGTH},
        {"IPv6 without its last byte", "2001:db8::7", 15, 35, P2P_PROXY_BAD_LENGTH},
        {"64 KiB", "192.0.2.7", 14, 0xff, P2P_PROXY_BAD_LENGTH},
        {"LOCAL of 64 KiB", NULL, 14, 0xff, P2P_PROXY_BAD_LENGTH},
    };
    uint8_t bytes[HEADER_ROOM];
    struct p2p_proxy_header h;
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        const size_t len = header_of(bytes, CASES[i].client, 0);
        bytes[CASES[i].at] = CASES[i].value;
        cr_expect_eq(decode(&h, bytes, len), CASES[i].verdict, "%s", CASES[i].what);
    }
    cr_expect_eq(decode(&h, bytes, header_of(bytes, "192.0.2.7", 997)), P2P_PROXY_BAD_LENGTH);
}
