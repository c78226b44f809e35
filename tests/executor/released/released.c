#include "tests/executor/released/released.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "services/worker/prover.h"

/* guest_run gives an image the machine's RAM and input region, and no more clks than a prover does.
 * So a run that halts is within all three limits. */
_Static_assert(GUEST_CLK_END <= NODE_PROVER_CLK_END, "clks");

struct guest released[RELEASED_COUNT];

void released_load(int argc, char **argv)
{
    TD_ASSERT(argc == 1 + RELEASED_COUNT);
    for (uint32_t i = 0; i < RELEASED_COUNT; i++)
        guest_load(&released[i], argv[1u + i]);
}

void released_free(void)
{
    for (uint32_t i = 0; i < RELEASED_COUNT; i++)
        guest_free(&released[i]);
}

uint32_t released_first(uint32_t version)
{
    return version > 2u ? version - 2u : 0;
}

struct released_run released_run_of(struct chain *c)
{
    struct released_run run = {.statement = chain_run_statement(c),
                               .version = exec_cursor_version(&c->l.next_cursor)};
    run.words = chain_run_words(c, &run.count);
    return run;
}

static bool proves(struct guest_outcome *o, uint64_t *clks, uint32_t image,
                   const struct released_run *run, const char *form)
{
    *o = guest_run(&released[image], run->words, run->count, false);
    *clks = o->clks > *clks ? o->clks : *clks;
    if (guest_states(o, &run->statement))
        return true;
    printf("the image of version %u does not prove the node's statement from the %s run: %s at "
           "0x%08x after %llu clks\n",
           image + 2u, form, rv32_stop_text(o->stop), o->pc, (unsigned long long)o->clks);
    return false;
}

static bool earlier_images_refuse(const struct released_run *rewritten)
{
    for (uint32_t i = released_first(rewritten->version); i + 1u < RELEASED_COUNT; i++) {
        const struct guest_outcome o =
            guest_run(&released[i], rewritten->words, rewritten->count, false);
        if (!guest_refuses(&o)) {
            printf("the image of version %u does not refuse a rewritten run\n", i + 2u);
            return false;
        }
    }
    return true;
}

static bool proves_rewritten(struct guest_outcome *o, uint64_t *clks, struct released_run run,
                             bool always_batch)
{
    uint32_t *words = chain_rewrite(run.words, &run.count, always_batch);
    TD_ASSERT(words != NULL);
    run.words = words;
    const bool holds =
        proves(o, clks, RELEASED_COUNT - 1u, &run, always_batch ? "batched" : "rewritten") &&
        earlier_images_refuse(&run);
    free(words);
    return holds;
}

bool released_agree(struct guest_outcome *newest, uint64_t *clks, const struct released_run *run)
{
    *clks = 0;
    for (uint32_t i = released_first(run->version); i < RELEASED_COUNT; i++)
        if (!proves(newest, clks, i, run, "archived"))
            return false;
    if (*clks <= RELEASED_CHEAP_CLKS && !proves_rewritten(newest, clks, *run, false))
        return false;
    return proves_rewritten(newest, clks, *run, true);
}

uint64_t released_setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    char *end;
    if (text == NULL)
        return otherwise;
    const uint64_t number = strtoull(text, &end, 10);
    TD_ASSERT(end != text && *end == '\0');
    return number;
}
