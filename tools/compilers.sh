#!/usr/bin/env bash
# Install into build-tools what the checks need and Debian 12 lacks: nvcc from conda-forge, and Rust's library for the
# target of native programs.  Meson and the tests look there.  Usage: tools/compilers.sh [nvcc]
set -eu -o pipefail
cd "$(dirname "$0")/.."

install_nvcc() {
    # A later release would need a later driver on every machine that runs the tarball.
    local packages=(cuda-{nvcc-tools,nvcc-impl,cudart-dev,cuobjdump,nvdisasm}'=12.9') prefix=$PWD/build-tools/conda
    [ "$(cat "$prefix/installed" 2>/dev/null)" != "${packages[*]}" ] || return 0
    if ! command -v micromamba >/dev/null; then
        echo "nvcc comes from conda-forge: install micromamba, then run the command again" >&2
        exit 69
    fi
    echo "installing ${packages[*]} into build-tools/conda"
    rm -rf "$prefix"
    micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge "${packages[@]}"
    touch meson.build # so that an existing build folder looks for nvcc again
    echo "${packages[*]}" >"$prefix/installed"
}

# Not every distribution of Rust has this target, but each has the sources.  A program needs three crates.
build_rust_library() {
    local target=riscv32im-unknown-none-elf sysroot=$PWD/build-tools/rust version sources
    version=$(rustc --version 2>/dev/null) || true
    if ! printf '%s\n' "rustc 1.100" "$version" | sort -CV; then
        echo "the checks need Rust 1.100 or later, and found ${version:-none}: install it with rustup" >&2
        exit 69
    fi
    [ "$(cat "$sysroot/installed" 2>/dev/null)" != "$version" ] || return 0
    echo "building Rust's library for $target into build-tools/rust"
    sources=$(rustc --print sysroot)/lib/rustlib/src/rust/library
    [ -d "$sources" ] || rustup component add rust-src
    rm -rf "$sysroot"
    # They use unstable features.
    local compile=(env RUSTC_BOOTSTRAP=1 rustc --edition 2024 --target "$target" --sysroot "$sysroot" --crate-type rlib -O
        --cap-lints allow -Z force-unstable-if-unmarked --out-dir "$sysroot/lib/rustlib/$target/lib" --crate-name)
    "${compile[@]}" core "$sources/core/src/lib.rs"
    "${compile[@]}" compiler_builtins --cfg 'feature="compiler-builtins"' --cfg 'feature="mem"' \
        "$sources/compiler-builtins/compiler-builtins/src/lib.rs"
    "${compile[@]}" alloc "$sources/alloc/src/lib.rs"
    echo "$version" >"$sysroot/installed"
}

install_nvcc
[ "${1:-}" = nvcc ] || build_rust_library
