/* Blocks, warps and their control flow.  Each lane has its own program counter, and those of a warp
 * that are furthest behind run first. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "tests/prover/cuda/sass/warp.h"

#define GARBAGE 0xA5
#define NO_BOARD 7u
#define RESULT_CYCLES 25u  /* of an instruction that holds a scoreboard, and is no access */
#define OPERAND_CYCLES 10u /* until such a one has read its registers */
#define JUMP_CYCLES 8u

struct sass_place sass_now;
static struct sass_warp warps[SASS_WARPS_MAX];
static struct sass_counts counts;
static jmp_buf refused;
static char violation[300];

void sass_refuse(const char *format, ...)
{
    const struct sass_warp *w = sass_now.warp;
    char what[160];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(what, sizeof what, format, list);
    va_end(list);
    (void)snprintf(violation, sizeof violation, "%s at /*%04x*/, block (%u, %u), thread %u: %s",
                   sass_now.launch->kernel->symbol, sass_now.instruction * SASS_INSTRUCTION_BYTES,
                   w->registers[SASS_BLOCK_X][0], w->registers[SASS_BLOCK_Y][0],
                   w->registers[SASS_THREAD][sass_now.lane], what);
    longjmp(refused, 1);
}

/* Executes an instruction of control flow, after which all lanes of `group` have their next one.
 * Returns those that jump. */
static uint32_t steer(struct sass_warp *w, const struct sass_instruction *i, uint32_t group,
                      uint32_t lanes)
{
    uint32_t room[SASS_LANES], jumping = 0;
    const uint32_t *a = sass_values(w, &i->operands[0], room);
    const uint32_t offset = (uint32_t)i->operands[1].value;
    lanes &= sass_predicate(w, i->inputs[0]);
    if (i->op == SASS_BRANCH || i->op == SASS_BRANCH_INDIRECT)
        jumping = lanes;
    else if (i->op == SASS_BRANCH_IF_CONVERGED)
        jumping = (a[__builtin_ctz(group)] & w->alive & ~group) == 0 ? lanes : 0;
    else if (i->op == SASS_DIVERGE)
        w->diverged[i->size] = lanes;
    else if (i->op == SASS_LEAVE)
        w->diverged[i->size] &= ~lanes;
    else if (i->op == SASS_RECONVERGE)
        w->reconverging |= lanes;
    else if (i->op == SASS_BARRIER)
        w->at_barrier |= lanes;
    else
        w->alive &= ~lanes;
    FOR_LANES (lane) {
        const uint32_t target = offset + (i->op == SASS_BRANCH_IF_CONVERGED ? 0 : a[lane]);
        if (group >> lane & 1)
            w->next[lane] =
                jumping >> lane & 1 ? target / SASS_INSTRUCTION_BYTES : sass_now.instruction + 1u;
    }
    return jumping;
}

static void count_cycles(struct sass_warp *w, const struct sass_instruction *i, uint32_t latency)
{
    for (uint32_t waits = i->waits; waits != 0; waits &= waits - 1u) {
        const uint64_t released = w->boards[__builtin_ctz(waits)];
        w->cycle = released > w->cycle ? released : w->cycle;
    }
    /* A scoreboard counts its holders, and so is released by the last of them. */
    if (i->write_board != NO_BOARD && w->boards[i->write_board] < w->cycle + latency)
        w->boards[i->write_board] = w->cycle + latency;
    if (i->read_board != NO_BOARD && w->boards[i->read_board] < w->cycle + OPERAND_CYCLES)
        w->boards[i->read_board] = w->cycle + OPERAND_CYCLES;
    w->cycle += i->stall;
    counts.instructions[i->pipe]++;
}

/* Runs lanes that are at one instruction, until they steer or come to the instruction `end`. */
static void run_group(struct sass_warp *w, uint32_t group, uint32_t end)
{
    const struct sass_kernel *kernel = sass_now.launch->kernel;
    for (; sass_now.instruction != end; sass_now.instruction++) {
        if (sass_now.instruction >= kernel->count)
            sass_refuse("it leaves the code");
        const struct sass_instruction *i = &kernel->code[sass_now.instruction];
        const uint32_t lanes = group & sass_predicate(w, i->guard);
        uint32_t latency = RESULT_CYCLES;
        if (lanes != 0 && i->op < SASS_LOAD_CONSTANT)
            sass_compute(w, i, lanes);
        else if (lanes != 0 && i->op < SASS_NOTHING)
            latency = sass_transfer(w, i, lanes);
        count_cycles(w, i, latency);
        if (lanes != 0 && i->op > SASS_NOTHING) {
            w->cycle += steer(w, i, group, lanes) != 0 ? JUMP_CYCLES : 0;
            return;
        }
    }
    FOR_LANES (lane)
        w->next[lane] = group >> lane & 1 ? end : w->next[lane];
}

