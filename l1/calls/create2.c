#include "l1/calls/create2.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "settlement/client/abi.h"

const struct td_addr NODE_L1_CREATE2_DEPLOYER = {{0x4e, 0x59, 0xb4, 0x48, 0x47, 0xb3, 0x79,
                                                  0x57, 0x85, 0x88, 0x92, 0x0c, 0xa7, 0x8f,
                                                  0xbf, 0x26, 0xc0, 0xb4, 0x95, 0x6c}};

void node_l1_created2(struct td_addr *out, const struct td_addr *creator,
                      const struct td_hash *salt, const struct td_hash *code_hash)
{
    static const uint8_t TAG = 0xff;
    struct td_keccak k;
    struct td_hash hash;
    td_keccak_init(&k);
    td_keccak_update(&k, &TAG, 1);
    td_keccak_update(&k, creator->b, TD_ADDR_BYTES);
    td_keccak_update(&k, salt->b, TD_HASH_BYTES);
    td_keccak_update(&k, code_hash->b, TD_HASH_BYTES);
    td_keccak_final(&k, &hash);
    *out = l1_abi_addr_of_word(&hash);
}

struct td_addr node_l1_created_by_deployer(struct td_bytes sent)
{
    struct td_hash salt, code;
    struct td_addr out;
    TD_ASSERT(sent.len >= L1_ABI_WORD);
    memcpy(salt.b, sent.ptr, L1_ABI_WORD);
    td_keccak256(&code, sent.ptr + L1_ABI_WORD, sent.len - L1_ABI_WORD);
    node_l1_created2(&out, &NODE_L1_CREATE2_DEPLOYER, &salt, &code);
    return out;
}

void node_l1_clone_code(uint8_t out[NODE_L1_CLONE_BYTES], const struct td_addr *template)
{
    static const uint8_t HEAD[] = {0x36, 0x3d, 0x3d, 0x37, 0x3d, 0x3d, 0x3d, 0x36, 0x3d, 0x73};
    static const uint8_t TAIL[] = {0x5a, 0xf4, 0x3d, 0x82, 0x80, 0x3e, 0x90, 0x3d,
                                   0x91, 0x60, 0x2b, 0x57, 0xfd, 0x5b, 0xf3};
    memcpy(out, HEAD, sizeof HEAD);
    memcpy(out + sizeof HEAD, template->b, TD_ADDR_BYTES);
    memcpy(out + sizeof HEAD + TD_ADDR_BYTES, TAIL, sizeof TAIL);
}

struct td_addr node_l1_clone_address(const struct td_addr *creator, const struct td_addr *template,
                                     const struct td_hash *salt)
{
    enum { LOADER_BYTES = 10 };
    uint8_t init[LOADER_BYTES + NODE_L1_CLONE_BYTES] = {0x3d, 0x60, 0x2d, 0x80, 0x60,
                                                        0x0a, 0x3d, 0x39, 0x81, 0xf3};
    struct td_hash code;
    struct td_addr out;
    node_l1_clone_code(init + LOADER_BYTES, template);
    td_keccak256(&code, init, sizeof init);
    node_l1_created2(&out, creator, salt, &code);
    return out;
}

struct td_addr node_l1_created_by(const struct td_addr *creator, uint8_t nonce)
{
    uint8_t rlp[3u + TD_ADDR_BYTES] = {0xd6, 0x94, [2u + TD_ADDR_BYTES] = nonce};
    struct td_hash hash;
    TD_ASSERT(nonce >= 1u && nonce <= 127u);
    memcpy(rlp + 2, creator->b, TD_ADDR_BYTES);
    td_keccak256(&hash, rlp, sizeof rlp);
    return l1_abi_addr_of_word(&hash);
}

struct td_addr node_l1_bridged_token(const struct td_addr *l2_bridge, const struct td_addr *token)
{
    const struct td_addr template = node_l1_created_by(l2_bridge, 1);
    const struct td_hash salt = l1_abi_word_of_addr(token);
    return node_l1_clone_address(l2_bridge, &template, &salt);
}

/* Inbox.sol: the address plus 0x1111000000000000000000000000000000001111. */
struct td_addr node_l1_alias(struct td_addr addr)
{
    for (unsigned i = TD_ADDR_BYTES, sum = 0; i-- > 0; sum >>= 8) {
        sum += addr.b[i] + (i < 2u || i >= TD_ADDR_BYTES - 2u ? 0x11u : 0u);
        addr.b[i] = (uint8_t)sum;
    }
    return addr;
}
