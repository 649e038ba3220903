#!/usr/bin/env bash
# Runs the store beside etcd, Kahuna and PostgreSQL, and prints the figures for src/docs/benchmarks.md.
#
#   tests/benchmarks/peers.sh [http] [transactions] [client] [embedded] [cluster] [persist] [start] [idle]
#                             [--rounds 3] [--seconds 3] [--warm-up 18] [--chart src/docs/peers.svg]
#
# It needs Linux, etcd and PostgreSQL (Debian: etcd-server, postgresql). Data goes to a new folder below the current
# one, which is removed at the end.
set -euo pipefail
tests=$(cd "$(dirname "$0")/.." && pwd)
for project in ShardedKv.EndToEnd.Benchmarks ShardedKv.Kahuna.Benchmarks; do
  dotnet build -c Release -v q --nologo "$tests/$project" >&2
done
exec "$tests/ShardedKv.EndToEnd.Benchmarks/bin/Release/net10.0/ShardedKv.EndToEnd.Benchmarks" peers \
  --kahuna "$tests/ShardedKv.Kahuna.Benchmarks/bin/Release/net10.0/ShardedKv.Kahuna.Benchmarks" "$@"
