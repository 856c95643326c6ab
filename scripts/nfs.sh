#!/usr/bin/env bash
# nfs.sh [FLAG...]: runs the tests that need a file server, with these flags of go test. It brings up a rig of virtual machines for them, and takes it down.
# KAAS_NFS_SERVER   nfsd (default), ganesha or ceph; KAAS_NFS_VERS=3 has nfsd serve NFSv3
# KAAS_NFS_CLIENTS  machines for brokers, at least 2 (default 3)
# KAAS_NFS_PORT     the first of some 350 ports that the rig takes on this machine (default 27000)
# rigs/nfs-rig/README.md lists its other settings. Everything that it makes is outside of the repository.
set -euo pipefail
cd "$(dirname "$0")/.."
KAAS_NFS_RIG=$PWD/rigs/nfs-rig
KAAS_NFS_RUN=$(mktemp -d)
export KAAS_NFS_RIG KAAS_NFS_RUN KAAS_NFS_PORT=${KAAS_NFS_PORT:-27000}
# What a mount without options does on Linux. It sees the least of what other machines write.
export KAAS_NFS_ACREGMIN=${KAAS_NFS_ACREGMIN:-3} KAAS_NFS_ACREGMAX=${KAAS_NFS_ACREGMAX:-60}
export KAAS_NFS_ACDIRMIN=${KAAS_NFS_ACDIRMIN:-30} KAAS_NFS_ACDIRMAX=${KAAS_NFS_ACDIRMAX:-60}
trap '"$KAAS_NFS_RIG/rig" down; rm -rf "$KAAS_NFS_RUN"' EXIT
"$KAAS_NFS_RIG/up.sh" "${KAAS_NFS_CLIENTS:-3}"
(cd kaas-storage/cmd/kaas-log && GOWORK=auto ../../../scripts/timed.sh "substrate on NFS" go test -count 1 -timeout 20m -run OnNFS -v "$@" .)
(cd kaas-broker/tests && GOWORK=auto ../../scripts/timed.sh "cluster on NFS" go test -count 1 -timeout 2h -run OnNFS -v "$@" ./cluster)
(cd kaas-broker/tests && GOWORK=auto ../../scripts/timed.sh "takeovers on NFS" go test -count 1 -timeout 1h -run OnNFS -v "$@" ./filesystems)
(cd kaas-broker/tests && GOWORK=auto ../../scripts/timed.sh "full NFS export" go test -count 1 -timeout 20m -run OnNFS -v "$@" ./fullvolume)
