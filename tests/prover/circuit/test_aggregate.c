/* prover/circuit/aggregate.h and layers.h: leaves, joins, last and final.
 * Method: the toy machine gives valid proofs of any segment.  Forged witnesses go past the native
 * checks straight into the circuits, whose tables the trace checker must refuse; each differs in
 * one respect from one that it accepts.  The run of these tests has three segments. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/host/mem.h"
#include "prover/circuit/keys.h"
#include "prover/circuit/layers.h"
#include "prover/stark/verify.h"
#include "tests/prover/child.h"
#include "tests/prover/circuit/toy.h"

#define SEGMENTS 3u

struct fixture {
    struct toy toy;
    struct prv_aggregation a;
    struct prv_program guest, programs[PRV_CIRCUIT_COUNT];
    struct prv_table fixed[PRV_CIRCUIT_COUNT][CIRCUIT_TABLES];
    struct exec_statement statement; /* of the run */
    struct td_p2_digest image_root;
    struct air_fault fault;
};

struct segment {
    struct prv_leaf leaf; /* without its `publics` */
    struct td_kb publics[PRV_PUBLIC_COUNT];
    struct td_p2_digest whitelist;
    uint32_t shape;
};

static struct td_p2_digest digest_of(uint32_t seed)
{
    struct td_p2_digest digest;
    td_p2_hash(&digest, TD_P2_RECORD, &(struct td_kb){seed}, 1);
    return digest;
}

static struct td_hash hash_of(uint8_t seed)
{
    struct td_hash hash;
    for (uint32_t i = 0; i < sizeof hash.b; i++)
        hash.b[i] = (uint8_t)(0xFF - seed * i);
    return hash;
}

static void add_circuit(struct fixture *f, uint32_t circuit)
{
    const struct prv_job job = {.arena = &f->toy.arena};
    cr_assert_eq(prv_circuit_fixed(f->fixed[circuit], &f->a, circuit, job.arena), TD_OK,
                 "circuit %u", circuit);
    cr_assert_eq(prv_program_init(&f->programs[circuit], &f->a.machine.machine,
                                  f->a.params.sets[circuit_layer(circuit)], f->fixed[circuit],
                                  &job),
                 TD_OK);
    prv_aggregation_set_root(&f->a, circuit, &f->programs[circuit].key.fixed_root);
}

/* Without joins the tables are lower. */
enum circuits { LEAVES, PACKED_LEAVES, ALL_LAYERS };

static void fixture_init(struct fixture *f, enum circuits circuits)
{
    const bool joins = circuits == ALL_LAYERS;
    struct prv_aggregation_params params = {
        .segment_machine = &f->toy.machine,
        .shape_count = TOY_SHAPE_COUNT,
        .sets = {prv_set_get(PRV_SET_TEST), prv_set_get(PRV_SET_TEST_RECURSION),
                 prv_set_get(PRV_SET_TEST_FINAL)},
        .packed_set = circuits == PACKED_LEAVES ? prv_set_get(PRV_SET_TEST_PACKED) : NULL,
        .log_rows = {
            {joins ? 16 : 14, joins ? 11 : 9, joins ? 13 : 11}, {14, 10, 11}, {14, 10, 10}}};
    toy_init(&f->toy);
    for (uint32_t shape = 0; shape < TOY_SHAPE_COUNT; shape++)
        memcpy(params.shapes[shape], TOY_SHAPES[shape], TOY_TABLES);
    cr_assert_eq(prv_aggregation_init_with(&f->a, &params, &f->toy.arena), TD_OK);
    for (uint32_t circuit = 0; circuit <= PRV_CIRCUIT_FINAL; circuit++) {
        if (circuit < TOY_SHAPE_COUNT || (joins && circuit >= PRV_CIRCUIT_JOIN))
            add_circuit(f, circuit);
    }
    toy_program(&f->guest, &f->toy, prv_aggregation_segment_set(&f->a), 1);
    f->image_root = digest_of(0);
    f->statement = (struct exec_statement){.whitelist = f->a.whitelist,
                                           .chain = hash_of(1),
                                           .before = hash_of(2),
                                           .after = hash_of(3)};
    prv_program_digest(&f->statement.program, &f->guest.key.id, &f->image_root);
}

/* ---- segments and their leaves */

