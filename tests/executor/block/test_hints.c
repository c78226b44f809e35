/* What a prover may choose in a run: the hints for signatures, and its copy of an open chunk.
 * tests/executor/guest has the batch of signatures by itself. */
#include <stdlib.h>

#include "executor/crypto/secp_batch.h"
#include "executor/crypto/secp_field.h"
#include "executor/run/words.h"
#include "tests/executor/block/edited_run.h"

#define CLAIM_WORDS (1u + sizeof(struct exec_secp_claim) / 4u)
#define FULL EXEC_SECP_BATCH_CLAIMS

static void open_in(uint32_t version)
{
    edited_run_open(version);
    bed->l.params.gas_limit = 100000000;
    chain_genesis(bed);
}

static void open_newest(void)
{
    open_in(EXEC_VERSION_MAX);
}

TestSuite(hints, .init = open_newest, .fini = edited_run_close);

/* ---- signatures */

/* Each is skipped once its signer is known. */
static void add_skipped(uint32_t count)
{
    struct exec_tx tx = chain_tx(bed, 0, 99);
    chain_sign(bed, &tx, 0);
    for (uint32_t i = 0; i < count; i++)
        chain_add(bed, &tx);
}

/* As a dishonest prover's executor, which finds the opposite key for one signature. */
static uint32_t recoveries, false_position;

static bool recover_falsely(void *self, uint8_t xy[64], const struct td_hash *digest,
                            const uint8_t r[32], const uint8_t s[32], uint32_t parity)
{
    struct exec_fe y;
    const bool found = exec_secp_recover(xy, digest, r, s, parity);
    (void)self;
    if (++recoveries == false_position) {
        exec_fe_from_be(&y, xy + 32);
        exec_fe_neg(&y, &y);
        exec_fe_to_be(xy + 32, &y);
    }
    return found;
}

/* The rest of each witness fits the false key, so only the batch can refuse the run. */
Test(hints, a_false_claim_ends_the_run_wherever_it_stands)
{
    static const struct exec_recoverer LIAR = {NULL, recover_falsely};
    static const uint32_t POSITIONS[] = {0, FULL, FULL + 1u, FULL + 9u}; /* from 1; 0: none */
    bed->l.recoverer = &LIAR;
    for (size_t i = 0; i < sizeof POSITIONS / sizeof POSITIONS[0]; i++) {
        recoveries = 0;
        false_position = POSITIONS[i];
        chain_run_begin(bed);
        for (uint32_t block = 0; block < 2; block++) {
            add_skipped(FULL / 2u + 4u + block);
            chain_block(bed, false);
        }
        cr_assert_eq(recoveries, FULL + 9u);
        edited_run_take(RUN_ARCHIVED);
        cr_expect_eq(edited_run_accepted(), false_position == 0, "position %u", false_position);
    }
}

/* As one that finds no key for a valid signature, and so has a witness without its sender. */
static bool recover_nothing(void *self, uint8_t xy[64], const struct td_hash *digest,
                            const uint8_t r[32], const uint8_t s[32], uint32_t parity)
{
    (void)self, (void)digest, (void)r, (void)s, (void)parity;
    memset(xy, 0, 64);
    return false;
}

/* Replaces the last block's only hint, which is 0, with this one. */
static void replace_hint(const uint32_t *hint, uint32_t count)
{
    edited_run_take(RUN_ARCHIVED);
    const size_t at = edited_run_hints(0);
    const size_t witness = edited_run_parts(0) - bed->l.witness.word_count;
    cr_assert_eq(edited.words[at], HINT_NONE);
    edited_run_splice(0, at, 1, hint, count);
    uint32_t *header = edited.words + witness;
    header[2] += count - 1u;
    header[4] += 4u * (count - 1u);
    header[6] += count - 1u;
    for (uint32_t section = EXEC_WITNESS_PLACES; section < EXEC_WITNESS_SECTIONS; section++)
        header[5u + 2u * section] += count - 1u;
}

