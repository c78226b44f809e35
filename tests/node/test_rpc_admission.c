/* Transactions on their way from the workers to the mempool.  Method: one worker is stopped inside
 * its request, or the loop is not turned, so that the test decides what overtakes what. */
#define _POSIX_C_SOURCE 200809L /* open_memstream */
#include <criterion/criterion.h>
#include <poll.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_fake.h"

#define ETHER UINT64_C(1000000000000000000)
#define TXS_MAX 2000u

static const struct td_addr PAYEE = {{7}};
static struct rpc_world w;
static struct td_hash sent[TXS_MAX];
static uint32_t sent_count;
static atomic_bool stops;
static sem_t stopped, resumed, stranger_resumed;
static sem_t *resume = &resumed; /* what the next worker that stops waits for */

/* A worker asks this for each transaction. */
static uint64_t stop_once(void *self)
{
    (void)self;
    if (atomic_exchange(&stops, false)) {
        sem_t *until = resume;
        sem_post(&stopped);
        sem_wait(until);
    }
    return 0;
}

static void open_world(uint32_t threads, bool by_arrival)
{
    genesis_version = 2;
    rpc_world_by_arrival = by_arrival;
    rpc_world_threads = threads;
    rpc_world_max_txs = 2u * TXS_MAX;
    rpc_world_open(&w, NULL);
    w.rpc->backend.backlog_tip = stop_once;
    sent_count = 0;
    sem_init(&stopped, 0, 0);
    sem_init(&resumed, 0, 0);
    sem_init(&stranger_resumed, 0, 0);
}

