#define _POSIX_C_SOURCE 200809L
#include "node/worker/prover_programs.h"

#include <stdlib.h>
#include <unistd.h>

#include "node/exit_codes.h"
#include "node/home/image.h"
#include "node/worker/prover_device.h"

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

static int load_guest(struct prover_command *c, struct prover_programs *p)
{
    char text[NODE_PROVER_TEXT_BYTES];
    uint64_t threads = (uint64_t)sysconf(_SC_NPROCESSORS_ONLN);
    uint64_t memory = (uint64_t)node_config_number(&c->cli.config, NODE_OPT_PROVER_MEM_LIMIT);
    size_t len;

    if (c->threads != NULL && !node_cli_number(&threads, c->threads, 1, 256))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--threads is 1 .. 256, not \"%.20s\"", c->threads);
    uint8_t *elf = node_image_read(c->err, "prover", NULL, "tandem-guest.elf", &len);
    if (elf == NULL)
        return NODE_EXIT_NO_INPUT;
    if (node_prover_init(&p->guest, td_bytes_of(elf, len), prv_set_get(PRV_SET_BASE),
                         (size_t)threads - 1, memory, text) != TD_OK) {
        free(elf);
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CONFIG, "%s", text);
    }
    p->elf = elf;
    return prover_device_attach(c, &p->guest);
}

int prover_programs_open(struct prover_command *c, struct prover_programs **out)
{
    const bool shared = c->loaded && c->elf_path == NULL;
    struct prover_programs *p = calloc(1, sizeof *p);
    *out = NULL;
    if (p == NULL)
        return NODE_EXIT_INTERNAL;
    int code = shared ? NODE_EXIT_OK : load_guest(c, p);
    if (code == NODE_EXIT_OK &&
        node_aggregator_init(&p->aggregator, shared ? &c->prover : &p->guest) != TD_OK)
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_INTERNAL, "no memory for the circuits");
    if (code == NODE_EXIT_OK)
        *out = p;
    else
        prover_programs_close(p);
    return code;
}
