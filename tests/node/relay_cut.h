/* A content cut into frames, with a made-up signature that names its signer: for tests of the relay
 * that need no curve. */
#pragma once

#include "node/shards/relay.h"

struct relay_cut {
    struct node_relay_plan plan;
    uint8_t *frame[NODE_RELAY_SHARDS_MAX];
    size_t frame_bytes;
    struct td_hash root;
};

/* "Signed": the digest itself, twice, the signer added to its first byte. */
void relay_fake_sign(struct td_sig *out, const struct node_relay_plan *plan,
                     const struct td_hash *digest);
/* ctx counts the calls (uint32_t); NULL: nobody counts. */
bool relay_fake_signed(void *ctx, const struct node_relay_plan *plan, const struct td_hash *digest,
                       const struct td_sig *sig);

void relay_cut_make(struct relay_cut *c, const struct node_relay_plan *plan,
                    const uint8_t *content);
/* Sign whatever the frames' tree is now. */
void relay_cut_sign(struct relay_cut *c);
void relay_cut_free(struct relay_cut *c);
struct node_relay_shard relay_cut_shard(const struct relay_cut *c, uint32_t index);
