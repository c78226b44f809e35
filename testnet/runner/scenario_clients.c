/* Faults that kill a scenario's command, or the `tandem` command that a user waits for, or that cut
 * their power.  Each strikes each of its targets once. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>

#include "common/exit_codes.h"
#include "testnet/runner/scenario_run.h"

/* Of the runner's steps, so that a kill does not always come just after a start. */
constexpr uint32_t KILL_ONE_IN = 4;
constexpr uint64_t MS_NS = 1'000'000;

/* A command is target 0; users are their indexes. */
static bool is_target(const struct scenario_run *r, const struct scenario_fault *f, uint32_t target)
{
    return f->victim == SCENARIO_COMMAND
               ? target == 0
               : f->victim == SCENARIO_USERS && target < r->s.user_count &&
                     r->s.users[target].does == f->client;
}

/* Returns 0, or -1 with errno. */
static int request(struct simk_fault *out, enum simk_request what, const struct scenario_run *r,
                   uint32_t fault, uint32_t target)
{
    const struct scenario_fault *f = &r->s.faults[fault];
    char machine[NODE_PATH_BYTES];
    if (f->victim == SCENARIO_COMMAND)
        scenario_command_log(machine, r, &r->s.commands[f->client]);
    else
        scenario_user_path(machine, r, target, "");
    *out = (struct simk_fault){.id = fault,
                               .home = machine,
                               .kind = SIMK_POWER,
                               .trigger = f->fault.trigger,
                               .span_ns = f->fault.span_ms * MS_NS};
    const int result = simk_control(what, out);
    out->home = NULL;
    return result;
}

static bool try_kill(struct scenario_run *r, const struct scenario_fault *f, uint32_t target)
{
    const struct scenario_command_state *command = &r->commands[f->client];
    const bool runs = f->victim == SCENARIO_COMMAND
                          ? command->keeper > 0 && command->stop == SCENARIO_NOT_STOPPED
                          : testnet_alive(&r->user_commands[target]);
    if (!runs || scenario_draw(r, KILL_ONE_IN) != 0)
        return false;
    return f->victim == SCENARIO_COMMAND ? kill(command->keeper, SIGUSR1) == 0
                                         : kill(r->user_commands[target].pid, SIGKILL) == 0;
}

static void look_at(struct scenario_run *r, uint32_t fault, uint32_t target)
{
    const struct scenario_fault *f = &r->s.faults[fault];
    struct simk_fault told = {};
    if (f->fault.kind == TESTNET_FAULT_KILL
            ? !try_kill(r, f, target)
            : request(&told, SIMK_READ, r, fault, target) != 0 || !told.has_struck)
        return;
    r->faults[fault].struck |= UINT64_C(1) << target;
    scenario_note_strike(r, fault, &told);
    if (f->fault.kind == TESTNET_FAULT_KILL)
        scenario_say(r, "line %" PRIu32 " strikes\n", f->line);
    struct scenario_command_state *command = &r->commands[f->client];
    if (f->victim == SCENARIO_COMMAND && command->keeper > 0 &&
        command->stop == SCENARIO_NOT_STOPPED)
        command->stop = SCENARIO_KILLED;
}

void scenario_clients_look(struct scenario_run *r)
{
    for (uint32_t i = 0; i < r->s.fault_count; i++)
        for (uint32_t k = 0; k < SCENARIO_USERS_MAX && r->faults[i].state == SCENARIO_ACTIVE; k++)
            if (is_target(r, &r->s.faults[i], k) && (r->faults[i].struck >> k & 1u) == 0)
                look_at(r, i, k);
}

int scenario_clients_fault(struct scenario_run *r, uint32_t fault, bool begins)
{
    const struct scenario_fault *f = &r->s.faults[fault];
    struct simk_fault unused;
    if (begins)
        scenario_say(r, "%s of %s %s\n", testnet_fault_name(f->fault.kind),
                     f->victim == SCENARIO_COMMAND ? "command" : "user",
                     f->victim == SCENARIO_COMMAND ? r->s.commands[f->client].name
                                                   : scenario_activity_name(f->client));
    else
        scenario_clients_look(r);
    /* One that has not started yet has no machine, and one that is over would not start again. */
    if (begins && f->victim == SCENARIO_COMMAND && r->commands[f->client].over)
        return NODE_EXIT_OK;
    for (uint32_t k = 0; k < SCENARIO_USERS_MAX && f->fault.kind == TESTNET_FAULT_POWER; k++)
        if (is_target(r, f, k) &&
            request(&unused, begins ? SIMK_BEGIN : SIMK_END, r, fault, k) != 0 && errno != ENOENT)
            return node_cli_fail(&r->cli, r->err, NODE_EXIT_IO,
                                 "the simulator refuses the fault: %s", strerror(errno));
    return NODE_EXIT_OK;
}

/* Without `for`, the fault would last until the command is over. */
bool scenario_command_is_down(const struct scenario_run *r, uint32_t command)
{
    for (uint32_t i = 0; i < r->s.fault_count; i++) {
        const struct scenario_fault *f = &r->s.faults[i];
        if (f->victim == SCENARIO_COMMAND && f->client == command && f->for_ms > 0 &&
            r->faults[i].state == SCENARIO_ACTIVE && r->faults[i].struck != 0)
            return true;
    }
    return false;
}
