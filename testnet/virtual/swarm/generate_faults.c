/* Random faults, alone and in pairs. */
#include <string.h>

#include "testnet/virtual/swarm/generate_internal.h"

void gen_set(struct generator *g, const char *key, uint32_t set)
{
    fprintf(g->out, "%s = \"", key);
    for (; set != 0; set &= set - 1u)
        fprintf(g->out, "n%d%s", __builtin_ctz(set), (set & (set - 1u)) != 0 ? "," : "\"\n");
}

void gen_begin(struct generator *g, const char *kind, uint32_t at_ms, uint32_t for_ms)
{
    fprintf(g->out, "\n[[fault]]\nat = \"%" PRIu32 "ms\"\nfor = \"%" PRIu32 "ms\"\nkind = \"%s\"\n",
            at_ms, for_ms, kind);
    if (g->recurs && for_ms < g->recipe->seconds * 1000u)
        fprintf(g->out, "every = \"%" PRIu32 "s\"\n", g->recipe->seconds);
    /* Another release's mistakes with failing calls are known, and cannot be mended. */
    g->spared = strcmp(kind, "io") == 0 ? g->old_nodes : 0;
}

static void write_second_nodes(struct generator *g)
{
    fputs("chain = 2\n", g->out);
    gen_set(g, "nodes", 1u + below(g, (1u << g->second_nodes) - 1u));
}

void gen_nodes(struct generator *g)
{
    if (g->aims_at_second) {
        write_second_nodes(g);
        return;
    }
    const uint32_t all = all_nodes(g), choice = below(g, 4);
    if (!g->keeps_target || g->target.service != NO_SERVICE)
        g->target = (struct target){choice < 2    ? 1u << below(g, g->nodes)
                                    : choice == 2 ? all
                                                  : 1u + below(g, all),
                                    NO_SERVICE};
    const uint32_t nodes = g->target.nodes & ~g->spared;
    gen_set(g, "nodes", nodes != 0 ? nodes : 1u);
}

static void write_one_node(struct generator *g)
{
    if (g->aims_at_second) {
        write_second_nodes(g);
        return;
    }
    if (!g->keeps_target || g->target.service != NO_SERVICE)
        g->target = (struct target){1u << below(g, g->nodes), NO_SERVICE};
    gen_set(g, "nodes", 1u << __builtin_ctz(g->target.nodes));
}

static void write_target(struct generator *g)
{
    if (!g->keeps_target)
        g->target.service = below(g, 4) == 0 ? below(g, g->service_count) : NO_SERVICE;
    if (g->target.service != NO_SERVICE)
        fprintf(g->out, "service = \"%s\"\n", g->services[g->target.service]);
    else
        gen_nodes(g);
}

void gen_call(struct generator *g, const char *call, uint32_t most)
{
    fprintf(g->out, "call = \"%s\"\nnth = %" PRIu32 "\n", call, 1u + below(g, most));
}

static void write_kill(struct generator *g)
{
    static const char *const POINTS[] = {"before_commit", "after_commit", "after_guard",
                                         "before_send"};
    if (below(g, 3) != 0) {
        write_target(g);
        return;
    }
    gen_nodes(g);
    fprintf(g->out, "point = \"%s\"\n", PICK(g, POINTS));
}

static void write_power(struct generator *g)
{
    static const char *const FORMS[] = {"", "call = \"any\"\n", "call = \"any\"\n",
                                        "call = \"send\"\n"};
    write_target(g);
    fputs(PICK(g, FORMS), g->out);
}

static void write_io(struct generator *g)
{
    static const char *const FORMS[] = {"io = \"full\"\n",
                                        "io = \"full\"\ncall = \"any\"\n",
                                        "io = \"error\"\n",
                                        "io = \"error\"\ncall = \"sync\"\n",
                                        "io = \"error\"\ncall = \"open\"\n",
                                        "io = \"error\"\ncall = \"read\"\n"};
    const uint32_t form = below(g, COUNT(FORMS));
    write_target(g);
    fputs(FORMS[form], g->out);
    /* Left to the seed, it would strike one of the first calls of a start, and never the last. */
    if (g->keeps_target && form >= 4)
        fprintf(g->out, "nth = %" PRIu32 "\n", 1u + below(g, START_CALLS));
}

void gen_sides(struct generator *g)
{
    gen_set(g, "nodes", 1u + below(g, (1u << g->nodes) - 2u));
    fputs("to = \"rest\"\n", g->out);
}

static void write_partition(struct generator *g)
{
    static const char *const FORMS[] = {"", "", "oneway = true\n", "flap = \"700ms\"\n"};
    gen_sides(g);
    fputs(PICK(g, FORMS), g->out);
}

static void write_link(struct generator *g)
{
    static const char *const FORMS[] = {"delay = \"400ms\"\njitter = \"300ms\"\n",
                                        "loss = \"20%\"\n", "rate = \"32kbit\"\n"};
    gen_sides(g);
    fputs(PICK(g, FORMS), g->out);
}

static void write_clock(struct generator *g)
{
    static const char *const SKEWS[] = {"+1s", "-1s", "+5s", "-5s", "+1m", "-1m", "-1h"};
    write_one_node(g);
    fprintf(g->out, "skew = \"%s\"\n", PICK(g, SKEWS));
}

static void write_disk(struct generator *g)
{
    static const char *const DISKS[] = {"full", "eio", "slow", "torn"};
    write_one_node(g);
    fprintf(g->out, "disk = \"%s\"\n", PICK(g, DISKS));
}

static void write_submitter(struct generator *g)
{
    fputs("what = \"kill\"\n", g->out);
}

static void write_reorg(struct generator *g)
{
    fprintf(g->out, "what = \"reorg %" PRIu32 "\"\n", 1u + below(g, 5));
}

