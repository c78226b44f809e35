/* settlement/client/rpc: who is believed, and that nobody keeps us waiting.
 * Method: nodes with one answer each, in threads; that of a real node's questions is
 * test_client.py's. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "settlement/client/rpc.h"

#define NODES 4u
#define REVERTS UINT64_MAX /* in place of a chain */

/* A node that says `chain` (0: nothing at all) to the first question. */
struct node {
    int listener;
    uint64_t chain;
    pthread_t thread;
    char url[64];
};

static void *serve(void *ctx)
{
    const struct node *n = ctx;
    char request[2048], answer[300], body[160];
    int fd = accept(n->listener, NULL, NULL);
    size_t got = 0;
    for (ssize_t more = 1; fd >= 0 && more > 0 && memchr(request, '}', got) == NULL;) {
        more = recv(fd, request + got, sizeof request - got, 0);
        got += more > 0 ? (size_t)more : 0;
    }
    if (got == 0)
        return NULL;
    int len = snprintf(body, sizeof body, "{\"id\":1,\"result\":\"0x%x\"}", (unsigned)n->chain);
    if (n->chain == REVERTS)
        len = snprintf(body, sizeof body,
                       "{\"id\":1,\"error\":{\"code\":3,\"message\":\"reverted: "
                       "\\u0000\\u0001\",\"data\":\"0x010203040001\"}}");
    len = snprintf(answer, sizeof answer, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len,
                   body);
    send(fd, answer, (size_t)len, MSG_NOSIGNAL);
    close(fd);
    return NULL;
}

static void node_start(struct node *n, uint64_t chain)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    n->chain = chain;
    n->listener = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(bind(n->listener, (struct sockaddr *)&at, sizeof at), 0);
    cr_assert_eq(listen(n->listener, 4), 0);
    cr_assert_eq(getsockname(n->listener, (struct sockaddr *)&at, &len), 0);
    snprintf(n->url, sizeof n->url, "http://127.0.0.1:%u", (unsigned)ntohs(at.sin_port));
    if (chain != 0)
        cr_assert_eq(pthread_create(&n->thread, NULL, serve, n), 0);
}

static void node_stop(struct node *n)
{
    shutdown(n->listener, SHUT_RDWR);
    if (n->chain != 0)
        pthread_join(n->thread, NULL);
    close(n->listener);
}

static struct l1_rpc *connect_to(struct node *nodes, uint32_t count, uint32_t quorum,
                                 uint32_t timeout_ms)
{
    const char *urls[NODES];
    struct l1_rpc *rpc;
    char why[160];
    for (uint32_t i = 0; i < count; i++)
        urls[i] = nodes[i].url;
    const struct l1_rpc_config config = {
        .urls = urls, .count = count, .quorum = quorum, .timeout_ms = timeout_ms};
    cr_assert_eq(l1_rpc_new(&rpc, &config, why), TD_OK, "%s", why);
    return rpc;
}

Test(l1_rpc, the_most_frequent_answer_counts)
{
    static const struct {
        uint64_t says[NODES];
        uint32_t count, quorum, outvoted;
        enum td_error err;
        uint64_t answer;
    } CASES[] = {
        {{1}, 1, 0, 0, TD_OK, 1},
        {{1, 2}, 2, 0, 0, TD_E_BUSY, 0}, /* more than half: both */
        {{1, 2}, 2, 1, 0, TD_OK, 1},     /* either will do, and who is wrong is not known */
        {{1, 2, 2}, 3, 0, 1, TD_OK, 2},  /* the first one lies */
        {{1, 2, 2}, 3, 1, 1, TD_OK, 2},  /* ... and is outvoted though one would do */
        {{1, 2, 2}, 3, 3, 0, TD_E_BUSY, 0},
        {{1, 2, 3}, 3, 0, 0, TD_E_BUSY, 0},
        {{1, 1, 2, 2}, 4, 0, 0, TD_E_BUSY, 0}, /* half is not more than half */
        {{0, 2, 2}, 3, 0, 0, TD_OK, 2},        /* one says nothing */
        {{0, 0, 2}, 3, 0, 0, TD_E_IO, 0},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct node nodes[NODES];
        struct l1_endpoint seen[L1_ENDPOINTS_MAX];
        uint64_t answer = 0, outvoted = 0;
        for (uint32_t k = 0; k < CASES[i].count; k++)
            node_start(&nodes[k], CASES[i].says[k]);
        struct l1_rpc *rpc = connect_to(nodes, CASES[i].count, CASES[i].quorum, 2000);
        cr_expect_eq(l1_rpc_chain_id(rpc, &answer), CASES[i].err, "case %zu: %s", i,
                     l1_rpc_why(rpc));
        cr_expect_eq(answer, CASES[i].answer, "case %zu", i);
        cr_assert_eq(l1_rpc_endpoints(rpc, seen), CASES[i].count);
        for (uint32_t k = 0; k < CASES[i].count; k++)
            outvoted += seen[k].troubles[L1_TROUBLE_OUTVOTED];
        cr_expect_eq(outvoted, CASES[i].outvoted, "case %zu", i);
        l1_rpc_free(rpc);
        for (uint32_t k = 0; k < CASES[i].count; k++)
            node_stop(&nodes[k]);
    }
}

/* anvil puts the arguments of a contract's error into its message as they are. */
Test(l1_rpc, a_revert_may_have_zeros_in_its_message)
{
    struct node node;
    uint8_t reason[4];
    bool reverted;
    node_start(&node, REVERTS);
    struct l1_rpc *rpc = connect_to(&node, 1, 1, 20000);
    cr_assert_eq(
        l1_rpc_try(rpc, &(struct l1_rpc_call){.gas = 1}, &(struct l1_head){0}, &reverted, reason),
        TD_OK, "%s", l1_rpc_why(rpc));
    cr_expect(reverted && reason[3] == 4);
    l1_rpc_free(rpc);
    node_stop(&node);
}

static void *stop_soon(void *rpc)
{
    nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
    l1_rpc_stop(rpc);
    return NULL;
}

/* The timeout of the test is the check: the node would keep us for a minute. */
Test(l1_rpc, stops_when_told_to)
{
    struct node silent;
    pthread_t thread;
    uint64_t answer;
    node_start(&silent, 0);
    struct l1_rpc *rpc = connect_to(&silent, 1, 1, 60000);
    cr_assert_eq(pthread_create(&thread, NULL, stop_soon, rpc), 0);
    cr_assert_eq(l1_rpc_chain_id(rpc, &answer), TD_E_CANCELLED);
    pthread_join(thread, NULL);
    cr_assert_eq(l1_rpc_chain_id(rpc, &answer), TD_E_CANCELLED);
    l1_rpc_free(rpc);
    node_stop(&silent);
}
