#!/usr/bin/env bash
# Upgrades a cluster node by node from each of these commits to the program built here, while clients write and read:
#
#   tests/upgrades/rolling.sh [--all-tests] [commit]...
#
# Without one it takes all that src/docs/upgrades.md lists as running beside later ones. Each is built in a worktree below TMPDIR, which is removed at the end.
# With --all-tests, the cluster is also rolled back, hosts are replaced, and upgrades are made with TLS and beside backups. That needs 796674c5 or a later commit.
# From 779c931f on, --all-tests also upgrades the shop and rolls it back, and has that commit read a journal with kept events.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/upgrades/older.sh

filter=FullyQualifiedName~RollingUpgradeTests
all_tests=
if [ "${1:-}" = --all-tests ]; then
  all_tests=yes
  filter+=$(printf '|FullyQualifiedName~%s' RollbackTests FirstRolloutTests CertificateTests OneAddressTests TurningOnTlsTests)
  shift
fi

[ $# -gt 0 ] || mapfile -t listed < <(listed_commits)
commits=("$@" ${listed[@]+"${listed[@]}"})
[ ${#commits[@]} -gt 0 ] || { echo "rolling.sh: the table under \"Format versions\" in src/docs/upgrades.md lists no commit with \"yes\". Name one: tests/upgrades/rolling.sh COMMIT" >&2; exit 2; }
for commit in "${commits[@]}"; do
  is_here "$commit" || { echo "rolling.sh: $commit is no commit of this clone. Check the id; where the history is cut short, run git fetch --unshallow" >&2; exit 2; }
done

scratch=$(mktemp -d)
clean() {
  rm -rf "$scratch"
  git worktree prune
}
trap clean EXIT

# test_applications FOLDER PROGRAM: runs the tests that need the shop or the journal of the commit in that worktree.
test_applications() {
  dotnet build -c Release -v quiet -nologo -p:RunAnalyzers=false "$1/tests/samples/Shop" &&
    dotnet build -c Release -v quiet -nologo tests/samples/Shop &&
    SKV_OLDER_SHOP=$(echo "$1"/tests/samples/Shop/bin/Release/net*) dotnet test -c Release --no-build \
      tests/ShardedKv.EndToEnd.Tests --filter FullyQualifiedName~The_shop_is_upgraded_and_rolled_back &&
    SKV_OLDER_PROGRAM=$2 dotnet test -c Release \
      tests/ShardedKv.Persistence.Tests --filter FullyQualifiedName~reads_no_event_that_is_kept
}

failed=()
for commit in "${commits[@]}"; do
  echo "== from $commit"
  if ! program=$(build_older "$commit" "$scratch/$commit"); then
    echo "rolling.sh: $commit cannot be built here; the reason stands above. It needs the SDK and the packages of its time" >&2
    failed+=("$commit")
  elif ! SKV_OLDER_PROGRAM=$program dotnet test -c Release tests/ShardedKv.EndToEnd.Tests --filter "$filter" --logger "console;verbosity=detailed"; then
    failed+=("$commit")
  elif [ -n "$all_tests" ] && git merge-base --is-ancestor 779c931f "$commit"; then
    test_applications "$scratch/$commit" "$program" || failed+=("$commit")
  fi
done

[ ${#failed[@]} -eq 0 ] || { echo "No rolling upgrade from: ${failed[*]}" >&2; exit 1; }
echo "Rolling upgrades work from: ${commits[*]}"
