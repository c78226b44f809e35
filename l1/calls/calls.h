/* The chain's contract on L1 as C sees it (settlement/contracts/chain/IChain.sol): what it says,
 * and the calldata of what is said to it. */
#pragma once

#include "base/core/versions.h"
#include "chain/batch/archive.h"
#include "consensus/validators.h"
#include "l1/calls/optional_views.h"
#include "settlement/client/proof.h"

#define NODE_L1_BATCH_WORDS 20u
/* This release's proofs end in a batch of this version or a later one. */
#define NODE_L1_PROVEN_VERSION TD_PROTOCOL_CHUNKS
/* Batches finalized at once: their members are calldata. */
#define NODE_L1_FINALIZE_MAX 16u

/* The transactions that settle a chain. */
enum node_l1_call {
    NODE_L1_COMMIT,
    NODE_L1_EPOCH,
    NODE_L1_HEADER,
    NODE_L1_PART,
    NODE_L1_FINISH,
    NODE_L1_PROVE,
    NODE_L1_FINALIZE,
    NODE_L1_SEAL,
    NODE_L1_DROP,
    NODE_L1_PUBLISH,
    NODE_L1_REWARD,
    NODE_L1_CALLS
};
/* "commit", "epoch", … */
const char *node_l1_call_name(enum node_l1_call call);
/* By the first four bytes of calldata; NODE_L1_CALLS: none of them. */
enum node_l1_call node_l1_call_of(const uint8_t selector[4]);
/* The same of what a contract reverts with: "BadProof".  People get l1_revert_text. */
#define NODE_L1_ERROR_BYTES 40u
const char *node_l1_error_text(char out[NODE_L1_ERROR_BYTES], const uint8_t reason[4]);

/* ---- reading.  TD_E_NOTFOUND: reverted, or no such contract; other errors: l1_rpc_why. */

struct node_l1_at {
    struct l1_rpc *rpc;
    struct l1_head head;
};

/* node_l1_view(at, chain, abi_chain_epochs(&epochs)) */
TD_MUST_CHECK enum td_error node_l1_view(const struct node_l1_at *at, const struct td_addr *to,
                                         struct l1_view view);
/* The same, but an answer that does not decode is l1_view_read's error, not TD_E_NOTFOUND. */
TD_MUST_CHECK enum td_error node_l1_view_strict(const struct node_l1_at *at,
                                                const struct td_addr *to, struct l1_view view);

/* *out changes only with TD_OK. */
TD_MUST_CHECK enum td_error node_l1_read_status(const struct node_l1_at *at,
                                                const struct td_addr *chain,
                                                struct abi_status *out);

/* Who signs in an epoch that is open. */
TD_MUST_CHECK enum td_error node_l1_read_signers(const struct node_l1_at *at,
                                                 const struct td_addr *chain, uint64_t epoch,
                                                 struct bft_set *out);

/* An entry of the chain's hub: what verifies one version's batches.  All zero: there is none. */
struct node_l1_program {
    struct td_addr verifier;
    bool disabled;
    struct td_p2_digest whitelist, exec_key;
};
TD_MUST_CHECK enum td_error node_l1_read_hub_entry(const struct node_l1_at *at,
                                                   const struct td_addr *hub, uint64_t entry,
                                                   struct node_l1_program *out);
/* The one that the council's table names, or without a council node_l1_entry_without_table. */
TD_MUST_CHECK enum td_error node_l1_read_entry(const struct node_l1_at *at,
                                               const struct td_addr *chain, uint64_t version,
                                               struct node_l1_program *out);
/* The entry with these keys among those that may prove a batch of `version`, from 2: its own, and
 * those of the consecutive versions above it.  A usable one is preferred. */
TD_MUST_CHECK enum td_error node_l1_read_program(const struct node_l1_at *at,
                                                 const struct td_addr *chain, uint64_t version,
                                                 const struct td_p2_digest *whitelist,
                                                 const struct td_p2_digest *program,
                                                 struct node_l1_program *out);

static inline bool node_l1_program_usable(const struct node_l1_program *p)
{
    return !p->disabled && !td_addr_is_zero(&p->verifier);
}

/* ---- calldata; w->err says whether there was room */

/* Between the archive's form of a batch and the contract's.  The way back leaves hash, header and
 * units zero; false: the version is out of range. */
struct abi_batch node_l1_batch_to_abi(const struct node_archive_batch *b);
bool node_l1_batch_from_abi(struct node_archive_batch *out, const struct abi_batch *b);
/* A certificate's `signers` and `signatures`. */
struct td_wei node_l1_signers(const struct bft_bitmap *signers);
static inline struct td_bytes node_l1_signatures(const struct td_sig *sigs, size_t count)
{
    return td_bytes_of(sigs, count * sizeof *sigs);
}
/* At most NODE_L1_FINALIZE_MAX batches, with one attestation each unless `attestations` is NULL. */
void node_l1_put_finalize_attested(struct td_writer *w, const struct node_archive_batch *batches,
                                   const struct td_sig *attestations, size_t count);
/* `commit`, for version 1.  With what the batch's blocks in `archive` published (NULL: without);
 * errors of node_archive_block, and TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_l1_put_commit(struct td_writer *w, const char *archive,
                                               const struct node_archive_batch *b,
                                               const struct bft_batch_cert *cert);
void node_l1_put_epoch(struct td_writer *w, const struct node_archive_batch *last);
/* `parent`: the batch before the proof's first one; NULL if that is batch 0. */
void node_l1_put_prove_from(struct td_writer *w, const struct node_archive_batch *parent,
                            const struct node_archive_batch *last,
                            const struct td_addr *beneficiary);
void node_l1_put_finalize(struct td_writer *w, const struct node_archive_batch *batches,
                          size_t count);
