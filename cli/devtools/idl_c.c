/* A description as a C header.  For token.idl it has:
 *
 *     token_dispatch(constructor)      decodes the call, and runs its handler
 *     token_on_transfer(to, amount)    a handler, which the program defines
 *     token_call_transfer(callee, …)   calls another contract with this description
 *     token_emit_transfer(…)           logs an event
 *     token_revert_too_little(…)       reverts with an error
 *
 * All but the handlers are inline, so a program pays only for what it uses.  A type T other than a
 * number has a struct, get_T, and either put_T or, if it is dynamic, append_T. */
#include <inttypes.h>
#include <string.h>

#include "cli/devtools/idl.h"

#define TEXT(...) idl_text(w->d, __VA_ARGS__)
#define LINE(format, ...) fprintf(w->out, "%*s" format "\n", 4 * w->depth, "", __VA_ARGS__)

struct writer {
    FILE *out;
    struct idl *d;
    int depth; /* of indentation */
};

static void open_block(struct writer *w, const char *text)
{
    LINE("%s", text);
    w->depth++;
}

static void close_block(struct writer *w)
{
    w->depth--;
    LINE("}%s", w->depth == 0 ? "\n" : "");
}

/* ---- values */

static bool is_number(const struct idl_type *t)
{
    return t->kind < IDL_FIXED;
}

/* Types without a struct are the same in all descriptions. */
static const char *owner_of(const struct writer *w, const struct idl_type *t)
{
    return t->base->kind == IDL_STRUCT ? w->d->symbol : "abi";
}

static const char *type_of(struct writer *w, const struct idl_type *t)
{
    uint32_t bits = 8;
    while (bits < t->size)
        bits *= 2;
    return !is_number(t)         ? TEXT("struct %s_%s", owner_of(w, t), t->tag)
           : t->kind == IDL_BOOL ? "bool"
           : bits > 64           ? "u256"
                                 : TEXT("%sint%" PRIu32 "_t", t->kind == IDL_INT ? "" : "u", bits);
}

/* The last arguments of abi_get_number and abi_checked. */
static const char *range_of(struct writer *w, const struct idl_type *t)
{
    return TEXT("%" PRIu32 ", %s", t->size, t->kind == IDL_INT ? "true" : "false");
}

/* A number as a u256. */
static const char *word_of(struct writer *w, const struct idl_type *t, const char *value)
{
    if (t->size <= 64)
        value = TEXT("u256_of%s(%s)", t->kind == IDL_INT ? "_signed" : "", value);
    return TEXT("abi_checked(%s, %s)", value, range_of(w, t));
}

/* An expression for the member of the tuple at `tuple` whose head is at `offset` in it. */
static const char *get(struct writer *w, const struct idl_type *t, const char *from,
                       const char *tuple, const char *offset)
{
    const char *at = TEXT("%s + %s", tuple, offset);
    if (!is_number(t))
        return TEXT("%s_get_%s(%s, %s)", owner_of(w, t), t->tag, from,
                    t->dynamic ? TEXT("%s + abi_get_size(%s, %s)", tuple, from, at) : at);
    const char *word = TEXT("abi_get_number(%s, %s, %s)", from, at, range_of(w, t));
    return t->size > 64 ? word : TEXT("(%s)u256_low(%s)", type_of(w, t), word);
}

/* Encodes a member of the tuple at out_. */
static void put(struct writer *w, const struct idl_type *t, const char *offset, const char *value)
{
    if (t->dynamic) {
        LINE("abi_put_size(out_ + %s, abi_appended(out_));", offset);
        LINE("%s_append_%s(%s);", owner_of(w, t), t->tag, value);
    } else if (!is_number(t)) {
        LINE("%s_put_%s(out_ + %s, %s);", owner_of(w, t), t->tag, offset, value);
    } else {
        LINE("abi_put(out_ + %s, %s);", offset, word_of(w, t, value));
    }
}

/* Each field goes to a variable of its name; or with `owner`, such as "x.", to a member. */
static void get_fields(struct writer *w, const struct idl_field *fields, const char *owner,
                       const char *from, const char *tuple)
{
    uint32_t offset = 0;
    if (fields != NULL)
        LINE("abi_need(%s, %s, %" PRIu32 ");", from, tuple, idl_head_bytes(NULL, fields));
    for (const struct idl_field *f = fields; f != NULL; offset += f->type->head_bytes, f = f->next)
        LINE("%s%s = %s;", owner != NULL ? owner : TEXT("const %s ", type_of(w, f->type)),
             owner != NULL ? f->symbol : TEXT("%s_arg_", f->symbol),
             get(w, f->type, from, tuple, TEXT("%" PRIu32, offset)));
}

