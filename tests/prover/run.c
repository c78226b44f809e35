#include "tests/prover/run.h"

#include <stdio.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "prover/air/build.h"
#include "prover/segment/encoding.h"

#define ARENA_BYTES ((size_t)1 << 30) /* address space: a small run touches a few MiB */
#define LOG_ROWS_MAX 17u
#define GUEST_BYTES_MAX ((size_t)16 << 20)

const struct prv_riscv *run_machine(void)
{
    static struct td_arena arena; /* lives as long as the process */
    static struct prv_riscv riscv;
    struct td_arena scratch;
    if (arena.base == NULL) {
        TD_ASSERT(td_mem_arena_new(&arena, (size_t)64 << 20) == TD_OK);
        TD_ASSERT(td_mem_arena_new(&scratch, 2 * AIR_BUILD_BYTES) == TD_OK);
        prv_riscv_init(&riscv, &scratch, &arena);
        td_mem_arena_free(&scratch);
    }
    return &riscv;
}

static void start(struct run *out, struct td_bytes elf, struct td_bytes input, uint32_t clocks)
{
    static uint8_t shape[1][PRV_TABLE_COUNT];
    const struct prv_plan_options options = {.budget_bytes = UINT64_MAX,
                                             .segment_clks = clocks,
                                             .shapes = (const uint8_t(*)[PRV_TABLE_COUNT])shape,
                                             .shape_count = 1};
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        shape[0][t] = t <= PRV_TABLE_HALT     ? prv_fixed_log_rows(t)
                      : !prv_table_is_copy(t) ? LOG_ROWS_MAX
                                              : PRV_ABSENT;
    TD_ASSERT(td_mem_arena_new(&out->arena, ARENA_BYTES) == TD_OK);
    TD_ASSERT(rv32_program_decode(&out->program, elf) == RV32_LOADED);
    TD_ASSERT(prv_riscv_load(out->fixed, &out->program, &out->arena) == TD_OK);
    TD_ASSERT(prv_planner_new(&out->planner, &run_machine()->machine, &out->program, input,
                              &options) == TD_OK);
}

/* Of few heights, so that a proof may have them all; with a row to spare. */
static uint8_t height_for(uint32_t rows)
{
    static const uint8_t HEIGHTS[] = {6, 8, 10, 12, 14, 16};
    for (size_t i = 0; i < sizeof HEIGHTS && rows > 0; i++) {
        if (rows >> HEIGHTS[i] == 0)
            return HEIGHTS[i];
    }
    return rows > 0 ? LOG_ROWS_MAX : PRV_ABSENT;
}

enum td_error run_trace(struct run *r, struct prv_riscv_trace *out, struct prv_riscv_log *log)
{
    return prv_segment_trace(out, log, run_machine(), &r->program, r->fixed, &r->segment, NULL,
                             &r->arena);
}

void run_soil(const struct td_arena *arena, size_t bytes)
{
    TD_ASSERT(bytes <= td_arena_left(arena));
    memset(arena->base + arena->used, 0xA5, bytes);
}

enum td_error run_next(struct run *r)
{
    const char *why;
    uint32_t shape;
    enum td_error err = prv_planner_next(r->planner, &r->planned);
    if (err != TD_OK)
        return err;
    TD_ASSERT(prv_segment_decode(&r->segment, &shape, &why, r->planned.bytes, &r->arena) == TD_OK);
    for (uint32_t t = PRV_TABLE_ECALL; t < PRV_TABLE_COUNT; t++)
        r->segment.log_rows[t] = height_for(r->planned.rows[t]);
    err = run_trace(r, &r->trace, NULL);
    if (err != TD_OK)
        fprintf(stderr, "%s\n", r->trace.text);
    TD_ASSERT(err == TD_OK);
    return TD_OK;
}

static enum td_error run_whole(struct run *r)
{
    enum td_error err = run_next(r);
    return err == TD_OK && !r->planned.halted ? TD_E_LIMIT : err;
}

void run_open(struct run *out, const uint32_t *words, size_t count, uint32_t data_bytes,
              struct td_bytes input, uint32_t clocks)
{
    *out = (struct run){.elf = malloc(BOX_ELF_BYTES)};
    TD_ASSERT(out->elf != NULL);
    start(out, td_bytes_of(out->elf, box_elf(out->elf, words, count, data_bytes, 0)), input,
          clocks);
}

enum td_error run_words(struct run *out, const uint32_t *words, size_t count, uint32_t data_bytes,
                        struct td_bytes input)
{
    run_open(out, words, count, data_bytes, input, 0);
    return run_whole(out);
}

enum td_error run_elf(struct run *out, struct td_bytes elf, struct td_bytes input)
{
    *out = (struct run){0};
    start(out, elf, input, 0);
    return run_whole(out);
}

struct td_bytes run_read(const char *path)
{
    FILE *f = fopen(path, "rb");
    uint8_t *bytes = malloc(GUEST_BYTES_MAX);
    TD_ASSERT(f != NULL && bytes != NULL);
    size_t len = fread(bytes, 1, GUEST_BYTES_MAX, f);
    TD_ASSERT(len > 0 && len < GUEST_BYTES_MAX);
    fclose(f);
    return td_bytes_of(bytes, len);
}

const uint8_t *run_text(const struct run *r)
{
    const struct rv32_program *p = &r->program;
    for (uint32_t i = 0; i < p->segment_count; i++) {
        if (p->segments[i].executable)
            return p->elf.ptr + p->segments[i].file_offset;
    }
    return NULL;
}

void run_free(struct run *r)
{
    prv_planner_free(r->planner);
    td_mem_arena_free(&r->arena);
    free(r->elf);
}

void run_emit_halt(struct random_program *p, uint32_t output)
{
    random_emit_li(p, 10, output);
    random_emit_li(p, 17, TD_CHIP_HALT);
    random_emit(p, ENC_ECALL);
}
