/* Rare troubles: operators' mistakes, rotting files, and endpoints of L1 that refuse or lie.  Each
 * lasts until the daemons have had to deal with it. */
#include <string.h>

#include "testnet/virtual/swarm/generate_internal.h"

/* So each comes in about 16 of 200 seeds. */
constexpr uint32_t TROUBLES = 3;
constexpr uint32_t SHORT_MS = 4000;
constexpr uint32_t BATCH_MS = 45'000; /* in which a batch closes, and each daemon has its turn */

struct trouble {
    const char *what;
    void (*write)(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms);
    uint32_t for_ms;
};

/* Another release has other options, and a liar would start again as an honest node. */
static uint32_t own_nodes(const struct generator *g)
{
    return all_nodes(g) & ~g->old_nodes & ~g->liars;
}

static void write_what(struct generator *g, const char *kind, const char *what, uint32_t at_ms,
                       uint32_t for_ms, uint32_t nodes)
{
    gen_begin(g, kind, at_ms, for_ms);
    fprintf(g->out, "%s = \"%s\"\n", strcmp(kind, "disk") == 0 ? "disk" : "what", what);
    gen_set(g, "nodes", nodes);
}

static void write_restart(struct generator *g, uint32_t at_ms, uint32_t nodes)
{
    write_what(g, "submitter", "kill", at_ms, 200, nodes);
    gen_begin(g, "stop", at_ms, 200);
    gen_set(g, "nodes", nodes);
}

static void of_one(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    write_what(g, "operator", what, at_ms, for_ms, gen_one_of(g, own_nodes(g)));
}

/* Else another node would do the work, or make the connection. */
static void of_all(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    write_what(g, "operator", what, at_ms, for_ms, own_nodes(g));
}

/* The remote signer is n3's. */
static void of_last(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    const uint32_t node = own_nodes(g) & 1u << 3;
    write_what(g, "operator", what, at_ms, for_ms, node != 0 ? node : 1u);
}

/* The key signs again only if the others reach the next epoch without it. */
static void lose_guard(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    const uint32_t nodes = gen_dispensable(g) & own_nodes(g);
    if (g->epoch == 0 || nodes == 0 || g->has_spent_spare || g->recurs)
        return;
    g->has_spent_spare = true;
    write_what(g, "operator", what, at_ms, for_ms, gen_one_of(g, nodes));
}

static void exceed_fee_cap(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    write_what(g, "l1", "fee-cap", at_ms, for_ms, all_nodes(g));
    write_what(g, "l1", "gas x10000", at_ms, for_ms, all_nodes(g));
    of_all(g, what, at_ms, for_ms);
}

static void refuse(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    write_what(g, "l1", what, at_ms, for_ms, own_nodes(g));
}

static void insist_on_blobs(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    write_what(g, "l1", "no-blobs", at_ms, for_ms + 1000u, all_nodes(g));
    of_all(g, what, at_ms, for_ms);
}

/* A daemon keeps to the size that it has learnt for an hour, unless it is restarted. */
static void limit_size(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    refuse(g, what, at_ms, for_ms);
    write_what(g, "submitter", "kill", at_ms + for_ms + 1000u, 200, own_nodes(g));
}

/* A quorum must read the truth, so one endpoint lies; a sole sequencer checks for itself.  Its node
 * reads no more until the operator restarts it. */
static void lie(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    const uint32_t nodes = g->validators == 1 ? 1u : gen_dispensable(g) & own_nodes(g);
    if (nodes == 0 || g->has_lying_l1)
        return;
    const uint32_t node = gen_one_of(g, nodes);
    g->has_lying_l1 = true;
    write_what(g, "l1", what, at_ms, for_ms, node);
    write_restart(g, at_ms + for_ms + 1000u, node);
}

/* It takes a later deposit to show the gap that an earlier one has left. */
static void lose_logs(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    for (uint32_t i = 0; i < 2; i++) {
        fprintf(g->out, "\n[[user]]\ndoes = \"deposit\"\nat = \"%" PRIu32 "ms\"\nfor = \"1s\"\n",
                at_ms);
        gen_set(g, "nodes", own_nodes(g));
    }
    refuse(g, what, at_ms, for_ms);
}

/* They are cut off before, so that their pools have something to save. */
static void rot(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    const uint32_t nodes = 1u | gen_one_of(g, own_nodes(g));
    if (nodes != all_nodes(g)) {
        gen_begin(g, "partition", at_ms, for_ms);
        gen_set(g, "nodes", nodes);
        fputs("to = \"rest\"\n", g->out);
    }
    write_what(g, "disk", what, at_ms + for_ms * 7u / 8u, 200, nodes);
}

/* It comes first, while the chain is short enough for the node to find the block soon, and while
 * no peer has pruned that. */
static void flip(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    (void)at_ms;
    if (!g->recurs && g->recipe->mode != HUNT_PRUNE)
        write_what(g, "disk", what, 0, for_ms, gen_one_of(g, own_nodes(g)));
}

