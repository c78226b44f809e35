/* The encrypted mempool in the simulator: the production rules around a cipher of tokens.  [P-20]
 *
 *   property     what envelopes_check.c compares
 *   release      an honest share is of a due envelope, whose block its sender has executed
 *   secrecy      without honest shares, the faulty members together cannot open
 *   outcome      honest nodes open exactly the sound envelopes, whoever's shares they use
 *   opening      a final block begins with the due plaintexts, or its honest voters have waited
 *   lapse        none in a timely network
 *   progress     blocks come although no shares do */
#pragma once

#include "consensus/opening.h"
#include "sim/chain.h"

struct sim_world;
struct sim_node;

#define SIM_DECLARED_GAS 1500000u /* of each envelope: two fit a block */
#define SIM_UNDECIDED_MAX 4u      /* proposals of a round or two, with an equivocation */

enum sim_envelope_mode {
    SIM_ENVELOPES_USUAL, /* in every world that is not quiet */
    /* These two are for quiet worlds. */
    SIM_ENVELOPES_SIEGE, /* under a third corrupt their shares, and 32 leaders in a row try a lapse
                          */
    SIM_ENVELOPES_MUTE,  /* no shares; from the second envelope on, clocks are seven hours ahead */
};

/* A node's memory; lost in a crash. */
struct sim_opener {
    struct bft_opening opening;
    struct sim_plaintexts prefix;
    uint8_t due; /* bit i: transaction i of the executed block */
    struct bft_decryption decryption[SIM_TXS_MAX];
    struct bft_bitmap suspects;
    struct sim_shares {
        uint64_t height;
        struct bft_bitmap present, corrupt; /* by signer */
    } shares[BFT_SHARES_HEIGHTS];
    int64_t send_ns;
    const struct sim_block *undecided[SIM_UNDECIDED_MAX];
    uint32_t undecided_next;
    const struct sim_block *wanted; /* a vote or proposal waits for its payload, however old */
    struct bft_effect make;         /* waits until make_ns, unless that is 0 */
    int64_t make_ns;
    struct bft_moment executed; /* the checker's */
};

/* After the genesis is made.  Unless the world has envelopes, the others must not be called. */
void sim_envelopes_init(struct sim_world *w);
/* The node has started, or executed a block. */
void sim_envelopes_begin(struct sim_world *w, struct sim_node *n);
/* Sends, votes and proposes what has become possible.  Not within a step. */
void sim_envelopes_poll(struct sim_world *w, struct sim_node *n);
void sim_envelopes_make(struct sim_world *w, struct sim_node *n, const struct bft_effect *make);
/* False: the frame is no Shares. */
bool sim_envelopes_frame(struct sim_world *w, struct sim_node *n, uint32_t from,
                         const struct sim_frame *f);

void sim_check_release(struct sim_world *w, const struct sim_node *n);
void sim_check_outcome(struct sim_world *w, const struct sim_node *n);
void sim_check_patience(struct sim_world *w, const struct sim_node *n, const struct bft_vote *vote);
/* The newest final block has been added. */
void sim_check_opening(struct sim_world *w, uint32_t node);
void sim_check_progress(struct sim_world *w, uint32_t node);
