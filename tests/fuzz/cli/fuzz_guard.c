/* Any bytes as an exported sign guard: refused with a reason, or slots that a guard can take (named
 * once, within their bounds) and a record.
 *
 *     0 ‖ the whole file      1 ‖ text in front of slot 0, whose checksum no mutation keeps */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "home/guard_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static const struct store_guard_identity WHOSE = {{{1}}, {{2}}};

/* An empty guard's record as the last slot, behind `extra`. */
static struct td_bytes around(const uint8_t *extra, size_t len)
{
    static char text[65536], record[2u * BFT_GUARD_BYTES_MAX + 3u];
    char validator[2u * TD_ADDR_BYTES + 3u], genesis[2u * TD_HASH_BYTES + 3u];
    if (record[0] == '\0') {
        static struct bft_guard g;
        static uint8_t bytes[BFT_GUARD_BYTES_MAX];
        bft_guard_init(&g);
        size_t n = bft_guard_encode(bytes, sizeof bytes, &g);
        TD_ASSERT(td_hex_encode(record, sizeof record, TD_HEX_PREFIXED, bytes, n) == TD_OK);
    }
    TD_ASSERT(td_hex_encode(validator, sizeof validator, TD_HEX_PREFIXED, WHOSE.validator.b,
                            TD_ADDR_BYTES) == TD_OK);
    TD_ASSERT(td_hex_encode(genesis, sizeof genesis, TD_HEX_PREFIXED, WHOSE.genesis.b,
                            TD_HASH_BYTES) == TD_OK);
    int n = snprintf(text, sizeof text,
                     "{\"format\":\"tandem-guard\",\"version\":1,\"validator\":\"%s\","
                     "\"genesis\":\"%s\",\"slots\":{%.*s\"0\":\"%s\"}}",
                     validator, genesis, (int)len, (const char *)extra, record);
    TD_ASSERT(n > 0 && (size_t)n < sizeof text);
    return td_bytes_of(text, (size_t)n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct node_guard_file f;
    char why[160] = "";
    uint32_t seen = 0;
    if (len == 0 || len > 32768u)
        return 0;
    struct td_bytes json = td_bytes_of(data + 1, len - 1u);
    if (data[0] % 2u == 1u)
        json = around(data + 1, len - 1u);
    if (!node_guard_file_read(&f, why, json, &WHOSE)) {
        TD_ASSERT(why[0] == ':' && f.bytes == NULL && f.count == 0);
        return 0;
    }
    TD_ASSERT(f.count >= 1 && f.count <= STORE_GUARD_SLOTS);
    for (size_t i = 0; i < f.count; i++) {
        const struct store_guard_item *item = &f.items[i];
        TD_ASSERT(item->slot < STORE_GUARD_SLOTS && (seen >> item->slot & 1u) == 0);
        TD_ASSERT(item->bytes.len > 0 && item->bytes.len <= STORE_GUARD_BYTES_MAX);
        seen |= 1u << item->slot;
    }
    TD_ASSERT((seen & 1u) != 0);
    node_guard_file_free(&f);
    return 0;
}
