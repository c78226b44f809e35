#include "node/rpc/tracers/preimage_trace.h"

#include <string.h>

#include "base/core/keccak.h"
#include "node/rpc/tracers/trace_opcode.h"

/* go-ethereum records a hash that runs out of gas too, up to about this size.  Since no gas bounds
 * that work, here it is the most for all of a run. */
#define UNPAID_BYTES_MAX (1u << 20)

static void step(void *self, const struct exec_trace_step *s)
{
    struct node_preimage_trace *t = self;
    const struct node_trace_run *run = t->run;
    if (s->opcode != EXEC_OP_KECCAK256 || !node_step_has_operands(s) || run->out->failed)
        return;
    const struct node_step_range range = node_step_reads(s);
    const struct td_bytes known = node_step_memory(s, range);
    struct node_step_charge charge;
    node_step_charge(&charge, s, run->upgrades, run);
    const bool unpaid = charge.error[0] != '\0';
    if (s->memory_base != 0 && known.len < range.len) /* beyond a program's memory */
        return;
    if (unpaid && (range.len > UNPAID_BYTES_MAX - t->unpaid_bytes ||
                   range.offset > s->memory_base + s->memory.len + UNPAID_BYTES_MAX))
        return;
    t->unpaid_bytes += unpaid ? range.len : 0;
    const struct td_arena_mark mark = td_arena_mark(run->arena);
    uint8_t *bytes = node_trace_alloc(run->c, range.len);
    struct td_hash hash;
    struct exec_u256 key;
    bool fresh;
    if (bytes == NULL)
        return;
    memcpy(bytes, known.ptr, known.len);
    td_keccak256(&hash, bytes, range.len);
    exec_u256_from_be(&key, hash.b, TD_HASH_BYTES);
    struct node_preimage *p = node_trace_map_get(&t->map, run->c, &key, sizeof *p, &fresh);
    if (!fresh) {
        td_arena_rewind(run->arena, mark);
        return;
    }
    p->bytes = td_bytes_of(bytes, range.len);
    t->count++;
    t->chars += 2u * range.len + 32u;
    run->out->failed |= t->chars > run->out->max - run->out->len;
}

struct exec_tracer node_preimage_trace_begin(void *self, const struct node_trace_run *run)
{
    struct node_preimage_trace *t = self;
    *t = (struct node_preimage_trace){.run = run};
    return (struct exec_tracer){.self = t, .step = step};
}

void node_preimage_trace_end(void *self, const struct node_trace_run *run)
{
    const struct node_preimage_trace *t = self;
    node_text_open(run->out, '{');
    for (const struct node_trace_entry *e = t->map.first; e != NULL; e = e->next) {
        const struct td_bytes bytes = ((const struct node_preimage *)e)->bytes;
        node_trace_put_key(run->out, &e->key, TD_HASH_BYTES);
        node_text_hex(run->out, bytes.ptr, bytes.len);
    }
    node_text_close(run->out, '}');
}
