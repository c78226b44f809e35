/* Every function that is a call in a guest with chips, on 1,000 elements: natively, and in
 * calls-guest.elf. */
#pragma once

#include "base/core/memory.h"
#include "executor/chips.h"

#define CALLS_WORDS 1000u /* more than one absorption takes */

static inline void calls_mix(struct td_p2_digest *sum, const struct td_kb *words, uint32_t count)
{
    struct td_p2_digest d;
    td_p2_hash(&d, TD_P2_RECORD, words, count);
    td_p2_node(sum, TD_P2_STATE_NODE, sum, &d);
}

/* Nodes, written over either child and over none. */
static inline void calls_nodes(struct td_p2_digest *sum, const struct td_p2_digest *in)
{
    for (uint32_t i = 0; i < 3; i++) {
        struct td_p2_digest l = in[0], r = in[1], apart;
        struct td_p2_digest *out = i == 0 ? &l : i == 1 ? &r : &apart;
        td_p2_node(out, TD_P2_STATE_NODE, &l, &r);
        td_p2_node(sum, TD_P2_STATE_NODE, out, sum);
    }
}

static inline void calls_work(struct td_p2_digest *sum, const struct td_kb in[CALLS_WORDS])
{
    struct td_kb s[TD_P2_WIDTH];
    memcpy(sum, in, sizeof *sum);
    for (uint32_t count = 0; count < 50; count += 5)
        calls_mix(sum, in, count);
    calls_mix(sum, in, CALLS_WORDS);
    memcpy(s, in + 30, sizeof s);
    td_poseidon2_24(s);
    td_chip_p2_absorb(s, in, 33);
    calls_mix(sum, s, TD_P2_WIDTH);
    td_chip_p2_path(sum->e, in, 5, 7);
    calls_nodes(sum, (const struct td_p2_digest *)(const void *)in);
}
