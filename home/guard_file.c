#include "home/guard_file.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "common/json/json.h"
#include "home/options.h"

static bool hex_is(const json_t *root, const char *name, const void *want, size_t len)
{
    uint8_t got[TD_HASH_BYTES];
    const char *text = json_string_value(json_object_get(root, name));
    return text != NULL &&
           td_hex_decode_fixed(got, len, TD_HEX_PREFIXED, text, strlen(text)) == TD_OK &&
           memcmp(got, want, len) == 0;
}

/* One slot; NULL or what is wrong with it.  f->bytes has half the file's length, so it holds
 * whatever all texts in it decode to. */
static const char *read_slot(struct node_guard_file *f, const char *name, const json_t *value,
                             size_t *used)
{
    uint64_t slot;
    size_t len = 0, digits = json_string_length(value);
    size_t most = digits / 2u < STORE_GUARD_BYTES_MAX ? digits / 2u : STORE_GUARD_BYTES_MAX;
    if (!node_cli_number(&slot, name, 0, STORE_GUARD_SLOTS - 1u) ||
        (name[0] == '0' && name[1] != '\0')) /* a second name for one slot */
        return "slots: expected numbers below 16";
    if (digits == 0 ||
        td_hex_decode(f->bytes + *used, most, &len, TD_HEX_PREFIXED, json_string_value(value),
                      digits) != TD_OK ||
        len == 0)
        return "slots: expected hex of 1 to 65536 bytes";
    f->items[f->count++] = (struct store_guard_item){.slot = (uint32_t)slot,
                                                     .bytes = td_bytes_of(f->bytes + *used, len)};
    *used += len;
    return NULL;
}

static const char *read_slots(struct node_guard_file *f, json_t *slots)
{
    const char *name, *wrong;
    json_t *value;
    size_t used = 0;
    bool record = false;
    if (!json_is_object(slots) || json_object_size(slots) > STORE_GUARD_SLOTS)
        return "slots: expected an object of at most 16";
    json_object_foreach(slots, name, value)
    {
        wrong = read_slot(f, name, value, &used);
        if (wrong != NULL)
            return wrong;
        const struct store_guard_item *item = &f->items[f->count - 1];
        if (item->slot != 0)
            continue;
        record = true;
        if (bft_guard_decode(&f->record, item->bytes.ptr, item->bytes.len) != TD_OK)
            return "slots.0: damaged, or no record of a guard";
    }
    return record ? NULL : "slots.0: the record is missing";
}

static const char *read_root(struct node_guard_file *f, const json_t *root,
                             const struct store_guard_identity *whose)
{
    const char *format = json_string_value(json_object_get(root, "format"));
    if (format == NULL || strcmp(format, "tandem-guard") != 0)
        return "not an exported sign guard";
    if (json_integer_value(json_object_get(root, "version")) != 1)
        return "of a version that this program does not know";
    if (!hex_is(root, "validator", whose->validator.b, TD_ADDR_BYTES))
        return "of another validator's key";
    if (!hex_is(root, "genesis", whose->genesis.b, TD_HASH_BYTES))
        return "of another chain";
    return read_slots(f, json_object_get(root, "slots"));
}

bool node_guard_file_read(struct node_guard_file *f, char why[160], struct td_bytes json,
                          const struct store_guard_identity *whose)
{
    json_error_t where;
    const char *wrong = "larger than any guard";
    *f = (struct node_guard_file){.count = 0};
    if (json.len <= NODE_GUARD_JSON_BYTES_MAX) {
        json_t *root = node_json_load(json, JSON_REJECT_DUPLICATES, &where);
        if (root == NULL) {
            snprintf(why, 160, ":%d:%d: %.100s", where.line, where.column, where.text);
            return false;
        }
        f->bytes = malloc(json.len / 2u + 1u);
        wrong = f->bytes == NULL ? "no memory for it" : read_root(f, root, whose);
        json_decref(root);
    }
    if (wrong == NULL)
        return true;
    node_guard_file_free(f);
    snprintf(why, 160, ": %s", wrong);
    return false;
}

void node_guard_file_free(struct node_guard_file *f)
{
    free(f->bytes);
    f->bytes = NULL;
    f->count = 0;
}
