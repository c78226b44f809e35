/* A validium's commits: with the committee's signatures, or after da.fallback_after as a rollup's.
 * On a rollup with volition, the same holds for a batch's second stream.
 *
 * While the committee is absent it is still asked once for each batch, but waited for only if
 * enough members are working on it.  Otherwise the chain would commit one batch per wait. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "services/settle/settle_internal.h"
#include "settlement/client/scan.h"

/* Empty on a rollup, which is asked only once.  False: L1 does not answer. */
static bool read_committee(struct settle *s, struct node_l1_committee *out)
{
    *out = (struct node_l1_committee){.count = 0};
    if (s->validium.is_rollup)
        return true;
    if (!settle_answered(s, node_l1_committee_read(&s->l1, &s->config.genesis->contract, out)))
        return false;
    if (out->count > 0)
        return true;
    /* Contracts without the function have no committee either.  These have it, so only an endpoint
     * that lacks the state answers with nothing, and a validium's data must not go to L1 for that.
     */
    struct abi_chain_committee_result again;
    s->validium.is_rollup =
        settle_answered(s, node_l1_view(&s->l1, &s->config.genesis->contract,
                                        abi_chain_committee(&again, L1_ABI_ROOM(out->members)))) &&
        again.value1.count == 0;
    return s->validium.is_rollup;
}

bool settle_reserve_for_proof(struct settle *s, struct l1_call *call)
{
    struct node_l1_committee committee = {.count = 0};
    if (settle_is_upgraded(s) && !read_committee(s, &committee))
        return false;
    call->needs_reserve = committee.count > 0;
    return true;
}

static void note_signed(struct settle *s, uint64_t batch)
{
    if (s->validium.fallback[0] != '\0')
        TD_LOG(s->config.log, TD_LOG_INFO, "settle", "the committee signs again",
               TD_LOG_U64("batch", batch));
    s->validium.fallback[0] = '\0';
}

static bool shows_attested(const struct l1_log *log, uint64_t batch)
{
    struct abi_chain_data_attested_event whole;
    struct abi_chain_off_chain_recorded_event off;
    if (abi_chain_data_attested_event(&whole, log))
        return whole.number == batch;
    const struct l1_abi_room room = {malloc(log->data.len + 1u), log->data.len};
    const bool shows = room.ptr != NULL && abi_chain_off_chain_recorded_event(&off, log, room) &&
                       off.number == batch && !td_wei_is_zero(&off.members);
    free(room.ptr);
    return shows;
}

/* This node's own turn may be days away.  If L1 does not answer, the next commit is looked at. */
void settle_committee_look(struct settle *s)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_CHAIN_DATA_ATTESTED_EVENT,
                                                        &ABI_CHAIN_OFF_CHAIN_RECORDED_EVENT, NULL};
    struct settle_validium *v = &s->validium;
    const uint64_t head = s->l1.head.number, from = v->seen_block + 1u;
    const bool has_commit = s->now.committed > v->seen_committed && from <= head;
    struct l1_scan scan;
    struct l1_logs events;
    struct l1_log log;
    v->seen_committed = s->now.committed;
    v->seen_block = head;
    if (v->fallback[0] == '\0' || !has_commit)
        return;
    l1_scan_init(&scan, s->l1.rpc, &s->config.genesis->contract, EVENTS);
    if (l1_rpc_logs_of(s->l1.rpc, &s->config.genesis->contract, from, head, &scan.filter,
                       &events) != TD_OK)
        return;
    for (struct l1_logs rest = events; l1_logs_next(&rest, &log);)
        if (shows_attested(&log, s->now.committed - 1u))
            note_signed(s, s->now.committed - 1u);
    l1_logs_free(&events);
}

static struct node_l1_chunks second_stream(const struct node_l1_chunks *all)
{
    return (struct node_l1_chunks){.list = all->list + all->count - all->off_count,
                                   .count = all->off_count};
}

