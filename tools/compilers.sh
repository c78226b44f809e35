#!/usr/bin/env bash
# Install from conda-forge, into build-tools/conda, the compilers that Debian 12 lacks: nvcc, and Rust with the target
# of native programs.  Meson and the tests look there.
set -eu -o pipefail
cd "$(dirname "$0")/.."
packages=(cuda-{nvcc-tools,nvcc-impl,cudart-dev,cuobjdump,nvdisasm}'=12.9' {rust,rust-src}'=1.95.0')
target=riscv32im-unknown-none-elf
prefix=$PWD/build-tools/conda
installed="${packages[*]} alloc"

[ "$(cat "$prefix/installed" 2>/dev/null)" != "$installed" ] || exit 0
if ! command -v micromamba >/dev/null; then
    echo "nvcc and Rust come from conda-forge: install micromamba, then run the command again" >&2
    exit 69
fi
echo "installing ${packages[*]} into build-tools/conda"
rm -rf "$prefix"
micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge "${packages[@]}"

# conda-forge has no library for this target.  A program needs three crates, which use unstable features.
sources=$prefix/lib/rustlib/src/rust/library
compile() {
    RUSTC_BOOTSTRAP=1 "$prefix/bin/rustc" --edition 2024 --target "$target" --crate-type rlib -O --cap-lints allow \
        -Z force-unstable-if-unmarked --out-dir "$prefix/lib/rustlib/$target/lib" --crate-name "$@"
}
compile core "$sources/core/src/lib.rs"
compile compiler_builtins --cfg 'feature="compiler-builtins"' --cfg 'feature="mem"' \
    "$sources/compiler-builtins/compiler-builtins/src/lib.rs"
compile alloc "$sources/alloc/src/lib.rs"

touch meson.build # so that an existing build folder looks for nvcc again
echo "$installed" >"$prefix/installed"
