/* Expands a seed to a scenario: a network, its users, and faults that all pass. */
#include <inttypes.h>
#include <string.h>

#include "base/core/rng.h"
#include "testnet/virtual/swarm/hunt.h"

#define COUNT(list) (sizeof(list) / sizeof(list)[0])
#define PICK(g, list) (list)[td_rng_below(&(g)->rng, COUNT(list))]
#define VALIDATORS 4u
#define SERVICES_MAX 8u
#define LONGEST_MS 8000u
#define SHORT_EPOCH 64u
#define START_CALLS 64u /* about so many opens, and as many reads, make a start */
#define FAILING_STARTS 24u
#define FAILING_START_MS 800u
#define SINGLE_EPOCHS 3u     /* whose ends a lone sequencer reaches under its load */
#define EPOCH_SYNCS 24u      /* about so many hand the chain over */
#define START_FILES 4u       /* that a start creates */
#define QUIET_MS 10000u      /* in which a node that was down catches up */
#define QUORUM_MS 40000u     /* in which the rounds' timeouts let a bare quorum go on */
#define CATCH_UP_MS 60000u   /* in which a node without a chain reaches the head */
#define CATCH_UP_SYNCS 64u   /* about so many does it make until then */
#define CATCH_UP_READS 2048u /* and so many reads, after a restart on the way */
#define FAILING_READS 16u
#define RAISE_SYNCS 256u /* about so many does a node make until a batch has the new version */
#define SECOND_CHAIN "chain = 2\nnodes = \"n0\"\n"
#define NO_SERVICE UINT32_MAX

struct target {
    uint32_t nodes;   /* a bit for each */
    uint32_t service; /* or NO_SERVICE */
};

struct generator {
    FILE *out;
    const struct hunt_recipe *recipe;
    struct td_rng rng;
    uint32_t nodes;
    const char *services[SERVICES_MAX];
    uint32_t service_count;
    bool needs_n0;        /* no quorum forms without it */
    uint32_t epoch;       /* its blocks; 0: no run reaches its end */
    struct target target; /* of the latest fault that had one */
    uint32_t old_nodes;   /* which begin with another release */
    uint32_t spared;      /* nodes that the fault which is being written leaves out */
    bool keeps_target;    /* for the fault that is being written */
    bool aims_at_second;  /* faults of nodes hit the second chain's sequencer */
};

const char *hunt_mode_name(enum hunt_mode mode)
{
    static const char *const NAMES[HUNT_MODES] = {"plain",     "single",     "validium", "volition",
                                                  "encrypted", "chains",     "log",      "prune",
                                                  "join",      "activation", "old"};
    return NAMES[mode];
}

static uint32_t below(struct generator *g, uint32_t bound)
{
    return (uint32_t)td_rng_below(&g->rng, bound);
}

static void write_set(struct generator *g, const char *key, uint32_t set)
{
    fprintf(g->out, "%s = \"", key);
    for (; set != 0; set &= set - 1u)
        fprintf(g->out, "n%d%s", __builtin_ctz(set), (set & (set - 1u)) != 0 ? "," : "\"\n");
}

/* ---- the network and its users */

static void add_service(struct generator *g, const char *name)
{
    g->services[g->service_count++] = name;
}

