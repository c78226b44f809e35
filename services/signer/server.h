/* The signer's side of the network: who may ask, and which node is served.  [P-10.8]
 *
 *     accept ─▶ handshake ─▶ id listed? ─▶ IDENTIFY ─▶ ATTACH ─▶ SIGN, DISPERSE ...
 *                                              ╰─▶ REGISTER
 *
 * 1. Only the listed transport ids get anything but a refusal.
 * 2. One connection at a time is attached.  Another takes its place once it has closed, or has been
 *    silent for NODE_SIGNER_LEASE_NS; it is closed then, and nothing more of it is read.  This
 * keeps two nodes from disturbing each other.  Safety does not rest on it, but on keeper.h.
 * 3. Everything happens on the loop, which waits for each sync of the guard. */
#pragma once

#include <event2/event.h>

#include "base/host/log.h"
#include "services/signer/keeper.h"

/* Connections from one address (an IPv6 /64) that have not shown a listed id yet. */
#define NODE_SIGNER_STRANGERS_PER_HOST 8u

struct node_signer_server;

struct node_signer_server_options {
    struct event_base *base; /* borrowed, as all pointers here */
    struct node_keeper *keeper;
    const uint8_t *secret; /* [P2P_NOISE_KEY_BYTES], the signer's transport key */
    const uint8_t *nodes;  /* [node_count * P2P_NOISE_KEY_BYTES] */
    uint32_t node_count;
    const char *host;
    uint16_t port;
    uint64_t block_interval_ms; /* the chain's */
    const struct td_log *log;
    struct td_clock clock;
};

/* Listen.  NULL: `why` says what is wrong with the address. */
struct node_signer_server *node_signer_server_new(const struct node_signer_server_options *options,
                                                  char why[160]);
/* NULL is allowed. */
void node_signer_server_free(struct node_signer_server *server);

/* The guard could not be written: the server has broken the loop and answers nothing. */
bool node_signer_server_failed(const struct node_signer_server *server);
/* The transport id of the node that has halted it in the same way, as text; else NULL. */
const char *node_signer_server_halted_by(const struct node_signer_server *server);
