#!/usr/bin/env bash
# An empty job store, in any image with PostgreSQL on its PATH.  Usage: postgres.sh PASSWORD_FILE
set -eu
export PGDATA=/tmp/jobs
rm -rf $PGDATA
initdb --username=tandem --pwfile="$1" --auth=scram-sha-256 --no-sync
echo "host all tandem all scram-sha-256" >$PGDATA/pg_hba.conf
# The default of 100 would serve only a few GPUs.
postgres -c listen_addresses='*' -c unix_socket_directories= -c max_connections=1000 -c fsync=off &
# After SIGTERM it would wait for its clients to leave.
trap 'kill -INT $!; wait $!' TERM INT
wait $!
