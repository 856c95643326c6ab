# shellcheck shell=sh disable=SC2154
# The kernel's NFS server. It offers NFSv4.1 and 4.2, or only NFSv3 if the clients mount that.

v3() { [ "${opts%%,*}" = vers=3 ]; }

prepare() {
	modprobe nfsd
	mkdir -p /srv/nfs-state # the database of clients must survive a crash
	mount --bind /srv/nfs-state /var/lib/nfs
	mkdir -p /var/lib/nfs/rpc_pipefs /var/lib/nfs/nfsdcld /var/lib/nfs/v4recovery
	: >/var/lib/nfs/etab && : >/var/lib/nfs/rmtab
	mount -t rpc_pipefs rpc /var/lib/nfs/rpc_pipefs
	mount -t nfsd nfsd /proc/fs/nfsd
	echo "$deleg" >/proc/sys/fs/leases-enable
	# nfsd derives its largest READ and WRITE from the memory: 1 MiB needs 4 GiB, or this line.
	echo 1048576 >/proc/fs/nfsd/max_block_size
	nfsdcld
	[ "$squash" = true ] || sed -i s/root_squash/no_root_squash/ /etc/exports
	exportfs -ra
	if v3; then
		rpcbind
		rpc.mountd
	else
		rpc.mountd -N 2 -N 3
	fi
}

nfsdcld_files() { ls -l "/proc/$(pidof nfsdcld)/fd"; }

# nfsd gives nfsdcld one second to open its pipe, and otherwise falls back to another client
# tracking, with a full grace period. That happens on a loaded host, so start checks for it.
start() {
	versions="-N 3 -N 4.0 -V 4.1 -V 4.2"
	! v3 || versions="-V 3 -N 4"
	for _ in $(seq 500); do
		nfsdcld_files | grep -q inotify && break # it watches for its pipe
		usleep 20000
	done
	for try in 1 2 3 4 5; do
		# shellcheck disable=SC2086 # several arguments
		rpc.nfsd $versions -L "$lease" -G "$lease" 8
		nfsdcld_files | grep -q '/cld$' && return
		echo "fileserver: nfsdcld was not in time, try $try" >&2
		stop
		sleep 1
	done
	return 1
}

stop() { rpc.nfsd 0; }

mount_data() {
	if v3; then
		modprobe nfsv3
		# The guests have no rpc.statd. Locks are local to a client.
		agent nfsmount 10.77.0.1:/srv/data /data "$opts,nolock"
	else
		modprobe nfsv4
		agent nfsmount 10.77.0.1:/ /data "$opts,clientaddr=$ip"
	fi
}
