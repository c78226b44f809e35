#include "prover/circuit/layers.h"

#include "base/core/assert.h"
#include "base/core/memory.h"
#include "prover/circuit/verify.h"
#include "prover/machine/segment.h"

/* Nine wires, each an element of F_p. */
struct digest {
    uint32_t e[TD_P2_DIGEST];
};

struct context {
    struct digest whitelist, program, chain;
};

struct builder {
    struct circuit *c;
    const struct prv_aggregation *a;
    struct td_arena *scratch;
};

/* ---- digests */

static struct digest digest_new(struct circuit *c, const struct td_p2_digest *value)
{
    struct digest d;
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        d.e[i] = circuit_base(c, value->e[i]);
    return d;
}

static struct digest digest_at(const uint32_t *wires)
{
    struct digest d;
    memcpy(d.e, wires, sizeof d.e);
    return d;
}

static void equal_if(struct circuit *c, uint32_t flag, struct digest a, struct digest b)
{
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        circuit_equal_if(c, flag, a.e[i], b.e[i]);
}

static struct digest choose(struct circuit *c, uint32_t flag, struct digest one, struct digest zero)
{
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        one.e[i] = circuit_choose(c, flag, one.e[i], zero.e[i]);
    return one;
}

static struct digest hash(struct circuit *c, enum td_p2_tag tag, const uint32_t *elements,
                          uint32_t count)
{
    struct digest d;
    circuit_sponge(c, tag, elements, count);
    circuit_squeeze(c, d.e);
    return d;
}

static struct context context_new(struct circuit *c, const struct circuit_context *value)
{
    struct context context;
    context.whitelist = digest_new(c, &value->whitelist);
    context.program = digest_new(c, &value->program);
    context.chain = digest_new(c, &value->chain);
    return context;
}

/* A span's digest or a statement's, by the tag. */
static struct digest claim(struct circuit *c, enum td_p2_tag tag, const struct context *context,
                           struct digest from, struct digest to)
{
    const struct digest parts[] = {context->whitelist, context->program, context->chain, from, to};
    uint32_t elements[5 * TD_P2_DIGEST];
    memcpy(elements, parts, sizeof elements);
    return hash(c, tag, elements, sizeof elements / sizeof elements[0]);
}

static struct digest chain_point(struct circuit *c, struct digest limbs)
{
    return hash(c, TD_P2_CHAIN_POINT, limbs.e, TD_P2_DIGEST);
}

static struct digest machine_point(struct circuit *c, struct digest before, uint32_t pc,
                                   const uint32_t *low, const uint32_t *input)
{
    uint32_t elements[3 * TD_P2_DIGEST + 1];
    memcpy(elements, before.e, sizeof before.e);
    elements[TD_P2_DIGEST] = pc;
    memcpy(elements + TD_P2_DIGEST + 1, low, sizeof before.e);
    memcpy(elements + (size_t)2 * TD_P2_DIGEST + 1, input, sizeof before.e);
    return hash(c, TD_P2_MACHINE_POINT, elements, 3 * TD_P2_DIGEST + 1);
}

/* The key id follows from the fixed root that the verifier opens. */
static void set_key(struct circuit *c, struct circuit_child *child,
                    const struct td_p2_digest *fixed_root)
{
    const struct digest root = digest_new(c, fixed_root);
    memcpy(child->fixed_root, root.e, sizeof root.e);
    circuit_key_id(c, child);
}

/* ---- leaf */

static struct digest program_of(struct circuit *c, const uint32_t *key_id, struct digest image_root)
{
    uint32_t elements[2 * TD_P2_DIGEST];
    memcpy(elements, key_id, sizeof image_root.e);
    memcpy(elements + TD_P2_DIGEST, image_root.e, sizeof image_root.e);
    return hash(c, TD_P2_PROGRAM, elements, 2 * TD_P2_DIGEST);
}

static struct digest leaf_from(struct circuit *c, const uint32_t *publics, uint32_t first,
                               struct digest before, struct digest image_root)
{
    const uint32_t entry = circuit_constant(c, (struct td_kb){RV32_IMAGE_BASE});
    circuit_equal_if(c, first, publics[PRV_PUBLIC_PC_IN], entry);
    equal_if(c, first, digest_at(publics + PRV_PUBLIC_LOW_IN), image_root);
    const struct digest inside =
        machine_point(c, before, publics[PRV_PUBLIC_PC_IN], publics + PRV_PUBLIC_LOW_IN,
                      publics + PRV_PUBLIC_INPUT_IN);
    return choose(c, first, chain_point(c, before), inside);
}

