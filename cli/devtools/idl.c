/* The parser of descriptions.  After its first complaint it sees only the end of the text, so loops
 * end by themselves, and a missing type is replaced by bool. */
#include "cli/devtools/idl.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "base/host/text.h"
#include "common/config/suggest.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])
#define FIELDS_MAX 64u
#define DECLARATIONS_MAX 1024u    /* of types, and of entries */
#define LEAVES_MAX 32768u         /* words in a program's largest memory */
#define CANONICAL_BYTES_MAX 1024u /* of a type; each level of structs could multiply it */
#define DIMENSIONS_MAX 8u
/* Address space.  The longest spelling of a field has some 400 bytes, a field takes two bytes of
 * the text or more, and the writers spell it less than 20 times. */
#define ARENA_BYTES (IDL_TEXT_BYTES_MAX / 2u * 400u * 20u)

const char *const IDL_ROLES[] = {"function",    "event",   "error",
                                 "constructor", "receive", "fallback"};
const char *const IDL_MUTABILITIES[] = {"nonpayable", "payable", "view", "pure"};

/* Words that Solidity allows as names, and C, its headers or Rust do not. */
static const char FOREIGN_WORDS[] =
    " as asm async await become box char const crate do double dyn errno extern float fn gen goto"
    " impl linux long loop mod move mut priv pub ref register restrict self short signed"
    " stderr stdin stdout super trait u256 union unix unsafe unsigned unsized use void volatile"
    " where yield ";
/* Neither may be a name in the generated interface, nor in snake case one in C or Rust. */
static const char SOLIDITY_WORDS[] =
    " abstract address after alias anonymous apply assembly auto bool break byte bytes calldata"
    " case catch constant constructor continue contract copyof days default define delete do else"
    " emit enum ether event external fallback false final fixed for function gwei hex hours if"
    " immutable implements import in indexed inline int interface internal is let library macro"
    " mapping match memory minutes modifier mutable new null of override partial payable pragma"
    " private promise public pure receive reference relocatable return returns sealed seconds"
    " sizeof static storage string struct supports switch true try type typedef typeof ufixed uint"
    " unchecked unicode using var view virtual weeks wei while years ";

struct parser {
    struct idl *d;
    struct td_bytes rest;
    char token[IDL_NAME_BYTES_MAX + 1]; /* a word, a number or one sign; "" at the end */
    uint32_t line, line_before;         /* of that token, and of the one before it */
    uint32_t type_count, entry_count;
};

/* ---- for the writers too */

static void *allocate(struct idl *d, size_t bytes)
{
    void *memory = td_arena_get_zeroed(&d->arena, bytes, _Alignof(void *));
    TD_ASSERT(memory != NULL);
    return memory;
}

const char *idl_text(struct idl *d, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const size_t size = (size_t)vsnprintf(NULL, 0, format, arguments) + 1u;
    va_end(arguments);
    char *text = allocate(d, size);
    va_start(arguments, format);
    vsnprintf(text, size, format, arguments);
    va_end(arguments);
    return text;
}

static bool is_among(const char *word, const char *words)
{
    char spaced[4 * IDL_NAME_BYTES_MAX];
    snprintf(spaced, sizeof spaced, " %s ", word);
    return strstr(words, spaced) != NULL;
}

const char *idl_identifier(struct idl *d, const char *symbol)
{
    const size_t len = strlen(symbol);
    const char *prefix = idl_text(d, "%.*s", (int)strcspn(symbol, "_"), symbol);
    const bool of_headers = (len > 2 && strcmp(symbol + len - 2, "_t") == 0) ||
                            (strlen(prefix) < len && is_among(prefix, " abi evm u256 tandem "));
    return of_headers || is_among(symbol, FOREIGN_WORDS) || is_among(symbol, SOLIDITY_WORDS)
               ? idl_text(d, "%s_", symbol)
               : symbol;
}

const struct idl_entry *idl_find(const struct idl *d, enum idl_role role)
{
    const struct idl_entry *e = d->entries;
    while (e != NULL && e->role != role)
        e = e->next;
    return e;
}

