/* Trees, in the order of tree.cuh, and what queries take from them. */
#include "prover/cuda/prove_internal.h"
#include "prover/stark/answers.h"

/* ---- to the host */

/* a.count items into `out`; a.out, its pitch and a.list are filled in. */
static bool gather(const struct gpu_proof *w, void *out, const uint64_t *list, struct gpu_gather a)
{
    a.out = w->plan.gathered;
    a.out_pitch = a.width;
    a.list = w->plan.list;
    gpu_upload(w->lane, a.list, list, a.count * sizeof *list);
    GPU_RUN(w->lane, GPU_GATHER, a, .threads = a.count * a.width);
    return gpu_download(w->lane, out, a.out, sizeof(uint32_t) * a.count * a.width);
}

/* Of a tree with 2^log leaves. */
static bool gather_nodes(const struct prv_prover *p, struct prv_digest *out, uint32_t tree,
                         uint32_t log, const uint64_t *list, uint32_t count)
{
    const struct gpu_proof *w = p->self;
    struct gpu_gather a = {.from = w->plan.nodes[tree],
                           .count = count,
                           .width = gpu_digest_words(p->set->hash == PRV_HASH_KECCAK),
                           .pitch = 2u << log};
    if (!gather(w, out, list, a))
        return false;
    for (size_t k = count;
         p->set->hash == PRV_HASH_KECCAK && k-- > 0;) { /* a word shorter than their struct */
        memmove(&out[k], (uint8_t *)out + k * TD_HASH_BYTES, TD_HASH_BYTES);
        out[k].w[PRV_DIGEST_WORDS - 1] = 0;
    }
    return true;
}

/* Where the row at a position of the proof begins, in [cosets][width][2^log_rows]. */
static uint64_t place_of(uint32_t position, uint32_t width, uint32_t log_rows)
{
    return ((uint64_t)(position >> log_rows) * width << log_rows) + prv_reverse(position, log_rows);
}

/* Rows of a coset in the level of 2^log nodes. */
static uint32_t level_log_rows(const struct prv_prover *p, uint32_t log)
{
    return log > p->set->log_blowup ? log - p->set->log_blowup : 0;
}

/* ---- trees */

/* `count` cosets of a class's columns in a tree from `first` on, where they are kept or else in the
 * scratch: from column `before` on, as many as fit. */
static struct gpu_slice extend(const struct prv_prover *p, enum prv_tree tree, uint32_t class,
                               uint32_t first, uint32_t count, uint32_t before)
{
    const struct gpu_proof *w = p->self;
    const struct prv_class *c = &w->plan.committed.classes[class];
    const struct gpu_class_plan *plan = &w->plan.classes[class];
    struct gpu_matrix m = {plan->kept[tree], c->width[tree] - before, c->log_rows, count};
    if (m.at == 0) {
        uint64_t room = w->plan.scratch_bytes / gpu_bytes(count, m.log_rows);
        m.at = w->plan.scratch;
        m.width = m.width <= room ? m.width : (uint32_t)room / TD_P2_RATE * TD_P2_RATE;
    }
    TD_ASSERT(m.width > 0);
    if (plan->kept[tree] == 0 || tree > PRV_MAIN) /* or gpu_extend_early has done it */
        gpu_evaluate(
            w->lane, m, plan->coefficients + gpu_bytes(c->offset[tree] + before, m.log_rows),
            w->plan.heights[m.log_rows].twiddles + gpu_bytes(first, m.log_rows), m.log_rows);
    return (struct gpu_slice){m, before, c->width[tree] - before - m.width};
}

