/* One proof on its way to the contract that verifies it (settlement/contracts/ProofVerifier.sol).
 *
 *     header ─▶ its event has the context ─▶ all parts at once ─▶ finish ─▶ proven
 *
 * 1. Each step asks the contract what it lacks and puts that into the sender; nothing waits.  So a
 *    restart, a reorg, and somebody else who sends the same proof are all one case.
 * 2. A piece's name in the sender is "proof ID PIECE"; ID covers contract and proof. */
#pragma once

#include "settlement/bindings.h"
#include "settlement/client/sender.h"

/* Set F has two. */
#define L1_PROOF_PARTS_MAX 32u
#define L1_PROOF_NAME_BYTES 48u

/* Pieces are numbered: 0 the header, 1 .. parts, then the finish. */
struct l1_proof {
    struct td_addr verifier;
    struct td_hash statement; /* keccak of the public values */
    uint32_t parts;
    size_t ends[1 + L1_PROOF_PARTS_MAX]; /* of header and parts in `bytes` */
    char id[17];
    uint8_t *bytes, *calldata;        /* owned */
    struct l1_proof_context *context; /* owned; NULL until the header is in a block */
    struct td_hash read_at;           /* the block of which `done` is known; zero: none */
    uint64_t done;                    /* a bit for each piece that the contract has */
};

/* Copies a proof of set F that the caller has verified; header_bytes and ends[parts] as
 * prv_verify_cut says.  TD_E_LIMIT: too many parts; TD_E_NOMEM.  Free it after any result. */
TD_MUST_CHECK enum td_error l1_proof_init(struct l1_proof *p, const struct td_addr *verifier,
                                          struct td_bytes proof, uint32_t public_count,
                                          size_t header_bytes, const size_t *ends, uint32_t parts);
/* Leaves it zeroed; a zeroed one is allowed. */
void l1_proof_free(struct l1_proof *p);

/* Add what the contract lacks `at` this block; the caller steps the sender.  *proven: it lacks
 * nothing.  TD_E_BUSY: L1 does not say (l1_rpc_why); TD_E_NOTFOUND: there is no verifier; others
 * as l1_sender_add. */
TD_MUST_CHECK enum td_error l1_proof_step(struct l1_proof *p, struct l1_rpc *rpc,
                                          struct l1_sender *sender, const struct l1_head *at,
                                          bool *proven);

/* For the sender's `need`.  `otherwise`: the answer about keys that are not of this proof. */
enum l1_need l1_proof_need(const struct l1_proof *p, struct l1_rpc *rpc, const char *key,
                           const struct l1_head *at, enum l1_need otherwise);

/* Fills a piece's name, and returns its last words: "header", "part 0", "finish". */
const char *l1_proof_name(const struct l1_proof *p, char out[L1_PROOF_NAME_BYTES], uint32_t piece);
/* A piece's call, valid until the next one.  All but the header need p->context. */
struct l1_call l1_proof_call(struct l1_proof *p, uint32_t piece);
