#include "prover/circuit/aggregate.h"

#include "base/core/assert.h"
#include "base/core/memory.h"
#include "prover/circuit/layers.h"
#include "prover/circuit/verify.h"
#include "prover/machine/segment.h"
#include "prover/stark/verify.h"

#define TREE_LEAVES (1u << PRV_WHITELIST_DEPTH)

/* ---- keys */

static void hash_node(struct prv_aggregation *a, size_t node)
{
    td_p2_node(&a->tree[node], TD_P2_NODE, &a->tree[2 * node], &a->tree[2 * node + 1]);
    a->whitelist = a->tree[1];
}

enum td_error prv_aggregation_init_with(struct prv_aggregation *out,
                                        const struct prv_aggregation_params *params,
                                        struct td_arena *arena)
{
    struct td_arena kept, scratch;
    const size_t kept_bytes = PRV_AGGREGATION_BYTES - AIR_BUILD_BYTES - 128;

    TD_ASSERT(params->shape_count <= PRV_LEAVES_MAX);
    *out = (struct prv_aggregation){.params = *params};
    if (td_arena_left(arena) < PRV_AGGREGATION_BYTES)
        return TD_E_NOMEM;
    td_arena_init(&kept, td_arena_get(arena, kept_bytes, 64), kept_bytes);
    struct td_arena_mark mark = td_arena_mark(arena);
    td_arena_init(&scratch, td_arena_get(arena, AIR_BUILD_BYTES, 64), AIR_BUILD_BYTES);
    circuit_machine_init(&out->machine, &scratch, &kept);
    td_arena_rewind(arena, mark);
    /* A place without a key holds zeros, of which nobody knows a preimage. */
    for (uint32_t node = TREE_LEAVES - 1; node > 0; node--)
        hash_node(out, node);
    return TD_OK;
}

void prv_aggregation_set_root(struct prv_aggregation *a, uint32_t circuit,
                              const struct prv_digest *fixed_root)
{
    const enum prv_layer layer = circuit_layer(circuit);
    TD_ASSERT(circuit < PRV_CIRCUIT_COUNT);
    struct prv_key *key = &a->keys[circuit];

    *key = (struct prv_key){
        .machine = &a->machine.machine, .set = a->params.sets[layer], .fixed_root = *fixed_root};
    memcpy(key->fixed_log_rows, a->params.log_rows[layer], CIRCUIT_TABLES);
    prv_key_seal(key);
    if (layer != PRV_LAYER_SPAN)
        return;
    a->tree[TREE_LEAVES + circuit] = key->id;
    for (uint32_t node = (TREE_LEAVES + circuit) / 2; node > 0; node /= 2)
        hash_node(a, node);
}

uint32_t prv_aggregation_find(const struct prv_aggregation *a, const struct td_p2_digest *key_id)
{
    uint32_t circuit = 0;
    while (circuit < PRV_CIRCUIT_COUNT &&
           (a->keys[circuit].machine == NULL || !td_p2_digest_eq(&a->keys[circuit].id, key_id)))
        circuit++;
    return circuit;
}

/* ---- fixed columns */

size_t prv_circuit_bytes(const struct prv_aggregation *a, uint32_t circuit)
{
    const uint8_t *log_rows = a->params.log_rows[circuit_layer(circuit)];
    const size_t build =
        circuit_tables_bytes(log_rows, PRV_MAIN) + circuit_bytes(log_rows) + CIRCUIT_VERIFY_BYTES;
    return build > PRV_VERIFY_BYTES ? build : PRV_VERIFY_BYTES;
}

