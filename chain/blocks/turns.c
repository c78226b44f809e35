#include "chain/blocks/turns.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/core/keccak.h"
#include "consensus/era.h"
#include "consensus/leader.h"

/* Fewer proposers could fit a wrong table by chance. */
#define INFERENCE_BLOCKS_MIN 32u
/* So leaps that fail add at most an eighth to the headers that are read. */
#define LEAP_MIN 8u
#define ARENA_BYTES (BFT_SET_BYTES_MAX + 4096u)

struct led {
    uint64_t round, parent_round;
    uint16_t proposer;
};

struct reading {
    struct node_turns *out;
    const struct node_genesis *genesis;
    struct store_chain_reader *reader;
    struct bft_config config;
    struct bft_leaders table;
    uint64_t epoch, base; /* the height before the epoch's first */
    struct td_arena arena;
    _Alignas(16) uint8_t room[ARENA_BYTES];
    uint32_t count;
    struct led led[]; /* the newest first */
};

const char *node_miss_name(enum node_miss miss)
{
    static const char *const NAMES[NODE_MISSES] = {"down", "noSigner", "skipped", "late",
                                                   "refused"};
    return NAMES[miss];
}

void node_leaders_row_encode(uint8_t out[NODE_LEADERS_ROW_BYTES], const struct td_hash *seed,
                             const struct bft_bitmap *excluded, uint16_t own)
{
    struct td_writer w;
    td_writer_init(&w, out, NODE_LEADERS_ROW_BYTES);
    td_put_hash(&w, seed);
    for (uint32_t i = 0; i < BFT_BITMAP_WORDS; i++)
        td_put_u64(&w, excluded->word[i]);
    td_put_u16(&w, own);
    TD_ASSERT(w.err == TD_OK && w.len == NODE_LEADERS_ROW_BYTES);
}

static enum td_error load_block(struct reading *k, uint64_t height, struct node_block *out)
{
    td_arena_reset(&k->arena);
    const enum td_error err =
        node_block_load(k->genesis, k->reader, height, false, false, &k->arena, out);
    return err == TD_OK && out->stand_in ? TD_E_NOTFOUND : err;
}

static enum td_error load_row(struct reading *k, enum node_cert kind, uint64_t number,
                              struct td_bytes *out)
{
    td_arena_reset(&k->arena);
    return store_chain_cert(k->reader, kind, number, &k->arena, out);
}

static enum td_error read_set(struct reading *k, struct bft_set *out)
{
    struct td_bytes members;
    uint64_t since = 0;
    enum td_error err = store_chain_cert_last(k->reader, NODE_CERT_SET, k->epoch, &since);
    if (err == TD_E_NOTFOUND || (err == TD_OK && since <= k->config.genesis.epoch)) {
        bft_set_advance(out, &k->config.schedule[0], k->epoch);
        return TD_OK;
    }
    if (err == TD_OK)
        err = load_row(k, NODE_CERT_SET, since, &members);
    if (err == TD_OK &&
        bft_set_decode(out, k->epoch, members.ptr, members.len, k->config.validators_max) != TD_OK)
        err = TD_E_CORRUPT;
    return err;
}

/* ---- the table of leaders */

/* Takes the table without these members, if every block's proposer has its place in it. */
static bool try_table(struct reading *k, const struct td_hash *seed, struct bft_bitmap excluded)
{
    k->out->has_table = false;
    if (bft_bitmap_has(&excluded, k->led[0].proposer))
        return false;
    bft_leaders_init(&k->table, &k->out->set, &excluded, seed);
    for (uint32_t i = 0; i < k->count; i++)
        if (bft_leaders_at(&k->table, k->led[i].round) != k->led[i].proposer)
            return false;
    k->out->excluded = excluded;
    return k->out->has_table = true;
}

