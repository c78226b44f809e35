/* `tandem prover final`: a block's proof for L1, by way of two others. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>

#include "node/cli/image.h"
#include "node/cli/prover_programs.h"
#include "node/exit_codes.h"

static void layer_done(void *self, enum node_layer layer, const struct node_proof *proof)
{
    struct prover_command *c = self;
    /* Of the four, one block needs no join of several. */
    unsigned number = layer == NODE_LAYER_EXEC ? 1 : (unsigned)layer;
    if (c->drawn)
        fputs("\r\033[K", c->err);
    fprintf(c->out, "%u/3 %-9s ", number, node_layer_text(layer));
    prover_print_run(c, proof);
    fflush(c->out);
    c->begun_ns = prover_now_ns();
}

static void print_hash(FILE *to, const char *name, const struct td_hash *hash)
{
    fprintf(to, "%-9s 0x", name);
    for (size_t i = 0; i < sizeof hash->b; i++)
        fprintf(to, "%02x", hash->b[i]);
    fputc('\n', to);
}

int prover_final(struct prover_command *c)
{
    struct prover_programs *programs;
    struct exec_statement statement;
    struct node_proof proof;
    char text[NODE_PROVER_TEXT_BYTES];
    size_t len;
    if (c->elf_path != NULL || c->set_name != NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "proofs for L1 are of this release's programs: no --elf, no --set");
    uint8_t *input = node_guest_input_read(c->err, "prover final", c->cli.words[0], &len);
    if (input == NULL)
        return NODE_EXIT_NO_INPUT;
    c->device_news = c->err;
    int code = prover_programs_open(c, &programs);
    if (code != NODE_EXIT_OK) {
        free(input);
        return code;
    }
    struct node_recursion_watch watch = {{prover_progress, c}, layer_done};
    c->begun_ns = prover_now_ns();
    enum td_error err = node_recursion_prove(&proof, &statement, &programs->recursion,
                                             td_bytes_of(input, len), &watch, text);
    free(input);
    if (c->drawn)
        fputs("\r\033[K", c->err);
    if (err != TD_OK)
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "%s", text);
    else if (c->file != NULL)
        code = prover_write_new(c, c->file, proof.bytes, proof.len);
    if (code == NODE_EXIT_OK) {
        print_hash(c->out, "chain", &statement.chain);
        print_hash(c->out, "before", &statement.before);
        print_hash(c->out, "after", &statement.after);
        fputs("output    ", c->out);
        prover_print_output(c->out, proof.output);
        fputc('\n', c->out);
    }
    if (code == NODE_EXIT_OK && c->onchain)
        code = prover_post(c, &programs->recursion.layers[NODE_LAYER_FINAL].key.key,
                           td_bytes_of(proof.bytes, proof.len));
    prover_programs_close(programs);
    node_proof_free(&proof);
    return code;
}

int prover_whitelist(struct prover_command *c)
{
    static const char *const ROLES[NODE_LAYERS] = {"exec, B", "join, B", "join, S", "final, F"};
    struct prover_programs *programs;
    int code = prover_programs_open(c, &programs);
    if (code != NODE_EXIT_OK)
        return code;
    const struct node_recursion *r = &programs->recursion;
    for (uint32_t i = 0; i < NODE_LAYERS; i++) {
        const struct prv_key *key = &r->layers[i].key.key;
        fprintf(c->out, "%-9s program  ", ROLES[i]);
        prover_print_output(c->out, key->fixed_root.w);
        fprintf(c->out, "\n%-9s key      ", ROLES[i]);
        prover_print_digest(c->out, &key->id);
    }
    fputs("whitelist W        ", c->out);
    prover_print_digest(c->out, &r->whitelist);
    prover_programs_close(programs);
    return NODE_EXIT_OK;
}
