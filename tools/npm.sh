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
command -v npm >/dev/null || skip "$1: no npm here (Debian: apt-get install npm)"
# What a lock names is there once: npm notes it in node_modules.
[ "$2/node_modules/.package-lock.json" -nt "$2/package-lock.json" ] && exit 0

# npm silently leaves out an optional package whose "engines" this Node.js does not meet.  Foundry's native programs ask
# for Node.js 20 and Debian 12 has 18, so there the packages are installed from a copy of the lock without that field.
install_despite_engines() {
    local copy status
    copy=$(mktemp -d) || return
    cp "$1/package.json" "$copy"
    [ ! -f "$1/.npmrc" ] || cp "$1/.npmrc" "$copy"
    node -e 'const lock = JSON.parse(require("fs").readFileSync(0));
        for (const [name, entry] of Object.entries(lock.packages)) if (name.includes("@foundry-rs/")) delete entry.engines;
        console.log(JSON.stringify(lock));' <"$1/package-lock.json" >"$copy/package-lock.json" &&
        npm ci --prefix "$copy" --loglevel=error --fetch-retries=1 &&
        rm -rf "$1/node_modules" && mv "$copy/node_modules" "$1"
    status=$?
    rm -rf "$copy"
    return "$status"
}
if [ "$(node -p 'parseInt(process.versions.node) < 20')" = true ]; then
    said=$(install_despite_engines "$2" 2>&1) && exit 0
else
    said=$(npm ci --prefix "$2" --loglevel=error --fetch-retries=1 2>&1) && exit 0
fi
grep -qE 'ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|ENETUNREACH' <<<"$said" &&
    skip "$1: the npm registry cannot be reached"
echo "$said"
echo "0 passed, 1 failed, 0 skipped"
exit 1
