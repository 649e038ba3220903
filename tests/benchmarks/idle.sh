#!/usr/bin/env bash
# Measures what the template costs while nothing happens, beside the same application without the store.
#
#   tests/benchmarks/idle.sh [SECONDS-TO-MEASURE [SECONDS-TO-SETTLE]]
#
# The one with the store has the template's projection, and a queue with a reminder that is due in a day. The other one
# has Akka.NET's journal in memory. A third is like that, but has the scheduler that the store brings along. All have
# the default settings otherwise, and run at the same time, as one instance and as three. It needs Linux, a Release
# build of the solution, and the ports 5170 to 5193, 9170 to 9193 and 10180 to 10183.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
seconds=${1:-60}
work=$(mktemp -d)
declare -A running=()
trap 'exec 2> /dev/null; kill -9 ${running[*]}; wait; rm -rf "$work"' EXIT
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

# .NET compiles a method again after 30 calls, and once more after the next 30. Some idle work comes every 10 s.
settling_seconds=${2:-660}

source "$root/tests/packages/feed.sh"
dotnet pack -c Release --no-build -v q -o "$work/feed" "$root/src/Packages.slnf"
mkdir "$work/home"
export NUGET_PACKAGES=$work/packages DOTNET_CLI_HOME=$work/home HOME=$work/home
cd "$work"
dotnet new install ShardedKv.Templates > /dev/null
for kind in with without; do dotnet new sharded-kv -n app -o $kind > /dev/null; done

sed -i -f - with/Program.cs <<'END'
s/^    \.WithShardRegionNearStore.*[^;]);$/&\n/
s/));\n$/)\n    .WithReminders<CartActor>("carts"));/
/^await app.RunAsync/i app.MapPut("/reminder", (Akka.Actor.ActorSystem system) => KvReminders.Get(system, "carts")\
    .SetAsync("check", new GetCart("1"), KvSchedule.After(TimeSpan.FromDays(1))));
END
sed -i -f - without/Program.cs <<'END'
/^    \.With\(ShardedKv\|Cart\)\|MapShardedKv/d
s/\.WithShardRegionNearStore\(.*\)CartActor.Messages/.WithShardRegion\1Akka.Cluster.Sharding.HashCodeMessageExtractor\
    .Create(64, message => (message as CartCommand)?.CartId), new()/
s/AddShardedKvStore()/AddSingleton<ShardedKv.KvStore>(_ => throw new NotSupportedException())/
END
sed -i '/CartLines.WaitForAsync/d' without/Carts/CartRoutes.cs
cp -r without scheduler
sed -i -f - scheduler/Program.cs <<'END'
/^    \.WithRemoting/i .AddHocon("akka.scheduler.implementation = " +\
    "\\"ShardedKv.Actors.Scheduling.DeadlineScheduler, ShardedKv.Actors\\"", HoconAddMode.Append)
END
for kind in with without scheduler; do
  dotnet build $kind/app.csproj -c Release -o $kind/out > build.log 2>&1 || { cat build.log >&2; exit 1; }
done

start() { # KIND BASE-OF-PORTS NUMBER...
  local kind=$1 base=$2 number seeds=()
  shift 2
  for number; do seeds+=("--Cluster:SeedNodes:$number=akka.tcp://app@127.0.0.1:$((9000 + base + number))"); done
  for number; do
    "$kind/out/app" --Environment=Production --Urls="http://127.0.0.1:$((5000 + base + number))" "${seeds[@]}" \
      --Remote:HostName=127.0.0.1 --Remote:Port=$((9000 + base + number)) --Store:Bootstrap:Total=$# \
      --Store:NodeName="n$number" --Store:DataDirectory="$work/data/$number" > "$kind-$number.log" 2>&1 &
    running[$kind-$#]+=" $!"
  done
}

put() { curl -fsS -o /dev/null -X PUT --retry 60 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$1" 2> /dev/null; }

# Prints the clock ticks of processor time that each process has used, and how often each of its threads has woken.
usage() { # PID...
  for pid; do
    awk '{ print "ticks", $1, $14 + $15 }' "/proc/$pid/stat"
    grep -sH ^voluntary_ctxt_switches "/proc/$pid"/task/*/status | sed 's/^/wakes /' || true
  done
}

prepare() { # NUMBER...
  start with 180 "$@"
  start without 190 "$@"
  start scheduler 170 "$@"
  for number; do
    for cart in $(seq 10); do
      for base in 5170 5180 5190; do put "$((base + number))/carts/$cart/items/item-$number"; done
    done
  done
  put "$((5180 + $1))/reminder"
}

measure() { # KIND COUNT TITLE
  before=$(usage ${running[$1-$2]})
  sleep "$seconds"
  usage ${running[$1-$2]} | awk -v count="$2" -v title="$3" -v time="$seconds" -v hertz="$(getconf CLK_TCK)" '
    NR == FNR { before[$2] = $3; next }
    { each[$1] += ($3 - before[$2]) / time / count }
    END { printf "| %s | %d | %.1f %% | %d |\n", title, count, 100 * each["ticks"] / hertz, each["wakes"] }
  ' <(echo "$before") -
}

prepare 0
prepare 1 2 3
sleep "$settling_seconds"
echo "| Application | Instances | Share of a core, each | Wake-ups a second, each |"
echo "|---|---|---|---|"
for count in 1 3; do
  measure with $count "With the store" &
  measure without $count "Without it" &
  measure scheduler $count "Without it, but with its scheduler" &
done | sort