/* The trace for a witness; without one, the fixed columns and no trace. */
static enum td_error fill(struct prv_table out[CIRCUIT_TABLES], struct prv_circuit_trace *trace,
                          const struct prv_aggregation *a, uint32_t circuit,
                          const union circuit_witness *witness, struct td_arena *arena,
                          struct td_pool *pool, uint32_t flags)
{
    const struct td_arena_mark start = td_arena_mark(arena);
    const bool has_room = circuit_tables_new(out, a->params.log_rows[circuit_layer(circuit)],
                                             witness == NULL ? PRV_FIXED : PRV_MAIN, arena);
    const struct td_arena_mark columns = td_arena_mark(arena);
    struct circuit c;

    enum td_error err = has_room ? circuit_build(&c, a, circuit, witness, arena) : TD_E_NOMEM;
    if (err == TD_OK && witness == NULL && !circuit_fixed(out, &c, arena))
        err = TD_E_NOMEM;
    if (err == TD_OK && witness != NULL) {
        (flags & PRV_TRACE_NO_CUBES ? circuit_main_without_cubes : circuit_main)(out, &c, pool);
        circuit_publics(trace->publics.e, &c);
        memcpy(trace->rows, c.counts, sizeof trace->rows);
    }
    td_arena_rewind(arena, err == TD_OK ? columns : start);
    return err;
}

enum td_error prv_circuit_fixed(struct prv_table out[CIRCUIT_TABLES],
                                const struct prv_aggregation *a, uint32_t circuit,
                                struct td_arena *arena)
{
    return fill(out, NULL, a, circuit, NULL, arena, NULL, 0);
}

enum td_error prv_circuit_commit(struct prv_program *out, const struct prv_aggregation *a,
                                 uint32_t circuit, const struct prv_job *job)
{
    struct prv_table fixed[CIRCUIT_TABLES];
    enum td_error err = prv_circuit_fixed(fixed, a, circuit, job->arena);
    if (err == TD_OK)
        err = prv_program_init(out, &a->machine.machine, a->params.sets[circuit_layer(circuit)],
                               fixed, job);
    if (err == TD_OK && !td_p2_digest_eq(&out->key.id, &a->keys[circuit].id))
        return TD_E_CORRUPT;
    return err;
}

/* ---- traces */

static enum td_error refuse(struct prv_circuit_trace *out, enum td_error err, const char *why)
{
    out->why = why;
    return err;
}

static enum td_error trace(struct prv_circuit_trace *out, const struct prv_aggregation *a,
                           uint32_t circuit, const union circuit_witness *witness,
                           struct td_arena *arena, struct td_pool *pool, uint32_t flags)
{
    enum td_error err = fill(out->main, out, a, circuit, witness, arena, pool, flags);
    if (err == TD_OK)
        return TD_OK;
    return refuse(out, err,
                  err == TD_E_NOMEM ? "too little memory for the circuit"
                                    : "the circuit does not fit its shape");
}

static enum td_error verify(struct prv_circuit_trace *out, const struct prv_key *key,
                            const struct td_kb *publics, struct td_bytes proof,
                            struct td_arena *scratch)
{
    enum prv_verdict verdict =
        proof.len == 0 ? PRV_NOT_A_PROOF : prv_verify(key, publics, proof, scratch);
    if (verdict == PRV_VALID)
        return TD_OK;
    return refuse(out, verdict == PRV_NO_MEMORY ? TD_E_NOMEM : TD_E_SIGNATURE,
                  prv_verdict_text(verdict));
}

static bool is_canonical(const struct td_kb *elements, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (elements[i].v >= TD_KB_P)
            return false;
    }
    return true;
}

static const char NOT_CANONICAL[] = "a claim has a word that is not a field element";

/* Is it the key that the leaf computes from its root? */
static bool key_fits(const struct prv_key *key, const struct prv_aggregation *a, uint32_t shape)
{
    const struct prv_machine *machine = a->params.segment_machine;
    struct prv_key own = {
        .machine = machine, .set = prv_aggregation_segment_set(a), .fixed_root = key->fixed_root};
    for (uint32_t i = 0; i < machine->chip_count; i++)
        own.fixed_log_rows[i] =
            machine->chips[i].fixed_count > 0 ? a->params.shapes[shape][i] : PRV_ABSENT;
    prv_key_seal(&own);
    return td_p2_digest_eq(&own.id, &key->id);
}

