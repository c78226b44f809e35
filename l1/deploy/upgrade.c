#define _POSIX_C_SOURCE 200809L
#include "l1/deploy/upgrade.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "base/host/clock.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "l1/deploy/migration.h"
#include "l1/deploy/quote.h"
#include "l1/session/txmgr.h"
#include "settlement/client/pace.h"

#define OLD_VERSION 1u
#define CODE_BYTES_MAX 24576u /* EIP-170 */
#define LOOK_NS 500000000L
/* Between looks at a timelock that has longer than FAR_S to go. */
#define SLOW_LOOK_S 30
#define FAR_S 600u
#define TEXT_BYTES 400u
/* For the cost of what follows the contracts: a byte of the genesis file (EIP-7623), and the
 * migration, as so many new storage slots. */
#define FILE_BYTE_GAS 40u
#define MIGRATION_SLOTS 50u
#define CALLDATA_BYTES (4u + 2u * L1_ABI_WORD + NODE_L1_PART_BYTES) /* a part is the longest */

enum step_kind {
    STEP_SEND,     /* `call` */
    STEP_TIMELOCK, /* until `due_s` */
    STEP_FINALITY, /* until L1 cannot undo the upgrade */
    STEP_GOVERNOR, /* has to send `call` */
    STEP_ACTIVATE, /* the validators' turn */
    STEP_CHAINS,   /* a chain on the hub has not finalized a batch of version 2 */
    STEP_DONE,
    STEP_FAIL, /* with `code` */
};

struct step {
    enum step_kind kind;
    char name[56]; /* of the intent */
    char text[TEXT_BYTES];
    struct l1_call call;
    bool deploys; /* `call` is a step of the plan */
    uint64_t due_s, height;
    int code;
};

struct upgrading {
    const struct node_l1_upgrade *c;
    FILE *progress;
    struct node_l1_plan plan; /* empty until the new contracts are needed */
    struct node_l1_plan_input in;
    struct node_l1_genesis_file file;
    struct node_l1_migration migration;
    struct td_wei unbacked; /* genesis ether that the bridge lacks */
    struct l1_txmgr txmgr;  /* closed until something may have to be sent */
    struct node_l1_at latest;
    struct td_addr hub, timelock, verifier;
    struct step step;
    char said[TEXT_BYTES], tried[56];
    bool funded; /* the account was found to have enough */
    uint32_t reverts;
    uint64_t stuck_s; /* since when L1 is silent or does not show a step's effect; 0: it is not */
    uint8_t calldata[CALLDATA_BYTES], code[CODE_BYTES_MAX];
    struct td_writer w; /* to `calldata` */
};

__attribute__((format(printf, 3, 4))) static enum td_error
next_is(struct upgrading *u, enum step_kind kind, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(u->step.text, sizeof u->step.text, format, args);
    va_end(args);
    u->step.kind = kind;
    return TD_OK;
}

/* For a failure that has been reported. */
static enum td_error next_is_exit(struct upgrading *u, int code)
{
    u->step = (struct step){.kind = STEP_FAIL, .code = code};
    return TD_OK;
}

/* ---- the account */

static bool has_account(const struct upgrading *u)
{
    return u->c->sender != NULL ||
           node_config_text(&u->c->cli->config, NODE_OPT_L1_KEYSTORE)[0] != '\0';
}

static int open_sender(struct upgrading *u)
{
    const struct l1_txmgr_config config = {.cli = u->c->cli,
                                           .err = u->c->err,
                                           .role = L1_ROLE_UPGRADE,
                                           .rpc = u->c->rpc,
                                           .key_file = u->c->sender};
    return u->txmgr.sender != NULL ? NODE_EXIT_OK : l1_txmgr_open(&u->txmgr, &config);
}

/* ---- what comes next */

static enum td_error next_is_call(struct upgrading *u, const struct td_addr *to, const char *name,
                                  const char *text)
{
    TD_ASSERT(u->w.err == TD_OK);
    u->step.call = (struct l1_call){.to = *to, .data = td_bytes_of(u->calldata, u->w.len)};
    snprintf(u->step.name, sizeof u->step.name, "%s", name);
    return next_is(u, STEP_SEND, "%s", text);
}

