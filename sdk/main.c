/* A counter. */
#include "tandem.h"

void tandem_main(bool constructor)
{
    const u256 slot = u256_of(0);
    tandem_require(EVM_TEST(ISZERO, EVM_GET(CALLVALUE)), "no ether");
    if (constructor)
        return;
    switch (abi_selector()) {
    case 0xd09de08a: /* increment() */
        EVM(SSTORE, slot, EVM(ADD, EVM(SLOAD, slot), u256_of(1)));
        return;
    case 0x8381f58a: /* number() */
        abi_return(EVM(SLOAD, slot));
    default:
        tandem_fail("no such function");
    }
}