uint32_t idl_head_bytes(bool *dynamic, const struct idl_field *fields)
{
    uint32_t bytes = 0;
    bool varies = false;
    for (const struct idl_field *f = fields; f != NULL; f = f->next) {
        bytes += f->indexed ? 0 : f->type->head_bytes;
        varies = varies || (!f->indexed && f->type->dynamic);
    }
    if (dynamic != NULL)
        *dynamic = varies;
    return bytes;
}

/* balanceOf and _balance_of give balance_of, tokenURI token_uri, and ERC20Name erc20_name. */
static const char *snake_case(struct idl *d, const char *name)
{
    char *out = allocate(d, 2u * strlen(name) + 1u);
    size_t len = 0;
    for (const unsigned char *at = (const unsigned char *)name; *at != '\0'; at++) {
        if (!isalnum(*at) || (len == 0 && isdigit(*at)))
            continue;
        if (len > 0 && (!isalnum(at[-1]) || (isupper(*at) && (!isupper(at[-1]) || islower(at[1])))))
            out[len++] = '_';
        out[len++] = (char)tolower(*at);
    }
    return len > 0 ? out : "value";
}

/* ---- tokens */

static bool failed(const struct parser *p)
{
    return p->d->error[0] != '\0';
}

__attribute__((format(printf, 3, 4))) static void complain(struct parser *p, uint32_t line,
                                                           const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (!failed(p)) {
        vsnprintf(p->d->error, sizeof p->d->error, format, arguments);
        p->d->error_line = line;
    }
    va_end(arguments);
    p->rest.len = 0;
    p->token[0] = '\0';
}

static bool begins(const struct parser *p, const char *text)
{
    return p->rest.len >= strlen(text) && memcmp(p->rest.ptr, text, strlen(text)) == 0;
}

static void skip(struct parser *p, size_t len)
{
    for (; len > 0 && p->rest.len > 0; len--, p->rest.ptr++, p->rest.len--)
        p->line += begins(p, "\n") || (begins(p, "\r") && !begins(p, "\r\n"));
}

static void skip_space_and_comments(struct parser *p)
{
    while (p->rest.len > 0) {
        skip(p, p->rest.len - td_text_trim(p->rest).len); /* the text's end is trimmed already */
        const uint32_t line = p->line;
        if (begins(p, "//") || begins(p, "#")) {
            while (p->rest.len > 0 && p->line == line)
                skip(p, 1);
        } else if (begins(p, "/*")) {
            for (skip(p, 2); p->rest.len > 0 && !begins(p, "*/");)
                skip(p, 1);
            if (p->rest.len == 0)
                complain(p, line, "this comment has no end\nClose it with */");
            skip(p, 2);
        } else {
            return;
        }
    }
}

static void advance(struct parser *p)
{
    size_t len = 0;
    p->line_before = p->line;
    skip_space_and_comments(p);
    while (len < p->rest.len && (isalnum(p->rest.ptr[len]) || p->rest.ptr[len] == '_'))
        len++;
    if (len == 0 && p->rest.len > 0 && !isgraph(p->rest.ptr[len++]))
        complain(p, p->line, "the byte 0x%02x is no printable ASCII\nUse it only in a comment",
                 p->rest.ptr[0]);
    if (len > IDL_NAME_BYTES_MAX)
        complain(p, p->line, "a word has more than %u letters\nShorten it", IDL_NAME_BYTES_MAX);
    if (failed(p))
        return;
    snprintf(p->token, sizeof p->token, "%.*s", (int)len, (const char *)p->rest.ptr);
    skip(p, len);
}

static bool sees(const struct parser *p, const char *token)
{
    return strcmp(p->token, token) == 0;
}

static bool sees_word(const struct parser *p)
{
    return isalpha((unsigned char)p->token[0]) || p->token[0] == '_';
}

static bool accept(struct parser *p, const char *token)
{
    const bool seen = sees(p, token);
    if (seen)
        advance(p);
    return seen;
}

