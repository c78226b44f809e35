#!/usr/bin/env bash
# Check that GCC, Python and Node.js are as new as Tandem needs.  Those that are missing or older come from conda-forge
# into build-tools/toolchain, which the Makefile puts first on PATH.  With CC set, meson.build judges that compiler.
set -eu -o pipefail
folder=$(cd "${0%/*}/.." && pwd -P)/build-tools/toolchain
PATH=$folder/bin:$PATH

packages=()
# need PACKAGE VERSION COMMAND…: the command prints the version that is there.
need() {
    local has
    has=$("${@:3}" 2>/dev/null | grep -oE '[0-9.]+' | head -n 1) || true
    printf '%s\n' "$2" "$has" | sort -CV && return
    echo "toolchain: Tandem needs $3 $2 or later, and found ${has:-none}"
    packages+=("$1=$2")
}
[ -n "${CC:-}" ] || need gcc_impl_linux-"$(uname -m | sed 's/x86_64/64/')" 16 gcc -dumpfullversion
need python 3.15 python3 --version
need nodejs 26 node --version
[ ${#packages[@]} -gt 0 ] || exit 0

if ! command -v micromamba >/dev/null; then
    echo "toolchain: put them on PATH, or install micromamba, which then fetches them: docs/start/install.md" >&2
    exit 69
fi
echo "toolchain: installing ${packages[*]} into build-tools/toolchain"
mkdir -p "$folder/bin"
for package in "${packages[@]}"; do
    prefix=$folder/${package%=*}
    rm -rf "$prefix"
    micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge "$package" || {
        echo "toolchain: micromamba could not install $package from conda-forge; check the network and its certificates" >&2
        exit 69
    }
    # Only these go on PATH: a prefix also has its own openssl, sqlite3 and linker.
    case $package in
        python*) ln -sf "$prefix/bin/python3" "$folder/bin" ;;
        nodejs*) ln -sf "$prefix"/bin/{node,npm,npx} "$folder/bin" ;;
        gcc*)
            # Programs link with the system's libraries, not with those that come with the compiler.
            rm "$prefix"/lib/gcc/*/*/specs # it adds the prefix to each program's RPATH
            printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' "$prefix"/bin/*-linux-gnu-gcc >"$folder/bin/gcc"
            chmod +x "$folder/bin/gcc"
            ln -sf gcc "$folder/bin/cc"
            ln -sf "$prefix"/bin/*-linux-gnu-gcov "$folder/bin/gcov"
            ;;
    esac
done
