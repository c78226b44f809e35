#include "services/attest/attester.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/mem.h"
#include "base/host/secp.h"
#include "base/host/secret.h"
#include "chain/batch/runs.h"
#include "common/codes.h"
#include "common/http/service.h"
#include "executor/run.h"
#include "home/notify.h"

#define KEY_LIFE_NS (UINT64_C(15) * 24 * 3600 * 1000000000)
#define TICK_MS 60000u
#define WORD 32u
/* A run of one block may exceed NODE_RUN_BYTES. */
#define REQUEST_BYTES_MAX (2u * NODE_RUN_BYTES)
#define CONNECTIONS_MAX 512u

struct node_attester {
    struct node_attester_config config;
    struct td_secp *secp;
    struct td_secp_key key;
    struct td_addr address;
    uint8_t token_key[32];
    struct td_clock clock;
    uint64_t key_made_ns;
    struct td_arena memory; /* of one block */
};

static void make_key(struct node_attester *a)
{
    char text[TD_ADDR_TEXT_BYTES];
    struct td_secp_pub pub;
    td_secp_key_new(a->secp, &a->key);
    td_secp_key_pub(a->secp, &pub, &a->key);
    td_secp_pub_addr(a->secp, &a->address, &pub);
    td_secret_random(a->token_key, sizeof a->token_key);
    a->key_made_ns = td_clock_mono_ns(&a->clock);
    td_addr_print(text, &a->address);
    TD_LOG(a->config.log, TD_LOG_INFO, "attest", "new key", TD_LOG_STR("address", text),
           TD_LOG_STR("platform", a->config.software != NULL ? "software" : "TDX"));
}

struct node_attester *node_attester_new(const struct node_attester_config *config)
{
    struct node_attester *a = calloc(1, sizeof *a);
    if (a == NULL)
        return NULL;
    a->config = *config;
    a->clock = config->clock != NULL ? *config->clock : td_clock_system();
    a->secp = td_secp_new();
    if (a->secp == NULL || td_mem_arena_new(&a->memory, EXEC_BLOCK_ARENA_BYTES) != TD_OK) {
        td_secp_free(a->secp);
        free(a);
        return NULL;
    }
    make_key(a);
    return a;
}

void node_attester_free(struct node_attester *a)
{
    if (a == NULL)
        return;
    td_mem_arena_free(&a->memory);
    td_secp_free(a->secp);
    td_secret_wipe(a, sizeof *a);
    free(a);
}

void node_attester_renew_key(struct node_attester *a)
{
    if (td_clock_mono_ns(&a->clock) - a->key_made_ns >= KEY_LIFE_NS)
        make_key(a);
}

static bool refuse(char why[NODE_QUOTE_WHY_BYTES], const char *text)
{
    (void)snprintf(why, NODE_QUOTE_WHY_BYTES, "%s", text);
    return false;
}

/* ---- quotes */

enum td_error node_attester_quote(const struct node_attester *a, struct node_quote *out,
                                  const struct td_addr *factor, const struct td_hash *block,
                                  char why[NODE_QUOTE_WHY_BYTES])
{
    uint8_t words[3][WORD] = {{0}}, data[NODE_QUOTE_DATA_BYTES] = {0};
    struct td_hash hash;
    memcpy(words[0] + WORD - TD_ADDR_BYTES, a->address.b, TD_ADDR_BYTES);
    memcpy(words[1] + WORD - TD_ADDR_BYTES, factor->b, TD_ADDR_BYTES);
    memcpy(words[2], block->b, WORD);
    td_keccak256(&hash, words, sizeof words);
    memcpy(data, hash.b, sizeof hash.b);
    if (a->config.software == NULL)
        return node_quote_tsm(out, a->config.tsm, data, why);
    return node_quote_software(out, data) || refuse(why, "out of memory") ? TD_OK : TD_E_NOMEM;
}

