/* A member's snapshot while the member does its other work, and a rebuild from it. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/keccak.h"
#include "common/json/json.h"
#include "l1/data/chunks.h"
#include "l1/rebuild/snapshot.h"
#include "services/da/member.h"
#include "services/da/store.h"
#include "services/da/wire.h"
#include "tests/l1/rebuild_bed.h"
#include "tests/services/rpc_stub.h"

#define ENTRY_SLOTS 600u
#define THREE_STEPS 110u /* entries, for more than 16 parts */

static struct rebuild_bed *bed;
static struct node_config options;
static struct td_log silent = {.level = TD_LOG_ERROR};
static struct node_da_member member;
static struct rpc_stub l1, port;
static struct l1_rpc *rpc;
static char why[NODE_DA_WHY_BYTES];

/* Its head stands still, and every batch is the next one and certified. */
static json_t *answer_as_l1(void *ctx, const char *method, const json_t *params)
{
    static const char MISSING[] = "DataMissing(uint256)";
    static const struct td_hash WORD = {{1}};
    const json_t *data = json_object_get(json_array_get(params, 0), "data");
    json_t *word = node_json_hex(td_bytes_of(WORD.b, sizeof WORD.b));
    struct td_hash error;
    (void)ctx;
    if (strcmp(method, "eth_getBlockByNumber") == 0)
        return rpc_stub_result(json_pack("{s:s,s:s,s:O,s:o}", "number", "0x1", "timestamp", "0x1",
                                         "hash", word, "parentHash", word));
    if (json_string_length(data) == strlen("0x12345678")) /* domainSeparator() */
        return rpc_stub_result(word);
    json_decref(word);
    td_keccak256(&error, MISSING, sizeof MISSING - 1u);
    return json_pack("{s:{s:i,s:s,s:o}}", "error", "code", 3, "message", "execution reverted",
                     "data", node_json_hex(td_bytes_of(error.b, 4)));
}

static json_t *answer_as_member(void *ctx, const char *method, const json_t *params)
{
    const struct node_da_snapshot *s = &member.snapshot;
    const json_t *first = json_array_get(params, 0);
    struct td_hash hash;
    (void)ctx;
    if (strcmp(method, "tandem_getSnapshot") == 0)
        return rpc_stub_result(json_pack("{s:I,s:b}", "batches", (json_int_t)s->batches, "offChain",
                                         member.final.off_chain));
    const struct td_bytes bytes =
        node_da_fixed(hash.b, sizeof hash.b, first)
            ? node_da_snapshot_code(&member.final, &hash)
            : node_da_snapshot_part(s, (uint64_t)json_integer_value(first),
                                    (uint64_t)json_integer_value(json_array_get(params, 1)));
    json_t *hex = node_json_hex(bytes);
    free((void *)bytes.ptr);
    return rpc_stub_result(hex);
}

static void begin(void)
{
    const char *url = l1.url;
    struct td_secp_key key = {0};
    genesis_version = 2;
    bed = rebuild_bed_new(THREE_STEPS * ENTRY_SLOTS + 1000u, "/tmp");
    l1.answer = answer_as_l1;
    port.answer = answer_as_member;
    rpc_stub_start(&l1);
    rpc_stub_start(&port);
    node_config_init(&options);
    node_l1_dev_committee_key(key.secret, 0);
    cr_assert_eq(l1_rpc_new(&rpc,
                            &(struct l1_rpc_config){.urls = &url, .count = 1, .timeout_ms = 60000},
                            why),
                 TD_OK);
    const struct node_da_config config = {&bed->genesis, &options, bed->folder, &silent, rpc, &key};
    cr_assert_eq(node_da_member_open(&member, &config, why), TD_OK, "%s", why);
    cr_assert_eq(l1_rpc_head(rpc, L1_LATEST, &member.l1.head), TD_OK, "%s", l1_rpc_why(rpc));
    node_l1_dev_committee(&member.committee);
}

static void end(void)
{
    node_da_member_close(&member);
    l1_rpc_free(rpc);
    rpc_stub_stop(&l1);
    rpc_stub_stop(&port);
    node_config_reset(&options);
    rebuild_bed_free(bed);
}

static struct node_l1_fetched *kept_streams(void)
{
    return member.committee.volition ? bed->seconds : bed->batches;
}

/* The member has the bed's next batch, and it is final. */
static void finalize_batch(void)
{
    const struct node_l1_fetched *b = &kept_streams()[member.status.finalized++];
    cr_assert_eq(node_da_store_put(bed->folder, b), TD_OK);
    cr_assert_eq(node_da_replica_apply(&member.final, &b->batch), TD_OK, "%s", member.final.why);
    cr_assert_eq(node_da_replica_reset(&member.state, &member.final), TD_OK);
    member.status.committed++;
}

/* A new batch of one chunk is offered, signed, committed and finalized. */
static void sign_batch(const struct td_addr *writer)
{
    static const struct td_sig SIG;
    const struct node_l1_fetched *b = &kept_streams()[bed->batch_count];
    uint8_t room[1024];
    struct td_writer w;
    struct td_sig sig;
    rebuild_bed_write(bed, writer,
                      (uint64_t[]){20, 0, 3300, UINT32_MAX, UINT64_C(1000) * bed->batch_count});
    rebuild_bed_block(bed, true);
    td_writer_init(&w, room, sizeof room);
    node_l1_put_record(&w, &b->records[0]);
    const struct td_bytes records = td_bytes_of(room, w.len);
    const struct td_bytes certified = node_l1_put_certified(
        &w, &b->batch, &(struct bft_batch_cert){.sig_count = 1, .sigs = &SIG});
    cr_assert_eq(node_da_member_offer(&member, &sig, certified, records, why), NODE_DA_MISSING,
                 "%s", why);
    cr_expect_not(node_da_member_put(&member, td_bytes_of(b->data + 1, b->data_len - 1u), why));
    cr_assert(node_da_member_put(&member, td_bytes_of(b->data, b->data_len), why), "%s", why);
    cr_assert_eq(node_da_member_offer(&member, &sig, certified, records, why), NODE_DA_SIGNED, "%s",
                 why);
    member.status.committed = member.status.finalized = bed->batch_count;
}

