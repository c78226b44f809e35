/* Requests to an attester (attester.h).  Nothing that it answers is trusted: L1 checks it.
 *
 * Each function returns false, with the reason in c->why, if there is no usable answer. */
#pragma once

#include "chain/batch/archive.h"
#include "common/http/client.h"
#include "services/attest/attester.h"

/* The caller initializes and frees `http`. */
struct node_attest_client {
    struct node_http_client http;
    char why[NODE_QUOTE_WHY_BYTES];
};

bool node_attest_key(struct node_attest_client *c, struct td_addr *key);
bool node_attest_quote(struct node_attest_client *c, struct td_addr *key, struct node_quote *quote,
                       const struct td_addr *factor, const struct td_hash *block);

/* The attestation of one batch, as far as it has come.  Zero it to begin. */
struct node_attestation {
    struct td_hash batch_hash, token;
    uint64_t height; /* of the next run's first block */
    bool done;       /* then the rest is set */
    struct td_addr key;
    struct td_sig sig;
};

/* Send the batch's next run from the archive.  It begins anew if *a is of another batch, and after
 * a failure. */
bool node_attest_step(struct node_attest_client *c, struct node_attestation *a, const char *archive,
                      const struct node_archive_batch *batch);
