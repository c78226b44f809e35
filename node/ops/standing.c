/* Era, backing, freezes and pending upgrades (struct node_l1_standing) in /status and /metrics. */
#include <inttypes.h>

#include "base/core/hex.h"
#include "node/ops/ops_internal.h"

static const char *truth(bool v)
{
    return v ? "true" : "false";
}

static void put_upgrades(struct node_ops_text *t, const struct node_l1_standing *s)
{
    char id[TD_HASH_TEXT_BYTES];
    node_ops_print(t, ",\"upgrades_complete\":%s,\"upgrades\":[", truth(s->upgrades_complete));
    for (uint32_t i = 0; i < s->upgrade_count; i++) {
        td_hash_print(id, &s->upgrades[i].id);
        node_ops_print(
            t, "%s{\"id\":\"%s\",\"ready_time\":%" PRIu64 ",\"call_count\":%" PRIu32 ",\"calls\":",
            i > 0 ? "," : "", id, s->upgrades[i].ready_time, s->upgrades[i].call_count);
        node_ops_json_string(t, s->upgrades[i].calls);
        node_ops_append(t, "}", 1);
    }
    node_ops_append(t, "]", 1);
}

void node_ops_standing_status(struct node_ops_text *t, const struct node_l1_standing *s)
{
    char held[TD_WEI_TEXT_BYTES], owed[TD_WEI_TEXT_BYTES];
    if (s == NULL) {
        node_ops_print(t, ",\"rollup\":null");
        return;
    }
    node_ops_print(t,
                   ",\"rollup\":{\"l1_block\":%" PRIu64 ",\"l1_time\":%" PRIu64 ",\"era\":%" PRIu64
                   ",\"era_closed\":%s,\"fault_freeze\":%s",
                   s->block, s->time, s->era, truth(s->era_closed), truth(s->fault_frozen));
    if (s->council_frozen_until != 0)
        node_ops_print(t, ",\"council_freeze_until\":%" PRIu64, s->council_frozen_until);
    else
        node_ops_print(t, ",\"council_freeze_until\":null");
    if (s->escape_open)
        node_ops_print(t, ",\"escape\":{\"time\":%" PRIu64 ",\"limit\":%" PRIu64 "}",
                       s->escape_time, s->escape_limit);
    else
        node_ops_print(t, ",\"escape\":null");
    td_wei_print(held, &s->bridge_balance);
    td_wei_print(owed, &s->backing_owed);
    if (s->upgraded)
        node_ops_print(t, ",\"backing\":{\"balance_wei\":\"%s\",\"unbacked_wei\":\"%s\"}", held,
                       owed);
    else
        node_ops_print(t, ",\"backing\":null");
    node_ops_print(t,
                   ",\"data\":{\"mode\":\"%s\",\"committee\":%" PRIu64 ",\"members\":%" PRIu32
                   ",\"quorum\":%" PRIu32 "},\"tee_factor\":%s",
                   s->committee != 0 ? "validium" : "rollup",
                   s->committee != 0 ? s->committee : s->volition_committee, s->committee_members,
                   s->committee_quorum, truth(s->tee_required));
    put_upgrades(t, s);
    node_ops_append(t, "}", 1);
}

static void begin_gauge(struct node_ops_text *t, const char *name, const char *help)
{
    node_ops_print(t, "# HELP tandem_%s %s\n# TYPE tandem_%s gauge\ntandem_%s ", name, help, name,
                   name);
}

static void gauge(struct node_ops_text *t, const char *name, const char *help, uint64_t value)
{
    begin_gauge(t, name, help);
    node_ops_print(t, "%" PRIu64 "\n", value);
}

void node_ops_ether(struct node_ops_text *t, const char *name, const char *help, struct td_wei wei)
{
    char whole[TD_WEI_TEXT_BYTES];
    const uint32_t low = td_wei_div_u32(&wei, 1000000000u);
    const uint32_t high = td_wei_div_u32(&wei, 1000000000u);
    td_wei_print(whole, &wei);
    begin_gauge(t, name, help);
    node_ops_print(t, "%s.%09" PRIu32 "%09" PRIu32 "\n", whole, high, low);
}

void node_ops_standing_metrics(struct node_ops_text *t, const struct node_l1_standing *s)
{
    gauge(t, "era", "The era on L1; it rises when new validators restart the chain.", s->era);
    gauge(t, "era_closed", "1: L1 takes no more batches until a new era starts.", s->era_closed);
    gauge(t, "escape_open", "1: somebody has opened an escape round.", s->escape_open);
    gauge(t, "fault_frozen", "1: a fault freeze is in force.", s->fault_frozen);
    gauge(t, "council_frozen", "1: the council has frozen settlement and payouts.",
          s->council_frozen_until != 0);
    gauge(t, "pending_upgrades", "Operations that the timelock has scheduled.", s->upgrade_count);
    if (!s->upgraded)
        return;
    gauge(t, "validium", "1: the chain's data is with a committee.", s->committee != 0);
    gauge(t, "tee_factor", "1: settlement without an attestation takes the long delay.",
          s->tee_required);
    node_ops_ether(t, "bridge_balance_ether", "This chain's ether in the bridge.",
                   s->bridge_balance);
    node_ops_ether(t, "bridge_unbacked_ether", "Genesis ether that nobody has paid in.",
                   s->backing_owed);
}