static bool answer_quote(const struct node_attester *a, struct td_writer *answer,
                         struct td_reader *in, char why[NODE_QUOTE_WHY_BYTES])
{
    struct node_quote quote;
    struct td_addr factor;
    struct td_hash block;
    td_get_addr(in, &factor);
    td_get_hash(in, &block);
    if (td_reader_finish(in) != TD_OK)
        return refuse(why, "a request for a quote has 53 bytes");
    if (node_attester_quote(a, &quote, &factor, &block, why) != TD_OK)
        return false;
    td_put_bytes(answer, a->address.b, TD_ADDR_BYTES);
    td_put_bytes(answer, quote.bytes, quote.len);
    return true;
}

/* ---- runs */

struct run {
    struct node_closed batch;
    struct td_hash inbox_acc, token;
    uint32_t *words; /* malloc'ed, for their alignment */
    size_t word_count;
};

/* Keccak has no length extension, so hashing key and message is a MAC. */
static struct td_hash token_of(const struct node_attester *a, const struct td_hash *chain,
                               const struct td_hash *point)
{
    struct td_keccak k;
    struct td_hash token;
    td_keccak_init(&k);
    td_keccak_update(&k, a->token_key, sizeof a->token_key);
    td_keccak_update(&k, chain->b, sizeof chain->b);
    td_keccak_update(&k, point->b, sizeof point->b);
    td_keccak_final(&k, &token);
    return token;
}

/* exec_point_digest after a batch. */
static struct td_hash point_after(const struct node_closed *batch, const struct td_hash *hash)
{
    struct td_hash parts[2] = {batch->post_state}, point;
    struct exec_batch next;
    node_closed_next(&next, batch, hash);
    exec_batch_digest(&parts[1], &next);
    td_keccak256(&point, parts, sizeof parts);
    return point;
}

static bool put_signature(const struct node_attester *a, struct td_writer *answer,
                          const struct td_hash *chain, const struct td_hash *batch_hash)
{
    static const char TAG[] = "TandemTee1";
    struct td_keccak k;
    struct td_hash digest;
    struct td_sig sig;
    td_keccak_init(&k);
    td_keccak_update(&k, TAG, sizeof TAG - 1u);
    td_keccak_update(&k, chain->b, sizeof chain->b);
    td_keccak_update(&k, batch_hash->b, sizeof batch_hash->b);
    td_keccak_final(&k, &digest);
    if (td_secp_sign(a->secp, &a->key, &digest, &sig) != TD_OK)
        return false;
    td_put_bytes(answer, a->address.b, TD_ADDR_BYTES);
    td_put_bytes(answer, sig.b, sizeof sig.b);
    return true;
}

static bool execute(struct node_attester *a, struct td_writer *answer, const struct run *run,
                    char why[NODE_QUOTE_WHY_BYTES])
{
    struct exec_run_start start;
    struct exec_statement s;
    struct td_hash chain, allowed, hash;
    size_t start_words;
    if (exec_run_get_start(&start, &start_words, run->words, run->word_count) != TD_OK)
        return refuse(why, "this is no run of this release");
    exec_chain_digest(&chain, &start.chain);
    exec_chain_digest(&allowed, a->config.software != NULL ? a->config.software : &start.chain);
    if (!td_hash_eq(&chain, &allowed))
        return refuse(why, "the software platform serves only the development chain of its home");
    exec_point_digest(&s.before, &start.cursor, &start.batch);
    const struct td_hash wanted = token_of(a, &chain, &s.before);
    if (start.batch.open && !td_secret_eq(&wanted, &run->token, sizeof wanted))
        return refuse(why, "the blocks of the batch before this run were not executed here");
    if (exec_run(&s, run->words, run->word_count, &a->memory) != TD_OK)
        return refuse(why, "the run does not execute");
    node_closed_hash(&hash, &run->batch, &start.chain, &run->inbox_acc);
    const struct td_hash end = point_after(&run->batch, &hash),
                         token = token_of(a, &chain, &s.after);
    if (!td_hash_eq(&end, &s.after)) {
        td_put_hash(answer, &token);
        return true;
    }
    if (!put_signature(a, answer, &chain, &hash))
        return refuse(why, "signing failed");
    TD_LOG(a->config.log, TD_LOG_INFO, "attest", "batch attested",
           TD_LOG_U64("chain", start.chain.chain_id), TD_LOG_U64("batch", run->batch.number));
    return true;
}

