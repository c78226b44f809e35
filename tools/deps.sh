#!/usr/bin/env bash
# Install what is missing, and say what.  Usage: tools/deps.sh [run|guest|lint|test|checked|checked-long|all|docs|diagrams|fuzz|fleet|dist|arm64|packaging|containers|namespaces]   (default: test)
#   run   what the programs are built and run with: `make testnet`, `make install`
#   guest the cross compiler, without which `make install` has only the released guest image
#   lint  what `make lint` runs        test  run and guest, and what else `make test` needs
#   checked  Coq and Python's venv, for `make checked`        checked-long  the second solver
#   all   test, lint and checked plus clang, its sanitizer runtimes and clang-tidy (fuzz, tidy, CI), and
#         qemu-user (one more check of the emulator)
#   fleet test plus Prometheus, which `make fleet` uses if it is there; Debian starts it as a service
#   docs  mkdocs, for `make docs` and `make install`        diagrams  Graphviz
#   dist  patchelf, for `make dist`        packaging  debootstrap and buildah, for `make installed-job dist-job`
#   arm64  the cross compiler, for `make dist-arm64`        --libraries  only names the libraries of `run`
#   containers  podman and its helpers, for `make pods-job compose-job launch-walk`
#   namespaces  ip and nft, for `make found-job`        fuzz  llvm-symbolizer, for `make fuzz`
# Every requirement is probed by what it provides, so tools that did not come from a package count.
set -u

has_command() { command -v "$1" >/dev/null 2>&1; }
has_library() { has_command pkg-config && pkg-config --exists "$1"; }
has_libc() { echo '#include <stdio.h>' | cc -E -x c - >/dev/null 2>&1; }
has_header() { echo "#include <$1>" | cc -E -x c - >/dev/null 2>&1; }
has_postgres() { has_command initdb || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null; }
has_theme() { mkdocs build --help 2>&1 | grep -q "$1"; }
has_sanitizers() {
    has_command clang-22 && echo 'int main(void){return 0;}' |
        clang-22 -fsanitize=address,undefined -x c - -o /dev/null >/dev/null 2>&1
}

# package | probe
PYTHON='python3|has_command python3'
LINT='git|has_command git
clang-format|has_command clang-format
codespell|has_command codespell'
RUN='build-essential|has_command make && has_command gcc && has_libc
meson|has_command meson
ninja-build|has_command ninja
pkg-config|has_command pkg-config
libsecp256k1-dev|has_library libsecp256k1
libsodium-dev|has_library libsodium
libunistring-dev|has_header uninorm.h
libp11-kit-dev|has_library p11-kit-1
libjansson-dev|has_library jansson
libssl-dev|has_library libcrypto
libsqlite3-dev|has_library sqlite3
libpq-dev|has_library libpq
duktape-dev|has_library duktape
node-big-integer|[ -f /usr/share/nodejs/big-integer/BigInteger.js ]
libevent-dev|has_library libevent_core
libcurl4-openssl-dev|has_library libcurl
libisal-dev|has_library libisal'
VERSIONS='meson 1.0
libcurl 7.85
libcrypto 3.0
libsecp256k1 0.2
sqlite3 3.37'
GUEST='gcc-riscv64-unknown-elf|has_command riscv64-unknown-elf-gcc'
DOCS='mkdocs|has_command mkdocs
mkdocs-material|has_theme material'
VENV='python3-venv|python3 -c "import ensurepip" 2>/dev/null'
COQ='coq|has_command coqc'
DIST='patchelf|has_command patchelf'
TEST=$GUEST'
git|has_command git
libeatmydata1|[ -z "$(LD_PRELOAD=libeatmydata.so env true 2>&1)" ]
libcriterion-dev|has_library criterion
postgresql|has_postgres
openssl|has_command openssl
xz-utils|has_command xz
picolibc-riscv64-unknown-elf|[ -f /usr/lib/picolibc/riscv64-unknown-elf/include/picolibc.h ]'
ALL=$DOCS$'\n'$DIST$'\n'$VENV'
spin|has_command spin
gdb|has_command gdb
procps|has_command pgrep
clang-22|has_command clang-22
libclang-rt-22-dev|has_sanitizers
lld-22|has_command ld.lld-22
clang-tidy-22|has_command clang-tidy-22
chromium|has_command chromium
fish|has_command fish
zsh|has_command zsh
nginx-light|has_command nginx || [ -x /usr/sbin/nginx ]
golang-go|has_command gofmt
checkstyle|has_command checkstyle
shellcheck|has_command shellcheck
softhsm2|has_command softhsm2-util
opensc|has_command pkcs11-tool
systemd|has_command systemd-analyze
qemu-user|has_command qemu-riscv32'

