#include "node/rpc/tracers/erc7562_trace.h"

#include <stdlib.h>
#include <string.h>

enum table { READS, WRITES, TRANSIENT_READS, TRANSIENT_WRITES, OPCODES, SIZES, EXT_CODE, TABLES };

/* Keyed by slot, opcode or address; in EXT_CODE, a list, by position. */
struct row {
    struct node_trace_entry entry;
    uint64_t count;         /* in SIZES: the opcode; 0: the row is not shown */
    struct exec_u256 value; /* READS: the first value; SIZES: code bytes; EXT_CODE: the address */
};

/* A frame's `extra`. */
struct usage {
    struct node_trace_map tables[TABLES];
    uint64_t ext_code_count;
    struct td_bytes *preimages; /* of the whole run, sorted; at the top only */
    size_t preimage_count;
};

/* ---- recording */

/* What is recorded counts against the answer, which bounds the memory. */
static bool reserve(struct node_erc7562_trace *t, size_t chars)
{
    t->calls.full |= chars > t->calls.left;
    t->calls.left -= t->calls.full ? 0 : chars;
    return !t->calls.full;
}

static struct row *row_of(struct node_erc7562_trace *t, enum table table, struct exec_u256 key)
{
    static _Thread_local struct row lost; /* takes the writes once the call is answered */
    struct usage *u = t->calls.at->extra;
    bool fresh;
    struct row *row =
        node_trace_map_get(&u->tables[table], t->calls.run->c, &key, sizeof *row, &fresh);
    if (fresh)
        (void)reserve(t, 32);
    return row == NULL ? &lost : row;
}

static bool is_ext_code(uint8_t op)
{
    return op == EXEC_OP_EXTCODESIZE || op == EXEC_OP_EXTCODECOPY || op == EXEC_OP_EXTCODEHASH;
}

static void record_operands(struct node_erc7562_trace *t, const struct exec_trace_step *s)
{
    struct exec_state *state = *t->calls.run->state;
    const uint8_t op = s->opcode;
    if (op == EXEC_OP_SLOAD && row_of(t, WRITES, *s->stack_top)->count == 0) {
        struct row *read = row_of(t, READS, *s->stack_top);
        if (read->count++ == 0)
            exec_state_peek(state, &s->to, s->stack_top, &read->value);
    } else if (op == EXEC_OP_SSTORE) {
        row_of(t, WRITES, *s->stack_top)->count++;
    } else if (op == EXEC_OP_TLOAD || op == EXEC_OP_TSTORE) {
        row_of(t, op == EXEC_OP_TLOAD ? TRANSIENT_READS : TRANSIENT_WRITES, *s->stack_top)->count++;
    } else if ((is_ext_code(op) || node_opcode_is_call(op)) &&
               node_step_account(s, &t->last_account)) {
        struct exec_u256 key;
        exec_word_of_addr(&key, &t->last_account);
        struct row *size = row_of(t, SIZES, key); /* rule OP-041 */
        if (size->count == 0) {
            size->count = op;
            size->value = exec_u256_of(exec_state_get(state, &t->last_account)->code_bytes);
        }
    }
}

static void step(void *self, const struct exec_trace_step *s)
{
    struct node_erc7562_trace *t = self;
    struct node_call_frame *f = t->calls.at;
    const uint8_t op = s->opcode;
    const uint8_t last = op == EXEC_OP_RETURN || op == EXEC_OP_REVERT ? 0 : t->last_opcode;
    if (t->calls.full)
        return;
    if (f->extra == NULL)
        f->extra = node_trace_alloc(t->calls.run->c, sizeof(struct usage));
    struct usage *u = f->extra;
    if (u == NULL)
        return;
    if (is_ext_code(last) && !(last == EXEC_OP_EXTCODESIZE && op == EXEC_OP_ISZERO)) { /* OP-051 */
        struct row *access = row_of(t, EXT_CODE, exec_u256_of(u->ext_code_count++));
        access->count = 1;
        exec_word_of_addr(&access->value, &t->last_account);
    }
    if (last == EXEC_OP_GAS && !node_opcode_is_call(op)) /* OP-012 */
        row_of(t, OPCODES, exec_u256_of(last))->count++;
    if (op != EXEC_OP_GAS && !t->ignored[op])
        row_of(t, OPCODES, exec_u256_of(op))->count++;
    t->last_opcode = node_step_has_operands(s) ? op : 0;
    if (node_step_has_operands(s))
        record_operands(t, s);
}

/* ---- JSON */

static void put_row(struct node_text *out, enum table table, const struct row *row)
{
    struct td_addr addr;
    if (table == EXT_CODE) {
        exec_addr_of_word(&addr, &row->value);
        node_text_item(out);
        node_text_hex(out, addr.b, TD_ADDR_BYTES);
    } else if (table == SIZES) {
        node_trace_put_key(out, &row->entry.key, TD_ADDR_BYTES);
        node_text_open(out, '{');
        node_trace_put_number(out, "contractSize", row->value.w[0]);
        node_trace_put_number(out, "opcode", row->count);
        node_text_close(out, '}');
    } else if (table == OPCODES) {
        node_text_item(out);
        node_text_u256(out, &row->entry.key);
        node_text_raw(out, ":");
        node_text_decimal(out, row->count);
    } else if (table == READS) {
        node_trace_put_key(out, &row->entry.key, 32);
        node_text_open(out, '[');
        node_text_word(out, &row->value);
        node_text_close(out, ']');
    } else {
        node_trace_put_key(out, &row->entry.key, 32);
        node_text_decimal(out, row->count);
    }
}

