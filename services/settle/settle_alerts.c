/* What only governance can mend: a fault anywhere in the deployment, and a batch that the guest
 * cannot prove.  Each shows in the log and in status.json for as long as it holds. */
#include "base/core/hex.h"
#include "l1/format/when.h"
#include "services/settle/settle_internal.h"

#define REPEAT_MS 300000u

/* For a chain that is not enrolled, `noteFreeze` would succeed without effect, again and again. */
static enum td_error read_uncounted(struct settle *s, bool *out)
{
    const struct node_genesis *g = s->config.genesis;
    enum node_l1_freeze freeze;
    struct td_addr hub, enrolled = {{0}};
    enum td_error err = node_l1_read_freeze(&s->l1, &s->council, &g->contract, &freeze);
    if (err != TD_OK || freeze != NODE_L1_FREEZE_NONE)
        return err;
    err = node_l1_view(&s->l1, &g->contract, abi_chain_message_hub(&hub));
    if (err == TD_OK)
        err = node_l1_view(&s->l1, &hub, abi_message_hub_chains(g->chain_id, &enrolled));
    *out = err == TD_OK && td_addr_eq(&enrolled, &g->contract);
    return err;
}

/* Whenever the council's address was read.  Without an answer the alert stays as it is. */
static void read_council(struct settle *s)
{
    struct settle_alerts *a = &s->alerts;
    uint64_t since_s;
    bool recorded;
    if (!settle_is_upgraded(s) || a->read_block == s->view.era_block)
        return;
    a->read_block = s->view.era_block;
    a->uncounted = false;
    if (!settle_answered(s, node_l1_read_fault_since(&s->l1, &s->council, &since_s, &recorded)))
        return;
    if (a->fault_since_s != 0 && since_s == 0)
        TD_LOG(s->config.log, TD_LOG_INFO, "settle", "no fault stands any more",
               TD_LOG_U64("block", s->l1.head.number));
    a->fault_since_s = since_s;
    if (s->now.frozen != 0)
        (void)settle_answered(s, read_uncounted(s, &a->uncounted));
}

/* Whether an alert that `holds` is to be logged now. */
static bool is_due(uint64_t *again_ms, bool holds)
{
    const bool due = holds && settle_now_ms() >= *again_ms;
    if (due || !holds)
        *again_ms = holds ? settle_now_ms() + REPEAT_MS : 0;
    return due;
}

void settle_alerts_step(struct settle *s)
{
    struct settle_alerts *a = &s->alerts;
    char when[NODE_ERA_WHEN_BYTES], why[SETTLE_TEXT_BYTES];
    read_council(s);
    if (is_due(&a->fault_ms, a->fault_since_s != 0)) {
        snprintf(why, sizeof why, "L1 accepted contradicting proofs at %s, and this chain %s",
                 node_era_when(when, a->fault_since_s, s->l1.head.time),
                 s->now.frozen != 0 ? "is frozen" : "is not frozen");
        settle_warn(s, NODE_T_FAULT_STANDS, "a fault stands in this deployment", why);
    }
    if (s->unsent.end > a->unprovable_last)
        a->unprovable[0] = '\0';
    if (is_due(&a->unprovable_ms, a->unprovable[0] != '\0'))
        settle_warn(s, NODE_T_UNPROVABLE, "the guest cannot prove a batch", a->unprovable);
}

void settle_note_planning(struct settle *s, const struct settle_planning *planning)
{
    struct settle_alerts *a = &s->alerts;
    if (planning->unprovable) {
        snprintf(a->unprovable, sizeof a->unprovable, "%.200s", planning->text);
        a->unprovable_last = planning->last_batch;
    } else if (planning->graph.job != 0) {
        a->unprovable[0] = '\0';
    }
}

/* Without this, a chain that was frozen before an upgrade would begin no emergency. */
void settle_note_freeze(struct settle *s)
{
    char name[48], council[TD_ADDR_TEXT_BYTES];
    struct td_writer w;
    bool uncounted = false;
    td_addr_print(council, &s->council);
    snprintf(name, sizeof name, "note freeze %.18s", council);
    /* It never reverts, so only the council's present state says whether it is needed. */
    if (!s->alerts.uncounted || !s->view.polled || !l1_sender_may_try(s->txmgr.sender, name) ||
        !settle_answered(s, read_uncounted(s, &uncounted)) || !uncounted)
        return;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_council_note_freeze(&w, s->config.genesis->chain_id);
    settle_send(s, name, &(struct l1_call){.to = s->council, .data = td_bytes_of(w.ptr, w.len)},
                "");
}
