#!/usr/bin/env bash
# Install from conda-forge into build-tools/kubernetes what the chart's tests need: Helm and yq, and with `all` also
# Kubernetes' control plane and Docker Compose.  Usage: tools/kubernetes.sh [all]
set -eu
cd "$(dirname "$0")/.."
prefix=$PWD/build-tools/kubernetes packages=(kubernetes-helm go-yq) last=yq action=create
if [ "${1:-}" = all ]; then
    packages+=(kubernetes-server kubernetes-client etcd docker-compose) last=docker-compose
fi
[ ! -x "$prefix/bin/$last" ] || exit 0
if ! command -v micromamba >/dev/null; then
    echo "Helm comes from conda-forge: install micromamba, then run the command again" >&2
    exit 69
fi
[ ! -d "$prefix/conda-meta" ] || action=install
micromamba "$action" --yes --quiet --prefix "$prefix" --channel conda-forge "${packages[@]}"
