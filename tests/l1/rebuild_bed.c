#define _XOPEN_SOURCE 700 /* nftw, mkdtemp */
#include "tests/l1/rebuild_bed.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "chain/blocks/convert.h"
#include "tests/chain/off_chain.h"

static void must(enum td_error err)
{
    TD_ASSERT(err == TD_OK);
}

static void *copy_of(const void *bytes, size_t len)
{
    void *copy = malloc(len + 1u);
    TD_ASSERT(copy != NULL);
    if (len > 0)
        memcpy(copy, bytes, len);
    return copy;
}

/* ---- as a source */

static enum td_error get_commit(void *self, uint64_t number, struct node_l1_fetched *out)
{
    const struct rebuild_bed *b = self;
    if (number >= b->batch_count)
        return TD_E_NOTFOUND;
    *out = b->batches[number];
    out->records = copy_of(out->records, out->record_count * sizeof *out->records);
    out->off.record_count = b->seconds[number].record_count;
    out->off.records =
        copy_of(b->seconds[number].records, out->off.record_count * sizeof *out->records);
    out->data = NULL;
    out->data_len = out->cursor_len = 0;
    memset(out->batch.header, 0, sizeof out->batch.header);
    return TD_OK;
}

static enum td_error get_data(void *self, struct node_l1_fetched *to)
{
    const struct rebuild_bed *b = self;
    const struct node_l1_fetched *held =
        &(to->off_chain ? b->seconds : b->batches)[to->batch.closed.number];
    if (to->batch.closed.number == (to->off_chain ? b->withheld : b->lost))
        return TD_E_NOTFOUND;
    to->data = copy_of(held->data, held->data_len);
    to->data_len = held->data_len;
    return TD_OK;
}

static enum td_error get_cursor(void *self, struct node_l1_fetched *to)
{
    const struct rebuild_bed *b = self;
    to->cursor_len = b->batches[to->batch.closed.number].cursor_len;
    return b->has_cursors ? TD_OK : TD_E_NOTFOUND;
}

static enum td_error get_entries(void *self, const struct node_l1_fetched *batch,
                                 struct td_bytes *out)
{
    const struct rebuild_bed *b = self;
    for (uint64_t i = batch->batch.closed.inbox_from; i < batch->batch.closed.inbox_to; i++)
        *out++ = td_bytes_of(copy_of(b->entries[i].ptr, b->entries[i].len), b->entries[i].len);
    return TD_OK;
}

static const char *why(void *self)
{
    (void)self;
    return "nobody has it";
}

/* ---- life */

static enum td_error made_up_hash(void *self, struct td_bytes chunk, struct td_hash *out)
{
    (void)self;
    *out = (struct td_hash){{1, (uint8_t)chunk.len}};
    return TD_OK;
}

struct rebuild_bed *rebuild_bed_new(uint32_t leaves, const char *parent)
{
    const struct node_ledger_limits limits = {leaves, (size_t)leaves * 256u + (64u << 20),
                                              EXEC_BLOCK_ARENA_BYTES};
    struct rebuild_bed *b = calloc(1, sizeof *b);
    TD_ASSERT(b != NULL);
    genesis_parsed(&b->genesis);
    must(node_ledger_new(&b->ledger, &limits));
    must(node_genesis_state(&b->genesis, &b->ledger));
    b->ledger.hints = false;
    b->ledger.kzg.versioned_hash = made_up_hash;
    b->version = genesis_version;
    b->has_cursors = true;
    b->lost = b->withheld = UINT64_MAX;
    b->source = (struct node_rebuild_source){b, get_commit, get_data, get_cursor, get_entries, why};
    snprintf(b->folder, sizeof b->folder, "%.200s/td_rebuild_XXXXXX", parent);
    TD_ASSERT(mkdtemp(b->folder) != NULL);
    snprintf(b->database, sizeof b->database, "%s/chain.db", b->folder);
    snprintf(b->archive, sizeof b->archive, "%s/l1", b->folder);
    return b;
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    (void)st, (void)kind, (void)at;
    return remove(path);
}

