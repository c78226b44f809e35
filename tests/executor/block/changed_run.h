/* Honest runs with changed words, through the whole of exec_run.  The guest executes what a witness
 * says before it has checked it, so no witness may make it write or read where it should not.
 *
 *     byte 0     which run: before an upgrade, across it, or after it
 *     then       changes, each: kind 1 | region 1 | position 2 | operand 4, little-endian
 *
 * A region is the run's start or one section of one block's witness, its header counting as one.
 * Kinds, modulo 6: xor the word; set it; add a signed byte to it; set it to another word of the
 * region; set it to a number at a boundary; overwrite bytes with as many as the operand's lowest
 * byte says, which follow the change: in the section of code bytes, any program.
 *
 * A script applies to each variant: the upgrade is to version 2 or to version 4, and the run is
 * as the archive has it or rewritten. */
#pragma once

#include "tests/executor/block/chain.h"

#define CHANGED_RUNS 3u
#define CHANGED_RUN_BLOCKS_MAX 3u
#define CHANGE_BYTES 8u
/* The bits of a variant. */
#define CHANGED_RUN_REWRITTEN 1u
#define CHANGED_RUN_VERSION_4 2u
#define CHANGED_RUN_VARIANTS 4u

/* Make the honest runs; `slopes`: for the native program, else for a guest with chips. */
void changed_run_open(bool slopes);
void changed_run_close(void);

/* Instead of changed_run_open, make the caller's own run the only one: begin it, add each of its
 * blocks once it is made, and end it.  It has 1 to CHANGED_RUN_BLOCKS_MAX blocks. */
void changed_run_begin(void);
void changed_run_add(const struct chain *c);
void changed_run_end(struct chain *c);

/* Chooses the variant for all that follows.  The caller's own run has only the first two. */
void changed_run_choose(uint32_t variant);

/* The words that `script` makes, in a block of the heap of exactly their size. */
uint32_t *changed_run_words(size_t *count, struct td_bytes script);

/* May the run of `script`, with these words, have this output?  With the honest chain, start,
 * headers and hashes that a proof takes as given, there is only the honest end. */
bool changed_run_may_output(struct td_bytes script, const uint32_t *words,
                            const uint32_t output[TD_P2_DIGEST]);

/* Runs the script's words natively, as they are and after exec_run_rewrite, and sets *accepted by
 * the first.  Returns NULL, or what is wrong: an output that they may not have, or an accepted run
 * that does not state the same once it is rewritten. */
const char *changed_run_natively(bool *accepted, struct td_bytes script, struct td_arena *memory);
