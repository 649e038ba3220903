#!/usr/bin/env bash
# What choices of the runtime's settings do to the first minute: three nodes from their start on, under 64 clients that put. For each choice a line of the program
# as it was built and one of the program compiled ahead, with the puts per second of each 5 s.
#
#   tests/benchmarks/first-minute.sh [seconds=60] [choice]...
#
# A choice is a list of environment variables, such as "DOTNET_TieredPGO=0 DOTNET_TC_CallCountingDelayMs=0" (numbers are hexadecimal); "" is the program's own.
# Data goes to new folders below the current one, which are removed.
set -euo pipefail
seconds=${1:-60}
[ $# -gt 0 ] && shift
[ $# -gt 0 ] || set -- "DOTNET_TieredPGO=1" "DOTNET_TieredPGO=0" "DOTNET_TieredPGO=0 DOTNET_TC_CallCountingDelayMs=0" "DOTNET_TieredCompilation=0"
root=$(cd "$(dirname "$0")/../.." && pwd)

dotnet build -c Release -v q --nologo "$root/tests/ShardedKv.EndToEnd.Benchmarks" >&2
built=$root/tests/ShardedKv.EndToEnd.Benchmarks/bin/Release/net11.0
ahead=$(mktemp -d "$PWD/first-minute-XXXXXX")
trap 'rm -rf "$ahead"' EXIT
dotnet publish -c Release -r "$(dotnet --info | awk '/RID:/ { print $2 }')" -v q --nologo -o "$ahead" "$root/src/ShardedKv.Cli" >&2

for choice in "$@"; do
  echo "${choice:-as configured}"
  for program in "$built/skv" "$ahead/skv"; do
    [ "$program" = "$ahead/skv" ] && printf '  ahead ' || printf '  built '
    # shellcheck disable=SC2086 # A choice is several words.
    SKV_PROGRAM=$program "$built/ShardedKv.EndToEnd.Benchmarks" first-minute "$seconds" $choice
  done
done
