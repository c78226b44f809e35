/* L1: its endpoints, and the account that pays there. */
#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "chain/genesis/capacity.h"
#include "cli/doctor/doctor_internal.h"
#include "cli/verify/probe.h"
#include "cli/verify/verify.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "home/assets.h"
#include "home/l1_client.h"
#include "l1/calls/committee.h"

#define GWEI 1000000000u
#define LARGE_TX_GAS 16000000u /* two pieces of a batch's data */
#define HISTORY_PAGES 64u      /* of events; `tandem l1 verify` reads more */

/* False: there is none, or it does not open. */
static bool open_account(struct doctor *d, struct td_addr *account)
{
    struct td_secp_key secret;
    if (doctor_option(d, NODE_OPT_L1_KEYSTORE)[0] == '\0') {
        if (d->validator && doctor_has_l1(d))
            doctor_say(d, "L1 account", DOCTOR_WARN,
                       "none in l1.keystore, so `tandem settle` sends nothing: tandem init "
                       "--validator makes one");
        return false;
    }
    if (doctor_option(d, NODE_OPT_L1_PASSWORD_FILE)[0] == '\0' &&
        doctor_option(d, NODE_OPT_SIGNER_PASSWORD_FILE)[0] == '\0') {
        doctor_say(d, "L1 account", d->running ? DOCTOR_WARN : DOCTOR_FAIL,
                   "no password file opens l1.keystore: set l1.password_file");
        return false;
    }
    const bool opened =
        doctor_result(d, "L1 account", node_l1_secret(&d->cli, d->err, NULL, &secret));
    if (opened)
        *account = node_key_account(&secret);
    td_secp_key_reset(&secret);
    return opened;
}

/* Of the newest block: money that has just been sent counts. */
static void check_balance(struct doctor *d, struct l1_rpc *rpc, const struct td_addr *account)
{
    char addr[TD_ADDR_TEXT_BYTES], has[NODE_AMOUNT_TEXT_BYTES], needs[NODE_AMOUNT_TEXT_BYTES];
    struct l1_head head;
    struct td_wei balance;
    struct td_wei least =
        td_wei_of_u64((uint64_t)node_config_number(&d->cli.config, NODE_OPT_L1_MAX_FEE));
    td_addr_print(addr, account);
    if (l1_rpc_head(rpc, L1_LATEST, &head) != TD_OK ||
        l1_rpc_balance(rpc, account, &head, &balance) != TD_OK) {
        doctor_say(d, "L1 account", DOCTOR_FAIL, "%s: %s", addr, l1_rpc_why(rpc));
        return;
    }
    TD_ASSERT(td_wei_mul_u64(&least, &least, LARGE_TX_GAS, 0) == TD_OK);
    const bool enough = td_wei_cmp(&balance, &least) >= 0;
    node_amount_print(has, &balance);
    node_amount_print(needs, &least);
    (void)td_wei_div_u32(&balance, GWEI);
    if (d->cli.json) /* programs read the number from this text */
        snprintf(has, sizeof has, "%" PRIu64 " gwei",
                 td_wei_is_u64(&balance) ? balance.limb[0] : UINT64_MAX);
    doctor_say(d, "L1 account", enough ? DOCTOR_PASS : DOCTOR_FAIL, "%s has %s%s%s", addr, has,
               enough ? ""
                      : ": too little for a large transaction at l1.max_fee_gwei, which needs ",
               enough ? "" : needs);
}

/* Whether a quorum answers, for the genesis' L1 as it is now. */
static bool check_quorum(struct doctor *d, struct l1_rpc *rpc)
{
    struct l1_head head;
    uint64_t id;
    if (l1_rpc_chain_id(rpc, &id) != TD_OK) {
        doctor_say(d, "L1", DOCTOR_FAIL, "%s", l1_rpc_why(rpc));
        return false;
    }
    if (d->genesis != NULL && d->genesis->l1_chain_id != id) {
        doctor_say(d, "L1", DOCTOR_FAIL,
                   "[l1] endpoints are of chain %" PRIu64 ", genesis wants %" PRIu64, id,
                   d->genesis->l1_chain_id);
        return false;
    }
    if (l1_rpc_head(rpc, L1_LATEST, &head) != TD_OK || l1_rpc_behind(rpc) != NULL ||
        l1_rpc_head(rpc, L1_FINALIZED, &head) != TD_OK) {
        doctor_say(d, "L1", DOCTOR_FAIL, "%s",
                   l1_rpc_behind(rpc) != NULL ? l1_rpc_behind(rpc) : l1_rpc_why(rpc));
        return false;
    }
    doctor_say(d, "L1", DOCTOR_PASS, "chain %" PRIu64 ", block %" PRIu64 " is finalized", id,
               head.number);
    return true;
}

