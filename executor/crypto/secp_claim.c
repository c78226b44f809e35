/* The batch of signatures without chips, where each claim is checked at once. */
#include "executor/crypto/secp_batch.h"
#include "executor/crypto/secp_point.h"

struct exec_secp_batch *exec_secp_batch_new(struct td_arena *arena)
{
    return TD_ARENA_NEW(arena, struct exec_secp_batch, 1);
}

bool exec_secp_nonce_y(uint32_t y[8], const uint8_t r[32], uint32_t parity)
{
    struct exec_fe x;
    struct exec_point nonce;
    exec_fe_from_be(&x, r);
    if (exec_fe_geq(&x, &EXEC_SECP_P) || !exec_point_lift(&nonce, &x, parity))
        return false;
    exec_fe_to_words(y, &nonce.y);
    return true;
}

static bool is_nonce(const uint8_t r[32], uint32_t parity, const uint32_t y[8])
{
    struct exec_point nonce;
    exec_fe_from_be(&nonce.x, r);
    exec_fe_from_words(&nonce.y, y);
    return (y[0] & 1u) == parity && !exec_fe_geq(&nonce.y, &EXEC_SECP_P) &&
           exec_point_on_curve(&nonce);
}

bool exec_secp_batch_add(struct exec_secp_batch *b, const struct td_hash *digest,
                         const uint8_t r[32], const uint8_t s[32], uint32_t parity,
                         const struct exec_secp_claim *claim)
{
    uint8_t key[sizeof claim->key];
    b->failed |= !is_nonce(r, parity, claim->r_y);
    if (b->pass != NULL)
        b->pass(b->self, digest, r, s, parity, claim->key);
    else if (!exec_secp_recover(key, digest, r, s, parity) ||
             memcmp(key, claim->key, sizeof key) != 0)
        b->failed = true;
    return !b->failed;
}

bool exec_secp_batch_check(struct exec_secp_batch *b)
{
    return !b->failed;
}
