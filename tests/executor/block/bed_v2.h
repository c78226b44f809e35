/* What the tests of protocol version 2 share: one chain, contracts from assembly text
 * (tests/executor/evm/world.h), and blocks that the proven program runs again natively. */
#pragma once

#include <criterion/criterion.h>

#include "tests/executor/block/chain.h"
#include "tests/executor/evm/world.h"

extern struct chain *bed;

/* Before genesis; every key but the last has 1,000 ether. */
void bed_open(struct chain *c);
void bed_open_v2(void);
void bed_close(void);
/* Genesis; a chain of version 1 then runs one batch, and its next block raises the version. */
void bed_start(void);

/* Raises a chain that has started to the newest version, in empty batches. */
void bed_raise_to_newest(void);

/* A test on a new chain, on an upgraded one, and on one of the newest version.  The file's
 * open_bed(bool upgraded) opens them. */
#define BED_TEST(suite, name)                                                                      \
    static void suite##_##name(void);                                                              \
    Test(suite, name##_on_a_new_chain, .fini = bed_close)                                          \
    {                                                                                              \
        open_bed(false);                                                                           \
        suite##_##name();                                                                          \
    }                                                                                              \
    Test(suite, name##_after_an_upgrade, .fini = bed_close)                                        \
    {                                                                                              \
        open_bed(true);                                                                            \
        suite##_##name();                                                                          \
    }                                                                                              \
    Test(suite, name##_in_the_newest_version, .fini = bed_close)                                   \
    {                                                                                              \
        open_bed(false);                                                                           \
        bed_raise_to_newest();                                                                     \
        suite##_##name();                                                                          \
    }                                                                                              \
    static void suite##_##name(void)

struct td_addr bed_contract(uint64_t at, const char *text);

/* The next transaction of `key`, counting those in the payload. */
struct exec_tx bed_tx(uint32_t key, uint64_t to, uint64_t gas);
void bed_add(struct exec_tx *tx, uint32_t key);
void bed_send(uint32_t key, uint64_t to, uint64_t gas);
/* EIP-7702, for nonce 0. */
void bed_authorize(struct exec_authorization *a, uint32_t key, struct td_addr code);
/* The next inbox entry. */
void bed_inbox(struct exec_inbox_op op);

/* Execute and keep the payload.  The run since genesis or the last call must state the same. */
void bed_block(bool end_batch);
/* Runs that run as it is and rewritten, which must come to the same. */
enum td_error bed_replay(void);
/* Takes its place, unless NULL. */
extern enum td_error (*bed_replayer)(void);

static inline const struct exec_tx_result *bed_result(uint32_t i)
{
    return &bed->l.result.txs[i];
}

/* Of an entry that must have run. */
static inline const struct exec_receipt *bed_receipt(uint32_t i)
{
    cr_assert_eq(bed_result(i)->verdict, EXEC_TX_OK, "entry %u: %s", i,
                 exec_tx_verdict_text(bed_result(i)->verdict));
    return &bed_result(i)->receipt;
}

/* Its low 64 bits; 0 without an account. */
uint64_t bed_balance(uint64_t at);
uint64_t bed_slot(uint64_t at, uint64_t slot);
