/* Whole nodes that evict a validator, and that go on in a new era.  [P-18, P-19] */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <glob.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "chain/batch/evictions.h"
#include "chain/batch/mark.h"
#include "l1/era/home.h"
#include "l1/era/swap.h"
#include "node/shell/absence.h"
#include "tests/l1/l1_fake.h"
#include "tests/node/l1_registry.h"
#include "tests/node/signer_bed.h"
#include "tests/node/snapshot_bed.h"

#define SET_NUMBER 7u
#define BATCH_BLOCKS 10u

static struct shell_bed bed;
static struct signer_bed signer;
static struct node_signer_remote remote;
static struct l1_registry l1;
static char archives[SHELL_BED_NODES][128];
static uint64_t absence_ms, looks;
static struct bft_set newest;

static bool newest_set(void *ctx, struct node_l1_newest *known)
{
    const bool news = known->set.count != newest.count;
    (void)ctx;
    looks++;
    *known = (struct node_l1_newest){.number = SET_NUMBER, .absence_ms = absence_ms, .set = newest};
    return news;
}

/* Validator 0 has its key at a remote signer. */
static void begin(uint32_t validators, uint32_t version, uint64_t interval_ms, bool has_l1)
{
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = validators,
                                                      .interval_ms = interval_ms,
                                                      .batch_blocks = BATCH_BLOCKS,
                                                      .version = version,
                                                      .contract = {{has_l1 ? 0xc0 : 0}}});
    l1_registry_init(&l1, &bed);
    l1.shell.newest_set = newest_set;
    newest = bed.genesis->set;
    signer_bed_init(&signer, &bed);
    signer_bed_start(&signer);
    remote.signer = signer.peer;
    (void)snprintf(remote.address_path, sizeof remote.address_path, "%s/address", bed.dir);
    cr_assert(node_signer_address_write(remote.address_path, &signer.validator));
    bed.node[0].follower = true;
    bed.node[0].remote = &remote;
    for (uint32_t i = 0; i < SHELL_BED_NODES; i++) {
        (void)snprintf(archives[i], sizeof archives[i], "%s/l1-%u", bed.dir, i);
        bed.node[i].archive = archives[i];
    }
}

static void tear_down(void)
{
    signer_bed_free(&signer);
    shell_bed_free(&bed);
}

TestSuite(eviction, .fini = tear_down);
TestSuite(era, .fini = tear_down);

static struct td_addr address_of(uint32_t node)
{
    struct td_secp_pub pub;
    struct td_addr addr;
    td_secp_key_pub(bed.secp, &pub, &bed.node[node].key);
    td_secp_pub_addr(bed.secp, &addr, &pub);
    return addr;
}

static void start(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        shell_bed_start(&bed, i);
}

/* ---- eviction */

static uint32_t evictions(uint32_t node)
{
    struct td_addr listed[BFT_SIGNERS_MAX];
    return node_evictions_list(archives[node], NODE_EVICTIONS_SIGNED, listed);
}

static void expect_quorum_against(uint32_t absent, uint32_t node)
{
    const struct bft_chain_id id = node_genesis_id(bed.genesis);
    const struct td_addr validator = address_of(absent);
    struct node_eviction eviction;
    struct td_addr last = {{0}}, who;
    struct td_hash digest;
    cr_assert(node_evictions_get(archives[node], &validator, &eviction));
    cr_expect(eviction.set == SET_NUMBER && eviction.count == 3);
    bft_digest_absent(&digest, &id, 0, SET_NUMBER, &validator);
    for (uint32_t i = 0; i < eviction.count; i++, last = who) {
        cr_assert_eq(td_secp_recover(bed.secp, &who, NULL, &digest, &eviction.signatures[i]),
                     TD_OK);
        cr_expect_neq(bft_set_find(&bed.genesis->set, &who), BFT_NO_SIGNER);
        cr_expect_gt(memcmp(&who, &last, sizeof who), 0, "the registry wants them ascending");
    }
}

Test(eviction, an_absent_member_is_signed_against_until_it_returns)
{
    absence_ms = 1500;
    begin(4, 2, 100, true);
    start(3);
    SHELL_BED_UNTIL(&bed, 60, evictions(0) > 0 && evictions(1) > 0);
    expect_quorum_against(3, 0);
    expect_quorum_against(3, 1);
    shell_bed_start(&bed, 3);
    SHELL_BED_UNTIL(&bed, 60, evictions(0) + evictions(1) + evictions(2) == 0);
    cr_expect_eq(bed.errors, 0);
}

