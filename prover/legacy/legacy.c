#include "prover/legacy/legacy.h"

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "prover/legacy/data.h"
#include "prover/legacy/image.h"

#define MACHINES_BYTES ((size_t)1 << 20)
#define IMAGE_BYTES ((size_t)2 << 30) /* address space for the key of the largest image */
#define LAST_LOG_ROWS 18u             /* of the fixed tables at set S, at least */

/* As `tandem prover keys` of release 0.1 prints them. */
static const uint32_t KEY_IDS[PRV_LEGACY_KEYS][TD_P2_DIGEST] = {
    {0x21ae1b49, 0x3b9f1aa0, 0x7685a91b, 0x30373497, 0x36f2f784, 0x167095af, 0x76c00e2c, 0x59ec538a,
     0x0d60ad92},
    {0x2c8cd74d, 0x0edc3694, 0x772e5818, 0x6611b100, 0x35b20341, 0x3a8097ff, 0x77a91ae8, 0x5b5c7fc6,
     0x74b749b5},
    {0x2567d352, 0x2ccf38bb, 0x091c0c87, 0x57ef8557, 0x13f16745, 0x59b0d1ca, 0x7b329b2f, 0x6f12dec6,
     0x1b3d84cc},
    {0x64dbea35, 0x13f41b67, 0x479dc6fc, 0x0d6258fb, 0x02f190a4, 0x186dec0b, 0x580f713f, 0x2fe42b3d,
     0x1c6628bd},
};

static bool id_is(const struct td_p2_digest *id, enum prv_legacy_key key)
{
    return memcmp(id->e, KEY_IDS[key], sizeof KEY_IDS[key]) == 0;
}

/* ---- the stored data.  It is part of the program: what does not parse is a bug. */

struct reader {
    const uint8_t *at, *end;
    struct td_arena *arena;
};

/* Unsigned LEB128. */
static uint32_t read_u32(struct reader *r)
{
    uint32_t v = 0;
    for (uint32_t shift = 0;; shift += 7) {
        TD_ASSERT(r->at < r->end && shift < 32);
        v |= (uint32_t)(*r->at & 0x7F) << shift;
        if (*r->at++ < 0x80)
            return v;
    }
}

static uint16_t read_u16(struct reader *r)
{
    return (uint16_t)read_u32(r);
}

static void *array_of(const struct reader *r, size_t count, size_t size)
{
    void *array = td_arena_get_array(r->arena, count, size, _Alignof(max_align_t));
    TD_ASSERT(array != NULL);
    return array;
}

static struct air_program read_program(struct reader *r)
{
    uint32_t count = read_u32(r);
    struct air_op *ops = array_of(r, count, sizeof *ops);
    for (struct air_op *op = ops; op < ops + count; op++) {
        op->code = read_u16(r);
        op->to = read_u16(r);
        op->a = read_u16(r);
        op->b = read_u16(r);
    }
    return (struct air_program){ops, count};
}

static void read_counts(struct air_chip *c, struct reader *r)
{
    struct air_frame *f = &c->frame;
    uint16_t *const counts[] = {&c->fixed_count,
                                &c->main_count,
                                &c->bus_count,
                                &c->next_count,
                                &c->public_count,
                                &c->constant_count,
                                &c->interaction_count,
                                &c->constraint_count,
                                &c->tuple_max,
                                &c->own_constraints,
                                &f->constant,
                                &f->fixed,
                                &f->main,
                                &f->bus,
                                &f->next,
                                &f->publics,
                                &f->selector,
                                &f->bus_base,
                                &f->power,
                                &f->share,
                                &f->work,
                                &f->size};
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++)
        *counts[i] = read_u16(r);
}

static void read_chip(struct air_chip *chip, struct reader *r)
{
    uint32_t length = read_u32(r);
    char *name = array_of(r, length + 1, 1);
    for (uint32_t i = 0; i < length; i++)
        name[i] = (char)read_u32(r);
    *chip = (struct air_chip){.name = name};
    read_counts(chip, r);

    uint16_t *next = array_of(r, chip->next_count, sizeof *next);
    struct td_kb *constants = array_of(r, chip->constant_count, sizeof *constants);
    struct air_interaction *says = array_of(r, chip->interaction_count, sizeof *says);
    for (uint32_t i = 0; i < chip->next_count; i++)
        next[i] = read_u16(r);
    for (uint32_t i = 0; i < chip->constant_count; i++)
        constants[i].v = read_u32(r);
    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        says[i].bus = read_u16(r);
        says[i].length = read_u16(r);
    }
    chip->next = next;
    chip->constants = constants;
    chip->interactions = says;
    chip->asserts = read_program(r);
    chip->says = read_program(r);
}

static void read_machine(struct prv_machine *out, const char *name, struct reader *r)
{
    *out = (struct prv_machine){.name = name, .chip_count = read_u32(r)};
    out->public_count = read_u32(r);
    struct air_chip *chips = array_of(r, out->chip_count + 1, sizeof *chips);
    for (uint32_t i = 0; i <= out->chip_count; i++)
        read_chip(&chips[i], r);
    out->chips = chips;
    out->edge = &chips[out->chip_count];
    prv_machine_digest(&out->digest, out);
}

