#include "cli/monitor/tar.h"

#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"

#define BLOCK 512u

struct header {
    char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type, link[100];
    char magic[6], version[2], owner[32], group[32], device[16], prefix[155], rest[12];
};
_Static_assert(sizeof(struct header) == BLOCK, "a header is a block");

/* Octal digits and a zero fill the field. */
static void put_octal(char *field, size_t bytes, uint64_t value)
{
    field[--bytes] = '\0';
    for (; bytes > 0; value >>= 3)
        field[--bytes] = (char)('0' + (value & 7u));
}

static void sum(struct header *h)
{
    const unsigned char *bytes = (const unsigned char *)h;
    uint64_t total = 0;
    memset(h->checksum, ' ', sizeof h->checksum);
    for (size_t i = 0; i < sizeof *h; i++)
        total += bytes[i];
    put_octal(h->checksum, 7, total);
}

bool node_tar_put(FILE *to, const char *name, uint64_t seconds, const void *content, size_t len)
{
    static const char ZEROS[BLOCK];
    struct header h = {.type = '0', .magic = "ustar", .version = {'0', '0'}};
    TD_ASSERT(strlen(name) < sizeof h.name);
    strcpy(h.name, name);
    put_octal(h.mode, sizeof h.mode, 0600);
    put_octal(h.uid, sizeof h.uid, 0);
    put_octal(h.gid, sizeof h.gid, 0);
    put_octal(h.size, sizeof h.size, len);
    put_octal(h.mtime, sizeof h.mtime, seconds);
    sum(&h);
    size_t padding = (BLOCK - len % BLOCK) % BLOCK;
    return fwrite(&h, sizeof h, 1, to) == 1 && fwrite(content, 1, len, to) == len &&
           fwrite(ZEROS, 1, padding, to) == padding;
}

bool node_tar_end(FILE *to)
{
    static const char ZEROS[2u * BLOCK];
    return fwrite(ZEROS, sizeof ZEROS, 1, to) == 1;
}
