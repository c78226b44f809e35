/* Mutants of good proofs under real parameters: none may be accepted, none may crash the verifier.
 * Usage: mutants SET COUNT [SEED]; `make mutants` runs sets B, J and F.
 * Method: up to four random edits (mutate.h) of a proof of a machine with all that a machine may
 * have; an edit reaches only 2^16 words, so every second mutant keeps a prefix of random length. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "tests/fuzz/prover/subject.h"
#include "tests/prover/mutate.h"

static uint64_t random_next(uint64_t *state)
{
    uint64_t x = *state += UINT64_C(0x9E3779B97F4A7C15);
    x = (x ^ x >> 30) * UINT64_C(0xBF58476D1CE4E5B9);
    x = (x ^ x >> 27) * UINT64_C(0x94D049BB133111EB);
    return x ^ x >> 31;
}

static size_t edits_of(struct edit *edits, uint64_t *state)
{
    size_t count = 1 + random_next(state) % EDITS_MAX;
    for (size_t i = 0; i < count; i++) {
        uint64_t bits = random_next(state);
        memcpy(&edits[i], &bits, sizeof edits[i]);
        edits[i].count = (uint8_t)(edits[i].count >> edits[i].value % 8); /* short ones too */
    }
    return count;
}

int main(int argc, char **argv)
{
    static struct subject subject, other;
    const struct prv_set *set = argc < 3                    ? NULL
                                : strcmp(argv[1], "J") == 0 ? prv_set_get(PRV_SET_PACKED)
                                                            : prv_set_named(argv[1]);
    if (set == NULL) {
        fprintf(stderr, "usage: mutants B|J|S|F COUNT [SEED]\n");
        return 64;
    }
    uint64_t wanted = strtoull(argv[2], NULL, 10), accepted = 0;
    uint64_t state = argc > 3 ? strtoull(argv[3], NULL, 10) : 1;
    subject_init(&subject, set->id, 100, true);
    subject_init(&other, set->id, 99, true);
    size_t len = subject.proof.len, room = 2 * len + 1024;
    const size_t shorter = len < other.proof.len ? len : other.proof.len;
    uint8_t *mutant = malloc(room);
    TD_ASSERT(mutant != NULL && subject_verify(&subject, subject.proof) == PRV_VALID);

    clock_t begun = clock();
    for (uint64_t done = 0; done < wanted;) {
        struct edit edits[EDITS_MAX];
        const size_t count = edits_of(edits, &state);
        const size_t kept = done % 2 * 4 * (random_next(&state) % (shorter / 4));
        memcpy(mutant, subject.proof.ptr, kept);
        size_t now = kept + mutate(mutant + kept, room - kept,
                                   td_bytes_of(subject.proof.ptr + kept, len - kept),
                                   td_bytes_of(other.proof.ptr + kept, other.proof.len - kept),
                                   edits, count);
        if (now == len && memcmp(mutant, subject.proof.ptr, len) == 0)
            continue;
        accepted += subject_verify(&subject, td_bytes_of(mutant, now)) == PRV_VALID;
        done++;
    }
    double seconds = (double)(clock() - begun) / CLOCKS_PER_SEC;
    printf("set %s: %llu mutants of a proof of %zu bytes, %llu accepted, %.0f a second\n",
           set->name, (unsigned long long)wanted, len, (unsigned long long)accepted,
           (double)wanted / seconds);
    free(mutant);
    return accepted != 0;
}
