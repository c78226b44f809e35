/* Snapshots: what a node makes of its state another one starts from, and nothing else passes for
 * it. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chain/blocks/messages.h"
#include "chain/blocks/recent.h"
#include "node/shell/snapshot.h"
#include "tests/chain/ambiguous.h"
#include "tests/node/snapshot_bed.h"

static struct shell_bed bed;
static char file[128];

static uint32_t version; /* of the chain that `begin` makes; 0: 1 */

static void tear_down(void)
{
    shell_bed_free(&bed);
}

/* ---- by a file */

/* A chain of one validator with some transfers, and its snapshot at or above `height`. */
static uint64_t begin(uint64_t height, uint32_t batch_blocks)
{
    struct td_hash tx;
    shell_bed_init_as(&bed, &(struct shell_bed_chain){
                                .validators = 1, .batch_blocks = batch_blocks, .version = version});
    snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    shell_bed_start(&bed, 0);
    for (uint64_t n = 0; n < 20; n++)
        cr_assert_eq(shell_bed_transfer(&bed, 0, 2, n, &tx), NODE_MEMPOOL_OK);
    return snapshot_bed_make(&bed, 0, height, file);
}

static void load(uint32_t node, uint64_t height)
{
    struct store_error why;
    uint64_t got;
    enum td_error err =
        node_snapshot_load(file, bed.node[node].database, bed.genesis, bed.secp, NULL, &got, &why);
    cr_assert_eq(err, TD_OK, "%s", why.text);
    cr_expect_eq(got, height);
    cr_assert_eq(node_snapshot_adopt(bed.node[node].database, &why), TD_OK, "%s", why.text);
}

/* What execution of a block left, by a closed node's files. */
static struct td_hash state_after(uint32_t node, uint64_t height)
{
    struct store_chain_reader *r;
    struct store_error why;
    struct node_block b;
    struct td_arena arena;
    void *memory = malloc(1u << 20);
    td_arena_init(&arena, memory, 1u << 20);
    cr_assert_eq(
        store_chain_reader_open(&r, bed.node[node].database, &bed.genesis->genesis_hash, &why),
        TD_OK);
    cr_expect_eq(store_chain_check(r, NULL, NULL, &why), TD_OK, "%s", why.text);
    cr_assert_eq(node_block_load(bed.genesis, r, height, false, false, &arena, &b), TD_OK);
    cr_assert(b.executed);
    store_chain_reader_close(r);
    free(memory);
    return b.exec.result.state_commitment;
}

static void starts_and_follows(uint64_t least, uint32_t batch_blocks)
{
    struct td_hash tx;
    uint64_t height = begin(least, batch_blocks), end;
    load(1, height);
    shell_bed_start(&bed, 1);
    cr_expect_eq(shell_bed_head(&bed, 1), height, "it has the state before it has met anybody");
    for (uint64_t n = 20; n < 30; n++)
        cr_assert_eq(shell_bed_transfer(&bed, 0, 2, n, &tx), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 1) >= height + 140); /* two epochs on */
    end = shell_bed_head(&bed, 1);
    SHELL_BED_UNTIL(&bed, 20, shell_bed_head(&bed, 0) >= end);
    shell_bed_stop(&bed, 0);
    shell_bed_stop(&bed, 1);
    struct td_hash ours = state_after(1, end), theirs = state_after(0, end);
    cr_expect(td_hash_eq(&ours, &theirs));
    ours = state_after(1, height);
    theirs = state_after(0, height);
    cr_expect(td_hash_eq(&ours, &theirs));
    cr_expect_eq(bed.errors, 0);
    shell_bed_start(&bed, 1); /* and once more, from what it wrote itself */
    cr_expect_geq(shell_bed_head(&bed, 1), end);
}

Test(snapshot, a_node_starts_from_one_and_follows, .fini = tear_down)
{
    starts_and_follows(32, 10);
}

