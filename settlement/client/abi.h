/* The codec behind the contracts' bindings, "settlement/bindings.h", which tools/bindings.py
 * generates into the build folder from settlement/abi.  Source: the Solidity ABI specification.
 *
 *     function Chain.f(A a)           abi_chain_f(w, a)                     writes calldata
 *                                     abi_chain_f_decode(&args, calldata)   false: not that call
 *     function Chain.constructor(A a) abi_chain_constructor(w, a)           without a selector
 *     view Chain.f(A a) returns (R)   abi_chain_f(a, &r)                    for l1_view_read
 *       ... returns (uint256)         abi_chain_f_u64(a, &number)           for counts and times
 *       ... returns (R r, S s)        abi_chain_f(a, &both)                 abi_chain_f_result
 *     event Chain.E(...)              abi_chain_e_event(&event, log)        false: not that event
 *     struct S(...), if static        abi_s_encode(w, s), abi_s_decode(&s, words)
 *     error E(...)                    ABI_ERROR_E                           its signature
 *
 * ABI_CHAIN_F and ABI_CHAIN_E_EVENT are their struct l1_abi_entry.  Arguments are passed by value,
 * a list as pointer and count.  Integers above 64 bits are struct td_wei, `bytes` and `string`
 * struct td_bytes.  A view with long or dynamic arguments has only the first form.
 *
 * 1. A changed signature gets a new name, abi_chain_f_v2, so its callers stop compiling.
 * 2. Decoders take any bytes.  Their work is bounded by the input's length and the room.
 * 3. A decoder of lists takes a room for their items, and the first list begins at its start.
 *    Decoded `bytes` borrow the input, except those of a view, which are copied to the room. */
#pragma once

#include "base/core/codec.h"
#include "settlement/client/rpc.h"

#define L1_ABI_WORD 32u
#define L1_ABI_SELECTOR 4u

/* ---- the generated tables */

enum l1_abi_kind {
    L1_ABI_UINT,
    L1_ABI_WIDE, /* struct td_wei */
    L1_ABI_BOOL,
    L1_ABI_ADDRESS,
    L1_ABI_FIXED, /* bytesN */
    L1_ABI_BYTES,
    L1_ABI_ARRAY, /* T[N] */
    L1_ABI_LIST,  /* T[] */
    L1_ABI_TUPLE,
};

struct l1_abi_type {
    enum l1_abi_kind kind;
    uint32_t size, align; /* of the C type */
    uint32_t words;       /* of its encoding; 0: dynamic */
    uint32_t count;       /* a value's bytes, an array's items, a tuple's fields */
    const struct l1_abi_field {
        const struct l1_abi_type *type;
        uint32_t offset; /* in the C struct */
        bool indexed;
    } * fields; /* [count] of a tuple; one for an array or list */
};

/* A function, constructor or event. */
struct l1_abi_entry {
    const char *signature;            /* "f(uint64)"; NULL for a constructor */
    const struct l1_abi_type *inputs; /* a tuple; NULL: none */
};

/* All of them, for tests: "function Chain.commit", "event Chain.Committed", ..., then NULL. */
extern const struct l1_abi_binding {
    const char *name;
    const struct l1_abi_entry *entry;
} ABI_BINDINGS[];

/* An event's first topic; a function's selector is its first four bytes. */
struct td_hash l1_abi_id(const struct l1_abi_entry *entry);
/* By the selector; by the first topic and the number of topics. */
bool l1_abi_is_call(const struct l1_abi_entry *function, struct td_bytes calldata);
bool l1_abi_is_event(const struct l1_abi_entry *event, const struct l1_log *log);

/* ---- what the bindings call.  `value`, `arguments` and `out` point to the type's C form. */

struct l1_abi_room {
    void *ptr; /* aligned for the items */
    size_t len;
};
#define L1_ABI_ROOM(array) ((struct l1_abi_room){(array), sizeof(array)})
#define L1_ABI_NO_ROOM ((struct l1_abi_room){NULL, 0})

/* w->err says whether there was space. */
void l1_abi_encode(struct td_writer *w, const struct l1_abi_type *type, const void *value);
void l1_abi_encode_call(struct td_writer *w, const struct l1_abi_entry *function,
                        const void *arguments);

/* Bytes behind the encoding are ignored.  TD_E_MALFORMED: it is cut short, or needs more room; *out
 * is then zero.  TD_E_RANGE: a word does not fit its type; *out is complete, with the largest value
 * for such a number and the significant bytes for an address. */
TD_MUST_CHECK enum td_error l1_abi_decode(const struct l1_abi_type *type, void *out,
                                          struct td_bytes words, struct l1_abi_room room);
/* False for another selector or topic, which leaves *out as it is, and for either error. */
bool l1_abi_decode_call(const struct l1_abi_entry *function, void *out, struct td_bytes calldata,
                        struct l1_abi_room room);
bool l1_abi_decode_event(const struct l1_abi_entry *event, void *out, const struct l1_log *log,
                         struct l1_abi_room room);

/* ---- views */

#define L1_VIEW_RESULT_BYTES_MAX 16448u /* the longest: a registry's 256 seats */

/* A call of a view function, and where its result goes.  It borrows `out` and the room. */
struct l1_view {
    const struct l1_abi_entry *function;
    const struct l1_abi_type *result;
    bool several;       /* `result` is the tuple of several results */
    bool may_be_longer; /* the caller sets it to ignore bytes behind a static result */
    void *out;
    struct l1_abi_room room;
    size_t len;
    uint8_t calldata[L1_ABI_SELECTOR + 6u * L1_ABI_WORD];
};

struct l1_view l1_view_of(const struct l1_abi_entry *function, const void *arguments,
                          const struct l1_abi_type *result, bool several, void *out,
                          struct l1_abi_room room);
/* As l1_abi_decode, but a static result must have exactly its length. */
TD_MUST_CHECK enum td_error l1_view_decode(const struct l1_view *view, struct td_bytes result);
/* Call it after the block `at`, and decode the result.  TD_E_NOTFOUND: it reverts or returns
 * nothing, as an account without code does.  Other errors are those of l1_view_decode and rpc.h;
 * only the former change *out. */
TD_MUST_CHECK enum td_error l1_view_read(struct l1_rpc *rpc, const struct l1_head *at,
                                         const struct td_addr *to, struct l1_view view);
/* Whether that error is the contract's answer, so that asking again is of no use. */
static inline bool l1_view_rejected(enum td_error err)
{
    return err == TD_E_NOTFOUND || err == TD_E_MALFORMED || err == TD_E_RANGE;
}

/* ---- single words: topics to filter by, storage slots, immutable variables */

struct td_hash l1_abi_word_of_u64(uint64_t number);
struct td_hash l1_abi_word_of_addr(const struct td_addr *address);
struct td_addr l1_abi_addr_of_word(const struct td_hash *word);
/* A uint256 as a count or a time; UINT64_MAX if it is larger. */
static inline uint64_t l1_abi_u64(struct td_wei v)
{
    return td_wei_is_u64(&v) ? v.limb[0] : UINT64_MAX;
}
