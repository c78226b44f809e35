/* The chain database's writer: what is put, dropped and pruned. */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "storage/chain_writer.h"

/* How a row meets another of the same key, where it is not to replace it. */
static const char *conflict_of(enum store_table table)
{
    if (table == STORE_HEADERS || table == STORE_BLOCKS || table == STORE_LOGS ||
        table == STORE_KEYS || table == STORE_OFF_KEYS)
        return "DO NOTHING";
    if (table == STORE_SEEN)
        return "(root) DO UPDATE SET height = excluded.height, sum = excluded.sum"
               " WHERE excluded.height > height";
    return NULL;
}

static int prepare_put(struct store_chain *c, enum store_table table)
{
    char sql[320];
    const struct store_table_info *t = &STORE_TABLES[table];
    const char *conflict = conflict_of(table);
    size_t cells = strlen(t->kinds);
    /* Certificates of kind 0 fill their pages; the others, most of which soon go, lie apart. */
    if (table == STORE_CERTS)
        return sqlite3_prepare_v3(
            c->db,
            "INSERT OR REPLACE INTO certs(rowid, kind, number, bytes, sum) VALUES (CASE ?1 WHEN 0"
            " THEN NULL ELSE min(0, ifnull((SELECT min(rowid) FROM certs), 0)) - 1 END,"
            " ?1, ?2, ?3, ?4)",
            -1, SQLITE_PREPARE_PERSISTENT, &c->statements[STORE_W_PUT + table], NULL);
    int len = snprintf(sql, sizeof sql, "INSERT %sINTO %s(%s, sum) VALUES (?1",
                       conflict == NULL ? "OR REPLACE " : "", t->name, t->columns);
    for (size_t i = 2; i <= cells + 1u; i++)
        len += snprintf(sql + len, sizeof sql - (size_t)len, ", ?%zu", i);
    len += snprintf(sql + len, sizeof sql - (size_t)len, ")%s%s",
                    conflict == NULL ? "" : " ON CONFLICT ", conflict == NULL ? "" : conflict);
    TD_ASSERT((size_t)len < sizeof sql);
    return sqlite3_prepare_v3(c->db, sql, -1, SQLITE_PREPARE_PERSISTENT,
                              &c->statements[STORE_W_PUT + table], NULL);
}

int store_writer_prepare(struct store_chain *c)
{
    static const char *const texts[STORE_W_PUT] = {
        [STORE_W_BEGIN] = "BEGIN IMMEDIATE",
        [STORE_W_COMMIT] = "COMMIT",
        [STORE_W_DROP_ITEM] = "DELETE FROM items WHERE item = ?1",
        [STORE_W_DROP_HEADERS] = "DELETE FROM headers WHERE (epoch, round) <= (?1, ?2)",
        [STORE_W_DROP_PAYLOADS] =
            "DELETE FROM payloads WHERE root IN (SELECT root FROM seen WHERE height <= ?1)"
            " AND NOT EXISTS (SELECT 1 FROM blocks WHERE payload_root = payloads.root"
            " AND " STORE_NAMES_PAYLOAD ")",
        [STORE_W_DROP_SEEN] = "DELETE FROM seen WHERE height <= ?1",
        [STORE_W_DROP_BLOCK] = "DELETE FROM blocks WHERE height = ?1",
        [STORE_W_DROP_CERT] = "DELETE FROM certs WHERE kind = ?1 AND number = ?2",
        [STORE_W_DROP_REDO] = "DELETE FROM redo WHERE height <= ?1",
        [STORE_W_PRUNE_PAYLOAD] = "DELETE FROM payloads WHERE root = ?1"
                                  " AND NOT EXISTS (SELECT 1 FROM blocks WHERE payload_root = ?1"
                                  " AND " STORE_NAMES_PAYLOAD ")"
                                  " AND NOT EXISTS (SELECT 1 FROM seen WHERE root = ?1)",
        [STORE_W_PRUNE_EXECUTED] = "DELETE FROM executed WHERE height = ?1",
        [STORE_W_PRUNE_RECEIPTS] = "DELETE FROM receipts WHERE height = ?1",
        [STORE_W_PRUNE_TXS] = "DELETE FROM txs WHERE height = ?1",
        [STORE_W_PRUNE_LOGS] = "DELETE FROM logs WHERE height = ?1",
    };
    int rc = SQLITE_OK;
    for (size_t i = 0; i < STORE_W_PUT && rc == SQLITE_OK; i++)
        if (texts[i] != NULL)
            rc = sqlite3_prepare_v3(c->db, texts[i], -1, SQLITE_PREPARE_PERSISTENT,
                                    &c->statements[i], NULL);
    if (rc == SQLITE_OK)
        rc = store_sql_select(c->db, &c->statements[STORE_W_FIND_BLOCK], STORE_BLOCKS,
                              "WHERE height = ?1");
    if (rc == SQLITE_OK)
        rc = store_sql_select(c->db, &c->statements[STORE_W_PRUNE_NEXT], STORE_BLOCKS,
                              "WHERE height < ?1 ORDER BY height LIMIT 1");
    for (int t = STORE_META; t < STORE_OFF_ITEMS && rc == SQLITE_OK; t++)
        rc = prepare_put(c, (enum store_table)t);
    return rc;
}