Test(snapshot, a_node_starts_from_one_of_version_2, .fini = tear_down)
{
    struct store_chain_reader *r;
    struct store_error why;
    struct exec_cursor cursor = {.upgrades = 1, .number = 100};
    uint8_t windows[2][36u + 100u * TD_HASH_BYTES];
    version = 2;
    starts_and_follows(32, 10);
    for (uint32_t i = 0; i < 2; i++) { /* it knows the hashes of blocks before its snapshot */
        cr_assert_eq(
            store_chain_reader_open(&r, bed.node[i].database, &bed.genesis->genesis_hash, &why),
            TD_OK);
        cr_expect_eq(node_recent_window_read(windows[i], &cursor, r), TD_OK);
        uint8_t room[64];
        struct td_arena arena;
        uint64_t first;
        td_arena_init(&arena, room, sizeof room);
        cr_assert_eq(node_messages_first_batch(&first, r, &arena), TD_OK);
        cr_expect_eq(first > 0, i == 1, "it knows that it lacks their messages");
        store_chain_reader_close(r);
    }
    cr_expect_arr_eq(windows[0], windows[1], sizeof windows[0]);
}

Test(snapshot, a_node_starts_from_one_of_a_later_epoch, .fini = tear_down)
{
    starts_and_follows(165, 10);
}

Test(snapshot, a_node_starts_from_the_last_block_of_an_epoch, .fini = tear_down)
{
    starts_and_follows(70, 0);
}

/* Loaded, but the process ended before it was adopted; then the operator had a better idea. */
Test(snapshot, a_database_that_was_put_there_since_is_kept, .fini = tear_down)
{
    struct store_error why;
    uint64_t height = begin(32, 10), got;
    SHELL_BED_UNTIL(&bed, 20, shell_bed_head(&bed, 0) > height + 10);
    shell_bed_stop(&bed, 0);
    const char *at = bed.node[1].database;
    cr_assert_eq(node_snapshot_load(file, at, bed.genesis, bed.secp, NULL, &got, &why), TD_OK);
    cr_assert_eq(store_chain_restore(bed.node[0].database, at, &bed.genesis->genesis_hash, &why),
                 TD_OK);
    shell_bed_start(&bed, 1);
    cr_expect_gt(shell_bed_head(&bed, 1), height, "the whole chain is still there");
}

/* Certificates go astray, and those of old batches are not sent again. */
Test(snapshot, one_without_its_certificate_is_given_up, .fini = tear_down)
{
    struct store_chain_reader *r;
    struct store_chain *db;
    struct store_error why;
    struct node_snapshot_making *m = NULL;
    (void)begin(32, 10);
    const char *at = bed.node[0].database;
    cr_assert_eq(store_chain_reader_open(&r, at, &bed.genesis->genesis_hash, &why), TD_OK);
    while (m == NULL) {
        shell_bed_turn(&bed, 1);
        cr_assert_eq(store_chain_read_begin(r), TD_OK);
        (void)!node_snapshot_begin(&m, bed.genesis, r, file, NULL);
        store_chain_read_end(r);
    }
    uint64_t height = node_snapshot_making_height(m);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) > height + 260);
    shell_bed_stop(&bed, 0);
    const struct store_chain_options options = {.genesis = bed.genesis->genesis_hash};
    cr_assert_eq(store_chain_open(&db, at, &options, &why), TD_OK, "%s", why.text);
    cr_assert_eq(store_chain_begin(db), TD_OK);
    store_chain_drop_cert(db, NODE_CERT_BATCH, height);
    cr_assert_eq(store_chain_commit(db, &why), TD_OK);
    store_chain_close(db);
    cr_expect_eq(node_snapshot_finish(m, r), TD_E_RANGE, "or it would be tried for ever");
    node_snapshot_making_free(m);
    store_chain_reader_close(r);
}

/* ---- from peers */

static bool fetched(uint32_t i)
{
    if (node_shell_exit_code(bed.node[i].shell) != NODE_SHELL_AGAIN)
        return false;
    shell_bed_stop(&bed, i);
    shell_bed_start(&bed, i);
    return true;
}

