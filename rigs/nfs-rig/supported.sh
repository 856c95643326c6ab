#!/bin/sh
# supported.sh: fails with the reason if this machine cannot run the rig. The guests' NFS programs
# are the host's packages, and their kernels come from the host's mirror of Debian.
if grep -qsx VERSION_CODENAME=bookworm /etc/os-release && [ "$(uname -m)" = x86_64 ]; then
	exit 0
fi
echo "the NFS rig cannot run here: it needs Debian 12 on x86-64, for example in a container" >&2
exit 1
