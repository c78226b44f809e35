#include <math.h>

#include "base/host/mem.h"
#include "cli/prover/subcommands.h"
#include "common/exit_codes.h"
#include "prover/air/build.h"
#include "prover/circuit/tables.h"
#include "prover/stark/security.h"

#define MACHINE_BYTES ((size_t)8 << 20)

static void print_set(FILE *out, const struct prv_set *set, const char *what,
                      const struct prv_security *s)
{
    fprintf(out, "set %s, %u queries at rate 1/%u, for %s; ", set->name, set->queries,
            1u << set->log_blowup, what);
    if (s->gap == 0)
        fputs("unique decoding\n", out);
    else
        fprintf(out, "list decoding, radius 1 - sqrt(rate) (1 + 1/%u)\n", s->gap);
    fprintf(out, "%-16s %7s %5s %7s\n", "round", "error", "work", "bits");
    for (enum prv_round_kind k = 0; k < PRV_ROUND_KINDS; k++)
        if (isfinite(s->error[k]))
            fprintf(out, "%-16s %7.1f %5u %7.1f\n", prv_round_text(k), s->error[k], s->work[k],
                    s->error[k] + s->work[k]);
    fprintf(out, "%.1f bits are proven; the weakest round is \"%s\"\n\n", s->bits,
            prv_round_text(s->weakest));
}

int prover_security(struct prover_command *c)
{
    struct td_arena scratch = {0}, arena = {0};
    struct circuit_machine circuit;
    struct prv_riscv riscv;
    bool good = true;

    if (td_mem_arena_new(&scratch, AIR_BUILD_BYTES) != TD_OK ||
        td_mem_arena_new(&arena, MACHINE_BYTES) != TD_OK) {
        td_mem_arena_free(&scratch);
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_INTERNAL, "no memory for the machine");
    }
    prv_riscv_init(&riscv, &scratch, &arena);
    circuit_machine_init(&circuit, &scratch, &arena);
    struct prv_machine base = riscv.machine;
    base.chip_count = PRV_BASE_TABLES;
    const struct {
        enum prv_set_id set;
        const struct prv_machine *machine;
        const char *what;
    } layers[] = {{PRV_SET_BASE, &base, "segments"},
                  {PRV_SET_BASE, &circuit.machine, "leaves and joins"},
                  {PRV_SET_RECURSION, &circuit.machine, "the last proof"},
                  {PRV_SET_FINAL, &circuit.machine, "the final proof"},
                  {PRV_SET_OUTER, &circuit.machine, "the proof inside a wrap"},
                  {PRV_SET_PACKED, &riscv.machine, "segments of free heights"}};
    for (size_t i = 0; i < sizeof layers / sizeof layers[0]; i++) {
        const struct prv_set *set = prv_set_get(layers[i].set);
        struct prv_claims claims;
        struct prv_security security;
        prv_claims_of(&claims, layers[i].machine, set);
        prv_security_of(&security, &claims, set);
        print_set(c->out, set, layers[i].what, &security);
        good = good && (security.bits >= PRV_SECURITY_BITS || set->id == PRV_SET_OUTER);
    }
    fputs("the wrap, PLONK on BLS12-381: about 115, not proven; it trusts a set-up\n"
          "only deployments with --proofs pairing use set O and the wrap, and never for escapes or "
          "faults\n",
          c->out);
    td_mem_arena_free(&scratch);
    td_mem_arena_free(&arena);
    if (good)
        return NODE_EXIT_OK;
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_CHECK_FAILED,
                         "a set proves less than %.0f bits", PRV_SECURITY_BITS);
}
