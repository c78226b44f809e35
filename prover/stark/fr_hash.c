#include "prover/stark/fr_hash.h"

#define LIMB_BITS 30u
#define LIMB_MASK ((UINT32_C(1) << LIMB_BITS) - 1)
#define BATCH 16u /* sponges that are permuted together */

struct fr_integer prv_fr_of_digest(const struct prv_digest *digest)
{
    struct fr_integer out = {{0}};
    for (uint32_t i = 0; i < PRV_DIGEST_WORDS; i++) {
        const uint32_t word = i * LIMB_BITS / 64, shift = i * LIMB_BITS % 64;
        out.w[word] |= (uint64_t)digest->w[i] << shift;
        if (shift > 0 && word < 3)
            out.w[word + 1] |= (uint64_t)digest->w[i] >> (64 - shift);
    }
    return out;
}

static struct prv_digest digest_of(const struct fr_integer *word)
{
    struct prv_digest out;
    for (uint32_t i = 0; i < PRV_DIGEST_WORDS; i++)
        out.w[i] = fr_integer_bits(word, i * LIMB_BITS, LIMB_BITS);
    return out;
}

bool prv_fr_is_digest(const struct prv_digest *digest)
{
    const struct fr_integer word = prv_fr_of_digest(digest);
    const struct prv_digest again = digest_of(&word);
    return fr_is_canonical(word) && prv_digest_eq(&again, digest);
}

/* Sponge k takes row first + k. */
static void absorb(struct fr_sponge *sponges, const struct td_rows *rows, size_t first,
                   size_t count)
{
    for (size_t done = 0; done < rows->width; done += (size_t)2 * PRV_FR_PACKED) {
        for (size_t k = 0; k < count; k++) {
            const uint32_t *row = rows->at + (first + k) * rows->row_step;
            sponges[k].words[0] = sponges[k].words[1] = (struct fr_integer){{0}};
            for (uint32_t i = 0; i < 2 * PRV_FR_PACKED && done + i < rows->width; i++) {
                const uint32_t bit = i % PRV_FR_PACKED * 32;
                sponges[k].words[i / PRV_FR_PACKED].w[bit / 64] |=
                    (uint64_t)row[(done + i) * rows->word_step] << bit % 64;
            }
        }
        fr_p2_permute(prv_path_best(), sponges, count);
    }
}

static size_t batch_of(size_t first, size_t count)
{
    return count - first < BATCH ? count - first : BATCH;
}

void prv_fr_hash_rows(struct prv_digest *out, enum td_p2_tag tag, const struct td_rows *rows,
                      uint32_t count)
{
    struct fr_sponge sponges[BATCH] = {0};
    for (size_t first = 0; first < count; first += BATCH) {
        for (size_t k = 0; k < BATCH; k++)
            sponges[k].words[2] = prv_fr_capacity(tag, rows->width);
        absorb(sponges, rows, first, batch_of(first, count));
        for (size_t k = 0; k < batch_of(first, count); k++)
            out[first + k] = digest_of(&sponges[k].words[0]);
    }
}

void prv_fr_hash_nodes(struct prv_digest *out, const struct prv_digest *left,
                       const struct prv_digest *right, uint32_t step, uint32_t count)
{
    struct fr_sponge sponges[BATCH];
    for (size_t first = 0; first < count; first += BATCH) {
        for (size_t k = 0; k < batch_of(first, count); k++)
            sponges[k] = (struct fr_sponge){{prv_fr_of_digest(&left[(first + k) * step]),
                                             prv_fr_of_digest(&right[(first + k) * step]),
                                             prv_fr_capacity(TD_P2_NODE, 0)}};
        fr_p2_permute(prv_path_best(), sponges, batch_of(first, count));
        for (size_t k = 0; k < batch_of(first, count); k++)
            out[first + k] = digest_of(&sponges[k].words[0]);
    }
}

static void add_length(struct fr_sponge *s, uint32_t length)
{
    s->words[2] = fr_to_integer(fr_add(fr_of_integer(s->words[2]), fr_of_u64(length)));
}

void prv_fr_put(struct fr_sponge *s, const struct td_kb *elements, uint32_t count)
{
    add_length(s, count);
    absorb(s, &(struct td_rows){&elements->v, 1, count, count}, 0, 1);
}

void prv_fr_put_root(struct fr_sponge *s, const struct prv_digest *root)
{
    add_length(s, PRV_DIGEST_WORDS);
    s->words[0] = prv_fr_of_digest(root);
    s->words[1] = (struct fr_integer){{0}};
    fr_p2_permute(PRV_PLAIN, s, 1);
}

void prv_fr_try_nonces(uint32_t *drawn, const struct fr_sponge *s, uint64_t first, uint32_t count)
{
    struct fr_sponge start = *s, sponges[BATCH];
    uint32_t nonces[2 * BATCH];
    add_length(&start, 2);
    for (size_t done = 0; done < count; done += BATCH) {
        for (size_t k = 0; k < BATCH; k++) {
            sponges[k] = start;
            nonces[2 * k] = (uint32_t)(first + done + k) & LIMB_MASK;
            nonces[2 * k + 1] = (uint32_t)((first + done + k) >> LIMB_BITS);
        }
        absorb(sponges, &(struct td_rows){nonces, 1, 2, 2}, 0, BATCH);
        for (size_t k = 0; k < batch_of(done, count); k++)
            drawn[done + k] = (uint32_t)sponges[k].words[0].w[0];
    }
}
