#define _DEFAULT_SOURCE /* scandir */
#include "node/run/abis.h"

#include <dirent.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/core/keccak.h"
#include "common/json/json.h"
#include "home/options.h"

#define DEPTH_MAX 32u             /* of folders, which links can make endless, and of tuples */
#define SIGNATURE_BYTES_MAX 8192u /* Seaport's longest has about 600 */
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_$"

struct reader {
    json_t *found; /* the signatures, by what tells them apart */
    char *why;
    const char *path;
    size_t entry; /* of that file, from 1; 0: none yet */
    bool skipped; /* the entry cannot be decoded, and that is no mistake */
    char signature[SIGNATURE_BYTES_MAX];
    size_t len;
};

/* Returns false. */
__attribute__((format(printf, 2, 3))) static bool refuse(struct reader *r, const char *format, ...)
{
    char entry[32] = "", cause[256];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(cause, sizeof cause, format, args);
    va_end(args);
    if (r->entry > 0)
        (void)snprintf(entry, sizeof entry, "entry %zu: ", r->entry);
    (void)snprintf(r->why, NODE_ABIS_WHY_BYTES, "%.440s: %s%s", r->path, entry, cause);
    return false;
}

/* ---- one entry */

static bool append(struct reader *r, const char *text)
{
    const size_t len = strlen(text);
    if (len >= sizeof r->signature - r->len)
        return refuse(r, "its signature is longer than %u bytes", SIGNATURE_BYTES_MAX);
    memcpy(r->signature + r->len, text, len + 1u);
    r->len += len;
    return true;
}

/* `otherwise` if the member is missing; NULL if it is no string. */
static const char *text_of(const json_t *object, const char *key, const char *otherwise)
{
    const json_t *value = json_object_get(object, key);
    return value == NULL ? otherwise : json_string_value(value);
}

static bool is_name(const char *text)
{
    return text != NULL && text[strspn(text, LETTERS DIGITS)] == '\0';
}

/* Whether `type` is `stem` and a multiple of `step`, up to 32 steps. */
static bool is_sized(const char *type, const char *stem, unsigned long step)
{
    const size_t len = strlen(stem);
    char *end;
    if (strncmp(type, stem, len) != 0 || type[len] < '1' || type[len] > '9')
        return false;
    const unsigned long size = strtoul(type + len, &end, 10);
    return *end == '\0' && size % step == 0 && size <= 32u * step;
}

static bool is_element(const char *type)
{
    static const char *const PLAIN[] = {"address", "bool", "bytes", "function", "string", "tuple"};
    for (size_t i = 0; i < sizeof PLAIN / sizeof PLAIN[0]; i++)
        if (strcmp(type, PLAIN[i]) == 0)
            return true;
    return is_sized(type, "uint", 8) || is_sized(type, "int", 8) || is_sized(type, "bytes", 1);
}

/* Whether `text` is like "[][3]". */
static bool is_dimensions(const char *text)
{
    while (text[0] == '[' && text[1] != '0' && text[1u + strspn(text + 1, DIGITS)] == ']')
        text = strchr(text, ']') + 1;
    return text[0] == '\0';
}

static bool read_inputs(struct reader *r, json_t *out, const json_t *inputs, unsigned depth);

static bool read_input(struct reader *r, json_t *out, const json_t *input, unsigned depth)
{
    const char *type = text_of(input, "type", NULL), *name = text_of(input, "name", "");
    const json_t *indexed = json_object_get(input, "indexed");
    char element[32];
    if (type == NULL)
        return refuse(r, "an input has no \"type\"");
    if (!is_name(name))
        return refuse(r, "an input's \"name\" is no identifier");
    if (indexed != NULL && !json_is_boolean(indexed))
        return refuse(r, "\"indexed\" must be true or false");
    const char *dimensions = type + strcspn(type, "[");
    (void)snprintf(element, sizeof element, "%.*s", (int)(dimensions - type), type);
    if (strcmp(element, "uint") == 0 || strcmp(element, "int") == 0)
        memcpy(element + strlen(element), "256", sizeof "256");
    if (!is_element(element) || !is_dimensions(dimensions)) {
        /* Compilers write such types: a library's enums and contracts, and Vyper's decimals. */
        r->skipped =
            json_object_get(input, "internalType") != NULL || strstr(type, "fixed") != NULL;
        return refuse(r, "\"%.60s\" is no ABI type", type);
    }
    json_t *copy = json_pack("{s:s+, s:s, s:b}", "type", element, dimensions, "name", name,
                             "indexed", json_is_true(indexed));
    if (json_array_append_new(out, copy) != 0)
        return refuse(r, "%s", strerror(ENOMEM));
    if (strcmp(element, "tuple") != 0)
        return append(r, element) && append(r, dimensions);
    const json_t *components = json_object_get(input, "components");
    if (json_array_size(components) == 0 || depth == DEPTH_MAX)
        return refuse(r, "a tuple has no \"components\", or is nested too deeply");
    (void)json_object_set_new(copy, "components", json_array());
    return read_inputs(r, json_object_get(copy, "components"), components, depth + 1u) &&
           append(r, dimensions);
}

/* Appends copies of the inputs to `out`, and their types in parentheses to the signature. */
static bool read_inputs(struct reader *r, json_t *out, const json_t *inputs, unsigned depth)
{
    bool good = append(r, "(");
    for (size_t i = 0; good && i < json_array_size(inputs); i++)
        good = append(r, i > 0 ? "," : "") && read_input(r, out, json_array_get(inputs, i), depth);
    return good && append(r, ")");
}

