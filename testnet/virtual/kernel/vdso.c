/* Linux answers some calls inside the process, in the vDSO, where no trap sees them.  This
 * process's copy of each such function gets a jump to the simulator's. */
#define _GNU_SOURCE
#include <elf.h>
#include <string.h>
#include <sys/mman.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define JUMP 0xE9
#define JUMP_BYTES 5
#define CLOCKS 3u

/* glibc 2.41 asks for the size of a state first, with an `opaque_len` of all ones. */
static long vdso_getrandom(void *out, size_t len, unsigned flags, void *opaque, size_t opaque_len)
{
    (void)flags;
    (void)opaque;
    return opaque_len == SIZE_MAX || simk == NULL ? -ENOSYS : simk_fill_random(out, len);
}

static uintptr_t replacement_of(const char *name)
{
    return strcmp(name, "__vdso_clock_gettime") == 0  ? (uintptr_t)simk_clock_gettime
           : strcmp(name, "__vdso_gettimeofday") == 0 ? (uintptr_t)simk_gettimeofday
           : strcmp(name, "__vdso_time") == 0         ? (uintptr_t)simk_time
           : strcmp(name, "__vdso_getcpu") == 0       ? (uintptr_t)simk_getcpu
           : strcmp(name, "__vdso_getrandom") == 0    ? (uintptr_t)vdso_getrandom
                                                      : 0;
}

static void write_jump(char *from, uintptr_t to)
{
    const int64_t distance = (int64_t)(to - (uintptr_t)from) - JUMP_BYTES;
    const int32_t operand = (int32_t)distance;
    if (operand != distance)
        simk_stop(SIMK_UNSUPPORTED, "the vDSO is out of reach; lower the limit of the stack");
    *(uint8_t *)from = JUMP;
    memcpy(from + 1, &operand, sizeof operand);
}

void simk_patch_vdso(char *vdso)
{
    const Elf64_Ehdr *header = (void *)vdso;
    const Elf64_Shdr *sections = (void *)(vdso + header->e_shoff);
    const size_t end = header->e_shoff + header->e_shnum * sizeof *sections;
    uint32_t replaced = 0;
    if (SYS(mprotect, vdso, end, PROT_READ | PROT_WRITE | PROT_EXEC) != 0)
        simk_stop(SIMK_UNAVAILABLE,
                  "this kernel has sealed the vDSO, whose clocks must be replaced");
    for (const Elf64_Shdr *s = sections; s < sections + header->e_shnum; s++) {
        if (s->sh_type != SHT_DYNSYM)
            continue;
        const Elf64_Sym *symbols = (void *)(vdso + s->sh_offset);
        const char *names = vdso + sections[s->sh_link].sh_offset;
        for (size_t i = 0; i < s->sh_size / sizeof *symbols; i++) {
            const uintptr_t replacement = replacement_of(names + symbols[i].st_name);
            if (replacement != 0)
                write_jump(vdso + symbols[i].st_value, replacement);
            replaced += replacement != 0;
        }
    }
    if (replaced < CLOCKS)
        simk_stop(SIMK_UNAVAILABLE, "this kernel's vDSO lacks the clocks that the simulator knows");
}