static void order_eviction(uint32_t version, uint32_t operators)
{
    absence_ms = UINT64_MAX;
    begin(4, version, 100, true);
    const struct td_addr validator = address_of(3);
    start(3);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) > 0);
    for (uint32_t i = 0; i < operators; i++)
        cr_assert_eq(node_evictions_order(archives[i], &validator), 0);
}

/* Signing at the remote signer, sending and writing take a look each. */
static void look_four_times(void)
{
    const uint64_t enough = looks + UINT64_C(4) * 3;
    SHELL_BED_UNTIL(&bed, 60, looks >= enough);
}

Test(eviction, operators_need_a_quorum)
{
    order_eviction(2, 2);
    look_four_times();
    cr_expect_eq(evictions(0) + evictions(1) + evictions(2), 0);
    const struct td_addr validator = address_of(3);
    cr_assert_eq(node_evictions_order(archives[2], &validator), 0);
    SHELL_BED_UNTIL(&bed, 60, evictions(1) > 0);
    expect_quorum_against(3, 1);
}

static uint64_t two_minutes_later(void *self)
{
    (void)self;
    return shell_bed_now_ns() + UINT64_C(120000000000);
}

Test(eviction, withdrawn_signatures_do_not_add_up)
{
    order_eviction(2, 2);
    const struct td_addr validator = address_of(3);
    look_four_times();
    for (uint32_t i = 0; i < 2; i++)
        node_evictions_remove(archives[i], NODE_EVICTIONS_ORDERED, &validator);
    bed.node[2].shell->o.clock.mono_ns = two_minutes_later;
    cr_assert_eq(node_evictions_order(archives[2], &validator), 0);
    look_four_times();
    cr_expect_eq(evictions(2), 0);
}

Test(eviction, a_chain_of_version_1_evicts_too)
{
    order_eviction(1, 3);
    SHELL_BED_UNTIL(&bed, 60, evictions(1) > 0);
    expect_quorum_against(3, 1);
}

/* Whether node 1 passes on node 3's signature against node 2 if the registry has `count` members.
 */
static bool forwards_among(uint32_t count)
{
    struct node_shell *s = bed.node[1].shell;
    struct bft_validator members[BFT_LARGE_SET + 1u];
    for (uint32_t i = 0; i < count; i++) {
        members[i] = bed.genesis->set.v[i % 4u];
        members[i].addr.b[0] ^= (uint8_t)(i / 4u);
        members[i].key.b[1] ^= (uint8_t)(i / 4u);
    }
    cr_assert_eq(bft_set_init(&newest, 0, members, count, count), TD_OK);
    const uint64_t looked = looks;
    SHELL_BED_UNTIL(&bed, 60, looks > looked && s->peers[0].up);

    const struct bft_chain_id id = node_genesis_id(bed.genesis);
    const struct td_addr absent = address_of(2);
    struct td_hash digest;
    struct td_sig sig;
    struct td_writer w;
    uint8_t *frame = malloc(SHELL_ABSENT_BYTES);
    bft_digest_absent(&digest, &id, 0, SET_NUMBER, &absent);
    cr_assert_eq(td_secp_sign(bed.secp, &bed.node[3].key, &digest, &sig), TD_OK);
    td_writer_init(&w, frame, SHELL_ABSENT_BYTES);
    td_put_u8(&w, SHELL_ABSENT_KIND);
    td_put_u64(&w, SET_NUMBER);
    td_put_addr(&w, &absent);
    td_put_sig(&w, &sig);

    struct p2p_net_stats before, after;
    p2p_flush(s->net);
    p2p_net_stats(s->net, &before);
    shell_absence_frame(s, 7, frame, w.len);
    p2p_flush(s->net);
    p2p_net_stats(s->net, &after);
    return after.bytes_out > before.bytes_out;
}

Test(eviction, signatures_are_not_forwarded_in_a_large_set)
{
    absence_ms = UINT64_MAX;
    begin(4, 2, 100, true);
    bed.node[2].follower = true; /* so that only node 1 looks at the registry */
    shell_bed_start(&bed, 1);
    shell_bed_start(&bed, 2);
    cr_expect(forwards_among(BFT_LARGE_SET));
    cr_expect_not(forwards_among(BFT_LARGE_SET + 1u));
}

/* ---- a new era */

