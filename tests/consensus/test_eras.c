/* Eras and absence.  [P-18, P-19] */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/core/hex.h"
#include "consensus/absence.h"
#include "tests/consensus/cluster.h"

/* Not a multiple of the epoch length, 64, nor of the origin interval. */
#define BASE 37u
#define FIRST_EPOCH 3u

static struct cl c;
static struct bft_era era;
static struct bft_chain_id chain = {.l1_chain_id = 31337, .l2_chain_id = 7};

static void in_era(struct bft_config *cfg)
{
    chain.genesis_hash = cfg->genesis_hash;
    era = (struct bft_era){.number = 1,
                           .height = BASE,
                           .block_hash = {{0xb1}},
                           .state = {{0x57}},
                           .ts_ms = CL_WALL_MS,
                           .origin = {.number = 900, .hash = {{0x11}}, .deposit_count = 4}};
    bft_set_advance(&era.set, &cfg->schedule[0], FIRST_EPOCH);
    cfg->has_l1 = true;
    bft_era_configure(cfg, &era);
    bft_domain_of_era(&cfg->domain, &chain, era.number);
}

static void start_era(void)
{
    cl_init_with(&c, 4, NULL, in_era, false);
    for (uint32_t i = 0; i < c.n; i++)
        c.node[i].executed_to = BASE;
    cl_connect_all(&c);
}

static void finish(void)
{
    cl_free(&c);
}

static const struct bft_header *stored(uint64_t height)
{
    return &c.node[0].stored[height].header;
}

Test(eras, the_first_block_follows_the_last_proven_one, .init = start_era, .fini = finish)
{
    cr_assert(cl_until_height(&c, BASE + 5u, 20000));
    const struct bft_header *h = stored(BASE + 1u);
    cr_expect(td_hash_eq(&h->prev_hash, &era.block_hash));
    cr_expect_eq(h->epoch, FIRST_EPOCH);
    cr_expect_eq(bft_header_version(h), 2);
    cr_expect_gt(h->ts_ms, era.ts_ms);
    cr_expect(bft_origin_eq(&h->origin, &era.origin));
    cr_expect(h->era_start);
    cr_expect_not(stored(BASE + 2u)->era_start);
    cr_expect(td_hash_eq(&stored(BASE + 3u)->result_digest, &h->result_digest));
    cr_expect_not(td_hash_eq(&stored(BASE + 4u)->result_digest, &h->result_digest));
    cr_expect_eq(cl_view(&c, 0).rounds_entered_tc, 0);
}

Test(eras, epochs_count_from_its_start, .init = start_era, .fini = finish)
{
    cr_assert(cl_until_height(&c, BASE + 130u, 200000));
    const struct bft_epochs epochs = bft_epochs_of(&c.cfg);
    for (uint64_t height = BASE + 1u; height <= BASE + 130u; height++) {
        cr_expect_eq(stored(height)->epoch, FIRST_EPOCH + (height - BASE - 1u) / 64u);
        cr_expect_eq(bft_epoch_of(epochs, height), stored(height)->epoch);
        cr_expect_eq(bft_epoch_ends(epochs, height), height == 101 || height == 165);
    }
    cr_expect(stored(BASE + 64u)->end_batch);
}

static void flip_flag(struct cl *cluster, uint32_t from, uint32_t to, struct bft_msg *m, bool *drop)
{
    (void)from;
    (void)to;
    /* A leader would take what its peers list for the work of a doppelganger. */
    *drop = m->kind == BFT_MSG_STATUS && m->u.status.own_count > 0;
    if (m->kind == BFT_MSG_PROPOSAL &&
        m->u.proposal.header.height == *(const uint64_t *)cluster->user)
        m->u.proposal.header.era_start = !m->u.proposal.header.era_start;
}

Test(eras, only_its_first_block_has_the_flag)
{
    for (uint64_t height = BASE + 1u; height <= BASE + 2u; height++) {
        cl_init_with(&c, 4, NULL, in_era, false);
        c.tweak = flip_flag;
        c.user = &height;
        for (uint32_t i = 0; i < c.n; i++)
            c.node[i].executed_to = BASE;
        cl_connect_all(&c);
        cl_run(&c, 20000);
        cr_expect_eq(cl_view(&c, 0).final_height, height - 1u);
        cr_expect_gt(cl_view(&c, 0).verdicts[BFT_BAD_HEADER], 0);
        cl_free(&c);
    }
}

