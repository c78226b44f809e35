/* Consensus records as the chain database stores them.  Each function returns a blob with one
 * reference for the caller, or NULL without memory. */
#pragma once

#include "chain/blocks/blob.h"
#include "consensus/replica.h"

struct node_blob *shell_encode_msg(const struct bft_msg *m);
/* `fx` is the effect that enters an epoch; the result is the item NODE_ITEM_EPOCH. */
struct node_blob *shell_encode_epoch(const struct bft_effect *fx);
