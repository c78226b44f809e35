/* chain/blocks, state after earlier blocks.  Method: after each block what accounts and slots hold
 * is written down; later every one of these states must still read as it was. */
#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/keccak.h"
#include "chain/blocks/chain_internal.h"
#include "tests/chain/chain_bed.h"
#include "tests/chain/past_file.h"

#define BLOCKS 40u
#define TARGETS 5u

static struct bed bed;

/* Stores what it is called with: calldataload(32) into slot calldataload(0). */
static const uint8_t INIT[] = {0x60, 0x08, 0x60, 0x0c, 0x60, 0x00, 0x39, 0x60, 0x08, 0x60,
                               0x00, 0xf3, 0x60, 0x20, 0x35, 0x60, 0x00, 0x35, 0x55, 0x00};

struct seen {
    struct exec_account senders[GENESIS_ACCOUNTS], targets[TARGETS];
    struct exec_u256 slots[TARGETS];
    struct td_hash commitment;
};

static struct td_addr target(uint32_t i)
{
    return (struct td_addr){{0x77, [19] = (uint8_t)i}};
}

static void run_block(void)
{
    struct node_executed e;
    bed_block(&bed, false);
    enum td_error err = bed_execute(&bed, &e);
    cr_assert_eq(err, TD_OK, "%s", node_chain_why(bed.chain));
    bed_commit(&bed, &e);
    node_executed_free(&e);
}

/* By the plain readers of the newest state. */
static void look(struct seen *out, const struct td_addr *contract)
{
    for (uint32_t i = 0; i < GENESIS_ACCOUNTS; i++)
        node_chain_account(bed.chain, &bed.genesis->accounts[i].addr, &out->senders[i]);
    for (uint32_t i = 0; i < TARGETS; i++) {
        const struct td_addr addr = target(i);
        const struct exec_u256 slot = exec_u256_of(i);
        node_chain_account(bed.chain, &addr, &out->targets[i]);
        cr_assert_eq(node_chain_slot_at(bed.chain, node_chain_executed(bed.chain), contract, &slot,
                                        &out->slots[i]),
                     TD_OK);
    }
    exec_cursor_commit(&out->commitment, node_chain_cursor(bed.chain));
}

static void expect_account(uint64_t number, const struct td_addr *addr,
                           const struct exec_account *want)
{
    struct exec_account got;
    cr_assert_eq(node_chain_account_at(bed.chain, number, addr, &got), TD_OK);
    cr_expect(got.nonce == want->nonce && exec_u256_eq(&got.balance, &want->balance) &&
                  td_hash_eq(&got.code_hash, &want->code_hash),
              "account after block %llu", (unsigned long long)number);
}

static void expect_seen(uint64_t number, const struct seen *want, const struct td_addr *contract)
{
    struct node_chain_point point;
    struct td_hash commitment;
    for (uint32_t i = 0; i < GENESIS_ACCOUNTS; i++)
        expect_account(number, &bed.genesis->accounts[i].addr, &want->senders[i]);
    for (uint32_t i = 0; i < TARGETS; i++) {
        const struct td_addr addr = target(i);
        const struct exec_u256 slot = exec_u256_of(i);
        struct exec_u256 value;
        expect_account(number, &addr, &want->targets[i]);
        cr_assert_eq(node_chain_slot_at(bed.chain, number, contract, &slot, &value), TD_OK);
        cr_expect(exec_u256_eq(&value, &want->slots[i]), "slot %u after block %llu", i,
                  (unsigned long long)number);
    }
    cr_assert_eq(node_chain_point_at(bed.chain, number, &point), TD_OK);
    exec_cursor_commit(&commitment, &point.cursor);
    cr_expect(td_hash_eq(&commitment, &want->commitment));
    cr_expect(point.batch.open ? point.batch.last_block == number : true);
}

static void store(const struct td_addr *contract, uint32_t slot, uint32_t value)
{
    uint8_t data[64] = {0};
    data[31] = (uint8_t)slot;
    data[63] = (uint8_t)value;
    bed_call(&bed, 3, contract, td_bytes_of(data, sizeof data));
}