TestSuite(snapshot, .init = begin, .fini = end);

Test(snapshot, stays_of_one_state_while_batches_are_signed_and_needs_no_l1)
{
    const struct td_addr writer = rebuild_bed_writer(bed);
    struct node_rebuild_result result;
    for (uint64_t i = 0; i < THREE_STEPS; i++) {
        rebuild_bed_write(bed, &writer,
                          (uint64_t[]){ENTRY_SLOTS, i * ENTRY_SLOTS, 1, UINT32_MAX, 1});
        if (i % 2u == 1u)
            rebuild_bed_block(bed, i == THREE_STEPS - 1u);
    }
    const uint64_t batches = bed->batch_count;
    while (member.final.batches < batches)
        finalize_batch();
    cr_assert_eq(node_da_snapshot_update(&member.snapshot, &member.final), TD_OK);
    cr_assert(member.snapshot.making);

    sign_batch(&writer);
    member.pace.due_ms = 0;
    cr_expect(node_da_member_follow(&member));
    cr_expect_str_empty(member.trouble);
    cr_assert(member.snapshot.making && member.final.batches == batches);

    sign_batch(&writer);
    member.pace.due_ms = UINT64_MAX;
    (void)snprintf(member.trouble, sizeof member.trouble, "L1 does not answer");
    (void)node_da_member_follow(&member);
    cr_assert_not(member.snapshot.making);

    const struct node_rebuild_options all = rebuild_bed_options(bed);
    cr_assert_eq(node_rebuild_from_snapshot(&all, port.url, &result), TD_OK, "%s", result.why);
    cr_expect_eq(result.at.batches, batches);
    cr_expect_eq(node_rebuild(&all, &result), TD_OK, "%s", result.why);
    cr_expect_eq(result.at.batches, batches + 2u);
}

Test(snapshot, after_an_escape_a_rebuild_can_go_on_without_it)
{
    struct node_rebuild_result result;
    rebuild_bed_block(bed, true);
    rebuild_bed_request(bed, (struct exec_inbox_op){.to = {{0x70}}, .value = {{1000}}});
    rebuild_bed_escape(bed);
    member.snapshot.batches = 2;
    const struct node_rebuild_options all = rebuild_bed_options(bed);
    cr_assert_eq(node_rebuild_from_snapshot(&all, port.url, &result), TD_E_UNSUPPORTED);
    cr_expect_not_null(strstr(result.why, "batch 1 is an escape batch"), "%s", result.why);
    cr_expect_neq(access(bed->database, F_OK), 0);
    cr_expect_eq(node_rebuild(&all, &result), TD_OK, "%s", result.why);
    cr_expect_eq(result.at.escapes, 1);
}

Test(snapshot, of_a_volition_member_stands_for_its_chunks)
{
    const struct td_addr writer = rebuild_bed_off_writer(bed);
    struct node_rebuild_result result;
    member.committee.volition = member.state.off_chain = member.final.off_chain = true;
    sign_batch(&writer);
    sign_batch(&writer);
    member.status = (struct abi_status){.committed = 0};
    finalize_batch();
    cr_assert_eq(node_da_snapshot_update(&member.snapshot, &member.final), TD_OK);
    const struct node_rebuild_options all = rebuild_bed_options(bed);
    struct store_error error;
    const uint32_t parts = member.snapshot.part_count;
    member.snapshot.part_count = 0; /* it withholds them */
    cr_expect(node_rebuild_from_snapshot(&all, port.url, &result) == TD_OK &&
              result.lacks_off_tree);
    cr_expect(node_rebuild(&all, &result) == TD_OK && !result.lacks_off_tree, "%s", result.why);
    cr_assert_eq(store_chain_remove(all.database, &error), TD_OK);
    member.snapshot.part_count = parts;
    bed->withheld = 0;
    cr_assert_eq(node_rebuild_from_snapshot(&all, port.url, &result), TD_OK, "%s", result.why);
    cr_expect(node_rebuild(&all, &result) == TD_OK && !result.lacks_off_tree, "%s", result.why);

    struct node_l1_fetched *wrong = &bed->seconds[1];
    wrong->data[wrong->data_len - 2u]++;
    td_keccak256(&wrong->records[0].hash, wrong->data, wrong->data_len);
    wrong->batch.closed.off = (struct td_hash){{0}};
    node_l1_record_add(&wrong->batch.closed.off, &wrong->records[0]);
    node_closed_hash(&wrong->batch.hash, &wrong->batch.closed, &bed->genesis.params,
                     &wrong->batch.inbox_acc);
    cr_assert_eq(node_da_store_put(bed->folder, wrong), TD_OK);
    cr_expect_eq(node_da_replica_apply(&member.state, &wrong->batch), TD_E_CORRUPT);
    cr_expect_not_null(strstr(member.state.why, "do not lead to their root"), "%s",
                       member.state.why);
}
