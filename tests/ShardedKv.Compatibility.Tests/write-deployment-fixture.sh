#!/usr/bin/env bash
# Writes the fixture of a cluster that has retired a node for one commit, with that commit's own program:
#
#   git clone . /tmp/release && git -C /tmp/release checkout COMMIT
#   source tests/upgrades/older.sh && build_older /tmp/release/src/ShardedKv.Cli /tmp/release/built
#   tests/ShardedKv.Compatibility.Tests/write-deployment-fixture.sh /tmp/release
#
# It takes the ports from PORT (24100) on, and needs curl. README.md describes what it leaves in Deployments/COMMIT.
set -euo pipefail
clone=$(cd "$1" && pwd)
skv=$clone/built/skv
out=$(cd "$(dirname "$0")" && pwd)/Deployments/$(git -C "$clone" rev-parse --short=7 HEAD)
port=${PORT:-24100}
work=$(mktemp -d)
export SKV_ADDRESS=http://127.0.0.1:$((port + 1))
declare -A running=()
trap 'kill -KILL "${running[@]}" 2> "$work/kill.log" || true; wait; rm -rf "$work"' EXIT

rm -rf "$out"
mkdir -p "$out"

# start NUMBER MORE...
start() {
  local number=$1
  shift
  "$skv" node --config "$clone/hocon/three-nodes/n1.conf" \
    --set "sharded-kv.node={name=n$number,data-directory=\"$work/data/n$number\",temporary=on}" \
    --set "sharded-kv.http.port=$((port + number))" --set "akka.remote.dot-netty.tcp.port=$((port + 10 + number))" \
    --set "sharded-kv.bootstrap.nodes=[$(for n in 1 2 3 4; do echo "\"n$n@127.0.0.1:$((port + 10 + n))\""; done)]" \
    --set sharded-kv.shards=4 --set sharded-kv.groups=2 --set sharded-kv.region.parallel-commits=on \
    --set "sharded-kv.journal.segmented-log={segment-bytes=5MiB,write-bytes-max=4MiB}" \
    "$@" > "$work/n$number.log" 2>&1 &
  running[$number]=$!
}

ready() {
  curl -s --fail --retry 120 --retry-delay 1 --retry-all-errors -o "$work/answer" \
    "http://127.0.0.1:$((port + $1))/healthz/ready"
}

# stop SIGNAL NUMBER
stop() {
  kill "-$1" "${running[$2]}"
  wait "${running[$2]}" || [ "$1" = KILL ]
  unset "running[$2]"
}

# rows TEXT FIRST LAST
rows() {
  for number in $(seq "$2" "$3"); do
    curl -sS --fail -X PUT --data-binary "$1 of row $number" -o "$work/answer" "$SKV_ADDRESS/v1/kv/row/$number"
  done
}

# await TEXT: until a pending operation mentions it.
await() {
  for _ in $(seq 30); do
    "$skv" operations > "$work/operations"
    grep -q "$1" "$work/operations" && return
    sleep 1
  done
  echo "No pending operation mentions $1." >&2
  exit 1
}

for number in 1 2 3 4; do start $number; done
for number in 1 2 3 4; do ready $number; done
start 5 --set sharded-kv.node.read-only=on
ready 5
rows 'the first value' 1 30

# n4 hands over, and the meta group shrinks.
stop TERM 4

# After ten seconds a node that is away gets no replica. So a new group waits for n3, and can be cancelled.
stop KILL 3
sleep 12
"$skv" join --count 1 --timeout 1s || [ $? = 5 ]
await group
"$skv" cancel "$(awk 'NR > 1 {id = $1} END {print id}' "$work/operations")"

# n3 has nowhere to put its replicas, so each group shrinks to two voters. That needs feature level 53.
start 3
ready 3
stop TERM 3
rows 'the second value' 21 40
"$skv" operations --all

# A transaction that commits in all of its shards at once.
puts=$(seq -s , -f '{"op":"put","key":"row/%g","value":"of a transaction"}' 8)
curl -sS --fail -o "$work/answer" "$SKV_ADDRESS/v1/transaction" -d "{\"then\":[$puts]}"

for number in $(seq 40); do
  curl -sS --fail -D "$work/head" -o "$work/body" "$SKV_ADDRESS/v1/kv/row/$number"
  printf '/v1/kv/row/%s\t%s\t%s\n' "$number" "$(sed -n 's/^ETag: \(.*\)\r$/\1/p' "$work/head")" \
    "$(sha256sum < "$work/body" | cut -d ' ' -f 1)"
done > "$out/keys.tsv"

# The others are killed, so that their logs still have all of these entries.
kill -KILL "${running[@]}"
wait
tar -C "$work/data" --sort=name --owner=0 --group=0 --numeric-owner -c n1 n2 n5 | gzip -9n > "$out/data.tar.gz"

du -ah "$out"
