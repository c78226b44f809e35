#include "chain/batch/runs.h"

#include <stdlib.h>
#include <string.h>

/* Words of a run's start: words in all, blocks. */
#define RUN_TOTAL 2u
#define RUN_BLOCKS 3u

/* Each block is kept as a run of its own: the start, then its part. */
static size_t part_bytes(const struct node_archive_block *b)
{
    return b->run.len - 4u * (size_t)b->start_words;
}

static enum td_error head_of(struct node_archive_block *out, const char *archive, uint64_t height)
{
    enum td_error err = node_archive_block_head(archive, height, out);
    if (err == TD_OK && out->run.len == 0)
        return TD_E_NOTFOUND;
    return err == TD_OK && out->start_words <= RUN_BLOCKS ? TD_E_CORRUPT : err;
}

enum td_error node_runs_units(uint64_t *units, const char *archive, uint64_t first, uint64_t last)
{
    *units = 0;
    for (uint64_t height = first; height <= last; height++) {
        struct node_archive_block b;
        enum td_error err = head_of(&b, archive, height);
        if (err != TD_OK)
            return err;
        *units += b.native_used;
    }
    return TD_OK;
}

static enum td_error estimate(struct node_archive_block *out, uint64_t *cells, const char *archive,
                              uint64_t height)
{
    struct exec_header h;
    const enum td_error err = node_archive_block_header(archive, height, out, &h);
    if (err != TD_OK)
        return err;
    *cells += node_runs_cells(h.version, h.tx_count, out->native_used);
    return out->start_words <= RUN_BLOCKS ? TD_E_CORRUPT : TD_OK;
}

/* How many blocks the run from `first` on has, and how many bytes behind its length. */
static enum td_error measure(uint32_t *blocks, size_t *bytes, const char *archive, uint64_t first,
                             uint64_t last)
{
    struct node_archive_block b;
    uint64_t cells = 0;
    enum td_error err = estimate(&b, &cells, archive, first);
    if (err != TD_OK)
        return err;
    *bytes = b.run.len;
    for (*blocks = 1; *blocks <= last - first && *blocks < EXEC_RUN_BLOCKS_MAX; ++*blocks) {
        err = estimate(&b, &cells, archive, first + *blocks);
        if (err != TD_OK || cells > NODE_RUN_CELLS || *bytes + part_bytes(&b) > NODE_RUN_BYTES)
            break;
        *bytes += part_bytes(&b);
    }
    return err;
}

/* The first block's start and every block's part fill out[bytes] exactly. */
static enum td_error join(uint8_t *out, size_t bytes, const char *archive, uint64_t first,
                          uint32_t blocks)
{
    for (uint32_t i = 0; i < blocks; i++) {
        struct node_archive_block b;
        uint8_t *room;
        enum td_error err = node_archive_block(archive, first + i, &room, &b);
        if (err != TD_OK)
            return err;
        const size_t len = i == 0 ? b.run.len : part_bytes(&b);
        if (len <= bytes)
            memcpy(out, b.run.ptr + b.run.len - len, len);
        free(room);
        if (len > bytes)
            return TD_E_CORRUPT;
        out += len;
        bytes -= len;
    }
    return bytes == 0 ? TD_OK : TD_E_CORRUPT;
}

enum td_error node_runs_next(struct td_bytes *run, const char *archive, uint64_t *height,
                             uint64_t last)
{
    uint32_t blocks;
    size_t bytes;
    *run = td_bytes_of(NULL, 0);
    enum td_error err = measure(&blocks, &bytes, archive, *height, last);
    if (err != TD_OK)
        return err;
    uint32_t *words = malloc(4u + bytes);
    err =
        words == NULL ? TD_E_NOMEM : join((uint8_t *)(words + 1), bytes, archive, *height, blocks);
    if (err != TD_OK) {
        free(words);
        return err;
    }
    words[0] = (uint32_t)bytes;
    words[1 + RUN_TOTAL] = (uint32_t)(bytes / 4u);
    words[1 + RUN_BLOCKS] = blocks;
    *run = td_bytes_of((const uint8_t *)words, 4u + bytes);
    *height += blocks;
    return TD_OK;
}

/* Frees the old run.  `words` is the new one, behind a word for its length. */
static enum td_error replace(struct td_bytes *run, uint32_t *words, size_t count, enum td_error err)
{
    free((void *)(uintptr_t)run->ptr);
    *run = td_bytes_of(NULL, 0);
    if (err != TD_OK) {
        free(words);
        return err;
    }
    words[0] = (uint32_t)(4u * count);
    *run = td_bytes_of((const uint8_t *)words, 4u + words[0]);
    return TD_OK;
}

/* Words that a beneficiary adds to a start, at most. */
#define BENEFICIARY_WORDS 8u

enum td_error node_runs_set_beneficiary(struct td_bytes *run, const struct td_addr *beneficiary)
{
    const uint32_t *old = (const uint32_t *)(const void *)run->ptr + 1;
    const size_t count = run->len / 4u - 1u;
    struct exec_run_start start;
    struct exec_run_writer w = {.need = 0};
    size_t start_words;
    uint32_t *words = malloc(run->len + sizeof *words * BENEFICIARY_WORDS);
    enum td_error err =
        words == NULL ? TD_E_NOMEM : exec_run_get_start(&start, &start_words, old, count);
    if (err == TD_OK) {
        start.beneficiary = *beneficiary;
        exec_run_writer_init(&w, words + 1, count + BENEFICIARY_WORDS);
        exec_run_put_start(&w, &start);
        TD_ASSERT(w.need <= start_words + BENEFICIARY_WORDS);
        memcpy(words + 1 + w.need, old + start_words, 4u * (count - start_words));
        w.need += count - start_words;
        err = exec_run_finish(&w, old[RUN_BLOCKS]);
    }
    return replace(run, words, w.need, err);
}

enum td_error node_runs_rewrite(struct td_bytes *out, struct td_bytes input)
{
    const uint32_t *old = (const void *)input.ptr;
    *out = td_bytes_of(NULL, 0);
    if (input.len < 4u || old[0] % 4u != 0 || old[0] > input.len - 4u)
        return TD_E_CORRUPT;
    const size_t count = *old++ / 4u;
    struct exec_run_writer w = {.need = count + count / 8u + 1u}; /* mostly enough */
    uint32_t *words = NULL;
    enum td_error err = TD_E_NOSPACE;
    while (err == TD_E_NOSPACE && w.need > w.cap) {
        free(words);
        words = malloc(4u * (1u + w.need));
        if (words == NULL)
            return TD_E_NOMEM;
        exec_run_writer_init(&w, words + 1, w.need);
        err = exec_run_rewrite(&w, old, count, false);
    }
    return replace(out, words, w.need, err);
}
