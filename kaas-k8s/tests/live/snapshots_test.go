package live

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
)

// snapshotter stands in for the snapshot controller and a CSI driver, in the rig's volume folders.
// A snapshot's handle is the folder with its copy.
type snapshotter struct {
	*namespace

	store string
	taken map[string]bool // by the VolumeSnapshot's name
}

// installStandInCRD installs a kind without a schema, until the test ends.
func (n *namespace) installStandInCRD(group, kind, scope, version, moreNames string) {
	n.t.Helper()
	plural := strings.Replace(strings.ToLower(kind)+"s", "sss", "sses", 1)
	n.apply(fmt.Sprintf(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]s.%[2]s, annotations: {api-approved.kubernetes.io: unapproved}}
spec:
  group: %[2]s
  scope: %[4]s
  names: {kind: %[3]s, plural: %[1]s, %[6]s}
  versions:
    - name: %[5]s
      served: true
      storage: true
      subresources: {status: {}}
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
`, plural, group, kind, scope, version, moreNames))
	n.t.Cleanup(func() { _, _ = n.tryKubectl("delete", "crd", plural+"."+group) })
	n.eventually("the kind "+kind+" is served", func() bool {
		_, err := n.tryKubectl("get", plural+"."+group)
		return err == nil
	})
}

func (n *namespace) newSnapshotter() *snapshotter {
	n.t.Helper()
	n.installStandInCRD("snapshot.storage.k8s.io", "VolumeSnapshot", "Namespaced", "v1", "")
	n.installStandInCRD("snapshot.storage.k8s.io", "VolumeSnapshotContent", "Cluster", "v1", "")
	n.installStandInCRD("snapshot.storage.k8s.io", "VolumeSnapshotClass", "Cluster", "v1", "")
	n.apply("{apiVersion: snapshot.storage.k8s.io/v1, kind: VolumeSnapshotClass, metadata: {name: csi-snapshots}, driver: stand-in}")
	return &snapshotter{n, n.t.TempDir(), map[string]bool{}}
}

// folderOf waits until a claim is bound, and returns its volume's folder.
func (n *namespace) folderOf(claim string) (folder string) {
	n.t.Helper()
	n.eventually("the claim "+claim+" is bound", func() bool {
		if volume := n.get("pvc/"+claim, "{.spec.volumeName}"); volume != "" {
			folder = n.get("pv/"+volume, "{.spec.hostPath.path}{.spec.csi.volumeHandle}")
		}
		return folder != ""
	})
	return folder
}

func (s *snapshotter) copy(from, to string) {
	s.t.Helper()
	if _, err := run("", "cp", "--archive", from+"/.", to); err != nil {
		s.t.Fatal(err)
	}
}

// takeNext waits for a new VolumeSnapshot, and copies its volume while the pods are frozen. The
// snapshot is ready when finish is called.
func (s *snapshotter) takeNext(pods ...string) (claim string, finish func()) {
	s.t.Helper()
	var name string
	s.eventually("there is a new VolumeSnapshot", func() bool {
		for name = range strings.FieldsSeq(s.get("volumesnapshots", "{.items[*].metadata.name}")) {
			if !s.taken[name] {
				return true
			}
		}
		return false
	})
	s.taken[name] = true
	claim, handle := s.get("volumesnapshot/"+name, "{.spec.source.persistentVolumeClaimName}"), filepath.Join(s.store, name)
	s.copyFrozen(s.folderOf(claim), handle, pods)
	s.apply(fmt.Sprintf("{apiVersion: snapshot.storage.k8s.io/v1, kind: VolumeSnapshotContent, metadata: {name: %s}, "+
		"spec: {driver: stand-in, deletionPolicy: Delete}}", name))
	s.patchStatus("volumesnapshotcontent/"+name, "snapshotHandle: "+handle)
	return claim, func() {
		s.patchStatus("volumesnapshot/"+name, "readyToUse: true, boundVolumeSnapshotContentName: "+name)
	}
}

func (s *snapshotter) copyFrozen(from, to string, pods []string) {
	s.t.Helper()
	for _, pod := range pods {
		process := s.process(pod)
		if err := syscall.Kill(process, syscall.SIGSTOP); err != nil {
			s.t.Fatal(err)
		}
		defer func() { _ = syscall.Kill(process, syscall.SIGCONT) }()
		s.eventually(pod+" is frozen", func() bool { return isStopped(process) })
	}
	s.copy(from, to)
}

// isStopped reports whether all threads of a process have left their system calls and stopped.
func isStopped(process int) bool {
	states, err := run("", "ps", "-L", "-o", "state=", "-p", fmt.Sprint(process))
	return err == nil && strings.Trim(states, "T \n") == ""
}

// fillClaims copies the snapshots that the namespace's claims name into their volumes.
func (s *snapshotter) fillClaims() {
	s.t.Helper()
	for claim := range strings.FieldsSeq(s.get("pvc", "{.items[*].metadata.name}")) {
		snapshot := s.get("pvc/"+claim, "{.spec.dataSource.name}")
		content := "volumesnapshotcontent/" + s.get("volumesnapshot/"+snapshot, "{.spec.source.volumeSnapshotContentName}")
		bound, handle, _ := strings.Cut(s.get(content, "{.spec.volumeSnapshotRef.namespace}/{.spec.volumeSnapshotRef.name} {.spec.source.snapshotHandle}"), " ")
		if bound != s.name+"/"+snapshot {
			s.t.Fatalf("%s is reserved for %q, not for %s", content, bound, snapshot)
		}
		if policy := s.get("volumesnapshotcontent/"+filepath.Base(handle), "{.spec.deletionPolicy}"); policy != "Retain" {
			s.t.Fatalf("the snapshot of %s has the policy %q, so it is gone with the namespace", claim, policy)
		}
		s.copy(handle, s.folderOf(claim))
	}
}
