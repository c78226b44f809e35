/* Loads, stores and atomic operations, and what may be wrong with them. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "tests/prover/cuda/sass/warp.h"

#define CONSTANT_CYCLES 30u
#define GARBAGE 0xA5

/* A stamp says who made an access, and when.  Each interval between a block's barriers takes a
 * stamp for each thread, and one that stands for several of them:
 *
 *     earlier launches | earlier blocks | earlier intervals | several, thread 0, thread 1, ..
 *                      ^ launch         ^ block             ^ interval
 *
 * The launch's own stamp marks a non-coherent read, and so races with every write. */
static struct {
    uint32_t launch, block, interval, thread, next;
} stamps;

struct shadow {
    uint32_t by[SASS_ATOMIC + 1];
};

static _Alignas(16) uint8_t shared[SASS_SHARED_BYTES_MAX], bank_0[SASS_BANK_0_BYTES_MAX];
static struct shadow shared_shadow[SASS_SHARED_BYTES_MAX / 4], *arena_shadow;
static uint64_t shadowed_bytes;

/* ---- races */

void sass_memory_launch(void)
{
    const struct sass_launch *l = sass_now.launch;
    TD_ASSERT(l->module->arguments_at + l->arguments.len <= sizeof bank_0);
    TD_ASSERT(l->shared_bytes <= sizeof shared);
    memcpy(bank_0 + l->module->arguments_at, l->arguments.ptr, l->arguments.len);
    if (l->observe == NULL && (shadowed_bytes < l->arena_bytes || stamps.next > INT32_MAX)) {
        free(arena_shadow);
        shadowed_bytes = l->arena_bytes;
        arena_shadow = calloc(shadowed_bytes / 4, sizeof *arena_shadow);
        TD_ASSERT(arena_shadow != NULL);
        stamps.next = 0;
    }
    stamps.launch = ++stamps.next;
}

void sass_memory_block(void)
{
    const uint32_t bytes = sass_now.launch->shared_bytes;
    memset(shared, GARBAGE, bytes);
    memset(shared_shadow, 0, bytes / 4 * sizeof *shared_shadow);
    stamps.block = ++stamps.next;
}

void sass_memory_barrier(void)
{
    stamps.interval = ++stamps.next;
    stamps.next += sass_now.launch->threads;
}

/* Nothing orders that access and the running thread's. */
static bool is_concurrent(uint32_t stamp)
{
    return stamp >= stamps.launch &&
           (stamp < stamps.block || (stamp >= stamps.interval && stamp != stamps.thread));
}

/* Notes an access to a word.  Returns what is wrong with it, or NULL. */
static const char *note(struct shadow *word, const struct sass_request *r)
{
    uint32_t *by = word->by;
    if (r->access == SASS_READ_NON_COHERENT) {
        by[SASS_READ] = stamps.launch;
        return by[SASS_WRITE] >= stamps.launch || by[SASS_ATOMIC] >= stamps.launch
                   ? "follows a write of this launch"
                   : NULL;
    }
    if (r->is_shared && r->access != SASS_WRITE && by[SASS_WRITE] == 0)
        return "finds nothing written";
    if (is_concurrent(by[SASS_WRITE]))
        return "races with a write";
    if (r->access != SASS_ATOMIC && is_concurrent(by[SASS_ATOMIC]))
        return "races with an atomic";
    if (r->access != SASS_READ && is_concurrent(by[SASS_READ]))
        return by[SASS_READ] == stamps.launch ? "follows a non-coherent read" : "races with a read";
    if (!is_concurrent(by[r->access]))
        by[r->access] = stamps.thread;
    else if (by[r->access] >= stamps.block) /* an earlier block's stays: no barrier orders it */
        by[r->access] = stamps.interval;
    return NULL;
}

/* ---- places */

const void *sass_constant(const struct sass_warp *w, const struct sass_operand *o, uint32_t lane,
                          uint32_t bytes)
{
    const struct sass_launch *l = sass_now.launch;
    const uint32_t at = (uint32_t)o->value + w->registers[o->base][lane];
    const struct td_bytes bank =
        o->bank == 0   ? td_bytes_of(bank_0, l->module->arguments_at + l->arguments.len)
        : o->bank == 2 ? l->kernel->jump_tables
        : o->bank == 3 ? l->module->constants
                       : l->module->addresses;
    if (at > bank.len || bytes > bank.len - at || at % bytes != 0)
        sass_refuse("constant read is %s (%u bytes at %u of %zu in bank %u)",
                    at % bytes != 0 ? "misaligned" : "out of bounds", bytes, at, bank.len, o->bank);
    return bank.ptr + at;
}

struct region {
    uint64_t base, bytes;
    uint8_t *host;
    struct shadow *shadow;
};

