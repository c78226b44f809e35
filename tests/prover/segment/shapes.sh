#!/bin/sh
# Write prover/segment/shapes.c anew and show the plans that it gives: `make shapes`.
# Usage, from the repository's root: shapes.sh BUILD, a folder that is configured with tests.
set -eu
build=$1
tools=tests/prover/segment
guest=$build/executor/guest/tandem-guest.elf

ninja -C "$build" tandem executor/guest/tandem-guest.elf "$tools/choose_shapes"
node "$tools/corpus.mjs" "$build/tandem" "$build/corpus" >"$build/corpus.txt"
xargs -d '\n' "$build/$tools/choose_shapes" "$guest" <"$build/corpus.txt" >"$build/shapes.c"
mv "$build/shapes.c" prover/segment/shapes.c
ninja -C "$build" "$tools/show_plans"
xargs -d '\n' "$build/$tools/show_plans" "$guest" <"$build/corpus.txt"
echo "The circuits' keys follow the catalogue: run \`make keys\`."
