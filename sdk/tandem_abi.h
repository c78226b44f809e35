/* The types and the codec behind the headers that `tandem program bind` generates.
 *
 * Decoders revert with "bad calldata" or "bad return data" if a value is cut short or does not fit
 * its type.  Encoders revert if a number does not fit.  Source: the Solidity ABI specification. */
#pragma once

#include "tandem.h"

/* ---- values */

/* bytes and string.  A decoded one lies on the heap, aligned to 16, with a zero behind it. */
struct abi_bytes {
    const uint8_t *data;
    size_t len;
};

struct abi_string {
    const char *text;
    size_t len;
};

/* The string of a text that ends with a zero.  It borrows the text. */
static inline struct abi_string abi_string_of(const char *text)
{
    size_t len = 0;
    while (text[len] != '\0')
        len++;
    return (struct abi_string){text, len};
}

/* The lowest 64 bits. */
TANDEM_INLINE uint64_t u256_low(u256 x)
{
    return (uint64_t)x.limbs[1] << 32 | x.limbs[0];
}

/* In two's complement. */
TANDEM_INLINE u256 u256_of_signed(int64_t n)
{
    u256 x = u256_of((uint64_t)n);
#pragma GCC unroll 8
    for (int i = 2; i < 8; i++)
        x.limbs[i] = n < 0 ? UINT32_MAX : 0;
    return x;
}

/* Of 32 big-endian bytes, such as a bytes32.  abi_put is the inverse. */
static inline u256 u256_of_bytes(const uint8_t bytes[32])
{
    u256 x;
    for (int i = 7; i >= 0; i--, bytes += 4)
        x.limbs[i] = (uint32_t)bytes[0] << 24 | bytes[1] << 16 | bytes[2] << 8 | bytes[3];
    return x;
}

/* Whether it is a value of uintN, or of intN, with that many bits. */
TANDEM_INLINE bool abi_fits(u256 x, int bits, bool is_signed)
{
    const uint32_t sign = is_signed ? -(x.limbs[7] >> 31) : 0;
    uint32_t wrong = 0;
    bits -= is_signed;
#pragma GCC unroll 8
    for (int i = bits / 32; i < 8; i++)
        wrong |= (x.limbs[i] ^ sign) >> (i == bits / 32 ? bits % 32 : 0);
    return wrong == 0;
}

/* ---- decoding.  `at` counts bytes from the beginning of the source. */

enum abi_source { ABI_CALLDATA, ABI_RETURN_DATA };

TANDEM_INLINE uint32_t abi_source_size(enum abi_source from)
{
    return from == ABI_CALLDATA ? abi_calldata_size() : EVM_GET(RETURNDATASIZE).limbs[0];
}

TANDEM_INLINE void abi_expect(enum abi_source from, bool condition)
{
    tandem_require(condition, from == ABI_CALLDATA ? "bad calldata" : "bad return data");
}

/* The source must have `len` bytes at `at`.  The getters of single words rely on this check. */
TANDEM_INLINE void abi_need(enum abi_source from, uint32_t at, uint64_t len)
{
    abi_expect(from, at + len <= abi_source_size(from));
}

static inline void abi_copy(void *to, enum abi_source from, uint32_t at, size_t len)
{
    evm_in_place(from == ABI_CALLDATA ? EVM_CALLDATACOPY : EVM_RETURNDATACOPY,
                 (u256[]){u256_of_pointer(to), u256_of(at), u256_of(len)});
}

TANDEM_INLINE u256 abi_get_number(enum abi_source from, uint32_t at, int bits, bool is_signed)
{
    uint8_t bytes[32];
    if (from == ABI_RETURN_DATA)
        abi_copy(bytes, from, at, sizeof bytes);
    const u256 x = from == ABI_CALLDATA ? EVM(CALLDATALOAD, u256_of(at)) : u256_of_bytes(bytes);
    abi_expect(from, abi_fits(x, bits, is_signed));
    return x;
}

/* An offset or a length.  With 30 bits, the sum of a few cannot wrap. */
static inline uint32_t abi_get_size(enum abi_source from, uint32_t at)
{
    abi_need(from, at, 32);
    return abi_get_number(from, at, 30, false).limbs[0];
}