static struct td_addr deploy(void)
{
    struct td_arena arena;
    struct node_block block;
    void *memory = malloc(1u << 20);
    bed_create(&bed, 2, td_bytes_of(INIT, sizeof INIT));
    run_block();
    td_arena_init(&arena, memory, 1u << 20);
    cr_assert_eq(node_block_load(bed.genesis, bed.reader, 1, false, true, &arena, &block), TD_OK);
    struct td_addr at = block.receipts[0].created;
    free(memory);
    return at;
}

/* Transfers and slots at random, each state looked at: seen[1 .. BLOCKS].  Returns the contract. */
static struct td_addr run_scenario(struct seen *seen, bool look_back)
{
    bed_init(&bed, 4096);
    cr_assert_not_null(bed.chain, "%s", bed.error.text);
    const struct td_addr contract = deploy();
    look(&seen[1], &contract);
    srand(7);
    for (uint32_t n = 2; n <= BLOCKS; n++) {
        for (uint32_t i = (uint32_t)rand() % 4u; i > 0; i--) {
            const struct td_addr to = target((uint32_t)rand() % TARGETS);
            bed_transfer(&bed, (uint32_t)rand() % 2u, &to, (uint64_t)rand() % 1000u);
        }
        if (rand() % 2 == 0) /* zero now and then: the slot goes, and comes again */
            store(&contract, (uint32_t)rand() % TARGETS, (uint32_t)rand() % 3u);
        run_block();
        look(&seen[n], &contract);
        for (uint32_t k = 1; look_back && k <= n; k++)
            expect_seen(k, &seen[k], &contract);
    }
    return contract;
}

Test(chain_past, every_state_reads_as_it_was)
{
    static struct seen seen[BLOCKS + 1u];
    const struct td_addr contract = run_scenario(seen, true);
    struct exec_account account;
    cr_expect_eq(node_chain_oldest(bed.chain), 0);
    cr_assert_eq(node_chain_account_at(bed.chain, 0, &contract, &account), TD_OK);
    cr_expect(account.nonce == 0 && account.code_bytes == 0, "before it was made");
    cr_expect_eq(node_chain_account_at(bed.chain, BLOCKS + 1u, &contract, &account), TD_E_NOTFOUND);
    /* Memory is what it is made of: it begins anew. */
    cr_assert_eq(bed_reopen(&bed, 4096), TD_OK, "%s", bed.error.text);
    cr_expect_eq(node_chain_oldest(bed.chain), BLOCKS);
    expect_seen(BLOCKS, &seen[BLOCKS], &contract);
    cr_expect_eq(node_chain_account_at(bed.chain, BLOCKS - 1u, &contract, &account), TD_E_NOTFOUND);
    bed_free(&bed);
}

/* ---- over a restart */

static char path[] = "/tmp/past-XXXXXX";

static void new_path(void)
{
    int fd = mkstemp(path);
    cr_assert_geq(fd, 0);
    close(fd);
}

static void reopen(void)
{
    cr_assert_eq(bed_reopen(&bed, 4096), TD_OK, "%s", bed.error.text);
}

Test(chain_past, a_file_brings_it_back)
{
    static struct seen seen[BLOCKS + 2u];
    const struct td_addr contract = run_scenario(seen, false), to = target(1);
    new_path();
    for (uint32_t ahead = 0; ahead < 2u; ahead++) {
        /* The second time with a block that did not get into the database. */
        struct node_executed e;
        bed_transfer(&bed, 0, &to, 77);
        bed_block(&bed, false);
        if (ahead == 1u)
            cr_assert_eq(bed_execute(&bed, &e), TD_OK);
        cr_assert_eq(past_file_save(bed.chain, path), TD_OK);
        if (ahead == 1u)
            node_executed_free(&e);
        reopen();
        cr_expect_eq(node_chain_oldest(bed.chain), BLOCKS);
        cr_assert_eq(node_chain_load_past(bed.chain, path), TD_OK);
        cr_expect_eq(node_chain_oldest(bed.chain), 0);
        for (uint32_t k = 1; k <= BLOCKS; k++)
            expect_seen(k, &seen[k], &contract);
        cr_expect_eq(node_chain_load_past(bed.chain, path), TD_E_NOTFOUND, "it is gone");
    }
    bed.nonces[0] -= 2u; /* of the two that no block has */
    bed_transfer(&bed, 0, &to, 5);
    run_block();
    look(&seen[BLOCKS + 1u], &contract);
    for (uint32_t k = 1; k <= BLOCKS + 1u; k++)
        expect_seen(k, &seen[k], &contract);
    bed_free(&bed);
}

