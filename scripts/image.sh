#!/usr/bin/env bash
# image.sh: compiles kaas and its operator for Kubernetes on both platforms, and makes the container image for this one where Docker or Podman runs.
# IMAGE names the image, by default as the chart does. Unless IMAGE has a tag, the image also gets one that
# no other build has: a node would keep its old image of the same name.
# LOAD=kind or LOAD=minikube hands it to that cluster.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
PATH=$PATH:$PWD/.cache/bin # where kind.sh installs kind

# value FILE KEY: the first value of a key in a file of the chart.
value() { sed -n "s/^ *$2: *//p" "deploy/helm/kaas/$1" | head -n 1; }

# engine prints the program that can build images here. A client without its server cannot.
engine() {
  local program
  for program in docker podman; do
    if "$program" info >/dev/null 2>&1; then
      echo "$program"
      return
    fi
  done
}

# architecture prints the one that the engine builds for. The engine may run on another machine.
architecture() {
  if [[ $engine == podman ]]; then
    podman info --format '{{.Host.Arch}}'
  elif [[ -n ${DOCKER_DEFAULT_PLATFORM:-} ]]; then
    cut -d/ -f2 <<<"$DOCKER_DEFAULT_PLATFORM"
  else
    docker version --format '{{.Server.Arch}}'
  fi
}

# dockerfile prints the Dockerfile's last stage, after one that takes the programs from the context.
dockerfile() {
  printf 'FROM scratch AS binary\nCOPY . /out/\n'
  sed -n '/^FROM scratch$/,$p' Dockerfile
}

# own_tag prints the version for a release, and else adds the commit or a checksum of what was built.
own_tag() {
  local changes
  if [[ ! -e .git ]] || ! changes=$(git status --porcelain --untracked-files=normal) || [[ -n $changes ]]; then
    echo "$version-dirty-$(cat Dockerfile "$programs"/kaas* | cksum | cut -d' ' -f1)"
  elif [[ -n $(git tag --points-at HEAD --list "kaas-broker/cmd/kaas/v$version") ]]; then
    echo "$version"
  else
    echo "$version-g$(git rev-parse --short=12 HEAD)"
  fi
}

# load FILE: hands an image to the cluster that LOAD names.
load() {
  case $LOAD in
    kind) kind load image-archive "$1" ;;
    minikube) minikube image load "$1" ;;
  esac
}

version=$(value Chart.yaml appVersion)
image=${IMAGE:-$(value values.yaml repository):$version}
case ${LOAD:=} in
  '' | kind | minikube) ;;
  *)
    echo "LOAD=$LOAD: use kind or minikube, or push $image to a registry that your cluster reaches" >&2
    exit 2
    ;;
esac

for platform in amd64 arm64; do
  GOOS=linux GOARCH=$platform scripts/build-static.sh "$PWD/bin/linux-$platform"
  ls "bin/linux-$platform"/*
done

engine=$(engine)
if [[ -z $engine ]]; then
  echo "No image was made: neither Docker nor Podman runs here. Start one of them and type make image again," >&2
  echo "or copy the programs of bin/linux-* to / of an image of your own: they need no other file." >&2
  [[ -z $LOAD ]]
  exit
fi
programs=bin/linux-$(architecture)
dockerfile | "$engine" build --file - --tag "$image" "$programs"
repository=$image
[[ ${image##*/} != *:* ]] || repository=${image%:*} # an earlier colon precedes the registry's port
if [[ -n ${IMAGE:-} && $image != "$repository" ]]; then tag=${image##*:}; else tag=$(own_tag); fi
names=("$repository:$tag")
if [[ $image != "${names[0]}" ]]; then
  "$engine" tag "$image" "${names[0]}"
  names+=("$image")
fi
echo "${names[0]}"
if [[ -n $LOAD ]]; then
  archive=$(mktemp -d)
  trap 'rm -r "$archive"' EXIT
  "$engine" save -o "$archive/kaas.tar" "${names[@]}"
  load "$archive/kaas.tar"
fi
echo "To install or upgrade the chart with this image, with --namespace if the release has another one:"
[[ -n $LOAD || -z ${IMAGE:-} ]] || echo "  $engine push ${names[0]}"
echo "  helm upgrade --install kaas deploy/helm/kaas --reset-then-reuse-values --set-string image.repository=$repository,image.tag=$tag,image.digest="
