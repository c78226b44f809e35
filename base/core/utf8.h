/* UTF-8 by RFC 3629: no surrogates and no overlong forms. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Bytes of the character at `at`, which is below `end`; 0: there is none. */
static inline size_t td_utf8_bytes(const uint8_t *at, const uint8_t *end)
{
    static const struct {
        uint8_t first_min, first_max, second_min, second_max, len;
    } forms[] = {
        {0x00, 0x7F, 0, 0, 1},       {0xC2, 0xDF, 0x80, 0xBF, 2}, {0xE0, 0xE0, 0xA0, 0xBF, 3},
        {0xE1, 0xEC, 0x80, 0xBF, 3}, {0xED, 0xED, 0x80, 0x9F, 3}, {0xEE, 0xEF, 0x80, 0xBF, 3},
        {0xF0, 0xF0, 0x90, 0xBF, 4}, {0xF1, 0xF3, 0x80, 0xBF, 4}, {0xF4, 0xF4, 0x80, 0x8F, 4}};
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        size_t len = forms[i].len;
        if (at[0] < forms[i].first_min || at[0] > forms[i].first_max)
            continue;
        if ((size_t)(end - at) < len)
            return 0;
        if (len > 1 && (at[1] < forms[i].second_min || at[1] > forms[i].second_max))
            return 0;
        for (size_t k = 2; k < len; k++)
            if ((at[k] & 0xC0u) != 0x80u)
                return 0;
        return len;
    }
    return 0;
}
