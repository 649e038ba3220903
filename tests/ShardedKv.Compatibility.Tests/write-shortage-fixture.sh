#!/usr/bin/env bash
# Writes the fixture of a node that has run short of Raft log and of disk space, with a release's own program:
#
#   tests/ShardedKv.Compatibility.Tests/write-shortage-fixture.sh SKV COMMIT
#
# It takes the ports from PORT (24200) on, and needs curl and jq. README.md describes what it leaves in Shortages.
set -euo pipefail
skv=$1
out=$(cd "$(dirname "$0")" && pwd)/Shortages/${2:0:7}
port=${PORT:-24200}
work=$(mktemp -d)
address=http://127.0.0.1:$port
export SKV_CREDENTIALS=$work/credentials.json
node=
trap '[ -z "$node" ] || kill -KILL "$node"; wait; rm -rf "$work"' EXIT

# Shards are copied as slowly as possible, and a log keeps nothing for a copy.
cat > "$work/node.conf" << END
akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = $((port + 1)) }
sharded-kv {
  node { name = n1, data-directory = "$work/data/n1" }
  bootstrap.nodes = ["n1@127.0.0.1:$((port + 1))"]
  shards = 2
  groups = 2
  http { host = "127.0.0.1", port = $port }
  links.port = $((port + 2))
  journal.segmented-log { segment-bytes = 5MiB, write-bytes-max = 4MiB }
  store.memtable-age = 100ms
  replica.compaction { bytes-min = 8MiB, tail-bytes-max = 0, tail-bytes-min = 0, held-bytes-max = 0 }
  hand-off.ahead-bytes-per-second = 64KiB
}
END

start() {
  "$skv" node --config "$work/node.conf" "$@" > "$work/node.log" 2>&1 &
  node=$!
  curl -s --fail --retry 60 --retry-delay 1 --retry-all-errors -o "$work/answer" "$address/v1/kv?prefix=none" \
    || { cat "$work/node.log" >&2; exit 1; }
}

stop() {
  kill -TERM "$node"
  wait "$node"
  node=
}

put() { curl -sS --fail-with-body -X PUT --data-binary "$2" -o "$work/answer" "$address/v1/kv/$1"; }

# until_status FILTER
until_status() {
  for _ in $(seq 300); do
    curl -sS --fail "$address/v1/status" | jq -e "$1" > "$work/answer" && return
    sleep 0.2
  done
  echo "The status has never shown $1." >&2
  exit 1
}

start
head -c 200000 <(yes ballast) > "$work/value"
for number in $(seq 12); do put "ballast/$number" "@$work/value"; done
"$skv" move s1 g1 --wait --address "$address"

# The first group compacts its log while the second copies a shard, so that copy has to start over.
"$skv" move s0 g2 --timeout 1s --address "$address" > "$work/move" 2>&1 || true
until_status '.shards[0].copy.rows > 0'
for _ in $(seq 60); do put ballast/1 "@$work/value"; done
until_status '.shards[0].group == 2 and .shards[0].copy == null'

# A watch makes the shards keep their changes. They drop them when writes have been refused for 15 seconds.
curl -sN --max-time 2 -o "$work/answer" "$address/v1/watch?prefix=" || [ $? = 28 ]
for number in $(seq 12); do put "row/$number" "the value of row $number"; done
stop
start --set sharded-kv.disk.free-bytes-min=512TiB
sleep 35
stop

mkdir -p "$out"
tar -C "$work/data" --sort=name --owner=0 --group=0 --numeric-owner -c n1 | gzip -9n > "$out/data.tar.gz"
du -ah "$out"
