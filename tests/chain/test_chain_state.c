/* The state on disk against the ledger in memory, which shares no code with it.  Method: the same
 * blocks in both, with a cache that holds nothing for long, commits that lag, and restarts. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <fcntl.h>
#include <sched.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/rng.h"
#include "chain/blocks/chain_internal.h"
#include "chain/state/build.h"
#include "chain/state/checkpoint_internal.h"
#include "tests/chain/ambiguous.h"
#include "tests/chain/chain_bed.h"
#include "tests/chain/to_log.h"

#define CACHE_BYTES 32768u
#define BLOCKS 300u /* more than NODE_REDO_BLOCKS */
#define WATCHED 6u
#define LAG_MAX 4u

/* Slots calldata[0] .. calldata[1] - 1 get the block's number. */
static const uint8_t INIT[] = {0x60, 0x12, 0x80, 0x60, 0x09, 0x5f, 0x39, 0x5f, 0xf3,
                               0x5f, 0x35, 0x5b, 0x43, 0x81, 0x55, 0x60, 0x01, 0x01,
                               0x80, 0x60, 0x20, 0x35, 0x11, 0x60, 0x02, 0x57, 0x00};

struct proof {
    struct exec_tree_place place;
    struct td_p2_digest siblings[EXEC_TREE_DEPTH];
};

/* What the model says after a block. */
struct seen {
    struct td_hash commitment;
    struct exec_account accounts[WATCHED];
    struct exec_u256 slots[WATCHED];
    struct proof proofs[2][WATCHED];
};

static struct bed bed;
static struct td_rng rng;
static struct node_ledger model;
static struct td_addr contract;
static struct seen seen[BLOCKS + 2u];
static struct {
    struct node_executed executed;
    struct bft_header header;
    struct td_hash hash;
} waiting[LAG_MAX];
static uint32_t waiting_count;

static void set_up(void)
{
    const struct node_ledger_limits limits = {1u << 16, 256u << 20, (size_t)4 << 30};
    bed_init(&bed, CACHE_BYTES);
    cr_assert_eq(node_ledger_new(&model, &limits), TD_OK);
    cr_assert_eq(node_genesis_state(bed.genesis, &model), TD_OK);
    model.hints = false;
    td_rng_init(&rng, 7);
}

static void commit_waiting(void)
{
    for (uint32_t i = 0; i < waiting_count; i++) {
        bed.header = waiting[i].header;
        bed.hash = waiting[i].hash;
        bed_commit(&bed, &waiting[i].executed);
        node_executed_free(&waiting[i].executed);
    }
    waiting_count = 0;
}

static void tear_down(void)
{
    for (uint32_t i = 0; i < waiting_count; i++)
        node_executed_free(&waiting[i].executed);
    node_ledger_free(&model);
    bed_free(&bed);
}

TestSuite(chain_state, .init = set_up, .fini = tear_down);

static struct td_addr watched_account(uint32_t i)
{
    return (struct td_addr){{0x77, [19] = (uint8_t)(i * 40u)}};
}

static struct exec_u256 watched_slot(uint32_t i)
{
    return exec_u256_of((uint64_t)i * 1100u);
}

static void watched_keys(struct td_p2_digest keys[2], uint32_t i)
{
    const struct td_addr addr = watched_account(i);
    const struct exec_u256 slot = watched_slot(i);
    exec_key_account(&keys[0], &addr);
    exec_key_slot(&keys[1], &contract, &slot);
}

static void prove_in_model(struct proof *out, const struct td_p2_digest *key)
{
    const struct exec_tree_store tree = exec_tree_memory_store(&model.tree);
    cr_assert_eq(tree.find(tree.self, key, &out->place.index), TD_OK);
    out->place.leaf = model.tree.leaves[out->place.index];
    for (uint32_t level = 0; level < EXEC_TREE_DEPTH; level++) {
        const uint32_t other = (out->place.index >> level) ^ 1u;
        out->siblings[level] = (uint64_t)other << level < model.tree.leaf_count
                                   ? model.tree.nodes[level][other]
                                   : *exec_tree_empty(level);
    }
}

