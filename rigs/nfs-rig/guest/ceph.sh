# shellcheck shell=sh disable=SC2154
# CephFS with the kernel's client: one monitor, one MDS, and one OSD with BlueStore in a file.
# `fileserver ceph ARGUMENT...` is Ceph's command line.
export CEPH_CONF=/etc/ceph.conf

ceph() { packaged ceph "$@"; }

prepare() {
	mount_packages
	[ ! -d /srv/ceph ] || return 0
	mkdir -p /srv/ceph/mon /srv/ceph/osd /srv/ceph/mds
	osd=$(cat /proc/sys/kernel/random/uuid)
	packaged ceph-mon --mkfs -i a
	daemon ceph-mon -f -i a
	# One process for all commands, because its start is slow.
	packaged ceph <<-COMMANDS
		osd new $osd
		osd pool create data 1
		osd pool create metadata 1
		fs new kaas metadata data
	COMMANDS
	packaged ceph-osd -i 0 --mkfs --osd-uuid "$osd"
	sync
}

# Clients wait for the daemons by themselves.
start() {
	pidof ceph-mon >/dev/null || daemon ceph-mon -f -i a
	daemon ceph-osd -f -i 0
	setsid fileserver supervise_mds >>/var/log/ceph-mds.log 2>&1 </dev/null &
	until pidof ceph-mds >/dev/null; do usleep 100000; done
}

# The MDS of Ceph 18.2.7 can abort while it evicts a client. systemd and Rook would restart it too.
supervise_mds() {
	killed_by_stop=137
	until packaged ceph-mds -f -i a || [ $? = $killed_by_stop ]; do
		echo "fileserver: ceph-mds has crashed, and starts again" >/dev/console
		sleep 1
	done
}

stop() { end_daemons ceph-mon ceph-osd ceph-mds; }

mount_data() {
	modprobe ceph
	agent cephmount 10.77.0.1:6789:/ /data "$opts"
	chmod 777 /data
}
