/* Who agrees to be a validator: signed in the validator's home, sent by who deploys.
 *
 *     a registration is a line of hex: owner 20 | signature 64 */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/core/hex.h"
#include "base/host/text.h"
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/home.h"
#include "home/image.h"
#include "node/signer/home.h"

#define FILE_BYTES_MAX 4096u

int l1_sign(struct l1_command *c, const struct node_cli *home, const struct td_addr *registry,
            struct node_l1_registration *r)
{
    FILE *err = c->prover.err;
    struct node_key_file file;
    struct td_secp_key key;
    struct td_hash digest;
    if (node_signer_is_remote(home))
        return node_signer_register(home, err, registry, &r->owner, &r->sig);
    node_l1_registration_digest(&digest, c->genesis.l1_chain_id, registry, &r->owner);
    int code = node_home_signer(home, err, NULL, &file);
    if (code == NODE_EXIT_OK)
        code = node_home_signer_open(home, err, &file, &key);
    if (code != NODE_EXIT_OK)
        return code;
    struct td_secp *secp = td_secp_new();
    if (secp == NULL || td_secp_sign(secp, &key, &digest, &r->sig) != TD_OK)
        code = node_cli_fail(home, err, NODE_EXIT_UNAVAILABLE, "%s", td_secp_sign_error(&key));
    td_secp_key_reset(&key);
    td_secp_free(secp);
    return code;
}

int l1_register(struct l1_command *c)
{
    struct node_l1_registration r;
    struct node_key_file key;
    struct td_addr registry;
    char text[2u * sizeof r + 3u];
    int code =
        node_cli_address(&c->prover.cli, c->prover.err, "--registry", c->registry, &registry);
    if (code == NODE_EXIT_OK)
        code = node_cli_address(&c->prover.cli, c->prover.err, "--owner", c->owner, &r.owner);
    if (code == NODE_EXIT_OK)
        code = l1_genesis(c);
    if (code == NODE_EXIT_OK && node_genesis_exposed_on_l1(&c->genesis, &r.owner))
        code = node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_USAGE,
                             "--owner: this account's key is published");
    if (code == NODE_EXIT_OK && !c->genesis.development)
        code = node_signer_key(&c->prover.cli, c->prover.err, &key);
    if (code == NODE_EXIT_OK && !c->genesis.development)
        code = node_home_check_owner(&c->prover.cli, c->prover.err, &key.addr, &r.owner,
                                     NODE_OWNER_ADVICE);
    if (code != NODE_EXIT_OK)
        return code;
    code = l1_sign(c, &c->prover.cli, &registry, &r);
    if (code != NODE_EXIT_OK)
        return code;
    if (td_hex_encode(text, sizeof text, TD_HEX_PREFIXED, &r, sizeof r) != TD_OK)
        return NODE_EXIT_INTERNAL;
    fprintf(c->prover.out, "%s\n", text);
    return NODE_EXIT_OK;
}

/* ---- for who deploys */

/* The owner that the genesis file names; else the home's L1 account, or the validator itself. */
static int choose_owner(struct l1_command *c, const struct node_cli *home, struct td_addr *out)
{
    struct node_key_file key;
    FILE *err = c->prover.err;
    int code = node_signer_key(home, err, &key);
    if (code != NODE_EXIT_OK)
        return code;
    const struct node_genesis_validator *v = node_genesis_validator(&c->genesis, &key.addr);
    if (v != NULL && !c->genesis.development)
        code = node_home_check_owner(
            home, err, &key.addr, &v->owner,
            "In place of the home, name the file that `tandem l1 register` writes there");
    if (v != NULL && !td_addr_is_zero(&v->owner))
        key.addr = v->owner;
    else if (code == NODE_EXIT_OK &&
             node_config_text(&home->config, NODE_OPT_L1_KEYSTORE)[0] != '\0')
        code = node_home_l1_key(home, err, &key);
    *out = key.addr;
    return code;
}

