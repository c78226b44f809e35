#include "node/prove/recursion.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/host/mem.h"
#include "executor/run.h"

#define EXEC_MEMORY ((size_t)1 << 30) /* address space for executing once natively */
#define KEYS_AT 4u                    /* of a witness: where W and the program's key stand */

const char *node_layer_image(enum node_layer layer)
{
    static const char *const NAMES[NODE_LAYERS] = {"tandem-guest.elf", "join-guest.elf",
                                                   "join-guest.elf", "join-guest.elf"};
    return NAMES[layer];
}

const char *node_layer_text(enum node_layer layer)
{
    static const char *const TEXTS[NODE_LAYERS] = {"execution", "join", "last join", "for L1"};
    return TEXTS[layer];
}

enum td_error node_recursion_init(struct node_recursion *r, const struct td_bytes *elf,
                                  size_t threads, uint64_t memory_bytes,
                                  char text[NODE_PROVER_TEXT_BYTES])
{
    static const enum prv_set_id SETS[NODE_LAYERS] = {PRV_SET_BASE, PRV_SET_BASE, PRV_SET_RECURSION,
                                                      PRV_SET_FINAL};
    enum td_error err = TD_OK;
    *r = (struct node_recursion){.ready = 0};
    for (uint32_t i = 0; i < NODE_LAYERS && err == TD_OK; i++) {
        err =
            i == NODE_LAYER_FINAL
                ? node_prover_init_final(&r->layers[i], &r->layers[NODE_LAYER_LAST], threads, text)
                : node_prover_init(&r->layers[i], elf[i], prv_set_get(SETS[i]), threads,
                                   memory_bytes, text);
        r->ready += err == TD_OK;
    }
    if (err != TD_OK) {
        node_recursion_free(r);
        return err;
    }
    r->list.keys[RECURSION_EXEC] = r->layers[NODE_LAYER_EXEC].key.key.id;
    r->list.keys[RECURSION_JOIN] = r->layers[NODE_LAYER_JOIN].key.key.id;
    r->list.keys[RECURSION_LAST] = r->layers[NODE_LAYER_LAST].key.key.id;
    recursion_whitelist_digest(&r->whitelist, &r->list);
    return TD_OK;
}

void node_recursion_free(struct node_recursion *r)
{
    while (r->ready > 0)
        node_prover_free(&r->layers[--r->ready]);
}

/* ---- inputs */

static void put(struct node_words *w, const void *from, size_t bytes)
{
    memcpy(w->at + w->count, from, bytes);
    w->count += bytes / 4;
}

static void put_u32(struct node_words *w, uint32_t v)
{
    put(w, &v, sizeof v);
}

static void put_child(struct node_words *w, const struct prv_key *key, struct td_bytes proof)
{
    for (uint32_t i = 0; i < key->machine->chip_count; i++)
        put_u32(w, key->fixed_log_rows[i]);
    put(w, key->fixed_root.w, sizeof key->fixed_root.w);
    put_u32(w, (uint32_t)proof.len);
    put(w, proof.ptr, proof.len);
}

static bool joint_is_good(const struct node_joint *joint, enum node_layer layer,
                          const struct td_bytes *proofs)
{
    bool good = joint->children > 0 && joint->children <= RECURSION_CHILDREN_MAX &&
                (layer != NODE_LAYER_FINAL || joint->children == 1);
    for (uint32_t i = 0; good && i < joint->children; i++)
        good = proofs[i].len % 4 == 0 && proofs[i].len <= UINT32_MAX / RECURSION_CHILDREN_MAX &&
               (layer == NODE_LAYER_FINAL ? joint->roles[i] == RECURSION_LAST
                                          : joint->roles[i] < RECURSION_LAST);
    return good;
}