static void look(struct seen *out)
{
    const struct exec_reader reader = node_ledger_reader(&model);
    exec_cursor_commit(&out->commitment, &model.cursor);
    for (uint32_t i = 0; i < WATCHED; i++) {
        const struct td_addr addr = watched_account(i);
        const struct exec_u256 slot = watched_slot(i);
        struct td_p2_digest keys[2];
        cr_assert_eq(reader.account(reader.self, &addr, &out->accounts[i]), TD_OK);
        out->slots[i] = node_ledger_slot(&model, &contract, &slot);
        watched_keys(keys, i);
        prove_in_model(&out->proofs[0][i], &keys[0]);
        prove_in_model(&out->proofs[1][i], &keys[1]);
    }
}

static void expect_state(uint64_t number, bool proofs)
{
    const struct seen *want = &seen[number];
    struct node_chain_point point;
    struct td_hash commitment;
    bool same = node_chain_point_at(bed.chain, number, &point) == TD_OK;
    exec_cursor_commit(&commitment, &point.cursor);
    same &= td_hash_eq(&commitment, &want->commitment);
    for (uint32_t i = 0; i < WATCHED; i++) {
        const struct td_addr addr = watched_account(i);
        const struct exec_u256 slot = watched_slot(i);
        struct exec_account account;
        struct exec_u256 value;
        struct td_p2_digest keys[2];
        struct proof got;
        same &= node_chain_account_at(bed.chain, number, &addr, &account) == TD_OK &&
                exec_u256_eq(&account.balance, &want->accounts[i].balance) &&
                node_chain_slot_at(bed.chain, number, &contract, &slot, &value) == TD_OK &&
                exec_u256_eq(&value, &want->slots[i]);
        watched_keys(keys, i);
        for (uint32_t k = 0; k < 2u && proofs; k++)
            same &= node_chain_proof_at(bed.chain, number, false, &keys[k], &got.place,
                                        got.siblings) == TD_OK &&
                    memcmp(&got, &want->proofs[k][i], sizeof got) == 0;
    }
    cr_assert(same, "after block %llu", (unsigned long long)number);
}

/* New and old slots and accounts; every tenth block is empty. */
static void fill_block(uint64_t number)
{
    uint8_t range[64];
    const struct exec_u256 from = exec_u256_of(td_rng_below(&rng, 6000));
    const struct exec_u256 to = exec_u256_of(from.w[0] + 1u + td_rng_below(&rng, 30));
    const struct td_addr target = {{0x77, [19] = (uint8_t)(td_rng_below(&rng, 32) * 8)}};
    exec_u256_to_be(range, &from);
    exec_u256_to_be(range + 32, &to);
    if (number == 1) {
        bed_create(&bed, 0, td_bytes_of(INIT, sizeof INIT));
    } else if (number % 10u != 0) {
        bed_call(&bed, 0, &contract, td_bytes_of(range, sizeof range));
        bed_transfer(&bed, 1, &target, number);
    }
}

static void run_block(void)
{
    const uint64_t number = node_chain_executed(bed.chain) + 1u;
    fill_block(number);
    const uint32_t count = bed.count;
    bed_block(&bed, number % 50u == 0);
    cr_assert_eq(node_ledger_execute_as(&model, &bed.header, bed.entries, count, NULL), TD_OK);
    if (number == 1)
        contract = model.result.txs[0].receipt.created;
    cr_assert_eq(node_ledger_keep(&model), TD_OK);
    cr_assert_eq(bed_execute(&bed, &waiting[waiting_count].executed), TD_OK, "%s",
                 node_chain_why(bed.chain));
    const struct exec_witness_built *witness = &bed.chain->ledger.witness;
    cr_assert(witness->word_count == model.witness.word_count &&
              memcmp(witness->words, model.witness.words, sizeof(uint32_t) * witness->word_count) ==
                  0);
    waiting[waiting_count].header = bed.header;
    waiting[waiting_count++].hash = bed.hash;
    look(&seen[number]);
    expect_state(number, true);
    if (waiting_count == LAG_MAX || td_rng_below(&rng, 3) == 0)
        commit_waiting();
}

