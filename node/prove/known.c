#include "node/prove/known.h"

#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"

/* The test prover_known computes both, and prints them when they are others. */
static const char DIGEST[] = "0x";
static const struct prv_digest ROOT = {{0}};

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