static void set_output(struct segment *s, const struct exec_statement *statement)
{
    struct td_p2_digest digest;
    exec_statement_digest(&digest, statement);
    for (size_t i = 0; i < TD_P2_DIGEST; i++) {
        s->publics[PRV_PUBLIC_OUTPUT + 2 * i].v = digest.e[i].v & UINT16_MAX;
        s->publics[PRV_PUBLIC_OUTPUT + 2 * i + 1].v = digest.e[i].v >> 16;
    }
}

/* From the machine's state number `from` to number `to`; the run starts in 0 and halts in SEGMENTS.
 */
static struct segment segment_of(const struct fixture *f, uint32_t from, uint32_t to)
{
    const struct td_p2_digest roots[] = {digest_of(from), digest_of(100 + from), digest_of(to),
                                         digest_of(100 + to)};
    struct segment s = {.leaf = {.image_root = f->image_root,
                                 .chain = f->statement.chain,
                                 .before = f->statement.before,
                                 .after = f->statement.after,
                                 .first = from == 0},
                        .whitelist = f->a.whitelist,
                        .shape = from % TOY_SHAPE_COUNT};
    s.publics[PRV_PUBLIC_PC_IN].v = RV32_IMAGE_BASE + 4 * from;
    s.publics[PRV_PUBLIC_PC_OUT].v = RV32_IMAGE_BASE + 4 * to;
    s.publics[PRV_PUBLIC_HALTED].v = to == SEGMENTS;
    memcpy(s.publics + PRV_PUBLIC_LOW_IN, roots, sizeof roots);
    if (to == SEGMENTS)
        set_output(&s, &f->statement);
    return s;
}

static struct prv_leaf leaf_of(const struct segment *s)
{
    struct prv_leaf leaf = s->leaf;
    leaf.publics = s->publics;
    return leaf;
}

static union circuit_witness leaf_witness(struct fixture *f, const struct segment *s)
{
    union circuit_witness w = {.leaf = {.whitelist = s->whitelist,
                                        .image_root = s->leaf.image_root,
                                        .first = {s->leaf.first}}};
    prv_span_limbs(&w.leaf.chain, &s->leaf.chain);
    prv_span_limbs(&w.leaf.before, &s->leaf.before);
    prv_span_limbs(&w.leaf.after, &s->leaf.after);
    memcpy(w.leaf.fixed_root.e, f->guest.key.fixed_root.w, sizeof w.leaf.fixed_root);
    memcpy(w.leaf.publics, s->publics, sizeof s->publics);
    w.leaf.proof = toy_prove(&f->toy, &f->guest, s->shape, s->publics, TOY_HONEST);
    return w;
}

/* publics: filled, unless NULL */
static bool holds(struct fixture *f, uint32_t circuit, const union circuit_witness *w,
                  struct td_p2_digest *publics)
{
    const struct td_arena_mark mark = td_arena_mark(&f->toy.arena);
    struct circuit c;
    cr_assert_eq(circuit_build(&c, &f->a, circuit, w, &f->toy.arena), TD_OK);
    if (publics != NULL)
        circuit_publics(publics->e, &c);
    f->fault.text[0] = '\0';
    const bool good = toy_holds(&f->a.machine, &c, f->fixed[circuit], &f->toy.arena, &f->fault);
    td_arena_rewind(&f->toy.arena, mark);
    return good;
}

/* The circuit and prv_span_of_leaf agree on whether there is a span, and on which. */
static void expect_leaf(struct fixture *f, const struct segment *s, bool good, const char *what)
{
    const union circuit_witness w = leaf_witness(f, s);
    const struct prv_leaf leaf = leaf_of(s);
    struct td_p2_digest publics, digest;
    struct prv_span span;
    cr_expect_eq(holds(f, s->shape, &w, &publics), good, "%s: %s", what, f->fault.text);
    cr_expect_eq(prv_span_of_leaf(&span, &s->whitelist, &f->guest.key.id, &leaf) == NULL, good,
                 "%s", what);
    prv_span_digest(&digest, &span);
    cr_expect(!good || td_p2_digest_eq(&publics, &digest), "%s", what);
}

