#include "prover/circuit/span.h"

#include "base/core/memory.h"
#include "prover/machine/segment.h"

void prv_span_limbs(struct td_p2_digest *out, const struct td_hash *hash)
{
    struct td_wei number;
    td_wei_decode(&number, hash->b);
    td_pack30_encode(out->e, &number);
}

static void hash_digests(struct td_p2_digest *out, enum td_p2_tag tag,
                         const struct td_p2_digest *parts, uint32_t count)
{
    struct td_p2_sponge sponge;
    td_p2_sponge_init(&sponge, tag, count * TD_P2_DIGEST);
    for (uint32_t i = 0; i < count; i++)
        td_p2_sponge_update(&sponge, parts[i].e, TD_P2_DIGEST);
    td_p2_sponge_final(&sponge, out);
}

void prv_span_digest(struct td_p2_digest *out, const struct prv_span *span)
{
    struct td_p2_digest parts[] = {span->whitelist, span->program, {{{0}}}, span->from, span->to};
    prv_span_limbs(&parts[2], &span->chain);
    hash_digests(out, TD_P2_SPAN, parts, sizeof parts / sizeof parts[0]);
}

void prv_chain_point(struct td_p2_digest *out, const struct td_hash *point)
{
    struct td_p2_digest limbs;
    prv_span_limbs(&limbs, point);
    hash_digests(out, TD_P2_CHAIN_POINT, &limbs, 1);
}

void prv_machine_point(struct td_p2_digest *out, const struct td_hash *before, struct td_kb pc,
                       const struct td_p2_digest *low, const struct td_p2_digest *input)
{
    struct td_p2_sponge sponge;
    struct td_p2_digest limbs;
    prv_span_limbs(&limbs, before);
    td_p2_sponge_init(&sponge, TD_P2_MACHINE_POINT, 3 * TD_P2_DIGEST + 1);
    td_p2_sponge_update(&sponge, limbs.e, TD_P2_DIGEST);
    td_p2_sponge_update(&sponge, &pc, 1);
    td_p2_sponge_update(&sponge, low->e, TD_P2_DIGEST);
    td_p2_sponge_update(&sponge, input->e, TD_P2_DIGEST);
    td_p2_sponge_final(&sponge, out);
}

void prv_program_digest(struct td_p2_digest *out, const struct td_p2_digest *key_id,
                        const struct td_p2_digest *image_root)
{
    const struct td_p2_digest parts[] = {*key_id, *image_root};
    hash_digests(out, TD_P2_PROGRAM, parts, 2);
}

/* ---- leaves and joins */

static struct td_p2_digest digest_at(const struct td_kb *publics, uint32_t first)
{
    struct td_p2_digest digest;
    memcpy(digest.e, publics + first, sizeof digest.e);
    return digest;
}

static void end_at(struct td_p2_digest *out, const struct prv_leaf *leaf, uint32_t pc, uint32_t low,
                   uint32_t input)
{
    const struct td_p2_digest roots[] = {digest_at(leaf->publics, low),
                                         digest_at(leaf->publics, input)};
    prv_machine_point(out, &leaf->before, leaf->publics[pc], &roots[0], &roots[1]);
}

/* Is it exec_statement_digest, which the prover does not link, limb for limb? */
static bool output_matches(const struct prv_span *span, const struct prv_leaf *leaf)
{
    const struct td_kb *limbs = leaf->publics + PRV_PUBLIC_OUTPUT;
    struct td_p2_digest parts[5] = {span->whitelist, span->program}, digest;
    prv_span_limbs(&parts[2], &leaf->chain);
    prv_span_limbs(&parts[3], &leaf->before);
    prv_span_limbs(&parts[4], &leaf->after);
    hash_digests(&digest, TD_P2_STATEMENT, parts, 5);
    for (size_t i = 0; i < TD_P2_DIGEST; i++) {
        if (limbs[2 * i].v != (digest.e[i].v & UINT16_MAX) ||
            limbs[2 * i + 1].v != digest.e[i].v >> 16)
            return false;
    }
    return true;
}

const char *prv_span_of_leaf(struct prv_span *out, const struct td_p2_digest *whitelist,
                             const struct td_p2_digest *key_id, const struct prv_leaf *leaf)
{
    const uint32_t halted = leaf->publics[PRV_PUBLIC_HALTED].v;
    const struct td_p2_digest low = digest_at(leaf->publics, PRV_PUBLIC_LOW_IN);

    out->whitelist = *whitelist;
    out->chain = leaf->chain;
    prv_program_digest(&out->program, key_id, &leaf->image_root);
    if (leaf->first)
        prv_chain_point(&out->from, &leaf->before);
    else
        end_at(&out->from, leaf, PRV_PUBLIC_PC_IN, PRV_PUBLIC_LOW_IN, PRV_PUBLIC_INPUT_IN);
    if (halted != 0)
        prv_chain_point(&out->to, &leaf->after);
    else
        end_at(&out->to, leaf, PRV_PUBLIC_PC_OUT, PRV_PUBLIC_LOW_OUT, PRV_PUBLIC_INPUT_OUT);

    if (halted > 1)
        return "the segment's `halted` is neither 0 nor 1";
    if (leaf->first && leaf->publics[PRV_PUBLIC_PC_IN].v != RV32_IMAGE_BASE)
        return "the first segment does not begin at the image's entry";
    if (leaf->first && !td_p2_digest_eq(&low, &leaf->image_root))
        return "the first segment does not begin with the image's memory";
    if (halted != 0 && !output_matches(out, leaf))
        return "the run's output is not the digest of its statement";
    return NULL;
}

static const char *mismatch(const struct prv_span *left, const struct prv_span *right)
{
    if (!td_p2_digest_eq(&left->whitelist, &right->whitelist))
        return "two spans name different whitelists of keys";
    if (!td_p2_digest_eq(&left->program, &right->program))
        return "two spans are of different programs";
    if (memcmp(left->chain.b, right->chain.b, sizeof left->chain.b) != 0)
        return "two spans are of different chains";
    if (!td_p2_digest_eq(&left->to, &right->from))
        return "a span does not begin where the one before ends";
    return NULL;
}

const char *prv_span_join(struct prv_span *out, const struct prv_span *left,
                          const struct prv_span *right)
{
    const char *why = mismatch(left, right);
    struct prv_span both = *left;
    both.to = right->to;
    *out = both;
    return why;
}

void prv_span_of_statement(struct prv_span *out, const struct exec_statement *statement)
{
    out->whitelist = statement->whitelist;
    out->program = statement->program;
    out->chain = statement->chain;
    prv_chain_point(&out->from, &statement->before);
    prv_chain_point(&out->to, &statement->after);
}
