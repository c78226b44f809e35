#include "executor/rv32/link.h"

#include "executor/rv32/bytes.h"

const uint8_t RV32_ACCESS_COUNTS[RV32_LINK_KINDS] = {
    [RV32_LINK_CALL] = RV32_EVM_CODE + 1,
    [RV32_LINK_ITEM] = RV32_ITEM_WORDS,
    [RV32_LINK_POP] = 1,
    [RV32_LINK_PUSH] = 3,
    [RV32_LINK_MOVE] = 1,
    [RV32_LINK_JUMP] = 3,
    [RV32_LINK_SUM] = 1,
    [RV32_LINK_LOGIC] = 1,
    [RV32_LINK_SHIFT] = 1,
    [RV32_LINK_MEMORY] = 3 + RV32_WINDOW_WORDS,
    [RV32_LINK_WIDE] = 1 + RV32_WINDOW_WORDS,
    [RV32_LINK_WORDS] = 2 * RV32_WORDS_SPAN,
    [RV32_LINK_BYTES] = 2 * RV32_BYTES_SPAN + 1,
};

void rv32_link_report(struct rv32_machine *m, const struct rv32_watch *w, struct rv32_link *link)
{
    const uint8_t *after = NULL;
    m->links[link->kind]++;
    if (w == NULL || w->link == NULL)
        return;
    for (uint32_t i = 0; i < RV32_ACCESS_COUNTS[link->kind]; i++) {
        struct rv32_access *a = &link->accesses[i];
        if (!a->written)
            continue;
        /* The words that a link writes follow each other. */
        after = after != NULL ? after + 4 : rv32_memory_at(m, a->address & ~UINT32_C(3), 4, false);
        memcpy(&a->after, after, 4);
    }
    w->link(w->self, link);
}
