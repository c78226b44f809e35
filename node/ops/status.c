#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "node/ops/ops_internal.h"

static void hex(struct node_ops_text *t, const uint8_t *bytes, size_t len)
{
    node_ops_append(t, "\"0x", 3);
    for (size_t i = 0; i < len; i++)
        node_ops_print(t, "%02x", bytes[i]);
    node_ops_append(t, "\"", 1);
}

static void string(struct node_ops_text *t, const char *key, const char *value)
{
    node_ops_print(t, "\"%s\":", key);
    node_ops_json_string(t, value);
}

static void validators(struct node_ops_text *t, const struct node_ops_view *v)
{
    struct node_ops_online on;
    node_ops_online(v, &on);
    node_ops_print(t,
                   ",\"quorum\":{\"online\":%" PRIu32 ",\"count\":%" PRIu32 ",\"stake\":%" PRIu64
                   ",\"needed\":%" PRIu64 ",\"single_key\":%s},\"validators\":[",
                   on.count, on.all, on.stake, v->quorum_stake, on.single_key ? "true" : "false");
    for (uint32_t i = 0; i < v->validator_count; i++) {
        const struct node_ops_validator *x = &v->validators[i];
        node_ops_print(t, "%s{\"address\":", i > 0 ? "," : "");
        hex(t, x->addr.b, sizeof x->addr.b);
        node_ops_append(t, ",", 1);
        string(t, "name", x->name);
        node_ops_print(t,
                       ",\"stake\":%" PRIu64 ",\"online\":%s,\"self\":%s,\"leader\":%s,"
                       "\"last_vote_round\":%" PRIu64 ",\"rtt_us\":%" PRIu64
                       ",\"evidence\":%" PRIu32 ",\"blocks_proposed\":%" PRIu64
                       ",\"missed_slots\":%" PRIu64 "}",
                       x->stake, x->online ? "true" : "false", x->self ? "true" : "false",
                       i == v->core.leader ? "true" : "false", x->last_vote_round,
                       x->rtt_ns / 1000u, x->evidence, x->blocks_proposed, x->missed_slots);
    }
    node_ops_append(t, "]", 1);
}

static void peers(struct node_ops_text *t, const struct node_ops_view *v)
{
    static const struct td_addr none;
    node_ops_print(t, ",\"peers\":[");
    for (uint32_t i = 0; i < v->peer_count; i++) {
        const struct node_ops_peer *p = &v->peers[i];
        node_ops_print(t, "%s{", i > 0 ? "," : "");
        string(t, "host", p->host);
        node_ops_print(t, ",\"port\":%u,\"validator\":", p->port);
        if (td_addr_eq(&p->validator, &none))
            node_ops_append(t, "null", 4);
        else
            hex(t, p->validator.b, sizeof p->validator.b);
        node_ops_print(t,
                       ",\"dir\":\"%s\",\"up_ms\":%" PRIu64 ",\"rtt_us\":%" PRIu64
                       ",\"bytes_in\":%" PRIu64 ",\"bytes_out\":%" PRIu64 ",\"score\":%" PRId32 "}",
                       p->outgoing ? "out" : "in", p->since_ns / 1000000u, p->rtt_ns / 1000u,
                       p->bytes_in, p->bytes_out, p->score);
    }
    node_ops_append(t, "]", 1);
}

static void blocks(struct node_ops_text *t, const struct node_ops_view *v)
{
    node_ops_print(t, ",\"blocks\":[");
    for (uint32_t i = 0; i < v->block_count; i++) {
        const struct node_ops_block *b = &v->blocks[i];
        node_ops_print(t,
                       "%s{\"height\":%" PRIu64 ",\"round\":%" PRIu64 ",\"age_ms\":%" PRIu64
                       ",\"txs\":%" PRIu32 ",\"gas_used\":%" PRIu64 ",\"hash\":",
                       i > 0 ? "," : "", b->height, b->round, b->age_ns / 1000000u, b->txs,
                       b->gas_used);
        hex(t, b->hash.b, sizeof b->hash.b);
        node_ops_append(t, ",", 1);
        string(t, "leader", b->leader);
        node_ops_append(t, "}", 1);
    }
    node_ops_append(t, "]", 1);
}

