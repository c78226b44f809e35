/* Which certificates a sender leaves out of a timeout or a Status.  [P-5.2, P-11.2] */
#include <criterion/criterion.h>
#include <string.h>

#include "consensus/wire.h"

#define EPOCH 2u

static const struct bft_qc LOCK = {.epoch = EPOCH, .round = 5, .hash = {{0xaa}}};
static const struct bft_tc TC = {
    .epoch = EPOCH, .round = 6, .high_qc = {.epoch = EPOCH, .round = 5, .hash = {{0xaa}}}};

static void hear_status(struct bft_wire_peer *p, uint64_t epoch, uint64_t round)
{
    bft_wire_peer_note(
        p, &(struct bft_msg){.kind = BFT_MSG_STATUS, .u.status = {.epoch = epoch, .round = round}});
}

static void hear_timeout(struct bft_wire_peer *p, uint64_t epoch, uint64_t round, uint64_t lock)
{
    const struct bft_timeout t = {.epoch = epoch, .round = round, .lock_round = lock};
    bft_wire_peer_note(p, &(struct bft_msg){.kind = BFT_MSG_TIMEOUT, .u.timeout.t = t});
}

static struct bft_wire_peer committed_to(struct bft_qc qc)
{
    struct bft_wire_peer p = {0};
    const struct bft_commit c = {.epoch = qc.epoch, .round = qc.round, .hash = qc.hash};
    bft_wire_peer_note(&p, &(struct bft_msg){.kind = BFT_MSG_COMMIT, .u.commit = c});
    return p;
}

/* LOCK with another epoch, round or hash. */
#define NEAR_MISSES 3u
static struct bft_qc near_miss(uint32_t which)
{
    struct bft_qc qc = LOCK;
    qc.epoch += which == 0;
    qc.round += which == 1;
    qc.hash.b[31] = which == 2;
    return qc;
}

static struct bft_timeout_msg timeout_after_qc(void)
{
    return (struct bft_timeout_msg){.t = {.epoch = EPOCH, .round = 6, .lock_round = 5},
                                    .entry = {.kind = BFT_ENTRY_QC, .qc = &LOCK}};
}

static struct bft_timeout_msg timeout_after_tc(void)
{
    return (struct bft_timeout_msg){.t = {.epoch = EPOCH, .round = 7, .lock_round = 5},
                                    .entry = {.kind = BFT_ENTRY_TC, .tc = &TC}};
}

/* What the peer gets of a Status of round 7, which was entered by TC. */
static struct bft_status status_for(struct bft_wire_peer p)
{
    struct bft_status s = {
        .epoch = EPOCH, .round = 7, .high_qc = &LOCK, .entry = {.kind = BFT_ENTRY_TC, .tc = &TC}};
    bft_wire_status_shorten(&p, &s);
    return s;
}

Test(wire, a_peer_that_has_only_voted_gets_every_certificate)
{
    struct bft_wire_peer p = {0};
    const struct bft_vote vote = {.epoch = EPOCH, .round = LOCK.round, .hash = LOCK.hash};
    const struct bft_timeout_msg t = timeout_after_qc();
    bft_wire_peer_note(&p, &(struct bft_msg){.kind = BFT_MSG_VOTE, .u.vote = vote});
    cr_expect_not(bft_wire_timeout_may_shorten(&p, &t));
    cr_expect_eq(status_for(p).high_qc, &LOCK);
    cr_expect_eq(status_for(p).entry.tc, &TC);
}

Test(wire, a_timeout_is_short_only_after_a_commit_vote_for_its_lock)
{
    const struct bft_timeout_msg t = timeout_after_qc();
    struct bft_wire_peer p = committed_to(LOCK);
    cr_expect(bft_wire_timeout_may_shorten(&p, &t));
    for (uint32_t i = 0; i < NEAR_MISSES; i++) {
        p = committed_to(near_miss(i));
        hear_timeout(&p, EPOCH, t.t.round, LOCK.round);
        cr_expect_not(bft_wire_timeout_may_shorten(&p, &t), "near miss %u", i);
    }
}

Test(wire, a_timeout_keeps_its_tc_until_the_peer_has_reached_the_round)
{
    const struct bft_timeout_msg t = timeout_after_tc();
    struct bft_wire_peer p = committed_to(LOCK);
    hear_status(&p, EPOCH, 6);
    cr_expect_not(bft_wire_timeout_may_shorten(&p, &t));
    hear_status(&p, EPOCH - 1u, 9);
    cr_expect_not(bft_wire_timeout_may_shorten(&p, &t));
    hear_timeout(&p, EPOCH, 7, 0);
    cr_expect(bft_wire_timeout_may_shorten(&p, &t));
    hear_status(&p, EPOCH + 1u, 1);
    cr_expect(bft_wire_timeout_may_shorten(&p, &t));
}

