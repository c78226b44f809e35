/* A contract's record whose hash is also the value of a slot, found by trying nonces. */
#pragma once

#include <criterion/criterion.h>
#include <string.h>

#include "chain/state/leaf_kind.h"

static inline struct exec_diff_record ambiguous_record(void)
{
    return (struct exec_diff_record){
        .is_account = true, .account = {.nonce = 3576535, .code_hash = {{1}}, .code_bytes = 1}};
}

/* Code that stores that value in slot 0: PUSH32, PUSH1 0, SSTORE.  Returns the value. */
#define AMBIGUOUS_CODE_BYTES 36u
static inline struct exec_u256 ambiguous_code(uint8_t out[AMBIGUOUS_CODE_BYTES])
{
    struct exec_u256 value;
    cr_assert(node_leaf_as_slot(&value, &(struct node_leaf){.record = ambiguous_record()}));
    out[0] = 0x7f;
    exec_u256_to_be(out + 1, &value);
    memcpy(out + 33, (const uint8_t[]){0x60, 0x00, 0x55}, 3);
    return value;
}
