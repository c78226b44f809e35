/* Execution with the help of other threads, against the executor without any shortcut: results and
 * witnesses must be equal, whatever the number of threads and whatever the hints say. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>

#include "base/core/keccak.h"
#include "base/core/trie.h"
#include "chain/blocks/lookahead.h"
#include "chain/blocks/prepare.h"
#include "chain/blocks/tries.h"
#include "tests/chain/chain_bed.h"

#define CACHE_BYTES (1u << 20)
/* New accounts: enough for workers to share the tree's two lowest levels. */
#define WIDE 1300u
#define SENDERS 4u

static struct bed bed;
static const struct td_addr TARGET = {{0x77, [19] = 1}};

static void begin(void)
{
    genesis_version = 2;
    bed_init(&bed, CACHE_BYTES);
}

static void end(void)
{
    bed_free(&bed);
}

TestSuite(chain_threads, .init = begin, .fini = end);

struct outcome {
    struct td_hash state, receipts, data, batch, witness;
    uint32_t tx_count;
};

static struct outcome outcome_of(const struct node_ledger *l)
{
    const struct exec_result *r = &l->result;
    struct outcome o = {.state = r->state_commitment,
                        .receipts = r->receipts_root,
                        .data = r->da_commitment,
                        .batch = r->batch_hash,
                        .tx_count = r->tx_count};
    td_keccak256(&o.witness, l->witness.words, sizeof(uint32_t) * l->witness.word_count);
    return o;
}

static bool same(struct outcome a, struct outcome b)
{
    return memcmp(&a, &b, sizeof a) == 0;
}

/* The bed's block by the ledger alone, which recovers every key itself; nothing is kept. */
static struct outcome by_ledger(struct td_bytes payload, const struct exec_shortcuts *shortcuts)
{
    static struct td_bytes entries[TD_TXS_PER_BLOCK_MAX];
    struct node_ledger *l = &bed.chain->ledger;
    uint32_t count;
    cr_assert_eq(node_payload_decode(payload, entries, &count), TD_OK);
    l->recoverer = NULL;
    l->shortcuts = shortcuts;
    cr_assert_eq(node_state_begin(bed.chain->state), TD_OK);
    cr_assert_eq(node_ledger_execute_as(l, &bed.header, entries, count, NULL), TD_OK);
    node_state_end(bed.chain->state);
    l->recoverer = &bed.chain->recoverer;
    l->shortcuts = NULL;
    return outcome_of(l);
}

static struct outcome by_chain(const struct node_blob *payload)
{
    struct node_executed e;
    cr_assert_eq(node_chain_execute(bed.chain, &bed.header, node_blob_view(payload), NULL, &e),
                 TD_OK, "%s", node_chain_why(bed.chain));
    node_executed_free(&e);
    return outcome_of(&bed.chain->ledger);
}

static struct node_blob *close_block(bool end_batch)
{
    bed_block(&bed, end_batch);
    struct node_blob *payload = node_blob_copy(td_bytes_of(bed.payload, bed.payload_len));
    cr_assert_not_null(payload);
    return payload;
}

/* As the mempool does, for every `step`th entry. */
static void admit(uint32_t count, uint32_t step)
{
    const struct exec_recoverer by = node_chain_recoverer(bed.chain);
    struct exec_tx tx;
    for (uint32_t i = 0; i < count; i += step)
        if (exec_tx_decode(&tx, &bed.arena, bed.entries[i], 0) == EXEC_TX_OK)
            cr_assert_eq(exec_tx_recover_by(&tx, &by), EXEC_TX_OK);
}

/* Adds entries of every kind that preparation tells apart.  Returns how many get a receipt. */
static uint32_t add_mixed(uint32_t transfers)
{
    static const uint8_t GARBAGE[] = {0x02, 0xff, 0x00};
    static const uint8_t LOGS[] = {0x60, 0x07, 0x61, 0x01, 0x00, 0x60, 0x00, 0xa1}; /* log1 */
    const struct exec_u256 slot = exec_u256_of(3);
    for (uint32_t i = 0; i < 2u; i++) {
        const struct exec_access access = {{{0x55, [19] = (uint8_t)i}}, 1, &slot};
        bed_send(&bed, 0,
                 &(struct exec_tx){.nonce = bed.nonces[0]++,
                                   .gas_limit = 100000,
                                   .to = TARGET,
                                   .access_count = 1,
                                   .access = &access});
    }
    bed_entry(&bed, td_bytes_of(GARBAGE, sizeof GARBAGE));
    bed_transfer_at(&bed, 1, &TARGET, 99);
    bed_create(&bed, 2, td_bytes_of(LOGS, sizeof LOGS));
    for (uint32_t i = 0; i < transfers; i++)
        bed_transfer(&bed, i % SENDERS, &(struct td_addr){{0x78, (uint8_t)(i >> 8), (uint8_t)i}},
                     1u + i);
    return 3u + transfers;
}