/* Keeps the first of equal entries.  ERC-20's and ERC-721's events differ only in their topics. */
static bool keep(struct reader *r, const char *type, const char *name, json_t *inputs)
{
    struct td_hash hash;
    td_keccak256(&hash, r->signature, r->len);
    bool good = append(r, type);
    for (size_t i = 0; good && i < json_array_size(inputs); i++)
        good = append(r, json_is_true(json_object_get(json_array_get(inputs, i), "indexed")) ? "*"
                                                                                             : "-");
    if (!good || json_object_get(r->found, r->signature) != NULL)
        return good;
    json_t *digits = node_json_hex(td_bytes_of(hash.b, strcmp(type, "event") == 0 ? 32u : 4u));
    json_t *entry = json_pack("{s:s, s:o, s:s, s:O}", "type", type, "hash", digits, "name", name,
                              "inputs", inputs);
    return json_object_set_new(r->found, r->signature, entry) == 0 ||
           refuse(r, "%s", strerror(ENOMEM));
}

static bool read_entry(struct reader *r, const json_t *entry)
{
    const char *type = text_of(entry, "type", "function"), *name = text_of(entry, "name", "");
    const json_t *inputs = json_object_get(entry, "inputs");
    if (!json_is_object(entry) || type == NULL)
        return refuse(r, "expected an object like {\"type\": \"function\", \"name\": …}");
    if (strcmp(type, "constructor") == 0 || strcmp(type, "fallback") == 0 ||
        strcmp(type, "receive") == 0 || json_is_true(json_object_get(entry, "anonymous")))
        return true;
    if (strcmp(type, "function") != 0 && strcmp(type, "event") != 0 && strcmp(type, "error") != 0)
        return refuse(r, "its type \"%.40s\" is not function, event or error", type);
    if (!is_name(name) || name[0] == '\0')
        return refuse(r, "its \"name\" is missing, or is no identifier");
    if (!json_is_array(inputs))
        return refuse(r, "%.80s has no list of \"inputs\"", name);
    json_t *copies = json_array();
    r->len = 0;
    r->skipped = false;
    const bool good =
        append(r, name) && read_inputs(r, copies, inputs, 0) && keep(r, type, name, copies);
    json_decref(copies);
    return good || r->skipped;
}

/* ---- files */

static bool read_file(struct reader *r)
{
    json_error_t error;
    json_t *root = node_json_load_file(r->path, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    if (root == NULL)
        return refuse(r, "line %d, column %d: %s", error.line, error.column, error.text);
    const json_t *abi = json_is_array(root) ? root : json_object_get(root, "abi");
    /* The artifact of a Yul contract has no ABI. */
    bool good = json_is_array(abi) || (abi == NULL && json_object_get(root, "bytecode") != NULL) ||
                refuse(r, "neither an ABI, which is a JSON list, nor an artifact with one as "
                          "\"abi\"; move it out of the folder");
    for (r->entry = 1; good && r->entry <= json_array_size(abi); r->entry++)
        good = read_entry(r, json_array_get(abi, r->entry - 1u));
    r->entry = 0;
    json_decref(root);
    return good;
}

static bool ends_with(const char *text, const char *end)
{
    return strlen(text) >= strlen(end) && strcasecmp(text + strlen(text) - strlen(end), end) == 0;
}

static int is_wanted(const struct dirent *e)
{
    return e->d_name[0] != '.' && strcmp(e->d_name, "build-info") != 0 &&
           !ends_with(e->d_name, ".dbg.json") && !ends_with(e->d_name, ".metadata.json");
}

static bool read_path(struct reader *r, const char *path, unsigned depth)
{
    const bool named = depth == 0 || ends_with(path, ".json") || ends_with(path, ".abi");
    struct dirent **names;
    struct stat st;
    r->path = path;
    if (stat(path, &st) != 0)
        return !named || refuse(r, "%s", strerror(errno));
    if (!S_ISDIR(st.st_mode))
        return !named || (S_ISREG(st.st_mode) ? read_file(r) : refuse(r, "not a regular file"));
    if (depth == DEPTH_MAX)
        return refuse(r, "folders are nested too deeply; does a link lead in a circle?");
    const int count = scandir(path, &names, is_wanted, alphasort);
    if (count < 0)
        return refuse(r, "%s", strerror(errno));
    bool good = true;
    for (int i = 0; i < count; i++) {
        char inner[NODE_PATH_BYTES + sizeof names[i]->d_name]; /* stat has bounded `path` */
        (void)snprintf(inner, sizeof inner, "%s/%s", path, names[i]->d_name);
        good = good && read_path(r, inner, depth + 1u);
        r->path = path;
        free(names[i]);
    }
    free((void *)names);
    return good;
}

json_t *node_abis_read(const char *path, char why[NODE_ABIS_WHY_BYTES])
{
    struct reader r = {.found = json_object(), .why = why};
    const char *key;
    json_t *entry;
    (void)snprintf(why, NODE_ABIS_WHY_BYTES, "%s", strerror(ENOMEM));
    json_t *list = read_path(&r, path, 0) ? json_array() : NULL;
    json_object_foreach(r.found, key, entry)
    {
        (void)json_array_append(list, entry);
    }
    json_decref(r.found);
    return list;
}
