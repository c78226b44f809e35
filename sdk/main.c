/* A counter.  `make` generates the header from counter.idl. */
#include "generated/counter.h"

enum { NUMBER }; /* storage slots */

u256 counter_on_number(void)
{
    return EVM(SLOAD, u256_of(NUMBER));
}

void counter_on_increment(void)
{
    const u256 next = EVM(ADD, counter_on_number(), u256_of(1));
    tandem_debug("the number is now %s\n", tandem_decimal(next));
    EVM(SSTORE, u256_of(NUMBER), next);
}

void tandem_main(bool constructor)
{
    counter_dispatch(constructor);
}
