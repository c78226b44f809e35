/* `tandem rebuild`, a new era and the keeper on a chain with off-chain storage, over JSON-RPC. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "cli/home/rebuild.h"
#include "common/exit_codes.h"
#include "l1/era/home.h"
#include "l1/era/swap.h"
#include "l1/rebuild/keeper.h"
#include "tests/l1/rebuild_server.h"

#define BATCHES 4u
#define MISSING "the off-chain storage is missing"

static struct rebuild_bed *bed;
static struct rebuild_server server;
static struct node_cli cli;
static struct td_log silent = {.level = TD_LOG_ERROR};
static struct node_l1_at l1;
static char said[4096];
static bool replaces;
static char *source_flag = "--from";
static struct node_era_mark mark = {.era = 1};

/* All batches but the last change the off-chain tree.  The bed's folder is the home. */
static void begin(void)
{
    static const struct node_cli_spec SPEC = {.command = "rebuild"};
    char path[sizeof bed->database], why[160];
    size_t len;
    genesis_version = 2;
    bed = rebuild_bed_new(1u << 12, "/tmp");
    const struct td_addr writer = rebuild_bed_off_writer(bed);
    for (uint64_t i = 1; i <= BATCHES; i++) {
        if (i < BATCHES)
            rebuild_bed_write(bed, &writer, (uint64_t[]){9, 5u * i, 1, 300, 1000u * i});
        rebuild_bed_block(bed, true);
    }
    (void)snprintf(bed->database, sizeof bed->database, "%s/data/chain.db", bed->folder);
    (void)snprintf(bed->archive, sizeof bed->archive, "%s/data/l1", bed->folder);
    (void)snprintf(path, sizeof path, "%s/genesis.json", bed->folder);
    char *text = genesis_text(&bed->genesis, &len);
    const struct td_bytes genesis = td_bytes_of(text, len);
    cr_assert(td_folder_make(bed->archive, NULL) == 0 &&
              td_file_replace(path, 0644, &genesis, 1) == 0);
    free(text);
    rebuild_server_start(&server, bed);
    char *url = server.stub.url;
    char *words[] = {"rebuild", "--home", bed->folder, "--l1.endpoints", url, "--da.members", url};
    cr_assert_eq(node_cli_parse(&cli, &SPEC, stdout, stderr, sizeof words / sizeof *words, words),
                 NODE_EXIT_OK);
    cr_assert_eq(node_cli_load(&cli, stderr), NODE_EXIT_OK);
    const struct l1_rpc_config config = {
        .urls = &(const char *){url}, .count = 1, .timeout_ms = 60000};
    cr_assert(l1_rpc_new(&l1.rpc, &config, why) == TD_OK &&
              l1_rpc_head(l1.rpc, L1_LATEST, &l1.head) == TD_OK);
}

static void end(void)
{
    l1_rpc_free(l1.rpc);
    node_cli_free(&cli);
    rpc_stub_stop(&server.stub);
    rebuild_bed_free(bed);
}

TestSuite(off_chain, .init = begin, .fini = end);

static bool has_tree(void)
{
    struct node_era_tip tip;
    struct store_error error;
    cr_assert_eq(node_era_tip_read(&tip, &bed->genesis, bed->database, &error), TD_OK);
    return !tip.lacks_off_tree;
}

/* As from a snapshot: with the state, and without the chunks that made it. */
static void make_database(uint64_t batches, bool tree)
{
    struct node_rebuild_options options = rebuild_bed_options(bed);
    struct node_rebuild_result result;
    options.batches = batches;
    options.without_chunks = true;
    options.without_off_chain = !tree;
    cr_assert_eq(node_rebuild(&options, &result), TD_OK, "%s", result.why);
    cr_assert_eq(has_tree(), tree);
}

/* An era's first block, which L1 does not have. */
static void add_own_block(const struct td_bytes *entries, uint32_t count)
{
    const struct node_chain_options options = {.genesis = &bed->genesis};
    struct node_era_database d;
    struct store_error error;
    struct node_executed x;
    struct td_hash hashes[8];
    uint8_t bytes[64];
    const struct td_bytes payload = td_bytes_of(bytes, node_payload_bytes(entries, count));
    cr_assert_eq(node_era_database_open(&d, bed->database, &options, &error), TD_OK);
    const struct exec_cursor *at = node_chain_cursor(d.chain);
    struct bft_header h = {.epoch = 1,
                           .era_start = true,
                           .height = at->number + 1u,
                           .upgrades = 2,
                           .origin.deposit_count = at->inbox_index,
                           .prev_hash = at->block_hash,
                           .ts_ms = at->ts_ms + 1u,
                           .tx_count = count,
                           .payload_bytes = (uint32_t)payload.len};
    for (uint32_t i = 0; i < count; i++)
        td_keccak256(&hashes[i], entries[i].ptr, entries[i].len);
    bft_payload_root(&h.payload_root, hashes, hashes, count, bft_header_version(&h));
    node_payload_encode(bytes, entries, count);
    cr_assert_eq(store_chain_begin(d.writer), TD_OK);
    cr_assert_eq(node_chain_execute(d.chain, &h, payload, NULL, &x), TD_OK, "%s",
                 node_chain_why(d.chain));
    node_era_database_put(&d, &h, &(struct bft_chain_state){.origin_ts = h.ts_ms}, payload, &x);
    cr_assert_eq(store_chain_commit(d.writer, &error), TD_OK);
    node_era_database_close(&d);
}

