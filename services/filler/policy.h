/* The filler's decisions: which logs are orders, which orders it takes, when it stops, and what it
 * is still owed.  All functions are pure and take any input.
 *
 * 1. An order is accepted only if its amount, with the unrepaid fills of its offer, is within that
 *    offer's limit.
 * 2. A fill counts as unrepaid from before it is signed until its destination shows that it has
 *    been repaid, or that it has not happened and cannot happen any more. */
#pragma once

#include "l1/calls/order.h"

#define FILLER_DAY_S 86400u
#define FILLER_PPM 1000000u
/* A transfer must stay deliverable for so long.  That outlasts the 180 days in which a council can
 * refuse a repair, the repair, and an escape. */
#define FILLER_DEADLINE_S (UINT64_C(360) * FILLER_DAY_S)
/* The least time before fillBy in which a fill is begun: ten blocks of a chain, five of L1. */
#define FILLER_MARGIN_S 10u
#define FILLER_L1_MARGIN_S 60u
/* The most by which fillBy may lie ahead: Advance's hour for withdrawals, and a minute for clocks.
 * A fill that has failed or was dropped can be sent again until then, and succeed. */
#define FILLER_FILL_BY_MAX_S 3660u
/* A reading of L1 or a report of a chain's node counts for five slots of Ethereum. */
#define FILLER_FRESH_MS 60000u
#define FILLER_UNPROVEN_S (FILLER_DAY_S / 2u)
#define FILLER_REQUEST_S FILLER_DAY_S
#define FILLER_OPERATION_S FILLER_DAY_S
/* A fill is reported after twice what its repayment takes under a daily budget for settling. */
#define FILLER_OVERDUE_S (UINT64_C(2) * FILLER_DAY_S)

/* ---- orders */

extern const struct td_addr FILLER_MESSENGER; /* 0x…8002 */

/* What all chains of a bridge have in common. */
struct filler_network {
    uint64_t l1_id;
    struct td_addr l2_bridge, advance;
};

/* An order that a source has shown. */
struct filler_candidate {
    struct abi_order order;
    struct td_hash id, tx; /* the transaction at the source */
    uint64_t deadline_s;   /* of the transfer; UINT64_MAX for a withdrawal */
};

/* Returns whether a log of the chain `source` is the L2 bridge's transfer to Advance, or an order
 * that Advance has published.  *out is valid only then. */
bool filler_candidate_of_log(struct filler_candidate *out, const struct filler_network *network,
                             uint64_t source, const struct l1_log *log);

/* ---- offers.  Amounts are in the token's smallest unit. */

struct filler_offer {
    uint64_t source, destination; /* chain ids; L1's for withdrawals */
    struct td_addr token;         /* on L1; zero: ether */
    struct td_wei flat_fee, limit;
    uint32_t rate_ppm;      /* below FILLER_PPM */
    uint64_t max_gas_price; /* wei at the destination, above which it stops */
};

/* Returns whether the order has the offer's source, destination and token. */
bool filler_offer_covers(const struct filler_offer *offer, const struct abi_order *order);

enum filler_verdict {
    FILLER_ACCEPTED,
    FILLER_NO_OFFER,
    FILLER_BAD_FEE,
    FILLER_LOW_FEE,
    FILLER_LATE,
    FILLER_TOO_FAR,
    FILLER_SHORT_DEADLINE,
    FILLER_OVER_LIMIT,
    FILLER_NO_FUNDS,
    FILLER_GAS_COST,
    /* The daemon finds these itself. */
    FILLER_STOPPED,
    FILLER_BUSY,
    FILLER_LOSS,
    FILLER_CONTRACT,
    FILLER_TAKEN,
    FILLER_FAILS,
};
#define FILLER_VERDICTS (FILLER_FAILS + 1u)

/* A label for metrics, and a phrase for people. */
struct filler_words {
    const char *label, *text;
};
extern const struct filler_words FILLER_VERDICT_WORDS[FILLER_VERDICTS];

/* Judges fee, fillBy and deadline of an order that the offer covers.  `now_s` is the time at the
 * destination. */
enum filler_verdict filler_check_terms(const struct filler_candidate *candidate,
                                       const struct filler_offer *offer, bool on_l1,
                                       uint64_t now_s);

/* What transactions cost at a destination. */
struct filler_prices {
    bool on_l1;
    uint64_t gas_price; /* wei, with the tip */
    uint64_t slot_gas;  /* for a new storage slot on L1; 0 until it is measured */
};

/* Returns the most gas that a fill gets: 200,000, or more where state has been repriced. */
uint64_t filler_gas_max(const struct filler_prices *at);
/* Judges whether an order of ether pays for its fill with this estimate, and on L1 for collecting.
 * A token's fee does not compare with gas, so its offer has max_gas_price. */
enum filler_verdict filler_check_gas(const struct abi_order *order, uint64_t gas,
                                     const struct filler_prices *at);
/* Returns the flat fee to show to clients: the offer's, or for ether what an ordinary fill costs if
 * that is more, with a quarter to spare for a rising price. */
