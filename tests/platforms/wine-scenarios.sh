# The scenarios of tests/platforms/wine. Each one goes on with the cluster that the ones before it have left.
export SKV_ADDRESS=127.0.0.1:22100,127.0.0.1:22101,127.0.0.1:22102
data='Jürgen 数据/skv-data'
text='grüße-世界'

# The memtables are small, so that a short load flushes and compacts.
up_options=(--http-port 22100 --remote-port 22110 --set sharded-kv.store.memtable-bytes-max=512KiB)

run_scenarios() {
  local scenario
  for scenario in "$@"; do
    step "${scenario//_/ }"
    "$scenario"
  done
}

skv() { timeout 5m wine "$windows_skv" "$@" < /dev/null; }

# up windows|linux DIRECTORY
up() {
  local program=("$linux_skv")
  [ "$1" = linux ] || program=(wine "$windows_skv")
  rm -f up.log
  env --default-signal=INT "${program[@]}" up --data "$2" "${up_options[@]}" < /dev/null > up.log 2>&1 &
  parent=$!
  eventually grep -E '^(ready|skv:)' up.log
  grep -q '^ready' up.log
}

# A checksum of all keys and values, as the Linux program reads them.
contents() { "$linux_skv" export 2> /dev/null | sed -E 's/"revision":"?[0-9]+"?//' | cksum; }

# Whether a program of this name runs in this script's Wine folder.
is_running() { grep -qsxzF "WINEPREFIX=$WINEPREFIX" /dev/null $(pgrep -x "$1" | sed 's|.*|/proc/&/environ|'); }

# refused CODE TEXT ARGUMENT...
refused() {
  local code=0
  skv "${@:3}" > refusal.log 2>&1 || code=$?
  [ "$code" = "$1" ] && grep -qF "$2" refusal.log || fail "skv ${*:3} ended with $code, or did not say '$2'"
}

unusable_paths() {
  refused 7 'the limit on Windows' up --nodes 1 --data "$(printf 'long%.0s' {1..50})" "${up_options[@]}"
  refused 7 NUL up --nodes 1 --data NUL "${up_options[@]}"
}

first_start() {
  up windows "$data"
  skv put "$text" "$text" > /dev/null
  expect "$text" skv keys
  "$linux_skv" bench --seconds 3 --warmup 0 --clients 8 --keys 1000 --value 1000 > bench.log
  eventually "$linux_skv" health
  not grep -F 'through Akka.Remote' <("$linux_skv" status --json) || fail "the nodes' links do not work"
}

load() {
  skv bench --seconds 10 --op mixed --keys 1000 > bench.log

  # A fixed amount, in which each key is written many times.
  head -c 60M /dev/urandom | base64 -w 4000 | awk 'BEGIN { print "key,value" } { print NR % 2000 "," $0 }' > load.csv
  skv import load.csv
  local tables=("$data"/n1/data/stores/g1-*/store*.db/*.sst) newest
  newest=$((10#$(basename "${tables[-1]}" .sst)))
  [ "$newest" -gt $((${#tables[@]} + 32)) ] || fail "no compaction has deleted a file: ${tables[*]}"
}

large_value() {
  head -c 30M /dev/urandom > large
  skv put large -f large > /dev/null
  echo old > copy
  skv get large -o copy
  cmp large copy
  skv get large | cmp large
}

killed_node() {
  local before
  before=$(contents)
  wine taskkill /f /pid "$(< "$data/n2/pid")" > /dev/null
  expect "$before" contents
  eventually grep 'n2 ended' up.log
  eventually http PUT 22101/v1/kv/after-the-kill -d yes
}

shard_move() {
  local before
  before=$(contents)
  skv move s1 g1 --wait
  skv move s1 g2 --wait
  expect "$before" contents
}

import_and_export() {
  local before
  printf '\xef\xbb\xbfkey,value\r\nimported,%s\r\n' "$text" > rows.csv
  skv import rows.csv
  expect "$text" http GET 22100/v1/kv/imported
  before=$(contents)
  skv export -o keys.jsonl
  skv delete large
  skv delete imported
  skv import keys.jsonl
  expect "$before" contents
}

locks() {
  refused 3 @nightly lock nightly -- cmd /c 'echo %SKV_LOCK_TOKEN%& exit 3'

  # Whoever ends skv by its name ends the command's guard too. A copy has that name, so that the nodes go on.
  cp -rs "${windows_skv%/*}" "$work/locker"
  cp "$windows_skv" locker/locker.exe
  wine locker/locker.exe lock nightly -- cmd /c ping.exe -n 300 127.0.0.1 < /dev/null > /dev/null &
  eventually is_running ping.exe
  wine taskkill /f /im locker.exe > /dev/null
  eventually not is_running ping.exe
}

killed_parent() {
  kept=$(contents)
  is_running skv.exe
  kill -KILL "$parent"
  eventually not is_running skv.exe
}

emptied_node() {
  rm -r "$data/n3/data"
  up windows "$data"
  eventually "$linux_skv" health
  eventually compgen -G "$data/n3/data/stores/g1-*/store.current"
  expect "$kept" contents
}

backup() {
  kept=$(contents)
  skv backup --out windows-backup
}

ctrl_c() {
  kill -INT "$parent"
  eventually not kill -0 "$parent"
  wait "$parent"
  expect 3 grep -c 'has stopped because' up.log
  not grep ERROR up.log || fail "a node has logged an error"
}

on_linux() {
  up linux "$data"
  expect "$kept" contents
  ctrl_c
  up linux linux-data
  "$linux_skv" restore --from windows-backup
  expect "$kept" contents
  "$linux_skv" backup --out linux-backup
  ctrl_c
}

from_linux() {
  up windows linux-data
  expect "$kept" contents
  ctrl_c
  up windows restored-data
  skv restore --from linux-backup
  expect "$kept" contents
  ctrl_c
}

shop() {
  publish tests/samples/Shop win-x64 "$work/shop" --self-contained
  ShopData=shop-data TimeToPay=0:00:05 wine shop/Shop.exe --ports 22120 < /dev/null > shop.log 2>&1 &
  order 22120 1
  expires 22120 1
  wine taskkill /f /im Shop.exe > /dev/null
}