Test(hints, no_hint_makes_a_valid_signature_count_as_invalid)
{
    static const struct exec_recoverer LIAR = {NULL, recover_nothing};
    uint32_t hint[CLAIM_WORDS];
    add_skipped(1);
    bed_block(false);
    memcpy(hint, edited.words + edited_run_hints(0), sizeof hint);
    bed->l.recoverer = &LIAR;
    add_skipped(1);
    chain_run_begin(bed);
    chain_block(bed, false);
    cr_assert_eq(bed_result(0)->verdict, EXEC_TX_BAD_SIGNATURE);
    for (uint32_t changed = 0; changed < CLAIM_WORDS; changed++) { /* word 0 becomes kind 3 */
        hint[changed] ^= 1u;
        replace_hint(hint, CLAIM_WORDS);
        cr_expect_not(edited_run_accepted(), "word %u", changed);
        hint[changed] ^= 1u;
    }
    for (uint32_t kind = HINT_NONE; kind <= HINT_CLAIM + 1u; kind++) {
        replace_hint(&kind, 1);
        cr_expect_not(edited_run_accepted(), "only the kind %u", kind);
    }
}

Test(hints, only_a_full_recovery_proves_that_a_signature_has_no_key)
{
    uint32_t hint[CLAIM_WORDS];
    add_skipped(1);
    bed_block(false);
    memcpy(hint, edited.words + edited_run_hints(0), sizeof hint);
    struct exec_tx tx = chain_tx(bed, 0, 0);
    chain_sign(bed, &tx, 0);
    tx.r = exec_u256_of(5); /* no point has this x */
    chain_add(bed, &tx);
    bed_block(false);
    cr_expect_eq(bed_result(0)->verdict, EXEC_TX_BAD_SIGNATURE);
    replace_hint(hint, CLAIM_WORDS);
    cr_expect_not(edited_run_accepted());
    uint32_t *undone = chain_rewrite(edited.words, &edited.count, false); /* to hint 0 */
    cr_assert_not_null(undone);
    free(edited.words);
    edited.words = undone;
    cr_expect(edited_run_holds());
}

Test(hints, decoding_refuses_a_high_s_and_zeros_before_any_hint)
{
    struct exec_u256 order;
    memcpy(&order, &EXEC_SECP_N, sizeof order);
    for (uint32_t i = 0; i < 3; i++) {
        struct exec_tx tx = chain_tx(bed, 0, 0);
        chain_sign(bed, &tx, 0);
        if (i == 0)
            (void)exec_u256_sub(&tx.s, &order, &tx.s), tx.y_parity ^= 1u;
        else
            *(i == 1 ? &tx.r : &tx.s) = exec_u256_of(0);
        chain_add(bed, &tx);
    }
    bed_block(false);
    for (uint32_t i = 0; i < 3; i++)
        cr_expect_eq(bed_result(i)->verdict, EXEC_TX_BAD_SIGNATURE);
    cr_expect_eq(bed->l.key_count, 0);
}

/* ---- rewriting */

/* Returns the kind of hint that a run of so many signatures in two blocks has once it is rewritten.
 */
static uint32_t kind_for(uint32_t signatures)
{
    chain_run_begin(bed);
    add_skipped(signatures - 1u);
    chain_block(bed, false);
    add_skipped(1);
    chain_block(bed, false);
    edited_run_take(RUN_REWRITTEN);
    cr_expect(edited_run_holds());
    cr_expect_eq(edited.words[edited_run_hints(0)], edited.words[edited_run_hints(1)]);
    return edited.words[edited_run_hints(0)];
}

Test(hints, a_run_of_version_4_gets_a_batch_from_24_signatures_on)
{
    cr_expect_eq(kind_for(23), HINT_NONE);
    cr_expect_eq(kind_for(24), HINT_CLAIM);
}

