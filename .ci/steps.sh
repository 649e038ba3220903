# Runs the lines of tests/stages.txt, and counts their results. Each line is one step.

# A step that takes longer than this hangs.
step_time_max=45m

# The runner would otherwise kill test-host after a tenth of a second, before it has recorded a project's time.
export VSTEST_TESTHOST_SHUTDOWN_TIMEOUT=30000

# The commands that run the rest of a project's tests. Only these may find that no test is left for them.
declare -A runs_the_rest=()

# Reads those lines from the last commit into three arrays: step_stages, step_names and step_commands.
read_steps() {
  local stage subject words word selected command project
  local -A not_taken=()
  step_stages=() step_names=() step_commands=()
  while read -r stage subject words; do
    step_stages+=("$stage")
    if [[ $subject == */* || $subject == dotnet ]]; then
      step_names+=("$subject${words:+ $words}")
      step_commands+=("$subject $words")
      continue
    fi

    project=$(git ls-tree --name-only HEAD "tests/ShardedKv.$subject.Tests" "tests/samples/$subject.Tests")
    [ -n "$project" ] || refuse_line "'$subject' is neither a test project nor the path of a script."
    [ -n "$words" ] || refuse_line "It selects no tests. A * selects all of them."

    # The filter leaves out what earlier lines have selected.
    command="dotnet test -c Release --no-build $project --filter 'Category!=Windows${not_taken[$subject]:-}" selected=
    if [ "$words" = '*' ]; then
      [ -z "${not_taken[$subject]:-}" ] || runs_the_rest["$command'"]=1
      words=
    fi
    for word in $words; do
      [[ $word =~ ^(short|[[:upper:]][[:alnum:]_.]*|\"[[:alnum:]_.-]+\")$ ]] \
        || refuse_line "'$word' does not select tests in any of the ways that the file's head describes."
      case $word in
        short) selected+="|Category!=Long" not_taken[$subject]+="&Category=Long" ;;
        \"*) selected+="|DisplayName~${word//\"}" not_taken[$subject]+="&DisplayName!~${word//\"}" ;;
        *) selected+="|FullyQualifiedName~.$word" not_taken[$subject]+="&FullyQualifiedName!~.$word" ;;
      esac
    done
    step_names+=("$subject")
    step_commands+=("$command${selected:+&(${selected#|})}'")
  done < <(git show HEAD:tests/stages.txt | awk '{sub(/^\357\273\277/, ""); sub(/\r$/, "")} NF && $1 !~ /^#/')
}

refuse_line() {
  echo "The line '$stage $subject${words:+ $words}' of tests/stages.txt is wrong. $1" >&2
  exit 1
}

# start_step LOG COMMAND: runs the command, and leaves its output in LOG and its exit code in LOG.status.
start_step() {
  local log=$1 command=$2 status=0
  [[ $command != *'dotnet test '* ]] || command+=" -- RunConfiguration.DotNetHostPath='$PWD/.ci/test-host'"

  # timeout gives the command a process group of its own, and kills all of that at the limit. Some tests send Ctrl-C,
  # which they would ignore if this script was started in the background.
  SKV_PROCESSOR_TIMES=$work/processor-times timeout --verbose --signal=KILL "$step_time_max" \
    env --default-signal=INT bash -o pipefail -c "$command" > "$log" 2>&1 < /dev/null &
  echo $! > "$log.pid"
  wait $! || status=$?
  # Nothing that a step has left running may disturb the next one.
  kill -KILL -- "-$!" 2> /dev/null || true
  rm "$log.pid"
  echo "$status" > "$log.status"
}

# A Ctrl-C does not reach the process groups of steps, so the script ends them itself.
end_steps() {
  local file jobs
  jobs=$(jobs -p)
  kill $jobs
  for file in "$work"/*.pid; do
    [ ! -s "$file" ] || kill -KILL -- "-$(< "$file")"
  done
  # A "wait" without arguments could also wait for the process that holds a lock until this script has ended.
  [ -z "$jobs" ] || wait $jobs
} 2> /dev/null

# run_step NAME COMMAND: runs the command, shows its output as it comes, and adds its results to the totals.
run_step() {
  announce "$1"
  local log
  log=$(mktemp -p "$work" step-XXXXXX)
  start_step "$log" "$2" &
  tail --pid=$! --follow --sleep-interval=0.2 --lines=+1 "$log" &
  wait $!
  count_step "$1" "$2" "$log"
}

# count_step NAME COMMAND LOG: adds the results of a step that has ended to the totals.
count_step() {
  local name=$1 command=$2 log=$3 status passes=0 failures=0
  status=$(< "$log.status")
  if [[ $command != *'dotnet test '* ]]; then
    passes=$((status == 0))
  else
    passes=$(sum_of Passed "$log")
    failures=$(($(sum_of Failed "$log") + $(sum_of Skipped "$log")))
    # "dotnet test" succeeds even if it has not found the tests.
    ! grep -aqE '^No test is available|Exception filtering tests' "$log" || failures=$((failures + 1))
    if [ $((passes + failures)) -eq 0 ]; then
      [ -n "${runs_the_rest[$command]:-}" ] && grep -aq '^No test matches' "$log" || failures=1
    fi
  fi
  [ "$status" -eq 0 ] || [ "$failures" -gt 0 ] || failures=1
  passed=$((passed + passes))
  failed=$((failed + failures))

  [ "$failures" -eq 0 ] || {
    echo "$name ended with $status: $command"
    grep -aE -A 8 '^ +(Failed|Skipped) |The active test run was aborted|^timeout: ' "$log" || tail -n 10 "$log"
  } >> "$work/failures"
}

# sum_of OUTCOME LOG: adds up one column of the lines in which "dotnet test" sums up a project.
sum_of() {
  { grep -aE '(Passed|Failed|Skipped)! +- +Failed:' "$2" | grep -aoE "$1: +[0-9]+" || true; } \
    | awk '{n += $2} END {print n + 0}'
}