enum td_error prv_leaf_trace(struct prv_circuit_trace *out, const struct prv_aggregation *a,
                             uint32_t shape, const struct prv_key *key, const struct prv_leaf *leaf,
                             struct td_bytes proof, struct td_arena *arena, struct td_pool *pool,
                             uint32_t flags)
{
    union circuit_witness w = {.leaf = {.whitelist = a->whitelist,
                                        .image_root = leaf->image_root,
                                        .first = {leaf->first},
                                        .proof = proof}};
    struct prv_span span;

    *out = (struct prv_circuit_trace){0};
    if (shape >= a->params.shape_count || a->params.segment_machine == NULL)
        return refuse(out, TD_E_RANGE, "there is no leaf for this shape");
    if (!key_fits(key, a, shape))
        return refuse(out, TD_E_RANGE, "the segment's key has another machine, set or heights");
    if (!is_canonical(leaf->publics, PRV_PUBLIC_COUNT) ||
        !is_canonical(leaf->image_root.e, TD_P2_DIGEST))
        return refuse(out, TD_E_RANGE, NOT_CANONICAL);
    const char *why = prv_span_of_leaf(&span, &a->whitelist, &key->id, leaf);
    if (why != NULL)
        return refuse(out, TD_E_RANGE, why);
    enum td_error err =
        flags & PRV_TRACE_VERIFIED ? TD_OK : verify(out, key, leaf->publics, proof, arena);
    if (err != TD_OK)
        return err;
    if (a->params.packed_set == NULL &&
        !circuit_proof_has_shape(proof, key->machine, a->params.shapes[shape]))
        return refuse(out, TD_E_SIGNATURE, "the segment's tables have another shape");

    if (key->tape != NULL)
        w.leaf.tape = *key->tape;
    prv_span_limbs(&w.leaf.chain, &leaf->chain);
    prv_span_limbs(&w.leaf.before, &leaf->before);
    prv_span_limbs(&w.leaf.after, &leaf->after);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        w.leaf.fixed_root.e[i].v = key->fixed_root.w[i];
    memcpy(w.leaf.publics, leaf->publics, PRV_PUBLIC_COUNT * sizeof *leaf->publics);
    return trace(out, a, shape, &w, arena, pool, flags);
}

static enum td_error context_of(struct prv_circuit_trace *out, struct circuit_context *context,
                                const struct prv_aggregation *a, const struct prv_span *span)
{
    if (!td_p2_digest_eq(&span->whitelist, &a->whitelist))
        return refuse(out, TD_E_RANGE, "the claim names another whitelist of keys");
    if (!is_canonical(span->program.e, TD_P2_DIGEST) || !is_canonical(span->from.e, TD_P2_DIGEST) ||
        !is_canonical(span->to.e, TD_P2_DIGEST))
        return refuse(out, TD_E_RANGE, NOT_CANONICAL);
    context->whitelist = span->whitelist;
    context->program = span->program;
    prv_span_limbs(&context->chain, &span->chain);
    return TD_OK;
}

/* The caller frees the member's tape, after an error too. */
static enum td_error member_of(struct prv_circuit_trace *out, struct circuit_member *member,
                               const struct prv_aggregation *a, const struct prv_span_proof *child,
                               struct td_arena *scratch)
{
    struct prv_header header;
    struct td_p2_digest digest;

