#include "prover/machine/calls.h"

#include "base/core/assert.h"
#include "base/core/memory.h"

void say_pointer(struct air_x on, struct word pointer)
{
    say_range(on, BUS_U14, x_shift_down(pointer.lo, 2));
    say_range(on, BUS_U14, pointer.hi);
}

void say_field(struct air_x on, struct word w, struct air_x top)
{
    air_say(on.air, BUS_TOP, on, (struct air_x[]){w.hi, top}, 2);
    air_zero("below p", x_mul(top, w.lo));
}

void say_new_field(struct air_x on, struct word w, struct air_x top)
{
    say_range(on, BUS_U16, w.lo);
    say_field(on, w, top);
}

void air_numbered(struct air *air, struct air_x *out, const char *name, uint32_t count)
{
    size_t len = strlen(name);
    TD_ASSERT(len + 5 <= AIR_NAME_BYTES && count <= 1000);
    for (uint32_t i = 0; i < count; i++) {
        char text[AIR_NAME_BYTES];
        size_t at = len;
        memcpy(text, name, len);
        text[at++] = ' ';
        for (uint32_t unit = i > 99 ? 100 : i > 9 ? 10 : 1; unit > 0; unit /= 10)
            text[at++] = (char)('0' + i / unit % 10);
        text[at] = '\0';
        out[i] = air_main(air, text);
    }
}

bool prv_operand(uint32_t *out, const struct rv32_machine *m, uint32_t address, uint32_t words)
{
    const uint8_t *p = rv32_memory_at(m, address, 4 * (uint64_t)words, false);
    if (address % 4 != 0 || p == NULL)
        return false;
    memcpy(out, p, 4 * (size_t)words);
    return true;
}
