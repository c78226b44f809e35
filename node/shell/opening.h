/* The node's side of consensus/opening.h.  [P-20]
 *
 *     block on disk ─▶ [cipher: due envelopes, own shares] ─▶ validators
 *     validators' shares ─▶ [cipher: open] ─▶ votes that waited, or the own payload
 *
 * 1. The block is read back from the database, so a restart takes the same way.
 * 2. One job is at the cipher thread at a time.  A selection that fails is repeated, and an
 *    opening when more shares have come.
 * 3. Plaintexts leave this module only into a payload.
 *
 * All on the loop. */
#pragma once

#include "chain/envelope/due.h"
#include "node/shell/shell_internal.h"

/* kind 1 | height 8 | a decryption share for each due envelope.  One is kept for each validator and
 * height: BFT_SIGNERS_MAX * BFT_SHARES_HEIGHTS of them, 5.3 MiB, at most. */
#define SHELL_SHARES_HEAD 9u
#define SHELL_SHARES_BYTES_MAX (SHELL_SHARES_HEAD + BFT_DUE_MAX * ENVELOPE_SHARE_BYTES)

/* Starts the cipher thread, after the shell's restore.  Returns false without memory or a thread;
 * what it has made is then left for the next two functions. */
bool shell_opening_new(struct node_shell *s);
/* Joins the cipher thread, and drops its job.  Call it before the mailbox is freed. */
void shell_opening_stop(struct node_shell *s);
/* Frees the module's memory and the key list.  Call it after the mailbox is freed. */
void shell_opening_free(struct node_shell *s);

/* Counts what the block that was just executed has opened or let lapse, and turns to its own
 * envelopes.  Nothing is kept of the arguments. */
void shell_opening_executed(struct node_shell *s, const struct bft_header *h,
                            const struct td_hash *hash, struct td_bytes payload);
/* Makes the loop look again soon: a payload has come, a block has reached the disk, or an epoch has
 * begun. */
void shell_opening_wake(struct node_shell *s);
/* Sends this node's shares to the peer, if it is a validator and they may leave. */
void shell_opening_peer_up(struct node_shell *s, uint32_t peer);
/* Takes a peer's frame of BFT_SHARES_KIND, which has 1 to SHELL_SHARES_BYTES_MAX bytes, and copies
 * what it keeps.  A wrong length is penalized; the shares themselves are judged when they are
 * used. */
void shell_opening_frame(struct node_shell *s, uint32_t peer, struct td_bytes frame);

/* Returns whether the rules of opening let this node vote for the block.  If it waits and can still
 * get a vote, shell_payloads_retry follows in time. */
enum bft_consent shell_opening_vote(struct node_shell *s, const struct bft_header *h,
                                    struct td_bytes payload);
/* Returns what the payload that `make` asks for must do about due envelopes.  After BFT_DUTY_WAIT,
 * shell_make_wake follows in time. */
enum bft_duty shell_opening_duty(struct node_shell *s, const struct bft_effect *make);
/* Returns whether that payload must take no envelopes, because of a lapse that was or may have
 * been. */
bool shell_opening_pauses(const struct node_shell *s, const struct bft_effect *make,
                          enum bft_duty duty);
/* Returns the due envelopes, which must have been selected, and for BFT_DUTY_OPEN their
 * plaintexts.  They are borrowed until the next block is executed. */
const struct envelope_due *shell_opening_due(const struct node_shell *s);
/* Returns whether this node takes envelopes now, or why not. */
enum node_offer shell_opening_offer(const struct node_shell *s);
/* Sets out->offer and out->due, and leaves the counters alone. */
void shell_opening_status(const struct node_shell *s, struct node_envelopes *out);
