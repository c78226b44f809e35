/* The command line of `tandem sim`. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/list.h"
#include "base/host/quantity.h"
#include "common/exit_codes.h"
#include "sim/run.h"
#include "sim/sim.h"

#define NODES_MAX BFT_SIGNERS_MAX
#define MINUTES_MAX 10080u
#define DELTA_NS (250 * SIM_MS)
#define DAYS_MAX 90u
#define OVERLOAD_BLOCKS_MAX 300000 /* the checker keeps every block and certificate in memory */

static void usage(FILE *out, const char *program)
{
    fprintf(
        out,
        "usage: %s [OPTION]...\n"
        "Run the consensus core through a simulated, faulty network, and check every step.\n\n"
        "  --seed S             what to run; the same seed gives the same run (default 1)\n"
        "  --nodes N            validators, 1 to %u (default 7)\n"
        "  --minutes M          virtual minutes (default 10)\n"
        "  --faults LIST        none, all (default), or names from the list below, by comma\n"
        "  --block-interval MS  milliseconds between blocks (default 1000; 0 = at once)\n"
        "  --protocol V         protocol version at genesis (default %u; with --ready, 1)\n"
        "  --ready K            K validators become ready for the next version (default 0)\n"
        "  --large-set N        rules for large sets apply above N validators, 1 to %u (default);\n"
        "                       without it, --swarm draws a low N for half of its seeds\n"
        "  --real-signatures    secp256k1 instead of unforgeable tokens\n"
        "  --trace              print every event\n"
        "  --json               results as JSON\n\n"
        "  --swarm K [-j J]     K seeds from --seed on, over J processes (default 1)\n"
        "  --replay             run twice and compare every event and the final state\n"
        "  --expect HASH        with --replay: run once, compare with this state hash\n"
        "  --planted            find every planted bug (tandem-sim-planted only)\n"
        "  --twins              4 validators and a twin: 10000 scenarios, or --sample K, --all\n"
        "  --wan FILE           latencies over a table of regions; --dead D kills D of --nodes\n"
        "  --delta MS           with --wan: the delay that timers expect (default 250)\n"
        "  --overload DAYS      lying leaders, a flooded inbox and slow provers, a block in 30 s\n"
        "  --help               this text\n\n"
        "Faults:\n",
        program, NODES_MAX, BFT_VERSION_KNOWN, BFT_LARGE_SET);
    for (uint32_t f = 0; f < SIM_FAULTS; f++)
        fprintf(out, "  %-12s %s\n", sim_fault_name((enum sim_fault)f),
                sim_fault_text((enum sim_fault)f));
    fprintf(out,
            "\nExit: 0 nothing found, 1 a violation, 64 usage, 66 an input file is missing.\n");
}

static int complain(const struct sim_options *o, const char *what, const char *value)
{
    fprintf(stderr, "%s: %s%s%s%s\n`%s --help` lists the options.\n", o->program, what,
            value != NULL ? " \"" : "", value != NULL ? value : "", value != NULL ? "\"" : "",
            o->program);
    return NODE_EXIT_USAGE;
}

static bool number(const char *text, uint64_t max, int base, uint64_t *out)
{
    if (text == NULL || text[0] == '\0' || text[0] == '-' || text[0] == '+' || text[0] == ' ')
        return false;
    char *end = NULL;
    unsigned long long v = strtoull(text, &end, base);
    if (*end != '\0' || v > max || strlen(text) > 20)
        return false;
    *out = v;
    return true;
}

static bool fault_mask(const char *list, uint64_t *mask)
{
    *mask = 0;
    if (list == NULL)
        return false;
    if (strcmp(list, "none") == 0)
        return true;
    if (strcmp(list, "all") == 0) {
        *mask = SIM_FAULT_ALL;
        return true;
    }
    char name[32];
    while (td_list_next(name, sizeof name, &list, TD_LIST_WORDS)) {
        uint32_t f = 0;
        while (f < SIM_FAULTS && strcmp(sim_fault_name((enum sim_fault)f), name) != 0)
            f++;
        if (f == SIM_FAULTS)
            return false;
        *mask |= SIM_FAULT_BIT(f);
    }
    return *mask != 0;
}

