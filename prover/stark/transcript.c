#include "prover/stark/transcript.h"

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "prover/stark/wire.h"

#define KECCAK_WORDS 8u

void prv_transcript_init(struct prv_transcript *t, enum prv_hash hash)
{
    *t = (struct prv_transcript){.hash = hash, .next = hash == PRV_HASH_KECCAK ? KECCAK_WORDS : 0};
    t->s[15].v = TD_P2_TRANSCRIPT;
    t->fr.words[2] = prv_fr_capacity(TD_P2_TRANSCRIPT, 0);
}

/* state = keccak(state | bytes), and nothing drawn yet. */
static void begin(struct prv_transcript *t, struct td_keccak *k)
{
    td_keccak_init(k);
    td_keccak_update(k, t->state.b, TD_HASH_BYTES);
}

static void finish(struct prv_transcript *t, struct td_keccak *k)
{
    td_keccak_final(k, &t->state);
    t->block = 0;
    t->next = KECCAK_WORDS;
}

static void permute(struct prv_transcript *t)
{
    struct td_kb *kept = prv_tape_add(t->tape, t->s, TD_P2_WIDTH);
    td_poseidon2_24(t->s);
    if (kept != NULL)
        memcpy(kept, t->s, sizeof t->s);
}

void prv_transcript_put(struct prv_transcript *t, const struct td_kb *elements, uint32_t count)
{
    TD_ASSERT(count > 0);
    if (t->hash == PRV_HASH_FR) {
        prv_fr_put(&t->fr, elements, count);
        t->next = 0;
        return;
    }
    if (t->hash == PRV_HASH_KECCAK) {
        struct td_keccak k;
        begin(t, &k);
        for (uint32_t i = 0; i < count; i++) {
            uint8_t b[4];
            prv_store_be32(b, elements[i].v);
            td_keccak_update(&k, b, sizeof b);
        }
        finish(t, &k);
        return;
    }
    t->s[16] = td_kb_add(t->s[16], td_kb_of_u64(count));
    for (uint32_t done = 0; done < count; done += TD_P2_RATE) {
        uint32_t now = count - done < TD_P2_RATE ? count - done : TD_P2_RATE;
        memset(t->s, 0, TD_P2_RATE * sizeof *t->s);
        memcpy(t->s, elements + done, now * sizeof *t->s);
        permute(t);
    }
    t->next = 0;
}

void prv_transcript_put_root(struct prv_transcript *t, const struct prv_digest *root)
{
    if (t->hash == PRV_HASH_KECCAK) {
        struct td_keccak k;
        begin(t, &k);
        td_keccak_update(&k, root->w, TD_HASH_BYTES);
        finish(t, &k);
        return;
    }
    if (t->hash == PRV_HASH_FR) {
        prv_fr_put_root(&t->fr, root);
        t->next = 0;
        return;
    }
    struct td_kb e[PRV_DIGEST_WORDS];
    for (unsigned i = 0; i < PRV_DIGEST_WORDS; i++)
        e[i].v = root->w[i];
    prv_transcript_put(t, e, PRV_DIGEST_WORDS);
}

static void draw_block(struct prv_transcript *t)
{
    struct td_keccak k;
    struct td_hash h;
    uint8_t index[4];
    begin(t, &k);
    prv_store_be32(index, t->block++);
    td_keccak_update(&k, index, sizeof index);
    td_keccak_final(&k, &h);
    for (unsigned i = 0; i < KECCAK_WORDS; i++)
        t->drawn[i] = prv_load_be32(h.b + 4 * i) & INT32_MAX;
    t->next = 0;
}

static uint64_t draw_chunk(struct prv_transcript *t)
{
    if (t->next == PRV_FR_DRAWS) {
        fr_p2_permute(PRV_PLAIN, &t->fr, 1);
        t->next = 0;
    }
    t->refused |= t->fr.words[0].w[PRV_FR_DRAWS] >= FR_MODULUS.w[PRV_FR_DRAWS];
    return t->fr.words[0].w[t->next++];
}

struct td_kb prv_transcript_draw(struct prv_transcript *t)
{
    if (t->hash == PRV_HASH_FR)
        return td_kb_of_u64(draw_chunk(t));
    if (t->hash == PRV_HASH_POSEIDON2) {
        if (t->next == TD_P2_RATE) {
            permute(t);
            t->next = 0;
        }
        return t->s[t->next++];
    }
    for (;;) {
        if (t->next == KECCAK_WORDS)
            draw_block(t);
        uint32_t v = t->drawn[t->next++];
        if (v < TD_KB_P)
            return (struct td_kb){.v = v};
    }
}

bool prv_transcript_draw_ext(struct prv_transcript *t, struct prv_ext *out)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        out->c[i] = prv_transcript_draw(t);
    return !prv_ext_is_base(*out);
}

uint32_t prv_transcript_draw_index(struct prv_transcript *t, uint32_t bits)
{
    TD_ASSERT(bits <= TD_KB_TWO_ADICITY);
    const uint32_t drawn =
        t->hash == PRV_HASH_FR ? (uint32_t)draw_chunk(t) : prv_transcript_draw(t).v;
    return drawn & ((UINT32_C(1) << bits) - 1);
}

static bool work_keccak(struct prv_transcript *t, uint64_t nonce, uint32_t bits)
{
    struct td_keccak k;
    uint8_t b[8];
    prv_store_be32(b, (uint32_t)(nonce >> 32));
    prv_store_be32(b + 4, (uint32_t)nonce);
    begin(t, &k);
    td_keccak_update(&k, b, sizeof b);
    finish(t, &k);
    return prv_load_be32(t->state.b) >> (32 - bits) == 0;
}

bool prv_transcript_work(struct prv_transcript *t, uint64_t nonce, uint32_t bits)
{
    TD_ASSERT(bits <= (t->hash == PRV_HASH_KECCAK ? 32 : TD_KB_TWO_ADICITY));
    if (bits == 0)
        return true;
    if (nonce >= PRV_NONCE_END)
        return false;
    if (t->hash == PRV_HASH_KECCAK)
        return work_keccak(t, nonce, bits);
    struct td_kb e[2] = {{(uint32_t)nonce & ((UINT32_C(1) << 30) - 1)}, {(uint32_t)(nonce >> 30)}};
    prv_transcript_put(t, e, 2);
    return prv_transcript_draw_index(t, bits) == 0;
}