static uint32_t lanes_at(const struct sass_warp *w, uint32_t instruction)
{
    uint32_t lanes = 0;
    FOR_LANES (lane)
        lanes |= (uint32_t)(w->next[lane] == instruction) << lane;
    return lanes;
}

static uint32_t earliest(const struct sass_warp *w, uint32_t lanes)
{
    uint32_t least = UINT32_MAX;
    FOR_LANES (lane)
        least = (lanes >> lane & 1) && w->next[lane] < least ? w->next[lane] : least;
    return least;
}

/* A convergence barrier opens when all of its lanes that live have come. */
static void reconverge(struct sass_warp *w)
{
    for (uint32_t waiting = w->reconverging; waiting != 0;) {
        const uint32_t next = w->next[__builtin_ctz(waiting)], there = waiting & lanes_at(w, next);
        const uint32_t barrier = sass_now.launch->kernel->code[next - 1u].size;
        if ((w->diverged[barrier] & w->alive & ~there) == 0)
            w->reconverging &= ~there;
        waiting &= ~there;
    }
}

/* Runs until each lane has ended or waits at the block's barrier. */
static void run_warp(struct sass_warp *w)
{
    sass_now.warp = w;
    for (uint32_t ready; (ready = w->alive & ~w->at_barrier & ~w->reconverging) != 0;) {
        sass_now.instruction = earliest(w, ready);
        const uint32_t group = ready & lanes_at(w, sass_now.instruction);
        run_group(w, group, earliest(w, ready & ~group));
        reconverge(w);
    }
    if (w->reconverging != 0)
        sass_refuse("the lanes %#x wait for ever", w->reconverging);
}

static void start_warp(struct sass_warp *w, uint32_t first_thread, uint32_t x, uint32_t y)
{
    memset(w->registers, GARBAGE, sass_now.launch->kernel->registers * sizeof w->registers[0]);
    memset(w->predicates, 0, sizeof *w - offsetof(struct sass_warp, predicates));
    FOR_LANES (lane) {
        w->registers[SASS_THREAD][lane] = first_thread + lane;
        w->registers[SASS_LANE][lane] = lane;
        w->registers[SASS_BLOCK_X][lane] = x;
        w->registers[SASS_BLOCK_Y][lane] = y;
    }
    w->predicates[SASS_TRUE] = w->alive = ~0u;
}

static void run_block(uint32_t x, uint32_t y)
{
    const uint32_t count = sass_now.launch->threads / SASS_LANES;
    TD_ASSERT(count * SASS_LANES == sass_now.launch->threads && count <= SASS_WARPS_MAX);
    counts = (struct sass_counts){.cycles = 0};
    sass_memory_block();
    for (uint32_t i = 0; i < count; i++)
        start_warp(&warps[i], i * SASS_LANES, x, y);
    for (bool is_alive = true; is_alive;) {
        const uint64_t begun = counts.cycles;
        sass_memory_barrier();
        is_alive = false;
        for (struct sass_warp *w = warps; w < warps + count; w++) {
            w->at_barrier = 0;
            w->cycle = begun;
            run_warp(w);
            is_alive |= w->alive != 0;
            counts.cycles = w->cycle > counts.cycles ? w->cycle : counts.cycles;
        }
    }
}

const char *sass_run(const struct sass_launch *launch, uint32_t grid_x, uint32_t grid_y)
{
    sass_now = (struct sass_place){.launch = launch};
    if (setjmp(refused) != 0)
        return violation;
    sass_memory_launch();
    for (uint64_t block = 0; block < (uint64_t)grid_x * grid_y; block++)
        run_block((uint32_t)(block % grid_x), (uint32_t)(block / grid_x));
    return NULL;
}

const char *sass_sample(struct sass_counts *out, const struct sass_launch *launch, uint32_t x,
                        uint32_t y)
{
    sass_now = (struct sass_place){.launch = launch};
    if (setjmp(refused) != 0)
        return violation;
    sass_memory_launch();
    run_block(x, y);
    *out = counts;
    return NULL;
}
