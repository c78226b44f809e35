/* A user of a scenario: a process that pays or moves ether through the faults, as people do, and
 * writes down what it was told.  scenario_money.c holds the network to that.
 *
 *     DIR/users/K/ledger   receipt TRANSACTION HEIGHT BLOCK
 *                          move RECIPIENT accepted|refused
 *                          claimed RECIPIENT WEI
 *                          served, once it has succeeded after the faults
 *     DIR/users/K/log      the output of its commands
 *     DIR/users/K/healed   the runner makes it when the faults are over */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "testnet/network/accounts.h"
#include "testnet/network/genesis.h"
#include "testnet/network/process.h"
#include "testnet/runner/scenario_run.h"
#include "testnet/services/chains.h"
#include "testnet/services/filler.h"
#include "testnet/services/launch.h"
#include "testnet/wallet/transfer.h"

#define TIMEOUT_MS 2000u
#define RETRY_MS 2000
#define CLAIM_MS 5000
#define RECEIPT_POLL_MS 500
#define RECEIPT_POLLS 10u
#define FILL_POLLS 120u
#define LAST_MOVES 16u /* that may follow SCENARIO_MOVES_MAX, once the faults are over */
#define LAST_ENVELOPES 5u
#define GWEI UINT64_C(1000000000)
#define FEE_CAP (100u * GWEI)
#define GAS_LIMIT 100000u
#define ERROR_BYTES 512u
#define MOVE "1ether"
#define LOCAL_URL "http://127.0.0.1:%u"

struct user {
    const struct scenario_run *r;
    const struct scenario_user *spec;
    uint32_t index;
    struct td_rng rng;
    struct td_secp *secp;
    struct td_secp_key key;
    char address[TD_ADDR_TEXT_BYTES], home[NODE_PATH_BYTES];
    FILE *ledger;
    uint32_t count; /* of its payments or moves */
    char withdrawals[SCENARIO_MOVES_MAX + LAST_MOVES]
                    [TD_HASH_TEXT_BYTES]; /* their transactions; "": refused or claimed */
};

const char *scenario_user_lacks(const struct scenario_user *u, const struct testnet *t)
{
    if (u->does == SCENARIO_PAYS)
        return u->is_on_second && !t->two_chains ? "chains = 2" : NULL;
    if (u->does == SCENARIO_PAYS_ENCRYPTED)
        return testnet_has_payer(t) ? NULL
                                    : "two validators or more, and protocol version 3 or later";
    if (!t->has_l1 || !testnet_owns_l1(t))
        return "l1 = true";
    if (u->does == SCENARIO_USES_VOLITION)
        return t->volition ? NULL : "data = \"volition\"";
    if (u->does != SCENARIO_DEPOSITS && !t->mock && !t->proves)
        return "prover = \"mock\"";
    if (u->does == SCENARIO_WITHDRAWS_FAST && !t->has_filler)
        return "filler = true";
    return u->does == SCENARIO_TRANSFERS && !t->two_chains ? "chains = 2" : NULL;
}

void scenario_user_path(char out[NODE_PATH_BYTES], const struct scenario_run *r, uint32_t user,
                        const char *name)
{
    (void)snprintf(out, NODE_PATH_BYTES, "%.4000s/users/%" PRIu32 "%s", r->net.dir, user, name);
}

static void sleep_ms(int64_t ms)
{
    (void)nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}, NULL);
}

/* Each payment and move has its own, so that a second arrival shows. */
static struct td_addr recipient(const struct user *u, uint32_t number)
{
    return (struct td_addr){{0x05, 0xE4, [16] = (uint8_t)u->index, (uint8_t)(number >> 16),
                             (uint8_t)(number >> 8), (uint8_t)number}};
}

static uint32_t any_node(struct user *u)
{
    uint32_t node;
    do
        node = (uint32_t)td_rng_below(&u->rng, SCENARIO_NODES_MAX);
    while (!testnet_nodes_have(u->spec->nodes, node));
    return node;
}

/* ---- payments */

