#!/usr/bin/env bash
# worker.sh DIRECTORY KAAS RELEASE: starts a JVM for the tests of a release, as build.sh has prepared it in
# DIRECTORY. Kafka's tests connect to fixed ports and invented host names, so the JVM gets a network
# with only loopback. Its brokers and temporary files end with its namespaces.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/require-bash.sh" 4.4
here=$(cd "$(dirname "$0")" && pwd)
if [[ $1 != --isolated ]]; then
  user=()
  ((EUID == 0)) || user=(--map-root-user)
  # Linux shares the processors among sessions, so a test that spins does not starve the other workers.
  exec unshare "${user[@]}" --net --uts --pid --mount-proc --kill-child setsid "$0" --isolated "$@"
fi
built=$2 kaas=$3 release=$4

ip link set lo up
hostname localhost
mkdir -p "$built/tmp"
mount -t tmpfs tmpfs "$built/tmp"
cd "$built/tmp"
echo '127.0.0.1 localhost' >hosts
exec java @"$here/jvm.options" -cp "$built/patched/$release:$built/classes:$built/libraries/$release/*:$built/libraries/*" \
  -Djava.io.tmpdir="$PWD" -Djdk.net.hosts.file=hosts \
  -javaagent:"$built/libraries/mockito-core.jar" -Dkaas.binary="$kaas" rs.kaas.apache.runner.Worker "$built/logs"
