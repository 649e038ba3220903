#!/usr/bin/env bash
# Writes a fixture of restore points that an older program has begun and a newer one has continued:
#
#   tests/ShardedKv.Compatibility.Tests/write-points-fixture.sh OLDER_SKV NEWER_SKV NAME
#
# It takes the ports from PORT (24100) on, and needs curl. README.md describes what it leaves in Recoveries/NAME.
# That folder is replaced, so do not name one of write-recovery-fixture.sh.
set -euo pipefail
older=$1 newer=$2
here=$(cd "$(dirname "$0")" && pwd)
out=$here/Recoveries/$3
port=${PORT:-24100}
work=$(mktemp -d)
export SKV_ADDRESS=http://127.0.0.1:$((port + 1))
node=
trap '[ -z "$node" ] || kill -KILL "$node"; wait; rm -rf "$work"' EXIT

rm -rf "$out"
mkdir -p "$out/points" "$work/points"

# The key protects nothing but this fixture.
printf 'f%.0s' $(seq 64) > "$out/backup.key"

start() {
  SKV_DATA=$work/data "$1" node --config "$here/Fixtures/d557741/settings/three-nodes/n1.conf" \
    --set "sharded-kv.http.port=$((port + 1))" --set "akka.remote.dot-netty.tcp.port=$((port + 11))" \
    --set "sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:$((port + 11))\"]" --set sharded-kv.replication-factor=1 \
    --set sharded-kv.shards=4 --set sharded-kv.groups=2 \
    --set "sharded-kv.backup={target=\"$work/points\",interval=3s,encryption-key-file=\"$out/backup.key\"}" \
    >> "$work/log" 2>&1 &
  node=$!
  curl -s --fail --retry 120 --retry-delay 1 --retry-all-errors -o "$work/answer" "$SKV_ADDRESS/healthz/ready"
}

stop() { kill "$node"; wait "$node"; node=; }

# put FIRST LAST WORD: writes those rows.
put() {
  for number in $(seq "$1" "$2"); do
    curl -sS --fail -X PUT --data-binary "the $3 value of row $number" "$SKV_ADDRESS/v1/kv/row/$number"
  done
}

start "$older"
put 1 100 first
sleep 7
stop

# The newer program can be asked for a point only once the cluster's feature level has risen.
start "$newer"
put 1 8 second
for _ in $(seq 120); do "$newer" backups take && break; sleep 1; done
for number in $(seq 9 12); do curl -sS --fail -X DELETE "$SKV_ADDRESS/v1/kv/row/$number"; done
"$newer" backups take

for key in $(seq -f 'row/%g' 100); do
  case $(curl -sS -D "$work/head" -o "$work/body" -w '%{http_code}' "$SKV_ADDRESS/v1/kv/$key") in
    200) printf '/v1/kv/%s\t%s\t%s\n' "$key" "$(sed -n 's/^ETag: \(.*\)\r$/\1/p' "$work/head")" \
      "$(sha256sum < "$work/body" | cut -d ' ' -f 1)" ;;
    404) printf '/v1/kv/%s\t\t\n' "$key" ;;
    *) echo "$key could not be read" >&2; exit 1 ;;
  esac
done > "$out/points/keys.tsv"
stop

# The older program must find the same newest point.
"$older" restore --check --from "$work/points" --encryption-key-file "$out/backup.key"
tar -C "$work/points" --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n > "$out/points/data.tar.gz"
tar -tf "$out/points/data.tar.gz"