static void expect_rebuild(char *batches, int code, const char *part)
{
    char *words[] = {"rebuild",   "--from-l1",     "--home",    bed->folder,
                     "--l1",      server.stub.url, source_flag, server.stub.url,
                     "--batches", batches,         "--replace"};
    FILE *out = fmemopen(said, sizeof said, "w");
    const int got =
        node_rebuild_run(out, out, (int)(sizeof words / sizeof *words) - !replaces, words);
    (void)fclose(out);
    cr_expect(got == code && strstr(said, part) != NULL, "exit %d: %s", got, said);
}

static void expect_era(uint64_t batches, enum td_error want)
{
    struct store_error error = {.text = ""};
    const struct node_era_copy copy = {.genesis = &bed->genesis,
                                       .config = &cli.config,
                                       .log = &silent,
                                       .l1 = l1,
                                       .source = bed->database,
                                       .archive = bed->archive,
                                       .kept = bed->archive,
                                       .batches = batches};
    l1_rpc_wake(l1.rpc);
    cr_assert_eq(node_era_swap(&copy, &mark, &error), want, "%s", error.text);
}

Test(off_chain, logs_that_only_the_tree_needs_stop_neither_a_rebuild_nor_an_era)
{
    make_database(2, false);
    server.reads_left[0] = 0;
    expect_rebuild("3", NODE_EXIT_OK, MISSING);
    expect_era(BATCHES, TD_OK);
    cr_expect_not(has_tree());
}

Test(off_chain, a_failed_request_to_l1_does_not_cost_a_node_its_tree)
{
    make_database(2, true);
    server.reads_left[2] = 1;
    expect_era(BATCHES, TD_E_BUSY);
    server.reads_left[2] = 1;
    expect_era(BATCHES, TD_OK);
    cr_expect(has_tree());
}

Test(off_chain, an_era_that_drops_no_change_keeps_the_tree_without_any_source)
{
    make_database(BATCHES, true);
    server.reads_left[0] = 1; /* for the first pass */
    bed->withheld = 0;
    expect_era(3, TD_OK);
    cr_expect(has_tree());
}

Test(off_chain, a_tree_that_an_era_cannot_continue_is_set_aside_and_found_again)
{
    struct store_error error;
    make_database(2, true);
    bed->withheld = 2;
    expect_era(BATCHES, TD_OK);
    cr_expect_not(has_tree());
    cr_assert_eq(store_chain_remove(bed->database, &error), TD_OK);
    bed->withheld = 0;
    expect_rebuild("2", NODE_EXIT_OK, "after 2 batches");
    cr_expect(has_tree() && strstr(said, MISSING) == NULL);
}

Test(off_chain, a_node_that_went_on_gets_the_tree_and_is_done_only_with_all_of_l1s_batches)
{
    for (uint64_t batches = 3; batches <= BATCHES; batches++) {
        struct store_error error;
        cr_assert_eq(store_chain_remove(bed->database, &error), TD_OK);
        make_database(batches, false);
        add_own_block(NULL, 0);
        bed->withheld = 1;
        expect_rebuild("4", NODE_EXIT_CANT_CREATE, MISSING);
        bed->withheld = UINT64_MAX;
        if (batches < BATCHES)
            expect_rebuild("4", NODE_EXIT_CANT_CREATE, "only the off-chain storage was added");
        else
            expect_rebuild("4", NODE_EXIT_OK, "after 4 batches, at block 6");
        cr_expect(has_tree());
    }
}

Test(off_chain, the_wait_for_members_ends_within_a_batch_and_spares_the_first_stream)
{
    struct node_rebuild_options options = rebuild_bed_options(bed);
    struct node_rebuild_result result;
    options.source = NULL;
    options.l1 = (struct node_l1_fetch_config){.rpc = l1.rpc,
                                               .contract = bed->genesis.contract,
                                               .head = l1.head,
                                               .nodes = &(const char *){server.stub.url},
                                               .node_count = 1,
                                               .options = &cli.config,
                                               .off_wait_ns = 1};
    bed->withheld = 0;
    cr_assert_eq(node_rebuild(&options, &result), TD_OK, "%s", result.why);
    cr_expect(server.refused == 1u && strstr(result.why, "too slow") != NULL, "%s", result.why);
}

