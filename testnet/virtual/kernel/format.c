#include "testnet/virtual/kernel/format.h"

#include <asm/prctl.h>
#include <stdio.h>

#include "testnet/virtual/kernel/raw.h"

static uintptr_t libc_thread; /* 0: every thread is the C library's */

void simk_libc_remember(void)
{
    if (libc_thread == 0)
        SYS(arch_prctl, ARCH_GET_FS, &libc_thread);
}

void simk_libc_resume(void)
{
    if (libc_thread != 0)
        SYS(arch_prctl, ARCH_SET_FS, libc_thread);
}

int simk_vformat(char *out, size_t room, const char *format, va_list args)
{
    uintptr_t own = 0;
    if (libc_thread != 0)
        SYS(arch_prctl, ARCH_GET_FS, &own);
    simk_libc_resume();
    const int len = vsnprintf(out, room, format, args);
    if (libc_thread != 0)
        SYS(arch_prctl, ARCH_SET_FS, own);
    return len;
}

int simk_format(char *out, size_t room, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    const int len = simk_vformat(out, room, format, args);
    va_end(args);
    return len;
}
