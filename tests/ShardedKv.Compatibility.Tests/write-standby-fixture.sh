#!/usr/bin/env bash
# Writes the fixture of a cluster with a standby and with request IDs on disk for one commit, with that commit's own
# program:
#
#   tests/ShardedKv.Compatibility.Tests/write-standby-fixture.sh CLONE
#
# CLONE is a clone of the commit, prepared as write-fixtures.sh describes. The script takes the ports from PORT (24100)
# on, and needs curl. README.md describes what it leaves in Standbys/COMMIT.
set -euo pipefail
clone=$(cd "$1" && pwd)
skv=$clone/built/skv
out=$(cd "$(dirname "$0")" && pwd)/Standbys/$(git -C "$clone" rev-parse --short=7 HEAD)
port=${PORT:-24100}
work=$(mktemp -d)
export SKV_ADDRESS=http://127.0.0.1:$((port + 1))
declare -A running=()
trap 'kill -KILL "${running[@]}" 2> "$work/kill.log" || true; wait; rm -rf "$work"' EXIT

rm -rf "$out"
mkdir -p "$out"

# start NUMBER: n1 founds the cluster alone, and n2 joins it. A fixed number of groups would get no standbys.
start() {
  SKV_DATA=$work/data "$skv" node --config "$clone/hocon/three-nodes/n$1.conf" \
    --set "sharded-kv.http.port=$((port + $1))" --set "akka.remote.dot-netty.tcp.port=$((port + 10 + $1))" \
    --set "sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:$((port + 11))\"]" --set sharded-kv.shards=1 \
    --set "sharded-kv.journal.segmented-log={segment-bytes=5MiB,write-bytes-max=4MiB}" > "$work/n$1.log" 2>&1 &
  running[$1]=$!
  curl -s --fail --retry 120 --retry-delay 1 --retry-all-errors -o "$work/answer" \
    "http://127.0.0.1:$((port + $1))/healthz/ready"
}

has_standbys() {
  [ "$(curl -sS --fail "$SKV_ADDRESS/v1/status" | grep -o '"standbys":\[{[^}]*"node":"n2"' | wc -l)" = 2 ]
}

start 1
start 2
for _ in $(seq 60); do has_standbys && break; sleep 1; done
has_standbys || { echo "n2 has not become the standby of both groups." >&2; exit 1; }

# A shard keeps 1,024 answers in memory, so the last 76 of these go to disk. The answer to count-N is N.
for number in $(seq 1100); do
  printf 'url = "%s/v1/kv/counter?op=increment"\nheader = "Idempotency-Key: count-%s"\n' "$SKV_ADDRESS" "$number"
  printf 'data-binary = "1"\nfail\noutput = "%s"\nnext\n' "$work/answer"
done | sed '$d' > "$work/increments"
curl -sS -K "$work/increments"
[ "$(curl -sS --fail "http://127.0.0.1:$((port + 2))/v1/kv/counter")" = 1100 ]

# The standby is killed, so it applies the writes again from its log. The voter stops, so its store has the answers.
kill -KILL "${running[2]}"
kill "${running[1]}"
wait "${running[1]}"
tar -C "$work/data" --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n > "$out/data.tar.gz"

du -ah "$out"
