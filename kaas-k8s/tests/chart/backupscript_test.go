package chart

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeKubectl answers the script's questions, and ends it at its first change.
const fakeKubectl = `#!/bin/sh
case "$*" in
*"get statefulset"*) echo data kaas-data ;;
*"get volumesnapshotclass"*) printf %s "$DRIVER" ;;
*"get pods"*) printf %s "$PODS" ;;
*"create "*) echo snapshot requested >&2; exit 1 ;;
esac
`

func TestBackupScriptRefusesSnapshotsThatAreNotAtomic(t *testing.T) {
	for name, c := range map[string]struct {
		driver, pods string
		refused      bool
	}{
		"an archive of running brokers": {"nfs.csi.k8s.io", "pod/kaas-0", true},
		"an archive of stopped brokers": {"nfs.csi.k8s.io", "", false},
		"an atomic snapshot":            {"cephfs.csi.ceph.com", "pod/kaas-0", false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for _, program := range []string{"kubectl", "helm"} {
				if err := os.WriteFile(filepath.Join(dir, program), []byte(fakeKubectl), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			folder := filepath.Join(dir, "backup")
			script := exec.CommandContext(t.Context(), "../../../deploy/backup.sh", "kafka", "class", folder)
			script.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "DRIVER="+c.driver, "PODS="+c.pods)
			output, err := script.CombinedOutput()
			want := "snapshot requested"
			if c.refused {
				want = "kaas snapshots"
			}
			if _, missing := os.Stat(folder); err == nil || !strings.Contains(string(output), want) || (missing != nil) != c.refused {
				t.Errorf("the script ended with %v, and the folder has %v:\n%s", err, missing, output)
			}
		})
	}
}
