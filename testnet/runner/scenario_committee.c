/* A data committee keeps two promises: private data goes to L1 only while it lacks a quorum, and
 * each member serves what it has signed for. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "common/keys/keystore.h"
#include "l1/calls/committee.h"
#include "l1/data/chunks.h"
#include "testnet/network/daemons.h"
#include "testnet/runner/scenario_run.h"
#include "testnet/services/committee.h"

constexpr int64_t RECOVERY_MS = 10'000; /* in which a member that is back catches up */
constexpr uint32_t TIMEOUT_MS = 5000;

/* What a commit says of its private data. */
struct attestation {
    uint64_t batch;
    struct td_hash hash;
    uint64_t members; /* a bit for each in the contract's order; 0: the data is on L1 */
};

/* The caller frees *out unless this returns false. */
static bool read_commits(struct l1_logs *out, struct scenario_l1 *l, uint64_t from)
{
    const struct l1_log_filter filter = {
        .event_count = 2,
        .events = {l1_abi_id(&ABI_CHAIN_DATA_ATTESTED_EVENT),
                   l1_abi_id(&ABI_CHAIN_OFF_CHAIN_RECORDED_EVENT)}};
    return l1_rpc_logs_of(l->at.rpc, &l->contract, from, l->at.head.number, &filter, out) == TD_OK;
}

static bool next_attestation(struct attestation *out, struct l1_logs *events)
{
    struct abi_chain_data_attested_event whole;
    struct abi_chain_off_chain_recorded_event off;
    struct l1_log log;
    if (!l1_logs_next(events, &log))
        return false;
    if (abi_chain_data_attested_event(&whole, &log)) {
        *out = (struct attestation){whole.number, whole.hash, whole.members.limb[0]};
        return true;
    }
    const struct l1_abi_room room = {malloc(log.data.len + 1u), log.data.len};
    const bool decodes = room.ptr != NULL && abi_chain_off_chain_recorded_event(&off, &log, room);
    TD_ASSERT(decodes);
    *out = (struct attestation){off.number, off.hash, off.members.limb[0]};
    free(room.ptr);
    return true;
}

/* ---- privacy */

static bool is_troubled(const struct scenario_run *r, uint32_t member)
{
    const uint32_t daemon = testnet_service_daemon(TESTNET_MEMBER + member);
    for (uint32_t i = 0; i < r->s.fault_count; i++) {
        const struct testnet_fault *f = &r->s.faults[i].fault;
        if (r->faults[i].state == SCENARIO_ACTIVE && f->service[0] != '\0' &&
            f->trigger.site == SIMK_AT_ONCE && scenario_hits_daemons(&r->s.faults[i]) &&
            testnet_fault_covers(f, &r->net, daemon))
            return true;
    }
    return !testnet_alive(testnet_daemon(&r->net, daemon));
}

void scenario_committee_watch(struct scenario_run *r)
{
    struct scenario_committee *c = &r->committee;
    const int64_t now = scenario_now_ms(r);
    uint32_t working = 0;
    for (uint32_t i = 0; i < TESTNET_MEMBERS; i++) {
        if (is_troubled(r, i))
            c->back_ms[i] = now + RECOVERY_MS;
        working += now >= c->back_ms[i];
    }
    if (working < node_l1_committee_quorum(&(struct node_l1_committee){.count = TESTNET_MEMBERS}))
        c->absent_height = r->highest;
}

static void note_published(struct scenario_run *r, uint64_t batch)
{
    char params[32];
    uint64_t last_block = 0;
    (void)snprintf(params, sizeof params, "[\"0x%" PRIx64 "\"]", batch);
    for (uint32_t i = 0; i < testnet_count(&r->net) && last_block == 0; i++) {
        json_t *answer = scenario_honest(r, i) && r->nodes[i].answers
                             ? testnet_rpc_call(&r->nodes[i].rpc, "tandem_getBatch", params)
                             : NULL;
        (void)testnet_quantity(&last_block, json_object_get(answer, "lastBlock"));
        json_decref(answer);
    }
    if (last_block > r->committee.absent_height && r->committee.leak[0] == '\0')
        (void)snprintf(r->committee.leak, sizeof r->committee.leak,
                       "batch %" PRIu64 " has its data on L1, although a quorum was at work",
                       batch);
}

