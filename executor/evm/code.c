#include "executor/evm/code.h"

#include "executor/evm/run_codes.h"
#include "executor/evm/u256_inline.h"

#define OP_JUMPDEST 0x5bu
#define OP_PUSH1 0x60u
#define OP_INVALID 0xfeu
#define CACHE_START 32u

size_t exec_code_prepared_bytes(size_t len)
{
    /* Natively a program's decoded text is twice as long as its code. */
    return (1u + EXEC_FUSED) * (len + EXEC_CODE_PADDING) + len / 8u + 1u;
}

static bool prepare_program(struct exec_code *out, struct td_arena *arena, struct td_bytes code)
{
    /* By its text, for which init code pays 200 gas a byte, and not by the calldata behind it. */
    struct exec_program_header h;
    const size_t text = EXEC_FUSED && exec_program_header_decode(&h, code) != 0 ? h.text_bytes : 0;
    uint8_t *ops = td_arena_get_zeroed(arena, 2u * text + 24u, 8);
    if (ops == NULL)
        return false;
    ops[0] = OP_INVALID;
    out->ops = ops;
#if EXEC_FUSED
    out->jumpdests = NULL;
#endif
    out->bytes = code.ptr;
    out->len = (uint32_t)code.len;
    return true;
}

#if EXEC_FUSED

/* Bit i: byte i of `bytes` is `value` in the bits of `mask`. */
static uint32_t matches(uint64_t bytes, uint8_t mask, uint8_t value)
{
    const uint64_t each = UINT64_MAX / 255u, low = 0x7fu * each;
    const uint64_t differ = (bytes ^ value * each) & mask * each;
    return (uint32_t)((~(((differ & low) + low) | differ | low) * UINT64_C(0x0002040810204081)) >>
                      56);
}

/* 32 bytes at a time, into the padding: a branch for each opcode would be a guess. */
static void analyse(uint8_t *jumpdests, const uint8_t *code, size_t len)
{
    uint64_t data = 0; /* bit i: byte i belongs to a PUSH */
    for (const uint8_t *end = code + len; code < end; code += 32, jumpdests += 4, data >>= 32) {
        uint32_t pushes = 0, found = 0;
        for (uint32_t i = 0; i < 32; i += 8) {
            const uint64_t bytes = __builtin_bswap64(exec_load_be64(code + i));
            pushes |= matches(bytes, 0xe0, OP_PUSH1) << i;
            found |= matches(bytes, 0xff, OP_JUMPDEST) << i;
        }
        while ((pushes &= (uint32_t)~data) != 0) {
            const uint64_t first = pushes & (0u - pushes);
            data |= (4u * first << code[__builtin_ctz(pushes)] % 32u) - first;
        }
        for (uint32_t i = 0; i < 4; i++)
            jumpdests[i] = (uint8_t)((found & ~data) >> 8u * i);
    }
}

bool exec_code_prepare(struct exec_code *out, struct td_arena *arena, struct td_bytes code)
{
    if (exec_program_has_prefix(code))
        return prepare_program(out, arena, code);
    size_t padded = (code.len + EXEC_CODE_PADDING + 3u) & ~(size_t)3;
    size_t map = code.len / 8u + 4u;
    uint8_t *bytes = td_arena_get(arena, padded, 8);
    struct exec_jumpdests *jumpdests = td_arena_get(arena, sizeof *jumpdests + map, 8);
    if (bytes == NULL || jumpdests == NULL)
        return false;
    if (code.len > 0)
        memcpy(bytes, code.ptr, code.len);
    memset(bytes + code.len, 0, padded - code.len);
    analyse(jumpdests->bits, bytes, code.len);
    jumpdests->heat = NULL;
    out->ops = bytes;
    out->bytes = bytes;
    out->jumpdests = jumpdests;
    out->len = (uint32_t)code.len;
    return true;
}

#else

#define STRIDE 32

/* Byte k of a stride.  As signed bytes, the PUSHes are the opcodes from PUSH1 up: any other opcode
 * takes a load, a store and a branch. */
#define SCAN(k, behind)                                                                            \
    at_##k : __attribute__((unused));                                                              \
    op = from[k];                                                                                  \
    to[k] = op;                                                                                    \
    if (__builtin_expect(op >= push1, 0))                                                          \
        goto push_##k;

/* PUSH1 goes on within the stride; after a longer PUSH a new stride begins. */
#define SKIP(k, behind)                                                                            \
    push_##k : if (op == push1) goto at_##behind;                                                  \
    op += (k) + 2 - (int)OP_PUSH1;                                                                 \
    from += op;                                                                                    \
    to += op;                                                                                      \
    if (from < stop)                                                                               \
        goto at_0;                                                                                 \
    goto tail;

/* clang-format off */
#define EACH_BYTE(X)                                                                               \
    X(0, 2) X(1, 3) X(2, 4) X(3, 5) X(4, 6) X(5, 7) X(6, 8) X(7, 9) \
    X(8, 10) X(9, 11) X(10, 12) X(11, 13) X(12, 14) X(13, 15) X(14, 16) X(15, 17) \
    X(16, 18) X(17, 19) X(18, 20) X(19, 21) X(20, 22) X(21, 23) X(22, 24) X(23, 25) \
    X(24, 26) X(25, 27) X(26, 28) X(27, 29) X(28, 30) X(29, 31) X(30, 32) X(31, 33)
/* clang-format on */

