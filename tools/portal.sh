#!/usr/bin/env bash
# Build the portal's page into BUILD/portal.html, where the node looks for it:  tools/portal.sh BUILD
# Exits 77 where there is no npm or no registry.
set -eu
root=$(dirname "$0")/..
# Two builds at once would install into the same folder.
exec 8<"$root/sdk/viem"
flock 8
npm_config_ignore_scripts=true "$root/tools/npm.sh" portal "$root/sdk/viem"
node "$root/sdk/viem/portal/build.mjs" "$1/portal.html"