static void faults(struct node_ops_text *t, const struct node_ops_view *v)
{
    bool first = true;
    node_ops_print(t, ",\"faults\":{");
    for (uint32_t i = 0; i < v->faults.count; i++) {
        if (v->faults.items[i].value == 0)
            continue;
        node_ops_print(t, "%s", first ? "" : ",");
        node_ops_json_string(t, v->faults.items[i].label);
        node_ops_print(t, ":%" PRIu64, v->faults.items[i].value);
        first = false;
    }
    node_ops_append(t, "}", 1);
}

static void health(struct node_ops_text *t, const struct node_ops_view *v)
{
    struct node_component_health c[NODE_COMPONENT_COUNT];
    enum node_health worst = node_ops_health(v, c);
    node_ops_print(t, ",\"health\":\"%s\",\"affected\":[", node_health_text(worst));
    bool first = true;
    for (uint32_t i = 0; i < NODE_COMPONENT_COUNT; i++) {
        if (c[i].health == NODE_READY)
            continue;
        node_ops_print(t, "%s{\"component\":\"%s\",\"health\":\"%s\",", first ? "" : ",",
                       node_component_text((enum node_component)i), node_health_text(c[i].health));
        string(t, "reason", c[i].reason);
        node_ops_append(t, "}", 1);
        first = false;
    }
    node_ops_append(t, "]", 1);
}

static void protocol(struct node_ops_text *t, const struct node_ops_view *v)
{
    node_ops_print(t, ",\"protocol\":{\"version\":%" PRIu32 ",\"ready\":%s,", v->core.version,
                   v->upgrade == NODE_UPGRADE_READY ? "true" : "false");
    string(t, "waits", node_upgrade_text(v->upgrade));
    node_ops_append(t, "}", 1);
}

static void list(struct node_ops_text *t, const char *key, const char *json)
{
    const char *text = json[0] != '\0' ? json : "[]";
    node_ops_print(t, ",\"%s\":", key);
    node_ops_append(t, text, strlen(text));
}

static void origin(struct node_ops_text *t, const struct node_ops_view *v)
{
    if (v->has_l1)
        node_ops_print(t, ",\"l1_origin\":{\"block\":%" PRIu64 ",\"age_ms\":%" PRIu64 "}",
                       v->origin, v->origin_age_ms);
    else
        node_ops_print(t, ",\"l1_origin\":null");
}

static void reading(struct node_ops_text *t, const struct node_l1_reading *r)
{
    if (r == NULL) {
        node_ops_print(t, ",\"l1_reader\":null");
        return;
    }
    node_ops_print(t,
                   ",\"l1_reader\":{\"block\":%" PRIu64 ",\"block_time\":%" PRIu64
                   ",\"missing_requests\":%" PRIu64 ",",
                   r->block, r->block_time, r->missing);
    string(t, "cause", r->cause);
    node_ops_append(t, ",", 1);
    string(t, "problem", r->cause != NULL ? r->problem : NULL);
    node_ops_print(t, ",\"endpoints\":[");
    for (uint32_t i = 0; i < r->endpoint_count; i++) {
        node_ops_print(t, "%s{", i > 0 ? "," : "");
        string(t, "name", r->endpoints[i].name);
        node_ops_append(t, ",", 1);
        string(t, "state", r->endpoints[i].cause != NULL ? r->endpoints[i].cause : "ok");
        node_ops_print(t, ",\"requests\":%" PRIu64 "}", r->endpoints[i].requests);
    }
    node_ops_append(t, "]}", 2);
}

static void account(struct node_ops_text *t, const struct node_ops_l1 *l1)
{
    if (l1 != NULL && l1->balance_known)
        node_ops_print(t, ",\"balance_gwei\":%" PRIu64 ",", l1->balance_gwei);
    else
        node_ops_print(t, ",\"balance_gwei\":null,");
    string(t, "rejection", l1 != NULL ? l1->rejection : NULL);
}

