#!/usr/bin/env bash
# Writes the fixtures of one release, with that release's own program:
#
#   git clone . /tmp/release && git -C /tmp/release checkout COMMIT
#   source tests/upgrades/older.sh && build_older /tmp/release/src/ShardedKv.Cli /tmp/release/built
#   tests/ShardedKv.Compatibility.Tests/write-fixtures.sh /tmp/release
#
# It takes the ports from PORT (24100) on, and needs curl and PostgreSQL's programs. What it leaves in Fixtures/COMMIT is described in README.md.
set -euo pipefail
clone=$(cd "$1" && pwd)
skv=$clone/built/skv
fixtures=$(cd "$(dirname "$0")" && pwd)/Fixtures/$(git -C "$clone" rev-parse --short=7 HEAD)
port=${PORT:-24100}
work=$(mktemp -d)
declare -A running=()
postgres=

end() {
  kill -KILL "${running[@]}" 2> "$work/kill.log" || true
  [ -z "$postgres" ] || kill -QUIT "$postgres" || true
  wait
  rm -rf "$work"
}
trap end EXIT

# Logs are kept short and stores flushed early, so that a little data shows compacted logs, stores and journals.
short=(
  --set "sharded-kv.replica.compaction={entries-min=32,bytes-min=1MiB,tail-entries-max=16,tail-bytes-max=512KiB}" --set sharded-kv.store.memtable-age=200ms
  --set "sharded-kv.journal.segmented-log={segment-bytes=5MiB,write-bytes-max=4MiB}"
)

