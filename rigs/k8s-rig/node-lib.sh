# shellcheck shell=bash
# shellcheck source=lib.sh
# What each node consists of; sourced by up.sh and node.sh in place of lib.sh, never run.
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

export PATH=$BIN:$PATH:/usr/sbin:/sbin
PAUSE_IMAGE=localhost/kaas-rig/pause:1

# select_node N: makes the functions below act on node N, or if N is empty on the first. N is the
# suffix of the node's daemons and logs.
select_node() {
	n=$1
	node=$NODE$n node_ip=${NODE_IP%.*}.${n:-1} node_pods=198.18.${n:-0}.0/24
	[ "$IP_FAMILY" = IPv4 ] || node_ip=$NODE_IP node_pods=$POD_CIDR
	node_dir=$STATE${n:+/node$n} node_cgroup=$CGROUP${n:+/node$n}
}

# containerd 2 has other names for the sections of its CRI plugin than containerd 1.
containerd_config() {
	local version runtime cni_dir
	version=$(containerd config default | sed -n 's/^version = //p')
	cat <<-EOF
		version = $version
		imports = []
		root = '$node_dir/containerd'
		state = '/run/containerd'
		[grpc]
		  address = '/run/containerd/containerd.sock'
		[plugins.'io.containerd.internal.v1.opt']
		  path = '$node_dir/opt'
	EOF
	if [ "$version" = 2 ]; then
		runtime="plugins.'io.containerd.grpc.v1.cri'" cni_dir="bin_dir = '/usr/lib/cni'"
		printf '%s\n' "[$runtime]" "  sandbox_image = '$PAUSE_IMAGE'"
	else
		runtime="plugins.'io.containerd.cri.v1.runtime'" cni_dir="bin_dirs = ['/usr/lib/cni']"
		printf '%s\n' "[plugins.'io.containerd.cri.v1.images'.pinned_images]" "  sandbox = '$PAUSE_IMAGE'" "[$runtime]"
	fi
	cat <<-EOF
		  disable_apparmor = true
		  # Root in a container often lacks CAP_SYS_RESOURCE, and cannot lower an oom_score_adj.
		  restrict_oom_score_adj = true
		  tolerate_missing_hugetlb_controller = true
		[$runtime.cni]
		  $cni_dir
		  conf_dir = '$node_dir/cni'
		[$runtime.containerd.runtimes.runc]
		  runtime_type = 'io.containerd.runc.v2'
		  [$runtime.containerd.runtimes.runc.options]
		    SystemdCgroup = false
	EOF
}

write_node_config() {
	mkdir -p "$node_dir"/{cni,containerd,kubelet,cnistate} "$LOG/var$n"
	cat >"$node_dir/cni/10-rig.conflist" <<-EOF
		{ "cniVersion": "1.0.0", "name": "rig", "plugins": [
		  { "type": "bridge", "bridge": "rig0", "isGateway": true, "hairpinMode": true,
		    "ipam": { "type": "host-local", "ranges": [[{ "subnet": "$node_pods" }]],
		              "routes": [{ "dst": "$ANY_IP/0" }] } },
		  { "type": "portmap", "capabilities": { "portMappings": true } } ] }
	EOF
	containerd_config >"$node_dir/containerd.toml"
	cat >"$node_dir/kubelet.yaml" <<-EOF
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		authentication: {anonymous: {enabled: false}, webhook: {enabled: true}, x509: {clientCAFile: $STATE/pki/ca.crt}}
		authorization: {mode: Webhook}
		tlsCertFile: $node_dir/pki/kubelet.crt
		tlsPrivateKeyFile: $node_dir/pki/kubelet.key
		containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
		cgroupDriver: cgroupfs
		cgroupRoot: /$node_cgroup
		failCgroupV1: false
		failSwapOn: false
		clusterDomain: cluster.local
		clusterDNS: [$DNS_SVC_IP]
		resolvConf: $STATE/empty-resolv.conf
		maxPods: 100
		# An image that was thrown away could not be pulled again.
		imageGCHighThresholdPercent: 100
		imageGCLowThresholdPercent: 99
		evictionHard: {memory.available: 200Mi, nodefs.available: 1%, nodefs.inodesFree: 1%, imagefs.available: 1%, imagefs.inodesFree: 1%}
	EOF
}