static void expect_beginnings(struct fixture *f)
{
    struct segment s = segment_of(f, 1, 2);
    s.leaf.first = true;
    expect_leaf(f, &s, false, "a start in mid-run");
    s = segment_of(f, 0, 1);
    s.publics[PRV_PUBLIC_PC_IN].v += 4;
    expect_leaf(f, &s, false, "a start behind the entry");
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        s = segment_of(f, 0, 1);
        s.leaf.image_root.e[i].v ^= 1;
        expect_leaf(f, &s, false, "another image root");
    }
    s = segment_of(f, 0, 1);
    union circuit_witness w = leaf_witness(f, &s);
    w.leaf.first.v = 2;
    cr_expect_not(holds(f, s.shape, &w, NULL), "first is 2");
}

static void expect_ends(struct fixture *f)
{
    const struct segment good = segment_of(f, 2, SEGMENTS);
    struct segment s;
#define FORGED(change) (s = good, (change), expect_leaf(f, &s, false, #change))
    FORGED(s.leaf.before.b[31] ^= 1);
    FORGED(s.leaf.after.b[0] ^= 0x80);
    FORGED(s.leaf.chain.b[9] ^= 1);
    FORGED(s.whitelist.e[8].v ^= 1);
    FORGED(s.leaf.image_root.e[0].v ^= 1); /* so `program` */
    FORGED(s.publics[PRV_PUBLIC_HALTED].v = 2);
    for (uint32_t i = PRV_PUBLIC_OUTPUT; i < PRV_PUBLIC_COUNT; i++)
        FORGED(s.publics[i].v ^= 1);
    /* The word plus p, and the same word in other limbs. */
    struct td_kb *low = s.publics + PRV_PUBLIC_OUTPUT, *high = low + 1;
    FORGED((low->v += TD_KB_P & UINT16_MAX, high->v += TD_KB_P >> 16));
    FORGED((low->v += 1u << 16, high->v -= 1));
#undef FORGED

    /* The same number in other limbs is another `after`. */
    union circuit_witness w = leaf_witness(f, &good);
    w.leaf.after.e[0].v += 1u << 30;
    w.leaf.after.e[1].v -= 1;
    w.leaf.after.e[0] = td_kb_of_u64(w.leaf.after.e[0].v);
    cr_expect_not(holds(f, good.shape, &w, NULL));
}

/* Another guest's segment is one of another program, whatever the witness says. */
static void expect_own_program(struct fixture *f)
{
    const struct segment s = segment_of(f, 1, 2);
    const union circuit_witness own = leaf_witness(f, &s);
    struct td_p2_digest publics[2];
    toy_program(&f->guest, &f->toy, f->guest.key.set, 2);
    union circuit_witness w = leaf_witness(f, &s);
    cr_expect(holds(f, s.shape, &own, &publics[0]) && holds(f, s.shape, &w, &publics[1]));
    cr_expect_not(td_p2_digest_eq(&publics[0], &publics[1]));
    w.leaf.fixed_root = own.leaf.fixed_root;
    cr_expect_not(holds(f, s.shape, &w, NULL));
    const struct segment end = segment_of(f, 2, SEGMENTS);
    expect_leaf(f, &end, false, "another guest puts out the statement");
}

/* Only the segment's proof contradicts these. */
static void expect_verified_segment(struct fixture *f)
{
    const struct segment s = segment_of(f, 2, SEGMENTS);
    union circuit_witness w = leaf_witness(f, &s);
    w.leaf.publics[PRV_PUBLIC_HALTED].v = 0;
    cr_expect_not(holds(f, s.shape, &w, NULL), "a halt is denied");
    w.leaf.publics[PRV_PUBLIC_HALTED].v = 1;
    w.leaf.proof = toy_prove(&f->toy, &f->guest, s.shape, s.publics, TOY_BREAKS_BALANCE);
    cr_expect_not(holds(f, s.shape, &w, NULL), "a false segment");
}

static void proves_its_segments_span_and_no_other(enum circuits leaves)
{
    static struct fixture f;
    fixture_init(&f, leaves);
    for (uint32_t from = 0; from < SEGMENTS; from++) {
        for (uint32_t to = from + 1; to <= SEGMENTS; to++) {
            const struct segment s = segment_of(&f, from, to);
            expect_leaf(&f, &s, true, "honest");
        }
    }
    expect_beginnings(&f);
    expect_ends(&f);
    expect_verified_segment(&f);
    expect_own_program(&f);
    toy_free(&f.toy);
}

Test(prover_aggregate, a_leaf_proves_its_segments_span_and_no_other)
{
    proves_its_segments_span_and_no_other(LEAVES);
}

