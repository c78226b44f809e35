#include "services/worker/prover_programs.h"

#include <stdlib.h>

#include "common/exit_codes.h"

void prover_programs_close(struct prover_programs *p)
{
    if (p == NULL)
        return;
    node_aggregator_free(&p->aggregator);
    if (p->elf != NULL)
        node_prover_free(&p->guest);
    free(p->elf);
    free(p);
}

int prover_programs_open(struct node_worker *c, struct prover_programs **out)
{
    const bool shared = c->loaded && c->config.elf_path == NULL;
    struct prover_programs *p = calloc(1, sizeof *p);
    size_t len;
    *out = NULL;
    if (p == NULL)
        return NODE_EXIT_INTERNAL;
    int code = shared ? NODE_EXIT_OK : prover_load_image(c, &p->guest, &p->elf, &len, NULL);
    if (code == NODE_EXIT_OK &&
        node_aggregator_init(&p->aggregator, shared ? &c->prover : &p->guest) != TD_OK)
        code = prover_fail(c, NODE_EXIT_INTERNAL, "no memory for the circuits");
    p->aggregator.setup = c->config.setup;
    if (code == NODE_EXIT_OK)
        *out = p;
    else
        prover_programs_close(p);
    return code;
}