void store_writer_finalize(struct store_chain *c)
{
    for (size_t i = 0; i < STORE_W_END; i++)
        sqlite3_finalize(c->statements[i]);
}

void store_writer_fail(struct store_chain *c, int rc)
{
    if (c->failed != TD_OK)
        return;
    c->failed = store_sql_fail(&c->why, c->path, c->db, rc);
    c->full = store_sql_full(rc);
}

static void refuse(struct store_chain *c, enum td_error err, const char *why)
{
    if (c->failed == TD_OK)
        c->failed = store_fail(&c->why, err, c->path, "%s", why);
}

/* Whether this call may write at all. */
static void put_row(struct store_chain *c, enum store_table table, const struct store_cell *cells)
{
    table = store_table_selected(table, c->off);
    sqlite3_stmt *q = c->statements[STORE_W_PUT + table];
    if (!going(c))
        return;
    const char *kinds = STORE_TABLES[table].kinds;
    for (size_t i = 0; kinds[i] != '\0'; i++)
        if (cells[i].bytes.len > STORE_CHAIN_BYTES_MAX) {
            refuse(c, TD_E_LIMIT, "a row is larger than 64 MiB");
            return;
        }
    int rc = store_row_bind(q, table, cells);
    if (rc == SQLITE_OK)
        rc = store_sql_finish(q);
    if (rc != SQLITE_OK)
        store_writer_fail(c, rc);
}

/* As put_row, with cells[which] packed where that makes it smaller. */
static void put_packed(struct store_chain *c, enum store_table table, struct store_cell *cells,
                       size_t which)
{
    uint8_t room[STORE_PACK_BYTES];
    cells[0].packed = store_pack(&cells[which].bytes, room);
    put_row(c, table, cells);
}

/* IGNORE cannot abort half-way, so SQLite keeps no journal of the statement's pages. */
static int prepare_many(sqlite3 *db, sqlite3_stmt **q, const struct store_table_info *t)
{
    sqlite3_str *sql = sqlite3_str_new(db);
    sqlite3_str_appendf(sql, "INSERT OR IGNORE INTO %s(%s, sum) VALUES ", t->name, t->columns);
    for (uint32_t row = 0; row < STORE_HELD_ROWS; row++) {
        sqlite3_str_appendall(sql, row == 0 ? "(" : ", (");
        for (const char *kind = t->kinds; *kind != '\0'; kind++)
            sqlite3_str_appendall(sql, "?, ");
        sqlite3_str_appendall(sql, "?)");
    }
    char *text = sqlite3_str_finish(sql);
    const int rc = text == NULL
                       ? SQLITE_NOMEM
                       : sqlite3_prepare_v3(db, text, -1, SQLITE_PREPARE_PERSISTENT, q, NULL);
    sqlite3_free(text);
    return rc;
}

