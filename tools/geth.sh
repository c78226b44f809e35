#!/usr/bin/env bash
# Build the geth that tests use into build-tools/bin, unless $GETH names one.
# Go comes from conda-forge where the system's is missing or too old, as Debian 12's is.
set -eu -o pipefail
cd "$(dirname "$0")/.."
# Released RPC answers are this release's, and later ones differ in traces and error messages.
version=1.17.10
go_minor=25
tools=$PWD/build-tools
PATH=$tools/go/bin:$PATH

[ -z "${GETH:-}" ] || exit 0
[[ $("$tools/bin/geth" --version 2>/dev/null) != *" $version-"* ]] || exit 0
if ! [[ $(go version 2>/dev/null) =~ go1\.([0-9]+) && ${BASH_REMATCH[1]} -ge $go_minor ]]; then
    if ! command -v micromamba >/dev/null; then
        echo "geth $version needs Go 1.$go_minor: install Go or micromamba, or set GETH to a built geth" >&2
        exit 69
    fi
    micromamba create --yes --quiet --prefix "$tools/go" --channel conda-forge "go>=1.$go_minor"
    hash -r
fi
echo "building geth $version into build-tools/bin"
# conda-forge's Go would ask for conda's C compiler.
CC=gcc CXX=g++ GOBIN=$tools/bin go install "github.com/ethereum/go-ethereum/cmd/geth@v$version"
