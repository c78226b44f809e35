#define _GNU_SOURCE 1 /* SOCK_NONBLOCK */
#include "p2p/channel.h"

#include <errno.h>
#include <event2/buffer.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "p2p/frame.h"

#define READ_BYTES (64 << 10) /* then other events have their turn */

struct p2p_channel {
    struct p2p_channel_options o;
    int fd;
    struct event *read, *write;
    struct evbuffer *in, *out;
    bool dialled, open;
    bool reading, freed; /* freed by a callback: on_read finishes the job */
    const char *failure; /* not reported yet */
    uint8_t expected[P2P_NOISE_KEY_BYTES];
    struct p2p_handshake shake;
    struct p2p_cipher send_key, receive_key;
    struct p2p_frame_in frame;
    uint8_t *body;
};

static void destroy(struct p2p_channel *c)
{
    if (c->read != NULL)
        event_free(c->read);
    if (c->write != NULL)
        event_free(c->write);
    if (c->in != NULL)
        evbuffer_free(c->in);
    if (c->out != NULL)
        evbuffer_free(c->out);
    close(c->fd);
    free(c->body);
    sodium_memzero(c, sizeof *c);
    free(c);
}

void p2p_channel_free(struct p2p_channel *c)
{
    if (c != NULL && c->reading)
        c->freed = true;
    else if (c != NULL)
        destroy(c);
}

/* on_read reports it. */
static void fail(struct p2p_channel *c, const char *why)
{
    if (c->failure != NULL)
        return;
    c->failure = why;
    event_del(c->write);
    event_active(c->read, EV_READ, 0);
}

static const char *socket_failure(const struct p2p_channel *c, int error)
{
    if (error == ECONNREFUSED)
        return "the connection is refused";
    if (error == ENETUNREACH || error == EHOSTUNREACH)
        return "there is no route to it";
    if (c->open)
        return "the connection was closed";
    return "the other side hung up during the handshake";
}

/* ---- sending */

static void flush(struct p2p_channel *c)
{
    while (c->failure == NULL && evbuffer_get_length(c->out) > 0) {
        size_t len = evbuffer_get_contiguous_space(c->out);
        ssize_t n = send(c->fd, evbuffer_pullup(c->out, (ssize_t)len), len, MSG_NOSIGNAL);
        const int cause = n < 0 ? errno : EIO;
        if (n > 0)
            evbuffer_drain(c->out, (size_t)n);
        else if (c->open && (cause == EPIPE || cause == ECONNRESET))
            /* Its last frames may still wait here; reading reports the end behind them. */
            evbuffer_drain(c->out, evbuffer_get_length(c->out));
        else if (cause != EAGAIN && cause != EINTR)
            fail(c, socket_failure(c, cause));
        else if (event_add(c->write, NULL) != 0)
            fail(c, "no memory");
        else
            return;
    }
}

static void on_write(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    flush(arg);
}

static void put(struct p2p_channel *c, const uint8_t *bytes, size_t len)
{
    if (evbuffer_get_length(c->out) + len > c->o.unsent_bytes_max)
        fail(c, "the other side does not read");
    else if (evbuffer_add(c->out, bytes, len) != 0)
        fail(c, "no memory");
    flush(c);
}

void p2p_channel_send(struct p2p_channel *c, struct td_bytes body)
{
    TD_ASSERT(c->open);
    const size_t len = p2p_frame_sealed_bytes(body.len);
    uint8_t *sealed = malloc(len);
    if (sealed == NULL) {
        fail(c, "no memory");
        return;
    }
    p2p_frame_seal(&c->send_key, sealed, body);
    put(c, sealed, len);
    free(sealed);
}

/* ---- handshake */

static void shake_write(struct p2p_channel *c)
{
    uint8_t message[P2P_NOISE_OVERHEAD_2];
    size_t len = 0;
    if (!p2p_handshake_writes(&c->shake))
        return;
    if (p2p_handshake_write(&c->shake, message, sizeof message, &len, td_bytes_of(NULL, 0)) ==
        TD_OK)
        put(c, message, len);
    else
        fail(c, "the handshake failed");
}

static void shake_read(struct p2p_channel *c, struct td_bytes message)
{
    uint8_t payload[1], hash[32], remote[P2P_NOISE_KEY_BYTES];
    size_t len;
    if (p2p_handshake_read(&c->shake, payload, 0, &len, message) != TD_OK) {
        fail(c, "the handshake failed: another kind of service is at the other end");
        return;
    }
    if (c->dialled && memcmp(p2p_handshake_remote(&c->shake), c->expected, sizeof remote) != 0) {
        fail(c, "another transport id answers at that address");
        return;
    }
    shake_write(c);
    if (c->failure != NULL || !p2p_handshake_done(&c->shake))
        return;
    memcpy(remote, p2p_handshake_remote(&c->shake), sizeof remote);
    p2p_handshake_split(&c->shake, &c->send_key, &c->receive_key, hash);
    p2p_frame_in_init(&c->frame, &c->receive_key, c->o.frame_bytes_max);
    c->open = true;
    c->o.opened(c->o.ctx, remote);
}

