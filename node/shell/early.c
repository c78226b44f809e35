#include "node/shell/early.h"

#include <stdlib.h>

#include "base/core/assert.h"
#include "common/fault/fault.h"
#include "node/shell/pacing.h"

void shell_early_persist(struct node_shell *s, const struct bft_effect *fx, bool ready)
{
    const enum bft_signed_kind kind = fx->u.persist.msg->kind;
    const struct bft_set *set = s->verify_ctx.sets.cur;
    const bool applies = s->pacer != NULL && s->remote == NULL && set != NULL && set->count == 1;
    const bool counts =
        kind == BFT_SIGNED_VOTE || (kind == BFT_SIGNED_PROPOSE && !shell_withholds(s));
    if (!applies || !counts || !ready)
        return;
    struct shell_local *l = calloc(1, sizeof *l);
    if (l == NULL)
        return; /* it counts when it is durable */
    TD_ASSERT(shell_withholds(s) || s->early.frame_count == 0);
    l->kind = BFT_EV_PERSISTED;
    l->u.persist_id = s->early.id = fx->u.persist.id;
    shell_local_put(s, l);
}

static void send_now(struct node_shell *s, const struct shell_withheld *f)
{
    TD_ASSERT(!shell_withholds(s));
    node_fault_reached(NODE_FAULT_BEFORE_SEND);
    if (f->peer == BFT_NO_PEER)
        p2p_broadcast(s->net, P2P_NO_PEER, f->class, f->key, f->body);
    else if (s->peers[f->peer].serial == f->peer_serial)
        p2p_send(s->net, f->peer, f->class, f->key, f->body);
    p2p_body_drop(f->body);
}

void shell_frame_send(struct node_shell *s, uint32_t peer, enum p2p_class class, uint64_t key,
                      struct p2p_body *body)
{
    const struct shell_withheld f = {.peer = peer,
                                     .peer_serial = peer == BFT_NO_PEER ? 0 : s->peers[peer].serial,
                                     .class = class,
                                     .key = key,
                                     .body = body};
    if (!shell_withholds(s))
        send_now(s, &f);
    else if (s->early.frame_count < SHELL_WITHHELD_FRAMES_MAX)
        s->early.frames[s->early.frame_count++] = f;
    else
        p2p_body_drop(body); /* as if the network had lost it */
}

void shell_early_durable(struct node_shell *s, uint64_t id)
{
    struct shell_early *e = &s->early;
    if (!shell_withholds(s) || id < e->id)
        return;
    e->id = 0;
    node_fault_signed_leave();
    for (uint32_t i = 0; i < e->frame_count; i++)
        send_now(s, &e->frames[i]);
    e->frame_count = 0;
    if (e->flush_wanted)
        shell_write_flush(s);
    shell_pacer_wake(s);
}

void shell_early_free(struct node_shell *s)
{
    while (s->early.frame_count > 0)
        p2p_body_drop(s->early.frames[--s->early.frame_count].body);
    while (s->write_first != NULL) {
        struct node_job *job = s->write_first;
        s->write_first = job->next;
        job->drop(job);
    }
}
