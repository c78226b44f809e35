#include "services/da/wire.h"

#include <stdlib.h>

#include "base/core/hex.h"

bool node_da_bytes(struct td_bytes *out, const json_t *hex)
{
    const size_t letters = json_string_length(hex);
    uint8_t *bytes = json_is_string(hex) ? malloc(letters / 2u + 1u) : NULL;
    size_t len = 0;
    if (bytes != NULL && td_hex_decode(bytes, letters / 2u, &len, TD_HEX_PREFIXED,
                                       json_string_value(hex), letters) == TD_OK) {
        *out = td_bytes_of(bytes, len);
        return true;
    }
    free(bytes);
    *out = td_bytes_of(NULL, 0);
    return false;
}

bool node_da_fixed(void *out, size_t len, const json_t *hex)
{
    return json_is_string(hex) &&
           td_hex_decode_fixed(out, len, TD_HEX_PREFIXED, json_string_value(hex),
                               json_string_length(hex)) == TD_OK;
}
