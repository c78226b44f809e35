#include "services/attest/client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chain/batch/runs.h"

static bool fail(struct node_attest_client *c, const char *why)
{
    (void)snprintf(c->why, sizeof c->why, "%s", why);
    for (char *at = c->why; *at != '\0'; at++)
        *at = *at >= ' ' && *at <= '~' ? *at : '?';
    return false;
}

static bool ask(struct node_attest_client *c, struct td_reader *answer, struct td_bytes request)
{
    if (node_http_post(&c->http, request) != TD_OK)
        return fail(c, c->http.why);
    td_reader_init(answer, c->http.body, c->http.body_len);
    return c->http.status == 200 || fail(c, c->http.body);
}

static bool is_whole(struct node_attest_client *c, struct td_reader *answer)
{
    return td_reader_finish(answer) == TD_OK || fail(c, "its answer is not an attester's");
}

bool node_attest_key(struct node_attest_client *c, struct td_addr *key)
{
    const uint8_t kind = NODE_ATTEST_KEY;
    struct td_reader answer = {0};
    if (!ask(c, &answer, td_bytes_of(&kind, 1)))
        return false;
    td_get_addr(&answer, key);
    return is_whole(c, &answer);
}

bool node_attest_quote(struct node_attest_client *c, struct td_addr *key, struct node_quote *quote,
                       const struct td_addr *factor, const struct td_hash *block)
{
    uint8_t request[1 + TD_ADDR_BYTES + TD_HASH_BYTES] = {NODE_ATTEST_QUOTE};
    struct node_quote_fields fields;
    struct td_reader answer = {0};
    memcpy(request + 1, factor->b, TD_ADDR_BYTES);
    memcpy(request + 1 + TD_ADDR_BYTES, block->b, TD_HASH_BYTES);
    if (!ask(c, &answer, td_bytes_of(request, sizeof request)))
        return false;
    td_get_addr(&answer, key);
    const struct td_bytes bytes = td_get_view(&answer, c->http.body_len - TD_ADDR_BYTES);
    if (answer.err != TD_OK || !node_quote_read(&fields, bytes) ||
        fields.checked_len > sizeof quote->bytes)
        return fail(c, "its answer is not a quote");
    TD_ASSERT(bytes.ptr != NULL);
    quote->len = fields.checked_len;
    memcpy(quote->bytes, bytes.ptr, quote->len);
    return true;
}

static bool send_run(struct node_attest_client *c, struct node_attestation *a,
                     const struct node_archive_batch *batch, struct td_bytes words)
{
    uint8_t closed[NODE_CLOSED_BYTES_MAX] = {0};
    const size_t len = NODE_ATTEST_RUN_HEAD_BYTES + words.len;
    uint8_t *request = malloc(len);
    struct td_reader answer = {0};
    struct td_writer w;
    if (request == NULL)
        return fail(c, "out of memory");
    node_closed_encode(closed, &batch->closed);
    td_writer_init(&w, request, len);
    td_put_u8(&w, NODE_ATTEST_RUN);
    td_put_bytes(&w, closed, sizeof closed);
    td_put_hash(&w, &batch->inbox_acc);
    td_put_hash(&w, &a->token);
    td_put_bytes(&w, words.ptr, words.len);
    const bool answered = ask(c, &answer, td_bytes_of(request, len));
    free(request);
    if (!answered)
        return false;
    a->done = c->http.body_len != TD_HASH_BYTES;
    if (!a->done) {
        td_get_hash(&answer, &a->token);
        return a->height <= batch->closed.last_block ||
               fail(c, "its execution does not end in this batch; tell the council");
    }
    td_get_addr(&answer, &a->key);
    td_get_bytes(&answer, a->sig.b, sizeof a->sig.b);
    return is_whole(c, &answer);
}

bool node_attest_step(struct node_attest_client *c, struct node_attestation *a, const char *archive,
                      const struct node_archive_batch *batch)
{
    const size_t length_bytes = sizeof(uint32_t); /* before a run's words */
    struct td_bytes run;
    if (!td_hash_eq(&a->batch_hash, &batch->hash))
        *a = (struct node_attestation){.batch_hash = batch->hash,
                                       .height = batch->closed.first_block};
    if (a->done)
        return true;
    const bool good =
        node_runs_next(&run, archive, &a->height, batch->closed.last_block) == TD_OK
            ? send_run(c, a, batch, td_bytes_of(run.ptr + length_bytes, run.len - length_bytes))
            : fail(c, "this node lacks the batch's witnesses; it needs tee.attester before "
                      "executing the blocks");
    free((void *)run.ptr);
    if (!good)
        *a = (struct node_attestation){.done = false};
    return good;
}
