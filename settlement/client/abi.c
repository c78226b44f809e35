#include "settlement/client/abi.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"

#define WORD ((size_t)L1_ABI_WORD)

static const uint8_t ZEROS[WORD];

/* The layout of every generated `struct abi_T_list`. */
struct list {
    const uint8_t *items;
    size_t count;
};

struct td_hash l1_abi_word_of_u64(uint64_t number)
{
    struct td_hash word;
    const struct td_wei wide = td_wei_of_u64(number);
    td_wei_encode(word.b, &wide);
    return word;
}

struct td_hash l1_abi_word_of_addr(const struct td_addr *address)
{
    struct td_hash word = {{0}};
    memcpy(word.b + WORD - TD_ADDR_BYTES, address->b, TD_ADDR_BYTES);
    return word;
}

struct td_addr l1_abi_addr_of_word(const struct td_hash *word)
{
    struct td_addr address;
    memcpy(address.b, word->b + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    return address;
}

struct td_hash l1_abi_id(const struct l1_abi_entry *entry)
{
    struct td_hash id;
    td_keccak256(&id, entry->signature, strlen(entry->signature));
    return id;
}

bool l1_abi_is_call(const struct l1_abi_entry *function, struct td_bytes calldata)
{
    const struct td_hash id = l1_abi_id(function);
    return calldata.len >= L1_ABI_SELECTOR && memcmp(calldata.ptr, id.b, L1_ABI_SELECTOR) == 0;
}

bool l1_abi_is_event(const struct l1_abi_entry *event, const struct l1_log *log)
{
    const struct td_hash id = l1_abi_id(event);
    uint32_t topics = 1;
    for (uint32_t i = 0; event->inputs != NULL && i < event->inputs->count; i++)
        topics += event->inputs->fields[i].indexed ? 1u : 0u;
    return log->topic_count == topics && td_hash_eq(&log->topics[0], &id);
}

/* Member i of a tuple, array or list. */
static struct l1_abi_field member(const struct l1_abi_type *type, size_t i, size_t *offset)
{
    const struct l1_abi_field field = type->fields[type->kind == L1_ABI_TUPLE ? i : 0];
    *offset = type->kind == L1_ABI_TUPLE ? field.offset : i * field.type->size;
    return field;
}

/* What it takes in the head of its tuple: a dynamic value has its offset there. */
static size_t head_bytes(const struct l1_abi_type *type)
{
    return (type->words > 0 ? type->words : 1u) * WORD;
}

/* ---- encoding.  Recursion here and below is as deep as the generated types. */

static void put_number(struct td_writer *w, uint64_t number)
{
    const struct td_hash word = l1_abi_word_of_u64(number);
    td_put_hash(w, &word);
}

static void put_members(struct td_writer *w, const struct l1_abi_type *type, const uint8_t *values,
                        size_t count)
{
    const size_t start = w->len;
    size_t offset;
    for (size_t i = 0; i < count; i++) {
        const struct l1_abi_type *its = member(type, i, &offset).type;
        if (its->words > 0)
            l1_abi_encode(w, its, values + offset);
        else
            put_number(w, 0);
    }
    for (size_t i = 0, head = start; i < count && w->err == TD_OK; i++) {
        const struct l1_abi_type *its = member(type, i, &offset).type;
        if (its->words == 0) {
            const struct td_hash tail = l1_abi_word_of_u64(w->len - start);
            memcpy(w->ptr + head, tail.b, WORD);
            l1_abi_encode(w, its, values + offset);
        }
        head += head_bytes(its);
    }
}

static void put_padded(struct td_writer *w, const void *bytes, size_t len)
{
    td_put_bytes(w, bytes, len);
    td_put_bytes(w, ZEROS, (WORD - len % WORD) % WORD);
}

void l1_abi_encode(struct td_writer *w, const struct l1_abi_type *type, const void *value)
{
    struct td_hash word;
    struct td_bytes bytes;
    struct list list;
    switch (type->kind) {
    case L1_ABI_UINT:
        put_number(w, type->size == 1   ? *(const uint8_t *)value
                      : type->size == 2 ? *(const uint16_t *)value
                      : type->size == 4 ? *(const uint32_t *)value
                                        : *(const uint64_t *)value);
        return;
    case L1_ABI_WIDE:
        td_wei_encode(word.b, value);
        td_put_hash(w, &word);
        return;
    case L1_ABI_BOOL:
        put_number(w, *(const bool *)value);
        return;
    case L1_ABI_ADDRESS:
        word = l1_abi_word_of_addr(value);
        td_put_hash(w, &word);
        return;
    case L1_ABI_FIXED:
        put_padded(w, value, type->count);
        return;
    case L1_ABI_BYTES:
        bytes = *(const struct td_bytes *)value;
        put_number(w, bytes.len);
        put_padded(w, bytes.ptr, bytes.len);
        return;
    case L1_ABI_LIST:
        memcpy(&list, value, sizeof list);
        put_number(w, list.count);
        put_members(w, type, list.items, list.count);
        return;
    case L1_ABI_ARRAY:
    case L1_ABI_TUPLE:
        put_members(w, type, value, type->count);
        return;
    }
}

void l1_abi_encode_call(struct td_writer *w, const struct l1_abi_entry *function,
                        const void *arguments)
{
    if (function->signature != NULL) {
        const struct td_hash id = l1_abi_id(function);
        td_put_bytes(w, id.b, L1_ABI_SELECTOR);
    }
    if (function->inputs != NULL)
        l1_abi_encode(w, function->inputs, arguments);
}

/* ---- decoding.  False: malformed. */

struct decoder {
    struct l1_abi_room room;
    size_t used;                  /* of the room */
    bool copies;                  /* `bytes` go to the room */
    bool out_of_range;            /* some word was */
    const struct td_hash *topics; /* of the indexed fields that are still to come */
};

static bool get(struct decoder *d, const struct l1_abi_type *type, void *out, struct td_bytes in);

static struct td_bytes behind(struct td_bytes in, size_t skipped)
{
    return td_bytes_of(in.ptr + skipped, in.len - skipped);
}

/* The offset or length that `in` begins with. */
static bool get_size(size_t *out, struct td_bytes in, size_t most)
{
    struct td_wei size;
    if (in.len < WORD)
        return false;
    td_wei_decode(&size, in.ptr);
    *out = (size_t)size.limb[0];
    return l1_abi_u64(size) <= most;
}

/* count > 0.  NULL: the room is used up. */
static uint8_t *take_room(struct decoder *d, size_t count, size_t size, size_t align)
{
    const size_t start = (d->used + align - 1u) / align * align;
    if (start > d->room.len || count > (d->room.len - start) / size)
        return NULL;
    d->used = start + count * size;
    return (uint8_t *)d->room.ptr + start;
}

/* A member that its tuple's head has at `head`. */
static bool get_member(struct decoder *d, const struct l1_abi_type *type, void *out,
                       struct td_bytes tuple, size_t head)
{
    size_t at = head;
    return head <= tuple.len &&
           (type->words > 0 || get_size(&at, behind(tuple, head), tuple.len)) &&
           get(d, type, out, behind(tuple, at));
}

static bool get_members(struct decoder *d, const struct l1_abi_type *type, uint8_t *out,
                        size_t count, struct td_bytes in)
{
    for (size_t i = 0, head = 0, offset; i < count; i++) {
        const struct l1_abi_field field = member(type, i, &offset);
        if (field.indexed ? !get(d, field.type, out + offset, td_bytes_of(d->topics++, WORD))
                          : !get_member(d, field.type, out + offset, in, head))
            return false;
        head += field.indexed ? 0 : head_bytes(field.type);
    }
    return true;
}

static bool get_bytes(struct decoder *d, struct td_bytes *out, struct td_bytes in)
{
    size_t len;
    if (!get_size(&len, in, in.len - WORD))
        return false;
    *out = td_bytes_of(in.ptr + WORD, len);
    if (!d->copies)
        return true;
    uint8_t *copy = len > 0 ? take_room(d, len, 1, 1) : NULL;
    if (copy != NULL)
        memcpy(copy, out->ptr, len);
    out->ptr = copy;
    return copy != NULL || len == 0;
}

static bool get_list(struct decoder *d, const struct l1_abi_type *type, void *out,
                     struct td_bytes in)
{
    const struct l1_abi_type *item = type->fields[0].type;
    size_t count;
    if (!get_size(&count, in, (in.len - WORD) / head_bytes(item)))
        return false;
    uint8_t *items = count > 0 ? take_room(d, count, item->size, item->align) : NULL;
    memcpy(out, &(struct list){items, count}, sizeof(struct list));
    return count == 0 || (items != NULL && get_members(d, type, items, count, behind(in, WORD)));
}

static void get_word(struct decoder *d, const struct l1_abi_type *type, void *out,
                     const uint8_t word[WORD])
{
    const size_t padding = WORD - type->count;
    const bool left = type->kind == L1_ABI_FIXED;
    const bool fits = memcmp(left ? word + type->count : word, ZEROS, padding) == 0;
    struct td_wei wide;
    td_wei_decode(&wide, word);
    const uint64_t number = fits ? wide.limb[0] : UINT64_MAX;
    d->out_of_range = d->out_of_range || !fits || (type->kind == L1_ABI_BOOL && number > 1);
    if (left || type->kind == L1_ABI_ADDRESS)
        memcpy(out, left ? word : word + padding, type->count);
    else if (type->kind == L1_ABI_WIDE)
        *(struct td_wei *)out = wide;
    else if (type->kind == L1_ABI_BOOL)
        *(bool *)out = number != 0;
    else if (type->size == 1)
        *(uint8_t *)out = (uint8_t)number;
    else if (type->size == 2)
        *(uint16_t *)out = (uint16_t)number;
    else if (type->size == 4)
        *(uint32_t *)out = (uint32_t)number;
    else
        *(uint64_t *)out = number;
}

static bool get(struct decoder *d, const struct l1_abi_type *type, void *out, struct td_bytes in)
{
    if (type->kind == L1_ABI_TUPLE || type->kind == L1_ABI_ARRAY)
        return get_members(d, type, out, type->count, in);
    if (in.len < WORD)
        return false;
    if (type->kind == L1_ABI_BYTES)
        return get_bytes(d, out, in);
    if (type->kind == L1_ABI_LIST)
        return get_list(d, type, out, in);
    get_word(d, type, out, in.ptr);
    return true;
}

/* `alone`: `in` is a tuple whose only member has the type. */
static enum td_error decode(struct decoder d, const struct l1_abi_type *type, void *out,
                            struct td_bytes in, bool alone)
{
    in.ptr = in.len > 0 ? in.ptr : ZEROS; /* C allows no arithmetic on NULL */
    if (alone ? get_member(&d, type, out, in, 0) : get(&d, type, out, in))
        return d.out_of_range ? TD_E_RANGE : TD_OK;
    memset(out, 0, type->size);
    return TD_E_MALFORMED;
}

enum td_error l1_abi_decode(const struct l1_abi_type *type, void *out, struct td_bytes words,
                            struct l1_abi_room room)
{
    return decode((struct decoder){.room = room}, type, out, words, false);
}

bool l1_abi_decode_call(const struct l1_abi_entry *function, void *out, struct td_bytes calldata,
                        struct l1_abi_room room)
{
    return l1_abi_is_call(function, calldata) &&
           l1_abi_decode(function->inputs, out, behind(calldata, L1_ABI_SELECTOR), room) == TD_OK;
}

bool l1_abi_decode_event(const struct l1_abi_entry *event, void *out, const struct l1_log *log,
                         struct l1_abi_room room)
{
    const struct decoder d = {.room = room, .topics = &log->topics[1]};
    return l1_abi_is_event(event, log) && decode(d, event->inputs, out, log->data, false) == TD_OK;
}

/* ---- views */

struct l1_view l1_view_of(const struct l1_abi_entry *function, const void *arguments,
                          const struct l1_abi_type *result, bool several, void *out,
                          struct l1_abi_room room)
{
    struct l1_view view = {
        .function = function, .result = result, .several = several, .out = out, .room = room};
    struct td_writer w;
    td_writer_init(&w, view.calldata, sizeof view.calldata);
    l1_abi_encode_call(&w, function, arguments);
    TD_ASSERT(w.err == TD_OK); /* the generator has counted the arguments */
    view.len = w.len;
    return view;
}

enum td_error l1_view_decode(const struct l1_view *view, struct td_bytes result)
{
    if (view->result->words > 0 && result.len > head_bytes(view->result) && !view->may_be_longer)
        result.len = 0;
    return decode((struct decoder){.room = view->room, .copies = true}, view->result, view->out,
                  result, !view->several);
}

enum td_error l1_view_read(struct l1_rpc *rpc, const struct l1_head *at, const struct td_addr *to,
                           struct l1_view view)
{
    const struct l1_rpc_call call = {.to = *to, .data = td_bytes_of(view.calldata, view.len)};
    uint8_t result[L1_VIEW_RESULT_BYTES_MAX];
    size_t len = 0;
    const enum td_error err = l1_rpc_read(rpc, &call, at, result, sizeof result, &len);
    if (err == TD_E_NOSPACE)
        return l1_view_decode(&view, td_bytes_of(NULL, 0));
    if (err != TD_OK || len == 0)
        return err == TD_OK ? TD_E_NOTFOUND : err;
    return l1_view_decode(&view, td_bytes_of(result, len));
}
