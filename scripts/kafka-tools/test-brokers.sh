# shellcheck shell=bash disable=SC2154 # ../kafka-tools.sh sets root, work and baseline
# Sourced by ../kafka-tools.sh when no BOOTSTRAP is given: two brokers in a temporary directory, on which the scripts may change anything.
export TARGET=kaas
[[ ${KAAS_TEST_BROKER:-kaas} != apache ]] || TARGET=apache
[[ -z ${COMMAND_CONFIG:-} ]] || die "COMMAND_CONFIG needs BOOTSTRAP"
servers=()

open_cluster() {
  local port volumes
  port=$(free_ports)
  # The second volume is for topics that are moved to it. An Apache Kafka spreads all topics over both, so that it has both in DATA.
  if [[ $TARGET == apache ]]; then
    VOLUME=$work/plain/second volumes=log.dirs=$work/plain/data,$VOLUME
  else
    VOLUME=$work/second volumes=kaas.log.dirs=second=$VOLUME:reserved
  fi
  mkdir -p "$VOLUME"
  export BOOTSTRAP=127.0.0.1:$port DATA=$work/plain VOLUME
  serve plain "$port" "PLAINTEXT://$BOOTSTRAP" "$volumes" group.initial.rebalance.delay.ms=0
  port=$(free_ports)
  export SECURED=127.0.0.1:$port LOGIN=127.0.0.1:$((port + 1))
  serve secured "$port" "PLAINTEXT://$SECURED,SASL_PLAINTEXT://$LOGIN" sasl.enabled.mechanisms=SCRAM-SHA-256 super.users=User:ANONYMOUS \
    authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
  archive_classes
}

close_cluster() {
  local server
  for server in "${servers[@]}"; do
    if [[ $TARGET == apache ]]; then env -u KAFKA_HOME "$root/rigs/kafka/stop.sh" "$server"; else kill "$server" 2>/dev/null || true; fi
  done
  wait
}

# expected TOOL RESULT: whether the baseline says so. With Apache Kafka nothing may fail.
expected() {
  if [[ $TARGET == apache ]]; then [[ $2 != fail ]]; else grep -qxF "$KAFKA_VERSION $1 $2" "$baseline"; fi
}

# free_ports: prints a number that is free, and whose neighbor is, too.
free_ports() {
  local port
  while port=$((20000 + RANDOM % 2000 * 2)) && { (exec 3<>"/dev/tcp/127.0.0.1/$port") || (exec 3<>"/dev/tcp/127.0.0.1/$((port + 1))"); } 2>/dev/null; do :; done
  echo "$port"
}

# serve NAME PORT LISTENERS PROPERTY...: starts a server with a data directory of that name.
serve() {
  local name=$1 port=$2 listeners=$3 property flags=()
  shift 3
  if [[ $TARGET == apache ]]; then
    env -u KAFKA_HOME "$root/rigs/kafka/start.sh" "$work/$name" "$port" "listeners=$listeners,CONTROLLER://127.0.0.1:$((port + 10000))" "advertised.listeners=$listeners" \
      'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;' "$@" >/dev/null || return
    servers+=("$work/$name")
    return
  fi
  for property in "$@"; do flags+=(--override "$property"); done
  "$KAAS" --data-dir "$work/$name" --listeners "$listeners" --health-addr 127.0.0.1:0 --log-level warn "${flags[@]}" >"$work/$name.log" 2>&1 &
  servers+=("$!")
  until (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do
    kill -0 "$!" 2>/dev/null || die "the server $name has ended: $(tail -n 5 "$work/$name.log")"
    sleep 0.05
  done
}

# archive_classes: writes a class data sharing archive once, which halves the start of each tool.
archive_classes() {
  [[ ! -e $KAFKA_HOME/tools.jsa ]] || return 0
  (
    # shellcheck source=scripts/kafka-tools/java.sh
    source "$root/scripts/kafka-tools/java.sh"
    java "${java_options[@]/#-XX:SharedArchiveFile=/-XX:ArchiveClassesAtExit=}" "$(column kafka-consumer-groups 4)" --bootstrap-server "$BOOTSTRAP" --list
  ) >/dev/null 2>&1 || true
}
