#!/usr/bin/env bash
# bench-gluster.sh [FLAG...]: runs the short workloads of bin/bench on one mount of a new GlusterFS
# volume, and removes the volume. Needs root and /dev/fuse.
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
cd "$(dirname "$0")/.."
dir=$(mktemp -d)
trap 'rigs/fs-rig/down.sh "$dir"' EXIT
rigs/fs-rig/up.sh gluster "$dir" 1
bin/bench -quick -dir "$dir/1" -out .cache/bench/gluster "$@"
