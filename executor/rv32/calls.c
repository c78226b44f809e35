#include "executor/rv32/calls.h"

#include "executor/rv32/bytes.h"
#include "executor/rv32/evm.h"
#include "executor/rv32/modular.h"
#include "executor/rv32/points.h"

enum { A0 = 10, A1 = 11, A2 = 12, A3 = 13, A7 = 17 };

#define ABSORB_CHUNK (16u * TD_P2_RATE) /* a multiple of the rate: chunks meet at block ends */
#define COORDINATE_WORDS 8u
#define POINT_WORDS (2u * COORDINATE_WORDS)

static bool stop(struct rv32_machine *m, enum rv32_stop why, uint32_t fault)
{
    m->stop = why;
    m->fault = fault;
    return false;
}

/* An operand of `words` words; NULL, and the machine stopped, when it cannot be had. */
static uint8_t *operand(struct rv32_machine *m, uint32_t address, uint64_t words, bool write)
{
    if (address % 4 != 0) {
        stop(m, RV32_STOP_CALL_ALIGN, address);
        return NULL;
    }
    uint8_t *p = rv32_memory_at(m, address, 4 * words, write);
    if (p == NULL)
        stop(m, write ? RV32_STOP_CALL_STORE : RV32_STOP_CALL_LOAD, address);
    else if (m->meter != NULL)
        rv32_meter_words(m, address, (uint32_t)words, write);
    return p;
}

/* Words that must be field elements, from host memory `p` standing for `address`. */
static bool field_words(struct rv32_machine *m, struct td_kb *out, const uint8_t *p,
                        uint32_t address, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint32_t v;
        memcpy(&v, p + 4 * (size_t)i, sizeof v);
        if (td_kb_decode(&out[i], v) != TD_OK)
            return stop(m, RV32_STOP_CALL_FIELD, address + 4 * i);
    }
    return true;
}

static bool run_halt(struct rv32_machine *m)
{
    const uint8_t *in = operand(m, m->x[A0], RV32_OUTPUT_WORDS, false);
    if (in == NULL)
        return false;
    memcpy(m->output, in, sizeof m->output);
    return stop(m, RV32_STOP_HALT, 0);
}

static bool put_hashed(struct rv32_machine *m, uint8_t *to, const void *own, size_t bytes)
{
    memcpy(to, m->permuted != NULL ? m->permuted : own, bytes);
    m->permuted = NULL;
    return true;
}

static bool run_p2_absorb(struct rv32_machine *m)
{
    struct td_kb s[TD_P2_WIDTH];
    struct td_kb chunk[ABSORB_CHUNK];
    uint32_t count = m->x[A2];
    uint8_t *state = operand(m, m->x[A0], TD_P2_WIDTH, true);
    const uint8_t *data = operand(m, m->x[A1], count, false);
    if (state == NULL || data == NULL ||
        !field_words(m, s + TD_P2_RATE, state + 4 * TD_P2_RATE, m->x[A0] + 4 * TD_P2_RATE,
                     TD_P2_WIDTH - TD_P2_RATE))
        return false;
    for (uint32_t done = 0; done < count;) {
        uint32_t now = count - done < ABSORB_CHUNK ? count - done : ABSORB_CHUNK;
        if (!field_words(m, chunk, data + 4 * (size_t)done, m->x[A1] + 4 * done, now))
            return false;
        if (m->permuted == NULL)
            td_chip_p2_absorb(s, chunk, now);
        done += now;
    }
    return put_hashed(m, state, s, sizeof s);
}

static bool run_p2_path(struct rv32_machine *m)
{
    struct td_kb digest[TD_P2_DIGEST];
    struct td_kb siblings[TD_P2_DIGEST * RV32_PATH_LEVELS_MAX];
    uint32_t levels = m->x[A3];
    uint8_t *at = operand(m, m->x[A0], TD_P2_DIGEST, true);
    const uint8_t *from = operand(m, m->x[A1], (uint64_t)TD_P2_DIGEST * levels, false);
    if (at == NULL || from == NULL || !field_words(m, digest, at, m->x[A0], TD_P2_DIGEST) ||
        !field_words(m, siblings, from, m->x[A1], TD_P2_DIGEST * levels))
        return false;
    if (m->permuted == NULL)
        td_chip_p2_path(digest, siblings, m->x[A2], m->x[A3]);
    return put_hashed(m, at, digest, sizeof digest);
}

static bool run_modular(struct rv32_machine *m)
{
    uint32_t in[4][RV32_MODULAR_WORDS_MAX]; /* old, a, b, modulus */
    uint32_t out[RV32_MODULAR_WORDS_MAX], quotient[2u * RV32_MODULAR_WORDS_MAX];
    uint8_t *at[4];
    struct rv32_modular op;
    (void)rv32_modular_of_call(&op, m->x[A7]);
    for (uint32_t k = 0; k < 4; k++) {
        at[k] = operand(m, m->x[A0 + k], op.words, k == 0);
        if (at[k] == NULL)
            return false;
        memcpy(in[k], at[k], op.words * sizeof out[0]);
    }
    if (!rv32_modular_accepts(op, in[0], in[3]))
        return stop(m, RV32_STOP_CALL_MODULUS, m->x[A3]);
    rv32_modular_divide(op, out, quotient, in[1], in[2], in[0], in[3]);
    memcpy(at[0], op.kind == RV32_MODULAR_DIV ? quotient : out, op.words * sizeof out[0]);
    return true;
}

