/* The payload of a transfer between chains, as Transfer.sol lays it out:
 *
 *     0x04 | destination 8 | token 20 | amount 32 | total 32 | sender 20 | recipient 20
 *          | deadline 8 | message */
#pragma once

#include "base/core/codec.h"

#define NODE_TRANSFER_HEAD_BYTES 141u
#define NODE_TRANSFER_MESSAGE_BYTES_MAX 1024u

struct node_transfer {
    uint64_t destination;
    struct td_addr token; /* on L1; zero: ether */
    struct td_wei amount, total;
    struct td_addr sender, recipient;
    uint64_t deadline; /* 0: it is a return */
    struct td_bytes message;
};

/* Takes any bytes, of which out->message is a view.  False: they are no transfer, and *out must not
 * be used.  Only a payload that an L2 bridge has sent means anything. */
bool node_transfer_read(struct node_transfer *out, struct td_bytes payload);
