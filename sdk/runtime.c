/* What compilers call, and a bump allocator. */
#include "tandem.h"

extern uint8_t tandem_heap_start[], tandem_heap_end[];

/* MCOPY takes 3 gas for 32 bytes, and so beats a loop on all but the shortest ranges. */
void *memmove(void *to, const void *from, size_t len)
{
    static u256 operands[3]; /* without copies, for which the compiler may call memcpy */
    operands[0].limbs[0] = (uintptr_t)to;
    operands[1].limbs[0] = (uintptr_t)from;
    operands[2].limbs[0] = len;
    evm_in_place(EVM_MCOPY, operands);
    return to;
}

void *memcpy(void *to, const void *from, size_t len)
{
    return memmove(to, from, len);
}

void *memset(void *to, int byte, size_t len)
{
    typedef uint32_t __attribute__((may_alias)) word_t;
    uint8_t *at = to, *end = at + len;
    for (; (uintptr_t)at % 4 == 0 && end - at >= 4; at += 4)
        *(word_t *)at = (uint8_t)byte * 0x01010101u;
    while (at < end)
        *at++ = (uint8_t)byte;
    return to;
}

int memcmp(const void *a, const void *b, size_t len)
{
    for (const uint8_t *x = a, *y = b; len > 0; x++, y++, len--) {
        if (*x != *y)
            return *x - *y;
    }
    return 0;
}

void *tandem_alloc(size_t len)
{
    static size_t used;
    uint8_t *block = tandem_heap_start + used;
    tandem_require(len <= (size_t)(tandem_heap_end - block), "out of memory");
    used += (len + 15) / 16 * 16;
    return block;
}

void tandem_fail(const char *reason)
{
    uint8_t error[4 + 2 * 32 + 128] = {0x08, 0xc3, 0x79, 0xa0, [35] = 32}, len = 0;
    for (; len < 128 && reason[len] != '\0'; len++)
        error[68 + len] = (uint8_t)reason[len];
    error[67] = len;
    EVM(REVERT, u256_of_pointer(error), u256_of(68 + (len + 31u) / 32 * 32));
    __builtin_unreachable();
}
