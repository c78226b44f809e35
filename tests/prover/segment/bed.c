#include "tests/prover/segment/bed.h"

#include "base/host/mem.h"
#include "prover/air/build.h"
#include "prover/segment/encoding.h"

#define ARENA_BYTES ((size_t)4 << 30) /* address space */
#define OPERANDS (RV32_RAM_BASE + 0x10000u)

enum { T0 = 5, T1, T2, A0 = 10, A7 = 17 };

struct bed *bed_new(void)
{
    struct bed *b = calloc(1, sizeof *b);
    struct td_arena scratch;
    TD_ASSERT(b != NULL && td_mem_arena_new(&b->arena, ARENA_BYTES) == TD_OK);
    TD_ASSERT(td_mem_arena_new(&scratch, AIR_BUILD_BYTES) == TD_OK);
    prv_riscv_init(&b->riscv, &scratch, &b->arena);
    td_mem_arena_free(&scratch);
    for (uint32_t i = 0; i < BED_INPUT_WORDS; i++)
        b->input[i] = (i + 1) * UINT32_C(2654435761) % TD_KB_P;
    return b;
}

void bed_free(struct bed *b)
{
    td_mem_arena_free(&b->arena);
    free(b);
}

void bed_emit_call(struct bed *b, uint32_t number, const uint32_t arguments[4])
{
    for (uint32_t i = 0; i < 4; i++)
        random_emit_li(&b->text, A0 + i, arguments[i]);
    random_emit_li(&b->text, A7, number);
    random_emit(&b->text, ENC_ECALL);
}

void bed_emit_stores(struct bed *b, uint32_t address, uint32_t stride, uint32_t count)
{
    random_emit_li(&b->text, T0, address);
    random_emit_li(&b->text, T1, stride);
    random_emit_li(&b->text, T2, count);
    random_emit(&b->text, enc_s(2, T0, T2, 0));
    random_emit(&b->text, enc_r(0, 0, T0, T0, T1));
    random_emit(&b->text, ENC_ADDI(T2, T2, -1));
    random_emit(&b->text, enc_b(1, T2, 0, -12));
}

/* The curve calls take any coordinates below the prime, so the input's words serve as points. */
void bed_emit_everything(struct bed *b, uint32_t units, uint32_t rounds)
{
    const uint32_t in = RV32_INPUT_BASE;
    random_build(&b->text, 1, units, RV32_RAM_BASE);
    for (uint32_t i = 0; i < rounds; i++) {
        uint32_t at = OPERANDS + 0x1004 * i;
        bed_emit_call(b, TD_CHIP_P2_ABSORB, (uint32_t[4]){at, in + 4, 1 + 7 * i % 60});
        bed_emit_call(b, TD_CHIP_P2_PATH, (uint32_t[4]){at, in + 8, i, 1 + i % 5});
        bed_emit_call(b, TD_CHIP_KECCAKF, (uint32_t[4]){at + 0x100});
        bed_emit_call(b, TD_CHIP_U256_MULMOD,
                      (uint32_t[4]){at + 0x200, at, at + 0x100, in + 4 * i});
        bed_emit_call(b, TD_CHIP_U384_MULADD,
                      (uint32_t[4]){at + 0x240, at, at + 0x100, in + 4 * i});
        bed_emit_call(b, TD_CHIP_SECP_DOUBLE, (uint32_t[4]){in + 0x140});
        bed_emit_call(b, TD_CHIP_SECP_ADD, (uint32_t[4]){at + 0x100, in + 0x140});
        bed_emit_stores(b, RV32_RAM_BASE + 0x100000 + 4 * i, 0x1234560, 20);
        bed_emit_stores(b, BOX_DATA + BED_DATA_BYTES - 4, 0, 1 + i);
        bed_emit_stores(b, in + 4 * (BED_INPUT_WORDS - 1), 0, 1 + i);
        random_emit(&b->text, enc_s(2, T0, 0, -32)); /* from the second round on, what is there */
    }
}

void bed_load(struct bed *b)
{
    uint8_t *elf = td_arena_get(&b->arena, BOX_ELF_BYTES, 4);
    bed_emit_call(b, TD_CHIP_HALT, (uint32_t[4]){OPERANDS + 0x100});
    size_t len = box_elf(elf, b->text.words, b->text.count, BED_DATA_BYTES, 0);
    TD_ASSERT(rv32_program_decode(&b->program, td_bytes_of(elf, len)) == RV32_LOADED);
}

struct bed_plan bed_plan(struct bed *b, struct prv_plan_options options)
{
    struct bed_plan plan = {.segments =
                                TD_ARENA_NEW(&b->arena, struct prv_planned, BED_SEGMENTS_MAX)};
    struct prv_planner *planner;

    if (options.budget_bytes == 0)
        options.budget_bytes = PRV_BUDGET_BYTES_MAX;
    plan.error = prv_planner_new(&planner, &b->riscv.machine, &b->program,
                                 td_bytes_of(b->input, sizeof b->input), &options);
    for (bool halted = false; plan.error == TD_OK && !halted;) {
        struct prv_planned *next = &plan.segments[plan.count];
        TD_ASSERT(plan.count < BED_SEGMENTS_MAX);
        if ((plan.error = prv_planner_next(planner, next)) != TD_OK)
            break;
        next->bytes.ptr =
            memcpy(td_arena_get(&b->arena, next->bytes.len, 4), next->bytes.ptr, next->bytes.len);
        halted = next->halted;
        plan.count++;
    }
    prv_planner_free(planner);
    return plan;
}

void bed_shape(uint8_t out[PRV_TABLE_COUNT], uint8_t log_rows)
{
    for (enum prv_riscv_table t = 0; t < PRV_TABLE_COUNT; t++)
        out[t] = t <= PRV_TABLE_HALT   ? prv_fixed_log_rows(t)
                 : t < PRV_TABLE_KINDS ? log_rows
                                       : PRV_ABSENT;
}

struct prv_segment bed_decode(struct bed *b, const struct prv_planned *planned)
{
    struct prv_segment segment;
    const char *why;
    uint32_t shape;
    TD_ASSERT(prv_segment_decode(&segment, &shape, &why, planned->bytes, &b->arena) == TD_OK);
    TD_ASSERT(shape == planned->shape);
    return segment;
}