/* Two bytes of each part from 1 to `last`. */
static void spoil(uint32_t i, uint64_t h, uint32_t last)
{
    char path[PATH_MAX];
    uint8_t entry[8];
    shell_snapshot_path(bed.node[i].shell, path, "", h);
    FILE *f = fopen(path, "r+b");
    cr_assert_not_null(f);
    for (uint64_t at = 8; fseek(f, (long)at, SEEK_SET) == 0 && fread(entry, 8, 1, f) == 1;) {
        uint32_t part = (uint32_t)entry[2] << 8 | entry[3];
        uint32_t len = (uint32_t)entry[4] << 24 | (uint32_t)entry[5] << 16 |
                       (uint32_t)entry[6] << 8 | entry[7];
        if (part > 0 && part <= last) {
            fseek(f, (long)at + 40, SEEK_SET);
            fputc(0x5a, f);
            fputc(0xa5, f);
        }
        at += 8u + len;
    }
    fclose(f);
}

/* Height of the newest snapshot that all of the first `count` nodes serve. */
static uint64_t served(uint32_t count)
{
    for (uint64_t h = shell_bed_head(&bed, 0); h > 0; h--) {
        uint32_t have = 0;
        for (uint32_t i = 0; i < count; i++) {
            char path[PATH_MAX];
            shell_snapshot_path(bed.node[i].shell, path, "", h);
            have += access(path, F_OK) == 0 ? 1u : 0u;
        }
        if (have == count)
            return h;
    }
    return 0;
}

/* As many nodes as told serve one snapshot, and make no other.  Returns its height. */
static uint64_t until_served(uint32_t count)
{
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) >= 100 && served(count) >= 96);
    for (uint32_t i = 0; i < count; i++)
        bed.node[i].shell->snapshots->blocks = UINT64_MAX;
    return served(count);
}

Test(snapshot, a_new_follower_gets_the_state_of_its_peers, .fini = tear_down)
{
    struct td_hash tx;
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = 3, .batch_blocks = 16});
    bed.snapshot_blocks = 48;
    for (uint32_t i = 0; i < 3; i++)
        shell_bed_start(&bed, i);
    for (uint64_t n = 0; n < 20; n++)
        cr_assert_eq(shell_bed_transfer(&bed, 0, 2, n, &tx), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 90, shell_bed_head(&bed, 0) >= 200);
    (void)until_served(3); /* at this pace they would be replaced before they are fetched */
    shell_bed_start(&bed, 3);
    SHELL_BED_UNTIL(&bed, 60, fetched(3));
    uint64_t height = shell_bed_head(&bed, 3);
    cr_expect_geq(height, 100);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 3) >= height + 100);
    uint64_t end = shell_bed_head(&bed, 3);
    SHELL_BED_UNTIL(&bed, 20, shell_bed_head(&bed, 0) >= end);
    for (uint32_t i = 0; i < 4; i++)
        shell_bed_stop(&bed, i);
    struct td_hash ours = state_after(3, end), theirs = state_after(0, end);
    cr_expect(td_hash_eq(&ours, &theirs));
    cr_expect_eq(bed.errors, 0);
}

/* Two of three send parts that are none. */
Test(snapshot, peers_that_lie_are_left_and_the_state_still_comes, .fini = tear_down)
{
    shell_bed_init_as(&bed,
                      &(struct shell_bed_chain){
                          .validators = 3, .interval_ms = 50, .batch_blocks = 16, .writer = true});
    bed.snapshot_blocks = 48;
    for (uint32_t i = 0; i < 3; i++)
        shell_bed_start(&bed, i);
    cr_assert_eq(shell_bed_write(&bed, 0, 2, 0, SHELL_BED_SLOTS_MAX), NODE_MEMPOOL_OK);
    uint64_t height = until_served(3);
    spoil(0, height, UINT32_MAX);
    spoil(1, height, UINT32_MAX);
    shell_bed_start(&bed, 3);
    struct node_shell *s = bed.node[3].shell;
    SHELL_BED_UNTIL(&bed, 60, node_shell_exit_code(s) == NODE_SHELL_AGAIN);
    uint32_t left = 0;
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        left += s->snapshots->fetch.lacks[i] != 0 ? 1u : 0u;
    cr_expect_geq(left, 1, "whoever was asked for a part and lied");
    cr_assert(fetched(3));
    cr_expect_geq(shell_bed_head(&bed, 3), height);
    cr_expect_eq(bed.errors, 0);
}