static bool run_keccakf(struct rv32_machine *m)
{
    uint64_t s[25];
    uint8_t *at = operand(m, m->x[A0], 50, true);
    if (at == NULL)
        return false;
    memcpy(s, at, sizeof s);
    td_chip_keccakf(s);
    memcpy(at, s, sizeof s);
    return true;
}

static bool run_secp(struct rv32_machine *m, const struct rv32_watch *w)
{
    struct td_secp_operands step = {.call = m->x[A7]};
    const uint8_t *at = operand(m, m->x[A0], POINT_WORDS, true);
    if (at == NULL)
        return false;
    memcpy(step.p, at, sizeof step.p);
    for (size_t i = 0; i < 2 && m->x[A7] != TD_CHIP_SECP_DOUBLE; i++) {
        const uint32_t words =
            i == 0 && m->x[A7] == TD_CHIP_SECP_ADD ? POINT_WORDS : COORDINATE_WORDS;
        const uint8_t *from =
            operand(m, i == 0 ? m->x[A1] : rv32_points_y2_address(m), words, false);
        if (from == NULL)
            return false;
        memcpy(step.q + COORDINATE_WORDS * i, from, sizeof step.q / 2);
    }
    const enum rv32_points_fault fault = rv32_points_refused(m->x[A7], step.p, step.q);
    if (fault != RV32_POINTS_NONE)
        return stop(m, RV32_STOP_CALL_POINT, m->x[fault == RV32_POINTS_FIRST ? A0 : A1]);
    rv32_points_step(m, w, &step);
    return true;
}

static const struct {
    bool (*run)(struct rv32_machine *m); /* NULL: no such call */
    uint32_t rows;                       /* 0: depends on the arguments */
} CALLS[RV32_CALL_COUNT] = {
    [TD_CHIP_HALT] = {run_halt, 1},           [TD_CHIP_P2_ABSORB] = {run_p2_absorb, 0},
    [TD_CHIP_P2_PATH] = {run_p2_path, 0},     [TD_CHIP_U256_MULMOD] = {run_modular, 1},
    [TD_CHIP_KECCAKF] = {run_keccakf, 24},    [TD_CHIP_U256_MULADD] = {run_modular, 1},
    [TD_CHIP_U256_MULSUB] = {run_modular, 1}, [TD_CHIP_U384_MULMOD] = {run_modular, 1},
    [TD_CHIP_U384_MULADD] = {run_modular, 1}, [TD_CHIP_U384_MULSUB] = {run_modular, 1},
    [TD_CHIP_U256_MULDIV] = {run_modular, 1},
};

static uint32_t refuse_count(struct rv32_machine *m, uint32_t count)
{
    stop(m, RV32_STOP_CALL_COUNT, count);
    return 0;
}

static uint32_t absorb_rows(struct rv32_machine *m)
{
    uint32_t count = m->x[A2];
    if (count == 0 || count > RV32_CALL_ROWS_MAX * TD_P2_RATE)
        return refuse_count(m, count);
    return (count - 1) / TD_P2_RATE + 1;
}

static uint32_t path_rows(struct rv32_machine *m)
{
    uint32_t index = m->x[A2], levels = m->x[A3];
    if (levels == 0 || levels > RV32_PATH_LEVELS_MAX)
        return refuse_count(m, m->x[A3]);
    return index >= RV32_PATH_INDEX_END ? refuse_count(m, index) : levels;
}

uint32_t rv32_call_rows(struct rv32_machine *m)
{
    static uint32_t (*const COUNTED[RV32_CALL_COUNT])(struct rv32_machine * m) = {
        [TD_CHIP_P2_ABSORB] = absorb_rows,
        [TD_CHIP_P2_PATH] = path_rows,
    };
    uint32_t number = m->x[A7];
    if (rv32_call_has_links(number) || rv32_call_has_points(number))
        return 1;
    if (number >= RV32_CALL_COUNT || CALLS[number].run == NULL) {
        stop(m, RV32_STOP_CALL, number);
        return 0;
    }
    if (CALLS[number].rows != 0)
        return CALLS[number].rows;
    return COUNTED[number](m);
}

bool rv32_call_run(struct rv32_machine *m, const struct rv32_watch *w, uint32_t *rows)
{
    if (rv32_call_has_points(m->x[A7]))
        return run_secp(m, w);
    if (!rv32_call_has_links(m->x[A7]))
        return CALLS[m->x[A7]].run(m);
    *rows = m->x[A7] == TD_CHIP_EVM_RUN ? rv32_evm_run(m, w) : rv32_bytes_run(m, w);
    return *rows != 0;
}
