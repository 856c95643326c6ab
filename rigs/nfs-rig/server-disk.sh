#!/usr/bin/env bash
# server-disk.sh ganesha|ceph: unpacks a file server's packages from Debian 13 into a disk image unless
# it is cached, and prints its path. The server's VM runs them there; nothing is installed on the host.
# The caller holds the lock of $KAAS_NFS_HOME. KAAS_NFS_BACKPORTS=0 ignores newer packages of the backports.
set -euo pipefail
source "$(dirname "$0")/../../scripts/require-bash.sh" 4.4
here=$(cd "$(dirname "$0")" && pwd)
home=${KAAS_NFS_HOME:-$HOME/.cache/kaas-nfs}
# shellcheck source=rigs/nfs-rig/debian.sh
. "$here/debian.sh"
case $1 in
ganesha) programs=(nfs-ganesha nfs-ganesha-vfs) ;;
ceph) programs=(ceph-mon ceph-osd ceph-mds ceph-base ceph-common) ;;
*) echo "server-disk: unknown server $1" >&2; exit 2 ;;
esac
suite=$release-backports
[ "${KAAS_NFS_BACKPORTS:-1}" != 0 ] || suite=$release
from_suite() { release_apt "$1" -o APT::Default-Release="$suite" "${@:2}"; }

update_release
version=$(from_suite apt-cache show --no-all-versions "${programs[0]}" | sed -n 's/^Version: \([0-9]*:\)\?//p')
image=$home/servers/$1-$version.img
if [ -f "$image" ]; then
	echo "$image"
	exit
fi
mkdir -p "$home/servers"
work=$(mktemp -d "$image.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

# Their other dependencies manage services and disks.
mapfile -t libraries < <(from_suite apt-cache depends "${programs[@]}" |
	sed -n -E 's/^ *Depends: (lib.*|zlib.*|python3-(ceph-argparse|cephfs|rados|prettytable))$/\1/p')
mapfile -t libraries < <(from_suite apt-get --simulate --no-install-recommends install netbase "${libraries[@]}" |
	awk '$1 == "Inst" && $2 !~ /perl/ { print $2 }')
echo "build: downloading ${programs[*]} and ${#libraries[@]} libraries" >&2
quietly from_suite apt-get download "${programs[@]}" "${libraries[@]}"
for package in ./*.deb; do dpkg-deb -x "$package" root; done
mkdir -p root/{dev,proc,run,srv,sys,tmp}
for dir in bin lib lib64 sbin; do ln -sT usr/$dir root/$dir; done
ln -s /proc/mounts root/etc/mtab
# This compiles the command's Python modules, which takes long in an emulated machine.
[ "$1" != ceph ] || quietly env -u PYTHONDONTWRITEBYTECODE chroot root /usr/bin/ceph --version
PATH=$PATH:/usr/sbin mkfs.ext4 -q -O ^has_journal -d root disk 2G >/dev/null
mv disk "$image"
echo "$image"
