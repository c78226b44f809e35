/* Mutants of good proofs under real parameters: none may be accepted, none may crash the verifier.
 * Usage: mutants SET COUNT [SEED]; `make mutants` runs sets B and F.
 * Method: up to four random edits (mutate.h) of a proof of a machine with all that a machine may
 * have; every second mutant keeps the transcript and changes only what is looked up at the end. */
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

/* Edits of one mutant; `late` ones change the last nine tenths, where the opened rows are. */
static size_t edits_of(struct edit *edits, uint64_t *state, size_t words, bool late)
{
    size_t count = 1 + random_next(state) % EDITS_MAX;
    for (size_t i = 0; i < count; i++) {
        uint64_t bits = random_next(state);
        memcpy(&edits[i], &bits, sizeof edits[i]);
        edits[i].count = (uint8_t)(edits[i].count >> edits[i].value % 8); /* short ones too */
        if (late)
            edits[i].at = (uint16_t)(words / 10 + edits[i].at % (words - words / 10));
    }
    return count;
}

int main(int argc, char **argv)
{
    static struct subject subject, other;
    const struct prv_set *set = argc < 3 ? NULL : prv_set_named(argv[1]);
    if (set == NULL) {
        fprintf(stderr, "usage: mutants B|S|F COUNT [SEED]\n");
        return 64;
    }
    uint64_t wanted = strtoull(argv[2], NULL, 10), accepted = 0;
    uint64_t state = argc > 3 ? strtoull(argv[3], NULL, 10) : 1;
    subject_init(&subject, set->id, 100, true);
    subject_init(&other, set->id, 99, true);
    size_t len = subject.proof.len, room = 2 * len + 1024;
    uint8_t *mutant = malloc(room);
    TD_ASSERT(mutant != NULL && subject_verify(&subject, subject.proof) == PRV_VALID);

    clock_t begun = clock();
    for (uint64_t done = 0; done < wanted;) {
        struct edit edits[EDITS_MAX];
        size_t count = edits_of(edits, &state, len / 4, done % 2 == 1);
        size_t now = mutate(mutant, room, subject.proof, other.proof, edits, count);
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
