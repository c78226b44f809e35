#!/usr/bin/env bash
# Install the Python packages that REQUIREMENTS names into build-tools/NAME, unless they are there:
#
#     tools/venv.sh NAME REQUIREMENTS
#
# Exits with 77, after "SKIP NAME: reason", if they cannot be installed.
set -eu -o pipefail
requirements=$2
environment=$(cd "$(dirname "$0")/.." && pwd -P)/build-tools/$1

mkdir -p "$(dirname "$environment")"
exec 9>"$environment.lock"
flock 9
# Its scripts name their interpreter by its full path, so an environment does not survive a move of the clone.
cmp -s "$requirements" "$environment/requirements.txt" && "$environment/bin/python3" -c '' &&
    grep -qF "$environment/bin/python3" "$environment/bin/pip" && exit 0
if ! { python3 -m venv --clear "$environment" &&
    "$environment/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: -r "$requirements"; }; then
    echo "SKIP $1: pip could not install $(paste -s -d ' ' "$requirements"); it needs python3-venv and a package index"
    exit 77
fi
cp "$requirements" "$environment/requirements.txt"