static void write_network(struct generator *g)
{
    const enum hunt_mode mode = g->recipe->mode;
    g->nodes = mode == HUNT_SINGLE ? 2u : VALIDATORS + (mode == HUNT_JOIN || mode == HUNT_PRUNE);
    fputs("[network]\nprover = \"mock\"\nfiller = true\nrestart = true\nsettle = \"90s\"\n",
          g->out);
    add_service(g, "fill");
    g->epoch = below(g, 4) != 0 ? SHORT_EPOCH : 0;
    if (g->epoch != 0)
        fprintf(g->out, "epoch = %" PRIu32 "\n", g->epoch);
    fputs(mode == HUNT_SINGLE ? "profile = \"single\"\nfollowers = 1\nload = 2\n"
                              : "interval = \"1s\"\nbatch = 30\n",
          g->out);
    /* Then nobody covers up what n0 loses. */
    g->needs_n0 = mode == HUNT_SINGLE || (mode != HUNT_JOIN && below(g, 3) == 0);
    if (g->needs_n0 && mode != HUNT_SINGLE)
        fputs("stake = \"2,1,1,1\"\n", g->out);
    if (mode == HUNT_OLD)
        g->old_nodes = 1u << 2 | 1u << 3;
    if (mode == HUNT_ACTIVATION && g->recipe->old[0] != '\0')
        g->old_nodes = 1u << 3;
    if (mode == HUNT_OLD || mode == HUNT_ACTIVATION)
        fputs("protocol = 3\n", g->out);
    if (mode != HUNT_SINGLE && g->old_nodes == 0 && below(g, 2) == 0) {
        fputs("signers = \"n3\"\n", g->out);
        add_service(g, "signer3");
    }
    if (mode == HUNT_VALIDIUM || mode == HUNT_VOLITION) {
        fprintf(g->out, "data = \"%s\"\n", hunt_mode_name(mode));
        add_service(g, "da0");
        add_service(g, "da1");
    }
    if (mode == HUNT_CHAINS) {
        fputs("chains = 2\nsecond_profile = \"single\"\n", g->out);
        add_service(g, "relay");
    }
    if (mode == HUNT_JOIN) /* a newcomer may have a tenth of the stake */
        fputs("spares = 1\nstake = 3\n", g->out);
    if (mode == HUNT_LOG)
        fputs("\n[[node]]\noptions = [\"storage.form=log\"]\n", g->out);
    if (mode == HUNT_PRUNE)
        fputs("followers = 1\n\n[[node]]\noptions = [\"storage.snapshot_blocks=16\"]\n"
              "\n[[node]]\nnodes = \"n1,n2,n3,n4\"\noptions = [\"storage.prune=32\"]\n",
              g->out);
    if (g->old_nodes != 0) {
        fprintf(g->out, "\n[[node]]\nprogram = '%s'\n", g->recipe->old);
        write_set(g, "nodes", g->old_nodes);
    }
}

static void write_user(struct generator *g, const char *does)
{
    fprintf(g->out, "\n[[user]]\ndoes = \"%s\"\nfor = \"%" PRIu32 "s\"\n", does,
            g->recipe->seconds);
}

static void write_users(struct generator *g)
{
    const enum hunt_mode mode = g->recipe->mode;
    write_user(g, mode == HUNT_ENCRYPTED ? "pay-encrypted" : "pay");
    write_user(g, "deposit");
    write_user(g, "withdraw");
    write_user(g, "withdraw-fast");
    if (mode == HUNT_CHAINS)
        write_user(g, "transfer");
    if (mode == HUNT_VOLITION)
        write_user(g, "volition");
}

/* ---- faults */

static void begin_fault(struct generator *g, const char *kind, uint32_t at_ms, uint32_t for_ms)
{
    fprintf(g->out, "\n[[fault]]\nat = \"%" PRIu32 "ms\"\nfor = \"%" PRIu32 "ms\"\nkind = \"%s\"\n",
            at_ms, for_ms, kind);
    /* Another release's mistakes with failing calls are known, and cannot be mended. */
    g->spared = strcmp(kind, "io") == 0 ? g->old_nodes : 0;
}

/* One node, all of them, or any set. */
static void write_nodes(struct generator *g)
{
    if (g->aims_at_second) {
        fputs(SECOND_CHAIN, g->out);
        return;
    }
    const uint32_t all = (1u << g->nodes) - 1u, choice = below(g, 4);
    if (!g->keeps_target || g->target.service != NO_SERVICE)
        g->target = (struct target){choice < 2    ? 1u << below(g, g->nodes)
                                    : choice == 2 ? all
                                                  : 1u + below(g, all),
                                    NO_SERVICE};
    const uint32_t nodes = g->target.nodes & ~g->spared;
    write_set(g, "nodes", nodes != 0 ? nodes : 1u);
}

