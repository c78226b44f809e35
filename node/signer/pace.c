#include "node/signer/pace.h"

#define BLOCK_SIGNATURES 3u /* vote, commit vote and attestation */
#define SERIES 32u          /* so that a single slow sync does not count */
#define BLOCK_MS_MIN 60u    /* where blocks follow each other at once */

bool node_signer_pace_note(struct node_signer_pace *p, uint64_t took_ns, uint64_t block_interval_ms)
{
    p->sum_ns += took_ns;
    if (++p->count < SERIES)
        return false;
    *p = (struct node_signer_pace){
        .mean_ms = p->sum_ns / SERIES / 1000000u,
        .limit_ms = (block_interval_ms > 0 ? block_interval_ms : BLOCK_MS_MIN) / BLOCK_SIGNATURES};
    return p->mean_ms > p->limit_ms;
}
