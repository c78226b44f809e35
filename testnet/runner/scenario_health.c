/* A quorum covers up for one node that is stuck, and a node repairs much of its own damage.  These
 * checks look at each node by itself. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <string.h>
#include <sys/wait.h>

#include "base/core/hex.h"
#include "testnet/network/process.h"
#include "testnet/runner/scenario_run.h"

/* Warnings that only a liar, or one kind of fault, may cause. */
static const struct alarm {
    const char *code;
    bool liars_cause;
    const char *words[3]; /* of the faults that do */
} ALARMS[] = {
    {"T1110", .words = {"lost-guard", "no-sync"}},
    {"T1112", .liars_cause = true},
    {"T1130", .words = {"evict", "blocked-eviction"}},
    {"T1142", .words = {"endorse"}},
    {"T1150", .liars_cause = true, .words = {"lost-envelope-key", "no-sync"}},
    {"T1152", .liars_cause = true, .words = {"lost-envelope-key", "lost-guard", "no-sync"}},
    {"T1205", .words = {"flip", "no-sync"}},
    {"T1403", .words = {"fork"}},
    {"T1408", .words = {"bad-logs", "lie"}},
    {"T2005", .liars_cause = true},
    {"T2007", .liars_cause = true},
    {"T2009", .liars_cause = true},
    {.code = "T4021"},
    {.code = "T4040"},
    {.code = "T4042"},
};

static bool has_fault(const struct scenario_run *r, const char *word)
{
    const struct scenario *s = &scenario_main(r)->s;
    for (uint32_t i = 0; word != NULL && i < s->fault_count; i++)
        if (strcmp(s->faults[i].fault.word, word) == 0)
            return true;
    return false;
}

static bool has_deep_reorg(const struct scenario_run *r)
{
    const struct scenario *s = &scenario_main(r)->s;
    for (const struct scenario_fault *f = s->faults; f < s->faults + s->fault_count; f++)
        if (strcmp(f->fault.word, "reorg") == 0 &&
            f->fault.amount > 2u * testnet_profile(s->l1_profile)->epoch_slots)
            return true;
    return false;
}

static bool is_caused(const struct scenario_run *r, const struct alarm *a)
{
    for (size_t i = 0; i < sizeof a->words / sizeof a->words[0]; i++)
        if (has_fault(r, a->words[i]))
            return true;
    return (a->liars_cause && r->liars != 0) ||
           (strcmp(a->code, "T1403") == 0 && has_deep_reorg(r));
}

void scenario_check_alarms(struct scenario_run *r, struct scenario_check *c)
{
    char key[sizeof "code T1234"];
    json_t *reached = json_object();
    scenario_find_reached(reached, r);
    scenario_result(c, "alarms", true, "none without its cause");
    for (size_t i = 0; i < sizeof ALARMS / sizeof ALARMS[0] && c->good; i++) {
        (void)snprintf(key, sizeof key, "code %s", ALARMS[i].code);
        if (json_object_get(reached, key) != NULL && !is_caused(r, &ALARMS[i]))
            scenario_result(c, "alarms", false, "a log has %s, which no fault explains",
                            ALARMS[i].code);
    }
    scenario_examined(c, json_object_size(reached));
    json_decref(reached);
}

/* ---- health */

static const char *text_in(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static bool is_ready(struct scenario_run *r, struct scenario_check *c, uint32_t node)
{
    struct node_http_client *ops = &r->nodes[node].ops;
    json_t *page = node_http_get(ops, "/healthz") == TD_OK
                       ? json_loadb(ops->body, ops->body_len, 0, NULL)
                       : NULL;
    const json_t *duty = json_object_get(page, "duty");
    const char *name;
    json_t *part;
    if (page == NULL)
        return scenario_result(c, "health", false, "n%" PRIu32 " does not answer", node);
    /* Without its guard a key waits for the next epoch, which may be an hour away. */
    if (strcmp(text_in(duty, "state"), "not_signing") == 0 && !has_fault(r, "lost-guard"))
        scenario_result(c, "health", false, "n%" PRIu32 " does not sign: %s", node,
                        text_in(duty, "reason"));
    json_object_foreach(json_object_get(page, "components"), name, part)
    {
        const bool is_l1s = strcmp(name, "l1") == 0 || strcmp(name, "settlement") == 0;
        const bool is_bad = is_l1s ? strcmp(text_in(part, "health"), "ready") != 0
                                   : strcmp(text_in(part, "health"), "not_ready") == 0 &&
                                         strcmp(text_in(duty, "state"), "standby") != 0;
        if (is_bad)
            scenario_result(c, "health", false, "n%" PRIu32 ", %s: %s", node, name,
                            text_in(part, "reason"));
    }
    json_decref(page);
    return c->good;
}

static bool is_pool_drained(struct scenario_run *r, struct scenario_check *c, uint32_t node)
{
    const struct scenario *s = &scenario_main(r)->s;
    char address[TD_ADDR_TEXT_BYTES], params[sizeof address + 16u];
    for (uint32_t i = 0; i < s->user_count; i++) {
        const struct td_addr user = scenario_user_address(s, i);
        uint64_t nonces[2] = {};
        td_addr_print(address, &user);
        for (size_t k = 0; k < 2; k++) {
            (void)snprintf(params, sizeof params, "[\"%s\",\"%s\"]", address,
                           k == 0 ? "latest" : "pending");
            (void)testnet_rpc_number(&nonces[k], &r->nodes[node].rpc, "eth_getTransactionCount",
                                     params);
        }
        if (nonces[0] != nonces[1])
            return scenario_result(c, "health", false,
                                   "n%" PRIu32 " has the nonce %" PRIu64 " for the user of line "
                                   "%" PRIu32 ", and the pending one %" PRIu64,
                                   node, nonces[0], s->users[i].line, nonces[1]);
    }
    return true;
}

bool scenario_is_healthy(struct scenario_run *r, struct scenario_check *c)
{
    scenario_result(c, "health", true, "each node is ready, does its duty, and holds nothing back");
    for (uint32_t i = 0; i < testnet_count(&r->net) && c->good; i++)
        if (scenario_honest(r, i) && is_ready(r, c, i))
            (void)is_pool_drained(r, c, i);
    return c->good;
}

/* ---- databases */

void scenario_check_databases(struct scenario_run *r, struct scenario_check *c)
{
    char program[NODE_PATH_BYTES], home[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    char *const argv[] = {"tandem", "db", "check", "--home", home, NULL};
    const struct testnet_program p = {.path = program, .argv = argv, .log = log, .bound = true};
    uint32_t count = 0;
    for (uint32_t i = 0; i < testnet_count(&r->net); i++) {
        struct testnet_process checker;
        int status = -1;
        if (!scenario_honest(r, i) || r->s.settings[i].program[0] != '\0')
            continue;
        testnet_path(home, &r->net, i, NULL);
        testnet_path(log, &r->net, i, "check.log");
        if (testnet_own_program(program, "") == 0 && testnet_run_program(&checker, &p) == 0)
            (void)waitpid(checker.pid, &status, 0);
        if (status != 0) {
            scenario_result(c, "databases", false,
                            "a database is damaged; see n%" PRIu32 "/check.log", i);
            return;
        }
        count++;
    }
    scenario_result(c, "databases", true, "%" PRIu32 " are whole", count);
    scenario_examined(c, count);
}
