#define _POSIX_C_SOURCE 200809L
#include "cli/era/signatures.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "node/signer/home.h"

#define DAY_S UINT64_C(86400)
#define WORD_BYTES ((size_t)ERA_BATCHES_MAX * (ERA_DEADLINES + 1u) * (3u + 2u * TD_SIG_BYTES))
#define FILE_BYTES_MAX ((size_t)1 << 20)

/* ---- what is to be signed */

int era_l1_failed(const struct era_session *s)
{
    return ERA_FAIL(s, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(s->l1.rpc));
}

int era_read_l1(struct era_session *s)
{
    const struct td_addr *chain = &s->c->genesis->contract;
    enum td_error err = l1_rpc_head(s->l1.rpc, L1_LATEST, &s->l1.head);
    if (err == TD_OK)
        err = node_l1_read_exit(&s->l1, chain, &s->chain);
    if (node_l1_lacks_eras(err))
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED, NODE_L1_NO_ERAS_TEXT);
    if (err == TD_OK)
        err = node_l1_view(&s->l1, chain, abi_chain_registry(&s->registry));
    if (err == TD_OK)
        err = node_l1_read_newest(&s->l1, &s->registry, &s->newest);
    return err == TD_OK ? NODE_EXIT_OK : era_l1_failed(s);
}

static bool may_sign(const struct era_session *s, const struct td_addr *signer)
{
    return bft_set_find(&s->newest.set, signer) != BFT_NO_SIGNER ||
           bft_set_find(&s->older, signer) != BFT_NO_SIGNER;
}

static uint32_t deadline_count(const struct era_session *s)
{
    return s->request.kind == NODE_SIGNER_RESTART || s->request.kind == NODE_SIGNER_ENDORSE
               ? ERA_DEADLINES
               : 1u;
}

/* Gives the request one of its deadlines, and returns its digest. */
static struct td_hash use_deadline(struct era_session *s, uint32_t index)
{
    const struct bft_chain_id id = node_genesis_id(s->c->genesis);
    struct td_hash digest;
    s->request.deadline_s = (s->l1.head.time / DAY_S + 1u + index) * DAY_S;
    node_signer_l1_digest(&digest, &id, &s->request);
    return digest;
}

/* ---- signing */

int era_confirm(const struct era_session *s)
{
    char answer[8] = "";
    if (s->c->yes)
        return NODE_EXIT_OK;
    if (!isatty(STDIN_FILENO))
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED, "nothing was signed; --yes accepts this");
    (void)fputs("Type yes to sign: ", s->c->err);
    if (fgets(answer, sizeof answer, stdin) == NULL || strcmp(answer, "yes\n") != 0)
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED, "nothing was signed");
    return NODE_EXIT_OK;
}

int era_unlock(struct era_session *s)
{
    char signer[TD_ADDR_TEXT_BYTES];
    struct node_key_file file;
    const int code = node_signer_key(s->c->cli, s->c->err, &file);
    if (code != NODE_EXIT_OK)
        return code;
    td_addr_print(signer, &file.addr);
    if (!may_sign(s, &file.addr))
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                        "this home's key %s is not in the newest set, number %" PRIu64
                        "\n`tandem validator info` says what it waits for",
                        signer, s->newest.number);
    s->signer = file.addr;
    return node_signer_is_remote(s->c->cli)
               ? NODE_EXIT_OK
               : node_home_signer_open(s->c->cli, s->c->err, &file, &s->key);
}

static int sign_once(struct era_session *s, const struct td_hash *digest, struct td_sig *out)
{
    static const uint8_t NO_NODE[P2P_NOISE_KEY_BYTES];
    struct store_error error;
    struct node_signer_answer answer = {.kind = NODE_SIGNER_SIGNATURE};
    if (node_signer_is_remote(s->c->cli))
        return node_signer_sign(s->c->cli, s->c->err, &s->request, out);
    const enum td_error err =
        s->keeper != NULL ? node_keeper_decide(s->keeper, &answer, &s->request, NO_NODE, 0, &error)
                          : td_secp_sign(s->secp, &s->key, digest, &answer.signature);
    *out = answer.signature;
    return err == TD_OK ? NODE_EXIT_OK
                        : ERA_FAIL(s, NODE_EXIT_IO, "%s",
                                   s->keeper != NULL ? error.text : td_secp_sign_error(&s->key));
}

static void append_hex(char word[WORD_BYTES], const uint8_t *bytes, size_t count)
{
    size_t len = strlen(word);
    if (len > 0)
        word[len++] = ',';
    const enum td_error encoded =
        td_hex_encode(word + len, WORD_BYTES - len, TD_HEX_PREFIXED, bytes, count);
    TD_ASSERT(encoded == TD_OK);
}

