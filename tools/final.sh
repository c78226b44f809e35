#!/usr/bin/env bash
# A block's proof on a local L1, with compiler and chain from npm:  tools/final.sh BUILD
# Closes with "N passed, N failed, N skipped".
set -eu -o pipefail
cd "$(dirname "$0")/.."
status=0
tools/npm.sh final . || status=$?
[ "$status" -eq 77 ] && exit 0
[ "$status" -ne 0 ] && exit "$status"
python3 -m tests.settlement.test_final "$1/tandem"
