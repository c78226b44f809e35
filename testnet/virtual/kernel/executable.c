#define _GNU_SOURCE
#include "testnet/virtual/kernel/executable.h"

#include <elf.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "testnet/virtual/kernel/raw.h"

#define INTERPRETERS_MAX 5u /* as in Linux */
#define LINE_BYTES 256u

static bool has_loader(long fd, const Elf64_Ehdr *header)
{
    Elf64_Phdr segment = {0};
    for (size_t i = 0; i < header->e_phnum && segment.p_type != PT_INTERP; i++)
        SYS(pread64, fd, &segment, sizeof segment, header->e_phoff + i * sizeof segment);
    return segment.p_type == PT_INTERP;
}

static bool is_go(long fd, const Elf64_Ehdr *header)
{
    static const char SECTION[] = ".go.buildinfo";
    Elf64_Shdr names = {0};
    char text[2048] = "";
    SYS(pread64, fd, &names, sizeof names, header->e_shoff + header->e_shstrndx * sizeof names);
    const long len =
        SYS(pread64, fd, text, names.sh_size < sizeof text ? names.sh_size : sizeof text,
            names.sh_offset);
    return len > 0 && memmem(text, (size_t)len, SECTION, sizeof SECTION) != NULL;
}

static const char *problem_of(long fd, const Elf64_Ehdr *header)
{
    struct stat about = {0};
    SYS(fstat, fd, &about);
    if (header->e_ident[EI_CLASS] != ELFCLASS64 || header->e_machine != EM_X86_64)
        return "is not for x86-64";
    if ((about.st_mode & (S_ISUID | S_ISGID)) != 0)
        return "is set-uid";
    if (is_go(fd, header))
        return "is written in Go";
    return has_loader(fd, header) ? NULL : "is linked statically";
}

const char *simk_executable_problem(const char *path)
{
    union {
        Elf64_Ehdr header;
        char line[LINE_BYTES];
    } start;
    for (unsigned depth = 0; depth < INTERPRETERS_MAX && SYS(access, path, X_OK) == 0; depth++) {
        const long fd = SYS(open, path, O_RDONLY | O_CLOEXEC);
        memset(&start, 0, sizeof start);
        SYS(read, fd, start.line, sizeof start.line - 1u);
        const bool is_elf = memcmp(start.line, ELFMAG, SELFMAG) == 0;
        const char *problem = fd < 0   ? "cannot be read"
                              : is_elf ? problem_of(fd, &start.header)
                                       : NULL;
        SYS(close, fd);
        if (memcmp(start.line, "#!", 2) != 0)
            return problem;
        char *interpreter = start.line + 2 + strspn(start.line + 2, " \t");
        interpreter[strcspn(interpreter, " \t\n")] = '\0';
        path = interpreter;
    }
    return NULL;
}
