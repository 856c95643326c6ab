#!/usr/bin/env bash
# kafka-tools.sh [TOOL...]: has each of Apache Kafka's shell tools work with bin/kaas, as the scripts in kafka-tools say, and fails when one does better or
# worse than .parity-baseline.txt says.
# KAFKA_HOME        has the jars of Apache Kafka in libs
# KAAS_TEST_BROKER  "apache" asks an Apache Kafka instead, which is right when we disagree: a script that fails there is wrong. rigs/kafka starts it
# UPDATE            1 writes the baseline anew
# JOBS              how many tools run beside each other (default: one for each processor)
set -euo pipefail
cd "$(dirname "$0")/.."
export baseline=scripts/.parity-baseline.txt
touch "$baseline"
export KAFKA_HOME=${KAFKA_HOME:-$PWD/.cache/kafka} KAAS=$PWD/bin/kaas
apache=rigs/kafka
[[ ${KAAS_TEST_BROKER:-kaas} == apache ]] || apache=''
export apache
work=$(mktemp -d)
export work
servers=()

# shellcheck disable=SC2317 # the trap calls it
finish() {
  local server
  for server in "${servers[@]}"; do
    if [[ -n $apache ]]; then env -u KAFKA_HOME "$apache/stop.sh" "$server"; else kill "$server" 2>/dev/null || true; fi
  done
  wait
  rm -rf "$work"
}
trap finish EXIT

# free_port: prints a number that is free, and whose neighbor is, too.
free_port() {
  local port
  while port=$((20000 + RANDOM % 2000 * 2)) && { (exec 3<>"/dev/tcp/127.0.0.1/$port") || (exec 3<>"/dev/tcp/127.0.0.1/$((port + 1))"); } 2>/dev/null; do :; done
  echo "$port"
}

# serve NAME PORT LISTENERS PROPERTY...: starts a server with a data directory of that name.
serve() {
  local name=$1 port=$2 listeners=$3 property flags=()
  shift 3
  if [[ -n $apache ]]; then
    env -u KAFKA_HOME "$apache/start.sh" "$work/$name" "$port" "listeners=$listeners,CONTROLLER://127.0.0.1:$((port + 10000))" "advertised.listeners=$listeners" \
      'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;' "$@" >/dev/null || return
    servers+=("$work/$name")
    return
  fi
  for property in "$@"; do flags+=(--override "$property"); done
  "$KAAS" --data-dir "$work/$name" --listeners "$listeners" --health-addr 127.0.0.1:0 --log-level warn "${flags[@]}" >"$work/$name.log" 2>&1 &
  servers+=("$!")
  until (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do
    if ! kill -0 "$!" 2>/dev/null; then
      echo "the server $name has ended: $(tail -n 5 "$work/$name.log")"
      return 1
    fi
    sleep 0.05
  done
}

# try TOOL: runs its script, and notes the result.
# shellcheck disable=SC2317 # xargs calls it
try() {
  local tool=$1 began=$SECONDS status=0 result about
  about=$(sed -n '2s/^# //p' "scripts/kafka-tools/$tool.sh")
  timeout --kill-after 5 150 "scripts/kafka-tools/$tool.sh" >"$work/$tool.log" 2>&1 </dev/null || status=$?
  case $status in
    0) result=pass ;;
    77) result=skip about=$(sed -n 's/^skipped: //p' "$work/$tool.log") ;;
    *) result=fail ;;
  esac
  echo "$tool $result" >"$work/$tool.result"
  about=$(printf '%s  %3d s  %s: %s' "$result" "$((SECONDS - began))" "$tool" "$about")
  if [[ $result == fail ]]; then
    if [[ $(pinned "$tool") == fail && -z ${VERBOSE:-} ]]; then
      about+=$'\n'$(sed -n 's/^WRONG: /           /p' "$work/$tool.log" | cut -c 1-200)
    else
      about+=$'\n'$(tail -n 40 "$work/$tool.log" | cut -c 1-400 | sed 's/^/           /')
    fi
  fi
  echo "$about"
}

# pinned TOOL: prints what the baseline says of it. With Apache Kafka nothing may fail.
pinned() { awk -v tool="$1" -v apache="$apache" '$1 == tool { print apache && $2 == "fail" ? "pass" : $2 }' "$baseline"; }
export -f try pinned

tools=("$@")
if ((${#tools[@]} == 0)); then
  for script in scripts/kafka-tools/*.sh; do
    [[ $script == */steps.sh ]] || tools+=("$(basename "$script" .sh)")
  done
fi
port=$(free_port)
# The second volume is for topics that are moved to it. An Apache Kafka spreads all topics over both, so that it has both in DATA.
if [[ -n $apache ]]; then VOLUME=$work/plain/second volumes=log.dirs=$work/plain/data,$VOLUME; else VOLUME=$work/second volumes=kaas.log.dirs=second=$VOLUME:reserved; fi
mkdir -p "$VOLUME"
export BOOTSTRAP=127.0.0.1:$port DATA=$work/plain VOLUME
serve plain "$port" "PLAINTEXT://$BOOTSTRAP" "$volumes"
port=$(free_port) login=$((port + 1))
export SECURED=127.0.0.1:$port LOGIN=127.0.0.1:$login
serve secured "$port" "PLAINTEXT://$SECURED,SASL_PLAINTEXT://$LOGIN" sasl.enabled.mechanisms=SCRAM-SHA-256 super.users=User:ANONYMOUS \
  authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer

if [[ ! -e $KAFKA_HOME/tools.jsa ]]; then # Java starts sooner when the classes are laid out for it
  java -XX:+UseSerialGC -XX:ArchiveClassesAtExit="$KAFKA_HOME/tools.jsa" -Xlog:disable -cp "$KAFKA_HOME/libs/*" kafka.admin.ConsumerGroupCommand \
    --bootstrap-server "$BOOTSTRAP" --list >/dev/null 2>&1 || true
fi

printf '%s\n' "${tools[@]}" | xargs -P "${JOBS:-$(nproc)}" -I '{}' bash -c 'try "{}"'

status=0 passed=0 failed=0 skipped=0
for tool in "${tools[@]}"; do
  read -r _ result <"$work/$tool.result"
  before=$(pinned "$tool")
  case $result in pass) passed=$((passed + 1)) ;; fail) failed=$((failed + 1)) ;; skip) skipped=$((skipped + 1)) ;; esac
  [[ $result == "$before" || -n ${UPDATE:-} ]] && continue
  status=1
  echo "$tool: $result, but $baseline says ${before:-nothing}; UPDATE=1 make kafka-tools writes it anew"
done
if [[ -n ${UPDATE:-} ]]; then
  cat "$baseline" "$work"/*.result | awk '{ result[$1] = $2 } END { for (tool in result) print tool, result[tool] }' | LC_ALL=C sort >"$work/baseline"
  cp "$work/baseline" "$baseline"
fi
printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
exit "$status"