    if (child->proof.len == 0 || !prv_header_decode(&header, child->proof))
        return refuse(out, TD_E_SIGNATURE, prv_verdict_text(PRV_NOT_A_PROOF));
    const uint32_t circuit = prv_aggregation_find(a, &header.key_id);
    if (circuit > PRV_CIRCUIT_JOIN)
        return refuse(out, TD_E_SIGNATURE, "its key is neither a leaf's nor the join's");
    circuit_member_init(member, a, circuit, child->proof);
    prv_span_digest(&digest, &child->span);
    struct prv_key key = a->keys[circuit];
    member->tape = prv_tape_new(PRV_TAPE_BYTES / PRV_JOIN_CHILDREN);
    key.tape = &member->tape;
    return verify(out, &key, digest.e, child->proof, scratch);
}

enum td_error prv_join_trace(struct prv_circuit_trace *out, const struct prv_aggregation *a,
                             const struct prv_span_proof *children, uint32_t count,
                             struct td_arena *arena, struct td_pool *pool, uint32_t flags)
{
    union circuit_witness w = {.join = {}};
    struct prv_span both;
    enum td_error err = TD_OK;

    *out = (struct prv_circuit_trace){0};
    if (count < 2 || count > PRV_JOIN_CHILDREN)
        return refuse(out, TD_E_RANGE, "a join has two to four children");
    for (uint32_t i = 0; i < count; i++) {
        const char *why =
            i == 0 ? NULL : prv_span_join(&both, &children[i - 1].span, &children[i].span);
        err = why != NULL ? refuse(out, TD_E_RANGE, why)
                          : context_of(out, &w.join.context, a, &children[i].span);
        if (err != TD_OK)
            return err;
    }
    for (uint32_t i = 0; i < count && err == TD_OK; i++) {
        struct circuit_slot *slot = &w.join.slots[i];
        *slot = (struct circuit_slot){
            .used = {1}, .from = children[i].span.from, .to = children[i].span.to};
        err = member_of(out, &slot->member, a, &children[i], arena);
        if (err != TD_OK)
            out->bad_child = i;
    }
    for (uint32_t i = count; i < PRV_JOIN_CHILDREN; i++) {
        w.join.slots[i] = w.join.slots[0];
        w.join.slots[i].used.v = 0;
    }
    if (err == TD_OK)
        err = trace(out, a, PRV_CIRCUIT_JOIN, &w, arena, pool, flags);
    for (uint32_t i = 0; i < count; i++)
        prv_tape_free(&w.join.slots[i].member.tape);
    return err;
}

enum td_error prv_last_trace(struct prv_circuit_trace *out, const struct prv_aggregation *a,
                             const struct exec_statement *statement, struct td_bytes proof,
                             struct td_arena *arena, struct td_pool *pool, uint32_t flags)
{
    struct prv_span_proof child = {.proof = proof};
    union circuit_witness w = {.last = {}};

    *out = (struct prv_circuit_trace){0};
    prv_span_of_statement(&child.span, statement);
    prv_span_limbs(&w.last.before, &statement->before);
    prv_span_limbs(&w.last.after, &statement->after);
    enum td_error err = context_of(out, &w.last.context, a, &child.span);
    if (err == TD_OK)
        err = member_of(out, &w.last.member, a, &child, arena);
    if (err == TD_OK)
        err = trace(out, a, PRV_CIRCUIT_LAST, &w, arena, pool, flags);
    prv_tape_free(&w.last.member.tape);
    return err;
}

enum td_error prv_final_circuit_trace(struct prv_circuit_trace *out,
                                      const struct prv_aggregation *a,
                                      const struct td_p2_digest *digest, struct td_bytes proof,
                                      struct td_arena *arena, struct td_pool *pool, uint32_t flags)
{
    const union circuit_witness w = {.final = {*digest, proof}};
    *out = (struct prv_circuit_trace){0};
    if (!is_canonical(digest->e, TD_P2_DIGEST))
        return refuse(out, TD_E_RANGE, NOT_CANONICAL);
    enum td_error err = verify(out, &a->keys[PRV_CIRCUIT_LAST], digest->e, proof, arena);
    return err != TD_OK ? err : trace(out, a, PRV_CIRCUIT_FINAL, &w, arena, pool, flags);
}
