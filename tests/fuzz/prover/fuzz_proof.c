/* The verifier on arbitrary bytes.  First byte: which parameter set's key, and whether the rest is
 * a whole file or what follows a good header; without that, nothing would come past the key's id.
 * Nothing may crash, and nothing is a proof. */
#include <stdlib.h>

#include "tests/fuzz/prover/subject.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

#define SETS 4u

static struct subject subjects[SETS];
static uint8_t headers[SETS][1024];
static size_t header_len;

/* Up to the public values; heights are the input's. */
static void write_header(uint8_t *out, const struct subject *s)
{
    bool big = s->program.key.set->hash == PRV_HASH_KECCAK;
    uint32_t words[1 + TD_P2_DIGEST + 1 + AIR_PUBLIC_MAX], count = 0;
    uint32_t publics = s->sample.machine.public_count;
    words[count++] = big ? PRV_FORMAT_VERSION << 16 | s->program.key.set->id
                         : (uint32_t)s->program.key.set->id << 16 | PRV_FORMAT_VERSION;
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        words[count++] = s->program.key.id.e[i].v;
    words[count++] = publics;
    for (uint32_t i = 0; i < publics; i++)
        words[count++] = s->sample.publics[i].v;
    memcpy(out, "TDPF", 4);
    for (uint32_t i = 0; i < count; i++) {
        if (big)
            prv_store_be32(out + 4 + 4 * i, words[i]);
        else
            prv_store_le32(out + 4 + 4 * i, words[i]);
    }
    header_len = 4 + 4 * count;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static const uint32_t IDS[SETS] = {PRV_SET_TEST, PRV_SET_BASE, PRV_SET_FINAL,
                                       PRV_SET_TEST_OUTER};
    (void)argc;
    (void)argv;
    for (uint32_t i = 0; i < SETS; i++) {
        subject_init(&subjects[i], IDS[i], 100, false);
        write_header(headers[i], &subjects[i]);
    }
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    if (len == 0)
        return 0;
    struct subject *s = &subjects[data[0] / 2 % SETS];
    struct prv_header header;
    size_t front = data[0] & 1 ? header_len : 0;
    /* A block of its own size, so that a byte read behind it is seen. */
    uint8_t *proof = malloc(front + len - 1 + (front + len == 1));
    TD_ASSERT(proof != NULL);
    memcpy(proof, headers[s - subjects], front);
    memcpy(proof + front, data + 1, len - 1);
    struct td_bytes bytes = td_bytes_of(proof, front + len - 1);
    bool decoded = prv_header_decode(&header, bytes);
    TD_ASSERT(decoded || front == 0);
    TD_ASSERT(subject_verify(s, bytes) != PRV_VALID);
    TD_ASSERT(s->scratch.used == 0);
    free(proof);
    return 0;
}