static struct node_block block_of(uint32_t node, uint64_t height)
{
    static uint8_t memory[1u << 16];
    struct node_block b;
    struct td_arena arena;
    td_arena_init(&arena, memory, sizeof memory);
    cr_assert_eq(node_block_load(bed.genesis, bed.node[node].shell->reader, height, false, false,
                                 &arena, &b),
                 TD_OK);
    return b;
}

static void grow(uint32_t node, uint64_t height)
{
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, node) >= height);
}

/* L1 has proven the first three batches, which end inside epoch 0. */
#define PROVEN 3u
#define BASE ((uint64_t)PROVEN * BATCH_BLOCKS)

static struct l1_fake fake;

static void move_to_era(uint32_t node, struct l1_rpc *rpc, enum td_error want)
{
    struct node_config config;
    struct store_error error = {{0}};
    struct node_era_copy copy = {.genesis = bed.genesis,
                                 .config = &config,
                                 .log = &bed.log,
                                 .l1.rpc = rpc,
                                 .source = bed.node[node].database,
                                 .archive = archives[node],
                                 .batches = PROVEN};
    node_config_init(&config);
    cr_assert_eq(l1_rpc_head(rpc, L1_LATEST, &copy.l1.head), TD_OK);
    cr_assert_eq(node_era_swap(&copy, &(struct node_era_mark){.era = 1}, &error), want, "%s",
                 error.text);
    node_config_reset(&config);
    bed.node[node].blocks = 0;
}

static const char *progress_path(void)
{
    static char path[PATH_MAX + 16];
    (void)snprintf(path, sizeof path, "%s/progress", archives[1]);
    return path;
}

/* Two validators of a version 1 chain reach epoch 1; one transfer is proven, one is not.  With an
 * L1 neither is taken, because its origin is too old. */
static void restart_chain(bool has_l1)
{
    struct td_hash tx;
    struct l1_rpc *rpc;
    char why[160];
    absence_ms = UINT64_MAX;
    begin(2, 1, 0, has_l1);
    shell_bed_start(&bed, 1);
    cr_assert_eq(shell_bed_transfer(&bed, 1, 0, 0, &tx), NODE_MEMPOOL_OK);
    shell_bed_start(&bed, 0);
    grow(1, BASE + 1u);
    cr_assert_eq(shell_bed_transfer(&bed, 1, 0, 1, &tx), NODE_MEMPOOL_OK);
    grow(0, shell_bed_head(&bed, 1) + 45u);
    const uint64_t reverted[NODE_PROGRESS_NUMBERS] = {99, 99, 0, BASE + 9u, BASE + 9u, BASE + 9u};
    cr_assert(
        node_mark_write(progress_path(), &bed.genesis->contract, reverted, NODE_PROGRESS_NUMBERS));
    l1_fake_start(&fake);
    for (uint32_t i = 0; i < PROVEN; i++)
        fake.batches[i] = block_of(1, (i + 1u) * (uint64_t)BATCH_BLOCKS).exec.batch_hash;
    const struct node_block last = block_of(1, BASE);
    const struct l1_rpc_config config = {&(const char *){fake.url}, 1, 1, 20000};
    cr_assert_eq(l1_rpc_new(&rpc, &config, why), TD_OK);
    move_to_era(1, rpc, TD_E_EXISTS);
    for (uint32_t i = 0; i < 2; i++) {
        shell_bed_stop(&bed, i);
        move_to_era(i, rpc, TD_OK);
    }
    l1_rpc_free(rpc);
    l1_fake_stop(&fake);
    struct node_era *era = &bed.genesis->era;
    *era = (struct node_era){.start = {.number = 1,
                                       .height = BASE,
                                       .block_hash = last.hash,
                                       .state = last.exec.result.state_commitment,
                                       .ts_ms = last.header.ts_ms + 1u},
                             .batches = PROVEN};
    bft_set_advance(&era->start.set, &bed.genesis->set, 1);
}

static uint64_t nonce_at(uint32_t node)
{
    struct node_chain *chain = node_shell_chain(bed.node[node].shell);
    struct exec_account account;
    const struct td_addr sender = address_of(0);
    node_chain_lock(chain);
    node_chain_account(chain, &sender, &account);
    node_chain_unlock(chain);
    return account.nonce;
}

static off_t bytes_beside(uint32_t node, const char *suffix)
{
    char pattern[PATH_MAX + 32];
    struct stat st = {.st_size = 0};
    glob_t found;
    (void)snprintf(pattern, sizeof pattern, "%s%s", bed.node[node].database, suffix);
    if (glob(pattern, 0, NULL, &found) == 0)
        cr_assert_eq(stat(found.gl_pathv[0], &st), 0);
    globfree(&found);
    return st.st_size;
}

