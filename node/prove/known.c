#include "node/prove/known.h"

#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"

/* The test prover_known computes both, and prints them when they are others. */
static const char DIGEST[] = "0x3fff64bc224cb6131006161cfaf9a37718c4982adc3e19412a36abeede5c732c";
static const struct prv_digest ROOT = {{0xfd055b7d, 0xe9f55392, 0x853995b7, 0xb96cce59, 0xf8c2925e,
                                        0x90f8de73, 0x9a2bc342, 0xea3b77c6, 0x00000000}};

void node_known_digest(struct td_hash *out, const struct prv_final *f, const struct prv_set *set)
{
    struct td_keccak k;
    td_keccak_init(&k);
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++) {
        const uint32_t columns = f->machine.chips[t].fixed_count, log_rows = f->fixed[t].log_rows;
        const uint32_t shape[] = {set->id, set->log_blowup, columns, log_rows};
        td_keccak_update(&k, shape, sizeof shape);
        td_keccak_update(&k, f->fixed[t].columns, sizeof(uint32_t) * columns << log_rows);
    }
    td_keccak_final(&k, out);
}

bool node_known_key(struct prv_key *out, const struct prv_final *f, const struct prv_set *set)
{
    char text[TD_HASH_TEXT_BYTES];
    struct td_hash digest;
    node_known_digest(&digest, f, set);
    td_hash_print(text, &digest);
    if (strcmp(text, DIGEST) != 0)
        return false;
    *out = (struct prv_key){.machine = &f->machine.machine, .set = set, .fixed_root = ROOT};
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++)
        out->fixed_log_rows[t] = f->fixed[t].log_rows;
    prv_key_seal(out);
    return true;
}