static void write_one_node(struct generator *g)
{
    if (g->aims_at_second) {
        fputs(SECOND_CHAIN, g->out);
        return;
    }
    if (!g->keeps_target || g->target.service != NO_SERVICE)
        g->target = (struct target){1u << below(g, g->nodes), NO_SERVICE};
    write_set(g, "nodes", 1u << __builtin_ctz(g->target.nodes));
}

static void write_target(struct generator *g)
{
    if (!g->keeps_target)
        g->target.service = below(g, 4) == 0 ? below(g, g->service_count) : NO_SERVICE;
    if (g->target.service != NO_SERVICE)
        fprintf(g->out, "service = \"%s\"\n", g->services[g->target.service]);
    else
        write_nodes(g);
}

/* The fault strikes at one of the first `most` such calls. */
static void write_call(struct generator *g, const char *call, uint32_t most)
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
    write_nodes(g);
    fprintf(g->out, "point = \"%s\"\n", PICK(g, POINTS));
}

static void write_power(struct generator *g)
{
    write_target(g);
    if (below(g, 4) != 0)
        fputs("call = \"any\"\n", g->out);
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

static void write_sides(struct generator *g)
{
    write_set(g, "nodes", 1u + below(g, (1u << g->nodes) - 2u));
    fputs("to = \"rest\"\n", g->out);
}

static void write_partition(struct generator *g)
{
    static const char *const FORMS[] = {"", "", "oneway = true\n", "flap = \"700ms\"\n"};
    write_sides(g);
    fputs(PICK(g, FORMS), g->out);
}

static void write_link(struct generator *g)
{
    static const char *const FORMS[] = {"delay = \"400ms\"\njitter = \"300ms\"\n",
                                        "loss = \"20%\"\n", "rate = \"32kbit\"\n"};
    write_sides(g);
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
    static const char *const FAULTS[] = {"reorg 1", "reorg 2",    "reorg 3",        "reorg 5",
                                         "outage",  "drop-tx",    "lag 5",          "busy 30",
                                         "gas x50", "balanced 3", "stall-finality", "mine 40"};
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
static const uint32_t LENGTHS_MS[] = {200, 1000, 3000, LONGEST_MS};

static void write_fault(struct generator *g, struct kind kind, uint32_t at_ms, uint32_t for_ms)
{
    begin_fault(g, kind.name, at_ms, for_ms);
    kind.write(g);
    g->keeps_target = false;
}

/* A crash, and a fault that waits for the same machines when they start again. */
static void write_pair(struct generator *g, uint32_t at_ms, uint32_t room_ms)
{
    if (g->recipe->mode == HUNT_PRUNE) /* else all others may prune the block that n0 needs next */
        room_ms = room_ms < 2u * LONGEST_MS ? room_ms : 2u * LONGEST_MS;
    const uint32_t down_ms =
        below(g, 4) == 0 ? 1000u + below(g, room_ms + 1u) : PICK(g, LENGTHS_MS);
    const struct kind sequel = PICK(g, SEQUELS);
    write_fault(g, below(g, 2) == 0 ? PICK(g, CRASHES) : (struct kind){"stop", write_target}, at_ms,
                down_ms);
    g->keeps_target = true;
    write_fault(g, sequel, at_ms + down_ms - 150u, LONGEST_MS);
}

/* A failed sync, and a power cut once the machines run again. */
static void write_lost_sync(struct generator *g, uint32_t at_ms)
{
    begin_fault(g, "io", at_ms, 3000);
    write_target(g);
    fputs("io = \"error\"\ncall = \"sync\"\n", g->out);
    g->keeps_target = true;
    write_fault(g, CRASHES[0], at_ms + 3000u + below(g, LONGEST_MS), PICK(g, LENGTHS_MS));
}

/* All machines lose their power while another fault holds the network up. */
static void write_outage(struct generator *g, uint32_t at_ms)
{
    static const struct kind HINDRANCES[] = {
        {"io", write_io},     {"busy", write_target}, {"partition", write_partition},
        {"link", write_link}, {"disk", write_disk},   {"l1", write_l1}};
    write_fault(g, PICK(g, HINDRANCES), at_ms, LONGEST_MS);
    begin_fault(g, "power", at_ms + below(g, LONGEST_MS), 1000);
    write_set(g, "nodes", (1u << g->nodes) - 1u);
}

/* A fault that waits for a step of settlement, and so meets a transaction that is not final. */
static void write_settlement_fault(struct generator *g, uint32_t at_ms)
{
    static const char *const EVENTS[] = {"commit", "commit", "prove", "finalize"};
    static const struct kind UPSETS[] = {
        {"l1", write_reorg}, {"l1", write_reorg}, {"l1", write_l1}, {"submitter", write_submitter}};
    write_fault(g, PICK(g, UPSETS), at_ms, PICK(g, LENGTHS_MS));
    fprintf(g->out, "on = \"%s\"\n", PICK(g, EVENTS));
}

/* Writes one fault or two, and returns how many.  They may last for `room_ms` beyond the usual. */
static uint32_t write_random_faults(struct generator *g, uint32_t at_ms, uint32_t room_ms,
                                    uint32_t most)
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
        write_fault(g, PICK(g, KINDS), at_ms, PICK(g, LENGTHS_MS));
    return 1;
}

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
                       g->recipe->mode == HUNT_SINGLE ? 0 : node % VALIDATORS);
    else if (choice == 1)
        (void)snprintf(target, sizeof target, "service = \"%s\"\n",
                       g->services[below(g, g->service_count)]);
    else
        (void)snprintf(target, sizeof target, "nodes = \"n%" PRIu32 "\"\n", node);
    for (uint32_t i = 0; i < FAILING_STARTS; i++, at_ms += FAILING_START_MS) {
        begin_fault(g, i % 2u == 0 ? "stop" : "kill", at_ms, FAILING_START_MS / 2u);
        fputs(target, g->out);
        begin_fault(g, "io", at_ms + FAILING_START_MS / 4u, FAILING_START_MS * 3u / 4u);
        fputs(target, g->out);
        const bool is_full = below(g, 6) == 0;
        fprintf(g->out, "io = \"%s\"\n", is_full ? "full" : "error");
        if (is_full)
            write_call(g, "open", START_FILES);
        else
            write_call(g, PICK(g, CALLS), 2u * START_CALLS >> below(g, 4));
    }
}

