#!/usr/bin/env bash
# Set up a build folder once, later bring only changed options up to date, so that a `make` without
# news is quiet and quick.  Usage: tools/configure.sh FOLDER --KEY=VALUE… (CC decides at first set-up)
set -eu
folder=$1
shift
applied=$folder/.make-options

# Meson remembers the compiler of a folder's first set-up.  That of a folder without C23 is too old.
if [ -f "$folder/compile_commands.json" ] && ! grep -qF -- --std=c23 "$folder/compile_commands.json"; then
    echo "$folder was set up with an older compiler: setting it up anew"
    rm -rf "$folder"/{build.ninja,meson-info,meson-private} "$applied"
fi

changed=no
for option in "$@"; do
    grep -qxF -- "$option" "$applied" 2>/dev/null || changed=yes
done
if [ ! -f "$folder/build.ninja" ]; then
    meson setup "$folder" "$@"
elif [ "$changed" = yes ]; then
    ninja -C "$folder" build.ninja >/dev/null || true # meson configure refuses an option that is newer than the folder
    meson configure "$folder" "$@"
else
    exit 0
fi
# What this run did not name keeps its value in meson, so it stays in the list.
kept=$(cat "$applied" 2>/dev/null || true)
for option in "$@"; do
    kept=$(grep -vF -- "${option%%=*}=" <<<"$kept" || true)
done
printf '%s\n' "$kept" "$@" >"$applied"
