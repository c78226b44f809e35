/* Takes a process over.  Linux turns each system call that is made outside this library into SIGSYS
 * (syscall user dispatch), so the futexes inside glibc and Rust are caught too. */
#define _GNU_SOURCE
#include <asm/prctl.h>
#include <signal.h>
#include <sys/mman.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define TRAPPED_CALL 2 /* si_code SYS_USER_DISPATCH */
#define HAS_RESTORER 0x04000000
#define SYSCALL_INSTRUCTION_BYTES 2
#define AT_RANDOM_BYTES 16u

/* The linker's bounds of this library's code. */
extern char __ehdr_start[] __attribute__((visibility("hidden"))); /* NOLINT */
extern char __etext[] __attribute__((visibility("hidden")));      /* NOLINT */

/* An unwinder looks one byte before a return address, which must not belong to a function. */
__asm__(".text\n"
        "nop\n"
        ".globl __restore_rt\n"
        ".hidden __restore_rt\n"
        ".type __restore_rt, @function\n"
        "__restore_rt:\n"
        "movq $15, %rax\n"
        "syscall\n"
        "ud2\n"
        ".size __restore_rt, . - __restore_rt\n");

void simk_thread_enter(uint32_t slot)
{
    SYS(arch_prctl, ARCH_SET_GS, &simk->threads[slot].slot);
    if (SYS(prctl, PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, __ehdr_start,
            (uintptr_t)__etext - (uintptr_t)__ehdr_start, 0) != 0)
        simk_stop(SIMK_UNAVAILABLE, "this kernel has no syscall user dispatch");
}

static void on_trap(int number, siginfo_t *info, void *context)
{
    ucontext_t *frame = context;
    greg_t *registers = frame->uc_mcontext.gregs;
    (void)number;
    if (info->si_code != TRAPPED_CALL) /* the supervisor has found this thread spinning */
        simk_backtrace();
    if (registers[REG_RAX] == SYS_rt_sigreturn) { /* it needs the program's own stack pointer */
        registers[REG_RIP] = (greg_t)__restore_rt;
        return;
    }
    struct simk_call c = {.number = registers[REG_RAX],
                          .a = {{registers[REG_RDI]},
                                {registers[REG_RSI]},
                                {registers[REG_RDX]},
                                {registers[REG_R10]},
                                {registers[REG_R8]},
                                {registers[REG_R9]}},
                          .frame = frame,
                          .has_mask = true,
                          .mask = frame->uc_sigmask.__val[0]};
    const long result = simk_answer(&c);
    frame->uc_sigmask.__val[0] = c.mask;
    if (result == SIMK_RESTART)
        registers[REG_RIP] -= SYSCALL_INSTRUCTION_BYTES;
    else
        registers[REG_RAX] = result;
}

void simk_handle_traps(uint64_t flags)
{
    const struct {
        void (*handler)(int, siginfo_t *, void *);
        uint64_t flags;
        void (*restorer)(void);
        uint64_t mask;
    } trap = {on_trap, flags | SA_SIGINFO | HAS_RESTORER, __restore_rt, UINT64_MAX};
    SYS(rt_sigaction, SIGSYS, &trap, 0, sizeof trap.mask);
}

static Elf64_auxv_t *read_auxiliary_vector(char **environment)
{
    while (*environment != NULL)
        environment++;
    for (const Elf64_auxv_t *v = (void *)(environment + 1); v->a_type != AT_NULL; v++) {
        const union simk_argument value = {(long)v->a_un.a_val};
        if (v->a_type == AT_SYSINFO_EHDR)
            simk_patch_vdso(value.p);
        else if (v->a_type == AT_RANDOM)
            (void)simk_fill_random(value.p, AT_RANDOM_BYTES);
    }
    return (void *)(environment + 1);
}

/* Runs before any other library's constructor, in the turn of the thread that called execve. */
__attribute__((constructor)) static void enter(int argc, char **argv, char **environment)
{
    const long mapped = SYS(mmap, 0, sizeof *simk, PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_NORESERVE, SIMK_STATE_FD, 0);
    if (mapped < 0) {
        static const char TEXT[] = "libtandem-sim.so works only under `tandem sim run`, and needs "
                                   "1 GiB of address space\n";
        SYS(write, 2, TEXT, sizeof TEXT - 1u);
        SYS(exit_group, 127);
    }
    simk = (void *)mapped;
    simk_handle_traps(0);
    simk_thread_enter(simk->turn);
    simk_program_begins(argc, argv);
    Elf64_auxv_t *vector = read_auxiliary_vector(environment);
    if (simk->static_program[0] != '\0')
        simk_load_program(argv, vector);
}

long simk_call_arch_prctl(struct simk_call *c)
{
    if ((int)c->a[0].n == ARCH_SET_GS)
        simk_stop(SIMK_UNSUPPORTED, "the register gs is the simulator's");
    if ((int)c->a[0].n == ARCH_SET_FS)
        simk_libc_remember();
    return simk_call_quiet(c);
}
