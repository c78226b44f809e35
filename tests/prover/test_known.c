/* node/prove/known: the root that is written down is that of this release's circuit.  It covers the
 * join program's key, so this also shows that the same sources give the same keys on any machine.
 * Usage: test_known JOIN_GUEST */
#include <inttypes.h>
#include <stdio.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "node/prove/known.h"
#include "node/prove/prover.h"

static uint8_t elf[4u << 20];
static struct node_prover prover;

static int print_new(void)
{
    char text[TD_HASH_TEXT_BYTES];
    struct td_hash digest;
    node_known_digest(&digest, prover.final, prover.key.key.set);
    td_hash_print(text, &digest);
    printf(
        "The circuit is another one: a new verifier on L1.  If that is meant, node/prove/known.c "
        "gets\nDIGEST[] = \"%s\";\nROOT = {{",
        text);
    for (size_t i = 0; i < TD_P2_DIGEST; i++)
        printf("%s0x%08" PRIx32, i == 0 ? "" : ", ", prover.key.key.fixed_root.w[i]);
    puts("}};");
    return 1;
}

int main(int argc, char **argv)
{
    const struct prv_set *set = prv_set_get(PRV_SET_FINAL);
    char text[NODE_PROVER_TEXT_BYTES];
    struct prv_key other;
    FILE *f = argc == 2 ? fopen(argv[1], "rb") : NULL;
    TD_ASSERT(f != NULL);
    size_t len = fread(elf, 1, sizeof elf, f);
    fclose(f);
    TD_ASSERT(node_prover_init(&prover, td_bytes_of(elf, len), set, 1, 0, text) == TD_OK);
    if (!prover.key_only)
        return print_new();
    TD_ASSERT(node_prover_commit(&prover, text) == TD_OK && !prover.key_only);
    prover.final->fixed[CIRCUIT_TABLES - 1].columns[7] ^= 1;
    TD_ASSERT(!node_known_key(&other, prover.final, set));
    node_prover_free(&prover);
    return 0;
}