/* `op` NULL, here and below: u->migration. */
static enum td_error next_is_schedule(struct upgrading *u, const struct node_l1_operation *op,
                                      const char *what)
{
    char name[sizeof u->step.name];
    uint64_t delay_s;
    bool may = false;
    int code = has_account(u) ? open_sender(u) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return next_is_exit(u, code);
    enum td_error err =
        node_l1_view(&u->latest, &u->timelock, abi_timelock_get_min_delay_u64(&delay_s));
    if (err == TD_OK && u->txmgr.sender != NULL)
        err = node_l1_read_may_schedule(&u->latest, &u->timelock,
                                        l1_sender_account(u->txmgr.sender), &may);
    if (err != TD_OK)
        return err;
    if (op != NULL)
        node_l1_put_schedule(&u->w, op, delay_s);
    else
        node_l1_migration_put_schedule(&u->w, &u->migration, delay_s);
    snprintf(name, sizeof name, "schedule %s", what);
    (void)next_is_call(u, &u->timelock, name, "");
    return next_is(u, may ? STEP_SEND : STEP_GOVERNOR, "%s %s, with a delay of %" PRIu64 " s",
                   may ? "scheduling" : "the governor has to schedule", what, delay_s);
}

/* `due_s` as node_l1_read_due has it. */
static enum td_error next_of_operation(struct upgrading *u, const struct node_l1_operation *op,
                                       const char *what, uint64_t due_s)
{
    char name[sizeof u->step.name], text[TEXT_BYTES];
    if (due_s > u->latest.head.time) {
        char when[32] = "";
        struct tm utc;
        if (gmtime_r(&(time_t){(time_t)due_s}, &utc) != NULL)
            strftime(when, sizeof when, "%Y-%m-%d %H:%M:%S UTC", &utc);
        u->step.due_s = due_s;
        return next_is(u, STEP_TIMELOCK, "%s waits in the timelock until %s", what, when);
    }
    if (due_s == 0)
        return next_is_schedule(u, op, what);
    if (op != NULL)
        node_l1_put_execute(&u->w, op);
    else
        node_l1_migration_put_execute(&u->w, &u->migration);
    snprintf(name, sizeof name, "execute %s", what);
    snprintf(text, sizeof text, "executing %s", what);
    return next_is_call(u, &u->timelock, name, text);
}

static enum td_error has_code(struct upgrading *u, const struct td_addr *at, bool *out)
{
    size_t len = 0;
    enum td_error err = l1_rpc_code(u->c->rpc, at, &u->latest.head, u->code, sizeof u->code, &len);
    *out = len > 0;
    return err;
}

static enum td_error next_is_deployment(struct upgrading *u, const struct node_l1_step *s)
{
    char address[TD_ADDR_TEXT_BYTES];
    bool there;
    enum td_error err = has_code(u, &NODE_L1_CREATE2_DEPLOYER, &there);
    td_addr_print(address, there ? &s->created : &NODE_L1_CREATE2_DEPLOYER);
    if (err != TD_OK)
        return err;
    if (!there)
        return next_is(u, STEP_FAIL,
                       "this L1 has no CREATE2 deployer at %s\n"
                       "Send the deterministic deployment proxy's keyless transaction there first",
                       address);
    u->step.call = s->call;
    u->step.deploys = true;
    snprintf(u->step.name, sizeof u->step.name, "create %s", address);
    return next_is(u, STEP_SEND, "deploying %s at %s", s->name, address);
}

static enum td_error read_old(struct upgrading *u, struct node_l1_addresses *old)
{
    *old = (struct node_l1_addresses){
        .timelock = u->timelock, .verifier_hub = u->hub, .chain = u->c->genesis->contract};
    enum td_error err =
        node_l1_view(&u->latest, &old->chain, abi_chain_message_hub(&old->message_hub));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &old->chain, abi_chain_registry(&old->previous_registry));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &old->previous_registry,
                           abi_registry_stake_unit(&u->in.stake_unit));
    return err;
}