/* What is missing belongs behind the token before, which may be on an earlier line. */
static void miss(struct parser *p, const char *what, const char *example)
{
    complain(p, p->line_before, "expected %s, and found %s\nWrite it like this: %s", what,
             sees(p, "") ? "the end of the file" : idl_text(p->d, "\"%s\"", p->token), example);
}

static void expect(struct parser *p, const char *token, const char *example)
{
    if (!accept(p, token))
        miss(p, idl_text(p->d, "\"%s\"", token), example);
}

/* Of digits without a leading zero; 0 for anything else, and for what is far too large. */
static uint32_t number_of(const char *text)
{
    const size_t len = strlen(text);
    return len <= 9 && text[0] != '0' && strspn(text, "0123456789") == len
               ? (uint32_t)strtoul(text, NULL, 10)
               : 0;
}

/* ---- types */

/* The list's own copy. */
static const struct idl_type *intern(struct parser *p, struct idl_type type)
{
    struct idl_type **at = &p->d->types;
    while (*at != NULL && strcmp((*at)->name, type.name) != 0)
        at = &(*at)->next;
    if (*at != NULL)
        return *at;
    if (type.leaves > LEAVES_MAX || strlen(type.canonical) > CANONICAL_BYTES_MAX)
        complain(p, p->line_before,
                 "%.80s is too large\nUse fewer items or fewer levels of structs", type.name);
    if (++p->type_count > DECLARATIONS_MAX)
        complain(p, p->line_before, "more than %u types\nSplit the file", DECLARATIONS_MAX);
    *at = allocate(p->d, sizeof type);
    **at = type;
    (*at)->base = type.item != NULL ? type.item->base : *at;
    (*at)->head_bytes = type.dynamic || type.head_bytes == 0 ? IDL_WORD_BYTES : type.head_bytes;
    return *at;
}

/* Solidity's own type of that name; without a name if there is none. */
static struct idl_type elementary(struct idl *d, const char *word)
{
    static const struct {
        const char *name;
        enum idl_kind kind;
        uint32_t size, step; /* with a step, the name ends in a multiple of it up to the size */
    } TYPES[] = {{"uint", IDL_UINT, 256, 8},  {"int", IDL_INT, 256, 8},
                 {"bool", IDL_BOOL, 1, 0},    {"address", IDL_ADDRESS, 160, 0},
                 {"bytes", IDL_BYTES, 0, 0},  {"bytes", IDL_FIXED, 32, 1},
                 {"string", IDL_STRING, 0, 0}};
    const bool is_alias = strcmp(word, "uint") == 0 || strcmp(word, "int") == 0;
    const char *name = idl_text(d, "%s%s", word, is_alias ? "256" : "");
    for (size_t i = 0; i < COUNT(TYPES); i++) {
        const size_t len = strlen(TYPES[i].name);
        if (strncmp(name, TYPES[i].name, len) != 0)
            continue;
        const uint32_t step = TYPES[i].step,
                       size = step > 0 ? number_of(name + len) : TYPES[i].size;
        if (step > 0 ? size > 0 && size <= TYPES[i].size && size % step == 0 : name[len] == '\0')
            return (struct idl_type){.kind = TYPES[i].kind,
                                     .size = size,
                                     .leaves = 1,
                                     .dynamic = size == 0,
                                     .name = name,
                                     .canonical = name,
                                     .tag = name};
    }
    return (struct idl_type){.name = NULL};
}

static const char *common_type(size_t index)
{
    return (const char *[]){"uint256", "address", "bool", "bytes", "bytes32", "string"}[index];
}

