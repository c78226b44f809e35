/* a0 is 1 in the constructor.  If tandem_main returns, the call succeeds without output. */
    .section .start, "ax"
    .globl _start
    .type _start, @function
_start:
    la sp, __stack_top
    call tandem_main
    li a7, 0 /* STOP */
    ecall