static int make_plan(struct upgrading *u, const struct node_l1_addresses *old)
{
    char contracts[NODE_PATH_BYTES], text[NODE_L1_PLAN_TEXT_BYTES];
    int code = u->c->find_contracts(u->c->ctx, contracts);
    u->in.contracts = contracts;
    if (code == NODE_EXIT_OK && node_l1_plan_upgrade(&u->plan, &u->in, old, text) != TD_OK)
        code = node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_CONFIG, "%s", text);
    u->in.contracts = NULL;
    if (code == NODE_EXIT_OK && u->file.count == 0)
        fputs("the genesis file is too large to publish: a rebuild from L1 will need a copy\n",
              u->progress);
    return code;
}

/* A step, unless the file is on L1.  *since: then the block of its first part. */
static enum td_error next_of_genesis_file(struct upgrading *u, uint64_t *since)
{
    const struct node_l1_addresses *at = &u->plan.at;
    bool listed = u->file.count == 0;
    enum td_error err = TD_OK;
    *since = 0;
    for (uint32_t i = 0; i < u->file.count && err == TD_OK; i++) {
        char name[sizeof u->step.name], text[TEXT_BYTES];
        uint64_t block;
        err = node_l1_read_part_block(&u->latest, &at->genesis_files, &u->file.parts[i], &block);
        *since = err == TD_OK && i == 0 ? block : *since;
        if (err != TD_OK || block != 0)
            continue;
        node_l1_put_part(&u->w, &u->file, i);
        snprintf(name, sizeof name, "publish part %" PRIu32, i);
        snprintf(text, sizeof text, "publishing the genesis file, part %" PRIu32 " of %" PRIu32,
                 i + 1u, u->file.count);
        return next_is_call(u, &at->genesis_files, name, text);
    }
    if (err == TD_OK && !listed)
        err = node_l1_read_listed(&u->latest, &at->genesis_files, &u->file, &at->chain, &listed);
    if (err != TD_OK || listed)
        return err;
    node_l1_put_listing(&u->w, &u->file, &at->chain);
    return next_is_call(u, &at->genesis_files, "list the genesis", "listing the genesis file");
}

static enum td_error next_before_upgrade(struct upgrading *u)
{
    struct node_l1_addresses old;
    uint64_t due_s = 0, since;
    enum td_error err = u->plan.count == 0 ? read_old(u, &old) : TD_OK;
    int code = err == TD_OK && u->plan.count == 0 ? make_plan(u, &old) : NODE_EXIT_OK;
    if (err != TD_OK || code != NODE_EXIT_OK)
        return err != TD_OK ? err : next_is_exit(u, code);
    u->verifier = u->plan.at.verifier;
    for (uint32_t i = 0; i < u->plan.count; i++) {
        bool there;
        err = has_code(u, &u->plan.steps[i].created, &there);
        if (err != TD_OK || !there)
            return err != TD_OK ? err : next_is_deployment(u, &u->plan.steps[i]);
    }
    err = next_of_genesis_file(u, &since);
    if (err != TD_OK || u->step.kind == STEP_SEND)
        return err;
    err = node_l1_migration_init(&u->migration, &u->latest, &u->plan.at, &u->in);
    if (err == TD_OK)
        err = node_l1_migration_due(&u->migration, &u->latest, &u->timelock, &due_s);
    if (err == TD_OK && due_s == 0)
        err = node_l1_migration_find(&u->migration, &due_s, &u->latest, &u->plan.at, since);
    return err == TD_OK ? next_of_operation(u, NULL, "the upgrade", due_s) : err;
}

