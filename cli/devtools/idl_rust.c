/* A description as a Rust module.  It has the trait Program with the handlers, `dispatch`, and
 * functions named call_…, emit_… and revert_….  The crate's module `abi` does the encoding, by a
 * marker type for each type of Solidity; a struct is its own marker. */
#include <inttypes.h>

#include "cli/devtools/idl.h"

#define TEXT(...) idl_text(d, __VA_ARGS__)

/* The next two recurse as deep as an array has dimensions. */
static const char *value_of(struct idl *d, const struct idl_type *t)
{
    uint32_t bits = 8;
    while (bits < t->size)
        bits *= 2;
    switch (t->kind) {
    case IDL_UINT:
    case IDL_INT:
        return bits > 128 ? "tandem::U256" : TEXT("%c%" PRIu32, "ui"[t->kind == IDL_INT], bits);
    case IDL_BOOL:
        return "bool";
    case IDL_ADDRESS:
        return "tandem::Address";
    case IDL_FIXED:
        return TEXT("[u8; %" PRIu32 "]", t->size);
    case IDL_BYTES:
        return "tandem::Vec<u8>";
    case IDL_STRING:
        return "tandem::String";
    case IDL_ARRAY:
        return TEXT("[%s; %" PRIu32 "]", value_of(d, t->item), t->size);
    case IDL_LIST:
        return TEXT("tandem::Vec<%s>", value_of(d, t->item));
    case IDL_STRUCT:
        break;
    }
    return t->name;
}

static const char *marker_of(struct idl *d, const struct idl_type *t)
{
    switch (t->kind) {
    case IDL_UINT:
    case IDL_INT:
        return TEXT("abi::%s<%s, %" PRIu32 ">", t->kind == IDL_INT ? "Int" : "Uint", value_of(d, t),
                    t->size);
    case IDL_BOOL:
    case IDL_ADDRESS:
        return TEXT("abi::Uint<%s, %" PRIu32 ">", value_of(d, t), t->size);
    case IDL_FIXED:
        return TEXT("abi::Fixed<%" PRIu32 ">", t->size);
    case IDL_BYTES:
        return "abi::Bytes";
    case IDL_STRING:
        return "abi::Text";
    case IDL_ARRAY:
        return TEXT("abi::Array<%s, %" PRIu32 ">", marker_of(d, t->item), t->size);
    case IDL_LIST:
        return TEXT("abi::List<%s>", marker_of(d, t->item));
    case IDL_STRUCT:
        break;
    }
    return t->name;
}

/* What is encoded is borrowed, unless it is a single word. */
static const char *borrowed_of(struct idl *d, const struct idl_type *t)
{
    return t->kind == IDL_BYTES    ? "&[u8]"
           : t->kind == IDL_STRING ? "&str"
           : t->kind == IDL_LIST   ? TEXT("&[%s]", value_of(d, t->item))
                                   : TEXT("%s%s", t->kind > IDL_FIXED ? "&" : "", value_of(d, t));
}

static const char *reference_to(struct idl *d, const struct idl_field *parameter)
{
    return TEXT("%s%s", parameter->type->kind > IDL_FIXED ? "" : "&", parameter->symbol);
}

/* ---- pieces */

/* Each of the list, as an expression that reads it from tuple_, with a comma. */
static void write_reads(FILE *out, struct idl *d, const struct idl_field *fields, bool named)
{
    for (const struct idl_field *f = fields; f != NULL; f = f->next)
        fprintf(out, "%s%stuple_.read::<%s>()%s", named ? f->symbol : "", named ? ": " : "",
                marker_of(d, f->type), f->next != NULL ? ", " : "");
}

/* Encodes the fields into data_, behind a selector if `e` is given.  They are parameters, or else
 * the function's result_.  Only fields of varying length need the heap. */
static void write_encoding(FILE *out, struct idl *d, const char *indent, const struct idl_entry *e,
                           const struct idl_field *fields, bool are_results)
{
    bool dynamic;
    const uint32_t room = e != NULL ? 4 : 0, head = idl_head_bytes(&dynamic, fields);
    uint32_t index = 0;
    fprintf(out, "%slet mut data_ = %s[0u8; %" PRIu32 "];\n", indent, dynamic ? "tandem::vec!" : "",
            room + head);
    if (e != NULL)
        fprintf(out, "%sdata_[..4].copy_from_slice(&0x%08" PRIx32 "u32.to_be_bytes());\n", indent,
                e->selector);
    fprintf(out, "%sabi::Writer::new(&mut data_%s, %" PRIu32 ")", indent, dynamic ? "" : "[..]",
            room);
    for (const struct idl_field *f = fields; f != NULL; f = f->next, index++) {
        if (!f->indexed)
            fprintf(out, "\n%s    .write::<%s>(%s)", indent, marker_of(d, f->type),
                    !are_results           ? reference_to(d, f)
                    : fields->next == NULL ? "&result_"
                                           : TEXT("&result_.%" PRIu32, index));
    }
    fputs(";\n", out);
}

