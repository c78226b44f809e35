/* The commands of `tandem prover` about set-ups, and the wrap's key and proofs. */
#include <string.h>

#include "base/core/hex.h"
#include "base/host/mem.h"
#include "chain/genesis/commitment.h"
#include "chain/genesis/genesis.h"
#include "cli/prover/subcommands.h"
#include "common/exit_codes.h"
#include "home/l1_client.h"
#include "l1/calls/wrap.h"
#include "settlement/client/revert.h"

#define FORGEABLE "this is the development set-up, whose proofs anybody can forge"

static int need_setup(struct prover_command *c)
{
    char path[NODE_PATH_BYTES], cache[NODE_PATH_BYTES], text[NODE_SETUP_TEXT_BYTES];
    struct node_genesis genesis;
    struct node_genesis_error why;
    bool development = false;
    node_cli_home_path(path, &c->cli, "genesis.json");
    node_cli_home_path(cache, &c->cli, NODE_COMMITMENT_FILE);
    if (node_genesis_load_cached(&genesis, path, cache, &why) == TD_OK) {
        development = genesis.development;
        node_genesis_free(&genesis);
    }
    const enum td_error err = node_setup_need(&c->setup, &c->cli, c->setup_name, development, text);
    if (err == TD_E_NOTFOUND)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_NO_INPUT,
                             "%s\nFor tests there is --setup development", text);
    if (c->setup.ceremony == PLONK_DEVELOPMENT)
        node_cli_warn(&c->cli, c->err, FORGEABLE);
    return node_setup_exit(&c->cli, c->err, err, text);
}

int prover_need_wrap_key(struct prover_command *c, struct plonk_key *out)
{
    char text[NODE_SETUP_TEXT_BYTES];
    const int code = need_setup(c);
    return code != NODE_EXIT_OK
               ? code
               : node_setup_exit(&c->cli, c->err, node_setup_key(out, &c->setup, c->err, text),
                                 text);
}

int prover_wrap_keys(struct prover_command *c)
{
    char text[NODE_SETUP_TEXT_BYTES], digits[TD_HASH_TEXT_BYTES];
    struct plonk_key key = WRAP_STORED_KEYS.development;
    struct td_hash hash;
    int code = need_setup(c);
    if (code == NODE_EXIT_OK && c->setup.path[0] != '\0') {
        fputs("deriving the wrap's key from the set-up (minutes)\n", c->err);
        code = node_setup_exit(&c->cli, c->err, node_setup_derive_key(&key, &c->setup, NULL, text),
                               text);
    }
    if (code != NODE_EXIT_OK)
        return code;
    plonk_key_hash(&hash, &key);
    td_hash_print(digits, &hash);
    fprintf(c->out, "wrap      key      %s\n", digits);
    return c->file != NULL ? prover_write_new(&c->w, c->file, &key, sizeof key) : NODE_EXIT_OK;
}

/* ---- set-up files */

static int make_setup(struct prover_command *c, const char *path, const struct bls_work *work)
{
    const size_t len = plonk_setup_bytes(WRAP_LOG_ROWS);
    uint8_t *bytes = td_arena_get(work->arena, len, 1);
    node_cli_warn(&c->cli, c->err, FORGEABLE);
    TD_ASSERT(bytes != NULL);
    const bool written = plonk_setup_write(bytes, WRAP_LOG_ROWS, work);
    TD_ASSERT(written);
    return prover_write_new(&c->w, path, bytes, len);
}

static int check_setup(struct prover_command *c, const struct bls_work *work)
{
    char text[NODE_SETUP_TEXT_BYTES];
    struct plonk_setup powers;
    int code = need_setup(c);
    if (code == NODE_EXIT_OK && c->setup.path[0] == '\0')
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "name the file to check");
    if (code == NODE_EXIT_OK)
        code =
            node_setup_exit(&c->cli, c->err, node_setup_load(&powers, &c->setup, work, text), text);
    if (code != NODE_EXIT_OK)
        return code;
    fputs("its hash is right; checking the powers (minutes)\n", c->err);
    if (plonk_setup_check(&powers, work) != TD_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED,
                             "%s does not hold powers of its tau", c->setup.path);
    fprintf(c->out, "valid: 2^%u powers of %s\n", WRAP_LOG_ROWS,
            c->setup.ceremony == PLONK_MIDNIGHT ? "Midnight's ceremony" : "the development set-up");
    return NODE_EXIT_OK;
}

