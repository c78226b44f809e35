/* A node's connection to its remote signer, on the event loop.  It connects, checks the signer's
 * transport id and chain, sends a sign of life every second, and connects again after any failure.
 *
 *     resolve ─▶ handshake ─▶ IDENTIFY ─▶ identified ... ─▶ lost(why) ─▶ pause ─▶ resolve
 *
 * 1. Every accepted request gets one call of its `done`, in order: with the answer, or with NULL
 *    when the connection ends first.  Such a request may or may not have been carried out.
 * 2. No answer is delivered later than NODE_SIGNER_LEASE_NS after its request, when the signer may
 *    serve another node already.
 * 3. Callbacks come from the loop, except that node_signer_client_free ends the open requests. */
#pragma once

#include "base/host/clock.h"
#include "node/signer/protocol.h"
#include "p2p/net.h"

struct node_signer_client;

struct node_signer_client_options {
    struct event_base *base;
    struct p2p_static_peer signer;
    const uint8_t *secret; /* [P2P_NOISE_KEY_BYTES], this node's transport key; borrowed */
    struct td_hash genesis;
    struct td_clock clock;
    void *ctx;
    /* An IDENTITY answer: the first on a connection, and one a second afterwards. */
    void (*identified)(void *ctx, const struct node_signer_answer *identity);
    /* A connection or an attempt has ended; `why` is a static clause. */
    void (*lost)(void *ctx, const char *why);
};

/* The answer and its views are valid for the call. */
typedef void (*node_signer_done)(void *ctx, const struct node_signer_answer *answer);

/* NULL without memory. */
struct node_signer_client *node_signer_client_new(const struct node_signer_client_options *options);
/* NULL is allowed.  Not from inside a callback. */
void node_signer_client_free(struct node_signer_client *client);

/* False: not identified now, or too much is open, which ends the connection.  `done` is not called
 * then. */
bool node_signer_client_ask(struct node_signer_client *client,
                            const struct node_signer_request *request, node_signer_done done,
                            void *ctx);

/* Give up this connection; no more answers of it are delivered.  `why` is static. */
void node_signer_client_drop(struct node_signer_client *client, const char *why);