void rebuild_bed_free(struct rebuild_bed *b)
{
    TD_ASSERT(nftw(b->folder, remove_one, 8, FTW_DEPTH | FTW_PHYS) == 0);
    for (uint32_t i = 0; i <= REBUILD_BED_BATCHES; i++) {
        node_l1_fetched_free(&b->batches[i]);
        node_l1_fetched_free(&b->seconds[i]);
    }
    for (uint64_t i = 0; i < b->entry_count; i++)
        free((void *)b->entries[i].ptr);
    node_ledger_free(&b->ledger);
    node_genesis_free(&b->genesis);
    free(b);
}

struct node_rebuild_options rebuild_bed_options(struct rebuild_bed *b)
{
    return (struct node_rebuild_options){.genesis = &b->genesis,
                                         .database = b->database,
                                         .archive = b->archive,
                                         .batches = b->batch_count,
                                         .source = &b->source};
}

void rebuild_bed_convert(const struct rebuild_bed *b)
{
    const struct store_chain_options options = {.genesis = b->genesis.genesis_hash};
    struct store_error error;
    struct node_conversion c = {.path = b->database, .error = &error};
    TD_ASSERT(store_chain_open(&c.writer, c.path, &options, &error) == TD_OK &&
              store_chain_reader_open(&c.reader, c.path, &options.genesis, &error) == TD_OK &&
              node_convert_to_log(&c) == TD_OK);
    store_chain_reader_close(c.reader);
    store_chain_close(c.writer);
}

/* ---- blocks */

void rebuild_bed_request(struct rebuild_bed *b, struct exec_inbox_op op)
{
    TD_ASSERT(b->entry_count < REBUILD_BED_ENTRIES);
    op.index = b->entry_count;
    op.sender = (struct td_addr){{0x5e}};
    op.gas_limit = op.gas_limit > 0 ? op.gas_limit : 200000;
    must(node_ledger_add_inbox(&b->ledger, &op));
    const struct td_bytes entry = b->ledger.payload[b->ledger.payload_count - 1u];
    b->entries[b->entry_count++] = td_bytes_of(copy_of(entry.ptr, entry.len), entry.len);
}

static void append(struct node_l1_fetched *f, struct td_bytes more)
{
    void *data = realloc(f->data, f->data_len + more.len + 1u);
    TD_ASSERT(data != NULL);
    f->data = data;
    if (more.len > 0)
        memcpy(f->data + f->data_len, more.ptr, more.len);
    f->data_len += more.len;
}

static void add_record(struct node_l1_fetched *f, const struct exec_chunk_record *x)
{
    void *records = realloc(f->records, (f->record_count + 1u) * sizeof *f->records);
    TD_ASSERT(records != NULL);
    f->records = records;
    struct l1_chunk_record *to = &f->records[f->record_count++];
    *to = (struct l1_chunk_record){x->length, x->hash, x->versioned_hash, {{0}}};
    memcpy(to->y.b, x->y, sizeof x->y);
}

static void keep(struct rebuild_bed *b, const struct bft_header *h)
{
    static const uint8_t VERSION = EXEC_DATA_VERSION;
    struct node_ledger *l = &b->ledger;
    const struct exec_result *r = &l->result;
    struct node_l1_fetched *f = &b->batches[b->batch_count];
    if (!l->batch.open && h->upgrades == 0)
        append(f, td_bytes_of(&VERSION, 1));
    append(f, r->data_on);
    struct node_l1_fetched *second = &b->seconds[b->batch_count];
    append(second, r->data_off);
    TD_ASSERT(b->batch_count < REBUILD_BED_BATCHES);
    for (uint32_t i = 0; i < r->chunk_count; i++)
        add_record(i + r->off_chunk_count < r->chunk_count ? f : second, &r->chunks[i].record);
    if (r->ends_batch) {
        TD_ASSERT(node_closed_of(&f->batch.closed, l, h));
        f->batch.hash = r->batch_hash;
        f->batch.inbox_acc = l->next_cursor.inbox_acc;
        f->cursor_len = exec_cursor_encode(f->cursor, &l->next_cursor);
        second->batch = f->batch;
        b->batch_count++;
    }
    must(node_ledger_keep(l));
}

