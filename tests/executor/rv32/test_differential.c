/* The emulator against qemu-riscv32, an implementation by other people.
 * Method: (1) random instruction sequences that dump all registers and the memory they used
 * (differential.h; `make mutate` runs a million instructions); (2) a compiled program. */
#include <criterion/criterion.h>

#include "tests/executor/rv32/differential.h"
#include "tests/executor/rv32/image.h"

#define PROGRAMS 60u
#define LINUX_WRITE 64u

Test(rv32_differential, random_programs)
{
    struct differential d;
    cr_assert(differential_open(&d));
    for (uint64_t seed = 1; seed <= PROGRAMS; seed++)
        cr_expect(differential_run(&d, seed), "%s", d.fault);
    cr_expect_gt(d.instructions, 1500 * PROGRAMS);
    differential_close(&d);
}

#ifdef TD_TEST_GUEST_DIR
Test(rv32_differential, a_compiled_program)
{
    static uint8_t wrote[8192];
    struct image i;
    const char *path = TD_TEST_GUEST_DIR "/differential-guest.elf";
    cr_assert(image_open(&i, path, NULL, 0));
    rv32_run(&i.m, UINT64_C(1) << 32);
    cr_assert(i.m.stop == RV32_STOP_CALL && i.m.fault == LINUX_WRITE, "%s %08x at %08x",
              rv32_stop_text(i.m.stop), i.m.fault, i.m.pc);
    ptrdiff_t len = differential_qemu(path, wrote, sizeof wrote);
    cr_assert_gt(len, 4000);
    cr_assert_eq(i.m.x[12], (size_t)len);
    const uint8_t *own = rv32_memory_at(&i.m, i.m.x[11], (size_t)len, false);
    cr_assert_not_null(own);
    cr_assert_arr_eq(own, wrote, (size_t)len);
    image_close(&i);
}
#endif
