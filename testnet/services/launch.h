/* Starting the services that have an account of their own: the second chain, the relayer and the
 * filler. */
#pragma once

#include "testnet/network/network.h"

/* How soon such a service offers more for a transaction that waits. */
#define TESTNET_RESUBMIT_FLAG "--l1.resubmit_after=5s"
#define TESTNET_WORDS_MAX (40u + TESTNET_NODES_MAX)

/* A command line that owns its words, and begins zeroed. */
struct testnet_words {
    size_t count;
    char *argv[TESTNET_WORDS_MAX + 1u];
};

/* Appends one word. */
__attribute__((format(printf, 2, 3))) void testnet_words_add(struct testnet_words *w,
                                                             const char *format, ...);
/* Frees the words. */
void testnet_words_free(struct testnet_words *w);
/* Runs this program with the words as a service, and frees them.  Returns 0, or -1 with errno. */
int testnet_launch(struct testnet *t, uint32_t service, struct testnet_words *w, int nice,
                   bool bound);

/* Returns the account whose published key is keccak("tandem development NAME"). */
struct td_addr testnet_service_account(const char *name);
/* Writes that key to DIR/l1/NAME, and gives the account ether on L1 unless it has used some.
 * Returns 0, or -1 with errno. */
int testnet_service_provide(const struct testnet *t, const char *name);
