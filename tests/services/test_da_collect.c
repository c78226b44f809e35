/* Collecting a committee's signatures from members that hang, refuse or are replaced, and the gas
 * that a validium's proof reserves. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/secp.h"
#include "common/json/json.h"
#include "services/da/wire.h"
#include "services/settle/settle_internal.h"
#include "tests/services/rpc_stub.h"

#define MEMBERS NODE_L1_DEV_COMMITTEE
#define QUORUM 3u
#define CHUNK_TEXT "the only chunk"

/* Signs digests of which only the first byte is set. */
struct member {
    struct rpc_stub stub;
    struct td_secp_key key;
    atomic_bool hangs, refuses, lacks_chunk;
    sem_t released, got_chunk;
};

static struct member members[MEMBERS];
static _Atomic uint8_t digest_byte;
static struct td_secp *secp;
static struct node_config options;
static struct node_l1_committee committee;
static struct node_da_collector *collector;

static json_t *answer_as_member(void *ctx, const char *method, const json_t *params)
{
    struct member *m = ctx;
    const struct td_hash digest = {{digest_byte}};
    char chunk[sizeof CHUNK_TEXT];
    struct td_sig sig;
    if (m->hangs)
        (void)sem_wait(&m->released);
    if (strcmp(method, "tandem_putChunk") == 0) {
        m->lacks_chunk = !node_da_fixed(chunk, sizeof chunk, json_array_get(params, 0)) ||
                         memcmp(chunk, CHUNK_TEXT, sizeof chunk) != 0;
        (void)sem_post(&m->got_chunk);
        return rpc_stub_result(json_true());
    }
    if (m->lacks_chunk)
        return rpc_stub_result(json_pack("{s:[i]}", "missing", 0));
    if (m->refuses || td_secp_sign(secp, &m->key, &digest, &sig) != TD_OK)
        return json_pack("{s:{s:i,s:s}}", "error", "code", -32000, "message", "the disk is full");
    return rpc_stub_result(
        json_pack("{s:o}", "signature", node_json_hex(td_bytes_of(sig.b, sizeof sig.b))));
}

static void begin(void)
{
    struct node_config_error error;
    char urls[MEMBERS * sizeof members[0].stub.url];
    size_t len = 0;
    secp = td_secp_new();
    for (uint32_t i = 0; i < MEMBERS; i++) {
        struct member *m = &members[i];
        uint8_t secret[32];
        node_l1_dev_committee_key(secret, i);
        cr_assert_eq(td_secp_key_init(secp, &m->key, secret), TD_OK);
        cr_assert(sem_init(&m->released, 0, 0) == 0 && sem_init(&m->got_chunk, 0, 0) == 0);
        m->stub = (struct rpc_stub){.answer = answer_as_member, .ctx = m};
        rpc_stub_start(&m->stub);
        len +=
            (size_t)snprintf(urls + len, sizeof urls - len, "%s%s", i > 0 ? "," : "", m->stub.url);
    }
    node_l1_dev_committee(&committee);
    node_config_init(&options);
    cr_assert_eq(node_config_flag(&options, &error, "da.members", urls), TD_OK);
    cr_assert_eq(node_da_collector_new(&collector, &options), TD_OK);
}

static void release(struct member *m)
{
    m->hangs = false;
    (void)sem_post(&m->released);
}

/* The collector ends first, also while a member hangs. */
static void end(void)
{
    node_da_collector_free(collector);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        release(&members[i]);
        rpc_stub_stop(&members[i].stub);
    }
    node_config_reset(&options);
    td_secp_free(secp);
}

/* Rounds until so many have signed.  The offer's chunk is overwritten and freed afterwards. */
static const struct node_da_tally *collect(uint8_t digest, uint32_t signatures)
{
    static const struct node_archive_batch BATCH;
    static const struct td_sig SIG;
    const struct bft_batch_cert cert = {.sig_count = 1, .sigs = &SIG};
    char *bytes = strdup(CHUNK_TEXT);
    struct node_l1_chunk chunk = node_l1_chunk_plain(td_bytes_of(bytes, sizeof CHUNK_TEXT));
    const struct node_l1_chunks chunks = {.count = 1, .list = &chunk};
    const struct node_da_offer offer = {&BATCH, &cert, &chunks, &committee, {{digest}}};
    const struct node_da_tally *tally;
    digest_byte = digest;
    while ((tally = node_da_collect(collector, &offer))->signed_count < signatures)
        (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    bytes[0] = '\0';
    free(bytes);
    return tally;
}

static void expect_signatures_of(const struct node_da_tally *tally, uint8_t digest)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < committee.count; i++) {
        struct td_secp_pub pub;
        struct td_addr signer;
        if ((tally->cert.members >> i & 1u) == 0)
            continue;
        cr_assert_eq(
            td_secp_recover(secp, &signer, &pub, &(struct td_hash){{digest}}, &tally->cert.sigs[i]),
            TD_OK);
        cr_expect(td_addr_eq(&signer, &committee.members[i]));
        count++;
    }
    cr_expect_eq(count, tally->signed_count);
}