static bool await_receipt(struct user *u, struct node_http_client *node, const char *hash)
{
    char params[TD_HASH_TEXT_BYTES + 4u];
    uint64_t height = 0;
    (void)snprintf(params, sizeof params, "[\"%s\"]", hash);
    for (uint32_t i = 0; i < RECEIPT_POLLS && height == 0; i++) {
        sleep_ms(RECEIPT_POLL_MS);
        json_t *receipt = testnet_rpc_call(node, "eth_getTransactionReceipt", params);
        const char *block = json_string_value(json_object_get(receipt, "blockHash"));
        if (block != NULL && testnet_quantity(&height, json_object_get(receipt, "blockNumber")))
            fprintf(u->ledger, "receipt %s %" PRIu64 " %s\n", hash, height, block);
        json_decref(receipt);
    }
    return height != 0;
}

static bool send_payment(struct user *u, struct node_http_client *node,
                         struct node_http_client *entrance, char hash_text[TD_HASH_TEXT_BYTES])
{
    uint8_t raw[NODE_TRANSFER_BYTES_MAX];
    char params[2u * sizeof raw + 8u], hex[2u * sizeof raw + 3u];
    struct node_transfer transfer = {.chain_id = u->r->net.chain_id + u->spec->is_on_second,
                                     .gas_limit = GAS_LIMIT,
                                     .fee_cap = td_wei_of_u64(FEE_CAP),
                                     .tip_cap = td_wei_of_u64(td_rng_below(&u->rng, GWEI)),
                                     .value = td_wei_of_u64(GWEI),
                                     .to = recipient(u, u->count++)};
    struct td_hash hash;
    size_t len;
    (void)snprintf(params, sizeof params, "[\"%s\",\"pending\"]", u->address);
    if (!testnet_rpc_number(&transfer.nonce, node, "eth_getTransactionCount", params))
        return false;
    const enum td_error signing = node_transfer_sign(raw, &len, &hash, u->secp, &u->key, &transfer);
    TD_ASSERT(signing == TD_OK);
    const enum td_error encoded = td_hex_encode(hex, sizeof hex, TD_HEX_PREFIXED, raw, len);
    TD_ASSERT(encoded == TD_OK);
    td_hash_print(hash_text, &hash);
    (void)snprintf(params, sizeof params, "[\"%s\"]", hex);
    json_t *answer = testnet_rpc_call(entrance, "eth_sendRawTransaction", params);
    json_decref(answer);
    return answer != NULL;
}

static bool pay(struct user *u)
{
    char url[TESTNET_URL_BYTES], hash[TD_HASH_TEXT_BYTES];
    struct node_http_client node, encrypted;
    if (u->spec->is_on_second) {
        const struct testnet *second = &u->r->second->net;
        testnet_rpc_init(&node, second, (uint32_t)td_rng_below(&u->rng, testnet_count(second)),
                         TIMEOUT_MS);
    } else {
        node_http_client_init(&node, "127.0.0.1", u->r->proxy.ports.http[any_node(u)], TIMEOUT_MS);
    }
    (void)snprintf(url, sizeof url, LOCAL_URL "/encrypted", u->r->proxy.ports.http[0]);
    const enum td_error opened =
        node_http_client_open(&encrypted, url, TIMEOUT_MS, NODE_HTTP_BODY_MAX);
    TD_ASSERT(opened == TD_OK);
    const bool has_paid =
        send_payment(u, &node, u->spec->does == SCENARIO_PAYS_ENCRYPTED ? &encrypted : &node,
                     hash) &&
        await_receipt(u, &node, hash);
    node_http_client_free(&encrypted);
    node_http_client_free(&node);
    return has_paid;
}

/* ---- commands */

/* Returns the last command's result, which is the last line of the log, or NULL. */
static json_t *last_result(const struct user *u)
{
    char log[NODE_PATH_BYTES], *line = NULL;
    size_t len;
    FILE *memory = open_memstream(&line, &len);
    TD_ASSERT(memory != NULL);
    scenario_user_path(log, u->r, u->index, "/log");
    testnet_last_line(memory, log);
    const bool closed = fclose(memory) == 0;
    TD_ASSERT(closed);
    json_t *result = json_loads(line, 0, NULL);
    free(line);
    return result;
}

