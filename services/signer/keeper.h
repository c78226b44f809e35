/* The validator key together with its sign guard: decides each request of a node, signs, and syncs.
 * It knows no sockets, and nothing here depends on which node asks or on how many do.  [P-10.8]
 *
 *     request ─▶ guard admits? ─▶ digest ─▶ sign ─▶ put, fsync ─▶ answer
 *
 * 1. An answer is returned only when the guard on disk forbids everything that contradicts it.
 * 2. A message of consensus that comes again gets the signature that the guard has kept, so an
 *    answer may be lost, also if a token signs differently each time.
 * 3. The lock that a vote binds the key to is read from the block's header, which must hash to what
 *    is voted for.
 * 4. After a failed write or signature nothing is answered any more.
 *
 * The file is a node's sign guard, slot for slot, so `tandem guard` moves a key's history between a
 * node and a signer.  Slot 4 is the signer's own: u64 sequence of the newest address record, then
 * u64 epoch, u64 round and the digest of the newest dispersal.  So is slot 5: u64 era and u64
 * number of the newest batch. */
#pragma once

#include "chain/genesis/genesis.h"
#include "node/signer/protocol.h"

struct node_keeper;

struct node_keeper_options {
    const struct node_genesis *genesis; /* borrowed, as the next two */
    const struct td_secp *secp;
    const struct td_secp_key *key;
    const char *guard_path;
};

/* Open and lock the guard.  Errors as store_guard_open; *out is NULL then. */
TD_MUST_CHECK enum td_error node_keeper_open(struct node_keeper **out,
                                             const struct node_keeper_options *options,
                                             struct store_error *error);
/* NULL is allowed. */
void node_keeper_close(struct node_keeper *keeper);

const struct td_addr *node_keeper_validator(const struct node_keeper *keeper);

/* Fill *answer, whose views are valid until the next call.  `node` is the transport id that the
 * handshake proved, and the only one that an address record is signed for; wall_ms is Unix time.
 * TD_E_IO: *error says why, there is no answer, and the process must end.  Cost: one fsync. */
TD_MUST_CHECK enum td_error node_keeper_decide(struct node_keeper *keeper,
                                               struct node_signer_answer *answer,
                                               const struct node_signer_request *request,
                                               const uint8_t node[P2P_NOISE_KEY_BYTES],
                                               uint64_t wall_ms, struct store_error *error);
