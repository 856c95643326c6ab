#!/usr/bin/env bash
# cluster.sh [FLAG...]: starts three brokers on one directory, each with these flags of kaas, and labels what they write. Ctrl-C ends them all.
# The process id of broker N is in bin/broker-N.pid.
# DIR   the directory that they share (default cluster)
# PORT  where broker 1 accepts clients (default 9092). Brokers 2 and 3 do so 100 and 200 ports above. The next port of each has its status page, and the one after that is its peer port.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
DIR=${DIR:-cluster} PORT=${PORT:-9092}
if [[ ! $PORT =~ ^[0-9]{1,5}$ ]] || ((10#$PORT == 0 || 10#$PORT > 65333)); then
  echo "cluster.sh: PORT is a number from 1 to 65333, not $PORT" >&2
  exit 2
fi

port() { echo $((10#$PORT + 100 * ($1 - 1))); }

in_use() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

for node in 1 2 3; do
  for port in "$(port $node)" $(($(port $node) + 1)) $(($(port $node) + 2)); do
    in_use "$port" || continue
    echo "cluster.sh: port $port, which broker $node needs, is in use. End the program that listens there, or choose other ports with make cluster PORT=NUMBER" >&2
    exit 1
  done
done

readonly poll_seconds=0.1 repeat_seconds=2
brokers=() commands=() interrupted='' ending='' status=0

# label NODE copies a broker's output until the broker ends.
label() {
  local line
  trap '' INT TERM HUP
  while IFS= read -r line || [[ -n $line ]]; do printf 'broker %s | %s\n' "$1" "$line"; done
}

# start NODE FLAG... gives the broker a process group of its own. So Ctrl-C reaches only this script,
# which then stops the brokers in good order.
start() {
  local node=$1 port command
  shift
  port=$(port "$node")
  command=(bin/kaas --data-dir "$DIR" --node-id "$node" --listeners "PLAINTEXT://127.0.0.1:$port"
    --peer-listener "127.0.0.1:$((port + 2))" --health-addr "127.0.0.1:$((port + 1))" "$@")
  commands[node]=$(printf '%q ' "${command[@]}")
  set -m
  "${command[@]}" --log-format text > >(label "$node") 2>&1 &
  brokers[node]=$!
  set +m
  echo "${brokers[node]}" >"bin/broker-$node.pid"
}

# stop has the brokers drain, also frozen ones. A second call ends them at once, unless it comes so
# soon that make has only passed on the first signal.
stop() {
  [[ -z $ending ]] || ((SECONDS - ending >= repeat_seconds)) || return 0
  ending=$SECONDS status=0
  kill "${brokers[@]}" 2>/dev/null || true
  kill -CONT "${brokers[@]}" 2>/dev/null || true
}

# reap NODE reports a broker that has ended by itself.
reap() {
  local node=$1 code=0
  wait "${brokers[node]}" || code=$?
  unset "brokers[node]"
  [[ -z $ending ]] || return 0
  status=1
  echo "broker $node | ended with status $code; to start it again, in another terminal: ${commands[node]}"
}

# supervise returns when all brokers have ended. It polls, because bash 3.2 cannot wait for any one
# of several processes.
supervise() {
  local node
  while ((${#brokers[@]} > 0)); do
    sleep "$poll_seconds" || true
    if [[ -n $interrupted ]]; then
      interrupted=''
      stop
    fi
    for node in "${!brokers[@]}"; do
      kill -0 "${brokers[node]}" || reap "$node"
    done
  done 2>/dev/null # Bash would report a killed broker a second time.
}

# abort leaves no broker behind if this script fails. One that is just starting could miss SIGTERM.
# shellcheck disable=SC2317 # the trap calls it
abort() {
  ((${#brokers[@]} > 0)) || return 0
  ending=$SECONDS
  kill -KILL "${brokers[@]}" || true
  supervise
} 2>/dev/null

# Brokers do not create a cluster in an empty local directory unless they are told that it is new.
bin/kaas init --data-dir "$DIR" --node-id 1 "$@" >/dev/null

# A signal only sets a flag, so that it cannot miss a broker that is just starting.
trap 'interrupted=1' INT TERM HUP
trap abort EXIT
for node in 1 2 3; do start "$node" "$@"; done
supervise
exit "$status"
