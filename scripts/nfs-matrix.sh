#!/usr/bin/env bash
# nfs-matrix.sh [CELL...]: runs scripts/nfs.sh for each cell, which is a file server with kernels and
# tests, and prints a line for each. It goes on after a failure. A cell can be a pattern such as
# '6.12-*'; without one, all run. --list names them.
# KAAS_NFS_JOBS  cells at a time (default 2); they mostly wait for leases
# KAAS_NFS_PORT  the first port; each job takes 400 (default 27000)
# KAAS_NFS_LOGS  the folder for the output of each cell (default .cache/nfs)
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
cd "$(dirname "$0")/.."

sample='^Test(PausedLeader|LostMachine|CheckStorage)OnNFS'
core="$sample|^TestAssumption"
faults='^Test(Cluster|Broker)OnNFS'
load='^Test(RetentionAndCompaction|CompactionWithLimitedBandwidth|Drill.*)OnNFS'

# A cell's name, and its variables without KAAS_NFS_. The slowest ones start first. A cell whose
# name begins with alone- runs after the others, because its emulated brokers need both cores.
cells=(
  "long-faults     TESTS=$faults CLIENTS=3"
  "long-others     TESTS=. SKIP=$core|$faults|$load CLIENTS=3 REQUIRE_DELEGATIONS=1"
  "long-ceph       SERVER=ceph TESTS=Ceph SKIP=$core"
  "long-ganesha    SERVER=ganesha TESTS=AcknowledgedChange|Takeovers"
  "newest-ceph     SERVER=ceph"
  "6.12-ceph       SERVER=ceph KERNEL=6.12"
  "newest-nfs4.1"
  "newest-nfs4.2   VERS=4.2"
  "newest-nfs3     VERS=3"
  "newest-ganesha  SERVER=ganesha"
  "6.12-nfs4.1     KERNEL=6.12"
  "6.12-nfs4.2     KERNEL=6.12 VERS=4.2"
  "6.12-nfs3       KERNEL=6.12 VERS=3"
  "6.12-ganesha    KERNEL=6.12 SERVER=ganesha"
  "old-server      SERVER_KERNEL=6.12"
  "old-client      KERNEL=6.12 SERVER_KERNEL=newest"
  "old-ganesha     SERVER=ganesha BACKPORTS=0 TESTS=OldGanesha"
  "alone-load      TESTS=$load CLIENTS=3"
)
# The stage nfs of each change runs this part of newest-nfs4.1. Only its name selects it.
change="change TESTS=$sample"

# run_cell NAME VARIABLE=VALUE... prints the cell's line. A cell in which no test passes has failed.
run_cell() {
  local log=$KAAS_NFS_LOGS/$1.log result=ok passed skipped failed versions
  local settings=("PORT=$((${KAAS_NFS_PORT:-27000} + 400 * SLOT))" "TESTS=$core" SKIP= CLIENTS=2 SERVER=nfsd VERS=4.1
    KERNEL=newest SERVER_KERNEL= BACKPORTS=1 "${@:2}")
  env "${settings[@]/#/KAAS_NFS_}" scripts/nfs.sh >"$log" 2>&1 </dev/null || result=FAILED
  passed=$(grep -c '^--- PASS' "$log") || result=FAILED
  skipped=$(grep -c '^--- SKIP' "$log") || true
  failed=$(sed -n 's/^--- FAIL: \([^ ]*\).*/; \1 failed/p' "$log" | tr -d '\n')
  versions=$(sed -n -E 's/^build: the (server|client) (has|runs) ([^+~]*).*/; \1 \3/p' "$log" | tr -d '\n')
  printf '%-6s %-15s %4d s; %d passed, %d skipped%s%s\n' "$result" "$1" "$SECONDS" "$passed" "$skipped" "$versions" "$failed"
  [[ $result == ok ]]
}

case ${1:-} in
--list) printf '%s\n' "${cells[@]%% *}" && exit ;;
--cell) run_cell "${@:2}"; exit ;;
esac

selected=()
(($# > 0)) || set -- '*'
for pattern in "$@"; do
  before=${#selected[@]}
  [[ $pattern != change ]] || selected+=("$change")
  for cell in "${cells[@]}"; do
    # shellcheck disable=SC2053 # a pattern
    [[ ${cell%% *} != $pattern ]] || selected+=("$cell")
  done
  ((${#selected[@]} > before)) || { echo "nfs-matrix.sh: no cell matches $pattern; --list names them" >&2; exit 2; }
done

rigs/nfs-rig/supported.sh
if [[ ${selected[*]} =~ long-others|alone-load ]]; then
  scripts/dependencies.sh restic=restic
  make --silent .cache/clients/java/.complete .cache/kafka-tools/4.3.1/.complete
fi
# A missing program must fail its test, because a cell passes despite skipped tests.
export KAAS_REQUIRE_CLIENTS=1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export KAAS_NFS_LOGS=${KAAS_NFS_LOGS:-$PWD/.cache/nfs}
mkdir -p "$KAAS_NFS_LOGS"
if [[ -z ${KAAS_BIN:-} ]]; then
  export KAAS_BIN=$work/kaas
  GOWORK=auto CGO_ENABLED=0 go build -ldflags=-w -o "$KAAS_BIN" ./kaas-broker/cmd/kaas
fi
echo "commit $(git describe --always --dirty --exclude '*'), logs in $KAAS_NFS_LOGS"

# run_cells JOBS SCRIPT runs the selected cells that a script of sed lets through.
run_cells() {
  printf '%s\n' "${selected[@]}" | sed "$2" |
    xargs -r -L 1 -P "$1" --process-slot-var SLOT scripts/nfs-matrix.sh --cell | tee -a "$work/lines"
}
status=0
run_cells "${KAAS_NFS_JOBS:-2}" '/^alone-/d' || status=1
run_cells 1 '/^alone-/!d' || status=1
((status != 0)) || exit 0

# The logs of a workflow's machine go with it.
while read -r _ name _; do
  tail -v -n 300 "$KAAS_NFS_LOGS/$name.log"
done < <(grep ^FAILED "$work/lines")
cat "$work/lines"
exit 1
