/* `tandem settle` on a chain with batches of protocol version 1. */
#pragma once

#include "services/settle/settle_internal.h"

/* Commits a batch of protocol version 1, with its data if one transaction can carry that. */
void settle_commit_version_1(struct settle *s, struct settle_offer *o,
                             const struct bft_batch_cert *cert);
/* Publishes the data and cursors that committed batches of version 1 lack on L1. */
void settle_backfill(struct settle *s);
