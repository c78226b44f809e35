#define _POSIX_C_SOURCE 200809L
#include "cli/era/signatures.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "chain/batch/evictions.h"
#include "common/exit_codes.h"
#include "l1/calls/entries.h"
#include "l1/era/database.h"
#include "l1/session/when.h"
#include "node/signer/home.h"
#include "node/signer/protocol.h"

#define SIGNATURE_LETTERS (2u + 2u * TD_SIG_BYTES)
#define FILE_BYTES_MAX ((size_t)1 << 20)
#define SIGNERS_MAX (2u * BFT_SIGNERS_MAX) /* of the newest set and the older one */

struct signature {
    struct td_addr signer;
    struct td_sig sig;
};

struct session {
    const struct node_era_command *c;
    struct td_secp *secp;
    struct node_l1_at l1;
    struct td_addr registry;
    struct node_l1_exit chain;
    struct node_l1_newest newest;
    struct bft_set older; /* whose members may sign too; none for a restart */
    struct node_signer_request request;
    struct td_hash digest;
    uint32_t count;
    struct signature signatures[SIGNERS_MAX]; /* ascending by signer */
};

#define FAIL(s, code, ...) node_cli_fail((s)->c->cli, (s)->c->err, code, __VA_ARGS__)

/* ---- what is to be signed */

static int l1_failed(const struct session *s)
{
    return FAIL(s, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(s->l1.rpc));
}

static int read_l1(struct session *s)
{
    const struct td_addr *chain = &s->c->genesis->contract;
    enum td_error err = l1_rpc_head(s->l1.rpc, L1_LATEST, &s->l1.head);
    if (err == TD_OK)
        err = node_l1_read_exit(&s->l1, chain, &s->chain);
    if (err == TD_E_NOTFOUND)
        return FAIL(s, NODE_EXIT_CHECK_FAILED,
                    "the chain's contracts are not on L1, or are those of release 0.1\n"
                    "See `tandem l1 status` and `tandem l1 upgrade`");
    if (err == TD_OK)
        err = node_l1_view(&s->l1, chain, abi_chain_registry(&s->registry));
    if (err == TD_OK)
        err = node_l1_read_newest(&s->l1, &s->registry, &s->newest);
    return err == TD_OK ? NODE_EXIT_OK : l1_failed(s);
}

static int about_absence(struct session *s, const struct td_addr *validator)
{
    const struct bft_chain_id id = node_genesis_id(s->c->genesis);
    char name[TD_ADDR_TEXT_BYTES];
    uint64_t older;
    td_addr_print(name, validator);
    if (bft_set_find(&s->newest.set, validator) == BFT_NO_SIGNER)
        return FAIL(s, NODE_EXIT_CHECK_FAILED, "%s is not in the newest set, number %" PRIu64, name,
                    s->newest.number);
    if (node_l1_view(&s->l1, &s->registry, abi_registry_older_set_u64(&older)) != TD_OK ||
        node_l1_read_set(&s->l1, &s->registry, older, 0, &s->older) != TD_OK)
        return l1_failed(s);
    s->request = (struct node_signer_request){.kind = NODE_SIGNER_ABSENT,
                                              .era = s->chain.era,
                                              .set = s->newest.number,
                                              .validator = *validator};
    bft_digest_absent(&s->digest, &id, s->chain.era, s->newest.number, validator);
    return NODE_EXIT_OK;
}

/* A signature for a chain that runs could be used after a later halt, unless a batch is proven. */
static int about_restart(struct session *s)
{
    const struct bft_chain_id id = node_genesis_id(s->c->genesis);
    char when[NODE_ERA_WHEN_BYTES];
    if (!s->chain.closed && s->l1.head.time < s->chain.halted_at)
        return FAIL(s, NODE_EXIT_CHECK_FAILED,
                    "the chain does not count as halted before %s\n"
                    "Run this again then, unless a batch has been proven",
                    node_era_when(when, s->chain.halted_at, s->l1.head.time));
    if (s->chain.overdue_at != 0 && s->l1.head.time >= s->chain.overdue_at)
        return FAIL(s, NODE_EXIT_CHECK_FAILED,
                    "a request is overdue, and no era can start before it is consumed\n"
                    "Run `tandem escape` first");
    s->request = (struct node_signer_request){.kind = NODE_SIGNER_START_ERA,
                                              .era = s->chain.era + 1u,
                                              .batch_hash = s->chain.proven_hash};
    bft_digest_start_era(&s->digest, &id, s->request.era, &s->request.batch_hash);
    return NODE_EXIT_OK;
}

