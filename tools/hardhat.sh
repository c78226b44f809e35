#!/usr/bin/env bash
# Install Hardhat into testnet/l1/hardhat:  tools/hardhat.sh WHAT
#
# Hardhat needs Node.js 22, and Debian 12 has 18.  Where the system's is too old and micromamba is there, conda-forge's
# goes into build-nodejs/, where `tandem testnet` looks first.  Exits 77 like tools/npm.sh when neither is to be had.
set -eu -o pipefail
cd "$(dirname "$0")/.."
PATH=$PWD/build-nodejs/bin:$PATH

new_enough() {
    command -v node >/dev/null && [ "$(node -p 'parseInt(process.versions.node)')" -ge 22 ]
}
if ! new_enough && command -v micromamba >/dev/null; then
    echo "installing Node.js from conda-forge into build-nodejs/"
    micromamba create --yes --quiet --prefix "$PWD/build-nodejs" --channel conda-forge 'nodejs>=22.13' || true
    hash -r
fi
if ! new_enough; then
    echo "SKIP $1: Hardhat needs Node.js 22 or later; put one on PATH, or install micromamba"
    echo "0 passed, 0 failed, 1 skipped"
    exit 77
fi
tools/npm.sh "$1" testnet/l1/hardhat