Test(prover_aggregate, so_does_a_packed_leaf)
{
    proves_its_segments_span_and_no_other(PACKED_LEAVES);
}

Test(prover_aggregate, a_bad_segment_is_an_error)
{
    static struct fixture f;
    struct prv_circuit_trace trace;
    struct td_arena *arena = &f.toy.arena, small;
    fixture_init(&f, LEAVES);
    struct segment s = segment_of(&f, 0, 1);
    const struct prv_leaf leaf = leaf_of(&s);
    const struct td_bytes proof = toy_prove(&f.toy, &f.guest, 0, s.publics, TOY_HONEST);
    const struct td_bytes bad[] = {toy_prove(&f.toy, &f.guest, 0, s.publics, TOY_BREAKS_BALANCE),
                                   toy_prove(&f.toy, &f.guest, 1, s.publics, TOY_HONEST),
                                   td_bytes_of(proof.ptr, proof.len - 4),
                                   {0}};
    const size_t used = arena->used, bytes = prv_circuit_bytes(&f.a, 0);

    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        cr_expect_eq(prv_leaf_trace(&trace, &f.a, 0, &f.guest.key, &leaf, bad[i], arena, NULL, 0),
                     TD_E_SIGNATURE, "%zu", i);
        cr_expect_not_null(trace.why);
    }
    cr_expect_eq(
        prv_leaf_trace(&trace, &f.a, TOY_SHAPE_COUNT, &f.guest.key, &leaf, proof, arena, NULL, 0),
        TD_E_RANGE);
    cr_expect_eq(prv_leaf_trace(&trace, &f.a, 0, &f.a.keys[0], &leaf, proof, arena, NULL, 0),
                 TD_E_RANGE);
    s.publics[PRV_PUBLIC_LOW_OUT].v += TD_KB_P;
    cr_expect_eq(prv_leaf_trace(&trace, &f.a, 0, &f.guest.key, &leaf, proof, arena, NULL, 0),
                 TD_E_RANGE);
    s.publics[PRV_PUBLIC_LOW_OUT].v -= TD_KB_P;
    cr_expect_eq(arena->used, used);

    td_arena_init(&small, td_arena_get(arena, bytes, 1), bytes);
    cr_expect_eq(prv_leaf_trace(&trace, &f.a, 0, &f.guest.key, &leaf, proof, &small, NULL, 0),
                 TD_OK, "%s", trace.why);
    td_arena_init(&small, small.base, circuit_tables_bytes(f.a.params.log_rows[0], PRV_MAIN));
    cr_expect_eq(prv_leaf_trace(&trace, &f.a, 0, &f.guest.key, &leaf, proof, &small, NULL, 0),
                 TD_E_NOMEM);
    cr_expect_eq(small.used, 0);

    /* A root that is out of date, and a circuit that does not fit. */
    const struct prv_job job = {.arena = arena};
    struct prv_program program;
    cr_expect_eq(prv_circuit_commit(&program, &f.a, 1, &job), TD_OK);
    prv_aggregation_set_root(&f.a, 1, &f.a.keys[0].fixed_root);
    cr_expect_eq(prv_circuit_commit(&program, &f.a, 1, &job), TD_E_CORRUPT);
    cr_expect_eq(prv_circuit_commit(&program, &f.a, PRV_CIRCUIT_JOIN, &job), TD_E_LIMIT);
    cr_expect_eq(prv_circuit_commit(&program, &f.a, TOY_SHAPE_COUNT, &job), TD_E_RANGE);
    toy_free(&f.toy);
}

/* ---- joins */

struct proven {
    struct prv_span_proof of;
    uint32_t circuit;
};

/* Only the proof stays in the arena, at the mark. */
static struct td_bytes prove(struct fixture *f, uint32_t circuit,
                             const struct prv_circuit_trace *trace, struct td_arena_mark mark)
{
    const struct prv_job job = {.arena = &f->toy.arena};
    struct td_bytes proof;
    cr_assert_eq(prv_prove(&proof, &f->programs[circuit], trace->main, trace->publics.e, &job),
                 TD_OK);
    td_arena_rewind(job.arena, mark);
    return td_bytes_of(memmove(td_arena_get(job.arena, proof.len, 4), proof.ptr, proof.len),
                       proof.len);
}

