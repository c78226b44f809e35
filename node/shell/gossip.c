#include "node/shell/gossip.h"

#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/secret.h"

#define LENGTH_BYTES 4u

struct shell_gossip {
    struct event *timer;
    int64_t sent_ns;
    /* Who gets the bundle: the entry validators, or with none of them all but `except`. */
    uint32_t except, entry_count, entries[SHELL_TX_ENTRIES];
    uint32_t recipients; /* how many they are */
    uint32_t count;
    struct td_writer writer; /* over `frame` */
    uint8_t frame[NODE_BUNDLE_BYTES_MAX];
};

uint32_t shell_gossip_decode(struct td_bytes out[NODE_BUNDLE_TXS_MAX], struct td_bytes frame)
{
    struct td_reader r;
    uint32_t count = 0;
    td_reader_init(&r, frame.ptr, frame.len);
    if (td_get_u8(&r) == BFT_MSG_TX) {
        out[0] = td_get_view(&r, frame.len - 1u);
        return out[0].len > 0 && out[0].len <= TD_TX_BYTES_MAX_V2 ? 1 : 0;
    }
    for (; r.err == TD_OK && r.pos < r.len && count < NODE_BUNDLE_TXS_MAX; count++) {
        out[count] = td_get_view(&r, td_get_u32(&r));
        if (out[count].len == 0)
            return 0;
    }
    return td_reader_finish(&r) == TD_OK && frame.len <= NODE_BUNDLE_BYTES_MAX ? count : 0;
}

bool shell_is_validator(const struct node_shell *s, const struct td_addr *addr)
{
    const struct bft_set *set = s->verify_ctx.sets.cur;
    return set != NULL && bft_set_find(set, addr) != BFT_NO_SIGNER;
}

uint32_t shell_tx_entries(const struct node_shell *s, uint32_t except, uint64_t seed,
                          uint32_t out[SHELL_TX_ENTRIES])
{
    uint32_t left[BFT_PEERS_MAX], count = 0, n = 0;
    struct td_rng rng;
    td_rng_init(&rng, seed);
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        if (i != except && s->peers[i].up)
            left[count++] = i;
    while (count > 0 && n < SHELL_TX_ENTRIES) {
        uint32_t at = (uint32_t)td_rng_below(&rng, count), peer = left[at];
        left[at] = left[--count];
        if (shell_is_validator(s, &s->peers[peer].addr))
            out[n++] = peer;
    }
    return n;
}

/* ---- sending; a frame that finds no memory is lost as on the network */

static void send_frame(struct node_shell *s, struct td_bytes frame)
{
    const struct shell_gossip *g = s->gossip;
    struct p2p_body *body = p2p_body_new(frame);
    if (body == NULL)
        return;
    if (g->entry_count == 0)
        p2p_broadcast(s->net, g->except, P2P_TX, 0, body);
    for (uint32_t i = 0; i < g->entry_count; i++)
        p2p_send(s->net, g->entries[i], P2P_TX, 0, body);
    p2p_body_drop(body);
}

static void send_alone(struct node_shell *s, struct td_bytes raw)
{
    uint8_t *frame = malloc(raw.len + 1u);
    if (frame == NULL)
        return;
    frame[0] = BFT_MSG_TX;
    memcpy(frame + 1, raw.ptr, raw.len);
    send_frame(s, td_bytes_of(frame, raw.len + 1u));
    free(frame);
}

void shell_gossip_flush(struct node_shell *s)
{
    struct shell_gossip *g = s->gossip;
    if (g->count == 0)
        return;
    TD_ASSERT(g->count <= NODE_BUNDLE_TXS_MAX && g->writer.err == TD_OK);
    const struct td_bytes frame = td_bytes_of(g->frame, g->writer.len);
    if (g->count > 1) {
        send_frame(s, frame);
    } else {
        struct td_bytes txs[NODE_BUNDLE_TXS_MAX];
        const uint32_t count = shell_gossip_decode(txs, frame);
        TD_ASSERT(count == 1);
        send_alone(s, txs[0]);
    }
    g->count = 0;
    g->sent_ns = shell_mono(s);
    event_del(g->timer);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    shell_gossip_flush(arg);
}

/* ---- collecting */

static void begin_bundle(struct node_shell *s, uint32_t except)
{
    struct shell_gossip *g = s->gossip;
    g->except = except;
    g->entry_count = 0;
    if (!shell_is_validator(s, &s->self)) {
        uint64_t seed;
        td_secret_random(&seed, sizeof seed);
        g->entry_count = shell_tx_entries(s, except, seed, g->entries);
    }
    g->recipients = g->entry_count > 0 ? g->entry_count
                                       : p2p_peer_count(s->net) - (except == P2P_NO_PEER ? 0u : 1u);
    td_writer_init(&g->writer, g->frame, sizeof g->frame);
    td_put_u8(&g->writer, NODE_BUNDLE_KIND);
}

int64_t shell_gossip_pause(const struct node_shell *s)
{
    const int64_t share = s->config.block_interval_ns / 32;
    return share < SHELL_GOSSIP_PAUSE_NS ? share : SHELL_GOSSIP_PAUSE_NS;
}

static void arm(struct node_shell *s)
{
    const struct shell_gossip *g = s->gossip;
    const int64_t wait = g->sent_ns + shell_gossip_pause(s) - shell_mono(s);
    if (wait <= 0)
        event_active(g->timer, EV_TIMEOUT, 0);
    else
        event_add(g->timer, &(struct timeval){.tv_usec = wait / 1000});
}

void shell_gossip_put(struct node_shell *s, uint32_t except, struct td_bytes raw)
{
    struct shell_gossip *g = s->gossip;
    const size_t framed = LENGTH_BYTES + raw.len;
    if (g->except != except || g->count == NODE_BUNDLE_TXS_MAX ||
        g->writer.len + framed > sizeof g->frame)
        shell_gossip_flush(s);
    if (g->count == 0)
        begin_bundle(s, except);
    s->stats.tx_copies += g->recipients;
    if (g->writer.len + framed > sizeof g->frame) {
        send_alone(s, raw);
        return;
    }
    td_put_u32(&g->writer, (uint32_t)raw.len);
    td_put_bytes(&g->writer, raw.ptr, raw.len);
    if (g->count++ == 0)
        arm(s);
}

bool shell_gossip_new(struct node_shell *s)
{
    s->gossip = calloc(1, sizeof *s->gossip);
    if (s->gossip == NULL)
        return false;
    s->gossip->timer = evtimer_new(s->o.base, on_timer, s);
    return s->gossip->timer != NULL;
}

void shell_gossip_free(struct node_shell *s)
{
    if (s->gossip != NULL && s->gossip->timer != NULL)
        event_free(s->gossip->timer);
    free(s->gossip);
    s->gossip = NULL;
}
