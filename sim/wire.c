#include "sim/world.h"

#include <inttypes.h>

#define SLOT(s) (unsigned long long)(s).epoch, (unsigned long long)(s).round

/* ---- the check */

static void check_has_qc(struct sim_world *w, const struct sim_node *n,
                         const struct sim_node *receiver, const char *what, struct bft_slot qc)
{
    const struct bft_slot lock = {receiver->view.epoch, receiver->view.high_qc_round};
    if (bft_slot_cmp(lock, qc) < 0)
        sim_violate(w, n->id, "omission",
                    "n%u leaves the QC of %llu/%llu out of %s for n%u, whose lock is %llu/%llu",
                    n->id, SLOT(qc), what, receiver->id, SLOT(lock));
}

static void check_has_entered(struct sim_world *w, const struct sim_node *n,
                              const struct sim_node *receiver, const char *what,
                              struct bft_slot entered)
{
    const struct bft_slot slot = {receiver->view.epoch, receiver->view.round};
    if (bft_slot_cmp(slot, entered) < 0)
        sim_violate(w, n->id, "omission",
                    "n%u leaves the entry into %llu/%llu out of %s for n%u, which is in %llu/%llu",
                    n->id, SLOT(entered), what, receiver->id, SLOT(slot));
}

/* A faulty peer may have lied, and one that has crashed since is about to connect again. */
static bool is_checkable(struct sim_world *w, const struct sim_node *n, uint32_t peer)
{
    return sim_honest(w, peer) &&
           w->node[peer].incarnation == sim_link_at(w, n->id, peer)->peer_incarnation;
}

/* ---- connections */

void sim_wire_reset(struct sim_world *w, struct sim_node *n, uint32_t peer)
{
    struct sim_link *l = sim_link_at(w, n->id, peer);
    l->shown = (struct bft_wire_peer){0};
    l->peer_incarnation = w->node[peer].incarnation;
}

void sim_wire_note(struct sim_world *w, struct sim_node *n, uint32_t from,
                   const struct sim_frame *f, const struct bft_msg *m)
{
    struct sim_link *l = sim_link_at(w, n->id, from);
    /* A delayed frame may outlive its sender here, but no real connection does. */
    if (f->incarnation == l->peer_incarnation)
        bft_wire_peer_note(&l->shown, m);
}

/* ---- sending */

static bool shortens_for(struct sim_world *w, const struct sim_node *n, uint32_t peer)
{
    return sim_honest(w, n->id) && sim_link_at(w, n->id, peer)->up;
}

bool sim_wire_timeout_is_short(struct sim_world *w, struct sim_node *n, uint32_t peer,
                               const struct bft_timeout_msg *t)
{
    if (!shortens_for(w, n, peer) ||
        !bft_wire_timeout_may_shorten(&sim_link_at(w, n->id, peer)->shown, t))
        return false;
    w->stats.rule[SIM_RULE_SHORT_TIMEOUT]++;
    if (is_checkable(w, n, peer)) {
        const struct bft_slot lock = {t->t.epoch, t->t.lock_round}, slot = {t->t.epoch, t->t.round};
        check_has_qc(w, n, &w->node[peer], "a timeout", lock);
        check_has_entered(w, n, &w->node[peer], "a timeout", slot);
    }
    return true;
}

void sim_wire_status_shorten(struct sim_world *w, struct sim_node *n, uint32_t peer,
                             struct bft_status *status)
{
    if (!shortens_for(w, n, peer))
        return;
    const struct bft_qc *high = status->high_qc;
    const enum bft_entry_kind entry = status->entry.kind;
    bft_wire_status_shorten(&sim_link_at(w, n->id, peer)->shown, status);
    const bool lost_qc = status->high_qc != high, lost_entry = status->entry.kind != entry;
    w->stats.rule[SIM_RULE_STATUS_NO_QC] += lost_qc;
    w->stats.rule[SIM_RULE_STATUS_NO_ENTRY] += lost_entry;
    w->stats.rule[SIM_RULE_STRETCHED] +=
        bft_status_interval_ns(n->replica) > TD_STATUS_INTERVAL_MS * SIM_MS;
    if (!is_checkable(w, n, peer))
        return;
    if (lost_qc)
        check_has_qc(w, n, &w->node[peer], "a Status", bft_qc_slot(high));
    const bool qc_enters = status->high_qc != NULL && status->high_qc->round + 1u == status->round;
    if (lost_entry && !qc_enters)
        check_has_entered(w, n, &w->node[peer], "a Status",
                          (struct bft_slot){status->epoch, status->round});
}

