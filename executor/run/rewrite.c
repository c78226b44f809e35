/* A run of the archive, rewritten for the guest of version 4.  Only what it takes to find hints and
 * siblings is checked here: the guest checks the rest. */
#include "executor/crypto/secp_batch.h"
#include "executor/run.h"
#include "executor/run/words.h"
#include "executor/tree/tree_internal.h"

/* A batch costs 28 M cells before its first claim.  That is what 24 claims save over full
 * recoveries, or 72 over hints of kind 1. */
#define BATCH_WORTH 72u
#define WORTH_OF_CLAIM 3u

/* Words of a witness's header (executor/witness.h). */
#define TOTAL_WORD 2u
#define INPUT_BYTES_WORD 4u
#define FIRST_WORD(section) (5u + 2u * (section))
#define COUNT_WORD(section) (6u + 2u * (section))

struct rewriting {
    struct exec_run_writer *w;
    bool reorder, batch;
    uint64_t worth; /* of the hints so far, in the terms of BATCH_WORTH */
};

static void put_words(struct exec_run_writer *w, const void *words, size_t count)
{
    if (count > 0 && w->need + count <= w->cap)
        memcpy(w->words + w->need, words, 4u * count);
    w->need += count;
}

static void set_word(struct exec_run_writer *w, size_t at, size_t value)
{
    if (at < w->cap)
        w->words[at] = (uint32_t)value;
}

/* ---- hints */

static void put_hint(struct rewriting *x, struct words *in)
{
    const uint32_t *const first = in->at, kind = words_u32(in);
    struct exec_secp_claim claim;
    struct exec_secp_hint check;
    if (kind == HINT_CHECK) {
        words_copy(in, claim.key, sizeof claim.key);
        words_copy(in, &check, sizeof check);
        (void)words_take(in, 8u * (size_t)check.slope_count);
        memcpy(claim.r_y, check.r_y, sizeof claim.r_y);
        x->worth++;
    } else if (kind == HINT_CLAIM) {
        words_copy(in, &claim, sizeof claim);
        x->worth += WORTH_OF_CLAIM;
    } else {
        in->bad |= kind != HINT_NONE;
        put_u32(x->w, HINT_NONE);
        return;
    }
    if (x->batch) {
        put_u32(x->w, HINT_CLAIM);
        put_words(x->w, &claim, sizeof claim / 4u);
    } else if (kind == HINT_CHECK) {
        put_words(x->w, first, (size_t)(in->at - first));
    } else {
        put_u32(x->w, HINT_NONE);
    }
}

static bool put_input(struct rewriting *x, struct td_bytes input)
{
    const uint32_t *const first = (const void *)input.ptr;
    struct words in = {.at = first, .end = first + input.len / 4u};
    if (input.len == 0) /* of a second witness */
        return true;
    (void)words_bytes(&in, HEADER_PAD + EXEC_HEADER_BYTES);
    for (uint32_t entries = words_u32(&in); entries > 0 && !in.bad; entries--)
        (void)words_bytes(&in, words_u32(&in));
    put_words(x->w, first, (size_t)(in.at - first));
    while (!in.bad && in.at < in.end)
        put_hint(x, &in);
    return !in.bad && input.len % 4u == 0;
}

/* ---- siblings.  Both orders take those of one level from left to right. */

struct reordering {
    const struct exec_witness *witness;
    uint32_t leaf_count;       /* of the new tree */
    struct exec_run_writer *w; /* NULL: siblings are only counted */
    uint64_t next[EXEC_TREE_DEPTH];
};

/* The index of the ith touched leaf: first the places, then the new leaves. */
static uint32_t leaf_at(const struct exec_witness *witness, uint32_t i)
{
    const uint32_t places = witness->count[EXEC_WITNESS_PLACES];
    return i < places ? witness->places[i].index : witness->leaf_count + (i - places);
}

static void put_sibling(struct reordering *o, uint32_t level, uint32_t index)
{
    const bool sent = !is_empty_subtree(level, index, o->leaf_count);
    if (o->w != NULL)
        put_words(o->w, sent ? &o->witness->siblings[o->next[level]] : exec_tree_empty(level),
                  TD_P2_DIGEST);
    o->next[level] += sent;
}

/* Takes the leaves [first, end), which lie below one node of `level`, up to that node. */
static void visit(struct reordering *o, uint32_t first, uint32_t end, uint32_t level)
{
    if (level-- == 0)
        return;
    const uint32_t left = leaf_at(o->witness, first) >> level;
    uint32_t split = first + 1u;
    while (split < end && leaf_at(o->witness, split) >> level == left)
        split++;
    visit(o, first, split, level);
    if (split < end)
        visit(o, split, end, level);
    else
        put_sibling(o, level, left ^ 1u);
}