enum td_error node_recursion_input(struct node_words *out, const struct node_recursion *r,
                                   enum node_layer layer, const struct node_joint *joint,
                                   const struct td_bytes *proofs)
{
    /* As the roles are numbered. */
    static const enum node_layer MADE_BY[RECURSION_ROLES] = {NODE_LAYER_EXEC, NODE_LAYER_JOIN,
                                                             NODE_LAYER_LAST};
    size_t bytes = 4096;
    *out = (struct node_words){NULL, 1};
    if (!joint_is_good(joint, layer, proofs))
        return TD_E_MALFORMED;
    if (layer == NODE_LAYER_FINAL) {
        out->at = malloc(proofs[0].len);
        if (out->at == NULL)
            return TD_E_NOMEM;
        out->count = 0;
        put(out, proofs[0].ptr, proofs[0].len);
        return TD_OK;
    }
    for (uint32_t i = 0; i < joint->children; i++)
        bytes += 512 + proofs[i].len;
    out->at = malloc(bytes);
    if (out->at == NULL)
        return TD_E_NOMEM;
    put_u32(out, joint->children);
    put(out, &r->list, sizeof r->list);
    put(out, joint->chain.b, sizeof joint->chain.b);
    for (uint32_t i = 0; i <= joint->children; i++)
        put(out, joint->points[i].b, sizeof joint->points[i].b);
    for (uint32_t i = 0; i < joint->children; i++) {
        put_u32(out, joint->roles[i]);
        put_child(out, &r->layers[MADE_BY[joint->roles[i]]].key.key, proofs[i]);
    }
    out->at[0] = (uint32_t)(4 * (out->count - 1));
    return TD_OK;
}

enum td_error node_recursion_open(struct node_words *out, struct exec_statement *statement,
                                  const struct node_recursion *r, struct td_bytes witness,
                                  char text[NODE_PROVER_TEXT_BYTES])
{
    struct td_arena memory;
    *out = (struct node_words){NULL, 0};
    snprintf(text, NODE_PROVER_TEXT_BYTES, "not a witness of `tandem exec block --witness`");
    if (witness.len < 4 * (1 + KEYS_AT + 2 * TD_P2_DIGEST) || witness.len % 4 != 0)
        return TD_E_MALFORMED;
    out->at = malloc(witness.len);
    if (out->at == NULL || td_mem_arena_new(&memory, EXEC_MEMORY) != TD_OK) {
        free(out->at);
        out->at = NULL;
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", td_error_text(TD_E_NOMEM));
        return TD_E_NOMEM;
    }
    out->count = witness.len / 4;
    memcpy(out->at, witness.ptr, witness.len);
    memcpy(out->at + 1 + KEYS_AT, r->whitelist.e, sizeof r->whitelist.e);
    memcpy(out->at + 1 + KEYS_AT + TD_P2_DIGEST, r->list.keys[RECURSION_EXEC].e,
           sizeof r->whitelist.e);
    bool whole = out->at[0] % 4 == 0 && out->at[0] / 4 < out->count;
    enum td_error err =
        whole ? exec_run(statement, out->at + 1, out->at[0] / 4, &memory) : TD_E_MALFORMED;
    td_mem_arena_free(&memory);
    if (err == TD_OK)
        return TD_OK;
    free(out->at);
    out->at = NULL;
    return TD_E_MALFORMED;
}

/* ---- one block */

enum td_error node_recursion_prove(struct node_proof *out, struct exec_statement *statement,
                                   struct node_recursion *r, struct td_bytes witness,
                                   const struct node_recursion_watch *watch,
                                   char text[NODE_PROVER_TEXT_BYTES])
{
    static const enum node_layer ORDER[] = {NODE_LAYER_EXEC, NODE_LAYER_LAST, NODE_LAYER_FINAL};
    struct node_words words;
    *out = (struct node_proof){0};
    enum td_error err = node_recursion_open(&words, statement, r, witness, text);
    struct node_joint joint = {
        .children = 1, .chain = statement->chain, .points = {statement->before, statement->after}};
    for (uint32_t i = 0; i < sizeof ORDER / sizeof ORDER[0] && err == TD_OK; i++) {
        struct node_proof proof;
        err = node_prover_prove(&proof, &r->layers[ORDER[i]],
                                td_bytes_of(words.at, 4 * words.count), &watch->step, text);
        free(words.at);
        words.at = NULL;
        node_proof_free(out);
        if (err != TD_OK)
            return err;
        *out = proof;
        if (watch->done != NULL)
            watch->done(watch->step.self, ORDER[i], out);
        if (ORDER[i] == NODE_LAYER_FINAL)
            break;
        struct td_bytes child = td_bytes_of(out->bytes, out->len);
        joint.roles[0] = ORDER[i] == NODE_LAYER_EXEC ? RECURSION_EXEC : RECURSION_LAST;
        err = node_recursion_input(&words, r, ORDER[i + 1], &joint, &child);
    }
    if (err != TD_OK)
        node_proof_free(out);
    return err;
}
