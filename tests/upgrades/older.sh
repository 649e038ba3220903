# Earlier programs, for the scripts that run them beside today's. Sourced, in the repository's root.

# The newest commit that the manual lists as released.
last_release() {
  sed -nE 's/^\| `([0-9a-f]{7,40})` \|.*\| yes \|$/\1/p' src/docs/upgrades.md | tail -1
}

# is_here COMMIT: the history of this clone has it.
is_here() { git rev-parse --quiet --verify "$1^{commit}" > /dev/null; }

# build_older COMMIT FOLDER: builds its skv from a clean worktree, FOLDER, and prints the program's path.
build_older() {
  git worktree add --quiet --detach "$2" "$1" >&2 && dotnet build -c Release -v quiet -nologo -p:RunAnalyzers=false "$2/src/ShardedKv.Cli" >&2 || return
  ls "$2"/src/ShardedKv.Cli/bin/Release/net*/skv
}
