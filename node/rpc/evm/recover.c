#include "node/rpc/evm/recover.h"

#include <string.h>

static bool recover_key(void *secp, uint8_t out_xy[64], const struct td_hash *digest,
                        const uint8_t r[32], const uint8_t s[32], uint32_t parity)
{
    struct td_secp_signed item = {.digest = *digest, .parity = parity};
    struct td_secp_signer signer;
    memcpy(item.r, r, sizeof item.r);
    memcpy(item.s, s, sizeof item.s);
    const bool found = td_secp_recover_many(secp, NULL, &signer, &item, 1) == 1;
    memcpy(out_xy, signer.xy, 64);
    return found;
}

struct exec_recoverer node_rpc_plain_recoverer(const struct td_secp *secp)
{
    return (struct exec_recoverer){.self = (void *)(uintptr_t)secp, .recover = recover_key};
}

struct with {
    struct exec_recoverer plain;
    bool unsigned_call; /* the next one asked for is the sender, whom nobody vouches for */
};

static bool recover(void *self, uint8_t out_xy[64], const struct td_hash *digest,
                    const uint8_t r[32], const uint8_t s[32], uint32_t parity)
{
    struct with *w = self;
    if (!w->unsigned_call)
        return recover_key(w->plain.self, out_xy, digest, r, s, parity);
    w->unsigned_call = false;
    memset(out_xy, 0, 64);
    return true;
}

void node_rpc_recover_authorities(struct exec_tx *tx, const struct td_secp *secp)
{
    struct with w = {.plain = node_rpc_plain_recoverer(secp), .unsigned_call = true};
    struct td_addr sender = tx->sender;
    if (tx->auth_count > 0)
        (void)exec_tx_recover_by(tx, &(struct exec_recoverer){.self = &w, .recover = recover});
    tx->sender = sender;
}
