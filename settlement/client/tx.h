/* Transactions to L1: what a call asks for, and its signed bytes under given fees.  EIP-1559 (type
 * 2), and EIP-4844 with cell proofs (type 3, EIP-7594) where there are blobs.
 *
 * 1. Signing is deterministic: the same call, nonce and fees give the same bytes, always.  So bytes
 * need not be kept, only what they were made of. */
#pragma once

#include "base/core/codec.h"
#include "base/host/secp.h"
#include "settlement/client/outbox.h"

#define L1_TX_BYTES_MAX (128u << 10) /* what pools take, blobs aside */
#define L1_BLOBS_MAX 6u              /* of a transaction (EIP-7594) */
/* Fees, signature and lists around the calldata. */
#define L1_TX_OVERHEAD_BYTES 512u

/* An inbox entry fills up to two slots, and the rest of its work costs less than a third. */
#define L1_RESERVE_SLOTS 3u
/* No measurement of a new slot exceeds this at Osaka's prices, where it costs 22,100. */
#define L1_OSAKA_SLOT_GAS 23000u

struct l1_call {
    struct td_addr to;
    bool create; /* `data` makes a contract; `to` is not looked at */
    struct td_wei value;
    uint64_t gas_limit; /* what l1_tx_sign signs; the sender estimates it and ignores this */
    /* Its block's fees, or calls ahead of it, may make it fill storage that the estimate did not:
     * the sender adds what L1 charges for L1_RESERVE_SLOTS. */
    bool needs_reserve;
    /* A higher estimate counts as too large, and what the sender adds to one ends here; the margin
     * of l1_gas_limit comes on top.  0: no bound. */
    uint64_t gas_max;
    struct td_bytes data;
    uint32_t blob_count;
    const struct td_hash *blobs; /* [blob_count] versioned hashes */
    /* In Osaka's form (sidecar.h); empty without blobs. */
    struct td_bytes sidecar;
};

/* Why no node would ever take such a call, for people; NULL when it is well-formed. */
const char *l1_call_flaw(const struct l1_call *c);

/* Gas that it takes before any code runs, at the prices of EIP-7623: for reports only. */
uint64_t l1_call_gas(const struct l1_call *c);

/* The balance that pools ask of a transaction's sender; the greatest amount if it overflows. */
struct td_wei l1_tx_cost(const struct td_wei *value, uint64_t gas_limit, uint32_t blob_count,
                         const struct l1_fees *fees);

/* A call as bytes, for the disk: l1_call_size of them. */
size_t l1_call_size(const struct l1_call *c);
void l1_call_encode(struct td_writer *w, const struct l1_call *c);
/* Views into `in`, hashes included; TD_E_MALFORMED. */
TD_MUST_CHECK enum td_error l1_call_decode(struct l1_call *out, struct td_bytes in);

struct l1_signer {
    const struct td_secp *secp;
    const struct td_secp_key *key;
    uint64_t chain_id;
};

/* The bytes that eth_sendRawTransaction takes, and the transaction's hash.  `out` needs
 * l1_call_size + L1_TX_OVERHEAD_BYTES; less is TD_E_NOSPACE. */
TD_MUST_CHECK enum td_error l1_tx_sign(struct td_writer *out, struct td_hash *hash,
                                       const struct l1_signer *by, uint64_t nonce,
                                       const struct l1_fees *fees, const struct l1_call *c);

/* Does the same with the signature *kept.  If that is zero, the key signs and *kept is filled. */
TD_MUST_CHECK enum td_error l1_tx_sign_once(struct td_writer *out, struct td_hash *hash,
                                            const struct l1_signer *by, uint64_t nonce,
                                            const struct l1_fees *fees, const struct l1_call *c,
                                            struct td_sig *kept);
