#!/usr/bin/env bash
# Build a release from this repository's history, outside the tree and once:  tools/old_release.sh 0.2|…|0.5 [LEVEL]
# Prints the path of its binary.  LEVEL is that of optimization: 1 builds sooner than the release's own 3.
set -eu -o pipefail
cd "$(dirname "$0")/.."
declare -A commits=([0.2]=d4194d9 [0.3]=a2f193cb [0.4]=245cc371 [0.5]=9095b381)
release=$1
commit=${commits[$release]}
folder=${XDG_CACHE_HOME:-$HOME/.cache}/tandem/$commit${2:+-O$2}
if [ ! -e "$folder/built" ]; then
    if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
        echo "commit $commit is not in this clone: git fetch --unshallow, or name a built release with OLD=PATH" >&2
        exit 66
    fi
    echo "building release $release in $folder" >&2
    mkdir -p "$folder"
    git archive "$commit" | tar -x -C "$folder"
    [ -e "$folder/build/build.ninja" ] ||
        meson setup "$folder/build" "$folder" -Doptimization="${2:-3}" -Dtests=disabled -Dcuda=disabled >&2
    ninja -C "$folder/build" programs >&2
    touch "$folder/built"
fi
# With npm's packages beside it, it deploys its own contracts and not those of the working directory.
ln -sfn "$PWD/node_modules" "$folder/node_modules"
(cd "$folder" && tools/predeploys.py build && build/tandem l1 build) >&2
echo "$folder/build/tandem"
