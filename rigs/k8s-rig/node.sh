#!/usr/bin/env bash
# node.sh add|cut-off|reconnect|power-off|power-on N: adds node N (2 to 9) to the running cluster,
# or makes it fail and recover. See README.md, Further nodes.
#
# The node's cable is a veth pair that ends in the bridge 'nodes' of the first node. Routes point at
# the bridge, so they outlast the node, and packets for an unplugged node are lost without an answer.
set -euo pipefail
# shellcheck source=node-lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/node-lib.sh"

usage="usage: node.sh add|cut-off|reconnect|power-off|power-on N, with N from 2 to 9"
[[ $# = 2 && $1 =~ ^(add|cut-off|reconnect|power-off|power-on)$ && $2 = [2-9] ]] || die "$usage"
lock
in_rig
[ "$(cat "$STATE/complete")" != IPv6 ] || die "an IPv6 cluster has only one node"
first=("${NS[@]}")
select_node "$2"
cable=node$n
[ "$1" = add ] || [ -d "$node_dir" ] || die "there is no node $n: run node.sh add $n"

# The addresses of the bridge and of the node's interface are fixed, so that ARP caches stay right.
connect() {
	# The cable of an earlier start goes only some time after its namespace.
	"${first[@]}" ip link delete "$cable" 2>/dev/null || true
	# shellcheck disable=SC2016 # the inner shell expands these
	nsenter --target "$(pid_of holder)" --net bash -euc '
		if ! ip link show nodes >/dev/null 2>&1; then
			ip link add nodes address 02:00:00:00:00:01 up type bridge
			echo 0 | tee /proc/sys/net/ipv4/conf/{all,nodes}/send_redirects >/dev/null
		fi
		ip link add "$1" master nodes up type veth peer name eth0 address "$2" netns "$3"
		ip route replace "$4" dev nodes src "$6"
		ip route replace "$5" via "$4"
	' connect "$cable" "02:00:00:00:00:0$n" "$(pid_of "holder$n")" "$node_ip" "$node_pods" "$NODE_IP"
	"${NS[@]}" ip link set eth0 up
	"${NS[@]}" ip route add default via "$NODE_IP" dev eth0 onlink src "$node_ip"
}

copy_images() {
	local images
	mapfile -t images < <("${first[@]}" "${CTR[@]}" images list --quiet | grep -v sha256:)
	"${first[@]}" "${CTR[@]}" images export - "${images[@]}" | "${NS[@]}" "${CTR[@]}" images import - >/dev/null
}

power_on() {
	if ! pid_of "holder$n" >/dev/null; then
		make_cgroups
		start_namespaces
		connect
	fi
	in_node "$n"
	plug master nodes
	start_containerd
	await_containerd
	copy_images
	start_csi
	start_kubelet "rig-$n"
	await_node
}

plug() { "${first[@]}" ip link set "$cable" "$@"; }

case $1 in
add)
	if [ ! -e "$node_dir/pki/kubelet.kubeconfig" ]; then
		write_node_config
		rigtool node-certs "$node_dir/pki" "$STATE/pki" "https://$NODE_IP:$PORT" "$node" "$node_ip"
	fi
	power_on
	;;
cut-off) in_node "$n" && plug nomaster ;;
reconnect) in_node "$n" && plug master nodes ;;
power-off)
	# First, or the kernel would close the node's connections in good order.
	if pid_of "holder$n" >/dev/null; then plug nomaster; fi
	power_off "$n"
	;;
power-on) power_on ;;
esac