/* Node i serves this file instead of what it would have made, and says that it is of height `as`.
 */
static void serve(uint32_t i, const char *path, uint64_t as)
{
    struct shell_snapshots *n = bed.node[i].shell->snapshots;
    for (uint32_t k = 0; k < 2; k++) {
        cr_assert_eq(node_snapshot_file_open(&n->file[k], path, NODE_SNAPSHOT_READ), TD_OK);
        n->file_height[k] = k == 0 ? as : node_snapshot_file_height(n->file[k]);
    }
}

/* Whether the node has so many blocks that a new one would look for a snapshot. */
static bool is_far_ahead(uint32_t node)
{
    return shell_bed_head(&bed, node) >= 2u * bed.snapshot_blocks + 14u;
}

/* A chain of one validator, far ahead, which serves its first snapshot as the newest.  That is of
 * a later batch on a busy machine, so the blocks that a snapshot must save follow from it. */
static uint64_t old_state(uint64_t as)
{
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 1, .interval_ms = 20, .batch_blocks = 16});
    bed.snapshot_blocks = 48;
    snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    shell_bed_start(&bed, 0);
    bed.node[0].shell->snapshots->blocks = UINT64_MAX;
    uint64_t height = snapshot_bed_make(&bed, 0, 32, file);
    bed.snapshot_blocks = height + 16u;
    SHELL_BED_UNTIL(&bed, 60, is_far_ahead(0));
    serve(0, file, as);
    return height;
}

/* True in itself, but it would be taken again and again: each time the node is as new as before. */
Test(snapshot, an_old_state_does_not_pass_for_a_new_one, .fini = tear_down)
{
    (void)old_state(UINT64_C(1) << 40);
    shell_bed_start(&bed, 3);
    struct node_shell *s = bed.node[3].shell;
    SHELL_BED_UNTIL(&bed, 60, is_far_ahead(3) || node_shell_exit_code(s) != 0);
    cr_expect_eq(node_shell_exit_code(s), 0, "blocks come, one by one");
    cr_expect_eq(bed.errors, 0);
}

Test(snapshot, a_node_that_signs_takes_leaves_from_validators_only, .fini = tear_down)
{
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 1, .interval_ms = 20, .batch_blocks = 16});
    bed.snapshot_blocks = 30;
    bed.node[1].follower = bed.node[2].follower = true;
    snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    for (uint32_t i = 0; i < 2; i++) {
        shell_bed_start(&bed, i);
        bed.node[i].shell->snapshots->blocks = UINT64_MAX;
    }
    const uint64_t height = snapshot_bed_make(&bed, 0, 32, file);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 1) >= 70);
    serve(1, file, height);
    bed.node[3].follower = false;
    shell_bed_start(&bed, 3);
    struct node_shell *s = bed.node[3].shell;
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 3) >= 70 || node_shell_exit_code(s) != 0);
    cr_expect_eq(node_shell_exit_code(s), 0, "it syncs blocks");
    shell_bed_stop(&bed, 3);
    shell_bed_start(&bed, 2);
    SHELL_BED_UNTIL(&bed, 60, node_shell_exit_code(bed.node[2].shell) == NODE_SHELL_AGAIN);
}

/* A chunk of leaves in which the slot of this value is called an account.  Returns its length. */
static size_t plant_account(uint8_t *out, struct td_bytes chunk, const struct exec_u256 *value)
{
    size_t len = 0;
    for (size_t at = 0, used; at < chunk.len; at += used) {
        struct node_leaf leaf;
        used = node_leaf_read(&leaf, chunk.ptr + at, chunk.len - at);
        cr_assert_gt(used, 0);
        if (exec_u256_eq(&leaf.record.value, value))
            leaf.record = ambiguous_record();
        len += node_leaf_write(out + len, &leaf);
    }
    return len;
}