static void reopen(uint32_t cache_bytes)
{
    commit_waiting();
    cr_assert_eq(bed_reopen(&bed, cache_bytes), TD_OK, "%s", bed.error.text);
    if (bed.chain->state->log == NULL)
        return;
    bed.chain->state->log->pages->file_bytes_min = 16384;
    bed.chain->state->log->keys_leaves_max = 0;
}

static void convert(void)
{
    const struct exec_tree_head head = {model.cursor.tree_root, model.cursor.leaf_count};
    commit_waiting();
    cr_assert_eq(to_log(bed.writer, bed.reader, bed.path, &head, &bed.error), TD_OK, "%s",
                 bed.error.text);
    reopen(CACHE_BYTES);
}

static void run_to(uint64_t number)
{
    while (node_chain_executed(bed.chain) < number)
        run_block();
}

static void run_with_restarts(void)
{
    struct node_state_stats stats;
    for (uint64_t number = 13; number <= BLOCKS; number += 41u) {
        run_to(number);
        node_chain_state_stats(bed.chain, &stats);
        reopen(CACHE_BYTES);
        expect_state(number, true);
        cr_assert_eq(node_chain_verify(bed.reader, &bed.error), TD_OK, "%s", bed.error.text);
    }
    cr_expect_gt(stats.leaves, 2500);
    cr_expect_gt(stats.misses, stats.leaves / NODE_PAGE_WIDTH, "pages were read again");
    cr_expect_lt(stats.cache_bytes, stats.leaves * NODE_LEAF_BYTES_MIN * 2u);
    cr_expect_eq(stats.errors, 0);
    cr_expect_eq(stats.checkpoints > 0, bed.chain->state->log != NULL);
}

Test(chain_state, a_small_cache_and_restarts_change_no_result)
{
    run_with_restarts();
}

/* Pays 200 accounts, in the model too. */
static void pay_many(void)
{
    struct node_executed executed;
    for (uint32_t i = 0; i < 200u; i++)
        bed_transfer(&bed, 0, &(struct td_addr){{0x78, [19] = (uint8_t)i}}, 1u + i);
    bed_block(&bed, false);
    cr_assert_eq(node_ledger_execute_as(&model, &bed.header, bed.entries, 200, NULL), TD_OK);
    cr_assert_eq(node_ledger_keep(&model), TD_OK);
    cr_assert_eq(bed_execute(&bed, &executed), TD_OK, "%s", node_chain_why(bed.chain));
    cr_assert_eq(executed.tx_count, 200);
    bed_commit(&bed, &executed);
    node_executed_free(&executed);
    look(&seen[model.cursor.number]);
    expect_state(model.cursor.number, true);
}

static void await_map(void)
{
    struct node_state_stats stats = {.reading_keys = true};
    for (; stats.reading_keys; sched_yield())
        node_chain_state_stats(bed.chain, &stats);
}

/* Of every hundred leaves from `first` on, those that the map of keys proposes. */
static uint32_t percent_mapped(uint32_t first)
{
    uint32_t count = 0;
    await_map();
    for (uint32_t i = first; i < model.tree.leaf_count; i++)
        count += node_key_map_find(bed.chain->state->log->keys, &model.tree.leaves[i].key) == i;
    return 100u * count / (model.tree.leaf_count - first);
}

Test(chain_state, the_page_log_changes_no_result)
{
    run_to(5);
    convert();
    run_with_restarts();
    pay_many(); /* after a restart, and the table has more keys than one batch */
    cr_expect_geq(percent_mapped(0), 90);
}

Test(chain_state, the_map_of_keys_follows_a_growing_state_and_may_be_wrong)
{
    run_to(40);
    convert();
    run_to(41);
    await_map();
    const uint32_t known = model.tree.leaf_count;
    run_to(44);
    cr_expect_geq(percent_mapped(known), 20, "new leaves get the slots that are left");
    run_to(110);
    cr_assert_gt(model.tree.leaf_count, 2u * known);
    cr_expect_geq(percent_mapped(0), 70);
    for (uint32_t i = 0; i < 6000u; i++) {
        const struct exec_u256 slot = exec_u256_of(i);
        struct td_p2_digest key;
        exec_key_slot(&key, &contract, &slot);
        const struct node_key_entry wrong = node_key_entry_of(&key, i);
        node_key_map_add(bed.chain->state->log->keys, &wrong, 1);
    }
    run_to(130);
}

