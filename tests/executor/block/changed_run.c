#include "tests/executor/block/changed_run.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "executor/run/words.h"
#include "tests/executor/block/random.h"

#define BLOCKS CHANGED_RUN_BLOCKS_MAX
#define ROUND_WORDS 5u /* of an escape block's part: its number, time and limit */
#define EXECUTION_HASH_WORDS 9u
#define REGIONS_MAX (1u + BLOCKS * (2u + EXEC_WITNESS_SECTIONS))
#define HEADER_WORDS ((1u + EXEC_HEADER_BYTES) / 4u)

struct region {
    size_t first, words;
};

static struct honest {
    uint32_t *words;
    size_t count;
    struct exec_statement statement;
    struct region regions[REGIONS_MAX];
    uint32_t region_count, block_count;
    size_t headers[BLOCKS];
    uint32_t chunks[BLOCKS];
    /* A round or an execution hash, and versioned hashes: inputs, like the headers. */
    struct region hints[BLOCKS][2];
} runs[CHANGED_RUN_VARIANTS][CHANGED_RUNS];
static uint32_t run_count, chosen;

static void add_region(struct honest *h, size_t first, size_t end)
{
    if (end > first)
        h->regions[h->region_count++] = (struct region){first, end - first};
}

/* Of the block whose parts are the words from `at` to `end`. */
static void find_hints(struct honest *h, uint32_t b, size_t at, size_t end)
{
    const size_t hash_words = 8u * (size_t)h->chunks[b];
    if (at < end && h->words[at] == PART_OFF_WITNESS)
        at += 2u + h->words[at + 1u];
    h->hints[b][0] = (struct region){at, 0};
    if (at < end && h->words[at] == PART_ROUND)
        h->hints[b][0].words = ROUND_WORDS;
    if (at < end && h->words[at] == PART_EXECUTION_HASH)
        h->hints[b][0].words = EXECUTION_HASH_WORDS;
    h->hints[b][1] = (struct region){end - hash_words, hash_words};
}

static void find_regions(struct honest *h)
{
    struct exec_run_start start;
    size_t at;
    enum td_error err = exec_run_get_start(&start, &at, h->words, h->count);
    TD_ASSERT(err == TD_OK);
    add_region(h, 0, at);
    for (uint32_t b = 0; b < h->block_count; b++) {
        const uint32_t *w = h->words + at + 1u;
        size_t base = at + 1u;
        h->headers[b] = base + EXEC_WITNESS_HEADER_WORDS;
        add_region(h, at, h->headers[b]);
        for (uint32_t s = 0; s < EXEC_WITNESS_SECTIONS; s++)
            add_region(h, base + w[5u + 2u * s],
                       base + (s + 1u < EXEC_WITNESS_SECTIONS ? w[7u + 2u * s] : w[2]));
        at = base + w[-1];
        add_region(h, base + w[2], at);
        find_hints(h, b, base + w[2], at);
    }
}

static void add_block(struct honest *h, const struct chain *c)
{
    TD_ASSERT(h->block_count < BLOCKS);
    h->chunks[h->block_count++] = c->l.result.chunk_count;
}

static void end_run(struct honest *h, struct honest *rewritten, struct chain *c)
{
    h->statement = chain_run_statement(c);
    *rewritten = *h;
    rewritten->words = chain_run_rewritten(c, &rewritten->count, true);
    const uint32_t *words = chain_run_words(c, &h->count);
    h->words = malloc(4u * h->count);
    TD_ASSERT(h->words != NULL);
    memcpy(h->words, words, 4u * h->count);
    find_regions(h);
    find_regions(rewritten);
}

static uint32_t section_count(const struct chain *c, enum exec_witness_section s)
{
    return c->l.witness.words[6u + 2u * s];
}

/* Random blocks until BLOCKS in a row run code, read slots and add leaves, in the versions wanted.
 */
static void make_run(struct random_blocks *r, uint32_t variant, uint32_t which)
{
    struct honest *h = &runs[variant][which];
    struct chain *c = r->c;
    for (bool rich = false; !rich;) {
        uint32_t coded = 0, slots = 0, inbox = 0, txs = 0;
        const uint32_t version = exec_cursor_version(&c->l.cursor);
        chain_run_begin(c);
        h->block_count = 0;
        for (uint32_t b = 0; b < BLOCKS; b++) {
            if (which == 1 && b == 1 && coded == 1 && !c->l.batch.open)
                c->version = version + 1u;
            uint64_t before = c->l.cursor.inbox_index;
            random_block(r);
            add_block(h, c);
            coded += section_count(c, EXEC_WITNESS_CODES) >= 2;
            slots += section_count(c, EXEC_WITNESS_SLOTS);
            inbox += c->l.cursor.inbox_index > before;
            txs += c->l.result.tx_count;
        }
        rich = which == 1 ? exec_cursor_version(&c->l.cursor) > version
                          : coded >= 2 && slots > 2u * BLOCKS && inbox > 0 && txs >= 6;
    }
    end_run(h, &runs[variant | CHANGED_RUN_REWRITTEN][which], c);
}

void changed_run_open(bool slopes)
{
    struct random_blocks r;
    run_count = CHANGED_RUNS;
    random_blocks_init(&r, 3);
    r.c->l.slopes = slopes;
    for (uint32_t i = 0; i < CHANGED_RUNS; i++)
        make_run(&r, 0, i);
    chain_block(r.c, true);
    r.c->version = TD_PROTOCOL_ENVELOPES;
    chain_block(r.c, true);
    for (uint32_t i = 0; i < CHANGED_RUNS; i++)
        make_run(&r, CHANGED_RUN_VERSION_4, i);
    random_blocks_free(&r);
}

