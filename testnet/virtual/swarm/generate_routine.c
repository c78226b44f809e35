/* Random faults mostly hit nodes, and seldom come just when another program has work under way.  So
 * each seed also crashes every daemon and every user's command, and troubles what they send to L1.
 */
#include <string.h>

#include "testnet/services/services.h"
#include "testnet/virtual/swarm/generate_internal.h"

constexpr uint32_t SPAN_MS_MIN = 60'000; /* else settlement hardly begins */
constexpr uint32_t CUTS = 3;             /* of a daemon */
constexpr uint32_t CUT_MS = 5000;
constexpr uint32_t MOVE_MS = 20'000; /* from one move of a user to its next, at most */

static void write_repeats(struct generator *g, uint32_t times, uint32_t every_ms)
{
    fprintf(g->out, "times = %" PRIu32 "\nevery = \"%" PRIu32 "ms\"\n", times, every_ms);
}

static void write_cuts(struct generator *g, const char *service, uint32_t at_ms, uint32_t every_ms)
{
    gen_begin(g, "power", at_ms, CUT_MS);
    fprintf(g->out, "service = \"%s\"\n", service);
    gen_call(g, "send", 2);
    write_repeats(g, CUTS, every_ms);
}

/* A relayer and a filler have most to lose once batches settle.  The members of a committee lose
 * their power together, so that none has a copy of what another has lost. */
static void crash_daemons(struct generator *g, uint32_t span_ms)
{
    for (uint32_t i = 0; i < g->service_count; i++) {
        const uint32_t every_ms = CUT_MS + 1000u + below(g, CUT_MS);
        const uint32_t at_ms = span_ms - (CUTS - 1u) * every_ms - below(g, span_ms / 3u);
        char member[TESTNET_SERVICE_NAME_BYTES];
        if (strncmp(g->services[i], "da", 2) != 0)
            write_cuts(g, g->services[i], at_ms, every_ms);
        for (uint32_t k = 0; k < TESTNET_MEMBERS && strcmp(g->services[i], "da0") == 0; k++) {
            (void)snprintf(member, sizeof member, "da%" PRIu32, k);
            write_cuts(g, member, at_ms / 2u, every_ms);
        }
    }
}

static void crash_users(struct generator *g, uint32_t span_ms)
{
    for (uint32_t i = 0; i < g->mover_count; i++) {
        gen_begin(g, "power", below(g, span_ms - MOVE_MS), MOVE_MS);
        fprintf(g->out, "user = \"%s\"\n", g->movers[i]);
        gen_call(g, "send", 3);
        gen_begin(g, "kill", below(g, span_ms / 4u), CUT_MS);
        fprintf(g->out, "user = \"%s\"\n", g->movers[i]);
        write_repeats(g, 5, span_ms / 6u);
    }
}

/* A disk that is full at once stops a node at the first step of a block, and never at a later one.
 */
static void fill_disks(struct generator *g, uint32_t span_ms)
{
    gen_begin(g, "io", below(g, span_ms), 3000);
    gen_set(g, "nodes", all_nodes(g) & ~g->spared);
    fputs("io = \"full\"\n", g->out);
    gen_call(g, "write", 32);
}

/* A user who turns to another node sends the same nonce again, and so hides a payment that the
 * first has not passed on. */
static void write_loyal_user(struct generator *g)
{
    fprintf(g->out, "\n[[user]]\ndoes = \"pay\"\nevery = \"2s\"\nfor = \"%" PRIu32 "s\"\n",
            g->recipe->seconds);
    gen_set(g, "nodes", 1u << g->validators);
}

/* Reorgs take a daemon's transaction and perhaps a user's, and now and then any request to L1
 * fails. */
static void trouble_l1(struct generator *g, uint32_t span_ms)
{
    static const char *const EVENTS[] = {"commit", "prove", "finalize"};
    gen_begin(g, "l1", below(g, span_ms / 2u), 200);
    fprintf(g->out, "what = \"reorg 2\"\non = \"%s\"\n", PICK(g, EVENTS));
    gen_begin(g, "l1", below(g, span_ms / 2u), 200);
    fputs("what = \"reorg 5\"\n", g->out);
    write_repeats(g, 2, span_ms / 4u + below(g, span_ms / 4u));
    if (below(g, 2) == 0) {
        gen_begin(g, "l1", below(g, span_ms / 2u), span_ms / 2u);
        fputs("what = \"busy 15\"\n", g->out);
    }
}

void gen_routine(struct generator *g, uint32_t span_ms)
{
    if (g->team_acts || span_ms < SPAN_MS_MIN)
        return;
    crash_daemons(g, span_ms);
    crash_users(g, span_ms);
    fill_disks(g, span_ms);
    trouble_l1(g, span_ms);
    if (g->nodes > g->validators)
        write_loyal_user(g);
}
