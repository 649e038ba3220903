# Provides the programs that tests start: Debian's, the last release's skv, and today's skv in precompiled form.

# need PROGRAM:PACKAGE...: installs the Debian packages of the programs that are missing. A program can be a pattern.
need() {
  local pair missing=()
  for pair; do
    command -v "${pair%:*}" > /dev/null || compgen -G "${pair%:*}" > /dev/null || missing+=("${pair#*:}")
  done
  [ ${#missing[@]} -gt 0 ] || return 0

  # Some packages would start services as well; policy-rc.d refuses that in images for containers.
  announce "installing ${missing[*]}"
  apt-get install -y --no-install-recommends "${missing[@]}" > /dev/null 2>&1 || {
    apt-get update > /dev/null && apt-get install -y --no-install-recommends "${missing[@]}" > /dev/null
  }
}

need_programs_of_gate() {
  need tini:tini strace:strace ps:procps ip:iproute2 iptables:iptables '/usr/lib/postgresql/*/bin/initdb:postgresql'
}

need_all_programs() {
  need_programs_of_gate
  need curl:curl faketime:faketime zsh:zsh fish:fish chromium:chromium promtool:prometheus etcd:etcd-server \
    etcdctl:etcd-client nginx:nginx-light /usr/lib/wine/wine64:wine64 wine:wine

  # SeaweedFS is the S3 server of the tests of backups.
  need_from_conda_forge seaweedfs weed version
}

# need_from_conda_forge PACKAGE PROGRAM ARGUMENT: provides a program that Debian lacks. The argument shows that it works.
need_from_conda_forge() {
  ! command -v "$2" > /dev/null || return 0
  PATH=$PATH:$cache/$1/bin
  ! "$2" "$3" > /dev/null 2>&1 || return 0
  command -v micromamba > /dev/null || { echo "The tests need $2 from $1, or micromamba to install it."; exit 1; }
  announce "installing $1"
  rm -rf "${cache:?}/$1"
  micromamba create -y -q -p "$cache/$1" -c conda-forge "$1" > /dev/null
}

# use_last_release: has the tests of upgrades begin with the last release's skv, and with its shop. A
# release never changes, so its build is kept.
use_last_release() {
  source tests/upgrades/older.sh
  local release kept
  release=$(last_release)
  kept=$cache/release-$release-sdk-$(dotnet --version)
  if ! is_here "$release"; then
    echo "This clone's history does not reach $release, so the tests of upgrades begin with today's program."
    return
  fi

  [ -e "$kept/skv" ] || build_release "$release" src/ShardedKv.Cli "$kept"
  [ -e "$kept/shop/Shop.dll" ] || build_release "$release" tests/samples/Shop "$kept/shop"
  export SKV_OLDER_PROGRAM=$kept/skv SKV_OLDER_SHOP=$kept/shop
}

# build_release COMMIT PROJECT FOLDER: the build gets its name only when it is complete.
build_release() {
  announce "building $2 of the release $1"
  [ -d "$work/release" ] || git worktree add --quiet --detach "$work/release" "$1"
  mkdir -p "$cache"
  rm -rf "$3" "$3.new"
  build_older "$work/release/$2" "$3.new"
  mv "$3.new" "$3"
}

# use_precompiled [OPTION]...: compiles the built skv ahead of time, as the container image does, and has the tests use
# it. The processes that they start are then ready much sooner. The tests' own copies of its libraries are replaced too,
# if they are the very files that skv was built with. The next build puts the plain ones back.
use_precompiled() {
  announce "precompiling skv"
  local plain=src/ShardedKv.Cli/bin/Release/net11.0 copy name
  dotnet publish -c Release -v quiet --os linux -p:BuildProjectReferences=false src/ShardedKv.Cli -o "$work/skv" "$@"
  export SKV_PROGRAM=$work/skv/skv
  for copy in tests/{,samples/}*/bin/Release/net11.0/*.dll; do
    name=${copy##*/}
    if [ -e "$work/skv/$name" ] && cmp -s "$copy" "$plain/$name"; then
      cp --remove-destination "$work/skv/$name" "$copy"
    fi
  done
}
