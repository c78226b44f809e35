#!/bin/sh
# Make a corpus of runs and show their plans: `make plans`.
# Usage, from the repository's root: plans.sh BUILD, a folder in which its row has built the tools.
set -eu
build=$1
tools=tests/prover/segment
guest=executor/guest/tandem-guest.elf

{
    echo "$build/$guest"
    node "$tools/corpus.mjs" "$build/tandem" "$build/corpus"
    # Transfers among a million leaves, whose paths take more hashes than those of a new chain.
    "$build/tests/bench/bench_prover_machine" witnesses "$build/corpus/ether_large" "$build/corpus/erc20_large"
    printf '%s\n' "$build/corpus/ether_large" "$build/corpus/erc20_large"
    python3 -m tests.bench.programs "$build" --corpus "$build/corpus"
} >"$build/corpus.txt"
xargs -d '\n' "$build/$tools/show_plans" <"$build/corpus.txt"
