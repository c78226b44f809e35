#!/usr/bin/env bash
# Build release 0.1 from this repository's history, outside the tree and once:  tools/old_release.sh
# Prints the path of its binary.
set -eu -o pipefail
cd "$(dirname "$0")/.."
commit=ebb0fcd
folder=${XDG_CACHE_HOME:-$HOME/.cache}/tandem/$commit
if [ ! -e "$folder/built" ]; then
    if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
        echo "commit $commit is not in this clone: git fetch --unshallow, or name a built release 0.1 with OLD=PATH" >&2
        exit 66
    fi
    echo "building release 0.1 in $folder" >&2
    mkdir -p "$folder"
    git archive "$commit" | tar -x -C "$folder"
    [ -e "$folder/build/build.ninja" ] ||
        meson setup "$folder/build" "$folder" -Dbuildtype=release -Dtests=disabled -Dcuda=disabled >&2
    ninja -C "$folder/build" >&2
    touch "$folder/built"
fi
# With npm's packages beside it, it deploys its own contracts and not those of the working directory.
ln -sfn "$PWD/node_modules" "$folder/node_modules"
echo "$folder/build/tandem"