static int sign_deadlines(struct era_session *s, char word[WORD_BYTES])
{
    for (uint32_t i = 0; i < deadline_count(s); i++) {
        const struct td_hash digest = use_deadline(s, i);
        struct td_sig sig;
        const int code = sign_once(s, &digest, &sig);
        if (code != NODE_EXIT_OK)
            return code;
        append_hex(word, sig.b, sizeof sig.b);
    }
    return NODE_EXIT_OK;
}

int era_sign(struct era_session *s)
{
    char signer[TD_ADDR_TEXT_BYTES], text[WORD_BYTES] = "";
    int code = s->batch_count == 0 ? sign_deadlines(s, text) : NODE_EXIT_OK;
    for (uint32_t i = 0; i < s->batch_count && code == NODE_EXIT_OK; i++) {
        s->request.batch_hash = s->batches[i];
        append_hex(text, s->batches[i].b, TD_HASH_BYTES);
        code = sign_deadlines(s, text);
    }
    if (code != NODE_EXIT_OK)
        return code;
    td_addr_print(signer, &s->signer);
    const struct td_bytes line[] = {td_bytes_of_text(text), td_bytes_of_text("\n")};
    if (s->c->file != NULL && td_file_replace_shared(s->c->file, 0644, line, 2) != 0)
        return ERA_FAIL(s, NODE_EXIT_CANT_CREATE, "%s: %s", s->c->file, strerror(errno));
    if (s->c->cli->json)
        (void)fprintf(s->c->out, "{\"signer\":\"%s\",\"signature\":\"%s\"}\n", signer, text);
    else
        (void)fprintf(s->c->out, "%s\n", text);
    return NODE_EXIT_OK;
}

/* ---- collecting */

static void take_batch(struct era_session *s, const struct td_hash *hash)
{
    uint32_t at = 0;
    while (at < s->batch_count && !td_hash_eq(&s->batches[at], hash))
        at++;
    if (at == ERA_BATCHES_MAX)
        node_cli_warn(s->c->cli, s->c->err,
                      "a hash is ignored: the signatures name more than %u batches",
                      ERA_BATCHES_MAX);
    else if (at == s->batch_count)
        s->batches[s->batch_count++] = *hash;
}

/* Returns how many signatures there are. */
static uint32_t take_text(struct era_session *s, const char *text, size_t word)
{
    uint32_t found = 0;
    for (; (text = strstr(text, "0x")) != NULL; text += 2) {
        struct td_hash hash;
        struct td_sig sig;
        const size_t len = 2u + strspn(text + 2, "0123456789abcdefABCDEF");
        if (td_hex_decode_fixed(hash.b, sizeof hash.b, TD_HEX_PREFIXED, text, len) == TD_OK)
            take_batch(s, &hash);
        if (td_hex_decode_fixed(sig.b, sizeof sig.b, TD_HEX_PREFIXED, text, len) != TD_OK)
            continue;
        if (s->given_count < ERA_GIVEN_MAX)
            s->given[s->given_count++] = (struct era_given){sig, word};
        found++;
    }
    return found;
}

static int take_word(struct era_session *s, size_t index)
{
    const char *word = s->c->words[index];
    size_t len;
    if (take_text(s, word, index) > 0)
        return NODE_EXIT_OK;
    char *text = (char *)(strcmp(word, "-") == 0 ? td_file_read_fd(0, FILE_BYTES_MAX, &len)
                                                 : td_file_read(word, FILE_BYTES_MAX, &len));
    if (text == NULL)
        return ERA_FAIL(s, NODE_EXIT_NO_INPUT,
                        "%.140s: %s\nExpected a file, or a signature: 0x and 128 hex digits", word,
                        strerror(errno));
    const uint32_t found = take_text(s, text, index);
    free(text);
    return found > 0 ? NODE_EXIT_OK
                     : ERA_FAIL(s, NODE_EXIT_NO_INPUT, "%s holds no signature", word);
}

struct bft_bitmap era_signers_in(const struct era_session *s, const struct bft_set *set)
{
    struct bft_bitmap signers = {{0}};
    for (uint32_t i = 0; i < s->count; i++) {
        const uint16_t member = bft_set_find(set, &s->signers[i]);
        if (member != BFT_NO_SIGNER)
            bft_bitmap_add(&signers, member);
    }
    return signers;
}

static void insert(struct era_session *s, const struct td_addr *signer, const struct td_sig *sig)
{
    uint32_t at = 0;
    while (at < s->count && memcmp(&s->signers[at], signer, sizeof *signer) < 0)
        at++;
    if (at < s->count && td_addr_eq(&s->signers[at], signer))
        return;
    memmove(&s->signers[at + 1u], &s->signers[at], (s->count - at) * sizeof *signer);
    memmove(&s->sigs[at + 1u], &s->sigs[at], (s->count++ - at) * sizeof *sig);
    s->signers[at] = *signer;
    s->sigs[at] = *sig;
}

static void insert_matching(struct era_session *s, struct td_hash digest,
                            bool used[NODE_CLI_WORDS_MAX])
{
    struct td_addr signer;
    for (const struct era_given *g = s->given; g < s->given + s->given_count; g++) {
        if (td_secp_recover(s->secp, &signer, NULL, &digest, &g->sig) != TD_OK ||
            !may_sign(s, &signer))
            continue;
        insert(s, &signer, &g->sig);
        used[g->word] = true;
    }
}