static void expect_same_with_any_threads(uint32_t transfers, bool prover_hints)
{
    static const size_t THREADS[] = {1, 2, 16};
    const uint32_t receipts = add_mixed(transfers), count = bed.count;
    struct node_blob *payload = close_block(true);
    bed.chain->ledger.hints = prover_hints;
    const struct outcome plain = by_ledger(node_blob_view(payload), NULL);
    cr_assert_eq(plain.tx_count, receipts);
    for (size_t i = 0; i < sizeof THREADS / sizeof THREADS[0]; i++) {
        bed.pool = THREADS[i] == 1 ? NULL : td_pool_new(THREADS[i] - 1u);
        cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_OK); /* nothing was committed */
        bed.chain->ledger.hints = prover_hints;
        cr_expect_eq(bed.chain->committer != NULL, THREADS[i] == 16, "only with spare cores");
        admit(count, 3);
        if (THREADS[i] > 1)
            node_chain_announce(bed.chain, 1, payload);
        cr_expect(same(by_chain(payload), plain), "%zu threads", THREADS[i]);
        cr_expect_eq(node_lookahead_hits(bed.chain->lookahead), THREADS[i] > 1 ? 1u : 0u);
        bed_close(&bed);
        td_pool_free(bed.pool);
    }
    node_blob_drop(payload);
}

Test(chain_threads, a_wide_block_is_the_same_with_any_number_of_threads)
{
    expect_same_with_any_threads(WIDE, false);
}

Test(chain_threads, so_are_the_hints_for_provers)
{
    expect_same_with_any_threads(20, true);
}

/* Only keys that were recovered together come with their nonce points. */
Test(chain_threads, so_are_claims_with_nonce_points_from_recovery)
{
    for (uint32_t version = 2; version < 4; version++) {
        struct node_executed e;
        bed.raise = true;
        bed_block(&bed, true);
        cr_assert_eq(bed_execute(&bed, &e), TD_OK);
        bed_commit(&bed, &e);
        node_executed_free(&e);
    }
    const uint32_t receipts = add_mixed(40);
    admit(bed.count, 3);
    struct node_blob *payload = close_block(false);
    bed.chain->ledger.hints = true;
    const struct outcome plain = by_ledger(node_blob_view(payload), NULL);
    cr_expect(same(by_chain(payload), plain) && plain.tx_count == receipts);
    node_blob_drop(payload);
}

Test(chain_threads, the_next_block_is_prepared_while_one_runs)
{
    enum { BLOCKS = 5 };
    struct node_blob *payloads[BLOCKS];
    for (uint32_t i = 0; i < BLOCKS; i++) {
        for (uint32_t k = 0; k < 2u * BLOCKS - i; k++) /* a slot's next block is shorter */
            bed_transfer(&bed, k % SENDERS, &TARGET, 1);
        admit(bed.count, 2);
        payloads[i] = close_block(false);
    }
    for (uint32_t i = 0; i < BLOCKS; i++) {
        const struct td_bytes bytes = node_blob_view(payloads[i]);
        cr_assert_eq(node_payload_decode(bytes, bed.entries, &bed.count), TD_OK);
        bed_block(&bed, false);
        const struct outcome plain = by_ledger(bytes, NULL);
        for (uint32_t k = i; k < BLOCKS; k++) /* only two find a slot */
            node_chain_announce(bed.chain, k + 1u, payloads[k]);
        cr_expect(same(by_chain(payloads[i]), plain) && plain.tx_count == 2u * BLOCKS - i);
        node_blob_drop(payloads[i]);
    }
    cr_expect_eq(node_lookahead_hits(bed.chain->lookahead), BLOCKS);
}

Test(chain_threads, an_announcement_of_other_bytes_is_ignored)
{
    bed_transfer(&bed, 0, &TARGET, 5);
    admit(1, 1);
    struct node_blob *other = close_block(false);
    for (uint64_t height = 1; height <= 4u; height++) {
        bed_transfer(&bed, 1, &TARGET, 6);
        struct node_blob *payload = close_block(false);
        const struct outcome plain = by_ledger(node_blob_view(payload), NULL);
        node_chain_announce(bed.chain, height - 1u, other); /* late: it must not hold a slot */
        if (height <= 2u)
            node_chain_announce(bed.chain, height, other);
        node_chain_announce(bed.chain, height, payload);
        cr_expect(same(by_chain(payload), plain) && plain.tx_count == 1u);
        node_blob_drop(payload);
    }
    cr_expect_eq(node_lookahead_hits(bed.chain->lookahead), 2);
    node_chain_announce(bed.chain, 5, other);
    bed_close(&bed);
    cr_expect_eq(atomic_load(&other->refs), 1);
    node_blob_drop(other);
}