static void report_probed(void *d, bool ok, const char *text)
{
    doctor_say(d, "L1 endpoint", ok ? DOCTOR_PASS : DOCTOR_FAIL, "%s", text);
}

static void warn_probed(void *d, const char *text)
{
    doctor_say(d, "L1 endpoint", DOCTOR_WARN, "%s", text);
}

/* Without a genesis an operator is choosing an endpoint, for any role. */
static void probe_endpoints(struct doctor *d, const struct l1_freshness *freshness)
{
    struct node_l1_probe probe = {.config = &d->cli.config,
                                  .sends = d->genesis == NULL ||
                                           doctor_option(d, NODE_OPT_L1_KEYSTORE)[0] != '\0',
                                  .freshness = freshness,
                                  .report = report_probed,
                                  .warn = warn_probed,
                                  .ctx = d};
    if (d->genesis != NULL) {
        probe.chain_id = d->genesis->l1_chain_id;
        probe.contract = d->genesis->contract;
    }
    node_l1_probe(&probe);
}

/* Returns what check_quorum does. */
static bool check_endpoints(struct doctor *d, struct l1_rpc *rpc)
{
    struct l1_endpoint endpoints[L1_ENDPOINTS_MAX];
    const bool needed = d->genesis == NULL || doctor_has_l1(d);
    l1_rpc_freshness(rpc)->enabled = needed;
    l1_rpc_freshness(rpc)->warn = NULL;
    const struct l1_freshness rules = *l1_rpc_freshness(rpc);
    const bool answers = check_quorum(d, rpc);
    if (needed) {
        probe_endpoints(d, &rules);
        return answers;
    }
    warn_probed(d,
                "state, logs and sending were not tested, since this chain has no contract on L1");
    const uint32_t count = l1_rpc_endpoints(rpc, endpoints);
    for (uint32_t i = 0; i < count; i++)
        if (endpoints[i].why[0] != '\0')
            doctor_say(d, "L1 endpoint", DOCTOR_FAIL, "%s: %s", endpoints[i].name,
                       endpoints[i].why);
    return answers;
}

static void report_verified(void *d, const char *check, enum node_l1_verdict verdict,
                            const char *text)
{
    /* A node works without backing, and its operator need not be the one who pays. */
    if (verdict == NODE_L1_FAILED && strcmp(check, "backing") == 0)
        verdict = NODE_L1_NOTICE;
    doctor_say(d, "L1 contracts",
               verdict == NODE_L1_FAILED   ? DOCTOR_FAIL
               : verdict == NODE_L1_NOTICE ? DOCTOR_WARN
                                           : DOCTOR_PASS,
               "%s: %s", check, text);
}

/* What `tandem l1 verify` checks.  Other checks say when the chain is not there.
 */
static void check_contracts(struct doctor *d, struct l1_rpc *rpc)
{
    char contracts[NODE_PATH_BYTES];
    struct node_l1_at at = {.rpc = rpc};
    struct abi_status status;
    struct node_l1_addresses found;
    struct l1_keys keys = {.encoded.len = 0};
    if (l1_rpc_head(rpc, L1_LATEST, &at.head) != TD_OK ||
        node_l1_read_status(&at, &d->genesis->contract, &status) != TD_OK || status.epochs == 0)
        return;
    if (!node_asset_find(contracts, NODE_ASSET_IMAGE, "tandem-guest.elf") ||
        !node_asset_find(contracts, NODE_ASSET_CONTRACTS, NULL)) {
        doctor_say(d, "L1 contracts", DOCTOR_WARN, "not verified, since %.200s is missing",
                   contracts);
        return;
    }
    const struct node_l1_verify config = {.rpc = rpc,
                                          .genesis = d->genesis,
                                          .keys = &keys,
                                          .contracts = contracts,
                                          .cli = &d->cli,
                                          .pages = HISTORY_PAGES,
                                          .report = report_verified,
                                          .ctx = d};
    if (doctor_result(d, "L1 contracts", l1_keys_init_quietly(&keys, &d->cli, d->err))) {
        const enum td_error err = node_l1_verify(&config, &found);
        if (err != TD_OK && err != TD_E_MALFORMED)
            doctor_say(d, "L1 contracts", DOCTOR_WARN, "not all verified: %s",
                       err == TD_E_NOMEM ? td_error_text(err) : l1_rpc_why(rpc));
    }
    l1_keys_free(&keys);
}

