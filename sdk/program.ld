/* A program's memory: stack, thread-local data, other data, zeros, heap.
 * The stack lies lowest, so that an overflow faults. */
OUTPUT_ARCH(riscv)
ENTRY(_start)

PHDRS
{
    data PT_LOAD FLAGS(6);
    text PT_LOAD FLAGS(5);
}

SECTIONS
{
    PROVIDE(__stack_bytes = 6144);
    . = ALIGN(0x00010000 + __stack_bytes, 16);
    .tdata : { *(.tdata .tdata.*) } :data
    .tbss : { *(.tbss .tbss.* .tcommon) } :data
    . = ADDR(.tbss) + SIZEOF(.tbss); /* the linker reserves no room for this one */
    __stack_top = SIZEOF(.tdata) > 0 ? ADDR(.tdata) : ADDR(.tbss);
    PROVIDE(__global_pointer$ = __stack_top);
    .data : { *(.rodata .rodata.* .srodata .srodata.* .data .data.* .sdata .sdata.*) } :data
    .bss (NOLOAD) : {
        /* runtime.c's counter is here unless the program never allocates. */
        *(.bss.tandem_heap)
        PROVIDE(__heap_bytes = ABSOLUTE(ABSOLUTE(.) > ADDR(.bss) ? 16384 : 0));
        *(.sbss .sbss.* .bss .bss.* COMMON)
        . = ALIGN(16);
        tandem_heap_start = .;
        . = ALIGN(ABSOLUTE(.) + __heap_bytes + 1, 4096);
        tandem_heap_end = .;
    } :data
    .init_array : { KEEP(*(.init_array .init_array.*)) } :data
    ASSERT(SIZEOF(.init_array) == 0, "a program runs no static constructors")

    . = 0x01000000;
    .text : { KEEP(*(.start)) *(.text .text.*) . = ALIGN(4); } :text

    /DISCARD/ : { *(.comment) *(.note .note.*) *(.eh_frame) }
}
