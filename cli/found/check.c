#include "cli/found/check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/escape.h"
#include "chain/genesis/commitment.h"
#include "chain/genesis/reserved.h"
#include "cli/found/registration.h"
#include "common/codes.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "l1/deploy/factory.h"

/* ---- findings */

static void review_deployment(const struct node_genesis *g, struct node_genesis_report *r)
{
    char text[TD_ADDR_TEXT_BYTES];
    if (!td_addr_is_zero(&g->factory))
        node_l1_factory_review(g, r);
    if (td_addr_is_zero(&g->deployer))
        return;
    const struct td_addr contract = node_l1_chain_address(g);
    td_addr_print(text, &contract);
    if (!td_addr_eq(&contract, &g->contract))
        node_genesis_note(r, NODE_FINDING_UNDEPLOYABLE,
                          "l1.contract: l1.deployer would create the contract at %s", text);
    bool any_dialable = g->validator_count < 2;
    for (uint32_t i = 0; i < g->validator_count; i++) {
        const struct node_genesis_validator *v = &g->validators[i];
        any_dialable = any_dialable || node_genesis_dialable(v);
        td_addr_print(text, &v->member.addr);
        if (td_addr_is_zero(&v->owner))
            node_genesis_note(r, NODE_FINDING_WARNING,
                              "validators: %s has no owner, so `%s` needs its line "
                              "from `tandem l1 register`",
                              text, node_l1_deploy_command(g));
        else if (!node_registration_consents(g, v))
            node_genesis_note(r, NODE_FINDING_UNDEPLOYABLE,
                              "validators: the registration of %s is not for this owner, "
                              "l1.deployer and l1.chainId",
                              text);
    }
    if (!any_dialable)
        node_genesis_note(r, NODE_FINDING_WARNING,
                          "validators: none has an address, so each node needs p2p.peers or "
                          "p2p.seeds");
}

void node_checked_review_stakes(struct node_checked *c)
{
    const struct node_genesis *g = &c->genesis;
    char text[TD_ADDR_TEXT_BYTES];
    /* Below four validators, one has a third whatever the stakes are. */
    if (c->report.err != TD_OK || g->validator_count < NODE_GENESIS_L1_VALIDATORS_MIN)
        return;
    for (uint32_t i = 0; i < g->validator_count; i++) {
        const struct bft_validator *m = &g->validators[i].member;
        if (3u * m->stake < g->set.total)
            continue;
        td_addr_print(text, &m->addr);
        node_genesis_note(&c->report, NODE_FINDING_WARNING,
                          "validators: %s has %" PRIu64 " of the total weight of %" PRIu64
                          ", a third or more, so the chain stops whenever it does",
                          text, m->stake, g->set.total);
    }
}

struct node_checked *node_checked_read(const char *path, unsigned flags)
{
    struct node_checked *c = malloc(sizeof *c);
    TD_ASSERT(c != NULL);
    if (node_genesis_read(&c->genesis, &c->report, path, flags) == TD_OK)
        review_deployment(&c->genesis, &c->report);
    return c;
}

void node_checked_complete(struct node_checked *c, const struct node_cli *cli)
{
    char cache[NODE_PATH_BYTES];
    node_cli_home_path(cache, cli, NODE_COMMITMENT_FILE);
    if (c->report.err == TD_OK)
        node_genesis_complete(&c->genesis, &c->report, cache);
}

void node_checked_free(struct node_checked *c)
{
    if (c != NULL)
        node_genesis_free(&c->genesis);
    free(c);
}

int node_checked_print(const struct node_checked *c, FILE *err, const char *name,
                       enum node_finding_level fatal)
{
    if (node_genesis_report_print(&c->report, err, name, fatal) == 0)
        return NODE_EXIT_OK;
    return c->report.err == TD_E_NOTFOUND ? NODE_EXIT_NO_INPUT
           : c->report.err == TD_E_IO     ? NODE_EXIT_IO
                                          : NODE_EXIT_CONFIG;
}

bool node_genesis_is_draft(const struct node_genesis *g)
{
    return g->validator_count <
           (td_addr_is_zero(&g->deployer) ? 1u : node_genesis_validators_min(g));
}

int node_genesis_deployable(const struct node_genesis *g, FILE *err, const char *name)
{
    struct node_genesis_report *r = malloc(sizeof *r);
    TD_ASSERT(r != NULL);
    *r = *g->findings;
    review_deployment(g, r);
    if (td_addr_is_zero(&g->contract))
        node_genesis_note(r, NODE_FINDING_UNDEPLOYABLE,
                          "l1.contract: is zero, so this chain has no L1");
    const bool possible = r->count[NODE_FINDING_UNDEPLOYABLE] == 0;
    /* A chain that runs already must be able to reach L1, unsafe or not. */
    (void)node_genesis_report_print(r, err, name,
                                    possible ? NODE_FINDING_INVALID : NODE_FINDING_UNDEPLOYABLE);
    free(r);
    return possible ? NODE_EXIT_OK : NODE_EXIT_CONFIG;
}