static void put_fields(struct writer *w, const struct idl_field *fields, const char *owner)
{
    uint32_t offset = 0;
    for (const struct idl_field *f = fields; f != NULL; f = f->next) {
        if (f->indexed)
            continue;
        put(w, f->type, TEXT("%" PRIu32, offset), TEXT("%s%s", owner, f->symbol));
        offset += f->type->head_bytes;
    }
}

/* ---- types */

static void declare_struct(struct writer *w, const char *type, const struct idl_field *fields)
{
    LINE("%s {", type);
    for (const struct idl_field *f = fields; f != NULL; f = f->next)
        LINE("    %s %s;", type_of(w, f->type), f->symbol);
    fputs("};\n\n", w->out);
}

static void write_getter(struct writer *w, const struct idl_type *t, const char *count)
{
    LINE("static inline %s %s_get_%s(enum abi_source from_, uint32_t at_)", type_of(w, t),
         owner_of(w, t), t->tag);
    open_block(w, "{");
    LINE("%s value_;", type_of(w, t));
    if (t->kind == IDL_FIXED) {
        LINE("abi_get_fixed(value_.bytes, %" PRIu32 ", from_, at_);", t->size);
    } else if (t->kind == IDL_STRUCT) {
        get_fields(w, t->fields, "value_.", "from_", "at_");
    } else {
        if (t->kind == IDL_LIST) {
            LINE("%s = abi_get_size(from_, at_);", count);
            LINE("at_ += %u;", IDL_WORD_BYTES);
        }
        LINE("abi_need(from_, at_, (uint64_t)%s * %" PRIu32 ");", count, t->item->head_bytes);
        if (t->kind == IDL_LIST)
            LINE("value_.items = abi_alloc_items(%s, sizeof *value_.items);", count);
        LINE("for (size_t i_ = 0; i_ < %s; i_++)", count);
        LINE("    value_.items[i_] = %s;",
             get(w, t->item, "from_", "at_", TEXT("i_ * %" PRIu32, t->item->head_bytes)));
    }
    LINE("return %s;", "value_");
    close_block(w);
}

static void write_putter(struct writer *w, const struct idl_type *t, const char *count)
{
    LINE("static inline void %s_%s_%s(%s%s value_)", owner_of(w, t), t->dynamic ? "append" : "put",
         t->tag, t->dynamic ? "" : "uint8_t *out_, ", type_of(w, t));
    open_block(w, "{");
    if (t->kind == IDL_FIXED) {
        LINE("abi_put_fixed(out_, value_.bytes, %" PRIu32 ");", t->size);
    } else if (t->kind == IDL_STRUCT) {
        if (t->dynamic)
            LINE("uint8_t *out_ = tandem_alloc(%" PRIu32 ");", idl_head_bytes(NULL, t->fields));
        put_fields(w, t->fields, "value_.");
    } else {
        if (t->kind == IDL_LIST)
            LINE("abi_put_size(tandem_alloc(32), %s);", count);
        if (t->dynamic)
            LINE("uint8_t *out_ = abi_alloc_items(%s, %" PRIu32 ");", count, t->item->head_bytes);
        open_block(w, TEXT("for (size_t i_ = 0; i_ < %s; i_++) {", count));
        put(w, t->item, TEXT("i_ * %" PRIu32, t->item->head_bytes), "value_.items[i_]");
        close_block(w);
    }
    close_block(w);
}

static void write_type(struct writer *w, const struct idl_type *t)
{
    const char *count = t->kind == IDL_LIST ? "value_.count" : TEXT("%" PRIu32, t->size),
               *type = type_of(w, t), *guard = TEXT("ABI_HAS_%s_%s", owner_of(w, t), t->tag);
    LINE("#ifndef %s\n#define %s\n/* %s */", guard, guard, t->name);
    if (t->kind == IDL_STRUCT)
        declare_struct(w, type, t->fields);
    else if (t->kind == IDL_FIXED)
        LINE("%s {\n    uint8_t bytes[%s];\n};\n", type, count);
    else if (t->kind == IDL_ARRAY)
        LINE("%s {\n    %s items[%s];\n};\n", type, type_of(w, t->item), count);
    else
        LINE("%s {\n    %s *items;\n    size_t count;\n};\n", type, type_of(w, t->item));
    write_getter(w, t, count);
    write_putter(w, t, count);
    fputs("#endif\n\n", w->out);
}

/* ---- entries */

static const char *result_of(struct writer *w, const struct idl_entry *e)
{
    return e->outputs == NULL         ? "void"
           : e->outputs->next == NULL ? type_of(w, e->outputs->type)
                                      : TEXT("struct %s_%s_result", w->d->symbol, e->symbol);
}

