#include "l1/deploy/idle_cost.h"

#include "l1/deploy/governance.h"
#include "settlement/client/tx.h"

#define DAY_MS UINT64_C(86400000)
#define IDLE_WAIT_MS 1000u /* mempool.idle_wait's default */

/* Gas of whole transactions on a local network at Osaka's prices, rounded. */
#define COMMIT_GAS 150000u
#define SIGNATURE_GAS 5300u
#define EPOCH_GAS 112000u
#define FINALIZE_BATCH_GAS 15000u
#define AFTER_PROOF_GAS 170000u /* the rest of finalizing, and the rewards */
#define HASH_PROOF_GAS 10640000u
#define WRAP_GAS 890000u
/* A commit and an epoch each fill one new slot. */
#define PROOF_SLOTS 3u
/* A hash proof's two large transactions, which cost the larger of their gas and their calldata. */
#define PARTS_GAS 8030000u
#define PARTS_BYTES 187720u

static uint64_t least_of(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t beyond(uint64_t gas, uint64_t included)
{
    return gas > included ? gas - included : 0;
}

struct node_l1_idle_cost node_l1_idle_cost(const struct node_genesis *g, bool pairing,
                                           const struct node_l1_repriced *prices)
{
    const uint64_t slot = beyond(prices->slot, L1_OSAKA_SLOT_GAS);
    const uint64_t hash_proof =
        HASH_PROOF_GAS + beyond(PARTS_BYTES * prices->calldata_byte, PARTS_GAS);
    const uint64_t block_ms =
        g->block_interval_ms != 0 ? g->block_interval_ms : least_of(IDLE_WAIT_MS, g->delta_ms);
    const uint64_t blocks = least_of(g->batch_blocks_max, (g->batch_ms_max - 1) / block_ms + 1);
    const double epochs = (double)DAY_MS / (double)(block_ms * g->epoch_length);
    /* An epoch's end ends a batch. */
    const uint64_t in_epoch = (g->epoch_length - 1) / blocks + 1,
                   signers = 2u * g->set.count / 3 + 1;
    const double batches = epochs * (double)in_epoch;
    const double demanded = 86400.0 / node_l1_proof_pause(g->development);
    const double proof =
        (double)((pairing ? WRAP_GAS : hash_proof) + PROOF_SLOTS * slot + AFTER_PROOF_GAS);
    const double rest =
        epochs * (double)(EPOCH_GAS + slot) +
        batches * (double)(COMMIT_GAS + slot + SIGNATURE_GAS * signers + FINALIZE_BATCH_GAS);
    return (struct node_l1_idle_cost){
        (uint64_t)(rest + proof * batches),
        (uint64_t)(rest + proof * (demanded < batches ? demanded : batches))};
}
