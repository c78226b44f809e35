/* The node and the proven program agree: random blocks executed natively, then as a guest in the
 * emulator; the nine words must be the statement's digest.  The chain begins in protocol version 1
 * and is raised up to VERSION at equal distances, in the middle of runs.  A guest that knows
 * version 4 gets each run in both forms.
 *
 *     test_guest_blocks GUEST.elf BLOCKS PER_RUN SEED VERSION
 *
 * A plain main: Criterion's process per test would pay the set-up each time. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "executor/control.h"
#include "tests/executor/block/guest.h"
#include "tests/executor/block/random.h"

/* What transactions paid for covers what the block publishes on L1. */
static void check_published(const struct chain *c)
{
    uint64_t paid = EXEC_PUBDATA_BLOCK_BYTES;
    for (uint32_t i = 0; i < c->l.block.payload_count; i++) {
        const struct exec_tx_result *x = &c->l.result.txs[i];
        struct exec_inbox_op op;
        if (x->verdict == EXEC_TX_OK)
            paid += x->receipt.pubdata_bytes;
        if (exec_inbox_decode(&op, c->l.block.payload[i]) == TD_OK && op.kind == EXEC_INBOX_RAW)
            paid += EXEC_PUBDATA_MINT_BYTES;
    }
    TD_ASSERT(c->l.result.data_on.len <=
              (c->l.cursor.upgrades == 0 ? paid : c->l.result.pubdata_bytes));
}

/* A word that is the same element under another number, in a sibling and in a leaf: with chips the
 * calls refuse siblings, the program refuses leaves. */
static bool foreign_words_stop(const struct guest *g, struct random_blocks *r)
{
    static const uint32_t sections[] = {EXEC_WITNESS_SIBLINGS, EXEC_WITNESS_PLACES};
    size_t count, at = 0;
    chain_run_begin(r->c);
    chain_add_inbox(r->c, &(struct exec_inbox_op){.index = r->c->l.cursor.inbox_index});
    r->c->inbox_ready = r->c->l.cursor.inbox_index + 1u;
    chain_block(r->c, false);
    uint32_t *words = (uint32_t *)(uintptr_t)chain_run_words(r->c, &count);
    while (words[at] != EXEC_WITNESS_MAGIC || words[at + 1u] != EXEC_WITNESS_VERSION)
        at++;
    bool fine = guest_run(g, words, count, false).stop == RV32_STOP_HALT;
    for (uint32_t i = 0; i < 2; i++) {
        uint32_t *word = words + at + words[at + 5u + 2u * sections[i]] + 1u;
        *word += TD_KB_P;
        fine = fine && guest_run(g, words, count, false).stop != RV32_STOP_HALT;
        *word -= TD_KB_P;
    }
    return fine;
}

int main(int argc, char **argv)
{
    if (argc != 6)
        return 64;
    uint32_t blocks = (uint32_t)atoi(argv[2]), per_run = (uint32_t)atoi(argv[3]);
    const uint32_t last = (uint32_t)atoi(argv[5]);
    struct guest guest;
    struct random_blocks r;
    guest_load(&guest, argv[1]);
    random_blocks_init(&r, strtoull(argv[4], NULL, 10));
    r.c->l.slopes = false; /* the image has chips */
    uint64_t instructions = 0, txs = 0, skipped = 0, failed = 0;
    for (uint32_t done = 0; done < blocks; done += per_run) {
        chain_run_begin(r.c);
        for (uint32_t i = 0; i < per_run; i++) {
            if (i > 0 && !r.c->l.batch.open)
                r.c->version = 1u + (done + i) * last / blocks;
            uint8_t control[EXEC_CONTROL_TARGET_BYTES];
            exec_control_put_target(control, EXEC_NATIVE_TARGET_DEFAULT + done);
            if (i == 0)
                chain_add_bytes(r.c, td_bytes_of(control, sizeof control));
            uint8_t key[EXEC_CONTROL_KEY_BYTES] = {EXEC_CONTROL_TYPE, EXEC_CONTROL_KEY,
                                                   done % 3u == 0};
            memset(key + 2 + TD_ADDR_BYTES, (int)done, EXEC_ENVELOPE_KEY_BYTES);
            if (i == 0)
                chain_add_bytes(r.c, td_bytes_of(key, sizeof key));
            if (i == 1)
                chain_add_bytes(r.c, td_bytes_of("\x7d\x03\x02", EXEC_CONTROL_OPENING_BYTES));
            random_block(&r);
            check_published(r.c);
            txs += r.c->l.result.tx_count;
            skipped += r.c->l.result.skipped;
            for (uint32_t k = 0; k < r.c->l.block.payload_count; k++)
                failed += r.c->l.result.txs[k].verdict == EXEC_TX_OK &&
                          !r.c->l.result.txs[k].receipt.success;
        }
        size_t count;
        const uint32_t *words = chain_run_words(r.c, &count);
        struct exec_statement want = chain_run_statement(r.c);
        struct guest_outcome o = td_protocol_has_signature_batches(last)
                                     ? guest_run_both_forms(&guest, r.c, false)
                                     : guest_run(&guest, words, count, false);
        instructions += o.instructions;
        if (!guest_states(&o, &want)) {
            printf("guest stopped at 0x%08x: %s\n", o.pc, rv32_stop_text(o.stop));
            printf("run of blocks %u to %u, seed %s: the guest says something else\n", done + 1u,
                   done + per_run, argv[4]);
            printf("0 passed, 1 failed, 0 skipped\n");
            return 1;
        }
    }
    printf("%u blocks, %lu transactions (%lu failed), %lu skipped, %u leaves, %lu instructions\n",
           blocks, (unsigned long)txs, (unsigned long)failed, (unsigned long)skipped,
           r.c->l.cursor.leaf_count, (unsigned long)instructions);
    TD_ASSERT(exec_cursor_version(&r.c->l.cursor) == last);
    TD_ASSERT((r.c->l.cursor.native_target == EXEC_NATIVE_TARGET_DEFAULT + blocks - per_run) ==
              (last >= 3));
    bool stopped = foreign_words_stop(&guest, &r);
    random_blocks_free(&r);
    guest_free(&guest);
    printf("%d passed, %d failed, 0 skipped\n", 1 + stopped, !stopped);
    return stopped ? 0 : 1;
}
