/* A state test in a form that a guest can read, and its execution, which is compiled both natively
 * and for the proof machine.  The structures have the same layout on both.
 *
 *     guest_case | guest_account ... | slots, codes and the transaction, each aligned to 8 */
#pragma once

#include "executor/tx.h"

/* Bytes from the start of the case. */
struct guest_span {
    uint32_t at, len;
};

struct guest_account {
    struct td_addr addr;
    struct exec_account account;
    struct guest_span code, slots; /* a slot is two words: key and value */
};

struct guest_case {
    uint64_t chain_id, number, timestamp, gas_limit;
    struct exec_u256 base_fee, blob_base_fee, prev_randao;
    struct td_addr coinbase;
    uint32_t upgrades, account_count;
    struct guest_span tx;
    struct guest_account accounts[];
};

struct guest_result {
    struct td_hash digest; /* of verdict, receipt, both meters, and every account and slot seen */
    uint32_t gas_used;
    struct td_hash effects; /* the same without the meters; the guest does not output it */
};

/* memory: scratch, of which the state and the frames get half each. */
void guest_case_run(struct guest_result *out, const struct guest_case *c, uint8_t *memory,
                    size_t bytes);
