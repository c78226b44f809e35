/* Made-up blocks with receipts, for the lookup index's test and benchmark.  Nothing is executed. */
#pragma once

#include "node/index/lookup.h"

struct lookup_block {
    uint64_t height;
    uint32_t count; /* transactions */
    uint8_t fork;   /* blocks of another fork have other hashes */
    /* Transaction i has a log of lookup_bed_addr(height % 3), with the topic lookup_bed_tx(i, 0).
     */
    bool logs;
    bool rows; /* the hashes also go to the table `txs`, sorted as execution does it */
};

/* Returns the hash of a transaction of fork 0. */
struct td_hash lookup_bed_tx(uint64_t height, uint32_t place);
/* Returns one of the addresses that log. */
struct td_addr lookup_bed_addr(uint64_t number);
/* Puts the block as final and executed, between begin and commit. */
void lookup_bed_put(struct store_chain *writer, const struct lookup_block *b);
