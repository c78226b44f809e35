#define _POSIX_C_SOURCE 200809L /* strncasecmp */
#include "base/host/quantity.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define BILLION INT64_C(1000000000)

struct unit {
    const char *names; /* parted by spaces; an empty one stands for a bare number */
    int64_t factor;
};

static const struct unit DURATIONS[] = {
    {"ms", BILLION / 1000},
    {"s sec secs second seconds", BILLION},
    {"m min mins minute minutes", 60 * BILLION},
    {"h hr hrs hour hours", 3600 * BILLION},
    {"d day days", 86400 * BILLION},
    {"w week weeks", 604800 * BILLION},
    {NULL, 0},
};

static const struct unit SIZES[] = {
    {" B byte bytes", 1},
    {"kB", 1000},
    {"MB", 1000000},
    {"GB", BILLION},
    {"TB", 1000 * BILLION},
    {"KiB Ki K", INT64_C(1) << 10},
    {"MiB Mi M", INT64_C(1) << 20},
    {"GiB Gi G", INT64_C(1) << 30},
    {"TiB Ti T", INT64_C(1) << 40},
    {NULL, 0},
};

static const struct unit GWEI[] = {{" gwei", BILLION}, {NULL, 0}};

typedef int compare_fn(const char *, const char *, size_t);

/* 0 if word[0 .. len) is none of `units`. */
static int64_t factor_of(const struct unit *units, compare_fn *compare, const char *word,
                         size_t len)
{
    for (; units->names != NULL; units++)
        for (const char *name = units->names; *name != '\0';) {
            const size_t n = strcspn(name, " ");
            if (n == len && compare(name, word, len) == 0)
                return units->factor;
            name += n + (name[n] == ' ');
        }
    return 0;
}

/* A number of up to nine decimals and its unit at *text, which moves past them.  A fraction of the
 * smallest unit is refused, since "1.000" may mean a thousand. */
static bool read_part(int64_t *out, const char **text, const struct unit *units,
                      compare_fn *compare)
{
    const char *at = *text;
    int64_t whole = 0, billionths = 0;
    bool any = false, overflow = false;
    for (; isdigit((unsigned char)*at); at++, any = true)
        overflow |= __builtin_mul_overflow(whole, 10, &whole) ||
                    __builtin_add_overflow(whole, *at - '0', &whole);
    const bool point = at[0] == '.' && isdigit((unsigned char)at[1]);
    at += point;
    for (int64_t step = BILLION / 10; point && step > 0 && isdigit((unsigned char)*at); step /= 10)
        billionths += (*at++ - '0') * step;
    at += strspn(at, " ");
    size_t len = 0;
    while (isalpha((unsigned char)at[len]))
        len++;
    *text = at + len;
    const int64_t factor = factor_of(units, compare, at, len);
    const int64_t fraction =
        factor / BILLION * billionths + factor % BILLION * billionths / BILLION;
    return (any || point) && !overflow && factor > (point ? 1 : 0) &&
           !__builtin_mul_overflow(whole, factor, out) &&
           !__builtin_add_overflow(*out, fraction, out);
}

bool td_duration_parse(int64_t *out, const char *text)
{
    *out = 0;
    do {
        int64_t part; /* the letter case counts: "1M" is a month elsewhere */
        if (!read_part(&part, &text, DURATIONS, strncmp) || __builtin_add_overflow(*out, part, out))
            return false;
        text += strspn(text, " ");
    } while (*text != '\0');
    return true;
}

bool td_size_parse(int64_t *out, const char *text)
{
    return read_part(out, &text, SIZES, strncasecmp) && *text == '\0';
}

bool td_gwei_parse(int64_t *out, const char *text)
{
    return read_part(out, &text, GWEI, strncasecmp) && *text == '\0';
}

const char *td_gwei_print(char out[TD_GWEI_TEXT_BYTES], uint64_t wei)
{
    int len = snprintf(out, TD_GWEI_TEXT_BYTES, "%" PRIu64 ".%09" PRIu64, wei / (uint64_t)BILLION,
                       wei % (uint64_t)BILLION);
    while (out[len - 1] == '0')
        len--;
    out[out[len - 1] == '.' ? len - 1 : len] = '\0';
    return out;
}
