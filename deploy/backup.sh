#!/usr/bin/env bash
# Backs up a release of the chart: a CSI snapshot of each volume, and a folder with the manifests that
# restore it. docs/operate/backup.md has the whole procedure.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.

if (($# < 3 || $# > 4)); then
  echo "usage: $0 NAMESPACE VOLUME-SNAPSHOT-CLASS NEW-FOLDER [RELEASE]" >&2
  exit 2
fi
namespace=$1 class=$2 folder=$3 release=${4:-kaas}
stamp=$(date -u +%Y%m%d-%H%M%S)

kube() { kubectl --namespace "$namespace" "$@"; }

# portable prints objects without the fields that tie them to this cluster, and with a merge patch for
# the rest. Kubernetes would delete a Secret whose owner reference names a lost object.
portable() {
  kubectl patch --local --filename - --type merge --output json --patch "{
    \"metadata\": {\"uid\": null, \"resourceVersion\": null, \"ownerReferences\": null, \"finalizers\": null,
      \"creationTimestamp\": null, \"generation\": null ${1:-}}, \"status\": null ${2:-}}"
}

# larger QUANTITY BYTES prints the larger of the two sizes. BYTES may be empty.
larger() {
  awk -v quantity="$1" -v bytes="$2" 'BEGIN {
    unit = quantity
    sub(/^[0-9.]+/, "", unit)
    power = unit == "m" ? -1 : unit ~ /^[kKMGTPE]i?$/ ? index("KMGTPE", toupper(substr(unit, 1, 1))) : 0
    print (bytes + 0 > quantity * (unit ~ /i$/ ? 1024 : 1000) ^ power ? bytes "" : quantity "")
  }'
}

# snapshot takes one of a claim, and prints the objects that bring the claim back.
snapshot() {
  local claim=$1 name=$1-$stamp content driver handle request needed quote="'"
  kube create --filename - >&2 <<END
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {name: "$name"}
spec: {volumeSnapshotClassName: "$class", source: {persistentVolumeClaimName: "$claim"}}
END
  kube wait "volumesnapshot/$name" --for=jsonpath='{.status.readyToUse}'=true --timeout 6h >&2
  content=volumesnapshotcontent/$(kube get "volumesnapshot/$name" -o jsonpath='{.status.boundVolumeSnapshotContentName}')
  # Otherwise the snapshot is deleted with the namespace.
  kubectl patch "$content" --type merge --patch '{"spec": {"deletionPolicy": "Retain"}}' >&2
  driver=$(kubectl get "$content" -o jsonpath='{.spec.driver}')
  handle=$(kubectl get "$content" -o jsonpath='{.status.snapshotHandle}')
  # A driver may round a volume's size up, and a claim below its snapshot's size is never provisioned.
  request=$(kube get pvc "$claim" -o jsonpath='{.spec.resources.requests.storage}')
  needed=$(kubectl get "$content" -o jsonpath='{.status.restoreSize}')
  cat <<END
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotContent
metadata: {name: "$namespace-$name", labels: {kaas.rs/restores: "$namespace"}}
spec:
  deletionPolicy: Retain
  driver: "$driver"
  source: {snapshotHandle: '${handle//$quote/$quote$quote}'}
  volumeSnapshotRef: {namespace: "$namespace", name: "$name-restore"}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {namespace: "$namespace", name: "$name-restore"}
spec: {source: {volumeSnapshotContentName: "$namespace-$name"}}
---
END
  kube get pvc "$claim" -o json | portable ', "annotations": {
      "pv.kubernetes.io/bind-completed": null, "pv.kubernetes.io/bound-by-controller": null,
      "volume.kubernetes.io/selected-node": null, "volume.kubernetes.io/storage-provisioner": null,
      "volume.beta.kubernetes.io/storage-provisioner": null, "kubectl.kubernetes.io/last-applied-configuration": null}' \
    ", \"spec\": {\"volumeName\": null, \"dataSourceRef\": null,
      \"resources\": {\"requests\": {\"storage\": \"$(larger "$request" "$needed")\"}}, \"dataSource\":
      {\"apiGroup\": \"snapshot.storage.k8s.io\", \"kind\": \"VolumeSnapshot\", \"name\": \"$name-restore\"}}"
}

# secrets NAMESPACE NAMES prints the operator's Secrets, those that users name, and those of NAMES. The
# others belong to other applications.
secrets() {
  local user='.items[*].spec.authentication' names="$2 " secret secrets=()
  names+=$(kubectl --namespace "$1" get kafkausers.kaas.rs \
    -o "jsonpath={$user.password.name} {$user.password.valueFrom.secretKeyRef.name} {$user.certificateRef.name} ")
  names+=" $(kubectl --namespace "$1" get secrets --selector app.kubernetes.io/managed-by=kaas-operator -o 'jsonpath={.items[*].metadata.name}')"
  # A team chooses these names, so only valid ones become arguments.
  while read -r secret; do
    secrets+=("$secret")
  done < <(tr ' ' '\n' <<<"$names" | LC_ALL=C grep -Ex '[a-z0-9][-a-z0-9.]*' | sort -u)
  ((${#secrets[@]} == 0)) || kubectl --namespace "$1" get secrets "${secrets[@]}" --ignore-not-found -o json
}

# team prints a team's users and topics, after their Secrets.
team() {
  secrets "$1" ""
  kubectl --namespace "$1" get kafkausers.kaas.rs,kafkatopics.kaas.rs --ignore-not-found -o json
}

# Sorted by the volume's name, the one with the cluster directory comes first: cluster, data, vol-….
claims=$(kube get statefulset --selector "app.kubernetes.io/instance=$release" \
  -o jsonpath='{range .items[?(@.spec.template.spec.containers[0].name=="kaas")].spec.template.spec.volumes[*]}{.name} {.persistentVolumeClaim.claimName}{"\n"}{end}' |
  LC_ALL=C sort | awk '$1 ~ /^(cluster|data|vol-.*)$/ { print $2 }')
if [[ -z $claims ]]; then
  echo "The namespace $namespace has no release $release of kaas." >&2
  exit 1
fi

# This driver archives the live directory file by file. A terminating broker still writes.
driver=$(kubectl get volumesnapshotclass "$class" -o jsonpath='{.driver}')
brokers=$(kube get pods --selector "app.kubernetes.io/instance=$release,app.kubernetes.io/component=broker" -o name)
if [[ $driver == nfs.csi.k8s.io && -n $brokers ]]; then
  cat >&2 <<END
The snapshots of $driver are not atomic, so one of running brokers would restore with damaged partitions.
Set backup.schedule instead, which backs up with "kaas snapshots" (docs/operate/backup.md).
Or stop the brokers with broker.replicaCount=0.
END
  exit 1
fi

named=$(kube get statefulset --selector "app.kubernetes.io/instance=$release" -o 'jsonpath={.items[*].metadata.annotations.kaas\.rs/secrets}')
if [[ -z $named ]]; then
  echo "The chart of the release $release does not list its Secrets. Use the script of that chart's version." >&2
  exit 1
fi

umask 077 # the folder gets passwords and private keys
mkdir -- "$folder"
helm get values "$release" --namespace "$namespace" --output yaml >"$folder/values.yaml" ||
  echo "Helm does not know the release. Copy its values to $folder/values.yaml." >&2
for claim in $claims; do snapshot "$claim"; done >"$folder/volumes.unfinished"
kinds=kafkausers.kaas.rs,kafkatopics.kaas.rs
served=$(kubectl get --raw /apis/kaas.rs/v1alpha1)
[[ $served != *kafkamirrors* ]] || kinds+=,kafkamirrors.kaas.rs # helm upgrade does not add its CRD
# Without teams, the script needs no permission for ConfigMaps.
teams=$(kube get statefulset --selector "app.kubernetes.io/instance=$release" \
  -o 'jsonpath={.items[*].spec.template.spec.volumes[?(@.name=="kaas-teams")].configMap.name}')
[[ -z $teams ]] ||
  teams=$(kube get configmap "$teams" -o 'jsonpath={.data.teams\.json}' | tr , '\n' | sed -n 's/.*"namespace":"\([^"]*\)".*/\1/p')
# The resources come last, so that they have every revocation that the volumes have.
{
  secrets "$namespace" "$named"
  kube get "$kinds" --ignore-not-found -o json
  for name in $teams; do team "$name"; done
} >"$folder/resources.unfinished"
if [[ -s $folder/resources.unfinished ]]; then portable <"$folder/resources.unfinished"; fi >"$folder/resources.json"
rm -- "$folder/resources.unfinished"
mv -- "$folder/volumes.unfinished" "$folder/volumes.yaml"
echo "The backup is complete. Keep $folder outside of this cluster."
