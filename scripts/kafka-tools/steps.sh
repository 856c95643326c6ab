# shellcheck shell=bash disable=SC2034 # the scripts that source it use what it sets
# Sourced by the scripts beside it, of which each does with one tool what an administrator does with it. A script ends with
# 0, with 77 and a reason when its tool cannot apply, or with 1 and what is wrong. ../kafka-tools.sh sets:
#
# TARGET      kaas or apache for brokers that it has started, existing for a user's cluster
# BOOTSTRAP   the server, as host:port
# PREFIX      starts the name of everything that this run creates
# KAFKA_HOME  has the jars of Apache Kafka in libs, and KAFKA_VERSION is their version
# KAAS        the program kaas, whose clients are quicker than Java's at what is not the tool's own work
#
# Only for an existing cluster:
# KAAS_COMMAND_CONFIG  a file of client properties, if the cluster needs any
#
# Only for the brokers that it has started:
# DATA        where the server keeps topics
# VOLUME      another log directory of it
# SECURED     a server with an authorizer; who has not logged in is a super user there
# LOGIN       the listener of that server for users who log in with SCRAM-SHA-256
#
# PATIENCE    for how many seconds soon repeats a command (default 60)
#
# A script runs on an existing cluster only if it has the line "# existing cluster: yes". It must then change nothing but
# topics and groups named $me..., and guard all else with test_broker. Any other script gives its reason in that line.
set -uo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/../require-bash.sh" 4.4
: "${TARGET:?run scripts/kafka-tools.sh instead}"
# shellcheck source=scripts/kafka-tools/java.sh
source "${BASH_SOURCE[0]%/*}/java.sh"
name=$(basename "$0" .sh) # of the tool
me=$PREFIX$name           # topics and groups are named so, because all scripts share the servers
work=$(mktemp -d)
started=() undo=()

