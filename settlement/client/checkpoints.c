#include "settlement/client/checkpoints.h"

#include <string.h>

void l1_checkpoints_put(struct l1_checkpoints *c, const struct l1_head *at, uint64_t first,
                        uint64_t second)
{
    for (; c->count > 0; c->count--) {
        const struct l1_checkpoint *last = &c->list[c->count - 1];
        if (last->number >= at->number || last->values[0] > first || last->values[1] > second)
            continue;
        if (last->values[0] == first && last->values[1] == second)
            return;
        break;
    }
    c->count -= c->count == L1_CHECKPOINTS_MAX;
    c->list[c->count++] = (struct l1_checkpoint){at->number, at->hash, {first, second}};
}

static void drop(struct l1_checkpoints *c, uint32_t from, uint32_t to)
{
    memmove(&c->list[from], &c->list[to], (c->count - to) * sizeof c->list[0]);
    c->count -= to - from;
}

enum td_error l1_checkpoints_take(struct l1_checkpoints *c, struct l1_checkpoint *out,
                                  struct l1_rpc *rpc, uint64_t number)
{
    uint32_t end = 0;
    while (end < c->count && c->list[end].number <= number)
        end++;
    for (; end > 0; end--) {
        struct l1_head block;
        *out = c->list[end - 1];
        enum td_error err = l1_rpc_block(rpc, out->number, &block);
        /* Where even the header is gone, all that was read since has confirmed the values. */
        if (err == TD_OK ? td_hash_eq(&block.hash, &out->hash)
                         : l1_rpc_cause(rpc) == L1_CAUSE_PRUNED) {
            drop(c, 0, end);
            return TD_OK;
        }
        if (err != TD_OK)
            return err == TD_E_NOTFOUND ? TD_E_BUSY : err;
        drop(c, end - 1, end);
    }
    return TD_E_NOTFOUND;
}
