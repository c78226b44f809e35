/* a0 is 1 in the constructor.  If tandem_main returns, the call succeeds without output.
 *
 * The stack ends where the thread-local variables begin, and gp points there.  The machine has no
 * tp, so `tandem program pack` lets gp stand in for it when it finds the `mv` below. */
    .section .start, "ax"
    .globl _start
    .type _start, @function
_start:
    .option push
    .option norelax
    la sp, __global_pointer$
    .option pop
    mv gp, sp
    call tandem_main
    li a7, 0 /* STOP */
    ecall