static bool answer_run(struct node_attester *a, struct td_writer *answer, struct td_reader *in,
                       size_t request_bytes, char why[NODE_QUOTE_WHY_BYTES])
{
    struct run run;
    const struct td_bytes batch = td_get_view(in, NODE_CLOSED_BYTES_MAX);
    td_get_hash(in, &run.inbox_acc);
    td_get_hash(in, &run.token);
    if (in->err != TD_OK || node_closed_decode(&run.batch, batch) != TD_OK)
        return refuse(why,
                      "the request does not begin with a batch of protocol version 2 or later");
    const struct td_bytes words = td_get_view(in, request_bytes - NODE_ATTEST_RUN_HEAD_BYTES);
    if (words.len == 0 || words.len % sizeof *run.words != 0)
        return refuse(why, "a run is whole words");
    run.word_count = words.len / sizeof *run.words;
    run.words = malloc(words.len);
    if (run.words == NULL)
        return refuse(why, "out of memory");
    memcpy(run.words, words.ptr, words.len);
    const bool done = execute(a, answer, &run, why);
    free(run.words);
    return done;
}

bool node_attester_answer(struct node_attester *a, struct td_writer *answer,
                          struct td_bytes request, char why[NODE_QUOTE_WHY_BYTES])
{
    struct td_reader in;
    td_reader_init(&in, request.ptr, request.len);
    const uint8_t kind = td_get_u8(&in);
    if (kind == NODE_ATTEST_QUOTE)
        return answer_quote(a, answer, &in, why);
    if (kind == NODE_ATTEST_RUN)
        return answer_run(a, answer, &in, request.len, why);
    if (kind != NODE_ATTEST_KEY || request.len != 1)
        return refuse(why, "this is `tandem attest`: name it in a node's tee.attester");
    td_put_bytes(answer, a->address.b, TD_ADDR_BYTES);
    return true;
}

/* ---- serving */

static void on_request(void *ctx, struct node_http_request *q, enum node_http_kind kind,
                       const char *path, struct td_bytes body)
{
    struct node_attester *a = ctx;
    uint8_t room[NODE_ATTEST_ANSWER_BYTES];
    char why[NODE_QUOTE_WHY_BYTES];
    struct td_writer answer;
    (void)path;
    td_writer_init(&answer, room, sizeof room);
    if (node_attester_answer(a, &answer, body, why)) {
        node_http_reply(q, 200, "application/octet-stream", td_bytes_of(room, answer.len));
        return;
    }
    const struct td_log_field field = TD_LOG_STR("why", why);
    if (kind == NODE_HTTP_POST)
        td_log_put(a->config.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                         .mod = "attest",
                                                         .msg = "a request is refused",
                                                         .code = NODE_T_TEE_REFUSED,
                                                         .fields = &field,
                                                         .field_count = 1});
    node_http_reply(q, 400, "text/plain", td_bytes_of_text(why));
}

static uint32_t on_tick(void *ctx)
{
    node_notify_alive();
    node_attester_renew_key(ctx);
    return TICK_MS;
}

enum td_error node_attester_serve(struct node_attester *a, const char *host, uint16_t port,
                                  char why[160])
{
    const struct node_http_service service = {.http = {.host = host,
                                                       .port = port,
                                                       .max_conns = CONNECTIONS_MAX,
                                                       .max_body_bytes = REQUEST_BYTES_MAX,
                                                       .log = a->config.log,
                                                       .ctx = a,
                                                       .request = on_request},
                                              .name = "attest",
                                              .listening = node_notify_ready,
                                              .tick = on_tick};
    const enum td_error err = node_http_serve(&service, why);
    if (err == TD_OK)
        node_notify_stopping();
    return err;
}
