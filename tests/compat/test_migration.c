/* A chain database of release 0.1 on a disk that fails at each operation of its migration in turn.
 * The next start must finish it, and come to the state that the old blocks commit to. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "chain/blocks/chain.h"
#include "tests/storage/fault_vfs.h"

#define DATABASE "testnet/n0/data/chain.db"

static char folder[] = "/tmp/migration-XXXXXX";
static struct node_genesis genesis;
static uint8_t image[1u << 20];
static size_t image_len;
static uint64_t reports, last_done, last_all;

static void set_up(void)
{
    struct node_genesis_error why;
    cr_assert_not_null(mkdtemp(folder));
    cr_assert_eq(setenv("FOLDER", folder, 1), 0);
    /* NOLINTNEXTLINE(cert-env33-c): a fixed command */
    cr_assert_eq(system("tar -xJf '" TD_FIXTURES "/network/network.tar.xz' -C \"$FOLDER\""), 0);
    char path[96];
    snprintf(path, sizeof path, "%s/testnet/n0/genesis.json", folder);
    cr_assert_eq(node_genesis_load(&genesis, path, &why), TD_OK, "%s", why.text);
    snprintf(path, sizeof path, "%s/" DATABASE, folder);
    FILE *f = fopen(path, "rb");
    cr_assert_not_null(f);
    image_len = fread(image, 1, sizeof image, f);
    cr_assert(fclose(f) == 0 && image_len < sizeof image);
}

static void tear_down(void)
{
    fault_vfs_reset();
    node_genesis_free(&genesis);
    cr_assert_eq(system("rm -r \"$FOLDER\""), 0); /* NOLINT(cert-env33-c) */
}

TestSuite(migration, .init = set_up, .fini = tear_down);

static const char *database(void)
{
    static char path[96];
    snprintf(path, sizeof path, "%s/" DATABASE, folder);
    return path;
}

static void progress(void *ctx, uint64_t done, uint64_t all)
{
    (void)ctx;
    reports++;
    last_done = done;
    last_all = all;
}

static enum td_error count_row(void *count, struct td_bytes key, struct td_bytes value)
{
    (void)key, (void)value;
    ++*(uint32_t *)count;
    return TD_OK;
}

/* Opening compares the root with the last block's; `verify` also hashes every leaf. */
static enum td_error start(bool verify, struct store_error *why)
{
    const struct store_chain_options store = {.genesis = genesis.genesis_hash};
    const struct node_chain_options options = {
        .genesis = &genesis, .cache_bytes = 1u << 16, .progress = progress};
    struct store_chain *writer = NULL;
    struct store_chain_reader *reader = NULL;
    struct node_chain *chain = NULL;
    uint32_t old_rows = 0;
    enum td_error err = store_chain_open(&writer, database(), &store, why);
    if (err == TD_OK)
        err = store_chain_reader_open(&reader, database(), &store.genesis, why);
    if (err == TD_OK)
        err = node_chain_open(&chain, &options, writer, reader, why);
    if (err == TD_OK && verify) {
        cr_assert_gt(node_chain_executed(chain), 100);
        cr_assert_eq(store_chain_scan(reader, STORE_CHAIN_LEAVES, count_row, &old_rows), TD_OK);
        cr_assert_eq(old_rows, 0);
        err = node_chain_verify(reader, why);
    }
    node_chain_close(chain);
    store_chain_reader_close(reader);
    store_chain_close(writer);
    return err;
}

Test(migration, the_old_file_can_be_checked_backed_up_and_restored_before_it)
{
    struct store_chain_reader *r;
    struct store_error why;
    char copy[96], restored[96];
    snprintf(copy, sizeof copy, "%s/copy.db", folder);
    snprintf(restored, sizeof restored, "%s/restored.db", folder);
    cr_assert_eq(store_chain_reader_open(&r, database(), &genesis.genesis_hash, &why), TD_OK);
    cr_expect_eq(store_chain_check(r, NULL, NULL, &why), TD_OK, "%s", why.text);
    cr_expect_eq(node_chain_verify(r, &why), TD_OK, "%s", why.text);
    cr_expect_eq(store_chain_backup(r, copy, &why), TD_OK, "%s", why.text);
    store_chain_reader_close(r);
    cr_expect_eq(store_chain_restore(copy, restored, NULL, &why), TD_OK, "%s", why.text);
}

Test(migration, it_reports_progress_and_happens_once)
{
    struct store_error why;
    cr_assert_eq(start(true, &why), TD_OK, "%s", why.text);
    cr_expect(reports >= 2 && last_all > 0 && last_done == last_all);
    reports = 0;
    cr_assert_eq(start(true, &why), TD_OK, "%s", why.text);
    cr_expect_eq(reports, 0);
}

Test(migration, it_survives_a_failure_at_any_operation)
{
    static const enum fault_kind kinds[] = {FAULT_STOP, FAULT_TEAR, FAULT_EIO, FAULT_FULL};
    struct store_error why;
    uint32_t failed = 0;
    fault_vfs_install();
    fault_vfs_add(database(), image, image_len);
    fault_vfs_arm(FAULT_NONE, 0);
    cr_assert_eq(start(false, &why), TD_OK, "%s", why.text);
    const uint64_t operations = fault_vfs_operations();
    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++)
        for (uint64_t at = 1; at <= operations; at++) {
            fault_vfs_reset();
            fault_vfs_add(database(), image, image_len);
            fault_vfs_arm(kinds[k], at);
            failed += start(false, &why) != TD_OK ? 1u : 0u;
            if (kinds[k] == FAULT_TEAR)
                fault_vfs_power_loss(at);
            else
                fault_vfs_restart();
            cr_assert_eq(start(true, &why), TD_OK, "kind %zu, operation %llu: %s", k,
                         (unsigned long long)at, why.text);
        }
    cr_expect_gt(failed, 100, "the faults hit the migration");
}