/* Under the segment's W, which need not be the true one. */
static struct proven prove_leaf(struct fixture *f, struct segment s)
{
    const struct td_arena_mark mark = td_arena_mark(&f->toy.arena);
    const struct td_bytes proof = toy_prove(&f->toy, &f->guest, s.shape, s.publics, TOY_HONEST);
    const struct prv_leaf leaf = leaf_of(&s);
    struct proven p = {.circuit = s.shape};
    struct prv_circuit_trace trace;
    f->a.whitelist = s.whitelist;
    cr_assert_eq(
        prv_leaf_trace(&trace, &f->a, s.shape, &f->guest.key, &leaf, proof, &f->toy.arena, NULL, 0),
        TD_OK, "%s", trace.why);
    f->a.whitelist = f->statement.whitelist;
    cr_assert_null(prv_span_of_leaf(&p.of.span, &s.whitelist, &f->guest.key.id, &leaf));
    p.of.proof = prove(f, s.shape, &trace, mark);
    return p;
}

static struct proven prove_join(struct fixture *f, const struct proven *left,
                                const struct proven *right)
{
    const struct td_arena_mark mark = td_arena_mark(&f->toy.arena);
    const struct prv_span_proof children[] = {left->of, right->of};
    struct proven p = {.circuit = PRV_CIRCUIT_JOIN};
    struct prv_circuit_trace trace;
    cr_assert_eq(prv_join_trace(&trace, &f->a, children, 2, &f->toy.arena, NULL, 0), TD_OK, "%s",
                 trace.why);
    cr_assert_null(prv_span_join(&p.of.span, &left->of.span, &right->of.span));
    p.of.proof = prove(f, PRV_CIRCUIT_JOIN, &trace, mark);
    return p;
}

static struct circuit_context context_of(const struct prv_span *span)
{
    struct circuit_context context = {.whitelist = span->whitelist, .program = span->program};
    prv_span_limbs(&context.chain, &span->chain);
    return context;
}

/* slots: a letter for each, 'a' being proofs[0]; a capital marks it as used */
static union circuit_witness join_witness(const struct fixture *f, const struct proven *proofs,
                                          const char *slots)
{
    union circuit_witness w;
    for (uint32_t i = 0; i < PRV_JOIN_CHILDREN; i++) {
        const bool used = slots[i] < 'a';
        const struct proven *p = &proofs[slots[i] - (used ? 'A' : 'a')];
        if (i == 0)
            w.join.context = context_of(&p->of.span);
        w.join.slots[i] =
            (struct circuit_slot){.used = {used}, .from = p->of.span.from, .to = p->of.span.to};
        circuit_member_init(&w.join.slots[i].member, &f->a, p->circuit, p->of.proof);
    }
    return w;
}

/* The circuit and prv_join_trace agree. */
static void expect_join(struct fixture *f, const struct proven *proofs, const char *slots,
                        enum td_error expected)
{
    const struct td_arena_mark mark = td_arena_mark(&f->toy.arena);
    const union circuit_witness w = join_witness(f, proofs, slots);
    struct prv_span_proof children[PRV_JOIN_CHILDREN] = {0};
    struct prv_circuit_trace trace;
    struct td_p2_digest publics, digest;
    uint32_t count = 0;

    cr_expect_eq(holds(f, PRV_CIRCUIT_JOIN, &w, &publics), expected == TD_OK, "%s: %s", slots,
                 f->fault.text);
    for (; count < PRV_JOIN_CHILDREN && slots[count] < 'a'; count++)
        children[count] = proofs[slots[count] - 'A'].of;
    cr_expect_eq(prv_join_trace(&trace, &f->a, children, count, &f->toy.arena, NULL, 0), expected,
                 "%s", slots);
    if (expected == TD_OK) {
        struct prv_span span = children[0].span;
        span.to = children[count - 1].span.to;
        prv_span_digest(&digest, &span);
        cr_expect(td_p2_digest_eq(&publics, &digest) && td_p2_digest_eq(&trace.publics, &digest),
                  "%s", slots);
    }
    cr_expect_eq(trace.bad_child, expected == TD_E_SIGNATURE ? 1 : 0);
    td_arena_rewind(&f->toy.arena, mark);
}