Test(wire, the_lock_is_the_qc_of_the_signed_lock_round)
{
    const struct bft_qc newer = near_miss(1);
    struct bft_timeout_msg t = timeout_after_tc();
    struct bft_wire_peer behind = committed_to(LOCK), level = committed_to(newer);
    hear_status(&behind, EPOCH, 7);
    t.t.lock_round = newer.round;
    cr_expect_not(bft_wire_timeout_may_shorten(&behind, &t), "the TC's QC is not the lock");
    t.lock_qc = &newer;
    cr_expect_not(bft_wire_timeout_may_shorten(&behind, &t));
    cr_expect(bft_wire_timeout_may_shorten(&level, &t));
    cr_expect_not(bft_wire_timeout_may_shorten(&level, &(struct bft_timeout_msg){.t = t.t}));
}

/* It equals the zeroes of a peer that has shown nothing. */
Test(wire, a_genesis_certificate_always_travels)
{
    const struct bft_wire_peer p = {0};
    const struct bft_qc genesis = {0};
    const struct bft_entry entry = {.kind = BFT_ENTRY_QC, .qc = &genesis};
    struct bft_status s = {.round = 1, .high_qc = &genesis, .entry = entry};
    bft_wire_status_shorten(&p, &s);
    cr_expect_eq(s.high_qc, &genesis);
    cr_expect_not(
        bft_wire_timeout_may_shorten(&p, &(struct bft_timeout_msg){.t.round = 1, .entry = entry}));
}

Test(wire, a_short_timeout_is_the_signed_part_alone)
{
    struct bft_timeout_msg t = timeout_after_tc();
    t.lock_qc = &LOCK;
    t.t.signer = 3;
    memset(&t.t.sig, 0x5c, sizeof t.t.sig);
    const struct bft_msg m = bft_wire_timeout_shorten(&t);
    cr_assert_eq(m.kind, BFT_MSG_TIMEOUT);
    cr_expect_null(m.u.timeout.lock_qc);
    cr_expect_eq(m.u.timeout.entry.kind, BFT_ENTRY_NONE);
    const struct bft_timeout *got = &m.u.timeout.t;
    cr_expect(got->epoch == EPOCH && got->round == 7 && got->lock_round == 5 && got->signer == 3);
    cr_expect_arr_eq(&got->sig, &t.t.sig, sizeof t.t.sig);
}

Test(wire, a_status_loses_the_qc_that_a_commit_vote_or_a_timeout_has_named)
{
    cr_expect_null(status_for(committed_to(LOCK)).high_qc);
    for (uint32_t i = 0; i < NEAR_MISSES; i++)
        cr_expect_eq(status_for(committed_to(near_miss(i))).high_qc, &LOCK, "near miss %u", i);
    struct bft_wire_peer p = {0};
    hear_timeout(&p, EPOCH, 6, LOCK.round - 1u);
    cr_expect_eq(status_for(p).high_qc, &LOCK);
    hear_timeout(&p, EPOCH + 1u, 6, LOCK.round);
    cr_expect_eq(status_for(p).high_qc, &LOCK);
    hear_timeout(&p, EPOCH, 6, LOCK.round);
    cr_expect_null(status_for(p).high_qc);
    cr_expect_eq(status_for(p).entry.tc, &TC);
}

Test(wire, a_status_loses_its_entry_once_the_peer_has_reached_the_round)
{
    struct bft_wire_peer p = {0};
    hear_status(&p, EPOCH, 6);
    cr_expect_eq(status_for(p).entry.kind, BFT_ENTRY_TC);
    hear_status(&p, EPOCH, 7);
    cr_expect_eq(status_for(p).entry.kind, BFT_ENTRY_NONE);
    cr_expect_eq(status_for(p).high_qc, &LOCK);
}

Test(wire, a_status_carries_a_qc_once)
{
    const struct bft_wire_peer p = {0};
    const struct bft_status full = {
        .epoch = EPOCH, .round = 6, .high_qc = &LOCK, .entry = {.kind = BFT_ENTRY_QC, .qc = &LOCK}};
    struct bft_status s = full;
    bft_wire_status_shorten(&p, &s);
    cr_expect(s.high_qc == &LOCK && s.entry.kind == BFT_ENTRY_NONE);
    s = full;
    s.high_qc = NULL;
    bft_wire_status_shorten(&p, &s);
    cr_expect_eq(s.entry.qc, &LOCK);
}
