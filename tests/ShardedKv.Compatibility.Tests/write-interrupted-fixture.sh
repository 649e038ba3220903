#!/usr/bin/env bash
# Writes the fixture of a cluster that was killed at work for one release, with that release's own program:
#
#   git clone . /tmp/release && git -C /tmp/release checkout COMMIT
#   source tests/upgrades/older.sh && build_older /tmp/release/src/ShardedKv.Cli /tmp/release/built
#   tests/ShardedKv.Compatibility.Tests/write-interrupted-fixture.sh \
#     /tmp/release/built/skv COMMIT
#
# It takes the ports from PORT (24100) on, and needs curl and jq. README.md describes what it leaves in Interruptions.
# What a kill interrupts is partly chance. If StoredInterruptionTests misses something in the files, run it again.
set -euo pipefail
skv=$1
out=$(cd "$(dirname "$0")" && pwd)/Interruptions/killed-${2:0:7}
port=${PORT:-24100}
work=$(mktemp -d)
address=http://127.0.0.1:$((port + 1))
export SKV_CREDENTIALS=$work/credentials.json
declare -A running=()
clients=()
trap 'kill -KILL "${running[@]}" "${clients[@]}" 2> "$work/kill.log" || true; wait; rm -rf "$work"' EXIT

rm -rf "$out"
mkdir -p "$out"
: > "$out/writes.tsv"

# A store is flushed only when its node stops, no log is compacted, and shards are copied as slowly as possible.
cat > "$work/node.conf" << END
akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
sharded-kv {
  bootstrap.nodes = [$(for n in 1 2 3; do echo "\"n$n@127.0.0.1:$((port + 10 + n))\""; done)]
  shards = 4
  groups = 2
  http.host = "127.0.0.1"
  journal.segmented-log { segment-bytes = 5MiB, write-bytes-max = 4MiB }
  store { memtable-age = 1h, memtable-bytes-max = 256MiB }
  replica.compaction.bytes-min = 64MiB
  hand-off.ahead-bytes-per-second = 64KiB
}
END

# start NUMBER MORE...
start() {
  local number=$1
  shift
  # The first release has no links of its own.
  [[ $out = *3f9f86b ]] || set -- "$@" --set "sharded-kv.links.port=$((port + 20 + number))"
  "$skv" node --config "$work/node.conf" \
    --set "sharded-kv.node={name=n$number,data-directory=\"$work/data/n$number\"}" \
    --set "sharded-kv.http.port=$((port + number))" --set "akka.remote.dot-netty.tcp.port=$((port + 10 + number))" \
    "$@" > "$work/n$number.log" 2>&1 &
  running[$number]=$!
}

ready() {
  curl -s --fail --retry 120 --retry-delay 1 --retry-all-errors -o "$work/answer" \
    "http://127.0.0.1:$((port + $1))/healthz/ready" || { cat "$work/n$1.log" >&2; exit 1; }
}

# stop SIGNAL NUMBER...
stop() {
  local signal=$1 number processes=()
  shift
  for number; do processes+=("${running[$number]}"); done
  kill "-$signal" "${processes[@]}"
  for number; do
    wait "${running[$number]}" 2> "$work/wait.log" || [ "$signal" = KILL ]
    unset "running[$number]"
  done
}

# The first release does not read SKV_ADDRESS.
cli() { "$skv" "$@" --address "$address"; }

# has LEVEL: the release has this feature level. FeatureLevels.cs says what each one adds.
has() { [ "$level" -ge "$1" ]; }

# call METHOD TARGET BODY MORE...: the request must succeed, and its answer is left in a file.
call() {
  curl -sS --fail-with-body -X "$1" --data-binary "$3" "${@:4}" -o "$work/answer" "$address$2" \
    || { echo "$1 $2: $(cat "$work/answer")" >&2; exit 1; }
}

# send METHOD TARGET BODY [HEADER]: the request has an Idempotency-Key, and is noted with its answer in writes.tsv.
send() {
  local key status
  key="write-$(wc -l < "$out/writes.tsv")"
  status=$(curl -sS -X "$1" --data-binary "$3" -H "Idempotency-Key: $key" -H "${4:-Accept: */*}" \
    -D "$work/head" -o "$work/body" -w '%{http_code}' "$address$2")
  [[ $status = 2?? || $status = 412 ]] || { echo "$1 $2: $(cat "$work/body")" >&2; exit 1; }
  printf '%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n' \
    "$key" "$1" "$2" "${4:-}" "$3" "$status" "$(tag)" "$(base64 -w 0 "$work/body")" >> "$out/writes.tsv"
}

