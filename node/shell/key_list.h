/* The epoch's list of envelope keys, read from the state, and this validator's own key.  All on the
 * loop.  [P-20.1, P-20.2] */
#pragma once

#include "chain/envelope/keys.h"
#include "node/shell/shell_internal.h"

/* Reads the list of the next block to execute, unless it is known.  It stays unknown while that
 * epoch's set is, or the state cannot be read.  `registered`: a block has changed a key. */
void shell_key_list_refresh(struct node_shell *s, bool registered);
/* False: not known.  *out is NULL in an epoch without a list; valid until the next look. */
bool shell_key_list_of(const struct node_shell *s, uint64_t epoch,
                       const struct envelope_list **out);
/* The key with which this node makes shares for the list, or NULL. */
const struct envelope_key *shell_key_in(const struct node_shell *s,
                                        const struct envelope_list *list);
/* Whether the leader of this round of the current epoch has a key to register, as far as is known.
 */
bool shell_key_awaited(struct node_shell *s, uint64_t round);
