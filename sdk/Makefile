# program.hex is the creation code, for `cast send --create`. Debian has the compiler: gcc-riscv64-unknown-elf.
# Rust also needs `rustup target add riscv32im-unknown-none-elf`.

# Bytes. Every call pays for all of its memory.
STACK = 6144
HEAP = 0
SOURCES = start.S $(wildcard *.c) $(if $(wildcard main.rs),libmain.a)
CFLAGS = -O2 -g -Wall -Wextra
TANDEM = tandem

.DELETE_ON_ERROR:

program.hex: program.elf
	$(TANDEM) program pack $< >$@

program.elf: $(SOURCES) $(wildcard *.h) program.ld Makefile
	riscv64-unknown-elf-gcc -march=rv32im -mabi=ilp32 -mstrict-align -ffreestanding -nostdlib $(CFLAGS) \
		-ffunction-sections -fdata-sections -Wl,--gc-sections \
		-Wl,--defsym=__stack_bytes=$(STACK),--defsym=__heap_bytes=$(HEAP) -T program.ld $(SOURCES) -lgcc -o $@

libmain.a: $(wildcard *.rs)
	rustc --edition 2021 --target riscv32im-unknown-none-elf --crate-type staticlib -O -g -C lto $(RUSTFLAGS) main.rs
