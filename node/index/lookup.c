#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t, PATH_MAX */
#include "node/index/lookup.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/checksum.h"
#include "base/host/mem.h"
#include "node/index/parts.h"

/* The data of a log's name.  That of a transaction is its place, which is smaller. */
#define DATA_LOG ((1u << NODE_INDEX_DATA_BITS) - 1u)
_Static_assert(TD_TXS_PER_BLOCK_MAX < DATA_LOG, "a place fits");
/* Address space for the largest receipts, their decoded form and their entries. */
#define ARENA_BYTES (8u * (size_t)STORE_CHAIN_BYTES_MAX)
/* Searches add blocks up to this many full buffers, while `work` is busy or cannot write. */
#define OVERFILL 2u
/* A crash loses a closed buffer and the open one, each overfilled at worst. */
#define START_BUFFERS (2u * OVERFILL + 1u)

struct node_lookup {
    struct node_parts parts;
    struct node_lookup_options o;
    _Atomic uint64_t keep_free;
    /* Of `work`. */
    struct store_chain_reader *reader;
    struct td_arena arena;
    bool failed; /* in this call */
    pthread_mutex_t lock;
    char problem[NODE_LOOKUP_PROBLEM_BYTES]; /* under the lock */
};

/* ---- entries */

static uint64_t value_of(uint64_t height, uint32_t data)
{
    return height << NODE_INDEX_DATA_BITS | data;
}

static uint64_t key_of(const struct node_lookup *x, struct td_bytes name, bool log)
{
    uint8_t bytes[sizeof x->o.mark.salt + 1u + TD_HASH_BYTES];
    const size_t salted = sizeof x->o.mark.salt;
    TD_ASSERT(name.len <= TD_HASH_BYTES);
    memcpy(bytes, x->o.mark.salt, salted);
    bytes[salted] = log;
    memcpy(bytes + salted + 1, name.ptr, name.len);
    const uint64_t key = td_checksum(td_bytes_of(bytes, salted + 1u + name.len));
    return x->o.key_bits == 0 ? key : key >> (64u - x->o.key_bits);
}

/* A block's entries in the arena, with values that do not descend. */
static enum td_error derive(const struct node_lookup *x, struct node_segment_entry **out,
                            size_t *count, struct store_chain_reader *r, struct td_arena *arena,
                            uint64_t height)
{
    const struct node_receipt *receipts;
    uint32_t receipt_count;
    const enum td_error err = node_lookup_receipts(&receipts, &receipt_count, r, height, arena);
    *out = NULL;
    *count = receipt_count;
    if (err != TD_OK || receipt_count == 0)
        return err;
    for (uint32_t i = 0; i < receipt_count; i++)
        for (uint32_t n = 0; n < receipts[i].log_count; n++)
            *count += 1u + receipts[i].logs[n].topic_count;
    struct node_segment_entry *e = *out = TD_ARENA_NEW(arena, struct node_segment_entry, *count);
    if (e == NULL)
        return TD_E_NOSPACE;
    for (uint32_t i = 0; i < receipt_count; i++)
        *e++ = (struct node_segment_entry){
            key_of(x, td_bytes_of(receipts[i].hash.b, TD_HASH_BYTES), false), value_of(height, i)};
    for (uint32_t i = 0; i < receipt_count; i++)
        for (uint32_t n = 0; n < receipts[i].log_count; n++)
            for (uint32_t k = 0; k <= receipts[i].logs[n].topic_count; k++)
                *e++ = (struct node_segment_entry){
                    key_of(x, node_log_name(&receipts[i].logs[n], k), true),
                    value_of(height, DATA_LOG)};
    return TD_OK;
}

/* Extends the open buffer up to block `last`; threads that do so at once repeat each other's work.
 * TD_E_LIMIT: it is full that many times.  Any error is about block *next. */
static enum td_error follow(struct node_lookup *x, uint64_t *next, struct store_chain_reader *r,
                            struct td_arena *arena, uint64_t last, uint32_t times)
{
    enum td_error err = TD_OK;
    while (err == TD_OK) {
        const struct node_segment_head head = node_parts_open_head(&x->parts);
        const struct td_arena_mark mark = td_arena_mark(arena);
        struct node_segment_entry *entries;
        size_t count;
        *next = head.last + 1u;
        if (node_parts_is_full(&x->parts, &head, times))
            return TD_E_LIMIT;
        if (*next > last)
            break;
        err = derive(x, &entries, &count, r, arena, *next);
        if (err == TD_OK)
            err = node_parts_extend(&x->parts, *next, entries, count);
        td_arena_rewind(arena, mark);
    }
    return err;
}