Test(eras, a_late_node_syncs_from_its_start, .init = start_era, .fini = finish)
{
    cr_assert(cl_until_height(&c, BASE + 70u, 200000));
    const struct bft_guard guard = c.node[3].guard;
    cl_restart_empty(&c, 3, &guard);
    c.node[3].executed_to = BASE;
    cr_expect_eq(cl_view(&c, 3).final_height, BASE);
    cl_connect(&c, 3);
    cl_run(&c, 10000);
    cr_expect_geq(cl_view(&c, 3).final_height, BASE + 70u);
    cr_expect_eq(cl_view(&c, 3).epoch, FIRST_EPOCH + 1u);
}

/* ---- signatures.  The cluster's are a function of digest and node. */

static bool verifies(struct bft_msg *m)
{
    static struct bft_sig_check checks[BFT_SIG_CHECKS_MAX];
    struct bft_verify_ctx ctx = {.domain = &c.cfg.domain,
                                 .genesis_hash = era.block_hash,
                                 .genesis_epoch = FIRST_EPOCH,
                                 .genesis_height = BASE,
                                 .validators_max = c.cfg.validators_max};
    uint32_t count = 0;
    bft_sets_get(c.node[0].replica, &ctx.sets);
    bool good = bft_verify_collect(&ctx, m, checks, &count) == BFT_OK;
    for (uint32_t i = 0; i < count; i++)
        good = good && cl_signed_by(&checks[i], cl_node_of(&c, checks[i].signer));
    return good;
}

static bool qc_verifies(const struct bft_qc *qc)
{
    return verifies(&(struct bft_msg){.kind = BFT_MSG_CERTIFICATE,
                                      .u.certificate = {.kind = BFT_CERTIFICATE_QC, .qc = qc}});
}

/* The dropped blocks may have reached the same epoch with the same members. */
Test(eras, an_old_certificate_is_refused, .init = start_era, .fini = finish)
{
    static struct cl_cert old, fresh;
    const struct td_hash block = {{0xdd}};
    bft_domain_of_era(&c.cfg.domain, &chain, 0);
    cl_qc(&c, &old, FIRST_EPOCH, 5, BASE + 1u, &block, 0xF);
    cr_assert(qc_verifies(&old.qc));
    bft_domain_of_era(&c.cfg.domain, &chain, 1);
    cl_qc(&c, &fresh, FIRST_EPOCH, 5, BASE + 1u, &block, 0xF);
    cr_expect(qc_verifies(&fresh.qc));
    cr_expect_not(qc_verifies(&old.qc));
    bft_domain_of_era(&c.cfg.domain, &chain, 2);
    cr_expect_not(qc_verifies(&fresh.qc));
}

Test(eras, it_has_one_genesis_certificate, .init = start_era, .fini = finish)
{
    struct bft_qc qc = {.epoch = FIRST_EPOCH, .height = BASE, .hash = era.block_hash};
    cr_expect(qc_verifies(&qc));
    qc.height = 0;
    cr_expect_not(qc_verifies(&qc));
    cr_expect_not(qc_verifies(&(struct bft_qc){.hash = chain.genesis_hash}));
    cr_expect_not(qc_verifies(&(struct bft_qc){.hash = era.block_hash}));
}

static struct bft_signed vote_in(uint64_t number, uint8_t block)
{
    struct bft_msg m;
    bft_domain_of_era(&c.cfg.domain, &chain, number);
    cl_vote(&c, &m, 1, FIRST_EPOCH, 5, BASE + 1u, &(struct td_hash){{block}});
    return (struct bft_signed){.kind = BFT_SIGNED_VOTE, .u.vote = m.u.vote};
}

Test(eras, signing_again_is_no_evidence, .init = start_era, .fini = finish)
{
    struct bft_msg m = {.kind = BFT_MSG_EVIDENCE};
    m.u.evidence =
        (struct bft_evidence){BFT_EVIDENCE_TWO_VOTES, vote_in(0, 1), vote_in(1, 2), NULL};
    for (uint64_t number = 0; number <= 1; number++) {
        bft_domain_of_era(&c.cfg.domain, &chain, number);
        cr_expect_not(verifies(&m));
    }
    m.u.evidence.a = vote_in(1, 1);
    cr_expect(verifies(&m), "twice within one era is");
}

