/* The index's files against a plain list of what was added. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/index/index.h"

#define BLOCKS 40u
#define EACH 300u /* entries of a block; key 0 has half, and so spans pages */
#define KEYS 12u

static char folder[] = "/tmp/td_index_XXXXXX";
static struct node_index *x;
static struct node_index_hit hits[BLOCKS * EACH];

static uint32_t key_at(uint64_t height, uint32_t data)
{
    return (uint32_t)__builtin_ctzll(height * EACH + data);
}

static const char *file(uint32_t first, const char *suffix)
{
    static char path[64];
    (void)snprintf(path, sizeof path, "%s/%016u%s", folder, first, suffix);
    return path;
}

static void reopen(void)
{
    node_index_free(x);
    x = node_index_new(folder);
    cr_assert(node_index_load(x) == TD_OK);
}

/* Segments begin at 1, 13 and 25; the buffer at 37. */
static void fill(void)
{
    for (uint64_t h = node_index_range(x).last + 1u; h <= BLOCKS; h++) {
        node_index_add(x, &(struct node_index_key){0}, EACH);
        (void)node_index_end_block(x, NULL);
        for (uint32_t i = 0; i < 2u * EACH; i++)
            node_index_add(x, &(struct node_index_key){.number = key_at(h, i / 2u)}, i / 2u);
        cr_assert(node_index_end_block(x, &(struct td_hash){{(uint8_t)h}}) == TD_OK);
        cr_assert(node_index_flush(x, h % 12u == 0) == TD_OK);
    }
}

static void build(void)
{
    cr_assert_not_null(mkdtemp(folder));
    reopen();
    fill();
}

static void drop(void)
{
    node_index_drop_from(x, 0);
    node_index_free(x);
    cr_expect(rmdir(folder) == 0);
}

TestSuite(index, .init = build, .fini = drop);

static bool agrees(struct node_index_query q, uint64_t oldest)
{
    const uint64_t first = q.first > oldest ? q.first : oldest;
    uint32_t count = 0;
    if (node_index_find(x, &q) != TD_OK || q.first != first)
        return false;
    for (uint32_t i = 0; i < BLOCKS * EACH; i++) {
        const uint32_t at = q.descending ? BLOCKS * EACH - 1u - i : i, h = 1u + at / EACH;
        if (h < first || h > q.last || key_at(h, at % EACH) != q.key.number)
            continue;
        if (count >= q.want && hits[count - 1u].height != h)
            return q.more && q.count == count;
        if (hits[count].height != h || hits[count++].data != at % EACH)
            return false;
    }
    return !q.more && q.count == count;
}

static bool covers(uint64_t first, uint64_t last)
{
    const struct node_index_range range = node_index_range(x);
    bool ok = range.first == first && range.last == last && range.last_hash.b[0] == last;
    for (uint32_t i = 0; ok && i < 2000u; i++)
        ok = agrees((struct node_index_query){.key.number = i / 2u % KEYS,
                                              .first = i % 41u,
                                              .last = last - i % 37u % last,
                                              .descending = i % 2u,
                                              .want = 1u << i % 13u,
                                              .cap = BLOCKS * EACH,
                                              .hits = hits},
                    first);
    return ok;
}

Test(index, a_crash_loses_only_the_buffer)
{
    cr_assert(covers(1, BLOCKS));
    reopen();
    cr_assert(covers(1, 36));
    cr_assert(node_index_find(x, &(struct node_index_query){.last = 37}) == TD_E_BUSY);
    fill();
    cr_assert(covers(1, BLOCKS));
}

Test(index, old_segments_go_whole)
{
    node_index_drop_before(x, 24);
    cr_assert(covers(24, BLOCKS));
    reopen();
    cr_assert(covers(13, 36));
    node_index_drop_before(x, 39);
    fill();
    cr_assert(covers(39, BLOCKS));
}

Test(index, nothing_counts_behind_a_missing_segment)
{
    cr_assert(unlink(file(13, "")) == 0);
    reopen();
    cr_assert(covers(1, 12));
}

Test(index, damage_in_head_directory_or_page_is_found)
{
    static const long OFFSETS[] = {85, 130, 5000};
    for (size_t i = 0; i < 3u; i++) {
        FILE *f = fopen(file(13, ""), "r+");
        cr_assert(fseek(f, OFFSETS[i], SEEK_SET) == 0 && fputs("damage", f) >= 0 && fclose(f) == 0);
        reopen();
        if (i == 2u)
            cr_assert(!covers(1, 36) && node_index_drop_damaged(x));
        cr_assert(covers(1, 12));
        fill();
    }
}

Test(index, a_failed_write_keeps_the_buffer)
{
    cr_assert(mkdir(file(37, ".new"), 0700) == 0);
    cr_assert(node_index_flush(x, true) == TD_E_IO && covers(1, BLOCKS));
    cr_assert(rmdir(file(37, ".new")) == 0 && node_index_flush(x, true) == TD_OK);
    reopen();
    cr_assert(covers(1, BLOCKS));
}
