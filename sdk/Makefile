# `make` builds program.hex, the creation code for `cast send --create`, and writes each description's ABI and Solidity
# interface to generated/. `make debug.elf` builds a program that prints in `tandem program run`.
#
# Debian has the compiler, gcc-riscv64-unknown-elf, and the optional libc, picolibc-riscv64-unknown-elf.
# Rust also needs `rustup target add riscv32im-unknown-none-elf`.

# Bytes. Every call pays for all of its memory. An empty HEAP is 16384 if the program allocates, and 0 if not.
STACK = 6144
HEAP =
SOURCES = start.S $(wildcard *.c)
CFLAGS = -O2 -g -Wall -Wextra
TANDEM = tandem

GCC = riscv64-unknown-elf-gcc
LIBC := $(filter /%,$(shell $(GCC) -print-file-name=picolibc.specs))
NO_LIBC = echo "note: <string.h>, malloc and tandem_debug need the package picolibc-riscv64-unknown-elf" >&2
RUST = $(wildcard main.rs)
TARGET = riscv32im-unknown-none-elf
BINDINGS = $(patsubst %.idl,generated/%.$(if $(RUST),rs,h),$(wildcard *.idl))

.DELETE_ON_ERROR:
.PHONY: always clean

program.hex: program.elf
	$(TANDEM) program pack $< >$@

program.elf debug.elf: %.elf: $(SOURCES) $(if $(RUST),target/%/$(TARGET)/release/libmain.a) $(BINDINGS) \
		$(wildcard *.h) program.ld Makefile
	$(GCC) -march=rv32im -mabi=ilp32 -mstrict-align -ffreestanding -nostdlib $(LIBC:%=--specs=%) \
		-fsanitize=integer-divide-by-zero -fno-sanitize-recover $(if $(filter debug,$*),-DTANDEM_DEBUG) $(CFLAGS) \
		-ffunction-sections -fdata-sections -Wl,--gc-sections -T program.ld \
		-Wl,--defsym=__stack_bytes=$(STACK) $(HEAP:%=-Wl,--defsym=__heap_bytes=%) \
		$(SOURCES) $(filter target/%,$^) -Wl,--start-group $(if $(LIBC),-lc) -lgcc -Wl,--end-group \
		-o $@ $(if $(LIBC),,|| { $(NO_LIBC); false; })

generated/%.h: %.idl
	$(TANDEM) program bind $<

generated/%.rs: %.idl
	$(TANDEM) program bind --rust $<

# The paths of crates end up in the code, where a home folder does not belong.
target/%/$(TARGET)/release/libmain.a: $(BINDINGS) always
	RUSTFLAGS="--remap-path-prefix=$${CARGO_HOME:-$$HOME/.cargo}=cargo $(RUSTFLAGS)" \
		cargo build --quiet --release --target $(TARGET) --target-dir target/$* $(if $(filter debug,$*),--features debug)

clean:
	rm -rf program.hex program.elf debug.elf generated target