static void put_usage(struct node_text *out, const struct node_call_frame *f)
{
    static const struct usage NONE;
    static const char *const BEFORE[TABLES] = {
        [READS] = ",\"accessedSlots\":{\"reads\":{",
        [WRITES] = "},\"writes\":{",
        [TRANSIENT_READS] = "},\"transientReads\":{",
        [TRANSIENT_WRITES] = "},\"transientWrites\":{",
        [OPCODES] = "}},\"usedOpcodes\":{",
        [SIZES] = "},\"contractSize\":{",
        [EXT_CODE] = "},\"extCodeAccessInfo\":[",
    };
    const struct usage *u = f->extra == NULL ? &NONE : f->extra;
    for (enum table table = READS; table < TABLES; table++) {
        node_text_raw(out, BEFORE[table]);
        for (const struct node_trace_entry *e = u->tables[table].first; e != NULL; e = e->next)
            if (((const struct row *)e)->count > 0)
                put_row(out, table, (const struct row *)e);
    }
    node_text_raw(out, "],\"outOfGas\":");
    node_text_bool(out, f->depth > 0 && strstr(node_call_frame_error(f), "out of gas") != NULL);
    for (size_t i = 0; i < u->preimage_count; i++) {
        node_text_raw(out, i == 0 ? ",\"keccak\":[" : ",");
        node_text_hex(out, u->preimages[i].ptr, u->preimages[i].len);
    }
    if (u->preimage_count > 0)
        node_text_close(out, ']');
}

static int compare_bytes(const void *left, const void *right)
{
    const struct td_bytes *a = left, *b = right;
    const int order = memcmp(a->ptr, b->ptr, a->len < b->len ? a->len : b->len);
    return order != 0 ? order : (a->len > b->len) - (a->len < b->len);
}

/* ---- the tracer */

void node_erc7562_trace_read(void *self, struct node_rpc_call *c, size_t i, const json_t *own)
{
    static const uint8_t PLAIN[] = {EXEC_OP_POP, EXEC_OP_ADD, EXEC_OP_SUB, EXEC_OP_MUL,
                                    EXEC_OP_DIV, EXEC_OP_EQ,  EXEC_OP_LT,  EXEC_OP_GT,
                                    EXEC_OP_SLT, EXEC_OP_SGT, EXEC_OP_SHL, EXEC_OP_SHR,
                                    EXEC_OP_AND, EXEC_OP_OR,  EXEC_OP_NOT, EXEC_OP_ISZERO};
    struct node_erc7562_trace *t = self;
    const struct node_rpc_place at = {i, "ignoredOpcodes"};
    const json_t *list = node_rpc_member(own, at.member);
    t->calls.with_log = node_rpc_flag(c, i, own, "withLog");
    t->calls.put_extra = put_usage;
    for (int op = 0; op < 256 && list == NULL; op++)
        t->ignored[op] = (op >= EXEC_OP_PUSH0 && op <= EXEC_OP_SWAP16) ||
                         memchr(PLAIN, op, sizeof PLAIN) != NULL;
    if (list != NULL && !json_is_array(list))
        node_rpc_bad(c, at, "want an array of opcodes");
    for (size_t k = 0; k < json_array_size(list); k++) {
        uint64_t op;
        if (node_rpc_read_u64(c, at, json_array_get(list, k), &op) && op < 256u)
            t->ignored[op] = true;
        else
            node_rpc_bad(c, at, "want opcodes up to 0xff");
    }
}

struct exec_tracer node_erc7562_trace_begin(void *self, const struct node_trace_run *run)
{
    struct node_erc7562_trace *t = self;
    t->last_opcode = 0;
    t->fan = (struct node_trace_fan){3,
                                     {node_call_trace_begin(&t->calls, run),
                                      node_preimage_trace_begin(&t->preimages, run),
                                      {.self = t, .step = step}}};
    return node_trace_fan_hooks(&t->fan);
}

void node_erc7562_trace_end(void *self, const struct node_trace_run *run)
{
    struct node_erc7562_trace *t = self;
    const size_t count = t->preimages.count;
    if (count > 0 && !t->calls.full) {
        struct usage *u = t->calls.top->extra;
        u->preimages = node_trace_alloc(run->c, count * sizeof *u->preimages);
        if (u->preimages == NULL)
            return;
        for (const struct node_trace_entry *e = t->preimages.map.first; e != NULL; e = e->next)
            u->preimages[u->preimage_count++] = ((const struct node_preimage *)e)->bytes;
        qsort(u->preimages, count, sizeof *u->preimages, compare_bytes);
    }
    node_call_trace_end(&t->calls, run);
}
