/* What lasts through a scenario's random faults, and what follows them. */
#include "testnet/virtual/swarm/generate_internal.h"

#define FAILING_STARTS 24u
#define FAILING_START_MS 800u
#define START_FILES 4u       /* that a start creates */
#define QUIET_MS 10000u      /* in which a node that was down catches up */
#define QUORUM_MS 40000u     /* in which the rounds' timeouts let a bare quorum go on */
#define CATCH_UP_MS 60000u   /* in which a node without a chain reaches the head */
#define CATCH_UP_SYNCS 64u   /* about so many does it make until then */
#define CATCH_UP_READS 2048u /* and so many reads, after a restart on the way */
#define FAILING_READS 16u
#define OUTAGE_MS 180000u
#define PARTITION_MS 30000u
#define REORGS_MAX 16u

/* A machine or a daemon is started again and again, and each start meets one failing call. */
static void write_failing_starts(struct generator *g, uint32_t at_ms)
{
    static const char *const CALLS[] = {"open", "read", "read"};
    /* The nodes of another release come last, and are spared. */
    const uint32_t node = below(g, (uint32_t)__builtin_ctz(g->old_nodes | 1u << g->nodes)),
                   choice = below(g, 4);
    char target[32];
    if (choice == 0)
        (void)snprintf(target, sizeof target, "service = \"settle%" PRIu32 "\"\n",
                       node % g->validators);
    else if (choice == 1)
        (void)snprintf(target, sizeof target, "service = \"%s\"\n",
                       g->services[below(g, g->service_count)]);
    else
        (void)snprintf(target, sizeof target, "nodes = \"n%" PRIu32 "\"\n", node);
    for (uint32_t i = 0; i < FAILING_STARTS; i++, at_ms += FAILING_START_MS) {
        gen_begin(g, i % 2u == 0 ? "stop" : "kill", at_ms, FAILING_START_MS / 2u);
        fputs(target, g->out);
        gen_begin(g, "io", at_ms + FAILING_START_MS / 4u, FAILING_START_MS * 3u / 4u);
        fputs(target, g->out);
        const bool is_full = below(g, 6) == 0;
        fprintf(g->out, "io = \"%s\"\n", is_full ? "full" : "error");
        if (is_full)
            gen_call(g, "open", START_FILES);
        else
            gen_call(g, PICK(g, CALLS), 2u * START_CALLS >> below(g, 4));
    }
}

static void write_expectation(struct generator *g, const char *claim, uint32_t at_ms,
                              uint32_t within_ms, uint32_t nodes)
{
    fprintf(g->out, "\n[[expect]]\n%s\nat = \"%" PRIu32 "ms\"\nwithin = \"%" PRIu32 "ms\"\n", claim,
            at_ms, within_ms);
    gen_set(g, "of", nodes);
}

/* A liar may have halted for good, and where the others prune only n0 has every block. */
uint32_t gen_dispensable(const struct generator *g)
{
    uint32_t set = 0;
    for (uint32_t node = g->recipe->mode == HUNT_PRUNE; node < g->validators; node++)
        set |= gen_can_spare(g, 1u << node | g->liars) ? 1u << node : 0;
    return g->recipe->mode == HUNT_JOIN || g->leavers != 0 ? 0 : set;
}

/* A node that returns would cover up what the others cannot do alone.  So one stays away
 * through the later faults and beyond them, and the others must make blocks without it. */
static void write_bare_quorum(struct generator *g, uint32_t end_ms, uint32_t absent)
{
    const uint32_t at_ms = below(g, end_ms / 3u);
    g->has_spent_spare = true;
    gen_begin(g, "stop", at_ms, end_ms - at_ms + QUORUM_MS);
    gen_set(g, "nodes", absent);
    write_expectation(g, "metric = \"blocks\"\nop = \">=\"\nvalue = 2", end_ms, QUORUM_MS,
                      all_nodes(g) & ~absent & ~g->liars);
}

/* One read fails in each span, and so in each start of a node that has ended for the last one. */
static void write_failing_reads(struct generator *g, uint32_t node, uint32_t at_ms)
{
    for (uint32_t i = 0; i < FAILING_READS; i++, at_ms += FAILING_START_MS) {
        gen_begin(g, "io", at_ms, FAILING_START_MS);
        gen_set(g, "nodes", (node & g->spared) == 0 ? node : 1u);
        fputs("io = \"error\"\n", g->out);
        gen_call(g, "read", CATCH_UP_READS >> below(g, 4));
    }
}