/* ---- receiving */

/* Either certificate may be NULL. */
static void check_stripped(struct sim_world *w, const struct sim_node *n, const struct bft_qc *qc,
                           const struct bft_tc *tc)
{
    if (qc != NULL)
        check_has_qc(w, n, n, "a message", bft_qc_slot(qc));
    if (tc == NULL)
        return;
    check_has_qc(w, n, n, "a message", (struct bft_slot){tc->epoch, tc->high_qc.round});
    check_has_entered(w, n, n, "a message", (struct bft_slot){tc->epoch, tc->round + 1u});
}

/* The certificates of a Status or a timeout. */
struct carried {
    const struct bft_qc *qc;
    struct bft_entry entry;
};

static struct carried carried_by(const struct bft_msg *m)
{
    return m->kind == BFT_MSG_STATUS ? (struct carried){m->u.status.high_qc, m->u.status.entry}
                                     : (struct carried){m->u.timeout.lock_qc, m->u.timeout.entry};
}

const struct bft_msg *sim_wire_strip(struct sim_world *w, struct sim_node *n, struct bft_msg *copy,
                                     const struct bft_msg *m)
{
    if (!sim_honest(w, n->id) ||
        (m->kind != BFT_MSG_STATUS && m->kind != BFT_MSG_TIMEOUT && m->kind != BFT_MSG_CERTIFICATE))
        return m;
    *copy = *m; /* all receivers of a frame share its message */
    if (!bft_strip_processed(n->replica, copy)) {
        w->stats.rule[SIM_RULE_DROPPED]++;
        check_stripped(w, n, m->u.certificate.qc, m->u.certificate.tc);
        return NULL;
    }
    if (m->kind == BFT_MSG_CERTIFICATE)
        return m;
    const struct carried was = carried_by(m), is = carried_by(copy);
    if (is.qc == was.qc && is.entry.kind == was.entry.kind)
        return m;
    w->stats.rule[SIM_RULE_STRIPPED]++;
    if (is.qc != was.qc)
        check_stripped(w, n, was.qc, NULL);
    if (is.entry.kind != was.entry.kind)
        check_stripped(w, n, was.entry.qc, was.entry.tc);
    return copy;
}

/* ---- counts */

void sim_wire_count_step(struct sim_world *w, const struct sim_node *n,
                         const struct bft_view *before)
{
    w->stats.rule[SIM_RULE_SKIPPED] += n->view.rounds_skipped - before->rounds_skipped;
    w->stats.rule[SIM_RULE_TC_TO_LEADER] += n->view.tcs_to_leader - before->tcs_to_leader;
    w->stats.rule[SIM_RULE_BATCH_TO_CHOSEN] +=
        n->view.batch_certs_to_chosen - before->batch_certs_to_chosen;
}

static const struct {
    const char *key, *text;
} RULES[] = {
#define ROW(id, key, text) {key, text},
    SIM_RULE_LIST(ROW)
#undef ROW
};

void sim_rules_print_text(const uint64_t counts[SIM_RULES], FILE *out)
{
    for (uint32_t i = 0; i < SIM_RULES; i++)
        (void)fprintf(out, "  %-11s %" PRIu64 " %s\n", i == 0 ? "rules" : "", counts[i],
                      RULES[i].text);
}

void sim_rules_print_json(const uint64_t counts[SIM_RULES], FILE *out)
{
    (void)fprintf(out, "\"rules\":{");
    for (uint32_t i = 0; i < SIM_RULES; i++)
        (void)fprintf(out, "%s\"%s\":%" PRIu64, i > 0 ? "," : "", RULES[i].key, counts[i]);
    (void)fprintf(out, "}");
}