Test(era, nodes_go_back_to_its_start_and_on_from_there)
{
    struct node_archive_batch batch;
    uint64_t progress[NODE_PROGRESS_NUMBERS];
    restart_chain(false);
    cr_assert(
        node_mark_read(progress_path(), &bed.genesis->contract, progress, NODE_PROGRESS_NUMBERS));
    cr_expect(progress[1] == PROVEN && progress[4] == BASE, "dropped blocks are no longer safe");
    cr_expect_gt(bytes_beside(1, ".dropped-*"), 0);
    cr_expect_gt(bytes_beside(1, NODE_ERA_RETURNING), 0);
    cr_expect_eq(node_archive_batch(archives[1], PROVEN - 1u, &batch), TD_OK);
    cr_expect_eq(node_archive_batch(archives[1], PROVEN, &batch), TD_E_NOTFOUND);
    shell_bed_start(&bed, 1);
    cr_expect_eq(shell_bed_head(&bed, 1), BASE);
    cr_expect_eq(nonce_at(1), 1);
    shell_bed_start(&bed, 0);
    grow(1, BASE + 5u);
    shell_bed_stop(&bed, 1);
    shell_bed_start(&bed, 1);
    grow(1, BASE + 70u);
    cr_expect(block_of(1, BASE + 1u).header.era_start);
    cr_expect_eq(block_of(1, BASE + 1u).header.upgrades, 1);
    cr_expect_eq(block_of(1, BASE + 64u).header.epoch, 1);
    cr_expect_eq(block_of(1, BASE + 65u).header.epoch, 2);
    shell_bed_stop(&bed, 1);
    shell_bed_start(&bed, 1);
    grow(1, shell_bed_head(&bed, 1) + 5u);
    cr_expect_eq(bed.errors, 0);
}

Test(era, a_new_node_begins_with_a_snapshot_of_it)
{
    char file[128];
    struct store_error why;
    uint64_t height;
    restart_chain(true);
    start(2);
    (void)snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    for (uint32_t epoch = 0; epoch < 2; epoch++) {
        const uint32_t node = 2u + epoch;
        snapshot_bed_make(&bed, 1, BASE + UINT64_C(64) * epoch + 32u, file);
        cr_assert_eq(node_snapshot_load(file, bed.node[node].database, bed.genesis, bed.secp, NULL,
                                        &height, &why),
                     TD_OK, "%s", why.text);
        shell_bed_start(&bed, node);
        cr_expect_eq(node_shell_oldest(bed.node[node].shell), height + 1u);
        grow(node, height + 20u);
        shell_bed_stop(&bed, node);
    }
    bed.genesis->era.start.number = 2;
    cr_expect_eq(
        node_snapshot_load(file, bed.node[4].database, bed.genesis, bed.secp, NULL, &height, &why),
        TD_E_CORRUPT);
    bed.genesis->era.start.number = 1;
}

/* The remote signer's, after its restart. */
static struct bft_guard stored_guard(void)
{
    struct bft_guard guard;
    signer_bed_stop(&signer);
    signer_bed_reopen(&signer, false);
    const struct node_signer_answer attached = signer_bed_ask(
        &signer, (struct node_signer_request){.kind = NODE_SIGNER_ATTACH, .host = "a", .port = 1});
    cr_assert_eq(bft_guard_decode(&guard, attached.guard.ptr, attached.guard.len), TD_OK);
    return guard;
}

Test(era, nothing_is_signed_in_an_earlier_one)
{
    struct node_shell_error error;
    restart_chain(true);
    start(2);
    grow(1, BASE + 2u);
    shell_bed_stop(&bed, 0);
    shell_bed_stop(&bed, 1);
    bed.node[2].archive = NULL;
    cr_expect_not(shell_bed_try(&bed, 2, &error), "an empty database is of era 0");
    cr_expect_eq(error.exit_code, NODE_EXIT_CONFIG);
    memset(&bed.genesis->era, 0, sizeof bed.genesis->era);
    cr_expect_not(shell_bed_try(&bed, 1, &error));
    cr_expect_eq(error.exit_code, NODE_SHELL_LATER_GUARD);
    const struct bft_guard guard = stored_guard();
    cr_expect(guard.era == 1 && guard.present[BFT_SIGNED_VOTE - 1]);
}

