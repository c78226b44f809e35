#include "tests/prover/cuda/sass/module.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/host/file.h"

#define FILE_BYTES_MAX ((size_t)64 << 20)
#define ALIGN 8u

_Static_assert(sizeof(struct sass_instruction) == 88, "decode.py packs it so");

static uint32_t take_number(struct td_reader *r)
{
    uint64_t number = 0;
    td_get_bytes(r, &number, sizeof number);
    return (uint32_t)number;
}

static struct td_bytes take_part(struct td_reader *r)
{
    const struct td_bytes part = td_get_view(r, take_number(r));
    (void)td_get_view(r, -part.len % ALIGN);
    return part;
}

void sass_module_load(struct sass_module *out, const char *path)
{
    struct td_reader r;
    size_t len = 0;
    *out = (struct sass_module){.file = td_file_read(path, FILE_BYTES_MAX, &len)};
    TD_ASSERT(out->file != NULL);
    td_reader_init(&r, out->file, len);
    out->arguments_at = take_number(&r);
    out->shared_at = take_number(&r);
    out->constants = take_part(&r);
    out->addresses = take_part(&r);
    out->tables = take_part(&r);
    while (r.err == TD_OK && td_reader_left(&r) > 0) {
        TD_ASSERT(out->kernel_count < sizeof out->kernels / sizeof out->kernels[0]);
        struct sass_kernel *k = &out->kernels[out->kernel_count++];
        k->symbol = (const char *)take_part(&r).ptr;
        k->registers = take_number(&r);
        k->jump_tables = take_part(&r);
        const struct td_bytes code = take_part(&r);
        k->code = (void *)code.ptr;
        k->count = (uint32_t)(code.len / sizeof *k->code);
    }
    TD_ASSERT(r.err == TD_OK);
}

struct sass_kernel *sass_module_find(struct sass_module *m, const char *symbol)
{
    uint32_t i = 0;
    while (i < m->kernel_count && strcmp(m->kernels[i].symbol, symbol) != 0)
        i++;
    TD_ASSERT(i < m->kernel_count);
    return &m->kernels[i];
}
