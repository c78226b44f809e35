/* Writes the file that test_blocks.c describes to standard output. */
#include <stdio.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "tests/executor/block/random.h"

#define BLOCKS 400u
#define BLOCKS_OF_VERSION_3 64u /* a version begins with an epoch */
#define SEED 50u

static struct random_blocks r;

static void put_u32(size_t v)
{
    for (int shift = 24; shift >= 0; shift -= 8)
        putchar((uint8_t)(v >> shift));
}

static void put_bytes(const void *bytes, size_t len)
{
    put_u32(len);
    fwrite(bytes, 1, len, stdout);
}

static void put_account(struct chain *c, const struct td_addr *addr)
{
    const struct exec_account *a = chain_account(c, addr);
    struct td_bytes code = td_bytes_of("", 0);
    struct exec_u256 ether, unit = exec_u256_of(1000000000000000000u);
    for (uint32_t i = 0; i < c->l.codes.count; i++) {
        struct td_hash hash;
        node_ledger_code_hash(node_ledger_code_at(&c->l, i), &hash);
        if (td_hash_eq(&hash, &a->code_hash))
            code = node_ledger_code_at(&c->l, i)->bytes;
    }
    exec_u256_div(&ether, &a->balance, &unit);
    put_bytes(addr->b, sizeof addr->b);
    put_u32(ether.w[0]);
    put_bytes(code.ptr, code.len);
}

static void put_block(struct chain *c)
{
    size_t count;
    struct td_hash witness;
    const uint32_t *words = chain_run_words(c, &count);
    td_keccak256(&witness, words, 4u * count);
    put_bytes(c->l.header, sizeof c->l.header);
    put_u32(c->l.block.payload_count);
    for (uint32_t i = 0; i < c->l.block.payload_count; i++)
        put_bytes(c->l.block.payload[i].ptr, c->l.block.payload[i].len);
    put_bytes(chain_run_statement(c).after.b, TD_HASH_BYTES);
    put_bytes(c->l.result.receipts_root.b, TD_HASH_BYTES);
    put_bytes(witness.b, TD_HASH_BYTES);
}

int main(void)
{
    uint32_t rebated = 0;
    random_blocks_init_on(&r, chain_new_v2(), SEED);
    r.c->l.slopes = false;
    for (uint32_t i = 0; i < CHAIN_KEYS; i++)
        put_account(r.c, &r.c->addr[i]);
    for (struct td_addr a = {{[18] = 0xc0}}; chain_account(r.c, &a) != NULL; a.b[19]++)
        put_account(r.c, &a);
    put_u32(0);
    for (uint32_t i = 0; i < BLOCKS; i++) {
        chain_run_begin(r.c);
        r.c->version = i < BLOCKS_OF_VERSION_3 ? 3 : 4;
        r.c->era_start = i % 128u == 64; /* closes off-chain storage */
        if (i % 2u == 0)
            random_block(&r);
        else
            rebated += random_block_v3(&r);
        put_block(r.c);
    }
    TD_ASSERT(rebated > 0);
    random_blocks_free(&r);
    return 0;
}
