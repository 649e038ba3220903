#!/usr/bin/env bash
# Runs the store beside etcd, Kahuna, PostgreSQL, Marten and an earlier commit, and prints the figures for
# src/docs/benchmarks.md beside their goals. tests/ShardedKv.EndToEnd.Benchmarks/README.md lists the parts.
#
#   tests/benchmarks/peers.sh [PART ...] [--clients 1,64] [--rounds 3] [--seconds 3] [--warm-up 18]
#                             [--before COMMIT-OR-FOLDER] [--peers no] [--values 10000] [--chart src/docs/peers.svg]
#
# It needs Linux, etcd and PostgreSQL (Debian: etcd-server, postgresql), and root for the part round-trips. Data goes to
# a new folder below the current one, which is removed at the end.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
output=bin/Release/net11.0
built=$root/tests/ShardedKv.EndToEnd.Benchmarks/$output
earlier=$root/artifacts/before

# A commit that was written for an earlier .NET runs on today's.
export DOTNET_ROLL_FORWARD=Major

build() { dotnet build -c Release -v q --nologo "$@" >&2; }

# Builds a commit's libraries and skv into the folder $earlier/COMMIT, where later runs find them.
build_product() {
  local source=$earlier/source product=$earlier/product project
  rm -rf "$source" "$product"
  mkdir -p "$source" "$product"
  git -C "$root" archive "$1" | tar -x -C "$source"
  for project in Hosting Cli; do
    build -p:RunAnalyzers=false "$source/src/ShardedKv.$project"
    cp "$source/src/ShardedKv.$project"/bin/Release/net*/ShardedKv.*.dll "$product"
  done
  cp "$source/src/ShardedKv.Cli"/bin/Release/net*/skv* "$product"
  mv "$product" "$earlier/$1"
  rm -rf "$source"
}

arguments=() before= peers=yes
while (($# > 0)); do
  case $1 in
    --before) before=${2:?--before needs a commit or a folder.} && shift ;;
    --peers) peers=${2:?--peers needs yes or no.} && shift ;;
    *) arguments+=("$1") ;;
  esac
  shift
done

commit=
if [[ -n $before && ! -f $before/skv ]]; then
  commit=$(git -C "$root" rev-parse --verify "$before^{commit}")
  [[ -d $earlier/$commit ]] || build_product "$commit"
fi

build "$root/tests/ShardedKv.EndToEnd.Benchmarks"
if [[ -n $commit ]]; then
  before=$earlier/program
  rm -rf "$before"
  cp -r "$built" "$before"
  cp "$earlier/$commit"/* "$before"
fi
[[ -z $before ]] || arguments+=(--before "$before")

if [[ $peers == yes ]]; then
  for peer in Kahuna Marten; do
    build "$root/tests/ShardedKv.$peer.Benchmarks"
    arguments+=("--${peer,}" "$root/tests/ShardedKv.$peer.Benchmarks/$output/ShardedKv.$peer.Benchmarks")
  done
fi
exec "$built/ShardedKv.EndToEnd.Benchmarks" peers --peers "$peers" "${arguments[@]}"