# Every pod's cgroup comes to lie under the node's.
make_cgroups() {
	local d f
	if [ -e /sys/fs/cgroup/cgroup.controllers ]; then # v2: a cgroup has the controllers that its parent enables
		for d in /sys/fs/cgroup{,"/$CGROUP","/$node_cgroup"}; do
			mkdir -p "$d"
			sed -E 's/[^ ]+/+&/g' "$d/cgroup.controllers" >"$d/cgroup.subtree_control"
		done
		return
	fi
	for d in /sys/fs/cgroup/*/; do
		[ ! -e "$d/cgroup.procs" ] || mkdir -p "$d$node_cgroup"
	done
	# With autogroups, each daemon of the rig would have the CPU weight of all pods together.
	echo 4096 >"/sys/fs/cgroup/cpu/$CGROUP/cpu.shares"
	for f in cpuset.cpus cpuset.mems; do
		cat /sys/fs/cgroup/cpuset/$f >"/sys/fs/cgroup/cpuset/$node_cgroup/$f"
	done
}

# start_namespaces: starts the node's process 1, and sets NS.
start_namespaces() {
	local init
	start "holder$n" unshare --net --mount --propagation private --pid --fork --mount-proc "$BIN/rigtool" hold
	init=$(pid_of "holder$n") || die "unshare failed: $(cat "$LOG/holder$n.log")"
	wait_for 5 "holder$n" grep -qx rigtool "/proc/$init/comm"
	in_node "$n"
	# The paths that the programs insist on, laid over with folders of the rig's.
	# shellcheck disable=SC2016 # the inner shell expands these
	"${NS[@]}" bash -euc '
		mount --make-rshared /
		mount -t tmpfs -o mode=755 tmpfs /run
		mount --bind "$2" /var/log
		mount -t tmpfs -o mode=755 tmpfs /var/lib
		mkdir /var/lib/kubelet /var/lib/cni
		mount --bind "$1/kubelet" /var/lib/kubelet
		mount --bind "$1/cnistate" /var/lib/cni
		echo 1 >/proc/sys/net/ipv4/ip_forward
		if [[ $3 = *:* ]]; then
			echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
			echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad
		fi
		ip link set lo up
		ip address add "$3" dev lo
	' setup "$node_dir" "$LOG/var$n" "$node_ip" || {
		stop "holder$n" KILL
		die "could not set up the namespaces"
	}
}

start_containerd() { start "containerd$n" "${NS[@]}" "$BIN/containerd" --config "$node_dir/containerd.toml"; }

await_containerd() { wait_for 60 "containerd$n" "${NS[@]}" "${CTR[@]}" version; }

# start_csi: gives the node its own mount of the volumes, and the plugin that passes them to pods.
start_csi() {
	local export=/run/export
	pid_of "filer$n" >/dev/null || "${NS[@]}" umount --lazy $export 2>/dev/null || true
	"${NS[@]}" mkdir -p $export
	start "filer$n" "${NS[@]}" "$BIN/filer" -profile count -cache 0 -all-users "$STATE/volumes" $export
	wait_for 60 "filer$n" "${NS[@]}" mountpoint $export
	start "csi-node$n" "${NS[@]}" "$BIN/csi-node" "$CSI_DRIVER" "$node" $export
}

# start_kubelet ZONE: starts the kubelet and kube-proxy.
start_kubelet() {
	start "kubelet$n" "${NS[@]}" "$BIN/kubelet" --config "$node_dir/kubelet.yaml" \
		--kubeconfig "$node_dir/pki/kubelet.kubeconfig" --hostname-override "$node" --node-ip "$node_ip" \
		--node-labels "topology.kubernetes.io/region=rig,topology.kubernetes.io/zone=$1${n:+,kaas.rs/rig-node=extra}"
	# The conntrack limits are the whole machine's: zero leaves them alone.
	start "kube-proxy$n" "${NS[@]}" "$BIN/kube-proxy" --kubeconfig "$node_dir/pki/kube-proxy.kubeconfig" \
		--hostname-override "$node" --proxy-mode iptables --cluster-cidr "$POD_CIDR" \
		--conntrack-max-per-core 0 --conntrack-min 0 \
		--conntrack-tcp-timeout-established 0s --conntrack-tcp-timeout-close-wait 0s
}

await_node() {
	wait_for 120 "kubelet$n" kubectl_at "$STATE/pki/admin.kubeconfig" wait --for=condition=Ready --timeout=1s "node/$node"
	wait_for 120 "csi-node$n" kubectl_at "$STATE/pki/admin.kubeconfig" wait --timeout=1s \
		--for="jsonpath={.spec.drivers[0].name}=$CSI_DRIVER" "csinode/$node"
}
