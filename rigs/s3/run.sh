#!/usr/bin/env bash
# run.sh seaweedfs|ceph [COMMAND...]: installs an S3 server, starts it on loopback with an empty
# bucket, and runs COMMAND. Then it stops the server and removes its data. Without COMMAND it only
# installs. COMMAND gets the bucket's URL in KAAS_TEST_S3_URL, and credentials in AWS_*.
set -euo pipefail
source "$(dirname "$0")/../../scripts/require-bash.sh" 4.4
here=$(cd "$(dirname "$0")" && pwd)
if [[ ! -f $here/servers/${1:-}.sh ]]; then
  sed -n '2,4s/^# //p' "$0" >&2
  exit 2
fi
# Each file defines install_server and start_server. S3 is at $port, and the next 19 ports are free.
# shellcheck source=/dev/null
source "$here/servers/$1.sh"
shift

# spawn LABEL COMMAND...: runs a server in the background, which also ends if this script is killed.
spawn() {
  setpriv --pdeathsig KILL "${@:2}" >"$state/$1.log" 2>&1 </dev/null &
  servers+=($!)
}

stop() {
  kill -9 "${servers[@]}" 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$state" "${sockets[@]}"
}

# await COMMAND...: repeats it until it succeeds, while all servers are running.
await() {
  local end=$((SECONDS + 180))
  until "$@" >"$state/await.log" 2>&1; do
    if ((SECONDS > end || $(jobs -rp | wc -l) < ${#servers[@]})); then
      tail -n 20 "$state"/*.log
      echo "the server did not start; gave up waiting for: $*"
      return 1
    fi
    sleep 0.2
  done
}

# Below the ephemeral ports, so that no outgoing connection takes one meanwhile.
free_ports() {
  local first
  while first=$((10000 + RANDOM % 400 * 20)); do
    [[ -n $(ss -Hatn "sport >= :$first and sport < :$((first + 20))") ]] || break
  done
  echo "$first"
}

# request METHOD PATH [CURL_ARGUMENT...]
request() {
  curl -fsS --noproxy '*' --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X "$1" "http://127.0.0.1:$port/$2" "${@:3}"
}

writable() {
  request PUT kaas -H 'Content-Length: 0' || true # an earlier attempt may have made it
  request PUT kaas/ready -T "$state/ready" && request DELETE kaas/ready
}

install_server >&2
(($#)) || exit 0

unset "${!AWS_@}"
export AWS_ACCESS_KEY_ID=kaas-test AWS_SECRET_ACCESS_KEY=kaas-test-secret AWS_EC2_METADATA_DISABLED=true \
  AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
state=$(mktemp -d -t kaas-s3.XXXXXX) port=$(free_ports) servers=() sockets=()
trap 'stop 2>/dev/null' EXIT
truncate -s 1M "$state/ready"
start_server >&2
await writable >&2
await writable >&2 # SeaweedFS accepts one upload, and then none until it is 15 s old
KAAS_TEST_S3_URL="s3://kaas?endpoint=http://127.0.0.1:$port" "$@"