/* A step, if the backing is wanted and some is missing. */
static enum td_error next_of_backing(struct upgrading *u)
{
    const struct node_genesis *g = u->c->genesis;
    char amount[NODE_AMOUNT_TEXT_BYTES], text[TEXT_BYTES];
    struct td_addr bridge;
    enum td_error err = node_l1_view(&u->latest, &g->contract, abi_chain_bridge(&bridge));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &bridge, abi_bridge_unbacked(g->chain_id, &u->unbacked));
    if (err != TD_OK)
        return err;
    if (!u->c->choices.back || td_wei_is_zero(&u->unbacked))
        return TD_OK;
    node_amount_print(amount, &u->unbacked);
    snprintf(text, sizeof text, "paying the backing of %s into the bridge", amount);
    abi_bridge_pay_in(&u->w, g->chain_id);
    err = next_is_call(u, &bridge, "pay in", text);
    u->step.call.value = u->unbacked;
    return err;
}

static enum td_error next_is_activation(struct upgrading *u, const struct td_addr *behind)
{
    char address[TD_ADDR_TEXT_BYTES];
    struct abi_status status;
    td_addr_print(address, behind);
    if (!td_addr_eq(behind, &u->c->genesis->contract))
        return next_is(u, STEP_CHAINS,
                       "version 1 stays usable: the chain at %s shares the hub and has not "
                       "finalized a batch of version 2",
                       address);
    enum td_error err = node_l1_read_status(&u->latest, behind, &status);
    if (err != TD_OK)
        return err;
    u->step.height = status.last_block + 1u;
    return next_is(u, STEP_ACTIVATE,
                   "L1 takes version 2.  When every node runs this release, restart each validator "
                   "with this setting, or a later height:\n\n"
                   "    [upgrade]\n    version_2_height = %" PRIu64 "\n\n"
                   "Once a batch of version 2 is finalized, run this command again to end "
                   "version 1.",
                   u->step.height);
}

/* An entry that also proves version 2 must stay, so then version 1 leaves the table. */
static enum td_error read_ending(struct upgrading *u, struct node_l1_operation *op)
{
    uint64_t entries[NODE_L1_PROVEN_VERSION + 1u] = {0};
    struct td_addr council;
    enum td_error err =
        node_l1_view(&u->latest, &u->c->genesis->contract, abi_chain_council(&council));
    for (uint64_t v = OLD_VERSION; v <= NODE_L1_PROVEN_VERSION && err == TD_OK; v++)
        err = node_l1_view(&u->latest, &council, abi_council_entry_of(v, &entries[v]));
    if (err == TD_OK && entries[OLD_VERSION] == entries[NODE_L1_PROVEN_VERSION])
        node_l1_operation_set_version(op, &council, OLD_VERSION, 0);
    else
        node_l1_operation_disable(op, &u->hub, entries[OLD_VERSION]);
    return err;
}

/* Batches that were dropped have to be committed again, so version 1 stays while any chain's can.
 */
static enum td_error next_with_entry(struct upgrading *u)
{
    const struct td_addr *chain = &u->c->genesis->contract;
    struct node_l1_at final = {.rpc = u->c->rpc};
    struct node_l1_program old, settled = {.disabled = false};
    struct node_l1_operation op;
    struct td_addr behind = {{0}};
    uint64_t due_s;
    enum td_error err = node_l1_read_entry(&u->latest, chain, OLD_VERSION, &old);
    if (err == TD_OK && (old.disabled || td_addr_is_zero(&old.verifier)))
        return next_is(u, STEP_DONE, "nothing to do: L1 takes version 2 and no older one");
    if (err == TD_OK)
        err = l1_rpc_head(final.rpc, node_l1_final(&u->c->cli->config), &final.head);
    if (err == TD_OK)
        err = node_l1_read_program(&final, chain, &settled);
    if (err == TD_E_NOTFOUND || (err == TD_OK && td_addr_is_zero(&settled.verifier)))
        return next_is(u, STEP_FINALITY,
                       "the contracts are upgraded, in a block that is not final yet");
    if (err == TD_OK)
        err = read_ending(u, &op);
    if (err == TD_OK)
        err = node_l1_read_due(&u->latest, &u->timelock, &op, &due_s);
    if (err == TD_OK && due_s <= u->latest.head.time)
        err = node_l1_find_chain_behind(&u->latest, &final, chain, NODE_L1_PROVEN_VERSION, &behind);
    if (err != TD_OK)
        return err;
    return td_addr_is_zero(&behind) ? next_of_operation(u, &op, "the end of version 1", due_s)
                                    : next_is_activation(u, &behind);
}

