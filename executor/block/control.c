#include "executor/control.h"

#include "executor/rules.h"

static bool take_target(struct exec_controls *c, struct td_reader *r)
{
    const uint64_t target = td_get_u64(r);
    if (td_reader_finish(r) != TD_OK || c->native_target != 0 || !exec_native_target_valid(target))
        return false;
    c->native_target = target;
    return true;
}

bool exec_controls_take(struct exec_controls *c, struct td_bytes entry)
{
    struct td_reader r;
    if (c->closed)
        return false;
    td_reader_init(&r, entry.ptr, entry.len);
    const uint8_t type = td_get_u8(&r), kind = td_get_u8(&r);
    c->closed = type != EXEC_CONTROL_TYPE || kind != EXEC_CONTROL_TARGET || !take_target(c, &r);
    return !c->closed;
}

void exec_control_put_target(uint8_t out[EXEC_CONTROL_TARGET_BYTES], uint64_t native_target)
{
    struct td_writer w;
    out[0] = EXEC_CONTROL_TYPE;
    out[1] = EXEC_CONTROL_TARGET;
    td_writer_init(&w, out + 2, sizeof native_target);
    td_put_u64(&w, native_target);
}