/* ---- receiving */

static void frame_read(struct p2p_channel *c, const uint8_t *sealed)
{
    const size_t len = c->frame.body_bytes;
    bool complete = false;
    if (len == 0) {
        if (p2p_frame_head(&c->frame, sealed) != TD_OK) {
            fail(c, "a frame is too long or was changed on its way");
            return;
        }
        free(c->body);
        c->body = malloc(c->frame.body_bytes);
        if (c->body == NULL)
            fail(c, "no memory");
    } else if (p2p_frame_piece(&c->frame, c->body, sealed, &complete) != TD_OK) {
        fail(c, "a frame was changed on its way");
    } else if (complete) {
        c->o.frame(c->o.ctx, td_bytes_of(c->body, len));
    }
}

static size_t unit_bytes(const struct p2p_channel *c)
{
    if (c->open)
        return p2p_frame_want(&c->frame);
    if (c->dialled)
        return P2P_NOISE_OVERHEAD_2;
    return c->shake.done == 0 ? P2P_NOISE_OVERHEAD_1 : P2P_NOISE_OVERHEAD_3;
}

static void receive(struct p2p_channel *c)
{
    int n = evbuffer_read(c->in, c->fd, READ_BYTES);
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
        fail(c, socket_failure(c, n == 0 ? 0 : errno));
    while (c->failure == NULL && !c->freed && evbuffer_get_length(c->in) >= unit_bytes(c)) {
        const size_t len = unit_bytes(c);
        const uint8_t *unit = evbuffer_pullup(c->in, (ssize_t)len);
        if (unit == NULL)
            fail(c, "no memory");
        else if (c->open)
            frame_read(c, unit);
        else
            shake_read(c, td_bytes_of(unit, len));
        evbuffer_drain(c->in, len);
    }
}

static void on_read(evutil_socket_t fd, short what, void *arg)
{
    struct p2p_channel *c = arg;
    (void)fd;
    (void)what;
    c->reading = true;
    if (c->failure == NULL)
        receive(c);
    if (c->failure != NULL && !c->freed) {
        event_del(c->read);
        c->o.closed(c->o.ctx, c->failure);
    }
    c->reading = false;
    if (c->freed)
        destroy(c);
}

/* ---- beginning */

static struct p2p_channel *channel_new(const struct p2p_channel_options *options, int fd,
                                       enum p2p_noise_role role)
{
    const int on = 1;
    struct p2p_channel *c = calloc(1, sizeof *c);
    if (c == NULL) {
        close(fd);
        return NULL;
    }
    c->o = *options;
    c->fd = fd;
    c->dialled = role == P2P_NOISE_INITIATOR;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    p2p_handshake_init(&c->shake, role, options->secret, td_bytes_of_text(options->prologue));
    c->read = event_new(options->base, fd, EV_READ | EV_PERSIST, on_read, c);
    c->write = event_new(options->base, fd, EV_WRITE, on_write, c);
    c->in = evbuffer_new();
    c->out = evbuffer_new();
    if (c->read != NULL && c->write != NULL && c->in != NULL && c->out != NULL &&
        event_add(c->read, NULL) == 0)
        return c;
    destroy(c);
    return NULL;
}

struct p2p_channel *p2p_channel_accept(const struct p2p_channel_options *options, int fd)
{
    return channel_new(options, fd, P2P_NOISE_RESPONDER);
}

struct p2p_channel *p2p_channel_dial(const struct p2p_channel_options *options,
                                     const struct p2p_address *to,
                                     const uint8_t expected[P2P_NOISE_KEY_BYTES])
{
    int fd = socket(to->storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return NULL;
    const int error = connect(fd, (const struct sockaddr *)&to->storage, to->len) == 0 ? 0 : errno;
    struct p2p_channel *c = channel_new(options, fd, P2P_NOISE_INITIATOR);
    if (c == NULL)
        return NULL;
    memcpy(c->expected, expected, sizeof c->expected);
    if (error != 0 && error != EINPROGRESS)
        fail(c, socket_failure(c, error));
    else
        shake_write(c); /* waits in the queue until the socket is connected */
    return c;
}
