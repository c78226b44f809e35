/* One encrypted, mutually authenticated connection outside the peer network: the handshake of
 * p2p/noise.h and the frames of p2p/frame.h, without Hello, scores or queues by priority.
 *
 *     dial or accept ─▶ Noise XX ─▶ opened(remote id) ─▶ frame ... ─▶ closed(why)
 *
 * 1. The side that dials names the transport id it expects and hangs up on any other before it
 *    shows its own.  The side that accepts judges the id in `opened`.
 * 2. The prologue names the application, so a channel and a peer connection never mix.
 * 3. Frames arrive whole, once and in order, or the channel closes.
 * 4. Callbacks come from the loop only, never from inside a call to this module.  The owner may
 *    free the channel in any of them, and must free it after `closed`.
 * 5. There are no deadlines here: the owner frees a channel that takes too long. */
#pragma once

#include "p2p/noise.h"
#include "p2p/resolve.h"

struct p2p_channel;

struct p2p_channel_options {
    struct event_base *base;
    const uint8_t *secret;    /* [P2P_NOISE_KEY_BYTES], this side's transport key; absorbed */
    const char *prologue;     /* absorbed */
    uint32_t frame_bytes_max; /* received; a longer frame closes the channel */
    size_t unsent_bytes_max;  /* a peer that leaves more unread is hung up on */
    void *ctx;
    void (*opened)(void *ctx, const uint8_t remote[P2P_NOISE_KEY_BYTES]);
    void (*frame)(void *ctx, struct td_bytes body); /* a view for the call, never empty */
    void (*closed)(void *ctx, const char *why);     /* static text */
};

/* Connect to `to`, where `expected` must answer.  NULL: no memory or descriptor. */
struct p2p_channel *p2p_channel_dial(const struct p2p_channel_options *options,
                                     const struct p2p_address *to,
                                     const uint8_t expected[P2P_NOISE_KEY_BYTES]);
/* Takes the non-blocking socket `fd`, also when it returns NULL for want of memory. */
struct p2p_channel *p2p_channel_accept(const struct p2p_channel_options *options, int fd);

/* Queue a frame of at least one byte, after `opened`.  A failure shows as `closed`. */
void p2p_channel_send(struct p2p_channel *c, struct td_bytes body);

/* Close at once; what is not sent yet is lost.  NULL is allowed. */
void p2p_channel_free(struct p2p_channel *c);
