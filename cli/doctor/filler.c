/* What `tandem fill` keeps in a home: its offers, its fills, and its account.  The home names no
 * node of a chain, so only the balance on L1 is read. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "cli/doctor/doctor_internal.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "home/l1_client.h"
#include "services/filler/offers.h"
#include "services/filler/store.h"

struct fills {
    uint32_t count, overdue;
    struct td_addr account; /* zero: unknown */
};

static bool has_file(const struct doctor *d, const char *name)
{
    char path[NODE_PATH_BYTES];
    node_cli_home_path(path, &d->cli, name);
    return access(path, F_OK) == 0;
}

bool doctor_has_filler(const struct doctor *d)
{
    return has_file(d, "offers.toml") || has_file(d, "fill");
}

/* False: the home has none that load. */
static bool check_offers(struct doctor *d, struct filler_offers *offers)
{
    if (!has_file(d, "offers.toml")) {
        doctor_say(d, "offers", DOCTOR_WARN, "not checked, since the home has no offers.toml");
        return false;
    }
    if (!doctor_result(d, "offers", filler_offers_load(offers, &d->cli, d->err, NULL)))
        return false;
    doctor_say(d, "offers", offers->count > 0 ? DOCTOR_PASS : DOCTOR_WARN, "%" PRIu32 " in %s",
               offers->count, offers->path);
    for (uint32_t i = 0; i < offers->count; i++) {
        char doubt[FILLER_DOUBT_BYTES];
        if (filler_offer_doubt(doubt, offers, i))
            doctor_say(d, "offers", DOCTOR_WARN, "%s", doubt);
    }
    return true;
}

static int count_fill(void *ctx, const struct filler_fill *fill, const struct td_addr *account)
{
    struct fills *fills = ctx;
    fills->count++;
    fills->overdue +=
        fill->failed_s == 0 && (uint64_t)time(NULL) > fill->stored_s + FILLER_OVERDUE_S ? 1 : 0;
    fills->account = *account;
    return NODE_EXIT_OK;
}

static void check_fills(struct doctor *d, struct fills *fills)
{
    struct filler_store store;
    filler_store_init(&store, &d->cli);
    if (doctor_result(d, "fills", filler_store_each(&store, &d->cli, d->err, count_fill, fills)))
        doctor_say(d, "fills", fills->overdue > 0 ? DOCTOR_WARN : DOCTOR_PASS,
                   "%" PRIu32 " are stored, %" PRIu32 " of them for over two days", fills->count,
                   fills->overdue);
}

/* A filler without offers to L1 sends nothing there. */
static void check_ether(struct doctor *d, const struct filler_offers *offers,
                        const struct td_addr *account, struct l1_rpc *rpc)
{
    char address[TD_ADDR_TEXT_BYTES], has[NODE_AMOUNT_TEXT_BYTES], lends[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei balance, limits = {{0}};
    struct l1_head head;
    uint64_t l1_id;
    bool sends = false;
    td_addr_print(address, account);
    if (l1_rpc_chain_id(rpc, &l1_id) != TD_OK || l1_rpc_head(rpc, L1_LATEST, &head) != TD_OK ||
        l1_rpc_balance(rpc, account, &head, &balance) != TD_OK) {
        doctor_say(d, "filler on L1", DOCTOR_FAIL, "%s: %s", address, l1_rpc_why(rpc));
        return;
    }
    for (uint32_t i = 0; i < offers->count; i++) {
        const struct filler_offer *offer = &offers->list[i].terms;
        if (offer->destination != 0 && offer->destination != l1_id)
            continue;
        sends = true;
        if (td_addr_is_zero(&offer->token) && td_wei_add(&limits, &limits, &offer->limit) != TD_OK)
            limits = offer->limit;
    }
    node_amount_print(has, &balance);
    node_amount_print(lends, &limits);
    doctor_say(d, "filler on L1",
               sends && td_wei_is_zero(&balance)   ? DOCTOR_FAIL
               : td_wei_cmp(&balance, &limits) < 0 ? DOCTOR_WARN
                                                   : DOCTOR_PASS,
               "%s has %s, for gas and for withdrawals of up to %s", address, has, lends);
}

void doctor_check_filler(struct doctor *d)
{
    char path[NODE_PATH_BYTES];
    struct fills fills = {.count = 0};
    struct node_key_file key;
    struct l1_rpc *rpc = NULL;
    struct filler_offers *offers = malloc(sizeof *offers);
    TD_ASSERT(offers != NULL);
    const bool loaded = check_offers(d, offers);
    check_fills(d, &fills);
    doctor_check_outboxes(d, "fill");
    node_cli_home_path(path, &d->cli, "fill.json");
    node_home_key_look(&key, path);
    const struct td_addr *account = key.readable ? &key.addr : &fills.account;
    if (key.readable && fills.count > 0 && !td_addr_eq(&key.addr, &fills.account))
        doctor_say(d, "filler on L1", DOCTOR_FAIL, "the fills are of another account than %s",
                   path);
    else if (td_addr_is_zero(account) ||
             node_config_count(&d->cli.config, NODE_OPT_L1_ENDPOINTS) == 0)
        doctor_say(d, "filler on L1", DOCTOR_WARN, "its ether is not checked, since %s",
                   td_addr_is_zero(account) ? "the home has no keystore fill.json"
                                            : "no endpoint is named");
    else if (loaded && doctor_result(d, "L1", node_l1_connect(&d->cli, d->err, NULL, &rpc)))
        check_ether(d, offers, account, rpc);
    l1_rpc_free(rpc);
    free(offers);
}
