/* A description for Ethereum's tools: as a Solidity interface, and as an ABI file. */
#include <jansson.h>
#include <string.h>

#include "cli/devtools/idl.h"

/* `location` is that of arrays, structs, bytes and strings. */
static void write_parameters(FILE *out, const struct idl_field *fields, const char *location)
{
    fputc('(', out);
    for (const struct idl_field *f = fields; f != NULL; f = f->next)
        fprintf(out, "%s%s%s%s%s%s", f == fields ? "" : ", ", f->type->name,
                f->type->kind >= IDL_BYTES ? location : "", f->indexed ? " indexed" : "",
                f->name[0] != '\0' ? " " : "", f->name);
    fputc(')', out);
}

void idl_write_declaration(FILE *out, const struct idl_entry *e)
{
    if (e->role < IDL_CONSTRUCTOR)
        fprintf(out, "%s ", IDL_ROLES[e->role]);
    fputs(e->name, out);
    write_parameters(out, e->inputs, e->role == IDL_FUNCTION ? " calldata" : "");
    if (e->role == IDL_FUNCTION || e->role >= IDL_RECEIVE)
        fputs(" external", out);
    if (e->mutability != IDL_NONPAYABLE || e->anonymous)
        fprintf(out, " %s", e->anonymous ? "anonymous" : IDL_MUTABILITIES[e->mutability]);
    if (e->outputs != NULL) {
        fputs(" returns ", out);
        write_parameters(out, e->outputs, " memory");
    }
}

void idl_write_solidity(FILE *out, struct idl *d)
{
    fprintf(out,
            "// SPDX-License-Identifier: UNLICENSED\n"
            "// Generated from %s.idl. Edit that file, not this one.\n"
            "pragma solidity ^0.8.4;\n\ninterface %s {\n",
            d->stem, d->interface);
    for (const struct idl_type *t = d->types; t != NULL; t = t->next) {
        if (t->kind != IDL_STRUCT)
            continue;
        fprintf(out, "    struct %s {\n", t->name);
        for (const struct idl_field *f = t->fields; f != NULL; f = f->next)
            fprintf(out, "        %s %s;\n", f->type->name, f->name);
        fputs("    }\n\n", out);
    }
    for (const struct idl_entry *e = d->entries; e != NULL; e = e->next) {
        fputs(e->role == IDL_CONSTRUCTOR ? "    // " : "    ", out);
        idl_write_declaration(out, e);
        fputs(";\n", out);
    }
    fputs("}\n", out);
}

/* It recurses into structs, whose depth the parser has bounded. */
static json_t *parameters_of(const struct idl *d, const struct idl_field *fields, bool of_event)
{
    json_t *list = json_array();
    for (const struct idl_field *f = fields; f != NULL; f = f->next) {
        const struct idl_type *base = f->type->base;
        const char *name = f->type->name;
        json_t *one =
            base->kind != IDL_STRUCT
                ? json_pack("{ss ss ss}", "name", f->name, "type", name, "internalType", name)
                : json_pack("{ss ss+ ss+++ so}", "name", f->name, "type", "tuple",
                            name + strlen(base->name), "internalType", "struct ", d->interface, ".",
                            name, "components", parameters_of(d, base->fields, false));
        if (of_event)
            json_object_set_new(one, "indexed", json_boolean(f->indexed));
        json_array_append_new(list, one);
    }
    return list;
}

void idl_write_abi(FILE *out, struct idl *d)
{
    for (const struct idl_entry *e = d->entries; e != NULL; e = e->next) {
        json_t *one = json_pack("{ss ss*}", "type", IDL_ROLES[e->role], "name",
                                e->role < IDL_CONSTRUCTOR ? e->name : NULL);
        if (e->role < IDL_RECEIVE)
            json_object_set_new(one, "inputs", parameters_of(d, e->inputs, e->role == IDL_EVENT));
        if (e->role == IDL_FUNCTION)
            json_object_set_new(one, "outputs", parameters_of(d, e->outputs, false));
        if (e->role == IDL_EVENT)
            json_object_set_new(one, "anonymous", json_boolean(e->anonymous));
        else if (e->role != IDL_ERROR)
            json_object_set_new(one, "stateMutability",
                                json_string(IDL_MUTABILITIES[e->mutability]));
        fputs(e == d->entries ? "[\n  " : ",\n  ", out);
        json_dumpf(one, out, 0);
        json_decref(one);
    }
    fputs("\n]\n", out);
}