static struct digest leaf_to(struct circuit *c, const uint32_t *publics,
                             const struct context *context, struct digest before,
                             struct digest after)
{
    const uint32_t halted = publics[PRV_PUBLIC_HALTED], *output = publics + PRV_PUBLIC_OUTPUT;
    const struct digest statement = claim(c, TD_P2_STATEMENT, context, before, after);
    /* Limb for limb: a word that is a digest's only modulo p is another output. */
    for (size_t i = 0; i < TD_P2_DIGEST; i++) {
        uint32_t limbs[2];
        circuit_limbs(c, statement.e[i], limbs);
        circuit_equal_if(c, halted, output[2 * i], limbs[0]);
        circuit_equal_if(c, halted, output[2 * i + 1], limbs[1]);
    }
    const struct digest inside =
        machine_point(c, before, publics[PRV_PUBLIC_PC_OUT], publics + PRV_PUBLIC_LOW_OUT,
                      publics + PRV_PUBLIC_INPUT_OUT);
    return choose(c, halted, chain_point(c, after), inside);
}

static void build_leaf(const struct builder *b, uint32_t shape, const struct circuit_leaf *w)
{
    struct circuit *c = b->c;
    struct circuit_child child = {.machine = b->a->params.segment_machine,
                                  .set = prv_aggregation_segment_set(b->a),
                                  .log_rows = b->a->params.shapes[shape],
                                  .proof = w->proof};
    struct context context;

    TD_ASSERT(child.machine->public_count == PRV_PUBLIC_COUNT);
    for (uint32_t i = 0; i < PRV_PUBLIC_COUNT; i++)
        child.publics[i] = i == PRV_PUBLIC_HALTED ? circuit_flag(c, w->publics[i])
                                                  : circuit_base(c, w->publics[i]);
    set_key(c, &child, &w->fixed_root);
    c->tape = w->tape;
    if (child.set->widths != NULL) {
        struct circuit_layout layout;
        circuit_layout_of(&layout, &child);
        circuit_verify_packed(c, &child, &layout, b->scratch);
    } else {
        circuit_verify(c, &child, b->scratch);
    }

    const uint32_t first = circuit_flag(c, w->first);
    const struct digest image_root = digest_new(c, &w->image_root);
    const struct digest before = digest_new(c, &w->before);
    const struct digest after = digest_new(c, &w->after);
    context.whitelist = digest_new(c, &w->whitelist);
    context.program = program_of(c, child.key_id, image_root);
    context.chain = digest_new(c, &w->chain);
    const struct digest from = leaf_from(c, child.publics, first, before, image_root);
    const struct digest to = leaf_to(c, child.publics, &context, before, after);
    const struct digest span = claim(c, TD_P2_SPAN, &context, from, to);
    circuit_publish(c, span.e);
}

/* ---- join and last */

static struct circuit_child child_of(const struct prv_aggregation *a, enum prv_layer layer,
                                     struct digest publics, struct td_bytes proof)
{
    struct circuit_child child = {.machine = &a->machine.machine,
                                  .set = a->params.sets[layer],
                                  .log_rows = a->params.log_rows[layer],
                                  .proof = proof};
    memcpy(child.publics, publics.e, sizeof publics.e);
    return child;
}

/* A proof of the span from `from` to `to`, under a key in the context's W. */
static void verify_span(const struct builder *b, const struct context *context, struct digest from,
                        struct digest to, const struct circuit_member *w)
{
    struct circuit *c = b->c;
    struct circuit_child child =
        child_of(b->a, PRV_LAYER_SPAN, claim(c, TD_P2_SPAN, context, from, to), w->proof);
    struct digest root;

    set_key(c, &child, &w->fixed_root);
    for (uint32_t i = 0; i < PRV_WHITELIST_DEPTH; i++)
        circuit_climb(c, circuit_flag(c, w->sides[i]), w->siblings[i].e);
    circuit_squeeze(c, root.e);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        circuit_equal(c, root.e[i], context->whitelist.e[i]);
    c->tape = w->tape;
    circuit_verify(c, &child, b->scratch);
}

