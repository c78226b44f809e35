#include "prover/segment/chain.h"

static const char MAGIC[4] = {'T', 'D', 'R', 'N'};

const char *prv_chain_text(const struct prv_chain_result *result)
{
#define TEXT(name, text) text,
    static const char *const TEXTS[] = {PRV_CHAIN_LIST(TEXT)};
#undef TEXT
    return result->verdict == PRV_CHAIN_PROOF ? prv_verdict_text(result->proof)
                                              : TEXTS[result->verdict];
}

/* ---- the file */

void prv_run_header_encode(uint8_t out[PRV_RUN_HEADER_BYTES], uint32_t segments)
{
    const uint32_t words[2] = {PRV_RUN_VERSION, segments};
    memcpy(out, MAGIC, sizeof MAGIC);
    memcpy(out + sizeof MAGIC, words, sizeof words);
}

bool prv_run_is_file(struct td_bytes file)
{
    return file.len >= PRV_RUN_HEADER_BYTES && memcmp(file.ptr, MAGIC, sizeof MAGIC) == 0;
}

/* The number of segments, with *rest behind the header; 0 when it is no run's file. */
static uint32_t take_header(struct td_bytes *rest)
{
    uint32_t words[2];
    if (!prv_run_is_file(*rest))
        return 0;
    memcpy(words, rest->ptr + sizeof MAGIC, sizeof words);
    *rest = td_bytes_of(rest->ptr + PRV_RUN_HEADER_BYTES, rest->len - PRV_RUN_HEADER_BYTES);
    return words[0] == PRV_RUN_VERSION ? words[1] : 0;
}

static bool take_proof(struct td_bytes *proof, struct td_bytes *rest)
{
    uint32_t len;
    if (rest->len < sizeof len)
        return false;
    memcpy(&len, rest->ptr, sizeof len);
    if (len % 4 != 0 || len > rest->len - sizeof len)
        return false;
    *proof = td_bytes_of(rest->ptr + sizeof len, len);
    *rest = td_bytes_of(proof->ptr + len, rest->len - sizeof len - len);
    return true;
}

bool prv_run_inspect(struct prv_header *last, uint32_t *segments, struct td_bytes file)
{
    struct td_bytes proof = {0};
    *segments = take_header(&file);
    for (uint32_t i = 0; i < *segments; i++) {
        if (!take_proof(&proof, &file))
            return false;
    }
    return *segments > 0 && prv_header_decode(last, proof);
}

bool prv_output_of_limbs(uint32_t output[RV32_OUTPUT_WORDS], const struct td_kb *limbs)
{
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS; i++) {
        if (limbs[(size_t)2 * i].v > UINT16_MAX || limbs[2 * i + 1].v > UINT16_MAX)
            return false;
        output[i] = limbs[(size_t)2 * i].v | limbs[2 * i + 1].v << 16;
    }
    return true;
}

/* ---- the chain */

static bool same_root(const struct td_kb *a, const struct td_kb *b)
{
    return memcmp(a, b, TD_P2_DIGEST * sizeof *a) == 0;
}

static enum prv_chain_verdict check_start(const struct td_kb *publics,
                                          const struct td_p2_digest *image_root)
{
    if (publics[PRV_PUBLIC_PC_IN].v != RV32_IMAGE_BASE)
        return PRV_CHAIN_START;
    return same_root(publics + PRV_PUBLIC_LOW_IN, image_root->e) ? PRV_CHAIN_VALID
                                                                 : PRV_CHAIN_IMAGE;
}

static enum prv_chain_verdict check_link(const struct td_kb *publics, const struct td_kb *before)
{
    if (before[PRV_PUBLIC_HALTED].v != 0)
        return PRV_CHAIN_AFTER_HALT;
    return publics[PRV_PUBLIC_PC_IN].v == before[PRV_PUBLIC_PC_OUT].v &&
                   same_root(publics + PRV_PUBLIC_LOW_IN, before + PRV_PUBLIC_LOW_OUT) &&
                   same_root(publics + PRV_PUBLIC_INPUT_IN, before + PRV_PUBLIC_INPUT_OUT)
               ? PRV_CHAIN_VALID
               : PRV_CHAIN_LINK;
}

static enum prv_chain_verdict verify(struct prv_chain_result *out, const struct prv_key *key,
                                     const struct td_p2_digest *image_root, struct td_bytes rest,
                                     struct td_arena *scratch)
{
    struct td_kb before[PRV_PUBLIC_COUNT] = {{0}};

    if ((out->segments = take_header(&rest)) == 0)
        return PRV_CHAIN_NOT_A_RUN;
    for (uint32_t i = 0; i < out->segments; i++) {
        struct prv_header header = {0};
        struct td_bytes proof;
        out->at = i;
        if (!take_proof(&proof, &rest))
            return PRV_CHAIN_LENGTH;
        out->proof = prv_header_decode(&header, proof)
                         ? prv_verify(key, header.publics, proof, scratch)
                         : PRV_NOT_A_PROOF;
        if (out->proof != PRV_VALID)
            return PRV_CHAIN_PROOF;
        enum prv_chain_verdict verdict =
            i == 0 ? check_start(header.publics, image_root) : check_link(header.publics, before);
        if (verdict != PRV_CHAIN_VALID)
            return verdict;
        memcpy(before, header.publics, sizeof before);
    }
    if (rest.len != 0)
        return PRV_CHAIN_LENGTH;
    return before[PRV_PUBLIC_HALTED].v == 1 &&
                   prv_output_of_limbs(out->output, before + PRV_PUBLIC_OUTPUT)
               ? PRV_CHAIN_VALID
               : PRV_CHAIN_NO_HALT;
}

bool prv_chain_verify(struct prv_chain_result *out, const struct prv_key *key,
                      const struct td_p2_digest *image_root, struct td_bytes file,
                      struct td_arena *scratch)
{
    *out = (struct prv_chain_result){.proof = PRV_VALID};
    out->verdict = verify(out, key, image_root, file, scratch);
    if (out->verdict != PRV_CHAIN_VALID)
        memset(out->output, 0, sizeof out->output);
    return out->verdict == PRV_CHAIN_VALID;
}
