/* What an operator does wrong in a node's home, and later puts right: the fault `operator`.  Both
 * happen while the node and its `tandem settle` are stopped.
 *
 *     DIR/nK/fault/mistake   names the mistake with which they start
 *     FILE.kept              a key that a mistake has set aside
 *
 * Of two mistakes that change how one node starts, the later counts until either is over. */
#pragma once

#include "testnet/services/launch.h"

#define TESTNET_MISTAKE_FILE "fault/mistake"
#define TESTNET_MISTAKE_WORDS                                                                      \
    "no-l1 bad-address wrong-peer wrong-port wrong-seed false-relay unlisted-relay empty-account " \
    "small-budget small-backlog no-fee-limit late-index settle-twice stray-variable few-files "    \
    "new-node-key lost-envelope-key open-envelope-key lost-guard evict blocked-eviction endorse "  \
    "edited-genesis half-restored unwritable-files only-blobs"

struct testnet_program;

bool testnet_mistake_word(const char *text);
/* Makes or undoes the mistake.  Returns 0, or -1 with errno. */
int testnet_mistake_set(const struct testnet *t, uint32_t node, const char *word, bool begins);
/* Changes the words of the node's `tandem start` or `tandem settle` as its mistake says. */
void testnet_mistake_words(struct testnet_words *w, const struct testnet *t, uint32_t node,
                           bool is_settle);
/* Changes what the node's process inherits. */
void testnet_mistake_program(struct testnet_program *p, const struct testnet *t, uint32_t node);