/* ---- work */

/* The first failure of a call of `work` stays. */
static __attribute__((format(printf, 2, 3))) void set_problem(struct node_lookup *x,
                                                              const char *format, ...)
{
    va_list args;
    if (x->failed)
        return;
    va_start(args, format);
    pthread_mutex_lock(&x->lock);
    (void)vsnprintf(x->problem, sizeof x->problem, format, args);
    pthread_mutex_unlock(&x->lock);
    va_end(args);
}

static bool files_ok(struct node_lookup *x, enum td_error err)
{
    if (err != TD_OK)
        set_problem(x, "cannot use its folder beside the chain database: %s",
                    err == TD_E_IO ? strerror(errno) : td_error_text(err));
    x->failed |= err != TD_OK;
    return err == TD_OK;
}

static bool block_ok(struct node_lookup *x, enum td_error err, uint64_t height)
{
    if (err != TD_OK)
        set_problem(x, "cannot read block %" PRIu64 ": %s", height, td_error_text(err));
    x->failed |= err != TD_OK;
    return err == TD_OK;
}

static bool may_continue(const struct node_lookup *x)
{
    return x->o.may_continue == NULL || x->o.may_continue(x->o.ctx);
}

/* Zero if the block cannot be read or is not executed. */
static struct td_hash hash_of(void *self, uint64_t height)
{
    struct node_lookup *x = self;
    struct store_chain_block block;
    const struct td_arena_mark mark = td_arena_mark(&x->arena);
    const enum td_error err = store_chain_block(x->reader, height, &x->arena, &block);
    td_arena_rewind(&x->arena, mark);
    return err == TD_OK && block.executed ? block.hash : (struct td_hash){{0}};
}

/* A block's hash fixes all before it.  A power loss can take back blocks that a file has. */
static bool is_canonical(void *self, const struct node_segment_head *head)
{
    const struct td_hash hash = hash_of(self, head->last), none = {{0}};
    return !td_hash_eq(&hash, &none) && td_hash_eq(&hash, &head->last_hash);
}

static bool write_buffers(struct node_lookup *x)
{
    return files_ok(x, node_parts_write(&x->parts, hash_of, x));
}

/* Follows the database for at most `buffers`.  A buffer is closed only when the one before is
 * written, which bounds the memory.  What is left then, and a damaged block, become gaps. */
static bool follow_database(struct node_lookup *x, uint32_t buffers)
{
    uint64_t final, executed, next = node_parts_open_head(&x->parts).last + 1u;
    if (!block_ok(x, store_chain_heights(x->reader, &final, &executed), next))
        return false;
    while (write_buffers(x) && may_continue(x)) {
        const enum td_error err = follow(x, &next, x->reader, &x->arena, executed, 1);
        if (err != TD_E_LIMIT && err != TD_E_CORRUPT)
            return block_ok(x, err, next);
        next += err == TD_E_CORRUPT;
        if (!files_ok(x, node_parts_turn(&x->parts, --buffers == 0 ? executed + 1u : next)))
            break;
    }
    return false;
}

/* Derives one buffer from block *first on, and moves *first behind it and a damaged block. */
static bool fill(struct node_lookup *x, uint64_t *first, uint64_t last)
{
    struct node_segment_head head = {.first = *first, .last = *first - 1u};
    struct node_buffer buffer = {.entries = NULL};
    enum td_error err = TD_OK;
    while (err == TD_OK && head.last < last && !node_parts_is_full(&x->parts, &head, 1)) {
        struct node_segment_entry *entries;
        size_t count;
        err = derive(x, &entries, &count, x->reader, &x->arena, head.last + 1u);
        if (err == TD_OK)
            err = node_buffer_add(&buffer, entries, count);
        td_arena_reset(&x->arena);
        head.last += err == TD_OK;
        head.count = buffer.count;
    }
    *first = head.last + (block_ok(x, err, head.last + 1u) ? 1u : 2u);
    if (head.last < head.first)
        node_buffer_reset(&buffer);
    else if (!files_ok(x, node_parts_insert(&x->parts, &buffer, head.first, head.last)))
        return false;
    return err == TD_OK || err == TD_E_CORRUPT;
}