/* A, B, C are the run; D is a second run, which begins where that ends. */
static void expect_order(struct fixture *f, const struct proven *proofs)
{
    static const char *const GOOD[] = {"ABaa", "BCDb", "ABCD"};
    static const char *const BAD[] = {"BAbb", "ACBa", "ABDC", /* swapped */
                                      "ACaa", "ABDa", "BDbb", /* missing */
                                      "AAaa", "ABBC", "ABCC", /* repeated */
                                      "aaaa", "aBaa"};        /* empty, and no prefix */
    for (size_t i = 0; i < sizeof GOOD / sizeof GOOD[0]; i++)
        expect_join(f, proofs, GOOD[i], TD_OK);
    for (size_t i = 0; i < sizeof BAD / sizeof BAD[0]; i++)
        expect_join(f, proofs, BAD[i], TD_E_RANGE);
}

static uint32_t false_relations(struct fixture *f, const union circuit_witness *w)
{
    const struct td_arena_mark mark = td_arena_mark(&f->toy.arena);
    struct circuit c;
    cr_assert_eq(circuit_build(&c, &f->a, PRV_CIRCUIT_JOIN, w, &f->toy.arena), TD_OK);
    const uint32_t count = toy_false_relations(&c);
    td_arena_rewind(&f->toy.arena, mark);
    return count;
}

/* Each forgery fails one equality of one slot, as the number of false rows shows: one for flags,
 * and one for each word of a digest.  E is A and B in one segment. */
static void expect_each_rule_of_slots(struct fixture *f, const struct proven *run)
{
    static const struct {
        const char *what, *slots[PRV_JOIN_CHILDREN - 1];
        uint32_t rows;
    } CASES[] = {
        {"honest", {"Aaaa", "ABaa", "ABCD"}, 0},
        {"the first slot is unused", {"aaaa"}, 1},
        {"a used slot follows an unused one", {"AaBa", "AaaB", "ABaB"}, 1},
        {"a slot begins elsewhere", {"ACaa", "ABDa", "ABCC"}, TD_P2_DIGEST},
        {"an unused slot begins elsewhere than the first", {"Bebb", "Bbeb", "Bbbe"}, TD_P2_DIGEST},
        {"an unused slot ends elsewhere than the first", {"Aeaa", "Aaea", "Aaae"}, TD_P2_DIGEST}};
    const struct proven proofs[] = {run[0], run[1], run[2], run[3],
                                    prove_leaf(f, segment_of(f, 0, 2))};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        for (uint32_t k = 0; k < PRV_JOIN_CHILDREN - 1 && CASES[i].slots[k] != NULL; k++) {
            const union circuit_witness w = join_witness(f, proofs, CASES[i].slots[k]);
            cr_expect_eq(false_relations(f, &w), CASES[i].rows, "%s: %s", CASES[i].what,
                         CASES[i].slots[k]);
        }
    }
}

/* A span that ends where it begins may fill any slot, used or not, so only a flag's own row refuses
 * a 2.  The first slot's flag must also be 1. */
static void expect_flags_and_keys_of_slots(struct fixture *f)
{
    const struct proven loop = prove_leaf(f, segment_of(f, 1, 1));
    char slots[] = "aaaa";
    for (uint32_t i = 0; i < PRV_JOIN_CHILDREN; i++) {
        slots[i] = 'A';
        const union circuit_witness honest = join_witness(f, &loop, slots);
        union circuit_witness w = honest;
        w.join.slots[i].used.v = 2;
        cr_expect_eq(false_relations(f, &w), i == 0 ? 2 : 1, "slot %u is used twice", i);
        w = honest;
        w.join.slots[i].member.siblings[i].e[0].v ^= 1;
        cr_expect_eq(false_relations(f, &w), TD_P2_DIGEST, "slot %u has a key outside W", i);
        w.join.slots[i].member.sides[i].v = 2;
        cr_expect_eq(false_relations(f, &w), TD_P2_DIGEST + 1, "slot %u has a side of 2", i);
    }
}

/* The proof of another span in one slot, where the witness says B in all. */
static void expect_refused_in_each_slot(struct fixture *f, const struct proven *b,
                                        const struct proven *other)
{
    for (uint32_t i = 0; i < PRV_JOIN_CHILDREN; i++) {
        union circuit_witness w = join_witness(f, b, "Aaaa");
        w.join.slots[i].member.proof = other->of.proof;
        cr_expect_gt(false_relations(f, &w), 0, "slot %u", i);
    }
}