/* The nodes stop on full disks, and so cannot save what they keep in memory. */
static void stop_when_full(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    gen_begin(g, "io", at_ms, for_ms);
    gen_set(g, "nodes", own_nodes(g));
    fprintf(g->out, "io = \"%s\"\n", what);
    gen_begin(g, "stop", at_ms + for_ms * 3u / 4u, 200);
    gen_set(g, "nodes", own_nodes(g));
}

/* The system has no descriptor left when a client comes, and again when a peer returns. */
static void refuse_connections(struct generator *g, const char *what, uint32_t at_ms,
                               uint32_t for_ms)
{
    for (uint32_t i = 0; i < 2; i++) {
        gen_begin(g, "io", at_ms + i * for_ms / 2u, for_ms / 2u);
        gen_set(g, "nodes", own_nodes(g));
        fprintf(g->out, "io = \"error\"\ncall = \"%s\"\nnth = 1\n", what);
    }
    gen_begin(g, "kill", at_ms + for_ms / 2u, 200);
    gen_set(g, "nodes", gen_one_of(g, own_nodes(g)));
}

static void slow_signer(struct generator *g, const char *what, uint32_t at_ms, uint32_t for_ms)
{
    for (uint32_t i = 0; i < g->service_count; i++) {
        if (strcmp(g->services[i], what) != 0)
            continue;
        gen_begin(g, "busy", at_ms, for_ms);
        fprintf(g->out, "service = \"%s\"\ndelay = \"6s\"\n", what);
    }
}

static const struct trouble RARE[] = {
    {"no-l1", of_one, 2u * LONGEST_MS},
    {"bad-address", of_one, SHORT_MS},
    {"wrong-peer", of_one, 2u * LONGEST_MS},
    {"wrong-port", of_one, 2u * LONGEST_MS},
    {"wrong-seed", of_one, BATCH_MS},
    {"false-relay", of_all, LONGEST_MS},
    {"unlisted-relay", of_all, LONGEST_MS},
    {"empty-account", of_all, BATCH_MS},
    {"small-budget", of_all, BATCH_MS},
    {"small-backlog", of_one, BATCH_MS},
    {"no-fee-limit", exceed_fee_cap, BATCH_MS},
    {"late-index", of_last, LONGEST_MS},
    {"settle-twice", of_one, 2u * LONGEST_MS},
    {"stray-variable", of_one, SHORT_MS},
    {"few-files", of_one, 2u * LONGEST_MS},
    {"new-node-key", of_last, 2u * LONGEST_MS},
    {"lost-envelope-key", of_one, 2u * LONGEST_MS},
    {"open-envelope-key", of_one, SHORT_MS},
    {"lost-guard", lose_guard, SHORT_MS}, /* twice, since few networks can spare a key */
    {"lost-guard", lose_guard, SHORT_MS},
    {"evict", of_one, 2u * LONGEST_MS},
    {"blocked-eviction", of_all, 2u * LONGEST_MS},
    {"endorse", of_one, SHORT_MS},
    {"edited-genesis", of_one, SHORT_MS},
    {"half-restored", of_one, LONGEST_MS},
    {"unwritable-files", of_one, 3u * LONGEST_MS},
    {"only-blobs", insist_on_blobs, BATCH_MS},
    {"no-forwarder", refuse, BATCH_MS},
    {"pool-full", refuse, BATCH_MS},
    {"tx-size 300", limit_size, BATCH_MS},
    {"fork", lie, 2u * LONGEST_MS},
    {"bad-logs", lie, 3u * LONGEST_MS},
    {"lost-logs", lose_logs, 3u * LONGEST_MS},
    {"rot", rot, LONGEST_MS},
    {"flip", flip, SHORT_MS},
    {"full", stop_when_full, LONGEST_MS},
    {"accept", refuse_connections, LONGEST_MS},
    {"signer3", slow_signer, BATCH_MS},
};

void gen_rare_troubles(struct generator *g, uint32_t span_ms)
{
    bool is_taken[COUNT(RARE)] = {}; /* each comes once: two evictions could be a quorum */
    for (uint32_t i = 0; i < TROUBLES && i < g->recipe->faults / 4u; i++) {
        uint32_t one = below(g, COUNT(RARE));
        while (is_taken[one])
            one = below(g, COUNT(RARE));
        const struct trouble *t = &RARE[one];
        const uint32_t for_ms = t->for_ms < span_ms ? t->for_ms : span_ms;
        is_taken[one] = true;
        t->write(g, t->what, below(g, span_ms - for_ms + 1u), for_ms);
    }
}

/* Encryption begins with the second epoch, so these come after the other faults. */
void gen_envelope_troubles(struct generator *g, uint32_t at_ms)
{
    constexpr uint32_t LAPSE_MS = 120'000; /* 64 rounds of 1.5 s, and a margin */
    fprintf(g->out,
            "\n[[user]]\ndoes = \"pay-encrypted\"\nat = \"%" PRIu32 "ms\"\nfor = \"%" PRIu32
            "ms\"\n",
            at_ms, 3u * LONGEST_MS);
    gen_set(g, "nodes", own_nodes(g));
    write_what(g, "operator", "empty-account", at_ms, LONGEST_MS, 1u);
    of_all(g, "lost-envelope-key", at_ms + 2u * LONGEST_MS, LAPSE_MS);
}
