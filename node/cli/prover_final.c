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
    prover_programs_close(programs);
    if (c->drawn)
        fputs("\r\033[K", c->err);
    if (err != TD_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "%s", text);
    if (c->file != NULL)
        code = prover_write_new(c, c->file, proof.bytes, proof.len);
    if (code == NODE_EXIT_OK) {
        print_hash(c->out, "chain", &statement.chain);
        print_hash(c->out, "before", &statement.before);
        print_hash(c->out, "after", &statement.after);
        fputs("output    ", c->out);
        prover_print_output(c->out, proof.output);
        fputc('\n', c->out);
    }
    node_proof_free(&proof);
    return code;
}

int prover_whitelist(struct prover_command *c)
{
    static const char *const ROLES[RECURSION_ROLES] = {"exec, B", "join, B", "join, S"};
    struct prover_programs *programs;
    int code = prover_programs_open(c, &programs);
    if (code != NODE_EXIT_OK)
        return code;
    const struct node_recursion *r = &programs->recursion;
    for (uint32_t i = 0; i < RECURSION_ROLES; i++) {
        fprintf(c->out, "%-10s ", ROLES[i]);
        prover_print_digest(c->out, &r->list.keys[i]);
    }
    fputs("whitelist  ", c->out);
    prover_print_digest(c->out, &r->whitelist);
    fputs("final, F   ", c->out);
    prover_print_digest(c->out, &r->layers[NODE_LAYER_FINAL].key.key.id);
    prover_programs_close(programs);
    return NODE_EXIT_OK;
}
