#!/usr/bin/env bash
# test-kubernetes.sh [MODE] [FLAG...]: installs the chart on a real Kubernetes and runs kaas-k8s/tests
# there, with these flags of a Go test binary. A machine without cgroup v1 uses kind instead of
# rigs/k8s-rig. The nightly jobs use these modes:
#   build      only installs the rig's programs: from conda-forge where micromamba is present, else by compiling them
#   manifests  only the tests of the CRDs and of the chart's values, which need no cluster
#   live       only the others
#   nodes      always on the rig, with further nodes and a DNS cache
#   upgrade    always on the rig, with the last release
#   ipv6       always on the rig, with an IPv6-only node
#   newest     the tests of a change on the rig, with the newer API server that rigs/k8s-rig/mods/kubernetes pins
# KUBECONFIG            a cluster to use instead of the rig; see kaas-k8s/tests/README.md
# KAAS_KEEP_KUBERNETES  1 leaves the rig or kind up, or the tests' objects in the cluster
# TIER                  nightly adds tests, also with real add-ons; soak adds an upgrade and long outages
# KAAS_PREVIOUS         the git ref that the upgrade starts from (default: the last release)
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
# Relative paths are the caller's.
[[ -z ${KAAS_LIVE_CHART:-} ]] || KAAS_LIVE_CHART=$(cd "$KAAS_LIVE_CHART" && pwd)
caller=$PWD
cd "$(dirname "$0")/.."
[[ -z ${KAFKA_HOME:-} ]] || PATH=$(rigs/kafka/java.sh "${KAFKA_HOME##*/}"):$PATH
rig=$PWD/rigs/k8s-rig
home=${KAAS_RIG_HOME:-$HOME/.cache/kaas-rig}
made=$PWD/.cache/kubernetes
export KAAS_LIVE_CHART=${KAAS_LIVE_CHART:-$PWD/deploy/helm/kaas}
# The image needs static programs. The tests do without cgo too, so they share compiled libraries.
export CGO_ENABLED=0 GOWORK=auto
# Helm, kubectl and Kubernetes itself spend a quarter of their processor time on garbage collection.
export GOGC=${GOGC:-400}
timeout=60m
[[ ${TIER:-} != soak ]] || timeout=4h # its tests run one at a time

has_cgroup_v1() { [[ -d /sys/fs/cgroup/memory ]]; }

# install_rig all|chart
install_rig() {
  local programs=$1
  scripts/dependencies.sh go=golang git=git openssl=openssl
  if [[ $programs == all ]]; then
    scripts/dependencies.sh kcat=kcat curl=curl jq=jq containerd=containerd runc=runc iptables=iptables ip=iproute2 ps=procps nsenter=util-linux
    [[ -d /usr/lib/cni ]] || scripts/dependencies.sh no-such-command=containernetworking-plugins
  fi
  if command -v micromamba >/dev/null; then
    "$rig/install.sh" || echo "test-kubernetes.sh: going on without the programs of conda-forge" >&2
  fi
  "$rig/build.sh" "$programs"
  helm3=$(scripts/helm3.sh)
}

compile_tests() {
  mkdir -p "$made"
  go test -C kaas-k8s/tests -c -o "$made/live.test" ./live
}

# build SOURCE FOLDER compiles the programs of an image.
build() {
  go build -C "$1" -tags kubernetes -ldflags '-s -w' -o "$2/" ./kaas-broker/cmd/kaas
  go build -C "$1/kaas-operator" -ldflags '-s -w' -o "$2/" ./cmd/kaas-operator
}

# load IMAGE FOLDER hands them to the rig.
load() { "$rig/image.sh" "$1" "$2/kaas" "$2/kaas-operator:/kaas-operator"; }

# The test of scheduled backups needs the restic of conda-forge, which needs a loader but no library.
load_restic() {
  local restic=$home/conda/bin/restic loader=/lib64/ld-linux-x86-64.so.2
  [[ -x $restic ]] || return 0
  "$rig/image.sh" restic:test "$restic" "$(realpath "$loader"):$loader"
  export KAAS_LIVE_RESTIC=$restic
}

