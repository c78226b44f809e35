#include "cli/deploy/choices.h"

#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/list.h"
#include "chain/genesis/capacity.h"
#include "chain/genesis/reserved.h"
#include "common/exit_codes.h"
#include "home/argument.h"

#define INBOX_RATE_CHOICE_MAX 1000000000u

int node_l1_capacity_read(uint64_t *out, const struct node_cli *cli, FILE *err, const char *name,
                          const char *text, const struct node_genesis *g)
{
    const uint64_t least = node_l1_capacity_min(g);
    return node_cli_number(out, text, least, NODE_CAPACITY_MAX)
               ? NODE_EXIT_OK
               : node_cli_fail(cli, err, NODE_EXIT_USAGE,
                               "%s: this chain needs a capacity of %" PRIu64 " to %" PRIu64
                               " native units a second",
                               name, least, NODE_CAPACITY_MAX);
}

static bool is_member(const struct node_l1_council *council, const struct td_addr *who)
{
    for (uint32_t i = 0; i < council->count; i++)
        if (td_addr_eq(&council->members[i], who))
            return true;
    return false;
}

static int read_members(struct node_l1_council *out, const struct node_cli *cli, FILE *err,
                        const char *text, const struct node_genesis *g)
{
    struct node_l1_council published;
    node_l1_dev_council(&published);
    char word[2u * TD_ADDR_TEXT_BYTES];
    while (out->count < NODE_L1_COUNCIL_MEMBERS &&
           td_list_next(word, sizeof word, &text, TD_LIST_WORDS)) {
        struct td_addr *member = &out->members[out->count];
        const int code = node_cli_address(cli, err, "--council", word, member);
        if (code != NODE_EXIT_OK)
            return code;
        if (td_addr_is_zero(member) || is_member(out, member))
            return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--council: %s is zero or named twice",
                                 word);
        if (node_genesis_exposed_on_l1(g, member) ||
            (!g->development && is_member(&published, member)))
            return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--council: the key of %s is published",
                                 word);
        if (++out->count == NODE_L1_COUNCIL_MEMBERS &&
            !td_list_next(word, sizeof word, &text, TD_LIST_WORDS))
            return NODE_EXIT_OK;
    }
    return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                         "--council takes %u addresses with commas between them, or \"none\"",
                         NODE_L1_COUNCIL_MEMBERS);
}

static int read_committee(struct node_l1_committee *out, const struct node_cli *cli, FILE *err,
                          const struct node_l1_choice_flags *flags, const struct node_genesis *g)
{
    const bool volition = flags->data != NULL && strcmp(flags->data, "volition") == 0;
    const bool validium = flags->data != NULL && strcmp(flags->data, "validium") == 0;
    struct node_l1_committee published;
    char why[NODE_L1_COMMITTEE_WHY_BYTES];
    if (flags->data != NULL && !validium && !volition && strcmp(flags->data, "rollup") != 0)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--data: rollup, validium or volition");
    if ((validium || volition) != (flags->committee != NULL))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--data %s and --committee LIST go together",
                             volition ? "volition" : "validium");
    if (flags->committee == NULL)
        return NODE_EXIT_OK;
    if (volition && !td_addr_is_zero(&g->factory))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--data volition: a factory cannot appoint the committee\nCreate a "
                             "rollup, then: tandem gov schedule set-volition-committee");
    if (!td_protocol_has_chunks(g->version))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "%s needs a genesis of protocol version 2",
                             volition ? "volition" : "a validium");
    node_l1_dev_committee(&published);
    *out = published;
    const char *wrong = strcmp(flags->committee, "development") == 0
                            ? NULL
                            : node_l1_committee_parse(out, flags->committee, why);
    out->volition = volition;
    for (uint32_t i = 0; wrong == NULL && i < out->count; i++)
        if (node_genesis_exposed_on_l1(g, &out->members[i]) ||
            (!g->development &&
             node_l1_committee_index(&published, &out->members[i]) < published.count))
            wrong = "a member's key is published, which is for development chains only";
    return wrong == NULL ? NODE_EXIT_OK
                         : node_cli_fail(cli, err, NODE_EXIT_USAGE, "--committee: %s", wrong);
}