/* bytesN. */
static inline void abi_get_fixed(uint8_t *out, size_t len, enum abi_source from, uint32_t at)
{
    if (len < 32) {
        const u256 word = abi_get_number(from, at, 256, false);
        abi_expect(from, u256_fits(EVM(SHL, u256_of(8 * (uint64_t)len), word), 0));
    }
    abi_copy(out, from, at, len);
}

static inline struct abi_bytes abi_get_bytes(enum abi_source from, uint32_t at)
{
    const uint32_t len = abi_get_size(from, at);
    abi_need(from, at + 32, len);
    uint8_t *data = tandem_alloc(len + 1);
    abi_copy(data, from, at + 32, len);
    return (struct abi_bytes){data, len};
}

static inline struct abi_string abi_get_string(enum abi_source from, uint32_t at)
{
    const struct abi_bytes bytes = abi_get_bytes(from, at);
    return (struct abi_string){(const char *)bytes.data, bytes.len};
}

static inline void *abi_alloc_items(size_t count, size_t size)
{
    size_t len;
    return tandem_alloc(__builtin_mul_overflow(count, size, &len) ? SIZE_MAX : len);
}

/* ---- encoding.  A value of varying length is appended to the heap, behind what points to it. */

TANDEM_INLINE u256 abi_checked(u256 x, int bits, bool is_signed)
{
    tandem_require(abi_fits(x, bits, is_signed), "a number does not fit its ABI type");
    return x;
}

static inline void abi_put_size(uint8_t out[32], size_t size)
{
    for (int i = 0; i < 4; i++) /* the heap has zeros */
        out[31 - i] = (uint8_t)(size >> 8 * i);
}

/* The bytes from `start` to the end of what has been appended. */
static inline size_t abi_appended(const uint8_t *start)
{
    return (size_t)((uint8_t *)tandem_alloc(0) - start);
}

static inline void abi_put_fixed(uint8_t out[32], const uint8_t *bytes, size_t len)
{
    memset(out, 0, 32);
    memcpy(out, bytes, len);
}

static inline u256 abi_fixed_topic(const uint8_t *bytes, size_t len)
{
    uint8_t word[32];
    abi_put_fixed(word, bytes, len);
    return u256_of_bytes(word);
}

static inline void abi_append_bytes(struct abi_bytes value)
{
    abi_put_size(tandem_alloc(32), value.len);
    memcpy(abi_alloc_items(value.len / 32 + (value.len % 32 != 0), 32), value.data, value.len);
}

static inline void abi_append_string(struct abi_string value)
{
    abi_append_bytes((struct abi_bytes){(const uint8_t *)value.text, value.len});
}

/* Writes it in front of the arguments, and returns where it begins. */
TANDEM_INLINE uint8_t *abi_put_selector(uint8_t *arguments, uint32_t selector)
{
#pragma GCC unroll 4
    for (int i = 0; i < 4; i++)
        arguments[-1 - i] = (uint8_t)(selector >> 8 * i);
    return arguments - 4;
}

/* ---- the ends of a call, and calls of other contracts */

/* With EVM_RETURN or EVM_REVERT. */
TANDEM_INLINE _Noreturn void abi_end(enum evm_opcode opcode, const void *data, size_t len)
{
    evm_in_place(opcode, (u256[]){u256_of_pointer(data), u256_of(len)});
    __builtin_unreachable();
}

TANDEM_INLINE void abi_refuse_ether(void)
{
    tandem_require(u256_fits(EVM_GET(CALLVALUE), 0), "no ether");
}

static inline void abi_require_code(u256 callee)
{
    tandem_require(EVM_TEST(EXTCODESIZE, callee), "the callee has no code");
}

/* Calls with all gas; without `value` it is a STATICCALL.  If the callee fails, this program
 * reverts with its data.  As in Solidity, the callee needs code, unless the function has results
 * and gets an answer, as from a precompile. */
static inline void abi_call(u256 to, const u256 *value, const uint8_t *input, size_t len,
                            bool has_results)
{
    if (!has_results)
        abi_require_code(to);
    const u256 gas = EVM_GET(GAS), at = u256_of_pointer(input), none = u256_of(0);
    const bool done = value != NULL ? EVM_TEST(CALL, gas, to, *value, at, u256_of(len), none, none)
                                    : EVM_TEST(STATICCALL, gas, to, at, u256_of(len), none, none);
    if (!done)
        tandem_forward_revert();
    if (has_results && abi_source_size(ABI_RETURN_DATA) == 0)
        abi_require_code(to);
}