/* Has the page log read from the disk, where the file system has a cache to drop. */
static void drop_file_cache(void)
{
    const struct node_state_log *l = bed.chain->state->log;
    for (uint32_t i = 0; l != NULL && i < l->pages->slots; i++)
        (void)posix_fadvise(l->pages->files[i].fd, 0, 0, POSIX_FADV_DONTNEED);
}

static void expect_reading_ahead(void)
{
    struct exec_account account;
    struct node_state_stats before, after;
    run_to(20);
    for (uint32_t round = 0; round < 3u; round++) {
        reopen(round == 1u ? 1u << 20 : 0);
        pay_many();
    }
    reopen(CACHE_BYTES); /* a page log gets the changed pages, and the cache is left empty */
    run_to(model.cursor.number + 6u);
    reopen(0);
    drop_file_cache();
    struct node_state *s = bed.chain->state;
    const struct exec_reader reader = node_state_reader(s);
    cr_assert_eq(node_state_begin(s), TD_OK);
    for (uint32_t i = 0; i < 200u; i++)
        node_state_expect(s, &(struct td_addr){{0x78, [19] = (uint8_t)i}});
    cr_assert_eq(reader.account(reader.self, &contract, &account), TD_OK);
    node_state_stats(s, &before);
    for (uint32_t i = 0; i < 200u; i++) {
        const struct td_addr addr = {{0x78, [19] = (uint8_t)i}};
        cr_assert_eq(reader.account(reader.self, &addr, &account), TD_OK);
        cr_expect_eq(account.balance.w[0], UINT64_C(3) * (1u + i));
    }
    node_state_stats(s, &after);
    node_state_end(s);
    cr_expect_eq(after.misses, before.misses);
    pay_many(); /* its witness has the siblings that were hashed ahead */
}

Test(chain_state, expected_accounts_are_read_ahead_and_change_no_result)
{
    expect_reading_ahead();
}

Test(chain_state, expected_accounts_are_read_ahead_from_the_page_log)
{
    convert();
    expect_reading_ahead();
}

Test(chain_state, what_opening_redoes_is_bounded)
{
    reopen(0);
    run_to(BLOCKS);
    reopen(0);
    const struct node_state *s = bed.chain->state;
    cr_expect_eq(s->redo_count, NODE_REDO_BLOCKS);
    cr_expect_gt(s->dirty_count, 0);
    cr_expect_lt(s->draining.count + s->filling.count, s->leaf_count / 3u);
    expect_state(BLOCKS, true);
}

static void expect_archive(uint64_t converted_at)
{
    bed.keep_history = true;
    reopen(CACHE_BYTES);
    for (uint64_t number = 1; number <= 120u; number++) {
        run_block();
        if (number == converted_at)
            convert();
        if (number > 3u) /* the last ones may not be in the database yet */
            expect_state(number - 1u - number % 3u, true);
    }
    reopen(CACHE_BYTES);
    cr_expect_eq(node_chain_oldest(bed.chain), 0);
    for (uint64_t number = 1; number <= 120u; number++)
        expect_state(number, true);
}

Test(chain_state, an_archive_answers_for_every_block_as_it_did_then)
{
    expect_archive(0);
}

Test(chain_state, a_converted_archive_answers_alike)
{
    expect_archive(30);
}

