/* Big frames without n copies: the leader cuts one into shards of a Reed-Solomon code, sends every
 * validator its own, each passes its own on to all others, and any `needed` of them give the frame
 * back.  docs/adr/0015 says why this and not a tree, gossip or shorter ids.
 *
 *     leader ── shard i ──▶ validator i ── shard i ──▶ everybody else     one more hop,
 *       content = data shards 0 .. needed - 1 │ parity needed .. count - 1      count / needed
 *                                                                             contents instead of n
 *     frame  0 kind 32            4 signer u16        22 content bytes u32   122 branch, 32 each
 *            1 index u8           6 epoch u64         26 root of the tree     .. the shard
 *            2 count u8          14 round u64         58 signature
 *            3 needed u8
 *
 * 1. The leader has no shard: 256 validators are 255 shards, the most that GF(2^8) can tell apart
 *    with the 256 points of a Cauchy matrix.  Validator v holds shard v, less one behind the
 * leader.
 * 2. The signature is over EIP-712 type Dispersal(uint64 epoch,uint64 round,uint64 count,uint64
 *    needed,uint64 bytes,bytes32 root) in the network's domain: no consensus message has this type,
 *    so neither can stand for the other.
 * 3. Tree: leaf = keccak(0x00 | shard), node = keccak(0x01 | left | right), leaves filled
 * up with zeros to a power of two.  Nothing is kept or passed on before branch and signature hold.
 * 4. What came out is cut again and must give the same root: else shards of no one content were
 *    signed, and every node, whichever shards it has, comes to the same answer.
 * 5. One dispersal per round, the first that its leader signed; rounds from NODE_RELAY_BEHIND
 *    behind to NODE_RELAY_AHEAD ahead.  That is all that is ever held: node_relay_footprint.
 * 6. No clock, thread, socket or key in here; one thread at a time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/error.h"
#include "base/core/limits.h"
#include "base/core/types.h"

#define NODE_RELAY_KIND 32u /* kinds below are the consensus codec's */
#define NODE_RELAY_SHARDS_MAX (TD_VALIDATORS_MAX - 1u)
#define NODE_RELAY_HEAD_BYTES 122u
#define NODE_RELAY_DEPTH_MAX 8u
/* A proposal, and the transactions that others may lack; 4 bytes say where one ends. */
#define NODE_RELAY_CONTENT_MAX (4u + TD_PROPOSAL_BYTES_MAX + TD_PAYLOAD_BYTES_MAX)
/* What a leader signs makes every holder send count / needed contents: an honest one's two, or
 * three with a third of equal stakes away; more would let it fill all lines at the price of its
 * own. */
#define NODE_RELAY_COPIES_MAX 4u
/* At least two are needed (one would be a copy), so no shard is longer than half. */
#define NODE_RELAY_FRAME_MAX                                                                       \
    (NODE_RELAY_HEAD_BYTES + 32u * NODE_RELAY_DEPTH_MAX + (NODE_RELAY_CONTENT_MAX + 1u) / 2u)

/* Messages further ahead than the core's TD_ROUNDS_AHEAD_MAX need a certificate, which a shard has
 * not.  Behind: a node that is 4 s late at a block a second gets blocks by sync. */
#define NODE_RELAY_AHEAD TD_ROUNDS_AHEAD_MAX
#define NODE_RELAY_BEHIND 5u
#define NODE_RELAY_ROUNDS (NODE_RELAY_BEHIND + 1u + NODE_RELAY_AHEAD)

/* What the leader signs, and who it is. */
struct node_relay_plan {
    uint64_t epoch, round;
    uint16_t signer;
    uint8_t count, needed; /* 2 and count / NODE_RELAY_COPIES_MAX <= needed <= count */
    uint32_t bytes;        /* of the content, 1 .. NODE_RELAY_CONTENT_MAX */
};

/* A decoded frame: views into it. */
struct node_relay_shard {
    struct node_relay_plan plan;
    uint8_t index;
    struct td_hash root;
    struct td_sig sig;
    struct td_bytes branch, shard, frame;
};

/* ---- code.c: pure functions of the code and its frames */

/* How many shards are needed, for a set without the leader of which `up` are reached and
 * `faulty_max` may withhold what they get; 0: too few surely come, so copies it is.  Half of them
 * where possible: twice the content leaves the leader, and no slow link is waited for. */