Test(eras, the_guard_is_fresh_once_for_each, .init = start_era, .fini = finish)
{
    static struct bft_guard g, back;
    uint8_t record[BFT_GUARD_BYTES_MAX];
    struct bft_signed first = vote_in(0, 1), second = vote_in(1, 2);
    bft_guard_init(&g);
    bft_guard_keep(&g, &first, 4);
    const size_t old_len = bft_guard_encode(record, sizeof record, &g);
    cr_assert(bft_guard_enter_era(&g, 0));
    cr_expect_eq(bft_guard_admit(&g, &second), BFT_GUARD_CONFLICT);

    cr_assert(bft_guard_enter_era(&g, 1));
    cr_assert_eq(bft_guard_admit(&g, &second), BFT_GUARD_OK);
    bft_guard_keep(&g, &second, 4);
    const size_t len = bft_guard_encode(record, sizeof record, &g);
    cr_expect_neq(len, old_len, "release 0.1 must not take it for a record of era 0");
    cr_assert_eq(bft_guard_decode(&back, record, len), TD_OK);
    cr_expect_not(bft_guard_enter_era(&back, 0));
    cr_assert(bft_guard_enter_era(&back, 1));
    cr_expect_eq(bft_guard_admit(&back, &first), BFT_GUARD_CONFLICT);
}

static void expect_hash(const struct td_hash *got, const char *want)
{
    char text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, got);
    cr_expect_str_eq(text, want);
}

/* The expected values are viem's hashTypedData. */
Test(eras, digests_are_eip_712)
{
    struct bft_chain_id id = {.l1_chain_id = 31337, .l2_chain_id = 271828};
    struct td_addr validator;
    struct td_hash batch, digest;
    struct bft_domain plain, first;
    memset(&id.contract, 0x11, sizeof id.contract);
    memset(&id.genesis_hash, 0x22, sizeof id.genesis_hash);
    memset(&validator, 0x33, sizeof validator);
    memset(&batch, 0x44, sizeof batch);
    bft_digest_absent(&digest, &id, 2, 7, &validator);
    expect_hash(&digest, "0x8a0f18edda5700309f70f2b30b346cbaba2bd7ec5cbc74c82c7fe6a67e230403");
    bft_digest_start_era(&digest, &id, 1, &batch);
    expect_hash(&digest, "0x8d9c36ad95ecee948a647499927fe73fe82758d166015e7fb263289b2a7563e1");
    bft_digest_start_era(&digest, &id, 3, &batch);
    expect_hash(&digest, "0x7cc73e01860cd46e08aa7b59c7e20115d9ff302a17a2e6d038994d21aa8aca9e");
    bft_digest_restart(&digest, &id, 3, true, 86400);
    expect_hash(&digest, "0xb572d1eaa4354385fbc2487e901eb0d12b78c1f3eabd771b059841d72481e7ef");
    bft_digest_endorse(&digest, &id, 2, &batch, 86400);
    expect_hash(&digest, "0xbf6dca6a65b512f246f577f92bd102033cb6ec803e98a4e85a8c6d7a0420bc38");
    bft_domain_init(&plain, id.l1_chain_id, &id.contract, id.l2_chain_id, &id.genesis_hash);
    bft_domain_of_era(&first, &id, 0);
    cr_expect_arr_eq(&plain, &first, sizeof plain);
}

Test(eras, it_has_the_version_of_its_batch_but_at_least_2)
{
    struct bft_header h;
    for (uint32_t version = 1; version <= BFT_VERSION_MAX; version++) {
        era.version = bft_era_version(version);
        bft_era_header(&h, &era);
        cr_expect_eq(bft_header_version(&h), version == 1 ? 2 : version);
    }
}

