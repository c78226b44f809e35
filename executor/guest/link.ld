/* The guest's memory map, normative in the prover's design: the image from 0x10000, the zero region
 * below 0x20000000.  Text has a segment of its own: only it may be executed, and it is never written.
 * Constants are apart from the text, so that the program table holds instructions only.
 * --defsym=__segment_align=4096 makes the image loadable by systems with pages (tests). */
OUTPUT_ARCH(riscv)
ENTRY(_start)

PHDRS
{
    text PT_LOAD FLAGS(5);
    constants PT_LOAD FLAGS(4);
    data PT_LOAD FLAGS(6);
    zero PT_LOAD FLAGS(6);
}

SECTIONS
{
    . = 0x00010000;
    .text : {
        KEEP(*(.guest_start)) /* not .text.start: that is where a C function `start` goes */
        *(.text .text.*)
        . = ALIGN(4);
    } :text
    . = ALIGN(DEFINED(__segment_align) ? __segment_align : 16);
    .rodata : { *(.rodata .rodata.* .srodata .srodata.*) . = ALIGN(4); } :constants
    . = ALIGN(DEFINED(__segment_align) ? __segment_align : 16);
    .data : { *(.data .data.* .sdata .sdata.*) . = ALIGN(4); } :data

    . = 0x01000000;
    .bss (NOLOAD) : { *(.sbss .sbss.* .bss .bss.* COMMON) . = ALIGN(16); } :zero
    __bss_end = .;
    __stack_top = 0x20000000;
    ASSERT(__bss_end <= 0x02000000, "bss leaves too little room for arenas and stack")
    ASSERT(!DEFINED(__global_pointer$), "a native program leaves its own value in gp")

    /DISCARD/ : { *(.comment) *(.note .note.*) *(.eh_frame) }
}
