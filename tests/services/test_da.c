/* services/da: a member's store and its copy of the state, on batches of a chain executed in
 * memory. tests/testnet/validium.py has the member as a process, with L1. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "l1/calls/committee.h"
#include "l1/data/chunks.h"
#include "services/da/replica.h"
#include "services/da/store.h"
#include "tests/l1/rebuild_bed.h"

#define BATCHES 3u

static struct rebuild_bed *bed;
static struct node_config options;
static struct node_da_replica state, final;

static void open_replica(struct node_da_replica *r, const char *name)
{
    *r = (struct node_da_replica){.genesis = &bed->genesis,
                                  .options = &options,
                                  .store = bed->folder,
                                  .archive = bed->archive};
    (void)snprintf(r->database, sizeof r->database, "%s/%s", bed->folder, name);
    cr_assert_eq(node_da_replica_open(r), TD_OK, "%s", r->why);
}

static void begin(void)
{
    genesis_version = 2;
    bed = rebuild_bed_new(4096, "/tmp");
    node_config_init(&options);
    for (uint8_t i = 0; i < BATCHES; i++) {
        rebuild_bed_request(bed, (struct exec_inbox_op){.to = {{0x70, i}}, .value = {{1000}}});
        rebuild_bed_block(bed, true);
    }
    cr_assert_eq(node_da_store_open(bed->folder), TD_OK);
    open_replica(&state, "state.db");
    open_replica(&final, "final.db");
}

static void end(void)
{
    node_config_reset(&options);
    rebuild_bed_free(bed);
}

static enum td_error apply(struct node_da_replica *r, const struct node_l1_fetched *b)
{
    cr_assert_eq(node_da_store_put(bed->folder, b), TD_OK);
    return node_da_replica_apply(r, &b->batch);
}

static void expect_after(const struct node_da_replica *r, uint32_t batches)
{
    cr_expect_eq(r->batches, batches);
    cr_expect(td_hash_eq(&r->hash, &bed->batches[batches - 1u].batch.hash));
}

/* What a dishonest quorum would certify: all hashes fit whatever was changed. */
static void seal(struct node_l1_fetched *b)
{
    td_keccak256(&b->records[0].hash, b->data, b->data_len);
    b->batch.closed.on = (struct td_hash){{0}};
    node_l1_record_add(&b->batch.closed.on, &b->records[0]);
    node_closed_hash(&b->batch.hash, &b->batch.closed, &bed->genesis.params, &b->batch.inbox_acc);
}

TestSuite(member, .init = begin, .fini = end);

Test(member, false_data_changes_nothing)
{
    struct node_l1_fetched *b = &bed->batches[1];
    uint8_t *const places[] = {b->batch.closed.post_state.b, b->batch.closed.messages.b,
                               b->data + b->data_len - exec_cursor_bytes(2) - 1u};
    cr_assert_eq(apply(&state, &bed->batches[0]), TD_OK, "%s", state.why);
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        *places[i] ^= 1;
        seal(b);
        cr_expect_eq(apply(&state, b), TD_E_CORRUPT, "place %zu", i);
        expect_after(&state, 1);
        *places[i] ^= 1;
    }
    seal(b);
    cr_expect_eq(apply(&state, b), TD_OK, "%s", state.why);
    expect_after(&state, 2);
}

Test(member, a_rewind_applies_stored_batches_again)
{
    for (uint32_t i = 0; i < BATCHES; i++)
        cr_assert_eq(apply(&state, &bed->batches[i]), TD_OK, "%s", state.why);
    cr_assert_eq(node_da_replica_apply(&final, &bed->batches[0].batch), TD_OK);
    cr_expect_eq(node_da_replica_apply(&state, &bed->batches[1].batch), TD_E_EXISTS);
    cr_assert_eq(node_da_replica_reset(&state, &final), TD_OK, "%s", state.why);
    expect_after(&state, 1);
    cr_assert_eq(node_da_replica_apply(&state, &bed->batches[1].batch), TD_OK, "%s", state.why);
    open_replica(&state, "state.db");
    expect_after(&state, 2);
}

/* As after a power loss before the sync. */
Test(member, a_torn_chunk_is_missing_until_it_is_put_again)
{
    const struct node_l1_fetched *b = &bed->batches[0];
    const struct td_bytes half = td_bytes_of(b->data, b->data_len / 2u);
    char path[400], name[TD_HASH_TEXT_BYTES];
    cr_assert_eq(node_da_store_put(bed->folder, b), TD_OK);
    td_hash_print(name, &b->records[0].hash);
    (void)snprintf(path, sizeof path, "%s/chunks/%s", bed->folder, name + 2);
    cr_assert_eq(td_file_replace(path, 0644, &half, 1), 0);
    cr_expect_null(node_da_store_chunk(bed->folder, &b->records[0].hash).ptr);
    cr_expect_eq(node_da_replica_apply(&state, &b->batch), TD_E_IO);
    cr_expect_eq(state.batches, 0);
    cr_expect_eq(apply(&state, b), TD_OK, "%s", state.why);
}

Test(committee, lists_are_sorted_and_checked)
{
#define A "0x00000000000000000000000000000000000000aa"
#define B "0x1000000000000000000000000000000000000000"
    static const char *const WRONG[] = {"",
                                        A ",," B,
                                        "," A,
                                        A "," A,
                                        A ","
                                          "0x12",
                                        "0x0000000000000000000000000000000000000000"};
    char many[17 * TD_ADDR_TEXT_BYTES], why[NODE_L1_COMMITTEE_WHY_BYTES];
    struct node_l1_committee c;
    size_t len = 0;
    cr_assert_null(node_l1_committee_parse(&c, B ", " A ",\n", why));
    cr_expect(c.count == 2 && c.members[0].b[19] == 0xaa && node_l1_committee_quorum(&c) == 2);
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++)
        cr_expect_not_null(node_l1_committee_parse(&c, WRONG[i], why), "%s", WRONG[i]);
    for (unsigned i = 1; i <= 17; i++) {
        len += (size_t)snprintf(many + len, sizeof many - len, "%s0x%040u", i > 1 ? "," : "", i);
        cr_expect_eq(node_l1_committee_parse(&c, many, why) == NULL, i <= 16);
    }
}
