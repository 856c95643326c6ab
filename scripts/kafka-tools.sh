#!/usr/bin/env bash
# kafka-tools.sh [TOOL...]: runs the scripts in kafka-tools with the shell tools of one version of Apache Kafka. It starts brokers of bin/kaas for them,
# and fails when a result differs from .parity-baseline.txt. `make kafka-tools` installs the tools first.
# KAFKA_VERSION     which of the installed versions (default 3.7.2)
# KAFKA_HOME        another directory with the jars of Apache Kafka in libs
# BOOTSTRAP         HOST:PORT of an existing cluster to use instead. See kafka-tools/existing-cluster.sh for what is done there
# COMMAND_CONFIG    a file of client properties for TLS and SASL at BOOTSTRAP
# KAAS_TEST_BROKER  "apache" starts an Apache Kafka instead, which is right when we disagree: a script that fails there is wrong. rigs/kafka starts it
# UPDATE            1 writes the baseline anew
# JOBS              how many tools run beside each other (default: one more than there are processors)
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 5.1
root=$(cd "$(dirname "$0")/.." && pwd)
scripts=$root/scripts/kafka-tools baseline=$root/scripts/.parity-baseline.txt

die() {
  echo "kafka-tools: $*" >&2
  exit 2
}

export KAFKA_HOME=${KAFKA_HOME:-$root/.cache/kafka-tools/${KAFKA_VERSION:-3.7.2}} KAAS=$root/bin/kaas
clients=("$KAFKA_HOME"/libs/kafka-clients-*.jar)
[[ -e ${clients[0]} ]] || die "$KAFKA_HOME/libs has no jars of Apache Kafka; make kafka-tools installs them"
KAFKA_VERSION=$(basename "${clients[0]##*/kafka-clients-}" .jar)
PATH=$("$root/rigs/kafka/java.sh" "$KAFKA_VERSION"):$PATH
PREFIX=kaas-tools-$(od -An -N4 -tx4 /dev/urandom | tr -d ' ')-
export KAFKA_VERSION PREFIX
unset KAAS_BOOTSTRAP_SERVER KAAS_COMMAND_CONFIG

tools=("$@")
if ((${#tools[@]} == 0)); then
  for script in "$scripts"/*.sh; do
    [[ -x $script ]] || continue
    tools+=("$(basename "$script" .sh)")
  done
fi
for tool in "${tools[@]}"; do
  [[ $tool != */* && -x $scripts/$tool.sh ]] || die "there is no script for $tool in $scripts"
done

# Each of these files has open_cluster, close_cluster and expected.
if [[ -n ${BOOTSTRAP:-} ]]; then
  # shellcheck source=scripts/kafka-tools/existing-cluster.sh
  source "$scripts/existing-cluster.sh"
else
  # shellcheck source=scripts/kafka-tools/test-brokers.sh
  source "$scripts/test-brokers.sh"
fi
work=$(mktemp -d)
running=()

# finish ends the scripts that still run before the cleanup, or they would create more.
# shellcheck disable=SC2317 # the trap calls it
finish() {
  local status=$?
  trap '' INT TERM HUP
  ((${#running[@]} == 0)) || kill "${running[@]}" 2>/dev/null || true
  ((${#running[@]} == 0)) || wait "${running[@]}" || true
  close_cluster || status=1
  rm -rf "$work"
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT TERM HUP

# report_next: waits for a script to end, and prints and counts its result.
report_next() {
  local process status=0 tool result about
  wait -n -p process "${running[@]}" || status=$?
  tool=${names[process]}
  unset "running[process]"
  about=$(sed -n '2s/^# //p' "$scripts/$tool.sh")
  case $status in
    0) result=pass ;;
    77) result=skip about=$(sed -n 's/^skipped: //p' "$work/$tool.log") ;;
    *) result=fail ;;
  esac
  results[$tool]=$result counts[$result]=$((counts[$result] + 1))
  printf '%s  %3d s  %s: %s\n' "$result" "$((SECONDS - began[process]))" "$tool" "$about"
  if [[ $result != fail ]]; then
    sed -n 's/^omitted: /             skipped: /p' "$work/$tool.log"
  elif expected "$tool" fail && [[ -z ${VERBOSE:-} ]]; then
    sed -n 's/^WRONG: /           /p' "$work/$tool.log" | cut -c 1-200
  else
    tail -n 40 "$work/$tool.log" | cut -c 1-400 | sed 's/^/           /'
    # .ci/run repeats this file at the end of its output.
    tail -n 8 "$work/$tool.log" | cut -c 1-200 | sed "s/^/$tool: /" >>"${CI_FAILURES:-/dev/null}"
  fi
}

open_cluster
names=() began=()
declare -A results=() counts=([pass]=0 [fail]=0 [skip]=0)
for tool in "${tools[@]}"; do
  ((${#running[@]} < ${JOBS:-$(($(nproc) + 1))})) || report_next
  timeout --kill-after 20 400 "$scripts/$tool.sh" >"$work/$tool.log" 2>&1 </dev/null &
  running[$!]=$! names[$!]=$tool began[$!]=$SECONDS
done
while ((${#running[@]} > 0)); do report_next; done

printf 'Kafka %s: %d passed, %d failed, %d skipped\n' "$KAFKA_VERSION" "${counts[pass]}" "${counts[fail]}" "${counts[skip]}"
if [[ -n ${UPDATE:-} ]]; then
  for tool in "${tools[@]}"; do echo "$KAFKA_VERSION $tool ${results[$tool]}"; done | cat "$baseline" - |
    awk '{ result[$1 " " $2] = $3 } END { for (tool in result) print tool, result[tool] }' | LC_ALL=C sort >"$work/baseline"
  cp "$work/baseline" "$baseline"
fi
status=0
for tool in "${tools[@]}"; do
  expected "$tool" "${results[$tool]}" && continue
  status=1
  [[ $TARGET == existing ]] || echo "$tool: ${results[$tool]}, which ${baseline#"$root"/} does not say; UPDATE=1 make kafka-tools writes it anew"
done
exit "$status"