finish() {
  trap '' TERM
  stop_started
  ((${#undo[@]} == 0)) || "${undo[@]}"
  rm -rf "$work"
}
trap finish EXIT

# stop_started: ends what starts has started. On an existing cluster, consumers get the time to leave their groups.
stop_started() {
  local process signal=KILL end=$((SECONDS + 10))
  [[ $TARGET != existing ]] || signal=TERM
  for process in "${started[@]}"; do
    kill "-$signal" -- "-$process" 2>/dev/null
    wait "$process" 2>/dev/null
    while [[ $signal == TERM ]] && ((SECONDS < end)) && kill -0 -- "-$process" 2>/dev/null; do sleep 0.1; done
    kill -KILL -- "-$process" 2>/dev/null
  done
  started=()
}

# kafka TOOL ARGUMENT...: runs the class that Apache's script of that name runs.
kafka() {
  # shellcheck disable=SC2086 # several flags
  java ${JVM_FLAGS:-} "${java_options[@]}" "$(column "$1" 4)" "${@:2}"
}

# kafka_client TOOL ARGUMENT...: runs it with the client properties after the arguments.
kafka_client() { kafka "$@" ${KAAS_COMMAND_CONFIG:+"$(column "$1" 3)" "$KAAS_COMMAND_CONFIG"}; }

# ask_with TOOL ARGUMENT...: runs it with the server and the client properties before the arguments.
ask_with() { kafka "$1" --bootstrap-server "$BOOTSTRAP" ${KAAS_COMMAND_CONFIG:+"$(column "$1" 3)" "$KAAS_COMMAND_CONFIG"} "${@:2}"; }

# tool ARGUMENT...: runs the tool that this script is about.
tool() { kafka "$name" "$@"; }

# ask ARGUMENT...: has it ask the server.
ask() { ask_with "$name" "$@"; }

# test_broker REASON: fails on an existing cluster, and reports the step that is skipped there.
test_broker() {
  [[ $TARGET == existing ]] || return 0
  echo "omitted: $1"
  return 1
}

# consumer_protocol: whether both the tools and the server have the consumer protocol (KIP-848).
consumer_protocol() {
  ((major >= 4)) || return
  [[ $TARGET == existing ]] || return 0
  does ask_with kafka-features describe
  grep -qE 'Feature: group.version\s.*FinalizedVersionLevel: [1-9]' <<<"$said" || test_broker "the consumer protocol, because the cluster's group.version is 0"
}

# queues VALUE...: writes records to the topic $me, and creates the share group $me at the first of them. It uses a reset,
# because a group setting would outlast the group.
queues() {
  if [[ $TARGET == existing ]]; then
    does ask_with kafka-features describe
    grep -qE 'Feature: share.version\s.*FinalizedVersionLevel: [1-9]' <<<"$said" || skip "the cluster's share.version is 0"
  fi
  writes "$me" "$@"
  does ask_with kafka-share-groups --reset-offsets --group "$me" --topic "$me" --to-earliest --execute
  says "^$me +$me +0 +0"
}

# skip REASON: the tool cannot apply.
skip() {
  echo "skipped: $1"
  exit 77
}

# needs_jar NAME: skips the tool if pom.xml leaves that jar out for this version.
needs_jar() { [[ -e $KAFKA_HOME/libs/$1-$KAFKA_VERSION.jar ]] || skip "$1 $KAFKA_VERSION is not installed"; }

wrong() {
  echo "WRONG: $*"
  exit 1
}

# does COMMAND...: the command must succeed. says and hides judge what it has printed.
does() {
  echo "\$ $*"
  local status=0
  said=$("$@" 2>&1) || status=$?
  echo "$said"
  ((status == 0)) || wrong "status $status"
}

# refuses COMMAND...: the command must fail.
refuses() {
  echo "\$ $*"
  said=$("$@" 2>&1) && wrong "it succeeds: $said"
  echo "$said"
}

# says PATTERN...: the last command has printed each.
says() {
  local pattern
  for pattern in "$@"; do
    grep -qE -- "$pattern" <<<"$said" || wrong "it does not say: $pattern"
  done
}

# hides PATTERN: the last command has not printed that.
hides() { ! grep -qE -- "$1" <<<"$said" || wrong "it says: $1"; }

# starts COMMAND...: runs it beside the script, until that ends. What it prints goes to the file $work/started.
starts() {
  echo "\$ $* &"
  set -m
  "$@" >"$work/started" 2>&1 &
  started+=("$!")
  set +m
}

# soon COMMAND...: the command must succeed at last.
soon() {
  local end=$((SECONDS + ${PATIENCE:-60}))
  until said=$("$@" 2>&1); do
    if ((SECONDS >= end)); then
      [[ -e $work/started ]] && tail -n 40 "$work/started"
      wrong "it still fails: $*: $said"
    fi
    sleep 0.3
  done
  echo "$said"
}

# auto_created TOPIC: creates the topic on an existing cluster, whose defaults are unknown. Elsewhere the first write does.
auto_created() {
  [[ $TARGET != existing ]] || does "$KAAS" topics create "$1" --partitions 1 --if-not-exists --bootstrap-server "$BOOTSTRAP"
}

# writes TOPIC VALUE...: appends records.
writes() {
  auto_created "$1"
  does "$KAAS" produce --bootstrap-server "$BOOTSTRAP" --topic "$1" "${@:2}"
}

# joins GROUP TOPIC: starts a member that uses the consumer protocol, and waits until it has read the record "ready".
joins() {
  writes "$2" ready
  starts ask_with kafka-console-consumer --topic "$2" --group "$1" --from-beginning --command-property group.protocol=consumer
  soon grep -x ready "$work/started"
}

# reads TOPIC COUNT FLAG...: prints so many records from the beginning, or fails.
reads() {
  "$KAAS" consume --bootstrap-server "$BOOTSTRAP" --topic "$1" --from-beginning --min-messages "$2" --max-messages "$2" --timeout-ms 5000 "${@:3}"
}

# partitions TOPIC COUNT: makes a topic.
partitions() {
  does "$KAAS" apply --bootstrap-server "$BOOTSTRAP" -f <(printf '%s\n' 'apiVersion: kaas.rs/v1alpha1' 'kind: KafkaTopic' 'metadata:' \
    "  name: $1" 'spec:' "  partitions: $2")
}

# free_port: prints the number of one.
free_port() {
  local port
  while port=$((20000 + RANDOM % 12000)); (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do :; done
  echo "$port"
}

if grep -q "^$name " "$here/classes.txt" && [[ -z $(column "$name" 4) ]]; then
  skip "Kafka $KAFKA_VERSION has no such tool"
fi
if [[ $TARGET == existing ]]; then
  reason=$(sed -n 's/^# existing cluster: //p' "$0")
  [[ $reason == yes ]] || skip "${reason:-its script is not marked as safe for an existing cluster}"
fi
