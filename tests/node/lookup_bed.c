#include "tests/node/lookup_bed.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/checksum.h"
#include "chain/blocks/record.h"

struct td_hash lookup_bed_tx(uint64_t height, uint32_t place)
{
    uint64_t words[4] = {0, height, place, 0};
    struct td_hash hash;
    words[0] = td_checksum(td_bytes_of(words, sizeof words));
    memcpy(hash.b, words, sizeof words);
    return hash;
}

struct td_addr lookup_bed_addr(uint64_t number)
{
    return (struct td_addr){{0xad, (uint8_t)number}};
}

static int by_hash(const void *a, const void *b)
{
    const struct exec_tx_result *x = *(const void *const *)a, *y = *(const void *const *)b;
    return memcmp(x->hash.b, y->hash.b, TD_HASH_BYTES);
}

static void put_rows(struct store_chain *writer, const struct exec_result *r, uint64_t height)
{
    static const struct exec_tx_result *sorted[TD_TXS_PER_BLOCK_MAX];
    for (uint32_t i = 0; i < r->tx_count; i++)
        sorted[i] = &r->txs[i];
    qsort((void *)sorted, r->tx_count, sizeof(void *), by_hash);
    for (uint32_t i = 0; i < r->tx_count; i++)
        store_chain_put_tx(writer, &sorted[i]->hash, height, sorted[i]->payload_index);
}

void lookup_bed_put(struct store_chain *writer, const struct lookup_block *b)
{
    static struct exec_tx_result txs[TD_TXS_PER_BLOCK_MAX];
    static struct exec_log logs[TD_TXS_PER_BLOCK_MAX];
    const struct exec_result r = {.txs = txs, .tx_count = b->count};
    const struct td_bytes filler = td_bytes_of_text("not decoded");
    struct td_hash hash = lookup_bed_tx(b->height, UINT32_MAX);
    hash.b[TD_HASH_BYTES - 1] = b->fork;
    for (uint32_t i = 0; i < b->count; i++) {
        txs[i] = (struct exec_tx_result){.payload_index = i,
                                         .hash = lookup_bed_tx(b->height, i),
                                         .verdict = EXEC_TX_OK,
                                         .receipt = {.logs = &logs[i], .log_count = b->logs}};
        txs[i].hash.b[TD_HASH_BYTES - 1] = b->fork;
        if (b->logs)
            logs[i] = (struct exec_log){.addr = lookup_bed_addr(b->height % 3u),
                                        .topic_count = 1,
                                        .topic = {lookup_bed_tx(i, 0)}};
    }
    const size_t len = node_receipts_bytes(&r, b->count);
    uint8_t *receipts = malloc(len);
    TD_ASSERT(receipts != NULL);
    node_receipts_encode(receipts, &r, b->count);
    store_chain_put_block(writer, b->height, &hash, &(struct td_hash){{0}}, filler, filler);
    store_chain_put_executed(writer, b->height, filler, td_bytes_of(receipts, len));
    free(receipts);
    if (b->rows)
        put_rows(writer, &r, b->height);
}