/* A crash among an epoch's last blocks, where certificates hand the chain over.  Mostly it takes
 * all nodes, each between two of its syncs, so that no survivor has what the others lose. */
static void write_epoch_fault(struct generator *g, uint32_t last_block)
{
    if (below(g, 4) == 0) {
        write_fault(g, PICK(g, CRASHES), 0, 3000);
    } else {
        begin_fault(g, "power", 0, 3000);
        write_set(g, "nodes", (1u << g->nodes) - 1u);
        write_call(g, "sync", EPOCH_SYNCS);
    }
    fprintf(g->out, "after_block = %" PRIu32 "\n", last_block - 1u);
}

static void write_expectation(struct generator *g, const char *claim, uint32_t at_ms,
                              uint32_t within_ms, uint32_t nodes)
{
    fprintf(g->out, "\n[[expect]]\n%s\nat = \"%" PRIu32 "ms\"\nwithin = \"%" PRIu32 "ms\"\n", claim,
            at_ms, within_ms);
    write_set(g, "of", nodes);
}

/* A node that returns would cover up what the others cannot do alone.  So one stays away
 * through the later faults and beyond them, and the others must make blocks without it. */
static void write_bare_quorum(struct generator *g, uint32_t end_ms)
{
    const uint32_t count = g->nodes < VALIDATORS ? g->nodes : VALIDATORS;
    const uint32_t first = g->needs_n0 || g->recipe->mode == HUNT_PRUNE;
    const uint32_t absent = 1u << (first + below(g, count - first));
    const uint32_t at_ms = below(g, end_ms / 3u);
    begin_fault(g, "stop", at_ms, end_ms - at_ms + QUORUM_MS);
    write_set(g, "nodes", absent);
    write_expectation(g, "metric = \"blocks\"\nop = \">=\"\nvalue = 2", end_ms, QUORUM_MS,
                      ((1u << g->nodes) - 1u) & ~absent);
}

