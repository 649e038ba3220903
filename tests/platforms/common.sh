# What the scripts in this folder share. They work in a temporary folder, and end at the first check that fails.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
linux_skv=${SKV_PROGRAM:-$root/src/ShardedKv.Cli/bin/Release/net11.0/skv}
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_TieredPGO=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
export LC_ALL=C.UTF-8
work=$(mktemp -d)
cd "$work"

# A script defines this if it starts processes.
end_processes() { :; }

finish() {
  local status=$?
  set +e
  end_processes 2>/dev/null
  if [ "$status" -eq 0 ]; then
    rm -rf "$work"
    step "all is well"
  else
    tail -n 25 "$work"/*.log 2>/dev/null | cut -c 1-400
    step "failed; the files are in $work"
  fi
  exit "$status"
}
trap finish EXIT
trap 'exit 1' INT TERM

step() { echo "${0##*/}, $SECONDS s: $*"; }

fail() { step "$*" >&2; exit 1; }

# expect TEXT COMMAND...: the command succeeds, and prints exactly this.
expect() {
  local printed
  printed=$("${@:2}" | tr -d '\r') || fail "this failed: ${*:2}"
  [ "$printed" = "$1" ] || fail "'${*:2}' printed '$printed' instead of '$1'"
}

# eventually COMMAND...: repeats the command until it succeeds, for up to two minutes.
eventually() {
  local end=$((SECONDS + 120))
  until "$@" > "$work/attempt.log" 2>&1; do
    [ "$SECONDS" -lt "$end" ] || fail "this never succeeded: $*"
    sleep 0.5
  done
}

not() { ! "$@"; }

# http METHOD PORT/PATH [OPTION]...
http() { curl --noproxy '*' -fsS --max-time 20 -X "$1" "http://127.0.0.1:$2" "${@:3}"; }

# shows TEXT PORT/PATH
shows() { [[ $(http GET "$2") == *"$1"* ]]; }

# publish PROJECT RUNTIME FOLDER [OPTION]...: leaves the checkout's own build alone.
publish() {
  dotnet publish -c Release -v quiet -p:RunAnalyzers=false --artifacts-path "$work/artifacts" \
    "$root/$1" -r "$2" -o "$3" "${@:4}"
}

# order PORT NUMBER: places the shop's NUMBERth order, and waits for its projection and its index.
order() {
  eventually http PUT "$1/carts/17/$2?product=book"
  eventually http PUT "$(($1 + 1))/orders/$2/1/book"
  eventually http POST "$(($1 + 2))/orders/$2/checkout/customer$2"
  eventually shows "\"book\":$2" "$1/sales"
  eventually shows "\"$2\"" "$1/customers/customer$2/orders"
}

# expires PORT NUMBER: waits until a reminder has expired that order.
expires() { eventually shows '"expiredAt":"' "$1/customers/customer$2/orders"; }
