/* `tandem validator list`: the members that sign now, as the node has them, and those of the set to
 * come, as L1 has them.  Either source may be missing. */
#include <inttypes.h>
#include <string.h>

#include "base/host/text.h"
#include "cli/monitor/ask.h"
#include "cli/session/session.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"
#include "l1/calls/calls.h"

/* Returns the row of this address in `rows`, which is made if there is none. */
static json_t *row_of(json_t *rows, const struct td_addr *address)
{
    char key[TD_ADDR_TEXT_BYTES];
    td_addr_print(key, address);
    if (json_object_get(rows, key) == NULL)
        (void)json_object_set_new(rows, key, json_pack("{s:s}", "address", key));
    return json_object_get(rows, key);
}

static void add_signing(json_t *rows, const json_t *status)
{
    static const char *const NAMES[][2] = {{"name", "name"},
                                           {"stake", "stake"},
                                           {"online", "online"},
                                           {"self", "self"},
                                           {"blocks", "blocks_proposed"},
                                           {"missed", "missed_slots"}};
    const json_t *member;
    size_t index;
    json_array_foreach(json_object_get(status, "validators"), index, member)
    {
        struct td_addr address;
        if (!session_get_fixed(address.b, TD_ADDR_BYTES, json_object_get(member, "address")))
            continue;
        json_t *row = row_of(rows, &address);
        for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0]; i++)
            (void)json_object_set(row, NAMES[i][0], json_object_get(member, NAMES[i][1]));
        session_put_text(row, "state", "signs");
    }
}

static enum td_error add_terms(const struct validator_command *v, json_t *row,
                               const struct td_addr *address, const struct td_addr *owner)
{
    struct td_addr committer;
    struct node_pool pool;
    enum td_error err = validator_read_committer(v, address, &committer);
    if (err == TD_OK && !td_addr_is_zero(&committer))
        session_put_address(row, "committer", &committer);
    if (err == TD_OK)
        err = validator_read_pool(v, &pool, address, owner);
    if (err == TD_OK && !td_addr_is_zero(&pool.address))
        session_put_number(row, "commission", pool.commission);
    return err;
}

static enum td_error add_registry(struct validator_command *v, json_t *rows, bool has_node)
{
    struct node_members active;
    const char *key;
    json_t *row;
    bool changed;
    enum td_error err = node_stakes_read(&v->stakes, v->l1.rpc, &v->l1.genesis.contract);
    if (err == TD_OK)
        err = node_stakes_active(&v->stakes, &active, &changed);
    if (err == TD_OK)
        err = validator_read_payers(v);
    for (uint32_t i = 0; err == TD_OK && i < active.count; i++)
        (void)row_of(rows, &active.list[i]);
    json_object_foreach(rows, key, row)
    {
        struct td_addr address;
        struct node_stake stake;
        if (err != TD_OK || (err = td_addr_parse(&address, key, strlen(key))) != TD_OK ||
            (err = node_stakes_get_in(&v->stakes, &stake, &v->stakes.registry, &address)) != TD_OK)
            break;
        const bool signs = json_object_get(row, "state") != NULL;
        session_put_address(row, "owner", &stake.owner);
        session_put_number(row, "l1Weight", stake.state == NODE_STAKE_ACTIVE ? stake.weight : 0);
        session_put_text(row, "state",
                         stake.state == NODE_STAKE_SLASHED  ? "slashed"
                         : stake.state != NODE_STAKE_ACTIVE ? "leaving"
                         : signs                            ? "signs"
                         : has_node                         ? "joining"
                                                            : "active");
        err = add_terms(v, row, &address, &stake.owner);
    }
    return err;
}

static uint64_t number(const json_t *row, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(row, name));
}

static uint64_t stake_of(const json_t *row)
{
    return number(row, json_object_get(row, "stake") != NULL ? "stake" : "l1Weight");
}

static void print_count(FILE *out, int width, const json_t *row, const char *name)
{
    if (json_object_get(row, name) != NULL)
        fprintf(out, " %*" PRIu64, width, number(row, name));
    else
        fprintf(out, " %*s", width, "-");
}

