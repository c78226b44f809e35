/* Ed25519 by Orson Peters' library, unchanged.  Add its fe.c, ge.c, sc.c, sha512.c and verify.c
 * with their headers, and build with STACK=8192 HEAP=4096.  npm's ed25519-supercop has them.  It
 * also accepts s plus the group's order, so a signature is no unique id. */
#include "tandem.h"

int ed25519_verify(const uint8_t *signature, const uint8_t *message, size_t len,
                   const uint8_t *key);

void tandem_main(bool constructor)
{
    uint8_t words[3 * 32]; /* the key, and both halves of the signature */
    size_t len;
    tandem_require(u256_fits(EVM_GET(CALLVALUE), 0), "no ether");
    if (constructor)
        return;
    switch (abi_selector()) {
    case 0x2bf6eda8: /* verify(bytes32,bytes32,bytes32,bytes) */
        EVM(CALLDATACOPY, u256_of_pointer(words), u256_of(4), u256_of(sizeof words));
        const uint8_t *message = abi_bytes(3, &len);
        abi_return(u256_of(ed25519_verify(words + 32, message, len, words) == 1));
    default:
        tandem_fail("no such function");
    }
}