Test(chain_threads, a_wrong_hint_changes_nothing)
{
    struct node_prepared p;
    const uint32_t receipts = add_mixed(SENDERS), count = bed.count;
    struct node_blob *payload = close_block(false);
    const struct outcome plain = by_ledger(node_blob_view(payload), NULL);
    admit(count, 1);
    cr_assert(node_prepared_init(&p, bed.genesis->params.gas_limit));
    node_prepare(&p, bed.chain, node_blob_view(payload));
    cr_assert_eq(p.decoded_count, count);
    const struct exec_shortcuts shortcuts = {.decoded = p.decoded,
                                             .decoded_count = count,
                                             .receipts_root = node_receipts_root,
                                             .list_root = node_list_root};
    struct exec_decoded *last = &p.decoded[count - 1u];

    last[-1] = last[-2];      /* of another entry */
    last[-2].key = last->key; /* of another sender */
    last[-2].tx.sender = last->tx.sender;
    cr_expect(same(by_ledger(node_blob_view(payload), &shortcuts), plain));

    last->tx.nonce++; /* shows that a hint which fits is used */
    cr_expect_eq(by_ledger(node_blob_view(payload), &shortcuts).tx_count, receipts - 1u);
    node_prepared_free(&p);
    node_blob_drop(payload);
}

/* Around the counts at which a key grows or the trie gains a level. */
Test(chain_threads, the_receipts_root_is_the_executors)
{
    static const uint32_t COUNTS[] = {0,   1,   2,   3,   16,  17,  18,  127,  128,  129,
                                      130, 144, 145, 256, 257, 258, 513, 4096, 4097, 4113};
    static const uint8_t DATA[70000];
    static struct exec_tx_result txs[2u * 4113u];
    static struct exec_log logs[3];
    for (uint32_t i = 0; i < 3u; i++)
        logs[i] =
            (struct exec_log){.addr = {{(uint8_t)i}},
                              .topic_count = i,
                              .data = td_bytes_of(DATA, i == 2u ? sizeof DATA : (size_t)40 * i)};
    for (uint32_t i = 0; i < sizeof txs / sizeof txs[0]; i++)
        txs[i] = (struct exec_tx_result){.verdict = i % 2u == 0 ? EXEC_TX_OK : EXEC_TX_MALFORMED,
                                         .receipt = {.type = (uint8_t)(i % 3u),
                                                     .success = i % 5u != 0,
                                                     .cumulative_gas = UINT64_C(21000) * i,
                                                     .log_count = i == 260u ? 3u : i % 7u / 3u,
                                                     .logs = logs}};
    for (size_t i = 0; i < sizeof COUNTS / sizeof COUNTS[0]; i++) {
        const struct exec_result r = {.txs = txs, .tx_count = COUNTS[i]};
        struct td_hash fast, plain;
        struct exec_bloom blooms[2];
        cr_assert_eq(node_receipts_root(&fast, &blooms[0], &r, 2u * COUNTS[i], NULL, &bed.arena),
                     TD_OK);
        cr_assert_eq(exec_receipts_root(&plain, &blooms[1], &r, 2u * COUNTS[i], &bed.arena), TD_OK);
        cr_expect_arr_eq(&blooms[0], &blooms[1], sizeof blooms[0]);
        cr_expect(td_hash_eq(&fast, &plain), "%u receipts", COUNTS[i]);
    }
}

/* A leaf of less than 32 bytes lies in its parent, which the first two lengths lead to. */
Test(chain_threads, so_is_the_root_of_a_list_with_short_items)
{
    static const size_t COUNTS[] = {0, 1, 2, 17, 128, 129, 257}, SHORT[] = {1, 20, 31, 32, 33};
    static uint8_t data[400];
    struct td_bytes items[257];
    for (size_t i = 0; i < sizeof data; i++)
        data[i] = (uint8_t)(i + 1u);
    for (size_t i = 0; i < sizeof COUNTS / sizeof COUNTS[0]; i++)
        for (size_t k = 0; k < sizeof SHORT / sizeof SHORT[0]; k++) {
            struct td_hash fast, plain;
            for (size_t n = 0; n < COUNTS[i]; n++)
                items[n] = td_bytes_of(data + n, n == COUNTS[i] / 2u ? SHORT[k] : 110u);
            cr_assert_eq(node_list_root(&fast, items, COUNTS[i], NULL, &bed.arena), TD_OK);
            cr_assert_eq(td_trie_list_root(&plain, items, COUNTS[i], &bed.arena), TD_OK);
            cr_expect(td_hash_eq(&fast, &plain), "%zu items, one of %zu bytes", COUNTS[i],
                      SHORT[k]);
        }
}