Test(snapshot, a_made_up_contract_gets_no_honest_peer_blamed, .fini = tear_down)
{
    static uint8_t code[AMBIGUOUS_CODE_BYTES], part[1u << 16], planted[1u << 16];
    const struct exec_u256 value = ambiguous_code(code);
    const struct shell_bed_tx call = {.from = 2, .gas_limit = 500000, .to = SHELL_BED_WRITER};
    struct node_snapshot_file *f;
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = 1,
                                                      .batch_blocks = 10,
                                                      .code = td_bytes_of(code, sizeof code)});
    snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    shell_bed_start(&bed, 0);
    cr_assert_eq(shell_bed_send(&bed, 0, &call), NODE_MEMPOOL_OK);
    (void)snapshot_bed_make(&bed, 0, 32, file);
    cr_assert_eq(node_snapshot_file_open(&f, file, NODE_SNAPSHOT_READ), TD_OK);
    struct node_snapshot_check *c = node_snapshot_check_new(bed.genesis, bed.secp);
    enum node_snapshot_verdict v = NODE_SNAPSHOT_OK;
    uint32_t p = 0;
    for (; v == NODE_SNAPSHOT_OK && node_snapshot_file_has(f, p); p++) {
        struct td_bytes bytes = td_bytes_of(part, node_snapshot_file_bytes(f, p));
        cr_assert(bytes.len < sizeof part && node_snapshot_file_get(f, p, part) == TD_OK);
        if (p == 1u + node_snapshot_header_parts(c))
            bytes = td_bytes_of(planted, plant_account(planted, bytes, &value));
        v = node_snapshot_take(c, p, bytes, NULL);
    }
    cr_expect_eq(p, 3u + node_snapshot_header_parts(c), "the leaves pass, the codes do not");
    cr_expect_eq(v, NODE_SNAPSHOT_FAILED, "%s", node_snapshot_why(c));
    node_snapshot_check_free(c);
    node_snapshot_file_close(f);
}

/* Blocks may have come while what an earlier life had fetched was judged. */
Test(snapshot, a_fetched_state_that_saves_nothing_is_left, .fini = tear_down)
{
    char command[2 * PATH_MAX + 64];
    (void)old_state(1);
    snprintf(command, sizeof command, "cp %s %.200s.snapshot-fetched", file, bed.node[3].database);
    cr_assert_eq(system(command), 0);
    shell_bed_start(&bed, 3);
    struct node_shell *s = bed.node[3].shell;
    SHELL_BED_UNTIL(&bed, 60, is_far_ahead(3) || node_shell_exit_code(s) != 0);
    cr_expect_eq(node_shell_exit_code(s), 0);
    cr_expect(s->snapshots->fetch.resumed);
}

/* A part just before the fetch would be given up, and so on: there may be thousands. */
Test(snapshot, a_peer_that_sends_next_to_nothing_is_left, .fini = tear_down)
{
    (void)old_state(UINT64_C(1) << 40);
    struct shell_snapshots *from = bed.node[0].shell->snapshots;
    from->file_height[0] = from->file_height[1]; /* true, and new enough: */
    bed.snapshot_blocks = 20;
    shell_bed_start(&bed, 3);
    struct shell_fetch *f = &bed.node[3].shell->snapshots->fetch;
    SHELL_BED_UNTIL(&bed, 20, f->head_count > 0 && f->heads[0].answered);
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        bed.node[0].shell->peers[i].serving = 1000;
    SHELL_BED_UNTIL(&bed, 20, f->state == SHELL_FETCH_PARTS);
    f->began_ns -= INT64_C(60) * 1000000000;
    SHELL_BED_UNTIL(&bed, 10, (f->moved_ns += 5000000, f->state == SHELL_FETCH_IDLE));
}