static void refunds(struct node_ops_text *t, const struct node_money *m)
{
    char uncovered[TD_WEI_TEXT_BYTES], credit[TD_WEI_TEXT_BYTES];
    if (!m->has_refunds)
        return;
    td_wei_print(uncovered, &m->uncovered);
    td_wei_print(credit, &m->credit);
    node_ops_print(t, ",\"refunds\":{\"uncovered\":\"%s\",\"credit\":\"%s\",", uncovered, credit);
    string(t, "problem", m->not_refunded[0] != '\0' ? m->not_refunded : NULL);
    node_ops_append(t, "}", 1);
}

static void settling(struct node_ops_text *t, const struct node_ops_view *v)
{
    const struct node_ops_settling *s = v->settling;
    if (s == NULL) {
        node_ops_print(t, ",\"l1\":null");
        return;
    }
    node_ops_print(t, ",\"l1\":{\"contract\":");
    hex(t, s->contract.b, sizeof s->contract.b);
    node_ops_print(t,
                   ",\"committed\":%" PRIu64 ",\"proven\":%" PRIu64 ",\"final_block\":%" PRIu64
                   ",\"final_state\":",
                   s->committed, s->proven, s->final_block);
    hex(t, s->final_state.b, sizeof s->final_state.b);
    node_ops_print(t, ",\"unproven_units\":%" PRIu64 ",\"mock_proofs\":%s",
                   v->backlog.unproven_units, s->mock_proofs ? "true" : "false");
    node_ops_print(t, ",\"age_ms\":%" PRIu64, s->age_ms);
    node_ops_lag_status(t, s);
    account(t, v->l1);
    refunds(t, &s->money);
    list(t, "transactions", s->transactions);
    list(t, "spent", s->spent);
    node_ops_append(t, ",", 1);
    string(t, "waits", s->waits[0] != '\0' ? s->waits : NULL);
    if (s->proving) {
        node_ops_print(t, ",\"proving\":{");
        string(t, "stage", s->stage);
        list(t, "stages", s->stages);
        node_ops_print(t, ",\"segments\":{\"done\":%" PRIu64 ",\"total\":%" PRIu64 "}",
                       s->segments_done, s->segments);
        node_ops_print(t, ",\"percent\":%.0f,\"seconds_left\":%" PRId64 "}}", 100 * s->part,
                       s->seconds_left);
    } else {
        node_ops_print(t, ",\"proving\":null}");
    }
}

static void backlog(struct node_ops_text *t, const struct node_backlog *b)
{
    if (!b->known) {
        node_ops_print(t, ",\"backlog\":null");
        return;
    }
    node_ops_print(
        t, ",\"backlog\":{\"units\":%" PRIu64 ",\"bound\":%" PRIu64 ",\"capacity\":%" PRIu64 ",",
        b->units, b->bound, b->capacity);
    node_ops_print(t, "\"tip_wei\":%" PRIu64 ",", b->tip);
    string(t, "waits", b->state == NODE_BACKLOG_OPEN ? NULL : node_backlog_text(b->state));
    node_ops_append(t, "}", 1);
}

static void envelopes(struct node_ops_text *t, const struct node_envelopes *e)
{
    static const char *const KEY[] = {[NODE_OWN_KEY_WAITING] = "waiting",
                                      [NODE_OWN_KEY_REGISTERED] = "registered",
                                      [NODE_OWN_KEY_DIFFERS] = "differs",
                                      [NODE_OWN_KEY_UNREADABLE] = "unusable"};
    node_ops_print(t, ",\"envelopes\":{\"offered\":%s,",
                   e->offer == NODE_OFFER_OPEN ? "true" : "false");
    string(t, "state", node_offer_text(e->offer));
    node_ops_print(t,
                   ",\"due\":%" PRIu32 ",\"opened\":%" PRIu64 ",\"void\":%" PRIu64
                   ",\"lapsed\":%" PRIu64 ",\"keyed_stake\":%" PRIu64 ",",
                   e->due, e->opened, e->voided, e->lapsed, e->keyed_stake);
    string(t, "key", KEY[e->key]);
    if (td_addr_is_zero(&e->payer)) {
        node_ops_print(t, ",\"payer\":null}");
        return;
    }
    node_ops_print(t, ",\"payer\":{\"address\":");
    hex(t, e->payer.b, sizeof e->payer.b);
    node_ops_print(t, ",\"held\":%" PRIu32 ",\"dropped\":%" PRIu64 "}}", e->held, e->dropped);
}