/* One read fails in each span, and so in each start of a node that has ended for the last one. */
static void write_failing_reads(struct generator *g, uint32_t node, uint32_t at_ms)
{
    for (uint32_t i = 0; i < FAILING_READS; i++, at_ms += FAILING_START_MS) {
        begin_fault(g, "io", at_ms, FAILING_START_MS);
        write_set(g, "nodes", (node & g->spared) == 0 ? node : 1u);
        fputs("io = \"error\"\n", g->out);
        write_call(g, "read", CATCH_UP_READS >> below(g, 4));
    }
}

static void write_loss(struct generator *g, uint32_t node, uint32_t at_ms)
{
    begin_fault(g, "disk", at_ms, 1000);
    write_set(g, "nodes", node);
    fputs("disk = \"lose-chain\"\n", g->out);
}

/* The power fails while the node has ordered far more blocks than it has executed.  Returns when
 * it starts again. */
static uint32_t write_cut_catch_up(struct generator *g, uint32_t node, uint32_t at_ms)
{
    write_loss(g, node, at_ms);
    begin_fault(g, "power", at_ms, 3000);
    write_set(g, "nodes", node);
    write_call(g, "sync", CATCH_UP_SYNCS);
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
    const uint32_t down_ms = lacks_n0 ? 1u + below(g, 3u * CATCH_UP_MS) : PICK(g, LENGTHS_MS);
    const uint32_t span_ms = crash_ms + down_ms + FAILING_READS * FAILING_START_MS - at_ms;
    begin_fault(g, "link", at_ms, span_ms);
    write_set(g, "nodes", node);
    fprintf(g->out, "to = \"rest\"\ndelay = \"%" PRIu32 "ms\"\n", delay_ms);
    if (lacks_n0) {
        begin_fault(g, "partition", at_ms, span_ms + CATCH_UP_MS);
        write_set(g, "nodes", node);
        fputs("to = \"n0\"\n", g->out);
    }
    write_loss(g, node, at_ms);
    begin_fault(g, PICK(g, CRASHES).name, crash_ms, down_ms);
    write_set(g, "nodes", node);
    return crash_ms + down_ms;
}

/* No other node has a fault meanwhile, since one must have every block.  Only n0 keeps all of them
 * where the others prune. */
static void write_lost_chain(struct generator *g, uint32_t end_ms)
{
    const uint32_t first = g->recipe->mode == HUNT_PRUNE, at_ms = end_ms + QUIET_MS;
    const uint32_t node = 1u << (first + below(g, g->nodes - first)), choice = below(g, 5);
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
        begin_fault(g, "partition", 0, for_ms);
        write_set(g, "nodes", 1u << from);
        write_set(g, "to", 1u << to);
    } else {
        begin_fault(g, "link", 0, for_ms);
        write_sides(g);
        fputs(PICK(g, FORMS), g->out);
    }
}

/* What follows the random faults, which are over at `end_ms`. */
static void write_ending(struct generator *g, uint32_t end_ms)
{
    const enum hunt_mode mode = g->recipe->mode;
    const uint32_t choice = below(g, 4);
    if (choice < 2 && mode != HUNT_JOIN) /* whose set grows */
        write_bare_quorum(g, end_ms);
    else if (choice == 2 || mode == HUNT_SINGLE || mode == HUNT_PRUNE)
        write_lost_chain(g, end_ms);
}

static void write_upgrade(struct generator *g, uint32_t node, uint32_t at_ms)
{
    fprintf(g->out, "\n[[fault]]\nat = \"%" PRIu32 "ms\"\nkind = \"upgrade\"\n", at_ms);
    write_set(g, "nodes", 1u << node);
}

static void write_await_version(struct generator *g, uint32_t version, const char *at,
                                const char *then)
{
    fprintf(g->out,
            "\n[[command]]\nname = \"version-%" PRIu32
            "\"\nnode = \"n3\"\nat = \"%s\"\ntimeout = \"3m\"\n"
            "run = \"\"\"\nuntil tandem status --json | grep -q '\"protocol\": *{ *\"version\": "
            "*%" PRIu32 "'\n"
            "do sleep 1; done\n%s\"\"\"\n",
            version, at, version, then);
}