/* Of a home on this machine. */
static int from_home(struct l1_command *c, const char *path, const struct td_addr *registry,
                     struct node_l1_registration *out)
{
    const struct node_cli_spec spec = {.command = c->prover.cli.spec->command, .usage = ""};
    char name[] = "deploy", flag[] = "--home", *argv[] = {name, flag, (char *)path, NULL};
    FILE *err = c->prover.err;
    struct node_cli *home = calloc(1, sizeof *home);
    if (home == NULL)
        return NODE_EXIT_INTERNAL;
    int code = node_cli_parse(home, &spec, c->prover.out, err, 3, argv);
    if (code == NODE_EXIT_OK)
        code = node_cli_load(home, err);
    if (code == NODE_EXIT_OK)
        code = choose_owner(c, home, &out->owner);
    if (code == NODE_EXIT_OK)
        code = l1_sign(c, home, registry, out);
    node_cli_free(home);
    free(home);
    return code;
}

static int from_file(struct l1_command *c, const char *path, struct node_l1_registration *out)
{
    size_t len;
    char *text = (char *)node_file_read(c->prover.err, "l1 deploy", path, 0, FILE_BYTES_MAX, &len);
    if (text == NULL)
        return NODE_EXIT_NO_INPUT;
    const struct td_bytes line = td_text_trim(td_bytes_of(text, len));
    enum td_error e =
        td_hex_decode_fixed(out, sizeof *out, TD_HEX_PREFIXED, (const char *)line.ptr, line.len);
    free(text);
    if (e == TD_OK && td_addr_is_zero(&out->owner))
        return node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_CONFIG,
                             "%s: its owner is the zero address, so the stake would be lost", path);
    return e == TD_OK ? NODE_EXIT_OK
                      : node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_CONFIG,
                                      "%s: not what `tandem l1 register` writes", path);
}

int l1_registrations(struct l1_command *c, const struct td_addr *registry,
                     struct node_l1_registration *registrations, uint32_t *missing,
                     struct node_l1_candidates *others)
{
    const struct bft_set *set = &c->genesis.set;
    bool there[BFT_SIGNERS_MAX] = {false};
    struct td_secp *secp = td_secp_new();
    int code = secp == NULL ? NODE_EXIT_INTERNAL : NODE_EXIT_OK;
    *missing = set->count;
    for (uint32_t i = 0; i < set->count; i++) { /* the genesis file may hold them */
        const struct node_genesis_validator *v = &c->genesis.validators[i];
        there[i] = !td_addr_is_zero(&v->owner);
        registrations[i] = (struct node_l1_registration){v->owner, v->registration};
        *missing -= there[i] ? 1 : 0;
    }
    for (size_t i = 0; i < c->prover.cli.word_count && code == NODE_EXIT_OK; i++) {
        const char *word = c->prover.cli.words[i];
        struct node_l1_registration r;
        struct td_secp_signer who;
        struct td_hash digest;
        struct stat st;
        bool folder = stat(word, &st) == 0 && S_ISDIR(st.st_mode);
        code = folder ? from_home(c, word, registry, &r) : from_file(c, word, &r);
        if (code != NODE_EXIT_OK)
            break;
        node_l1_registration_digest(&digest, c->genesis.l1_chain_id, registry, &r.owner);
        uint16_t at = node_l1_registration_signer(&who, secp, &digest, &r)
                          ? bft_set_find(set, &who.addr)
                          : BFT_NO_SIGNER;
        if (at == BFT_NO_SIGNER && folder && c->gift != NULL && others->count < BFT_SIGNERS_MAX) {
            others->accounts[others->count++] = r.owner;
            continue;
        }
        if (at == BFT_NO_SIGNER) {
            code = node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_CONFIG,
                                 "%s: of no validator of the genesis file, or for another registry",
                                 word);
            break;
        }
        *missing -= there[at] ? 0 : 1;
        there[at] = true;
        registrations[at] = r;
    }
    td_secp_free(secp);
    return code;
}
