/* The description of a native program, NAME.idl: Solidity's declarations without bodies
 * (docs/use/programs.md), and what is generated from it.
 *
 *     text ──idl_parse──▶ struct idl ──idl_write_…──▶ C, Rust, ABI file, Solidity interface
 *
 * 1. Each type exists once, and stands in the list behind all types that it contains.
 * 2. A `symbol` is in snake case, without an underscore at either end, and unique among the fields
 *    of its list, or among the entries of its kind.  So generated code can end its own variables
 *    with an underscore.
 * 3. All strings and lists lie in the arena, and last until idl_free. */
#pragma once

#include <stdio.h>

#include "base/core/arena.h"
#include "base/core/error.h"
#include "base/core/types.h"

#define IDL_TEXT_BYTES_MAX ((size_t)128 << 10)
#define IDL_NAME_BYTES_MAX 64u
#define IDL_WORD_BYTES 32u

enum idl_kind {
    IDL_UINT,
    IDL_INT,
    IDL_BOOL,
    IDL_ADDRESS,
    IDL_FIXED, /* bytesN */
    IDL_BYTES,
    IDL_STRING,
    IDL_ARRAY, /* T[N] */
    IDL_LIST,  /* T[] */
    IDL_STRUCT,
};

struct idl_field {
    const struct idl_type *type;
    const char *name;   /* as written; "" if it has none */
    const char *symbol; /* as a keyword of C or Rust, it does end with an underscore */
    bool indexed;
    struct idl_field *next;
};

struct idl_type {
    enum idl_kind kind;
    uint32_t size;                  /* bits of a number, bytes of bytesN, items of an array */
    uint32_t head_bytes;            /* what it takes in a tuple: an offset, if it is dynamic */
    uint32_t leaves;                /* values in it, with a list as one */
    bool dynamic;                   /* its encoding varies in length */
    const struct idl_type *item;    /* of an array or a list */
    const struct idl_type *base;    /* itself, or the innermost item */
    const struct idl_field *fields; /* of a struct */
    const char *name;               /* "Order[]" */
    const char *canonical;          /* "(address,uint64)[]" */
    const char *tag;                /* "Order_list" */
    struct idl_type *next;
};

enum idl_role { IDL_FUNCTION, IDL_EVENT, IDL_ERROR, IDL_CONSTRUCTOR, IDL_RECEIVE, IDL_FALLBACK };
enum idl_mutability { IDL_NONPAYABLE, IDL_PAYABLE, IDL_VIEW, IDL_PURE };

/* The keywords of Solidity, by the two enums above. */
extern const char *const IDL_ROLES[], *const IDL_MUTABILITIES[];

struct idl_entry {
    enum idl_role role;
    enum idl_mutability mutability;
    bool anonymous;
    const struct idl_field *inputs, *outputs;
    const char *name, *symbol; /* of the last three roles, the keyword */
    const char *signature;     /* canonical */
    struct td_hash topic;      /* its hash */
    uint32_t selector;         /* the hash's first four bytes */
    uint32_t line;
    struct idl_entry *next;
};

struct idl {
    struct td_arena arena;
    const char *stem;      /* of the file's name */
    const char *symbol;    /* the same in snake case */
    const char *interface; /* its name in Solidity */
    struct idl_type *types;
    struct idl_entry *entries;
    bool takes_ether;    /* some entry is payable */
    uint32_t error_line; /* from 1; 0 if the complaint is about the whole file */
    char error[320];     /* what is wrong, and on a second line what to do */
};

/* Reads any text of up to IDL_TEXT_BYTES_MAX bytes, from a file whose name without folder and
 * suffix is `stem`.  After false, d->error says why.  Call idl_free after either result. */
TD_MUST_CHECK bool idl_parse(struct idl *d, const char *stem, struct td_bytes text);
/* Frees the arena. */
void idl_free(struct idl *d);

/* Formats a string in the arena, which is large enough for any description and all its writers. */
__attribute__((format(printf, 2, 3))) const char *idl_text(struct idl *d, const char *format, ...);
/* Returns the symbol, with an underscore behind it if it is a keyword of C or Rust. */
const char *idl_identifier(struct idl *d, const char *symbol);
/* Returns the first entry of that role, or NULL. */
const struct idl_entry *idl_find(const struct idl *d, enum idl_role role);
/* Returns the length of the head of the fields' encoding, which leaves out those that are indexed,
 * and sets *dynamic, unless that is NULL, to whether more follows. */
uint32_t idl_head_bytes(bool *dynamic, const struct idl_field *fields);

/* ---- the writers, each of a whole file.  The stream keeps their errors. */

/* Writes the entry as Solidity declares it, without a semicolon. */
void idl_write_declaration(FILE *out, const struct idl_entry *e);
/* Writes a Solidity interface, which is itself a description, but lacks the constructor. */
void idl_write_solidity(FILE *out, struct idl *d);
/* Writes the ABI as solc does, in JSON. */
void idl_write_abi(FILE *out, struct idl *d);
/* Writes a header for sdk/tandem_abi.h. */
void idl_write_c(FILE *out, struct idl *d);
/* Writes a module for the crate in sdk/tandem. */
void idl_write_rust(FILE *out, struct idl *d);
