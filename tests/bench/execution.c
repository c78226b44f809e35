/* The CPU time that a transfer takes the node's execution thread, and all threads that help it.
 *
 *     bench_execution [ACCOUNTS [THREADS [FOLDER [VERSION [TRANSFERS]]]]]
 *
 * Full blocks of transfers between ACCOUNTS (256) random accounts run on a chain database, with a
 * pool of THREADS (2) threads, the executing one included.  Senders are recovered beforehand, as
 * the mempool does.  With a FOLDER, blocks also write their witnesses for provers there.  A helper
 * that finds no free core leaves its share to the execution thread.  The chain is raised to
 * protocol VERSION (2), and a block has TRANSFERS (1,400). */
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/pool.h"
#include "chain/blocks/lookahead.h"
#include "tests/bench/timing.h"
#include "tests/chain/chain_bed.h"

#define BLOCK_TXS 1400u /* nearly the default gas limit */
#define WARM_BLOCKS 2u  /* each slot of the lookahead touches its memory */
#define FUNDERS 4u
#define ACCOUNTS_MAX 60000u
#define FEE_CAP_WEI UINT64_C(10000000000000)
#define FUNDS_WEI UINT64_C(1000000000000000000)

static struct bed bed;
static struct td_addr addrs[ACCOUNTS_MAX];
static uint64_t nonces[ACCOUNTS_MAX];

static void transfer(uint32_t from, uint32_t to, uint64_t wei)
{
    struct exec_tx tx = {.nonce = nonces[from]++,
                         .gas_limit = 21000,
                         .fee_cap = exec_u256_of(FEE_CAP_WEI),
                         .tip_cap = exec_u256_of(1),
                         .to = addrs[to],
                         .value = exec_u256_of(wei)};
    bed_send(&bed, from, &tx);
}

/* Those of a small block have come one by one. */
static void admit(void)
{
    const struct exec_recoverer by = node_chain_recoverer(bed.chain);
    const uint32_t group = bed.count < NODE_RECOVER_AHEAD_MAX ? 1 : NODE_RECOVER_AHEAD_MAX;
    static struct exec_tx txs[NODE_RECOVER_AHEAD_MAX];
    const struct exec_tx *list[NODE_RECOVER_AHEAD_MAX];
    for (uint32_t first = 0; first < bed.count; first += group) {
        const uint32_t count = bed.count - first < group ? bed.count - first : group;
        for (uint32_t i = 0; i < count; i++) {
            TD_ASSERT(exec_tx_decode(&txs[i], &bed.arena, bed.entries[first + i], 0) == EXEC_TX_OK);
            list[i] = &txs[i];
        }
        node_chain_recover_ahead(bed.chain, list, count);
        for (uint32_t i = 0; i < count; i++)
            TD_ASSERT(exec_tx_recover_by(&txs[i], &by) == EXEC_TX_OK);
    }
}

/* Executes the bed's entries, and sets the nanoseconds that each took. */
static void run_block(double *own_ns, double *all_ns)
{
    static struct td_hash hashes[BLOCK_TXS];
    struct node_executed e;
    const uint32_t count = bed.count;
    admit();
    bed_block(&bed, false);
    struct node_blob *payload = node_blob_copy(td_bytes_of(bed.payload, bed.payload_len));
    TD_ASSERT(payload != NULL);
    TD_ASSERT(node_chain_payload_valid(bed.genesis, &bed.header, node_blob_view(payload), hashes));
    const uint64_t own = bench_now_ns(BENCH_CPU), all = bench_now_ns(BENCH_PROCESS);
    if (count >= NODE_LOOKAHEAD_ENTRIES_MIN) /* as in a node */
        node_chain_announce(bed.chain, bed.header.height, payload);
    TD_ASSERT(node_chain_execute(bed.chain, &bed.header, node_blob_view(payload), hashes, &e) ==
              TD_OK);
    *own_ns = (double)(bench_now_ns(BENCH_CPU) - own) / count;
    *all_ns = (double)(bench_now_ns(BENCH_PROCESS) - all) / count;
    TD_ASSERT(e.tx_count == count);
    bed_commit(&bed, &e);
    node_executed_free(&e);
    node_blob_drop(payload);
}

static void raise_version(void)
{
    struct node_executed e;
    bed.raise = true;
    bed_block(&bed, true);
    TD_ASSERT(bed_execute(&bed, &e) == TD_OK);
    bed_commit(&bed, &e);
    node_executed_free(&e);
}

static void fund(uint32_t accounts)
{
    struct td_secp_key key;
    double unused;
    for (uint32_t i = FUNDERS; i < accounts; i++) {
        genesis_key(bed.wallet.secp, &key, i);
        node_ledger_key_addr(&bed.wallet, &addrs[i], &key);
        transfer(i % FUNDERS, i, FUNDS_WEI);
        if (bed.count == BLOCK_TXS / 2u || i + 1u == accounts) /* the base fee stays */
            run_block(&unused, &unused);
    }
}

int main(int argc, char **argv)
{
    const unsigned long accounts = argc > 1 ? strtoul(argv[1], NULL, 10) : 256u;
    const unsigned long threads = argc > 2 ? strtoul(argv[2], NULL, 10) : 2u;
    const unsigned long version = argc > 4 ? strtoul(argv[4], NULL, 10) : 2u;
    const unsigned long transfers = argc > 5 ? strtoul(argv[5], NULL, 10) : BLOCK_TXS;
    struct bench_series own, all;
    struct td_rng rng;
    if (accounts == 0 || accounts > ACCOUNTS_MAX - FUNDERS || threads == 0 || threads > 256u ||
        version - 2u > EXEC_VERSION_MAX - 2u || transfers - 1u >= BLOCK_TXS) {
        (void)fprintf(
            stderr, "usage: bench_execution [ACCOUNTS [THREADS [FOLDER [VERSION [TRANSFERS]]]]]\n");
        return EXIT_FAILURE;
    }
    genesis_version = 2;
    bed_init(&bed, 0);
    bed.pool = threads > 1u ? td_pool_new(threads - 1u) : NULL;
    bed.packs = true; /* as in a node */
    bed.archive = argc > 3 ? argv[3] : NULL;
    TD_ASSERT(bed_reopen(&bed, 0) == TD_OK);
    for (unsigned long raised = 2; raised < version; raised++)
        raise_version();
    fund(FUNDERS + (uint32_t)accounts);
    td_rng_init(&rng, 1);
    for (uint32_t block = 0; block < WARM_BLOCKS + BENCH_RUNS; block++) {
        const uint32_t run = block < WARM_BLOCKS ? 0 : block - WARM_BLOCKS;
        while (bed.count < transfers) {
            const uint32_t from = FUNDERS + (uint32_t)td_rng_below(&rng, accounts);
            transfer(from, FUNDERS + (uint32_t)td_rng_below(&rng, accounts), 1);
        }
        run_block(&own.value[run], &all.value[run]);
    }
    bench_group(transfers == BLOCK_TXS ? "A transfer in a full block"
                                       : "A transfer in a small block");
    bench_row("the execution thread", BENCH_US, &own, 0);
    bench_row("all threads", BENCH_US, &all, 0);
    bed_free(&bed);
    td_pool_free(bed.pool);
    return EXIT_SUCCESS;
}
