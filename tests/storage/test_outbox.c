/* storage/outbox: what was signed for L1 survives, once each, for one account.
 * Method: one intent from start to end across openings; every way of being refused; damage; a disk
 * whose writes fail. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "storage/outbox.h"
#include "tests/storage/chain_folder.h"
#include "tests/storage/fault_vfs.h"

static struct store_error e;
static const struct store_outbox_owner OWNER = {.account = {{1, 2, 3}}, .chain_id = 5};

static struct store_outbox *open_box(void)
{
    struct store_outbox *o;
    cr_assert_eq(store_outbox_open(&o, chain_folder_file("l1.db"), &OWNER, &e), TD_OK, "%s",
                 e.text);
    return o;
}

static uint64_t add(struct store_outbox *o, const char *key, uint64_t after, enum td_error want)
{
    uint64_t id;
    struct store_intent in = {.after = after, .kind = 1};
    snprintf(in.key, sizeof in.key, "%s", key);
    cr_assert_eq(store_outbox_add(o, &in, td_bytes_of_text(key), &id, &e), want, "%s", e.text);
    return id;
}

static void put(struct store_outbox *o, uint64_t nonce, uint32_t variant, uint64_t intent)
{
    struct store_outbox_tx tx = {.nonce = nonce,
                                 .variant = variant,
                                 .intent = intent,
                                 .cap = 10 + variant,
                                 .tip = 2,
                                 .blob = 3,
                                 .hash = hash_of(1, nonce)};
    cr_assert_eq(store_outbox_put_tx(o, &tx, &e), TD_OK, "%s", e.text);
}

Test(storage_outbox, nothing_is_kept_in_a_removed_file, .init = chain_folder_make,
     .fini = chain_folder_remove)
{
    static const char *const NAMES[] = {"l1.db-wal", "l1.db"};
    for (uint32_t i = 0; i < 2; i++) {
        struct store_outbox *o = open_box();
        const struct store_outbox_tx tx = {.nonce = i, .intent = add(o, NAMES[i], 0, TD_OK)};
        cr_assert_eq(remove(chain_folder_file(NAMES[i])), 0);
        cr_expect_eq(store_outbox_put_tx(o, &tx, &e), TD_E_IO, "%s", NAMES[i]);
        cr_expect_not_null(strstr(e.text, "removed or replaced"), "%s", e.text);
        store_outbox_close(o);
    }
}

Test(storage_outbox, an_intent_from_start_to_end, .init = chain_folder_make,
     .fini = chain_folder_remove)
{
    struct store_intent in[4];
    struct store_outbox_tx txs[8];
    struct td_bytes content;
    size_t count;
    uint64_t nonce = 7;
    struct store_outbox *o = open_box();
    uint64_t first = add(o, "commit 1", 0, TD_OK), second = add(o, "prove 1", first, TD_OK);
    cr_assert(first > 0 && second > first);
    cr_assert_eq(add(o, "commit 1", 0, TD_E_EXISTS), first);
    put(o, 7, 0, first);
    put(o, 7, 1, first);
    put(o, 8, 0, second);
    store_outbox_close(o);

    o = open_box();
    cr_assert_eq(store_outbox_open_intents(o, 0, in, 4, &count, &e), TD_OK);
    cr_assert(count == 2 && in[0].id == first && in[1].after == first && in[1].kind == 1);
    cr_assert_str_eq(in[1].key, "prove 1");
    cr_assert_eq(store_outbox_txs(o, 7, 1, txs, 8, &count, &e), TD_OK);
    cr_assert(count == 2 && txs[0].variant == 1 && txs[0].cap == 11 && txs[0].tip == 2 &&
              txs[0].blob == 3 && txs[1].nonce == 8 && txs[1].intent == second);
    struct td_hash hash = hash_of(1, 8);
    cr_assert(td_hash_eq(&txs[1].hash, &hash));
    cr_assert_eq(store_outbox_content(o, first, arena_of_test(), &content, &e), TD_OK);
    cr_assert(td_bytes_eq(content, td_bytes_of_text("commit 1")));

    in[0].outcome = 3;
    in[0].tx = hash;
    in[0].block = 99;
    in[0].gas = 21000;
    cr_assert_eq(store_outbox_finish(o, &in[0], &nonce, &e), TD_OK, "%s", e.text);
    cr_assert_eq(store_outbox_content(o, first, arena_of_test(), &content, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_outbox_free(o, 8, &e), TD_OK);
    cr_assert(store_outbox_txs(o, 0, 0, txs, 8, &count, &e) == TD_OK && count == 0);
    store_outbox_close(o);

    o = open_box();
    cr_assert_eq(store_outbox_find(o, "commit 1", in, &e), TD_OK);
    cr_assert(in->id == first && in->outcome == 3 && in->block == 99 && in->gas == 21000 &&
              td_hash_eq(&in->tx, &hash));
    cr_assert_eq(store_outbox_find(o, "commit 2", in, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_outbox_get(o, 77, in, &e), TD_E_NOTFOUND);
    store_outbox_close(o);
}

Test(storage_outbox, belongs_to_one_account_and_one_process, .init = chain_folder_make,
     .fini = chain_folder_remove)
{
    struct store_outbox *o = open_box(), *other;
    struct store_outbox_owner owner = OWNER;
    const char *path = chain_folder_file("l1.db");
    cr_assert_eq(store_outbox_open(&other, path, &OWNER, &e), TD_E_BUSY);
    store_outbox_close(o);
    owner.chain_id++;
    cr_assert_eq(store_outbox_open(&other, path, &owner, &e), TD_E_RANGE);
    owner = OWNER;
    owner.account.b[0]++;
    cr_assert_eq(store_outbox_open(&other, path, &owner, &e), TD_E_RANGE);
    cr_assert(other == NULL && strstr(e.text, "another account") != NULL);
    cr_assert_eq(store_outbox_open(&other, chain_path, &OWNER, &e), TD_OK, "a new file");
    store_outbox_close(other);
}

Test(storage_outbox, keeps_the_newest_of_what_is_finished, .init = chain_folder_make,
     .fini = chain_folder_remove)
{
    struct store_outbox *o = open_box();
    struct store_intent in = {.outcome = 1};
    uint64_t open = add(o, "open", 0, TD_OK);
    char sql[300];
    sqlite3 *db;
    store_outbox_close(o);
    snprintf(sql, sizeof sql,
             "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < %u)"
             " INSERT INTO intents(key, after, kind, outcome, tx, block, gas)"
             " SELECT i, 0, 0, 1, zeroblob(32), 0, 0 FROM n",
             STORE_OUTBOX_KEPT);
    cr_assert_eq(sqlite3_open(chain_folder_file("l1.db"), &db), SQLITE_OK);
    cr_assert_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK, "%s", sqlite3_errmsg(db));
    sqlite3_close(db);
    o = open_box();
    in.id = add(o, "last", 0, TD_OK);
    cr_assert_eq(store_outbox_finish(o, &in, NULL, &e), TD_OK, "%s", e.text);
    cr_assert_eq(store_outbox_find(o, "1", &in, &e), TD_E_NOTFOUND);
    cr_assert_eq(store_outbox_find(o, "2", &in, &e), TD_OK);
    cr_assert_eq(store_outbox_get(o, open, &in, &e), TD_OK);
    store_outbox_close(o);
}

Test(storage_outbox, damage_is_found, .init = chain_folder_make, .fini = chain_folder_remove)
{
    struct store_outbox *o = open_box();
    struct td_bytes content;
    sqlite3 *db;
    uint64_t id = add(o, "content", 0, TD_OK);
    store_outbox_close(o);
    cr_assert_eq(sqlite3_open(chain_folder_file("l1.db"), &db), SQLITE_OK);
    cr_assert_eq(sqlite3_exec(db, "UPDATE contents SET bytes = x'00'", NULL, NULL, NULL),
                 SQLITE_OK);
    sqlite3_close(db);
    o = open_box();
    cr_assert_eq(store_outbox_content(o, id, arena_of_test(), &content, &e), TD_E_CORRUPT);
    store_outbox_close(o);
}

/* ---- a disk that fails */

