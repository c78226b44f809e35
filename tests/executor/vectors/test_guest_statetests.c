/* A state test has the same result in the guest as natively, wherever the calls of evm_run stop.
 * Each also runs in version 4.
 *
 *     test_guest_statetests GUEST.elf FOLDER N
 *
 * N = 1 runs all; any other N the cheap cases of one file in N, chosen by its name. */
#include <ftw.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "cli/devtools/statetest.h"
#include "tests/executor/block/guest.h"
#include "tests/executor/vectors/guest_case.h"

#define SAMPLE_GAS_MAX 100000u
#define INPUT_BYTES ((size_t)64 << 20)

static const uint32_t STEPS[] = {0, 1, RV32_EVM_STEPS_MAX, GUEST_RANDOM_STEPS};
#define WAYS (sizeof STEPS / sizeof STEPS[0])

static struct guest guest;
static struct node_statetest_runner runner;
static struct td_arena input, scratch;
static uint32_t one_in, passed, failed, skipped;
static uint64_t steps[WAYS];

static struct guest_span put(const struct guest_case *c, const void *bytes, size_t len)
{
    uint8_t *to = td_arena_get(&input, (len + 7) / 8 * 8, 8);
    TD_ASSERT(to != NULL);
    if (len > 0)
        memcpy(to, bytes, len);
    return (struct guest_span){(uint32_t)(to - (const uint8_t *)c), (uint32_t)len};
}

/* Into `input`, from byte 8 on. */
static struct guest_case *encode(const struct node_statetest_case *from)
{
    const struct exec_reader reader = node_world_reader(&from->pre);
    const struct exec_block_env *e = &from->env;
    const size_t count = from->pre.account_count;

    td_arena_reset(&input);
    uint64_t *start = td_arena_get(
        &input, 8 + sizeof(struct guest_case) + count * sizeof(struct guest_account), 8);
    struct guest_case *c = (struct guest_case *)(start + 1);
    *c = (struct guest_case){e->chain_id,
                             e->number,
                             e->timestamp,
                             e->gas_limit,
                             e->base_fee,
                             e->blob_base_fee,
                             e->prev_randao,
                             e->coinbase,
                             e->upgrades,
                             (uint32_t)count,
                             put(c, from->tx.ptr, from->tx.len)};
    for (size_t i = 0; i < count; i++) {
        const struct node_world_account *a = &from->pre.accounts[i];
        const enum td_error err = reader.account(reader.self, &a->addr, &c->accounts[i].account);
        TD_ASSERT(err == TD_OK);
        c->accounts[i].addr = a->addr;
        c->accounts[i].code = put(c, a->code.ptr, a->code.len);
        c->accounts[i].slots = put(c, a->slots, a->slot_count * sizeof *a->slots);
    }
    return c;
}

/* Runs the case in `input`, and adds the steps that tables took to *taken. */
static bool guest_gives(const struct guest_result *want, uint32_t steps_a_call, uint64_t *taken)
{
    guest.evm_steps = steps_a_call;
    const struct guest_outcome got =
        guest_run(&guest, (const void *)(input.base + 4), input.used / 4 - 1, false);
    *taken += got.evm_steps;
    if (got.stop == RV32_STOP_HALT && memcmp(got.output, want, sizeof got.output) == 0)
        return true;
    printf("calls of %u steps: %s at 0x%x\n", steps_a_call, rv32_stop_text(got.stop), got.pc);
    return false;
}

/* Version 4 changes only the meters of version 3, whose native programs some cases meet. */
static bool holds_in_version_4(struct guest_case *c)
{
    struct guest_result before, now;
    uint64_t taken = 0;
    c->upgrades = TD_PROTOCOL_ENVELOPES - 1u;
    guest_case_run(&before, c, scratch.base, RV32_RAM_BYTES_MAX);
    c->upgrades++;
    guest_case_run(&now, c, scratch.base, RV32_RAM_BYTES_MAX);
    const bool same = td_hash_eq(&before.effects, &now.effects);
    if (!same)
        printf("version 4 has other effects than version 3\n");
    return same && guest_gives(&now, RV32_EVM_STEPS_MAX, &taken);
}

static bool on_case(void *self, const struct node_statetest_case *c,
                    const struct node_statetest_outcome *o)
{
    struct guest_result want;
    (void)self;
    if (one_in > 1 && o->gas_used > SAMPLE_GAS_MAX)
        return true;
    if (o->result == NODE_STATETEST_SKIPPED) {
        printf("SKIP %s: %s\n", c->name, o->text);
        skipped++;
        return true;
    }
    struct guest_case *encoded = encode(c);
    guest_case_run(&want, encoded, scratch.base, RV32_RAM_BYTES_MAX);
    bool same = o->result == NODE_STATETEST_PASSED && want.gas_used == (uint32_t)o->gas_used;
    for (size_t i = 0; i < WAYS && same; i++)
        same = guest_gives(&want, STEPS[i], &steps[i]);
    same = same && holds_in_version_4(encoded);
    if (!same)
        printf("FAIL %s %s\n", c->name, o->text);
    passed += same;
    failed += !same;
    return true;
}

static int on_file(const char *path, const struct stat *status, int type)
{
    const char *name = strrchr(path, '/');
    struct td_hash hash;
    (void)status;
    if (type != FTW_F || name == NULL || strstr(name, ".json") == NULL)
        return 0;
    td_keccak256(&hash, name, strlen(name));
    if (hash.b[0] % one_in != 0)
        return 0;
    json_t *document = json_load_file(path, 0, NULL);
    node_statetest_run(&runner, document, &(struct node_statetest_visit){.done = on_case});
    json_decref(document);
    return 0;
}

int main(int argc, char **argv)
{
    one_in = argc == 4 ? (uint32_t)strtoul(argv[3], NULL, 10) : 0;
    if (one_in == 0)
        return 64;
    guest_load(&guest, argv[1]);
    if (node_statetest_init(&runner) != TD_OK || td_mem_arena_new(&input, INPUT_BYTES) != TD_OK ||
        td_mem_arena_new(&scratch, RV32_RAM_BYTES_MAX) != TD_OK || ftw(argv[2], on_file, 16) != 0)
        return 1;
    printf("steps in tables: %zu, %zu, %zu and %zu\n", (size_t)steps[0], (size_t)steps[1],
           (size_t)steps[2], (size_t)steps[3]);
    failed += !(steps[0] == 0 && steps[1] > 0 && steps[1] < steps[3] && steps[3] < steps[2]);
    printf("%u passed, %u failed, %u skipped\n", passed, failed, skipped);
    node_statetest_free(&runner);
    guest_free(&guest);
    return failed != 0;
}
