#!/usr/bin/env bash
# Install exactly what FOLDER/package-lock.json names:  tools/npm.sh WHAT FOLDER
#
# Exits 77, after "SKIP WHAT: reason" and the closing line, where there is no npm or no registry;
# anything else, a lock that does not fit, is a fault.
set -u -o pipefail

skip() {
    echo "SKIP $1"
    echo "0 passed, 0 failed, 1 skipped"
    exit 77
}
command -v npm >/dev/null || skip "$1: no npm here; it comes with Node.js 26"
# What a lock names is there once: npm notes it in node_modules.
[ "$2/node_modules/.package-lock.json" -nt "$2/package-lock.json" ] && exit 0

said=$(npm ci --prefix "$2" --loglevel=error --fetch-retries=1 2>&1) && exit 0
grep -qE 'ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|ENETUNREACH' <<<"$said" &&
    skip "$1: the npm registry cannot be reached"
echo "$said"
echo "0 passed, 1 failed, 0 skipped"
exit 1
