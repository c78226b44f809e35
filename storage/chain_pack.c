/* Compression of the small rows that every block has.  Most of their bytes are hashes, so only
 * zeros, a repeated hash and two constants can be saved.  A packed row is a list of tokens:
 *
 *     0x00 + n   n + 1 bytes follow as they are     0xc0 + n   WORDS[n]
 *     0x80 + n   n + 1 zeros                        0xe0 + n   the 32 bytes that begin 32 + n back
 */
#include <string.h>

#include "storage/chain_internal.h"

#define ZEROS 0x80u
#define WORD 0xc0u
#define REPEAT 0xe0u
#define WORD_BYTES 32u
#define LITERAL_MAX 128u
#define ZEROS_MAX 64u
#define REPEAT_WITHIN 128u /* repeats are looked for in this many first bytes */

/* The roots of no receipts and of no messages.  On disk: only append. */
static const uint8_t WORDS[][WORD_BYTES] = {
    {0x56, 0xe8, 0x1f, 0x17, 0x1b, 0xcc, 0x55, 0xa6, 0xff, 0x83, 0x45,
     0xe6, 0x92, 0xc0, 0xf8, 0x6e, 0x5b, 0x48, 0xe0, 0x1b, 0x99, 0x6c,
     0xad, 0xc0, 0x01, 0x62, 0x2f, 0xb5, 0xe3, 0x63, 0xb4, 0x21},
    {0x27, 0x33, 0xe5, 0x0f, 0x52, 0x6e, 0xc2, 0xfa, 0x19, 0xa2, 0x2b,
     0x31, 0xe8, 0xed, 0x50, 0xf2, 0x3c, 0xd1, 0xfd, 0xf9, 0x4c, 0x91,
     0x54, 0xed, 0x3a, 0x76, 0x09, 0xa2, 0xf1, 0xff, 0x98, 0x1f},
};
#define WORD_COUNT (sizeof WORDS / sizeof WORDS[0])

/* How many bytes at `at` one token stands for; 0: none does. */
static size_t match(uint8_t *token, struct td_bytes row, size_t at)
{
    const uint8_t *p = row.ptr + at;
    size_t zeros = 0;
    while (at + zeros < row.len && zeros < ZEROS_MAX && p[zeros] == 0)
        zeros++;
    if (zeros >= 3u) {
        *token = (uint8_t)(ZEROS + zeros - 1u);
        return zeros;
    }
    if (row.len - at < WORD_BYTES)
        return 0;
    for (size_t n = 0; n < WORD_COUNT; n++) {
        *token = (uint8_t)(WORD + n);
        if (*p == WORDS[n][0] && memcmp(p, WORDS[n], WORD_BYTES) == 0)
            return WORD_BYTES;
    }
    for (size_t n = 0; n < WORD_BYTES && WORD_BYTES + n <= at && at < REPEAT_WITHIN; n++) {
        const uint8_t *earlier = p - WORD_BYTES - n;
        *token = (uint8_t)(REPEAT + n);
        if (*p == *earlier && memcmp(p, earlier, WORD_BYTES) == 0)
            return WORD_BYTES;
    }
    return 0;
}

bool store_pack(struct td_bytes *row, uint8_t room[STORE_PACK_BYTES])
{
    size_t len = 0;
    uint8_t *literal = NULL; /* the token of the run that is still growing */
    if (row->len > STORE_PACK_BYTES)
        return false;
    for (size_t at = 0; at < row->len;) {
        uint8_t token;
        if (len + 2u >= row->len)
            return false;
        const size_t matched = match(&token, *row, at);
        if (matched > 0) {
            room[len++] = token;
            literal = NULL;
            at += matched;
            continue;
        }
        if (literal == NULL || *literal == LITERAL_MAX - 1u) {
            literal = &room[len++];
            *literal = 0;
        } else {
            ++*literal;
        }
        room[len++] = row->ptr[at++];
    }
    *row = td_bytes_of(room, len);
    return len > 0;
}

bool store_unpack(struct td_bytes *row, uint8_t room[STORE_PACK_BYTES])
{
    size_t len = 0;
    for (size_t at = 0; at < row->len;) {
        const size_t token = row->ptr[at++];
        const size_t count = token < WORD ? (token & (LITERAL_MAX - 1u)) + 1u : WORD_BYTES;
        if (count > STORE_PACK_BYTES - len)
            return false;
        if (token < ZEROS && count <= row->len - at) {
            memcpy(room + len, row->ptr + at, count);
            at += count;
        } else if (token >= ZEROS && token < WORD) {
            memset(room + len, 0, count);
        } else if (token >= WORD && token < WORD + WORD_COUNT) {
            memcpy(room + len, WORDS[token - WORD], count);
        } else if (token >= REPEAT && WORD_BYTES + (token - REPEAT) <= len) {
            memcpy(room + len, room + len - WORD_BYTES - (token - REPEAT), count);
        } else {
            return false;
        }
        len += count;
    }
    *row = td_bytes_of(room, len);
    return true;
}
