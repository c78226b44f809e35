#include "node/signer/client.h"

#include <stdlib.h>

#include "p2p/channel.h"

/* The 128 own messages that the core may have open [P-13.1], and as many others. */
#define OPEN_MAX 256u
#define TICK_US 100000
#define PAUSE_NS UINT64_C(500000000)
#define PING_NS UINT64_C(1000000000)

struct open_request {
    node_signer_done done;
    void *ctx;
    uint64_t sent_ns;
};

struct node_signer_client {
    struct node_signer_client_options o;
    struct event *tick;
    struct p2p_lookup *lookup;
    struct p2p_channel *channel;
    bool identified;
    const char *failure; /* the tick ends the connection for it */
    uint32_t attempts;   /* that failed */
    uint64_t dialled_ns, pinged_ns, retry_ns;
    struct open_request open[OPEN_MAX]; /* a ring */
    uint32_t first, count;
    uint8_t frame[NODE_SIGNER_FRAME_BYTES];
};

static uint64_t now_ns(const struct node_signer_client *c)
{
    return td_clock_mono_ns(&c->o.clock);
}

void node_signer_client_drop(struct node_signer_client *client, const char *why)
{
    if (client->failure == NULL)
        client->failure = why;
    event_active(client->tick, EV_TIMEOUT, 0);
}

/* ---- requests and answers */

static bool send_request(struct node_signer_client *c, const struct node_signer_request *request,
                         node_signer_done done, void *ctx)
{
    if (c->count == OPEN_MAX)
        node_signer_client_drop(c, "the signer does not keep up");
    if (c->failure != NULL)
        return false;
    c->open[(c->first + c->count++) % OPEN_MAX] = (struct open_request){done, ctx, now_ns(c)};
    p2p_channel_send(c->channel,
                     td_bytes_of(c->frame, node_signer_request_encode(c->frame, request)));
    return true;
}

bool node_signer_client_ask(struct node_signer_client *client,
                            const struct node_signer_request *request, node_signer_done done,
                            void *ctx)
{
    return client->identified && send_request(client, request, done, ctx);
}

static void finish_oldest(struct node_signer_client *c, const struct node_signer_answer *answer)
{
    const struct open_request oldest = c->open[c->first];
    c->first = (c->first + 1u) % OPEN_MAX;
    c->count--;
    oldest.done(oldest.ctx, answer);
}

static void check_deadline(struct node_signer_client *c)
{
    if (c->channel == NULL || (c->identified && c->count == 0))
        return;
    const uint64_t since_ns = c->identified ? c->open[c->first].sent_ns : c->dialled_ns;
    if (now_ns(c) - since_ns >= NODE_SIGNER_LEASE_NS && c->failure == NULL)
        c->failure = "the signer does not answer";
}

static void on_frame(void *ctx, struct td_bytes body)
{
    struct node_signer_client *c = ctx;
    struct node_signer_answer answer;
    check_deadline(c);
    if (c->count == 0 || node_signer_answer_decode(&answer, body) != TD_OK)
        node_signer_client_drop(c, "the signer's answer is malformed");
    if (c->failure == NULL)
        finish_oldest(c, &answer);
}

static void on_identity(void *ctx, const struct node_signer_answer *answer)
{
    struct node_signer_client *c = ctx;
    if (answer == NULL)
        return;
    if (answer->kind == NODE_SIGNER_IDENTITY && !td_addr_is_zero(&answer->validator)) {
        c->identified = true;
        c->o.identified(c->o.ctx, answer);
    } else {
        node_signer_client_drop(c, node_signer_refusal_text(answer->refusal));
    }
}

static void identify(struct node_signer_client *c)
{
    const struct node_signer_request request = {.kind = NODE_SIGNER_IDENTIFY,
                                                .genesis = c->o.genesis};
    c->pinged_ns = now_ns(c);
    (void)send_request(c, &request, on_identity, c);
}

/* ---- the connection */

static void on_opened(void *ctx, const uint8_t remote[P2P_NOISE_KEY_BYTES])
{
    (void)remote; /* the channel has compared it */
    identify(ctx);
}

static void on_closed(void *ctx, const char *why)
{
    node_signer_client_drop(ctx, why);
}

static void dial(void *ctx, const struct p2p_address *address)
{
    struct node_signer_client *c = ctx;
    const struct p2p_channel_options options = {.base = c->o.base,
                                                .secret = c->o.secret,
                                                .prologue = NODE_SIGNER_PROLOGUE,
                                                .frame_bytes_max = NODE_SIGNER_FRAME_BYTES,
                                                .unsent_bytes_max = NODE_SIGNER_UNSENT_BYTES,
                                                .ctx = c,
                                                .opened = on_opened,
                                                .frame = on_frame,
                                                .closed = on_closed};
    c->lookup = NULL;
    c->dialled_ns = now_ns(c);
    if (address == NULL)
        node_signer_client_drop(c, "its name is not found");
    else if ((c->channel = p2p_channel_dial(&options, address, c->o.signer.transport)) == NULL)
        node_signer_client_drop(c, "the system refuses a socket");
}

static void begin(struct node_signer_client *c)
{
    const struct p2p_static_peer *signer = &c->o.signer;
    struct p2p_address address;
    if (p2p_address_parse(&address, signer->host, signer->port)) {
        dial(c, &address);
        return;
    }
    c->lookup = p2p_lookup_new(&(struct p2p_lookup_options){.base = c->o.base,
                                                            .host = signer->host,
                                                            .port = signer->port,
                                                            .attempt = c->attempts,
                                                            .ctx = c,
                                                            .done = dial});
    if (c->lookup == NULL)
        node_signer_client_drop(c, "the system refuses a thread to resolve its name");
}

static void close_connection(struct node_signer_client *c)
{
    p2p_lookup_cancel(c->lookup);
    p2p_channel_free(c->channel);
    c->lookup = NULL;
    c->channel = NULL;
    c->identified = false;
    while (c->count > 0)
        finish_oldest(c, NULL);
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    struct node_signer_client *c = arg;
    (void)fd;
    (void)what;
    check_deadline(c);
    if (c->failure != NULL) {
        c->attempts += c->identified ? 0u : 1u;
        c->retry_ns = now_ns(c) + PAUSE_NS;
        close_connection(c);
        c->o.lost(c->o.ctx, c->failure);
        c->failure = NULL;
    } else if (c->channel == NULL && c->lookup == NULL && now_ns(c) >= c->retry_ns) {
        begin(c);
    } else if (c->identified && now_ns(c) - c->pinged_ns >= PING_NS) {
        identify(c);
    }
}

struct node_signer_client *node_signer_client_new(const struct node_signer_client_options *options)
{
    struct node_signer_client *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->o = *options;
    c->tick = event_new(options->base, -1, EV_PERSIST, on_tick, c);
    if (c->tick == NULL || event_add(c->tick, &(struct timeval){.tv_usec = TICK_US}) != 0) {
        node_signer_client_free(c);
        return NULL;
    }
    event_active(c->tick, EV_TIMEOUT, 0);
    return c;
}

void node_signer_client_free(struct node_signer_client *client)
{
    if (client == NULL)
        return;
    close_connection(client);
    if (client->tick != NULL)
        event_free(client->tick);
    free(client);
}