void gpu_extend_early(const struct prv_prover *p, enum prv_tree tree, uint32_t class,
                      uint32_t first, uint32_t count)
{
    const struct gpu_proof *w = p->self;
    const struct prv_class *c = &w->plan.committed.classes[class];
    const struct gpu_class_plan *plan = &w->plan.classes[class];
    const struct gpu_matrix m = {plan->kept[tree] + gpu_bytes(first, c->log_rows), count,
                                 c->log_rows, 1u << p->set->log_blowup};
    TD_ASSERT(tree <= PRV_MAIN && first + count <= c->width[tree]);
    if (plan->kept[tree] != 0)
        gpu_evaluate_slice(w->lane, (struct gpu_slice){m, first, c->width[tree] - first - count},
                           plan->coefficients + gpu_bytes(c->offset[tree] + first, m.log_rows),
                           w->plan.heights[m.log_rows].twiddles, m.log_rows);
}

/* Leave every row's sponge as the columns do that a packed tree omits; returns their number. */
static uint32_t skip_unused(const struct prv_prover *p, enum prv_tree tree, uint64_t out,
                            uint32_t pitch)
{
    const struct gpu_proof *w = p->self;
    const struct prv_class *c = w->plan.committed.classes;
    const uint32_t unused = p->set->widths[tree] - c->width[tree];
    struct td_p2_sponge sponge;

    /* A further word forces the permutation, and does not touch the capacity. */
    prv_packed_sponge(&sponge, p->set->widths[tree], unused + 1);
    for (uint64_t i = 0; i < TD_P2_DIGEST; i++)
        gpu_fill(w->lane, out + gpu_bytes(i * pitch, 0), sponge.s[TD_P2_RATE + i].v,
                 gpu_bytes(1u << p->set->log_blowup, c->log_rows));
    return unused;
}

static void hash_rows(const struct prv_prover *p, enum prv_tree tree, uint32_t class, uint64_t out,
                      uint32_t pitch)
{
    const struct gpu_proof *w = p->self;
    const struct prv_class *c = &w->plan.committed.classes[class];
    uint64_t kept = w->plan.classes[class].kept[tree];
    uint32_t cosets = 1u << p->set->log_blowup, step = cosets;
    const uint32_t unused = p->set->widths != NULL ? skip_unused(p, tree, out, pitch) : 0;

    while (kept == 0 && step > 1 &&
           step * gpu_bytes(c->width[tree], c->log_rows) > w->plan.scratch_bytes)
        step /= 2;
    for (uint32_t first = 0; first < cosets; first += step) {
        for (uint32_t done = 0; done < c->width[tree];) {
            struct gpu_slice slice = extend(p, tree, class, first, step, done);
            slice.before += unused;
            gpu_hash_leaves(w->lane, p->set->hash == PRV_HASH_KECCAK,
                            out + gpu_bytes(first, c->log_rows), pitch, slice, 0);
            done += slice.m.width;
        }
    }
}

/* Rows of the class of this size, if there is one: the leaves, or hashed into their level. */
static void add_rows(const struct prv_prover *p, enum prv_tree tree, uint32_t log,
                     uint32_t log_leaves)
{
    const struct gpu_proof *w = p->self;
    uint64_t level = w->plan.nodes[tree] + gpu_bytes(1, log);
    struct gpu_nodes a = {.out = level,
                          .left = level,
                          .right = w->plan.joining,
                          .pitch = 2u << log_leaves,
                          .right_pitch = 1u << log,
                          .count = 1u << log,
                          .log_run = log};
    for (uint32_t i = 0; i < w->plan.committed.class_count; i++) {
        const struct prv_class *c = &w->plan.committed.classes[i];
        if ((uint32_t)c->log_rows + p->set->log_blowup != log || c->width[tree] == 0)
            continue;
        if (log == log_leaves) {
            hash_rows(p, tree, i, level, a.pitch);
        } else {
            hash_rows(p, tree, i, a.right, a.right_pitch);
            gpu_hash_nodes(w->lane, p->set->hash == PRV_HASH_KECCAK, a);
        }
    }
}

