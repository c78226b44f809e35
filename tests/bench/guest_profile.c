/* Gives each cell of a run's proof to the guest's call stack.
 *
 *     guest_profile [--as-is] GUEST.elf RUN [ITEMS]
 *
 * RUN is a witness of `tandem exec block --witness`.  It is rewritten as for the newest guest,
 * unless --as-is says that the image is an earlier one.  Each line has a stack and its cells,
 * divided by ITEMS, in the folded form that flame graphs read.  The run counts as one segment,
 * without padding.  guest_profile.py sums the lines by function. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "chain/batch/runs.h"
#include "executor/rv32/symbols.h"
#include "prover/air/build.h"
#include "prover/machine/rows.h"
#include "tests/prover/segment/files.h"

#define SYMBOLS_MAX 4096u
#define NODES_MAX (1u << 20)
#define DEPTH_MAX 4096u
#define OP_JAL 0x6fu
#define OP_JALR 0x67u
#define LINK_REGISTER 1u

/* A function under its callers; node 0 is the root. */
struct node {
    const struct rv32_symbol *symbol; /* NULL: a native program */
    uint32_t parent, first_child, next;
    int64_t cells; /* opening a line of memory can leave fewer kept nodes */
};

struct profile {
    struct prv_riscv riscv;
    struct rv32_symbol symbols[SYMBOLS_MAX];
    size_t symbol_count;
    uint64_t rows[PRV_TABLE_COUNT];
    int64_t widths[PRV_TABLE_COUNT];
    struct node nodes[NODES_MAX];
    uint32_t node_count, callers[DEPTH_MAX], depth;
};

static uint32_t node_of(struct profile *p, uint32_t parent, const struct rv32_symbol *symbol)
{
    for (uint32_t i = p->nodes[parent].first_child; i != 0; i = p->nodes[i].next)
        if (p->nodes[i].symbol == symbol)
            return i;
    TD_ASSERT(p->node_count < NODES_MAX);
    p->nodes[p->node_count] = (struct node){symbol, parent, 0, p->nodes[parent].first_child, 0};
    return p->nodes[parent].first_child = p->node_count++;
}

static void on_row(void *self, const struct rv32_machine *m, const struct rv32_row *row,
                   const uint64_t rows[PRV_TABLE_COUNT])
{
    struct profile *p = self;
    const uint32_t opcode = row->word & 0x7f, rd = row->word >> 7 & 31, rs1 = row->word >> 15 & 31;
    const uint32_t at =
        node_of(p, p->callers[p->depth],
                row->user ? NULL : rv32_symbol_find(p->symbols, p->symbol_count, row->pc));
    (void)m;
    for (uint32_t i = 0; i < PRV_TABLE_COUNT; i++)
        p->nodes[at].cells += (int64_t)(rows[i] - p->rows[i]) * p->widths[i];
    memcpy(p->rows, rows, sizeof p->rows);
    if (row->user)
        return;
    if ((opcode == OP_JAL || opcode == OP_JALR) && rd == LINK_REGISTER) {
        TD_ASSERT(p->depth + 1u < DEPTH_MAX);
        p->callers[++p->depth] = at;
    } else if (opcode == OP_JALR && rd == 0 && rs1 == LINK_REGISTER && p->depth > 0) {
        p->depth--;
    }
}

static void print_stack(const struct profile *p, const struct node *n)
{
    if (n->parent != 0) {
        print_stack(p, &p->nodes[n->parent]);
        putchar(';');
    }
    fputs(n->symbol != NULL ? n->symbol->name : "native program", stdout);
}

int main(int argc, char **argv)
{
    static struct profile p = {.node_count = 1};
    const struct prv_riscv_watch watch = {&p, on_row};
    const bool as_is = argc > 1 && strcmp(argv[1], "--as-is") == 0;
    struct rv32_program program = {0};
    struct prv_riscv_count counted;
    struct td_arena scratch, tables;
    argc -= as_is, argv += as_is;
    const double items = argc == 4 ? strtod(argv[3], NULL) : 1;
    if (argc < 3 || argc > 4 || !(items > 0)) {
        fputs("usage: guest_profile [--as-is] GUEST.elf RUN [ITEMS]\n", stderr);
        return 64;
    }
    enum td_error err = td_mem_arena_new(&scratch, AIR_BUILD_BYTES);
    if (err == TD_OK)
        err = td_mem_arena_new(&tables, (size_t)64 << 20);
    TD_ASSERT(err == TD_OK);
    prv_riscv_init(&p.riscv, &scratch, &tables);
    for (uint32_t i = 0; i < PRV_TABLE_COUNT; i++)
        p.widths[i] = (int64_t)prv_table_cells(&p.riscv, (enum prv_riscv_table)i);
    files_read_program(&program, argv[1]);
    p.symbol_count = rv32_symbols_decode(p.symbols, SYMBOLS_MAX, &program);
    struct td_bytes run = files_read_input(argv[2]);
    if (!as_is)
        err = node_runs_rewrite(&run);
    if (err == TD_OK)
        err = prv_riscv_count(&counted, &program, run, RV32_CLK_NEVER, &watch);
    if (err != TD_OK) {
        fprintf(stderr, "guest_profile: this image does not prove %s: %s\n", argv[2],
                td_error_text(err));
        return 1;
    }
    for (uint32_t i = 1; i < p.node_count; i++) {
        print_stack(&p, &p.nodes[i]);
        printf(" %.0f\n", (double)p.nodes[i].cells / items);
    }
    return 0;
}
