#!/usr/bin/env bash
# Puts and gets per second of three nodes of this checkout beside three of an earlier commit, under the same clients, in turn, both warm.
#
#   tests/benchmarks/builds.sh COMMIT [--clients 1,64] [--rounds 3] [--seconds 5] [--warm-up-max 90]
#
# Data goes to a new folder below the current one and is removed at the end.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
commit=${1:?which commit?}
shift
work=$(mktemp -d "$PWD/bench-builds-XXXXXX")
children=()
stop() {
  for child in "${children[@]}"; do kill "$child" 2>/dev/null || true; done
  for child in "${children[@]}"; do wait "$child" 2>/dev/null || true; done
  git -C "$root" worktree remove --force "$work/older" 2>/dev/null || true
  rm -rf "$work"
}
trap stop EXIT

source "$root/tests/upgrades/older.sh"
other=$(cd "$root" && build_older "$commit" "$work/older")
dotnet build -c Release -v q --nologo "$root/tests/ShardedKv.EndToEnd.Benchmarks" >&2
built=$root/tests/ShardedKv.EndToEnd.Benchmarks/bin/Release/net10.0

start() { # NAME PROGRAM PORT
  # As nodes run that deploy/skv@.service starts.
  DOTNET_TieredPGO=1 DOTNET_GCgen0size=0x2000000 "$2" up --data "$work/$1" --http-port "$3" --remote-port $(($3 + 10)) > "$work/$1.log" 2>&1 &
  children+=($!)
  for _ in $(seq 120); do grep -q '^ready' "$work/$1.log" && return; sleep 0.5; done
  cat "$work/$1.log" >&2
  exit 1
}
start ours "$built/skv" 23921
start other "$other" 23951

"$built/ShardedKv.EndToEnd.Benchmarks" builds --ours http://127.0.0.1:23921,http://127.0.0.1:23922,http://127.0.0.1:23923 \
  --other http://127.0.0.1:23951,http://127.0.0.1:23952,http://127.0.0.1:23953 "$@"