/* Returns whether all held rows were new; if not, the table's own rule must settle the others. */
static bool put_many(struct store_chain *c)
{
    const struct store_held *h = &c->held;
    sqlite3_stmt **q = &c->statements[h->table == STORE_TXS ? STORE_W_MANY_TXS : STORE_W_MANY_LOGS];
    int rc = *q == NULL ? prepare_many(c->db, q, &STORE_TABLES[h->table]) : SQLITE_OK;
    for (uint32_t i = 0; i < STORE_HELD_ROWS && rc == SQLITE_OK; i++)
        rc = store_row_bind_at(*q, i, h->table, h->rows[i]);
    if (rc == SQLITE_OK)
        rc = store_sql_finish(*q);
    if (rc != SQLITE_OK)
        store_writer_fail(c, rc);
    return sqlite3_changes(c->db) == (int)STORE_HELD_ROWS;
}

void store_writer_flush(struct store_chain *c)
{
    struct store_held *h = &c->held;
    if (h->count < STORE_HELD_ROWS || !going(c) || !put_many(c))
        for (uint32_t i = 0; i < h->count; i++)
            put_row(c, h->table, h->rows[i]);
    h->count = 0;
}

/* Returns the index of one more held row, which the caller fills. */
static uint32_t hold(struct store_chain *c, enum store_table table)
{
    TD_ASSERT(c->open || c->dead);
    if (c->held.table != table || c->held.count == STORE_HELD_ROWS)
        store_writer_flush(c);
    c->held.table = table;
    return c->held.count++;
}

void store_writer_run(struct store_chain *c, const char *sql)
{
    store_writer_flush(c);
    const int rc = going(c) ? store_sql_run(c->db, sql) : SQLITE_OK;
    if (rc != SQLITE_OK)
        store_writer_fail(c, rc);
}

int64_t store_writer_number(struct store_chain *c, const char *sql)
{
    int64_t number = 0;
    store_writer_flush(c);
    const int rc = going(c) ? store_sql_number(c->db, sql, &number) : SQLITE_OK;
    if (rc != SQLITE_OK)
        store_writer_fail(c, rc);
    return number;
}

void store_writer_put_meta(struct store_chain *c, enum store_meta number, struct td_bytes bytes)
{
    const struct store_cell row[] = {store_cell_number(number), store_cell_bytes(bytes)};
    put_row(c, STORE_META, row);
}

/* Run a statement of up to two parameters. */
static void run(struct store_chain *c, enum store_statement statement, const char *kinds,
                struct store_cell first, struct store_cell second)
{
    sqlite3_stmt *q = c->statements[statement];
    const struct store_cell cells[] = {first, second};
    int rc = SQLITE_OK;
    store_writer_flush(c);
    if (!going(c))
        return;
    for (int i = 0; kinds[i] != '\0' && rc == SQLITE_OK; i++)
        rc = store_cell_bind(q, i + 1, kinds[i], &cells[i]);
    if (rc == SQLITE_OK)
        rc = store_sql_finish(q);
    if (rc != SQLITE_OK)
        store_writer_fail(c, rc);
}

/* "up to this height" may say "all". */
static struct store_cell height_at_most(uint64_t height)
{
    return store_cell_number(height < (uint64_t)INT64_MAX ? height : (uint64_t)INT64_MAX);
}

static const struct store_cell NONE = {.number = 0};

