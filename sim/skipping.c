/* Networks in which every honest member lives, so that none of them may be skipped.  [P-3.8] */
#include <inttypes.h>

#include "sim/run.h"

#define REGIONS 6u
#define NEAR_NS (SIM_MS / 2)
#define REGION_NS (28 * SIM_MS) /* further for each region between two nodes */
#define SHORT_DELTA_NS (25 * SIM_MS)
/* Node 0 gets nothing but Status from then on.  While the others fall silent for it one by one, it
 * may rightly skip. */
#define DEAF_NS (10 * SIM_SEC)
#define ALL_UNHEARD_NS (20 * SIM_SEC)

static uint32_t leader_node(const struct sim_world *w, const struct sim_node *n, uint64_t round)
{
    return sim_key_of(w, n->view.epoch, bft_leader_of(n->replica, n->view.epoch, round));
}

/* In a round that one of them leads, the faulty tell its honest successor nothing, and show the
 * block to just enough others for a QC. */
static bool hide(struct sim_world *w, uint32_t from, uint32_t to, const struct bft_msg *m)
{
    const struct sim_node *n = &w->node[from];
    const uint64_t round = m->kind == BFT_MSG_PROPOSAL ? m->u.proposal.header.round
                           : m->kind == BFT_MSG_VOTE   ? m->u.vote.round
                                                       : n->view.round - 1u;
    if (sim_honest(w, from) || !sim_honest(w, to) || round == 0 ||
        sim_honest(w, leader_node(w, n, round)))
        return true;
    const uint32_t successor = leader_node(w, n, round + 1u);
    uint32_t shown = 0;
    for (uint32_t i = 0; i < w->node_count; i++)
        shown += !sim_honest(w, i) || (i < to && i != successor);
    return to != successor && (m->kind != BFT_MSG_PROPOSAL || shown <= 2u * w->node_count / 3u);
}

static bool deafen(struct sim_world *w, uint32_t from, uint32_t to, const struct bft_msg *m)
{
    (void)from;
    return to != 0 || w->now_ns < DEAF_NS || m->kind == BFT_MSG_STATUS;
}

static void on_round(struct sim_world *w, struct sim_node *n)
{
    const uint32_t leader = leader_node(w, n, n->view.round);
    if (!sim_honest(w, leader))
        return;
    if (!sim_honest(w, n->id))
        sim_byz_time_out(w, n);
    else if (n->view.is_skipping &&
             (w->may_pass != deafen || (n->id == 0 && w->now_ns > ALL_UNHEARD_NS)))
        sim_violate(w, n->id, "skip", "round %" PRIu64 " of the live node %u is skipped",
                    n->view.round, leader);
}

struct sim_violation sim_run_skipping(struct sim_config cfg, enum sim_skipping kind,
                                      uint64_t *blocks)
{
    cfg.quiet = true;
    cfg.faults = 0;
    if (kind == SIM_SKIPPING_SLOW) {
        cfg.delta_ns = SHORT_DELTA_NS;
        cfg.interval_ns = 0;
    }
    struct sim_world *w = sim_world_new(&cfg);
    for (uint32_t a = 0; a < w->node_count; a++) {
        if (kind == SIM_SKIPPING_HIDDEN && a % 3u == 2u && a + 1u < w->node_count)
            w->node[a].byzantine = SIM_FAULT_DOUBLEVOTE;
        for (uint32_t b = 0; b < w->node_count; b++) {
            const uint32_t x = a % REGIONS, y = b % REGIONS;
            struct sim_link *l = sim_link_at(w, a, b);
            l->base_ns = NEAR_NS + REGION_NS * (x > y ? x - y : y - x);
            l->jitter_ns = l->base_ns / 50;
        }
        sim_push(w, SIM_IT_BOOT, a, a * SIM_MS, 0);
    }
    w->may_pass = kind == SIM_SKIPPING_HIDDEN ? hide : kind == SIM_SKIPPING_DEAF ? deafen : NULL;
    w->on_round = on_round;
    sim_world_run(w, cfg.duration_ns);
    const struct sim_violation violation = w->violation;
    *blocks = w->chain.final_height;
    sim_world_free(w);
    return violation;
}