static void print_terms(FILE *out, const json_t *row)
{
    char rate[NODE_COMMISSION_TEXT_BYTES] = "-";
    if (json_object_get(row, "commission") != NULL)
        node_commission_print(rate, (uint16_t)number(row, "commission"));
    fprintf(out, "%10s", rate);
    print_count(out, 7, row, "commits");
    print_count(out, 5, row, "commitTurns");
    fputs("  ", out);
}

static void print(FILE *out, const json_t *list, const json_t *status, uint64_t commits)
{
    const json_t *row, *quorum = json_object_get(status, "quorum");
    size_t index;
    fprintf(out, "%-42s %7s  %-7s  %-6s %8s %7s  %10s %7s %5s  %s\n", "validator", "stake", "state",
            "online", "blocks", "missed", "commission", "commits", "turns", "name");
    json_array_foreach(list, index, row)
    {
        const json_t *online = json_object_get(row, "online");
        const char *name = json_string_value(json_object_get(row, "name"));
        fprintf(out, "%-42s %7" PRIu64 "  %-7s  ",
                json_string_value(json_object_get(row, "address")), stake_of(row),
                json_string_value(json_object_get(row, "state")));
        if (online != NULL)
            fprintf(out, "%-6s %8" PRIu64 " %7" PRIu64 "  ", json_is_true(online) ? "yes" : "no",
                    number(row, "blocks"), number(row, "missed"));
        else
            fprintf(out, "%-6s %8s %7s  ", "-", "-", "-");
        print_terms(out, row);
        td_text_print(out, td_bytes_of_text(name != NULL ? name : ""));
        fputs(json_is_true(json_object_get(row, "self")) ? " (this node)\n" : "\n", out);
    }
    if (status != NULL)
        fprintf(out,
                "\nDuring epoch %" PRIu64 ", a stake of %" PRIu64
                " is online, and a quorum needs %" PRIu64
                ".\nBlocks and missed turns count from this node's start; see `tandem validator "
                "report ADDRESS`.\n",
                number(status, "epoch"), number(quorum, "stake"), number(quorum, "needed"));
    if (commits > 0)
        fprintf(out,
                "Of L1's last %" PRIu64 " batches, \"commits\" were sent by the member's named "
                "account, and \"turns\" were its turn.\n",
                commits);
}

static void show(const struct validator_command *v, json_t *rows, const json_t *status,
                 uint64_t commits)
{
    json_t *list = json_array(), *row;
    const char *key;
    json_object_foreach(rows, key, row)
    {
        size_t at = 0; /* the largest stake comes first */
        while (at < json_array_size(list) && stake_of(json_array_get(list, at)) >= stake_of(row))
            at++;
        (void)json_array_insert(list, at, row);
    }
    if (v->l1.prover.cli.json) {
        (void)json_dumpf(list, v->l1.prover.out, JSON_COMPACT);
        fputc('\n', v->l1.prover.out);
    } else {
        print(v->l1.prover.out, list, status, commits);
    }
    json_decref(list);
}

int validator_list(struct validator_command *v)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    struct node_ask node;
    int code = validator_connect(v);
    if (code != NODE_EXIT_OK ||
        (code = node_ask_init(&node, cli, v->l1.prover.err)) != NODE_EXIT_OK)
        return code;
    json_t *status = node_ask_status(&node), *rows = json_object();
    add_signing(rows, status);
    const enum td_error err = v->l1.rpc != NULL ? add_registry(v, rows, status != NULL) : TD_OK;
    if (status == NULL)
        code = v->l1.rpc != NULL ? validator_check(v, err)
                                 : VALIDATOR_FAIL(v, NODE_EXIT_UNAVAILABLE, "%s", node.why);
    if (code == NODE_EXIT_OK && (status == NULL || err != TD_OK))
        node_cli_warn(cli, v->l1.prover.err, "this is only %s view: %s",
                      status == NULL ? "L1's" : "the node's",
                      status == NULL ? node.why : validator_trouble(v, err));
    const char *key;
    json_t *row;
    void *next;
    json_object_foreach_safe(rows, next, key,
                             row) if (json_object_get(row, "state") ==
                                      NULL) /* L1 failed before it told of this one */
        (void) json_object_del(rows, key);
    if (code == NODE_EXIT_OK)
        show(v, rows, status,
             v->l1.rpc != NULL && err == TD_OK ? validator_count_commits(v, rows) : 0);
    json_decref(rows);
    json_decref(status);
    node_ask_reset(&node);
    return code;
}
