/* `tandem l1 status`: the chain as L1 has it, and as `tandem settle` last saw it here. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "chain/batch/settling.h"
#include "cli/l1/subcommands.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "common/json/json.h"
#include "home/home.h"
#include "l1/calls/mock.h"
#include "l1/format/when.h"

/* A round of `tandem settle` takes a second, and longer when L1 is slow. */
#define RESUBMIT_SECONDS 30u

struct status {
    struct node_l1_at at;
    struct abi_status chain;
    struct node_l1_program program;     /* the hub's newest entry */
    bool usable[EXEC_VERSION_MAX + 1u]; /* by version */
    bool mock;                          /* that entry's verifier accepts everything */
    struct td_hash state;
    uint64_t set;
    uint64_t settles_at_s; /* of the oldest batch that is proven and not settled; 0: not known */
    bool has_account;
    struct td_addr account;
    struct td_wei balance;
    bool settles;
    struct node_settling here;
};

static enum td_error read_hub(const struct td_addr *chain, struct status *s)
{
    for (uint32_t version = 1; version <= EXEC_VERSION_MAX; version++) {
        struct node_l1_program entry;
        enum td_error err = node_l1_read_entry(&s->at, chain, version, &entry);
        if (err != TD_OK)
            return err;
        if (td_addr_is_zero(&entry.verifier))
            continue;
        s->program = entry;
        s->usable[version] = !entry.disabled;
    }
    return TD_OK;
}

static enum td_error read_chain(struct l1_command *c, struct status *s)
{
    const struct td_addr *chain = &c->genesis.contract;
    enum td_error err = node_l1_read_status(&s->at, chain, &s->chain);
    const uint64_t epoch = s->chain.epochs - 1u;
    if (err == TD_OK)
        err = read_hub(chain, s);
    if (err == TD_OK)
        err = node_l1_read_mock(&s->at, &s->program.verifier, &s->mock);
    if (err == TD_OK)
        err = node_l1_view(&s->at, chain, abi_chain_final_state(&s->state));
    if (err == TD_OK && s->chain.epochs > 0)
        err = node_l1_view(&s->at, chain, abi_chain_set_of_u64(epoch, &s->set));
    /* Release 0.1's contracts lack this view. */
    if (err == TD_OK && s->chain.finalized < s->chain.proven && !s->chain.frozen &&
        node_l1_view(&s->at, chain, abi_chain_final_at(s->chain.finalized, &s->settles_at_s)) !=
            TD_OK)
        s->settles_at_s = 0;
    return err;
}

