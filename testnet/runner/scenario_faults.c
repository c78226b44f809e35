/* When each fault of a scenario begins and ends. */
#define _XOPEN_SOURCE 700
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "common/exit_codes.h"
#include "testnet/faults/abuse.h"
#include "testnet/network/process.h"
#include "testnet/runner/scenario_run.h"

/* A run that has lasted so long gets no new faults, so that it can finish. */
#define PATIENCE_MS 300000

static struct testnet *network_of(struct scenario_run *r, const struct scenario_fault *f)
{
    return f->hits_second ? &r->second->net : &r->net;
}

/* Learns which processes run, before a fault puts others in their places. */
static void refresh(struct scenario_run *r)
{
    scenario_reap(r);
    scenario_second_refresh(r);
}

static void mark_paused(struct scenario_run *r, const struct scenario_fault *f,
                        const struct scenario_fault_state *st, bool paused)
{
    struct scenario_run *chain = f->hits_second ? r->second : r;
    for (uint32_t i = 0; i < testnet_count(&chain->net); i++)
        if (f->fault.kind == TESTNET_FAULT_PAUSE && (st->set >> i & 1u) != 0)
            chain->nodes[i].paused = paused;
}

/* A node that runs, as the seed has it; any when none does. */
static uint32_t running_node(struct scenario_run *r)
{
    uint32_t count = testnet_count(&r->net), node = scenario_draw(r, count);
    for (uint32_t i = 0; i < count; i++)
        if (testnet_alive(&r->net.nodes[(node + i) % count]))
            return (node + i) % count;
    return node;
}

/* Whom the fault is about, where that is not known before. */
static void choose_nodes(struct scenario_run *r, const struct scenario_fault *f,
                         struct testnet_fault *one)
{
    uint64_t all = (UINT64_C(1) << testnet_count(&r->net)) - 1u;
    uint32_t leader = f->leader ? scenario_leader(r) : UINT32_MAX;
    if (f->leader)
        one->a = UINT64_C(1) << (leader == UINT32_MAX ? 0 : leader);
    if (f->random)
        one->a = UINT64_C(1) << running_node(r);
    if (f->to_rest)
        one->b = all;
    one->b &= ~one->a;
}

/* It is over at once, and is not undone. */
static int upgrade(struct scenario_run *r, uint32_t i)
{
    const struct scenario_fault *f = &r->s.faults[i];
    char program[NODE_PATH_BYTES];
    scenario_path(program, r, f->program);
    scenario_reap(r);
    for (uint32_t node = 0; node < testnet_count(&r->net); node++) {
        if (!testnet_nodes_have(r->faults[i].set, node))
            continue;
        scenario_say(r, "upgrade n%" PRIu32 " to %s\n", node,
                     f->program[0] != '\0' ? f->program : "this program");
        const bool starts =
            r->daemons.outdated[node] && !testnet_alive(testnet_daemon(&r->net, node));
        r->daemons.outdated[node] = false;
        if (testnet_upgrade(&r->net, node, f->program[0] != '\0' ? program : NULL, true) != 0 ||
            (starts && testnet_daemon_start(&r->net, node, true) != 0))
            return node_cli_fail(&r->cli, r->err, NODE_EXIT_IO, "cannot upgrade n%" PRIu32 ": %s",
                                 node, strerror(errno));
    }
    r->faults[i].state = SCENARIO_OVER;
    r->faults[i].has_hit = true;
    r->over++;
    return NODE_EXIT_OK;
}

/* The line has the keys that would strike there again. */
void scenario_note_strike(struct scenario_run *r, uint32_t fault, const struct simk_fault *told)
{
    struct scenario_fault_state *st = &r->faults[fault];
    st->has_hit = true;
    if (told->struck.nth == 0)
        return;
    st->strike = told->struck;
    st->strike_count++;
    scenario_say(r,
                 "line %" PRIu32 " strikes `%s`: call = \"%s\", file = \"%s\", nth = %" PRIu32 "\n",
                 r->s.faults[fault].line, told->process, testnet_call_name(told->struck.site),
                 told->struck.file, told->struck.nth);
}

