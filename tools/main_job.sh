#!/usr/bin/env bash
# What `make testnet` runs, with wallets and a browser as its users:  tools/main_job.sh BUILD [--postgres|--hardhat]
# Closes with "N passed, N failed, N skipped".
set -eu -o pipefail
cd "$(dirname "$0")/.."
status=0
tools/npm.sh "main job" . && tools/npm.sh "main job" tests/e2e || status=$?
if [ "$status" -eq 0 ] && [ "${2:-}" = --hardhat ]; then
    tools/hardhat.sh "main job on Hardhat" || status=$?
fi
[ "$status" -eq 77 ] && exit 0
[ "$status" -ne 0 ] && exit "$status"
python3 -m tests.testnet.main_job "${@:2}" "$1/tandem"
