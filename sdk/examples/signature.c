/* Ed25519 by Orson Peters' library, unchanged.  Add its fe.c, ge.c, sc.c, sha512.c and verify.c
 * with their headers, and build with STACK=8192 HEAP=4096.  npm's ed25519-supercop has them.  It
 * also accepts s plus the group's order, so a signature is no unique id. */
#include "generated/signature.h"

int ed25519_verify(const uint8_t *signature, const uint8_t *message, size_t len,
                   const uint8_t *key);

bool signature_on_verify(struct abi_bytes32 key, struct abi_bytes32 r, struct abi_bytes32 s,
                         struct abi_bytes message)
{
    const struct abi_bytes32 signature[2] = {r, s};
    return ed25519_verify((const uint8_t *)signature, message.data, message.len, key.bytes) == 1;
}

void tandem_main(bool constructor)
{
    signature_dispatch(constructor);
}