/* Zeroed if there is none. */
static int read_last_proven(const struct session *s, struct node_l1_committed *out)
{
    memset(out, 0, sizeof *out);
    if (s->chain.status.proven == 0 ||
        node_l1_committed_read(&s->l1, &s->c->genesis->params, s->chain.status.proven - 1u, out) ==
            TD_OK)
        return NODE_EXIT_OK;
    return l1_failed(s);
}

static bool may_sign(const struct session *s, const struct td_addr *signer)
{
    return bft_set_find(&s->newest.set, signer) != BFT_NO_SIGNER ||
           bft_set_find(&s->older, signer) != BFT_NO_SIGNER;
}

/* ---- signing */

static int sign_here(const struct session *s, const struct node_key_file *file, struct td_sig *out)
{
    struct node_password password;
    struct td_secp_key key;
    uint8_t secret[NODE_SECRET_BYTES] = {0};
    int code = node_home_password(s->c->cli, s->c->err, NULL, false, &password);
    if (code == NODE_EXIT_OK)
        code = node_home_unlock(s->c->cli, s->c->err, file, &password, secret);
    node_password_wipe(&password);
    if (code == NODE_EXIT_OK && (td_secp_key_init(s->secp, &key, secret) != TD_OK ||
                                 td_secp_sign(s->secp, &key, &s->digest, out) != TD_OK))
        code = FAIL(s, NODE_EXIT_INTERNAL, "%s: cannot sign", file->path);
    td_secret_wipe(secret, sizeof secret);
    td_secp_key_reset(&key);
    return code;
}

static int sign(const struct session *s)
{
    char signer[TD_ADDR_TEXT_BYTES], text[SIGNATURE_LETTERS + 1u];
    struct node_key_file file;
    struct td_sig sig;
    int code = node_signer_key(s->c->cli, s->c->err, &file);
    if (code != NODE_EXIT_OK)
        return code;
    td_addr_print(signer, &file.addr);
    if (!may_sign(s, &file.addr))
        return FAIL(s, NODE_EXIT_CHECK_FAILED,
                    "this home's key %s is not in the newest set, number %" PRIu64
                    "\n`tandem validator info` says what it waits for",
                    signer, s->newest.number);
    code = node_signer_is_remote(s->c->cli)
               ? node_signer_sign(s->c->cli, s->c->err, &s->request, &sig)
               : sign_here(s, &file, &sig);
    if (code != NODE_EXIT_OK ||
        td_hex_encode(text, sizeof text, TD_HEX_PREFIXED, sig.b, sizeof sig.b) != TD_OK)
        return code;
    const struct td_bytes line[] = {td_bytes_of_text(text), td_bytes_of_text("\n")};
    if (s->c->file != NULL && td_file_replace(s->c->file, 0644, line, 2) != 0)
        return FAIL(s, NODE_EXIT_CANT_CREATE, "%s: %s", s->c->file, strerror(errno));
    if (s->c->cli->json)
        (void)fprintf(s->c->out, "{\"signer\":\"%s\",\"signature\":\"%s\"}\n", signer, text);
    else
        (void)fprintf(s->c->out, "%s\n", text);
    return NODE_EXIT_OK;
}

static int sign_absence(struct session *s, const struct td_addr *validator)
{
    char archive[NODE_PATH_BYTES];
    const int code = sign(s);
    if (code != NODE_EXIT_OK)
        return code;
    node_home_archive_path(archive, s->c->cli);
    if (node_evictions_order(archive, validator) != 0)
        return FAIL(s, NODE_EXIT_CANT_CREATE, "%s: %s", archive, strerror(errno));
    (void)fputs("A running node of this home now sends this signature to the other validators.\n"
                "If the chain has halted, collect the signatures for `tandem validator evict "
                "--send`.\n",
                s->c->err);
    return NODE_EXIT_OK;
}