void store_chain_put_item(struct store_chain *c, uint32_t item, struct td_bytes bytes)
{
    TD_ASSERT(item < STORE_CHAIN_ITEMS && (bytes.len > 0 || !c->off));
    if (bytes.len == 0) {
        run(c, STORE_W_DROP_ITEM, "i", store_cell_number(item), NONE);
        return;
    }
    const struct store_cell row[] = {store_cell_number(item), store_cell_bytes(bytes)};
    put_row(c, STORE_ITEMS, row);
}

void store_chain_put_header(struct store_chain *c, const struct td_hash *hash, uint64_t epoch,
                            uint64_t round, struct td_bytes header)
{
    const struct store_cell row[] = {store_cell_number(epoch), store_cell_number(round),
                                     store_cell_hash(hash), store_cell_bytes(header)};
    put_row(c, STORE_HEADERS, row);
}

void store_chain_drop_headers(struct store_chain *c, uint64_t epoch, uint64_t round)
{
    run(c, STORE_W_DROP_HEADERS, "uu", store_cell_number(epoch), store_cell_number(round));
}

void store_chain_put_payload(struct store_chain *c, const struct td_hash *root, uint64_t height,
                             struct td_bytes payload)
{
    const struct store_cell row[] = {store_cell_hash(root), store_cell_bytes(payload)};
    const struct store_cell seen[] = {store_cell_hash(root), store_cell_number(height)};
    put_row(c, STORE_PAYLOADS, row);
    put_row(c, STORE_SEEN, seen);
}

void store_chain_drop_payloads(struct store_chain *c, uint64_t height)
{
    struct store_cell last = height_at_most(height);
    run(c, STORE_W_DROP_PAYLOADS, "i", last, NONE);
    run(c, STORE_W_DROP_SEEN, "i", last, NONE);
}

/* Nothing was inserted: the same block again, or another one at its height. */
static void expect_block(struct store_chain *c, uint64_t height, const struct td_hash *hash)
{
    sqlite3_stmt *q = c->statements[STORE_W_FIND_BLOCK];
    struct store_cell cells[STORE_CELLS_MAX], key = store_cell_number(height);
    int rc = store_cell_bind(q, 1, 'i', &key);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(q);
    if (rc == SQLITE_ROW) {
        if (store_row_read(q, STORE_BLOCKS, cells) != TD_OK)
            refuse(c, TD_E_CORRUPT, "a final block's row is damaged");
        else if (memcmp(cells[1].bytes.ptr, hash->b, TD_HASH_BYTES) != 0)
            refuse(c, TD_E_CORRUPT, "another block is final at this height");
    } else if (rc == SQLITE_DONE) {
        refuse(c, TD_E_CORRUPT, "this block is final at another height");
    } else {
        store_writer_fail(c, rc);
    }
    sqlite3_reset(q);
}

void store_chain_put_block(struct store_chain *c, uint64_t height, const struct td_hash *hash,
                           const struct td_hash *payload_root, struct td_bytes header,
                           struct td_bytes state)
{
    struct store_cell row[] = {store_cell_number(height), store_cell_hash(hash),
                               store_cell_hash(payload_root), store_cell_bytes(header),
                               store_cell_bytes(state)};
    put_packed(c, STORE_BLOCKS, row, 3);
    if (going(c) && sqlite3_changes(c->db) == 0)
        expect_block(c, height, hash);
}

void store_chain_put_executed(struct store_chain *c, uint64_t height, struct td_bytes record,
                              struct td_bytes receipts)
{
    struct store_cell row[] = {store_cell_number(height), store_cell_bytes(record)};
    const struct store_cell more[] = {store_cell_number(height), store_cell_bytes(receipts)};
    put_packed(c, STORE_EXECUTED, row, 1);
    put_row(c, STORE_RECEIPTS, more);
}

void store_chain_put_tx(struct store_chain *c, const struct td_hash *hash, uint64_t height,
                        uint32_t index)
{
    const uint32_t i = hold(c, STORE_TXS);
    struct store_cell *row = c->held.rows[i];
    c->held.hashes[i] = *hash;
    row[0] = store_cell_hash(&c->held.hashes[i]);
    row[1] = store_cell_number(height);
    row[2] = store_cell_number(index);
}

