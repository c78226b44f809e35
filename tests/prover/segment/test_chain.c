/* prover/segment/chain: runs put together wrongly from proofs that are each valid.
 * Method: a program of three segments at the test set; and proofs of its segments with one thing
 * changed: the pc, a register, the input.  One test, since the proofs take the time. */
#include <criterion/criterion.h>

#include "prover/segment/chain.h"
#include "prover/segment/run_tree.h"
#include "tests/prover/segment/bed.h"

#define NOPS 24u /* so that a segment can start an instruction later */
#define CLOCKS 16u

/* Segments, and their changed twins. */
enum {
    FIRST,
    SECOND,
    THIRD,
    LATE_FIRST,
    LATE_SECOND,
    OTHER_LOW,
    OTHER_INPUT,
    PROOFS,
    END = PROOFS
};

struct chaining {
    struct bed *b;
    struct prv_table fixed[PRV_TABLE_COUNT];
    struct prv_program key;
    struct td_p2_digest image_root;
    struct td_bytes proofs[PROOFS];
    struct td_arena scratch;
};

static struct td_bytes prove(struct chaining *c, const struct prv_segment *segment)
{
    struct td_arena *arena = &c->b->arena;
    struct td_arena_mark mark = td_arena_mark(arena);
    struct prv_riscv_trace trace;
    struct td_bytes proof;

    cr_assert_eq(prv_segment_trace(&trace, NULL, &c->b->riscv, &c->b->program, c->fixed, segment,
                                   NULL, arena),
                 TD_OK, "%s", trace.text);
    cr_assert_eq(prv_prove(&proof, &c->key, trace.main, trace.publics,
                           &(struct prv_job){.arena = arena, .spends_main = true}),
                 TD_OK);
    td_arena_rewind(arena, mark);
    proof.ptr = memmove(td_arena_get(arena, proof.len, 4), proof.ptr, proof.len);
    return proof;
}

static void prove_all(struct chaining *c, const struct prv_planned *planned)
{
    for (uint32_t i = 0; i < PROOFS; i++) {
        uint32_t of = i <= THIRD ? i : i == LATE_FIRST ? FIRST : SECOND;
        struct prv_segment s = bed_decode(c->b, &planned[of]);
        s.pc_in += i == LATE_FIRST || i == LATE_SECOND ? 4 : 0;
        if (i == OTHER_LOW)
            ((struct prv_line *)s.lines)[7].words[0]++;
        if (i == OTHER_INPUT) /* the last kept node is the input root */
            ((struct td_p2_digest *)s.kept)[s.kept_count - 1].e[8].v ^= 1;
        c->proofs[i] = prove(c, &s);
    }
}

static struct td_bytes file_of(struct chaining *c, const uint32_t *order)
{
    uint8_t *file = td_arena_get(&c->b->arena, PRV_RUN_HEADER_BYTES, 4);
    size_t len = PRV_RUN_HEADER_BYTES;
    uint32_t count = 0;
    for (; order[count] != END; count++) {
        struct td_bytes proof = c->proofs[order[count]];
        uint8_t *at = td_arena_get(&c->b->arena, 4 + proof.len, 4);
        memcpy(at, &(uint32_t){(uint32_t)proof.len}, 4);
        memcpy(at + 4, proof.ptr, proof.len);
        len += 4 + proof.len;
    }
    prv_run_header_encode(file, count);
    return td_bytes_of(file, len);
}

static struct prv_chain_result expect(struct chaining *c, const char *name, struct td_bytes file,
                                      enum prv_chain_verdict verdict, uint32_t at)
{
    struct prv_chain_result r;
    bool valid = prv_chain_verify(&r, &c->key.key, &c->image_root, file, &c->scratch);
    cr_expect(r.verdict == verdict && r.at == at, "%s: %s, at %u", name, prv_chain_text(&r), r.at);
    cr_expect_eq(valid, verdict == PRV_CHAIN_VALID, "%s", name);
    return r;
}

