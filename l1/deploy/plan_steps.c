#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/core/rlp.h"
#include "base/host/mem.h"
#include "l1/deploy/plan_maker.h"
#include "l1/deploy/released.h"

/* Contracts, key and validators take less than a MiB; the rest is for the genesis file. */
#define PLAN_BYTES (((size_t)4 << 20) + (size_t)NODE_L1_PARTS_MAX * NODE_L1_PART_BYTES)

/* ---- addresses */

void node_l1_created(struct td_addr *out, const struct td_addr *account, uint64_t nonce)
{
    uint8_t bytes[32];
    struct td_writer w;
    struct td_hash hash;
    td_writer_init(&w, bytes, sizeof bytes);
    td_rlp_put_list(&w, 1u + TD_ADDR_BYTES + td_rlp_u64_size(nonce));
    td_rlp_put_bytes(&w, account->b, TD_ADDR_BYTES);
    td_rlp_put_u64(&w, nonce);
    TD_ASSERT(w.err == TD_OK);
    td_keccak256(&hash, bytes, w.len);
    *out = l1_abi_addr_of_word(&hash);
}

bool node_l1_deployer_creates(const struct node_l1_artifact *code, struct td_bytes arguments,
                              const struct td_addr *address)
{
    struct td_keccak k;
    struct td_hash hash;
    struct td_addr created;
    td_keccak_init(&k);
    td_keccak_update(&k, code->code, code->len);
    td_keccak_update(&k, arguments.ptr, arguments.len);
    td_keccak_final(&k, &hash);
    node_l1_created2(&created, &NODE_L1_CREATE2_DEPLOYER, &(struct td_hash){{0}}, &hash);
    return td_addr_eq(&created, address);
}

/* What the bridge's second request creates: its sender is the bridge's alias (Inbox.sol). */
static void l2_bridge_of(struct td_addr *out, const struct td_addr *bridge)
{
    static const struct td_addr OFFSET = {{[0] = 0x11, [1] = 0x11, [18] = 0x11, [19] = 0x11}};
    struct td_addr alias;
    unsigned sum = 0;
    for (size_t i = TD_ADDR_BYTES; i-- > 0; sum >>= 8) {
        sum += (unsigned)bridge->b[i] + OFFSET.b[i];
        alias.b[i] = (uint8_t)sum;
    }
    node_l1_created(out, &alias, 1);
}

void node_l1_addresses_write(FILE *out, const struct node_l1_addresses *a, bool json)
{
    struct td_addr l2_bridge = {{0}};
    const struct {
        const char *name;
        const struct td_addr *address;
    } rows[] = {{"chain", &a->chain},
                {"registry", &a->registry},
                {"previousRegistry", &a->previous_registry},
                {"bridge", &a->bridge},
                {"l2Bridge", &l2_bridge},
                {"factory", &a->factory},
                {"council", &a->council},
                {"rewards", &a->rewards},
                {"timelock", &a->timelock},
                {"scheduler", &a->scheduler},
                {"verifierHub", &a->verifier_hub},
                {"messageHub", &a->message_hub},
                {"testToken", &a->test_token}};
    const char *separator = "";
    if (!td_addr_is_zero(&a->bridge))
        l2_bridge_of(&l2_bridge, &a->bridge);
    fputs(json ? "{" : "", out);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[TD_ADDR_TEXT_BYTES];
        if (td_addr_is_zero(rows[i].address))
            continue;
        td_addr_print(text, rows[i].address);
        if (json)
            fprintf(out, "%s\"%s\":\"%s\"", separator, rows[i].name, text);
        else
            fprintf(out, "%-17s %s\n", rows[i].name, text);
        separator = ",";
    }
    fputs(json ? "}" : "", out);
}

/* ---- steps */