int prover_setup(struct prover_command *c)
{
    const bool makes = strcmp(c->cli.words[0], "make") == 0;
    const char *path = c->cli.word_count > 1 ? c->cli.words[1] : makes ? c->file : c->setup_name;
    struct td_arena arena;
    if (makes ? path == NULL : strcmp(c->cli.words[0], "check") != 0)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "it is `setup check [FILE]` or `setup make FILE`");
    int code = makes ? prover_check_new(c, path) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    if (td_mem_arena_new(&arena, WRAP_ARENA_BYTES) != TD_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "no memory for the set-up");
    const struct bls_work work = {prv_path_best(), td_pool_new(prover_pool_threads(&c->w)), &arena};
    c->setup_name = path;
    code = makes ? make_setup(c, path, &work) : check_setup(c, &work);
    td_pool_free(work.pool);
    td_mem_arena_free(&arena);
    return code;
}

/* ---- proofs */

static int ask_verifier(struct prover_command *c, struct l1_rpc *rpc, struct td_bytes proof)
{
    uint8_t data[2 * sizeof(struct wrap_file)];
    char reason[L1_REVERT_TEXT_BYTES];
    struct node_l1_at at = {.rpc = rpc};
    struct node_l1_wrap verifier;
    struct l1_estimate e;
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    node_l1_put_verify_wrapped(&w, proof);
    const struct l1_rpc_call call = {.to = c->verifier_address, .data = td_bytes_of(data, w.len)};
    if (l1_rpc_head(rpc, L1_LATEST, &at.head) != TD_OK ||
        node_l1_read_wrap(&at, &call.to, &verifier) != TD_OK ||
        l1_rpc_estimate(rpc, &call, &at.head, &e) != TD_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                             l1_rpc_why(rpc));
    if (!verifier.present || e.result != L1_ESTIMATE_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED, "%s: %s", c->verifier,
                             verifier.present ? l1_revert_text(reason, e.reason)
                                              : "no verifier of wraps there");
    fprintf(c->out, "accepted: %llu gas by L1's estimate; nothing was sent\n",
            (unsigned long long)e.gas);
    return NODE_EXIT_OK;
}

int prover_post_wrap(struct prover_command *c, struct td_bytes proof)
{
    struct l1_rpc *rpc = NULL;
    int code = node_l1_connect(&c->cli, c->err, c->l1, &rpc);
    if (code == NODE_EXIT_OK)
        code = ask_verifier(c, rpc, proof);
    l1_rpc_free(rpc);
    return code;
}

int prover_verify_wrap(struct prover_command *c, struct td_bytes proof)
{
    struct td_p2_digest statement;
    struct wrap_file file;
    struct plonk_key key;
    enum prv_verdict verdict = c->set_name != NULL   ? PRV_OTHER_SET
                               : c->elf_path != NULL ? PRV_OTHER_KEY
                                                     : PRV_BAD_WORD;
    if (verdict == PRV_BAD_WORD && wrap_file_decode(&file, &statement, proof)) {
        const int code = prover_need_wrap_key(c, &key);
        if (code != NODE_EXIT_OK)
            return code;
        verdict = wrap_verify(&key, &statement, proof);
    }
    if (verdict != PRV_VALID)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED, "not valid: %s",
                             prv_verdict_text(proof.len > sizeof file ? PRV_TRAILING : verdict));
    fputs("valid; output ", c->out);
    prover_print_digest(c->out, &statement);
    return c->onchain ? prover_post_wrap(c, proof) : NODE_EXIT_OK;
}

bool prover_inspect_wrap(struct prover_command *c, struct td_bytes proof)
{
    char digits[TD_HASH_TEXT_BYTES];
    struct td_p2_digest statement;
    struct wrap_file file;
    if (!wrap_file_decode(&file, &statement, proof))
        return false;
    td_hash_print(digits, &file.key_hash);
    fprintf(c->out, "set      wrap\nbytes    %zu\nkey      %s\noutput   ", proof.len, digits);
    prover_print_digest(c->out, &statement);
    return true;
}