# start NODE FILE MORE...: a node of the release, by one of its own example files.
start() {
  local number=${1#n} file=$2
  shift 2
  SKV_DATA=$work/data "$skv" node --config "$clone/hocon/$file" \
    --set "sharded-kv.http.port=$((port + number))" --set "akka.remote.dot-netty.tcp.port=$((port + 10 + number))" --set sharded-kv.shards=12 \
    "${short[@]}" "$@" > "$work/n$number.log" 2>&1 &
  running[n$number]=$!
}

ready() {
  local node
  for node in "${!running[@]}"; do
    curl -s --fail --retry 120 --retry-delay 1 --retry-all-errors -o "$work/ready" "$(address "$node")/healthz/ready"
  done
}

address() { echo "http://127.0.0.1:$((port + ${1#n}))"; }

# stop SIGNAL NODE...
stop() {
  local signal=$1 node
  shift
  for node; do kill "-$signal" "${running[$node]}"; done
  for node; do
    wait "${running[$node]}" || [ "$signal" = KILL ]
    unset "running[$node]"
  done
}

# send METHOD TARGET BODY [HEADER]: under an Idempotency-Key, and noted with its answer in writes.tsv.
send() {
  local key status tag
  key="write-$(wc -l < "$out/writes.tsv")"
  status=$(curl -sS --path-as-is -X "$1" --data-binary "$3" -H "Idempotency-Key: $key" -H "${4:-Accept: */*}" \
    -D "$work/head" -o "$work/body" -w '%{http_code}' "$(address n1)$2")
  tag=$(sed -n 's/^ETag: \(.*\)\r$/\1/p' "$work/head")
  printf '%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n' \
    "$key" "$1" "$2" "${4:-}" "$3" "$status" "$tag" "$(base64 -w 0 "$work/body")" >> "$out/writes.tsv"
}

# rows TEXT: one write of each of 240 keys.
rows() {
  local number
  for number in $(seq 240); do
    printf 'url = "%s/v1/kv/row/%s"\nrequest = PUT\ndata-binary = "%s of row %s"\nfail\noutput = "%s"\nnext\n' \
      "$(address n1)" "$number" "$1" "$number" "$work/answer"
  done | sed '$d' > "$work/rows"
  curl -sS -K "$work/rows"
}

# put TARGET: the value comes from standard input.
put() { curl -sS --fail --path-as-is -X PUT --data-binary @- "$(address n1)$1"; }

# What a cluster lives through, between its start and its end.
live() {
  rows first
  rows second
  send PUT /v1/kv/put 'a value'
  send POST '/v1/kv/log?op=append' 'once;'
  send POST '/v1/kv/log?op=append' 'twice;'
  send PUT /v1/kv/condition 'created' 'If-None-Match: *'
  send PUT /v1/kv/condition 'refused' 'If-None-Match: *'
  send POST '/v1/kv/hash?op=puthash' 'foo'
  send POST '/v1/kv/hash?op=puthash' 'bar'
  send DELETE /v1/kv/put ''
  send DELETE /v1/kv/never-there ''
  send PUT '/v1/kv/expiring?expires-after=36500d' 'for a century'
  send POST '/v1/kv/counter?op=increment' '40'
  send POST '/v1/kv/counter?op=increment' '2'
  send PUT /v1/kv/%7Bcart17%7D/items 'of a cart'
  send PUT /v1/kv/%7Bcart17%7D/owner 'of the same cart'
  send POST /v1/transaction '{"if":[{"key":"counter","ifValue":"42"}],"then":[{"op":"put","key":"moved","value":"all"},{"op":"append","key":"log","value":"or nothing;"},{"op":"get","key":"hash"}]}'
  send POST /v1/lock '{"op":"acquire","lock":"kept","holder":"the release","expiresAfterMs":3000000000000}'

  # Both directions, so that each of two groups has shards with a past in the other.
  send POST /v1/controller/move '{"shard":0,"group":2}'
  send POST /v1/controller/move '{"shard":1,"group":1}'
  send POST /v1/controller/move '{"shard":2,"group":2}'
  send POST /v1/controller/move '{"shard":7,"group":1}'
  "$skv" move s7 g1 --wait --address "$(address n1)"

  rows third
  send POST '/v1/kv/log?op=append' 'after the moves;'
  printf '' | put /v1/kv/kinds/empty
  printf '%b' "$(printf '\\x%02x' $(seq 0 255))" | put /v1/kv/kinds/every-byte
  # Often enough for the segmented log to drop its first segments.
  for _ in $(seq 18); do head -c 1048576 <(yes 'a long value') | put /v1/kv/kinds/one-mebibyte; done
  head -c 3000000 <(yes 'in parts') | put /v1/kv/kinds/large
  printf 'slash' | put /v1/kv/a%2Fb/../c//d
  printf 'zero' | put /v1/kv/zero%00byte
  printf 'schön' | put /v1/kv/%E9%94%AE%20%2B+
  printf 'not UTF-8' | put /v1/kv/%FF%FE
  printf 'longest' | put "/v1/kv/$(printf 'k%.0s' $(seq 4096))"
  rows fourth
}

# Every key as the release itself reads it, and what a session has seen that has read them all.
record() {
  local target status token= number
  { seq -f '/v1/kv/row/%g' 240
    printf '%s\n' /v1/kv/moved
    cut -f 3 "$out/writes.tsv" | grep ^/v1/kv | cut -d '?' -f 1 | sort -u
    printf '%s\n' /v1/kv/kinds/{empty,every-byte,one-mebibyte,large} /v1/kv/a%2Fb/../c//d /v1/kv/zero%00byte /v1/kv/%E9%94%AE%20%2B+ /v1/kv/%FF%FE \
      "/v1/kv/$(printf 'k%.0s' $(seq 4096))"
  } | while read -r target; do
    status=$(curl -sS --path-as-is ${token:+-H "Session-Token: $token"} -D "$work/head" -o "$work/body" -w '%{http_code}' "$(address n1)$target")
    token=$(sed -n 's/^Session-Token: \(.*\)\r$/\1/p' "$work/head")
    echo "$token" > "$out/session-token"
    case $status in
      200) printf '%s\t%s\t%s\n' "$target" "$(sed -n 's/^ETag: \(.*\)\r$/\1/p' "$work/head")" "$(sha256sum < "$work/body" | cut -d ' ' -f 1)" ;;
      404) printf '%s\t\t\n' "$target" ;;
      *) echo "$target: $status" >&2; exit 1 ;;
    esac
  done > "$out/keys.tsv"

  for number in $(seq 5); do curl -sS --fail "$(address n1)/v1/controller/query?number=$number"; echo; done > "$out/configurations.jsonl"
}

