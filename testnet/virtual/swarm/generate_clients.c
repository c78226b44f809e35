/* Faults where applications break: of the answers that clients get, and of their processes. */
#include "testnet/virtual/swarm/generate_internal.h"

constexpr uint32_t TEAM_FAULTS_MIN = 4;
constexpr uint32_t WINDOW_MS = 12'000; /* in which a client sends a few requests of each kind */

static void write_share(struct generator *g)
{
    static const char *const SHARES[] = {"10%", "30%", "50%", "100%"};
    fprintf(g->out, "share = \"%s\"\n", PICK(g, SHARES));
}

/* Most harm is done where a client does not learn whether it has paid. */
static void write_answers(struct generator *g, uint32_t at_ms)
{
    static const char *const FORMS[] = {"what = \"lost\"\n", "what = \"lost\"\ndelay = \"0s\"\n",
                                        "what = \"late\"\n", "what = \"late\"\ndelay = \"3s\"\n",
                                        "what = \"repeated\"\n"};
    gen_begin(g, "answer", at_ms, 1000u + below(g, WINDOW_MS));
    fputs(PICK(g, FORMS), g->out);
    if (below(g, 3) != 0)
        fputs("method = \"eth_sendRawTransaction\"\n", g->out);
    write_share(g);
}

/* A load balancer still has a node that is cut off. */
static void write_stale(struct generator *g, uint32_t at_ms)
{
    const uint32_t others = all_nodes(g) & ~g->liars & ~1u;
    const uint32_t node = gen_one_of(g, others), for_ms = WINDOW_MS / 2u + below(g, WINDOW_MS / 2u);
    gen_begin(g, "partition", at_ms, for_ms);
    gen_set(g, "nodes", node);
    fputs("to = \"rest\"\n", g->out);
    gen_begin(g, "answer", at_ms, for_ms);
    gen_set(g, "nodes", node);
    fputs("what = \"stale\"\n", g->out);
    /* Else a client may wait for a receipt all that time, and never come to its next read. */
    if (g->recipe->team != NULL && below(g, 2) == 0)
        fputs("method = \"eth_call\"\n", g->out);
    write_share(g);
}

/* Returns one of the team's commands that may be killed, or NULL. */
static const struct scenario_command *pick_command(struct generator *g)
{
    const struct scenario *s = g->recipe->team != NULL ? g->recipe->team->parsed : NULL;
    const struct scenario_command *picked = NULL;
    for (uint32_t i = 0, count = 0; s != NULL && i < s->command_count; i++)
        if (s->commands[i].phase == SCENARIO_TIMELINE && s->commands[i].restarts &&
            below(g, ++count) == 0)
            picked = &s->commands[i];
    return picked;
}

static void write_crash(struct generator *g, uint32_t at_ms)
{
    const struct scenario_command *command = below(g, 4) != 0 ? pick_command(g) : NULL;
    const uint32_t form = below(g, 3);
    gen_begin(g, form == 0 ? "kill" : "power", at_ms, command != NULL ? 3000 : LONGEST_MS);
    if (command != NULL)
        fprintf(g->out, "command = \"%s\"\n", command->name);
    else
        fprintf(g->out, "user = \"%s\"\n", g->movers[below(g, g->mover_count)]);
    if (form == 2 || (form == 1 && command == NULL)) /* a user's command mostly does not run */
        fputs("call = \"any\"\n", g->out);
}

void gen_client_faults(struct generator *g, uint32_t span_ms)
{
    const struct hunt_recipe *recipe = g->recipe;
    const uint32_t team_ms = recipe->team_seconds * 1000u;
    const uint32_t count =
        recipe->team == NULL ? recipe->faults / 3u : TEAM_FAULTS_MIN + recipe->faults / 2u;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t at_ms = below(g, team_ms > 0 && team_ms < span_ms ? team_ms : span_ms);
        const uint32_t choice = below(g, 6);
        (choice < 3 ? write_answers : choice == 3 ? write_stale : write_crash)(g, at_ms);
    }
}