static void pause_ms(long ms)
{
    (void)nanosleep(&(struct timespec){.tv_nsec = ms * 1000000}, NULL);
}

/* Until the archive has this file. */
static void run_keeper(const char *name)
{
    struct node_l1_keeper *keeper;
    char path[sizeof bed->archive + 96u];
    (void)snprintf(path, sizeof path, "%s/%.90s", bed->archive, name);
    cr_assert_eq(node_l1_keeper_new(&keeper, &bed->genesis, &cli.config, bed->database,
                                    bed->archive, &silent),
                 TD_OK);
    while (access(path, F_OK) != 0)
        pause_ms(10);
    node_l1_keeper_free(keeper);
}

Test(off_chain, a_node_from_a_snapshot_fetches_what_it_needs_to_take_the_tree_back)
{
    make_database(BATCHES, true);
    run_keeper("kept-off-chain");
    bed->withheld = 0;
    expect_era(2, TD_OK);
    cr_expect(has_tree());
}

Test(off_chain, a_replaced_database_is_rebuilt_with_the_kept_chunks)
{
    make_database(BATCHES, true);
    run_keeper("kept-off-chain");
    bed->withheld = 0;
    replaces = true;
    expect_rebuild("2", NODE_EXIT_OK, ".replaced-");
    cr_expect(has_tree());
}

Test(off_chain, a_replacement_begins_with_the_snapshot)
{
    make_database(BATCHES, true);
    replaces = true;
    source_flag = "--snapshot";
    expect_rebuild("2", NODE_EXIT_NO_INPUT, "this member offers none");
    source_flag = "--from";
    expect_rebuild("2", NODE_EXIT_OK, "after 2 batches");
}

/* The database is in rows now.  `aside` is the pattern of the old one's suffix, or NULL. */
static void expect_pages_followed(const char *aside)
{
    char name[sizeof bed->database + 32u];
    struct store_chain_reader *r;
    struct store_error error;
    glob_t found;
    cr_expect(has_tree());
    (void)snprintf(name, sizeof name, "%s*.pages", bed->database);
    cr_expect_eq(glob(name, 0, NULL, &found) == 0 ? found.gl_pathc : 0, aside != NULL);
    globfree(&found);
    if (aside == NULL)
        return;
    (void)snprintf(name, sizeof name, "%s%s", bed->database, aside);
    cr_assert_eq(glob(name, 0, NULL, &found), 0);
    cr_assert_eq(store_chain_inspect(&r, found.gl_pathv[0], NULL, &error), TD_OK);
    cr_expect_eq(node_chain_verify(r, &error), TD_OK, "%s", error.text);
    store_chain_reader_close(r);
    globfree(&found);
}

Test(off_chain, a_replaced_database_takes_its_page_log_along)
{
    make_database(BATCHES, true);
    rebuild_bed_convert(bed);
    replaces = true;
    expect_rebuild("2", NODE_EXIT_OK, ".replaced-");
    expect_pages_followed(".replaced-*[0-9]");
}

Test(off_chain, an_era_keeps_the_page_log_of_dropped_blocks)
{
    make_database(BATCHES, true);
    rebuild_bed_convert(bed);
    expect_era(3, TD_OK);
    expect_pages_followed(".dropped-*[0-9]");
}

Test(off_chain, an_era_continues_a_copy_of_a_converted_database_in_rows)
{
    make_database(2, true);
    rebuild_bed_convert(bed);
    expect_era(BATCHES, TD_OK);
    expect_pages_followed(NULL);
}

Test(off_chain, the_keeper_begins_anew_with_another_database)
{
    struct store_error error;
    expect_rebuild("4", NODE_EXIT_OK, "after 4 batches");
    run_keeper("kept-off-chain");
    cr_assert_eq(store_chain_remove(bed->database, &error), TD_OK);
    make_database(BATCHES, true);
    run_keeper("chunks");
}

Test(off_chain, the_keeper_goes_on_behind_pruned_logs_and_returns_after_a_restart)
{
    make_database(BATCHES, true);
    server.reads_left[0] = 0;
    run_keeper("chunks");
    server.reads_left[0] = UINT32_MAX;
    run_keeper("kept-off-chain");
    bed->withheld = 0;
    expect_era(2, TD_OK);
    cr_expect(has_tree());
}

Test(off_chain, the_keeper_returns_to_a_batch_whose_records_were_left_out)
{
    make_database(BATCHES, true);
    server.without_off_records = true;
    run_keeper("kept-off-chain");
    server.without_off_records = false;
    run_keeper("chunks");
}