static void climb(const struct prv_prover *p, uint32_t tree, uint32_t log_leaves)
{
    const struct gpu_proof *w = p->self;
    for (uint32_t log = log_leaves; log-- > 0;) {
        struct gpu_nodes a = {.out = w->plan.nodes[tree] + gpu_bytes(1, log),
                              .left = w->plan.nodes[tree] + gpu_bytes(2, log),
                              .pitch = 2u << log_leaves,
                              .right_pitch = 2u << log_leaves,
                              .count = 1u << log,
                              .log_run = level_log_rows(p, log)};
        a.right = a.left + gpu_bytes(1, a.log_run);
        gpu_hash_nodes(w->lane, p->set->hash == PRV_HASH_KECCAK, a);
        if (tree < PRV_TREE_COUNT)
            add_rows(p, tree, log, log_leaves);
    }
}

static bool root_of(const struct prv_prover *p, uint32_t tree, uint32_t log_leaves,
                    struct prv_digest *root)
{
    climb(p, tree, log_leaves);
    return gather_nodes(p, root, tree, log_leaves, &(uint64_t){1}, 1);
}

bool gpu_commit(struct prv_prover *p, enum prv_tree tree, struct prv_digest *root)
{
    const struct gpu_proof *w = p->self;
    uint32_t log = (uint32_t)w->plan.committed.tree_log_rows[tree] + p->set->log_blowup;
    if (tree == PRV_MAIN)
        gpu_load_trace(p);
    else if (!(tree == PRV_BUS ? gpu_fill_buses(p) : gpu_quotients(p)))
        return false;
    add_rows(p, tree, log, log);
    return root_of(p, tree, log, root);
}

bool gpu_commit_word(struct prv_prover *p, uint32_t round, struct prv_digest *root)
{
    const struct gpu_proof *w = p->self;
    uint32_t tree = PRV_TREE_COUNT + round, log_arity = p->rounds.at[round].log_arity;
    uint32_t log = p->rounds.at[round].log_size - log_arity;
    struct gpu_matrix word = {w->plan.words[round], PRV_EXT_DEGREE, prv_round_log_rows(p, round),
                              1u << p->set->log_blowup};

    gpu_evaluate(w->lane, word, w->plan.folded[round], w->plan.twiddles,
                 w->plan.committed.classes[0].log_rows);
    gpu_hash_leaves(w->lane, p->set->hash == PRV_HASH_KECCAK,
                    w->plan.nodes[tree] + gpu_bytes(1, log), 2u << log,
                    (struct gpu_slice){.m = word}, log_arity);
    return root_of(p, tree, log, root);
}

static struct gpu_matrix q_extension(const struct prv_prover *p)
{
    const struct gpu_proof *w = p->self;
    return (struct gpu_matrix){w->plan.q_extension, PRV_EXT_DEGREE, p->shape.packed_log_rows,
                               1u << p->set->log_blowup};
}

bool gpu_commit_q(struct prv_prover *p, struct prv_digest *root)
{
    const struct gpu_proof *w = p->self;
    const struct gpu_matrix q = q_extension(p);
    const uint32_t log = q.log_rows + p->set->log_blowup;

    if (!gpu_make_q(p))
        return false;
    gpu_evaluate(w->lane, q, w->plan.q, w->plan.heights[q.log_rows].twiddles, q.log_rows);
    gpu_hash_leaves(w->lane, false, w->plan.nodes[PRV_TREE_Q] + gpu_bytes(1, log), 2u << log,
                    (struct gpu_slice){.m = q}, 0);
    return root_of(p, PRV_TREE_Q, log, root);
}

/* ---- answers */

/* Of an extension that is kept, without its first `skipped` columns. */
static bool kept_rows(const struct gpu_proof *w, struct gpu_matrix m, uint32_t skipped,
                      const struct prv_spots *spots, struct td_kb *out)
{
    uint64_t list[PRV_QUERIES_MAX];
    const struct gpu_gather a = {.from = m.at + gpu_bytes(skipped, m.log_rows),
                                 .count = spots->count,
                                 .width = m.width - skipped,
                                 .pitch = 1u << m.log_rows,
                                 .to_plain = true};
    for (uint32_t k = 0; k < spots->count; k++)
        list[k] = place_of(spots->at[k], m.width, m.log_rows);
    return gather(w, out, list, a);
}

