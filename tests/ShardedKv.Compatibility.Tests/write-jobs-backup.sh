#!/usr/bin/env bash
# Writes the backup that a release's command lines restore to get reminders, projections and users, with that release's
# own program:
#
#   tests/ShardedKv.Compatibility.Tests/write-jobs-backup.sh CLONE
#
# CLONE is a clone of the commit, prepared as write-fixtures.sh describes. The keys are those of the commit's fixture
# of StoredJobsTests, so write that first. The script takes the ports from PORT (24100) on, and needs curl. Its password
# protects nothing but the fixture.
set -euo pipefail
clone=$(cd "$1" && pwd)
skv=$clone/built/skv
here=$(cd "$(dirname "$0")" && pwd)
commit=$(git -C "$clone" rev-parse --short=7 HEAD)
port=${PORT:-24100}
work=$(mktemp -d)
export SKV_ADDRESS=http://127.0.0.1:$port SKV_CREDENTIALS=$work/credentials.json
node=
trap '[ -z "$node" ] || kill -KILL "$node"; wait; rm -rf "$work"' EXIT

tar -C "$work" -xzf "$here/../ShardedKv.Persistence.Tests/Fixtures/Jobs/$commit.tar.gz"
SKV_DATA=$work/data "$skv" node --config "$clone/hocon/node.conf" \
  --set "sharded-kv.http.port=$port" --set "akka.remote.dot-netty.tcp.port=$((port + 1))" \
  --set "sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:$((port + 1))\"]" > "$work/log" 2>&1 &
node=$!
curl -s --fail --retry 60 --retry-delay 1 --retry-all-errors "$SKV_ADDRESS/healthz/ready"

"$skv" role add billing --read sales/
echo 'fixture password' | "$skv" user add clerk --role billing --password-stdin
"$skv" backup --users --out "$work/backup"

mkdir -p "$here/Fixtures/$commit"
tar -C "$work/backup" --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n \
  > "$here/Fixtures/$commit/jobs-backup.tar.gz"