void plan_start(struct plan_maker *m, struct node_l1_plan *out, const struct node_l1_plan_input *in,
                char text[NODE_L1_PLAN_TEXT_BYTES])
{
    *m = (struct plan_maker){.p = out, .in = in, .text = text};
    node_l1_delays(&m->delays, in->genesis->development);
    if (in->choices.stage2)
        m->delays.upgrade = node_l1_stage2_delay(in->genesis->development);
    snprintf(text, NODE_L1_PLAN_TEXT_BYTES, "no memory for the contracts");
    out->count = 0;
    out->by_factory = false;
    m->artifact = malloc(sizeof *m->artifact);
    m->err = td_mem_arena_new(&out->arena, PLAN_BYTES);
    if (m->artifact == NULL)
        m->err = TD_E_NOMEM;
}

void plan_require_own_contracts(struct plan_maker *m)
{
    if (m->err != TD_OK || !node_l1_is_earlier_folder(m->in->contracts))
        return;
    m->err = TD_E_MALFORMED;
    snprintf(m->text, NODE_L1_PLAN_TEXT_BYTES,
             "%.200s has the contracts of an earlier release\nCompile this release's with `tandem "
             "l1 build`, or name their folder: --contracts DIR",
             m->in->contracts);
}

enum td_error plan_finish(struct plan_maker *m)
{
    free(m->artifact);
    if (m->err != TD_OK)
        node_l1_plan_free(m->p);
    return m->err;
}

void node_l1_plan_free(struct node_l1_plan *p)
{
    td_mem_arena_free(&p->arena);
    p->count = 0;
}

void plan_begin(struct plan_maker *m)
{
    uint8_t *room = NULL;
    if (m->err == TD_OK) {
        m->mark = td_arena_mark(&m->p->arena);
        room = td_arena_get(&m->p->arena, L1_TX_BYTES_MAX, 8);
    }
    td_writer_init(&m->w, room, room == NULL ? 0 : L1_TX_BYTES_MAX);
}

void plan_begin_creation(struct plan_maker *m)
{
    plan_begin(m);
    if (m->by_deployer)
        td_put_hash(&m->w, &(struct td_hash){{0}});
}

void plan_begin_contract(struct plan_maker *m, const char *source, const char *name)
{
    if (m->err == TD_OK)
        m->err = node_l1_artifact_load(m->artifact, m->in->contracts, source, name,
                                       NODE_L1_CREATION_CODE, m->text);
    plan_begin_artifact(m);
}

void plan_begin_artifact(struct plan_maker *m)
{
    plan_begin_creation(m);
    if (m->err != TD_OK)
        return;
    node_l1_artifact_link(m->artifact, m->p->at.libraries);
    td_put_bytes(&m->w, m->artifact->code, m->artifact->len);
}

void plan_end_call(struct plan_maker *m, const char *name, struct l1_call call, bool waits,
                   struct node_l1_work work)
{
    if (m->err == TD_OK && m->w.err != TD_OK)
        m->err = TD_E_NOMEM;
    if (m->err != TD_OK)
        return;
    TD_ASSERT(m->p->count < NODE_L1_STEPS_MAX);
    struct node_l1_step *s = &m->p->steps[m->p->count++];
    td_arena_rewind(&m->p->arena, m->mark);
    TD_ASSERT(td_arena_get(&m->p->arena, m->w.len, 8) == m->w.ptr);
    call.data = td_bytes_of(m->w.ptr, m->w.len);
    *s = (struct node_l1_step){.call = call, .waits = waits, .work = work};
    snprintf(s->name, sizeof s->name, "%s", name);
}

struct td_addr plan_end_creation(struct plan_maker *m, const char *name, bool waits,
                                 struct node_l1_work work)
{
    const struct l1_call by_deployer = {.to = NODE_L1_CREATE2_DEPLOYER}, plain = {.create = true};
    plan_end_call(m, name, m->by_deployer ? by_deployer : plain, waits, work);
    if (m->err != TD_OK)
        return (struct td_addr){{0}};
    struct node_l1_step *s = &m->p->steps[m->p->count - 1u];
    s->creates = true;
    if (m->by_deployer)
        s->created = node_l1_created_by_deployer(s->call.data);
    else
        node_l1_created(&s->created, &m->in->account, m->p->count - 1u);
    return s->created;
}