void store_chain_put_alias(struct store_chain *c, const struct td_hash *hash, uint64_t height)
{
    const struct td_hash key = store_alias_key(hash);
    store_chain_put_tx(c, &key, height, STORE_ALIAS_PLACE);
}

void store_chain_put_log(struct store_chain *c, uint64_t key, uint64_t height)
{
    struct store_cell *row = c->held.rows[hold(c, STORE_LOGS)];
    row[0] = store_cell_number(key);
    row[1] = store_cell_number(height);
}

void store_chain_put_cert(struct store_chain *c, uint32_t kind, uint64_t number,
                          struct td_bytes bytes)
{
    struct store_cell row[] = {store_cell_number(kind), store_cell_number(number),
                               store_cell_bytes(bytes)};
    put_packed(c, STORE_CERTS, row, 2);
}

void store_chain_drop_block(struct store_chain *c, uint64_t height)
{
    run(c, STORE_W_DROP_BLOCK, "i", store_cell_number(height), NONE);
}

void store_chain_drop_cert(struct store_chain *c, uint32_t kind, uint64_t number)
{
    run(c, STORE_W_DROP_CERT, "ii", store_cell_number(kind), store_cell_number(number));
}

void store_chain_put_account(struct store_chain *c, const struct td_addr *addr,
                             struct td_bytes account)
{
    const struct store_cell row[] = {store_cell_addr(addr), store_cell_bytes(account)};
    put_row(c, STORE_ACCOUNTS, row);
}

void store_chain_put_slot(struct store_chain *c, const struct td_addr *addr,
                          const struct td_hash *slot, const struct td_hash *value)
{
    const struct store_cell row[] = {store_cell_addr(addr), store_cell_hash(slot),
                                     store_cell_hash(value)};
    put_row(c, STORE_SLOTS, row);
}

void store_chain_put_code(struct store_chain *c, const struct td_hash *hash, struct td_bytes code)
{
    const struct store_cell row[] = {store_cell_hash(hash), store_cell_bytes(code)};
    put_row(c, STORE_CODES, row);
}

void store_chain_put_leaf(struct store_chain *c, uint32_t index, struct td_bytes leaf)
{
    const struct store_cell row[] = {store_cell_number(index), store_cell_bytes(leaf)};
    put_row(c, STORE_LEAVES, row);
}

void store_chain_put_page(struct store_chain *c, uint32_t level, uint32_t page,
                          struct td_bytes bytes)
{
    const struct store_cell row[] = {store_cell_number((uint64_t)level << 32u | page),
                                     store_cell_bytes(bytes)};
    put_row(c, STORE_PAGES, row);
}

void store_chain_put_key(struct store_chain *c, uint64_t prefix, uint32_t index)
{
    const struct store_cell row[] = {store_cell_number(prefix), store_cell_number(index)};
    put_row(c, STORE_KEYS, row);
}

void store_chain_put_redo(struct store_chain *c, uint64_t height, struct td_bytes bytes)
{
    const struct store_cell row[] = {store_cell_number(height), store_cell_bytes(bytes)};
    put_row(c, STORE_REDO, row);
}

void store_chain_drop_redo(struct store_chain *c, uint64_t height)
{
    char sql[64];
    if (!c->off) {
        run(c, STORE_W_DROP_REDO, "i", height_at_most(height), NONE);
        return;
    }
    snprintf(sql, sizeof sql, "DELETE FROM off_redo WHERE height <= %llu",
             (unsigned long long)height);
    store_writer_run(c, sql);
}

void store_chain_put_history(struct store_chain *c, uint64_t place, uint64_t height,
                             struct td_bytes bytes)
{
    const struct store_cell row[] = {store_cell_number(place), store_cell_number(height),
                                     store_cell_bytes(bytes)};
    put_row(c, STORE_HISTORY, row);
}