/* Over the wire format; the answer must be the signature of `digest`. */
static void expect_signed(struct node_signer_request request, const struct td_hash *digest)
{
    uint8_t frame[NODE_SIGNER_FRAME_BYTES];
    struct td_addr who;
    const size_t len = node_signer_request_encode(frame, &request);
    cr_assert_eq(node_signer_request_decode(&request, td_bytes_of(frame, len)), TD_OK);
    const struct node_signer_answer answer = signer_bed_ask(&signer, request);
    cr_assert_eq(td_secp_recover(bed.secp, &who, NULL, digest, &answer.signature), TD_OK);
    cr_expect(td_addr_eq(&who, &signer.validator));
}

Test(era, an_endorsement_ends_it_for_the_key)
{
    const struct node_signer_request request = {
        .kind = NODE_SIGNER_ENDORSE, .batch_hash = {{0xba}}, .deadline_s = 9};
    struct td_hash digest;
    begin(2, 2, 0, true);
    const struct bft_chain_id id = node_genesis_id(bed.genesis);
    bft_digest_endorse(&digest, &id, 0, &request.batch_hash, 9);
    for (uint32_t i = 0; i < 2; i++)
        expect_signed(request, &digest);
    cr_expect_eq(stored_guard().era, 1);
}

Test(era, the_remote_signer_signs_its_start)
{
    uint8_t frame[NODE_SIGNER_FRAME_BYTES];
    struct node_signer_request request = {
        .kind = NODE_SIGNER_START_ERA, .era = 3, .batch_hash = {{0xba}}};
    struct td_hash digest;
    begin(2, 2, 0, true);
    const struct bft_chain_id id = node_genesis_id(bed.genesis);
    bft_digest_start_era(&digest, &id, 3, &request.batch_hash);
    expect_signed(request, &digest);
    bft_digest_restart(&digest, &id, 3, true, 9);
    expect_signed(
        (struct node_signer_request){
            .kind = NODE_SIGNER_RESTART, .era = 3, .keep = true, .deadline_s = 9},
        &digest);
    request.era = 0;
    const size_t len = node_signer_request_encode(frame, &request);
    cr_expect_eq(node_signer_request_decode(&request, td_bytes_of(frame, len)), TD_E_RANGE);
}

Test(era, its_file_reads_back_for_its_chain_only)
{
    static struct node_era era = {.start = {.number = 2,
                                            .version = 3,
                                            .height = 77,
                                            .block_hash = {{1}},
                                            .state = {{2}},
                                            .ts_ms = 5,
                                            .origin = {6, {{7}}, 8, {{9}}, {{10}}}},
                                  .batches = 4},
                           back;
    char path[128], why[200];
    begin(2, 2, 0, true);
    const struct td_hash *genesis = &bed.genesis->genesis_hash;
    bft_set_advance(&era.start.set, &bed.genesis->set, 3);
    (void)snprintf(path, sizeof path, "%s/" NODE_ERA_FILE, bed.dir);
    cr_expect_eq(node_era_load(&back, path, genesis, why), TD_E_NOTFOUND);
    cr_assert_eq(node_era_save(&era, path, genesis), 0);
    cr_assert_eq(node_era_load(&back, path, genesis, why), TD_OK, "%s", why);
    cr_expect_arr_eq(&back, &era, offsetof(struct bft_era, set));
    cr_expect(td_hash_eq(&back.start.set.hash, &era.start.set.hash) && back.batches == 4);
    cr_expect_eq(node_era_load(&back, path, &era.start.state, why), TD_E_MALFORMED);
    cr_expect_eq(back.start.number, 0);

    json_t *file = json_load_file(path, 0, NULL);
    cr_assert(json_object_del(file, "version") == 0 && json_dump_file(file, path, 0) == 0);
    json_decref(file);
    cr_assert_eq(node_era_load(&back, path, genesis, why), TD_OK, "%s", why);
    cr_expect_eq(back.start.version, 2, "as release 0.2 wrote it");
    back.start.state = (struct td_hash){{0}};
    cr_assert_eq(node_era_save(&back, path, genesis), 0);
    cr_expect_eq(node_era_load(&back, path, genesis, why), TD_E_MALFORMED);
    era.start.version = BFT_VERSION_MAX + 1u;
    cr_assert_eq(node_era_save(&era, path, genesis), 0);
    cr_expect_eq(node_era_load(&back, path, genesis, why), TD_E_MALFORMED);
}
