/* chain/blocks/committer.h against the commitment of the whole chunk. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <time.h>

#include "chain/blocks/committer.h"
#include "settlement/client/kzg.h"

static uint8_t bytes[L1_CHUNK_BYTES];
static struct node_committer *committer;

static void setup(void)
{
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i * i / 7u + i);
    committer = node_committer_new(NULL);
    cr_assert_not_null(committer);
}

static void teardown(void)
{
    node_committer_free(committer);
}

TestSuite(committer, .init = setup, .fini = teardown);

/* Feeds, and waits until the thread has summed all but a step of 2,000 bytes. */
static void feed(size_t len)
{
    node_committer_feed(committer, td_bytes_of(bytes, len));
    while (node_committer_done_bytes(committer) + 2000u < len)
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

static void expect_hash(size_t len)
{
    struct td_hash parts, whole;
    cr_assert_eq(node_committer_hash(committer, td_bytes_of(bytes, len), &parts), TD_OK);
    cr_assert_eq(l1_kzg_versioned_hash(&whole, td_bytes_of(bytes, len)), TD_OK);
    cr_expect(td_hash_eq(&parts, &whole), "%zu bytes", len);
    cr_expect_eq(node_committer_done_bytes(committer), 0);
}

Test(committer, the_parts_give_the_hash_of_the_whole)
{
    expect_hash(1);
    feed(3100);
    expect_hash(3100);
    feed(3101);
    feed(7000);
    expect_hash(7001);
    feed(sizeof bytes - 5u);
    expect_hash(sizeof bytes);
}

Test(committer, a_chunk_may_close_while_the_thread_works)
{
    for (size_t len = 4000; len < 4010; len++) {
        node_committer_feed(committer, td_bytes_of(bytes, len));
        expect_hash(len + 40u);
    }
}

Test(committer, a_pool_shares_the_closing_block)
{
    static const size_t WORKERS[] = {2, 20};
    for (size_t i = 0; i < sizeof WORKERS / sizeof WORKERS[0]; i++) {
        struct td_pool *pool = td_pool_new(WORKERS[i]);
        node_committer_free(committer);
        committer = node_committer_new(pool);
        expect_hash(sizeof bytes);
        feed(3100);
        expect_hash(30001);
        node_committer_free(committer);
        committer = NULL;
        td_pool_free(pool);
    }
}

Test(committer, a_sum_over_other_bytes_is_dropped)
{
    feed(5000);
    bytes[17] ^= 1u;
    expect_hash(6000);
    feed(5000);
    expect_hash(100);
}