/* Fills s->sigs for one deadline, and marks the words that have any.  Returns their weight. */
static uint64_t match(struct era_session *s, uint32_t deadline, bool used[NODE_CLI_WORDS_MAX])
{
    s->count = 0;
    insert_matching(s, use_deadline(s, deadline), used);
    if (s->request.set >= BFT_ABSENT_DATED) { /* yesterday's count too */
        s->request.set--;
        insert_matching(s, use_deadline(s, deadline), used);
        s->request.set++;
    }
    const struct bft_bitmap signers = era_signers_in(s, &s->newest.set);
    return bft_set_weight(&s->newest.set, &signers);
}

void era_collect(struct era_session *s)
{
    const struct bft_set *set = &s->newest.set;
    bool used[NODE_CLI_WORDS_MAX] = {false};
    /* Whoever signed a later deadline signed the earlier ones too, unless they have passed. */
    uint32_t deadline = deadline_count(s) - 1u;
    while (match(s, deadline, used) < set->quorum && deadline > 0)
        deadline--;
    for (size_t i = 0; i < s->c->word_count && deadline == 0; i++)
        if (!used[i])
            node_cli_warn(
                s->c->cli, s->c->err,
                "%.60s: no member's signature of this; if it has expired, or is for another "
                "set, batch or kind of restart, it must be made again",
                s->c->words[i]);
    const struct bft_bitmap signers = era_signers_in(s, set);
    for (uint32_t i = 0; i < set->count; i++) {
        char name[TD_ADDR_TEXT_BYTES];
        td_addr_print(name, &set->v[i].addr);
        (void)fprintf(s->c->out, "%s  weight %-6" PRIu64 " %s\n", name, set->v[i].stake,
                      bft_bitmap_has(&signers, i) ? "signed" : "-");
    }
    (void)fprintf(s->c->out,
                  "signed: %" PRIu64 " of %" PRIu64 " in set %" PRIu64 "; a quorum is %" PRIu64
                  "\n",
                  bft_set_weight(set, &signers), set->total, s->newest.number, set->quorum);
}

/* ---- sending */

static int try_call(struct era_session *s, const char **refusal, const char *what,
                    const struct td_addr *to)
{
    TD_ASSERT(s->call.err == TD_OK);
    const struct l1_call call = {.to = *to, .data = td_bytes_of(s->calldata, s->call.len)};
    td_writer_init(&s->call, s->calldata, sizeof s->calldata);
    return s->c->send(s->c->ctx, refusal, what, &call);
}

static int refused(const struct era_session *s, const char *what, const char *refusal)
{
    return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED, "L1 refuses %s: %s", what, refusal);
}

int era_send(struct era_session *s, const char *what, const struct td_addr *to)
{
    const char *refusal;
    const int code = try_call(s, &refusal, what, to);
    return refusal == NULL ? code : refused(s, what, refusal);
}

int era_send_quorum(struct era_session *s, const char *what,
                    int (*put)(struct era_session *s, const struct bft_bitmap *signers))
{
    for (;;) {
        const uint64_t set = s->newest.number;
        const char *refusal = NULL;
        era_collect(s);
        const struct bft_bitmap signers = era_signers_in(s, &s->newest.set);
        if (bft_set_weight(&s->newest.set, &signers) < s->newest.set.quorum)
            return ERA_FAIL(
                s, NODE_EXIT_CHECK_FAILED,
                "too few signatures\nMembers who are gone can be evicted first: `tandem "
                "validator evict`");
        int code = put(s, &signers);
        if (code == NODE_EXIT_OK)
            code = try_call(s, &refusal, what, &s->c->genesis->contract);
        if (code == NODE_EXIT_OK)
            code = era_read_l1(s);
        if (code != NODE_EXIT_OK || refusal == NULL)
            return code;
        if (s->newest.number == set)
            return refused(s, what, refusal);
    }
}

int era_run(const struct node_era_command *c, int (*run)(struct era_session *s))
{
    struct era_session *s = calloc(1, sizeof *s);
    if (s == NULL || (s->secp = td_secp_new()) == NULL) {
        free(s);
        return node_cli_fail(c->cli, c->err, NODE_EXIT_INTERNAL, "out of memory");
    }
    s->c = c;
    s->l1.rpc = c->rpc;
    td_writer_init(&s->call, s->calldata, sizeof s->calldata);
    int code = era_read_l1(s);
    for (size_t i = 0; i < c->word_count && code == NODE_EXIT_OK; i++)
        code = take_word(s, i);
    if (code == NODE_EXIT_OK)
        code = run(s);
    node_keeper_close(s->keeper);
    td_secp_key_reset(&s->key);
    td_secp_free(s->secp);
    free(s);
    return code;
}