Test(chain_state, an_archive_begins_when_it_is_switched_on_and_ends_only_on_request)
{
    struct exec_account account;
    struct proof proof;
    run_to(10);
    cr_expect_eq(node_chain_proof_at(bed.chain, 9, false, &seen[9].proofs[0][0].place.leaf.key,
                                     &proof.place, proof.siblings),
                 TD_E_NOTFOUND);
    bed.keep_history = true;
    reopen(CACHE_BYTES);
    run_to(20);
    commit_waiting();
    bed.keep_history = false;
    cr_assert_eq(bed_reopen(&bed, CACHE_BYTES), TD_E_RANGE);
    cr_expect_not_null(strstr(bed.error.text, "archive since block 10"), "%s", bed.error.text);
    bed.keep_history = true;
    reopen(CACHE_BYTES);
    cr_expect_eq(node_chain_oldest(bed.chain), 10);
    expect_state(10, true);
    cr_expect_eq(node_chain_account_at(bed.chain, 9, &contract, &account), TD_E_NOTFOUND);
    bed.keep_history = false;
    bed.drop_history = true;
    reopen(CACHE_BYTES);
    bed.drop_history = false;
    reopen(CACHE_BYTES);
    cr_expect_eq(node_chain_oldest(bed.chain), 20);
}

/* As a node that is rebuilt from L1 gets its state. */
Test(chain_state, published_diffs_alone_give_a_state_that_answers_by_address)
{
    static struct bed other;
    struct exec_tree_head head = {model.cursor.tree_root, model.cursor.leaf_count};
    struct exec_account account;
    struct exec_u256 value;
    struct td_bytes code;
    bed_init(&other, CACHE_BYTES);
    struct node_state *s = other.chain->state;
    const struct exec_tree_store tree = node_state_tree(s);
    const struct exec_diff_base base = node_state_diff_base(s);
    while (node_chain_executed(bed.chain) < 60u) {
        struct exec_diff_applied applied;
        struct node_state_delta *delta;
        run_block();
        td_arena_reset(&other.arena);
        cr_assert_eq(node_state_begin(s), TD_OK);
        cr_assert_eq(exec_diff_apply(&applied, &head, model.witness.diff, &tree, &base,
                                     &model.hasher, &other.arena),
                     TD_OK);
        cr_assert_eq(node_state_stage_diff(s, &delta, 5u * model.cursor.number, &applied), TD_OK);
        node_state_apply(s, delta);
        node_state_end(s);
        cr_assert_eq(store_chain_begin(other.writer), TD_OK);
        node_state_delta_put(delta, other.writer);
        cr_assert_eq(store_chain_commit(other.writer, &other.error), TD_OK);
        node_state_delta_free(delta);
        head = applied.update.now;
    }
    cr_assert(td_p2_digest_eq(&head.root, &model.cursor.tree_root));
    cr_assert_eq(node_state_open(&s, &(struct node_state_options){.cache_bytes = CACHE_BYTES},
                                 other.reader, &head, &other.error),
                 TD_OK);
    cr_assert_gt(model.slots.count, 500);
    for (uint32_t i = 0; i < model.slots.count; i++) {
        const struct node_ledger_slot *x = node_ledger_slot_at(&model, i);
        cr_assert(node_state_slot(s, &value, NULL, &x->key.addr, &x->key.word) == TD_OK &&
                  exec_u256_eq(&value, &x->value));
    }
    cr_assert_eq(node_state_account(s, &account, NULL, &contract), TD_OK);
    cr_assert_eq(node_state_code(s, &code, &account.code_hash, &other.arena), TD_OK);
    cr_expect(td_bytes_eq(code, td_bytes_of(INIT + 9, sizeof INIT - 9u)));
    node_state_close(s);
    bed_free(&other);
}

