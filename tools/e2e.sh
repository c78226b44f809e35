#!/usr/bin/env bash
# Wallet libraries (ethers, viem, web3.js, cast, forge) against real nodes:  tools/e2e.sh BUILD
#
# Installs what tests/e2e/package-lock.json names, starts a fresh network of four validators in a
# temporary folder on ports that are free, runs the scripts, stops the network.  Closes with
# "N passed, N failed, N skipped"; a failure shows the ends of the nodes' logs.
set -eu -o pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
tandem=$(cd "$1" && pwd)/tandem

status=0
"$root/tools/npm.sh" e2e "$root/tests/e2e" && "$root/tools/npm.sh" e2e "$root" || status=$?
[ "$status" -eq 77 ] && exit 0
[ "$status" -ne 0 ] && exit "$status"
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

export TANDEM_TESTNET=$folder/net
stop() {
    "$tandem" testnet down >/dev/null || true
    rm -rf "$folder"
}
trap stop EXIT

"$tandem" testnet up --l1 off -n 4 --base-port 0 --detach || { echo "0 passed, 1 failed, 0 skipped"; exit 1; }
base=$(node -p 'require(process.argv[1]).basePort' "$TANDEM_TESTNET/testnet.json")

status=0
node "$root/tests/e2e/run.mjs" --http "http://127.0.0.1:$base" \
    --ws "ws://127.0.0.1:$((base + 1))" >"$folder/run" 2>&1 || status=$?
if [ "$status" -ne 0 ]; then
    for i in 0 1 2 3; do
        echo "--- end of n$i's log"
        "$tandem" testnet logs "$i" 2>&1 | tail -n 15
    done
fi
cat "$folder/run"
exit "$status"
