/* The form of the node's database: converting it at the start, or advising to. */
#include "chain/blocks/form.h"

#include "chain/blocks/convert.h"
#include "node/shell/shell_internal.h"

#define ADVICE_BLOCKS 65536u /* 18 hours of one-second blocks */
#define PROGRESS_PERCENT 10u

struct progress_log {
    const struct node_shell *s;
    uint64_t next_percent;
};

static void on_progress(void *ctx, uint64_t done, uint64_t all)
{
    struct progress_log *t = ctx;
    const uint64_t percent = done >= all ? 100u : done * 100u / all;
    if (done > 0 && percent < t->next_percent && percent < 100u)
        return;
    t->next_percent = percent + PROGRESS_PERCENT;
    TD_LOG(t->s->o.log, TD_LOG_INFO, "storage", "converting the state to the page log",
           TD_LOG_U64("percent", percent));
}

enum td_error shell_form_convert(const struct node_shell *s, struct store_error *error)
{
    struct progress_log progress_log = {.s = s};
    return node_convert_to_log(&(struct node_conversion){.writer = s->database,
                                                         .reader = s->reader,
                                                         .path = s->o.database_path,
                                                         .genesis = s->o.genesis,
                                                         .progress = on_progress,
                                                         .ctx = &progress_log,
                                                         .error = error});
}

void shell_form_advise(const struct node_shell *s, uint64_t height)
{
    struct node_form form;
    if (height % ADVICE_BLOCKS != 0 ||
        node_form_read(&form, s->reader, s->o.database_path) != TD_OK || !form.should_convert)
        return;
    const struct td_log_field leaves = TD_LOG_U64("leaves", form.leaves);
    td_log_put(s->o.log,
               &(struct td_log_event){.level = TD_LOG_WARN,
                                      .mod = "storage",
                                      .msg = "a database of this size is faster as a page log",
                                      .code = NODE_T_LARGE_IN_ROWS,
                                      .hint = "set storage.form = \"log\" and restart; see "
                                              "docs/operate/large-state.md",
                                      .fields = &leaves,
                                      .field_count = 1});
}