static uint8_t *place_of(const struct sass_request *r, uint64_t address)
{
    static const char *const ACCESSES[] = {"read", "write", "atomic", "non-coherent read"};
    const struct sass_launch *l = sass_now.launch;
    const struct td_bytes tables = l->module->tables;
    const bool is_table = !r->is_shared && address - SASS_TABLES_ADDRESS < tables.len;
    const struct region region =
        r->is_shared ? (struct region){l->module->shared_at, l->shared_bytes, shared, shared_shadow}
        : is_table   ? (struct region){SASS_TABLES_ADDRESS, tables.len, (uint8_t *)tables.ptr, NULL}
                     : (struct region){(uintptr_t)l->arena, l->arena_bytes, l->arena, arena_shadow};
    const uint64_t at = address - region.base;
    const char *wrong = NULL;

    if (at > region.bytes || r->bytes > region.bytes - at)
        wrong = "is out of bounds";
    else if ((address & (r->bytes - 1u)) != 0)
        wrong = "is misaligned";
    else if (is_table && (r->access == SASS_WRITE || r->access == SASS_ATOMIC))
        wrong = "changes a constant";
    for (uint32_t k = 0; !is_table && l->observe == NULL && k < r->bytes && wrong == NULL; k += 4)
        wrong = note(&region.shadow[(at + k) / 4], r);
    if (wrong != NULL)
        sass_refuse("%s %s %s (%u bytes at %" PRId64 " of %" PRIu64 ")",
                    r->is_shared ? "shared" : "global", ACCESSES[r->access], wrong, r->bytes,
                    (int64_t)at, region.bytes);
    return region.host + at;
}

static uint64_t address_of(const struct sass_warp *w, const struct sass_instruction *i,
                           uint32_t lane)
{
    const struct sass_operand *o = &i->operands[0];
    const uint64_t base = o->scale == 0 ? sass_pair(w, o->base, lane)
                                        : (uint64_t)o->scale * w->registers[o->base][lane];
    return i->flags & SASS_SHARED
               ? (uint32_t)((uint64_t)o->value + base + w->registers[o->offset][lane])
               : (uint64_t)o->value + base + sass_pair(w, o->offset, lane);
}

/* ---- instructions */

static void load(struct sass_warp *w, const struct sass_instruction *i, uint32_t lane,
                 const void *from)
{
    uint32_t words[4] = {0};
    if (i->size == 4)
        memcpy(words, from, 4);
    else
        memcpy(words, from, i->size);
    if ((i->flags & SASS_SIGNED) && words[0] >> (8 * i->size - 1) != 0)
        words[0] |= ~0u << (8 * i->size - 1);
    for (uint32_t k = 0; 4 * k < i->size && i->target != SASS_ZERO; k++)
        w->registers[i->target + k][lane] = words[k];
}

static void store(const struct sass_warp *w, const struct sass_instruction *i, uint32_t lane,
                  void *to)
{
    const struct sass_operand *data = &i->operands[1];
    uint32_t words[4] = {0};
    uint64_t old = 0, given;
    for (uint32_t k = 0; 4 * k < i->size && data->base != SASS_ZERO; k++)
        words[k] = w->registers[data->base + k][lane];
    words[0] += (uint32_t)data->value; /* zero, unless a test has planted a fault */
    if (i->op == SASS_STORE) {
        memcpy(to, words, i->size);
        return;
    }
    memcpy(&old, to, i->size);
    memcpy(&given, words, sizeof given);
    given = i->op == SASS_ATOMIC_ADD ? old + given : given < old ? given : old;
    memcpy(to, &given, i->size);
}

uint32_t sass_transfer(struct sass_warp *w, const struct sass_instruction *i, uint32_t lanes)
{
    const struct sass_launch *l = sass_now.launch;
    struct sass_request r;
    r.access = i->op == SASS_STORE        ? SASS_WRITE
               : i->op != SASS_LOAD       ? SASS_ATOMIC
               : i->flags & SASS_CONSTANT ? SASS_READ_NON_COHERENT
                                          : SASS_READ;
    r.is_shared = i->flags & SASS_SHARED;
    r.bytes = i->size;
    r.count = 0;
    for (lanes = i->flags & SASS_UNIFORM ? ~0u : lanes; lanes != 0; lanes &= lanes - 1u) {
        const uint32_t lane = sass_now.lane = (uint32_t)__builtin_ctz(lanes);
        if (i->op == SASS_LOAD_CONSTANT) {
            load(w, i, lane, sass_constant(w, &i->operands[0], lane, i->size));
            continue;
        }
        stamps.thread = stamps.interval + 1u + w->registers[SASS_THREAD][lane];
        r.addresses[r.count] = address_of(w, i, lane);
        uint8_t *place = place_of(&r, r.addresses[r.count++]);
        if (i->op == SASS_LOAD)
            load(w, i, lane, place);
        else
            store(w, i, lane, place);
    }
    return r.count > 0 && l->observe != NULL ? l->observe(l->self, &r) : CONSTANT_CYCLES;
}
