/* Host calls, ABI words and storage slots for a native program of Tandem.
 *
 * Memory begins anew in each call.  Unlike in the EVM, other calls can arrive while the constructor
 * runs.  The four functions of <string.h> below need no libc. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The program defines it, usually as a call of the dispatch that is generated from its description.
 * Without that, it takes ether unless it checks CALLVALUE. */
void tandem_main(bool constructor);

void *memcpy(void *to, const void *from, size_t len);
void *memmove(void *to, const void *from, size_t len);
void *memset(void *to, int byte, size_t len);
int memcmp(const void *a, const void *b, size_t len);
/* Zeros, aligned to 16, until the call ends.  Reverts if the Makefile's HEAP is used up. */
void *tandem_alloc(size_t len);
/* Gives back a block of tandem_alloc and all later ones.  No malloc may have come in between. */
void tandem_release(void *block);
/* Reverts with Solidity's Error(string), of up to 128 bytes. */
_Noreturn void tandem_fail(const char *reason);
/* Reverts with the data of the last call, cut to the size of the whole heap. */
_Noreturn void tandem_forward_revert(void);

/* Like printf, for `tandem program run debug.elf`; it needs the libc.  In the program that is
 * deployed it is nothing, and its arguments are not evaluated. */
#ifdef TANDEM_DEBUG
#define tandem_debug(...) ((void)tandem_printf(__VA_ARGS__))
#else
#define tandem_debug(...) ((void)sizeof tandem_printf(__VA_ARGS__))
#endif
__attribute__((format(printf, 1, 2))) int tandem_printf(const char *format, ...);
/* Shows text in `tandem program run`, in any build.  On a chain it only costs gas. */
void tandem_print(const char *text, size_t len);

/* A line of the source, as the compiler's check of divisions records it. */
struct tandem_place {
    const char *file;
    uint32_t line;
};
/* Prints the place, and faults. */
_Noreturn void tandem_division_by_zero(const struct tandem_place *at);

#define TANDEM_INLINE static inline __attribute__((always_inline))

TANDEM_INLINE void tandem_require(bool condition, const char *reason)
{
    if (!condition)
        tandem_fail(reason);
}

/* ---- the EVM's words, lowest limb first; an address is the low 160 bits */

typedef struct {
    uint32_t limbs[8];
} u256;

TANDEM_INLINE u256 u256_of(uint64_t n)
{
    u256 x;
#pragma GCC unroll 8
    for (int i = 0; i < 8; i++)
        x.limbs[i] = i < 2 ? (uint32_t)(n >> 32 * i) : 0;
    return x;
}

TANDEM_INLINE u256 u256_of_pointer(const void *pointer)
{
    return u256_of((uintptr_t)pointer);
}

/* Whether it is below 2^bits, for a multiple of 32. */
TANDEM_INLINE bool u256_fits(u256 x, int bits)
{
    uint32_t above = 0;
#pragma GCC unroll 8
    for (int i = bits / 32; i < 8; i++)
        above |= x.limbs[i];
    return above == 0;
}

/* These return whether the result has wrapped.  They cost less than the host calls ADD and SUB. */
TANDEM_INLINE bool u256_add(u256 *to, u256 x)
{
    uint64_t carry = 0;
#pragma GCC unroll 8
    for (int i = 0; i < 8; i++, carry >>= 32)
        to->limbs[i] = (uint32_t)(carry += (uint64_t)to->limbs[i] + x.limbs[i]);
    return carry != 0;
}

TANDEM_INLINE bool u256_subtract(u256 *from, u256 x)
{
    int64_t borrow = 0;
#pragma GCC unroll 8
    for (int i = 0; i < 8; i++, borrow >>= 32)
        from->limbs[i] = (uint32_t)(borrow += (int64_t)from->limbs[i] - x.limbs[i]);
    return borrow != 0;
}

/* ---- host calls */

/* clang-format off */
enum evm_opcode {
    EVM_STOP = 0x00, EVM_ADD, EVM_MUL, EVM_SUB, EVM_DIV, EVM_SDIV, EVM_MOD, EVM_SMOD, EVM_ADDMOD,
    EVM_MULMOD, EVM_EXP, EVM_SIGNEXTEND, EVM_LT = 0x10, EVM_GT, EVM_SLT, EVM_SGT, EVM_EQ,
    EVM_ISZERO, EVM_AND, EVM_OR, EVM_XOR, EVM_NOT, EVM_BYTE, EVM_SHL, EVM_SHR, EVM_SAR, EVM_CLZ,
    EVM_KECCAK256 = 0x20, EVM_ADDRESS = 0x30, EVM_BALANCE, EVM_ORIGIN, EVM_CALLER, EVM_CALLVALUE,
    EVM_CALLDATALOAD, EVM_CALLDATASIZE, EVM_CALLDATACOPY, EVM_GASPRICE = 0x3a, EVM_EXTCODESIZE,
    EVM_EXTCODECOPY, EVM_RETURNDATASIZE, EVM_RETURNDATACOPY, EVM_EXTCODEHASH, EVM_BLOCKHASH,
    EVM_COINBASE, EVM_TIMESTAMP, EVM_NUMBER, EVM_PREVRANDAO, EVM_GASLIMIT, EVM_CHAINID,
    EVM_SELFBALANCE, EVM_BASEFEE, EVM_BLOBHASH, EVM_BLOBBASEFEE, EVM_SLOAD = 0x54, EVM_SSTORE,
    EVM_GAS = 0x5a, EVM_TLOAD = 0x5c, EVM_TSTORE, EVM_MCOPY, EVM_LOG0 = 0xa0, EVM_LOG1, EVM_LOG2,
    EVM_LOG3, EVM_LOG4, EVM_CREATE = 0xf0, EVM_CALL, EVM_CALLCODE, EVM_RETURN, EVM_DELEGATECALL,
    EVM_CREATE2, EVM_STATICCALL = 0xfa, EVM_REVERT = 0xfd, EVM_SELFDESTRUCT = 0xff,
};
/* clang-format on */

