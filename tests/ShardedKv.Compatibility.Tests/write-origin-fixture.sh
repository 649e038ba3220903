#!/usr/bin/env bash
# Writes the fixture of clusters that were founded to restore a backup, with the program of a feature level:
#
#   git clone . /tmp/release && git -C /tmp/release checkout COMMIT
#   source tests/upgrades/older.sh && build_older /tmp/release/src/ShardedKv.Cli /tmp/release/built
#   tests/ShardedKv.Compatibility.Tests/write-origin-fixture.sh /tmp/release LEVEL
#
# It takes the ports from PORT (24100) on, and needs curl. README.md describes what it leaves in Origins/LEVEL.
set -euo pipefail
clone=$(cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
out=$here/Origins/$2
points=$here/Recoveries/796674c
port=${PORT:-24100}
work=$(mktemp -d)
node=
trap '[ -z "$node" ] || kill -KILL "$node"; wait; rm -rf "$work"' EXIT

rm -rf "$out"
mkdir -p "$out"

skv=$clone/built/skv

# keep NAME TEXT [COMMAND]: founds a cluster, and runs the command when its readiness has the text. Then it kills the
# node, so that its log keeps all entries.
keep() {
  SKV_DATA=$work/$1 "$skv" node \
    --config "$clone/hocon/three-nodes/n1.conf" \
    --set "sharded-kv.http.port=$port" --set "akka.remote.dot-netty.tcp.port=$((port + 1))" \
    --set "sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:$((port + 1))\"]" \
    --set sharded-kv.shards=2 --set sharded-kv.groups=1 \
    --set "sharded-kv.journal.segmented-log={segment-bytes=5MiB,write-bytes-max=4MiB}" \
    --set "sharded-kv.backup={target=\"$work/points\",encryption-key-file=\"$points/backup.key\",restore-on-start=on}" \
    > "$work/$1.log" 2>&1 &
  node=$!
  for _ in $(seq 120); do
    curl -s -o "$work/answer" "http://127.0.0.1:$port/healthz/ready" && grep -q "$2" "$work/answer" && break
    sleep 1
  done
  grep "$2" "$work/answer"
  "${3:-true}"
  kill -KILL "$node"
  wait "$node" || node=
  tar -C "$work/$1" --sort=name --owner=0 --group=0 --numeric-owner -c n1 | gzip -9n > "$out/$1.tar.gz"
}

keep waiting 'there is no such directory'
mkdir "$work/points"
tar -C "$work/points" -xzf "$points/points/data.tar.gz"
keep restored '^ready$'

# Leaves a hold that has ended, and the one of a restore that was interrupted.
hold() {
  "$skv" raise-level --address "127.0.0.1:$port"
  for step in '"","holds":true' '"","holds":false' '"","holds":true' '"20270131T020000123Z-7f3a","holds":true'; do
    curl -fsS -X PUT -d "{\"ancestors\":[],\"point\":$step}" "http://127.0.0.1:$port/v1/origin"
  done
}
[ "$2" -lt 56 ] || keep held '^ready$' hold

du -ah "$out"