/* A long merge must neither let the buffer overflow nor delay a repair. */
static bool between_pages(void *self)
{
    struct node_lookup *x = self;
    return follow_database(x, UINT32_MAX) && !node_parts_has_damage(&x->parts);
}

/* Returns whether it left no part damaged. */
static bool merge(struct node_lookup *x)
{
    enum td_error err = TD_OK;
    while (err == TD_OK && between_pages(x))
        err = node_parts_merge(&x->parts, x->keep_free, between_pages, x);
    if (err == TD_E_IO || err == TD_E_NOMEM)
        (void)files_ok(x, err);
    return !node_parts_has_damage(&x->parts);
}

/* Without an answer, pruned blocks just stay covered. */
static uint64_t first_needed(struct node_lookup *x)
{
    uint64_t oldest;
    const bool pruned = store_chain_oldest(x->reader, &oldest) == TD_OK && oldest > x->o.mark.first;
    return pruned ? oldest : x->o.mark.first;
}

bool node_lookup_work(struct node_lookup *x)
{
    uint64_t first = 0, last;
    x->failed = false;
    node_parts_drop(&x->parts, first_needed(x));
    bool going = follow_database(x, UINT32_MAX);
    while (going && node_parts_gap(&x->parts, &first, &last)) {
        set_problem(x, "it is deriving blocks %" PRIu64 " to %" PRIu64 " again", first, last);
        going = may_continue(x) && fill(x, &first, last) && follow_database(x, UINT32_MAX);
    }
    if (going)
        set_problem(x, "%s", "");
    if (going && !merge(x))
        set_problem(x, "a file is damaged, and is derived again");
    return !x->failed;
}

void node_lookup_keep_free(struct node_lookup *x, uint64_t bytes)
{
    x->keep_free = bytes;
}

void node_lookup_status(struct node_lookup *x, struct node_lookup_status *out)
{
    out->bytes = node_parts_bytes(&x->parts);
    pthread_mutex_lock(&x->lock);
    memcpy(out->problem, x->problem, sizeof out->problem);
    pthread_mutex_unlock(&x->lock);
}

/* ---- life */

static const char *folder_of(char out[PATH_MAX], const char *database)
{
    (void)snprintf(out, PATH_MAX, "%s" NODE_LOOKUP_SUFFIX, database);
    return out;
}

enum td_error node_lookup_new(struct node_lookup **out, const struct node_lookup_options *options)
{
    char folder[PATH_MAX];
    struct store_error ignored;
    struct node_lookup *x = malloc(sizeof *x);
    *out = NULL;
    TD_ASSERT(options->mark.first > 0 && options->key_bits <= 64u);
    if (x == NULL)
        return TD_E_NOMEM;
    *x = (struct node_lookup){.o = *options, .lock = PTHREAD_MUTEX_INITIALIZER};
    enum td_error err = td_mem_arena_new(&x->arena, ARENA_BYTES);
    if (err == TD_OK)
        err = store_chain_reader_open(&x->reader, options->database, &options->genesis, &ignored);
    node_parts_init(&x->parts, folder_of(folder, options->database), options->mark.salt,
                    err == TD_OK ? first_needed(x) : 1u,
                    options->entries == 0 ? NODE_LOOKUP_ENTRIES : options->entries,
                    options->blocks == 0 ? NODE_LOOKUP_BLOCKS : options->blocks);
    if (err != TD_OK) {
        node_lookup_free(x);
        return err;
    }
    node_parts_load(&x->parts, is_canonical, x);
    (void)follow_database(x, START_BUFFERS);
    *out = x;
    return TD_OK;
}

void node_lookup_free(struct node_lookup *x)
{
    if (x == NULL)
        return;
    node_parts_reset(&x->parts);
    store_chain_reader_close(x->reader);
    td_mem_arena_free(&x->arena);
    pthread_mutex_destroy(&x->lock);
    free(x);
}

void node_lookup_remove(const char *database)
{
    char folder[PATH_MAX];
    node_parts_remove(folder_of(folder, database));
}