static void expect_orders(struct chaining *c)
{
    static const struct {
        const char *name;
        uint32_t order[5];
        enum prv_chain_verdict verdict;
        uint32_t at;
    } RUNS[] = {
        {"no segment", {END}, PRV_CHAIN_NOT_A_RUN, 0},
        {"swapped", {FIRST, THIRD, SECOND, END}, PRV_CHAIN_LINK, 1},
        {"missing", {FIRST, THIRD, END}, PRV_CHAIN_LINK, 1},
        {"repeated", {FIRST, SECOND, SECOND, THIRD, END}, PRV_CHAIN_LINK, 2},
        {"behind the halt", {FIRST, SECOND, THIRD, THIRD, END}, PRV_CHAIN_AFTER_HALT, 3},
        {"in mid-run", {SECOND, THIRD, END}, PRV_CHAIN_START, 0},
        {"behind the entry", {LATE_FIRST, LATE_SECOND, END}, PRV_CHAIN_START, 0},
        {"no halt", {FIRST, SECOND, END}, PRV_CHAIN_NO_HALT, 1},
        {"another pc", {FIRST, LATE_SECOND, END}, PRV_CHAIN_LINK, 1},
        {"another register", {FIRST, OTHER_LOW, END}, PRV_CHAIN_LINK, 1},
        {"another input", {FIRST, OTHER_INPUT, END}, PRV_CHAIN_LINK, 1},
    };
    for (size_t i = 0; i < sizeof RUNS / sizeof RUNS[0]; i++)
        expect(c, RUNS[i].name, file_of(c, RUNS[i].order), RUNS[i].verdict, RUNS[i].at);
}

static void expect_damage(struct chaining *c, struct td_bytes file)
{
    uint8_t *bytes = (uint8_t *)file.ptr;
    const size_t output =
        file.len - c->proofs[THIRD].len + sizeof(uint32_t) * (12 + PRV_PUBLIC_OUTPUT);

    expect(c, "truncated", td_bytes_of(bytes, file.len - 1), PRV_CHAIN_LENGTH, 2);
    expect(c, "trailing", td_bytes_of(bytes, file.len + 4), PRV_CHAIN_LENGTH, 2);
    expect(c, "a bare proof", c->proofs[FIRST], PRV_CHAIN_NOT_A_RUN, 0);
    bytes[output] ^= 1;
    expect(c, "another output", file, PRV_CHAIN_PROOF, 2);
    bytes[output] ^= 1;
    bytes[4]++;
    expect(c, "another version", file, PRV_CHAIN_NOT_A_RUN, 0);
    bytes[4]--;
    c->image_root.e[8].v ^= 1;
    expect(c, "another image", file, PRV_CHAIN_IMAGE, 0);
    c->image_root.e[8].v ^= 1;
}

Test(prover_chain, only_the_whole_run_in_its_order_is_valid)
{
    struct chaining c = {.b = bed_new()};
    struct bed *b = c.b;
    uint8_t shape[1][PRV_TABLE_COUNT];

    bed_shape(shape[0], 8);
    for (uint32_t i = 0; i < NOPS; i++)
        random_emit(&b->text, ENC_NOP);
    bed_emit_stores(b, RV32_RAM_BASE + 0x10100, 0, 1); /* the output's first word */
    bed_load(b);
    struct bed_plan plan =
        bed_plan(b, (struct prv_plan_options){.segment_clks = CLOCKS,
                                              .shapes = (const uint8_t(*)[PRV_TABLE_COUNT])shape,
                                              .shape_count = 1});
    cr_assert_eq(plan.count, 3);
    td_arena_init(&c.scratch, td_arena_get(&b->arena, PRV_VERIFY_BYTES, 64), PRV_VERIFY_BYTES);
    cr_assert_eq(prv_image_root(&c.image_root, &b->program), TD_OK);
    cr_assert_eq(prv_riscv_load(c.fixed, &b->program, &b->arena), TD_OK);
    cr_assert_eq(prv_program_init(&c.key, &b->riscv.machine, prv_set_get(PRV_SET_TEST), c.fixed,
                                  &(struct prv_job){.arena = &b->arena}),
                 TD_OK);
    prove_all(&c, plan.segments);

    struct td_bytes file = file_of(&c, (uint32_t[]){FIRST, SECOND, THIRD, END});
    struct prv_chain_result r = expect(&c, "whole", file, PRV_CHAIN_VALID, 2);
    cr_expect_arr_eq(r.output, (uint32_t[RV32_OUTPUT_WORDS]){1}, sizeof r.output);
    expect_orders(&c);
    expect_damage(&c, file);
    bed_free(b);
}
