/* Microseconds of CPU for a recovery in a batch and for a verification with a known key, on each
 * path of base/host/secp.h.  The paths take turns; medians.  node.py reads the first line. */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/secp.h"

#define COUNT 128u
#define RUNS 9u

enum figure { RECOVERY, VERIFICATION, EXACT_VERIFICATION, FIGURES };

static struct td_secp_signed signatures[COUNT];
static struct td_secp_item items[COUNT];

static double cpu_us(void)
{
    struct timespec t;
    TD_ASSERT(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t) == 0);
    return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

static void sign_all(const struct td_secp *secp)
{
    static struct td_secp_pub pub;
    static uint64_t memory[TD_SECP_TABLE_BYTES / sizeof(uint64_t)];
    struct td_secp_key key;
    td_secp_key_new(secp, &key);
    td_secp_key_pub(secp, &pub, &key);
    const struct td_secp_table *table = td_secp_table_init(secp, memory, &pub);
    for (uint32_t i = 0; i < COUNT; i++) {
        struct td_secp_item *item = &items[i];
        *item = (struct td_secp_item){.pub = &pub, .table = table};
        td_keccak256(&item->digest, &i, sizeof i);
        TD_ASSERT(td_secp_sign(secp, &key, &item->digest, &item->sig) == TD_OK);
        signatures[i] =
            (struct td_secp_signed){.digest = item->digest, .parity = item->sig.b[32] >> 7};
        memcpy(signatures[i].r, item->sig.b, 32);
        memcpy(signatures[i].s, item->sig.b + 32, 32);
        signatures[i].s[0] &= 0x7F;
    }
}

static double measure(const struct td_secp *secp, enum figure figure)
{
    static struct td_secp_signer signers[COUNT];
    bool good[COUNT];
    for (uint32_t i = 0; i < COUNT; i++)
        items[i].exact = figure == EXACT_VERIFICATION;
    const double began = cpu_us();
    TD_ASSERT(COUNT == (figure == RECOVERY
                            ? td_secp_recover_many(secp, NULL, signers, signatures, COUNT)
                            : td_secp_verify_many(secp, NULL, good, items, COUNT)));
    return (cpu_us() - began) / COUNT;
}

static int by_size(const void *a, const void *b)
{
    const double x = *(const double *)a, y = *(const double *)b;
    return x < y ? -1 : x > y;
}

int main(void)
{
    static const char *const NAMES[TD_SECP_PATHS] = {"libsecp256k1", "AVX2", "AVX-512",
                                                     "AVX-512-IFMA"};
    double us[TD_SECP_PATHS][FIGURES][RUNS];
    struct td_secp *secp = td_secp_new();
    TD_ASSERT(secp != NULL);
    sign_all(secp);
    for (uint32_t run = 0; run < RUNS; run++)
        for (enum td_secp_path path = 0; path < TD_SECP_PATHS; path++)
            for (enum figure f = 0; f < FIGURES && td_secp_path_set(secp, path); f++)
                us[path][f][run] = measure(secp, f);
    for (enum td_secp_path path = 0; path < TD_SECP_PATHS; path++) {
        if (!td_secp_path_set(secp, path))
            continue;
        for (enum figure f = 0; f < FIGURES; f++)
            qsort(us[path][f], RUNS, sizeof(double), by_size);
        printf("%-14s recovery %5.1f us, verification %5.1f us, with the parity bit %5.1f us\n",
               NAMES[path], us[path][RECOVERY][RUNS / 2], us[path][VERIFICATION][RUNS / 2],
               us[path][EXACT_VERIFICATION][RUNS / 2]);
    }
    td_secp_free(secp);
    return 0;
}
