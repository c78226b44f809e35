/* What a node and its remote signer say to each other: one request or answer in each frame of a
 * p2p/channel.h.  Every request but HALT has one answer, in order.  [P-10.8]
 *
 *     kind request   fields                                         answer
 *        1 IDENTIFY  genesis hash 32                                IDENTITY
 *        2 ATTACH    port 2, n 1, host n, after era 0: era 8        ATTACHED
 *        3 SIGN      kind 1 and message [P-14], for a vote the      SIGNATURE
 *                    block's header 395, blob lock, blob entry
 *        4 DISPERSE  epoch 8, round 8, count 1, needed 1,           SIGNATURE
 *                    bytes 4, root 32
 *        5 REGISTER  registry 20, owner 20                          SIGNATURE
 *        6 ABSENT    era 8, set 8, validator 20                     SIGNATURE
 *        7 START_ERA era 8 (not 0), batch hash 32                   SIGNATURE
 *        8 RESTART   era 8 (not 0), keep 1, deadline 8              SIGNATURE
 *        9 ENDORSE   era 8, batch hash 32, deadline 8               SIGNATURE
 *       10 PROBE     genesis hash 32                                IDENTITY
 *       11 BATCH     kind 1 and BatchAttest, inbox hash 32, blob    SIGNATURE
 *                    batch (chain/batch/closed.h)
 *       12 HALT
 *
 *     kind answer    fields
 *      129 IDENTITY  validator 20, in use 1
 *      130 ATTACHED  blob address record, blob guard record, blob lock, blob entry
 *      131 SIGNATURE signature 64
 *      132 REFUSED   reason 1                                       (to any request)
 *
 * Numbers are big-endian; a blob is a u32 length and that many bytes.  Lock and entry are encoded
 * Certificate messages; in a request, an empty one means "as before".  No request carries a digest:
 * the signer computes what it signs.  Decoding allocates nothing, and accepts one encoding of each
 * value. */
#pragma once

#include "chain/batch/closed.h"
#include "consensus/era.h"
#include "consensus/guard.h"
#include "consensus/header.h"
#include "node/shards/relay.h"
#include "p2p/record.h"
#include "storage/guard.h"

#define NODE_SIGNER_PROLOGUE "TandemSigner1"
/* Two certificates and a guard record; everything else together is below 1 KiB. */
#define NODE_SIGNER_FRAME_BYTES (2u * STORE_GUARD_BYTES_MAX + BFT_GUARD_BYTES_MAX + 1024u)
/* A round's requests with the largest certificates are 64 KiB. */
#define NODE_SIGNER_UNSENT_BYTES ((size_t)4u << 20)
/* A node that is silent for so long gives way to another.  It sends something every second, and
 * gives up a connection on which an answer takes this long. */
#define NODE_SIGNER_LEASE_NS UINT64_C(5000000000)

enum node_signer_request_kind {
    NODE_SIGNER_IDENTIFY = 1, /* first on every connection, and as a sign of life */
    NODE_SIGNER_ATTACH = 2,   /* become the one node that is signed for */
    NODE_SIGNER_SIGN = 3,
    NODE_SIGNER_DISPERSE = 4,  /* the shards of an own proposal (node/shards/relay.h) */
    NODE_SIGNER_REGISTER = 5,  /* consent to be registered on L1 (l1/deploy/plan.h) */
    NODE_SIGNER_ABSENT = 6,    /* [P-19.2] */
    NODE_SIGNER_START_ERA = 7, /* [P-18.1] */
    NODE_SIGNER_RESTART = 8,   /* [P-18.1] */
    NODE_SIGNER_ENDORSE = 9, /* moves the guard to the next era, and detaches the node  [P-18.6] */
    NODE_SIGNER_PROBE = 10,  /* answered like IDENTIFY; release 0.5 sends it before ATTACH */
    NODE_SIGNER_BATCH = 11,
    NODE_SIGNER_HALT = 12, /* the attached node has halted for safety */
};

/* Only the members of its kind have a meaning. */
struct node_signer_request {
    enum node_signer_request_kind kind;
    struct td_hash genesis;
    char host[P2P_HOST_BYTES_MAX + 1u]; /* with port: for the node's address record */
    uint16_t port;
    struct bft_signed message; /* its signature is ignored */
    struct bft_header header;
    struct td_bytes lock, entry; /* views */
    struct node_relay_plan plan; /* without the signer, which is not signed */
    struct td_hash root;
    struct td_addr registry, owner;
    uint64_t era, set;
    struct td_addr validator;
    struct td_hash batch_hash;
    bool keep;
    uint64_t deadline_s;      /* L1's time */
    struct node_closed batch; /* with inbox_acc, it hashes to what `message` names */
    struct td_hash inbox_acc;
};

/* What is signed for a request of the kinds ABSENT to ENDORSE, which L1 checks. */
void node_signer_l1_digest(struct td_hash *out, const struct bft_chain_id *chain,
                           const struct node_signer_request *request);

enum node_signer_answer_kind {
    NODE_SIGNER_IDENTITY = 129,
    NODE_SIGNER_ATTACHED = 130,
    NODE_SIGNER_SIGNATURE = 131,
    NODE_SIGNER_REFUSED = 132,
};

enum node_signer_refusal {
    NODE_SIGNER_UNKNOWN_NODE = 1,
    NODE_SIGNER_OTHER_CHAIN = 2,
    NODE_SIGNER_IN_USE = 3,
    NODE_SIGNER_NOT_ATTACHED = 4,
    NODE_SIGNER_MALFORMED = 5,
    NODE_SIGNER_CONFLICT = 6, /* these three: enum bft_guard_verdict */
    NODE_SIGNER_OLD = 7,
    NODE_SIGNER_LOCKED = 8,
};
/* A static clause for the node's operator. */
const char *node_signer_refusal_text(enum node_signer_refusal refusal);

struct node_signer_answer {
    enum node_signer_answer_kind kind;
    struct td_addr validator;
    bool in_use; /* another connection is attached */
    struct p2p_record record;
    struct td_bytes guard, lock, entry; /* views; the last two may be empty */
    struct td_sig signature;
    enum node_signer_refusal refusal;
};

/* Fill out[NODE_SIGNER_FRAME_BYTES] and return the length.  Blobs must be within their bounds. */
size_t node_signer_request_encode(uint8_t *out, const struct node_signer_request *request);
size_t node_signer_answer_encode(uint8_t *out, const struct node_signer_answer *answer);

/* Any bytes; *out borrows them.  After an error (TD_E_TRUNCATED, TD_E_MALFORMED, TD_E_RANGE) *out
 * must not be used. */
TD_MUST_CHECK enum td_error node_signer_request_decode(struct node_signer_request *out,
                                                       struct td_bytes frame);
TD_MUST_CHECK enum td_error node_signer_answer_decode(struct node_signer_answer *out,
                                                      struct td_bytes frame);