static const struct idl_type *parse_base(struct parser *p)
{
    const struct idl_type own = elementary(p->d, p->token),
                          *type = own.name != NULL ? intern(p, own) : p->d->types;
    while (own.name == NULL && type != NULL && !sees(p, type->name))
        type = type->next;
    const size_t near = node_suggest(p->token, common_type, 6);
    if (sees(p, "(") || sees(p, "tuple"))
        complain(p, p->line,
                 "a tuple needs a name\nDeclare it above: struct Pair { int a; int b; }");
    else if (!sees_word(p))
        miss(p, "a type", "uint256 amount");
    else if (type == NULL && near < 6 && strpbrk(p->token, "0123456789") == NULL)
        complain(p, p->line, "\"%s\" is no type\nDid you mean %s?", p->token, common_type(near));
    else if (type == NULL)
        complain(p, p->line,
                 "\"%s\" is no type\nUse uint8 to uint256 or int8 to int256 in steps of 8, bool, "
                 "address, bytes1 to bytes32, bytes, string, or a struct that is declared above",
                 p->token);
    advance(p);
    if (type != NULL && type->kind == IDL_ADDRESS)
        (void)accept(p, "payable");
    return type != NULL ? type : intern(p, elementary(p->d, "bool"));
}

static const struct idl_type *parse_type(struct parser *p)
{
    const struct idl_type *type = parse_base(p);
    for (uint32_t dimensions = 1; accept(p, "["); dimensions++) {
        const uint32_t size = number_of(p->token);
        const char *digits = idl_text(p->d, "%s", size > 0 ? p->token : "");
        if (size > 0)
            advance(p);
        expect(p, "]", "uint256[] or uint256[4]");
        if (dimensions > DIMENSIONS_MAX)
            complain(p, p->line_before, "more than %u dimensions\nUse fewer", DIMENSIONS_MAX);
        const uint64_t leaves = size > 0 ? (uint64_t)size * type->leaves : 1;
        type =
            intern(p, (struct idl_type){
                          .kind = size > 0 ? IDL_ARRAY : IDL_LIST,
                          .size = size,
                          .head_bytes = size * type->head_bytes,
                          .leaves = leaves > LEAVES_MAX ? LEAVES_MAX + 1u : (uint32_t)leaves,
                          .dynamic = size == 0 || type->dynamic,
                          .item = type,
                          .name = idl_text(p->d, "%s[%s]", type->name, digits),
                          .canonical = idl_text(p->d, "%s[%s]", type->canonical, digits),
                          .tag = idl_text(p->d, "%s_%s", type->tag, size > 0 ? digits : "list")});
    }
    return type;
}

/* ---- fields */

static const char *parse_name(struct parser *p, const char *example)
{
    const char *name = idl_text(p->d, "%s", p->token);
    if (!sees_word(p))
        miss(p, "a name", example);
    else if (is_among(name, SOLIDITY_WORDS) || elementary(p->d, name).name != NULL)
        complain(p, p->line,
                 "\"%s\" is a keyword of Solidity\nChoose another name, or add what is "
                 "missing before it",
                 name);
    advance(p);
    return name;
}

/* Appends one with this type and name to the list at *first. */
static struct idl_field *add_field(struct parser *p, struct idl_field **first,
                                   const struct idl_type *type, const char *name)
{
    struct idl_field *field = allocate(p->d, sizeof *field), **end = first;
    uint32_t count = 0, copies = 1;
    for (; *end != NULL; end = &(*end)->next, count++) {
        if (name[0] != '\0' && strcmp((*end)->name, name) == 0)
            complain(p, p->line_before, "\"%s\" is there twice\nRename one of them", name);
    }
    if (count == FIELDS_MAX)
        complain(p, p->line_before, "more than %u values\nGroup some in a struct", FIELDS_MAX);
    const char *symbol =
        name[0] != '\0' ? snake_case(p->d, name) : idl_text(p->d, "value%u", count);
    *field = (struct idl_field){.type = type, .name = name, .symbol = idl_identifier(p->d, symbol)};
    for (const struct idl_field *f = *first; f != NULL;) {
        const bool taken = strcmp(f->symbol, field->symbol) == 0;
        field->symbol = taken ? idl_text(p->d, "%s_%u", symbol, ++copies) : field->symbol;
        f = taken ? *first : f->next;
    }
    return *end = field;
}