static void close_world(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

/* The bed's entries as one batch; they are in no block afterwards. */
static struct node_http_request *send_entries(void)
{
    char *body;
    size_t len;
    FILE *f = open_memstream(&body, &len);
    for (uint32_t i = 0; i < w.bed.count; i++)
        (void)fprintf(f,
                      "%c{\"jsonrpc\":\"2.0\",\"id\":%u,\"method\":\"eth_sendRawTransaction\","
                      "\"params\":[\"%s\"]}",
                      i == 0 ? '[' : ',', i, rpc_hex(w.bed.entries[i].ptr, w.bed.entries[i].len));
    (void)fputc(']', f);
    cr_assert_eq(fclose(f), 0);
    struct node_http_request *q = rpc_begin_text(&w, body);
    free(body);
    w.bed.count = 0;
    return q;
}

static struct node_http_request *send_transfers(uint32_t from, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        sent[sent_count++] = bed_transfer(&w.bed, from, &PAYEE, 1);
    return send_entries();
}

static struct node_http_request *send_and_stop(uint32_t from)
{
    stops = true;
    struct node_http_request *q = send_transfers(from, 1);
    sem_wait(&stopped);
    return q;
}

static void expect_accepted(struct node_http_request *q)
{
    const char *answer = rpc_end(&w, q), *error = strstr(answer, "error");
    cr_expect(error == NULL && strstr(answer, "\"result\":\"0x") != NULL, "%.200s",
              error != NULL ? error : answer);
}

/* The next block would have the first `count` that were sent, in that order. */
static void expect_taken(uint32_t count)
{
    static struct node_mempool_tx taken[TXS_MAX];
    const struct node_mempool_want want = {
        .gas = UINT64_MAX, .native = UINT64_MAX, .bytes = UINT64_MAX, .count = TXS_MAX};
    cr_assert_eq(node_mempool_take(w.pool, &want, taken), count);
    for (uint32_t i = 0; i < count; i++)
        cr_assert(td_hash_eq(&taken[i].hash, &sent[i]), "place %u", i);
}

Test(rpc_admission, arrival_order_holds_with_1_2_and_16_workers)
{
    enum { REQUESTS = 24 };
    static const uint32_t THREADS[] = {1, 2, 16};
    for (size_t t = 0; t < sizeof THREADS / sizeof THREADS[0]; t++) {
        struct node_http_request *later[REQUESTS];
        open_world(THREADS[t], true);
        struct node_http_request *first = send_and_stop(0);
        for (uint32_t i = 0; i < REQUESTS; i++) /* long and short ones; each sender has several */
            later[i] = send_transfers(1u + i % 3u, i % 8u == 0 ? 20 : 1);
        for (uint32_t i = 0; i < REQUESTS && THREADS[t] > 1; i++)
            while (!rpc_is_answered(later[i]))
                cr_assert_eq(event_base_loop(w.base, EVLOOP_ONCE), 0);
        expect_taken(0);
        sem_post(&resumed);
        expect_accepted(first);
        for (uint32_t i = 0; i < REQUESTS; i++)
            expect_accepted(later[i]);
        expect_taken(sent_count);
        close_world();
    }
}

/* Turns the loop until the newest request waits for the nearest earlier one that is unfinished.
 * Its time limit, if it has one, becomes an hour, so that the test decides when the wait ends. */
static struct node_rpc_request *await_waiting(const struct node_http_request *http)
{
    struct node_rpc_request *q = w.rpc->requests;
    while (!rpc_is_answered(http) && q->after->overtakers != &q->job)
        cr_assert_eq(event_base_loop(w.base, EVLOOP_ONCE), 0);
    cr_assert(!rpc_is_answered(http), "it waits");
    if (q->timer != NULL && evtimer_pending(q->timer, NULL))
        cr_assert_eq(evtimer_add(q->timer, &(struct timeval){.tv_sec = 3600}), 0);
    return q;
}

Test(rpc_admission, batches_that_overtake_by_more_than_the_slack_wait_for_their_predecessor)
{
    open_world(16, false);
    struct node_http_request *first = send_and_stop(0);
    expect_accepted(send_transfers(0, 600));
    struct node_http_request *third = send_transfers(0, 600);
    (void)await_waiting(third);
    expect_accepted(send_transfers(1, 500)); /* it has no gap, and waits for nobody */
    sem_post(&resumed);
    expect_accepted(first);
    expect_accepted(third);
    struct node_mempool_stats stats;
    node_mempool_stats(w.pool, &stats);
    cr_expect_eq(stats.executable, sent_count);
    close_world();
}

Test(rpc_admission, a_batch_that_waits_keeps_its_place_in_the_order_of_arrival)
{
    open_world(16, true);
    struct node_http_request *first = send_and_stop(0);
    expect_accepted(send_transfers(0, 600));
    sent[sent_count++] = bed_transfer(&w.bed, 0, &PAYEE, 1); /* only this one is behind the gap */
    struct node_http_request *waiting = send_transfers(1, 500);
    (void)await_waiting(waiting);
    expect_accepted(send_transfers(2, 1));
    sem_post(&resumed);
    expect_accepted(first);
    expect_accepted(waiting);
    expect_taken(sent_count);
    close_world();
}

/* The sender's first request fills the gap, but its batches wait for the stranger's, which came in
 * between.  The last one's time is up first; if it went first, the mempool would refuse it. */
Test(rpc_admission, batches_stop_waiting_for_a_slow_stranger_and_go_on_in_order)
{
    open_world(16, false);
    struct node_http_request *first = send_and_stop(0);
    resume = &stranger_resumed;
    struct node_http_request *stranger = send_and_stop(1);
    expect_accepted(send_transfers(0, 600));
    struct node_http_request *second = send_transfers(0, 600);
    (void)await_waiting(second);
    struct node_http_request *third = send_transfers(0, 600);
    struct event *limit = await_waiting(third)->timer;
    sem_post(&resumed);
    expect_accepted(first);
    cr_expect(!rpc_is_answered(second));
    cr_assert(limit != NULL && evtimer_pending(limit, NULL), "the wait has a limit");
    cr_assert_eq(evtimer_add(limit, &(struct timeval){0}), 0);
    expect_accepted(second);
    expect_accepted(third);
    sem_post(&stranger_resumed);
    expect_accepted(stranger);
    close_world();
}

Test(rpc_admission, a_node_stops_while_batches_wait)
{
    open_world(16, false);
    struct node_http_request *first = send_and_stop(0);
    expect_accepted(send_transfers(0, 600));
    struct node_http_request *waiting = send_transfers(0, 600);
    (void)await_waiting(waiting);
    const int events = event_base_get_num_events(w.base, EVENT_BASE_COUNT_ADDED);
    sem_post(&resumed);
    node_rpc_free(w.rpc);
    w.rpc = NULL;
    cr_expect_leq(event_base_get_num_events(w.base, EVENT_BASE_COUNT_ADDED), events - 2,
                  "neither the workers' event nor the timer is left");
    free(first);
    free(waiting);
    close_world();
}

static void await_worker(void)
{
    cr_assert_eq(poll(&(struct pollfd){.fd = w.rpc->pool.event_fd, .events = POLLIN}, 1, -1), 1);
}

Test(rpc_admission, a_long_batch_is_answered_while_all_workers_are_busy)
{
    open_world(1, false);
    struct node_http_request *batch = send_transfers(0, 20);
    await_worker();
    struct node_http_request *slow = send_and_stop(1);
    cr_assert_eq(event_base_loop(w.base, EVLOOP_ONCE), 0);
    cr_expect(rpc_is_answered(batch));
    sem_post(&resumed);
    expect_accepted(batch);
    expect_accepted(slow);
    close_world();
}

static struct td_addr first_account(void)
{
    struct td_secp_key key;
    struct td_secp_pub pub;
    struct td_addr addr;
    genesis_key(w.bed.wallet.secp, &key, 0);
    td_secp_key_pub(w.bed.wallet.secp, &pub, &key);
    td_secp_pub_addr(w.bed.wallet.secp, &addr, &pub);
    return addr;
}

/* Account 0 sends its balance and `more` wei, less `fewer`.  Returns once a worker has read the
 * account, and before the loop sees the transaction. */
static struct node_http_request *send_balance(uint64_t nonce, uint64_t more, uint64_t fewer)
{
    const struct exec_u256 plus = exec_u256_of(more), minus = exec_u256_of(fewer);
    const struct td_addr sender = first_account();
    struct exec_account a;
    cr_assert_eq(node_chain_account(w.bed.chain, &sender, &a), TD_OK);
    struct exec_tx tx = {.nonce = nonce, .gas_limit = 100000, .to = PAYEE};
    (void)exec_u256_add(&tx.value, &a.balance, &plus);
    (void)exec_u256_sub(&tx.value, &tx.value, &minus);
    (void)bed_send(&w.bed, 0, &tx);
    struct node_http_request *q = send_entries();
    await_worker();
    return q;
}

Test(rpc_admission, a_sender_who_spends_during_admission_is_refused)
{
    open_world(2, false);
    struct node_http_request *q = send_balance(1, 0, ETHER / 2u);
    (void)bed_transfer(&w.bed, 0, &PAYEE, ETHER);
    rpc_world_block(&w);
    cr_expect_not_null(strstr(rpc_end(&w, q), "insufficient funds"));
    close_world();
}

Test(rpc_admission, a_sender_who_is_paid_during_admission_is_accepted)
{
    open_world(2, false);
    struct node_http_request *q = send_balance(0, ETHER / 2u, 0);
    const struct td_addr sender = first_account();
    (void)bed_transfer(&w.bed, 1, &sender, ETHER);
    rpc_world_block(&w);
    expect_accepted(q);
    close_world();
}
