/* Images and inputs from files, for the tests and tools of this folder.  Whatever goes wrong is
 * printed and ends the process. */
#pragma once

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "executor/rv32/program.h"

static inline _Noreturn void files_fail(const char *what, const char *why)
{
    fprintf(stderr, "%s: %s\n", what, why);
    exit(1);
}

/* `head` zero bytes, the file, zeros up to a word; *len: of the file.  The caller frees it. */
static inline uint8_t *files_read(const char *path, size_t head, size_t *len)
{
    FILE *f = fopen(path != NULL ? path : "", "rb");
    long size = f != NULL && fseek(f, 0, SEEK_END) == 0 ? ftell(f) : -1;
    uint8_t *bytes = size >= 0 ? calloc(1, head + (size_t)size + 4) : NULL;
    *len = (size_t)size;
    if (bytes == NULL || fseek(f, 0, SEEK_SET) != 0 || fread(bytes + head, 1, *len, f) != *len)
        files_fail(path != NULL ? path : "no file is named", strerror(errno));
    fclose(f);
    return bytes;
}

/* The caller frees out->elf.ptr. */
static inline void files_read_program(struct rv32_program *out, const char *path)
{
    size_t len;
    const uint8_t *elf = files_read(path, 0, &len);
    enum rv32_load verdict = rv32_program_decode(out, td_bytes_of(elf, len));
    if (verdict != RV32_LOADED)
        files_fail(path, rv32_load_text(verdict));
}

/* An argument that names an image takes the place of *program, which is zero at first. */
static inline bool files_take_image(struct rv32_program *program, const char *argument)
{
    size_t len = strlen(argument);
    if (len < 4 || strcmp(argument + len - 4, ".elf") != 0) {
        if (program->elf.ptr == NULL)
            files_fail(argument, "an image, NAME.elf, must come before it");
        return false;
    }
    free((void *)program->elf.ptr);
    files_read_program(program, argument);
    return true;
}

/* As a guest finds it: the length first.  The caller frees it. */
static inline struct td_bytes files_read_input(const char *path)
{
    size_t len;
    uint8_t *input = files_read(path, 4, &len);
    memcpy(input, &(uint32_t){(uint32_t)len}, 4);
    return td_bytes_of(input, (len + 7) & ~(size_t)3);
}