static void write_loss(struct generator *g, uint32_t node, uint32_t at_ms)
{
    gen_begin(g, "disk", at_ms, 1000);
    gen_set(g, "nodes", node);
    fputs("disk = \"lose-chain\"\n", g->out);
}

/* The power fails while the node has ordered far more blocks than it has executed.  Returns when
 * it starts again. */
static uint32_t write_cut_catch_up(struct generator *g, uint32_t node, uint32_t at_ms)
{
    write_loss(g, node, at_ms);
    gen_begin(g, "power", at_ms, 3000);
    gen_set(g, "nodes", node);
    gen_call(g, "sync", CATCH_UP_SYNCS);
    return at_ms + 3000u;
}

/* The node crashes while it catches up over slow links.  Where only n0 has every block, it may have
 * to do without n0, and find its other peers far ahead when it returns.  Then it crashes within the
 * five round trips that a snapshot takes, since a node with a state fetches no other.  Returns when
 * it starts again. */
static uint32_t write_slow_catch_up(struct generator *g, uint32_t node, uint32_t at_ms)
{
    const bool lacks_n0 = g->recipe->mode == HUNT_PRUNE && below(g, 4) != 0;
    const uint32_t delay_ms = below(g, 2) == 0 ? 500u : 1500u;
    const uint32_t crash_ms =
        at_ms + 3u * delay_ms + below(g, delay_ms * (lacks_n0 ? 3u : 12u) / 2u);
    const uint32_t down_ms = lacks_n0 ? 1u + below(g, 3u * CATCH_UP_MS) : gen_length(g);
    const uint32_t span_ms = crash_ms + down_ms + FAILING_READS * FAILING_START_MS - at_ms;
    gen_begin(g, "link", at_ms, span_ms);
    gen_set(g, "nodes", node);
    fprintf(g->out, "to = \"rest\"\ndelay = \"%" PRIu32 "ms\"\n", delay_ms);
    if (lacks_n0) {
        gen_begin(g, "partition", at_ms, span_ms + CATCH_UP_MS);
        gen_set(g, "nodes", node);
        fputs("to = \"n0\"\n", g->out);
    }
    write_loss(g, node, at_ms);
    gen_begin(g, below(g, 2) == 0 ? "power" : "kill", crash_ms, down_ms);
    gen_set(g, "nodes", node);
    return crash_ms + down_ms;
}

/* No other node has a fault meanwhile, since one must have every block.  Only n0 keeps all of them
 * where the others prune. */
static void write_lost_chain(struct generator *g, uint32_t end_ms)
{
    const uint32_t at_ms = end_ms + QUIET_MS, choice = below(g, 5);
    const uint32_t node =
        gen_one_of(g, all_nodes(g) & ~g->liars & (g->recipe->mode == HUNT_PRUNE ? ~1u : ~0u));
    if (choice == 0) {
        write_loss(g, node, at_ms);
        return;
    }
    const uint32_t back_ms =
        (choice < 3 ? write_cut_catch_up : write_slow_catch_up)(g, node, at_ms);
    if (below(g, 3) != 0)
        write_failing_reads(g, node, back_ms);
    write_expectation(g, "metric = \"lag\"\nop = \"<=\"\nvalue = 2",
                      back_ms + FAILING_READS * FAILING_START_MS, CATCH_UP_MS, node);
}

/* Through all the random faults, some links are poor or one is cut.  Then messages overtake each
 * other, and nodes learn of blocks in unusual orders. */
static void write_poor_links(struct generator *g, uint32_t for_ms)
{
    static const char *const FORMS[] = {"delay = \"100ms\"\njitter = \"400ms\"\n",
                                        "delay = \"900ms\"\njitter = \"900ms\"\n",
                                        "loss = \"10%\"\n"};
    const uint32_t from = below(g, g->nodes), to = (from + 1u + below(g, g->nodes - 1u)) % g->nodes;
    if (below(g, 3) == 0 && g->recipe->mode != HUNT_SINGLE) {
        gen_begin(g, "partition", 0, for_ms);
        gen_set(g, "nodes", 1u << from);
        gen_set(g, "to", 1u << to);
    } else {
        gen_begin(g, "link", 0, for_ms);
        gen_sides(g);
        fputs(PICK(g, FORMS), g->out);
    }
}

