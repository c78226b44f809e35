/* The Reed-Solomon code (ISA-L's vector instructions) and the frames its shards travel in. */
#include <isa-l/erasure_code.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/core/eip712.h"
#include "node/shards/tree.h"

#define SIGNATURE_AT 58u
/* Rows of output at a time: ISA-L's tables take 32 bytes per row and source. */
#define ROWS_MAX 32u

/* ---- how much */

static bool is_enough(uint32_t needed, uint32_t count)
{
    return needed >= 2u && NODE_RELAY_COPIES_MAX * needed >= count;
}

uint8_t node_relay_needed(uint32_t count, uint32_t up, uint32_t faulty_max)
{
    uint32_t half = (count + 1u) / 2u, sure = up > faulty_max ? up - faulty_max : 0;
    uint32_t needed = half < sure ? half : sure;
    return count > NODE_RELAY_SHARDS_MAX || !is_enough(needed, count) ? 0 : (uint8_t)needed;
}

static int by_stake(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

uint32_t node_relay_faulty_max(uint64_t *stake, uint32_t count, uint64_t total)
{
    uint64_t sum = 0;
    uint32_t n = 0;
    qsort(stake, count, sizeof *stake, by_stake);
    while (n < count && 3u * (sum + stake[n]) < total) /* total < 2^62 */
        sum += stake[n++];
    return n;
}

uint32_t node_relay_shard_bytes(const struct node_relay_plan *plan)
{
    return (plan->bytes + plan->needed - 1u) / plan->needed;
}

static size_t branch_bytes(const struct node_relay_plan *plan)
{
    return (size_t)relay_depth(plan->count) * TD_HASH_BYTES;
}

size_t node_relay_frame_bytes(const struct node_relay_plan *plan)
{
    return NODE_RELAY_HEAD_BYTES + branch_bytes(plan) + node_relay_shard_bytes(plan);
}

/* ---- frames */

enum td_error node_relay_decode(struct node_relay_shard *out, struct td_bytes frame)
{
    struct td_reader r;
    td_reader_init(&r, frame.ptr, frame.len);
    uint8_t kind = td_get_u8(&r);
    out->index = td_get_u8(&r);
    out->plan.count = td_get_u8(&r);
    out->plan.needed = td_get_u8(&r);
    out->plan.signer = td_get_u16(&r);
    out->plan.epoch = td_get_u64(&r);
    out->plan.round = td_get_u64(&r);
    out->plan.bytes = td_get_u32(&r);
    td_get_hash(&r, &out->root);
    td_get_bytes(&r, out->sig.b, sizeof out->sig.b);
    if (r.err != TD_OK)
        return r.err;
    const struct node_relay_plan *p = &out->plan;
    if (kind != NODE_RELAY_KIND || !is_enough(p->needed, p->count) || p->needed > p->count ||
        out->index >= p->count || p->signer > p->count)
        return TD_E_MALFORMED;
    if (p->bytes == 0 || p->bytes > NODE_RELAY_CONTENT_MAX)
        return TD_E_RANGE;
    out->branch = td_get_view(&r, branch_bytes(p));
    out->shard = td_get_view(&r, node_relay_shard_bytes(p));
    out->frame = frame;
    return td_reader_finish(&r);
}

void relay_frame_head(uint8_t *frame, const struct node_relay_plan *plan, uint32_t index,
                      const struct td_hash *root, const struct td_sig *sig)
{
    uint8_t head[NODE_RELAY_HEAD_BYTES];
    struct td_writer w;
    td_writer_init(&w, head, sizeof head);
    td_put_u8(&w, NODE_RELAY_KIND);
    td_put_u8(&w, (uint8_t)index);
    td_put_u8(&w, plan->count);
    td_put_u8(&w, plan->needed);
    td_put_u16(&w, plan->signer);
    td_put_u64(&w, plan->epoch);
    td_put_u64(&w, plan->round);
    td_put_u32(&w, plan->bytes);
    td_put_hash(&w, root);
    TD_ASSERT(w.len == SIGNATURE_AT);
    td_put_bytes(&w, sig->b, sizeof sig->b);
    TD_ASSERT(w.err == TD_OK && w.len == sizeof head);
    memcpy(frame, head, sizeof head);
}

void node_relay_digest(struct td_hash *out, const struct td_hash *domain,
                       const struct node_relay_plan *plan, const struct td_hash *root)
{
    struct td_hash type, inner;
    struct td_eip712_struct s;
    td_eip712_typehash(&type, "Dispersal(uint64 epoch,uint64 round,uint64 count,uint64 needed,"
                              "uint64 bytes,bytes32 root)");
    td_eip712_struct_init(&s, &type);
    td_eip712_put_u64(&s, plan->epoch);
    td_eip712_put_u64(&s, plan->round);
    td_eip712_put_u64(&s, plan->count);
    td_eip712_put_u64(&s, plan->needed);
    td_eip712_put_u64(&s, plan->bytes);
    td_eip712_put_hash(&s, root);
    td_eip712_struct_final(&s, &inner);
    td_eip712_digest(out, domain, &inner);
}

/* ---- the code */

/* out[rows] = coefficients[rows][sources] * source[sources]. */
static bool multiply(uint32_t bytes, uint32_t sources, uint32_t rows, const uint8_t *coefficients,
                     uint8_t *const *source, uint8_t *const *out)
{
    uint8_t *tables = malloc((size_t)32u * sources * ROWS_MAX);
    uint8_t *in[NODE_RELAY_SHARDS_MAX], *to[ROWS_MAX];
    if (tables == NULL)
        return false;
    memcpy(in, source, sources * sizeof in[0]);
    for (uint32_t at = 0; at < rows; at += ROWS_MAX) {
        uint32_t n = rows - at < ROWS_MAX ? rows - at : ROWS_MAX;
        uint8_t part[ROWS_MAX * NODE_RELAY_SHARDS_MAX];
        memcpy(part, coefficients + (size_t)at * sources, (size_t)n * sources);
        memcpy(to, out + at, n * sizeof to[0]);
        ec_init_tables((int)sources, (int)n, part, tables);
        ec_encode_data((int)bytes, (int)sources, (int)n, tables, in, to);
    }
    free(tables);
    return true;
}

/* All rows: the first `needed` are the identity, so data shards are the content itself. */
static uint8_t *matrix(const struct node_relay_plan *plan)
{
    uint8_t *m = malloc((size_t)plan->count * plan->needed);
    if (m != NULL)
        gf_gen_cauchy1_matrix(m, plan->count, plan->needed);
    return m;
}

bool relay_parity(const struct node_relay_plan *plan, uint8_t *const *data, uint32_t first,
                  uint32_t rows, uint8_t *const *out)
{
    uint8_t *m = matrix(plan);
    bool ok = m != NULL && multiply(node_relay_shard_bytes(plan), plan->needed, rows,
                                    m + (size_t)(plan->needed + first) * plan->needed, data, out);
    free(m);
    return ok;
}

/* The product of x + y over the data shards' indices y, divided by that over index[needed].  Both
 * leave out y = x. */
static uint8_t weight(const struct node_relay_plan *plan, const uint8_t *index, uint8_t x)
{
    uint8_t over = 1, under = 1;
    for (uint8_t y = 0; y < plan->needed; y++) {
        over = x == y ? over : gf_mul(over, x ^ y);
        under = x == index[y] ? under : gf_mul(under, x ^ index[y]);
    }
    return gf_mul(over, gf_inv(under));
}

/* With the Cauchy rows 1 / (x + y), shard x times the first product of weight() is the value at x
 * of one polynomial of degree below `needed`.  So Lagrange's formula gives the coefficients, in
 * quadratic time where inverting the matrix takes cubic time. */
bool relay_recover(const struct node_relay_plan *plan, const uint8_t *index, uint8_t *const *have,
                   const uint8_t *lost, uint32_t lost_count, uint8_t *const *out)
{
    const size_t k = plan->needed;
    uint8_t weights[NODE_RELAY_SHARDS_MAX], *rows = malloc(k * k);
    if (rows == NULL)
        return false;
    for (size_t j = 0; j < k; j++)
        weights[j] = weight(plan, index, index[j]);
    for (size_t i = 0; i < lost_count; i++) {
        const uint8_t own = weight(plan, index, lost[i]);
        for (size_t j = 0; j < k; j++)
            rows[i * k + j] = gf_mul(weights[j], gf_inv(gf_mul(own, lost[i] ^ index[j])));
    }
    const bool ok =
        multiply(node_relay_shard_bytes(plan), plan->needed, lost_count, rows, have, out);
    free(rows);
    return ok;
}

/* ---- the leader's part */

bool node_relay_split(const struct node_relay_plan *plan, struct td_bytes content,
                      uint8_t *const *frames, struct td_hash *root)
{
    const uint32_t bytes = node_relay_shard_bytes(plan);
    const size_t shard_at = NODE_RELAY_HEAD_BYTES + branch_bytes(plan);
    uint8_t *shard[NODE_RELAY_SHARDS_MAX];
    struct relay_tree t = {.width = 1u << relay_depth(plan->count)};
    TD_ASSERT(content.len == plan->bytes && plan->needed >= 2u && plan->needed <= plan->count);
    for (uint32_t i = 0; i < plan->count; i++)
        shard[i] = frames[i] + shard_at;
    for (size_t i = 0, at = 0; i < plan->needed; i++, at += bytes) {
        size_t n = at >= content.len ? 0 : content.len - at < bytes ? content.len - at : bytes;
        if (n > 0)
            memcpy(shard[i], content.ptr + at, n);
        memset(shard[i] + n, 0, bytes - n);
    }
    if (!relay_parity(plan, shard, 0, (uint32_t)plan->count - plan->needed, shard + plan->needed))
        return false;
    for (uint32_t i = 0; i < plan->count; i++)
        relay_leaf(&t.node[t.width + i], td_bytes_of(shard[i], bytes));
    relay_tree_close(&t, plan->count);
    *root = t.node[1];
    const struct td_sig none = {{0}};
    for (uint32_t i = 0; i < plan->count; i++) {
        relay_frame_head(frames[i], plan, i, root, &none);
        relay_tree_branch(&t, i, frames[i] + NODE_RELAY_HEAD_BYTES);
    }
    return true;
}

void node_relay_seal(const struct node_relay_plan *plan, uint8_t *const *frames,
                     const struct td_sig *sig)
{
    for (uint32_t i = 0; i < plan->count; i++)
        memcpy(frames[i] + SIGNATURE_AT, sig->b, sizeof sig->b);
}
