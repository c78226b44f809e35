/* A validator that lies, for local networks: the production node with these hooks in its shell.
 * Only `tandem-byz` is compiled with them (TD_BYZ); `tandem` holds nothing of it.
 *
 *     core ─▶ shell_send ─▶ byz_send ─▶ changed, doubled or kept back ─▶ peers
 *     peers ─▶ byz_receive ─▶ without what this key signed behind the core's back ─▶ core
 *
 * equivocate  two proposals of a slot to everybody, in two orders, and a vote for each
 * withhold    proposals for one or two peers only, and no payload for who asks
 * bad-root    another result in proposals, another state in attestations
 * bad-qc      proposals on a certificate with a forged signature, or with one too few
 * amnesia     starts without what its guard remembers, and forgets its lock at every timeout
 * reorder     its blocks have their transactions in the order of their senders' addresses
 * front-run   the same; it also prints plaintexts, and puts a transaction in front of them
 * no-shares   sends no decryption shares
 * garble      sends a frame of an unknown kind behind each proposal
 * newer       proposes the next protocol version
 * flood       sends its first vote to one peer, again and again, until that is beyond any quota
 * twin        two processes with one key, both honest (twin.c)
 *
 * 1. It signs with its own key only, and past the sign guard.
 * 2. It runs on chains for development only: `tandem-byz` demands [fault] enabled. */
#pragma once

#include "node/shell/shell.h"

#define BYZ_WORDS_MAX 256 /* of a command line */

enum byz_kind {
    BYZ_NONE,
    BYZ_EQUIVOCATE,
    BYZ_WITHHOLD,
    BYZ_BAD_ROOT,
    BYZ_BAD_QC,
    BYZ_AMNESIA,
    BYZ_TWIN,
    BYZ_REORDER,
    BYZ_FRONT_RUN,
    BYZ_NO_SHARES,
    BYZ_GARBLE,
    BYZ_NEWER,
    BYZ_FLOOD,
};

/* BYZ_NONE for an unknown name. */
enum byz_kind byz_kind_parse(const char *name);
/* Before the node starts; one process is one node. */
void byz_become(enum byz_kind kind);

/* [loop] True: the message has been dealt with. */
bool byz_send(struct node_shell *s, uint32_t peer, const struct bft_msg *m);
/* [loop] True: the core must not see it.  May change *m. */
bool byz_receive(struct node_shell *s, struct bft_msg *m);
/* [loop] May change the order of what a leader has taken from its pool. */
void byz_order(struct node_mempool_tx *txs, uint32_t count);
/* [loop] The control entry and the plaintexts, as soon as this node has them. */
void byz_leak(const struct td_bytes *entries, uint32_t count);
/* [loop] True: entries[pooled] has moved in front of the plaintexts. */
bool byz_precede(struct td_bytes *entries, uint32_t pooled);
bool byz_withholds_shares(void);
/* Whether to start as if the guard's file were empty. */
bool byz_forgets(void);

/* Two nodes of the home that argv names, until one ends; its exit code. */
int byz_twin_run(int argc, char **argv);
