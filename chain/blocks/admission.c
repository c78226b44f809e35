#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include "chain/blocks/admission.h"

#include "chain/blocks/chain_internal.h"

enum td_error node_chain_admission_account(struct node_chain *c, struct exec_account *out,
                                           uint64_t *height, const struct td_addr *addr)
{
    pthread_mutex_lock(&c->admission);
    node_chain_lock(c);
    const enum td_error err = node_chain_account(c, addr, out);
    *height = node_chain_cursor(c)->number;
    node_chain_unlock(c);
    pthread_mutex_unlock(&c->admission);
    return err;
}
