#!/usr/bin/env bash
# nfs.sh [FLAG...]: runs the tests that need a file server, with these flags of go test. It brings up a rig of virtual machines for them, and takes it down.
# These are all tests whose names end in OnNFS or OnNFSRig. It goes on after a package that fails, and fails if all tests skip.
# KAAS_NFS_TESTS    a regular expression that selects some of them
# KAAS_NFS_SERVER   nfsd (default), ganesha or ceph; KAAS_NFS_VERS=3 has nfsd serve NFSv3
# KAAS_NFS_CLIENTS  machines for brokers, at least 2 (default 3)
# KAAS_NFS_PORT     the first of some 350 ports that the rig takes on this machine (default: a free range from 27000 on)
# rigs/nfs-rig/README.md lists its other settings. Everything that it makes is outside of the repository.
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
cd "$(dirname "$0")/.."
root=$PWD

# The selected tests, by the folder of their package.
declare -A tests
while IFS=: read -r file declaration; do
  name=${declaration#func }
  name=${name%(}
  [[ $name =~ ${KAAS_NFS_TESTS:-.} ]] || continue
  tests[${file%/*}]+="|$name"
done < <(git grep --untracked -oE '^func Test\w*OnNFS(Rig)?\(' -- '*_test.go')
[[ -n ${tests[*]} ]] || { echo "nfs.sh: no test matches ${KAAS_NFS_TESTS:-}" >&2; exit 2; }

# Each rig of this machine locks its range of ports.
if [[ -z ${KAAS_NFS_PORT:-} ]]; then
  for ((KAAS_NFS_PORT = 27000; ; KAAS_NFS_PORT += 400)); do
    ((KAAS_NFS_PORT < 29800)) || { echo "nfs.sh: other rigs hold all ports; set KAAS_NFS_PORT" >&2; exit 2; }
    exec 8>"/tmp/kaas-nfs-$KAAS_NFS_PORT.lock"
    ! flock -n 8 || break
  done
fi

KAAS_NFS_RIG=$root/rigs/nfs-rig
KAAS_NFS_RUN=$(mktemp -d)
export GOWORK=auto CGO_ENABLED=0 KAAS_NFS_RIG KAAS_NFS_RUN KAAS_NFS_PORT
# What a mount without options does on Linux. It sees the least of what other machines write.
export KAAS_NFS_ACREGMIN=${KAAS_NFS_ACREGMIN:-3} KAAS_NFS_ACREGMAX=${KAAS_NFS_ACREGMAX:-60}
export KAAS_NFS_ACDIRMIN=${KAAS_NFS_ACDIRMIN:-30} KAAS_NFS_ACDIRMAX=${KAAS_NFS_ACDIRMAX:-60}

finish() {
  # A kernel's complaints are only on its console.
  (($? == 0)) || find "$KAAS_NFS_RUN" -name '*.console' -exec tail -v -n 20 {} +
  [[ ! -f $KAAS_NFS_RUN/state.json ]] || "$KAAS_NFS_RIG/rig" down
  rm -rf "$KAAS_NFS_RUN"
}
trap finish EXIT

if [[ -z ${KAAS_BIN:-} ]]; then
  export KAAS_BIN=$KAAS_NFS_RUN/kaas
  go build -ldflags=-w -o "$KAAS_BIN" ./kaas-broker/cmd/kaas
fi
"$KAAS_NFS_RIG/up.sh" "${KAAS_NFS_CLIENTS:-3}"
failed=()
mapfile -t packages < <(printf '%s\n' "${!tests[@]}" | sort -r)
for package in "${packages[@]}"; do
  scripts/timed.sh "$package on the rig" go test -C "$package" -count 1 -timeout 2h -run "^(${tests[$package]#|})\$" -v "$@" . |
    tee -a "$KAAS_NFS_RUN/tests.log" || failed+=("$package")
done
((${#failed[@]} == 0)) || exit 1
grep -q '^--- PASS' "$KAAS_NFS_RUN/tests.log" || { echo "nfs.sh: all tests have skipped" >&2; exit 1; }