/* The head of a file, with one more signer excluded. */
static void exclude(const char *from, const char *to)
{
    struct node_snapshot_file *a, *b;
    struct node_snapshot_head h;
    struct td_arena arena;
    void *memory = malloc(1u << 20);
    uint8_t *bytes = malloc(NODE_SNAPSHOT_PART_BYTES);
    td_arena_init(&arena, memory, 1u << 20);
    cr_assert_eq(node_snapshot_file_open(&a, from, NODE_SNAPSHOT_READ), TD_OK);
    cr_assert_eq(node_snapshot_file_open(&b, to, NODE_SNAPSHOT_MAKE), TD_OK);
    for (uint32_t p = 0; node_snapshot_file_has(a, p); p++) {
        size_t len = node_snapshot_file_bytes(a, p);
        cr_assert_eq(node_snapshot_file_get(a, p, bytes), TD_OK);
        if (p == 0) {
            uint8_t *head = malloc(len);
            cr_assert_eq(node_snapshot_head_decode(&h, td_bytes_of(bytes, len), &arena), TD_OK);
            memset(&h.excluded, 0, sizeof h.excluded);
            bft_bitmap_add(&h.excluded, 2);
            node_snapshot_head_encode(head, &h);
            memcpy(bytes, head, len);
            free(head);
        }
        cr_assert_eq(node_snapshot_file_put(b, p, td_bytes_of(bytes, len)), TD_OK);
    }
    node_snapshot_file_close(a);
    node_snapshot_file_close(b);
    free(bytes);
    free(memory);
}

/* It would be banned for that: a home that began another chain before still has its files. */
Test(snapshot, a_node_does_not_serve_what_it_would_refuse, .fini = tear_down)
{
    char path[PATH_MAX];
    uint64_t height = old_state(1);
    shell_bed_stop(&bed, 0);
    snprintf(path, sizeof path, "%.200s.snapshot-%lu", bed.node[3].database, (unsigned long)height);
    exclude(file, path); /* in epoch 0, which excludes nobody */
    shell_bed_start(&bed, 3);
    SHELL_BED_UNTIL(&bed, 5, access(path, F_OK) != 0);
    shell_bed_stop(&bed, 3);
    cr_assert_eq(rename(file, path), 0); /* and the true one stays */
    shell_bed_start(&bed, 3);
    struct shell_snapshots *n = bed.node[3].shell->snapshots;
    SHELL_BED_UNTIL(&bed, 5, node_thread_waiting(n->files) == 0 && n->file[0] != NULL);
}

/* Whoever told of false exclusions has left, and the next one does so too: blocks come all the
 * same. */
Test(snapshot, liars_without_end_do_not_keep_blocks_away, .fini = tear_down)
{
    char lie[160];
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 4, .interval_ms = 20, .batch_blocks = 16});
    bed.snapshot_blocks = 48;
    snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    snprintf(lie, sizeof lie, "%s-false", file);
    for (uint32_t i = 0; i < 4; i++) {
        shell_bed_start(&bed, i);
        bed.node[i].shell->snapshots->blocks = UINT64_MAX;
    }
    uint64_t height = snapshot_bed_make(&bed, 0, 96, file);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) >= 140);
    exclude(file, lie);
    serve(0, lie, height);
    shell_bed_start(&bed, 4);
    struct shell_fetch *f = &bed.node[4].shell->snapshots->fetch;
    SHELL_BED_UNTIL(&bed, 40, (f->source_serial = 0, shell_bed_head(&bed, 4) >= 48));
    cr_expect_eq(node_shell_exit_code(bed.node[4].shell), 0);
}

/* What was fetched before the process ended is not fetched again: here all but the last part, and
 * half of one that was being written. */