/* Copy the opcodes of `code` to their places in `ops`, which holds zeros. */
static void copy_opcodes(uint8_t *ops, const uint8_t *code, size_t len)
{
    const int8_t *from = (const int8_t *)code, *const end = from + len;
    const int8_t *const stop = len > 2u * STRIDE ? end - 2 * STRIDE : from; /* no PUSH is cut off */
    int8_t *to = (int8_t *)ops;
    int32_t op, push1 = OP_PUSH1;
    __asm__("" : "+r"(push1)); /* stays in a register */
    if (from >= stop)
        goto tail;
    EACH_BYTE(SCAN)
at_32:
    from += STRIDE;
    to += STRIDE;
    if (from < stop)
        goto at_0;
    goto tail;
at_33:
    from += STRIDE + 1;
    to += STRIDE + 1;
    if (from < stop)
        goto at_0;
    goto tail;
    EACH_BYTE(SKIP)
tail:
    while (from < end) {
        *to++ = op = *from++;
        if (op < push1)
            continue;
        op += 1 - push1;
        if (op > end - from) {
            to[-1] = (int8_t)OP_INVALID;
            break;
        }
        from += op;
        to += op;
    }
}

bool exec_code_prepare(struct exec_code *out, struct td_arena *arena, struct td_bytes code)
{
    if (exec_program_has_prefix(code))
        return prepare_program(out, arena, code);
    uint8_t *ops = td_arena_get_zeroed(arena, (code.len + EXEC_CODE_PADDING + 3u) & ~(size_t)3, 8);
    if (ops == NULL)
        return false;
    if (code.len > 0)
        copy_opcodes(ops, code.ptr, code.len);
    out->bytes = code.ptr;
    out->ops = ops;
    out->len = (uint32_t)code.len;
    return true;
}

#endif

static struct exec_key key_of(const void *owner, uint32_t i)
{
    const struct exec_code_cache *c = owner;
    return (struct exec_key){.addr = NULL, .word = c->codes[i].hash.b};
}

static bool same_hash(const void *owner, const void *key, uint32_t i)
{
    const struct exec_code_cache *c = owner;
    return td_hash_eq(&c->codes[i].hash, key);
}

/* A code hash is a keccak output: any of its words spreads well; the index copes with those that
 * someone has chosen to collide. */
static uint32_t spread(const struct td_hash *hash)
{
    return (uint32_t)hash->b[0] | (uint32_t)hash->b[1] << 8 | (uint32_t)hash->b[2] << 16 |
           (uint32_t)hash->b[3] << 24;
}

void exec_code_cache_init(struct exec_code_cache *c, struct td_arena *arena)
{
    *c = (struct exec_code_cache){.arena = arena};
    exec_index_init(&c->index, c, key_of, NULL);
}

struct exec_code *exec_code_cache_find(struct exec_code_cache *c, const struct td_hash *hash)
{
    struct exec_key key = {.addr = NULL, .word = hash->b};
    uint32_t i = exec_index_find(&c->index, spread(hash), hash, key, same_hash);
    return i == EXEC_INDEX_NONE ? NULL : &c->codes[i];
}

static bool grow(struct exec_code_cache *c)
{
    uint32_t cap = c->cap == 0 ? CACHE_START : 2u * c->cap;
    struct exec_code *codes = TD_ARENA_NEW(c->arena, struct exec_code, cap);
    if (codes == NULL)
        return false;
    if (c->count > 0)
        memcpy(codes, c->codes, c->count * sizeof *codes);
    c->codes = codes;
    c->cap = cap;
    return true;
}

/* Natively an analysis is cheap, and points to counters of its block. */
static bool prepare_shared(struct exec_code *out, struct exec_run_codes *shared,
                           struct td_bytes code)
{
    struct exec_run_code *known = EXEC_FUSED ? NULL : exec_run_codes_find(shared, &out->hash);
    /* Code that this block has made is not checked against the entry. */
    if (known == NULL || known->bytes.ptr != code.ptr)
        return false;
    TD_ASSERT(known->bytes.len == code.len);
    if (known->ops == NULL && exec_code_prepare(out, &shared->arena, code))
        known->ops = out->ops;
    out->ops = known->ops;
    out->bytes = code.ptr;
    out->len = (uint32_t)code.len;
    return out->ops != NULL;
}

struct exec_code *exec_code_cache_put(struct exec_code_cache *c, const struct td_hash *hash,
                                      struct td_bytes code)
{
    if (c->count == c->cap && !grow(c))
        return NULL;
    struct exec_code *e = &c->codes[c->count];
    e->hash = *hash;
    e->run = e->paid = 0;
    if (!(prepare_shared(e, c->shared, code) || exec_code_prepare(e, c->arena, code)) ||
        !exec_index_add(&c->index, c->arena, spread(hash), c->count))
        return NULL;
#if EXEC_FUSED
    if (e->jumpdests != NULL && c->count < EXEC_FUSED_CODES_MAX &&
        td_arena_left(c->arena) >= EXEC_FUSED_ROOM_MIN)
        e->jumpdests->heat = TD_ARENA_NEW(c->arena, uint16_t, code.len + EXEC_CODE_PADDING);
#endif
    c->count++;
    return e;
}

bool exec_code_delegation(struct td_addr *target, struct td_bytes code)
{
    if (code.len != EXEC_DELEGATION_BYTES || code.ptr[0] != 0xef || code.ptr[1] != 0x01 ||
        code.ptr[2] != 0x00)
        return false;
    memcpy(target->b, code.ptr + 3, TD_ADDR_BYTES);
    return true;
}
