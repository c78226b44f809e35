#include "tests/executor/block/edited_run.h"

#include <stdlib.h>

#include "base/host/mem.h"
#include "tests/executor/block/guest.h"

struct edited_run edited;
static struct guest guest;
static struct td_arena memory;

static enum td_error replay_every_form(void)
{
    for (enum run_form form = RUN_ARCHIVED; form <= RUN_BATCHED; form++) {
        edited_run_take(form);
        if (!edited_run_holds())
            return TD_E_CORRUPT;
    }
    return TD_OK;
}

void edited_run_open(uint32_t version)
{
    cr_assert_not_null(getenv("TD_GUEST"));
    guest_load(&guest, getenv("TD_GUEST"));
    cr_assert_eq(td_mem_arena_new(&memory, EXEC_BLOCK_ARENA_BYTES), TD_OK);
    bed_open(chain_new_at(version));
    bed->l.slopes = false; /* the image has chips */
    bed_replayer = replay_every_form;
}

void edited_run_close(void)
{
    free(edited.words);
    td_mem_arena_free(&memory);
    guest_free(&guest);
    bed_close();
}

void edited_run_take(enum run_form form)
{
    free(edited.words);
    if (form != RUN_ARCHIVED) {
        edited.words = chain_run_rewritten(bed, &edited.count, form == RUN_BATCHED);
        return;
    }
    const uint32_t *words = chain_run_words(bed, &edited.count);
    edited.words = malloc(4u * edited.count);
    memcpy(edited.words, words, 4u * edited.count);
}

bool edited_run_accepted(void)
{
    const bool accepted = exec_run(&edited.stated, edited.words, edited.count, &memory) == TD_OK;
    const struct guest_outcome o = guest_run(&guest, edited.words, edited.count, false);
    cr_expect(accepted ? guest_states(&o, &edited.stated) : guest_refuses(&o),
              "natively %s, and the guest: %s", accepted ? "accepted" : "refused",
              rv32_stop_text(o.stop));
    return accepted;
}

bool edited_run_holds(void)
{
    const struct exec_statement want = chain_run_statement(bed);
    return edited_run_accepted() && memcmp(&edited.stated, &want, sizeof want) == 0;
}

/* Returns the index of the word that counts the block's words.  Its witness follows. */
static size_t block_at(uint32_t block)
{
    struct exec_run_start start;
    size_t at;
    cr_assert_eq(exec_run_get_start(&start, &at, edited.words, edited.count), TD_OK);
    for (; block > 0; block--)
        at += 1u + edited.words[at];
    return at;
}

size_t edited_run_parts(uint32_t block)
{
    const size_t witness = block_at(block) + 1u;
    return witness + edited.words[witness + 2u];
}

size_t edited_run_end(uint32_t block)
{
    return block_at(block + 1u);
}

size_t edited_run_hints(uint32_t block)
{
    size_t at = block_at(block) + 1u + EXEC_WITNESS_HEADER_WORDS + (1u + EXEC_HEADER_BYTES) / 4u;
    for (uint32_t entries = edited.words[at++]; entries > 0; entries--)
        at += 1u + (edited.words[at] + 3u) / 4u;
    return at;
}

void edited_run_splice(uint32_t block, size_t at, size_t removed, const uint32_t *words,
                       size_t count)
{
    edited.words[block_at(block)] += (uint32_t)(count - removed);
    uint32_t *grown = realloc(edited.words, 4u * (edited.count + count));
    cr_assert_not_null(grown);
    edited.words = grown;
    memmove(edited.words + at + count, edited.words + at + removed,
            4u * (edited.count - at - removed));
    if (count > 0)
        memcpy(edited.words + at, words, 4u * count);
    edited.count += count - removed;
    edited.words[2] = (uint32_t)edited.count;
}
