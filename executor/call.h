/* Calls that are no transactions: eth_call, eth_estimateGas, eth_createAccessList.  They run what a
 * transaction would run, on a state that is thrown away; native builds only, no guest has them.
 *
 *     base reader ◀── overlay: state overrides ◀── exec_state ◀── exec_call ──▶ status, output,
 *     (never written)                                  ▲              │          gas, native, bytes
 *                                                fresh each time      └── exec_estimate: a low
 *                                                                         gas limit that succeeds
 * 1. Rules are those of exec_tx_apply less the signature, the nonce and the sender's code; fees
 * only count where a price is named.  Method of the estimate: go-ethereum's, which
 * wallets are written against.
 * 2. A call is bounded by gas alone.  Estimates and access lists run as the transaction would, with
 *    the longest encoding it can have once signed: their gas covers all that it pays.
 * 3. Nothing is written; each run starts from the same state.
 * 4. Memory: `arena` holds the state of one run (executor/state.h says how much that takes), and
 *    vm_arena its frames (exec_evm_arena_bytes; less where native units run out first).  Views in
 *    results live until the caller resets either. */
#pragma once

#include "executor/chain.h"
#include "executor/tx.h"

/* ---- state overrides: the third parameter of eth_call */

#define EXEC_OVERRIDES_MAX 256u       /* accounts */
#define EXEC_OVERRIDE_SLOTS_MAX 4096u /* of all accounts together */
#define EXEC_OVERRIDE_CODE_BYTES_MAX                                                               \
    (1u << 20) /* of one account; EIP-170 does not bind a guess                                    \
                */

struct exec_override_slot {
    struct exec_u256 slot, value;
};

/* An account as the call is to see it; what is not named stays as it is.  A precompile or system
 * contract stays one whatever its account says; a tracer can redirect its messages. */
struct exec_override {
    struct td_addr addr;
    bool has_balance, has_nonce, has_code;
    bool whole_state; /* `state`: slots[] are all there is; otherwise `stateDiff` */
    struct exec_u256 balance;
    uint64_t nonce;
    struct td_bytes code;
    uint32_t slot_count;
    const struct exec_override_slot *slots;
};

struct exec_overlay {
    struct exec_reader base; /* copied */
    const struct exec_override *list;
    uint32_t count;
    struct exec_overlay_entry *entries; /* accounts and slots in order, for bisection */
    uint32_t entry_count;
    struct td_hash *code_hashes; /* [count] */
};

/* The reader that answers from `list` first.  Borrows list and what it points to; index in the
 * arena.  TD_E_LIMIT: a bound above; TD_E_EXISTS: an account, or a slot of one, twice;
 * TD_E_NOSPACE.  Cost: a sort, one keccak per code. */
TD_MUST_CHECK enum td_error exec_overlay_init(struct exec_overlay *out,
                                              const struct exec_reader *base,
                                              const struct exec_override *list, uint32_t count,
                                              struct td_arena *arena);
/* Borrows *o, which stays where it is. */
struct exec_reader exec_overlay_reader(struct exec_overlay *o);

/* ---- where a call happens */

/* As the transactions of block `header` see it, on the state that block left ("latest").  base_fee
 * is that block's own: the cursor's before it. */
void exec_call_env_at(struct exec_block_env *out, const struct exec_chain *chain,
                      const struct exec_header *header, const struct exec_u256 *base_fee);
/* As the next block's would ("pending"), were it made at ts_ms; parent_hash below is then
 * &cursor->block_hash.  Its version is the cursor's. */
void exec_call_env_next(struct exec_block_env *out, const struct exec_chain *chain,
                        const struct exec_cursor *cursor, uint64_t ts_ms);

struct exec_call_result;

struct exec_call_at {
    const struct exec_block_env *block; /* the caller may have changed it: blockOverrides */
    const struct td_hash
        *parent_hash; /* not in EIP-2935's ring yet: written there first; or NULL */
    const struct exec_reader *reader;
    const struct exec_override *overrides;
    uint32_t override_count;
    uint64_t gas_cap; /* the most that a run gets, whatever the block has; 0: the block's limit */
    /* Or 0.  A metered run may ask for this much gas, even where `block` was changed to have less.
     */
    uint64_t chain_gas_limit;
    struct td_arena *arena, *vm_arena; /* two */
    const struct exec_tracer *tracer;  /* or NULL; an estimate runs many times */
    /* Or NULL.  Asked before each message of each run; true ends it with TD_E_CANCELLED.  Between
     * two questions lie the instructions of one frame, or one precompile. */
    bool (*cancelled)(void *self);
    void *cancelled_self;
    /* Or NULL.  An estimate shows it the run with the highest limit, state and views included, if
     * that succeeds.  A plain transfer has no such run. */
    void (*inspect)(void *self, const struct exec_call_at *at, const struct exec_call_result *run);
    void *inspect_self;
};

