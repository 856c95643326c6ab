#!/usr/bin/env bash
# kind.sh up|load ARCHIVE|down: a Kubernetes cluster in Docker or Podman, for machines on which
# rigs/k8s-rig cannot run. "up" prints the path of its kubeconfig, and "load" imports an OCI archive.
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
root=$(cd "$(dirname "$0")/.." && pwd)
tools=$root/.cache/bin
kubeconfig=$root/.cache/kubernetes/kind.kubeconfig
name=kaas-test
PATH=$PATH:$tools

case ${1:-} in
  up)
    if ! command -v docker >/dev/null && ! command -v podman >/dev/null; then
      echo "kind.sh: this machine has only cgroup v2, so the tests use kind: install Docker or Podman" >&2
      exit 1
    fi
    command -v kind >/dev/null || (cd / && GOBIN=$tools GOWORK=off go install sigs.k8s.io/kind@v0.34.0)
    mkdir -p "$(dirname "$kubeconfig")"
    kind create cluster --name "$name" --kubeconfig "$kubeconfig" --wait 3m >&2
    echo "$kubeconfig"
    ;;
  load) kind load image-archive --name "$name" "$2" ;;
  down) kind delete cluster --name "$name" --kubeconfig "$kubeconfig" ;;
  *)
    sed -n '2,3s/^# //p' "$0" >&2
    exit 2
    ;;
esac
