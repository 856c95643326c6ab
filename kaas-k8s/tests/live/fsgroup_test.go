package live

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestFSGroup restarts a broker on a CSI volume. A private file shows whether the kubelet or the
// broker has walked the volume, because either would give the group access to it.
func TestFSGroup(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "needs the stand-in CSI driver")
	inParallel(t)
	for _, c := range []struct {
		name, mountPermissions, fsGroup string
		walked                          bool
	}{
		{"setgid-kept", "", "0", false},
		{"setgid-cleared-0777", "0777", "0", true},
		{"setgid-cleared-0770", "0770", "0", true},
		{"no-fsgroup", "0770", "null", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newNamespace(t, c.name)
			n.applyExampleClass(c.name, `"0770"`, `"`+c.mountPermissions+`"`)
			n.install("storage.className="+c.name, "broker.podSecurityContext.fsGroup="+c.fsGroup, "broker.minReadySeconds=0,operator.enabled=false")
			n.apply(orders)
			n.ready("orders")
			n.write("orders", "one")
			n.awaitGroupAccess()

			private := filepath.Join(n.folderOf("kaas-data"), "__cluster", "private")
			if err := errors.Join(os.WriteFile(private, nil, 0o600), os.Chown(private, 65532, 0)); err != nil {
				t.Fatal(err)
			}
			n.kubectl("delete", "pod/kaas-0")
			n.awaitGroupAccess()
			n.allReady(1)
			n.expect("orders", "one")
			info, err := os.Stat(private)
			if err != nil {
				t.Fatal(err)
			}
			if walked := info.Mode() != 0o600; walked != c.walked {
				t.Errorf("the private file has the mode %s, want a walk: %t", info.Mode(), c.walked)
			}
			if notes := n.doctorNotes(); strings.Contains(notes, "fsGroup=null") != c.walked {
				t.Errorf("kaas doctor notes %q, want a note: %t", notes, c.walked)
			}
		})
	}
}

// applyExampleClass gives the manual's StorageClass to the rig's driver, with pairs of old and new text.
func (n *namespace) applyExampleClass(name string, replacements ...string) {
	n.t.Helper()
	_, class, _ := strings.Cut(readPage(n.t, checkout(n.t), "../operate/file-systems.md#StorageClasses"), "```yaml\n")
	class, _, _ = strings.Cut(class, "```")
	driver := n.kubectl("get", "storageclass/kaas-rig", "-o", "jsonpath={.provisioner}")
	n.apply(strings.NewReplacer(append(replacements, "name: kaas", "name: "+name, "nfs.csi.k8s.io", driver)...).Replace(class))
	n.t.Cleanup(func() { _, _ = n.tryKubectl("delete", "storageclass", name) })
}

func (n *namespace) awaitGroupAccess() {
	n.t.Helper()
	n.eventually("the broker has checked the group's access", func() bool {
		return strings.Contains(n.logs("kaas-0"), "the group has access to this user's files")
	})
}

// doctorNotes also checks that fsGroup fails no check. Others do fail with the default values.
func (n *namespace) doctorNotes() (notes string) {
	n.t.Helper()
	var report struct {
		Checks []struct {
			Details []string `json:"details"`
			Notes   []string `json:"notes"`
		} `json:"checks"`
	}
	out, err := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "doctor", "-o", "json")
	if json.Unmarshal([]byte(out), &report) != nil || len(report.Checks) == 0 {
		n.t.Fatalf("kaas doctor has printed %q: %v", out, err)
	}
	for _, check := range report.Checks {
		if strings.Contains(strings.Join(check.Details, "\n"), "fsGroup") {
			n.t.Errorf("a check fails with %q", check.Details)
		}
		notes += strings.Join(check.Notes, "\n")
	}
	return notes
}