static enum td_error read_table(struct reading *k)
{
    struct td_bytes row;
    struct td_reader r;
    struct td_hash seed;
    struct bft_bitmap excluded;
    const enum td_error err = load_row(k, NODE_CERT_LEADERS, k->epoch, &row);
    if (err != TD_OK)
        return err;
    td_reader_init(&r, row.ptr, row.len);
    td_get_hash(&r, &seed);
    for (uint32_t i = 0; i < BFT_BITMAP_WORDS; i++)
        excluded.word[i] = td_get_u64(&r);
    const uint16_t own = td_get_u16(&r);
    /* One that does not fit is of an epoch that a new era has dropped. */
    if (td_reader_finish(&r) != TD_OK || !try_table(k, &seed, excluded))
        return TD_E_NOTFOUND;
    k->out->own = own < k->out->set.count ? own : BFT_NO_SIGNER;
    return TD_OK;
}

/* Only members without a block can have been excluded.  This tries none, each, and all of them. */
static enum td_error infer_table(struct reading *k)
{
    struct node_block before = {.hash = k->config.genesis_hash};
    struct bft_bitmap all = {{0}};
    struct td_hash seed;
    const bool is_first = k->epoch == k->config.genesis.epoch;
    const enum td_error err =
        is_first ? TD_OK : load_block(k, k->base - TD_EPOCH_LOOKBACK, &before);
    if (err != TD_OK || (k->count < INFERENCE_BLOCKS_MIN && !is_first))
        return err == TD_E_NOTFOUND ? TD_OK : err;
    td_keccak256(&seed, before.hash.b, sizeof before.hash.b);
    (void)try_table(k, &seed, all);
    for (uint32_t i = 0; i < k->out->set.count && !k->out->has_table; i++) {
        struct bft_bitmap one = {{0}};
        if (k->out->blocks[i] == 0) {
            bft_bitmap_add(&one, i);
            bft_bitmap_add(&all, i);
            (void)try_table(k, &seed, one);
        }
    }
    if (!k->out->has_table)
        (void)try_table(k, &seed, all);
    return TD_OK;
}

/* ---- blocks */

static void add_block(struct reading *k, struct led block)
{
    k->out->first = k->out->last - k->count;
    k->out->blocks[block.proposer]++;
    k->led[k->count++] = block;
}

/* If the block `span` heights before the oldest so far is as many rounds before it, each round in
 * between has brought a block.  Adds these from the table, and says whether it has. */
static bool leap(struct reading *k, uint64_t span)
{
    const uint64_t round = k->led[k->count - 1u].round;
    struct node_block b;
    if (load_block(k, k->out->first - span, &b) != TD_OK || b.header.round + span != round ||
        b.header.ts_ms / NODE_DAY_MS != k->out->day)
        return false;
    for (uint64_t r = round - 1u; r > b.header.round; r--)
        add_block(k, (struct led){r, r - 1u, bft_leaders_at(&k->table, r)});
    return true;
}

static enum td_error read_blocks(struct reading *k, bool with_fees)
{
    struct node_turns *t = k->out;
    struct node_block b;
    uint64_t run = 0; /* blocks without a missed turn, which is how far the next leap goes */
    bool may_leap = false;
    for (uint64_t height = t->last; height > k->base; height = t->first - 1u) {
        const enum td_error err = load_block(k, height, &b);
        if (err != TD_OK)
            return err == TD_E_NOTFOUND && k->count > 0 ? TD_OK : err;
        if (k->count > 0 && b.header.ts_ms / NODE_DAY_MS != t->day)
            break;
        if (b.header.proposer >= t->set.count)
            return TD_E_CORRUPT;
        struct exec_u256 fees = exec_u256_of(with_fees && b.executed && !b.bare ? b.gas_used : 0);
        exec_u256_mul(&fees, &fees, &b.base_fee);
        (void)exec_u256_add(&t->base_fees, &t->base_fees, &fees);
        t->day = b.header.ts_ms / NODE_DAY_MS;
        add_block(k, (struct led){b.header.round, b.header.parent_round, b.header.proposer});
        if (!with_fees && k->count == INFERENCE_BLOCKS_MIN)
            may_leap = read_table(k) == TD_OK;
        run = b.header.round == b.header.parent_round + 1u ? run + 1u : 0;
        const uint64_t left = height - k->base - 1u, span = run < left ? run : left;
        if (may_leap && span >= LEAP_MIN)
            run = leap(k, span) ? run + span : 0;
    }
    return TD_OK;
}