void store_chain_put_point(struct store_chain *c, uint64_t height, struct td_bytes bytes)
{
    struct store_cell row[] = {store_cell_number(height), store_cell_bytes(bytes)};
    put_packed(c, STORE_POINTS, row, 1);
}

void store_chain_drop_history(struct store_chain *c)
{
    bool has_off = false;
    const int rc = going(c) ? store_schema_has_off(c->db, &has_off) : SQLITE_OK;
    if (rc != SQLITE_OK)
        store_writer_fail(c, rc);
    store_writer_run(c, "DELETE FROM history; DELETE FROM points");
    if (has_off)
        store_writer_run(c, "DELETE FROM off_history");
}

void store_chain_drop_old_state(struct store_chain *c)
{
    store_writer_run(c, "DELETE FROM accounts; DELETE FROM slots; DELETE FROM leaves");
}

/* ---- pruning */

/* The first block below `to`; false when there is none. */
static bool next_block(struct store_chain *c, uint64_t to, uint64_t *height,
                       struct td_hash *payload_root)
{
    sqlite3_stmt *q = c->statements[STORE_W_PRUNE_NEXT];
    struct store_cell cells[STORE_CELLS_MAX], end = height_at_most(to);
    bool found = false;
    int rc = store_cell_bind(q, 1, 'i', &end);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(q);
    if (rc == SQLITE_ROW) {
        if (store_row_read(q, STORE_BLOCKS, cells) != TD_OK) {
            refuse(c, TD_E_CORRUPT, "a final block's row is damaged");
        } else {
            found = true;
            *height = cells[0].number;
            memcpy(payload_root->b, cells[2].bytes.ptr, TD_HASH_BYTES);
        }
    } else if (rc != SQLITE_DONE) {
        store_writer_fail(c, rc);
    }
    sqlite3_reset(q);
    return found;
}

void store_chain_prune(struct store_chain *c, uint64_t height, uint32_t rows, uint32_t *pruned)
{
    struct td_hash root;
    uint64_t at = 0;
    *pruned = 0;
    while (*pruned < rows && going(c) && next_block(c, height, &at, &root)) {
        struct store_cell cell = store_cell_number(at);
        run(c, STORE_W_DROP_BLOCK, "i", cell, NONE);
        run(c, STORE_W_PRUNE_EXECUTED, "i", cell, NONE);
        run(c, STORE_W_PRUNE_RECEIPTS, "i", cell, NONE);
        run(c, STORE_W_PRUNE_TXS, "i", cell, NONE);
        run(c, STORE_W_PRUNE_LOGS, "i", cell, NONE);
        run(c, STORE_W_PRUNE_PAYLOAD, "h", store_cell_hash(&root), NONE);
        (*pruned)++;
    }
}

void store_chain_clear_off(struct store_chain *c)
{
    if (!going(c))
        return;
    int rc = store_schema_add_off(c->db);
    if (rc == SQLITE_OK)
        rc = store_sql_run(c->db,
                           "DELETE FROM off_items; DELETE FROM off_pages; DELETE FROM off_keys;"
                           " DELETE FROM off_redo; DELETE FROM off_history;");
    if (rc != SQLITE_OK)
        store_writer_fail(c, rc);
}

void store_chain_select(struct store_chain *c, bool off)
{
    c->off = off;
    if (!off || !going(c))
        return;
    int rc = store_schema_add_off(c->db); /* each time: a full disk may have undone it */
    for (int t = STORE_OFF_ITEMS; t < STORE_TABLES_END && rc == SQLITE_OK; t++)
        if (c->statements[STORE_W_PUT + t] == NULL)
            rc = prepare_put(c, (enum store_table)t);
    if (rc != SQLITE_OK)
        store_writer_fail(c, rc);
}