/* ---- searches */

/* Lowers *last to the newest committed block, and follows up to it.  Where that fails, the scan
 * finds a gap. */
static enum td_error catch_up(struct node_lookup *x, uint64_t *last, struct store_chain_reader *r,
                              struct td_arena *arena)
{
    uint64_t final, executed, next;
    const enum td_error err = store_chain_heights(r, &final, &executed);
    *last = *last < executed ? *last : executed;
    (void)follow(x, &next, r, arena, *last, OVERFILL);
    return err;
}

static bool take_first(void *ctx, uint64_t value)
{
    *(uint64_t *)ctx = value;
    return false;
}

/* TD_E_NOTFOUND also if the block is pruned. */
static enum td_error confirm(struct node_lookup_hit *out, struct store_chain_reader *r,
                             struct td_arena *arena, uint64_t value, const struct td_hash *hash)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    struct node_lookup_hit hit = {.height = value >> NODE_INDEX_DATA_BITS,
                                  .place = (uint32_t)value & DATA_LOG};
    const enum td_error err =
        node_lookup_receipts(&hit.receipts, &hit.receipt_count, r, hit.height, arena);
    if (hit.place < hit.receipt_count && td_hash_eq(&hit.receipts[hit.place].hash, hash)) {
        *out = hit;
        return TD_OK;
    }
    td_arena_rewind(arena, mark);
    return err == TD_OK ? TD_E_NOTFOUND : err;
}

static enum td_error find_tx(struct node_lookup *x, struct node_lookup_hit *out,
                             struct store_chain_reader *r, struct td_arena *arena,
                             const struct td_hash *hash)
{
    uint64_t last = UINT64_MAX, value;
    enum td_error doubt = catch_up(x, &last, r, arena); /* why a miss may be wrong */
    struct node_segment_scan scan = {.key = key_of(x, td_bytes_of(hash->b, TD_HASH_BYTES), false),
                                     .high = value_of(last, DATA_LOG),
                                     .each = take_first,
                                     .ctx = &value};
    for (;; scan.high = value - 1u) {
        value = 0;
        enum td_error err = node_parts_scan(&x->parts, &scan);
        doubt = err != TD_OK ? err : doubt;
        if (value == 0)
            return doubt != TD_OK ? doubt : TD_E_NOTFOUND;
        err = confirm(out, r, arena, value, hash);
        if (err == TD_OK)
            return TD_OK;
        doubt = err != TD_E_NOTFOUND ? err : doubt;
    }
}

/* The table comes last: pruning removes receipts and adds its rows in one commit. */
enum td_error node_lookup_tx(struct node_lookup *x, struct node_lookup_hit *out,
                             struct store_chain_reader *r, struct td_arena *arena,
                             const struct td_hash *hash)
{
    *out = (struct node_lookup_hit){.receipts = NULL};
    const enum td_error in_index = x == NULL ? TD_E_NOTFOUND : find_tx(x, out, r, arena, hash);
    if (in_index == TD_OK)
        return TD_OK;
    const enum td_error in_table = store_chain_tx(r, hash, &out->height, &out->place);
    return in_table == TD_E_NOTFOUND ? in_index : in_table;
}

struct block_set {
    uint64_t *bits, from;
};

static bool set_bit(void *ctx, uint64_t value)
{
    const struct block_set *set = ctx;
    const uint64_t bit = (value >> NODE_INDEX_DATA_BITS) - set->from;
    set->bits[bit / 64u] |= UINT64_C(1) << (bit % 64u);
    return true;
}

enum td_error node_lookup_logs(struct node_lookup *x, uint64_t *blocks,
                               struct store_chain_reader *r, struct td_arena *arena,
                               struct td_bytes name, uint64_t from, uint64_t to)
{
    struct block_set set = {.from = from};
    set.bits = blocks;
    const enum td_error err = catch_up(x, &to, r, arena);
    if (err != TD_OK || from > to)
        return err;
    return node_parts_scan(&x->parts, &(struct node_segment_scan){.key = key_of(x, name, true),
                                                                  .low = value_of(from, 0),
                                                                  .high = value_of(to, DATA_LOG),
                                                                  .each = set_bit,
                                                                  .ctx = &set});
}
