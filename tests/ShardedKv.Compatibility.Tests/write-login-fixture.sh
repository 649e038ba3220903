#!/usr/bin/env bash
# Writes the fixture of users, roles and tokens for one commit, with that commit's own program:
#
#   tests/ShardedKv.Compatibility.Tests/write-login-fixture.sh CLONE
#
# CLONE is a clone of the commit, prepared as write-fixtures.sh describes. The script takes the ports from PORT (24200)
# on, and needs curl. Its password and tokens protect nothing but the fixture.
set -euo pipefail
clone=$(cd "$1" && pwd)
skv=$clone/built/skv
out=$(cd "$(dirname "$0")" && pwd)/Logins/$(git -C "$clone" rev-parse --short=7 HEAD)
port=${PORT:-24200}
work=$(mktemp -d)
export SKV_ADDRESS=http://127.0.0.1:$port SKV_CREDENTIALS=$work/credentials.json
rm -rf "$out"
mkdir -p "$out"

"$skv" node --config "$clone/hocon/node.conf" --set "sharded-kv.node.data-directory=\"$work/data\"" \
  --set "sharded-kv.http.port=$port" --set "akka.remote.dot-netty.tcp.port=$((port + 1))" \
  --set "sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:$((port + 1))\"]" --set sharded-kv.shards=4 \
  --set "sharded-kv.journal.segmented-log={segment-bytes=5MiB,write-bytes-max=4MiB}" > "$work/log" 2>&1 &
node=$!
trap 'kill -KILL $node 2> "$work/kill.log" || true; wait; rm -rf "$work"' EXIT
curl -s --fail --retry 60 --retry-delay 1 --retry-all-errors "$SKV_ADDRESS/healthz/ready"

echo 'fixture password' | "$skv" user add admin --role admin --password-stdin
echo 'fixture password' | "$skv" login admin --password-stdin
"$skv" role add shop --read cart/ --write cart/ --lock cart/ --monitor --rate-limit 500
"$skv" user add checkout --role shop --certificate --rate-limit 400
"$skv" token create --user checkout --expires-after 3650d --description 'for the fixture' > "$out/token"
"$skv" auth provider set --issuer https://localhost/provider --audience skv --group sales=shop
"$skv" auth enable
"$skv" logout
curl -sS --fail -u 'admin:fixture password' -o "$out/access.json" "$SKV_ADDRESS/v1/auth"

# The lock's holder is stored in the user's scope, which later versions must compute in the same way.
curl -sS --fail -H "Authorization: Bearer $(cat "$out/token")" "$SKV_ADDRESS/v1/lock" \
  -d '{"op":"acquire","lock":"cart/lock","holder":"me","expiresAfterMs":3000000000000}'

# The node is killed, so that its log still has the entries of these changes.
kill -KILL $node
wait
tar -C "$work/data" --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n > "$out/data.tar.gz"
