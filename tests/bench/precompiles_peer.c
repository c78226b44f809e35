/* Precompiles beside another implementation, in turns in one process.
 *
 *     bench_precompiles_peer PEER.so [WORD]    only the inputs with WORD in their name
 *
 * PEER.so is yours to build.  Its peer_precompile_run prices and runs the precompile at `address`
 * by Osaka's rules, and returns the length of the output, which must equal ours. */
#include <dlfcn.h>
#include <stdio.h>

#include "base/core/assert.h"
#include "executor/crypto/host.h"
#include "executor/precompiles.h"
#include "tests/bench/timing.h"

#define VARIANTS 32u /* of an input, so that no branch on its numbers is learnt */
#define SLICE_NS 500000u
#define SLICES 15u
#define COMPARE(address, ...) ((void)snprintf(name, sizeof name, __VA_ARGS__), compare(address))

enum { SHA256 = 2, MODEXP = 5, BN_ADD, BN_MUL, KZG = 10, G1_ADD, G1_MSM, PAIRING = 15, G1_MAP };

extern const unsigned char l1_kzg_setup_g1_monomial[];

static size_t (*peer_precompile_run)(uint32_t address, uint8_t out[1024], const uint8_t *in,
                                     size_t len);
static uint8_t inputs[VARIANTS][40000];
static size_t input_bytes;
static char name[80];
static const char *word = "";

static struct td_bytes run(bool peer, uint32_t address, const uint8_t *in, size_t len)
{
    static uint8_t memory[1 << 20], peer_output[1024];
    if (peer)
        return td_bytes_of(peer_output, peer_precompile_run(address, peer_output, in, len));
    int64_t gas = INT64_MAX, units = INT64_MAX;
    struct td_arena arena;
    struct td_bytes out;
    td_arena_init(&arena, memory, sizeof memory);
    TD_ASSERT(exec_precompile_run(address, 1, td_bytes_of(in, len), &gas, &units, &arena, &out) ==
              EXEC_PRE_OK);
    return out;
}

static uint64_t time_ns(bool peer, uint32_t address, uint64_t calls)
{
    const uint64_t begin = bench_now_ns(BENCH_CPU);
    for (uint64_t i = 0; i < calls; i++)
        (void)run(peer, address, inputs[i % VARIANTS], input_bytes);
    return bench_now_ns(BENCH_CPU) - begin;
}

/* Prints a row, and empties the inputs. */
static void compare(uint32_t address)
{
    if (strstr(name, word) != NULL) {
        const struct td_bytes ours = run(false, address, inputs[0], input_bytes),
                              theirs = run(true, address, inputs[0], input_bytes);
        TD_ASSERT(ours.len == theirs.len && memcmp(ours.ptr, theirs.ptr, ours.len) == 0);
        const uint64_t calls = 1u + SLICE_NS / (1u + time_ns(false, address, 1));
        uint64_t least[2] = {UINT64_MAX, UINT64_MAX};
        for (uint32_t i = 0; i < 2u * SLICES; i++) {
            const uint64_t took = time_ns(i % 2u != 0, address, calls);
            least[i % 2u] = took < least[i % 2u] ? took : least[i % 2u];
        }
        printf("| %s | %.2f | %.2f |\n", name, (double)least[0] / (double)calls / 1e3,
               (double)least[0] / (double)least[1]);
    }
    input_bytes = 0;
}

/* ---- these append to all variants */

static void put_number(size_t bytes, size_t value)
{
    for (; bytes-- > 0; input_bytes++)
        for (size_t v = 0; v < VARIANTS; v++)
            inputs[v][input_bytes] = (uint8_t)(bytes < sizeof value ? value >> 8u * bytes : 0u);
}

static void put_noise(size_t bytes)
{
    static uint64_t state;
    for (; bytes-- > 0; input_bytes++) {
        for (size_t v = 0; v < VARIANTS; v++) {
            state = state * UINT64_C(6364136223846793005) + 1u;
            inputs[v][input_bytes] = (uint8_t)(state >> 56);
        }
    }
}

/* A precompile's output takes the place of the last bytes, which are its input. */
static void put_output(uint32_t address, size_t bytes)
{
    const size_t at = input_bytes - bytes;
    for (size_t v = 0; v < VARIANTS; v++) {
        const struct td_bytes out = run(false, address, inputs[v] + at, bytes);
        memcpy(inputs[v] + at, out.ptr, out.len);
        input_bytes = at + out.len;
    }
}