static enum td_error next_after_upgrade(struct upgrading *u)
{
    struct node_l1_program entry;
    enum node_l1_verifier is;
    enum td_error err = node_l1_read_program(&u->latest, &u->c->genesis->contract, &entry);
    if (err == TD_OK)
        err = node_l1_judge_entry(&u->latest, &entry, u->c->keys, &is);
    if (err != TD_OK)
        return err;
    u->verifier = entry.verifier;
    if (is != NODE_L1_VERIFIER_USABLE)
        return next_is(
            u, STEP_FAIL, "%s",
            is == NODE_L1_VERIFIER_FOREIGN
                ? "the verifier of version 2 has other keys than this program\nRun the "
                  "build, with its tandem-guest.elf, whose `tandem prover keys` L1 pins"
                : "the governor has ended version 2's verifier\nThe timelock has to add "
                  "another and name it in the version table: see docs/use/governance.md");
    err = next_of_backing(u);
    return err != TD_OK || u->step.kind == STEP_SEND ? err : next_with_entry(u);
}

/* Fills u->step for the block u->latest. */
static enum td_error decide(struct upgrading *u)
{
    const struct node_genesis *g = u->c->genesis;
    struct abi_status status;
    struct td_hash there, domain;
    struct td_addr council;
    u->step = (struct step){.kind = STEP_FAIL, .code = NODE_EXIT_CHECK_FAILED};
    td_writer_init(&u->w, u->calldata, sizeof u->calldata);
    enum td_error err = node_l1_read_status(&u->latest, &g->contract, &status);
    if (err == TD_E_NOTFOUND || (err == TD_OK && status.epochs == 0))
        return next_is(u, STEP_FAIL, "the chain is not on L1\n`tandem l1 deploy` puts it there");
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &g->contract, abi_chain_verifier_hub(&u->hub));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &u->hub, abi_verifier_hub_owner(&u->timelock));
    if (err == TD_OK)
        err = node_l1_read_first_domain(&u->latest, &g->contract, &there);
    if (err == TD_OK)
        err = node_l1_read_council(&u->latest, &g->contract, &council);
    if (err != TD_OK)
        return err;
    const bool upgraded = !td_addr_is_zero(&council);
    /* The file's balances are declared for good, so it must be this chain's. */
    td_eip712_domain_tandem(&domain, g->l1_chain_id, &g->contract, g->chain_id, &g->genesis_hash);
    if (!td_hash_eq(&there, &domain))
        return next_is(u, STEP_FAIL,
                       "the contract that the genesis file names serves another chain\nUse the "
                       "file that the chain was started with");
    return upgraded ? next_after_upgrade(u) : next_before_upgrade(u);
}

/* ---- doing it */

