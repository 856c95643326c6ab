#!/usr/bin/env bash
# cluster.sh [FLAG...]: starts three brokers on one directory, each with these flags of kaas, and labels what they write. Ctrl-C ends them all.
# The process id of broker N is in bin/broker-N.pid.
# DIR   the directory that they share (default cluster)
# PORT  where broker 1 accepts clients (default 9092). Brokers 2 and 3 do so 100 and 200 ports above. The next port of each has its status page, and the one after that is its peer port.
set -euo pipefail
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

# Each broker gets a process group of its own: Ctrl-C reaches only this script, which then ends them in good order.
set -m
brokers=() ending='' status=0
for node in 1 2 3; do
  start=(bin/kaas --data-dir "$DIR" --node-id "$node" --listeners "PLAINTEXT://127.0.0.1:$(port $node)"
    --peer-listener "127.0.0.1:$(($(port $node) + 2))" --health-addr "127.0.0.1:$(($(port $node) + 1))" "$@")
  "${start[@]}" --log-format text > >(trap '' INT TERM HUP && exec sed -u "s/^/broker $node | /") 2>&1 &
  brokers[node]=$!
  echo $! >"bin/broker-$node.pid"
  printf -v 'commands[node]' '%q ' "${start[@]}"
done

# stop has the brokers drain; two seconds later a second call ends them at once. Frozen ones are thawed for it.
# shellcheck disable=SC2317 # the trap calls it
stop() {
  [[ -n $ending ]] && ((SECONDS - ending < 2)) && return # make may pass on what this script has heard itself
  ending=$SECONDS status=0
  kill "${brokers[@]}" 2>/dev/null || true
  kill -CONT "${brokers[@]}" 2>/dev/null || true
}
trap stop INT TERM HUP

while ((${#brokers[@]} > 0)); do
  code=0
  wait -n -p ended "${brokers[@]}" 2>/dev/null || code=$?
  for node in "${!brokers[@]}"; do
    [[ ${brokers[node]} == "${ended:-}" ]] || continue
    unset "brokers[node]"
    [[ -n $ending ]] && continue
    status=1
    echo "broker $node | ended with status $code; to start it again, in another terminal: ${commands[node]}"
  done
done
exit "$status"