TestSuite(collector, .init = begin, .fini = end);

Test(collector, a_quorum_does_not_wait_for_a_hanging_member)
{
    members[0].hangs = true;
    for (uint8_t batch = 1; batch <= 3; batch++) {
        const struct node_da_tally *tally = collect(batch, QUORUM);
        cr_expect_str_eq(tally->why, "da.members[0]: it has not answered yet");
        expect_signatures_of(tally, batch);
    }
}

Test(collector, a_slow_member_gets_its_chunks_after_the_quorum_has_signed)
{
    members[3].hangs = members[3].lacks_chunk = true;
    cr_expect_eq(collect(1, QUORUM)->signed_count, QUORUM);
    release(&members[3]);
    cr_assert_eq(sem_wait(&members[3].got_chunk), 0);
    cr_expect_not(members[3].lacks_chunk);
}

/* The late answer is for the first batch. */
Test(collector, a_late_member_counts_for_the_next_batch_when_it_is_needed)
{
    members[0].hangs = true;
    (void)collect(1, QUORUM);
    members[1].refuses = true;
    const struct node_da_tally *tally = collect(2, QUORUM - 1u);
    for (uint32_t round = 0; round < 10 && tally->working > 0; round++) { /* a slow refusal */
        (void)nanosleep(&(struct timespec){.tv_nsec = 500000000}, NULL);
        tally = collect(2, QUORUM - 1u);
    }
    cr_expect_eq(tally->signed_count, QUORUM - 1u);
    cr_expect_eq(tally->working, 0, "an absent committee would be waited for");
    release(&members[0]);
    expect_signatures_of(collect(2, QUORUM), 2);
}

Test(collector, signatures_end_with_their_committee)
{
    struct td_secp_pub pub;
    (void)collect(1, QUORUM);
    committee = (struct node_l1_committee){.number = 2, .count = 1};
    td_secp_key_pub(secp, &pub, &members[2].key);
    td_secp_pub_addr(secp, &committee.members[0], &pub);
    const struct node_da_tally *tally = collect(2, 1);
    cr_expect_eq(tally->cert.members, 1);
    expect_signatures_of(tally, 2);
}

/* ---- proofs */

/* `committee()`, with as many members as *ctx says: 0 or 1.  With 2, the state is missing. */
static json_t *answer_as_l1(void *ctx, const char *method, const json_t *params)
{
    const uint8_t count = *(_Atomic uint8_t *)ctx;
    const uint8_t words[4][L1_ABI_WORD] = {{[31] = count}, {[31] = 64}, {[31] = count}, {[31] = 7}};
    (void)method, (void)params;
    if (count == 2)
        return rpc_stub_result(json_string("0x"));
    return rpc_stub_result(node_json_hex(td_bytes_of(words, (3u + count) * sizeof words[0])));
}

Test(proof, only_a_validiums_has_a_gas_reserve)
{
    static const struct node_genesis GENESIS;
    static struct settle s = {.config.genesis = &GENESIS, .council = {{1}}};
    _Atomic uint8_t count = 2;
    struct rpc_stub l1 = {.answer = answer_as_l1, .ctx = &count};
    const char *url = l1.url;
    struct l1_call call = {.gas_limit = 0};
    char why[160];
    rpc_stub_start(&l1);
    cr_assert_eq(l1_rpc_new(&s.l1.rpc,
                            &(struct l1_rpc_config){.urls = &url, .count = 1, .timeout_ms = 60000},
                            why),
                 TD_OK);
    cr_expect_not(settle_reserve_for_proof(&s, &call), "silence does not make it a rollup");
    count = 1;
    cr_assert(settle_reserve_for_proof(&s, &call), "%s", s.waits);
    cr_expect(call.needs_reserve);
    count = 0;
    cr_assert(settle_reserve_for_proof(&s, &call), "%s", s.waits);
    cr_expect_not(call.needs_reserve);
    l1_rpc_free(s.l1.rpc);
    rpc_stub_stop(&l1);
}
