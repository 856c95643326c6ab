#!/usr/bin/env bash
# helm3.sh: prints a folder that holds Helm 3; rigs/k8s-rig has Helm 4. The first call installs it:
# from conda-forge where micromamba is present, else by compiling it.
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
version=3.19.0
prefix=${KAAS_RIG_HOME:-$HOME/.cache/kaas-rig}/helm-$version
if [[ ! -x $prefix/bin/helm ]] && command -v micromamba >/dev/null; then
  micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge \
    "kubernetes-helm==$version" >&2 || echo "helm3.sh: micromamba has failed, compiling Helm instead" >&2
fi
[[ -x $prefix/bin/helm ]] || GOBIN=$prefix/bin GOWORK=off go install "helm.sh/helm/v3/cmd/helm@v$version"
echo "$prefix/bin"