/* Other checks say when L1 does not answer. */
static void check_committee(struct doctor *d, struct l1_rpc *rpc)
{
    struct node_l1_at at = {.rpc = rpc};
    struct node_l1_committee committee;
    const uint32_t named = node_config_count(&d->cli.config, NODE_OPT_DA_MEMBERS);
    if (l1_rpc_head(rpc, L1_LATEST, &at.head) != TD_OK ||
        node_l1_any_committee_read(&at, &d->genesis->contract, &committee) != TD_OK ||
        committee.count == 0 || named >= node_l1_committee_quorum(&committee))
        return;
    doctor_say(d, "committee", DOCTOR_WARN,
               "da.members %s, and %" PRIu32 " members must sign: `tandem settle` will pay to "
               "publish on L1; add the members' URLs",
               named == 0 ? "is empty" : "is too short", node_l1_committee_quorum(&committee));
}

/* No other validator would refuse what its endpoints say, or know what it has signed. */
static void check_sole(struct doctor *d)
{
    const struct node_genesis_validator *self = node_genesis_validator(d->genesis, &d->key.addr);
    const int64_t quorum = node_config_number(&d->cli.config, NODE_OPT_L1_QUORUM);
    const bool sole = d->genesis->profile == NODE_PROFILE_SINGLE ||
                      (self != NULL && self->member.stake >= d->genesis->set.quorum);
    if (sole && doctor_has_l1(d) &&
        (quorum == 1 || node_config_count(&d->cli.config, NODE_OPT_L1_ENDPOINTS) == 1))
        doctor_say(d, "L1 quorum", DOCTOR_WARN,
                   "one endpoint alone can make this sole sequencer sign a false deposit, which L1 "
                   "never takes: name three in l1.endpoints, and leave l1.quorum at 0");
    if (sole && node_config_count(&d->cli.config, NODE_OPT_SEQUENCER_FOLLOWERS) == 0)
        doctor_say(d, "followers", DOCTOR_FAIL,
                   "sequencer.followers is empty, so this sole sequencer does not sign; see "
                   "docs/operate/sequencer.md");
}

/* `rpc` is NULL if L1 does not answer, which other checks say. */
static void check_bound(struct doctor *d, struct l1_rpc *rpc)
{
    const uint64_t limit = node_capacity_limit(&d->cli.config);
    uint64_t capacity = d->genesis->proving_capacity;
    struct node_l1_at at = {.rpc = rpc};
    if (rpc != NULL && (l1_rpc_head(rpc, L1_LATEST, &at.head) != TD_OK ||
                        node_l1_read_capacity(&at, &d->genesis->contract, &capacity) != TD_OK))
        return;
    if (capacity == 0 && (limit == 0 || limit == NODE_LAG_UNITS_UNSET))
        doctor_say(
            d, "capacity", DOCTOR_WARN,
            "the chain has none, so one leader can outrun the provers and drop final blocks: "
            "set prover.max_lag_units to six hours of their work (docs/operate/capacity.md)");
    else
        doctor_say(d, "capacity", DOCTOR_PASS,
                   "transactions wait above %" PRIu64 " unproven native units",
                   node_capacity_bound(capacity, limit));
}

void doctor_check_l1(struct doctor *d)
{
    struct l1_rpc *rpc = NULL;
    struct td_addr account;
    bool answers = false;
    if (node_config_count(&d->cli.config, NODE_OPT_L1_ENDPOINTS) == 0) {
        if (doctor_has_l1(d) && !d->validator) /* for a validator it is a rule of the options */
            doctor_say(d, "L1", DOCTOR_WARN,
                       "no endpoint in l1.endpoints: `safe` and `finalized` will not advance");
    } else if (doctor_result(d, "L1", node_l1_connect(&d->cli, d->err, NULL, &rpc))) {
        answers = check_endpoints(d, rpc);
    }
    doctor_check_blobs(d, answers ? rpc : NULL);
    if (answers && doctor_has_l1(d))
        check_contracts(d, rpc);
    if (answers && doctor_has_l1(d) && d->validator)
        check_committee(d, rpc);
    if (d->genesis != NULL && !d->genesis->development && d->has_key)
        check_sole(d);
    if (doctor_has_l1(d) && !d->genesis->development && d->validator)
        check_bound(d, answers ? rpc : NULL);
    if (open_account(d, &account) && answers) {
        check_balance(d, rpc, &account);
        doctor_check_outbox_l1(d, rpc, &account);
    }
    l1_rpc_free(rpc);
}