void scenario_committee_look(struct scenario_run *r, uint64_t from_batch, uint64_t from_block)
{
    struct l1_logs events;
    struct attestation a;
    /* The first batches may be committed before the members have started. */
    if (from_batch >= r->l1.status.committed || from_batch == 0 ||
        !read_commits(&events, &r->l1, from_block))
        return;
    for (uint64_t batch = from_batch; batch < r->l1.status.committed; batch++) {
        bool is_published = r->net.validium; /* whose other commits have no such event */
        for (struct l1_logs rest = events; next_attestation(&a, &rest);)
            is_published = a.batch == batch ? a.members == 0 : is_published;
        if (is_published)
            note_published(r, batch);
    }
    l1_logs_free(&events);
}

/* ---- availability */

/* Returns a string of the result, a new reference, or NULL. */
static json_t *ask(struct node_http_client *member, const char *method, const char *digits)
{
    char params[TD_HASH_TEXT_BYTES + 4u];
    (void)snprintf(params, sizeof params, "[\"0x%.64s\"]", digits);
    json_t *answer = testnet_rpc_call(member, method, params);
    if (json_is_string(answer))
        return answer;
    json_decref(answer);
    return NULL;
}

static bool serves(struct node_http_client *member, const struct td_hash *batch)
{
    constexpr size_t RECORD_DIGITS = 2u * (size_t)NODE_L1_RECORD_BYTES;
    constexpr size_t HASH_AT = 2u * (size_t)L1_ABI_WORD; /* after the chunk's length */
    char hash[TD_HASH_TEXT_BYTES];
    td_hash_print(hash, batch);
    json_t *records = ask(member, "tandem_getDataRecords", hash + 2);
    bool has_all = records != NULL;
    for (size_t at = 2; has_all && at + RECORD_DIGITS <= json_string_length(records);
         at += RECORD_DIGITS) {
        json_t *chunk = ask(member, "tandem_getChunk", json_string_value(records) + at + HASH_AT);
        has_all = chunk != NULL;
        json_decref(chunk);
    }
    json_decref(records);
    return has_all;
}

/* Returns the member's place in the contract's list. */
static uint32_t place_of(uint32_t member)
{
    struct node_l1_committee committee;
    struct td_addr address;
    struct td_pubkey unused;
    uint8_t secret[32];
    node_l1_dev_committee(&committee);
    node_l1_dev_committee_key(secret, member);
    const bool is_key = node_key_address(&address, &unused, secret);
    TD_ASSERT(is_key);
    return node_l1_committee_index(&committee, &address);
}

void scenario_check_committee(struct scenario_run *r, struct scenario_check *c)
{
    struct l1_logs events;
    struct attestation a;
    uint64_t count = 0;
    if (!read_commits(&events, &r->l1, testnet_profile(r->net.l1_profile)->first_block)) {
        scenario_result(c, "committee", false, "L1's commits cannot be read");
        return;
    }
    scenario_result(c, "committee", r->committee.leak[0] == '\0', "%s", r->committee.leak);
    for (uint32_t i = 0; i < TESTNET_MEMBERS && c->good; i++) {
        const uint32_t place = place_of(i);
        struct node_http_client member;
        node_http_client_init(&member, "127.0.0.1", testnet_member_port(&r->net, i), TIMEOUT_MS);
        for (struct l1_logs rest = events; c->good && next_attestation(&a, &rest);) {
            const bool has_signed = (a.members >> place & 1u) != 0;
            count += has_signed;
            if (has_signed && !serves(&member, &a.hash))
                scenario_result(c, "committee", false,
                                "da%" PRIu32 " has signed for batch %" PRIu64
                                ", and lacks its data",
                                i, a.batch);
        }
        node_http_client_free(&member);
    }
    l1_logs_free(&events);
    if (c->good)
        scenario_result(c, "committee", true,
                        "%" PRIu64 " signatures have their data, and none went to L1 without cause",
                        count);
    scenario_examined(c, count);
}