struct td_wei filler_quoted_fee(const struct filler_offer *offer, const struct filler_prices *at);

/* ---- fills */

struct filler_fill {
    /* These are stored. */
    struct abi_order order;
    struct td_hash tx; /* that made the order */
    uint64_t stored_s; /* by this machine's clock, as is failed_s */
    bool to_contract;  /* its recipient had code */
    bool located;      /* a withdrawal's batch and index are known */
    uint64_t batch, index;
    uint64_t failed_s, failure_gwei; /* when it was seen to revert, or 0; what that has cost */

    /* These are found out again after a restart. */
    struct td_hash id;
    bool sending;  /* its transaction is signed, and in no block */
    bool released; /* it does not count against the limit */
};

/* What the account has at the destination's head. */
struct filler_funds {
    struct td_wei token; /* that Advance may take; not read for ether */
    struct td_wei ether;
    struct td_wei gas_reserve; /* ether that is kept for gas */
};

struct filler_room {
    struct td_wei unrepaid;  /* the amounts of the offer's fills that are not released */
    struct td_wei by_limit;  /* the largest amount that the limit allows */
    struct td_wei available; /* the largest that the funds allow as well */
};

/* Computes what an offer can still take.  `fills` are all those at its destination. */
struct filler_room filler_room_of(const struct filler_offer *offer,
                                  const struct filler_funds *funds, const struct filler_fill *fills,
                                  size_t count);
/* Judges an order's amount. */
enum filler_verdict filler_check_amount(const struct filler_room *room,
                                        const struct td_wei *amount);

/* Returns whether a fill has failed within the day before `now_s`. */
bool filler_failed_lately(const struct filler_fill *fill, uint64_t now_s);
/* Returns what the fills that have failed within that day are charged, in gwei: those whose
 * recipient had code, or the others.  Each kind has a budget of its own, because such a recipient
 * can make a fill fail at will.  Any other fill fails only by losing a race, to another fill or to
 * new code at the recipient.  A failure is charged at least a 256th or a 4,096th of its budget,
 * which bounds how many are kept. */
uint64_t filler_failure_charge(const struct filler_fill *fills, size_t count, bool to_contract,
                               uint64_t budget_gwei, uint64_t now_s);

enum filler_fate {
    FILLER_PENDING, /* it has not happened, and still can */
    FILLER_OWED,    /* the account is the payee; on L1 it stays so after the repayment */
    FILLER_SETTLED, /* the transfer is delivered, which has repaid the payee if there was one */
    FILLER_VOID,    /* it has not happened, and cannot any more */
};

/* Tells what has become of a fill, from Advance's record of its order in a block of the destination
 * that has this time. */
enum filler_fate filler_fate_of(const struct filler_fill *fill, const struct td_addr *account,
                                const struct abi_advance_orders_result *record, uint64_t time_s);
/* Returns whether a filled withdrawal is repaid, given whether the bridge has paid it and what its
 * escrow holds.  Up to the order's fee may stay there, since anybody can add dust. */
bool filler_is_collected(const struct abi_order *order, bool claimed, const struct td_wei *held);

/* ---- reasons to stop */

enum filler_stop {
    FILLER_RUNS,
    /* These may be over at any moment, so an order waits for a while. */
    FILLER_UNREAD,
    FILLER_UNREACHABLE,
    FILLER_UNEQUIPPED,
    /* Of a chain, as L1 shows it. */
    FILLER_FAULT,
    FILLER_PAYOUTS_FROZEN,
    FILLER_FROZEN,
    FILLER_CLOSED,
    FILLER_HALTED,
    FILLER_UNBACKED,
    FILLER_UNPROVEN,
    FILLER_REQUEST_WAITS,
    FILLER_OLD_ERA,
    FILLER_VACANT,
    FILLER_OPERATION,
    /* Of the account at a destination. */
    FILLER_DELEGATED,
    FILLER_BUDGET_SPENT,
    FILLER_UNPRICED,
    FILLER_GAS_PRICE,
    FILLER_FULL,
};
#define FILLER_STOPS (FILLER_FULL + 1u)
extern const struct filler_words FILLER_STOP_WORDS[FILLER_STOPS];

/* A chain as a block of L1 shows it. */
struct filler_standing {
    bool known;       /* false: the last reading has failed, or there was none */
    uint64_t read_ms; /* monotonic */
    uint64_t time_s;  /* of that block */
    bool fault, payouts_frozen, frozen, closed, halted, unbacked;
    bool old_era; /* the blocks of the chain's node are not of the era that L1 has */
    /* The times of its oldest block and of its oldest request that are not proven; 0: none. */
    uint64_t unproven_s, request_s;
    bool vacant; /* the registry has no active validator */
    /* Of the timelock's operations that are not accepted, the first to be ready; 0: none. */
    uint64_t operation_s;
    struct td_hash operation;
};

/* Returns why no order from or to this chain is filled at the monotonic time `now_ms`. */
enum filler_stop filler_stop_of(const struct filler_standing *standing, uint64_t now_ms);
/* Returns whether an order waits for the end of this stop. */
bool filler_stop_is_transient(enum filler_stop stop);