/* `first` are parameters before the entry's own. */
static void write_prototype(struct writer *w, const struct idl_entry *e, const char *before,
                            const char *verb, const char *first)
{
    fprintf(w->out, "%s %s_%s_%s(%s", before, w->d->symbol, verb, e->symbol,
            first[0] == '\0' && e->inputs == NULL ? "void" : first);
    for (const struct idl_field *f = e->inputs; f != NULL; f = f->next)
        fprintf(w->out, "%s%s %s", f == e->inputs && first[0] == '\0' ? "" : ", ",
                type_of(w, f->type), f->symbol);
    fputs(strcmp(verb, "on") == 0 ? ");\n\n" : ")\n", w->out);
}

/* Declares out_, with `room` bytes before it, and returns an expression for the length of what is
 * then encoded there.  Only fields of varying length need the heap. */
static const char *begin_encoding(struct writer *w, bool *on_heap, const struct idl_field *fields,
                                  uint32_t room)
{
    const uint32_t head = idl_head_bytes(on_heap, fields);
    if (*on_heap)
        LINE("uint8_t *block_ = tandem_alloc(%" PRIu32 ");", room + head);
    else
        LINE("uint8_t block_[%" PRIu32 "]%s;", room + head + (room + head == 0),
             room + head == 0 ? " = {0}" : "");
    LINE("uint8_t *out_ = block_ + %" PRIu32 ";", room);
    return *on_heap ? "abi_appended(out_)" : TEXT("%" PRIu32, head);
}

/* Encodes the inputs, and returns the arguments for their place and length with the selector. */
static const char *put_with_selector(struct writer *w, bool *on_heap, const struct idl_entry *e)
{
    const char *len = begin_encoding(w, on_heap, e->inputs, 16); /* the heap's alignment */
    put_fields(w, e->inputs, "");
    return TEXT("abi_put_selector(out_, 0x%08" PRIx32 "), 4 + %s", e->selector, len);
}

static void write_call(struct writer *w, const struct idl_entry *e)
{
    const bool pays = e->mutability == IDL_PAYABLE;
    bool on_heap;
    write_prototype(w, e, TEXT("static inline %s", result_of(w, e)), "call",
                    pays ? "u256 callee_, u256 wei_amount_" : "u256 callee_");
    open_block(w, "{");
    const char *input = put_with_selector(w, &on_heap, e);
    LINE("abi_call(callee_, %s, %s, %s);",
         pays                              ? "&wei_amount_"
         : e->mutability == IDL_NONPAYABLE ? "&(u256){{0}}"
                                           : "NULL",
         input, e->outputs != NULL ? "true" : "false");
    if (on_heap)
        LINE("tandem_release(%s);", "block_");
    if (e->outputs != NULL && e->outputs->next == NULL) {
        LINE("abi_need(ABI_RETURN_DATA, 0, %" PRIu32 ");", e->outputs->type->head_bytes);
        LINE("return %s;", get(w, e->outputs->type, "ABI_RETURN_DATA", "0", "0"));
    } else if (e->outputs != NULL) {
        LINE("%s result_;", result_of(w, e));
        get_fields(w, e->outputs, "result_.", "ABI_RETURN_DATA", "0");
        LINE("return %s;", "result_");
    }
    close_block(w);
}

static const char *topic_of(struct writer *w, const struct idl_field *f)
{
    const struct idl_type *t = f->type;
    if (t->dynamic)
        return TEXT("EVM(KECCAK256, u256_of_pointer(%s.%s), u256_of(%s.len))", f->symbol,
                    t->kind == IDL_BYTES ? "data" : "text", f->symbol);
    if (t->kind == IDL_FIXED)
        return TEXT("abi_fixed_topic(%s.bytes, %" PRIu32 ")", f->symbol, t->size);
    return word_of(w, t, f->symbol);
}

static void write_event(struct writer *w, const struct idl_entry *e)
{
    uint32_t topics = !e->anonymous;
    bool on_heap;
    for (const struct idl_field *f = e->inputs; f != NULL; f = f->next)
        topics += f->indexed;
    write_prototype(w, e, "static inline void", "emit", "");
    open_block(w, "{");
    const char *len = begin_encoding(w, &on_heap, e->inputs, 0);
    put_fields(w, e->inputs, "");
    fprintf(w->out, "    EVM(LOG%" PRIu32 ", u256_of_pointer(out_), u256_of(%s)", topics, len);
    for (size_t limb = 0; limb < 8 && !e->anonymous; limb++) {
        const uint8_t *b = e->topic.b + 28 - 4 * limb;
        fprintf(w->out, "%s0x%02x%02x%02x%02x%s", limb == 0 ? ",\n        (u256){{" : ", ", b[0],
                b[1], b[2], b[3], limb == 7 ? "}}" : "");
    }
    for (const struct idl_field *f = e->inputs; f != NULL; f = f->next) {
        if (f->indexed)
            fprintf(w->out, ",\n        %s", topic_of(w, f));
    }
    fputs(");\n", w->out);
    if (on_heap)
        LINE("tandem_release(%s);", "block_");
    close_block(w);
}