static uint64_t now_ns(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

/* True at the end of each L1_PATIENCE_S of being stuck. */
static bool out_of_patience(struct upgrading *u)
{
    if (u->stuck_s != 0 && l1_now_s() - u->stuck_s < L1_PATIENCE_S)
        return false;
    const bool over = u->stuck_s != 0;
    u->stuck_s = l1_now_s();
    return over;
}

static int check_funds(struct upgrading *u)
{
    const struct node_l1_deployment on = {u->c->cli, u->progress, u->c->err, u->c->rpc,
                                          u->c->genesis};
    const struct node_l1_work further = {
        .gas = u->file.count == 0 ? 0 : FILE_BYTE_GAS * (uint32_t)u->file.len,
        .slots = MIGRATION_SLOTS};
    bool done[NODE_L1_STEPS_MAX] = {false};
    for (uint32_t i = 0; i < u->plan.count; i++)
        if (has_code(u, &u->plan.steps[i].created, &done[i]) != TD_OK)
            done[i] = true; /* the sender tells, if it is not */
    u->funded = true;
    return node_l1_check_funds(&on, l1_sender_account(u->txmgr.sender), &u->plan, done, further,
                               L1_PATIENCE_S);
}

/* One round.  The step is over when L1 shows its effect, whoever has sent it. */
static int send_step(struct upgrading *u)
{
    const char *name = u->step.name;
    struct l1_progress now;
    int code = open_sender(u);
    if (code == NODE_EXIT_OK && u->step.deploys && !u->funded)
        code = check_funds(u);
    if (code == NODE_EXIT_OK && strcmp(u->tried, name) != 0) {
        memcpy(u->tried, name, sizeof u->tried);
        u->stuck_s = 0;
        const enum td_error err = l1_sender_try(u->txmgr.sender, name, &u->step.call);
        if (err != TD_OK && err != TD_E_EXISTS)
            return node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_IO, "%s",
                                 l1_sender_why(u->txmgr.sender));
    }
    if (code == NODE_EXIT_OK)
        code = l1_txmgr_await(&u->txmgr, name, name, L1_STAGE_FINISHED, &now);
    if (code == L1_TXMGR_AGAIN)
        u->stuck_s = 0;
    const struct l1_failure *failure = code == NODE_EXIT_OK && now.outcome == L1_REVERTED
                                           ? l1_sender_failure(u->txmgr.sender, name)
                                           : NULL;
    if (failure != NULL && !failure->by_contract && ++u->reverts < L1_TRIES_MAX)
        u->tried[0] = '\0'; /* the next try gets more gas */
    return code == NODE_EXIT_OK && out_of_patience(u)
               ? node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_CHECK_FAILED,
                               "%s: L1 took the transaction without that effect\n%s", name,
                               failure != NULL ? failure->text : "Run this again")
               : code;
}

static int bear_silence(struct upgrading *u, enum td_error err)
{
    const char *why = err == TD_E_NOTFOUND ? "its contracts are not those of a Tandem chain"
                      : l1_rpc_why(u->c->rpc)[0] != '\0' ? l1_rpc_why(u->c->rpc)
                                                         : "events are missing";
    if (!out_of_patience(u))
        return NODE_EXIT_OK;
    if (!u->c->wait)
        return node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             why);
    fprintf(u->c->err, "tandem l1 upgrade: L1 does not answer: %s\n", why);
    return NODE_EXIT_OK;
}

/* Until u->step is one that this process neither does nor waits for. */
static int advance(struct upgrading *u)
{
    struct td_hash decided = {{0}};
    struct l1_pace pace = {.seen = false};
    enum td_error err = TD_OK;
    for (;;) {
        struct timespec pause = {.tv_nsec = LOOK_NS};
        const struct step *step = &u->step;
        int code = NODE_EXIT_OK;
        if (l1_pace_due(&pace, now_ns() / 1000000u)) {
            struct l1_head head;
            err = l1_rpc_head(u->c->rpc, L1_LATEST, &head);
            if (l1_pace_seen(&pace, now_ns() / 1000000u, err == TD_OK ? &head : NULL))
                u->latest.head = head;
            if (err == TD_OK && !td_hash_eq(&decided, &u->latest.head.hash))
                err = decide(u);
        }
        decided = err == TD_OK ? u->latest.head.hash : (struct td_hash){{0}};
        const bool waits =
            u->c->wait && (step->kind == STEP_TIMELOCK || step->kind == STEP_FINALITY);
        if (err == TD_OK && step->kind != STEP_SEND && !waits)
            return NODE_EXIT_OK;
        if (err == TD_OK && strcmp(u->said, step->text) != 0) {
            memcpy(u->said, step->text, sizeof u->said);
            fprintf(u->progress, "%s\n", step->text);
            fflush(u->progress);
        }
        if (err != TD_OK)
            code = bear_silence(u, err);
        else if (step->kind == STEP_SEND)
            code = send_step(u);
        else
            u->stuck_s = 0;
        if (code == L1_TXMGR_AGAIN) /* it has paused */
            continue;
        if (code != NODE_EXIT_OK)
            return code;
        if (step->kind == STEP_TIMELOCK && step->due_s > u->latest.head.time + FAR_S)
            pause.tv_sec = SLOW_LOOK_S;
        nanosleep(&pause, NULL);
    }
}

