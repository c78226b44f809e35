#define _POSIX_C_SOURCE 200809L
#include "node/cli/prover_programs.h"

#include <stdlib.h>
#include <unistd.h>

#include "node/cli/image.h"
#include "node/cli/prover_device.h"
#include "node/exit_codes.h"

void prover_programs_close(struct prover_programs *p)
{
    if (p == NULL)
        return;
    node_recursion_free(&p->recursion);
    for (uint32_t i = 0; i < NODE_LAYERS; i++)
        free(p->elf[i]);
    free(p);
}

static int read_images(struct prover_command *c, struct prover_programs *p,
                       struct td_bytes elf[NODE_LAYERS])
{
    for (uint32_t i = 0; i < NODE_LAYERS; i++) {
        size_t len;
        p->elf[i] = node_image_read(c->err, "prover", NULL, node_layer_image(i), &len);
        if (p->elf[i] == NULL)
            return NODE_EXIT_NO_INPUT;
        elf[i] = td_bytes_of(p->elf[i], len);
    }
    return NODE_EXIT_OK;
}

int prover_programs_open(struct prover_command *c, struct prover_programs **out)
{
    struct td_bytes elf[NODE_LAYERS];
    char text[NODE_PROVER_TEXT_BYTES];
    uint64_t threads = (uint64_t)sysconf(_SC_NPROCESSORS_ONLN);

    *out = NULL;
    if (c->threads != NULL && !node_cli_number(&threads, c->threads, 1, 256))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--threads is 1 .. 256, not \"%.20s\"", c->threads);
    struct prover_programs *p = calloc(1, sizeof *p);
    if (p == NULL)
        return NODE_EXIT_INTERNAL;
    int code = read_images(c, p, elf);
    uint64_t memory = (uint64_t)node_config_number(&c->cli.config, NODE_OPT_PROVER_MEM_LIMIT);
    if (code == NODE_EXIT_OK &&
        node_recursion_init(&p->recursion, elf, (size_t)threads - 1, memory, text) != TD_OK)
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_CONFIG, "%s", text);
    for (uint32_t i = 0; i < NODE_LAYERS && code == NODE_EXIT_OK; i++)
        code = prover_device_attach(c, &p->recursion.layers[i]);
    if (code != NODE_EXIT_OK) {
        prover_programs_close(p);
        return code;
    }
    *out = p;
    return NODE_EXIT_OK;
}