/* Options that take a value.  False: not one of them.  *bad is set when the value is no good. */
static bool take_value(struct sim_options *o, const char *name, const char *value, bool *bad)
{
    uint64_t v = 0;
    if (strcmp(name, "--seed") == 0) {
        *bad = !number(value, UINT64_MAX, 10, &o->cfg.seed);
    } else if (strcmp(name, "--nodes") == 0) {
        *bad = !number(value, NODES_MAX, 10, &v) || v == 0;
        o->cfg.nodes = (uint32_t)v;
    } else if (strcmp(name, "--minutes") == 0) {
        *bad = !number(value, MINUTES_MAX, 10, &v) || v == 0;
        o->cfg.duration_ns = (int64_t)v * 60 * SIM_SEC;
    } else if (strcmp(name, "--faults") == 0) {
        *bad = !fault_mask(value, &o->cfg.faults);
    } else if (strcmp(name, "--block-interval") == 0) {
        if (number(value, 60000, 10, &v))
            o->cfg.interval_ns = (int64_t)v * SIM_MS;
        else
            *bad = value == NULL || !td_duration_parse(&o->cfg.interval_ns, value) ||
                   o->cfg.interval_ns > 60 * SIM_SEC || o->cfg.interval_ns % SIM_MS != 0;
    } else if (strcmp(name, "--delta") == 0) {
        *bad = !number(value, 60000, 10, &v) || v == 0;
        o->cfg.delta_ns = (int64_t)v * SIM_MS;
    } else if (strcmp(name, "--protocol") == 0) {
        *bad = !number(value, BFT_VERSION_KNOWN, 10, &v) || v == 0;
        o->cfg.version = (uint32_t)v;
    } else if (strcmp(name, "--ready") == 0) {
        *bad = !number(value, SIM_NODES_MAX, 10, &v);
        o->cfg.ready = (uint32_t)v;
    } else if (strcmp(name, "--large-set") == 0) {
        *bad = !number(value, BFT_LARGE_SET, 10, &v) || v == 0;
        o->cfg.large_set = (uint32_t)v;
    } else if (strcmp(name, "--swarm") == 0) {
        *bad = !number(value, 100000000, 10, &o->count) || o->count == 0;
        o->mode = SIM_MODE_SWARM;
    } else if (strcmp(name, "--sample") == 0) {
        *bad = !number(value, 16777216, 10, &o->count) || o->count == 0;
    } else if (strcmp(name, "-j") == 0) {
        *bad = !number(value, 256, 10, &v) || v == 0;
        o->jobs = (uint32_t)v;
    } else if (strcmp(name, "--expect") == 0) {
        *bad = !number(value, UINT64_MAX, 16, &o->expect);
        o->has_expect = true;
        o->mode = SIM_MODE_REPLAY;
    } else if (strcmp(name, "--wan") == 0) {
        *bad = value == NULL;
        o->wan_file = value;
        o->mode = SIM_MODE_WAN;
    } else if (strcmp(name, "--overload") == 0) {
        *bad = !number(value, DAYS_MAX, 10, &v) || v == 0;
        o->cfg.duration_ns = (int64_t)v * SIM_DAY;
        o->mode = SIM_MODE_BACKLOG;
    } else if (strcmp(name, "--dead") == 0) {
        *bad = !number(value, NODES_MAX, 10, &v);
        o->dead = (uint32_t)v;
    } else if (strcmp(name, "--only") == 0) {
        *bad = !number(value, 1000, 10, &v);
        o->only = (uint32_t)v;
    } else {
        return false;
    }
    return true;
}

static bool take_flag(struct sim_options *o, const char *name)
{
    if (strcmp(name, "--replay") == 0)
        o->mode = SIM_MODE_REPLAY;
    else if (strcmp(name, "--planted") == 0)
        o->mode = SIM_MODE_PLANTED;
    else if (strcmp(name, "--twins") == 0)
        o->mode = SIM_MODE_TWINS;
    else if (strcmp(name, "--all") == 0)
        o->all = true;
    else if (strcmp(name, "--json") == 0)
        o->json = true;
    else if (strcmp(name, "--trace") == 0)
        o->cfg.trace = true;
    else if (strcmp(name, "--real-signatures") == 0)
        o->cfg.real_signatures = true;
    else
        return false;
    return true;
}

static int run_one(const struct sim_options *o)
{
    static struct sim_outcome out;
    sim_run(&o->cfg, &out);
    if (o->json)
        sim_report_json(&out, stdout);
    else
        sim_report_text(&out, stdout);
    if (!out.violation.set)
        return NODE_EXIT_OK;
    sim_report_violation(&out, o->program, o->json ? stderr : stdout);
    return NODE_EXIT_CHECK_FAILED;
}

static int run_replay(const struct sim_options *o)
{
    static struct sim_outcome first, second;
    sim_run(&o->cfg, &first);
    if (o->has_expect) {
        bool same = first.state_hash == o->expect;
        printf("seed %" PRIu64 ": state hash %016" PRIx64 ", expected %016" PRIx64 ": %s\n",
               o->cfg.seed, first.state_hash, o->expect, same ? "identical" : "DIFFERENT");
        return same ? NODE_EXIT_OK : NODE_EXIT_CHECK_FAILED;
    }
    sim_run(&o->cfg, &second);
    bool same = first.state_hash == second.state_hash && first.event_hash == second.event_hash &&
                first.stats.events == second.stats.events;
    printf("seed %" PRIu64 ": %" PRIu64 " events, state hash %016" PRIx64 ", event hash %016" PRIx64
           "\n    again: %" PRIu64 " events, state hash %016" PRIx64 ", event hash %016" PRIx64
           ": %s\n",
           o->cfg.seed, first.stats.events, first.state_hash, first.event_hash, second.stats.events,
           second.state_hash, second.event_hash, same ? "identical" : "DIFFERENT");
    return same ? NODE_EXIT_OK : NODE_EXIT_CHECK_FAILED;
}