static void tell_strikes(struct scenario_run *r, uint32_t i)
{
    struct scenario_fault_state *st = &r->faults[i];
    struct testnet_fault one = r->s.faults[i].fault;
    struct simk_fault told;
    one.a = st->set;
    one.id = st->id;
    for (uint32_t daemon = 0, bit = 0; one.trigger.site != SIMK_AT_ONCE && daemon < TESTNET_DAEMONS;
         daemon++) {
        if (testnet_machine_request(&told, SIMK_READ, &one, network_of(r, &r->s.faults[i]),
                                    daemon) != 0)
            continue;
        const uint64_t mark = UINT64_C(1) << bit++;
        if (!told.has_struck || (st->struck & mark) != 0)
            continue;
        st->struck |= mark;
        scenario_note_strike(r, i, &told);
    }
}

/* Returns whether the fault has its effect as it begins.  Others wait for a call or a write. */
static bool hits_at_once(const struct testnet *t, const struct testnet_fault *f)
{
    if (f->trigger.site != SIMK_AT_ONCE || (f->kind == TESTNET_FAULT_KILL && f->word[0] != '\0'))
        return false;
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++)
        if (testnet_fault_covers(f, t, i) && testnet_alive(testnet_daemon(t, i)))
            return true;
    return f->kind == TESTNET_FAULT_BYZ || f->kind == TESTNET_FAULT_OPERATOR ||
           (f->kind >= TESTNET_FAULT_L1 && f->kind != TESTNET_FAULT_SUBMITTER);
}

static int begin_abuse(struct scenario_run *r, uint32_t i)
{
    const struct scenario_fault *f = &r->s.faults[i];
    struct scenario_fault_state *st = &r->faults[i];
    struct testnet_abuse_result told;
    const uint32_t node = (uint32_t)__builtin_ctzll(st->set);
    scenario_say(r, "rpc %s n%" PRIu32 "\n", f->rpc, node);
    st->has_hit = true;
    st->child = scenario_fork();
    if (st->child != 0)
        return st->child > 0 ? NODE_EXIT_OK : NODE_EXIT_IO;
    testnet_abuse(&told, &r->net, node, f->rpc, (uint64_t)f->for_ms);
    _exit(0);
}

static int begin_answers(struct scenario_run *r, uint32_t i)
{
    const struct scenario_answers *a = &r->s.faults[i].answers;
    scenario_say(r, "answers%s%s are %s\n", a->method[0] != '\0' ? " to " : "", a->method,
                 scenario_mishap_name(a->what));
    r->proxy.board->is_active[i] = true;
    return NODE_EXIT_OK;
}

static int begin_fault(struct scenario_run *r, uint32_t i)
{
    const struct scenario_fault *f = &r->s.faults[i];
    struct scenario_fault_state *st = &r->faults[i];
    struct testnet_fault one = f->fault;
    if (f->waits && !scenario_l1_due(r, f, &one))
        return NODE_EXIT_OK;
    choose_nodes(r, f, &one);
    st->begun_ms =
        f->waits || scenario_is_gated(&f->gate) || st->over_ms != 0 ? scenario_now_ms(r) : f->at_ms;
    st->struck = 0;
    st->begun_block = r->l1.at.head.number;
    st->begun_calls = r->l1.calls[f->until];
    st->set = one.a;
    if (f->upgrades)
        return upgrade(r, i);
    st->state = SCENARIO_ACTIVE;
    r->active++;
    r->recovering = false;
    if (!scenario_hits_daemons(f))
        return f->victim == SCENARIO_NETWORK   ? begin_abuse(r, i)
               : f->victim == SCENARIO_ANSWERS ? begin_answers(r, i)
                                               : scenario_clients_fault(r, i, true);
    scenario_say(r, "%s", "");
    testnet_fault_print(&one, r->out);
    fprintf(r->out, "%s%s%s\n", f->hits_second ? " of chain 2" : "", f->waits ? ", on " : "",
            f->waits ? scenario_event_name(f->on) : "");
    fflush(r->out);
    mark_paused(r, f, st, true);
    if (one.kind == TESTNET_FAULT_BYZ)
        r->liars |= one.a;
    struct scenario_run *chain = f->hits_second ? r->second : r;
    for (uint32_t node = 0; node < testnet_count(&chain->net) && testnet_loses_chain(&one); node++)
        if (testnet_nodes_have(one.a, node)) /* its tags rise again with its blocks */
            memset(chain->l1.tags[node], 0, sizeof chain->l1.tags[node]);
    refresh(r);
    st->has_hit |= hits_at_once(&chain->net, &one);
    const uint64_t before_ns = td_clock_mono_ns(&r->clock);
    const int code = testnet_fault_begin(&chain->net, &one, &r->cli, r->err, true);
    st->id = one.id;
    if (one.kind >= TESTNET_FAULT_L1) /* nobody looked at the nodes meanwhile: that is no stall */
        r->highest_ns += td_clock_mono_ns(&r->clock) - before_ns;
    if (code != NODE_EXIT_OK || scenario_l1_began(r, f, &one))
        return code;
    st->state = SCENARIO_WAITS;
    r->active--;
    return testnet_fault_end(&r->net, st->id, &r->cli, r->err, true);
}