/* Three validators consent to protocol version 4 when they next start, the last by `at_ms`.  The
 * power fails while the chain changes over, and the fourth is updated only afterwards. */
static void write_activation(struct generator *g, uint32_t at_ms, uint32_t end_ms)
{
    write_await_version(
        g, 3, "setup",
        "cd $TANDEM_TESTNET && sed -i 's/^version = 3$/version = 4/' n[012]/tandem.toml\n"
        "sync n[012] n[012]/tandem.toml\n");
    write_await_version(g, 4, "end", "");
    for (uint32_t node = 0; node < VALIDATORS - 1u; node++)
        write_upgrade(g, node, node == 0 ? at_ms : below(g, at_ms + 1u));
    begin_fault(g, "power", at_ms + 1000u, 3u * LONGEST_MS);
    write_nodes(g);
    write_call(g, "sync", RAISE_SYNCS);
    write_upgrade(g, VALIDATORS - 1u, at_ms + below(g, end_ms - at_ms));
}

/* What makes a mode's special code run. */
static void write_mode_steps(struct generator *g)
{
    const uint32_t ms = g->recipe->seconds * 1000u;
    if (g->recipe->mode == HUNT_JOIN) {
        begin_fault(g, "validator", 0, 1000);
        fputs("what = \"join\"\nnodes = \"n4\"\n", g->out);
    } else if (g->recipe->mode == HUNT_PRUNE) { /* so long that it needs a snapshot */
        begin_fault(g, "stop", 0, ms * 3u / 5u);
        fputs("nodes = \"n4\"\n", g->out);
        /* Its peers may replace the snapshot that it was fetching. */
        begin_fault(g, "power", ms * 3u / 5u - 150u, 1000u + below(g, ms * 2u / 5u));
        fputs("nodes = \"n4\"\n", g->out);
        write_call(g, "sync", EPOCH_SYNCS);
    } else if (g->recipe->mode == HUNT_OLD) {
        write_upgrade(g, 2, below(g, ms));
    } else if (g->recipe->mode == HUNT_ACTIVATION) {
        write_activation(g, below(g, ms / 2u), ms);
    }
}

void hunt_generate(FILE *out, const struct hunt_recipe *recipe)
{
    struct generator g = {.out = out, .recipe = recipe, .target.service = NO_SERVICE};
    const uint32_t span_ms = recipe->seconds * 1000u - LONGEST_MS;
    td_rng_init(&g.rng, recipe->seed);
    write_network(&g);
    write_users(&g);
    write_mode_steps(&g);
    uint32_t written = 0;
    if (g.epoch != 0 && recipe->faults > 0 && recipe->seconds > g.epoch) {
        write_epoch_fault(&g, g.epoch);
        written++;
        for (uint32_t i = 2; i <= SINGLE_EPOCHS && recipe->mode == HUNT_SINGLE; i++)
            write_epoch_fault(&g, i * g.epoch);
    }
    /* These come on top of the number that was asked for. */
    if (recipe->faults > 0)
        write_ending(&g, recipe->seconds * 1000u + LONGEST_MS);
    if (recipe->faults > 0 && span_ms > FAILING_STARTS * FAILING_START_MS && below(&g, 3) == 0)
        write_failing_starts(&g, below(&g, span_ms - FAILING_STARTS * FAILING_START_MS));
    if (recipe->faults > 0 && below(&g, 3) == 0)
        write_poor_links(&g, span_ms);
    /* Half of the faults follow another closely, and so meet a recovery or a start. */
    for (uint32_t at_ms = 0; written < recipe->faults;) {
        const uint32_t mean_ms = (span_ms - at_ms) / (recipe->faults - written + 1u);
        at_ms += below(&g, 1u + (below(&g, 2) == 0 ? mean_ms / 2u : mean_ms * 7u / 2u));
        at_ms = at_ms < span_ms ? at_ms : span_ms;
        written += write_random_faults(&g, at_ms, span_ms - at_ms, recipe->faults - written);
    }
}
