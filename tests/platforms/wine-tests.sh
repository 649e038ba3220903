# Runs test projects for tests/platforms/wine. "dotnet test" crashes under Wine 8 while it loads its own extensions, so
# this uses xUnit's console runner.
windows_sdk=${XDG_CACHE_HOME:-$HOME/.cache}/sharded-kv/windows-sdk
runner_version=2.9.3

install_runner() {
  [ -e "$windows_sdk/dotnet/dotnet.exe" ] || micromamba create -y -q -p "$windows_sdk" -c conda-forge \
    --platform win-64 --no-deps dotnet=11 dotnet-{sdk,runtime,aspnetcore}=11
  cat > runner.csproj <<END
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
  <ItemGroup><PackageDownload Include="xunit.runner.console" Version="[$runner_version]" /></ItemGroup>
</Project>
END
  dotnet restore -v quiet runner.csproj --packages "$windows_sdk/packages"
}

# run_tests PROJECT [OPTION]...: the tests' assemblies are the same for all systems, so they are taken from the
# checkout's build. Their copy stays in the checkout, which some tests read.
run_tests() (
  set -e
  name=ShardedKv.$1.Tests published=${windows_skv%/*}
  cd "$root/tests/$name/bin/Release"
  rm -rf wine
  if grep -q UsesCompiler "../../$name.csproj"; then
    # The SDK's compiler is precompiled for one system.
    dotnet build -c Release -v quiet --no-dependencies --no-restore -p:RunAnalyzers=false "../../$name.csproj" \
      -p:SdkUnderWine="$(echo "$windows_sdk"/dotnet/sdk/*)"
  else
    cp -al net11.0 wine
  fi
  cd wine
  for file in *.dll rocksdb.dll e_sqlite3.dll; do
    [ ! -e "$published/$file" ] || cp --remove-destination "$published/$file" .
  done
  cp --remove-destination "$windows_sdk/packages/xunit.runner.console/$runner_version"/tools/net6.0/*.dll .
  sed -i "s/\"$name.dll\": {}/&$(printf ', "%s": {}' xunit.console.dll xunit.runner.*netcoreapp10.dll)/" "$name.deps.json"

  # Wine crashes when an exception passes through the runtime's native code. With this switch, reflection has none.
  sed -i 's/"configProperties": {/& "Switch.System.Reflection.ForceEmitInvoke": true,/' "$name.runtimeconfig.json"
  mapfile -t gaps < <(sed -n 's/^[^#]/-nomethod\n&/p' "$root/tests/platforms/wine-gaps.txt")
  DOTNET_TC_CallCountingDelayMs=1388 SKV_PROGRAM=Z:${windows_skv//\//\\} WINEPATH=Z:$windows_sdk/dotnet \
    timeout "${tests_time_max:-30m}" wine "$windows_sdk/dotnet/dotnet.exe" exec \
    --depsfile "$name.deps.json" --runtimeconfig "$name.runtimeconfig.json" xunit.console.dll "$name.dll" \
    -nologo -nocolor "${gaps[@]}" "${@:2}" < /dev/null 2>&1 | tee results.log

  # After a crash, Wine may report success.
  grep -qa 'Total: .*Errors: 0, Failed: 0' results.log
)