tag() { sed -n 's/^ETag: \(.*\)\r$/\1/p' "$work/head"; }

# lock OPERATION NAME HOLDER [MORE FIELDS]
lock() { call POST /v1/lock "{\"op\":\"$1\",\"lock\":\"$2\",\"holder\":\"$3\"${4:+,$4}}"; }

# record KEY...: notes each key in keys.tsv as the release itself reads it.
record() {
  local key status
  for key; do
    status=$(curl -sS -D "$work/head" -o "$work/body" -w '%{http_code}' "$address/v1/kv/$key")
    case $status in
      200) printf '/v1/kv/%s\t%s\t%s\n' "$key" "$(tag)" "$(sha256sum < "$work/body" | cut -d ' ' -f 1)" ;;
      404) printf '/v1/kv/%s\t\t\n' "$key" ;;
      *) echo "$key: $status" >&2; exit 1 ;;
    esac
  done >> "$out/keys.tsv"
}

# transact NAME NODE...: starts one client for each NODE, and returns once all are at work. Client N increments the keys
# NAME/N/1 to NAME/N/6 in one transaction after another, until one fails. Its file gets the status of each answer.
transact() {
  local name=$1 client=0 number increments
  shift
  for number; do
    client=$((client + 1))
    increments=$(seq -s , -f "{\"op\":\"increment\",\"key\":\"$name/$client/%g\"}" 6)
    curl -s --fail --fail-early -d "{\"then\":[$increments]}" -o /dev/null -w '%{stderr}%{http_code}\n' \
      "http://127.0.0.1:$((port + number))/v1/transaction#[1-1000]" 2> "$work/$name-$client" &
    clients+=($!)
  done
  for client in $(seq $#); do
    timeout 30 sh -c "until grep -qs 200 '$work/$name-$client'; do sleep 0.02; done"
  done
}

# Waits until the clients have noticed that their nodes are gone.
end_clients() {
  wait "${clients[@]}" || true
  clients=()
}

# Begins to move shard 0 to the other group, and returns once a part of it is copied.
begin_move() {
  local group
  group=$(curl -sS --fail "$address/v1/status" | jq 'if .shards[0].group == 1 then 3 else 1 end')
  cli move s0 "g$group" --timeout 2s > "$work/move" 2>&1 || true
  echo "$group" > "$out/target-group"
  for _ in $(seq 100); do
    curl -sS --fail "$address/v1/status" | jq -e '.shards[0].copy.rows > 0' > "$work/answer" && return
    sleep 0.2
  done
  echo "Shard 0 is not being copied: $(cat "$work/move")" >&2
  exit 1
}

for number in 1 2 3; do start $number; done
for number in 1 2 3; do ready $number; done
level=$(curl -sS --fail "$address/v1/configuration" | jq .featureLevel)
parallel=()
if has 50; then parallel=(--set sharded-kv.region.parallel-commits=on); fi

for number in $(seq 12); do call PUT "/v1/kv/row/$number" "the first value of row $number"; done
cli backup --out "$work/backup"
call PUT /v1/kv/row/1 'a value that the restore replaces'
cli restore --from "$work/backup" --overwrite

# From here on, the stores of n2 stay as they are. Those of n1 stay empty.
stop TERM 2
start 2 "${parallel[@]}"
start 4
ready 2
ready 4

# Shards move to a new group. Its replica on n4 is replaced, and the transactions that n4 has begun are settled.
call POST '/v1/controller/join?timeout=60s' '{"groups":[["n1","n2","n4"]]}'
cli leave g2 --wait
cli move s3 g1 --wait
cli move s3 g3 --wait
if has 24; then
  transact abandoned 4 4 4 4 4 4
  stop KILL 4
  end_clients
  cli drain n4 --wait
  record abandoned/{1..6}/{1..6}
else
  cli drain n4 --wait
  stop KILL 4
fi

if has 18; then curl -sN --max-time 2 -o "$work/answer" "$address/v1/watch?prefix=" || [ $? = 28 ]; fi
call PUT /v1/kv/row/2 'the second value'
send PUT /v1/kv/row/3 'the second value'
send POST '/v1/kv/row/4?op=append' ', and more'
send DELETE /v1/kv/row/5 ''
send PUT /v1/kv/row/6 'refused' 'If-None-Match: *'
send PUT /v1/kv/row/13 'created' 'If-None-Match: *'
send POST '/v1/kv/row/7?op=puthash' 'hashed'
record row/{1..7} row/13

if has 24; then
  century='"expiresAfterMs":3000000000000'
  call PUT '/v1/kv/expired?expires-after=100ms' 'for a moment'
  send PUT '/v1/kv/expiring?expires-after=36500d' 'for a century'
  send POST '/v1/kv/row/8?op=expire&expires-after=36500d' ''
  call PUT /v1/kv/row/9 'deleted under a condition' -D "$work/head"
  send DELETE /v1/kv/row/9 '' "If-Match: $(tag)"
  send POST '/v1/kv/counter?op=increment' 42
  call PUT /v1/kv/numbered 'of a session' \
    -H 'Idempotency-Key: numbered' -H 'Write-Number: 0f8fad5bd9cb469fa16570867728950e;1;0'
  send POST /v1/batch '[{"op":"append","key":"{cart}/items","value":"book"},{"op":"increment","key":"{cart}/count"}]'
  call POST /v1/put-many '[{"key":"many/1","value":"one"},{"key":"many/2","value":"two"}]'
  call POST /v1/transaction \
    '{"if":[{"key":"{cart}/count","ifValue":"1"}],"then":[{"op":"put","key":"{cart}/owner","value":"dave"}]}'
  call POST /v1/transaction '{"if":[{"key":"counter","ifValue":"0"}],"then":[{"op":"delete","key":"many/1"}],
    "else":[{"op":"append","key":"many/1","value":" more"},{"op":"append","key":"many/2","value":" more"}]}'
  lock acquire released first "$century"
  lock release released first
  lock acquire kept first "$century"
  call PUT /v1/kv/fenced 'under a lock' -H "Lock-Token: $(jq -r .token "$work/answer")"
  lock renew kept first "$century"
  lock acquire kept second '"wait":false'
  head -c 1500000 <(yes 'in parts') > "$work/value"
  call PUT /v1/kv/large "@$work/value"
  sleep 1
  record expired expiring row/{8,9} counter numbered %7Bcart%7D/{items,count,owner} many/{1,2} fenced large