/* ---- the result */

static int report(const struct upgrading *u)
{
    static const char *const NEXT[] = {
        [STEP_TIMELOCK] = "timelock", [STEP_FINALITY] = "finality", [STEP_GOVERNOR] = "governor",
        [STEP_ACTIVATE] = "activate", [STEP_CHAINS] = "chains",     [STEP_DONE] = "nothing"};
    const struct step *step = &u->step;
    const bool governor = step->kind == STEP_GOVERNOR;
    char to[TD_ADDR_TEXT_BYTES], verifier[TD_ADDR_TEXT_BYTES];
    char data[2u * NODE_L1_MIGRATION_BYTES + 3u], unbacked[NODE_AMOUNT_TEXT_BYTES];
    FILE *out = u->c->out;
    if (step->kind == STEP_FAIL)
        return step->text[0] == '\0'
                   ? step->code
                   : node_cli_fail(u->c->cli, u->c->err, step->code, "%s", step->text);
    td_addr_print(to, &u->timelock);
    td_addr_print(verifier, &u->verifier);
    TD_ASSERT(td_hex_encode(data, sizeof data, TD_HEX_PREFIXED, u->calldata,
                            governor ? step->call.data.len : 0) == TD_OK);
    if (!u->c->cli->json) {
        fprintf(out, "%s\n", step->text);
        node_amount_print(unbacked, &u->unbacked);
        if (!td_wei_is_zero(&u->unbacked))
            fprintf(out,
                    "No ether can leave the chain until its genesis balances are backed: %s is "
                    "missing.\nPay it in with --back.\n",
                    unbacked);
        if (governor)
            fprintf(out, "  to        %s\n  calldata  %s\n", to, data);
        if (governor || step->kind == STEP_TIMELOCK || step->kind == STEP_FINALITY)
            fputs("Run this command again afterwards.\n", out);
        return NODE_EXIT_OK;
    }
    json_t *root =
        json_pack("{s:s,s:s,s:s,s:s?,s:o,s:o}", "next", NEXT[step->kind], "verifier", verifier,
                  "timelock", to, "calldata", governor ? data : NULL, "due",
                  step->due_s != 0 ? json_integer((json_int_t)step->due_s) : json_null(), "height",
                  step->height != 0 ? json_integer((json_int_t)step->height) : json_null());
    if (root == NULL)
        return NODE_EXIT_INTERNAL;
    json_dumpf(root, out, JSON_COMPACT);
    fputc('\n', out);
    json_decref(root);
    return NODE_EXIT_OK;
}

int node_l1_upgrade(const struct node_l1_upgrade *config)
{
    struct upgrading *u = calloc(1, sizeof *u);
    if (u == NULL)
        return NODE_EXIT_INTERNAL;
    u->c = config;
    u->progress = config->cli->json ? config->err : config->out;
    u->latest.rpc = config->rpc;
    u->in = (struct node_l1_plan_input){.genesis = config->genesis,
                                        .choices = config->choices,
                                        .key = config->key,
                                        .list = config->keys->whitelist,
                                        .blocks = config->keys->program};
    int code = node_l1_genesis_file_init(&u->file, config->genesis) == TD_OK
                   ? advance(u)
                   : node_cli_fail(config->cli, config->err, NODE_EXIT_INTERNAL,
                                   "no memory for the genesis file");
    if (code == NODE_EXIT_OK)
        code = report(u);
    l1_txmgr_close(&u->txmgr);
    node_l1_genesis_file_free(&u->file);
    if (u->plan.count > 0)
        node_l1_plan_free(&u->plan);
    free(u);
    return code;
}