void node_ops_status(struct node_ops_text *t, const struct node_ops_view *v)
{
    char cause[NODE_REASON_BYTES];
    bool stopped = node_ops_cause(v, cause);
    node_ops_append(t, "{", 1);
    string(t, "name", v->name);
    node_ops_append(t, ",", 1);
    string(t, "role", v->role);
    node_ops_append(t, ",", 1);
    string(t, "version", v->version);
    node_ops_append(t, ",", 1);
    string(t, "commit", v->commit);
    node_ops_print(t,
                   ",\"chain_id\":%" PRIu64 ",\"uptime_ms\":%" PRIu64
                   ",\"block_interval_ms\":%" PRIu64 ",\"mode\":\"%s\",\"syncing\":%s",
                   v->chain_id, v->uptime_ns / 1000000u, v->block_interval_ns / 1000000u,
                   node_ops_mode(v->core.mode), v->sync != NODE_SYNC_CURRENT ? "true" : "false");
    node_ops_print(t,
                   ",\"epoch\":%" PRIu64 ",\"round\":%" PRIu64 ",\"latest\":%" PRIu64
                   ",\"safe\":%" PRIu64 ",\"finalized\":%" PRIu64 ",\"final\":%" PRIu64
                   ",\"highest_known\":%" PRIu64 ",\"head_age_ms\":%" PRIu64,
                   v->core.epoch, v->core.round, v->latest, v->safe, v->finalized,
                   v->core.final_height, v->highest_known, v->head_age_ns / 1000000u);
    node_ops_print(t, ",\"oldest\":%" PRIu64, v->oldest);
    if (v->index.on)
        node_ops_print(t, ",\"address_index\":{\"first\":%" PRIu64 ",\"last\":%" PRIu64 "}",
                       v->index.first, v->index.last);
    if (v->prune_held != NULL)
        node_ops_print(t, ",\"prune_held\":\"%s\"", v->prune_held);
    node_ops_print(
        t,
        ",\"rounds_by_certificate\":%" PRIu64 ",\"rounds_by_timeout\":%" PRIu64
        ",\"mempool\":{\"txs\":%" PRIu32 ",\"executable\":%" PRIu32 ",\"queued\":%" PRIu32
        ",\"held\":%" PRIu32 ",\"bytes\":%" PRIu64 ",\"max_txs\":%" PRIu32 "},",
        v->core.rounds_entered_qc, v->core.rounds_entered_tc, v->mempool.txs, v->mempool.executable,
        v->mempool.queued, v->mempool.held, v->mempool.bytes, v->mempool_max_txs);
    node_ops_print(t, "\"ordering\":\"%s\",", v->by_arrival ? "arrival" : "tip");
    string(t, "cause", stopped ? cause : NULL);
    node_ops_append(t, ",", 1);
    string(t, "stopped", stopped ? node_ops_what_stopped(v) : NULL);
    protocol(t, v);
    health(t, v);
    node_ops_duty_status(t, v);
    validators(t, v);
    peers(t, v);
    blocks(t, v);
    faults(t, v);
    origin(t, v);
    reading(t, v->reading);
    settling(t, v);
    backlog(t, &v->backlog);
    envelopes(t, &v->envelopes);
    node_ops_standing_status(t, v->standing);
    node_ops_append(t, "}\n", 2);
}
