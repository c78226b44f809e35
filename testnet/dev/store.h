/* Accounts, slots and codes with all their earlier values: a list that only grows at its end, so
 * that a snapshot is its length.
 *
 *     bucket of a key ─▶ newest entry ─▶ an older one of that bucket ─▶ ..
 *
 * Entries are added in order of height.  A zeroed store is empty. */
#pragma once

#include "executor/types.h"

enum dev_kind { DEV_ACCOUNT, DEV_SLOT, DEV_CODE, DEV_HEADER };

/* `word` is a slot, a code's hash or a block's number; what a kind does not use is zero. */
struct dev_key {
    uint32_t kind; /* enum dev_kind */
    struct td_addr addr;
    struct exec_u256 word;
};

union dev_value {
    struct exec_account account;
    struct exec_u256 slot;
    struct td_bytes bytes; /* of a code or header; owned by the store */
};

struct dev_entry {
    struct dev_key key;
    union dev_value value;
    uint64_t height;
    uint32_t older; /* number of an entry + 1, or 0 */
};

struct dev_store {
    struct dev_entry *entries;
    uint32_t *buckets;
    uint32_t count, cap;
};

/* Finds the value after block `height`, or NULL.  It is valid until the next change. */
const union dev_value *dev_store_find(const struct dev_store *s, const struct dev_key *key,
                                      uint64_t height);
/* Adds a value; `bytes` are copied.  TD_E_NOMEM changes nothing. */
TD_MUST_CHECK enum td_error dev_store_add(struct dev_store *s, const struct dev_key *key,
                                          union dev_value value, uint64_t height);
/* Forgets the entries beyond the first `count`, and those of blocks above `height`. */
void dev_store_cut(struct dev_store *s, uint32_t count, uint64_t height);
/* Frees all and leaves an empty store. */
void dev_store_reset(struct dev_store *s);