static void write_file(const uint8_t *bytes, size_t len)
{
    FILE *f = fopen(path, "wb");
    cr_assert(f != NULL && fwrite(bytes, 1, len, f) == len && fclose(f) == 0);
}

/* As if it were whole: with the sum of what it says. */
static void sum_up(uint8_t *bytes, size_t len)
{
    struct td_hash sum;
    td_keccak256(&sum, bytes, len - sizeof sum.b);
    memcpy(bytes + len - sizeof sum.b, sum.b, sizeof sum.b);
}

Test(chain_past, a_damaged_or_foreign_file_changes_nothing)
{
    static struct seen seen[BLOCKS + 1u];
    static uint8_t good[1u << 20], bad[1u << 20];
    const struct td_addr contract = run_scenario(seen, false);
    new_path();
    cr_assert_eq(past_file_save(bed.chain, path), TD_OK);
    FILE *f = fopen(path, "rb");
    size_t len = f == NULL ? 0 : fread(good, 1, sizeof good, f);
    cr_assert(len > 1000u && len < sizeof good && fclose(f) == 0);
    reopen();
    for (size_t cut = 0; cut < len; cut += 997u) {
        write_file(good, cut);
        cr_assert_eq(node_chain_load_past(bed.chain, path), TD_E_CORRUPT, "cut at %zu", cut);
    }
    srand(9);
    for (uint32_t i = 0; i < 3000u; i++) {
        /* A bit of anything, under a sum that is right: counts, numbers, addresses.  What is a
         * value may change and be believed; nothing else may, and nothing may break. */
        memcpy(bad, good, len);
        size_t at = (size_t)rand() % (len - 32u);
        at = i % 2u == 0 ? at : at % 60u;
        bad[at] ^= (uint8_t)(1u << rand() % 8);
        if (i % 8u != 0)
            sum_up(bad, len);
        write_file(bad, len);
        enum td_error err = node_chain_load_past(bed.chain, path);
        cr_assert(err == TD_E_CORRUPT || (err == TD_OK && i % 8u != 0), "%d", err);
        cr_assert_eq(node_chain_oldest(bed.chain), err == TD_OK ? 0 : BLOCKS);
        expect_seen(BLOCKS, &seen[BLOCKS], &contract);
        if (err == TD_OK)
            reopen();
    }
    /* a block that says it changed one thing more or less than there are */
    for (uint32_t i = 0; i < 2u * BLOCKS; i++) {
        memcpy(bad, good, len);
        bad[60u + i / 2u * (8u + NODE_CURSOR_BYTES) + (i % 2u == 0 ? 3u : 7u)] ^= 1u;
        sum_up(bad, len);
        write_file(bad, len);
        cr_assert_eq(node_chain_load_past(bed.chain, path), TD_E_CORRUPT, "count %u", i);
    }
    /* of a state that is left behind */
    run_block();
    write_file(good, len);
    cr_expect_eq(node_chain_load_past(bed.chain, path), TD_E_CORRUPT);
    bed_free(&bed);
}

static void reopen_with_journal(void)
{
    reopen();
    node_chain_keep_past(bed.chain, path);
}

/* The journal begins with what the file of an earlier release had. */
static struct td_addr begin_journal(struct seen *seen)
{
    const struct td_addr contract = run_scenario(seen, false);
    new_path();
    node_chain_keep_past(bed.chain, path);
    return contract;
}

