/* The attester: executes the provers' runs natively and signs each batch that it has executed from
 * its first block to its last (docs/operate/tee.md).  It keeps no chain state, and its key exists
 * only in its memory.
 *
 * A request is the body of a POST.  A refusal has status 400 and a line of text.
 *
 *     request                                               answer
 *     'K'                                                   key 20
 *     'Q' | TeeFactor 20 | hash of an L1 block 32           key 20 | quote
 *     'R' | batch 361 | its inboxAcc 32 | token 32 | run    token 32, or key 20 | signature 64
 *
 * 1. The batch is encoded as in chain/batch/closed.h.  It is only a claim: the attester signs it if
 * a run ends at the point that has its hash.
 * 2. A run that begins inside a batch needs the token of the run before it.  A token is a MAC of
 * the point where a run ended, so a signature means that every block of the batch was executed
 * here.
 * 3. What is signed is keccak("TandemTee1" | chain digest | batch hash). */
#pragma once

#include "base/host/clock.h"
#include "base/host/log.h"
#include "chain/batch/closed.h"
#include "executor/chain.h"
#include "services/attest/quote.h"

enum { NODE_ATTEST_KEY = 'K', NODE_ATTEST_QUOTE = 'Q', NODE_ATTEST_RUN = 'R' };
#define NODE_ATTEST_RUN_HEAD_BYTES (1u + NODE_CLOSED_BYTES_MAX + 2u * TD_HASH_BYTES)
#define NODE_ATTEST_ANSWER_BYTES (TD_ADDR_BYTES + NODE_QUOTE_BYTES_MAX)

/* Pointers are borrowed. */
struct node_attester_config {
    const char *tsm; /* folder of the kernel's interface; not used with `software` */
    /* The development chain for which the software platform stands in; it serves no other.  NULL:
     * quotes come from the hardware. */
    const struct exec_chain *software;
    const struct td_log *log;
    const struct td_clock *clock; /* NULL: the system's */
};

struct node_attester;

/* With a new key.  NULL: no memory. */
struct node_attester *node_attester_new(const struct node_attester_config *config);
/* NULL is allowed. */
void node_attester_free(struct node_attester *a);

/* Replace the key if it is 15 days old: L1 takes each for 30.  Tokens end with it, so a batch that
 * is under way begins anew. */
void node_attester_renew_key(struct node_attester *a);

/* A quote that binds the key, the contract and the block.  Errors of node_quote_tsm. */
TD_MUST_CHECK enum td_error node_attester_quote(const struct node_attester *a,
                                                struct node_quote *out,
                                                const struct td_addr *factor,
                                                const struct td_hash *block,
                                                char why[NODE_QUOTE_WHY_BYTES]);

/* `answer` has room for NODE_ATTEST_ANSWER_BYTES.  False: refused, and `why` says why. */
bool node_attester_answer(struct node_attester *a, struct td_writer *answer,
                          struct td_bytes request, char why[NODE_QUOTE_WHY_BYTES]);

/* Until SIGINT or SIGTERM; it renews the key when that is due.  Errors of node_http_serve. */
TD_MUST_CHECK enum td_error node_attester_serve(struct node_attester *a, const char *host,
                                                uint16_t port, char why[160]);
