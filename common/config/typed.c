#define _POSIX_C_SOURCE 200809L /* strcasecmp */
#include "common/config/typed.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define ETHER_DIGITS 18u
#define DIGITS "0123456789"

static const char NO_AMOUNT[] = "is not an amount such as 32ether, 1.5gwei or 1000 (wei)";
static const char TOO_LARGE[] = "is more than 2^256 - 1 wei";

/* The unit's power of ten, or -1. */
static int unit_digits(const char *unit)
{
    static const struct {
        const char *name;
        int digits;
    } UNITS[] = {{"", 0}, {"wei", 0}, {"gwei", 9}, {"ether", ETHER_DIGITS}, {"eth", ETHER_DIGITS}};
    for (size_t i = 0; i < sizeof UNITS / sizeof UNITS[0]; i++)
        if (strcasecmp(unit, UNITS[i].name) == 0)
            return UNITS[i].digits;
    return -1;
}

static const char *parse_hex(struct td_wei *v, const char *digits)
{
    const size_t len = strspn(digits, DIGITS "abcdefABCDEF"), zeros = strspn(digits, "0");
    if (len == 0 || digits[len] != '\0')
        return NO_AMOUNT;
    if (len - zeros > 2 * sizeof v->limb)
        return TOO_LARGE;
    for (size_t place = 0; place < len - zeros; place++) {
        const char c = digits[len - 1u - place];
        const int digit = (c & 0xf) + 9 * (c >> 6); /* letters have bit 6, and count from 1 */
        v->limb[place / 16u] |= (uint64_t)digit << place % 16u * 4u;
    }
    return NULL;
}

static const char *parse_decimal(struct td_wei *v, const char *text)
{
    const size_t whole = strspn(text, DIGITS);
    const bool point = text[whole] == '.';
    const char *fraction = text + whole + (point ? 1 : 0);
    const size_t places = point ? strspn(fraction, DIGITS) : 0;
    const char *unit = fraction + places;
    const int scale = unit_digits(unit[0] == ' ' && unit[1] != '\0' ? unit + 1 : unit);
    if (scale < 0 || (point ? places : whole) == 0)
        return NO_AMOUNT;
    if (point && unit[0] == '\0')
        return "has a fraction and no unit: add ether or gwei";
    if (places > (size_t)scale && strspn(fraction + scale, "0") < places - (size_t)scale)
        return "is not a whole number of wei";
    for (size_t i = 0; i < whole + (size_t)scale; i++) {
        const int digit = i < whole ? text[i] : i - whole < places ? fraction[i - whole] : '0';
        if (td_wei_mul_u64(v, v, 10, (uint64_t)(digit - '0')) != TD_OK)
            return TOO_LARGE;
    }
    return NULL;
}

const char *node_amount_parse(struct td_wei *out, const char *text)
{
    struct td_wei v = td_wei_of_u64(0);
    const char *why =
        strncmp(text, "0x", 2) == 0 ? parse_hex(&v, text + 2) : parse_decimal(&v, text);
    *out = why == NULL ? v : td_wei_of_u64(0);
    return why;
}

bool node_amount_is_bare_dust(const struct td_wei *amount, const char *text)
{
    return text[strspn(text, DIGITS)] == '\0' && !td_wei_is_zero(amount) && td_wei_is_u64(amount) &&
           amount->limb[0] < 1000000000u;
}

const char *node_amount_print(char out[NODE_AMOUNT_TEXT_BYTES], const struct td_wei *amount)
{
    char whole[TD_WEI_TEXT_BYTES], fraction[24];
    struct td_wei ether = *amount;
    const uint32_t low = td_wei_div_u32(&ether, 1000000000u);
    const uint32_t high = td_wei_div_u32(&ether, 1000000000u);
    if (td_wei_is_zero(&ether) && high < 1000u) {
        td_wei_print(whole, amount);
        snprintf(out, NODE_AMOUNT_TEXT_BYTES, "%swei", whole);
        return out;
    }
    td_wei_print(whole, &ether);
    int len = snprintf(fraction, sizeof fraction, ".%09u%09u", (unsigned)high, (unsigned)low);
    while (fraction[len - 1] == '0')
        len--;
    snprintf(out, NODE_AMOUNT_TEXT_BYTES, "%.60s%.*sether", whole, len == 1 ? 0 : len, fraction);
    return out;
}

const char *node_token_amount_parse(struct td_wei *out, const char *text, uint32_t decimals,
                                    const char *symbol)
{
    const size_t whole = strspn(text, DIGITS);
    const bool point = text[whole] == '.';
    const char *fraction = text + whole + (point ? 1 : 0);
    const size_t places = point ? strspn(fraction, DIGITS) : 0;
    const char *unit = fraction + places + (fraction[places] == ' ' ? 1 : 0);
    const bool smallest = strcasecmp(unit, "wei") == 0;
    const size_t scale = smallest ? 0 : decimals;
    struct td_wei v = td_wei_of_u64(0);
    *out = v;
    if ((point ? places : whole) == 0 ||
        !(smallest || unit[0] == '\0' || strcasecmp(unit, symbol) == 0))
        return "is not an amount of this token, such as 12.5, or 125wei in its smallest unit";
    if (places > scale && strspn(fraction + scale, "0") < places - scale)
        return "has more decimals than the token";
    for (size_t i = 0; i < whole + scale; i++) {
        const int digit = i < whole ? text[i] : i - whole < places ? fraction[i - whole] : '0';
        if (td_wei_mul_u64(&v, &v, 10, (uint64_t)(digit - '0')) != TD_OK)
            return "is more than 2^256 - 1 of the token's smallest unit";
    }
    *out = v;
    return NULL;
}

const char *node_token_amount_print(char out[NODE_TOKEN_AMOUNT_TEXT_BYTES],
                                    const struct td_wei *amount, uint32_t decimals,
                                    const char *symbol)
{
    char digits[TD_WEI_TEXT_BYTES];
    size_t at = 0;
    td_wei_print(digits, amount);
    const size_t len = strlen(digits);
    for (size_t place = len > decimals ? len : decimals + 1u; place-- > 0;) {
        out[at++] = (char)(place < len ? digits[len - 1u - place] : '0');
        if (place == decimals)
            out[at++] = '.';
    }
    while (out[at - 1u] == '0')
        at--;
    at -= out[at - 1u] == '.' ? 1u : 0u;
    snprintf(out + at, NODE_TOKEN_AMOUNT_TEXT_BYTES - at, " %s", symbol);
    return out;
}

void node_token_symbol(char out[NODE_TOKEN_SYMBOL_BYTES], struct td_bytes text)
{
    size_t n = 0;
    for (; n < text.len && n < NODE_TOKEN_SYMBOL_BYTES - 1u && text.ptr[n] > ' ' &&
           text.ptr[n] < 0x7f;
         n++)
        out[n] = (char)text.ptr[n];
    out[n] = '\0';
    if (n == 0 || (n < text.len && text.ptr[n] != 0))
        snprintf(out, NODE_TOKEN_SYMBOL_BYTES, "tokens");
}

const char *node_address_parse(struct td_addr *out, const char *text)
{
    const enum td_error err = td_addr_parse(out, text, strlen(text));
    if (err == TD_E_CORRUPT)
        return "fails its EIP-55 checksum, so it is mistyped: copy it again from its source";
    if (err != TD_OK)
        return "is not an address: 0x and 40 hex digits";
    return td_addr_is_zero(out) ? "is the zero address, which nobody controls" : NULL;
}
