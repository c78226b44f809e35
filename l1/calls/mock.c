#include "l1/calls/mock.h"

#include <string.h>

#include "base/core/assert.h"

enum opcode {
    EQ = 0x14,
    SHR = 0x1c,
    CALLDATALOAD = 0x35,
    CODECOPY = 0x39,
    MSTORE = 0x52,
    JUMPI = 0x57,
    JUMPDEST = 0x5b,
    PUSH0 = 0x5f,
    PUSH1 = 0x60,
    PUSH4 = 0x63,
    DUP1 = 0x80,
    RETURN = 0xf3,
    REVERT = 0xfd,
};

/* Offsets in the code. */
#define ANSWER 37u
#define KEY_HASH (NODE_L1_MOCK_BYTES - TD_HASH_BYTES)

void node_l1_mock_code(uint8_t out[NODE_L1_MOCK_BYTES], const struct td_hash *key_hash)
{
    const struct td_hash p = l1_abi_id(&ABI_VERIFIER_PROVEN);
    const struct td_hash h = l1_abi_id(&ABI_VERIFIER_PROGRAM_HASH);
    /* clang-format off */
    const uint8_t code[] = {
        /* The selector. */
        PUSH0, CALLDATALOAD, PUSH1, 224, SHR,
        /* proven returns true. */
        PUSH1, 1, PUSH0, MSTORE,
        DUP1, PUSH4, p.b[0], p.b[1], p.b[2], p.b[3], EQ, PUSH1, ANSWER, JUMPI,
        /* programHash returns the word behind the code. */
        PUSH1, 32, PUSH1, KEY_HASH, PUSH0, CODECOPY,
        PUSH4, h.b[0], h.b[1], h.b[2], h.b[3], EQ, PUSH1, ANSWER, JUMPI,
        /* Any other call reverts. */
        PUSH0, PUSH0, REVERT,
        /* ANSWER: the first word of memory. */
        JUMPDEST, PUSH1, 32, PUSH0, RETURN,
    };
    /* clang-format on */
    _Static_assert(sizeof code == KEY_HASH, "the hash follows the code");
    TD_ASSERT(code[ANSWER] == JUMPDEST);
    memcpy(out, code, sizeof code);
    memcpy(out + KEY_HASH, key_hash->b, TD_HASH_BYTES);
}

enum td_error node_l1_read_mock(const struct node_l1_at *at, const struct td_addr *verifier,
                                bool *out)
{
    uint8_t there[NODE_L1_MOCK_BYTES], mock[NODE_L1_MOCK_BYTES];
    size_t len = 0;
    node_l1_mock_code(mock, &(struct td_hash){{0}});
    const enum td_error err = l1_rpc_code(at->rpc, verifier, &at->head, there, sizeof there, &len);
    *out = err == TD_OK && len == sizeof there && memcmp(there, mock, KEY_HASH) == 0;
    return err == TD_E_NOSPACE ? TD_OK : err; /* a real verifier is longer */
}
