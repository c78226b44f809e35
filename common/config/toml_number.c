#include "common/config/toml_number.h"

#include <string.h>

#define EXPONENT_MAX 10000000 /* above the digits that a file can have */

/* A decimal number: digits * 10^zeros.  Trailing zeros are counted apart so that they cannot
 * overflow `digits`. */
struct decimal {
    int64_t digits, zeros, count;
    bool overflow;
};

static uint8_t at(struct td_bytes text, size_t i)
{
    return i < text.len ? text.ptr[i] : 0;
}

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

static void scale(struct decimal *d)
{
    for (; d->zeros > 0 && d->digits != 0 && !d->overflow; d->zeros--)
        d->overflow = __builtin_mul_overflow(d->digits, 10, &d->digits);
    d->zeros = 0;
}

/* Append the digits at *i, which may have single underscores between them.  False without any. */
static bool read_digits(struct decimal *d, struct td_bytes text, size_t *i)
{
    const size_t start = *i;
    while (is_digit(at(text, *i))) {
        const int digit = at(text, (*i)++) - '0';
        d->count++;
        d->zeros++;
        if (digit != 0) {
            scale(d);
            d->overflow |= __builtin_add_overflow(d->digits, digit, &d->digits);
        }
        if (at(text, *i) == '_' && is_digit(at(text, *i + 1u)))
            (*i)++;
    }
    return *i > start;
}

/* The part after "e". */
static bool read_exponent(int64_t *out, struct td_bytes text, size_t *i)
{
    struct decimal d = {0};
    const bool negative = at(text, *i) == '-';
    *i += negative || at(text, *i) == '+';
    if (!read_digits(&d, text, i))
        return false;
    scale(&d);
    *out = (d.overflow || d.digits > EXPONENT_MAX ? EXPONENT_MAX : d.digits) * (negative ? -1 : 1);
    return true;
}

size_t node_toml_float_length(struct td_bytes text, int places, bool *whole, int64_t *value)
{
    struct decimal d = {0};
    int64_t exponent = 0;
    const bool negative = at(text, 0) == '-';
    size_t i = negative || at(text, 0) == '+';
    *whole = false;
    *value = 0;
    if (text.len >= i + 3u &&
        (memcmp(text.ptr + i, "inf", 3) == 0 || memcmp(text.ptr + i, "nan", 3) == 0))
        return i + 3u;
    const bool leading_zero = at(text, i) == '0';
    if (!read_digits(&d, text, &i) || (leading_zero && d.count > 1))
        return 0;
    const size_t integer_end = i;
    const int64_t integer_digits = d.count;
    if (at(text, i) == '.') {
        i++;
        if (!read_digits(&d, text, &i))
            return 0;
    }
    if (at(text, i) == 'e' || at(text, i) == 'E') {
        i++;
        if (!read_exponent(&exponent, text, &i))
            return 0;
    }
    if (i == integer_end)
        return 0;
    d.zeros += exponent + places - (d.count - integer_digits);
    const bool fraction = d.digits != 0 && d.zeros < 0;
    scale(&d);
    *whole = !fraction && !d.overflow;
    *value = !*whole ? 0 : negative ? -d.digits : d.digits;
    return i;
}

/* The length of `shape`, in which 0 stands for any digit, if `text` has it at i; else 0. */
static size_t match(struct td_bytes text, size_t i, const char *shape)
{
    for (size_t k = 0; shape[k] != '\0'; k++)
        if (shape[k] == '0' ? !is_digit(at(text, i + k)) : at(text, i + k) != (uint8_t)shape[k])
            return 0;
    return strlen(shape);
}

size_t node_toml_date_length(struct td_bytes text)
{
    const size_t date = match(text, 0, "0000-00-00");
    const uint8_t between = at(text, date);
    size_t i = date > 0 && (between == 'T' || between == 't' || between == ' ') ? date + 1u : date;
    const size_t time = match(text, i, "00:00:00");
    if (time == 0)
        return date;
    i += time;
    if (match(text, i, ".0") > 0)
        for (i++; is_digit(at(text, i));)
            i++;
    if (at(text, i) == 'Z' || at(text, i) == 'z')
        return i + 1u;
    return i + match(text, i, "+00:00") + match(text, i, "-00:00");
}