#define MODE(name) (1u << SIM_MODE_##name)

/* Returns a word of the command line that the chosen mode would ignore, or NULL. */
static const char *stray_option(const struct sim_options *o, int argc, char **argv)
{
    static const struct {
        const char *name;
        unsigned modes;
    } OWN[] = {{"--swarm", MODE(SWARM)},
               {"--replay", MODE(REPLAY)},
               {"--expect", MODE(REPLAY)},
               {"--planted", MODE(PLANTED)},
               {"--only", MODE(PLANTED)},
               {"--twins", MODE(TWINS)},
               {"--all", MODE(TWINS)},
               {"--sample", MODE(TWINS) | MODE(PLANTED)},
               {"--wan", MODE(WAN)},
               {"--dead", MODE(WAN)},
               {"--delta", MODE(WAN)},
               {"--overload", MODE(BACKLOG)},
               {"--minutes", ~(MODE(BACKLOG) | MODE(TWINS))},
               {"--nodes", ~MODE(TWINS)},
               {"-j", MODE(SWARM) | MODE(TWINS) | MODE(PLANTED)}};
    for (int i = 1; i < argc; i++)
        for (size_t k = 0; k < sizeof OWN / sizeof OWN[0]; k++)
            if (strcmp(argv[i], OWN[k].name) == 0 && (OWN[k].modes >> o->mode & 1u) == 0)
                return argv[i];
    return NULL;
}

static int parse(struct sim_options *o, int argc, char **argv, bool *done)
{
    for (int i = 1; i < argc; i++) {
        bool bad = false;
        const char *value = i + 1 < argc ? argv[i + 1] : NULL;
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0) {
            usage(stdout, o->program);
            *done = true;
            return NODE_EXIT_OK;
        }
        if (take_flag(o, argv[i]))
            continue;
        if (!take_value(o, argv[i], value, &bad))
            return complain(o, "unknown option", argv[i]);
        if (bad && value == NULL)
            return complain(o, "a value is missing after", argv[i]);
        if (bad) {
            char what[64];
            snprintf(what, sizeof what, "%.30s does not take", argv[i]);
            return complain(o, what, value);
        }
        i++;
    }
    return NODE_EXIT_OK;
}

int sim_main(int argc, char **argv)
{
#ifdef TD_PLANTED
    static const char *const PROGRAM = "tandem-sim-planted";
#else
    static const char *const PROGRAM = "tandem sim";
#endif
    struct sim_options o = {
        .mode = SIM_MODE_RUN,
        .cfg = {.seed = 1,
                .nodes = 7,
                .interval_ns = -1,
                .delta_ns = DELTA_NS,
                .faults = SIM_FAULT_ALL},
        .jobs = 1,
        .program = PROGRAM,
    };
    bool done = false;
    int code = parse(&o, argc, argv, &done);
    if (code != NODE_EXIT_OK || done)
        return code;
    if (o.dead >= o.cfg.nodes)
        return complain(&o, "--dead must leave somebody alive", NULL);
    const char *stray = stray_option(&o, argc, argv);
    if (stray != NULL)
        return complain(&o, "this kind of run has no use for", stray);
    if (o.cfg.ready > 0 && o.cfg.version == BFT_VERSION_KNOWN)
        return complain(&o, "--ready needs a --protocol below the newest", NULL);
    if (o.cfg.interval_ns < 0)
        o.cfg.interval_ns = o.mode == SIM_MODE_BACKLOG ? SIM_OVERLOAD_INTERVAL_NS : SIM_SEC;
    if (o.mode == SIM_MODE_BACKLOG && o.cfg.duration_ns / OVERLOAD_BLOCKS_MAX > o.cfg.interval_ns)
        return complain(
            &o, "--overload holds at most 300000 blocks; take fewer days, or a longer interval",
            NULL);
    if (o.cfg.duration_ns == 0 && o.mode != SIM_MODE_WAN)
        o.cfg.duration_ns = 10 * 60 * SIM_SEC;
    switch (o.mode) {
    case SIM_MODE_RUN:
        return run_one(&o);
    case SIM_MODE_REPLAY:
        return run_replay(&o);
    case SIM_MODE_SWARM:
        return sim_swarm(&o);
    case SIM_MODE_PLANTED:
        return sim_planted(&o);
    case SIM_MODE_TWINS:
        return sim_twins(&o);
    case SIM_MODE_WAN:
        return sim_wan(&o);
    case SIM_MODE_BACKLOG:
        return sim_backlog(&o);
    }
    return NODE_EXIT_INTERNAL;
}
