#define _GNU_SOURCE
#include "testnet/virtual/kernel/executable.h"

#include <elf.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "testnet/virtual/kernel/format.h"
#include "testnet/virtual/kernel/raw.h"

#define INTERPRETERS_MAX 5u /* as in Linux */
#define LINE_BYTES 256u
/* Any dynamic program can take the library to a static one, as loader.c explains. */
#define CARRIER "/bin/sh"

static bool has_loader(long fd, const Elf64_Ehdr *header)
{
    Elf64_Phdr segment = {0};
    for (size_t i = 0; i < header->e_phnum && segment.p_type != PT_INTERP; i++)
        SYS(pread64, fd, &segment, sizeof segment, header->e_phoff + i * sizeof segment);
    return segment.p_type == PT_INTERP;
}

static const char *problem_of(char static_path[SIMK_PATH_BYTES], long fd, const Elf64_Ehdr *header)
{
    char link[32];
    struct stat about = {0};
    SYS(fstat, fd, &about);
    if (header->e_ident[EI_CLASS] != ELFCLASS64 || header->e_machine != EM_X86_64)
        return "is not for x86-64";
    if ((about.st_mode & (S_ISUID | S_ISGID)) != 0)
        return "is set-uid";
    if (has_loader(fd, header))
        return NULL;
    (void)simk_format(link, sizeof link, "/proc/self/fd/%ld", fd);
    const long len = SYS(readlink, link, static_path, SIMK_PATH_BYTES - 1u);
    static_path[len > 0 ? len : 0] = '\0';
    return NULL;
}

const char *simk_executable_problem(char static_path[SIMK_PATH_BYTES], const char *path)
{
    union {
        Elf64_Ehdr header;
        char line[LINE_BYTES];
    } start;
    static_path[0] = '\0';
    for (unsigned depth = 0; depth < INTERPRETERS_MAX && SYS(access, path, X_OK) == 0; depth++) {
        const long fd = SYS(open, path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
        memset(&start, 0, sizeof start);
        SYS(read, fd, start.line, sizeof start.line - 1u);
        const bool is_elf = memcmp(start.line, ELFMAG, SELFMAG) == 0;
        const char *problem = fd < 0   ? "cannot be read"
                              : is_elf ? problem_of(static_path, fd, &start.header)
                                       : NULL;
        SYS(close, fd);
        if (memcmp(start.line, "#!", 2) != 0)
            return depth > 0 && static_path[0] != '\0' ? "has a static interpreter" : problem;
        char *interpreter = start.line + 2 + strspn(start.line + 2, " \t");
        interpreter[strcspn(interpreter, " \t\n")] = '\0';
        path = interpreter;
    }
    return NULL;
}

long simk_execute(const char *path, char *const *argv, const char *const *variables)
{
    return SYS(execve, simk->static_program[0] != '\0' ? CARRIER : path, argv, variables);
}