/* ---- one call */

struct exec_call_result {
    enum exec_tx_verdict verdict; /* not OK: nothing ran, the receipt is empty */
    struct exec_receipt receipt; /* status, output or revert data, gas, native units, bytes, logs */
    uint64_t native_gas;         /* gas that the native units are worth */
    uint64_t pubdata_gas;        /* and the bytes */
    uint64_t gas_limit;          /* that it ran with */
    bool capped;                 /* it would have had more but for gas_cap */
    bool met_closed;             /* some frame found off-chain storage closed */
    enum exec_missing missing;   /* what it asked for and this EVM lacks */
    struct exec_state *state;    /* as the call left it */
};

/* Of `tx`: sender (zero: nobody in particular), to or is_create, gas_limit, fee_cap, tip_cap,
 * value, data, lists (authorities recovered); chain_id where has_chain_id.
 *
 * A gas_limit above gas_cap is lowered to it.  0 means not given: gas_cap, or what the sender can
 * buy of it, but no less than the block has.  Without a price (fee_cap 0)
 * the sender must have `value` and nothing more, and BASEFEE is 0 so that contracts find GASPRICE
 * not below it; with one it must be enough for the base fee, and the sender must have gas_limit *
 * fee_cap + value, which is bought and given back as for a transaction.
 *
 * Native units and bytes are counted but bound nothing, and gas_used is the EVM's.
 *
 * Errors: the reader's; TD_E_NOSPACE: an arena; TD_E_CANCELLED; of overrides as exec_overlay_init.
 */
TD_MUST_CHECK enum td_error exec_call(const struct exec_call_at *at, const struct exec_tx *tx,
                                      struct exec_call_result *out);

/* The same with the meters, caps and prices of a transaction, which bound its gas, too: gas_used is
 * what it would pay. */
TD_MUST_CHECK enum td_error exec_call_metered(const struct exec_call_at *at,
                                              const struct exec_tx *tx,
                                              struct exec_call_result *out);

/* Did it fail with its gas gone?  A callee that runs out leaves each caller a 64th (EIP-150), with
 * which they mostly revert: an eighth covers eight of them. */
static inline bool exec_call_exhausted(const struct exec_call_result *r)
{
    const struct exec_receipt *x = &r->receipt;
    return x->status == EXEC_OUT_OF_GAS ||
           (x->status == EXEC_REVERT && x->gas_used >= r->gas_limit - r->gas_limit / 8u);
}

/* ---- an estimate */

/* An estimate exceeds the least limit by less than this part of itself, as in go-ethereum. */
#define EXEC_ESTIMATE_ERROR_PER_MILLE 15u

enum exec_estimate_verdict {
    EXEC_ESTIMATE_OK,
    EXEC_ESTIMATE_REFUSED,   /* no limit helps: call.verdict */
    EXEC_ESTIMATE_FAILED,    /* it reverts or halts: call.receipt has status and revert data */
    EXEC_ESTIMATE_ALLOWANCE, /* it wants more gas than `highest` */
};

struct exec_estimate {
    enum exec_estimate_verdict verdict;
    uint64_t gas; /* OK: succeeds with this limit.  0 otherwise */
    uint64_t
        highest; /* tried first: tx->gas_limit, the most allowed, or what the balance can buy */
    uint32_t runs;
    enum exec_cap cap; /* FAILED, ALLOWANCE: the cap that it exceeds, if one does (exec_cap_text) */
    struct exec_call_result call; /* OK: figures of the run with `gas`, no views, no state;
                                   * otherwise the run with `highest` */
};

/* A transfer to an account without code is tried with 21,000.  Otherwise a run with the highest
 * limit is followed by one with the gas that it used before its refund, which is exact where that
 * is enough.  Then come that gas and the stipend by 64/63 (EIP-150), and bisection down to the
 * error above: 2 to 7 runs in all, and more only for deep calls and for code that asks how much gas
 * there is.  For such code more gas may fail where less succeeds.  Errors as exec_call. */
TD_MUST_CHECK enum td_error exec_estimate(const struct exec_call_at *at, const struct exec_tx *tx,
                                          struct exec_estimate *out);