/* In place of B, valid proofs that differ from it in one respect. */
static void expect_one_context(struct fixture *f, const struct proven *run)
{
    struct segment others[4];
    for (uint32_t i = 0; i < 4; i++)
        others[i] = segment_of(f, 1, 2);
    others[0].leaf.before.b[0] ^= 1;
    others[1].whitelist.e[0].v ^= 1;
    others[2].leaf.image_root.e[0].v ^= 1;
    others[3].leaf.chain.b[0] ^= 1;
    for (uint32_t i = 0; i < 4; i++) {
        struct proven proofs[] = {run[0], prove_leaf(f, others[i])};
        expect_join(f, proofs, "ABaa", TD_E_RANGE);
        expect_refused_in_each_slot(f, &run[1], &proofs[1]);
        proofs[1].of.span = run[1].of.span;
        expect_join(f, proofs, "ABaa", TD_E_SIGNATURE);
    }
}

/* ---- last and final */

static union circuit_witness last_witness(const struct fixture *f, const struct proven *p)
{
    union circuit_witness w = {.last = {.context = context_of(&p->of.span)}};
    prv_span_limbs(&w.last.before, &f->statement.before);
    prv_span_limbs(&w.last.after, &f->statement.after);
    circuit_member_init(&w.last.member, &f->a, p->circuit, p->of.proof);
    return w;
}

/* A circuit that verifies nothing proves the whole run, in the place of a key that is in W. */
static void expect_whitelist(struct fixture *f, const struct proven *whole,
                             const struct proven *next)
{
    struct proven proofs[] = {*whole, *next};
    struct prv_circuit_trace trace;
    struct td_p2_digest digest;
    struct prv_program liar;

    prv_span_digest(&digest, &whole->of.span);
    proofs[0].of.proof = child_prove_anything(&liar, &f->a, PRV_LAYER_SPAN, &digest, &f->toy.arena);
    cr_assert_eq(prv_verify(&liar.key, digest.e, proofs[0].of.proof, &f->toy.arena), PRV_VALID);
    cr_expect_eq(
        prv_last_trace(&trace, &f->a, &f->statement, proofs[0].of.proof, &f->toy.arena, NULL, 0),
        TD_E_SIGNATURE);
    for (uint32_t own_root = 0; own_root < 2; own_root++) {
        union circuit_witness last = last_witness(f, &proofs[0]),
                              join = join_witness(f, proofs, "ABaa");
        if (own_root) {
            memcpy(last.last.member.fixed_root.e, liar.key.fixed_root.w, sizeof digest);
            for (uint32_t i = 0; i < PRV_JOIN_CHILDREN; i++)
                join.join.slots[i].member = i == 1 ? join.join.slots[i].member : last.last.member;
        }
        cr_expect_not(holds(f, PRV_CIRCUIT_LAST, &last, NULL));
        cr_expect_not(holds(f, PRV_CIRCUIT_JOIN, &join, NULL));
    }
}

static void expect_chain_points(struct fixture *f, const struct proven *run,
                                const struct proven *whole)
{
    struct prv_circuit_trace trace;
    /* A ends at a machine point, and C begins at one. */
    for (uint32_t i = 0; i < SEGMENTS; i += SEGMENTS - 1) {
        union circuit_witness w = last_witness(f, &run[i]);
        cr_expect_not(holds(f, PRV_CIRCUIT_LAST, &w, NULL));
        *(i == 0 ? &w.last.after : &w.last.before) =
            i == 0 ? run[i].of.span.to : run[i].of.span.from;
        cr_expect_not(holds(f, PRV_CIRCUIT_LAST, &w, NULL));
        cr_expect_eq(
            prv_last_trace(&trace, &f->a, &f->statement, run[i].of.proof, &f->toy.arena, NULL, 0),
            TD_E_SIGNATURE);
    }
    for (uint32_t i = 0; i < 5; i++) {
        union circuit_witness w = last_witness(f, whole);
        struct td_p2_digest *const parts[] = {&w.last.context.whitelist, &w.last.context.program,
                                              &w.last.context.chain, &w.last.before, &w.last.after};
        parts[i]->e[i].v ^= 1;
        cr_expect_not(holds(f, PRV_CIRCUIT_LAST, &w, NULL), "part %u of the statement", i);
    }
}