void node_genesis_log(const struct node_genesis *g, struct td_log *log)
{
    for (uint32_t level = NODE_FINDING_UNSAFE; level < NODE_FINDING_LEVELS; level++) {
        for (uint32_t i = 0; i < node_genesis_kept(g->findings, level); i++) {
            const struct td_log_field fields[] = {
                TD_LOG_STR("finding", g->findings->text[level][i])};
            td_log_put(log,
                       &(struct td_log_event){.level = TD_LOG_WARN,
                                              .mod = "genesis",
                                              .msg = "the genesis file has a flaw",
                                              .code = NODE_T_GENESIS_FLAW,
                                              .hint = "do not edit it: the chain runs on as it is",
                                              .fields = fields,
                                              .field_count = 1});
        }
    }
}

/* ---- description */

static void put_piece(void *out, const char *bytes, size_t len)
{
    fwrite(bytes, 1, len, out);
}

static struct td_wei supply_of(const struct node_genesis *g)
{
    struct td_wei sum = td_wei_of_u64(0), balance;
    for (uint32_t i = 0; i < g->account_count; i++) {
        memcpy(balance.limb, g->accounts[i].balance.w, sizeof balance.limb);
        TD_ASSERT(td_wei_add(&sum, &sum, &balance) == TD_OK); /* each is below 2^128 */
    }
    return sum;
}

/* Those that the founders chose. */
static uint32_t accounts_of(const struct node_genesis *g)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < g->account_count; i++)
        count += node_predeploy_is(&g->accounts[i]) ? 0u : 1u;
    return count;
}

static void describe_json(const struct node_genesis *g, FILE *out)
{
    char hash[TD_HASH_TEXT_BYTES], contract[TD_ADDR_TEXT_BYTES], deployer[TD_ADDR_TEXT_BYTES];
    char supply[TD_WEI_TEXT_BYTES];
    const struct td_wei sum = supply_of(g);
    td_hash_print(hash, &g->genesis_hash);
    td_addr_print(contract, &g->contract);
    td_addr_print(deployer, &g->deployer);
    td_wei_print(supply, &sum);
    fputs("{\"name\":\"", out);
    td_json_escape(put_piece, out, td_bytes_of_text(g->name), TD_ESCAPE_SHORT);
    fprintf(out,
            "\",\"chainId\":%" PRIu64 ",\"l1ChainId\":%" PRIu64 ",\"contract\":\"%s\","
            "\"deployer\":\"%s\",\"validators\":%" PRIu32 ",\"accounts\":%" PRIu32
            ",\"supply\":\"%s\",\"draft\":%s,\"hash\":\"%s\"}\n",
            g->chain_id, g->l1_chain_id, contract, deployer, g->validator_count, accounts_of(g),
            supply, node_genesis_is_draft(g) ? "true" : "false", hash);
}

static void describe_validator(const struct node_genesis_validator *v, FILE *out)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, &v->member.addr);
    fprintf(out, "validator  %s  weight %" PRIu64, text, v->member.stake);
    if (v->name[0] != '\0')
        fprintf(out, "  %s", v->name);
    if (node_genesis_dialable(v))
        fprintf(out, strchr(v->host, ':') != NULL ? "  [%s]:%u\n" : "  %s:%u\n", v->host,
                (unsigned)v->port);
    else
        fputs("  no address\n", out);
    td_addr_print(text, &v->owner);
    if (!td_addr_is_zero(&v->owner))
        fprintf(out, "    owner  %s\n", text);
}

void node_genesis_describe(const struct node_genesis *g, FILE *out, bool json)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    if (json) {
        describe_json(g, out);
        return;
    }
    fprintf(out, "chain      %s, id %" PRIu64 ", protocol version %" PRIu32 "%s\n", g->name,
            g->chain_id, g->version, g->development ? ", for development" : "");
    if (g->profile == NODE_PROFILE_SINGLE)
        fputs("profile    single: one sequencer, whose key alone is the quorum\n", out);
    if (g->profile == NODE_PROFILE_FAST)
        fputs("profile    fast: the nodes' defaults that count blocks are four times as large\n",
              out);
    if (g->ordering == NODE_ORDERING_ARRIVAL)
        fputs("ordering   arrival\n", out);
    if (g->proving_capacity > 0)
        fprintf(out,
                "capacity   %" PRIu64 " native units a second; fees rise above %" PRIu64
                " a block\n",
                g->proving_capacity, g->native_target);
    td_addr_print(text, &g->contract);
    if (td_addr_is_zero(&g->contract))
        fputs("contract   none: this chain has no L1\n", out);
    else
        fprintf(out, "contract   %s on L1 chain %" PRIu64 "\n", text, g->l1_chain_id);
    td_addr_print(text, &g->deployer);
    if (!td_addr_is_zero(&g->deployer))
        fprintf(out, "deployer   %s\n", text);
    td_addr_print(text, &g->factory);
    if (!td_addr_is_zero(&g->factory))
        fprintf(out, "factory    %s\n", text);
    td_addr_print(text, &g->params.fee_vault);
    fprintf(out, "fee vault  %s\n", text);
    const struct td_wei supply = supply_of(g);
    node_amount_print(text, &supply);
    fprintf(out, "accounts   %" PRIu32 " with %s\n", accounts_of(g), text);
    fprintf(out, "predeploys %" PRIu32 "\n", g->account_count - accounts_of(g));
    for (uint32_t i = 0; i < g->validator_count; i++)
        describe_validator(&g->validators[i], out);
    td_hash_print(text, &g->genesis_hash);
    fprintf(out, "hash       %s\n",
            node_genesis_is_draft(g) ? "none yet: a draft that needs validators" : text);
}
