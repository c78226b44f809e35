#define _GNU_SOURCE 1 /* ppoll */
#include "cli/devtools/ordering_client.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/util.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "base/host/secret.h"

#define SECOND_NS UINT64_C(1000000000)
/* At higher rates, the payloads of so long a time are sent together. */
#define TICK_NS UINT64_C(1000000)
/* A node that leaves more unread cannot keep up, and is sent nothing meanwhile. */
#define UNSENT_BYTES_MAX ((size_t)64u << 20)

struct link {
    int fd;
    struct evbuffer *out;
    size_t in_len;
    uint8_t in[1u << 16];
};

struct bench_client {
    const struct bench_plan *plan;
    struct td_clock clock;
    uint64_t began_ns, next_ns; /* 0: not begun; when the next payload is due */
    uint64_t made;
    uint32_t turn, link_count;
    struct link links[BENCH_NODES_MAX];
    uint8_t payload[];
};

/* ---- connections */

static bool tune(int fd)
{
    const int on = 1;
    return setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
           evutil_make_socket_nonblocking(fd) == 0;
}

/* Both ends of a TCP connection on loopback. */
static bool connect_pair(int *near, int *far)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct sockaddr *address = (struct sockaddr *)&at;
    socklen_t len = sizeof at;
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    *near = socket(AF_INET, SOCK_STREAM, 0);
    const bool good = listener >= 0 && *near >= 0 && bind(listener, address, len) == 0 &&
                      listen(listener, 1) == 0 && getsockname(listener, address, &len) == 0 &&
                      connect(*near, address, len) == 0 &&
                      (*far = accept(listener, NULL, NULL)) >= 0 && tune(*near) && tune(*far);
    if (listener >= 0)
        close(listener);
    return good;
}

struct bench_client *bench_client_new(struct bench_plan *plan)
{
    struct bench_client *c = calloc(1, sizeof *c + plan->payload_bytes);
    TD_ASSERT(c != NULL);
    c->plan = plan;
    c->clock = td_clock_system();
    td_secret_random(c->payload, plan->payload_bytes);
    for (uint32_t i = 0; i < plan->nodes; i++) {
        struct link *l = &c->links[c->link_count++];
        l->out = evbuffer_new();
        TD_ASSERT(l->out != NULL);
        if (!connect_pair(&l->fd, &plan->socket[i])) {
            const int error = errno;
            bench_client_free(c);
            errno = error;
            return NULL;
        }
    }
    return c;
}

void bench_client_free(struct bench_client *c)
{
    for (uint32_t i = 0; c != NULL && i < c->link_count; i++) {
        if (c->links[i].fd >= 0)
            close(c->links[i].fd);
        evbuffer_free(c->links[i].out);
    }
    free(c);
}

/* ---- payloads and answers */

static void send_payloads(struct bench_client *c, uint64_t count, uint64_t now_ns)
{
    struct link *l = &c->links[c->turn++ % c->link_count];
    const uint64_t end = c->made + count;
    memcpy(c->payload + BENCH_STAMP_AT, &now_ns, BENCH_STAMP_BYTES);
    c->payload[0] = 0xff;
    for (; c->made < end && evbuffer_get_length(l->out) < UNSENT_BYTES_MAX; c->made++) {
        for (unsigned i = 1; i < BENCH_STAMP_AT; i++)
            c->payload[i] = (uint8_t)(c->made >> (8u * (i - 1u)));
        const bool added = evbuffer_add(l->out, c->payload, c->plan->payload_bytes) == 0;
        TD_ASSERT(added);
    }
    c->made = end;
    (void)evbuffer_write(l->out, l->fd); /* the rest when it can; `receive` sees a broken one */
}

static void send_due(struct bench_client *c, uint64_t now_ns)
{
    const double rate = (double)c->plan->rate / (double)SECOND_NS;
    if (c->plan->outstanding > 0) {
        for (uint32_t i = 0; i < c->link_count; i++)
            send_payloads(c, (c->plan->outstanding + i) / c->link_count, now_ns);
        c->next_ns = UINT64_MAX; /* from here on, each answer brings the next */
        return;
    }
    const uint64_t due = (uint64_t)((double)(now_ns - c->began_ns) * rate) + 1u;
    if (due > c->made)
        send_payloads(c, due - c->made, now_ns);
    c->next_ns = c->began_ns + (uint64_t)((double)c->made / rate) + 1u;
    if (1.0 / rate < (double)TICK_NS / 2.0)
        c->next_ns = now_ns + TICK_NS;
}

static bool receive(struct bench_client *c, struct link *l, struct bench_samples *samples)
{
    const ssize_t got = recv(l->fd, l->in + l->in_len, sizeof l->in - l->in_len, 0);
    if (got <= 0)
        return got < 0 && (errno == EAGAIN || errno == EINTR);
    const uint64_t now_ns = td_clock_mono_ns(&c->clock);
    const size_t len = l->in_len + (size_t)got, count = len / BENCH_STAMP_BYTES;
    for (size_t i = 0; i < count && samples != NULL; i++) {
        uint64_t stamp;
        memcpy(&stamp, l->in + i * BENCH_STAMP_BYTES, sizeof stamp);
        if (stamp != 0)
            bench_samples_add(samples, now_ns - stamp);
    }
    l->in_len = len % BENCH_STAMP_BYTES;
    memmove(l->in, l->in + len - l->in_len, l->in_len);
    if (c->plan->outstanding > 0)
        send_payloads(c, count, now_ns);
    return true;
}

static bool turn(struct bench_client *c, uint64_t wait_ns, struct bench_samples *samples)
{
    const struct timespec wait = {(time_t)(wait_ns / SECOND_NS), (long)(wait_ns % SECOND_NS)};
    struct pollfd fds[BENCH_NODES_MAX];
    for (uint32_t i = 0; i < c->link_count; i++) {
        const bool unsent = evbuffer_get_length(c->links[i].out) > 0;
        fds[i] =
            (struct pollfd){.fd = c->links[i].fd, .events = unsent ? POLLIN | POLLOUT : POLLIN};
    }
    if (ppoll(fds, c->link_count, &wait, NULL) < 0)
        return errno == EINTR;
    for (uint32_t i = 0; i < c->link_count; i++) {
        if ((fds[i].revents & ~POLLOUT) != 0 && !receive(c, &c->links[i], samples))
            return false;
        if ((fds[i].revents & POLLOUT) != 0)
            (void)evbuffer_write(c->links[i].out, c->links[i].fd);
    }
    return true;
}

bool bench_client_run(struct bench_client *c, uint32_t seconds, struct bench_samples *samples)
{
    uint64_t now_ns = td_clock_mono_ns(&c->clock);
    const uint64_t end_ns = now_ns + seconds * SECOND_NS;
    if (c->began_ns == 0)
        c->began_ns = now_ns;
    for (; now_ns < end_ns; now_ns = td_clock_mono_ns(&c->clock)) {
        const uint64_t until_ns = c->next_ns < end_ns ? c->next_ns : end_ns;
        const bool due = now_ns >= c->next_ns;
        if (due)
            send_due(c, now_ns);
        if (!turn(c, due ? 0 : until_ns - now_ns, samples))
            return false;
    }
    return true;
}
