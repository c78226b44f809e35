#include "chain/twin/twin.h"

#include <pthread.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "chain/twin/twin_code.h"
#include "executor/volition.h"

#define WORD_BYTES 32u
#define TOKEN_AT 507u /* in the code of its twin: the first place where the constructor puts it */

const char *const NODE_TWIN_RISKS[] = {
    "Off-chain funds have no forced exit: the validators can freeze them, but not take them.",
    "Without validators, they stay frozen until new ones get the data from a member or a node.",
    "Payees bear this risk until they move the money out, and need ordinary ether for gas.",
    "The risk extends to all that an off-chain contract holds, and to contracts that call one.",
    "A twin is a separate token, so an application may not accept it.",
    "Balances and payments stay public.",
    NULL};

static void put_code(struct node_twin *t, const char *const *lines)
{
    for (size_t len = 0; *lines != NULL; lines++, t->creation_len += len) {
        const enum td_error decoded = td_hex_decode(
            t->creation + t->creation_len, sizeof t->creation - WORD_BYTES - t->creation_len, &len,
            TD_HEX_BARE, *lines, strlen(*lines));
        TD_ASSERT(decoded == TD_OK);
    }
}

void node_twin_of(struct node_twin *out, const struct td_addr *token)
{
    *out = (struct node_twin){.creation_len = WORD_BYTES}; /* the salt is zero */
    put_code(out, td_addr_is_zero(token) ? ETHER_INIT_CODE : TOKEN_INIT_CODE);
    if (!td_addr_is_zero(token)) {
        out->creation_len += WORD_BYTES;
        memcpy(out->creation + out->creation_len - TD_ADDR_BYTES, token->b, TD_ADDR_BYTES);
    }
    out->address = exec_off_factory_creates(td_bytes_of(out->creation, out->creation_len));
}

/* A node asks for every payment that it admits, so the code is hashed only once. */
static struct td_addr ether_twin;
static struct td_keccak before_token; /* the init code of a token's twin, up to that address */

static void hash_code(void)
{
    struct node_twin twin;
    node_twin_of(&twin, &(struct td_addr){{0}});
    ether_twin = twin.address;
    node_twin_of(&twin, &(struct td_addr){{1}});
    td_keccak_init(&before_token);
    td_keccak_update(&before_token, twin.creation + WORD_BYTES,
                     twin.creation_len - WORD_BYTES - TD_ADDR_BYTES);
}

struct td_addr node_twin_address(const struct td_addr *token)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    uint8_t preimage[1u + TD_ADDR_BYTES + 2u * WORD_BYTES] = {0xff}; /* EIP-1014 */
    struct td_hash hash;
    struct td_addr address;
    const bool hashed = pthread_once(&once, hash_code) == 0;
    TD_ASSERT(hashed);
    if (td_addr_is_zero(token))
        return ether_twin;
    struct td_keccak k = before_token;
    td_keccak_update(&k, token->b, TD_ADDR_BYTES);
    td_keccak_final(&k, &hash);
    memcpy(preimage + 1, EXEC_OFF_FACTORY_ADDRESS.b, TD_ADDR_BYTES);
    memcpy(preimage + sizeof preimage - WORD_BYTES, hash.b, WORD_BYTES);
    td_keccak256(&hash, preimage, sizeof preimage);
    memcpy(address.b, hash.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
    return address;
}

bool node_twin_is_of_token(const struct td_addr *addr, struct td_bytes code)
{
    struct td_addr token;
    if (code.len != NODE_TWIN_TOKEN_CODE_BYTES)
        return false;
    memcpy(token.b, code.ptr + TOKEN_AT, TD_ADDR_BYTES);
    const struct td_addr twin = node_twin_address(&token);
    return td_addr_eq(addr, &twin);
}