static const char *canonical_of(struct idl *d, const struct idl_field *fields)
{
    size_t size = sizeof "()", len = 0;
    for (const struct idl_field *f = fields; f != NULL; f = f->next)
        size += strlen(f->type->canonical) + 1u;
    char *text = allocate(d, size);
    text[len++] = '(';
    for (const struct idl_field *f = fields; f != NULL; f = f->next)
        len += (size_t)snprintf(text + len, size - len, f == fields ? "%s" : ",%s",
                                f->type->canonical);
    text[len] = ')';
    return text;
}

static const struct idl_field *parse_parameters(struct parser *p, bool of_event)
{
    static const char EXAMPLE[] = "(address to, uint256 amount)";
    struct idl_field *first = NULL;
    expect(p, "(", EXAMPLE);
    for (bool more = !sees(p, ")"); more; more = accept(p, ",")) {
        const struct idl_type *type = parse_type(p);
        const bool indexed = accept(p, "indexed");
        if (indexed && !of_event)
            complain(p, p->line_before, "only an event's values can be indexed\nRemove the word");
        if (indexed && type->kind >= IDL_ARRAY)
            complain(p, p->line_before, "%s cannot be indexed\nIndex a bytes32 with its hash",
                     type->name);
        (void)(accept(p, "memory") || accept(p, "calldata"));
        add_field(p, &first, type, sees_word(p) ? parse_name(p, EXAMPLE) : "")->indexed = indexed;
    }
    if (!accept(p, ")"))
        miss(p, "\",\" or \")\"", EXAMPLE);
    return first;
}

/* ---- declarations */

/* In Solidity only functions and events may share a name, each with their like. */
static void check_name(struct parser *p, const char *name, const struct idl_entry *its)
{
    const bool overloads = its != NULL && its->role <= IDL_EVENT;
    bool taken = strcmp(name, p->d->interface) == 0;
    for (const struct idl_type *t = p->d->types; t != NULL; t = t->next)
        taken = taken || strcmp(t->name, name) == 0;
    for (const struct idl_entry *e = p->d->entries; e != NULL; e = e->next)
        taken = taken || (strcmp(e->name, name) == 0 && !(overloads && e->role == its->role));
    if (taken)
        complain(p, p->line_before, "\"%s\" is declared already\nRename or remove one", name);
}

static void parse_struct(struct parser *p)
{
    static const char EXAMPLE[] = "struct Order { address trader; uint64 price; }";
    struct idl_field *first = NULL;
    const char *name = parse_name(p, EXAMPLE);
    struct idl_type type = {.kind = IDL_STRUCT, .name = name, .tag = name};
    check_name(p, name, NULL);
    if (!isupper((unsigned char)name[0]) || strchr(name, '_') != NULL ||
        is_among(name, " Program Self NULL "))
        complain(p, p->line_before,
                 "a struct cannot be named \"%s\"\nBegin with a capital, use no underscore, and "
                 "avoid Program, Self and NULL",
                 name);
    expect(p, "{", EXAMPLE);
    do {
        const struct idl_type *its = parse_type(p);
        (void)add_field(p, &first, its, parse_name(p, EXAMPLE));
        type.leaves += its->leaves;
        expect(p, ";", EXAMPLE);
    } while (!failed(p) && !accept(p, "}"));
    type.fields = first;
    type.head_bytes = idl_head_bytes(&type.dynamic, first);
    type.canonical = canonical_of(p->d, first);
    (void)intern(p, type);
}

static void parse_modifiers(struct parser *p, struct idl_entry *e)
{
    const bool runs = e->role != IDL_EVENT && e->role != IDL_ERROR;
    const size_t last = e->role == IDL_FUNCTION ? IDL_PURE : IDL_PAYABLE;
    e->anonymous = e->role == IDL_EVENT && accept(p, "anonymous");
    for (bool more = runs; more;) {
        more = accept(p, "external") || accept(p, "public");
        for (size_t i = IDL_PAYABLE; i <= last && e->mutability == IDL_NONPAYABLE; i++) {
            if (accept(p, IDL_MUTABILITIES[i])) {
                e->mutability = (enum idl_mutability)i;
                more = true;
            }
        }
    }
    if (e->role == IDL_FUNCTION && accept(p, "returns"))
        e->outputs = parse_parameters(p, false);
}