static void build_join(const struct builder *b, const struct circuit_join *w)
{
    struct circuit *c = b->c;
    const struct context context = context_new(c, &w->context);
    struct digest from[PRV_JOIN_CHILDREN], to[PRV_JOIN_CHILDREN];
    uint32_t used[PRV_JOIN_CHILDREN];

    for (uint32_t i = 0; i < PRV_JOIN_CHILDREN; i++) {
        used[i] = circuit_flag(c, w->slots[i].used);
        from[i] = digest_new(c, &w->slots[i].from);
        to[i] = digest_new(c, &w->slots[i].to);
        verify_span(b, &context, from[i], to[i], &w->slots[i].member);
    }
    struct digest end = to[0];
    circuit_equal(c, used[0], c->one);
    for (uint32_t i = 1; i < PRV_JOIN_CHILDREN; i++) {
        const uint32_t unused = circuit_sub(c, c->one, used[i]);
        circuit_equal_if(c, used[i], used[i - 1], c->one);
        equal_if(c, used[i], from[i], to[i - 1]);
        equal_if(c, unused, from[i], from[0]);
        equal_if(c, unused, to[i], to[0]);
        end = choose(c, used[i], to[i], end);
    }
    const struct digest span = claim(c, TD_P2_SPAN, &context, from[0], end);
    circuit_publish(c, span.e);
}

static void build_last(const struct builder *b, const struct circuit_last *w)
{
    struct circuit *c = b->c;
    const struct context context = context_new(c, &w->context);
    const struct digest before = digest_new(c, &w->before);
    const struct digest after = digest_new(c, &w->after);
    const struct digest from = chain_point(c, before);
    const struct digest to = chain_point(c, after);
    verify_span(b, &context, from, to, &w->member);
    const struct digest statement = claim(c, TD_P2_STATEMENT, &context, before, after);
    circuit_publish(c, statement.e);
}

/* ---- final */

static void build_final(const struct builder *b, const struct circuit_final *w)
{
    struct circuit *c = b->c;
    const struct prv_key *key = &b->a->keys[PRV_CIRCUIT_LAST];
    const struct digest digest = digest_new(c, &w->digest);
    struct circuit_child child = child_of(b->a, PRV_LAYER_LAST, digest, w->proof);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        child.fixed_root[i] = circuit_constant(c, (struct td_kb){key->fixed_root.w[i]});
        child.key_id[i] = circuit_constant(c, key->id.e[i]);
    }
    circuit_verify(c, &child, b->scratch);
    circuit_publish(c, digest.e);
}

/* ---- all of them */

enum prv_layer circuit_layer(uint32_t circuit)
{
    return circuit == PRV_CIRCUIT_OUTER   ? PRV_LAYER_OUTER
           : circuit == PRV_CIRCUIT_FINAL ? PRV_LAYER_FINAL
           : circuit == PRV_CIRCUIT_LAST  ? PRV_LAYER_LAST
                                          : PRV_LAYER_SPAN;
}

void circuit_member_init(struct circuit_member *out, const struct prv_aggregation *a,
                         uint32_t circuit, struct td_bytes proof)
{
    uint32_t node = (1u << PRV_WHITELIST_DEPTH) + circuit;
    TD_ASSERT(circuit <= PRV_CIRCUIT_JOIN);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        out->fixed_root.e[i].v = a->keys[circuit].fixed_root.w[i];
    for (uint32_t i = 0; i < PRV_WHITELIST_DEPTH; i++, node /= 2) {
        out->sides[i].v = node % 2;
        out->siblings[i] = a->tree[node ^ 1];
    }
    out->proof = proof;
    out->tape = (struct prv_tape){};
}

enum td_error circuit_build(struct circuit *c, const struct prv_aggregation *a, uint32_t circuit,
                            const union circuit_witness *witness, struct td_arena *arena)
{
    const struct builder b = {c, a, arena};
    union circuit_witness zeros;

    if (circuit >= PRV_CIRCUIT_COUNT ||
        (circuit < PRV_CIRCUIT_JOIN &&
         (circuit >= a->params.shape_count || a->params.segment_machine == NULL)))
        return TD_E_RANGE;
    if (!circuit_init(c, a->params.log_rows[circuit_layer(circuit)], arena))
        return TD_E_NOMEM;
    if (witness == NULL) {
        memset(&zeros, 0, sizeof zeros);
        witness = &zeros;
        c->blank = true;
    }
    if (circuit >= PRV_CIRCUIT_FINAL)
        build_final(&b, &witness->final);
    else if (circuit == PRV_CIRCUIT_LAST)
        build_last(&b, &witness->last);
    else if (circuit == PRV_CIRCUIT_JOIN)
        build_join(&b, &witness->join);
    else
        build_leaf(&b, circuit, &witness->leaf);
    return circuit_close(c);
}