static void write_l1(struct generator *g)
{
    static const char *const FAULTS[] = {
        "reorg 1",   "reorg 2",     "reorg 3",       "reorg 5",      "outage",         "drop-tx",
        "lag 5",     "busy 30",     "gas x50",       "balanced 3",   "stall-finality", "mine 40",
        "gas x2000", "log-range 2", "log-results 1", "rate-limit 2", "fee-cap",        "busy 90"};
    fprintf(g->out, "what = \"%s\"\n", PICK(g, FAULTS));
}

struct kind {
    const char *name;
    void (*write)(struct generator *g);
};

static const struct kind CRASHES[] = {{"power", write_power}, {"kill", write_kill}};
/* What a start can meet. */
static const struct kind SEQUELS[] = {{"io", write_io},       {"io", write_io},
                                      {"io", write_io},       {"power", write_power},
                                      {"clock", write_clock}, {"busy", write_target}};
static const struct kind KINDS[] = {
    {"power", write_power},  {"power", write_power}, {"power", write_power},
    {"io", write_io},        {"io", write_io},       {"io", write_io},
    {"kill", write_kill},    {"kill", write_kill},   {"stop", write_target},
    {"pause", write_target}, {"busy", write_target}, {"partition", write_partition},
    {"link", write_link},    {"clock", write_clock}, {"disk", write_disk},
    {"l1", write_l1},        {"l1", write_l1},       {"submitter", write_submitter}};

uint32_t gen_length(struct generator *g)
{
    static const uint32_t LENGTHS_MS[] = {200, 1000, 3000, LONGEST_MS};
    return PICK(g, LENGTHS_MS);
}

static void write_fault(struct generator *g, struct kind kind, uint32_t at_ms, uint32_t for_ms)
{
    gen_begin(g, kind.name, at_ms, for_ms);
    kind.write(g);
    g->keeps_target = false;
}

void gen_crash(struct generator *g, uint32_t at_ms, uint32_t for_ms)
{
    write_fault(g, PICK(g, CRASHES), at_ms, for_ms);
}

/* A crash, and a fault that waits for the same machines when they start again. */
static void write_pair(struct generator *g, uint32_t at_ms, uint32_t room_ms)
{
    if (g->recipe->mode == HUNT_PRUNE) /* else all others may prune the block that n0 needs next */
        room_ms = room_ms < 2u * LONGEST_MS ? room_ms : 2u * LONGEST_MS;
    const uint32_t down_ms = below(g, 4) == 0 ? 1000u + below(g, room_ms + 1u) : gen_length(g);
    const struct kind sequel = PICK(g, SEQUELS);
    write_fault(g, below(g, 2) == 0 ? PICK(g, CRASHES) : (struct kind){"stop", write_target}, at_ms,
                down_ms);
    g->keeps_target = true;
    write_fault(g, sequel, at_ms + down_ms - 150u, LONGEST_MS);
}

/* A failed sync, and a power cut once the machines run again. */
static void write_lost_sync(struct generator *g, uint32_t at_ms)
{
    gen_begin(g, "io", at_ms, 3000);
    write_target(g);
    fputs("io = \"error\"\ncall = \"sync\"\n", g->out);
    g->keeps_target = true;
    write_fault(g, CRASHES[0], at_ms + 3000u + below(g, LONGEST_MS), gen_length(g));
}

/* All machines lose their power while another fault holds the network up. */
static void write_outage(struct generator *g, uint32_t at_ms)
{
    static const struct kind HINDRANCES[] = {
        {"io", write_io},     {"busy", write_target}, {"partition", write_partition},
        {"link", write_link}, {"disk", write_disk},   {"l1", write_l1}};
    write_fault(g, PICK(g, HINDRANCES), at_ms, LONGEST_MS);
    gen_begin(g, "power", at_ms + below(g, LONGEST_MS), 1000);
    gen_set(g, "nodes", all_nodes(g));
}

/* A fault that waits for a step of settlement, and so meets a transaction that is not final. */
static void write_settlement_fault(struct generator *g, uint32_t at_ms)
{
    static const char *const EVENTS[] = {"commit", "commit", "prove", "finalize"};
    static const struct kind UPSETS[] = {
        {"l1", write_reorg}, {"l1", write_reorg}, {"l1", write_l1}, {"submitter", write_submitter}};
    const bool recurs = g->recurs;
    g->recurs = false;
    write_fault(g, PICK(g, UPSETS), at_ms, gen_length(g));
    g->recurs = recurs;
    fprintf(g->out, "on = \"%s\"\n", PICK(g, EVENTS));
}

uint32_t gen_random_faults(struct generator *g, uint32_t at_ms, uint32_t room_ms, uint32_t most)
{
    const uint32_t choice = most >= 2 ? below(g, 18) : 18;
    g->aims_at_second = g->recipe->mode == HUNT_CHAINS && below(g, 3) == 0;
    if (choice < 5) {
        write_pair(g, at_ms, room_ms);
        return 2;
    }
    if (choice < 7) {
        write_lost_sync(g, at_ms);
        return 2;
    }
    if (choice < 9) {
        write_outage(g, at_ms);
        return 2;
    }
    if (choice < 11)
        write_settlement_fault(g, at_ms);
    else
        write_fault(g, PICK(g, KINDS), at_ms, gen_length(g));
    return 1;
}

void gen_aimed_fault(struct generator *g, uint32_t at_ms)
{
    static const struct kind AIMED[] = {{"power", write_power}, {"power", write_power},
                                        {"kill", write_kill},   {"io", write_io},
                                        {"io", write_io},       {"pause", write_target}};
    g->aims_at_second = false;
    g->keeps_target = true;
    write_fault(g, PICK(g, AIMED), at_ms, gen_length(g));
}