fi

if has 45; then
  send POST '/v1/kv/row/10?op=get-and-delete' ''
  send POST '/v1/kv/row/11?op=overwrite' 'overwritten'
  call POST /v1/put-many '[{"key":"range/1","value":"one"},{"key":"range/2","value":"two"}]'
  call POST /v1/delete-range '{"prefix":"range/"}'
  for now in false true; do
    lock acquire "broken-$now" first "$century"
    call POST /v1/locks/break "{\"token\":$(jq .token "$work/answer"),\"now\":$now}"
  done
  cli role add shop --read cart/
  record row/{10,11} range/{1,2}
fi

if has 52; then
  tar -C "$work" --one-top-level=jobs -xzf "$(dirname "$0")/Fixtures/2f52d4b/jobs-backup.tar.gz"
  cli collection restore invoices --from "$work/jobs" --yes
  cli collection put invoices a '{"customer":"fay","number":1001}' --yes
  cli collection drop-index invoices number --yes
fi

# These values make the copy of a shard last for half a minute.
head -c 200000 <(yes ballast) > "$work/value"
for number in $(seq 48); do call PUT "/v1/kv/ballast/$number" "@$work/value"; done
record ballast/{1..48}

if has 46; then
  begin_move
  cli cancel "$(cli operations | awk 'NR > 1 {id = $1} END {print id}')"
fi
begin_move

# The stores of n3 have what the release itself has made of all these entries. Without n3, nothing is committed unless
# both others have it, so a recovery from n2 alone loses nothing.
stop TERM 3
for number in $(seq 8); do call PUT "/v1/kv/late/$number" 'unknown to n3'; done
record late/{1..8}

: > "$out/transactions.tsv"
if has 24; then
  transact account 1 2 1 2 1 2 1 2
  stop KILL 1 2
  end_clients
  for client in $(seq 8); do
    printf 'account/%s\t%s\n' "$client" "$(grep -c 200 "$work/account-$client")"
  done > "$out/transactions.tsv"
else
  stop KILL 1 2
fi

tar -C "$work/data" --sort=name --owner=0 --group=0 --numeric-owner -c n1 n2 n3 | gzip -9n > "$out/data.tar.gz"
du -ah "$out"