bool gpu_rows_at(const struct prv_prover *p, enum prv_tree tree, uint32_t class,
                 const struct prv_spots *spots, struct td_kb *out)
{
    const struct gpu_proof *w = p->self;
    uint64_t list[PRV_QUERIES_MAX], kept = w->plan.classes[class].kept[tree];
    const struct prv_class *c = &w->plan.committed.classes[class];
    uint32_t log = c->log_rows, zeros = w->plan.zeros[tree], width = c->width[tree] - zeros;
    struct gpu_gather a = {
        .from = w->plan.scratch, .pitch = 1u << log, .out_pitch = width, .to_plain = true};

    if (kept != 0)
        return kept_rows(w,
                         (struct gpu_matrix){kept, c->width[tree], log, 1u << p->set->log_blowup},
                         zeros, spots, out);
    for (uint32_t k = 0; k < spots->count; k++)
        list[k] = prv_reverse(spots->at[k], log);
    gpu_upload(w->lane, w->plan.list, list, spots->count * sizeof *list);
    /* Spots ascend, so those of one coset lie together. */
    for (uint32_t k = 0; k < spots->count; k += a.count) {
        uint32_t coset = spots->at[k] >> log;
        for (a.count = 1; k + a.count < spots->count && spots->at[k + a.count] >> log == coset;)
            a.count++;
        a.list = w->plan.list + k * sizeof *list;
        for (uint32_t done = 0; done < width; done += a.width) {
            a.width = extend(p, tree, class, coset, 1, zeros + done).m.width;
            a.out = w->plan.gathered + gpu_bytes(k * width + done, 0);
            GPU_RUN(w->lane, GPU_GATHER, a, .threads = a.count * a.width);
        }
    }
    return gpu_download(w->lane, out, w->plan.gathered, gpu_bytes(spots->count * width, 0));
}

bool gpu_packed_rows_at(const struct prv_prover *p, uint32_t tree, const struct prv_spots *spots,
                        struct td_kb *out)
{
    const struct gpu_proof *w = p->self;
    return tree == PRV_TREE_Q ? kept_rows(w, q_extension(p), 0, spots, out)
                              : gpu_rows_at(p, tree, 0, spots, out);
}

bool gpu_groups_at(const struct prv_prover *p, uint32_t round, const struct prv_spots *spots,
                   struct td_kb *out)
{
    const struct gpu_proof *w = p->self;
    uint64_t list[PRV_QUERIES_MAX << PRV_LOG_ARITY_MAX];
    uint32_t log = prv_round_log_rows(p, round), arity = 1u << p->rounds.at[round].log_arity;
    struct gpu_gather a = {.from = w->plan.words[round],
                           .width = PRV_EXT_DEGREE,
                           .pitch = 1u << log,
                           .to_plain = true};
    for (uint32_t k = 0; k < spots->count; k++) {
        for (uint32_t i = 0; i < arity; i++)
            list[a.count++] = place_of(spots->at[k] * arity + i, PRV_EXT_DEGREE, log);
    }
    return gather(w, out, list, a);
}

bool gpu_paths_at(const struct prv_prover *p, uint32_t tree, const struct prv_spots *spots,
                  struct prv_digest *out)
{
    uint64_t list[GPU_LIST_MAX];
    uint32_t count = 0;
    const struct gpu_proof *w = p->self;
    if (w->plan.nodes[tree] == 0)
        return prv_paths(out, &p->program->fixed, spots, p->job);
    if (tree == PRV_FIXED) {
        add_rows(p, tree, spots->log, spots->log);
        climb(p, tree, spots->log);
    }
    for (uint32_t k = 0; k < spots->count; k++) {
        for (uint32_t log = spots->log, at = spots->at[k]; log > 0; log--, at >>= 1)
            list[count++] = (1u << log) + place_of(at ^ 1, 1, level_log_rows(p, log));
    }
    return gather_nodes(p, out, tree, spots->log, list, count);
}
