#!/usr/bin/env bash
# Copies the chain database to /backups, and keeps the newest copies.  Usage: backup.sh COUNT
set -eu
cd /backups
tandem db backup --database "$TANDEM_HOME/data/chain.db" "chain-$(date --utc +%Y%m%dT%H%M%S).db"
copies=(chain-*.db)
for ((i = 0; i < ${#copies[@]} - $1; i++)); do
    rm -v "${copies[i]}"
done