static void read_key(struct prv_key *out, const struct prv_machine *machine, struct reader *r)
{
    *out = (struct prv_key){.machine = machine, .set = prv_set_get(read_u32(r))};
    TD_ASSERT(out->set != NULL);
    for (uint32_t i = 0; i < machine->chip_count; i++)
        out->fixed_log_rows[i] = (uint8_t)read_u32(r);
    for (uint32_t i = 0; i < PRV_DIGEST_WORDS; i++)
        out->fixed_root.w[i] = read_u32(r);
    prv_key_seal(out);
}

enum td_error prv_legacy_open(struct prv_legacy *out)
{
    struct reader r = {prv_legacy_data, prv_legacy_data + prv_legacy_data_bytes, &out->arena};
    if (td_mem_arena_new(&out->arena, MACHINES_BYTES) != TD_OK)
        return TD_E_NOMEM;
    read_machine(&out->riscv, "rv32 of release 0.1", &r);
    read_machine(&out->circuit, "circuit of release 0.1", &r);
    for (enum prv_legacy_key k = 0; k < PRV_LEGACY_KEYS; k++) {
        read_key(&out->keys[k], k == PRV_LEGACY_FINAL ? &out->circuit : &out->riscv, &r);
        if (!id_is(&out->keys[k].id, k)) {
            prv_legacy_close(out);
            return TD_E_CORRUPT;
        }
    }
    return TD_OK;
}

void prv_legacy_close(struct prv_legacy *legacy)
{
    td_mem_arena_free(&legacy->arena);
}

/* ---- proofs */

static bool header_of(struct prv_header *out, struct td_bytes proof)
{
    if (!prv_header_decode(out, proof))
        return false;
    return out->set == PRV_SET_LEGACY_BASE || out->set == PRV_SET_LEGACY_RECURSION ||
           (out->set == PRV_SET_FINAL && id_is(&out->key_id, PRV_LEGACY_FINAL));
}

bool prv_legacy_is_proof(struct td_bytes proof)
{
    struct prv_header header;
    return header_of(&header, proof);
}

/* A guest's words are published as two limbs each; those of the circuit as they are. */
bool prv_legacy_output(uint32_t output[PRV_LEGACY_OUTPUT_WORDS], struct td_bytes proof)
{
    struct prv_header header;
    if (!header_of(&header, proof))
        return false;
    const bool limbs = header.set != PRV_SET_FINAL;
    if (header.public_count != PRV_LEGACY_OUTPUT_WORDS << limbs)
        return false;
    for (size_t i = 0; i < PRV_LEGACY_OUTPUT_WORDS; i++) {
        const struct td_kb *at = header.publics + (i << limbs);
        if (limbs && (at[0].v > UINT16_MAX || at[1].v > UINT16_MAX))
            return false;
        output[i] = limbs ? at[0].v | at[1].v << 16 : at[0].v;
    }
    return true;
}

const struct prv_key *prv_legacy_key_of(const struct prv_legacy *legacy, struct td_bytes proof)
{
    struct prv_header header;
    if (!header_of(&header, proof))
        return NULL;
    for (enum prv_legacy_key k = 0; k < PRV_LEGACY_KEYS; k++) {
        if (id_is(&header.key_id, k))
            return &legacy->keys[k];
    }
    return NULL;
}

enum td_error prv_legacy_key_of_image(struct prv_key *out, const struct prv_legacy *legacy,
                                      const struct rv32_program *image, struct td_bytes proof,
                                      struct td_pool *pool)
{
    struct prv_table fixed[AIR_CHIPS_MAX];
    struct prv_program program;
    struct prv_header header;
    struct td_arena arena;

    if (!header_of(&header, proof))
        return TD_E_MALFORMED;
    if (td_mem_arena_new(&arena, IMAGE_BYTES) != TD_OK)
        return TD_E_NOMEM;
    const bool base = header.set == PRV_SET_LEGACY_BASE;
    const struct prv_set *set = prv_set_get(base ? PRV_SET_LEGACY_BASE : PRV_SET_LEGACY_RECURSION);
    enum td_error err = prv_legacy_fixed(fixed, image, base ? 0 : LAST_LOG_ROWS, &arena);
    if (err == TD_OK)
        err = prv_program_init(&program, &legacy->riscv, set, fixed,
                               &(struct prv_job){.pool = pool, .arena = &arena});
    td_mem_arena_free(&arena);
    if (err != TD_OK)
        return err;
    if (header.set == PRV_SET_FINAL && !id_is(&program.key.id, PRV_LEGACY_LAST))
        return TD_E_UNSUPPORTED;
    *out = header.set == PRV_SET_FINAL ? legacy->keys[PRV_LEGACY_FINAL] : program.key;
    return TD_OK;
}

enum prv_verdict prv_legacy_verify(const struct prv_key *key, struct td_bytes proof)
{
    uint32_t output[PRV_LEGACY_OUTPUT_WORDS];
    struct prv_header header;
    struct td_arena scratch;

    if (!header_of(&header, proof) || !prv_legacy_output(output, proof))
        return PRV_NOT_A_PROOF;
    if (td_mem_arena_new(&scratch, PRV_VERIFY_BYTES) != TD_OK)
        return PRV_NO_MEMORY;
    enum prv_verdict verdict = prv_verify(key, header.publics, proof, &scratch);
    td_mem_arena_free(&scratch);
    return verdict;
}
