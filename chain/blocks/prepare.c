#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include "chain/blocks/prepare.h"

#include <stdlib.h>
#include <string.h>

#include "base/host/keccak_batch.h"
#include "base/host/mem.h"
#include "chain/blocks/recover.h"

#define KEYS_AT_ONCE 64u
#define RECENT_ACCOUNTS 4096u

_Static_assert(2u * TD_TXS_PER_BLOCK_MAX <= UINT16_MAX, "an account's number fits `recent`");

bool node_prepared_init(struct node_prepared *p, uint64_t gas_limit)
{
    *p = (struct node_prepared){.decoded = malloc(TD_TXS_PER_BLOCK_MAX * sizeof *p->decoded),
                                .accounts =
                                    malloc((size_t)2 * TD_TXS_PER_BLOCK_MAX * sizeof *p->accounts)};
    return p->decoded != NULL && p->accounts != NULL &&
           node_recovered_init(&p->recovered, node_recover_list_max(gas_limit)) &&
           td_mem_arena_new(&p->lists, EXEC_TX_ARENA_BYTES(TD_TX_BYTES_MAX_V2)) == TD_OK;
}

void node_prepared_free(struct node_prepared *p)
{
    node_recovered_free(&p->recovered);
    free(p->decoded);
    free(p->accounts);
    td_mem_arena_free(&p->lists);
}

/* recent: numbers of accounts, from 1.  Addresses that share a place there are only listed again.
 */
static void add_account(struct node_prepared *p, uint16_t recent[RECENT_ACCOUNTS],
                        const struct td_addr *addr)
{
    uint16_t *last = &recent[((uint32_t)addr->b[18] << 8 | addr->b[19]) % RECENT_ACCOUNTS];
    if (*last != 0 && td_addr_eq(&p->accounts[*last - 1u], addr))
        return;
    p->accounts[p->account_count++] = *addr;
    *last = (uint16_t)p->account_count;
}

static void add_entry(struct node_prepared *p, uint16_t recent[RECENT_ACCOUNTS],
                      const struct node_chain *c, struct td_bytes entry)
{
    struct exec_decoded *d = &p->decoded[p->decoded_count++];
    d->bytes = td_bytes_of(NULL, 0);
    d->key = NULL;
    td_arena_reset(&p->lists);
    if (entry.len > TD_TX_BYTES_MAX_V2 ||
        exec_tx_decode_hashed(&d->tx, &p->lists, entry, c->ledger.params.chain_id) != EXEC_TX_OK)
        return;
    const struct node_key *sender = node_recovered_add(&p->recovered, c, &d->tx);
    if (sender->found)
        d->key = sender->xy;
    if (d->tx.access_count == 0 && d->tx.auth_count == 0) /* the next entry overwrites lists */
        d->bytes = entry;
    if (!d->tx.is_create)
        add_account(p, recent, &d->tx.to);
}

static void add_senders(struct node_prepared *p, uint16_t recent[RECENT_ACCOUNTS])
{
    struct exec_tx *txs[KEYS_AT_ONCE];
    struct td_bytes keys[KEYS_AT_ONCE];
    struct td_hash hashes[KEYS_AT_ONCE];
    for (uint32_t next = 0; next < p->decoded_count;) {
        uint32_t count = 0;
        for (; next < p->decoded_count && count < KEYS_AT_ONCE; next++) {
            if (p->decoded[next].key == NULL)
                continue;
            txs[count] = &p->decoded[next].tx;
            keys[count++] = td_bytes_of(p->decoded[next].key, sizeof p->recovered.keys->xy);
        }
        td_keccak256_batch(hashes, keys, count);
        for (uint32_t i = 0; i < count; i++) {
            memcpy(txs[i]->sender.b, hashes[i].b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
            add_account(p, recent, &txs[i]->sender);
        }
    }
}

void node_prepare(struct node_prepared *p, const struct node_chain *c, struct td_bytes payload)
{
    struct td_bytes entries[TD_TXS_PER_BLOCK_MAX]; /* 256 KiB: threads have 8 MiB */
    uint16_t recent[RECENT_ACCOUNTS] = {0};
    const struct node_recovered *r = &p->recovered;
    uint32_t count;
    node_recovered_reset(&p->recovered);
    p->decoded_count = p->account_count = 0;
    if (node_payload_decode(payload, entries, &count) != TD_OK)
        return;
    for (uint32_t i = 0; i < count && i < r->cap && r->count < r->cap; i++)
        add_entry(p, recent, c, entries[i]);
    add_senders(p, recent);
}
