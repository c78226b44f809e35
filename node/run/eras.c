#define _POSIX_C_SOURCE 200809L
#include "node/run/eras.h"

#include "common/codes.h"
#include "common/exit_codes.h"
#include "home/l1_client.h"
#include "home/notify.h"
#include "l1/era/home.h"
#include "l1/era/unproven.h"
#include "node/run/run_internal.h"

/* Between tries to follow L1, each of which closes the node's servers. */
#define AGAIN_FIRST_S 10u
#define AGAIN_MOST_S 640u

static bool must_follow_l1(struct run *r)
{
    const struct node_shell_l1 *l1 = r->o.l1;
    const struct node_l1_era_news *at = &r->o.era;
    struct node_l1_era_news news;
    if (l1 == NULL || l1->era == NULL || !l1->era(l1->ctx, &news) || news.number < at->number)
        return false;
    const bool moved =
        news.number > at->number || (news.ended && (!at->ended || news.proven != at->proven));
    const uint64_t now = td_clock_mono_ns(&r->clock);
    if (r->era_ns == 0)
        r->era_ns = now;
    return r->o.era_again_s > 0 ? now - r->era_ns >= r->o.era_again_s * UINT64_C(1000000000)
                                : moved;
}

/* [P-18.6] */
static bool must_stop_signing(const struct node_run_options *o)
{
    return (o->key != NULL || o->remote != NULL) && o->archive != NULL &&
           node_endorsed_in(o->archive, o->genesis, o->era.number);
}

void run_look_at_era(struct run *r)
{
    if (must_follow_l1(r) || must_stop_signing(&r->o)) {
        r->era_over = true;
        event_base_loopbreak(r->base);
    }
}

static void warn(const struct td_log *log, enum node_code code, const char *what, const char *hint,
                 const struct td_log_field *field)
{
    td_log_put(log, &(struct td_log_event){.level = TD_LOG_WARN,
                                           .mod = "era",
                                           .msg = what,
                                           .code = (uint16_t)code,
                                           .hint = hint,
                                           .fields = field,
                                           .field_count = 1});
}

/* Returns the seconds until the next try; 0: none is needed. */
static uint32_t follow(struct node_era_home *home, uint32_t waited_s)
{
    struct store_error error;
    if (node_era_home_follow(home, &error) == TD_OK)
        return 0;
    const struct td_log_field why = TD_LOG_STR("why", error.text);
    warn(home->log, NODE_T_ERA_BEHIND, "this node cannot follow L1 into its era",
         "it tries again; see docs/use/escape.md", &why);
    return waited_s == 0 ? AGAIN_FIRST_S : waited_s < AGAIN_MOST_S ? 2u * waited_s : waited_s;
}

static int run_once(struct node_run_options o, const struct node_era_home *home,
                    const struct node_l1_watch_config *config, FILE *err)
{
    struct node_l1_watch *watch = NULL;
    o.era = home->at;
    if (o.genesis->era.read_only) {
        const struct td_log_field height = TD_LOG_U64("h", o.genesis->era.start.height);
        warn(o.log, NODE_T_READ_ONLY, "this node only answers requests",
             "no validators continue its blocks; it joins the next era by itself", &height);
    } else if (home->endorsed) {
        const struct td_log_field era = TD_LOG_U64("era", home->at.number);
        warn(o.log, NODE_T_ENDORSED, "this validator signs no more blocks in this era",
             "its operator has endorsed the last batch; it signs again in the next era", &era);
    }
    if (o.genesis->era.read_only || home->endorsed) {
        o.key = NULL;
        o.remote = NULL;
    }
    if (config != NULL) {
        struct node_l1_watch_config c = *config;
        const int code = node_l1_connect(home->cli, err, NULL, &c.rpc);
        if (code != NODE_EXIT_OK)
            return code;
        const enum td_error made = node_l1_watch_new(&watch, &c);
        if (made == TD_E_IO)
            return node_cli_fail(home->cli, err, NODE_EXIT_IO,
                                 "%s/progress cannot be read\nCheck the disk, and start again",
                                 c.folder);
        if (made != TD_OK)
            return node_cli_fail(home->cli, err, NODE_EXIT_INTERNAL, "no memory to watch L1 with");
        o.l1 = node_l1_watch_shell(watch);
    }
    const int code = node_run(&o, err);
    node_l1_watch_free(watch);
    return code;
}

int node_run_eras(const struct node_run_options *options, struct node_genesis *genesis,
                  const struct node_cli *cli, const struct node_l1_watch_config *watch, FILE *err)
{
    struct node_era_home home = {.cli = cli, .genesis = genesis, .log = options->log};
    struct node_run_options o = *options;
    node_era_home_refresh(&home);
    if (home.behind)
        o.era_again_s = follow(&home, 0);
    for (;;) {
        const uint64_t era = genesis->era.start.number;
        const int code = run_once(o, &home, watch, err);
        if (code != NODE_RUN_ERA_OVER && code != NODE_SHELL_LATER_GUARD)
            return code;
        node_notify_reopening();
        o.era_again_s = follow(&home, o.era_again_s);
        if (code == NODE_SHELL_LATER_GUARD && genesis->era.start.number == era)
            return NODE_EXIT_CONFIG;
    }
}
