/* Settling without proofs, where `tandem testnet up --prover mock` has replaced the verifier.  No
 * option asks for this: it takes a development genesis, and the mock's own code on L1. */
#include "base/core/assert.h"
#include "l1/calls/mock.h"
#include "services/settle/settle_internal.h"

void settle_mock_look(struct settle *s)
{
    const struct node_genesis *g = s->config.genesis;
    struct settle_mock *m = &s->mock;
    struct node_l1_program entry;
    bool on;
    if (!g->development || !s->view.polled || !settle_is_upgraded(s) ||
        (m->known && m->committed == s->now.committed) ||
        node_l1_read_entry(&s->l1, &g->contract, NODE_L1_PROVEN_VERSION, &entry) != TD_OK ||
        node_l1_read_mock(&s->l1, &entry.verifier, &on) != TD_OK)
        return;
    if (on && !m->on)
        settle_warn(s, NODE_T_MOCK_PROOFS, "batches settle without proofs", NODE_MOCK_PROOFS_TEXT);
    *m = (struct settle_mock){.known = true, .committed = s->now.committed, .on = on};
}

void settle_mock_prove(struct settle *s)
{
    struct node_archive_batch first;
    struct settle_offer o;
    TD_ASSERT(s->config.genesis->development);
    if (s->now.frozen != 0 || s->now.proven == s->now.committed ||
        !settle_is_due(s, s->now.committed - 1u) ||
        node_archive_batch(s->config.archive, s->now.proven, &first) != TD_OK ||
        !settle_is_my_turn(s, &s->turns[NODE_L1_PROVE], &first))
        return;
    const struct settle_graph all = {.first = s->now.proven,
                                     .last = s->now.committed - 1u,
                                     .beneficiary = td_addr_is_zero(&s->beneficiary)
                                                        ? *l1_sender_account(s->txmgr.sender)
                                                        : s->beneficiary};
    settle_prove_batch(s, &o, &all, NULL);
}
