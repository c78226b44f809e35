#!/usr/bin/env bash
# Tests of the L1 contracts, with compiler and chain from npm:  tools/contracts.sh BUILD [--update]
# Closes with "N passed, N failed, N skipped".
set -eu -o pipefail
cd "$(dirname "$0")/.."
status=0
tools/npm.sh contracts . || status=$?
[ "$status" -eq 77 ] && exit 0
[ "$status" -ne 0 ] && exit "$status"
ninja -C "$1" tandem tests/settlement/l1_vectors tests/settlement/l1_formats tests/prover/wrap/wrap_vectors \
    tests/settlement/l1_routines tests/prover/checked/checked_transcripts
python3 packaging/artifacts.py check "$1/tandem"
PYTHONPATH=$PWD:$PWD/tools python3 -m tests.settlement.test_contracts "${@:2}" "$1/tests/settlement/l1_vectors"
