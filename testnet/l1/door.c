/* `tandem testnet door PORT PROGRAM ARGUMENT…`: runs anvil or Hardhat behind a door that strangers'
 * web pages do not pass.  Neither checks a WebSocket's origin, and whoever reaches them controls L1
 * and can make it fetch URLs.
 *
 *     127.0.0.1:PORT ──▶ a child of this process ──▶ 127.x.y.z:PORT, which no page can guess
 *
 * This process becomes PROGRAM, so signals reach that, and the child ends with it. */
#define _DEFAULT_SOURCE /* IN_CLASSA_HOST */
#include <arpa/inet.h>
#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/listener.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "common/exit_codes.h"
#include "common/http/http_parse.h"
#include "testnet/commands/commands.h"
#include "testnet/l1/l1_node.h"

#define BUFFERED_BYTES_MAX (1u << 20)

static const char REFUSAL[] = "HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n"
                              "only pages on loopback are served\n";

static struct sockaddr_in inside;

/* Each end of a passage has the other as its argument, or NULL once that is closed. */
static void on_event(struct bufferevent *end, short what, void *other);

static void close_when_sent(struct bufferevent *end, void *unused)
{
    (void)unused;
    bufferevent_disable(end, EV_READ);
    bufferevent_setcb(end, NULL, close_when_sent, on_event, NULL);
    if (evbuffer_get_length(bufferevent_get_output(end)) == 0)
        bufferevent_free(end);
}

static void on_event(struct bufferevent *end, short what, void *other)
{
    if ((what & BEV_EVENT_CONNECTED) != 0)
        return;
    bufferevent_free(end);
    if (other != NULL)
        close_when_sent(other, NULL);
}

static void pass(struct bufferevent *end, void *other)
{
    const bool written = bufferevent_write_buffer(other, bufferevent_get_input(end)) == 0;
    TD_ASSERT(written);
    if (evbuffer_get_length(bufferevent_get_output(other)) > BUFFERED_BYTES_MAX)
        bufferevent_disable(end, EV_READ);
}

static void on_sent(struct bufferevent *end, void *other)
{
    (void)end;
    bufferevent_enable(other, EV_READ);
}

static void join(struct bufferevent *end, struct bufferevent *other)
{
    (void)setsockopt(bufferevent_getfd(end), IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    bufferevent_setcb(end, pass, on_sent, on_event, other);
    bufferevent_enable(end, EV_READ);
}

/* Only a connection's first request is seen.  So one that may be a browser's, which names its
 * origin in every POST, is closed after that request. */
static void admit(struct bufferevent *client, const struct node_http_head *head, size_t head_bytes)
{
    struct evbuffer *in = bufferevent_get_input(client);
    struct bufferevent *l1 = bufferevent_socket_new(
        bufferevent_get_base(client), -1, BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS);
    TD_ASSERT(l1 != NULL);
    if (!head->upgrade && (head->method != NODE_HTTP_METHOD_POST || head->origin.len > 0)) {
        (void)evbuffer_remove_buffer(in, bufferevent_get_output(l1), head_bytes - strlen("\r\n"));
        (void)evbuffer_add_printf(bufferevent_get_output(l1), "Connection: close\r\n");
    }
    if (bufferevent_socket_connect(l1, (const struct sockaddr *)&inside, sizeof inside) != 0) {
        on_event(l1, BEV_EVENT_ERROR, client);
        return;
    }
    join(client, l1);
    join(l1, client);
    pass(client, l1);
}

static void on_head(struct bufferevent *client, void *unused)
{
    struct evbuffer *in = bufferevent_get_input(client);
    const uint8_t *bytes = evbuffer_pullup(in, -1);
    struct node_http_scan scan = {};
    struct node_http_fault fault;
    struct node_http_head head;
    size_t used;
    const enum node_http_progress progress =
        node_http_scan_feed(&scan, bytes, evbuffer_get_length(in), &used, &fault);
    if (progress == NODE_HTTP_MORE)
        return;
    if (progress == NODE_HTTP_DONE &&
        node_http_head_parse(&head, &fault, td_bytes_of(bytes, used)) &&
        (head.host.len == 0 || node_http_host_allowed(head.host, NULL, 0)) &&
        node_http_origin_allowed(&head, NULL, 0)) {
        admit(client, &head, used);
        return;
    }
    (void)bufferevent_write(client, REFUSAL, strlen(REFUSAL));
    close_when_sent(client, unused);
}

static void on_accept(struct evconnlistener *listener, evutil_socket_t fd, struct sockaddr *from,
                      int len, void *unused)
{
    struct bufferevent *client =
        bufferevent_socket_new(evconnlistener_get_base(listener), fd, BEV_OPT_CLOSE_ON_FREE);
    (void)from;
    (void)len;
    TD_ASSERT(client != NULL);
    bufferevent_setcb(client, on_head, NULL, on_event, unused);
    bufferevent_enable(client, EV_READ);
}

static _Noreturn void serve(int fd, pid_t parent)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        _exit(NODE_EXIT_INTERNAL);
    signal(SIGPIPE, SIG_IGN);
    struct event_base *base = event_base_new();
    TD_ASSERT(base != NULL);
    const bool listens = evconnlistener_new(base, on_accept, NULL, 0, 0, fd) != NULL;
    TD_ASSERT(listens);
    _exit(event_base_dispatch(base));
}

int testnet_door(FILE *out, FILE *err, int argc, char **argv)
{
    char host[INET_ADDRSTRLEN], *words[TESTNET_L1_ARGS_MAX + 3u] = {};
    uint64_t port;
    uint32_t random;
    (void)out;
    if (argc < 4 || argc > 3 + (int)TESTNET_L1_ARGS_MAX ||
        !node_cli_number(&port, argv[1], 1, UINT16_MAX)) {
        fputs("usage: tandem testnet door PORT PROGRAM NAME [ARGUMENT]…\n", err);
        return NODE_EXIT_USAGE;
    }
    inside = (struct sockaddr_in){.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)port),
                                  .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (evutil_make_listen_socket_reuseable(fd) != 0 ||
        bind(fd, (const struct sockaddr *)&inside, sizeof inside) != 0 ||
        listen(fd, SOMAXCONN) != 0) {
        fprintf(err, "port %s: %s\n", argv[1], strerror(errno));
        return NODE_EXIT_UNAVAILABLE;
    }
    const bool drawn = getrandom(&random, sizeof random, 0) == sizeof random;
    TD_ASSERT(drawn);
    /* Above the usual address, and below that of broadcasts. */
    inside.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1u + random % (IN_CLASSA_HOST - 2u));
    memcpy(words, argv + 3, (size_t)(argc - 3) * sizeof *words);
    words[argc - 3] = (char *)"--host";
    words[argc - 2] = (char *)inet_ntop(AF_INET, &inside.sin_addr, host, sizeof host);
    const pid_t parent = getpid(), child = fork();
    if (child == 0)
        serve(fd, parent);
    if (child > 0)
        execv(argv[2], words);
    fprintf(err, "cannot run %s: %s\n", argv[2], strerror(errno));
    return NODE_EXIT_UNAVAILABLE;
}