static void check_entry(struct parser *p, const struct idl_entry *e)
{
    uint32_t topics = !e->anonymous;
    for (const struct idl_field *f = e->inputs; f != NULL; f = f->next) {
        topics += f->indexed;
        for (const struct idl_field *o = e->outputs; o != NULL; o = o->next) {
            if (f->name[0] != '\0' && strcmp(f->name, o->name) == 0)
                complain(p, e->line, "\"%s\" is there twice\nRename one of them", f->name);
        }
    }
    if (topics > 4)
        complain(p, e->line, "%s has too many indexed values\nIndex at most %d", e->name,
                 3 + e->anonymous);
    if (e->role >= IDL_RECEIVE && e->inputs != NULL)
        complain(p, e->line, "%s has no parameters\nWrite %s() external", e->name, e->name);
    if (e->role == IDL_RECEIVE && e->mutability != IDL_PAYABLE)
        complain(p, e->line, "receive must be payable\nWrite receive() external payable");
    for (const struct idl_entry *o = p->d->entries; o != NULL; o = o->next) {
        if (o->role == e->role && (e->role >= IDL_CONSTRUCTOR || td_hash_eq(&o->topic, &e->topic)))
            complain(p, e->line, "line %u has %.80s already\nRemove one", o->line, o->signature);
        if (o->role == e->role && e->role == IDL_FUNCTION && o->selector == e->selector)
            complain(p, e->line, "%.80s has the selector of %.80s in line %u\nRename one",
                     e->signature, o->signature, o->line);
    }
    if (++p->entry_count > DECLARATIONS_MAX)
        complain(p, e->line, "more than %u declarations\nSplit the file", DECLARATIONS_MAX);
}

static void parse_entry(struct parser *p, enum idl_role role)
{
    struct idl_entry *e = allocate(p->d, sizeof *e), **end = &p->d->entries;
    *e = (struct idl_entry){.role = role, .name = IDL_ROLES[role], .line = p->line_before};
    if (role < IDL_CONSTRUCTOR) {
        e->name = parse_name(p, idl_text(p->d, "%s name(uint256 amount);", e->name));
        check_name(p, e->name, e);
    }
    e->inputs = parse_parameters(p, role == IDL_EVENT);
    parse_modifiers(p, e);
    if (sees(p, "{"))
        complain(p, p->line, "a description has no bodies\nEnd the declaration with \";\"");
    if (!accept(p, ";") && p->line == p->line_before && !sees(p, "") && !sees(p, "}"))
        miss(p, "\";\"",
             role == IDL_FUNCTION ? "function f(uint256 a) external view returns (bool);"
                                  : idl_text(p->d, "%s%s(uint256 a);", IDL_ROLES[role],
                                             role < IDL_CONSTRUCTOR ? " Name" : ""));
    e->signature = idl_text(p->d, "%s%s", e->name, canonical_of(p->d, e->inputs));
    td_keccak256(&e->topic, e->signature, strlen(e->signature));
    for (size_t i = 0; i < 4; i++)
        e->selector = e->selector << 8 | e->topic.b[i];
    check_entry(p, e);
    p->d->takes_ether = p->d->takes_ether || e->mutability == IDL_PAYABLE;

    /* Overloads are numbered in their order.  A function may not hide receive or its like. */
    const char *symbol = snake_case(p->d, e->name);
    uint32_t copies =
        1u + (role == IDL_FUNCTION && is_among(symbol, " constructor receive fallback "));
    e->symbol = copies > 1 ? idl_text(p->d, "%s_2", symbol) : symbol;
    while (*end != NULL) {
        const bool taken = (*end)->role == role && strcmp((*end)->symbol, e->symbol) == 0;
        e->symbol = taken ? idl_text(p->d, "%s_%u", symbol, ++copies) : e->symbol;
        end = taken ? &p->d->entries : &(*end)->next;
    }
    *end = e;
}

