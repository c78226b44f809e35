/* A member of a validium's data committee (docs/operate/validium.md).  In a volition committee its
 * state is only the off-chain tree, and a batch's data only the second stream.
 *
 *     offer ─▶ certified, and next on L1? ─▶ chunks to disk ─▶ applied to the state ─▶ signature
 *
 * 1. It signs a batch only while its own state stands at the end of that batch.  So it has all
 *    earlier data, and has checked daOn, postState and messages.
 * 2. Data and state are synced before it signs.  A signature depends on nothing else, so after a
 *    kill the same offer gets the same signature, and nothing is applied twice.
 * 3. A second state follows L1's finalized batches.  A rewind copies that one, and applies the
 * later batches again from the store.
 *
 * One thread. */
#pragma once

#include "base/host/log.h"
#include "base/host/secp.h"
#include "l1/calls/committee.h"
#include "services/da/snapshot.h"
#include "settlement/client/pace.h"

#define NODE_DA_WHY_BYTES 440u

/* Pointers are borrowed. */
struct node_da_config {
    const struct node_genesis *genesis;
    const struct node_config *options;
    const char *folder;
    const struct td_log *log;
    struct l1_rpc *rpc;
    const struct td_secp_key *secret;
};

struct node_da_member {
    struct node_da_config config;
    struct td_secp *secp;
    struct td_secp_key key;
    struct td_addr address;
    int lock; /* of the folder */
    char archive[NODE_PATH_BYTES];
    struct node_da_replica state, final;
    struct node_da_snapshot snapshot;

    struct l1_pace pace;
    struct node_l1_at l1;
    struct abi_status status; /* at l1.head, like the committee */
    struct node_l1_committee committee;
    char trouble[NODE_DA_WHY_BYTES]; /* why it cannot follow L1, or `failure`; empty: it can sign */
    char failure[NODE_DA_WHY_BYTES]; /* of its disk or token, since its last signature */

    struct node_l1_fetched offered; /* the last offer that L1 confirmed: its chunks are taken */
    struct td_hash false_batch;     /* the last one that failed the checks, and why */
    char false_why[NODE_DA_WHY_BYTES];
    uint64_t signatures, refusals, rewinds; /* since the start */
};

/* Close it after any result.  TD_E_BUSY: another member has the folder.  TD_E_IO, TD_E_NOMEM,
 * TD_E_CORRUPT; `why` says each. */
TD_MUST_CHECK enum td_error node_da_member_open(struct node_da_member *m,
                                                const struct node_da_config *config,
                                                char why[NODE_DA_WHY_BYTES]);
void node_da_member_close(struct node_da_member *m);

/* Look at L1 if that is due, and bring both states a step closer to it.  True: more is to do now.
 */
bool node_da_member_follow(struct node_da_member *m);

enum node_da_verdict {
    NODE_DA_SIGNED,
    NODE_DA_MISSING, /* put the chunks of m->offered that the store lacks, and offer it again */
    NODE_DA_REFUSED, /* `why` says why; it may succeed later */
};

/* `certified` is what node_l1_put_certified writes; `records` are those of its data. */
enum node_da_verdict node_da_member_offer(struct node_da_member *m, struct td_sig *out,
                                          struct td_bytes certified, struct td_bytes records,
                                          char why[NODE_DA_WHY_BYTES]);
/* False, with `why`: it is no chunk of m->offered, or cannot be stored. */
bool node_da_member_put(struct node_da_member *m, struct td_bytes chunk,
                        char why[NODE_DA_WHY_BYTES]);

/* ---- server.c: JSON-RPC, /healthz and /metrics, until SIGINT or SIGTERM */

/* Errors of node_http_serve. */
TD_MUST_CHECK enum td_error node_da_serve(struct node_da_member *m, const char *host, uint16_t port,
                                          char why[160]);