/* Two keys with one prefix take 2^31 hashes, so the index must cope with them. */
Test(chain_state, keys_that_share_their_prefix_are_told_apart)
{
    static struct node_leaf leaves[40];
    struct td_p2_digest scratch[40];
    struct exec_tree_head head = {.leaf_count = 40};
    struct exec_tree_leaf sentinel;
    struct node_state *s;
    exec_tree_sentinel(&sentinel);
    for (uint32_t rank = 1, before = 0; rank < 40u; rank++) {
        const uint32_t index = rank * 7u % 40u;
        leaves[index].key = (struct td_p2_digest){{{1000u + rank / 10u}, {5}, {2u * rank}}};
        leaves[index].next = sentinel.next;
        leaves[before].next = leaves[index].key;
        before = index;
    }
    node_leaves_root(&head.root, scratch, leaves, 40, EXEC_TREE_DEPTH);
    struct node_state_build *b = node_state_build_new(bed.writer, &bed.error);
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    cr_assert_eq(node_state_build_add(b, leaves, 40), TD_OK);
    cr_assert_eq(node_state_build_end(b, 0, &head), TD_OK);
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    node_state_build_free(b);
    cr_assert_eq(node_state_open(&s, &(struct node_state_options){.cache_bytes = CACHE_BYTES},
                                 bed.reader, &head, &bed.error),
                 TD_OK);
    const struct exec_tree_store tree = node_state_tree(s);
    for (uint32_t rank = 1; rank < 40u; rank++)
        for (uint32_t offset = 0; offset < 3u; offset++) {
            const struct td_p2_digest key = {{{1000u + rank / 10u},
                                              {5},
                                              {2u * rank - 1u + offset},
                                              {offset == 1 ? 0 : 1u + offset}}};
            uint32_t index;
            cr_assert_eq(tree.find(tree.self, &key, &index), TD_OK);
            cr_assert_eq(index, (offset == 0 ? rank - 1u : rank) * 7u % 40u);
        }
    node_state_close(s);
}

Test(chain_state, a_leaf_has_one_encoding_and_hashes_as_in_the_executor)
{
    uint8_t bytes[NODE_LEAF_BYTES_MAX], again[NODE_LEAF_BYTES_MAX];
    const struct node_leaf leaf = {.key = {{{1}}},
                                   .next = {{{2}}},
                                   .record = {.is_account = true,
                                              .account = {.nonce = UINT64_MAX - 5u,
                                                          .balance = {{1, 2, 3, UINT64_MAX}},
                                                          .code_hash = {{9, [31] = 0xff}},
                                                          .code_bytes = 24576,
                                                          .da_off = true},
                                              .code_digest = {{{3}}}}};
    struct node_leaf back;
    struct exec_tree_leaf plain;
    struct td_p2_digest want;
    cr_assert_eq(node_leaf_write(bytes, &leaf), NODE_LEAF_BYTES_MAX);
    cr_assert_eq(node_leaf_read(&back, bytes, sizeof bytes), sizeof bytes);
    node_leaves_value(&plain, &back, 1);
    cr_assert_eq(exec_account_value(&want, &leaf.record.account, &leaf.record.code_digest), TD_OK);
    cr_expect(td_p2_digest_eq(&plain.value, &want));
    for (size_t len = 0; len < sizeof bytes; len++)
        cr_assert_eq(node_leaf_read(&back, bytes, len), 0);
    for (size_t bit = 0; bit < 8u * sizeof bytes; bit++) {
        bytes[bit / 8u] ^= (uint8_t)(1u << bit % 8u);
        const size_t used = node_leaf_read(&back, bytes, sizeof bytes);
        cr_assert(used == 0 ||
                  (node_leaf_write(again, &back) == used && memcmp(again, bytes, used) == 0));
        bytes[bit / 8u] ^= (uint8_t)(1u << bit % 8u);
    }
}

/* The entries so far, executed and committed without the model. */
static void plain_block(void)
{
    struct node_executed executed;
    bed_block(&bed, false);
    cr_assert_eq(bed_execute(&bed, &executed), TD_OK, "%s", node_chain_why(bed.chain));
    bed_commit(&bed, &executed);
    node_executed_free(&executed);
}

/* Rebuilds the state as a snapshot would that calls this slot an account. */
static void plant_account(const struct exec_u256 *value)
{
    static struct node_leaf leaves[256];
    const struct exec_cursor *cursor = node_chain_cursor(bed.chain);
    const struct exec_tree_head head = {cursor->tree_root, cursor->leaf_count};
    uint32_t planted = 0;
    cr_assert_leq(head.leaf_count, 256);
    cr_assert_eq(node_pages_read(leaves, bed.reader, 0, head.leaf_count), TD_OK);
    for (uint32_t i = 0; i < head.leaf_count; i++)
        if (exec_u256_eq(&leaves[i].record.value, value)) {
            leaves[i].record = ambiguous_record();
            planted++;
        }
    cr_assert_eq(planted, 1);
    struct node_state_build *b = node_state_build_new(bed.writer, &bed.error);
    cr_assert_eq(store_chain_begin(bed.writer), TD_OK);
    cr_assert_eq(node_state_build_add(b, leaves, head.leaf_count), TD_OK);
    cr_assert_eq(node_state_build_end(b, cursor->number, &head), TD_OK);
    cr_assert_eq(store_chain_commit(bed.writer, &bed.error), TD_OK);
    node_state_build_free(b);
    reopen(CACHE_BYTES);
}

