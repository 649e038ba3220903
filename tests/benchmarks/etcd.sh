#!/usr/bin/env bash
# Compares three of our nodes (by HTTP) with three etcd members (by gRPC), all on loopback and on one disk. Both are
# warmed up and then run in turn. peers.sh compares puts, gets and transactions.
#
#   tests/benchmarks/etcd.sh scan [rounds=3]       one client reads 100,000 keys
#   tests/benchmarks/etcd.sh watch [rounds=3]      1,000 clients watch what one puts
#   tests/benchmarks/etcd.sh locks [rounds=3] [seconds=5] [clients="2 16"] [warm-up-max=90]
#
# Needs etcd (Debian: etcd-server). Data goes to a new folder below the current one and is removed at the end.
set -euo pipefail
case "${1:-}" in
  scan | watch | locks) measure=$1; shift ;;
  *) echo "Name a workload: scan, watch or locks." >&2; exit 2 ;;
esac
rounds=${1:-3} seconds=${2:-5} clients=${3:-} warmup=${4:-90}
root=$(cd "$(dirname "$0")/../.." && pwd)
command -v etcd >/dev/null || { echo "etcd is not installed (Debian: apt-get install etcd-server)" >&2; exit 1; }

dotnet build -c Release -v q --nologo "$root/tests/ShardedKv.EndToEnd.Benchmarks" >&2
built=$root/tests/ShardedKv.EndToEnd.Benchmarks/bin/Release/net11.0
work=$(mktemp -d "$PWD/bench-etcd-XXXXXX")
children=()
stop() {
  for child in "${children[@]}"; do kill "$child" 2>/dev/null || true; done
  for child in "${children[@]}"; do wait "$child" 2>/dev/null || true; done
  rm -rf "$work"
}
trap stop EXIT

base=23900
peers="e1=http://127.0.0.1:$((base + 1)),e2=http://127.0.0.1:$((base + 2)),e3=http://127.0.0.1:$((base + 3))"
for i in 1 2 3; do
  etcd --name "e$i" --data-dir "$work/e$i" --log-level error --initial-cluster "$peers" --initial-cluster-state new \
    --listen-peer-urls "http://127.0.0.1:$((base + i))" --initial-advertise-peer-urls "http://127.0.0.1:$((base + i))" \
    --listen-client-urls "http://127.0.0.1:$((base + 10 + i))" --advertise-client-urls "http://127.0.0.1:$((base + 10 + i))" \
    >"$work/e$i.log" 2>&1 &
  children+=($!)
done
etcd_at="http://127.0.0.1:$((base + 11)),http://127.0.0.1:$((base + 12)),http://127.0.0.1:$((base + 13))"

# As nodes run that deploy/skv@.service starts.
DOTNET_TieredPGO=1 DOTNET_GCgen0size=0x2000000 "${SKV_PROGRAM:-$built/skv}" up --data "$work/skv" --http-port $((base + 21)) --remote-port $((base + 31)) >"$work/up.log" 2>&1 &
children+=($!)
for _ in $(seq 120); do grep -q '^ready' "$work/up.log" && break; sleep 0.5; done
grep -q '^ready' "$work/up.log" || { cat "$work/up.log" >&2; exit 1; }
skv_at="http://127.0.0.1:$((base + 21)),http://127.0.0.1:$((base + 22)),http://127.0.0.1:$((base + 23))"

"$built/ShardedKv.EndToEnd.Benchmarks" "$measure" --ours "$skv_at" --etcd "$etcd_at" \
  ${clients:+--clients "${clients// /,}"} --rounds "$rounds" --seconds "$seconds" --warm-up-max "$warmup"
