#include "l1/deploy/artifact.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "common/json/json.h"

#define PREFIX_CHARS 2u /* "0x" */

const char *const NODE_L1_LIBRARY_NAMES[NODE_L1_LIBRARIES] = {"CommitLib", "ProofLib", "EraLib"};

static size_t place_bytes(const struct node_l1_place *p)
{
    return p->library ? TD_ADDR_BYTES : TD_HASH_BYTES;
}

/* `list` is [{"start": N, "length": N}, …]. */
static bool add_places(struct node_l1_artifact *a, const json_t *list, uint32_t index, bool library)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *start = json_object_get(json_array_get(list, i), "start");
        const json_int_t offset = json_is_integer(start) ? json_integer_value(start) : -1;
        const struct node_l1_place p = {(uint32_t)offset, index, library};
        if (a->place_count == NODE_L1_PLACES_MAX || offset < 0 ||
            (size_t)offset + place_bytes(&p) > a->len)
            return false;
        a->places[a->place_count++] = p;
    }
    return true;
}

/* By file, then by library. */
static bool read_links(struct node_l1_artifact *a, json_t *files)
{
    const char *file, *name;
    json_t *libraries, *list;
    json_object_foreach(files, file, libraries)
    {
        json_object_foreach(libraries, name, list)
        {
            uint32_t i = 0;
            while (i < NODE_L1_LIBRARIES && strcmp(name, NODE_L1_LIBRARY_NAMES[i]) != 0)
                i++;
            if (i == NODE_L1_LIBRARIES || !add_places(a, list, i, true))
                return false;
        }
    }
    return true;
}

/* The keys are ids of the syntax tree, which ascend through a source file. */
static bool read_immutables(struct node_l1_artifact *a, json_t *variables)
{
    const char *id, *other;
    json_t *list, *unused;
    if (json_object_size(variables) > NODE_L1_IMMUTABLES_MAX)
        return false;
    a->immutable_count = (uint32_t)json_object_size(variables);
    json_object_foreach(variables, id, list)
    {
        uint32_t rank = 0;
        json_object_foreach(variables, other, unused)
        {
            rank += strtoull(other, NULL, 10) < strtoull(id, NULL, 10) ? 1u : 0u;
        }
        if (!add_places(a, list, rank, false))
            return false;
    }
    return true;
}

static bool read_code(struct node_l1_artifact *a, const json_t *section)
{
    const json_t *object = json_object_get(section, "object");
    const size_t chars = json_string_length(object);
    a->len = chars > PREFIX_CHARS ? (chars - PREFIX_CHARS) / 2u : 0;
    a->place_count = 0;
    if (a->len == 0 || !read_links(a, json_object_get(section, "linkReferences")) ||
        !read_immutables(a, json_object_get(section, "immutableReferences")))
        return false;
    char *hex = malloc(chars);
    if (hex == NULL)
        return false;
    memcpy(hex, json_string_value(object), chars);
    /* A library's placeholder is no hex. */
    for (uint32_t i = 0; i < a->place_count; i++)
        memset(hex + PREFIX_CHARS + (size_t)2 * a->places[i].offset, '0',
               2u * place_bytes(&a->places[i]));
    const enum td_error err =
        td_hex_decode(a->code, sizeof a->code, &a->len, TD_HEX_PREFIXED, hex, chars);
    free(hex);
    return err == TD_OK;
}

enum td_error node_l1_artifact_load(struct node_l1_artifact *out, const char *folder,
                                    const char *source, const char *name,
                                    enum node_l1_code_kind kind,
                                    char text[NODE_L1_ARTIFACT_TEXT_BYTES])
{
    char path[4096];
    json_error_t where;
    snprintf(path, sizeof path, "%s/%s.sol/%s.json", folder, source, name);
    json_t *root = node_json_load_file(path, 0, &where);
    const char *section = kind == NODE_L1_CREATION_CODE ? "bytecode" : "deployedBytecode";
    const enum td_error err = root == NULL                                     ? TD_E_NOTFOUND
                              : read_code(out, json_object_get(root, section)) ? TD_OK
                                                                               : TD_E_MALFORMED;
    if (err != TD_OK)
        snprintf(text, NODE_L1_ARTIFACT_TEXT_BYTES, "%.200s: %s", path,
                 root == NULL ? where.text : "no contract that can be deployed");
    json_decref(root);
    return err;
}

void node_l1_artifact_link(struct node_l1_artifact *a,
                           const struct td_addr libraries[NODE_L1_LIBRARIES])
{
    for (uint32_t i = 0; i < a->place_count; i++)
        if (a->places[i].library)
            memcpy(a->code + a->places[i].offset, libraries[a->places[i].index].b, TD_ADDR_BYTES);
}

static uint8_t *value_of(struct node_l1_filling *f, const struct node_l1_place *p)
{
    return p->library ? f->libraries[p->index].b : f->immutables[p->index].b;
}

bool node_l1_artifact_matches(const struct node_l1_artifact *a, struct node_l1_filling *out,
                              struct td_bytes code)
{
    uint8_t filled[NODE_L1_CODE_BYTES_MAX];
    memset(out, 0, sizeof *out);
    if (code.len != a->len)
        return false;
    memcpy(filled, a->code, a->len);
    for (const struct node_l1_place *p = a->places; p < a->places + a->place_count; p++)
        memcpy(value_of(out, p), code.ptr + p->offset, place_bytes(p));
    for (const struct node_l1_place *p = a->places; p < a->places + a->place_count; p++)
        memcpy(filled + p->offset, value_of(out, p), place_bytes(p));
    return memcmp(filled, code.ptr, a->len) == 0;
}
