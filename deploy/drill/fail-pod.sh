#!/bin/sh
# fail-pod.sh kill POD: ends the broker of a pod with SIGKILL. The kubelet restarts it.
# fail-pod.sh freeze POD [SECONDS]: stops it with SIGSTOP, and resumes it after 10 seconds or SECONDS.
# A container cannot send these signals to its own first process, so a privileged pod on the same node does.
# That pod also resumes the broker if this script is interrupted.
# NAMESPACE         that of POD (default: that of kubectl's context)
# HELPER_NAMESPACE  a namespace that admits privileged pods (default kube-system)
# HELPER_IMAGE      an image with /bin/sh, grep, cut and sleep (default busybox:stable)
# shellcheck disable=SC2016 # the helper's shell expands the variables in single quotes
set -eu
usage='usage: fail-pod.sh kill POD | freeze POD [SECONDS]'
case ${1:-} in
kill) fault='kill -KILL $pids' ;;
freeze) fault='trap "kill -CONT \$pids" EXIT; trap "exit 1" TERM; kill -STOP $pids; sleep "$2"' ;;
*) echo "$usage" >&2 && exit 2 ;;
esac
pod=${2:?$usage}
seconds=${3:-10}

field() { kubectl get pod "$pod" ${NAMESPACE:+--namespace "$NAMESPACE"} -o "jsonpath=$1"; }
node=$(field '{.spec.nodeName}')
container=$(field '{.status.containerStatuses[?(@.name=="kaas")].containerID}')
container=${container##*/}
# An empty id would match every process of the node.
: "${container:?the pod $pod has no running container kaas}"

find='pids=$(grep -ls "$1" /proc/[0-9]*/cgroup | cut -d/ -f3); : "${pids:?no process belongs to the container}"'
placement='{"spec": {"nodeName": "'$node'", "hostPID": true, "tolerations": [{"operator": "Exists"}], "securityContext": {"runAsUser": 0}}}'
exec kubectl run "kaas-fault-$$" --namespace "${HELPER_NAMESPACE:-kube-system}" --image "${HELPER_IMAGE:-busybox:stable}" \
  --rm --attach --quiet --restart Never --privileged --overrides "$placement" --command -- /bin/sh -c "$find; $fault" sh "$container" "$seconds"