uint8_t node_relay_needed(uint32_t count, uint32_t up, uint32_t faulty_max);
/* The most members that can hold less than a third of the stake together, `except` left out;
 * stake[count] is sorted by the call. */
uint32_t node_relay_faulty_max(uint64_t *stake, uint32_t count, uint64_t total);

uint32_t node_relay_shard_bytes(const struct node_relay_plan *plan);
size_t node_relay_frame_bytes(const struct node_relay_plan *plan);

/* Any bytes: every bound and every length is checked, no hash and no signature.
 * TD_E_TRUNCATED, TD_E_MALFORMED or TD_E_RANGE, and *out is undefined. */
TD_MUST_CHECK enum td_error node_relay_decode(struct node_relay_shard *out, struct td_bytes frame);

/* The digest that the leader signs. */
void node_relay_digest(struct td_hash *out, const struct td_hash *domain,
                       const struct node_relay_plan *plan, const struct td_hash *root);

/* Cut `content` (plan->bytes) into frames[plan->count] of node_relay_frame_bytes each, complete but
 * for the signature; *root is what to sign.  False: no memory for tables of at most 300 KiB.  Cost:
 * 1 MiB into 99 shards, 2 MiB of keccak and 50 MiB of table look-ups by vector instructions. */
TD_MUST_CHECK bool node_relay_split(const struct node_relay_plan *plan, struct td_bytes content,
                                    uint8_t *const *frames, struct td_hash *root);
void node_relay_seal(const struct node_relay_plan *plan, uint8_t *const *frames,
                     const struct td_sig *sig);

/* ---- relay.c: putting together */

struct node_relay;

struct node_relay_options {
    struct td_hash domain;
    void *ctx;
    /* Whether the leader whose turn it is signed this. */
    bool (*signed_by)(void *ctx, const struct node_relay_plan *plan, const struct td_hash *digest,
                      const struct td_sig *sig);
};

enum node_relay_verdict {
    NODE_RELAY_KEPT,
    NODE_RELAY_WHOLE,         /* out->content */
    NODE_RELAY_LATE,          /* nothing of this round is needed any more */
    NODE_RELAY_DUPLICATE,     /* this shard is here */
    NODE_RELAY_STALE,         /* a round too old */
    NODE_RELAY_FAR_FUTURE,    /* ... or too new */
    NODE_RELAY_CONFLICT,      /* the leader signed something else before */
    NODE_RELAY_BAD_SIGNATURE, /* whoever sent it did not check it */
    NODE_RELAY_BAD_BRANCH,    /* the same */
    NODE_RELAY_UNSOUND,       /* the leader signed shards of no one content */
    NODE_RELAY_MISPLACED,     /* not of the leader, or not this peer's: the caller's verdict */
    NODE_RELAY_NO_MEMORY,
    NODE_RELAY_VERDICTS
};
/* Static, a label for metrics. */
const char *node_relay_text(enum node_relay_verdict v);

/* Views until the next call. */
struct node_relay_out {
    struct td_bytes content; /* WHOLE only */
    struct td_bytes pass;    /* a frame for everybody but the leader; empty: none */
};

/* Bytes of the region: 8 rounds of the largest content, one being put together and one compared,
 * 31 MiB; pages that no big block ever touched cost nothing. */
size_t node_relay_footprint(void);
/* In `region` (16-byte aligned, borrowed for life); zeroed or not. */
struct node_relay *node_relay_init(void *region, const struct node_relay_options *options);

/* Whether a node in (epoch, round) looks at shards of this plan: KEPT, STALE or FAR_FUTURE. */
enum node_relay_verdict node_relay_window(uint64_t epoch, uint64_t round,
                                          const struct node_relay_plan *plan);

/* The node has come to this round: what is too old for it is forgotten.  Goes forwards only. */
void node_relay_advance(struct node_relay *r, uint64_t epoch, uint64_t round);

#define NODE_RELAY_NO_INDEX UINT32_MAX
/* A shard whose `signer` leads its round and whose `count` is right, which the caller has seen to.
 * `self`: the shard this node passes on, NODE_RELAY_NO_INDEX: none. */
enum node_relay_verdict node_relay_take(struct node_relay *r, const struct node_relay_shard *shard,
                                        uint32_t self, struct node_relay_out *out);