/* ---- missed turns */

static enum td_error count_missed(struct reading *k, const struct led *block, uint64_t height)
{
    struct node_turns *t = k->out;
    struct td_bytes row = {NULL, 0};
    uint64_t own_count = 0;
    for (uint64_t round = block->parent_round + 1u; round < block->round; round++) {
        const uint16_t leader = bft_leaders_at(&k->table, round);
        t->missed[leader]++;
        if (round > 1)
            t->missed_after[leader][bft_leaders_at(&k->table, round - 1u)]++;
        own_count += leader == t->own;
    }
    const enum td_error err = own_count > 0 ? load_row(k, NODE_CERT_MISSED, height, &row) : TD_OK;
    for (uint64_t i = 0; i < own_count; i++) {
        /* A long halt has more turns than a row has room for, and they are like its last. */
        const uint8_t cause =
            err != TD_OK || row.len == 0 ? NODE_MISS_DOWN : row.ptr[i < row.len ? i : row.len - 1u];
        t->causes[cause < NODE_MISSES ? cause : NODE_MISS_DOWN]++;
    }
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static enum td_error read_all(struct reading *k, bool with_fees)
{
    enum td_error err = read_set(k, &k->out->set);
    if (err == TD_OK)
        err = read_blocks(k, with_fees);
    if (err == TD_OK && (err = read_table(k)) == TD_E_NOTFOUND)
        err = infer_table(k);
    for (uint32_t i = 0; i < k->count && err == TD_OK && k->out->has_table; i++)
        err = count_missed(k, &k->led[i], k->out->last - i);
    return err;
}

/* With room for the blocks of the epoch up to `last`.  The caller frees *out. */
static enum td_error new_reading(struct reading **out, const struct node_genesis *g,
                                 struct store_chain_reader *r, uint64_t last)
{
    struct bft_config config;
    node_genesis_bft(g, &config, NULL);
    const struct bft_epochs epochs = bft_epochs_of(&config);
    if (last <= epochs.base)
        return TD_E_NOTFOUND;
    const uint64_t epoch = bft_epoch_of(epochs, last), base = bft_epoch_base(epochs, epoch);
    struct reading *k = calloc(1, sizeof *k + (last - base) * sizeof k->led[0]);
    if (k == NULL)
        return TD_E_NOMEM;
    k->genesis = g;
    k->reader = r;
    k->config = config;
    k->epoch = epoch;
    k->base = base;
    td_arena_init(&k->arena, k->room, sizeof k->room);
    *out = k;
    return TD_OK;
}

enum td_error node_turns_read(struct node_turns *out, const struct node_genesis *g,
                              struct store_chain_reader *r, uint64_t last, bool with_fees)
{
    struct reading *k;
    enum td_error err = new_reading(&k, g, r, last);
    if (err != TD_OK)
        return err;
    memset(out, 0, sizeof *out);
    out->last = last;
    out->own = BFT_NO_SIGNER;
    k->out = out;
    err = read_all(k, with_fees);
    free(k);
    return err;
}

enum td_error node_turns_leader(struct td_addr *out, const struct node_genesis *g,
                                struct store_chain_reader *r, uint64_t height)
{
    struct reading *k;
    struct bft_set set;
    struct node_block b;
    enum td_error err = new_reading(&k, g, r, height);
    if (err != TD_OK)
        return err;
    err = read_set(k, &set);
    if (err == TD_OK)
        err = load_block(k, height, &b);
    if (err == TD_OK && b.header.proposer >= set.count)
        err = TD_E_CORRUPT;
    if (err == TD_OK)
        *out = set.v[b.header.proposer].addr;
    free(k);
    return err;
}