int node_l1_choices_read(struct node_l1_choices *out, const struct node_cli *cli, FILE *err,
                         const struct node_l1_choice_flags *flags, const struct node_genesis *g)
{
    const bool published = flags->council != NULL && strcmp(flags->council, "development") == 0;
    struct td_wei ether;
    int code = NODE_EXIT_OK;
    *out = (struct node_l1_choices){.capacity = g->proving_capacity,
                                    .inbox_rate = node_l1_inbox_rate(g, g->proving_capacity),
                                    .back = flags->back,
                                    .test_token = flags->test_token};
    out->stage2 = flags->governance != NULL && strcmp(flags->governance, "stage2") == 0;
    if (flags->governance != NULL && !out->stage2 && strcmp(flags->governance, "stage1") != 0)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--governance: stage1 or stage2");
    if (flags->proofs != NULL)
        out->proofs = strcmp(flags->proofs, "pairing") == 0 ? NODE_L1_PAIRING : NODE_L1_HASH;
    if (flags->proofs != NULL && out->proofs == NODE_L1_HASH && strcmp(flags->proofs, "hash") != 0)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--proofs: hash or pairing");
    if (out->proofs == NODE_L1_PAIRING && out->stage2)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, NODE_L1_STRICT_RULE);
    if (!node_l1_genesis_ether(&ether, g))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "the genesis balances add up to more than 2^256 wei");
    if ((published || flags->test_token) && !g->development)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "%s is for development chains only",
                             published ? "--council development" : "--test-token");
    if (flags->inbox_rate != NULL &&
        !node_cli_number(&out->inbox_rate, flags->inbox_rate, 1, INBOX_RATE_CHOICE_MAX))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--inbox-rate: 1 to %u gas a second",
                             INBOX_RATE_CHOICE_MAX);
    if (published)
        node_l1_dev_council(&out->council);
    else if (flags->council != NULL && strcmp(flags->council, "none") != 0)
        code = read_members(&out->council, cli, err, flags->council, g);
    if (code == NODE_EXIT_OK && flags->capacity != NULL)
        code = node_l1_capacity_read(&out->capacity, cli, err, "--capacity", flags->capacity, g);
    if (code == NODE_EXIT_OK)
        code = read_committee(&out->committee, cli, err, flags, g);
    if (code == NODE_EXIT_OK && flags->admission != NULL)
        code = node_cli_address(cli, err, "--admission", flags->admission, &out->gatekeeper);
    if (code == NODE_EXIT_OK && node_genesis_exposed_on_l1(g, &out->gatekeeper))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--admission: this account's key is published");
    return code;
}

int node_l1_deposits_read(struct node_l1_deposits *out, const struct node_cli *cli, FILE *err,
                          const char *amount, const char *list)
{
    out->count = 0;
    if ((amount == NULL) != (list == NULL))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--deposit AMOUNT and --for LIST go together");
    int code = amount == NULL ? NODE_EXIT_OK
                              : node_cli_amount(cli, err, "--deposit", amount, &out->amount);
    if (code == NODE_EXIT_OK && (out->amount.limb[2] | out->amount.limb[3]) != 0)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--deposit: no account has so much ether");
    char word[2u * TD_ADDR_TEXT_BYTES];
    for (; code == NODE_EXIT_OK && td_list_next(word, sizeof word, &list, TD_LIST_WORDS);
         out->count++) {
        if (out->count == NODE_L1_DEPOSITS_MAX)
            return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--for: at most %u addresses",
                                 NODE_L1_DEPOSITS_MAX);
        code = node_cli_address(cli, err, "--for", word, &out->accounts[out->count]);
        const struct node_reserved *r =
            code == NODE_EXIT_OK ? node_reserved_of(&out->accounts[out->count]) : NULL;
        if (r != NULL)
            return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                                 "--for: %s is %s, where a deposit would be lost\nLeave it out",
                                 word, r->name);
    }
    if (code == NODE_EXIT_OK && amount != NULL && out->count == 0)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--for: no address is named");
    return code;
}
