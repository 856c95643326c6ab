#!/usr/bin/env bash
# addresses.sh: prints where a release is published, as NAME=VALUE lines. Every address comes from
# the repository that publishes it. Without one this prints nothing, and a release links nowhere.
# REPOSITORY_URL  its web address (default: the repository of the running GitHub workflow)
# REGISTRY        where the image and the chart go (default on GitHub: the owner's packages)
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
url=${REPOSITORY_URL:-${GITHUB_REPOSITORY:+${GITHUB_SERVER_URL:-https://github.com}/$GITHUB_REPOSITORY}}
url=${url%/}
url=${url%.git}
registry=${REGISTRY:-}

refuse() { echo "addresses.sh: $*" >&2 && exit 2; }

if [[ -n $url ]]; then
  [[ $url =~ ^https?://[[:alnum:].:-]+(/[[:alnum:]._~-]+)+$ ]] ||
    refuse 'REPOSITORY_URL must look like https://HOST/OWNER/NAME, without credentials'
  IFS=/ read -r _ _ host owner name <<<"$(tr '[:upper:]' '[:lower:]' <<<"$url")"
  [[ $host/$owner/$name != github.com/kaas-rs/kaas ]] || refuse "$url is the repository of the Rust kaas"
  printf '%s\n' "REPOSITORY_URL=$url" "MANUAL_URL=$url/blob/main/docs" "TRACKER_URL=$url/issues"
  if [[ $host == github.com ]]; then
    registry=${registry:-ghcr.io/$owner}
    echo "SITE_URL=https://$owner.github.io/${url##*/}/"
  fi
fi
if [[ -n $registry ]]; then
  [[ $registry =~ ^[a-z0-9.:-]+(/[a-z0-9._-]+)*$ ]] || refuse 'REGISTRY must look like HOST/OWNER, in lower case'
  [[ $registry != ghcr.io/kaas-rs ]] || refuse "$registry is the registry of the Rust kaas"
  printf '%s\n' "IMAGE_REPOSITORY=$registry/kaas" "CHART_REPOSITORY=oci://$registry/charts"
fi