Test(off_chain, a_copied_tree_takes_its_chunks_along_although_l1_fails)
{
    make_database(1, true);
    expect_rebuild("4", NODE_EXIT_OK, "after 4 batches");
    bed->withheld = 0;
    server.reads_left[1] = 1; /* for the first pass */
    expect_era(3, TD_OK);
    server.reads_left[1] = UINT32_MAX;
    bed->withheld = 1;
    expect_era(2, TD_OK);
    cr_expect(has_tree());
}

Test(off_chain, a_second_stream_on_l1_is_tried_five_times)
{
    make_database(2, true);
    server.fell_back = true;
    bed->withheld = 2;
    for (int i = 0; i < 4; i++)
        expect_era(3, TD_E_BUSY);
    expect_era(3, TD_OK);
    cr_expect_not(has_tree());
}

static enum td_error off_error;

static enum td_error fail_second_streams(void *self, struct node_l1_fetched *to)
{
    to->attested = to->off_chain;
    return to->off_chain ? off_error : bed->source.data(self, to);
}

Test(off_chain, a_lack_of_memory_is_transient_and_a_silent_committee_is_not)
{
    struct node_rebuild_options options = rebuild_bed_options(bed);
    struct node_rebuild_source source = bed->source;
    struct node_rebuild_result result;
    source.data = fail_second_streams;
    options.source = &source;
    off_error = TD_E_NOMEM;
    cr_expect(node_rebuild(&options, &result) == TD_OK && result.off_transient);
    off_error = TD_E_BUSY;
    cr_expect(node_rebuild(&options, &result) == TD_OK && result.lacks_off_tree &&
              !result.off_transient);
}

Test(off_chain, a_rebuild_tells_when_only_the_tree_is_left)
{
    expect_rebuild("4", NODE_EXIT_OK, "the state from L1 is complete");
}

Test(off_chain, members_are_not_asked_when_an_era_ends_but_when_the_next_begins)
{
    make_database(2, true);
    bed->withheld = 2;
    mark = (struct node_era_mark){.ended = true};
    expect_era(BATCHES, TD_OK);
    cr_expect_eq(server.refused, 0u);
    bed->withheld = 0;
    mark = (struct node_era_mark){.era = 1};
    expect_era(BATCHES, TD_OK);
    cr_expect(has_tree());
}

Test(off_chain, an_era_begins_although_the_copy_for_its_tree_fails)
{
    struct node_era_tip tip;
    struct store_error error;
    make_database(BATCHES, false);
    mark = (struct node_era_mark){.ended = true};
    expect_era(BATCHES, TD_OK);
    server.reads_left[BATCHES - 1u] = 0;
    mark = (struct node_era_mark){.era = 1};
    expect_era(BATCHES, TD_OK);
    cr_assert_eq(node_era_tip_read(&tip, &bed->genesis, bed->database, &error), TD_OK);
    cr_expect(tip.mark.era == 1u && !tip.mark.ended && tip.lacks_off_tree);
}

/* A swap removes this file just before it closes the database. */
static char past[sizeof bed->database + 8u];

static void *close_late(void *reader)
{
    while (access(past, F_OK) == 0)
        pause_ms(1);
    pause_ms(50);
    store_chain_reader_close(reader);
    return NULL;
}

static void expect_era_beside_a_reader(void)
{
    struct store_chain_reader *reader;
    struct store_error error;
    pthread_t thread;
    cr_assert_eq(
        store_chain_reader_open(&reader, bed->database, &bed->genesis.genesis_hash, &error), TD_OK);
    expect_era(BATCHES, TD_E_BUSY);
    (void)snprintf(past, sizeof past, "%s.past", bed->database);
    cr_assert(td_file_replace(past, 0644, NULL, 0) == 0 &&
              pthread_create(&thread, NULL, close_late, reader) == 0);
    expect_era(BATCHES, TD_OK);
    pthread_join(thread, NULL);
}

Test(era, returns_public_transactions_once_and_no_decrypted_one, .init = begin, .fini = end)
{
    const struct td_bytes entries[] = {td_bytes_of("\x7d\x03\x02", 3), td_bytes_of("a", 1),
                                       td_bytes_of("b", 1), td_bytes_of("x", 1)};
    char path[sizeof bed->database + sizeof NODE_ERA_RETURNING];
    size_t len;
    make_database(BATCHES, true);
    add_own_block(entries, 4);
    expect_era_beside_a_reader();
    (void)snprintf(path, sizeof path, "%s" NODE_ERA_RETURNING, bed->database);
    uint8_t *returned = td_file_read(path, 64, &len);
    cr_expect(returned != NULL &&
              td_bytes_eq(td_bytes_of(returned, len), td_bytes_of("\0\0\0\1x", 5)));
    free(returned);
}