Test(snapshot, a_fetch_goes_on_after_a_restart, .fini = tear_down)
{
    char from[PATH_MAX], to[PATH_MAX], command[2 * PATH_MAX + 64];
    struct stat st;
    shell_bed_init_as(&bed,
                      &(struct shell_bed_chain){
                          .validators = 1, .interval_ms = 50, .batch_blocks = 16, .writer = true});
    bed.snapshot_blocks = 48;
    shell_bed_start(&bed, 0);
    cr_assert_eq(shell_bed_write(&bed, 0, 2, 0, SHELL_BED_SLOTS_MAX), NODE_MEMPOOL_OK);
    shell_snapshot_path(bed.node[0].shell, from, "", until_served(1));
    cr_assert_eq(stat(from, &st), 0);
    snprintf(to, sizeof to, "%.200s.snapshot-fetched", bed.node[3].database);
    /* The head comes last in a file that was made; in one that was fetched it is first. */
    struct node_snapshot_file *a, *b;
    cr_assert_eq(node_snapshot_file_open(&a, from, NODE_SNAPSHOT_READ), TD_OK);
    cr_assert_eq(node_snapshot_file_open(&b, to, NODE_SNAPSHOT_MAKE), TD_OK);
    uint64_t kept = 0;
    for (uint32_t p = 0; p < 4; p++) { /* head, headers, two chunks; codes are missing */
        size_t len = node_snapshot_file_bytes(a, p);
        uint8_t *bytes = malloc(len);
        cr_assert_eq(node_snapshot_file_get(a, p, bytes), TD_OK);
        cr_assert_eq(node_snapshot_file_put(b, p, td_bytes_of(bytes, len)), TD_OK);
        free(bytes);
        kept += len;
    }
    node_snapshot_file_close(a);
    node_snapshot_file_close(b);
    snprintf(command, sizeof command, "head -c 300 %s | tail -c 200 >> %s", from, to);
    cr_assert_eq(system(command), 0);
    shell_bed_start(&bed, 3);
    struct node_shell *s = bed.node[3].shell;
    SHELL_BED_UNTIL(&bed, 60, node_shell_exit_code(s) == NODE_SHELL_AGAIN);
    cr_expect_gt(s->snapshots->fetch.bytes, 0);
    cr_expect_lt(s->snapshots->fetch.bytes, 1000, "the codes alone");
    cr_expect_gt(kept, 100000);
    cr_assert(fetched(3));
    cr_expect_eq(bed.errors, 0);
}

Test(snapshot, a_peer_with_a_damaged_file_is_asked_for_its_next_one, .fini = tear_down)
{
    struct node_shell_status status;
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 1, .interval_ms = 20, .batch_blocks = 16});
    bed.snapshot_blocks = 48;
    bed.node[0].prune = 1;
    shell_bed_start(&bed, 0);
    struct shell_snapshots *source = bed.node[0].shell->snapshots;
    SHELL_BED_UNTIL(&bed, 60, (node_shell_status(bed.node[0].shell, &status), status.oldest > 32));
    source->blocks = UINT64_MAX;
    const uint64_t later = shell_bed_head(&bed, 0) + 32u;
    SHELL_BED_UNTIL(&bed, 60,
                    shell_bed_head(&bed, 0) > later && source->reading == SHELL_READING_FREE);
    const uint64_t damaged = served(1);
    spoil(0, damaged, 1); /* two bad parts would get the peer banned */
    shell_bed_start(&bed, 3);
    struct shell_fetch *f = &bed.node[3].shell->snapshots->fetch;
    SHELL_BED_UNTIL(&bed, 60, f->again_ns != 0 && f->height == damaged);
    const int64_t moved_ns = f->moved_ns;
    f->again_ns = 0;
    SHELL_BED_UNTIL(&bed, 60, f->again_ns != 0);
    cr_expect_eq(f->moved_ns, moved_ns, "the damaged one is not tried again");
    source->blocks = bed.snapshot_blocks;
    SHELL_BED_UNTIL(&bed, 60, served(1) > damaged);
    source->blocks = UINT64_MAX;
    f->again_ns = 0;
    SHELL_BED_UNTIL(&bed, 40, fetched(3));
    cr_expect_gt(shell_bed_head(&bed, 3), damaged);
}

