#include "prover/bls/fr.h"

#include "base/core/assert.h"

#define TWO_ADICITY 32u

const struct fr_integer FR_MODULUS = {
    {0xffffffff00000001, 0x53bda402fffe5bfe, 0x3339d80809a1d805, 0x73eda753299d7d48}};
const blst_fr FR_ONE = {
    {0x00000001fffffffe, 0x5884b7fa00034802, 0x998c4fefecbc4ff5, 0x1824b159acc5056f}};

blst_fr fr_of_u64(uint64_t value)
{
    return fr_of_integer((struct fr_integer){{value}});
}

blst_fr fr_of_integer(struct fr_integer value)
{
    blst_fr out;
    while (!fr_is_canonical(value)) {
        bool borrow = false;
        for (size_t i = 0; i < 4; i++)
            borrow = __builtin_sub_overflow(value.w[i], FR_MODULUS.w[i] + borrow, &value.w[i]);
    }
    blst_fr_from_uint64(&out, value.w);
    return out;
}

struct fr_integer fr_to_integer(blst_fr a)
{
    struct fr_integer out;
    blst_uint64_from_fr(out.w, &a);
    return out;
}

bool fr_is_canonical(struct fr_integer value)
{
    size_t i = 3;
    while (i > 0 && value.w[i] == FR_MODULUS.w[i])
        i--;
    return value.w[i] < FR_MODULUS.w[i];
}

uint32_t fr_integer_bits(const struct fr_integer *value, uint32_t first, uint32_t count)
{
    const uint32_t word = first / 64, shift = first % 64;
    uint64_t bits = word < 4 ? value->w[word] >> shift : 0;
    if (shift > 0 && word < 3)
        bits |= value->w[word + 1] << (64 - shift);
    return (uint32_t)(bits & ((UINT64_C(1) << count) - 1));
}

uint32_t fr_bit_length(blst_fr a)
{
    const struct fr_integer value = fr_to_integer(a);
    for (uint32_t i = 4; i > 0; i--) {
        if (value.w[i - 1] != 0)
            return 64 * i - (uint32_t)__builtin_clzll(value.w[i - 1]);
    }
    return 0;
}

bool fr_decode(blst_fr *out, const uint8_t bytes[FR_BYTES])
{
    struct fr_integer value = {{0}};
    for (size_t i = 0; i < FR_BYTES; i++)
        value.w[3 - i / 8] = value.w[3 - i / 8] << 8 | bytes[i];
    *out = fr_of_integer(value);
    return fr_is_canonical(value);
}

void fr_encode(uint8_t out[FR_BYTES], blst_fr a)
{
    blst_scalar scalar;
    blst_scalar_from_fr(&scalar, &a);
    blst_bendian_from_scalar(out, &scalar);
}

blst_fr fr_power(blst_fr a, uint64_t exponent)
{
    blst_fr out = FR_ONE;
    for (; exponent > 0; exponent /= 2, a = fr_mul(a, a)) {
        if (exponent % 2 != 0)
            out = fr_mul(out, a);
    }
    return out;
}

blst_fr fr_pow2(uint32_t exponent)
{
    struct fr_integer value = {{0}};
    TD_ASSERT(exponent < 256);
    value.w[exponent / 64] = UINT64_C(1) << exponent % 64;
    return fr_of_integer(value);
}

blst_fr fr_inv(blst_fr a)
{
    blst_fr_inverse(&a, &a);
    return a;
}

void fr_inv_many(blst_fr *values, size_t count, blst_fr *scratch)
{
    blst_fr product = FR_ONE;
    for (size_t i = 0; i < count; i++) {
        scratch[i] = product;
        blst_fr_mul(&product, &product, &values[i]);
    }
    product = fr_inv(product);
    for (size_t i = count; i-- > 0;) {
        const blst_fr value = values[i];
        blst_fr_mul(&values[i], &product, &scratch[i]);
        blst_fr_mul(&product, &product, &value);
    }
}

blst_fr fr_root_of_unity(uint32_t log)
{
    const blst_fr generator = fr_of_u64(FR_GENERATOR);
    blst_fr root = FR_ONE;
    TD_ASSERT(log <= TWO_ADICITY);
    for (uint32_t bit = FR_BITS; bit-- > log;) {
        root = fr_mul(root, root);
        if (bit > 0 && fr_integer_bits(&FR_MODULUS, bit, 1) != 0)
            root = fr_mul(root, generator);
    }
    return root;
}

blst_fr fr_evaluate(const blst_fr *coefficients, size_t count, blst_fr x)
{
    blst_fr value = FR_ZERO;
    for (size_t i = count; i-- > 0;) {
        blst_fr_mul(&value, &value, &x);
        blst_fr_add(&value, &value, &coefficients[i]);
    }
    return value;
}