static void parse_declaration(struct parser *p)
{
    for (size_t role = 0; role < COUNT(IDL_ROLES); role++) {
        if (accept(p, IDL_ROLES[role])) {
            parse_entry(p, (enum idl_role)role);
            return;
        }
    }
    if (accept(p, "struct"))
        parse_struct(p);
    else if (sees(p, "enum"))
        complain(p, p->line, "a description has no enums\nUse uint8, as the ABI does");
    else if (sees(p, "[") || sees(p, "{"))
        complain(p, p->line, "this is JSON\nConvert an ABI file with `cast interface`");
    else if (!accept(p, ";"))
        complain(p, p->line,
                 "\"%s\" begins no declaration\nBegin with function, event, error, struct, "
                 "constructor, receive or fallback",
                 p->token);
}

/* An interface's frame is accepted, so that one can be pasted. */
static void parse_file(struct parser *p)
{
    static const char EXAMPLE[] = "interface IToken { function f() external; }";
    bool named = false, open = false;
    for (advance(p); !sees(p, "");) {
        if (accept(p, "pragma")) {
            while (p->line == p->line_before && !sees(p, "") && !accept(p, ";"))
                advance(p);
        } else if (accept(p, "interface")) {
            const char *name = parse_name(p, EXAMPLE);
            if (named)
                complain(p, p->line_before, "a second interface\nGive each its own file");
            p->d->interface = "";
            check_name(p, name, NULL);
            p->d->interface = name;
            expect(p, "{", EXAMPLE);
            named = open = true;
        } else if (open && accept(p, "}")) {
            open = false;
        } else {
            parse_declaration(p);
        }
    }
    if (open)
        miss(p, "\"}\"", EXAMPLE);
    if (p->d->entries == NULL)
        complain(p, 0, "it declares no function\nAdd one: function f(uint256 a) returns (bool);");
}

/* order_book gives IOrderBook. */
static const char *interface_of(struct idl *d, const char *symbol)
{
    char *name = allocate(d, strlen(symbol) + 2u), *end = name;
    *end++ = 'I';
    for (const char *at = symbol; *at != '\0'; at++) {
        if (*at != '_')
            *end++ = at == symbol || at[-1] == '_' ? (char)toupper((unsigned char)*at) : *at;
    }
    return name;
}

bool idl_parse(struct idl *d, const char *stem, struct td_bytes text)
{
    struct parser p = {.d = d, .line = 1};
    TD_ASSERT(text.len <= IDL_TEXT_BYTES_MAX);
    *d = (struct idl){.error_line = 0};
    if (td_mem_arena_new(&d->arena, ARENA_BYTES) != TD_OK) {
        complain(&p, 0, "out of memory");
        return false;
    }
    const char *encoding = td_text_begin(&text);
    const struct td_bytes trimmed = td_text_trim(text);
    if (trimmed.len > 0) /* with the space before it, whose lines count */
        p.rest = td_bytes_of(text.ptr, (size_t)(trimmed.ptr - text.ptr) + trimmed.len);
    else
        p.rest = td_bytes_of("", 0);
    d->stem = idl_text(d, "%s", stem);
    d->symbol = snake_case(d, stem);
    d->interface = interface_of(d, d->symbol);
    bool plain = isalpha((unsigned char)stem[0]) && strlen(stem) <= IDL_NAME_BYTES_MAX;
    for (const char *at = stem; *at != '\0'; at++)
        plain = plain && (isalnum((unsigned char)*at) || strchr("_-.", *at) != NULL);
    if (!plain || strcmp(d->symbol, "abi") == 0)
        complain(&p, 0, "its name cannot begin those of functions\nName it like order_book.idl");
    if (encoding != NULL)
        complain(&p, 0, "%s", encoding);
    parse_file(&p);
    return !failed(&p);
}

void idl_free(struct idl *d)
{
    td_mem_arena_free(&d->arena);
}
