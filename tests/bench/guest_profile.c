/* Gives each cell of a run's proof to the guest's call stack.
 *
 *     guest_profile [--as-is] [--addresses] GUEST.elf RUN [ITEMS]
 *
 * RUN is a witness of `tandem exec block --witness`.  It is rewritten as for the newest guest,
 * unless --as-is says that the image is an earlier one.  Each line has a stack and its cells,
 * divided by ITEMS, in the folded form that flame graphs read.  The run counts as one segment,
 * without padding.  With --addresses a line has an instruction's address in place of a stack.
 * guest.py sums the stacks by function. */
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
#define TEXT_BYTES_MAX (1u << 20)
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
    struct rv32_symbol symbols[SYMBOLS_MAX + 1u]; /* by address, then zeros */
    size_t symbol_count;
    uint64_t rows[PRV_TABLE_COUNT];
    int64_t widths[PRV_TABLE_COUNT];
    struct node nodes[NODES_MAX];
    uint32_t node_count, at; /* the last instruction's */
    struct {
        uint32_t node, return_pc;
    } callers[DEPTH_MAX];
    uint32_t depth;
    bool jumped; /* the last instruction was a JALR without a link */
    int64_t by_address[TEXT_BYTES_MAX / 4u];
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
    const uint32_t opcode = row->word & 0x7f, rd = row->word >> 7 & 31;
    const struct rv32_symbol *symbol = row->user ? NULL : p->nodes[p->at].symbol;
    int64_t cells = 0;
    (void)m;
    if (!row->user && (symbol == NULL || row->pc < symbol->address || row->pc >= symbol[1].address))
        symbol = rv32_symbol_find(p->symbols, p->symbol_count, row->pc);
    /* libgcc returns through other registers than the link's, so the address tells a return. */
    if (p->jumped && p->depth > 0 && row->pc == p->callers[p->depth].return_pc)
        p->depth--;
    p->at = node_of(p, p->callers[p->depth].node, symbol);
    for (uint32_t i = 0; i < PRV_TABLE_COUNT; i++)
        if (rows[i] != p->rows[i]) {
            cells += (int64_t)(rows[i] - p->rows[i]) * p->widths[i];
            p->rows[i] = rows[i];
        }
    p->nodes[p->at].cells += cells;
    p->jumped = !row->user && opcode == OP_JALR && rd == 0;
    if (row->user)
        return;
    TD_ASSERT(row->pc < TEXT_BYTES_MAX);
    p->by_address[row->pc / 4u] += cells;
    if ((opcode == OP_JAL || opcode == OP_JALR) && rd == LINK_REGISTER) {
        TD_ASSERT(p->depth + 1u < DEPTH_MAX);
        p->callers[++p->depth].node = p->at;
        p->callers[p->depth].return_pc = row->pc + 4u;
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
    static struct profile p;
    const struct prv_riscv_watch watch = {&p, on_row};
    const bool as_is = argc > 1 && strcmp(argv[1], "--as-is") == 0;
    struct rv32_program program = {0};
    struct prv_riscv_count counted;
    struct td_arena scratch, tables;
    argc -= as_is, argv += as_is;
    const bool addresses = argc > 1 && strcmp(argv[1], "--addresses") == 0;
    argc -= addresses, argv += addresses;
    const double items = argc == 4 ? strtod(argv[3], NULL) : 1;
    if (argc < 3 || argc > 4 || !(items > 0)) {
        fputs("usage: guest_profile [--as-is] [--addresses] GUEST.elf RUN [ITEMS]\n", stderr);
        return 64;
    }
    enum td_error err = td_mem_arena_new(&scratch, AIR_BUILD_BYTES);
    if (err == TD_OK)
        err = td_mem_arena_new(&tables, (size_t)64 << 20);
    TD_ASSERT(err == TD_OK);
    p.node_count = 1;
    prv_riscv_init(&p.riscv, &scratch, &tables);
    for (uint32_t i = 0; i < PRV_TABLE_COUNT; i++)
        p.widths[i] = (int64_t)prv_table_cells(&p.riscv, (enum prv_riscv_table)i);
    files_read_program(&program, argv[1]);
    p.symbol_count = rv32_symbols_decode(p.symbols, SYMBOLS_MAX, &program);
    struct td_bytes run = files_read_input(argv[2]);
    if (!as_is)
        err = node_runs_rewrite(&run, run);
    if (err == TD_OK)
        err = prv_riscv_count(&counted, &program, run, RV32_CLK_NEVER, &watch);
    if (err != TD_OK) {
        fprintf(stderr, "guest_profile: this image does not prove %s: %s\n", argv[2],
                td_error_text(err));
        return 1;
    }
    for (uint32_t i = 0; addresses && i < TEXT_BYTES_MAX / 4u; i++)
        if (p.by_address[i] != 0)
            printf("%x %.0f\n", 4u * i, (double)p.by_address[i] / items);
    for (uint32_t i = 1; !addresses && i < p.node_count; i++) {
        print_stack(&p, &p.nodes[i]);
        printf(" %.0f\n", (double)p.nodes[i].cells / items);
    }
    return 0;
}
