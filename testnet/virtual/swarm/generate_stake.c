/* Pools, reductions and slashing.  They are drawn apart from the rest, so a seed has the same
 * faults with and without them. */
#include "testnet/virtual/swarm/generate_internal.h"

void gen_choose_stake(struct generator *g)
{
    struct td_rng rng;
    td_rng_init(&rng, ~(g->recipe->seed & UINT32_MAX));
    /* Stake unbonds only as epochs end, which a team's commands should not have to wait for. */
    const bool may = g->recipe->team == NULL && g->recipe->faults > 0 && g->epoch != 0;
    g->has_pool = may && g->recipe->mode == HUNT_JOIN && td_rng_below(&rng, 3) != 0;
    /* The command is n0's, and another release may lie in other ways. */
    g->slashes = may && g->liars != 0 && g->old_nodes == 0 && td_rng_below(&rng, 3) == 0;
}

/* Each liar that n0 has caught loses its penalty, once all faults are over. */
static void write_slashing(struct generator *g)
{
    fputs("\n[[command]]\nname = \"slash\"\nat = \"end\"\nrun = \"\"\"\n"
          "until tandem validator slash; do sleep 2; done\nfor liar in",
          g->out);
    for (uint32_t rest = g->liars; rest != 0; rest &= rest - 1u)
        fprintf(g->out, " n%d", __builtin_ctz(rest));
    fputs("; do\n"
          "  export TANDEM_HOME=$TANDEM_TESTNET/$liar\n"
          "  has() { tandem validator info --json | grep -q \"$1\"; }\n"
          "  has 'l1State.: *.slashed' || continue\n"
          "  until has 'l1Stake.: *.0.,'; do tandem validator withdraw; sleep 10; done\n"
          "done\n\"\"\"\n",
          g->out);
}

void gen_stake(struct generator *g)
{
    /* n4 joins with a pool, of which one delegator redeems a part, and n0 goes from 3 to 2.  A
     * liar's 3 stay below a third. */
    static const char POOL[] = {
#embed "testnet/virtual/swarm/pool.toml" suffix(, 0)
    };
    if (g->has_pool)
        fprintf(g->out, "\n%s", POOL);
    if (g->slashes)
        write_slashing(g);
}
