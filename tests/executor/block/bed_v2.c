#include "tests/executor/block/bed_v2.h"

#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"

struct chain *bed;
enum td_error (*bed_replayer)(void);
static struct world *assembler;
static struct td_arena memory;
static uint64_t pending[CHAIN_KEYS], inbox_pending;

void bed_open(struct chain *c)
{
    bed = c;
    assembler = world_new();
    cr_assert_eq(td_mem_arena_new(&memory, EXEC_BLOCK_ARENA_BYTES), TD_OK);
    for (uint32_t i = 0; i + 1u < CHAIN_KEYS; i++)
        chain_put(c, &c->addr[i], 1000, td_bytes_of(NULL, 0));
}

void bed_open_v2(void)
{
    bed_open(chain_new_v2());
}

void bed_close(void)
{
    td_mem_arena_free(&memory);
    world_free(assembler);
    chain_free(bed);
}

void bed_start(void)
{
    chain_genesis(bed);
    if (exec_cursor_version(&bed->l.cursor) == 2)
        return;
    bed_send(6, 0x51, 50000);
    bed_block(true);
    bed->version = 2;
}

void bed_raise_to_newest(void)
{
    while (exec_cursor_version(&bed->l.cursor) < EXEC_VERSION_MAX) {
        bed->version = exec_cursor_version(&bed->l.cursor) + 1u;
        bed_block(true);
    }
}

struct td_addr bed_contract(uint64_t at, const char *text)
{
    struct td_addr a = world_addr(at);
    chain_put(bed, &a, 1, world_code(assembler, text));
    return a;
}

struct exec_tx bed_tx(uint32_t key, uint64_t to, uint64_t gas)
{
    struct exec_tx tx = chain_tx(bed, key, chain_nonce(bed, key) + pending[key]++);
    tx.to = world_addr(to);
    tx.gas_limit = gas;
    return tx;
}

void bed_add(struct exec_tx *tx, uint32_t key)
{
    chain_sign(bed, tx, key);
    chain_add(bed, tx);
}

void bed_send(uint32_t key, uint64_t to, uint64_t gas)
{
    struct exec_tx tx = bed_tx(key, to, gas);
    bed_add(&tx, key);
}

void bed_inbox(struct exec_inbox_op op)
{
    op.index = bed->l.cursor.inbox_index + inbox_pending++;
    if (bed->inbox_ready <= op.index)
        bed->inbox_ready = op.index + 1u;
    chain_add_inbox(bed, &op);
}

enum td_error bed_replay(void)
{
    size_t count;
    if (bed_replayer != NULL)
        return bed_replayer();
    const uint32_t *words = chain_run_words(bed, &count);
    struct exec_statement got, want = chain_run_statement(bed);
    enum td_error err = exec_run(&got, words, count, &memory);
    cr_expect(err != TD_OK || memcmp(&got, &want, sizeof got) == 0);
    uint32_t *rewritten = chain_rewrite(words, &count, true);
    const bool accepted = rewritten != NULL && exec_run(&got, rewritten, count, &memory) == TD_OK;
    cr_expect_eq(accepted, err == TD_OK, "rewritten");
    cr_expect(!accepted || memcmp(&got, &want, sizeof got) == 0, "rewritten");
    free(rewritten);
    return err;
}

void bed_block(bool end_batch)
{
    if (!bed->running)
        chain_run_begin(bed);
    chain_block(bed, end_batch);
    cr_expect_eq(bed_replay(), TD_OK);
    bed->running = false;
    memset(pending, 0, sizeof pending);
    inbox_pending = 0;
}

uint64_t bed_slot(uint64_t at, uint64_t slot)
{
    const struct td_addr a = world_addr(at);
    return chain_slot(bed, &a, slot).w[0];
}

uint64_t bed_balance(uint64_t at)
{
    struct td_addr a = world_addr(at);
    const struct exec_account *account = chain_account(bed, &a);
    return account == NULL ? 0 : account->balance.w[0];
}

void bed_authorize(struct exec_authorization *a, uint32_t key, struct td_addr code)
{
    struct td_hash digest;
    struct td_sig sig;
    *a = (struct exec_authorization){.addr = code};
    exec_authorization_hash(&digest, a);
    cr_assert_eq(td_secp_sign(bed->l.secp, &bed->key[key], &digest, &sig), TD_OK);
    a->y_parity = exec_u256_of(sig.b[32] >> 7);
    sig.b[32] &= 0x7f;
    exec_u256_from_be(&a->r, sig.b, 32);
    exec_u256_from_be(&a->s, sig.b + 32, 32);
}