static void read_result(char *out, size_t room, const struct user *u, const char *name)
{
    json_t *result = last_result(u);
    const char *text = json_string_value(json_object_get(result, name));
    (void)snprintf(out, room, "%s", text != NULL ? text : "");
    json_decref(result);
}

static bool may_be_killed(const struct user *u)
{
    for (uint32_t i = 0; i < u->r->s.fault_count; i++)
        if (u->r->s.faults[i].victim == SCENARIO_USERS && u->r->s.faults[i].client == u->spec->does)
            return true;
    return false;
}

/* A person who has read the result does not run the command again, however it ended. */
static int code_after_kill(const struct user *u)
{
    json_t *result = last_result(u);
    const bool has_succeeded = json_is_object(result) && json_object_get(result, "error") == NULL;
    json_decref(result);
    return has_succeeded ? NODE_EXIT_OK : 128 + SIGKILL;
}

/* Runs `tandem` with the words of `line`, which has no other spaces, and returns its exit code. */
static int run_command(const struct user *u, uint32_t node, const char *line)
{
    char l1[TESTNET_URL_BYTES], program[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    struct testnet_words w = {.count = 0};
    struct testnet_process *command = &u->r->user_commands[u->index];
    int status = -1;
    scenario_user_path(log, u->r, u->index, "/log");
    const int prompt = testnet_log_open(log, true);
    (void)dprintf(prompt, "\n$ tandem %s\n", line);
    (void)close(prompt);
    scenario_proxy_l1_url(l1, &u->r->proxy, &u->r->net);
    testnet_words_add(&w, "tandem");
    for (size_t len; (len = strcspn(line, " ")) > 0; line += len + (line[len] == ' '))
        testnet_words_add(&w, "%.*s", (int)len, line);
    testnet_words_add(&w, "--home=%s", u->home);
    testnet_words_add(&w, "--sender=%s/key", u->home);
    testnet_words_add(&w, "--l1=%s", l1);
    testnet_words_add(&w, "--rpc=" LOCAL_URL, u->r->proxy.ports.http[node]);
    testnet_words_add(&w, TESTNET_RESUBMIT_FLAG);
    testnet_words_add(&w, "--json");
    const struct testnet_program p = {
        .path = program, .argv = w.argv, .log = log, .bound = true, .is_watched = true};
    if (testnet_own_program(program, "") == 0 && testnet_run_program(command, &p) == 0)
        (void)waitpid(command->pid, &status, 0);
    testnet_words_free(&w);
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL && may_be_killed(u))
        return code_after_kill(u);
    /* Neither a crash nor a wrong command line may pass for a refusal. */
    if (!WIFEXITED(status) || WEXITSTATUS(status) == NODE_EXIT_USAGE ||
        WEXITSTATUS(status) == NODE_EXIT_INTERNAL) {
        simk_mark_failure(command->pid);
        _exit(NODE_EXIT_INTERNAL);
    }
    return WEXITSTATUS(status);
}

/* A command that got no answer is run again, which must continue it and not repeat it.  If its node
 * has pruned what it needs, or begun after that, the user turns to its first node. */
static bool run_with_retries(struct user *u, const char *line)
{
    char error[ERROR_BYTES];
    uint32_t node = any_node(u);
    int code;
    while ((code = run_command(u, node, line)) != NODE_EXIT_OK && code != NODE_EXIT_CHECK_FAILED) {
        read_result(error, sizeof error, u, "error");
        if (strstr(error, "pruned") != NULL || strstr(error, "has no receipt") != NULL)
            node = (uint32_t)__builtin_ctzll(u->spec->nodes);
        sleep_ms(RETRY_MS);
    }
    return code == NODE_EXIT_OK;
}