Test(chain_state, a_slot_that_came_as_an_account_is_read_and_written)
{
    const struct exec_u256 zero = exec_u256_of(0);
    uint8_t init[AMBIGUOUS_CODE_BYTES + sizeof INIT], range[64] = {[63] = 1};
    struct exec_u256 got;
    const struct exec_u256 value = ambiguous_code(init);
    memcpy(init + AMBIGUOUS_CODE_BYTES, INIT, sizeof INIT);
    init[AMBIGUOUS_CODE_BYTES + 4u] += AMBIGUOUS_CODE_BYTES; /* where the deployed code begins */
    bed_create(&bed, 0, td_bytes_of(init, sizeof init));
    bed_block(&bed, false);
    cr_assert_eq(node_ledger_execute_as(&model, &bed.header, bed.entries, 1, NULL), TD_OK);
    contract = model.result.txs[0].receipt.created;
    cr_assert_eq(bed_execute(&bed, &waiting[0].executed), TD_OK);
    bed_commit(&bed, &waiting[0].executed);
    node_executed_free(&waiting[0].executed);
    plant_account(&value);
    cr_assert_eq(node_chain_slot_at(bed.chain, 1, &contract, &zero, &got), TD_OK);
    cr_expect(exec_u256_eq(&got, &value));
    bed_call(&bed, 0, &contract, td_bytes_of(range, sizeof range));
    plain_block();
    cr_assert_eq(node_chain_slot_at(bed.chain, 2, &contract, &zero, &got), TD_OK);
    cr_expect_eq(got.w[0], 2);
    cr_expect_eq(node_chain_verify(bed.reader, &bed.error), TD_OK, "%s", bed.error.text);
    struct node_leaf other = {.record = ambiguous_record()};
    other.record.account.nonce++;
    cr_expect_not(node_leaf_as_slot(&got, &other));
}

/* Shown by taking the index away: most of its rows are of later leaves. */
Test(chain_state, proofs_of_a_small_early_state_do_not_scan_the_index)
{
    sqlite3 *db;
    bed.keep_history = true;
    reopen(CACHE_BYTES);
    run_to(1);
    const uint32_t then = model.cursor.leaf_count;
    while (model.cursor.leaf_count <= then * then)
        run_block();
    reopen(CACHE_BYTES);
    cr_assert_eq(sqlite3_open(bed.own_path, &db), SQLITE_OK);
    cr_assert_eq(sqlite3_exec(db, "DELETE FROM keys", NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
    for (uint32_t i = 0; i < 2u * WATCHED; i++) {
        struct td_p2_digest keys[2];
        struct proof got;
        watched_keys(keys, i / 2u);
        cr_assert_eq(
            node_chain_proof_at(bed.chain, 1, false, &keys[i % 2u], &got.place, got.siblings),
            TD_OK);
        cr_expect_arr_eq(&got, &seen[1].proofs[i % 2u][i / 2u], sizeof got);
    }
}

Test(chain_state, a_run_of_keys_ends_although_the_node_restarts_after_every_block)
{
    reopen(0);
    const struct node_state *s = bed.chain->state;
    while (s->draining.count < s->drained + 130u)
        run_block();
    const uint32_t end = s->draining_end, blocks = (s->draining.count - s->drained + 63u) / 64u;
    for (uint32_t i = 0; i < blocks; i++) {
        reopen(0);
        plain_block();
    }
    reopen(0);
    cr_expect_eq(bed.chain->state->indexed, end);
    cr_expect_eq(node_chain_verify(bed.reader, &bed.error), TD_OK, "%s", bed.error.text);
}