Test(earlier_hints, a_run_of_version_3_keeps_its_hints_below_72_signatures,
     .fini = edited_run_close)
{
    open_in(TD_PROTOCOL_ENVELOPES);
    cr_expect_eq(kind_for(71), HINT_CHECK);
    cr_expect_eq(kind_for(72), HINT_CLAIM);
}

Test(hints, rewriting_changes_no_run_twice_and_writes_only_into_its_room)
{
    struct exec_run_writer w;
    bed_send(0, 0x51, 21000);
    bed_block(false);
    const size_t count = edited.count;
    uint32_t *again = malloc(4u * (count + 1u));
    for (size_t cap = 0; cap <= count; cap++) {
        again[cap] = UINT32_MAX;
        exec_run_writer_init(&w, again, cap);
        cr_assert_eq(exec_run_rewrite(&w, edited.words, count, true),
                     cap < count ? TD_E_NOSPACE : TD_OK);
        cr_assert(w.need == count && again[cap] == UINT32_MAX);
    }
    cr_expect_arr_eq(again, edited.words, 4u * count);
    free(again);
}

Test(hints, rewriting_refuses_every_run_that_is_cut_short)
{
    bed_send(0, 0x51, 21000);
    bed_block(true);
    edited_run_take(RUN_ARCHIVED);
    for (size_t cut = 3; cut < edited.count; cut++) {
        size_t count = cut;
        edited.words[2] = (uint32_t)cut;
        cr_assert_null(chain_rewrite(edited.words, &count, true), "%zu words", cut);
    }
}

/* ---- open chunks */

/* Five messages fill a chunk and begin the next. */
static void add_messages(uint32_t count)
{
    static uint8_t call[68u + 0x7000u] = {0x62, 0xf8, 0x4b, 0x24, [35] = 32, [66] = 0x70};
    static uint8_t filling;
    for (uint32_t i = 0; i < count; i++) {
        struct exec_tx tx = chain_tx(bed, 0, chain_nonce(bed, 0) + i);
        memset(call + 68, ++filling, sizeof call - 68u);
        tx.to = world_addr(0x8002);
        tx.gas_limit = 2000000;
        tx.data = td_bytes_of(call, sizeof call);
        bed_add(&tx, 0);
    }
}

/* Changes the block's copy of the open chunk, which its one versioned hash and that hash's count
 * follow.  Returns whether the run is still accepted, and then it must state the truth. */
static bool takes_a_false_copy(uint32_t block)
{
    edited_run_take(RUN_BATCHED);
    cr_expect(edited_run_holds());
    edited.words[edited_run_end(block) - 9u - 100u] ^= 1u;
    const bool accepted = edited_run_accepted();
    cr_expect(!accepted || edited_run_holds());
    return accepted;
}

Test(hints, a_run_checks_a_chunk_that_began_before_it_and_keeps_those_that_begin_in_it)
{
    add_messages(1);
    chain_block(bed, false);
    chain_run_begin(bed);
    for (uint32_t block = 0; block < 5; block++) {
        add_messages(2);
        chain_block(bed, false);
        cr_assert_eq(bed->l.result.chunk_count, block == 1 || block == 3);
    }
    chain_block(bed, true);
    add_messages(1);
    chain_block(bed, false);
    chain_block(bed, true);
    cr_expect_not(takes_a_false_copy(1));
    cr_expect(takes_a_false_copy(3), "begun by a block that closed another");
    cr_expect(takes_a_false_copy(5));
    cr_expect(takes_a_false_copy(7), "begun with its batch");
}

Test(hints, a_kept_chunk_still_needs_a_copy_of_its_length)
{
    chain_run_begin(bed);
    add_messages(1);
    chain_block(bed, false);
    const size_t words = (bed->l.batch.on.chunk_bytes + 3u) / 4u;
    chain_block(bed, true);
    edited_run_take(RUN_ARCHIVED);
    const size_t copy = edited_run_end(1) - 9u - words;
    edited.words[copy - 1u] -= 4u;
    edited_run_splice(1, copy, 1, NULL, 0);
    cr_expect_not(edited_run_accepted());
}
