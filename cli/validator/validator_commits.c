/* Who has sent the newest commits, and whose turn they were.  A batch is the turn of its last
 * block's leader, and a commit counts for the member that has named its sender. */
#include <stdlib.h>

#include "chain/blocks/turns.h"
#include "cli/session/session.h"
#include "cli/validator/validator_internal.h"
#include "l1/calls/events.h"
#include "settlement/client/history.h"

/* Of events, so that an endpoint with narrow ranges does not hold the list up. */
#define PAGES_MAX 32u

struct counting {
    struct node_l1_search search;
    struct validator_command *v;
    struct store_chain_reader *db; /* NULL: this home has no blocks */
    json_t *rows;
    uint64_t first, count; /* the oldest batch that counts; commits found */
};

static void increment(json_t *row, const char *name)
{
    if (json_object_get(row, name) != NULL)
        session_put_number(row, name,
                           (uint64_t)json_integer_value(json_object_get(row, name)) + 1u);
}

static json_t *leader_of(const struct counting *c, uint64_t height)
{
    char key[TD_ADDR_TEXT_BYTES];
    struct td_addr leader;
    if (c->db == NULL || node_turns_leader(&leader, &c->v->l1.genesis, c->db, height) != TD_OK)
        return NULL;
    td_addr_print(key, &leader);
    return json_object_get(c->rows, key);
}

/* Several keys may have named one account. */
static json_t *sender_of(const struct counting *c, json_t *leader, const struct td_addr *account)
{
    char text[TD_ADDR_TEXT_BYTES];
    const char *key;
    json_t *row;
    td_addr_print(text, account);
    if (leader != NULL && session_is(leader, "committer", text))
        return leader;
    json_object_foreach(c->rows, key, row)
    {
        if (session_is(row, "committer", text))
            return row;
    }
    return NULL;
}

static enum td_error on_commit(struct node_l1_search *search, const struct l1_log *log)
{
    struct counting *c = (struct counting *)search;
    struct abi_chain_committed_event event;
    struct l1_sent_list list = {};
    struct l1_sent sent;
    if (!abi_chain_committed_event(&event, log))
        return TD_OK;
    search->done |= event.number <= c->first;
    if (event.number < c->first || c->count == VALIDATOR_COMMITS)
        return TD_OK;
    const enum td_error err = l1_rpc_sent(c->v->l1.rpc, &log->tx, &list);
    if (err == TD_OK && l1_sent_next(&list, &sent)) {
        json_t *leader = leader_of(c, event.batch.last_block);
        increment(leader, "commitTurns");
        increment(sender_of(c, leader, &sent.from), "commits");
        c->count++;
    }
    free(list.bytes);
    return err;
}

uint64_t validator_count_commits(struct validator_command *v, json_t *rows)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_CHAIN_COMMITTED_EVENT, NULL};
    char path[NODE_PATH_BYTES];
    struct counting c = {.search = {on_commit, EVENTS, .pages = PAGES_MAX}, .v = v, .rows = rows};
    struct abi_status status;
    struct store_error why;
    const char *key;
    json_t *row;
    if (td_addr_is_zero(&v->payers.list[0].refunds) ||
        node_l1_read_status(&VALIDATOR_AT(v), &v->stakes.chain, &status) != TD_OK ||
        status.committed == 0)
        return 0;
    node_cli_path(path, &v->l1.prover.cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    if (store_chain_inspect(&c.db, path, &v->l1.genesis.genesis_hash, &why) != TD_OK)
        c.db = NULL;
    json_object_foreach(rows, key, row)
    {
        if (json_object_get(row, "committer") != NULL)
            session_put_number(row, "commits", 0);
        if (c.db != NULL)
            session_put_number(row, "commitTurns", 0);
    }
    c.first = status.committed > VALIDATOR_COMMITS ? status.committed - VALIDATOR_COMMITS : 0;
    /* What was found before a failure is still true, and the list says how many that are. */
    if (node_l1_search_back(&VALIDATOR_AT(v), &v->stakes.chain, &c.search) != TD_OK)
        node_cli_warn(&v->l1.prover.cli, v->l1.prover.err,
                      "not all of the newest commits are found");
    if (c.db != NULL)
        store_chain_reader_close(c.db);
    return c.count;
}