static void put_element(uint32_t degree)
{
    while (degree-- > 0) {
        put_number(17, 7);
        put_noise(47);
    }
}

static void put_point(uint32_t degree)
{
    put_element(degree);
    put_output(G1_MAP + degree - 1u, (size_t)degree * EXEC_BLS_ELEMENT_BYTES);
}

/* ---- rows */

static void bls_group(uint32_t degree)
{
    static const unsigned TERMS[] = {1, 2, 8, 64};
    put_point(degree);
    put_point(degree);
    COMPARE(G1_ADD + 2u * (degree - 1u), "BLS G%u addition", degree);
    put_element(degree);
    COMPARE(G1_MAP + degree - 1u, "BLS G%u map", degree);
    for (size_t i = 0; i < sizeof TERMS / sizeof *TERMS; i++) {
        for (unsigned k = 0; k < TERMS[i]; k++) {
            put_point(degree);
            put_noise(EXEC_BLS_SCALAR_BYTES);
        }
        COMPARE(G1_MSM + 2u * (degree - 1u), "BLS G%u MSM of %u", degree, TERMS[i]);
    }
}

/* The polynomial X has the value z at z, and the generator as its proof. */
static void point_evaluation(void)
{
    put_number(33, 0x6f);
    put_noise(EXEC_KZG_INPUT_BYTES - 33u);
    for (size_t v = 0; v < VARIANTS; v++) {
        uint8_t *in = inputs[v];
        memcpy(in + 64, in + 32, 32);
        memcpy(in + 96, l1_kzg_setup_g1_monomial + 48, 48);
        memcpy(in + 144, l1_kzg_setup_g1_monomial, 48);
        exec_sha256(in, in + 96, 48);
        in[0] = 1;
    }
    COMPARE(KZG, "KZG point evaluation");
}

static void modexp(size_t bytes, size_t exponent_bits, bool even)
{
    const size_t exponent = (exponent_bits + 7u) / 8u;
    put_number(32, bytes);
    put_number(32, exponent);
    put_number(32, bytes);
    put_noise(bytes);
    put_number(1, 255u >> (8u * exponent - exponent_bits));
    put_noise(exponent - 1u + bytes - 1u);
    put_number(1, even ? 0 : 1);
    COMPARE(MODEXP, "MODEXP of %zu bytes, %s, %zu bits of exponent", bytes, even ? "even" : "odd",
            exponent_bits);
}

int main(int argc, char **argv)
{
    static const size_t BYTES[] = {8, 16, 24, 32, 40, 48, 64, 128, 256, 512, 1024},
                        BITS[] = {2, 17, 256};
    void *library = argc > 1 ? dlopen(argv[1], RTLD_LAZY) : NULL;
    void *symbol = library != NULL ? dlsym(library, "peer_precompile_run") : NULL;
    if (symbol == NULL) {
        fprintf(stderr, "%s\n",
                argc > 1 ? dlerror() : "usage: bench_precompiles_peer PEER.so [WORD]");
        return 64;
    }
    memcpy(&peer_precompile_run, &symbol, sizeof symbol);
    word = argc > 2 ? argv[2] : word;
    printf("| input | µs | over the peer's |\n| --- | --: | --: |\n");
    bls_group(1);
    bls_group(2);
    for (uint32_t pairs = 1; pairs <= 8; pairs *= 2) {
        for (uint32_t i = 0; i < 2u * pairs; i++)
            put_point(1u + i % 2u);
        COMPARE(PAIRING, "BLS pairing of %u", pairs);
    }
    point_evaluation();
    for (uint32_t i = 0; i < 2; i++) {
        put_number(32, 1);
        put_number(32, 2);
        put_noise(32);
        put_output(BN_MUL, 96);
    }
    COMPARE(BN_ADD, "bn254 addition");
    for (size_t bytes = 32; bytes <= 32768; bytes *= bytes < 128 ? 2 : 16) {
        put_noise(bytes);
        COMPARE(SHA256, "SHA-256 of %zu bytes", bytes);
    }
    for (size_t i = 0; i < sizeof BYTES / sizeof *BYTES; i++)
        for (size_t k = 0; k < 2u * sizeof BITS / sizeof *BITS; k++)
            modexp(BYTES[i], BITS[k / 2u], k % 2u != 0);
    return 0;
}