static void expect_final_proof(struct fixture *f, const struct proven *whole)
{
    struct td_arena *arena = &f->toy.arena;
    struct prv_circuit_trace trace;
    struct td_p2_digest digest;
    struct prv_program liar;

    exec_statement_digest(&digest, &f->statement);
    struct td_arena_mark mark = td_arena_mark(arena);
    cr_assert_eq(prv_last_trace(&trace, &f->a, &f->statement, whole->of.proof, arena, NULL, 0),
                 TD_OK, "%s", trace.why);
    union circuit_witness w = {.final = {digest, prove(f, PRV_CIRCUIT_LAST, &trace, mark)}};
    mark = td_arena_mark(arena);
    cr_assert_eq(prv_final_circuit_trace(&trace, &f->a, &digest, w.final.proof, arena, NULL, 0),
                 TD_OK, "%s", trace.why);
    const struct td_bytes proof = prove(f, PRV_CIRCUIT_FINAL, &trace, mark);
    cr_expect_eq(prv_verify(&f->a.keys[PRV_CIRCUIT_FINAL], digest.e, proof, arena), PRV_VALID);

    w.final.digest.e[8].v ^= 1;
    cr_expect_not(holds(f, PRV_CIRCUIT_FINAL, &w, NULL), "another statement");
    w.final.proof = child_prove_anything(&liar, &f->a, PRV_LAYER_LAST, &w.final.digest, arena);
    cr_expect_not(holds(f, PRV_CIRCUIT_FINAL, &w, NULL), "another key than last's");
    cr_expect_eq(
        prv_final_circuit_trace(&trace, &f->a, &w.final.digest, w.final.proof, arena, NULL, 0),
        TD_E_SIGNATURE);
}

/* One test, since all parts need the same proofs. */
Test(prover_aggregate, only_a_whole_run_in_order_reaches_the_final_proof)
{
    static struct fixture f;
    struct proven proofs[SEGMENTS + 1];
    fixture_init(&f, ALL_LAYERS);
    for (uint32_t i = 0; i < SEGMENTS; i++)
        proofs[i] = prove_leaf(&f, segment_of(&f, i, i + 1));
    struct segment next = segment_of(&f, 0, 1);
    next.leaf.before = f.statement.after;
    proofs[SEGMENTS] = prove_leaf(&f, next);

    expect_order(&f, proofs);
    expect_each_rule_of_slots(&f, proofs);
    expect_flags_and_keys_of_slots(&f);
    expect_one_context(&f, proofs);
    const struct proven two = prove_join(&f, &proofs[0], &proofs[1]);
    const struct proven whole = prove_join(&f, &two, &proofs[2]);
    expect_whitelist(&f, &whole, &proofs[SEGMENTS]);
    expect_chain_points(&f, proofs, &whole);
    expect_final_proof(&f, &whole);
    toy_free(&f.toy);
}

/* ---- this release's keys; circuit_keys checks that the roots are the circuits' */

Test(prover_aggregate, the_stored_roots_give_the_stored_whitelist)
{
    static struct prv_aggregation a;
    struct td_arena arena;
    cr_assert_eq(td_mem_arena_new(&arena, PRV_AGGREGATION_BYTES), TD_OK);
    cr_assert_eq(prv_aggregation_init(&a, NULL, &arena), TD_OK);
    cr_expect(td_p2_digest_eq(&a.whitelist, &PRV_STORED_KEYS.whitelist));
    for (uint32_t circuit = PRV_CIRCUIT_JOIN; circuit < PRV_CIRCUIT_COUNT; circuit++)
        cr_expect_eq(prv_aggregation_find(&a, &a.keys[circuit].id), circuit);
    for (uint32_t leaf = 1; leaf < PRV_LEAVES_MAX; leaf++)
        cr_expect_arr_eq(&a.tree[(1u << PRV_WHITELIST_DEPTH) + leaf], &(struct td_p2_digest){0},
                         sizeof a.whitelist, "an empty place");
    /* One verifier on L1 serves both machines. */
    cr_expect_not(td_p2_digest_eq(&a.whitelist, &PRV_BASE_KEYS.whitelist));
    cr_expect(prv_digest_eq(&a.keys[PRV_CIRCUIT_FINAL].fixed_root,
                            &PRV_BASE_KEYS.circuits[PRV_CIRCUIT_FINAL].root));
    cr_expect_eq(prv_aggregation_find(&a, &a.whitelist), PRV_CIRCUIT_COUNT);
    td_mem_arena_free(&arena);
}
