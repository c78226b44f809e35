/* System calls without the C library.  Inside the preloaded library they are the only ones that
 * reach the kernel, since Linux traps those that are made from any other address. */
#pragma once

#include <stdint.h>
#include <sys/syscall.h>

/* Makes the call, and returns its result or a negated errno. */
#ifdef __clang_analyzer__
/* The analyzer assumes that assembly fills no buffer, but allows it to an unknown function. */
long simk_raw(long number, long a, long b, long c, long d, long e, long f);
#else
static inline long simk_raw(long number, long a, long b, long c, long d, long e, long f)
{
    register long r10 __asm__("r10") = d;
    register long r8 __asm__("r8") = e;
    register long r9 __asm__("r9") = f;
    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
    return number;
}
#endif

#define SIMK_RAW6(number, a, b, c, d, e, f, ...)                                                   \
    simk_raw(number, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
/* As in SYS(close, fd): one to six arguments of any scalar type. */
#define SYS(name, ...) SIMK_RAW6(SYS_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)
