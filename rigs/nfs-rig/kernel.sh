#!/usr/bin/env bash
# kernel.sh NAME: fetches one of Debian's kernels unless it is cached, and prints its directory, which
# holds vmlinuz and modules.cpio. The caller holds the lock of $KAAS_NFS_HOME. NAME is one of:
#   newest     the newest kernel of Debian 13 and its backports
#   6.12       their newest kernel of that series
#   linux-...  a metapackage that the host's apt knows
set -euo pipefail
source "$(dirname "$0")/../../scripts/require-bash.sh" 4.4
here=$(cd "$(dirname "$0")" && pwd)
home=${KAAS_NFS_HOME:-$HOME/.cache/kaas-nfs}
# shellcheck source=rigs/nfs-rig/debian.sh
. "$here/debian.sh"
name=$1

case $name in
linux-*)
	apt=(command)
	image=$(apt-cache depends "$name" | sed -n 's/.*Depends: \(linux-image-[0-9].*-cloud-amd64\)$/\1/p' | sed -n 1p)
	;;
*)
	apt=(release_apt)
	update_release
	prefix=linux-image-$name.
	[ "$name" != newest ] || prefix=linux-image-
	image=$(release_apt apt-cache pkgnames "$prefix" | sed -n '/^linux-image-[0-9].*-cloud-amd64$/p' | sort -V | tail -1)
	;;
esac
[ -n "$image" ] || { echo "build: apt knows no kernel $name (run apt-get update first?)" >&2; exit 1; }
version=${image#linux-image-}
kernel=$home/kernels/$version
if [ -d "$kernel" ]; then
	echo "$kernel"
	exit
fi

mkdir -p "$home/kernels"
work=$(mktemp -d "$kernel.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
# Since Linux 6.19, the image and the modules are in packages of their own.
mapfile -t parts < <("${apt[@]}" apt-cache depends "$image" | sed -n -E 's/^ *(Pre)?Depends: (linux-(binary|modules)-[0-9].*)$/\2/p')
echo "build: downloading Linux $version" >&2
quietly "${apt[@]}" apt-get download "$image" "${parts[@]}"
for package in ./*.deb; do dpkg-deb -x "$package" all; done

modules=lib/modules/$version
mkdir -p result "needed/$modules"
# add_module NAME adds a module and those that it depends on, unless it is built in.
add_module() {
	local file=needed/$modules/$1.ko packaged dependency
	[ ! -f "$file" ] || return 0
	packaged=$(find all -name "${1//[-_]/[-_]}.ko*")
	case $packaged in
	'') return 0 ;;
	*.xz) xz -dc "$packaged" >"$file" ;;
	*.zst) zstd -dc "$packaged" >"$file" ;;
	*) cp "$packaged" "$file" ;;
	esac
	for dependency in $(tr '\0' '\n' <"$file" | sed -n 's/^depends=//p' | tr , ' '); do add_module "$dependency"; done
}
for module in virtio_pci virtio_net virtio_blk ext4 xfs nfsv3 nfsv4 nfsd ceph fuse; do add_module $module; done
[ -f "needed/$modules/nfsv4.ko" ] || { echo "build: the archive no longer has the modules of Linux $version" >&2; exit 1; }
busybox depmod -b needed "$version"
(cd needed && find . | cpio -o -H newc --quiet -R 0:0) >result/modules.cpio
cp "$(find all -type f -name 'vmlinuz*' -print -quit)" result/vmlinuz
mv result "$kernel"
echo "$kernel"