/* With 0, the second stream is to be published. */
static void set_attesters(struct settle_committing *c, uint32_t count)
{
    const struct node_l1_chunks off = second_stream(&c->chunks);
    if (count == 0 && c->attesters == 0)
        return;
    for (uint32_t i = 0; i < off.count; i++)
        off.list[i].carrier = count > 0 ? NODE_L1_BY_REFERENCE : NODE_L1_BY_CALLDATA;
    if (count == 0)
        c->read_at = (struct td_hash){{0}};
    c->attesters = count;
    c->attested_in_vain = false;
}

/* False: L1 would revert it. */
static bool send_attested(struct settle *s, struct settle_offer *o,
                          const struct bft_batch_cert *cert, const struct node_l1_data_cert *data,
                          uint32_t needed)
{
    td_writer_init(&o->data, s->calldata, sizeof s->calldata);
    node_l1_put_commit_attested(&o->data, &o->batch, cert, data, needed);
    if (!settle_goes_through(s, o, ""))
        return !o->reverts;
    settle_put_commit(s, o);
    note_signed(s, o->batch.closed.number);
    return true;
}

/* True: the batch is to be published. */
static bool falls_back(struct settle *s, const struct settle_offer *o,
                       const struct node_da_tally *tally, uint32_t needed)
{
    struct settle_validium *v = &s->validium;
    const uint64_t wait_ms = settle_option_ms(s, NODE_OPT_DA_FALLBACK_AFTER);
    const bool absent = v->fallback[0] != '\0';
    set_attesters(&s->committing, 0);
    if (settle_now_ms() - v->asked_ms < wait_ms &&
        (!absent || tally->signed_count + tally->working >= needed)) {
        settle_wait(
            s, "%s: %" PRIu32 " of %" PRIu32 " data signatures, waiting up to %" PRIu64 " s; %s",
            o->name, tally->signed_count, needed, wait_ms / 1000u, tally->why);
        return false;
    }
    (void)snprintf(v->fallback, sizeof v->fallback, "%" PRIu32 " of %" PRIu32 " signatures; %s",
                   tally->signed_count, needed, tally->why);
    if (!absent)
        settle_warn(s, NODE_T_DA_FALLBACK, "the committee has not signed: data goes to L1",
                    v->fallback);
    v->publishes = true;
    v->fallbacks++;
    return true;
}

bool settle_must_publish(struct settle *s, struct settle_offer *o,
                         const struct bft_batch_cert *cert)
{
    const struct td_addr *chain = &s->config.genesis->contract;
    struct settle_validium *v = &s->validium;
    struct node_l1_committee committee;
    if (!td_hash_eq(&v->batch_hash, &o->batch.hash)) {
        v->batch_hash = o->batch.hash;
        v->asked_ms = settle_now_ms();
        v->publishes = false;
    }
    if (v->publishes)
        return true;
    struct settle_committing *c = &s->committing;
    const struct node_l1_chunks off = second_stream(&c->chunks);
    if (off.count > 0 ? !settle_answered(s, node_l1_volition_read(&s->l1, chain, &committee))
                      : !read_committee(s, &committee))
        return false;
    if (committee.count == 0)
        return true;
    struct node_da_offer offer = {
        &o->batch, cert, off.count > 0 ? &off : &c->chunks, &committee, {{0}}};
    if (!settle_answered(s, node_l1_committee_digest(&offer.digest, &s->l1, chain, committee.number,
                                                     &o->batch.hash)))
        return false;
    const struct node_da_tally *tally = node_da_collect(v->collector, &offer);
    const uint32_t needed = node_l1_committee_quorum(&committee);
    if (tally->signed_count < needed)
        return falls_back(s, o, tally, needed);
    if (off.count > 0 && !c->attested_in_vain) {
        c->attestations = tally->cert;
        set_attesters(c, needed);
        note_signed(s, o->batch.closed.number);
        return true;
    }
    if (off.count == 0 && send_attested(s, o, cert, &tally->cert, needed))
        return false;
    struct node_da_tally refused = {.why = "L1 refuses the commit with those of the committee"};
    return falls_back(s, o, &refused, needed);
}