case "${1:-test}" in
    run) wanted=$RUN ;;
    guest) wanted=$GUEST ;;
    lint) wanted=$LINT ;;
    test) wanted=$RUN$'\n'$TEST ;;
    checked) wanted=$VENV$'\n'$COQ ;;
    checked-long) wanted='cvc5|has_command cvc5' ;;
    fuzz) wanted='llvm-22|has_command llvm-symbolizer-22' ;;
    fleet) wanted=$LINT$'\n'$RUN$'\n'$TEST$'\nprometheus|has_command promtool' ;;
    docs) wanted=$DOCS ;;
    diagrams) wanted='graphviz|has_command dot' ;;
    dist) wanted=$DIST ;;
    arm64) wanted=$DIST$'\nclang-22|has_command clang-22\nbinutils-aarch64-linux-gnu|has_command aarch64-linux-gnu-ld\nqemu-user|has_command qemu-aarch64' ;;
    --libraries) grep -oE '^[a-z0-9-]+-dev' <<<"$RUN"; exit ;;
    packaging) wanted=$'debootstrap|has_command debootstrap\nbuildah|has_command buildah' ;;
    containers) wanted=$'podman|has_command podman\nrunc|has_command runc\ncatatonit|has_command catatonit\nnetavark|[ -x /usr/lib/podman/netavark ]\naardvark-dns|[ -x /usr/lib/podman/aardvark-dns ]\niptables|[ -x /usr/sbin/iptables ]\npostgresql|has_postgres' ;;
    namespaces) wanted=$'iproute2|has_command ip\nnftables|has_command nft || has_command /usr/sbin/nft' ;;
    all) wanted=$LINT$'\n'$RUN$'\n'$TEST$'\n'$COQ$'\n'$ALL ;;
    *) echo "usage: tools/deps.sh [run|guest|lint|test|checked|checked-long|all|docs|diagrams|fuzz|fleet|dist|arm64|packaging|containers|namespaces]" >&2; exit 64 ;;
esac

missing() {
    local package probe
    while IFS='|' read -r package probe; do
        eval "$probe" </dev/null || echo "$package"
    done <<<"$PYTHON"$'\n'"$wanted"
}

# A system's own packages may be too old, as on Ubuntu 22.04, and apt has no newer ones then.
check_versions() {
    local name least has old=
    [[ $wanted == *libcurl4* ]] || return 0
    while read -r name least; do
        case $name in
            meson) has=$(meson --version) ;;
            *) has=$(pkg-config --modversion "$name") ;;
        esac
        printf '%s\n' "$least" "$has" | sort -CV || old+="deps: $name $has is too old: Tandem needs $least"$'\n'
    done <<<"$VERSIONS"
    [ -n "$old" ] || return 0
    echo "${old}deps: build on Debian 12 or in the container, or take the tarball: docs/start/install.md" >&2
    exit 69
}

give_up() {
    echo "deps: cannot install: $1" >&2
    echo "deps: $2" >&2
    echo "deps: install these by hand, then run the command again: $packages" >&2
    exit 69
}

packages=$(missing | tr '\n' ' ')
packages=${packages% }
if [ -z "$packages" ]; then
    check_versions
    echo "deps: everything is here"
    exit 0
fi
echo "deps: missing: $packages"

has_command apt-get || give_up "$packages" "this machine has no apt-get (Debian 12 is what Tandem is built on)"
as_root=()
if [ "$(id -u)" -ne 0 ]; then
    has_command sudo || give_up "$packages" "not root, and there is no sudo"
    as_root=(sudo)
fi

export DEBIAN_FRONTEND=noninteractive
log=$(mktemp)
trap 'rm -f "$log"' EXIT
install() {
    # shellcheck disable=SC2086  # one word per package is the point
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
        apt-get install -y --no-install-recommends $packages >"$log" 2>&1
}

# A fresh machine has no package lists, an old one has stale ones: refresh only when it matters.
echo "deps: apt-get install $packages"
if ! install; then
    echo "deps: apt-get update, then again"
    "${as_root[@]}" apt-get update >"$log" 2>&1 ||
        give_up "$packages" "apt-get update: $(grep -m1 -E '^(E|Err|W):' "$log")"
    install || give_up "$packages" "apt-get install: $(grep -m1 -E '^E:' "$log")"
fi

left=$(missing | tr '\n' ' ')
if [ -n "$left" ]; then
    packages=${left% }
    give_up "$packages" "apt-get installed them, and they still do not work"
fi
check_versions
echo "deps: installed $packages"
