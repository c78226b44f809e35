#define _GNU_SOURCE /* F_OFD_SETLK */
#include "settlement/client/nonces.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "settlement/client/rpc_internal.h"

/* ---- pools */

/* The answer of an endpoint that does not serve the tag `pending`. */
#define NOT_SERVED UINT64_MAX

static bool read_pending(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const uint64_t none = NOT_SERVED;
    const char *text = json_string_value(json_object_get(error, "message"));
    if (text == NULL)
        return l1_readers[L1_READ_NUMBER](out, result, error);
    /* A passing failure must not look like an empty pool. */
    const enum l1_cause cause = l1_cause_of(&(struct l1_refusal){
        .code = json_integer_value(json_object_get(error, "code")), .text = text});
    return (cause == L1_CAUSE_PRUNED || cause == L1_CAUSE_UNSUPPORTED ||
            cause == L1_CAUSE_INVALID) &&
           l1_buffer_put(out, &none, sizeof none, sizeof none);
}

static bool read_known(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const uint64_t known = json_is_object(result);
    return error == NULL && l1_buffer_put(out, &known, sizeof known, sizeof known);
}

/* Each endpoint's number, 0 where it gives none.  TD_E_IO: fewer than a quorum answer. */
static enum td_error ask_numbers(struct l1_rpc *r, const struct l1_question *q,
                                 uint64_t out[L1_ENDPOINTS_MAX])
{
    struct l1_buffer answers[L1_ENDPOINTS_MAX];
    uint32_t count = 0;
    const enum td_error err = l1_rpc_ask_each(r, q, answers);
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++) {
        out[i] = 0;
        if (answers[i].len == sizeof out[i]) {
            memcpy(&out[i], answers[i].ptr, sizeof out[i]);
            count++;
        }
        free(answers[i].ptr);
    }
    return err == TD_OK && count < l1_rpc_quorum(r) ? TD_E_IO : err;
}

/* *blind: how many do not serve the tag; they report 0. */
static enum td_error ask_pending(struct l1_rpc *r, const struct td_addr *account,
                                 uint64_t out[L1_ENDPOINTS_MAX], uint32_t *blind)
{
    char address[TD_ADDR_TEXT_BYTES], params[TD_ADDR_TEXT_BYTES + 16u];
    td_addr_print(address, account);
    (void)snprintf(params, sizeof params, "[\"%s\",\"pending\"]", address);
    const enum td_error err =
        ask_numbers(r, &(struct l1_question){"eth_getTransactionCount", params, read_pending}, out);
    *blind = 0;
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++) {
        *blind += out[i] == NOT_SERVED;
        out[i] = out[i] == NOT_SERVED ? 0 : out[i];
    }
    return err;
}

/* Bit i: endpoint i reports at least this. */
static uint32_t endpoints_at_least(struct l1_rpc *r, const uint64_t numbers[L1_ENDPOINTS_MAX],
                                   uint64_t least)
{
    uint32_t set = 0;
    for (uint32_t i = 0; i < l1_rpc_count(r); i++)
        set |= (numbers[i] >= least ? 1u : 0u) << i;
    return set;
}

/* A false nonce would cost a filler for each one skipped, so this takes the full quorum. */
enum td_error l1_pool_nonce(struct l1_rpc *r, const struct td_addr *account, uint64_t *out)
{
    uint64_t nonces[L1_ENDPOINTS_MAX];
    uint32_t blind;
    const enum td_error err = ask_pending(r, account, nonces, &blind);
    *out = 0;
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++)
        if (nonces[i] > *out && (uint32_t)__builtin_popcount(
                                    endpoints_at_least(r, nonces, nonces[i])) >= l1_rpc_quorum(r))
            *out = nonces[i];
    return err;
}

/* Blind endpoints have no vote, but it takes no fewer than could stop sending by their silence. */
static bool are_enough(struct l1_rpc *r, uint32_t set, uint32_t blind)
{
    const uint32_t votes = (uint32_t)__builtin_popcount(set), all = l1_rpc_count(r);
    return votes >= l1_rpc_quorum(r) || (votes == all - blind && votes > all - l1_rpc_quorum(r));
}

enum td_error l1_pool_is_foreign(struct l1_rpc *r, const struct td_addr *account, uint64_t nonce,
                                 bool occupied, const struct td_hash *ours, size_t count,
                                 bool *foreign, uint32_t *showing)
{
    uint64_t nonces[L1_ENDPOINTS_MAX], known[L1_ENDPOINTS_MAX];
    uint32_t blind = 0;
    memset(nonces, 0xff, sizeof nonces);
    enum td_error err = occupied ? TD_OK : ask_pending(r, account, nonces, &blind);
    *showing = endpoints_at_least(r, nonces, nonce + 1u);
    while (err == TD_OK && *showing != 0 && count-- > 0) {
        char hash[TD_HASH_TEXT_BYTES], params[TD_HASH_TEXT_BYTES + 4u];
        td_hash_print(hash, &ours[count]);
        (void)snprintf(params, sizeof params, "[\"%s\"]", hash);
        err = ask_numbers(r, &(struct l1_question){"eth_getTransactionByHash", params, read_known},
                          known);
        /* An endpoint that is still indexing says so of every hash that its pool lacks. */
        if (err == TD_E_IO &&
            (l1_rpc_cause(r) == L1_CAUSE_BEHIND || !are_enough(r, *showing, blind)))
            err = TD_OK;
        *showing &= ~endpoints_at_least(r, known, 1);
    }
    *foreign = are_enough(r, *showing, blind);
    return err;
}

/* ---- locks */

int l1_nonce_locks_open(const char *path)
{
    return open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

static struct flock byte_of(uint64_t nonce, short type)
{
    return (struct flock){
        .l_type = type, .l_whence = SEEK_SET, .l_start = (off_t)(nonce % INT64_MAX), .l_len = 1};
}

/* Where the file system has no locks, the pools still keep processes apart. */
bool l1_nonce_lock(int fd, uint64_t nonce)
{
    struct flock lock = byte_of(nonce, F_WRLCK);
    return fcntl(fd, F_OFD_SETLK, &lock) == 0 || errno != EAGAIN;
}

bool l1_nonce_is_locked(int fd, uint64_t nonce)
{
    struct flock lock = byte_of(nonce, F_WRLCK);
    return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void l1_nonce_unlock(int fd, uint64_t nonce)
{
    struct flock lock = byte_of(nonce, F_UNLCK);
    (void)fcntl(fd, F_OFD_SETLK, &lock);
}
