#!/usr/bin/env bash
# Install the Python packages that REQUIREMENTS names into build-tools/NAME, unless they are there:
#
#     tools/venv.sh NAME REQUIREMENTS
#
# Only wheels are taken, unless a line `--no-binary PACKAGE` there has a package built from its source.
# Exits with 77, after "SKIP NAME: reason", if they cannot be installed.
set -eu -o pipefail
requirements=$2
environment=$(cd "$(dirname "$0")/.." && pwd -P)/build-tools/$1
inputs=$(python3 --version && cat "$requirements")

mkdir -p "$(dirname "$environment")"
exec 9>"$environment.lock"
flock 9
# Its scripts name their interpreter by its full path, so an environment does not survive a move of the clone.
cmp -s - "$environment/made-from" <<<"$inputs" && "$environment/bin/python3" -c '' &&
    grep -qF "$environment/bin/python3" "$environment/bin/pip" && exit 0
if ! { python3 -m venv --clear "$environment" &&
    "$environment/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: -r "$requirements"; }; then
    echo "SKIP $1: pip could not install $(grep '^[[:alnum:]]' "$requirements" | paste -s -d ' ');" \
        "it needs Python's venv and headers, a C compiler and a package index"
    exit 77
fi
echo "$inputs" >"$environment/made-from"
