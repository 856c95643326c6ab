#!/usr/bin/env bash
# publish.sh [PART...]: measures what docs/performance.md shows, copies the data to docs/benchmarks,
# and regenerates the tables. Needs root, ulimit -n 20000, and for failover-clients Node.js 26.
# A failed part does not stop the others. Run again on the same commit, it continues where it
# stopped. ROUNDS replaces the number of rounds of each part.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/require-bash.sh" 4.4
cd "$(dirname "$0")/../../.."
runs=.cache/bench/$(git rev-parse --short HEAD)
works='1 producer|one record|offered|end to end|fetch,|commits of|transactions|recovery'
servers=kaas,kafka-fsync,kafka-cache
events=drain,crash,crash-controller,restart
replicated=$(echo cluster-{produce,consume,steady}{,-tls} | tr ' ' ,)
# The README's parts come first. Parts that are not listed leave their report in $runs.
published=(failover-busy filer backlog glusterfs local-disk
  compressed failover filer-limits replicated site wide)
failed=()

# measure TARGET ROUNDS FLAGS
measure() {
  local began=$SECONDS
  if ! make "$1" BENCH="-resume -out $runs/$part -rounds ${ROUNDS:-$2} $3"; then
    failed+=("$part")
  elif [[ " ${published[*]} " == *" $part "* ]]; then
    cp "$runs/$part"/*.json "docs/benchmarks/$part.json"
  fi
  echo "$part took $((SECONDS - began)) s"
}

(($#)) || set -- "${published[@]}"
for part; do
  case $part in
  backlog) measure bench 3 -backlog ;;
  compressed) measure bench 3 "-contestants kaas,kafka-cache -works compressed" ;;
  failover) measure bench-filer 1 "-contestants kaas -works crash-idle,crash-controller-idle,crash-frozen" ;;
  failover-busy) measure bench-filer 1 "-busy -half-kafka -contestants kaas,kafka-cache -works $events" ;;
  failover-clients)
    make canary-clients
    measure bench-filer 1 "-scale 0 -duration 4s -clients all -contestants kaas,kafka-cache -works $events,drain-slow"
    ;;
  filer) measure bench-filer 3 "-contestants $servers -works one,many" ;;
  filer-limits) measure bench-filer 1 "-contestants $servers -works create,idle,sparse,java,java-tuned" ;;
  glusterfs) measure bench-gluster 3 "-duration 10s -works '$works'" ;;
  glusterfs-tail) measure bench-gluster 3 "-quick=false -filer -contestants $servers -works tail" ;;
  kafka4) measure bench 1 "-contestants kaas,kafka-cache -works protocol" ;;
  local-disk) measure bench 3 "-works '$works'" ;;
  mirror) measure bench 1 -mirror ;;
  old) measure bench-filer 1 "-clients franz-go -contestants kaas,kaas-young,kaas-10x,kafka-cache -works crash,restart" ;;
  overload) measure bench-filer 1 "-clients franz-go -contestants kaas -works flood,flood-java" ;;
  replicated) measure bench-filer 1 "-duration 4s -contestants kaas,kafka-cache -works $replicated" ;;
  restarts) make bench-cluster BENCH="-works restarts" ;;
  sessions) measure bench 3 "-contestants kaas,kafka-cache -works 'fetch session'" ;;
  site) measure bench-filer 1 "-contestants kaas,kaas-interval,kaas-interval-100,kaas-interval-500 -works site" ;;
  wide) measure bench 3 "-contestants kaas,kafka-cache -works 'small batches'" ;;
  share) measure bench 1 -share ;;
  streams) measure bench 3 "-works streams" ;;
  tiering) ROUNDS=1 measure bench 1 -tiering ;;
  *)
    echo "usage: publish.sh [backlog|compressed|failover|failover-busy|failover-clients|filer|filer-limits|glusterfs|glusterfs-tail|kafka4|local-disk|mirror|old|overload|replicated|restarts|sessions|share|site|streams|tiering|wide]..." >&2
    exit 2
    ;;
  esac
done
if ((${#failed[@]})); then
  echo "publish.sh: these parts failed, and keep their earlier data: ${failed[*]}" >&2
  exit 1
fi
make generate-tables