/* `first` are parameters before the entry's own, with a comma. */
static void write_signature(FILE *out, struct idl *d, const struct idl_entry *e, const char *verb,
                            const char *first)
{
    const bool several = e->outputs != NULL && e->outputs->next != NULL;
    fputs(verb == NULL ? "    /// `" : "\n/// `", out);
    idl_write_declaration(out, e);
    if (verb == NULL)
        fprintf(out, "`\n    fn %s(",
                e->role == IDL_FUNCTION ? idl_identifier(d, e->symbol) : e->symbol);
    else
        fprintf(out, "`\npub fn %s_%s(%s", verb, e->symbol, first);
    for (const struct idl_field *f = e->inputs; f != NULL; f = f->next)
        fprintf(out, "%s: %s%s", f->symbol,
                verb == NULL ? value_of(d, f->type) : borrowed_of(d, f->type),
                f->next != NULL ? ", " : "");
    fputs(e->role == IDL_ERROR ? ") -> !"
          : several            ? ") -> ("
          : e->outputs != NULL ? ") -> "
                               : ")",
          out);
    for (const struct idl_field *f = e->outputs; f != NULL; f = f->next)
        fprintf(out, "%s%s", value_of(d, f->type), f->next != NULL ? ", " : several ? ")" : "");
    fputs(verb == NULL ? ";\n" : " {\n", out);
}

/* ---- items */

static void write_struct(FILE *out, struct idl *d, const struct idl_type *t)
{
    const uint32_t head = idl_head_bytes(NULL, t->fields);
    fprintf(out, "\n#[derive(Clone, Debug, PartialEq, Eq)]\npub struct %s {\n", t->name);
    for (const struct idl_field *f = t->fields; f != NULL; f = f->next)
        fprintf(out, "    pub %s: %s,\n", f->symbol, value_of(d, f->type));
    fprintf(out,
            "}\n\nimpl abi::Type for %s {\n    type Value = Self;\n    type Borrowed = Self;\n"
            "    const DYNAMIC: bool = %s;\n    const HEAD: usize = %" PRIu32 ";\n"
            "    fn get(from_: abi::Source, at_: usize) -> Self {\n"
            "        let mut tuple_ = abi::Reader::new(from_, at_, %" PRIu32 ");\n        Self { ",
            t->name, t->dynamic ? "true" : "false", t->head_bytes, head);
    write_reads(out, d, t->fields, true);
    fputs(" }\n    }\n"
          "    fn put(out_: &mut (impl abi::Buffer + ?core::marker::Sized), at_: usize, value_: "
          "&Self) {\n",
          out);
    if (t->dynamic)
        fprintf(out, "        out_.grow(%" PRIu32 ");\n", head);
    fputs("        abi::Writer::new(out_, at_)", out);
    for (const struct idl_field *f = t->fields; f != NULL; f = f->next)
        fprintf(out, "\n            .write::<%s>(&value_.%s)", marker_of(d, f->type), f->symbol);
    fputs(";\n    }\n}\n", out);
}

static void write_call(FILE *out, struct idl *d, const struct idl_entry *e)
{
    const bool pays = e->mutability == IDL_PAYABLE;
    write_signature(out, d, e, "call",
                    pays ? "callee_: tandem::Address, wei_amount_: tandem::U256, "
                         : "callee_: tandem::Address, ");
    write_encoding(out, d, "    ", e, e->inputs, false);
    fprintf(out, "    abi::call(callee_, %s, &data_, %s);\n",
            pays                              ? "wei_amount_.into()"
            : e->mutability == IDL_NONPAYABLE ? "tandem::U256::ZERO.into()"
                                              : "core::option::Option::None",
            e->outputs != NULL ? "true" : "false");
    if (e->outputs != NULL) {
        fprintf(out,
                "    let mut tuple_ = abi::Reader::new(abi::Source::return_data(), 0, %" PRIu32
                ");\n    (",
                idl_head_bytes(NULL, e->outputs));
        write_reads(out, d, e->outputs, false);
        fputs(")\n", out);
    }
    fputs("}\n", out);
}

