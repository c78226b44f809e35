#!/bin/sh
# Write prover/segment/shapes.c anew and show the plans that it gives: `make shapes`.
# Usage, from the repository's root: shapes.sh BUILD, a folder that is configured with tests.
set -eu
build=$1
tools=tests/prover/segment
guest=executor/guest/tandem-guest.elf
hello=executor/guest/hello-guest-soft.elf

ninja -C "$build" tandem "$guest" "$hello" "$tools/choose_shapes" tests/bench/bench_prover_machine
{
    echo "$build/$guest"
    node "$tools/corpus.mjs" "$build/tandem" "$build/corpus"
    # Transfers among a million leaves, whose paths take more hashes than those of a new chain.
    "$build/tests/bench/bench_prover_machine" witnesses "$build/corpus/ether_large" "$build/corpus/erc20_large"
    printf '20:%s\n' "$build/corpus/ether_large" "$build/corpus/erc20_large"
    # A program without calls, as `tandem prover run --elf` may get: weights, and bytes of input.
    # 6200 bytes are the standard segment of `tandem prover bench`.
    echo "$build/$hello"
    for run in 2:40000 t2:6200 t1:300; do
        head -c "${run#*:}" /dev/zero >"$build/corpus/hello${run#*:}"
        echo "${run%:*}:$build/corpus/hello${run#*:}"
    done
} >"$build/corpus.txt"
xargs -d '\n' "$build/$tools/choose_shapes" <"$build/corpus.txt" >"$build/shapes.c"
mv "$build/shapes.c" prover/segment/shapes.c
ninja -C "$build" "$tools/show_plans"
xargs -d '\n' "$build/$tools/show_plans" <"$build/corpus.txt"
echo "The circuits' keys follow the catalogue: run \`make keys\`."
