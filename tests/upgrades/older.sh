# Earlier programs, for the scripts that run them beside today's. Sourced, in the repository's root.

# The newest commit that the manual lists as released.
last_release() {
  sed -nE 's/^\| `([0-9a-f]{7,40})` \|.*\| yes \|$/\1/p' src/docs/upgrades.md | tail -1
}

# is_here COMMIT: the history of this clone has it.
is_here() { git rev-parse --quiet --verify "$1^{commit}" > /dev/null; }

# build_older PROJECT FOLDER: builds a program of an earlier commit with today's SDK. The program brings the version of
# .NET that it was released for, which need not be installed.
build_older() {
  dotnet build -c Release -v quiet -nologo -p:RunAnalyzers=false --use-current-runtime --self-contained "$1" -o "$2"
}
