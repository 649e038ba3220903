# What .ci/run and .ci/quick share. They source it in the repository's root.
# Each ends with one line "N passed, N failed". A test that was skipped for want of an outside program counts as failed.

export CI=true
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

# Compilers and tools run too briefly to gain from profiling, and they start sooner if the runtime need not map each
# page of code twice. tests/test.runsettings does the same for the tests.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0

# Tests start thousands of processes, and none of them needs the pipes and the thread that wait for a debugger.
export DOTNET_EnableDiagnostics_Debugger=0

# What is kept between runs. It can be deleted at any time.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/sharded-kv

# Tests that take longer than this hang. The limit is for one "dotnet test", or for the whole job of low priority.
tests_time_max=45m
computing_time_max=90m

# "${within[@]}" LIMIT COMMAND...: kills the command and all that it started at the limit. The command gets a process
# group of its own, which a Ctrl-C for the gate does not reach, so "finish" ends it.
within=(timeout --verbose --signal=KILL)

work=$(mktemp -d)
# Some tests run the program as other users.
chmod 755 "$work"
passed=0
failed=0
computing=
programs=

# A step that ends the gate early, such as the build, counts as one failure.
finish() {
  [ $? -eq 0 ] || failed=$((failed + 1))
  [ ! -s "$work/tests.pid" ] || { kill -- "-$(< "$work/tests.pid")" 2>/dev/null || true; failed=$((failed + 1)); }
  [ -z "$computing" ] || kill "$computing" 2>/dev/null || true
  [ -z "$programs" ] || wait "$programs" || true
  # Whoever sees only the end of the output still learns what failed.
  [ ! -s "$work/failures" ] || { echo "== what failed"; head -n 60 "$work/failures" | cut -c 1-240; }
  rm -rf "$work"
  echo "$passed passed, $failed failed"
  exit $((failed > 0))
}
trap finish EXIT

step() { echo "== $((SECONDS / 60)) min $((SECONDS % 60)) s: $*"; }

need() {
  command -v "$1" >/dev/null 2>&1 && return
  apt-get install -y --no-install-recommends "$2" >/dev/null 2>&1 || {
    apt-get update >/dev/null && apt-get install -y --no-install-recommends "$2" >/dev/null
  }
}

need_programs() {
  need strace strace
  need ps procps
  need faketime faketime
  need ip iproute2
  need iptables iptables
  need zsh zsh
  need fish fish
  need chromium chromium
  # These packages would start services as well; policy-rc.d refuses that in images for containers.
  need promtool prometheus
  need etcd etcd-server
  need etcdctl etcd-client
  need nginx nginx-light
  # Debian keeps PostgreSQL's programs off the search path.
  ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || need initdb postgresql
}

check_and_build() {
  # The build reports code style and analyzers as errors. This is the rest of what dotnet format verifies, without
  # loading every project again.
  step "format"
  dotnet format whitespace --folder --verify-no-changes

  step "build"
  dotnet build -c Release -warnaserror ShardedKv.Actors.sln
}

# Waits for the job in $programs, which builds beside the solution and writes to programs.log.
wait_for_programs() {
  local status=0
  step "the programs that tests start"
  wait "$programs" || status=$?
  programs=
  cat "$work/programs.log"
  [ "$status" -eq 0 ] || exit "$status"
}

# use_precompiled FOLDER: has the tests run the skv that was published there. It is compiled ahead of time, so the
# processes that tests start are ready much sooner. The tests' own copies of its libraries are replaced too, if they
# are the very files that skv was built with. The next build puts the plain ones back.
use_precompiled() {
  export SKV_PROGRAM=$1/skv
  local plain=src/ShardedKv.Cli/bin/Release/net10.0 copy name
  for copy in tests/{,samples/}*/bin/Release/net10.0/*.dll; do
    name=${copy##*/}
    if [ -e "$1/$name" ] && cmp -s "$copy" "$plain/$name"; then
      cp --remove-destination "$1/$name" "$copy"
    fi
  done
}

# run_tests [OPTION]...: runs tests of the solution, or of $project, and adds up their results.
run_tests() {
  local status=0

  # Everything is built already. Some tests send Ctrl-C, which a gate that was started in the background would ignore.
  {
    "${within[@]}" "$tests_time_max" \
      env --default-signal=INT VSTestNoBuild=true dotnet test -c Release "${project:-ShardedKv.Actors.sln}" "$@" &
    echo $! > "$work/tests.pid"
    wait $!
  } 2>&1 | tee "$work/tests.log" || status=$?
  rm "$work/tests.pid"
  count_results "$work/tests.log" "$status"
}

# count_results LOG STATUS: adds the results of one "dotnet test" to the totals.
count_results() {
  local log=$1 status=$2 failures skipped name

  sum() {
    { grep -E '(Passed|Failed|Skipped)! +- +Failed:' "$log" | grep -oE "$1: +[0-9]+" || true; } \
      | awk '{n += $2} END {print n + 0}'
  }
  failures=$(sum Failed)
  skipped=$(sum Skipped)
  grep -aE -A 8 '^ +(Failed|Skipped) |The active test run was aborted' "$log" >> "$work/failures" || true
  if [ "$skipped" -gt 0 ]; then
    echo "$skipped tests were skipped; everything they need is installed here, so each is a failure:"
    grep -E '\[SKIP\]|^ *Skipped ' "$log" || true
  fi
  if [ "$failures" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$(sum Passed)" -eq 0 ]; }; then
    echo "dotnet test ended with $status after $(sum Passed) passed tests"
    failures=1
  fi
  passed=$((passed + $(sum Passed)))
  failed=$((failed + failures + skipped))

  if [ "$status" -ne 0 ] && grep -aq 'timeout: .*KILL' "$log"; then
    echo "The tests were killed at their time limit. These projects had started and gave no result:" >> "$work/failures"
    for name in $(grep -aoP 'Test run for .*/\K[^/ ]+\.dll' "$log"); do
      grep -aqE "! +- +Failed:.* $name|No test matches .*/$name" "$log" || echo "  $name" >> "$work/failures"
    done
    # The failure is counted already, and "finish" sets the status.
    exit 0
  fi
}

# check SCRIPT [ARGUMENT]...: runs a script that counts as one test.
check() {
  step "$1"
  if "$@"; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    echo "$1" >> "$work/failures"
  fi
}