static bool move(struct user *u)
{
    const struct testnet *t = &u->r->net;
    const struct td_addr address = recipient(u, u->count);
    char to[TD_ADDR_TEXT_BYTES], line[256];
    td_addr_print(to, &address);
    if (u->spec->does == SCENARIO_DEPOSITS) /* it waits, since only the command outlasts a reorg */
        (void)snprintf(line, sizeof line, "bridge deposit " MOVE " --to %s", to);
    else if (u->spec->does == SCENARIO_TRANSFERS)
        (void)snprintf(line, sizeof line,
                       "bridge transfer " MOVE " --to %s --no-wait --chain %" PRIu64, to,
                       t->chain_id + 1u);
    else if (u->spec->does == SCENARIO_WITHDRAWS_FAST)
        (void)snprintf(line, sizeof line,
                       "bridge withdraw " MOVE " --to %s --no-wait --fast --filler " LOCAL_URL, to,
                       testnet_filler_port(t));
    else
        (void)snprintf(line, sizeof line, "bridge withdraw " MOVE " --to %s --no-wait", to);
    const bool is_accepted = run_with_retries(u, line);
    if (is_accepted)
        read_result(u->withdrawals[u->count], TD_HASH_TEXT_BYTES, u, "l2Transaction");
    u->count++;
    fprintf(u->ledger, "move %s %s\n", to, is_accepted ? "accepted" : "refused");
    return is_accepted;
}

/* Only a filler can pay an order before it expires. */
static bool await_fill(const struct user *u)
{
    const struct td_addr address = recipient(u, u->count - 1u);
    struct node_http_client l1;
    struct td_wei balance;
    bool is_filled = false;
    testnet_rpc_init_l1(&l1, &u->r->net);
    for (uint32_t i = 0; i < FILL_POLLS && !is_filled; i++) {
        sleep_ms(RECEIPT_POLL_MS);
        is_filled =
            testnet_rpc_balance(&balance, &l1, &address, "latest") && !td_wei_is_zero(&balance);
    }
    node_http_client_free(&l1);
    return is_filled;
}

/* A person who is told that a claim has succeeded does not make it again. */
static void claim_one(struct user *u, uint32_t number)
{
    const struct td_addr address = recipient(u, number);
    char line[128], to[TD_ADDR_TEXT_BYTES];
    const char *status, *amount;
    (void)snprintf(line, sizeof line, "bridge claim --no-wait %s", u->withdrawals[number]);
    json_t *result = run_command(u, any_node(u), line) == NODE_EXIT_OK ? last_result(u) : NULL;
    if (json_unpack(result, "{s:[{s:s,s:s}]}", "claims", "status", &status, "amount", &amount) ==
            0 &&
        strcmp(status, "claimed") == 0) {
        td_addr_print(to, &address);
        fprintf(u->ledger, "claimed %s %s\n", to, amount);
        u->withdrawals[number][0] = '\0';
    }
    json_decref(result);
}

/* Tries the oldest `most` that L1 has not paid.  Returns whether it has paid all in finalized
 * blocks. */
static bool claim(struct user *u, uint32_t most)
{
    struct node_http_client l1;
    bool has_all = true;
    testnet_rpc_init_l1(&l1, &u->r->net);
    for (uint32_t i = 0; i < u->count && most > 0; i++) {
        const struct td_addr address = recipient(u, i);
        struct td_wei balance;
        if (u->withdrawals[i][0] == '\0' ||
            (testnet_rpc_balance(&balance, &l1, &address, "finalized") &&
             !td_wei_is_zero(&balance)))
            continue;
        has_all = false;
        if (testnet_rpc_balance(&balance, &l1, &address, "latest") && td_wei_is_zero(&balance)) {
            claim_one(u, i);
            most--;
        }
    }
    node_http_client_free(&l1);
    return has_all;
}

/* ---- the process */

/* Returns whether the network has served it.  It makes at most `moves` in all. */
static bool act(struct user *u, uint32_t moves)
{
    if (u->spec->does == SCENARIO_PAYS || u->spec->does == SCENARIO_PAYS_ENCRYPTED)
        return pay(u);
    if (u->spec->does != SCENARIO_USES_VOLITION)
        return u->count < moves && move(u);
    const bool has_moved =
        run_with_retries(u, u->count % 2u == 0 ? "volition in 2ether" : "volition out " MOVE);
    u->count += has_moved;
    return has_moved;
}