# From the nightly tier on, tests run real add-ons. Only conda-forge has both Prometheus and Traefik.
install_addons() {
  [[ ${TIER:-} == nightly || ${TIER:-} == soak ]] || return 0
  "$rig/build.sh" addons
  export KAAS_LIVE_ADDONS=$home/addons/bin:$home/bin
  if ! command -v micromamba >/dev/null; then
    echo "test-kubernetes.sh: without micromamba, the tests with Prometheus and Traefik are skipped" >&2
    return
  fi
  "$rig/install.sh" addons
}

load_previous() {
  local previous=${KAAS_PREVIOUS:-$(awk '/^[0-9a-f]/ { last = $1 } END { print last }' releases.txt)}
  if ! git cat-file -e "$previous^{commit}" 2>/dev/null; then
    echo "test-kubernetes.sh: this clone has no commit $previous, so upgrades are not tested. Set KAAS_PREVIOUS" >&2
    return
  fi
  export KAAS_LIVE_PREVIOUS_IMAGE=kaas:previous KAAS_LIVE_PREVIOUS_CHART=$made/previous/deploy/helm/kaas
  rm -rf "$made/previous"
  git archive --prefix previous/ "$previous" | tar -x -C "$made"
  build "$made/previous" "$made/previous/bin"
  load "$KAAS_LIVE_PREVIOUS_IMAGE" "$made/previous/bin"
}

# module_dir MODULE [FOLDER] prints the folder of the version that tools/crds or FOLDER pins.
module_dir() { (cd "${2:-tools/crds}" && export GOWORK=off && go mod download "$1" && go list -m -f '{{.Dir}}' "$1"); }

# These tests start their own API server and brokers, whose timeouts rule out a low priority.
test_manifests() {
  scripts/promtool.sh .cache/bin || return
  PATH=$home/bin:$PWD/.cache/bin:$PATH KAAS_REQUIRE_KUBERNETES=1 scripts/timed.sh "manifests and values" \
    go test -C kaas-k8s/tests -count 1 -timeout 20m ./schema ./chart || return
  PATH=$helm3:$home/bin:$PWD/.cache/bin:$PATH KAAS_REQUIRE_KUBERNETES=1 scripts/timed.sh "chart with Helm 3" \
    go test -C kaas-k8s/tests -count 1 -timeout 20m ./chart
}

test_on_kind() {
  local kind=$PWD/scripts/kind.sh
  export PATH=$home/bin:$PATH
  install_rig chart
  [[ $mode == live ]] || test_manifests
  KUBECONFIG=$("$kind" up)
  export KUBECONFIG
  # shellcheck disable=SC2064 # the variable is local
  [[ -n ${KAAS_KEEP_KUBERNETES:-} ]] || trap "${kind@Q} down" EXIT
  test_on_cluster "$@"
}

start_rig() {
  install_rig all
  compile_tests
  build . "$made"

  [[ -n ${KAAS_KEEP_KUBERNETES:-} ]] || trap '"$rig/down.sh"' EXIT
  KUBECONFIG=$("$rig/up.sh")
  KAAS_LIVE_APISERVER=$(cut -d' ' -f1 "$home/run/kube-apiserver.pid")
  # The tests have no network, so the modules with other projects' CRDs are fetched here.
  KAAS_LIVE_CERT_MANAGER=$(module_dir github.com/cert-manager/cert-manager "$rig/mods/cert-manager")
  KAAS_LIVE_GATEWAY_API=$(module_dir sigs.k8s.io/gateway-api)
  KAAS_LIVE_OPENSHIFT_API=$(module_dir github.com/openshift/api)
  export KUBECONFIG KAAS_LIVE_APISERVER KAAS_LIVE_CERT_MANAGER KAAS_LIVE_GATEWAY_API KAAS_LIVE_OPENSHIFT_API
  export KAAS_LIVE_IMAGE=kaas:test KAAS_LIVE_STORAGE_CLASS=kaas-rig
  load "$KAAS_LIVE_IMAGE" "$made"
  load_restic
  load "$(awk '/^  repository:/ { print $2; exit }' deploy/helm/kaas/values.yaml):$(awk '/^appVersion:/ { print $2 }' deploy/helm/kaas/Chart.yaml)" "$made"
}