#define STEPS 5u

/* Steps 1 .. STEPS, each one call; how many were acknowledged. */
static uint32_t workload(const char *path)
{
    struct store_outbox *o;
    struct store_intent in = {.key = "one", .outcome = 0};
    struct store_outbox_tx tx = {.nonce = 7, .intent = 1};
    uint64_t id, nonce = 7;
    uint32_t done = 0;
    if (store_outbox_open(&o, path, &OWNER, &e) != TD_OK)
        return 0;
    done += store_outbox_add(o, &in, bytes_of(1, 1, 9000), &id, &e) == TD_OK;
    done += store_outbox_put_tx(o, &tx, &e) == TD_OK;
    tx.variant = 1;
    done += store_outbox_put_tx(o, &tx, &e) == TD_OK;
    in.id = 1;
    in.outcome = 1;
    done += store_outbox_finish(o, &in, &nonce, &e) == TD_OK;
    snprintf(in.key, sizeof in.key, "two");
    done += store_outbox_add(o, &in, bytes_of(1, 2, 9000), &id, &e) == TD_OK;
    store_outbox_close(o);
    return done;
}

/* The step after which the file looks like this. */
static uint32_t step_of(const char *path, bool is_killed)
{
    struct store_outbox *o;
    struct store_intent in[2];
    struct store_outbox_tx txs[4];
    size_t open, signed_count;
    cr_assert_eq(store_outbox_open(&o, path, &OWNER, &e), TD_OK, "%s", e.text);
    cr_assert_eq(store_outbox_open_intents(o, 0, in, 2, &open, &e), TD_OK, "%s", e.text);
    cr_assert_eq(store_outbox_txs(o, 0, 0, txs, 4, &signed_count, &e), TD_OK, "%s", e.text);
    bool finished = store_outbox_get(o, 1, &in[1], &e) == TD_OK && in[1].outcome == 1;
    fault_vfs_arm(is_killed ? FAULT_STOP : FAULT_NONE, is_killed);
    store_outbox_close(o);
    fault_vfs_arm(FAULT_NONE, 0);
    cr_assert(!finished || signed_count == 0, "half a step");
    return finished ? 4 + (uint32_t)open : (uint32_t)(open + signed_count);
}

