/* eth_estimateGas and eth_sendRawTransaction, and what their errors mean.  Clients share no error
 * codes for them, so texts are matched: those of geth, reth, Nethermind, Besu, Erigon, anvil and
 * Hardhat.  Threads and errors as in rpc.h; l1_rpc_why has an endpoint's own words. */
#pragma once

#include "settlement/client/outbox.h"
#include "settlement/client/revert.h"
#include "settlement/client/rpc.h"

/* From the best result to the worst. */
enum l1_estimate_result {
    L1_ESTIMATE_OK,
    L1_ESTIMATE_REVERTS,
    L1_ESTIMATE_FUNDS,     /* the sender cannot pay for the call's value and gas */
    L1_ESTIMATE_TOO_LARGE, /* more gas or bytes than L1 or the endpoints allow */
};

struct l1_estimate {
    enum l1_estimate_result result;
    /* OK: > 0, and `quorum` endpoints say that it is enough.  FUNDS: the same, or 0 if unknown. */
    uint64_t gas;
    struct td_wei balance;           /* FUNDS: the sender's */
    uint8_t reason[L1_REVERT_BYTES]; /* REVERTS */
};

/* What `call` would do after block `at`; call->gas bounds the search, unless it is 0.  The request
 * offers that block's fees, since geth runs a call without fees at base fee 0, and contracts read
 * the base fee. One request where it succeeds or reverts with a reason (two with blobs), more where
 * endpoints need to be asked differently.  TD_E_IO, TD_E_BUSY: too few endpoints say, or they find
 * the fees too low. */
TD_MUST_CHECK enum td_error l1_rpc_estimate(struct l1_rpc *r, const struct l1_rpc_call *call,
                                            const struct l1_head *at, struct l1_estimate *out);

/* What it costs after block `at` to fill an empty storage slot, measured by two estimates.  Errors
 * as above, also for more than both Osaka's price and a 64th of the block's gas limit;
 * TD_E_NOTFOUND: the endpoints refuse those calls.  *out is then unchanged. */
TD_MUST_CHECK enum td_error l1_rpc_slot_gas(struct l1_rpc *r, const struct td_addr *from,
                                            const struct l1_head *at, uint64_t *out);

/* Send signed bytes to every endpoint; the best of their verdicts.  A rejection for funds, fee, gas
 * or size counts only when `quorum` endpoints answered, and is L1_TX_NO_ANSWER otherwise.
 * *cap_wei, with L1_TX_FEE_CAP: the highest cap that was stated; else 0. */
enum l1_verdict l1_rpc_submit(struct l1_rpc *r, struct td_bytes transaction, uint64_t *cap_wei);

/* Whether a rejection says that the pool has the account's transactions of another type. */
bool l1_is_type_conflict(const char *message);

/* The meaning of an error message of eth_sendRawTransaction; *cap_wei as above. */
enum l1_verdict l1_verdict_of(const char *message, uint64_t *cap_wei);
