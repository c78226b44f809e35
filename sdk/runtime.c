/* What compilers call, the heap, and ways to fail. */
#include "tandem.h"

/* `tandem program run` prints the range that follows this first operand of ADDMOD. */
#define PRINT_MARK UINT64_C(0x746e697270206474)

extern uint8_t tandem_heap_start[], tandem_heap_end[];
/* program.ld looks for this section. */
static __attribute__((section(".bss.tandem_heap"))) size_t heap_used;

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
    uint8_t *block = tandem_heap_start + (heap_used + 15) / 16 * 16;
    tandem_require(len <= (size_t)(tandem_heap_end - block), "out of memory: raise HEAP");
    heap_used = (size_t)(block - tandem_heap_start) + len;
    return block;
}

void tandem_release(void *block)
{
    const size_t kept = (size_t)((uint8_t *)block - tandem_heap_start);
    memset(block, 0, heap_used - kept);
    heap_used = kept;
}

/* The libc's malloc gets its memory here, and never gives any back. */
__attribute__((weak)) void *sbrk(ptrdiff_t len)
{
    static const char FULL[] = "out of memory: raise HEAP\n";
    uint8_t *block = tandem_heap_start + heap_used;
    if ((size_t)len > (size_t)(tandem_heap_end - block)) {
        tandem_print(FULL, sizeof FULL - 1);
        return (void *)-1;
    }
    heap_used += (size_t)len;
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

void tandem_forward_revert(void)
{
    const size_t size = EVM_GET(RETURNDATASIZE).limbs[0],
                 room = (size_t)(tandem_heap_end - tandem_heap_start),
                 len = size < room ? size : room;
    heap_used = 0; /* the call ends, so no block is needed any more */
    const u256 at = u256_of_pointer(tandem_alloc(len));
    EVM(RETURNDATACOPY, at, u256_of(0), u256_of(len));
    EVM(REVERT, at, u256_of(len));
    __builtin_unreachable();
}

void tandem_print(const char *text, size_t len)
{
    EVM(ADDMOD, u256_of(PRINT_MARK), u256_of_pointer(text), u256_of(len));
}

const char *tandem_decimal_in(char text[79], u256 x)
{
    char *digit = text + 78;
    *digit = '\0';
    do {
        *--digit = (char)('0' + EVM(MOD, x, u256_of(10)).limbs[0]);
        x = EVM(DIV, x, u256_of(10));
    } while (!u256_fits(x, 0));
    return digit;
}

void tandem_division_by_zero(const struct tandem_place *at)
{
    static const char WHAT[] = "division by zero at ";
    char line[11], *digit = line + sizeof line;
    size_t len = 0;
    while (at->file[len] != '\0')
        len++;
    for (uint32_t rest = at->line; rest > 0; rest /= 10)
        *--digit = (char)('0' + rest % 10);
    *--digit = ':';
    tandem_print(WHAT, sizeof WHAT - 1);
    tandem_print(at->file, len);
    tandem_print(digit, (size_t)(line + sizeof line - digit));
    __builtin_trap();
}

/* The machine's own division gives all ones, so the Makefile has the compiler check each divisor,
 * and call this. */
__asm__(".weak __ubsan_handle_divrem_overflow_abort\n"
        ".set __ubsan_handle_divrem_overflow_abort, tandem_division_by_zero");
