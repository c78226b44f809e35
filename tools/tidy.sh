#!/usr/bin/env bash
# clang-tidy (.clang-tidy) over the code that ships and the simulator: tools/tidy.sh BUILD JOBS
set -eu -o pipefail
build=$1
jobs=$2
git ls-files --cached --others --exclude-standard 'base/*.c' 'consensus/*.c' 'sim/*.c' \
    'common/*.c' 'chain/*.c' 'home/*.c' 'l1/*.c' 'node/*.c' 'services/*.c' 'cli/*.c' |
    xargs -r -n 4 -P "$jobs" clang-tidy -p "$build" --quiet
echo "clang-tidy: nothing to complain about"
