#!/usr/bin/env bash
# Makes the home on a pod's volume before each start.  Usage: prepare.sh signer|node|follower
set -eu -o pipefail
shopt -s nullglob
umask 077
FILES=${0%/*}
cd "$TANDEM_HOME"

fail() {
    echo "$*" >&2
    exit 78
}

# The home only links to the Secret's files, so no copy of the volume has a key.
link_secret() {
    local secret=$CREDENTIALS_DIRECTORY/${POD##*-} file
    [ -d "$secret" ] || fail "$POD has no Secret: set the number of pods in the chart's values, not by kubectl scale"
    mkdir -p keys l1 data
    for file in tandem.toml password keys/transport.key "$@"; do
        [ -f "$secret/${file##*/}" ] || fail "the Secret of $POD lacks ${file##*/}"
        ln -sfn "$secret/${file##*/}" "$file"
    done
    [ ! -f "$secret/key.json" ] || ln -sfn "$secret/key.json" l1/key.json
}

# The daemon would end at once, and leave no container in which to lift the halt.
wait_while_halted() {
    [ -e guard.db.halt ] || return 0
    echo "halted for safety: $(<guard.db.halt)"
    echo 'waiting while guard.db.halt exists: see docs/operate/kubernetes.md, "Safety halt"'
    while [ -e guard.db.halt ]; do sleep 1; done
}

# Only chain.db*: no backup has the witnesses in data/l1, or the copy of the guard.
set_aside_if_asked() {
    local label old=(data/chain.db*)
    [ -s "$FILES/replace.$POD" ] || return 0
    label=$(<"$FILES/replace.$POD")
    ! grep -qsxF "$label" replaced || return 0
    if [ ${#old[@]} != 0 ]; then
        mkdir -p "old.$label"
        mv -v "${old[@]}" "old.$label"
        sync data "old.$label"
    fi
    # Last, so that a killed pod moves the rest at its next start.
    echo "$label" >>replaced
    sync replaced .
}

restore_if_empty() {
    local copies=(/backups/chain-*.db)
    [ -e data/chain.db ] || [ ${#copies[@]} = 0 ] || tandem db restore "${copies[-1]}"
}

# The chart never makes a guard: an empty one would let the key sign after a lost volume, or in a second release.
wait_for_guard() {
    local owner
    owner="$NAMESPACE/$POD, made at $(stat --format=%W keys)" # a copy of the files is born anew
    [ ! -s owner ] || [ "$(<owner)" = "$owner" ] ||
        fail "this is a copy of the volume of $(<owner), whose sign guard is old: see docs/operate/kubernetes.md"
    echo "$owner" >owner.new
    sync owner.new
    mv owner.new owner
    [ ! -e guard.db ] || return 0
    echo "waiting for the sign guard: see docs/operate/kubernetes.md"
    until [ -e guard.db ]; do sleep 1; done
    # This container's end would kill the command that brings it.
    while grep -qsx tandem /proc/[0-9]*/comm; do sleep 1; done
}

ln -sfn "$FILES/genesis.json" genesis.json
case $1 in
    signer)
        link_secret keys/validator.json
        wait_while_halted
        wait_for_guard
        ;;
    node)
        [ ! -e "$CREDENTIALS_DIRECTORY/${POD##*-}/validator.json" ] ||
            fail "the Secret of $POD has validator.json, which only the signer may have"
        link_secret keys/envelope.key
        wait_while_halted
        set_aside_if_asked
        restore_if_empty
        ;;
    follower)
        wait_while_halted
        set_aside_if_asked
        tandem init
        restore_if_empty
        ;;
esac
