#!/usr/bin/env bash
# Writes the fixture of restore points and of a recovered node for one commit, with that commit's own program:
#
#   git clone . /tmp/release && git -C /tmp/release checkout COMMIT
#   source tests/upgrades/older.sh && build_older /tmp/release/src/ShardedKv.Cli /tmp/release/built
#   tests/ShardedKv.Compatibility.Tests/write-recovery-fixture.sh /tmp/release
#
# It takes the ports from PORT (24100) on, and needs curl. README.md describes what it leaves in Recoveries/COMMIT.
set -euo pipefail
clone=$(cd "$1" && pwd)
skv=$clone/built/skv
out=$(cd "$(dirname "$0")" && pwd)/Recoveries/$(git -C "$clone" rev-parse --short=7 HEAD)
port=${PORT:-24100}
work=$(mktemp -d)
export SKV_ADDRESS=http://127.0.0.1:$((port + 1))
declare -A running=()
trap 'kill -KILL "${running[@]}" 2> "$work/kill.log" || true; wait; rm -rf "$work"' EXIT

rm -rf "$out"
mkdir -p "$out" "$work/points"

# The key protects nothing but this fixture.
printf 'f%.0s' $(seq 64) > "$out/backup.key"

start() {
  local number=$1
  SKV_DATA=$work/data "$skv" node --config "$clone/hocon/three-nodes/n$number.conf" \
    --set "sharded-kv.http.port=$((port + number))" --set "akka.remote.dot-netty.tcp.port=$((port + 10 + number))" \
    --set "sharded-kv.bootstrap.nodes=[$(for n in 1 2 3; do echo "\"n$n@127.0.0.1:$((port + 10 + n))\""; done)]" \
    --set sharded-kv.shards=4 --set sharded-kv.groups=2 \
    --set "sharded-kv.journal.segmented-log={segment-bytes=5MiB,write-bytes-max=4MiB}" \
    --set "sharded-kv.backup={target=\"$work/points\",interval=1m,encryption-key-file=\"$out/backup.key\"}" \
    > "$work/n$number.log" 2>&1 &
  running[$number]=$!
}

# put KEY: the value comes from standard input.
put() { curl -sS --fail -X PUT --data-binary @- -o "$work/answer" "$SKV_ADDRESS/v1/kv/$1"; }

# Waits for a restore point that is taken after this call.
await_point() {
  local since=$(($(date +%s) + 1))
  for _ in $(seq 150); do
    for n in 1 2 3; do curl -sS "http://127.0.0.1:$((port + n))/metrics"; done > "$work/metrics"
    awk -v since=$since '/^shardedkv_backup_last_success_timestamp_seconds/ && $2 > since {new = 1} END {exit !new}' \
      "$work/metrics" && return
    sleep 1
  done
  echo "The cluster took no restore point." >&2
  exit 1
}

# record FOLDER: every key as the commit itself reads it.
record() {
  local key status
  mkdir -p "$out/$1"
  for key in $(seq -f 'row/%g' 100) large; do
    status=$(curl -sS -D "$work/head" -o "$work/body" -w '%{http_code}' "$SKV_ADDRESS/v1/kv/$key")
    case $status in
      200) printf '/v1/kv/%s\t%s\t%s\n' "$key" "$(sed -n 's/^ETag: \(.*\)\r$/\1/p' "$work/head")" \
        "$(sha256sum < "$work/body" | cut -d ' ' -f 1)" ;;
      404) printf '/v1/kv/%s\t\t\n' "$key" ;;
      *) echo "$key: $status" >&2; exit 1 ;;
    esac
  done > "$out/$1/keys.tsv"
}

# keep FOLDER DIRECTORY: as an archive.
keep() { tar -C "$2" --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n > "$out/$1/data.tar.gz"; }

for number in 1 2 3; do start $number; done
curl -s --fail --retry 120 --retry-delay 1 --retry-all-errors -o "$work/answer" "$SKV_ADDRESS/healthz/ready"

# A full copy, and then a layer with new values and deletions.
for number in $(seq 100); do printf 'the first value of row %s' "$number" | put "row/$number"; done
await_point
for number in $(seq 8); do printf 'the second value of row %s' "$number" | put "row/$number"; done
for number in $(seq 9 12); do curl -sS --fail -X DELETE -o "$work/answer" "$SKV_ADDRESS/v1/kv/row/$number"; done
await_point
record points
keep points "$work/points"

# Two nodes are lost. The survivor is killed after the recovery, so that its logs still have the recovery's entries.
head -c 3000000 <(yes 'in parts') | put large
sleep 1
kill -KILL "${running[2]}" "${running[3]}"
sleep 10
"$skv" recover --yes
for number in $(seq 20 30); do printf 'row %s after the recovery' "$number" | put "row/$number"; done
record recovered
kill -KILL "${running[1]}"
wait
keep recovered "$work/data"

du -ah "$out"