static void write_entry(struct writer *w, const struct idl_entry *e)
{
    bool on_heap;
    fputs("/* ", w->out);
    idl_write_declaration(w->out, e);
    fputs(" */\n", w->out);
    if (e->role == IDL_EVENT) {
        write_event(w, e);
    } else if (e->role == IDL_ERROR) {
        write_prototype(w, e, "static inline _Noreturn void", "revert", "");
        open_block(w, "{");
        const char *data = put_with_selector(w, &on_heap, e);
        LINE("abi_end(EVM_REVERT, %s);", data);
        close_block(w);
    } else {
        if (e->outputs != NULL && e->outputs->next != NULL)
            declare_struct(w, result_of(w, e), e->outputs);
        write_prototype(w, e, result_of(w, e), "on", "");
        if (e->role == IDL_FUNCTION)
            write_call(w, e);
    }
}

/* ---- dispatch */

/* The rest of a block that ends the call.  `checked`: ether has been refused already. */
static void write_handling(struct writer *w, const struct idl_entry *e, bool checked)
{
    bool on_heap;
    if (!checked && (e == NULL || e->mutability != IDL_PAYABLE))
        LINE("%s();", "abi_refuse_ether");
    if (e != NULL) {
        get_fields(w, e->inputs, NULL, "ABI_CALLDATA", e->role == IDL_FUNCTION ? "4" : "0");
        fprintf(w->out, "%*s%s%s_on_%s(", 4 * w->depth, "",
                e->outputs != NULL ? TEXT("const %s result_ = ", result_of(w, e)) : "",
                w->d->symbol, e->symbol);
        for (const struct idl_field *f = e->inputs; f != NULL; f = f->next)
            fprintf(w->out, "%s%s_arg_", f == e->inputs ? "" : ", ", f->symbol);
        fputs(");\n", w->out);
    }
    if (e == NULL || e->outputs == NULL) {
        LINE("%s;", "return");
    } else {
        const char *len = begin_encoding(w, &on_heap, e->outputs, 0);
        if (e->outputs->next == NULL)
            put(w, e->outputs->type, "0", "result_");
        else
            put_fields(w, e->outputs, "result_.");
        LINE("abi_end(EVM_RETURN, out_, %s);", len);
    }
}

static void write_dispatch(struct writer *w)
{
    const struct idl_entry *receive = idl_find(w->d, IDL_RECEIVE),
                           *fallback = idl_find(w->d, IDL_FALLBACK);
    const bool checked = !w->d->takes_ether;
    LINE("/* Call it from tandem_main. */\nTANDEM_INLINE void %s_dispatch(bool constructor_)",
         w->d->symbol);
    open_block(w, "{");
    if (checked)
        LINE("%s();", "abi_refuse_ether");
    open_block(w, "if (constructor_) {");
    write_handling(w, idl_find(w->d, IDL_CONSTRUCTOR), checked);
    close_block(w);
    if (receive != NULL) {
        open_block(w, "if (abi_calldata_size() == 0) {");
        write_handling(w, receive, checked);
        close_block(w);
    }
    LINE("switch (%s()) {", "abi_selector");
    for (const struct idl_entry *e = w->d->entries; e != NULL; e = e->next) {
        if (e->role != IDL_FUNCTION)
            continue;
        open_block(w, TEXT("case 0x%08" PRIx32 ": {", e->selector));
        if (e->selector % 256u == 0) /* shorter calldata reads as if zeros followed */
            LINE("if (abi_calldata_size() < 4) %s;", "break");
        write_handling(w, e, checked);
        close_block(w);
    }
    LINE("%s", "}");
    if (fallback != NULL)
        write_handling(w, fallback, checked);
    else
        LINE("tandem_fail(\"%s\");", "no such function");
    fputs("}\n", w->out);
}

void idl_write_c(FILE *out, struct idl *d)
{
    struct writer w = {out, d, 0};
    fprintf(out,
            "/* Generated from %s.idl. Edit that file, not this one. */\n"
            "#pragma once\n\n#include \"../tandem_abi.h\"\n\n",
            d->stem);
    for (const struct idl_type *t = d->types; t != NULL; t = t->next) {
        if (t->kind == IDL_FIXED || t->kind >= IDL_ARRAY)
            write_type(&w, t);
    }
    for (const struct idl_entry *e = d->entries; e != NULL; e = e->next)
        write_entry(&w, e);
    write_dispatch(&w);
}