void changed_run_close(void)
{
    for (uint32_t variant = 0; variant < CHANGED_RUN_VARIANTS; variant++)
        for (uint32_t i = 0; i < CHANGED_RUNS; i++)
            free(runs[variant][i].words);
    memset(runs, 0, sizeof runs);
}

void changed_run_begin(void)
{
    changed_run_close();
    run_count = 1;
}

void changed_run_add(const struct chain *c)
{
    add_block(runs[0], c);
}

void changed_run_end(struct chain *c)
{
    end_run(runs[0], runs[CHANGED_RUN_REWRITTEN], c);
}

void changed_run_choose(uint32_t variant)
{
    TD_ASSERT(variant < CHANGED_RUN_VARIANTS && runs[variant][0].words != NULL);
    chosen = variant;
}

static const struct honest *run_of(struct td_bytes script)
{
    return &runs[chosen][script.len == 0 ? 0 : script.ptr[0] % run_count];
}

/* Returns how many bytes of `more` it took. */
static size_t change(uint32_t *words, const struct honest *h, const uint8_t c[CHANGE_BYTES],
                     struct td_bytes more)
{
    static const uint32_t BOUNDARIES[] = {0,          1,          23,           24576,
                                          24577,      49153,      0x00ffffff,   0x01000000,
                                          0x3fffffff, 0x40000000, TD_KB_P - 1u, TD_KB_P,
                                          0x7fffffff, 0x80000000, 0xfffffffc,   0xffffffff};
    const struct region *region = &h->regions[c[1] % h->region_count];
    size_t position = (c[2] | (size_t)c[3] << 8) % region->words;
    uint32_t *word = words + region->first + position, operand;
    memcpy(&operand, c + 4, sizeof operand);
    size_t bytes = c[4] < more.len ? c[4] : more.len, room = 4u * (region->words - position);
    switch (c[0] % 6u) {
    case 0:
        *word ^= operand;
        return 0;
    case 1:
        *word = operand;
        return 0;
    case 2:
        *word += c[4] - (c[4] & 0x80u) * 2u;
        return 0;
    case 3:
        *word = words[region->first + operand % region->words];
        return 0;
    case 4:
        *word = BOUNDARIES[operand % (sizeof BOUNDARIES / sizeof BOUNDARIES[0])];
        return 0;
    default:
        memcpy(word, more.ptr, bytes < room ? bytes : room);
        return bytes;
    }
}

uint32_t *changed_run_words(size_t *count, struct td_bytes script)
{
    const struct honest *h = run_of(script);
    uint32_t *words = malloc(4u * h->count);
    TD_ASSERT(words != NULL);
    memcpy(words, h->words, 4u * h->count);
    for (size_t at = 1; at + CHANGE_BYTES <= script.len;) {
        size_t next = at + CHANGE_BYTES;
        at = next +
             change(words, h, script.ptr + at, td_bytes_of(script.ptr + next, script.len - next));
    }
    *count = h->count;
    return words;
}

static bool has_other_inputs(const struct honest *h, const uint32_t *words,
                             const struct exec_statement *s)
{
    if (!td_hash_eq(&s->chain, &h->statement.chain) ||
        !td_hash_eq(&s->before, &h->statement.before))
        return true;
    for (uint32_t b = 0; b < h->block_count; b++) {
        if (memcmp(words + h->headers[b], h->words + h->headers[b], sizeof *words * HEADER_WORDS) !=
            0)
            return true;
        for (const struct region *r = h->hints[b]; r < h->hints[b] + 2; r++)
            if (memcmp(words + r->first, h->words + r->first, sizeof *words * r->words) != 0)
                return true;
    }
    return false;
}

bool changed_run_may_output(struct td_bytes script, const uint32_t *words,
                            const uint32_t output[TD_P2_DIGEST])
{
    const struct honest *h = run_of(script);
    struct exec_run_start start;
    struct td_p2_digest digest;
    size_t start_words;
    if (exec_run_get_start(&start, &start_words, words, h->count) != TD_OK)
        return false;
    struct exec_statement s = {
        .whitelist = start.whitelist, .program = start.program, .after = h->statement.after};
    exec_chain_digest_for(&s.chain, &start.chain, &start.beneficiary);
    exec_point_digest(&s.before, &start.cursor, &start.batch);
    exec_statement_digest(&digest, &s);
    return has_other_inputs(h, words, &s) || memcmp(output, digest.e, sizeof digest.e) == 0;
}

static bool has_output(uint32_t output[TD_P2_DIGEST], const uint32_t *words, size_t count,
                       struct td_arena *memory)
{
    struct exec_statement s;
    struct td_p2_digest digest;
    if (words == NULL || exec_run(&s, words, count, memory) != TD_OK)
        return false;
    exec_statement_digest(&digest, &s);
    memcpy(output, digest.e, sizeof digest.e);
    return true;
}

const char *changed_run_natively(bool *accepted, struct td_bytes script, struct td_arena *memory)
{
    uint32_t first[TD_P2_DIGEST], second[TD_P2_DIGEST];
    const char *fault = NULL;
    size_t count;
    uint32_t *words = changed_run_words(&count, script);
    *accepted = has_output(first, words, count, memory);
    uint32_t *rewritten = chain_rewrite(words, &count, script.len % 2u == 0);
    const bool again = has_output(second, rewritten, count, memory);
    if (*accepted && (!again || memcmp(first, second, sizeof first) != 0))
        fault = "rewritten, it has no output or another";
    else if (again && !changed_run_may_output(script, words, second))
        fault = "the same blocks have another end";
    free(rewritten);
    free(words);
    return fault;
}