/* Each lies in one way, and then in another.  It is a liar to the checks from its first lie on. */
static void write_lies(struct generator *g, uint32_t span_ms)
{
    static const char *const LIES[] = {
        "equivocate", "equivocate", "withhold", "bad-root", "bad-qc", "amnesia", "twin", "reorder",
        "front-run",  "no-shares",  "garble",   "newer",    "newer",  "flood",   "twin"};
    for (uint32_t rest = g->liars; rest != 0; rest &= rest - 1u) {
        const uint32_t at_ms = below(g, span_ms / 4u),
                       turn_ms = span_ms / 4u + 1000u + below(g, span_ms / 2u);
        const uint32_t spans[2][2] = {{at_ms, turn_ms - at_ms},
                                      {turn_ms + 1000u, span_ms + LONGEST_MS - turn_ms - 1500u}};
        for (size_t i = 0; i < 2; i++) {
            gen_begin(g, "byz", spans[i][0], spans[i][1]);
            gen_set(g, "nodes", rest & -rest);
            const char *lie = PICK(g, LIES);
            fprintf(g->out, "byz = \"%s\"\n", g->slashes && i == 0 ? "equivocate" : lie);
        }
    }
}

static void write_reorgs(struct generator *g, uint32_t span_ms)
{
    const uint32_t every_ms = 3000u + below(g, 4000), at_ms = below(g, span_ms / 2u);
    const uint32_t times = 1u + (span_ms - at_ms) / every_ms;
    fprintf(g->out,
            "\n[[fault]]\nat = \"%" PRIu32
            "ms\"\nfor = \"1s\"\nkind = \"l1\"\nwhat = \"reorg %" PRIu32 "\"\ntimes = %" PRIu32
            "\nevery = \"%" PRIu32 "ms\"\n",
            at_ms, 1u + below(g, 5), times < REORGS_MAX ? times : REORGS_MAX, every_ms);
}

void gen_spells(struct generator *g, uint32_t span_ms)
{
    write_lies(g, span_ms);
    if (span_ms > FAILING_STARTS * FAILING_START_MS && below(g, 3) == 0)
        write_failing_starts(g, below(g, span_ms - FAILING_STARTS * FAILING_START_MS));
    if (below(g, 3) == 0)
        write_poor_links(g, span_ms);
    if (below(g, 6) == 0)
        write_reorgs(g, span_ms);
}

/* Long enough for every timer of settlement to run out. */
static void write_long_outage(struct generator *g, uint32_t end_ms)
{
    static const char *const FAULTS[] = {"drop-tx", "gas x2000", "lag 60", "stall-finality",
                                         "rate-limit 1"};
    const uint32_t at_ms = below(g, end_ms / 2u),
                   for_ms = OUTAGE_MS / 4u + below(g, OUTAGE_MS * 3u / 4u);
    const bool has_committee = g->recipe->mode == HUNT_VALIDIUM || g->recipe->mode == HUNT_VOLITION;
    if (has_committee && below(g, 2) == 0) {
        for (uint32_t member = 0; member < 2; member++) {
            gen_begin(g, "stop", at_ms, for_ms);
            fprintf(g->out, "service = \"da%" PRIu32 "\"\n", member);
        }
        return;
    }
    gen_begin(g, "l1", at_ms, for_ms);
    fprintf(g->out, "what = \"%s\"\n", below(g, 2) == 0 ? "outage" : PICK(g, FAULTS));
}

/* Both sides fail to connect again and again, and no restart follows that would reset them. */
static void write_long_partition(struct generator *g, uint32_t end_ms)
{
    gen_begin(g, "partition", end_ms - LONGEST_MS, PARTITION_MS);
    gen_set(g, "nodes", gen_one_of(g, all_nodes(g) & ~g->liars));
    fputs("to = \"rest\"\n", g->out);
}

/* Most endings need all other faults to be over, and take a client's node away for long. */
void gen_ending(struct generator *g, uint32_t end_ms)
{
    const enum hunt_mode mode = g->recipe->mode;
    const uint32_t choice = below(g, 8),
                   absent = mode == HUNT_SINGLE ? 1u << 1 : gen_dispensable(g);
    if (choice >= 6)
        write_long_outage(g, end_ms);
    else if (g->team_acts)
        return;
    else if (choice >= 3 && mode == HUNT_ENCRYPTED && g->epoch != 0)
        gen_envelope_troubles(g, end_ms + QUIET_MS);
    else if (choice < (mode == HUNT_PRUNE ? 1u : 3u) && absent != 0)
        write_bare_quorum(g, end_ms, gen_one_of(g, absent));
    else if (choice == 3 || choice == 4 || mode == HUNT_SINGLE || mode == HUNT_PRUNE)
        write_lost_chain(g, end_ms);
    else
        write_long_partition(g, end_ms);
}
