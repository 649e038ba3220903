# What .ci/run and .ci/full share. They source it after steps.sh in the repository's root, and then work in a clone of
# the last commit. Each ends with one line "N passed, N failed". A test that was skipped for want of an outside program
# counts as failed.

export CI=true
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_UI_LANGUAGE=en

# Compilers and tools run too briefly to gain from profiling, and they start sooner if the runtime need not map each
# page of code twice. tests/test.runsettings does the same for the tests.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0

# Tests start thousands of processes, and none of them needs the pipes and the thread that wait for a debugger.
export DOTNET_EnableDiagnostics_Debugger=0

# What is kept between runs. It can be deleted at any time.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/sharded-kv

work=$(mktemp -d)
# Some tests run the program as other users.
chmod 755 "$work"
passed=0
failed=0

source .ci/programs.sh

# Anything that ends the script early, such as the build or a Ctrl-C, counts as one failure.
finish() {
  [ $? -eq 0 ] || failed=$((failed + 1))
  # Neither a second Ctrl-C nor a closed output may stop the cleaning up.
  set +e
  trap '' INT TERM HUP PIPE
  end_steps
  # Whoever sees only the end of the output still learns what failed.
  [ ! -s "$work/failures" ] || { echo "== what failed"; head -n 80 "$work/failures" | cut -c 1-240; }
  cd /
  rm -rf "$work"
  echo "$passed passed, $failed failed" 2> /dev/null
  exit $((failed > 0))
}
trap finish EXIT
trap 'echo "The run was interrupted."; exit 1' INT TERM HUP
trap 'exit 1' PIPE

announce() { echo "== $((SECONDS / 60)) min $((SECONDS % 60)) s: $*"; }

mention_uncommitted_changes() {
  [ -z "$(git status --porcelain)" ] || echo "This tests the last commit. Your uncommitted changes are not part of it."
}

# The simulator gets new seeds whenever the code that it runs has changed. The same code gets the same ones, so that
# running the gate again can neither hide a failure nor bring a new one.
draw_fresh_seeds() {
  local simulated=(src/ShardedKv.{Core,Engine,Raft} tests/ShardedKv.{Simulation,MixedWorkload,Linearizability})
  SKV_FRESH_SEED=$(git ls-files --stage "${simulated[@]/%//*.cs}" | cksum | cut -d ' ' -f 1)000
  export SKV_FRESH_SEED
}