/* The result replaces the first operand. */
TANDEM_INLINE void evm_in_place(enum evm_opcode opcode, u256 *operands)
{
    register u256 *a0 __asm__("a0") = operands;
    register uint32_t a7 __asm__("a7") = opcode;
    __asm__ volatile("ecall" : : "r"(a0), "r"(a7) : "memory");
}

TANDEM_INLINE u256 evm_call(enum evm_opcode opcode, u256 *operands)
{
    evm_in_place(opcode, operands);
    return operands[0];
}

TANDEM_INLINE u256 evm_get(enum evm_opcode opcode)
{
    u256 result;
    return evm_call(opcode, &result);
}

/* An opcode with its operands in the order of Yul: EVM(SSTORE, slot, value).  Where the EVM takes
 * an offset into memory, pass u256_of_pointer. */
#define EVM(name, ...) evm_call(EVM_##name, (u256[]){__VA_ARGS__})
/* One without operands: EVM_GET(CALLER). */
#define EVM_GET(name) evm_get(EVM_##name)
/* One whose result is true or false: EVM_TEST(LT, a, b). */
#define EVM_TEST(...) (EVM(__VA_ARGS__).limbs[0] != 0)

/* Quotient and remainder of two u256.  Like / and %, they fault on zero, where DIV and MOD give 0.
 */
#define tandem_divide(a, b) EVM(DIV, a, tandem_divisor(b, __FILE__, __LINE__))
#define tandem_remainder(a, b) EVM(MOD, a, tandem_divisor(b, __FILE__, __LINE__))

TANDEM_INLINE u256 tandem_divisor(u256 x, const char *file, uint32_t line)
{
    if (u256_fits(x, 0))
        tandem_division_by_zero(&(struct tandem_place){file, line});
    return x;
}

/* Its decimal digits as a string, which lasts until the end of the enclosing block. */
#define tandem_decimal(x) tandem_decimal_in((char[79]){0}, x)
const char *tandem_decimal_in(char text[79], u256 x);

/* ---- Solidity's ABI and storage layout */

TANDEM_INLINE void abi_put(uint8_t out[32], u256 x)
{
    volatile uint8_t *bytes = out; /* or gcc merges the stores, with thrice the instructions */
#pragma GCC unroll 32
    for (int i = 0; i < 32; i++)
        bytes[31 - i] = (uint8_t)(x.limbs[i / 4] >> i % 4 * 8);
}

static inline uint32_t abi_calldata_size(void)
{
    static uint32_t size;
    return size != 0 ? size : (size = EVM_GET(CALLDATASIZE).limbs[0]);
}

/* The word at this byte of the calldata, which must be there and below 2^bits. */
TANDEM_INLINE u256 abi_word(uint64_t at, int bits)
{
    const u256 x = EVM(CALLDATALOAD, u256_of(at));
    tandem_require(at + 32 <= abi_calldata_size() && u256_fits(x, bits), "bad calldata");
    return x;
}

/* `cast sig` prints a function's. */
TANDEM_INLINE uint32_t abi_selector(void)
{
    return EVM(CALLDATALOAD, u256_of(0)).limbs[7];
}

/* A function's argument.  Those of a constructor follow no selector: use abi_word. */
TANDEM_INLINE u256 abi_argument(uint32_t index, int bits)
{
    return abi_word(4 + 32 * (uint64_t)index, bits);
}

/* A copy on the heap of an argument of type bytes or string. */
static inline uint8_t *abi_bytes(uint32_t index, size_t *len)
{
    const uint64_t at = 4 + (uint64_t)abi_argument(index, 32).limbs[0];
    *len = abi_word(at, 32).limbs[0];
    tandem_require(at + 32 + *len <= abi_calldata_size(), "bad calldata");
    uint8_t *bytes = tandem_alloc(*len);
    EVM(CALLDATACOPY, u256_of_pointer(bytes), u256_of(at + 32), u256_of(*len));
    return bytes;
}

static inline _Noreturn void abi_return(u256 x)
{
    _Alignas(4) uint8_t bytes[32];
    abi_put(bytes, x);
    EVM(RETURN, u256_of_pointer(bytes), u256_of(sizeof bytes));
    __builtin_unreachable();
}

/* Of a string literal: an event's first topic. */
#define ABI_TOPIC(signature)                                                                       \
    EVM(KECCAK256, u256_of_pointer(signature), u256_of(sizeof "" signature - 1))

/* Where the mapping at `slot` keeps the value of `key`. */
TANDEM_INLINE u256 abi_mapping_slot(u256 slot, u256 key)
{
    _Alignas(4) uint8_t bytes[64];
    abi_put(bytes, key);
    abi_put(bytes + 32, slot);
    return EVM(KECCAK256, u256_of_pointer(bytes), u256_of(sizeof bytes));
}