Test(chain_past, the_journal_outlives_a_crash_between_execution_and_commit)
{
    static struct seen seen[BLOCKS + 3u];
    const struct td_addr contract = begin_journal(seen), to = target(1);
    for (uint32_t n = BLOCKS + 1u; n <= BLOCKS + 2u; n++) {
        struct node_executed lost;
        bed_transfer(&bed, 1, &to, 77);
        bed_block(&bed, false);
        cr_assert_eq(bed_execute(&bed, &lost), TD_OK);
        node_executed_free(&lost);
        bed.nonces[1]--;
        reopen_with_journal();
        cr_expect_eq(node_chain_oldest(bed.chain), 0);
        bed_transfer(&bed, 0, &to, 5); /* another block at that height */
        run_block();
        look(&seen[n], &contract);
    }
    reopen_with_journal();
    for (uint32_t k = 1; k <= BLOCKS + 2u; k++)
        expect_seen(k, &seen[k], &contract);
    node_chain_remove_past(path);
    bed_free(&bed);
}

Test(chain_past, a_damaged_journal_only_shortens_the_window)
{
    static struct seen seen[BLOCKS + 2u];
    static uint8_t good[1u << 20];
    const struct td_addr contract = begin_journal(seen), to = target(1);
    FILE *f = fopen(path, "rb");
    const size_t len = f == NULL ? 0 : fread(good, 1, sizeof good, f);
    cr_assert(len > 1000u && len < sizeof good && fclose(f) == 0);
    for (size_t at = 0; at < len; at += 499u) {
        reopen();
        good[at] ^= 1u;
        write_file(good, at % 2u == 0 ? len : at);
        good[at] ^= 1u;
        node_chain_keep_past(bed.chain, path);
        cr_assert_eq(node_chain_oldest(bed.chain), BLOCKS, "at %zu", at);
    }
    bed_transfer(&bed, 0, &to, 5);
    run_block();
    reopen_with_journal();
    cr_expect_eq(node_chain_oldest(bed.chain), BLOCKS, "a torn record hides no later one");
    expect_seen(BLOCKS, &seen[BLOCKS], &contract);
    node_chain_remove_past(path);
    bed_free(&bed);
}

Test(chain_past, the_journal_keeps_a_whole_window_in_two_files)
{
    bed_init(&bed, 4096);
    new_path();
    node_chain_keep_past(bed.chain, path);
    for (uint32_t n = 1; n <= 2u * NODE_PAST_BLOCKS + 10u; n++)
        run_block();
    cr_expect_eq(bed.chain->journal.blocks, 10);
    reopen_with_journal();
    cr_expect_eq(node_chain_oldest(bed.chain), NODE_PAST_BLOCKS + 10u);
    node_chain_remove_past(path);
    bed_free(&bed);
}

Test(chain_past, the_oldest_go_at_the_bound)
{
    const struct td_addr to = target(0);
    struct exec_account account;
    bed_init(&bed, 4096);
    for (uint32_t n = 1; n <= NODE_PAST_BLOCKS + 10u; n++) {
        if (n % 1000u == 5u)
            bed_transfer(&bed, 0, &to, 1);
        run_block();
    }
    cr_expect_eq(node_chain_oldest(bed.chain), 10);
    cr_expect_eq(bed.chain->past.count, NODE_PAST_BLOCKS);
    static const struct {
        uint32_t number, balance;
    } CASES[] = {{10, 1}, {1004, 1}, {1005, 2}, {3004, 3}, {3005, 4}, {NODE_PAST_BLOCKS + 10u, 4}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        cr_assert_eq(node_chain_account_at(bed.chain, CASES[i].number, &to, &account), TD_OK);
        cr_expect_eq(account.balance.w[0], CASES[i].balance, "after block %u", CASES[i].number);
    }
    cr_expect_eq(node_chain_account_at(bed.chain, 9, &to, &account), TD_E_NOTFOUND);
    bed_free(&bed);
}