/* The only peer replaces the snapshot that is half fetched, and has pruned the first blocks. */
Test(snapshot, a_fetch_goes_on_with_a_newer_snapshot_of_the_same_peer, .fini = tear_down)
{
    char from[PATH_MAX], to[PATH_MAX];
    struct node_snapshot_file *a, *b;
    struct node_shell_status status;
    static uint8_t bytes[NODE_SNAPSHOT_PART_BYTES];
    shell_bed_init_as(&bed,
                      &(struct shell_bed_chain){
                          .validators = 1, .interval_ms = 5, .batch_blocks = 16, .writer = true});
    bed.snapshot_blocks = 48;
    bed.node[0].prune = 1;
    shell_bed_start(&bed, 0);
    shell_snapshot_path(bed.node[0].shell, from, "", until_served(1));
    snprintf(to, sizeof to, "%.200s.snapshot-fetched", bed.node[3].database);
    cr_assert_eq(node_snapshot_file_open(&a, from, NODE_SNAPSHOT_READ), TD_OK);
    cr_assert_eq(node_snapshot_file_open(&b, to, NODE_SNAPSHOT_MAKE), TD_OK);
    for (uint32_t p = 0; p < 2; p++) { /* head and headers */
        cr_assert_eq(node_snapshot_file_get(a, p, bytes), TD_OK);
        cr_assert_eq(
            node_snapshot_file_put(b, p, td_bytes_of(bytes, node_snapshot_file_bytes(a, p))),
            TD_OK);
    }
    node_snapshot_file_close(a);
    node_snapshot_file_close(b);
    bed.node[0].shell->snapshots->blocks = bed.snapshot_blocks;
    SHELL_BED_UNTIL(&bed, 60,
                    (node_shell_status(bed.node[0].shell, &status),
                     status.oldest > 32 && access(from, F_OK) != 0));
    bed.node[0].shell->snapshots->blocks = UINT64_MAX;
    /* `oldest` rises before the rows are deleted, and later blocks are written after that. */
    const uint64_t later = shell_bed_head(&bed, 0) + 32u;
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) > later);
    shell_bed_start(&bed, 3);
    struct shell_fetch *f = &bed.node[3].shell->snapshots->fetch;
    SHELL_BED_UNTIL(&bed, 120,
                    (f->again_ns = 0, node_shell_exit_code(bed.node[3].shell) == NODE_SHELL_AGAIN));
    cr_expect(fetched(3));
}

static bool votes_after(uint32_t i, uint64_t epoch)
{
    struct node_shell_status s;
    node_shell_status(bed.node[i].shell, &s);
    return s.view.mode == BFT_MODE_ACTIVE && s.view.epoch > epoch && s.view.last_voted > 0;
}

/* Its guard is ahead of the state it fetches: nothing signed before may be contradicted. */
Test(snapshot, a_validator_without_its_database_begins_with_one, .fini = tear_down)
{
    struct bft_guard before;
    struct node_shell_status s;
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 4, .interval_ms = 20, .batch_blocks = 16});
    bed.snapshot_blocks = 32;
    for (uint32_t i = 0; i < 4; i++)
        shell_bed_start(&bed, i);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) >= 140 && shell_bed_head(&bed, 2) >= 140);
    shell_bed_stop(&bed, 2);
    shell_bed_guard(&bed, 2, &before);
    struct store_error why;
    cr_assert_eq(store_chain_remove(bed.node[2].database, &why), TD_OK, "%s", why.text);
    shell_bed_start(&bed, 2);
    cr_assert_eq(shell_bed_head(&bed, 2), 0);
    SHELL_BED_UNTIL(&bed, 60, fetched(2));
    cr_expect_geq(shell_bed_head(&bed, 2), 64);
    SHELL_BED_UNTIL(&bed, 120, votes_after(2, before.vote.epoch));
    for (uint32_t i = 0; i < 4; i++) {
        node_shell_status(bed.node[i].shell, &s);
        cr_expect_eq(s.evidence_seen, 0);
    }
    cr_expect_eq(bed.errors, 0);
}