static void write_event(FILE *out, struct idl *d, const struct idl_entry *e)
{
    write_signature(out, d, e, "emit", "");
    write_encoding(out, d, "    ", NULL, e->inputs, false);
    fputs("    tandem::log(&data_, [\n", out);
    for (size_t limb = 0; limb < 8 && !e->anonymous; limb++) {
        const uint8_t *b = e->topic.b + 28 - 4 * limb;
        fprintf(out, "%s0x%02x%02x%02x%02x%s", limb == 0 ? "        tandem::U256([" : ", ", b[0],
                b[1], b[2], b[3], limb == 7 ? "]),\n" : "");
    }
    for (const struct idl_field *f = e->inputs; f != NULL; f = f->next) {
        if (f->indexed && f->type->dynamic)
            fprintf(out, "        tandem::keccak256(%s),\n", f->symbol);
        else if (f->indexed)
            fprintf(out, "        <%s as abi::Type>::topic(&%s),\n", marker_of(d, f->type),
                    f->symbol);
    }
    fputs("    ]);\n}\n", out);
}

/* An arm of the dispatch.  `e` is NULL for a constructor that is not declared. */
static void write_arm(FILE *out, struct idl *d, const char *pattern, const struct idl_entry *e)
{
    static const char INDENT[] = "            ";
    fprintf(out, "        %s => {\n", pattern);
    if (d->takes_ether && (e == NULL || e->mutability != IDL_PAYABLE))
        fprintf(out, "%sabi::refuse_ether();\n", INDENT);
    if (e != NULL && e->inputs != NULL)
        fprintf(out,
                "%slet mut tuple_ = abi::Reader::new(abi::Source::calldata(), %d, %" PRIu32 ");\n",
                INDENT, e->role == IDL_FUNCTION ? 4 : 0, idl_head_bytes(NULL, e->inputs));
    if (e != NULL) {
        fprintf(out, "%s%sProgram_::%s(", INDENT, e->outputs != NULL ? "let result_ = " : "",
                e->role == IDL_FUNCTION ? idl_identifier(d, e->symbol) : e->symbol);
        write_reads(out, d, e->inputs, false);
        fputs(");\n", out);
    }
    if (e != NULL && e->outputs != NULL) {
        write_encoding(out, d, INDENT, NULL, e->outputs, true);
        fprintf(out, "%standem::finish(&data_)\n", INDENT);
    }
    fputs("        }\n", out);
}

static void write_dispatch(FILE *out, struct idl *d)
{
    const struct idl_entry *receive = idl_find(d, IDL_RECEIVE),
                           *fallback = idl_find(d, IDL_FALLBACK);
    fputs("\n/// Decodes the call and runs its handler. Give it to `tandem::entry!`.\n"
          "pub fn dispatch<Program_: Program>(constructor_: bool) {\n",
          out);
    if (!d->takes_ether)
        fputs("    abi::refuse_ether();\n", out);
    fputs("    match tandem::selector() {\n", out);
    write_arm(out, d, "_ if constructor_", idl_find(d, IDL_CONSTRUCTOR));
    if (receive != NULL)
        write_arm(out, d, "_ if tandem::calldata_size() == 0", receive);
    for (const struct idl_entry *e = d->entries; e != NULL; e = e->next) {
        if (e->role == IDL_FUNCTION) /* shorter calldata reads as if zeros followed */
            write_arm(out, d,
                      TEXT("0x%08" PRIx32 "%s", e->selector,
                           e->selector % 256u == 0 ? " if tandem::calldata_size() >= 4" : ""),
                      e);
    }
    if (fallback != NULL)
        write_arm(out, d, "_", fallback);
    else
        fputs("        _ => tandem::fail(\"no such function\"),\n", out);
    fputs("    }\n}\n", out);
}

void idl_write_rust(FILE *out, struct idl *d)
{
    fprintf(
        out,
        "//! Generated from %s.idl. Edit that file, not this one.\n"
        "#![cfg_attr(rustfmt, rustfmt_skip)]\n"
        "#![allow(dead_code, unused_parens, non_snake_case, clippy::all)]\n\nuse tandem::abi;\n",
        d->stem);
    for (const struct idl_type *t = d->types; t != NULL; t = t->next) {
        if (t->kind == IDL_STRUCT)
            write_struct(out, d, t);
    }
    fputs("\n/// The handlers, which the program implements.\npub trait Program {\n", out);
    for (const struct idl_entry *e = d->entries; e != NULL; e = e->next) {
        if (e->role != IDL_EVENT && e->role != IDL_ERROR)
            write_signature(out, d, e, NULL, "");
    }
    fputs("}\n", out);
    write_dispatch(out, d);
    for (const struct idl_entry *e = d->entries; e != NULL; e = e->next) {
        if (e->role == IDL_FUNCTION) {
            write_call(out, d, e);
        } else if (e->role == IDL_EVENT) {
            write_event(out, d, e);
        } else if (e->role == IDL_ERROR) {
            write_signature(out, d, e, "revert", "");
            write_encoding(out, d, "    ", e, e->inputs, false);
            fputs("    tandem::revert(&data_)\n}\n", out);
        }
    }
}