# keep NAME DIRECTORY: as an archive.
keep() { tar -C "$2" --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n > "$out/$1.tar.gz"; }

begin() {
  out=$fixtures/$1
  rm -rf "$out" "$work/data"
  mkdir -p "$out"
  : > "$out/writes.tsv"
}

# The public API: the lines of each library's two files, without those that it declares as removed.
mkdir -p "$fixtures"
for shipped in "$clone"/src/*/PublicAPI.Shipped.txt; do
  awk 'sub(/^\*REMOVED\*/, "") {removed[$0]; next} /^[^#]/ {lines[$0]}
    END {for (line in lines) if (!(line in removed)) print line}' "$shipped" "${shipped/%Shipped.txt/Unshipped.txt}"
done | LC_ALL=C sort -u | gzip -9n > "$fixtures/public-api.txt.gz"

# Three nodes, of which one is killed.
begin segmented-log
bootstrap="sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:$((port + 11))\",\"n2@127.0.0.1:$((port + 12))\",\"n3@127.0.0.1:$((port + 13))\"]"
for node in n1 n2 n3; do start $node three-nodes/$node.conf --set "$bootstrap"; done
ready
live
record
"$skv" backup --out "$work/backup" --address "$(address n1)"
stop KILL n3
stop TERM n1 n2
keep data "$work/data"
keep backup "$work/backup"

# The directory of a skv up, which is killed together with its node.
begin sqlite
"$skv" up --data "$work/data" --nodes 1 --shards 12 --groups 2 --http-port $((port + 1)) --remote-port $((port + 11)) \
  --set sharded-kv.journal.kind=sqlite "${short[@]}" > "$work/up.log" 2>&1 &
running[n1]=$!
ready
live
record
node=$(cat "$work/data/n1/pid")
stop KILL n1
kill -KILL "$node"
while kill -0 "$node" 2> "$work/gone"; do sleep 0.1; done
keep data "$work/data"

# One node, stopped, whose journal is in a server of its own. PostgreSQL refuses to run as root.
begin postgresql
binaries=$(dirname "$(ls /usr/lib/postgresql/*/bin/initdb | tail -1)")
as=()
mkdir "$work/server"
if [ "$(id -u)" = 0 ]; then
  as=(setpriv --reuid=65534 --regid=65534 --clear-groups)
  chown 65534:65534 "$work/server"
  chmod 711 "$work"
fi
(cd "$work/server" && "${as[@]}" "$binaries/initdb" -D "$work/server/data" -U akka -A trust -E UTF8 --locale=C > "$work/initdb.log")
(cd "$work/server" && exec "${as[@]}" "$binaries/postgres" -D "$work/server/data" -k "$work/server" -c listen_addresses=) > "$work/server.log" 2>&1 &
postgres=$!
until "$binaries/createdb" -h "$work/server" -U akka n1 2> "$work/createdb.log"; do sleep 0.2; done
start n1 node.conf --set "sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:$((port + 11))\"]" --set sharded-kv.groups=2 \
  --set sharded-kv.journal.kind=postgresql --set "sharded-kv.journal.postgresql.connection-string=\"Host=$work/server;Username=akka;Database=n1\""
ready
live
record
stop TERM n1
keep data "$work/data"
# Without psql's own commands and settings that other versions may not know, it is plain SQL.
"$binaries/pg_dump" -h "$work/server" -U akka --inserts --no-owner n1 | grep -v -e '^\\' -e '^SET ' | gzip -9n > "$out/journal.sql.gz"

du -ah "$fixtures"
