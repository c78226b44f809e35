/* The call keccakf and its memory: ten rows of five words.  The rounds are keccak.c's.
 *
 * A used row is a first one or follows a row that is not a last one.  Parts count up from 0 in a
 * first row to 9 in a last one, and no table is tall enough for them to wrap.  So every call has
 * its ten parts once, with one time and one pointer.  Old words come from MEM and new ones from the
 * rounds' limbs: both are in range. */
#include "prover/machine/keccak.h"

_Static_assert(1 + 2 * KECCAK_PART_WORDS <= BUS_TUPLE_MAX, "a part is one tuple");

void say_keccak_part(struct air_x multiplicity, enum prv_bus bus, struct air_x key,
                     const struct air_x limbs[2 * KECCAK_PART_WORDS])
{
    struct air_x tuple[1 + 2 * KECCAK_PART_WORDS] = {key};
    for (uint32_t i = 0; i < 2 * KECCAK_PART_WORDS; i++)
        tuple[1 + i] = limbs[i];
    air_say(key.air, bus, multiplicity, tuple, 1 + 2 * KECCAK_PART_WORDS);
}

static void describe_order(const struct air_x *x)
{
    struct air_x on = x[KECCAK_CALL_ON], first = x[KECCAK_CALL_FIRST], last = x[KECCAK_CALL_LAST];
    struct air_x part = x[KECCAK_CALL_PART], goes_on = x_sub(on, last);

    air_boolean("on", on);
    air_zero("first is 0 or on", x_mul(first, x_sub(first, on)));
    air_zero("last is 0 or on", x_mul(last, x_sub(last, on)));
    air_equal("part follows part", goes_on, x_sub(air_next(on), air_next(first)));
    air_zero("first part", x_mul(first, part));
    air_zero("last part", x_mul(last, x_minus(part, KECCAK_PARTS - 1)));
    air_zero("next part", x_mul(goes_on, x_minus(x_sub(air_next(part), part), 1)));
    for (uint32_t i = KECCAK_CALL_TS; i < KECCAK_CALL_ARGUMENTS; i++)
        air_zero("one call", x_mul(goes_on, x_sub(air_next(x[i]), x[i])));
}

void prv_describe_keccak_call(struct air *air)
{
    static const char *const NAMES[KECCAK_CALL_ARGUMENTS] = {
        "on", "first", "last", "part", "ts", "pointer lo", "pointer hi"};
    struct air_x x[KECCAK_CALL_COLUMNS], zero = air_constant(air, 0);
    air_mains(air, x, NAMES, KECCAK_CALL_ARGUMENTS);
    air_numbered(air, x + KECCAK_CALL_ARGUMENTS, "argument", 6);
    air_numbered(air, x + KECCAK_CALL_OLD, "old", 2 * KECCAK_PART_WORDS);
    air_numbered(air, x + KECCAK_CALL_NEW, "new", 2 * KECCAK_PART_WORDS);
    air_numbered(air, x + KECCAK_CALL_AT, "before, gap", 2 * KECCAK_PART_WORDS);
    struct air_x on = x[KECCAK_CALL_ON], first = x[KECCAK_CALL_FIRST], ts = x[KECCAK_CALL_TS];
    struct word pointer = word_at(x, KECCAK_CALL_POINTER);

    describe_order(x);
    struct air_x call[11] = {air_constant(air, TD_CHIP_KECCAKF), ts,
                             air_constant(air, KECCAK_ROUNDS)};
    for (uint32_t i = 0; i < 8; i++)
        call[3 + i] = x[KECCAK_CALL_POINTER + i];
    air_say(air, BUS_CALL, x_sub(zero, first), call, 11);
    say_pointer(first, pointer);

    struct air_x key = x_add(ts, x[KECCAK_CALL_PART]);
    struct air_x address =
        x_add(word_value(pointer), x_times(x[KECCAK_CALL_PART], 4 * KECCAK_PART_WORDS));
    say_keccak_part(on, BUS_KECCAK_IN, key, &x[KECCAK_CALL_OLD]);
    say_keccak_part(x_sub(zero, on), BUS_KECCAK_OUT, key, &x[KECCAK_CALL_NEW]);
    for (uint32_t i = 0; i < KECCAK_PART_WORDS; i++)
        say_access(on, SPACE_MEMORY, x_plus(address, 4 * i), x_plus(ts, KECCAK_ACCESS_TIME),
                   &x[KECCAK_CALL_AT + 2 * i], word_at(x, KECCAK_CALL_OLD + 2 * i),
                   word_at(x, KECCAK_CALL_NEW + 2 * i));
}
