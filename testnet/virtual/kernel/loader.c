/* Static programs, which load no library.  A dynamic one is started in their place, and before any
 * of its code runs, this library does the kernel's work: it maps the program, and jumps to it. */
#define _GNU_SOURCE
#include <elf.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define SEGMENTS_MAX 64u
#define OWN_LINK "/proc/self/exe"

static char program[SIMK_PATH_BYTES]; /* empty: the kernel has loaded it */

static uintptr_t page_floor(uintptr_t address)
{
    return address & ~(uintptr_t)(SIMK_PAGE_BYTES - 1u);
}

static uintptr_t checked(long result)
{
    if (result < 0)
        simk_stop(SIMK_UNSUPPORTED, "%.400s cannot be loaded: errno %ld", program, -result);
    return (uintptr_t)result;
}

static void map_segment(long fd, const Elf64_Phdr *s, uintptr_t shift)
{
    const uintptr_t begin = page_floor(shift + s->p_vaddr),
                    filled = shift + s->p_vaddr + s->p_filesz;
    const int rights = ((s->p_flags & PF_R) != 0 ? PROT_READ : 0) |
                       ((s->p_flags & PF_W) != 0 ? PROT_WRITE : 0) |
                       ((s->p_flags & PF_X) != 0 ? PROT_EXEC : 0);
    checked(SYS(mprotect, begin, shift + s->p_vaddr + s->p_memsz - begin, rights));
    if (s->p_filesz == 0)
        return;
    checked(SYS(mmap, begin, filled - begin, rights, MAP_PRIVATE | MAP_FIXED, fd,
                page_floor(s->p_offset)));
    if (s->p_memsz > s->p_filesz && (rights & PROT_WRITE) != 0)
        memset((union simk_argument){(long)filled}.p, 0, -filled % SIMK_PAGE_BYTES);
}

/* Returns by how much the program's addresses are shifted, and fills that of its segments' list. */
static uintptr_t map_program(uintptr_t *list, long fd, const Elf64_Ehdr *header)
{
    Elf64_Phdr segments[SEGMENTS_MAX];
    const long len = header->e_phnum * (long)sizeof segments[0];
    uintptr_t low = UINTPTR_MAX, high = 0;
    if (header->e_phnum > SEGMENTS_MAX || SYS(pread64, fd, segments, len, header->e_phoff) != len)
        checked(-ENOEXEC);
    const Elf64_Phdr *const end = segments + header->e_phnum;
    for (const Elf64_Phdr *s = segments; s < end; s++) {
        if (s->p_type == PT_LOAD && s->p_vaddr < low)
            low = page_floor(s->p_vaddr);
        if (s->p_type == PT_LOAD && s->p_vaddr + s->p_memsz > high)
            high = s->p_vaddr + s->p_memsz;
    }
    const bool is_fixed = header->e_type == ET_EXEC;
    const uintptr_t shift =
        checked(SYS(mmap, is_fixed ? low : 0, high - low, PROT_NONE,
                    MAP_PRIVATE | MAP_ANONYMOUS | (is_fixed ? MAP_FIXED_NOREPLACE : 0), -1, 0)) -
        low;
    for (const Elf64_Phdr *s = segments; s < end; s++) {
        if (s->p_type != PT_LOAD)
            continue;
        map_segment(fd, s, shift);
        if (header->e_phoff - s->p_offset < s->p_filesz)
            *list = shift + s->p_vaddr + header->e_phoff - s->p_offset;
    }
    return shift;
}

void simk_load_program(char **argv, Elf64_auxv_t *vector)
{
    Elf64_Ehdr header = {0};
    uintptr_t list = 0;
    strcpy(program, simk->static_program);
    const long fd = (long)checked(SYS(open, program, O_RDONLY));
    SYS(read, fd, &header, sizeof header);
    const uintptr_t entry = map_program(&list, fd, &header) + header.e_entry;
    SYS(close, fd);
    SYS(prctl, PR_SET_NAME, strrchr(program, '/') + 1);
    for (Elf64_auxv_t *v = vector; v->a_type != AT_NULL; v++)
        v->a_un.a_val = v->a_type == AT_PHDR     ? list
                        : v->a_type == AT_PHNUM  ? header.e_phnum
                        : v->a_type == AT_ENTRY  ? entry
                        : v->a_type == AT_EXECFN ? (uintptr_t)program
                        : v->a_type == AT_BASE   ? 0
                                                 : v->a_un.a_val;
    /* A program begins with the count of its arguments on top of the stack, and rdx as 0. */
    __asm__ volatile("mov %0, %%rsp; jmp *%1" : : "c"(argv - 1), "a"(entry), "d"(0) : "memory");
    __builtin_unreachable();
}

const char *simk_real_path(const char *path)
{
    return program[0] != '\0' && path != NULL && strcmp(path, OWN_LINK) == 0 ? program : path;
}

long simk_call_readlink(struct simk_call *c)
{
    const union simk_argument *a = c->number == SYS_readlinkat ? c->a + 1 : c->a;
    if (simk_real_path(a[0].p) != program)
        return simk_call_quiet(c);
    const size_t len = strnlen(program, (uint32_t)a[2].n);
    memcpy(a[1].p, program, len);
    return (long)len;
}