void rebuild_bed_block(struct rebuild_bed *b, bool end_batch)
{
    struct node_ledger *l = &b->ledger;
    struct bft_header h = {.epoch = b->epoch,
                           .era_start = b->epoch != l->cursor.epoch,
                           .end_batch = end_batch,
                           .ts_ms = l->cursor.ts_ms + 1007u,
                           .origin.deposit_count = b->entry_count};
    bft_header_set_version(&h, b->version);
    must(node_ledger_execute(l, &h));
    keep(b, &h);
    TD_ASSERT(l->cursor.inbox_index == b->entry_count);
    node_ledger_clear(l);
}

void rebuild_bed_escape(struct rebuild_bed *b)
{
    struct node_ledger *l = &b->ledger;
    struct node_l1_fetched *f = &b->batches[b->batch_count];
    const struct exec_round round = {l->cursor.ts_ms / 1000u + 600u, b->entry_count};
    f->escape = true;
    f->escape_time = round.time;
    f->escape_limit = round.limit;
    while (l->cursor.inbox_index < round.limit) {
        const struct td_bytes *entry = &b->entries[l->cursor.inbox_index];
        struct bft_header h;
        must(node_ledger_escape_header(l, &h, &round, *entry));
        must(node_ledger_execute_as(l, &h, entry, 1, NULL));
        keep(b, &h);
    }
    b->version = exec_cursor_version(&l->cursor);
    node_ledger_clear(l);
}

/* ---- a contract that writes slots */

static const uint8_t CODE[] = {
    0x60, 0x20, 0x80, 0x60, 0x09, 0x5f, 0x39, 0x5f, 0xf3,       /* return the 32 bytes below */
    0x5f, 0x35,                                                 /* i = count */
    0x5b, 0x80, 0x60, 0x80, 0x35, 0x01,                         /* 02: value + i */
    0x60, 0x60, 0x35, 0x82, 0x60, 0x40, 0x35, 0x02,             /* modulus, i * step */
    0x60, 0x20, 0x35, 0x01, 0x06, 0x55,                         /* (... + from) % modulus; store */
    0x60, 0x01, 0x90, 0x03, 0x80, 0x60, 0x02, 0x57, 0x00, 0x00, /* while (--i) */
};

struct td_addr rebuild_bed_off_writer(struct rebuild_bed *b)
{
    uint8_t data[32u + sizeof CODE] = {0};
    const struct td_bytes creation = td_bytes_of(data, sizeof data);
    memcpy(data + 32, CODE, sizeof CODE);
    b->version = 3;
    b->genesis.development = true;
    rebuild_bed_request(b,
                        (struct exec_inbox_op){.to = EXEC_OFF_FACTORY_ADDRESS, .data = creation});
    must(node_ledger_add(&b->ledger, OFF_CHAIN_OPENING));
    rebuild_bed_block(b, false);
    return exec_off_factory_creates(creation);
}

struct td_addr rebuild_bed_writer(struct rebuild_bed *b)
{
    uint8_t data[EXEC_INBOX_SPEND_PREFIX_BYTES + sizeof CODE] = {[32] = 1};
    memcpy(data + EXEC_INBOX_SPEND_PREFIX_BYTES, CODE, sizeof CODE);
    rebuild_bed_request(b, (struct exec_inbox_op){.kind = EXEC_INBOX_SPEND,
                                                  .data = td_bytes_of(data, sizeof data)});
    rebuild_bed_block(b, false);
    const struct exec_receipt *receipt = &b->ledger.result.txs[0].receipt;
    TD_ASSERT(receipt->success);
    return receipt->created;
}

void rebuild_bed_write(struct rebuild_bed *b, const struct td_addr *writer, const uint64_t args[5])
{
    uint8_t data[5u * 32u];
    for (size_t i = 0; i < 5; i++) {
        const struct exec_u256 word = exec_u256_of(args[i]);
        exec_u256_to_be(data + 32u * i, &word);
    }
    rebuild_bed_request(b, (struct exec_inbox_op){.to = *writer,
                                                  .gas_limit = 50000u + 23000u * args[0],
                                                  .data = td_bytes_of(data, sizeof data)});
}