static bool put_siblings(struct exec_run_writer *w, const struct exec_witness *witness)
{
    const uint32_t inserts = witness->count[EXEC_WITNESS_INSERTS];
    const uint32_t leaves = witness->count[EXEC_WITNESS_PLACES] + inserts;
    struct reordering o = {.witness = witness, .leaf_count = witness->leaf_count + inserts};
    uint64_t sent = 0;
    if (leaves == 0)
        return witness->count[EXEC_WITNESS_SIBLINGS] == 0;
    for (uint32_t i = 0; i < leaves; i++)
        if (leaf_at(witness, i) >= (i + 1u < leaves ? leaf_at(witness, i + 1u) : o.leaf_count))
            return false;
    visit(&o, 0, leaves, tree_height(o.leaf_count));
    for (uint32_t level = 0; level < EXEC_TREE_DEPTH; level++) {
        const uint64_t count = o.next[level];
        o.next[level] = sent;
        sent += count;
    }
    if (sent != witness->count[EXEC_WITNESS_SIBLINGS])
        return false;
    o.w = w;
    visit(&o, 0, leaves, tree_height(o.leaf_count));
    return true;
}

/* ---- blocks */

static bool put_witness(struct rewriting *x, const uint32_t *words, size_t count)
{
    struct exec_run_writer *w = x->w;
    struct exec_witness witness;
    const size_t at = w->need;
    if (words == NULL || exec_witness_open(&witness, words, count) != TD_OK)
        return false;
    put_words(w, words, EXEC_WITNESS_HEADER_WORDS);
    if (!put_input(x, witness.input))
        return false;
    const size_t input_words = w->need - at - EXEC_WITNESS_HEADER_WORDS;
    const uint32_t places = words[FIRST_WORD(EXEC_WITNESS_PLACES)];
    set_word(w, at + INPUT_BYTES_WORD, 4u * input_words);
    set_word(w, at + COUNT_WORD(EXEC_WITNESS_INPUT), input_words);
    for (uint32_t i = EXEC_WITNESS_PLACES; i < EXEC_WITNESS_SECTIONS; i++)
        set_word(w, at + FIRST_WORD(i), w->need - at + (words[FIRST_WORD(i)] - places));
    put_words(w, words + places, words[FIRST_WORD(EXEC_WITNESS_SIBLINGS)] - places);
    const size_t siblings = w->need;
    if (!x->reorder)
        put_words(w, witness.siblings, (size_t)TD_P2_DIGEST * witness.count[EXEC_WITNESS_SIBLINGS]);
    else if (!put_siblings(w, &witness))
        return false;
    set_word(w, at + COUNT_WORD(EXEC_WITNESS_SIBLINGS), (w->need - siblings) / TD_P2_DIGEST);
    set_word(w, at + TOTAL_WORD, w->need - at);
    return true;
}

static bool put_block(struct rewriting *x, struct words *run)
{
    struct exec_run_writer *w = x->w;
    const size_t at = w->need;
    const uint32_t count = words_u32(run), *words = words_take(run, count);
    if (words == NULL || count < EXEC_WITNESS_HEADER_WORDS)
        return false;
    struct words in = {.at = words, .end = words + count};
    put_u32(w, 0);
    if (!put_witness(x, words_take(&in, words[TOTAL_WORD]), words[TOTAL_WORD]))
        return false;
    if (in.at < in.end && *in.at == PART_OFF_WITNESS) {
        put_u32(w, words_u32(&in));
        const size_t off_at = w->need;
        const uint32_t off_count = words_u32(&in);
        put_u32(w, 0);
        if (!put_witness(x, words_take(&in, off_count), off_count))
            return false;
        set_word(w, off_at, w->need - off_at - 1u);
    }
    put_words(w, in.at, (size_t)(in.end - in.at));
    set_word(w, at, w->need - at - 1u);
    return true;
}

static bool put_blocks(struct rewriting *x, struct words run, uint32_t blocks)
{
    for (uint32_t i = 0; i < blocks; i++)
        if (!put_block(x, &run))
            return false;
    return run.at == run.end;
}

enum td_error exec_run_rewrite(struct exec_run_writer *w, const uint32_t *words, size_t word_count,
                               bool always_batch)
{
    struct exec_run_start start;
    struct exec_run_writer nowhere;
    size_t start_words;
    if (exec_run_get_start(&start, &start_words, words, word_count) != TD_OK)
        return TD_E_CORRUPT;
    const struct words run = {.at = words + start_words, .end = words + word_count};
    const uint32_t blocks = words[3];
    exec_run_writer_init(&nowhere, NULL, 0);
    struct rewriting counted = {.w = &nowhere};
    if (!put_blocks(&counted, run, blocks))
        return TD_E_CORRUPT;
    struct rewriting x = {w, !start.depth_first, always_batch || counted.worth >= BATCH_WORTH, 0};
    start.depth_first = true;
    exec_run_put_start(w, &start);
    return put_blocks(&x, run, blocks) ? exec_run_finish(w, blocks) : TD_E_CORRUPT;
}