static int tell_loss(const struct session *s)
{
    const struct abi_status *l1 = &s->chain.status;
    char path[NODE_PATH_BYTES];
    struct node_l1_committed last;
    struct store_error ignored;
    struct node_era_tip tip;
    FILE *to = s->c->err;
    const int code = read_last_proven(s, &last);
    if (code != NODE_EXIT_OK)
        return code;
    const uint64_t height = last.batch.closed.last_block;
    (void)fprintf(to,
                  "Era %" PRIu64 " continues the chain after block %" PRIu64
                  ", the last one proven on L1,\nwith the %" PRIu32 " validators of set %" PRIu64
                  ".\nEvery later block is LOST, although it was final:\n",
                  s->request.era, height, s->newest.set.count, s->newest.number);
    node_cli_path(path, s->c->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    if (node_era_tip_read(&tip, s->c->genesis, path, &ignored) == TD_OK)
        (void)fprintf(to, "  %" PRIu64 " blocks that this node holds; others may hold more\n",
                      tip.final > height ? tip.final - height : 0);
    (void)fprintf(to, "  %" PRIu64 " batches that are committed on L1%s\n",
                  l1->committed - l1->proven,
                  l1->committed > l1->proven ? "; proving them first saves their blocks" : "");
    (void)fputs("Their transactions return to the pool, and may run in another order or not at "
                "all.\nRequests from L1 are not lost.\n",
                to);
    return NODE_EXIT_OK;
}

static int sign_restart(struct session *s)
{
    char answer[8] = "";
    const int code = tell_loss(s);
    if (code != NODE_EXIT_OK || s->c->yes)
        return code == NODE_EXIT_OK ? sign(s) : code;
    if (!isatty(STDIN_FILENO))
        return FAIL(s, NODE_EXIT_CHECK_FAILED, "nothing was signed; --yes accepts this");
    (void)fputs("Type yes to sign: ", s->c->err);
    if (fgets(answer, sizeof answer, stdin) == NULL || strcmp(answer, "yes\n") != 0)
        return FAIL(s, NODE_EXIT_CHECK_FAILED, "nothing was signed");
    return sign(s);
}

/* ---- collecting */

static void take(struct session *s, const struct td_sig *sig, const char *where)
{
    struct td_addr signer;
    uint32_t at = 0;
    if (td_secp_recover(s->secp, &signer, NULL, &s->digest, sig) != TD_OK ||
        !may_sign(s, &signer)) {
        node_cli_warn(s->c->cli, s->c->err,
                      "%.60s: no member's signature of this; if the set or the last proven batch "
                      "has changed, it must be made again",
                      where);
        return;
    }
    while (at < s->count && memcmp(&s->signatures[at].signer, &signer, sizeof signer) < 0)
        at++;
    if (at < s->count && td_addr_eq(&s->signatures[at].signer, &signer))
        return;
    memmove(&s->signatures[at + 1u], &s->signatures[at], (s->count++ - at) * sizeof *s->signatures);
    s->signatures[at] = (struct signature){signer, *sig};
}

/* Returns how many there are. */
static uint32_t take_text(struct session *s, const char *text, const char *where)
{
    uint32_t found = 0;
    for (; (text = strstr(text, "0x")) != NULL; text += 2) {
        struct td_sig sig;
        const size_t len = 2u + strspn(text + 2, "0123456789abcdefABCDEF");
        if (td_hex_decode_fixed(sig.b, sizeof sig.b, TD_HEX_PREFIXED, text, len) != TD_OK)
            continue;
        take(s, &sig, where);
        found++;
    }
    return found;
}

static int take_word(struct session *s, const char *word)
{
    size_t len;
    if (take_text(s, word, word) > 0)
        return NODE_EXIT_OK;
    char *text = (char *)(strcmp(word, "-") == 0 ? td_file_read_fd(0, FILE_BYTES_MAX, &len)
                                                 : td_file_read(word, FILE_BYTES_MAX, &len));
    if (text == NULL)
        return FAIL(s, NODE_EXIT_NO_INPUT,
                    "%.140s: %s\nExpected a file, or a signature: 0x and 128 hex digits", word,
                    strerror(errno));
    const uint32_t found = take_text(s, text, word);
    free(text);
    return found > 0 ? NODE_EXIT_OK : FAIL(s, NODE_EXIT_NO_INPUT, "%s holds no signature", word);
}

static struct bft_bitmap signers_in(const struct session *s, const struct bft_set *set)
{
    struct bft_bitmap signers = {{0}};
    for (uint32_t i = 0; i < s->count; i++) {
        const uint16_t member = bft_set_find(set, &s->signatures[i].signer);
        if (member != BFT_NO_SIGNER)
            bft_bitmap_add(&signers, member);
    }
    return signers;
}

/* Fills out[s->count]. */
static int collect(struct session *s, struct td_sig out[SIGNERS_MAX])
{
    const struct bft_set *set = &s->newest.set;
    for (size_t i = 0; i < s->c->word_count; i++) {
        const int code = take_word(s, s->c->words[i]);
        if (code != NODE_EXIT_OK)
            return code;
    }
    for (uint32_t i = 0; i < s->count; i++)
        out[i] = s->signatures[i].sig;
    const struct bft_bitmap signers = signers_in(s, set);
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
    return NODE_EXIT_OK;
}

static int call_evict(struct session *s, const struct td_addr *validator, struct td_writer *w)
{
    struct td_sig sigs[SIGNERS_MAX];
    char when[NODE_ERA_WHEN_BYTES];
    const int code = collect(s, sigs);
    const struct bft_bitmap signers = signers_in(s, &s->newest.set);
    const struct bft_bitmap elders = signers_in(s, &s->older);
    const uint64_t weight = bft_set_weight(&s->newest.set, &signers);
    const uint64_t older_weight = bft_set_weight(&s->older, &elders);
    node_l1_put_evict(w, validator, sigs, code == NODE_EXIT_OK ? s->count : 0);
    if (code != NODE_EXIT_OK || weight >= s->newest.set.quorum)
        return code;
    if (s->l1.head.time < s->chain.halted_at)
        return FAIL(s, NODE_EXIT_CHECK_FAILED,
                    "too few signatures\nWithout a proof until %s, more than half will do",
                    node_era_when(when, s->chain.halted_at, s->l1.head.time));
    if (2u * weight <= s->newest.set.total || 2u * older_weight <= s->older.total)
        return FAIL(s, NODE_EXIT_CHECK_FAILED,
                    "too few signatures\nOn a halted chain they need more than half of the newest "
                    "set, and of the older one, where they have %" PRIu64 " of %" PRIu64,
                    older_weight, s->older.total);
    return NODE_EXIT_OK;
}

static int call_start_era(struct session *s, struct td_writer *w)
{
    struct td_sig sigs[SIGNERS_MAX];
    struct node_l1_committed last;
    int code = collect(s, sigs);
    const struct bft_bitmap signers = signers_in(s, &s->newest.set);
    if (code == NODE_EXIT_OK && bft_set_weight(&s->newest.set, &signers) < s->newest.set.quorum)
        code = FAIL(s, NODE_EXIT_CHECK_FAILED,
                    "too few signatures\nMembers who are gone can be evicted first: `tandem "
                    "validator evict`");
    if (code == NODE_EXIT_OK)
        code = read_last_proven(s, &last);
    if (code == NODE_EXIT_OK)
        node_l1_put_start_era(w, &last.batch, &signers, sigs);
    return code;
}

/* ---- the four commands */

/* `validator` NULL: a restart.  `call` NULL: sign. */
static int run_session(struct session *s, const struct td_addr *validator,
                       struct node_era_call *call)
{
    struct td_writer w;
    int code = read_l1(s);
    if (code == NODE_EXIT_OK)
        code = validator != NULL ? about_absence(s, validator) : about_restart(s);
    if (code != NODE_EXIT_OK)
        return code;
    if (call == NULL)
        return validator != NULL ? sign_absence(s, validator) : sign_restart(s);
    td_writer_init(&w, call->data, sizeof call->data);
    code = validator != NULL ? call_evict(s, validator, &w) : call_start_era(s, &w);
    call->to = validator != NULL ? s->registry : s->c->genesis->contract;
    call->len = w.len;
    return code;
}

static int run(const struct node_era_command *c, const struct td_addr *validator,
               struct node_era_call *call)
{
    struct session *s = calloc(1, sizeof *s);
    struct td_secp *secp = td_secp_new();
    int code = NODE_EXIT_INTERNAL;
    if (s != NULL && secp != NULL) {
        s->c = c;
        s->secp = secp;
        s->l1.rpc = c->rpc;
        code = run_session(s, validator, call);
    } else {
        (void)node_cli_fail(c->cli, c->err, code, "out of memory");
    }
    td_secp_free(secp);
    free(s);
    return code;
}

int node_era_sign_absent(const struct node_era_command *c, const struct td_addr *validator)
{
    return run(c, validator, NULL);
}

int node_era_sign_restart(const struct node_era_command *c)
{
    return run(c, NULL, NULL);
}

int node_era_collect_absent(const struct node_era_command *c, const struct td_addr *validator,
                            struct node_era_call *out)
{
    return run(c, validator, out);
}

int node_era_collect_restart(const struct node_era_command *c, struct node_era_call *out)
{
    return run(c, NULL, out);
}
