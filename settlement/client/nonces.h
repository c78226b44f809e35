/* Which nonces of an account other programs are using (docs/adr/0049-one-way-to-send.md).
 *
 *     a wallet, a process of another home    its transaction is in the endpoints' pools
 *     a process of this home                 it locks byte N of a shared file while it uses nonce N
 *
 * The locks also cover what is signed and in no pool yet.  Taking one never blocks, and they end
 * with their process.  A pool does not show a transaction that is queued behind a missing nonce.
 * Threads and errors as in rpc.h. */
#pragma once

#include "settlement/client/rpc.h"

/* The account's next nonce after its pending transactions: the highest that a quorum reports.  An
 * endpoint that does not serve the tag `pending` reports 0. */
TD_MUST_CHECK enum td_error l1_pool_nonce(struct l1_rpc *r, const struct td_addr *account,
                                          uint64_t *out);

/* Bit i of *showing: endpoint i holds a transaction with this nonce that is none of ours[count].
 * *foreign: a quorum does; or all that serve `pending` do, and the others are no quorum.
 * `occupied`: they are known to hold one. */
TD_MUST_CHECK enum td_error l1_pool_is_foreign(struct l1_rpc *r, const struct td_addr *account,
                                               uint64_t nonce, bool occupied,
                                               const struct td_hash *ours, size_t count,
                                               bool *foreign, uint32_t *showing);

/* The lock file, created if missing; the caller closes it.  -1 on failure. */
int l1_nonce_locks_open(const char *path);
/* False: another holder of the file has this nonce.  With `fd` -1 nobody has. */
bool l1_nonce_lock(int fd, uint64_t nonce);
bool l1_nonce_is_locked(int fd, uint64_t nonce);
void l1_nonce_unlock(int fd, uint64_t nonce);
