/* A row names an address's remainder modulo 4 by flags, and accesses the address less that number.
 * MEM has only multiples of 4, so any other flags leave the access unanswered. */
#include "prover/machine/links.h"

#define CACHE_LINE_BYTES 64u
#define PREFETCH_BYTES 2048u

const struct link_chip *const PRV_LINK_CHIPS[RV32_LINK_KINDS] = {
    [RV32_LINK_CALL] = &PRV_EVM_CALL,   [RV32_LINK_ITEM] = &PRV_EVM_ITEM,
    [RV32_LINK_POP] = &PRV_EVM_POP,     [RV32_LINK_PUSH] = &PRV_EVM_PUSH,
    [RV32_LINK_MOVE] = &PRV_EVM_MOVE,   [RV32_LINK_JUMP] = &PRV_EVM_JUMP,
    [RV32_LINK_SUM] = &PRV_EVM_SUM,     [RV32_LINK_LOGIC] = &PRV_EVM_LOGIC,
    [RV32_LINK_SHIFT] = &PRV_EVM_SHIFT, [RV32_LINK_MEMORY] = &PRV_EVM_MEMORY,
    [RV32_LINK_WIDE] = &PRV_EVM_WIDE,   [RV32_LINK_WORDS] = &PRV_WORDS,
    [RV32_LINK_BYTES] = &PRV_BYTES,
};

void prv_links_fill(const void *records, uint32_t *tile, size_t stride, uint32_t first,
                    uint32_t count)
{
    const struct prv_records *r = records;
    for (size_t i = 0; i < count; i++) {
        const uint8_t *at = (const uint8_t *)r->at + (first + i) * r->each_bytes;
        const struct rv32_link *link = (const void *)at; /* but for the accesses that it lacks */
        for (size_t byte = 0; byte < r->each_bytes; byte += CACHE_LINE_BYTES)
            __builtin_prefetch(at + PREFETCH_BYTES + byte);
        PRV_LINK_CHIPS[link->kind]->fill(tile + i, stride, link);
    }
}

void air_named(struct air *air, struct air_x *x, const char *const *names, uint32_t first,
               uint32_t end)
{
    while (first < end) {
        uint32_t count = 1;
        while (first + count < end && names[first + count] == NULL)
            count++;
        if (count == 1)
            x[first] = air_main(air, names[first]);
        else
            air_numbered(air, x + first, names[first], count);
        first += count;
    }
}

struct air_x x_negative(struct air_x x)
{
    return x_sub(air_constant(x.air, 0), x);
}

struct air_x x_sum(const struct air_x *x, uint32_t count)
{
    struct air_x sum = x[0];
    for (uint32_t i = 1; i < count; i++)
        sum = x_add(sum, x[i]);
    return sum;
}

struct air_x x_limb(struct air_x low, struct air_x high)
{
    return x_add(low, x_times(high, 1u << 8));
}

struct air_x say_flags(const struct air_x *flags, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        air_boolean("flag", flags[i]);
    if (count > 1)
        air_boolean("one flag", x_sum(flags, count));
    return x_sum(flags, count);
}

struct air_x say_skew(struct air_x flags[4], struct air_x on, const struct air_x *columns)
{
    for (uint32_t i = 0; i < 4; i++) {
        flags[i] = i == 0 ? x_sub(on, x_sum(columns, 3)) : columns[i - 1];
        air_boolean("skew", flags[i]);
    }
    return x_add(x_add(flags[1], x_times(flags[2], 2)), x_times(flags[3], 3));
}

struct air_x x_skewed(const struct air_x flags[4], const struct air_x *bytes)
{
    struct air_x terms[4];
    for (uint32_t i = 0; i < 4; i++)
        terms[i] = x_mul(flags[i], bytes[i]);
    return x_sum(terms, 4);
}

struct word say_word_bytes(struct air_x on, const struct air_x *bytes)
{
    say_pair(on, bytes[0], bytes[1]);
    say_pair(on, bytes[2], bytes[3]);
    return (struct word){x_limb(bytes[0], bytes[1]), x_limb(bytes[2], bytes[3])};
}

void say_read(struct air_x on, struct air_x address, struct air_x ts, const struct air_x *columns)
{
    const struct word word = word_at(columns, READ_WORD);
    say_access(on, SPACE_MEMORY, address, ts, columns + READ_AT, word, word);
}

struct air_x say_read_number(struct air_x on, struct air_x address, struct air_x ts,
                             const struct air_x *columns)
{
    say_read(on, address, ts, columns);
    say_range(on, BUS_U14, columns[READ_WORD + 1]);
    return word_value(word_at(columns, READ_WORD));
}

void say_pick(struct air_x on, struct air_x address, struct air_x ts, const struct air_x *columns,
              struct air_x value)
{
    const struct air_x odd = columns[PICK_ODD], high = columns[PICK_HIGH],
                       other = columns[PICK_OTHER];
    const struct word word = word_at(columns, READ_WORD);

    air_boolean("odd", odd);
    air_boolean("high", high);
    air_equal("picked byte", x_add(word.lo, x_mul(high, x_sub(word.hi, word.lo))),
              x_add(x_limb(value, other), x_mul(odd, x_times(x_sub(value, other), UINT8_MAX))));
    say_pair(on, value, other);
    say_read(on, x_sub(address, x_add(odd, x_times(high, 2))), ts, columns);
}