/* The next process sends what it finds, even if its predecessor never synced that. */
Test(storage_outbox, what_a_second_process_has_read_is_durable, .init = chain_folder_make,
     .fini = chain_folder_remove)
{
    const char *path = chain_folder_file("l1.db");
    fault_vfs_install();
    fault_vfs_reset();
    fault_vfs_arm(FAULT_NONE, 0);
    cr_assert_eq(workload(path), STEPS, "%s", e.text);
    for (uint64_t at = fault_vfs_operations(); at > 0; at--) {
        fault_vfs_reset();
        fault_vfs_arm(FAULT_STOP, at);
        workload(path);
        fault_vfs_arm(FAULT_NONE, 0);
        fault_vfs_restart();
        const uint32_t read = step_of(path, true);
        fault_vfs_power_loss(at);
        cr_assert_eq(step_of(path, false), read, "killed at operation %u", (unsigned)at);
    }
}

/* Returns false if that operation has not failed the first intent. */
static bool outlasts_eviction(uint64_t at, uint64_t read)
{
    struct store_intent lost = {.key = "lost"}, kept = {.key = "kept"}, found;
    uint64_t id;
    fault_vfs_reset();
    struct store_outbox *o = open_box();
    fault_vfs_arm(FAULT_LOST, at);
    const bool has_failed = store_outbox_add(o, &lost, bytes_of(1, 1, 90), &id, &e) != TD_OK;
    fault_vfs_arm(FAULT_STOP, 1);
    store_outbox_close(o);
    fault_vfs_restart();
    fault_vfs_evict(read);
    o = open_box();
    fault_vfs_evict(0);
    cr_assert_eq(store_outbox_add(o, &kept, bytes_of(1, 2, 90), &id, &e), TD_OK, "%s", e.text);
    fault_vfs_arm(FAULT_STOP, 1);
    store_outbox_close(o);
    fault_vfs_power_loss(0);
    o = open_box();
    cr_assert_eq(store_outbox_get(o, id, &found, &e), TD_OK, "read %u", (unsigned)read);
    cr_assert_str_eq(found.key, kept.key);
    store_outbox_close(o);
    return has_failed;
}

/* A failed sync leaves an intent that the next process reads.  The system may drop it any time. */
Test(storage_outbox, pages_of_a_failed_sync_may_be_evicted_during_the_start,
     .init = chain_folder_make, .fini = chain_folder_remove)
{
    uint64_t at = 1;
    fault_vfs_install();
    for (; outlasts_eviction(at, 0); at++)
        for (uint64_t read = 1; read <= 60; read++)
            cr_assert(outlasts_eviction(at, read));
    cr_assert_gt(at, 3, "the faults hit the intent");
}

