#include "services/worker/prover_programs.h"

#include <stdlib.h>
#include <string.h>

#include "common/exit_codes.h"
#include "l1/calls/guest.h"
#include "services/worker/job.h"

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

int prover_programs_switch(struct node_worker *c, struct prover_programs **out,
                           enum node_guest which)
{
    if (*out != NULL && (*out)->which == which)
        return NODE_EXIT_OK;
    const bool shared = c->loaded && c->config.elf_path == NULL && c->config.guest == which;
    struct prover_programs *p = calloc(1, sizeof *p);
    size_t len;
    if (p == NULL)
        return NODE_EXIT_INTERNAL;
    int code = shared ? NODE_EXIT_OK : prover_load_image(c, &p->guest, &p->elf, &len, NULL, which);
    if (code == NODE_EXIT_OK &&
        node_aggregator_init(&p->aggregator, shared ? &c->prover : &p->guest) != TD_OK)
        code = prover_fail(c, NODE_EXIT_INTERNAL, "no memory for the circuits");
    p->aggregator.setup = c->config.setup;
    p->which = which;
    /* GUEST may name an image of release 0.3 or 0.4, as it did in those. */
    const bool is_earlier = code == NODE_EXIT_OK && which == NODE_GUEST_NEWEST &&
                            !p->aggregator.prover->knows_version_4;
    p->version = NODE_GUESTS[is_earlier ? NODE_GUEST_0_3 : which].version;
    prover_programs_close(code == NODE_EXIT_OK ? *out : p);
    if (code == NODE_EXIT_OK)
        *out = p;
    return code;
}

int prover_programs_open(struct node_worker *c, struct prover_programs **out)
{
    *out = NULL;
    return prover_programs_switch(c, out, c->config.guest);
}

enum node_guest prover_guest_of_job(struct node_worker *c, struct td_bytes input)
{
    struct node_job job = {.kind = 0};
    if (input.len >= sizeof job)
        memcpy(&job, input.ptr, sizeof job);
    return node_guest_of(&job.whitelist, &job.program, prover_newest_program(c));
}