static enum td_error read_account(struct l1_command *c, struct status *s)
{
    char path[NODE_PATH_BYTES];
    struct node_key_file file;
    if (node_config_text(&c->prover.cli.config, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        return TD_OK;
    node_cli_path(path, &c->prover.cli, NODE_OPT_L1_KEYSTORE, "");
    node_home_key_look(&file, path);
    if (!file.readable)
        return TD_OK;
    s->has_account = true;
    s->account = file.addr;
    return l1_rpc_balance(c->rpc, &s->account, &s->at.head, &s->balance);
}

/* ---- output */

static void row(FILE *out, const char *name, uint64_t batches, uint64_t block)
{
    fprintf(out, "%-11s %" PRIu64 " batches", name, batches);
    if (block > 0)
        fprintf(out, ", up to block %" PRIu64, block);
    fputc('\n', out);
}

static void print_next(FILE *out, const struct status *s)
{
    const struct node_proof_lag *lag = &s->here.lag;
    char next[NODE_LAG_TEXT_BYTES], turn[TD_ADDR_TEXT_BYTES];
    if (lag->batch != s->chain.proven || !node_proof_lag_next(next, lag, s->at.head.time))
        return;
    fprintf(out, "next        %s\n", next);
    td_addr_print(turn, &lag->turn);
    if (lag->is_committed && lag->due_s <= s->at.head.time && !s->here.proves)
        fprintf(out, "turn        %s\n", td_addr_is_zero(&lag->turn) ? "any prover's" : turn);
}

static void print(const struct l1_command *c, const struct status *s)
{
    FILE *out = c->prover.out;
    const struct node_settled *blocks = &s->here.last_block;
    char text[TD_ADDR_TEXT_BYTES], money[NODE_AMOUNT_TEXT_BYTES], state[TD_HASH_TEXT_BYTES];
    char when[NODE_ERA_WHEN_BYTES];
    td_addr_print(text, &c->genesis.contract);
    fprintf(out, "L1          chain id %" PRIu64 ", block %" PRIu64 "\ncontract    %s%s\n",
            c->genesis.l1_chain_id, s->at.head.number, text,
            s->chain.frozen        ? ", frozen: two proofs contradicted each other"
            : s->chain.epochs == 0 ? ", not started"
                                   : "");
    if (l1_rpc_behind(c->rpc) != NULL)
        fprintf(out, "outdated    %s\n", l1_rpc_behind(c->rpc));
    row(out, "committed", s->chain.committed, s->chain.last_block);
    row(out, "proven", s->chain.proven,
        s->here.batches.proven == s->chain.proven ? blocks->proven : 0);
    row(out, "settled", s->chain.finalized,
        s->here.batches.finalized == s->chain.finalized ? blocks->finalized : 0);
    if (s->settles_at_s != 0)
        fprintf(out, "settles     batch %" PRIu64 " from %s\n", s->chain.finalized,
                node_era_when(when, s->settles_at_s, s->at.head.time));
    td_hash_print(state, &s->state);
    fprintf(out, "state       %s\n", state);
    if (s->chain.epochs > 0)
        fprintf(out, "validators  set %" PRIu64 ", in epoch %" PRIu64 "\n", s->set,
                s->chain.epochs - 1u);
    td_addr_print(text, &s->program.verifier);
    fprintf(out, "verifier    %s%s%s\n", text, s->program.disabled ? ", disabled" : "",
            s->mock ? ", " NODE_MOCK_PROOFS_TEXT : "");
    fprintf(out, "versions    %s%s\n",
            s->usable[2]   ? s->usable[1] ? "1 and 2" : "2"
            : s->usable[1] ? "1; this release proves version 2: `tandem l1 upgrade`"
                           : "none",
            s->usable[3]   ? s->usable[4] ? "; also 3 and 4" : "; also 3"
            : s->usable[4] ? "; also 4"
                           : "");
    td_addr_print(text, &s->account);
    if (s->has_account)
        fprintf(out, "account     %s, %s\n", text, node_amount_print(money, &s->balance));
    if (!s->settles) {
        fputs("here        `tandem settle` has not run\n", out);
        return;
    }
    row(out, "here", s->here.batches.closed, blocks->closed);
    if (s->here.proves) {
        fputs("proving     ", out);
        node_settling_print(&s->here, out);
        fputc('\n', out);
    }
    print_next(out, s);
    if (s->here.budget_until_s > s->here.time_ms / 1000)
        fprintf(out, "budget      spent until %s\n",
                node_era_when(when, s->here.budget_until_s, s->here.time_ms / 1000));
    if (s->here.waits[0] != '\0')
        fprintf(out, "waits       %s\n", s->here.waits);
}

static int print_json(const struct l1_command *c, const struct status *s, const char *path)
{
    char contract[TD_ADDR_TEXT_BYTES], verifier[TD_ADDR_TEXT_BYTES], account[TD_ADDR_TEXT_BYTES];
    char balance[TD_QUANTITY_TEXT_BYTES];
    td_addr_print(contract, &c->genesis.contract);
    td_addr_print(verifier, &s->program.verifier);
    td_addr_print(account, &s->account);
    td_quantity_print(balance, &s->balance);
    json_t *here = s->settles ? node_json_load_file(path, 0, NULL) : NULL;
    json_t *versions = json_array();
    for (uint32_t version = 1; version <= EXEC_VERSION_MAX; version++)
        if (s->usable[version])
            json_array_append_new(versions, json_integer(version));
    json_t *root = json_pack(
        "{s:I,s:I,s:s,s:I,s:I,s:I,s:I,s:I,s:I,s:b,s:I,s:s?,s:s?,s:s?,s:o,s:o}", "chainId",
        (json_int_t)c->genesis.l1_chain_id, "block", (json_int_t)s->at.head.number, "contract",
        contract, "committed", (json_int_t)s->chain.committed, "proven",
        (json_int_t)s->chain.proven, "finalized", (json_int_t)s->chain.finalized, "lastBlock",
        (json_int_t)s->chain.last_block, "lastTime", (json_int_t)s->chain.last_time, "epochs",
        (json_int_t)s->chain.epochs, "frozen", s->chain.frozen != 0, "set", (json_int_t)s->set,
        "verifier", !s->program.disabled ? verifier : NULL, "account",
        s->has_account ? account : NULL, "balance", s->has_account ? balance : NULL, "here",
        here == NULL ? json_null() : here, "versions", versions);
    if (root == NULL)
        return NODE_EXIT_INTERNAL;
    json_object_set_new(root, "settlesAt",
                        s->settles_at_s != 0 ? json_integer((json_int_t)s->settles_at_s)
                                             : json_null());
    json_object_set_new(root, "mockProofs", json_boolean(s->mock));
    if (l1_rpc_behind(c->rpc) != NULL)
        json_object_set_new(root, "behind", json_string(l1_rpc_behind(c->rpc)));
    json_dumpf(root, c->prover.out, JSON_COMPACT);
    fputc('\n', c->prover.out);
    json_decref(root);
    return NODE_EXIT_OK;
}

int l1_status(struct l1_command *c)
{
    char path[NODE_PATH_BYTES], contract[TD_ADDR_TEXT_BYTES];
    struct status s = {.set = 0};
    int code = NODE_EXIT_OK;
    if (c->genesis_file == nullptr) {
        code = node_home_genesis_brief(&c->prover.cli, c->prover.err, &c->genesis);
        c->has_genesis = code == NODE_EXIT_OK;
    }
    if (code == NODE_EXIT_OK)
        code = l1_open(c);
    if (code != NODE_EXIT_OK)
        return code;
    node_cli_home_path(path, &c->prover.cli, "data/l1/status.json");
    s.settles = node_settling_read(&s.here, path) == TD_OK;
    s.at.rpc = c->rpc;
    l1_rpc_freshness(c->rpc)->warn = NULL; /* it is part of the status */
    enum td_error err = l1_rpc_head(c->rpc, L1_LATEST, &s.at.head);
    if (err == TD_OK)
        err = read_chain(c, &s);
    if (err == TD_OK)
        err = read_account(c, &s);
    td_addr_print(contract, &c->genesis.contract);
    if (err != TD_OK && l1_rpc_behind(c->rpc) != NULL)
        return node_l1_fail_behind(&c->prover.cli, c->prover.err, c->rpc);
    if (err == TD_E_NOTFOUND)
        return node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_CHECK_FAILED,
                             "no chain at %s\n`tandem l1 deploy` puts it there", contract);
    if (err != TD_OK)
        return node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_UNAVAILABLE,
                             "L1 does not answer: %s", l1_rpc_why(c->rpc));
    if (c->prover.cli.json)
        return print_json(c, &s, path);
    print(c, &s);
    return NODE_EXIT_OK;
}

int l1_resubmit(struct l1_command *c)
{
    const struct node_cli *cli = &c->prover.cli;
    char path[NODE_PATH_BYTES];
    node_cli_home_path(path, cli, "data/l1/" NODE_SETTLING_RESUBMIT);
    enum td_error err = node_home_write(path, "", 0, 0600);
    if (err != TD_OK && err != TD_E_EXISTS)
        return node_cli_fail(cli, c->prover.err, NODE_EXIT_CANT_CREATE,
                             "%s: %s\nIs this the home of a `tandem settle`?", path,
                             strerror(errno));
    for (uint32_t i = 0; i < RESUBMIT_SECONDS && access(path, F_OK) == 0; i++)
        sleep(1);
    if (unlink(path) == 0)
        return node_cli_fail(cli, c->prover.err, NODE_EXIT_UNAVAILABLE,
                             "`tandem settle` does not run in this home, or cannot send\n"
                             "`tandem l1 status` says what it waits for");
    fputs("what is due is sent now, what is in no block with higher fees; failed jobs wait again\n"
          "`tandem status` lists the transactions\n",
          c->prover.out);
    return NODE_EXIT_OK;
}
