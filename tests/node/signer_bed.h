/* A remote signer with the key of validator 0 of a shell bed, on the bed's loop. */
#pragma once

#include "node/signer/home.h"
#include "services/signer/server.h"
#include "tests/node/shell_bed.h"

struct signer_bed {
    struct shell_bed *bed;
    char guard[PATH_MAX];
    struct td_addr validator;
    uint8_t secret[32];
    uint8_t nodes[2][32]; /* ids of the bed's nodes 0 and 4, which are listed */
    struct node_keeper *keeper;
    struct node_signer_server *server; /* NULL: stopped */
    struct p2p_static_peer peer;       /* the port stays over restarts */
    int port_holder;
    uint64_t stopped_ns; /* not 0: the server's clock stands there */
    uint64_t shift_ns;   /* added to the server's clock */
};

/* With an empty guard; the keeper is open, the server does not run. */
void signer_bed_init(struct signer_bed *s, struct shell_bed *bed);
void signer_bed_free(struct signer_bed *s);
/* Close and open the keeper, as a restart does; `forget` loses the guard in between. */
void signer_bed_reopen(struct signer_bed *s, bool forget);
void signer_bed_start(struct signer_bed *s);
void signer_bed_stop(struct signer_bed *s);
/* The keeper's answer, without a connection. */
struct node_signer_answer signer_bed_ask(struct signer_bed *s, struct node_signer_request request);
/* The transport key that a shell bed gives node i. */
void signer_bed_secret(uint8_t secret[32], uint32_t i);
