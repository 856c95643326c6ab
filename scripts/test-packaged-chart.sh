#!/usr/bin/env bash
# test-packaged-chart.sh DIST: installs the CRDs, the chart package and the image that `make release`
# has put into the folder DIST on rigs/k8s-rig, or without cgroup v1 on kind, and produces and
# consumes a record there.
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
dist=$(cd "$1" && pwd)
cd "$(dirname "$0")/.."
rig=$PWD/rigs/k8s-rig
scripts/test-kubernetes.sh build
PATH=${KAAS_RIG_HOME:-$HOME/.cache/kaas-rig}/bin:$PATH
if [[ -d /sys/fs/cgroup/memory ]]; then
  trap '"$rig/down.sh"' EXIT
  KUBECONFIG=$("$rig/up.sh")
  # The archive names its image as the chart does. Importing the whole archive under that same name
  # would replace one with the other, and containerd could collect it before it is unpacked.
  import=("$rig/import.sh" kaas:archive)
else
  KUBECONFIG=$(scripts/kind.sh up)
  trap 'scripts/kind.sh down' EXIT
  import=(scripts/kind.sh load)
fi
export KUBECONFIG

chart=("$dist"/kaas-*.tgz)
version=$(helm show chart "${chart[0]}" | awk '/^appVersion:/ { print $2 }')
"${import[@]}" "$dist"/*_image.oci.tar
kubectl apply --server-side -f "$dist"/*_crds.yaml
helm install kaas "${chart[0]}" --wait --timeout 5m
helm test kaas
kubectl exec kaas-0 -- kaas --version | grep -F "kaas v$version (commit "
kubectl exec kaas-0 -- kaas-log --help >/dev/null