/* Without this, a network that refuses everything would pass every check. */
static void act_once_healed(struct user *u)
{
    char healed[NODE_PATH_BYTES];
    scenario_user_path(healed, u->r, u->index, SCENARIO_HEALED);
    while (access(healed, F_OK) != 0)
        sleep_ms(RECEIPT_POLL_MS);
    while (!act(u, SCENARIO_MOVES_MAX + LAST_MOVES) ||
           (u->spec->does == SCENARIO_WITHDRAWS_FAST && !await_fill(u)))
        sleep_ms(RETRY_MS);
    /* Encryption begins with the second epoch, which faults may have put off until now. */
    for (uint32_t i = 0; i < LAST_ENVELOPES && u->spec->does == SCENARIO_PAYS_ENCRYPTED; i++)
        while (!pay(u))
            sleep_ms(RETRY_MS);
    fputs(SCENARIO_SERVED, u->ledger);
}

/* Only the first ten have ether on the second chain, where no load takes these. */
static uint32_t account_of(const struct scenario *s, uint32_t index)
{
    return s->users[index].is_on_second ? index % SCENARIO_LOAD_ACCOUNTS
                                        : TESTNET_DEV_ACCOUNTS + index;
}

struct td_addr scenario_user_address(const struct scenario *s, uint32_t index)
{
    struct td_secp *secp = td_secp_new();
    struct td_secp_key key;
    struct td_addr address;
    TD_ASSERT(secp != NULL);
    testnet_dev_key(secp, &key, &address, account_of(s, index));
    td_secp_free(secp);
    return address;
}

static bool prepare(struct user *u)
{
    char path[NODE_PATH_BYTES];
    struct td_addr address;
    const uint32_t account = account_of(&u->r->s, u->index);
    td_rng_init(&u->rng, u->r->seed << 8 ^ (uint64_t)u->spec->does << 4 ^ u->index);
    u->secp = td_secp_new();
    TD_ASSERT(u->secp != NULL);
    testnet_dev_key(u->secp, &u->key, &address, account);
    td_addr_print(u->address, &address);
    const struct testnet_account_text text = testnet_dev_account_text(u->secp, account);
    const struct td_bytes key = td_bytes_of_text(text.key);
    scenario_user_path(u->home, u->r, u->index, "");
    scenario_user_path(path, u->r, u->index, "/key");
    if (td_folder_make(u->home, NULL) != 0 || td_file_replace(path, 0600, &key, 1) != 0)
        return false;
    scenario_user_path(path, u->r, u->index, "/ledger");
    u->ledger = fopen(path, "we");
    return u->ledger != NULL && setvbuf(u->ledger, NULL, _IOLBF, 0) == 0;
}

int scenario_user_live(const struct scenario_run *r, uint32_t index)
{
    struct user u = {.r = r, .spec = &r->s.users[index], .index = index};
    if (!prepare(&u))
        return NODE_EXIT_CANT_CREATE;
    sleep_ms(u.spec->at_ms);
    while (scenario_now_ms(r) < u.spec->at_ms + u.spec->for_ms) {
        (void)act(&u, SCENARIO_MOVES_MAX);
        if (u.spec->does == SCENARIO_WITHDRAWS) /* so that claims meet faults too */
            (void)claim(&u, 1);
        sleep_ms(u.spec->every_ms / 2 + (int64_t)td_rng_below(&u.rng, (uint64_t)u.spec->every_ms));
    }
    act_once_healed(&u);
    const bool claims =
        u.spec->does == SCENARIO_WITHDRAWS || u.spec->does == SCENARIO_WITHDRAWS_FAST;
    while (claims && !claim(&u, UINT32_MAX))
        sleep_ms(CLAIM_MS);
    return fclose(u.ledger) == 0 ? NODE_EXIT_OK : NODE_EXIT_IO;
}
