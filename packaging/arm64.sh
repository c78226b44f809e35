#!/usr/bin/env bash
# Cross-compile the tarball's programs for arm64 in FOLDER, against Debian's packages, which are unpacked in
# FOLDER/sysroot and not installed.  The compiler is clang, since Debian 12's GCC for arm64 knows too little C23.
# Usage: packaging/arm64.sh FOLDER [MESON OPTION…]
set -eu -o pipefail
mkdir -p "$1"
folder=$(realpath "$1")
shift
root=$folder/sysroot

fetch_libraries() {
    local state=$folder/apt database=$root/var/lib/dpkg package name
    local apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::State=$state"
        -o "Dir::State::status=$state/status" -o "Dir::Cache=$state"
        -o "APT::Sandbox::User=$(id -un)")
    rm -rf "$root" "$state"
    mkdir -p "$state/lists/partial" "$state/archives/partial" "$database/info"
    touch "$state/status"
    # Another source of this machine may lack arm64.  If Debian's does, the next command says so.
    "${apt[@]}" update || true
    # shellcheck disable=SC2046  # one word for each package
    "${apt[@]}" install -y --download-only --no-install-recommends libc6-dev libgcc-12-dev $(tools/deps.sh --libraries)
    for package in "$state"/archives/*.deb; do
        dpkg-deb --extract "$package" "$root"
        # As much of dpkg's database as dist.py asks for: each file's package, and its source.
        name=$(dpkg-deb --field "$package" Package)
        dpkg-deb --fsys-tarfile "$package" | tar -t | sed 's/^\.//; s,/$,,; /^$/d' >"$database/info/$name.list"
        { dpkg-deb --field "$package" Package Source Version Architecture Maintainer Description
          printf 'Status: install ok installed\n\n'; } >>"$database/status"
    done
    find "$root" -type l -lname '/*' -exec sh -c 'ln -sfn "$0$(readlink "$1")" "$1"' "$root" {} \;
    rm -rf "$state"
}

# npm takes another machine's optional packages only by name.  The lock file has the hash.
fetch_anvil() {
    local name=@foundry-rs/anvil-linux-arm64 version integrity archive
    read -r version integrity < <(node -p \
        "p = require('./package-lock.json').packages['node_modules/$name']; p.version + ' ' + p.integrity")
    archive=$folder/$(npm pack "$name@$version" --silent --ignore-scripts --pack-destination "$folder")
    if [ "sha512-$(openssl dgst -sha512 -binary "$archive" | base64 -w0)" != "$integrity" ]; then
        echo "arm64: $name does not have the hash that package-lock.json pins" >&2
        exit 65
    fi
    tar -xOf "$archive" package/bin/anvil >"$folder/anvil"
    rm "$archive"
}

# Also where release 0.4 has set the folder up for GCC, which Meson would remember.
if ! grep -qs clang-22 "$folder/cross.ini"; then
    rm -rf "$folder"/{build.ninja,meson-info,meson-private}
    fetch_libraries
    fetch_anvil
    cat >"$folder/cross.ini" <<EOF
[binaries]
c = ['clang-22', '--target=aarch64-linux-gnu', '--sysroot=$root']
ar = 'aarch64-linux-gnu-ar'
strip = 'aarch64-linux-gnu-strip'
pkgconfig = 'pkg-config'

[properties]
sys_root = '$root'
pkg_config_libdir = '$root/usr/lib/aarch64-linux-gnu/pkgconfig:$root/usr/share/pkgconfig'

[built-in options]
c_link_args = ['-Wl,-rpath-link=$root/lib/aarch64-linux-gnu:$root/usr/lib/aarch64-linux-gnu']

[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'aarch64'
endian = 'little'
EOF
fi
[ -f "$folder/build.ninja" ] || meson setup "$folder" --cross-file "$folder/cross.ini" "$@" -Dtests=disabled -Dcuda=disabled
ninja -C "$folder" -j "${JOBS:-$(nproc)}" portable