static int end_fault(struct scenario_run *r, uint32_t i)
{
    const struct scenario_fault *f = &r->s.faults[i];
    struct scenario_fault_state *st = &r->faults[i];
    int code = NODE_EXIT_OK;
    refresh(r);
    if (f->victim == SCENARIO_ANSWERS) {
        r->proxy.board->is_active[i] = false;
        st->has_hit = r->proxy.board->hits[i] > 0;
    } else if (f->victim != SCENARIO_NETWORK) {
        code = scenario_clients_fault(r, i, false);
    } else if (st->child > 0) {
        scenario_end_child(&st->child);
    } else {
        code = testnet_fault_end(network_of(r, f), st->id, &r->cli, r->err, true);
    }
    st->state = SCENARIO_OVER;
    st->over_ms = scenario_now_ms(r);
    r->over++;
    mark_paused(r, f, st, false);
    if (f->victim == SCENARIO_ANSWERS)
        scenario_say(r, "line %" PRIu32 " is over, and has hit %" PRIu32 " in all\n", f->line,
                     r->proxy.board->hits[i]);
    else if (!f->waits || f->for_ms > 0)
        scenario_say(r, "line %" PRIu32 " is over\n", f->line);
    if (--r->active == 0)
        scenario_healed(r);
    return code;
}

bool scenario_faults_recur(const struct scenario_run *r)
{
    bool runs = false;
    for (uint32_t i = 0; i < r->s.command_count && r->s.has_recurring; i++) {
        const struct scenario_command_state *st = &r->commands[i];
        if (!scenario_is_client(&r->s.commands[i]) || st->over)
            continue;
        if (r->s.commands[i].timeout_ms > 0 && st->started > 0 &&
            scenario_now_ms(r) >= st->first_try_ms + PATIENCE_MS)
            return false;
        runs = true;
    }
    return runs;
}

static bool one_of_events_lasts(const struct scenario_run *r)
{
    for (uint32_t i = 0; i < r->s.fault_count; i++)
        if (r->s.faults[i].waits && r->faults[i].state == SCENARIO_ACTIVE)
            return true;
    return false;
}

int scenario_faults_step(struct scenario_run *r, bool all)
{
    int code = NODE_EXIT_OK;
    const int64_t now = scenario_now_ms(r);
    r->troubled_ms += r->active > 0 ? now - r->stepped_ms : 0;
    r->stepped_ms = now;
    scenario_clients_look(r);
    for (uint32_t i = 0; i < r->s.fault_count && code == NODE_EXIT_OK; i++) {
        const struct scenario_fault *f = &r->s.faults[i];
        const bool ends = f->for_ms > 0 || f->waits || f->l1_blocks > 0 || f->lasts_until;
        if (r->faults[i].state != SCENARIO_ACTIVE)
            continue;
        if (scenario_hits_daemons(f))
            tell_strikes(r, i);
        r->faults[i].cut_short = !scenario_l1_lasted(r, i);
        if (all || (ends && !r->faults[i].cut_short && now >= r->faults[i].begun_ms + f->for_ms))
            code = end_fault(r, i);
    }
    for (uint32_t i = 0; i < r->s.fault_count && code == NODE_EXIT_OK && !all; i++) {
        const struct scenario_fault *f = &r->s.faults[i];
        const struct scenario_fault_state *st = &r->faults[i];
        const bool recurs = st->state == SCENARIO_OVER && f->again_ms > 0 &&
                            now >= st->begun_ms + f->again_ms && scenario_faults_recur(r);
        r->over -= recurs;
        if (recurs || (st->state == SCENARIO_WAITS && now >= f->at_ms &&
                       scenario_is_open(r, &f->gate) && !(f->waits && one_of_events_lasts(r))))
            code = begin_fault(r, i);
    }
    return code;
}
