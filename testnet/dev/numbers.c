#include "testnet/dev/numbers.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static bool read_digits(struct exec_u256 *out, const char *text)
{
    static const char DIGITS[] = "0123456789abcdefABCDEF";
    const bool hex = text[0] == '0' && (text[1] == 'x' || text[1] == 'X');
    const struct exec_u256 base = exec_u256_of(hex ? 16 : 10);
    text += hex ? 2 : 0;
    for (const char *p = text; *p != '\0'; p++) {
        const char *found = memchr(DIGITS, *p, hex ? sizeof DIGITS - 1u : 10u);
        if (found == NULL)
            return false;
        const uint64_t place = (uint64_t)(found - DIGITS);
        const struct exec_u256 digit = exec_u256_of(place < 16u ? place : place - 6u);
        if (exec_u256_mul_checked(out, out, &base) || exec_u256_add(out, out, &digit))
            return false;
    }
    return text[0] != '\0';
}

bool dev_number(struct exec_u256 *out, bool *negative, const json_t *v)
{
    const char *text = json_string_value(v);
    const double real = json_number_value(v), size = real < 0 ? -real : real;
    const bool minus = text != NULL ? text[0] == '-' : real < 0;
    *out = exec_u256_of(0);
    if (negative != NULL)
        *negative = minus;
    else if (minus)
        return false;
    if (text != NULL)
        return read_digits(out, text + minus);
    if (!json_is_number(v) || size > (double)DEV_NUMBER_MAX)
        return false;
    *out = exec_u256_of((uint64_t)size);
    return (double)out->w[0] == size;
}

bool dev_read_u256(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                   struct exec_u256 *out)
{
    if (!dev_number(out, NULL, v))
        node_rpc_bad(c, at, "want a whole number that is not negative, as a string if it is large");
    return !c->done;
}

bool dev_read_u64(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v, uint64_t most,
                  uint64_t *out)
{
    struct exec_u256 wide;
    char want[48];
    if (dev_read_u256(c, at, v, &wide) && (!exec_u256_is_u64(&wide) || wide.w[0] > most)) {
        snprintf(want, sizeof want, "want at most %" PRIu64, most);
        node_rpc_bad(c, at, want);
    }
    *out = wide.w[0];
    return !c->done;
}

bool dev_param_u256(struct node_rpc_call *c, size_t i, struct exec_u256 *out)
{
    return dev_read_u256(c, (struct node_rpc_place){.argument = i}, node_rpc_param(c, i), out);
}

bool dev_param_u64(struct node_rpc_call *c, size_t i, uint64_t *out)
{
    return dev_read_u64(c, (struct node_rpc_place){.argument = i}, node_rpc_param(c, i),
                        DEV_NUMBER_MAX, out);
}