# For tests that restart a single broker, or several in quick succession. No other broker can serve
# their clients meanwhile, so each restart would cost 30 s.
start_rig_without_dns_cache() { KAAS_RIG_DNS_CACHE=${KAAS_RIG_DNS_CACHE:-off} start_rig; }

# failed_tests LOG prints the messages of the tests that failed. In the log, all are interleaved.
failed_tests() {
  awk '/^=== / { split($3, path, "/"); test = path[1] }
    /^ +[a-z_]+_test\.go:[0-9]+: / { messages[test] = messages[test] substr($0, 1, 300) "\n" }
    /^--- FAIL: / { printf "%s\n%s", $0, messages[$3] }' "$1"
}

run_on_rig() {
  scripts/timed.sh "$1" "$rig/in.sh" "$made/live.test" -test.v -test.timeout "$timeout" "${@:2}" |
    tee "$made/live.log" && return
  failed_tests "$made/live.log" | tail -n 40 | tee -a "${CI_FAILURES:-/dev/null}"
  return 1
}

test_on_rig() {
  local status=0
  install_addons
  start_rig_without_dns_cache
  [[ ${TIER:-} != soak ]] || load_previous
  [[ $mode == live ]] || test_manifests || status=$?
  run_on_rig "kaas on Kubernetes" -test.parallel 32 "$@" || status=$?
  return "$status"
}

test_nodes() {
  start_rig
  KAAS_LIVE_NODE_SCRIPT=$rig/node.sh run_on_rig "node failures" "$@"
}

test_upgrade() {
  start_rig_without_dns_cache
  load_previous
  [[ -n ${KAAS_LIVE_PREVIOUS_CHART:-} ]] || exit 1
  run_on_rig "upgrade and rollback" "$@"
}

test_ipv6() {
  export KAAS_RIG_IP_FAMILY=IPv6
  start_rig_without_dns_cache
  run_on_rig "an IPv6-only node" "$@"
}

test_newest() {
  "$rig/build.sh" newest
  KAAS_RIG_APISERVER=kube-apiserver-newest TIER=change test_on_rig "$@"
}

test_on_cluster() {
  local program context timed=$PWD/scripts/timed.sh
  PATH=$home/bin:$PATH
  for program in go kubectl helm openssl; do
    command -v "$program" >/dev/null || { echo "test-kubernetes.sh: $program is not on the PATH" >&2 && exit 1; }
  done
  context=$(cd "$caller" && kubectl config current-context)
  if [[ -z ${KAAS_LIVE_IMAGE:-} ]]; then
    if [[ $context != kind-* ]]; then
      echo "test-kubernetes.sh: KUBECONFIG names the context $context. To test there, set KAAS_LIVE_IMAGE to an" >&2
      echo "image of this checkout that the cluster can pull (see make image). To test on the rig, unset KUBECONFIG." >&2
      exit 2
    fi
    export KAAS_LIVE_IMAGE=localhost/kaas:test
    KIND_CLUSTER_NAME=${context#kind-} IMAGE=$KAAS_LIVE_IMAGE LOAD=kind scripts/image.sh
  fi
  compile_tests
  unset KAAS_LIVE_APISERVER
  cd "$caller"
  "$timed" "kaas on Kubernetes" "$made/live.test" -test.v -test.timeout "$timeout" "$@"
}

test_anywhere() {
  if [[ -n ${KUBECONFIG:-} ]]; then
    test_on_cluster "$@"
  elif has_cgroup_v1; then
    test_on_rig "$@"
  else
    test_on_kind "$@"
  fi
}

mode=${1:-}
case $mode in
  build) if has_cgroup_v1; then install_rig all; else install_rig chart; fi ;;
  manifests)
    install_rig chart
    test_manifests
    ;;
  live) test_anywhere "${@:2}" ;;
  nodes | upgrade | ipv6 | newest) "test_$mode" "${@:2}" ;;
  *) test_anywhere "$@" ;;
esac