Test(eras, peers_never_send_an_escape_block)
{
    uint8_t bytes[BFT_HEADER_BYTES];
    struct bft_header h = {.height = 9, .upgrades = 1, .escape = true};
    struct td_writer w;
    struct td_reader r;
    td_writer_init(&w, bytes, sizeof bytes);
    bft_header_encode(&w, &h);
    cr_expect_eq(bytes[24], 0x14);
    td_reader_init(&r, bytes, sizeof bytes);
    bft_header_decode(&r, &h);
    cr_expect_eq(r.err, TD_E_MALFORMED);
    td_reader_init(&r, bytes, sizeof bytes);
    bft_header_decode_stored(&r, &h);
    cr_expect(r.err == TD_OK && h.escape);
}

/* ---- absence */

static struct bft_absence absence;

static void blocks(uint32_t count, uint64_t apart_ms, bool live)
{
    for (uint32_t i = 0; i < count; i++)
        bft_absence_block(&absence, absence.ts_ms + apart_ms, 1000, live);
}

static void watch_members(void)
{
    start_era();
    absence = (struct bft_absence){.count = 0};
    bft_absence_members(&absence, &era.set);
    bft_absence_block(&absence, CL_WALL_MS, 1000, true);
}

static void hear(const struct bft_msg *m)
{
    bft_absence_message(&absence, &(struct bft_sets){.cur = &era.set}, m);
}

static uint64_t absent_ms(uint32_t node)
{
    return bft_absence_ms(&absence, &c.node[node].addr);
}

Test(absence, a_late_signature_counts_and_a_replayed_one_does_not, .init = watch_members,
     .fini = finish)
{
    struct bft_msg vote, commit, attest = {.kind = BFT_MSG_ATTEST};
    cl_vote(&c, &vote, 1, FIRST_EPOCH, 1, BASE + 1u, &era.block_hash);
    cl_commit(&c, &commit, 2, FIRST_EPOCH, 1, &era.block_hash);
    attest.u.attest = (struct bft_attest){.fields = {.epoch = FIRST_EPOCH, .height = BASE + 1u},
                                          .signer = cl_signer(&c, 3)};
    for (uint32_t pass = 0; pass < 2; pass++) {
        blocks(50, 1000, true);
        hear(&vote);
        hear(&commit);
        hear(&attest);
        cr_expect_eq(absent_ms(0), UINT64_C(50000) * (pass + 1u));
        for (uint32_t node = 1; node < 4; node++)
            cr_expect_eq(absent_ms(node), UINT64_C(50000) * pass);
    }
}

Test(absence, a_vote_in_a_certificate_counts, .init = watch_members, .fini = finish)
{
    static struct cl_cert cert;
    cl_qc(&c, &cert, FIRST_EPOCH, 5, BASE + 1u, &era.block_hash, 0x7);
    blocks(3, 1000, true);
    hear(&(struct bft_msg){.kind = BFT_MSG_PROPOSAL, .u.proposal = {.qc = cert.qc}});
    cr_expect_eq(absent_ms(2), 0);
    cr_expect_eq(absent_ms(3), 3000);
}

Test(absence, halts_and_synced_blocks_do_not_count, .init = watch_members, .fini = finish)
{
    blocks(50000, 1000, false);
    cr_expect_eq(absent_ms(1), 0);
    blocks(1, 86400000, true);
    cr_expect_eq(absent_ms(1), 1000u + BFT_ABSENCE_STEP_MS);
}

Test(absence, members_who_stay_keep_their_time, .init = watch_members, .fini = finish)
{
    static struct bft_set next;
    struct bft_validator members[5] = {era.set.v[1], era.set.v[3]};
    for (uint32_t i = 2; i < 5; i++)
        members[i] = (struct bft_validator){.addr = {{(uint8_t)(i == 4 ? 0xff : 0), (uint8_t)i}},
                                            .stake = 1};
    cr_assert_eq(bft_set_init(&next, FIRST_EPOCH + 1u, members, 5, 16), TD_OK);
    blocks(7, 1000, true);
    bft_absence_members(&absence, &next);
    blocks(1, 1000, true);
    for (uint32_t i = 0; i < 5; i++)
        cr_expect_eq(bft_absence_ms(&absence, &members[i].addr), i < 2 ? 8000 : 1000);
    cr_expect_eq(bft_absence_ms(&absence, &era.set.v[0].addr), 0);
}