static sqlite3 *connect_to(const char *path, const char *sql)
{
    sqlite3 *db;
    cr_assert_eq(sqlite3_open(path, &db), SQLITE_OK);
    cr_assert_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK, "%s", sqlite3_errmsg(db));
    return db;
}

/* A reader lets one checkpoint copy only a part of the log, without a sync.  The next one copies
 * the rest, and its sync fails.  A third would then copy only the rest again. */
Test(storage_outbox, a_log_is_not_emptied_after_a_failed_sync_of_its_database,
     .init = chain_folder_make, .fini = chain_folder_remove)
{
    const char *path = chain_folder_file("l1.db"), *copy = "PRAGMA wal_checkpoint(TRUNCATE)";
    fault_vfs_install();
    for (uint64_t at = 1, is_over = false; !is_over; at++) {
        fault_vfs_reset();
        sqlite3 *db = connect_to(path, "PRAGMA synchronous = EXTRA; PRAGMA journal_mode = WAL;"
                                       "CREATE TABLE a(x); CREATE TABLE b(x);"
                                       "PRAGMA wal_checkpoint(TRUNCATE); INSERT INTO a VALUES (1)");
        sqlite3 *reader = connect_to(path, "BEGIN; SELECT * FROM a");
        cr_assert_eq(
            sqlite3_exec(db, "INSERT INTO b VALUES (1); PRAGMA wal_checkpoint", NULL, NULL, NULL),
            SQLITE_OK);
        sqlite3_close(reader);
        fault_vfs_arm(FAULT_LOST, at);
        is_over = sqlite3_exec(db, copy, NULL, NULL, NULL) == SQLITE_OK;
        (void)sqlite3_exec(db, copy, NULL, NULL, NULL);
        sqlite3_close(db);
        fault_vfs_arm(FAULT_NONE, 0);
        fault_vfs_power_loss(3);
        db = connect_to(path, "DELETE FROM a WHERE x = 1");
        cr_assert_eq(sqlite3_changes(db), 1, "operation %u", (unsigned)at);
        sqlite3_close(db);
    }
}

/* As fill_log in test_guard.c. */
static bool fill_log(uint64_t fails, uint64_t *last)
{
    enum td_error err = TD_OK;
    fault_vfs_reset();
    struct store_outbox *o = open_box();
    const size_t size = fault_vfs_size(chain_folder_file("l1.db"));
    fault_vfs_arm(FAULT_EIO, fails);
    for (uint64_t n = 1; err == TD_OK && fault_vfs_size(chain_folder_file("l1.db")) == size; n++)
        err = store_outbox_put_anchor(o, &(struct store_outbox_anchor){.number = n}, &e);
    *last = fault_vfs_operations();
    store_outbox_close(o);
    return err == TD_OK;
}

Test(storage_outbox, a_failed_sync_of_the_database_fails_the_write, .init = chain_folder_make,
     .fini = chain_folder_remove)
{
    uint64_t sync;
    fault_vfs_install();
    cr_assert(fill_log(0, &sync));
    cr_expect_not(fill_log(sync, &sync));
}

Test(storage_outbox, power_loss_at_every_write, .init = chain_folder_make,
     .fini = chain_folder_remove)
{
    static const enum fault_kind KINDS[] = {FAULT_STOP, FAULT_TEAR, FAULT_EIO, FAULT_FULL};
    const char *path = chain_folder_file("l1.db");
    fault_vfs_install();
    fault_vfs_reset();
    fault_vfs_arm(FAULT_NONE, 0);
    cr_assert_eq(workload(path), STEPS, "%s", e.text);
    uint64_t operations = fault_vfs_operations();
    cr_assert_gt(operations, 10);
    for (size_t kind = 0; kind < 4; kind++)
        for (uint64_t at = 1; at <= operations; at++) {
            fault_vfs_reset();
            fault_vfs_arm(KINDS[kind], at);
            uint32_t done = workload(path);
            fault_vfs_arm(FAULT_NONE, 0);
            fault_vfs_power_loss(at);
            uint32_t found = step_of(path, false);
            cr_assert(found == done || found == done + 1,
                      "kind %zu, write %lu: %u steps acknowledged, %u there", kind, at, done,
                      found);
        }
}
